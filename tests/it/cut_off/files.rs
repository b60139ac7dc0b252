//! Photographs wait beside the outbox, and are acknowledged only by two sites.

use super::{
    CLINICIAN, CUT_OFF_NODE, apply_request, assert_nothing_pending, assert_results, audit_trail, cut_off_and_wait,
    cut_off_client, discard_request, expect_provisional, majority_client, new_patient, note_request, outbox_directory,
    pending_items, read_record, reception, reconnect, registration,
};
use bytes::Bytes;
use plantao_client::images::{NewImage, provisional_request_id, sha256_of};
use plantao_client::{Cluster, Id};
use plantao_proto::public::v1::{self as wire, MediaType, PendingTopic, ResultState};
use plantao_test_harness::clinic::gallery::{
    MIB, assert_reads_back, download_image, get_image, new_image, read_request, record_image_consent, sample_dicom,
    upload_image,
};
use plantao_test_harness::clinic::world::{ClinicFixture, random_id};
use plantao_test_harness::scan::PlaintextScanner;
use plantao_test_harness::wait::until;
use std::fs;

const SECRET: &str = "Quitéria Albuquerque tem melasma";

pub(super) async fn photographs_wait_encrypted_and_then_reach_two_sites(world: &ClinicFixture) {
    let (reception, patient, agreed) = (reception(world), random_id(), random_id());
    cut_off_and_wait(world).await;
    expect_provisional(reception.register_patient(registration(world, patient, SECRET)).await);
    let request = wire::GrantConsentRequest {
        consent_id: agreed.to_wire(),
        patient_id: patient.to_wire(),
        unit_id: world.jardins.unit.to_wire(),
        purposes: vec![wire::Purpose::ClinicalImages.into()],
        document: SECRET.into(),
        ..Default::default()
    };
    expect_provisional(reception.grant_consent(request).await);
    let noted = note_request(world, patient, SECRET);
    expect_provisional(reception.add_record(noted.clone()).await);
    assert_eq!(read_record(&reception, &noted).await.unwrap().document, SECRET);
    let mut photographs = Vec::new();
    for seed in 0..20 {
        let size = if seed == 0 { 2 * MIB + 77 } else { 40_000 };
        let (image, bytes) = queue_photograph(world, &reception, patient, agreed, sample_dicom(seed, size)).await;
        let (_, downloaded) = download_image(&reception, read_request(image)).await.unwrap();
        assert!(downloaded == bytes);
        photographs.push((image, bytes));
    }
    let request = wire::ListImagesRequest { patient_id: patient.to_wire(), ..Default::default() };
    let listed = reception.list_images(request).await.unwrap().images;
    assert_eq!(listed.iter().filter(|image| image.provisional && image.sites < 2).count(), 20, "{listed:?}");
    assert_no_plaintext(world);

    reconnect(world).await;
    let requests: Vec<Id> = photographs.iter().map(|(image, _)| provisional_request_id(*image)).collect();
    assert_results(world, &requests, ResultState::Confirmed).await;
    until("every read of the cut-off node to reach the trail", || async {
        let entries = audit_trail(world, patient).await;
        let was_read = |object: &Bytes| entries.iter().any(|it| it.action == "read" && it.object_id == object);
        let objects = photographs.iter().map(|(image, _)| image.to_wire()).chain([noted.record_id.clone()]);
        let missing = objects.filter(|object| !was_read(object)).count();
        if missing == 0 { Ok(()) } else { Err(missing) }
    })
    .await;
    for (image, bytes) in &photographs {
        let stored = get_image(&world.client_of("centro"), *image).await;
        assert!(!stored.provisional && stored.sites >= 2, "{stored:?}");
        assert_eq!(stored.sha256, sha256_of(bytes).to_vec());
        assert_reads_back(world, *image, bytes, &["centro", CUT_OFF_NODE]).await;
    }
    assert_no_plaintext(world);
    wait_until_queued_files_are_gone(world).await;
    assert_nothing_pending(world).await;
}

pub(super) async fn queued_photograph_with_a_revoked_consent_becomes_a_pending_item(world: &ClinicFixture) {
    let (patient, centro) = (new_patient(world).await, world.client_of("centro"));
    let agreed = record_image_consent(world, patient).await;
    cut_off_and_wait(world).await;
    let reason = "a pedido".to_owned();
    let request = wire::RevokeConsentRequest { header: None, consent_id: agreed.to_wire(), seen_version: 1, reason };
    centro.revoke_consent(request).await.unwrap();
    let clinician = cut_off_client(world, CLINICIAN);
    let (kept, bytes) = queue_photograph(world, &clinician, patient, agreed, sample_dicom(1, 9_000)).await;
    let (dropped, _) = queue_photograph(world, &clinician, patient, agreed, sample_dicom(2, 9_000)).await;
    reconnect(world).await;

    let request = wire::ListImagesRequest { patient_id: patient.to_wire(), ..Default::default() };
    assert_eq!(centro.list_images(request).await.unwrap().images, []);
    assert_eq!(world.cluster.admin(CUT_OFF_NODE).outbox().await.unwrap().held_files, 2);
    let mut items = pending_items(world, CLINICIAN).await;
    items.sort_by_key(|item| item.id != provisional_request_id(kept).to_wire());
    assert_eq!(
        items.iter().map(|item| (item.topic(), item.may_discard)).collect::<Vec<_>>(),
        [(PendingTopic::File, false); 2]
    );
    assert!(clinician.resolve_pending(apply_request(&items[0])).await.is_err(), "no consent covers it");
    assert!(clinician.resolve_pending(discard_request(&items[1])).await.is_err(), "only the officer discards it");

    majority_client(world, "rede/dpo/encarregada").resolve_pending(discard_request(&items[1])).await.unwrap();
    record_image_consent(world, patient).await;
    clinician.resolve_pending(apply_request(&items[0])).await.unwrap();
    wait_until_queued_files_are_gone(world).await;
    assert_reads_back(world, kept, &bytes, &["centro"]).await;
    assert!(download_image(&centro, read_request(dropped)).await.is_err());
    assert_nothing_pending(world).await;
}

/// Puts a photograph with identifying text about its patient into the cut-off node's outbox.
pub(super) async fn queue_photograph(
    world: &ClinicFixture,
    node: &Cluster,
    patient: Id,
    agreed: Id,
    bytes: Bytes,
) -> (Id, Bytes) {
    let bytes = Bytes::from([&bytes[..], SECRET.as_bytes()].concat());
    let new = NewImage {
        unit_id: world.jardins.unit,
        name: SECRET.to_owned(),
        remarks: SECRET.to_owned(),
        ..new_image(world, patient, agreed, MediaType::Dicom)
    };
    let kept = upload_image(node, &new, &bytes).await.unwrap().image.unwrap();
    assert!(kept.provisional, "{kept:?}");
    (new.image_id, bytes)
}

fn assert_no_plaintext(world: &ClinicFixture) {
    let mut scanner = PlaintextScanner::default();
    scanner.add_needle(SECRET);
    let (finds, _) = scanner.find_in_files(world.cluster.directory());
    assert_eq!(finds, []);
}

async fn wait_until_queued_files_are_gone(world: &ClinicFixture) {
    until("the outbox to give up the bytes", || async {
        let files = fs::read_dir(outbox_directory(world)).unwrap().map(|entry| entry.unwrap().path());
        let parts: Vec<_> = files.filter(|path| path.extension().is_some_and(|ending| ending == "part")).collect();
        if parts.is_empty() { Ok(()) } else { Err(parts) }
    })
    .await;
}
