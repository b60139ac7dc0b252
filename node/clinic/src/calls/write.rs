//! Takes a caller's write from its draft to the log, or to the outbox.

use super::Calls;
use crate::drafts::Drafts;
use crate::drafts::hidden_fields::HiddenFields;
use crate::outbox::{OutboxDecision, OutboxRequests, PreparedWrite};
use crate::pipeline::write::{RequestHeader, WriteResult, envelope, tag};
use crate::pipeline::{Caller, Draft, Error};
use futures_util::future::BoxFuture;
use plantao_node_base::entropy::random;
use plantao_node_rules::model::outcome::Field;
use plantao_node_rules::{Command, ImportId, Outcome, Rejection, RequestId};

impl Calls<'_> {
    /// Encrypts a draft, proposes it, and waits for the outcome. `canonical` is the whole request as it arrived, so that a retry
    /// with different content is detected. The method and the caller count as part of the request.
    ///
    /// # Errors
    /// See [`Error`]; everything but [`Error::Unknown`] means that nothing was proposed.
    pub fn write<'a>(
        &'a self,
        caller: &'a Caller,
        header: RequestHeader,
        method: &'static str,
        canonical: &'a [u8],
        draft: Draft,
    ) -> BoxFuture<'a, Result<WriteResult, Error>> {
        Box::pin(async move {
            let _permit = self.acquire_permit()?;
            let actor = self.caller(caller).await?;
            self.check_write_of_program(caller, Some(&draft)).await?;
            let canonical = caller.canonical(canonical);
            let tag = self.with_keys(|| tag(self.keyring(), &actor, method, &canonical))?;
            let prepared = PreparedWrite { header, tag, actor, draft };
            let written = match caller.accepts_provisional {
                true => Box::pin(self.send_or_queue(caller, prepared)).await,
                false => Calls::new(&self.without_forecast()).send(prepared, caller.import).await,
            };
            match written {
                // A read at the read index found the rejection. It is the same outcome as from the log, without an entry.
                Err(Error::Rejected(rejection, index)) => Ok(WriteResult::new(Outcome::Rejected(rejection), index)),
                other => other,
            }
        })
    }

    pub(crate) async fn send_or_queue(&self, caller: &Caller, offer: PreparedWrite) -> Result<WriteResult, Error> {
        match OutboxRequests::new(self).offer(caller, offer).await? {
            OutboxDecision::Answered(written) => Ok(written),
            OutboxDecision::Passed(offer) => Calls::new(&self.without_forecast()).send(*offer, caller.import).await,
        }
    }

    pub(crate) async fn send(&self, prepared: PreparedWrite, import: Option<ImportId>) -> Result<WriteResult, Error> {
        let PreparedWrite { header, tag, actor, mut draft } = prepared;
        HiddenFields::new(self).keep_hidden_members(&actor, import, &mut draft).await?;
        let with_new_key = matches!(draft, Draft::Patient { .. } | Draft::Unit { .. }).then(|| Box::new(draft.clone()));
        let command = Drafts::new(self).command(draft).await?;
        if let Command::MergePatients(merge) = &command {
            Box::pin(self.check_opens_no_chart(&actor, merge)).await?;
        }
        let written = self.propose(envelope(self.node(), header, tag, actor, command.within_import(import))).await?;
        let is_key_outdated = written.outcome == Outcome::Rejected(Rejection::Invalid { field: Field::Content });
        let draft = match with_new_key {
            Some(draft) if is_key_outdated => draft,
            _ => return Ok(written),
        };
        // A rotation has ended the epoch of the new key. The first request id keeps its rejection, so the write is resent under
        // another id. A retry by the caller comes here again, and then finds the registration.
        self.wait_until_applied(written).await?;
        let command = Box::pin(Drafts::new(self).command(*draft)).await?.within_import(import);
        let header = RequestHeader { request_id: RequestId::from_bytes(random(&*self.0.parts.entropy)), ..header };
        self.propose(envelope(self.node(), header, tag, actor, command)).await
    }
}
