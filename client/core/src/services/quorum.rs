//! Quorum recovery: an operator asks one surviving node, once, to go on alone.

use super::once::admin_calls;
use crate::error::Error;
use futures_util::future::BoxFuture;
use plantao_proto::admin::v1;
use std::time::Duration;

/// The node asks the other voters three times, for three seconds each.
const ASK_TIMEOUT: Duration = Duration::from_secs(30);

admin_calls! {
    /// Has this node go on without the majority, or says whether it would be refused. Without an answer it may have been
    /// accepted: its incarnation tells.
    recover_quorum(RecoverQuorumRequest) -> RecoverQuorumResponse, ASK_TIMEOUT;
}
