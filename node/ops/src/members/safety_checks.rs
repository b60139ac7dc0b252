//! Decides whether a node may leave, lose its vote or be switched off, whether an operator or the leader asks. The rules know how
//! many nodes will vote. Only the leader knows which of them respond, and which files and links rely on a node.

use crate::signals::links;
use plantao_client::topology::{NodeShutdownObstacle, Topology, majority_site};
use plantao_node_clinic::images::maintenance::FilesAtRisk;
use plantao_node_clinic::pipeline::Error;
use plantao_node_raft::consensus::RaftStatus;
use plantao_node_raft::consensus::membership::LAG_MAX;
use plantao_node_raft::consensus::types::Member;
use plantao_node_rules::base::planted::{Bug, planted};
use plantao_node_rules::layout::{DesiredRole, MemberChange, ReleaseMember};
use plantao_node_rules::{NodeId, Rejection, ViewFault};
use plantao_text::{Phrase, Text, code, text};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// How soon a membership change removes its nodes.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub enum RemovalUrgency {
    /// Remove the nodes once other nodes have copied their files.
    #[default]
    AfterCopying,
    /// Remove the nodes now, unless that loses a file.
    AtOnce,
    /// Remove the nodes now, even if that loses files.
    AcceptingLoss,
}

/// The files that rely on the nodes that a change removes.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub(super) struct FilesOnLeavingNodes {
    pub(super) reliance: FilesAtRisk,
    pub(super) urgency: RemovalUrgency,
}

/// The effect of a change that is not refused.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MembershipChangeEffect {
    /// The nodes that vote afterwards.
    pub voters: BTreeSet<u64>,
    /// The site that will have a majority of the votes, if any, and its number of votes.
    pub crowded_site: Option<(String, usize)>,
    /// The number of files that must be copied before the change can proceed.
    pub(super) awaited_files: u64,
}

/// Why a change is not accepted.
#[derive(Debug, thiserror::Error)]
pub enum MembershipRefusal {
    /// The rules reject the change.
    #[error("{0}")]
    Rules(Rejection),
    /// Too few of the remaining voters respond to form a majority.
    #[error("{}", text!("code-NO_QUORUM.detail", voters, answering))]
    NoQuorum {
        /// The number of voters that would remain.
        voters: usize,
        answering: usize,
    },
    /// The change relies on a node under maintenance, which may be switched off at any moment.
    #[error("{}", text!("code-NO_QUORUM.maintenance", name))]
    InMaintenance { name: String },
    /// Another membership change is still in progress.
    #[error("{}", Phrase("code-MEMBER_CHANGE_UNDER_WAY"))]
    ChangeInProgress,
    /// A node that would become a voter is silent, so its vote would only make a majority harder to reach.
    #[error("{}", text!("code-NEW_VOTER_SILENT.detail", node))]
    Silent { node: u64 },
    /// The leader would lose its vote, and no other voter could take over.
    #[error("{}", text!("code-NO_SUCCESSOR.detail", node))]
    NoSuccessor {
        /// The current leader.
        node: u64,
    },
    /// The change would lose files, which only a person may accept.
    #[error("{}", text!("code-LOSES_FILES.detail", files))]
    LosesFiles { files: u64 },
    /// The others could not carry on while this node is off, for this reason.
    #[error("{0}")]
    NodeNeeded(Text),
    /// Other nodes reach each other only through the node that would leave.
    #[error("{}", text!("code-NODE_NEEDED.removal", name))]
    RelayNeeded { name: String },
    /// The request layer failed before the change was checked.
    #[error(transparent)]
    Request(#[from] Error),
}

impl From<ViewFault> for MembershipRefusal {
    fn from(fault: ViewFault) -> Self {
        Self::Request(fault.into())
    }
}

impl MembershipRefusal {
    /// Returns the number in the error code `PLT-nnnn`.
    pub const fn code(&self) -> u32 {
        match self {
            Self::Rules(rejection) => rejection.code(),
            Self::NoQuorum { .. } | Self::InMaintenance { .. } => code::NO_QUORUM,
            Self::ChangeInProgress => code::MEMBER_CHANGE_UNDER_WAY,
            Self::Silent { .. } => code::NEW_VOTER_SILENT,
            Self::NoSuccessor { .. } => code::NO_SUCCESSOR,
            Self::LosesFiles { .. } => code::LOSES_FILES,
            Self::NodeNeeded(_) | Self::RelayNeeded { .. } => code::NODE_NEEDED,
            Self::Request(error) => error.code(),
        }
    }
}

/// Checks the votes, files and sites that would result from `changes`. `status` must be the leader's.
pub(super) fn check_membership_change(
    wanted: &DesiredMembership,
    status: &RaftStatus,
    changes: &[MemberChange],
    FilesOnLeavingNodes { reliance, urgency }: FilesOnLeavingNodes,
) -> Result<MembershipChangeEffect, MembershipRefusal> {
    let change_of = |id: u64| changes.iter().rfind(|change| change.node.get() == id).map(|change| change.to);
    let (mut had, mut voters) = (BTreeSet::new(), BTreeSet::new());
    for (id, want) in wanted {
        had.extend((want.role == DesiredRole::Voter).then_some(*id));
        voters.extend((change_of(*id).unwrap_or(want.role) == DesiredRole::Voter).then_some(*id));
    }
    if had != voters {
        check_majority(wanted, status, &voters)?;
    }
    if let Some(node) = voters.difference(&had).find(|id| !is_responding(status, **id)) {
        return Err(MembershipRefusal::Silent { node: *node });
    }
    // A sole voter promotes its successor first, so the successor need not be a voter yet.
    let can_lead = |id: &u64| {
        (had.len() == 1 || status.member(*id).is_some_and(|member| member.voter))
            && promotion_wait_reason(status, *id) == WaitReason::Next
    };
    if had.contains(&status.node) && !voters.contains(&status.node) && !voters.iter().any(can_lead) {
        return Err(MembershipRefusal::NoSuccessor { node: status.node });
    }

    let removes = changes.iter().any(|change| change.to == DesiredRole::Removed) && !planted(Bug::FilesNotAsked);
    let awaited_files = match urgency {
        RemovalUrgency::AfterCopying if removes => reliance.unsafe_files,
        RemovalUrgency::AtOnce if removes && reliance.lost_files > 0 => {
            return Err(MembershipRefusal::LosesFiles { files: reliance.lost_files });
        }
        _ => 0,
    };

    let sites = voters.iter().filter_map(|id| Some(wanted.get(id)?.site.as_str()));
    let crowded = majority_site(sites).filter(|_| !planted(Bug::SitesNotAsked));
    let crowded_site = crowded.map(|(site, votes)| (site.to_owned(), votes));
    Ok(MembershipChangeEffect { crowded_site, voters, awaited_files })
}

/// Refuses an order to remove the `leaving` nodes if others reach each other only through one of them, because no
/// command would work afterwards. `status` must be the leader's.
///
/// A node that does not respond may always leave: it is dead or stolen, or a temporary relay answers for it. So may a node whose
/// departure is already decided. The leader's own steps only finish such departures, so they need no check of the links.
pub(super) fn check_no_needed_relay_leaves(
    wanted: &DesiredMembership,
    status: &RaftStatus,
    topology: &Topology,
    leaving: &BTreeSet<u64>,
) -> Result<(), MembershipRefusal> {
    let stays =
        |id: u64| wanted.get(&id).is_some_and(|want| matches!(want.role, DesiredRole::Voter | DesiredRole::Learner));
    let has_successor = |id: u64| {
        wanted.iter().any(|(new, want)| {
            want.role == DesiredRole::Learner && want.replaces == Some(id) && is_responding(status, *new)
        })
    };
    let is_needed = |node: u64, absent: Option<u64>| {
        // A second relay is no help if it leaves too.
        let is_gone = |id: &u64| leaving.contains(id) || !stays(*id) || absent == Some(*id);
        let others = wanted.keys().copied().filter(|id| *id != node && is_gone(id));
        let relays = topology.clone().without_nodes(&others.collect()).critical_relays();
        relays.iter().any(|relay| relay.node == node)
    };
    for node in leaving.iter().copied().filter(|&id| stays(id) && is_responding(status, id) && !has_successor(id)) {
        if is_needed(node, None) {
            return Err(MembershipRefusal::RelayNeeded { name: links::member_name(status, node) });
        }
        if let Some(absent) = node_in_maintenance(wanted).filter(|absent| is_needed(node, Some(*absent))) {
            return Err(MembershipRefusal::InMaintenance { name: links::member_name(status, absent) });
        }
    }
    Ok(())
}

/// Refuses if the others cannot carry on while `node` is off. Only nodes that have caught up count. `status` must be the leader's.
pub(super) fn check_node_may_go_offline(
    status: &RaftStatus,
    topology: Topology,
    units: &BTreeSet<u64>,
    node: u64,
) -> Result<(), MembershipRefusal> {
    let name = |id: u64| links::member_name(status, id);
    let is_ready = |id: &u64| promotion_wait_reason(status, *id) == WaitReason::Next;
    let topology =
        topology.with_storage_faults(status.members.iter().map(|member| member.id).filter(|id| !is_ready(id)));
    let why = match topology.outage_obstacle(node, &units.iter().copied().filter(is_ready).collect()) {
        None => return Ok(()),
        Some(NodeShutdownObstacle::Majority) => text!("code-NODE_NEEDED.majority", node = name(node)),
        Some(NodeShutdownObstacle::Relay(others)) => {
            let others = Vec::from_iter(others.into_iter().map(name)).join(", ");
            text!("code-NODE_NEEDED.relay", node = name(node), others)
        }
        Some(NodeShutdownObstacle::Unit) => text!("code-NODE_NEEDED.unit", node = name(node)),
    };
    Err(MembershipRefusal::NodeNeeded(why))
}

/// The last count for a node that is leaving.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Departure {
    pub(super) files: FilesOnLeavingNodes,
    /// The command that removes the node, unless the members or its files have changed since the count began.
    pub(super) release: ReleaseMember,
}

/// A node counts as responding if it answered a heartbeat within this time, which is eight heartbeats with the slow timers.
const RESPONSIVE_WITHIN: Duration = Duration::from_secs(2);

/// The desired state of one node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct DesiredMember {
    pub(super) role: DesiredRole,
    pub(super) replaces: Option<u64>,
    pub(super) member: Member,
    pub(super) site: String,
    /// An operator chose this node's role, so the leader promotes it only to replace a silent voter.
    pub(super) is_by_operator: bool,
    /// The node may be switched off at any moment, so no change relies on it. It neither loses nor gets a vote automatically.
    pub(super) is_in_maintenance: bool,
    /// The role that this node gets once its replacement has caught up.
    pub(super) role_after_replacement: DesiredRole,
    /// The latest count of the node's files, if the node is leaving.
    pub(super) departure: Option<Departure>,
}

/// The desired state of every node that ever joined.
pub(super) type DesiredMembership = BTreeMap<u64, DesiredMember>;

/// The condition that a pending change waits for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum WaitReason {
    /// The change waits for nothing, and is the next step.
    Next,
    /// The node is `lag` entries behind the leader.
    CatchingUp { lag: u64 },
    /// The node does not answer.
    Silent,
    /// Too few of the future voters respond.
    Unsafe,
    /// Another step comes first.
    Later,
    /// This leader is to lose its vote, and no other node could lead.
    NoSuccessor,
    /// Other nodes still have to copy this number of files.
    Copying { files: u64 },
    /// The node is lost, and has the only copy of this number of files.
    OnlyCopy { files: u64 },
}

/// Whether a member responds to this leader. The leader itself always counts.
pub(super) fn is_responding(status: &RaftStatus, id: u64) -> bool {
    id == status.node
        || status.member(id).and_then(|member| member.silent_for).is_some_and(|silent| silent <= RESPONSIVE_WITHIN)
}

/// The members that answer this leader.
pub(super) fn responding_members(status: &RaftStatus) -> BTreeSet<NodeId> {
    status.members.iter().filter(|member| is_responding(status, member.id)).map(|member| NodeId(member.id)).collect()
}

/// Returns `WaitReason::Next` if a member responds and has nearly caught up, or else the reason to wait for it.
pub(super) fn promotion_wait_reason(status: &RaftStatus, id: u64) -> WaitReason {
    if !is_responding(status, id) {
        return WaitReason::Silent;
    }
    match status.entries_behind(id) {
        Some(lag) if lag <= LAG_MAX => WaitReason::Next,
        lag => WaitReason::CatchingUp { lag: lag.unwrap_or(status.last_index) },
    }
}

/// Refuses unless a majority of `voters` responds. A node under maintenance counts as switched off.
pub(super) fn check_majority(
    wanted: &DesiredMembership,
    status: &RaftStatus,
    voters: &BTreeSet<u64>,
) -> Result<(), MembershipRefusal> {
    let answering = voters.iter().filter(|id| is_responding(status, **id)).count();
    let majority = voters.len() / 2 + 1;
    if answering < majority {
        return Err(MembershipRefusal::NoQuorum { voters: voters.len(), answering });
    }
    node_in_maintenance(wanted)
        .filter(|id| answering == majority && voters.contains(id) && is_responding(status, *id))
        .map_or(Ok(()), |id| Err(MembershipRefusal::InMaintenance { name: links::member_name(status, id) }))
}

fn node_in_maintenance(wanted: &DesiredMembership) -> Option<u64> {
    wanted.iter().find(|(_, want)| want.is_in_maintenance).map(|(id, _)| *id)
}
