//! Asking for an erasure, confirming it, and everything that cancels it.

use super::retention::retention_period;
use super::rows::{CancellationCause, ErasureProgress, ErasureReason, ErasureRow, ErasureTarget};
use crate::base::id::{ActorId, PatientId};
use crate::base::time::ClusterTime;
use crate::base::view::View;
use crate::clinic::erasure_rows;
use crate::clinic::people::PartyBarredFromApproving;
use crate::clinic::provisional::rows::PendingRow;
use crate::clinic::{patients, people};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::{reject_if, require};
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::row::{Edit, KeyRange, ViewResult, decode, for_each_row, prefix};
use crate::model::rule::{AffectedObject, Effects, Right, Rule, RuleContext, RuleError, RuleResult, requires_right};
use crate::model::time_of_day::time_of_day;
use crate::model::values::Role;
use crate::model::wait_clock;
use crate::ops::notices::{SensitiveKind, announce_in_edit};
use minicbor::{Decode, Encode};
use std::collections::BTreeSet;

/// The limit on people in one erasure: as many as a manager can review.
pub const PATIENTS_MAX: usize = 100;
/// The days between the confirmation and the erasure.
pub const WAIT_DAYS: u64 = 7;
/// The limit on open erasures, because each change of a login reads them all.
const OPEN_ERASURES_MAX: usize = 50;

/// The data protection officer requests the erasure of these people. The outcome's version is the erasure's number.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RequestErasure {
    /// Any registration of each person.
    #[n(0)]
    pub patients: Vec<PatientId>,
    /// [`ErasureReason::Expired`] or [`ErasureReason::Request`].
    #[n(1)]
    pub basis: ErasureReason,
}

impl Rule for RequestErasure {
    requires_right!(Module::Privacy, Action::Create, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        require((1..=PATIENTS_MAX).contains(&self.patients.len()), Field::Patients)?;
        require(matches!(self.basis, ErasureReason::Expired | ErasureReason::Request), Field::Kind)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        people::check_signed_in_person(context.view, &context.actor)?;
        let open = erasure_rows::privacy_head(context.view)?.open;
        reject_if(open.len() >= OPEN_ERASURES_MAX, Rejection::TooManyErasures)?;
        let targets = check_erasure_targets(context, self.basis, &self.patients)?;
        for &ErasureTarget { patient, .. } in &targets {
            let is_requested = erasure_rows::undecided_erasure_of(context.view, patient)?.is_some();
            reject_if(is_requested, Rejection::AlreadyRequested { patient })?;
        }
        let row = ErasureRow::new(context.view, self.basis, targets, context.now)?;
        let row = ErasureRow { requested_by: Some(context.actor), ..row };
        save_erasure(context, &row, Some(SensitiveKind::ErasureRequested))
    }
}

/// A manager confirms the erasure with this number, which starts the waiting period. An officer must first adopt a doubted
/// erasure with the same command.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ConfirmErasure(#[n(0)] pub u32);

impl Rule for ConfirmErasure {
    requires_right!(Module::Privacy, Action::Confirm, Object::Cluster);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        people::check_signed_in_person(context.view, &context.actor)?;
        let mut row = load_undecided_erasure(context.view, self.0)?;
        let has_role = |role| people::still_has_role(context.view, context.actor.id, &[role]);
        match row.requested_by {
            _ if row.confirmed.is_some() => Ok(Effects::unchanged(row.number)),
            None if has_role(Role::Dpo)? => {
                (row.requested_by, row.cancelled_by) = (Some(context.actor), None);
                save_erasure(context, &row, Some(SensitiveKind::ErasureRequested))
            }
            Some(officer) if has_role(Role::Manager)? => {
                people::check_different_person(context, PartyBarredFromApproving::Login(officer.id))?;
                row.confirmed = Some((context.actor, context.now));
                row.stage = ErasureProgress::Waiting(wait_clock::due_minute_after(context.view, WAIT_DAYS)?);
                save_erasure(context, &row, Some(SensitiveKind::ErasureWaits))
            }
            _ => Err(Rejection::NeedsSecondPerson.into()),
        }
    }
}

/// Cancels the erasure with this number. Cancelling a doubted erasure unhides its patients, so that needs two people.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct CancelErasure(#[n(0)] pub u32);

impl Rule for CancelErasure {
    requires_right!(Module::Privacy, Action::Discard, Object::Cluster);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let row = load_undecided_erasure(context.view, self.0)?;
        if row.basis == ErasureReason::Doubted {
            people::check_signed_in_person(context.view, &context.actor)?;
            let Some(first) = row.cancelled_by else {
                let row = ErasureRow { cancelled_by: Some(context.actor), ..reset_approvals(row) };
                return save_erasure(context, &row, None);
            };
            people::check_different_person(context, PartyBarredFromApproving::Login(first.id))?;
        }
        let stage = ErasureProgress::Cancelled(context.now, CancellationCause::Person);
        let row = ErasureRow { cancelled_by: Some(context.actor), stage, ..row };
        save_erasure(context, &row, Some(SensitiveKind::ErasureCancelled))
    }
}

/// Cancels undecided erasures whose patients another command has changed or put on hold. `apply` calls this after every
/// successful command.
pub(crate) fn cancel_outdated_erasures(context: &RuleContext<'_>, right: &Right, effects: &mut Effects) -> ViewResult {
    let cause = match (right.module, right.action) {
        _ if !effects.changed || context.actor.role == Role::Node => return Ok(()),
        (Module::Privacy, Action::Block) => CancellationCause::Hold,
        (Module::Patients | Module::Agenda | Module::Records | Module::Images | Module::Documents, _)
        | (Module::Consents, Action::Create) => CancellationCause::PatientChanged,
        _ => return Ok(()),
    };
    if erasure_rows::privacy_head(context.view)?.open.is_empty() {
        return Ok(());
    }
    let mut numbers = BTreeSet::new();
    for patient in right.patient.into_iter().chain(effects.affected.iter().filter_map(|affected| affected.patient)) {
        numbers.extend(erasure_rows::undecided_erasure_of(context.view, patient)?);
    }
    if numbers.is_empty() {
        return Ok(());
    }
    let mut edit = Edit::new(context.view);
    edit.write(std::mem::take(&mut effects.changes));
    let overtaken = numbers.into_iter().filter_map(|number| erasure_rows::erasure(context.view, number).transpose());
    cancel_erasures(context, &mut edit, overtaken.collect::<Result<_, _>>()?, cause)?;
    effects.changes = edit.into_changes();
    Ok(())
}

pub(crate) fn cancel_erasures_by(context: &RuleContext<'_>, edit: &mut Edit<'_>, author: ActorId) -> ViewResult {
    let mut authors_erasures = erasure_rows::open_erasures(edit)?;
    authors_erasures.retain(|row| {
        let mut people = row.requested_by.into_iter().chain(row.confirmed.map(|(manager, _)| manager));
        row.is_undecided() && people.any(|person| person.id == author)
    });
    cancel_erasures(context, edit, authors_erasures, CancellationCause::AccessChanged)
}

/// Discards `author`'s agreement to cancel a doubted erasure, if it still awaits the second person.
pub(crate) fn drop_cancel_approvals_by(_: &RuleContext<'_>, edit: &mut Edit<'_>, author: ActorId) -> ViewResult {
    for row in erasure_rows::open_erasures(edit)? {
        if row.is_undecided() && row.cancelled_by.is_some_and(|first| first.id == author) {
            ErasureRow { cancelled_by: None, ..row }.save(edit)?;
        }
    }
    Ok(())
}

fn cancel_erasures(
    context: &RuleContext<'_>,
    edit: &mut Edit<'_>,
    all: Vec<ErasureRow>,
    cause: CancellationCause,
) -> ViewResult {
    if all.is_empty() {
        return Ok(());
    }
    all.into_iter().try_for_each(|row| cancelled_or_reset_erasure(row, context.now, cause).save(edit))?;
    announce_in_edit(context, edit, SensitiveKind::ErasureCancelled)
}

/// Returns the erasure as cancelled. A doubted erasure instead keeps hiding its patients, and two people must decide again.
pub(super) fn cancelled_or_reset_erasure(row: ErasureRow, at: ClusterTime, cause: CancellationCause) -> ErasureRow {
    match row.basis {
        ErasureReason::Doubted => reset_approvals(row),
        _ => ErasureRow { stage: ErasureProgress::Cancelled(at, cause), ..row },
    }
}

fn reset_approvals(row: ErasureRow) -> ErasureRow {
    ErasureRow { requested_by: None, confirmed: None, stage: ErasureProgress::Requested, ..row }
}

/// Returns every registration of these people, if the rules allow their erasure now.
pub(super) fn check_erasure_targets(
    context: &RuleContext<'_>,
    basis: ErasureReason,
    people: &[PatientId],
) -> Result<Vec<ErasureTarget>, RuleError> {
    let pending = patients_with_pending_items(context.view)?;
    let mut targets = Vec::<ErasureTarget>::new();
    for &person in people {
        if targets.iter().any(|one| one.patient == person) {
            continue;
        }
        let Some(period) = retention_period(context.view, person)? else {
            reject_if(patients::rows::is_erased(context.view, person)?, Rejection::PatientErased)?;
            return Err(Rejection::Unknown { what: ObjectKind::Patient }.into());
        };
        for &patient in &period.registrations {
            let is_on_hold = erasure_rows::legal_hold(context.view, patient)?.is_some();
            reject_if(is_on_hold, Rejection::OnHold { patient: person })?;
            reject_if(pending.contains(&patient), Rejection::HasPendingItem { patient: person })?;
            targets.push(ErasureTarget { patient, has_chart: period.has_chart, last_entry: period.last_entry });
        }
        let is_bound = basis == ErasureReason::Expired || (basis == ErasureReason::Request && period.has_chart);
        let now = time_of_day(context.view, context.now)?;
        reject_if(is_bound && now < period.until, Rejection::StillRetained { patient: person, until: period.until })?;
        if let Some((_, first)) = period.last_held.filter(|(start, _)| basis == ErasureReason::Request && *start > now)
        {
            return Err(Rejection::StillBooked { first }.into());
        }
    }
    Ok(targets)
}

/// Returns the patients with a pending item. Such an item may hold a chart entry that nobody has seen yet.
fn patients_with_pending_items(view: &dyn View) -> ViewResult<BTreeSet<PatientId>> {
    let mut patients = BTreeSet::new();
    for_each_row(view, KeyRange::of_kind(prefix::PENDING), &mut |key, value| {
        let item: PendingRow = decode(key, value)?;
        patients.extend(item.patient.into_iter().chain(item.other_patient));
        Ok(())
    })?;
    Ok(patients)
}

fn load_undecided_erasure(view: &dyn View, number: u32) -> Result<ErasureRow, RuleError> {
    let row = erasure_rows::erasure(view, number)?.ok_or(Rejection::Unknown { what: ObjectKind::Erasure })?;
    if row.is_undecided() { Ok(row) } else { Err(Rejection::WrongStage.into()) }
}

/// Saves a new state of an erasure.
pub(super) fn save_erasure(context: &RuleContext<'_>, row: &ErasureRow, kind: Option<SensitiveKind>) -> RuleResult {
    let mut edit = Edit::new(context.view);
    row.save(&mut edit)?;
    kind.map_or(Ok(()), |kind| announce_in_edit(context, &mut edit, kind))?;
    Ok(erasure_effects(row, edit))
}

/// Builds the result. Each patient's audit trail gets an entry, whose version is the erasure's number.
pub(super) fn erasure_effects(row: &ErasureRow, edit: Edit<'_>) -> Effects {
    let affected = |id| AffectedObject { patient: Some(id), ..AffectedObject::new(Object::Patient(id)) };
    let affected = row.patients.iter().map(|one| affected(one.patient)).collect();
    Effects { affected, ..Effects::changed(row.number, edit.into_changes()) }
}
