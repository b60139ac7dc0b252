//! Encrypts the writes of a batch in order, so that each sees the ones before it, and proposes them as one entry.

use super::Batches;
use crate::calls::Calls;
use crate::drafts::Drafts;
use crate::drafts::hidden_fields::HiddenFields;
use crate::imports::{ImportDraft, Imports};
use crate::outbox::OutboxRequests;
use crate::pipeline::caller::CallerCredential;
use crate::pipeline::provisional::derived_request_id;
use crate::pipeline::write::new_envelope;
use crate::pipeline::{Caller, Draft, Error, RequestHeader, Result, WriteResult};
use futures_util::future::BoxFuture;
use plantao_node_base::work::may_block_each_poll;
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::command::{Batch, BatchGrouping, BatchPart};
use plantao_node_rules::model::outcome::{Field, ObjectKind};
use plantao_node_rules::{Actor, Command, Envelope, Outcome, Rejection};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Pause before each import batch while some node is low on memory. The import then writes more slowly than the storage engine
/// flushes. It never stops completely, because something else may hold the memory indefinitely.
const LOW_MEMORY_PAUSE: Duration = Duration::from_millis(250);

/// One validated write of a batch.
#[derive(Clone)]
pub(crate) enum BatchDraft {
    Write(Draft),
    Import(ImportDraft),
}

impl BatchDraft {
    fn object(&self) -> Option<Object> {
        match self {
            Self::Write(draft) => draft.description().object,
            Self::Import(ImportDraft::Put { id, .. }) => Some(Object::Appointment(*id)),
            Self::Import(_) => None,
        }
    }

    /// Returns the objects whose rows may be read to encrypt the draft: its own object, and the patient that it names.
    fn dependencies(&self) -> impl Iterator<Item = Object> + use<> {
        let patient = match self {
            Self::Write(draft) => draft.description().patient,
            Self::Import(ImportDraft::Put { booking, .. }) => Some(booking.patient),
            Self::Import(_) => None,
        };
        self.object().into_iter().chain(patient.map(Object::Patient))
    }
}

impl Batches<'_> {
    /// As `Calls::write`, with one outcome for each draft.
    ///
    /// # Errors
    /// See [`Error`]; everything but [`Error::Unknown`] means that nothing was proposed.
    pub(crate) fn write_batch<'a>(
        &'a self,
        caller: &'a Caller,
        header: RequestHeader,
        request_bytes: &'a [u8],
        grouping: BatchGrouping,
        drafts: &'a [BatchDraft],
    ) -> BoxFuture<'a, Result<Vec<WriteResult>>> {
        Box::pin(async move {
            let _permit = self.acquire_permit()?;
            OutboxRequests::new(self).require_majority(caller)?;
            if caller.import.is_some() && self.consensus().is_any_node_low_on_memory() {
                tokio::time::sleep(LOW_MEMORY_PAUSE).await;
            }
            let actor = Calls::new(self).identify_caller(caller).await?;
            for draft in drafts {
                let draft = if let BatchDraft::Write(draft) = draft { Some(draft) } else { None };
                Calls::new(self).check_token_permits_write(caller, draft).await?;
            }
            let tag = self.content_tag(&actor, "WriteBatch", &caller.tagged_bytes(request_bytes))?;
            let empty = Command::Batch(Batch { grouping, parts: Vec::new() });
            let mut outer = new_envelope(self.node(), header, tag, actor, empty);
            let sending = self.send_batch(&outer, grouping, drafts.iter().collect(), caller);
            let mut answers = may_block_each_poll(Box::pin(sending)).await?;

            // A rotation has ended the epoch of a new patient's key. The rejected writes are resent under a derived id, which the
            // caller's retry finds too. Other rejected writes are included, because they hold back the writes that build on them.
            let is = |answer: &WriteResult, rejection| answer.outcome == Outcome::Rejected(rejection);
            let has_old_key = |at: &usize| {
                matches!(drafts[*at], BatchDraft::Write(Draft::Patient { .. }))
                    && is(&answers[*at], Rejection::Invalid { field: Field::Content })
            };
            if (0..drafts.len()).any(|at| has_old_key(&at)) {
                let retried = (0..drafts.len()).filter(|at| matches!(answers[*at].outcome, Outcome::Rejected(_)));
                let retried = Vec::from_iter(retried);
                outer.request_id = derived_request_id("batch after a rotation", &[header.request_id.as_bytes()]);
                let drafts = retried.iter().map(|at| &drafts[*at]).collect();
                // Other writes of the batch may have taken effect, so any failure here is an unknown outcome.
                let second = self.send_batch(&outer, grouping, drafts, caller).await.or(Err(Error::Unknown))?;
                retried.into_iter().zip(second).for_each(|(at, answer)| answers[at] = answer);
            }
            Ok(answers)
        })
    }

    async fn send_batch(
        &self,
        outer: &Envelope,
        grouping: BatchGrouping,
        drafts: Vec<&BatchDraft>,
        caller: &Caller,
    ) -> Result<Vec<WriteResult>> {
        // Catch up once for all writes, instead of once for each write that names an unknown object.
        self.catch_up().await?;
        let scratch = self.scratch_forecast();
        let mut parts = Vec::with_capacity(drafts.len());
        let dependencies =
            drafts.iter().enumerate().flat_map(|(at, draft)| draft.dependencies().map(move |object| (object, at)));
        let last_need = BTreeMap::from_iter(dependencies);
        let mut bases = BTreeMap::<Object, u16>::new();
        let mut refused = BTreeSet::new();
        for (at, draft) in (0_u16..).zip(drafts) {
            let sealed = if draft.dependencies().any(|object| refused.contains(&object)) {
                Err(Error::Rejected(Rejection::BatchBroken, 0))
            } else {
                Batches::new(&scratch).encrypt_part(&outer.actor, draft.clone(), caller).await
            };
            let command = match sealed {
                Err(Error::Rejected(rejection, _)) => {
                    refused.extend(draft.object());
                    parts.push(BatchPart::Refused(rejection));
                    continue;
                }
                sealed => sealed?,
            };
            let mut single = Envelope { command, proposed_at: self.consensus().cluster_time(), ..*outer };
            scratch.choose_role(&mut single)?;
            let base = draft.dependencies().find_map(|object| bases.get(&object).copied());
            let is_programs_patient = matches!(
                (&caller.person, &single.command),
                (Some(CallerCredential::Program(_)), Command::RegisterPatient(_))
            );
            if let Some(object) = draft.object().filter(|object| last_need[object] > usize::from(at)) {
                match scratch.apply_to_scratch(&single)? {
                    Outcome::Confirmed { changed: true, .. } => drop(bases.insert(object, at)),
                    // Another request has won a race for this patient id. It may be for another person, whose chart must not get
                    // this batch's writes.
                    Outcome::Confirmed { .. } if is_programs_patient => {
                        refused.insert(object);
                        parts.push(BatchPart::Refused(Rejection::Exists { what: ObjectKind::Patient }));
                        continue;
                    }
                    Outcome::Rejected(_) => drop(refused.insert(object)),
                    _ => {}
                }
            }
            parts.push(BatchPart::write_from(single, base));
        }
        self.propose_batch(outer, Batch { grouping, parts }).await
    }

    async fn encrypt_part(&self, actor: &Actor, draft: BatchDraft, caller: &Caller) -> Result<Command> {
        match draft {
            BatchDraft::Write(mut draft) => {
                HiddenFields::new(self).preserve(actor, caller.import, &mut draft).await?;
                Ok(Drafts::new(self).build_command(draft).await?.wrap_if_import_write(caller.import))
            }
            BatchDraft::Import(draft) => {
                Box::pin(Imports::new(self).encrypt_for_import(actor, caller.import, draft)).await
            }
        }
    }
}
