//! Adding, correcting and withdrawing a document.

use super::rows::{self, RecordRow, RecordVersionRow};
use crate::base::id::{PatientId, RecordId, UnitId};
use crate::base::planted::{Bug, planted};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, View, ViewFault};
use crate::clinic::{directory, patients};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_5, LEVEL_7, LEVEL_FIRST};
use crate::model::limits::{check_contents, check_ids, check_times, is_kind, require};
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::row::{delete, mark, put};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleError, RuleResult};
use crate::model::values::Sealed;
use minicbor::{Decode, Encode};

/// Adds a record. Repeating the command with the same patient, unit, kind and time changes nothing; the encrypted content is
/// never compared.
pub(crate) struct AddRecord<'a> {
    pub(crate) record: &'a RecordId,
    pub(crate) patient: &'a PatientId,
    pub(crate) unit: &'a UnitId,
    pub(crate) kind: &'a str,
    pub(crate) authored_at: &'a ClusterTime,
    pub(crate) content: &'a Sealed,
}

impl Rule for AddRecord<'_> {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(Right {
            unit: Some(*self.unit),
            patient: Some(*self.patient),
            ..Right::new(Module::Records, Action::Create, Object::Record(*self.record))
        })
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_ids(&[self.record.is_nil()])?;
        require(is_kind(self.kind), Field::Kind)?;
        check_times(&[*self.authored_at])?;
        check_contents(&[self.content])
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let id = *self.record;
        let patient = *self.patient;
        let unit = *self.unit;
        let authored_at = *self.authored_at;
        if let Some(row) = rows::record(context.view, id)? {
            let same =
                row.patient == patient && row.unit == unit && row.kind == self.kind && row.authored_at == authored_at;
            let exists = Rejection::Exists { what: ObjectKind::Record };
            return if same { Ok(Effects::unchanged(row.version)) } else { Err(exists.into()) };
        }
        if directory::rows::unit(context.view, unit)?.is_none() {
            return Err(Rejection::Unknown { what: ObjectKind::Unit }.into());
        }
        patients::check_active(context.view, patient)?;
        let row = RecordRow { patient, unit, kind: self.kind.to_owned(), authored_at, version: 1, withdrawn_in: None };
        let version = RecordVersionRow {
            at: context.at,
            by: context.actor.id,
            reason: None,
            content: self.content.clone(),
            withdrawn_in: None,
            made_at: context.made_at,
            former_date: None,
        };
        let mut changes = Changes::new();
        put(&mut changes, rows::record_key(id), &row);
        put(&mut changes, rows::record_version_key(id, 1), &version);
        mark(&mut changes, rows::record_by_patient_key(patient, authored_at, id));
        Ok(Effects::changed(1, changes))
    }
}

/// Corrects a record with a new version, which has an author and a reason. The old version stays.
pub(crate) struct AmendRecord<'a> {
    pub(crate) record: &'a RecordId,
    pub(crate) seen_version: &'a u32,
    pub(crate) reason: &'a Sealed,
    pub(crate) content: &'a Sealed,
    pub(crate) authored_at: &'a Option<ClusterTime>,
}

impl Rule for AmendRecord<'_> {
    fn right(&self, view: &dyn View) -> Result<Right, ViewFault> {
        let row = rows::record(view, *self.record)?;
        Ok(Right {
            unit: row.as_ref().map(|row| row.unit),
            patient: row.map(|row| row.patient),
            ..Right::new(Module::Records, Action::Amend, Object::Record(*self.record))
        })
    }

    fn level(&self) -> u32 {
        if self.authored_at.is_some() { LEVEL_7 } else { LEVEL_FIRST }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_times(self.authored_at.as_slice())?;
        check_contents(&[self.reason, self.content])?;
        if self.reason.0.is_empty() { Err(Rejection::ReasonMissing) } else { Ok(()) }
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let row = self.load_at_version(context.view)?;
        Ok(self.next_version(context, row))
    }
}

impl AmendRecord<'_> {
    /// Returns the record, if nobody has changed it since the author saw it.
    fn load_at_version(&self, view: &dyn View) -> Result<RecordRow, RuleError> {
        let row = rows::record(view, *self.record)?.ok_or(Rejection::Unknown { what: ObjectKind::Record })?;
        if row.version != *self.seen_version && !planted(Bug::StaleRecord) {
            return Err(Rejection::StaleVersion { current: row.version }.into());
        }
        Ok(row)
    }

    fn next_version(&self, context: &RuleContext<'_>, row: RecordRow) -> Effects {
        let id = *self.record;
        let next = row.version.saturating_add(1);
        let authored_at = self.authored_at.unwrap_or(row.authored_at);
        let version = RecordVersionRow {
            at: context.at,
            by: context.actor.id,
            reason: Some(self.reason.clone()),
            content: self.content.clone(),
            withdrawn_in: row.withdrawn_in,
            made_at: context.made_at,
            former_date: Some(row.authored_at).filter(|former| *former != authored_at),
        };
        let mut changes = Changes::new();
        if let Some(former) = version.former_date {
            delete(&mut changes, rows::record_by_patient_key(row.patient, former, id));
            mark(&mut changes, rows::record_by_patient_key(row.patient, authored_at, id));
        }
        put(&mut changes, rows::record_version_key(id, next), &version);
        put(&mut changes, rows::record_key(id), &RecordRow { version: next, authored_at, ..row });
        Effects::changed(next, changes)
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

impl WithdrawRecord {
    fn amendment(&self) -> AmendRecord<'_> {
        let Self { record, seen_version, reason, content, authored_at, .. } = self;
        AmendRecord { record, seen_version, reason, content, authored_at }
    }
}

impl Rule for WithdrawRecord {
    fn right(&self, view: &dyn View) -> Result<Right, ViewFault> {
        let action = if self.undo { Action::Amend } else { Action::Withdraw };
        Ok(Right { action, ..self.amendment().right(view)? })
    }

    fn level(&self) -> u32 {
        LEVEL_5.max(self.amendment().level())
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        self.amendment().check_limits()
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let row = self.amendment().load_at_version(context.view)?;
        if row.withdrawn_in.is_none() == self.undo {
            return Ok(Effects::unchanged(row.version));
        }
        patients::check_active(context.view, row.patient)?;
        let withdrawn_in = (!self.undo).then_some(row.version.saturating_add(1));
        Ok(self.amendment().next_version(context, RecordRow { withdrawn_in, ..row }))
    }
}
