//! Raising the format level. A level is raised once every node that is a member, or is to be one, was found to run a program
//! that reads it: programs are found out by whoever proposes, and here it is held against the rows that no such node was
//! left out. It never falls. What the levels are and what waits for them is in [`level`](mod@crate::level).

mod commands;

pub(crate) use commands::RaiseLevel;

pub use crate::level::{
    LEVEL_4, LEVEL_5, LEVEL_6, LEVEL_7, LEVEL_FIRST, LEVEL_NEWEST, LEVEL_SERVED, LevelRow, Leveled, admits, level,
    level_needed, reached_at,
};
pub use commands::{Capability, PROGRAMS_MAX, nodes};
