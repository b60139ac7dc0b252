//! Raises the cluster's format level after an upgrade.

mod convert;
pub mod level;
pub mod service;
