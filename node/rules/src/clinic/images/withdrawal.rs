//! Withdraws and reinstates images and documents. Their bytes and copies are not touched.

use super::category::FileCategory;
use super::limits::check_metadata_size;
use super::rights::right_on_image;
use super::rows::{self, ImageRow, Withdrawal};
use super::upload::check_patient_active_if_any;
use crate::base::id::ImageId;
use crate::base::time::ClusterTime;
use crate::base::view::View;
use crate::model::audit_entry::Action;
use crate::model::limits::reject_if;
use crate::model::outcome::{ObjectKind, Rejection};
use crate::model::row::ViewResult;
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult};
use crate::model::values::{Role, Sealed};
use minicbor::{Decode, Encode};

/// How long a unit's document can be restored after its removal: 30 days.
pub const RESTORABLE_MS: i64 = 30 * 24 * 60 * 60 * 1_000;

impl ImageRow {
    /// Returns when a unit's removed document stops being restorable. `None` for a patient's files, which have no such deadline.
    pub fn restorable_until(&self) -> Option<ClusterTime> {
        let removal = self.withdrawal.as_ref().filter(|_| self.category() == FileCategory::UnitDocuments)?;
        Some(ClusterTime::saturating_from_millis(removal.at.millis().saturating_add(RESTORABLE_MS)))
    }
}

/// Removes a file from its list, and blocks reading it. Withdrawing it again changes nothing.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct WithdrawFile {
    /// The image or document.
    #[n(0)]
    pub image: ImageId,
    /// Encrypted under the key of the file's owner. Only a unit's document can be withdrawn without a reason, which is called a
    /// removal.
    #[n(1)]
    pub reason: Option<Sealed>,
}

impl Rule for WithdrawFile {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        right_on_image(view, self.image, Action::Withdraw)
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        match &self.reason {
            Some(reason) if reason.as_bytes().is_empty() => Err(Rejection::ReasonMissing),
            Some(reason) => check_metadata_size(reason),
            None => Ok(()),
        }
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let row = rows::image(context.view, self.image)?.ok_or(Rejection::Unknown { what: ObjectKind::Image })?;
        reject_if(context.actor.role == Role::Reception && row.sent_by != context.actor.id, Rejection::Denied)?;
        reject_if(self.reason.is_none() && row.category() != FileCategory::UnitDocuments, Rejection::PartOfChart)?;
        if row.withdrawal.is_some() {
            return Ok(Effects::unchanged(1));
        }
        let withdrawal = Some(Withdrawal { at: context.now, by: context.actor.id, reason: self.reason.clone() });
        Ok(Effects::row(1, rows::image_row_key(self.image), &ImageRow { withdrawal, ..row }))
    }
}

/// Undoes a withdrawal or a removal. The audit trail keeps both steps.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ReinstateFile {
    /// The image or document.
    #[n(0)]
    pub image: ImageId,
}

impl Rule for ReinstateFile {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        right_on_image(view, self.image, Action::Restore)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let row = rows::image(context.view, self.image)?.ok_or(Rejection::Unknown { what: ObjectKind::Image })?;
        if row.withdrawal.is_none() {
            return Ok(Effects::unchanged(1));
        }
        check_patient_active_if_any(context.view, row.patient)?;
        reject_if(row.restorable_until().is_some_and(|until| context.now >= until), Rejection::RemovedForGood)?;
        Ok(Effects::row(1, rows::image_row_key(self.image), &ImageRow { withdrawal: None, ..row }))
    }
}
