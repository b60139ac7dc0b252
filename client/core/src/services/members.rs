//! Calls about who is a member. Each asks one node, once: what changes is asked of the leader alone.

use super::once::admin_calls;
use crate::connect::AdminNode;
use crate::error::Error;
use futures_util::future::BoxFuture;
use plantao_proto::admin::v1;
use std::time::Duration;

/// A decision waits for the log, behind whatever else is under way.
const DECISION_TIMEOUT: Duration = Duration::from_secs(15);

admin_calls! {
    /// Every node that ever joined, as this node knows it.
    get_members {GetMembersRequest} -> GetMembersResponse;
    /// Decides what members are to be, or says whether that would be refused.
    change_members(ChangeMembersRequest) -> ChangeMembersResponse, DECISION_TIMEOUT;
    /// A token for a node in the place of another. If the node does not answer, a token may exist that nobody has seen; the
    /// next token cancels it.
    plan_replacement(PlanReplacementRequest) -> PlanReplacementResponse, DECISION_TIMEOUT;
}

impl AdminNode {
    /// Counts the files that rely on a node. Only a leader of 0.5.0 or later does.
    pub fn reliance_on(&self, node_id: u64) -> BoxFuture<'_, Result<Option<v1::Reliance>, Error>> {
        let request = v1::GetMembersRequest { count_files_of: node_id };
        Box::pin(async move { Ok(self.once_untimed(request, DECISION_TIMEOUT).await?.reliance) })
    }

    /// Opens an invitation on this node, or keeps it open.
    pub fn invite(&self, request: v1::InviteRequest) -> BoxFuture<'_, Result<v1::InviteResponse, Error>> {
        self.once_untimed(request, self.policy().attempt_timeout)
    }

    /// Makes the machine that answered an invitation a node.
    pub fn accept_applicant(
        &self,
        request: v1::AcceptApplicantRequest,
    ) -> BoxFuture<'_, Result<v1::AcceptApplicantResponse, Error>> {
        self.once_untimed(request, DECISION_TIMEOUT)
    }
}
