//! The tasks that decide which node leads: automatic leadership transfers, fast failover, and the timing of each change.

pub mod disk_space;
pub(super) mod disk_timer;
pub(super) mod fitness;
pub(super) mod leader_reach;
pub mod leader_tasks;
pub mod membership;
pub(super) mod row_verification;
pub(super) mod silence;
pub(super) mod stalled_lead;
pub(super) mod stalled_transfer;
pub(super) mod succession;
pub(super) mod tenure;
