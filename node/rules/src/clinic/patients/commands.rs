//! Registering and amending a patient.

use super::rows::{self, PatientRow, PatientTokenRow, PatientVersionRow};
use crate::base::id::{PatientId, UnitId};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, View};
use crate::clinic::directory;
use crate::clinic::effects::unchanged_or_exists;
use crate::clinic::scan::paged;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_3, LEVEL_4, LEVEL_5, LEVEL_FIRST, level};
use crate::model::limits::{NO_TOKEN, check_content_sizes, check_not_nil, reject_if, require};
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::row::{ViewResult, delete, put};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleError, RuleResult};
use crate::model::values::{Sealed, Tag};
use crate::ops::keys;
use crate::ops::keys::rows::{KeyOwner, WrappedKey};
use minicbor::{Decode, Encode};

/// The limit on search tokens for one patient.
pub const TOKENS_MAX: usize = 16;

const SCAN_ROWS: usize = 64;

/// Registers a patient. Repeating the registration with the unit and tokens of version 1 changes nothing, even if the
/// demographics were amended since, so that an import can be repeated.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RegisterPatient {
    #[n(0)]
    pub patient: PatientId,
    /// The unit that registered the patient.
    #[n(1)]
    pub unit: UnitId,
    /// The patient's data key.
    #[n(2)]
    pub key: WrappedKey,
    /// Up to 16 search tokens of the CPF and telephone numbers.
    #[n(3)]
    pub tokens: Vec<Tag>,
    /// Demographics.
    #[n(4)]
    pub content: Sealed,
}

impl Rule for RegisterPatient {
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        Ok(Right { unit: Some(self.unit), ..right_on_patient(Action::Create, self.patient) })
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_not_nil(&[self.patient.is_nil(), self.key.key_id.is_nil()])?;
        require(self.tokens.len() <= TOKENS_MAX, Field::Tokens)?;
        check_content_sizes(&[&self.key.frame, &self.content])
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        self.register_with_tokens(context, &self.tokens)
    }
}

impl RegisterPatient {
    /// Decides the command with these search tokens in place of its own.
    pub(crate) fn register_with_tokens(&self, context: &RuleContext<'_>, tokens: &[Tag]) -> RuleResult {
        let (id, unit) = (self.patient, self.unit);
        if let Some(row) = rows::patient(context.view, id)? {
            check_not_withdrawn(&row)?;
            let first = rows::patient_version(context.view, id, 1)?;
            let is_same = row.unit == unit && first.is_some_and(|first| first.tokens == tokens);
            return unchanged_or_exists(is_same, row.version, ObjectKind::Patient);
        }
        directory::check_unit_exists(context.view, unit)?;
        keys::check_key_epoch(context.view, &self.key)?;
        check_cpf_unique(context.view, id, tokens)?;
        let row = PatientRow { unit, version: 1, registered_at: context.now, withdrawn_at: None, erased_at: None };
        let mut changes = Changes::new();
        put(&mut changes, rows::patient_row_key(id), &row);
        put(&mut changes, rows::patient_version_key(id, 1), &version_row(context, tokens, &self.content));
        keys::store_data_key(context.view, &mut changes, KeyOwner::Patient(id), &self.key)?;
        replace_search_tokens(&mut changes, id, &[], tokens);
        Ok(Effects::changed(1, changes))
    }
}

/// Writes a new version of a patient's demographics. The old version stays.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AmendPatient {
    #[n(0)]
    pub patient: PatientId,
    /// The version that the author saw.
    #[n(1)]
    pub seen_version: u32,
    /// Replaces the patient's search tokens.
    #[n(2)]
    pub tokens: Vec<Tag>,
    /// Demographics.
    #[n(3)]
    pub content: Sealed,
    /// Encrypted under the patient's key. Set from format level 3 on.
    #[n(4)]
    pub reason: Option<Sealed>,
}

impl Rule for AmendPatient {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        let unit = rows::patient(view, self.patient)?.map(|row| row.unit);
        Ok(Right { unit, is_for_any_unit: level(view)? >= LEVEL_4, ..right_on_patient(Action::Amend, self.patient) })
    }

    fn required_level(&self) -> u32 {
        if self.reason.is_some() { LEVEL_3 } else { LEVEL_FIRST }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        require(self.tokens.len() <= TOKENS_MAX, Field::Tokens)?;
        check_content_sizes(&[&self.content])?;
        self.reason.as_ref().map_or(Ok(()), |reason| check_content_sizes(&[reason]))
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let id = self.patient;
        let row = check_patient_active(context.view, id)?;
        reject_if(row.version != self.seen_version, Rejection::StaleVersion { current: row.version })?;
        check_cpf_unique(context.view, id, &self.tokens)?;
        let before = rows::patient_version(context.view, id, row.version)?;
        let next = row.version.saturating_add(1);
        let mut changes = Changes::new();
        put(&mut changes, rows::patient_row_key(id), &PatientRow { version: next, ..row });
        let version =
            PatientVersionRow { reason: self.reason.clone(), ..version_row(context, &self.tokens, &self.content) };
        put(&mut changes, rows::patient_version_key(id, next), &version);
        replace_search_tokens(&mut changes, id, before.as_ref().map_or(&[], |row| &row.tokens), &self.tokens);
        Ok(Effects::changed(next, changes))
    }
}

/// Returns the patient's row, and rejects a patient who is unknown, withdrawn or erased.
pub(crate) fn check_patient_active(view: &dyn View, id: PatientId) -> Result<PatientRow, RuleError> {
    let row = rows::patient(view, id)?.ok_or(Rejection::Unknown { what: ObjectKind::Patient })?;
    check_not_withdrawn(&row)?;
    Ok(row)
}

fn check_not_withdrawn(row: &PatientRow) -> Result<(), Rejection> {
    reject_if(row.erased_at.is_some(), Rejection::PatientErased)?;
    reject_if(row.withdrawn_at.is_some(), Rejection::PatientWithdrawn)
}

/// Returns the changes that take a registration out of use. Its search tokens are deleted, which frees its CPF.
pub(crate) fn withdraw_patient(
    view: &dyn View,
    at: ClusterTime,
    id: PatientId,
    row: PatientRow,
) -> ViewResult<Changes> {
    let current = rows::patient_version(view, id, row.version)?;
    let mut changes = Changes::new();
    replace_search_tokens(&mut changes, id, current.as_ref().map_or(&[], |version| &version.tokens), &[]);
    put(&mut changes, rows::patient_row_key(id), &PatientRow { withdrawn_at: Some(at), ..row });
    Ok(changes)
}

fn right_on_patient(action: Action, id: PatientId) -> Right {
    Right { patient: Some(id), ..Right::new(Module::Patients, action, Object::Patient(id)) }
}

fn version_row(context: &RuleContext<'_>, tokens: &[Tag], content: &Sealed) -> PatientVersionRow {
    let content = content.clone();
    PatientVersionRow { at: context.now, by: context.actor.id, tokens: tokens.to_vec(), content, reason: None }
}

/// Rejects the tokens if the first one, the CPF's, belongs to another person.
fn check_cpf_unique(view: &dyn View, patient: PatientId, tokens: &[Tag]) -> Result<(), RuleError> {
    let Some(token) = tokens.first().filter(|token| **token != NO_TOKEN) else { return Ok(()) };
    // From level 5 on, each of a person's merged registrations may hold the same CPF.
    let registrations =
        if level(view)? >= LEVEL_5 { rows::merged_registrations(view, patient)? } else { vec![patient] };
    for entry in paged(SCAN_ROWS, |after, limit| rows::patients_by_token(view, token, after, limit), |(id, _)| *id) {
        let (holder, row) = entry?;
        let is_other_person = row.unique && !registrations.contains(&holder);
        reject_if(is_other_person, Rejection::Duplicate { patient: holder, token: *token })?;
    }
    Ok(())
}

fn replace_search_tokens(changes: &mut Changes, patient: PatientId, before: &[Tag], after: &[Tag]) {
    for token in before {
        delete(changes, rows::patient_token_row_key(token, patient));
    }
    // Iterate backwards, so that the first token stays marked as unique even if it appears again later.
    for (position, token) in after.iter().enumerate().rev().filter(|(_, token)| **token != NO_TOKEN) {
        put(changes, rows::patient_token_row_key(token, patient), &PatientTokenRow { unique: position == 0 });
    }
}
