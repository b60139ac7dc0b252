//! Pending items: provisional changes that the cluster could not apply, and that a person must resolve.

pub(super) mod booking;
pub(super) mod list;
pub(super) mod patient;
pub(super) mod resolve;
