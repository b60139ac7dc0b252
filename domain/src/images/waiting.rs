//! A file that waits in the outbox of one node, as that node's forecast shows it. No log entry writes these rows.

use super::commit::list;
use super::rights::{document_scope, scope, unit_document_scope};
use super::rows::{self, ImageRow};
use super::shelf::Shelf;
use super::upload::{NewImage, check_new};
use crate::bounds::hold;
use crate::id::{ActorId, ImageId, UploadId};
use crate::outcome::{Field, Rejection};
use crate::row::put;
use crate::rule::Stop;
use crate::terms::{Actor, Sealed};
use crate::time::ClusterTime;
use crate::trail::Action;
use crate::view::{Changes, View, ViewFault};

impl NewImage {
    /// Why an upload of it would be refused, leaving aside where its copies go and whether its id is taken.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub fn refusal(&self, view: &dyn View, at: ClusterTime, actor: &Actor) -> Result<Option<Rejection>, ViewFault> {
        let reach = match self.shelf() {
            Shelf::Images => scope(actor.role, Action::Create),
            Shelf::Documents => document_scope(actor.role, Action::Create),
            Shelf::UnitDocuments => unit_document_scope(actor.role, Action::Create),
        };
        if !reach.covers(actor, Some(self.unit)) {
            return Ok(Some(Rejection::Denied));
        }
        // No import writes to an outbox.
        let limits = hold(!self.lacks_consent(), Field::Id).and_then(|()| self.check_limits());
        match limits.map_err(Stop::from).and_then(|()| check_new(view, at, self)) {
            Ok(()) => Ok(None),
            Err(Stop::Rejected(rejection)) => Ok(Some(rejection)),
            Err(Stop::Fault(fault)) => Err(fault),
        }
    }

    /// Its row while it waits. It has no upload.
    pub fn waiting_row(self, sent_by: ActorId, at: ClusterTime, found: Sealed) -> ImageRow {
        let Self { image: _, patient, unit, visit, consent, kind, media_type, bytes, taken_at, content, .. } = self;
        ImageRow {
            upload: UploadId::default(),
            patient,
            unit,
            visit,
            consent,
            kind,
            media_type,
            bytes,
            taken_at,
            committed_at: at,
            sent_by,
            thumbnail: false,
            content,
            found: Some(found),
            withdrawal: None,
        }
    }
}

impl ImageRow {
    /// Whether only a forecast has this file.
    pub fn is_waiting(&self) -> bool {
        self.upload.is_nil()
    }

    /// What lets a reader open the file by its id.
    pub fn unlisted_rows(&self, id: ImageId) -> Changes {
        let mut changes = Changes::new();
        put(&mut changes, rows::image_key(id), self);
        changes
    }

    /// The same, with its place in the lists.
    pub fn listed_rows(&self, id: ImageId) -> Changes {
        let mut changes = self.unlisted_rows(id);
        list(&mut changes, id, self);
        changes
    }
}
