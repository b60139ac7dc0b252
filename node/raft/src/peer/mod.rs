//! The peer plane: the services that nodes call on each other. Each service authorizes the call, converts it,
//! and hands it to `consensus`. The services decide nothing.

mod authorizer;
mod failover_service;
pub mod forward_service;
mod hello;
pub mod raft_service;
mod streaming;
mod temporary_relay;

pub use authorizer::{CallerNode, PeerAuthorizer};
pub use failover_service::PeerFailoverService;
pub use forward_service::PeerForwardService;
pub use raft_service::PeerRaftService;
pub use temporary_relay::TemporaryRelay;
