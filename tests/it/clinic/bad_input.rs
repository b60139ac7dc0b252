//! Bad input gets a clear refusal, changes no row or digest, and does not crash the node.

use bytes::Bytes;
use plantao_client::Error;
use plantao_client::error::CODE_KEY;
use plantao_proto::public::v1 as wire;
use plantao_test_harness::clinic::world::{ClinicFixture, DAY, NOON, SOFTWARE, book_request, random_id, refusal_code};
use plantao_test_harness::probes::raw;
use plantao_test_harness::wait::until;
use prost::Message;
use tonic::{Code, Status};

fn assert_invalid<T: std::fmt::Debug>(what: &str, result: Result<T, Error>) {
    match result {
        Err(Error::Invalid(answer)) => {
            assert_eq!(answer.code, Some(1401), "{what}: {answer}");
            assert!(answer.help.is_some(), "{what}: no word on what to do");
        }
        other => panic!("{what}: {other:?}"),
    }
}

fn registration(world: &ClinicFixture, demographics: wire::Demographics) -> wire::RegisterPatientRequest {
    wire::RegisterPatientRequest {
        header: None,
        patient_id: random_id().to_wire(),
        unit_id: world.centro.unit.to_wire(),
        demographics: Some(demographics),
    }
}

fn demographics_named(name: &str) -> wire::Demographics {
    wire::Demographics { name: name.to_owned(), ..wire::Demographics::default() }
}

fn code_of(status: &Status) -> Option<&str> {
    status.metadata().get(CODE_KEY)?.to_str().ok()
}

/// Returns the leader's digest once every node has registered its chunk directory and no read note is waiting. After that, the
/// state does not change by itself.
pub(crate) async fn digest_when_idle(world: &ClinicFixture) -> (Vec<u8>, u64) {
    until("all directories and read notes to be in the log", || async {
        for node in world.cluster.nodes() {
            let status = world.cluster.status(node.name()).await.map_err(|error| error.to_string())?;
            if status.journal_backlog > 0 {
                return Err(format!("{} notes wait on {}", status.journal_backlog, node.name()));
            }
            let directories = status.images.map_or(0, |images| images.nodes.len());
            if directories < world.cluster.nodes().len() {
                return Err(format!("{} knows of {directories} directories", node.name()));
            }
        }
        Ok(())
    })
    .await;
    // A node notes the first use of a certificate within a quarter of a second.
    until("the rows to rest", || async {
        let first = world.cluster.assert_digests_agree().await;
        tokio::time::sleep(std::time::Duration::from_millis(700)).await;
        let is_same = world.cluster.assert_digests_agree().await.content == first.content;
        is_same.then_some((first.content, first.rows)).ok_or("they change".to_owned())
    })
    .await
}

pub(crate) async fn malformed_requests_never_reach_the_log(world: &ClinicFixture) {
    let centro = world.client_of("centro");
    let before = digest_when_idle(world).await;
    for (what, demographics) in [
        ("an empty name", demographics_named("")),
        ("a name of spaces", demographics_named("   ")),
        ("a name that is too long", demographics_named(&"x".repeat(301))),
        ("NUL in a name", demographics_named("Ana\0Maria")),
        ("a direction mark in a name", demographics_named("Ana\u{202e}airaM")),
        ("a zero-width character in a name", demographics_named("Ana\u{200b}Maria")),
        (
            "a CPF whose digits do not fit",
            wire::Demographics { cpf: "529.982.247-24".to_owned(), ..demographics_named("Ana") },
        ),
        (
            "a telephone with letters",
            wire::Demographics { phones: vec!["11 9ABC5678".to_owned()], ..demographics_named("Ana") },
        ),
        (
            "nine telephones",
            wire::Demographics { phones: vec!["1191234567".to_owned(); 9], ..demographics_named("Ana") },
        ),
        (
            "a day that does not exist",
            wire::Demographics { birth_date: "1999-02-29".to_owned(), ..demographics_named("Ana") },
        ),
        (
            "a document that is too large",
            wire::Demographics { document: vec![b'x'; 48 * 1024 + 1].into(), ..demographics_named("Ana") },
        ),
    ] {
        assert_invalid(what, centro.register_patient(registration(world, demographics)).await);
    }
    let good = wire::AddRecordRequest {
        header: None,
        record_id: random_id().to_wire(),
        patient_id: world.patients[0].to_wire(),
        unit_id: world.centro.unit.to_wire(),
        kind: "Observation".to_owned(),
        authored_ms: NOON,
        document: b"{}".to_vec().into(),
    };
    let record = |change: fn(&mut wire::AddRecordRequest)| {
        let mut request = good.clone();
        change(&mut request);
        request
    };
    for (what, request) in [
        ("an empty record", record(|request| request.document = Bytes::new())),
        ("an oversized record", record(|request| request.document = vec![0; 48 * 1024 + 1].into())),
        ("an id of 15 bytes", record(|request| request.record_id = vec![1; 15].into())),
        ("an id of zeroes", record(|request| request.record_id = vec![0; 16].into())),
        ("a record of the year 1899", record(|request| request.authored_ms = -2_208_988_800_001)),
        ("a record of the year 10000", record(|request| request.authored_ms = 253_402_300_800_000)),
    ] {
        assert_invalid(what, centro.add_record(request).await);
    }
    let slot = |start_ms, minutes| world.centro.slot(0, start_ms, minutes);
    for (what, start_ms) in [("a booking in 1899", -2_209_000_000_000), ("a booking in 10000", 253_402_300_800_000)] {
        let number = refusal_code(centro.book(book_request(world.patients[0], slot(start_ms, 30))).await);
        assert!(matches!(number, 1207 | 1401), "{what}: {number}");
    }
    for (what, start_ms) in [("a booking in seconds", NOON / 1_000), ("a booking without a time", 0)] {
        assert_invalid(what, centro.book(book_request(world.patients[0], slot(start_ms, 30))).await);
    }
    let mut hasty = book_request(world.patients[0], slot(NOON, 30));
    hasty.header = Some(wire::RequestHeader { request_id: random_id().to_wire(), not_after_ms: NOON / 1_000 });
    assert_invalid("a limit in seconds", centro.book(hasty).await);
    let mut without = book_request(world.patients[0], slot(NOON, 30));
    without.slot = None;
    assert_invalid("a booking without a slot", centro.book(without).await);
    let mut wordy = book_request(world.patients[0], slot(NOON, 30));
    wordy.encaixe_reason = "x".repeat(501);
    assert_invalid("a reason that is too long", centro.book(wordy).await);
    let page = Some(wire::Page { size: 501, token: Bytes::new() });
    assert_invalid("a page of 501", centro.list_patients(wire::ListPatientsRequest { read: None, page }).await);
    let page = Some(wire::Page { size: 1, token: vec![7; 3].into() });
    assert_invalid("a made-up page token", centro.list_patients(wire::ListPatientsRequest { read: None, page }).await);

    assert_eq!(digest_when_idle(world).await, before, "something changed");
}

pub(crate) async fn refused_request_changes_only_the_audit_trail(world: &ClinicFixture) {
    let centro = world.client_of("centro");
    let before = world.list_all_data().await;
    let start = NOON + 40 * DAY;
    let slot = |minutes| world.centro.slot(0, start, minutes);
    let book = |patient, slot| centro.book(book_request(patient, slot));
    let number = refusal_code(book(world.patients[0], slot(0)).await);
    assert!(matches!(number, 1205 | 1401), "end = start: {number}");
    let number = refusal_code(book(world.patients[0], slot(-30)).await);
    assert!(matches!(number, 1205 | 1401), "end < start: {number}");
    assert_eq!(refusal_code(book(world.patients[0], slot(10 * 365 * 24 * 60)).await), 1206, "ten years");
    assert_eq!(refusal_code(book(random_id(), slot(30)).await), 1201, "nobody's booking");
    let other_room = wire::Slot { room_id: world.jardins.rooms[0].to_wire(), ..slot(30) };
    assert_eq!(refusal_code(book(world.patients[0], other_room).await), 1210, "a room of another unit");
    let twin = wire::Demographics {
        cpf: plantao_test_harness::clinic::world::PEOPLE[0].cpf.to_owned(),
        ..demographics_named("Outra Pessoa")
    };
    match centro.register_patient(registration(world, twin)).await {
        Err(Error::Refused(refusal)) => {
            assert_eq!((refusal.code, refusal.existing_patient), (1211, Some(world.patients[0])));
        }
        other => panic!("the same CPF twice: {other:?}"),
    }
    let record = wire::GetRecordRequest { read: None, record_id: random_id().to_wire(), version: 0 };
    assert_eq!(refusal_code(centro.get_record(record).await), 1201, "an unknown record");
    assert_eq!(world.list_all_data().await, before, "a refusal changed something");
    book(world.patients[0], slot(30)).await.unwrap();
}

pub(crate) async fn undecodable_messages_are_refused(world: &ClinicFixture) {
    const PATH: &str = "/plantao.public.v1.PatientService/RegisterPatient";
    let cluster = &world.cluster;
    let before = digest_when_idle(world).await;
    let (certificate, key) = cluster.credentials(SOFTWARE);
    let channel = raw::channel_with_certificate(cluster, &certificate, &key, &cluster.node("centro").public_address());
    let header = world.client_of("centro").new_header().unwrap();
    let mut request = registration(world, demographics_named("QQQQQQQQ"));
    request.header = Some(header);
    let good = request.encode_to_vec();
    let at = good.windows(8).position(|window| window == b"QQQQQQQQ").unwrap();

    // protobuf wants UTF-8 in a string: a lone continuation byte, an overlong form, a UTF-16 surrogate.
    for bad in [b"QQQ\x80QQQQ", b"QQQ\xc0\xafQQQ", b"QQ\xed\xa0\x80QQQ"] {
        let mut bytes = good.clone();
        bytes[at..at + 8].copy_from_slice(bad);
        let status = raw::call_with_raw_bytes(channel.clone(), PATH, bytes.into()).await.unwrap_err();
        assert_eq!((status.code(), code_of(&status)), (Code::InvalidArgument, Some("1403")), "{bad:?}: {status}");
        assert!(!status.message().contains("QQQ"), "{status}");
    }
    for (what, bytes, code) in [
        ("a message cut short", good[..good.len() - 3].to_vec(), "1403"),
        ("noise", vec![0xff; 200], "1403"),
        ("nothing", Vec::new(), "1401"),
    ] {
        let status = raw::call_with_raw_bytes(channel.clone(), PATH, bytes.into()).await.unwrap_err();
        assert_eq!((status.code(), code_of(&status)), (Code::InvalidArgument, Some(code)), "{what}: {status}");
    }
    let status = raw::call_with_raw_bytes(channel.clone(), PATH, vec![0; (4 << 20) + 1].into()).await.unwrap_err();
    assert!(matches!(status.code(), Code::OutOfRange | Code::ResourceExhausted), "5 MiB: {status}");
    let status = raw::call_with_raw_bytes(channel.clone(), "/plantao.public.v1.PatientService/Erase", Bytes::new())
        .await
        .unwrap_err();
    assert_eq!(status.code(), Code::Unimplemented, "{status}");
    assert_eq!(digest_when_idle(world).await, before, "something changed");
}
