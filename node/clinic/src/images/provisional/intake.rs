//! Receives a file into the outbox, one chunk per call. The file gets the same checks as an upload.

use crate::calls::Calls;
use crate::images::error::{Error, Result};
use crate::images::uploads::session::{ingest_error, is_photograph_sent_as_document, new_chunker};
use crate::images::uploads::thumbnails::THUMBNAIL_TIME_MAX;
use crate::images::{Images, NewUpload};
use crate::outbox::{FileParts, OutboxRequests};
use crate::pipeline;
use crate::pipeline::provisional::entry::WaitingFile;
use crate::pipeline::{Caller, ImageDigests, WriteResult};
use bytes::Bytes;
use plantao_node_base::work;
use plantao_node_rules::clinic::images::{FRAME_BYTES, NewImage, stored_bytes};
use plantao_node_rules::{Actor, RequestId};
use plantao_node_store::chunks::ingest::{Chunker, IngestError};
use plantao_text::Phrase;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use tokio::time::timeout;

/// Limit on the files that are received at once. Each holds up to one chunk in memory.
const INTAKES_MAX: usize = 32;

/// The chunk of a file that one call sends.
pub struct FileChunk {
    pub request: RequestId,
    pub file: NewUpload,
    pub sequence: u32,
    /// Empty data only asks which chunk comes next.
    pub data: Bytes,
}

pub enum OutboxUploadProgress {
    /// The client must send this chunk next.
    Next(u32),
    Answered(WriteResult),
    /// The node can reach the cluster, so the client must use an ordinary upload.
    UploadInstead,
}

/// The running hash of one file, with the digest that its sender declared.
type RunningFileHash = Arc<tokio::sync::Mutex<Option<(Chunker, [u8; 32])>>>;

#[derive(Default)]
pub(in crate::images) struct OutboxUploadsInProgress {
    by_request: Mutex<BTreeMap<RequestId, RunningFileHash>>,
}

impl OutboxUploadsInProgress {
    /// Returns a file's intake. At the limit, an idle file is evicted, and its sender must start again.
    fn get_or_create(&self, request: RequestId) -> Result<RunningFileHash> {
        let mut all = self.by_request.lock().unwrap_or_else(PoisonError::into_inner);
        if all.len() >= INTAKES_MAX && !all.contains_key(&request) {
            let idle = all.iter().find(|(_, intake)| Arc::strong_count(intake) == 1).map(|(request, _)| *request);
            all.remove(&idle.ok_or(Error::Busy)?);
        }
        Ok(Arc::clone(all.entry(request).or_default()))
    }

    fn remove(&self, request: RequestId) {
        self.by_request.lock().unwrap_or_else(PoisonError::into_inner).remove(&request);
    }
}

impl Images {
    /// # Errors
    /// See [`Error`].
    pub async fn receive_into_outbox(&self, caller: &Caller, chunk: FileChunk) -> Result<OutboxUploadProgress> {
        let requests = self.requests().with_view_for(caller);
        if !requests.skips_leader() {
            return Ok(OutboxUploadProgress::UploadInstead);
        }
        let actor = Calls::new(&requests).identify_caller(caller).await?;
        let Some(actor) = OutboxRequests::new(&requests).provisional_file_actor(&actor, &chunk.file.image)? else {
            return Ok(OutboxUploadProgress::UploadInstead);
        };
        if chunk.data.is_empty() {
            return Ok(OutboxUploadProgress::Next(0));
        }
        let NewUpload { image, content, .. } = &chunk.file;
        let outbox = OutboxRequests::new(&requests);
        if let Some(written) = outbox.answer_for_known_file(chunk.request, &actor, image, &content.sha256)? {
            return Ok(OutboxUploadProgress::Answered(written));
        }
        // A separate task does the work, so a disconnecting client cannot leave the running hash out of step with the parts.
        let images = self.with_requests(requests);
        let certificate = caller.leaf.serial.clone();
        let storing = work::spawn(async move { images.store_chunk(actor, certificate, chunk).await });
        storing.await.map_err(|_| Error::Busy)?
    }

    async fn store_chunk(&self, actor: Actor, certificate: String, chunk: FileChunk) -> Result<OutboxUploadProgress> {
        let FileChunk { request, file: NewUpload { image, content, .. }, sequence, data } = chunk;
        let outbox = OutboxRequests::new(self.requests());
        let parts = FileParts { request, unit: image.unit, bytes: image.bytes };
        let sha256 = <[u8; 32]>::try_from(content.sha256.as_slice())
            .map_err(|_| pipeline::Error::Invalid { field: "file.sha256", why: Phrase("request-missing") })?;
        check_chunk(&image, sequence, &data)?;
        let intake = self.shared.waiting.get_or_create(request)?;
        let mut intake = intake.lock().await;
        let chunker = match intake.take().filter(|(_, declared)| *declared == sha256) {
            _ if sequence == 0 => new_chunker(image.bytes, image.media_type, Some(sha256))?,
            Some((chunker, _)) if sequence == outbox.next_missing_part(&parts) => chunker,
            known => {
                *intake = known;
                let next = if intake.is_some() { outbox.next_missing_part(&parts) } else { 0 };
                return Ok(OutboxUploadProgress::Next(next));
            }
        };
        let chunker = hash_chunk(chunker, data.clone()).await?.map_err(|error| ingest_error(error, sequence))?;
        outbox.write_part(&parts, sequence, &data).await?;
        if chunker.received_bytes() < image.bytes {
            *intake = Some((chunker, sha256));
            return Ok(OutboxUploadProgress::Next(sequence + 1));
        }
        self.shared.waiting.remove(request);
        let whole = chunker.finish(None).map_err(|error| ingest_error(error, sequence))?;
        let export_sha256 = whole.export_sha256.map(|digest| digest.to_vec()).unwrap_or_default();
        let found = ImageDigests { sha256: whole.sha256.to_vec(), export_sha256 };
        let mut file = WaitingFile { image, content, digests: found, thumbnail_bytes: None };
        if let Ok(Some(small)) = timeout(THUMBNAIL_TIME_MAX, self.thumbnail_of(&parts, &file)).await {
            outbox.write_part(&parts, file.chunk_count(), &small).await?;
            file.thumbnail_bytes = u32::try_from(small.len()).ok();
        }
        let written = outbox.enqueue_file(request, actor, certificate, file).await?;
        Ok(OutboxUploadProgress::Answered(written))
    }

    async fn thumbnail_of(&self, parts: &FileParts, file: &WaitingFile) -> Option<Vec<u8>> {
        if !self.makes_thumbnail(file.image.bytes, file.image.media_type) {
            return None;
        }
        let mut making = self.thumbnailer().acquire_permit().await.ok()?.spawn_process().ok()?;
        for number in 0..file.chunk_count() {
            let part = OutboxRequests::new(self.requests()).read_part(parts, number).await.ok()?;
            making.write_image_bytes(&part).await.ok()?;
        }
        Some(making.finish().await.ok()?.to_vec())
    }
}

fn check_chunk(image: &NewImage, sequence: u32, data: &[u8]) -> Result {
    let expected = stored_bytes(image.bytes, sequence.into()).map_or(0, |stored| (stored - FRAME_BYTES) as usize);
    if data.len() != expected {
        return Err(Error::ChunkLength { sequence, bytes: data.len(), expected });
    }
    if sequence == 0 && is_photograph_sent_as_document(image.category(), &image.kind, data) {
        return Err(Error::Photograph);
    }
    Ok(())
}

async fn hash_chunk(mut chunker: Chunker, data: Bytes) -> Result<Result<Chunker, IngestError>> {
    let hashing = work::blocking(move || chunker.push(&data, |_| Ok::<_, IngestError>(())).map(|()| chunker));
    hashing.await.map_err(|_| Error::Busy)
}
