//! Keeps the queue and the disk in step: loads the outbox at a start, imports another outbox, and removes delivered requests.

use super::parts::FileParts;
use super::verdict::lost_work_note;
use super::{MirrorState, OutboxRequests, accept};
use crate::pipeline::provisional::derived_request_id;
use crate::pipeline::provisional::entry::{EntryDecryptError, OutboxEntry};
use crate::pipeline::provisional::queue::QueuedEntry;
use crate::pipeline::{Error, Result};
use bytes::Bytes;
use plantao_net::identity::Identity;
use plantao_node_base::work;
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::rows::DeliveryState;
use plantao_node_rules::{Interval, rows};
use plantao_node_store::outbox::{OutboxFileName, OutboxFiles};
use plantao_text::Phrase;
use std::collections::BTreeSet;
use std::sync::Arc;
use tracing::{error, info};

/// An import may fill the outbox up to this many requests, beyond the limits for new work.
const IMPORTED_MAX: usize = 100_000;

/// The result of importing one request of another outbox.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum OutboxImportResult {
    Taken,
    AlreadyWaiting,
    AlreadyDelivered,
    /// The part with this file name must be sent first.
    NeedsPart(String),
    /// The request is damaged, or belongs to another cluster.
    Unreadable,
}

/// The files in the outbox directory that the queue does not have yet.
#[derive(Default)]
struct UnqueuedFiles {
    entries: Vec<Arc<QueuedEntry>>,
    damaged: Vec<OutboxFileName>,
    position: u32,
}

impl OutboxRequests<'_> {
    /// Reads the files that the queue lacks, from the outbox and from its mirror.
    ///
    /// # Errors
    /// The directory cannot be read, or this node does not have its keys and rows yet.
    pub async fn load_outbox(&self) -> Result {
        let accept_lock = self.outbox().accept_lock.lock().await;
        let requests = self.requests.clone();
        let unqueued =
            self.outbox().with_files_blocking(move |files| OutboxRequests::new(&requests).read_files(files)).await??;
        let is_news = !unqueued.entries.is_empty();
        {
            let mut queue = self.outbox().queue();
            unqueued.entries.iter().for_each(|waiting| queue.insert(waiting));
            queue.damaged.extend(unqueued.damaged);
            queue.last_position = queue.last_position.max(unqueued.position);
        }
        drop(accept_lock);
        if is_news {
            info!(requests = unqueued.entries.len(), "provisional work waits in the outbox");
        }
        if is_news || !self.outbox().queue().is_loaded {
            self.rebuild_forecast().await?;
        }
        self.outbox().queue().is_loaded = true;
        Ok(())
    }

    fn read_files(&self, files: &OutboxFiles) -> Result<UnqueuedFiles> {
        let names = files.load_file_names().map_err(accept::disk_error)?;
        let mut unqueued = UnqueuedFiles { position: files.position(), ..UnqueuedFiles::default() };
        let mut kept_requests = BTreeSet::new();
        for name in &names {
            let OutboxFileName::Request { position, request } = *name else { continue };
            unqueued.position = unqueued.position.max(position);
            let queued = self.outbox().queue().get(request);
            if queued.as_ref().is_some_and(|queued| queued.position == position) {
                kept_requests.insert(request);
                continue;
            }
            match self.read_entry(files, *name)? {
                // The request is a duplicate at a second position, as when both a mirror and an import supplied it.
                Some(_) if !kept_requests.insert(request) || queued.is_some() => files.remove(*name),
                Some((entry, bytes)) => {
                    let fate = rows::delivery_result(&**self.state(), request)?.map(|row| row.state);
                    let waiting = QueuedEntry::new(position, bytes, entry);
                    waiting
                        .set_held(waiting.entry.file().is_some() && matches!(fate, Some(DeliveryState::Held { .. })));
                    unqueued.entries.push(waiting);
                }
                None => unqueued.damaged.push(*name),
            }
        }
        kept_requests.extend(unqueued.damaged.iter().map(|name| name.request()));
        kept_requests.extend(self.outbox().queue().arrivals.keys());
        // Remove the parts of unfinished files, whose sender never got a response.
        names.iter().filter(|name| !kept_requests.contains(&name.request())).for_each(|name| files.remove(*name));
        Ok(unqueued)
    }

    /// Reads an entry. Returns `None` if no copy of its file can be decrypted.
    fn read_entry(&self, files: &OutboxFiles, name: OutboxFileName) -> Result<Option<(OutboxEntry, usize)>> {
        let opened = files.read(name, |bytes| match self.decrypt_entry(&bytes) {
            Ok(Ok(entry)) => (entry.origin.request == name.request()).then_some(Ok((entry, bytes.len()))),
            Ok(Err(EntryDecryptError::UnknownUnit)) if self.may_local_rows_lag() => {
                Some(Err(Error::Unavailable { why: Phrase("request-node-lags") }))
            }
            Ok(Err(_)) => None,
            Err(error) => Some(Err(error)),
        });
        opened.map_err(accept::disk_error)?.transpose()
    }

    /// Whether this node's rows may still lag. A node that has just joined finds its predecessor's mirror before it has any row.
    fn may_local_rows_lag(&self) -> bool {
        !self.majority().has_majority() && !self.outbox_state().is_ok_and(|(_, unit)| unit.is_some())
    }

    /// Loads the files that could not be loaded at the start, repairs the mirror, and drops abandoned files.
    pub(super) async fn maintain_outbox_files(&self) -> Result {
        let is_failing = self.outbox().files.mirror_state() == MirrorState::Failing
            && self.outbox().queue().take_mirror_retry_turn();
        let has_more = is_failing && self.outbox().with_files_blocking(OutboxFiles::resync_mirror).await?;
        let is_loaded = self.outbox().queue().is_loaded;
        if self.drop_idle_uploads() || has_more || !is_loaded {
            self.load_outbox().await?;
        }
        Ok(())
    }

    /// Sets aside each file that cannot be decrypted, and opens a pending item which says that work may be lost.
    pub(super) async fn report_damaged_files(&self, identity: &Identity) -> Result {
        let Some(name) = self.outbox().queue().damaged.first().copied() else { return Ok(()) };
        let view = &**self.state();
        let now = self.consensus().cluster_time();
        let unit = self.home_unit()?.or(rows::units(view, None, 1)?.first().map(|(id, _)| *id));
        if let (None, Some(unit)) = (rows::delivery_result(view, name.request())?, unit) {
            error!(file = %name, "a request in the outbox is damaged, or of another cluster; it is set aside");
            // The item gets a derived id, so that a good copy of the request can still be imported.
            let id = derived_request_id("damaged", &[name.request().as_bytes()]);
            let modified_at = self.outbox().with_files_blocking(move |files| files.file_modified_at(name)).await?;
            let written_at = modified_at.unwrap_or(now).min(now);
            let period = Interval { start: written_at, end: written_at };
            self.propose_delivery_note(identity, lost_work_note(id, Object::Node(self.node()), unit, period)).await?;
        }
        let position = self.outbox().queue().last_position;
        let set_aside =
            move |files: &OutboxFiles| files.save_position(position).map(|()| files.set_damaged_request_aside(name));
        let _accepting = self.outbox().accept_lock.lock().await;
        self.outbox().with_files_blocking(set_aside).await?.map_err(accept::disk_error)?;
        self.outbox().queue().damaged.remove(&name);
        Ok(())
    }

    /// Removes an entry from the outbox once the cluster has its result.
    pub(crate) async fn remove_delivered(&self, waiting: &Arc<QueuedEntry>) -> Result {
        let name = waiting.file_name();
        let request = waiting.entry.origin.request;
        let parts = waiting.entry.file().map_or(0, |file| file.part_count());
        let accept_lock = self.outbox().accept_lock.lock().await;
        let is_last = self.outbox().queue().last_position == waiting.position;
        let position = waiting.position;
        let remove = move |files: &OutboxFiles| {
            if is_last {
                files.save_position(position)?;
            }
            files.remove(name);
            Ok(())
        };
        self.outbox().with_files_blocking(remove).await?.map_err(accept::disk_error)?;
        self.outbox().queue().remove(waiting);
        drop(accept_lock);
        if parts > 0 {
            // The forecast is rebuilt before the parts are removed, because readers of the old forecast still need them.
            self.rebuild_forecast().await?;
            let remove = move |files: &OutboxFiles| {
                (0..parts).for_each(|number| files.remove(OutboxFileName::Part { request, number }))
            };
            self.outbox().with_files_blocking(remove).await?;
        }
        Ok(())
    }

    /// Imports one request of another outbox. `part` is the file that the previous response asked for, or empty.
    ///
    /// # Errors
    /// This node has no keys, or the outbox has no room.
    pub async fn import_request(&self, request: Bytes, part: Bytes) -> Result<OutboxImportResult> {
        let requests = self.without_forecast();
        let importing = work::spawn(async move { OutboxRequests::new(&requests).import_entry(&request, part).await });
        importing.await.map_err(|_| Error::Unknown)?
    }

    async fn import_entry(&self, request: &[u8], part: Bytes) -> Result<OutboxImportResult> {
        if self.keyring().is_sealed() || !self.outbox().queue().is_loaded {
            return Err(Error::Sealed);
        }
        let Ok(entry) = self.decrypt_entry(request)? else { return Ok(OutboxImportResult::Unreadable) };
        let _accepting = self.outbox().accept_lock.lock().await;
        let known = self.outbox().queue().get(entry.origin.request);
        match known {
            Some(known) if known.entry.origin.tag == entry.origin.tag => return Ok(OutboxImportResult::AlreadyWaiting),
            Some(_) => return Err(Error::Busy),
            None => {}
        }
        match rows::delivery_result(&**self.state(), self.with_unique_id(&entry)?.origin.request)?.map(|row| row.state)
        {
            // A held or approved file is still imported, because its bytes exist nowhere else.
            Some(DeliveryState::Held { .. } | DeliveryState::Resolved) if entry.file().is_some() => {}
            Some(_) => return Ok(OutboxImportResult::AlreadyDelivered),
            None => {}
        }
        if self.outbox().queue().requests.len() >= IMPORTED_MAX {
            return Err(Error::OutboxFull { why: Phrase("request-reached-limit") });
        }
        if let Some(file) = entry.file() {
            let parts = FileParts::of_entry(&entry, file);
            let mut next = self.next_missing_part(&parts);
            if !part.is_empty() && next < file.part_count() {
                let Ok(plaintext) = self.decrypt_part(&parts, next, part.to_vec()) else {
                    return Ok(OutboxImportResult::Unreadable);
                };
                self.store_part(&parts, next, &plaintext).await?;
                next += 1;
            }
            if next < file.part_count() {
                let name = OutboxFileName::Part { request: parts.request, number: next };
                return Ok(OutboxImportResult::NeedsPart(name.to_string()));
            }
        }
        // After a quorum recovery, the log may be shorter than that of the node that accepted the request.
        let since_index = entry.since_index.min(self.applied_index());
        let waiting = self.append_entry(OutboxEntry { since_index, ..entry }).await?;
        let forecast = self.outbox().queue().forecast.clone().unwrap_or_else(|| self.empty_forecast());
        self.outbox().queue().arrivals.remove(&waiting.entry.origin.request);
        let shown = OutboxRequests::new(&self.with_forecast(&forecast)).replay_request(&forecast, &waiting).await;
        self.enqueue_with_forecast(&forecast, &waiting);
        shown.map(|()| OutboxImportResult::Taken)
    }
}
