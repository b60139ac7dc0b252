//! The phases of an import. Each compares one kind of item with the cluster, and writes the items that are missing or changed.

pub(crate) mod attachments;
pub(crate) mod bookings;
pub(crate) mod consents;
pub(crate) mod directory;
pub(crate) mod lost_columns;
pub(crate) mod merges;
mod patients;
mod records;
