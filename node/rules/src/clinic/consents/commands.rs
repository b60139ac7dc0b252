//! Rules that grant and revoke a consent.

use super::rows::{self, ConsentRow, ConsentVersionRow, Purpose};
use crate::base::id::{ConsentId, PatientId, UnitId};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, View};
use crate::clinic::effects::unchanged_or_exists;
use crate::clinic::{directory, patients};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_6, LEVEL_7, LEVEL_FIRST, level};
use crate::model::limits::{check_content_sizes, check_not_nil, check_time_range, reject_if, require};
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::row::{ViewResult, put, put_marker};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult};
use crate::model::time_of_day::time_of_day;
use crate::model::values::Sealed;
use minicbor::{Decode, Encode};

/// The most purposes in one consent, not counting the purposes that later format levels added.
pub const PURPOSES_MAX: usize = 5;

/// Whether a consent covers a purpose at an instant. The instants `valid_until` and `revoked_at` are not covered.
pub fn covers_purpose_at(row: &ConsentRow, purpose: Purpose, at: ClusterTime) -> bool {
    row.purposes.contains(&purpose)
        && row.valid_from <= at
        && row.valid_until.is_none_or(|until| at < until)
        && row.revoked_at.is_none_or(|revoked| at < revoked)
}

/// Whether a consent covers a purpose at cluster time `at`. Its end is a calendar date, so it is compared with the time of day.
/// Its start may have been written while the clocks were ahead, so it is compared with cluster time.
///
/// # Errors
/// The rows cannot be read.
pub fn covers_purpose_now(view: &dyn View, row: &ConsentRow, purpose: Purpose, at: ClusterTime) -> ViewResult<bool> {
    Ok(row.revoked_at.is_none_or(|revoked| at < revoked)
        && covers_purpose_at(row, purpose, time_of_day(view, at)?.max(row.valid_from.min(at))))
}

/// Creates a consent. A repeat that differs only in the encrypted document changes nothing, and is rejected if the consent was
/// revoked.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct GrantConsent {
    #[n(0)]
    pub consent: ConsentId,
    #[n(1)]
    pub patient: PatientId,
    /// The unit that obtained the consent.
    #[n(2)]
    pub unit: UnitId,
    /// Must not be empty.
    #[n(3)]
    pub purposes: Vec<Purpose>,
    #[n(4)]
    pub valid_from: ClusterTime,
    /// `None` if the consent does not expire.
    #[n(5)]
    pub valid_until: Option<ClusterTime>,
    /// The signed document.
    #[n(6)]
    pub content: Sealed,
}

impl Rule for GrantConsent {
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        let right = Right::new(Module::Consents, Action::Create, Object::Consent(self.consent));
        Ok(Right { unit: Some(self.unit), patient: Some(self.patient), ..right })
    }

    fn required_level(&self) -> u32 {
        if self.purposes.contains(&Purpose::Privacy) {
            LEVEL_7
        } else if self.purposes.contains(&Purpose::Publication) {
            LEVEL_6
        } else {
            LEVEL_FIRST
        }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_not_nil(&[self.consent.is_nil()])?;
        let purposes_max = PURPOSES_MAX
            + [Purpose::Publication, Purpose::Privacy].iter().filter(|it| self.purposes.contains(it)).count();
        require((1..=purposes_max).contains(&self.purposes.len()), Field::Purposes)?;
        check_time_range(&[self.valid_from, self.valid_until.unwrap_or_default()])?;
        require(self.valid_until.is_none_or(|until| until > self.valid_from), Field::ValidUntil)?;
        check_content_sizes(&[&self.content])
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let Self { consent: id, patient, unit, valid_from, valid_until, .. } = *self;
        if let Some(row) = rows::consent(context.view, id)? {
            let is_same = (row.patient, row.unit, &row.purposes) == (patient, unit, &self.purposes)
                && (row.valid_from, row.valid_until) == (valid_from, valid_until);
            reject_if(is_same && row.revoked_at.is_some(), Rejection::Revoked)?;
            return unchanged_or_exists(is_same, row.version, ObjectKind::Consent);
        }
        directory::check_unit_exists(context.view, unit)?;
        patients::check_patient_active(context.view, patient)?;
        let purposes = self.purposes.clone();
        let row = ConsentRow { patient, unit, purposes, valid_from, valid_until, revoked_at: None, version: 1 };
        let version_row =
            ConsentVersionRow { at: context.now, by: context.actor.id, revokes: false, content: self.content.clone() };
        let mut changes = Changes::new();
        put(&mut changes, rows::consent_row_key(id), &row);
        put(&mut changes, rows::consent_version_key(id, 1), &version_row);
        put_marker(&mut changes, rows::consent_by_patient_key(patient, id));
        Ok(Effects::changed(1, changes))
    }
}

/// Revokes a consent, in any unit that the patient asks. A revocation is final: to consent again, the patient gives a new
/// consent.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RevokeConsent {
    #[n(0)]
    pub consent: ConsentId,
    /// The version that the caller saw.
    #[n(1)]
    pub seen_version: u32,
    /// The reason in the patient's words. May be empty.
    #[n(2)]
    pub reason: Sealed,
}

impl Rule for RevokeConsent {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        let (unit, patient) = rows::consent(view, self.consent)?.map(|row| (row.unit, row.patient)).unzip();
        let right = Right::new(Module::Consents, Action::Revoke, Object::Consent(self.consent));
        Ok(Right { unit, patient, is_for_any_unit: level(view)? >= LEVEL_6, ..right })
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_content_sizes(&[&self.reason])
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let id = self.consent;
        let row = rows::consent(context.view, id)?.ok_or(Rejection::Unknown { what: ObjectKind::Consent })?;
        reject_if(!context.actor.may_see_chart_of(row.unit), Rejection::Denied)?;
        reject_if(row.revoked_at.is_some(), Rejection::Revoked)?;
        reject_if(row.version != self.seen_version, Rejection::StaleVersion { current: row.version })?;
        let next = row.version.saturating_add(1);
        let version_row =
            ConsentVersionRow { at: context.now, by: context.actor.id, revokes: true, content: self.reason.clone() };
        let mut changes = Changes::new();
        put(&mut changes, rows::consent_version_key(id, next), &version_row);
        let revoked = ConsentRow { revoked_at: Some(context.now), version: next, ..row };
        put(&mut changes, rows::consent_row_key(id), &revoked);
        Ok(Effects::changed(next, changes))
    }
}
