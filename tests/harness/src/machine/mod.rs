//! The computer of a node: its clock, its disks, and the resources that a process uses.

pub mod clocks;
pub mod disks;
pub mod usage;
