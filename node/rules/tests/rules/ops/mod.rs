//! Tests of the rules that operate the cluster.

pub(crate) mod backup;
pub(crate) mod certificates;
mod cluster;
pub(crate) mod devices;
pub(crate) mod gateway;
pub(crate) mod layout;
pub(crate) mod leadership;
pub(crate) mod lock;
pub(crate) mod notices;
pub(crate) mod recovery;
pub(crate) mod todo;
pub(crate) mod upgrade;
