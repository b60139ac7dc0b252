//! Delivers one provisional request. The wrapped command's own rule decides, as if the command had just been sent.
//!
//! An emergency access or a sign-in is valid from the time at which the unit accepted it, so its delivery grants no
//! further time.

use super::rows::{self, DeliveryResultRow, DeliveryState, PendingItemTopic, PendingRow};
use crate::base::digest;
use crate::base::id::{PatientId, RequestId, UnitId};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, View};
use crate::clinic::patients::{RegisterPatient, TOKENS_MAX};
use crate::clinic::people;
use crate::model::audit_entry::Object;
use crate::model::limits::{NO_TOKEN, check_not_nil, reject_if, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{ViewResult, put};
use crate::model::rule::{Rule, RuleContext, RuleError, RuleResult};
use crate::model::values::{Actor, Tag};
use crate::ops::certificates;
use minicbor::{Decode, Encode};

/// An X.509 serial number has up to twenty bytes, written here in hexadecimal.
const SERIAL_BYTES_MAX: usize = 42;

/// Where and when a provisional request was made.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RequestOrigin {
    /// The id that the client gave the request.
    #[n(0)]
    pub request: RequestId,
    /// Identifies the request's content.
    #[n(1)]
    pub tag: Tag,
    /// The unit that was cut off.
    #[n(2)]
    pub unit: UnitId,
    /// Read from that unit's unchecked clock, so it never decides the order of requests.
    #[n(3)]
    pub made_at: ClusterTime,
    /// The serial number of the certificate that the client presented.
    #[n(4)]
    pub certificate: String,
}

impl RequestOrigin {
    pub(crate) fn check_limits(&self) -> Result<(), Rejection> {
        check_not_nil(&[self.request.is_nil()])?;
        require(self.certificate.len() <= SERIAL_BYTES_MAX, Field::Id)
    }

    pub(super) fn put_delivery_result(&self, changes: &mut Changes, at: ClusterTime, state: DeliveryState) {
        let row = DeliveryResultRow { tag: self.tag, made_at: self.made_at.min(at), decided_at: at, state };
        put(changes, rows::delivery_result_row_key(self.request), &row);
    }

    /// Builds a pending item for this request alone.
    pub(super) fn new_item(&self, context: &RuleContext<'_>, topic: PendingItemTopic, object: Object) -> PendingRow {
        let made_at = self.made_at.min(context.now);
        PendingRow {
            id: self.request,
            unit: self.unit,
            topic,
            code: 0,
            made_at,
            last_made_at: made_at,
            opened_at: context.now,
            node: context.via,
            author: context.actor,
            patient: None,
            object,
            other_patient: None,
            count: 1,
        }
    }
}

/// How delivery treats a command whose author has lost their access in the meantime.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LostAccessPolicy {
    /// The command only adds data, or protects a patient. It is applied, and a manager reviews it.
    Adds,
    /// The command replaces data, so it waits for approval.
    Changes,
    /// The command records an event that the node saw, such as a sign-in. It never needs a person's decision.
    Records,
}

/// Decides a delivery. It sees the delivered command only as a rule, because the list of commands stands above this area.
pub(crate) struct Delivery<'a> {
    pub(crate) origin: &'a RequestOrigin,
    pub(crate) rule: &'a dyn Rule,
    /// `None` for a command that is never provisional.
    pub(crate) lost_access_policy: Option<LostAccessPolicy>,
    /// The same command as `rule`, if it registers a patient.
    pub(crate) registration: Option<&'a RegisterPatient>,
}

impl Delivery<'_> {
    pub(crate) fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        reject_if(rows::delivery_result(context.view, self.origin.request)?.is_some(), Rejection::Delivered)?;
        let has_left = self.lost_access_policy != Some(LostAccessPolicy::Records)
            && has_lost_access(context.view, &context.actor, &self.origin.certificate)?;
        reject_if(has_left && self.lost_access_policy == Some(LostAccessPolicy::Changes), Rejection::NeedsApproval)?;
        let mut effects = match (self.rule.decide(context), self.registration) {
            (Err(RuleError::Rejected(Rejection::Duplicate { patient, .. })), Some(new)) => {
                self.register_duplicate(context, new, patient)?
            }
            (result, _) => result?,
        };
        let state = match &effects.refusal {
            Some(rejection) => DeliveryState::Refused { code: rejection.code() },
            None if effects.changed => DeliveryState::Confirmed { version: effects.version },
            // The rules cannot compare encrypted contents. The node compares them, and then records the result.
            None => return Ok(effects),
        };
        self.origin.put_delivery_result(&mut effects.changes, context.now, state);
        if has_left {
            self.add_to_review_item(context, &mut effects.changes)?;
        }
        Ok(effects)
    }

    /// Registers a patient whose CPF another patient has, and opens a pending item. A rejection would strand the patient's notes.
    /// The CPF's token moves to the second place, where it is searchable but need not be unique.
    fn register_duplicate(&self, context: &RuleContext<'_>, new: &RegisterPatient, other: PatientId) -> RuleResult {
        let tokens: Vec<Tag> = [NO_TOKEN].iter().chain(&new.tokens).copied().take(TOKENS_MAX).collect();
        let mut effects = new.register_with_tokens(context, &tokens)?;
        let item = self.origin.new_item(context, PendingItemTopic::SameCpf, Object::Patient(new.patient));
        let item = PendingRow { patient: Some(new.patient), other_patient: Some(other), ..item };
        rows::put_pending_item(&mut effects.changes, &item);
        Ok(effects)
    }

    /// Counts this request in a review item. All additions by one author in one unit share one item.
    fn add_to_review_item(&self, context: &RuleContext<'_>, changes: &mut Changes) -> ViewResult {
        let hash =
            digest::of_bytes(&[b"review", &context.actor.id.as_bytes()[..], self.origin.unit.as_bytes()].concat());
        let id = RequestId::from_bytes(hash.first_chunk().copied().unwrap_or_default());
        let new = self.origin.new_item(context, PendingItemTopic::Review, Object::Person(context.actor.id));
        let item = match rows::pending_item(context.view, id)? {
            Some(open) => PendingRow { count: open.count.saturating_add(1), last_made_at: new.made_at, ..open },
            None => PendingRow { id, code: Rejection::NeedsApproval.code(), ..new },
        };
        rows::put_pending_item(changes, &item);
        Ok(())
    }
}

/// Whether the certificate was revoked, or the person no longer has this role in this unit. The table of rights knows only the
/// role that an actor had when the request was made.
///
/// # Errors
/// The rows cannot be read.
pub fn has_lost_access(view: &dyn View, actor: &Actor, certificate: &str) -> ViewResult<bool> {
    if certificates::rows::certificate(view, certificate)?.is_some_and(|row| row.revoked_at.is_some()) {
        return Ok(true);
    }
    if actor.via_program.is_none_or(|via_program| via_program.is_asserted) {
        return Ok(false);
    }
    let Some(person) = people::rows::person(view, actor.id)?.filter(|row| row.ended_at.is_none()) else {
        return Ok(true);
    };
    let works_there = person.units.is_empty() || actor.unit.is_some_and(|unit| person.units.contains(&unit));
    Ok(!works_there || !person.duties().roles().contains(&actor.role))
}
