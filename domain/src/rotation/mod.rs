//! Replaces the root key, the epoch and the recovery key of a running cluster (docs/decisions/security.md).
//!
//! ```text
//! Propose ─► the new key is typed  ─► Confirm: a manager ─► a wait, if the recovery key or the CA drive is lost
//!    └──────────────── Cancel ─────────────────┘              │
//!                                                           Switch ─► Rewrap … ─► the former epoch is gone ─► purge
//! ```
//! The root key itself never enters the log. Units fetch it from each other, and report that with `NoteRoot`.

mod decision;
mod restore;
pub(crate) mod rows;
mod switch;

pub(crate) use decision::end_rotation_by;

pub use decision::{Cancel, Confirm, NotePaper, NoteRoot, Propose};
pub use restore::restore;
pub use rows::{Cause, RotationRow, Stage};
pub use switch::{REWRAP_KEYS_MAX, Rewrap, Switch, keys_to_rewrap};
