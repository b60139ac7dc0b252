//! The cut-off node is killed, and its outbox is lost, damaged or taken to another unit.

use super::files::queue_photograph;
use super::{
    CUT_OFF_NODE, MANAGER, apply, appointment, assert_nothing_pending, assert_results, cut, delay, majority_client,
    moving, new_booking, new_patient, note, outbox_directory, pending, provisional, reception, reconnect, record,
    report, restart, slot, wait_for_provisional_mode,
};
use plantao_client::{AdminNode, Id};
use plantao_proto::admin::v1::{ImportOutboxRequest, ImportResult, MirrorState};
use plantao_proto::public::v1::{self as wire, PendingTopic, ResultState};
use plantao_test_harness::benchmark::size;
use plantao_test_harness::clinic::gallery::{MIB, assert_reads_back, consent, dicom, read_request};
use plantao_test_harness::clinic::world::World;
use plantao_test_harness::wait::until;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The requests move one booking, each based on the previous version, so a lost or repeated request breaks the chain.
pub(super) async fn kills_lose_nothing_and_an_import_repeats_nothing(world: &mut World) {
    const MOVES_PER_KILL: usize = 12;
    let kills = size(3, 50);
    let booked = new_booking(world, new_patient(world).await, slot(world, 1, 0)).await;
    cut(world).await;
    let (reception, mut version, mut requests) = (reception(world), 1, Vec::new());
    for round in 0..kills {
        let (answers, mut answered) = tokio::sync::watch::channel(0);
        let slots: Vec<_> = (1..=MOVES_PER_KILL).map(|nth| slot(world, 1, round * MOVES_PER_KILL + nth)).collect();
        // The client repeats the request that the kill interrupts, under the same id.
        let work = async {
            for slot in slots {
                let written = provisional(reception.move_appointment(moving(&booked, version, slot)).await);
                version = written.version;
                requests.push(written.request_id);
                answers.send_modify(|count| *count += 1);
            }
        };
        let kill = async {
            answered.wait_for(|count| *count > round % (MOVES_PER_KILL - 2)).await.unwrap();
            tokio::time::sleep(Duration::from_micros(137 * round as u64 % 2_000)).await;
            restart(world, &[]).await;
        };
        tokio::join!(work, kill);
    }
    wait_for_provisional_mode(world).await;
    assert_results(world, &requests, ResultState::Waiting).await;
    let copy = copy_outbox(world, "before-delivery");

    // The delay leaves time to kill the node between a proposal and its response.
    delay(world, Duration::from_millis(50));
    world.cluster.links().restore_all();
    let mut interrupted = 0;
    while interrupted < kills {
        let before = waiting(world).await;
        if before == 0 {
            break;
        }
        until("the next delivery", || async { if waiting(world).await < before { Ok(()) } else { Err(before) } }).await;
        restart(world, &[]).await;
        interrupted += 1;
    }
    delay(world, Duration::ZERO);
    reconnect(world).await;
    report(&format!("{} requests, {kills} kills while accepting, {interrupted} while delivering", requests.len()));
    assert_results(world, &requests, ResultState::Confirmed).await;
    let centro = world.client_of("centro");
    let delivered = appointment(&centro, &booked).await.unwrap();
    assert_eq!(delivered.version as usize, 1 + requests.len());
    assert_eq!(delivered.slot, Some(slot(world, 1, requests.len())));

    for node in [CUT_OFF_NODE, "centro"] {
        let found = import(&world.cluster.admin(node), &copy).await;
        assert_eq!(found, vec![ImportResult::AlreadyDelivered; requests.len()], "{node}");
    }
    assert_eq!(appointment(&centro, &booked).await.unwrap(), delivered);
    assert_nothing_pending(world).await;
}

pub(super) async fn a_rescued_outbox_is_delivered_through_another_unit(world: &mut World) {
    let patient = new_patient(world).await;
    let agreed = consent(world, patient).await;
    cut(world).await;
    let booked = plantao_test_harness::clinic::world::booking(patient, slot(world, 30, 0));
    let first = provisional(reception(world).book(booked.clone()).await);
    provisional(reception(world).move_appointment(moving(&booked, first.version, slot(world, 30, 1))).await);
    let (image, bytes) = queue_photograph(world, &reception(world), (patient, agreed), dicom(3, MIB + 5)).await;
    world.cluster.kill(CUT_OFF_NODE).await;

    let (copy, centro) = (copy_outbox(world, "rescued"), world.client_of("centro"));
    assert_eq!(import(&world.cluster.admin("centro"), &copy).await, [ImportResult::Taken; 3]);
    until("the photograph", || plantao_test_harness::clinic::gallery::get(&centro, read_request(image))).await;
    assert_reads_back(world, image, &bytes, &["centro"]).await;

    // The server is repaired after all, and delivers the same requests again.
    world.cluster.run_node(CUT_OFF_NODE).await;
    reconnect(world).await;
    let now = appointment(&centro, &booked).await.unwrap();
    assert_eq!((now.version, now.slot), (2, Some(slot(world, 30, 1))));
    assert_nothing_pending(world).await;
}

pub(super) async fn the_mirror_replaces_a_lost_outbox(world: &mut World) {
    let mirror = world.cluster.directory().join("mirror");
    fs::create_dir(&mirror).unwrap();
    let setting = format!("outbox.mirror={}", mirror.display());
    restart(world, &[&setting]).await;
    let patient = new_patient(world).await;
    let agreed = consent(world, patient).await;
    cut(world).await;
    let (notes, requests) = write_notes(world, patient).await;
    let (image, bytes) = queue_photograph(world, &reception(world), (patient, agreed), dicom(4, MIB + 5)).await;
    assert_eq!(world.cluster.admin(CUT_OFF_NODE).outbox().await.unwrap().mirror(), MirrorState::Whole);

    world.cluster.kill(CUT_OFF_NODE).await;
    fs::remove_dir_all(outbox_directory(world)).unwrap();
    world.cluster.run_node(CUT_OFF_NODE).await;
    wait_for_provisional_mode(world).await;
    assert_results(world, &requests, ResultState::Waiting).await;
    reconnect(world).await;
    for note in &notes {
        assert_eq!(record(&world.client_of("centro"), note).await.unwrap().document, note.document);
    }
    assert_reads_back(world, image, &bytes, &["centro"]).await;
    assert_nothing_pending(world).await;
    restart(world, &[]).await;
}

pub(super) async fn a_damaged_request_is_reported_and_the_others_are_delivered(world: &mut World) {
    let patient = new_patient(world).await;
    cut(world).await;
    let (notes, requests) = write_notes(world, patient).await;
    world.cluster.kill(CUT_OFF_NODE).await;
    let files = request_files(&outbox_directory(world));
    let damaged = &files[files.len() - 2];
    let mut bytes = fs::read(damaged).unwrap();
    *bytes.last_mut().unwrap() ^= 1;
    fs::write(damaged, &bytes).unwrap();
    let request = ImportOutboxRequest { request: bytes.into(), ..Default::default() };
    assert_eq!(world.cluster.admin("centro").import_outbox(request).await.unwrap().result(), ImportResult::Unreadable);
    world.cluster.run_node(CUT_OFF_NODE).await;
    reconnect(world).await;

    assert_results(world, &[requests[0], requests[2]], ResultState::Confirmed).await;
    assert!(record(&world.client_of("centro"), &notes[1]).await.is_err());
    let item = until("the report of the loss", || async { pending(world, MANAGER).await.pop().ok_or(()) }).await;
    assert_eq!((item.topic(), item.node_id), (PendingTopic::Lost, world.cluster.node(CUT_OFF_NODE).id()));
    majority_client(world, MANAGER).resolve_pending(apply(&item)).await.unwrap();
    assert_nothing_pending(world).await;
}

async fn write_notes(world: &World, patient: Id) -> ([wire::AddRecordRequest; 3], Vec<Id>) {
    let (notes, mut requests) = (["um", "dois", "três"].map(|text| note(world, patient, text)), Vec::new());
    for note in &notes {
        requests.push(provisional(reception(world).add_record(note.clone()).await).request_id);
    }
    (notes, requests)
}

async fn waiting(world: &World) -> u32 {
    let node = world.cluster.admin(CUT_OFF_NODE);
    until("the outbox", || node.outbox()).await.requests
}

fn copy_outbox(world: &World, name: &str) -> PathBuf {
    let copy = world.cluster.directory().join(name);
    fs::create_dir(&copy).unwrap();
    for file in fs::read_dir(outbox_directory(world)).unwrap().map(Result::unwrap) {
        // The copy may fail, because the node may be replacing the file that holds its running time.
        let _ = fs::copy(file.path(), copy.join(file.file_name()));
    }
    copy
}

/// Lists the outbox's request files in delivery order.
fn request_files(directory: &Path) -> Vec<PathBuf> {
    let files = fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    let mut files: Vec<_> = files.filter(|path| path.extension().is_some_and(|ending| ending == "request")).collect();
    files.sort();
    files
}

async fn import(node: &AdminNode, directory: &Path) -> Vec<ImportResult> {
    let mut found = Vec::new();
    for file in request_files(directory) {
        let mut request = ImportOutboxRequest { request: fs::read(file).unwrap().into(), ..Default::default() };
        let mut answer = node.import_outbox(request.clone()).await.unwrap();
        while answer.result() == ImportResult::NeedsPart {
            request.part = fs::read(directory.join(&answer.part_name)).unwrap().into();
            answer = node.import_outbox(request.clone()).await.unwrap();
        }
        found.push(answer.result());
    }
    found
}
