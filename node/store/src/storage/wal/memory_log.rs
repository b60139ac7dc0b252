//! The readers' view of the log: its state, and the recent entries in plaintext. It runs ahead of the disk: an entry is readable
//! as soon as it is queued. No I/O happens here.
//!
//! ```text
//!   purged │ on disk only │ cached (recent, or not yet synced) │
//!          └──────────────┴────────────────────────────────────┘ last
//! ```
//!
//! openraft expects to read an entry as soon as `append` has returned, even before its sync.

use std::collections::VecDeque;
use std::ops::Range;

use super::{EntryId, LogEntry, StoredVote, WalError, WalState};

/// The overhead of a cached entry: its slot in the queue, and the payload's reference count.
const ENTRY_BYTES: usize = 96;

fn memory_cost(entry: &LogEntry) -> usize {
    entry.payload.len() + ENTRY_BYTES
}

#[derive(Debug, Default)]
pub(super) struct MemoryLog {
    pub(super) state: WalState,
    /// The index of the first entry: the one after the purged entry, or the first that was appended to an empty log.
    first_index: u64,
    /// A suffix of the log. Empty if the last entry is only on disk.
    cache: VecDeque<LogEntry>,
    cache_bytes: usize,
    cache_bytes_max: usize,
    /// Entries below this index are synced, as of the last truncation.
    synced_end: u64,
    /// Each truncation raises this count. A sync that began before a truncation proves nothing about the entries that replaced
    /// the truncated ones.
    pub(super) truncation_count: u64,
}

/// Where a reader finds the requested entries.
pub(super) enum ReadPlan {
    /// The log has no entries in the range.
    Nothing,
    /// These entries are in memory. More of the range may follow them.
    Cached(Vec<LogEntry>),
    /// The entries are on disk. The plan is valid only until the next truncation.
    OnDisk { range: Range<u64>, truncation_count: u64 },
}

impl MemoryLog {
    pub(super) fn new(state: WalState, cache_bytes_max: usize) -> Self {
        let first_index = state.purged.map_or(0, |id| id.index.saturating_add(1));
        Self { state, first_index, cache_bytes_max, synced_end: state.next_index(), ..Self::default() }
    }

    /// Appends all of `entries` or none.
    pub(super) fn append(&mut self, entries: &[LogEntry]) -> Result<(), WalError> {
        let mut last = self.state.last;
        for LogEntry { id, .. } in entries {
            // An empty log may start at any index, because a node that received a snapshot continues after it.
            let expected = last.map_or(id.index, |last| last.index.saturating_add(1));
            if id.index != expected || Some(*id) <= last {
                return Err(WalError::OutOfOrder { expected, found: id.index });
            }
            last = Some(*id);
        }
        if let (None, Some(entry)) = (self.state.last, entries.first()) {
            self.first_index = entry.id.index;
        }
        self.state.last = last;
        self.cache_bytes += entries.iter().map(memory_cost).sum::<usize>();
        self.cache.extend(entries.iter().cloned());
        self.evict_synced_entries();
        Ok(())
    }

    pub(super) fn truncate_after(&mut self, last_kept: Option<EntryId>) {
        if self.state.last <= last_kept {
            return;
        }
        let end = last_kept.map_or(0, |id| id.index.saturating_add(1));
        while let Some(entry) = self.cache.pop_back_if(|entry| entry.id.index >= end) {
            self.cache_bytes -= memory_cost(&entry);
        }
        self.state.last = last_kept.max(self.state.purged);
        self.synced_end = self.synced_end.min(end);
        self.truncation_count += 1;
    }

    pub(super) fn purge(&mut self, upto: EntryId) {
        while let Some(entry) = self.cache.pop_front_if(|entry| entry.id.index <= upto.index) {
            self.cache_bytes -= memory_cost(&entry);
        }
        self.state.purged = self.state.purged.max(Some(upto));
        self.state.last = self.state.last.max(Some(upto));
        self.first_index = self.first_index.max(upto.index.saturating_add(1));
    }

    pub(super) fn save_vote(&mut self, vote: StoredVote) -> Result<(), WalError> {
        if Some(vote) < self.state.vote {
            return Err(WalError::VoteGoesBack);
        }
        self.state.vote = Some(vote);
        Ok(())
    }

    pub(super) fn save_committed(&mut self, committed: Option<EntryId>) {
        self.state.committed = self.state.committed.max(committed);
    }

    /// Records that the entries below `end` are synced, unless the log was truncated after they were queued.
    pub(super) fn mark_synced(&mut self, truncation_count: u64, end: u64) {
        if truncation_count == self.truncation_count {
            self.synced_end = self.synced_end.max(end);
        }
        self.evict_synced_entries();
    }

    /// Plans the read of the longest prefix of `range` that has one source. From memory it takes up to `bytes_max`, but at least
    /// one entry.
    pub(super) fn plan_read(&self, range: &Range<u64>, bytes_max: usize) -> ReadPlan {
        let start = range.start.max(self.first_index);
        let end = range.end.min(self.state.next_index());
        if start >= end {
            return ReadPlan::Nothing;
        }
        let cached_from = self.cache.front().map_or(end, |entry| entry.id.index);
        if start < cached_from {
            return ReadPlan::OnDisk { range: start..end.min(cached_from), truncation_count: self.truncation_count };
        }
        let mut bytes = 0;
        let mut entries = Vec::new();
        let skipped = usize::try_from(start - cached_from).unwrap_or(usize::MAX);
        for entry in self.cache.iter().skip(skipped).take_while(|entry| entry.id.index < end) {
            bytes += entry.payload.len();
            if bytes > bytes_max && !entries.is_empty() {
                break;
            }
            entries.push(entry.clone());
        }
        ReadPlan::Cached(entries)
    }

    fn evict_synced_entries(&mut self) {
        while self.cache_bytes > self.cache_bytes_max
            && let Some(entry) = self.cache.pop_front_if(|entry| entry.id.index < self.synced_end)
        {
            self.cache_bytes -= memory_cost(&entry);
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn entries(term: u64, range: Range<u64>) -> Vec<LogEntry> {
        let payload = bytes::Bytes::from_static(b"payload");
        range.map(|index| LogEntry { id: EntryId { term, node: 1, index }, payload: payload.clone() }).collect()
    }

    /// The sync of truncated entries must not let their replacements be evicted, because the disk still has the old entries.
    #[test]
    fn a_sync_from_before_a_truncation_does_not_cover_later_entries() {
        let mut image = MemoryLog::new(WalState::default(), 0);
        image.append(&entries(1, 0..10)).unwrap();
        let truncation_count = image.truncation_count;
        image.truncate_after(Some(EntryId { term: 1, node: 1, index: 4 }));
        image.append(&entries(2, 5..10)).unwrap();
        image.mark_synced(truncation_count, 10);
        assert!(matches!(image.plan_read(&(5..10), usize::MAX), ReadPlan::Cached(found) if found == entries(2, 5..10)));
        image.mark_synced(image.truncation_count, 10);
        assert!(matches!(image.plan_read(&(5..10), usize::MAX), ReadPlan::OnDisk { .. }));
    }
}
