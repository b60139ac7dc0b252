//! Warnings about nodes that run on an old copy of their data, and about two machines with the same node number.
//! `consensus` decides which of them to refuse.

use plantao_node_raft::consensus::{Consensus, Objection, Status, Suspension};
use plantao_node_store::storage::identity::NodeIdentity;
use plantao_node_store::storage::starts::Lacks;
use plantao_proto::admin::v1::Warning;

const OLD_COPY: u32 = 2321;
const TWICE: u32 = 2322;
const KEEP_DISK: u32 = 2323;

fn warning(code: u32, message: String, help: String) -> Warning {
    Warning { code, message, help }
}

/// Tells the operator how to bring the node `old` back into the network. The node `keep` has the entries that it lacks.
fn rejoin_help(old: &str, keep: &str, cluster: &str, is_led: bool) -> String {
    if is_led {
        format!(
            "it comes back as a new member: plantao member replace {old} --invite --reason \"old copy\" --confirm {old}; \
             or with a token: plantao member reinit {old} --reason \"old copy\" --confirm {old}"
        )
    } else {
        format!(
            "start the nodes that are switched off; if no other can come back, the network goes on with {keep}: \
             plantao quorum recover --keep {keep} --reason \"old copies\" --confirm {cluster}"
        )
    }
}

fn lacking(lacks: Lacks) -> String {
    match lacks {
        Lacks::Start => "this data directory is an old copy: the node was started since, from another one".to_owned(),
        Lacks::Entries { had, has } => {
            format!("this data directory is an old copy: it ends at entry {has}, and the node had entry {had}")
        }
        Lacks::Vote => "this data directory is an old copy: it lacks a vote that the node gave".to_owned(),
    }
}

/// Why this node takes no part, and whom it refuses.
pub(super) fn warnings(consensus: &Consensus, us: &NodeIdentity, status: &Status) -> Vec<Warning> {
    let recognition = consensus.recognition();
    let is_led = status.leader.is_some() || recognition.is_led_elsewhere();
    let name = |id: u64| status.member(id).map_or_else(|| id.to_string(), |member| member.member.name.clone());
    let back = |old: &str, keep: &str| rejoin_help(old, keep, &us.cluster_name, is_led);
    let own = recognition.suspension().map(|suspension| match suspension {
        Suspension::OldCopy(old_copy) => {
            warning(OLD_COPY, lacking(old_copy.lacks), back(&us.name, &name(old_copy.told_by)))
        }
        Suspension::Twice { address } => warning(
            TWICE,
            format!("another machine runs as this node, at {address}: this one takes no part"),
            "switch off the machine that should not run".to_owned(),
        ),
        Suspension::Outvoted => warning(
            KEEP_DISK,
            "the others went on without acknowledged entries that are on this disk: keep it".to_owned(),
            "stop this node and copy its data directory to another disk before anything else".to_owned(),
        ),
    });
    let refused = recognition.refused().into_iter().map(|refused| {
        let (name, at) = (name(refused.node), refused.address);
        match refused.objection {
            Objection::OldCopy(_) => {
                let message =
                    format!("{name} runs on an old copy of its data directory, at {at}: its votes do not count");
                warning(OLD_COPY, message, back(&name, &us.name))
            }
            Objection::Twice { address } => warning(
                TWICE,
                format!("two machines run as {name}: the one at {address} stays, the one at {at} is refused"),
                "switch off the machine that should not run".to_owned(),
            ),
        }
    });
    own.into_iter().chain(refused).collect()
}
