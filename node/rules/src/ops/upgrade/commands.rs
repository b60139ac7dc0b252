//! The command that raises the format level.

use crate::base::id::NodeId;
use crate::base::view::{Changes, View};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level;
use crate::model::level::{LEVEL_5, LEVEL_FIRST, LevelRow};
use crate::model::limits::{check_required_reason, reject_if, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{ViewResult, put};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult, requires_right};
use crate::ops::members::layout;
use crate::ops::members::layout::DesiredRole;
use minicbor::{Decode, Encode};

/// The limit on nodes that one command reports on, far above the size of any cluster.
pub const PROGRAMS_MAX: usize = 256;

/// The format levels that one node's binary supports.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NodeLevelSupport {
    #[n(0)]
    pub node: NodeId,
    /// The newest level that the binary reads and writes.
    #[n(1)]
    pub newest: u32,
}

/// Returns the nodes whose binaries must support a new level: the members, and nodes that joined but are not members yet.
///
/// # Errors
/// The rows cannot be read.
pub fn nodes_needing_level_check(view: &dyn View) -> ViewResult<Vec<NodeId>> {
    let roles = layout::effective_roles(view)?;
    Ok(roles.into_iter().filter(|(_, role)| *role != DesiredRole::Removed).map(|(node, _)| node).collect())
}

/// Raises the format level for good, if it is still `seen` and every node of the cluster was found to support the new one.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RaiseLevel {
    /// The level that the operator saw.
    #[n(0)]
    pub seen: u32,
    /// The new level.
    #[n(1)]
    pub to: u32,
    /// The formats that each node's release supports: at most [`PROGRAMS_MAX`] entries.
    #[n(2)]
    pub programs: Vec<NodeLevelSupport>,
    /// Plaintext of 1 to 200 bytes.
    #[n(3)]
    pub reason: String,
}

impl Rule for RaiseLevel {
    // The audit trail records the new level as the version.
    requires_right!(Module::Cluster, Action::Amend, Object::Cluster);

    fn required_level(&self) -> u32 {
        self.to
    }

    /// The command must be writable below its own level, or the level could never be raised.
    fn level_to_write(&self) -> u32 {
        LEVEL_FIRST
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        require(self.programs.len() <= PROGRAMS_MAX, Field::Node)?;
        check_required_reason(&self.reason)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let Self { seen, to, .. } = *self;
        let current = level::level(context.view)?;
        if to <= current {
            return Ok(Effects::unchanged(current));
        }
        reject_if(seen != current, Rejection::StaleVersion { current })?;
        for node in nodes_needing_level_check(context.view)? {
            let newest = self.programs.iter().find(|program| program.node == node).map_or(0, |program| program.newest);
            reject_if(newest < to, Rejection::MemberTooOld { node, newest })?;
        }
        let row = LevelRow { level: to, raised_at: context.now, by: context.actor.id, reason: self.reason.clone() };
        let mut changes = Changes::new();
        put(&mut changes, level::level_key(), &row);
        if let Some(former) = level::level_row(context.view)?.filter(|former| former.level >= LEVEL_5) {
            put(&mut changes, level::former_level_row_key(former.level), &former);
        }
        Ok(Effects::changed(to, changes))
    }
}
