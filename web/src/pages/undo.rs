//! Undoes one change: the button *Desfazer* of a receipt, and *Voltar a esta versão* in a booking's history.

use super::agenda_view::{self, View};
use super::history::{self, History};
use super::{blocks, occupancy, words};
use crate::problem::Problem;
use crate::receipts::{Receipt, Step, Undo};
use crate::visit::StaffRequest;
use axum::http::StatusCode;
use plantao_client::services::{FRESHEST, RestorePlan};
use plantao_client::{Error, Id};
use plantao_message::code;
use plantao_proto::provisional::is_provisional;
use plantao_proto::public::v1;
use plantao_proto::public::v1::RestoreObstacle;

const REASON: &str = "Desfeito na página";

pub(super) async fn last_change(visit: &StaffRequest) -> Result<String, Problem> {
    let receipt = agenda_view::receipt(visit);
    let undo = receipt.as_ref().and_then(|receipt| receipt.undo.as_ref());
    if undo.is_some_and(|undo| !undo.only_cancels()) {
        visit.check_network()?;
    }
    let (deed, undo) = match undo {
        Some(Undo::Bookings(steps)) => return bookings(visit, steps).await,
        Some(Undo::RemoveBlocks(list)) => {
            blocks::remove(visit, list).await?;
            ("Bloqueio desfeito", Undo::AddBlocks(list.clone()))
        }
        Some(Undo::AddBlocks(list)) => {
            blocks::add(visit, list, blocks::Bookings::Refuse).await?;
            ("Bloqueado de novo", Undo::RemoveBlocks(list.clone()))
        }
        Some(Undo::Day { .. }) | None => {
            let fix = "Nada foi alterado. Abra o agendamento e use “Voltar a esta versão”, no histórico.";
            return Err(Problem::new(StatusCode::GONE, "Este aviso já expirou", fix));
        }
    };
    let detail = receipt.map(|receipt| receipt.detail.clone()).unwrap_or_default();
    let view = View::of(&visit.call.fields, visit.call.fields.parsed("dia")?);
    view.confirm(visit, Receipt { deed, detail, undo: Some(undo), ..Receipt::default() })
}

/// Applies each undo step that is still possible. The receipt names the steps that were not.
pub(super) async fn bookings(visit: &StaffRequest, steps: &[Step]) -> Result<String, Problem> {
    let (mut done, mut refusals) = (Vec::new(), Vec::new());
    for step in steps {
        match take(visit, step).await {
            Ok(now) => done.push((step, now)),
            Err(problem) if problem.status.is_client_error() => refusals.push((step, problem)),
            Err(problem) if done.is_empty() => return Err(problem),
            Err(_) => {
                let what = "Só uma parte das sessões foi desfeita";
                return Err(Problem::new(
                    StatusCode::SERVICE_UNAVAILABLE,
                    what,
                    "Confira as outras no cadastro do paciente.",
                ));
            }
        }
    }
    let Some((first, now)) = done.first() else {
        return Err(refusals.into_iter().next().map_or_else(Problem::not_found, |(_, problem)| problem));
    };
    let slot = now.slot.clone().unwrap_or_default();
    let state = words::state(now.state()).0;
    let outcome = if done.len() > 1 { format!("{state}: {} sessões", done.len()) } else { state.to_owned() };
    let redo = done.iter().map(|(step, now)| Step { booking: step.booking.clone(), seen: now.version, to: step.seen });
    let mut receipt = Receipt {
        deed: "Desfeito",
        booking: first.booking.clone(),
        detail: history::joined(&[&history::time(visit, &slot), &outcome]),
        undo: Some(Undo::Bookings(redo.collect())),
        ..Receipt::default()
    };
    let mut left = Vec::new();
    for (step, problem) in refusals {
        let slot =
            History::read(visit, step.booking.clone(), FRESHEST).await.map(|found| found.slot()).unwrap_or_default();
        // A receipt names no patient.
        let cause = problem.what.split(" por ").next().unwrap_or_default().to_owned();
        left.push(format!("{} ({cause})", visit.zone.day(slot.start_ms).strftime("%d/%m/%Y")));
    }
    if !left.is_empty() {
        receipt.caveat = format!("Sessões que ficaram como estavam: {}.", left.join(", "));
    }
    View::of(&visit.call.fields, visit.zone.day(slot.start_ms)).confirm(visit, receipt)
}

/// Applies one undo step, and returns the resulting booking.
async fn take(visit: &StaffRequest, step: &Step) -> Result<v1::AppointmentVersion, Problem> {
    let found = History::read(visit, step.booking.clone(), FRESHEST).await?;
    if found.now.version != step.seen {
        return if is_repetition(visit, &found.now, step) { Ok(found.now) } else { Err(changed_later(&found.now)) };
    }
    if step.to == 0 {
        let state = v1::AppointmentState::Cancelled.into();
        let (appointment_id, reason) = (step.booking.clone(), REASON.to_owned());
        let request =
            v1::ChangeAppointmentStateRequest { header: None, appointment_id, seen_version: step.seen, state, reason };
        let version = visit.note(visit.cluster.change_appointment_state(request).await?).version;
        return Ok(v1::AppointmentVersion { version, state, ..found.now });
    }
    visit.check_network()?;
    if is_provisional(step.seen) {
        let what = "Este agendamento ainda está sendo enviado";
        return Err(Problem::new(StatusCode::CONFLICT, what, "Nada foi desfeito. Tente de novo em instantes."));
    }
    let then = found.earlier.into_iter().find(|one| one.version == step.to).ok_or_else(Problem::not_found)?;
    let (at_ms, slot) = (then.at_ms, then.slot.clone().unwrap_or_default());
    let scope = Some(v1::RestoreScope { appointment_id: step.booking.clone(), ..Default::default() });
    let plan = visit.cluster.plan_restore(v1::PlanRestoreRequest { scope: scope.clone(), at_ms }).await?;
    check_nothing_stays(visit, &plan, &slot).await?;
    match plan.items.first() {
        // The booking already matches the target version.
        None => return Ok(found.now),
        Some(item) if (item.seen_version, item.to_version) != (step.seen, step.to) => return Err(other_plan()),
        Some(_) => {}
    }
    let restore_id = Id::random().map_err(Error::Randomness)?.to_wire();
    let plan_digest = plan.summary.plan_digest;
    let request = v1::ApplyRestoreRequest { scope, at_ms, reason: REASON.to_owned(), restore_id, plan_digest };
    let (_, left) = apply(visit, request).await?;
    check_nothing_stays(visit, &left, &slot).await?;
    Ok(v1::AppointmentVersion { version: step.seen + 1, ..then })
}

/// Whether the current version results from this same undo step, as after a double click.
fn is_repetition(visit: &StaffRequest, now: &v1::AppointmentVersion, step: &Step) -> bool {
    // Provisional version numbers count the whole unit's changes, so they need not be consecutive.
    (now.version.checked_sub(1) == Some(step.seen) || is_provisional(now.version))
        && now.author_id == visit.person.id
        && now.restored_version == step.to
        && now.reason == REASON
}

/// Applies a restore. Returns the number of restored bookings, and the remaining plan.
pub(super) async fn apply(
    visit: &StaffRequest,
    request: v1::ApplyRestoreRequest,
) -> Result<(usize, RestorePlan), Problem> {
    let mut count = 0;
    match visit.cluster.apply_restore(request, |done| count += done.ids.len()).await {
        Ok(left) => Ok((count, left)),
        Err(error) if error.code() == Some(code::OTHER_PLAN) => Err(other_plan()),
        // The outcome is unknown, because the stream may have broken after a write.
        Err(Error::Unavailable(_)) => Err(Problem::new(
            StatusCode::GATEWAY_TIMEOUT,
            "A confirmação não chegou.",
            "Pode ter sido desfeito: confira a agenda antes de repetir.",
        )),
        Err(error) => Err(error.into()),
    }
}

async fn check_nothing_stays(visit: &StaffRequest, plan: &RestorePlan, slot: &v1::Slot) -> Result<(), Problem> {
    if !plan.summary.denied.is_empty() {
        return Err(Problem::denied());
    }
    let Some(item) = plan.items.iter().find(|item| item.action() == v1::RestoreAction::Leave) else { return Ok(()) };
    let mut why = obstacle(item).to_owned();
    if item.obstacle() == RestoreObstacle::SlotTaken {
        let blocks = occupancy::blocks(visit, slot.start_ms..slot.end_ms).await.unwrap_or_default();
        why = format!("{why} por {}", occupancy::holder(visit, item.holder_appointment_id.clone(), &blocks).await);
    }
    let what = format!("Não dá para desfazer: {why}");
    Err(Problem::new(StatusCode::CONFLICT, &what, "Nada foi alterado. Se precisar, agende em outro horário."))
}

/// Explains why a booking cannot be restored.
pub(super) fn obstacle(item: &v1::RestoreItem) -> &'static str {
    match item.obstacle() {
        RestoreObstacle::SlotTaken | RestoreObstacle::WaitsForAnother => "o horário antigo está ocupado",
        RestoreObstacle::ChangedLater => "outra pessoa mudou depois",
        RestoreObstacle::MadeSince => "foi criado depois",
        RestoreObstacle::NotKept => "a versão antiga não foi guardada",
        RestoreObstacle::Retired => "a sala ou o profissional foi desativado",
        _ => "só a TI consegue trazer de volta",
    }
}

fn changed_later(now: &v1::AppointmentVersion) -> Problem {
    let what = format!("{} mudou este agendamento depois", history::author(now));
    Problem::new(StatusCode::CONFLICT, &what, "Nada foi desfeito. Abra o agendamento e veja o histórico.")
}

fn other_plan() -> Problem {
    Problem::new(
        StatusCode::CONFLICT,
        "Alguém mudou a agenda agora há pouco",
        "Nada foi desfeito. Confira e tente de novo.",
    )
}
