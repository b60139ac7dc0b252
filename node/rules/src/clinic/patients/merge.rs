//! Merges two registrations of one person. A merge links them and rewrites nothing, so it can be undone.
//!
//! After a separation, entries from the time of the merge stay with the main registration, because nobody can tell whom
//! they were about. So both charts warn until a professional writes in each. Two merged registrations cannot be
//! separated while they hold the same CPF.

use super::commands::check_patient_active;
use super::rows;
use crate::base::id::PatientId;
use crate::base::view::{Changes, View};
use crate::clinic::effects::affected_in_unit;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::{reject_if, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{ViewResult, put};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleError, RuleResult};
use crate::model::values::Tag;
use minicbor::{Decode, Encode};

/// The limit on merged registrations of one person, because each list of a patient reads all of them.
const REGISTRATIONS_MAX: usize = 8;

/// Merges two registrations of the same person by linking `duplicate` to `main`, or separates them again.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct MergePatients {
    /// The registration that searches stop showing.
    #[n(0)]
    pub duplicate: PatientId,
    /// The registration that searches show.
    #[n(1)]
    pub main: PatientId,
    /// Separates the registrations again, because they are two people after all.
    #[n(2)]
    pub undo: bool,
}

impl Rule for MergePatients {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        let unit = |id| Ok(rows::patient(view, id)?.map(|row| row.unit));
        let action = if self.undo { Action::Separate } else { Action::Merge };
        let right = Right::new(Module::Patients, action, Object::Patient(self.duplicate));
        Ok(Right { unit: unit(self.duplicate)?, second_unit: unit(self.main)?, patient: Some(self.duplicate), ..right })
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        require(self.duplicate != self.main, Field::Id)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut group = rows::merged_registrations(context.view, self.main)?;
        let mut changes = Changes::new();
        let mut affected = Vec::new();
        for (id, other) in [(self.duplicate, self.main), (self.main, self.duplicate)] {
            let row = check_patient_active(context.view, id)?;
            affected.push(affected_in_unit(Object::Patient(other), Some(id), row.unit));
        }
        if group.contains(&self.duplicate) != self.undo {
            return Ok(Effects::unchanged(0));
        }
        if self.undo {
            group.retain(|id| *id != self.duplicate);
            check_separable(context.view, self.duplicate, &group)?;
            put(&mut changes, rows::merged_registrations_row_key(self.duplicate), &[self.duplicate]);
        } else {
            // An undo separates only one registration. So the duplicate may not bring others along, which would stay in a
            // stranger's chart.
            reject_if(rows::merged_registrations(context.view, self.duplicate)?.len() > 1, Rejection::NotOnePerson)?;
            group.push(self.duplicate);
            check_same_person(context.view, &group)?;
        }
        group.iter().for_each(|id| put(&mut changes, rows::merged_registrations_row_key(*id), &group));
        Ok(Effects { affected, ..Effects::changed(0, changes) })
    }
}

/// Rejects a group that is too large or has two different CPFs, which mean two people.
fn check_same_person(view: &dyn View, group: &[PatientId]) -> Result<(), RuleError> {
    let mut cpfs = Vec::new();
    for id in group {
        cpfs.extend(cpf_token(view, *id)?);
    }
    cpfs.dedup();
    if cpfs.len() > 1 || group.len() > REGISTRATIONS_MAX { Err(Rejection::NotOnePerson.into()) } else { Ok(()) }
}

/// Rejects a separation that would leave two patients with one CPF. Only merged registrations may share a CPF.
pub(crate) fn check_separable(view: &dyn View, leaving: PatientId, staying: &[PatientId]) -> Result<(), RuleError> {
    let Some(token) = cpf_token(view, leaving)? else { return Ok(()) };
    for id in staying {
        reject_if(cpf_token(view, *id)? == Some(token), Rejection::Duplicate { patient: *id, token })?;
    }
    Ok(())
}

fn cpf_token(view: &dyn View, id: PatientId) -> ViewResult<Option<Tag>> {
    rows::cpf_token_at(view, id, rows::patient(view, id)?.map_or(0, |row| row.version))
}
