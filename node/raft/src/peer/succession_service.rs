//! `plantao.peer.v1.SuccessionService`: voters agree on whether the leader is gone.

use plantao_proto::peer::v1 as wire;
use plantao_proto::rpc::peer::SuccessionService;
use tonic::{Request, Response, Status};

use super::gate::{Caller, PeerAuthorizer};
use crate::consensus::FastFailover;

pub struct PeerSuccessionService {
    authorizer: PeerAuthorizer,
    succession: FastFailover,
}

impl PeerSuccessionService {
    pub fn new(authorizer: PeerAuthorizer, succession: FastFailover) -> Self {
        Self { authorizer, succession }
    }
}

impl SuccessionService for PeerSuccessionService {
    async fn confirm_leader_gone(
        &self,
        request: Request<wire::ConfirmLeaderGoneRequest>,
    ) -> Result<Response<wire::ConfirmLeaderGoneResponse>, Status> {
        let caller = Caller::of(&request)?;
        let request = request.into_inner();
        self.authorizer.admit(caller, request.header.as_ref())?;
        Ok(Response::new(self.succession.confirm_leader_gone(request.leader).await))
    }
}
