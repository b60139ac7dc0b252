//! All clocks of a cluster are wrong at once: after a power cut, through one time server, or because servers from one template
//! read their hardware clock in the wrong zone.

use crate::cluster::leadership::run_cli;
use plantao_client::Id;
use plantao_proto::public::v1::{GrantConsentRequest, MediaType, Purpose, RequestHeader};
use plantao_test_harness::clinic::gallery::{new_image, sample_png, upload_image};
use plantao_test_harness::clinic::world::{ClinicFixture, MINUTE, random_id};
use plantao_test_harness::machine::clocks::{FAKETIME, has_faketime};
use plantao_test_harness::wait::until;
use std::time::SystemTime;

const NODES: [&str; 3] = ["centro", "jardins", "cofre"];

/// Stops all nodes and restarts them under the wrapper command `words`.
async fn restart_all_under(world: &mut ClinicFixture, words: &[&str]) {
    for node in NODES {
        world.cluster.stop(node).await;
        world.cluster.set_wrapper(node, words);
    }
    for node in NODES {
        world.cluster.start_node(node).await;
    }
}

/// Builds a request header as a program does that does not know the cluster's clock.
fn local_clock_header() -> Option<RequestHeader> {
    let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap();
    let not_after_ms = i64::try_from(since.as_millis()).unwrap() + 20_000;
    Some(RequestHeader { request_id: Id::random().unwrap().to_wire(), not_after_ms })
}

pub(crate) async fn clocks_that_were_hours_ahead_stop_no_write(world: &mut ClinicFixture) {
    if !has_faketime() {
        return;
    }
    let preload = format!("LD_PRELOAD={FAKETIME}");
    restart_all_under(world, &["env", &preload, "FAKETIME=+8h", "FAKETIME_DONT_FAKE_MONOTONIC=1"]).await;
    // Compared with these nodes, every program's clock is eight hours slow. The client library learns the cluster's time.
    let (slow, record) = (world.client_of("centro"), random_id());
    until("a record by a slow clock", || async {
        let added = slow.add_record(world.record_request(record, world.patients[0])).await;
        added.map(drop).map_err(|error| error.to_string())
    })
    .await;

    restart_all_under(world, &[]).await;
    let through = world.client_of("jardins");
    until("a record by the right clock", || async {
        let request = plantao_proto::public::v1::AddRecordRequest {
            header: local_clock_header(),
            ..world.record_request(random_id(), world.patients[0])
        };
        through.add_record(request).await.map(drop).map_err(|error| error.to_string())
    })
    .await;
    a_consent_that_ends_in_four_hours_covers_a_photograph(world).await;
    for command in ["status", "doctor"] {
        until("an operator to see it", || async {
            let (code, output) = run_cli(&world.cluster, &[command]).await;
            let is_told =
                output.contains("the cluster's time is 7 h 5") && output.contains(" ahead of the clocks, until 20");
            if is_told { Ok(()) } else { Err(format!("{command}: {code} {output}")) }
        })
        .await;
    }
    world.cluster.assert_digests_agree().await;
}

async fn a_consent_that_ends_in_four_hours_covers_a_photograph(world: &ClinicFixture) {
    let (through, patient, consent) = (world.client_of("jardins"), world.patients[0], random_id());
    let now_ms = jiff::Timestamp::now().as_millisecond();
    let request = GrantConsentRequest {
        consent_id: consent.to_wire(),
        patient_id: patient.to_wire(),
        unit_id: world.centro.unit.to_wire(),
        purposes: vec![Purpose::ClinicalImages.into()],
        valid_from_ms: now_ms,
        valid_until_ms: now_ms + 240 * MINUTE,
        document: b"{}".to_vec().into(),
        ..Default::default()
    };
    through.grant_consent(request).await.unwrap();
    until("the leader to note the time of day", || async {
        let photograph = new_image(world, patient, consent, MediaType::Png);
        upload_image(&through, &photograph, &sample_png(8)).await.map(drop).map_err(|error| error.to_string())
    })
    .await;
}
