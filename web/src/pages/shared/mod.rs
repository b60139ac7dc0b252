//! Lookups, wording and page parts that several areas use.

pub(super) mod agenda_view;
pub(super) mod booking_history;
pub(super) mod claims;
pub(super) mod directory;
pub(super) mod patient_bookings;
pub(super) mod patient_header;
pub(super) mod patient_list;
pub(super) mod patients;
pub(crate) mod pending_bookings;
pub(super) mod routing;
pub(super) mod separation;
pub(super) mod units;
pub(crate) mod words;
