//! A FUSE file system that models one node's disk: unsynced changes can be lost, and calls can fail, stall or fake success.
//! docs/testing.md explains the design. This module knows no nodes and does not schedule faults.
//!
//! ```text
//! plantaod ── calls ──► mount.rs ──► Disk: faults.rs, then store.rs (names) ─► content.rs (bytes)
//! harness ─── lines ──► control.rs ►        │ synced
//!                                           ▼
//!                                   objects, plain files: what a power cut leaves
//! ```

pub(crate) mod command_line;
mod content;
mod control;
mod faults;
mod mount;
mod store;

#[cfg(test)]
mod tests;

use faults::{CallKind, DiskCallBehavior, DiskFaults};
use rustix::io::Errno;
use std::path::{Path, PathBuf};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use store::FileTree;

/// The unsynced changes that survive a power cut.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum UnsyncedSurvivalPolicy {
    /// No unsynced change survives.
    Nothing,
    /// Each file keeps a prefix of its changes, and the next change is torn. A prefix of all directory changes survives.
    Prefix,
    /// Each file keeps random overwritten sectors and a prefix of the appended data, possibly followed by zeros. Each directory
    /// keeps a prefix of its changes.
    Any,
    /// Like `Any`, but random appended sectors survive too, as on file systems that extend a file before writing its data.
    Holes,
}

/// Counts the unsynced changes that a power cut lost, kept or tore.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct PowerCutReport {
    /// The writes and length changes that were lost; the next field counts those that were kept.
    pub(crate) lost: u64,
    pub(crate) kept: u64,
    /// The writes that were kept in part.
    pub(crate) torn: u64,
    /// The creations, renames and removals that were lost; the next field counts those that were kept.
    pub(crate) names_lost: u64,
    pub(crate) names_kept: u64,
}

/// One simulated disk: its files and its active faults.
#[derive(Debug)]
pub(crate) struct Disk {
    state: Mutex<DiskState>,
    /// Notified when the faults change, so that stalled calls can resume.
    faults_changed: Condvar,
    backing_dir: PathBuf,
}

#[derive(Debug)]
struct DiskState {
    tree: FileTree,
    faults: DiskFaults,
}

impl Disk {
    /// Creates an empty disk backed by the directory `backing_dir`, which must exist and be empty.
    pub(crate) fn new(backing_dir: &Path, seed: u64) -> Self {
        let state = DiskState { tree: FileTree::new(backing_dir.to_owned(), seed), faults: DiskFaults::default() };
        Self { state: Mutex::new(state), faults_changed: Condvar::new(), backing_dir: backing_dir.to_owned() }
    }

    fn state(&self) -> MutexGuard<'_, DiskState> {
        // Poisoning is ignored: a panic ends the disk's process, so nobody sees a half-done change.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Applies the active faults to a call: delays it, fails it, or returns the locked state and the call's effect.
    fn apply_faults(&self, call: CallKind, size: u64) -> Result<(MutexGuard<'_, DiskState>, DiskCallBehavior), Errno> {
        let mut state = self.state();
        if let Some(most) = state.faults.begin_stall(call) {
            let deadline = Instant::now() + most;
            let epoch = state.faults.heal_count();
            // A stall ends when the disk is healed or when its time is up.
            while state.faults.heal_count() == epoch {
                let Some(left) = deadline.checked_duration_since(Instant::now()).filter(|left| !left.is_zero()) else {
                    break;
                };
                let waited = self.faults_changed.wait_timeout(state, left);
                (state, _) = waited.unwrap_or_else(PoisonError::into_inner);
            }
        }
        if let Some((least, most)) = state.faults.latency_range_ms(call) {
            let delay = state.tree.draw_delay_ms(least, most);
            drop(state);
            std::thread::sleep(Duration::from_millis(delay));
            state = self.state();
        }
        let effect = state.faults.decide_and_count_fault(call, size)?;
        Ok((state, effect))
    }

    /// Reads from an open file.
    fn read(&self, handle: u64, offset: u64, count: u64) -> Result<Vec<u8>, Errno> {
        let (mut state, effect) = self.apply_faults(CallKind::Read, 0)?;
        let mut bytes = state.tree.read(handle, offset, count)?;
        if effect == DiskCallBehavior::CorruptRead {
            state.tree.corrupt_buffer(&mut bytes);
        }
        Ok(bytes)
    }

    fn write(&self, handle: u64, offset: u64, bytes: &[u8]) -> Result<(), Errno> {
        let (mut state, _) = self.apply_faults(CallKind::Write, bytes.len() as u64)?;
        state.tree.write(handle, offset, bytes)
    }

    fn sync(&self, handle: u64) -> Result<(), Errno> {
        match self.apply_faults(CallKind::Sync, 0) {
            Ok((_, DiskCallBehavior::FakeSync)) => Ok(()),
            Ok((mut state, _)) => state.tree.sync(handle),
            Err(error) => {
                // As in real operating systems, a failed sync drops the unsynced changes, and the next sync reports success.
                self.state().tree.abandon_unsynced(handle);
                Err(error)
            }
        }
    }

    fn sync_directory(&self, directory: u64) -> Result<(), Errno> {
        let (mut state, effect) = self.apply_faults(CallKind::Sync, 0)?;
        if effect != DiskCallBehavior::FakeSync {
            state.tree.sync_directory(directory);
        }
        Ok(())
    }

    /// Runs a call that changes metadata: names, lengths or permissions.
    fn change_metadata<T>(&self, change: impl FnOnce(&mut FileTree) -> Result<T, Errno>) -> Result<T, Errno> {
        let (mut state, _) = self.apply_faults(CallKind::ChangeMetadata, 0)?;
        change(&mut state.tree)
    }

    /// Runs a call that only reads metadata.
    fn read_metadata<T>(&self, read: impl FnOnce(&mut FileTree) -> Result<T, Errno>) -> Result<T, Errno> {
        let (mut state, _) = self.apply_faults(CallKind::ReadMetadata, 0)?;
        read(&mut state.tree)
    }

    /// Closes a file. This never stalls or fails, because the kernel itself closes files.
    fn close(&self, handle: u64) {
        self.state().tree.close(handle);
    }

    /// Changes the faults, and wakes stalled calls so that they check again.
    fn with_faults<T>(&self, change: impl FnOnce(&mut DiskFaults) -> T) -> T {
        let result = change(&mut self.state().faults);
        self.faults_changed.notify_all();
        result
    }
}

impl Disk {
    /// Returns the disk's files, once nothing uses the disk.
    fn into_file_tree(self) -> FileTree {
        self.state.into_inner().unwrap_or_else(PoisonError::into_inner).tree
    }
}
