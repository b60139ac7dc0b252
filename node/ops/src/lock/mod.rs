//! A running node's part in locking and unlocking servers (docs/decisions/security.md). `plantaod unlock` owns the key store
//! itself.
//!
//! ```text
//! deposits        an unlocked unit ── Deposit: secret, routers ──► unlock_server   decides by the rules of `ledger`,
//! unlock_client   a locked server  ── Unlock ────────────────────►    ▲            and records it in `ledger_file`
//! orders          a person's node  ── ShareLedgers: blocks, notes ────┘
//! ```

pub(crate) mod checks;
mod convert;
mod deposits;
mod ledger;
mod ledger_file;
mod orders;
mod removal;
mod service;
mod settings;
mod unlock_client;
mod unlock_server;

pub use deposits::{FaultMessage, KeyStoreState};
pub(crate) use ledger::{UnlockEventKind, UnlockedByThiefVerdict};
pub(crate) use orders::LockSummary;
pub use removal::RemovalShutdown;
pub(crate) use removal::removed_node_locked_at;
pub use settings::LockSettings;
pub use unlock_client::{UnlockClient, UnlockServerAddress};

use crate::signals::outages::OutageTracker;
use crate::signals::web_apps::WebAppMonitor;
use plantao_net::identity::Identity;
use plantao_net::system::key_store::KeyFolder;
use plantao_net::time::unix_ms;
use plantao_node_clinic::pipeline::Requests;
use plantao_node_raft::consensus::{Consensus, LocalIdentity};
use plantao_node_raft::peer::PeerAuthorizer;
use plantao_node_raft::transport::{PeerChannels, TlsReloader, system_time};
use plantao_node_rules::ops::lock;
use plantao_node_rules::ops::notices::Notice;
use plantao_node_rules::{NodeId, View, ViewFault, rows};
use plantao_node_store::chunks::bandwidth::zone::CalendarZone;
use plantao_node_store::crypto::StorageCipher;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex};
use tokio::sync::watch;
use tokio::time::Instant;

/// The secret that decrypts one unlock server's slot in a key store.
pub type UnlockServerSecret = [u8; 32];

pub struct LockParts {
    pub requests: Requests,
    pub outages: OutageTracker,
    pub local_identity: LocalIdentity,
    pub authorizer: PeerAuthorizer,
    pub web_apps: WebAppMonitor,
    pub channels: PeerChannels,
    pub tls: Arc<TlsReloader>,
    pub roots: PathBuf,
    pub tls_key: PathBuf,
    pub settings: LockSettings,
    pub zone: CalendarZone,
    /// The key files that may be in this server's own key store, if it has one.
    pub key_files: Vec<PathBuf>,
}

/// This node's part in locking, both for its own server and as an unlock server for others. Cheap to clone.
#[derive(Clone)]
pub struct ServerLocks {
    shared: Arc<LocksShared>,
}

pub struct LocksShared {
    parts: LockParts,
    state_file: ledger_file::LockStateFile,
    /// The time of each locked server's last unlock request, for rate limiting.
    last_request_at: Mutex<BTreeMap<NodeId, Instant>>,
    own_lock: watch::Sender<deposits::OwnLockStatus>,
    has_left: AtomicBool,
    /// The generation of the credentials whose farewell key is posted.
    posted_key_generation: AtomicU64,
}

impl ServerLocks {
    /// Loads from `file` the secrets and ledgers that this node holds for other units. Blocks the thread.
    pub fn open(parts: LockParts, file: PathBuf, seal: Arc<StorageCipher>) -> Self {
        let shared = LocksShared {
            parts,
            state_file: ledger_file::LockStateFile::load(file, seal),
            last_request_at: Mutex::default(),
            own_lock: watch::Sender::default(),
            has_left: false.into(),
            posted_key_generation: u64::MAX.into(),
        };
        let locks = Self { shared: Arc::new(shared) };
        locks.with_state(|state| state.deposits.values().for_each(|one| locks.admit_key(one.key)));
        locks
    }

    pub(crate) fn requests(&self) -> &Requests {
        &self.shared.parts.requests
    }

    /// Returns this unlock server's e-mails that have not reached all recipients yet.
    pub(crate) fn unsent_notices(&self) -> Vec<Notice> {
        self.with_state(|state| state.unsent.clone())
    }

    pub(crate) async fn mark_notice_sent(&self, id: &str) {
        // A write error can be ignored here, because other tasks report a failing disk.
        let _ = self.shared.state_file.update_and_save(|state| state.unsent.retain(|notice| notice.id != id)).await;
    }

    /// Whether the server of `node` may still hold old keys. Returns `None` if that server has no lock.
    pub(crate) fn may_hold_old_keys(&self, node: u64) -> Result<Option<bool>, ViewFault> {
        Ok(lock::rows::server_lock(self.view(), NodeId(node))?.map(|row| row.lock.may_hold_old_keys))
    }

    pub(crate) fn identity(&self) -> Identity {
        self.shared.parts.tls.identity()
    }

    /// Returns the name of `node`, even if it was removed.
    pub(crate) fn name_of(&self, node: NodeId) -> String {
        rows::node(self.view(), node).ok().flatten().map_or_else(|| node.to_string(), |row| row.description.name)
    }

    fn with_state<T>(&self, access: impl FnOnce(&mut ledger_file::LockState) -> T) -> T {
        self.shared.state_file.with_state(access)
    }

    /// Lets a locked or removed server that has this key connect.
    fn admit_key(&self, key: [u8; 32]) {
        self.shared.parts.tls.server().admissions().admit_locked_server_key(key);
    }

    fn consensus(&self) -> &Consensus {
        self.requests().consensus()
    }

    fn view(&self) -> &dyn View {
        &**self.requests().state()
    }

    fn key_folder(&self) -> Option<KeyFolder> {
        self.shared.parts.key_files.iter().find_map(|file| KeyFolder::of_key_file(file))
    }

    /// Whether a majority confirms that the rows are current.
    fn are_rows_current(&self) -> bool {
        self.shared.parts.outages.availability().is_confirmed
    }

    /// Returns the clock's time, but never a time before the last one that a majority agreed on.
    fn now_ms(&self) -> i64 {
        unix_ms(self.shared.parts.tls.time_floor().raise_to_floor(system_time(self.requests().clock().now())))
    }
}
