//! Records each change of leader in the log. The new leader proposes the entry after the first entry of its term is
//! committed, so no request waits for it.
//!
//! A `Tenure` is a term in which this node leads, together with how that term began. Among the recorded causes, `Silence` is
//! an automatic failover, and `Failover` is an election that an operator has forced.
//!
//! A change counts as planned only if the old leader announced it and the named node took over on request.

use plantao_net::identity::Identity;
use plantao_net::time::millis;
use plantao_node_clinic::pipeline::{Requests, propose_as_node};
use plantao_node_raft::consensus::{Tenure, TenureWatcher};
use plantao_node_rules::ops::leadership::{BeginHandover, LeaderChangeCause, LeaderChangeKind, LeaderChangeReport};
use plantao_node_rules::{Actor, Command, NodeId, Outcome};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::time::sleep;
use tracing::{info, warn};

/// The retry delay while no leader accepts the entry.
const RETRY_AFTER: Duration = Duration::from_millis(500);
/// The limit on attempts for one term. With the request layer's own timeouts, they last more than half an hour.
const ATTEMPTS_MAX: u32 = 200;

/// The operator and the reason behind a forced election, kept until this node leads. Clones share their state.
#[derive(Clone, Default)]
pub struct ForcedElectionAuthor {
    pending: Arc<Mutex<Option<(Actor, String)>>>,
}

impl ForcedElectionAuthor {
    /// Attributes the next term in which this node leads to this operator.
    pub(super) fn attribute_to(&self, actor: Actor, reason: &str) {
        *self.pending.lock().unwrap_or_else(PoisonError::into_inner) = Some((actor, reason.to_owned()));
    }

    pub(super) fn take_operator_and_reason(&self) -> Option<(Actor, String)> {
        self.pending.lock().unwrap_or_else(PoisonError::into_inner).take()
    }
}

/// Records each term that this node leads, while the node runs. `tenures` must have been subscribed since Raft started.
pub async fn record_leader_changes(
    requests: Requests,
    identity: Identity,
    forced: ForcedElectionAuthor,
    mut tenures: TenureWatcher,
) {
    while let Some(tenure) = tenures.next_tenure().await {
        let mut change = leader_change_report(NodeId(requests.consensus().node()), &tenure);
        // The operator's request is used up even if this term began with a handover, so that no later term is attributed to it.
        if let Some((actor, reason)) = forced.take_operator_and_reason()
            && !tenure.handed_over
        {
            change.kind = LeaderChangeKind::Forced;
            change.cause = LeaderChangeCause::Failover;
            audit_forced_election(&requests, actor, &change, reason).await;
        }
        info!(
            term = change.term,
            from = change.from.map_or(0, |node| node.get()),
            cause = ?change.cause,
            detected_ms = change.detected_ms,
            gap_ms = change.gap_ms,
            "this node leads"
        );
        propose_leader_change(&requests, &identity, change).await;
    }
}

/// Records who forced the election in the audit trail. This comes afterwards, because nothing can be written without a leader.
///
/// The entry is a `BeginHandover` of the previous term. The rules copy the operator and the reason into the history only from a
/// handover whose term is below that of the new leader.
async fn audit_forced_election(requests: &Requests, actor: Actor, change: &LeaderChangeReport, reason: String) {
    let term = change.term.saturating_sub(1);
    let handover = BeginHandover { to: change.to, term, cause: LeaderChangeCause::Failover, reason };
    match requests.propose_once(actor, Command::BeginHandover(handover)).await.map(|written| written.outcome) {
        Ok(Outcome::Rejected(rejection)) => {
            warn!(term = change.term, %rejection, "a failover has no reason in the trail")
        }
        Ok(_) => {}
        Err(error) => warn!(term = change.term, %error, "a failover has no reason in the trail"),
    }
}

/// Proposes the change of leader, with retries. The entry describes the past, so a later leader can accept it too.
async fn propose_leader_change(requests: &Requests, identity: &Identity, change: LeaderChangeReport) {
    for _ in 0..ATTEMPTS_MAX {
        if let Ok(written) = propose_as_node(requests, identity, Command::NoteLeadership(change)).await {
            if let Outcome::Rejected(rejection) = written.outcome {
                warn!(term = change.term, %rejection, "the change of leader is not in the history");
            }
            return;
        }
        sleep(RETRY_AFTER).await;
    }
    warn!(term = change.term, "the change of leader is not in the history: no leader took it");
}

fn leader_change_report(node: NodeId, tenure: &Tenure) -> LeaderChangeReport {
    let (kind, cause) = match (tenure.handed_over, tenure.previous_leader) {
        (true, _) => (LeaderChangeKind::Planned, LeaderChangeCause::HandedOver),
        (false, Some(_)) => (LeaderChangeKind::Automatic, LeaderChangeCause::Silence),
        (false, None) => (LeaderChangeKind::Automatic, LeaderChangeCause::Start),
    };
    LeaderChangeReport {
        term: tenure.term,
        from: tenure.previous_leader.map(NodeId),
        to: node,
        kind,
        cause,
        detected_ms: tenure.detection_time.map(millis),
        gap_ms: tenure.write_gap.map(millis),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn leader_change_kind_and_cause_depend_on_the_previous_leader() {
        let tenure = Tenure {
            term: 7,
            previous_leader: Some(2),
            handed_over: false,
            detection_time: Some(Duration::from_millis(1_600)),
            write_gap: Some(Duration::from_micros(2_900_900)),
        };
        let kinds = [
            (tenure, (LeaderChangeKind::Automatic, LeaderChangeCause::Silence)),
            (Tenure { handed_over: true, ..tenure }, (LeaderChangeKind::Planned, LeaderChangeCause::HandedOver)),
            (Tenure { previous_leader: None, ..tenure }, (LeaderChangeKind::Automatic, LeaderChangeCause::Start)),
        ];
        for (tenure, expected) in kinds {
            let change = leader_change_report(NodeId(1), &tenure);
            assert_eq!((change.kind, change.cause), expected);
            assert_eq!(
                (change.term, change.to, change.detected_ms, change.gap_ms),
                (7, NodeId(1), Some(1_600), Some(2_900))
            );
        }
    }
}
