//! The command that tracks [the time of day](crate::model::time_of_day) while cluster time is ahead of it and stands still.

use crate::base::time::ClusterTime;
use crate::base::view::{Changes, View};
use crate::clinic::people;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::reject_if;
use crate::model::outcome::Rejection;
use crate::model::row::{ViewResult, put};
use crate::model::rule::{Effects, Rule, RuleContext, RuleResult, requires_right};
use crate::model::time_of_day::{TimeOfDayRow, time_of_day, time_of_day_key};
use crate::ops::members;
use minicbor::{Decode, Encode};

/// The leader reports the time on which the clocks of a majority agree.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteTimeOfDay(#[n(0)] pub ClusterTime);

impl NoteTimeOfDay {
    /// Whether the reported time can be right. A date before the cluster was created comes from dead clock batteries.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub fn is_plausible(self, view: &dyn View) -> ViewResult<bool> {
        Ok(members::rows::cluster(view)?.is_some_and(|cluster| cluster.created_at <= self.0))
    }
}

impl Rule for NoteTimeOfDay {
    requires_right!(Module::Cluster, Action::ChangeState, Object::Cluster);

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let day = self.0.min(context.now);
        let mut changes = Changes::new();
        reject_if(!self.is_plausible(context.view)?, Rejection::TimeOutOfRange)?;
        put(&mut changes, time_of_day_key(), &TimeOfDayRow { cluster_time: context.now, time_of_day: day });
        // A lockout or session that began while the clocks were ahead would otherwise last until the real date catches up.
        for mut person in people::rows::people(context.view)? {
            let access = person.access.clone().cap_expiries(day);
            if access != person.access {
                person.access = access;
                put(&mut changes, people::rows::person_row_key(person.id), &person);
            }
        }
        // A join token expires by cluster time, which stands still. So its expiry moves back by the real time since the last
        // report.
        let passed_ms = day.millis().saturating_sub(time_of_day(context.view, context.now)?.millis());
        if passed_ms > 0 {
            for mut row in members::rows::join_tokens(context.view, members::TOKENS_MAX)? {
                row.not_after = ClusterTime::saturating_from_millis(row.not_after.millis().saturating_sub(passed_ms));
                put(&mut changes, members::rows::join_token_row_key(&row.token), &row);
            }
        }
        Ok(Effects::unaudited(changes))
    }
}
