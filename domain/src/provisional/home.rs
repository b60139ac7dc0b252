//! A node declares which unit it serves, if neither its site nor its name identifies the unit.
//!
//! The setting `outbox.unit` becomes a row, because other nodes need it to warn their staff when this node is silent.

use super::rows;
use crate::directory;
use crate::id::UnitId;
use crate::level::LEVEL_5;
use crate::outcome::{Rejection, What};
use crate::row::{delete, put};
use crate::rule::{Case, Done, Right, Rule, Ruling};
use crate::trail::{Action, Module, Object};
use crate::view::{Changes, View, ViewFault};
use minicbor::{Decode, Encode};

/// The proposing node accepts the provisional work of this unit. With `None`, the node's site or name identifies the unit again.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ServeUnit(#[n(0)] pub Option<UnitId>);

impl Rule for ServeUnit {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(Right::new(Module::Cluster, Action::ChangeState, Object::Cluster))
    }

    fn level(&self) -> u32 {
        LEVEL_5
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        Ok(())
    }

    fn decide(&self, case: &Case<'_>) -> Ruling {
        let (key, mut changes) = (rows::served_unit_key(case.via), Changes::new());
        match self.0 {
            None => delete(&mut changes, key),
            Some(unit) => {
                directory::rows::unit(case.view, unit)?.ok_or(Rejection::Unknown { what: What::Unit })?;
                put(&mut changes, key, &unit);
            }
        }
        Ok(Done::changed(0, changes))
    }
}
