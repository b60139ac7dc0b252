//! Distinguishes a node behind a high-latency link from a hung node. Both miss the short timeout of a command's first probe.

use plantao_proto::admin::v1::GetStatusResponse;
use std::time::Duration;

/// The timeout of a connection and of one call, if the cluster has a high-latency link. A relayed call takes seven round trips.
pub(crate) const ATTEMPT_TIME_MAX: Duration = Duration::from_secs(10);
/// A peer's clock uncertainty is half the round trip to it. Above this value, connecting to that peer takes seconds.
const LOW_LATENCY_HALF_TRIP_MS_MAX: u64 = 200;

/// Returns the peers that the reporting node reaches over a high-latency link.
pub(crate) fn high_latency_peers(status: &GetStatusResponse) -> impl Iterator<Item = u64> {
    let far = status.members.iter().filter(|other| other.clock_uncertainty_ms > Some(LOW_LATENCY_HALF_TRIP_MS_MAX));
    let own = status.links.iter().filter(|link| link.reachable && link.from_node_id == status.node_id);
    far.map(|other| other.node_id).filter(move |node| own.clone().any(|link| link.to_node_id == *node))
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_proto::admin::v1::{Link, Member};

    #[test]
    fn silent_and_low_latency_peers_are_not_high_latency_peers() {
        let is_far = |(half_trip_ms, reachable)| {
            let status = GetStatusResponse {
                node_id: 1,
                members: vec![Member { node_id: 2, clock_uncertainty_ms: Some(half_trip_ms), ..Member::default() }],
                links: vec![Link { from_node_id: 1, to_node_id: 2, reachable, ..Link::default() }],
                ..GetStatusResponse::default()
            };
            high_latency_peers(&status).eq([2])
        };
        assert_eq!([(400, true), (400, false), (20, true)].map(is_far), [true, false, false]);
    }
}
