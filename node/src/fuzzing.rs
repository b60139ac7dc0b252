//! Each format that only this crate reads, as one function of bytes: what is understood of them is written again, and what
//! is refused gives `None`. The fuzz targets hold these to what the formats promise (docs/testing.md); no
//! other code calls them, and nothing here decides anything.

use plantao_domain::audit::ReadNote;
use plantao_domain::view::Row;
use plantao_node_raft::consensus;
use plantao_node_services::api;
use plantao_node_store::chunks::{checks, layout};
use plantao_node_store::crypto::JournalSeal;
use plantao_node_store::journal;
use plantao_node_store::storage::state::{EntryId, meta};
use plantao_node_store::storage::{
    self, checkpoint, double, identity as identities, recovery, snapshot, wal, watermark as watermarks,
};

pub use plantao_node_store::storage::snapshot::SnapshotId;

/// The file `identity`.
pub fn identity(bytes: &[u8]) -> Option<Vec<u8>> {
    identities::reencode(bytes)
}

/// The file `recovery` or `superseded`.
pub fn mark(bytes: &[u8]) -> Option<Vec<u8>> {
    recovery::reencode(bytes)
}

/// The file `watermark`: its two slots.
pub fn watermark(file: &[u8]) -> [Option<Vec<u8>>; 2] {
    watermarks::reencode(file)
}

/// The file `starts`: its two slots.
pub fn starts(file: &[u8]) -> [Option<Vec<u8>>; 2] {
    double::reencode::<storage::starts::Record>(file)
}

/// The file `peers`: its two slots.
pub fn peers(file: &[u8]) -> [Option<Vec<u8>>; 2] {
    double::reencode::<consensus::peer_memory::Record>(file)
}

/// One slot of the file `CHECKPOINT`.
pub fn checkpoint(slot: &[u8]) -> Option<Vec<u8>> {
    checkpoint::reencode(slot)
}

/// The meta row, beside its membership.
pub fn meta_row(bytes: &[u8], membership: &[u8]) -> Option<Vec<u8>> {
    meta::reencode(bytes, membership)
}

/// What begins `bytes` in the log, read as where the log ends, as a vote and as a run of entries.
pub fn log_values(bytes: &[u8]) -> [Option<Vec<u8>>; 3] {
    wal::reencode(bytes)
}

/// A sealed run of one entry as the log has it.
pub fn log_run(sealed: &[u8]) -> Vec<u8> {
    wal::run(sealed)
}

/// Parts of a snapshot up to the first that is refused, and whether the end was among them.
pub fn snapshot_parts(id: &SnapshotId, parts: &[&[u8]]) -> (Vec<Vec<u8>>, bool) {
    snapshot::reencode(id, parts)
}

/// A snapshot of these rows.
pub fn snapshot_of(rows: &[Row], applied: EntryId) -> (SnapshotId, Vec<Vec<u8>>) {
    snapshot::parts_of(rows, applied)
}

/// The notes at the beginning of a segment of the journal of reads, and how many bytes they are.
pub fn journal_segment(bytes: &[u8], first: u64, seal: JournalSeal) -> (Vec<ReadNote>, usize) {
    journal::segment::reencode(bytes, first, seal)
}

/// A note as a segment has it.
pub fn journal_entry(note: &ReadNote, seal: &JournalSeal) -> Vec<u8> {
    journal::segment::framed(note, seal)
}

/// The file `incarnation` of a chunk directory.
pub fn chunk_incarnation(bytes: &[u8]) -> Option<Vec<u8>> {
    layout::reencode(bytes)
}

/// The file of a partition's checks.
pub fn chunk_checks(partition: u8, bytes: &[u8]) -> Option<Vec<u8>> {
    checks::reencode(partition, bytes)
}

/// A peer's call to append and its call for a vote.
pub fn peer_calls(bytes: &[u8]) -> [Option<Vec<u8>>; 2] {
    consensus::convert::reencode(bytes)
}

/// What a person typed in a public request of this kind, 0 to 11, and the documents that came with it.
pub fn typed(kind: u8, bytes: &[u8]) -> Option<(Vec<String>, Vec<Vec<u8>>)> {
    api::convert::typed(kind, bytes)
}

/// A CPF, a telephone number and a day as they are kept.
pub fn normal(text: &str) -> [Option<String>; 3] {
    api::convert::normal(text)
}

/// The token of a page: nothing, or a place.
pub fn page_token(bytes: &[u8]) -> Option<Option<bytes::Bytes>> {
    api::convert::token(bytes)
}
