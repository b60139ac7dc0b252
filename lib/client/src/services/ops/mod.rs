//! The calls that operate the cluster. Most go to one node's admin plane, without retries.

pub(super) mod archive;
mod certificates;
mod gateway;
pub(super) mod health;
mod keys;
mod leadership;
mod lock;
mod maintenance;
mod members;
mod notices;
mod outbox;
mod quorum;
mod single_attempt;
pub(super) mod status;
mod upgrade;
