//! The wall clock. Components take it as a constructor argument, so that tests and simulations can supply their own.

use plantao_net::time::unix_ms;
use plantao_node_types::ClusterTime;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::SystemTime;

/// The wall clock of this node, in milliseconds UTC. It may jump; nothing that must be ordered relies on it.
pub trait Clock: Send + Sync + 'static {
    /// Returns the current time, clamped to the years 1900 to 9999.
    fn now(&self) -> ClusterTime;
}

pub type SharedClock = Arc<dyn Clock>;

/// The operating system's clock.
#[derive(Debug, Default, Clone, Copy)]
pub struct SystemClock;

impl Clock for SystemClock {
    fn now(&self) -> ClusterTime {
        ClusterTime::saturating_from_millis(unix_ms(SystemTime::now()))
    }
}

/// A clock that a test sets.
#[derive(Debug, Default)]
pub struct ScriptedClock {
    unix_ms: AtomicI64,
}

impl ScriptedClock {
    pub fn new(millis: i64) -> Self {
        Self { unix_ms: AtomicI64::new(millis) }
    }

    /// Sets the time, which may jump forwards or backwards.
    pub fn set(&self, millis: i64) {
        self.unix_ms.store(millis, Ordering::SeqCst);
    }
}

impl Clock for ScriptedClock {
    fn now(&self) -> ClusterTime {
        ClusterTime::saturating_from_millis(self.unix_ms.load(Ordering::SeqCst))
    }
}
