//! Uploads an image that arrives in a single call. The node encrypts and writes the chunks while the upload's intent is still
//! being committed.
//!
//! ```text
//! begin ─► would the rules take it, by the rows here? ─ yes ─► session ─► chunks, receipts ─┐
//!        └► intent in the log ───────────────────────────────────────────────── opened ─────┴► finish, as ever
//! ```
//! The node acknowledges nothing earlier than usual: the commit still needs the intent and receipts from two sites. If
//! the log rejects the intent, no row refers to the chunks, and garbage collection removes them as orphans.

use super::Images;
use super::error::Error;
use super::upload::{Answer, Begin, Taking, UploadView};
use crate::requests::Caller;
use crate::requests::{self, Header, Written};
use plantao_domain::command::Envelope;
use plantao_domain::{Outcome, Overlay, UploadId, rows};
use plantao_node_base::work;
use std::sync::Arc;

/// An upload intent that was proposed and has no outcome yet.
pub struct Announced {
    images: Images,
    upload: UploadId,
    /// The task that proposes the intent. It continues if the client disconnects.
    writing: work::TaskHandle<Result<Written, Error>>,
}

impl Announced {
    /// Returns the intent's outcome and, if it was confirmed, the upload's progress.
    ///
    /// # Errors
    /// As [`Images::begin`].
    pub async fn outcome(self) -> Result<(Written, Option<UploadView>), Error> {
        let written = self.writing.await.map_err(|_| requests::Error::Unknown)??;
        let view = self.images.opened(self.upload, &written).await?;
        Ok((written, view))
    }
}

impl Images {
    /// Proposes an upload's intent like [`Images::begin`], but does not wait for the outcome. Also returns the right to
    /// send chunks at once, unless this node expects the intent to be rejected.
    pub async fn begin_ahead(
        &self,
        caller: &Caller,
        header: Header,
        canonical: &[u8],
        begin: Begin,
    ) -> (Announced, Option<Taking>) {
        let upload = begin.upload;
        let intent = self.intent(caller, header, canonical, begin).await;
        let taking = match &intent {
            Ok(intent) => self.take_ahead(upload, intent).await,
            Err(_) => None,
        };
        let (images, session) = (self.clone(), taking.as_ref().map(Taking::session));
        let writing = work::spawn(async move {
            let answer = images.announce(intent).await;
            if let Some(session) = session {
                // The session is dropped if the intent was rejected, has an unknown outcome, or was opened by another call,
                // perhaps with another placement.
                let is_opened = matches!(&answer, Ok(answer) if is_opened(&answer.written.outcome));
                if !is_opened || !matches!(images.insert_session(Arc::clone(&session)), Ok((_, true))) {
                    images.drop_session(&session);
                } else if let Ok(Answer { moved_to: Some(nodes), .. }) = &answer {
                    images.set_target_nodes(&session, nodes);
                }
            }
            answer.map(|answer| answer.written)
        });
        (Announced { images: self.clone(), upload, writing }, taking)
    }

    /// The right to send chunks before the intent is committed. `None` if this node's rows would reject the intent or
    /// already have it, or if the call would have to wait. Other calls do not see the session until the intent is
    /// committed.
    async fn take_ahead(&self, upload: UploadId, intent: &Envelope) -> Option<Taking> {
        if self.known_session(upload).is_some() {
            return None;
        }
        let permit = Arc::clone(self.intakes()).try_acquire_owned().ok()?;
        let foreseen = self.requests().dry_run(intent).ok()?;
        if !is_opened(&foreseen.outcome) {
            return None;
        }
        let mut view = Overlay::new(&**self.requests().state());
        view.write(foreseen.changes);
        let row = rows::upload(&view, upload).ok()??;
        let session = self.new_session(upload, row, true).await.ok()?;
        let intake = Arc::clone(&session.intake).try_lock_owned().ok()?;
        self.feed(&session);
        Some(self.taking(session, intake, permit))
    }
}

fn is_opened(outcome: &Outcome) -> bool {
    matches!(outcome, Outcome::Confirmed { changed: true, .. })
}
