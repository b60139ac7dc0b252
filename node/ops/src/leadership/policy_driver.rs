//! Applies the leadership policy in the rows to this node. It gives Raft the preferred and drained nodes and switches
//! elections on or off. It gives the leader's tasks their handover plan.
//!
//! ```text
//! policy row ─► preferred, drained ─► consensus                  (each node, twice a second)
//!            ─► paused: stands for no election by itself
//!            ─► paused, maintenance, schedule ─► handover plan ─► LeaderTasks ─► hand_over
//! ```
//! A pause ends when this node's clock reaches its end, or when the node has known of it for its full length, whichever comes
//! first. A node therefore needs no leader to learn that it may elect one. A pause must not leave the cluster without a leader
//! either: once a leader has begun a handover, nodes stand for election until one of them leads.
//!
//! An interrupted handover and a leader that restarts cause an election during a pause too.

use super::{Error, Handover, hand_over};
use plantao_net::identity::Identity;
use plantao_node_clinic::pipeline::{Requests, node_actor};
use plantao_node_raft::consensus::{DueSwitchover, HandoverDriver, HandoverPlan, LeaderPreference, TransferError};
use plantao_node_rules::ops::leadership::{LeaderChangeCause, LeadershipPolicy, PauseWindow};
use plantao_node_rules::{ClusterTime, NodeId, rows};
use std::time::Duration;
use tokio::time::Instant;

/// A leadership transfer begins within this time of its announcement in the log, because it waits for nothing else.
const HANDOVER_BEGINS_WITHIN: Duration = Duration::from_secs(2);

/// Applies the leadership policy to one node.
pub struct LeadershipPolicyDriver {
    requests: Requests,
    identity: Identity,
    /// The latest pause, and when this node first saw it.
    pause: Option<(PauseWindow, Instant)>,
    /// The term of the latest handover in the log, and when this node first saw it.
    announced: Option<(u64, Instant)>,
}

impl LeadershipPolicyDriver {
    pub fn new(requests: Requests, identity: Identity) -> Self {
        Self { requests, identity, pause: None, announced: None }
    }

    fn is_paused(&mut self, policy: &LeadershipPolicy, now: ClusterTime, at: Instant) -> bool {
        let Some(pause) = &policy.pause else {
            self.pause = None;
            return false;
        };
        self.pause.take_if(|(seen, _)| seen != pause);
        let (_, first) = self.pause.get_or_insert_with(|| (pause.clone(), at));
        is_pause_in_force(pause, now, at.saturating_duration_since(*first))
    }

    /// Tells Raft of a handover announced in the log, once the leader is silent. Raft's own transfer request may have reached no
    /// surviving node.
    fn detect_announced_handover(&mut self, at: Instant) {
        // A read error can be ignored here, because unreadable rows stop the node.
        let announced = rows::handover(&**self.requests.state()).ok().flatten().map(|handover| handover.term);
        if announced != self.announced.map(|(term, _)| term) {
            self.announced = announced.map(|term| (term, at));
        }
        let consensus = self.requests.consensus();
        let election_max = consensus.timers().election_max();
        if let Some((term, seen)) = self.announced
            && !consensus.is_leader()
            && let seen_for = at.saturating_duration_since(seen)
            && has_handover_begun(seen_for, consensus.time_since_leader_contact(), election_max)
        {
            consensus.record_leadership_given_up(term);
        }
    }
}

/// Whether a handover announced `seen_for` ago has begun: the leader fell silent at about that time, and for longer than an
/// election takes. A leader that was heard for longer never began the transfer, and is silent for another reason.
fn has_handover_begun(seen_for: Duration, silent_for: Option<Duration>, election_max: Duration) -> bool {
    // A node that has heard no leader since it started counts from when it read the announcement.
    let silent_for = silent_for.unwrap_or(seen_for);
    silent_for > election_max && seen_for <= silent_for + HANDOVER_BEGINS_WITHIN
}

/// Whether the pause is still in force. `seen_for`, the time that this node has known of it, bounds it if the clock is wrong.
fn is_pause_in_force(pause: &PauseWindow, now: ClusterTime, seen_for: Duration) -> bool {
    let length = u64::try_from(pause.until.millis().saturating_sub(pause.since.millis())).unwrap_or(0);
    pause.is_active(now) && seen_for < Duration::from_millis(length)
}

fn leader_preference(policy: &LeadershipPolicy, now: ClusterTime) -> LeaderPreference {
    LeaderPreference {
        preferred: policy.preferred.map(|node| node.get()),
        drained: policy.drained_nodes(now).iter().map(|node| node.get()).collect(),
    }
}

impl HandoverDriver for LeadershipPolicyDriver {
    fn plan(&mut self) -> HandoverPlan {
        // Unreadable rows stop the node elsewhere. Until then, start no automatic handover.
        let Ok(policy) = rows::leadership_policy(&**self.requests.state()) else {
            return HandoverPlan { scheduled: None, automatic_transfers_paused: true };
        };
        let now = self.requests.consensus().cluster_time();
        let paused = self.is_paused(&policy, now, Instant::now());
        if paused {
            self.detect_announced_handover(Instant::now());
        }
        let consensus = self.requests.consensus();
        consensus.set_leader_preference(leader_preference(&policy, now));
        let voters = consensus.status().members.iter().filter(|member| member.voter).count();
        // A sole voter ignores the pause, because no other node could take leadership or give it back.
        consensus.set_elections_enabled(!paused || voters <= 1 || consensus.is_leadership_vacant());
        let due = policy.schedule.as_ref().filter(|schedule| schedule.is_due(now));
        HandoverPlan {
            scheduled: due.map(|schedule| DueSwitchover { to: schedule.to.map(|node| node.get()) }),
            automatic_transfers_paused: paused || policy.is_in_maintenance(now),
        }
    }

    async fn hand_over(&mut self, to: u64, cause: LeaderChangeCause, deadline: Instant) -> Result<(), TransferError> {
        let reason = match (cause, rows::leadership_policy(&**self.requests.state())) {
            (LeaderChangeCause::Scheduled, Ok(policy)) => policy.schedule.map(|it| it.reason).unwrap_or_default(),
            _ => String::new(),
        };
        let wanted = Handover { to: Some(NodeId(to)), expect_leader: Some(self.requests.node()), cause, reason };
        match hand_over(&self.requests, node_actor(&self.identity), &wanted, deadline).await {
            Ok(_) => Ok(()),
            Err(Error::Transfer(error)) => Err(error),
            Err(Error::OtherLeader { actual, .. }) => {
                Err(TransferError::NotLeader { leader: (actual != 0).then_some(actual) })
            }
            // The target was drained meanwhile, or there is no majority. The next check decides again.
            Err(_) => Err(TransferError::NoCandidate),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_node_rules::ActorId;

    #[test]
    fn pause_ends_at_its_end_time_or_after_its_full_duration() {
        let time = ClusterTime::saturating_from_millis;
        let pause =
            PauseWindow { since: time(1_000), until: time(61_000), reason: String::new(), by: ActorId::default() };
        let minute = Duration::from_secs(60);
        assert!(is_pause_in_force(&pause, time(60_999), Duration::ZERO));
        assert!(!is_pause_in_force(&pause, time(61_000), Duration::ZERO), "its time has come");
        assert!(is_pause_in_force(&pause, time(0), minute - Duration::from_millis(1)));
        assert!(!is_pause_in_force(&pause, time(0), minute), "this node's clock stands still, or is hours behind");
    }

    #[test]
    fn handover_has_begun_if_the_leader_fell_silent_at_its_announcement() {
        let (ms, max) = (Duration::from_millis, Duration::from_millis(1_200));
        assert!(!has_handover_begun(ms(900), Some(ms(900)), max), "it may be under way");
        assert!(has_handover_begun(ms(1_300), Some(ms(1_250)), max));
        assert!(has_handover_begun(ms(60_000), Some(ms(59_000)), max), "and nobody has led since");
        assert!(!has_handover_begun(ms(60_000), Some(ms(1_300)), max), "it went on leading for a minute");
        assert!(!has_handover_begun(ms(100), None, max), "this node has just started: the leader may be there");
        assert!(has_handover_begun(ms(1_300), None, max));
    }
}
