//! The HTTP server: its options, its listeners, and the checks that every request passes.

pub(crate) mod listener;
pub(crate) mod middleware;
pub(crate) mod networks;
pub(crate) mod options;
