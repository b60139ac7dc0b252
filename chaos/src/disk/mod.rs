//! A FUSE file system that models one node's disk: unsynced changes can be lost, and calls can fail, stall or fake success.
//! docs/testing.md explains the design. This module knows no nodes and does not schedule faults.
//!
//! ```text
//! plantaod ── calls ──► mount.rs ──► Disk: faults.rs, then store.rs (names) ─► content.rs (bytes)
//! harness ─── lines ──► steer.rs ──►        │ synced
//!                                           ▼
//!                                   objects, plain files: what a power cut leaves
//! ```

mod content;
mod faults;
mod mount;
pub(crate) mod program;
mod steer;
mod store;

#[cfg(test)]
mod tests;

use faults::{Call, Faults, Verdict};
use rustix::io::Errno;
use std::path::{Path, PathBuf};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use store::Store;

/// The unsynced changes that survive a power cut.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum SurvivalPolicy {
    /// No unsynced change survives.
    Nothing,
    /// Each file keeps a prefix of its changes, and the next change is torn. A prefix of all directory changes survives.
    First,
    /// Each file keeps random overwritten sectors and a prefix of the appended data, possibly followed by zeros. Each directory
    /// keeps a prefix of its changes.
    Any,
    /// Like `Any`, but random appended sectors survive too, as on file systems that extend a file before writing its data.
    Holes,
}

/// What a power cut did to unsynced changes.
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
    state: Mutex<State>,
    /// Notified when the faults change, so that stalled calls can resume.
    healed: Condvar,
    objects: PathBuf,
}

#[derive(Debug)]
struct State {
    store: Store,
    faults: Faults,
}

impl Disk {
    /// Creates an empty disk backed by the directory `objects`, which must exist and be empty.
    pub(crate) fn new(objects: &Path, seed: u64) -> Self {
        let state = State { store: Store::new(objects.to_owned(), seed), faults: Faults::default() };
        Self { state: Mutex::new(state), healed: Condvar::new(), objects: objects.to_owned() }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        // Poisoning is ignored: a panic ends the disk's process, so nobody sees a half-done change.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Applies the active faults to a call: delays it, fails it, or returns the locked state and a verdict.
    fn admit(&self, call: Call, size: u64) -> Result<(MutexGuard<'_, State>, Verdict), Errno> {
        let mut state = self.state();
        if let Some(most) = state.faults.stall(call) {
            let until = Instant::now() + most;
            let epoch = state.faults.epoch();
            // A stall ends when the disk is healed or when its time is up.
            while state.faults.epoch() == epoch {
                let Some(left) = until.checked_duration_since(Instant::now()).filter(|left| !left.is_zero()) else {
                    break;
                };
                let waited = self.healed.wait_timeout(state, left);
                state = waited.unwrap_or_else(PoisonError::into_inner).0;
            }
        }
        if let Some((least, most)) = state.faults.latency(call) {
            let delay = state.store.delay_ms(least, most);
            drop(state);
            std::thread::sleep(Duration::from_millis(delay));
            state = self.state();
        }
        let verdict = state.faults.judge(call, size)?;
        Ok((state, verdict))
    }

    /// Reads from an open file.
    fn read(&self, handle: u64, at: u64, count: u64) -> Result<Vec<u8>, Errno> {
        let (mut state, verdict) = self.admit(Call::Read, 0)?;
        let mut bytes = state.store.read(handle, at, count)?;
        if verdict == Verdict::Spoil {
            state.store.spoil(&mut bytes);
        }
        Ok(bytes)
    }

    fn write(&self, handle: u64, at: u64, bytes: &[u8]) -> Result<(), Errno> {
        let (mut state, _) = self.admit(Call::Write, bytes.len() as u64)?;
        state.store.write(handle, at, bytes)
    }

    fn sync(&self, handle: u64) -> Result<(), Errno> {
        match self.admit(Call::Sync, 0) {
            Ok((_, Verdict::Lie)) => Ok(()),
            Ok((mut state, _)) => state.store.sync(handle),
            Err(error) => {
                // As in real operating systems, a failed sync drops the unsynced changes, and the next sync reports success.
                self.state().store.give_up(handle);
                Err(error)
            }
        }
    }

    fn sync_directory(&self, directory: u64) -> Result<(), Errno> {
        let (mut state, verdict) = self.admit(Call::Sync, 0)?;
        if verdict != Verdict::Lie {
            state.store.sync_directory(directory);
        }
        Ok(())
    }

    /// Runs a call that changes metadata: names, lengths or permissions.
    fn change<T>(&self, change: impl FnOnce(&mut Store) -> Result<T, Errno>) -> Result<T, Errno> {
        let (mut state, _) = self.admit(Call::Name, 0)?;
        change(&mut state.store)
    }

    /// Runs a call that only reads metadata.
    fn look<T>(&self, look: impl FnOnce(&mut Store) -> Result<T, Errno>) -> Result<T, Errno> {
        let (mut state, _) = self.admit(Call::Look, 0)?;
        look(&mut state.store)
    }

    /// Never stalls or fails, because the kernel itself closes files.
    fn close(&self, handle: u64) {
        self.state().store.close(handle);
    }

    /// Changes the faults, and wakes stalled calls so that they check again.
    fn set<T>(&self, change: impl FnOnce(&mut Faults) -> T) -> T {
        let told = change(&mut self.state().faults);
        self.healed.notify_all();
        told
    }
}

impl Disk {
    /// Returns the disk's files, once nothing uses the disk.
    fn into_store(self) -> Store {
        self.state.into_inner().unwrap_or_else(PoisonError::into_inner).store
    }
}
