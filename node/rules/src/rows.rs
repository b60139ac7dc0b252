//! Re-exports the rows of every area for readers of the state: key prefixes, keys, values, and getters and paging over a
//! [`View`](crate::View). [`ROW_KINDS`] lists the kinds of rows, and `docs/formats.md` describes their bytes.
//!
//! Keys hold big-endian numbers, times that sort ([`ClusterTime::to_key`](crate::ClusterTime::to_key)) and opaque ids:
//! nothing that names a person. Prefixes below 0x10 and above 0xEF belong to the storage below.
//!
//! A versioned object has a head row (structure, current version) and one immutable row per version (content, author, reason).

mod kinds;
mod schema;

pub use crate::clinic::agenda::rows::*;
pub use crate::clinic::audit::rows::*;
pub use crate::clinic::consents::rows::*;
pub use crate::clinic::directory::rows::*;
pub use crate::clinic::erasure_rows::{
    CHART_YEARS_MIN, ListSignature, OutboxDrained, PrivacyHead, declared_destroyed_at, declared_stolen_at, erasure,
    erasure_list, erasures, is_patient_hidden, legal_hold, legal_holds, open_erasures, outbox_drained_report,
    privacy_head, undecided_erasure_of,
};
pub use crate::clinic::images::rows::*;
pub use crate::clinic::imports::held::{
    HeldItemCategory, HeldItemKey, HeldItemRow, HeldReason, HeldRecord, UndecidedItem, held_item,
    held_items_of_patient, undecided_held_items,
};
pub use crate::clinic::imports::rows::*;
pub use crate::clinic::imports::source_state::{
    ImportOmissionCounts, NON_CLINICAL_TITLES_MAX, SOURCES_MAX, SourceNotes, SourceState, TITLE_BYTES_MAX,
    source_state, source_states,
};
pub use crate::clinic::imports::sources::{RegularSource, StoredSource, regular_sources};
pub use crate::clinic::patients::rows::*;
pub use crate::clinic::people::rows::*;
pub use crate::clinic::provisional::rows::*;
pub use crate::clinic::records::rows::*;
pub use crate::engine::stored_outcomes::*;
pub use crate::model::level::{level_key, level_row as level};
pub use crate::model::row::{KeyRange, PAGE_ROWS_MAX, next_key};
pub use crate::ops::backup::rows::*;
pub use crate::ops::certificates::rows::*;
pub use crate::ops::keys::rows::*;
pub use crate::ops::leadership::rows::*;
pub use crate::ops::members::rows::*;
pub use crate::ops::notices::rows::*;
pub use crate::security::rotation::rows::{
    first_unexposed_epoch, is_recovery_key_check_due, newest_root_key_of, recovery_key_checked_at,
    recovery_key_made_at, rotation,
};
pub use kinds::{OnErasure, ROW_KINDS, ReencodedValue, RowKind, prefix};
pub use schema::{SCHEMA, is_never_overwritten};
