//! The envelope around each command in the log.

use super::Command;
use crate::base::id::{NodeId, RequestId};
use crate::base::time::ClusterTime;
use crate::model::values::{Actor, Tag};
use minicbor::{Decode, Encode};

/// A command with the metadata that makes it safe to retry and possible to audit.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Envelope {
    /// Chosen by the client.
    #[n(0)]
    pub request_id: RequestId,
    /// HMAC of the canonical request under the cluster's tag key: the same id with another tag is refused.
    #[n(1)]
    pub content_tag: Tag,
    #[n(2)]
    pub actor: Actor,
    /// The node that received, authorised and encrypted the request.
    #[n(3)]
    pub via: NodeId,
    /// At most [`Envelope::LIFETIME_MS`] after the first attempt. After this time the request is rejected as expired.
    #[n(4)]
    pub not_after: ClusterTime,
    /// Stamped by the leader, and never earlier than the previous entry's time.
    #[n(5)]
    pub proposed_at: ClusterTime,
    #[n(6)]
    pub command: Command,
}

impl Envelope {
    /// Ten minutes: how long a request may be retried, and how long outcomes are kept.
    pub const LIFETIME_MS: i64 = 10 * 60 * 1000;
    /// How far `not_after` may be ahead of cluster time. The extra minute allows for a client's clock being ahead.
    pub const AHEAD_MS_MAX: i64 = Self::LIFETIME_MS + 60 * 1000;
}
