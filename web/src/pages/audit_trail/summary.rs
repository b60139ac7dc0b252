//! Folds the accesses to a patient's data into one line for each person and day.

use super::{action_time_ms, actor_name, describe_action};
use crate::common::fields::id_text;
use crate::common::time;
use crate::common::time::Zone;
use crate::pages::shared::words;
use jiff::civil::Date;
use plantao_proto::public::v1::{self, Module};
use std::collections::{BTreeMap, BTreeSet};

/// How much an access matters to somebody who asks who has seen a chart. The order is that of the page.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum AccessCategory {
    Emergency,
    Chart,
    Refused,
    /// An access to the retention period, a legal hold or an erasure.
    Privacy,
    Registration,
    /// The patient's name was on an open agenda.
    Agenda,
    /// A node recorded its copies of the patient's files.
    Copies,
}

pub(super) struct DaySummary {
    pub(super) date: Date,
    pub(super) lines: Vec<ActorSummary>,
}

pub(super) struct ActorSummary {
    pub(super) actor: String,
    pub(super) name: String,
    /// The category of the line's most significant access.
    pub(super) weight: AccessCategory,
    is_program: bool,
    roles: BTreeSet<String>,
    units: BTreeSet<String>,
    first_ms: i64,
    last_ms: i64,
    counts: BTreeMap<(AccessCategory, String), u32>,
    time: String,
}

/// Groups the accesses by day, newest first. Within a day, the people who opened the chart come first.
pub(super) fn summarize_by_day(accesses: &[v1::Access], zone: &Zone) -> Vec<DaySummary> {
    let mut days: BTreeMap<Date, BTreeMap<&[u8], ActorSummary>> = BTreeMap::new();
    for access in accesses {
        let Some(entry) = &access.entry else { continue };
        let lines = days.entry(zone.day(action_time_ms(entry))).or_default();
        lines.entry(&entry.actor_id).or_insert_with(|| ActorSummary::new(access, entry)).add_access(access, entry);
    }
    let day = |(date, lines): (Date, BTreeMap<&[u8], ActorSummary>)| {
        let mut lines: Vec<ActorSummary> = lines.into_values().collect();
        lines.sort_by_key(|line| (line.weight, line.is_program, line.first_ms));
        for line in &mut lines {
            let first = zone.clock_time(line.first_ms);
            let is_one_minute = first == zone.clock_time(line.last_ms);
            line.time = if is_one_minute { first } else { zone.time_range(line.first_ms, line.last_ms) };
        }
        DaySummary { date, lines }
    };
    days.into_iter().rev().map(day).collect()
}

impl AccessCategory {
    fn from_entry(entry: &v1::AuditEntry) -> Self {
        match entry.module() {
            Module::Privacy if entry.refusal == 0 => Self::Privacy,
            _ if entry.role == "node" => Self::Copies,
            _ if entry.refusal != 0 => Self::Refused,
            _ if entry.action == "emergency" => Self::Emergency,
            _ if entry.object_kind == "agenda" => Self::Agenda,
            Module::Patients | Module::Agenda | Module::People => Self::Registration,
            Module::Consents if entry.action == "revoke" => Self::Registration,
            // Only professionals open the pending items of a chart.
            Module::Pending if entry.role != "clinician" => Self::Registration,
            // Every other module that names a patient holds clinical content, and a future module is assumed to as well.
            _ => Self::Chart,
        }
    }

    /// Returns the label and CSS class.
    pub(super) const fn label(self) -> (&'static str, &'static str) {
        match self {
            Self::Emergency => ("Emergência", "bad"),
            Self::Chart => ("Prontuário", "booked"),
            Self::Refused => ("Tentativa recusada", "warn"),
            Self::Privacy => ("Privacidade", "booked"),
            Self::Registration => ("Cadastro ou agendamento", "mute"),
            Self::Agenda => ("Só a agenda", "mute"),
            Self::Copies => ("Cópias automáticas", "mute"),
        }
    }
}

impl DaySummary {
    pub(super) fn title(&self) -> String {
        time::date_with_year(self.date)
    }
}

impl ActorSummary {
    fn new(access: &v1::Access, entry: &v1::AuditEntry) -> Self {
        Self {
            actor: id_text(&entry.actor_id),
            name: actor_name(access, entry),
            weight: AccessCategory::from_entry(entry),
            is_program: entry.program_id.is_empty(),
            roles: BTreeSet::new(),
            units: BTreeSet::new(),
            first_ms: action_time_ms(entry),
            last_ms: action_time_ms(entry),
            counts: BTreeMap::new(),
            time: String::new(),
        }
    }

    fn add_access(&mut self, access: &v1::Access, entry: &v1::AuditEntry) {
        let weight = AccessCategory::from_entry(entry);
        self.weight = self.weight.min(weight);
        // Reads enter the audit trail in batches, so the trail is not strictly in time order.
        (self.first_ms, self.last_ms) =
            (self.first_ms.min(action_time_ms(entry)), self.last_ms.max(action_time_ms(entry)));
        if access.repetitions > 0 {
            self.first_ms = self.first_ms.min(access.first_ms);
        }
        *self.counts.entry((weight, describe_action(entry))).or_default() += access.repetitions + 1;
        self.roles.insert(entry.role.clone());
        self.units.insert(access.unit.clone());
    }

    /// "recepção · centro · 08:02–17:40"
    pub(super) fn details_line(&self) -> String {
        let roles = words::format_roles(&Vec::from_iter(self.roles.clone()));
        let units = self.units.iter().filter(|unit| !unit.is_empty()).cloned();
        std::iter::once(roles).chain(units).chain([self.time.clone()]).collect::<Vec<_>>().join(" · ")
    }

    /// "consultou: registro (22×), criou: registro"
    pub(super) fn actions(&self) -> String {
        let parts =
            self.counts.iter().map(|((weight, action), count)| match (*weight == AccessCategory::Refused, *count) {
                (false, 1) => action.clone(),
                (false, count) => format!("{action} ({count}×)"),
                (true, 1) => format!("{action} (recusado)"),
                (true, count) => format!("{action} (recusado {count}×)"),
            });
        parts.collect::<Vec<_>>().join(", ")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR_MS: i64 = 3_600_000;
    /// 22 December 2026, midnight in São Paulo.
    const MIDNIGHT_MS: i64 = 1_797_908_400_000;

    fn read_access(person: u8, hour: i64, module: Module, object_kind: &str) -> v1::Access {
        let entry = v1::AuditEntry {
            at_ms: MIDNIGHT_MS + hour * HOUR_MS,
            actor_id: vec![person; 16].into(),
            module: module.into(),
            action: "read".to_owned(),
            object_kind: object_kind.to_owned(),
            ..Default::default()
        };
        v1::Access { entry: Some(entry), name: format!("Pessoa {person}"), ..Default::default() }
    }

    #[test]
    fn summary_has_one_line_per_person_and_day_with_chart_readers_first() {
        let mut accesses = vec![read_access(1, 8, Module::Agenda, "agenda"); 81];
        accesses.extend([read_access(2, 9, Module::Agenda, "agenda"), read_access(3, 10, Module::Patients, "patient")]);
        accesses.extend(vec![read_access(2, 23, Module::Records, "record"); 22]);
        accesses.push(read_access(1, 24, Module::Agenda, "agenda"));
        let days = summarize_by_day(&accesses, &Zone::from_name("America/Sao_Paulo"));
        let lines = days.iter().flat_map(|day| day.lines.iter().map(move |line| (day.date.day(), line)));
        let summaries: Vec<_> =
            lines.map(|(day, line)| format!("{day} {} {} {}", line.name, line.time, line.actions())).collect();
        let expected = [
            "23 Pessoa 1 00:00 consultou: agenda",
            "22 Pessoa 2 09:00–23:00 consultou: registro (22×), consultou: agenda",
            "22 Pessoa 3 10:00 consultou: paciente",
            "22 Pessoa 1 08:00 consultou: agenda (81×)",
        ];
        assert_eq!(summaries, expected);
    }
}
