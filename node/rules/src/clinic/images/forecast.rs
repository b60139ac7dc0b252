//! Forecast rows for a file that waits in one node's outbox. Only that node's forecast has them; no log entry writes them.

use super::category::FileCategory;
use super::commit::add_to_indexes;
use super::rights::{document_scope, scope, unit_document_scope};
use super::rows::{self, ImageRow};
use super::upload::{NewImage, check_new_file};
use crate::base::id::{ActorId, ImageId, UploadId};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, View};
use crate::model::audit_entry::Action;
use crate::model::limits::require;
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{ViewResult, put};
use crate::model::rule::RuleError;
use crate::model::values::{Actor, Sealed};

impl NewImage {
    /// Returns the reason why an upload of this file would be rejected. The placement and id conflicts are not checked.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub fn upload_rejection(&self, view: &dyn View, at: ClusterTime, actor: &Actor) -> ViewResult<Option<Rejection>> {
        let right_scope = match self.category() {
            FileCategory::Images => scope(actor.role, Action::Create),
            FileCategory::Documents => document_scope(actor.role, Action::Create),
            FileCategory::UnitDocuments => unit_document_scope(actor.role, Action::Create),
        };
        if !right_scope.covers(actor, Some(self.unit)) {
            return Ok(Some(Rejection::Denied));
        }
        // Only an import may omit the consent, and imports never write to an outbox.
        let limits = require(!self.lacks_consent(), Field::Id).and_then(|()| self.check_limits());
        match limits.map_err(RuleError::from).and_then(|()| check_new_file(view, at, self)) {
            Ok(()) => Ok(None),
            Err(RuleError::Rejected(rejection)) => Ok(Some(rejection)),
            Err(RuleError::Fault(fault)) => Err(fault),
        }
    }

    /// Builds the file's row for the time that it waits in the outbox. The row has a nil upload id.
    pub fn forecast_row(self, sent_by: ActorId, at: ClusterTime, extracted: Sealed) -> ImageRow {
        let row = ImageRow::from_upload(UploadId::default(), &self.into_upload_row(sent_by, at), at);
        ImageRow { extracted: Some(extracted), ..row }
    }
}

impl ImageRow {
    /// Whether the file still waits in an outbox, and so exists only in that node's forecast.
    pub fn is_in_outbox(&self) -> bool {
        self.upload.is_nil()
    }

    /// Returns the row that lets a reader open the file by its id, without listing the file.
    pub fn row_without_indexes(&self, id: ImageId) -> Changes {
        let mut changes = Changes::new();
        put(&mut changes, rows::image_row_key(id), self);
        changes
    }

    /// Returns the file's row together with its index rows, so that lists show it.
    pub fn row_with_indexes(&self, id: ImageId) -> Changes {
        let mut changes = self.row_without_indexes(id);
        add_to_indexes(&mut changes, id, self);
        changes
    }
}
