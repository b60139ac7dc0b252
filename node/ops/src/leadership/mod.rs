//! The node's part in leadership: it records changes of leader, and carries out or refuses operators' requests to move
//! it. Raft (`consensus`) alone elects the leader, and `rules::ops::leadership` defines what the rows store.

mod convert;
mod election;
mod error;
mod handover;
mod history;
mod policy;
mod policy_driver;
pub mod service;

pub use election::{ElectionOutcome, force_election};
pub use error::Error;
pub use handover::{Handover, HandoverOutcome, hand_over};
pub use history::{ForcedElectionAuthor, record_leader_changes};
pub use policy::change_policy;
pub use policy_driver::LeadershipPolicyDriver;
