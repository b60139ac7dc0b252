//! Checks the overlap rule and the appointment life cycle against a naive model: a list of bookings, compared pair by pair.

use crate::world::*;
use plantao_node_rules::clinic::agenda::{Book, ChangeAppointmentState, MoveAppointment, Overlap, Slot};
use plantao_node_rules::command::AppointmentState as State;
use plantao_node_rules::model::outcome::{ObjectKind, Resource};
use plantao_node_rules::rows::{AgendaCursor, AgendaFilter, AgendaOwner};
use plantao_node_rules::{rows, *};
use proptest::prelude::*;

#[derive(Clone, Debug)]
struct Booking {
    id: AppointmentId,
    patient: PatientId,
    slot: Slot,
    encaixe: bool,
    state: State,
    version: u32,
}

impl Booking {
    fn holds_slot(&self) -> bool {
        matches!(self.state, State::Booked | State::Arrived | State::Closed)
    }

    fn occupies(&self, resource: Resource) -> bool {
        match resource {
            Resource::Practitioner(id) => self.slot.practitioner == id,
            Resource::Room(id) => self.slot.room == id,
            Resource::Patient(id) => self.patient == id,
        }
    }
}

/// The naive model: a list of bookings, with every rule written as plainly as possible.
#[derive(Default)]
struct AgendaModel(Vec<Booking>);

impl AgendaModel {
    fn check_limits(slot: &Slot, overlap: &Overlap) -> Option<Rejection> {
        let length = slot.interval.end.millis() - slot.interval.start.millis();
        if length <= 0 {
            Some(Rejection::EmptyInterval)
        } else if length > 24 * HOUR {
            Some(Rejection::IntervalTooLong)
        } else if matches!(overlap, Overlap::Encaixe { reason } if reason.0.is_empty()) {
            Some(Rejection::ReasonMissing)
        } else {
            None
        }
    }

    fn first_conflict(&self, own: AppointmentId, patient: PatientId, slot: &Slot, encaixe: bool) -> Option<Rejection> {
        if (slot.room == room(3)) != (slot.unit == unit(2)) {
            return Some(Rejection::WrongUnit);
        }
        let all = [Resource::Practitioner(slot.practitioner), Resource::Room(slot.room), Resource::Patient(patient)];
        let asked = if encaixe { &all[2..] } else { &all[..] };
        for resource in asked {
            let mut holders: Vec<_> = self.0.iter().filter(|b| b.id != own && b.holds_slot()).collect();
            holders.retain(|b| b.occupies(*resource));
            holders.retain(|b| b.slot.interval.start < slot.interval.end && slot.interval.start < b.slot.interval.end);
            holders.sort_by_key(|b| (b.slot.interval.start, b.id));
            if let Some(first) = holders.first() {
                return Some(Rejection::SlotTaken { resource: *resource, holder: first.id });
            }
        }
        None
    }

    fn decide(&mut self, command: &Command) -> Outcome {
        match command {
            Command::Book(Book { appointment, patient, slot, overlap, .. }) => {
                let encaixe = *overlap != Overlap::Refuse;
                if let Some(no) = Self::check_limits(slot, overlap) {
                    return rejected(no);
                }
                if let Some(b) = self.0.iter().find(|b| b.id == *appointment) {
                    let same = b.patient == *patient && b.slot == *slot && b.encaixe == encaixe && b.holds_slot();
                    let exists = rejected(Rejection::Exists { what: ObjectKind::Appointment });
                    return if same { unchanged(b.version) } else { exists };
                }
                if let Some(no) = self.first_conflict(*appointment, *patient, slot, encaixe) {
                    return rejected(no);
                }
                let (id, patient, slot) = (*appointment, *patient, *slot);
                self.0.push(Booking { id, patient, slot, encaixe, state: State::Booked, version: 1 });
                confirmed(1)
            }
            Command::MoveAppointment(MoveAppointment { appointment, seen_version, slot, overlap }) => {
                let encaixe = *overlap != Overlap::Refuse;
                if let Some(no) = Self::check_limits(slot, overlap) {
                    return rejected(no);
                }
                let Some(place) = self.0.iter().position(|b| b.id == *appointment) else {
                    return rejected(Rejection::Unknown { what: ObjectKind::Appointment });
                };
                let b = self.0[place].clone();
                if b.version != *seen_version {
                    return rejected(Rejection::StaleVersion { current: b.version });
                }
                if b.state != State::Booked && b.state != State::Arrived {
                    return rejected(Rejection::InvalidTransition { from: b.state, to: State::Booked });
                }
                if b.slot == *slot && b.encaixe == encaixe {
                    return unchanged(b.version);
                }
                if let Some(no) = self.first_conflict(b.id, b.patient, slot, encaixe) {
                    return rejected(no);
                }
                self.0[place] = Booking { slot: *slot, encaixe, version: b.version + 1, ..b };
                confirmed(self.0[place].version)
            }
            Command::ChangeAppointmentState(ChangeAppointmentState { appointment, seen_version, state, .. }) => {
                let Some(b) = self.0.iter_mut().find(|b| b.id == *appointment) else {
                    return rejected(Rejection::Unknown { what: ObjectKind::Appointment });
                };
                if b.version != *seen_version {
                    return rejected(Rejection::StaleVersion { current: b.version });
                }
                let next: &[State] = match b.state {
                    State::Booked => &[State::Arrived, State::Cancelled, State::NoShow],
                    State::Arrived => &[State::Closed, State::Cancelled, State::NoShow],
                    _ => &[],
                };
                if b.state == *state {
                    return unchanged(b.version);
                }
                if !next.contains(state) {
                    return rejected(Rejection::InvalidTransition { from: b.state, to: *state });
                }
                b.state = *state;
                b.version += 1;
                confirmed(b.version)
            }
            _ => unreachable!("only commands of the agenda"),
        }
    }

    /// Checks promise 2 of the design pair by pair.
    fn assert_nobody_is_booked_twice(&self) {
        for (n, a) in self.0.iter().enumerate() {
            for b in &self.0[..n] {
                if !a.holds_slot() || !b.holds_slot() || !a.slot.interval.overlaps(&b.slot.interval) {
                    continue;
                }
                assert_ne!(a.patient, b.patient, "{a:?} {b:?}");
                let shared = a.slot.practitioner == b.slot.practitioner || a.slot.room == b.slot.room;
                assert!(!shared || a.encaixe || b.encaixe, "{a:?} {b:?}");
            }
        }
    }

    fn expected_listing(&self, of: AgendaOwner, interval: Interval, show: AgendaFilter) -> Vec<AppointmentId> {
        let mut listed: Vec<_> = self.0.iter().filter(|b| b.slot.interval.overlaps(&interval)).collect();
        listed.retain(|b| show == AgendaFilter::All || b.holds_slot());
        listed.retain(|b| match of {
            AgendaOwner::Unit(id) => b.slot.unit == id,
            AgendaOwner::Practitioner(id) => b.slot.practitioner == id,
            AgendaOwner::Room(id) => b.slot.room == id,
            AgendaOwner::Patient(id) => b.patient == id,
        });
        listed.sort_by_key(|b| (b.slot.interval.start, b.id));
        listed.iter().map(|b| b.id).collect()
    }
}

fn list_by_pages(world: &World, of: AgendaOwner, interval: Interval, show: AgendaFilter) -> Vec<AppointmentId> {
    let (mut all, mut after) = (Vec::new(), None);
    loop {
        let page = rows::agenda_bookings(&world.rows, of, interval, show, after, 2).unwrap();
        let Some((id, row)) = page.last() else { return all };
        after = Some(AgendaCursor { start: row.slot.interval.start, appointment: *id });
        all.extend(page.iter().map(|(id, _)| *id));
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 150, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn every_outcome_matches_the_naive_model(raws in prop::collection::vec(any::<[u8; 8]>(), 1..100)) {
        let mut world = World::new();
        let mut naive = AgendaModel::default();
        for mut raw in raws {
            raw[0] %= 11;
            // Avoid nil ids, because the naive model does not check for them.
            raw[1] = 1 + raw[1] % 15;
            let command = random_command(raw);
            let expected = naive.decide(&command);
            let outcome = world.send(command.clone());
            prop_assert_eq!(outcome, expected, "{:?}", command);
        }
        naive.assert_nobody_is_booked_twice();
        for b in &naive.0 {
            let row = rows::appointment(&world.rows, b.id).unwrap().unwrap();
            prop_assert_eq!(
                (row.patient, row.slot, row.encaixe.is_some(), row.state, row.version),
                (b.patient, b.slot, b.encaixe, b.state, b.version)
            );
        }
        for n in 1..=4 {
            let agendas = [
                AgendaOwner::Unit(unit(n)),
                AgendaOwner::Practitioner(practitioner(n)),
                AgendaOwner::Room(room(n)),
                AgendaOwner::Patient(patient(n)),
            ];
            for of in agendas {
                for interval in [hours(0, 100), hours(5, 6), hours(20, 30)] {
                    for show in [AgendaFilter::Held, AgendaFilter::All] {
                        prop_assert_eq!(list_by_pages(&world, of, interval, show), naive.expected_listing(of, interval, show));
                    }
                }
            }
        }
    }
}

#[test]
fn back_to_back_bookings_do_not_overlap() {
    let mut world = World::new();
    assert_eq!(world.send(book(1, 1, slot(1, 1, 1, hours(9, 10)), Overlap::Refuse)), confirmed(1));
    assert_eq!(world.send(book(2, 1, slot(1, 1, 1, hours(10, 11)), Overlap::Refuse)), confirmed(1));
    assert_eq!(world.send(book(3, 1, slot(1, 1, 1, hours(8, 9)), Overlap::Refuse)), confirmed(1));
}

#[test]
fn rejection_names_the_taken_resource_and_its_holder_across_units() {
    let mut world = World::new();
    world.send(book(1, 1, slot(1, 1, 1, hours(9, 10)), Overlap::Refuse));
    let taken = |resource| rejected(Rejection::SlotTaken { resource, holder: appointment(1) });
    let at_both = hours(9, 11);
    let answers = [
        (book(2, 2, slot(2, 1, 3, at_both), Overlap::Refuse), Resource::Practitioner(practitioner(1))),
        (book(2, 2, slot(1, 2, 1, at_both), Overlap::Refuse), Resource::Room(room(1))),
        (book(2, 1, slot(2, 3, 3, at_both), Overlap::Refuse), Resource::Patient(patient(1))),
        (book(2, 1, slot(1, 1, 1, at_both), Overlap::Refuse), Resource::Practitioner(practitioner(1))),
        (book(2, 1, slot(1, 1, 1, at_both), encaixe()), Resource::Patient(patient(1))),
    ];
    for (command, resource) in answers {
        assert_eq!(world.send(command), taken(resource));
    }
    assert_eq!(world.send(book(2, 2, slot(1, 1, 1, at_both), encaixe())), confirmed(1));
    // A booking that overlaps an overbooking (encaixe) must be an overbooking too.
    let after = book(3, 3, slot(1, 1, 2, hours(10, 11)), Overlap::Refuse);
    let resource = Resource::Practitioner(practitioner(1));
    assert_eq!(world.send(after), rejected(Rejection::SlotTaken { resource, holder: appointment(2) }));
}

/// The search reads one range per resource. It must find a booking of the maximum length that began a day earlier, and a booking
/// behind more rows than one scan reads.
#[test]
fn overlap_is_found_behind_a_day_long_booking_or_a_full_scan_page() {
    let mut world = World::new();
    world.send(book(1, 1, slot(1, 1, 1, hours(0, 24)), Overlap::Refuse));
    let last = Interval { start: time(START + 24 * HOUR - 1), end: time(START + 25 * HOUR) };
    let resource = Resource::Practitioner(practitioner(1));
    let taken = |holder| rejected(Rejection::SlotTaken { resource, holder: appointment(holder) });
    assert_eq!(world.send(book(2, 2, slot(1, 1, 2, last), Overlap::Refuse)), taken(1));
    assert_eq!(world.send(change_state(1, 1, State::Cancelled)), confirmed(2));
    for n in 10..210_u8 {
        let start = START + i64::from(n) * 60_000;
        let interval = Interval { start: time(start), end: time(start + 60_000) };
        assert_eq!(world.send(book(n, 1, slot(1, 1, 1, interval), Overlap::Refuse)), confirmed(1));
    }
    let minute = START + 209 * 60_000;
    let interval = Interval { start: time(minute), end: time(minute + HOUR) };
    assert_eq!(world.send(book(2, 2, slot(1, 1, 2, interval), Overlap::Refuse)), taken(209));
}

/// A client that repeats a booking which no longer holds its slot must not get a confirmation.
#[test]
fn repeated_booking_is_confirmed_only_while_it_holds_its_slot() {
    let mut world = World::new();
    let same = || book(1, 1, slot(1, 1, 1, hours(9, 10)), Overlap::Refuse);
    assert_eq!(world.send(same()), confirmed(1));
    assert_eq!(world.send(same()), unchanged(1));
    assert_eq!(world.send(change_state(1, 1, State::NoShow)), confirmed(2));
    assert_eq!(world.send(same()), rejected(Rejection::Exists { what: ObjectKind::Appointment }));
}

#[test]
fn booking_writes_few_rows() {
    let mut world = World::new();
    let envelope = world.envelope(book(1, 1, slot(1, 1, 1, hours(9, 10)), Overlap::Refuse));
    let rows = world.apply(&envelope).changes.values().filter(|value| value.is_some()).count();
    assert!(rows <= 11, "{rows}");
}
