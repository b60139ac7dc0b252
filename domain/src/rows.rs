//! Every row of every area, for those who read the state: first byte of its key, key, value, getters and pages over a
//! [`View`](crate::View). The table of each area is in its `rows`; `docs/formats.md` has all of them.
//!
//! Keys hold big-endian numbers, times that sort ([`ClusterTime::to_key`](crate::ClusterTime::to_key)) and opaque ids:
//! nothing that names a person. Prefixes below 0x10 and above 0xEF belong to the storage below.
//! ```text
//! 10 to 1b  members, keys, lead, level      40 to 45  agenda                60, 61    answers
//! 1c, 1d    archive                         1e, 1f    certificates          90 to 94  notices; a0 to a3  people
//! 20 to 26  directory                       50 to 52  records               70 to 74  audit
//! 30 to 33  patients                        58 to 5c  consents              80 to 8f, b0, b1  images; 81, 82: members
//! c0 to c4  imports                         d0 to d4  provisional work        e0 to ef  privacy, rotation, purge
//! b8 to be  computers                       b2        archive                 a8 to ae  oversight; af: members
//! ```
//! What has versions has a head row (structure, current version) and one row per version (content, author, reason) that
//! is never written again.

use crate::row::prefix_of;

pub use crate::agenda::rows::*;
pub use crate::answers::*;
pub use crate::archive::rows::*;
pub use crate::audit::rows::*;
pub use crate::certificates::rows::*;
pub use crate::consents::rows::*;
pub use crate::directory::rows::*;
pub use crate::erasures::{
    CHART_YEARS_MIN, Drained, ListSignature, PrivacyHead, destroyed_at, drained, erased_keys, erasure, erasures, hold,
    holds, is_hidden, open_erasures, privacy_head, undecided_erasure_of,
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
pub use crate::rotation::rows::{is_paper_check_due, paper_checked_at, root_held, rotation};
pub use crate::row::{KeyRange, PAGE_ROWS_MAX, successor};

/// First bytes of keys.
pub mod prefix {
    pub use crate::agenda::rows::prefix::*;
    pub use crate::answers::prefix::*;
    pub use crate::archive::rows::prefix::*;
    pub use crate::audit::rows::prefix::*;
    pub use crate::certificates::rows::prefix::*;
    pub use crate::computers::rows::prefix::*;
    pub use crate::consents::rows::prefix::*;
    pub use crate::directory::rows::prefix::*;
    pub use crate::erasures::prefix::*;
    pub use crate::images::rows::prefix::*;
    pub use crate::imports::rows::prefix::*;
    pub use crate::keys::rows::prefix::*;
    pub use crate::lead::rows::prefix::*;
    pub use crate::level::prefix::*;
    pub use crate::members::abroad::prefix::*;
    pub use crate::members::rows::prefix::*;
    pub use crate::notices::rows::prefix::*;
    pub use crate::oversight::prefix::*;
    pub use crate::patients::rows::prefix::*;
    pub use crate::people::rows::prefix::*;
    pub use crate::provisional::rows::prefix::*;
    pub use crate::purge::prefix::*;
    pub use crate::records::rows::prefix::*;
    pub use crate::rotation::rows::prefix::*;
    pub use crate::waits::prefix::*;
}

/// Whether a row of this key is only ever put where there is none, in one command as in a group of them, so that a store
/// need not look what was there. It may be deleted.
pub fn is_put_once(key: &[u8]) -> bool {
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
