//! The in-memory queue of the outbox. The files on disk are authoritative, and a start rebuilds the queue from them.

use super::entry::{OutboxEntry, ProvisionalAnswer};
use super::forecast::Forecast;
use super::settings::OutboxSettings;
use crate::pipeline::Draft;
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::clinic::people::{AuthStep, Authenticate};
use plantao_node_rules::{ClusterTime, Command, RequestId};
use plantao_node_store::outbox::OutboxFileName;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::time::Instant;

/// Limit on remembered deliveries. An open form may name a provisional version after its delivery; a forgotten one is stale.
const DELIVERED_KEPT: usize = 20_000;
const MIRROR_RETRY_INTERVAL: Duration = Duration::from_secs(30);
/// Limit on the total size of the encrypted changes in the outbox. They and their rows in the forecast are also in memory.
pub(crate) const CHANGE_BYTES_MAX: u64 = 64 << 20;

/// A queue key: the position and the request id. Two requests share a position only if they come from two copies of one outbox.
pub(crate) type QueueKey = (u32, RequestId);

/// An outbox entry with its position in the queue.
pub(crate) struct QueuedEntry {
    pub(crate) position: u32,
    /// The size of the encrypted request, without the parts of a file.
    pub(crate) bytes: u64,
    pub(crate) entry: OutboxEntry,
    /// Whether the entry is a file that the cluster has rejected. It stays in the outbox until a person decides.
    is_held: AtomicBool,
}

impl QueuedEntry {
    pub(crate) fn new(position: u32, bytes: usize, entry: OutboxEntry) -> Arc<Self> {
        Arc::new(Self { position, bytes: bytes as u64, entry, is_held: AtomicBool::new(false) })
    }

    pub(crate) fn key(&self) -> QueueKey {
        (self.position, self.entry.origin.request)
    }

    pub(crate) fn file_name(&self) -> OutboxFileName {
        OutboxFileName::Request { position: self.position, request: self.entry.origin.request }
    }

    pub(crate) fn is_held(&self) -> bool {
        self.is_held.load(Ordering::Relaxed)
    }

    /// Sets the flag, and returns whether it changed.
    pub(crate) fn set_held(&self, is_held: bool) -> bool {
        self.is_held.swap(is_held, Ordering::Relaxed) != is_held
    }

    pub(crate) fn file_bytes(&self) -> u64 {
        self.entry.file().map_or(0, |file| file.image.bytes)
    }
}

#[derive(Default)]
pub(crate) struct OutboxQueue {
    /// Until the files are loaded, the node accepts no provisional work, because it could not keep the order.
    pub(crate) is_loaded: bool,
    pub(crate) requests: BTreeMap<QueueKey, Arc<QueuedEntry>>,
    pub(crate) files: BTreeMap<QueueKey, Arc<QueuedEntry>>,
    by_request: BTreeMap<RequestId, Arc<QueuedEntry>>,
    /// Files whose parts are still arriving.
    pub(crate) arrivals: BTreeMap<RequestId, IncomingParts>,
    /// Requests that cannot be decrypted, and that no pending item reports yet.
    pub(crate) damaged: BTreeSet<OutboxFileName>,
    delivered: BTreeMap<QueueKey, Object>,
    pub(crate) last_position: u32,
    /// The number of `requests` that are changes and not sign-ins. The next field is their size.
    pub(crate) changes: u32,
    pub(crate) change_bytes: u64,
    /// When a manager last extended provisional work, and the new time limit in milliseconds.
    pub(crate) extension: Option<(ClusterTime, i64)>,
    /// `None` while the outbox is empty.
    pub(crate) forecast: Option<Arc<Forecast>>,
    /// Incremented whenever the forecast changes.
    pub(crate) revision: u64,
    /// When a failing mirror was last tried.
    mirror_tried_at: Option<Instant>,
}

impl OutboxQueue {
    pub(crate) fn is_full(&self, settings: &OutboxSettings) -> bool {
        self.changes >= settings.requests_max || self.change_bytes >= CHANGE_BYTES_MAX
    }

    pub(crate) fn insert(&mut self, waiting: &Arc<QueuedEntry>) {
        self.last_position = self.last_position.max(waiting.position);
        self.by_request.insert(waiting.entry.origin.request, Arc::clone(waiting));
        if waiting.entry.file().is_some() {
            self.files.insert(waiting.key(), Arc::clone(waiting));
            return;
        }
        if let Some(Draft::Plain(Command::Authenticate(Authenticate(_, step, _)))) = waiting.entry.draft()
            && let AuthStep::Extend { duration_ms: limit_ms, .. } = step
            && matches!(waiting.entry.answer, ProvisionalAnswer::Changed)
        {
            self.extension = Some((waiting.entry.origin.made_at, *limit_ms));
        }
        self.requests.insert(waiting.key(), Arc::clone(waiting));
        if waiting.entry.is_change() {
            (self.changes, self.change_bytes) = (self.changes + 1, self.change_bytes + waiting.bytes);
        }
    }

    pub(crate) fn remove(&mut self, waiting: &QueuedEntry) {
        self.by_request.remove(&waiting.entry.origin.request);
        self.files.remove(&waiting.key());
        self.extension.take_if(|(made_at, _)| *made_at == waiting.entry.origin.made_at);
        if self.requests.remove(&waiting.key()).is_some() && waiting.entry.is_change() {
            (self.changes, self.change_bytes) = (self.changes - 1, self.change_bytes - waiting.bytes);
            self.delivered.insert(waiting.key(), waiting.entry.object());
            if self.delivered.len() > DELIVERED_KEPT {
                self.delivered.pop_first();
            }
        }
    }

    pub(crate) fn get(&self, request: RequestId) -> Option<Arc<QueuedEntry>> {
        self.by_request.get(&request).cloned()
    }

    /// The request about this object that has, or had, this position.
    pub(crate) fn request_at(&self, position: u32, object: Object) -> Option<RequestId> {
        let places = (position, RequestId::default())..=(position, RequestId::from_bytes([u8::MAX; 16]));
        let waiting = self.requests.range(places.clone()).map(|(key, waiting)| (key, waiting.entry.object()));
        let delivered = self.delivered.range(places).map(|(key, object)| (key, *object));
        waiting.chain(delivered).find(|(_, found)| *found == object).map(|((_, request), _)| *request)
    }

    /// Returns the requests and files after `position`, in the order in which they were made.
    pub(crate) fn entries_after(&self, position: Option<u32>) -> Vec<Arc<QueuedEntry>> {
        let from = (position.map_or(0, |position| position.saturating_add(1)), RequestId::default());
        let mut all: Vec<_> = self.requests.range(from..).chain(self.files.range(from..)).collect();
        all.sort_by_key(|(key, _)| **key);
        all.into_iter().map(|(_, waiting)| Arc::clone(waiting)).collect()
    }

    /// Returns `true` at most once per [`MIRROR_RETRY_INTERVAL`].
    pub(crate) fn take_mirror_retry_turn(&mut self) -> bool {
        let is_due = self.mirror_tried_at.is_none_or(|at| at.elapsed() >= MIRROR_RETRY_INTERVAL);
        if is_due {
            self.mirror_tried_at = Some(Instant::now());
        }
        is_due
    }

    pub(crate) fn sign_in_count(&self) -> u32 {
        u32::try_from(self.requests.len()).unwrap_or(u32::MAX) - self.changes
    }

    pub(crate) fn unheld_files(&self) -> impl Iterator<Item = &Arc<QueuedEntry>> {
        self.files.values().filter(|file| !file.is_held())
    }

    pub(crate) fn has_changes(&self) -> bool {
        self.changes > 0 || self.unheld_files().next().is_some()
    }
}

/// A file whose parts are still arriving. Its full size is reserved.
pub(crate) struct IncomingParts {
    pub(crate) bytes: u64,
    pub(crate) next: u32,
    pub(crate) touched: Instant,
}
