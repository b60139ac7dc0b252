//! A short-lived cache of each person's menu counts, because each open page requests them every two seconds.

use crate::session::staff_request::StaffRequest;
use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

const LIFETIME: Duration = Duration::from_secs(5);

/// Cached values by the person's id.
#[derive(Default)]
pub(crate) struct PerPersonCache<T> {
    values: Mutex<HashMap<String, (Instant, T)>>,
}

impl<T: Copy> PerPersonCache<T> {
    pub(crate) fn get(&self, req: &StaffRequest) -> Option<T> {
        self.lock_unexpired().get(&req.id()).map(|(_, value)| *value)
    }

    pub(crate) fn insert(&self, req: &StaffRequest, value: T) -> T {
        self.lock_unexpired().insert(req.id(), (Instant::now(), value));
        value
    }

    /// Clears the cache after a change, so that the next page reads from the node.
    pub(crate) fn clear(&self) {
        self.lock_unexpired().clear();
    }

    fn lock_unexpired(&self) -> MutexGuard<'_, HashMap<String, (Instant, T)>> {
        let mut values = self.values.lock().unwrap_or_else(PoisonError::into_inner);
        values.retain(|_, (since, _)| since.elapsed() < LIFETIME);
        values
    }
}
