//! Rows of the audit trail and of the nodes' journals.
//!
//! ```text
//! 70 log index u64 | ordinal u16                 AuditRun: the entries from this ordinal on
//! 71 patient[16] | index u64 | ordinal u16       marker
//! 72                                             AuditHead
//! 73 node u64 | journal[16]                      u64: last sequence
//! 74 unit[16] | start[8] | index | ordinal       marker: an opened agenda
//! ```

use super::run::{AuditRun, RUN_ENTRIES_MAX};
use crate::base::id::{JournalId, NodeId, PatientId, RequestId, UnitId};
use crate::base::time::ClusterTime;
use crate::base::view::{Order, View, ViewFault};
use crate::clinic::scan::row_readers;
use crate::model::audit_entry::AuditEntry;
use crate::model::row::{KeyRange, PAGE_ROWS_MAX, ViewResult, decode, key, prefix, prefix_of, row_keys};
use minicbor::{Decode, Encode};

/// The end of the audit trail. Other state that changes with every log entry shares this row, to save a write.
#[derive(Clone, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AuditHead {
    /// Sequence of the last entry; 0 if there is none.
    #[n(0)]
    pub sequence: u64,
    /// The digest of the last entry; zeros if there is none.
    #[n(1)]
    #[cbor(with = "minicbor::bytes")]
    pub digest: [u8; 32],
    /// Log index of the last entry.
    #[n(2)]
    pub index: u64,
    /// The latest time at which a log entry was applied. Cluster time never goes back past it.
    #[n(3)]
    pub last_time: Option<ClusterTime>,
    /// With `purged_request`, the purge cursor: all stored outcomes up to this position in the expiry index are deleted.
    #[n(4)]
    pub purged_time: Option<ClusterTime>,
    /// The request id of the purge cursor.
    #[n(5)]
    pub purged_request: Option<RequestId>,
}

row_keys! {
    pub fn audit_head_row_key() = AUDIT_HEAD;
    /// Key of a journal's last sequence.
    pub fn journal_row_key(node: NodeId, journal: JournalId) = JOURNAL;
}

row_readers! {
    /// Returns the audit trail's head, or the default for an empty trail.
    pub fn audit_head() -> AuditHead = audit_head_row_key, unwrap_or_default;
    /// Returns the sequence of the journal's last read that reached the audit trail, or 0 if none has.
    pub fn last_journal_sequence(node: NodeId, journal: JournalId) -> u64 = journal_row_key, unwrap_or_default;
}

/// The position of an entry in the audit trail.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct AuditPosition {
    /// The index of the log entry that caused the audit entry.
    pub index: u64,
    /// The position among the audit entries of that log entry, from 0.
    pub ordinal: u16,
}

/// Key of the row whose first audit entry is at `position`.
pub fn audit_row_key(position: AuditPosition) -> Vec<u8> {
    key(prefix::AUDIT, &[&position.index.to_be_bytes(), &position.ordinal.to_be_bytes()])
}

/// Key of an audit entry's row in the index by patient.
pub fn audit_by_patient_key(patient: PatientId, position: AuditPosition) -> Vec<u8> {
    key(prefix::AUDIT_BY_PATIENT, &[patient.as_bytes(), &position.index.to_be_bytes(), &position.ordinal.to_be_bytes()])
}

pub(super) fn position_of_key(key: &[u8]) -> ViewResult<AuditPosition> {
    let fault = || ViewFault::Row { prefix: prefix_of(key) };
    let (rest, ordinal) = key.split_last_chunk::<2>().ok_or_else(fault)?;
    let index = rest.last_chunk::<8>().ok_or_else(fault)?;
    Ok(AuditPosition { index: u64::from_be_bytes(*index), ordinal: u16::from_be_bytes(*ordinal) })
}

pub(super) fn opened_agenda_row_key(unit: UnitId, start: ClusterTime, position: AuditPosition) -> Vec<u8> {
    let AuditPosition { index, ordinal } = position;
    key(prefix::AUDIT_BY_DAY, &[unit.as_bytes(), &start.to_key(), &index.to_be_bytes(), &ordinal.to_be_bytes()])
}

/// Where a page of the audit trail begins.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum AuditStart {
    /// At the first entry of this log index or a later one.
    Index(u64),
    /// After an entry that was read.
    After(AuditPosition),
}

/// The most rows that one scan fetches. Each row may hold many entries.
const RUNS_READ_MAX: usize = 128;

type PositionedEntry = (AuditPosition, AuditEntry);
type AuditPage = ViewResult<Vec<PositionedEntry>>;

impl AuditPosition {
    /// Returns the earliest position at which the row that holds this entry can start.
    const fn run_start(self) -> Self {
        Self { ordinal: self.ordinal - self.ordinal % RUN_ENTRIES_MAX, ..self }
    }
}

fn decode_run(key: &[u8], value: &[u8]) -> AuditPage {
    let first = position_of_key(key)?;
    let AuditRun(entries) = decode(key, value)?;
    Ok((first.ordinal..=u16::MAX).map(|ordinal| AuditPosition { ordinal, ..first }).zip(entries).collect())
}

/// Returns the entries in `range` whose position passes `is_wanted`, at most `limit` (and [`PAGE_ROWS_MAX`]).
fn scan_entries(
    view: &dyn View,
    mut range: KeyRange,
    order: Order,
    limit: usize,
    is_wanted: &dyn Fn(AuditPosition) -> bool,
) -> AuditPage {
    let limit = limit.min(PAGE_ROWS_MAX);
    let mut matches = Vec::new();
    while matches.len() < limit {
        let rows_max = (limit - matches.len()).min(RUNS_READ_MAX);
        let rows = view.range(&range.from, &range.to, order, rows_max)?;
        let is_last_page = rows.len() < rows_max;
        for (key, value) in rows {
            if matches.len() >= limit {
                break;
            }
            let mut entries = decode_run(&key, &value)?;
            if order == Order::Descending {
                entries.reverse();
            }
            matches.extend(entries.into_iter().filter(|(position, _)| is_wanted(*position)));
            range = range.after_in_order(key, order);
        }
        if is_last_page {
            break;
        }
    }
    matches.truncate(limit);
    Ok(matches)
}

/// Returns the entries from `first` on whose log index is below `index_end`.
fn entries_from(view: &dyn View, first: AuditPosition, index_end: u64, limit: usize) -> AuditPage {
    let end = AuditPosition { index: index_end, ordinal: 0 };
    let range = KeyRange { from: audit_row_key(first.run_start()), to: audit_row_key(end) };
    scan_entries(view, range, Order::Ascending, limit, &|position| position >= first)
}

/// Loads the entry that an index key points to. The key ends with the entry's position.
fn indexed_entry(view: &dyn View, mark: &[u8]) -> ViewResult<PositionedEntry> {
    let wanted = position_of_key(mark)?;
    let entry = run_containing(view, wanted)?.into_iter().find(|(position, _)| *position == wanted);
    entry.ok_or(ViewFault::Row { prefix: prefix_of(mark) })
}

/// Returns all entries of the row that contains the position `wanted`.
pub(super) fn run_containing(view: &dyn View, wanted: AuditPosition) -> AuditPage {
    for key in [wanted, wanted.run_start()].map(audit_row_key) {
        let run = view.get(&key)?.map(|value| decode_run(&key, &value)).transpose()?.unwrap_or_default();
        if run.iter().any(|(position, _)| *position == wanted) {
            return Ok(run);
        }
    }
    Err(ViewFault::Row { prefix: prefix::AUDIT.byte() })
}

/// Returns the audit trail in order, at most `limit` entries (and [`PAGE_ROWS_MAX`]) of log indexes below `index_end`.
pub fn audit_entries(view: &dyn View, from: AuditStart, index_end: u64, limit: usize) -> AuditPage {
    let first = match from {
        AuditStart::Index(index) => AuditPosition { index, ordinal: 0 },
        AuditStart::After(AuditPosition { index, ordinal }) => match ordinal.checked_add(1) {
            Some(ordinal) => AuditPosition { index, ordinal },
            None => AuditPosition { index: index.saturating_add(1), ordinal: 0 },
        },
    };
    entries_from(view, first, index_end, limit)
}

/// Returns the last audit entries, newest first, before `before` if given, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn newest_audit_entries(view: &dyn View, before: Option<AuditPosition>, limit: usize) -> AuditPage {
    let range = KeyRange::of_kind(prefix::AUDIT).before_cursor(before.map(audit_row_key));
    scan_entries(view, range, Order::Descending, limit, &|position| before.is_none_or(|before| position < before))
}

/// Returns the position of the first entry with at least this sequence, or `None` past the end. Sequence and log index grow
/// together, so this is a binary search over log indexes: about two reads per doubling of the log.
pub fn position_of_sequence(view: &dyn View, sequence: u64) -> ViewResult<Option<AuditPosition>> {
    let head = audit_head(view)?;
    if sequence > head.sequence {
        return Ok(None);
    }
    // Invariant: the first entry at or after `low` may be too early, but the first at or after `high` is not.
    let mut low = 0;
    let mut high = head.index;
    while low < high {
        let middle = low + (high - low) / 2;
        // If the last entry up to `middle` is too early, so are all entries before it.
        let last = newest_audit_entries(view, Some(AuditPosition { index: middle + 1, ordinal: 0 }), 1)?;
        let is_too_early = last.first().is_none_or(|(_, entry)| entry.sequence < sequence);
        if is_too_early { low = middle + 1 } else { high = middle }
    }
    // The entries of one log index have consecutive sequences.
    let first = audit_entries(view, AuditStart::Index(low), u64::MAX, 1)?;
    Ok(first.first().map(|(position, entry)| {
        let ordinal = u16::try_from(sequence.saturating_sub(entry.sequence)).unwrap_or(u16::MAX);
        AuditPosition { index: position.index, ordinal }
    }))
}

/// Returns the audit trail from a sequence on, at most `limit` entries (and [`PAGE_ROWS_MAX`]).
pub fn audit_from_sequence(view: &dyn View, sequence: u64, limit: usize) -> AuditPage {
    let Some(position) = position_of_sequence(view, sequence)? else { return Ok(Vec::new()) };
    entries_from(view, position, u64::MAX, limit)
}

/// Entries about one patient in order, after `after`, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn audit_of_patient(view: &dyn View, patient: PatientId, after: Option<AuditPosition>, limit: usize) -> AuditPage {
    let cursor = after.map(|after| audit_by_patient_key(patient, after));
    let range = KeyRange::of_owner(prefix::AUDIT_BY_PATIENT, patient).after_cursor(cursor);
    range.page(view, Order::Ascending, limit)?.iter().map(|(mark, _)| indexed_entry(view, mark)).collect()
}

/// Like [`audit_of_patient`], but newest first, and starting before `before`.
pub(crate) fn latest_audit_of_patient(
    view: &dyn View,
    patient: PatientId,
    before: Option<AuditPosition>,
    limit: usize,
) -> AuditPage {
    let cursor = before.map(|before| audit_by_patient_key(patient, before));
    let range = KeyRange::of_owner(prefix::AUDIT_BY_PATIENT, patient).before_cursor(cursor);
    range.page(view, Order::Descending, limit)?.iter().map(|(mark, _)| indexed_entry(view, mark)).collect()
}

/// Returns a log index below which no change has a time of `since` or later. The search relies on changes being ordered by time.
/// It skips reads, because a node may report them days later.
pub fn log_index_at_time(view: &dyn View, since: ClusterTime) -> ViewResult<u64> {
    /// After skipping this many log entries of reads, the search settles for an earlier index.
    const SKIPPED_READS_MAX: usize = 5_000;
    let mut low = 0;
    let mut high = audit_head(view)?.index.saturating_add(1);
    while low < high {
        let middle = low + (high - low) / 2;
        let (mut next, mut is_earlier) = (middle, false);
        for _ in 0..SKIPPED_READS_MAX {
            let Some((position, entry)) = audit_entries(view, AuditStart::Index(next), high, 1)?.pop() else { break };
            next = position.index.saturating_add(1);
            if entry.action != crate::model::audit_entry::Action::Read {
                is_earlier = entry.at < since;
                break;
            }
        }
        (low, high) = if is_earlier { (next, high) } else { (low, middle) };
    }
    Ok(low)
}
