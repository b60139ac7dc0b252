//! What an import leaves for a person to decide, kept with each chart that it may belong to (docs/decisions/application.md).
//!
//! ```text
//! HoldItem ─┬► Cleared     the import has no doubt any more, or is undone
//!           ├► Dismissed   a clinician says no; the row stays without content, so that no import asks again
//!           └► Approved    a clinician says yes; the content becomes a record under the item's id
//!
//! c6 patient[16] | item[16]                            HeldRow
//! c7 shelf u8 | source | 00 | item[16] | patient[16]   ImportId: the items that still wait
//! ```
//! An item whose patient is in doubt has no content, because it may be a stranger's.

use super::rows;
use crate::bounds::{hold, ids};
use crate::id::{ImportId, PatientId, RecordId, UnitId};
use crate::level::LEVEL_6;
use crate::outcome::{Field, Rejection, What};
use crate::patients;
use crate::records::{self, AddRecord};
use crate::row::{Edit, KeyRange, PAGE_ROWS_MAX, decode, delete, key, last_id, prefix, prefix_of, put, read};
use crate::rule::{Case, Done, Right, Rule, Ruling};
use crate::terms::{Sealed, Tag};
use crate::time::ClusterTime;
use crate::trail::{Action, Module, Object};
use crate::view::{Changes, Order, View, ViewFault};
use minicbor::{Decode, Encode};
use std::collections::BTreeSet;

/// Why an item waits.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum HeldReason {
    /// It may be another patient's.
    #[n(0)]
    Identity,
    /// The source gives this patient's number to somebody who may be another person. The item's id is that of the number.
    #[n(1)]
    Number,
    /// A table names this patient in a row that was not read.
    #[n(2)]
    Unread,
    /// The source may mean something else by it.
    #[n(3)]
    Meaning,
    /// The chart has another text for the same time.
    #[n(4)]
    OtherVersion,
    /// The person who imported it may not write charts.
    #[n(5)]
    Clinician,
}

/// The record that an item becomes if a clinician approves it.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct HeldRecord {
    /// As a record's.
    #[n(0)]
    pub kind: String,
    /// As a record's.
    #[n(1)]
    pub authored_at: ClusterTime,
    /// Sealed as version 1 of that record, so an approval needs no key.
    #[n(2)]
    pub content: Sealed,
}

/// An item that waits in one chart.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct HeldRow {
    /// The import that held it.
    #[n(0)]
    pub import: ImportId,
    /// The unit in which it would be written.
    #[n(1)]
    pub unit: UnitId,
    /// Why it waits.
    #[n(2)]
    pub reason: HeldReason,
    /// Only if its patient is certain.
    #[n(3)]
    pub record: Option<HeldRecord>,
    /// A clinician has said that it does not belong into this chart.
    #[n(4)]
    pub is_dismissed: bool,
    /// A keyed digest of the record. A dismissal holds for that text only, because a source may give its id to another.
    #[n(5)]
    pub text: Option<Tag>,
}

/// The two lists of waiting items. Only those who may write records get to know of the second.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum HeldShelf {
    /// Items without content.
    Markers = 0,
    /// Items with a record.
    Records = 1,
}

/// One item in one chart.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
pub struct HeldKey {
    /// Whose chart.
    #[n(0)]
    pub patient: PatientId,
    /// Made by the importer, the same in each import.
    #[n(1)]
    pub item: RecordId,
}

/// Holds an item, or replaces what is held under its id. One that a clinician has decided stays decided.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct HoldItem {
    /// Which item.
    #[n(0)]
    pub key: HeldKey,
    /// What waits. It is not dismissed.
    #[n(1)]
    pub row: HeldRow,
}

impl Rule for HoldItem {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        let HeldKey { patient, .. } = self.key;
        Ok(Right {
            unit: Some(self.row.unit),
            patient: Some(patient),
            is_for_any_unit: true,
            ..Right::new(Module::Patients, Action::Hold, Object::Patient(patient))
        })
    }

    fn level(&self) -> u32 {
        LEVEL_6
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        use HeldReason::{Clinician, Meaning, OtherVersion};
        ids(&[self.key.item.is_nil(), self.row.import.is_nil()])?;
        let may_have_content = matches!(self.row.reason, Meaning | OtherVersion | Clinician);
        hold(!self.row.is_dismissed && (may_have_content || self.row.record.is_none()), Field::Kind)?;
        self.row.as_record(&self.key).map_or(Ok(()), |record| record.check_limits())
    }

    fn decide(&self, case: &Case<'_>) -> Ruling {
        let import = rows::import(case.view, self.row.import)?.filter(|row| row.undone_at.is_none());
        let import = import.ok_or(Rejection::ImportClosed)?;
        if import.author.id != case.actor.id {
            return Err(Rejection::Denied.into());
        }
        patients::check_active(case.view, self.key.patient)?;
        if held(case.view, self.key)?.is_some_and(|row| row.dismisses(self.row.text))
            || records::rows::record(case.view, self.key.item)?.is_some()
        {
            return Ok(Done::unchanged(0));
        }
        let mut changes = release(case.view, self.key)?;
        put(&mut changes, held_key(self.key), &self.row);
        put(&mut changes, waiting_key(self.row.shelf(), &import.source, self.key), &self.row.import);
        Ok(Done::changed(0, changes))
    }
}

/// What becomes of a held item.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum HeldVerdict {
    /// An importer takes it back.
    #[n(0)]
    Cleared,
    /// It does not belong into this chart.
    #[n(1)]
    Dismissed,
    /// It becomes a record.
    #[n(2)]
    Approved,
}

/// Ends the wait of an item. Nothing happens to one that does not wait.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SettleHeld {
    /// Which item.
    #[n(0)]
    pub key: HeldKey,
    /// What becomes of it.
    #[n(1)]
    pub verdict: HeldVerdict,
}

impl Rule for SettleHeld {
    fn right(&self, view: &dyn View) -> Result<Right, ViewFault> {
        let HeldKey { patient, item } = self.key;
        let right = match self.verdict {
            HeldVerdict::Cleared => Right::new(Module::Patients, Action::Discard, Object::Patient(patient)),
            HeldVerdict::Dismissed => Right::new(Module::Records, Action::Withdraw, Object::Patient(patient)),
            HeldVerdict::Approved => Right::new(Module::Records, Action::Create, Object::Record(item)),
        };
        let unit = held(view, self.key)?.map(|row| row.unit);
        Ok(Right { unit, patient: Some(patient), is_for_any_unit: true, ..right })
    }

    fn level(&self) -> u32 {
        LEVEL_6
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        Ok(())
    }

    fn decide(&self, case: &Case<'_>) -> Ruling {
        let Some(row) = held(case.view, self.key)?.filter(|row| !row.is_dismissed) else {
            return Ok(Done::unchanged(0));
        };
        let mut changes = release(case.view, self.key)?;
        match self.verdict {
            HeldVerdict::Cleared => {}
            _ if !case.actor.reaches_chart_in(row.unit) => return Err(Rejection::Denied.into()),
            HeldVerdict::Dismissed => {
                // Only the person who imports can say who has a number.
                hold(row.reason != HeldReason::Number, Field::Kind)?;
                put(&mut changes, held_key(self.key), &HeldRow { record: None, is_dismissed: true, ..row });
            }
            HeldVerdict::Approved => {
                let record = row.as_record(&self.key).ok_or(Rejection::Unknown { what: What::Record })?;
                changes.extend(record.decide(case)?.changes);
            }
        }
        Ok(Done::changed(u32::from(self.verdict == HeldVerdict::Approved), changes))
    }
}

impl HeldRow {
    /// Whether a clinician has dismissed the item with this text.
    #[must_use]
    pub fn dismisses(&self, text: Option<Tag>) -> bool {
        self.is_dismissed && self.text == text
    }

    const fn shelf(&self) -> HeldShelf {
        if self.record.is_some() { HeldShelf::Records } else { HeldShelf::Markers }
    }

    fn as_record<'a>(&'a self, key: &'a HeldKey) -> Option<AddRecord<'a>> {
        let HeldRecord { kind, authored_at, content } = self.record.as_ref()?;
        Some(AddRecord { record: &key.item, patient: &key.patient, unit: &self.unit, kind, authored_at, content })
    }
}

/// Deletes the rows of an item, if it has any.
pub(super) fn release(view: &dyn View, key: HeldKey) -> Result<Changes, ViewFault> {
    let mut changes = Changes::new();
    if let Some(row) = held(view, key)? {
        delete(&mut changes, held_key(key));
        delete(&mut changes, waiting_key(row.shelf(), &source_of(view, &row)?, key));
    }
    Ok(changes)
}

/// Deletes at most `limit` items of an erased patient, gives how many, and adds the names of their sources.
pub(crate) fn erase_held(
    edit: &mut Edit<'_>,
    patient: PatientId,
    limit: usize,
    sources: &mut BTreeSet<String>,
) -> Result<usize, ViewFault> {
    let all = held_of_patient(edit, patient, None, limit)?;
    for (item, row) in &all {
        if row.record.is_some() {
            sources.insert(source_of(edit, row)?);
        }
        edit.write(release(edit, HeldKey { patient, item: *item })?);
    }
    Ok(all.len())
}

fn source_of(view: &dyn View, row: &HeldRow) -> Result<String, ViewFault> {
    Ok(rows::import(view, row.import)?.map(|import| import.source).unwrap_or_default())
}

fn held_key(HeldKey { patient, item }: HeldKey) -> Vec<u8> {
    key(prefix::IMPORT_HELD, &[patient.as_bytes(), item.as_bytes()])
}

fn waiting_key(shelf: HeldShelf, source: &str, HeldKey { patient, item }: HeldKey) -> Vec<u8> {
    key(prefix::IMPORT_WAITING, &[&[shelf as u8], source.as_bytes(), &[0], item.as_bytes(), patient.as_bytes()])
}

/// One item, also a dismissed one.
pub fn held(view: &dyn View, key: HeldKey) -> Result<Option<HeldRow>, ViewFault> {
    read(view, &held_key(key))
}

/// The items of one registration, also dismissed ones, beyond `after`, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn held_of_patient(
    view: &dyn View,
    patient: PatientId,
    after: Option<RecordId>,
    limit: usize,
) -> Result<Vec<(RecordId, HeldRow)>, ViewFault> {
    let mut range = KeyRange::with_start(key(prefix::IMPORT_HELD, &[patient.as_bytes()]));
    if let Some(item) = after {
        range = range.after(&held_key(HeldKey { patient, item }));
    }
    let found = view.range(&range.from, &range.to, Order::Ascending, limit.min(PAGE_ROWS_MAX))?;
    found.iter().map(|(key, value)| Ok((RecordId::from_bytes(last_id(key)?), decode(key, value)?))).collect()
}

/// An entry of a list of waiting items.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct WaitingItem {
    /// Which item.
    pub key: HeldKey,
    /// The import that held it.
    pub import: ImportId,
    /// Its place in the list.
    pub cursor: Vec<u8>,
}

/// The items that wait, of one source or of all, beyond the cursor `after`, at most `limit` (and [`PAGE_ROWS_MAX`]).
pub fn waiting_items(
    view: &dyn View,
    shelf: HeldShelf,
    source: Option<&str>,
    after: &[u8],
    limit: usize,
) -> Result<Vec<WaitingItem>, ViewFault> {
    let source = source.map(|name| [name.as_bytes(), &[0]].concat()).unwrap_or_default();
    let range = KeyRange::with_start(key(prefix::IMPORT_WAITING, &[&[shelf as u8], &source])).after(after);
    if range.from >= range.to {
        return Ok(Vec::new());
    }
    let found = view.range(&range.from, &range.to, Order::Ascending, limit.min(PAGE_ROWS_MAX))?;
    let entry = |(cursor, value): (Vec<u8>, Vec<u8>)| {
        let (front, patient) = cursor.split_last_chunk().ok_or(ViewFault::Row { prefix: prefix_of(&cursor) })?;
        let key = HeldKey { patient: PatientId::from_bytes(*patient), item: RecordId::from_bytes(last_id(front)?) };
        Ok(WaitingItem { key, import: decode(&cursor, &value)?, cursor })
    };
    found.into_iter().map(entry).collect()
}
