//! Pending items: provisional changes that the cluster could not apply, and that a person must resolve.

pub mod convert;
pub(crate) mod list;
mod patient;
pub(crate) mod resolve;
pub mod service;

use crate::pipeline::handle;

handle! {
    /// Lists and resolves pending items.
    pub(crate) struct PendingItems;
}
