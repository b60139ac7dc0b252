//! The report of an import, for display and storage. Its JSON has file names and column titles, but no value of any row.

use plantao_client::error::Error;
use plantao_import_read::{ExportPosition, Fault, PartFormat, Phase, TableLayout};
use plantao_net::id::Id;
use plantao_text::Text;
use serde::Serialize;
use std::collections::BTreeSet;
use std::fmt::Display;

/// The maximum length of each list in a report. The counts include all entries.
pub const ISSUES_MAX: usize = 1_000;

/// Appends to a list of a report, unless the list is full.
pub(super) fn push_limited<T>(list: &mut Vec<T>, item: T) {
    if list.len() < ISSUES_MAX {
        list.push(item);
    }
}

/// A problem with a line, a value or a whole file.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Issue {
    /// The file's path, as in [`FileReport::file`].
    pub file: String,
    /// The line number from 1, or 0 for the whole file.
    pub line: u64,
    /// The title of the faulty column, if there is one.
    pub column: Option<String>,
    /// The kind of issue.
    pub what: IssueKind,
    /// The reason, in English.
    pub why: String,
    /// Advice on what to do.
    pub help: String,
    /// The number in `PLT-nnnn`, where there is one.
    pub code: Option<u32>,
    /// The FHIR names of the fields that differ from the cluster's, or that are missing or wrong.
    pub fields: Vec<&'static str>,
    /// The other line or object that the issue is about: `FILE:LINE`, or an id.
    pub other: Option<String>,
    /// `why` and `help`, in a form that can be shown in any language.
    #[serde(skip)]
    pub texts: [Text; 2],
}

impl Issue {
    /// Creates an issue without an error code.
    pub(super) fn new(file: &str, line: u64, what: IssueKind, why: impl Display, help: impl Display) -> Self {
        let (why, help) = (Text::from_display(&why), Text::from_display(&help));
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

    pub(super) fn from_fault(file: &str, line: u64, fault: Fault) -> Self {
        let fields = match fault {
            Fault::Missing { field }
            | Fault::Control { field }
            | Fault::BadTime { field }
            | Fault::UnknownReference { field } => vec![field],
            _ => Vec::new(),
        };
        let issue = Self::new(file, line, IssueKind::from_fault(fault), fault, fault.advice());
        Self { code: Some(fault.number()), fields, ..issue }
    }

    pub(super) fn from_call_error(file: &str, line: u64, error: &Error) -> Self {
        Self { code: error.code(), ..Self::new(file, line, IssueKind::from_call_error(error), error, error.advice()) }
    }
}

/// The outcome of the line that has the issue.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum IssueKind {
    /// The line is invalid, and was not sent.
    Invalid,
    /// The cluster refused the line, or the importer did because it must not be imported as written.
    Refused,
    /// No node could process the line.
    Failed,
    /// The line was sent, and its outcome is unknown.
    Unknown,
    /// The item already exists with different content, which is kept.
    Different,
    /// The line is held, because its patient is uncertain.
    HeldBack,
    /// The whole file was not read, and may hold clinical data.
    Unread,
    /// The line was imported without one of its values.
    SetAside,
}

impl IssueKind {
    pub(super) const fn from_fault(fault: Fault) -> Self {
        match fault {
            _ if fault.is_about_identity() => Self::HeldBack,
            _ if fault.needs_user_answer() => Self::Refused,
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

    pub(super) const fn from_call_error(error: &Error) -> Self {
        match error {
            Error::Refused(_) | Error::Invalid(_) | Error::Denied(_) => Self::Refused,
            Error::Unknown { .. } => Self::Unknown,
            _ => Self::Failed,
        }
    }
}

/// Counts of one kind of thing. `read` = `new` + `updated` + `unchanged` + `different` + `refused` + `failed`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize)]
pub struct ItemCounts {
    /// Lines that are not empty.
    pub read: u64,
    /// Items that this import created.
    pub new: u64,
    /// Items that already existed, and were changed to match the source.
    pub updated: u64,
    /// Items that already existed with the same content.
    pub unchanged: u64,
    /// Items that already existed with different content. Nothing was replaced.
    pub different: u64,
    /// Lines that the cluster refused, or that must not be imported as written.
    pub refused: u64,
    /// The different or refused items that are held, because their patient is uncertain.
    pub held_back: u64,
    /// Lines that were invalid, or whose outcome is unknown.
    pub failed: u64,
}

impl ItemCounts {
    /// Returns the number of items that the cluster has as the file states them, whether new or not.
    pub fn accepted(&self) -> u64 {
        self.new + self.updated + self.unchanged
    }
}

/// A file, a member of an archive, or a sheet of a workbook.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct FileReport {
    /// The path below the given folder: `fotos/1.jpg`, `export.zip/a.csv`, `clinica.xlsx#Agenda`.
    pub file: String,
    /// The format detected from the file's content.
    pub format: PartFormat,
    /// Whether the file was read.
    pub is_read: bool,
    /// The file was not read, and may hold clinical data.
    pub needs_attention: bool,
    /// The number in `PLT-nnnn` of the reason why the file was not read.
    pub code: Option<u32>,
    /// The reason why the file was not read, in English.
    pub why: Option<String>,
    /// The number of rows, resources or events.
    pub entries: u64,
    /// The number of skipped resources that concern no patient.
    pub passed_over: u64,
    /// How the columns were matched, if the file is a table.
    pub table: Option<TableLayout>,
}

/// How often one problem occurred.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct IssueCause {
    /// The kind of issue that the problem caused.
    pub what: IssueKind,
    /// The number in `PLT-nnnn`, where there is one.
    pub code: Option<u32>,
    /// The number of affected lines, values or files.
    pub count: u64,
}

/// A new patient who is probably registered twice. Both registrations are imported.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct ProbableDuplicate {
    /// The file's path, as in [`FileReport::file`].
    pub file: String,
    /// The line number, from 1.
    pub line: u64,
    /// The other registration: its `FILE:LINE`, or the id of a patient in the cluster.
    pub other: String,
}

/// A source's patient who may or may not be a patient in the cluster. The user decides: [`super::ImportOptions::decisions`].
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct HeldPatient {
    /// The patient's position as `FILE:LINE`, which is the key for a decision.
    pub key: String,
    /// The id of the patient in the cluster.
    pub patient_id: Id,
    /// The patient's details in the source.
    #[serde(skip)]
    pub in_source: PersonDetails,
    /// The patient's details in the cluster.
    #[serde(skip)]
    pub in_cluster: PersonDetails,
}

/// An object that an earlier import has stored, and that this import would hold. Somebody should check it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct DoubtfulStoredItem {
    /// The file's path, as in [`FileReport::file`].
    pub file: String,
    /// The line number from 1, or 0 for the whole file.
    pub line: u64,
    /// The phase, which gives the kind of object.
    pub phase: Phase,
    /// The object's id in the cluster.
    pub id: Id,
    /// The patient for whom the object is stored.
    pub patient_id: Id,
    /// The number in `PLT-nnnn` of the reason for the doubt.
    pub code: u32,
}

/// The details that a user needs to tell two patients apart. Unknown values are empty.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct PersonDetails {
    /// The full name.
    pub name: String,
    /// `YYYY-MM-DD`.
    pub birth_date: String,
    /// 11 digits.
    pub cpf: String,
    /// Telephone numbers.
    pub phones: Vec<String>,
}

/// A line that was not imported. Unlike [`Issue`]s, all such lines are kept, for the file of refused rows.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RefusedRow {
    /// The line's position in the export.
    pub position: ExportPosition,
    /// The index of the faulty column in the table's [`TableLayout`].
    pub column: Option<u16>,
    /// The number in `PLT-nnnn`, where there is one.
    pub code: Option<u32>,
}

/// The result of an import. A dry run reports what the import would do.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct ImportReport {
    /// The id for an undo. `None` if the import changed nothing, or the cluster keeps no record of imports.
    pub id: Option<Id>,
    /// Nothing was written.
    pub is_dry_run: bool,
    /// Units.
    pub organizations: ItemCounts,
    /// Professionals.
    pub practitioners: ItemCounts,
    /// Rooms.
    pub locations: ItemCounts,
    /// Patients.
    pub patients: ItemCounts,
    /// Records, consents included.
    pub records: ItemCounts,
    /// The records that are consents.
    pub consents: ItemCounts,
    /// Bookings and blocks.
    pub appointments: ItemCounts,
    /// The entries of `appointments` that are blocks.
    pub blocks: ItemCounts,
    /// Photographs and studies.
    pub images: ItemCounts,
    /// Other files.
    pub documents: ItemCounts,
    /// The number of new and updated bookings that became an *encaixe*.
    pub encaixes: u64,
    /// The number of new images without a registered consent.
    pub images_without_consent: u64,
    /// The number of new patients whom only an agenda names.
    pub patients_from_agenda: u64,
    /// The first [`ISSUES_MAX`] names of the patients whom only an agenda names.
    #[serde(skip)]
    pub new_names: Vec<String>,
    /// The first [`ISSUES_MAX`] names of new units, professionals and rooms. A booking without a room gets its professional's.
    #[serde(skip)]
    pub new_places: Vec<String>,
    /// The first [`ISSUES_MAX`] distinct reasons of the new blocks. A calendar title that names no patient is such a reason.
    #[serde(skip)]
    pub block_reasons: Vec<String>,
    /// The units that have no time zone, so that their times without an offset were read as those of São Paulo.
    #[serde(skip)]
    pub units_without_zone: BTreeSet<String>,
    /// The number of refused records that the cluster holds for a clinician's approval, unless the chart already has them.
    pub awaiting_clinician: u64,
    /// The first [`ISSUES_MAX`] stored objects that this import would hold. Only a dry run fills this list.
    pub stored_in_doubt: Vec<DoubtfulStoredItem>,
    /// The number of lines and files of erased patients. They are skipped, count in no tally, and are not issues.
    pub of_erased_patients: u64,
    /// The first [`ISSUES_MAX`] places of erased patients' data, as `FILE:LINE` or `FILE`.
    pub erased_places: Vec<String>,
    /// Every file, in the order of its index in [`ExportPosition`].
    pub files: Vec<FileReport>,
    /// Files of the standard layout that the export lacks.
    pub absent: Vec<String>,
    /// The first [`ISSUES_MAX`] issues.
    pub issues: Vec<Issue>,
    /// The total number of issues.
    pub issue_count: u64,
    /// The first [`ISSUES_MAX`] values that were left out of imported lines. They do not count as issues.
    pub set_aside: Vec<Issue>,
    /// The total number of values that were set aside.
    pub set_aside_count: u64,
    /// The causes of all issues and set-aside values, the most frequent first.
    pub causes: Vec<IssueCause>,
    /// The first [`ISSUES_MAX`] probable duplicates. A dry run and an update also search the cluster for their first
    /// [`ISSUES_MAX`] new patients.
    pub duplicates: Vec<ProbableDuplicate>,
    /// The total number of probable duplicates.
    pub duplicate_count: u64,
    /// The first [`ISSUES_MAX`] patients that wait for a decision.
    pub held: Vec<HeldPatient>,
    /// The refused rows, in the order in which they were refused.
    #[serde(skip)]
    pub refused_rows: Vec<RefusedRow>,
    /// Why the import ended early, if it did.
    pub stopped: Option<String>,
    /// The number in `PLT-nnnn` of the reason in `stopped`, where there is one.
    pub stopped_code: Option<u32>,
    /// The duration of the import.
    pub elapsed_ms: u64,
}

impl ImportReport {
    /// Builds the report of an import that could not reach the cluster.
    pub fn for_unreachable(options: &super::ImportOptions, error: &Error) -> Self {
        let stopped = Some(error.to_string());
        Self { is_dry_run: options.is_dry_run, stopped, stopped_code: error.code(), ..Self::default() }
    }

    /// Whether the cluster already had everything, and nothing went wrong.
    pub fn nothing_changed(&self) -> bool {
        self.is_clean() && self.change_count() == 0
    }

    /// Returns the number of new or updated items.
    pub fn change_count(&self) -> u64 {
        let directory = [&self.organizations, &self.practitioners, &self.locations];
        let clinical = [&self.patients, &self.records, &self.appointments, &self.images, &self.documents];
        directory.into_iter().chain(clinical).map(|tally| tally.new + tally.updated).sum()
    }

    /// Whether every file was read and every line was accepted.
    pub fn is_clean(&self) -> bool {
        self.issue_count == 0 && self.stopped.is_none()
    }

    /// Counts and lists an issue or a set-aside value.
    pub(super) fn add_issue(&mut self, issue: Issue) {
        match self.causes.iter_mut().find(|cause| (cause.what, cause.code) == (issue.what, issue.code)) {
            Some(cause) => cause.count += 1,
            None => self.causes.push(IssueCause { what: issue.what, code: issue.code, count: 1 }),
        }
        let (list, count) = match issue.what {
            IssueKind::SetAside => (&mut self.set_aside, &mut self.set_aside_count),
            _ => (&mut self.issues, &mut self.issue_count),
        };
        *count += 1;
        push_limited(list, issue);
    }
}
