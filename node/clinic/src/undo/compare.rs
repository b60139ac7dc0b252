//! Builds a plan from the objects that changed. It compares each object with its earlier version, decrypting content to do so,
//! and skips objects that are the same.

use super::plan::{
    DeniedObjects, ItemWithUnits, PlanItem, UndoObstacle, UndoPlan, UndoStep, UndoSubject, UndoTarget, VersionOrigin,
    find_target,
};
use super::scope::UndoScope;
use super::{Undo, bookings, changed_objects};
use crate::drafts::hidden_fields::HiddenFields;
use crate::pipeline::{DemographicsContent, Error, Result, is_allowed};
use plantao_node_rules::clinic::audit::{Action, Module, Object};
use plantao_node_rules::clinic::imports::is_erased_or_hidden;
use plantao_node_rules::engine::access;
use plantao_node_rules::model::limits::NO_TOKEN;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::{Actor, ClusterTime, PatientId, RecordId, Role, UnitId, View, ViewFault, rows};
use plantao_node_store::crypto::FrameKind;

/// The roles that work with patients' data, in the order in which a plan lists them.
const ROLES: [Role; 4] = [Role::Reception, Role::Clinician, Role::Manager, Role::Integration];

/// Returns the permission needed to restore an item of this module.
fn required_action(module: Module) -> Action {
    if module == Module::Agenda { Action::Restore } else { Action::Amend }
}

impl Undo<'_> {
    /// Builds the plan. Blocks while it reads rows.
    pub(super) fn build_plan(
        &self,
        actor: &Actor,
        scope: &UndoScope,
        since: ClusterTime,
        until: Option<ClusterTime>,
    ) -> Result<UndoPlan> {
        let view = &**self.state();
        let mut plan = UndoPlan::default();
        for object in changed_objects::changed_objects(view, scope, since)? {
            let found = match object {
                Object::Appointment(id) => bookings::plan_booking(view, scope, since, id)?,
                Object::Record(id) => self.plan_record(scope, since, id)?,
                Object::Patient(id) => self.plan_patient(scope, since, id)?,
                _ => None,
            };
            let Some((mut item, units)) = found else { continue };
            if until.is_some_and(|until| item.changed_at > until) && item.needs_write() {
                let is_new = item.step == UndoStep::Cancel;
                item.step = UndoStep::Leave(if is_new { UndoObstacle::MadeSince } else { UndoObstacle::ChangedLater });
            }
            let module = item.module();
            let may = |unit: &UnitId| is_allowed(actor, module, required_action(module), Some(*unit));
            let mut deny = |module| {
                let none_yet = || DeniedObjects { count: 0, roles: roles_that_may_restore(module) };
                plan.denied.entry(module).or_insert_with(none_yet).count += 1;
            };
            if !units.iter().all(may) {
                if item.step != UndoStep::Leave(UndoObstacle::MadeSince) {
                    deny(module);
                }
            } else if let Some(to) = item.to.filter(|_| item.step == UndoStep::Return)
                && HiddenFields::new(self).reverts_hidden_fields(actor, object, item.seen, to)?
            {
                deny(Module::Records);
            } else {
                plan.items.push(item);
            }
        }
        plan.items.sort_by_key(PlanItem::sort_key);
        bookings::group_into_log_entries(view, &mut plan)?;
        Ok(plan)
    }

    fn plan_record(&self, scope: &UndoScope, since: ClusterTime, id: RecordId) -> Result<ItemWithUnits> {
        let view = &**self.state();
        let Some(row) = rows::record(view, id)? else { return Ok(None) };
        if !scope.covers_unit(row.unit) || !scope.covers_patient(row.patient) || is_erased_or_hidden(view, row.patient)?
        {
            return Ok(None);
        }
        let written =
            |version| Ok(rows::record_version(view, id, version)?.map(|row| VersionOrigin { at: row.at, by: row.by }));
        let restore_target = find_target::<ViewFault>(row.version, since, scope.changed_by, written)?;
        let is_same = |to| {
            Ok(self.was_withdrawn(id, to)? == row.withdrawn_in.is_some()
                && self.decrypt_record_version(row.patient, id, to)?
                    == self.decrypt_record_version(row.patient, id, row.version)?)
        };
        let Some((step, to)) = choose_step(restore_target, is_same)? else { return Ok(None) };
        let Some(last) = written(row.version)? else { return Ok(None) };
        let subject = UndoSubject::Record { id, kind: row.kind, authored_at: row.authored_at };
        Ok(plan_item(subject, row.patient, row.unit, row.version, to, step, last))
    }

    fn plan_patient(&self, scope: &UndoScope, since: ClusterTime, id: PatientId) -> Result<ItemWithUnits> {
        let view = &**self.state();
        let Some(row) = rows::patient(view, id)? else { return Ok(None) };
        if !scope.covers_unit(row.unit) || is_erased_or_hidden(view, id)? {
            return Ok(None);
        }
        let written =
            |version| Ok(rows::patient_version(view, id, version)?.map(|row| VersionOrigin { at: row.at, by: row.by }));
        let found = find_target::<ViewFault>(row.version, since, scope.changed_by, written)?;
        let is_same = |to| Ok(self.decrypt_patient_version(id, to)? == self.decrypt_patient_version(id, row.version)?);
        let Some((mut step, to)) = choose_step(found, is_same)? else { return Ok(None) };
        if let Some(to) = to.filter(|_| step == UndoStep::Return)
            && is_cpf_taken(view, id, to)?
        {
            step = UndoStep::Leave(UndoObstacle::DuplicatePatient);
        }
        let Some(last) = written(row.version)? else { return Ok(None) };
        Ok(plan_item(UndoSubject::Patient, id, row.unit, row.version, to, step, last))
    }

    /// Decrypts a version of a record. The caller of a restore learns nothing of its content, so this is not an audited read.
    pub(super) fn decrypt_record_version(&self, patient: PatientId, id: RecordId, version: u32) -> Result<Vec<u8>> {
        let row = rows::record_version(&**self.state(), id, version)?.ok_or(Error::Damaged)?;
        self.decrypt_for_patient(patient, id.as_bytes(), version, FrameKind::Record, &row.content)
    }

    pub(super) fn was_withdrawn(&self, id: RecordId, version: u32) -> Result<bool> {
        Ok(rows::record_version(&**self.state(), id, version)?.ok_or(Error::Damaged)?.withdrawn_in.is_some())
    }

    /// As [`Self::decrypt_record_version`], for a version of a patient's demographics.
    pub(super) fn decrypt_patient_version(&self, id: PatientId, version: u32) -> Result<DemographicsContent> {
        let row = rows::patient_version(&**self.state(), id, version)?.ok_or(Error::Damaged)?;
        self.decrypt_demographics(id, version, &row.content)
    }
}

fn plan_item(
    subject: UndoSubject,
    patient: PatientId,
    unit: UnitId,
    seen: u32,
    to: Option<u32>,
    step: UndoStep,
    last: VersionOrigin,
) -> ItemWithUnits {
    Some((PlanItem { subject, patient, unit, seen, to, step, changed_at: last.at, changed_by: last.by }, vec![unit]))
}

/// Chooses the step for a record or a patient, or `None` if it is unchanged. Records and patients are never removed.
fn choose_step(
    found: UndoTarget,
    is_same: impl FnOnce(u32) -> Result<bool>,
) -> Result<Option<(UndoStep, Option<u32>)>> {
    Ok(match found {
        UndoTarget::Untouched => None,
        UndoTarget::Version { to, .. } if is_same(to)? => None,
        UndoTarget::Version { to, later: true } => Some((UndoStep::Leave(UndoObstacle::ChangedLater), Some(to))),
        UndoTarget::Version { to, later: false } => Some((UndoStep::Return, Some(to))),
        UndoTarget::Absent { .. } => Some((UndoStep::Leave(UndoObstacle::MadeSince), None)),
        UndoTarget::NotKept => Some((UndoStep::Leave(UndoObstacle::NotKept), None)),
    })
}

/// Whether another patient now has the CPF that this version had.
fn is_cpf_taken(view: &dyn View, id: PatientId, version: u32) -> ViewResult<bool> {
    let old = rows::patient_version(view, id, version)?;
    let Some(cpf) = old.and_then(|old| old.tokens.first().copied()).filter(|token| *token != NO_TOKEN) else {
        return Ok(false);
    };
    // As in the rules, a person's CPF may appear in each of their merged registrations.
    let own = rows::merged_registrations(view, id)?;
    let mut after = None;
    loop {
        let page = rows::patients_by_token(view, &cpf, after, rows::PAGE_ROWS_MAX)?;
        if page.iter().any(|(holder, row)| row.unique && !own.contains(holder)) {
            return Ok(true);
        }
        match page.last() {
            Some((last, _)) if page.len() == rows::PAGE_ROWS_MAX => after = Some(*last),
            _ => return Ok(false),
        }
    }
}

fn roles_that_may_restore(module: Module) -> Vec<Role> {
    let may = |role: &Role| access::scope(*role, module, required_action(module)) != access::RightScope::Nowhere;
    ROLES.into_iter().filter(may).collect()
}
