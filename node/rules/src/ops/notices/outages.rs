//! Merges the outages that nodes measured, so that one stoppage of the cluster counts once, however many nodes report it.

use super::Outage;
use crate::base::id::NodeId;
use crate::base::time::Interval;

/// A node may take this much longer than the others to notice that the cluster works again.
const SLACK_MS: i64 = 5_000;

/// A period without writes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Stoppage {
    pub during: Interval,
    /// The one node that was cut off; `None` if the whole cluster stopped.
    pub node: Option<NodeId>,
}

impl Outage {
    /// Whether one of these cluster-wide stoppages explains the node's outage.
    #[must_use]
    pub fn is_part_of(&self, cluster_wide: &[Interval]) -> bool {
        let own = self.during;
        cluster_wide
            .iter()
            .any(|all| all.start < own.end && own.start < all.end && own.length_ms() <= all.length_ms() + SLACK_MS)
    }
}

/// Returns the stoppages, oldest first. The whole cluster counts as stopped while a majority of its voters cannot confirm a read.
#[must_use]
pub fn stoppages(outages: &[Outage]) -> Vec<Stoppage> {
    let voters = outages.iter().filter_map(|outage| Some((outage.during, i64::from(outage.majority?))));
    let mut edges: Vec<_> =
        voters.flat_map(|(during, majority)| [(during.start, 1, majority), (during.end, -1, majority)]).collect();
    edges.sort_unstable();
    let mut cluster_wide = Vec::new();
    let mut silent = 0;
    let mut began = None;
    for (at, step, majority) in edges {
        silent += step;
        if silent >= majority {
            began.get_or_insert(at);
        } else if let Some(start) = began.take() {
            cluster_wide.push(Interval { start, end: at });
        }
    }
    let alone = outages.iter().filter(|outage| !outage.was_stopped && !outage.is_part_of(&cluster_wide));
    let mut found: Vec<Stoppage> =
        alone.map(|outage| Stoppage { during: outage.during, node: Some(outage.node) }).collect();
    found.extend(cluster_wide.iter().map(|during| Stoppage { during: *during, node: None }));
    found.sort_by_key(|stoppage| stoppage.during.start);
    found
}
