//! Uploads the outbox's files as ordinary uploads, after all its other requests. An image's id makes a second attempt harmless.
//!
//! If the cluster has refused the booking that a file names as its visit, the file enters without a visit.

use crate::images::error::{Error, Result};
use crate::images::{FinishResult, Images};
use crate::outbox::{FileParts, OutboxRequests};
use crate::pipeline;
use crate::pipeline::provisional::derived_id;
use crate::pipeline::provisional::entry::{OutboxEntry, WaitingFile};
use crate::pipeline::provisional::queue::QueuedEntry;
use plantao_node_base::entropy::random;
use plantao_node_rules::clinic::images::NewImage;
use plantao_node_rules::clinic::provisional::{DeliveryVerdict, has_lost_access};
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::rows::DeliveryState;
use plantao_node_rules::{ImageId, Rejection, UploadId, rows};
use plantao_text::Phrase;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tracing::warn;

const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// Longest backoff between attempts. The pauses grow because each failed attempt adds an audit trail entry.
const PAUSE_MAX: Duration = Duration::from_secs(60);

/// Delivers files, and carries out people's decisions about held files, until the node stops.
pub async fn deliver_files(images: Images) {
    let requests = images.requests().clone();
    let mut pause = CHECK_INTERVAL;
    loop {
        sleep(pause).await;
        let mut failure = None;
        for waiting in OutboxRequests::new(&requests).files_to_deliver() {
            failure = images.process_waiting_file(&waiting).await.err().or(failure);
        }
        pause = match failure.filter(|_| requests.majority().has_majority()) {
            Some(error) => {
                warn!(%error, code = error.code(), "a file in the outbox is not delivered yet");
                (pause * 2).min(PAUSE_MAX)
            }
            None => CHECK_INTERVAL,
        };
    }
}

impl Images {
    async fn process_waiting_file(&self, waiting: &Arc<QueuedEntry>) -> Result {
        let requests = self.requests();
        let outbox = OutboxRequests::new(requests);
        let entry = outbox.with_unique_id(&waiting.entry)?;
        let fate =
            || Ok::<_, Error>(rows::delivery_result(requests.view(), entry.origin.request)?.map(|row| row.state));
        if let (before @ (None | Some(DeliveryState::Resolved)), Some(file)) = (fate()?, entry.file())
            && requests.majority().has_majority()
        {
            let verdict = self.deliver_file(&entry, FileParts::of_entry(&waiting.entry, file), file, before).await?;
            outbox.record_verdict(self.identity(), &entry, verdict).await?;
            if before.is_none() {
                outbox.count_delivered(&entry)?;
            }
        }
        match fate()? {
            None | Some(DeliveryState::Resolved) => outbox.set_file_held(waiting, false).await?,
            Some(DeliveryState::Held { .. }) => outbox.set_file_held(waiting, true).await?,
            Some(DeliveryState::Confirmed { .. } | DeliveryState::Discarded | DeliveryState::Refused { .. }) => {
                outbox.remove_delivered(waiting).await?
            }
        }
        Ok(())
    }

    async fn deliver_file(
        &self,
        entry: &OutboxEntry,
        parts: FileParts,
        file: &WaitingFile,
        before: Option<DeliveryState>,
    ) -> Result<DeliveryVerdict> {
        let requests = self.requests();
        let outbox = OutboxRequests::new(requests);
        let is_approved = before.is_some();
        let view = requests.view();
        let hold = |code| Ok(outbox.hold_as_pending(entry, code, None)?);
        requests.catch_up().await?;
        let mut image = match is_approved {
            true => outbox.with_valid_consent(&file.image)?,
            false => outbox.detach_from_rejected_booking(&file.image)?,
        };
        // The unit and the cluster may have used one id for different files. On approval, the unit's file gets a derived id.
        let own = ImageId::from_bytes(derived_id("beside", &[entry.origin.request.as_bytes()]));
        for id in [image.image, own] {
            image.image = id;
            let Some(row) = rows::image(view, id)? else { break };
            match outbox.is_same_file(&image, &row, &file.digests.sha256) {
                Ok(true) => return Ok(DeliveryVerdict::Confirmed(1)),
                Ok(false) if is_approved && id != own => {}
                Ok(false) => return hold(Rejection::Exists { what: ObjectKind::Image }.code()),
                Err(error) if error.is_permanent() => return hold(error.code()),
                Err(error) => return Err(error.into()),
            }
        }
        if let Some(rejection) = image.upload_rejection(view, requests.consensus().cluster_time(), &entry.actor)? {
            return hold(rejection.code());
        }
        if !is_approved && has_lost_access(view, &entry.actor, &entry.origin.certificate)? {
            return hold(Rejection::NeedsApproval.code());
        }
        match self.upload_parts(entry, parts, file, image).await {
            Ok(()) => Ok(DeliveryVerdict::Confirmed(1)),
            Err(Error::Request(error @ (pipeline::Error::Damaged | pipeline::Error::Erased))) => hold(error.code()),
            // If the rules reject the file permanently, the checks above find that on the next attempt.
            Err(error) => Err(error),
        }
    }

    /// Resumes the upload that has claimed the image, which may be the client's own upload from before the unit was cut off.
    async fn upload_parts(&self, entry: &OutboxEntry, parts: FileParts, file: &WaitingFile, image: NewImage) -> Result {
        let requests = self.requests();
        let entropy = &*self.shared.parts.entropy;
        let actor = entry.actor;
        let upload = rows::upload_of_image(requests.view(), image.image)?
            .unwrap_or_else(|| UploadId::from_bytes(random(entropy)));
        let command = self.open_upload_command(upload, image, &file.content).await?;
        let intent = requests.one_time_envelope(actor, command);
        let written = self.propose_open_upload(Ok(intent)).await?.written;
        let opened = self.progress_after_opening(upload, &written).await?;
        written.confirmed_version()?;
        let mut next = opened.map_or(0, |view| view.next);
        while next < file.chunk_count() {
            if !requests.majority().has_majority() {
                return Err(pipeline::Error::Unavailable { why: Phrase("request-node-cut-off-again") }.into());
            }
            let mut taking = self.begin_receiving(&actor, upload).await?;
            while next < file.chunk_count()
                && Instant::now() < taking.deadline()
                && taking.receive_chunk(next, OutboxRequests::new(requests).read_part(&parts, next).await?).await?
            {
                next += 1;
            }
            next = taking.wait_until_durable().await?.next;
        }
        let sha256 = file.digests.sha256.as_slice().try_into().map_err(|_| pipeline::Error::Damaged)?;
        match self.finish_upload(actor, upload, sha256, file.image.bytes).await? {
            FinishResult::Committed { .. } => Ok(()),
            FinishResult::Waiting(_) => {
                Err(pipeline::Error::Unavailable { why: Phrase("request-no-second-site-file") }.into())
            }
            FinishResult::Rejected(rejection) => Err(Error::Refused(rejection)),
        }
    }
}
