//! What the node and the page need so that an operator can attend to them from afar (docs/decisions/application.md).

pub mod program;
pub mod recent_log;
