//! Carries an erasure out, and records what follows it.

use super::request::{choose, into_effects, step, stopped};
use super::rows::{self, Basis, ErasureRow, ErasureTarget, Interruption, Stage};
use super::sweep::{destroy_key, sweep};
use super::wait::undrained_units;
use crate::id::PatientId;
use crate::level::LEVEL_5;
use crate::notices::Sensitive;
use crate::outcome::Rejection;
use crate::planted::{Bug, planted};
use crate::row::Edit;
use crate::rule::{Effects, Right, Rule, RuleContext, RuleError, RuleResult};
use crate::terms::Role;
use crate::trail::{Action, Module, Object};
use crate::view::{View, ViewFault};
use crate::{imports, patients, people, purge, waits};
use minicbor::{Decode, Encode};
use std::collections::BTreeSet;

/// One log entry deletes at most this many objects: about as many rows as a hundred bookings write.
const SWEEP_OBJECTS_MAX: usize = 128;

/// Checks every rule again, and destroys the keys of the erasure with this number. If a check fails, cancels the erasure instead.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Erase(#[n(0)] pub u32);

impl Rule for Erase {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(Right::new(Module::Privacy, Action::Erase, Object::Cluster))
    }

    fn level(&self) -> u32 {
        LEVEL_5
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        Ok(())
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let Some(row @ ErasureRow { stage: Stage::Waiting(due), .. }) = rows::erasure(context.view, self.0)? else {
            return Err(Rejection::NotThisStep.into());
        };
        if waits::minute(context.view)? < due || !undrained_units(context.view, due, context.at)?.is_empty() {
            return Err(Rejection::StillWaiting.into());
        }
        if let Some(cause) = obstacle(context, &row)? {
            let cancelled = step(context, &stopped(row, context, cause), Some(Sensitive::ErasureCancelled))?;
            return Ok(Effects { refusal: Some(Rejection::NotThisStep), ..cancelled });
        }
        erase(context, Edit::new(context.view), row)
    }
}

fn obstacle(context: &RuleContext<'_>, row: &ErasureRow) -> Result<Option<Interruption>, ViewFault> {
    let officer = row.requested_by;
    let manager = row.confirmed.map(|(manager, _)| manager);
    for (person, role) in [(officer, Role::Dpo), (manager, Role::Manager)] {
        if !person.map_or(Ok(false), |person| people::is_entitled(context.view, person.id, &[role]))? {
            return Ok(Some(Interruption::AccessChanged));
        }
    }
    let mut left = BTreeSet::new();
    for ErasureTarget { patient, .. } in &row.patients {
        // An erasure list that was loaded meanwhile may have erased some of the patients.
        left.extend((!patients::rows::is_erased(context.view, *patient)?).then_some(*patient));
    }
    match choose(context, row.basis, &Vec::from_iter(left.iter().copied())) {
        // An erasure list names each registration separately, so it need not include the merged ones.
        Ok(now) if row.basis == Basis::Doubted || now.iter().all(|one| left.contains(&one.patient)) => Ok(None),
        Err(RuleError::Fault(fault)) => Err(fault),
        Err(RuleError::Rejected(Rejection::OnHold { .. })) => Ok(Some(Interruption::Hold)),
        Ok(_) | Err(RuleError::Rejected(_)) => Ok(Some(Interruption::PatientChanged)),
    }
}

pub(super) fn erase(context: &RuleContext<'_>, mut edit: Edit<'_>, row: ErasureRow) -> RuleResult {
    row.patients.iter().try_for_each(|one| destroy_key(&mut edit, one.patient, context.at))?;
    if planted(Bug::EraseTakesAnother)
        && let Some((other, _)) = patients::rows::patients(context.view, None, 1)?.pop()
    {
        destroy_key(&mut edit, other, context.at)?;
    }
    purge::note_key_change(&mut edit, context.at)?;
    let row = ErasureRow { stage: Stage::Erased { at: context.at, purge: None }, ..row };
    row.save(&mut edit)?;
    Ok(into_effects(&row, edit))
}

/// Deletes some rows of the erasure with this number. The entry that finds none left asks the nodes to purge.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Sweep(#[n(0)] pub u32);

impl Rule for Sweep {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(Right::new(Module::Privacy, Action::Erase, Object::Cluster))
    }

    fn level(&self) -> u32 {
        LEVEL_5
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        Ok(())
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let Some(mut row @ ErasureRow { stage: Stage::Erased { at, purge: None }, .. }) =
            rows::erasure(context.view, self.0)?
        else {
            return Err(Rejection::NotThisStep.into());
        };
        let mut sources = BTreeSet::from_iter(std::mem::take(&mut row.sources));
        let mut edit = Edit::new(context.view);
        let mut room = SWEEP_OBJECTS_MAX;
        for one in &row.patients {
            if room > 0 {
                room -= sweep(&mut edit, one.patient, room, &mut sources)?;
            }
        }
        row.sources = sources.into_iter().collect();
        if room > 0 {
            row.stage = Stage::Erased { at, purge: Some(purge::request(&mut edit)?) };
        }
        row.save(&mut edit)?;
        Ok(Effects::unaudited(edit.into_changes()))
    }
}

/// The officer allows imports to bring in the source label of an erased patient again, under a new id.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Release(#[n(0)] pub PatientId);

impl Rule for Release {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(Right { patient: Some(self.0), ..Right::new(Module::Privacy, Action::Restore, Object::Patient(self.0)) })
    }

    fn level(&self) -> u32 {
        LEVEL_5
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        Ok(())
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut edit = Edit::new(context.view);
        let is_new = imports::release(&mut edit, self.0)?.ok_or(Rejection::NotThisStep)?;
        super::tokens::release(&mut edit, self.0)?;
        Ok(if is_new { Effects::changed(0, edit.into_changes()) } else { Effects::unchanged(0) })
    }
}
