//! What the checks and the measurements of `chaos` share: common options and figures, seeds, network namespaces, disks, and the
//! checks after a run.

pub mod booking_client;
pub mod clocks;
pub mod command;
pub mod disks;
pub mod final_checks;
pub mod operator;
pub mod seed;
pub mod virtual_network;
