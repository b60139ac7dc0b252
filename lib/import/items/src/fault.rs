//! The faults of a file, a row or a value. A message never quotes the file, because its text may name a person.
//! Each fault has a number, under which `lib/messages/pt-BR/code.ftl` has its Portuguese text.

use plantao_text::{Phrase, code, text};
use std::fmt;

/// Declares [`Fault`]. Each row has a variant and its code, and after `=>` its message, unless that is the code's own.
macro_rules! faults {
    (@message $code:ident) => { Phrase(concat!("code-", stringify!($code))) };
    (@message $code:ident $message:expr) => { $message };
    ($($name:ident $({ $($field:ident: $type:ty),* })? = $code:ident $(=> $message:expr)?,)*) => {
        /// Why something is not imported, or is imported only in part.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum Fault {
            $($name $({ $($field: $type),* })?,)*
        }

        impl Fault {
            /// The number in `PLT-nnnn`.
            pub const fn number(&self) -> u32 {
                match self {
                    $(Self::$name { .. } => code::$code,)*
                }
            }
        }

        impl fmt::Display for Fault {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self {
                    $(Self::$name $({ $($field),* })? => write!(f, "{}", faults!(@message $code $($message)?)),)*
                }
            }
        }
    };
}

// `docs/reference/errors.md` is made from these messages, which must stay on one line.
faults! {
    TooLong = LINE_TOO_LONG => text!("code-LINE_TOO_LONG.detail", line_bytes_max = crate::LINE_BYTES_MAX),
    NotUtf8 { at: usize } = NOT_UTF8 => text!("code-NOT_UTF8.detail", at),
    Truncated = FILE_TRUNCATED,
    NotJson { column: usize } = NOT_JSON => text!("code-NOT_JSON.detail", column),
    NotFhir = NOT_FHIR,
    NotARecord = NOT_A_RECORD,
    Shape { column: usize } = BAD_SHAPE => text!("code-BAD_SHAPE.detail", column),
    Missing { field: &'static str } = REQUIRED_VALUE_MISSING => text!("code-REQUIRED_VALUE_MISSING.detail", field),
    BadId = BAD_RESOURCE_ID => Phrase("code-BAD_RESOURCE_ID.detail"),
    Duplicate { first: u64 } = ID_SEEN_BEFORE => text!("code-ID_SEEN_BEFORE.detail", first),
    Control { field: &'static str } = CONTROL_CHARACTER => text!("code-CONTROL_CHARACTER.detail", field),
    BadTime { field: &'static str } = BAD_DATE_TIME => text!("code-BAD_DATE_TIME.detail", field),
    UnknownZone = UNKNOWN_ZONE,
    UnknownReference { field: &'static str } = UNKNOWN_REFERENCE => text!("code-UNKNOWN_REFERENCE.detail", field),
    Status = UNKNOWN_STATUS => Phrase("code-UNKNOWN_STATUS.detail"),
    DocumentTooLarge { bytes: usize, max: usize } = DOCUMENT_TOO_LARGE =>
        text!("code-DOCUMENT_TOO_LARGE.detail", bytes, max),
    ConsentRefused = CONSENT_REFUSED => Phrase("code-CONSENT_REFUSED.detail"),
    ConsentUnclear = CONSENT_UNCLEAR,
    EnteredInError = ENTERED_IN_ERROR,
    BadCpf = BAD_CPF,
    BadPhone = BAD_PHONE,
    BadBirthDate = BAD_BIRTH_DATE,
    BadEmail = BAD_EMAIL,
    SharedCpf = SHARED_CPF,
    BadDate = BAD_DATE,
    NoCameraDate = NO_CAMERA_DATE,
    MixedDates = MIXED_DATES,
    OpenQuote = OPEN_QUOTE,
    ExtraValues = EXTRA_VALUES,
    UnknownTable = UNKNOWN_TABLE,
    CellError = CELL_ERROR,
    MonthFirst = MONTH_FIRST,
    HiddenSheet = HIDDEN_SHEET,
    SecondHeader = SECOND_HEADER,
    Unreadable = FILE_UNREADABLE,
    Empty = FILE_EMPTY,
    UnknownFormat = UNKNOWN_FORMAT => Phrase("code-UNKNOWN_FORMAT.detail"),
    DatabaseDump = DATABASE_DUMP,
    ImageFormat = IMAGE_FORMAT,
    Damaged = FILE_DAMAGED,
    Encrypted = FILE_HAS_PASSWORD,
    TooLarge = TOO_LARGE,
    Outside = PATH_LEAVES_FOLDER,
    NoFile = NOT_A_PLAIN_FILE => Phrase("code-NOT_A_PLAIN_FILE.detail"),
    OtherFile = OTHER_FILE,
    Changed = FILE_CHANGED_WHILE_READ,
    NoClinicalData = NO_CLINICAL_DATA,
    SecondView = SECOND_VIEW,
    NoOwner = FILE_WITHOUT_PATIENT,
    SpreadsheetFormat = SPREADSHEET_FORMAT,
    ArchiveFormat = ARCHIVE_FORMAT,
    OfHeldPatient = OF_HELD_PATIENT,
    PatientNotListed = PATIENT_NOT_LISTED,
    AmbiguousPatient = AMBIGUOUS_PATIENT,
    OtherPatient = HELD_BACK,
    NoUnit = UNIT_NOT_NAMED,
    Overlap = BOOKING_OVERLAP,
    ChangedByStaff = CHANGED_BY_STAFF,
    ConsentStaysValid = CONSENT_STAYS_VALID,
    ImagesRefused = IMAGES_REFUSED,
    Denied = MAY_NOT_WRITE,
    MergedIntoMissing = MERGED_INTO_MISSING,
    KeptApart = KEPT_APART,
    UnknownUnit = UNKNOWN_UNIT_NAME,
    OtherUnit = OTHER_UNIT,
    MayNotRegisterPlaces = MAY_NOT_REGISTER_PLACES,
    IdTaken = ID_OF_OTHER_PATIENT,
    ConsentWithdrawn = CONSENT_WITHDRAWN,
    ConsentStaysRevoked = CONSENT_STAYS_REVOKED,
    BadLength = BAD_LENGTH,
    PatientOverlap = PATIENT_OVERLAP,
    SlotTaken = RESOURCE_TAKEN,
    BlockLeftOut = BLOCK_LEFT_OUT,
    FileDiffers = FILE_DIFFERS,
    NobodyToDecide = NOBODY_TO_DECIDE,
    ConsentUndated = CONSENT_UNDATED,
    BadDuration = BAD_DURATION,
    OtherRecord = OTHER_RECORD,
    SeveralPatients = BOOKING_OF_SEVERAL,
    Rewritten = TEXT_REPLACED,
    SharedNumber = SHARED_NUMBER,
    PossibleAllergy = POSSIBLE_ALLERGY,
    CellNote = CELL_NOTE,
    StruckThrough = STRUCK_THROUGH,
    RivalColumns = RIVAL_COLUMNS,
    MayBeCancelled = MAY_BE_CANCELLED,
    FutureStatus = FUTURE_STATUS,
    MarkedPatient = MARKED_PATIENT,
    DoubtfulColumn = DOUBTFUL_COLUMN,
    DoubtfulKind = DOUBTFUL_KIND,
    MostlyEnded = MOSTLY_ENDED,
    FormerMeaning = FORMER_MEANING,
    MarksUnread = MARKS_UNREAD,
    OlderExport = OLDER_EXPORT,
    LostColumn = LOST_COLUMN,
    Vanished = BOOKING_LEFT_SOURCE,
    InOtherUnit = IN_OTHER_UNIT,
    TableStopped = TABLE_STOPPED,
    SecondNote = SECOND_NOTE,
    SeriesInPart = SERIES_IN_PART,
    OpenLine = OPEN_LINE,
    WithdrawnElsewhere = WITHDRAWN_ELSEWHERE,
    ErasedElsewhere = ERASED_ELSEWHERE,
    UndoneElsewhere = UNDONE_ELSEWHERE,
    WithdrawnHere = WITHDRAWN_HERE,
    Garbled = GARBLED,
    FormattedText = FORMATTED_TEXT,
    UnquotedBreak = UNQUOTED_BREAK,
}

impl std::error::Error for Fault {}

impl Fault {
    /// Whether the fault concerns the patient's identity rather than the line's content.
    pub const fn is_about_identity(&self) -> bool {
        use Fault::{AmbiguousPatient, OfHeldPatient, OtherPatient, PatientNotListed, SharedNumber};
        matches!(self, OfHeldPatient | PatientNotListed | AmbiguousPatient | OtherPatient | SharedNumber)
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
