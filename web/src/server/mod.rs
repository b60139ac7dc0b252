//! The HTTP server: its options, its listeners, its cookies, its unlocked sessions, and the checks that every request passes.

pub(crate) mod cookies;
pub(crate) mod listener;
pub(crate) mod middleware;
pub(crate) mod networks;
pub(crate) mod options;
pub(crate) mod unlocked;

/// `door.js` never sends a request at or below this path through the gateway.
pub(crate) const UNLOCK_CODE_PATH: &str = "/cartao";
