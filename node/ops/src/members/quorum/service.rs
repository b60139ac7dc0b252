//! The admin service for quorum recovery. `recovery` decides whether this node may continue alone.

use crate::members::quorum::recovery::{
    QuorumRecoverer, RecoveryPreview, RecoveryRefusal, RecoveryRequest, VoterProgress,
};
use crate::operator::operator_of;
use plantao_node_clinic::grpc::convert::error_to_status as status_of;
use plantao_node_clinic::pipeline::Requests;
use plantao_proto::admin::v1;
use plantao_proto::refusal::refusal_status;
use plantao_proto::rpc;
use plantao_proto::rpc::admin::{Reply, call};
use tonic::{Code, Status};

#[derive(Clone)]
pub struct QuorumServices {
    requests: Requests,
    recoverer: QuorumRecoverer,
}

impl QuorumServices {
    pub fn new(requests: Requests, recoverer: QuorumRecoverer) -> Self {
        Self { requests, recoverer }
    }
}

/// Converts a refusal to a status with its error code and remedy.
fn to_status(refusal: &RecoveryRefusal) -> Status {
    match refusal {
        RecoveryRefusal::Request(error) => status_of(error),
        other => refusal_status(Code::FailedPrecondition, other, other.code()),
    }
}

fn voter_to_wire(voter: VoterProgress) -> v1::recover_quorum_response::Voice {
    v1::recover_quorum_response::Voice {
        node_id: voter.node,
        name: voter.name,
        answers: voter.applied.is_some(),
        applied_index: voter.applied.unwrap_or_default(),
    }
}

impl rpc::admin::QuorumService for QuorumServices {
    async fn recover_quorum(&self, request: call::RecoverQuorum) -> Reply<v1::RecoverQuorumResponse> {
        let actor = operator_of(&self.requests, &request)?;
        let v1::RecoverQuorumRequest { node_id, cluster_name, reason, dry_run } = request.into_inner();
        let wanted =
            RecoveryRequest { node: node_id, cluster: cluster_name, operator: actor.id, reason, is_dry_run: dry_run };
        let RecoveryPreview { incarnation, last_index, last_write_ms, voters } =
            self.recoverer.accept_recovery_request(wanted).await.map_err(|refusal| to_status(&refusal))?;
        let voters = voters.into_iter().map(voter_to_wire).collect();
        Ok(v1::RecoverQuorumResponse { incarnation, last_log_index: last_index, last_write_ms, voters })
    }
}
