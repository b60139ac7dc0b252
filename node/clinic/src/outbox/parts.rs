//! Images and documents in the outbox. Their bytes are stored in parts, encrypted with the unit's key. The parts are outside the
//! chunk store, because that store deletes chunks that no image refers to.

use super::OutboxRequests;
use super::accept::{disk_error, exists_rejection, stored_answer};
use crate::pipeline::frames::{FrameBinding, unit_binding};
use crate::pipeline::provisional::entry::{OutboxEntry, OutboxWork, ProvisionalAnswer, WaitingFile};
use crate::pipeline::provisional::queue::{IncomingParts, QueuedEntry};
use crate::pipeline::provisional::state::OutboxState;
use crate::pipeline::{Error, Result, WriteResult};
use bytes::Bytes;
use plantao_node_rules::clinic::audit::Action;
use plantao_node_rules::clinic::consents;
use plantao_node_rules::clinic::images::{FileCategory, NewImage};
use plantao_node_rules::clinic::provisional::{RequestOrigin, VERSION_MIN};
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::rows::{KeyOwner, PAGE_ROWS_MAX, Purpose};
use plantao_node_rules::{Actor, ImageId, Outcome, Rejection, RequestId, Sealed, UnitId, rows};
use plantao_node_store::crypto::FrameKind;
use plantao_node_store::outbox::OutboxFileName;
use plantao_text::Phrase;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Limit on the total size of all files in the outbox.
pub(super) const FILE_BYTES_MAX: u64 = 2 << 30;
pub(super) const FILES_MAX: usize = 5_000;
/// Files must leave this much disk space free for requests, the journal of reads and the log.
const FREE_BYTES_MIN: u64 = 512 << 20;
/// The parts of an unfinished file are dropped after this idle time.
const IDLE_TIME_MAX: Duration = Duration::from_secs(10 * 60);

/// Identifies the stored parts of one file in the outbox.
#[derive(Clone, Copy)]
pub(crate) struct FileParts {
    pub(crate) request: RequestId,
    pub(crate) unit: UnitId,
    /// The size of the whole file.
    pub(crate) bytes: u64,
}

impl FileParts {
    pub(crate) fn of_entry(entry: &OutboxEntry, file: &WaitingFile) -> Self {
        Self { request: entry.origin.request, unit: entry.origin.unit, bytes: file.image.bytes }
    }

    fn binding(&self, number: u32) -> FrameBinding<'_> {
        unit_binding(self.unit, self.request.as_bytes(), number, FrameKind::OutboxPart)
    }
}

impl OutboxRequests<'_> {
    /// Returns the actor in the role that may add this file, if the outbox accepts files now. `None` means that the file must use
    /// an ordinary upload.
    pub(crate) fn provisional_file_actor(&self, actor: &Actor, image: &NewImage) -> Result<Option<Actor>> {
        let (state, unit) = self.outbox_state()?;
        let is_own = unit == Some(image.unit) && actor.unit.is_none_or(|own| own == image.unit);
        match state {
            _ if !self.skips_leader() || !state.can_accept() => Ok(None),
            OutboxState::CutOffTooLong => Err(Error::CutOffTooLong),
            _ if is_own => Ok(Some(self.actor_permitted_to(actor, image.category().module(), Action::Create)?)),
            _ if self.majority().is_cut_off() => Err(Error::NeedsMajority),
            _ => Ok(None),
        }
    }

    /// Returns the response for a file that the forecast rejects or already has.
    pub(crate) fn answer_for_known_file(
        &self,
        request: RequestId,
        actor: &Actor,
        image: &NewImage,
        sha256: &[u8],
    ) -> Result<Option<WriteResult>> {
        let refused = |rejection| Ok(Some(WriteResult::provisional(Outcome::Rejected(rejection))));
        if let Some(rejection) = image.upload_rejection(self.view(), self.majority().provisional_timestamp(), actor)? {
            return refused(rejection);
        }
        let waiting = self.outbox().queue().get(request);
        let is_delivered = rows::delivery_result(&**self.state(), request)?.is_some();
        let Some(row) = rows::image(self.view(), image.image)?.filter(|row| !(row.is_in_outbox() && is_delivered))
        else {
            return match (is_delivered, waiting) {
                (true, _) => refused(Rejection::Delivered),
                (false, Some(_)) => refused(Rejection::RequestIdReused),
                (false, None) => Ok(None),
            };
        };
        if !self.is_same_file(image, &row, sha256)? {
            return refused(exists_rejection(image.category().audit_object(image.image)));
        }
        if row.withdrawal.is_some() {
            return refused(Rejection::FileWithdrawn);
        }
        let unchanged = |version| Outcome::Confirmed { version, changed: false, node: None };
        Ok(Some(match row.is_in_outbox() {
            true => WriteResult::provisional(unchanged(VERSION_MIN)),
            false => WriteResult::new(unchanged(1), self.applied_index()),
        }))
    }

    pub(crate) fn is_same_file(&self, image: &NewImage, row: &rows::ImageRow, sha256: &[u8]) -> Result<bool> {
        if row.owner() != image.owner() {
            return Ok(false);
        }
        let key = self.data_key_of(row.owner())?.ok_or(Error::NotFound(ObjectKind::Patient))?;
        Ok(self.decrypt_image_digests(&key, image.image, row)?.sha256 == sha256)
    }

    /// The first part that is not on the disk yet.
    pub(crate) fn next_missing_part(&self, parts: &FileParts) -> u32 {
        self.outbox().queue().arrivals.get(&parts.request).map_or(0, |arrival| arrival.next)
    }

    /// Writes one part. Part 0 restarts the file.
    pub(crate) async fn write_part(&self, parts: &FileParts, number: u32, plaintext: &[u8]) -> Result {
        let _accepting = self.outbox().accept_lock.lock().await;
        self.store_part(parts, number, plaintext).await
    }

    /// Writes one part. The caller must hold `accept_lock`.
    pub(super) async fn store_part(&self, parts: &FileParts, number: u32, plaintext: &[u8]) -> Result {
        let is_waiting = self.outbox().queue().get(parts.request).is_some();
        if is_waiting || (number > 0 && number != self.next_missing_part(parts)) {
            return Err(Error::Busy);
        }
        if number == 0 {
            self.check_room_for_file(parts).await?;
        }
        let key = self.data_key_of(KeyOwner::Unit(parts.unit))?.ok_or(Error::NotFound(ObjectKind::Unit))?;
        let name = OutboxFileName::Part { request: parts.request, number };
        let frame = self.encrypt(&key, parts.binding(number), plaintext);
        let written = self.outbox().with_files_blocking(move |files| files.write(name, frame.as_bytes())).await?;
        written.map_err(disk_error)?;
        let arrival = IncomingParts { bytes: parts.bytes, next: number + 1, touched: Instant::now() };
        self.outbox().queue().arrivals.insert(parts.request, arrival);
        Ok(())
    }

    async fn check_room_for_file(&self, parts: &FileParts) -> Result {
        let free_bytes = self.outbox().with_files_blocking(|files| files.free_bytes()).await?;
        let queue = self.outbox().queue();
        let arriving =
            queue.arrivals.iter().filter(|(request, _)| **request != parts.request).map(|(_, arrival)| arrival.bytes);
        let bytes: u64 = queue.files.values().map(|file| file.file_bytes()).chain(arriving).sum();
        if bytes + parts.bytes > FILE_BYTES_MAX || queue.files.len() + queue.arrivals.len() >= FILES_MAX {
            return Err(Error::OutboxFull { why: Phrase("request-no-room-for-file-holds") });
        }
        if free_bytes.is_some_and(|free| free < parts.bytes + FREE_BYTES_MIN) {
            return Err(Error::OutboxFull { why: Phrase("request-no-room-for-file") });
        }
        Ok(())
    }

    /// Reads a part from the outbox, or else from its mirror.
    pub(crate) async fn read_part(&self, parts: &FileParts, number: u32) -> Result<Bytes> {
        let requests = self.requests.clone();
        let parts = *parts;
        let name = OutboxFileName::Part { request: parts.request, number };
        let open = move |frame| OutboxRequests::new(&requests).decrypt_part(&parts, number, frame).ok();
        let part = self.outbox().with_files_blocking(move |files| files.read(name, open)).await?;
        part.map_err(disk_error)?.ok_or(Error::Damaged)
    }

    pub(super) fn decrypt_part(&self, parts: &FileParts, number: u32, frame: Vec<u8>) -> Result<Bytes> {
        let key = self.data_key_of(KeyOwner::Unit(parts.unit))?.ok_or(Error::NotFound(ObjectKind::Unit))?;
        Ok(Bytes::copy_from_slice(&self.decrypt(&key, parts.binding(number), &Sealed(frame))?))
    }

    /// Drops idle unfinished files, and returns whether there were any. The next load removes their parts.
    pub(super) fn drop_idle_uploads(&self) -> bool {
        let arrivals = &mut self.outbox().queue().arrivals;
        let before = arrivals.len();
        arrivals.retain(|_, arrival| arrival.touched.elapsed() < IDLE_TIME_MAX);
        arrivals.len() < before
    }

    /// Adds a file to the queue, once all its parts are synced.
    pub(crate) async fn enqueue_file(
        &self,
        request: RequestId,
        actor: Actor,
        certificate: String,
        file: WaitingFile,
    ) -> Result<WriteResult> {
        let _accepting = self.outbox().accept_lock.lock().await;
        let forecast = self.outbox().queue().forecast.clone().unwrap_or_else(|| self.empty_forecast());
        let requests = self.with_forecast(&forecast);
        let outbox = OutboxRequests::new(&requests);
        if let Some(written) = outbox.answer_for_known_file(request, &actor, &file.image, &file.digests.sha256)? {
            return Ok(written);
        }
        if self.outbox().queue().arrivals.get(&request).is_none_or(|arrival| arrival.next != file.part_count()) {
            return Err(Error::Busy);
        }
        let request_bytes = [file.image.image.as_bytes().as_slice(), &file.digests.sha256].concat();
        let tag = self.content_tag(&actor, "KeepFile", &request_bytes)?;
        let made_at = self.majority().provisional_timestamp();
        let entry = OutboxEntry {
            origin: RequestOrigin { request, tag, unit: file.image.unit, made_at, certificate },
            actor,
            patient: file.image.patient,
            work: OutboxWork::File(Box::new(file.clone())),
            not_after: made_at,
            since_index: self.applied_index(),
            after: None,
            key: None,
            answer: ProvisionalAnswer::Changed,
        };
        let waiting = self.append_entry(entry).await?;
        self.outbox().queue().arrivals.remove(&request);
        let shown = outbox.replay_file(&forecast, &waiting, &file).await;
        self.enqueue_with_forecast(&forecast, &waiting);
        shown.map(|()| stored_answer(&waiting)).map_err(|_| Error::Unknown)
    }

    /// The entry of a file that only the outbox has.
    pub(crate) fn waiting_file(&self, id: ImageId) -> Option<Arc<QueuedEntry>> {
        let queue = self.outbox().queue();
        queue.files.values().find(|waiting| waiting.entry.file().is_some_and(|file| file.image.image == id)).cloned()
    }

    /// Returns the deliverable files. Files go last, because they refer to patients and consents that the requests create.
    pub(crate) fn files_to_deliver(&self) -> Vec<Arc<QueuedEntry>> {
        let queue = self.outbox().queue();
        queue.files.values().filter(|_| queue.is_loaded && queue.changes == 0).cloned().collect()
    }

    /// Marks a file as held or approved. A held file leaves the lists, and an approved file returns to them.
    pub(crate) async fn set_file_held(&self, waiting: &QueuedEntry, is_held: bool) -> Result {
        if waiting.set_held(is_held) { self.rebuild_forecast().await } else { Ok(()) }
    }

    /// Removes the file's visit if the cluster has rejected that booking, because the photograph must not wait for the booking.
    pub(crate) fn detach_from_rejected_booking(&self, image: &NewImage) -> Result<NewImage> {
        let Some((visit, patient)) = image.visit.zip(image.patient) else { return Ok(image.clone()) };
        let own = rows::merged_registrations(self.view(), patient)?;
        let is_there = rows::appointment(self.view(), visit)?.is_some_and(|row| own.contains(&row.patient));
        Ok(NewImage { visit: is_there.then_some(visit), ..image.clone() })
    }

    /// Returns the file as a person approves it. If its consent has ended, it uses another consent of its patient.
    pub(crate) fn with_valid_consent(&self, image: &NewImage) -> Result<NewImage> {
        let view = self.view();
        let now = self.consensus().cluster_time();
        let image = self.detach_from_rejected_booking(image)?;
        let Some(patient) = image.patient.filter(|_| image.category() == FileCategory::Images) else {
            return Ok(image);
        };
        let mut covering = Vec::new();
        for id in rows::merged_registrations(view, patient)? {
            for (consent, row) in rows::consents_of_patient(view, id, None, PAGE_ROWS_MAX)? {
                covering
                    .extend(consents::covers_purpose_now(view, &row, Purpose::ClinicalImages, now)?.then_some(consent));
            }
        }
        let own = image.consent.filter(|own| covering.contains(own));
        Ok(NewImage { consent: own.or(covering.first().copied()).or(image.consent), ..image })
    }
}
