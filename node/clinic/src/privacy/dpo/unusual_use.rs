//! Finds unusual use in the audit trail. It counts each use by the time when it happened, because a cut-off unit reports late. It
//! may find one use many times; the rules raise its alert once.
//!
//! A search by name notes a read of up to 50 patients, so only records, images and documents count as a person's reading of a
//! chart. A program is compared with its own busiest hour of the last 30 days, so a new one that reads many charts alerts once.
//! The alert about two places compares the web apps of two units, because the audit trail does not identify browsers.

use super::zone_of;
use plantao_node_rules::clinic::audit::{Action, AuditEntry, Module, Object};
use plantao_node_rules::clinic::people::LOCKOUT_MS;
use plantao_node_rules::clinic::people::programs::program;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::security::dpo::{
    AlertKind, PrivacySettings, ProgramBusiestHour, UnusualUse, recent_hourly_charts_max,
};
use plantao_node_rules::{ActorId, ClusterTime, PatientId, View, rows};
use plantao_node_store::chunks::bandwidth::zone::CalendarZone;
use std::collections::{BTreeMap, BTreeSet};

const MINUTE_MS: i64 = 60_000;
pub(super) const HOUR_MS: i64 = 60 * MINUTE_MS;
/// The time window for failed sign-ins, refused reads and use in two places.
const SHORT_MINUTES: i64 = 10;
/// The limit on patients remembered per actor and minute. An hour at this rate is far above every alert threshold.
const PATIENTS_MAX: usize = 5_000;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct AlertKindAndActor(AlertKind, Option<ActorId>);

#[derive(Default)]
struct MinuteCounts {
    patients: BTreeSet<PatientId>,
    events: u32,
    last: ClusterTime,
    /// The time at which this node read the minute's last entry.
    seen: ClusterTime,
}

/// A program through which a person worked, and the time of the last use.
type ProgramUse = (ActorId, ClusterTime);

#[derive(Default)]
pub(super) struct UsageCounter {
    minutes: BTreeMap<(AlertKindAndActor, i64), MinuteCounts>,
    /// The minutes whose preceding hour has gained entries since the last call of `find_unusual_uses`.
    changed: BTreeSet<(AlertKindAndActor, i64)>,
    /// For each person: the current use of a web app, and the one before.
    web_app_uses: BTreeMap<ActorId, (ProgramUse, Option<ProgramUse>)>,
    unusual_uses: Vec<UnusualUse>,
    /// The most charts read in one hour, by program and day, since the last call of `take_program_chart_peaks`.
    peaks: BTreeMap<(ActorId, u32), u32>,
}

/// The settings and state against which audit entries are judged.
pub(super) struct AlertContext<'a> {
    pub(super) view: &'a dyn View,
    pub(super) settings: PrivacySettings,
    pub(super) zone: &'a CalendarZone,
    pub(super) now: ClusterTime,
}

impl UsageCounter {
    /// Counts an audit entry, and returns whether it can be part of an unusual use.
    pub(super) fn count_entry(&mut self, entry: &AuditEntry, limits: &AlertContext<'_>) -> ViewResult<bool> {
        let actor = entry.actor;
        let at = entry.made_at.unwrap_or(entry.at);
        if let Some(through) = actor.via_program {
            self.detect_use_from_two_places(actor.id, through.program, at);
        }
        let is_chart = matches!(entry.module, Module::Records | Module::Images | Module::Documents);
        // A program with a secret can list every patient from the internet, so each of its patient reads counts.
        let has_secret = || program(limits.view, actor.id).map(|row| row.is_some());
        let series = match (entry.action, entry.object, entry.refusal) {
            (Action::Read, _, 0)
                if entry.patient.is_some() && actor.via_program.is_none() && (is_chart || has_secret()?) =>
            {
                AlertKindAndActor(AlertKind::ManyChartsByProgram, Some(actor.id))
            }
            (Action::Read, _, 0) if is_chart && entry.patient.is_some() => {
                let hour = zone_of(limits.view, actor.unit, limits.zone)?.local_time(at).hour();
                if limits.settings.is_night(hour.unsigned_abs()) {
                    self.record_unusual_use(AlertKind::Night, actor.id, at);
                }
                AlertKindAndActor(AlertKind::ManyCharts, Some(actor.id))
            }
            (Action::Read, _, 1..) => AlertKindAndActor(AlertKind::RefusedReads, Some(actor.id)),
            (Action::SignIn, Object::Person(login), 1..) => {
                let until = rows::person(limits.view, login)?.and_then(|row| row.access.locked_until);
                // Further attempts at a locked login belong to its alert.
                if until.is_some_and(|until| (1..=LOCKOUT_MS).contains(&(until.millis() - at.millis()))) {
                    self.record_unusual_use(AlertKind::Lockout, login, at);
                    return Ok(true);
                }
                AlertKindAndActor(AlertKind::FailedSignIns, None)
            }
            _ => return Ok(actor.via_program.is_some()),
        };
        let minute_number = at.millis().div_euclid(MINUTE_MS);
        let place = (series, minute_number);
        let minute = self.minutes.entry(place).or_default();
        (minute.events, minute.last, minute.seen) = (minute.events.saturating_add(1), minute.last.max(at), limits.now);
        if minute.patients.len() < PATIENTS_MAX {
            minute.patients.extend(entry.patient);
        }
        // A read that is reported late also counts for the later minutes that were already judged.
        let hour = self.minutes.range(place..(series, minute_number + HOUR_MS / MINUTE_MS));
        self.changed.extend(hour.map(|(place, _)| *place));
        Ok(true)
    }

    /// Returns the unusual uses found since the last call.
    pub(super) fn find_unusual_uses(&mut self, limits: &AlertContext<'_>) -> ViewResult<Vec<UnusualUse>> {
        for (series @ AlertKindAndActor(kind, actor), minute) in std::mem::take(&mut self.changed) {
            let last = |minutes: i64| {
                self.minutes.range((series, minute + 1 - minutes)..=(series, minute)).map(|(_, one)| one)
            };
            let events = || last(SHORT_MINUTES).map(|one| one.events).fold(0, u32::saturating_add);
            let charts = || {
                let patients: BTreeSet<_> = last(HOUR_MS / MINUTE_MS).flat_map(|one| &one.patients).collect();
                u32::try_from(patients.len()).unwrap_or(u32::MAX)
            };
            let settings = &limits.settings;
            let at = last(1).map(|one| one.last).max().unwrap_or_default();
            let (count, usual) = match (kind, actor) {
                (AlertKind::FailedSignIns, _) => (events(), settings.failed_sign_ins - 1),
                (AlertKind::RefusedReads, _) => (events(), settings.refused_reads - 1),
                (AlertKind::ManyChartsByProgram, Some(program)) => {
                    let count = charts();
                    let day = u32::try_from(minute / (24 * 60)).unwrap_or(0);
                    let peak = self.peaks.entry((program, day)).or_default();
                    *peak = count.max(*peak);
                    let busiest = recent_hourly_charts_max(limits.view, program, day)?;
                    (count, settings.charts_per_hour.max(busiest.saturating_mul(3)))
                }
                _ => (charts(), settings.charts_per_hour),
            };
            self.unusual_uses.extend((count > usual).then_some(UnusualUse { kind, actor, at, count }));
        }
        let is_recent = |time: ClusterTime| limits.now.millis() - time.millis() <= HOUR_MS;
        self.minutes.retain(|_, minute| is_recent(minute.seen));
        self.web_app_uses.retain(|_, ((_, at), _)| is_recent(*at));
        Ok(std::mem::take(&mut self.unusual_uses))
    }

    /// Removes and returns at most `limit` of the peaks that have grown.
    pub(super) fn take_program_chart_peaks(&mut self, limit: usize) -> Vec<ProgramBusiestHour> {
        let taken = std::iter::from_fn(|| self.peaks.pop_first()).take(limit);
        taken.map(|((program, day), charts)| ProgramBusiestHour { program, day, charts }).collect()
    }

    /// Tracks a person's web app. Moving to another one is normal after a failure; returning to the first within minutes is not.
    fn detect_use_from_two_places(&mut self, person: ActorId, program: ActorId, at: ClusterTime) {
        let (current, before) = self.web_app_uses.entry(person).or_insert(((program, at), None));
        let (current_program, current_at) = *current;
        if at < current_at {
            return;
        }
        let is_back =
            |(first, left): ProgramUse| first == program && at.millis() - left.millis() <= SHORT_MINUTES * MINUTE_MS;
        let is_unusual = current_program != program && before.replace(*current).is_some_and(is_back);
        *current = (program, at);
        if is_unusual {
            self.record_unusual_use(AlertKind::TwoPlaces, person, at);
        }
    }

    /// Records an unusual use, at most once an hour per kind and actor, because reading one chart reads many records.
    fn record_unusual_use(&mut self, kind: AlertKind, actor: ActorId, at: ClusterTime) {
        let is_same = |last: &UnusualUse| {
            (last.kind, last.actor) == (kind, Some(actor)) && (at.millis() - last.at.millis()).abs() < HOUR_MS
        };
        if !self.unusual_uses.iter().any(is_same) {
            self.unusual_uses.push(UnusualUse { kind, actor: Some(actor), at, count: 1 });
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_node_rules::command::ViaProgram;
    use plantao_node_rules::{Actor, MemView, NodeId, RecordId, Role};

    /// 19 April 2027, midnight in São Paulo.
    const MIDNIGHT_MS: i64 = 1_808_103_600_000;

    /// Builds the entry of a read through the web app numbered `web_app`. With 0, a program reads on its own behalf.
    fn read_entry(web_app: u8, patient: u8, minute: i64) -> AuditEntry {
        let through =
            (web_app > 0).then_some(ViaProgram { program: ActorId::from_bytes([web_app; 16]), is_asserted: false });
        AuditEntry {
            sequence: 0,
            index: 0,
            at: ClusterTime::saturating_from_millis(MIDNIGHT_MS + minute * MINUTE_MS),
            actor: Actor { id: ActorId::from_bytes([99; 16]), role: Role::Clinician, unit: None, via_program: through },
            via: NodeId(1),
            module: Module::Records,
            action: Action::Read,
            object: Object::Record(RecordId::default()),
            version: 1,
            patient: Some(PatientId::from_bytes([patient; 16])),
            unit: None,
            request_id: None,
            refusal: 0,
            previous: [0; 32],
            made_at: None,
        }
    }

    /// Returns the alerts for `entries`, which all arrive at once, two days late.
    fn unusual_uses(entries: impl IntoIterator<Item = AuditEntry>) -> Vec<AlertKind> {
        let (view, zone, mut tally) =
            (MemView::default(), CalendarZone::parse("America/Sao_Paulo").unwrap(), UsageCounter::default());
        let now = ClusterTime::saturating_from_millis(MIDNIGHT_MS + 48 * HOUR_MS);
        let limits = AlertContext { view: &view, settings: PrivacySettings::default(), zone: &zone, now };
        for entry in entries {
            tally.count_entry(&entry, &limits).unwrap();
        }
        Vec::from_iter(tally.find_unusual_uses(&limits).unwrap().iter().map(|one| one.kind).collect::<BTreeSet<_>>())
    }

    #[test]
    fn fifty_one_different_charts_in_an_hour_are_unusual() {
        let charts = |web_app, count: u8, minutes_apart: i64| {
            (0..count).map(move |n| read_entry(web_app, n, 600 + i64::from(n) * minutes_apart))
        };
        assert_eq!(unusual_uses(charts(1, 51, 1)), [AlertKind::ManyCharts]);
        assert_eq!(unusual_uses(charts(0, 51, 0)), [AlertKind::ManyChartsByProgram]);
        assert_eq!(unusual_uses(charts(1, 50, 0).chain(charts(1, 50, 0))), []);
        assert_eq!(unusual_uses(charts(1, 200, 2)), []);
        assert_eq!(
            unusual_uses(charts(1, 200, 0).map(|entry| AuditEntry { module: Module::Patients, ..entry })),
            [],
            "searches"
        );
    }

    #[test]
    fn reads_reported_out_of_order_still_raise_an_alert() {
        let (view, zone, mut tally) =
            (MemView::default(), CalendarZone::parse("America/Sao_Paulo").unwrap(), UsageCounter::default());
        let limits = AlertContext {
            view: &view,
            settings: PrivacySettings::default(),
            zone: &zone,
            now: read_entry(1, 0, 602).at,
        };
        let counts = [(30..51, 601), (0..30, 600)].map(|(patients, minute)| {
            for patient in patients {
                tally.count_entry(&read_entry(1, patient, minute), &limits).unwrap();
            }
            Vec::from_iter(tally.find_unusual_uses(&limits).unwrap().iter().map(|one| one.count))
        });
        assert_eq!(counts, [vec![], vec![51]]);
    }

    #[test]
    fn night_alert_uses_the_time_of_the_read_and_applies_only_to_people() {
        let at = |web_app, minute| unusual_uses([read_entry(web_app, 1, minute)]).contains(&AlertKind::Night);
        assert_eq!([180, 359, 360, 1_319, 1_320].map(|minute| at(1, minute)), [true, true, false, false, true]);
        assert!(!at(0, 180));
    }

    #[test]
    fn refusals_and_failed_sign_ins_raise_alerts_per_ten_minute_window() {
        let refused = |count, apart: i64| {
            (0..count).map(move |n| AuditEntry { refusal: 1001, ..read_entry(1, 1, 600 + n * apart) })
        };
        assert_eq!(
            [unusual_uses(refused(19, 0)), unusual_uses(refused(40, 1)), unusual_uses(refused(20, 0))],
            [vec![], vec![], vec![AlertKind::RefusedReads]]
        );
        let failed = |count| {
            refused(count, 0).map(|entry| AuditEntry {
                action: Action::SignIn,
                object: Object::Person(ActorId::default()),
                ..entry
            })
        };
        assert_eq!([unusual_uses(failed(29)), unusual_uses(failed(30))], [vec![], vec![AlertKind::FailedSignIns]]);
    }

    #[test]
    fn two_places_alert_needs_a_quick_return_to_the_first_web_app() {
        let web_app_uses = |pages: &[(u8, i64)]| {
            unusual_uses(pages.iter().map(|(web_app, minute)| read_entry(*web_app, 1, 600 + minute)))
        };
        assert_eq!(web_app_uses(&[(1, 0), (2, 1), (1, 2)]), [AlertKind::TwoPlaces]);
        assert_eq!(web_app_uses(&[(1, 0), (2, 1), (2, 2), (1, 30)]), []);
    }
}
