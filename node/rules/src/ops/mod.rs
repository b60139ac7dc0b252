//! Rules that operate the cluster: members, leadership, keys, certificates, backups, the gateway and e-mail notices.
//! They read no patient data.

pub mod backup;
pub mod certificates;
pub mod gateway;
pub(crate) mod keys;
pub mod leadership;
pub mod lock;
pub mod members;
pub mod notices;
pub mod purge;
pub mod todo;
pub mod upgrade;
