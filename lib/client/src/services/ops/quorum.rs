//! Quorum recovery: an operator asks one surviving node to continue without the majority. The call is not retried.

use super::single_attempt::admin_calls;
use crate::error::Error;
use futures_util::future::BoxFuture;
use plantao_proto::admin::v1;
use std::time::Duration;

/// The node asks the other voters three times, for three seconds each.
const ASK_TIMEOUT: Duration = Duration::from_secs(30);

admin_calls! {
    /// Makes this node continue without the majority, or only checks whether it would refuse. If no response arrives, the node's
    /// incarnation shows whether the recovery happened.
    recover_quorum(RecoverQuorumRequest) -> RecoverQuorumResponse, ASK_TIMEOUT;
}
