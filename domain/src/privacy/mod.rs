//! Retention, legal holds, and the erasure of patients (docs/decisions/security.md).
//!
//! ```text
//! Request: the officer ─► Confirm: a manager ─► seven days ─► NoteDrained: every unit ─► Erase ─► Sweep … ─► purge
//!    └── Cancel, a hold, a change of the patient, a reset of either login ──────────────┘  keys     rows
//! ```
//! The end of a retention period deletes nothing by itself. The erasure list (`list`) makes restores repeat each erasure.

mod declare;
mod erase;
mod holds;
mod left_behind;
mod list;
mod request;
mod restore;
mod retention;
mod rights;
mod sweep;
mod tokens;
mod wait;

use crate::erasures as rows;

pub(crate) use holds::end_liftings_by;
pub(crate) use request::{end_cancellations_by, end_erasures_by, interrupt};
pub(crate) use rights::scope;

pub use declare::{DeclareDestroyed, DeclareStolen};
pub use erase::{Erase, Release, Sweep};
pub use holds::{LiftHold, SetHold, first_lifter};
pub use left_behind::{FORMER_COMPUTER, note_last_update, note_oldest_keys, note_source, replace_computer};
pub use list::{ErasureListEntry, LISTED_MAX, LoadList, SignList, holders, is_changed_since};
pub use request::{Cancel, Confirm, PATIENTS_MAX, Request, WAIT_DAYS};
pub use restore::{cancel_undecided_erasures, carry_over, erase_listed, hide};
pub use retention::{Retention, SetRetention, expired, retention};
pub use rows::{Basis, ErasureRow, ErasureTarget, HoldRow, Interruption, KeyHolder, Stage};
pub use tokens::{
    NoteErasureTokens, NoteForeignTokens, erased_tokens, foreign_erasure_keys, is_erased_person, with_erasure_token,
};
pub use wait::{CountMinutes, DRAINED_REPORT_TTL_MS, NoteDrained, is_waiting, undrained_units};
