//! The card of a booking that could not be applied, with the free times to offer instead.

use super::card::{APPLY, ConflictSide, DiscardOption, PendingCard, PendingCase, RebookingOptions, Times};
use crate::common::fields::id_text;
use crate::common::problem::Problem;
use crate::common::time;
use crate::pages::agenda::booking::vacancy::{DayVacancies, VacancySubject, nearest_start_times};
use crate::pages::shared::booking_history::format_slot;
use crate::pages::shared::directory::Directory;
use crate::pages::shared::words;
use crate::pages::shared::words::join_parts;
use crate::session::staff_request::StaffRequest;
use jiff::civil::{Date, Weekday};
use plantao_proto::public::v1::AppointmentState::{Booked, Cancelled, NoShow};
use plantao_proto::public::v1::{self, ResourceKind, Slot};
use plantao_text::code;

/// This many times are suggested on the wanted day, and one more on the next working day.
const SAME_DAY_MAX: usize = 2;
const KEEPS_THE_OTHER: &str = "O que foi feito aqui é descartado, e isso não pode ser desfeito. O paciente continua com o agendamento confirmado.";

pub(super) async fn booking_card(case: &PendingCase<'_>) -> Result<PendingCard, Problem> {
    let PendingCase { req, content, .. } = *case;
    let wanted = content.wanted.clone().unwrap_or_default();
    let slot = wanted.slot.clone().unwrap_or_default();
    let current_slot = content.current.as_ref().and_then(|current| current.slot.as_ref());
    let names = Directory::read_with_slots(req, current_slot.into_iter().chain([&slot]).collect()).await?;

    // A booking that the unit cancelled needs no slot, so the slot's current holder is irrelevant.
    let needs_time = !matches!(wanted.state(), Cancelled | NoShow);
    let holder = content.holder.as_ref().filter(|_| needs_time);
    let is_booked_twice =
        holder.and_then(|it| it.resource.as_ref()).is_some_and(|it| it.kind() == ResourceKind::Patient);
    // If the patient already has this booking, another time or an overbooking (*encaixe*) would create a second one.
    let is_taken = holder.is_some() && !is_booked_twice;
    // Another time would turn a visit that has taken place into one that is still to come.
    let is_over = wanted.state() == v1::AppointmentState::Closed;
    let mut sides = vec![provisional_side(case, &wanted, &names)];
    sides.extend(holder.map(|holder| occupant_conflict_side(case, holder)));
    sides.extend(content.current.as_ref().map(|current| current_booking_conflict_side(case, current, &names)));
    let day = req.zone.long_date(req.zone.day(slot.start_ms));
    let subtitle = format!("{day}, {}", req.zone.clock_time(slot.start_ms));
    let title = title(case, holder, &slot, &names);
    let mut card = PendingCard { title, subtitle, sides, discard: Some(discard_option(content)), ..Default::default() };
    let first_name = case.patient_name().split(' ').next().unwrap_or_default();
    if holder.is_none() && case.item.code == code::RETIRED && uses_retired(req, &slot, &names) {
        card.advice =
            format!("{} Para manter este horário, um gestor precisa reativar o que saiu de uso.", case.reason());
    } else if holder.is_none() {
        let (advice, caption) = free_slot_advice(case, &wanted, first_name);
        card = PendingCard { advice, apply: Some((APPLY, caption)), ..card };
    } else if is_booked_twice {
        let then = if wanted.state() == Booked { "use aquele" } else { "marque a chegada naquele" };
        card.advice = format!(
            "{first_name} já tem um agendamento confirmado neste horário. Se é o mesmo atendimento, descarte este e {then}."
        );
        card.discard = card.discard.map(|discard| DiscardOption { consequence: KEEPS_THE_OTHER, ..discard });
    } else if wanted.state() == Booked && content.phones.is_empty() {
        card.advice =
            format!("{first_name} não tem telefone no cadastro. Avise de outro jeito e ofereça outro horário:");
    } else if wanted.state() == Booked {
        card.advice = format!("Ligue para {first_name} e ofereça outro horário:");
    } else if is_over {
        card.advice = format!("O atendimento de {first_name} já aconteceu. Um encaixe o registra neste horário.");
    } else {
        card.advice =
            format!("{first_name} já veio à unidade. Um encaixe mantém o atendimento neste horário. Ou ofereça outro:");
    }
    if is_taken && !req.can_overbook() {
        card.hint =
            "Para manter o horário como encaixe, peça a um profissional de saúde ou a um gestor que abra Pendências.";
    }
    if needs_time {
        let fields = [
            ("profissional", id_text(&slot.practitioner_id)),
            ("sala", id_text(&slot.room_id)),
            ("minutos", slot_minutes(&slot).to_string()),
        ];
        let mut times = Vec::new();
        if is_taken && !is_over {
            times = suggested_times(req, &slot, &booking_subject(content)).await?;
        }
        let offers_encaixe = is_taken && req.can_overbook();
        card.rebooking = Some(RebookingOptions { fields, times, offers_time: !is_over, offers_encaixe });
    }
    Ok(card)
}

/// Whether the slot's unit, professional or room is still retired. A manager may have reactivated it since the refusal.
fn uses_retired(req: &StaffRequest, slot: &Slot, names: &Directory) -> bool {
    let mut resources = [&slot.practitioner_id, &slot.room_id].into_iter().filter_map(|id| names.find(id));
    req.unit.retired_ms != 0 || resources.any(|entry| entry.is_retired)
}

/// Returns the advice and the button for a provisional booking whose slot nobody holds.
fn free_slot_advice(case: &PendingCase<'_>, wanted: &v1::Appointment, first_name: &str) -> (String, &'static str) {
    let PendingCase { req, content, .. } = *case;
    match &content.current {
        Some(current) if !case.needs_approval() => {
            let dropped = dropped_booking_start_ms(wanted, current).map(|ms| req.zone.format_short_datetime(ms));
            let warning =
                dropped.map(|time| format!("Se valer o que foi feito aqui, {first_name} perde o horário de {time}. "));
            let advice = format!("{}Confira com {first_name} o que vale:", warning.unwrap_or_default());
            (advice, "Vale o que foi feito aqui")
        }
        Some(_) => (case.reason(), "Aprovar a mudança"),
        None if matches!(wanted.state(), Cancelled | NoShow) => {
            ("Este agendamento já não ocupa o horário, e não há o que remarcar.".to_owned(), "Fechar a pendência")
        }
        None if case.item.code == code::SLOT_TAKEN => {
            ("O horário estava ocupado, e agora está livre.".to_owned(), "Registrar como foi feito aqui")
        }
        None => (case.reason(), "Registrar como foi feito aqui"),
    }
}

/// The start of the confirmed booking, if the patient no longer has it once the unit's side is applied.
fn dropped_booking_start_ms(wanted: &v1::Appointment, current: &v1::Appointment) -> Option<i64> {
    let [wanted_ms, current_ms] = [wanted, current].map(|it| it.slot.as_ref().map_or(0, |slot| slot.start_ms));
    // A new service alone leaves the booking where it is, and a move shows its two times on the card.
    let is_about_its_time = wanted.state() != Booked || wanted.confirmed;
    (current.state() == Booked && wanted_ms != current_ms && is_about_its_time).then_some(current_ms)
}

pub(super) fn booking_subject(content: &v1::PendingContent) -> VacancySubject {
    let moved = content.current.as_ref().map(|current| current.id.clone()).unwrap_or_default();
    VacancySubject { patient: content.patient_id.clone(), ignored_booking: moved }
}

/// Fills in the form for another time with all of the wanted slot but its hour.
pub(super) fn prefill_rebooking_form(req: &mut StaffRequest, content: &v1::PendingContent) {
    let slot = content.wanted.as_ref().and_then(|wanted| wanted.slot.clone()).unwrap_or_default();
    let fields = &mut req.http.fields;
    fields.adopt_clicked_free_time();
    fields.set_if_empty("dia", req.zone.day(slot.start_ms).max(req.zone.today()));
    fields.set_if_empty("minutos", slot_minutes(&slot));
    fields.set_if_empty("profissional", id_text(&slot.practitioner_id));
    fields.set_if_empty("sala", id_text(&slot.room_id));
}

fn title(case: &PendingCase<'_>, holder: Option<&v1::SlotHolder>, slot: &Slot, names: &Directory) -> String {
    let patient = case.patient_name();
    let Some(holder) = holder else {
        return match case.content.current {
            _ if case.needs_approval() => format!("Uma mudança no agendamento de {patient} precisa de aprovação"),
            Some(_) => format!("O agendamento de {patient} mudou em dois lugares"),
            None => format!("O agendamento de {patient} não entrou na agenda"),
        };
    };
    match holder.resource.clone().unwrap_or_default().kind() {
        _ if holder.slot.is_none() => format!("O horário de {patient} foi bloqueado"),
        ResourceKind::Patient => format!("{patient} tem dois agendamentos no mesmo horário"),
        ResourceKind::Room => format!("Dois pacientes ao mesmo tempo em {}", names.name(&slot.room_id)),
        _ => format!("Dois pacientes no mesmo horário de {}", names.name(&slot.practitioner_id)),
    }
}

fn provisional_side(case: &PendingCase<'_>, wanted: &v1::Appointment, names: &Directory) -> ConflictSide {
    let state = if wanted.state() == Booked { "" } else { words::state_label(wanted.state()) };
    let details = match case.content.current {
        Some(_) => vec![describe_booking(case.req, wanted, names), case.byline("alterado")],
        None => vec![join_parts(&[&wanted.service, state, &case.byline("marcado")])],
    };
    ConflictSide { details, ..case.provisional_side() }
}

fn occupant_conflict_side(case: &PendingCase<'_>, holder: &v1::SlotHolder) -> ConflictSide {
    let Some(slot) = &holder.slot else {
        return ConflictSide::confirmed("Horário bloqueado");
    };
    let name = match holder.patient_name.as_str() {
        "" => join_parts(&["Outro atendimento", &holder.unit_name]),
        patient => patient.to_owned(),
    };
    let booked =
        if holder.booked_ms == 0 { String::new() } else { format!("marcado {}", case.format_time(holder.booked_ms)) };
    let details = vec![join_parts(&[&case.req.zone.time_range(slot.start_ms, slot.end_ms), &booked])];
    ConflictSide { details, ..ConflictSide::confirmed(&name) }
}

fn current_booking_conflict_side(case: &PendingCase<'_>, current: &v1::Appointment, names: &Directory) -> ConflictSide {
    let changed = format!("última mudança {}", case.format_time(case.content.current_changed_ms));
    let details = vec![describe_booking(case.req, current, names), changed];
    let href = format!("/agendamento?id={}", id_text(&current.id));
    ConflictSide { href, details, ..ConflictSide::confirmed("Como está na agenda") }
}

fn describe_booking(req: &StaffRequest, booking: &v1::Appointment, names: &Directory) -> String {
    let place = format_slot(req, names, &booking.slot.clone().unwrap_or_default());
    let state =
        if booking.confirmed && booking.state() == Booked { "Confirmou" } else { words::state_label(booking.state()) };
    join_parts(&[&place, &booking.service, state])
}

const fn discard_option(content: &v1::PendingContent) -> DiscardOption {
    match content.current {
        Some(_) => DiscardOption {
            caption: "Manter como está na agenda",
            consequence: "A mudança feita aqui é descartada, e isso não pode ser desfeito. Avise o paciente do que ficou valendo.",
        },
        None => DiscardOption {
            caption: "Descartar",
            consequence: "O paciente fica sem este horário, e isso não pode ser desfeito. Avise-o antes, para que ele não venha à toa.",
        },
    }
}

/// Returns the free times nearest to the wanted time.
async fn suggested_times(req: &StaffRequest, slot: &Slot, subject: &VacancySubject) -> Result<Times, Problem> {
    let wanted_day = req.zone.day(slot.start_ms);
    let first = wanted_day.max(req.zone.today());
    let mut times = Vec::new();
    for (day, count) in [(first, SAME_DAY_MAX), (next_working_day(first), 1)] {
        let shift_ms = req.zone.days_range_ms(day, 1)?.start - req.zone.days_range_ms(wanted_day, 1)?.start;
        let wanted = Slot { start_ms: slot.start_ms + shift_ms, end_ms: slot.end_ms + shift_ms, ..slot.clone() };
        let vacancies = DayVacancies::fetch(req, &wanted, subject).await;
        let free = vacancies.map(|day| day.starts_ms(&slot.room_id)).unwrap_or_default();
        let nearest = nearest_start_times(free, wanted.start_ms, count);
        times.extend(nearest.into_iter().map(|ms| (ms, req.zone.format_short_datetime(ms))));
    }
    Ok(times)
}

fn next_working_day(day: Date) -> Date {
    let days = match day.weekday() {
        Weekday::Friday => 3,
        Weekday::Saturday => 2,
        _ => 1,
    };
    time::add_days(day, days)
}

const fn slot_minutes(slot: &Slot) -> i64 {
    (slot.end_ms - slot.start_ms) / 60_000
}

#[cfg(test)]
mod tests {
    use super::{Booked, Cancelled, NoShow, dropped_booking_start_ms, v1};

    #[test]
    fn applying_a_no_show_for_the_old_day_drops_the_rebooked_time() {
        let booking = |state: v1::AppointmentState, start_ms| v1::Appointment {
            state: state.into(),
            slot: Some(v1::Slot { start_ms, ..Default::default() }),
            ..Default::default()
        };
        assert_eq!(dropped_booking_start_ms(&booking(NoShow, 8), &booking(Booked, 22)), Some(22));
        assert_eq!(dropped_booking_start_ms(&booking(NoShow, 8), &booking(Booked, 8)), None);
        assert_eq!(dropped_booking_start_ms(&booking(NoShow, 8), &booking(Cancelled, 22)), None);
        assert_eq!(dropped_booking_start_ms(&booking(Booked, 8), &booking(Booked, 22)), None);
    }

    #[test]
    fn suggested_times_are_the_nearest_before_and_after_the_wanted_time() {
        assert_eq!(super::nearest_start_times(vec![480, 840, 960, 990, 1080], 900, 2), [840, 960]);
    }
}
