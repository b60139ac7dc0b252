//! The state of one upload on the node that receives it: the chunks received and encrypted so far, and the tasks that send each
//! chunk to its holders.
//!
//! ```text
//! take(sequence, bytes) ─► [intake, one call at a time] cut, hash, seal ─► copies ─┬► feeder of this node ─► directory
//!                                                                                 └► feeder of each other ─► PutChunk
//! ```
//! A session exists only in memory. It ends after the commit and the last copies, when the client does not return, or
//! with the process. A client that resumes gets a new session, on this node or another, built from the chunks that
//! nodes have received ([`super::resume`]).

use super::copies::{SendJob, THUMBNAIL, TargetSite, UploadCopies};
use crate::images::Images;
use crate::images::chunks::convert::StoreChunkError;
use crate::images::chunks::peers::PeerError;
use crate::images::error::{Error, Result};
use bytes::Bytes;
use plantao_node_base::work;
use plantao_node_rules::clinic::images::{
    CONSENT_FORM_KIND, ChunkEntry, FRAME_BYTES, FileCategory, MediaType, chunk_count, stored_bytes,
};
use plantao_node_rules::rows::UploadRow;
use plantao_node_rules::{ClusterId, NodeId, UploadId};
use plantao_node_store::chunks::bandwidth::transfer_queue::TransferPriority;
use plantao_node_store::chunks::ingest::{Chunker, DeclaredImage, IngestError, ReceivedImage};
use plantao_node_store::chunks::{ContentType, PutError};
use plantao_node_store::crypto::chunk_cipher::CHUNK_PLAINTEXT_BYTES_MAX;
use plantao_node_store::crypto::{DataKey, EncryptedChunk, encrypt_chunk};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until, timeout_at};
use tokio_util::sync::CancellationToken;

/// Chunks of one upload under way to one node.
const IN_FLIGHT_MAX: usize = 4;
/// Limit on the chunks that one request verifies.
const VERIFY_MAX: usize = 16;
/// First backoff after a node fails to accept a chunk. It doubles up to `PAUSE_MAX`.
const PAUSE_MIN: Duration = Duration::from_millis(100);
const PAUSE_MAX: Duration = Duration::from_secs(2);
/// Kinds of a patient's documents that may be a picture, because staff photograph the printed pages.
const KINDS_OF_PHOTOGRAPHED_FORMS: [&str; 3] = [CONSENT_FORM_KIND, "report", "contract"];

/// The part of the image that has arrived.
pub(crate) struct UploadReceiveState {
    /// `None` once the whole file has arrived, or after a refusal.
    chunker: Option<Chunker>,
    /// Set once the whole file has arrived and passed the checks that do not need the client's finish call.
    pub(crate) whole: Option<ReceivedImage>,
    /// The first chunk that has not arrived.
    pub(crate) next: u32,
    /// Whether the session has searched for the chunks of an earlier attempt.
    pub(super) is_resumed: bool,
    /// The task that makes the thumbnail.
    pub(crate) thumbnail: Option<work::TaskHandle<()>>,
}

/// Why this node's own directory accepts no chunks.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum LocalFault {
    NoStore,
    Full,
}

impl From<LocalFault> for Error {
    fn from(fault: LocalFault) -> Self {
        match fault {
            LocalFault::Full => Self::Full,
            LocalFault::NoStore => Self::NoStore,
        }
    }
}

/// The in-memory state of one upload.
pub(crate) struct UploadSession {
    pub(crate) upload: UploadId,
    pub(crate) row: UploadRow,
    pub(crate) key: Arc<DataKey>,
    cluster: ClusterId,
    pub(crate) intake: Arc<tokio::sync::Mutex<UploadReceiveState>>,
    /// Incremented whenever a new call takes over the upload.
    pub(super) call_number: watch::Sender<u64>,
    copies: Mutex<UploadCopies>,
    changes: watch::Sender<u64>,
    times: Mutex<SessionTimes>,
    local_fault: Mutex<Option<LocalFault>>,
    pub(crate) stop: CancellationToken,
}

#[derive(Clone, Copy)]
struct SessionTimes {
    touched: Instant,
    renewed: Instant,
    replaced: Instant,
    is_committed: bool,
}

impl UploadSession {
    pub(crate) fn new(
        upload: UploadId,
        row: UploadRow,
        key: Arc<DataKey>,
        cluster: ClusterId,
        declared_sha256: Option<[u8; 32]>,
        sites: BTreeMap<NodeId, TargetSite>,
        is_fresh: bool,
    ) -> Result<Self> {
        let chunker = Some(new_chunker(row.bytes, row.media_type, declared_sha256)?);
        let intake = UploadReceiveState { chunker, whole: None, next: 0, is_resumed: is_fresh, thumbnail: None };
        let now = Instant::now();
        Ok(Self {
            upload,
            key,
            cluster,
            intake: Arc::new(tokio::sync::Mutex::new(intake)),
            call_number: watch::Sender::new(0),
            copies: Mutex::new(UploadCopies::new(upload, sites)),
            changes: watch::Sender::new(0),
            times: Mutex::new(SessionTimes { touched: now, renewed: now, replaced: now, is_committed: false }),
            local_fault: Mutex::new(None),
            stop: CancellationToken::new(),
            row,
        })
    }

    pub(super) fn chunk_count(&self) -> u32 {
        // At most 2,048.
        u32::try_from(chunk_count(self.row.bytes)).unwrap_or(u32::MAX)
    }

    /// Calls `read` with the copies locked.
    pub(super) fn with_copies<T>(&self, read: impl FnOnce(&UploadCopies) -> T) -> T {
        read(&self.copies.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Changes the copies, and wakes the tasks that wait for a change.
    pub(super) fn update_copies<T>(&self, change: impl FnOnce(&mut UploadCopies) -> T) -> T {
        let done = change(&mut self.copies.lock().unwrap_or_else(PoisonError::into_inner));
        self.changes.send_modify(|tick| *tick = tick.wrapping_add(1));
        done
    }

    /// Waits until `condition` holds for the copies, the deadline passes, or the session ends. Returns whether `condition` holds.
    pub(super) async fn wait_until(&self, deadline: Instant, condition: impl Fn(&UploadCopies) -> bool) -> bool {
        let mut changes = self.changes.subscribe();
        loop {
            if self.with_copies(&condition) {
                return true;
            }
            let is_over = tokio::select! {
                () = self.stop.cancelled() => true,
                changed = timeout_at(deadline, changes.changed()) => !matches!(changed, Ok(Ok(()))),
            };
            if is_over {
                return self.with_copies(&condition);
            }
        }
    }

    fn times(&self) -> SessionTimes {
        *self.times.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn update_times(&self, update: impl FnOnce(&mut SessionTimes)) {
        update(&mut self.times.lock().unwrap_or_else(PoisonError::into_inner));
    }

    /// Resets the session's idle time.
    pub(super) fn touch(&self) {
        self.update_times(|times| times.touched = Instant::now());
    }

    pub(crate) fn idle_for(&self) -> Duration {
        self.times().touched.elapsed()
    }

    pub(super) fn mark_committed(&self) {
        self.update_times(|times| times.is_committed = true);
    }

    pub(crate) fn is_committed(&self) -> bool {
        self.times().is_committed
    }

    /// Returns `true` at most once per `every`. The caller should then renew the upload's lease.
    pub(super) fn take_lease_renewal_turn(&self, every: Duration) -> bool {
        self.take_turn(every, |times| &mut times.renewed)
    }

    /// Returns `true` at most once per `every`. The caller should then look for replacement nodes.
    pub(super) fn take_node_replacement_turn(&self, every: Duration) -> bool {
        self.take_turn(every, |times| &mut times.replaced)
    }

    fn take_turn(&self, every: Duration, last_turn: fn(&mut SessionTimes) -> &mut Instant) -> bool {
        let due = last_turn(&mut self.times()).elapsed() >= every;
        if due {
            self.update_times(|times| *last_turn(times) = Instant::now());
        }
        due
    }

    pub(crate) fn local_fault(&self) -> Option<LocalFault> {
        *self.local_fault.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn set_local_fault(&self, fault: Option<LocalFault>) {
        *self.local_fault.lock().unwrap_or_else(PoisonError::into_inner) = fault;
    }

    /// Accepts one whole chunk. Returns `false` if the buffer had no room for it by the deadline. A repeated chunk is compared
    /// and skipped. After an error about the file's content, the session accepts nothing more and must be dropped.
    ///
    /// # Errors
    /// See [`Error`].
    pub(super) async fn receive_chunk(
        &self,
        intake: &mut UploadReceiveState,
        sequence: u32,
        data: Bytes,
        deadline: Instant,
    ) -> Result<bool> {
        let expected = stored_bytes(self.row.bytes, sequence.into()).map_or(0, |stored| stored - FRAME_BYTES);
        // At most 1 MiB.
        let expected = usize::try_from(expected).unwrap_or(CHUNK_PLAINTEXT_BYTES_MAX);
        if data.is_empty() || data.len() != expected {
            return Err(Error::ChunkLength { sequence, bytes: data.len(), expected });
        }
        if sequence == 0 && is_photograph_sent_as_document(self.row.category(), &self.row.kind, &data) {
            return Err(Error::Photograph);
        }
        if sequence > intake.next {
            return Err(Error::ChunkOutOfOrder { sequence, next: intake.next });
        }
        if sequence < intake.next {
            let cluster = self.cluster;
            let owner = self.row.owner();
            let key = Arc::clone(&self.key);
            let sealing = move || encrypt_chunk(cluster, owner, &key, &data).id;
            let id = work::blocking(sealing).await.map_err(|_| Error::Busy)?;
            let known = self.with_copies(|copies| copies.chunk_entry(sequence));
            let is_same = known.is_some_and(|entry| entry.chunk == id);
            return if is_same { Ok(true) } else { Err(Error::ChunkDiffers { sequence }) };
        }
        if self.local_fault() == Some(LocalFault::Full) {
            return Err(Error::Full);
        }
        if !self.wait_until(deadline, UploadCopies::has_buffer_room).await {
            // Without a fault, the other nodes are slow to accept the buffered chunks. The client sends this chunk
            // again in a later call.
            return self.local_fault().map_or(Ok(false), |fault| Err(fault.into()));
        }
        let encrypts = true;
        let sealed = self.hash_and_encrypt(intake, sequence, data, encrypts).await?.ok_or(Error::Busy)?;
        self.accept_chunk(intake, sequence, sealed);
        Ok(true)
    }

    /// Reuses a chunk that some node already has. The chunk is hashed, but not encrypted again.
    pub(super) async fn reuse_chunk(
        &self,
        intake: &mut UploadReceiveState,
        sealed: EncryptedChunk,
        plaintext: Bytes,
    ) -> Result {
        let sequence = intake.next;
        let encrypts = false;
        self.hash_and_encrypt(intake, sequence, plaintext, encrypts).await?;
        self.accept_chunk(intake, sequence, sealed);
        Ok(())
    }

    /// Hashes one chunk and, if `encrypts` is set, encrypts it, on a blocking thread.
    async fn hash_and_encrypt(
        &self,
        intake: &mut UploadReceiveState,
        sequence: u32,
        data: Bytes,
        encrypts: bool,
    ) -> Result<Option<EncryptedChunk>> {
        let mut chunker = intake.chunker.take().ok_or(Error::ChunkDiffers { sequence })?;
        let cluster = self.cluster;
        let owner = self.row.owner();
        let key = Arc::clone(&self.key);
        let work = move || {
            let mut sealed = None;
            let result = chunker.push(&data, |chunk| {
                if encrypts {
                    sealed = Some(encrypt_chunk(cluster, owner, &key, chunk));
                }
                Ok::<_, IngestError>(())
            });
            result.map(|()| (chunker, sealed))
        };
        let result = work::blocking(work).await.map_err(|_| Error::Busy)?;
        let (chunker, sealed) = result.map_err(|error| ingest_error(error, sequence))?;
        if chunker.received_bytes() == self.row.bytes {
            intake.whole = Some(chunker.finish(None).map_err(|error| ingest_error(error, sequence))?);
        } else {
            intake.chunker = Some(chunker);
        }
        Ok(sealed)
    }

    fn accept_chunk(&self, intake: &mut UploadReceiveState, sequence: u32, sealed: EncryptedChunk) {
        self.queue_chunk(sequence, sealed);
        intake.next = sequence + 1;
    }

    /// Queues an encrypted chunk for sending to every target node.
    pub(super) fn queue_chunk(&self, position: u32, sealed: EncryptedChunk) {
        let EncryptedChunk { id, frame } = sealed;
        // At most 1 MiB and the frame.
        let stored_bytes = u32::try_from(frame.len()).unwrap_or(u32::MAX);
        self.update_copies(|copies| {
            copies.add_chunk(position, ChunkEntry { chunk: id, stored_bytes }, Some(Bytes::from(frame)))
        });
    }

    /// Starts the task that feeds one node, for as long as the session lives.
    pub(super) fn send_chunks_to(self: &Arc<Self>, images: &Images, node: NodeId) {
        let (session, images) = (Arc::clone(self), images.clone());
        work::spawn(async move {
            tokio::select! {
                biased;
                () = send_chunks_to(Arc::clone(&session), images.clone(), node) => {}
                () = mark_failing_while_silent(&session, &images, node), if node != images.node() => {}
            }
        });
    }
}

/// Whether a patient's document starts like a photograph, although its kind is not one that staff photograph from print. Scanners
/// write TIFF and BMP, so those formats are allowed for every kind.
pub(crate) fn is_photograph_sent_as_document(category: FileCategory, kind: &str, first_chunk: &[u8]) -> bool {
    let is_picture =
        ContentType::sniff(first_chunk).is_some_and(|found| !matches!(found, ContentType::Tiff | ContentType::Bmp));
    category == FileCategory::Documents && !KINDS_OF_PHOTOGRAPHED_FORMS.contains(&kind) && is_picture
}

pub(crate) fn new_chunker(bytes: u64, media_type: MediaType, sha256: Option<[u8; 32]>) -> Result<Chunker> {
    let content_type = crate::images::content_type(media_type);
    Chunker::new(DeclaredImage { bytes, content_type, sha256 }).map_err(|error| ingest_error(error, 0))
}

/// Converts an ingest error into the error for the sender of chunk `sequence`.
pub(crate) fn ingest_error(error: IngestError, sequence: u32) -> Error {
    match error {
        IngestError::TypeMismatch { declared, found } => Error::TypeMismatch { declared, found },
        IngestError::DigestMismatch => Error::DigestMismatch,
        // Sizes are compared before the chunker sees a chunk.
        IngestError::Empty
        | IngestError::TooLarge { .. }
        | IngestError::TooLong { .. }
        | IngestError::TooShort { .. }
        | IngestError::AlreadyFailed => Error::ChunkDiffers { sequence },
    }
}

/// The result of sending one chunk to a node.
enum SendResult {
    Stored(u32, crate::images::ChunkReceipt),
    Failed(u32, Option<LocalFault>),
}

/// Marks a node as failing long before its connection times out, so that the upload goes on with other nodes. The chunks in
/// flight stay so, and the node's next receipt removes the mark. Never returns.
async fn mark_failing_while_silent(session: &UploadSession, images: &Images, node: NodeId) {
    loop {
        images.peers().wait_for_silence(node, || session.with_copies(|copies| copies.waits_for_node(node))).await;
        session.update_copies(|copies| copies.set_failing(node, true));
    }
}

async fn send_chunks_to(session: Arc<UploadSession>, images: Images, node: NodeId) {
    let is_local = node == images.node();
    let mut changes = session.changes.subscribe();
    let mut in_flight: JoinSet<SendResult> = JoinSet::new();
    let mut pause = PAUSE_MIN;
    let mut not_before = Instant::now();
    loop {
        if !session.with_copies(|copies| copies.target_nodes().contains(&node)) {
            return;
        }
        if Instant::now() >= not_before {
            verify_claimed_chunks(&session, &images, node, is_local).await;
            while in_flight.len() < IN_FLIGHT_MAX
                && let Some(job) = session.take_send_job(node)
            {
                let (session, images) = (Arc::clone(&session), images.clone());
                in_flight.spawn(async move { send_chunk(&session, &images, node, job).await });
            }
        }
        tokio::select! {
            () = session.stop.cancelled() => return,
            Some(sent) = in_flight.join_next(), if !in_flight.is_empty() => match sent {
                Ok(SendResult::Stored(position, receipt)) => {
                    if is_local {
                        session.set_local_fault(None);
                    }
                    pause = PAUSE_MIN;
                    session.update_copies(|copies| copies.record_receipt(node, position, receipt));
                }
                Ok(SendResult::Failed(position, fault)) => {
                    if is_local {
                        session.set_local_fault(fault);
                    }
                    not_before = Instant::now() + pause;
                    pause = (pause * 2).min(PAUSE_MAX);
                    session.update_copies(|copies| copies.record_failure(node, position));
                }
                // The task panicked. Its chunk stays marked as in flight, and another node's copy has to suffice.
                Err(_) => {}
            },
            () = sleep_until(not_before), if Instant::now() < not_before => {}
            changed = changes.changed() => if changed.is_err() { return },
        }
    }
}

impl UploadSession {
    /// Takes the node's next job. It wakes no waiter, because nothing that other tasks wait for changes.
    fn take_send_job(&self, node: NodeId) -> Option<SendJob> {
        self.copies.lock().unwrap_or_else(PoisonError::into_inner).next_job(node)
    }
}

/// Makes a node verify the chunks that it claims to have, a few at a time.
async fn verify_claimed_chunks(session: &Arc<UploadSession>, images: &Images, node: NodeId, is_local: bool) {
    loop {
        let claimed = session.with_copies(|copies| copies.chunks_to_verify(node, VERIFY_MAX));
        if claimed.is_empty() {
            return;
        }
        let ids: Vec<_> = claimed.iter().map(|(_, id)| *id).collect();
        let answer = if is_local {
            images.chunks().verify_chunks(&ids).await.ok().map(|(good, receipt)| (good, Some(receipt)))
        } else {
            images.peers().verify_chunks(node, &ids).await.ok()
        };
        let (good, receipt) = answer.unwrap_or_else(|| (vec![false; ids.len()], None));
        session.update_copies(|copies| {
            for ((position, _), good) in claimed.iter().zip(good) {
                copies.record_verification(node, *position, receipt.filter(|_| good));
            }
        });
    }
}

async fn send_chunk(session: &Arc<UploadSession>, images: &Images, node: NodeId, job: SendJob) -> SendResult {
    let SendJob { position, id, bytes } = job;
    let bytes = match bytes {
        Some(bytes) => bytes,
        None => {
            let holders = session.with_copies(|copies| copies.holders_of(position));
            let others: Vec<NodeId> = holders.into_iter().filter(|holder| *holder != node).collect();
            match images.fetch_chunk(id, &others).await {
                Ok(bytes) => bytes,
                Err(_) => return SendResult::Failed(position, None),
            }
        }
    };
    let upload_position = (position != THUMBNAIL).then_some((session.upload, position));
    if node == images.node() {
        return match images.chunks().put(id, bytes, upload_position).await {
            Ok(receipt) => SendResult::Stored(position, receipt),
            Err(StoreChunkError::Put(PutError::Full { .. })) => SendResult::Failed(position, Some(LocalFault::Full)),
            Err(StoreChunkError::NoStore | StoreChunkError::Put(_)) => {
                SendResult::Failed(position, Some(LocalFault::NoStore))
            }
            Err(StoreChunkError::State(_)) => SendResult::Failed(position, None),
        };
    }
    // After the commit no client waits for the chunk, so the transfer obeys the link's cap.
    let lane = if session.is_committed() { TransferPriority::Fresh } else { TransferPriority::Awaited };
    let _pass =
        images.peers().bandwidth().acquire(node, bytes.len() as u64, lane, images.requests().clock().now()).await;
    match images.peers().put(node, id, bytes, upload_position).await {
        Ok(receipt) => SendResult::Stored(position, receipt),
        Err(error) => {
            if let PeerError::Refused { .. } | PeerError::Malformed { .. } = &error {
                tracing::debug!(node = node.get(), %error, "a chunk was not taken");
            }
            SendResult::Failed(position, None)
        }
    }
}
