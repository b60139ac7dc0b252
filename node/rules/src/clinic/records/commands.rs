//! Adding, correcting and withdrawing a document.

use super::rows::{self, RecordRow, RecordVersionRow};
use crate::base::id::{PatientId, RecordId, UnitId};
use crate::base::planted::{Bug, planted};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, View};
use crate::clinic::effects::unchanged_or_exists;
use crate::clinic::{directory, patients};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_5, LEVEL_7, LEVEL_FIRST};
use crate::model::limits::{check_content_sizes, check_not_nil, check_time_range, is_valid_kind, reject_if, require};
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::row::{ViewResult, delete, put, put_marker};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleError, RuleResult};
use crate::model::values::Sealed;
use minicbor::{Decode, Encode};

/// Adds a record. Repeating the command with the same patient, unit, kind and time changes nothing; the encrypted content is
/// never compared.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AddRecord {
    #[n(0)]
    pub record: RecordId,
    #[n(1)]
    pub patient: PatientId,
    /// The unit that owns the record.
    #[n(2)]
    pub unit: UnitId,
    /// The kind of document, e.g. `Observation`: letters and digits, 1 to 64.
    #[n(3)]
    pub kind: String,
    /// When the record was written or observed, according to its author.
    #[n(4)]
    pub authored_at: ClusterTime,
    /// The document as the client sent it, encrypted.
    #[n(5)]
    pub content: Sealed,
}

impl Rule for AddRecord {
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        let right = Right::new(Module::Records, Action::Create, Object::Record(self.record));
        Ok(Right { unit: Some(self.unit), patient: Some(self.patient), ..right })
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_new_record(self.record, &self.kind, self.authored_at, &self.content)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let Self { record: id, patient, unit, authored_at, .. } = *self;
        if let Some(row) = rows::record(context.view, id)? {
            let is_same =
                row.patient == patient && row.unit == unit && row.kind == self.kind && row.authored_at == authored_at;
            return unchanged_or_exists(is_same, row.version, ObjectKind::Record);
        }
        directory::check_unit_exists(context.view, unit)?;
        patients::check_patient_active(context.view, patient)?;
        let row = RecordRow { patient, unit, kind: self.kind.clone(), authored_at, version: 1, withdrawn_in: None };
        let version = RecordVersionRow {
            at: context.now,
            by: context.actor.id,
            reason: None,
            content: self.content.clone(),
            withdrawn_in: None,
            made_at: context.made_at,
            former_date: None,
        };
        let mut changes = Changes::new();
        put(&mut changes, rows::record_row_key(id), &row);
        put(&mut changes, rows::record_version_key(id, 1), &version);
        put_marker(&mut changes, rows::record_by_patient_key(patient, authored_at, id));
        Ok(Effects::changed(1, changes))
    }
}

/// Rejects the values of a new record that are outside their limits.
pub(crate) fn check_new_record(id: RecordId, kind: &str, date: ClusterTime, content: &Sealed) -> Result<(), Rejection> {
    check_not_nil(&[id.is_nil()])?;
    require(is_valid_kind(kind), Field::Kind)?;
    check_time_range(&[date])?;
    check_content_sizes(&[content])
}

/// Corrects a record with a new version, which has an author and a reason. The old version stays.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AmendRecord {
    #[n(0)]
    pub record: RecordId,
    /// The version that the author saw.
    #[n(1)]
    pub seen_version: u32,
    /// Must not be empty.
    #[n(2)]
    pub reason: Sealed,
    /// The document as the client sent it, encrypted.
    #[n(3)]
    pub content: Sealed,
    /// A corrected date. Needs format level 7.
    #[n(4)]
    pub authored_at: Option<ClusterTime>,
}

impl Rule for AmendRecord {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        right_on_record(view, self.record, Action::Amend)
    }

    fn required_level(&self) -> u32 {
        if self.authored_at.is_some() { LEVEL_7 } else { LEVEL_FIRST }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_amendment(&self.reason, &self.content, self.authored_at)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let row = load_at_version(context.view, self.record, self.seen_version)?;
        Ok(write_next_version(context, self.record, row, &self.reason, &self.content, self.authored_at))
    }
}

/// Takes a record out of the chart, or brings it back. Either is a new version with author and reason.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct WithdrawRecord {
    #[n(0)]
    pub record: RecordId,
    /// The version that the author saw.
    #[n(1)]
    pub seen_version: u32,
    /// Must not be empty.
    #[n(2)]
    pub reason: Sealed,
    /// The document, encrypted again, because a frame decrypts only as the version that it was encrypted for.
    #[n(3)]
    pub content: Sealed,
    /// Brings the record back into the chart.
    #[n(4)]
    pub undo: bool,
    /// The date to restore, if an undo brings back a document that had a different date.
    #[n(5)]
    pub authored_at: Option<ClusterTime>,
}

impl Rule for WithdrawRecord {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        let action = if self.undo { Action::Amend } else { Action::Withdraw };
        right_on_record(view, self.record, action)
    }

    fn required_level(&self) -> u32 {
        if self.authored_at.is_some() { LEVEL_7 } else { LEVEL_5 }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_amendment(&self.reason, &self.content, self.authored_at)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let row = load_at_version(context.view, self.record, self.seen_version)?;
        if row.withdrawn_in.is_none() == self.undo {
            return Ok(Effects::unchanged(row.version));
        }
        patients::check_patient_active(context.view, row.patient)?;
        let withdrawn_in = (!self.undo).then_some(row.version.saturating_add(1));
        let row = RecordRow { withdrawn_in, ..row };
        Ok(write_next_version(context, self.record, row, &self.reason, &self.content, self.authored_at))
    }
}

fn right_on_record(view: &dyn View, id: RecordId, action: Action) -> ViewResult<Right> {
    let (unit, patient) = rows::record(view, id)?.map(|row| (row.unit, row.patient)).unzip();
    Ok(Right { unit, patient, ..Right::new(Module::Records, action, Object::Record(id)) })
}

fn check_amendment(reason: &Sealed, content: &Sealed, authored_at: Option<ClusterTime>) -> Result<(), Rejection> {
    check_time_range(authored_at.as_slice())?;
    check_content_sizes(&[reason, content])?;
    if reason.as_bytes().is_empty() { Err(Rejection::ReasonMissing) } else { Ok(()) }
}

/// Returns the record, if nobody has changed it since the author saw it.
fn load_at_version(view: &dyn View, id: RecordId, seen_version: u32) -> Result<RecordRow, RuleError> {
    let row = rows::record(view, id)?.ok_or(Rejection::Unknown { what: ObjectKind::Record })?;
    let is_stale = row.version != seen_version && !planted(Bug::StaleRecord);
    reject_if(is_stale, Rejection::StaleVersion { current: row.version })?;
    Ok(row)
}

fn write_next_version(
    context: &RuleContext<'_>,
    id: RecordId,
    row: RecordRow,
    reason: &Sealed,
    content: &Sealed,
    authored_at: Option<ClusterTime>,
) -> Effects {
    let next = row.version.saturating_add(1);
    let authored_at = authored_at.unwrap_or(row.authored_at);
    let version = RecordVersionRow {
        at: context.now,
        by: context.actor.id,
        reason: Some(reason.clone()),
        content: content.clone(),
        withdrawn_in: row.withdrawn_in,
        made_at: context.made_at,
        former_date: Some(row.authored_at).filter(|former| *former != authored_at),
    };
    let mut changes = Changes::new();
    if let Some(former) = version.former_date {
        delete(&mut changes, rows::record_by_patient_key(row.patient, former, id));
        put_marker(&mut changes, rows::record_by_patient_key(row.patient, authored_at, id));
    }
    put(&mut changes, rows::record_version_key(id, next), &version);
    put(&mut changes, rows::record_row_key(id), &RecordRow { version: next, authored_at, ..row });
    Effects::changed(next, changes)
}
