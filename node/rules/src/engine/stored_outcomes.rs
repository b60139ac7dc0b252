//! Stored outcomes, which let a retried request get the same response as the first attempt. `apply` decides when they are stored
//! and deleted.
//!
//! ```text
//! 60 request[16]                      StoredOutcome
//! 61 not_after[8] | request[16]       marker
//! ```

use crate::base::id::RequestId;
use crate::base::time::ClusterTime;
use crate::base::view::{Order, Row, View, ViewFault};
use crate::model::outcome::Outcome;
use crate::model::row::{KeyRange, ViewResult, prefix, prefix_of, read, row_keys, trailing_id};
use crate::model::values::Tag;
use minicbor::{Decode, Encode};

/// The outcome of a request, stored for retries.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct StoredOutcome {
    /// Identifies the request's content, to tell a retry from a reused request id.
    #[n(0)]
    pub content_tag: Tag,
    /// The outcome is kept at least until this time.
    #[n(1)]
    pub not_after: ClusterTime,
    #[n(2)]
    pub outcome: Outcome,
}

row_keys! {
    pub fn stored_outcome_row_key(request: RequestId) = OUTCOME;
    /// Key of the index row that orders stored outcomes by expiry.
    pub fn outcome_expiry_row_key(not_after: ClusterTime, request: RequestId) = OUTCOME_EXPIRY;
}

/// Returns the stored outcome of a request, unless it has been purged.
pub fn outcome(view: &dyn View, request: RequestId) -> ViewResult<Option<StoredOutcome>> {
    read(view, &stored_outcome_row_key(request))
}

/// Lists up to `limit` stored outcomes with `not_after < now`, in expiry order, after the cursor.
pub(crate) fn expired_outcomes(
    view: &dyn View,
    cursor: Option<(ClusterTime, RequestId)>,
    now: ClusterTime,
    limit: usize,
) -> ViewResult<Vec<(ClusterTime, RequestId)>> {
    let cursor = cursor.map(|(time, request)| outcome_expiry_row_key(time, request));
    let end = outcome_expiry_row_key(now, RequestId::default());
    let range = KeyRange::of_kind(prefix::OUTCOME_EXPIRY).after_cursor(cursor).before(end);
    let rows = view.range(&range.from, &range.to, Order::Ascending, limit)?;
    let expiry = |(mark, _): &Row| {
        let time = mark.get(1..).and_then(<[u8]>::first_chunk).ok_or(ViewFault::Row { prefix: prefix_of(mark) })?;
        Ok((ClusterTime::from_key(*time), RequestId::from_bytes(trailing_id(mark)?)))
    };
    rows.iter().map(expiry).collect()
}
