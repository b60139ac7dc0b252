//! Counts the outcome of each entry, turns its error into an issue, and reports progress.

use super::report::*;
use super::{ImportProgress, OnProgress};
use plantao_client::error::Error;
use plantao_client::images::PutError;
use plantao_import_read::{Export, ExportPosition, Fault, PartOutline, Phase, ReadStatus, SourceProblem, TableLayout};
use plantao_net::id::Id;
use plantao_net::time::millis;
use plantao_text::code;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Instant;

/// Limit on the charts that warn of one item. It equals the number of results of a search.
const POSSIBLE_CHARTS_MAX: usize = 50;

/// The change that an entry made in the cluster, or would make.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum ItemChange {
    New,
    Updated,
    Unchanged,
}

/// Why an entry was not imported as the source has it.
#[derive(Debug, derive_more::From)]
pub(super) enum ItemError {
    #[from(SourceProblem, Fault)]
    Problem(SourceProblem),
    #[from]
    UncertainPatient(UncertainPatient),
    /// A fault, with the other line or object that it concerns.
    ConflictsWith(Fault, String),
    /// The cluster has different content in these fields, and keeps it.
    Different(Vec<&'static str>),
    /// An update would remove the values of the columns with these titles.
    LostColumns(String),
    /// The cluster has a patient who may or may not be this one. `agrees` is set if some evidence supports the match.
    PossibleMatch {
        agrees: bool,
        fields: Vec<&'static str>,
        patient: Box<HeldPatient>,
    },
    #[from]
    Call(Error),
    Put(PutError),
    /// The entry belongs to an erased patient.
    Erased,
    /// The entry was not sent, because the cluster had already become unreachable.
    NotTried,
}

/// An item whose patient is uncertain.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct UncertainPatient {
    pub(super) fault: Fault,
    /// The charts that the item may belong to.
    pub(super) possible_charts: Vec<ChartRef>,
    /// The chart about which the user can decide "same person" or "another person".
    pub(super) likeliest: Option<ChartRef>,
    /// Only a part of a name supports the suspects.
    pub(super) is_partial_match: bool,
}

impl UncertainPatient {
    pub(super) fn new(fault: Fault, possible_charts: impl IntoIterator<Item = ChartRef>) -> Self {
        let mut uncertain = Self { fault, possible_charts: Vec::new(), likeliest: None, is_partial_match: false };
        uncertain.add_possible_charts(possible_charts);
        uncertain
    }

    /// The item may belong to this chart, about which the user can decide.
    pub(super) fn about(fault: Fault, chart: ChartRef) -> Self {
        Self { likeliest: Some(chart), ..Self::new(fault, [chart]) }
    }

    /// The item may belong to any of these charts. The user can decide if there is exactly one.
    pub(super) fn among(charts: Vec<ChartRef>) -> Self {
        match charts[..] {
            [one] => Self::about(Fault::OtherPatient, one),
            _ => Self::new(Fault::AmbiguousPatient, charts),
        }
    }

    pub(super) fn add_possible_charts(&mut self, charts: impl IntoIterator<Item = ChartRef>) {
        for chart in charts {
            if self.possible_charts.len() < POSSIBLE_CHARTS_MAX && !self.possible_charts.contains(&chart) {
                self.possible_charts.push(chart);
            }
        }
    }
}

pub(super) type ItemResult<T> = Result<T, ItemError>;
pub(super) type ItemOutcome = ItemResult<ItemChange>;

impl ItemError {
    /// A fault that concerns the stored object with this id.
    pub(super) fn conflict(fault: Fault, id: &[u8]) -> Self {
        Self::ConflictsWith(fault, format_id(id))
    }

    pub(super) fn is_fault(&self, fault: Fault) -> bool {
        matches!(self, Self::Problem(problem) if problem.fault == fault)
    }

    /// Returns the error code of the cluster's refusal.
    pub(super) fn refusal_code(&self) -> Option<u32> {
        if let Self::Call(error) = self { error.code() } else { None }
    }

    /// Also checks the refusal's code, because an erasure may happen between the comparison and the write.
    fn is_erased(&self) -> bool {
        matches!(self, Self::Erased) || self.refusal_code() == Some(code::PATIENT_ERASED)
    }
}

impl From<PutError> for ItemError {
    fn from(error: PutError) -> Self {
        match error {
            PutError::Call(error) => Self::Call(error),
            error => Self::Put(error),
        }
    }
}

/// The tally that an entry counts in.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Tally {
    Unit,
    Practitioner,
    Room,
    Patient,
    Record,
    Consent,
    Booking,
    Block,
    Image,
    Document,
}

impl Tally {
    /// Returns the tally for an entry of this phase that could not be read.
    pub(super) const fn for_phase(phase: Phase) -> Self {
        match phase {
            Phase::Organizations => Self::Unit,
            Phase::Practitioners => Self::Practitioner,
            Phase::Locations => Self::Room,
            Phase::Patients => Self::Patient,
            Phase::Records => Self::Record,
            Phase::Appointments => Self::Booking,
            Phase::Images => Self::Image,
        }
    }
}

pub(super) struct OutcomeLedger<'a> {
    pub(super) report: ImportReport,
    /// The parts with at least one accepted item, each with whether the cluster already had one of its items.
    pub(super) accepted_parts: BTreeMap<u32, bool>,
    /// The part, the column and the number of each question that is in the report.
    reported_questions: BTreeSet<(u32, Option<u16>, u32)>,
    export: Arc<Export>,
    on_progress: OnProgress<'a>,
    progress: ImportProgress,
    phase_began: Instant,
    began: Instant,
}

impl<'a> OutcomeLedger<'a> {
    /// Starts the report with the list of files, and an issue for each unread file.
    pub(super) fn new(export: Arc<Export>, on_progress: OnProgress<'a>) -> Self {
        let outlines = export.outlines();
        let is_absent = |name: &&str| !outlines.iter().any(|outline| outline.name.to_lowercase().ends_with(*name));
        let absent = Phase::ALL.map(Phase::standard_file_name).into_iter().filter(is_absent).map(str::to_owned);
        let files = outlines.iter().map(file_report).collect();
        let mut ledger = Self {
            report: ImportReport { files, absent: absent.collect(), ..ImportReport::default() },
            accepted_parts: BTreeMap::new(),
            reported_questions: BTreeSet::new(),
            export: Arc::clone(&export),
            on_progress,
            progress: ImportProgress { phase: Phase::Organizations, done: 0, total: 0, rate: 0.0 },
            phase_began: Instant::now(),
            began: Instant::now(),
        };
        for (part, outline) in (0..).zip(outlines) {
            if let ReadStatus::Unread(problem, line) = outline.status {
                let issue = ledger.issue_from_problem(ExportPosition { part, line }, problem);
                ledger.report.add_issue(Issue { what: IssueKind::Unread, ..issue });
            } else if let (ReadStatus::Read, Some(layout)) = (&outline.status, &outline.table) {
                for problem in &layout.questions.table_problems {
                    let position = ExportPosition { part, line: layout.header_line };
                    if layout.questions.are_deferred {
                        ledger.reported_questions.insert((part, problem.column, problem.fault.number()));
                        ledger.report_set_aside(position, *problem);
                    } else {
                        ledger.add_issue(position, ItemError::Problem(*problem));
                    }
                }
            }
        }
        ledger
    }

    /// Whether the table has raised this question already. One answer settles all rows, but a wrong day needs a fix per row.
    fn check_repeated_question(&mut self, position: ExportPosition, error: &ItemError) -> bool {
        let ItemError::Problem(SourceProblem { fault, column }) = error else { return false };
        let is_of_table = fault.needs_user_answer() && *fault != Fault::FutureStatus && self.is_table_row(position);
        is_of_table && !self.reported_questions.insert((position.part, *column, fault.number()))
    }

    pub(super) fn begin_phase(&mut self, phase: Phase) {
        self.progress = ImportProgress { phase, done: 0, total: self.export.entry_count(phase), rate: 0.0 };
        self.phase_began = Instant::now();
        (self.on_progress)(self.progress);
    }

    /// Reports that `entries` more entries are done.
    pub(super) fn advance_progress(&mut self, entries: usize) {
        self.progress.done = self.progress.total.min(self.progress.done + entries as u64);
        self.progress.rate = self.progress.done as f64 / self.phase_began.elapsed().as_secs_f64().max(1e-3);
        (self.on_progress)(self.progress);
    }

    /// Counts an entry.
    pub(super) fn count_outcome(&mut self, kind: Tally, position: ExportPosition, outcome: ItemOutcome) {
        match outcome {
            Ok(change) => {
                *self.accepted_parts.entry(position.part).or_default() |= change != ItemChange::New;
                self.count_change(kind, change);
            }
            Err(error) => self.count_error(kind, position, error),
        }
    }

    /// Counts an entry that was not imported.
    pub(super) fn count_error(&mut self, kind: Tally, position: ExportPosition, error: impl Into<ItemError>) {
        let error = error.into();
        if error.is_erased() {
            return self.count_erased(position);
        }
        let agrees = matches!(error, ItemError::PossibleMatch { agrees: true, .. });
        let column = if let ItemError::Problem(problem) = &error { problem.column } else { None };
        let is_repeated = self.check_repeated_question(position, &error);
        let Some(issue) = self.make_issue(position, error) else { return };
        self.update_counts(kind, |tally| {
            tally.held_back += u64::from(issue.what == IssueKind::HeldBack);
            *match issue.what {
                IssueKind::Different => &mut tally.different,
                IssueKind::HeldBack if agrees => &mut tally.different,
                IssueKind::HeldBack | IssueKind::Refused => &mut tally.refused,
                _ => &mut tally.failed,
            } += 1;
        });
        self.report.refused_rows.push(RefusedRow { position, column, code: issue.code });
        if !is_repeated {
            self.report.add_issue(issue);
        }
    }

    fn count_erased(&mut self, position: ExportPosition) {
        self.report.of_erased_patients += 1;
        if self.report.erased_places.len() < ISSUES_MAX {
            let file = self.file_name(position);
            let named = if position.line == 0 { file.to_owned() } else { format!("{file}:{}", position.line) };
            self.report.erased_places.push(named);
        }
    }

    /// Counts an accepted item, even a room or a patient that has no entry of its own.
    pub(super) fn count_change(&mut self, kind: Tally, change: ItemChange) {
        self.update_counts(kind, |tally| match change {
            ItemChange::New => tally.new += 1,
            ItemChange::Updated => tally.updated += 1,
            ItemChange::Unchanged => tally.unchanged += 1,
        });
    }

    /// Reports an additional error of an entry that is already counted.
    pub(super) fn add_issue(&mut self, position: ExportPosition, error: ItemError) {
        if !self.check_repeated_question(position, &error)
            && let Some(issue) = self.make_issue(position, error)
        {
            self.report.add_issue(issue);
        }
    }

    pub(super) fn report_set_aside(&mut self, position: ExportPosition, problem: impl Into<SourceProblem>) {
        let issue = self.issue_from_problem(position, problem.into());
        self.report.add_issue(Issue { what: IssueKind::SetAside, ..issue });
    }

    /// Counts a resource as skipped, because it turned out not to belong to the clinic.
    pub(super) fn count_skipped(&mut self, position: ExportPosition) {
        if let Some(file) = self.report.files.get_mut(position.part as usize) {
            file.entries = file.entries.saturating_sub(1);
            file.passed_over += 1;
        }
    }

    pub(super) fn report_duplicate(&mut self, position: ExportPosition, other: String) {
        let (file, line) = (self.file_name(position), position.line.into());
        if !self.report.duplicates.iter().any(|known| known.file == file && known.line == line) {
            let duplicate = ProbableDuplicate { file: file.to_owned(), line, other };
            self.report.duplicate_count += 1;
            push_limited(&mut self.report.duplicates, duplicate);
        }
    }

    /// Ends the import early. Only the first reason is kept.
    pub(super) fn stop_early(&mut self, why: String, code: Option<u32>) {
        if self.report.stopped.is_none() {
            (self.report.stopped, self.report.stopped_code) = (Some(why), code);
        }
    }

    pub(super) fn into_report(mut self) -> ImportReport {
        // Without new patients, the duplicates were already reported by the import that registered them.
        if self.report.patients.new == 0 {
            (self.report.duplicates, self.report.duplicate_count) = (Vec::new(), 0);
        }
        self.report.causes.sort_by_key(|cause| (std::cmp::Reverse(cause.count), cause.what, cause.code));
        self.report.elapsed_ms = millis(self.began.elapsed());
        self.report
    }

    pub(super) fn file_name(&self, position: ExportPosition) -> &str {
        self.outline(position.part).map_or("", |outline| &outline.name)
    }

    /// Formats a place as `FILE:LINE`.
    pub(super) fn format_position(&self, position: ExportPosition) -> String {
        format!("{}:{}", self.file_name(position), position.line)
    }

    /// Returns the error of an entry that repeats the id of the entry at `first`.
    pub(super) fn duplicate_error(&self, first: ExportPosition) -> ItemError {
        ItemError::ConflictsWith(Fault::Duplicate { first: first.line.into() }, self.format_position(first))
    }

    /// Whether the file may have been cut short in this row.
    pub(super) fn is_unterminated_line(&self, position: ExportPosition) -> bool {
        self.table(position.part).and_then(|table| table.unterminated_line) == Some(position.line)
    }

    pub(super) fn is_table_row(&self, position: ExportPosition) -> bool {
        self.table(position.part).is_some()
    }

    pub(super) fn outline(&self, part: u32) -> Option<&PartOutline> {
        self.export.outlines().get(part as usize)
    }

    pub(super) fn table(&self, part: u32) -> Option<&TableLayout> {
        self.outline(part)?.table.as_deref()
    }

    fn make_issue(&mut self, position: ExportPosition, item_error: ItemError) -> Option<Issue> {
        let file = self.file_name(position);
        let line = position.line.into();
        let from_fault = |fault| Issue::from_fault(file, line, fault);
        Some(match item_error {
            ItemError::NotTried | ItemError::Erased => return None,
            ItemError::Problem(problem) => self.issue_from_problem(position, problem),
            ItemError::UncertainPatient(uncertain) => self.issue_from_problem(position, uncertain.fault.into()),
            ItemError::ConflictsWith(fault, other) => Issue { other: Some(other), ..from_fault(fault) },
            ItemError::LostColumns(titles) => Issue { column: Some(titles), ..from_fault(Fault::LostColumn) },
            ItemError::Call(error) => Issue::from_call_error(file, line, &error),
            ItemError::Put(error) => {
                Issue { code: error.code(), ..Issue::new(file, line, IssueKind::Failed, &error, error.advice()) }
            }
            ItemError::Different(fields) => {
                let why = "the cluster has other content under this id; nothing was replaced";
                let help = "compare the two; if the source is right, import with --update";
                let issue = Issue::new(file, line, IssueKind::Different, why, help);
                Issue { code: Some(code::CONTENT_DIFFERS), fields, ..issue }
            }
            ItemError::PossibleMatch { fields, patient, .. } => {
                let why = "the patient and all their data were held back: an existing patient has this id or CPF, but may \
                           be another person";
                let help = "decide with --same-person or --other-person; give another program a name with --source";
                let issue = Issue::new(file, line, IssueKind::HeldBack, why, help);
                let other = Some(patient.patient_id.to_string());
                push_limited(&mut self.report.held, *patient);
                Issue { code: Some(code::PATIENT_HELD), fields, other, ..issue }
            }
        })
    }

    fn issue_from_problem(&self, position: ExportPosition, problem: SourceProblem) -> Issue {
        let column = problem.column.and_then(|at| self.table(position.part)?.columns.get(usize::from(at)));
        let other = match problem.fault {
            Fault::Duplicate { first } => Some(format!("{}:{first}", self.file_name(position))),
            _ => None,
        };
        let issue = Issue::from_fault(self.file_name(position), position.line.into(), problem.fault);
        Issue { column: column.map(|column| column.title.clone()), other, ..issue }
    }

    fn update_counts(&mut self, kind: Tally, add: impl Fn(&mut ItemCounts)) {
        let report = &mut self.report;
        let tally = match kind {
            Tally::Unit => &mut report.organizations,
            Tally::Practitioner => &mut report.practitioners,
            Tally::Room => &mut report.locations,
            Tally::Patient => &mut report.patients,
            Tally::Record | Tally::Consent => &mut report.records,
            Tally::Booking | Tally::Block => &mut report.appointments,
            Tally::Image => &mut report.images,
            Tally::Document => &mut report.documents,
        };
        tally.read += 1;
        add(tally);
        let part = match kind {
            Tally::Consent => &mut report.consents,
            Tally::Block => &mut report.blocks,
            _ => return,
        };
        part.read += 1;
        add(part);
    }
}

fn file_report(outline: &PartOutline) -> FileReport {
    let fault = match outline.status {
        ReadStatus::Read => None,
        ReadStatus::Ignored(problem) | ReadStatus::Unread(problem, _) => Some(problem.fault),
    };
    FileReport {
        file: outline.name.clone(),
        format: outline.format,
        is_read: fault.is_none(),
        needs_attention: matches!(outline.status, ReadStatus::Unread(..)),
        code: fault.map(|fault| fault.number()),
        why: fault.map(|fault| fault.to_string()),
        entries: outline.entries.iter().copied().map(u64::from).sum(),
        passed_over: outline.skipped_resources.into(),
        table: outline.table.as_deref().cloned(),
    }
}

/// The registration that receives a patient's data, and its unit.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ChartRef {
    pub(crate) patient: Id,
    pub(crate) unit: Id,
}

pub(super) fn format_id(id: &[u8]) -> String {
    Id::from_wire(id).map(|id| id.to_string()).unwrap_or_default()
}
