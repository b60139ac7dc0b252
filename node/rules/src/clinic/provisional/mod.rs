//! Provisional work: the requests that a unit accepted while it was cut off, as the Raft log receives them.
//!
//! ```text
//! Deliver ── applied ─────────────────────────────────────────► result: confirmed
//!    ├─ it was so already ─► NoteDelivery ────────────────────► result: confirmed
//!    └─ refused ───────────► NoteDelivery ─► pending item ─► Resolve ─► result: resolved or discarded
//! ```
//! A request with a result is never delivered again. Results stay for good, like the audit trail, so an old outbox can be
//! imported at any time. The outbox itself belongs to one node, and no rule sees it (docs/decisions/replication.md).

mod action;
mod deliver;
mod resolve;
mod result;
mod rights;
pub(crate) mod rows;
mod served_unit;

pub(crate) use deliver::Delivery;
pub(crate) use rights::scope;

pub use action::OutboxAction;
pub use deliver::{LostAccessPolicy, RequestOrigin, has_lost_access};
pub use resolve::Resolve;
pub use result::{DeliveryVerdict, HeldRequest, NoteDelivery, PENDING_REQUESTS_MAX};
pub use rows::PendingItemTopic;
pub use served_unit::ServeUnit;

/// A provisional version is this number plus the position of its request in the outbox. No object has that many versions.
pub const VERSION_MIN: u32 = 1 << 31;
