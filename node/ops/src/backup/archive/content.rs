//! The CBOR structures inside archive files. Their field indexes are part of the file format (docs/formats.md).

use minicbor::bytes::ByteVec;
use minicbor::{Decode, Encode};
use plantao_node_rules::base::view::Row;

/// A file is closed at this size, which its last row or entry may exceed. It takes about 20 s over a link of 1 Mbit/s.
pub(super) const FILE_CONTENT_BYTES: usize = 2 << 20;

/// Count and content digest of all rows at the last index of a file.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub(super) struct RowTotals {
    #[n(0)]
    pub(super) rows: u64,
    #[cbor(n(1), with = "minicbor::bytes")]
    pub(super) content: [u8; 32],
}

/// One file of a snapshot or of a key set.
#[derive(Encode, Decode)]
pub(super) struct RowsFile {
    #[n(0)]
    rows: Vec<(ByteVec, ByteVec)>,
    /// Set only in the last file of a snapshot.
    #[n(1)]
    pub(super) end: Option<SnapshotEnd>,
}

impl RowsFile {
    pub(super) fn new(rows: Vec<Row>, end: Option<SnapshotEnd>) -> Self {
        Self { rows: rows.into_iter().map(|(key, value)| (key.into(), value.into())).collect(), end }
    }

    pub(super) fn into_rows(self) -> Vec<Row> {
        self.rows.into_iter().map(|(key, value)| (key.into(), value.into())).collect()
    }
}

#[derive(Clone, Copy, Encode, Decode)]
pub(super) struct SnapshotEnd {
    #[n(0)]
    pub(super) term: u64,
    /// Totals of the rows as the snapshot stores them, with placeholders for patients' keys.
    #[n(1)]
    pub(super) totals: RowTotals,
}

/// Consecutive log entries, starting at the first index in the file's name.
#[derive(Encode, Decode)]
pub(super) struct LogFile {
    #[n(0)]
    pub(super) entries: Vec<ArchivedEntry>,
    /// Totals of the node's own rows, with the real patients' keys. The node knows them for the last file of each run.
    #[n(1)]
    pub(super) totals: Option<RowTotals>,
}

#[derive(Encode, Decode)]
pub(super) struct ArchivedEntry {
    #[n(0)]
    pub(super) term: u64,
    /// Empty for Raft's own entries, which change no row.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub(super) envelope: Vec<u8>,
}
