//! A patient's chart and its records.

pub(super) mod alerts;
mod cards;
pub(crate) mod decisions;
mod finish_booking;
pub(super) mod held_items;
pub(super) mod imported_columns;
pub(super) mod notes;
pub(super) mod overview;
pub(super) mod record;
