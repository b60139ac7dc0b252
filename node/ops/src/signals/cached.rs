//! A cache for one value that is expensive to compute, with the value's age.

use plantao_node_base::work;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

type Timestamped<T> = Option<(Instant, Arc<T>)>;

/// Clones share the value.
pub(crate) struct Cached<T> {
    last: Arc<Mutex<Timestamped<T>>>,
    /// Held by the one refresh that runs, so a hung disk blocks one thread however many callers there are.
    refreshing: Arc<tokio::sync::Mutex<()>>,
}

impl<T: Send + Sync + 'static> Cached<T> {
    /// Returns the last value with its age, and never waits.
    pub(crate) fn last(&self) -> Option<(Duration, Arc<T>)> {
        let last = self.last.lock().unwrap_or_else(PoisonError::into_inner);
        last.as_ref().map(|(at, value)| (at.elapsed(), Arc::clone(value)))
    }

    /// Runs `make` if the value is older than `age_max`. It runs to its end even if the caller stops waiting.
    pub(crate) async fn refresh(&self, age_max: Duration, make: impl Future<Output = Option<T>> + Send + 'static) {
        let refreshing = Arc::clone(&self.refreshing).lock_owned().await;
        if self.last().is_some_and(|(age, _)| age <= age_max) {
            return;
        }
        let last = Arc::clone(&self.last);
        let making = work::spawn(async move {
            if let Some(value) = make.await {
                *last.lock().unwrap_or_else(PoisonError::into_inner) = Some((Instant::now(), Arc::new(value)));
            }
            drop(refreshing);
        });
        // After a panic the last value stays, and its age shows that.
        let _ = making.await;
    }
}

impl<T> Default for Cached<T> {
    fn default() -> Self {
        Self { last: Arc::default(), refreshing: Arc::default() }
    }
}

impl<T> Clone for Cached<T> {
    fn clone(&self) -> Self {
        Self { last: Arc::clone(&self.last), refreshing: Arc::clone(&self.refreshing) }
    }
}
