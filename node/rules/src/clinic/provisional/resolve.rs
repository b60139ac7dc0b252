//! A person closes a pending item. Any requests that they chose to apply were already sent, as ordinary requests in their own
//! name.

use super::rows::{self, DeliveryResultRow, DeliveryState};
use crate::base::id::RequestId;
use crate::base::view::{Changes, View};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::reject_if;
use crate::model::outcome::Rejection;
use crate::model::row::{ViewResult, delete, put};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult};
use minicbor::{Decode, Encode};

/// Closes an item, and deletes the requests that it held.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Resolve {
    #[n(0)]
    pub id: RequestId,
    /// The number of requests that the person saw in the item, so that nobody decides about a request that joined later.
    #[n(1)]
    pub seen_count: u32,
    /// `false` means that the requests were applied.
    #[n(2)]
    pub discard: bool,
}

impl Rule for Resolve {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        let item = rows::pending_item(view, self.id)?;
        let action = if self.discard { Action::Discard } else { Action::Confirm };
        let right = Right::new(Module::Pending, action, Object::Pending(self.id));
        Ok(Right { unit: item.as_ref().map(|item| item.unit), patient: item.and_then(|item| item.patient), ..right })
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let item = rows::pending_item(context.view, self.id)?.filter(|item| item.count == self.seen_count);
        let item = item.ok_or(Rejection::PendingChanged)?;
        let role = context.actor.role;
        let is_allowed = if self.discard { item.may_discard(role) } else { item.may_apply(role) };
        reject_if(!is_allowed, Rejection::Denied)?;
        let mut changes = Changes::new();
        delete(&mut changes, rows::pending_item_row_key(item.id));
        delete(&mut changes, rows::pending_by_unit_key(item.unit, item.id));
        let mut requests = vec![item.id];
        for (number, step) in (1..).zip(rows::pending_requests(context.view, item.id)?) {
            delete(&mut changes, rows::pending_request_row_key(item.id, number));
            requests.push(step.request);
        }
        let state = if self.discard { DeliveryState::Discarded } else { DeliveryState::Resolved };
        for request in requests {
            let row = rows::delivery_result(context.view, request)?;
            if let Some(row @ DeliveryResultRow { state: DeliveryState::Held { .. }, .. }) = row {
                let decided = DeliveryResultRow { state, decided_at: context.now, ..row };
                put(&mut changes, rows::delivery_result_row_key(request), &decided);
            }
        }
        Ok(Effects::changed(item.count, changes))
    }
}
