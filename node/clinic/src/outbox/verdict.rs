//! Judges a request that changed nothing at its delivery: it counts as done, or it waits for a person.
//!
//! A request counts as confirmed if its object is already as the request wants it. A request that built on a held one
//! joins that item, so a booking and its check-in are one decision. An id that exists with other content opens an item;
//! the rules cannot compare encrypted content, so the node does.

use super::OutboxRequests;
use super::accept::exists_rejection;
use super::decisions::RuleDecision;
use crate::drafts::Drafts;
use crate::pipeline::provisional::derived_request_id;
use crate::pipeline::provisional::entry::OutboxEntry;
use crate::pipeline::{Draft, Result, node_actor};
use plantao_net::identity::Identity;
use plantao_node_rules::clinic::agenda::BookingAmendment;
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::clinic::imports::is_erased_or_hidden;
use plantao_node_rules::clinic::people::ManagePerson;
use plantao_node_rules::clinic::provisional::{
    DeliveryVerdict, HeldRequest, NoteDelivery, OutboxAction, RequestOrigin, has_lost_access,
};
use plantao_node_rules::command::{AppointmentState, Tag};
use plantao_node_rules::layout::DesiredRole;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::{DeliveryState, KeyOwner};
use plantao_node_rules::{Command, Interval, NodeId, Rejection, RequestId, UnitId, View, layout, rows};
use std::borrow::Cow;

impl OutboxRequests<'_> {
    pub(super) fn verdict_for_delivery(
        &self,
        entry: &OutboxEntry,
        draft: &Draft,
        decision: RuleDecision,
    ) -> Result<DeliveryVerdict> {
        match decision {
            // The unit and the cluster both used this id. The rules keep the first content, and cannot see the difference.
            RuleDecision::Confirmed { .. }
                if draft.is_creation() && Drafts::new(self).matches_stored_content(draft)? == Some(false) =>
            {
                self.hold_as_pending(entry, exists_rejection(entry.object()).code(), None)
            }
            // Later requests built on version 1, regardless of how the cluster has changed the object since.
            RuleDecision::Confirmed { .. } if draft.is_creation() => Ok(DeliveryVerdict::Confirmed(1)),
            RuleDecision::Confirmed { version } => Ok(DeliveryVerdict::Confirmed(version)),
            RuleDecision::Refused { .. } if self.is_already_satisfied(draft)? => {
                Ok(DeliveryVerdict::Confirmed(draft.seen_version().map_or(1, |seen| seen.saturating_add(1))))
            }
            RuleDecision::Refused { code } => self.hold_as_pending(entry, code, None),
        }
    }

    /// Holds a request that builds on the version of a request that failed.
    pub(super) fn hold_dependent(&self, entry: &OutboxEntry, failed: Option<DeliveryState>) -> Result<DeliveryVerdict> {
        let has_left = has_lost_access(&**self.state(), &entry.actor, &entry.origin.certificate)?;
        let rejection = if has_left { Rejection::NeedsApproval } else { Rejection::StaleVersion { current: 0 } };
        let joins = if let Some(DeliveryState::Held { pending, .. }) = failed { Some(pending) } else { None };
        self.hold_as_pending(entry, rejection.code(), joins)
    }

    /// Holds a request as a pending item. It is encrypted with its patient's key if that key is usable, so that erasing the key
    /// erases the request.
    pub(crate) fn hold_as_pending(
        &self,
        entry: &OutboxEntry,
        code: u32,
        joins: Option<RequestId>,
    ) -> Result<DeliveryVerdict> {
        let Some(topic) = entry.action().and_then(OutboxAction::topic) else {
            return Ok(DeliveryVerdict::Refused(code));
        };
        let view = &**self.state();
        let owner = match entry.patient {
            Some(id) if rows::data_key(view, KeyOwner::Patient(id))?.is_some() && !is_erased_or_hidden(view, id)? => {
                KeyOwner::Patient(id)
            }
            _ => KeyOwner::Unit(entry.origin.unit),
        };
        let content = self.encrypt_pending_step(owner, &OutboxEntry { key: None, ..entry.clone() })?;
        let OutboxEntry { actor: author, patient, .. } = *entry;
        let object = entry.object();
        Ok(DeliveryVerdict::Held(Box::new(HeldRequest { topic, code, author, patient, object, joins, owner, content })))
    }

    /// Whether the object is already in the state that this draft asks for.
    pub(crate) fn is_already_satisfied(&self, draft: &Draft) -> Result<bool> {
        let view = self.view();
        let booking = |id, fits: &dyn Fn(&rows::AppointmentRow) -> bool| {
            Ok(rows::appointment(view, id)?.is_some_and(|row| fits(&row)))
        };
        let holds = match draft {
            Draft::Move { id, slot, .. } => {
                booking(*id, &|row| row.slot == *slot && rows::Occupancy::for_state(row.state) == rows::Occupancy::Held)
            }
            Draft::ChangeState { id, state, .. } => booking(*id, &|row| {
                row.state == *state || (*state, row.state) == (AppointmentState::Arrived, AppointmentState::Closed)
            }),
            Draft::BookingText { id, kind, text, .. } => {
                booking(*id, &|row| self.booking_texts(*id, row, &row.corrections).is_ok_and(|now| now[*kind] == *text))
            }
            Draft::BookingDocument { id, seen_version, .. } => booking(*id, &|row| row.version > *seen_version),
            Draft::Plain(Command::AmendAppointment(amend)) => booking(amend.appointment, &|row| {
                amend.amendment == BookingAmendment::Confirmed(row.confirmed_at.is_some())
            }),
            Draft::AmendPatient { id, content, .. } => match rows::patient(view, *id)? {
                Some(row) => self.decrypt_patient(*id, &row, row.version).map(|open| {
                    let mut asked = content.clone();
                    asked.inherit_omitted_fields(open.content.clone());
                    asked.clear_empty_fields();
                    open.content == asked
                }),
                None => Ok(false),
            },
            Draft::AmendRecord { id, document, .. } => match rows::record(view, *id)? {
                Some(row) => self.decrypt_record(*id, row.clone(), row.version).map(|open| open.document == *document),
                None => Ok(false),
            },
            Draft::WithdrawRecord { id, undo, .. } => {
                Ok(rows::record(view, *id)?.is_some_and(|row| row.withdrawn_in.is_none() == *undo))
            }
            Draft::RevokeConsent { id, .. } => {
                Ok(rows::consent(view, *id)?.is_some_and(|row| row.revoked_at.is_some()))
            }
            Draft::Plain(Command::ManagePerson(ManagePerson(person, _))) => {
                Ok(rows::person(view, *person)?.is_some_and(|row| row.ended_at.is_some()))
            }
            Draft::Unit { .. }
            | Draft::Practitioner { .. }
            | Draft::Room { .. }
            | Draft::Patient { .. }
            | Draft::Book { .. }
            | Draft::Record { .. }
            | Draft::Consent { .. }
            | Draft::WithdrawFile(..)
            | Draft::Plain(..)
            | Draft::Invite(..)
            | Draft::AmendPerson(..)
            | Draft::Rename(..)
            | Draft::BreakGlass(..)
            | Draft::Hold(..)
            | Draft::Block(..) => Ok(false),
        };
        match holds {
            Err(error) if error.is_permanent() => Ok(false),
            other => other,
        }
    }

    /// Returns the entry, with a derived id if its own id has another request's result. Two units may have accepted different
    /// requests from a client that reuses ids.
    pub(crate) fn with_unique_id<'a>(&self, entry: &'a OutboxEntry) -> Result<Cow<'a, OutboxEntry>> {
        let RequestOrigin { request, tag, .. } = entry.origin;
        if rows::delivery_result(&**self.state(), request)?.is_none_or(|result| result.tag == tag) {
            return Ok(Cow::Borrowed(entry));
        }
        let request = derived_request_id("reused", &[request.as_bytes(), &tag.to_bytes()]);
        Ok(Cow::Owned(OutboxEntry { origin: RequestOrigin { request, ..entry.origin.clone() }, ..entry.clone() }))
    }

    /// Records a request's verdict in the log, and returns once this node's rows have the result.
    pub(crate) async fn record_verdict(
        &self,
        identity: &Identity,
        entry: &OutboxEntry,
        verdict: DeliveryVerdict,
    ) -> Result {
        let earlier = rows::delivery_result(&**self.state(), entry.origin.request)?;
        let is_after_approval =
            entry.file().is_some() && earlier.is_some_and(|row| row.state == DeliveryState::Resolved);
        self.propose_delivery_note(identity, NoteDelivery { origin: entry.origin.clone(), verdict, is_after_approval })
            .await
    }

    /// Opens a pending item which says that the work of a removed node may be lost. A second call changes nothing.
    ///
    /// # Errors
    /// As `Calls::write`.
    pub async fn report_lost_outbox(
        &self,
        identity: &Identity,
        node: NodeId,
        unit: UnitId,
        period: Interval,
    ) -> Result {
        let note = lost_work_note(lost_outbox_item_id(node), Object::Node(node), unit, period);
        self.propose_delivery_note(identity, note).await
    }

    /// # Errors
    /// The state cannot be read.
    pub fn is_lost_outbox_reported(&self, node: NodeId) -> Result<bool> {
        Ok(rows::delivery_result(&**self.state(), lost_outbox_item_id(node))?.is_some())
    }

    pub(super) async fn propose_delivery_note(&self, identity: &Identity, note: NoteDelivery) -> Result {
        self.propose_confirmed(node_actor(identity), Command::NoteDelivery(note)).await.map(drop)
    }
}

/// Returns pending items for the work that each unit may have done in the `gap` between a backup and its restore onto the node
/// `restored`. Only the restore knows where the backup ends, so the running cluster cannot add them later.
///
/// # Errors
/// The rows cannot be read.
pub fn lost_work_commands(view: &dyn View, restored: NodeId, gap: Interval) -> ViewResult<Vec<Command>> {
    let standings = layout::effective_roles(view)?;
    let mut items = Vec::new();
    let is_lone_voter = |node| !standings.iter().any(|(id, standing)| *standing == DesiredRole::Voter && *id != node);
    for (&node, _) in standings.iter().filter(|(_, standing)| **standing != DesiredRole::Removed) {
        // A lone voter always has its majority, so it accepts no provisional work.
        let Some(unit) = rows::effective_served_unit(view, node)?.filter(|_| !is_lone_voter(node)) else { continue };
        // A unit already silent at the backup has worked alone for longer. Only a cluster with e-mail alerts has this row.
        let silence = rows::incident(view, &format!("silent-{}", node.get()))?.filter(|one| one.ended.is_none());
        let period = Interval { start: silence.map_or(gap.start, |one| one.since.min(gap.start)), ..gap };
        // The restored node keeps its id and may be lost again, so its item's id includes the time.
        let request = if node == restored {
            derived_request_id("lost computer", &[&node.get().to_be_bytes(), &gap.end.millis().to_be_bytes()])
        } else {
            lost_outbox_item_id(node)
        };
        if period.start < period.end {
            items.push(Command::NoteDelivery(lost_work_note(request, Object::Node(node), unit, period)));
        }
    }
    Ok(items)
}

pub(super) fn lost_work_note(request: RequestId, object: Object, unit: UnitId, period: Interval) -> NoteDelivery {
    let origin =
        RequestOrigin { request, tag: Tag::default(), unit, made_at: period.start, certificate: String::new() };
    NoteDelivery { origin, verdict: DeliveryVerdict::Lost(period.end, object), is_after_approval: false }
}

fn lost_outbox_item_id(node: NodeId) -> RequestId {
    derived_request_id("lost node", &[&node.get().to_be_bytes()])
}
