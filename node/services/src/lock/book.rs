//! The file in which a node stores its ledgers and the units' secrets, encrypted under its storage key. It is in no log, snapshot
//! or archive. If it is lost, the unlocked units deposit their secrets again.

use super::ledger::{Deposit, Ledger};
use minicbor::{Decode, Encode};
use plantao_domain::NodeId;
use plantao_domain::notices::Notice;
use plantao_node_base::work::blocking;
use plantao_node_store::crypto::StorageSeal;
use plantao_node_store::storage::fs::{read_bounded, write_durably};
use plantao_node_store::storage::row_seal::RowSeal as _;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use tracing::warn;

const FILE_BYTES_MAX: u64 = 8 << 20;
/// The file is encrypted like a row, under a row key that no real row can have.
const PLACE: &[u8] = b"\xF0kept locks";

#[derive(Clone, Default, PartialEq, Eq, Encode, Decode)]
pub(super) struct Book {
    #[n(0)]
    pub(super) ledgers: BTreeMap<NodeId, Ledger>,
    /// A removed unit's deposit stays, without its secret, so that a thief's unlock request is still recorded.
    #[n(1)]
    pub(super) deposits: BTreeMap<NodeId, Deposit>,
    #[n(2)]
    pub(super) unsent: Vec<Notice>,
}

pub(super) struct BookFile {
    book: Mutex<Book>,
    disk: Arc<tokio::sync::Mutex<Disk>>,
}

struct Disk {
    path: PathBuf,
    seal: Arc<StorageSeal>,
    saved: Book,
}

impl BookFile {
    pub(super) fn load(path: PathBuf, seal: Arc<StorageSeal>) -> Self {
        let plain = read_bounded(&path, FILE_BYTES_MAX).ok().and_then(|bytes| seal.open(PLACE, &bytes).ok());
        let found: Option<Book> = plain.and_then(|plain| minicbor::decode(&plain).ok());
        if found.is_none() && path.exists() {
            warn!(
                "the secrets of locked units cannot be read; a locked server now needs another unlock server or its unlock code"
            );
        }
        let saved = found.unwrap_or_default();
        Self { book: saved.clone().into(), disk: Arc::new(Disk { path, seal, saved }.into()) }
    }

    /// Accesses the book in memory, without waiting for the disk. A change is written by the next [`Self::save`].
    pub(super) fn peek<T>(&self, visit: impl FnOnce(&mut Book) -> T) -> T {
        visit(&mut self.book.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Applies `change`, and returns once it is synced to disk. If the write fails, the change still holds in memory.
    pub(super) async fn change<T>(&self, change: impl FnOnce(&mut Book) -> T) -> anyhow::Result<T> {
        let result = self.peek(change);
        self.save().await.map(|()| result)
    }

    /// Writes the book to disk. Cancel safe: a started write holds the disk lock until it ends.
    pub(super) async fn save(&self) -> anyhow::Result<()> {
        let mut disk = Arc::clone(&self.disk).lock_owned().await;
        let book = self.peek(|book| book.clone());
        let writing = blocking(move || {
            if book != disk.saved {
                write_durably(&disk.path, &disk.seal.seal(PLACE, &minicbor::to_vec(&book)?))?;
                disk.saved = book;
            }
            Ok(())
        });
        writing.await?
    }
}
