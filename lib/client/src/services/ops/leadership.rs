//! Calls about leadership: its history, its policy and elections. Each call goes to one node, without retries.

use super::single_attempt::admin_calls;
use crate::error::Error;
use futures_util::future::BoxFuture;
use plantao_proto::admin::v1;
use std::time::Duration;

/// Longer than a node waits for a leader or for elections.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(20);

admin_calls! {
    /// Returns the changes of leader, from this node's own state.
    get_history(GetHistoryRequest) -> GetHistoryResponse;
    /// Sets the policy for automatic leadership changes. The call is idempotent.
    set_lead_policy(SetLeadPolicyRequest) -> SetLeadPolicyResponse, CHANGE_TIMEOUT;
    /// Makes this node start an election.
    stand_for_election(StandForElectionRequest) -> StandForElectionResponse, CHANGE_TIMEOUT;
}
