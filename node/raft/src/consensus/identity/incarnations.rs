//! Detects that the cluster continued without this node after a quorum recovery. The node learns of a newer incarnation from
//! peers that refuse it or that call it. The application then marks the directory and ends the process
//! (docs/decisions/replication.md).
//!
//! ```text
//! start ─► `announcement`: Hello to every known member ─► one refuses for a newer incarnation: no Raft, no services
//! later ─► Hello of every second; every call that comes in
//! ```
//! The first check runs before Raft starts, because two old members could otherwise elect each other before they ask the third.
//! Old members that cannot reach the recovered cluster do not learn of it.

use std::sync::Arc;

use tokio::sync::watch;
use tonic::Status;
use tonic::metadata::MetadataValue;

/// The gRPC metadata key under which a refusal carries the refusing node's incarnation.
const INCARNATION_METADATA_KEY: &str = "plantao-incarnation";

/// The newest incarnation that this node has heard of. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct NewestIncarnation {
    sender: Arc<watch::Sender<u32>>,
}

impl NewestIncarnation {
    /// Records a peer's incarnation. The peer's certificate and header must show that it belongs to this cluster.
    pub fn record_incarnation(&self, incarnation: u32) {
        self.sender.send_if_modified(|known| {
            let is_newer = incarnation > *known;
            *known = incarnation.max(*known);
            is_newer
        });
    }

    /// Records the incarnation in a peer's refusal, if the refusal carries one.
    pub fn record_from_refusal(&self, refusal: &Status) {
        if let Some(incarnation) = incarnation_in_refusal(refusal) {
            self.record_incarnation(incarnation);
        }
    }

    /// Watches the newest incarnation. The value is 0 until a peer reports one.
    pub fn watch(&self) -> watch::Receiver<u32> {
        self.sender.subscribe()
    }
}

/// Adds the refusing node's incarnation to a refusal.
pub fn attach_incarnation(refusal: &mut Status, incarnation: u32) {
    refusal.metadata_mut().insert(INCARNATION_METADATA_KEY, MetadataValue::from(incarnation));
}

pub(crate) fn incarnation_in_refusal(refusal: &Status) -> Option<u32> {
    refusal.metadata().get(INCARNATION_METADATA_KEY)?.to_str().ok()?.parse().ok()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn refusal_carries_its_incarnation_and_the_newest_is_kept() {
        let heard = NewestIncarnation::default();
        let mut refusal = Status::failed_precondition("older");
        heard.record_from_refusal(&refusal);
        assert_eq!(*heard.watch().borrow(), 0);
        attach_incarnation(&mut refusal, 3);
        heard.record_from_refusal(&refusal);
        heard.record_incarnation(2);
        assert_eq!(*heard.watch().borrow(), 3);
        refusal.metadata_mut().insert(INCARNATION_METADATA_KEY, MetadataValue::from_static("-4"));
        assert_eq!(incarnation_in_refusal(&refusal), None);
    }
}
