//! Drills as tables and as JSON.

use crate::output::json::signed_files_json;
use crate::output::{Cell, Column, Formatter, Items, Report, StateLabels, Table, Tone};
use crate::time::rfc3339;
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

/// Returns the RPO and RTO cells: the worst of `measures`, marked if it misses its goal.
fn rpo_rto_cells(drill: &Drill, measures: &[DrillMeasure]) -> [Cell; 2] {
    let cell = |mark: &str, of: fn(&DrillMeasure) -> u64, goal_ms| match measures.iter().map(of).max() {
        Some(ms) => Cell {
            text: format!("{mark}{}", format_span(ms)),
            tone: if ms > goal_ms { Tone::Bad } else { Tone::Plain },
        },
        None => "–".into(),
    };
    let mark = if measures.iter().any(|one| one.estimated) { "≈ " } else { "" };
    [cell("", |one| one.rpo_ms, drill.rpo_goal_ms), cell(mark, |one| one.rto_ms, drill.rto_goal_ms)]
}

fn to_json(drill: &Drill) -> Object {
    let measure = |one: &DrillMeasure| {
        let DrillMeasure { module, restored, live, compared, rpo_ms, rto_ms, estimated } = one;
        object! {
            module: &str = module,
            restored: u64 = *restored,
            live: u64 = *live,
            compared: u64 = *compared,
            rpo_ms: u64 = *rpo_ms,
            rto_ms: u64 = *rto_ms,
            estimated: bool = *estimated,
        }
    };
    object! {
        number: u32 = drill.number,
        scenario: String = scenario_name(drill.scenario()),
        node: &str = &drill.node_name,
        source: &str = if drill.scenario() == DrillScenario::Ransomware { "backup" } else { "node_archive" },
        started_at: Option<String> = rfc3339(drill.started_ms),
        ended_at: Option<String> = (drill.ended_ms != 0).then(|| rfc3339(drill.ended_ms)).flatten(),
        verdict: &str = verdict_labels(drill).json_key,
        finding: &str = &drill.finding,
        rpo_goal_ms: u64 = drill.rpo_goal_ms,
        rto_goal_ms: u64 = drill.rto_goal_ms,
        measures: Vec<Object> = drill.measures.iter().map(measure).collect(),
    }
}

pub(super) fn drill_report(lang: Lang, drill: &Drill) -> Report {
    let row = |one: &DrillMeasure| {
        let counts = [one.restored, one.live, one.compared].map(|count| count.to_string().into());
        [Cell::from(say!(lang, "audit-key", key = one.module))]
            .into_iter()
            .chain(counts)
            .chain(rpo_rto_cells(drill, std::slice::from_ref(one)))
            .collect()
    };
    let figures = [
        Phrase("backup-restored"),
        Phrase("live"),
        Phrase("backup-compared"),
        Phrase("backup-rpo"),
        Phrase("backup-rto"),
    ];
    let columns = [Column::left(Phrase("module"))].into_iter().chain(figures.map(Column::number)).collect();
    let number = drill.number;
    let scenario = &scenario_name(drill.scenario());
    let footer = [
        Some(say!(
            lang,
            "backup-drill-title",
            number,
            scenario,
            node = drill.node_name,
            verdict = verdict_labels(drill).phrase
        )),
        finding_text(lang, drill),
        (drill.scenario() != DrillScenario::Ransomware).then(|| say!(lang, "backup-own-archive")),
        (!drill.measures.is_empty())
            .then(|| say!(lang, "backup-goals", rpo_ms = drill.rpo_goal_ms, rto_ms = drill.rto_goal_ms)),
        drill.measures.iter().any(|one| one.estimated).then(|| say!(lang, "backup-estimated")),
        Some(say!(lang, "backup-report-next", number)),
    ];
    let table = Table {
        footer: footer.into_iter().flatten().collect(),
        ..Table::new(columns, drill.measures.iter().map(row).collect())
    };
    Report { kind: "drill", head: Object::default(), items: Items::One("drill", to_json(drill)), table }
}

pub(super) fn list_report(reader: &Formatter<'_>, drills: &[Drill]) -> Report {
    let row = |drill: &Drill| {
        let StateLabels { phrase: word, tone, .. } = verdict_labels(drill);
        let about = [
            drill.number.to_string(),
            reader.format_time(drill.started_ms),
            scenario_name(drill.scenario()),
            drill.node_name.clone(),
        ];
        let verdict = Cell { text: reader.lang.localize(word).to_owned(), tone };
        about.map(Cell::from).into_iter().chain([verdict]).chain(rpo_rto_cells(drill, &drill.measures)).collect()
    };
    let words = [Phrase("id"), Phrase("start"), Phrase("backup-scenario"), Phrase("node"), Phrase("outcome")];
    let columns =
        words.map(Column::left).into_iter().chain([Phrase("backup-rpo"), Phrase("backup-rto")].map(Column::number));
    let footer = drills
        .iter()
        .filter_map(|drill| Some(format!("{}: {}", drill.number, finding_text(reader.lang, drill)?)))
        .collect();
    let table = Table { footer, ..Table::new(columns.collect(), drills.iter().map(row).collect()) };
    Report {
        kind: "drills",
        head: Object::default(),
        items: Items::Many("drills", drills.iter().map(to_json).collect()),
        table,
    }
}

pub(super) fn overdue_drills_report(reader: &Formatter<'_>, overdue: &[DrillDue]) -> Report {
    let last = |one: &DrillDue| (one.restored_ms != 0).then_some(one.restored_ms);
    let row = |one: &DrillDue| {
        let last = last(one)
            .map_or_else(|| reader.lang.localize(Phrase("backup-never-word")).to_owned(), |ms| reader.format_time(ms));
        vec![scenario_name(one.scenario()).into(), last.into()]
    };
    let value = |one: &DrillDue| {
        object! {
            scenario: String = scenario_name(one.scenario()),
            restored_at: Option<String> = last(one).and_then(rfc3339),
        }
    };
    let first = overdue.first().map(|one| scenario_name(one.scenario()));
    let next = first.as_ref().map_or(text!("backup-none-overdue"), |scenario| text!("backup-run-next", scenario));
    let columns = [Phrase("backup-scenario"), Phrase("backup-last-restore")].map(Column::left).into();
    Report {
        kind: "drills_overdue",
        head: Object::default(),
        items: Items::Many("scenarios", overdue.iter().map(value).collect()),
        table: Table { footer: vec![reader.lang.say(next)], ..Table::new(columns, overdue.iter().map(row).collect()) },
    }
}

/// How to check a signed report, given the paths of the report, its signature and the key.
pub(crate) fn verify_command_hint(lang: Lang, paths: &[String; 3]) -> String {
    let [report, signature, key] = paths.each_ref().map(|path| shell_word(path));
    let command = &format!("openssl pkeyutl -verify -pubin -inkey {key} -rawin -in {report} -sigfile {signature}");
    say!(lang, "backup-verify-with", command)
}

pub(super) fn saved_files_report(lang: Lang, paths: &[String; 3]) -> Report {
    let [report, _, key] = paths;
    let table = Table::from_fields(lang, vec![(Phrase("file"), report.into()), (Phrase("public-key"), key.into())]);
    Report {
        kind: "drill_report",
        head: Object::default(),
        items: Items::One("files", signed_files_json(paths)),
        table: Table { footer: vec![verify_command_hint(lang, paths)], ..table },
    }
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
