//! Maps each entry to its record. A truncation in the middle of a record leaves the record unchanged, so a record may
//! hold entries that no longer count.
//!
//! ```text
//! record 7   [100 … 109]              100 … 104 count
//! record 8   the log ends with 104
//! record 9        [105 … 112]         all count
//! ```

use super::EntryId;
use std::collections::VecDeque;
use std::ops::Range;

/// The valid entries of one record: from its first entry up to the first entry of the next span, or to the end of the log.
#[derive(Clone, Copy, Debug)]
struct RecordSpan {
    first: EntryId,
    record: u64,
}

#[derive(Default, Debug)]
pub(super) struct RecordSpans {
    spans: VecDeque<RecordSpan>,
    /// The index after the last entry.
    end: u64,
}

impl RecordSpans {
    /// Records that `record` holds the entries from `first` up to, but not including, `end`.
    pub(super) fn add_record(&mut self, first: EntryId, end: u64, record: u64) {
        self.spans.push_back(RecordSpan { first, record });
        self.end = end;
    }

    /// Forgets the entries from `end` on.
    pub(super) fn truncate_from(&mut self, end: u64) {
        while self.spans.pop_back_if(|span| span.first.index >= end).is_some() {}
        self.end = end;
    }

    /// Whether an entry with this index may come next.
    pub(super) fn accepts_next_index(&self, index: u64) -> bool {
        self.spans.is_empty() || index == self.end
    }

    /// Returns the id of the entry at `index`, if the log holds it.
    pub(super) fn entry_id_at(&self, index: u64) -> Option<EntryId> {
        let span = self.spans.get(self.span_index(index)?)?;
        Some(EntryId { index, ..span.first })
    }

    fn span_index(&self, index: u64) -> Option<usize> {
        if index >= self.end {
            return None;
        }
        self.spans.partition_point(|span| span.first.index <= index).checked_sub(1)
    }

    /// Returns the records that hold entries of `from..to`: each record's number, its first entry, and the requested indexes in
    /// it.
    pub(super) fn records_in_range(&self, from: u64, to: u64) -> impl Iterator<Item = (u64, EntryId, Range<u64>)> {
        let begin = self.span_index(from).unwrap_or_default();
        let ends = self.spans.iter().skip(begin + 1).map(|next| next.first.index).chain([self.end]);
        let records = self.spans.iter().skip(begin).zip(ends);
        records
            .map(move |(span, end)| (span.record, span.first, span.first.index.max(from)..end.min(to)))
            .take_while(|(_, _, requested)| !requested.is_empty())
    }

    /// Drops the records that have no entry after `index`. Returns the last dropped record number and the last dropped entry.
    pub(super) fn purge_through(&mut self, index: u64) -> Option<(u64, EntryId)> {
        let first_kept = self.span_index(index.saturating_add(1))?;
        let RecordSpan { first, record } = *self.spans.get(first_kept)?;
        let last = self.entry_id_at(first.index.checked_sub(1)?)?;
        self.spans.drain(..first_kept);
        Some((record.checked_sub(1)?, last))
    }
}
