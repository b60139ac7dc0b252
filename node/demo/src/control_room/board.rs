//! The state that the control room shows. The picture of the cluster comes from the nodes' own status, never from the buttons
//! pressed.

use super::super::clinic::people::{PASSWORD, RECOVERY_CODE_PREFIX};
use plantao_client::AdminNode;
use plantao_json::{Object, object};
use plantao_messages::Lang;
use plantao_node_local::local_cluster::LocalCluster;
use plantao_node_local::local_cluster::load::WriteLoad;
use plantao_proto::admin::v1::{GetStatusResponse, NodeRole};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::{Duration, Instant};
use tokio::time::{sleep, timeout};

const ASK_EVERY: Duration = Duration::from_millis(250);
const SILENT_AFTER: Duration = Duration::from_millis(1_500);
/// A browser wakes a hidden tab once a minute.
const WATCHED_FOR: Duration = Duration::from_secs(90);
const EVENTS_MAX: usize = 20;

/// The links and commands that the control room offers to the visitor.
#[derive(Default, Serialize)]
pub(crate) struct VisitorGuide {
    #[serde(rename = "tool")]
    pub cli: String,
    pub fhir: String,
    /// The origin of the first unit's web app.
    #[serde(rename = "page")]
    pub web_app: Option<String>,
    pub has_manager: bool,
    #[serde(skip)]
    pub browser_flags: Vec<String>,
    /// The text that the demo prints when its output is a pipe.
    pub printed: String,
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Fault {
    Plug,
    Cut,
    Hang,
    Rot,
}

#[derive(Clone, Copy, Serialize)]
pub(super) struct FaultOrder {
    pub(super) fault: Fault,
    /// The position of the node that the order affects.
    pub(super) at: usize,
    pub(super) mends: bool,
}

#[derive(Serialize)]
pub(super) struct FaultEvent {
    pub(super) order: FaultOrder,
    pub(super) outcome: Result<RecoveryProof, String>,
}

#[derive(Serialize)]
pub(super) struct RecoveryProof {
    pub(super) former_leader: Option<usize>,
    pub(super) leader: Option<usize>,
    pub(super) pause_ms: u64,
    /// The number of acknowledged writes that were read back from every node in `readers`.
    pub(super) confirmed: u64,
    pub(super) readers: Vec<usize>,
}

pub(super) struct Dashboard {
    pub(super) port: u16,
    pub(super) guide: VisitorGuide,
    pub(super) load: OnceLock<WriteLoad>,
    lang: Lang,
    state: Mutex<DashboardState>,
}

#[derive(Default)]
struct DashboardState {
    nodes: Vec<ObservedNode>,
    looked_at: Option<Instant>,
    /// The order that is waiting or being carried out.
    order: Option<FaultOrder>,
    /// Recent events, newest first.
    events: VecDeque<FaultEvent>,
}

struct ObservedNode {
    id: u64,
    description: Object,
    status: Option<(Instant, GetStatusResponse)>,
}

impl Dashboard {
    pub(super) fn new(cluster: &LocalCluster, port: u16, lang: Lang, guide: VisitorGuide) -> Self {
        let nodes = cluster.nodes().iter().map(|node| ObservedNode {
            id: node.id(),
            description: object! {
                name: &str = node.name(),
                is_unit: bool = node.spec().keyed,
                address: String = node.public_address(),
            },
            status: None,
        });
        let state = Mutex::new(DashboardState { nodes: nodes.collect(), ..DashboardState::default() });
        Self { port, guide, lang, load: OnceLock::new(), state }
    }

    pub(super) fn address(&self) -> String {
        format!("http://127.0.0.1:{}", self.port)
    }

    pub(super) async fn poll_node_status(self: Arc<Self>, node: AdminNode) {
        let mut id = 0;
        loop {
            let status = timeout(SILENT_AFTER, node.get_status()).await.ok().and_then(Result::ok);
            id = status.as_ref().map_or(id, |status| status.node_id);
            if let Some(seen) = self.state().nodes.iter_mut().find(|seen| seen.id == id) {
                seen.status = status.map(|status| (Instant::now(), status));
            }
            sleep(ASK_EVERY).await;
        }
    }

    pub(super) fn has_viewer(&self) -> bool {
        self.state().looked_at.is_some_and(|at| at.elapsed() < WATCHED_FOR)
    }

    pub(super) fn leader(&self) -> Option<usize> {
        self.state().leader()
    }

    /// Waits briefly for a leader that satisfies `may_lead`, because the nodes' last status may be older than their last writes.
    pub(super) async fn wait_for_leader(&self, may_lead: impl Fn(usize) -> bool) -> Option<usize> {
        let started_at = Instant::now();
        while !self.leader().is_some_and(&may_lead) && started_at.elapsed() < 4 * SILENT_AFTER {
            sleep(ASK_EVERY).await;
        }
        self.leader()
    }

    pub(super) fn pending_order(&self) -> Option<FaultOrder> {
        self.state().order
    }

    /// Queues a fault, or with `None` the repair of the last fault. Returns `false` if that is not a valid next step.
    pub(super) fn queue_fault_or_repair(&self, fault: Option<(Fault, usize)>) -> bool {
        let mut state = self.state();
        state.order = match (state.order, state.active_fault(), fault) {
            (None, None, Some((fault, at))) if at < state.nodes.len() => Some(FaultOrder { fault, at, mends: false }),
            (None, Some(open), None) => Some(FaultOrder { mends: true, ..open }),
            _ => return false,
        };
        true
    }

    pub(super) fn finish_fault_or_repair(&self, event: FaultEvent) {
        let mut state = self.state();
        state.order = None;
        state.events.push_front(event);
        state.events.truncate(EVENTS_MAX);
    }

    /// Returns the data that never changes while the control room runs.
    pub(super) fn static_json(&self) -> Object {
        object! {
            lang: &str = if self.lang == Lang::PtBr { "pt-BR" } else { "en" },
            nodes: Vec<&Object> = self.state().nodes.iter().map(|seen| &seen.description).collect(),
            guide: &VisitorGuide = &self.guide,
            password: &str = PASSWORD,
            code: &str = RECOVERY_CODE_PREFIX,
            has_browser: bool = super::find_chromium().is_some(),
        }
    }

    pub(super) fn state_json(&self) -> Object {
        let mut state = self.state();
        state.looked_at = Some(Instant::now());
        let reached_by = |from: &ObservedNode| {
            let links = &from.recent_status()?.links;
            let reaches = |to: &ObservedNode| {
                links.iter().any(|it| (it.from_node_id, it.to_node_id, it.reachable) == (from.id, to.id, true))
            };
            Some(Vec::from_iter(state.nodes.iter().map(reaches)))
        };
        object! {
            reaches: Vec<Option<Vec<bool>>> = state.nodes.iter().map(reached_by).collect(),
            leader: Option<usize> = state.leader(),
            confirmed: usize = self.load.get().map_or(0, WriteLoad::acknowledged_count),
            order: &Option<FaultOrder> = &state.order,
            fault: Option<FaultOrder> = state.active_fault(),
            events: &VecDeque<FaultEvent> = &state.events,
        }
    }

    fn state(&self) -> MutexGuard<'_, DashboardState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl DashboardState {
    /// Returns the leader that a majority names, because a leader that is cut off may still claim to lead.
    fn leader(&self) -> Option<usize> {
        let followers = |id| {
            self.nodes.iter().filter_map(ObservedNode::recent_status).filter(|status| status.leader_id == id).count()
        };
        let leads = |seen: &ObservedNode| seen.recent_status().is_some_and(|status| status.role() == NodeRole::Leader);
        self.nodes.iter().position(|seen| leads(seen) && followers(seen.id) * 2 > self.nodes.len())
    }

    fn active_fault(&self) -> Option<FaultOrder> {
        // A damaged photograph whose repair failed does not block the next fault.
        let is_open = |event: &&FaultEvent| match event.outcome {
            Ok(_) => !event.order.mends,
            Err(_) => event.order.fault != Fault::Rot,
        };
        self.events.front().filter(is_open).map(|event| event.order)
    }
}

impl ObservedNode {
    fn recent_status(&self) -> Option<&GetStatusResponse> {
        self.status.as_ref().filter(|(at, _)| at.elapsed() < SILENT_AFTER).map(|(_, status)| status)
    }
}
