//! The agenda, its bookings and blocks, the undoing of changes, and the pending items of an outage.

pub(super) mod blocks;
pub(super) mod booking;
pub(super) mod calendar;
pub(super) mod changes;
mod grid;
mod occupancy;
mod odd_day;
pub(super) mod pending;
mod silent_units;
mod undo;
pub(super) mod undo_day;
