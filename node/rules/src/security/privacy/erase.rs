//! Carries an erasure out, and records what follows it.

use super::request::{cancelled_or_reset_erasure, check_erasure_targets, erasure_effects, save_erasure};
use super::rows::{CancellationCause, ErasureProgress, ErasureReason, ErasureRow, ErasureTarget};
use super::sweep::{delete_patient_objects, destroy_patient_key};
use super::wait::units_lacking_outbox_report;
use crate::base::id::PatientId;
use crate::base::planted::{Bug, planted};
use crate::base::view::View;
use crate::clinic::erasure_rows;
use crate::clinic::{imports, patients, people};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::reject_if;
use crate::model::outcome::Rejection;
use crate::model::row::{Edit, ViewResult};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleError, RuleResult, requires_right};
use crate::model::values::Role;
use crate::model::wait_clock;
use crate::ops::notices::SensitiveKind;
use crate::ops::purge;
use minicbor::{Decode, Encode};
use std::collections::BTreeSet;

/// One log entry deletes at most this many objects: about as many rows as a hundred bookings write.
const SWEEP_OBJECTS_MAX: usize = 128;

/// Checks every rule again, and destroys the keys of the erasure with this number. If a check fails, cancels the erasure instead.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Erase(#[n(0)] pub u32);

impl Rule for Erase {
    requires_right!(Module::Privacy, Action::Erase, Object::Cluster);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let row = erasure_rows::erasure(context.view, self.0)?.ok_or(Rejection::WrongStage)?;
        let ErasureProgress::Waiting(due) = row.stage else { return Err(Rejection::WrongStage.into()) };
        reject_if(wait_clock::current_minute(context.view)? < due, Rejection::StillWaiting)?;
        reject_if(!units_lacking_outbox_report(context.view, due, context.now)?.is_empty(), Rejection::StillWaiting)?;
        if let Some(cause) = cancellation_cause(context, &row)? {
            let row = cancelled_or_reset_erasure(row, context.now, cause);
            let cancelled = save_erasure(context, &row, Some(SensitiveKind::ErasureCancelled))?;
            return Ok(Effects { refusal: Some(Rejection::WrongStage), ..cancelled });
        }
        destroy_patient_keys(context, Edit::new(context.view), row)
    }
}

fn cancellation_cause(context: &RuleContext<'_>, row: &ErasureRow) -> ViewResult<Option<CancellationCause>> {
    let officer = row.requested_by;
    let manager = row.confirmed.map(|(manager, _)| manager);
    for (person, role) in [(officer, Role::Dpo), (manager, Role::Manager)] {
        if !person.map_or(Ok(false), |person| people::still_has_role(context.view, person.id, &[role]))? {
            return Ok(Some(CancellationCause::AccessChanged));
        }
    }
    let mut remaining_patients = BTreeSet::new();
    for ErasureTarget { patient, .. } in &row.patients {
        // An erasure list that was loaded meanwhile may have erased some of the patients.
        remaining_patients.extend((!patients::rows::is_erased(context.view, *patient)?).then_some(*patient));
    }
    let is_covered = |one: &ErasureTarget| remaining_patients.contains(&one.patient);
    match check_erasure_targets(context, row.basis, &Vec::from_iter(remaining_patients.iter().copied())) {
        // An erasure list names each registration separately, so it need not include the merged ones.
        Ok(targets) if row.basis == ErasureReason::Doubted || targets.iter().all(is_covered) => Ok(None),
        Err(RuleError::Fault(fault)) => Err(fault),
        Err(RuleError::Rejected(Rejection::OnHold { .. })) => Ok(Some(CancellationCause::Hold)),
        Ok(_) | Err(RuleError::Rejected(_)) => Ok(Some(CancellationCause::PatientChanged)),
    }
}

pub(super) fn destroy_patient_keys(context: &RuleContext<'_>, mut edit: Edit<'_>, row: ErasureRow) -> RuleResult {
    row.patients.iter().try_for_each(|one| destroy_patient_key(&mut edit, one.patient, context.now))?;
    if planted(Bug::EraseTakesAnother)
        && let Some((other, _)) = patients::rows::patients(context.view, None, 1)?.pop()
    {
        destroy_patient_key(&mut edit, other, context.now)?;
    }
    purge::record_key_change(&mut edit, context.now)?;
    let row = ErasureRow { stage: ErasureProgress::Erased { at: context.now, purge: None }, ..row };
    row.save(&mut edit)?;
    Ok(erasure_effects(&row, edit))
}

/// Deletes some rows of the erasure with this number. The entry that finds none left asks the nodes to purge.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Sweep(#[n(0)] pub u32);

impl Rule for Sweep {
    requires_right!(Module::Privacy, Action::Erase, Object::Cluster);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut row = erasure_rows::erasure(context.view, self.0)?.ok_or(Rejection::WrongStage)?;
        let ErasureProgress::Erased { at, purge: None } = row.stage else { return Err(Rejection::WrongStage.into()) };
        let mut sources = BTreeSet::from_iter(std::mem::take(&mut row.sources));
        let mut edit = Edit::new(context.view);
        let mut objects_left = SWEEP_OBJECTS_MAX;
        for one in &row.patients {
            if objects_left > 0 {
                objects_left -= delete_patient_objects(&mut edit, one.patient, objects_left, &mut sources)?;
            }
        }
        row.sources = sources.into_iter().collect();
        if objects_left > 0 {
            row.stage = ErasureProgress::Erased { at, purge: Some(purge::request_purge(&mut edit)?) };
        }
        row.save(&mut edit)?;
        Ok(Effects::unaudited(edit.into_changes()))
    }
}

/// The officer allows imports to bring in the source label of an erased patient again, under a new id.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ReleasePatient(#[n(0)] pub PatientId);

impl Rule for ReleasePatient {
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        Ok(Right { patient: Some(self.0), ..Right::new(Module::Privacy, Action::Restore, Object::Patient(self.0)) })
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut edit = Edit::new(context.view);
        let is_new = imports::release_erased_label(&mut edit, self.0)?.ok_or(Rejection::WrongStage)?;
        super::tokens::allow_erased_label_reimport(&mut edit, self.0)?;
        Ok(if is_new { Effects::changed(0, edit.into_changes()) } else { Effects::unchanged(0) })
    }
}
