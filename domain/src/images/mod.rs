//! Clinical images and documents: their bytes never enter the log (docs/decisions/storage.md). Here are the rules of what does:
//! intents, manifests, receipts, commits, and the tombstones without which no chunk is deleted. No byte of an image and
//! no placing of copies is here: nodes cut, seal, move and choose; this module decides what counts.
//!
//! A document is stored as an image is, so "image" means both wherever only the bytes matter. `shelf` has the differences.
//!
//! ```text
//! OpenUpload ─► PutManifestPart ─► PutReceipts ─► CommitUpload ─► the image is there      RePlace, PutReceipts go on
//!     │  RenewIntent, RePlace                        └─ each part durable on two sites, by stores that are current
//!     └► AbandonUpload | ExpireIntents ─► DropPart ─► tombstones ─► FinishGc of each store ─► forgotten
//! ```
//! Why a chunk that a committed image names is never deleted: a tombstone needs a chunk that no part names; a part that
//! names a chunk ends its tombstone in the same entry; and a receipt counts for a part only if its node had applied
//! each tombstone that these chunks ever had *before* it verified the bytes (`gc_epoch`), after which it does not
//! unlink them under that tombstone.

mod backup;
mod commit;
mod consent;
mod erasure;
mod gc;
mod limits;
mod manifest;
mod placement;
mod receipts;
mod rights;
pub(crate) mod rows;
mod shelf;
mod status;
mod upload;
mod waiting;
mod withdrawal;

pub(crate) use backup::store_backup;
pub(crate) use commit::CommitUpload;
pub(crate) use erasure::{discard_upload, erase_file, erase_upload};
pub(crate) use gc::{DropPart, FinishGc, PutTombstones};
pub(crate) use placement::RePlace;
pub(crate) use receipts::PutReceipts;
pub(crate) use rights::{document_scope, scope, unit_document_scope};
pub(crate) use upload::{AbandonUpload, ExpireIntents, OpenUpload, PutManifestPart, RenewIntent};

pub use backup::BackupUpload;
pub use consent::{needs_consent, read_block};
pub use gc::{ChunkEpoch, gc_epoch, may_unlink};
pub use limits::*;
pub use manifest::*;
pub use receipts::Receipt;
pub use rights::{is_limited_to_terms, opens_term};
pub use shelf::{KIND_OF_TERM, Shelf};
pub use status::{Copies, Holder, Holders, ImageStatus};
pub use upload::NewImage;
pub use withdrawal::{RESTORABLE_MS, Reinstate, Withdraw};
