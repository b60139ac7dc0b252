//! Chunk directories for tests: real files, a clock that the test sets.
#![allow(clippy::unwrap_used)]

use super::directory::{ChunkDirectory, ChunkDirectoryOptions};
use plantao_node_base::clock::{ScriptedClock, SharedClock};
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_types::ChunkId;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// 2033-05-18 is later than any file time in a test, so no check time is capped at the clock's time.
pub(super) const NOW: i64 = 2_000_000_000_000;

pub(super) fn open_at(home: &Path, clock: SharedClock) -> ChunkDirectory {
    let options = ChunkDirectoryOptions { path: home.join("chunks"), reserve_bytes: 0 };
    ChunkDirectory::open(options, clock, Arc::new(SystemEntropy)).unwrap()
}

pub(super) fn open(home: &Path) -> ChunkDirectory {
    open_at(home, Arc::new(ScriptedClock::new(NOW)))
}

/// Computes a chunk's path independently of the code under test.
pub(super) fn chunk_path(home: &Path, id: &ChunkId) -> PathBuf {
    let name = id.to_string();
    home.join("chunks").join(&name[..2]).join(name)
}

/// The names in a directory, sorted.
pub(super) fn file_names(path: &Path) -> Vec<String> {
    let entries = std::fs::read_dir(path).unwrap();
    let mut names: Vec<String> = entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    names
}
