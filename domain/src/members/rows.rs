//! Rows of the network: itself, its nodes, who is to be a member, and the nodes' chunk directories.
//!
//! ```text
//! 10                                  ClusterRow           19 node u64                         StandingRow
//! 14 node u64                         NodeRow              1a                                  LayoutRow
//! 15 token[32]                        JoinTokenRow         81, 82                              see `stores`
//! ```

mod stores;

use crate::id::{ActorId, ClusterId, NodeId};
use crate::row::{KeyRange, PAGE_ROWS_MAX, decode, key, last_node, prefix, read};
use crate::terms::Tag;
use crate::time::ClusterTime;
use crate::view::{Order, View, ViewFault};
use minicbor::{Decode, Encode};

pub use stores::*;

/// Nodes that one network ever has, those that left included: numbers are never used again. The rules of membership read no more, so
/// another value would be a new format level.
pub const NODES_MAX: usize = 1_000;

/// What a node says of itself when it joins. Declared by its operator; not personal.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NodeDescription {
    /// Lowercase letters, digits and hyphens, 1 to 32; the name that operators use.
    #[n(0)]
    pub name: String,
    /// Where it stands: two nodes of one site do not count as two places. Same alphabet as the name.
    #[n(1)]
    pub site: String,
    /// ISO 3166-1 alpha-2, uppercase.
    #[n(2)]
    pub country: String,
    /// What its copies rest on, e.g. `ssd`, `hdd`. Same alphabet as the name.
    #[n(3)]
    pub medium: String,
    /// `host:port` of its peer listener.
    #[n(4)]
    pub peer_address: String,
    /// Whether it may hold the root key. An off-site node never does.
    #[n(5)]
    pub keyed: bool,
    /// Whether it is to vote.
    #[n(6)]
    pub voter: bool,
}

/// A node as the state knows it.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NodeRow {
    /// What it said.
    #[n(0)]
    pub description: NodeDescription,
    /// When it joined.
    #[n(1)]
    pub joined_at: ClusterTime,
    /// Whether the root key was handed to it.
    #[n(2)]
    pub root_handed: bool,
}

/// A join token that was not spent yet.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct JoinTokenRow {
    /// BLAKE3 of the token.
    #[n(0)]
    pub token: Tag,
    /// Last instant of use.
    #[n(1)]
    pub not_after: ClusterTime,
    /// Whether the node is to hold the root key.
    #[n(2)]
    pub keyed: bool,
    /// Whether it becomes a voter.
    #[n(3)]
    pub voter: bool,
    /// Whose place the node takes.
    #[n(4)]
    pub replaces: Option<Replacement>,
    /// Who made it. Format level 8.
    #[n(5)]
    pub made_by: Option<ActorId>,
}

/// The cluster itself.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ClusterRow {
    /// Its id.
    #[n(0)]
    pub cluster_id: ClusterId,
    /// Its name.
    #[n(1)]
    pub name: String,
    /// When it was created.
    #[n(2)]
    pub created_at: ClusterTime,
    /// The next node id to give.
    #[n(3)]
    pub next_node: NodeId,
    /// The current key epoch.
    #[n(4)]
    pub epoch: u32,
    /// How lost majorities were given up, the newest [`RECOVERIES_MAX`](crate::recovery::RECOVERIES_MAX), oldest first.
    #[n(5)]
    pub recoveries: Option<Vec<RecoveryRow>>,
}

/// One recovery, as the offline tool decided it.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Recovery {
    /// The incarnation that begins.
    #[n(0)]
    pub incarnation: u32,
    /// The nodes that go on, at least one.
    #[n(1)]
    pub kept: Vec<NodeId>,
    /// Term of the last entry that they had.
    #[n(2)]
    pub last_term: u64,
    /// Its index: what others acknowledged after it is lost.
    #[n(3)]
    pub last_index: u64,
    /// Voters of the last membership that were given up.
    #[n(4)]
    pub dropped_voters: Vec<NodeId>,
    /// BLAKE3 of the reason that the operator gave.
    #[n(5)]
    pub reason: Tag,
}

/// A recovery as the state keeps it.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RecoveryRow {
    /// What was decided.
    #[n(0)]
    pub recovery: Recovery,
    /// When, by the cluster's time.
    #[n(1)]
    pub at: ClusterTime,
    /// The first number that was given afterwards: of those below, all but the kept have left.
    #[n(2)]
    pub next_node: NodeId,
}

/// What a node is to be.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum Standing {
    /// A member that votes.
    #[n(0)]
    Voter,
    /// A member that replicates and does not vote.
    #[n(1)]
    Learner,
    /// No member, for ever.
    #[n(2)]
    Removed,
    /// A member without a vote that stays only until other nodes have its files.
    #[n(3)]
    Leaving,
}

/// What one node is to become.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
pub struct MemberChange {
    /// Which.
    #[n(0)]
    pub node: NodeId,
    /// What.
    #[n(1)]
    pub to: Standing,
}

/// What was decided about a node after it joined.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct StandingRow {
    /// What it is to be.
    #[n(0)]
    pub standing: Standing,
    /// Since when.
    #[n(1)]
    pub changed_at: ClusterTime,
    /// Who decided.
    #[n(2)]
    pub by: ActorId,
    /// Why, at most [`REASON_BYTES_MAX`](crate::bounds::REASON_BYTES_MAX); empty for what follows from a decision before.
    #[n(3)]
    pub reason: String,
    /// The node whose place it takes, once it has caught up.
    #[n(4)]
    pub replaces: Option<NodeId>,
}

/// What a join token replaces.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Replacement {
    /// The node whose place is taken.
    #[n(0)]
    pub node: NodeId,
    /// Who decided.
    #[n(1)]
    pub by: ActorId,
    /// Why.
    #[n(2)]
    pub reason: String,
}

/// The version of all standings, and what is staged.
#[derive(Clone, PartialEq, Eq, Default, Debug, Encode, Decode)]
pub struct LayoutRow {
    /// Grows with each change of a standing or of what is staged.
    #[n(0)]
    pub version: u32,
    /// By node, each once; what is so already is not in it.
    #[n(1)]
    pub staged: Vec<MemberChange>,
    /// Who staged last.
    #[n(2)]
    pub staged_by: Option<ActorId>,
}

/// Key of the cluster's row.
pub fn cluster_key() -> Vec<u8> {
    key(prefix::CLUSTER, &[])
}

/// The cluster; `None` before it is created.
pub fn cluster(view: &dyn View) -> Result<Option<ClusterRow>, ViewFault> {
    read(view, &cluster_key())
}

/// Key of a node's row.
pub fn node_key(id: NodeId) -> Vec<u8> {
    key(prefix::NODE, &[&id.0.to_be_bytes()])
}

/// A node that joined once; whether it still is a member is Raft's to say.
pub fn node(view: &dyn View, id: NodeId) -> Result<Option<NodeRow>, ViewFault> {
    read(view, &node_key(id))
}

/// Nodes in order of their number, after `after`, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn nodes(view: &dyn View, after: Option<NodeId>, limit: usize) -> Result<Vec<(NodeId, NodeRow)>, ViewFault> {
    let mut range = KeyRange::with_start(key(prefix::NODE, &[]));
    if let Some(after) = after {
        range = range.after(&node_key(after));
    }
    let found = view.range(&range.from, &range.to, Order::Ascending, limit.min(PAGE_ROWS_MAX))?;
    found.iter().map(|(key, value)| Ok((last_node(key)?, decode(key, value)?))).collect()
}

/// Every node that ever joined, those that left included, in order of their number.
pub fn every_node(view: &dyn View) -> Result<Vec<(NodeId, NodeRow)>, ViewFault> {
    nodes(view, None, NODES_MAX)
}

/// Key of a join token's row.
pub fn join_token_key(token: &Tag) -> Vec<u8> {
    key(prefix::JOIN_TOKEN, &[&token.0])
}

/// A join token that was not spent yet; it may be too old.
pub fn join_token(view: &dyn View, token: &Tag) -> Result<Option<JoinTokenRow>, ViewFault> {
    read(view, &join_token_key(token))
}

/// Join tokens that were not spent, in order of their digest, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn join_tokens(view: &dyn View, limit: usize) -> Result<Vec<JoinTokenRow>, ViewFault> {
    let range = KeyRange::with_start(key(prefix::JOIN_TOKEN, &[]));
    let found = view.range(&range.from, &range.to, Order::Ascending, limit.min(PAGE_ROWS_MAX))?;
    found.iter().map(|(key, value)| decode(key, value)).collect()
}

/// Key of what was decided about a node.
pub fn standing_key(node: NodeId) -> Vec<u8> {
    key(prefix::STANDING, &[&node.0.to_be_bytes()])
}

/// What was decided about a node after it joined; `None`: it is what it asked for.
pub fn standing(view: &dyn View, node: NodeId) -> Result<Option<StandingRow>, ViewFault> {
    read(view, &standing_key(node))
}

/// What was decided, in order of the nodes' numbers, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn standings(view: &dyn View, limit: usize) -> Result<Vec<(NodeId, StandingRow)>, ViewFault> {
    let range = KeyRange::with_start(key(prefix::STANDING, &[]));
    let found = view.range(&range.from, &range.to, Order::Ascending, limit.min(PAGE_ROWS_MAX))?;
    found.iter().map(|(key, value)| Ok((last_node(key)?, decode(key, value)?))).collect()
}

/// Key of the layout's row.
pub fn layout_key() -> Vec<u8> {
    key(prefix::LAYOUT, &[])
}

/// The layout's version and what is staged; version 0 before the first change.
pub fn layout(view: &dyn View) -> Result<LayoutRow, ViewFault> {
    Ok(read(view, &layout_key())?.unwrap_or_default())
}
