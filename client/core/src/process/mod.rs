//! Lets an operator restart the node and the web app, and read their logs, remotely (docs/decisions/application.md).

pub mod program;
pub mod recent_log;
