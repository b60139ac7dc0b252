//! Nodes, links, disks and clocks fail, members change, and the cluster keeps working.

pub(crate) mod addresses;
pub(crate) mod bench;
pub(crate) mod certificates;
pub(crate) mod clocks;
pub(crate) mod damaged_log;
mod degraded;
pub(crate) mod disk_space;
pub(crate) mod doctor;
pub(crate) mod faults;
mod files;
pub(crate) mod leadership;
pub(crate) mod links;
pub(crate) mod members;
pub(crate) mod quorum;
pub(crate) mod released;
pub(crate) mod rollbacks;
pub(crate) mod server;
pub(crate) mod starting;
pub(crate) mod survivor;
pub(crate) mod upgrade;
pub(crate) mod wiped;
