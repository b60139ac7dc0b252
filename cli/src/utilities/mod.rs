//! Commands that change no data of a clinic: contexts, manuals, runbooks, shell completion and benchmarks.

pub(crate) mod bench;
pub(crate) mod completion;
pub(crate) mod context;
pub(crate) mod explain;
pub(crate) mod man;
pub(crate) mod runbook;
pub(crate) mod version;
