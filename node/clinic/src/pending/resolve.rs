//! Resolves a pending item. To apply an item, the node resends its requests as ordinary requests of the deciding person, and then
//! closes the item. After an interruption the item stays open, and a retry skips the changes that are already in effect.

use super::PendingItems;
use crate::calls::Calls;
use crate::drafts::hidden_fields::has_hidden_parts;
use crate::outbox::{OutboxRequests, PreparedWrite};
use crate::pipeline::provisional::draft_properties::version_and_patient;
use crate::pipeline::provisional::entry::OutboxEntry;
use crate::pipeline::provisional::{derived_id, derived_request_id};
use crate::pipeline::write::{RequestHeader, WriteResult, new_envelope, rejection_as_outcome};
use crate::pipeline::{Caller, Draft, Error, Result, is_allowed};
use plantao_node_rules::clinic::agenda::Slot;
use plantao_node_rules::clinic::audit::{Action, Module, Object};
use plantao_node_rules::clinic::patients::MergePatients;
use plantao_node_rules::clinic::provisional::{PendingItemTopic, Resolve};
use plantao_node_rules::command::AppointmentState::Arrived;
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::rows::PendingRow;
use plantao_node_rules::{Actor, Command, ConsentId, RecordId, Rejection, rows};
use plantao_text::Phrase;

/// A person's decision about a pending item.
pub(crate) struct PendingResolution {
    pub resolve: Resolve,
    /// For a booking, a slot that replaces the one that the unit wanted.
    pub slot: Option<Slot>,
    pub encaixe_reason: Option<String>,
}

impl PendingItems<'_> {
    /// # Errors
    /// As `Calls::write`.
    pub(crate) async fn resolve_pending(
        &self,
        caller: &Caller,
        header: RequestHeader,
        request_bytes: &[u8],
        resolution: PendingResolution,
    ) -> Result<WriteResult> {
        let _permit = self.acquire_permit()?;
        OutboxRequests::new(self).require_majority(caller)?;
        let mut actor = Calls::new(self).identify_caller(caller).await?;
        self.catch_up().await?;
        let resolve = resolution.resolve;
        // If the item is missing, the rules reject the command, or a retry gets its stored outcome.
        if let Some(item) = rows::pending_item(self.view(), resolve.id)?.filter(|item| item.count == resolve.seen_count)
        {
            let is_own = |actor: &Actor| is_allowed(actor, Module::Pending, Action::Confirm, Some(item.unit));
            let may_decide = if resolve.discard { PendingRow::may_discard } else { PendingRow::may_apply };
            let Some(decider) = self.deciding_actor(&actor, &item, may_decide)?.filter(is_own) else {
                self.audit_read(&actor, Object::Pending(item.id), item.patient, None).await?;
                return Ok(WriteResult::rejected(Rejection::Denied, self.applied_index()));
            };
            actor = decider;
            if !resolve.discard
                && let Err(error) = self.apply_item(actor, header, &item, resolution).await
            {
                return rejection_as_outcome(Err(error));
            }
        }
        let tag = self.content_tag(&actor, "ResolvePending", request_bytes)?;
        let written =
            self.propose(new_envelope(self.node(), header, tag, actor, Command::ResolvePending(resolve))).await?;
        self.wait_until_applied(written).await
    }

    async fn apply_item(
        &self,
        actor: Actor,
        header: RequestHeader,
        item: &PendingRow,
        resolution: PendingResolution,
    ) -> Result {
        let steps = rows::pending_requests(self.view(), item.id)?;
        let steps: Vec<OutboxEntry> =
            steps.iter().map(|step| self.decrypt_pending_step(step)).collect::<Result<_, _>>()?;
        for (number, mut draft) in (0_u32..).zip(self.drafts_to_apply(item, &steps, actor, resolution)?) {
            if OutboxRequests::new(self).is_already_satisfied(&draft)? {
                continue;
            }
            if let Some((_, object)) = draft.action_and_object() {
                draft.set_seen_version(version_and_patient(self.view(), object)?.map_or(0, |(version, _)| version));
            }
            let actor = self.author_of_arrival(item, &steps, &draft)?.unwrap_or(actor);
            let request_id = derived_request_id("step", &[header.request_id.as_bytes(), &number.to_be_bytes()]);
            let tag = self.content_tag(&actor, "ResolvePending", request_id.as_bytes())?;
            let prepared = PreparedWrite { header: RequestHeader { request_id, ..header }, tag, actor, draft };
            let written = Calls::new(self).encrypt_and_propose(prepared, None).await?;
            self.wait_until_applied(written).await?.confirmed_version()?;
        }
        Ok(())
    }

    /// Returns the original author of a check-in, who stays its author unless they lack the permission. If the deciding
    /// professional were the author, the check-in would not give them access to the chart.
    fn author_of_arrival(&self, item: &PendingRow, steps: &[OutboxEntry], draft: &Draft) -> Result<Option<Actor>> {
        let Draft::ChangeState { id, state: Arrived, .. } = draft else { return Ok(None) };
        let unit = rows::appointment(self.view(), *id)?.map(|row| row.slot.unit);
        let step = steps.iter().rfind(|step| matches!(step.draft(), Some(Draft::ChangeState { state: Arrived, .. })));
        Ok(step.map(|step| step.actor).filter(|author| {
            item.code != Rejection::Denied.code() && is_allowed(author, Module::Agenda, Action::ChangeState, unit)
        }))
    }

    fn drafts_to_apply(
        &self,
        item: &PendingRow,
        steps: &[OutboxEntry],
        decider: Actor,
        resolution: PendingResolution,
    ) -> Result<Vec<Draft>> {
        if item.topic != PendingItemTopic::Booking && (resolution.slot.is_some() || resolution.encaixe_reason.is_some())
        {
            return Err(Error::Invalid { field: "slot", why: Phrase("request-given-and-item-not-booking") });
        }
        if let (Object::Patient(id), Some(content)) = (item.object, self.requested_demographics(steps)?) {
            return Ok(vec![Draft::AmendPatient { id, seen_version: 0, content, reason: String::new() }]);
        }
        match (item.topic, item.object) {
            (PendingItemTopic::Booking, Object::Appointment(id)) => {
                let unknown = || self.rejected(Rejection::Unknown { what: ObjectKind::Appointment });
                let mut wanted = self.requested_booking(id, steps)?.ok_or_else(unknown)?;
                wanted.rebook(resolution.slot, resolution.encaixe_reason, self.consensus().cluster_time());
                let mut drafts = wanted.into_drafts(item.id, rows::appointment(self.view(), id)?.as_ref());
                let is_author = item.author.id == decider.id && begins_with_creation(steps);
                if !is_author {
                    add_document_rewrite(&mut drafts);
                }
                Ok(drafts)
            }
            (PendingItemTopic::SameCpf, Object::Patient(duplicate)) => {
                let merge = |main| Draft::Plain(Command::MergePatients(MergePatients { duplicate, main, undo: false }));
                Ok(Vec::from_iter(item.other_patient.map(merge)))
            }
            // The node that has the file's bytes uploads them once the item is closed.
            (PendingItemTopic::File, _) => {
                for (step, file) in steps.iter().filter_map(|step| Some((step, step.file()?))) {
                    let image = OutboxRequests::new(self).with_valid_consent(&file.image)?;
                    let refusal = image.upload_rejection(self.view(), self.consensus().cluster_time(), &step.actor)?;
                    refusal.map_or(Ok(()), |rejection| Err(self.rejected(rejection)))?;
                }
                Ok(Vec::new())
            }
            _ => {
                let is_taken =
                    begins_with_creation(steps) && item.code == Rejection::Exists { what: ObjectKind::Record }.code();
                let names = self.profiles().author_names(steps.iter().map(|step| step.actor.id))?;
                let other = |id| (id != decider.id).then(|| names.get(&id).map_or("outra pessoa", String::as_str));
                let drafts = steps
                    .iter()
                    .filter_map(|step| Some(with_author_in_reason(step.draft()?.clone(), other(step.actor.id))));
                let mut drafts: Vec<Draft> =
                    drafts.map(|draft| if is_taken { resolve_id_conflict(item, draft) } else { draft }).collect();
                drafts.extend(undo_withdrawal_draft(&drafts));
                for draft in &mut drafts {
                    if let Draft::Record { patient, .. } | Draft::Consent { patient, .. } = draft {
                        *patient = OutboxRequests::new(self).current_registration(*patient)?;
                    }
                }
                Ok(drafts)
            }
        }
    }
}

fn begins_with_creation(steps: &[OutboxEntry]) -> bool {
    steps.first().and_then(OutboxEntry::draft).is_some_and(Draft::is_creation)
}

/// The actor who books may read the whole document until it is replaced. The deciding person did not write the document, so this
/// replaces it with an identical copy.
fn add_document_rewrite(drafts: &mut Vec<Draft>) {
    if let Some(Draft::Book { id, document, .. }) = drafts.first()
        && has_hidden_parts(document)
    {
        drafts.insert(1, Draft::BookingDocument { id: *id, seen_version: 1, document: document.clone() });
    }
}

/// Adds the real author to the reason, because the chart shows the deciding person as the author of the new version.
fn with_author_in_reason(mut draft: Draft, author: Option<&str>) -> Draft {
    if let (Draft::AmendRecord { reason, .. } | Draft::WithdrawRecord { reason, .. }, Some(author)) =
        (&mut draft, author)
    {
        *reason = format!("aceitou o que {author} fez sem internet ({reason})");
    }
    draft
}

/// Returns a draft that undoes a withdrawal: a text that a person has accepted must be visible, even if the cluster has withdrawn
/// its record. If the record is not withdrawn, the draft is skipped.
fn undo_withdrawal_draft(drafts: &[Draft]) -> Option<Draft> {
    let Draft::AmendRecord { id, reason, .. } = drafts.last()? else { return None };
    let is_withdrawn_here = drafts.iter().any(|draft| matches!(draft, Draft::WithdrawRecord { .. }));
    let draft = Draft::WithdrawRecord { id: *id, seen_version: 0, reason: reason.clone(), undo: true, document_of: 0 };
    (!is_withdrawn_here).then_some(draft)
}

/// Adapts a draft whose id the cluster has used for different content. A registration becomes a correction, and a record or a
/// consent gets a derived id.
fn resolve_id_conflict(item: &PendingRow, mut draft: Draft) -> Draft {
    let own = derived_id("beside", &[item.id.as_bytes()]);
    match &mut draft {
        Draft::Patient { id, content, .. } => {
            return Draft::AmendPatient { id: *id, seen_version: 0, content: content.clone(), reason: String::new() };
        }
        Draft::Record { id, .. } | Draft::AmendRecord { id, .. } | Draft::WithdrawRecord { id, .. } => {
            *id = RecordId::from_bytes(own);
        }
        Draft::Consent { id, .. } | Draft::RevokeConsent { id, .. } => *id = ConsentId::from_bytes(own),
        Draft::AmendPatient { .. }
        | Draft::Unit { .. }
        | Draft::Practitioner { .. }
        | Draft::Room { .. }
        | Draft::Book { .. }
        | Draft::Move { .. }
        | Draft::ChangeState { .. }
        | Draft::BookingText { .. }
        | Draft::WithdrawFile(..)
        | Draft::Plain(..)
        | Draft::Invite(..)
        | Draft::AmendPerson(..)
        | Draft::Rename(..)
        | Draft::BreakGlass(..)
        | Draft::BookingDocument { .. }
        | Draft::Hold(..)
        | Draft::Block(..) => {}
    }
    draft
}
