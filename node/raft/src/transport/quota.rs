//! A quota for each caller, so that no single one takes all of a limited resource.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use crate::locked::Locked as _;

/// Counts the connections, handshakes, tunnels or watches of each key, up to `max`.
pub struct Quotas<K: Ord> {
    counts: Mutex<BTreeMap<K, usize>>,
    max: usize,
}

/// One unit of a key's quota. Dropping it releases the unit.
pub struct QuotaPermit<K: Ord> {
    quotas: Arc<Quotas<K>>,
    key: K,
}

impl<K: Ord + Copy> Quotas<K> {
    pub fn new(max: usize) -> Arc<Self> {
        Arc::new(Self { counts: Mutex::new(BTreeMap::new()), max })
    }

    pub fn try_acquire(quotas: &Arc<Self>, key: K) -> Option<QuotaPermit<K>> {
        let mut counts = quotas.counts.locked();
        let count = counts.get(&key).copied().unwrap_or(0);
        if count >= quotas.max {
            return None;
        }
        counts.insert(key, count + 1);
        Some(QuotaPermit { quotas: Arc::clone(quotas), key })
    }
}

impl<K: Ord> Drop for QuotaPermit<K> {
    fn drop(&mut self) {
        let mut counts = self.quotas.counts.locked();
        if let Some(count) = counts.get_mut(&self.key) {
            *count -= 1;
            if *count == 0 {
                counts.remove(&self.key);
            }
        }
    }
}
