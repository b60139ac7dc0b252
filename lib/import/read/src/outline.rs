//! The result of the first pass over a file. It holds no row values, except status words and a few samples.

use crate::fault::SourceProblem;
use crate::item::{BookingStatus, Phase};
pub use plantao_import_words::{ColumnMeaning, TableKind};
use serde::Serialize;

/// One *part* of an export: a file, a member of an archive, or a sheet of a workbook.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PartOutline {
    /// The part's path below the given folder: `fotos/1.jpg`, `export.zip/a.csv`, `clinica.xlsx#Agenda`.
    pub name: String,
    /// The format detected from the part's content.
    pub format: PartFormat,
    /// Whether the part is read.
    pub status: ReadStatus,
    /// The number of entries in each [`Phase`].
    pub entries: [u32; Phase::ALL.len()],
    /// The number of skipped FHIR resources that concern no patient, such as a `Provenance`. They do not count as entries.
    pub skipped_resources: u32,
    /// The column layout if the part is a table, even if the table is not read.
    pub table: Option<Box<TableLayout>>,
}

/// The format of a part.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum PartFormat {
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

/// Whether a part is read, and if not, why.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ReadStatus {
    /// The part's entries are imported, or a table's row attaches the part.
    Read,
    /// The part is skipped, and no data is lost: a `README`, a `Thumbs.db`, or a second view of the same data.
    Ignored(SourceProblem),
    /// The part is not read, and may hold clinical data. The number is the line with the problem, or 0.
    Unread(SourceProblem, u32),
}

/// How the columns of a table were matched.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct TableLayout {
    /// The kind of the rows, or `None` if the columns do not show it.
    pub kind: Option<TableKind>,
    /// The line with the columns' titles.
    pub header_line: u32,
    /// The line of the last row, if no line end follows it. Some programs omit that line end, but so does a truncated export.
    #[serde(skip)]
    pub unterminated_line: Option<u32>,
    /// The columns, from left to right.
    pub columns: Vec<Column>,
    /// The questions about the table that the user must answer.
    #[serde(skip)]
    pub questions: TableQuestions,
}

/// The open questions about a table. [`Corrections`](crate::Corrections) answer them.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct TableQuestions {
    /// The indexes of the columns whose meaning is in doubt.
    pub columns: std::collections::BTreeSet<usize>,
    /// The columns that may hold the patient's name in rows that lack one. They need no answer until one names another patient.
    pub possible_names: std::collections::BTreeSet<usize>,
    /// The first [`STATUSES_MAX`] distinct status words of an agenda, each with the status that it maps to.
    pub statuses: Vec<StatusWord>,
    /// Some cells have notes.
    pub has_notes: bool,
    /// Some rows are struck through.
    pub has_struck_rows: bool,
    /// The name or the values of the table contradict its kind.
    pub is_kind_in_doubt: bool,
    /// The questions that belong to no single row.
    pub table_problems: Vec<SourceProblem>,
    /// The questions go to `todo`, and do not count as issues. See
    /// [`Corrections::defers_questions`](crate::Corrections::defers_questions).
    pub are_deferred: bool,
    /// Up to three different values of each column. They are personal data.
    pub samples: Vec<Vec<String>>,
}

impl TableQuestions {
    /// The samples of a column, as one line.
    pub fn samples_of(&self, column: usize) -> String {
        self.samples.get(column).map(|samples| samples.join(" · ")).unwrap_or_default()
    }
}

/// Limit on the status words that are listed for a table. A typical program has about a dozen.
pub const STATUSES_MAX: usize = 40;

/// A status word that a source uses.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct StatusWord {
    /// The word as spelled in the first row that has it.
    pub word: String,
    /// The status that the word maps to, or `None` if the word is unknown.
    pub status: Option<BookingStatus>,
    /// The number of rows with this word.
    pub rows: u64,
}

/// A column of a table.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Column {
    /// The title as in the file, without control characters, cut to 80 characters.
    pub title: String,
    /// The column's meaning. With `None`, its values are only kept in each row's document.
    pub meaning: Option<ColumnMeaning>,
}
