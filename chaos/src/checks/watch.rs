//! A client that watches all changes of the cluster during the faults. Whatever happens to its connections, it must
//! receive each change exactly once, in log order.

use super::Findings;
use futures_util::StreamExt;
use plantao_client::Cluster;
use plantao_client::services::WatchEvent;
use plantao_proto::public::v1;
use std::pin::pin;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

/// How long the watching client may lag once all faults are healed.
const LAG_MAX: Duration = Duration::from_secs(30);
/// The pause before a watch is retried, and between checks of its progress.
const RETRY_PAUSE: Duration = Duration::from_millis(500);

/// A change, in the form common to watch events and the audit trail.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct WatchedChange {
    pub(crate) index: u64,
    pub(crate) action: String,
    pub(crate) object: Vec<u8>,
    pub(crate) version: u32,
}

/// Whether the workload changes objects of this kind during the faults.
pub(crate) fn is_watched(object_kind: &str) -> bool {
    matches!(object_kind, "appointment" | "record")
}

/// The changes that one watching client has received. Clones share the list.
#[derive(Clone, Debug, Default)]
pub(crate) struct WatchedChanges {
    changes: Arc<Mutex<Vec<WatchedChange>>>,
}

impl WatchedChanges {
    fn with_changes<T>(&self, action: impl FnOnce(&mut Vec<WatchedChange>) -> T) -> T {
        action(&mut self.changes.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Watches for ever. If the watch fails permanently, it restarts from the first index, as a real client must.
    pub(crate) async fn watch_forever(&self, client: &Cluster) {
        loop {
            self.with_changes(Vec::clear);
            let mut events = pin!(client.watch(v1::WatchRequest { from_index: 1, ..Default::default() }));
            while let Some(Ok(event)) = events.next().await {
                let WatchEvent::Change(change) = event else { continue };
                if is_watched(&change.object_kind) {
                    let v1::Change { index, action, object_id, version, .. } = change;
                    self.with_changes(|received| {
                        received.push(WatchedChange { index, action, object: object_id.to_vec(), version })
                    });
                }
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }

    /// Waits until the watch has reached the last change in `expected`, then compares the two lists.
    pub(crate) async fn wait_and_compare(&self, expected: &[WatchedChange], findings: &mut Findings) {
        let last = expected.last().map_or(0, |change| change.index);
        let catch_up = async {
            while self.with_changes(|received| received.last().is_none_or(|change| change.index < last)) {
                tokio::time::sleep(RETRY_PAUSE).await;
            }
        };
        let reached = expected.is_empty() || tokio::time::timeout(LAG_MAX, catch_up).await.is_ok();
        findings.require(reached, "watch", || format!("a screen has not seen the change at {last} {LAG_MAX:?} later"));
        self.with_changes(|received| compare_changes(expected, received, findings));
    }
}

/// Compares the lists in order. Extra changes in `seen` are allowed: they may have come after the audit trail was read.
fn compare_changes(expected: &[WatchedChange], received: &[WatchedChange], findings: &mut Findings) {
    findings.watched += received.len() as u64;
    let first = expected.iter().zip(received).find(|(expected, received)| expected != received);
    findings.require(first.is_none(), "watch", || {
        first.map_or_else(String::new, |(expected, received)| {
            format!("a screen was told {received:?} in the place of {expected:?}")
        })
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_duplicate_or_reordered_change_is_detected() {
        let change = |index: u64| WatchedChange { index, action: "create".to_owned(), object: vec![1], version: 1 };
        let all = [1, 2, 3].map(change);
        let found = |received: &[u64]| {
            let mut findings = Findings::default();
            compare_changes(&all, &received.iter().copied().map(change).collect::<Vec<_>>(), &mut findings);
            findings.count
        };
        assert_eq!((found(&[1, 2, 3]), found(&[1, 2, 3, 4])), (0, 0));
        for wrong in [[1, 3, 4].as_slice(), &[1, 1, 2, 3], &[2, 1, 3]] {
            assert_eq!(found(wrong), 1, "{wrong:?}");
        }
    }
}
