//! The faults of a file, a row or a value. A message never quotes the file, because its text may name a person.
//! Each fault has a number, under which `lib/messages/pt-BR/code.ftl` has its Portuguese text.

use plantao_text::{Phrase, code, text};

/// Why something is not imported, or is imported only in part.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
// `docs/reference/errors.md` is made from these messages, which must stay on one line.
#[rustfmt::skip]
pub enum Fault {
    #[error("{}", text!("code-LINE_TOO_LONG.detail", line_bytes_max = crate::LINE_BYTES_MAX))]
    TooLong,
    #[error("{}", text!("code-NOT_UTF8.detail", at))]
    NotUtf8 { at: usize },
    #[error("{}", Phrase("code-FILE_TRUNCATED"))]
    Truncated,
    #[error("{}", text!("code-NOT_JSON.detail", column))]
    NotJson { column: usize },
    #[error("{}", Phrase("code-NOT_FHIR"))]
    NotFhir,
    #[error("{}", Phrase("code-NOT_A_RECORD"))]
    NotARecord,
    #[error("{}", text!("code-BAD_SHAPE.detail", column))]
    Shape { column: usize },
    #[error("{}", text!("code-REQUIRED_VALUE_MISSING.detail", field))]
    Missing { field: &'static str },
    #[error("{}", Phrase("code-BAD_RESOURCE_ID.detail"))]
    BadId,
    #[error("{}", text!("code-ID_SEEN_BEFORE.detail", first))]
    Duplicate { first: u64 },
    #[error("{}", text!("code-CONTROL_CHARACTER.detail", field))]
    Control { field: &'static str },
    #[error("{}", text!("code-BAD_DATE_TIME.detail", field))]
    BadTime { field: &'static str },
    #[error("{}", Phrase("code-UNKNOWN_ZONE"))]
    UnknownZone,
    #[error("{}", text!("code-UNKNOWN_REFERENCE.detail", field))]
    UnknownReference { field: &'static str },
    #[error("{}", Phrase("code-UNKNOWN_STATUS.detail"))]
    Status,
    #[error("{}", text!("code-DOCUMENT_TOO_LARGE.detail", bytes, max))]
    DocumentTooLarge { bytes: usize, max: usize },
    #[error("{}", Phrase("code-CONSENT_REFUSED.detail"))]
    ConsentRefused,
    #[error("{}", Phrase("code-CONSENT_UNCLEAR"))]
    ConsentUnclear,
    #[error("{}", Phrase("code-ENTERED_IN_ERROR"))]
    EnteredInError,
    #[error("{}", Phrase("code-BAD_CPF"))]
    BadCpf,
    #[error("{}", Phrase("code-BAD_PHONE"))]
    BadPhone,
    #[error("{}", Phrase("code-BAD_BIRTH_DATE"))]
    BadBirthDate,
    #[error("{}", Phrase("code-BAD_EMAIL"))]
    BadEmail,
    #[error("{}", Phrase("code-SHARED_CPF"))]
    SharedCpf,
    #[error("{}", Phrase("code-BAD_DATE"))]
    BadDate,
    #[error("{}", Phrase("code-NO_CAMERA_DATE"))]
    NoCameraDate,
    #[error("{}", Phrase("code-MIXED_DATES"))]
    MixedDates,
    #[error("{}", Phrase("code-OPEN_QUOTE"))]
    OpenQuote,
    #[error("{}", Phrase("code-EXTRA_VALUES"))]
    ExtraValues,
    #[error("{}", Phrase("code-UNKNOWN_TABLE"))]
    UnknownTable,
    #[error("{}", Phrase("code-CELL_ERROR"))]
    CellError,
    #[error("{}", Phrase("code-MONTH_FIRST"))]
    MonthFirst,
    #[error("{}", Phrase("code-HIDDEN_SHEET"))]
    HiddenSheet,
    #[error("{}", Phrase("code-SECOND_HEADER"))]
    SecondHeader,
    #[error("{}", Phrase("code-FILE_UNREADABLE"))]
    Unreadable,
    #[error("{}", Phrase("code-FILE_EMPTY"))]
    Empty,
    #[error("{}", Phrase("code-UNKNOWN_FORMAT.detail"))]
    UnknownFormat,
    #[error("{}", Phrase("code-DATABASE_DUMP"))]
    DatabaseDump,
    #[error("{}", Phrase("code-IMAGE_FORMAT"))]
    ImageFormat,
    #[error("{}", Phrase("code-FILE_DAMAGED"))]
    Damaged,
    #[error("{}", Phrase("code-FILE_HAS_PASSWORD"))]
    Encrypted,
    #[error("{}", Phrase("code-TOO_LARGE"))]
    TooLarge,
    #[error("{}", Phrase("code-PATH_LEAVES_FOLDER"))]
    Outside,
    #[error("{}", Phrase("code-NOT_A_PLAIN_FILE.detail"))]
    NoFile,
    #[error("{}", Phrase("code-OTHER_FILE"))]
    OtherFile,
    #[error("{}", Phrase("code-FILE_CHANGED_WHILE_READ"))]
    Changed,
    #[error("{}", Phrase("code-NO_CLINICAL_DATA"))]
    NoClinicalData,
    #[error("{}", Phrase("code-SECOND_VIEW"))]
    SecondView,
    #[error("{}", Phrase("code-FILE_WITHOUT_PATIENT"))]
    NoOwner,
    #[error("{}", Phrase("code-SPREADSHEET_FORMAT"))]
    SpreadsheetFormat,
    #[error("{}", Phrase("code-ARCHIVE_FORMAT"))]
    ArchiveFormat,
    #[error("{}", Phrase("code-OF_HELD_PATIENT"))]
    OfHeldPatient,
    #[error("{}", Phrase("code-PATIENT_NOT_LISTED"))]
    PatientNotListed,
    #[error("{}", Phrase("code-AMBIGUOUS_PATIENT"))]
    AmbiguousPatient,
    #[error("{}", Phrase("code-HELD_BACK"))]
    OtherPatient,
    #[error("{}", Phrase("code-UNIT_NOT_NAMED"))]
    NoUnit,
    #[error("{}", Phrase("code-BOOKING_OVERLAP"))]
    Overlap,
    #[error("{}", Phrase("code-CHANGED_BY_STAFF"))]
    ChangedByStaff,
    #[error("{}", Phrase("code-CONSENT_STAYS_VALID"))]
    ConsentStaysValid,
    #[error("{}", Phrase("code-IMAGES_REFUSED"))]
    ImagesRefused,
    #[error("{}", Phrase("code-MAY_NOT_WRITE"))]
    Denied,
    #[error("{}", Phrase("code-MERGED_INTO_MISSING"))]
    MergedIntoMissing,
    #[error("{}", Phrase("code-KEPT_APART"))]
    KeptApart,
    #[error("{}", Phrase("code-UNKNOWN_UNIT_NAME"))]
    UnknownUnit,
    #[error("{}", Phrase("code-OTHER_UNIT"))]
    OtherUnit,
    #[error("{}", Phrase("code-MAY_NOT_REGISTER_PLACES"))]
    MayNotRegisterPlaces,
    #[error("{}", Phrase("code-ID_OF_OTHER_PATIENT"))]
    IdTaken,
    #[error("{}", Phrase("code-CONSENT_WITHDRAWN"))]
    ConsentWithdrawn,
    #[error("{}", Phrase("code-CONSENT_STAYS_REVOKED"))]
    ConsentStaysRevoked,
    #[error("{}", Phrase("code-BAD_LENGTH"))]
    BadLength,
    #[error("{}", Phrase("code-PATIENT_OVERLAP"))]
    PatientOverlap,
    #[error("{}", Phrase("code-RESOURCE_TAKEN"))]
    SlotTaken,
    #[error("{}", Phrase("code-BLOCK_LEFT_OUT"))]
    BlockLeftOut,
    #[error("{}", Phrase("code-FILE_DIFFERS"))]
    FileDiffers,
    #[error("{}", Phrase("code-NOBODY_TO_DECIDE"))]
    NobodyToDecide,
    #[error("{}", Phrase("code-CONSENT_UNDATED"))]
    ConsentUndated,
    #[error("{}", Phrase("code-BAD_DURATION"))]
    BadDuration,
    #[error("{}", Phrase("code-OTHER_RECORD"))]
    OtherRecord,
    #[error("{}", Phrase("code-BOOKING_OF_SEVERAL"))]
    SeveralPatients,
    #[error("{}", Phrase("code-TEXT_REPLACED"))]
    Rewritten,
    #[error("{}", Phrase("code-SHARED_NUMBER"))]
    SharedNumber,
    #[error("{}", Phrase("code-POSSIBLE_ALLERGY"))]
    PossibleAllergy,
    #[error("{}", Phrase("code-CELL_NOTE"))]
    CellNote,
    #[error("{}", Phrase("code-STRUCK_THROUGH"))]
    StruckThrough,
    #[error("{}", Phrase("code-RIVAL_COLUMNS"))]
    RivalColumns,
    #[error("{}", Phrase("code-MAY_BE_CANCELLED"))]
    MayBeCancelled,
    #[error("{}", Phrase("code-FUTURE_STATUS"))]
    FutureStatus,
    #[error("{}", Phrase("code-MARKED_PATIENT"))]
    MarkedPatient,
    #[error("{}", Phrase("code-DOUBTFUL_COLUMN"))]
    DoubtfulColumn,
    #[error("{}", Phrase("code-DOUBTFUL_KIND"))]
    DoubtfulKind,
    #[error("{}", Phrase("code-MOSTLY_ENDED"))]
    MostlyEnded,
    #[error("{}", Phrase("code-FORMER_MEANING"))]
    FormerMeaning,
    #[error("{}", Phrase("code-MARKS_UNREAD"))]
    MarksUnread,
    #[error("{}", Phrase("code-OLDER_EXPORT"))]
    OlderExport,
    #[error("{}", Phrase("code-LOST_COLUMN"))]
    LostColumn,
    #[error("{}", Phrase("code-BOOKING_LEFT_SOURCE"))]
    Vanished,
    #[error("{}", Phrase("code-IN_OTHER_UNIT"))]
    InOtherUnit,
    #[error("{}", Phrase("code-TABLE_STOPPED"))]
    TableStopped,
    #[error("{}", Phrase("code-SECOND_NOTE"))]
    SecondNote,
    #[error("{}", Phrase("code-SERIES_IN_PART"))]
    SeriesInPart,
    #[error("{}", Phrase("code-OPEN_LINE"))]
    OpenLine,
    #[error("{}", Phrase("code-WITHDRAWN_ELSEWHERE"))]
    WithdrawnElsewhere,
    #[error("{}", Phrase("code-ERASED_ELSEWHERE"))]
    ErasedElsewhere,
    #[error("{}", Phrase("code-UNDONE_ELSEWHERE"))]
    UndoneElsewhere,
    #[error("{}", Phrase("code-WITHDRAWN_HERE"))]
    WithdrawnHere,
    #[error("{}", Phrase("code-GARBLED"))]
    Garbled,
    #[error("{}", Phrase("code-FORMATTED_TEXT"))]
    FormattedText,
    #[error("{}", Phrase("code-UNQUOTED_BREAK"))]
    UnquotedBreak,
}

impl Fault {
    /// Whether the fault concerns the patient's identity rather than the line's content.
    pub const fn is_about_identity(&self) -> bool {
        matches!(
            self,
            Self::OfHeldPatient
                | Self::PatientNotListed
                | Self::AmbiguousPatient
                | Self::OtherPatient
                | Self::SharedNumber
        )
    }

    /// Whether the row may be correct, but is held until the user says what it means.
    pub const fn needs_user_answer(&self) -> bool {
        matches!(
            self,
            Self::PossibleAllergy
                | Self::CellNote
                | Self::StruckThrough
                | Self::RivalColumns
                | Self::MayBeCancelled
                | Self::FutureStatus
                | Self::MarkedPatient
                | Self::DoubtfulColumn
                | Self::OpenLine
        )
    }

    /// The number in `PLT-nnnn`.
    pub const fn number(&self) -> u32 {
        match self {
            Self::TooLong => code::LINE_TOO_LONG,
            Self::NotUtf8 { .. } => code::NOT_UTF8,
            Self::Truncated => code::FILE_TRUNCATED,
            Self::NotJson { .. } => code::NOT_JSON,
            Self::NotFhir => code::NOT_FHIR,
            Self::NotARecord => code::NOT_A_RECORD,
            Self::Shape { .. } => code::BAD_SHAPE,
            Self::Missing { .. } => code::REQUIRED_VALUE_MISSING,
            Self::BadId => code::BAD_RESOURCE_ID,
            Self::Duplicate { .. } => code::ID_SEEN_BEFORE,
            Self::Control { .. } => code::CONTROL_CHARACTER,
            Self::BadTime { .. } => code::BAD_DATE_TIME,
            Self::UnknownZone => code::UNKNOWN_ZONE,
            Self::UnknownReference { .. } => code::UNKNOWN_REFERENCE,
            Self::Status => code::UNKNOWN_STATUS,
            Self::DocumentTooLarge { .. } => code::DOCUMENT_TOO_LARGE,
            Self::ConsentRefused => code::CONSENT_REFUSED,
            Self::ConsentUnclear => code::CONSENT_UNCLEAR,
            Self::EnteredInError => code::ENTERED_IN_ERROR,
            Self::BadCpf => code::BAD_CPF,
            Self::BadPhone => code::BAD_PHONE,
            Self::BadBirthDate => code::BAD_BIRTH_DATE,
            Self::BadEmail => code::BAD_EMAIL,
            Self::SharedCpf => code::SHARED_CPF,
            Self::BadDate => code::BAD_DATE,
            Self::NoCameraDate => code::NO_CAMERA_DATE,
            Self::MixedDates => code::MIXED_DATES,
            Self::OpenQuote => code::OPEN_QUOTE,
            Self::ExtraValues => code::EXTRA_VALUES,
            Self::UnknownTable => code::UNKNOWN_TABLE,
            Self::CellError => code::CELL_ERROR,
            Self::MonthFirst => code::MONTH_FIRST,
            Self::HiddenSheet => code::HIDDEN_SHEET,
            Self::SecondHeader => code::SECOND_HEADER,
            Self::Unreadable => code::FILE_UNREADABLE,
            Self::Empty => code::FILE_EMPTY,
            Self::UnknownFormat => code::UNKNOWN_FORMAT,
            Self::DatabaseDump => code::DATABASE_DUMP,
            Self::ImageFormat => code::IMAGE_FORMAT,
            Self::Damaged => code::FILE_DAMAGED,
            Self::Encrypted => code::FILE_HAS_PASSWORD,
            Self::TooLarge => code::TOO_LARGE,
            Self::Outside => code::PATH_LEAVES_FOLDER,
            Self::NoFile => code::NOT_A_PLAIN_FILE,
            Self::OtherFile => code::OTHER_FILE,
            Self::Changed => code::FILE_CHANGED_WHILE_READ,
            Self::NoClinicalData => code::NO_CLINICAL_DATA,
            Self::SecondView => code::SECOND_VIEW,
            Self::NoOwner => code::FILE_WITHOUT_PATIENT,
            Self::SpreadsheetFormat => code::SPREADSHEET_FORMAT,
            Self::ArchiveFormat => code::ARCHIVE_FORMAT,
            Self::OfHeldPatient => code::OF_HELD_PATIENT,
            Self::PatientNotListed => code::PATIENT_NOT_LISTED,
            Self::AmbiguousPatient => code::AMBIGUOUS_PATIENT,
            Self::OtherPatient => code::HELD_BACK,
            Self::NoUnit => code::UNIT_NOT_NAMED,
            Self::Overlap => code::BOOKING_OVERLAP,
            Self::ChangedByStaff => code::CHANGED_BY_STAFF,
            Self::ConsentStaysValid => code::CONSENT_STAYS_VALID,
            Self::ImagesRefused => code::IMAGES_REFUSED,
            Self::MergedIntoMissing => code::MERGED_INTO_MISSING,
            Self::KeptApart => code::KEPT_APART,
            Self::UnknownUnit => code::UNKNOWN_UNIT_NAME,
            Self::OtherUnit => code::OTHER_UNIT,
            Self::MayNotRegisterPlaces => code::MAY_NOT_REGISTER_PLACES,
            Self::IdTaken => code::ID_OF_OTHER_PATIENT,
            Self::ConsentWithdrawn => code::CONSENT_WITHDRAWN,
            Self::ConsentStaysRevoked => code::CONSENT_STAYS_REVOKED,
            Self::BadLength => code::BAD_LENGTH,
            Self::PatientOverlap => code::PATIENT_OVERLAP,
            Self::SlotTaken => code::RESOURCE_TAKEN,
            Self::BlockLeftOut => code::BLOCK_LEFT_OUT,
            Self::FileDiffers => code::FILE_DIFFERS,
            Self::NobodyToDecide => code::NOBODY_TO_DECIDE,
            Self::ConsentUndated => code::CONSENT_UNDATED,
            Self::BadDuration => code::BAD_DURATION,
            Self::OtherRecord => code::OTHER_RECORD,
            Self::SeveralPatients => code::BOOKING_OF_SEVERAL,
            Self::Rewritten => code::TEXT_REPLACED,
            Self::SharedNumber => code::SHARED_NUMBER,
            Self::PossibleAllergy => code::POSSIBLE_ALLERGY,
            Self::CellNote => code::CELL_NOTE,
            Self::StruckThrough => code::STRUCK_THROUGH,
            Self::RivalColumns => code::RIVAL_COLUMNS,
            Self::MayBeCancelled => code::MAY_BE_CANCELLED,
            Self::FutureStatus => code::FUTURE_STATUS,
            Self::MarkedPatient => code::MARKED_PATIENT,
            Self::DoubtfulColumn => code::DOUBTFUL_COLUMN,
            Self::DoubtfulKind => code::DOUBTFUL_KIND,
            Self::MostlyEnded => code::MOSTLY_ENDED,
            Self::FormerMeaning => code::FORMER_MEANING,
            Self::MarksUnread => code::MARKS_UNREAD,
            Self::OlderExport => code::OLDER_EXPORT,
            Self::LostColumn => code::LOST_COLUMN,
            Self::InOtherUnit => code::IN_OTHER_UNIT,
            Self::Vanished => code::BOOKING_LEFT_SOURCE,
            Self::TableStopped => code::TABLE_STOPPED,
            Self::SecondNote => code::SECOND_NOTE,
            Self::SeriesInPart => code::SERIES_IN_PART,
            Self::OpenLine => code::OPEN_LINE,
            Self::WithdrawnElsewhere => code::WITHDRAWN_ELSEWHERE,
            Self::ErasedElsewhere => code::ERASED_ELSEWHERE,
            Self::UndoneElsewhere => code::UNDONE_ELSEWHERE,
            Self::WithdrawnHere => code::WITHDRAWN_HERE,
            Self::Garbled => code::GARBLED,
            Self::FormattedText => code::FORMATTED_TEXT,
            Self::UnquotedBreak => code::UNQUOTED_BREAK,
            Self::Denied => code::MAY_NOT_WRITE,
        }
    }

    /// Returns advice on how to fix the fault.
    pub fn help(&self) -> &'static str {
        self.advice().local()
    }

    /// Like [`Self::help`], but as a phrase that can be shown in any language.
    pub const fn advice(&self) -> Phrase {
        code::remedy(self.number())
    }
}

/// A fault, with its column if it is in a table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SourceProblem {
    /// The fault of the file, the row or the value.
    pub fault: Fault,
    /// The index in `TableLayout::columns`.
    pub column: Option<u16>,
}

impl From<Fault> for SourceProblem {
    fn from(fault: Fault) -> Self {
        Self { fault, column: None }
    }
}
