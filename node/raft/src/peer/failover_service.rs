//! `plantao.peer.v1.SuccessionService`: voters agree on whether the leader is gone.

use plantao_proto::peer::v1 as wire;
use plantao_proto::rpc::peer::{Reply, SuccessionService, call};

use super::authorizer::PeerAuthorizer;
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
    async fn confirm_leader_gone(&self, request: call::ConfirmLeaderGone) -> Reply<wire::ConfirmLeaderGoneResponse> {
        self.authorizer.authorize(&request)?;
        Ok(self.failover.confirm_leader_gone(request.into_inner().leader).await)
    }
}
