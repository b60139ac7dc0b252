//! The data protection officer's settings: alert thresholds, the calendar for deadlines, and the statement in the data inventory.

use crate::base::view::View;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::{check_content_sizes, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{ViewResult, key, prefix, read};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult, requires_right};
use crate::model::values::Sealed;
use minicbor::{Decode, Encode};
use std::ops::RangeInclusive;

const THRESHOLD_RANGE: RangeInclusive<u32> = 5..=10_000;
const HOLIDAYS_MAX: usize = 50;

/// The alert thresholds, and the calendar for deadlines.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct PrivacySettings {
    /// Opening more charts than this in an hour raises an alert.
    #[n(0)]
    pub charts_per_hour: u32,
    /// The first hour of the night, and the first hour after it. Equal hours mean that there is no night.
    #[n(1)]
    pub night: (u8, u8),
    /// This many failed sign-ins in ten minutes raise an alert.
    #[n(2)]
    pub failed_sign_ins: u32,
    /// This many refused reads by one actor in ten minutes raise an alert.
    #[n(3)]
    pub refused_reads: u32,
    /// Doubles the days for an incident's notices.
    #[n(4)]
    pub is_small_business: bool,
    /// Local holidays, in addition to the national ones.
    #[n(5)]
    pub holidays: Vec<Holiday>,
}

/// A local holiday.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Holiday {
    /// `None` means every year.
    #[n(0)]
    pub year: Option<i16>,
    /// Counts from 1.
    #[n(1)]
    pub month: i8,
    /// Counts from 1.
    #[n(2)]
    pub day: i8,
}

impl Default for PrivacySettings {
    fn default() -> Self {
        Self {
            charts_per_hour: 50,
            night: (22, 6),
            failed_sign_ins: 30,
            refused_reads: 20,
            is_small_business: false,
            holidays: Vec::new(),
        }
    }
}

impl PrivacySettings {
    /// Whether this hour of the day belongs to the night.
    #[must_use]
    pub const fn is_night(&self, hour: u8) -> bool {
        let (from, until) = self.night;
        if from <= until { from <= hour && hour < until } else { from <= hour || hour < until }
    }
}

/// Returns the officer's settings, or the defaults if there are none.
pub fn privacy_settings(view: &dyn View) -> ViewResult<PrivacySettings> {
    Ok(read(view, &key(prefix::DPO, &[&[0]]))?.unwrap_or_default())
}

/// Returns the officer's latest statement for the data inventory.
pub fn inventory_statement(view: &dyn View) -> ViewResult<Option<SetStatement>> {
    read(view, &key(prefix::DPO, &[&[1]]))
}

/// The data protection officer sets the alert thresholds and the calendar.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SetPrivacySettings(#[n(0)] pub PrivacySettings);

impl Rule for SetPrivacySettings {
    requires_right!(Module::Privacy, Action::Amend, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        let PrivacySettings { charts_per_hour, night: (start, end), failed_sign_ins, refused_reads, holidays, .. } =
            &self.0;
        let are_limits =
            [charts_per_hour, failed_sign_ins, refused_reads].iter().all(|limit| THRESHOLD_RANGE.contains(limit));
        require(are_limits && *start < 24 && *end < 24 && holidays.len() <= HOLIDAYS_MAX, Field::Content)
    }

    fn decide(&self, _: &RuleContext<'_>) -> RuleResult {
        Ok(Effects::row(1, key(prefix::DPO, &[&[0]]), &self.0))
    }
}

/// Replaces the officer's statement in the data inventory.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SetStatement {
    /// Encrypted, because the statement names people.
    #[n(0)]
    pub content: Sealed,
    /// The number of empty fields in the statement, so that a node without the root key knows that some are still due.
    #[n(1)]
    pub missing: u32,
}

impl Rule for SetStatement {
    requires_right!(Module::Privacy, Action::Amend, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        check_content_sizes(&[&self.content])
    }

    fn decide(&self, _: &RuleContext<'_>) -> RuleResult {
        Ok(Effects::row(1, key(prefix::DPO, &[&[1]]), self))
    }
}
