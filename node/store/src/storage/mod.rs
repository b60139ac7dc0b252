//! This node's storage: the Raft log and vote, the state built from the log, and snapshots.

pub mod checkpoint;
pub mod double;
pub mod fs;
pub mod hold;
pub mod identity;
pub mod keyspaces;
pub mod level;
pub mod lock;
pub mod log;
pub mod rebuild;
pub mod recovery;
pub mod row_seal;
pub mod scan;
pub mod seal;
mod settings;
pub mod snapshot;
pub mod starts;
pub mod state;
mod state_fjall;
mod state_layered;
mod state_sled;
pub mod threads;
pub mod throttled_scan;
pub mod wal;
pub mod watermark;

pub use settings::{StorageSettings, UpgradeSettings};
pub use state_layered::bytes_below;
