//! The admin service for quorum recovery. `survivor` decides whether this node may continue alone.

use crate::api::convert::status as status_of;
use crate::survivor::{Outlook, QuorumRecoverer, RecoveryRequest, Refusal, VoterProgress};
use plantao_node_data::requests::Requests;
use plantao_node_raft::transport::peer_identity;
use plantao_proto::admin::v1;
use plantao_proto::refusal::coded_status;
use plantao_proto::rpc;
use tonic::{Code, Request, Response, Status};

#[derive(Clone)]
pub struct QuorumServices {
    requests: Requests,
    survivors: QuorumRecoverer,
}

impl QuorumServices {
    pub fn new(requests: Requests, survivors: QuorumRecoverer) -> Self {
        Self { requests, survivors }
    }
}

/// Converts a refusal to a status with its error code and remedy.
fn refused(refusal: &Refusal) -> Status {
    match refusal {
        Refusal::Request(error) => status_of(error),
        other => coded_status(Code::FailedPrecondition, other, other.code(), true),
    }
}

fn voice(of: VoterProgress) -> v1::recover_quorum_response::Voice {
    v1::recover_quorum_response::Voice {
        node_id: of.node,
        name: of.name,
        answers: of.applied.is_some(),
        applied_index: of.applied.unwrap_or_default(),
    }
}

impl rpc::admin::QuorumService for QuorumServices {
    async fn recover_quorum(
        &self,
        request: Request<v1::RecoverQuorumRequest>,
    ) -> Result<Response<v1::RecoverQuorumResponse>, Status> {
        let actor = self.requests.operator(&peer_identity(&request)?.identity).map_err(|error| status_of(&error))?;
        let v1::RecoverQuorumRequest { node_id, cluster_name, reason, dry_run } = request.into_inner();
        let wanted = RecoveryRequest { node: node_id, network: cluster_name, by: actor.id, reason, trial: dry_run };
        let Outlook { incarnation, last_index, last_write_ms, voters } =
            self.survivors.recover(wanted).await.map_err(|refusal| refused(&refusal))?;
        Ok(Response::new(v1::RecoverQuorumResponse {
            incarnation,
            last_log_index: last_index,
            last_write_ms,
            voters: voters.into_iter().map(voice).collect(),
        }))
    }
}
