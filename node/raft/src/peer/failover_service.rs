//! `plantao.peer.v1.SuccessionService`: voters agree on whether the leader is gone.

use plantao_proto::peer::v1 as wire;
use plantao_proto::rpc::peer::SuccessionService;
use tonic::{Request, Response, Status};

use super::authorizer::{CallerNode, PeerAuthorizer};
use crate::consensus::FastFailover;

pub struct PeerFailoverService {
    authorizer: PeerAuthorizer,
    failover: FastFailover,
}

impl PeerFailoverService {
    pub fn new(authorizer: PeerAuthorizer, failover: FastFailover) -> Self {
        Self { authorizer, failover }
    }
}

impl SuccessionService for PeerFailoverService {
    async fn confirm_leader_gone(
        &self,
        request: Request<wire::ConfirmLeaderGoneRequest>,
    ) -> Result<Response<wire::ConfirmLeaderGoneResponse>, Status> {
        let caller = CallerNode::from_request(&request)?;
        let request = request.into_inner();
        self.authorizer.authorize_call(caller, request.header.as_ref())?;
        Ok(Response::new(self.failover.confirm_leader_gone(request.leader).await))
    }
}
