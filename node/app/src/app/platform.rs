//! What a node takes from the machine that it runs on: time, chance, sockets, and where its log and rows rest. The daemon
//! takes the operating system's; a simulation brings its own (docs/testing.md).

use super::opening::log_identity;
use anyhow::Context;
use plantao_client_core::transport::Network;
use plantao_node_base::clock::{SharedClock, SystemClock};
use plantao_node_base::entropy::{SharedEntropy, SystemEntropy};
use plantao_node_store::chunks::FileObserver;
use plantao_node_store::chunks::thumbnail::Thumbnailer;
use plantao_node_store::crypto::StorageSeal;
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::identity::NodeIdentity;
use plantao_node_store::storage::log::{ForeignLog, Log};
use plantao_node_store::storage::state::{OpenEngine, engines};
use plantao_node_store::storage::wal::{Wal, WalOptions};
use std::fmt;
use std::sync::Arc;

/// Logs and engines that somebody else brings, for one node.
pub trait Store: Send + Sync + 'static {
    /// The log as its disk kept it; empty for a new node.
    fn log(&self) -> Arc<dyn ForeignLog>;

    /// Engines of the state.
    fn engines(&self) -> OpenEngine;

    /// Who is told what becomes of the files of chunks and of the outbox, which lie in the data directory.
    fn chunks(&self) -> Arc<dyn FileObserver>;
}

/// Where the log and the rows rest. Everything else is in the data directory either way.
#[derive(Clone, Default)]
pub enum Storage {
    /// In the data directory.
    #[default]
    Disk,
    /// The log in the data directory, the rows in engines that somebody else brings: tests put delays and faults between.
    Engines(OpenEngine),
    /// With somebody else.
    Foreign(Arc<dyn Store>),
}

impl fmt::Debug for Storage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Disk => "Disk",
            Self::Engines(_) => "Engines",
            Self::Foreign(_) => "Foreign",
        })
    }
}

/// See the module.
#[derive(Clone)]
pub struct Platform {
    /// The wall clock.
    pub clock: SharedClock,
    /// Random bytes.
    pub entropy: SharedEntropy,
    /// Sockets.
    pub network: Network,
    /// Log and rows.
    pub storage: Storage,
    /// Starts the child process that decodes images.
    pub thumbnailer: Thumbnailer,
    /// The network is simulated, so `privacy.minute` counts whatever addresses its members have.
    pub is_trial: bool,
}

impl Default for Platform {
    /// The operating system's.
    fn default() -> Self {
        Self {
            clock: Arc::new(SystemClock),
            entropy: Arc::new(SystemEntropy),
            network: Network::System,
            storage: Storage::Disk,
            thumbnailer: Thumbnailer::default(),
            is_trial: false,
        }
    }
}

impl Storage {
    /// Makes the log of a node that has just been given its id. Blocking.
    ///
    /// # Errors
    /// There is one, or it cannot be made.
    pub fn create_log(&self, data: &DataDir, identity: &NodeIdentity, seal: Arc<StorageSeal>) -> anyhow::Result<()> {
        match self {
            Self::Disk | Self::Engines(_) => {
                let wal = Wal::create(data, log_identity(identity), seal, WalOptions::default());
                drop(wal.context("the Raft log cannot be created")?);
            }
            Self::Foreign(_) => {}
        }
        Ok(())
    }

    /// Opens the log. Blocking.
    pub(super) fn open_log(&self, data: &DataDir, us: &NodeIdentity, seal: &Arc<StorageSeal>) -> anyhow::Result<Log> {
        match self {
            Self::Disk | Self::Engines(_) => Wal::open(data, log_identity(us), seal.clone(), WalOptions::default())
                .map(Log::Wal)
                .context("the log cannot be trusted, so this node does not vote"),
            Self::Foreign(store) => Ok(Log::Foreign(store.log())),
        }
    }

    /// Who is told what becomes of chunk files, if anybody.
    pub(super) fn chunks(&self) -> Option<Arc<dyn FileObserver>> {
        match self {
            Self::Disk | Self::Engines(_) => None,
            Self::Foreign(store) => Some(store.chunks()),
        }
    }

    pub(super) fn engines(&self) -> OpenEngine {
        match self {
            Self::Disk => engines(),
            Self::Engines(engines) => Arc::clone(engines),
            Self::Foreign(store) => store.engines(),
        }
    }
}
