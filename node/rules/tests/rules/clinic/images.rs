//! Examples for images: the steps of an upload, the ways in which it ends, the lists, and who may read.

use crate::world::*;
use plantao_node_rules::base::view::Order;
use plantao_node_rules::clinic::audit::{Action, Module, Object};
use plantao_node_rules::clinic::consents::{GrantConsent, RevokeConsent};
use plantao_node_rules::clinic::images::{
    AbandonUpload, ChunkHolders, ChunkWithTombstoneEpoch, CopyCounts, DropPart, ExpireIntents, FinishGc, ImageStatus,
    LEASE_MS_MAX, OpenUpload, PutManifestPart, PutTombstones, RePlace, RenewIntent, UPLOAD_MS_MAX, file_read_rejection,
    gc_epoch, may_unlink_chunk,
};
use plantao_node_rules::ops::members::{RegisterStore, RetireStore};
use plantao_node_rules::rows::{ChunkTotals, ExpectedChunks, ImageCursor, PartId, PlacedChunks, Purpose, UploadState};
use plantao_node_rules::{rows, *};

const FIRST: PartId =
    PartId { upload: UploadId::from_bytes([14, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1]), part: 0 };

fn send_all(world: &mut World, command: Command) {
    let outcome = world.send(command.clone());
    assert!(matches!(outcome, Outcome::Confirmed { changed: true, .. }), "{command:?}: {outcome:?}");
}

/// Uploads image `n` of a patient, with receipts from these nodes before the commit.
fn upload_image(world: &mut World, n: u8, patient_number: u8, nodes: &[u8]) {
    let chunks = two_chunks(n, 100 + n);
    send_all(world, open_upload(n, n, patient_number));
    send_all(world, put_part(n, chunks.clone()));
    let epoch = gc_epoch(&world.rows).unwrap();
    let receipts: Vec<_> = nodes.iter().map(|node| receipt(n, &chunks, *node, *node, epoch)).collect();
    send_all(world, put_receipts(&receipts));
    send_all(world, commit_upload(n));
}

#[test]
fn image_commits_only_once_it_is_on_a_second_site() {
    let mut world = image_world();
    let chunks = two_chunks(1, 2);
    let image_exists = |world: &World| rows::image(&world.rows, image(1)).unwrap().is_some();
    let few = |sites| rejected(Rejection::TooFewSites { part: 0, sites });
    send_all(&mut world, open_upload(1, 1, 1));
    assert_eq!(world.send(open_upload(1, 1, 1)), unchanged(0));
    assert_eq!(world.send(commit_upload(1)), rejected(Rejection::ManifestIncomplete { part: 0 }));
    send_all(&mut world, put_part(1, chunks.clone()));
    assert_eq!(world.send(put_part(1, chunks.clone())), unchanged(0));
    assert_eq!(world.send(commit_upload(1)), few(0));
    // Node 4 shares the site of node 1.
    send_all(&mut world, put_receipts(&[receipt(1, &chunks, 1, 1, 0), receipt(1, &chunks, 4, 4, 0)]));
    assert_eq!(world.send(commit_upload(1)), few(1));
    assert!(
        !image_exists(&world)
            && rows::images_of_patient(&world.rows, patient(1), None, Order::Ascending, None, 9).unwrap().is_empty()
    );
    send_all(&mut world, put_receipts(&[receipt(1, &chunks, 2, 2, 0)]));
    assert_eq!(world.send(put_receipts(&[receipt(1, &chunks, 2, 2, 0)])), unchanged(0));
    assert_eq!(world.send(commit_upload(1)), confirmed(1));
    assert!(image_exists(&world));
    assert_eq!(world.send(commit_upload(1)), unchanged(1));
    assert_eq!(world.send(open_upload(1, 1, 1)), unchanged(0));
    let head = rows::image_counters(&world.rows).unwrap();
    assert_eq!((head.images, head.image_bytes, head.open_uploads), (1, 1_048_577, 0));
    let row = rows::upload(&world.rows, upload(1)).unwrap().unwrap();
    assert_eq!((row.state, row.content), (UploadState::Committed(time(world.now - 2000)), sealed("")));
}

/// After the intent, a single entry has the same effect as three separate ones.
#[test]
fn small_image_needs_only_two_log_entries() {
    let chunks = two_chunks(1, 101);
    let receipts = vec![receipt(1, &chunks, 1, 1, 0), receipt(1, &chunks, 3, 3, 0)];
    let (mut long, mut short) = (image_world(), image_world());
    for world in [&mut long, &mut short] {
        send_all(world, open_upload(1, 1, 1));
        world.now += 5000;
    }
    send_all(&mut short, commit_with_parts(1, chunks.clone(), receipts.clone()));
    assert_eq!(short.send(commit_with_parts(1, chunks.clone(), receipts.clone())), unchanged(1));
    long.now -= 2000;
    for command in [put_part(1, chunks), put_receipts(&receipts), commit_upload(1)] {
        send_all(&mut long, command);
    }
    // Compare all rows except the receipts, whose times differ.
    let rows_of = |world: &World| -> Vec<_> {
        world.object_rows().into_iter().filter(|(key, _)| key[0] != rows::prefix::RECEIPT).collect()
    };
    assert_eq!(rows_of(&short), rows_of(&long));
    assert_eq!(rows::receipts(&short.rows, FIRST).unwrap().len(), 2);
}

#[test]
fn losing_a_chunk_directory_invalidates_its_receipts() {
    let mut world = image_world();
    upload_image(&mut world, 1, 1, &[1, 2]);
    let status = |world: &World| {
        let holders = ChunkHolders::read(&world.rows).unwrap();
        CopyCounts::read_for(&world.rows, &holders, upload(1)).unwrap().status(&holders)
    };
    let store = |world: &World, n| rows::chunk_store(&world.rows, NodeId(n)).unwrap().unwrap();
    let whole = ChunkTotals { parts: 1, chunks: 2, bytes: 1_048_577 + 212 };
    assert_eq!(status(&world), ImageStatus::Committed);
    assert_eq!((store(&world, 2).expected, store(&world, 2).received), (whole, whole));
    assert_eq!((store(&world, 3).expected, store(&world, 3).received), (whole, ChunkTotals::default()));

    send_all(&mut world, register_store(2, 22));
    assert_eq!(status(&world), ImageStatus::AtRisk);
    assert_eq!((store(&world, 2).expected, store(&world, 2).received), (whole, ChunkTotals::default()));
    let chunks = two_chunks(1, 101);
    assert_eq!(world.send(put_receipts(&[receipt(1, &chunks, 2, 2, 0)])), rejected(Rejection::StoreRefused));
    assert_eq!(world.send(register_store(2, 2)), rejected(Rejection::StoreRefused), "it never comes back");
    // One valid receipt is enough for the batch to be accepted.
    let batch = [receipt(1, &chunks, 2, 2, 0), receipt(1, &chunks, 2, 22, 0), receipt(1, &chunks, 3, 3, 0)];
    send_all(&mut world, put_receipts(&batch[..1].iter().chain(&batch[2..]).copied().collect::<Vec<_>>()));
    assert_eq!(status(&world), ImageStatus::Committed);
    send_all(&mut world, put_receipts(&[batch[1], batch[2], batch[1]]));
    assert_eq!(status(&world), ImageStatus::Protected);
    assert_eq!((store(&world, 2).received, store(&world, 3).received), (whole, whole));

    // Move the same directory to another disk, then retire a directory.
    let mut moved = register_store(2, 22);
    if let Command::RegisterStore(RegisterStore { medium, .. }) = &mut moved {
        *medium = "hdd".into();
    }
    send_all(&mut world, moved);
    assert_eq!(status(&world), ImageStatus::Protected);
    let holders = ChunkHolders::read(&world.rows).unwrap();
    let copies = CopyCounts::read_for(&world.rows, &holders, upload(1)).unwrap();
    assert_eq!((copies.copies, copies.sites, copies.off_site), (3, 3, true));
    let retire = Command::RetireStore(RetireStore { node: NodeId(3), incarnation: incarnation(3) });
    send_all(&mut world, retire.clone());
    assert_eq!(world.send(retire), unchanged(0));
    assert_eq!(status(&world), ImageStatus::Committed, "three holders are left, two have it");
    send_all(&mut world, Command::RetireStore(RetireStore { node: NodeId(4), incarnation: incarnation(4) }));
    assert_eq!(status(&world), ImageStatus::Replicated, "as many as there are, none off-site");
    send_all(&mut world, register_store(3, 33));
    assert_eq!(world.send(register_store(3, 33)), unchanged(0));
}

#[test]
fn image_status_follows_its_least_copied_part() {
    let mut world = image_world();
    let bytes = 513 * 1024 * 1024;
    let mut open = open_upload(1, 1, 1);
    if let Command::OpenUpload(OpenUpload { image, .. }) = &mut open {
        image.bytes = bytes;
    }
    send_all(&mut world, open);
    let entry = |n: u16| {
        let mut id = [0; 32];
        id[..2].copy_from_slice(&n.to_be_bytes());
        clinic::images::ChunkEntry { chunk: ChunkId::from_bytes(id), stored_bytes: 1024 * 1024 + 106 }
    };
    let parts: Vec<Vec<_>> = vec![(0..512).map(entry).collect(), vec![entry(512)]];
    let part_receipt = |part: u32, node| {
        let chunks = &parts[part as usize];
        clinic::images::Receipt {
            part,
            digest: clinic::images::part_digest(upload(1), part, chunks),
            ..receipt(1, chunks, node, node, 0)
        }
    };
    for part in [1, 0] {
        let chunks = parts[part as usize].clone();
        let command = Command::PutManifestPart(PutManifestPart { upload: upload(1), part, chunks });
        let bytes = codec::encode_envelope(&world.envelope(command.clone())).len();
        assert!(bytes < codec::ENTRY_BYTES_MAX / 2, "{bytes} bytes in an entry");
        send_all(&mut world, command);
    }
    send_all(
        &mut world,
        put_receipts(&[part_receipt(0, 1), part_receipt(0, 2), part_receipt(0, 3), part_receipt(1, 1)]),
    );
    assert_eq!(world.send(commit_upload(1)), rejected(Rejection::TooFewSites { part: 1, sites: 1 }));
    send_all(&mut world, put_receipts(&[part_receipt(1, 3)]));
    send_all(&mut world, commit_upload(1));
    let holders = ChunkHolders::read(&world.rows).unwrap();
    let copies = CopyCounts::read_for(&world.rows, &holders, upload(1)).unwrap();
    assert_eq!((copies.copies, copies.sites, copies.off_site), (2, 2, true));
    assert_eq!(copies.nodes.into_iter().collect::<Vec<_>>(), [NodeId(1), NodeId(3)]);
    assert_eq!(rows::parts(&world.rows, upload(1), Some(0), 9).unwrap().len(), 1);
    // List the chunks that node 2 should hold, by partitions, in pages of any size.
    let all = |mut scan: ExpectedChunks, rows_max| {
        let mut found = Vec::new();
        while let Some(page) = scan.next_page(&world.rows, rows_max).unwrap() {
            found.extend(page);
        }
        found
    };
    let of_node = |node, rows_max| {
        Vec::from_iter((0..=255).flat_map(|n| all(ExpectedChunks::of_partition(NodeId(node), n), rows_max)))
    };
    assert_eq!(of_node(2, 100), (0..=512).map(|n| (entry(n).chunk, entry(n).stored_bytes)).collect::<Vec<_>>());
    assert_eq!(of_node(2, 7), of_node(2, 100));
    assert!(of_node(4, 100).is_empty());
}

/// Two images of one patient share a chunk and are placed differently. The scan names the chunk once, for both placements,
/// wherever the page boundaries fall.
#[test]
fn a_chunk_that_two_images_share_is_expected_wherever_either_is_placed() {
    let mut world = image_world();
    let chunks = [two_chunks(1, 2), two_chunks(1, 3)];
    for (n, chunks) in (1..).zip(&chunks) {
        send_all(&mut world, open_upload(n, n, 1));
        send_all(&mut world, put_part(n, chunks.clone()));
    }
    send_all(&mut world, Command::RePlace(RePlace { upload: upload(2), placement: vec![NodeId(1), NodeId(3)] }));
    let placed = |world: &World, rows_max| {
        let (mut scan, mut found) = (PlacedChunks::all(), Vec::new());
        while let Some(page) = scan.next_page(&world.rows, rows_max).unwrap() {
            found.extend(page);
        }
        found
    };
    assert!(placed(&world, 9).is_empty(), "nothing is committed");
    for (n, chunks) in (1..).zip(&chunks) {
        send_all(&mut world, put_receipts(&[receipt(n, chunks, 1, 1, 0), receipt(n, chunks, 3, 3, 0)]));
        send_all(&mut world, commit_upload(n));
    }
    let whole = placed(&world, 100);
    for rows_max in 1..5 {
        assert_eq!(placed(&world, rows_max), whole);
    }
    let nodes: Vec<Vec<u64>> = whole.iter().map(|chunk| chunk.nodes.iter().map(|NodeId(n)| *n).collect()).collect();
    assert_eq!(nodes.len(), 3, "the shared chunk once");
    assert_eq!(nodes.iter().filter(|nodes| **nodes == [1, 2, 3]).count(), 2);
    assert_eq!(nodes.iter().filter(|nodes| **nodes == [1, 3]).count(), 1);
}

#[test]
fn abandoned_upload_ends_when_its_lease_expires() {
    let mut world = image_world();
    for n in 1..=3 {
        send_all(&mut world, open_upload(n, n, n));
    }
    send_all(&mut world, put_part(1, two_chunks(1, 2)));
    let renew = |n, lease_ms| Command::RenewIntent(RenewIntent { upload: upload(n), lease_ms });
    send_all(&mut world, renew(3, 3_000_000));
    assert_eq!(world.send(renew(3, 10_000)), unchanged(0), "never earlier");
    assert_eq!(world.send(Command::ExpireIntents(ExpireIntents)), unchanged(0));
    // One millisecond before the end of the first lease, and at its end.
    let until = rows::upload(&world.rows, upload(1)).unwrap().unwrap().lease_until.millis();
    world.now = until - 1001;
    assert_eq!(world.send(Command::ExpireIntents(ExpireIntents)), unchanged(0));
    world.now = until - 1000;
    assert_eq!(world.send(commit_upload(1)), rejected(Rejection::LeaseOver));
    world.now += 1000;
    let expire = world.envelope(Command::ExpireIntents(ExpireIntents));
    let applied = world.apply(&expire);
    let told: Vec<_> =
        applied.audit.iter().map(|entry| (entry.module, entry.action, entry.object, entry.patient)).collect();
    let about = |n| (Module::Images, Action::Expire, Object::Image(image(n)), Some(patient(n)));
    assert_eq!(told, [about(1), about(2)]);
    let view = &world.rows;
    assert_eq!(rows::upload(view, upload(1)).unwrap().unwrap().state, UploadState::Closed);
    assert_eq!(rows::upload(view, upload(2)).unwrap(), None, "nothing hung on it");
    assert_eq!(rows::expired_uploads(view, ClusterTime::MAX, 9).unwrap()[0].0, upload(3));
    assert_eq!(rows::closed_uploads(view, 9).unwrap()[0].0, upload(1));
    assert_eq!(rows::image_counters(view).unwrap().open_uploads, 1);
    // The image's id is free for another try.
    send_all(&mut world, open_upload(4, 1, 1));
    assert_eq!(world.send(renew(1, 10_000)), rejected(Rejection::UploadClosed));
    assert_eq!(world.send(renew(2, 10_000)), rejected(Rejection::Unknown { what: model::outcome::ObjectKind::Upload }));
    // An expired lease may be renewed until the upload is ended, but not beyond seven days in all.
    world.now += 4_000_000;
    send_all(&mut world, renew(3, LEASE_MS_MAX));
    let opened_at = rows::upload(&world.rows, upload(3)).unwrap().unwrap().opened_at;
    world.now = opened_at.millis() + UPLOAD_MS_MAX - 5000;
    send_all(&mut world, renew(3, LEASE_MS_MAX));
    let until = rows::upload(&world.rows, upload(3)).unwrap().unwrap().lease_until;
    assert_eq!(until.millis(), opened_at.millis() + UPLOAD_MS_MAX);
}

#[test]
fn new_reference_removes_the_tombstone_of_an_unreferenced_chunk() {
    let mut world = image_world();
    let chunks = two_chunks(1, 101);
    upload_image(&mut world, 1, 1, &[1, 2]);
    // A second upload of the same patient shares the first chunk.
    send_all(&mut world, open_upload(2, 2, 1));
    send_all(&mut world, put_part(2, two_chunks(1, 50)));
    send_all(&mut world, put_receipts(&[receipt(2, &two_chunks(1, 50), 2, 2, 0)]));
    send_all(&mut world, Command::AbandonUpload(AbandonUpload { upload: upload(2) }));
    assert_eq!(world.send(Command::AbandonUpload(AbandonUpload { upload: upload(2) })), unchanged(0));
    send_all(&mut world, Command::DropPart(DropPart { upload: upload(2), part: 0 }));
    assert_eq!(rows::upload(&world.rows, upload(2)).unwrap(), None);
    assert_eq!(rows::tombstone(&world.rows, chunk(1)).unwrap(), None, "an image names it");
    let tombstone = rows::tombstone(&world.rows, chunk(50)).unwrap().unwrap();
    assert_eq!((tombstone.epoch, tombstone.patient, tombstone.waiting.len()), (1, Some(patient(1)), 4));
    let chunk_at_epoch = |n, epoch| ChunkWithTombstoneEpoch { chunk: chunk(n), epoch };
    let may_unlink = |world: &World, what| may_unlink_chunk(&world.rows, what).unwrap();
    assert!(
        may_unlink(&world, chunk_at_epoch(50, 1))
            && !may_unlink(&world, chunk_at_epoch(50, 2))
            && !may_unlink(&world, chunk_at_epoch(1, 1))
    );
    send_all(&mut world, open_upload(3, 3, 1));
    assert!(!may_unlink(&world, chunk_at_epoch(50, 1)), "its patient has an open upload");

    // A part names the chunk again: the tombstone ends, and an earlier receipt does not count.
    send_all(&mut world, put_part(3, two_chunks(1, 50)));
    assert!(!may_unlink(&world, chunk_at_epoch(50, 1)));
    let old = receipt(3, &two_chunks(1, 50), 1, 1, 0);
    assert_eq!(world.send(put_receipts(&[old])), rejected(Rejection::ReceiptRefused));
    send_all(&mut world, put_receipts(&[clinic::images::Receipt { gc_epoch: 1, ..old }]));
    // The first image's receipts cover chunks that have had no tombstone since.
    send_all(&mut world, put_receipts(&[receipt(1, &chunks, 3, 3, 0)]));

    // A node reports orphaned chunks.
    let orphans = |node, chunks: &[ChunkWithTombstoneEpoch]| {
        Command::PutTombstones(PutTombstones { node: NodeId(node), chunks: chunks.to_vec() })
    };
    let finish = |node, chunks: &[ChunkWithTombstoneEpoch]| {
        Command::FinishGc(FinishGc { node: NodeId(node), chunks: chunks.to_vec() })
    };
    assert_eq!(world.send(orphans(1, &[chunk_at_epoch(1, 0), chunk_at_epoch(50, 0)])), unchanged(0), "named");
    send_all(&mut world, orphans(1, &[chunk_at_epoch(1, 0), chunk_at_epoch(60, 0), chunk_at_epoch(61, 0)]));
    assert_eq!(world.send(orphans(2, &[chunk_at_epoch(60, 0)])), unchanged(0), "it has one already");
    send_all(&mut world, orphans(2, &[chunk_at_epoch(60, 2)]));
    assert_eq!(world.send(finish(1, &[chunk_at_epoch(60, 2)])), unchanged(0), "of an earlier tombstone");
    for node in [1, 2] {
        send_all(&mut world, finish(node, &[chunk_at_epoch(60, 3), chunk_at_epoch(60, 2), chunk_at_epoch(99, 0)]));
        assert_eq!(world.send(finish(node, &[chunk_at_epoch(60, 3)])), unchanged(0));
    }
    // Garbage collection does not wait for a lost or retired directory.
    send_all(&mut world, register_store(3, 33));
    send_all(&mut world, Command::RetireStore(RetireStore { node: NodeId(4), incarnation: incarnation(4) }));
    send_all(&mut world, finish(2, &[chunk_at_epoch(60, 3)]));
    assert_eq!(rows::tombstone(&world.rows, chunk(60)).unwrap(), None);
    let head = rows::image_counters(&world.rows).unwrap();
    assert_eq!((head.epoch, head.epoch_floor, head.tombstones), (3, 3, 1));
    assert_eq!(rows::tombstones(&world.rows, None, 9).unwrap()[0].0, chunk(61));
    assert!(rows::tombstones(&world.rows, Some(chunk(61)), 9).unwrap().is_empty());
}

/// A node that finds the chunk later restarts the tombstone's wait. The chunk still belongs to the same patient, whose next
/// upload may be about to name it.
#[test]
fn chunk_tombstone_keeps_its_patient_when_its_wait_restarts() {
    let mut world = image_world();
    send_all(&mut world, open_upload(1, 1, 1));
    send_all(&mut world, put_part(1, two_chunks(1, 50)));
    send_all(&mut world, Command::AbandonUpload(AbandonUpload { upload: upload(1) }));
    send_all(&mut world, Command::DropPart(DropPart { upload: upload(1), part: 0 }));
    let chunk_at_epoch = |epoch| ChunkWithTombstoneEpoch { chunk: chunk(50), epoch };
    send_all(&mut world, Command::PutTombstones(PutTombstones { node: NodeId(1), chunks: vec![chunk_at_epoch(1)] }));
    let tombstone = rows::tombstone(&world.rows, chunk(50)).unwrap().unwrap();
    assert_eq!((tombstone.epoch, tombstone.patient), (2, Some(patient(1))));
    assert!(may_unlink_chunk(&world.rows, chunk_at_epoch(2)).unwrap());
    send_all(&mut world, open_upload(2, 2, 1));
    assert!(!may_unlink_chunk(&world.rows, chunk_at_epoch(2)).unwrap(), "its patient has an open upload");
}

#[test]
fn expected_copies_follow_a_change_of_placement() {
    let mut world = image_world();
    upload_image(&mut world, 1, 1, &[1, 2, 4]);
    let place = |nodes: &[u64]| {
        Command::RePlace(RePlace { upload: upload(1), placement: nodes.iter().copied().map(NodeId).collect() })
    };
    let backlog = |world: &World| -> Vec<(u64, u64)> {
        let stores = plantao_node_rules::ops::members::rows::chunk_stores(&world.rows, None, 9).unwrap();
        stores.iter().map(|(_, row)| (row.expected.chunks, row.received.chunks)).collect()
    };
    assert_eq!(backlog(&world), [(2, 2), (2, 2), (2, 0), (0, 0)]);
    assert_eq!(world.send(place(&[3, 2, 1, 1])), unchanged(0));
    send_all(&mut world, place(&[4, 3]));
    assert_eq!(backlog(&world), [(0, 0), (0, 0), (2, 0), (2, 2)]);
    let listed = rows::expected_parts(&world.rows, NodeId(4), Order::Descending, None, 9).unwrap();
    let [(cursor, expected)] = &listed[..] else { panic!("{} parts instead of one", listed.len()) };
    assert_eq!((cursor.part_id, expected.received), (FIRST, Some(incarnation(4))));
    let after = Some(*cursor);
    assert!(rows::expected_parts(&world.rows, NodeId(4), Order::Ascending, after, 9).unwrap().is_empty());
    assert!(rows::expected_parts(&world.rows, NodeId(4), Order::Descending, after, 9).unwrap().is_empty());
    // Moving an open upload leaves no trace.
    send_all(&mut world, open_upload(2, 2, 1));
    send_all(&mut world, Command::RePlace(RePlace { upload: upload(2), placement: vec![NodeId(4), NodeId(3)] }));
    assert_eq!(rows::upload(&world.rows, upload(2)).unwrap().unwrap().placement, [NodeId(3), NodeId(4)]);
}

#[test]
fn images_are_listed_by_patient() {
    let mut world = image_world();
    for n in [3, 1, 2] {
        upload_image(&mut world, n, 1, &[1, 2]);
    }
    upload_image(&mut world, 4, 2, &[1, 3]);
    let ids = |found: Vec<(ImageId, rows::ImageRow)>| found.into_iter().map(|(id, _)| id).collect::<Vec<_>>();
    let view = &world.rows;
    let of_patient =
        |order, after, limit| rows::images_of_patient(view, patient(1), None, order, after, limit).unwrap();
    assert_eq!(ids(of_patient(Order::Ascending, None, 9)), [image(1), image(2), image(3)]);
    let page = of_patient(Order::Descending, None, 2);
    let after = page.last().map(|(id, row)| ImageCursor { at: row.taken_at, image: *id });
    assert_eq!(ids(page), [image(3), image(2)]);
    assert_eq!(ids(of_patient(Order::Descending, after, 2)), [image(1)]);
    let within = rows::images_of_patient(view, patient(1), Some(hours(2, 3)), Order::Ascending, None, 9).unwrap();
    assert_eq!(ids(within), [image(2)]);
    assert_eq!(ids(rows::images(view, Some(image(2)), 9).unwrap()), [image(3), image(4)]);
    assert_eq!(rows::parts_of_chunk(view, chunk(1), None, 9).unwrap()[0].0, FIRST);
}

#[test]
fn revoked_consent_blocks_reading_an_image_until_a_new_consent_is_granted() {
    let mut world = image_world();
    upload_image(&mut world, 1, 1, &[1, 2]);
    let row = rows::image(&world.rows, image(1)).unwrap().unwrap();
    let read_rejection =
        |world: &World, hour| file_read_rejection(&world.rows, &row, time(START + hour * HOUR)).unwrap();
    assert_eq!(read_rejection(&world, 1), None);
    assert_eq!(read_rejection(&world, 2000), None, "it ran out, which takes nothing back");
    world.now = START + 10 * HOUR;
    send_all(
        &mut world,
        Command::RevokeConsent(RevokeConsent { consent: consent(1), seen_version: 1, reason: sealed("") }),
    );
    assert_eq!((read_rejection(&world, 9), read_rejection(&world, 11)), (None, Some(Rejection::Revoked)));
    let mut other = grant_consent(8, 1, 2);
    if let Command::GrantConsent(GrantConsent { purposes, .. }) = &mut other {
        *purposes = vec![Purpose::Treatment];
    }
    send_all(&mut world, other);
    assert_eq!(read_rejection(&world, 11), Some(Rejection::Revoked), "another purpose");
    send_all(&mut world, grant_consent(9, 1, 2));
    assert_eq!(read_rejection(&world, 11), None);
    assert_eq!(read_rejection(&world, 2000), Some(Rejection::Revoked), "the later one ran out");
}

#[test]
fn clients_may_send_no_image_command_but_opening_and_committing() {
    let mut world = image_world();
    let denied = rejected(Rejection::Denied);
    let (clinician, other, program) = (
        actor_with_role(Role::Clinician, Some(1)),
        actor_with_role(Role::Clinician, Some(2)),
        actor_with_role(Role::Integration, Some(1)),
    );
    assert_eq!(world.send_as(other, open_upload(1, 1, 1)), denied);
    assert_eq!(world.send_as(actor_with_role(Role::Reception, Some(1)), open_upload(1, 1, 1)), denied);
    assert_eq!(
        world.send_as(actor_with_role(Role::Node, None), open_upload(1, 1, 1)),
        denied,
        "no image without a sender"
    );
    assert_eq!(world.send_as(program, open_upload(1, 1, 1)), confirmed(0));
    assert_eq!(world.send_as(clinician, put_part(1, two_chunks(1, 2))), denied);
    send_all(&mut world, put_part(1, two_chunks(1, 2)));
    let receipts = put_receipts(&[receipt(1, &two_chunks(1, 2), 1, 1, 0), receipt(1, &two_chunks(1, 2), 2, 2, 0)]);
    assert_eq!(world.send_as(program, receipts.clone()), denied);
    send_all(&mut world, receipts);
    assert_eq!(world.send_as(other, commit_upload(1)), denied);
    assert_eq!(world.send_as(other, Command::AbandonUpload(AbandonUpload { upload: upload(1) })), denied);
    for command in [Command::ExpireIntents(ExpireIntents), Command::DropPart(DropPart { upload: upload(1), part: 0 })] {
        assert_eq!(world.send_as(clinician, command), denied);
    }
    assert_eq!(world.send_as(actor_with_role(Role::Node, None), commit_upload(1)), confirmed(1));
    // No node may register another node's directory, or report that another node lacks a chunk.
    for command in [
        register_store(2, 9),
        Command::FinishGc(FinishGc {
            node: NodeId(2),
            chunks: vec![ChunkWithTombstoneEpoch { chunk: chunk(1), epoch: 1 }],
        }),
        Command::PutTombstones(PutTombstones {
            node: NodeId(2),
            chunks: vec![ChunkWithTombstoneEpoch { chunk: chunk(1), epoch: 0 }],
        }),
    ] {
        let envelope = Envelope { via: NodeId(1), ..world.envelope(command) };
        assert_eq!(world.apply(&envelope).outcome, rejected(Rejection::Invalid { field: model::outcome::Field::Node }));
    }
}
