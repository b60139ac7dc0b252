//! The audit trail's hash chain: appending an entry, and verifying that no entry is missing or changed.

use super::rows::{self, AuditHead, AuditPosition};
use super::run::{RUN_ENTRIES_MAX, RunWithDigests, entry_digest};
use crate::base::planted::{Bug, planted};
use crate::base::view::{Changes, View};
use crate::model::audit_entry::AuditEntry;
use crate::model::level::{LEVEL_6, level};
use crate::model::row::{ViewResult, put, put_marker};
use plantao_text::text;

/// Returns the audit trail's digest after log entry `index`, which `view` must have applied. `None` if the entries around that
/// index do not chain, so that a missing row is never mistaken for another timeline.
///
/// # Errors
/// The rows cannot be read.
pub fn chain_digest_at(view: &dyn View, index: u64) -> ViewResult<Option<[u8; 32]>> {
    let head = rows::audit_head(view)?;
    if head.index <= index {
        return Ok(Some(head.digest));
    }
    let next = AuditPosition { index: index + 1, ordinal: 0 };
    let before = rows::newest_audit_entries(view, Some(next), 1)?.pop().map(|(_, entry)| entry_digest(&entry));
    let after = rows::audit_entries(view, rows::AuditStart::Index(next.index), u64::MAX, 1)?.pop();
    Ok(before.filter(|digest| after.is_some_and(|(_, entry)| entry.previous == *digest)))
}

/// The first inconsistency in an audit trail.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ChainFault {
    /// An entry is missing, or there is one too many.
    #[error("{}", text!("rule-chain-sequence", expected, found))]
    Sequence { expected: u64, found: u64 },
    /// This entry's `previous` does not match: either the preceding entry or this one was changed.
    #[error("entry {sequence} of the audit trail does not follow from the one before")]
    Broken { sequence: u64 },
}

/// Checks that `entries` follow the entry with `sequence` and `digest` (0 and zeros at the start of the trail) without a gap or a
/// change. Returns the last entry's sequence and digest, to continue with or to compare with the trail's head.
///
/// # Errors
/// Reports the first entry that breaks the chain.
pub fn verify_chain<'a>(
    entries: impl IntoIterator<Item = &'a AuditEntry>,
    sequence: u64,
    digest: [u8; 32],
) -> Result<(u64, [u8; 32]), ChainFault> {
    entries.into_iter().try_fold((sequence, digest), |(sequence, digest), entry| {
        let expected = sequence.saturating_add(1);
        if entry.sequence != expected {
            return Err(ChainFault::Sequence { expected, found: entry.sequence });
        }
        if entry.previous != digest {
            return Err(ChainFault::Broken { sequence: expected });
        }
        Ok((expected, entry_digest(entry)))
    })
}

/// Collects the audit entries of the log entry that is being applied.
#[derive(Clone)]
pub(crate) struct AuditAppender {
    head: AuditHead,
    index: u64,
    entries: Vec<AuditEntry>,
    /// Holds the digest of each element of `entries`.
    digests: Vec<[u8; 32]>,
}

impl AuditAppender {
    pub(crate) fn new(head: AuditHead, index: u64) -> Self {
        Self { head, index, entries: Vec::new(), digests: Vec::new() }
    }

    pub(crate) fn head(&mut self) -> &mut AuditHead {
        &mut self.head
    }

    /// Appends an entry, and fills in its sequence, log index and previous digest.
    pub(crate) fn append_entry(&mut self, changes: &mut Changes, mut entry: AuditEntry) {
        // The count fits, because one command reports a limited number of reads.
        let ordinal = u16::try_from(self.entries.len()).unwrap_or(u16::MAX);
        let position = AuditPosition { index: self.index, ordinal };
        entry.sequence = self.head.sequence.saturating_add(1);
        entry.index = self.index;
        entry.previous = self.head.digest;
        let is_64th = entry.sequence.is_multiple_of(64);
        if planted(Bug::AuditChainBroken) && is_64th {
            entry.previous = [0; 32];
        }
        self.head.sequence = entry.sequence;
        self.head.digest = entry_digest(&entry);
        self.head.index = self.index;
        if planted(Bug::AuditRowMissing) && is_64th {
            return;
        }
        if let Some(patient) = entry.patient {
            put_marker(changes, rows::audit_by_patient_key(patient, position));
        }
        if let crate::model::audit_entry::Object::Agenda { unit, days, .. } = entry.object {
            put_marker(changes, rows::opened_agenda_row_key(unit, days.start, position));
        }
        self.entries.push(entry);
        self.digests.push(self.head.digest);
    }

    /// Writes the entries and the head, and returns the entries. `view` must show the rows from before this log entry.
    pub(crate) fn finish(self, view: &dyn View, changes: &mut Changes) -> ViewResult<Vec<AuditEntry>> {
        let is_shared = self.entries.len() > 1 && level(view)? >= LEVEL_6;
        let run_length = if is_shared { usize::from(RUN_ENTRIES_MAX) } else { 1 };
        let runs = self.entries.chunks(run_length).zip(self.digests.chunks(run_length));
        for (ordinal, (entries, digests)) in (0..=u16::MAX).step_by(run_length).zip(runs) {
            let run = RunWithDigests { entries, digests };
            put(changes, rows::audit_row_key(AuditPosition { index: self.index, ordinal }), &run);
        }
        put(changes, rows::audit_head_row_key(), &self.head);
        Ok(self.entries)
    }
}
