//! Decides which node leads and which nodes vote: leadership transfers, membership changes, and a node's fitness to lead.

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
