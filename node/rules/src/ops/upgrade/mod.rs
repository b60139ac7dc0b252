//! Raises the format level, once every present or future member was found to run a binary that supports the new level. The
//! proposer collects what the binaries support, and the rule checks against the rows that no such node was left out. The level
//! never falls. `model::level` lists the levels and their features.
//!
//! The cluster refuses a joining node that cannot read its level. One that slips in during a raise stops at the first
//! new entry, before it has a vote. A raise keeps the times at which earlier levels were reached, because some
//! deadlines count from them.

mod commands;

pub use crate::model::level::{
    LEVEL_4, LEVEL_5, LEVEL_6, LEVEL_7, LEVEL_FIRST, LEVEL_NEWEST, LEVEL_SERVED, LevelRow, NeedsFormatLevel,
    check_level, level, level_needed_to_read, level_reached_at,
};
pub use commands::{NodeLevelSupport, PROGRAMS_MAX, RaiseLevel, nodes_needing_level_check};
