//! Operators' decisions about the items of `plantao todo` (docs/decisions/application.md). Nodes compute the items themselves.
//!
//! ```text
//! 95 id     TodoResolutionRow
//! ```
//!
//! A step that is marked as done covers only earlier events, so the next key rotation lists its steps again.

use crate::base::time::ClusterTime;
use crate::base::view::View;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::{check_required_reason, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{Edit, ViewResult, prefix, read, read_all, row_keys};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult, requires_right};
use minicbor::{Decode, Encode};

/// An acceptance expires, so that somebody reconsiders each accepted risk once a year.
const ACCEPTED_FOR_MS: i64 = 365 * 86_400_000;
const DECISIONS_MAX: usize = 500;
const ID_BYTES_MAX: usize = 64;

/// An operator's decision about a to-do item.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum OperatorResolution {
    /// The clinic accepts this risk, for this reason.
    #[n(0)]
    Accepted(#[n(0)] String),
    /// The operator has taken a step that no node can see.
    #[n(1)]
    Done,
}

/// The latest decision about one to-do item.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct TodoResolutionRow {
    /// The item's id.
    #[n(0)]
    pub id: String,
    #[n(1)]
    pub decision: OperatorResolution,
    #[n(2)]
    pub at: ClusterTime,
}

impl TodoResolutionRow {
    /// Returns the reason and the expiry of an acceptance that is still valid.
    pub fn acceptance(&self, now: ClusterTime) -> Option<(&str, ClusterTime)> {
        let until = ClusterTime::saturating_from_millis(self.at.millis().saturating_add(ACCEPTED_FOR_MS));
        match &self.decision {
            OperatorResolution::Accepted(reason) if now < until => Some((reason, until)),
            _ => None,
        }
    }
}

row_keys! { pub(crate) fn todo_resolution_row_key(id: &str) = TODO_REMARK; }

/// Returns the latest decision about each item, by id.
pub fn todo_resolutions(view: &dyn View) -> ViewResult<Vec<TodoResolutionRow>> {
    read_all(view, prefix::TODO_REMARK, DECISIONS_MAX)
}

pub fn todo_resolution(view: &dyn View, id: &str) -> ViewResult<Option<TodoResolutionRow>> {
    read(view, &todo_resolution_row_key(id))
}

/// When an operator last took this step.
pub fn todo_done_at(view: &dyn View, id: &str) -> ViewResult<Option<ClusterTime>> {
    Ok(todo_resolution(view, id)?.filter(|row| row.decision == OperatorResolution::Done).map(|row| row.at))
}

/// Records an operator's decision about a to-do item.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SettleTodo {
    /// The item's id.
    #[n(0)]
    pub id: String,
    /// `None` withdraws the last decision.
    #[n(1)]
    pub decision: Option<OperatorResolution>,
}

impl Rule for SettleTodo {
    requires_right!(Module::Cluster, Action::Amend, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        let is_plain = self.id.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
        require(is_plain && (1..=ID_BYTES_MAX).contains(&self.id.len()), Field::Content)?;
        match &self.decision {
            Some(OperatorResolution::Accepted(reason)) => check_required_reason(reason),
            Some(OperatorResolution::Done) | None => Ok(()),
        }
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut edit = Edit::new(context.view);
        let stays = |row: &TodoResolutionRow| {
            row.id != self.id && (row.decision == OperatorResolution::Done || row.acceptance(context.now).is_some())
        };
        let (kept, ended): (Vec<_>, Vec<_>) = todo_resolutions(context.view)?.into_iter().partition(stays);
        ended.iter().for_each(|row| edit.delete(todo_resolution_row_key(&row.id)));
        if let Some(decision) = self.decision.clone() {
            require(kept.len() < DECISIONS_MAX, Field::Content)?;
            let row = TodoResolutionRow { id: self.id.clone(), decision, at: context.now };
            edit.put(todo_resolution_row_key(&self.id), &row);
        }
        Ok(Effects::changed(0, edit.into_changes()))
    }
}
