//! The peer plane: the services that nodes call on each other. Each service authorizes the call, converts it,
//! and hands it to `consensus`. The services decide nothing.

pub mod forward_service;
mod gate;
mod in_turn;
pub mod raft_service;
mod stand_in;
mod succession_service;

pub use forward_service::PeerForwardService;
pub use gate::{Caller, PeerAuthorizer};
pub use raft_service::PeerRaftService;
pub use stand_in::StandIn;
pub use succession_service::PeerSuccessionService;
