//! A node that is still verifying its rows after a start. It votes, appends entries, and forwards client requests to another
//! node.
//!
//! ```text
//! peer plane    Raft, forwarding to the leader, Hello, and whether the leader's process has ended
//!                                                          everything else: refused, with the progress
//! public plane  requests go to a verified node with keys   health: not serving, so that a rolling update waits
//! admin plane   refused, with the progress
//! ```

use super::Platform;
use super::background::start_peer_tasks;
use super::forwarding::{HEALTH_PREFIX, RequestForwarder, describe_start_progress, track_forward_target};
use super::listeners::{Handler, Listeners, node_starting_refusal, refuse, router_handler};
use super::node_core::NodeCore;
use super::services::consensus_routes;
use super::storage::{RowVerification, snapshot_entries_log_lacks};
use crate::config::Config;
use anyhow::{Context, bail};
use plantao_net::time::millis;
use plantao_node_base::work;
use plantao_node_ops::tasks::Supervisor;
use plantao_node_ops::telemetry::grpc_health::GrpcHealthPublisher;
use plantao_node_raft::peer::PeerAuthorizer;
use plantao_node_raft::transport::{PeerChannels, Plane, TlsReloader, Tunnels};
use plantao_node_store::storage::open_state::VerifyError;
use plantao_node_store::storage::state::StateStore;
use plantao_proto::peer::v1::{forward_service_server, raft_service_server, succession_service_server};
use plantao_proto::rpc::Router;
use plantao_text::{Phrase, text};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use tonic::service::Routes;
use tonic_health::pb::health_server::HealthServer;
use tonic_health::server::{HealthReporter, HealthService};
use tracing::{error, info};

/// How long requests in progress may keep the old state open when it has to be reopened.
const STATE_RELEASE_TIME_MAX: Duration = Duration::from_secs(10);
const STARTUP_POLL_INTERVAL: Duration = Duration::from_millis(20);
/// How long a start waits for a leader. It allows for two elections when all nodes start at once.
const LEADER_WAIT_MAX: Duration = Duration::from_secs(5);

/// Opens a node's directory, starts Raft, and returns once the rows are verified. If verification is slow, the node takes part in
/// Raft meanwhile, [`ServicesWhileVerifying`] handles requests until it is dropped, and `health` reports "not serving".
pub(super) async fn open_and_verify(
    config: &Config,
    tls: &Arc<TlsReloader>,
    tunnels: &Tunnels,
    platform: &Platform,
    listeners: &mut Listeners,
    health: &HealthReporter,
) -> anyhow::Result<(NodeCore, Option<ServicesWhileVerifying>)> {
    let (mut rows, mut start_state) = (RowVerification::Concurrent, None);
    loop {
        let channels = PeerChannels::with_tunnels(tunnels.clone());
        let opening = NodeCore::open_with_verification(config, Arc::clone(tls), channels, platform, rows, start_state);
        let mut core = opening.await?;
        let Some(mut verification) = core.verification.take() else { return Ok((core, None)) };
        let started_at = Instant::now();
        let report = listeners.task_report.clone();
        info!(rows = core.state.row_count(), "this node votes and passes requests on while its rows are verified");
        GrpcHealthPublisher::new(health.clone()).publish_not_serving().await;
        let verification_phase = ServicesWhileVerifying::start_serving(config, &core, listeners, health.clone());
        let verified = tokio::select! {
            biased;
            verified = &mut verification => verified,
            // Raft stops by itself when the rows fail verification. In that case use the verification's result, not Raft's error.
            stopped = core.consensus.wait_for_fatal_error() => match core.state.verification().progress() {
                Some(_) => return Err(stopped.into()),
                None => verification.await,
            },
            task = report.wait_for_fatal() => bail!(text!("startup-task-failed", task = task.name())),
        };
        rows = match verified.context(Phrase("startup-verifying-interrupted"))? {
            Ok(()) => {
                info!(took_ms = millis(started_at.elapsed()), "the rows are verified");
                let (log, snapshots, state) = (core.log.clone(), Arc::clone(&core.snapshots), Arc::clone(&core.state));
                let snapshotting = work::blocking(move || snapshot_entries_log_lacks(&log, &snapshots, &*state));
                snapshotting.await.context(Phrase("startup-search-interrupted"))?;
                core.consensus.set_elections_enabled(true);
                if !has_unapplied_without_leader(&core).await {
                    return Ok((core, Some(verification_phase)));
                }
                info!("no leader answers: replication starts anew, to apply what the log says is committed");
                RowVerification::BeforeRaft
            }
            Err(VerifyError::File(error)) => return Err(error).context(Phrase("startup-state-unverified")),
            Err(VerifyError::Untrusted(reason)) => {
                error!(%reason, "the rows are others than were written: they are set aside and rebuilt, and replication starts anew");
                RowVerification::Rebuild(reason)
            }
        };
        verification_phase.stop_serving(listeners).await;
        // Reuse the recorded start. Peers would mistake a second one for another server with this node's identity.
        start_state = Some(core.consensus.rollback_detector().start_state());
        stop_and_release(core).await?;
    }
}

/// Whether committed entries are still unapplied and no leader has been heard. Raft started without knowing of that commit, so a
/// unit that is cut off would show an old agenda, and accept provisional work against it, until its link is back.
async fn has_unapplied_without_leader(core: &NodeCore) -> bool {
    let committed = core.log.state().committed.map_or(0, |id| id.index);
    let deadline = Instant::now() + LEADER_WAIT_MAX;
    while core.consensus.applied_progress().index < committed && core.consensus.time_since_leader_contact().is_none() {
        if Instant::now() >= deadline {
            return true;
        }
        sleep(STARTUP_POLL_INTERVAL).await;
    }
    false
}

/// Stops Raft and waits until every handle to the state is dropped, because only then can the rows be reopened.
async fn stop_and_release(core: NodeCore) -> anyhow::Result<()> {
    let state: Weak<dyn StateStore> = Arc::downgrade(&core.state);
    core.stop().await;
    let deadline = Instant::now() + STATE_RELEASE_TIME_MAX;
    while state.strong_count() > 0 {
        if Instant::now() >= deadline {
            bail!(Phrase("startup-state-in-use"));
        }
        sleep(STARTUP_POLL_INTERVAL).await;
    }
    Ok(())
}

/// The services and tasks that run while the rows are being verified.
pub(super) struct ServicesWhileVerifying {
    stopping: CancellationToken,
    tasks: Supervisor,
    /// The task that searches for a node to forward requests to.
    target_search: JoinSet<()>,
}

impl ServicesWhileVerifying {
    fn start_serving(config: &Config, core: &NodeCore, listeners: &mut Listeners, health: HealthReporter) -> Self {
        let local_identity = core.cluster_identity();
        let verification = core.state.verification();
        let stopping = listeners.stopping.child_token();
        let mut tasks = Supervisor::new(listeners.task_report.clone(), stopping.clone());
        start_peer_tasks(&mut tasks, core, config);
        let mut target_search = JoinSet::new();
        let (target_sender, target) = watch::channel(None);
        // Other nodes refuse requests forwarded by a node without the root key.
        if core.identity.keyed {
            let consensus = core.consensus.clone();
            let channels = core.channels.clone();
            target_search.spawn(track_forward_target(consensus, local_identity, channels, target_sender));
        }

        let authorizer = PeerAuthorizer::new(local_identity, core.consensus.clone());
        let peers = router_handler(consensus_routes(core, &authorizer, &stopping));
        let refuse_all: Handler =
            Arc::new(move |_| refuse(node_starting_refusal(describe_start_progress(&verification))));
        let others = Arc::clone(&refuse_all);
        let served = [
            raft_service_server::SERVICE_NAME,
            succession_service_server::SERVICE_NAME,
            forward_service_server::SERVICE_NAME,
        ];
        let peer_handler: Handler = Arc::new(move |request| {
            let service = request.uri().path().split('/').nth(1);
            if service.is_some_and(|service| served.contains(&service)) { peers(request) } else { others(request) }
        });
        listeners.set_handler(Plane::Peer, peer_handler);

        let health = HealthServer::new(HealthService::from_health_reporter(health));
        let health = router_handler(Router::new(Routes::new(health)));
        let forwarder = RequestForwarder::new(core, target);
        let public_handler: Handler = Arc::new(move |request| {
            let is_health_check = request.uri().path().starts_with(HEALTH_PREFIX);
            if is_health_check { health(request) } else { Box::pin(forwarder.clone().forward(request)) }
        });
        listeners.set_handler(Plane::Public, public_handler);
        listeners.set_handler(Plane::Admin, refuse_all);
        Self { stopping, tasks, target_search }
    }

    /// Removes the startup handlers and stops their tasks, which releases their handles to the state.
    async fn stop_serving(mut self, listeners: &Listeners) {
        self.stopping.cancel();
        listeners.clear_handlers();
        self.tasks.shutdown().await;
        self.target_search.shutdown().await;
    }
}
