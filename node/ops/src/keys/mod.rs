//! A unit's part of a key rotation (docs/decisions/security.md). The rules are in `rules::security::rotation`.
//!
//! ```text
//! slots    the root key in use, and the next one
//! rotation fetches and reports the next root key; switches, wraps keys anew, and signs the erasure list
//! ```
//!
//! A unit encrypts with the former keys until it has applied the switch.

mod convert;
mod rotation;
pub mod service;
mod slots;

pub use rotation::{FetchRootKey, KeyRotationDriver};
pub(crate) use rotation::{WantedRootKeys, has_missed_rotation, has_root_key_source, may_fetch_root_key};
pub use slots::RootKeySlots;
