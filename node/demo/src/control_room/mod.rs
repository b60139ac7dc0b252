//! The control room: a web page on loopback whose buttons inject and repair faults in the demo's cluster, one at a time.
//!
//! ```text
//! button ─► server ─► Dashboard ─► run_pending_order: the fault ─► writes flow again ─► all are read back ─► Dashboard
//! ```

mod board;
mod server;

pub(super) use board::VisitorGuide;

use super::gateway::operator_client;
use super::link_switches::LinkCutFiles;
use super::printer::Printer;
use super::scenarios::damage;
use super::unit_client;
use super::web_apps::WebApp;
use anyhow::{Context as _, ensure};
use board::{Dashboard, Fault, FaultEvent, FaultOrder, RecoveryProof};
use plantao_client::{Cluster, ConnectOptions};
use plantao_messages::Lang;
use plantao_net::time::millis;
use plantao_node_local::local_cluster::checks::check_acknowledged_writes;
use plantao_node_local::local_cluster::load::{LoadOptions, WriteLoad, WriteMix};
use plantao_node_local::local_cluster::{LocalCluster, Node};
use plantao_text::Phrase;
use rustix::process::{Pid, Signal, kill_process};
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::net::TcpListener;
use tokio::task::JoinSet;

const USUAL_PORT: u16 = 7_490;
/// The load writes often enough to measure a pause to a tenth of a second.
const LOAD: LoadOptions =
    LoadOptions { work: WriteMix::Ordinary, every: Duration::from_millis(100), in_flight_max: 512 };
/// This many writes after a change show that the cluster works. Fewer could have been in flight before the change.
const WRITES_TO_CONFIRM: usize = 20;

/// The parts of the demo other than the nodes: link switches, web apps and the guide.
pub(super) struct DemoParts {
    pub(super) switches: LinkCutFiles,
    pub(super) web_apps: Vec<WebApp>,
    pub(super) guide: VisitorGuide,
}

pub(super) struct ControlRoom {
    board: Arc<Dashboard>,
    client: Cluster,
    /// Dropping the room aborts these tasks.
    _tasks: JoinSet<()>,
}

impl ControlRoom {
    pub(super) async fn open(cluster: &LocalCluster, lang: Lang, guide: VisitorGuide) -> anyhow::Result<Self> {
        let port = super::ports::free_port(USUAL_PORT)?;
        let listener =
            TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await.context(Phrase("server-control-room-no-port"))?;
        let board = Arc::new(Dashboard::new(cluster, port, lang, guide));
        let mut tasks = JoinSet::new();
        for node in operator_client(cluster)?.admin_nodes() {
            tasks.spawn(Arc::clone(&board).poll_node_status(node.clone()));
        }
        tasks.spawn(server::serve(listener, Arc::clone(&board)));
        Ok(Self { board, client: cluster.connect(&ConnectOptions::default())?, _tasks: tasks })
    }

    pub(super) fn address(&self) -> String {
        self.board.address()
    }

    /// Carries out the waiting order. The load runs only while a browser watches, so a forgotten demo does not fill the disk.
    pub(super) async fn run_pending_order(&self, cluster: &mut LocalCluster, stage: &mut DemoParts, printer: &Printer) {
        let order = self.board.pending_order();
        let is_needed = order.is_some() || self.board.has_viewer();
        // The load cannot start without a majority. The next call tries again.
        if is_needed
            && self.board.load.get().is_none()
            && let Ok(load) = WriteLoad::start(&self.client, &LOAD).await
        {
            self.board.load.get_or_init(|| load);
        }
        let Some(load) = self.board.load.get() else { return };
        load.set_paused(!is_needed);
        let Some(mut order) = order else { return };
        let outcome = async {
            load.wait_for_acknowledged(Instant::now(), usize::from(!order.mends)).await?;
            let since = Instant::now();
            let former_leader = self.board.leader();
            self.carry_out_order(&mut order, cluster, stage, printer).await?;
            load.wait_for_acknowledged(Instant::now(), WRITES_TO_CONFIRM).await?;
            Ok(RecoveryProof { former_leader, ..self.verify_confirmed_writes(order, cluster, load, since).await? })
        };
        let outcome = outcome.await.map_err(|error: anyhow::Error| printer.format_error(error));
        self.board.finish_fault_or_repair(FaultEvent { order, outcome });
    }

    async fn carry_out_order(
        &self,
        order: &mut FaultOrder,
        cluster: &mut LocalCluster,
        stage: &mut DemoParts,
        printer: &Printer,
    ) -> anyhow::Result<()> {
        let FaultOrder { fault, at, mends } = *order;
        let node = cluster.nodes().get(at).context("there is no such node")?;
        let web_app = stage.web_apps.iter_mut().find(|web_app| web_app.at == at);
        match (fault, mends) {
            (Fault::Plug, false) => {
                cluster.kill(at).await?;
                if let Some(web_app) = web_app {
                    web_app.unplug().await?;
                }
            }
            (Fault::Plug, true) => {
                cluster.start(at).await?;
                web_app.map_or(Ok(()), WebApp::plug_in)?;
            }
            (Fault::Cut, false) => std::fs::write(stage.switches.switch_file(node), [])?,
            (Fault::Cut, true) => drop(std::fs::remove_file(stage.switches.switch_file(node))),
            (Fault::Hang, false) => send_signal(node, Signal::STOP)?,
            (Fault::Hang, true) => send_signal(node, Signal::CONT)?,
            (Fault::Rot, _) => {
                let photographs = damage::DamageSetup::new(cluster, &self.client).await?;
                order.at = photographs.at;
                if mends {
                    ensure!(photographs.repair_by_reading().await?.is_all_good(), "the proof finds no whole copy");
                } else {
                    photographs.damage_one_chunk().await?;
                }
            }
        }
        stage.switches.sync_links_with_files(cluster, printer)?;
        if mends {
            cluster.wait_until_settled().await?;
        }
        Ok(())
    }

    /// Reads every confirmed write from each unit that can answer.
    async fn verify_confirmed_writes(
        &self,
        order: FaultOrder,
        cluster: &LocalCluster,
        load: &WriteLoad,
        since: Instant,
    ) -> anyhow::Result<RecoveryProof> {
        let ledger = load.ledger();
        let confirmed = ledger.acknowledged.len() as u64;
        let mut readers = Vec::new();
        let answers = |at| order.mends || order.fault == Fault::Rot || at != order.at;
        for (at, node) in cluster.nodes().iter().enumerate().filter(|(at, node)| node.spec().keyed && answers(*at)) {
            let found =
                check_acknowledged_writes(&unit_client(&self.client, node)?, load.fixture(), &ledger).await?.found;
            ensure!(found == confirmed, "{} has only {found} of {confirmed} confirmed writes", node.name());
            readers.push(at);
        }
        let pause_ms = millis(ledger.longest_interruption(since).context("no write was confirmed")?.length());
        let leader = self.board.wait_for_leader(answers).await;
        Ok(RecoveryProof { former_leader: None, leader, pause_ms, confirmed, readers })
    }
}

pub(super) fn send_signal(node: &Node, signal: Signal) -> anyhow::Result<()> {
    let pid = node.pid().and_then(|pid| Pid::from_raw(pid.try_into().ok()?)).context("the node is not running")?;
    Ok(kill_process(pid, signal)?)
}

const BROWSERS: [&str; 4] = ["chromium", "chromium-browser", "google-chrome", "google-chrome-stable"];

fn find_chromium() -> Option<PathBuf> {
    std::env::split_paths(&std::env::var_os("PATH")?)
        .flat_map(|folder| BROWSERS.map(|name| folder.join(name)))
        .find(|it| it.is_file())
}
