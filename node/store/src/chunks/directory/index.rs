//! The in-memory index of the chunks on this node, with one sorted list per partition. The node fills it from the
//! directory at a start and updates it with every put, removal and check. The files are authoritative: an operation
//! that finds a file that differs from the index corrects the index.
//!
//! ```text
//! entry = chunk id 32 | bytes u32 | checked, seconds since 1970 u32 | put, seconds since the start u32      44 bytes
//! ```
//! A hundred thousand chunks (100 GB) take 4.4 MB.

use crate::chunks::set_digest::{ChunkSetDigest, PARTITIONS, partition_of};
use parking_lot::{Mutex, MutexGuard};
use plantao_node_types::{ChunkId, ClusterTime};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// Whole seconds since 1970, from 0 to the year 2106: precise enough for the age of a check.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct UnixSeconds(pub(super) u32);

impl UnixSeconds {
    pub(crate) fn from_cluster_time(time: ClusterTime) -> Self {
        Self(u32::try_from(time.millis().max(0) / 1000).unwrap_or(u32::MAX))
    }

    fn to_cluster_time(self) -> ClusterTime {
        ClusterTime::saturating_from_millis(i64::from(self.0) * 1000)
    }
}

/// A copy on this disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct StoredChunk {
    pub id: ChunkId,
    /// Size of the chunk's file.
    pub bytes: u32,
    /// When the copy was last verified against its id, by a scrub or by a put.
    pub checked_at: ClusterTime,
}

/// Totals over the copies of one partition, or of the whole directory.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct ChunkTotals {
    pub count: u64,
    pub bytes: u64,
    /// Digest of the set of chunk ids.
    pub digest: ChunkSetDigest,
    /// Time of the oldest check, or `None` if there are no copies.
    pub oldest_check: Option<ClusterTime>,
}

#[derive(Clone, Copy)]
pub(super) struct IndexEntry {
    pub(crate) id: ChunkId,
    pub(crate) bytes: u32,
    pub(super) checked_at: UnixSeconds,
    /// Time of the last put, in seconds since the store was opened. It is 0 for a copy that existed before.
    put_at_uptime: u32,
}

impl IndexEntry {
    fn to_stored_chunk(self) -> StoredChunk {
        StoredChunk { id: self.id, bytes: self.bytes, checked_at: self.checked_at.to_cluster_time() }
    }
}

#[derive(Default)]
struct Partition {
    entries: Vec<IndexEntry>,
    bytes: u64,
    digest: ChunkSetDigest,
    /// Whether the partition's check file is out of date.
    has_unsaved_checks: bool,
}

impl Partition {
    fn search_entry(&self, id: &ChunkId) -> Result<usize, usize> {
        self.entries.binary_search_by(|entry| entry.id.as_bytes().cmp(id.as_bytes()))
    }

    fn oldest_check(&self) -> Option<UnixSeconds> {
        self.entries.iter().map(|entry| entry.checked_at).min()
    }
}

pub(super) struct ChunkIndex {
    partitions: Box<[Mutex<Partition>]>,
    /// Grows whenever a copy leaves the index.
    removal_count: AtomicU64,
}

impl ChunkIndex {
    pub(crate) fn new() -> Self {
        Self { partitions: (0..PARTITIONS).map(|_| Mutex::default()).collect(), removal_count: AtomicU64::new(0) }
    }

    fn lock_partition(&self, number: u8) -> MutexGuard<'_, Partition> {
        self.partitions[usize::from(number)].lock()
    }

    fn lock_partition_of(&self, id: &ChunkId) -> MutexGuard<'_, Partition> {
        self.lock_partition(partition_of(id))
    }

    /// Replaces a partition's entries when the directory is opened. All `entries` must belong to that partition.
    pub(super) fn fill_partition(&self, number: u8, mut entries: Vec<(ChunkId, u32, UnixSeconds)>) {
        entries.sort_unstable_by(|(a, ..), (b, ..)| a.as_bytes().cmp(b.as_bytes()));
        entries.dedup_by(|(a, ..), (b, ..)| a == b);
        let mut partition = self.lock_partition(number);
        partition.digest = ChunkSetDigest::from_ids(entries.iter().map(|(id, _, _)| id));
        partition.bytes = entries.iter().map(|(_, bytes, _)| u64::from(*bytes)).sum();
        partition.entries = entries
            .into_iter()
            .map(|(id, bytes, checked_at)| IndexEntry { id, bytes, checked_at, put_at_uptime: 0 })
            .collect();
        partition.has_unsaved_checks = false;
    }

    /// Records that a put wrote or verified a copy, `put_at_uptime` seconds after the store was opened.
    pub(super) fn record_put(&self, id: ChunkId, bytes: u32, checked_at: UnixSeconds, put_at_uptime: u32) {
        let mut partition = self.lock_partition_of(&id);
        match partition.search_entry(&id) {
            Ok(position) => {
                let entry = &mut partition.entries[position];
                let previous = std::mem::replace(entry, IndexEntry { id, bytes, checked_at, put_at_uptime });
                partition.bytes = partition.bytes - u64::from(previous.bytes) + u64::from(bytes);
            }
            Err(position) => {
                partition.entries.insert(position, IndexEntry { id, bytes, checked_at, put_at_uptime });
                partition.bytes += u64::from(bytes);
                partition.digest.add_chunk(&id);
            }
        }
    }

    /// Records that a check found a copy good. Adds the copy if the index lacks it, as after an operator copied it in.
    pub(super) fn record_check(&self, id: ChunkId, bytes: u32, checked_at: UnixSeconds) {
        let mut partition = self.lock_partition_of(&id);
        partition.has_unsaved_checks = true;
        match partition.search_entry(&id) {
            Ok(position) => partition.entries[position].checked_at = checked_at,
            Err(_) => {
                drop(partition);
                self.record_put(id, bytes, checked_at, 0);
            }
        }
    }

    pub(super) fn remove_chunk(&self, id: &ChunkId) {
        let mut partition = self.lock_partition_of(id);
        if let Ok(position) = partition.search_entry(id) {
            let entry = partition.entries.remove(position);
            partition.bytes -= u64::from(entry.bytes);
            partition.digest.remove_chunk(id);
            partition.has_unsaved_checks = true;
            self.removal_count.fetch_add(1, Ordering::Relaxed);
        }
    }

    pub(super) fn removal_count(&self) -> u64 {
        self.removal_count.load(Ordering::Relaxed)
    }

    pub(super) fn clear(&self) {
        self.removal_count.fetch_add(1, Ordering::Relaxed);
        for number in 0..=u8::MAX {
            *self.lock_partition(number) = Partition::default();
        }
    }

    pub(crate) fn get(&self, id: &ChunkId) -> Option<StoredChunk> {
        let partition = self.lock_partition_of(id);
        partition.search_entry(id).ok().map(|position| partition.entries[position].to_stored_chunk())
    }

    /// Returns the time since the copy's last put, or else since the store was opened. `now` is in seconds since the opening.
    pub(super) fn time_since_put(&self, id: &ChunkId, now: u32) -> Option<Duration> {
        let partition = self.lock_partition_of(id);
        let position = partition.search_entry(id).ok()?;
        Some(Duration::from_secs(u64::from(now.saturating_sub(partition.entries[position].put_at_uptime))))
    }

    /// Returns at most `limit` copies in the order of their ids, starting after `after`.
    pub(super) fn list_chunks(&self, after: Option<&ChunkId>, limit: usize) -> Vec<StoredChunk> {
        let mut page = Vec::with_capacity(limit.min(1024));
        for number in after.map_or(0, partition_of)..=u8::MAX {
            let partition = self.lock_partition(number);
            let is_listed = |entry: &IndexEntry| after.is_some_and(|after| entry.id.as_bytes() <= after.as_bytes());
            let rest = &partition.entries[partition.entries.partition_point(is_listed)..];
            page.extend(rest.iter().take(limit - page.len()).map(|entry| entry.to_stored_chunk()));
            if page.len() == limit {
                break;
            }
        }
        page
    }

    pub(super) fn ids_in_partition(&self, number: u8) -> Vec<ChunkId> {
        self.lock_partition(number).entries.iter().map(|entry| entry.id).collect()
    }

    pub(super) fn totals(&self, number: u8) -> ChunkTotals {
        let partition = self.lock_partition(number);
        let oldest_check = partition.oldest_check().map(UnixSeconds::to_cluster_time);
        let Partition { ref entries, bytes, digest, .. } = *partition;
        ChunkTotals { count: entries.len() as u64, bytes, digest, oldest_check }
    }

    pub(super) fn totals_of_all_partitions(&self) -> ChunkTotals {
        let mut total = ChunkTotals::default();
        for number in 0..=u8::MAX {
            let part = self.totals(number);
            total.count += part.count;
            total.bytes += part.bytes;
            total.oldest_check = total.oldest_check.into_iter().chain(part.oldest_check).min();
            total.digest.merge(part.digest);
        }
        total
    }

    /// Returns the partition with the oldest check, unless that check is later than `due`.
    pub(crate) fn most_overdue_partition(&self, due: UnixSeconds) -> Option<u8> {
        let checks = (0..=u8::MAX).filter_map(|number| Some((self.lock_partition(number).oldest_check()?, number)));
        checks.min().filter(|(oldest, _)| *oldest <= due).map(|(_, number)| number)
    }

    /// The copies of a partition whose last check is not after `due`, in the order of their ids.
    pub(super) fn overdue_chunks(&self, number: u8, due: UnixSeconds) -> Vec<ChunkId> {
        let partition = self.lock_partition(number);
        partition.entries.iter().filter(|entry| entry.checked_at <= due).map(|entry| entry.id).collect()
    }

    /// Returns a partition's check times if its check file is out of date, and marks them as saved.
    pub(super) fn take_unsaved_check_times(&self, number: u8) -> Option<Vec<(ChunkId, UnixSeconds)>> {
        let mut partition = self.lock_partition(number);
        if !std::mem::take(&mut partition.has_unsaved_checks) {
            return None;
        }
        Some(partition.entries.iter().map(|entry| (entry.id, entry.checked_at)).collect())
    }

    /// Marks the check file as out of date again, so that a failed write is retried.
    pub(super) fn mark_check_times_unsaved(&self, number: u8) {
        self.lock_partition(number).has_unsaved_checks = true;
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeMap;

    fn id(first: u8, last: u8) -> ChunkId {
        let mut bytes = [0; 32];
        (bytes[0], bytes[31]) = (first, last);
        ChunkId::from_bytes(bytes)
    }

    #[derive(Debug, Clone)]
    enum Operation {
        Put(ChunkId, u32),
        Check(ChunkId, u32),
        Forget(ChunkId),
    }

    fn steps() -> impl Strategy<Value = Vec<Operation>> {
        let any_id = (prop_oneof![Just(0), Just(7), Just(255)], 0..6_u8).prop_map(|(first, last)| id(first, last));
        let step = prop_oneof![
            (any_id.clone(), 1..2_000_u32).prop_map(|(id, bytes)| Operation::Put(id, bytes)),
            (any_id.clone(), 0..2_000_u32).prop_map(|(id, checked_at)| Operation::Check(id, checked_at)),
            any_id.prop_map(Operation::Forget),
        ];
        proptest::collection::vec(step, 0..80)
    }

    proptest! {
        /// Compares membership, order, pages of any size, sums and digests with a plain map.
        #[test]
        fn the_index_agrees_with_a_plain_map(steps in steps(), limit in 1..5_usize) {
            let held = ChunkIndex::new();
            let mut model: BTreeMap<[u8; 32], (u32, u32)> = BTreeMap::new();
            for step in steps {
                match step {
                    Operation::Put(id, bytes) => {
                        held.record_put(id, bytes, UnixSeconds(500), 3);
                        model.insert(*id.as_bytes(), (bytes, 500));
                    }
                    Operation::Check(id, checked_at) => {
                        held.record_check(id, 9, UnixSeconds(checked_at));
                        model.entry(*id.as_bytes()).or_insert((9, checked_at)).1 = checked_at;
                    }
                    Operation::Forget(id) => {
                        held.remove_chunk(&id);
                        model.remove(id.as_bytes());
                    }
                }
            }
            let ids: Vec<ChunkId> = model.keys().map(|bytes| ChunkId::from_bytes(*bytes)).collect();
            let total = held.totals_of_all_partitions();
            prop_assert_eq!(total.count, model.len() as u64);
            prop_assert_eq!(total.bytes, model.values().map(|(bytes, _)| u64::from(*bytes)).sum::<u64>());
            prop_assert_eq!(total.digest, ChunkSetDigest::from_ids(&ids));
            let oldest = model.values().map(|(_, checked_at)| UnixSeconds(*checked_at)).min();
            prop_assert_eq!(total.oldest_check, oldest.map(UnixSeconds::to_cluster_time));
            let (mut walked, mut after) = (Vec::new(), None);
            loop {
                let page = held.list_chunks(after.as_ref(), limit);
                prop_assert!(page.len() <= limit);
                let Some(last) = page.last() else { break };
                after = Some(last.id);
                walked.extend(page.iter().map(|chunk| chunk.id));
            }
            prop_assert!(walked == ids);
            for number in [0_u8, 7, 255, 9] {
                let part: Vec<ChunkId> = ids.iter().copied().filter(|id| partition_of(id) == number).collect();
                prop_assert_eq!(held.totals(number).digest, ChunkSetDigest::from_ids(&part));
            }
            if let Some(oldest) = oldest {
                let number = held.most_overdue_partition(oldest).unwrap();
                prop_assert!(!held.overdue_chunks(number, oldest).is_empty());
                prop_assert!(oldest.0 == 0 || held.most_overdue_partition(UnixSeconds(oldest.0 - 1)).is_none());
            }
        }
    }

    #[test]
    fn time_since_put_of_a_preexisting_chunk_counts_from_the_stores_opening() {
        let held = ChunkIndex::new();
        held.fill_partition(7, vec![(id(7, 2), 10, UnixSeconds(5)), (id(7, 1), 11, UnixSeconds(4))]);
        assert_eq!(held.time_since_put(&id(7, 1), 90), Some(Duration::from_secs(90)));
        held.record_put(id(7, 1), 11, UnixSeconds(4), 80);
        assert_eq!(held.time_since_put(&id(7, 1), 90), Some(Duration::from_secs(10)));
        assert_eq!(held.time_since_put(&id(7, 3), 90), None);
    }

    /// With 100,000 chunks, a status must take under a second and a proof under five. This test's limit is far lower.
    #[test]
    fn summarising_a_hundred_thousand_chunks_is_fast() {
        let held = ChunkIndex::new();
        for number in 0..100_000_u32 {
            let id = ChunkId::from_bytes(*blake3::hash(&number.to_le_bytes()).as_bytes());
            held.record_put(id, 1 << 20, UnixSeconds(number), 0);
        }
        // Take the fastest of many runs, because other load on the machine only adds time.
        let once = || {
            let started = std::time::Instant::now();
            let total = held.totals_of_all_partitions();
            assert_eq!((total.count, total.bytes), (100_000, 100_000 << 20));
            assert_eq!(total.oldest_check, Some(UnixSeconds(0).to_cluster_time()));
            assert!(held.most_overdue_partition(UnixSeconds(0)).is_some());
            started.elapsed()
        };
        let second = Duration::from_secs(1);
        assert!((0..30).any(|_| once() < second), "never within {second:?}");
    }
}
