//! Receives a file from restic into memory, and passes it to the node.

use super::{Repository, ResticError};
use axum::body::{Body, Bytes};
use axum::http::HeaderMap;
use futures_util::StreamExt as _;
use plantao_proto::limits::REPOSITORY_FILE_BYTES_MAX;
use plantao_proto::public::v1;
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::time::timeout;

const PIECE_BYTES: usize = 1 << 20;
/// The longest wait for memory. Newer versions of restic abandon a request after five minutes without progress.
const PERMIT_TIMEOUT: Duration = Duration::from_secs(4 * 60);
/// Five concurrent packs take this long at 1 Mbit/s.
const BODY_TIME_MAX: Duration = Duration::from_secs(12 * 60);
/// An upload that is silent for this long is dropped, so that an unplugged computer releases its memory soon.
const SILENCE_MAX: Duration = Duration::from_secs(30);
/// Long enough to discard five packs at 100 Mbit/s.
const DISCARD_TIME_MAX: Duration = Duration::from_secs(8);

/// A permit for each byte of the uploads in flight. The budget fits one file of the largest size, or four usual packs.
pub(crate) struct UploadMemory {
    free_bytes: Semaphore,
}

impl Default for UploadMemory {
    fn default() -> Self {
        Self { free_bytes: Semaphore::new(REPOSITORY_FILE_BYTES_MAX as usize) }
    }
}

impl Repository {
    pub(super) async fn upload_file(
        &self,
        memory: &UploadMemory,
        file: v1::RepositoryFile,
        headers: &HeaderMap,
        body: Body,
    ) -> Result<(), ResticError> {
        let length = headers.get("content-length").and_then(|length| length.to_str().ok()?.parse().ok());
        let admitted = match length {
            Some(bytes) => self.request_upload_admission(file, bytes).await,
            None => Err(ResticError::NO_LENGTH),
        };
        let head = match admitted {
            Ok(head) => head,
            Err(refusal) => return Err(drain_then_refuse(body, refusal).await),
        };
        let bytes = u32::try_from(head.bytes).map_err(|_| ResticError::BROKEN_BODY)?;
        let Ok(Ok(_permit)) = timeout(PERMIT_TIMEOUT, memory.free_bytes.acquire_many(bytes)).await else {
            return Err(ResticError::BUSY);
        };
        let pieces = timeout(BODY_TIME_MAX, read_body_pieces(body, bytes as usize)).await.ok().flatten();
        self.node.put_repository_file(head, pieces.ok_or(ResticError::BROKEN_BODY)?).await?;
        Ok(())
    }

    pub(super) async fn request_upload_admission(
        &self,
        file: v1::RepositoryFile,
        bytes: u64,
    ) -> Result<v1::AdmitRepositoryFileRequest, ResticError> {
        let head = v1::AdmitRepositoryFileRequest { access: Some(self.access.clone()), file: Some(file), bytes };
        self.node.admit_repository_file(head.clone()).await?;
        Ok(head)
    }
}

/// Drains the body for a while, then returns `refusal`. A client that is cut off while sending reports only a broken connection.
async fn drain_then_refuse(body: Body, refusal: ResticError) -> ResticError {
    let mut frames = body.into_data_stream();
    let _ = timeout(DISCARD_TIME_MAX, async { while matches!(frames.next().await, Some(Ok(_))) {} }).await;
    refusal
}

/// Reads the body in pieces. Returns `None` unless the body has exactly `missing` bytes.
async fn read_body_pieces(body: Body, mut missing: usize) -> Option<Vec<Bytes>> {
    let mut frames = body.into_data_stream();
    let mut pieces = Vec::new();
    let mut piece = Vec::new();
    while let Some(frame) = timeout(SILENCE_MAX, frames.next()).await.ok()? {
        let mut frame = frame.ok().filter(|frame| frame.len() <= missing)?;
        while !frame.is_empty() {
            let room = (PIECE_BYTES - piece.len()).min(missing);
            piece.reserve_exact(room);
            let taken = frame.split_to(room.min(frame.len()));
            piece.extend_from_slice(&taken);
            missing -= taken.len();
            if taken.len() == room {
                pieces.push(std::mem::take(&mut piece).into());
            }
        }
    }
    (missing == 0).then_some(pieces)
}
