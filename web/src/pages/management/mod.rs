//! The manager's pages for people, programs, professionals, rooms and units.

pub(super) mod people;
pub(super) mod programs;
pub(super) mod unit;
