//! This node's storage: the Raft log and vote, the state built from the log, and snapshots.

pub mod directory_lock;
mod entry_id;
mod fields;
pub mod fs;
pub mod keyspaces;
pub mod log;
pub mod metadata;
pub mod open_state;
mod settings;
pub mod snapshot;
pub mod state;
#[doc(hidden)]
pub mod testing;
pub mod threads;
pub mod two_slot_file;
pub mod wal;

pub use settings::{StorageSettings, UpgradeSettings};
pub use state::backends::layered_engine::disk_usage_bytes;
