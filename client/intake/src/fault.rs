//! What can be wrong with a file, a row or a value. No text of the file is ever repeated, because it may name a person.
//! Each fault has a number, under which `text/src/codes/import.txt` has its Portuguese.

/// Why something is not imported, or not all of it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[expect(missing_docs, reason = "each message says it")]
// `docs/reference/errors.md` is made from these messages, which must stay on one line.
#[rustfmt::skip]
pub enum Fault {
    #[error("the line is longer than {} bytes", crate::LINE_BYTES_MAX)]
    TooLong,
    #[error("the line is not UTF-8 from byte {at} on")]
    NotUtf8 { at: usize },
    #[error("the file ends in the middle of this line")]
    Truncated,
    #[error("the line is not JSON: it goes wrong at column {column}")]
    NotJson { column: usize },
    #[error("the line is not a FHIR resource: it has no resourceType")]
    NotFhir,
    #[error("a resource of this kind is not a patient record")]
    NotARecord,
    #[error("the resource does not follow FHIR R4 at column {column}")]
    Shape { column: usize },
    #[error("{field} is missing")]
    Missing { field: &'static str },
    #[error("the id is not 1 to 64 letters, digits, hyphens and dots")]
    BadId,
    #[error("the id was seen before, on line {first}")]
    Duplicate { first: u64 },
    #[error("{field} has a control character or one that reverses the direction of text")]
    Control { field: &'static str },
    #[error("{field} is not a date and time of the years 1900 to 9999")]
    BadTime { field: &'static str },
    #[error("the event's time zone is not known, and the calendar does not define it")]
    UnknownZone,
    #[error("{field} refers to something that is neither in these files nor in the cluster")]
    UnknownReference { field: &'static str },
    #[error("the import does not recognise this status")]
    Status,
    #[error("the document has {bytes} bytes, {max} are allowed")]
    DocumentTooLarge { bytes: usize, max: usize },
    #[error("this is a refusal, a directive or a consent with exceptions, not a plain consent: nothing was granted")]
    ConsentRefused,
    #[error("the purpose of this consent is not understood: nothing was granted")]
    ConsentUnclear,
    #[error("the source marks it as entered in error: it was not imported")]
    EnteredInError,
    #[error("this is not a valid CPF, so the import left this value out")]
    BadCpf,
    #[error("this is not a valid telephone number, so the import left this value out")]
    BadPhone,
    #[error("this is not a complete birth date, so the import left this value out")]
    BadBirthDate,
    #[error("this is not a valid e-mail address, so the import left this value out")]
    BadEmail,
    #[error("several patients have this CPF, so it identifies nobody and was set aside")]
    SharedCpf,
    #[error("this is not a date, so the item was imported without one")]
    BadDate,
    #[error("the image has no capture date, so the import used the date of the file")]
    NoCameraDate,
    #[error("the column has dates with the day first and dates with the month first")]
    MixedDates,
    #[error("a double quote opens here and never closes")]
    OpenQuote,
    #[error("the row has more values than the table has columns")]
    ExtraValues,
    #[error("the columns do not show whether this is a table of patients, bookings, records or files")]
    UnknownTable,
    #[error("the cell has an error, or a formula without a stored result")]
    CellError,
    #[error("the column has dates with the month first")]
    MonthFirst,
    #[error("the sheet is hidden")]
    HiddenSheet,
    #[error("a second table with other columns begins here")]
    SecondHeader,
    #[error("the file cannot be read")]
    Unreadable,
    #[error("the file is empty; the export may have failed")]
    Empty,
    #[error("the format of the file is not known")]
    UnknownFormat,
    #[error("the file is a database or its dump")]
    DatabaseDump,
    #[error("images of this format are not supported")]
    ImageFormat,
    #[error("the file is damaged or incomplete")]
    Damaged,
    #[error("the file is protected by a password")]
    Encrypted,
    #[error("the file has too many entries, or expands to more bytes than an import takes")]
    TooLarge,
    #[error("the path leads out of the folder or the archive")]
    Outside,
    #[error("the file is not there, is not a plain file, or cannot be read")]
    NoFile,
    #[error("the file does not have the size or the SHA-256 of the row")]
    OtherFile,
    #[error("the file changed while it was read")]
    Changed,
    #[error("the file holds no data of patients")]
    NoClinicalData,
    #[error("the file repeats data of other files, or lists data that must stay out")]
    SecondView,
    #[error("no folder, file name or table says whose file this is")]
    NoOwner,
    #[error("the spreadsheet is an XLSB or XML file, an HTML file, or a damaged XLS or ODS file")]
    SpreadsheetFormat,
    #[error("archives of this format are not unpacked")]
    ArchiveFormat,
    #[error("held back: its patient was not imported, or may not be the person registered in the cluster")]
    OfHeldPatient,
    #[error("held back: the files have no valid row for the patient, and the id alone does not identify them")]
    PatientNotListed,
    #[error("held back: several patients match, or only a name identifies the patient")]
    AmbiguousPatient,
    #[error("held back: the name, birth date, CPF or telephone differs from that of the patient identified by the number, name or folder")]
    OtherPatient,
    #[error("nothing says which unit this belongs to")]
    NoUnit,
    #[error("the booking overlaps another booking of this source")]
    Overlap,
    #[error("this was changed in Plantão, and the source has another version; the one in Plantão stays")]
    ChangedByStaff,
    #[error("the source has withdrawn or limited this consent, but in the cluster it is still valid")]
    ConsentStaysValid,
    #[error("the patient has a consent that is refused, withdrawn, limited or not understood, and none that covers this image")]
    ImagesRefused,
    #[error("this identity may not write that in this unit")]
    Denied,
    #[error("the line says that this registration was merged into another one, which was not imported with it")]
    MergedIntoMissing,
    #[error("the line says that two registrations are one person, but both already existed in the cluster and were not merged")]
    KeptApart,
    #[error("the cluster has no unit of this name")]
    UnknownUnit,
    #[error("the cluster has no unit of this name, so the row went to the chosen unit")]
    OtherUnit,
    #[error("the cluster lacks this professional or room, and this identity may not register one")]
    MayNotRegisterPlaces,
    #[error("the cluster has this id for another patient, so the item was imported under an id of its own")]
    IdTaken,
    #[error("the source has withdrawn this consent: nothing was granted")]
    ConsentWithdrawn,
    #[error("the source has this consent as valid, but the cluster has revoked it, and no import takes a revocation back")]
    ConsentStaysRevoked,
    #[error("the booking does not end after its start, or lasts more than 24 hours")]
    BadLength,
    #[error("the patient has another booking at this time")]
    PatientOverlap,
    #[error("the professional or the room is taken by a booking or blocked time that did not come from this source")]
    SlotTaken,
    #[error("the row has no patient, so it counts as blocked time; it was skipped because it is past, or beyond the professional's next 300 blocks")]
    BlockLeftOut,
    #[error("the cluster has another file under this id; a file is never replaced")]
    FileDiffers,
    #[error("a decision names this patient, but the files have none with this id or on this line")]
    NobodyToDecide,
    #[error("the patient's authorization has no date, so no consent was granted")]
    ConsentUndated,
    #[error("the duration is neither a whole number of minutes, at least 5, nor a time such as 1h30")]
    BadDuration,
    #[error("the chart has a record with this number, and with another date and another text; that record stays")]
    OtherRecord,
    #[error("the booking has several patients, and only the first one was booked")]
    SeveralPatients,
    #[error("this row replaced the whole text of the record with its number; the old text is an earlier version")]
    Rewritten,
    #[error("held back: this patient number has belonged to several people, and the files do not say which one it means")]
    SharedNumber,
    #[error("this may be an allergy; the chart shows it as a question until somebody decides")]
    PossibleAllergy,
    #[error("a cell of this row has a note; the chart shows it as a question until somebody decides")]
    CellNote,
    #[error("the row has text that is struck through, so the import holds the row back")]
    StruckThrough,
    #[error("two columns seem to hold the same field but differ in this row, so the import holds the row back")]
    RivalColumns,
    #[error("the booking may be cancelled, so the import holds the row back")]
    MayBeCancelled,
    #[error("the status says that the patient came or missed the booking, but its date is in the future")]
    FutureStatus,
    #[error("the source marks the patient as deleted or dead, so the import holds the row back")]
    MarkedPatient,
    #[error("this column has marks, statuses, times or occasional dates, and may mean an allergy, a cancellation or a death")]
    DoubtfulColumn,
    #[error("the name or the values of this table do not fit the kind of table that its column titles suggest")]
    DoubtfulKind,
    #[error("with this meaning, the column would make most rows dead or cancelled")]
    MostlyEnded,
    #[error("an earlier import read a column of this table as allergies or deaths, and those are still in the charts")]
    FormerMeaning,
    #[error("the workbook has notes or struck-through text that cannot be read in this format")]
    MarksUnread,
    #[error("the file is older than one already imported from this source, so nothing was imported")]
    OlderExport,
    #[error("the table lacks a column whose stored value an update would remove, so the row was not applied")]
    LostColumn,
    #[error("this future booking was imported from the source before, but is missing from this export")]
    Vanished,
    #[error("another unit has a booking with this id and patient, which stays, so this row counts as a second booking")]
    InOtherUnit,
    #[error("this table is no longer being exported, although other files of the source are new")]
    TableStopped,
    #[error("the chart has another note of this source at the same time, so this one may correct it")]
    SecondNote,
    #[error("the recurring event has a second rule, changes partway, or is too long, so some of its bookings may be missing or wrong")]
    SeriesInPart,
    #[error("the last row lacks the line break that earlier exports had, so the file may be truncated")]
    OpenLine,
    #[error("the other timeline has withdrawn this record or file, but this cluster still shows it")]
    WithdrawnElsewhere,
    #[error("the other timeline has erased this patient, but this cluster still shows them")]
    ErasedElsewhere,
    #[error("the other timeline has undone this import, but this cluster still shows what it brought")]
    UndoneElsewhere,
    #[error("this cluster has withdrawn this record or file, but the other timeline shows it; it stays withdrawn")]
    WithdrawnHere,
}

impl Fault {
    /// The number in `PLT-nnnn`.
    pub const fn number(&self) -> u32 {
        self.entry().0
    }

    /// What to do about it.
    pub const fn help(&self) -> &'static str {
        self.entry().1
    }

    /// Whether it is the patient who is in doubt, and not the line.
    pub const fn is_held_back(&self) -> bool {
        matches!(
            self,
            Self::OfHeldPatient
                | Self::PatientNotListed
                | Self::AmbiguousPatient
                | Self::OtherPatient
                | Self::SharedNumber
        )
    }

    /// Whether the row may be right, and waits until somebody says what it means.
    pub const fn is_question(&self) -> bool {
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

    #[rustfmt::skip]
    const fn entry(&self) -> (u32, &'static str) {
        match self {
            Self::TooLong => (9201, "write one resource per line, and put larger content into an attachment"),
            Self::NotUtf8 { .. } => (9202, "export the file as UTF-8"),
            Self::Truncated => (9203, "copy or export the file again: its end is missing"),
            Self::NotJson { .. } => (9204, "export the file again, or correct it at this place"),
            Self::NotFhir => (9205, "export FHIR R4 resources"),
            Self::NotARecord => (9206, "leave it out, or enter it by hand"),
            Self::Shape { .. } => (9207, "compare the resource with FHIR R4 at this place"),
            Self::Missing { .. } => (9208, "fill it in, and import again"),
            Self::BadId => (9209, "correct the id"),
            Self::Duplicate { .. } => (9210, "keep one of the two; the first was taken"),
            Self::Control { .. } => (9211, "remove the character at the source"),
            Self::BadTime { .. } => (9212, "write it as 24/11/2026 14:45, or as 2026-11-24T14:45:00-03:00"),
            Self::UnknownZone => (9344, "export the calendar with a usual time zone, such as America/Sao_Paulo, or in UTC"),
            Self::UnknownReference { .. } => (9213, "import the file that it is in too, or correct the reference"),
            Self::Status => (9214, "map it under statuses in the --columns file, or write booked, confirmed, arrived, fulfilled, cancelled or noshow"),
            Self::DocumentTooLarge { .. } => (9215, "split the document, or keep its attachment apart"),
            Self::ConsentRefused => (9075, "enter by hand what it allows; if the cluster has a consent that it takes back: plantao consent revoke"),
            Self::ConsentUnclear => (9216, "read it, and enter by hand what it allows: plantao consent grant"),
            Self::EnteredInError => (9076, "if an earlier import brought it, import with --update, which withdraws it"),
            Self::BadCpf => (9220, "correct it in the source and import with --update, or correct it in the web app"),
            Self::BadPhone => (9221, "write the area code and the number, and import with --update"),
            Self::BadBirthDate => (9222, "write it as 25/01/1981, and import with --update"),
            Self::BadEmail => (9223, "correct it, and import with --update"),
            Self::SharedCpf => (9224, "leave the CPF only with its owner, and import with --update"),
            Self::BadDate => (9225, "write it as 24/11/2026, and import with --update"),
            Self::NoCameraDate => (9226, "to give it another date, list it in a table of files"),
            Self::MixedDates => (9230, "write all of them with the day first, as in 24/11/2026"),
            Self::OpenQuote => (9231, "close or remove the quote, or save the table again from the spreadsheet"),
            Self::ExtraValues => (9232, "put a value that contains the separator into double quotes, and delete all columns after the first 1,024"),
            Self::UnknownTable => (9233, "give the columns titles such as Nome, Data and Hora, or match them with --columns"),
            Self::CellError => (9234, "open the workbook, correct the cell, and save it again"),
            Self::MonthFirst => (9235, "write them with the day first, or put dates = \"month\" into the --columns file"),
            Self::HiddenSheet => (9236, "unhide it to import it, or delete it"),
            Self::SecondHeader => (9237, "put each table into a file or a sheet of its own"),
            Self::Unreadable => (9240, "check that it exists, and its permissions"),
            Self::Empty => (9241, "export it again, or remove it"),
            Self::UnknownFormat => (9242, "export the data as CSV, XLSX or FHIR, or remove the file"),
            Self::DatabaseDump => (9243, "export its tables as CSV"),
            Self::ImageFormat => (9244, "convert it to JPEG or PNG"),
            Self::Damaged => (9245, "copy or export it again"),
            Self::Encrypted => (9246, "save it without the password"),
            Self::TooLarge => (9247, "split it: an image may have 2 GiB, an archive 65,535 entries, an XLS file 64 MiB, and a path 32 folders"),
            Self::Outside => (9248, "put the file into the folder, and use a path relative to it"),
            Self::NoFile => (9249, "copy the file to where the row says, and import again"),
            Self::OtherFile => (9250, "copy the file again: it is not the one that the row describes"),
            Self::Changed => (9251, "wait until the export has finished, and import again"),
            Self::NoClinicalData => (9252, "nothing"),
            Self::SecondView => (9253, "nothing"),
            Self::NoOwner => (9254, "put it into a folder with the patient's number, CPF or name, or list it in a table of files"),
            Self::SpreadsheetFormat => (9255, "open it in Excel or LibreOffice, and save it as XLSX or CSV"),
            Self::ArchiveFormat => (9256, "unpack it, and import the folder"),
            Self::OfHeldPatient => (9072, "resolve the problem in the patient's row first, then import again"),
            Self::PatientNotListed => (9073, "export the patient too, or correct their line, then import again"),
            Self::AmbiguousPatient => (9260, "add the patient's number, CPF or birth date, or import it together with the table of patients"),
            Self::OtherPatient => (9261, "correct the number, move the file to the right patient, or decide with --same-person or --other-person"),
            Self::NoUnit => (9262, "name the unit with --unit"),
            Self::Overlap => (9263, "correct the time, or import it as an overbooking with --encaixe"),
            Self::ChangedByStaff => (9264, "compare the two, and correct by hand what is wrong"),
            Self::ConsentStaysValid => (9265, "use plantao consent revoke; --update revokes it too, unless the refusal has no date"),
            Self::ImagesRefused => (9266, "leave the image out, or grant a new consent for clinical images and import again"),
            Self::MergedIntoMissing => (9126, "export the other patient too, and merge the two: plantao patient merge"),
            Self::KeptApart => (9127, "if they are one person, merge them: plantao patient merge"),
            Self::UnknownUnit => (9270, "correct the name, register the unit, or name the right one with --unit"),
            Self::OtherUnit => (9271, "if it belongs to another unit, undo the import, correct the name and import again"),
            Self::MayNotRegisterPlaces => (9272, "let a manager register it or import the agenda"),
            Self::IdTaken => (9273, "give each program a name with --source; if the earlier item is in the wrong chart, withdraw it"),
            Self::ConsentWithdrawn => (9274, "nothing; if the patient agrees again, grant a new consent"),
            Self::ConsentStaysRevoked => (9275, "ask the patient, and grant a new consent if they agree"),
            Self::BadLength => (9276, "correct its start or its end"),
            Self::PatientOverlap => (9277, "correct the time, or join the two bookings into one"),
            Self::SlotTaken => (9278, "move one of the two, or overbook (an encaixe) in the web app"),
            Self::BlockLeftOut => (9279, "nothing; a later import brings the blocks that are near then"),
            Self::FileDiffers => (9280, "give the new file another id or date, and withdraw the old one if it is wrong"),
            Self::NobodyToDecide => (9281, "copy the key from the report, and import the same paths as then"),
            Self::ConsentUndated => (9285, "write its date into a column Data da autorização and import again, or use plantao consent grant"),
            Self::BadDuration => (9286, "write it as 90, or as 1h30"),
            Self::OtherRecord => (9287, "if this is another record, import both tables together; if it is a correction, make it by hand"),
            Self::SeveralPatients => (9288, "book the others by hand, as overbookings (encaixes)"),
            Self::Rewritten => (9289, "if these are two records, undo the import, and import both tables together"),
            Self::SharedNumber => (9290, "import it together with the table of patients"),
            Self::PossibleAllergy => (9320, "in the --columns file, set the column to allergies or keep; or let a clinician decide in the chart"),
            Self::CellNote => (9321, "put notes = \"import\" or notes = \"ignore\" into the --columns file"),
            Self::StruckThrough => (9322, "put struck = \"import\" or struck = \"ignore\" into the --columns file"),
            Self::RivalColumns => (9323, "in the --columns file, set one of the two to keep; if a cell names another patient than the number does, set its column to name"),
            Self::MayBeCancelled => (9324, "in the --columns file, set the column to cancellation or keep; in a calendar, end the title with its status"),
            Self::FutureStatus => (9325, "correct the date or the status, or say what the status means with --columns"),
            Self::MarkedPatient => (9326, "in the --columns file, set the column to death, keep or administrative; each of them imports these patients"),
            Self::DoubtfulColumn => (9338, "in the --columns file, set the column to its meaning or to keep; add --update if its rows are already imported"),
            Self::DoubtfulKind => (9339, "set kind for this table in the --columns file"),
            Self::MostlyEnded => (9340, "if yes means alive or active, choose keep or status; otherwise put the rows with yes into a file of their own"),
            Self::FormerMeaning => (9341, "run `plantao import undo` for each import from the newest back to that one, and import again; if staff have corrected the charts, add --trust-export"),
            Self::MarksUnread => (9327, "save it as XLSX, or put notes = \"ignore\" and struck = \"import\" into the --columns file"),
            Self::OlderExport => (9328, "export again; if the older state is the right one, repeat with --trust-export"),
            Self::LostColumn => (9342, "export with the former columns, or repeat once with --trust-export, which removes those values; without a status, every visit becomes booked again"),
            Self::InOtherUnit => (9343, "nothing, if each unit numbers its own bookings; if the booking was transferred, cancel the one in the other unit"),
            Self::Vanished => (9329, "cancel all such bookings with --missing cancel, or leave them with --missing keep"),
            Self::TableStopped => (9330, "repair the export; if the table has ended for good, repeat once with --trust-export"),
            Self::SecondNote => (9331, "let a clinician decide in the chart, and export the number of each note"),
            Self::SeriesInPart => (9332, "compare the series with the agenda, and correct it by hand"),
            Self::OpenLine => (9333, "export again; if the row is whole, repeat with --trust-export"),
            Self::WithdrawnElsewhere => (9334, "look up its id in index.ndjson or withdrawn.csv, which give the patient and the reason, and withdraw it here too"),
            Self::ErasedElsewhere => (9335, "let the data protection officer load the newest erasure list, or request the erasure again"),
            Self::UndoneElsewhere => (9336, "undo it here too with plantao import undo ID, before you withdraw anything by hand"),
            Self::WithdrawnHere => (9337, "nothing, unless staff brought it back there on purpose; then undo the withdrawal here too"),
            Self::Denied => (9268, "let somebody import it who has the right; charts need a clinician or the role integration: plantao pki issue --name importacao --role integration --out . && plantao --cert importacao.crt --key importacao.key import …"),
        }
    }
}

/// A fault, and in a table the column that has it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Problem {
    /// What is wrong.
    pub fault: Fault,
    /// The index in [`Layout::columns`](crate::Layout::columns).
    pub column: Option<u16>,
}

impl From<Fault> for Problem {
    fn from(fault: Fault) -> Self {
        Self { fault, column: None }
    }
}
