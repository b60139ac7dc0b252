//! Calls of the admin plane. Each call goes to one node without retries, because a retry would hide the fault to be shown.

use super::single_attempt::admin_calls;
use crate::connect::{AdminNode, Cluster};
use crate::election::ELECTION_TIME_MAX;
use crate::error::Error;
use futures_util::future::BoxFuture;
use plantao_proto::admin::v1;
use plantao_proto::admin::v1::proof_service_client::ProofServiceClient;
use plantao_proto::refusal::localized_status;
use plantao_text::Phrase;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};
use tonic::Code;

/// A leadership transfer waits for a voter to catch up and for an election, which takes longer than an ordinary call.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(30);

const ELECTION_POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Comparing states and reading random chunks from a slow disk take a while; progress comes more often than that.
const PROOF_SILENCE_MAX: Duration = Duration::from_secs(120);
/// The node asks the holders of many images at once.
const COPIES_TIMEOUT: Duration = Duration::from_secs(60);

/// Why leadership was not handed over.
#[derive(Debug, thiserror::Error)]
pub enum TransferError {
    /// No admin endpoint answered as the leader.
    #[error("{}", Phrase("client-transfer-no-leader"))]
    NoLeader,
    /// The leader refused, or did not answer.
    #[error("{}", Phrase("client-transfer-call"))]
    Call(#[source] Error),
}

admin_calls! {
    /// Returns this node's view of itself and of the cluster.
    get_status {GetStatusRequest} -> GetStatusResponse;
    /// Digests of this node's state.
    get_digest {GetDigestRequest} -> GetDigestResponse;
    /// Asks this node, which must be the leader, to transfer leadership.
    transfer_leadership(TransferLeadershipRequest) -> TransferLeadershipResponse, TRANSFER_TIMEOUT;
    /// Creates a join token for one node. If no response arrives, an unseen token may exist until it expires.
    create_join_token(CreateJoinTokenRequest) -> CreateJoinTokenResponse;
}

impl AdminNode {
    /// Asks this node to prove the 3-2-1 backup rule, and reports progress to `on_progress`. The proof may take any time, as long
    /// as the node keeps reporting progress.
    pub async fn prove(
        &self,
        request: v1::ProveRequest,
        mut on_progress: impl FnMut(v1::ProofProgress),
    ) -> Result<v1::Proof, Error> {
        let mut client = ProofServiceClient::new(self.channel());
        let silent =
            || self.status_to_error(&localized_status(Code::DeadlineExceeded, Phrase("client-node-stopped-answering")));
        let opened = timeout(PROOF_SILENCE_MAX, client.prove(request)).await.map_err(|_| silent())?;
        let mut parts = opened.map_err(|status| self.status_to_error(&status))?.into_inner();
        loop {
            let part = timeout(PROOF_SILENCE_MAX, parts.message()).await.map_err(|_| silent())?;
            match part.map_err(|status| self.status_to_error(&status))?.and_then(|response| response.part) {
                Some(v1::prove_response::Part::Progress(progress)) => on_progress(progress),
                Some(v1::prove_response::Part::Proof(proof)) => return Ok(proof),
                None => {
                    return Err(self.status_to_error(&localized_status(
                        Code::Unavailable,
                        Phrase("client-node-ended-without-proof"),
                    )));
                }
            }
        }
    }

    /// Lists the copies of some objects, as their holders report them to this node.
    pub fn list_copies(&self, request: v1::ListCopiesRequest) -> BoxFuture<'_, Result<v1::ListCopiesResponse, Error>> {
        self.call_once_without_deadline(request, COPIES_TIMEOUT)
    }
}

impl Cluster {
    /// Finds the admin node that reports itself as the leader. While most nodes answer and none leads, this waits for their
    /// election. Returns `None` if no endpoint leads after that.
    pub fn find_leader(&self) -> BoxFuture<'_, Option<(AdminNode, v1::GetStatusResponse)>> {
        Box::pin(async move {
            let nodes = self.admin_nodes();
            let deadline = Instant::now() + ELECTION_TIME_MAX.min(self.policy().read_deadline);
            loop {
                let asked = futures_util::future::join_all(nodes.iter().map(AdminNode::get_status)).await;
                let answers =
                    Vec::from_iter(nodes.iter().zip(asked).filter_map(|(node, status)| Some((node, status.ok()?))));
                let is_asked = |id: u64| answers.iter().any(|(_, status)| status.node_id == id);
                let is_led_from_elsewhere = answers.len() == nodes.len()
                    && answers.iter().all(|(_, status)| status.leader_id != 0 && !is_asked(status.leader_id));
                let may_elect = 2 * answers.len() > nodes.len() && !is_led_from_elsewhere && Instant::now() < deadline;
                let leaders = answers.into_iter().filter(|(_, status)| status.role() == v1::NodeRole::Leader);
                // A deposed leader may not know it yet: the higher term is the later one.
                match leaders.max_by_key(|(_, status)| status.term) {
                    None if may_elect => sleep(ELECTION_POLL_INTERVAL).await,
                    leader => return leader.map(|(node, status)| (node.clone(), status)),
                }
            }
        })
    }

    /// Finds the leader and asks it to transfer leadership.
    pub async fn transfer_leadership(
        &self,
        request: v1::TransferLeadershipRequest,
    ) -> Result<v1::TransferLeadershipResponse, TransferError> {
        let (leader, _) = self.find_leader().await.ok_or(TransferError::NoLeader)?;
        leader.transfer_leadership(request).await.map_err(TransferError::Call)
    }
}
