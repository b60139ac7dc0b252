//! One node of a local cluster: its description, its addresses and its files.

use super::layout::{Endpoints, NodeFiles, NodeSpec};
use super::process::{self, NodeProcess};
use std::path::Path;

/// One node, running or not.
#[derive(Debug)]
pub struct Node {
    pub(super) spec: NodeSpec,
    pub(super) id: u64,
    pub(super) endpoints: Endpoints,
    pub(super) files: NodeFiles,
    /// A wrapper command that precedes the program in each of the node's commands.
    pub(super) wrapper: Vec<String>,
    pub(super) has_proxy: bool,
    pub(super) running: Option<NodeProcess>,
}

impl Node {
    /// Returns the node's Raft id.
    pub fn id(&self) -> u64 {
        self.id
    }

    pub fn name(&self) -> &str {
        &self.spec.name
    }

    pub fn spec(&self) -> &NodeSpec {
        &self.spec
    }

    /// `host:port` for programs.
    pub fn public_address(&self) -> String {
        self.endpoints.public.to_string()
    }

    /// `host:port` for operators.
    pub fn admin_address(&self) -> String {
        self.endpoints.admin.to_string()
    }

    /// The `host:port` on which the node itself listens for peers, behind any proxy.
    pub fn peer_address(&self) -> String {
        self.endpoints.peer.to_string()
    }

    /// The `host:port` of the node's metrics.
    pub fn metrics_address(&self) -> String {
        self.endpoints.metrics.to_string()
    }

    /// The node's directory, with its configuration, certificates, keys, log and data.
    pub fn directory(&self) -> &Path {
        &self.files.directory
    }

    pub fn data_dir(&self) -> &Path {
        &self.files.data
    }

    /// The directory with `node.crt`, `node.key` and `ca.crt`.
    pub fn tls_dir(&self) -> &Path {
        &self.files.tls
    }

    /// The node's configuration file.
    pub fn config_file(&self) -> &Path {
        &self.files.config
    }

    /// The node's log file, which covers all its runs.
    pub fn log_file(&self) -> &Path {
        &self.files.log
    }

    /// Returns the process id, or `None` if the node is not running.
    pub fn pid(&self) -> Option<u32> {
        self.running.as_ref().and_then(NodeProcess::pid)
    }

    /// Returns the resident memory that the operating system reports, or `None` if the node is not running.
    pub fn resident_bytes(&self) -> Option<u64> {
        process::resident_bytes(self.pid()?)
    }
}
