//! The tasks that decide which node leads: automatic leadership transfers, fast failover, and the timing of each change.

pub(super) mod fast_failover;
pub(super) mod leader_reach;
pub mod leader_tasks;
pub(super) mod stalled_leader;
pub(super) mod tenure;
