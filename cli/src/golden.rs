//! Golden files for help pages, tables and JSON documents, stored in `tests/golden`. After an intended change, run
//! `PLANTAO_UPDATE_GOLDEN=1 cargo test -p plantao-cli`, then read the difference.
#![allow(clippy::unwrap_used, reason = "tests")]

use crate::args::Cli;
use crate::backup::{prune, restore_images};
use crate::failure::Failure;
use crate::help;
use crate::help::examples;
use crate::monitoring::status::samples;
use crate::monitoring::top;
use crate::output::failure_message::RefusalSubject;
use crate::output::{Format, Output, Report, Style, format_failure};
use crate::time::{FormattedSlot, ZONE_DEFAULT, Zone};
use clap::Command;
use clap::CommandFactory;
use plantao_client::error::{Refusal, SlotConflict};
use plantao_messages::Lang;
use plantao_messages::alerts::ALERTS;
use plantao_net::id::Id;
use plantao_proto::public::v1::{AsOf, Consistency, ResourceKind};
use plantao_text::{Phrase, Text, text};
use std::path::PathBuf;

/// 21 November 2026, 14:32:07 in São Paulo.
pub(crate) const SAMPLE_TIME_MS: i64 = 1_795_282_327_000;

/// An id of 16 equal bytes.
pub(crate) fn id<B: From<Vec<u8>>>(byte: u8) -> B {
    vec![byte; 16].into()
}

/// The zone of the samples.
pub(crate) fn zone() -> Zone {
    Zone::from_name(ZONE_DEFAULT).unwrap()
}

/// The log position that the samples reflect.
pub(crate) fn sample_as_of() -> AsOf {
    AsOf {
        index: 918_204,
        time_ms: SAMPLE_TIME_MS,
        consistency: Consistency::Linearizable.into(),
        node_id: 1,
        ..AsOf::default()
    }
}

thread_local! {
    /// Replaces the process's language for one thread, because all tests share the process.
    static LOCAL: std::cell::Cell<Lang> = const { std::cell::Cell::new(Lang::En) };
}

/// Formats an error as a command holds it: already in the language of its process.
pub(crate) fn localized(error: impl std::fmt::Display) -> String {
    LOCAL.get().say(error)
}

/// The cause of a connection that a stopped node has refused.
pub(crate) fn connection_refused_cause() -> String {
    localized(Phrase("system-connection-refused"))
}

/// The cause of a call that a frozen node has not answered.
pub(crate) fn timeout_cause() -> String {
    localized(Phrase("service-no-answer-in-time"))
}

/// Runs `make` as a process of this language would.
pub(crate) fn in_language<T>(lang: Lang, make: impl FnOnce() -> T) -> T {
    let previous = LOCAL.replace(lang);
    let value = make();
    LOCAL.set(previous);
    value
}

fn check_golden_file(name: &str, actual: &str) {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/golden").join(name);
    if std::env::var_os("PLANTAO_UPDATE_GOLDEN").is_some() {
        std::fs::write(&path, actual).unwrap();
    }
    let expected = std::fs::read_to_string(&path).unwrap_or_default();
    assert_eq!(expected, actual, "{name}: differs from its golden file");
}

fn sample_output(format: Format, lang: Lang, framed: bool) -> Output {
    Output { format, lang, style: Style { framed, coloured: false }, quiet: false }
}

/// Renders a report in every format, one below the other.
fn render_every_format(report: impl Fn(Lang) -> Report) -> String {
    let mut text = String::new();
    let kinds = [
        ("table, pt-br, terminal", Format::Table, Lang::PtBr, true),
        ("table, pt-br, pipe", Format::Table, Lang::PtBr, false),
        ("table, en", Format::Table, Lang::En, true),
        ("wide, pt-br", Format::Wide, Lang::PtBr, true),
        ("tsv", Format::Tsv, Lang::En, false),
        ("json", Format::Json, Lang::PtBr, false),
        ("jsonl", Format::Jsonl, Lang::PtBr, false),
    ];
    for (title, format, lang, framed) in kinds {
        let local = if matches!(format, Format::Json | Format::Jsonl) { Lang::En } else { lang };
        text.push_str(&format!(
            "== {title}\n{}",
            sample_output(format, lang, framed).render(&in_language(local, || report(lang)))
        ));
    }
    text
}

fn check_report(name: &str, report: impl Fn(Lang) -> Report) {
    check_golden_file(name, &render_every_format(report));
}

#[test]
fn reports_match_golden_files() {
    check_report("status-good.txt", samples::healthy_report);
    check_report("status-attention.txt", samples::degraded_report);
    check_report("status-link-cut.txt", samples::link_cut);
    check_report("status-no-quorum.txt", samples::no_quorum);
    check_report("health.txt", crate::monitoring::health::samples::sample_report);
    check_report("doctor-good.txt", crate::monitoring::doctor::samples::healthy_report);
    check_report("doctor-attention.txt", crate::monitoring::doctor::samples::faulty_report);
    check_golden_file("top.txt", &top::screens());
    check_golden_file("events.txt", &crate::monitoring::events::samples::sample_output());
    check_report("history.txt", crate::monitoring::history::samples::sample_report);
    check_report("lead-policy.txt", crate::cluster::leadership::samples::paused_report);
    check_report("failover.txt", crate::cluster::failover::samples::sample_report);
    check_report("switchover.txt", crate::cluster::switchover::samples::sample_report);
    check_report("digest-equal.txt", |_| crate::monitoring::digest::samples::equal_report());
    check_report("digest-differ.txt", |_| crate::monitoring::digest::samples::differing_report());
    check_report("compliance-321-holds.txt", crate::backup::compliance::samples::rule_met_report);
    check_report("compliance-321-does-not-hold.txt", crate::backup::compliance::samples::rule_violated_report);
    check_report("quorum-lost.txt", crate::cluster::quorum::samples::lost_quorum_report);
    check_report("quorum-recovered.txt", crate::cluster::quorum::recover::samples::recovered_report);
    check_report("copies.txt", crate::backup::copies::samples::sample_list_report);
    check_report("agenda-list.txt", crate::clinic::agenda::samples::sample_list_report);
    check_report("agenda-list-named.txt", crate::clinic::agenda::samples::named_list_report);
    check_report("agenda-history.txt", crate::clinic::agenda::history::samples::sample_report);
    check_report("restore-plan.txt", crate::clinic::undo::view::samples::sample_plan_report);
    check_report("restore-plan-nothing.txt", crate::clinic::undo::view::samples::empty_plan_report);
    check_report("restore-apply.txt", crate::clinic::undo::view::samples::applied_report);
    check_report("archive-status.txt", crate::backup::view::samples::status_report);
    check_report("archive-attach.txt", crate::backup::view::samples::backup_report);
    check_report("archive-forget.txt", crate::backup::view::samples::forget_report);
    let returned =
        restore_images::RestoredChunks { chunks: 4_210, bytes: 3_900_000_000, missing: 2, is_loss_accepted: false };
    let images = |lang| restore_images::restore_report(lang, "centro", "/media/backup", returned);
    check_report("archive-restore-images.txt", images);
    let amount = |chunks| plantao_net::archive::ChunkCountAndBytes { chunks, bytes: chunks << 20 };
    let totals = plantao_net::archive::ChunkTotals {
        referenced: amount(20_480),
        waiting: amount(12_000),
        deletable: amount(6_100),
    };
    let is_removed = false;
    check_report("archive-prune.txt", |lang| prune::prune_report(lang, "/media/backup", totals, is_removed));
    check_report("archive-verify.txt", crate::backup::view::samples::damaged_copy_report);
    check_report("protect-list.txt", crate::backup::computer::samples::sample_list_report);
    check_report("protect-prune.txt", crate::backup::computer::samples::pruning_report);
    check_report("protect-repair.txt", crate::backup::computer::samples::repair_report);
    check_report("protect-undelete.txt", crate::backup::computer::samples::undeleted_report);
    check_report("protect-add.txt", crate::backup::computer::samples::computer_added_report);
    check_report("status-computers.txt", crate::backup::computer::samples::status_report);
    check_report("drill-run.txt", crate::backup::drill::view::samples::late_drill_report);
    check_report("drill-list.txt", crate::backup::drill::view::samples::all_drills_report);
    check_report("drill-list-overdue.txt", crate::backup::drill::view::samples::overdue_report);
    check_report("drill-report.txt", crate::backup::drill::view::samples::sample_saved_report);
    check_report("keys-awaits-manager.txt", crate::security::keys::view::samples::awaiting_manager_report);
    check_report("keys-done.txt", crate::security::keys::view::samples::finished_rotation_report);
    check_report("lock-status.txt", crate::security::lock::samples::sample_status_report);
    check_report("lock-block.txt", crate::security::lock::samples::incomplete_block_report);
    check_report("lock-allow.txt", crate::security::lock::samples::sample_allow_report);
    check_report("erasure-list.txt", crate::privacy::erasure::view::samples::sample_list_report);
    check_report("erasure-report.txt", crate::privacy::erasure::view::samples::waiting_report);
    check_report("erasure-save-list.txt", crate::privacy::erasure::view::samples::sample_saved_list_report);
    check_report("erasure-load-list.txt", crate::privacy::erasure::view::samples::sample_unverified_list_report);
    check_report("erasure-cancel.txt", crate::privacy::erasure::view::samples::cancelled_report);
    check_report("retention-expired.txt", crate::privacy::retention::samples::sample_expired_report);
    check_report("retention-show.txt", crate::privacy::retention::samples::sample_retention_report);
    check_report("retention-holds.txt", crate::privacy::retention::samples::sample_holds_report);
    for (name, sample) in crate::privacy::samples::ALL {
        check_report(&format!("privacy-{name}.txt"), sample);
    }
    check_report("patient-get.txt", crate::clinic::patient::samples::sample_get_report);
    check_report("patient-find.txt", crate::clinic::patient::samples::find_patients);
    check_report("image-list.txt", crate::clinic::image::view::samples::list_report);
    check_report("image-show.txt", crate::clinic::image::view::samples::image_report);
    check_report("image-put.txt", crate::clinic::image::view::samples::sample_put_report);
    check_report("image-get.txt", crate::clinic::image::view::samples::sample_get_report);
    check_report("image-verify.txt", crate::clinic::image::view::samples::verify_report);
    check_report("file-list.txt", crate::clinic::file::view::samples::removed_files_report);
    check_report("file-put.txt", crate::clinic::file::view::samples::put_report);
    check_report("file-get.txt", crate::clinic::file::view::samples::sample_get_report);
    check_report("record-list.txt", crate::clinic::record::samples::list_records);
    check_report("record-get.txt", crate::clinic::record::samples::sample_get_report);
    check_report("consent-list.txt", crate::clinic::consent::samples::sample_list_report);
    check_report("audit-list.txt", crate::clinic::audit::samples::sample_list_report);
    check_report("audit-list-named.txt", crate::clinic::audit::samples::named_list_report);
    check_report("audit-verify.txt", crate::clinic::audit::samples::verify_report);
    check_report("unit-list.txt", crate::clinic::directory::samples::unit_list_report);
    check_report("room-list.txt", crate::clinic::directory::samples::room_list_report);
    check_report("pki-list.txt", crate::security::pki::samples::sample_list_report);
    check_report("pki-push.txt", crate::security::pki::samples::install_results_sample);
    check_report("import.txt", crate::clinic::import::samples::partly_refused_report);
    check_report("import-conflicting.txt", crate::clinic::import::samples::conflicting_report);
    check_golden_file("import-story.txt", &crate::clinic::import::samples::explanation_texts());
    check_report("import-list.txt", crate::clinic::import::samples::import_list_report);
    check_report("import-undo.txt", crate::clinic::import::samples::undo_report);
    check_report("bench.txt", crate::utilities::bench::samples::write_bench_report);
    check_report("bench-image.txt", crate::utilities::bench::samples::image_put);
    check_report("member-list.txt", crate::cluster::member::samples::sample_list_report);
    check_report("member-list-under-way.txt", crate::cluster::member::samples::list_during_change);
    check_report("member-show.txt", crate::cluster::member::samples::sample_show_report);
    check_report("member-diff.txt", crate::cluster::member::samples::sample_diff_report);
    check_report("member-diff-nothing.txt", crate::cluster::member::samples::empty_diff);
    check_report("upgrade-under-way.txt", crate::cluster::upgrade::samples::upgrade_in_progress_report);
    check_report("upgrade-can-end.txt", crate::cluster::upgrade::samples::finalizable_report);
    check_report("upgrade-ended.txt", crate::cluster::upgrade::samples::upgrade_finished_report);
    check_report("upgrade-finalize.txt", crate::cluster::upgrade::samples::finalized_report);
    check_report("agenda-list-forecast.txt", crate::clinic::agenda::samples::forecast_list_report);
    check_report("outbox.txt", crate::clinic::outbox::samples::node_list_report);
    check_report("outbox-entries.txt", crate::clinic::outbox::samples::entry_list_report);
    check_report("outbox-result.txt", crate::clinic::outbox::samples::sample_results_report);
    check_report("outbox-import.txt", crate::clinic::outbox::samples::import_report);
    check_report("pending-list.txt", crate::clinic::pending::samples::sample_list_report);
    check_report("pending-show.txt", crate::clinic::pending::samples::sample_show_report);
    check_report("explain.txt", crate::utilities::explain::samples::slot_taken);
    check_report("explain-alert.txt", crate::utilities::explain::samples::no_leader);
    check_golden_file("runbook.txt", &crate::utilities::runbook::samples::sample_runbook());
    check_golden_file("watch.txt", &crate::clinic::watch::samples::sample_output());
}

/// No report prints a control character in any format. Such characters can come from patients' names and servers' messages.
#[test]
fn no_report_prints_control_characters() {
    for report in [
        crate::clinic::patient::samples::sample_get_report,
        crate::clinic::record::samples::sample_get_report,
        samples::degraded_report,
        crate::monitoring::health::samples::sample_report,
        crate::monitoring::doctor::samples::faulty_report,
        crate::monitoring::history::samples::sample_report,
        crate::clinic::image::view::samples::list_report,
        crate::clinic::image::view::samples::image_report,
        crate::clinic::file::view::samples::removed_files_report,
        crate::clinic::image::view::samples::sample_put_report,
        crate::cluster::member::samples::sample_show_report,
        crate::cluster::upgrade::samples::upgrade_in_progress_report,
        crate::clinic::agenda::history::samples::sample_report,
        crate::clinic::undo::view::samples::sample_plan_report,
        crate::backup::view::samples::status_report,
        crate::privacy::retention::samples::sample_holds_report,
        crate::clinic::outbox::samples::import_report,
        crate::clinic::pending::samples::sample_show_report,
    ]
    .into_iter()
    .chain(crate::privacy::samples::ALL.map(|(_, sample)| sample))
    {
        let text = render_every_format(report);
        let bad = text.chars().find(|c| (c.is_control() && !matches!(c, '\n' | '\t')) || *c == '\u{202e}');
        assert_eq!(bad, None);
    }
}

/// JSON is for programs, so it must not depend on the language.
#[test]
fn json_is_the_same_in_every_language() {
    for report in [
        samples::degraded_report as fn(Lang) -> Report,
        crate::monitoring::health::samples::sample_report,
        crate::monitoring::doctor::samples::faulty_report,
        crate::clinic::agenda::samples::sample_list_report,
        crate::clinic::record::samples::sample_get_report,
        crate::clinic::image::view::samples::sample_put_report,
        crate::clinic::image::view::samples::verify_report,
        crate::monitoring::history::samples::sample_report,
        crate::cluster::switchover::samples::sample_report,
        crate::utilities::explain::samples::slot_taken,
        crate::utilities::explain::samples::no_leader,
        crate::cluster::member::samples::sample_diff_report,
        crate::cluster::upgrade::samples::upgrade_in_progress_report,
        crate::clinic::undo::view::samples::sample_plan_report,
        crate::clinic::undo::view::samples::applied_report,
        crate::security::keys::view::samples::finished_rotation_report,
        crate::security::lock::samples::sample_status_report,
        crate::security::lock::samples::incomplete_block_report,
        crate::backup::computer::samples::sample_list_report,
        crate::backup::computer::samples::pruning_report,
        crate::privacy::erasure::view::samples::waiting_report,
        crate::clinic::outbox::samples::node_list_report,
        crate::clinic::outbox::samples::import_report,
        crate::clinic::pending::samples::sample_show_report,
    ]
    .into_iter()
    .chain(crate::privacy::samples::ALL.map(|(_, sample)| sample))
    {
        for format in [Format::Json, Format::Jsonl] {
            let framed = false;
            let render = |lang| sample_output(format, lang, framed).render(&report(lang));
            assert_eq!(render(Lang::PtBr), render(Lang::En));
            assert!(render(Lang::En).contains("\"schema_version\""));
        }
    }
}

#[test]
fn failure_messages_match_golden_file() {
    let id = |byte| Id::from_bytes([byte; 16]);
    let refusal = |code| Refusal {
        text: Text::Literal("the slot is taken\u{1b}[2J".into()),
        code,
        message: "the slot is taken\u{1b}[2J".into(),
        help: "choose another time".into(),
        slot_conflict: Some(SlotConflict { kind: ResourceKind::Room, id: id(6), holder: id(3) }),
        current_version: None,
        existing_patient: None,
        index: 41,
        request_id: id(88),
        clock_ms: None,
        is_provisional: false,
    };
    let unknown =
        |not_after_ms| Failure::UnknownOutcome { request_id: id(88).to_string(), not_after_ms, why: timeout_cause() };
    let failures = || {
        [
            Failure::NoContext { missing: "--cluster" },
            Failure::NeedsConfirmation { flag: "--yes".into() },
            Failure::Rejected(Box::new(refusal(1204))),
            Failure::Rejected(Box::new(refusal(8999))),
            unknown(SAMPLE_TIME_MS - 100 * 365 * 86_400_000),
            unknown(253_402_300_799_000),
            Failure::Connect { why: format!("127.0.0.1:7101: {}", connection_refused_cause()) },
            Failure::AmbiguousId {
                what: Phrase("patient"),
                text: "875a\u{1b}".into(),
                matches: vec![id(1).to_string(), id(2).to_string()],
            },
            Failure::DigestsDiffer { index: 50 },
            Failure::NoLegalBasis { country: "US".into() },
            Failure::NoClinician { login: "renata".into() },
        ]
    };
    let mut text = String::new();
    for (failure, portuguese) in failures().iter().zip(&in_language(Lang::PtBr, failures)) {
        text.push_str(&format!("== exit {}\n", failure.exit().code()));
        for (failure, lang) in [(portuguese, Lang::PtBr), (failure, Lang::En)] {
            text.push_str(&crate::output::escape::sanitize_lines(&format_failure(
                failure,
                lang,
                &RefusalSubject::default(),
            )));
            text.push('\n');
        }
        text.push_str(&crate::output::json::render_failure(failure));
        text.push('\n');
    }
    check_golden_file("failures.txt", &text);
    // The same failure at a terminal, with the names that the caller may read.
    let slot = FormattedSlot { day: "24/11/2026".into(), from: "14:45".into(), to: "15:30".into() };
    let subject = RefusalSubject { name: Some("Sala 1".into()), slot: Some(slot) };
    let taken = Failure::Rejected(Box::new(refusal(1204)));
    let invalid = text!("code-INVALID_VALUE.field", field = "by.cpf", why = Phrase("service-not-valid-cpf"));
    let unread =
        Lang::PtBr.say(format_args!("10.0.0.1:7101: {invalid} (PLT-1401); {}", Phrase("code-INVALID_VALUE.advice")));
    let told = [format_failure(&taken, Lang::PtBr, &subject), format_failure(&taken, Lang::En, &subject)].into_iter();
    let told =
        told.chain([self::format_failure(&Failure::Invalid { why: unread }, Lang::PtBr, &RefusalSubject::default())]);
    check_golden_file(
        "failures-named.txt",
        &told.map(|text| crate::output::escape::sanitize_lines(&text) + "\n").collect::<String>(),
    );
}

/// Visits every command from the root down, with its path.
fn visit_commands(command: &Command, path: &mut Vec<String>, visit: &mut dyn FnMut(&Command, &str)) {
    visit(command, &path.join(" "));
    for sub in command.get_subcommands() {
        path.push(sub.get_name().to_owned());
        visit_commands(sub, path, visit);
        path.pop();
    }
}

#[test]
fn help_pages_match_golden_files() {
    for (lang, name) in [(Lang::PtBr, "help.pt-br.txt"), (Lang::En, "help.en.txt")] {
        let pages = help::help_tree(Cli::command(), lang);
        let mut text = String::new();
        visit_commands(&pages, &mut Vec::new(), &mut |command, path| {
            let page = command.clone().term_width(100).render_help();
            text.push_str(&format!("== plantao {path}\n{page}\n"));
        });
        check_golden_file(name, &text);
    }
}

/// Otherwise a page without examples, or in the wrong language, would be noticed only by the user who needs it.
#[test]
fn every_command_has_examples_and_portuguese_help() {
    let english = Cli::command();
    let mut missing = Vec::new();
    visit_commands(&english, &mut Vec::new(), &mut |command, path| {
        if !examples::all_examples().any(|examples| examples.path == path) {
            missing.push(format!("examples of {path}"));
        }
        let about = command.get_about().map(ToString::to_string).unwrap_or_default();
        let helps = command.get_arguments().map(|arg| arg.get_help().map(ToString::to_string).unwrap_or_default());
        for text in std::iter::once(about).chain(helps) {
            if Lang::PtBr.find_phrase(&text).is_none() {
                missing.push(text);
            }
        }
    });
    missing.sort();
    missing.dedup();
    assert!(missing.is_empty(), "without Portuguese or examples:\n{}", missing.join("\n"));
}

#[test]
fn every_help_example_parses() {
    for examples in examples::all_examples() {
        for line in &examples.lines() {
            let words = shell_words(line);
            let parsed = help::help_tree(Cli::command(), Lang::En).try_get_matches_from(&words);
            assert!(parsed.is_ok(), "{line}\n{}", parsed.unwrap_err());
            assert!(line.starts_with(&format!("plantao {}", examples.path)) || examples.path.is_empty(), "{line}");
        }
    }
}

#[test]
fn help_examples_are_not_wrapped_on_a_narrow_terminal() {
    visit_commands(&help::help_tree(Cli::command(), Lang::En), &mut Vec::new(), &mut |command, path| {
        let page = command.clone().term_width(40).render_help().to_string();
        for line in &examples::all_examples().find(|examples| examples.path == path).unwrap().lines() {
            assert!(page.contains(line), "{page}");
        }
    });
}

/// Extracts the CLI's commands from a page: after `$ ` at the beginning of a line, and between backquotes.
pub(crate) fn extract_commands(page: &str) -> Vec<String> {
    let lines = page.lines().filter_map(|line| line.strip_prefix("$ "));
    let quoted = page.split('`').skip(1).step_by(2);
    let ours = lines.chain(quoted).filter(|text| text.starts_with("plantao ") && !text.contains('\n'));
    ours.map(|text| text.replace("PLT-nnnn", "PLT-1204")).collect()
}

/// An alert's commands must work as written, because nobody can repair them during an incident at night.
#[test]
fn every_alert_command_parses() {
    let mut count = 0;
    for alert in ALERTS {
        for page in [Lang::En, Lang::PtBr].map(|lang| alert.markdown(lang)) {
            for command in extract_commands(page) {
                let parsed = help::help_tree(Cli::command(), Lang::En).try_get_matches_from(shell_words(&command));
                assert!(parsed.is_ok(), "{}: {command}\n{}", alert.name, parsed.unwrap_err());
                count += 1;
            }
        }
    }
    assert!(count > 8, "only {count} commands were looked at");
}

/// Splits a command line into words, with simple quoting.
pub(crate) fn shell_words(line: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let mut quoted = false;
    for c in line.chars() {
        match c {
            '\'' => quoted = !quoted,
            ' ' if !quoted => words.push(String::new()),
            c => words.last_mut().unwrap().push(c),
        }
    }
    words.retain(|word| !word.is_empty());
    words
}

#[test]
fn command_tree_passes_clap_assertions() {
    Cli::command().debug_assert();
}
