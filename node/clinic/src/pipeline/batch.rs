//! Many writes in one log entry: a program's batch, and the writes of an undo.
//!
//! A write may need the key or the content that an earlier write of its batch creates. The node then predicts the result of that
//! earlier write, and encrypts against it. The part names its base, and the rules reject it if the base turns out differently. If
//! the node predicts that the earlier write is rejected, it rejects the later one itself.

use super::write::{envelope, tag};
use crate::imports::ImportDraft;
use crate::outbox::derived_request;
use crate::pipeline::caller::CallerCredential;
use crate::pipeline::handle::{Caller, Draft, Error, RequestHeader, Requests, WriteResult, node_envelope};
use futures_util::future::{BoxFuture, try_join_all};
use plantao_node_base::work::may_block_throughout;
use plantao_node_rules::base::codec;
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
pub enum BatchDraft {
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

/// Tracks how much of one log entry a batch has filled.
#[derive(Default)]
pub(crate) struct EntryBudget {
    parts: usize,
    bytes: usize,
}

impl EntryBudget {
    /// More than the envelope of a batch needs for itself.
    const HEAD_BYTES: usize = 512;

    /// Adds the envelope's size, and returns whether everything so far fits. A part is never longer than its envelope.
    pub(crate) fn try_add(&mut self, envelope: &Envelope) -> bool {
        (self.parts, self.bytes) = (self.parts + 1, self.bytes + codec::encode_envelope(envelope).len());
        self.parts <= Batch::PARTS_MAX && self.bytes + Self::HEAD_BYTES <= codec::ENTRY_BYTES_MAX
    }
}

impl Requests {
    /// As [`Requests::write`], with one outcome for each draft.
    ///
    /// # Errors
    /// See [`Error`]; everything but [`Error::Unknown`] means that nothing was proposed.
    pub fn write_batch<'a>(
        &'a self,
        caller: &'a Caller,
        header: RequestHeader,
        canonical: &'a [u8],
        (grouping, drafts): (BatchGrouping, &'a [BatchDraft]),
    ) -> BoxFuture<'a, Result<Vec<WriteResult>, Error>> {
        Box::pin(async move {
            let _permit = self.acquire_permit()?;
            self.require_majority(caller)?;
            if caller.import.is_some() && self.consensus().is_any_low_on_memory() {
                tokio::time::sleep(LOW_MEMORY_PAUSE).await;
            }
            let actor = self.caller(caller).await?;
            for draft in drafts {
                let draft = if let BatchDraft::Write(draft) = draft { Some(draft) } else { None };
                self.check_write_of_program(caller, draft).await?;
            }
            let tag = self.with_keys(|| tag(self.keyring(), &actor, "WriteBatch", &caller.canonical(canonical)))?;
            let empty = Command::Batch(Batch { grouping, parts: Vec::new() });
            let mut outer = envelope(self.node(), header, tag, actor, empty);
            let sending = self.send_batch(&outer, grouping, drafts.iter().collect(), caller);
            let mut answers = may_block_throughout(Box::pin(sending)).await?;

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
                outer.request_id = derived_request("batch after a rotation", &[header.request_id.as_bytes()]);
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
    ) -> Result<Vec<WriteResult>, Error> {
        // Catch up once for all writes, instead of once for each write that names an unknown object.
        self.catch_up().await?;
        let (scratch, mut parts) = (self.scratch_forecast(), Vec::with_capacity(drafts.len()));
        let dependencies =
            drafts.iter().enumerate().flat_map(|(at, draft)| draft.dependencies().map(move |object| (object, at)));
        let last_need = BTreeMap::from_iter(dependencies);
        let (mut bases, mut refused) = (BTreeMap::<Object, u16>::new(), BTreeSet::new());
        for (at, draft) in (0_u16..).zip(drafts) {
            let sealed = if draft.dependencies().any(|object| refused.contains(&object)) {
                Err(Error::Rejected(Rejection::BatchBroken, 0))
            } else {
                scratch.encrypt_part(&outer.actor, draft.clone(), caller).await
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
            parts.push(BatchPart::write(single, base));
        }
        self.propose_batch(outer, Batch { grouping, parts }).await
    }

    async fn encrypt_part(&self, actor: &Actor, draft: BatchDraft, caller: &Caller) -> Result<Command, Error> {
        match draft {
            BatchDraft::Write(mut draft) => {
                self.keep_hidden_members(actor, caller.import, &mut draft).await?;
                Ok(self.command(draft).await?.within_import(caller.import))
            }
            BatchDraft::Import(draft) => Box::pin(self.encrypt_for_import(actor, caller.import, draft)).await,
        }
    }

    /// Proposes the batch with the header and the actor of `outer`, and returns one outcome for each part.
    pub(crate) async fn propose_batch(&self, outer: &Envelope, batch: Batch) -> Result<Vec<WriteResult>, Error> {
        let count = batch.parts.len();
        let written = self.propose_or_refuse(Envelope { command: Command::Batch(batch), ..*outer }).await?;
        match written.outcome {
            Outcome::Batch(parts) if parts.len() == count => {
                Ok(parts.into_iter().map(|part| WriteResult::new(part.into(), written.index)).collect())
            }
            Outcome::Rejected(_) => Ok(vec![written; count]),
            _ => Err(Error::Unknown),
        }
    }

    /// Proposes idempotent commands in as few entries as possible, and returns one outcome for each. The commands must not depend
    /// on each other's order.
    pub(crate) async fn propose_each(&self, actor: Actor, commands: Vec<Command>) -> Result<Vec<WriteResult>, Error> {
        let (mut groups, mut room) = (Vec::<Vec<Envelope>>::new(), EntryBudget::default());
        for command in commands {
            let mut single =
                node_envelope(self.node(), actor, command, self.consensus().cluster_time(), &*self.0.parts.entropy);
            self.choose_role(&mut single)?;
            match (room.try_add(&single), groups.last_mut()) {
                (true, Some(group)) => group.push(single),
                _ => {
                    room = EntryBudget::default();
                    room.try_add(&single);
                    groups.push(vec![single]);
                }
            }
        }
        let answers = try_join_all(groups.into_iter().map(|group| self.propose_group(group))).await?;
        Ok(answers.into_iter().flatten().collect())
    }

    async fn propose_group(&self, group: Vec<Envelope>) -> Result<Vec<WriteResult>, Error> {
        let first = group[0].clone();
        if group.len() == 1 {
            return Ok(vec![self.propose_or_refuse(first).await?]);
        }
        let parts = group.into_iter().map(|single| BatchPart::write(single, None)).collect();
        self.propose_batch(&first, Batch { grouping: BatchGrouping::Each, parts }).await
    }

    /// Proposes an envelope. A rejection that this node finds before proposing is returned as an outcome too.
    async fn propose_or_refuse(&self, envelope: Envelope) -> Result<WriteResult, Error> {
        match self.propose(envelope).await {
            Err(Error::Rejected(rejection, index)) => Ok(WriteResult::new(Outcome::Rejected(rejection), index)),
            other => other,
        }
    }
}
