//! Golden files for help pages, tables and JSON documents, stored in `tests/golden`. After an intended change, run
//! `PLANTAO_UPDATE_GOLDEN=1 cargo test -p plantao-cli`, then read the difference.
#![allow(clippy::unwrap_used, reason = "tests")]

use crate::cmd;
use crate::examples;
use crate::failure::Failure;
use crate::help;
use crate::names::Subject;
use crate::output::{Format, Out, Report, Style, told};
use crate::when::Slot;
use crate::when::{ZONE_DEFAULT, Zone};
use clap::Command;
use plantao_client::error::{Held, Refusal};
use plantao_client::id::Id;
use plantao_message::{Phrase, Text, text};
use plantao_proto::public::v1::{AsOf, Consistency, ResourceKind};
use plantao_text::Lang;
use plantao_text::alerts::ALERTS;
use std::path::PathBuf;

/// 21 November 2026, 14:32:07 in São Paulo.
pub(crate) const MOMENT: i64 = 1_795_282_327_000;

/// An id of 16 equal bytes.
pub(crate) fn id<B: From<Vec<u8>>>(byte: u8) -> B {
    vec![byte; 16].into()
}

/// The zone of the samples.
pub(crate) fn zone() -> Zone {
    Zone::named(ZONE_DEFAULT).unwrap()
}

/// The log position that the samples reflect.
pub(crate) fn at() -> AsOf {
    AsOf {
        index: 918_204,
        time_ms: MOMENT,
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
pub(crate) fn local(error: impl std::fmt::Display) -> String {
    LOCAL.get().say(error)
}

/// The cause of a connection that a stopped node has refused.
pub(crate) fn refused() -> String {
    local(Phrase("system-connection-refused"))
}

/// The cause of a call that a frozen node has not answered.
pub(crate) fn timed_out() -> String {
    local(Phrase("service-no-answer-in-time"))
}

/// Runs `make` as a process of this language would.
pub(crate) fn in_language<T>(lang: Lang, make: impl FnOnce() -> T) -> T {
    let before = LOCAL.replace(lang);
    let made = make();
    LOCAL.set(before);
    made
}

fn check(name: &str, actual: &str) {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/golden").join(name);
    if std::env::var_os("PLANTAO_UPDATE_GOLDEN").is_some() {
        std::fs::write(&path, actual).unwrap();
    }
    let expected = std::fs::read_to_string(&path).unwrap_or_default();
    assert_eq!(expected, actual, "{name}: differs from its golden file");
}

fn out(format: Format, lang: Lang, framed: bool) -> Out {
    Out { format, lang, style: Style { framed, coloured: false }, quiet: false }
}

/// Renders a report in every format, one below the other.
fn every_format(report: impl Fn(Lang) -> Report) -> String {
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
            out(format, lang, framed).render(&in_language(local, || report(lang)))
        ));
    }
    text
}

#[test]
fn reports_are_as_in_their_files() {
    check("status-good.txt", &every_format(cmd::status::samples::good));
    check("status-attention.txt", &every_format(cmd::status::samples::attention));
    check("status-link-cut.txt", &every_format(cmd::status::samples::link_cut));
    check("status-no-quorum.txt", &every_format(cmd::status::samples::no_quorum));
    check("health.txt", &every_format(cmd::health::samples::list));
    check("doctor-good.txt", &every_format(cmd::doctor::samples::good));
    check("doctor-attention.txt", &every_format(cmd::doctor::samples::attention));
    check("top.txt", &cmd::top::screens());
    check("events.txt", &cmd::events::samples::lines());
    check("history.txt", &every_format(cmd::history::samples::some));
    check("lead-policy.txt", &every_format(cmd::lead::samples::paused));
    check("failover.txt", &every_format(cmd::failover::samples::elected));
    check("switchover.txt", &every_format(cmd::switchover::samples::done));
    check("digest-equal.txt", &every_format(|_| cmd::digest::samples::equal()));
    check("digest-differ.txt", &every_format(|_| cmd::digest::samples::differ()));
    check("compliance-321-holds.txt", &every_format(cmd::compliance::samples::holds));
    check("compliance-321-does-not-hold.txt", &every_format(cmd::compliance::samples::does_not_hold));
    check("quorum-lost.txt", &every_format(cmd::quorum::samples::lost));
    check("quorum-recovered.txt", &every_format(cmd::quorum::recover::samples::recovered));
    check("copies.txt", &every_format(cmd::copies::samples::list));
    check("agenda-list.txt", &every_format(cmd::agenda::samples::list));
    check("agenda-list-named.txt", &every_format(cmd::agenda::samples::named));
    check("agenda-history.txt", &every_format(cmd::agenda::history::samples::some));
    check("restore-plan.txt", &every_format(cmd::restore::view::samples::plan));
    check("restore-plan-nothing.txt", &every_format(cmd::restore::view::samples::nothing));
    check("restore-apply.txt", &every_format(cmd::restore::view::samples::applied));
    check("archive-status.txt", &every_format(cmd::archive::view::samples::status));
    check("archive-attach.txt", &every_format(cmd::archive::view::samples::attached));
    check("archive-forget.txt", &every_format(cmd::archive::view::samples::forgotten));
    let returned = cmd::archive::restore_images::Returned {
        chunks: 4_210,
        bytes: 3_900_000_000,
        missing: 2,
        is_loss_accepted: false,
    };
    let images = |lang| cmd::archive::restore_images::report(lang, "centro", "/media/backup", returned);
    check("archive-restore-images.txt", &every_format(images));
    let amount = |chunks| plantao_client::archive::ChunkAmount { chunks, bytes: chunks << 20 };
    let fates =
        plantao_client::archive::ChunkFates { named: amount(20_480), waiting: amount(12_000), dead: amount(6_100) };
    check("archive-prune.txt", &every_format(|lang| cmd::archive::prune::report(lang, "/media/backup", fates, false)));
    check("archive-verify.txt", &every_format(cmd::archive::view::samples::damaged));
    check("protect-list.txt", &every_format(cmd::protect::samples::list));
    check("protect-prune.txt", &every_format(cmd::protect::samples::pruning));
    check("protect-repair.txt", &every_format(cmd::protect::samples::repair));
    check("protect-undelete.txt", &every_format(cmd::protect::samples::undeleted));
    check("protect-add.txt", &every_format(cmd::protect::samples::added));
    check("status-computers.txt", &every_format(cmd::protect::samples::status));
    check("drill-run.txt", &every_format(cmd::drill::view::samples::late));
    check("drill-list.txt", &every_format(cmd::drill::view::samples::all));
    check("drill-list-overdue.txt", &every_format(cmd::drill::view::samples::due));
    check("drill-report.txt", &every_format(cmd::drill::view::samples::report));
    check("keys-awaits-manager.txt", &every_format(cmd::keys::view::samples::awaits_manager));
    check("keys-done.txt", &every_format(cmd::keys::view::samples::done));
    check("lock-status.txt", &every_format(cmd::lock::samples::status));
    check("lock-block.txt", &every_format(cmd::lock::samples::block_missed));
    check("lock-allow.txt", &every_format(cmd::lock::samples::allowed));
    check("erasure-list.txt", &every_format(cmd::erasure::view::samples::all));
    check("erasure-report.txt", &every_format(cmd::erasure::view::samples::waiting));
    check("erasure-save-list.txt", &every_format(cmd::erasure::view::samples::list_saved));
    check("erasure-load-list.txt", &every_format(cmd::erasure::view::samples::list_doubted));
    check("erasure-cancel.txt", &every_format(cmd::erasure::view::samples::cancelled));
    check("retention-expired.txt", &every_format(cmd::retention::samples::over));
    check("retention-show.txt", &every_format(cmd::retention::samples::one));
    check("retention-holds.txt", &every_format(cmd::retention::samples::held));
    for (name, sample) in cmd::privacy::samples::ALL {
        check(&format!("privacy-{name}.txt"), &every_format(sample));
    }
    check("patient-get.txt", &every_format(cmd::patient::samples::get));
    check("patient-find.txt", &every_format(cmd::patient::samples::find));
    check("image-list.txt", &every_format(cmd::image::samples::list));
    check("image-show.txt", &every_format(cmd::image::samples::show));
    check("image-put.txt", &every_format(cmd::image::samples::put));
    check("image-get.txt", &every_format(cmd::image::samples::get));
    check("image-verify.txt", &every_format(cmd::image::samples::verify));
    check("file-list.txt", &every_format(cmd::file::samples::removed));
    check("file-put.txt", &every_format(cmd::file::samples::put));
    check("file-get.txt", &every_format(cmd::file::samples::get));
    check("record-list.txt", &every_format(cmd::record::samples::list));
    check("record-get.txt", &every_format(cmd::record::samples::get));
    check("consent-list.txt", &every_format(cmd::consent::samples::list));
    check("audit-list.txt", &every_format(cmd::audit::samples::list));
    check("audit-list-named.txt", &every_format(cmd::audit::samples::named));
    check("audit-verify.txt", &every_format(cmd::audit::samples::verify));
    check("unit-list.txt", &every_format(cmd::directory::samples::units));
    check("room-list.txt", &every_format(cmd::directory::samples::rooms));
    check("pki-list.txt", &every_format(cmd::pki::samples::list));
    check("pki-push.txt", &every_format(cmd::pki::samples::pushed));
    check("import.txt", &every_format(cmd::import::samples::some_refused));
    check("import-conflicting.txt", &every_format(cmd::import::samples::conflicting));
    check("import-story.txt", &cmd::import::samples::stories());
    check("import-list.txt", &every_format(cmd::import::samples::listed));
    check("import-undo.txt", &every_format(cmd::import::samples::undone));
    check("bench.txt", &every_format(cmd::bench::samples::write));
    check("bench-image.txt", &every_format(cmd::bench::samples::image_put));
    check("member-list.txt", &every_format(cmd::member::samples::list));
    check("member-list-under-way.txt", &every_format(cmd::member::samples::list_under_way));
    check("member-show.txt", &every_format(cmd::member::samples::show));
    check("member-diff.txt", &every_format(cmd::member::samples::diff));
    check("member-diff-nothing.txt", &every_format(cmd::member::samples::diff_of_nothing));
    check("upgrade-under-way.txt", &every_format(cmd::upgrade::samples::under_way));
    check("upgrade-can-end.txt", &every_format(cmd::upgrade::samples::can_end));
    check("upgrade-ended.txt", &every_format(cmd::upgrade::samples::ended));
    check("upgrade-finalize.txt", &every_format(cmd::upgrade::samples::finalized));
    check("agenda-list-forecast.txt", &every_format(cmd::agenda::samples::forecast));
    check("outbox.txt", &every_format(cmd::outbox::samples::nodes));
    check("outbox-entries.txt", &every_format(cmd::outbox::samples::entries));
    check("outbox-result.txt", &every_format(cmd::outbox::samples::results));
    check("outbox-import.txt", &every_format(cmd::outbox::samples::imported));
    check("pending-list.txt", &every_format(cmd::pending::samples::list));
    check("pending-show.txt", &every_format(cmd::pending::samples::show));
    check("explain.txt", &every_format(cmd::explain::samples::slot_taken));
    check("explain-alert.txt", &every_format(cmd::explain::samples::no_leader));
    check("runbook.txt", &cmd::runbook::samples::clinic());
    check("watch.txt", &cmd::watch::samples::lines());
}

/// No report prints a control character in any format. Such characters can come from patients' names and servers' messages.
#[test]
fn no_report_moves_the_cursor() {
    for report in [
        cmd::patient::samples::get,
        cmd::record::samples::get,
        cmd::status::samples::attention,
        cmd::health::samples::list,
        cmd::doctor::samples::attention,
        cmd::history::samples::some,
        cmd::image::samples::list,
        cmd::image::samples::show,
        cmd::file::samples::removed,
        cmd::image::samples::put,
        cmd::member::samples::show,
        cmd::upgrade::samples::under_way,
        cmd::agenda::history::samples::some,
        cmd::restore::view::samples::plan,
        cmd::archive::view::samples::status,
        cmd::retention::samples::held,
        cmd::outbox::samples::imported,
        cmd::pending::samples::show,
    ]
    .into_iter()
    .chain(cmd::privacy::samples::ALL.map(|(_, sample)| sample))
    {
        let text = every_format(report);
        let bad = text.chars().find(|c| (c.is_control() && !matches!(c, '\n' | '\t')) || *c == '\u{202e}');
        assert_eq!(bad, None);
    }
}

/// JSON is for programs, so it must not depend on the language.
#[test]
fn json_is_the_same_in_every_language() {
    for report in [
        cmd::status::samples::attention as fn(Lang) -> Report,
        cmd::health::samples::list,
        cmd::doctor::samples::attention,
        cmd::agenda::samples::list,
        cmd::record::samples::get,
        cmd::image::samples::put,
        cmd::image::samples::verify,
        cmd::history::samples::some,
        cmd::switchover::samples::done,
        cmd::explain::samples::slot_taken,
        cmd::explain::samples::no_leader,
        cmd::member::samples::diff,
        cmd::upgrade::samples::under_way,
        cmd::restore::view::samples::plan,
        cmd::restore::view::samples::applied,
        cmd::keys::view::samples::done,
        cmd::lock::samples::status,
        cmd::lock::samples::block_missed,
        cmd::protect::samples::list,
        cmd::protect::samples::pruning,
        cmd::erasure::view::samples::waiting,
        cmd::outbox::samples::nodes,
        cmd::outbox::samples::imported,
        cmd::pending::samples::show,
    ]
    .into_iter()
    .chain(cmd::privacy::samples::ALL.map(|(_, sample)| sample))
    {
        for format in [Format::Json, Format::Jsonl] {
            let render = |lang| out(format, lang, false).render(&report(lang));
            assert_eq!(render(Lang::PtBr), render(Lang::En));
            assert!(render(Lang::En).contains("\"schema_version\""));
        }
    }
}

#[test]
fn failures_are_told_as_in_their_file() {
    let id = |byte| Id::from_bytes([byte; 16]);
    let refusal = |code| Refusal {
        text: Text::Literal("the slot is taken\u{1b}[2J".into()),
        code,
        message: "the slot is taken\u{1b}[2J".into(),
        help: "choose another time".into(),
        held: Some(Held { kind: ResourceKind::Room, id: id(6), holder: id(3) }),
        current_version: None,
        existing_patient: None,
        index: 41,
        request_id: id(88),
        clock_ms: None,
        is_provisional: false,
    };
    let unknown = |not_after_ms| Failure::Unknown { request_id: id(88).to_string(), not_after_ms, why: timed_out() };
    let failures = || {
        [
            Failure::NoContext { missing: "--cluster" },
            Failure::NeedsConfirmation { flag: "--yes".into() },
            Failure::Rejected(Box::new(refusal(1204))),
            Failure::Rejected(Box::new(refusal(8999))),
            unknown(MOMENT - 100 * 365 * 86_400_000),
            unknown(253_402_300_799_000),
            Failure::Connect { why: format!("127.0.0.1:7101: {}", refused()) },
            Failure::AmbiguousId {
                what: Phrase("patient"),
                text: "875a\u{1b}".into(),
                matches: vec![id(1).to_string(), id(2).to_string()],
            },
            Failure::DigestsDiffer { index: 50 },
            Failure::NoBasis { country: "US".into() },
            Failure::NoClinician { login: "renata".into() },
        ]
    };
    let mut text = String::new();
    for (failure, portuguese) in failures().iter().zip(&in_language(Lang::PtBr, failures)) {
        text.push_str(&format!("== exit {}\n", failure.exit().code()));
        for (failure, lang) in [(portuguese, Lang::PtBr), (failure, Lang::En)] {
            text.push_str(&crate::escape::lines(&told(failure, lang, &Subject::default())));
            text.push('\n');
        }
        text.push_str(&crate::output::json::failure(failure));
        text.push('\n');
    }
    check("failures.txt", &text);
    // The same failure at a terminal, with the names that the caller may read.
    let slot = Slot { day: "24/11/2026".into(), from: "14:45".into(), to: "15:30".into() };
    let subject = Subject { name: Some("Sala 1".into()), slot: Some(slot) };
    let taken = Failure::Rejected(Box::new(refusal(1204)));
    let invalid = text!("code-INVALID_VALUE.field", field = "by.cpf", why = Phrase("service-not-valid-cpf"));
    let unread =
        Lang::PtBr.say(format_args!("10.0.0.1:7101: {invalid} (PLT-1401); {}", Phrase("code-INVALID_VALUE.advice")));
    let told = [told(&taken, Lang::PtBr, &subject), told(&taken, Lang::En, &subject)].into_iter();
    let told = told.chain([self::told(&Failure::Invalid { why: unread }, Lang::PtBr, &Subject::default())]);
    check("failures-named.txt", &told.map(|text| crate::escape::lines(&text) + "\n").collect::<String>());
}

/// Visits every command from the root down, with its path.
fn walk(command: &Command, path: &mut Vec<String>, visit: &mut dyn FnMut(&Command, &str)) {
    visit(command, &path.join(" "));
    for sub in command.get_subcommands() {
        path.push(sub.get_name().to_owned());
        walk(sub, path, visit);
        path.pop();
    }
}

#[test]
fn help_pages_are_as_in_their_files() {
    for (lang, name) in [(Lang::PtBr, "help.pt-br.txt"), (Lang::En, "help.en.txt")] {
        let pages = help::pages(lang);
        let mut text = String::new();
        walk(&pages, &mut Vec::new(), &mut |command, path| {
            let page = command.clone().term_width(100).render_help();
            text.push_str(&format!("== plantao {path}\n{page}\n"));
        });
        check(name, &text);
    }
}

/// Otherwise a page without examples, or in the wrong language, would be noticed only by the user who needs it.
#[test]
fn every_command_has_examples_and_every_text_its_portuguese() {
    let english = <crate::args::Cli as clap::CommandFactory>::command();
    let mut missing = Vec::new();
    walk(&english, &mut Vec::new(), &mut |command, path| {
        if !examples::all().any(|examples| examples.path == path) {
            missing.push(format!("examples of {path}"));
        }
        let about = command.get_about().map(ToString::to_string).unwrap_or_default();
        let helps = command.get_arguments().map(|arg| arg.get_help().map(ToString::to_string).unwrap_or_default());
        for text in std::iter::once(about).chain(helps) {
            if Lang::PtBr.find(&text).is_none() {
                missing.push(text);
            }
        }
    });
    missing.sort();
    missing.dedup();
    assert!(missing.is_empty(), "without Portuguese or examples:\n{}", missing.join("\n"));
}

#[test]
fn every_example_is_understood() {
    for examples in examples::all() {
        for line in examples.lines {
            let words = shell_words(line);
            let parsed = help::pages(Lang::En).try_get_matches_from(&words);
            assert!(parsed.is_ok(), "{line}\n{}", parsed.unwrap_err());
            assert!(line.starts_with(&format!("plantao {}", examples.path)) || examples.path.is_empty(), "{line}");
        }
    }
}

#[test]
fn a_narrow_terminal_breaks_no_example() {
    walk(&help::pages(Lang::En), &mut Vec::new(), &mut |command, path| {
        let page = command.clone().term_width(40).render_help().to_string();
        for line in examples::all().find(|examples| examples.path == path).unwrap().lines {
            assert!(page.contains(line), "{page}");
        }
    });
}

/// Extracts the CLI's commands from a page: after `$ ` at the beginning of a line, and between backquotes.
pub(crate) fn commands_in(page: &str) -> Vec<String> {
    let lines = page.lines().filter_map(|line| line.strip_prefix("$ "));
    let quoted = page.split('`').skip(1).step_by(2);
    let ours = lines.chain(quoted).filter(|text| text.starts_with("plantao ") && !text.contains('\n'));
    ours.map(|text| text.replace("PLT-nnnn", "PLT-1204")).collect()
}

/// An alert's commands must work as written, because nobody can repair them during an incident at night.
#[test]
fn every_command_of_an_alert_is_understood() {
    let mut count = 0;
    for alert in ALERTS {
        for page in [Lang::En, Lang::PtBr].map(|lang| alert.page(lang)) {
            for command in commands_in(page) {
                let parsed = help::pages(Lang::En).try_get_matches_from(shell_words(&command));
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
fn the_tree_is_consistent() {
    <crate::args::Cli as clap::CommandFactory>::command().debug_assert();
}
