//! The admin service for leadership: its history, its policy and forced elections. The other modules of `leadership` decide what is allowed.

use super::convert;
use crate::health::claims::Claims;
use crate::leadership;
use crate::leadership::ForcedElectionAuthor;
use crate::members::{MembershipReconciler, MembershipRefusal};
use crate::operator::operator_of;
use plantao_net::time::millis;
use plantao_node_base::work;
use plantao_node_clinic::grpc::convert::error_to_status as status_of;
use plantao_node_clinic::pipeline::Requests;
use plantao_node_raft::consensus::TransferError;
use plantao_proto::admin::v1;
use plantao_proto::refusal::{localized_status, refusal_status, unknown_outcome_status};
use plantao_proto::rpc;
use plantao_proto::rpc::admin::{Reply, call};
use plantao_text::Phrase;
use tokio::time::Instant;
use tonic::{Code, Status};

pub(crate) use super::convert::{parse_handover, policy_to_wire};

/// The number of leader changes in a response, unless the request gives a limit.
const HISTORY_DEFAULT: u32 = 100;
/// A forced election times out after this number of maximum election timeouts.
const ELECTIONS_MAX: u32 = 5;

#[derive(Clone)]
pub struct LeadershipServices {
    requests: Requests,
    forced_election: ForcedElectionAuthor,
    members: MembershipReconciler,
    claims: Claims,
}

impl LeadershipServices {
    /// `forced_election` is shared with the task that records changes of leader.
    pub fn new(
        requests: Requests,
        forced_election: ForcedElectionAuthor,
        members: MembershipReconciler,
        claims: Claims,
    ) -> Self {
        Self { requests, forced_election, members, claims }
    }

    fn check_node_may_go_offline(&self, node: u64) -> Result<(), MembershipRefusal> {
        let status = self.requests.consensus().status();
        let unproved = self.claims.members_without_evidence(&status)?;
        self.members.check_node_may_go_offline(node, unproved, &self.claims.serving_units(&status)?)
    }
}

/// Converts an error to a status with its error code and remedy.
pub(crate) fn to_status(error: &leadership::Error) -> Status {
    match error {
        leadership::Error::Request(error) => status_of(error),
        // A transfer that timed out may still happen.
        leadership::Error::Transfer(TransferError::TimedOut { .. }) => {
            unknown_outcome_status(Code::FailedPrecondition, error, error.code())
        }
        error => refusal_status(Code::FailedPrecondition, error, error.code()),
    }
}

impl rpc::admin::LeadService for LeadershipServices {
    async fn get_history(&self, request: call::GetHistory) -> Reply<v1::GetHistoryResponse> {
        let request = request.into_inner();
        let limit = if request.limit == 0 { HISTORY_DEFAULT } else { request.limit };
        let state = self.requests.state();
        // Read the applied index before the rows, so that the rows are at least as new as the index.
        let applied_index = state.meta().applied.map_or(0, |id| id.index);
        let nodes = self.requests.all_nodes()?;
        let changes = convert::list_changes(&**state, &nodes, limit, request.since_ms)?;
        let recoveries = convert::list_recoveries(&**state, &nodes, request.since_ms)?;
        Ok(v1::GetHistoryResponse {
            node_id: self.requests.node().get(),
            applied_index,
            leader_id: self.requests.consensus().status().leader.unwrap_or(0),
            changes,
            recoveries,
            stoppages: convert::list_stoppages(&**state, &nodes, request.since_ms)?,
        })
    }

    async fn set_lead_policy(&self, request: call::SetLeadPolicy) -> Reply<v1::SetLeadPolicyResponse> {
        let actor = operator_of(&self.requests, &request)?;
        let request = request.into_inner();
        let change = convert::parse_policy_change(request.change, self.requests.clock().now())?;
        if let Some(node) = convert::node_to_go_offline(&request) {
            self.check_node_may_go_offline(node).map_err(|refusal| crate::members::convert::to_status(&refusal))?;
        }
        tracing::info!(?change, "an operator changes the leadership policy");
        let changed = leadership::change_policy(&self.requests, actor, change, request.reason).await;
        Ok(v1::SetLeadPolicyResponse { changed: changed.map_err(|error| to_status(&error))? })
    }

    async fn stand_for_election(&self, request: call::StandForElection) -> Reply<v1::StandForElectionResponse> {
        let actor = operator_of(&self.requests, &request)?;
        let request = request.into_inner();
        let node = self.requests.node().get();
        if request.node_id != node {
            return Err(to_status(&leadership::Error::OtherNode { node, wanted: request.node_id }).into());
        }
        convert::check_reason(&request.reason)?;
        let deadline = Instant::now() + self.requests.consensus().timers().election_max() * ELECTIONS_MAX;
        // The election runs in its own task, so that a disconnecting operator cannot leave it half recorded.
        let (requests, forced_election) = (self.requests.clone(), self.forced_election.clone());
        let election = work::spawn(async move {
            leadership::force_election(&requests, &forced_election, actor, &request.reason, deadline).await
        });
        let outcome =
            election.await.map_err(|_| localized_status(Code::Internal, Phrase("service-election-interrupted")))?;
        let outcome = outcome.map_err(|error| to_status(&error))?;
        Ok(v1::StandForElectionResponse {
            node_id: node,
            term: outcome.term,
            changed: outcome.changed,
            leader_silent_ms: outcome.leader_silent.map(millis),
        })
    }
}
