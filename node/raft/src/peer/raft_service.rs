//! `plantao.peer.v1.RaftService`: Raft's own calls. Heartbeats and votes do not wait for this node's disk, except for the first
//! message after a peer restarts.

use plantao_proto::rpc::peer::{RaftService, Reply, call};
use std::sync::{Arc, OnceLock};

use plantao_proto::peer::v1 as wire;
use plantao_proto::peer::v1::snapshot_part::Part;
use tokio::sync::Mutex;
use tokio_util::sync::CancellationToken;
use tonic::{Status, Streaming};

use super::authorizer::{CallerNode, PeerAuthorizer};
use super::streaming::{ResponseStream, respond_in_order_abridged};
use crate::consensus::{Consensus, FastFailover, InboundError};
use plantao_node_store::storage::snapshot::{self, SnapshotId, SnapshotReceiver, SnapshotStore, VerifiedSnapshot};

#[derive(Clone)]
pub struct PeerRaftService {
    authorizer: PeerAuthorizer,
    consensus: Consensus,
    snapshots: Arc<SnapshotStore>,
    /// Allows one incoming snapshot at a time, because a second sender would write into the same file.
    snapshot_receive_lock: Arc<Mutex<()>>,
    stopping: CancellationToken,
    failover: Option<FastFailover>,
}

impl PeerRaftService {
    /// `snapshots` is the directory that the state machine installs from. Calls that stay open end when `stopping` is
    /// cancelled.
    pub fn new(
        authorizer: PeerAuthorizer,
        consensus: Consensus,
        snapshots: Arc<SnapshotStore>,
        stopping: CancellationToken,
    ) -> Self {
        Self { authorizer, consensus, snapshots, snapshot_receive_lock: Arc::default(), stopping, failover: None }
    }

    /// Reports to `failover` which nodes have open streams of entries or heartbeats.
    #[must_use]
    pub fn with_failover(self, failover: FastFailover) -> Self {
        Self { failover: Some(failover), ..self }
    }

    async fn serve_append(&self, caller: CallerNode, request: wire::AppendRequest) -> Reply<wire::AppendResponse> {
        let from = self.authorizer.authorize_call(caller, request.header.as_ref())?;
        Ok(self.consensus.on_append(from, request).await?)
    }

    fn snapshot_receive_lock(&self) -> Result<tokio::sync::OwnedMutexGuard<()>, Status> {
        Arc::clone(&self.snapshot_receive_lock)
            .try_lock_owned()
            .map_err(|_| Status::aborted("another snapshot is being received; send it again later"))
    }
}

impl From<InboundError> for Status {
    fn from(error: InboundError) -> Self {
        match &error {
            InboundError::Malformed(cause) => Self::invalid_argument(format!("{error}: {cause}")),
            InboundError::Impostor { .. } => Self::permission_denied(error.to_string()),
            InboundError::SenderRefused { objection, .. } => Self::failed_precondition(format!("{error}: {objection}")),
            InboundError::Suspended(_) | InboundError::LogConflict { .. } => {
                Self::failed_precondition(error.to_string())
            }
            InboundError::Snapshot(_) => Self::data_loss(error.to_string()),
            InboundError::DiskFull => Self::resource_exhausted(error.to_string()),
            InboundError::Verifying | InboundError::Stopped => Self::unavailable(error.to_string()),
        }
    }
}

fn status_for_snapshot_error(error: snapshot::Error) -> Status {
    match error {
        snapshot::Error::Damaged { .. } | snapshot::Error::OutOfOrder { .. } | snapshot::Error::Incomplete { .. } => {
            Status::data_loss(error.to_string())
        }
        snapshot::Error::File(_) | snapshot::Error::State(_) => {
            Status::internal("the snapshot cannot be stored on this node's disk")
        }
        snapshot::Error::Cancelled => Status::unavailable(error.to_string()),
    }
}

fn parse_snapshot_id(description: &[u8]) -> Reply<SnapshotId> {
    description.try_into().map_err(|_| Status::invalid_argument("the description of the snapshot is not its id"))
}

/// Runs disk work on a blocking thread.
async fn run_disk_work<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, snapshot::Error> + Send + 'static,
) -> Reply<T> {
    let done = plantao_node_base::work::blocking(work).await;
    done.map_err(|_| Status::internal("the snapshot cannot be stored"))?.map_err(status_for_snapshot_error)
}

impl RaftService for PeerRaftService {
    type AppendsStream = ResponseStream<wire::AppendResponse>;

    async fn appends(&self, request: call::Appends) -> Reply<Self::AppendsStream> {
        let caller = CallerNode::from_request(&request)?;
        let stream_state = Arc::new((self.clone(), OnceLock::new()));
        Ok(respond_in_order_abridged(request.into_inner(), &self.stopping, move |request| {
            let stream_state = Arc::clone(&stream_state);
            async move {
                let (service, call) = &*stream_state;
                let response = service.serve_append(caller, request).await?;
                // The stream counts as open from its first valid request until it ends and drops `open`.
                call.get_or_init(|| {
                    service.failover.as_ref().map(|failover| failover.begin_append_call(caller.node()))
                });
                Ok(response)
            }
        }))
    }

    async fn vote(&self, request: call::Vote) -> Reply<wire::VoteResponse> {
        let from = self.authorizer.authorize(&request)?;
        Ok(self.consensus.on_vote(from, request.into_inner()).await?)
    }

    async fn pre_vote(&self, request: call::PreVote) -> Reply<wire::VoteResponse> {
        let from = self.authorizer.authorize(&request)?;
        Ok(self.consensus.on_pre_vote(from, request.into_inner()).await?)
    }

    async fn transfer_leader(&self, request: call::TransferLeader) -> Reply<wire::TransferLeaderResponse> {
        let from = self.authorizer.authorize(&request)?;
        Ok(self.consensus.on_transfer(from, request.into_inner()).await?)
    }

    async fn install_snapshot(&self, request: call::InstallSnapshot) -> Reply<wire::InstallSnapshotResponse> {
        let caller = CallerNode::from_request(&request)?;
        let mut parts = request.into_inner();
        let Some(wire::SnapshotPart { part: Some(Part::Header(header)) }) = parts.message().await? else {
            return Err(Status::invalid_argument("a snapshot begins with its header"));
        };
        let from = self.authorizer.authorize_call(caller, header.header.as_ref())?;
        self.consensus.check_snapshot_header(from, &header).await?;
        let id = parse_snapshot_id(&header.description)?;
        let _guard = self.snapshot_receive_lock()?;
        let snapshots = Arc::clone(&self.snapshots);
        let receiver = run_disk_work(move || snapshots.start_receiving(id)).await?;
        let received = receive_parts(receiver, &mut parts).await?;
        let snapshots = Arc::clone(&self.snapshots);
        let verified: Arc<VerifiedSnapshot> =
            run_disk_work(move || snapshots.finish_and_make_current(received)).await?;
        Ok(self.consensus.on_snapshot(from, header.vote, verified).await?)
    }

    async fn snapshot_progress(&self, request: call::SnapshotProgress) -> Reply<wire::SnapshotProgressResponse> {
        self.authorizer.authorize(&request)?;
        let request = request.into_inner();
        let id = parse_snapshot_id(&request.description)?;
        let _guard = self.snapshot_receive_lock()?;
        let snapshots = Arc::clone(&self.snapshots);
        let next_part = run_disk_work(move || Ok(snapshots.start_receiving(id)?.next_part())).await?;
        Ok(wire::SnapshotProgressResponse { next_part: u64::from(next_part) })
    }
}

/// Stores snapshot parts until the end marker. Parts received before a failure stay on disk for the next attempt.
async fn receive_parts(
    mut receiver: SnapshotReceiver,
    parts: &mut Streaming<wire::SnapshotPart>,
) -> Reply<SnapshotReceiver> {
    while let Some(wire::SnapshotPart { part }) = parts.message().await? {
        match part {
            Some(Part::Data(data)) => {
                let number =
                    u32::try_from(data.part).map_err(|_| Status::invalid_argument("no snapshot has so many parts"))?;
                receiver = run_disk_work(move || {
                    receiver.accept_part(number, &data.rows)?;
                    Ok(receiver)
                })
                .await?;
            }
            Some(Part::End(_)) if receiver.is_complete() => return Ok(receiver),
            Some(Part::End(_) | Part::Header(_)) | None => break,
        }
    }
    Err(Status::data_loss("the snapshot is not whole"))
}
