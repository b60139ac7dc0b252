//! `plantao.peer.v1.EvidenceService` on the wire.

use super::{LocalStateEvidence, StateEvidence};
use bytes::Bytes;
use plantao_net::time::millis;
use plantao_node_raft::peer::PeerAuthorizer;
use plantao_node_rules::DiskId;
use plantao_proto::peer::v1 as wire;
use plantao_proto::rpc;
use plantao_proto::rpc::peer::{EvidenceService, Reply, call};
use std::time::Duration;
use tokio::time::timeout;
use tonic::transport::Channel;
use tonic::{Request, Status};

/// Requests a node's evidence. A malformed response counts as no response.
pub(super) async fn request_state_evidence(
    channel: Channel,
    header: wire::PeerHeader,
    time_max: Duration,
) -> Option<StateEvidence> {
    let mut request = Request::new(wire::StateEvidenceRequest { header: Some(header) });
    request.set_timeout(time_max);
    let answer = timeout(time_max, rpc::call(channel, request)).await.ok()?.ok()?;
    let digest = |bytes: &Bytes| <[u8; 32]>::try_from(&**bytes).ok();
    Some(StateEvidence {
        applied_index: answer.applied_index,
        content: digest(&answer.content)?,
        chain: digest(&answer.chain)?,
        rows: answer.rows,
        disk: DiskId::from_bytes(digest(&answer.disk_id)?),
        medium: answer.medium,
        simulated: answer.simulated_media,
        check_age: Duration::from_millis(answer.check_age_ms),
    })
}

/// Serves this node's state evidence to its peers.
#[derive(Clone)]
pub struct PeerEvidenceService {
    authorizer: PeerAuthorizer,
    local: LocalStateEvidence,
}

impl PeerEvidenceService {
    /// Creates a service that reports `local` to the peers that `authorizer` admits.
    pub fn new(authorizer: PeerAuthorizer, local: LocalStateEvidence) -> Self {
        Self { authorizer, local }
    }
}

impl EvidenceService for PeerEvidenceService {
    async fn state_evidence(&self, request: call::StateEvidence) -> Reply<wire::StateEvidenceResponse> {
        self.authorizer.authorize(&request)?;
        let local = self.local.clone();
        let evidence = plantao_node_base::work::blocking(move || local.current()).await.ok().flatten();
        let evidence =
            evidence.ok_or_else(|| Status::unavailable("the data directory cannot be examined; see its log"))?;
        Ok(wire::StateEvidenceResponse {
            applied_index: evidence.applied_index,
            content: Bytes::copy_from_slice(&evidence.content),
            chain: Bytes::copy_from_slice(&evidence.chain),
            rows: evidence.rows,
            disk_id: Bytes::copy_from_slice(evidence.disk.as_bytes()),
            medium: evidence.medium,
            simulated_media: evidence.simulated,
            check_age_ms: millis(evidence.check_age),
        })
    }
}
