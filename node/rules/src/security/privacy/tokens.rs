//! The keyed digests by which a node recognises an erased patient whom a program or an import sends again.
//!
//! ```text
//! 35 token[32] | patient[16]    marker; the patient is nil if another cluster has erased them
//! 35 zeros[32] | label[16]      marker: the officer has released this label
//! 36 digest[32]                 encrypted key of another cluster's tokens
//! ```
//! A unit writes the tokens just before the erasure, while it can still decrypt the registration. They take effect with the
//! erasure.
//!
//! A restore to an earlier time takes the tokens from the backup's newest rows. A restore from a disk that is older than the
//! erasure computes them before it drops the keys that the erasure list names.
//!
//! A token covers an identifier's value, with the whole name or with the first name and birth date. Tokens written at
//! registration would miss the patients from below format level 7.

use crate::base::id::{ImportId, PatientId};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, Order, View};
use crate::clinic::imports::ImportSubject;
use crate::clinic::{imports, patients};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level;
use crate::model::level::{LEVEL_7, LEVEL_8};
use crate::model::limits::{check_content_sizes, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{
    Edit, KeyRange, PAGE_ROWS_MAX, ViewResult, for_each_row, key, prefix, put, put_marker, read_all, trailing_id,
};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult, requires_right};
use crate::model::values::{Sealed, Tag};
use minicbor::{Decode, Encode};

const FOREIGN_PATIENT: PatientId = PatientId::from_bytes([0; 16]);
const RELEASED_TOKEN: Tag = Tag([0; 32]);
/// Each migration to a new cluster adds one key.
const FOREIGN_KEYS_MAX: usize = 16;

/// Stores the tokens of a registration that is about to be erased.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteErasureTokens {
    /// A registration that is in use.
    #[n(0)]
    pub patient: PatientId,
    /// At most [`Self::TOKENS_MAX`].
    #[n(1)]
    pub tokens: Vec<Tag>,
    /// Set when the officer sends the command while loading an erasure list. Otherwise a node sends it.
    #[n(2)]
    pub is_listed: bool,
}

impl NoteErasureTokens {
    /// Allows two tokens for each of sixteen identifiers, under four spellings of the name.
    pub const TOKENS_MAX: usize = 128;

    /// Returns the rows that this command adds in a restore. Restored rows below format level 7 stay as they are.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub fn token_rows_for_restore(&self, restored: &dyn View) -> ViewResult<Changes> {
        Ok(if level::level(restored)? < LEVEL_7 { Changes::new() } else { self.rows() })
    }

    fn rows(&self) -> Changes {
        let mut changes = Changes::new();
        self.tokens.iter().for_each(|token| put_marker(&mut changes, erasure_token_row_key(*token, self.patient)));
        changes
    }
}

impl Rule for NoteErasureTokens {
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        Ok(Right::new(Module::Privacy, if self.is_listed { Action::Restore } else { Action::Erase }, Object::Cluster))
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        require(self.tokens.len() <= Self::TOKENS_MAX, Field::Tokens)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        patients::check_patient_active(context.view, self.patient)?;
        Ok(Effects::unaudited(self.rows()))
    }
}

/// Stores the tokens of patients who were erased in another cluster, as part of importing that cluster's extract.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteForeignTokens {
    /// Undoing the import leaves the tokens in place.
    #[n(0)]
    pub import: ImportId,
    /// The keys with which the tokens were made, each with a digest that names it.
    #[n(1)]
    pub keys: Vec<(Tag, Sealed)>,
    /// At most one page of rows.
    #[n(2)]
    pub tokens: Vec<Tag>,
}

impl Rule for NoteForeignTokens {
    requires_right!(Module::Patients, Action::Create, Object::Many);

    fn check_limits(&self) -> Result<(), Rejection> {
        require(self.keys.len() <= FOREIGN_KEYS_MAX && self.tokens.len() <= PAGE_ROWS_MAX, Field::Tokens)?;
        check_content_sizes(&Vec::from_iter(self.keys.iter().map(|(_, key)| key)))
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        imports::load_own_import(context, self.import)?;
        let mut changes = Changes::new();
        let mut count = foreign_erasure_keys(context.view)?.len();
        for (Tag(digest), sealed) in &self.keys {
            let row = key(prefix::ERASURE_KEY, &[digest]);
            count += usize::from(context.view.get(&row)?.is_none());
            put(&mut changes, row, sealed);
        }
        require(count <= FOREIGN_KEYS_MAX, Field::Tokens)?;
        self.tokens.iter().for_each(|token| put_marker(&mut changes, erasure_token_row_key(*token, FOREIGN_PATIENT)));
        Ok(Effects::unaudited(changes))
    }
}

/// Returns the encrypted keys with which other clusters made their tokens.
///
/// # Errors
/// The rows cannot be read.
pub fn foreign_erasure_keys(view: &dyn View) -> ViewResult<Vec<Sealed>> {
    read_all(view, prefix::ERASURE_KEY, FOREIGN_KEYS_MAX)
}

/// Whether any of the tokens belongs to an erased or hidden patient. An import passes the id of its `label`, which the officer
/// may have released.
///
/// # Errors
/// The rows cannot be read.
pub fn matches_erased_patient(view: &dyn View, tokens: &[Tag], label: Option<PatientId>) -> ViewResult<bool> {
    for token in tokens {
        for patient in patients_with_erasure_token(view, *token)? {
            if is_erased(view, patient)? && !label.map_or(Ok(false), |label| is_label_released(view, patient, label))? {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

/// The tokens of all erased or hidden patients, for an extract.
///
/// # Errors
/// The rows cannot be read.
pub fn tokens_of_erased_patients(view: &dyn View) -> ViewResult<Vec<Tag>> {
    let released = key(prefix::ERASURE_TOKEN, &[&RELEASED_TOKEN.to_bytes()]);
    let mut tokens = Vec::new();
    for_each_row(view, KeyRange::of_kind(prefix::ERASURE_TOKEN).after_prefix(&released), &mut |key, _| {
        if is_erased(view, PatientId::from_bytes(trailing_id(key)?))? {
            tokens.extend(key.get(1..).and_then(<[u8]>::first_chunk).copied().map(Tag));
        }
        Ok(())
    })?;
    Ok(tokens)
}

/// Lets imports register the person of this label, although they have the tokens of an erased patient.
pub(super) fn allow_erased_label_reimport(edit: &mut Edit<'_>, label: PatientId) -> ViewResult {
    if level::level(edit)? >= LEVEL_8 {
        let mut changes = Changes::new();
        put_marker(&mut changes, erasure_token_row_key(RELEASED_TOKEN, current_patient_id(edit, label)?));
        edit.write(changes);
    }
    Ok(())
}

/// Whether the officer has released `label`. At every level, a release gives the erased registration's own label a new id.
fn is_label_released(view: &dyn View, erased: PatientId, label: PatientId) -> ViewResult<bool> {
    Ok(current_patient_id(view, erased)? == label || view.get(&erasure_token_row_key(RELEASED_TOKEN, label))?.is_some())
}

fn current_patient_id(view: &dyn View, label: PatientId) -> ViewResult<PatientId> {
    Ok(PatientId::from_bytes(imports::current_import_subject(view, ImportSubject::Patient(label))?.id()))
}

fn is_erased(view: &dyn View, patient: PatientId) -> ViewResult<bool> {
    Ok(patient == FOREIGN_PATIENT || imports::is_erased_or_hidden(view, patient)?)
}

fn erasure_token_row_key(Tag(token): Tag, patient: PatientId) -> Vec<u8> {
    key(prefix::ERASURE_TOKEN, &[&token, patient.as_bytes()])
}

/// The registrations that have this token. Their erasure may have been cancelled.
///
/// # Errors
/// The rows cannot be read.
pub fn patients_with_erasure_token(view: &dyn View, token: Tag) -> ViewResult<Vec<PatientId>> {
    let range = KeyRange::with_prefix(key(prefix::ERASURE_TOKEN, &[&token.to_bytes()]));
    let rows = view.range(&range.from, &range.to, Order::Ascending, PAGE_ROWS_MAX)?;
    rows.iter().map(|(key, _)| trailing_id(key).map(PatientId::from_bytes)).collect()
}

/// Copies the `newest` tokens into rows that are restored to an earlier time.
pub(super) fn carry_over_erasure_tokens(edit: &mut Edit<'_>, newest: &dyn View, at: ClusterTime) -> ViewResult {
    let mut changes = Changes::new();
    for_each_row(newest, KeyRange::of_kind(prefix::ERASURE_TOKEN), &mut |key, _| {
        put_marker(&mut changes, key.to_vec());
        Ok(())
    })?;
    if !changes.is_empty() {
        level::raise_restored_level(edit, LEVEL_7, at)?;
        edit.write(changes);
    }
    Ok(())
}
