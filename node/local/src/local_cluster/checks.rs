//! The checks that run after faults were injected. Each node with keys must have every acknowledged write, and no
//! professional, room or patient may be booked twice. The checks read only through the client, as any program does.

use super::load::{LoadFixture, ObjectKind, WriteLedger, record_document};
use futures_util::TryStreamExt;
use plantao_client::services::LINEARIZABLE;
use plantao_client::{Cluster, Error, Id};
use plantao_proto::public::v1;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;

/// 1900-01-01T00:00:00Z, the earliest time that an agenda accepts.
const FIRST_MS: i64 = -2_208_988_800_000;
/// The end of the year 9999, the latest time that an agenda accepts.
const LAST_MS: i64 = 253_402_300_799_000;

/// The result of looking for a load's acknowledged writes on one node.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize)]
pub struct AcknowledgedWritesReport {
    /// The number of acknowledged bookings.
    pub bookings: u64,
    /// The number of acknowledged records.
    pub records: u64,
    /// Acknowledged writes that are stored exactly as they were sent.
    pub found: u64,
    /// Acknowledged writes that are not stored, and so were **lost**.
    pub missing: u64,
    /// Acknowledged writes that are stored, but differ from what was sent.
    pub different: u64,
    /// Stored objects that belong to neither an acknowledged write nor a write with an unknown outcome.
    pub unexpected: u64,
}

impl AcknowledgedWritesReport {
    /// Whether some writes were acknowledged, all of them are stored intact, and nothing unexpected is stored.
    pub fn passed(&self) -> bool {
        self.bookings + self.records > 0
            && self.found == self.bookings + self.records
            && (self.missing, self.different, self.unexpected) == (0, 0, 0)
    }
}

/// Looks for each acknowledged write through `client`. To check one node, pass [`Cluster::only`] of that node.
pub async fn check_acknowledged_writes(
    client: &Cluster,
    fixture: &LoadFixture,
    ledger: &WriteLedger,
) -> Result<AcknowledgedWritesReport, Error> {
    let mut report = AcknowledgedWritesReport::default();
    let bookings = agenda_of(client, fixture.unit()).await?;
    let bookings: BTreeMap<Vec<u8>, _> = bookings.into_iter().map(|it| (it.id.to_vec(), it.slot)).collect();
    let mut documents = BTreeMap::new();
    for patient in fixture.patients() {
        let request = v1::ReadRecordsRequest { read: Some(LINEARIZABLE), patient_id: patient.to_wire() };
        let mut records = client.read_records(request).await?;
        loop {
            let record = records.message().await.map_err(|_| Error::Protocol("a stream of records that broke"))?;
            let Some(record) = record else { break };
            let head = record.head.ok_or(Error::Protocol("a record without a head"))?;
            documents.insert(head.id.to_vec(), record.document);
        }
    }
    let mut sent_ids: BTreeSet<&[u8]> = ledger.undecided.iter().map(|id| id.as_bytes().as_slice()).collect();
    for done in &ledger.acknowledged {
        let id = done.id.as_bytes().as_slice();
        sent_ids.insert(id);
        let same = match done.object_kind {
            ObjectKind::Booking => {
                report.bookings += 1;
                bookings.get(id).map(|slot| *slot == Some(fixture.slot(done.nth)))
            }
            ObjectKind::Record => {
                report.records += 1;
                documents.get(id).map(|found| *found == record_document(done.nth))
            }
        };
        match same {
            Some(true) => report.found += 1,
            Some(false) => report.different += 1,
            None => report.missing += 1,
        }
    }
    let there = bookings.keys().chain(documents.keys());
    report.unexpected = there.filter(|id| !sent_ids.contains(id.as_slice())).count() as u64;
    Ok(report)
}

/// Every booking of a unit, whatever its state.
async fn agenda_of(client: &Cluster, unit: Id) -> Result<Vec<v1::Appointment>, Error> {
    let request = v1::ListAppointmentsRequest {
        read: Some(LINEARIZABLE),
        of: Some(v1::list_appointments_request::Of::UnitId(unit.to_wire())),
        from_ms: FIRST_MS,
        to_ms: LAST_MS,
        page: None,
    };
    client.appointments(request).try_collect().await
}

/// The double bookings that a check found.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize)]
pub struct OverlapReport {
    /// The number of units whose agenda was read.
    pub units: u64,
    /// The number of bookings in those agendas.
    pub appointments: u64,
    /// The number of overlaps between bookings of the same professional.
    pub practitioners: u64,
    /// The number of overlaps between bookings of the same room.
    pub rooms: u64,
    /// The number of overlaps between bookings of the same patient.
    pub patients: u64,
}

impl OverlapReport {
    /// Whether there were bookings to check, and nobody is booked twice.
    pub fn passed(&self) -> bool {
        self.appointments > 0 && (self.practitioners, self.rooms, self.patients) == (0, 0, 0)
    }
}

/// Reads the agendas of all units and looks for overlaps across them. An encaixe (a deliberate overbooking) is checked only for
/// its patient.
pub async fn find_overlaps(client: &Cluster) -> Result<OverlapReport, Error> {
    let mut units = pin!(client.units(v1::ListUnitsRequest { read: Some(LINEARIZABLE), page: None }));
    let mut all = Vec::new();
    let mut count = 0;
    while let Some(unit) = units.try_next().await? {
        let unit = Id::from_wire(&unit.id).map_err(|_| Error::Protocol("an id has the wrong length"))?;
        all.extend(agenda_of(client, unit).await?);
        count += 1;
    }
    Ok(OverlapReport { units: count, ..count_overlaps(&all) })
}

fn count_overlaps(appointments: &[v1::Appointment]) -> OverlapReport {
    let occupying = |appointment: &&v1::Appointment| {
        matches!(
            appointment.state(),
            v1::AppointmentState::Booked | v1::AppointmentState::Arrived | v1::AppointmentState::Closed
        )
    };
    let occupying: Vec<_> = appointments.iter().filter(occupying).collect();
    let planned = || occupying.iter().copied().filter(|appointment| !appointment.encaixe);
    OverlapReport {
        units: 0,
        appointments: appointments.len() as u64,
        practitioners: count_overlapping(planned(), |_, slot| slot.practitioner_id.to_vec()),
        rooms: count_overlapping(planned(), |_, slot| slot.room_id.to_vec()),
        patients: count_overlapping(occupying.iter().copied(), |appointment, _| appointment.patient_id.to_vec()),
    }
}

/// Counts the bookings that begin before an earlier booking of the same resource has ended.
fn count_overlapping<'a>(
    appointments: impl Iterator<Item = &'a v1::Appointment>,
    resource: impl Fn(&v1::Appointment, &v1::Slot) -> Vec<u8>,
) -> u64 {
    let mut by_resource: BTreeMap<Vec<u8>, Vec<(i64, i64)>> = BTreeMap::new();
    for appointment in appointments {
        if let Some(slot) = &appointment.slot {
            by_resource.entry(resource(appointment, slot)).or_default().push((slot.start_ms, slot.end_ms));
        }
    }
    let mut count = 0;
    for intervals in by_resource.values_mut() {
        intervals.sort_unstable();
        let mut ends = i64::MIN;
        for (start, end) in intervals {
            count += u64::from(*start < ends);
            ends = ends.max(*end);
        }
    }
    count
}

#[cfg(test)]
mod tests {
    use super::*;
    use bytes::Bytes;

    fn appointment(start_ms: i64, end_ms: i64, practitioner: u8, room: u8, patient: u8) -> v1::Appointment {
        let id = |byte: u8| Bytes::from(vec![byte; 16]);
        let slot = v1::Slot { unit_id: id(0), practitioner_id: id(practitioner), room_id: id(room), start_ms, end_ms };
        v1::Appointment {
            patient_id: id(patient),
            slot: Some(slot),
            state: v1::AppointmentState::Booked.into(),
            ..v1::Appointment::default()
        }
    }

    #[test]
    fn each_kind_of_double_booking_is_found_and_adjacent_bookings_are_not() {
        let first = appointment(0, 10, 1, 1, 1);
        let overlaps_with = |second: v1::Appointment| {
            let report = count_overlaps(&[second, first.clone()]);
            (report.practitioners, report.rooms, report.patients)
        };
        assert_eq!(overlaps_with(appointment(10, 20, 1, 1, 1)), (0, 0, 0));
        assert_eq!(overlaps_with(appointment(9, 20, 1, 2, 2)), (1, 0, 0));
        assert_eq!(overlaps_with(appointment(-5, 20, 2, 1, 2)), (0, 1, 0));
        assert_eq!(overlaps_with(appointment(3, 4, 2, 2, 1)), (0, 0, 1));
        let cancelled = v1::AppointmentState::Cancelled.into();
        assert_eq!(overlaps_with(v1::Appointment { state: cancelled, ..appointment(0, 10, 1, 1, 1) }), (0, 0, 0));
        assert_eq!(overlaps_with(v1::Appointment { encaixe: true, ..appointment(0, 10, 1, 1, 1) }), (0, 0, 1));
    }

    // A short booking can lie between a long one and the one that overlaps it, so comparing neighbours is not enough.
    #[test]
    fn overlap_between_non_adjacent_bookings_is_found() {
        let all = [appointment(0, 100, 1, 1, 1), appointment(5, 6, 2, 2, 2), appointment(50, 60, 1, 3, 3)];
        assert_eq!(count_overlaps(&all).practitioners, 1);
        let all = [appointment(0, 100, 1, 1, 1), appointment(10, 20, 1, 2, 2), appointment(30, 40, 1, 3, 3)];
        assert_eq!(count_overlaps(&all).practitioners, 2);
    }

    #[test]
    fn write_and_overlap_checks_fail_without_any_data() {
        assert!(!OverlapReport::default().passed());
        assert!(!AcknowledgedWritesReport::default().passed());
        let lost = AcknowledgedWritesReport { records: 2, found: 1, missing: 1, ..AcknowledgedWritesReport::default() };
        assert!(!lost.passed());
    }
}
