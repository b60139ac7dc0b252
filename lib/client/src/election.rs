//! The two time limits of a period without a leader. Nodes, the web app and the command lines all use these, so that they agree.

use std::time::Duration;

/// An ordinary election, or a node's start, is over within this time, so a longer period without a leader is a fault. An election
/// by the fallback timers takes about half of it.
pub const ELECTION_TIME_MAX: Duration = Duration::from_secs(5);

/// A unit without a majority still counts as writable for this long, because writes wait out a usual election. This is shorter
/// than [`ELECTION_TIME_MAX`]: staff are waiting, so the page and the gateway react before anybody is alarmed.
pub const WRITABLE_WITHOUT_MAJORITY: Duration = Duration::from_secs(3);
