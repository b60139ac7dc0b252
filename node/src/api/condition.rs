//! Whether this node can work.

use super::refuse;
use crate::outages::Outages;
use crate::requests::Requests;
use crate::storage::identity::NodeIdentity;
use plantao_proto::public::v1::{self, get_condition_response::OtherUnit};
use std::sync::Arc;
use tonic::{Request, Response, Status};

pub(crate) struct ConditionServices {
    pub(crate) requests: Requests,
    pub(crate) node: Arc<NodeIdentity>,
    pub(crate) outages: Outages,
}

#[tonic::async_trait]
impl v1::condition_service_server::ConditionService for ConditionServices {
    async fn get_condition(
        &self,
        _: Request<v1::GetConditionRequest>,
    ) -> Result<Response<v1::GetConditionResponse>, Status> {
        let (condition, consensus) = (self.outages.condition(), self.requests.consensus());
        let others =
            consensus.status().members.into_iter().filter(|one| one.member.keyed && one.id != self.node.node.0);
        Ok(Response::new(v1::GetConditionResponse {
            node_id: self.node.node.0,
            node_name: self.node.name.clone(),
            network: self.node.cluster_name.clone(),
            confirmed: condition.is_confirmed,
            lasting_ms: u64::try_from(condition.lasting.as_millis()).unwrap_or(u64::MAX),
            unsealed: !self.requests.keyring().is_sealed(),
            disks_full: consensus.disks_stop_writes().is_some(),
            contact: self.requests.contact().map_err(refuse)?,
            other_units: others
                .map(|one| OtherUnit { name: one.member.name, peer_address: one.member.peer_address })
                .collect(),
        }))
    }
}
