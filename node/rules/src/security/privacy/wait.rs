//! The waits before a confirmed erasure: seven days, and the delivery of every unit's provisional work.

use super::rows::{ErasureProgress, OutboxDrained};
use crate::base::id::NodeId;
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, View};
use crate::clinic::erasure_rows;
use crate::clinic::people;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::require;
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{Edit, ViewResult};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult, requires_right};
use crate::model::wait_clock;
use crate::ops::members::layout;
use crate::ops::notices::{SensitiveKind, announce_in_edit};
use crate::security::rotation;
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
    requires_right!(Module::Privacy, Action::Erase, Object::Cluster);

    fn check_limits(&self) -> Result<(), Rejection> {
        require((1..=wait_clock::DAY_MINUTES).contains(&self.minutes), Field::Content)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        if wait_clock::current_minute(context.view)? != self.seen {
            return Ok(Effects::unaudited(Changes::new()));
        }
        let mut edit = Edit::new(context.view);
        let now = self.seen.saturating_add(self.minutes);
        edit.put(wait_clock::wait_clock_row_key(), &now);
        people::activate_due_invitations(context, &mut edit, now)?;
        let mut announcements = wait_deadlines(context.view)?;
        announcements.retain(|(due, _)| wait_clock::countdown_loses_a_day(*due, self.seen, now));
        announcements.dedup_by_key(|(_, kind)| *kind);
        announcements.into_iter().try_for_each(|(_, kind)| announce_in_edit(context, &mut edit, kind))?;
        Ok(Effects::unaudited(edit.into_changes()))
    }
}

/// Whether an erasure, a rotation or a manager's link needs the wait clock to advance.
///
/// # Errors
/// The rows cannot be read.
pub fn has_unexpired_waiting_period(view: &dyn View) -> ViewResult<bool> {
    let now = wait_clock::current_minute(view)?;
    Ok(wait_deadlines(view)?.into_iter().any(|(due, _)| due > now))
}

/// Returns the minute at which each wait ends, with the kind of its daily e-mail.
fn wait_deadlines(view: &dyn View) -> ViewResult<Vec<(u64, SensitiveKind)>> {
    let erasures = erasure_rows::open_erasures(view)?.into_iter().filter_map(|row| match row.stage {
        ErasureProgress::Waiting(due) => Some((due, SensitiveKind::ErasureWaits)),
        _ => None,
    });
    let rotation = rotation::rows::rotation(view)?.filter(|row| row.stage == rotation::RotationStage::Proposed);
    let managers =
        people::manager_invitation_waits(view)?.into_iter().map(|(_, due)| (due, SensitiveKind::ManagerWaits));
    Ok(erasures.chain(rotation.map(|row| (row.due_minute, SensitiveKind::RotationWaits))).chain(managers).collect())
}

/// The proposing unit reports that it had no provisional work after it had applied this minute of the wait clock.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteDrained(#[n(0)] pub u64);

impl Rule for NoteDrained {
    requires_right!(Module::Privacy, Action::Erase, Object::Cluster);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        require(self.0 <= wait_clock::current_minute(context.view)?, Field::Content)?;
        let drained = OutboxDrained { minute: self.0, at: context.now };
        Ok(Effects::unaudited(Effects::row(1, erasure_rows::outbox_drained_row_key(context.via), &drained).changes))
    }
}

/// Returns the units that may still hold provisional work, for an erasure whose wait ends at the minute `due`. A unit that was
/// removed from the cluster counts as lost.
///
/// # Errors
/// The rows cannot be read.
pub fn units_lacking_outbox_report(view: &dyn View, due: u64, now: ClusterTime) -> ViewResult<Vec<NodeId>> {
    let counts = |report: OutboxDrained| {
        report.minute >= due && now.millis().saturating_sub(report.at.millis()) <= DRAINED_REPORT_TTL_MS
    };
    let mut units = Vec::new();
    for unit in layout::members_with_root_key(view)? {
        units.extend((!erasure_rows::outbox_drained_report(view, unit)?.is_some_and(counts)).then_some(unit));
    }
    Ok(units)
}
