//! Reads the entries of a log that may be damaged, or that was copied during a write. No node ever votes with such a log.

use super::damage_report::read_record_effects;
use super::engine::RecordEffect;
use super::{EntryId, LogEntry, PayloadCipher, SyncedPosition};
use std::collections::BTreeMap;
use std::io;
use std::path::Path;

/// The entries that can be recovered from a log, from a given index on.
#[derive(Default)]
pub struct SalvagedLog {
    /// The intact entries, by index.
    pub entries: BTreeMap<u64, LogEntry>,
    /// Entries below this index were committed.
    pub committed_end: u64,
    /// The node had entries below this index.
    pub end: u64,
}

impl SalvagedLog {
    /// Reads every file of the log, and keeps the entries from `from` on. Blocking.
    ///
    /// # Errors
    /// The files cannot be read.
    pub fn read(
        directory: &Path,
        position: Option<SyncedPosition>,
        from: u64,
        cipher: &dyn PayloadCipher,
    ) -> io::Result<Self> {
        let mut log = Self::default();
        let index_after = |id: Option<EntryId>| id.map_or(0, |id| id.index.saturating_add(1));
        read_record_effects(directory, cipher, &mut |effect| match effect {
            RecordEffect::Append { first, end, entries } => {
                log.truncate_from(first.index);
                let wanted = entries.into_iter().flatten().filter(|entry| entry.id.index >= from);
                log.entries.extend(wanted.map(|entry| (entry.id.index, entry)));
                log.end = end;
            }
            RecordEffect::TruncateAfter(last_kept) => log.truncate_from(index_after(last_kept)),
            RecordEffect::PurgeUpTo(id) | RecordEffect::Commit(id) => {
                log.committed_end = log.committed_end.max(index_after(Some(id)))
            }
            RecordEffect::Checkpoint { purged, .. } => log.committed_end = log.committed_end.max(index_after(purged)),
            RecordEffect::Nothing => {}
        })?;
        log.end = log.end.max(index_after(position.and_then(|position| position.last)));
        Ok(log)
    }

    fn truncate_from(&mut self, end: u64) {
        self.entries.split_off(&end);
        self.end = end;
    }
}
