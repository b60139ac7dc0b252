#![allow(clippy::unwrap_used)]

use super::*;
use crate::images::maintenance::testing::{
    Rows, US, chunk, chunk_store, id_of_chunk, incarnation, patient, time_at, upload,
};
use plantao_node_rules::NodeId;
use plantao_node_rules::rows::{PartId, UploadState};

const DAY: Duration = Duration::from_secs(86_400);

fn own_store() -> ChunkDirectoryRef {
    ChunkDirectoryRef { node: US, incarnation: incarnation(1) }
}

#[test]
fn minimum_chunk_age_for_unlink_counts_from_the_previous_gc_epoch() {
    let start = Instant::now();
    let second = |n| start + Duration::from_secs(n);
    let mut last_seen = GcEpochLastSeen::default();
    assert_eq!(last_seen.last_instant_before_epoch(3), None, "nothing is known of the time before the start");
    last_seen.record_epoch(2, second(0));
    last_seen.record_epoch(2, second(10));
    last_seen.record_epoch(4, second(11));
    last_seen.record_epoch(5, second(20));
    assert_eq!(
        (last_seen.last_instant_before_epoch(2), last_seen.last_instant_before_epoch(3)),
        (None, Some(second(10)))
    );
    assert_eq!(
        (
            last_seen.last_instant_before_epoch(4),
            last_seen.last_instant_before_epoch(5),
            last_seen.last_instant_before_epoch(9)
        ),
        (Some(second(10)), Some(second(11)), Some(second(20)))
    );
    // A put at second 10 is 90 s ago at second 100; the epoch came between 10 and 11.
    assert_eq!(last_seen.put_age_min(4, second(100)), Duration::from_secs(92));
    assert_eq!(last_seen.put_age_min(2, second(100)), UPLOAD_TIME_MAX);
    assert_eq!(last_seen.put_age_min(4, second(100_000_000)), UPLOAD_TIME_MAX, "no receipt counts for so long");
    for epoch in 6..20_000 {
        last_seen.record_epoch(epoch, second(epoch));
    }
    assert_eq!(last_seen.epochs.len(), EPOCHS_MAX);
}

#[test]
fn a_tombstone_is_due_after_its_delay_and_only_for_directories_it_waits_for() {
    let mut rows = Rows::default();
    let other = ChunkDirectoryRef { node: US, incarnation: incarnation(9) };
    for (n, made, waiting) in [(1, 0, own_store()), (2, 86_400_000, own_store()), (3, 0, other)] {
        rows.add_tombstone(id_of_chunk(n), 1, made, None, waiting);
    }
    let due = |now| {
        let found = due_tombstones(&rows.view, own_store(), time_at(now), DAY).unwrap();
        found.into_iter().map(|(id, _)| id).collect::<Vec<_>>()
    };
    assert_eq!(due(86_399_999), []);
    assert_eq!(due(86_400_000), [id_of_chunk(1)]);
    assert_eq!(due(172_800_000).len(), 2);
}

/// Removes the preconditions of an unlink one at a time.
#[tokio::test]
async fn a_chunk_is_unlinked_only_if_every_precondition_holds() {
    let home = tempfile::tempdir().unwrap();
    let store = chunk_store(home.path());
    let (id, bytes) = chunk(1);
    store.directory().put(id, &bytes).unwrap();
    let mut good = Rows::default();
    good.add_tombstone(id, 5, 0, Some(patient(1)), own_store());
    let what = ChunkWithTombstoneEpoch { chunk: id, epoch: 5 };
    let try_with = async |rows: &Rows, quiet_min: Duration, is_led: bool| {
        let allows = unlink_guard(what, quiet_min, Arc::new(rows.view.clone()), move || is_led);
        store.remove(id, allows).await.unwrap()
    };
    assert_eq!(try_with(&good, Duration::ZERO, false).await, RemovalOutcome::Kept, "cut off from the leader");
    assert_eq!(try_with(&good, DAY, true).await, RemovalOutcome::Kept, "it was put a moment ago");
    let mut later = good.clone();
    later.add_tombstone(id, 6, 0, Some(patient(1)), own_store());
    assert_eq!(try_with(&later, Duration::ZERO, true).await, RemovalOutcome::Kept, "another tombstone");
    let mut open = good.clone();
    open.add_upload(upload(3), patient(1), UploadState::Open, &[US]);
    assert_eq!(try_with(&open, Duration::ZERO, true).await, RemovalOutcome::Kept, "the patient has an open upload");
    let mut used = good.clone();
    used.add_part(PartId { upload: upload(4), part: 0 }, &[id]);
    assert_eq!(try_with(&used, Duration::ZERO, true).await, RemovalOutcome::Kept, "a part names it");
    assert_eq!(try_with(&Rows::default(), Duration::ZERO, true).await, RemovalOutcome::Kept, "no tombstone");
    assert_eq!(try_with(&good, Duration::ZERO, true).await, RemovalOutcome::Removed { bytes: 200 });
}

#[test]
fn an_unreferenced_chunk_is_an_orphan_once_it_is_old_enough() {
    let home = tempfile::tempdir().unwrap();
    let store = chunk_store(home.path());
    let mut rows = Rows::default();
    for n in 1..=5 {
        let (id, bytes) = chunk(n);
        store.directory().put(id, &bytes).unwrap();
    }
    rows.add_image(1, 0, &[id_of_chunk(1)], None);
    rows.add_part(PartId { upload: upload(2), part: 0 }, &[id_of_chunk(2)]);
    // One tombstone waits for this directory. The other waits only for another node, because its chunk has since come back here.
    rows.add_tombstone(id_of_chunk(3), 4, 0, None, own_store());
    rows.add_tombstone(id_of_chunk(4), 4, 0, None, ChunkDirectoryRef { node: NodeId(2), incarnation: incarnation(2) });
    let left_over = |before| find_orphans(&rows.view, &store, own_store(), before).unwrap();
    assert!(left_over(time_at(0)).is_empty(), "an upload may still be under way");
    let mut expected = vec![
        ChunkWithTombstoneEpoch { chunk: id_of_chunk(4), epoch: 4 },
        ChunkWithTombstoneEpoch { chunk: id_of_chunk(5), epoch: 0 },
    ];
    expected.sort_by(|a, b| a.chunk.as_bytes().cmp(b.chunk.as_bytes()));
    assert_eq!(left_over(ClusterTime::MAX), expected);
}
