//! Puts a file into the outbox of a node that is cut off, for a caller who accepts provisional work.
//!
//! ```text
//! does the node keep files now? ─ yes ─► KeepFile, chunk by chunk ─► provisional
//!        └ no ─► ordinary upload, during which the question is asked again: the link may fall meanwhile
//! ```

use super::outcome::{PutError, PutOptions, UploadProgress};
use super::progress::ProgressSender;
use super::source::{HashingReader, digest};
use super::uploader::{FileDescription, Uploader};
use super::{CHUNK_BYTES, provisional_request_id};
use crate::connect::Cluster;
use crate::error::Error;
use crate::retry::RetryPolicy;
use crate::services::{parse_outcome, size_limited_call};
use bytes::Bytes;
use futures_util::future::BoxFuture;
use plantao_net::id::Id;
use plantao_proto::public::v1;
use plantao_proto::public::v1::keep_file_response::Step;
use plantao_text::Phrase;
use std::time::Duration;

const ASK_EVERY: Duration = Duration::from_secs(2);
/// Timeout for one chunk. The response to the last chunk waits for the thumbnail.
const CHUNK_TIME_MAX: Duration = Duration::from_secs(20);
/// How often the transfer may start over. A restarted node needs the file from its first chunk again.
const RESTARTS_MAX: u32 = 3;

impl Cluster {
    /// Uploads a file, or puts it into the outbox. Boxed, so that the upload is compiled here and not in each caller.
    pub(super) fn put_file<'a>(
        &'a self,
        file: FileDescription,
        source: HashingReader,
        options: &'a PutOptions,
        progress_sender: ProgressSender,
    ) -> BoxFuture<'a, Result<v1::ImageCommitted, PutError>> {
        Box::pin(async move { self.upload_or_queue(file, source, options, &progress_sender).await })
    }

    async fn upload_or_queue(
        &self,
        file: FileDescription,
        source: HashingReader,
        options: &PutOptions,
        progress_sender: &ProgressSender,
    ) -> Result<v1::ImageCommitted, PutError> {
        if !self.accepts_provisional() || options.is_already_stored {
            return Uploader::new(self, file, source, options, progress_sender).run().await;
        }
        let request_id = provisional_request_id(file.id);
        let header = v1::RequestHeader { request_id: request_id.to_wire(), ..self.new_header()? };
        let description = v1::BeginUploadRequest {
            header: Some(header),
            upload_id: file.first_upload.to_wire(),
            image_id: file.id.to_wire(),
            bytes: source.bytes(),
            ..file.description.clone()
        };
        // The outbox calls stay with one node, even if the upload fails over.
        let node = self.with_own_failover();
        let at = self.current_endpoint();
        for _ in 0..=RESTARTS_MAX {
            if !node.accepts_outbox_files(&description).await? {
                // If that question has found the node silent, the upload need not find it again.
                self.switch_endpoint(at, node.current_endpoint());
                let cut_off = async {
                    loop {
                        tokio::time::sleep(ASK_EVERY).await;
                        if node.accepts_outbox_files(&description).await.unwrap_or(false) {
                            return;
                        }
                    }
                };
                tokio::select! {
                    put = Uploader::new(self, file.clone(), source.new_from_start(), options, progress_sender).run() => return put,
                    () = cut_off => {}
                }
            }
            if let Some(kept) =
                node.send_to_outbox(request_id, &description, source.new_from_start(), options, progress_sender).await?
            {
                return Ok(kept);
            }
        }
        Err(PutError::Waiting { message: Phrase("client-upload-link-unstable").to_string() })
    }

    async fn accepts_outbox_files(&self, file: &v1::BeginUploadRequest) -> Result<bool, Error> {
        let answer = self.send_outbox_chunk(file, 0, Bytes::new()).await?;
        Ok(!matches!(answer.step, Some(Step::UploadInstead(_))))
    }

    /// Sends the file to the node's outbox. Returns `None` if the node stops accepting this file.
    async fn send_to_outbox(
        &self,
        request_id: Id,
        file: &v1::BeginUploadRequest,
        mut source: HashingReader,
        options: &PutOptions,
        progress_sender: &ProgressSender,
    ) -> Result<Option<v1::ImageCommitted>, PutError> {
        let sha256 = digest(source.source()).await?;
        if options.sha256.is_some_and(|said| said != sha256) {
            return Err(PutError::OtherDigest);
        }
        let file = v1::BeginUploadRequest { sha256: sha256.to_vec().into(), ..file.clone() };
        for sequence in 0..source.chunk_count() {
            let answer = self.send_outbox_chunk(&file, sequence, source.chunk(sequence).await?).await?;
            progress_sender
                .on_progress(UploadProgress::Sent { bytes: file.bytes.min((u64::from(sequence) + 1) * CHUNK_BYTES) })
                .await;
            match answer.step {
                Some(Step::NextSequence(next)) if next > sequence => {}
                Some(Step::Outcome(outcome)) => {
                    parse_outcome(Some(outcome.clone()), request_id, 1)?;
                    return Ok(Some(v1::ImageCommitted { as_of: None, outcome: Some(outcome), image: answer.image }));
                }
                _ => break,
            }
        }
        Ok(None)
    }

    /// Sending a chunk is idempotent, so the call is retried like a read.
    async fn send_outbox_chunk(
        &self,
        file: &v1::BeginUploadRequest,
        sequence: u32,
        data: Bytes,
    ) -> Result<v1::KeepFileResponse, Error> {
        let policy =
            RetryPolicy { attempt_timeout: CHUNK_TIME_MAX, read_deadline: CHUNK_TIME_MAX, ..self.policy().clone() };
        let cluster = if data.is_empty() { self.clone() } else { self.with_policy(policy) };
        let request = v1::KeepFileRequest { file: Some(file.clone()), sequence, data };
        Ok(cluster.read_unary(size_limited_call(request)).await?.response_to::<v1::KeepFileRequest>())
    }
}
