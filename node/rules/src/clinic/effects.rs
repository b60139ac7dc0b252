//! Results that the rules of several areas share.

use crate::base::id::{PatientId, UnitId};
use crate::model::audit_entry::Object;
use crate::model::outcome::{ObjectKind, Rejection};
use crate::model::rule::{AffectedObject, Effects, RuleResult};

/// Decides a creation whose id is taken by an object at `version`. Repeating the same creation changes nothing.
pub(super) fn unchanged_or_exists(is_same: bool, version: u32, what: ObjectKind) -> RuleResult {
    if is_same { Ok(Effects::unchanged(version)) } else { Err(Rejection::Exists { what }.into()) }
}

/// An affected object of a unit, which has the command's version.
pub(super) fn affected_in_unit(object: Object, patient: Option<PatientId>, unit: UnitId) -> AffectedObject {
    AffectedObject { patient, unit: Some(unit), ..AffectedObject::new(object) }
}
