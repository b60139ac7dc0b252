//! Tracks whether the rows are verified. An engine can open without an error although rows are missing, so the node
//! reads all rows at each start. With many rows that takes seconds. Meanwhile the node can vote and accept entries, but
//! must not apply any.
//!
//! ```text
//! opened ─► Pending: the meta is readable, but nobody may read or write any row data ─► all rows read ─┬► Verified
//!                                                                                                      └► Failed: set aside
//! ```

use plantao_text::Phrase;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};
use tokio::sync::watch;

/// The rows differ from those that were written, or the start was abandoned. The node applies nothing to them.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{}", Phrase("store-state-unverified"))]
pub struct NotVerified;

/// The progress of a state's verification.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct VerificationProgress {
    /// The number of rows read so far.
    pub rows_read: u64,
    /// The total number of rows.
    pub rows: u64,
    pub elapsed: Duration,
}

impl VerificationProgress {
    pub fn percent(&self) -> u64 {
        (u128::from(self.rows_read) * 100 / u128::from(self.rows.max(1))).min(100) as u64
    }

    /// Estimates the remaining time from the rate so far. `None` until a row has been read.
    pub fn remaining(&self) -> Option<Duration> {
        let remaining = self.rows.saturating_sub(self.rows_read);
        (self.rows_read > 0).then(|| self.elapsed.mul_f64(remaining as f64 / self.rows_read as f64))
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum VerificationState {
    Pending,
    Verified,
    Failed,
}

#[derive(Debug)]
struct SharedVerification {
    rows: u64,
    rows_read: AtomicU64,
    started_at: Instant,
    /// Mirrors `state` in an atomic, because every read of a row checks it.
    is_verified: AtomicBool,
    state: watch::Sender<VerificationState>,
}

/// The verification state of a store's rows. Cheap to clone.
#[derive(Clone, Debug)]
pub struct RowsVerification {
    shared: Arc<SharedVerification>,
}

impl RowsVerification {
    fn new(rows: u64, state: VerificationState) -> Self {
        let is_verified = AtomicBool::new(state == VerificationState::Verified);
        let state = watch::Sender::new(state);
        let shared =
            SharedVerification { rows, rows_read: AtomicU64::new(0), started_at: Instant::now(), is_verified, state };
        Self { shared: Arc::new(shared) }
    }

    /// Returns the state for rows that were verified, or written by this process.
    pub fn verified() -> Self {
        Self::new(0, VerificationState::Verified)
    }

    /// Returns the state for `rows` rows that still have to be verified.
    pub(crate) fn pending(rows: u64) -> Self {
        Self::new(rows, VerificationState::Pending)
    }

    /// Adds `rows` to the progress.
    pub(crate) fn add_rows_read(&self, rows: u64) {
        self.shared.rows_read.fetch_add(rows, Ordering::Relaxed);
    }

    /// Resets the progress, because all rows are read a second time.
    pub(crate) fn reset_progress(&self) {
        self.shared.rows_read.store(0, Ordering::Relaxed);
    }

    /// Whether the rows may be read and written.
    pub fn is_verified(&self) -> bool {
        self.shared.is_verified.load(Ordering::Acquire)
    }

    pub(crate) fn mark_verified(&self) {
        self.shared.is_verified.store(true, Ordering::Release);
        self.shared.state.send_replace(VerificationState::Verified);
    }

    pub(crate) fn mark_failed(&self) {
        self.shared.state.send_replace(VerificationState::Failed);
    }

    /// Returns the progress of the verification, or `None` once it has ended.
    pub fn progress(&self) -> Option<VerificationProgress> {
        let SharedVerification { rows, rows_read, started_at, state, .. } = &*self.shared;
        (*state.borrow() == VerificationState::Pending).then(|| VerificationProgress {
            rows_read: rows_read.load(Ordering::Relaxed).min(*rows),
            rows: *rows,
            elapsed: started_at.elapsed(),
        })
    }

    /// Waits until the rows are verified. Cancel safe.
    ///
    /// # Errors
    /// The verification failed.
    pub async fn wait_until_verified(&self) -> Result<(), NotVerified> {
        let mut state = self.shared.state.subscribe();
        match state.wait_for(|state| *state != VerificationState::Pending).await.map(|state| *state) {
            Ok(VerificationState::Verified) => Ok(()),
            Ok(VerificationState::Failed | VerificationState::Pending) | Err(_) => Err(NotVerified),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn progress_reports_percentage_and_remaining_time() {
        let progress = VerificationProgress { rows_read: 0, rows: 1_000, elapsed: Duration::from_secs(3) };
        assert_eq!((progress.percent(), progress.remaining()), (0, None));
        let progress = VerificationProgress { rows_read: 250, ..progress };
        assert_eq!((progress.percent(), progress.remaining()), (25, Some(Duration::from_secs(9))));
        let none = VerificationProgress { rows_read: 0, rows: 0, elapsed: Duration::ZERO };
        assert_eq!((none.percent(), none.remaining()), (0, None));
    }

    #[tokio::test]
    async fn waiters_receive_the_result_of_the_verification() {
        RowsVerification::verified().wait_until_verified().await.unwrap();
        for good in [true, false] {
            let verification = RowsVerification::pending(7);
            let waiting = tokio::spawn({
                let verification = verification.clone();
                async move { verification.wait_until_verified().await }
            });
            verification.add_rows_read(3);
            assert_eq!(verification.progress().map(|progress| (progress.rows_read, progress.rows)), Some((3, 7)));
            if good {
                verification.mark_verified()
            } else {
                verification.mark_failed()
            }
            assert_eq!(waiting.await.unwrap(), if good { Ok(()) } else { Err(NotVerified) });
            assert_eq!(verification.progress(), None);
        }
    }
}
