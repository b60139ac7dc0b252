//! A node records the result of a request that changed nothing when it was delivered, or that the node did not propose at all.
//!
//! A refused request needs two log entries, the attempt and this note, because a clinical note of 48 KiB would not fit into one
//! entry both as a command and as a request. A crash between the two loses nothing: the request stays in the outbox until it has
//! a result. A pending item keeps the request under its patient's key, or under the unit's if the patient is unknown.

use super::deliver::RequestOrigin;
use super::rows::{self, DeliveryState, PendingItemTopic, PendingRequestRow, PendingRow};
use crate::base::id::{PatientId, RequestId};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, View};
use crate::clinic::effects::affected_in_unit;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::check_content_sizes;
use crate::model::outcome::Rejection;
use crate::model::row::{ViewResult, put};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult};
use crate::model::values::{Actor, Sealed};
use crate::ops::keys::rows::KeyOwner;
use minicbor::{Decode, Encode};

/// The limit on requests in one pending item. With the largest documents, an item still fits into one response.
pub const PENDING_REQUESTS_MAX: u32 = 32;

/// Records the result of a provisional request. An existing result stays, except as `is_after_approval` says.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteDelivery {
    #[n(0)]
    pub origin: RequestOrigin,
    #[n(1)]
    pub verdict: DeliveryVerdict,
    /// A person has approved this file, and the node has retried it. The new result replaces that approval.
    #[n(2)]
    pub is_after_approval: bool,
}

/// A node's conclusion about a provisional request.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum DeliveryVerdict {
    /// The cluster already has the requested state, at this version.
    #[n(0)]
    Confirmed(#[n(0)] u32),
    /// The request was rejected with this error code, and needs no person's decision.
    #[n(1)]
    Refused(#[n(0)] u32),
    /// The request waits for a person's decision.
    #[n(2)]
    Held(#[n(0)] Box<HeldRequest>),
    /// Work from the origin's time until this time may be lost.
    #[n(3)]
    Lost(#[n(0)] ClusterTime, #[n(1)] Object),
}

/// A request that could not be applied.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct HeldRequest {
    #[n(0)]
    pub topic: PendingItemTopic,
    /// The error code of the rejection.
    #[n(1)]
    pub code: u32,
    #[n(2)]
    pub author: Actor,
    #[n(3)]
    pub patient: Option<PatientId>,
    /// The object that the request would have changed.
    #[n(4)]
    pub object: Object,
    /// The pending item of the request that this one built on. If that item is closed or full, this request opens its own.
    #[n(5)]
    pub joins: Option<RequestId>,
    /// The owner of the key that encrypts `content`.
    #[n(6)]
    pub owner: KeyOwner,
    /// The encrypted request.
    #[n(7)]
    pub content: Sealed,
}

impl Rule for NoteDelivery {
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        let right = Right::new(Module::Pending, Action::Hold, Object::Pending(self.origin.request));
        Ok(Right { unit: Some(self.origin.unit), ..right })
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        self.origin.check_limits()?;
        match &self.verdict {
            DeliveryVerdict::Held(held) => check_content_sizes(&[&held.content]),
            DeliveryVerdict::Confirmed(_) | DeliveryVerdict::Refused(_) | DeliveryVerdict::Lost(..) => Ok(()),
        }
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut changes = Changes::new();
        let earlier = rows::delivery_result(context.view, self.origin.request)?;
        if earlier.is_some_and(|row| !(self.is_after_approval && row.state == DeliveryState::Resolved)) {
            return Ok(Effects::unaudited(changes));
        }
        let (item, code) = match &self.verdict {
            DeliveryVerdict::Confirmed(version) => {
                return self.record(context, DeliveryState::Confirmed { version: *version });
            }
            DeliveryVerdict::Refused(code) => return self.record(context, DeliveryState::Refused { code: *code }),
            DeliveryVerdict::Lost(until, object) => {
                let item = self.origin.new_item(context, PendingItemTopic::Lost, *object);
                (PendingRow { last_made_at: (*until).min(context.now), ..item }, 0)
            }
            DeliveryVerdict::Held(held) => {
                let item = self.pending_item_for(context, held)?;
                let content = held.content.clone();
                let step = PendingRequestRow { request: self.origin.request, owner: held.owner, content };
                put(&mut changes, rows::pending_request_row_key(item.id, item.count), &step);
                (item, held.code)
            }
        };
        rows::put_pending_item(&mut changes, &item);
        self.origin.put_delivery_result(&mut changes, context.now, DeliveryState::Held { pending: item.id, code });
        let affected = vec![affected_in_unit(Object::Pending(item.id), item.patient, item.unit)];
        Ok(Effects { affected, ..Effects::changed(item.count, changes) })
    }
}

impl NoteDelivery {
    fn record(&self, context: &RuleContext<'_>, state: DeliveryState) -> RuleResult {
        let mut changes = Changes::new();
        self.origin.put_delivery_result(&mut changes, context.now, state);
        Ok(Effects::unaudited(changes))
    }

    /// Returns the pending item that includes this request: the one that it joins, or a new one.
    fn pending_item_for(&self, context: &RuleContext<'_>, held: &HeldRequest) -> ViewResult<PendingRow> {
        let HeldRequest { topic, code, author, patient, object, .. } = *held;
        let new = PendingRow { code, author, patient, ..self.origin.new_item(context, topic, object) };
        let open = held.joins.map(|id| rows::pending_item(context.view, id)).transpose()?.flatten();
        let open =
            open.filter(|open| (open.topic, open.object) == (topic, object) && open.count < PENDING_REQUESTS_MAX);
        let Some(open) = open else { return Ok(new) };
        // One request that needs approval is enough for the whole item to need it.
        let code = if new.needs_approval() { code } else { open.code };
        Ok(PendingRow { code, last_made_at: new.made_at, count: open.count + 1, ..open })
    }
}
