//! An *objection* records that another system has a consent of the patient that is refused, withdrawn, limited or not understood.
//! No command removes an objection.

use super::rows::{self, ObjectionRow};
use crate::base::id::{PatientId, UnitId};
use crate::base::view::View;
use crate::clinic::{directory, patients};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::row::ViewResult;
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult};
use minicbor::{Decode, Encode};

/// Records an objection. From then on, no photograph of the patient is stored without a consent.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteObjection {
    #[n(0)]
    pub patient: PatientId,
    /// The unit that learnt of the objection.
    #[n(1)]
    pub unit: UnitId,
}

impl Rule for NoteObjection {
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        let right = Right::new(Module::Consents, Action::Revoke, Object::Many);
        Ok(Right { unit: Some(self.unit), patient: Some(self.patient), ..right })
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        directory::check_unit_exists(context.view, self.unit)?;
        patients::check_patient_active(context.view, self.patient)?;
        let key = rows::objection_row_key(self.patient);
        if context.view.get(&key)?.is_some() {
            return Ok(Effects::unchanged(1));
        }
        Ok(Effects::row(1, key, &ObjectionRow { at: context.now, by: context.actor.id, unit: self.unit }))
    }
}
