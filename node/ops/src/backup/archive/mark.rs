//! The file `archive.mark` lies beside the archive, so that it outlasts a deletion of that folder. It holds two numbers in text.

use plantao_node_base::work::blocking;
use plantao_node_store::storage::fs::{read_bounded, write_durably};
use std::path::Path;

const MARK_FILE: &str = "archive.mark";
const BYTES_MAX: u64 = 64;

#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub(super) struct ArchiveMark {
    /// The last head's number. A new archive continues from it, because a backup copy rejects a lower number as a rollback.
    pub(super) sequence: u64,
    /// When the node last found that files were deleted; 0 if it never did.
    pub(super) lost_at_ms: i64,
}

impl ArchiveMark {
    /// A node that has never written a head has no mark.
    pub(super) async fn read(data_dir: &Path) -> Self {
        let file = data_dir.join(MARK_FILE);
        let read = move || {
            let text = String::from_utf8(read_bounded(&file, BYTES_MAX).ok()?).ok()?;
            let (sequence, lost_at_ms) = text.trim().split_once(' ')?;
            Some(Self { sequence: sequence.parse().ok()?, lost_at_ms: lost_at_ms.parse().ok()? })
        };
        blocking(read).await.ok().flatten().unwrap_or_default()
    }

    /// Writes the mark. A failure must not stop the archive, and the next head repeats the write.
    pub(super) async fn write(self, data_dir: &Path) {
        let file = data_dir.join(MARK_FILE);
        let text = format!("{} {}\n", self.sequence, self.lost_at_ms);
        drop(blocking(move || write_durably(&file, text.as_bytes())).await);
    }
}
