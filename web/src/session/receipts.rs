//! Receipts of recent changes to the agenda, with the steps that undo them. The agenda shows a receipt as one line.
//!
//! Receipts live in this process, and an address names only a random id. So no link can make the page confirm a change that
//! did not happen. A receipt names no patient: the agenda takes the name from the booking's card.

use axum::body::Bytes;
use plantao_client::Id;
use plantao_proto::public::v1;
use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// A receipt expires after this time. Later, a change can be undone from the booking's history.
const LIFETIME: Duration = Duration::from_secs(15 * 60);
/// The limit on all receipts, steps and blocks together, which amounts to a few megabytes.
const ITEMS_MAX: usize = 10_000;

#[derive(Default)]
pub(crate) struct Receipt {
    /// "Agendado"
    pub(crate) action: &'static str,
    /// The booking whose patient the line names; empty for none.
    pub(crate) booking: Bytes,
    /// "terça, 22 de dezembro, 11:00–11:30"
    pub(crate) detail: String,
    /// The part of the change that was not done, or is left to do.
    pub(crate) caveat: String,
    pub(crate) undo: Option<Undo>,
    /// The change is saved only in this unit.
    pub(crate) is_provisional: bool,
}

pub(crate) enum Undo {
    Bookings(Vec<UndoStep>),
    RemoveBlocks(Vec<v1::Block>),
    AddBlocks(Vec<v1::Block>),
    /// Restores the day to this time, after the person has read the plan.
    Day {
        at_ms: i64,
    },
}

/// Restores a booking from the version that the person saw to an earlier version.
pub(crate) struct UndoStep {
    pub(crate) booking: Bytes,
    pub(crate) seen_version: u32,
    pub(crate) target_version: u32,
}

impl UndoStep {
    /// The target version that undoes the booking itself, by cancelling it.
    pub(crate) const BEFORE_CREATION: u32 = 0;
}

struct StoredReceipt {
    id: Id,
    person: Bytes,
    since: Instant,
    receipt: Arc<Receipt>,
}

/// The stored receipts, oldest first.
#[derive(Default)]
pub(crate) struct Receipts {
    queue: Mutex<VecDeque<StoredReceipt>>,
}

impl Receipts {
    pub(crate) fn add(&self, id: Id, person: Bytes, receipt: Receipt) {
        let mut all = self.lock_unexpired();
        all.push_back(StoredReceipt { id, person, since: Instant::now(), receipt: Arc::new(receipt) });
        let mut items: usize = all.iter().map(|kept| kept.receipt.item_count()).sum();
        while items > ITEMS_MAX
            && let Some(oldest) = all.pop_front()
        {
            items -= oldest.receipt.item_count();
        }
    }

    /// Returns a receipt only to the person who made the change.
    pub(crate) fn get(&self, id: Id, person: &[u8]) -> Option<Arc<Receipt>> {
        let all = self.lock_unexpired();
        all.iter().find(|kept| kept.id == id && kept.person == person).map(|kept| Arc::clone(&kept.receipt))
    }

    fn lock_unexpired(&self) -> MutexGuard<'_, VecDeque<StoredReceipt>> {
        let mut all = self.queue.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|kept| kept.since.elapsed() < LIFETIME);
        all
    }
}

impl Undo {
    /// Whether the undo only cancels, which can be provisional. Any other undo is a restore or a block, and needs a majority.
    pub(crate) fn only_cancels(&self) -> bool {
        matches!(self, Self::Bookings(steps) if steps.iter().all(|step| step.target_version == UndoStep::BEFORE_CREATION))
    }
}

impl Receipt {
    fn item_count(&self) -> usize {
        1 + match &self.undo {
            Some(Undo::Bookings(steps)) => steps.len(),
            Some(Undo::RemoveBlocks(blocks) | Undo::AddBlocks(blocks)) => blocks.len(),
            Some(Undo::Day { .. }) | None => 0,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn receipt_is_private_to_its_author_and_the_oldest_is_evicted() {
        let (receipts, julia) = (Receipts::default(), Bytes::from_static(b"julia"));
        let ids = [1, 2, 3].map(|byte| Id::from_bytes([byte; 16]));
        for id in ids {
            let undo = Some(Undo::AddBlocks(vec![v1::Block::default(); ITEMS_MAX / 3]));
            receipts.add(id, julia.clone(), Receipt { undo, ..Receipt::default() });
        }
        assert_eq!(ids.map(|id| receipts.get(id, &julia).is_some()), [false, true, true]);
        assert!(receipts.get(ids[2], b"eduardo").is_none());
    }
}
