//! Admits calls to the peer plane. The caller must be a numbered node of this cluster and incarnation, must use its own
//! number, and must not have been removed. The services check the request itself afterwards.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};

use plantao_proto::peer::v1::PeerHeader;
use plantao_proto::rpc::PeerRequest;
use tonic::{Request, Status};

use crate::consensus::{CallerConnection, Consensus, HeaderError, LocalIdentity, incarnations};
use crate::transport::peer_identity;
use plantao_node_store::storage::state::StateStore;

/// Limit on remembered node ids, far above the size of any cluster.
const REMEMBERED_NODES_MAX: usize = 1024;

/// Checks the caller of each request on the peer plane. Cheap to clone.
#[derive(Clone)]
pub struct PeerAuthorizer {
    identity: LocalIdentity,
    consensus: Consensus,
    /// Ids of nodes that were members when they called. Ids are never reused, so a node that is listed here but is no longer a
    /// member was removed. An unknown id may be a new member that this node has not learned of yet, and refusing it could keep
    /// this node from ever catching up.
    seen_members: Arc<Mutex<BTreeSet<u64>>>,
    /// Nodes of an older incarnation whose calls have been logged, so that each node is logged only once.
    logged_old_nodes: Arc<Mutex<BTreeSet<u64>>>,
    /// The replicated state, which still lists removed nodes after a restart.
    rows: Option<Arc<dyn StateStore>>,
}

impl PeerAuthorizer {
    pub fn new(identity: LocalIdentity, consensus: Consensus) -> Self {
        Self { identity, consensus, seen_members: Arc::default(), logged_old_nodes: Arc::default(), rows: None }
    }

    /// Also refuses nodes that these rows list as removed, even if this node never saw them as members.
    pub fn with_removed_nodes_from(self, rows: Arc<dyn StateStore>) -> Self {
        Self { rows: Some(rows), ..self }
    }

    fn is_node_removed(&self, from: u64) -> bool {
        self.rows.as_ref().is_some_and(|rows| self.consensus.state_machine().is_node_removed(&**rows, from))
    }

    /// Admits a call, and returns the caller's node id. `header` must be the header of the caller's request.
    ///
    /// # Errors
    /// `INVALID_ARGUMENT`, `FAILED_PRECONDITION` or `PERMISSION_DENIED`, with what, why and what to do.
    // A status is large, and tonic's handlers return it by value everywhere.
    #[allow(clippy::result_large_err)]
    pub fn authorize_call(&self, caller: CallerNode, header: Option<&PeerHeader>) -> Result<u64, Status> {
        let from = self
            .identity
            .check_header(header, Some(caller.node()))
            .map_err(|error| self.refuse_header(caller, error))?;
        let member = self.consensus.member(from).is_some();
        let mut seen_members = self.seen_members.lock().unwrap_or_else(PoisonError::into_inner);
        if member {
            if seen_members.len() < REMEMBERED_NODES_MAX {
                seen_members.insert(from);
            }
        } else if seen_members.contains(&from) || self.is_node_removed(from) {
            return Err(Status::permission_denied(format!(
                "node {from} was removed from the cluster; stop it, and let it join again as a new node"
            )));
        }
        Ok(from)
    }

    /// Like [`Self::authorize_call`], for a call with one request.
    pub fn authorize(&self, request: &Request<impl PeerRequest>) -> Result<u64, Status> {
        self.authorize_call(CallerNode::from_request(request)?, request.get_ref().header())
    }

    /// Builds the refusal. A caller of another incarnation is sent this node's incarnation, and a newer incarnation is recorded.
    fn refuse_header(&self, caller: CallerNode, error: HeaderError) -> Status {
        let mut status = header_refusal(error);
        if let HeaderError::Incarnation { theirs, ours } = error {
            incarnations::attach_incarnation(&mut status, ours);
            if theirs > ours {
                self.consensus.incarnations().record_incarnation(theirs);
            } else {
                let mut logged_old_nodes = self.logged_old_nodes.lock().unwrap_or_else(PoisonError::into_inner);
                if logged_old_nodes.len() < REMEMBERED_NODES_MAX && logged_old_nodes.insert(caller.node()) {
                    tracing::warn!(
                        node = caller.node(),
                        incarnation = theirs,
                        code = "PLT-3201",
                        "a node of an older incarnation calls, and is refused: its directory is to be set aside"
                    );
                }
            }
        }
        status
    }
}

/// The node id in the caller's certificate.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CallerNode(u64);

impl CallerNode {
    pub fn node(self) -> u64 {
        self.0
    }

    /// Reads the caller's node id from a request that came through the acceptor.
    ///
    /// # Errors
    /// `UNAUTHENTICATED` without an identity, `PERMISSION_DENIED` for a certificate without a number.
    #[allow(clippy::result_large_err)]
    pub fn from_request<T>(request: &Request<T>) -> Result<Self, Status> {
        let identity = &peer_identity(request)?.identity;
        identity.node_id().map(Self).ok_or_else(|| {
            Status::permission_denied(
                "the certificate has no node number: a joining node may call the join service only; use the \
                 certificate that it issues",
            )
        })
    }
}

impl CallerNode {
    /// The connection that a request came over.
    ///
    /// # Errors
    /// `UNAUTHENTICATED` without an identity.
    #[allow(clippy::result_large_err)]
    pub fn connection<T>(request: &Request<T>) -> Result<CallerConnection, Status> {
        let peer = peer_identity(request)?;
        Ok(CallerConnection {
            from: peer.remote_addr.ip().to_string(),
            is_open: Arc::new(peer.connection_liveness_check()),
        })
    }
}

fn header_refusal(error: HeaderError) -> Status {
    let help = match error {
        HeaderError::Missing => "use a node of this version",
        HeaderError::Cluster => "check the peer addresses of both nodes",
        HeaderError::Incarnation { .. } => {
            "the cluster was recovered without the outdated node (PLT-3201); set its data directory aside and let it join \
             as a new node"
        }
        HeaderError::WrongReceiver { .. } => "check the peer address that the membership has for it",
        HeaderError::WrongSender { .. } => "check which certificate the calling node was given",
    };
    let text = format!("{error}; {help}");
    match error {
        HeaderError::Missing => Status::invalid_argument(text),
        HeaderError::WrongSender { .. } => Status::permission_denied(text),
        HeaderError::Cluster | HeaderError::Incarnation { .. } | HeaderError::WrongReceiver { .. } => {
            Status::failed_precondition(text)
        }
    }
}
