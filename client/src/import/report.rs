//! What an import did, to be shown and to be kept. Its JSON holds names of files and titles of columns, and no value of any row.

use crate::error::Error;
use crate::id::Id;
use plantao_client_intake::{Fault, Format, Layout, Phase, Place};
use plantao_message::Text;
use serde::Serialize;
use std::collections::BTreeSet;
use std::fmt::Display;

/// Most entries of each list in a report; all are counted.
pub const ISSUES_MAX: usize = 1_000;

/// A line that was not taken, a value that was set aside, or a file.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Issue {
    /// As [`FileReport::file`].
    pub file: String,
    /// From 1; 0 for the whole file.
    pub line: u64,
    /// The title of the column, where one is at fault.
    pub column: Option<String>,
    /// In one word.
    pub what: IssueKind,
    /// The reason, in English.
    pub why: String,
    /// What to do.
    pub help: String,
    /// The number in `PLT-nnnn`, where there is one.
    pub code: Option<u32>,
    /// What differs from what the network has, or what is missing or wrong, as FHIR calls it.
    pub fields: Vec<&'static str>,
    /// The other line or object that the issue is about: `FILE:LINE`, or an id.
    pub other: Option<String>,
    /// `why` and `help` for a reader of any language.
    #[serde(skip)]
    pub texts: [Text; 2],
}

impl Issue {
    /// One without a number.
    pub(super) fn new(file: &str, line: u64, what: IssueKind, why: impl Display, help: impl Display) -> Self {
        let (why, help) = (Text::of(&why), Text::of(&help));
        Self {
            file: file.to_owned(),
            line,
            column: None,
            what,
            why: why.english(),
            help: help.english(),
            texts: [why, help],
            code: None,
            fields: Vec::new(),
            other: None,
        }
    }

    pub(super) fn of_fault(file: &str, line: u64, fault: Fault) -> Self {
        let fields = match fault {
            Fault::Missing { field }
            | Fault::Control { field }
            | Fault::BadTime { field }
            | Fault::UnknownReference { field } => vec![field],
            _ => Vec::new(),
        };
        let issue = Self::new(file, line, IssueKind::of_fault(fault), fault, fault.advice());
        Self { code: Some(fault.number()), fields, ..issue }
    }

    pub(super) fn of_call(file: &str, line: u64, error: &Error) -> Self {
        Self { code: error.code(), ..Self::new(file, line, IssueKind::of_call(error), error, error.advice()) }
    }
}

/// What became of the line.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum IssueKind {
    /// Not sent: the line cannot be right.
    Invalid,
    /// The cluster said no, or the line must not become what it looks like.
    Refused,
    /// No node could take it.
    Failed,
    /// Sent, and nobody said what became of it.
    Unknown,
    /// There already, with other content, which stays.
    Different,
    /// Held back, because it is not certain whose it is.
    HeldBack,
    /// The whole file was not read, and may hold clinical data.
    Unread,
    /// The line went in without one of its values.
    SetAside,
}

impl IssueKind {
    pub(super) const fn of_fault(fault: Fault) -> Self {
        match fault {
            _ if fault.is_held_back() => Self::HeldBack,
            _ if fault.is_question() => Self::Refused,
            Fault::ChangedByStaff
            | Fault::ConsentStaysValid
            | Fault::ConsentStaysRevoked
            | Fault::FileDiffers
            | Fault::OtherRecord
            | Fault::SecondNote
            | Fault::Vanished
            | Fault::InOtherUnit
            | Fault::WithdrawnElsewhere
            | Fault::ErasedElsewhere
            | Fault::UndoneElsewhere
            | Fault::WithdrawnHere
            | Fault::KeptApart => Self::Different,
            Fault::ConsentRefused
            | Fault::ConsentUnclear
            | Fault::EnteredInError
            | Fault::ConsentWithdrawn
            | Fault::ImagesRefused
            | Fault::Overlap
            | Fault::PatientOverlap
            | Fault::SlotTaken
            | Fault::MergedIntoMissing
            | Fault::MayNotRegisterPlaces
            | Fault::Denied => Self::Refused,
            _ => Self::Invalid,
        }
    }

    pub(super) const fn of_call(error: &Error) -> Self {
        match error {
            Error::Refused(_) | Error::Invalid(_) | Error::Denied(_) => Self::Refused,
            Error::Unknown { .. } => Self::Unknown,
            _ => Self::Failed,
        }
    }
}

/// Counts of one kind of thing. `read` = `new` + `updated` + `unchanged` + `different` + `refused` + `failed`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize)]
pub struct Tally {
    /// Lines that are not empty.
    pub read: u64,
    /// Done now.
    pub new: u64,
    /// There already, and changed to what the source has now.
    pub updated: u64,
    /// There already, the same.
    pub unchanged: u64,
    /// There already, with other content. Nothing was replaced.
    pub different: u64,
    /// The cluster said no, or the line must not become what it looks like.
    pub refused: u64,
    /// Of those different or refused: held back, because it is not certain whose they are.
    pub held_back: u64,
    /// The line was no good, or had no certain answer.
    pub failed: u64,
}

impl Tally {
    /// There now as the file has it, new or not.
    pub fn accepted(&self) -> u64 {
        self.new + self.updated + self.unchanged
    }
}

/// A file, a member of an archive, or a sheet of a workbook.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct FileReport {
    /// Its path below the folder that was named: `fotos/1.jpg`, `export.zip/a.csv`, `clinica.xlsx#Agenda`.
    pub file: String,
    /// What its content shows it to be.
    pub format: Format,
    /// Whether it was read.
    pub is_read: bool,
    /// It was not read, and may hold clinical data.
    pub needs_attention: bool,
    /// Why it was not read: the number in `PLT-nnnn`.
    pub code: Option<u32>,
    /// The same in English.
    pub why: Option<String>,
    /// Its rows, resources or events.
    pub entries: u64,
    /// Its resources that are about no patient.
    pub passed_over: u64,
    /// How its columns were matched, if it is a table.
    pub table: Option<Layout>,
}

/// How often one problem occurred.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Cause {
    /// What it led to.
    pub what: IssueKind,
    /// The number in `PLT-nnnn`, where there is one.
    pub code: Option<u32>,
    /// Lines, values or files.
    pub count: u64,
}

/// A new patient who is probably registered twice. Both go in.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct ProbableDuplicate {
    /// As [`FileReport::file`].
    pub file: String,
    /// From 1.
    pub line: u64,
    /// `FILE:LINE` of the other one, or the id of a patient of the network.
    pub other: String,
}

/// A patient of the source who may or may not be one of the network. A person decides: [`super::ImportOptions::decisions`].
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct HeldPatient {
    /// `FILE:LINE`.
    pub key: String,
    /// The patient of the network.
    pub patient_id: Id,
    /// As the source has them.
    #[serde(skip)]
    pub in_source: Person,
    /// As the network has them.
    #[serde(skip)]
    pub in_network: Person,
}

/// An object that an earlier import has stored, and that this one would hold back. Somebody should check it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct StoredInDoubt {
    /// As [`FileReport::file`].
    pub file: String,
    /// From 1; 0 for the whole file.
    pub line: u64,
    /// What kind of object it is.
    pub phase: Phase,
    /// In the network.
    pub id: Id,
    /// The patient whom it is stored for.
    pub patient_id: Id,
    /// Why it is in doubt: the number in `PLT-nnnn`.
    pub code: u32,
}

/// What somebody needs to see to tell two patients apart. What is not known is empty.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Person {
    /// The full name.
    pub name: String,
    /// `YYYY-MM-DD`.
    pub birth_date: String,
    /// 11 digits.
    pub cpf: String,
    /// Telephone numbers.
    pub phones: Vec<String>,
}

/// A line that did not go in. Unlike [`Issue`]s, all of them are kept, for the file of refused rows.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RefusedRow {
    /// Where it stands.
    pub place: Place,
    /// The index of the column at fault in its [`Layout`].
    pub column: Option<u16>,
    /// The number in `PLT-nnnn`, where there is one.
    pub code: Option<u32>,
}

/// What an import did, or in a dry run what it would do.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct ImportReport {
    /// By this id it can be undone; `None` if it changed nothing, or the network keeps no imports.
    pub id: Option<Id>,
    /// Nothing was written.
    pub is_dry_run: bool,
    /// Units.
    pub organizations: Tally,
    /// Professionals.
    pub practitioners: Tally,
    /// Rooms.
    pub locations: Tally,
    /// Patients.
    pub patients: Tally,
    /// Records, consents included.
    pub records: Tally,
    /// Of the records, those that are consents.
    pub consents: Tally,
    /// Bookings and blocks.
    pub appointments: Tally,
    /// Of those, the blocks.
    pub blocks: Tally,
    /// Photographs and studies.
    pub images: Tally,
    /// Other files.
    pub documents: Tally,
    /// Of the new and updated bookings, those that became an *encaixe*.
    pub encaixes: u64,
    /// Of the new images, those without a registered consent.
    pub images_without_consent: u64,
    /// Of the new patients, those whom only an agenda names.
    pub patients_from_agenda: u64,
    /// The first [`ISSUES_MAX`] of their names.
    #[serde(skip)]
    pub new_names: Vec<String>,
    /// The first [`ISSUES_MAX`] names of new units, professionals and rooms. A booking without a room gets one of its professional.
    #[serde(skip)]
    pub new_places: Vec<String>,
    /// The first [`ISSUES_MAX`] different reasons of the new blocks. A calendar's title that names nobody is one.
    #[serde(skip)]
    pub block_reasons: Vec<String>,
    /// The units that have no time zone, so that their times without an offset were read as those of São Paulo.
    #[serde(skip)]
    pub units_without_zone: BTreeSet<String>,
    /// Of the refused records, those that the network keeps until a clinician approves them, unless the chart has them.
    pub awaiting_clinician: u64,
    /// Only of a dry run; the first [`ISSUES_MAX`].
    pub stored_in_doubt: Vec<StoredInDoubt>,
    /// Lines and files of erased patients. They stay out, count in no tally, and are no issues.
    pub of_erased_patients: u64,
    /// Where the first [`ISSUES_MAX`] of them are: `FILE:LINE`, or `FILE`.
    pub erased_places: Vec<String>,
    /// Every file, in the order of its index in [`Place`].
    pub files: Vec<FileReport>,
    /// Files of the standard layout that were not there.
    pub absent: Vec<String>,
    /// The first [`ISSUES_MAX`].
    pub issues: Vec<Issue>,
    /// All of them.
    pub issue_count: u64,
    /// The first [`ISSUES_MAX`] values that were left out of lines that went in. They are no issues.
    pub set_aside: Vec<Issue>,
    /// All of them.
    pub set_aside_count: u64,
    /// All issues and set-aside values, the most frequent first.
    pub causes: Vec<Cause>,
    /// The first [`ISSUES_MAX`]. A dry run and an update also ask the network, for their first [`ISSUES_MAX`] new patients.
    pub duplicates: Vec<ProbableDuplicate>,
    /// All of them.
    pub duplicate_count: u64,
    /// The first [`ISSUES_MAX`] patients that wait for a decision.
    pub held: Vec<HeldPatient>,
    /// In the order in which they were refused.
    #[serde(skip)]
    pub refused_rows: Vec<RefusedRow>,
    /// Why it ended early, if it did.
    pub stopped: Option<String>,
    /// The number in `PLT-nnnn` of that reason, where there is one.
    pub stopped_code: Option<u32>,
    /// How long it took.
    pub elapsed_ms: u64,
}

impl ImportReport {
    /// Of an import that could not reach the network.
    pub fn not_begun(options: &super::ImportOptions, error: &Error) -> Self {
        Self {
            is_dry_run: options.is_dry_run,
            stopped: Some(error.to_string()),
            stopped_code: error.code(),
            ..Self::default()
        }
    }

    /// Whether everything was there already and nothing went wrong.
    pub fn nothing_changed(&self) -> bool {
        self.is_clean() && self.changes() == 0
    }

    /// How many things are new or updated.
    pub fn changes(&self) -> u64 {
        let tallies = [
            &self.organizations,
            &self.practitioners,
            &self.locations,
            &self.patients,
            &self.records,
            &self.appointments,
            &self.images,
            &self.documents,
        ];
        tallies.iter().map(|tally| tally.new + tally.updated).sum()
    }

    /// Whether every file was read and every line was accepted.
    pub fn is_clean(&self) -> bool {
        self.issue_count == 0 && self.stopped.is_none()
    }

    /// Counts and lists an issue or a set-aside value.
    pub(super) fn issue(&mut self, issue: Issue) {
        match self.causes.iter_mut().find(|cause| (cause.what, cause.code) == (issue.what, issue.code)) {
            Some(cause) => cause.count += 1,
            None => self.causes.push(Cause { what: issue.what, code: issue.code, count: 1 }),
        }
        let (list, count) = match issue.what {
            IssueKind::SetAside => (&mut self.set_aside, &mut self.set_aside_count),
            _ => (&mut self.issues, &mut self.issue_count),
        };
        *count += 1;
        if list.len() < ISSUES_MAX {
            list.push(issue);
        }
    }
}
