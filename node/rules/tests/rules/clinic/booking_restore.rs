//! Versions of bookings, and returning bookings to earlier versions, from format level 3 on. A plain list is the model.

use crate::formats::encoding::{golden_text, print_rows};
use crate::world::*;
use plantao_node_rules::clinic::agenda::{
    ArchivedBookingVersion, Book, BookingToRestore, ChangeAppointmentState, MoveAppointment, Overlap, RestoreTarget,
    ReturnAppointments, Slot,
};
use plantao_node_rules::clinic::patients::AmendPatient;
use plantao_node_rules::command::AppointmentState as State;
use plantao_node_rules::model::outcome::{Field, ObjectKind, Resource};
use plantao_node_rules::ops::upgrade;
use plantao_node_rules::ops::upgrade::{LEVEL_NEWEST, NodeLevelSupport, RaiseLevel};
use plantao_node_rules::rows::{AgendaOwner, AppointmentVersionRow, LengthClass, Occupancy, prefix};
use plantao_node_rules::*;
use proptest::prelude::*;
use std::collections::{BTreeMap, BTreeSet};

fn restore_item(n: u8, seen_version: u32, target: RestoreTarget) -> BookingToRestore {
    BookingToRestore { appointment: appointment(n), seen_version, to: target }
}

fn restore_to_version(n: u8, seen_version: u32, version: u32) -> BookingToRestore {
    restore_item(n, seen_version, RestoreTarget::Version(version))
}

/// Builds the command as sent through unit 1.
fn restore_bookings(of: u8, items: Vec<BookingToRestore>) -> Command {
    Command::ReturnAppointments(ReturnAppointments {
        restore: restore(of),
        unit: unit(1),
        reason: sealed("wrong day"),
        at: time(START),
        items,
    })
}

fn move_to(n: u8, seen_version: u32, slot: Slot) -> Command {
    Command::MoveAppointment(MoveAppointment {
        appointment: appointment(n),
        seen_version,
        slot,
        overlap: Overlap::Refuse,
    })
}

fn version_of(world: &World, n: u8, version: u32) -> Option<AppointmentVersionRow> {
    rows::appointment_version(&world.rows, appointment(n), version).unwrap()
}

fn has_rows_with_prefix(world: &World, first: u8) -> bool {
    world.rows.rows().keys().any(|key| key[0] == first)
}

fn raise_to_3() -> Command {
    let programs = vec![NodeLevelSupport { node: NodeId(1), newest: 3 }];
    Command::RaiseLevel(RaiseLevel { seen: 1, to: 3, programs, reason: "todos na versão nova".into() })
}

fn slot_at_hour(at: i64) -> Slot {
    slot(1, 1, 1, hours(at, at + 1))
}

/// Books 1 to 3 at 9, 10 and 11 h, then moves each to the time of another, so that none can return alone.
fn world_with_rotated_slots() -> World {
    let mut world = World::with_booking_versions();
    for n in 1..=3 {
        assert_eq!(world.send(book(n, n, slot_at_hour(8 + i64::from(n)), Overlap::Refuse)), confirmed(1));
    }
    assert_eq!(world.send(move_to(1, 1, slot_at_hour(15))), confirmed(2));
    assert_eq!(world.send(move_to(2, 1, slot_at_hour(9))), confirmed(2));
    assert_eq!(world.send(move_to(3, 1, slot_at_hour(10))), confirmed(2));
    assert_eq!(world.send(move_to(1, 2, slot_at_hour(11))), confirmed(3));
    world
}

fn restore_items() -> Vec<BookingToRestore> {
    vec![restore_to_version(1, 3, 1), restore_to_version(2, 2, 1), restore_to_version(3, 2, 1)]
}

#[derive(Clone, Copy, PartialEq, Debug)]
struct EarlierBooking {
    slot: Slot,
    encaixe: bool,
    state: State,
}

impl EarlierBooking {
    fn holds_slot(&self) -> bool {
        !matches!(self.state, State::Cancelled | State::NoShow)
    }
}

/// The model: the patient and all versions of each booking.
#[derive(Clone, Default)]
struct VersionModel {
    bookings: BTreeMap<AppointmentId, (PatientId, Vec<EarlierBooking>)>,
}

impl VersionModel {
    /// Updates the model with a command that succeeded.
    fn apply_command(&mut self, command: &Command) {
        match command {
            Command::Book(Book { appointment, patient, slot, overlap, .. }) => {
                let then = EarlierBooking { slot: *slot, encaixe: *overlap != Overlap::Refuse, state: State::Booked };
                self.bookings.insert(*appointment, (*patient, vec![then]));
            }
            Command::MoveAppointment(MoveAppointment { appointment, slot, overlap, .. }) => {
                self.change(*appointment, |then| {
                    *then = EarlierBooking { slot: *slot, encaixe: *overlap != Overlap::Refuse, ..*then };
                })
            }
            Command::ChangeAppointmentState(ChangeAppointmentState { appointment, state, .. }) => {
                self.change(*appointment, |then| then.state = *state);
            }
            Command::ReturnAppointments(ReturnAppointments { items, .. }) => {
                for BookingToRestore { appointment, to, .. } in items {
                    let RestoreTarget::Version(version) = to else { panic!() };
                    let (_, versions) = &self.bookings[appointment];
                    let then = versions[*version as usize - 1];
                    if then != *versions.last().unwrap() {
                        self.change(*appointment, |now| *now = then);
                    }
                }
            }
            other => panic!("{other:?}"),
        }
    }

    fn change(&mut self, id: AppointmentId, change: impl FnOnce(&mut EarlierBooking)) {
        let (_, versions) = self.bookings.get_mut(&id).unwrap();
        let mut next = *versions.last().unwrap();
        change(&mut next);
        versions.push(next);
    }

    /// Checks promise 2 of the design pair by pair.
    fn has_no_double_booking(&self) -> bool {
        let now: Vec<_> =
            self.bookings.values().map(|(patient, versions)| (*patient, *versions.last().unwrap())).collect();
        now.iter().enumerate().all(|(n, (patient, a))| {
            now[..n].iter().all(|(other, b)| {
                let meet = a.holds_slot() && b.holds_slot() && a.slot.interval.overlaps(&b.slot.interval);
                let share = a.slot.practitioner == b.slot.practitioner || a.slot.room == b.slot.room;
                !meet || patient != other && (!share || a.encaixe || b.encaixe)
            })
        })
    }

    /// Returns the expected marker rows and counters of all agendas.
    fn expected_agenda_rows(&self) -> (BTreeSet<Vec<u8>>, BTreeMap<Vec<u8>, u64>) {
        let (mut marks, mut counts) = (BTreeSet::new(), BTreeMap::new());
        for (id, (patient, versions)) in &self.bookings {
            let now = versions.last().unwrap();
            let Slot { unit, practitioner, room, interval } = now.slot;
            let (occupancy, class) = (Occupancy::for_state(now.state), LengthClass::for_interval(interval));
            for of in [
                AgendaOwner::Unit(unit),
                AgendaOwner::Practitioner(practitioner),
                AgendaOwner::Room(room),
                AgendaOwner::Patient(*patient),
            ] {
                marks.insert(rows::agenda_key(of, occupancy, interval, *id));
                if class.is_long() && now.holds_slot() {
                    *counts.entry(rows::long_booking_count_key(of, class)).or_default() += 1;
                }
            }
        }
        (marks, counts)
    }

    fn random_restore(&self, raw: [u8; 8]) -> Command {
        let known: Vec<_> = self.bookings.iter().collect();
        let mut items = BTreeMap::new();
        for pick in raw[1..].chunks(2).filter(|_| !known.is_empty()) {
            let (id, (_, versions)) = known[usize::from(pick[0]) % known.len()];
            let seen_version = versions.len() as u32;
            let version = 1 + u32::from(pick.get(1).copied().unwrap_or(0)) % seen_version;
            items.insert(*id, BookingToRestore { appointment: *id, seen_version, to: RestoreTarget::Version(version) });
        }
        restore_bookings(1, items.into_values().collect())
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn every_booking_version_matches_the_model(raws in prop::collection::vec(any::<[u8; 8]>(), 1..120)) {
        let mut world = World::with_booking_versions();
        let mut memory = VersionModel::default();
        for mut raw in raws {
            raw[0] %= 15;
            raw[1] = 1 + raw[1] % 15;
            if raw[0] < 11 {
                let command = random_command(raw);
                if matches!(world.send(command.clone()), Outcome::Confirmed { changed: true, .. }) {
                    memory.apply_command(&command);
                }
                continue;
            }
            let command = memory.random_restore(raw);
            let mut next = memory.clone();
            if !memory.bookings.is_empty() {
                next.apply_command(&command);
            }
            let rows = world.object_rows();
            match world.send(command.clone()) {
                Outcome::Confirmed { .. } => {
                    prop_assert!(next.has_no_double_booking(), "{:?}", command);
                    memory = next;
                }
                refused => {
                    prop_assert!(memory.bookings.is_empty() || !next.has_no_double_booking(), "{:?}: {:?}", command, refused);
                    prop_assert_eq!(world.object_rows(), rows, "all or nothing");
                }
            }
        }
        prop_assert!(memory.has_no_double_booking());
        for (id, (_, versions)) in &memory.bookings {
            prop_assert_eq!(rows::appointment(&world.rows, *id).unwrap().unwrap().version as usize, versions.len());
            for (n, then) in versions.iter().enumerate() {
                let row = rows::appointment_version(&world.rows, *id, n as u32 + 1).unwrap().unwrap();
                prop_assert_eq!(EarlierBooking { slot: row.slot, encaixe: row.encaixe.is_some(), state: row.state }, *then);
            }
        }
        let (marks, counts) = memory.expected_agenda_rows();
        let found = |first: u8| world.rows.rows().iter().filter(move |(key, _)| key[0] == first);
        prop_assert_eq!(found(prefix::AGENDA).map(|(key, _)| key.clone()).collect::<BTreeSet<_>>(), marks);
        let found: BTreeMap<Vec<u8>, u64> = found(prefix::LONG_BOOKINGS)
            .map(|(key, value)| (key.clone(), codec::decode_row(value).unwrap()))
            .collect();
        prop_assert_eq!(found, counts);
    }
}

#[test]
fn bookings_with_swapped_slots_are_restored_in_one_entry() {
    let mut world = world_with_rotated_slots();
    let alone = restore_bookings(1, vec![restore_to_version(1, 3, 1)]);
    let taken = Rejection::SlotTaken { resource: Resource::Practitioner(practitioner(1)), holder: appointment(2) };
    assert_eq!(world.send(alone), rejected(taken));
    assert_eq!(world.send(restore_bookings(1, restore_items())), confirmed(0));
    for n in 1..=3 {
        let row = rows::appointment(&world.rows, appointment(n)).unwrap().unwrap();
        assert_eq!(row.slot, slot_at_hour(8 + i64::from(n)));
        let version = version_of(&world, n, row.version).unwrap();
        assert_eq!((version.restore, version.from_version), (Some(restore(1)), Some(1)));
    }
    let row = rows::booking_restore(&world.rows, restore(1)).unwrap().unwrap();
    assert_eq!((row.to, row.unit, row.reason), (time(START), unit(1), sealed("wrong day")));
}

#[test]
fn one_conflicting_booking_blocks_the_whole_restore() {
    let mut world = world_with_rotated_slots();
    world.send(change_state(1, 3, State::Cancelled));
    world.send(book(4, 4, slot_at_hour(11), Overlap::Refuse));
    let before = world.object_rows();
    let items = vec![restore_to_version(1, 4, 1), restore_to_version(2, 2, 1), restore_to_version(3, 2, 1)];
    let taken = Rejection::SlotTaken { resource: Resource::Practitioner(practitioner(1)), holder: appointment(4) };
    assert_eq!(world.send(restore_bookings(1, items)), rejected(taken));
    assert_eq!(world.object_rows(), before);
}

/// A return names the versions that its author saw, so the second of two concurrent restores finds nothing left to do.
#[test]
fn booking_is_not_restored_twice_or_over_an_unseen_change() {
    let mut world = world_with_rotated_slots();
    assert_eq!(world.send(restore_bookings(1, restore_items())), confirmed(0));
    assert_eq!(world.send(restore_bookings(2, restore_items())), rejected(Rejection::StaleVersion { current: 4 }));
    let again = vec![restore_to_version(1, 4, 1), restore_to_version(2, 3, 1), restore_to_version(3, 3, 1)];
    let before = world.object_rows();
    assert_eq!(world.send(restore_bookings(3, again)), unchanged(0));
    assert_eq!(world.object_rows(), before, "what is as it was gets no version, and the restore no row");
}

#[test]
fn restoring_a_finished_booking_restores_its_earlier_reason() {
    let mut world = World::with_booking_versions();
    world.send(book(1, 1, slot_at_hour(9), Overlap::Refuse));
    let arrive = |seen_version, state, reason| {
        Command::ChangeAppointmentState(ChangeAppointmentState {
            appointment: appointment(1),
            seen_version,
            state,
            reason: sealed(reason),
        })
    };
    world.send(arrive(1, State::Arrived, "early"));
    world.send(move_to(1, 2, slot_at_hour(10)));
    world.send(arrive(3, State::Cancelled, "by mistake"));
    assert_eq!(version_of(&world, 1, 4).unwrap().reason_version, 4);
    assert_eq!(world.send(restore_bookings(1, vec![restore_to_version(1, 4, 3)])), confirmed(0));
    let row = rows::appointment(&world.rows, appointment(1)).unwrap().unwrap();
    assert_eq!((row.state, row.slot, row.state_reason), (State::Arrived, slot_at_hour(10), Some(sealed("early"))));
    let version = version_of(&world, 1, 5).unwrap();
    assert_eq!(version.reason_version, 2, "its frame opens as that of the version that wrote it");
    assert_eq!(world.send(change_state(1, 5, State::Closed)), confirmed(6), "and life goes on");
    assert_eq!(version_of(&world, 1, 6).unwrap().reason_version, 0);
}

/// The receptionist may not create an overbooking (encaixe). The booking that it overlaps returns beside it, in either order.
#[test]
fn overbooking_is_restored_without_the_right_to_create_one() {
    let mut world = World::with_booking_versions();
    let reception = actor_with_role(Role::Reception, Some(1));
    world.send(book(1, 1, slot_at_hour(9), Overlap::Refuse));
    world.send(book(2, 2, slot_at_hour(9), encaixe()));
    assert_eq!(world.send_as(reception, book(3, 3, slot_at_hour(9), encaixe())), rejected(Rejection::Denied));
    world.send_as(reception, move_to(1, 1, slot_at_hour(14)));
    world.send_as(reception, move_to(2, 1, slot_at_hour(15)));
    let mut other = world.clone();
    for (world, first, second) in [(&mut world, 1, 2), (&mut other, 2, 1)] {
        for n in [first, second] {
            let restore_items = restore_bookings(n, vec![restore_to_version(n, 2, 1)]);
            assert_eq!(world.send_as(reception, restore_items), confirmed(0));
        }
        let row = rows::appointment(&world.rows, appointment(2)).unwrap().unwrap();
        assert_eq!((row.slot, row.encaixe), (slot_at_hour(9), Some(sealed("why"))));
    }
}

#[test]
fn restoring_a_booking_needs_the_right_in_its_current_and_earlier_unit() {
    let mut world = World::with_booking_versions();
    world.send(book(1, 1, slot_at_hour(9), Overlap::Refuse));
    world.send(move_to(1, 1, slot(2, 1, 3, hours(9, 10))));
    world.send(move_to(1, 2, slot_at_hour(9)));
    let restore_through_unit = |n, seen, version, at| {
        let mut command = restore_bookings(n, vec![restore_to_version(1, seen, version)]);
        if let Command::ReturnAppointments(ReturnAppointments { unit: through, .. }) = &mut command {
            *through = unit(at);
        }
        command
    };
    for at in [1, 2] {
        let manager = actor_with_role(Role::Manager, Some(at));
        assert_eq!(
            world.send_as(manager, restore_through_unit(1, 3, 2, at)),
            rejected(Rejection::Denied),
            "unit {at} alone"
        );
    }
    for role in [Role::Finance, Role::Operator, Role::Dpo, Role::Node] {
        assert_eq!(
            world.send_as(actor_with_role(role, None), restore_through_unit(1, 3, 2, 1)),
            rejected(Rejection::Denied)
        );
    }
    let envelope = world.envelope(restore_through_unit(1, 3, 2, 1));
    let applied = world.apply(&envelope);
    assert_eq!(applied.outcome, confirmed(0));
    let units: Vec<_> = applied.audit.iter().map(|entry| entry.unit).collect();
    assert_eq!(units, [Some(unit(1)), Some(unit(2))], "both units learn of it");
}

#[test]
fn audit_trail_names_each_restored_booking() {
    let mut world = world_with_rotated_slots();
    let envelope = world.envelope(restore_bookings(1, restore_items()));
    let audit = world.apply(&envelope).audit;
    let told: Vec<_> = audit.iter().map(|entry| (entry.action, entry.object, entry.version, entry.patient)).collect();
    let expected = [(1, 4), (2, 3), (3, 3)].map(|(n, version)| {
        (clinic::audit::Action::Restore, clinic::audit::Object::Appointment(appointment(n)), version, Some(patient(n)))
    });
    assert_eq!(told, expected);
}

/// Otherwise the first accident after an upgrade could not be undone.
#[test]
fn first_change_after_a_level_raise_stores_the_previous_version() {
    let mut world = World::new();
    world.send(book(1, 1, slot_at_hour(9), Overlap::Refuse));
    world.send(move_to(1, 1, slot_at_hour(10)));
    world.send(change_state(1, 2, State::Arrived));
    assert!(!has_rows_with_prefix(&world, prefix::APPOINTMENT_VERSION), "older programs write none");
    let early = Rejection::LevelTooLow { needs: 3, level: 1 };
    assert_eq!(world.send(restore_bookings(1, vec![restore_to_version(1, 3, 3)])), rejected(early));
    assert_eq!(world.send(raise_to_3()), confirmed(3));
    let now = version_of(&world, 1, 3).unwrap();
    assert_eq!((now.slot, now.state), (slot_at_hour(10), State::Arrived), "the current version needs no row");
    world.send(change_state(1, 3, State::NoShow));
    assert_eq!(version_of(&world, 1, 3).as_ref(), Some(&now));
    assert_eq!(version_of(&world, 1, 2), None, "it is in archives only");
    assert_eq!(world.send(restore_bookings(1, vec![restore_to_version(1, 4, 3)])), confirmed(0));
    assert_eq!(
        world.send(restore_bookings(2, vec![restore_to_version(1, 5, 2)])),
        rejected(Rejection::Unknown { what: ObjectKind::Appointment })
    );
}

#[test]
fn restore_accepts_an_archived_version_and_cancels_a_booking_made_later() {
    let mut world = World::with_booking_versions();
    world.send(book(1, 1, slot_at_hour(9), Overlap::Refuse));
    world.send(book(2, 2, slot_at_hour(10), Overlap::Refuse));
    world.send(change_state(2, 1, State::Arrived));
    let given = |slot| {
        let reason = Some(sealed("ill"));
        RestoreTarget::Archived(Box::new(ArchivedBookingVersion {
            version: 7,
            slot,
            state: State::Closed,
            encaixe: None,
            reason,
        }))
    };
    let empty = restore_bookings(1, vec![restore_item(1, 1, given(slot(1, 1, 1, hours(9, 9))))]);
    assert_eq!(world.send(empty), rejected(Rejection::EmptyInterval));
    let elsewhere = restore_bookings(1, vec![restore_item(1, 1, given(slot(2, 1, 1, hours(9, 10))))]);
    assert_eq!(world.send(elsewhere), rejected(Rejection::WrongUnit));
    let items = vec![restore_item(1, 1, given(slot_at_hour(10))), restore_item(2, 2, RestoreTarget::Cancelled)];
    assert_eq!(world.send(restore_bookings(1, items)), confirmed(0));
    let (first, second) = (version_of(&world, 1, 2).unwrap(), version_of(&world, 2, 3).unwrap());
    assert_eq!((first.slot, first.state, first.from_version), (slot_at_hour(10), State::Closed, Some(7)));
    assert_eq!((first.reason, first.reason_version), (Some(sealed("ill")), 7));
    assert_eq!((second.slot, second.state, second.from_version), (slot_at_hour(10), State::Cancelled, None));
}

#[test]
fn restore_by_another_caller_or_with_too_many_bookings_is_refused() {
    let mut world = world_with_rotated_slots();
    let first = restore_bookings(1, vec![restore_to_version(3, 2, 1)]);
    world.send(change_state(1, 3, State::Cancelled));
    assert_eq!(world.send(first), confirmed(0));
    let next = || restore_bookings(1, vec![restore_to_version(2, 2, 1)]);
    let other = Actor { id: actor(2), ..actor_with_role(Role::Clinician, None) };
    assert_eq!(world.send_as(other, next()), rejected(Rejection::Invalid { field: Field::Id }));
    assert_eq!(world.send(next()), confirmed(0));

    let twice = vec![restore_to_version(1, 4, 1), restore_to_version(1, 4, 2)];
    assert_eq!(world.send(restore_bookings(2, twice)), rejected(Rejection::Invalid { field: Field::Id }));
    assert_eq!(world.send(restore_bookings(2, vec![])), rejected(Rejection::Invalid { field: Field::Size }));
    let many = (0..=clinic::agenda::RESTORE_BOOKINGS_MAX as u64).map(|n| BookingToRestore {
        appointment: AppointmentId::from_bytes(*request(n).as_bytes()),
        seen_version: 1,
        to: RestoreTarget::Cancelled,
    });
    assert_eq!(world.send(restore_bookings(2, many.collect())), rejected(Rejection::Invalid { field: Field::Size }));
    let mut silent = restore_bookings(2, vec![restore_to_version(1, 4, 1)]);
    if let Command::ReturnAppointments(ReturnAppointments { reason, .. }) = &mut silent {
        *reason = sealed("");
    }
    assert_eq!(world.send(silent), rejected(Rejection::ReasonMissing));
}

#[test]
fn new_cluster_starts_at_the_newest_level_of_its_first_binary() {
    let world = World::with_booking_versions();
    assert_eq!(upgrade::level(&world.rows).unwrap(), 3);
    assert_eq!(upgrade::level(&World::new().rows).unwrap(), 1);
    // A binary of an older level would mistake the cluster for one at level 1.
    assert_eq!(upgrade::level_needed_to_read(&create_cluster_at(LEVEL_NEWEST)), LEVEL_NEWEST);
    assert_eq!(upgrade::level_needed_to_read(&create_cluster()), 1);
    let early = World::empty().send(create_cluster_at(2));
    assert_eq!(early, rejected(Rejection::Invalid { field: Field::Node }));
}

fn amend_patient_because(why: &str) -> Command {
    Command::AmendPatient(AmendPatient {
        patient: patient(1),
        seen_version: 1,
        tokens: vec![tag(1)],
        content: sealed("as before"),
        reason: Some(sealed(why)),
    })
}

#[test]
fn a_patient_is_amended_with_a_reason_from_level_3_on() {
    let early = Rejection::LevelTooLow { needs: 3, level: 1 };
    assert_eq!(World::new().send(amend_patient_because("undone")), rejected(early));
    let mut world = World::with_booking_versions();
    assert_eq!(world.send(amend_patient_because("undone")), confirmed(2));
    let row = rows::patient_version(&world.rows, patient(1), 2).unwrap().unwrap();
    assert_eq!(row.reason, Some(sealed("undone")));
}

/// Returns one sample of each command of level 3, and their prerequisites, for a cluster that starts at that level.
pub(crate) fn samples() -> Vec<Command> {
    let archived_version = ArchivedBookingVersion {
        version: 1,
        slot: slot_at_hour(30),
        state: State::Arrived,
        encaixe: Some(sealed("why")),
        reason: Some(sealed("early")),
    };
    vec![
        create_cluster_at(3),
        amend_patient_because("undone"),
        book(1, 1, slot_at_hour(9), encaixe()),
        move_to(1, 1, slot_at_hour(12)),
        book(2, 2, slot_at_hour(10), Overlap::Refuse),
        book(3, 3, slot_at_hour(11), Overlap::Refuse),
        restore_bookings(
            1,
            vec![
                restore_to_version(1, 2, 1),
                restore_item(2, 1, RestoreTarget::Archived(Box::new(archived_version))),
                restore_item(3, 1, RestoreTarget::Cancelled),
            ],
        ),
    ]
}

/// To accept an addition, replace the golden file with what the failing test prints.
#[test]
fn booking_versions_decode_strictly_and_match_the_golden_file() {
    let mut text = golden_text(samples(), vec![]);
    let mut world = World::with_booking_versions();
    for command in samples().into_iter().skip(1) {
        assert!(matches!(world.send(command.clone()), Outcome::Confirmed { changed: true, .. }), "{command:?}");
    }
    let printed = [prefix::LEVEL, prefix::APPOINTMENT_VERSION, prefix::RESTORE];
    print_rows(&mut text, &world, |first| printed.contains(&first));
    assert_eq!(text, include_str!("../../restore.golden"), "the file now:\n{text}");
}
