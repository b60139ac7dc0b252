//! `docs/reference/json.md` lists the keys of every JSON document that programs read. These tests compare it with the golden
//! files, the sources, and the output of commands.

use plantao_tests::json_tables::{JsonSchema, assert_matches_schema};
use plantao_tidy::texts;
use serde_json::Value;
use std::collections::BTreeSet;
use std::process::Command;

const CLI: &str = env!("CARGO_BIN_EXE_plantao-under-test");

/// Returns the JSON documents in a golden file of the CLI: those below `== json` and `== jsonl`, and single-line documents.
fn json_documents(text: &str) -> Vec<Value> {
    let (mut found, mut block) = (Vec::new(), String::new());
    for line in text.lines().chain(["=="]) {
        if block.is_empty() && (!line.starts_with('{') || line.ends_with('}')) {
            found.extend(serde_json::from_str(line).ok().filter(Value::is_object));
        } else {
            block.push_str(line);
            if line == "}" {
                found.push(serde_json::from_str(&block).unwrap());
                block.clear();
            }
        }
    }
    found
}

fn kind_of(document: &Value) -> Option<&str> {
    document["kind"].as_str().or_else(|| document["message_type"].as_str())
}

#[test]
fn every_golden_json_document_matches_the_schema() {
    let (schema, mut kinds, mut wrong) = (JsonSchema::read(), BTreeSet::new(), Vec::new());
    for (path, text) in texts() {
        if !path.starts_with("cli/tests/golden/") || path.contains("/help.") {
            continue;
        }
        for document in json_documents(&text) {
            kinds.insert(kind_of(&document).unwrap_or("?").to_owned());
            wrong.extend(schema.violations(&document).into_iter().map(|fault| format!("{path}: {fault}")));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(kinds.len() > 35, "{kinds:?}");
}

/// Returns the quoted words and the field names in non-test sources, because JSON keys come from these.
fn words_of_sources() -> (String, BTreeSet<String>) {
    let ours = |path: &str| {
        let places = [
            "cli/src/",
            "lib/import/src/",
            "lib/import/read/src/outline.rs",
            "lib/import/words/src/meanings.rs",
            "lib/synthetic/src/bench/",
            "node/src/",
            "node/store/src/storage/metadata/recovery_markers.rs",
        ];
        places.iter().any(|place| path.starts_with(place)) && path.ends_with(".rs") && !path.contains("samples")
    };
    let all: String = texts().into_iter().filter(|(path, _)| ours(path)).map(|(_, text)| text + "\n").collect();
    let mut words: BTreeSet<String> = all.split('"').map(str::to_owned).collect();
    let last_word = |text: &str| text.rsplit([' ', '\n']).next().map(str::to_owned);
    words.extend(all.split(": ").filter_map(last_word));
    (all, words)
}

#[test]
fn json_schema_and_sources_agree_on_kinds_and_keys() {
    let (schema, (sources, words)) = (JsonSchema::read(), words_of_sources());
    let kinds: BTreeSet<&str> = schema.kinds().collect();
    let gone: Vec<&&str> = kinds.iter().filter(|kind| !words.contains(**kind)).collect();
    assert!(gone.is_empty(), "no program makes these kinds: {gone:?}");
    // Count only the `kind` of reports, because a consent has a `kind` too.
    let made = sources.split("kind: \"").skip(1).filter_map(|rest| {
        let (kind, rest) = rest.split_once("\",")?;
        rest.trim_start().starts_with("head").then_some(kind)
    });
    let constructors = ["Report::one(\"", "Report::many(\"", "Report::text(\""];
    let built = constructors.into_iter().flat_map(|start| sources.split(start).skip(1));
    let made: Vec<&str> = made.chain(built.filter_map(|rest| rest.split('"').next())).collect();
    assert!(made.len() > 40, "{made:?}");
    let undescribed: Vec<&&str> = made.iter().filter(|kind| !kinds.contains(**kind)).collect();
    assert!(undescribed.is_empty(), "these kinds are not in tests/json/schema.txt: {undescribed:?}");
    let names = schema.key_names();
    assert!(names.len() > 200, "{}", names.len());
    let gone: Vec<&&str> = names.iter().filter(|name| !words.contains(**name)).collect();
    assert!(gone.is_empty(), "no program writes these keys: {gone:?}");
}

#[test]
fn every_command_with_json_output_is_in_the_schema() {
    let schema = JsonSchema::read();
    let described: BTreeSet<&str> = schema.commands().collect();
    let all = texts();
    let pages = &all["cli/tests/golden/help.en.txt"];
    let commands: Vec<&str> = pages.lines().filter_map(|line| line.strip_prefix("== ")).map(str::trim).collect();
    let group = |command: &str| {
        commands.iter().any(|other| other.strip_prefix(command).is_some_and(|rest| rest.starts_with(' ')))
    };
    let without = ["plantao top", "plantao completion"];
    // `switchover` has a subcommand, and is also a command itself.
    let leaves = commands.iter().filter(|command| !group(command) || **command == "plantao switchover");
    let missing: Vec<&&str> = leaves
        .filter(|command| !without.contains(*command))
        .filter(|command| !described.iter().any(|one| one == *command || one.starts_with(&format!("{command} "))))
        .collect();
    assert!(missing.is_empty(), "{missing:?}");
    let exists = |one: &str| commands.iter().any(|command| one == *command || one.starts_with(&format!("{command} ")));
    let gone: Vec<&&str> = described.iter().filter(|one| !one.starts_with("plantaod") && !exists(one)).collect();
    assert!(gone.is_empty(), "there are no such commands: {gone:?}");
}

/// Covers the commands that need no cluster.
#[test]
fn json_output_of_offline_commands_matches_the_schema() {
    let place = tempfile::tempdir().unwrap();
    let mut kinds = BTreeSet::new();
    for line in [
        "version",
        "explain PLT-1204",
        "explain PlantaoNoLeader",
        "man --out @/man",
        "pki init --dir @/authority --network rede",
        "pki issue --dir @/authority --out @/op --name op --role operator",
        "pki issue --dir @/authority --out @/n1 --node 1 --host 127.0.0.1",
        "pki renew --dir @/authority --out @/op op --now",
        "pki list --dir @/authority",
        "pki revoke --dir @/authority node/1 --reason superseded --yes",
        "pki crl --dir @/authority --out @/list.pem",
        "pki report-key @/report.key",
        "context add a --cluster rede --endpoint 127.0.0.1:7101 --ca @/op/ca.crt --cert @/op/op.crt --key @/op/op.key",
        "context add b --cluster rede --endpoint 127.0.0.1:7102 --ca @/op/ca.crt --cert @/op/op.crt --key @/op/op.key",
        "context use b",
        "context show",
        "context list",
        "context rm a",
    ] {
        let mut cli = Command::new(CLI);
        cli.env_clear().env("XDG_CONFIG_HOME", place.path()).args(["-o", "json", "--no-input"]);
        let output = cli.args(line.replace('@', place.path().to_str().unwrap()).split(' ')).output().unwrap();
        assert!(output.status.success(), "{line}: {}", plantao_test_harness::cluster::output_text(&output));
        let document: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{line}: {error}"));
        assert_matches_schema(&document);
        kinds.insert(document["kind"].as_str().unwrap().to_owned());
    }
    assert_eq!(kinds.len(), 11, "{kinds:?}");
    // A failure is a JSON document too, even if the command line cannot be parsed.
    for line in ["-o json status --context c", "explain -o json", "--output=jsonl no-such-command"] {
        let mut cli = Command::new(CLI);
        let output = cli.env_clear().env("XDG_CONFIG_HOME", place.path()).args(line.split(' ')).output();
        let stderr = String::from_utf8(output.unwrap().stderr).unwrap();
        let failure: Value =
            serde_json::from_str(stderr.trim_end()).unwrap_or_else(|error| panic!("{line}: {error}: {stderr}"));
        assert_matches_schema(&failure);
        assert_eq!((&failure["message_type"], &failure["exit_code"]), (&"exit_error".into(), &2.into()), "{line}");
    }
}
