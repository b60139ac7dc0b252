//! Raises the format level, once every present or future member was found to run a binary that supports the new level. The
//! proposer collects what the binaries support, and the rule checks against the rows that no such node was left out. The level
//! never falls. [`level`](mod@crate::level) lists the levels and their features.

mod commands;

pub(crate) use commands::RaiseLevel;

pub use crate::level::{
    LEVEL_4, LEVEL_5, LEVEL_6, LEVEL_7, LEVEL_FIRST, LEVEL_NEWEST, LEVEL_SERVED, LevelRow, NeedsFormatLevel, admits,
    level, level_needed, reached_at,
};
pub use commands::{Capability, PROGRAMS_MAX, nodes};
