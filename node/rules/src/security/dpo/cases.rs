//! The parts that copy requests, alerts, incidents and reviews share: a number for people, and an id for the audit trail.

use crate::base::id::{ActorId, MatterId};
use crate::base::time::ClusterTime;
use crate::base::view::{Order, View};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::outcome::{ObjectKind, Rejection};
use crate::model::row::{KeyRange, PAGE_ROWS_MAX, ViewResult, key, prefix, read, read_range};
use crate::model::rule::{Effects, Right, RuleContext, RuleError};
use minicbor::{Decode, Encode};

/// Only this many of the newest rows are searched for a repeated id, because a form that is submitted twice arrives again within
/// seconds.
const REPEATS_SEARCHED: usize = 32;

/// A numbered row of the data protection officer's work: a copy request, an alert, an incident or a review.
pub trait PrivacyCase: Encode<()> + for<'b> Decode<'b, ()> {
    /// The second byte of the row's key.
    const KIND: u8;

    /// Counts from 1, without gaps.
    fn number(&self) -> u32;

    /// Returns the object under which the audit trail names the row.
    fn object(&self) -> Object;
}

/// Who did something, and when.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Attribution {
    /// The person or the certificate.
    #[n(0)]
    pub by: ActorId,
    #[n(1)]
    pub at: ClusterTime,
}

impl Attribution {
    pub(super) fn from_context(context: &RuleContext<'_>) -> Self {
        Self { by: context.actor.id, at: context.now }
    }
}

pub(super) fn case_key<T: PrivacyCase>(number: u32) -> Vec<u8> {
    key(prefix::MATTER, &[&[T::KIND], &number.to_be_bytes()])
}

pub fn privacy_case<T: PrivacyCase>(view: &dyn View, number: u32) -> ViewResult<Option<T>> {
    read(view, &case_key::<T>(number))
}

/// Returns at most `limit` (and [`PAGE_ROWS_MAX`]) rows with numbers below `before`, newest first.
pub fn privacy_cases<T: PrivacyCase>(view: &dyn View, before: Option<u32>, limit: usize) -> ViewResult<Vec<T>> {
    let range = KeyRange::with_prefix(key(prefix::MATTER, &[&[T::KIND]]));
    let range = range.before(case_key::<T>(before.unwrap_or(u32::MAX)));
    read_range(view, range, Order::Descending, limit.min(PAGE_ROWS_MAX))
}

pub(super) fn load_case<T: PrivacyCase>(view: &dyn View, number: u32) -> Result<T, RuleError> {
    Ok(privacy_case(view, number)?.ok_or(Rejection::Unknown { what: ObjectKind::Matter })?)
}

/// Returns the number for a new row, or `Err` with the outcome to return if `object` already has a row.
pub(super) fn next_case_number<T: PrivacyCase>(view: &dyn View, object: Object) -> ViewResult<Result<u32, Effects>> {
    let newest = privacy_cases::<T>(view, None, REPEATS_SEARCHED)?;
    Ok(match newest.iter().find(|row| row.object() == object) {
        Some(row) => Err(Effects::unchanged(row.number())),
        None => Ok(newest.first().map_or(1, |row| row.number().saturating_add(1))),
    })
}

/// Saves the row. The outcome's version is the row's number.
pub(super) fn save_case<T: PrivacyCase>(row: &T) -> Effects {
    Effects::row(row.number(), case_key::<T>(row.number()), row)
}

pub(super) fn right_on_case<T: PrivacyCase>(view: &dyn View, number: u32, action: Action) -> ViewResult<Right> {
    Ok(Right::new(Module::Privacy, action, privacy_case::<T>(view, number)?.map_or(Object::Many, |row| row.object())))
}

pub(super) fn check_case_id(id: MatterId) -> Result<(), Rejection> {
    crate::model::limits::check_not_nil(&[id.is_nil()])
}
