//! Who leads, as a matter of record: each change of leader, what an operator asked for before it, and what automation is
//! to do about the lead. Raft alone decides who leads; nothing here can make or unmake a leader.
//!
//! ```text
//! operator, leader task:  BeginHandover { to, reason } ─► row of the handover, until the next leader speaks
//! new leader:             NoteLeadership { term, … }   ─► row of the term, with reason and author of the handover
//! operator:               SetLead { change }           ─► one row: preferred, pause, maintenance, schedule, drained
//! ```

mod commands;
pub(crate) mod rows;

pub(crate) use commands::{BeginHandover, SetLead, end_orders_by};

pub use commands::{DRAINED_MAX, HISTORY_MAX, LeadChange, PAUSE_MS_MAX, SCHEDULE_MS_MAX};
pub use rows::{
    HandoverRow, LeadCause, LeadKind, LeadPolicy, Leadership, LeadershipRow, Pause, SCHEDULE_WINDOW_MS, Schedule,
};
