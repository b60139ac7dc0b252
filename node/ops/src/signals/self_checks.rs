//! The results of a node's self-checks. They travel as bits in the link report (`docs/formats.md`), so every node knows
//! them within a second or two, and a Hello does not grow while they stay the same.

use plantao_node_raft::consensus::{Consensus, RaftStatus};
use std::time::{Duration, Instant};

/// Two learners hear of each other through the voters, and in a large cluster only every few seconds.
const INDIRECT_SILENCE_MAX: Duration = Duration::from_secs(10);
const MINUTE_SHIFT: u32 = 17;
/// The minute counter wraps after this many minutes, which is more than a day.
const MINUTES: i64 = 2_048;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u32)]
pub(crate) enum SelfCheck {
    /// The node's web app serves its own staff, if only provisionally or to read.
    ServesOwnStaff = 1,
    /// The node's web app can save the work of the gateway's visitors.
    ServesVisitors = 1 << 1,
    /// The node has the root key, a working disk and a majority, or waits for an election.
    CanWrite = 1 << 2,
    /// The node can write, and accepts programs through a tunnel.
    ServesPrograms = 1 << 3,
    /// The node's last probe of the gateway found the right certificate.
    ReachedGateway = 1 << 4,
    /// The node has examined itself since its start, so a following bit that is clear is a finding too.
    SelfChecked = 1 << 5,
    /// The node has applied the entries that the leader had seconds ago, and its disk takes writes.
    CanStore = 1 << 6,
    /// A majority has confirmed a read of the node seconds ago.
    Confirmed = 1 << 7,
    HasRootKey = 1 << 8,
    ExpectsWebApp = 1 << 9,
    WebAppsReached = 1 << 10,
    WebAppFails = 1 << 11,
    /// The node's own web app runs, and the address in its links does not lead to it.
    WebAppLostAddress = 1 << 12,
    WebAppUnchecked = 1 << 13,
    /// The mail server has accepted the node. The minute of that follows these bits.
    MailAccepted = 1 << 14,
    MailRetried = 1 << 15,
    MailFails = 1 << 16,
    RefusesImages = 1 << 28,
    LogDeleted = 1 << 29,
    /// The node's data has a format level that the node does not serve. It then sets no other bit.
    Unserved = 1 << 30,
    WouldNotStart = 1 << 31,
}

#[derive(Clone, Copy, Default, Debug)]
pub(crate) struct SelfCheckFlags {
    bits: u32,
    pub(crate) age: Duration,
}

impl SelfCheckFlags {
    /// Returns the self-checks that `node` last reported, or `None` if it is silent. Two nodes of which one votes exchange their reports every second.
    pub(crate) fn reported_by(
        consensus: &Consensus,
        status: &RaftStatus,
        node: u64,
        silence_max: Duration,
    ) -> Option<Self> {
        let (bits, age) = consensus.reachability().offer_flags(node, Instant::now())?;
        let votes = |node| status.member(node).is_some_and(|member| member.voter);
        let silence_max = if votes(node) || votes(status.node) { silence_max } else { INDIRECT_SILENCE_MAX };
        (age <= silence_max + consensus.round_trips().to_peer(node) * 2).then_some(Self { bits, age })
    }

    pub(crate) fn announce(self, consensus: &Consensus) {
        consensus.reachability().set_offer_flags(self.bits, Instant::now());
    }

    pub(crate) const fn has(self, check: SelfCheck) -> bool {
        self.bits & check as u32 != 0
    }

    pub(crate) fn with(self, results: impl IntoIterator<Item = (SelfCheck, bool)>) -> Self {
        let set = results.into_iter().filter(|(_, holds)| *holds);
        Self { bits: set.fold(self.bits, |bits, (check, _)| bits | check as u32), ..self }
    }

    pub(crate) fn with_mail_accepted(self, at_ms: i64) -> Self {
        let minute = u32::try_from((at_ms / 60_000).rem_euclid(MINUTES)).unwrap_or(0);
        Self { bits: self.bits | SelfCheck::MailAccepted as u32 | minute << MINUTE_SHIFT, ..self }
    }

    /// Returns the time since the mail server accepted the node. It may be up to a minute too long.
    pub(crate) fn mail_accepted_age(self, now_ms: i64) -> Duration {
        /// The other node's time may be this far ahead.
        const AHEAD_MS: i64 = 3_600_000;
        let since_ms = now_ms + AHEAD_MS - i64::from(self.bits >> MINUTE_SHIFT) % MINUTES * 60_000;
        Duration::from_millis((since_ms.rem_euclid(MINUTES * 60_000) - AHEAD_MS).try_into().unwrap_or(0))
    }
}
