//! All nodes are lost while pending items are open, and the cluster is restored from its archive.

use super::{
    CLINICIAN, CUT_OFF_NODE, OTHERS, apply_request, cut_off_and_wait, expect_provisional, majority_client, new_booking,
    new_patient, note_request, pending_items, read_appointment, read_record, reception, reconnect, request_results,
    slot,
};
use crate::cluster::quorum::OperatorTerminal;
use plantao_proto::public::v1::{self as wire, PendingTopic, ResultState};
use plantao_test_harness::clinic::world::{ClinicFixture, book_request};
use plantao_test_harness::cluster::output_text;
use plantao_test_harness::wait::until;

/// Leaves only `centro` running.
pub(super) async fn pending_items_and_results_are_restored_from_the_archive(world: &mut ClinicFixture) {
    let (patient, terminal, centro) = (new_patient(world).await, reception(world), world.client_of("centro"));
    let noted = note_request(world, patient, "primeira versão");
    centro.add_record(noted.clone()).await.unwrap();
    let correction = |document: &str| wire::AmendRecordRequest {
        header: None,
        record_id: noted.record_id.clone(),
        seen_version: 1,
        reason: "correção".to_owned(),
        document: document.to_owned().into(),
        authored_ms: None,
    };
    cut_off_and_wait(world).await;
    let [free, taken] = [0, 1].map(|nth| book_request(patient, slot(world, 30, nth)));
    new_booking(world, world.patients[0], slot(world, 30, 1)).await;
    centro.amend_record(correction("texto de centro")).await.unwrap();
    let answers = [
        terminal.book(free).await,
        terminal.book(taken.clone()).await,
        terminal.amend_record(correction("só na pendência")).await,
    ];
    let requests = answers.map(|answer| expect_provisional(answer).request_id);
    reconnect(world).await;
    let (decided, items) = (request_results(world, &requests).await, pending_items(world, CLINICIAN).await);
    let states: Vec<_> = decided.iter().map(wire::RequestResult::state).collect();
    assert_eq!(states, [ResultState::Confirmed, ResultState::Pending, ResultState::Pending]);
    assert_eq!(
        items.iter().map(wire::Pending::topic).collect::<Vec<_>>(),
        [PendingTopic::Booking, PendingTopic::Chart]
    );

    destroy_and_restore_cluster(world).await;

    let request = wire::GetResultsRequest { read: None, request_ids: requests.map(|id| id.to_wire()).to_vec() };
    assert_eq!(until("the restored node", || centro.get_results(request.clone())).await.results, decided);
    assert_eq!(pending_items(world, CLINICIAN).await, items);
    let (clinician, later) = (majority_client(world, CLINICIAN), Some(slot(world, 30, 2)));
    clinician
        .resolve_pending(wire::ResolvePendingRequest { slot: later.clone(), ..apply_request(&items[0]) })
        .await
        .unwrap();
    clinician.resolve_pending(apply_request(&items[1])).await.unwrap();
    assert_eq!(read_appointment(&centro, &taken).await.unwrap().slot, later);
    assert_eq!(read_record(&centro, &noted).await.unwrap().document, "só na pendência");
}

async fn destroy_and_restore_cluster(world: &mut ClinicFixture) {
    let mut operator = OperatorTerminal::new(world);
    OTHERS.into_iter().chain([CUT_OFF_NODE]).for_each(|name| operator.place_node_files(world, name));
    operator.run_with_retries(world, "plantao backup attach disco").await;
    world.cluster.kill_all().await;
    let restore = "plantaod restore --config centro/plantaod.toml --recovery-file papel.txt --from disco";
    let restored = operator.run(world, &format!("rm -r centro/data jardins/data cofre/data && {restore}"));
    assert!(restored.status.success(), "{}", output_text(&restored));
    world.cluster.start_node("centro").await;
}
