//! A manual failover: an operator makes this node stand for election. This is safe even if the operator is mistaken,
//! because the node needs the votes of a majority, and it cannot get them if it lacks an acknowledged entry.

use super::{Error, ForcedElectionAuthor};
use crate::signals::links;
use plantao_node_clinic::pipeline::Requests;
use plantao_node_raft::consensus::{Consensus, RaftStatus, TransferError};
use plantao_node_rules::{Actor, Rejection};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The interval at which this node checks whether it has been elected.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// The result of a forced election.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ElectionOutcome {
    pub term: u64,
    /// `false` if this node was already the leader.
    pub changed: bool,
    /// The time since this node last heard from a leader.
    pub leader_silent: Option<Duration>,
}

/// Fails unless this node can reach a majority of the voters.
fn require_majority(consensus: &Consensus, status: &RaftStatus) -> Result<(), Error> {
    let voters = links::voters(status);
    let links = links::known_links(consensus, status);
    let reached = links.iter().filter(|link| link.from == status.node && link.reachable && voters.contains(&link.to));
    let reached = reached.count() + 1;
    if reached > voters.len() / 2 { Ok(()) } else { Err(Error::NoMajority { reached, voters: voters.len() }) }
}

/// Returns why this node was not elected, as far as it can tell.
fn not_elected_error(consensus: &Consensus, status: &RaftStatus) -> Error {
    match (status.leader, require_majority(consensus, status)) {
        (Some(leader), _) => Error::LeaderHeard { leader },
        (None, Err(few)) => few,
        // Each voter that answers votes for a candidate whose log is at least as complete as its own.
        (None, Ok(())) => Error::NotElected { node: status.node },
    }
}

/// Starts an election, and waits until this node leads. Fails while a leader is heard, because a live leader must hand over
/// instead.
///
/// # Errors
/// See [`Error`]; nothing changes then.
pub async fn force_election(
    requests: &Requests,
    forced: &ForcedElectionAuthor,
    actor: Actor,
    reason: &str,
    deadline: Instant,
) -> Result<ElectionOutcome, Error> {
    let consensus = requests.consensus();
    let status = consensus.status();
    if status.is_leader() {
        return Ok(ElectionOutcome { term: status.term, changed: false, leader_silent: None });
    }
    if !status.member(status.node).is_some_and(|member| member.voter) {
        return Err(TransferError::NotVoter { node: status.node }.into());
    }
    if consensus.leader_preference().drained.contains(&status.node) {
        return Err(Error::Rejected(Rejection::Drained { node: requests.node() }));
    }
    let lease = consensus.timers().election_max();
    let contact = consensus.time_since_leader_contact();
    if let Some(leader) = status.leader.filter(|_| contact.is_some_and(|contact| contact < lease)) {
        return Err(Error::LeaderHeard { leader });
    }
    require_majority(consensus, &status)?;
    forced.attribute_to(actor, reason);
    let started_at = Instant::now();
    let mut tried = started_at;
    consensus.start_election().await?;
    loop {
        let now = consensus.status();
        if now.is_leader() {
            return Ok(ElectionOutcome { term: now.term, changed: true, leader_silent: contact });
        }
        if Instant::now() >= deadline {
            // Forget the operator, because this node was not elected.
            forced.take_operator_and_reason();
            return Err(not_elected_error(consensus, &now));
        }
        // Retry, because the other voters may have heard the old leader a moment longer than this node did.
        if tried.elapsed() >= lease {
            tried = Instant::now();
            consensus.start_election().await?;
        }
        sleep(POLL_INTERVAL).await;
    }
}
