//! Retention periods, legal holds and erasures.

pub(super) mod erasure;
pub(super) mod erasure_list;
pub(super) mod expired;
pub(super) mod holds;
pub(super) mod patient;
pub(super) mod report;
pub(super) mod request;
