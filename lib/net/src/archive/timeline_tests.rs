//! Tests which timeline a restore chooses, for current heads and for early heads that state only an incarnation.

use super::*;
use std::ops::RangeInclusive;

/// A series of node `node` with the key `key`: a snapshot, and then an entry each millisecond from `from_ms` on.
fn series(node: u64, key: u8, incarnation: u32, lineage: &[Fork], at: RangeInclusive<u64>, from_ms: i64) -> Catalog {
    let signer = ArchiveSigner::from_seed(&[key; 32]);
    let grant = ArchiveWritePermit {
        cluster: "rede".to_owned(),
        cluster_id: crate::id::Id::from_bytes([1; 16]),
        cluster_key: signer.public_key(),
        recipient: [0; 32],
        node,
        node_key: signer.public_key(),
    };
    let file = |(last, time_ms)| match last == *at.start() {
        true => FileName { kind: FileKind::Snapshot, first: 0, last, time_ms, part: 0 },
        false => FileName { kind: FileKind::Log, first: last, last, time_ms, part: 0 },
    };
    let files: Vec<FileName> = at.clone().zip(from_ms..).map(file).collect();
    let (grant, lineage, until_ms) = (grant.sign(&signer), lineage.to_vec(), files.last().unwrap().time_ms);
    let head = ArchiveHead {
        grant,
        recovery_slot: Vec::new(),
        incarnation,
        lineage,
        images: 0,
        sequence: 1,
        until_ms,
        former_keys: Vec::new(),
        erased: Vec::new(),
    };
    Catalog::sign(head, files.into_iter().map(|name| (name, [0; 32])).collect(), &signer)
}

fn fork(incarnation: u32, index: u64, at_ms: i64) -> Fork {
    Fork {
        timeline: TimelineId::derive_from(&at_ms.to_be_bytes()),
        incarnation,
        index,
        at_ms,
        parent_last_index: Some(index),
    }
}

/// The time of the last change of each branch.
fn branch_end_times(catalogs: &[&Catalog]) -> Vec<i64> {
    let timelines = Timelines::from_catalogs(catalogs.iter().copied().cloned());
    timelines.restorable_branches().iter().map(|one| one.last_change_ms()).collect()
}

#[test]
fn restored_timeline_replaces_its_parent_unless_the_parent_got_new_entries() {
    let (first, longer) = (series(1, 1, 1, &[], 1..=10, 1), series(2, 2, 1, &[], 5..=11, 5));
    let child = series(1, 3, 2, &[fork(2, 10, 100)], 12..=15, 100);
    let sibling = series(1, 4, 2, &[fork(2, 10, 200)], 12..=15, 200);
    let grandchild = series(1, 5, 3, &[fork(2, 10, 100), fork(3, 15, 300)], 17..=18, 300);
    assert_eq!(branch_end_times(&[&first, &longer]), [11]);
    assert_eq!(branch_end_times(&[&first, &child]), [103]);
    assert_eq!(branch_end_times(&[&first, &grandchild]), [301]);
    assert_eq!(branch_end_times(&[&first, &child, &grandchild]), [301]);
    assert_eq!(branch_end_times(&[&longer, &child]), [103, 11]);
    for (known, expected) in [(Some(10), &[103][..]), (Some(9), &[103, 10]), (None, &[103])] {
        let earlier = series(1, 3, 2, &[Fork { parent_last_index: known, ..fork(2, 5, 100) }], 7..=10, 100);
        assert_eq!(branch_end_times(&[&first, &earlier]), expected, "restored to entry 5, knowing {known:?}");
    }
    assert_eq!(branch_end_times(&[&first, &child, &sibling]), [203, 103]);
    assert_eq!(branch_end_times(&[&child, &sibling, &grandchild]), [301, 203]);
}

#[test]
fn series_of_older_programs_are_one_timeline_unless_they_contradict_each_other() {
    let (first, went_on) = (series(1, 1, 1, &[], 1..=10, 1), series(1, 1, 1, &[], 1..=150, 1));
    let (restored, joined) = (series(1, 3, 2, &[], 12..=20, 100), series(4, 4, 2, &[], 18..=30, 106));
    assert_eq!(branch_end_times(&[&first, &restored, &joined]), [118]);
    assert_eq!(branch_end_times(&[&went_on, &restored]), [108, 150], "the real network outlived a rehearsal");
    assert_eq!(branch_end_times(&[&restored, &series(1, 5, 2, &[], 40..=41, 200)]), [201, 108], "two nodes 1");
    assert_eq!(branch_end_times(&[&restored, &series(4, 5, 2, &[], 15..=16, 200)]), [201, 108], "entry 15 twice");
    assert_eq!(branch_end_times(&[&restored, &series(4, 4, 2, &[fork(2, 10, 100)], 18..=30, 106)]), [118], "upgraded");
}

#[test]
fn branch_includes_periods_of_its_ancestors_and_reports_gaps() {
    let lineage = [fork(2, 10, 100)];
    let (early, late) = (series(1, 3, 2, &lineage, 12..=15, 100), series(4, 4, 2, &lineage, 30..=31, 200));
    let reach = |parent: Catalog| {
        let timelines = Timelines::from_catalogs([parent, early.clone(), late.clone()]);
        let chosen = timelines.choose(Some(&lineage[0].timeline.to_string()[..6])).unwrap();
        let periods: Vec<_> = timelines.periods(chosen).iter().map(|one| (one.from_ms, one.to_ms)).collect();
        (periods, timelines.gaps(chosen).iter().map(|gap| (gap.from_ms, gap.to_ms)).collect::<Vec<_>>())
    };
    assert_eq!(reach(series(1, 1, 1, &[], 1..=10, 1)), (vec![(1, 10), (100, 103), (200, 201)], vec![(103, 200)]));
    assert_eq!(reach(series(1, 1, 1, &[], 1..=7, 1)).1, [(7, 100), (103, 200)]);
    assert_eq!(reach(series(1, 1, 1, &[], 1..=300, 1)).0[0], (1, 100), "the parent's later life is another branch");
}

#[tokio::test]
async fn new_timeline_prunes_nothing_of_its_parent_for_thirty_days() {
    let directory = tempfile::tempdir().unwrap();
    let (location, now_ms) =
        (ArchiveLocation::open_private(directory.path()).unwrap(), crate::time::unix_ms(std::time::SystemTime::now()));
    let expired = format!("{}/grant.txt", series(1, 1, 1, &[], 1..=9, 0).head.series_folder());
    location.write(&expired, "x".into()).await.unwrap();
    let began_ms = now_ms + 20 * DAY_MS;
    let restored = series(1, 2, 2, &[fork(2, 9, began_ms)], 9..=12, began_ms);
    for (days, is_kept) in [(29, true), (31, false)] {
        let copy = ArchiveCopy::open(location.clone(), RecheckDepth::Names).await.unwrap();
        copy.prune(&restored, began_ms + days * DAY_MS).await.unwrap();
        assert_eq!(location.read(&expired).await.unwrap().is_some(), is_kept, "after {days} days");
    }
}
