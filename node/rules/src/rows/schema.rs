//! Describes the clinic's rows to the store, which knows no kind of row by itself.

use super::kinds::prefix;
use crate::base::view::View;
use crate::clinic::agenda::rows::{cacheable_prefix_length, owner_key};
use crate::clinic::audit::rows::{AuditPosition, audit_head, audit_row_key, newest_audit_entries};
use crate::model::level::{level, level_key};
use crate::model::row::{PAGE_ROWS_MAX, ViewResult, prefix_of};
use plantao_node_types::schema::RowSchema;

/// A start checks this many pages at the end of the audit trail. Open agendas and watching programs resume from there.
const RECENT_PAGES: usize = 10;

/// Every store of a clinic's rows is opened with this schema.
pub const SCHEMA: &RowSchema = &RowSchema {
    is_never_overwritten,
    owner_key,
    window_prefix_len: cacheable_prefix_length,
    history_kinds: &[prefix::APPOINTMENT_VERSION, prefix::RECORD_VERSION, prefix::AUDIT, prefix::AUDIT_BY_PATIENT],
    audit_trail_kind: prefix::AUDIT,
    gapless_audit_start: gapless_audit_start_key,
    level_key,
    level,
};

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

/// Returns the key from which the audit trail's sequence numbers are found to run up to its head without a gap.
fn gapless_audit_start_key(view: &dyn View) -> ViewResult<Vec<u8>> {
    let head = audit_head(view)?;
    let mut oldest = AuditPosition { index: head.index + 1, ordinal: 0 };
    let mut wanted = head.sequence;
    for _ in 0..RECENT_PAGES {
        for (position, entry) in newest_audit_entries(view, Some(oldest), PAGE_ROWS_MAX)? {
            if entry.sequence != wanted {
                return Ok(audit_row_key(oldest));
            }
            (oldest, wanted) = (position, wanted.saturating_sub(1));
        }
    }
    Ok(audit_row_key(oldest))
}
