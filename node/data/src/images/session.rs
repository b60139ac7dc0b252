//! The state of one upload on the node that receives it: the chunks received and encrypted so far, and the tasks that send each
//! chunk to its holders.
//!
//! ```text
//! take(sequence, bytes) ─► [intake, one call at a time] cut, hash, seal ─► copies ─┬► feeder of this node ─► directory
//!                                                                                 └► feeder of each other ─► PutChunk
//! ```
//! A session exists only in memory. It ends after the commit and the last copies, when the client does not return, or
//! with the process. A client that resumes gets a new session, on this node or another, built from the chunks that
//! nodes have received ([`super::notes`]).

use super::Images;
use super::copies::{Copies, Job, Site, THUMBNAIL};
use super::error::Error;
use super::local::KeepError;
use super::peers::PeerError;
use bytes::Bytes;
use plantao_domain::images::{ChunkEntry, FRAME_BYTES, FileCategory, KIND_OF_TERM, chunk_count, stored_bytes};
use plantao_domain::rows::UploadRow;
use plantao_domain::{ClusterId, NodeId, UploadId};
use plantao_node_base::work;
use plantao_node_store::chunks::ingest::{Chunker, DeclaredImage, IngestError, ReceivedImage};
use plantao_node_store::chunks::lanes::Lane;
use plantao_node_store::chunks::{ContentType, PutError};
use plantao_node_store::crypto::chunk_seal::CHUNK_PLAINTEXT_BYTES_MAX;
use plantao_node_store::crypto::{DataKey, SealedChunk, seal_chunk};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until, timeout_at};
use tokio_util::sync::CancellationToken;

/// Chunks of one upload under way to one node.
const UNDER_WAY_MAX: usize = 4;
/// Limit on the chunks that one request verifies.
const VERIFY_MAX: usize = 16;
/// First backoff after a node fails to accept a chunk. It doubles up to `PAUSE_MAX`.
const PAUSE_MIN: Duration = Duration::from_millis(100);
const PAUSE_MAX: Duration = Duration::from_secs(2);
/// Kinds of a patient's documents that may be a picture, because staff photograph them from paper.
const KINDS_OF_PAPERS: [&str; 3] = [KIND_OF_TERM, "report", "contract"];

/// The part of the image that has arrived.
pub(super) struct Intake {
    /// `None` once the whole file has arrived, or after a refusal.
    cutter: Option<Chunker>,
    /// Set once the whole file has arrived and passed the checks that do not need the client's finish call.
    pub(super) whole: Option<ReceivedImage>,
    /// The first chunk that has not arrived.
    pub(super) next: u32,
    /// Whether the session has searched for the chunks of an earlier attempt.
    pub(super) is_resumed: bool,
    /// The task that makes the thumbnail.
    pub(super) thumbnail: Option<work::TaskHandle<()>>,
}

/// Why this node's own directory accepts no chunks.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum LocalFault {
    NoStore,
    Full,
}

/// The in-memory state of one upload.
pub(super) struct Session {
    pub(super) upload: UploadId,
    pub(super) row: UploadRow,
    pub(super) key: Arc<DataKey>,
    cluster: ClusterId,
    pub(super) intake: Arc<tokio::sync::Mutex<Intake>>,
    /// Incremented whenever a new call takes over the upload.
    pub(super) turn: watch::Sender<u64>,
    copies: Mutex<Copies>,
    ticks: watch::Sender<u64>,
    times: Mutex<Times>,
    fault: Mutex<Option<LocalFault>>,
    pub(super) stop: CancellationToken,
}

#[derive(Clone, Copy)]
struct Times {
    touched: Instant,
    renewed: Instant,
    replaced: Instant,
    is_committed: bool,
}

impl Session {
    pub(super) fn new(
        upload: UploadId,
        row: UploadRow,
        key: Arc<DataKey>,
        cluster: ClusterId,
        declared_sha256: Option<[u8; 32]>,
        sites: BTreeMap<NodeId, Site>,
        is_fresh: bool,
    ) -> Result<Self, Error> {
        let declared = DeclaredImage {
            bytes: row.bytes,
            content_type: super::content_type(row.media_type),
            sha256: declared_sha256,
        };
        let cutter = Chunker::new(declared).map_err(|error| refused(error, 0))?;
        let now = Instant::now();
        Ok(Self {
            upload,
            key,
            cluster,
            intake: Arc::new(tokio::sync::Mutex::new(Intake {
                cutter: Some(cutter),
                whole: None,
                next: 0,
                is_resumed: is_fresh,
                thumbnail: None,
            })),
            turn: watch::Sender::new(0),
            copies: Mutex::new(Copies::new(upload, sites)),
            ticks: watch::Sender::new(0),
            times: Mutex::new(Times { touched: now, renewed: now, replaced: now, is_committed: false }),
            fault: Mutex::new(None),
            stop: CancellationToken::new(),
            row,
        })
    }

    pub(super) fn chunk_count(&self) -> u32 {
        // At most 2,048.
        u32::try_from(chunk_count(self.row.bytes)).unwrap_or(u32::MAX)
    }

    /// Calls `look` with the copies locked.
    pub(super) fn with_copies<T>(&self, look: impl FnOnce(&Copies) -> T) -> T {
        look(&self.copies.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Changes the copies, and wakes the tasks that wait for a change.
    pub(super) fn change<T>(&self, change: impl FnOnce(&mut Copies) -> T) -> T {
        let done = change(&mut self.copies.lock().unwrap_or_else(PoisonError::into_inner));
        self.ticks.send_modify(|tick| *tick = tick.wrapping_add(1));
        done
    }

    /// Waits until `is_so` holds for the copies, the deadline passes, or the session ends. Returns whether `is_so` holds.
    pub(super) async fn wait_until(&self, deadline: Instant, is_so: impl Fn(&Copies) -> bool) -> bool {
        let mut ticks = self.ticks.subscribe();
        loop {
            if self.with_copies(&is_so) {
                return true;
            }
            let is_over = tokio::select! {
                () = self.stop.cancelled() => true,
                changed = timeout_at(deadline, ticks.changed()) => !matches!(changed, Ok(Ok(()))),
            };
            if is_over {
                return self.with_copies(&is_so);
            }
        }
    }

    fn times(&self) -> Times {
        *self.times.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn note_time(&self, note: impl FnOnce(&mut Times)) {
        note(&mut self.times.lock().unwrap_or_else(PoisonError::into_inner));
    }

    /// Resets the session's idle time.
    pub(super) fn touch(&self) {
        self.note_time(|times| times.touched = Instant::now());
    }

    pub(super) fn idle_for(&self) -> Duration {
        self.times().touched.elapsed()
    }

    pub(super) fn note_committed(&self) {
        self.note_time(|times| times.is_committed = true);
    }

    pub(super) fn is_committed(&self) -> bool {
        self.times().is_committed
    }

    /// Returns `true` at most once per `every`. The caller should then renew the upload's lease.
    pub(super) fn is_renewal_due(&self, every: Duration) -> bool {
        let due = self.times().renewed.elapsed() >= every;
        if due {
            self.note_time(|times| times.renewed = Instant::now());
        }
        due
    }

    /// Returns `true` at most once per `every`. The caller should then look for replacement nodes.
    pub(super) fn is_placing_due(&self, every: Duration) -> bool {
        let due = self.times().replaced.elapsed() >= every;
        if due {
            self.note_time(|times| times.replaced = Instant::now());
        }
        due
    }

    pub(super) fn fault(&self) -> Option<LocalFault> {
        *self.fault.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn set_fault(&self, fault: Option<LocalFault>) {
        *self.fault.lock().unwrap_or_else(PoisonError::into_inner) = fault;
    }

    /// Accepts one whole chunk. Returns `false` if the buffer had no room for it by the deadline. A repeated chunk is compared
    /// and skipped. After an error about the file's content, the session accepts nothing more and must be dropped.
    ///
    /// # Errors
    /// See [`Error`].
    pub(super) async fn take(
        &self,
        intake: &mut Intake,
        sequence: u32,
        data: Bytes,
        deadline: Instant,
    ) -> Result<bool, Error> {
        let expected = stored_bytes(self.row.bytes, sequence.into()).map_or(0, |stored| stored - FRAME_BYTES);
        // At most 1 MiB.
        let expected = usize::try_from(expected).unwrap_or(CHUNK_PLAINTEXT_BYTES_MAX);
        if data.is_empty() || data.len() != expected {
            return Err(Error::ChunkLength { sequence, bytes: data.len(), expected });
        }
        if sequence == 0 && is_photograph_in_disguise(self.row.shelf(), &self.row.kind, &data) {
            return Err(Error::Photograph);
        }
        if sequence > intake.next {
            return Err(Error::Gap { sequence, next: intake.next });
        }
        if sequence < intake.next {
            let (cluster, owner, key) = (self.cluster, self.row.owner(), Arc::clone(&self.key));
            let sealing = move || seal_chunk(cluster, owner, &key, &data).id;
            let id = work::blocking(sealing).await.map_err(|_| Error::Busy)?;
            let known = self.with_copies(|copies| copies.entry(sequence));
            return if known.is_some_and(|entry| entry.chunk == id) {
                Ok(true)
            } else {
                Err(Error::OtherBytes { sequence })
            };
        }
        if self.fault() == Some(LocalFault::Full) {
            return Err(Error::Full);
        }
        if !self.wait_until(deadline, Copies::has_room).await {
            return match self.fault() {
                Some(LocalFault::Full) => Err(Error::Full),
                Some(LocalFault::NoStore) => Err(Error::NoStore),
                // The other nodes are slow to accept the buffered chunks. The client sends this chunk again in a later call.
                None => Ok(false),
            };
        }
        let sealed = self.cut(intake, sequence, data, true).await?.ok_or(Error::Busy)?;
        self.put(intake, sequence, sealed);
        Ok(true)
    }

    /// Reuses a chunk that some node already has. The chunk is hashed, but not encrypted again.
    pub(super) async fn take_up(
        &self,
        intake: &mut Intake,
        sealed: SealedChunk,
        plaintext: Bytes,
    ) -> Result<(), Error> {
        let sequence = intake.next;
        self.cut(intake, sequence, plaintext, false).await?;
        self.put(intake, sequence, sealed);
        Ok(())
    }

    /// Runs one chunk through the cutter, on a blocking thread.
    async fn cut(
        &self,
        intake: &mut Intake,
        sequence: u32,
        data: Bytes,
        is_to_seal: bool,
    ) -> Result<Option<SealedChunk>, Error> {
        let mut cutter = intake.cutter.take().ok_or(Error::OtherBytes { sequence })?;
        let (cluster, owner, key) = (self.cluster, self.row.owner(), Arc::clone(&self.key));
        let work = move || {
            let mut sealed = None;
            let cut = cutter.push(&data, |chunk| {
                if is_to_seal {
                    sealed = Some(seal_chunk(cluster, owner, &key, chunk));
                }
                Ok::<_, IngestError>(())
            });
            cut.map(|()| (cutter, sealed))
        };
        let cut = work::blocking(work).await.map_err(|_| Error::Busy)?;
        let (cutter, sealed) = cut.map_err(|error| refused(error, sequence))?;
        if cutter.bytes() == self.row.bytes {
            intake.whole = Some(cutter.finish(None).map_err(|error| refused(error, sequence))?);
        } else {
            intake.cutter = Some(cutter);
        }
        Ok(sealed)
    }

    fn put(&self, intake: &mut Intake, sequence: u32, sealed: SealedChunk) {
        self.add(sequence, sealed);
        intake.next = sequence + 1;
    }

    /// Queues an encrypted chunk for sending to every target node.
    pub(super) fn add(&self, place: u32, sealed: SealedChunk) {
        let SealedChunk { id, frame } = sealed;
        // At most 1 MiB and the frame.
        let stored_bytes = u32::try_from(frame.len()).unwrap_or(u32::MAX);
        self.change(|copies| copies.add(place, ChunkEntry { chunk: id, stored_bytes }, Some(Bytes::from(frame))));
    }

    /// Starts the task that feeds one node, for as long as the session lives.
    pub(super) fn feed(self: &Arc<Self>, images: &Images, node: NodeId) {
        let (session, images) = (Arc::clone(self), images.clone());
        work::spawn(async move {
            tokio::select! {
                biased;
                () = feed(Arc::clone(&session), images.clone(), node) => {}
                () = mark_while_silent(&session, &images, node), if node != images.node() => {}
            }
        });
    }
}

/// Whether a patient's document starts like a photograph, although its kind is not one that staff photograph from paper. Scanners
/// write TIFF and BMP, so those formats are allowed for every kind.
pub(super) fn is_photograph_in_disguise(shelf: FileCategory, kind: &str, first_chunk: &[u8]) -> bool {
    let is_picture =
        ContentType::sniff(first_chunk).is_some_and(|found| !matches!(found, ContentType::Tiff | ContentType::Bmp));
    shelf == FileCategory::Documents && !KINDS_OF_PAPERS.contains(&kind) && is_picture
}

/// Converts an ingest error into the error for the sender of chunk `sequence`.
pub(super) fn refused(error: IngestError, sequence: u32) -> Error {
    match error {
        IngestError::OtherType { declared, found } => Error::OtherType { declared, found },
        IngestError::OtherDigest => Error::OtherDigest,
        // Sizes are compared before the cutter sees a chunk.
        IngestError::Empty
        | IngestError::TooLarge { .. }
        | IngestError::TooLong { .. }
        | IngestError::TooShort { .. }
        | IngestError::Refused => Error::OtherBytes { sequence },
    }
}

/// The result of sending one chunk to a node.
enum SendResult {
    Kept(u32, super::ChunkReceipt),
    Failed(u32, Option<LocalFault>),
}

/// Marks a node as failing long before its connection times out, so that the upload goes on with other nodes. The chunks in
/// flight stay so, and the node's next receipt removes the mark. Never returns.
async fn mark_while_silent(session: &Session, images: &Images, node: NodeId) {
    loop {
        images.peers().silence_of(node, || session.with_copies(|copies| copies.waits_for(node))).await;
        session.change(|copies| copies.mark(node, true));
    }
}

async fn feed(session: Arc<Session>, images: Images, node: NodeId) {
    let is_local = node == images.node();
    let mut ticks = session.ticks.subscribe();
    let mut under_way: JoinSet<SendResult> = JoinSet::new();
    let (mut pause, mut not_before) = (PAUSE_MIN, Instant::now());
    loop {
        let is_placed = session.with_copies(|copies| copies.nodes().contains(&node));
        if !is_placed {
            return;
        }
        if Instant::now() >= not_before {
            verify(&session, &images, node, is_local).await;
            while under_way.len() < UNDER_WAY_MAX
                && let Some(job) = session.look_for_job(node)
            {
                let (session, images) = (Arc::clone(&session), images.clone());
                under_way.spawn(async move { send(&session, &images, node, is_local, job).await });
            }
        }
        tokio::select! {
            () = session.stop.cancelled() => return,
            Some(sent) = under_way.join_next(), if !under_way.is_empty() => match sent {
                Ok(SendResult::Kept(place, receipt)) => {
                    if is_local {
                        session.set_fault(None);
                    }
                    pause = PAUSE_MIN;
                    session.change(|copies| copies.record_receipt(node, place, receipt));
                }
                Ok(SendResult::Failed(place, fault)) => {
                    if is_local {
                        session.set_fault(fault);
                    }
                    not_before = Instant::now() + pause;
                    pause = (pause * 2).min(PAUSE_MAX);
                    session.change(|copies| copies.failed(node, place));
                }
                // The task panicked. Its chunk stays marked as in flight, and another node's copy has to suffice.
                Err(_) => {}
            },
            () = sleep_until(not_before), if Instant::now() < not_before => {}
            changed = ticks.changed() => if changed.is_err() { return },
        }
    }
}

impl Session {
    /// Takes the node's next job. It wakes no waiter, because nothing that other tasks wait for changes.
    fn look_for_job(&self, node: NodeId) -> Option<Job> {
        self.copies.lock().unwrap_or_else(PoisonError::into_inner).next(node)
    }
}

/// Makes a node verify the chunks that it claims to have, a few at a time.
async fn verify(session: &Arc<Session>, images: &Images, node: NodeId, is_local: bool) {
    loop {
        let asked = session.with_copies(|copies| copies.to_verify(node, VERIFY_MAX));
        if asked.is_empty() {
            return;
        }
        let ids: Vec<_> = asked.iter().map(|(_, id)| *id).collect();
        let answer = if is_local {
            images.chunks().verify(&ids).await.ok().map(|(good, receipt)| (good, Some(receipt)))
        } else {
            images.peers().verify(node, &ids).await.ok()
        };
        let (good, receipt) = answer.unwrap_or_else(|| (vec![false; ids.len()], None));
        session.change(|copies| {
            for ((place, _), good) in asked.iter().zip(good) {
                copies.verified(node, *place, receipt.filter(|_| good));
            }
        });
    }
}

async fn send(session: &Arc<Session>, images: &Images, node: NodeId, is_local: bool, job: Job) -> SendResult {
    let Job { place, id, bytes } = job;
    let bytes = match bytes {
        Some(bytes) => bytes,
        None => {
            let holders = session.with_copies(|copies| copies.holders_of(place));
            let others: Vec<NodeId> = holders.into_iter().filter(|holder| *holder != node).collect();
            match images.fetch(id, &others).await {
                Ok(bytes) => bytes,
                Err(_) => return SendResult::Failed(place, None),
            }
        }
    };
    let of = (place != THUMBNAIL).then_some((session.upload, place));
    if is_local {
        return match images.chunks().put(id, bytes, of).await {
            Ok(receipt) => SendResult::Kept(place, receipt),
            Err(KeepError::Put(PutError::Full { .. })) => SendResult::Failed(place, Some(LocalFault::Full)),
            Err(KeepError::NoStore | KeepError::Put(_)) => SendResult::Failed(place, Some(LocalFault::NoStore)),
            Err(KeepError::State(_)) => SendResult::Failed(place, None),
        };
    }
    // After the commit no client waits for the chunk, so the transfer obeys the link's cap.
    let lane = if session.is_committed() { Lane::Fresh } else { Lane::Awaited };
    let _pass = images.peers().bandwidth().pass(node, bytes.len() as u64, lane, images.requests().clock().now()).await;
    match images.peers().put(node, id, bytes, of).await {
        Ok(receipt) => SendResult::Kept(place, receipt),
        Err(error) => {
            if let PeerError::Refused { .. } | PeerError::Malformed { .. } = &error {
                tracing::debug!(node = node.0, %error, "a chunk was not taken");
            }
            SendResult::Failed(place, None)
        }
    }
}
