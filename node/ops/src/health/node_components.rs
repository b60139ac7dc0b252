//! The running node's identity and start time, and the components whose state several services report.

use crate::backup::archive::Archiver;
use crate::gateway::Gateway;
use crate::health::claims::Claims;
use crate::lock::ServerLocks;
use crate::signals::web_apps::WebAppMonitor;
use crate::tasks::TaskFailures;
use plantao_node_raft::transport::ReloadStatus;
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_node_store::storage::snapshot::SnapshotStore;
use std::sync::Arc;
use std::time::Instant;
use tokio::sync::watch;

/// The facts about this node that `status` reports.
#[derive(Clone)]
pub struct NodeComponents {
    pub node: Arc<NodeIdentity>,
    /// `fjall` or `sled`.
    pub engine: &'static str,
    pub started_at: Instant,
    pub certificate: watch::Receiver<ReloadStatus>,
    pub tasks: TaskFailures,
    pub archiver: Archiver,
    pub web_apps: WebAppMonitor,
    pub gateway: Gateway,
    pub locks: ServerLocks,
    pub claims: Claims,
    pub snapshots: Arc<SnapshotStore>,
}
