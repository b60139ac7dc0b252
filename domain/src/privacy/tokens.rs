//! The keyed digests by which a node recognises an erased patient whom a program sends again.
//!
//! ```text
//! 35 token[32] | patient[16]    mark
//! ```
//! A unit writes them just before the erasure, while it can still open the registration. They have no effect until then.

use crate::bounds::hold;
use crate::id::PatientId;
use crate::level::{self, LEVEL_7};
use crate::outcome::{Field, Rejection};
use crate::patients;
use crate::row::{Edit, KeyRange, PAGE_ROWS_MAX, each, key, last_id, mark, prefix};
use crate::rule::{Case, Done, Right, Rule, Ruling};
use crate::terms::Tag;
use crate::time::ClusterTime;
use crate::trail::{Action, Module, Object};
use crate::view::{Changes, Order, View, ViewFault};
use minicbor::{Decode, Encode};

/// Stores the tokens of a registration that is about to be erased.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteErasureTokens {
    /// A registration that is in use.
    #[n(0)]
    pub patient: PatientId,
    /// At most [`Self::TOKENS_MAX`].
    #[n(1)]
    pub tokens: Vec<Tag>,
    /// The officer sends it while loading an erasure list. Otherwise a node does.
    #[n(2)]
    pub is_listed: bool,
}

impl NoteErasureTokens {
    /// Two for each of sixteen identifiers, under four spellings of the name.
    pub const TOKENS_MAX: usize = 128;

    /// The rows that it adds to restored ones. Rows below format level 7 stay as they are.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub fn restored_rows(&self, restored: &dyn View) -> Result<Changes, ViewFault> {
        Ok(if level::level(restored)? < LEVEL_7 { Changes::new() } else { self.rows() })
    }

    fn rows(&self) -> Changes {
        let mut changes = Changes::new();
        for Tag(token) in &self.tokens {
            mark(&mut changes, key(prefix::ERASURE_TOKEN, &[token, self.patient.as_bytes()]));
        }
        changes
    }
}

impl Rule for NoteErasureTokens {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(Right::new(Module::Privacy, if self.is_listed { Action::Restore } else { Action::Erase }, Object::Cluster))
    }

    fn level(&self) -> u32 {
        LEVEL_7
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        hold(self.tokens.len() <= Self::TOKENS_MAX, Field::Tokens)
    }

    fn decide(&self, case: &Case<'_>) -> Ruling {
        patients::check_active(case.view, self.patient)?;
        Ok(Done::unlisted(self.rows()))
    }
}

/// The registrations that have this token. Their erasure may have been cancelled.
///
/// # Errors
/// The rows cannot be read.
pub fn with_erasure_token(view: &dyn View, token: Tag) -> Result<Vec<PatientId>, ViewFault> {
    let range = KeyRange::with_start(key(prefix::ERASURE_TOKEN, &[&token.0]));
    let found = view.range(&range.from, &range.to, Order::Ascending, PAGE_ROWS_MAX)?;
    found.iter().map(|(key, _)| last_id(key).map(PatientId::from_bytes)).collect()
}

/// Gives rows that are restored to an earlier time the `newest` tokens.
pub(super) fn carry_tokens(edit: &mut Edit<'_>, newest: &dyn View, at: ClusterTime) -> Result<(), ViewFault> {
    let mut changes = Changes::new();
    each(newest, KeyRange::with_start(key(prefix::ERASURE_TOKEN, &[])), &mut |key, _| {
        mark(&mut changes, key.to_vec());
        Ok(())
    })?;
    if !changes.is_empty() {
        level::raise_restored(edit, LEVEL_7, at)?;
        edit.write(changes);
    }
    Ok(())
}
