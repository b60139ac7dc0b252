//! Counts the tasks that wait for the signed-in person, for the entries of the menu.

pub(crate) mod blocked_bookings;
pub(crate) mod cache;
pub(crate) mod copy_tasks;
pub(crate) mod handover_tasks;
pub(crate) mod import_tasks;
pub(crate) mod privacy_tasks;
