//! Undoes one change: the button *Desfazer* of a receipt, and *Voltar a esta versão* in a booking's history.

use super::{blocks, occupancy};
use crate::common::problem::{Problem, deny_unless};
use crate::pages::shared::agenda_view::AgendaView;
use crate::pages::shared::booking_history::{BookingHistory, set_booking_state};
use crate::pages::shared::words::join_parts;
use crate::pages::shared::{agenda_view, booking_history, words};
use crate::session::receipts::{Receipt, Undo, UndoStep};
use crate::session::staff_request::StaffRequest;
use axum::http::StatusCode;
use plantao_client::services::{FRESHEST, RestorePlan};
use plantao_client::{Error, Id};
use plantao_proto::provisional::is_provisional;
use plantao_proto::public::v1;
use plantao_proto::public::v1::{ApplyRestoreRequest, RestoreObstacle};
use plantao_text::code;

const UNDO_REASON: &str = "Desfeito na página";

pub(super) async fn undo_last_change(req: &StaffRequest) -> Result<String, Problem> {
    let receipt = agenda_view::requested_receipt(req);
    let undo = receipt.as_ref().and_then(|receipt| receipt.undo.as_ref());
    if undo.is_some_and(|undo| !undo.only_cancels()) {
        req.require_majority()?;
    }
    let (action, undo) = match undo {
        Some(Undo::Bookings(steps)) => return undo_booking_steps(req, steps).await,
        Some(Undo::RemoveBlocks(list)) => {
            blocks::remove_blocks(req, list).await?;
            ("Bloqueio desfeito", Undo::AddBlocks(list.clone()))
        }
        Some(Undo::AddBlocks(list)) => {
            blocks::add_blocks(req, list, blocks::OverlapPolicy::Refuse).await?;
            ("Bloqueado de novo", Undo::RemoveBlocks(list.clone()))
        }
        Some(Undo::Day { .. }) | None => {
            let fix = "Nada foi alterado. Abra o agendamento e use “Voltar a esta versão”, no histórico.";
            return Err(Problem::new(StatusCode::GONE, "Este aviso já expirou", fix));
        }
    };
    let detail = receipt.map(|receipt| receipt.detail.clone()).unwrap_or_default();
    let view = AgendaView::from_fields(&req.http.fields, req.http.fields.parsed("dia")?);
    view.url_with_receipt(req, Receipt { action, detail, undo: Some(undo), ..Receipt::default() })
}

/// Applies each undo step that is still possible. The receipt names the steps that were not.
pub(crate) async fn undo_booking_steps(req: &StaffRequest, steps: &[UndoStep]) -> Result<String, Problem> {
    let (mut done, mut refusals) = (Vec::new(), Vec::new());
    for step in steps {
        match apply_step(req, step).await {
            Ok(now) => done.push((step, now)),
            Err(problem) if problem.status.is_client_error() => refusals.push((step, problem)),
            Err(problem) if done.is_empty() => return Err(problem),
            Err(_) => {
                let what = "Só uma parte das sessões foi desfeita";
                return Err(Problem::retry_later(what, "Confira as outras no cadastro do paciente."));
            }
        }
    }
    let Some((first, now)) = done.first() else {
        return Err(refusals.into_iter().next().map_or_else(Problem::not_found, |(_, problem)| problem));
    };
    let slot = now.slot.clone().unwrap_or_default();
    let state = words::state_label(now.state());
    let outcome = if done.len() > 1 { format!("{state}: {} sessões", done.len()) } else { state.to_owned() };
    let redo = done.iter().map(|(step, now)| UndoStep {
        booking: step.booking.clone(),
        seen_version: now.version,
        target_version: step.seen_version,
    });
    let mut receipt = Receipt::of_booking(req, "Desfeito", first.booking.clone(), &slot);
    receipt.detail = join_parts(&[&receipt.detail, &outcome]);
    receipt.undo = Some(Undo::Bookings(redo.collect()));
    let mut left = Vec::new();
    for (step, problem) in refusals {
        let history = BookingHistory::read(req, step.booking.clone(), FRESHEST).await;
        let slot = history.map(|found| found.slot()).unwrap_or_default();
        // A receipt names no patient.
        let cause = problem.what.split(" por ").next().unwrap_or_default().to_owned();
        left.push(format!("{} ({cause})", req.zone.day(slot.start_ms).strftime("%d/%m/%Y")));
    }
    if !left.is_empty() {
        receipt.caveat = format!("Sessões que ficaram como estavam: {}.", left.join(", "));
    }
    AgendaView::from_fields(&req.http.fields, req.zone.day(slot.start_ms)).url_with_receipt(req, receipt)
}

/// Applies one undo step, and returns the resulting booking.
async fn apply_step(req: &StaffRequest, step: &UndoStep) -> Result<v1::AppointmentVersion, Problem> {
    let history = BookingHistory::read(req, step.booking.clone(), FRESHEST).await?;
    if history.now.version != step.seen_version {
        let is_undone = is_already_undone(req, &history.now, step);
        return if is_undone { Ok(history.now) } else { Err(changed_later_problem(&history.now)) };
    }
    if step.target_version == UndoStep::BEFORE_CREATION {
        let state = v1::AppointmentState::Cancelled;
        let version = set_booking_state(req, step.booking.clone(), step.seen_version, state, UNDO_REASON).await?;
        return Ok(v1::AppointmentVersion { version, state: state.into(), ..history.now });
    }
    req.require_majority()?;
    if is_provisional(step.seen_version) {
        let what = "Este agendamento ainda está sendo enviado";
        return Err(Problem::conflict(what, "Nada foi desfeito. Tente de novo em instantes."));
    }
    let then =
        history.earlier.into_iter().find(|one| one.version == step.target_version).ok_or_else(Problem::not_found)?;
    let at_ms = then.at_ms;
    let slot = then.slot.clone().unwrap_or_default();
    let scope = Some(v1::RestoreScope { appointment_id: step.booking.clone(), ..Default::default() });
    let plan = req.client.plan_restore(v1::PlanRestoreRequest { scope: scope.clone(), at_ms }).await?;
    check_plan_restores_all(req, &plan, &slot).await?;
    match plan.items.first() {
        None => return require_restored(history.now, &then),
        Some(item) if (item.seen_version, item.to_version) != (step.seen_version, step.target_version) => {
            return Err(plan_changed_problem());
        }
        Some(_) => {}
    }
    let restore_id = Id::random().map_err(Error::Randomness)?.to_wire();
    let plan_digest = plan.summary.plan_digest;
    let request = ApplyRestoreRequest { scope, at_ms, reason: UNDO_REASON.to_owned(), restore_id, plan_digest };
    let (count, left) = restore(req, request).await?;
    check_plan_restores_all(req, &left, &slot).await?;
    if count == 0 {
        return require_restored(BookingHistory::read(req, step.booking.clone(), FRESHEST).await?.now, &then);
    }
    Ok(v1::AppointmentVersion { version: step.seen_version + 1, ..then })
}

/// A restore that wrote nothing has succeeded only if the booking already matches the target version.
fn require_restored(
    current: v1::AppointmentVersion,
    target: &v1::AppointmentVersion,
) -> Result<v1::AppointmentVersion, Problem> {
    let is_same = current.slot == target.slot
        && (current.state, current.encaixe, current.confirmed) == (target.state, target.encaixe, target.confirmed)
        && current.service == target.service;
    if is_same {
        return Ok(current);
    }
    Err(Problem::conflict(
        "Não dá para voltar a esta versão",
        "Nada foi desfeito. Abra o agendamento e veja o histórico.",
    ))
}

/// Whether the current version results from this same undo step, as after a double click.
fn is_already_undone(req: &StaffRequest, current: &v1::AppointmentVersion, step: &UndoStep) -> bool {
    // Provisional version numbers count the whole unit's changes, so they need not be consecutive.
    (current.version.checked_sub(1) == Some(step.seen_version) || is_provisional(current.version))
        && current.author_id == req.person.id
        && current.restored_version == step.target_version
        && current.reason == UNDO_REASON
}

/// Applies a restore. Returns the number of restored bookings, and the remaining plan.
pub(crate) async fn restore(req: &StaffRequest, request: ApplyRestoreRequest) -> Result<(usize, RestorePlan), Problem> {
    let mut count = 0;
    match req.client.apply_restore(request, |done| count += done.ids.len()).await {
        Ok(left) => Ok((count, left)),
        Err(error) if error.code() == Some(code::OTHER_PLAN) => Err(plan_changed_problem()),
        // The outcome is unknown, because the stream may have broken after a write.
        Err(Error::Unavailable(_)) => {
            Err(Problem::unknown_outcome("Pode ter sido desfeito: confira a agenda antes de repetir."))
        }
        Err(error) => Err(error.into()),
    }
}

async fn check_plan_restores_all(req: &StaffRequest, plan: &RestorePlan, slot: &v1::Slot) -> Result<(), Problem> {
    deny_unless(plan.summary.denied.is_empty())?;
    let Some(item) = plan.items.iter().find(|item| item.action() == v1::RestoreAction::Leave) else { return Ok(()) };
    let mut why = obstacle_text(item).to_owned();
    if item.obstacle() == RestoreObstacle::SlotTaken {
        let blocks = occupancy::list_blocks(req, slot.start_ms..slot.end_ms).await.unwrap_or_default();
        let occupant = occupancy::describe_slot_occupant(req, item.holder_appointment_id.clone(), &blocks).await;
        why = format!("{why} por {occupant}");
    }
    let what = format!("Não dá para desfazer: {why}");
    Err(Problem::conflict(&what, "Nada foi alterado. Se precisar, agende em outro horário."))
}

/// Explains why a booking cannot be restored.
pub(crate) fn obstacle_text(item: &v1::RestoreItem) -> &'static str {
    match item.obstacle() {
        RestoreObstacle::SlotTaken | RestoreObstacle::WaitsForAnother => "o horário antigo está ocupado",
        RestoreObstacle::ChangedLater => "outra pessoa mudou depois",
        RestoreObstacle::MadeSince => "foi criado depois",
        RestoreObstacle::NotKept => "a versão antiga não foi guardada",
        RestoreObstacle::Retired => "a sala ou o profissional foi desativado",
        _ => "só a TI consegue trazer de volta",
    }
}

fn changed_later_problem(current: &v1::AppointmentVersion) -> Problem {
    let what = format!("{} mudou este agendamento depois", booking_history::author_name(current));
    Problem::conflict(&what, "Nada foi desfeito. Abra o agendamento e veja o histórico.")
}

fn plan_changed_problem() -> Problem {
    Problem::conflict("Alguém mudou a agenda agora há pouco", "Nada foi desfeito. Confira e tente de novo.")
}
