//! Images and documents of a unit that is cut off.
//!
//! ```text
//! intake: chunk ─► type, size, SHA-256 ─► part in the outbox … ─► thumbnail ─► entry ─► answer: provisional
//! deliver: parts ─► the ordinary upload, in its author's name ─► two sites ─► result
//! ```
//! A waiting file is never acknowledged. `crate::outbox` keeps its parts and shows it in the forecast.

mod deliver;
mod intake;

pub use deliver::deliver_files;
pub(super) use intake::OutboxUploadsInProgress;
pub use intake::{FileChunk, OutboxUploadProgress};
