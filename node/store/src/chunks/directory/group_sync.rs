//! Lets concurrent writers share one directory sync.
//!
//! ```text
//! A: rename, ticket 1 ─► syncs ─────────────────► done 1
//! B:    rename, ticket 2 ─► waits ··············· syncs for B and C ─────► done 3
//! C:       rename, ticket 3 ─► waits ············ waits ─────────────────► done 3
//! ```
//! A sync serves only the callers that asked before it began, because it may miss a rename that happens while it runs.

use parking_lot::{Condvar, Mutex};
use std::io;

#[derive(Default)]
pub(super) struct GroupSync {
    state: Mutex<SyncState>,
    sync_finished: Condvar,
}

#[derive(Default)]
struct SyncState {
    last_ticket: u64,
    synced_ticket: u64,
    is_running: bool,
    has_failed: bool,
}

/// Why a rename may not be durable. A retry does not help, because the kernel may have dropped the pages.
#[derive(Debug)]
pub(crate) enum SyncFailure {
    /// The sync of this caller failed.
    OwnSync(io::Error),
    /// Another caller's sync failed, during this call or earlier.
    OtherSync,
}

impl GroupSync {
    /// Returns when a run of `sync` that began after this call has succeeded.
    pub(crate) fn join_or_start_sync(&self, sync: impl Fn() -> io::Result<()>) -> Result<(), SyncFailure> {
        let mut state = self.state.lock();
        state.last_ticket += 1;
        let ticket = state.last_ticket;
        loop {
            if state.has_failed {
                return Err(SyncFailure::OtherSync);
            }
            if state.synced_ticket >= ticket {
                return Ok(());
            }
            if state.is_running {
                self.sync_finished.wait(&mut state);
                continue;
            }
            state.is_running = true;
            let last_served = state.last_ticket;
            drop(state);
            let result = sync();
            state = self.state.lock();
            state.is_running = false;
            match result {
                Ok(()) => state.synced_ticket = last_served,
                Err(_) => state.has_failed = true,
            }
            self.sync_finished.notify_all();
            result.map_err(SyncFailure::OwnSync)?;
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::sync::atomic::{AtomicU32, Ordering};
    use std::sync::mpsc;

    /// The first sync blocks until seven more callers wait. Those seven then share one or two syncs.
    #[test]
    fn callers_that_arrive_during_a_sync_share_the_next_sync() {
        let group = GroupSync::default();
        let runs = AtomicU32::new(0);
        let (begun, first_runs) = mpsc::channel();
        let (release, held) = mpsc::channel::<()>();
        let held = Mutex::new(held);
        std::thread::scope(|scope| {
            let (group, runs, held) = (&group, &runs, &held);
            scope.spawn(move || {
                let sync = || {
                    runs.fetch_add(1, Ordering::SeqCst);
                    begun.send(()).unwrap();
                    held.lock().recv().unwrap();
                    Ok(())
                };
                group.join_or_start_sync(sync).unwrap();
            });
            first_runs.recv().unwrap();
            for _ in 0..7 {
                scope.spawn(move || {
                    let sync = || {
                        runs.fetch_add(1, Ordering::SeqCst);
                        Ok(())
                    };
                    group.join_or_start_sync(sync).unwrap();
                });
            }
            while group.state.lock().last_ticket < 8 {
                std::thread::yield_now();
            }
            release.send(()).unwrap();
        });
        assert_eq!(runs.load(Ordering::SeqCst), 2);
    }

    #[test]
    fn after_a_failed_sync_every_caller_gets_an_error() {
        let group = GroupSync::default();
        let failing = group.join_or_start_sync(|| Err(io::Error::other("no disk")));
        assert!(matches!(failing, Err(SyncFailure::OwnSync(_))));
        assert!(matches!(group.join_or_start_sync(|| Ok(())), Err(SyncFailure::OtherSync)));
    }
}
