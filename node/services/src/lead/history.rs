//! Records each change of leader in the log. The new leader proposes the entry after the first entry of its term is
//! committed, so no request waits for it.

use plantao_client_core::identity::Identity;
use plantao_domain::lead::{LeadCause, LeadKind, Leadership};
use plantao_domain::{Actor, Command, NodeId, Outcome};
use plantao_node_data::requests::{Requests, propose_as_node};
use plantao_node_raft::consensus::{Tenure, Tenures};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::time::sleep;
use tracing::{info, warn};

/// The retry delay while no leader accepts the entry.
const RETRY_AFTER: Duration = Duration::from_millis(500);
/// The limit on attempts for one term. With the request layer's own timeouts, they last more than half an hour.
const TRIES_MAX: u32 = 200;

/// The operator and the reason behind a forced election, kept until this node leads. Clones share their state.
#[derive(Clone, Default)]
pub struct ForcedElection(Arc<Mutex<Option<(Actor, String)>>>);

impl ForcedElection {
    /// Attributes the next term in which this node leads to this operator.
    pub(super) fn set(&self, actor: Actor, reason: &str) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Some((actor, reason.to_owned()));
    }

    /// Forgets the operator, because this node was not elected.
    pub(super) fn clear(&self) {
        self.take();
    }

    fn take(&self) -> Option<(Actor, String)> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).take()
    }
}

/// Records each term that this node leads, while the node runs. `tenures` must have been subscribed since Raft started.
pub async fn note_tenures(requests: Requests, identity: Identity, forced: ForcedElection, mut tenures: Tenures) {
    while let Some(tenure) = tenures.next().await {
        let mut told = leadership(NodeId(requests.consensus().node()), &tenure);
        if let Some((actor, reason)) = forced.take().filter(|_| !tenure.handed_over) {
            (told.kind, told.cause) = (LeadKind::Forced, LeadCause::Failover);
            announce(&requests, actor, &told, reason).await;
        }
        info!(
            term = told.term,
            from = told.from.map_or(0, |node| node.0),
            cause = ?told.cause,
            detected_ms = told.detected_ms,
            gap_ms = told.gap_ms,
            "this node leads"
        );
        note(&requests, &identity, told).await;
    }
}

/// Records who forced the election in the audit trail. This comes afterwards, because nothing can be written without a leader.
async fn announce(requests: &Requests, actor: Actor, told: &Leadership, reason: String) {
    let command =
        Command::BeginHandover { to: told.to, term: told.term.saturating_sub(1), cause: LeadCause::Failover, reason };
    match requests.propose_once(actor, command).await.map(|written| written.outcome) {
        Ok(Outcome::Rejected(rejection)) => {
            warn!(term = told.term, %rejection, "a failover has no reason in the trail")
        }
        Ok(_) => {}
        Err(error) => warn!(term = told.term, %error, "a failover has no reason in the trail"),
    }
}

/// Proposes the change of leader, with retries. The entry describes the past, so a later leader can accept it too.
async fn note(requests: &Requests, identity: &Identity, told: Leadership) {
    for _ in 0..TRIES_MAX {
        match propose_as_node(requests, identity, Command::NoteLeadership(told)).await.map(|written| written.outcome) {
            Ok(Outcome::Rejected(rejection)) => {
                warn!(term = told.term, %rejection, "the change of leader is not in the history");
                return;
            }
            Ok(_) => return,
            Err(_) => sleep(RETRY_AFTER).await,
        }
    }
    warn!(term = told.term, "the change of leader is not in the history: no leader took it");
}

fn leadership(node: NodeId, tenure: &Tenure) -> Leadership {
    let millis = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
    let (kind, cause) = match (tenure.handed_over, tenure.from) {
        (true, _) => (LeadKind::Planned, LeadCause::HandedOver),
        (false, Some(_)) => (LeadKind::Automatic, LeadCause::Silence),
        (false, None) => (LeadKind::Automatic, LeadCause::Start),
    };
    Leadership {
        term: tenure.term,
        from: tenure.from.map(NodeId),
        to: node,
        kind,
        cause,
        detected_ms: tenure.detected.map(millis),
        gap_ms: tenure.gap.map(millis),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kind_and_cause_of_a_leader_change_follow_from_the_previous_leadership() {
        let tenure = Tenure {
            term: 7,
            from: Some(2),
            handed_over: false,
            detected: Some(Duration::from_millis(1_600)),
            gap: Some(Duration::from_micros(2_900_900)),
        };
        let kinds = [
            (tenure, (LeadKind::Automatic, LeadCause::Silence)),
            (Tenure { handed_over: true, ..tenure }, (LeadKind::Planned, LeadCause::HandedOver)),
            (Tenure { from: None, ..tenure }, (LeadKind::Automatic, LeadCause::Start)),
        ];
        for (tenure, expected) in kinds {
            let told = leadership(NodeId(1), &tenure);
            assert_eq!((told.kind, told.cause), expected);
            assert_eq!((told.term, told.to, told.detected_ms, told.gap_ms), (7, NodeId(1), Some(1_600), Some(2_900)));
        }
    }
}
