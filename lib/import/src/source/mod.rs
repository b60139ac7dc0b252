//! The notes that the cluster keeps about a source's earlier exports, so that an import can detect a faulty export.

pub(crate) mod history;
mod shortfalls;
