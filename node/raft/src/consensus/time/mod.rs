//! The inputs of cluster time: a clock that does not jump, and how far the nodes' clocks differ.

pub mod clock_skew;
pub mod clocks;
pub mod steady;
