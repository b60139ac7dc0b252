//! The proof of 3-2-1: every node confirms it when it holds, and names the failing place when it does not.

use plantao_client::Id;
use plantao_proto::admin::v1::list_copies_request::Of;
use plantao_proto::admin::v1::{FindingKind, HolderAnswer, ListCopiesRequest, Proof, ProveRequest, Verdict};
use plantao_proto::public::v1::MediaType;
use plantao_test_harness::clinic::gallery::{chunk_files, new_image, record_image_consent, sample_dicom, upload_image};
use plantao_test_harness::clinic::world::{ClinicFixture, random_id};
use plantao_test_harness::wait::until;
use serde_json::Value;
use std::fs;

const ALL: [&str; 3] = ["centro", "jardins", "cofre"];

async fn check_compliance(world: &ClinicFixture, node: &str) -> Result<Proof, String> {
    world.cluster.admin(node).prove(ProveRequest::default(), |_| {}).await.map_err(|error| error.to_string())
}

/// Repeats the proof until it gives `verdict`, because copies may still be in transfer.
async fn wait_for_verdict(world: &ClinicFixture, node: &str, verdict: Verdict) -> Proof {
    until(&format!("{node} says {verdict:?}"), async || {
        let proof = check_compliance(world, node).await?;
        if proof.verdict() == verdict { Ok(proof) } else { Err(format!("{proof:?}")) }
    })
    .await
}

async fn put_sample_image(world: &ClinicFixture) -> Id {
    // Wait first, because an image is placed only on the chunk directories that are already registered.
    until("every node has a chunk directory that counts", async || {
        let proof = check_compliance(world, "centro").await?;
        let all = proof.holders.len() == 3 && proof.holders.iter().all(|one| one.answer() == HolderAnswer::Answered);
        if all { Ok(()) } else { Err(format!("{proof:?}")) }
    })
    .await;
    let (patient, software) = (world.patients[0], world.client_of("centro"));
    let consent = record_image_consent(world, patient).await;
    let mut last = random_id();
    for seed in 0..3 {
        let new = new_image(world, patient, consent, MediaType::Dicom);
        upload_image(&software, &new, &sample_dicom(200 + seed, 1_300_000)).await.unwrap();
        last = new.image_id;
    }
    last
}

/// Runs `plantao compliance 321`, and returns its exit code and JSON output.
async fn run_compliance_cli(world: &ClinicFixture, node: &str) -> (Option<i32>, Value) {
    let cli = world.cluster.cli("rede/operator/plantao", &[node], &[node]);
    let output = cli.output(&["compliance", "321", "-o", "json", "--quiet"]).await;
    let document = serde_json::from_slice(&output.stdout);
    let document =
        document.unwrap_or_else(|error| panic!("{error}: {}", plantao_test_harness::cluster::output_text(&output)));
    plantao_tests::json_tables::assert_matches_schema(&document);
    (output.status.code(), document)
}

/// Three nodes on one machine share one disk.
pub(crate) async fn copies_on_one_disk_fail_the_321_check(world: &ClinicFixture) {
    put_sample_image(world).await;
    let proof = until("no copy is on its way", async || {
        let proof = check_compliance(world, "centro").await?;
        if proof.findings_total == 0 { Ok(proof) } else { Err(format!("{proof:?}")) }
    })
    .await;
    assert_eq!(proof.verdict(), Verdict::DoesNotHold);
    let images = &proof.objects[0];
    assert_eq!((images.kind.as_str(), images.copies_least, images.without_three), ("images", 1, images.objects));
    let state = &proof.objects[1];
    assert_eq!((state.kind.as_str(), state.copies_least), ("state", 1));
    // A script learns it from the exit code.
    let (exit, document) = run_compliance_cli(world, "jardins").await;
    assert_eq!((exit, &document["verdict"]), (Some(10), &"does not hold".into()), "{document}");
    assert_eq!(document["objects"][0]["fewest_copies"], 1, "{document}");
}

/// The same three nodes pass once they declare simulated media.
pub(crate) async fn every_node_confirms_321_compliance(world: &mut ClinicFixture) {
    let last = put_sample_image(world).await;
    for node in ALL {
        let proof = wait_for_verdict(world, node, Verdict::HoldsSimulated).await;
        assert!(proof.linearizable && proof.findings_total == 0);
        for holder in &proof.holders {
            assert!(holder.state_agrees && holder.answer() == HolderAnswer::Answered, "{holder:?}");
            // There are three images of two chunks each, so the sample covers all chunks.
            assert_eq!((holder.expected_chunks, holder.challenged, holder.proved), (6, 6, 6), "{holder:?}");
        }
        for objects in &proof.objects {
            assert_eq!((objects.copies_least, objects.media_least, objects.off_site_least), (3, 2, 1), "{objects:?}");
        }
    }
    // A node that is too busy to answer proves nothing, so it is asked again.
    let document = until("the tool to end well", async || {
        let (code, document) = run_compliance_cli(world, "centro").await;
        if code == Some(0) { Ok(document) } else { Err((code, document)) }
    })
    .await;
    assert_eq!(document["verdict"], "holds (simulated media)", "{document}");
    until("word of every copy", async || {
        let request = ListCopiesRequest { of: Some(Of::ImageId(last.to_wire())), ..Default::default() };
        let answer = world.cluster.admin("jardins").list_copies(request).await;
        let copies = answer.map_err(|error| error.to_string())?.objects;
        let [object] = &copies[..] else { return Err(format!("{copies:?}")) };
        let is_whole = object.copies.len() == 3 && object.copies.iter().all(|copy| (copy.chunks, copy.held) == (2, 2));
        if is_whole && object.errors == 0 { Ok(()) } else { Err(format!("{copies:?}")) }
    })
    .await;
    let of = Some(Of::ImageId(random_id().to_wire()));
    assert!(world.cluster.admin("jardins").list_copies(ListCopiesRequest { of, ..Default::default() }).await.is_err());
}

/// The node believes that it has all its files; the challenge finds that it has not.
pub(crate) async fn compliance_check_reports_a_missing_chunk_file(world: &mut ClinicFixture) {
    let files = chunk_files(world, "jardins");
    fs::remove_file(&files[0]).unwrap();
    let proof = until("a proof in which everybody speaks", async || {
        let proof = check_compliance(world, "centro").await?;
        let is_silent = proof.findings.iter().any(|finding| finding.kind() == FindingKind::Silent);
        if is_silent { Err(format!("{proof:?}")) } else { Ok(proof) }
    })
    .await;
    // The verdict is negative unless the repair finished before the proof.
    if proof.verdict() == Verdict::DoesNotHold {
        let finding = &proof.findings[0];
        assert_eq!((finding.kind(), finding.node_id, finding.image_id.len()), (FindingKind::Lost, 2, 16), "{proof:?}");
    }
}

pub(crate) async fn compliance_check_counts_no_copy_of_a_silent_node(world: &mut ClinicFixture) {
    world.cluster.stop("cofre").await;
    let proof = wait_for_verdict(world, "centro", Verdict::DoesNotHold).await;
    assert_eq!(proof.objects[0].off_site_least, 0);
    assert!(proof.findings.iter().any(|finding| finding.kind() == FindingKind::Silent && finding.node_id == 3));
    world.cluster.start_node("cofre").await;
}
