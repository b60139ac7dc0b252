//! Commands that change the cluster: its members, its leader, its version and its failover gateway.

pub(crate) mod failover;
pub(crate) mod gateway;
pub(crate) mod leadership;
pub(crate) mod member;
pub(crate) mod quorum;
pub(crate) mod restart;
pub(crate) mod switchover;
pub(crate) mod token;
pub(crate) mod upgrade;
