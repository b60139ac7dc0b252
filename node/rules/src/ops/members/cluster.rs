//! Creating a cluster and joining nodes to it. Each node declares its own site, country, medium and role.
//!
//! Raft's membership decides which nodes are members *now*. Node rows are never deleted, so that a node id is never reused. Names
//! may repeat: a damaged node rejoins under its name with a new id.

use super::countries::{check_transfer_basis, is_country};
use super::rows::{self, DesiredRole, DesiredRoleRow, Replacement};
use crate::base::id::{ActorId, ClusterId, NodeId};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, View};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level;
use crate::model::level::{LEVEL_3, LEVEL_8, LEVEL_FIRST, LevelRow};
use crate::model::limits::{check_content_sizes, check_not_nil, check_time_range, is_valid_name, reject_if, require};
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::row::{Edit, ViewResult, delete, put};
use crate::model::rule::{Effects, Rule, RuleContext, RuleError, RuleResult, requires_right};
use crate::model::values::{Sealed, Tag};
use crate::ops::keys::rows::{KeyOwner, WrappedKey, data_key_row_key, epoch_key_row_key, recovery_slot_row_key};
use minicbor::{Decode, Encode};

pub use super::rows::{ClusterRow, JoinTokenRow, NODES_MAX, NodeDescription, NodeRow};

const ADDRESS_BYTES_MAX: usize = 255;
/// Creating a token deletes at most this many expired ones.
const PURGED_TOKENS_MAX: usize = 8;
/// The limit on unspent tokens, far above the number of nodes that join at the same time.
pub(crate) const TOKENS_MAX: usize = 64;

/// The first command of a cluster. The search key and the tag key must name the same epoch, which becomes the current one.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct CreateCluster {
    /// The id is also part of every certificate context and encrypted frame.
    #[n(0)]
    pub cluster_id: ClusterId,
    /// 1 to 32 lowercase letters, digits and hyphens.
    #[n(1)]
    pub name: String,
    /// The root key wrapped by the recovery key, replicated to every node.
    #[n(2)]
    pub recovery_slot: Sealed,
    /// The first epoch's key-encryption key, wrapped by the root key.
    #[n(3)]
    pub epoch_key: Sealed,
    #[n(4)]
    pub search_key: WrappedKey,
    #[n(5)]
    pub tag_key: WrappedKey,
    /// The node that runs `init`; it gets id 1.
    #[n(6)]
    pub first_node: NodeDescription,
    /// The cluster's initial format level, 3 or higher. `None` means the first level.
    #[n(7)]
    pub level: Option<u32>,
}

impl Rule for CreateCluster {
    requires_right!(Module::Cluster, Action::Create, Object::Cluster);

    fn required_level(&self) -> u32 {
        self.level.map_or(LEVEL_FIRST, |level| level.max(LEVEL_3))
    }

    /// No cluster exists yet whose level could allow this command.
    fn level_to_write(&self) -> u32 {
        LEVEL_FIRST
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        require(self.level.is_none_or(|level| level >= LEVEL_3), Field::Node)?;
        check_not_nil(&[self.cluster_id.is_nil(), self.search_key.key_id.is_nil(), self.tag_key.key_id.is_nil()])?;
        require(is_valid_name(&self.name), Field::Slug)?;
        check_content_sizes(&[&self.recovery_slot, &self.epoch_key, &self.search_key.frame, &self.tag_key.frame])?;
        check_node_description(&self.first_node)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let Self { recovery_slot, epoch_key, search_key, tag_key, first_node, .. } = self;
        reject_if(rows::cluster(context.view)?.is_some(), Rejection::WrongClusterState)?;
        let frames = [recovery_slot, epoch_key, &search_key.frame, &tag_key.frame];
        require(search_key.epoch == tag_key.epoch, Field::Content)?;
        require(frames.iter().all(|frame| !frame.as_bytes().is_empty()), Field::Content)?;
        let first = NodeId(1);
        let row = ClusterRow {
            cluster_id: self.cluster_id,
            name: self.name.clone(),
            created_at: context.now,
            next_node: NodeId(2),
            epoch: search_key.epoch,
            recoveries: None,
        };
        // The first node generated the root key, so it already has it.
        let node = NodeRow { description: first_node.clone(), joined_at: context.now, root_handed: first_node.keyed };
        let mut changes = Changes::new();
        put(&mut changes, rows::cluster_row_key(), &row);
        put(&mut changes, recovery_slot_row_key(), recovery_slot);
        put(&mut changes, epoch_key_row_key(search_key.epoch), epoch_key);
        put(&mut changes, data_key_row_key(KeyOwner::Search), search_key);
        put(&mut changes, data_key_row_key(KeyOwner::ContentTag), tag_key);
        put(&mut changes, rows::node_row_key(first), &node);
        if let Some(level) = self.level {
            let row = LevelRow { level, raised_at: context.now, by: context.actor.id, reason: String::new() };
            put(&mut changes, level::level_key(), &row);
        }
        Ok(Effects { node: Some(first), ..Effects::changed(0, changes) })
    }
}

/// Allows one node to join, once.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct CreateJoinToken {
    /// BLAKE3 of the token.
    #[n(0)]
    pub token: Tag,
    /// The last instant at which the token can be used.
    #[n(1)]
    pub not_after: ClusterTime,
    /// Whether the node will hold the root key. A unit's node does, and an off-site node does not.
    #[n(2)]
    pub keyed: bool,
    /// Whether the node becomes a voter once it has caught up.
    #[n(3)]
    pub voter: bool,
}

impl Rule for CreateJoinToken {
    requires_right!(Module::Cluster, Action::Amend, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        check_time_range(&[self.not_after])
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let Self { token, not_after, keyed, voter } = *self;
        create_join_token(context, JoinTokenRow { token, not_after, keyed, voter, replaces: None, made_by: None })
    }
}

/// Stores a join token, and deletes some expired ones.
pub(super) fn create_join_token(context: &RuleContext<'_>, token: JoinTokenRow) -> RuleResult {
    let token = JoinTokenRow { made_by: (level::level(context.view)? >= LEVEL_8).then_some(context.actor.id), ..token };
    if let Some(row) = rows::join_token(context.view, &token.token)? {
        return if row == token { Ok(Effects::unchanged(0)) } else { Err(Rejection::TokenRefused.into()) };
    }
    reject_if(token.not_after < context.now, Rejection::TokenRefused)?;
    let unspent = rows::join_tokens(context.view, TOKENS_MAX)?;
    let outdated = unspent.iter().filter(|row| row.not_after < context.now).take(PURGED_TOKENS_MAX);
    let mut changes = Changes::new();
    for row in outdated {
        delete(&mut changes, rows::join_token_row_key(&row.token));
    }
    reject_if(unspent.len() == TOKENS_MAX && changes.is_empty(), Rejection::TokenRefused)?;
    put(&mut changes, rows::join_token_row_key(&token.token), &token);
    Ok(Effects::changed(0, changes))
}

pub(crate) fn revoke_join_tokens_by(_: &RuleContext<'_>, edit: &mut Edit<'_>, author: ActorId) -> ViewResult {
    let authors_tokens = rows::join_tokens(edit, TOKENS_MAX)?.into_iter().filter(|row| row.made_by == Some(author));
    authors_tokens.for_each(|row| edit.delete(rows::join_token_row_key(&row.token)));
    Ok(())
}

/// Joins a node: spends the token and assigns the next node id. The node is keyed, or votes, only if both the token and its own
/// description say so. Its binary must support the cluster's format level. A command that was proposed before the level was
/// raised names no level, and is then rejected.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RedeemJoinToken {
    /// BLAKE3 of the token.
    #[n(0)]
    pub token: Tag,
    #[n(1)]
    pub node: NodeDescription,
    /// The newest format level that the node's release reads. Sent from level 2 on ([`crate::ops::upgrade`]).
    #[n(2)]
    pub level: Option<u32>,
}

impl Rule for RedeemJoinToken {
    requires_right!(Module::Cluster, Action::Join, Object::Cluster);

    fn required_level(&self) -> u32 {
        if self.level.is_some() { 2 } else { LEVEL_FIRST }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_node_description(&self.node)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let Self { token, node, level } = self;
        let cluster = rows::cluster(context.view)?.ok_or(Rejection::WrongClusterState)?;
        let row = rows::join_token(context.view, token)?.ok_or(Rejection::TokenRefused)?;
        reject_if(row.not_after < context.now, Rejection::TokenRefused)?;
        let needs = level::level(context.view)?;
        reject_if(level.unwrap_or(LEVEL_FIRST) < needs, Rejection::ProgramTooOld { needs })?;
        check_transfer_basis(context.view, &node.country)?;
        let id = cluster.next_node;
        let description =
            NodeDescription { keyed: node.keyed && row.keyed, voter: node.voter && row.voter, ..node.clone() };
        let next_node = NodeId(id.get().saturating_add(1));
        let mut changes = Changes::new();
        if let Some(Replacement { node: old, by, reason }) = row.replaces {
            // The replacement is a learner until the leader reports that it has caught up.
            let role = DesiredRole::Learner;
            let row = DesiredRoleRow { role, changed_at: context.now, by, reason, replaces: Some(old) };
            put(&mut changes, rows::desired_role_row_key(id), &row);
        }
        delete(&mut changes, rows::join_token_row_key(token));
        put(&mut changes, rows::node_row_key(id), &NodeRow { description, joined_at: context.now, root_handed: false });
        put(&mut changes, rows::cluster_row_key(), &ClusterRow { next_node, ..cluster });
        Ok(Effects { node: Some(id), ..Effects::changed(0, changes) })
    }
}

/// Records that the root key is handed to a node. The sender transfers the key only if this command changed the row. A second
/// command changes nothing, so the key is never handed out twice.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteRootHanded {
    #[n(0)]
    pub node: NodeId,
}

impl Rule for NoteRootHanded {
    requires_right!(Module::Keys, Action::HandKey, Object::Node(self.node));

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let row = load_node(context.view, self.node)?;
        require(row.description.keyed, Field::Node)?;
        if row.root_handed {
            return Ok(Effects::unchanged(0));
        }
        Ok(Effects::row(0, rows::node_row_key(self.node), &NodeRow { root_handed: true, ..row }))
    }
}

/// Loads a node that has ever joined, and rejects any other.
pub(crate) fn load_node(view: &dyn View, node: NodeId) -> Result<NodeRow, RuleError> {
    Ok(rows::node(view, node)?.ok_or(Rejection::Unknown { what: ObjectKind::Node })?)
}

fn check_node_description(node: &NodeDescription) -> Result<(), Rejection> {
    let names = is_valid_name(&node.name) && is_valid_name(&node.site) && is_valid_name(&node.medium);
    require(names && is_country(&node.country) && is_address(&node.peer_address), Field::Node)
}

/// Checks the form `host:port`, but not whether the host is reachable.
fn is_address(text: &str) -> bool {
    let parts = text.rsplit_once(':');
    text.len() <= ADDRESS_BYTES_MAX
        && text.bytes().all(|b| b.is_ascii_graphic())
        && parts.is_some_and(|(host, port)| !host.is_empty() && port.parse::<u16>().is_ok_and(|port| port != 0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_has_a_host_and_a_port() {
        for bad in ["", ":1", "host", "host:", "host:0", "host:65536", "ho st:1", "host:x"] {
            assert!(!is_address(bad), "{bad:?}");
        }
        assert!(is_address("127.0.0.1:7000") && is_address("[::1]:7000") && is_address("node.clinic:7000"));
    }
}
