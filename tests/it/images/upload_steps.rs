//! Kills the node that receives an upload at each step of the commit. An image is visible only when two sites have its bytes, and
//! an unacknowledged upload finishes through another node.

use bytes::Bytes;
use plantao_client::Cluster;
use plantao_client::images::{NewImage, sha256_of};
use plantao_proto::admin::v1::{NodeRole, TransferLeadershipRequest};
use plantao_proto::public::v1::image_service_client::ImageServiceClient;
use plantao_proto::public::v1::{self as wire, MediaType};
use plantao_test_harness::clinic::gallery::{
    MIB, assert_reads_back, chunk_files, get_image, image_client, new_image, record_image_consent, sample_dicom,
    send_chunks, split_into_chunks, start_upload, upload_image, wait_for_copies,
};
use plantao_test_harness::clinic::world::{ClinicFixture, SOFTWARE};
use plantao_test_harness::wait::until;
use rustix::process::{Pid, Signal, kill_process};
use std::time::Duration;
use tokio::time::{sleep, timeout};
use tonic::transport::Channel;

/// The step that an upload has reached when its node dies.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum UploadStep {
    /// The intent is in the log, and nothing else.
    Announced,
    /// Some chunks are durable on the receiving node.
    ChunksOnOneNode,
    /// All chunks are durable on the receiving node and on the other unit.
    OnTwoSites,
    /// The commit entry is in the receiving node's log, and no other node has it.
    Proposed,
    /// The commit entry is committed, but the client may have no response.
    Committed,
}

const STEPS: [UploadStep; 5] = [
    UploadStep::Announced,
    UploadStep::ChunksOnOneNode,
    UploadStep::OnTwoSites,
    UploadStep::Proposed,
    UploadStep::Committed,
];

pub(super) fn send_signal(world: &ClinicFixture, node: &str, signal: Signal) {
    let pid = world.cluster.node(node).pid().and_then(|pid| Pid::from_raw(pid.try_into().unwrap())).unwrap();
    kill_process(pid, signal).unwrap();
}

pub(crate) async fn move_leadership_to(world: &ClinicFixture, node: &str) {
    let operator = world.cluster.client("rede/operator/plantao", &["centro", "jardins", "cofre"]);
    let to_node_id = world.cluster.status(node).await.unwrap().node_id;
    until("the lead of the node that takes it", || async {
        if world.cluster.wait_for_leader().await == node {
            return Ok(());
        }
        let request = TransferLeadershipRequest { to_node_id, ..Default::default() };
        let asked = operator.transfer_leadership(request).await;
        Err(format!("{:?}", asked.err().map(|error| error.to_string())))
    })
    .await;
}

async fn is_image_visible(cluster: &Cluster, new: &NewImage) -> bool {
    let read = Some(wire::ReadOptions { consistency: wire::Consistency::Local.into(), ..Default::default() });
    let request = wire::GetImageRequest { read, image_id: new.image_id.to_wire() };
    cluster.get_image(request).await.is_ok()
}

/// Sends the finish request on an open connection, without waiting for the response.
fn send_finish_request(
    world: &ClinicFixture,
    mut client: ImageServiceClient<Channel>,
    new: &NewImage,
    bytes: &Bytes,
) -> tokio::task::JoinHandle<()> {
    let request = wire::FinishUploadRequest {
        header: Some(world.client_of("centro").new_header().unwrap()),
        upload_id: new.upload_id.to_wire(),
        sha256: sha256_of(bytes).to_vec().into(),
        bytes: bytes.len() as u64,
    };
    tokio::spawn(async move {
        let _ = client.finish_upload(request).await;
    })
}

pub(crate) async fn upload_survives_its_node_dying_at_each_commit_step(world: &mut ClinicFixture) {
    let patient = world.patients[0];
    let agreed = record_image_consent(world, patient).await;
    for (step, seed) in STEPS.into_iter().zip(170..) {
        // The receiving node must lead, so that its proposal reaches its own log first.
        move_leadership_to(world, "centro").await;
        let bytes = sample_dicom(seed, 3 * MIB + 7);
        let new = new_image(world, patient, agreed, MediaType::Dicom);
        let (here, there) = (chunk_files(world, "centro").len(), chunk_files(world, "jardins").len());
        start_upload(world, &new, bytes.len() as u64).await.unwrap();
        let sent = match step {
            UploadStep::Announced => Vec::new(),
            UploadStep::ChunksOnOneNode => split_into_chunks(&bytes)[..2].to_vec(),
            _ => split_into_chunks(&bytes),
        };
        let mut sender = image_client(world, "centro");
        // Repair may still add files from earlier tests, so the count is a lower bound.
        if !sent.is_empty() {
            send_chunks(&mut sender, new.upload_id, sent.clone()).await.unwrap();
            assert!(chunk_files(world, "centro").len() >= here + sent.len(), "answered before they are durable");
        }
        if step >= UploadStep::OnTwoSites {
            until("all chunks on the other unit", || async {
                let files = chunk_files(world, "jardins").len();
                if files >= there + sent.len() { Ok(()) } else { Err(files) }
            })
            .await;
        }
        assert!(!is_image_visible(&world.client_of("centro"), &new).await, "{step:?}: seen before it is finished");
        match step {
            UploadStep::Proposed => {
                for node in ["jardins", "cofre"] {
                    send_signal(world, node, Signal::STOP);
                }
                let last = world.cluster.status("centro").await.unwrap().last_log_index;
                let finishing = send_finish_request(world, sender, &new, &bytes);
                until("the commit in the leader's log", || async {
                    let status = world.cluster.status("centro").await.map_err(|error| error.to_string())?;
                    // A leader that is alone for some seconds steps down, which can happen on a stalled machine.
                    let is_over = status.last_log_index > last || status.role() != NodeRole::Leader;
                    if is_over { Ok(()) } else { Err(format!("{}", status.last_log_index)) }
                })
                .await;
                finishing.abort();
            }
            UploadStep::Committed => {
                let finishing = send_finish_request(world, sender, &new, &bytes);
                until("the image on the other unit", || async {
                    if is_image_visible(&world.client_of("jardins"), &new).await { Ok(()) } else { Err("not yet") }
                })
                .await;
                finishing.abort();
            }
            UploadStep::Announced | UploadStep::ChunksOnOneNode | UploadStep::OnTwoSites => {}
        }
        world.cluster.kill("centro").await;
        if step == UploadStep::Proposed {
            for node in ["jardins", "cofre"] {
                send_signal(world, node, Signal::CONT);
            }
        }
        // If the image is visible, its bytes must be readable.
        let jardins = world.cluster.client(SOFTWARE, &["jardins"]);
        match step {
            UploadStep::Announced | UploadStep::ChunksOnOneNode | UploadStep::OnTwoSites => {
                assert!(!is_image_visible(&jardins, &new).await, "{step:?}: seen, and nobody asked to commit it");
            }
            // The entry may still wait in the stalled nodes' sockets. No failure was reported, so either outcome is valid.
            UploadStep::Proposed if !is_image_visible(&jardins, &new).await => {}
            UploadStep::Proposed | UploadStep::Committed => {
                assert_reads_back(world, new.image_id, &bytes, &["jardins"]).await
            }
        }
        let committed = upload_image(&jardins, &new, &bytes).await.unwrap_or_else(|error| panic!("{step:?}: {error}"));
        assert!(committed.image.unwrap().sites >= 2, "{step:?}");
        assert_reads_back(world, new.image_id, &bytes, &["jardins"]).await;
        world.cluster.start_node("centro").await;
        world.cluster.assert_digests_agree().await;
        assert_reads_back(world, new.image_id, &bytes, &["centro"]).await;
        // Wait for repair to finish, so that its files are not mistaken for the next upload's.
        until("three copies", || async {
            let copies = get_image(&world.client_of("centro"), new.image_id).await.copies;
            if copies == 3 { Ok(()) } else { Err(copies) }
        })
        .await;
    }
}

// In a single-call upload the chunks need not wait for the intent. With the other nodes stalled, the chunks are written before
// the intent can be committed.
pub(crate) async fn chunks_are_written_before_the_upload_intent_commits(world: &mut ClinicFixture) {
    let patient = world.patients[0];
    let agreed = record_image_consent(world, patient).await;
    move_leadership_to(world, "centro").await;
    wait_for_copies(world).await;
    let (bytes, before) = (sample_dicom(190, 70_000), chunk_files(world, "centro"));
    let new = new_image(world, patient, agreed, MediaType::Dicom);
    for node in ["jardins", "cofre"] {
        send_signal(world, node, Signal::STOP);
    }
    let putting = tokio::spawn({
        let (centro, new, bytes) = (world.client_of("centro"), new.clone(), bytes.clone());
        async move { upload_image(&centro, &new, &bytes).await }
    });
    let written = timeout(Duration::from_secs(20), async {
        while chunk_files(world, "centro").len() == before.len() {
            sleep(Duration::from_millis(5)).await;
        }
    });
    let written = written.await;
    let seen = is_image_visible(&world.client_of("centro"), &new).await;
    for node in ["jardins", "cofre"] {
        send_signal(world, node, Signal::CONT);
    }
    written.unwrap();
    assert!(!seen, "seen before anybody else knew of it");
    assert!(putting.await.unwrap().unwrap().image.unwrap().sites >= 2);
    assert_reads_back(world, new.image_id, &bytes, &["centro", "jardins"]).await;
}
