//! Bookings whose slot was not free when their line was read.
//!
//! ```text
//! waiting ─► ask again, and write those whose slot is free now ─► while that frees others
//!         ─► bookings that only wait for each other's slots change places in one step
//!         ─► the rest: an encaixe if only this source's bookings are in the way and the caller allows it; otherwise refused
//! ```

use super::{AgendaState, BookingItem, LENGTH_MS_MAX, OverlapPolicy};
use crate::ImportRun;
use crate::batches::PhaseResult;
use crate::client::ImportClient;
use crate::ledger::{ItemError, Tally};
use bytes::Bytes;
use plantao_import_read::Fault;
use plantao_net::id::Id;
use plantao_proto::public::v1::{self, ResourceKind};
use std::collections::{BTreeMap, HashSet};

/// A chain of moves frees one slot in each round. Longer chains are treated like cycles.
const ROUNDS_MAX: usize = 8;
const MINUTE_MS: i64 = 60_000;

/// Slots that this import assigned or freed since the last response. A dry run writes nothing, so it keeps them all.
#[derive(Default)]
pub(crate) struct SlotOccupancy {
    /// Maps a resource and a start to the end. Minutes and hashes keep a million bookings small, and the node checks exactly.
    occupied: BTreeMap<([u8; 8], u32), u32>,
    /// Stored bookings that have left their slot.
    vacated: HashSet<Bytes>,
    /// Bookings that are about to leave their slot. Their writes run concurrently with the batch, so the slot is not free yet.
    leaving: Vec<Bytes>,
}

fn minute_of(ms: i64) -> u32 {
    u32::try_from((ms - plantao_net::time::TIME_MS_MIN) / MINUTE_MS).unwrap_or(u32::MAX)
}

fn resource_hash(id: &[u8]) -> [u8; 8] {
    std::array::from_fn(|at| id.iter().skip(at).step_by(8).fold(0, |folded, byte| folded ^ byte))
}

impl SlotOccupancy {
    /// Resets the state. Call this before using responses that are newer than every write so far.
    pub(super) fn reset(&mut self, client: &ImportClient) {
        if client.options.is_dry_run {
            self.vacated.extend(self.leaving.drain(..));
        } else {
            *self = Self::default();
        }
    }

    pub(super) fn vacate(&mut self, id: &Bytes) {
        self.vacated.insert(id.clone());
    }

    pub(super) fn has_vacated(&self, id: &Bytes) -> bool {
        self.vacated.contains(id)
    }

    pub(super) fn occupy(&mut self, item: &BookingItem) {
        let booking = item.wire_booking();
        let slot = item.slot();
        if item.needs_slot() {
            for id in [&slot.practitioner_id, &slot.room_id, &booking.patient_id] {
                let end = self.occupied.entry((resource_hash(id), minute_of(slot.start_ms))).or_default();
                *end = minute_of(slot.end_ms).max(*end);
            }
        }
        if item.finding.exists && (!item.occupies_slot() || item.finding.slot != Some(slot)) {
            self.leaving.push(item.finding.id.clone());
        }
    }

    pub(super) fn is_free(&self, item: &BookingItem) -> bool {
        !item.needs_slot() || (self.blocking_bookings(item).next().is_none() && !self.collides_with_import(item))
    }

    /// Whether this import has assigned a part of the slot.
    fn collides_with_import(&self, item: &BookingItem) -> bool {
        let slot = item.slot();
        let patient_id = item.wire_booking().patient_id;
        [&slot.practitioner_id, &slot.room_id, &patient_id].iter().any(|id| self.is_occupied(id, &slot))
    }

    /// Returns the stored bookings that block the slot.
    fn blocking_bookings<'a>(&'a self, item: &'a BookingItem) -> impl Iterator<Item = &'a v1::Holder> {
        item.finding.holders.iter().filter(|holder| !self.vacated.contains(&holder.id))
    }

    fn is_occupied(&self, id: &[u8], slot: &v1::Slot) -> bool {
        let id = resource_hash(id);
        let start = minute_of(slot.start_ms);
        let earliest = start.saturating_sub((LENGTH_MS_MAX / MINUTE_MS) as u32);
        self.occupied.range((id, earliest)..(id, minute_of(slot.end_ms))).any(|(_, end)| *end > start)
    }
}

impl ImportRun<'_> {
    pub(super) async fn resolve_overlaps(&mut self, agenda: &mut AgendaState) -> PhaseResult<()> {
        for _ in 0..ROUNDS_MAX {
            let before = agenda.waiting.len();
            let waiting = self.recompare_waiting(agenda).await?;
            self.write_or_queue_bookings(agenda, waiting).await;
            if agenda.waiting.len() == before {
                break;
            }
        }
        let waiting = self.recompare_waiting(agenda).await?;
        agenda.occupancy.reset(self.client);
        let (cycles, rest) = split_off_cycles(&mut agenda.occupancy, waiting);
        agenda.waiting = rest;
        agenda.waiting.extend(Box::pin(self.swap_slots(cycles)).await);
        let waiting = self.recompare_waiting(agenda).await?;
        self.write_or_queue_bookings(agenda, waiting).await;

        let waiting = self.recompare_waiting(agenda).await?;
        agenda.occupancy.reset(self.client);
        let mut encaixes = Vec::new();
        for item in waiting {
            match self.blocking_error(&agenda.occupancy, &item) {
                Some(error) => self.ledger.count_error(Tally::Booking, item.position, error),
                None => {
                    agenda.occupancy.occupy(&item);
                    encaixes.push(item);
                }
            }
        }
        // Unless encaixes are allowed, bookings remain here only if the node does not compare items. That node then refuses them.
        let overlap = if self.client.options.allows_encaixes { OverlapPolicy::Encaixe } else { OverlapPolicy::Refuse };
        self.write_bookings(encaixes, overlap).await;
        Ok(())
    }

    /// Takes the waiting bookings, and compares them again. Reports those that staff have changed meanwhile.
    async fn recompare_waiting(&mut self, agenda: &mut AgendaState) -> PhaseResult<Vec<BookingItem>> {
        let waiting = std::mem::take(&mut agenda.waiting);
        let findings = self.client.compare_items(waiting.iter().map(|item| item.query.clone()).collect()).await?;
        let mut still = Vec::new();
        for (item, finding) in waiting.into_iter().zip(findings) {
            if finding.is_changed_by_staff && !finding.is_same {
                let error = ItemError::conflict(Fault::ChangedByStaff, &finding.id);
                self.ledger.count_error(Tally::Booking, item.position, error);
            } else {
                still.push(BookingItem { finding, ..item });
            }
        }
        Ok(still)
    }

    /// Why a booking cannot be written, not even as an *encaixe*.
    fn blocking_error(&self, occupancy: &SlotOccupancy, item: &BookingItem) -> Option<ItemError> {
        let about = |fault, holder: &v1::Holder| ItemError::conflict(fault, &holder.id);
        let is_ours = |holder: &v1::Holder| {
            let is_in_files = Id::from_wire(&holder.id).is_ok_and(|id| self.assigned_ids.is_claimed(id));
            holder.is_of_source && (is_in_files || self.client.options.source.is_some())
        };
        let blocking = || occupancy.blocking_bookings(item);
        if let Some(holder) = blocking().find(|holder| holder.resource() == ResourceKind::Patient) {
            return Some(about(Fault::PatientOverlap, holder));
        }
        if occupancy.is_occupied(&item.wire_booking().patient_id, &item.slot()) {
            return Some(Fault::PatientOverlap.into());
        }
        if let Some(holder) = blocking().find(|holder| !is_ours(holder)) {
            return Some(about(Fault::SlotTaken, holder));
        }
        if self.client.options.allows_encaixes {
            return None;
        }
        Some(blocking().next().map_or(Fault::Overlap.into(), |holder| about(Fault::Overlap, holder)))
    }
}

/// Separates the moves that are blocked only by other such moves, and assigns them their slots.
fn split_off_cycles(occupancy: &mut SlotOccupancy, waiting: Vec<BookingItem>) -> (Vec<BookingItem>, Vec<BookingItem>) {
    let mut targets = SlotOccupancy::default();
    let mut moving = HashSet::new();
    for item in waiting.iter().filter(|item| item.finding.exists && item.finding.slot != Some(item.slot())) {
        if !occupancy.collides_with_import(item) && !targets.collides_with_import(item) {
            targets.occupy(item);
            moving.insert(item.finding.id.clone());
        }
    }
    loop {
        let is_stuck = |item: &&BookingItem| {
            moving.contains(&item.finding.id)
                && occupancy.blocking_bookings(item).any(|holder| !moving.contains(&holder.id))
        };
        let stuck: Vec<&BookingItem> = waiting.iter().filter(is_stuck).collect();
        if stuck.is_empty() {
            break;
        }
        for item in stuck {
            moving.remove(&item.finding.id);
        }
    }
    let (cycles, rest): (Vec<_>, Vec<_>) = waiting.into_iter().partition(|item| moving.contains(&item.finding.id));
    cycles.iter().for_each(|item| occupancy.occupy(item));
    (cycles, rest)
}
