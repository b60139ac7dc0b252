//! The lead: its history, asked of one node, once.

use super::once::admin_calls;
use crate::error::Error;
use futures_util::future::BoxFuture;
use plantao_proto::admin::v1;
use std::time::Duration;

/// Longer than a node waits for a leader or for elections.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(20);

admin_calls! {
    /// Changes of leader, as this node's rows have them.
    get_history(GetHistoryRequest) -> GetHistoryResponse;
    /// Changes what automation does about the lead. Asking again is harmless.
    set_lead_policy(SetLeadPolicyRequest) -> SetLeadPolicyResponse, CHANGE_TIMEOUT;
    /// Has this node stand for election.
    stand_for_election(StandForElectionRequest) -> StandForElectionResponse, CHANGE_TIMEOUT;
}
