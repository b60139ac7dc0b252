//! When a node dies, stalls, is full or is unreachable, an acknowledged image survives and a started upload finishes. No image is
//! acknowledged while only one site has it.

use bytes::Bytes;
use futures_util::StreamExt;
use plantao_client::images::{PutOptions, UploadProgress};
use plantao_proto::public::v1::{self as wire, MediaType};
use plantao_test_harness::benchmark::assert_benchmark_time;
use plantao_test_harness::clinic::gallery::{
    MIB, assert_reads_back, begin_upload_request, chunk_files, download_image, error_code_of, get_image, image_client,
    new_image, read_request, record_image_consent, sample_dicom, send_chunks, split_into_chunks, start_upload,
    upload_image, wait_for_off_site_copy,
};
use plantao_test_harness::clinic::world::{ClinicFixture, SOFTWARE, random_id, refusal_code};
use plantao_test_harness::wait::until;
use std::fs;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;
use tonic::Code;

pub(crate) async fn interrupted_upload_resumes_through_any_node(world: &mut ClinicFixture) {
    let patient = world.patients[0];
    let agreed = record_image_consent(world, patient).await;
    let bytes = sample_dicom(50, 5 * MIB + 123);
    let pieces = split_into_chunks(&bytes);
    // Interrupt the upload after each chunk, and continue it on the other node each time.
    let new = new_image(world, patient, agreed, MediaType::Dicom);
    start_upload(world, &new, bytes.len() as u64).await.unwrap();
    for (at, node) in (0..6_usize).zip(["centro", "jardins"].into_iter().cycle()) {
        let there = until("the chunks that were sent", || async {
            let status = world.client_of(node).upload_status(new.upload_id).await.map_err(|error| error.to_string())?;
            // The other node has the chunks that were replicated to it.
            if status.next_sequence as usize == at { Ok(status) } else { Err(format!("{at}: {status:?}")) }
        });
        assert_eq!(there.await.chunk_count, 6);
        let sent = send_chunks(&mut image_client(world, node), new.upload_id, vec![pieces[at].clone()]).await.unwrap();
        assert_eq!(sent.next_sequence as usize, at + 1);
    }
    let source = Arc::new(bytes.clone());
    world.client_of("jardins").put_image(&new, source, |_| {}).await.unwrap();
    assert_reads_back(world, new.image_id, &bytes, &["centro", "jardins"]).await;

    // The receiving node dies halfway, and the client continues through the other node by itself.
    let new = new_image(world, patient, agreed, MediaType::Dicom);
    let bytes = sample_dicom(51, 20 * MIB + 5);
    start_upload(world, &new, bytes.len() as u64).await.unwrap();
    let sent = send_chunks(&mut image_client(world, "centro"), new.upload_id, split_into_chunks(&bytes)[..12].to_vec())
        .await
        .unwrap();
    assert_eq!(sent.next_sequence, 12);
    until("chunks on the other unit", || async {
        let files = chunk_files(world, "jardins").len();
        let status =
            world.client_of("jardins").upload_status(new.upload_id).await.map_err(|error| error.to_string())?;
        if status.next_sequence >= 8 { Ok(()) } else { Err(format!("{files} files, {status:?}")) }
    })
    .await;
    world.cluster.kill("centro").await;
    let both = world.cluster.client(SOFTWARE, &["centro", "jardins"]);
    let mut first = None;
    let committed = both
        .put_image(&new, Arc::new(bytes.clone()), |progress| {
            first.get_or_insert(progress);
        })
        .await
        .unwrap();
    // The chunks that the other unit already had were not sent again.
    assert!(matches!(first, Some(UploadProgress::Resumed { bytes }) if bytes >= 8 << 20), "{first:?}");
    // One unit is down: the second site is the off-site node.
    let acknowledged = committed.image.unwrap();
    assert!(acknowledged.sites == 2 && acknowledged.off_site, "{acknowledged:?}");
    assert_reads_back(world, new.image_id, &bytes, &["jardins"]).await;
    world.cluster.start_node("centro").await;
    // An image acknowledged while centro was down can be read through centro too.
    let (_, found) = download_image(&world.client_of("centro"), read_request(new.image_id)).await.unwrap();
    assert!(found == bytes);
}

pub(crate) async fn acknowledged_image_survives_loss_of_the_receiving_node(world: &mut ClinicFixture) {
    let patient = world.patients[0];
    let agreed = record_image_consent(world, patient).await;
    let new = new_image(world, patient, agreed, MediaType::Dicom);
    let bytes = sample_dicom(60, 6 * MIB);
    upload_image(&world.client_of("centro"), &new, &bytes).await.unwrap();
    world.cluster.kill("centro").await;
    assert_reads_back(world, new.image_id, &bytes, &["jardins"]).await;
    world.cluster.start_node("centro").await;
    world.cluster.kill("jardins").await;
    assert_reads_back(world, new.image_id, &bytes, &["centro"]).await;
    world.cluster.start_node("jardins").await;
    world.cluster.assert_digests_agree().await;
}

#[derive(PartialEq)]
enum ChunkSpace {
    Free,
    Full,
}

/// Restarts a node with or without room for chunks on its disk.
async fn restart_with_space(world: &mut ClinicFixture, node: &str, space: ChunkSpace) {
    const FULL: &str = "\n[chunks]\nreserve = \"500000 GiB\"\n";
    world.cluster.stop(node).await;
    let config = world.cluster.node(node).config_file().to_owned();
    let text = fs::read_to_string(&config).unwrap().replace(FULL, "");
    fs::write(&config, if space == ChunkSpace::Free { text } else { text + FULL }).unwrap();
    world.cluster.start_node(node).await;
    world.cluster.assert_digests_agree().await;
}

pub(crate) async fn full_disk_is_reported_and_harms_nothing_else(world: &mut ClinicFixture) {
    let patient = world.patients[0];
    let agreed = record_image_consent(world, patient).await;
    let bytes = sample_dicom(90, 2 * MIB + 9);
    restart_with_space(world, "jardins", ChunkSpace::Full).await;
    let before = chunk_files(world, "jardins").len();
    let new = new_image(world, patient, agreed, MediaType::Dicom);
    start_upload(world, &new, bytes.len() as u64).await.unwrap();
    let full =
        send_chunks(&mut image_client(world, "jardins"), new.upload_id, split_into_chunks(&bytes)).await.unwrap_err();
    assert_eq!((full.code(), error_code_of(&full)), (Code::ResourceExhausted, Some("2402")), "{full}");
    // The client gives up between two attempts, and still names the node's reason.
    let options = PutOptions { stall_timeout: Duration::from_secs(3), ..PutOptions::default() };
    let (large, source) = (new_image(world, patient, agreed, MediaType::Dicom), Arc::new(sample_dicom(92, 9 * MIB)));
    let stalled = world.client_of("jardins").put_image_with(&large, source, &options, |_| {}).await.unwrap_err();
    assert_eq!(stalled.code(), Some(2402), "{stalled}");
    // The node keeps serving, and has no half-written file.
    let incoming = world.cluster.node("jardins").data_dir().join("chunks/incoming");
    assert_eq!(fs::read_dir(incoming).unwrap().count(), 0);
    assert_eq!(chunk_files(world, "jardins").len(), before);
    world.client_of("jardins").add_record(world.record_request(random_id(), patient)).await.unwrap();
    // The upload succeeds through the other unit, with the off-site node as the second site.
    let committed = upload_image(&world.client_of("centro"), &new, &bytes).await.unwrap();
    assert!(committed.image.unwrap().off_site);
    assert_reads_back(world, new.image_id, &bytes, &["jardins", "centro"]).await;
    restart_with_space(world, "jardins", ChunkSpace::Free).await;
}

// The test looks for this violation: a visible image that only one site has.
pub(crate) async fn image_stored_at_only_one_site_is_not_acknowledged(world: &mut ClinicFixture) {
    let patient = world.patients[0];
    let agreed = record_image_consent(world, patient).await;
    let bytes = sample_dicom(91, MIB + 5);
    restart_with_space(world, "cofre", ChunkSpace::Full).await;
    world.cluster.kill("jardins").await;
    let new = new_image(world, patient, agreed, MediaType::Dicom);
    let centro = world.client_of("centro");
    centro.begin_upload(begin_upload_request(&new, bytes.len() as u64)).await.unwrap();
    let mut client = image_client(world, "centro");
    let sent = send_chunks(&mut client, new.upload_id, split_into_chunks(&bytes)).await.unwrap();
    assert_eq!((sent.next_sequence, sent.sites), (2, 1));
    let finish = |header| wire::FinishUploadRequest {
        header: Some(header),
        upload_id: new.upload_id.to_wire(),
        sha256: Bytes::copy_from_slice(&plantao_client::images::sha256_of(&bytes)),
        bytes: bytes.len() as u64,
    };
    let header = centro.new_header().unwrap();
    let answer = client.finish_upload(finish(header.clone())).await.unwrap().into_inner().result.unwrap();
    let wire::finish_upload_response::Result::Waiting(waiting) = answer else { panic!("{answer:?}") };
    assert_eq!(waiting.message, "waiting for off-site");
    assert!(waiting.upload.unwrap().waiting_for_off_site);
    let unseen = wire::GetImageRequest { read: None, image_id: new.image_id.to_wire() };
    assert_eq!(refusal_code(centro.get_image(unseen).await), 1201);
    let all = wire::ListImagesRequest { patient_id: patient.to_wire(), ..Default::default() };
    let seen: Vec<_> = centro.images(all).collect().await;
    assert!(seen.iter().all(|one| one.as_ref().unwrap().id != new.image_id.to_wire()));
    // With free space again, a retry of the same finish request is acknowledged.
    restart_with_space_while_one_is_down(world, "cofre").await;
    let committed = until("the acknowledgement", || async {
        let mut client = client.clone();
        let answer = client.finish_upload(finish(header.clone())).await.map_err(|status| status.to_string())?;
        match answer.into_inner().result.unwrap() {
            wire::finish_upload_response::Result::Committed(committed) => Ok(committed.image.unwrap()),
            other => Err(format!("{other:?}")),
        }
    })
    .await;
    assert!(committed.off_site && committed.sites == 2, "{committed:?}");
    assert_reads_back(world, new.image_id, &bytes, &["centro"]).await;
    world.cluster.start_node("jardins").await;
    world.cluster.assert_digests_agree().await;
}

async fn restart_with_space_while_one_is_down(world: &mut ClinicFixture, node: &str) {
    world.cluster.kill(node).await;
    let config = world.cluster.node(node).config_file().to_owned();
    let text = fs::read_to_string(&config).unwrap();
    fs::write(&config, text.replace("reserve = \"500000 GiB\"", "reserve = \"1 MiB\"")).unwrap();
    world.cluster.start_node(node).await;
}

// The node is killed during an upload, and the same call finishes through the other node. `upload_steps` covers a kill at each
// step of the commit.
pub(crate) async fn upload_fails_over_when_its_node_dies(world: &mut ClinicFixture) {
    let patient = world.patients[0];
    let agreed = record_image_consent(world, patient).await;
    let whole = 8 * MIB + 1;
    for (seed, enough) in (100..).zip([1, whole / 2, whole]) {
        let (bytes, new) = (sample_dicom(seed, whole), new_image(world, patient, agreed, MediaType::Dicom));
        let reached = Arc::new(Notify::new());
        let mut sending = tokio::spawn({
            let both = world.cluster.client(SOFTWARE, &["centro", "jardins"]);
            let (new, source, reached) = (new.clone(), Arc::new(bytes.clone()), Arc::clone(&reached));
            let tell = move |progress| match progress {
                UploadProgress::Sent { bytes } if bytes >= enough as u64 => reached.notify_one(),
                _ => {}
            };
            async move { both.put_image(&new, source, tell).await }
        });
        let ended = tokio::select! {
            () = reached.notified() => None,
            ended = &mut sending => Some(ended),
        };
        world.cluster.kill("centro").await;
        let ended = match ended {
            Some(ended) => ended,
            None => sending.await,
        };
        let committed = ended.unwrap().unwrap_or_else(|error| panic!("killed after {enough} bytes: {error}"));
        assert!(committed.image.unwrap().sites >= 2);
        assert_reads_back(world, new.image_id, &bytes, &["jardins"]).await;
        world.cluster.start_node("centro").await;
        world.cluster.assert_digests_agree().await;
        assert_reads_back(world, new.image_id, &bytes, &["centro"]).await;
    }
}

pub(crate) async fn a_read_does_not_wait_for_a_stalled_node(world: &ClinicFixture) {
    let patient = world.patients[0];
    let agreed = record_image_consent(world, patient).await;
    let bytes = sample_dicom(120, 2 * MIB);
    let new = new_image(world, patient, agreed, MediaType::Dicom);
    let before = chunk_files(world, "jardins");
    upload_image(&world.client_of("centro"), &new, &bytes).await.unwrap();
    wait_for_off_site_copy(world, new.image_id).await;
    for file in chunk_files(world, "jardins").into_iter().filter(|path| !before.contains(path)) {
        fs::remove_file(file).unwrap();
    }
    // The nearest holder accepts connections but never responds.
    let pid = i32::try_from(world.cluster.node("centro").pid().unwrap()).unwrap();
    let pid = rustix::process::Pid::from_raw(pid).unwrap();
    rustix::process::kill_process(pid, rustix::process::Signal::STOP).unwrap();
    let request = wire::ReadImageRequest { read: Some(plantao_client::services::LOCAL), ..read_request(new.image_id) };
    let started = std::time::Instant::now();
    let read = download_image(&world.client_of("jardins"), request).await;
    let took = started.elapsed();
    rustix::process::kill_process(pid, rustix::process::Signal::CONT).unwrap();
    let (_, found) = read.unwrap();
    assert!(found == bytes);
    // Waiting for the stalled node alone would take 30 s for one chunk, and then find no copy.
    assert_benchmark_time("the read", took, Duration::from_secs(28));
    world.cluster.wait_for_leader().await;
}

pub(crate) async fn fourth_node_stores_the_copies_of_an_offline_node(world: &mut ClinicFixture) {
    world.cluster.add_node(plantao_node_local::local_cluster::NodeSpec::unit("moema")).await;
    let patient = world.patients[0];
    let agreed = record_image_consent(world, patient).await;
    world.cluster.kill("jardins").await;
    // Link reports reveal the dead node within seconds. Until then, an image may still be placed on it.
    let leader = world.cluster.wait_for_leader().await;
    until("the dead node to be noticed", || async {
        let status = world.cluster.status("centro").await.map_err(|error| error.to_string())?;
        let dead = status.links.iter().any(|link| link.from_node_id == status.node_id && !link.reachable);
        if dead { Ok(()) } else { Err(leader.clone()) }
    })
    .await;
    for seed in 0..4_u8 {
        let bytes = sample_dicom(seed, MIB + 50);
        let new = new_image(world, patient, agreed, MediaType::Dicom);
        upload_image(&world.client_of("centro"), &new, &bytes).await.unwrap();
        until("three copies without the one that is away", || async {
            let now = get_image(&world.client_of("centro"), new.image_id).await;
            if now.copies == 3 && now.off_site { Ok(()) } else { Err(format!("{} copies", now.copies)) }
        })
        .await;
        assert_reads_back(world, new.image_id, &bytes, &["moema"]).await;
    }
    world.cluster.start_node("jardins").await;
    world.cluster.assert_digests_agree().await;
}
