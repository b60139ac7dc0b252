//! The public port of a node whose disk is full, hangs or refuses writes. Such a node can neither store a write nor audit a read,
//! so it forwards requests to another node, as a starting node does.

use super::super::listeners::{Handler, refuse};
use super::PUBLIC_PREFIX;
use super::outbound::{ForwardTarget, RequestForwarder, track_forward_target};
use plantao_node_raft::consensus::{Consensus, DiskFault, LocalIdentity};
use plantao_node_raft::transport::PeerChannels;
use plantao_proto::refusal::refusal_status;
use plantao_text::{code, text};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::sleep;
use tonic::Code;

const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// The web app calls this method to learn why it cannot work, so a node with a bad disk still serves it.
const GET_CONDITION: &str = "/plantao.public.v1.ConditionService/GetCondition";

/// While this node's disk is faulty, publishes in `target` another node that can serve requests.
pub(crate) async fn find_target_while_disk_is_bad(
    consensus: Consensus,
    local_identity: LocalIdentity,
    channels: PeerChannels,
    target: watch::Sender<ForwardTarget>,
) {
    let is_disk_bad = || consensus.disk_fault(local_identity.node).is_some();
    loop {
        target.send_replace(None);
        while !is_disk_bad() {
            sleep(POLL_INTERVAL).await;
        }
        let disk_recovered = async {
            while is_disk_bad() {
                sleep(POLL_INTERVAL).await;
            }
        };
        tokio::select! {
            () = track_forward_target(consensus.clone(), local_identity, channels.clone(), target.clone()) => {}
            () = disk_recovered => {}
        }
    }
}

/// Serves requests with `local` while the disk works, and forwards them to another node while the disk is faulty.
pub(crate) fn forward_while_disk_is_bad(local: Handler, consensus: Consensus, forwarder: RequestForwarder) -> Handler {
    Arc::new(move |request| {
        let path = request.uri().path();
        let fault = consensus.disk_fault(consensus.node()).filter(|_| path.starts_with(PUBLIC_PREFIX));
        match fault {
            Some(_) if forwarder.has_target() => Box::pin(forwarder.clone().forward(request)),
            // On a full disk, the rest of the reserve still has room for the read audit.
            None | Some(DiskFault::Full) => local(request),
            Some(_) if path == GET_CONDITION => local(request),
            Some(fault) => {
                let why = text!("server-refusal-bad-disk", fault = fault.describe());
                refuse(refusal_status(Code::Unavailable, text!("server-refusal-no-other-node", why), code::DISK_HANGS))
            }
        }
    })
}
