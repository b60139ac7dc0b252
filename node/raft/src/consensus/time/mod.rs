//! Cluster time: the clock with which the leader stamps entries, and how far the nodes' clocks differ.

pub mod clock_skew;
pub mod clocks;
pub(super) mod cluster_time;
pub mod steady;
