//! Health reports for operators: whether this node works, what is wrong in its environment, and which events it saw.
//! This module only observes.
//!
//! ```text
//! this node's findings ─► those against its claim to save (health), those with a check (doctor)
//! every second: ClusterObservation ─► changes since the last one (pure) ─► ring of 1,000 ─► watching clients
//! ```

mod convert;
mod events;
mod observation;
mod sensitive;
mod service;
mod timeline;

pub(crate) use convert::node_role;
pub use events::{EventRing, watch_events};
pub use service::{HealthParts, HealthServices};
pub use timeline::LogAges;
