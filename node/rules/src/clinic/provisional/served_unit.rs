//! A node declares which unit it serves, if neither its site nor its name identifies the unit.
//!
//! The setting `outbox.unit` becomes a row, because other nodes need it to warn their staff when this node is silent.

use super::rows;
use crate::base::id::UnitId;
use crate::base::view::Changes;
use crate::clinic::directory;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult, requires_right};
use minicbor::{Decode, Encode};

/// The proposing node accepts the provisional work of this unit. With `None`, the node's site or name identifies the unit again.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ServeUnit(#[n(0)] pub Option<UnitId>);

impl Rule for ServeUnit {
    requires_right!(Module::Cluster, Action::ChangeState, Object::Cluster);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let key = rows::served_unit_row_key(context.via);
        let Some(unit) = self.0 else { return Ok(Effects::changed(0, Changes::from([(key, None)]))) };
        directory::check_unit_exists(context.view, unit)?;
        Ok(Effects::row(0, key, &unit))
    }
}
