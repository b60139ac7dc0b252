//! What the checks and the measurements of `chaos` share: common options and figures, seeds, network namespaces, disks, and the
//! checks after a run.

pub mod aftermath;
pub mod clocks;
pub mod desk;
pub mod disks;
pub mod ground;
pub mod operator;
pub mod seed;
pub mod wires;
