#![allow(clippy::unwrap_used)]

use super::*;
use crate::images::maintenance::testing::{Rows, US, chunk, chunk_store, id_of_chunk, incarnation, patient, upload};
use std::fs;

const LATER: i64 = i64::MAX >> 16;

fn cutoff(millis: i64) -> ClusterTime {
    ClusterTime::saturating_from_millis(millis)
}

fn upload_numbers(found: &[MissingPart]) -> Vec<u8> {
    found.iter().map(|part| part.of.upload.as_bytes()[0]).collect()
}

#[test]
fn parts_without_a_receipt_are_listed_for_repair_newest_first() {
    let mut rows = Rows::default();
    let ours = incarnation(7);
    rows.add_image(1, 100, &[id_of_chunk(1)], None);
    rows.add_image(2, 200, &[id_of_chunk(2)], Some(ours));
    // This receipt is from a directory that was lost.
    rows.add_image(3, 300, &[id_of_chunk(3)], Some(incarnation(6)));
    rows.add_image(4, 400, &[id_of_chunk(4)], None);
    let list = |before_ms, skip: &[u8], images| {
        let skip = skip.iter().map(|n| PartId { upload: upload(*n), part: 0 }).collect();
        upload_numbers(
            &parts_without_receipt(
                &rows.view,
                US,
                ours,
                cutoff(before_ms),
                &skip,
                MissingPartsBudget { images, backups: 9 },
            )
            .unwrap(),
        )
    };
    assert_eq!(list(LATER, &[], 9), [4, 3, 1]);
    assert_eq!(list(400, &[], 9), [3, 1], "what was committed just now is given by its sender");
    assert_eq!(list(LATER, &[3], 9), [4, 1]);
    assert_eq!(list(LATER, &[], 1), [4], "the newest has room first");
}

#[test]
fn a_vanished_chunk_counts_as_lost_only_if_it_has_a_receipt() {
    let home = tempfile::tempdir().unwrap();
    let store = chunk_store(home.path());
    let ours = incarnation(7);
    let mut rows = Rows::default();
    for n in 1..=4 {
        let (id, bytes) = chunk(n);
        let received = (n != 4).then_some(ours);
        rows.add_image(n, i64::from(n), &[id], received);
        if n < 3 {
            store.directory().put(id, &bytes).unwrap();
        }
    }
    let all = || -> Vec<ChunkId> {
        let lost_in = |partition| lost_chunks(&rows.view, store.directory(), US, ours, partition).unwrap();
        (0..=u8::MAX).flat_map(lost_in).map(|(id, _)| id).collect()
    };
    assert_eq!(all(), [id_of_chunk(3)], "the fourth has no receipt: its row says what it lacks");
    let name = id_of_chunk(1).to_string();
    fs::remove_file(home.path().join("chunks").join(&name[..2]).join(&name)).unwrap();
    let departures = store.directory().removal_count();
    store.directory().forget_vanished_files(id_of_chunk(1).as_bytes()[0]).unwrap();
    assert!(store.directory().removal_count() > departures, "the next comparison must not be left out");
    let mut expected = vec![id_of_chunk(1), id_of_chunk(3)];
    expected.sort_by(|a, b| a.as_bytes().cmp(b.as_bytes()));
    assert_eq!(all(), expected);
    assert!(should_hold_chunk(&rows.view, US, id_of_chunk(1)).unwrap());
    assert!(
        !should_hold_chunk(&rows.view, NodeId(2), id_of_chunk(1)).unwrap()
            && !should_hold_chunk(&rows.view, US, id_of_chunk(9)).unwrap()
    );
}

#[test]
fn chunk_sources_put_receipt_holders_first_and_omit_deleted_chunks() {
    let mut rows = Rows::default();
    rows.add_unit(1, "centro");
    rows.add_off_site(2, "cofre");
    rows.add_unit(3, "jardins");
    rows.add_unit(4, "centro");
    rows.add_unit(5, "moema");
    let id = id_of_chunk(1);
    let ask = |rows: &Rows| {
        candidate_holders(&rows.view, US, id)
            .unwrap()
            .map(|nodes| nodes.iter().map(|NodeId(id)| *id).collect::<Vec<_>>())
    };
    assert_eq!(ask(&rows), None, "nothing names it");
    rows.add_image(1, 100, &[id], None);
    assert_eq!(ask(&rows), Some(vec![4, 3, 5, 2]), "the same site, then units");
    let of = PartId { upload: upload(1), part: 0 };
    rows.add_receipt(of, NodeId(2), incarnation(2));
    rows.add_receipt(of, NodeId(5), incarnation(5));
    // This receipt is from a directory that is gone.
    rows.add_receipt(of, NodeId(3), incarnation(9));
    assert_eq!(ask(&rows), Some(vec![5, 2, 4, 3]));
    let us = rows::ChunkDirectoryRef { node: US, incarnation: incarnation(1) };
    rows.add_tombstone(id, 1, 0, Some(patient(1)), us);
    assert_eq!(ask(&rows), None);
}

#[test]
fn backup_files_are_repaired_after_images_and_oldest_first() {
    let mut rows = Rows::default();
    rows.add_image(1, 100, &[id_of_chunk(1)], None);
    for n in 2..=5 {
        rows.add_backup_file(n, i64::from(n) * 100, &[id_of_chunk(n)]);
    }
    let list = |room| {
        upload_numbers(
            &parts_without_receipt(&rows.view, US, incarnation(7), cutoff(LATER), &BTreeSet::new(), room).unwrap(),
        )
    };
    assert_eq!(
        list(MissingPartsBudget { images: 2, backups: 2 }),
        [1, 2, 3],
        "newer backups take no room from an old image"
    );
    assert_eq!(list(MissingPartsBudget { images: 9, backups: 0 }), [1], "a node that is short of disk space");
}

#[test]
fn parts_of_booked_patients_are_listed_before_newer_ones() {
    let (mut rows, ours) = (Rows::default(), incarnation(7));
    for n in 1..=5 {
        rows.add_image(n, i64::from(n), &[id_of_chunk(n)], (n == 3).then_some(ours));
    }
    let (booked, mut skip) = ([2, 3, 1, 9].map(upload), BTreeSet::new());
    let mut room = MissingPartsBudget { images: 3, backups: 0 };
    let first =
        upload_parts_without_receipt(&rows.view, US, ours, &booked, cutoff(LATER), &mut skip, &mut room).unwrap();
    let rest = parts_without_receipt(&rows.view, US, ours, cutoff(LATER), &skip, room).unwrap();
    assert_eq!((upload_numbers(&first), upload_numbers(&rest)), (vec![2, 1], vec![5]));
    assert!(first.iter().all(|part| part.is_booked) && !rest[0].is_booked);
}
