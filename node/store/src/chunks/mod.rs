//! The bytes of images on this node: receiving them, storing them as encrypted chunks, detecting bit rot, and deciding where
//! copies go and in which order they travel.
//!
//! ```text
//! upload ─► ingest (cut, hash, type) ─► chunk_cipher (crypto) ─► store ─► receipt ─► (the log, through the caller)
//!                  thumbnail ──────────────────┘                   ▲ scrub, challenge
//!           placement ─► which nodes           bandwidth ─► when
//! ```
//! This folder never names a patient, decrypts a chunk, calls another node or proposes to the log. Its callers do that.
//! The replicated state says what a node *should* hold; this folder knows what it *does* hold.
//!
//! # Why any two operations may overlap
//!
//! *put*: an upload stores a chunk. *repair*: the node stores a chunk from another holder. *get*: a read or a transfer. *scrub*:
//! a check, or the answer to a challenge. *quarantine*: the node moves a bad copy aside. *remove*: the node deletes the file.
//! *receipt*: an issued receipt is on its way into the log. *tombstone*: a replicated mark that says "nothing refers to this
//! chunk since epoch e".
//!
//! | | put | repair | get | scrub | quarantine | remove | receipt | tombstone |
//! |---|---|---|---|---|---|---|---|---|
//! | **put** | a | | | | | | | |
//! | **repair** | a | a | | | | | | |
//! | **get** | b | b | c | | | | | |
//! | **scrub** | b | b | c | c | | | | |
//! | **quarantine** | d | d | e | e | e | | | |
//! | **remove** | f | f | g | g | e | h | | |
//! | **receipt** | a | a | c | c | i | f | a | |
//! | **tombstone** | j | k | l | l | l | m | n | o |
//!
//! - a: each put writes its own temporary file, and equal ids mean equal bytes, so the renames may come in either order. Each
//!   receipt waits for a directory sync that began after its own rename; concurrent puts share that sync. A second receipt for
//!   the same copy is still true.
//! - b: a file gets the chunk's name only when it is complete and synced, so a reader sees the whole chunk or nothing. A reader
//!   that finds nothing looks again under the chunk's lock, and only then reports the chunk missing and corrects the index.
//! - c: readers share only the file, and each verifies the bytes that it reads.
//! - d: quarantine reads the file again under the chunk's lock, so it never moves a good copy that was just put. A put looks for
//!   a copy under the same lock, and its rename replaces any bad file.
//! - e: under the lock, the second operation finds no file. An open file stays readable after its name is gone.
//! - f: `remove` runs its re-check under the lock, and a put records under the same lock that it is about to issue a receipt. If
//!   the put comes first, the re-check sees a recent put ([`ChunkRemovalInputs::time_since_receipt`]) and refuses. If the removal comes first, the
//!   put finds nothing and writes the chunk again. A receipt from before a restart counts as issued at the start.
//! - g: the reader either has the file open and gets its bytes, or finds no file. Nothing needed the chunk any more (m).
//! - h: removals hold the lock, and the second one reports that there was no copy.
//! - i: a receipt says "durable when issued", not "good forever". A quarantined chunk is missing. The next comparison with the
//!   replicated state detects that, and repair fetches the chunk. The three copies protect against bit rot; receipts do not.
//! - j: a put of a tombstoned chunk proceeds, and its receipt carries the epoch that the node knows, so apply can cancel the
//!   tombstone. Apply refuses a receipt with an older epoch than the tombstone's, and the upload then puts the chunk again.
//! - k: repair never fetches a tombstoned chunk, because nothing refers to it. A fetch in progress completes, and the chunk is
//!   removed after the deletion delay.
//! - l: a tombstone is a row; it touches no file.
//! - m: a tombstone ends in a removal. The re-check requires that the deletion delay has passed, and that there is no reference,
//!   no open intent of that patient and no receipt since. A node that is cut off applies no tombstone and removes nothing.
//! - n: apply orders the two. A receipt after the tombstone cancels it; an earlier receipt (smaller epoch) does not count.
//! - o: the later epoch wins; apply decides.
//!
//! Recreating a lost directory ([`ChunkDirectory::reopen`]) waits for puts in progress and assigns a new incarnation, so that no
//! receipt of the old directory counts for the new one.

pub mod bandwidth;
pub mod challenge;
pub mod content_type;
pub mod directory;
pub mod disk_identity;
mod error;
pub mod ingest;
pub mod placement;
pub mod scrub;
pub mod set_digest;
mod settings;
pub mod store;
#[cfg(test)]
mod testing;
pub mod thumbnail;

pub use content_type::ContentType;
pub use directory::index::{ChunkTotals, StoredChunk};
pub use directory::layout::DirectoryScanReport;
pub use directory::syscalls::FileObserver;
pub use directory::{
    ChunkDirectory, ChunkDirectoryOptions, ChunkRemovalInputs, DirectoryStats, PutReceipt, RemovalOutcome,
};
pub use error::{ChunkFault, GetError, OpenStoreError, PutError, RemoveError};
pub use set_digest::{ChunkSetDigest, PARTITIONS, partition_of};
pub use settings::{ChunkSettings, LinkSettings};
pub use store::ChunkStore;
