//! The loss of a relay, through which units behind NAT reach each other, and its replacement.

use crate::{Lang, say};

/// Returns the advice for the time in which the relay with this number is silent.
#[must_use]
pub fn lost_relay_advice(lang: Lang, number: u64) -> String {
    format!("{}\n{}", say!(lang, "link-out-of-sight"), say!(lang, "relay-replace", number))
}
