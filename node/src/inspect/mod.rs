//! Examines a stopped node or an archive without changing it: `plantaod inspect`, `verify` and `log-copies`.

mod archive;
pub mod directory;
pub mod log_copies;
