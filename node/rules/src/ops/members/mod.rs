//! The cluster and its nodes: creation, joins, the desired membership, and which chunk directories count.
//!
//! ```text
//! CreateCluster ─► CreateJoinToken ─► RedeemJoinToken ─► NoteRootHanded         `cluster`
//! ChangeMembers; PlanReplacement ─► … ─► SucceedMember ─► ReleaseMember         `layout`
//! RegisterStore ─► RetireStore                                                  `stores`
//! NoteRecovery: a lost majority was given up                                    `recovery`
//! ```

pub mod cluster;
pub(crate) mod countries;
mod desired_roles;
pub mod layout;
pub mod recovery;
mod rights;
pub mod rows;
mod stores;

pub(crate) use cluster::TOKENS_MAX;
pub(crate) use rights::scope;

pub use cluster::{CreateCluster, CreateJoinToken, NoteRootHanded, RedeemJoinToken};
pub use layout::{ChangeMembers, PlanReplacement, StageLayout, SucceedMember};
pub use stores::{RegisterStore, RetireStore};
