//! Orders the bookings that return to their old slots. Bookings that wait for each other in a cycle must move in one
//! log entry.
//!
//! ```text
//! A waits for B      A's old slot is held by B now              A ─► B ─► C     C first, then B, then A
//! a cycle            A ─► B ─► A: neither can go first          one entry frees both slots, then takes both
//! left               the old slot is held by one that stays,    and all that wait for it
//!                    or the cycle is larger than an entry
//! ```
//! The functions are pure. [`BookingMove::holders`] carries what the rows say about other bookings.

use super::plan::{BookingState, UndoObstacle};
use plantao_node_rules::model::outcome::Resource;
use plantao_node_rules::{AppointmentId, ClusterTime, PatientId};
use std::collections::BTreeMap;

/// A booking that returns to its earlier state.
#[derive(Clone, Debug)]
pub(super) struct BookingMove {
    pub(super) id: AppointmentId,
    pub(super) patient: PatientId,
    /// The slot that the booking takes; `None` if it is to hold no slot.
    pub(super) takes: Option<BookingState>,
    /// The bookings that currently occupy that slot, as `booking_restore_conflicts` of the rules lists them.
    pub(super) holders: Vec<AppointmentId>,
}

/// The moves grouped into log entries, as indexes into the list of moves.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct GroupedMoves {
    /// The entries in the order of their application. An entry frees all its slots first, then takes the old ones.
    pub(super) entries: Vec<Vec<usize>>,
    /// The moves that cannot be made, each with its obstacle.
    pub(super) left: BTreeMap<usize, UndoObstacle>,
}

/// Sorts moves into entries of at most `entry_max`. If two moves want one slot, the first in the list gets it.
pub(super) fn entries(moves: &[BookingMove], entry_max: usize) -> GroupedMoves {
    let places: BTreeMap<AppointmentId, usize> = moves.iter().enumerate().map(|(at, one)| (one.id, at)).collect();
    let mut left: BTreeMap<usize, UndoObstacle> = BTreeMap::new();
    let mut waits = vec![Vec::new(); moves.len()];
    let wanted = WantedIntervals::from_moves(moves);
    for (at, one) in moves.iter().enumerate() {
        for holder in &one.holders {
            match places.get(holder) {
                Some(other) => waits[at].push(*other),
                None => drop(left.insert(at, UndoObstacle::SlotTaken(*holder))),
            }
        }
        if left.contains_key(&at) {
            continue;
        }
        if let Some(rival) = wanted.conflicting_moves(moves, at).find(|rival| *rival < at && !left.contains_key(rival))
        {
            left.insert(at, UndoObstacle::SlotTaken(moves[rival].id));
        }
    }
    propagate_blocked(moves, &waits, &mut left);
    let components = strong_components(&waits, &left);
    for circle in components.iter().filter(|circle| circle.len() > entry_max) {
        left.extend(circle.iter().map(|at| (*at, UndoObstacle::CircleTooLarge)));
    }
    propagate_blocked(moves, &waits, &mut left);
    let mut entries: Vec<Vec<usize>> = Vec::new();
    for mut circle in components.into_iter().filter(|circle| circle.iter().all(|at| !left.contains_key(at))) {
        match entries.last_mut() {
            Some(entry) if entry.len() + circle.len() <= entry_max => entry.append(&mut circle),
            _ => entries.push(circle),
        }
    }
    GroupedMoves { entries, left }
}

/// Marks as left every move that waits for a move that is left.
fn propagate_blocked(moves: &[BookingMove], waits: &[Vec<usize>], left: &mut BTreeMap<usize, UndoObstacle>) {
    let mut waiting = vec![Vec::new(); moves.len()];
    for (at, others) in waits.iter().enumerate() {
        others.iter().for_each(|other| waiting[*other].push(at));
    }
    let mut next: Vec<usize> = left.keys().copied().collect();
    while let Some(stays) = next.pop() {
        for at in &waiting[stays] {
            if !left.contains_key(at) {
                left.insert(*at, UndoObstacle::WaitsFor(moves[stays].id));
                next.push(*at);
            }
        }
    }
}

/// Returns the strongly connected components of the remaining moves (Tarjan), each after all that it waits for. It uses an
/// explicit stack, because a chain may be as long as the list.
fn strong_components(edges: &[Vec<usize>], left: &BTreeMap<usize, UndoObstacle>) -> Vec<Vec<usize>> {
    const NEW: usize = usize::MAX;
    let (mut number, mut low) = (vec![NEW; edges.len()], vec![0; edges.len()]);
    let mut is_open = vec![false; edges.len()];
    let mut open = Vec::new();
    let mut components = Vec::new();
    let mut count = 0;
    for start in (0..edges.len()).filter(|at| !left.contains_key(at)) {
        if number[start] != NEW {
            continue;
        }
        let mut path = vec![(start, 0)];
        while let Some((at, arrow)) = path.pop() {
            if arrow == 0 {
                (number[at], low[at], is_open[at]) = (count, count, true);
                count += 1;
                open.push(at);
            }
            match edges[at].get(arrow) {
                Some(other) => {
                    path.push((at, arrow + 1));
                    if left.contains_key(other) {
                        continue;
                    }
                    if number[*other] == NEW {
                        path.push((*other, 0));
                    } else if is_open[*other] {
                        low[at] = low[at].min(number[*other]);
                    }
                }
                None => {
                    if let Some((before, _)) = path.last() {
                        low[*before] = low[*before].min(low[at]);
                    }
                    if low[at] == number[at] {
                        let first = open.iter().rposition(|one| *one == at).unwrap_or(0);
                        let circle = open.split_off(first);
                        circle.iter().for_each(|one| is_open[*one] = false);
                        components.push(circle);
                    }
                }
            }
        }
    }
    components
}

/// The intervals in which moves want each resource.
struct WantedIntervals {
    by_resource: BTreeMap<Resource, Vec<(ClusterTime, ClusterTime, usize)>>,
}

impl WantedIntervals {
    fn from_moves(moves: &[BookingMove]) -> Self {
        let mut by_resource: BTreeMap<Resource, Vec<_>> = BTreeMap::new();
        for (at, one) in moves.iter().enumerate() {
            for (resource, place) in exclusive_resources(one) {
                let interval = place.slot.interval;
                by_resource.entry(resource).or_default().push((interval.start, interval.end, at));
            }
        }
        by_resource.values_mut().for_each(|wanted| wanted.sort_unstable());
        Self { by_resource }
    }

    /// Returns the moves that want a part of the same slot as move `at`, and cannot share it.
    fn conflicting_moves(&self, moves: &[BookingMove], at: usize) -> impl Iterator<Item = usize> {
        exclusive_resources(&moves[at]).flat_map(move |(resource, place)| {
            let interval = place.slot.interval;
            // No booking is longer than `LENGTH_MS_MAX`, so one that starts earlier cannot overlap.
            let earliest = interval.start.millis().saturating_sub(plantao_node_rules::clinic::agenda::LENGTH_MS_MAX);
            let wanted = self.by_resource.get(&resource).map_or(&[][..], Vec::as_slice);
            let from = wanted.partition_point(|(start, ..)| start.millis() < earliest);
            let near = wanted.iter().skip(from).take_while(move |(start, ..)| *start < interval.end);
            near.filter(move |(_, end, other)| *end > interval.start && *other != at).map(|(.., other)| *other)
        })
    }
}

/// Returns a booking's exclusive resources. An encaixe shares its professional and its room, but never its patient.
fn exclusive_resources(one: &BookingMove) -> impl Iterator<Item = (Resource, BookingState)> + use<> {
    let patient = one.patient;
    one.takes.into_iter().flat_map(move |place| {
        let shared = [Resource::Practitioner(place.slot.practitioner), Resource::Room(place.slot.room)];
        let own = shared.into_iter().filter(move |_| !place.encaixe).chain([Resource::Patient(patient)]);
        own.map(move |resource| (resource, place))
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_node_rules::clinic::agenda::Slot;
    use plantao_node_rules::command::AppointmentState;
    use plantao_node_rules::{Interval, PractitionerId, RoomId, UnitId};
    use proptest::prelude::*;

    const HOUR: i64 = 3_600_000;

    /// Returns a place for professional and room `who`, from the hour `start` on.
    fn place(who: u8, start: i64, hours: i64, state: AppointmentState, encaixe: bool) -> BookingState {
        let time = |hour: i64| ClusterTime::from_millis(hour * HOUR).unwrap();
        let slot = Slot {
            unit: UnitId::from_bytes([1; 16]),
            practitioner: PractitionerId::from_bytes([who + 1; 16]),
            room: RoomId::from_bytes([who + 1; 16]),
            interval: Interval { start: time(start), end: time(start + hours) },
        };
        BookingState { slot, state, encaixe }
    }

    fn booked(who: u8, start: i64) -> BookingState {
        let encaixe = false;
        place(who, start, 1, AppointmentState::Booked, encaixe)
    }

    fn id(at: usize) -> AppointmentId {
        AppointmentId::from_bytes([u8::try_from(at + 1).unwrap(); 16])
    }

    /// Whether `held` conflicts with `then`, by the same rule as `booking_restore_conflicts`.
    fn conflicts(patients: [usize; 2], then: &BookingState, held: &BookingState) -> bool {
        let same_time = then.slot.interval.overlaps(&held.slot.interval) && then.holds_slot() && held.holds_slot();
        let same_place = then.slot.practitioner == held.slot.practitioner || then.slot.room == held.slot.room;
        same_time && (patients[0] == patients[1] || same_place && !then.encaixe && !held.encaixe)
    }

    /// Builds the moves. Each booking has a different patient.
    fn moves(bookings: &[(BookingState, BookingState)]) -> Vec<BookingMove> {
        let to_move = |(at, (_, then)): (usize, &(BookingState, BookingState))| BookingMove {
            id: id(at),
            patient: PatientId::from_bytes(*id(at).as_bytes()),
            takes: Some(*then).filter(BookingState::holds_slot),
            holders: bookings
                .iter()
                .enumerate()
                .filter(|(other, (now, _))| *other != at && conflicts([at, *other], then, now))
                .map(|(other, _)| id(other))
                .collect(),
        };
        bookings.iter().enumerate().map(to_move).collect()
    }

    /// Models the rule: frees all slots of an entry, then takes the old ones in order. Fails if a slot was not free.
    fn apply(bookings: &[(BookingState, BookingState)], entries: &[Vec<usize>]) -> Result<Vec<BookingState>, String> {
        let mut places: Vec<BookingState> = bookings.iter().map(|(now, _)| *now).collect();
        for entry in entries {
            entry.iter().for_each(|at| places[*at].state = AppointmentState::Cancelled);
            for at in entry {
                let (_, then) = bookings[*at];
                let meets = |other: &usize| *other != *at && conflicts([*at, *other], &then, &places[*other]);
                if let Some(other) = (0..bookings.len()).find(meets) {
                    return Err(format!("{at} meets {other}"));
                }
                places[*at] = then;
            }
        }
        Ok(places)
    }

    #[test]
    fn chained_booking_moves_are_ordered_and_cyclic_ones_share_a_log_entry() {
        let chain =
            moves(&[(booked(0, 9), booked(0, 10)), (booked(0, 10), booked(0, 11)), (booked(0, 11), booked(0, 12))]);
        assert_eq!(entries(&chain, 1).entries, [[2], [1], [0]]);
        assert_eq!(entries(&chain, 512).entries, [[2, 1, 0]]);
        let circle = moves(&[(booked(0, 9), booked(0, 10)), (booked(0, 10), booked(0, 9))]);
        assert_eq!(entries(&circle, 2).entries.concat().len(), 2);
        let too_large = entries(&circle, 1);
        assert_eq!((too_large.entries.len(), too_large.left[&0]), (0, UndoObstacle::CircleTooLarge));
    }

    #[test]
    fn a_move_that_waits_for_a_blocked_move_is_blocked() {
        let mut chain =
            moves(&[(booked(0, 9), booked(0, 10)), (booked(0, 10), booked(0, 11)), (booked(1, 10), booked(1, 11))]);
        chain[1].holders.push(id(99));
        let sorted = entries(&chain, 512);
        assert_eq!(sorted.entries, [[2]]);
        assert_eq!(sorted.left, [(0, UndoObstacle::WaitsFor(id(1))), (1, UndoObstacle::SlotTaken(id(99)))].into());
    }

    /// The two bookings held the same slot at different times, and both moved away.
    #[test]
    fn only_one_of_two_moves_gets_a_contested_slot() {
        let conflicting_moves = moves(&[(booked(0, 9), booked(0, 12)), (booked(0, 10), booked(0, 12))]);
        let sorted = entries(&conflicting_moves, 512);
        assert_eq!((sorted.entries, sorted.left), (vec![vec![0]], [(1, UndoObstacle::SlotTaken(id(0)))].into()));
        let beside = BookingState { encaixe: true, ..booked(0, 12) };
        assert!(entries(&moves(&[(booked(0, 9), booked(0, 12)), (booked(0, 10), beside)]), 512).left.is_empty());
    }

    proptest! {
        /// All slots of a morning are exchanged at random, and some bookings are cancelled. Every booking is restored, for any
        /// entry size, unless a cycle is larger than an entry.
        #[test]
        fn any_exchange_of_slots_is_undone_entry_by_entry(
            order in Just((0..24_usize).collect::<Vec<_>>()).prop_shuffle(),
            cancelled in prop::collection::vec(prop::bool::weighted(0.2), 24),
            entry_max in 1_usize..30,
        ) {
            let slot = |n: usize| booked(u8::try_from(n % 3).unwrap(), i64::try_from(n / 3).unwrap());
            let of: Vec<_> = (0..24).map(|n| {
                let state = if cancelled[n] { AppointmentState::Cancelled } else { AppointmentState::Booked };
                (BookingState { state, ..slot(order[n]) }, slot(n))
            }).collect();
            let sorted = entries(&moves(&of), entry_max);
            prop_assert!(sorted.entries.iter().all(|entry| (1..=entry_max).contains(&entry.len())));
            let places = apply(&of, &sorted.entries).map_err(TestCaseError::fail)?;
            for (at, place) in places.iter().enumerate() {
                let expected = if sorted.left.contains_key(&at) { of[at].0 } else { slot(at) };
                prop_assert_eq!(*place, expected);
            }
            prop_assert!(entry_max < 24 || sorted.left.is_empty());
        }

        /// For any set of wanted slots, the rule accepts the sorted entries.
        #[test]
        fn ordered_log_entries_of_booking_moves_are_never_rejected(
            wishes in prop::collection::vec((0_u8..2, 0_i64..8, 1_i64..3, any::<bool>(), prop::bool::weighted(0.2)), 12),
        ) {
            let of: Vec<_> = wishes.iter().enumerate().map(|(n, (who, start, hours, gone, encaixe))| {
                let state = if *gone { AppointmentState::Cancelled } else { AppointmentState::Booked };
                let now = place(u8::try_from(n % 2).unwrap(), i64::try_from(n / 2).unwrap(), 1, state, false);
                (now, place(*who, *start, *hours, AppointmentState::Booked, *encaixe))
            }).collect();
            let sorted = entries(&moves(&of), 4);
            apply(&of, &sorted.entries).map_err(TestCaseError::fail)?;
            prop_assert_eq!(sorted.entries.iter().map(Vec::len).sum::<usize>() + sorted.left.len(), of.len());
        }
    }
}
