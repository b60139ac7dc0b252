//! A node's dependencies on its environment: time, randomness, sockets, and storage for the log and rows. The daemon uses the
//! operating system's; a simulation supplies its own (docs/testing.md).

use anyhow::Context;
use plantao_net::transport::Network;
use plantao_node_base::clock::{SharedClock, SystemClock};
use plantao_node_base::entropy::{SharedEntropy, SystemEntropy};
use plantao_node_store::chunks::FileObserver;
use plantao_node_store::chunks::thumbnail::Thumbnailer;
use plantao_node_store::crypto::StorageCipher;
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::log::{ExternalLog, RaftLog};
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_node_store::storage::state::{EngineOpener, default_engine_opener};
use plantao_node_store::storage::wal::watermark::LogIdentity;
use plantao_node_store::storage::wal::{Wal, WalOptions};
use plantao_text::Phrase;
use std::fmt;
use std::sync::Arc;

/// Storage for one node that the caller supplies, such as a simulation's.
pub trait CallerSuppliedStorage: Send + Sync + 'static {
    /// Returns the log as it survived on the node's disk. It is empty for a new node.
    fn log(&self) -> Arc<dyn ExternalLog>;

    /// Returns the function that opens the state's storage engines.
    fn engine_opener(&self) -> EngineOpener;

    /// Returns the observer of changes to the files of chunks and the outbox, which stay in the data directory.
    fn chunk_observer(&self) -> Arc<dyn FileObserver>;
}

/// Where the log and the rows are stored. Everything else is always in the data directory.
#[derive(Clone, Default)]
pub enum StorageBackend {
    /// The log and the rows are in the data directory.
    #[default]
    Disk,
    /// The log is in the data directory, and the rows are in supplied engines, through which tests inject delays and faults.
    Engines(EngineOpener),
    /// The log and the rows are in a supplied store.
    Foreign(Arc<dyn CallerSuppliedStorage>),
}

impl fmt::Debug for StorageBackend {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Disk => "Disk",
            Self::Engines(_) => "Engines",
            Self::Foreign(_) => "Foreign",
        })
    }
}

/// The clock, randomness, sockets and storage that a node runs on.
#[derive(Clone)]
pub struct Platform {
    /// The wall clock.
    pub clock: SharedClock,
    pub entropy: SharedEntropy,
    pub network: Network,
    pub storage: StorageBackend,
    /// Starts the child process that decodes images.
    pub thumbnailer: Thumbnailer,
    /// The cluster is simulated, so `privacy.minute` applies whatever addresses its members have.
    pub is_trial: bool,
}

impl Default for Platform {
    /// Returns the platform of the real operating system.
    fn default() -> Self {
        Self {
            clock: Arc::new(SystemClock),
            entropy: Arc::new(SystemEntropy),
            network: Network::System,
            storage: StorageBackend::Disk,
            thumbnailer: Thumbnailer::default(),
            is_trial: false,
        }
    }
}

impl StorageBackend {
    /// Creates the log of a node that has just been given its id. Blocking.
    ///
    /// # Errors
    /// A log already exists, or cannot be created.
    pub fn create_log(
        &self,
        data: &DataDir,
        identity: &NodeIdentity,
        cipher: Arc<StorageCipher>,
    ) -> anyhow::Result<()> {
        if let Self::Disk | Self::Engines(_) = self {
            let wal = Wal::create(data, log_identity(identity), cipher, WalOptions::default());
            drop(wal.context(Phrase("startup-log-not-created"))?);
        }
        Ok(())
    }

    /// Opens the log. Blocking.
    pub(super) fn open_log(
        &self,
        data: &DataDir,
        local_identity: &NodeIdentity,
        cipher: &Arc<StorageCipher>,
    ) -> anyhow::Result<RaftLog> {
        if let Self::Foreign(store) = self {
            return Ok(RaftLog::External(store.log()));
        }
        let wal = Wal::open(data, log_identity(local_identity), cipher.clone(), WalOptions::default());
        wal.map(RaftLog::Wal).context(Phrase("startup-log-untrusted"))
    }

    /// Returns the observer of changes to chunk files, if there is one.
    pub(super) fn chunk_observer(&self) -> Option<Arc<dyn FileObserver>> {
        match self {
            Self::Disk | Self::Engines(_) => None,
            Self::Foreign(store) => Some(store.chunk_observer()),
        }
    }

    pub(super) fn engine_opener(&self) -> EngineOpener {
        match self {
            Self::Disk => default_engine_opener(),
            Self::Engines(engines) => Arc::clone(engines),
            Self::Foreign(store) => store.engine_opener(),
        }
    }
}

pub fn log_identity(identity: &NodeIdentity) -> LogIdentity {
    LogIdentity { cluster: identity.cluster, node: identity.node }
}
