//! Takes a caller's write from its draft to the log, or to the outbox.

use super::Calls;
use crate::drafts::Drafts;
use crate::drafts::hidden_fields::HiddenFields;
use crate::outbox::{AcceptResult, OutboxRequests, PreparedWrite};
use crate::pipeline::write::{RequestHeader, WriteResult, new_envelope, rejection_as_outcome};
use crate::pipeline::{Caller, Draft, Result};
use futures_util::future::BoxFuture;
use plantao_node_base::entropy::random;
use plantao_node_rules::model::outcome::Field;
use plantao_node_rules::{Command, ImportId, Outcome, Rejection, RequestId};

impl Calls<'_> {
    /// Encrypts a draft, proposes it, and waits for the outcome. The content tag covers the request's bytes, its method and its
    /// actor, so that the rules detect a request id that is reused for a different request.
    ///
    /// # Errors
    /// See [`Error`](crate::pipeline::Error).
    /// After any error except [`Error::Unknown`](crate::pipeline::Error::Unknown), the write has had no effect.
    pub fn write<'a>(
        &'a self,
        caller: &'a Caller,
        header: RequestHeader,
        method: &'static str,
        request_bytes: &'a [u8],
        draft: Draft,
    ) -> BoxFuture<'a, Result<WriteResult>> {
        Box::pin(async move {
            let _permit = self.acquire_permit()?;
            let actor = self.identify_caller(caller).await?;
            self.check_token_permits_write(caller, Some(&draft)).await?;
            let request_bytes = caller.tagged_bytes(request_bytes);
            let tag = self.content_tag(&actor, method, &request_bytes)?;
            let prepared = PreparedWrite { header, tag, actor, draft };
            let written = if caller.accepts_provisional {
                Box::pin(self.send_or_queue(caller, prepared)).await
            } else {
                Calls::new(&self.without_forecast()).encrypt_and_propose(prepared, caller.import).await
            };
            // Building the command may find a rejection in this node's rows. The caller gets an ordinary outcome.
            rejection_as_outcome(written)
        })
    }

    /// Puts the write into the outbox if the outbox takes it, and otherwise proposes it.
    pub(crate) async fn send_or_queue(&self, caller: &Caller, prepared: PreparedWrite) -> Result<WriteResult> {
        match OutboxRequests::new(self).queue_if_cut_off(caller, prepared).await? {
            AcceptResult::Answered(written) => Ok(written),
            AcceptResult::NotQueued(prepared) => {
                Calls::new(&self.without_forecast()).encrypt_and_propose(*prepared, caller.import).await
            }
        }
    }

    pub(crate) async fn encrypt_and_propose(
        &self,
        prepared: PreparedWrite,
        import: Option<ImportId>,
    ) -> Result<WriteResult> {
        let PreparedWrite { header, tag, actor, mut draft } = prepared;
        HiddenFields::new(self).preserve(&actor, import, &mut draft).await?;
        let creates_key = matches!(draft, Draft::Patient { .. } | Draft::Unit { .. });
        let draft_for_resend = creates_key.then(|| Box::new(draft.clone()));

        let command = Drafts::new(self).build_command(draft).await?;
        if let Command::MergePatients(merge) = &command {
            Box::pin(self.check_merge_grants_no_access(&actor, merge)).await?;
        }
        let command = command.wrap_if_import_write(import);
        let written = self.propose(new_envelope(self.node(), header, tag, actor, command)).await?;

        match draft_for_resend {
            Some(draft) if is_key_outdated(&written) => {
                self.wait_until_applied(written).await?;
                // The registration is encrypted again, with a key of the current epoch. The first request id keeps its
                // rejection, so the write gets a new id. A retry by the caller comes here again, and then finds the
                // registration.
                let command = Box::pin(Drafts::new(self).build_command(*draft)).await?.wrap_if_import_write(import);
                let header = RequestHeader { request_id: RequestId::from_bytes(random(self.entropy())), ..header };
                self.propose(new_envelope(self.node(), header, tag, actor, command)).await
            }
            _ => Ok(written),
        }
    }
}

/// Whether the rules rejected a registration because a key rotation has ended the epoch of its new key.
fn is_key_outdated(written: &WriteResult) -> bool {
    written.outcome == Outcome::Rejected(Rejection::Invalid { field: Field::Content })
}
