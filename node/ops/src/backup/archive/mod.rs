//! The archive holds snapshots and every log entry of the last 30 days, so that a restore can rebuild any second of
//! them. `plantao_net::archive` defines the names, lists and heads of the files. This module defines their content
//! (docs/decisions/storage.md).
//!
//! ```text
//! write   log, rows ─► patient_keys: taken out ─► content ─► series: encrypted, listed, signed
//!         archiver decides when to write, and retention how long the files stay
//! read    places ─► sources: verified, decrypted ─► replay: snapshot + rules::apply ─► key_files: put back ─► erasures
//! ```

mod archiver;
mod content;
mod erasures;
mod error;
mod key_files;
mod lineage;
mod mark;
mod patient_keys;
mod peers;
pub mod replay;
mod retention;
mod sender;
mod series;
mod settings;
mod sources;
mod writer;

pub use archiver::{ArchiveState, ArchiveStatus, Archiver, ArchiverDependencies, ArchiverOptions};
pub use erasures::ErasureLists;
pub use error::{ReadError, RecoveryKeyLabel};
pub use lineage::tag_of_restore;
pub use peers::ArchivePeers;
pub use replay::{ReplayResult, create_scratch_store, replay};
pub use sender::{ArchiveSender, PeerArchiveService, chunks_of_image, chunks_of_upload};
pub use settings::ArchiveSettings;
pub use sources::{ArchiveSecret, ArchiveSources, LostFilePolicy};
