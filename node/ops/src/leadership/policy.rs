//! Proposes an operator's change of the leadership policy. The rules check the bounds. This module makes the
//! checks that need Raft's membership.

use super::Error;
use plantao_node_clinic::pipeline::{self, Requests};
use plantao_node_rules::ops::leadership::{LeadershipPolicyChange, SetLeadershipPolicy};
use plantao_node_rules::{Actor, Command, NodeId, Outcome, rows};

/// Changes the policy for `actor`, whom the caller has authorized. Returns `false` if the policy was already as requested.
///
/// # Errors
/// See [`Error`]; nothing changes then, unless the outcome is unknown.
pub async fn change_policy(
    requests: &Requests,
    actor: Actor,
    change: LeadershipPolicyChange,
    reason: String,
) -> Result<bool, Error> {
    if let LeadershipPolicyChange::Drain { node } | LeadershipPolicyChange::StartNodeMaintenance { node, .. } = &change
    {
        let policy = rows::leadership_policy(&**requests.state()).map_err(pipeline::Error::from)?;
        let members = requests.consensus().status().members;
        let stays = |id: u64| id != node.get() && !policy.is_drained(NodeId(id), requests.consensus().cluster_time());
        if !members.iter().any(|member| member.voter && stays(member.id)) {
            return Err(Error::LastVoter { node: node.get() });
        }
    }
    let command = Command::SetLeadershipPolicy(SetLeadershipPolicy { change, reason });
    let outcome = requests.propose_once(actor, command).await?.outcome;
    // This read's heartbeats carry the commit to the voters, so the change holds even if the leader stops right after responding.
    let _ = requests.catch_up().await;
    match outcome {
        Outcome::Rejected(rejection) => Err(Error::Rejected(rejection)),
        Outcome::Confirmed { changed, .. } => Ok(changed),
        Outcome::ConfirmedWithConflict { .. } | Outcome::Batch(_) => Ok(true),
    }
}
