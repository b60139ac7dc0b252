//! Merges the outages that nodes measured, so that one stoppage of the cluster counts once, however many nodes report it.

use super::Outage;
use crate::base::id::NodeId;
use crate::base::time::Interval;

/// A node may take this much longer than the others to notice that the cluster works again.
const SLACK_MS: i64 = 5_000;

/// A period without writes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct WriteStoppage {
    pub during: Interval,
    /// The one node that was cut off; `None` if the whole cluster stopped.
    pub node: Option<NodeId>,
}

impl Outage {
    /// Whether one of these cluster-wide stoppages explains the node's outage.
    #[must_use]
    pub fn is_explained_by(&self, cluster_wide: &[Interval]) -> bool {
        let during = self.during;
        cluster_wide.iter().any(|all| {
            all.start < during.end && during.start < all.end && during.length_ms() <= all.length_ms() + SLACK_MS
        })
    }
}

/// Returns the stoppages, oldest first. The whole cluster counts as stopped while a majority of its voters cannot confirm a read.
#[must_use]
pub fn merge_outages(outages: &[Outage]) -> Vec<WriteStoppage> {
    let voters = outages.iter().filter_map(|outage| Some((outage.during, i64::from(outage.majority?))));
    let mut edges: Vec<_> =
        voters.flat_map(|(during, majority)| [(during.start, 1, majority), (during.end, -1, majority)]).collect();
    edges.sort_unstable();
    let mut cluster_wide = Vec::new();
    let mut silent = 0;
    let mut start_time = None;
    for (at, step, majority) in edges {
        silent += step;
        if silent >= majority {
            start_time.get_or_insert(at);
        } else if let Some(start) = start_time.take() {
            cluster_wide.push(Interval { start, end: at });
        }
    }
    let alone = outages.iter().filter(|outage| !outage.was_stopped && !outage.is_explained_by(&cluster_wide));
    let mut result: Vec<WriteStoppage> =
        alone.map(|outage| WriteStoppage { during: outage.during, node: Some(outage.node) }).collect();
    result.extend(cluster_wide.iter().map(|during| WriteStoppage { during: *during, node: None }));
    result.sort_by_key(|stoppage| stoppage.during.start);
    result
}
