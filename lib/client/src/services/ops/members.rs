//! Calls about cluster membership. Each goes to one node, without retries. Only the leader accepts changes.

use super::single_attempt::admin_calls;
use crate::connect::AdminNode;
use crate::error::Error;
use futures_util::future::BoxFuture;
use plantao_proto::admin::v1;
use std::time::Duration;

/// A membership decision waits for its commit, behind other entries in the log.
const DECISION_TIMEOUT: Duration = Duration::from_secs(15);

admin_calls! {
    /// Lists every node that ever joined, from this node's own state.
    get_members {GetMembersRequest} -> GetMembersResponse;
    /// Requests a membership change, or only checks whether the change would be refused.
    change_members(ChangeMembersRequest) -> ChangeMembersResponse, DECISION_TIMEOUT;
    /// Creates a join token for a node that replaces another. If no response arrives, an unseen token may exist; the next token
    /// cancels it.
    plan_replacement(PlanReplacementRequest) -> PlanReplacementResponse, DECISION_TIMEOUT;
}

impl AdminNode {
    /// Counts the files that rely on a node. Only a leader of version 0.5.0 or later returns a count.
    pub fn count_files_relying_on(&self, node_id: u64) -> BoxFuture<'_, Result<Option<v1::Reliance>, Error>> {
        let request = v1::GetMembersRequest { count_files_of: node_id };
        Box::pin(async move { Ok(self.call_once_without_deadline(request, DECISION_TIMEOUT).await?.reliance) })
    }

    /// Opens an invitation on this node, or keeps it open.
    pub fn invite(&self, request: v1::InviteRequest) -> BoxFuture<'_, Result<v1::InviteResponse, Error>> {
        self.call_once_without_deadline(request, self.policy().attempt_timeout)
    }

    /// Admits the server that answered an invitation as a node.
    pub fn accept_applicant(
        &self,
        request: v1::AcceptApplicantRequest,
    ) -> BoxFuture<'_, Result<v1::AcceptApplicantResponse, Error>> {
        self.call_once_without_deadline(request, DECISION_TIMEOUT)
    }
}
