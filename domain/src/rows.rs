//! Re-exports the rows of every area for readers of the state: key prefixes, keys, values, and getters and paging over a
//! [`View`](crate::View). [`ROW_KINDS`] lists the kinds of rows, and `docs/formats.md` describes their bytes.
//!
//! Keys hold big-endian numbers, times that sort ([`ClusterTime::to_key`](crate::ClusterTime::to_key)) and opaque ids:
//! nothing that names a person. Prefixes below 0x10 and above 0xEF belong to the storage below.
//!
//! A versioned object has a head row (structure, current version) and one immutable row per version (content, author, reason).

mod kinds;

use crate::row::prefix_of;

pub use crate::agenda::rows::*;
pub use crate::answers::*;
pub use crate::archive::rows::*;
pub use crate::audit::rows::*;
pub use crate::certificates::rows::*;
pub use crate::consents::rows::*;
pub use crate::directory::rows::*;
pub use crate::erasures::{
    CHART_YEARS_MIN, ListSignature, OutboxDrained, PrivacyHead, destroyed_at, drained, erased_keys, erasure, erasures,
    hold, holds, is_hidden, open_erasures, privacy_head, stolen_at, undecided_erasure_of,
};
pub use crate::images::rows::*;
pub use crate::imports::rows::*;
pub use crate::keys::rows::*;
pub use crate::lead::rows::*;
pub use crate::level::{level_key, level_row as level};
pub use crate::members::rows::*;
pub use crate::notices::rows::*;
pub use crate::patients::rows::*;
pub use crate::people::rows::*;
pub use crate::provisional::rows::*;
pub use crate::records::rows::*;
pub use crate::rotation::rows::{
    first_unexposed_epoch, is_paper_check_due, paper_checked_at, paper_made_at, root_held, rotation,
};
pub use crate::row::{KeyRange, PAGE_ROWS_MAX, successor};
pub use kinds::{OnErasure, ROW_KINDS, Reencoded, RowKind, prefix};

/// Whether a row with this key is never overwritten, within one command or a group of them, so that a store need not read the
/// previous value. Such a row may still be deleted.
pub fn is_never_overwritten(key: &[u8]) -> bool {
    matches!(
        prefix_of(key),
        prefix::PATIENT_VERSION
            | prefix::APPOINTMENT_VERSION
            | prefix::RECORD_VERSION
            | prefix::RECORD_BY_PATIENT
            | prefix::CONSENT_VERSION
            | prefix::CONSENT_BY_PATIENT
            | prefix::CONSENT_UNDONE
            | prefix::OUTCOME_EXPIRY
            | prefix::AUDIT
            | prefix::AUDIT_BY_PATIENT
            | prefix::AUDIT_BY_DAY
    )
}
