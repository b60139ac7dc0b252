//! Reads the entries of a log that may be damaged, or that was copied during a write. No node ever votes with such a log.

use super::survey::{Step, read_steps};
use super::{EntryId, LogEntry, PayloadSeal, SyncedPosition};
use std::collections::BTreeMap;
use std::io;
use std::path::Path;

/// The entries that can be recovered from a log, from a given index on.
#[derive(Default)]
pub struct Salvage {
    /// The intact entries, by index.
    pub entries: BTreeMap<u64, LogEntry>,
    /// Entries below this index were committed.
    pub committed_end: u64,
    /// The node had entries below this index.
    pub end: u64,
}

impl Salvage {
    /// Reads every file of the log, and keeps the entries from `from` on. Blocking.
    ///
    /// # Errors
    /// The files cannot be read.
    pub fn of(directory: &Path, mark: Option<SyncedPosition>, from: u64, seal: &dyn PayloadSeal) -> io::Result<Self> {
        let mut log = Self::default();
        let after = |id: Option<EntryId>| id.map_or(0, |id| id.index.saturating_add(1));
        read_steps(directory, seal, &mut |step| match step {
            Step::Append { first, end, entries } => {
                log.cut(first.index);
                log.entries.extend(
                    entries
                        .into_iter()
                        .flatten()
                        .map(|entry| (entry.id.index, entry))
                        .filter(|(index, _)| *index >= from),
                );
                log.end = end;
            }
            Step::TruncateAfter(keep) => log.cut(after(keep)),
            Step::PurgeUpTo(id) | Step::Commit(id) => log.committed_end = log.committed_end.max(after(Some(id))),
            Step::Checkpoint { purged, .. } => log.committed_end = log.committed_end.max(after(purged)),
            Step::Nothing => {}
        })?;
        log.end = log.end.max(after(mark.and_then(|mark| mark.last)));
        Ok(log)
    }

    fn cut(&mut self, end: u64) {
        self.entries.split_off(&end);
        self.end = end;
    }
}
