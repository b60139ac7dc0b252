//! Opens this node's chunk directory and registers it in the log, which must happen before the node issues a receipt. The node
//! registers again if the directory was lost or moved.
//!
//! A configured directory is usually on a disk of its own. If it is missing or empty, that disk may only be unmounted, so the node
//! waits for it and does not fill the system disk with a new one.

use super::local::LocalChunks;
use crate::pipeline::{Error, Requests, propose_as_node};
use plantao_net::identity::Identity;
use plantao_node_base::clock::SharedClock;
use plantao_node_base::entropy::SharedEntropy;
use plantao_node_base::work::blocking;
use plantao_node_rules::ops::members::RegisterStore;
use plantao_node_rules::{Command, Outcome, Rejection, ViewFault, rows};
use plantao_node_store::chunks::{
    ChunkDirectory, ChunkDirectoryOptions, ChunkStore, FileObserver, OpenStoreError, disk_identity,
};
use plantao_text::Phrase;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;
use tracing::{info, warn};

/// Interval between checks of the directory. A put into a lost directory fails even before the next check.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// Pause after a failed attempt, for instance while there is no leader.
const RETRY_AFTER: Duration = Duration::from_millis(500);

/// Everything that opens and registers the chunk directory.
#[derive(Clone)]
pub struct DirectoryRegistration {
    pub requests: Requests,
    pub identity: Identity,
    pub chunks: LocalChunks,
    pub options: ChunkDirectoryOptions,
    /// The settings name the path, so it lies outside the data directory.
    pub is_configured: bool,
    pub workers: usize,
    /// The storage medium that the configuration declares.
    pub medium: String,
    pub clock: SharedClock,
    pub entropy: SharedEntropy,
    pub observer: Option<Arc<dyn FileObserver>>,
}

#[derive(Debug, thiserror::Error)]
enum RegistrationError {
    #[error("the directory cannot be examined")]
    Inspect,
    #[error("the directory is missing or empty, and its disk may not be mounted")]
    Missing,
    #[error(transparent)]
    Open(#[from] OpenStoreError),
    #[error(transparent)]
    Propose(#[from] Error),
    #[error("the cluster refuses this chunk directory: {0}")]
    Refused(Rejection),
}

impl From<ViewFault> for RegistrationError {
    fn from(fault: ViewFault) -> Self {
        Self::Propose(fault.into())
    }
}

impl DirectoryRegistration {
    /// Opens the directory before the node serves, if that needs no other node. Images never stop the agenda, so a failure only
    /// leaves the directory to [`Self::run`].
    pub async fn open_directory_at_start(&self) {
        let this = self.clone();
        drop(blocking(move || this.is_directory_present().then(|| this.open_directory())).await);
    }

    /// Keeps the directory open and registered until the node stops.
    pub async fn run(self) {
        let mut last_logged = None;
        loop {
            let Err(error) = self.register_once().await else {
                last_logged = None;
                sleep(CHECK_INTERVAL).await;
                continue;
            };
            let text = plantao_text::error_chain_text(&error).english();
            // Every start begins with a wait for a leader or for this node's own row, so those errors are not logged.
            if !matches!(&error, RegistrationError::Propose(error) if error.is_transient())
                && last_logged.as_ref() != Some(&text)
            {
                warn!(error = %text, "the chunk directory of this node does not count yet");
                last_logged = Some(text);
            }
            sleep(RETRY_AFTER).await;
        }
    }

    async fn register_once(&self) -> Result<(), RegistrationError> {
        let view = self.requests.view();
        let node = self.chunks.node();
        if !self.run_blocking(|this| Ok(this.is_directory_present())).await? {
            if rows::chunk_store(view, node)?.is_none() {
                // Rows that are being rebuilt may still lack the directory that this node had.
                self.requests.catch_up().await?;
            }
            if rows::chunk_store(view, node)?.is_some() {
                self.chunks.set_missing_path(Some(self.options.path.clone()));
                return Err(RegistrationError::Missing);
            }
        }
        let store = self.run_blocking(Self::open_directory).await?;
        let disk_id = |this: &Self| disk_identity::disk_id_of(&this.options.path).or(Err(RegistrationError::Inspect));
        let disk = self.run_blocking(disk_id).await?;
        let incarnation = store.directory().incarnation();
        let row = rows::chunk_store(view, node)?;
        if row.is_some_and(|row| row.incarnation == incarnation && row.disk == disk && row.medium == self.medium) {
            return Ok(());
        }
        if rows::node(view, node)?.is_none() {
            return Err(Error::Unavailable { why: Phrase("request-node-not-registered") }.into());
        }
        let command = Command::RegisterStore(RegisterStore { node, incarnation, disk, medium: self.medium.clone() });
        match propose_as_node(&self.requests, &self.identity, command).await?.outcome {
            // Another directory was registered since, so this one's receipts are void. Repair reverifies its chunks.
            Outcome::Rejected(Rejection::StoreRefused) if !plantao_node_rules::layout::is_removed(view, node)? => {
                warn!("a former chunk directory has returned, and is registered anew");
                self.run_blocking(move |_| Ok(store.directory().reset_incarnation()?)).await
            }
            Outcome::Rejected(rejection) => Err(RegistrationError::Refused(rejection)),
            _ => {
                info!(node = node.get(), "the chunk directory counts");
                Ok(())
            }
        }
    }

    /// Whether the directory may be opened without checking the rows. Blocks.
    fn is_directory_present(&self) -> bool {
        !self.is_configured || ChunkDirectory::is_chunk_directory(&self.options.path)
    }

    /// Opens the directory, or reads it again if it was missing. Blocks.
    fn open_directory(&self) -> Result<ChunkStore, RegistrationError> {
        let store = match self.chunks.store_even_if_missing() {
            Some(store) => store,
            None => {
                let Self { options, clock, entropy, observer, .. } = self.clone();
                let directory = ChunkDirectory::open_with_observer(options, clock, entropy, observer)?;
                self.chunks.set_store(ChunkStore::new(Arc::new(directory), self.workers))
            }
        };
        let directory = store.directory();
        let before = store.directory().incarnation();
        if (self.chunks.missing_path().is_some() || !directory.is_intact()) && directory.reopen()? != before {
            warn!(path = %directory.path().display(), "the chunk directory was lost; a new one takes its place");
        }
        self.chunks.set_missing_path(None);
        Ok(store.clone())
    }

    async fn run_blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Self) -> Result<T, RegistrationError> + Send + 'static,
    ) -> Result<T, RegistrationError> {
        let this = self.clone();
        blocking(move || work(&this)).await.map_err(|_| RegistrationError::Inspect)?
    }
}
