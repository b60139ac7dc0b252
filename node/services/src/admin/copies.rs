//! Warnings about rolled-back nodes, about nodes whose data differ, and about two servers with the same node id. `consensus`
//! decides which of these nodes to refuse.

use crate::monitoring::warnings::Raised;
use plantao_message::text;
use plantao_node_raft::consensus::{Consensus, Objection, Status, Suspension};
use plantao_node_store::storage::identity::NodeIdentity;
use plantao_node_store::storage::starts::Lacks;
use plantao_text::warnings as table;

/// Tells the operator how to bring the node `old` back into the cluster. The node `keep` has the entries that `old` lacks.
fn rejoin_help(old: &str, keep: &str, cluster: &str, is_led: bool) -> String {
    if is_led {
        text!("service-add-again-as-new-member", old).to_string()
    } else {
        text!("service-start-nodes-switched-off", keep, cluster).to_string()
    }
}

/// Adds warnings that say why this node takes no part in the cluster, and which peers it refuses.
pub(super) fn warnings(consensus: &Consensus, us: &NodeIdentity, status: &Status, raised: &mut Raised) {
    let recognition = consensus.recognition();
    let is_led = status.leader.is_some() || recognition.is_led_elsewhere();
    let name = |id: u64| status.member(id).map_or_else(|| id.to_string(), |member| member.member.name.clone());
    let back = |old: &str, keep: &str| rejoin_help(old, keep, &us.cluster_name, is_led);
    if let Some(suspension) = recognition.suspension() {
        raised.add(match suspension {
            Suspension::OldCopy(old_copy) => {
                let remedy = back(&us.name, &name(old_copy.told_by));
                match old_copy.lacks {
                    Lacks::Start => table::OLD_COPY_STARTED.with([&remedy]),
                    Lacks::Entries { had, has } => table::OLD_COPY_ENDS_EARLY.with([&has, &had, &remedy]),
                    Lacks::Vote => table::OLD_COPY_LACKS_VOTE.with([&remedy]),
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
            Objection::OldCopy(_) => table::OLD_COPY_REFUSED.with([&name, &at, &back(&name, &us.name)]),
            Objection::Twice { address } => table::TWIN_REFUSED.with([&name, &address, &at]),
        });
    }
}
