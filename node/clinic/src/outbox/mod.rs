//! Provisional work of a unit whose node has no majority (docs/decisions/replication.md).
//!
//! ```text
//! write ─► accept: the real rules on the forecast ─► entry, encrypted, synced ─► answer: provisional
//!                        ▲                                │ queue
//! read ──► forecast: the rows, with the queue applied ◄───┤
//!                                                         ▼ the link is back
//!          deliver: one at a time, encrypted again ─► log ─► result, or pending item ─► a person decides
//! ```
//! The outbox keeps requests, not commands, because keys and versions may differ by the time of delivery. A `Requests` sees either
//! the node's rows or one forecast, so all reads and all encryption work on both. `crate::pipeline::provisional` has the queue and
//! the forecast, `crate::pending` has the pending items, and `crate::images` receives and delivers files.

mod accept;
mod decisions;
mod deliver;
mod export;
pub(crate) mod gaps;
mod load;
mod parts;
mod replay;
mod report;
mod silent_units;
mod verdict;
mod withdrawn;

pub use deliver::deliver_requests;
pub use gaps::PendingItemChartGaps;
pub use load::OutboxImportResult;
pub use plantao_node_store::outbox::MirrorState;
pub use report::{EntrySummary, OutboxReport, RequestState};
pub use verdict::lost_work_commands;

pub(super) use accept::{AcceptResult, PreparedWrite};
pub(crate) use parts::FileParts;

use crate::pipeline::handle;

handle! {
    /// Accepts, stores and delivers the requests in the outbox.
    pub struct OutboxRequests;
}
