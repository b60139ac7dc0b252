//! Messages of other programs and other nodes.

use super::input::{Input, assert_stable_round_trip};
use plantao_node::fuzzing;
use prost::Message;

/// Fuzzes a peer's append and vote requests.
pub(super) mod peer_call {
    use super::*;
    use plantao_proto::peer::v1 as wire;

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let id = |index| Some(wire::EntryId { term: 2, leader_id: 1, index });
        let vote = Some(wire::VoteState { term: 2, node_id: 1, committed: true });
        let entry = |index, payload: &[u8]| wire::Entry { id: id(index), payload: payload.to_vec().into() };
        let append = wire::AppendRequest {
            header: Some(wire::PeerHeader::default()),
            vote,
            previous: id(4),
            entries: vec![
                entry(5, &[1, 0]),
                entry(6, &[1, 1, 7, 8]),
                entry(7, b"\x01\x02{\"configs\":[[1]],\"nodes\":{}}"),
            ],
            committed: id(4),
            now_ms: 5,
            network_ms: 6,
            ..Default::default()
        };
        let ask = wire::VoteRequest {
            header: Some(wire::PeerHeader::default()),
            vote,
            last: id(7),
            leadership_transfer: true,
        };
        vec![append.encode_to_vec(), ask.encode_to_vec()]
    }

    pub(crate) fn run(data: &[u8]) {
        for (place, made) in fuzzing::round_trip_peer_requests(data).into_iter().enumerate() {
            let Some(made) = made else { continue };
            assert_stable_round_trip(&made, |bytes| fuzzing::round_trip_peer_requests(bytes)[place].clone());
        }
    }
}

/// The first bytes of a caller that asks for a tunnel.
pub(super) mod tunnel_message {
    use futures_util::FutureExt as _;
    use plantao_net::transport::tunnel::{receive, send};
    use plantao_proto::peer::v1::tunnel_request::{Open, Purpose};
    use plantao_proto::peer::v1::{Port, TunnelRequest};

    fn framed(request: &TunnelRequest) -> Vec<u8> {
        let mut bytes = Vec::new();
        send(&mut bytes, request).now_or_never().expect("memory never waits").expect("a request fits");
        bytes
    }

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let open = Purpose::Open(Open { node_id: 2, port: Port::Admin.into() });
        vec![[framed(&TunnelRequest { purpose: Some(open) }), b"\x16\x03\x01".to_vec()].concat()]
    }

    /// The bytes behind a message are the caller's TLS, so the reader must leave all of them.
    pub(crate) fn run(data: &[u8]) {
        let read = |bytes: &mut &[u8]| receive::<TunnelRequest>(bytes).now_or_never().expect("memory never waits").ok();
        let mut rest = data;
        let Some(request) = read(&mut rest) else { return };
        assert_eq!(data.len() - rest.len(), 2 + usize::from(u16::from_be_bytes([data[0], data[1]])));
        assert_eq!(read(&mut framed(&request).as_slice()), Some(request));
    }
}

macro_rules! requests {
    ($($plane:ident: $($name:ident)*;)*) => {
        /// Decodes the bytes as the request type with this number, or returns `None` if there is no such type.
        fn read(number: usize, bytes: &[u8]) -> Option<Result<Vec<u8>, tonic::Status>> {
            let readers: &[fn(&[u8]) -> Result<Vec<u8>, tonic::Status>] =
                &[$($(plantao_proto::strict::reencode::<plantao_proto::$plane::v1::$name>,)*)*];
            readers.get(number).map(|reader| reader(bytes))
        }
    };
}

requests! {
    public: BookRequest MoveAppointmentRequest ChangeAppointmentStateRequest GetAppointmentRequest ListAppointmentsRequest
        ListEntriesRequest VerifyTrailRequest WatchRequest GrantConsentRequest RevokeConsentRequest GetConsentRequest
        ListConsentsRequest RegisterUnitRequest RegisterPractitionerRequest RegisterRoomRequest ListUnitsRequest
        ListPractitionersRequest ListRoomsRequest BeginUploadRequest UploadRequest UploadStatusRequest FinishUploadRequest
        AbandonUploadRequest PutImageRequest GetImageRequest ListImagesRequest ReadImageRequest VerifyImageRequest
        RegisterPatientRequest AmendPatientRequest GetPatientRequest FindPatientsRequest ListPatientsRequest AddRecordRequest
        AmendRecordRequest GetRecordRequest ListRecordsRequest ReadRecordsRequest WithdrawRecordRequest OpenChartRequest;
    admin: GetCertificateRequest RequestCertificateRequest InstallCertificateRequest InstallRootsRequest
        InstallRevocationsRequest GetStatusRequest GetDigestRequest TransferLeadershipRequest CreateJoinTokenRequest
        GetHealthRequest DiagnoseRequest WatchEventsRequest GetHistoryRequest SetLeadPolicyRequest StandForElectionRequest
        GetMembersRequest ChangeMembersRequest PlanReplacementRequest ProveRequest ListCopiesRequest
        RecoverQuorumRequest GetUpgradeRequest FinalizeUpgradeRequest;
    public: ResolvePatientLabelsRequest FollowRootRequest;
    admin: ListPagesRequest InstallPageCertificateRequest;
}

/// Fuzzes every request of the public and admin planes; the input starts with the request type's number. An accepted request must
/// contain nothing unknown to this version.
pub(super) mod request_form {
    use super::*;
    use plantao_proto::public::v1;

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let book = sample_booking().encode_to_vec();
        let grant =
            v1::GrantConsentRequest { consent_id: vec![1; 16].into(), purposes: vec![1, 2], ..Default::default() };
        let numbered = |number: u8, bytes: &[u8]| [&[number], bytes].concat();
        vec![
            numbered(0, &book),
            numbered(8, &grant.encode_to_vec()),
            numbered(0, &[0xa8, 0x06, 1]),
            numbered(61, &[10, 2, 8, 1]),
        ]
    }

    pub(crate) fn run(data: &[u8]) {
        let Some((number, bytes)) = data.split_first() else { return };
        let number = usize::from(*number);
        let Some(Ok(made)) = super::read(number, bytes) else { return };
        assert_stable_round_trip(&made, |bytes| super::read(number, bytes)?.ok());
        assert!(made.len() <= bytes.len(), "it grew from {} to {} bytes", bytes.len(), made.len());
        // An unknown field must be refused, at the end or at the beginning, because it would be dropped silently.
        let unknown = [0xf8, 0xff, 0xff, 0xff, 0x0f, 1];
        for odd in [[bytes, &unknown].concat(), [&unknown, bytes].concat()] {
            assert!(super::read(number, &odd).is_some_and(|read| read.is_err()), "an unknown field is dropped");
        }
    }
}

fn sample_booking() -> plantao_proto::public::v1::BookRequest {
    use plantao_proto::public::v1;
    v1::BookRequest {
        appointment_id: vec![1; 16].into(),
        patient_id: vec![2; 16].into(),
        slot: Some(v1::Slot {
            unit_id: vec![3; 16].into(),
            practitioner_id: vec![4; 16].into(),
            room_id: vec![5; 16].into(),
            start_ms: 1_795_435_200_000,
            end_ms: 1_795_437_000_000,
        }),
        encaixe_reason: "porque sim".to_owned(),
        document: b"{}".to_vec().into(),
        ..Default::default()
    }
}

/// Fuzzes requests with typed text; the input starts with the request type's number. Accepted text must be valid to store.
pub(super) mod typed_request {
    use super::*;
    use plantao_proto::public::v1;

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let patient = v1::RegisterPatientRequest {
            patient_id: vec![2; 16].into(),
            unit_id: vec![3; 16].into(),
            demographics: Some(v1::Demographics {
                name: "Antônia d'Ávila".to_owned(),
                cpf: "462.587.539-06".to_owned(),
                phones: vec!["+55 11 91234-5678".to_owned()],
                email: "a@b.c".to_owned(),
                birth_date: "1981-01-25".to_owned(),
                social_name: Some("Tônia".to_owned()),
                death: Some("2026-01-31".to_owned()),
                document: b"{}".to_vec().into(),
            }),
            ..Default::default()
        };
        let record = v1::AddRecordRequest {
            record_id: vec![1; 16].into(),
            patient_id: vec![2; 16].into(),
            unit_id: vec![3; 16].into(),
            kind: "Observation".to_owned(),
            document: b"{}".to_vec().into(),
            ..Default::default()
        };
        let numbered = |number: u8, bytes: Vec<u8>| [vec![number], bytes].concat();
        vec![
            numbered(3, patient.encode_to_vec()),
            numbered(5, sample_booking().encode_to_vec()),
            numbered(8, record.encode_to_vec()),
        ]
    }

    pub(crate) fn run(data: &[u8]) {
        let Some((number, bytes)) = data.split_first() else { return };
        let Some((texts, documents)) = fuzzing::parse_request_texts(*number % 12, bytes) else { return };
        for text in texts {
            assert!(text.chars().count() <= 500, "a text beyond every bound");
            let deceptive = |c: char| {
                c.is_control()
                    || matches!(c, '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' | '\u{feff}')
            };
            assert!(!text.chars().any(deceptive), "a text that pretends to be another one");
        }
        assert!(documents.iter().all(|document| document.len() <= 48 << 10));
    }
}

/// Fuzzes the pagination token of lists.
pub(super) mod page_token {
    use super::*;

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        vec![Vec::new(), vec![0; 24], vec![0xff; 24], vec![1; 25]]
    }

    pub(crate) fn run(data: &[u8]) {
        match fuzzing::decode_page_token(data) {
            Some(Some(token)) => assert_eq!(token, data, "one place, one token"),
            Some(None) => assert!(data.is_empty()),
            None => assert_ne!(data.len(), 24),
        }
        // A token without its first byte must be rejected.
        let mut input = Input { rest: data };
        input.byte();
        assert!(data.len() != 24 || fuzzing::decode_page_token(input.rest).is_none());
    }
}
