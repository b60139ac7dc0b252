//! The gateway, through which staff and client programs reach another unit, and the browsers that it admits
//! (`docs/decisions/replication.md`).
//!
//! The rules only maintain the rows. The running nodes decide each admission, because only they know whether a unit is out of
//! service.

mod commands;
pub mod devices;
mod restore;
pub mod rows;

pub use commands::{JudgeBrowsers, NoteBrowser, NoteGatewayUse, RenewGateway};
pub use restore::carry_over_gateway_rows;
pub use rows::{Browser, BrowserStatus, GatewayConfig, GatewayPorts};
