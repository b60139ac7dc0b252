//! Clinical images and documents. Their bytes never enter the log (docs/decisions/storage.md). This module has the rules for the
//! metadata that does: intents, manifests, receipts, commits, and the tombstones without which no chunk is deleted. Nodes split,
//! encrypt, transfer and place the chunks; this module only decides which copies count.
//!
//! Documents are stored like images, so "image" means both wherever only the bytes matter. `category` has the differences.
//!
//! ```text
//! OpenUpload ─► PutManifestPart ─► PutReceipts ─► CommitUpload ─► the image is there      RePlace, PutReceipts go on
//!     │  RenewIntent, RePlace                        └─ each part durable on two sites, by stores that are current
//!     └► AbandonUpload | ExpireIntents ─► DropPart ─► tombstones ─► FinishGc of each store ─► forgotten
//! ```
//! A chunk that a committed image references is never deleted, for three reasons. Only an unreferenced chunk gets a tombstone. A
//! part that references a chunk removes its tombstone in the same log entry. And a receipt counts only if its node had applied
//! every tombstone of these chunks *before* it verified the bytes (`gc_epoch`), after which the node never unlinks them under
//! those tombstones.

mod category;
mod commit;
mod consent;
mod erasure;
mod forecast;
mod gc;
mod limits;
mod manifest;
mod placement;
mod receipts;
mod restic_file;
mod rights;
pub(crate) mod rows;
mod status;
mod upload;
mod withdrawal;

pub(crate) use erasure::{discard_upload, erase_file};
pub(crate) use restic_file::store_restic_file;
pub(crate) use rights::{document_scope, scope, unit_document_scope};
pub(crate) use upload::erase_upload;

pub use category::{CONSENT_FORM_KIND, FileCategory};
pub use commit::CommitUpload;
pub use consent::{file_read_rejection, import_needs_consent};
pub use gc::{ChunkWithTombstoneEpoch, DropPart, FinishGc, PutTombstones, gc_epoch, may_unlink_chunk};
pub use limits::*;
pub use manifest::*;
pub use placement::RePlace;
pub use receipts::{PutReceipts, Receipt};
pub use restic_file::ResticFileUpload;
pub use rights::{is_limited_to_consent_forms, may_read_consent_form};
pub use status::{ChunkHolder, ChunkHolders, CopyCounts, ImageStatus};
pub use upload::{AbandonUpload, ExpireIntents, NewImage, OpenUpload, PutManifestPart, RenewIntent};
pub use withdrawal::{RESTORABLE_MS, ReinstateFile, WithdrawFile};
