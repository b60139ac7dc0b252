//! Warnings about rolled-back nodes, about nodes whose data differ, and about two servers with the same node id. `consensus`
//! decides which of these nodes to refuse.

use crate::monitoring::warnings::Raised;
use plantao_node_raft::consensus::{Consensus, Objection, Status, Suspension};
use plantao_node_store::storage::identity::NodeIdentity;
use plantao_node_store::storage::starts::Lacks;
use plantao_text::warnings as table;

/// Adds warnings that say why this node takes no part in the cluster, and which peers it refuses.
pub(super) fn warnings(consensus: &Consensus, us: &NodeIdentity, status: &Status, raised: &mut Raised) {
    let recognition = consensus.recognition();
    let is_led = status.leader.is_some() || recognition.is_led_elsewhere();
    let name = |id: u64| status.member(id).map_or_else(|| id.to_string(), |member| member.member.name.clone());
    let survivor = |name: &str| if is_led { String::new() } else { name.to_owned() };
    let cluster = &us.cluster_name;
    if let Some(suspension) = recognition.suspension() {
        raised.add(match suspension {
            Suspension::OldCopy(old_copy) => {
                let (old, keep) = (&us.name, &survivor(&name(old_copy.told_by)));
                match old_copy.lacks {
                    Lacks::Start => table::OLD_COPY_STARTED.with([old, keep, cluster]),
                    Lacks::Entries { had, has } => table::OLD_COPY_ENDS_EARLY.with([&has, &had, old, keep, cluster]),
                    Lacks::Vote => table::OLD_COPY_LACKS_VOTE.with([old, keep, cluster]),
                }
            }
            Suspension::Twice { address } => table::TWIN_RUNS.with([&address]),
            Suspension::Outvoted => table::OUTVOTED.with([]),
        });
    }
    for peer in consensus.chains().undecided().into_iter().filter(|_| recognition.suspension().is_none()) {
        let (one, other) = (us.node.0.min(peer), us.node.0.max(peer));
        raised.add(table::DATA_DIFFER.with([&name(one), &name(other)]));
    }
    for refused in recognition.refused() {
        let (name, at) = (name(refused.node), refused.address);
        raised.add(match refused.objection {
            Objection::OldCopy(_) => table::OLD_COPY_REFUSED.with([&name, &at, &survivor(&us.name), cluster]),
            Objection::Twice { address } => table::TWIN_REFUSED.with([&name, &address, &at]),
        });
    }
}
