//! The steps of an upload: log the intent, receive the chunks, replicate them, commit and acknowledge.
//!
//! ```text
//! begin ─► intent in the log ─► session ─► take, take, … ─► finish: size, SHA-256, two sites? ─► commit in the log
//!                                                                        └ not yet: `waiting`     └ applied: answer
//! ```
//! Only this module proposes the commit of an image. It does so with receipts from two sites for each part, and answers
//! after the commit is applied. No other answer promises that the image is stored.
//!
//! The node commits under a request id of its own, or every retry of the client would get a stored refusal such as "a
//! receipt is too old".

use super::copies::UploadCopies;
use super::resume::RemoteChunkSearchMode;
use super::session::{UploadReceiveState, UploadSession};
use super::sites::replicate_remaining;
use super::thumbnails::wait_for_thumbnail;
use crate::calls::Calls;
use crate::drafts::search_tokens::SearchTokens;
use crate::images::chunks::placement;
use crate::images::error::{Error, Result};
use crate::images::{Files, Images, wait_for_permit};
use crate::pipeline::write::rejection_as_outcome;
use crate::pipeline::{Caller, ImageContent, ImageDigests, ReadPosition, RequestHeader, WriteResult, propose_as_node};
use crate::{metrics, pipeline};
use bytes::Bytes;
use plantao_node_base::work;
use plantao_node_rules::clinic::audit::Action;
use plantao_node_rules::clinic::images::{
    AbandonUpload, CommitUpload, ManifestPart, NewImage, OpenUpload, PART_CHUNKS_MAX, PutManifestPart, RenewIntent,
    SITES_MIN, chunk_count,
};
use plantao_node_rules::command::Envelope;
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::rows::{ImageRow, UploadRow, UploadState};
use plantao_node_rules::{Actor, ClusterTime, Command, ImageId, NodeId, Outcome, Rejection, UploadId, rows};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{OwnedMutexGuard, OwnedSemaphorePermit, watch};
use tokio::time::{Instant, timeout};

/// How long an intent lives without progress.
const LEASE_MS: u32 = 15 * 60 * 1_000;
/// An upload that makes progress renews its lease at this interval.
const RENEW_INTERVAL: Duration = Duration::from_secs(3 * 60);
/// How long one call accepts chunks; below the server's limit of 30 s. A client with more chunks continues in another
/// call.
pub const CALL_TIME_MAX: Duration = Duration::from_secs(20);
/// How long a finish call waits for the second site before it responds with `Waiting`.
const FINISH_TIME_MAX: Duration = Duration::from_secs(15);
/// How long a begin call waits for the search for an earlier attempt's chunks.
const BEGIN_TIME_MAX: Duration = Duration::from_secs(3);
/// Limit on how often an upload's nodes are chosen again because the membership changed before the intent was applied.
const PLACEMENT_RETRIES_MAX: u32 = 3;
/// A call's final wait for its chunks to become durable. With [`CALL_TIME_MAX`], it is below the server's limit.
const DURABILITY_TIMEOUT: Duration = Duration::from_secs(8);

/// The client's description of a new image. The content is plaintext here, in memory, and nowhere else.
pub struct NewUpload {
    /// The id of this upload attempt.
    pub upload: UploadId,
    /// The image's fields that are not encrypted.
    pub image: NewImage,
    /// The metadata that the node encrypts.
    pub content: ImageContent,
}

/// The progress of an upload.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct UploadProgress {
    pub upload: UploadId,
    /// The image that the upload creates.
    pub image: ImageId,
    pub state: UploadState,
    /// The total number of chunks.
    pub chunks: u32,
    /// The next chunk that the client must send.
    pub next: u32,
    /// When the upload expires unless it makes progress.
    pub lease_until: ClusterTime,
    /// The number of sites on which all received chunks are durable.
    pub sites: u32,
    /// Whether the upload needs the off-site copy as its second site.
    pub waits_for_off_site: bool,
}

/// The result of finishing an upload.
pub enum FinishResult {
    /// The image is committed.
    Committed {
        /// The outcome of the commit.
        written: WriteResult,
        id: ImageId,
        /// The image's row, as applied on this node.
        row: Box<ImageRow>,
        /// The metadata with only the digest set, because finishing an upload is not an audited read.
        content: ImageContent,
        /// The applied state that this response reflects.
        reading: ReadPosition,
    },
    /// The image is not on two sites yet, so it is not acknowledged.
    Waiting(UploadProgress),
    /// The rules rejected the image, and a retry will not change that.
    Rejected(Rejection),
}

/// The right of one call to send chunks of one upload.
pub struct ChunkSendPermit {
    images: Images,
    session: Arc<UploadSession>,
    /// `None` while a chunk is being processed.
    intake: Option<OwnedMutexGuard<UploadReceiveState>>,
    turn: watch::Receiver<u64>,
    _permit: OwnedSemaphorePermit,
    deadline: Instant,
}

impl ChunkSendPermit {
    /// Accepts a chunk. Returns `false` if the call's deadline passed before the buffer had room for it.
    ///
    /// # Errors
    /// See [`Error`]. After an error about the file's content, the call is over.
    pub async fn receive_chunk(&mut self, sequence: u32, data: Bytes) -> Result<bool> {
        let Some(mut intake) = self.intake.take() else { return Err(Error::Superseded) };
        let images = self.images.clone();
        let session = Arc::clone(&self.session);
        let deadline = self.deadline;
        // A separate task does the work, so a disconnecting client cannot leave the running hash out of step with the chunks.
        let slot = work::spawn(async move {
            let bytes = data.len();
            let taken = session.receive_chunk(&mut intake, sequence, data, deadline).await;
            match &taken {
                Ok(true) => {
                    metrics::count_image_bytes_in(bytes);
                    images.renew_lease(&session).await;
                    images.start_thumbnail(&session, &mut intake);
                }
                Err(Error::TypeMismatch { .. } | Error::Photograph | Error::DigestMismatch) => {
                    images.drop_session(&session)
                }
                Ok(false) | Err(_) => {}
            }
            (intake, taken)
        });
        let (intake, taken) = slot.await.map_err(|_| Error::Busy)?;
        self.intake = Some(intake);
        taken
    }

    pub(crate) fn session(&self) -> Arc<UploadSession> {
        Arc::clone(&self.session)
    }

    /// Returns the time until which this call accepts chunks.
    pub fn deadline(&self) -> Instant {
        self.deadline
    }

    /// Completes when a later call takes over the upload. Cancel safe.
    pub async fn wait_until_superseded(&mut self) {
        if self.turn.changed().await.is_err() {
            std::future::pending::<()>().await;
        }
    }

    /// Waits until all received chunks are durable on this node, and then returns the upload's progress.
    ///
    /// # Errors
    /// This node's directory failed to store the chunks.
    pub async fn wait_until_durable(self) -> Result<UploadProgress> {
        let deadline = Instant::now() + DURABILITY_TIMEOUT;
        let durable = self.session.wait_until(deadline, UploadCopies::is_durable_here).await;
        match self.session.local_fault().filter(|_| !durable) {
            Some(fault) => Err(fault.into()),
            None => Ok(progress_of(&self.session, self.intake.map_or(0, |intake| intake.next))),
        }
    }
}

/// The outcome of an intent.
pub(crate) struct IntentOutcome {
    pub(crate) written: WriteResult,
    /// The nodes that were chosen instead of those in the intent.
    pub(super) moved_to: Option<Vec<NodeId>>,
}

fn progress_of(session: &UploadSession, next: u32) -> UploadProgress {
    let (sites, waits_for_off_site) = session.with_copies(|copies| (copies.site_count(), copies.waits_for_off_site()));
    UploadProgress {
        upload: session.upload,
        image: session.row.image,
        state: UploadState::Open,
        chunks: session.chunk_count(),
        next,
        lease_until: session.row.lease_until,
        sites,
        waits_for_off_site,
    }
}

/// Returns the progress of an upload that accepts no more chunks.
fn progress_of_ended_upload(upload: UploadId, row: &UploadRow) -> UploadProgress {
    let chunks = u32::try_from(chunk_count(row.bytes)).unwrap_or(u32::MAX);
    let is_committed = matches!(row.state, UploadState::Committed(_));
    UploadProgress {
        upload,
        image: row.image,
        state: row.state,
        chunks,
        next: if is_committed { chunks } else { 0 },
        lease_until: row.lease_until,
        sites: if is_committed { SITES_MIN } else { 0 },
        waits_for_off_site: false,
    }
}

impl Images {
    /// Proposes an upload's intent. Returns the outcome and, if it was confirmed, the upload's progress.
    ///
    /// # Errors
    /// As `Calls::write`.
    pub async fn begin_upload(
        &self,
        caller: &Caller,
        header: RequestHeader,
        request_bytes: &[u8],
        begin: NewUpload,
    ) -> Result<(WriteResult, Option<UploadProgress>)> {
        let upload = begin.upload;
        let intent = self.build_open_upload_envelope(caller, header, request_bytes, begin).await;
        let IntentOutcome { written, .. } = self.propose_open_upload(intent).await?;
        let progress = self.progress_after_opening(upload, &written).await?;
        Ok((written, progress))
    }

    /// Builds the request that opens an upload. It encrypts the image's metadata and chooses its nodes.
    pub(super) async fn build_open_upload_envelope(
        &self,
        caller: &Caller,
        header: RequestHeader,
        request_bytes: &[u8],
        begin: NewUpload,
    ) -> Result<Envelope> {
        let actor = Calls::new(self.requests()).identify_caller(caller).await?;
        let command = self.open_upload_command(begin.upload, begin.image, &begin.content).await?;
        let request_bytes = caller.tagged_bytes(request_bytes);
        let command = command.wrap_if_import_write(caller.import);
        Ok(Files::new(self.requests()).request_envelope(actor, header, "BeginUpload", &request_bytes, command)?)
    }

    pub(crate) async fn open_upload_command(
        &self,
        upload: UploadId,
        mut image: NewImage,
        content: &ImageContent,
    ) -> Result<Command> {
        let key = self.requests().key_of_owner(image.owner()).await?;
        image.content = self.requests().encrypt_image_metadata(&key, &image, content);
        image.tokens = SearchTokens::new(self.requests()).document_tokens(content.document())?;
        let placement = self.choose_nodes(image.image)?;
        Ok(Command::OpenUpload(OpenUpload { upload, image, placement, lease_ms: LEASE_MS }))
    }

    /// The nodes for an image, by the rows of this node.
    fn choose_nodes(&self, image: ImageId) -> Result<Vec<NodeId>> {
        let unreachable = |node: &NodeId| *node != self.node() && !self.peers().is_reachable(*node);
        let mut placement =
            placement::choose_nodes_including(&**self.requests().state(), image, self.node(), unreachable)?;
        if placement.is_empty() {
            // No directory is registered yet. The log will reject this placement, and the audit trail records the rejection.
            placement.push(self.node());
        }
        Ok(placement)
    }

    /// Proposes the intent, unless building it failed. If the log rejects its placement, this node applies the log up to that
    /// entry and chooses again.
    pub(crate) async fn propose_open_upload(&self, intent: Result<Envelope>) -> Result<IntentOutcome> {
        let requests = self.requests();
        let intent = match intent {
            Ok(intent) => intent,
            Err(error) => {
                let written = match error {
                    Error::Request(pipeline::Error::Erased) => Err(requests.rejected(Rejection::PatientErased)),
                    Error::Request(error) => Err(error),
                    other => return Err(other),
                };
                return Ok(IntentOutcome { written: rejection_as_outcome(written)?, moved_to: None });
            }
        };
        let actor = intent.actor;
        let mut command = intent.command.clone();
        let mut written = rejection_as_outcome(Files::new(requests).propose_request(intent).await)?;
        let mut moved_to = None;
        for _ in 0..PLACEMENT_RETRIES_MAX {
            let Command::OpenUpload(OpenUpload { image, placement, .. }) = command.inner_mut() else { break };
            if !placement::is_placement_rejected(&written.outcome) {
                break;
            }
            self.requests().wait_applied(written.index).await?;
            *placement = self.choose_nodes(image.image)?;
            let chosen = placement.clone();
            // The client's request id keeps its rejection. A new request is harmless, because an upload opens only once.
            let request = requests.one_time_envelope(actor, command.clone());
            if placement::is_placement_rejected(&Files::new(requests).dry_run(&request)?.outcome) {
                break;
            }
            written = rejection_as_outcome(requests.propose(request).await)?;
            moved_to = Some(chosen);
        }
        Ok(IntentOutcome { written, moved_to })
    }

    /// Returns the upload's progress after its intent had the outcome `written`, or `None` if the intent was rejected.
    pub(crate) async fn progress_after_opening(
        &self,
        upload: UploadId,
        written: &WriteResult,
    ) -> Result<Option<UploadProgress>> {
        let Outcome::Confirmed { changed, .. } = written.outcome else { return Ok(None) };
        self.requests().wait_applied(written.index).await?;
        let row = self.upload_row(upload).await?;
        if row.state != UploadState::Open {
            return Ok(Some(progress_of_ended_upload(upload, &row)));
        }
        let session = self.get_or_create_session(upload, row, changed).await?;
        // The search for an earlier attempt's chunks may take long. After a timeout, the client can query the status.
        let resumed = timeout(BEGIN_TIME_MAX, self.resume_and_lock_intake(&session, RemoteChunkSearchMode::Once)).await;
        let next = resumed.ok().transpose()?.map_or(0, |intake| intake.next);
        Ok(Some(progress_of(&session, next)))
    }

    /// Returns an upload's progress.
    ///
    /// # Errors
    /// The upload is unknown, or the caller may not send it.
    pub async fn upload_status(&self, actor: &Actor, upload: UploadId) -> Result<UploadProgress> {
        let row = self.authorized_upload(actor, upload, Action::Create).await?;
        if row.state != UploadState::Open {
            return Ok(progress_of_ended_upload(upload, &row));
        }
        let is_fresh = false;
        let session = self.get_or_create_session(upload, row, is_fresh).await?;
        let next = self.resume_and_lock_intake(&session, RemoteChunkSearchMode::Again).await?.next;
        Ok(progress_of(&session, next))
    }

    /// Gives this call the right to send an upload's chunks, and supersedes any earlier call.
    ///
    /// # Errors
    /// The upload is unknown or not open, the caller may not send it, or too many uploads are in progress.
    pub async fn begin_receiving(&self, actor: &Actor, upload: UploadId) -> Result<ChunkSendPermit> {
        let row = self.authorized_upload(actor, upload, Action::Create).await?;
        if row.state != UploadState::Open {
            return Err(Error::Refused(Rejection::UploadClosed));
        }
        let permit = wait_for_permit(self.upload_permits()).await?;
        let is_fresh = false;
        let session = self.get_or_create_session(upload, row, is_fresh).await?;
        session.call_number.send_modify(|turn| *turn += 1);
        let turn = session.call_number.subscribe();
        let intake = self.resume_and_lock_intake(&session, RemoteChunkSearchMode::Once).await?;
        Ok(ChunkSendPermit { turn, ..self.new_slot(session, intake, permit) })
    }

    /// Creates an `ChunkSendPermit` whose deadline is `CALL_TIME_MAX` from now.
    pub(super) fn new_slot(
        &self,
        session: Arc<UploadSession>,
        intake: OwnedMutexGuard<UploadReceiveState>,
        permit: OwnedSemaphorePermit,
    ) -> ChunkSendPermit {
        let turn = session.call_number.subscribe();
        let deadline = Instant::now() + CALL_TIME_MAX;
        ChunkSendPermit { images: self.clone(), session, intake: Some(intake), turn, _permit: permit, deadline }
    }

    /// Checks the whole file, and commits the image once it is on two sites.
    ///
    /// # Errors
    /// The content is not what was announced, chunks are missing, or it is not known whether the commit takes effect.
    pub async fn finish_upload(
        &self,
        actor: Actor,
        upload: UploadId,
        sha256: [u8; 32],
        bytes: u64,
    ) -> Result<FinishResult> {
        let row = self.authorized_upload(&actor, upload, Action::Commit).await?;
        if bytes != row.bytes {
            return Err(Error::SizeMismatch { said: bytes, declared: row.bytes });
        }
        match row.state {
            UploadState::Closed => return Ok(FinishResult::Rejected(Rejection::UploadClosed)),
            UploadState::Committed(_) => {
                let outcome = Outcome::Confirmed { version: 1, changed: false, node: None };
                let written = WriteResult::new(outcome, self.requests().applied_index());
                return self.committed_result(row.image, written, Some(sha256)).await;
            }
            UploadState::Open => {}
        }
        let is_fresh = false;
        let session = self.get_or_create_session(upload, row, is_fresh).await?;
        let mut intake = self.resume_and_lock_intake(&session, RemoteChunkSearchMode::Again).await?;
        self.start_thumbnail(&session, &mut intake);
        let Some(whole) = intake.whole else {
            return Err(Error::Incomplete { next: intake.next, chunks: session.chunk_count() });
        };
        if whole.sha256 != sha256 {
            return Err(Error::DigestMismatch);
        }
        let deadline = Instant::now() + FINISH_TIME_MAX;
        wait_for_thumbnail(&mut intake).await;
        let digests = ImageDigests {
            sha256: whole.sha256.to_vec(),
            export_sha256: whole.export_sha256.map(|digest| digest.to_vec()).unwrap_or_default(),
        };
        let digests =
            self.requests().encrypt_image_digests(&session.key, session.row.owner(), session.row.image, &digests);
        loop {
            if !self.wait_for_two_sites(&session, deadline).await {
                return Ok(FinishResult::Waiting(progress_of(&session, intake.next)));
            }
            let written = self.commit_image(&session, actor, digests.clone()).await?;
            match &written.outcome {
                Outcome::Rejected(Rejection::LeaseOver) => {
                    self.propose_as_node(Command::RenewIntent(RenewIntent { upload, lease_ms: LEASE_MS })).await?;
                }
                Outcome::Rejected(
                    Rejection::TooFewSites { .. } | Rejection::ReceiptRefused | Rejection::StoreRefused,
                ) => session.update_copies(UploadCopies::invalidate_receipts),
                Outcome::Rejected(rejection) => return Ok(FinishResult::Rejected(rejection.clone())),
                _ => {
                    self.requests().wait_applied(written.index).await?;
                    session.mark_committed();
                    work::spawn(replicate_remaining(self.clone(), Arc::clone(&session)));
                    metrics::count_committed_image();
                    return self.committed_result(session.row.image, written, None).await;
                }
            }
            if Instant::now() >= deadline {
                return Ok(FinishResult::Waiting(progress_of(&session, intake.next)));
            }
        }
    }

    /// Abandons an upload.
    ///
    /// # Errors
    /// As `Calls::write`.
    pub async fn abandon_upload(
        &self,
        caller: &Caller,
        header: RequestHeader,
        request_bytes: &[u8],
        upload: UploadId,
    ) -> Result<WriteResult> {
        let requests = self.requests();
        let actor = Calls::new(requests).identify_caller(caller).await?;
        let command = Command::AbandonUpload(AbandonUpload { upload });
        let request = Files::new(requests).request_envelope(actor, header, "AbandonUpload", request_bytes, command)?;
        let written = Files::new(requests).propose_request(request).await?;
        if matches!(written.outcome, Outcome::Confirmed { .. })
            && let Some(session) = self.find_session(upload)
        {
            self.drop_session(&session);
        }
        Ok(written)
    }

    /// Returns an upload's row, after checking that the actor may perform `action` on it.
    async fn authorized_upload(&self, actor: &Actor, upload: UploadId, action: Action) -> Result<UploadRow> {
        let row = self.upload_row(upload).await?;
        Files::new(self.requests()).authorize_upload(actor, action, &row).await?;
        Ok(row)
    }

    /// Reads an upload's row locally. If the row is missing, reads it again at the leader's read index.
    async fn upload_row(&self, upload: UploadId) -> Result<UploadRow> {
        if let Some(row) = rows::upload(&**self.requests().state(), upload)? {
            return Ok(row);
        }
        self.requests().catch_up().await?;
        rows::upload(&**self.requests().state(), upload)?.ok_or(pipeline::Error::NotFound(ObjectKind::Upload).into())
    }

    /// Proposes as this node, in its own name.
    pub(crate) async fn propose_as_node(&self, command: Command) -> Result<WriteResult> {
        Ok(propose_as_node(self.requests(), self.identity(), command).await?)
    }

    async fn committed_result(
        &self,
        id: ImageId,
        written: WriteResult,
        sha256: Option<[u8; 32]>,
    ) -> Result<FinishResult> {
        let requests = self.requests();
        let row = rows::image(&**requests.state(), id)?.ok_or(pipeline::Error::NotFound(ObjectKind::Image))?;
        if row.withdrawal.is_some() {
            return Ok(FinishResult::Rejected(Rejection::FileWithdrawn));
        }
        let key = requests.key_of_owner(row.owner()).await?;
        let digests = requests.decrypt_image_digests(&key, id, &row)?;
        if sha256.is_some_and(|said| said.as_slice() != digests.sha256) {
            return Err(Error::DigestMismatch);
        }
        // Return only the digest, which the client has just sent. Reading name and remarks would need an audit entry.
        let content = ImageContent { sha256: digests.sha256, ..ImageContent::default() };
        let progress = requests.consensus().applied_progress();
        let position = ReadPosition {
            index: progress.index,
            time: progress.time,
            consistency: pipeline::Consistency::Linearizable,
            staleness_ms: 0,
            is_provisional: false,
        };
        Ok(FinishResult::Committed { written, id, row: Box::new(row), content, reading: position })
    }

    /// Renews the lease of an upload that makes progress.
    pub(super) async fn renew_lease(&self, session: &Arc<UploadSession>) {
        session.touch();
        if session.take_lease_renewal_turn(RENEW_INTERVAL) {
            // A failure is harmless: the next chunk retries, and a commit renews an expired lease.
            let command = Command::RenewIntent(RenewIntent { upload: session.upload, lease_ms: LEASE_MS });
            if let Err(error) = self.propose_as_node(command).await {
                tracing::debug!(%error, "a lease was not renewed");
            }
        }
    }

    /// Proposes the commit with the available receipts. A small manifest goes in the same command.
    async fn commit_image(
        &self,
        session: &Arc<UploadSession>,
        actor: Actor,
        digests: plantao_node_rules::command::Sealed,
    ) -> Result<WriteResult> {
        let upload = session.upload;
        let (parts, receipts) = session.with_copies(|copies| (copies.manifest_parts(), copies.receipts()));
        let chunks: usize = parts.iter().map(|part| part.chunks.len()).sum();
        let parts = if chunks <= PART_CHUNKS_MAX {
            parts
        } else {
            for ManifestPart { part, chunks } in parts {
                let written =
                    self.propose_as_node(Command::PutManifestPart(PutManifestPart { upload, part, chunks })).await?;
                if matches!(written.outcome, Outcome::Rejected(_)) {
                    return Ok(written);
                }
            }
            Vec::new()
        };
        let command =
            Command::CommitUpload(CommitUpload { upload, extracted: Some(digests), parts, receipts: receipts.clone() });
        let written = self.requests().propose_once(actor, command).await?;
        if matches!(written.outcome, Outcome::Confirmed { .. }) {
            session.update_copies(|copies| copies.mark_logged(&receipts));
        }
        Ok(written)
    }
}
