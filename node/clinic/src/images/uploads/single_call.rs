//! Uploads an image that arrives in a single call. The node encrypts and writes the chunks while the upload's intent is still
//! being committed.
//!
//! ```text
//! begin ─► would the rules take it, by the rows here? ─ yes ─► session ─► chunks, receipts ─┐
//!        └► intent in the log ───────────────────────────────────────────────── opened ─────┴► finish, as ever
//! ```
//! The node acknowledges nothing earlier than usual: the commit still needs the intent and receipts from two sites. If
//! the log rejects the intent, no row refers to the chunks, and garbage collection removes them as orphans.

use super::steps::{ChunkSendPermit, IntentOutcome, NewUpload, UploadProgress};
use crate::images::error::Result;
use crate::images::{Files, Images};
use crate::pipeline;
use crate::pipeline::{Caller, RequestHeader, WriteResult};
use plantao_node_base::work;
use plantao_node_rules::command::Envelope;
use plantao_node_rules::{Outcome, Overlay, UploadId, rows};
use std::sync::Arc;

/// An upload intent that was proposed and has no outcome yet.
pub struct ProposedUploadOpening {
    images: Images,
    upload: UploadId,
    /// The task that proposes the intent. It continues if the client disconnects.
    writing: work::TaskHandle<Result<WriteResult>>,
}

impl ProposedUploadOpening {
    /// Returns the intent's outcome and, if it was confirmed, the upload's progress.
    ///
    /// # Errors
    /// As [`Images::begin`].
    pub async fn wait_for_outcome(self) -> Result<(WriteResult, Option<UploadProgress>)> {
        let written = self.writing.await.map_err(|_| pipeline::Error::Unknown)??;
        let view = self.images.progress_after_opening(self.upload, &written).await?;
        Ok((written, view))
    }
}

impl Images {
    /// Proposes an upload's intent like [`Images::begin`], but does not wait for the outcome. Also returns the right to
    /// send chunks at once, unless this node expects the intent to be rejected.
    pub async fn begin_upload_without_waiting(
        &self,
        caller: &Caller,
        header: RequestHeader,
        request_bytes: &[u8],
        begin: NewUpload,
    ) -> (ProposedUploadOpening, Option<ChunkSendPermit>) {
        let upload = begin.upload;
        let intent = self.build_open_upload_envelope(caller, header, request_bytes, begin).await;
        let slot = match &intent {
            Ok(intent) => self.early_chunk_send_permit(upload, intent).await,
            Err(_) => None,
        };
        let images = self.clone();
        let session = slot.as_ref().map(ChunkSendPermit::session);
        let writing = work::spawn(async move {
            let answer = images.propose_open_upload(intent).await;
            if let Some(session) = session {
                // The session is dropped if the intent was rejected, has an unknown outcome, or was opened by another call,
                // perhaps with another placement.
                let is_opened = matches!(&answer, Ok(answer) if is_upload_opened(&answer.written.outcome));
                if !is_opened || !matches!(images.insert_session(Arc::clone(&session)), Ok((_, true))) {
                    images.drop_session(&session);
                } else if let Ok(IntentOutcome { moved_to: Some(nodes), .. }) = &answer {
                    images.set_target_nodes(&session, nodes);
                }
            }
            answer.map(|answer| answer.written)
        });
        (ProposedUploadOpening { images: self.clone(), upload, writing }, slot)
    }

    /// The right to send chunks before the intent is committed. `None` if this node's rows would reject the intent or
    /// already have it, or if the call would have to wait. Other calls do not see the session until the intent is
    /// committed.
    async fn early_chunk_send_permit(&self, upload: UploadId, intent: &Envelope) -> Option<ChunkSendPermit> {
        if self.find_session(upload).is_some() {
            return None;
        }
        let permit = Arc::clone(self.upload_permits()).try_acquire_owned().ok()?;
        let predicted = Files::new(self.requests()).dry_run(intent).ok()?;
        if !is_upload_opened(&predicted.outcome) {
            return None;
        }
        let mut view = Overlay::new(&**self.requests().state());
        view.write(predicted.changes);
        let row = rows::upload(&view, upload).ok()??;
        let is_fresh = true;
        let session = self.new_session(upload, row, is_fresh).await.ok()?;
        let intake = Arc::clone(&session.intake).try_lock_owned().ok()?;
        self.start_senders(&session);
        Some(self.new_slot(session, intake, permit))
    }
}

fn is_upload_opened(outcome: &Outcome) -> bool {
    matches!(outcome, Outcome::Confirmed { changed: true, .. })
}
