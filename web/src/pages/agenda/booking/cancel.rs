//! Cancels several coming bookings of one patient in this unit, such as the rest of a series.

use crate::common::fields::{FormFields, id_text};
use crate::common::problem::{PageResult, Problem};
use crate::pages::shared::agenda_view::AgendaView;
use crate::pages::shared::booking_history::set_booking_state;
use crate::pages::shared::patient_bookings::{BookingListLimits, BookingRow, PatientBookings, list_bookings_in_unit};
use crate::pages::shared::patients::read_patient;
use crate::pages::shared::units::UnitDirectory;
use crate::pages::shared::{patients, words};
use crate::session::receipts::{Receipt, Undo, UndoStep};
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use plantao_proto::public::v1::AppointmentState::{Booked, Cancelled};
use plantao_proto::public::v1::{self};

/// Enough for two weekly series of a year each.
const SHOWN_MAX: usize = 104;

#[derive(Template)]
#[template(path = "cancel.html")]
struct CancelPage<'a> {
    req: &'a StaffRequest,
    patient: patients::PatientView,
    rows: Vec<BookingRow>,
    /// The number of unlisted bookings, which are in other units or too far ahead.
    left_out: usize,
}

impl CancelPage<'_> {
    /// The booking that led here starts ticked, as do later bookings with the same professional, service and weekday.
    fn is_ticked(&self, row: &BookingRow) -> bool {
        if self.req.http.problem.is_some() {
            return is_chosen(&self.req.http.fields, &row.booking);
        }
        let first = self.rows.iter().find(|one| id_text(&one.booking.id) == self.req.http.fields.get("agendamento"));
        let weekday = |row: &BookingRow| self.req.zone.day(row.slot.start_ms).weekday();
        first.is_some_and(|first| {
            (&first.slot.practitioner_id, &first.service, weekday(first))
                == (&row.slot.practitioner_id, &row.service, weekday(row))
                && first.slot.start_ms <= row.slot.start_ms
        })
    }
}

/// The form's key includes the start time, so that a booking which a colleague has moved meanwhile is not cancelled unseen.
fn booking_id_and_start(booking: &v1::Appointment) -> String {
    format!("{}@{}", id_text(&booking.id), booking.slot.as_ref().map_or(0, |slot| slot.start_ms))
}

fn is_chosen(fields: &FormFields, booking: &v1::Appointment) -> bool {
    let own = booking_id_and_start(booking);
    fields.get_all("horario").any(|chosen| chosen == own)
}

pub(crate) async fn form(req: StaffRequest) -> PageResult {
    let patient = read_patient(&req, req.http.fields.id("paciente")?).await?;
    let wanted = BookingListLimits { coming: SHOWN_MAX, past: 0, has_cancelled: false };
    let PatientBookings { coming: mut rows, more_coming, .. } =
        PatientBookings::read(&req, &UnitDirectory::read(&req).await?, &patient.stored.id, wanted).await?;
    rows.retain(|row| row.booking.state() == Booked);
    let left_out = more_coming + rows.extract_if(.., |row| row.slot.unit_id != req.unit.id).count();
    req.page("Agenda", &CancelPage { req: &req, patient, rows, left_out })
}

pub(crate) async fn save(req: StaffRequest) -> PageResult {
    // A booking's page opens this form with a POST, which keeps the reason out of the URL.
    if req.http.fields.has("abrir") {
        return form(req).await;
    }
    req.run_change(cancel_chosen_bookings(&req)).await.or_show(req, form).await
}

/// Cancels the chosen bookings. A resubmitted form skips the bookings that are already cancelled.
async fn cancel_chosen_bookings(req: &StaffRequest) -> Result<String, Problem> {
    let fields = &req.http.fields;
    let mut chosen = list_bookings_in_unit(req, &req.unit, &fields.id("paciente")?).await?;
    chosen.retain(|one| is_chosen(fields, one) && matches!(one.state(), Booked | Cancelled));
    if chosen.len() != fields.get_all("horario").count() {
        let fix = "Nada foi cancelado. Confira a lista e envie de novo.";
        return Err(Problem::conflict("Um colega mudou um destes horários", fix));
    }
    let first = chosen.first().ok_or_else(|| Problem::invalid("Marque os horários que você quer cancelar."))?;
    let mut steps = Vec::new();
    for booking in chosen.iter().filter(|one| one.state() == Booked) {
        match set_booking_state(req, booking.id.clone(), booking.version, Cancelled, fields.get("motivo")).await {
            Ok(seen_version) => {
                steps.push(UndoStep { booking: booking.id.clone(), seen_version, target_version: booking.version })
            }
            Err(error) if steps.is_empty() => return Err(error.into()),
            Err(_) => {
                let what = format!("O cancelamento parou no meio. Horários já cancelados: {}", steps.len());
                return Err(Problem::retry_later(&what, "Confira os que restam abaixo e envie de novo."));
            }
        }
    }
    let slot = first.slot.clone().unwrap_or_default();
    let mut receipt = Receipt::of_booking(req, "Cancelado", first.id.clone(), &slot);
    receipt.detail.extend((chosen.len() > 1).then(|| format!(", e mais {} depois", chosen.len() - 1)));
    receipt.undo = (!steps.is_empty()).then_some(Undo::Bookings(steps));
    AgendaView::from_fields(fields, req.zone.day(slot.start_ms)).url_with_receipt(req, receipt)
}
