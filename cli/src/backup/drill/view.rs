//! Drills as tables and as JSON.

use crate::output::json::signed_files_json;
use crate::output::{Cell, Formatter, Report, StateLabels, Table, Tone};
use crate::time::{rfc3339, rfc3339_if_set};
use plantao_json::{Object, object};
use plantao_messages::{Lang, format_span, say};
use plantao_net::system::shell::shell_word;
use plantao_proto::admin::v1::{Drill, DrillDue, DrillMeasure, DrillScenario, DrillVerdict};
use plantao_text::{Phrase, text};

/// Returns the scenario's command-line name, which is the same in every language.
pub(crate) fn scenario_name(scenario: DrillScenario) -> String {
    scenario.as_str_name().trim_start_matches("DRILL_SCENARIO_").to_lowercase().replace('_', "-")
}

fn verdict_labels(drill: &Drill) -> StateLabels {
    let (json_key, phrase, tone) = match drill.verdict() {
        DrillVerdict::Unspecified => ("running", Phrase("backup-running"), Tone::Plain),
        DrillVerdict::Passed => ("passed", Phrase("backup-passed"), Tone::Plain),
        DrillVerdict::GoalMissed => ("goal_missed", Phrase("backup-goal-missed"), Tone::Bad),
        DrillVerdict::Failed => ("failed", Phrase("backup-failed-word"), Tone::Bad),
        DrillVerdict::Stopped => ("stopped", Phrase("backup-stopped"), Tone::Plain),
    };
    StateLabels { json_key, phrase, tone }
}

fn finding_text(lang: Lang, drill: &Drill) -> Option<String> {
    (!drill.finding.is_empty()).then(|| lang.say(drill.failure_text()))
}

/// Returns the worst RPO of `measures`, marked if it misses its goal.
fn rpo_cell(drill: &Drill, measures: &[DrillMeasure]) -> Cell {
    goal_cell("", measures.iter().map(|one| one.rpo_ms).max(), drill.rpo_goal_ms)
}

/// Returns the worst RTO of `measures`, marked if it misses its goal.
fn rto_cell(drill: &Drill, measures: &[DrillMeasure]) -> Cell {
    let mark = if measures.iter().any(|one| one.estimated) { "≈ " } else { "" };
    goal_cell(mark, measures.iter().map(|one| one.rto_ms).max(), drill.rto_goal_ms)
}

fn goal_cell(mark: &str, worst_ms: Option<u64>, goal_ms: u64) -> Cell {
    let Some(ms) = worst_ms else { return "–".into() };
    Cell::new(format!("{mark}{}", format_span(ms)), if ms > goal_ms { Tone::Bad } else { Tone::Plain })
}

fn to_json(drill: &Drill) -> Object {
    let measure = |one: &DrillMeasure| {
        object! {
            module: &str = &one.module,
            restored: u64 = one.restored,
            live: u64 = one.live,
            compared: u64 = one.compared,
            rpo_ms: u64 = one.rpo_ms,
            rto_ms: u64 = one.rto_ms,
            estimated: bool = one.estimated,
        }
    };
    object! {
        number: u32 = drill.number,
        scenario: String = scenario_name(drill.scenario()),
        node: &str = &drill.node_name,
        source: &str = if drill.scenario() == DrillScenario::Ransomware { "backup" } else { "node_archive" },
        started_at: Option<String> = rfc3339(drill.started_ms),
        ended_at: Option<String> = rfc3339_if_set(drill.ended_ms),
        verdict: &str = verdict_labels(drill).json_key,
        finding: &str = &drill.finding,
        rpo_goal_ms: u64 = drill.rpo_goal_ms,
        rto_goal_ms: u64 = drill.rto_goal_ms,
        measures: Vec<Object> = drill.measures.iter().map(measure).collect(),
    }
}

pub(super) fn drill_report(lang: Lang, drill: &Drill) -> Report {
    let number = drill.number;
    let verdict = verdict_labels(drill).phrase;
    let scenario = &scenario_name(drill.scenario());
    let footer = [
        Some(say!(lang, "backup-drill-title", number, scenario, node = drill.node_name, verdict)),
        finding_text(lang, drill),
        (drill.scenario() != DrillScenario::Ransomware).then(|| say!(lang, "backup-own-archive")),
        (!drill.measures.is_empty())
            .then(|| say!(lang, "backup-goals", rpo_ms = drill.rpo_goal_ms, rto_ms = drill.rto_goal_ms)),
        drill.measures.iter().any(|one| one.estimated).then(|| say!(lang, "backup-estimated")),
        Some(say!(lang, "backup-report-next", number)),
    ];
    let table = Table::of(&drill.measures)
        .left(Phrase("module"), |one| say!(lang, "audit-key", key = one.module))
        .number(Phrase("backup-restored"), |one| one.restored.to_string())
        .number(Phrase("live"), |one| one.live.to_string())
        .number(Phrase("backup-compared"), |one| one.compared.to_string())
        .number(Phrase("backup-rpo"), |one| rpo_cell(drill, std::slice::from_ref(one)))
        .number(Phrase("backup-rto"), |one| rto_cell(drill, std::slice::from_ref(one)))
        .with_footer(footer.into_iter().flatten());
    Report::one("drill", "drill", to_json(drill), table)
}

pub(super) fn list_report(reader: &Formatter<'_>, drills: &[Drill]) -> Report {
    let finding = |drill: &Drill| Some(format!("{}: {}", drill.number, finding_text(reader.lang, drill)?));
    let table = Table::of(drills)
        .left(Phrase("id"), |drill| drill.number.to_string())
        .left(Phrase("start"), |drill| reader.format_time(drill.started_ms))
        .left(Phrase("backup-scenario"), |drill| scenario_name(drill.scenario()))
        .left(Phrase("node"), |drill| &drill.node_name)
        .left(Phrase("outcome"), |drill| verdict_labels(drill).cell(reader.lang))
        .number(Phrase("backup-rpo"), |drill| rpo_cell(drill, &drill.measures))
        .number(Phrase("backup-rto"), |drill| rto_cell(drill, &drill.measures))
        .with_footer(drills.iter().filter_map(finding));
    Report::many("drills", "drills", drills.iter().map(to_json), table)
}

pub(super) fn overdue_drills_report(reader: &Formatter<'_>, overdue: &[DrillDue]) -> Report {
    let value = |one: &DrillDue| {
        object! {
            scenario: String = scenario_name(one.scenario()),
            restored_at: Option<String> = rfc3339_if_set(one.restored_ms),
        }
    };
    let first = overdue.first().map(|one| scenario_name(one.scenario()));
    let next = first.as_ref().map_or(text!("backup-none-overdue"), |scenario| text!("backup-run-next", scenario));
    let last = |one: &DrillDue| match one.restored_ms {
        0 => reader.lang.localize(Phrase("backup-never-word")).to_owned(),
        ms => reader.format_time(ms),
    };
    let table = Table::of(overdue)
        .left(Phrase("backup-scenario"), |one| scenario_name(one.scenario()))
        .left(Phrase("backup-last-restore"), last)
        .with_footer([reader.lang.say(next)]);
    Report::many("drills_overdue", "scenarios", overdue.iter().map(value), table)
}

/// How to check a signed report, given the paths of the report, its signature and the key.
pub(crate) fn verify_command_hint(lang: Lang, paths: &[String; 3]) -> String {
    let [report, signature, key] = paths.each_ref().map(|path| shell_word(path));
    let command = &format!("openssl pkeyutl -verify -pubin -inkey {key} -rawin -in {report} -sigfile {signature}");
    say!(lang, "backup-verify-with", command)
}

pub(super) fn saved_files_report(lang: Lang, paths: &[String; 3]) -> Report {
    let [report, _, key] = paths;
    let fields = vec![(Phrase("file"), report.into()), (Phrase("public-key"), key.into())];
    let table = Table::from_fields(lang, fields).with_footer([verify_command_hint(lang, paths)]);
    Report::one("drill_report", "files", signed_files_json(paths), table)
}

#[cfg(test)]
pub(crate) mod samples {
    //! Fixed drills for golden files: a drill from yesterday's backup disk, and a drill that had to stop.

    use super::*;
    use crate::golden::{SAMPLE_TIME_MS, zone};

    fn drills() -> [Drill; 2] {
        let measure = |(module, restored, live): (&str, u64, u64)| DrillMeasure {
            module: module.into(),
            restored,
            live,
            compared: 30,
            rpo_ms: (live - restored) * 3_600_000,
            rto_ms: 190_000,
            estimated: true,
        };
        let late = Drill {
            number: 12,
            scenario: DrillScenario::Ransomware.into(),
            node_name: "centro".into(),
            started_ms: SAMPLE_TIME_MS,
            ended_ms: SAMPLE_TIME_MS + 9_000,
            verdict: DrillVerdict::GoalMissed.into(),
            finding: String::new(),
            finding_text: None,
            rpo_goal_ms: 900_000,
            rto_goal_ms: 900_000,
            measures: [
                ("agenda", 1_030, 1_048),
                ("records", 14_580, 14_592),
                ("images", 32, 32),
                ("backups", 740, 740),
            ]
            .map(measure)
            .into(),
        };
        let verdict = DrillVerdict::Stopped.into();
        let why = text!("drill-needs-memory");
        let finding = why.english();
        let finding_text = Some((&why).into());
        [late.clone(), Drill { number: 11, verdict, finding, finding_text, measures: Vec::new(), ..late }]
    }

    pub(crate) fn late_drill_report(lang: Lang) -> Report {
        drill_report(lang, &drills()[0])
    }

    pub(crate) fn all_drills_report(lang: Lang) -> Report {
        list_report(&Formatter { lang, zone: &zone() }, &drills())
    }

    pub(crate) fn overdue_report(lang: Lang) -> Report {
        let due =
            |scenario: DrillScenario, restored_ms| DrillDue { scenario: scenario.into(), restored_ms, overdue: true };
        overdue_drills_report(
            &Formatter { lang, zone: &zone() },
            &[due(DrillScenario::Ransomware, 0), due(DrillScenario::NetworkLoss, SAMPLE_TIME_MS)],
        )
    }

    pub(crate) fn sample_saved_report(lang: Lang) -> Report {
        saved_files_report(lang, &["", ".sig", ".pub"].map(|ending| format!("simulado-12.json{ending}")))
    }
}
