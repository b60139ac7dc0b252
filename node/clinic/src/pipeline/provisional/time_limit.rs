//! The time limit of provisional work, and the data that staff may read in each phase.
//!
//! ```text
//! last contact ── usual ──► accept_for ── extended, by a manager ──► at most 14 days ── overdue ──►
//!                 all that a role allows  other units' charts need an emergency          the day's agenda and allergies
//! ```
//! An extension is a request in the outbox. So it survives a restart, reaches the audit trail, and ends with its outage.
//!
//! The time that counts is the larger of the running time without a majority, and the time on the clock minus 30 days.
//! The code that records reads for the audit trail enforces the limit, because all content passes through it.

use super::settings::EXTENDED_MAX;
use crate::pipeline::lists::bookings_page;
use crate::pipeline::provisional::majority::MajorityStatus;
use crate::pipeline::{Error, Result, add_ms};
use plantao_net::archive::DAY_MS;
use plantao_net::time::signed_millis;
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::clinic::people::may_open_chart;
use plantao_node_rules::command::AppointmentState;
use plantao_node_rules::rows::{AgendaOwner, PersonRow};
use plantao_node_rules::{Actor, Interval, PatientId, Role, rows};
use plantao_proto::fhir::ALLERGY;

/// The default time limit, and the length of one extension. It covers a long weekend.
pub(crate) const DEFAULT_LIMIT_MS: i64 = 3 * DAY_MS;
/// The node uses no time zone. In every time zone, all of today is within this distance of now.
const TODAY_WITHIN_MS: i64 = 25 * 3_600_000;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum OutageTimeLimitState {
    Usual,
    Extended,
    Overdue,
}

impl MajorityStatus<'_> {
    /// Returns this node's `outbox.accept_for` setting.
    pub fn accept_for_ms(&self) -> Option<i64> {
        self.outbox().settings.accept_for.map(signed_millis)
    }

    /// Returns the time limit for a unit with this setting. By default a cluster's only unit has none, because no other unit can
    /// dismiss a person or book a slot.
    pub fn time_limit_for(&self, accept_for_ms: Option<i64>) -> Option<i64> {
        let units = || self.consensus().status().members.iter().filter(|one| one.member.keyed).count();
        accept_for_ms.or_else(|| (units() != 1).then_some(DEFAULT_LIMIT_MS))
    }

    /// Returns the extended time limit that managers have granted in this outage.
    pub(crate) fn extended_time_limit_ms(&self) -> Option<i64> {
        let since = self.confirmed_at();
        self.outbox().queue().extension.filter(|(made_at, _)| *made_at >= since).map(|(_, limit_ms)| limit_ms)
    }

    pub(crate) fn limit_ms(&self) -> Option<i64> {
        Some(self.time_limit_for(self.accept_for_ms())?.max(self.extended_time_limit_ms().unwrap_or(0)))
    }

    pub(crate) fn outage_time_limit_state(&self) -> OutageTimeLimitState {
        let has_requests = !self.outbox().queue().requests.is_empty();
        // While requests are waiting, the node accepts new ones right from its start. So the limit must apply at once, or a
        // restart would gain time.
        let is_alone = self.is_cut_off() || (has_requests && !self.has_majority());
        let is_past =
            |limit_ms: Option<i64>| limit_ms.is_some_and(|limit_ms| limit_ms > 0 && self.cut_off_ms() > limit_ms);
        match () {
            () if !is_alone || !is_past(self.time_limit_for(self.accept_for_ms())) => OutageTimeLimitState::Usual,
            () if is_past(self.limit_ms()) => OutageTimeLimitState::Overdue,
            () => OutageTimeLimitState::Extended,
        }
    }

    /// Returns the time limit that an extension would grant now. A form that is sent twice extends only once.
    pub(crate) fn limit_if_extended_ms(&self) -> Option<i64> {
        let settings = &self.outbox().settings;
        let used_ms = self.cut_off_ms();
        let is_allowed = settings.may_extend.unwrap_or(settings.accept_for.is_none());
        let limit_ms = self.limit_ms().filter(|limit_ms| is_allowed && *limit_ms > 0 && self.is_cut_off());
        let is_near = |limit_ms: &i64| self.extended_time_limit_ms().is_none() || limit_ms - used_ms <= 2 * DAY_MS;
        let from_ms = limit_ms.filter(is_near).map(|limit_ms| limit_ms.max(used_ms));
        let from_ms = from_ms.filter(|ms| *ms < signed_millis(EXTENDED_MAX));
        from_ms.map(|from_ms| (from_ms + DEFAULT_LIMIT_MS).min(signed_millis(EXTENDED_MAX)))
    }

    pub(crate) fn extension_granted_by(&self, person: &PersonRow) -> Result<i64> {
        let is_here = self.home_unit()?.is_some_and(|home| person.units.is_empty() || person.units.contains(&home));
        let may_extend = self.skips_leader() && is_here && person.duties().roles().contains(&Role::Manager);
        self.limit_if_extended_ms().filter(|_| may_extend).ok_or(Error::Denied)
    }

    /// Whether the patient is registered or treated in this node's home unit. A provisional booking does not count, because a
    /// dismissed person could have made it.
    pub(crate) fn is_patient_of_home_unit(&self, actor: &Actor, patient: PatientId, reach_ms: i64) -> Result<bool> {
        let view = self.view();
        let unit = self.home_unit()?;
        for id in rows::merged_registrations(view, patient)? {
            if rows::patient(view, id)?.map(|row| row.unit) == unit {
                return Ok(true);
            }
        }
        let now = self.consensus().cluster_time();
        Ok(may_open_chart(&**self.state(), &Actor { unit, ..*actor }, patient, now, reach_ms)?)
    }

    pub(crate) fn is_booked_today(&self, actor: &Actor, patient: PatientId) -> Result<bool> {
        let home = self.home_unit()?.filter(|home| actor.unit.is_none_or(|own| own == *home));
        for id in rows::merged_registrations(self.view(), patient)? {
            let bookings = bookings_page(self.view(), AgendaOwner::Patient(id), self.today_interval()?)?;
            if bookings.iter().any(|(_, row)| Some(row.slot.unit) == home && row.state != AppointmentState::Cancelled) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Whether the expired time limit restricts this actor. It restricts sessions only: programs read with their certificates, as
    /// on any node without a majority.
    pub(crate) fn expired_limit_restricts(&self, actor: &Actor) -> bool {
        actor.via_program.is_some_and(|through| !through.is_asserted)
            && self.outage_time_limit_state() == OutageTimeLimitState::Overdue
    }

    pub(crate) fn is_readable_past_time_limit(
        &self,
        actor: &Actor,
        object: Object,
        patient: Option<PatientId>,
    ) -> Result<bool> {
        Ok(match (object, patient.filter(|_| actor.role == Role::Clinician)) {
            (Object::Agenda { unit, days, .. }, _) => {
                let today = self.today_interval()?;
                Some(unit) == self.home_unit()? && today.start <= days.start && days.end <= today.end
            }
            (Object::Record(id), _) if rows::record(self.view(), id)?.is_some_and(|row| row.kind != ALLERGY) => false,
            (Object::Record(_) | Object::Patient(_) | Object::Many, Some(patient)) => {
                self.is_booked_today(actor, patient)?
            }
            _ => false,
        })
    }

    fn today_interval(&self) -> Result<Interval> {
        let now = self.time_of_day()?;
        Ok(Interval { start: add_ms(now, -TODAY_WITHIN_MS), end: add_ms(now, TODAY_WITHIN_MS) })
    }
}
