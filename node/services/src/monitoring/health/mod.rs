//! Health reports for operators: whether this node works, what is wrong in its environment, and which events it saw.
//! This module only observes.
//!
//! ```text
//! machine, configuration, consensus, images ─► Facts ─► checks (pure) ─► findings, each a case of `cases`
//! every second: Observation ─► changes since the last one (pure) ─► ring of 1,000 ─► watching clients
//! ```

pub mod cases;
mod checks;
mod convert;
mod encryption;
mod events;
mod facts;
mod machine;
mod media;
mod observation;
mod sensitive;
mod service;
mod timeline;

pub use cases::{CASES, Case, Verdict};
pub(crate) use convert::node_role;
pub use encryption::{plain_swap, plain_swap_at_boot};
pub use events::{EventRing, Warnings, watch_events};
pub use facts::Setup;
pub use machine::disk_fault;
pub use service::{HealthServices, Parts};
pub use timeline::Timeline;
