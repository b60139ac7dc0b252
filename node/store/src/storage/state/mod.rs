//! The queryable state: the rows built from the log, at exactly one log index. It is a cache of the log, so the node
//! sets aside and rebuilds a state that it cannot trust. This module contains no rules and names no engine.
//!
//! ```text
//! StateStore (this file)         what the rest of the node uses, as Arc<dyn StateStore>
//!   └ EncryptedState (encrypted)   the safety checks: encrypt, split, count, digest, meta row, poison, freeze, install
//!       └ Engine (engine)          raw bytes; `backends` implements it
//! ```

pub(super) mod backends;
pub mod checkpoint;
pub mod row_cipher;
pub mod throttled_scan;

use super::fs::FsError;
use checkpoint::StateOwner;
use plantao_node_types::schema::RowSchema;
use plantao_node_types::view::Row;
use plantao_node_types::{Changes, View};
use plantao_text::{Phrase, text};
use row_cipher::RowCipher;
use std::path::PathBuf;
use std::sync::Arc;

mod checksum;
pub(crate) mod encrypted;
pub mod engine;
pub(crate) mod history_check;
pub(crate) mod instance;
pub mod meta;
mod row_cache;
pub(crate) mod rows;
pub(crate) mod scanner;
#[cfg(test)]
#[allow(clippy::unwrap_used, clippy::print_stdout)]
pub(crate) mod tests;
mod undo_buffer;
mod verification;
mod window_cache;
mod write_buffer;

pub use super::entry_id::EntryId;
pub use instance::{EngineOpener, default_engine_opener};
pub use verification::{NotVerified, RowsVerification, VerificationProgress};

/// Which engine holds the rows. Both pass the same suites and agree by digest (docs/decisions/storage.md).
#[derive(Clone, Copy, PartialEq, Eq, Debug, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum EngineKind {
    /// The default on units.
    Fjall,
    /// The default on the off-site node.
    Sled,
}

/// How to open the state.
#[derive(Clone)]
pub struct StateOptions {
    /// The directory `state/`.
    pub dir: PathBuf,
    /// The cluster, node and incarnation that the state must belong to.
    pub owner: StateOwner,
    /// The configured engine. A directory of the other engine is converted.
    pub engine: EngineKind,
    /// Encrypts rows with the node's storage key.
    pub cipher: Arc<dyn RowCipher>,
    /// Describes the state machine's rows.
    pub schema: &'static RowSchema,
}

/// The longest value of one row, in bytes. A log entry is at most 64 KiB, so the rules stay far below this limit.
pub const ROW_BYTES_MAX: usize = 256 * 1024;
/// Longest encoded membership, in bytes.
pub const MEMBERSHIP_BYTES_MAX: usize = 64 * 1024;

/// The log position and the digests of the rows. It is written atomically with every batch.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct StateMeta {
    /// The last entry whose changes are in the rows; `None` in a state that applied nothing.
    pub applied: Option<EntryId>,
    /// The last applied membership as consensus encodes it, at most [`MEMBERSHIP_BYTES_MAX`]. Empty if none was applied.
    pub membership: Vec<u8>,
    /// Chain digest over applied entries, as the domain computes it.
    pub chain: [u8; 32],
    /// How many domain rows there are.
    pub rows: u64,
    /// Content digest over all rows: see [`crate::storage::state::digest`].
    pub content: [u8; 32],
    /// Last cluster time that an applied entry carried, in milliseconds UTC.
    pub last_time: i64,
}

/// The changes of one group of applied entries.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct StateBatch {
    /// Rows to put and delete. Keys are domain keys ([`super::keyspaces::is_rules_row_key`]), values at most
    /// [`ROW_BYTES_MAX`].
    pub changes: Changes,
    /// The last entry of the group. Its index must be above that of the previous batch.
    pub applied: EntryId,
    /// The new membership when the group holds one.
    pub membership: Option<Vec<u8>>,
    /// Chain digest after the group.
    pub chain: [u8; 32],
    /// Last cluster time of the group, in milliseconds UTC.
    pub last_time: i64,
}

/// Why the state could not be read or written. After an error for which [`Error::is_fatal`] holds, the store returns only
/// `Poisoned`. The node then stops, and the next start verifies or rebuilds the state.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A bug in the caller: entries must be applied once, in order.
    #[error("entry {offered} is not above the applied entry {applied}")]
    OutOfOrder {
        applied: u64,
        /// Index of the batch or snapshot.
        offered: u64,
    },
    /// A bug in the caller: the key is reserved for the store, or is too long.
    #[error("a row key with the first byte {first:#04x} and {length} bytes is not a domain key")]
    Key {
        /// First byte; 0 for an empty key.
        first: u8,
        /// Length in bytes.
        length: usize,
    },
    /// A bug in the caller: a value exceeds [`ROW_BYTES_MAX`], or a membership exceeds [`MEMBERSHIP_BYTES_MAX`].
    #[error("a value of {bytes} bytes is longer than the limit of {limit}")]
    TooLong { bytes: usize, limit: usize },
    /// The engine reported a fault.
    #[error("{}", text!("store-state-engine", operation))]
    Engine {
        /// The failed operation, such as `read`, `write` or `sync`.
        operation: &'static str,
        source: Box<dyn std::error::Error + Send + Sync>,
    },
    /// Another process has the engine's directory open. Nothing was touched.
    #[error("{}", Phrase("store-state-busy"))]
    Busy,
    /// The rows have the layout of an earlier version, and must be rebuilt from the snapshot and the log.
    #[error("{}", Phrase("store-state-earlier-layout"))]
    EarlierLayout,
    /// The engine panicked; the directory is marked, and the next start sets it aside.
    #[error("{}", text!("store-state-panicked", operation))]
    Panicked { operation: &'static str },
    /// A row fails to decrypt, or its parts do not match, so the state cannot be trusted.
    #[error("{}", text!("store-state-damaged", prefix = format!("{prefix:#04x}")))]
    Damaged {
        /// The first byte of the row's key.
        prefix: u8,
    },
    /// An earlier fault made the store unusable until the next start.
    #[error("{}", Phrase("store-state-poisoned"))]
    Poisoned,
    /// The rows are not verified yet, or have failed verification.
    #[error(transparent)]
    Unverified(#[from] NotVerified),
    /// A file beside the engine could not be read or written.
    #[error(transparent)]
    File(#[from] FsError),
    /// The frozen view's undo buffer exceeded its limit while the view was read. The caller may freeze again.
    #[error("the frozen view ended because too much changed while it was read")]
    FreezeOverflow,
    /// The offered rows do not match the count and digest in their meta. Nothing was changed.
    #[error("{}", Phrase("store-state-snapshot-mismatch"))]
    SnapshotMismatch,
}

impl Error {
    /// Whether this error makes the store unusable. The caller must then stop the node.
    pub fn is_fatal(&self) -> bool {
        matches!(
            self,
            Self::Engine { .. } | Self::Panicked { .. } | Self::Damaged { .. } | Self::Poisoned | Self::File(_)
        )
    }
}

/// Reads and writes the rows. `get` and `range` each see one log index, never half a batch; use [`StateStore::read`] for several
/// reads at one index. All calls block on the disk, so never run a long scan on an async worker.
pub trait StateStore: View + Send + Sync {
    /// Writes one group atomically: rows, count, content digest and meta. It is durable only after
    /// [`StateStore::checkpoint`]; the log replays what a crash loses.
    fn apply(&self, batch: StateBatch) -> Result<(), Error>;

    /// Returns the applied log position and the digests of the rows.
    fn meta(&self) -> Arc<StateMeta>;

    /// Returns the schema with which the store was opened.
    fn schema(&self) -> &'static RowSchema;

    /// Whether the rows are verified. Until they are, everything but [`StateStore::meta`] and [`StateStore::last_checkpoint`] is
    /// refused.
    fn verification(&self) -> RowsVerification;

    /// Verifies the history rows that the start skipped. Any call that depends on complete history does so too.
    fn check_history(&self) -> Result<(), Error>;

    fn row_count(&self) -> u64 {
        self.meta().rows
    }

    /// Runs short reads at one index, whose meta is passed with them. Applies wait meanwhile: for anything longer than
    /// a few milliseconds use [`StateStore::freeze`]. The closure must not call the store itself.
    fn read(&self, reader: &mut dyn FnMut(&dyn View, &StateMeta));

    /// Makes everything applied so far durable, then records it in CHECKPOINT. Applies continue meanwhile.
    fn checkpoint(&self) -> Result<Arc<StateMeta>, Error>;

    /// The last durable checkpoint.
    fn last_checkpoint(&self) -> Option<EntryId>;

    /// Returns a view of all rows at the current index. The view does not change while applies continue.
    fn freeze(&self) -> Result<Box<dyn FrozenView>, Error>;

    /// Replaces everything by the rows of a verified snapshot. A crash at any point leaves the old rows or the new.
    /// Refuses (with `OutOfOrder`) a snapshot behind the applied index.
    fn install_snapshot(&self, meta: &StateMeta, rows: &mut dyn RowSource) -> Result<(), Error>;

    /// Copies the rows into a new directory while applies continue, and removes set-aside directories. This destroys overwritten
    /// and deleted values, which an engine keeps for an unknown time. Returns the path of the old directory, which is removed
    /// when its last reader ends.
    ///
    /// # Errors
    /// [`Error::FreezeOverflow`] if too many rows change meanwhile, or `should_continue` returns false. The rows are then unchanged.
    fn rewrite_to_new_directory(&self, should_continue: &dyn Fn() -> bool) -> Result<PathBuf, Error>;

    /// Whether so many rows have changed that the engine needs a [`StateStore::rewrite_to_new_directory`]. It reads file sizes from the disk.
    fn needs_rewrite(&self) -> bool;

    /// `Ok` while the store works; `Poisoned` after a fault, including one in an engine's own threads.
    fn check_health(&self) -> Result<(), Error>;
}

/// A view of all rows at one log index. Another thread reads it once, from start to end, and may take any time.
pub trait FrozenView: Send + Sync {
    /// The index and digests of these rows.
    fn meta(&self) -> &Arc<StateMeta>;

    /// Returns the next rows in key order, until they reach `bytes_max` of keys and values. Empty only at the end.
    ///
    /// # Errors
    /// [`Error::FreezeOverflow`] ends only this view. Any other error stops the store.
    fn next_part(&mut self, bytes_max: usize) -> Result<Vec<Row>, Error>;

    /// Whether concurrent writes will soon overflow the view's undo buffer, so that the reader should stop throttling.
    fn is_undo_buffer_filling(&self) -> bool;

    /// Reports that the view's rows do not match the count or digest in its meta. The store stops, and the next start rebuilds
    /// it.
    fn report_digest_mismatch(&self);
}

/// Supplies rows in key order, in batches of bounded size.
pub trait RowSource {
    /// Returns the next rows, or an empty list at the end.
    fn next_rows(&mut self) -> Result<Vec<Row>, Error>;
}

impl<F: FnMut() -> Result<Vec<Row>, Error>> RowSource for F {
    fn next_rows(&mut self) -> Result<Vec<Row>, Error> {
        self()
    }
}

/// The content digest: the sum, over all rows, of BLAKE3 of `key length u32 LE | key | value`, as four u64 lanes (little endian,
/// wrapping). A sum has no order, so a batch updates it from its changed rows alone, and two engines with the same rows agree
/// whatever their layout. The digest detects lost and corrupt rows. It is no defence against forgery, which the authenticated
/// encryption of each row prevents.
pub mod digest {
    /// The digest of no rows.
    pub const EMPTY: [u8; 32] = [0; 32];

    fn combine_digests(sum: &mut [u8; 32], row: &[u8; 32], operation: fn(u64, u64) -> u64) {
        for (lane, term) in sum.as_chunks_mut().0.iter_mut().zip(row.as_chunks().0) {
            *lane = operation(u64::from_le_bytes(*lane), u64::from_le_bytes(*term)).to_le_bytes();
        }
    }

    /// The digest of one row.
    pub fn row_digest(key: &[u8], value: &[u8]) -> [u8; 32] {
        let length = u32::try_from(key.len()).expect("domain keys are at most KEY_BYTES_MAX long");
        blake3::Hasher::new().update(&length.to_le_bytes()).update(key).update(value).finalize().into()
    }

    /// Adds a row.
    pub fn add_row(sum: &mut [u8; 32], key: &[u8], value: &[u8]) {
        combine_digests(sum, &row_digest(key, value), u64::wrapping_add);
    }

    /// Adds all rows of another sum.
    pub fn merge(sum: &mut [u8; 32], other: &[u8; 32]) {
        combine_digests(sum, other, u64::wrapping_add);
    }

    /// Subtracts a row from the sum.
    pub fn remove_row(sum: &mut [u8; 32], key: &[u8], value: &[u8]) {
        combine_digests(sum, &row_digest(key, value), u64::wrapping_sub);
    }
}
