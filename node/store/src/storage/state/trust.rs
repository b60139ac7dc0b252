//! Tracks whether the rows are verified. An engine can open without an error although rows are missing, so the node
//! reads all rows at each start. With many rows that takes seconds. Meanwhile the node can vote and accept entries, but
//! must not apply any.
//!
//! ```text
//! opened ─► Pending: what the rows are at is known, and nobody reads or writes them ─► all rows read ─┬► Given
//!                                                                                                      └► Refused: set aside
//! ```

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};
use tokio::sync::watch;

/// The rows differ from those that were written, or the start was abandoned. The node applies nothing to them.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("the rows of the state were not verified")]
pub struct Untrusted;

/// How far the verification of a state is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Verifying {
    /// Rows that were read.
    pub read: u64,
    /// Rows that there are.
    pub rows: u64,
    /// Since it began.
    pub elapsed: Duration,
}

impl Verifying {
    /// Of a hundred.
    pub fn percent(&self) -> u64 {
        (u128::from(self.read) * 100 / u128::from(self.rows.max(1))).min(100) as u64
    }

    /// About how long it still takes, if it goes on as it did; `None` before that can be said.
    pub fn left(&self) -> Option<Duration> {
        let left = self.rows.saturating_sub(self.read);
        (self.read > 0).then(|| self.elapsed.mul_f64(left as f64 / self.read as f64))
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Verdict {
    Pending,
    Given,
    Refused,
}

#[derive(Debug)]
struct Shared {
    rows: u64,
    read: AtomicU64,
    began: Instant,
    /// As `verdict` says; each read of a row asks it.
    is_given: AtomicBool,
    verdict: watch::Sender<Verdict>,
}

/// The verification state of a store's rows. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Trust(Arc<Shared>);

impl Trust {
    fn new(rows: u64, verdict: Verdict) -> Self {
        let is_given = AtomicBool::new(verdict == Verdict::Given);
        let verdict = watch::Sender::new(verdict);
        Self(Arc::new(Shared { rows, read: AtomicU64::new(0), began: Instant::now(), is_given, verdict }))
    }

    /// Of rows that were verified, or written by this process.
    pub fn given() -> Self {
        Self::new(0, Verdict::Given)
    }

    /// Of so many rows that are read now.
    pub(crate) fn pending(rows: u64) -> Self {
        Self::new(rows, Verdict::Pending)
    }

    /// So many more were read.
    pub(crate) fn note_read(&self, rows: u64) {
        self.0.read.fetch_add(rows, Ordering::Relaxed);
    }

    /// All rows are read once more.
    pub(crate) fn note_second_reading(&self) {
        self.0.read.store(0, Ordering::Relaxed);
    }

    /// Whether the rows may be read and written.
    pub fn is_given(&self) -> bool {
        self.0.is_given.load(Ordering::Acquire)
    }

    pub(crate) fn give(&self) {
        self.0.is_given.store(true, Ordering::Release);
        self.0.verdict.send_replace(Verdict::Given);
    }

    pub(crate) fn refuse(&self) {
        self.0.verdict.send_replace(Verdict::Refused);
    }

    /// How far the verification is; `None` once it has ended.
    pub fn verifying(&self) -> Option<Verifying> {
        let Shared { rows, read, began, verdict, .. } = &*self.0;
        (*verdict.borrow() == Verdict::Pending).then(|| Verifying {
            read: read.load(Ordering::Relaxed).min(*rows),
            rows: *rows,
            elapsed: began.elapsed(),
        })
    }

    /// Waits until the rows are verified. Cancel safe.
    ///
    /// # Errors
    /// They never will be.
    pub async fn wait(&self) -> Result<(), Untrusted> {
        let mut verdict = self.0.verdict.subscribe();
        match verdict.wait_for(|verdict| *verdict != Verdict::Pending).await.map(|verdict| *verdict) {
            Ok(Verdict::Given) => Ok(()),
            Ok(Verdict::Refused | Verdict::Pending) | Err(_) => Err(Untrusted),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn it_says_how_far_it_is_and_how_long_it_still_takes() {
        let verifying = Verifying { read: 0, rows: 1_000, elapsed: Duration::from_secs(3) };
        assert_eq!((verifying.percent(), verifying.left()), (0, None));
        let verifying = Verifying { read: 250, ..verifying };
        assert_eq!((verifying.percent(), verifying.left()), (25, Some(Duration::from_secs(9))));
        let none = Verifying { read: 0, rows: 0, elapsed: Duration::ZERO };
        assert_eq!((none.percent(), none.left()), (0, None));
    }

    #[tokio::test]
    async fn whoever_waits_is_told_once_it_is_known() {
        Trust::given().wait().await.unwrap();
        for good in [true, false] {
            let trust = Trust::pending(7);
            let waiting = tokio::spawn({
                let trust = trust.clone();
                async move { trust.wait().await }
            });
            trust.note_read(3);
            assert_eq!(trust.verifying().map(|verifying| (verifying.read, verifying.rows)), Some((3, 7)));
            if good {
                trust.give()
            } else {
                trust.refuse()
            }
            assert_eq!(waiting.await.unwrap(), if good { Ok(()) } else { Err(Untrusted) });
            assert_eq!(trust.verifying(), None);
        }
    }
}
