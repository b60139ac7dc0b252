//! Entry points for the fuzz targets (docs/testing.md), one for each format that only this crate reads. Each function decodes the
//! bytes and encodes them again, or returns `None` if they are rejected. No other code calls these functions, and they contain no
//! logic of their own.

use plantao_node_clinic::journal;
use plantao_node_raft::consensus;
use plantao_node_rules::base::view::Row;
use plantao_node_rules::clinic::audit::ReadNote;
use plantao_node_store::chunks::directory::{check_times, layout};
use plantao_node_store::crypto::JournalCipher;
use plantao_node_store::storage;
use plantao_node_store::storage::metadata::{identity as identities, recovery_markers};
use plantao_node_store::storage::state::{EntryId, checkpoint, meta};
use plantao_node_store::storage::wal::watermark as watermarks;
use plantao_node_store::storage::{snapshot, two_slot_file, wal};

pub use plantao_node_store::storage::snapshot::SnapshotId;

/// Round-trips the node's identity file.
pub fn round_trip_identity(bytes: &[u8]) -> Option<Vec<u8>> {
    identities::reencode_identity_file(bytes)
}

/// Round-trips the file `recovery` or `superseded`.
pub fn round_trip_marker(bytes: &[u8]) -> Option<Vec<u8>> {
    recovery_markers::reencode_marker(bytes)
}

/// Round-trips both slots of the node's watermark file.
pub fn round_trip_watermark(file: &[u8]) -> [Option<Vec<u8>>; 2] {
    watermarks::reencode_watermark(file)
}

/// Round-trips both slots of the node's starts file.
pub fn round_trip_starts_file(file: &[u8]) -> [Option<Vec<u8>>; 2] {
    two_slot_file::reencode_slots::<storage::metadata::starts::StartsRecord>(file)
}

/// Round-trips both slots of the node's peers file.
pub fn round_trip_peers(file: &[u8]) -> [Option<Vec<u8>>; 2] {
    two_slot_file::reencode_slots::<consensus::peer_memory::PeersRecord>(file)
}

/// Round-trips one slot of the file `CHECKPOINT`.
pub fn round_trip_checkpoint(slot: &[u8]) -> Option<Vec<u8>> {
    checkpoint::reencode_checkpoint_slot(slot)
}

/// Round-trips the meta row together with its membership.
pub fn round_trip_meta_row(bytes: &[u8], membership: &[u8]) -> Option<Vec<u8>> {
    meta::reencode_meta(bytes, membership)
}

/// Decodes the start of `bytes` in three ways: as the log's end position, as a vote, and as a run of entries.
pub fn round_trip_log_values(bytes: &[u8]) -> [Option<Vec<u8>>; 3] {
    wal::reencode_log_values(bytes)
}

/// Encodes one encrypted entry as a run in the log's format.
pub fn encode_log_run(sealed: &[u8]) -> Vec<u8> {
    wal::encode_run(sealed)
}

/// Decodes a snapshot's parts up to the first rejected one, and also returns whether the last part was among them.
pub fn decode_snapshot_parts(id: &SnapshotId, parts: &[&[u8]]) -> (Vec<Vec<u8>>, bool) {
    snapshot::reencode_parts(id, parts)
}

/// Encodes these rows as a snapshot.
pub fn encode_snapshot(rows: &[Row], applied: EntryId) -> (SnapshotId, Vec<Vec<u8>>) {
    snapshot::encode_snapshot_parts(rows, applied)
}

/// Decodes the notes at the start of a segment of the journal of reads, and returns them with their length in bytes.
pub fn decode_journal_segment(bytes: &[u8], first: u64, seal: JournalCipher) -> (Vec<ReadNote>, usize) {
    journal::segment::decode_for_fuzzing(bytes, first, seal)
}

/// Encodes a note as it is stored in a journal segment.
pub fn encode_journal_entry(note: &ReadNote, seal: &JournalCipher) -> Vec<u8> {
    journal::segment::encode_record(note, seal)
}

/// Round-trips the file `incarnation` of a chunk directory.
pub fn round_trip_chunk_incarnation(bytes: &[u8]) -> Option<Vec<u8>> {
    layout::reencode_incarnation(bytes)
}

/// Round-trips the file of a partition's checks.
pub fn round_trip_chunk_checks(partition: u8, bytes: &[u8]) -> Option<Vec<u8>> {
    check_times::reencode_check_times(partition, bytes)
}

/// Round-trips the bytes as a peer's append request and as its vote request.
pub fn round_trip_peer_requests(bytes: &[u8]) -> [Option<Vec<u8>>; 2] {
    consensus::convert::reencode_for_fuzzing(bytes)
}

/// Decodes a public request of this kind, 0 to 11, and returns its typed texts and its documents.
pub fn parse_request_texts(kind: u8, bytes: &[u8]) -> Option<(Vec<String>, Vec<Vec<u8>>)> {
    plantao_node_clinic::fuzzing::parse_request_texts(kind, bytes)
}

/// Normalises `text` as a CPF, as a telephone number and as a day.
pub fn normalize_cpf_phone_date(text: &str) -> [Option<String>; 3] {
    plantao_node_clinic::fuzzing::parse_cpf_phone_and_date(text)
}

/// Decodes a pagination token. The inner `None` means the first page.
pub fn decode_page_token(bytes: &[u8]) -> Option<Option<bytes::Bytes>> {
    plantao_node_clinic::fuzzing::round_trip_page_token(bytes)
}
