//! Handles the output of `plantaod extract`, which carries more than items and may come from another timeline of this cluster.

pub(crate) mod carried;
pub(crate) mod lines;
mod removed;
