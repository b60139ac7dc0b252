//! Decides which archive files may be deleted, and when a snapshot is worthwhile. The functions are pure.
//!
//! ```text
//!  S───log───S───log─┊─S───log───S───log───S──log──► time
//!  └ expired ┘base   ┊ next base  │         newest
//!                 cutoff          └ intermediate: only makes a restore faster
//! ```
//!
//! A large import causes a snapshot, to spare a restore its replay. So does an erasure, at most once a week, so that
//! the patient's rows expire with the older snapshot.

use plantao_net::archive::{DAY_MS, FileKind, FileName, KEPT_DAYS_MIN, restorable_periods};
use std::collections::{BTreeMap, BTreeSet};

/// A restore replays this many bytes of log entries within seconds.
const QUICK_REPLAY_BYTES: u64 = 64 << 20;

/// A bucket locks a file for 30 days at least, so the newest snapshot is always locked.
pub(super) const SNAPSHOT_EVERY_DAYS: u32 = 28;
/// Erasures cause at most one snapshot per this interval on average, and no erasure waits longer for its snapshot.
const ERASURE_WAIT_MS_MAX: i64 = 7 * DAY_MS;

/// Files with their lengths.
pub(super) type FileSizes = BTreeMap<FileName, u64>;

/// The retention limits from the settings.
#[derive(Clone, Copy, Debug)]
pub(super) struct RetentionPolicy {
    pub(super) days: u32,
    pub(super) bytes_max: u64,
}

/// Returns the time from which history is kept. Only days on which something was archived count, so a clock that jumps ahead by a
/// year costs one day.
pub(super) fn retention_cutoff_ms(files: &FileSizes, days: u32, now_ms: i64) -> i64 {
    let active: BTreeSet<i64> = files.keys().map(|name| name.time_ms.div_euclid(DAY_MS)).collect();
    let by_activity = active.iter().rev().nth(days as usize).map_or(i64::MIN, |day| day * DAY_MS);
    by_activity.min(now_ms - i64::from(days) * DAY_MS)
}

/// Whether the newest snapshot is too old, or is from before this node's last purge. An erased patient's rows leave the archive
/// only when a later snapshot has become its base.
pub(super) fn is_snapshot_due(files: &FileSizes, now_ms: i64, purged_ms: Option<i64>) -> bool {
    let mut snapshots = files.keys().rev().filter(|name| name.kind == FileKind::Snapshot);
    let Some(newest) = snapshots.next() else { return true };
    let is_old_enough = now_ms - newest.time_ms >= ERASURE_WAIT_MS_MAX
        || snapshots
            .find(|name| name.last < newest.last)
            .is_none_or(|before| now_ms - before.time_ms >= 2 * ERASURE_WAIT_MS_MAX);
    now_ms - newest.time_ms >= i64::from(SNAPSHOT_EVERY_DAYS) * DAY_MS
        || (purged_ms > Some(newest.time_ms) && is_old_enough)
}

/// Whether a new snapshot would shorten a restore a lot, as after a large import. While the import runs, each snapshot would be
/// outdated at once, so `fresh_bytes`, the amount that the last run added, must be small.
pub(super) fn is_snapshot_worthwhile(files: &FileSizes, fresh_bytes: u64) -> bool {
    let Some(snapshot) = files.keys().rfind(|name| name.kind == FileKind::Snapshot) else { return false };
    let bytes = |kind, from| -> u64 {
        files.iter().filter(|(name, _)| name.kind == kind && name.last >= from).map(|(_, bytes)| bytes).sum()
    };
    let replayed = bytes(FileKind::Log, snapshot.last + 1);
    replayed > QUICK_REPLAY_BYTES.max(bytes(FileKind::Snapshot, snapshot.last) / 4) && fresh_bytes < replayed / 256
}

/// Returns the files that the policy keeps.
pub(super) fn files_to_keep(files: &FileSizes, policy: RetentionPolicy, now_ms: i64) -> FileSizes {
    let is_too_large = |kept: &FileSizes| kept.values().sum::<u64>() > policy.bytes_max;
    let mut kept = files.clone();
    drop_expired_files(&mut kept, retention_cutoff_ms(files, policy.days, now_ms));
    for index in intermediate_snapshots(&kept) {
        if is_too_large(&kept) {
            kept.retain(|name, _| (name.kind, name.last) != (FileKind::Snapshot, index));
        }
    }
    if is_too_large(&kept) {
        drop_expired_files(&mut kept, retention_cutoff_ms(files, KEPT_DAYS_MIN, now_ms));
    }
    kept
}

/// Removes the files before the base, which is the newest snapshot that is older than the cutoff.
fn drop_expired_files(files: &mut FileSizes, cutoff_ms: i64) {
    let base = files.keys().rfind(|name| name.kind == FileKind::Snapshot && name.time_ms <= cutoff_ms);
    let Some(base) = base.map(|name| name.last) else { return };
    files.retain(|name, _| match name.kind {
        FileKind::Snapshot => name.last >= base,
        FileKind::Log => name.last > base,
        FileKind::Keys | FileKind::Revoked => true,
    });
}

/// Returns the snapshots that are not needed to rebuild any second. The second oldest is not among them: it is the next base, and
/// without a next base the oldest entries would never expire.
fn intermediate_snapshots(files: &FileSizes) -> Vec<u64> {
    let mut all: BTreeSet<u64> =
        files.keys().filter(|name| name.kind == FileKind::Snapshot).map(|name| name.last).collect();
    all.pop_last();
    let periods = restorable_periods(files.keys(), i64::MIN);
    all.into_iter().skip(2).filter(|index| periods.iter().all(|period| period.first != *index)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    fn add_file(files: &mut FileSizes, kind: FileKind, day: u64) {
        let (first, bytes) = if kind == FileKind::Snapshot { (0, 100) } else { (day, 1) };
        files.insert(FileName { kind, first, last: day, time_ms: day as i64 * DAY_MS, part: 0 }, bytes);
    }

    /// The naive model: a day can be rebuilt from its snapshot, or from its entry and the day before.
    fn can_rebuild_day(files: &FileSizes, day: u64) -> bool {
        let has = |kind| files.keys().any(|name| (name.kind, name.last) == (kind, day));
        has(FileKind::Snapshot) || has(FileKind::Log) && can_rebuild_day(files, day - 1)
    }

    #[test]
    fn snapshot_is_due_every_four_weeks_and_within_a_week_of_an_erasure() {
        let days_with = |erasures: &[u64]| {
            let mut files = FileSizes::new();
            for day in 1..=60 {
                let purged_ms = erasures.iter().rfind(|erased| **erased <= day).map(|day| *day as i64 * DAY_MS);
                if is_snapshot_due(&files, day as i64 * DAY_MS, purged_ms) {
                    add_file(&mut files, FileKind::Snapshot, day);
                }
            }
            Vec::from_iter(files.keys().map(|name| name.last))
        };
        assert_eq!(days_with(&[]), [1, 29, 57]);
        assert_eq!(days_with(&[31]), [1, 29, 31, 59]);
        assert_eq!(days_with(&Vec::from_iter(2..=30)), [1, 2, 9, 16, 23, 30, 58]);
    }

    #[test]
    fn a_snapshot_is_worthwhile_once_a_large_import_has_ended() {
        let is_worthwhile = |snapshot_mib: u64, log_mib: u64, fresh_mib: u64| {
            let name = |kind, first, last| FileName { kind, first, last, time_ms: 0, part: 0 };
            let files = FileSizes::from([
                (name(FileKind::Log, 1, 5), u64::from(u32::MAX)),
                (name(FileKind::Snapshot, 0, 5), snapshot_mib << 20),
                (name(FileKind::Log, 6, 9), log_mib << 20),
            ]);
            is_snapshot_worthwhile(&files, fresh_mib << 20)
        };
        assert!(is_worthwhile(1, 600, 0) && is_worthwhile(2_000, 600, 1));
        assert!(!is_worthwhile(1, 600, 30), "the import still runs");
        assert!(!is_worthwhile(1, 60, 0) && !is_worthwhile(3_000, 600, 0), "the entries are few");
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 40, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn retention_keeps_thirty_days_under_any_size_limit(
            bytes_max in 0..900_u64,
            days in 30..45_u32,
            period in prop::sample::select(vec![7, u64::from(SNAPSHOT_EVERY_DAYS)]),
            gaps in prop::collection::btree_set(2..150_u64, 0..4),
        ) {
            let mut files = FileSizes::new();
            for today in 1..150 {
                let is_new_period = today == 1 || gaps.contains(&today);
                if !is_new_period {
                    add_file(&mut files, FileKind::Log, today);
                }
                if is_new_period || today % period == 0 {
                    add_file(&mut files, FileKind::Snapshot, today);
                }
                files = files_to_keep(&files, RetentionPolicy { days, bytes_max }, today as i64 * DAY_MS);
                prop_assert!((today.saturating_sub(30).max(1)..=today).all(|day| can_rebuild_day(&files, day)), "day {today}");
                prop_assert!(files.keys().all(|name| name.last + 2 * u64::from(days) + period >= today), "day {today}");
                prop_assert!(files.values().sum::<u64>() <= bytes_max || intermediate_snapshots(&files).is_empty());
            }
        }
    }

    #[test]
    fn a_clock_jump_of_ten_years_removes_no_recent_history() {
        let mut files = FileSizes::new();
        for day in (1..=29).chain([3650]) {
            add_file(&mut files, FileKind::Snapshot, day);
        }
        assert_eq!(files_to_keep(&files, RetentionPolicy { days: 30, bytes_max: u64::MAX }, 3650 * DAY_MS), files);
    }
}
