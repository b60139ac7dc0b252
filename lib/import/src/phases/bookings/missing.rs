//! Finds future bookings that the source imported earlier, and that its current export lacks. Most programs delete a booking
//! instead of cancelling it, but an export may also be partial. So they are listed, and cancelled only if the caller says so.

use super::AgendaState;
use crate::batches::PhaseResult;
use crate::client::parse_id;
use crate::ledger::{ItemError, Tally};
use crate::phases::bookings;
use crate::{ImportRun, MissingBookingPolicy};
use bytes::Bytes;
use futures_util::TryStreamExt;
use plantao_client::error::Error;
use plantao_import_read::{ExportPosition, Fault, PartOutline, Phase, ReadStatus, TableKind};
use plantao_net::id::Id;
use plantao_net::time::{TIME_MS_MAX, unix_ms};
use plantao_proto::public::v1::{self, list_appointments_request::Of};
use std::collections::{BTreeSet, HashSet};
use std::time::SystemTime;

/// The part of the agenda that an export covers.
#[derive(Default)]
pub(crate) struct AgendaCoverage {
    pub(crate) units: BTreeSet<Id>,
    /// The professionals in the export. A source may export each professional's calendar separately.
    practitioners: HashSet<Bytes>,
    /// The ids and the starts of rows that are in the export, but were not imported.
    held_ids: HashSet<Id>,
    held_starts: HashSet<i64>,
    /// A row could not be read, so any missing booking may be that row, or come after the point where the export was truncated.
    pub(crate) has_unread_rows: bool,
}

impl AgendaCoverage {
    pub(crate) fn add_practitioner(&mut self, unit: Id, practitioner: Id) {
        self.units.insert(unit);
        self.practitioners.insert(practitioner.to_wire());
    }

    /// Notes a held row. Its start counts even if it has an id, because its booking gets another id if that id was taken.
    pub(crate) fn add_held_row(&mut self, id: Option<Id>, start_ms: i64) {
        self.held_ids.extend(id);
        self.held_starts.insert(start_ms);
    }
}

impl ImportRun<'_> {
    pub(super) async fn reconcile_missing_bookings(&mut self, agenda: &mut AgendaState) -> PhaseResult<()> {
        let Some(position) = self.complete_agenda_position() else { return Ok(()) };
        let (client, coverage) = (self.client, &self.coverage);
        let has_unread_rows = coverage.has_unread_rows || self.history.has_truncated_rows();
        for unit in &coverage.units {
            let of = Some(Of::UnitId(unit.to_wire()));
            let from_ms = unix_ms(SystemTime::now());
            let request =
                v1::ListAppointmentsRequest { read: Some(client.read), of, from_ms, to_ms: TIME_MS_MAX, page: None };
            let is_absent = |booking: &v1::Appointment| {
                let (Ok(id), Some(slot)) = (Id::from_wire(&booking.id), &booking.slot) else { return false };
                booking.state() == v1::AppointmentState::Booked
                    && slot.start_ms > from_ms
                    // A dry run still finds the bookings that it would have cancelled.
                    && !agenda.occupancy.has_vacated(&booking.id)
                    && coverage.practitioners.contains(&slot.practitioner_id)
                    && !(self.assigned_ids.is_claimed(id)
                        || coverage.held_ids.contains(&id)
                        || coverage.held_starts.contains(&slot.start_ms))
            };
            let absent =
                client.cluster.appointments(request).try_filter(|booking| std::future::ready(is_absent(booking)));
            let absent: Vec<v1::Appointment> = match Box::pin(absent).try_collect().await {
                // The unit's rows were already refused individually.
                Err(Error::Denied(_)) => continue,
                absent => absent?,
            };
            let cancelling = |booking: v1::Appointment| {
                let state = v1::AppointmentState::Cancelled.into();
                let cancelled =
                    v1::Booking { patient_id: booking.patient_id, slot: booking.slot, state, ..Default::default() };
                v1::ItemQuery { id: booking.id, ..bookings::booking_query(*unit, cancelled) }
            };
            let queries: Vec<v1::ItemQuery> = absent.into_iter().map(cancelling).collect();
            for finding in client.compare_items(queries).await? {
                let is_ours = finding.is_of_source && !finding.is_changed_by_staff;
                if !is_ours || self.assigned_ids.is_claimed(parse_id(&finding.id)?) {
                    continue;
                }
                if client.options.missing == MissingBookingPolicy::Cancel && !has_unread_rows {
                    agenda.occupancy.vacate(&finding.id);
                    match bookings::cancel_booking(client, &finding).await {
                        Ok(change) => self.ledger.count_change(Tally::Booking, change),
                        Err(error) => self.ledger.add_issue(position, error),
                    }
                } else {
                    self.ledger.add_issue(position, ItemError::conflict(Fault::Vanished, &finding.id));
                }
            }
        }
        Ok(())
    }

    /// Returns the first file of the agenda, if this import can tell which bookings have vanished.
    fn complete_agenda_position(&self) -> Option<ExportPosition> {
        let options = &self.client.options;
        let outlines = self.export.outlines();
        let is_agenda = |it: &PartOutline| it.table.as_ref().is_some_and(|it| it.kind == Some(TableKind::Agenda));
        let is_partial = self.export.has_refused_rows()
            || outlines.iter().any(|it| matches!(it.status, ReadStatus::Unread(..)) && is_agenda(it));
        let is_asked = options.is_update && options.source.is_some() && options.missing != MissingBookingPolicy::Keep;
        let (part, _) = (0..).zip(outlines).find(|(_, outline)| outline.entries[Phase::Appointments as usize] > 0)?;
        (is_asked && !is_partial).then_some(ExportPosition { part, line: 0 })
    }
}
