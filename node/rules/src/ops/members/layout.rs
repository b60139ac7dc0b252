//! The desired membership, as operators decided it: each node's role, and replacements. No rule here knows Raft's membership.
//! The leader reconciles Raft's membership with these rows one step at a time, and a new leader continues where the last one
//! stopped.
//!
//! ```text
//! ChangeMembers ─► roles, version + 1 ─► leader: one step at a time
//! PlanReplacement ─► token ─► RedeemJoinToken ─► learner that replaces ─► caught up: SucceedMember ─► roles
//! leaving ─► other nodes have its files: ReleaseMember ─► removed
//! ```
//! Only logs of 0.4.0 and earlier hold `StageLayout`, and a `ChangeMembers` that applies what was staged.
//! A removed node never comes back: its id is never reused, and its chunk directory no longer counts.
//!
//! A computer's backup may arrive while the leader counts a leaving node's files. So `ReleaseMember` names the receipts
//! and the layout's version from before the count, and the rules refuse it if either has changed.
//!
//! Below format level 8 no member can be leaving, so a replacement takes its place only after the files are copied, and
//! a removal that must wait is refused.

use super::cluster::{self, create_join_token, load_node};
use super::rows::{self, ChunkTotals, JoinTokenRow, NODES_MAX};
use super::stores::retire_store;
use crate::base::id::NodeId;
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, View};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_7, LEVEL_8, LEVEL_FIRST, level};
use crate::model::limits::{check_required_reason, check_time_range, reject_if, require};
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::row::{ViewResult, delete, put};
use crate::model::rule::{AffectedObject, Effects, Rule, RuleContext, RuleResult, requires_right};
use crate::model::values::Tag;
use crate::ops::notices::{SensitiveKind, announce_sensitive_change};
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;

pub use super::desired_roles::{
    DesiredRoles, MembershipPreview, VOTERS_SAFE_MIN, count_voters, effective_roles, is_removed, leaving_members,
    members_with_root_key, preview_changes, role_for_departing_member, roles_after, sites_of_staying_members,
};
pub use super::rows::{DesiredRole, DesiredRoleRow, LayoutRow, MemberChange, Replacement};

/// The limit on membership changes in one command, and on staged changes.
pub const CHANGES_MAX: usize = 50;

/// Makes nodes voters or learners, or removes them for good. An empty list applies the staged changes.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ChangeMembers {
    /// At most 50 changes, in any order. An empty list applies the staged changes.
    #[n(0)]
    pub changes: Vec<MemberChange>,
    /// The layout version that the operator saw. With an explicit list of changes, 0 matches any version.
    #[n(1)]
    pub version: u32,
    /// Plaintext of 1 to 200 bytes.
    #[n(2)]
    pub reason: String,
    /// Whether fewer than three voters may be left.
    #[n(3)]
    pub allow_fewer_voters: bool,
}

impl Rule for ChangeMembers {
    requires_right!(Module::Cluster, Action::Amend, Object::Cluster);

    fn required_level(&self) -> u32 {
        if self.changes.iter().any(|change| change.to == DesiredRole::Leaving) { LEVEL_8 } else { LEVEL_FIRST }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        require(self.changes.len() <= CHANGES_MAX, Field::Node)?;
        check_required_reason(&self.reason)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let is_staged = self.changes.is_empty();
        let MembershipPreview { layout, before, roles_after: wanted } =
            preview_changes(context.view, &self.changes, self.version, self.allow_fewer_voters)??;
        let differing = wanted.iter().filter(|(node, to)| before.get(node) != Some(to));
        let role_changes = Vec::from_iter(differing.map(|(&node, &to)| MemberChange { node, to }));
        if role_changes.is_empty() && !is_staged {
            return Ok(Effects::unchanged(layout.version));
        }
        let mut rows_changed = Changes::new();
        for change in &role_changes {
            set_desired_role(context, *change, &self.reason, &mut rows_changed)?;
        }
        let staged = if is_staged { Vec::new() } else { still_effective_changes(&layout.staged, &wanted) };
        let version = put_next_layout_version(&mut rows_changed, LayoutRow { staged, ..layout });
        Ok(with_affected_nodes(Effects::changed(version, rows_changed), &role_changes))
    }
}

/// Adds changes to the staged ones, for review before they are applied. An empty list discards all staged changes.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct StageLayout {
    /// The layout's version that the operator saw.
    #[n(0)]
    pub seen_version: u32,
    /// Added to the staged changes, up to 50 in total. An empty list discards all staged changes.
    #[n(1)]
    pub changes: Vec<MemberChange>,
}

impl Rule for StageLayout {
    requires_right!(Module::Cluster, Action::Amend, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        require(self.changes.len() <= CHANGES_MAX, Field::Node)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let changes = &self.changes;
        let layout = rows::layout(context.view)?;
        reject_if(self.seen_version != layout.version, Rejection::StaleVersion { current: layout.version })?;
        let current_roles = effective_roles(context.view)?;
        let mut staged: BTreeMap<NodeId, DesiredRole> = BTreeMap::new();
        if !changes.is_empty() {
            staged.extend(layout.staged.iter().chain(changes).map(|change| (change.node, change.to)));
        }
        let mut staged: Vec<MemberChange> = staged.into_iter().map(|(node, to)| MemberChange { node, to }).collect();
        let wanted = roles_after(&current_roles, &staged)?;
        staged.retain(|change| current_roles.get(&change.node) != wanted.get(&change.node));
        if staged == layout.staged {
            return Ok(Effects::unchanged(layout.version));
        }
        require(staged.len() <= CHANGES_MAX, Field::Node)?;
        let mut changed = Changes::new();
        let by = Some(context.actor.id);
        let version = put_next_layout_version(&mut changed, LayoutRow { staged, staged_by: by, ..layout });
        Ok(with_affected_nodes(Effects::changed(version, changed), changes))
    }
}

/// Creates a join token for a node that will replace `node`, and revokes earlier tokens for the same replacement.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PlanReplacement {
    /// BLAKE3 of the token.
    #[n(0)]
    pub token: Tag,
    /// The last instant at which the token can be used.
    #[n(1)]
    pub not_after: ClusterTime,
    /// The node to replace.
    #[n(2)]
    pub node: NodeId,
    /// Plaintext of 1 to 200 bytes.
    #[n(3)]
    pub reason: String,
}

impl Rule for PlanReplacement {
    requires_right!(Module::Cluster, Action::Amend, Object::Node(self.node));

    fn check_limits(&self) -> Result<(), Rejection> {
        check_time_range(&[self.not_after])?;
        check_required_reason(&self.reason)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let (token, node) = (self.token, self.node);
        let roles = effective_roles(context.view)?;
        let role = *roles.get(&node).ok_or(Rejection::Unknown { what: ObjectKind::Node })?;
        reject_if(role == DesiredRole::Removed, Rejection::NodeRemoved)?;
        let decided = rows::desired_roles(context.view, NODES_MAX)?;
        let under_way = decided.iter().any(|(_, row)| row.replaces == Some(node) && row.role != DesiredRole::Removed);
        reject_if(under_way, Rejection::ReplacementUnderWay)?;
        let keyed = load_node(context.view, node)?.description.keyed;
        let replaces = Some(Replacement { node, by: context.actor.id, reason: self.reason.clone() });

        let voter = role == DesiredRole::Voter;
        let row = JoinTokenRow { token, not_after: self.not_after, keyed, voter, replaces, made_by: None };
        let mut effects = create_join_token(context, row)?;
        for old in rows::join_tokens(context.view, cluster::TOKENS_MAX)? {
            if old.token != token && old.replaces.as_ref().is_some_and(|replaces| replaces.node == node) {
                delete(&mut effects.changes, rows::join_token_row_key(&old.token));
            }
        }
        Ok(effects)
    }
}

/// Gives `new` the vote of `old`, if `old` has one. `old` then leaves, or becomes a learner if `keep_old` says that it may come
/// back.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SucceedMember {
    #[n(0)]
    pub old: NodeId,
    #[n(1)]
    pub new: NodeId,
    /// Whether the old node stays as a learner.
    #[n(2)]
    pub keep_old: bool,
}

impl Rule for SucceedMember {
    requires_right!(Module::Cluster, Action::ChangeState, Object::Node(self.old));

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let (old, new) = (self.old, self.new);
        let roles = effective_roles(context.view)?;
        let old_role = *roles.get(&old).ok_or(Rejection::Unknown { what: ObjectKind::Node })?;
        let new_role = *roles.get(&new).ok_or(Rejection::Unknown { what: ObjectKind::Node })?;
        let layout = rows::layout(context.view)?;
        if matches!(old_role, DesiredRole::Leaving | DesiredRole::Removed) || old == new {
            return Ok(Effects::unchanged(layout.version));
        }
        reject_if(matches!(new_role, DesiredRole::Leaving | DesiredRole::Removed), Rejection::NodeRemoved)?;
        let old_role_after =
            if self.keep_old { DesiredRole::Learner } else { role_for_departing_member(context.view)? };
        let new_role_after = if old_role == DesiredRole::Voter { DesiredRole::Voter } else { new_role };
        let role_changes =
            [MemberChange { node: new, to: new_role_after }, MemberChange { node: old, to: old_role_after }];
        let reason = rows::desired_role(context.view, new)?.map(|row| row.reason).unwrap_or_default();
        let mut changed = Changes::new();
        if self.keep_old && old_role == DesiredRole::Voter && level(context.view)? >= LEVEL_7 {
            announce_sensitive_change(context, &mut changed, SensitiveKind::VoteMoved)?;
        }
        for change in role_changes {
            set_desired_role(context, change, &reason, &mut changed)?;
        }
        let staged = still_effective_changes(&layout.staged, &roles_after(&roles, &role_changes)?);
        let version = put_next_layout_version(&mut changed, LayoutRow { staged, ..layout });
        Ok(with_affected_nodes(Effects::changed(version, changed), &role_changes))
    }
}

/// Removes a leaving member. The leader proposes this once its count shows that no file relies on the node.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ReleaseMember {
    #[n(0)]
    pub node: NodeId,
    /// The layout's version when the count began.
    #[n(1)]
    pub version: u32,
    /// The node's receipts when the count began. A backup client's data may arrive during the count, and exist on that node
    /// alone.
    #[n(2)]
    pub received: ChunkTotals,
}

impl ReleaseMember {
    /// Builds the command for a count of files that begins now.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub fn at_file_count_start(view: &dyn View, node: NodeId) -> ViewResult<Self> {
        let received = rows::live_store(view, node)?.map(|store| store.received).unwrap_or_default();
        Ok(Self { node, version: rows::layout(view)?.version, received })
    }
}

impl Rule for ReleaseMember {
    requires_right!(Module::Cluster, Action::ChangeState, Object::Node(self.node));

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let layout = rows::layout(context.view)?;
        let leaving = rows::desired_role(context.view, self.node)?.filter(|row| row.role == DesiredRole::Leaving);
        let Some(row) = leaving else { return Ok(Effects::unchanged(layout.version)) };
        let current = Self::at_file_count_start(context.view, self.node)?;
        reject_if(*self != current, Rejection::StaleVersion { current: layout.version })?;
        let mut changes = Changes::new();
        let row = DesiredRoleRow { role: DesiredRole::Removed, changed_at: context.now, ..row };
        put_desired_role(context, self.node, row, &mut changes)?;
        let version = put_next_layout_version(&mut changes, layout);
        Ok(Effects::changed(version, changes))
    }
}

fn set_desired_role(
    context: &RuleContext<'_>,
    change: MemberChange,
    reason: &str,
    changes: &mut Changes,
) -> ViewResult {
    let before = rows::desired_role(context.view, change.node)?;
    let row = DesiredRoleRow {
        role: change.to,
        changed_at: context.now,
        by: context.actor.id,
        reason: reason.to_owned(),
        replaces: before.and_then(|row| row.replaces),
    };
    put_desired_role(context, change.node, row, changes)
}

/// Writes the role. If the node is removed, also retires its chunk directory.
fn put_desired_role(context: &RuleContext<'_>, node: NodeId, row: DesiredRoleRow, changes: &mut Changes) -> ViewResult {
    put(changes, rows::desired_role_row_key(node), &row);
    if row.role == DesiredRole::Removed
        && let Some(store) = rows::live_store(context.view, node)?
    {
        retire_store(context, changes, node, store);
    }
    Ok(())
}

/// Returns the staged changes that would still change a role.
fn still_effective_changes(staged: &[MemberChange], current_roles: &DesiredRoles) -> Vec<MemberChange> {
    let changes = |change: &&MemberChange| {
        current_roles.get(&change.node).is_some_and(|role| *role != DesiredRole::Removed && *role != change.to)
    };
    staged.iter().filter(changes).copied().collect()
}

fn put_next_layout_version(changes: &mut Changes, layout: LayoutRow) -> u32 {
    let version = layout.version.saturating_add(1);
    put(changes, rows::layout_row_key(), &LayoutRow { version, ..layout });
    version
}

/// Adds an audit trail entry for each changed node.
fn with_affected_nodes(effects: Effects, changes: &[MemberChange]) -> Effects {
    let affected = |change: &MemberChange| AffectedObject::new(Object::Node(change.node));
    Effects { affected: changes.iter().map(affected).collect(), ..effects }
}
