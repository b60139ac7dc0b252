//! Remembers when a leader was last heard, and learns how late its heartbeats usually are on each link.
//!
//! ```text
//! last message ── heartbeat interval ──► due ── usual delay ──► late: probe ── usual delay + 100 ms ──► suspected
//! ```
//! The usual delay is the longest recent delay on that link (`links::delays`), and the diagram has it twice. So after a very late
//! heartbeat, this node tolerates about twice that lateness before it suspects that leader. On a bad link, the election timers
//! fire first.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use tokio::time::Instant;

use crate::consensus::adapter::raft_config::Timers;
use crate::consensus::adapter::types::LeaderId;
use crate::consensus::links::delays::RecentMaxDelay;
use crate::locked::Locked as _;

/// A probe's timeout on a low-latency link is this time plus the usual delay.
const PROBE_TIME_MIN: Duration = Duration::from_millis(100);
/// How long a link is watched before its delays count as known.
const LEARNING_TIME: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Debug)]
struct LeaderLink {
    first_heard_at: Instant,
    delay: RecentMaxDelay,
}

#[derive(Default, Debug)]
struct HeartbeatHistory {
    last_heartbeat: Option<(LeaderId, Instant)>,
    links: BTreeMap<u64, LeaderLink>,
}

/// How long to wait for the current leader.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct HeartbeatDeadline {
    pub(crate) heard_at: Instant,
    pub(crate) late_at: Instant,
    /// The probe's timeout, before the link's round trips are added.
    pub(crate) probe_timeout: Duration,
}

/// Records when this node last heard a leader, and the heartbeat delays on its link to each leader.
#[derive(Debug)]
pub(crate) struct HeartbeatDelays {
    timers: Timers,
    history: Mutex<HeartbeatHistory>,
}

impl HeartbeatDelays {
    pub(crate) fn new(timers: Timers) -> Self {
        Self { timers, history: Mutex::default() }
    }

    /// Records that a message from `leader` has arrived.
    pub(crate) fn record_heartbeat(&self, leader: LeaderId, now: Instant) {
        let mut history = self.history.locked();
        let previous = history.last_heartbeat.replace((leader, now)).filter(|(former, _)| *former == leader);
        // A silence that outlasts the election timers is an outage, and says nothing about the link while it works.
        let silence = previous.map(|(_, at)| now - at).filter(|silence| *silence < self.timers.leader_silence_max());
        let new = LeaderLink { first_heard_at: now, delay: RecentMaxDelay::new(now) };
        let link = history.links.entry(leader.node_id).or_insert(new);
        link.delay.record_delay(silence.unwrap_or_default().saturating_sub(self.timers.heartbeat()), now);
    }

    /// When any leader was last heard; `None` if none was since this node started.
    pub(crate) fn heard_at(&self) -> Option<Instant> {
        self.history.locked().last_heartbeat.map(|(_, at)| at)
    }

    /// Returns how long to wait for `leader`. `None` unless it was the last leader heard, over a link whose delays are known.
    pub(crate) fn heartbeat_deadline(&self, leader: LeaderId) -> Option<HeartbeatDeadline> {
        let history = self.history.locked();
        let (_, heard_at) = history.last_heartbeat.filter(|(last_leader, _)| *last_leader == leader)?;
        let link = history.links.get(&leader.node_id).filter(|link| heard_at - link.first_heard_at >= LEARNING_TIME)?;
        let delay = link.delay.get();
        let late_at = heard_at + self.timers.heartbeat() + delay;
        Some(HeartbeatDeadline { heard_at, late_at, probe_timeout: PROBE_TIME_MIN + delay })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FIRST: LeaderId = LeaderId { term: 1, node_id: 1 };

    struct Follower {
        heartbeat_delays: HeartbeatDelays,
        now: Instant,
    }

    impl Follower {
        fn new() -> Self {
            Self { heartbeat_delays: HeartbeatDelays::new(Timers::Wan), now: Instant::now() }
        }

        /// Hears `count` messages, and returns after how many milliseconds of silence it would suspect their sender.
        fn hear(&mut self, leader: LeaderId, count: u32, every_ms: u64) -> Option<u128> {
            for _ in 0..count {
                self.now += Duration::from_millis(every_ms);
                self.heartbeat_delays.record_heartbeat(leader, self.now);
            }
            self.heartbeat_delays
                .heartbeat_deadline(leader)
                .map(|patience| (patience.late_at + patience.probe_timeout - self.now).as_millis())
        }
    }

    #[test]
    fn late_heartbeat_extends_the_leader_timeout_for_at_most_half_an_hour() {
        let mut follower = Follower::new();
        assert_eq!(follower.hear(FIRST, 8, 250), None, "the link is not known yet");
        assert_eq!(follower.hear(FIRST, 1, 250), Some(450));
        assert_eq!(follower.hear(FIRST, 1, 850), Some(1_550));
        assert_eq!(follower.hear(FIRST, 4 * 60 * 20, 250), Some(1_550));
        assert_eq!(follower.hear(FIRST, 4 * 60 * 11, 250), Some(450));
    }

    #[test]
    fn outages_elections_and_other_links_do_not_change_a_links_usual_delay() {
        let mut follower = Follower::new();
        follower.hear(FIRST, 10, 250);
        assert_eq!(follower.hear(FIRST, 1, 60_000), Some(450));
        assert_eq!(follower.hear(LeaderId { term: 2, node_id: 3 }, 10, 700), Some(1_250));
        assert_eq!(follower.heartbeat_delays.heartbeat_deadline(FIRST), None);
        assert_eq!(follower.hear(LeaderId { term: 3, ..FIRST }, 1, 900), Some(450));
    }
}
