//! Answers that are kept, so that a repeated request gets the one that was given. When they are kept and deleted is
//! decided by `apply`.
//!
//! ```text
//! 60 request[16]                      StoredOutcome
//! 61 not_after[8] | request[16]       mark
//! ```

use crate::id::RequestId;
use crate::outcome::Outcome;
use crate::row::{KeyRange, key, last_id, prefix, prefix_of, read};
use crate::terms::Tag;
use crate::time::ClusterTime;
use crate::view::{Order, View, ViewFault};
use minicbor::{Decode, Encode};

/// An answer, kept for those who ask again.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct StoredOutcome {
    /// Which content the request had.
    #[n(0)]
    pub content_tag: Tag,
    /// Until when it is kept at least.
    #[n(1)]
    pub not_after: ClusterTime,
    /// The answer.
    #[n(2)]
    pub outcome: Outcome,
}

/// Key of a stored answer.
pub fn outcome_key(request: RequestId) -> Vec<u8> {
    key(prefix::OUTCOME, &[request.as_bytes()])
}

/// The answer that a request got, while it is kept.
pub fn outcome(view: &dyn View, request: RequestId) -> Result<Option<StoredOutcome>, ViewFault> {
    read(view, &outcome_key(request))
}

/// Key of the mark by which outdated answers are found.
pub fn outcome_expiry_key(not_after: ClusterTime, request: RequestId) -> Vec<u8> {
    key(prefix::OUTCOME_EXPIRY, &[&not_after.to_key(), request.as_bytes()])
}

/// Answers with `not_after < now` beyond a place, in order, at most `limit`.
pub(crate) fn outdated_outcomes(
    view: &dyn View,
    beyond: Option<(ClusterTime, RequestId)>,
    now: ClusterTime,
    limit: usize,
) -> Result<Vec<(ClusterTime, RequestId)>, ViewFault> {
    let mut range = KeyRange::with_start(key(prefix::OUTCOME_EXPIRY, &[]));
    if let Some((time, request)) = beyond {
        range = range.after(&outcome_expiry_key(time, request));
    }
    range = range.before(outcome_expiry_key(now, RequestId::default()));
    let found = view.range(&range.from, &range.to, Order::Ascending, limit)?;
    found
        .iter()
        .map(|(mark, _)| {
            let time = mark.get(1..).and_then(<[u8]>::first_chunk::<8>);
            let time = time.ok_or(ViewFault::Row { prefix: prefix_of(mark) })?;
            Ok((ClusterTime::from_key(*time), RequestId::from_bytes(last_id(mark)?)))
        })
        .collect()
}
