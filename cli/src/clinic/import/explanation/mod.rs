//! The text that an import prints on standard error. [`files`] goes above the table of counts, and [`ImportExplanation`] below it.
//! File names and column titles are untrusted, so each line is escaped as a whole, line breaks included.

mod causes;
pub(super) mod files;

pub(super) use files::files;

use super::command_line::CommandLine;
use super::proofs::ImportChecks;
use super::words::issue_to_problem;
use crate::output::escape::sanitize;
use plantao_import::{DoubtfulStoredItem, ImportReport, IssueKind};
use plantao_messages::import::{Frontend, ImportProblem};
use plantao_messages::{Lang, codes, say};
use plantao_net::system::shell::shell_word;
use plantao_text::code;

/// Examples of each kind that are printed. The JSON has up to a thousand.
const EXAMPLES_SHOWN: usize = 5;
const PROOF_ISSUES_SHOWN: usize = 20;
const ERASED_SHOWN: usize = 20;

/// The result of an import.
pub(super) struct ImportExplanation<'a> {
    pub(super) report: &'a ImportReport,
    pub(super) proofs: &'a ImportChecks,
    /// The sentences about the files of refused rows.
    pub(super) refused: &'a [String],
    pub(super) command_line: &'a CommandLine,
    pub(super) lang: Lang,
}

impl ImportExplanation<'_> {
    /// Returns paragraphs, each after an empty line. The last line says whether anything needs attention.
    pub(super) fn lines(&self) -> Vec<String> {
        let paragraphs = [
            self.remark_lines(),
            self.new_name_lines(),
            self.set_aside_lines(),
            self.duplicate_lines(),
            self.problem_lines(),
            self.held_patient_lines(),
            self.rows_with_doubtful_patient(),
            self.check_lines(),
            self.closing_lines(),
        ];
        let paragraphs = paragraphs.into_iter().filter(|lines| !lines.is_empty());
        paragraphs.flat_map(|lines| std::iter::once(String::new()).chain(lines)).map(|line| sanitize(&line)).collect()
    }

    fn remark_lines(&self) -> Vec<String> {
        let Self { report, lang, .. } = *self;
        let erased: Vec<&str> = report.erased_places.iter().take(ERASED_SHOWN).map(String::as_str).collect();
        let ImportReport { images_without_consent: without_consent, patients_from_agenda: from_agenda, .. } = *report;
        let remarks = [
            (report.blocks.read, say!(lang, "import-blocks", count = report.blocks.read)),
            (report.awaiting_clinician, say!(lang, "import-awaiting-clinician", count = report.awaiting_clinician)),
            (report.encaixes, say!(lang, "import-encaixes", count = report.encaixes)),
            (without_consent, say!(lang, "import-images-without-consent", count = without_consent)),
            (from_agenda, say!(lang, "import-patients-from-agenda", count = from_agenda)),
            (report.of_erased_patients, say!(lang, "import-of-erased-patients", count = report.of_erased_patients)),
            (report.of_erased_patients, say!(lang, "import-erased-places", places = erased.join(", "))),
        ];
        remarks.into_iter().filter(|(count, _)| *count > 0).map(|(_, remark)| remark).collect()
    }

    /// Lists new names, which reveal a misread column. Only a dry run prints them, because a nightly import's text ends up in
    /// logs.
    fn new_name_lines(&self) -> Vec<String> {
        let Self { report, lang, .. } = *self;
        let list = |title, texts: &[String]| {
            with_title(title, texts.iter().filter(|_| report.is_dry_run).map(|text| format!("  {text}")))
        };
        [
            list(say!(lang, "import-new-names"), &report.new_names),
            list(say!(lang, "import-new-places"), &report.new_places),
            list(say!(lang, "import-block-reasons"), &report.block_reasons),
        ]
        .concat()
    }

    fn rows_with_doubtful_patient(&self) -> Vec<String> {
        let Self { report, lang, .. } = *self;
        let line = |it: &DoubtfulStoredItem| {
            let problem = ImportProblem { file: &it.file, line: it.line, ..ImportProblem::default() };
            let place = problem.location(Frontend::Terminal(lang));
            format!(
                "  {}",
                say!(lang, "import-stored-item", place, id = it.id, patient = it.patient_id, code = it.code)
            )
        };
        let rows = &report.stored_in_doubt;
        with_title(say!(lang, "import-stored-in-doubt", count = rows.len()), rows.iter().map(line))
    }

    fn set_aside_lines(&self) -> Vec<String> {
        let causes = self.report.causes.iter().filter(|cause| cause.what == IssueKind::SetAside);
        let lines = causes.flat_map(|cause| causes::describe_cause(cause, self.report, self.lang));
        with_title(say!(self.lang, "import-set-aside", count = self.report.set_aside_count), lines)
    }

    fn problem_lines(&self) -> Vec<String> {
        let causes = self.report.causes.iter().filter(|cause| cause.what != IssueKind::SetAside);
        let lines = causes.flat_map(|cause| causes::describe_cause(cause, self.report, self.lang));
        with_title(say!(self.lang, "import-problems", count = self.report.issue_count), lines)
    }

    fn duplicate_lines(&self) -> Vec<String> {
        let Self { report, lang, .. } = *self;
        let pairs = report.duplicates.iter().take(EXAMPLES_SHOWN);
        let pairs = pairs.map(|one| format!("  {}:{} ≈ {}", one.file, one.line, one.other));
        let more = report.duplicate_count.saturating_sub(EXAMPLES_SHOWN as u64);
        let more = (more > 0).then(|| format!("  {}", say!(lang, "import-and-more", count = more)));
        with_title(say!(lang, "import-duplicates", count = report.duplicate_count), pairs.chain(more))
    }

    /// Lists the held patients without their names, because this text ends up in logs.
    fn held_patient_lines(&self) -> Vec<String> {
        let Self { report, lang, command_line, .. } = *self;
        let choices = report.held.iter().take(EXAMPLES_SHOWN).flat_map(|patient| {
            let command = |flag: &str| format!("{} {flag} {}", command_line.command, shell_word(&patient.key));
            [
                format!("  {}", say!(lang, "import-held-patient", key = patient.key, id = patient.patient_id)),
                format!("    {}", say!(lang, "import-if-same", command = command("--same-person"))),
                format!("    {}", say!(lang, "import-if-other", command = command("--other-person"))),
            ]
        });
        let more = report.held.len().saturating_sub(EXAMPLES_SHOWN);
        let more = (more > 0).then(|| format!("  {}", say!(lang, "import-more-held", count = more)));
        with_title(say!(lang, "import-held", count = report.held.len()), choices.chain(more))
    }

    fn check_lines(&self) -> Vec<String> {
        let Self { proofs, lang, .. } = *self;
        let issues = proofs.issues().take(PROOF_ISSUES_SHOWN);
        let issues = issues.map(|issue| format!("▲ {}", issue_to_problem(issue).sentence(Frontend::Terminal(lang))));
        let mut lines = with_title(say!(lang, "import-problems-of-proof"), issues);
        for (endpoint, report) in proofs.images_read_back.iter().filter(|(_, report)| report.all_identical()) {
            lines.push(say!(lang, "cli-images-read-back", endpoint, images = report.identical));
        }
        for (endpoint, report) in proofs.read_back.iter().filter(|(_, report)| report.all_identical()) {
            lines.push(say!(lang, "cli-read-back", endpoint, records = report.identical));
        }
        lines
    }

    fn closing_lines(&self) -> Vec<String> {
        let Self { report, lang, command_line, .. } = *self;
        let mut lines = self.refused.to_vec();
        if let Some(id) = report.id {
            let command = format!("{} import undo {id}", command_line.program);
            lines.push(say!(lang, "import-how-to-undo", command));
        }
        if let Some(why) = &report.stopped {
            let known = report.stopped_code.and_then(codes::find_code);
            let why = known
                .map_or_else(|| why.clone(), |code| format!("{} (PLT-{:04})", code.description(lang), code.number));
            lines.push(match report.stopped_code {
                Some(code::DENIED) => say!(lang, "import-denied", why),
                _ => say!(lang, "cli-import-stopped", why),
            });
            lines.extend(report.is_dry_run.then(|| say!(lang, "import-dry-run")));
        } else {
            lines.push(self.verdict_line());
        }
        lines
    }

    fn verdict_line(&self) -> String {
        let Self { report, proofs, lang, .. } = *self;
        let has_remarks = report.set_aside_count + report.duplicate_count > 0 || !self.remark_lines().is_empty();
        match (report.change_count(), report.issue_count) {
            (changes, 0) if report.is_dry_run => say!(lang, "import-dry-run-clean", changes),
            (changes, count) if report.is_dry_run => say!(lang, "import-dry-run-with-problems", changes, count),
            (0, problems @ 1..) => say!(lang, "import-nothing-imported", count = problems),
            (_, problems @ 1..) => say!(lang, "import-done-in-part", count = problems),
            _ if !report.refused_rows.is_empty() => say!(lang, "import-rows-wait", count = report.refused_rows.len()),
            _ if proofs.found_nothing_to_read() => say!(lang, "import-nothing-to-read-back"),
            _ if !proofs.all_passed() => say!(lang, "import-not-proven"),
            (0, _) if report.files.iter().all(|file| file.entries == 0) => say!(lang, "import-nothing-to-import"),
            (0, _) => say!(lang, "cli-nothing-changed"),
            _ if has_remarks => say!(lang, "import-done-with-remarks"),
            _ => say!(lang, "cli-import-done"),
        }
    }
}

/// Returns `title` followed by `lines`, or nothing if there are no lines.
fn with_title(title: String, lines: impl Iterator<Item = String>) -> Vec<String> {
    let mut lines = lines.peekable();
    if lines.peek().is_none() { Vec::new() } else { std::iter::once(title).chain(lines).collect() }
}
