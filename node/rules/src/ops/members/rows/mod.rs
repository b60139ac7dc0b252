//! Rows of the cluster itself, its nodes, the desired membership, and the nodes' chunk directories.
//!
//! ```text
//! 10                                  ClusterRow           19 node u64                         DesiredRoleRow
//! 14 node u64                         NodeRow              1a                                  LayoutRow
//! 15 token[32]                        JoinTokenRow         81, 82                              see `stores`
//! ```

pub mod stores;

use crate::base::id::{ActorId, ClusterId, NodeId};
use crate::base::time::ClusterTime;
use crate::base::view::{Order, View};
use crate::model::row::{
    KeyRange, PAGE_ROWS_MAX, ViewResult, prefix, read, read_all, read_entries, row_keys, trailing_node_id,
};
use crate::model::values::Tag;
use minicbor::{Decode, Encode};

pub use stores::*;

/// The most nodes that a cluster can ever have, removed ones included, because ids are never reused. The membership rules read no
/// more rows than this, so changing the value needs a new format level.
pub const NODES_MAX: usize = 1_000;

/// A node's own description, sent when it joins. Its operator declares the values, which hold no personal data.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NodeDescription {
    /// Lowercase letters, digits and hyphens, 1 to 32; the name that operators use.
    #[n(0)]
    pub name: String,
    /// The node's location. Two nodes at one site count as one place. Same alphabet as the name.
    #[n(1)]
    pub site: String,
    /// ISO 3166-1 alpha-2, uppercase.
    #[n(2)]
    pub country: String,
    /// The storage medium of the node's copies, such as `ssd` or `hdd`. Same alphabet as the name.
    #[n(3)]
    pub medium: String,
    /// `host:port` of the node's peer listener.
    #[n(4)]
    pub peer_address: String,
    /// Whether the node may hold the root key. An off-site node never does.
    #[n(5)]
    pub keyed: bool,
    #[n(6)]
    pub voter: bool,
}

/// A node that has joined the cluster.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NodeRow {
    #[n(0)]
    pub description: NodeDescription,
    #[n(1)]
    pub joined_at: ClusterTime,
    /// Whether the node was given the root key.
    #[n(2)]
    pub root_handed: bool,
}

/// A join token that was not spent yet.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct JoinTokenRow {
    /// BLAKE3 of the token.
    #[n(0)]
    pub token: Tag,
    /// The last instant at which the token can be used.
    #[n(1)]
    pub not_after: ClusterTime,
    /// Whether the joining node may hold the root key.
    #[n(2)]
    pub keyed: bool,
    /// Whether the joining node may become a voter.
    #[n(3)]
    pub voter: bool,
    #[n(4)]
    pub replaces: Option<Replacement>,
    /// The token's creator. Format level 8.
    #[n(5)]
    pub made_by: Option<ActorId>,
}

#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ClusterRow {
    #[n(0)]
    pub cluster_id: ClusterId,
    #[n(1)]
    pub name: String,
    #[n(2)]
    pub created_at: ClusterTime,
    /// The id that the next joining node gets.
    #[n(3)]
    pub next_node: NodeId,
    /// The current key epoch.
    #[n(4)]
    pub epoch: u32,
    /// The newest [`RECOVERIES_MAX`](crate::recovery::RECOVERIES_MAX) quorum recoveries, oldest first.
    #[n(5)]
    pub recoveries: Option<Vec<RecoveryRow>>,
}

/// One quorum recovery, as the offline command decided it.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Recovery {
    /// The cluster's new incarnation.
    #[n(0)]
    pub incarnation: u32,
    /// The nodes that remain members; at least one.
    #[n(1)]
    pub kept: Vec<NodeId>,
    /// The term of the last entry that the kept nodes had.
    #[n(2)]
    pub last_term: u64,
    /// The index of that entry. Later entries are lost, even if other nodes acknowledged them.
    #[n(3)]
    pub last_index: u64,
    /// The voters of the last membership that the recovery dropped.
    #[n(4)]
    pub dropped_voters: Vec<NodeId>,
    /// BLAKE3 of the reason that the operator gave.
    #[n(5)]
    pub reason: Tag,
}

/// The stored form of a quorum recovery.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RecoveryRow {
    #[n(0)]
    pub recovery: Recovery,
    #[n(1)]
    pub at: ClusterTime,
    /// The first node id assigned after the recovery. All nodes with lower ids have left, except the kept ones.
    #[n(2)]
    pub next_node: NodeId,
}

/// A node's desired role in the membership.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum DesiredRole {
    /// A member that votes.
    #[n(0)]
    Voter,
    /// A member that replicates and does not vote.
    #[n(1)]
    Learner,
    /// Permanently out of the cluster.
    #[n(2)]
    Removed,
    /// A member without a vote that stays only until other nodes have its files.
    #[n(3)]
    Leaving,
}

/// A new role for one node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
pub struct MemberChange {
    #[n(0)]
    pub node: NodeId,
    #[n(1)]
    pub to: DesiredRole,
}

/// The latest decision on a node's role after it joined.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct DesiredRoleRow {
    #[n(0)]
    pub role: DesiredRole,
    #[n(1)]
    pub changed_at: ClusterTime,
    #[n(2)]
    pub by: ActorId,
    /// At most [`REASON_BYTES_MAX`](crate::model::limits::REASON_BYTES_MAX). Empty if the change only follows from an earlier decision.
    #[n(3)]
    pub reason: String,
    /// The node that this one replaces once it has caught up.
    #[n(4)]
    pub replaces: Option<NodeId>,
}

/// The replacement for which a join token was created.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Replacement {
    /// The node to be replaced.
    #[n(0)]
    pub node: NodeId,
    #[n(1)]
    pub by: ActorId,
    #[n(2)]
    pub reason: String,
}

/// The version of all desired roles, and the staged changes.
#[derive(Clone, PartialEq, Eq, Default, Debug, Encode, Decode)]
pub struct LayoutRow {
    /// Grows whenever a role or the staged changes change.
    #[n(0)]
    pub version: u32,
    /// Sorted by node, with at most one change for each. Changes that would have no effect are left out.
    #[n(1)]
    pub staged: Vec<MemberChange>,
    /// The actor who last staged a change.
    #[n(2)]
    pub staged_by: Option<ActorId>,
}

row_keys! {
    pub fn cluster_row_key() = CLUSTER;
    pub fn node_row_key(id: NodeId) = NODE;
    pub fn join_token_row_key(token: &Tag) = JOIN_TOKEN;
    pub fn desired_role_row_key(node: NodeId) = DESIRED_ROLE;
    pub fn layout_row_key() = LAYOUT;
}

/// The cluster; `None` before it is created.
pub fn cluster(view: &dyn View) -> ViewResult<Option<ClusterRow>> {
    read(view, &cluster_row_key())
}

/// Returns a node that has ever joined. Raft's membership decides whether it is still a member.
pub fn node(view: &dyn View, id: NodeId) -> ViewResult<Option<NodeRow>> {
    read(view, &node_row_key(id))
}

/// Returns at most `limit` (and [`PAGE_ROWS_MAX`]) nodes with ids above `after`, in id order.
pub fn nodes(view: &dyn View, after: Option<NodeId>, limit: usize) -> ViewResult<Vec<(NodeId, NodeRow)>> {
    let range = KeyRange::of_kind(prefix::NODE).after_cursor(after.map(node_row_key));
    read_entries(view, range, Order::Ascending, limit.min(PAGE_ROWS_MAX), trailing_node_id)
}

/// Returns every node that ever joined, including those that left, in id order.
pub fn every_node(view: &dyn View) -> ViewResult<Vec<(NodeId, NodeRow)>> {
    nodes(view, None, NODES_MAX)
}

/// Returns an unspent join token, which may have expired.
pub fn join_token(view: &dyn View, token: &Tag) -> ViewResult<Option<JoinTokenRow>> {
    read(view, &join_token_row_key(token))
}

/// Join tokens that were not spent, in order of their digest, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn join_tokens(view: &dyn View, limit: usize) -> ViewResult<Vec<JoinTokenRow>> {
    read_all(view, prefix::JOIN_TOKEN, limit.min(PAGE_ROWS_MAX))
}

/// Returns the latest decision on a node's role. `None` means that the node keeps the role with which it joined.
pub fn desired_role(view: &dyn View, node: NodeId) -> ViewResult<Option<DesiredRoleRow>> {
    read(view, &desired_role_row_key(node))
}

/// Returns at most `limit` (and [`PAGE_ROWS_MAX`]) decided roles, in node id order.
pub fn desired_roles(view: &dyn View, limit: usize) -> ViewResult<Vec<(NodeId, DesiredRoleRow)>> {
    let range = KeyRange::of_kind(prefix::DESIRED_ROLE);
    read_entries(view, range, Order::Ascending, limit.min(PAGE_ROWS_MAX), trailing_node_id)
}

/// Returns the layout's version and the staged changes. The version is 0 before the first change.
pub fn layout(view: &dyn View) -> ViewResult<LayoutRow> {
    Ok(read(view, &layout_row_key())?.unwrap_or_default())
}
