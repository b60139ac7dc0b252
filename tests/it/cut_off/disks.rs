//! The cut-off node is killed, and its outbox is lost, damaged or taken to another unit.

use super::files::queue_photograph;
use super::{
    CUT_OFF_NODE, MANAGER, apply_request, assert_nothing_pending, assert_results, cut_off_and_wait, expect_provisional,
    majority_client, move_request, new_booking, new_patient, note_request, outbox_directory, pending_items,
    print_measurement, read_appointment, read_record, reception, reconnect, restart, set_round_trip, slot,
    wait_for_provisional_mode,
};
use plantao_client::{AdminNode, Id};
use plantao_proto::admin::v1::{ImportOutboxRequest, ImportResult, MirrorState};
use plantao_proto::public::v1::{self as wire, PendingTopic, ResultState};
use plantao_test_harness::benchmark::workload_size;
use plantao_test_harness::clinic::gallery::{MIB, assert_reads_back, read_request, record_image_consent, sample_dicom};
use plantao_test_harness::clinic::world::ClinicFixture;
use plantao_test_harness::wait::until;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The requests move one booking, each based on the previous version, so a lost or repeated request breaks the chain.
pub(super) async fn outbox_survives_kills_and_its_import_duplicates_nothing(world: &mut ClinicFixture) {
    const MOVES_PER_KILL: usize = 12;
    let kills = workload_size(3, 50);
    let booked = new_booking(world, new_patient(world).await, slot(world, 1, 0)).await;
    cut_off_and_wait(world).await;
    let (reception, mut version, mut requests) = (reception(world), 1, Vec::new());
    for round in 0..kills {
        let (answers, mut answered) = tokio::sync::watch::channel(0);
        let slots: Vec<_> = (1..=MOVES_PER_KILL).map(|nth| slot(world, 1, round * MOVES_PER_KILL + nth)).collect();
        // The client repeats the request that the kill interrupts, under the same id.
        let work = async {
            for slot in slots {
                let written =
                    expect_provisional(reception.move_appointment(move_request(&booked, version, slot)).await);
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
    set_round_trip(world, Duration::from_millis(50));
    world.cluster.links().restore_all();
    let mut interrupted = 0;
    while interrupted < kills {
        let before = queued_request_count(world).await;
        if before == 0 {
            break;
        }
        until("the next delivery", || async {
            if queued_request_count(world).await < before { Ok(()) } else { Err(before) }
        })
        .await;
        restart(world, &[]).await;
        interrupted += 1;
    }
    set_round_trip(world, Duration::ZERO);
    reconnect(world).await;
    print_measurement(&format!(
        "{} requests, {kills} kills while accepting, {interrupted} while delivering",
        requests.len()
    ));
    assert_results(world, &requests, ResultState::Confirmed).await;
    let centro = world.client_of("centro");
    let delivered = read_appointment(&centro, &booked).await.unwrap();
    assert_eq!(delivered.version as usize, 1 + requests.len());
    assert_eq!(delivered.slot, Some(slot(world, 1, requests.len())));

    for node in [CUT_OFF_NODE, "centro"] {
        let found = import(&world.cluster.admin(node), &copy).await;
        assert_eq!(found, vec![ImportResult::AlreadyDelivered; requests.len()], "{node}");
    }
    assert_eq!(read_appointment(&centro, &booked).await.unwrap(), delivered);
    assert_nothing_pending(world).await;
}

pub(super) async fn a_rescued_outbox_is_delivered_through_another_unit(world: &mut ClinicFixture) {
    let patient = new_patient(world).await;
    let agreed = record_image_consent(world, patient).await;
    cut_off_and_wait(world).await;
    let booked = plantao_test_harness::clinic::world::book_request(patient, slot(world, 30, 0));
    let first = expect_provisional(reception(world).book(booked.clone()).await);
    expect_provisional(
        reception(world).move_appointment(move_request(&booked, first.version, slot(world, 30, 1))).await,
    );
    let (image, bytes) = queue_photograph(world, &reception(world), patient, agreed, sample_dicom(3, MIB + 5)).await;
    world.cluster.kill(CUT_OFF_NODE).await;

    let (copy, centro) = (copy_outbox(world, "rescued"), world.client_of("centro"));
    assert_eq!(import(&world.cluster.admin("centro"), &copy).await, [ImportResult::Taken; 3]);
    until("the photograph", || plantao_test_harness::clinic::gallery::download_image(&centro, read_request(image)))
        .await;
    assert_reads_back(world, image, &bytes, &["centro"]).await;

    // The server is repaired after all, and delivers the same requests again.
    world.cluster.start_node(CUT_OFF_NODE).await;
    reconnect(world).await;
    let now = read_appointment(&centro, &booked).await.unwrap();
    assert_eq!((now.version, now.slot), (2, Some(slot(world, 30, 1))));
    assert_nothing_pending(world).await;
}

pub(super) async fn the_mirror_replaces_a_lost_outbox(world: &mut ClinicFixture) {
    let mirror = world.cluster.directory().join("mirror");
    fs::create_dir(&mirror).unwrap();
    let setting = format!("outbox.mirror={}", mirror.display());
    restart(world, &[&setting]).await;
    let patient = new_patient(world).await;
    let agreed = record_image_consent(world, patient).await;
    cut_off_and_wait(world).await;
    let (notes, requests) = write_notes(world, patient).await;
    let (image, bytes) = queue_photograph(world, &reception(world), patient, agreed, sample_dicom(4, MIB + 5)).await;
    assert_eq!(world.cluster.admin(CUT_OFF_NODE).outbox().await.unwrap().mirror(), MirrorState::Whole);

    world.cluster.kill(CUT_OFF_NODE).await;
    fs::remove_dir_all(outbox_directory(world)).unwrap();
    world.cluster.start_node(CUT_OFF_NODE).await;
    wait_for_provisional_mode(world).await;
    assert_results(world, &requests, ResultState::Waiting).await;
    reconnect(world).await;
    for note in &notes {
        assert_eq!(read_record(&world.client_of("centro"), note).await.unwrap().document, note.document);
    }
    assert_reads_back(world, image, &bytes, &["centro"]).await;
    assert_nothing_pending(world).await;
    restart(world, &[]).await;
}

pub(super) async fn a_damaged_request_is_reported_and_the_others_are_delivered(world: &mut ClinicFixture) {
    let patient = new_patient(world).await;
    cut_off_and_wait(world).await;
    let (notes, requests) = write_notes(world, patient).await;
    world.cluster.kill(CUT_OFF_NODE).await;
    let files = request_files(&outbox_directory(world));
    let damaged = &files[files.len() - 2];
    let mut bytes = fs::read(damaged).unwrap();
    *bytes.last_mut().unwrap() ^= 1;
    fs::write(damaged, &bytes).unwrap();
    let request = ImportOutboxRequest { request: bytes.into(), ..Default::default() };
    assert_eq!(world.cluster.admin("centro").import_outbox(request).await.unwrap().result(), ImportResult::Unreadable);
    world.cluster.start_node(CUT_OFF_NODE).await;
    reconnect(world).await;

    assert_results(world, &[requests[0], requests[2]], ResultState::Confirmed).await;
    assert!(read_record(&world.client_of("centro"), &notes[1]).await.is_err());
    let item = until("the report of the loss", || async { pending_items(world, MANAGER).await.pop().ok_or(()) }).await;
    assert_eq!((item.topic(), item.node_id), (PendingTopic::Lost, world.cluster.node(CUT_OFF_NODE).id()));
    majority_client(world, MANAGER).resolve_pending(apply_request(&item)).await.unwrap();
    assert_nothing_pending(world).await;
}

async fn write_notes(world: &ClinicFixture, patient: Id) -> ([wire::AddRecordRequest; 3], Vec<Id>) {
    let (notes, mut requests) = (["um", "dois", "três"].map(|text| note_request(world, patient, text)), Vec::new());
    for note in &notes {
        requests.push(expect_provisional(reception(world).add_record(note.clone()).await).request_id);
    }
    (notes, requests)
}

async fn queued_request_count(world: &ClinicFixture) -> u32 {
    let node = world.cluster.admin(CUT_OFF_NODE);
    until("the outbox", || node.outbox()).await.requests
}

fn copy_outbox(world: &ClinicFixture, name: &str) -> PathBuf {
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
    let mut results = Vec::new();
    for file in request_files(directory) {
        let mut request = ImportOutboxRequest { request: fs::read(file).unwrap().into(), ..Default::default() };
        let mut answer = node.import_outbox(request.clone()).await.unwrap();
        while answer.result() == ImportResult::NeedsPart {
            request.part = fs::read(directory.join(&answer.part_name)).unwrap().into();
            answer = node.import_outbox(request.clone()).await.unwrap();
        }
        results.push(answer.result());
    }
    results
}
