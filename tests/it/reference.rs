//! Generates `docs/reference`, except the page of errors, which `lib/messages/tests/errors.rs` writes. Each test fails when its page is
//! stale. `PLANTAO_UPDATE_GOLDEN=1 cargo test -p plantao-tests --test it reference` rewrites the pages.

use plantao_messages::{Lang, gateway};
use plantao_node_clinic::metrics;
use plantao_node_ops::health::todo::all_finding_kinds;
use plantao_node_ops::signals::finding::{FindingKind, MailRule, Severity};
use plantao_test_harness::programs;
use plantao_tests::json_tables::{JsonSchema, SCHEMA};
use plantao_text::Text;
use plantao_tidy::{assert_current, assert_none, root};
use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::process::CommandExt as _;
use std::process::Command;

fn read(path: &str) -> String {
    std::fs::read_to_string(root().join(path)).unwrap()
}

fn assert_page(name: &str, title: &str, source: &str, body: &str) {
    let mark = format!("> Generated from {source} by `tests/it/reference.rs`. Do not edit this page.");
    assert_current(&format!("docs/reference/{name}.md"), &format!("# {title}\n\n{mark}\n\n{body}"));
}

fn row(cells: &[&str]) -> String {
    String::from_iter(cells.iter().map(|cell| format!("| {} ", cell.replace('|', "\\|")))) + "|\n"
}

fn table_head(titles: &[&str]) -> String {
    format!("\n{}{}|\n", row(titles), "|---".repeat(titles.len()))
}

/// Runs `program` and returns its output. The first word of `line` is the name under which the program is installed.
fn program_output(program: &str, line: &str) -> String {
    let (name, arguments) = line.split_once(' ').unwrap();
    let mut command = Command::new(program);
    command.arg0(name).args(arguments.split(' ')).env_clear().env("PLANTAO_LANG", "en").env("COLUMNS", "100");
    let output = command.output().unwrap();
    assert!(output.status.success(), "{line}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// The help of `command` and of all commands below it, in the format of the CLI's golden file.
fn help_pages(program: &str, command: &str) -> String {
    let help = program_output(program, &format!("{command} --help"));
    let listed = help.lines().skip_while(|line| *line != "Commands:").take_while(|line| !line.is_empty());
    let names = listed.filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
    let below = names.filter(|name| !["", "help"].contains(name));
    let below = String::from_iter(below.map(|name| help_pages(program, &format!("{command} {name}"))));
    format!("\n== {command}\n{help}{below}")
}

#[test]
fn command_reference_is_current() {
    // The CLI's own test keeps its golden file current, which saves starting it for each command.
    let all = format!(
        "\n{}{}{}",
        read("cli/tests/golden/help.en.txt"),
        help_pages(programs::daemon_path(), "plantaod"),
        help_pages(programs::web_app_path(), "plantao-web")
    );
    assert!(all.contains("\n== plantaod restore\n"), "the list of commands was not understood");
    let mut body =
        "This page has the help of the CLI [`plantao`](#plantao), the node [`plantaod`](#plantaod) and the web app \
        [`plantao-web`](#plantao-web).\n[Using the CLI](../cli.md) gives the rules that all commands share.\n"
            .to_owned();
    for page in all.split("\n== ").skip(1) {
        let (command, help) = page.split_once('\n').unwrap();
        let level = "#".repeat(1 + command.split_whitespace().count());
        let help = help.trim_end().trim_end_matches("Global options: plantao --help").trim_end();
        body += &format!("\n{level} {}\n\n```text\n{help}\n```\n", command.trim());
    }
    assert_page("commands", "Commands", "the programs' `--help`", &body);
}

const SETTINGS: &str = "\
A node reads its settings from `/etc/plantao/plantaod.toml`.
Environment variables override the file, and `--set KEY=VALUE` overrides both.
`plantaod check-config` checks the file, and rejects unknown keys.

The column *value* shows the default, or an example if the setting has no default.
";

#[test]
fn settings_reference_is_current() {
    let mut body = SETTINGS.to_owned();
    for part in program_output(programs::daemon_path(), "plantaod check-config --reference").split("\n\n[").skip(1) {
        let (section, keys) = part.split_once("]\n").unwrap();
        body += &format!("\n## {section}\n{}", table_head(&["setting", "value", "meaning"]));
        for pair in Vec::from_iter(keys.lines()).chunks(2) {
            let (key, value) = pair[1].trim_start_matches("# ").split_once(" = ").unwrap();
            let unset = if pair[1].starts_with('#') { "unset; for example " } else { "" };
            body += &row(&[&format!("`{section}.{key}`"), &format!("{unset}`{value}`"), pair[0][1..].trim()]);
        }
    }
    assert_page("settings", "Settings", "`plantaod check-config --reference`", &body);
}

/// Returns the promised keys that the schema lacks. Each line of `promised` has a kind and its keys.
fn lost_keys(tables: &JsonSchema, promised: &str) -> Vec<String> {
    let mut lost = Vec::new();
    for (kind, keys) in promised.lines().filter_map(|line| line.split_once(": ")) {
        let paths = tables.key_paths(kind);
        lost.extend(keys.split_whitespace().filter(|key| !paths.contains(*key)).map(|key| format!("{kind}: {key}")));
    }
    lost
}

#[test]
fn json_reference_is_current_and_has_lost_no_key() {
    const KEYS: &str = "tests/json/keys.txt";
    let tables = JsonSchema::read();
    assert_eq!(lost_keys(&tables, "exit_error: code gone\ngone: id"), ["exit_error: gone", "gone: id"]);
    // This comes before any file is written, so that regenerating cannot hide a loss.
    assert_none("scripts rely on these keys, which the schema has lost", &lost_keys(&tables, &read(KEYS)));
    let mut keys = "# tests/it/reference.rs adds each new key. Never remove a key that was released.\n".to_owned();
    keys.extend(tables.kinds().map(|kind| format!("{kind}: {}\n", Vec::from_iter(tables.key_paths(kind)).join(" "))));
    assert_current(KEYS, &keys);

    let (mut body, mut is_in_table) = (String::new(), false);
    for line in SCHEMA.lines().filter(|line| !line.starts_with('#')) {
        if let Some((key, rest)) = line.strip_prefix("  ").and_then(|line| line.split_once(" | ")) {
            if !is_in_table {
                body += &table_head(&["key", "type", "meaning"]);
            }
            body += &format!("| `{key}` | {rest} |\n");
        } else {
            body += &match line.split_once(' ') {
                Some(("==", title)) => format!("## {title}\n"),
                Some(("=", kind)) => format!("### `{kind}`\n"),
                _ => format!("{line}\n"),
            };
        }
        is_in_table = line.starts_with("  ");
    }
    assert_page("json", "JSON output", "`tests/json/schema.txt`", &body);
}

const METRICS: &str = "\
Each node serves its metrics in the Prometheus text format, at the address in the setting `listen.metrics`.
That port uses plain HTTP, so keep it on the loopback address or on a separate network.
No label or value contains personal data.
[Alerts](../operations/monitoring.md#prometheus-alerts) lists the files for Prometheus and Grafana.

The label `plane` names one of a node's three ports: `public` for programs, `admin` for operators and `peer` for other nodes.
Nodes replicate through long-lived streams.
`plantao_requests_total` counts each stream once, so it says little about the traffic between nodes.

A *chunk* is a piece of an image file.
The *outbox* holds the provisional work of [a unit without internet](../operations/cut-off-unit.md).
A [*claim*](../operations/monitoring.md#claims-and-their-evidence) is a statement about the cluster's health that the nodes check against evidence.
";

#[test]
fn metrics_reference_is_current() {
    let mut body = format!("{METRICS}{}", table_head(&["name", "kind", "meaning"]));
    body.extend(metrics::ALL.iter().map(|&(name, kind, help)| row(&[&format!("`{name}`"), kind, help])));
    assert_page("metrics", "Metrics", "`node/clinic/src/metrics.rs`", &body);
}

const CHECKS: &str = "\
This page lists every kind of [finding](../operations/monitoring.md#findings), with its remedy after the arrow.
The sign … stands for a name or a measured value.
The metric `plantao_findings` names a finding by its *kind*.
`plantao doctor -o json` names it by its check, in the key `id`, and by its *case*.
";

fn row_of_kind(kind: &FindingKind) -> String {
    let sentences = kind.sentences(&vec![Text::Literal("…".to_owned()); kind.values.len()]);
    let [en, pt] = [Lang::En, Lang::PtBr].map(|lang| sentences.each_ref().map(|text| lang.say(text))).map(with_remedy);
    let severity = match kind.severity {
        Severity::Fault(urgency) => format!("fault, {urgency:?}"),
        Severity::Task(urgency) | Severity::Missing(urgency) => format!("task, {urgency:?}"),
        other => format!("{other:?}"),
    };
    let is_listed = matches!(kind.severity, Severity::Fault(_) | Severity::Task(_) | Severity::Missing(_));
    let mail = match kind.mail {
        MailRule::Reminded if is_listed && !severity.ends_with("Risk") => "reminder",
        MailRule::Reminded | MailRule::NotSent => "",
        _ => "yes",
    };
    let case = kind.check.split_once(' ').map(|(_, case)| format!("`{case}`")).unwrap_or_default();
    let code = if kind.code == 0 { String::new() } else { format!("PLT-{}", kind.code) };
    let (name, claim) = (format!("`{}`", kind.short_name()), kind.claim.map_or("", |claim| claim.name()));
    row(&[&name, &case, &code, &severity.to_lowercase(), claim, mail, &en, &pt])
}

fn with_remedy([what, remedy]: [String; 2]) -> String {
    if remedy.is_empty() { what } else { format!("{what} → {remedy}") }
}

#[test]
fn checks_reference_is_current() {
    let (languages, mut checks) = ([Lang::En, Lang::PtBr], BTreeMap::<String, String>::new());
    for kind in all_finding_kinds().filter(|kind| kind.check != "D38 {key}") {
        *checks.entry(kind.check.split(' ').next().unwrap().to_owned()).or_default() += &row_of_kind(kind);
    }
    let mut add = |id: &str, case: &str, severity: &str, [en, pt]: [String; 2]| {
        *checks.entry(id.to_owned()).or_default() += &row(&["", &format!("`{case}`"), "", severity, "", "", &en, &pt]);
    };
    let messages = read("lib/messages/en/finding.ftl");
    let (lacks, _) = messages.split_once("finding-staff-lack =").and_then(|(_, rest)| rest.split_once(".fix")).unwrap();
    for case in lacks.split(['[', ']']).skip(1).step_by(2).filter(|case| !["unlisted", "unproved"].contains(case)) {
        add("D38", case, "effect", languages.map(|lang| with_remedy(gateway::problem_and_remedy(lang, case).into())));
    }
    // The CLI makes the checks that only the caller can make, and has their sentences under these ids.
    for line in read("lib/messages/en/health.ftl").lines().filter(|line| line.starts_with("health-d3")) {
        let id = line.split(' ').next().unwrap();
        let values = ["file", "days", "mode", "ms", "count", "all", "why", "name", "other", "versions"];
        let values = Vec::from(values.map(|name| (name.into(), Text::Literal("…".to_owned()))));
        let texts =
            [id.to_owned(), format!("{id}.fix")].map(|id| Text::Message { id: id.into(), values: values.clone() });
        let words = |lang: Lang| with_remedy(texts.each_ref().map(|text| lang.translate(text).unwrap_or_default()));
        add(&id[7..10].to_uppercase(), &id[11..], "", languages.map(words));
    }
    let head = table_head(&["kind", "case", "code", "severity", "claim", "e-mail", "English", "português"]);
    let (others, mut body) = (checks.remove("").unwrap(), CHECKS.to_owned());
    for (id, rows) in checks {
        let [en, pt] = languages.map(|lang| plantao_messages::say!(lang, "health-subject-of", id));
        body += &format!("\n## {id}: {en} ({pt})\n{head}{rows}");
    }
    body += "\n## Findings without a check\n\n`doctor` lists the faults among these under D40, with their kind as the case.\n";
    body += &format!("{head}{others}");
    assert_page("checks", "Findings and checks", "the table of findings", &body);
}

const ALERTS: &str = "\
Each [Prometheus alert](../operations/monitoring.md#prometheus-alerts) links to the page that says what to do, in English and in Portuguese.
An alert fires once its condition has held for the time in the column *after*.
";

#[test]
fn alerts_reference_is_current() {
    let mut rows = BTreeSet::new();
    for rule in read("deploy/prometheus/rules.yml").split("- alert: ").skip(1) {
        let value_of = |key: &str| rule.split_once(key).and_then(|(_, rest)| rest.lines().next());
        let name = rule.lines().next().unwrap();
        rows.insert(row(&[
            value_of("severity: ").unwrap().trim_end_matches(" }"),
            &format!("[{name}](../operations/alerts/{name}.md) ([português](../operations/alertas/{name}.md))"),
            value_of("  for: ").unwrap_or("0s"),
            value_of("summary: ").unwrap().trim_matches('"'),
        ]));
    }
    let body = format!("{ALERTS}{}{}", table_head(&["severity", "alert", "after", "summary"]), String::from_iter(rows));
    assert_page("alerts", "List of alerts", "`deploy/prometheus/rules.yml`", &body);
}
