//! Counts the files that rely on leaving nodes. A count reads a row for each file of the cluster, so the leader does it here,
//! separately from the task that changes the membership.
//!
//! If only one site stays, no second copy could heal the first, so its node reads each such file again. A node that has
//! not answered since it began to leave is removed without waiting, unless it has the only copy of a file.

use super::safety_checks::{Departure, FilesOnLeavingNodes, RemovalUrgency, responding_members};
use plantao_node_clinic::images::maintenance::ChunkMaintenance;
use plantao_node_clinic::pipeline::{Error, Requests};
use plantao_node_rules::layout::ReleaseMember;
use plantao_node_rules::{NodeId, UploadId, layout};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tracing::warn;

/// The minimum pause between two counts. After a long count, the leader pauses for as long as the count took.
const PAUSE: Duration = Duration::from_millis(300);
/// The verification of copies is interrupted after this time, to show the progress.
const VERIFY_TIME_MAX: Duration = Duration::from_secs(5);
/// A leaving node counts as lost only after this much silence. A shorter silence may be a restart or a busy link.
const LOST_AFTER: Duration = Duration::from_secs(5);

/// The latest file count for each leaving node. Cheap to clone.
#[derive(Clone)]
pub(super) struct Departures {
    requests: Requests,
    pub(super) chunk_maintenance: ChunkMaintenance,
    counts: Arc<Mutex<BTreeMap<NodeId, Departure>>>,
}

impl Departures {
    pub(super) fn new(requests: Requests, chunk_maintenance: ChunkMaintenance) -> Self {
        Self { requests, chunk_maintenance, counts: Arc::default() }
    }

    pub(super) fn departure_of(&self, node: NodeId) -> Option<Departure> {
        self.counts().get(&node).copied()
    }

    /// Runs for as long as the node does. `silence` returns for how long this leader has not heard from a node.
    pub(super) async fn run(&self, silence: impl Fn(u64) -> Duration) {
        let mut verified = BTreeSet::new();
        loop {
            let started_at = Instant::now();
            let counted = self.count_reliant_files(&silence, &mut verified).await;
            let counted = counted.inspect_err(|error| warn!(%error, "the files of leaving nodes cannot be counted"));
            *self.counts() = counted.unwrap_or_default();
            sleep(PAUSE.max(started_at.elapsed())).await;
        }
    }

    async fn count_reliant_files(
        &self,
        silence: impl Fn(u64) -> Duration,
        verified: &mut BTreeSet<(UploadId, NodeId)>,
    ) -> Result<BTreeMap<NodeId, Departure>, Error> {
        let view = self.requests.view();
        let consensus = self.requests.consensus();
        let mut counted = BTreeMap::new();
        let leaving = if consensus.is_leader() { layout::leaving_members(view)? } else { BTreeMap::new() };
        if leaving.is_empty() {
            verified.clear();
        }
        for (node, since) in leaving {
            let release = ReleaseMember::at_file_count_start(view, node)?;
            let (mut reliance, unverified) =
                self.chunk_maintenance.files_at_risk([node].into(), responding_members(&consensus.status())).await?;
            let until = Instant::now() + VERIFY_TIME_MAX;
            for (upload, holders) in unverified {
                for holder in holders {
                    let copy = (upload, holder);
                    if verified.contains(&copy)
                        || Instant::now() < until && self.chunk_maintenance.verify_copy(holder, upload).await
                    {
                        verified.insert(copy);
                        reliance.unsafe_files -= 1;
                        break;
                    }
                }
            }
            // A node that has been silent since it began to leave cannot supply files, so the cluster does not wait for it.
            let leaving_for = u64::try_from(consensus.cluster_time().millis() - since.millis()).unwrap_or(0);
            let is_lost = silence(node.get()) >= LOST_AFTER.max(Duration::from_millis(leaving_for));
            let urgency = if is_lost { RemovalUrgency::AtOnce } else { RemovalUrgency::AfterCopying };
            counted.insert(node, Departure { files: FilesOnLeavingNodes { reliance, urgency }, release });
        }
        Ok(counted)
    }

    fn counts(&self) -> MutexGuard<'_, BTreeMap<NodeId, Departure>> {
        self.counts.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
