//! The calls that carry a paper passphrase. Each asks one node, once, so that no failover takes a passphrase to the
//! off-site node. The caller must choose a unit's node.

use super::once::admin_calls;
use crate::error::Error;
use futures_util::future::BoxFuture;
use plantao_proto::admin::v1;
use std::time::Duration;

/// The node derives a key from the passphrase, and then waits for the log.
const PAPER_TIMEOUT: Duration = Duration::from_secs(30);

admin_calls! {
    /// Proposes a rotation. If the node does not answer, a proposal may exist whose paper nobody has seen; cancel it.
    propose_rotation(ProposeRotationRequest) -> ProposeRotationResponse, PAPER_TIMEOUT;
    /// Checks the new passphrase of a proposal, or the current one.
    check_paper(CheckPaperRequest) -> CheckPaperResponse, PAPER_TIMEOUT;
}
