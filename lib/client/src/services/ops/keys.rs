//! The calls that carry a recovery key. Each goes to one node without retries, so that no failover sends a recovery key to the
//! off-site node. The caller must choose a unit's node.

use super::single_attempt::admin_calls;
use crate::error::Error;
use futures_util::future::BoxFuture;
use plantao_proto::admin::v1;
use std::time::Duration;

/// The node derives a key from the recovery key, and then waits for a commit.
const RECOVERY_KEY_TIMEOUT: Duration = Duration::from_secs(30);

admin_calls! {
    /// Proposes a key rotation. If no response arrives, a proposal may exist whose recovery key nobody has seen; cancel it.
    propose_rotation(ProposeRotationRequest) -> ProposeRotationResponse, RECOVERY_KEY_TIMEOUT;
    /// Checks the new recovery key of a proposal, or the current recovery key.
    check_paper(CheckPaperRequest) -> CheckPaperResponse, RECOVERY_KEY_TIMEOUT;
}
