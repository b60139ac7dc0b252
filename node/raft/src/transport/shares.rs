//! A quota for each caller, so that no single one takes all of a limited resource.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

/// Counts the connections, handshakes, tunnels or watches of each key, up to `max`.
pub struct Shares<K: Ord> {
    counts: Mutex<BTreeMap<K, usize>>,
    max: usize,
}

/// One unit of a key's quota. Dropping it releases the unit.
pub struct Share<K: Ord> {
    shares: Arc<Shares<K>>,
    key: K,
}

impl<K: Ord + Copy> Shares<K> {
    pub fn new(max: usize) -> Arc<Self> {
        Arc::new(Self { counts: Mutex::new(BTreeMap::new()), max })
    }

    pub fn take(shares: &Arc<Self>, key: K) -> Option<Share<K>> {
        let mut counts = shares.counts.lock().unwrap_or_else(PoisonError::into_inner);
        let count = counts.get(&key).copied().unwrap_or(0);
        if count >= shares.max {
            return None;
        }
        counts.insert(key, count + 1);
        Some(Share { shares: Arc::clone(shares), key })
    }
}

impl<K: Ord> Drop for Share<K> {
    fn drop(&mut self) {
        let mut counts = self.shares.counts.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(count) = counts.get_mut(&self.key) {
            *count -= 1;
            if *count == 0 {
                counts.remove(&self.key);
            }
        }
    }
}
