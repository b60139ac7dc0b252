//! Lets an operator or systemd restart the node and the web app, and an operator read their logs (docs/decisions/application.md).

pub mod boot;
pub mod program;
pub mod recent_log;
pub mod watchdog;
