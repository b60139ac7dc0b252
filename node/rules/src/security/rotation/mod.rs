//! Replaces the root key, the epoch and the recovery key of a running cluster (docs/decisions/security.md).
//!
//! ```text
//! Propose ─► the new key is typed  ─► Confirm: a manager ─► a wait, if the recovery key or the CA drive is lost
//!    └──────────────── Cancel ─────────────────┘              │
//!                                                           Switch ─► Rewrap … ─► the former epoch is gone ─► purge
//! ```
//! The root key itself never enters the log. Units fetch it from each other, and report that with `NoteRoot`.
//!
//! Backup accounts and the gateway's secrets stay valid only if every rotation since their creation states that the
//! keys were not exposed, so none is ever revived. A restore that finds no such statement assumes an exposure.

mod decision;
mod restore;
pub(crate) mod rows;
mod switch;

pub(crate) use decision::revoke_rotation_steps_by;

pub use decision::{CancelRotation, ConfirmRotation, NoteRecoveryKeyCheck, NoteRoot, ProposeRotation};
pub use restore::adjust_restored_rotation_rows;
pub use rows::{RotationCause, RotationRow, RotationStage};
pub use switch::{REWRAP_KEYS_MAX, RewrapKeys, SwitchKeys, keys_to_rewrap};
