//! The ids of the items of `plantao todo` that several programs name.

/// The id of the step about the CA drive, which `plantao keys rotate` ticks off.
pub const CA_DRIVE: &str = "stick";
/// The item that `plantao runbook` ends.
pub const RUNBOOKS: &str = "runbooks";
/// The item that `plantao upgrade finalize` shows before it asks.
pub const ROUTER_USERS: &str = "router-users";

/// The id of the step that `plantao computer renew` ticks off.
#[must_use]
pub fn renewal_id(computer: &str) -> String {
    format!("renewed-{computer:.56}")
}
