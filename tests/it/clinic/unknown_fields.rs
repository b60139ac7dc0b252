//! A node refuses a request with unknown content and never drops that content, on every service of the public and admin planes
//! and at every depth. Between nodes, unknown content is skipped, or a rolling upgrade would be impossible.

use crate::clinic::bad_input::digest_when_idle;
use bytes::Bytes;
use plantao_client::error::{CODE_KEY, HELP_KEY, NOT_DONE, OUTCOME_KEY};
use plantao_proto::admin::v1 as admin;
use plantao_proto::peer::v1 as peer;
use plantao_proto::public::v1 as wire;
use plantao_test_harness::clinic::world::{ClinicFixture, NOON, SOFTWARE, book_request, random_id};
use plantao_test_harness::probes::raw;
use prost::Message;
use tonic::transport::Channel;
use tonic::{Code, Status};

/// An unknown field 1007, whose content no response may echo.
const UNKNOWN_FIELD: &[u8] = b"\xfa\x3e\x07segredo";

fn encode_with_extra(message: &impl Message, more: &[u8]) -> Bytes {
    [&message.encode_to_vec()[..], more].concat().into()
}

/// Field `number` (at most 15) with `body` as its content.
fn nested_field(number: u8, body: &[u8]) -> Vec<u8> {
    [&[number << 3 | 2, u8::try_from(body.len()).unwrap()][..], body].concat()
}

fn assert_refused(what: &str, code: &str, words: &str, status: &Status) {
    assert_eq!(status.code(), Code::InvalidArgument, "{what}: {status}");
    let metadata = status.metadata();
    assert_eq!(metadata.get(CODE_KEY).map(|code| code.to_str().unwrap()), Some(code), "{what}: {status}");
    assert_eq!(metadata.get(OUTCOME_KEY).map(|outcome| outcome.to_str().unwrap()), Some(NOT_DONE), "{what}");
    assert!(metadata.get_bin(HELP_KEY).is_some(), "{what}: no word on what to do");
    assert!(status.message().contains(words), "{what}: {status}");
    assert!(!status.message().contains("segredo"), "{what}: {status}");
}

async fn assert_call_refused(channel: &Channel, path: &'static str, body: Bytes, words: &str) {
    let status = raw::call_with_raw_bytes(channel.clone(), path, body).await.expect_err(path);
    assert_refused(path, "1402", words, &status);
}

pub(crate) async fn unknown_fields_are_refused(world: &ClinicFixture) {
    let cluster = &world.cluster;
    cluster.client("rede/operator/plantonista", &["centro"]).certificates().await.unwrap();
    let before = digest_when_idle(world).await;
    let (certificate, key) = cluster.credentials(SOFTWARE);
    let channel = raw::channel_with_certificate(cluster, &certificate, &key, &cluster.node("centro").public_address());
    let header = world.client_of("centro").new_header().unwrap();
    let read = wire::ReadOptions::default();
    let good = wire::BookRequest {
        header: Some(header.clone()),
        ..book_request(
            world.patients[0],
            world.centro.slot(0, NOON + 90 * plantao_test_harness::clinic::world::DAY, 30),
        )
    };

    // Each case is a valid request with one extra field, at the top level or in a nested message.
    for (path, body, words) in [
        (
            "/plantao.public.v1.AgendaService/Book",
            encode_with_extra(&good, UNKNOWN_FIELD),
            "field 1007 of BookRequest is not known",
        ),
        (
            "/plantao.public.v1.AgendaService/Book",
            encode_with_extra(&good, &nested_field(4, UNKNOWN_FIELD)),
            "field 1007 of Slot",
        ),
        (
            "/plantao.public.v1.AgendaService/Book",
            encode_with_extra(&good, &nested_field(1, UNKNOWN_FIELD)),
            "field 1007 of RequestHeader",
        ),
        (
            "/plantao.public.v1.PatientService/AmendPatient",
            encode_with_extra(&wire::AmendPatientRequest::default(), &nested_field(4, UNKNOWN_FIELD)),
            "field 1007 of Demographics",
        ),
        (
            "/plantao.public.v1.DirectoryService/RegisterRoom",
            encode_with_extra(&wire::RegisterRoomRequest::default(), &nested_field(2, UNKNOWN_FIELD)),
            "field 1007 of Room",
        ),
        (
            "/plantao.public.v1.RecordService/GetRecord",
            encode_with_extra(
                &wire::GetRecordRequest { read: Some(read), record_id: random_id().to_wire(), version: 0 },
                UNKNOWN_FIELD,
            ),
            "field 1007 of GetRecordRequest",
        ),
        (
            "/plantao.public.v1.RecordService/ReadRecords",
            encode_with_extra(&wire::ReadRecordsRequest::default(), &nested_field(1, UNKNOWN_FIELD)),
            "field 1007 of ReadOptions",
        ),
        (
            "/plantao.public.v1.ChangeService/Watch",
            encode_with_extra(&wire::WatchRequest::default(), UNKNOWN_FIELD),
            "field 1007 of WatchRequest",
        ),
        (
            "/plantao.public.v1.AuditService/VerifyTrail",
            encode_with_extra(&wire::VerifyTrailRequest::default(), UNKNOWN_FIELD),
            "field 1007 of VerifyTrailRequest",
        ),
        (
            "/plantao.public.v1.OutboxService/ResolvePending",
            encode_with_extra(&wire::ResolvePendingRequest::default(), &nested_field(5, UNKNOWN_FIELD)),
            "field 1007 of Slot",
        ),
        (
            "/plantao.public.v1.OutboxService/KeepFile",
            encode_with_extra(&wire::KeepFileRequest::default(), &nested_field(1, UNKNOWN_FIELD)),
            "field 1007 of BeginUploadRequest",
        ),
        (
            "/plantao.public.v1.ComputerService/AllowPruning",
            encode_with_extra(&wire::AllowPruningRequest::default(), UNKNOWN_FIELD),
            "field 1007 of AllowPruningRequest",
        ),
        (
            "/plantao.public.v1.RepositoryService/DeleteRepositoryFile",
            encode_with_extra(&wire::DeleteRepositoryFileRequest::default(), &nested_field(2, UNKNOWN_FIELD)),
            "field 1007 of RepositoryFile",
        ),
    ] {
        assert_call_refused(&channel, path, body, words).await;
    }

    // Each case has an unknown enum value: in a single field, in a list, or in a nested message.
    let consent = wire::GrantConsentRequest { purposes: vec![1, 77], ..Default::default() };
    let local = wire::ReadOptions { consistency: 9, ..Default::default() };
    for (path, body, words) in [
        (
            "/plantao.public.v1.AgendaService/ChangeAppointmentState",
            encode_with_extra(&wire::ChangeAppointmentStateRequest { state: 99, ..Default::default() }, &[]),
            "field 4 of ChangeAppointmentStateRequest has a value",
        ),
        (
            "/plantao.public.v1.ConsentService/GrantConsent",
            encode_with_extra(&consent, &[]),
            "field 5 of GrantConsentRequest has a value",
        ),
        (
            "/plantao.public.v1.AuditService/ListEntries",
            encode_with_extra(&wire::ListEntriesRequest { module: -1, ..Default::default() }, &[]),
            "field 4 of ListEntriesRequest has a value",
        ),
        (
            "/plantao.public.v1.ChangeService/Watch",
            encode_with_extra(&wire::WatchRequest { modules: vec![3, 400], ..Default::default() }, &[]),
            "field 3 of WatchRequest has a value",
        ),
        (
            "/plantao.public.v1.PatientService/ListPatients",
            encode_with_extra(&wire::ListPatientsRequest { read: Some(local), page: None }, &[]),
            "field 1 of ReadOptions has a value",
        ),
    ] {
        assert_call_refused(&channel, path, body, words).await;
    }
    // A known enum value that is meaningless here is refused by the service itself.
    let unspecified = wire::ChangeAppointmentStateRequest {
        header: Some(header),
        appointment_id: random_id().to_wire(),
        ..Default::default()
    };
    let answer = raw::call_with_raw_bytes(
        channel.clone(),
        "/plantao.public.v1.AgendaService/ChangeAppointmentState",
        unspecified.encode_to_vec().into(),
    )
    .await;
    assert_refused("no state", "1401", "state: is not a state", &answer.unwrap_err());

    // The operator's port.
    let (certificate, key) = cluster.credentials("rede/operator/plantonista");
    let operator = raw::channel_with_certificate(cluster, &certificate, &key, &cluster.node("centro").admin_address());
    assert_call_refused(
        &operator,
        "/plantao.admin.v1.ClusterService/GetStatus",
        encode_with_extra(&admin::GetStatusRequest {}, UNKNOWN_FIELD),
        "field 1007 of GetStatusRequest",
    )
    .await;
    assert_call_refused(
        &operator,
        "/plantao.admin.v1.ClusterService/CreateJoinToken",
        encode_with_extra(&admin::CreateJoinTokenRequest::default(), UNKNOWN_FIELD),
        "field 1007 of CreateJoinTokenRequest",
    )
    .await;
    assert_call_refused(
        &operator,
        "/plantao.admin.v1.OutboxService/ImportOutbox",
        encode_with_extra(&admin::ImportOutboxRequest::default(), UNKNOWN_FIELD),
        "field 1007 of ImportOutboxRequest",
    )
    .await;

    assert_eq!(digest_when_idle(world).await, before, "something changed");
    // The request that was refused for its extra field succeeds without it, under the same request id.
    raw::call_with_raw_bytes(channel, "/plantao.public.v1.AgendaService/Book", good.encode_to_vec().into())
        .await
        .unwrap();
}

pub(crate) async fn peers_skip_unknown_fields(world: &ClinicFixture) {
    let cluster = &world.cluster;
    let directory = cluster.node("centro").tls_dir();
    let (certificate, key) = (directory.join("node.crt"), directory.join("node.key"));
    let channel = raw::channel_with_certificate(cluster, &certificate, &key, &cluster.node("jardins").peer_address());
    let status = cluster.status("centro").await.unwrap();
    let to_node_id = cluster.status("jardins").await.unwrap().node_id;
    let header = peer::PeerHeader {
        cluster_id: status.cluster_id,
        incarnation: status.incarnation,
        from_node_id: status.node_id,
        to_node_id,
        ..Default::default()
    };
    let hello = peer::HelloRequest { header: Some(header), format_min: 1, format_max: 1, ..Default::default() };
    for more in [UNKNOWN_FIELD.to_vec(), nested_field(1, UNKNOWN_FIELD)] {
        let answer = raw::call_with_raw_bytes(
            channel.clone(),
            "/plantao.peer.v1.ForwardService/Hello",
            encode_with_extra(&hello, &more),
        )
        .await;
        let answer = peer::HelloResponse::decode(answer.unwrap()).unwrap();
        assert_eq!(answer.node_id, to_node_id);
    }
}
