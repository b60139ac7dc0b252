//! The format level of the network and what its programs read. Each asks one node, once.

use super::once::admin_calls;
use crate::error::Error;
use futures_util::future::BoxFuture;
use plantao_proto::admin::v1;
use std::time::Duration;

/// A node asks all others, for three seconds at most, and then the log.
const ASK_TIMEOUT: Duration = Duration::from_secs(20);

admin_calls! {
    /// What every node runs and reads, as this node found out just now.
    get_upgrade {GetUpgradeRequest} -> GetUpgradeResponse, ASK_TIMEOUT;
    /// Raises the format level for good, or says whether that would be refused.
    finalize_upgrade(FinalizeUpgradeRequest) -> FinalizeUpgradeResponse, ASK_TIMEOUT;
}
