//! The envelope around each command in the log.

use super::Command;
use crate::id::{NodeId, RequestId};
use crate::terms::{Actor, Tag};
use crate::time::ClusterTime;
use minicbor::{Decode, Encode};

/// A command with what makes it safe to send twice and possible to answer for.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Envelope {
    /// Made by the client.
    #[n(0)]
    pub request_id: RequestId,
    /// HMAC of the canonical request under the cluster's tag key: the same id with another tag is refused.
    #[n(1)]
    pub content_tag: Tag,
    /// Who asked.
    #[n(2)]
    pub actor: Actor,
    /// The node that took, authorised and sealed the request.
    #[n(3)]
    pub via: NodeId,
    /// At most [`Envelope::LIFETIME_MS`] after the first send; applied later it is refused as expired.
    #[n(4)]
    pub not_after: ClusterTime,
    /// Stamped by the leader; never earlier than that of the entry before.
    #[n(5)]
    pub proposed_at: ClusterTime,
    /// What to do.
    #[n(6)]
    pub command: Command,
}

impl Envelope {
    /// Ten minutes: how long a request may be retried, and how long outcomes are kept.
    pub const LIFETIME_MS: i64 = 10 * 60 * 1000;
    /// How far `not_after` may lie ahead of the network's time: a program's clock may be a minute ahead.
    pub const AHEAD_MS_MAX: i64 = Self::LIFETIME_MS + 60 * 1000;
}
