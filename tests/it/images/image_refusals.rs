//! An invalid upload is refused and leaves nothing. Only permitted roles can read an image, and the audit trail records it.

use bytes::Bytes;
use plantao_client::Id;
use plantao_client::images::{NewImage, PutError, ReadError};
use plantao_proto::public::v1::{self as wire, MediaType};
use plantao_test_harness::clinic::gallery::{
    MIB, assert_reads_back, chunk_files, download_image, error_code_of, image_client, new_image, read_request,
    record_image_consent, sample_dicom, send_chunks, split_into_chunks, start_upload, upload_image, wait_for_copies,
};
use plantao_test_harness::clinic::world::{ClinicFixture, random_id, refusal_code};
use plantao_test_harness::wait::until;
use tonic::Code;

pub(crate) async fn invalid_upload_is_refused(world: &ClinicFixture) {
    let patient = world.patients[2];
    let agreed = record_image_consent(world, patient).await;
    let new = || new_image(world, patient, agreed, MediaType::Dicom);
    // Invalid requests to begin an upload.
    assert_eq!(refusal_code(start_upload(world, &new(), 0).await), 1401, "0 bytes");
    assert_eq!(refusal_code(start_upload(world, &new(), (2 << 30) + 1).await), 1401, "over 2 GiB");
    assert_eq!(
        refusal_code(start_upload(world, &NewImage { patient_id: random_id(), ..new() }, 500).await),
        1201,
        "nobody"
    );
    assert_eq!(
        refusal_code(start_upload(world, &NewImage { consent_id: random_id(), ..new() }, 500).await),
        1201,
        "no consent"
    );
    assert_eq!(
        refusal_code(start_upload(world, &NewImage { unit_id: random_id(), ..new() }, 500).await),
        1201,
        "no such unit"
    );
    assert_eq!(
        refusal_code(start_upload(world, &NewImage { kind: "a b".to_owned(), ..new() }, 500).await),
        1401,
        "its kind"
    );
    assert_eq!(
        refusal_code(start_upload(world, &NewImage { name: "a\0b".to_owned(), ..new() }, 500).await),
        1401,
        "its name"
    );
    assert_eq!(
        refusal_code(start_upload(world, &NewImage { media_type: MediaType::Unspecified, ..new() }, 500).await),
        1401
    );
    let long = NewImage { remarks: "é".repeat(2_000), ..new() };
    assert_eq!(refusal_code(start_upload(world, &long, 500).await), 1401, "more than one frame holds");
    let other_consent = record_image_consent(world, world.patients[0]).await;
    assert_eq!(
        refusal_code(start_upload(world, &NewImage { consent_id: other_consent, ..new() }, 500).await),
        1302,
        "another's consent"
    );

    let mut centro = image_client(world, "centro");
    let bytes = sample_dicom(1, 2 * MIB + 10);
    let pieces = split_into_chunks(&bytes);
    let header = || Some(world.client_of("centro").new_header().unwrap());
    let finish = |upload: Id, sha256: Bytes, bytes: u64| wire::FinishUploadRequest {
        header: header(),
        upload_id: upload.to_wire(),
        sha256,
        bytes,
    };
    let sha256 = |bytes: &[u8]| Bytes::copy_from_slice(&plantao_client::images::sha256_of(bytes));

    // Chunks for an upload that was never begun.
    let unknown = send_chunks(&mut centro, random_id(), pieces.clone()).await.unwrap_err();
    assert_eq!(error_code_of(&unknown), Some("1201"), "{unknown}");
    // Invalid chunks: out of order, too short, too long, past the end, or different from an earlier attempt.
    let upload = new();
    start_upload(world, &upload, bytes.len() as u64).await.unwrap();
    let gap = send_chunks(&mut centro, upload.upload_id, vec![pieces[1].clone()]).await.unwrap_err();
    assert_eq!((gap.code(), error_code_of(&gap)), (Code::FailedPrecondition, Some("1620")), "{gap}");
    for (sequence, data) in [
        (0, bytes.slice(..MIB - 1)),
        (0, bytes.slice(..MIB + 1)),
        (0, Bytes::new()),
        (2, bytes.slice(2 * MIB..2 * MIB + 9)),
        (3, bytes.slice(..MIB)),
    ] {
        let odd = send_chunks(&mut centro, upload.upload_id, vec![(sequence, data)]).await.unwrap_err();
        assert_eq!((odd.code(), error_code_of(&odd)), (Code::InvalidArgument, Some("1621")), "{sequence}: {odd}");
    }
    let early = centro.finish_upload(finish(upload.upload_id, sha256(&bytes), bytes.len() as u64)).await.unwrap_err();
    assert_eq!(error_code_of(&early), Some("1626"), "{early}");
    let taken = send_chunks(&mut centro, upload.upload_id, pieces[..2].to_vec()).await.unwrap();
    assert_eq!((taken.next_sequence, taken.chunk_count), (2, 3));
    // A repeated chunk is skipped if it is identical, and refused if it differs.
    let taken = send_chunks(&mut centro, upload.upload_id, pieces[..2].to_vec()).await.unwrap();
    assert_eq!(taken.next_sequence, 2);
    let changed = send_chunks(&mut centro, upload.upload_id, vec![(1, sample_dicom(200, MIB))]).await.unwrap_err();
    assert_eq!(error_code_of(&changed), Some("1622"), "{changed}");
    send_chunks(&mut centro, upload.upload_id, vec![pieces[2].clone()]).await.unwrap();
    // Finish requests with the wrong digest or the wrong size.
    let mismatch =
        centro.finish_upload(finish(upload.upload_id, sha256(b"other"), bytes.len() as u64)).await.unwrap_err();
    assert_eq!((mismatch.code(), error_code_of(&mismatch)), (Code::InvalidArgument, Some("1624")), "{mismatch}");
    let mismatch = centro.finish_upload(finish(upload.upload_id, sha256(&bytes), 1)).await.unwrap_err();
    assert_eq!(error_code_of(&mismatch), Some("1625"), "{mismatch}");
    let unseen = wire::GetImageRequest { read: None, image_id: upload.image_id.to_wire() };
    assert_eq!(
        refusal_code(world.client_of("centro").get_image(unseen.clone()).await),
        1201,
        "visible before its commit"
    );
    world.client_of("jardins").abandon_upload(upload.upload_id).await.unwrap();
    let gone = send_chunks(&mut centro, upload.upload_id, pieces.clone()).await.unwrap_err();
    assert!(matches!(error_code_of(&gone), Some("1201" | "1601")), "{gone}");
    assert_eq!(refusal_code(world.client_of("centro").get_image(unseen).await), 1201);

    // An upload with the wrong media type is refused, and none of it is kept.
    let upload = NewImage { media_type: MediaType::Jpeg, ..new() };
    start_upload(world, &upload, bytes.len() as u64).await.unwrap();
    let odd = send_chunks(&mut centro, upload.upload_id, pieces.clone()).await.unwrap_err();
    assert_eq!((odd.code(), error_code_of(&odd)), (Code::InvalidArgument, Some("1623")), "{odd}");
    let refused = upload_image(&world.client_of("centro"), &upload, &bytes).await;
    assert!(matches!(&refused, Err(PutError::Call(error)) if error.code() == Some(1623)), "{refused:?}");
    world.client_of("centro").abandon_upload(upload.upload_id).await.unwrap();
}

pub(crate) async fn revoked_consent_blocks_the_image(world: &ClinicFixture) {
    let patient = world.patients[1];
    let agreed = record_image_consent(world, patient).await;
    // Consents from earlier tests would also cover this image.
    let all = wire::ListConsentsRequest { read: None, patient_id: patient.to_wire(), page: None, to_revoke: false };
    let centro = world.client_of("centro");
    let bytes = sample_dicom(3, 5_000);
    let new = new_image(world, patient, agreed, MediaType::Dicom);
    upload_image(&centro, &new, &bytes).await.unwrap();
    for one in centro.list_consents(all).await.unwrap().consents {
        let request = wire::RevokeConsentRequest {
            header: None,
            consent_id: one.id.clone(),
            seen_version: one.version,
            reason: "mudou de ideia".to_owned(),
        };
        centro.revoke_consent(request).await.unwrap();
    }
    for node in ["centro", "jardins"] {
        let refused = download_image(&world.client_of(node), read_request(new.image_id)).await;
        assert!(matches!(&refused, Err(ReadError::Call(error)) if error.code() == Some(1301)), "{node}: {refused:?}");
    }
    wait_for_copies(world).await;
    let before = chunk_files(world, "centro").len();
    let refused =
        upload_image(&centro, &new_image(world, patient, agreed, MediaType::Dicom), &sample_dicom(4, 6_000)).await;
    assert!(matches!(&refused, Err(PutError::Call(error)) if error.code() == Some(1301)), "{refused:?}");
    assert_eq!(chunk_files(world, "centro").len(), before, "what nobody agreed to was written");
    // A new consent makes the image readable again.
    record_image_consent(world, patient).await;
    assert_reads_back(world, new.image_id, &bytes, &["jardins"]).await;
}

pub(crate) async fn only_permitted_roles_read_an_image(world: &ClinicFixture) {
    let patient = world.patients[0];
    let agreed = record_image_consent(world, patient).await;
    let bytes = sample_dicom(6, 5_000);
    let new = new_image(world, patient, agreed, MediaType::Dicom);
    let committed = upload_image(&world.client_of("centro"), &new, &bytes).await.unwrap().image.unwrap();
    assert!(committed.name.is_empty() && !committed.sha256.is_empty(), "an acknowledgement is no read: {committed:?}");
    let begun = new_image(world, patient, agreed, MediaType::Dicom);
    start_upload(world, &begun, 5_000).await.unwrap();
    // Callers of another unit or another role.
    for who in
        ["jardins/clinician/doutora", "centro/reception/recepcao", "rede/auditor/auditora", "centro/finance/caixa"]
    {
        let outsider = world.cluster.client(who, &["centro"]);
        let refused = download_image(&outsider, read_request(new.image_id)).await;
        assert!(matches!(&refused, Err(ReadError::Call(error)) if error.code() == Some(1001)), "{who}: {refused:?}");
        let shown = wire::GetImageRequest { read: None, image_id: new.image_id.to_wire() };
        assert_eq!(refusal_code(outsider.get_image(shown).await), 1001, "{who}");
        let listed = wire::ListImagesRequest { patient_id: patient.to_wire(), ..Default::default() };
        assert_eq!(refusal_code(outsider.list_images(listed).await), 1001, "{who}");
        let verified = wire::VerifyImageRequest { read: None, image_id: new.image_id.to_wire() };
        assert_eq!(refusal_code(outsider.verify_image(verified).await), 1001, "{who}");
        assert_eq!(refusal_code(outsider.upload_status(begun.upload_id).await), 1001, "{who}");
        assert_eq!(refusal_code(outsider.abandon_upload(begun.upload_id).await), 1001, "{who}");
        let sent = upload_image(&outsider, &new_image(world, patient, agreed, MediaType::Dicom), &bytes).await;
        assert!(matches!(&sent, Err(PutError::Call(error)) if error.code() == Some(1001)), "{who}: {sent:?}");
    }
    let doctor = world.cluster.client("centro/clinician/doutor", &["jardins"]);
    let (_, found) = download_image(&doctor, read_request(new.image_id)).await.unwrap();
    assert!(found == bytes);
    doctor.abandon_upload(begun.upload_id).await.unwrap();
}

pub(crate) async fn image_reads_are_audited(world: &ClinicFixture) {
    let patient = world.patients[0];
    let agreed = record_image_consent(world, patient).await;
    let new = new_image(world, patient, agreed, MediaType::Dicom);
    let bytes = sample_dicom(4, 5_000);
    upload_image(&world.client_of("centro"), &new, &bytes).await.unwrap();
    assert_reads_back(world, new.image_id, &bytes, &["jardins"]).await;
    let auditor = world.cluster.client("rede/auditor/auditora", &["centro"]);
    until("the read in the trail", || async {
        let request = wire::ListEntriesRequest {
            patient_id: patient.to_wire(),
            module: wire::Module::Images.into(),
            page_size: 500,
            ..Default::default()
        };
        let entries = auditor.list_entries(request).await.map_err(|error| error.to_string())?.entries;
        let of = |action: &str| {
            entries.iter().filter(|e| e.object_id == new.image_id.to_wire() && e.action == action).count()
        };
        if of("read") == 1 && of("create") == 1 && of("commit") == 1 { Ok(()) } else { Err(format!("{entries:?}")) }
    })
    .await;
}
