//! The state of a node's provisional work: the outbox's queue, its forecast, and the time without a majority. Every read
//! depends on this state. `crate::outbox` accepts and delivers the requests.

pub(crate) mod draft_properties;
pub mod entry;
pub(crate) mod forecast;
pub mod majority;
pub(crate) mod queue;
pub(crate) mod requested_booking;
pub mod settings;
pub mod state;
pub(crate) mod time_limit;

use super::{Error, Result};
use crate::pipeline::Requests;
use plantao_node_rules::RequestId;
use plantao_node_store::outbox::OutboxFiles;
use settings::OutboxSettings;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::Notify;

/// The outbox of one node.
pub struct Outbox {
    pub(crate) settings: OutboxSettings,
    pub(crate) files: Arc<OutboxFiles>,
    pub(crate) queue: Mutex<queue::OutboxQueue>,
    pub(crate) contact: Mutex<majority::MajorityContact>,
    /// Held from a request's check until it is on disk and in the forecast, so that the next request is checked against it.
    pub(crate) accept_lock: tokio::sync::Mutex<()>,
    /// Held while a forecast is built.
    pub(crate) forecast_lock: tokio::sync::Mutex<()>,
    /// Wakes the delivery of requests.
    pub(crate) wake_delivery: Notify,
}

impl Outbox {
    /// Creates the outbox without reading the disk; see `OutboxRequests::load_outbox`.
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

    pub(crate) fn queue(&self) -> MutexGuard<'_, queue::OutboxQueue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn majority_contact(&self) -> MutexGuard<'_, majority::MajorityContact> {
        self.contact.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs blocking work on the files.
    pub(crate) async fn with_files_blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce(&OutboxFiles) -> T + Send + 'static,
    ) -> Result<T> {
        let files = Arc::clone(&self.files);
        plantao_node_base::work::blocking(move || work(&files)).await.map_err(|_| Error::Unknown)
    }
}

impl Requests {
    pub(crate) fn majority(&self) -> majority::MajorityStatus<'_> {
        majority::MajorityStatus::new(self)
    }

    pub(crate) fn outbox(&self) -> &Outbox {
        &self.shared.parts.outbox
    }
}

/// Derives an id deterministically from other ids, so that a retry finds the result of the first attempt.
pub(crate) fn derived_id(purpose: &str, from: &[&[u8]]) -> [u8; 16] {
    let digest =
        blake3::derive_key("plantao 2026-12 provisional work", &[&[purpose.as_bytes()], from].concat().concat());
    *digest.first_chunk().expect("a digest has 32 bytes")
}

pub(crate) fn derived_request_id(purpose: &str, from: &[&[u8]]) -> RequestId {
    RequestId::from_bytes(derived_id(purpose, from))
}
