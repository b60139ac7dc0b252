//! The logs and restarts of this node's process and of its web apps.

pub mod control;
mod service;
