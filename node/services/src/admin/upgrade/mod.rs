//! The admin service that shows and raises the network's format level. `upgrade` and the domain rules decide when it
//! may rise.

mod convert;

use crate::about::About;
use crate::api::convert::status as status_of;
use crate::upgrade::Upgrades;
use plantao_node_base::work;
use plantao_node_data::requests::Requests;
use plantao_node_raft::transport::peer_identity;
use plantao_proto::admin::v1;
use plantao_proto::rpc;
use tonic::{Request, Response, Status};

/// The upgrade service of one node.
#[derive(Clone)]
pub struct UpgradeServices {
    requests: Requests,
    upgrades: Upgrades,
    about: About,
}

impl UpgradeServices {
    pub fn new(requests: Requests, upgrades: Upgrades, about: About) -> Self {
        Self { requests, upgrades, about }
    }
}

impl rpc::admin::UpgradeService for UpgradeServices {
    async fn get_upgrade(&self, _: Request<v1::GetUpgradeRequest>) -> Result<Response<v1::GetUpgradeResponse>, Status> {
        let picture = self.upgrades.look().await.map_err(|error| status_of(&error))?;
        let status = self.requests.consensus().status();
        Ok(Response::new(v1::GetUpgradeResponse {
            cluster_name: self.about.node.cluster_name.clone(),
            node_id: status.node,
            leader_id: status.leader.unwrap_or(0),
            term: status.term,
            ..convert::picture(picture)
        }))
    }

    async fn finalize_upgrade(
        &self,
        request: Request<v1::FinalizeUpgradeRequest>,
    ) -> Result<Response<v1::FinalizeUpgradeResponse>, Status> {
        let actor = self.requests.operator(&peer_identity(&request)?.identity).map_err(|error| status_of(&error))?;
        let v1::FinalizeUpgradeRequest { seen_level, to_level, reason, dry_run } = request.into_inner();
        // In a task of its own: an operator who hangs up must not leave it undecided whether it was proposed.
        let upgrades = self.upgrades.clone();
        let raising = work::spawn(async move { upgrades.finalize(actor, seen_level, to_level, reason, dry_run).await });
        let raised =
            raising.await.map_err(|_| Status::internal("it was interrupted; check with `plantao upgrade status`"))?;
        let (level, changed) = raised.map_err(|refusal| convert::refused(&refusal))?;
        Ok(Response::new(v1::FinalizeUpgradeResponse { level, changed }))
    }
}
