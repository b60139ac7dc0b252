//! The waits before a confirmed erasure: seven days, and the delivery of every unit's provisional work.

use super::rows::{self, OutboxDrained, Stage};
use crate::bounds::require;
use crate::id::NodeId;
use crate::level::LEVEL_5;
use crate::members::layout;
use crate::notices::{Sensitive, announce_in};
use crate::outcome::{Field, Rejection};
use crate::row::Edit;
use crate::rule::{Effects, Right, Rule, RuleContext, RuleResult};
use crate::time::ClusterTime;
use crate::trail::{Action, Module, Object};
use crate::view::{Changes, View, ViewFault};
use crate::{people, rotation, waits};
use minicbor::{Decode, Encode};

/// A unit's report that it has no provisional work is trusted for this long. The unit may be cut off and accept new work
/// afterwards.
pub const DRAINED_REPORT_TTL_MS: i64 = 10 * 60 * 1_000;

/// The leader advances the wait clock, unless another leader has done so meanwhile.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct CountMinutes {
    /// The value of the wait clock from which the leader counted.
    #[n(0)]
    pub seen: u64,
    /// At most a day, so that no daily e-mail is skipped.
    #[n(1)]
    pub minutes: u64,
}

impl Rule for CountMinutes {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(Right::new(Module::Privacy, Action::Erase, Object::Cluster))
    }

    fn level(&self) -> u32 {
        LEVEL_5
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        require((1..=waits::DAY_MINUTES).contains(&self.minutes), Field::Content)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        if waits::minute(context.view)? != self.seen {
            return Ok(Effects::unaudited(Changes::new()));
        }
        let mut edit = Edit::new(context.view);
        let now = self.seen.saturating_add(self.minutes);
        edit.put(waits::clock_key(), &now);
        people::finish_waits(context, &mut edit, now)?;
        let mut news: Vec<_> = wait_deadlines(context.view)?
            .into_iter()
            .filter(|(due, _)| waits::begins_a_day(*due, self.seen, now))
            .collect();
        news.dedup_by_key(|(_, kind)| *kind);
        news.into_iter().try_for_each(|(_, kind)| announce_in(context, &mut edit, kind))?;
        Ok(Effects::unaudited(edit.into_changes()))
    }
}

/// Whether an erasure, a rotation or a manager's link needs the wait clock to advance.
///
/// # Errors
/// The rows cannot be read.
pub fn is_waiting(view: &dyn View) -> Result<bool, ViewFault> {
    let now = waits::minute(view)?;
    Ok(wait_deadlines(view)?.into_iter().any(|(due, _)| due > now))
}

/// Returns the minute at which each wait ends, with the kind of its daily e-mail.
fn wait_deadlines(view: &dyn View) -> Result<Vec<(u64, Sensitive)>, ViewFault> {
    let erasures = rows::open_erasures(view)?.into_iter().filter_map(|row| match row.stage {
        Stage::Waiting(due) => Some((due, Sensitive::ErasureWaits)),
        _ => None,
    });
    let rotation = rotation::rows::rotation(view)?.filter(|row| row.stage == rotation::Stage::Proposed);
    let managers = people::waiting_managers(view)?.into_iter().map(|(_, due)| (due, Sensitive::ManagerWaits));
    Ok(erasures.chain(rotation.map(|row| (row.due_minute, Sensitive::RotationWaits))).chain(managers).collect())
}

/// The proposing unit reports that it had no provisional work after it had applied this minute of the wait clock.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteDrained(#[n(0)] pub u64);

impl Rule for NoteDrained {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(Right::new(Module::Privacy, Action::Erase, Object::Cluster))
    }

    fn level(&self) -> u32 {
        LEVEL_5
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        Ok(())
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        require(self.0 <= waits::minute(context.view)?, Field::Content)?;
        let drained = OutboxDrained { minute: self.0, at: context.at };
        Ok(Effects::unaudited(Effects::row(rows::drained_key(context.via), &drained).changes))
    }
}

/// Returns the units that may still hold provisional work, for an erasure whose wait ends at the minute `due`. A unit that was
/// removed from the cluster counts as lost.
///
/// # Errors
/// The rows cannot be read.
pub fn undrained_units(view: &dyn View, due: u64, now: ClusterTime) -> Result<Vec<NodeId>, ViewFault> {
    let counts = |word: OutboxDrained| {
        word.minute >= due && now.millis().saturating_sub(word.at.millis()) <= DRAINED_REPORT_TTL_MS
    };
    let mut units = Vec::new();
    for unit in layout::units(view)? {
        units.extend((!rows::drained(view, unit)?.is_some_and(counts)).then_some(unit));
    }
    Ok(units)
}
