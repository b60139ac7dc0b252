//! The running node's identity and start time, and the components whose state several services report.

use crate::door::Door;
use crate::lock::Locks;
use crate::monitoring::claims::Claims;
use crate::monitoring::pages::Pages;
use crate::tasks::TaskReport;
use plantao_node_data::archive::Archiver;
use plantao_node_raft::transport::ReloadStatus;
use plantao_node_store::storage::identity::NodeIdentity;
use plantao_node_store::storage::snapshot::Snapshots;
use std::sync::Arc;
use std::time::Instant;
use tokio::sync::watch;

/// The facts about this node that `status` reports.
#[derive(Clone)]
pub struct About {
    pub node: Arc<NodeIdentity>,
    /// `fjall` or `sled`.
    pub engine: &'static str,
    pub started: Instant,
    pub certificate: watch::Receiver<ReloadStatus>,
    pub tasks: TaskReport,
    pub archiver: Archiver,
    pub pages: Pages,
    pub door: Door,
    pub locks: Locks,
    pub claims: Claims,
    pub snapshots: Arc<Snapshots>,
}
