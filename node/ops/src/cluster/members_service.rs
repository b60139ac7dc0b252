//! The admin service that lists and changes members. `members` and the rules decide which changes are safe.

use crate::health::node_components::NodeComponents;
use crate::members::{MembershipReconciler, convert};
use plantao_node_base::entropy::SharedEntropy;
use plantao_node_clinic::grpc::convert::error_to_status as status_of;
use plantao_node_clinic::pipeline::Requests;
use plantao_node_raft::transport::peer_identity;
use plantao_proto::admin::v1;
use plantao_proto::rpc;
use tonic::{Request, Response, Status};

#[derive(Clone)]
pub struct MembersServices {
    requests: Requests,
    members: MembershipReconciler,
    components: NodeComponents,
    entropy: SharedEntropy,
}

impl MembersServices {
    pub fn new(
        requests: Requests,
        members: MembershipReconciler,
        components: NodeComponents,
        entropy: SharedEntropy,
    ) -> Self {
        Self { requests, members, components, entropy }
    }
}

impl rpc::admin::MembersService for MembersServices {
    async fn get_members(
        &self,
        request: Request<v1::GetMembersRequest>,
    ) -> Result<Response<v1::GetMembersResponse>, Status> {
        let count = convert::count_reliant_files(&self.members, request.get_ref().count_files_of);
        let reliance = count.await.map_err(|error| status_of(&error))?;
        let (status, plan) = self.members.plan().map_err(|error| status_of(&error))?;
        let nodes = convert::list_joined_nodes(&**self.requests.state(), &status, &self.members)
            .map_err(|error| status_of(&error))?;
        let layout_version = convert::layout_version(self.requests.view()).map_err(|error| status_of(&error))?;
        let after = self.members.replace_silent_after();
        Ok(Response::new(v1::GetMembersResponse {
            cluster_id: self.components.node.cluster.as_bytes().to_vec().into(),
            cluster_name: self.components.node.cluster_name.clone(),
            node_id: status.node,
            leader_id: status.leader.unwrap_or(0),
            term: status.term,
            last_log_index: status.last_index,
            layout_version,
            nodes,
            reliance,
            steps: if status.is_leader() {
                plan.pending.iter().map(convert::pending_change_to_wire).collect()
            } else {
                Vec::new()
            },
            now_ms: self.requests.clock().now().millis(),
            replace_silent_after_ms: after.map_or(0, plantao_net::time::millis),
        }))
    }

    async fn change_members(
        &self,
        request: Request<v1::ChangeMembersRequest>,
    ) -> Result<Response<v1::ChangeMembersResponse>, Status> {
        let actor =
            self.requests.authorize_operator(&peer_identity(&request)?.identity).map_err(|error| status_of(&error))?;
        let is_dry_run = request.get_ref().dry_run;
        let order = convert::parse_membership_order(request.into_inner()).map_err(|error| status_of(&error))?;
        let (command, forecast) =
            self.members.prepare_change(order).await.map_err(|refusal| convert::to_status(&refusal))?;
        let spare = self
            .components
            .claims
            .site_failures_tolerated_with(&forecast.verdict.voters)
            .map_err(|error| status_of(&error))?;
        let (mut version, mut changed) = (forecast.version, false);
        if !is_dry_run {
            let written = self.requests.propose_once(actor, command).await.map_err(|error| status_of(&error))?;
            (version, changed) = convert::layout_version_and_changed(&written)?;
        }
        Ok(Response::new(convert::forecast_to_wire(&forecast, spare, version, changed)))
    }

    async fn plan_replacement(
        &self,
        request: Request<v1::PlanReplacementRequest>,
    ) -> Result<Response<v1::PlanReplacementResponse>, Status> {
        let actor =
            self.requests.authorize_operator(&peer_identity(&request)?.identity).map_err(|error| status_of(&error))?;
        let now = self.requests.clock().now();
        let new = convert::new_replacement_token(request.get_ref(), now, &*self.entropy)?;
        let keyed =
            convert::has_root_key(&**self.requests.state(), request.get_ref().node_id).map_err(|e| status_of(&e))?;
        let written = self.requests.propose_once(actor, new.command).await.map_err(|error| status_of(&error))?;
        convert::layout_version_and_changed(&written)?;
        Ok(Response::new(v1::PlanReplacementResponse { token: new.token, not_after_ms: new.not_after_ms, keyed }))
    }
}
