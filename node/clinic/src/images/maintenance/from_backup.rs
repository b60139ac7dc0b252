//! Accepts chunks that the CLI reads back from a backup disk or bucket. The node only lists the chunks that it lacks.
//!
//! A returned chunk needs no entry in the log. Readers find it at once, and repair verifies it and gives the receipt.

use super::{ChunkMaintenance, booked};
use crate::images::{Error, Result, StoreChunkError};
use bytes::Bytes;
use plantao_node_rules::clinic::images::{ChunkHolders, CopyCounts};
use plantao_node_rules::rows::{PAGE_ROWS_MAX, UploadRow};
use plantao_node_rules::{ChunkId, UploadId, rows};
use plantao_node_store::chunks::PutError;

/// One page of missing chunks scans this many uploads, and ends early after `PAGE_CHUNKS` chunks.
const PAGE_UPLOADS: usize = 500;
const PAGE_CHUNKS: usize = 20_000;

/// A cursor in the list of missing chunks.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MissingChunksCursor {
    /// The images of booked patients, in one page.
    Booked,
    /// All images and documents, after this upload.
    Images(Option<UploadId>),
    /// The computers' backups, after this upload.
    Backups(Option<UploadId>),
}

pub struct MissingChunks {
    /// The missing chunks, each with its stored size.
    pub chunks: Vec<(ChunkId, u32)>,
    pub next: Option<MissingChunksCursor>,
}

impl ChunkMaintenance {
    /// One page of the chunks that this node lacks, if they are placed here or no other node has them. Blocks.
    ///
    /// # Errors
    /// The node has no chunk directory, or its rows cannot be read.
    pub fn missing_chunks(&self, from: MissingChunksCursor) -> Result<MissingChunks> {
        let view = self.requests.view();
        let node = self.chunks.node();
        let directory = self.chunks.store().ok_or(Error::NoStore)?.directory();
        let holders = ChunkHolders::read(view)?;
        let mut uploads = Vec::<(UploadId, UploadRow)>::new();
        match from {
            MissingChunksCursor::Booked => {
                for id in booked::uploads_of_booked_patients(view, node, self.requests.consensus().cluster_time())? {
                    uploads.extend(rows::upload(view, id)?.map(|row| (id, row)));
                }
            }
            MissingChunksCursor::Images(after) | MissingChunksCursor::Backups(after) => {
                uploads = rows::uploads(view, after, PAGE_UPLOADS)?
            }
        }
        let mut chunks = Vec::new();
        let mut last = None;
        for (id, row) in uploads {
            last = Some(id);
            if !row.is_committed() || row.is_backup() != matches!(from, MissingChunksCursor::Backups(_)) {
                continue;
            }
            if row.placement.contains(&node)
                || CopyCounts::read_for(view, &holders, id)?.nodes.iter().all(|one| *one == node)
            {
                let entries = rows::parts(view, id, None, PAGE_ROWS_MAX)?.into_iter().flat_map(|(_, part)| part.chunks);
                let missing = entries.filter(|entry| directory.find_in_index(&entry.chunk).is_none());
                chunks.extend(missing.map(|entry| (entry.chunk, entry.stored_bytes)));
            }
            if chunks.len() >= PAGE_CHUNKS {
                break;
            }
        }
        let next = match (from, last) {
            (MissingChunksCursor::Booked, _) => Some(MissingChunksCursor::Images(None)),
            (MissingChunksCursor::Images(_), Some(_)) => Some(MissingChunksCursor::Images(last)),
            (MissingChunksCursor::Images(_), None) => Some(MissingChunksCursor::Backups(None)),
            (MissingChunksCursor::Backups(_), _) => last.map(|_| MissingChunksCursor::Backups(last)),
        };
        Ok(MissingChunks { chunks, next })
    }

    /// Stores a returned chunk, and returns whether the bytes match `id`. A chunk that no image refers to any more is dropped.
    ///
    /// # Errors
    /// The chunk directory does not accept the chunk.
    pub async fn store_chunk_from_backup(&self, id: ChunkId, sealed: Bytes) -> Result<bool> {
        if !rows::is_chunk_referenced(self.requests.view(), id)? {
            return Ok(true);
        }
        match self.chunks.put(id, sealed, None).await {
            Ok(_) => Ok(true),
            Err(StoreChunkError::Put(PutError::DigestMismatch { .. } | PutError::Size { .. })) => Ok(false),
            Err(StoreChunkError::Put(PutError::Full { .. })) => Err(Error::Full),
            Err(StoreChunkError::State(fault)) => Err(fault.into()),
            Err(StoreChunkError::NoStore | StoreChunkError::Put(_)) => Err(Error::NoStore),
        }
    }
}
