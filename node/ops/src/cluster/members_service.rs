//! The admin service that lists and changes members. `members` and the rules decide which changes are safe.

use crate::health::node_components::NodeComponents;
use crate::members::{MembershipReconciler, convert};
use crate::operator::operator_of;
use plantao_node_base::entropy::SharedEntropy;
use plantao_node_clinic::pipeline::{Error, Requests};
use plantao_node_rules::rows;
use plantao_proto::admin::v1;
use plantao_proto::rpc;
use plantao_proto::rpc::admin::{Reply, call};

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
    async fn get_members(&self, request: call::GetMembers) -> Reply<v1::GetMembersResponse> {
        let reliance = convert::count_reliant_files(&self.members, request.get_ref().count_files_of).await?;
        let (status, plan) = self.members.plan()?;
        let nodes = convert::list_joined_nodes(&**self.requests.state(), &status, &self.members)?;
        let layout_version = rows::layout(self.requests.view()).map_err(Error::from)?.version;
        let steps = if status.is_leader() { &plan.pending[..] } else { &[] };
        let after = self.members.replace_silent_after();
        Ok(v1::GetMembersResponse {
            cluster_id: self.components.node.cluster.as_bytes().to_vec().into(),
            cluster_name: self.components.node.cluster_name.clone(),
            node_id: status.node,
            leader_id: status.leader.unwrap_or(0),
            term: status.term,
            last_log_index: status.last_index,
            layout_version,
            nodes,
            reliance,
            steps: steps.iter().map(convert::pending_change_to_wire).collect(),
            now_ms: self.requests.clock().now().millis(),
            replace_silent_after_ms: after.map_or(0, plantao_net::time::millis),
        })
    }

    async fn change_members(&self, request: call::ChangeMembers) -> Reply<v1::ChangeMembersResponse> {
        let actor = operator_of(&self.requests, &request)?;
        let is_dry_run = request.get_ref().dry_run;
        let order = convert::parse_membership_order(request.into_inner())?;
        let (command, forecast) =
            self.members.prepare_change(order).await.map_err(|refusal| convert::to_status(&refusal))?;
        let spare = self.components.claims.site_failures_tolerated_with(&forecast.verdict.voters)?;
        let mut response = convert::forecast_to_wire(&forecast, spare);
        if !is_dry_run {
            let written = self.requests.propose_once(actor, command).await?;
            (response.layout_version, response.changed) = convert::layout_version_and_changed(&written)?;
        }
        Ok(response)
    }

    async fn plan_replacement(&self, request: call::PlanReplacement) -> Reply<v1::PlanReplacementResponse> {
        let actor = operator_of(&self.requests, &request)?;
        let now = self.requests.clock().now();
        let new = convert::new_replacement_token(request.get_ref(), now, &*self.entropy)?;
        let keyed = convert::has_root_key(&**self.requests.state(), request.get_ref().node_id)?;
        let written = self.requests.propose_once(actor, new.command).await?;
        convert::layout_version_and_changed(&written)?;
        Ok(v1::PlanReplacementResponse { token: new.token, not_after_ms: new.not_after_ms, keyed })
    }
}
