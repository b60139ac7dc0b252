//! The rows of an XLSX workbook. Sheets are streamed; only shared strings, styles and notes are held in memory.
//!
//! Merged cells are not filled, because a sheet lists them only at its end.

use super::marks::{self, SheetAnnotations};
use super::{RowBuilder, catch_library_failure, invalid_data_error, text_of};
use crate::fault::Fault;
use crate::table::source::cells;
use crate::table::source::rows::{Row, RowOrigin, RowSource};
use calamine::{DataRef, Reader, SheetType, SheetVisible};
use std::collections::HashMap;
use std::io::{self, Read, Seek};
use std::ops::ControlFlow;
use zip::ZipArchive;

pub(crate) struct Xlsx<R> {
    pub(super) cells: calamine::Xlsx<R>,
    /// The marks of each sheet, by sheet name.
    marks: HashMap<String, SheetAnnotations>,
}

impl<R: Read + Seek> Xlsx<R> {
    pub(super) fn open(mut archive: ZipArchive<R>) -> Result<Self, Fault> {
        let marks = marks::read(&mut archive)?;
        let mut file = archive.into_inner();
        file.rewind().map_err(|_| Fault::Unreadable)?;
        Ok(Self { cells: catch_library_failure(|| calamine::Xlsx::new(file))?, marks })
    }

    pub(super) fn rows(&mut self, sheet: usize) -> impl RowSource + '_ {
        let sheet = self.cells.sheets_metadata().get(sheet).cloned();
        let marks = sheet.as_ref().and_then(|sheet| self.marks.get(&sheet.name));
        SheetRows { sheet, marks, xlsx: &mut self.cells }
    }
}

struct SheetRows<'a, R> {
    xlsx: &'a mut calamine::Xlsx<R>,
    sheet: Option<calamine::Sheet>,
    marks: Option<&'a SheetAnnotations>,
}

impl<R: Read + Seek> RowSource for SheetRows<'_, R> {
    fn origin(&self) -> RowOrigin {
        let is_hidden = self.sheet.as_ref().is_some_and(|sheet| sheet.visible != SheetVisible::Visible);
        RowOrigin::Sheet { is_hidden, counts_from_1904: self.xlsx.has_1904_epoch() }
    }

    fn has_unread_marks(&self) -> bool {
        self.marks.is_some_and(|marks| marks.are_too_many)
    }

    fn visit_rows(&mut self, visit: &mut dyn FnMut(Row) -> ControlFlow<()>) -> io::Result<()> {
        let sheet = self.sheet.as_ref().ok_or_else(|| invalid_data_error(Fault::Damaged))?;
        if sheet.typ != SheetType::WorkSheet {
            return Ok(());
        }
        let (xlsx, marks) = (&mut *self.xlsx, self.marks);
        let mut reader = catch_library_failure(move || calamine::Xlsx::worksheet_cells_reader(xlsx, &sheet.name))
            .map_err(invalid_data_error)?;
        let mut finish = |row_builder: &mut RowBuilder, line: u32| {
            let marks = marks.and_then(|marks| marks.rows.get(&line)).cloned().unwrap_or_default();
            visit(Row { marks, ..row_builder.finish(line) })
        };
        let mut row_builder = RowBuilder::default();
        let mut current = 0;
        while let Some(cell) =
            catch_library_failure(|| reader.next_cell_with_formula_metadata()).map_err(invalid_data_error)?
        {
            let (row_index, column) = cell.pos;
            let (line, column) = (row_index.saturating_add(1), column as usize);
            if line < current {
                return Err(invalid_data_error(Fault::Damaged));
            }
            if line > current && finish(&mut row_builder, std::mem::replace(&mut current, line)).is_break() {
                return Ok(());
            }
            match cell.value {
                DataRef::Empty if cell.formula.is_some() => row_builder.set_cell(column, cells::ERROR_TEXT.to_owned()),
                DataRef::Empty => {}
                value => row_builder.set_cell(column, text_of(value)),
            }
        }
        let _ = finish(&mut row_builder, current);
        Ok(())
    }
}
