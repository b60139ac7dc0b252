//! Legal holds. One officer sets a hold, and two people lift it.

use super::rows::HoldRow;
use crate::base::id::{ActorId, PatientId};
use crate::base::view::{Changes, View};
use crate::clinic::erasure_rows;
use crate::clinic::patients::rows::patient;
use crate::clinic::people;
use crate::clinic::people::{PartyBarredFromApproving, SUPERVISORS};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_6, level};
use crate::model::limits::{check_encrypted_reason, reject_if};
use crate::model::outcome::{ObjectKind, Rejection};
use crate::model::row::{Edit, KeyRange, ViewResult, decode, for_each_row, prefix};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult};
use crate::model::values::{Actor, Sealed};
use minicbor::{Decode, Encode};

/// Sets a hold with an encrypted reason. Setting it again replaces the reason, and discards a first person's agreement to lift
/// it.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SetHold(#[n(0)] pub PatientId, #[n(1)] pub Sealed);

impl Rule for SetHold {
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        Ok(Right { patient: Some(self.0), ..Right::new(Module::Privacy, Action::Block, Object::Patient(self.0)) })
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_encrypted_reason(&self.1)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let patient = patient(context.view, self.0)?.ok_or(Rejection::Unknown { what: ObjectKind::Patient })?;
        reject_if(patient.erased_at.is_some(), Rejection::PatientErased)?;
        let row = HoldRow { at: context.now, by: context.actor, reason: self.1.clone(), lifted_by: None };
        Ok(Effects::row(1, erasure_rows::legal_hold_row_key(self.0), &row))
    }
}

/// One person's agreement to lift a hold. The version of the outcome is 1 while it needs a second person, and then 2.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct LiftHold(#[n(0)] pub PatientId);

impl Rule for LiftHold {
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        Ok(Right { patient: Some(self.0), ..Right::new(Module::Privacy, Action::Revoke, Object::Patient(self.0)) })
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        people::check_signed_in_person(context.view, &context.actor)?;
        let row = erasure_rows::legal_hold(context.view, self.0)?.ok_or(Rejection::WrongStage)?;
        let Some(first) = first_lift_approver(context.view, &row)? else {
            let row = HoldRow { lifted_by: Some(context.actor), ..row };
            return Ok(Effects::row(1, erasure_rows::legal_hold_row_key(self.0), &row));
        };
        people::check_different_person(context, PartyBarredFromApproving::Login(first.id))?;
        Ok(Effects::changed(2, Changes::from([(erasure_rows::legal_hold_row_key(self.0), None)])))
    }
}

/// Returns the first person who agreed to lift this hold, if that agreement still counts. The row may name a person who has lost
/// the role, or who left before the cluster reached [`LEVEL_6`].
///
/// # Errors
/// The rows cannot be read.
pub fn first_lift_approver(view: &dyn View, hold: &HoldRow) -> ViewResult<Option<Actor>> {
    let Some(first) = hold.lifted_by else { return Ok(None) };
    Ok((level(view)? < LEVEL_6 || people::still_has_role(view, first.id, SUPERVISORS)?).then_some(first))
}

pub(crate) fn drop_lift_approvals_by(context: &RuleContext<'_>, edit: &mut Edit<'_>, author: ActorId) -> ViewResult {
    for_each_row(context.view, KeyRange::of_kind(prefix::HOLD), &mut |key, value| {
        let row: HoldRow = decode(key, value)?;
        if row.lifted_by.is_some_and(|first| first.id == author) {
            edit.put(key.to_vec(), &HoldRow { lifted_by: None, ..row });
        }
        Ok(())
    })
}
