//! Opens a copy of the archive and reports its losses, for `verify`, `restore`, `extract` and drills.

pub(crate) mod arguments;
pub(crate) mod erasures;
pub(crate) mod losses;
pub(crate) mod restic;
mod timelines;

use anyhow::Result;
use plantao_node_rules::ChunkId;

/// A callback that returns whether the sources have a chunk. It may also store the chunk.
pub(crate) type ChunkVisitor<'a> = &'a mut dyn FnMut(ChunkId) -> Result<bool>;

/// The result of checking all chunks. Each loss is also recorded in the `ArchiveSources`.
#[derive(Default)]
pub(crate) struct ChunkScan {
    /// The total size of the images.
    pub(crate) bytes: u64,
    /// Chunks that no source has, and whose loss no operator has accepted before.
    pub(crate) lost_chunks: Vec<ChunkId>,
    /// The number of images and backup files whose loss an operator accepted earlier.
    pub(crate) given_up: u64,
    /// The number of backup files that had not reached two sites. Their absence must not block the restore of the clinic's
    /// charts.
    pub(crate) unfinished: u64,
}
