//! Workbooks: XLSX, XLS, ODS, and HTML that programs save with the extension `.xls`. Each sheet is a [`RowSource`].

mod html;
mod marks;
mod ods;
mod xls;
mod xlsx;
mod xml;

use super::cells;
use super::rows::{COLUMNS_MAX, Row, RowSource};
use crate::LINE_BYTES_MAX;
use crate::fault::Fault;
use calamine::{DataRef, ExcelDateTime, Reader};
use std::io::{self, Read, Seek};
use std::panic::{AssertUnwindSafe, catch_unwind};
use zip::ZipArchive;

/// A workbook has a few members for each sheet, and one for each picture.
const MEMBERS_MAX: usize = 10_000;

/// A workbook whose size is within the limits.
pub(crate) enum Workbook<R> {
    Xlsx(Box<xlsx::Xlsx<R>>),
    Xls(Box<xls::Xls>),
    Ods(ods::Ods<R>),
    Html(R),
}

impl<R: Read + Seek> Workbook<R> {
    /// All members together may expand to `bytes_max`, and those that are held in memory to `held_bytes_max`.
    pub(crate) fn open(mut file: R, bytes_max: u64, held_bytes_max: u64) -> Result<Self, Fault> {
        let mut magic = [0; 2];
        file.read_exact(&mut magic).and_then(|()| file.rewind()).map_err(|_| Fault::Damaged)?;
        Ok(match &magic {
            b"\xd0\xcf" => Self::Xls(Box::new(xls::Xls::open(file, held_bytes_max)?)),
            b"PK" => {
                let mut archive = catch_library_failure(|| ZipArchive::new(file))?;
                check_sizes(&mut archive, bytes_max, held_bytes_max)?;
                match archive.index_for_name("content.xml") {
                    Some(_) => Self::Ods(ods::Ods::open(archive)?),
                    None => Self::Xlsx(Box::new(xlsx::Xlsx::open(archive)?)),
                }
            }
            _ => Self::Html(file),
        })
    }

    pub(crate) fn sheet_names(&self) -> Vec<String> {
        match self {
            Self::Xlsx(book) => book.cells.sheet_names(),
            Self::Xls(book) => book.cells.sheet_names(),
            Self::Ods(book) => book.sheet_names(),
            Self::Html(_) => vec!["1".to_owned()],
        }
    }

    /// The rows of a sheet, by its index in [`Self::sheet_names`]. A damaged sheet ends a pass with an error of the kind
    /// `InvalidData` that holds [`Fault::Damaged`].
    pub(crate) fn rows(&mut self, sheet: usize) -> Box<dyn RowSource + '_> {
        match self {
            Self::Xlsx(book) => Box::new(book.rows(sheet)),
            Self::Xls(book) => Box::new(book.rows(sheet)),
            Self::Ods(book) => Box::new(book.rows(sheet)),
            Self::Html(file) => Box::new(html::HtmlWorkbook { file }),
        }
    }
}

fn invalid_data_error(fault: Fault) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, fault)
}

/// Builds a row from cells, and enforces the limits on columns and bytes.
#[derive(Default)]
struct RowBuilder {
    row: Row,
    bytes: usize,
}

impl RowBuilder {
    fn set_cell(&mut self, column: usize, text: String) {
        self.bytes = self.bytes.saturating_add(text.len());
        if column >= COLUMNS_MAX {
            self.row.fault = Some(Fault::ExtraValues);
        } else if self.bytes > LINE_BYTES_MAX {
            self.row.fault = Some(Fault::TooLong);
        } else {
            self.row.cells.resize(self.row.cells.len().max(column + 1), String::new());
            self.row.cells[column] = text;
        }
    }

    /// Returns the row, and starts an empty one.
    fn finish(&mut self, line: u32) -> Row {
        Row { line, ..std::mem::take(self).row }
    }
}

/// Calls the workbook library. Both its errors and its panics mean that the file is damaged.
fn catch_library_failure<T, E>(call: impl FnOnce() -> Result<T, E>) -> Result<T, Fault> {
    catch_unwind(AssertUnwindSafe(call)).ok().and_then(Result::ok).ok_or(Fault::Damaged)
}

/// Checks the declared sizes, which is quick, and then that no member is larger than it declares.
fn check_sizes(archive: &mut ZipArchive<impl Read + Seek>, bytes_max: u64, held_bytes_max: u64) -> Result<(), Fault> {
    if archive.len() > MEMBERS_MAX {
        return Err(Fault::TooLarge);
    }
    let (mut bytes, mut held_bytes) = (0_u64, 0_u64);
    for index in 0..archive.len() {
        let member = archive.by_index_raw(index).map_err(|_| Fault::Damaged)?;
        if member.encrypted() {
            return Err(Fault::Encrypted);
        }
        bytes = bytes.saturating_add(member.size());
        if is_kept_in_memory(&member.name().map_err(|_| Fault::Damaged)?) {
            held_bytes = held_bytes.saturating_add(member.size());
        }
    }
    if bytes > bytes_max || held_bytes > held_bytes_max {
        return Err(Fault::TooLarge);
    }
    for index in 0..archive.len() {
        let member = archive.by_index(index).map_err(|_| Fault::Damaged)?;
        let declared = member.size();
        let is_xml = member.name().is_ok_and(|name| name.ends_with(".xml"));
        check_member_size(member, declared, is_xml)?;
    }
    Ok(())
}

fn is_kept_in_memory(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    ["sharedstrings.xml", "styles.xml", "workbook.xml", ".rels"].iter().any(|end| name.ends_with(end))
        || name.contains("comment")
}

fn check_member_size(mut member: impl Read, declared: u64, is_xml: bool) -> Result<(), Fault> {
    let mut buffer = vec![0; 64 << 10];
    let (mut bytes, mut bytes_without_tag) = (0, 0);
    loop {
        let count = member.read(&mut buffer).map_err(|_| Fault::Damaged)?;
        if count == 0 {
            return Ok(());
        }
        bytes += count as u64;
        // The library holds the text between two tags in memory.
        bytes_without_tag = if is_xml && !buffer[..count].contains(&b'<') { bytes_without_tag + count } else { 0 };
        if bytes > declared || bytes_without_tag > LINE_BYTES_MAX {
            return Err(Fault::TooLarge);
        }
    }
}

/// Formats a cell so that a Brazilian spreadsheet would read the same value back from a CSV file.
fn text_of(value: DataRef<'_>) -> String {
    match value {
        DataRef::Empty => String::new(),
        DataRef::String(text) | DataRef::DateTimeIso(text) | DataRef::DurationIso(text) => text,
        DataRef::SharedString(text) => text.to_owned(),
        DataRef::Int(number) => number.to_string(),
        DataRef::Float(number) => number_text(number),
        DataRef::Bool(is_so) => if is_so { "VERDADEIRO" } else { "FALSO" }.to_owned(),
        DataRef::DateTime(moment) => moment_text(moment),
        DataRef::Error(_) => cells::ERROR_TEXT.to_owned(),
    }
}

/// Rounds to the 15 digits that a spreadsheet shows. Further digits are floating-point noise.
pub(crate) fn number_text(number: f64) -> String {
    let shown = if number.fract() == 0.0 { number } else { format!("{number:.14e}").parse().unwrap_or(number) };
    shown.to_string().replace('.', ",")
}

fn moment_text(moment: ExcelDateTime) -> String {
    let days = moment.as_f64();
    // 31 December 9999 is day 2,958,465. A larger number is a CPF or a telephone in a cell with the wrong format.
    if !(0.0..2_958_466.0).contains(&days) {
        return number_text(days);
    }
    let seconds = (days * 86_400.0).round() as u64;
    let clock = |seconds: u64| format!("{:02}:{:02}:{:02}", seconds / 3600, seconds / 60 % 60, seconds % 60);
    if moment.is_duration() || days <= 1.0 {
        return clock(seconds);
    }
    let (year, month, day, hour, ..) = moment.to_ymd_hms_milli();
    match seconds % 86_400 {
        // Rounding must not carry the time past midnight while the day stays.
        0 if hour == 23 => format!("{year:04}-{month:02}-{day:02} 23:59:59"),
        0 => format!("{year:04}-{month:02}-{day:02}"),
        time => format!("{year:04}-{month:02}-{day:02} {}", clock(time)),
    }
}
