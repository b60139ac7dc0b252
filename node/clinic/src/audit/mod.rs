//! Reads, verifies and watches the audit trail, with the gRPC services for both.

pub mod accesses;
pub mod convert;
pub mod dropped;
mod service;
pub(super) mod trail;
pub mod unit_changes;
pub(crate) mod watch_service;

use crate::pipeline::handle;

handle! {
    /// Reads, watches and checks the audit trail.
    pub(crate) struct Audit;
}
