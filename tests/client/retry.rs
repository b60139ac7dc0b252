//! A write is applied once even if messages are lost, and is reported as not applied only when that is certain.

use crate::fake_node::{FakeNode, WriteFault};
use crate::transport::{TestCluster, dead_address, generous_policy, one_round_policy, short_policy};
use plantao_client::{Error, Id, WriteConfirmation};
use plantao_proto::public::v1;
use tonic::Code;

fn record_request(id: u8) -> v1::AddRecordRequest {
    v1::AddRecordRequest {
        record_id: Id::from_bytes([id; 16]).to_wire(),
        document: "x".into(),
        ..v1::AddRecordRequest::default()
    }
}

struct Fixture {
    test_cluster: TestCluster,
    clinic: FakeNode,
    address: String,
}

async fn start_fixture() -> Fixture {
    let (test_cluster, clinic) = (TestCluster::new(), FakeNode::default());
    let address = test_cluster.serve(1, &clinic).await;
    Fixture { test_cluster, clinic, address }
}

#[tokio::test]
async fn a_write_with_a_lost_response_is_retried_with_the_same_header_and_applied_once() {
    let fixture = start_fixture().await;
    let cluster = fixture.test_cluster.client("a", &[fixture.address], generous_policy());
    fixture.clinic.inject_faults(&[WriteFault::LostAnswer, WriteFault::LostAnswer], None);
    let written = cluster.add_record(record_request(1)).await.unwrap();
    assert!(matches!(written, WriteConfirmation { changed: true, version: 1, attempts: 3, .. }), "{written:?}");
    let seen = fixture.clinic.request_ids();
    assert_eq!(seen.len(), 3);
    assert!(seen.iter().all(|id| *id == written.request_id.to_wire()));
}

#[tokio::test]
async fn the_client_fails_over_from_a_dead_node_and_avoids_it() {
    let fixture = start_fixture().await;
    let endpoints = [dead_address().await, fixture.address];
    let cluster = fixture.test_cluster.client("a", &endpoints, generous_policy());
    assert_eq!(cluster.add_record(record_request(1)).await.unwrap().attempts, 2);
    assert_eq!(cluster.add_record(record_request(2)).await.unwrap().attempts, 1);
    assert_eq!(
        cluster.with_only_endpoint(&endpoints[1]).unwrap().add_record(record_request(3)).await.unwrap().attempts,
        1
    );
    assert!(cluster.with_only_endpoint("127.0.0.1:1").is_none());
}

#[tokio::test]
async fn an_unsent_or_unproposed_write_is_unavailable_and_not_unknown() {
    let fixture = start_fixture().await;
    let dead = fixture.test_cluster.client("a", &[dead_address().await, dead_address().await], one_round_policy());
    let error = dead.add_record(record_request(1)).await.unwrap_err();
    assert!(matches!(error, Error::Unavailable(_)), "{error}");
    fixture.clinic.inject_faults(&[], Some(WriteFault::NotDone));
    let endpoints = [fixture.address, fixture.test_cluster.serve(2, &fixture.clinic).await];
    let cluster = fixture.test_cluster.client("b", &endpoints, one_round_policy());
    let error = cluster.add_record(record_request(1)).await.unwrap_err();
    assert!(matches!(error, Error::Unavailable(_)), "{error}");
    assert!(fixture.clinic.request_ids().len() > 1);
    assert!(fixture.clinic.state.lock().unwrap().objects.is_empty());
}

#[tokio::test]
async fn one_ambiguous_attempt_makes_the_outcome_unknown_despite_later_refusals() {
    let fixture = start_fixture().await;
    let cluster = fixture.test_cluster.client("a", &[fixture.address], short_policy());
    for (at, script, otherwise) in [
        (1, vec![], Some(WriteFault::LostAnswer)),
        (2, vec![WriteFault::LostAnswer], Some(WriteFault::NotDone)),
        (3, vec![WriteFault::LostAnswer, WriteFault::Refuse(Code::PermissionDenied)], None),
        // The first attempt may have been applied, and the node no longer remembers its outcome.
        (4, vec![WriteFault::LostAnswer, WriteFault::Reject(1101)], None),
    ] {
        fixture.clinic.inject_faults(&script, otherwise);
        let header = cluster.new_header().unwrap();
        let request = v1::AddRecordRequest { header: Some(header.clone()), ..record_request(at) };
        let error = cluster.add_record(request).await.unwrap_err();
        let request_id = error.unknown_outcome_request_id().unwrap_or_else(|| panic!("{at}: {error}"));
        assert_eq!(request_id.to_wire(), header.request_id);
    }
}

#[tokio::test]
async fn an_undecodable_response_makes_a_write_unknown_and_fails_a_read() {
    let fixture = start_fixture().await;
    let cluster = fixture.test_cluster.client("a", &[fixture.address], one_round_policy());
    let write = cluster.withdraw_file(v1::WithdrawFileRequest::default()).await.unwrap_err();
    assert!(matches!(&write, Error::Unknown { last, .. } if last.message.contains("decode")), "{write}");
    let read = cluster.list_files(v1::ListFilesRequest::default()).await.unwrap_err();
    assert!(matches!(&read, Error::Unavailable(last) if last.message.contains("decode")), "{read}");
}

#[tokio::test]
async fn a_refusal_is_not_retried() {
    let fixture = start_fixture().await;
    let cluster = fixture.test_cluster.client("a", &[fixture.address], generous_policy());
    for (trouble, expected) in [
        (WriteFault::Refuse(Code::InvalidArgument), "invalid"),
        (WriteFault::Refuse(Code::PermissionDenied), "denied"),
        (WriteFault::Refuse(Code::Unauthenticated), "denied"),
        (WriteFault::Reject(1101), "refused"),
        (WriteFault::Reject(1203), "refused"),
    ] {
        fixture.clinic.inject_faults(&[trouble], None);
        let found = match cluster.add_record(record_request(1)).await {
            Err(Error::Invalid(_)) => "invalid",
            Err(Error::Denied(_)) => "denied",
            Err(Error::Refused(refusal)) if refusal.help == "do so" => "refused",
            other => panic!("{trouble:?}: {other:?}"),
        };
        assert_eq!((found, fixture.clinic.request_ids().len()), (expected, 1), "{trouble:?}");
    }
    let request = v1::GetRecordRequest { record_id: record_request(9).record_id, ..Default::default() };
    assert!(matches!(cluster.get_record(request).await, Err(Error::NotFound(_))));
}

#[tokio::test]
async fn each_node_that_cannot_serve_is_tried_once() {
    let fixture = start_fixture().await;
    let second_node = FakeNode::default();
    let endpoints = [fixture.address, fixture.test_cluster.serve(2, &second_node).await];
    let cluster = fixture.test_cluster.client("a", &endpoints, generous_policy());
    fixture.clinic.inject_faults(&[], Some(WriteFault::Sealed));
    assert_eq!(cluster.add_record(record_request(1)).await.unwrap().attempts, 2);
    second_node.inject_faults(&[], Some(WriteFault::Sealed));
    let error = cluster.add_record(record_request(2)).await.unwrap_err();
    assert!(matches!(&error, Error::Unavailable(answer) if answer.message.contains("lacks the root key")), "{error}");
    assert_eq!((fixture.clinic.request_ids().len(), second_node.request_ids().len()), (2, 1));
}

#[tokio::test]
async fn node_without_the_root_key_does_not_end_a_write_that_waits_for_a_leader() {
    let (fixture, off_site) = (start_fixture().await, FakeNode::default());
    fixture.clinic.inject_faults(&[WriteFault::NotDone; 5], None);
    off_site.inject_faults(&[], Some(WriteFault::Sealed));
    let endpoints = [fixture.address, fixture.test_cluster.serve(2, &off_site).await];
    let cluster = fixture.test_cluster.client("a", &endpoints, generous_policy());
    assert_eq!(cluster.add_record(record_request(1)).await.unwrap().attempts, 11);
}

#[tokio::test]
async fn a_units_error_takes_precedence_over_a_sealed_or_dead_node() {
    let (fixture, off_site) = (start_fixture().await, FakeNode::default());
    fixture.clinic.inject_faults(&[], Some(WriteFault::NotDone));
    off_site.inject_faults(&[], Some(WriteFault::Sealed));
    let endpoints = [fixture.address, fixture.test_cluster.serve(2, &off_site).await, dead_address().await];
    let error = fixture
        .test_cluster
        .client("a", &endpoints, one_round_policy())
        .add_record(record_request(1))
        .await
        .unwrap_err();
    assert!(matches!(&error, Error::Unavailable(answer) if answer.code == Some(2101)), "{error}");
}
