//! Remembers in memory which chunks of open uploads this node has received. Another node uses these notes to resume an
//! upload whose node is gone. The notes are only hints: the resuming node verifies each chunk, and the client resends
//! what is missing.

use plantao_node_rules::{ChunkId, UploadId};
use std::collections::{BTreeMap, VecDeque};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// Limit on remembered uploads: twice a node's limit on sessions. The oldest upload is evicted first.
const UPLOADS_MAX: usize = 256;
/// Chunks of the largest image.
pub const NOTES_MAX: usize = 2_048;

/// One chunk of an upload.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct UploadChunkNote {
    /// Number of the chunk, from 0.
    pub sequence: u32,
    pub chunk: ChunkId,
    pub stored_bytes: u32,
}

#[derive(Default)]
pub struct NotesByUpload {
    uploads: BTreeMap<UploadId, BTreeMap<u32, (ChunkId, u32)>>,
    order: VecDeque<UploadId>,
}

/// The notes of one node: at most [`UPLOADS_MAX`] times [`NOTES_MAX`], about 20 MiB if all were of the largest size.
#[derive(Default)]
pub struct UploadNotes {
    notes: Mutex<NotesByUpload>,
}

impl UploadNotes {
    fn lock(&self) -> MutexGuard<'_, NotesByUpload> {
        self.notes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records that this node has a chunk of an upload. A later note with the same sequence number replaces it.
    pub fn record_chunk(&self, upload: UploadId, note: UploadChunkNote) {
        if usize::try_from(note.sequence).map_or(true, |sequence| sequence >= NOTES_MAX) {
            return;
        }
        let mut inner = self.lock();
        if !inner.uploads.contains_key(&upload) {
            if inner.order.len() >= UPLOADS_MAX
                && let Some(oldest) = inner.order.pop_front()
            {
                inner.uploads.remove(&oldest);
            }
            inner.order.push_back(upload);
        }
        inner.uploads.entry(upload).or_default().insert(note.sequence, (note.chunk, note.stored_bytes));
    }

    /// Returns the notes of an upload, in sequence order.
    pub fn chunks_of(&self, upload: UploadId) -> Vec<UploadChunkNote> {
        let inner = self.lock();
        let notes = inner.uploads.get(&upload).into_iter().flatten();
        notes.map(|(&sequence, &(chunk, stored_bytes))| UploadChunkNote { sequence, chunk, stored_bytes }).collect()
    }

    /// Drops the notes of an upload that has ended.
    pub fn remove_upload(&self, upload: UploadId) {
        let mut inner = self.lock();
        if inner.uploads.remove(&upload).is_some() {
            inner.order.retain(|other| *other != upload);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn upload(n: u16) -> UploadId {
        let mut bytes = [1; 16];
        bytes[..2].copy_from_slice(&n.to_be_bytes());
        UploadId::from_bytes(bytes)
    }

    fn note(sequence: u32, byte: u8) -> UploadChunkNote {
        UploadChunkNote { sequence, chunk: ChunkId::from_bytes([byte; 32]), stored_bytes: 107 }
    }

    #[test]
    fn chunk_notes_are_sorted_by_sequence_and_limited_in_number() {
        let notes = UploadNotes::default();
        for sequence in [2, 0, 2, 1] {
            notes.record_chunk(upload(1), note(sequence, 7));
        }
        notes.record_chunk(upload(1), note(1, 8));
        // No image has this many chunks, so the note is ignored.
        notes.record_chunk(upload(1), note(2_048, 7));
        assert_eq!(notes.chunks_of(upload(1)), [note(0, 7), note(1, 8), note(2, 7)]);
        for n in 2..=256 {
            notes.record_chunk(upload(n), note(0, 1));
        }
        assert_eq!(notes.chunks_of(upload(1)).len(), 3);
        notes.record_chunk(upload(257), note(0, 1));
        assert!(notes.chunks_of(upload(1)).is_empty() && !notes.chunks_of(upload(2)).is_empty(), "the first goes");
        notes.remove_upload(upload(3));
        notes.record_chunk(upload(258), note(0, 1));
        assert!(!notes.chunks_of(upload(2)).is_empty() && notes.chunks_of(upload(3)).is_empty());
    }
}
