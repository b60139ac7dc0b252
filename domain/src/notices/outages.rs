//! From what each node measured to what happened: one stoppage of the network, however many nodes report it.

use super::Outage;
use crate::id::NodeId;
use crate::time::Interval;

/// A node may take this much longer than the others to notice that the network works again.
const SLACK_MS: i64 = 5_000;

/// A time without writes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Stoppage {
    /// When.
    pub during: Interval,
    /// The one node that was cut off; `None` for the whole network.
    pub node: Option<NodeId>,
}

impl Outage {
    /// Whether one of these stoppages of the whole network explains it.
    #[must_use]
    pub fn is_part_of(&self, network: &[Interval]) -> bool {
        let own = self.during;
        network
            .iter()
            .any(|all| all.start < own.end && own.start < all.end && own.length_ms() <= all.length_ms() + SLACK_MS)
    }
}

/// The network stands while too few voters for a majority can confirm a read. Oldest first.
#[must_use]
pub fn stoppages(outages: &[Outage]) -> Vec<Stoppage> {
    let voters = outages.iter().filter_map(|outage| Some((outage.during, i64::from(outage.majority?))));
    let mut edges: Vec<_> =
        voters.flat_map(|(during, majority)| [(during.start, 1, majority), (during.end, -1, majority)]).collect();
    edges.sort_unstable();
    let (mut network, mut silent, mut began) = (Vec::new(), 0, None);
    for (at, step, majority) in edges {
        silent += step;
        if silent >= majority {
            began.get_or_insert(at);
        } else if let Some(start) = began.take() {
            network.push(Interval { start, end: at });
        }
    }
    let alone = outages.iter().filter(|outage| !outage.was_stopped && !outage.is_part_of(&network));
    let mut found: Vec<Stoppage> =
        alone.map(|outage| Stoppage { during: outage.during, node: Some(outage.node) }).collect();
    found.extend(network.iter().map(|during| Stoppage { during: *during, node: None }));
    found.sort_by_key(|stoppage| stoppage.during.start);
    found
}
