//! A switchover, which is a planned change of leader. The leader checks the request, announces it in the log, transfers
//! leadership and measures the interruption. Writes continue during the announcement, so only the transfer interrupts
//! them.
//!
//! ```text
//! leads? expected? ─► to whom ─► could it? ─► BeginHandover in the log ─► transfer: writes wait ─► the new leader is seen
//! ```

use super::Error;
use plantao_node_clinic::pipeline::Requests;
use plantao_node_raft::consensus::TransferError;
use plantao_node_rules::ops::leadership::{BeginHandover, LeaderChangeCause};
use plantao_node_rules::{Actor, Command, NodeId, Outcome};
use std::time::Duration;
use tokio::time::Instant;

/// A request for a switchover.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Handover {
    /// The new leader. `None` selects the best voter that is able to lead.
    pub to: Option<NodeId>,
    /// If set, the switchover is refused unless the given node is the leader.
    pub expect_leader: Option<NodeId>,
    pub cause: LeaderChangeCause,
    pub reason: String,
}

/// The result of a switchover.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct HandoverOutcome {
    /// The former leader.
    pub from: u64,
    /// The new leader. It equals `from` if the target was already the leader.
    pub to: u64,
    /// The time from when this node stopped accepting writes until it saw the new leader.
    pub gap: Duration,
    /// The term after the switchover.
    pub term: u64,
}

/// Picks the node that should lead: the preferred node, or else one with the root key, which may be this node.
async fn failback_target(requests: &Requests, deadline: Instant) -> Result<u64, Error> {
    let consensus = requests.consensus();
    let status = consensus.status();
    let keyed = |id: u64| status.member(id).is_some_and(|member| member.member.keyed);
    match consensus.leader_preference().preferred {
        Some(preferred) => Ok(preferred),
        None if status.is_leader() && keyed(status.node) => Ok(status.node),
        None => Ok(consensus.choose_successor(deadline).await?),
    }
}

/// Transfers leadership from this node, which must be the leader. The caller has already authorized `actor`.
///
/// # Errors
/// See [`Error`]. Leadership may still move only if the transfer timed out.
pub async fn hand_over(
    requests: &Requests,
    actor: Actor,
    wanted: &Handover,
    deadline: Instant,
) -> Result<HandoverOutcome, Error> {
    let consensus = requests.consensus();
    let status = consensus.status();
    if let Some(NodeId(expected)) = wanted.expect_leader
        && status.leader != Some(expected)
    {
        return Err(Error::OtherLeader { expected, actual: status.leader.unwrap_or(0) });
    }
    let to = match wanted.to {
        Some(NodeId(to)) => to,
        None if wanted.cause == LeaderChangeCause::Failback => failback_target(requests, deadline).await?,
        None => consensus.choose_successor(deadline).await?,
    };
    consensus.check_transfer(to)?;
    if to == status.node {
        return Ok(HandoverOutcome { from: to, to, gap: Duration::ZERO, term: status.term });
    }
    let handover =
        BeginHandover { to: NodeId(to), term: status.term, cause: wanted.cause, reason: wanted.reason.clone() };
    let written = requests.propose_once(actor, Command::BeginHandover(handover)).await?;
    if let Outcome::Rejected(rejection) = written.outcome {
        return Err(Error::Rejected(rejection));
    }
    let started_at = Instant::now();
    match consensus.transfer_leader(to, deadline).await {
        Ok(()) => {}
        // Two operators asked at once, and the other one's switchover came first.
        Err(TransferError::NotLeader { leader }) if wanted.expect_leader.is_some() => {
            return Err(Error::OtherLeader { expected: status.node, actual: leader.unwrap_or(0) });
        }
        Err(error) => return Err(error.into()),
    }
    let gap = started_at.elapsed();
    // The new leader reports itself as a candidate until a majority has answered it. Leadership has moved even if this read
    // fails.
    let _ = requests.catch_up().await;
    tracing::info!(from = status.node, to, cause = ?wanted.cause, "leadership was transferred");
    Ok(HandoverOutcome { from: status.node, to, gap, term: consensus.status().term })
}
