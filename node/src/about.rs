//! What the running node is: its identity, its start, and the parts whose state several services report.

use crate::archive::Archiver;
use crate::storage::identity::NodeIdentity;
use crate::tasks::TaskReport;
use crate::transport::ReloadStatus;
use std::sync::Arc;
use std::time::Instant;
use tokio::sync::watch;

/// What the node is, for status.
#[derive(Clone)]
pub struct About {
    /// Its identity.
    pub node: Arc<NodeIdentity>,
    /// `fjall` or `sled`.
    pub engine: &'static str,
    /// When the process started.
    pub started: Instant,
    /// Its certificate.
    pub certificate: watch::Receiver<ReloadStatus>,
    /// Its background tasks.
    pub tasks: TaskReport,
    /// Its archive.
    pub archiver: Archiver,
}
