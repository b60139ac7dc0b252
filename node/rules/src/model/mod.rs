//! The parts that every rule uses: the `Rule` trait, row helpers, outcomes, shared values, limits, format levels and clocks.

pub(crate) mod audit_entry;
pub(crate) mod level;
pub mod limits;
pub mod outcome;
pub mod row;
pub(crate) mod rule;
pub mod time_of_day;
pub(crate) mod values;
pub mod wait_clock;
