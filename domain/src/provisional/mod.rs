//! Provisional work: the requests that a unit accepted while it was cut off, as the Raft log receives them.
//!
//! ```text
//! Deliver ── applied ─────────────────────────────────────────► result: confirmed
//!    ├─ it was so already ─► NoteDelivery ────────────────────► result: confirmed
//!    └─ refused ───────────► NoteDelivery ─► pending item ─► Resolve ─► result: resolved or discarded
//! ```
//! A request with a result is never delivered again. Results stay for good, like the audit trail, so an old outbox can be
//! imported at
//! any time. The outbox itself belongs to one node, and no rule sees it (docs/decisions/replication.md).

mod action;
mod deliver;
mod home;
mod note;
mod resolve;
mod rights;
pub(crate) mod rows;

pub(crate) use deliver::Deliver;
pub(crate) use rights::scope;

pub use action::Action;
pub use deliver::{LostAccessPolicy, Origin, has_lost_access};
pub use home::ServeUnit;
pub use note::{HeldRequest, NoteDelivery, STEPS_MAX, Verdict};
pub use resolve::Resolve;
pub use rows::Topic;

/// A provisional version is this number plus the position of its request in the outbox. No object has that many versions.
pub const VERSION_MIN: u32 = 1 << 31;
