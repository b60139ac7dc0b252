//! The loss of a hub, through which units behind NAT reach each other, and its replacement.

use crate::{Lang, say};

/// What to do while the hub with this number is silent.
#[must_use]
pub fn lost(lang: Lang, number: u64) -> String {
    format!("{}\n{}", say!(lang, "link-out-of-sight"), say!(lang, "relay-replace", number))
}
