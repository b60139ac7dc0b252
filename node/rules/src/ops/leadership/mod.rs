//! The replicated record of leadership: each leader change, the handover that was announced before it, and the policy for
//! automatic changes. Raft alone elects the leader; these rows cannot elect or depose one.
//!
//! ```text
//! operator, leader task:  BeginHandover { to, reason } ─► row of the handover, until the next leader reports
//! new leader:             NoteLeadership { term, … }   ─► row of the term, with reason and author of the handover
//! operator:               SetLeadershipPolicy          ─► one row: preferred, pause, maintenance, schedule, drained
//! ```

mod commands;
pub(crate) mod rows;

pub(crate) use commands::cancel_policy_changes_by;

pub use commands::{
    BeginHandover, DRAINED_MAX, LEADER_CHANGES_MAX, LeadershipPolicyChange, PAUSE_MS_MAX, SCHEDULE_MS_MAX,
    SetLeadershipPolicy,
};
pub use rows::{
    HandoverRow, LeaderChangeCause, LeaderChangeKind, LeaderChangeReport, LeaderChangeRow, LeadershipPolicy,
    NodeMaintenance, PauseWindow, SCHEDULE_WINDOW_MS, ScheduledSwitchover,
};
