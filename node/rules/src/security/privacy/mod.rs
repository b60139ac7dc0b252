//! Retention, legal holds, and the erasure of patients (docs/decisions/security.md).
//!
//! ```text
//! Request: the officer ─► Confirm: a manager ─► seven days ─► NoteDrained: every unit ─► Erase ─► Sweep … ─► purge
//!    └── Cancel, a hold, a change of the patient, a reset of either login ──────────────┘  keys     rows
//! ```
//! The end of a retention period deletes nothing by itself. The erasure list (`list`) makes restores repeat each erasure.

mod declare;
mod erase;
mod former_holders;
mod holds;
mod list;
mod request;
mod restore;
pub mod retention;
mod rights;
pub mod sweep;
mod tokens;
mod wait;

use crate::clinic::erasure_rows as rows;

pub(crate) use holds::drop_lift_approvals_by;
pub(crate) use request::{cancel_erasures_by, cancel_outdated_erasures, drop_cancel_approvals_by};
pub(crate) use rights::scope;

pub use declare::{DeclareDestroyed, DeclareStolen};
pub use erase::{Erase, ReleasePatient, Sweep};
pub use former_holders::{
    FORMER_SERVER_SUFFIX, record_last_copy_update, record_oldest_keys_time, record_replaced_server,
    record_restore_source,
};
pub use holds::{LiftHold, SetHold, first_lift_approver};
pub use list::{
    ErasureListEntry, LIST_ENTRIES_MAX, LoadErasureList, SignErasureList, is_changed_since_restore,
    resolve_list_entries,
};
pub use request::{CancelErasure, ConfirmErasure, PATIENTS_MAX, RequestErasure, WAIT_DAYS};
pub use restore::{cancel_undecided_erasures, carry_over_privacy_rows, erase_listed_patients, hide_listed_patients};
pub use retention::{RetentionPeriod, SetRetention, expired_retentions, retention_period};
pub use rows::{CancellationCause, ErasureProgress, ErasureReason, ErasureRow, ErasureTarget, HoldRow, KeyHolder};
pub use tokens::{
    NoteErasureTokens, NoteForeignTokens, foreign_erasure_keys, matches_erased_patient, patients_with_erasure_token,
    tokens_of_erased_patients,
};
pub use wait::{
    CountMinutes, DRAINED_REPORT_TTL_MS, NoteDrained, has_unexpired_waiting_period, units_lacking_outbox_report,
};
