//! Uploads a file. After any interruption the client resumes the same upload, until a node acknowledges or refuses
//! it.
//!
//! ```text
//! begin ─► send from `next_chunk` ─► … ─► finish ─┬► committed: done
//!   ▲           │ cut                 │     └► waiting: report it, poll again
//!   └ closed ── status ◄──────────────┘
//! ```
//! The client never treats silence as an answer. An upload ends with the node's acknowledgement, a refusal, or an error
//! that says whether the image may have been stored.

use super::calls::client;
use super::outcome::{PutError, PutOptions, UploadProgress};
use super::progress::ProgressSender;
use super::source::{HashingReader, SourceError};
use super::{CHUNK_BYTES, next_upload_id};
use crate::connect::Cluster;
use crate::error::{Error, ErrorStatus};
use crate::retry;
use crate::services::{LINEARIZABLE, parse_outcome, size_limited_call};
use crate::watchdog::Watchdog;
use bytes::Bytes;
use futures_util::future::BoxFuture;
use plantao_net::id::Id;
use plantao_proto::public::v1;
use plantao_proto::public::v1::finish_upload_response::Result as Finish;
use plantao_proto::public::v1::put_image_request::Part;
use plantao_proto::refusal::localized_status;
use plantao_text::{Phrase, Text, code};
use std::future::Future;
use std::pin::pin;
use std::time::{Duration, Instant};
use tokio::sync::mpsc;
use tokio::time::timeout_at;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Response, Status};

/// A file up to this size is sent in a single call, which takes one round trip instead of three.
const ONE_CALL_BYTES_MAX: u64 = 8 << 20;
/// One call sends chunks for at most this long. The node ends calls a little later.
const SENDING_MAX: Duration = Duration::from_secs(12);
/// Response timeout after the last chunk. A node waits for other sites for a while before it responds with "waiting".
const ANSWER_MAX: Duration = Duration::from_secs(40);
/// The number of chunks that are read ahead of the connection.
const READ_AHEAD_CHUNKS: usize = 1;
/// The upload fails after this many attempts were closed, for example abandoned or expired. More would have another cause.
const CLOSED_MAX: u32 = 64;
/// How often an upload may fall back to an earlier chunk, which happens when a node with unreplicated chunks is lost.
const LOSSES_MAX: u32 = 64;
/// The shortest pause between polls while the upload waits for another site.
const WAIT_MIN: Duration = Duration::from_millis(50);
const WAIT_MAX: Duration = Duration::from_secs(5);

/// Error codes after which the client asks for the upload's status and resumes.
const CODES_RESUME: [u32; 5] =
    [code::UPLOAD_CLOSED, code::LEASE_OVER, code::CHUNK_OUT_OF_ORDER, code::UPLOAD_INCOMPLETE, code::UPLOAD_TAKEN_OVER];

/// A file as its sender describes it.
#[derive(Clone)]
pub(super) struct FileDescription {
    pub(super) id: Id,
    pub(super) first_upload: Id,
    /// The request without ids, size and digest, which the uploader fills in.
    pub(super) description: v1::BeginUploadRequest,
}

/// The next step after a failed call.
enum RecoveryStep {
    /// Ask for the upload's status.
    FetchStatus,
    /// Ask for the upload's status at the next endpoint.
    FailOver,
    /// End the upload with this error.
    End(Error),
}

pub(super) struct Uploader<'a> {
    cluster: Cluster,
    parent: &'a Cluster,
    /// The watchdog follows the parent's timeouts, because those of `cluster` allow for the wait for other sites.
    watchdog: Watchdog,
    file: FileDescription,
    source: HashingReader,
    upload: Id,
    options: &'a PutOptions,
    progress_sender: &'a ProgressSender,
    /// The next chunk to send, according to the node's last response.
    next_chunk: u32,
    losses: u32,
    /// The number of this image's upload attempts that expired or that another client closed.
    closed_uploads: u32,
    /// The number of consecutive failed calls.
    failures: u32,
    /// When the upload last made progress.
    last_progress: Instant,
    /// The last error that left open whether the image is committed.
    unknown_outcome: Option<Box<ErrorStatus>>,
    /// The last error since the upload made progress. A node's refusal says more than another node's silence, so it stays.
    last_error: Option<Box<ErrorStatus>>,
}

impl<'a> Uploader<'a> {
    pub(super) fn new(
        parent: &'a Cluster,
        file: FileDescription,
        source: HashingReader,
        options: &'a PutOptions,
        progress_sender: &'a ProgressSender,
    ) -> Self {
        let mut policy = parent.policy().clone();
        policy.attempt_timeout = policy.attempt_timeout.max(ANSWER_MAX);
        policy.read_deadline = policy.read_deadline.max(options.stall_timeout);
        policy.write_lifetime = policy.write_lifetime.max(options.stall_timeout);
        Self {
            cluster: parent.with_policy(policy).with_own_failover(),
            parent,
            watchdog: Watchdog::new(parent),
            upload: file.first_upload,
            file,
            source,
            options,
            progress_sender,
            next_chunk: 0,
            losses: 0,
            closed_uploads: 0,
            failures: 0,
            last_progress: Instant::now(),
            unknown_outcome: None,
            last_error: None,
        }
    }

    pub(super) async fn run(mut self) -> Result<v1::ImageCommitted, PutError> {
        if self.options.is_already_stored {
            self.next_chunk = self.source.chunk_count();
        } else {
            if self.source.bytes() <= ONE_CALL_BYTES_MAX
                && let Some(put) = self.upload_in_one_call().await.map_err(|error| self.mark_outcome_unknown(error))?
            {
                return Ok(put);
            }
            self.begin_upload().await.map_err(|error| self.mark_outcome_unknown(error))?;
        }
        loop {
            let stands = if self.next_chunk < self.source.chunk_count() {
                self.send_chunks().await.map_err(|error| self.mark_outcome_unknown(error))?
            } else {
                match self.finish_upload().await? {
                    UploadFinishOutcome::Done(put) => return Ok(*put),
                    UploadFinishOutcome::FetchStatus => None,
                }
            };
            match stands {
                Some(upload) => {
                    if self.record_status(&upload).map_err(|error| self.mark_outcome_unknown(error))? {
                        self.failures = 0;
                    } else {
                        self.begin_upload().await.map_err(|error| self.mark_outcome_unknown(error))?;
                    }
                }
                None => {
                    self.fetch_status().await.map_err(|error| self.mark_outcome_unknown(error))?;
                    let bytes = self.bytes_in_chunks(self.next_chunk);
                    self.progress_sender.on_progress(UploadProgress::Resumed { bytes }).await;
                }
            }
        }
    }

    /// Returns the size in bytes of the first `chunks` chunks.
    fn bytes_in_chunks(&self, chunks: u32) -> u64 {
        (u64::from(chunks) * CHUNK_BYTES).min(self.source.bytes())
    }

    /// Records the upload's status. Returns `false` if the upload is closed, so that a new upload must begin.
    fn record_status(&mut self, upload: &v1::Upload) -> Result<bool, PutError> {
        match upload.state() {
            v1::UploadState::Open => {}
            v1::UploadState::Committed => {
                self.next_chunk = self.source.chunk_count();
                return Ok(true);
            }
            v1::UploadState::Closed => {
                self.switch_to_next_upload_id()?;
                return Ok(false);
            }
            v1::UploadState::Unspecified => {
                return Err(Error::Protocol(Phrase("client-upload-unknown-state").local()).into());
            }
        }
        let count = self.source.chunk_count();
        if upload.next_sequence > count || u64::from(upload.chunk_bytes) != CHUNK_BYTES {
            return Err(Error::Protocol(Phrase("client-upload-other-chunk-size").local()).into());
        }
        if upload.next_sequence > self.next_chunk {
            (self.last_progress, self.last_error) = (Instant::now(), None);
        }
        if upload.next_sequence < self.next_chunk {
            self.losses += 1;
            if self.losses > LOSSES_MAX {
                return Err(Error::Protocol(Phrase("client-upload-loses-data").local()).into());
            }
        }
        self.next_chunk = upload.next_sequence;
        Ok(true)
    }

    fn switch_to_next_upload_id(&mut self) -> Result<(), PutError> {
        self.closed_uploads += 1;
        if self.closed_uploads > CLOSED_MAX {
            return Err(Error::Protocol(Phrase("client-upload-all-closed").local()).into());
        }
        self.upload = next_upload_id(self.file.first_upload, self.closed_uploads);
        self.next_chunk = 0;
        Ok(())
    }

    fn begin_request(&self) -> v1::BeginUploadRequest {
        v1::BeginUploadRequest {
            upload_id: self.upload.to_wire(),
            image_id: self.file.id.to_wire(),
            bytes: self.source.bytes(),
            sha256: self.options.sha256.map(|digest| digest.to_vec().into()).unwrap_or_default(),
            ..self.file.description.clone()
        }
    }

    /// Makes a call that is safe to repeat, and repeats it at the next endpoint if the node is silent.
    async fn call_with_failover<T>(&mut self, call: impl Fn(&Cluster) -> BoxFuture<'_, T>) -> T {
        loop {
            let endpoint_index = self.cluster.current_endpoint();
            match self.watchdog.run_unless_node_silent(&self.cluster, endpoint_index, call(&self.cluster)).await {
                Ok(answer) => return answer,
                Err(_) => self.fail_over(endpoint_index),
            }
        }
    }

    fn fail_over(&self, endpoint_index: usize) {
        self.cluster.fail_over(endpoint_index);
        self.parent.fail_over(endpoint_index);
    }

    async fn begin_upload(&mut self) -> Result<(), PutError> {
        loop {
            let request = self.begin_request();
            match self.call_with_failover(|cluster| cluster.begin_upload(request.clone())).await {
                Ok(upload) => {
                    if self.record_status(&upload)? {
                        if self.next_chunk > 0 {
                            let bytes = self.bytes_in_chunks(self.next_chunk);
                            self.progress_sender.on_progress(UploadProgress::Resumed { bytes }).await;
                        }
                        return Ok(());
                    }
                }
                Err(Error::Refused(refusal)) if refusal.code == code::UPLOAD_CLOSED => {
                    self.switch_to_next_upload_id()?
                }
                // The image may already be stored, by an upload with another id.
                Err(Error::Refused(refusal)) if refusal.code == code::ALREADY_EXISTS => {
                    let request = v1::GetImageRequest { read: Some(LINEARIZABLE), image_id: self.file.id.to_wire() };
                    let found = self.cluster.get_image(request).await.ok().and_then(|answer| answer.image);
                    match found.and_then(|image| Id::from_wire(&image.upload_id).ok()) {
                        Some(upload) if upload != self.upload => {
                            self.upload = upload;
                            self.next_chunk = self.source.chunk_count();
                            return Ok(());
                        }
                        _ => return Err(Error::Refused(refusal).into()),
                    }
                }
                Err(error) => return Err(error.into()),
            }
        }
    }

    /// Asks a node for the upload's status, and begins again if the upload is closed or unknown.
    async fn fetch_status(&mut self) -> Result<(), PutError> {
        if self.last_progress.elapsed() > self.options.stall_timeout {
            return Err(self.stall_error().into());
        }
        let upload = self.upload;
        match self.call_with_failover(|cluster| cluster.upload_status(upload)).await {
            Ok(upload) => {
                if self.record_status(&upload)? {
                    Ok(())
                } else {
                    self.begin_upload().await
                }
            }
            Err(Error::NotFound(_)) => self.begin_upload().await,
            Err(error) => Err(error.into()),
        }
    }

    /// Returns the error of an upload that has made no progress for too long.
    fn stall_error(&mut self) -> Error {
        self.last_error.take().map_or(Error::Protocol(Phrase("client-upload-no-progress").local()), Error::Unavailable)
    }

    /// Turns the final error into an *unknown* outcome if an earlier finish request may have been applied. A node's definite
    /// response about the image stays as it is.
    fn mark_outcome_unknown(&mut self, error: PutError) -> PutError {
        match (self.unknown_outcome.take(), error) {
            (
                Some(last),
                PutError::Source(_) | PutError::Call(Error::Unavailable(_) | Error::NotFound(_) | Error::Protocol(_)),
            ) => Error::Unknown { request_id: self.upload, last }.into(),
            (_, error) => error,
        }
    }

    /// Remembers a failed finish request that may have been applied.
    fn record_unknown_outcome(&mut self, status: &Status, endpoint_index: usize) {
        if !retry::certainly_had_no_effect(status) {
            self.unknown_outcome =
                Some(Box::new(ErrorStatus::from_status(status, self.cluster.endpoint(endpoint_index).address())));
        }
    }

    /// Chooses the next step after a failed call, and fails over to the next endpoint if that may help.
    fn recovery_step(&mut self, status: &Status, endpoint_index: usize) -> RecoveryStep {
        let answer = Box::new(ErrorStatus::from_status(status, self.cluster.endpoint(endpoint_index).address()));
        if answer.code.is_some() || self.last_error.as_ref().is_none_or(|known| known.code.is_none()) {
            self.last_error = Some(answer.clone());
        }
        if answer.code.is_some_and(|code| CODES_RESUME.contains(&code)) {
            return RecoveryStep::FetchStatus;
        }
        match status.code() {
            Code::InvalidArgument | Code::Unimplemented => RecoveryStep::End(Error::Invalid(answer)),
            Code::Unauthenticated | Code::PermissionDenied => RecoveryStep::End(Error::Denied(answer)),
            Code::NotFound => RecoveryStep::FetchStatus,
            _ if self.last_progress.elapsed() > self.options.stall_timeout => RecoveryStep::End(self.stall_error()),
            _ => {
                self.failures = self.failures.saturating_add(1);
                self.fail_over(endpoint_index);
                RecoveryStep::FailOver
            }
        }
    }

    /// Sends chunks in one call for up to `SENDING_MAX`. Returns the upload's status if the node responded with it.
    async fn send_chunks(&mut self) -> Result<Option<v1::Upload>, PutError> {
        let endpoint_index = self.cluster.current_endpoint();
        let first = self.next_chunk;
        let upload = self.upload.to_wire();
        let channel = self.cluster.endpoint(endpoint_index).channel(self.cluster.connection_index());
        let (tx, rx) = mpsc::channel(READ_AHEAD_CHUNKS);
        let chunks = self.cluster.request(ReceiverStream::new(rx));
        let call = async move { client(channel).upload(chunks).await };
        let wrap = move |sequence, data| {
            // Only the first message of a call needs the upload id.
            let upload_id = if sequence == first { upload.clone() } else { Default::default() };
            v1::UploadRequest { upload_id, sequence, data }
        };
        match self.stream_chunks(endpoint_index, call, tx, wrap, None::<fn([u8; 32]) -> v1::UploadRequest>).await? {
            Ok(response) => {
                let upload =
                    response.into_inner().upload.ok_or(Error::Protocol(Phrase("client-upload-missing").local()))?;
                // Without this check, the client would retry for ever against a node that responds but accepts no chunk.
                if upload.next_sequence <= first && self.last_progress.elapsed() > self.options.stall_timeout {
                    return Err(self.stall_error().into());
                }
                Ok(Some(upload))
            }
            Err(status) => match self.recovery_step(&status, endpoint_index) {
                RecoveryStep::End(error) => Err(error.into()),
                RecoveryStep::FailOver | RecoveryStep::FetchStatus => {
                    self.back_off().await;
                    Ok(None)
                }
            },
        }
    }

    /// Uploads the whole file in one call. Returns `None` if the resumable upload has to take over.
    async fn upload_in_one_call(&mut self) -> Result<Option<v1::ImageCommitted>, PutError> {
        let endpoint_index = self.cluster.current_endpoint();
        let channel = self.cluster.endpoint(endpoint_index).channel(self.cluster.connection_index());
        let (tx, rx) = mpsc::channel(READ_AHEAD_CHUNKS);
        let header = self.cluster.new_header()?;
        let request_id = Id::from_wire(&header.request_id).unwrap_or(self.upload);
        let part = |part| v1::PutImageRequest { part: Some(part) };
        let begin = part(Part::Begin(v1::BeginUploadRequest { header: Some(header.clone()), ..self.begin_request() }));
        // The channel is empty and open.
        let _ = tx.try_send(begin);
        let parts = self.cluster.request(ReceiverStream::new(rx));
        let call = async move { client(channel).put_image(parts).await };
        let upload = self.upload.to_wire();
        let chunk_of = upload.clone();
        let wrap =
            move |sequence, data| part(Part::Chunk(v1::UploadRequest { upload_id: chunk_of.clone(), sequence, data }));
        let last_header = self.cluster.new_header()?;
        let bytes = self.source.bytes();
        let end = move |sha256: [u8; 32]| {
            let sha256 = sha256.to_vec().into();
            part(Part::Finish(v1::FinishUploadRequest { header: Some(last_header), upload_id: upload, sha256, bytes }))
        };
        let answer = match self.stream_chunks(endpoint_index, call, tx, wrap, Some(end)).await? {
            Ok(response) => response.into_inner(),
            Err(status) => {
                self.record_unknown_outcome(&status, endpoint_index);
                return match self.recovery_step(&status, endpoint_index) {
                    RecoveryStep::End(error) => Err(error.into()),
                    RecoveryStep::FailOver | RecoveryStep::FetchStatus => {
                        self.back_off().await;
                        Ok(None)
                    }
                };
            }
        };
        let begin_result = parse_outcome(answer.begun, request_id, 1);
        if self.cluster.header_with_corrected_clock(&header, &begin_result).is_some() {
            // The resumable upload takes over, with deadlines that are corrected by the cluster's clock.
            return Ok(None);
        }
        match begin_result {
            Ok(_) => {}
            Err(Error::Refused(refusal)) if matches!(refusal.code, code::UPLOAD_CLOSED | code::ALREADY_EXISTS) => {
                return Ok(None);
            }
            Err(error) => return Err(error.into()),
        }
        match answer.finished.and_then(|finished| finished.result) {
            Some(Finish::Committed(committed)) => Ok(Some(self.accept_commit(committed)?)),
            // The image is waiting, or was refused for a reason that the resumable upload will meet again.
            _ => Ok(None),
        }
    }

    /// Feeds `call` with chunks from `self.next` on, and then `end`, until the node at `at` answers or is silent.
    async fn stream_chunks<M, T, C, E>(
        &mut self,
        endpoint_index: usize,
        call: C,
        tx: mpsc::Sender<M>,
        wrap: impl Fn(u32, Bytes) -> M,
        end: Option<E>,
    ) -> Result<Result<Response<T>, Status>, PutError>
    where
        C: Future<Output = Result<Response<T>, Status>>,
        E: FnOnce([u8; 32]) -> M,
    {
        let started_at = tokio::time::Instant::now();
        let call = self.watchdog.run_unless_node_silent(&self.cluster, endpoint_index, call);
        let mut call = pin!(async { call.await? });
        let first = self.next_chunk;
        let count = self.source.chunk_count();
        let expected_sha256 = self.options.sha256;
        let (source, progress_sender) = (&mut self.source, self.progress_sender);
        let bytes = source.bytes();
        let feeding = async move {
            for sequence in first..count {
                if end.is_none() && started_at.elapsed() > SENDING_MAX {
                    return Ok(());
                }
                let chunk = source.chunk(sequence).await?;
                // A closed channel means that the call has ended. The call's result gives the reason.
                if !matches!(timeout_at(started_at + ANSWER_MAX, tx.send(wrap(sequence, chunk))).await, Ok(Ok(()))) {
                    return Ok(());
                }
                let sent = (u64::from(sequence + 1) * CHUNK_BYTES).min(bytes);
                progress_sender.on_progress(UploadProgress::Sent { bytes: sent }).await;
            }
            if let Some(end) = end {
                let sha256 = source.digest().await?;
                // On a digest mismatch the final message is left out, so nothing is committed and `finish_upload` abandons the upload.
                if expected_sha256.is_none_or(|expected| expected == sha256) {
                    let _ = timeout_at(started_at + ANSWER_MAX, tx.send(end(sha256))).await;
                }
            }
            Ok::<(), SourceError>(())
        };
        let fed = {
            let mut feeding = pin!(feeding);
            tokio::select! {
                answer = &mut call => return Ok(answer),
                fed = &mut feeding => fed,
            }
        };
        fed?;
        match timeout_at(tokio::time::Instant::now() + ANSWER_MAX, call).await {
            Ok(answer) => Ok(answer),
            Err(_) => Ok(Err(localized_status(tonic::Code::DeadlineExceeded, Phrase("service-no-answer-in-time")))),
        }
    }

    /// Backs off exponentially, so that a busy node is not retried as fast as it refuses.
    async fn back_off(&self) {
        let policy = self.cluster.policy();
        let pause = policy.pause_min * 2_u32.saturating_pow(self.failures.min(16));
        tokio::time::sleep(retry::jittered(pause.min(policy.pause_max))).await;
    }

    async fn finish_upload(&mut self) -> Result<UploadFinishOutcome, PutError> {
        let sha256 = self.source.digest().await?;
        if self.options.sha256.is_some_and(|given| given != sha256) {
            // A failure is harmless, because an unfinished upload expires.
            let _ = self.cluster.abandon_upload(self.upload).await;
            return Err(PutError::OtherDigest);
        }
        let finishing = size_limited_call(v1::FinishUploadRequest {
            header: Some(self.cluster.new_header()?),
            upload_id: self.upload.to_wire(),
            sha256: sha256.to_vec().into(),
            bytes: self.source.bytes(),
        });
        loop {
            let endpoint_index = self.cluster.current_endpoint();
            let channel = self.cluster.endpoint(endpoint_index).channel(self.cluster.connection_index());
            let call = finishing.send(channel, self.cluster.request_with_timeout((), ANSWER_MAX));
            let call = self.watchdog.run_unless_node_silent(&self.cluster, endpoint_index, call);
            let answered = tokio::time::timeout(ANSWER_MAX, async { call.await? }).await;
            let status = match answered {
                Ok(Ok(response)) => match response.into_inner().response_to::<v1::FinishUploadRequest>().result {
                    Some(Finish::Committed(committed)) => {
                        return Ok(UploadFinishOutcome::Done(Box::new(self.accept_commit(committed)?)));
                    }
                    Some(Finish::Waiting(waiting)) => {
                        self.wait_for_second_site(waiting).await?;
                        continue;
                    }
                    Some(Finish::Rejection(rejection)) if CODES_RESUME.contains(&rejection.code) => {
                        return Ok(UploadFinishOutcome::FetchStatus);
                    }
                    Some(Finish::Rejection(rejection)) => {
                        let refusal = crate::error::Refusal::from_wire(rejection, 0, self.upload);
                        return Err(Error::Refused(Box::new(refusal)).into());
                    }
                    None => return Err(Error::Protocol(Phrase("client-upload-unknown-acknowledgement").local()).into()),
                },
                Ok(Err(status)) => status,
                Err(_) => localized_status(tonic::Code::DeadlineExceeded, Phrase("service-no-answer-in-time")),
            };
            self.record_unknown_outcome(&status, endpoint_index);
            match self.recovery_step(&status, endpoint_index) {
                RecoveryStep::End(error) => return Err(self.mark_outcome_unknown(error.into())),
                RecoveryStep::FetchStatus => return Ok(UploadFinishOutcome::FetchStatus),
                RecoveryStep::FailOver => self.back_off().await,
            }
        }
    }

    async fn wait_for_second_site(&mut self, waiting: v1::ImageWaiting) -> Result<(), PutError> {
        let reason = waiting.upload.unwrap_or_default().waiting_reason();
        let message = Text::Received { text: Box::new(reason.into()), english: waiting.message }.to_string();
        self.progress_sender.on_progress(UploadProgress::Waiting { message: message.clone() }).await;
        if self.last_progress.elapsed() > self.options.stall_timeout {
            return Err(PutError::Waiting { message });
        }
        let pause = Duration::from_millis(waiting.retry_after_ms.into()).clamp(WAIT_MIN, WAIT_MAX);
        tokio::time::sleep(pause).await;
        Ok(())
    }

    fn accept_commit(&mut self, committed: v1::ImageCommitted) -> Result<v1::ImageCommitted, PutError> {
        self.cluster.record_written_index(committed.outcome.as_ref());
        parse_outcome(committed.outcome.clone(), self.upload, 1)?;
        let image = committed.image.as_ref().ok_or(Error::Protocol(Phrase("client-image-missing").local()))?;
        if image.id != self.file.id.as_bytes().as_slice() {
            return Err(Error::Protocol(Phrase("client-upload-other-image").local()).into());
        }
        Ok(committed)
    }
}

enum UploadFinishOutcome {
    Done(Box<v1::ImageCommitted>),
    FetchStatus,
}
