//! Puts a file into the outbox of a node that is cut off, for a caller who accepts provisional work.
//!
//! ```text
//! does the node keep files now? ─ yes ─► KeepFile, chunk by chunk ─► provisional
//!        └ no ─► ordinary upload, during which the question is asked again: the link may fall meanwhile
//! ```

use super::outcome::{Progress, PutError, PutOptions};
use super::source::{Reading, digest};
use super::teller::Teller;
use super::uploader::{FileDescription, Uploader};
use super::{CHUNK_BYTES, provisional_request_id};
use crate::connect::Cluster;
use crate::error::Error;
use crate::id::Id;
use crate::retry::RetryPolicy;
use crate::services::{limited, parse_outcome};
use bytes::Bytes;
use futures_util::future::BoxFuture;
use plantao_proto::public::v1;
use plantao_proto::public::v1::keep_file_response::Step;
use std::time::Duration;

const ASK_EVERY: Duration = Duration::from_secs(2);
/// Timeout for one chunk. The response to the last chunk waits for the thumbnail.
const CHUNK_TIME_MAX: Duration = Duration::from_secs(20);
/// How often the transfer may start over. A restarted node needs the file from its first chunk again.
const RESTARTS_MAX: u32 = 3;

impl Cluster {
    /// Uploads a file, or puts it into the outbox. Boxed, so that the upload is compiled here and not in each caller.
    pub(super) fn put<'a>(
        &'a self,
        file: FileDescription,
        source: Reading,
        options: &'a PutOptions,
        teller: Teller,
    ) -> BoxFuture<'a, Result<v1::ImageCommitted, PutError>> {
        Box::pin(async move { self.upload_or_keep(file, source, options, &teller).await })
    }

    async fn upload_or_keep(
        &self,
        file: FileDescription,
        source: Reading,
        options: &PutOptions,
        teller: &Teller,
    ) -> Result<v1::ImageCommitted, PutError> {
        if !self.accepts_provisional() || options.is_there {
            return Uploader::new(self, file, source, options, teller).run().await;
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
        let (node, at) = (self.apart(), self.current());
        for _ in 0..=RESTARTS_MAX {
            if !node.keeps_files(&description).await? {
                // If that question has found the node silent, the upload need not find it again.
                self.go(at, node.current());
                let cut_off = async {
                    loop {
                        tokio::time::sleep(ASK_EVERY).await;
                        if node.keeps_files(&description).await.unwrap_or(false) {
                            return;
                        }
                    }
                };
                tokio::select! {
                    put = Uploader::new(self, file.clone(), source.again(), options, teller).run() => return put,
                    () = cut_off => {}
                }
            }
            if let Some(kept) = node.keep((request_id, &description), source.again(), options, teller).await? {
                return Ok(kept);
            }
        }
        Err(PutError::Waiting { message: "the link of the unit keeps failing and coming back".to_owned() })
    }

    async fn keeps_files(&self, file: &v1::BeginUploadRequest) -> Result<bool, Error> {
        let answer = self.keep_chunk(file, 0, Bytes::new()).await?;
        Ok(!matches!(answer.step, Some(Step::UploadInstead(_))))
    }

    /// Sends the file to the node's outbox. Returns `None` if the node stops accepting this file.
    async fn keep(
        &self,
        (request_id, file): (Id, &v1::BeginUploadRequest),
        mut source: Reading,
        options: &PutOptions,
        teller: &Teller,
    ) -> Result<Option<v1::ImageCommitted>, PutError> {
        let sha256 = digest(source.source()).await?;
        if options.sha256.is_some_and(|said| said != sha256) {
            return Err(PutError::OtherDigest);
        }
        let file = v1::BeginUploadRequest { sha256: sha256.to_vec().into(), ..file.clone() };
        for sequence in 0..source.chunk_count() {
            let answer = self.keep_chunk(&file, sequence, source.chunk(sequence).await?).await?;
            teller.tell(Progress::Sent { bytes: file.bytes.min((u64::from(sequence) + 1) * CHUNK_BYTES) }).await;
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
    async fn keep_chunk(
        &self,
        file: &v1::BeginUploadRequest,
        sequence: u32,
        data: Bytes,
    ) -> Result<v1::KeepFileResponse, Error> {
        let policy =
            RetryPolicy { attempt_timeout: CHUNK_TIME_MAX, read_deadline: CHUNK_TIME_MAX, ..self.policy().clone() };
        let cluster = if data.is_empty() { self.clone() } else { self.with_policy(policy) };
        let request = v1::KeepFileRequest { file: Some(file.clone()), sequence, data };
        Ok(cluster.read_unary(limited(request)).await?.response_to::<v1::KeepFileRequest>())
    }
}
