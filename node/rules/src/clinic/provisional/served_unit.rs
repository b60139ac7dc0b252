//! A node declares which unit it serves, if neither its site nor its name identifies the unit.
//!
//! The setting `outbox.unit` becomes a row, because other nodes need it to warn their staff when this node is silent.

use super::rows;
use crate::base::id::UnitId;
use crate::base::view::Changes;
use crate::clinic::directory;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::outcome::{ObjectKind, Rejection};
use crate::model::row::{delete, put};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult, requires_right};
use minicbor::{Decode, Encode};

/// The proposing node accepts the provisional work of this unit. With `None`, the node's site or name identifies the unit again.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ServeUnit(#[n(0)] pub Option<UnitId>);

impl Rule for ServeUnit {
    requires_right!(Module::Cluster, Action::ChangeState, Object::Cluster);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let key = rows::served_unit_row_key(context.via);
        let mut changes = Changes::new();
        match self.0 {
            None => delete(&mut changes, key),
            Some(unit) => {
                directory::rows::unit(context.view, unit)?.ok_or(Rejection::Unknown { what: ObjectKind::Unit })?;
                put(&mut changes, key, &unit);
            }
        }
        Ok(Effects::changed(0, changes))
    }
}
