//! Detects a peer whose log conflicts with our committed entries. openraft assumes that they match and may panic, so we
//! check first.

use std::collections::BTreeMap;

use plantao_node_store::storage::log::RaftLog;
use plantao_node_store::storage::wal::EntryId;

/// Whether one of these entries of another node conflicts with an entry that is committed here, up to `committed`.
/// Purged entries cannot be compared, except the last one.
pub(crate) async fn conflicts_with_committed(
    log: &RaftLog,
    committed: Option<EntryId>,
    ids: impl Iterator<Item = EntryId>,
) -> bool {
    let Some(committed) = committed else { return false };
    let mut earlier = Vec::new();
    for id in ids.filter(|id| *id != committed) {
        // Within one log, leader ids never decrease as the index grows, and each index has one entry.
        if id.index == committed.index || (id.index > committed.index) != (id > committed) {
            return true;
        }
        if id.index < committed.index {
            earlier.push(id);
        }
    }
    let indexes = || earlier.iter().map(|id| id.index);
    let (Some(first), Some(last)) = (indexes().min(), indexes().max()) else { return false };
    if !reaches_commit_index(log, committed) {
        return false;
    }
    let purged = log.state().purged;
    let Ok(entries) = log.read(first..last.saturating_add(1), None).await else { return false };
    let ours = entries.iter().map(|entry| entry.id).chain(purged);
    let ours: BTreeMap<u64, EntryId> = ours.map(|id| (id.index, id)).collect();
    earlier.iter().any(|id| ours.get(&id.index).is_some_and(|ours| ours != id))
}

/// Whether the log reaches the index of `committed`. During a snapshot install it may end earlier, with uncommitted entries.
fn reaches_commit_index(log: &RaftLog, committed: EntryId) -> bool {
    let state = log.state();
    state.last.max(state.purged).is_some_and(|end| end.index >= committed.index)
}

/// Returns the id of the entry at `index`, if the log still has it and reaches `committed`.
pub(crate) async fn entry_id_at_index(log: &RaftLog, committed: EntryId, index: u64) -> Option<EntryId> {
    if !reaches_commit_index(log, committed) {
        return None;
    }
    let state = log.state();
    if let Some(end) = [state.last, state.purged].into_iter().flatten().find(|end| end.index == index) {
        return Some(end);
    }
    let entries = log.read(index..index.saturating_add(1), None).await.ok()?;
    entries.first().map(|entry| entry.id).filter(|id| id.index == index)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use bytes::Bytes;
    use plantao_node_store::storage::wal::{LogEntry, testing};

    fn id(term: u64, node: u64, index: u64) -> EntryId {
        EntryId { term, node, index }
    }

    #[tokio::test]
    async fn conflicts_with_committed_entries_are_detected() {
        let directory = tempfile::tempdir().unwrap();
        let wal = testing::create(directory.path());
        let ids = (0..10).map(|index| id(1, 1, index)).chain((10..15).map(|index| id(2, 2, index)));
        let entries = ids.map(|id| LogEntry { id, payload: Bytes::from_static(b"x") }).collect();
        wal.append(entries, |_| ()).await.unwrap();
        let log = RaftLog::from(wal);
        let committed = Some(id(2, 2, 12));
        for (places, expected, why) in [
            (vec![id(1, 1, 3), id(2, 2, 10), id(2, 2, 12)], false, "the same"),
            (vec![id(2, 2, 12), id(3, 1, 13)], false, "what is not committed may be replaced"),
            (vec![id(1, 1, 3), id(1, 2, 4)], true, "another leader of the same term"),
            (vec![id(3, 1, 12)], true, "a later leader in the last place"),
            (vec![id(1, 1, 12)], true, "an earlier leader in the last place"),
            (vec![id(3, 1, 5)], true, "a later leader further back"),
            (vec![id(1, 1, 20)], true, "an earlier leader further on"),
            (vec![], false, "nothing"),
        ] {
            assert_eq!(conflicts_with_committed(&log, committed, places.into_iter()).await, expected, "{why}");
        }
        let after_snapshot = Some(id(4, 1, 30));
        let places = [id(1, 1, 3), id(3, 1, 12)].into_iter();
        assert!(!conflicts_with_committed(&log, after_snapshot, places).await, "what the log has was never committed");
        assert!(!conflicts_with_committed(&log, None, [id(9, 9, 0)].into_iter()).await);
        for (index, expected) in [(0, Some(id(1, 1, 0))), (14, Some(id(2, 2, 14))), (15, None)] {
            assert_eq!(entry_id_at_index(&log, id(2, 2, 14), index).await, expected);
        }
    }
}
