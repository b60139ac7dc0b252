//! Limits the memory that the unfinished requests of each port may hold. The limits total less than 200 MiB.

use http::Request;
use plantao_node_base::memory;
use plantao_node_raft::transport::{BudgetLimits, PeerIdentity, Plane, RequestMemoryBudget};
use tonic::Status;
use tonic::body::Body;

const PUBLIC_SERVICES: &str = "/plantao.public.v1.";
/// The services that replication depends on. They have their own budget, so that images never crowd them out.
const CONSENSUS_SERVICES: [&str; 3] =
    ["/plantao.peer.v1.RaftService/", "/plantao.peer.v1.ForwardService/", "/plantao.peer.v1.SuccessionService/"];

/// Streams between nodes that stay open for as long as their connection.
const LONG_LIVED_STREAMS: [&str; 4] = [
    "/plantao.peer.v1.RaftService/Appends",
    "/plantao.peer.v1.ForwardService/Hellos",
    "/plantao.peer.v1.ForwardService/Proposals",
    "/plantao.peer.v1.ForwardService/ReadIndexes",
];

/// The memory budgets of all ports. Clones share their charges.
#[derive(Clone)]
pub(super) struct MemoryBudgets {
    public: RequestMemoryBudget,
    admin: RequestMemoryBudget,
    consensus: RequestMemoryBudget,
    /// The budget for chunks and all other traffic between nodes.
    bulk: RequestMemoryBudget,
}

impl MemoryBudgets {
    pub(super) fn new() -> Self {
        let budget = |identity_mib: u64, total_mib: u64| {
            let [identity_bytes, total_bytes] = [identity_mib, total_mib].map(|mib| (mib << 20) as usize);
            RequestMemoryBudget::new(BudgetLimits { identity_bytes, total_bytes })
        };
        // Only the public budget scales with memory. The other ports need their room for the largest message of an operator or a
        // node.
        let public = budget(memory::scale_to_memory_limit(64), memory::scale_to_memory_limit(96));
        Self { public, admin: budget(6, 12), consensus: budget(16, 32), bulk: budget(32, 56) }
    }

    /// Wraps the request's body, so that its memory is charged to the caller.
    #[allow(clippy::result_large_err)]
    pub(super) fn meter_request(&self, plane: Plane, request: Request<Body>) -> Result<Request<Body>, Status> {
        let (head, body) = request.into_parts();
        let is_under = |services: &str| head.uri.path().starts_with(services);
        let budget = match plane {
            Plane::Public => &self.public,
            Plane::Admin => &self.admin,
            // Another node has forwarded a client's request.
            Plane::Peer if is_under(PUBLIC_SERVICES) => &self.public,
            Plane::Peer if CONSENSUS_SERVICES.into_iter().any(is_under) => &self.consensus,
            Plane::Peer => &self.bulk,
        };
        let caller = head.extensions.get::<PeerIdentity>().map(|peer| peer.actor_id).unwrap_or_default();
        let is_long_lived = LONG_LIVED_STREAMS.contains(&head.uri.path());
        let body = if is_long_lived {
            budget.charge_long_lived_stream(caller, body)
        } else {
            budget.charge_request(caller, body)
        }?;
        Ok(Request::from_parts(head, body))
    }
}
