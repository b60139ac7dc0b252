//! What a first reading found out about a file. It holds no value of any row, except the words for statuses and a few samples.

use crate::fault::Problem;
use crate::item::{Phase, Status};
pub use plantao_client_words::{Meaning, TableKind};
use serde::Serialize;

/// One *part* of an export: a file, a member of an archive, or a sheet of a workbook.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Outline {
    /// Its path below the folder that was named: `fotos/1.jpg`, `export.zip/a.csv`, `clinica.xlsx#Agenda`.
    pub name: String,
    /// What its content shows it to be.
    pub format: Format,
    /// Whether it is read.
    pub verdict: Verdict,
    /// Its entries, by [`Phase`].
    pub entries: [u32; Phase::ALL.len()],
    /// FHIR resources that are about no patient, such as a `Provenance`. They are no entries.
    pub passed_over: u32,
    /// Only of a table, also one that is not read.
    pub table: Option<Box<Layout>>,
}

/// The format of a part.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
#[expect(missing_docs, reason = "names of formats")]
pub enum Format {
    Fhir,
    Csv,
    Workbook,
    Calendar,
    Image,
    Dicom,
    Pdf,
    Archive,
    Other,
}

/// What happens to a part.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Verdict {
    /// Its entries are imported, or a row of a table attaches it.
    Read,
    /// It is not read, and holds nothing that is missed: a `README`, a `Thumbs.db`, a second view of the same data.
    Ignored(Problem),
    /// It is not read, and may hold clinical data. The number is the line that shows the problem, or 0.
    Unread(Problem, u32),
}

/// How the columns of a table were matched.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Layout {
    /// What its rows are; `None` if the columns do not show it.
    pub kind: Option<TableKind>,
    /// The line with the columns' titles.
    pub header_line: u32,
    /// The last row, if no line end follows it. Some programs write so, and so does an export that was cut short.
    #[serde(skip)]
    pub open_line: Option<u32>,
    /// From left to right.
    pub columns: Vec<Column>,
    /// What only a person can say about it.
    #[serde(skip)]
    pub questions: Questions,
}

/// What a table leaves open. [`Corrections`](crate::Corrections) answer it.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Questions {
    /// The indexes of the columns whose meaning is in doubt.
    pub columns: std::collections::BTreeSet<usize>,
    /// Those that may hold the patient's name, in rows without one. They need no answer until one names another patient.
    pub possible_names: std::collections::BTreeSet<usize>,
    /// The first [`STATUSES_MAX`] words of an agenda for a status, each with what it becomes.
    pub statuses: Vec<StatusWord>,
    /// Some cells have notes.
    pub has_notes: bool,
    /// Some rows are struck through.
    pub has_struck_rows: bool,
    /// The name or the values of the table contradict its kind.
    pub is_kind_in_doubt: bool,
    /// The questions that belong to no single row.
    pub of_table: Vec<Problem>,
    /// Those go to `todo`, and are no issues: see [`Corrections::defers_questions`](crate::Corrections::defers_questions).
    pub are_deferred: bool,
    /// Up to three different values of each column. They are personal data.
    pub samples: Vec<Vec<String>>,
}

impl Questions {
    /// The samples of a column, as one line.
    pub fn samples_of(&self, column: usize) -> String {
        self.samples.get(column).map(|samples| samples.join(" · ")).unwrap_or_default()
    }
}

/// A program has about a dozen.
pub const STATUSES_MAX: usize = 40;

/// One status of a source.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct StatusWord {
    /// As the first such row writes it.
    pub word: String,
    /// `None` if it is not known.
    pub status: Option<Status>,
    /// How many rows have it.
    pub rows: u64,
}

/// A column of a table.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Column {
    /// As the file writes it, without control characters, cut to 80 characters.
    pub title: String,
    /// `None`: its values are only kept in each row's document.
    pub meaning: Option<Meaning>,
}
