//! The rows of an XLS workbook. The library holds all sheets in memory.

use super::{RowBuilder, catch_library_failure, invalid_data_error, text_of};
use crate::fault::Fault;
use crate::table::source::rows::{Row, RowOrigin, RowSource};
use calamine::{Data, DataRef, Range, Reader, SheetVisible, XlsError, XlsOptions};
use std::io::{self, Cursor, Read};
use std::ops::ControlFlow;

/// The memory used by one cell with a short text.
const CELL_BYTES: u64 = 32;

pub(crate) struct Xls {
    pub(super) cells: calamine::Xls<Cursor<Vec<u8>>>,
    has_marks: bool,
}

impl Xls {
    pub(super) fn open(file: impl Read, held_bytes_max: u64) -> Result<Self, Fault> {
        let mut bytes = Vec::new();
        file.take(held_bytes_max / 2 + 1).read_to_end(&mut bytes).map_err(|_| Fault::Unreadable)?;
        if bytes.len() as u64 > held_bytes_max / 2 {
            return Err(Fault::TooLarge);
        }
        let has_marks = has_notes_or_strikes(&bytes);
        let mut options = XlsOptions::default();
        options.max_cells = usize::try_from(held_bytes_max / CELL_BYTES).unwrap_or(usize::MAX);
        match catch_library_failure(|| Ok::<_, Fault>(calamine::Xls::new_with_options(Cursor::new(bytes), options)))? {
            Ok(cells) => Ok(Self { cells, has_marks }),
            Err(XlsError::Password) => Err(Fault::Encrypted),
            Err(XlsError::CellLimitExceeded { .. }) => Err(Fault::TooLarge),
            Err(_) => Err(Fault::Damaged),
        }
    }

    pub(super) fn rows(&mut self, sheet: usize) -> impl RowSource + use<> {
        let sheet = self.cells.sheets_metadata().get(sheet).cloned();
        let is_hidden = sheet.as_ref().is_some_and(|sheet| sheet.visible != SheetVisible::Visible);
        let origin = RowOrigin::Sheet { is_hidden, counts_from_1904: self.cells.has_1904_epoch() };
        let cells = sheet.and_then(|sheet| catch_library_failure(|| self.cells.worksheet_range(&sheet.name)).ok());
        SheetRows { cells, origin, has_marks: self.has_marks }
    }
}

/// Whether the file has the record of a note, or of a font that strikes through. The library does not say where they apply.
fn has_notes_or_strikes(bytes: &[u8]) -> bool {
    bytes.windows(12).any(|record| match record {
        [0x5d, 0, _, _, 0x15, 0, 0x12, 0, 0x19, 0, ..] => true,
        // The font's flags, its colour, and the weight of normal or bold letters.
        [0x31, 0, _, 0, _, _, flags, 0, _, _, weight @ ..] => matches!(weight, [0x90, 1] | [0xbc, 2]) && flags & 8 != 0,
        _ => false,
    })
}

struct SheetRows {
    cells: Option<Range<Data>>,
    origin: RowOrigin,
    has_marks: bool,
}

impl RowSource for SheetRows {
    fn origin(&self) -> RowOrigin {
        self.origin
    }

    fn has_unread_marks(&self) -> bool {
        self.has_marks
    }

    fn visit_rows(&mut self, visit: &mut dyn FnMut(Row) -> ControlFlow<()>) -> io::Result<()> {
        let cells = self.cells.as_ref().ok_or_else(|| invalid_data_error(Fault::Damaged))?;
        let (top, left) = cells.start().unwrap_or_default();
        let _ = (top.saturating_add(1)..).zip(cells.rows()).try_for_each(|(line, values)| {
            let mut row_builder = RowBuilder::default();
            for (column, value) in (left as usize..).zip(values).filter(|(_, value)| **value != Data::Empty) {
                row_builder.set_cell(column, text_of(as_data_ref(value)));
            }
            visit(row_builder.finish(line))
        });
        Ok(())
    }
}

fn as_data_ref(value: &Data) -> DataRef<'_> {
    match value {
        Data::Empty => DataRef::Empty,
        Data::String(text) | Data::DateTimeIso(text) | Data::DurationIso(text) => DataRef::SharedString(text),
        Data::Int(number) => DataRef::Int(*number),
        Data::Float(number) => DataRef::Float(*number),
        Data::Bool(is_so) => DataRef::Bool(*is_so),
        Data::DateTime(moment) => DataRef::DateTime(*moment),
        Data::Error(error) => DataRef::Error(error.clone()),
    }
}
