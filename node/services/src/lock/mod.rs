//! A running node's part in locked computers (docs/decisions/security.md). `plantaod unlock` owns the box itself.
//!
//! ```text
//! own      an open unit    ── Deposit: secret, routers ──►  keeper   answers by the rules of `ledger`, and notes it in `book`
//! asking   a closed box    ── Unlock ────────────────────►     ▲
//! orders   a person's node ── ShareLedgers: blocks, notes ─────┘
//! ```

mod asking;
mod book;
mod convert;
mod farewell;
mod keeper;
mod ledger;
mod orders;
mod own;
mod settings;
mod warnings;

pub use asking::{Asker, KeeperAddress};
pub use farewell::Farewell;
pub(crate) use farewell::closed_at;
pub(crate) use ledger::{EventKind, Verdict};
pub(crate) use orders::Survey;
pub use own::BoxState;
pub use settings::LockSettings;

use crate::monitoring::outages::Outages;
use crate::monitoring::pages::Pages;
use plantao_client_core::identity::Identity;
use plantao_client_core::lock::KeyFolder;
use plantao_client_core::time::unix_ms;
use plantao_domain::notices::Notice;
use plantao_domain::{NodeId, View, ViewFault, lock, rows};
use plantao_node_data::requests::Requests;
use plantao_node_raft::consensus::Affiliation;
use plantao_node_raft::peer::Gate;
use plantao_node_raft::transport::{PeerChannels, TlsReloader, system_time};
use plantao_node_store::chunks::zone::Zone;
use plantao_node_store::crypto::StorageSeal;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex};
use tokio::sync::watch;
use tokio::time::Instant;

/// The secret that opens one keeper's slot of a box.
pub type Secret = [u8; 32];

pub struct Parts {
    pub requests: Requests,
    pub outages: Outages,
    pub us: Affiliation,
    pub gate: Gate,
    pub pages: Pages,
    pub channels: PeerChannels,
    pub tls: Arc<TlsReloader>,
    pub roots: PathBuf,
    pub tls_key: PathBuf,
    pub settings: LockSettings,
    pub zone: Zone,
    /// Of this computer's own box, if it has one.
    pub key_files: Vec<PathBuf>,
}

/// Cheap to clone.
#[derive(Clone)]
pub struct Locks(Arc<Shared>);

struct Shared {
    parts: Parts,
    book: book::BookFile,
    /// When each closed box last asked.
    asked: Mutex<BTreeMap<NodeId, Instant>>,
    own: watch::Sender<own::Condition>,
    has_left: AtomicBool,
    /// The generation of the credentials whose farewell key is posted.
    posted_for: AtomicU64,
}

impl Locks {
    /// Reads what this node keeps for others from `file`. Blocks.
    pub fn open(parts: Parts, file: PathBuf, seal: Arc<StorageSeal>) -> Self {
        let book = book::BookFile::load(file, seal);
        book.peek(|book| book.deposits.values().for_each(|one| parts.tls.server().admissions().pin_locked(one.key)));
        Self(Arc::new(Shared {
            parts,
            book,
            asked: Mutex::default(),
            own: watch::Sender::default(),
            has_left: false.into(),
            posted_for: u64::MAX.into(),
        }))
    }

    pub(crate) fn requests(&self) -> &Requests {
        &self.0.parts.requests
    }

    /// This keeper's e-mails that not all recipients have yet.
    pub(crate) fn unsent(&self) -> Vec<Notice> {
        self.0.book.peek(|book| book.unsent.clone())
    }

    pub(crate) async fn note_sent(&self, id: &str) {
        // Other tasks report a failing disk.
        let _ = self.0.book.change(|book| book.unsent.retain(|notice| notice.id != id)).await;
    }

    /// `None` for a computer that is not locked.
    pub(crate) fn may_hold_old_keys(&self, node: u64) -> Result<Option<bool>, ViewFault> {
        Ok(lock::rows::lock(self.view(), NodeId(node))?.map(|row| row.lock.may_hold_old_keys))
    }

    pub(crate) fn identity(&self) -> Identity {
        self.0.parts.tls.identity()
    }

    /// Also of a removed node.
    pub(crate) fn name_of(&self, node: NodeId) -> String {
        rows::node(self.view(), node).ok().flatten().map_or_else(|| node.to_string(), |row| row.description.name)
    }

    fn view(&self) -> &dyn View {
        &**self.requests().state()
    }

    fn folder(&self) -> Option<KeyFolder> {
        self.0.parts.key_files.iter().find_map(|file| KeyFolder::of(file))
    }

    /// Whether a majority confirms that the rows are current.
    fn is_current(&self) -> bool {
        self.0.parts.outages.condition().is_confirmed
    }

    /// The clock, but never before the last time that a majority agreed on.
    fn now_ms(&self) -> i64 {
        unix_ms(self.0.parts.tls.floor().raise(system_time(self.requests().clock().now())))
    }
}
