//! Marks similar registrations as different people, such as twins. Each registration has a row that lists the others.
//!
//! Registering a patient despite the form's warning sets no such mark, because that click causes most duplicates.

use super::commands::check_patient_active;
use crate::base::id::PatientId;
use crate::base::view::{Changes, View};
use crate::clinic::effects::affected_in_unit;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::require;
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{ViewResult, put, read, row_keys};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult};
use minicbor::{Decode, Encode};

/// A registration can be told apart from at most this many others. If it resembles more, it needs a birth date.
const OTHERS_MAX: usize = 64;

/// Ends the warning that two registrations may be one person.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct TellApart {
    /// In any order.
    #[n(0)]
    pub pair: [PatientId; 2],
    /// Removes the mark, so that the warning returns.
    #[n(1)]
    pub undo: bool,
}

impl Rule for TellApart {
    /// Staff of any unit may decide, because whoever sees the patient can tell, wherever the two were registered.
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        let right = Right::new(Module::Patients, Action::Review, Object::Patient(self.pair[1]));
        Ok(Right { is_for_any_unit: true, patient: Some(self.pair[0]), ..right })
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        require(self.pair[0] != self.pair[1], Field::Id)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let [one, other] = self.pair;
        let mut changes = Changes::new();
        let mut affected = Vec::new();
        for (id, other) in [(one, other), (other, one)] {
            let unit = check_patient_active(context.view, id)?.unit;
            let mut others = distinct_registrations(context.view, id)?;
            if others.contains(&other) != self.undo {
                return Ok(Effects::unchanged(0));
            }
            others.retain(|id| *id != other);
            others.extend((!self.undo).then_some(other));
            require(others.len() <= OTHERS_MAX, Field::Content)?;
            put(&mut changes, distinct_registrations_row_key(id), &others);
            affected.push(affected_in_unit(Object::Patient(other), Some(id), unit));
        }
        Ok(Effects { affected, ..Effects::changed(0, changes) })
    }
}

row_keys! { pub(crate) fn distinct_registrations_row_key(id: PatientId) = TOLD_APART; }

/// Returns the registrations that somebody has marked as a different person from `id`.
pub fn distinct_registrations(view: &dyn View, id: PatientId) -> ViewResult<Vec<PatientId>> {
    Ok(read(view, &distinct_registrations_row_key(id))?.unwrap_or_default())
}
