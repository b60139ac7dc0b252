//! Estimates how long a computer's backups take to reach a second site.
//!
//! The answering node may not know the limits of the link that they cross. So the pace of the last files counts too, and an
//! estimate that the first waiting file has long outlasted is not given.

use plantao_node_rules::clinic::images::ChunkHolders;
use plantao_node_rules::rows::PartId;
use plantao_node_rules::security::computers::{self, ComputerRow};
use plantao_node_rules::{ClusterTime, View, ViewFault, rows};

/// The copy rate is measured over this number of recent files.
const RECENT_FILES: u64 = 32;
/// With fewer bytes, the rate would measure the nodes' polling interval instead of the link.
const PACE_BYTES_MIN: u64 = 1 << 20;
/// A node looks for new files every few seconds.
const SLACK_MS: u64 = 15_000;

/// The rate at which the last files were copied.
#[derive(Clone, Copy, Default, Debug)]
struct CopyRate {
    bytes: u64,
    /// The time in which at least one of those files was waiting.
    busy_ms: u64,
}

/// `by_links_ms` is this node's estimate from its links.
pub(crate) fn copy_time_left_ms(
    view: &dyn View,
    computer: &ComputerRow,
    waiting_bytes: u64,
    by_links_ms: Option<u64>,
    now: ClusterTime,
) -> Result<Option<u64>, ViewFault> {
    let Some(first) = computers::files_awaiting_copy(view, &ChunkHolders::read(view)?, computer.id, 1)?.pop() else {
        return Ok(None);
    };
    let (mut pace, mut since) = (CopyRate::default(), ClusterTime::default());
    let from = first.number.saturating_sub(RECENT_FILES);
    let recent = computers::rows::file_arrivals(view, computer.id, from, RECENT_FILES as usize + 1)?;
    for file in recent.iter().filter(|file| file.number <= first.number) {
        let Some(row) = computers::rows::backup_file(view, computer.id, file.file)? else { continue };
        since = since.max(row.stored_at);
        let receipts = rows::receipts(view, PartId { upload: file.upload, part: 0 })?;
        let copied_at = receipts.iter().map(|(_, receipt)| receipt.at).filter(|at| *at > row.stored_at).min();
        if let Some(copied_at) = copied_at.filter(|_| file.number < first.number) {
            pace = CopyRate { bytes: pace.bytes + row.bytes, busy_ms: pace.busy_ms + millis_between(since, copied_at) };
            since = since.max(copied_at);
        }
    }
    Ok(estimate_time_left_ms(waiting_bytes, pace, by_links_ms, millis_between(since, now)))
}

fn millis_between(earlier: ClusterTime, later: ClusterTime) -> u64 {
    u64::try_from(later.millis().saturating_sub(earlier.millis())).unwrap_or(0)
}

fn estimate_time_left_ms(waiting_bytes: u64, pace: CopyRate, by_links_ms: Option<u64>, waited_ms: u64) -> Option<u64> {
    let by_pace = (pace.bytes >= PACE_BYTES_MIN).then(|| waiting_bytes.saturating_mul(pace.busy_ms) / pace.bytes);
    by_pace.max(by_links_ms).filter(|ms| waited_ms <= ms.saturating_mul(2).saturating_add(SLACK_MS))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn estimate_uses_slower_of_copy_rate_and_link_rate_unless_stalled() {
        let (slow, unknown) = (CopyRate { bytes: 16 << 20, busy_ms: 128_000 }, CopyRate { bytes: 500, busy_ms: 2_000 });
        assert_eq!(estimate_time_left_ms(32 << 20, slow, Some(1_000), 0), Some(256_000));
        assert_eq!(estimate_time_left_ms(32 << 20, slow, Some(900_000), 0), Some(900_000));
        assert_eq!(estimate_time_left_ms(32 << 20, unknown, Some(1_000), 5_000), Some(1_000));
        assert_eq!(estimate_time_left_ms(32 << 20, unknown, Some(1_000), 60_000), None);
        assert_eq!(estimate_time_left_ms(32 << 20, unknown, None, 0), None);
    }
}
