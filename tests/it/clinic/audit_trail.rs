//! Every change reaches watchers promptly and exactly once, and every action reaches the audit trail.

use futures_util::{StreamExt, TryStreamExt};
use plantao_client::services::{WatchError, WatchEvent};
use plantao_client::{Cluster, Id};
use plantao_proto::public::v1 as wire;
use plantao_proto::public::v1::change_service_client::ChangeServiceClient;
use plantao_test_harness::clinic::world::{ClinicFixture, DAY, NOON, book_request, random_id};
use plantao_test_harness::probes::raw;
use plantao_test_harness::wait::{DEFAULT_TIMEOUT, until};
use tokio::time::timeout;

/// The first `count` changes of the agenda of `unit` from `from_index` on.
pub(crate) async fn first_changes(cluster: &Cluster, from_index: u64, unit: Id, count: usize) -> Vec<wire::Change> {
    let request =
        wire::WatchRequest { from_index, unit_id: unit.to_wire(), modules: vec![wire::Module::Agenda.into()] };
    let mut stream = Box::pin(cluster.watch(request));
    let mut changes = Vec::new();
    while changes.len() < count {
        match timeout(DEFAULT_TIMEOUT, stream.next()).await.expect("a change in time").expect("no end").unwrap() {
            WatchEvent::Change(change) => changes.push(change),
            WatchEvent::Started { .. } | WatchEvent::Progress { .. } | WatchEvent::Resumed { .. } => {}
        }
    }
    changes
}

pub(crate) async fn watcher_sees_each_booking_once_and_in_order(world: &ClinicFixture) {
    let (centro, jardins) = (world.client_of("centro"), world.client_of("jardins"));
    let start = NOON + 50 * DAY;
    let unit = world.jardins.unit;
    let book = |n: i64| {
        book_request(
            world.patients[0],
            world.jardins.slot(0, start + n * 60 * plantao_test_harness::clinic::world::MINUTE, 30),
        )
    };
    let first = centro.book(book(0)).await.unwrap();

    // The watch is on one node, and the bookings go through the other.
    let watching = tokio::spawn({
        let jardins = jardins.clone();
        async move { first_changes(&jardins, first.index, unit, 5).await }
    });
    let mut wanted = vec![first.index];
    for n in 1..5 {
        wanted.push(centro.book(book(n)).await.unwrap().index);
    }
    let seen = watching.await.unwrap();
    assert_eq!(seen.iter().map(|change| change.index).collect::<Vec<_>>(), wanted);
    assert!(seen.iter().all(|change| change.unit_id == unit.to_wire() && change.module() == wire::Module::Agenda));

    // A watcher that resumes at an index on another node gets the same changes from there on.
    let again = first_changes(&centro, wanted[2], unit, 3).await;
    assert_eq!(again, seen[2..]);
    watch_from_beyond_the_next_index_is_refused(&[&centro, &jardins], wanted[4]).await;
    a_watch_that_would_show_nothing_is_refused(world).await;
    one_caller_has_at_most_64_watches_at_a_node(world).await;
}

/// Returns the first event of a watch from `from_index`.
async fn first_watch_event(cluster: &Cluster, from_index: u64) -> Result<WatchEvent, WatchError> {
    let mut stream = Box::pin(cluster.watch(wire::WatchRequest { from_index, ..Default::default() }));
    timeout(DEFAULT_TIMEOUT, stream.next()).await.expect("a word in time").expect("no end")
}

/// After a quorum recovery the log may end before an index that a program has seen. The watch must fail, not wait for ever.
async fn watch_from_beyond_the_next_index_is_refused(nodes: &[&Cluster], last: u64) {
    for cluster in nodes {
        let next = first_watch_event(cluster, last + 1).await;
        assert!(matches!(next, Ok(WatchEvent::Started { from_index }) if from_index == last + 1), "{next:?}");
        for beyond in [last + 1_000_000, u64::MAX] {
            let refused = first_watch_event(cluster, beyond).await;
            let again = match refused {
                Err(WatchError::Compacted { list_from_index }) => list_from_index,
                other => panic!("{other:?}"),
            };
            assert!(again > last && again < beyond, "{again}");
        }
    }
}

async fn one_caller_has_at_most_64_watches_at_a_node(world: &ClinicFixture) {
    let (certificate, key) = world.cluster.credentials("rede/integration/vigia");
    let channel = raw::channel_with_certificate(
        &world.cluster,
        &certificate,
        &key,
        &world.cluster.node("centro").public_address(),
    );
    let watch = async || ChangeServiceClient::new(channel.clone()).watch(wire::WatchRequest::default()).await;
    let mut open = Vec::new();
    for _ in 0..64 {
        open.push(watch().await.unwrap());
    }
    let refused = watch().await.unwrap_err();
    assert!(refused.message().contains("64 of them to one caller"), "{refused:?}");
    open.pop();
    until("a free place", || async { watch().await.map(drop).map_err(|status| status.to_string()) }).await;
}

async fn a_watch_that_would_show_nothing_is_refused(world: &ClinicFixture) {
    let refused = |cluster: Cluster, modules: Vec<i32>| async move {
        let mut stream = Box::pin(cluster.watch(wire::WatchRequest { modules, ..Default::default() }));
        match timeout(DEFAULT_TIMEOUT, stream.next()).await.expect("a word in time").expect("no end") {
            Err(WatchError::Lost(error)) => error.code(),
            other => panic!("{other:?}"),
        }
    };
    assert_eq!(refused(world.cluster.client("rede/auditor/auditoria", &["centro"]), Vec::new()).await, Some(1001));
    assert_eq!(refused(world.client_of("centro"), vec![wire::Module::Audit.into()]).await, Some(1001));
}

pub(crate) async fn record_reads_are_audited(world: &ClinicFixture) {
    let software = world.client_of("centro");
    let (record, document) = (random_id(), b"{\"resourceType\":\"Observation\",\"note\":\"x\"}".to_vec());
    let request = wire::AddRecordRequest {
        header: None,
        record_id: record.to_wire(),
        patient_id: world.patients[1].to_wire(),
        unit_id: world.centro.unit.to_wire(),
        kind: "Observation".to_owned(),
        authored_ms: NOON,
        document: document.clone().into(),
    };
    software.add_record(request).await.unwrap();
    let amended = wire::AmendRecordRequest {
        header: None,
        record_id: record.to_wire(),
        seen_version: 1,
        reason: "outra leitura".to_owned(),
        document: document.clone().into(),
        authored_ms: None,
    };
    software.amend_record(amended).await.unwrap();
    let clinician = world.cluster.client("centro/clinician/consultorio-7", &["centro"]);
    let read = wire::GetRecordRequest { read: None, record_id: record.to_wire(), version: 0 };
    let answer = clinician.get_record(read).await.unwrap();
    assert_eq!(&answer.document[..], &document[..], "to the byte");
    let denied = world.cluster.client("centro/reception/balcao", &["centro"]);
    let read = wire::GetRecordRequest { read: None, record_id: record.to_wire(), version: 0 };
    assert_eq!(plantao_test_harness::clinic::world::refusal_code(denied.get_record(read).await), 1001);

    let auditor = world.cluster.client("rede/auditor/auditoria", &["jardins"]);
    let actor = |who: &str| {
        let identity = format!("spiffe://{}/unit/{who}", plantao_test_harness::cluster::CLUSTER);
        identity.parse::<plantao_net::identity::Identity>().unwrap().actor_id()
    };
    // Match on the version that was read, because a node that still had an older version has recorded that read too.
    let entry_of = |who: [u8; 16], version: u32| {
        let auditor = auditor.clone();
        async move {
            let request =
                wire::ListEntriesRequest { actor_id: who.to_vec().into(), page_size: 500, ..Default::default() };
            let entries = auditor.list_entries(request).await.map_err(|error| error.to_string())?.entries;
            let is_it = |entry: &&wire::AuditEntry| entry.object_id == record.to_wire() && entry.version == version;
            entries.iter().find(is_it).cloned().ok_or_else(|| format!("{} other entries", entries.len()))
        }
    };
    // The read's note travels from the node's journal into the log, and so reaches the other unit.
    let entry = until("the read in the trail", || entry_of(actor("centro/clinician/consultorio-7"), 2)).await;
    assert_eq!((entry.refusal, entry.module()), (0, wire::Module::Records));
    assert_eq!(entry.patient_id, world.patients[1].to_wire());
    let entry = until("the refused read in the trail", || entry_of(actor("centro/reception/balcao"), 0)).await;
    assert_eq!(entry.refusal, 1001, "nothing was shown");

    for node in ["centro", "jardins"] {
        let auditor = world.cluster.client("rede/auditor/auditoria", &[node]);
        let audit_trail = auditor.verify_trail(wire::VerifyTrailRequest { read: None }).await.unwrap();
        assert!(audit_trail.whole && audit_trail.entries > 10, "{node}: {audit_trail:?}");
    }
}

/// Uses more than one page of records, written in a different order than they were authored.
pub(crate) async fn record_list_is_sorted_by_authored_time_and_audited(world: &ClinicFixture) {
    const COUNT: i64 = 130;
    let (software, patient) = (world.client_of("centro"), world.patients[1]);
    let authored = |nth: i64| NOON + 1 + nth * 37 % COUNT;
    let written = futures_util::stream::iter(0..COUNT).map(|nth| {
        let request =
            wire::AddRecordRequest { authored_ms: authored(nth), ..world.record_request(random_id(), patient) };
        let (software, record) = (software.clone(), request.record_id.clone());
        async move { software.add_record(request).await.map(|_| (authored(nth), record)) }
    });
    let mut written: Vec<_> = written.buffered(16).try_collect().await.unwrap();
    written.sort();

    let clinician = world.cluster.client("centro/clinician/consultorio-8", &["centro"]);
    let request = wire::ReadRecordsRequest { read: None, patient_id: patient.to_wire() };
    let read = clinician.read_records(request).await.unwrap();
    let heads = read.map_ok(|record| record.head.unwrap()).map_ok(|head| (head.authored_ms, head.id));
    let read: Vec<_> = heads.try_collect().await.unwrap();
    assert!(read.is_sorted_by_key(|(authored_ms, _)| *authored_ms));
    let read: Vec<_> = read.into_iter().filter(|one| written.contains(one)).collect();
    assert_eq!(read, written);

    let identity = format!("spiffe://{}/unit/centro/clinician/consultorio-8", plantao_test_harness::cluster::CLUSTER);
    let actor = identity.parse::<plantao_net::identity::Identity>().unwrap().actor_id();
    let auditor = world.cluster.client("rede/auditor/auditoria", &["jardins"]);
    until("every read in the trail", || async {
        let request =
            wire::ListEntriesRequest { actor_id: actor.to_vec().into(), page_size: 500, ..Default::default() };
        let entries = auditor.list_entries(request).await.map_err(|error| error.to_string())?.entries;
        let missing = written.iter().filter(|(_, id)| !entries.iter().any(|entry| entry.object_id == *id)).count();
        if missing == 0 { Ok(()) } else { Err(format!("{missing} are not there")) }
    })
    .await;
}

pub(crate) async fn health_and_metrics_report_the_nodes_state(world: &ClinicFixture) {
    let (certificate, key) = world.cluster.credentials(plantao_test_harness::clinic::world::SOFTWARE);
    for node in world.cluster.nodes() {
        let channel = plantao_test_harness::probes::raw::channel_with_certificate(
            &world.cluster,
            &certificate,
            &key,
            &node.public_address(),
        );
        // A node without the root key refuses every write and every record, so its health check must send programs elsewhere.
        let serves = if node.spec().keyed { 1 } else { 2 };
        let health = |service: &str| {
            let request = [&[10, service.len() as u8], service.as_bytes()].concat();
            plantao_test_harness::probes::raw::call_with_raw_bytes(
                channel.clone(),
                "/grpc.health.v1.Health/Check",
                request.into(),
            )
        };
        for (service, expected) in
            [("", serves), ("plantao.public.v1.PatientService", serves), ("plantao.public.v1.AuditService", 1)]
        {
            let answer = health(service).await.unwrap();
            assert_eq!(&answer[..], [8, expected], "{}: {service}", node.name());
        }
        assert!(health("plantao.admin.v1.ClusterService").await.is_err(), "a service of another port");
        // The gauges of copies appear only after a node's first check of what it should hold.
        until("every described metric is served", || async {
            let text = String::from_utf8(crate::clinic::secrecy::fetch_metrics(&node.metrics_address())).unwrap();
            let names = plantao_node_clinic::metrics::ALL.iter().map(|(name, ..)| *name);
            let missing: Vec<&str> = names.filter(|name| !text.contains(&format!("\n{name}"))).collect();
            if missing.is_empty() { Ok(()) } else { Err(format!("{} does not serve {missing:?}", node.name())) }
        })
        .await;
    }
}

/// The log level `error` means that a person must act, so a healthy cluster logs no error.
pub(crate) fn no_node_logged_an_error(world: &ClinicFixture) {
    for node in world.cluster.nodes() {
        let log = world.cluster.log(node.name());
        assert!(log.lines().count() > 2, "{} logs nothing", node.name());
        for line in log.lines() {
            let parsed: serde_json::Value = serde_json::from_str(line).expect("a log line is JSON");
            assert!(parsed["level"] != "ERROR", "{}: {line}", node.name());
        }
    }
}
