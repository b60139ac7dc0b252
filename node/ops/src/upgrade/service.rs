//! The admin service that shows and raises the cluster's format level. `upgrade` and the rules decide when the level may
//! rise.

use super::convert;
use crate::upgrade::level::Upgrades;
use plantao_node_base::work;
use plantao_node_clinic::grpc::convert::error_to_status as status_of;
use plantao_node_clinic::pipeline::Requests;
use plantao_node_raft::transport::peer_identity;
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_proto::admin::v1;
use plantao_proto::rpc;
use std::sync::Arc;
use tonic::{Request, Response, Status};

#[derive(Clone)]
pub struct UpgradeServices {
    requests: Requests,
    upgrades: Upgrades,
    node: Arc<NodeIdentity>,
}

impl UpgradeServices {
    pub fn new(requests: Requests, upgrades: Upgrades, node: Arc<NodeIdentity>) -> Self {
        Self { requests, upgrades, node }
    }
}

impl rpc::admin::UpgradeService for UpgradeServices {
    async fn get_upgrade(&self, _: Request<v1::GetUpgradeRequest>) -> Result<Response<v1::GetUpgradeResponse>, Status> {
        let upgrade_status = self.upgrades.survey_node_programs().await.map_err(|error| status_of(&error))?;
        let status = self.requests.consensus().status();
        Ok(Response::new(v1::GetUpgradeResponse {
            cluster_name: self.node.cluster_name.clone(),
            node_id: status.node,
            leader_id: status.leader.unwrap_or(0),
            term: status.term,
            ..convert::upgrade_status_to_wire(upgrade_status)
        }))
    }

    async fn finalize_upgrade(
        &self,
        request: Request<v1::FinalizeUpgradeRequest>,
    ) -> Result<Response<v1::FinalizeUpgradeResponse>, Status> {
        let actor =
            self.requests.authorize_operator(&peer_identity(&request)?.identity).map_err(|error| status_of(&error))?;
        let v1::FinalizeUpgradeRequest { seen_level, to_level, reason, dry_run } = request.into_inner();
        // This runs in its own task, so that a disconnecting operator cannot leave it unclear whether the upgrade was proposed.
        let upgrades = self.upgrades.clone();
        let raising =
            work::spawn(async move { upgrades.raise_format_level(actor, seen_level, to_level, reason, dry_run).await });
        let raised =
            raising.await.map_err(|_| Status::internal("it was interrupted; check with `plantao upgrade status`"))?;
        let (level, changed) = raised.map_err(|refusal| convert::to_status(&refusal))?;
        Ok(Response::new(v1::FinalizeUpgradeResponse { level, changed }))
    }
}
