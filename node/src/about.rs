//! What the running node is: its identity, its start, and the parts whose state several services report.

use crate::archive::Archiver;
use crate::storage::identity::NodeIdentity;
use crate::tasks::TaskReport;
use crate::transport::ReloadStatus;
use std::sync::Arc;
use std::time::Instant;
use tokio::sync::watch;

/// The facts about this node that `status` reports.
#[derive(Clone)]
pub struct About {
    pub node: Arc<NodeIdentity>,
    /// `fjall` or `sled`.
    pub engine: &'static str,
    /// When the process started.
    pub started: Instant,
    pub certificate: watch::Receiver<ReloadStatus>,
    pub tasks: TaskReport,
    pub archiver: Archiver,
}
