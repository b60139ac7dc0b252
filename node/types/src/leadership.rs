//! The reasons for a change of leader. Raft names the reason of a handover, and the rules record it.

use minicbor::{Decode, Encode};

/// Why the leader changed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum LeaderChangeCause {
    /// An automatic failover: the previous leader stopped answering.
    #[n(0)]
    Silence,
    /// The new leader had not heard from any leader since it started.
    #[n(1)]
    Start,
    /// The previous leader handed over on its own, for example at shutdown.
    #[n(2)]
    HandedOver,
    /// An operator's switchover.
    #[n(3)]
    Switchover,
    /// A scheduled switchover.
    #[n(4)]
    Scheduled,
    /// An operator moved leadership back to the preferred node.
    #[n(5)]
    Failback,
    /// Leadership moved automatically: back to the preferred node, or away from a node without keys.
    #[n(6)]
    Preferred,
    /// The previous leader was drained.
    #[n(7)]
    Drain,
    /// The leader's clock disagreed with a majority.
    #[n(8)]
    Clock,
    /// An operator forced an election. An automatic failover is `Silence`.
    #[n(9)]
    Failover,
}
