//! A node with many rows takes seconds to verify them after a start. Meanwhile it votes, forwards clients' requests to another
//! node, and applies nothing. These tests have few rows, and a storage engine that blocks until the test releases it.

use super::server::move_leadership_to;
use plantao_node_app::app::{App, Platform, StorageBackend};
use plantao_node_app::config::{Config, ConfigSources, load_config};
use plantao_node_raft::consensus::RaftRole;
use plantao_node_rules::base::view::Order;
use plantao_node_rules::{PatientId, rows};
use plantao_node_store::storage::state::engine::{Engine, EngineError, RawBatch, RawRowView, RowVisitor};
use plantao_node_store::storage::state::{EngineOpener, default_engine_opener};
use plantao_proto::public::v1 as wire;
use plantao_test_harness::clinic::world::{
    ClinicFixture, DAY, MINUTE, NOON, SOFTWARE, appointments, book_request, random_id,
};
use plantao_test_harness::wait::{DEFAULT_TIMEOUT, until};
use std::collections::BTreeMap;
use std::ops::Deref;
use std::path::Path;
use std::process::Stdio;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Condvar, Mutex, OnceLock};
use std::time::Duration;
use tokio::process::Command;
use tokio::task::JoinHandle;
use tokio::time::timeout;

/// Controls the storage engines of one node.
#[derive(Default)]
struct EngineControl {
    /// Range reads block until this is true.
    released: Mutex<bool>,
    changed: Condvar,
    /// If set, an engine permanently loses the next row that a range read finds.
    loses_one: AtomicBool,
    /// If set, each read of a patient's row is slow.
    has_slow_reads: AtomicBool,
    written: AtomicUsize,
    opened: AtomicUsize,
}

impl EngineControl {
    fn release(&self) {
        *self.released.lock().unwrap() = true;
        self.changed.notify_all();
    }

    fn engine_opener(self: &Arc<Self>) -> EngineOpener {
        let (slow, open) = (Arc::clone(self), default_engine_opener());
        Arc::new(move |kind, directory| {
            slow.opened.fetch_add(1, Ordering::SeqCst);
            let engine = SlowEngine { engine: open(kind, directory)?, slow: Arc::clone(&slow), lost: OnceLock::new() };
            Ok(Box::new(engine) as Box<dyn Engine>)
        })
    }
}

/// Releases the engines when dropped, so that a failed test leaves no thread blocked.
struct ReleaseOnDrop {
    control: Arc<EngineControl>,
}

impl Deref for ReleaseOnDrop {
    type Target = EngineControl;

    fn deref(&self) -> &EngineControl {
        &self.control
    }
}

impl Drop for ReleaseOnDrop {
    fn drop(&mut self) {
        self.release();
    }
}

struct SlowEngine {
    engine: Box<dyn Engine>,
    slow: Arc<EngineControl>,
    /// The key of the row that this engine's range reads omit.
    lost: OnceLock<Vec<u8>>,
}

impl RawRowView for SlowEngine {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, EngineError> {
        let patient = rows::patient_row_key(PatientId::from_bytes([0; 16]));
        if self.slow.has_slow_reads.load(Ordering::SeqCst) && key.first() == patient.first() {
            std::thread::sleep(Duration::from_millis(500));
        }
        self.engine.get(key)
    }

    fn range(&self, from: &[u8], to: &[u8], order: Order, visit: RowVisitor<'_>) -> Result<(), EngineError> {
        let released = self.slow.released.lock().unwrap();
        drop(self.slow.changed.wait_while(released, |released| !*released).unwrap());
        self.engine.range(from, to, order, &mut |key, value| {
            if self.slow.loses_one.swap(false, Ordering::SeqCst) {
                self.lost.set(key.to_vec()).unwrap();
            }
            self.lost.get().is_some_and(|lost| lost == key) || visit(key, value)
        })
    }
}

impl Engine for SlowEngine {
    fn write(&self, batch: RawBatch) -> Result<(), EngineError> {
        self.slow.written.fetch_add(1, Ordering::SeqCst);
        self.engine.write(batch)
    }

    fn sync(&self) -> Result<(), EngineError> {
        self.engine.sync()
    }

    fn check_health(&self) -> Result<(), EngineError> {
        self.engine.check_health()
    }
}

/// Loads a configuration without metrics, because several nodes share this process and a process has one set of metrics.
fn config(file: &Path) -> Config {
    let mut config = load_config(&ConfigSources { file, environment: &BTreeMap::new(), flags: &[] }).unwrap();
    config.listen.metrics = None;
    config
}

/// Starts a stopped node in this process, on blocked engines.
fn start(world: &ClinicFixture, node: &str) -> (ReleaseOnDrop, JoinHandle<App>) {
    let slow = Arc::new(EngineControl::default());
    let platform = Platform { storage: StorageBackend::Engines(slow.engine_opener()), ..Platform::default() };
    let config = config(world.cluster.node(node).config_file());
    world.cluster.links().set_process(node, std::process::id());
    let name = node.to_owned();
    let starting = tokio::spawn(async move {
        App::start(&config, &platform).await.unwrap_or_else(|error| panic!("{name} does not start: {error:#}"))
    });
    (ReleaseOnDrop { control: slow }, starting)
}

async fn wait_until_started(starting: JoinHandle<App>) -> App {
    timeout(DEFAULT_TIMEOUT, starting).await.expect("it starts once its rows are verified").unwrap()
}

/// The encoded responses of `grpc.health.v1.Health/Check`.
const SERVING: [u8; 2] = [8, 1];
const NOT_SERVING: [u8; 2] = [8, 2];

async fn health_response(world: &ClinicFixture, node: &str) -> Vec<u8> {
    let (certificate, key) = world.cluster.credentials(SOFTWARE);
    let channel = plantao_test_harness::probes::raw::channel_with_certificate(
        &world.cluster,
        &certificate,
        &key,
        &world.cluster.node(node).public_address(),
    );
    plantao_test_harness::probes::raw::call_with_raw_bytes(channel, "/grpc.health.v1.Health/Check", Vec::new().into())
        .await
        .unwrap()
        .to_vec()
}

/// Books through this node only, and asserts that its agenda then shows the booking.
async fn assert_booking_succeeds(world: &ClinicFixture, node: &str, minute: i64) {
    let request = book_request(world.patients[0], world.centro.slot(0, NOON + 90 * DAY + minute * MINUTE, 10));
    let appointment = request.appointment_id.clone();
    let software = world.client_of(node);
    until(&format!("a booking through {node}"), || software.book(request.clone())).await;
    let there = appointments(&software, world.centro.unit).await;
    assert!(there.iter().any(|one| one.id == appointment), "{node} does not show it");
}

/// More commits than openraft can queue for a node that applies nothing: after 1,024 of them it stops responding.
const STEPS: usize = 1_100;

pub(crate) async fn starting_node_forwards_client_requests(world: &mut ClinicFixture) {
    // Stop gracefully, so that the rows record their applied index.
    world.cluster.stop("centro").await;
    assert_booking_succeeds(world, "jardins", 0).await;
    let (slow, starting) = start(world, "centro");
    assert_booking_succeeds(world, "centro", 20).await;
    // Records work too, which needs the calling program's own rights to be forwarded.
    let record = world.record_request(random_id(), world.patients[1]);
    world.client_of("centro").add_record(record.clone()).await.unwrap();
    let request = wire::GetRecordRequest { read: None, record_id: record.record_id.clone(), version: 0 };
    let read = world.client_of("centro").get_record(request).await.unwrap();
    assert_eq!(read.document, record.document);
    // The node reports that it is not ready yet.
    assert_eq!(health_response(world, "centro").await, NOT_SERVING);
    let refusal = world.cluster.admin("centro").get_status().await.unwrap_err();
    assert_eq!(refusal.code(), Some(2106));
    assert!(refusal.to_string().contains(" % done"), "{refusal}");

    // The starting node takes part in Raft: with the third node down, every write needs its acknowledgement.
    world.cluster.kill("cofre").await;
    let jardins = world.client_of("jardins");
    for _ in 0..STEPS {
        jardins.add_record(world.record_request(random_id(), world.patients[1])).await.unwrap();
    }
    assert_booking_succeeds(world, "centro", 40).await;
    assert!(!starting.is_finished());
    assert_eq!(slow.written.load(Ordering::SeqCst), 0, "nothing is applied to rows that are not verified");

    slow.release();
    let app = wait_until_started(starting).await;
    assert_booking_succeeds(world, "centro", 60).await;
    assert!(slow.written.load(Ordering::SeqCst) > 0, "it applies now");
    assert_eq!(health_response(world, "centro").await, SERVING);
    app.stop().await;
    world.cluster.start_node("cofre").await;
    world.cluster.start_node("centro").await;
    world.cluster.assert_digests_agree().await;
}

pub(crate) async fn rows_found_damaged_by_startup_verification_are_rebuilt(world: &mut ClinicFixture) {
    world.cluster.stop("centro").await;
    let (slow, starting) = start(world, "centro");
    assert_booking_succeeds(world, "centro", 80).await;
    let before = slow.opened.load(Ordering::SeqCst);
    slow.loses_one.store(true, Ordering::SeqCst);
    slow.release();
    let app = wait_until_started(starting).await;
    assert_eq!(slow.opened.load(Ordering::SeqCst), before + 1, "made anew, once");
    assert_booking_succeeds(world, "centro", 100).await;
    app.stop().await;
    world.cluster.start_node("centro").await;
    world.cluster.assert_digests_agree().await;
}

/// Slow reads of rows simulate a large number of patients.
pub(crate) async fn node_forwards_searches_while_it_builds_its_index(world: &mut ClinicFixture) {
    let jardins = world.client_of("jardins");
    for number in 0..200 {
        let demographics = wire::Demographics { name: format!("Zuleica Prado {number}"), ..Default::default() };
        let request = wire::RegisterPatientRequest {
            header: None,
            patient_id: random_id().to_wire(),
            unit_id: world.jardins.unit.to_wire(),
            demographics: Some(demographics),
        };
        jardins.register_patient(request).await.unwrap();
    }
    world.cluster.assert_digests_agree().await;
    world.cluster.stop("centro").await;
    let (slow, starting) = start(world, "centro");
    slow.has_slow_reads.store(true, Ordering::SeqCst);
    slow.release();
    let app = wait_until_started(starting).await;
    let by = wire::find_patients_request::By::Name("zuleica 199".to_owned());
    let search = wire::FindPatientsRequest { read: None, by: Some(by) };

    let both = world.cluster.client(SOFTWARE, &["centro", "jardins"]);
    assert_eq!(both.find_patients(search.clone()).await.unwrap().patients.len(), 1);
    let centro = world.client_of("centro");
    until("a refusal that names the index", || async {
        match centro.find_patients(search.clone()).await {
            Err(error) if error.code() == Some(2107) => Ok(()),
            other => Err(format!("{other:?}")),
        }
    })
    .await;
    slow.has_slow_reads.store(false, Ordering::SeqCst);
    let found = until("the complete index", || centro.find_patients(search.clone())).await;
    assert_eq!(found.patients.len(), 1);
    app.stop().await;
    world.cluster.start_node("centro").await;
}

pub(crate) async fn a_node_that_dies_while_it_verifies_starts_again(world: &mut ClinicFixture) {
    world.cluster.stop("centro").await;
    for minute in [120, 140] {
        let mut process = Command::new(std::env::current_exe().unwrap())
            .args(["cluster::starting::child_process_that_verifies_rows_until_killed", "--exact", "--nocapture"])
            .env(TO_KILL, world.cluster.node("centro").config_file())
            .stdout(Stdio::null())
            .kill_on_drop(true)
            .spawn()
            .unwrap();
        world.cluster.links().set_process("centro", process.id().unwrap());
        // With cofre down, the write needs the starting node, so its log gets entries that its state lacks.
        world.cluster.kill("cofre").await;
        assert_booking_succeeds(world, "centro", minute).await;
        process.kill().await.unwrap();
        world.cluster.start_node("cofre").await;
    }
    world.cluster.start_node("centro").await;
    world.cluster.assert_digests_agree().await;
}

/// The environment variable with the configuration file for [`child_process_that_verifies_rows_until_killed`].
const TO_KILL: &str = "PLANTAO_TESTS_NODE_TO_KILL";

/// A child process of the test above: a node that never finishes verifying its rows.
#[tokio::test(flavor = "multi_thread")]
async fn child_process_that_verifies_rows_until_killed() {
    let Some(file) = std::env::var_os(TO_KILL) else { return };
    let config = config(Path::new(&file));
    let platform = Platform {
        storage: StorageBackend::Engines(Arc::new(EngineControl::default()).engine_opener()),
        ..Platform::default()
    };
    let ended = App::start(&config, &platform).await.map(drop);
    panic!("its rows were never read: {ended:?}");
}

/// The rows on disk are older than the log, and no leader is reachable to supply the commit index.
pub(crate) async fn node_restarted_without_peers_serves_all_its_committed_writes(world: &mut ClinicFixture) {
    assert_booking_succeeds(world, "jardins", 180).await;
    let before = world.cluster.status("jardins").await.unwrap().applied_index;
    ["centro", "cofre"].iter().for_each(|other| world.cluster.links().cut("jardins", other));
    until("the node to be alone for a while", || async {
        let condition = world.client_of("jardins").get_condition(wire::GetConditionRequest::default()).await.unwrap();
        if !condition.confirmed && condition.lasting_ms > 2_000 { Ok(()) } else { Err(condition.lasting_ms) }
    })
    .await;
    world.cluster.kill("jardins").await;
    let (slow, starting) = start(world, "jardins");
    until("the node to verify its rows", || async {
        match world.cluster.admin("jardins").get_status().await {
            Err(error) if error.code() == Some(2106) => Ok(()),
            other => Err(format!("{other:?}")),
        }
    })
    .await;
    slow.release();
    let app = wait_until_started(starting).await;
    until("the rows to catch up with the log", || async {
        let applied = app.consensus().applied_progress().index;
        if applied >= before { Ok(()) } else { Err((applied, before)) }
    })
    .await;
    app.stop().await;
    world.cluster.links().restore_all();
    world.cluster.start_node("jardins").await;
    world.cluster.assert_digests_agree().await;
}

/// No node can lead or respond until one has verified its rows, and then that node does.
pub(crate) async fn first_node_to_verify_its_rows_becomes_leader(world: &mut ClinicFixture) {
    // Nobody votes for a node whose log is shorter, and the leader's is the longest.
    move_leadership_to(&world.cluster, "jardins").await;
    world.cluster.kill_all().await;
    let (slow_centro, centro) = start(world, "centro");
    let (slow_jardins, jardins) = start(world, "jardins");
    let (slow_cofre, cofre) = start(world, "cofre");
    for node in ["centro", "jardins", "cofre"] {
        until("a starting node to say how far it is", || async {
            match world.cluster.admin(node).get_status().await {
                Err(error) if error.code() == Some(2106) => Ok(()),
                other => Err(format!("{other:?}")),
            }
        })
        .await;
    }
    slow_jardins.release();
    let first = wait_until_started(jardins).await;
    until("the verified node to lead", || async {
        let status = first.consensus().status();
        if status.role == RaftRole::Leader { Ok(()) } else { Err(status) }
    })
    .await;
    assert_booking_succeeds(world, "centro", 160).await;
    slow_centro.release();
    slow_cofre.release();
    for app in [wait_until_started(centro).await, wait_until_started(cofre).await, first] {
        app.stop().await;
    }
    for node in ["centro", "jardins", "cofre"] {
        world.cluster.start_node(node).await;
    }
    world.cluster.assert_digests_agree().await;
}
