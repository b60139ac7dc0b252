//! Receives images and documents from clients, replicates them and serves them.
//!
//! ```text
//! rpc ─► upload (begin, take, finish) ─► session ─► copies ─► feeders ─► local directory, peers
//!                                          └► commit in the log, once two sites have each part ─► acknowledged
//!        └► single_call, resume (earlier tries), sites (other nodes, further copies), thumbnails
//! rpc ─► read, verify ─► local directory, else a node of this site, else others, hedged ─► verified, opened, healed
//! rpc ─► provisional: the outbox of a unit that is cut off ─► upload, when the link is back
//! restic's files (`computers`): acknowledged from this disk ─► maintenance fetches them on the other nodes
//! peer plane ─► local (receipts of a registered directory only)
//! ```
//! Acknowledging a chunk only tells the client to send the next one. The node acknowledges an image after it has
//! applied the commit, which needs receipts from two sites for every part. Other modules define what an image is
//! (`rules::clinic::images`), the chunk files (`chunks`) and the client protocol (`service`).

pub(super) mod access;
pub mod chunks;
pub mod convert;
mod error;
pub mod files;
pub mod maintenance;
mod provisional;
mod read;
pub mod service;
mod uploads;
mod verify;

pub use chunks::bandwidth::{BandwidthLimiter, TransferPermit};
pub use chunks::convert::{ChunkReceipt, StoreChunkError};
pub use chunks::local::LocalChunks;
pub use chunks::peers::{ChunkPeers, PeerError};
pub use chunks::registration::DirectoryRegistration;
pub use chunks::upload_notes::{UploadChunkNote, UploadNotes};
pub use error::{Error, ErrorClass, Result};
pub use provisional::{FileChunk, OutboxUploadProgress, deliver_files};
pub use read::{ImageReader, ImageVariant};
pub use uploads::single_call::ProposedUploadOpening;
pub use uploads::steps::{CALL_TIME_MAX, ChunkSendPermit, FinishResult, NewUpload, UploadProgress};
pub use verify::{CopyReport, ImageVerification};

use crate::metrics;
use crate::pipeline::{Requests, handle};
use plantao_net::identity::Identity;
use plantao_node_base::entropy::SharedEntropy;
use plantao_node_rules::clinic::images::MediaType;
use plantao_node_rules::{NodeId, UploadId};
use plantao_node_store::chunks::content_type::ContentType;
use plantao_node_store::chunks::thumbnail::Thumbnailer;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{sleep, timeout};
use uploads::session::UploadSession;

/// Limit on upload sessions in memory. Each takes about 100 KiB, plus its chunks in flight.
const SESSIONS_MAX: usize = 128;
/// Limit on concurrent calls that upload chunks. Each has up to seven chunks in memory.
const INTAKES_MAX: usize = 12;
/// Limit on concurrent image reads. Each has up to six chunks in memory.
const READERS_MAX: usize = 16;
/// An upload's session is dropped after this idle time. Its intent and its chunks stay.
const IDLE_TIME_MAX: Duration = Duration::from_secs(10 * 60);
/// How long an upload, a read or a verification waits for its turn.
const PERMIT_TIMEOUT: Duration = Duration::from_secs(10);
const SWEEP_INTERVAL: Duration = Duration::from_secs(1);

/// The components that [`Images`] uses.
pub struct ImagesDependencies {
    /// Provides permission checks, keys and the log.
    pub requests: Requests,
    pub identity: Identity,
    pub chunks: LocalChunks,
    /// The client for other nodes' chunks.
    pub peers: ChunkPeers,
    pub entropy: SharedEntropy,
    pub thumbnailer: Thumbnailer,
}

pub(crate) struct ImagesState {
    pub(crate) parts: ImagesDependencies,
    sessions: Mutex<BTreeMap<UploadId, Arc<UploadSession>>>,
    upload_permits: Arc<Semaphore>,
    readers: Arc<Semaphore>,
    waiting: provisional::OutboxUploadsInProgress,
}

/// The entry point for uploading and reading images on this node. Cheap to clone.
#[derive(Clone)]
pub struct Images {
    pub(crate) shared: Arc<ImagesState>,
    requests: Requests,
}

impl Images {
    pub fn new(parts: ImagesDependencies) -> Self {
        let requests = parts.requests.clone();
        let state = ImagesState {
            parts,
            sessions: Mutex::default(),
            upload_permits: Arc::new(Semaphore::new(INTAKES_MAX)),
            readers: Arc::new(Semaphore::new(READERS_MAX)),
            waiting: provisional::OutboxUploadsInProgress::default(),
        };
        Self { shared: Arc::new(state), requests }
    }

    /// Returns a handle for one call. If `requests` reads from a forecast, the handle also sees the files in the outbox.
    #[must_use]
    pub fn with_requests(&self, requests: Requests) -> Self {
        Self { shared: Arc::clone(&self.shared), requests }
    }

    pub fn requests(&self) -> &Requests {
        &self.requests
    }

    pub fn chunks(&self) -> &LocalChunks {
        &self.shared.parts.chunks
    }

    /// Returns the client for other nodes' chunks.
    pub fn peers(&self) -> &ChunkPeers {
        &self.shared.parts.peers
    }

    fn identity(&self) -> &Identity {
        &self.shared.parts.identity
    }

    pub(crate) fn node(&self) -> NodeId {
        self.chunks().node()
    }

    fn upload_permits(&self) -> &Arc<Semaphore> {
        &self.shared.upload_permits
    }

    fn thumbnailer(&self) -> &Thumbnailer {
        &self.shared.parts.thumbnailer
    }

    fn sessions(&self) -> MutexGuard<'_, BTreeMap<UploadId, Arc<UploadSession>>> {
        self.shared.sessions.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn find_session(&self, upload: UploadId) -> Option<Arc<UploadSession>> {
        self.sessions().get(&upload).filter(|session| !session.stop.is_cancelled()).cloned()
    }

    /// Inserts a session, or returns the upload's existing session. At the limit, a session whose image is already committed is
    /// evicted, because repair can make its remaining copies.
    fn insert_session(&self, session: Arc<UploadSession>) -> Result<(Arc<UploadSession>, bool)> {
        let mut sessions = self.sessions();
        if let Some(first) = sessions.get(&session.upload).filter(|first| !first.stop.is_cancelled()) {
            return Ok((Arc::clone(first), false));
        }
        if sessions.len() >= SESSIONS_MAX {
            let trailing = sessions.iter().find(|(_, session)| session.is_committed()).map(|(upload, _)| *upload);
            let ended = trailing.and_then(|upload| sessions.remove(&upload)).ok_or(Error::Busy)?;
            ended.stop.cancel();
        }
        sessions.insert(session.upload, Arc::clone(&session));
        Ok((session, true))
    }

    fn drop_session(&self, session: &Arc<UploadSession>) {
        session.stop.cancel();
        let mut sessions = self.sessions();
        if sessions.get(&session.upload).is_some_and(|kept| Arc::ptr_eq(kept, session)) {
            sessions.remove(&session.upload);
        }
        if session.is_committed() {
            self.chunks().upload_notes().remove_upload(session.upload);
        }
    }

    /// Drops idle upload sessions and updates the metrics, until the node stops.
    pub async fn expire_idle_sessions(self) {
        loop {
            let idle: Vec<Arc<UploadSession>> =
                self.sessions().values().filter(|session| session.idle_for() >= IDLE_TIME_MAX).cloned().collect();
            for session in idle {
                self.drop_session(&session);
            }
            let store = self.chunks().store().cloned();
            let uploads = self.sessions().len();
            let figures = match store {
                // `figures` walks the index of all held chunks, so it runs on a blocking thread.
                Some(store) => plantao_node_base::work::blocking(move || store.directory().stats()).await.ok(),
                None => None,
            };
            metrics::record_image_stats(uploads, figures.as_ref());
            sleep(SWEEP_INTERVAL).await;
        }
    }
}

async fn wait_for_permit(permits: &Arc<Semaphore>) -> Result<OwnedSemaphorePermit> {
    let Ok(Ok(permit)) = timeout(PERMIT_TIMEOUT, Arc::clone(permits).acquire_owned()).await else {
        return Err(Error::Busy);
    };
    Ok(permit)
}

/// Converts a media type to the chunk store's content type.
pub const fn content_type(media_type: MediaType) -> ContentType {
    match media_type {
        MediaType::Jpeg => ContentType::Jpeg,
        MediaType::Png => ContentType::Png,
        MediaType::Dicom => ContentType::Dicom,
        MediaType::Webp => ContentType::Webp,
        MediaType::Heic => ContentType::Heic,
        MediaType::Tiff => ContentType::Tiff,
        MediaType::Bmp => ContentType::Bmp,
        MediaType::Document | MediaType::Backup => ContentType::Document,
    }
}

handle! {
    /// Authorizes, lists and registers images and documents. [`Images`] moves their bytes.
    pub(crate) struct Files;
}
