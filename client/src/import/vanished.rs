//! Finds future bookings that the source imported earlier, and that its current export lacks. Most programs delete a booking
//! instead of cancelling it, but an export may also be partial. So they are listed, and cancelled only if the caller says so.

use super::MissingBookings;
use super::bookings::{self, Agenda};
use super::intake::{Fault, Phase, Place, TableKind, Verdict};
use super::ledger::{Kind, Trouble};
use super::network::{id_from, shown};
use super::run::{Halt, Run};
use crate::error::Error;
use crate::id::Id;
use crate::time::{TIME_MS_MAX, unix_ms};
use bytes::Bytes;
use futures_util::TryStreamExt;
use plantao_proto::public::v1::{self, list_appointments_request::Of};
use std::collections::{BTreeSet, HashSet};
use std::time::SystemTime;

/// The part of the agenda that an export covers.
#[derive(Default)]
pub(super) struct Coverage {
    pub(super) units: BTreeSet<Id>,
    /// The professionals in the export. A source may export each professional's calendar separately.
    practitioners: HashSet<Bytes>,
    /// The ids and the starts of rows that are in the export, but were not imported.
    held_ids: HashSet<Id>,
    held_starts: HashSet<i64>,
    /// A row could not be read, so any missing booking may be that row, or come after the point where the export was truncated.
    pub(super) has_holes: bool,
}

impl Coverage {
    pub(super) fn add(&mut self, unit: Id, practitioner: Id) {
        self.units.insert(unit);
        self.practitioners.insert(practitioner.to_wire());
    }

    /// Notes a held row. Its start counts even if it has an id, because its booking gets another id if that id was taken.
    pub(super) fn add_held(&mut self, id: Option<Id>, start_ms: i64) {
        self.held_ids.extend(id);
        self.held_starts.insert(start_ms);
    }
}

impl Run<'_> {
    pub(super) async fn settle_vanished(&mut self, agenda: &mut Agenda) -> Result<(), Halt> {
        let Some(place) = self.place_of_whole_agenda() else { return Ok(()) };
        let (network, coverage) = (self.network, &self.coverage);
        let has_holes = coverage.has_holes || self.memory.has_cut_rows();
        for unit in &coverage.units {
            let (of, from_ms) = (Some(Of::UnitId(unit.to_wire())), unix_ms(SystemTime::now()));
            let request =
                v1::ListAppointmentsRequest { read: Some(network.read), of, from_ms, to_ms: TIME_MS_MAX, page: None };
            let is_absent = |booking: &v1::Appointment| {
                let (Ok(id), Some(slot)) = (Id::from_wire(&booking.id), &booking.slot) else { return false };
                booking.state() == v1::AppointmentState::Booked
                    && slot.start_ms > from_ms
                    // A dry run still finds the bookings that it would have cancelled.
                    && !agenda.occupancy.has_vacated(&booking.id)
                    && coverage.practitioners.contains(&slot.practitioner_id)
                    && !(self.claims.has(id)
                        || coverage.held_ids.contains(&id)
                        || coverage.held_starts.contains(&slot.start_ms))
            };
            let absent =
                network.cluster.appointments(request).try_filter(|booking| std::future::ready(is_absent(booking)));
            let absent: Vec<v1::Appointment> = match Box::pin(absent).try_collect().await {
                // The unit's rows were already refused individually.
                Err(Error::Denied(_)) => continue,
                absent => absent?,
            };
            let cancelling = |booking: v1::Appointment| {
                let state = v1::AppointmentState::Cancelled.into();
                let cancelled =
                    v1::Booking { patient_id: booking.patient_id, slot: booking.slot, state, ..Default::default() };
                v1::ItemQuery { id: booking.id, ..bookings::query(*unit, cancelled) }
            };
            let queries: Vec<v1::ItemQuery> = absent.into_iter().map(cancelling).collect();
            for finding in network.compare(queries).await? {
                if !finding.is_of_source || finding.is_changed_by_staff || self.claims.has(id_from(&finding.id)?) {
                    continue;
                }
                if network.options.missing == MissingBookings::Cancel && !has_holes {
                    agenda.occupancy.vacate(&finding.id);
                    match bookings::cancel(network, &finding).await {
                        Ok(change) => self.ledger.count_change(Kind::Booking, change),
                        Err(trouble) => self.ledger.remark(place, trouble),
                    }
                } else {
                    self.ledger.remark(place, Trouble::About(Fault::Vanished, shown(&finding.id)));
                }
            }
        }
        Ok(())
    }

    /// Returns the first file of the agenda, if this import can tell which bookings have vanished.
    fn place_of_whole_agenda(&self) -> Option<Place> {
        let (options, outlines) = (&self.network.options, self.export.outlines());
        let may_be_agenda = |kind: Option<TableKind>| kind == Some(TableKind::Agenda);
        let is_partial = self.export.has_refused_rows()
            || outlines.iter().any(|it| {
                matches!(it.verdict, Verdict::Unread(..)) && may_be_agenda(it.table.as_ref().and_then(|it| it.kind))
            });
        let is_asked = options.is_update && options.source.is_some() && options.missing != MissingBookings::Keep;
        let part = (0..).zip(outlines).find(|(_, outline)| outline.entries[Phase::Appointments as usize] > 0)?.0;
        (is_asked && !is_partial).then_some(Place { part, line: 0 })
    }
}
