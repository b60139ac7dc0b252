//! Computes every node's desired role from the rows, and previews membership changes.

use super::rows::{self, DesiredRole, DesiredRoleRow, LayoutRow, MemberChange, NODES_MAX, NodeRow};
use crate::base::id::NodeId;
use crate::base::time::ClusterTime;
use crate::base::view::View;
use crate::model::level::{LEVEL_8, level};
use crate::model::limits::reject_if;
use crate::model::outcome::{ObjectKind, Rejection};
use crate::model::row::ViewResult;
use std::collections::{BTreeMap, BTreeSet};

/// A cluster with fewer voters cannot survive the loss of any voter.
pub const VOTERS_SAFE_MIN: usize = 3;

/// The desired role of every node that ever joined.
pub type DesiredRoles = BTreeMap<NodeId, DesiredRole>;

/// Returns the desired role of every node that ever joined: the latest decision, or else the role that the node requested and
/// its token allowed. Nodes that a quorum recovery dropped count as removed.
///
/// # Errors
/// The rows cannot be read.
pub fn effective_roles(view: &dyn View) -> ViewResult<DesiredRoles> {
    let cluster = rows::cluster(view)?;
    let decided: BTreeMap<NodeId, DesiredRoleRow> = rows::desired_roles(view, NODES_MAX)?.into_iter().collect();
    let nodes = rows::every_node(view)?;
    let role = |id: &NodeId, row: &NodeRow| {
        if cluster.as_ref().is_some_and(|cluster| cluster.dropped_by_recovery(*id)) {
            return DesiredRole::Removed;
        }
        let role_at_join = if row.description.voter { DesiredRole::Voter } else { DesiredRole::Learner };
        decided.get(id).map_or(role_at_join, |row| row.role)
    };
    Ok(nodes.iter().map(|(id, row)| (*id, role(id, row))).collect())
}

/// Whether the node was removed for good, or dropped by a quorum recovery.
///
/// # Errors
/// The rows cannot be read.
pub fn is_removed(view: &dyn View, node: NodeId) -> ViewResult<bool> {
    let decided = rows::desired_role(view, node)?.is_some_and(|row| row.role == DesiredRole::Removed);
    Ok(decided || rows::cluster(view)?.is_some_and(|cluster| cluster.dropped_by_recovery(node)))
}

/// The members that may hold the root key.
///
/// # Errors
/// The rows cannot be read.
pub fn members_with_root_key(view: &dyn View) -> ViewResult<BTreeSet<NodeId>> {
    let effective_roles = effective_roles(view)?;
    let keyed = rows::every_node(view)?.into_iter().filter(|(_, row)| row.description.keyed).map(|(id, _)| id);
    Ok(keyed.filter(|id| effective_roles.get(id) != Some(&DesiredRole::Removed)).collect())
}

/// Returns the role that a departing member gets first. Binaries below level 8 do not know `Leaving`.
///
/// # Errors
/// The rows cannot be read.
pub fn role_for_departing_member(view: &dyn View) -> ViewResult<DesiredRole> {
    Ok(if level(view)? >= LEVEL_8 { DesiredRole::Leaving } else { DesiredRole::Removed })
}

/// The members whose files must reach other nodes, and since when: those that are leaving, and those whose replacement has
/// registered a chunk directory.
///
/// # Errors
/// The rows cannot be read.
pub fn leaving_members(view: &dyn View) -> ViewResult<BTreeMap<NodeId, ClusterTime>> {
    let mut leaving_members = BTreeMap::new();
    for (node, row) in rows::desired_roles(view, NODES_MAX)? {
        let departing = match (row.role, row.replaces) {
            (DesiredRole::Leaving, _) => node,
            (DesiredRole::Learner, Some(old)) if rows::live_store(view, node)?.is_some() => old,
            _ => continue,
        };
        if !is_removed(view, departing)? {
            leaving_members.entry(departing).or_insert(row.changed_at);
        }
    }
    Ok(leaving_members)
}

/// The site of each member that is not among the [`leaving_members`].
///
/// # Errors
/// The rows cannot be read.
pub fn sites_of_staying_members(view: &dyn View) -> ViewResult<BTreeMap<NodeId, String>> {
    let effective_roles = effective_roles(view)?;
    let leaving_members = leaving_members(view)?;
    let stays =
        |node: &NodeId| effective_roles.get(node) != Some(&DesiredRole::Removed) && !leaving_members.contains_key(node);
    let nodes = rows::every_node(view)?.into_iter().filter(|(node, _)| stays(node));
    Ok(nodes.map(|(node, row)| (node, row.description.site)).collect())
}

/// Counts the desired voters.
pub fn count_voters(effective_roles: &DesiredRoles) -> usize {
    effective_roles.values().filter(|role| **role == DesiredRole::Voter).count()
}

/// Returns these roles with `changes` applied.
///
/// # Errors
/// A change names an unknown or removed node.
pub fn roles_after(effective_roles: &DesiredRoles, changes: &[MemberChange]) -> Result<DesiredRoles, Rejection> {
    let mut roles_after = effective_roles.clone();
    for change in changes {
        let role = roles_after.get_mut(&change.node).ok_or(Rejection::Unknown { what: ObjectKind::Node })?;
        reject_if(*role == DesiredRole::Removed && change.to != DesiredRole::Removed, Rejection::NodeRemoved)?;
        *role = change.to;
    }
    Ok(roles_after)
}

/// The effect that a membership change would have.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MembershipPreview {
    /// The layout before the change.
    pub layout: LayoutRow,
    pub before: DesiredRoles,
    pub roles_after: DesiredRoles,
}

/// Returns the effect that [`crate::Command::ChangeMembers`] would have now, or its rejection.
///
/// # Errors
/// The rows cannot be read.
pub fn preview_changes(
    view: &dyn View,
    changes: &[MemberChange],
    version: u32,
    allow_fewer_voters: bool,
) -> ViewResult<Result<MembershipPreview, Rejection>> {
    let layout = rows::layout(view)?;
    let before = effective_roles(view)?;
    let is_staged = changes.is_empty();
    if (is_staged || version != 0) && version != layout.version {
        return Ok(Err(Rejection::StaleVersion { current: layout.version }));
    }
    if is_staged && layout.staged.is_empty() {
        return Ok(Err(Rejection::NothingStaged));
    }
    let roles_after = match roles_after(&before, if is_staged { &layout.staged } else { changes }) {
        Ok(roles_after) => roles_after,
        Err(rejection) => return Ok(Err(rejection)),
    };
    let left = count_voters(&roles_after);
    if left < count_voters(&before) && left < VOTERS_SAFE_MIN && (left == 0 || !allow_fewer_voters) {
        return Ok(Err(Rejection::TooFewVoters { voters: u32::try_from(left).unwrap_or(u32::MAX) }));
    }
    Ok(Ok(MembershipPreview { layout, before, roles_after }))
}
