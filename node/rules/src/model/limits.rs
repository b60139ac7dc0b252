//! Limits and character sets that several modules share, with the checks that enforce them. Nothing here reads a row.

use crate::base::time::ClusterTime;
use crate::model::outcome::{Field, Rejection};
use crate::model::values::{Sealed, Tag};

pub use plantao_node_types::limits::MEMBERS_MAX;

/// Limits encrypted content so that it fits into one log entry together with the rest of its command.
pub const CONTENT_BYTES_MAX: usize = 60 * 1024;
/// Limits a plaintext reason. Such a reason is for operators, and must not contain a person's name.
pub const REASON_BYTES_MAX: usize = 200;

const NAME_BYTES_MAX: usize = 32;
const KIND_BYTES_MAX: usize = 64;

/// The placeholder for an absent search token. It is never looked up, and never checked for uniqueness.
pub const NO_TOKEN: Tag = Tag([0; 32]);

pub(crate) fn require(condition: bool, field: Field) -> Result<(), Rejection> {
    if condition { Ok(()) } else { Err(Rejection::Invalid { field }) }
}

pub(crate) fn reject_if(condition: bool, rejection: Rejection) -> Result<(), Rejection> {
    if condition { Err(rejection) } else { Ok(()) }
}

/// Whether `text` consists of 1 to 32 lowercase letters, digits and hyphens.
pub(crate) fn is_valid_name(text: &str) -> bool {
    (1..=NAME_BYTES_MAX).contains(&text.len())
        && text.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-')
}

/// Whether `text` consists of 1 to 64 letters and digits.
pub(crate) fn is_valid_kind(text: &str) -> bool {
    (1..=KIND_BYTES_MAX).contains(&text.len()) && text.bytes().all(|b| b.is_ascii_alphanumeric())
}

/// Rejects encrypted content that is too long.
pub(crate) fn check_content_sizes(contents: &[&Sealed]) -> Result<(), Rejection> {
    require(contents.iter().all(|content| content.as_bytes().len() <= CONTENT_BYTES_MAX), Field::Content)
}

/// Rejects the command if any of its ids is nil. The ids have different types, so the caller passes `is_nil()` of each.
pub(crate) fn check_not_nil(nil: &[bool]) -> Result<(), Rejection> {
    require(!nil.contains(&true), Field::Id)
}

pub(crate) fn check_time_range(times: &[ClusterTime]) -> Result<(), Rejection> {
    if times.iter().all(|time| time.is_valid()) { Ok(()) } else { Err(Rejection::TimeOutOfRange) }
}

/// Checks an operator's free-text reason. Control characters are rejected, because screens show the text as it is.
pub(crate) fn check_reason(text: &str) -> Result<(), Rejection> {
    require(text.len() <= REASON_BYTES_MAX && !text.chars().any(char::is_control), Field::Reason)
}

/// Like [`check_reason`], but also rejects a blank text.
pub(crate) fn check_required_reason(text: &str) -> Result<(), Rejection> {
    if text.trim().is_empty() { Err(Rejection::ReasonMissing) } else { check_reason(text) }
}

/// Rejects an encrypted reason that is empty or too long.
pub(crate) fn check_encrypted_reason(reason: &Sealed) -> Result<(), Rejection> {
    if reason.as_bytes().is_empty() { Err(Rejection::ReasonMissing) } else { check_content_sizes(&[reason]) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_kinds_are_limited_in_characters_and_length() {
        let long = "a".repeat(33);
        for bad in ["", "Centro", "são", "a b", "a_b", "a\0", "a\u{202e}", long.as_str()] {
            assert!(!is_valid_name(bad), "{bad:?}");
        }
        for good in ["a", "centro", "jardins-2", &long[..32]] {
            assert!(is_valid_name(good), "{good}");
        }
        let long = "K".repeat(65);
        for bad in ["", "Obs ervation", "é", "a-b", "../x", long.as_str()] {
            assert!(!is_valid_kind(bad), "{bad:?}");
        }
        assert!(is_valid_kind("Observation") && is_valid_kind(&long[..64]));
    }
}
