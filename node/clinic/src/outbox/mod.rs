//! Provisional work of a unit whose node has no majority (docs/decisions/replication.md).
//!
//! ```text
//! write ─► accept: the real rules on the forecast ─► entry, encrypted, synced ─► answer: provisional
//!                        ▲                                │ queue
//! read ──► forecast: the rows, with the queue applied ◄───┤
//!                                                         ▼ the link is back
//!          deliver: one at a time, encrypted again ─► log ─► result, or pending item ─► pending, resolve: a person decides
//! ```
//! The outbox keeps requests, not commands, because keys and versions may differ by the time of delivery. A [`Requests`] handle
//! sees either the node's rows or one forecast, so all reads and all encryption work on both. `crate::images` receives and
//! delivers files.

mod accept;
mod decisions;
mod deliver;
mod draft_properties;
mod entry;
mod export;
mod forecast;
mod load;
mod majority;
mod parts;
mod pending;
mod queue;
mod report;
pub mod service;
mod settings;
mod silent_units;
mod time_limit;
mod verdict;

pub use deliver::deliver_requests;
pub use draft_properties::OutboxAction;
pub use entry::{OutboxEntry, OutboxWork, WaitingFile, fuzz_decode};
pub use load::OutboxImportResult;
pub use pending::booking::{RequestedBooking, SlotHolder};
pub use pending::list::{PendingContent, PendingItem, PendingQuery};
pub use pending::patient::PendingWarnings;
pub use pending::resolve::Resolution;
pub use plantao_node_store::outbox::MirrorState;
pub use report::{DeliveryRound, EntrySummary, OutboxReport, OutboxState, RequestState};
pub use settings::{OutboxSettings, PROVISIONAL_SPAN_MAX};
pub use time_limit::DEFAULT_LIMIT_MS;
pub use verdict::lost_before_restore;

pub(super) use accept::{OutboxDecision, PreparedWrite};
pub(super) use entry::step_binding;
pub(super) use forecast::ForecastView;
pub(crate) use parts::FileParts;
pub(crate) use queue::QueuedEntry;
pub(super) use time_limit::OutagePhase;

use super::pipeline::handle::{Error, Requests};
use plantao_node_rules::RequestId;
use plantao_node_store::outbox::OutboxFiles;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::Notify;

/// The outbox of one node.
pub struct Outbox {
    settings: OutboxSettings,
    files: Arc<OutboxFiles>,
    queue: Mutex<queue::Queue>,
    contact: Mutex<majority::MajorityContact>,
    /// Held from a request's check until it is on disk and in the forecast, so that the next request is checked against it.
    accept_lock: tokio::sync::Mutex<()>,
    /// Held while a forecast is built.
    forecast_lock: tokio::sync::Mutex<()>,
    /// Wakes the delivery of requests.
    wake_delivery: Notify,
}

impl Outbox {
    /// Creates the outbox without reading the disk; see [`Requests::load_outbox`].
    pub fn new(settings: OutboxSettings, files: OutboxFiles) -> Self {
        Self {
            settings,
            files: Arc::new(files),
            queue: Mutex::default(),
            contact: Mutex::new(majority::MajorityContact::new()),
            accept_lock: tokio::sync::Mutex::default(),
            forecast_lock: tokio::sync::Mutex::default(),
            wake_delivery: Notify::new(),
        }
    }

    fn queue(&self) -> MutexGuard<'_, queue::Queue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn contact(&self) -> MutexGuard<'_, majority::MajorityContact> {
        self.contact.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs blocking work on the files.
    async fn on_disk<T: Send + 'static>(
        &self,
        work: impl FnOnce(&OutboxFiles) -> T + Send + 'static,
    ) -> Result<T, Error> {
        let files = Arc::clone(&self.files);
        plantao_node_base::work::blocking(move || work(&files)).await.map_err(|_| Error::Unknown)
    }
}

impl Requests {
    fn outbox(&self) -> &Outbox {
        &self.0.parts.outbox
    }
}

/// Derives an id deterministically from other ids, so that a retry finds the result of the first attempt.
pub(crate) fn derived_id(purpose: &str, from: &[&[u8]]) -> [u8; 16] {
    let digest =
        blake3::derive_key("plantao 2026-12 provisional work", &[&[purpose.as_bytes()], from].concat().concat());
    *digest.first_chunk().expect("a digest has 32 bytes")
}

pub(super) fn derived_request(purpose: &str, from: &[&[u8]]) -> RequestId {
    RequestId::from_bytes(derived_id(purpose, from))
}
