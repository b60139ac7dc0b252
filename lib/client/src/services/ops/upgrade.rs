//! Calls about the cluster's format level and the formats that its nodes can read. Each goes to one node, without retries.

use super::single_attempt::admin_calls;
use crate::error::Error;
use futures_util::future::BoxFuture;
use plantao_proto::admin::v1;
use std::time::Duration;

/// A node polls all other nodes for at most three seconds, and then waits for a commit.
const ASK_TIMEOUT: Duration = Duration::from_secs(20);

admin_calls! {
    /// Makes this node poll every node for its version and the formats that it can read.
    get_upgrade {GetUpgradeRequest} -> GetUpgradeResponse, ASK_TIMEOUT;
    /// Raises the format level irreversibly, or only checks whether that would be refused.
    finalize_upgrade(FinalizeUpgradeRequest) -> FinalizeUpgradeResponse, ASK_TIMEOUT;
}
