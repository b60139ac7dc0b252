//! Reads this node's audit digests from its rows, for the comparison in `digest_comparison`.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use crate::locked::Locked as _;
use crate::machine::StateMachine;
use plantao_node_base::work::blocking;
use plantao_node_store::storage::state::StateStore;
use plantao_node_types::planted::{Bug, planted};
use tokio::sync::Semaphore;
use tokio::time::timeout;

/// A Hello waits this long for the rows. A longer wait would make a slow disk look like a cut link.
const READ_TIME_MAX: Duration = Duration::from_millis(200);
/// Number of cached digests. The cache spares an idle cluster from reading rows.
const DIGESTS_KEPT: usize = 64;

pub(super) struct LocalDigests {
    machine: &'static dyn StateMachine,
    /// Weak, because a node that has stopped must release its files while handles of it still exist.
    rows: Weak<dyn StateStore>,
    /// Allows one read at a time, so that a hanging disk blocks only one thread.
    read_permit: Arc<Semaphore>,
    digests: Mutex<BTreeMap<u64, [u8; 32]>>,
}

impl LocalDigests {
    pub(crate) fn new(machine: &'static dyn StateMachine, rows: &Arc<dyn StateStore>) -> Self {
        let read_permit = Arc::new(Semaphore::new(1));
        Self { machine, rows: Arc::downgrade(rows), read_permit, digests: Mutex::default() }
    }

    /// The last applied index, which is also the last index with a digest.
    pub(super) fn applied_index(&self) -> u64 {
        self.rows.upgrade().and_then(|rows| rows.meta().applied).map_or(0, |entry| entry.index)
    }

    /// Whether this node's digest at the applied `index` equals `digest`. `None` as for [`Self::digest`].
    pub(super) async fn matches_digest(&self, index: u64, digest: &[u8]) -> Option<bool> {
        Some(self.digest(index).await? == digest || planted(Bug::ChainNotCompared))
    }

    /// The digest at an applied index. `None` while the rows are not verified, or if the read times out.
    pub(super) async fn digest(&self, index: u64) -> Option<[u8; 32]> {
        let read = async {
            let permit = Arc::clone(&self.read_permit).acquire_owned().await.ok()?;
            let rows = self.rows.upgrade().filter(|rows| rows.verification().is_verified())?;
            let machine = self.machine;
            let read_with_permit = move || {
                let _permit = permit;
                machine.digest_at(&*rows, index)
            };
            blocking(read_with_permit).await.ok()?
        };
        let cached = self.digests.locked().get(&index).copied();
        if cached.is_some() {
            return cached;
        }
        let digest = timeout(READ_TIME_MAX, read).await.ok()??;
        let mut digests = self.digests.locked();
        if digests.len() == DIGESTS_KEPT {
            digests.pop_first();
        }
        digests.insert(index, digest);
        Some(digest)
    }
}
