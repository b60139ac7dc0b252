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
mod booking;
mod contact;
mod decisions;
mod deliver;
mod entry;
mod export;
mod forecast;
mod load;
mod parts;
mod patient;
mod pending;
mod queue;
mod report;
mod resolve;
mod settings;
mod shape;
mod silence;
mod term;
mod verdict;

pub use booking::{Holder, RequestedBooking};
pub use deliver::deliver_requests;
pub use entry::{Entry, WaitingFile, Work, fuzz_decode};
pub use load::Imported;
pub use patient::Undecided;
pub use pending::{Pending, PendingContent, PendingQuery};
pub use plantao_node_store::outbox::Mirror;
pub use report::{Listed, Report, RequestState, Round, State};
pub use resolve::Resolution;
pub use settings::{OutboxSettings, PROVISIONAL_SPAN_MAX};
pub use shape::Action;
pub use term::USUAL_TERM_MS;
pub use verdict::lost_before_restore;

pub(super) use accept::{OutboxDecision, PreparedWrite};
pub(super) use entry::step_binding;
pub(super) use forecast::ForecastView;
pub(crate) use parts::Parts;
pub(crate) use queue::QueuedEntry;
pub(super) use term::Phase;

use super::{Error, Requests};
use plantao_domain::RequestId;
use plantao_node_store::outbox::OutboxFiles;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::Notify;

/// The outbox of one node.
pub struct Outbox {
    settings: OutboxSettings,
    files: Arc<OutboxFiles>,
    queue: Mutex<queue::Queue>,
    contact: Mutex<contact::Contact>,
    /// Held from a request's check until it is on disk and in the forecast, so that the next request is checked against it.
    turn: tokio::sync::Mutex<()>,
    /// Held while a forecast is built.
    building: tokio::sync::Mutex<()>,
    /// Wakes the delivery of requests.
    news: Notify,
}

impl Outbox {
    /// Creates the outbox without reading the disk; see [`Requests::load_outbox`].
    pub fn new(settings: OutboxSettings, files: OutboxFiles) -> Self {
        Self {
            settings,
            files: Arc::new(files),
            queue: Mutex::default(),
            contact: Mutex::new(contact::Contact::new()),
            turn: tokio::sync::Mutex::default(),
            building: tokio::sync::Mutex::default(),
            news: Notify::new(),
        }
    }

    fn queue(&self) -> MutexGuard<'_, queue::Queue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn contact(&self) -> MutexGuard<'_, contact::Contact> {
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
