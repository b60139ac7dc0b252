//! Schedules which chunks of a disk a backup rereads. The disk records when each quarter of its chunks was last read.
//!
//! A run deletes the record before its first write, and writes it again only if no damage remains. So the run after a failed or
//! interrupted run reads everything.

use super::Error;
use super::location::ArchiveLocation;
use serde::{Deserialize, Serialize};

pub(super) const SCHEDULE_FILE: &str = "reads.json";
const QUARTERS: u8 = 4;

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct BackupQuarterReadTime {
    quarter: u8,
    read_ms: i64,
}

/// The quarters, with the next one to read first. The order decides and not the times, so a wrong clock skips no quarter.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct RereadSchedule([BackupQuarterReadTime; QUARTERS as usize]);

impl RereadSchedule {
    /// The record of a run that reads everything.
    pub(super) fn all_read_at(read_ms: i64) -> Self {
        Self([0, 1, 2, 3].map(|quarter| BackupQuarterReadTime { quarter, read_ms }))
    }

    pub(super) async fn read_from(location: &ArchiveLocation) -> Result<Option<Self>, Error> {
        Ok(location.read_with_checksum(SCHEDULE_FILE).await?.and_then(|bytes| serde_json::from_slice(&bytes).ok()))
    }

    pub(super) async fn save(self, location: &ArchiveLocation) -> Result<(), Error> {
        location.write_with_checksum(SCHEDULE_FILE, format!("{}\n", serde_json::json!(self)).into()).await.map(drop)
    }

    /// The last byte of a chunk's id selects its quarter, so that each quarter has a part of every folder.
    pub(super) fn is_due(&self, chunk: &[u8; 32]) -> bool {
        chunk[31] % QUARTERS == self.0[0].quarter
    }

    /// The record once the quarter that is due has been read.
    pub(super) fn after_due_quarter_read(mut self, read_ms: i64) -> Self {
        self.0[0].read_ms = read_ms;
        self.0.rotate_left(1);
        self
    }

    pub(super) fn oldest_read_ms(&self) -> i64 {
        self.0[0].read_ms
    }
}

/// How to check the files that a copy already has.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RecheckDepth {
    /// Checks only names and lengths. A run on a disk still reads all row files and a quarter of the chunks.
    Names,
    /// Reads every file, and copies damaged files again.
    Content,
}
