//! The rows of an ODS workbook, streamed. `calamine` would expand a few repeated cells to gigabytes, and gives no notes.

use super::xml::{self, Element, Node};
use super::{RowBuilder, invalid_data_error, number_text};
use crate::LINE_BYTES_MAX;
use crate::fault::Fault;
use crate::table::source::cells;
use crate::table::source::rows::{COLUMNS_MAX, Row, RowOrigin, RowSource};
use std::collections::HashSet;
use std::io::{self, Read, Seek};
use std::ops::ControlFlow::{self, Break, Continue};
use zip::ZipArchive;

const CONTENT_MEMBER: &str = "content.xml";
const SHEETS_MAX: usize = 1_000;
const STYLES_MAX: usize = 10_000;
/// Limit on repeated rows with values in one sheet. Only empty rows are repeated much more often.
const REPEATED_MAX: u32 = 10_000;

pub(crate) struct Ods<R> {
    archive: ZipArchive<R>,
    /// Each sheet's name, and whether the sheet is hidden.
    sheets: Vec<(String, bool)>,
    struck_styles: HashSet<String>,
}

impl<R: Read + Seek> Ods<R> {
    pub(super) fn open(mut archive: ZipArchive<R>) -> Result<Self, Fault> {
        let mut sheets = Vec::new();
        let mut struck_styles = HashSet::new();
        let mut hidden = HashSet::new();
        let mut style = None;
        let is_full = |sheets: usize, styles: usize| sheets > SHEETS_MAX || styles > STYLES_MAX;
        let strikes_through = |it: &Element<'_>| it.attribute("text-line-through-style").is_some_and(|it| it != "none");
        xml::visit_member(&mut archive, CONTENT_MEMBER, &mut |node| {
            match node {
                Node::Open("style", it) => style = it.attribute("name"),
                Node::Open("text-properties", it) if strikes_through(&it) => struck_styles.extend(style.take()),
                Node::Open("table-properties", it) if it.attribute("display").as_deref() == Some("false") => {
                    hidden.extend(style.take());
                }
                Node::Open("table", it) => {
                    let is_hidden = it.attribute("style-name").is_some_and(|name| hidden.contains(&name));
                    sheets.push((it.attribute("name").unwrap_or_default(), is_hidden));
                }
                _ => {}
            }
            if is_full(sheets.len(), struck_styles.len() + hidden.len()) { Break(()) } else { Continue(()) }
        })?;
        if is_full(sheets.len(), struck_styles.len() + hidden.len()) {
            return Err(Fault::TooLarge);
        }
        Ok(Self { archive, sheets, struck_styles })
    }

    pub(super) fn sheet_names(&self) -> Vec<String> {
        self.sheets.iter().map(|(name, _)| name.clone()).collect()
    }

    pub(super) fn rows(&mut self, sheet: usize) -> impl RowSource + '_ {
        SheetRows { book: self, sheet }
    }
}

struct SheetRows<'a, R> {
    book: &'a mut Ods<R>,
    sheet: usize,
}

impl<R: Read + Seek> RowSource for SheetRows<'_, R> {
    fn origin(&self) -> RowOrigin {
        let is_hidden = self.book.sheets.get(self.sheet).is_some_and(|(_, is_hidden)| *is_hidden);
        RowOrigin::Sheet { is_hidden, counts_from_1904: false }
    }

    fn visit_rows(&mut self, visit: &mut dyn FnMut(Row) -> ControlFlow<()>) -> io::Result<()> {
        let mut sheets_begun = 0;
        let mut sheet = SheetParser::default();
        xml::visit_member(&mut self.book.archive, CONTENT_MEMBER, &mut |node| {
            sheets_begun += usize::from(matches!(node, Node::Open("table", _)));
            match node {
                _ if sheets_begun <= self.sheet => Continue(()),
                Node::Close("table") => Break(()),
                Node::Close("table-row") => sheet.end_row(visit),
                node => {
                    sheet.feed_node(node, &self.book.struck_styles);
                    Continue(())
                }
            }
        })
        .map_err(invalid_data_error)?;
        if sheet.repeated > REPEATED_MAX { Err(invalid_data_error(Fault::TooLarge)) } else { Ok(()) }
    }
}

/// The parser's state within a sheet.
#[derive(Default)]
struct SheetParser {
    /// For each column, whether its default style strikes through.
    struck_columns: Vec<bool>,
    lines_before: u32,
    row_count: u32,
    repeated: u32,
    row_builder: RowBuilder,
    column: usize,
    cell: Cell,
}

#[derive(Default)]
struct Cell {
    count: usize,
    /// The stored value of a number, a date or a time. The cell's text is only its display form.
    value: Option<String>,
    text: String,
    note: String,
    is_struck: bool,
    is_in_note: bool,
    is_in_paragraph: bool,
}

impl SheetParser {
    fn feed_node(&mut self, node: Node<'_>, struck_styles: &HashSet<String>) {
        let strikes = |it: &Element<'_>, name| it.attribute(name).map(|style| struck_styles.contains(&style));
        let count = |it: &Element<'_>| it.number_attribute("number-columns-repeated").unwrap_or(1) as usize;
        let cell = &mut self.cell;
        match node {
            Node::Open("table-column", it) => {
                let width = self.struck_columns.len().saturating_add(count(&it)).min(COLUMNS_MAX);
                self.struck_columns.resize(width, strikes(&it, "default-cell-style-name") == Some(true));
            }
            Node::Open("table-row", it) => {
                (self.row_count, self.column) = (it.number_attribute("number-rows-repeated").unwrap_or(1), 0)
            }
            Node::Open("table-cell" | "covered-table-cell", it) => {
                let is_struck =
                    strikes(&it, "style-name").or(self.struck_columns.get(self.column).copied()) == Some(true);
                *cell = Cell { count: count(&it), value: value_of(&it), is_struck, ..Cell::default() };
            }
            Node::Open("span", it) => cell.is_struck |= !cell.is_in_note && strikes(&it, "style-name") == Some(true),
            Node::Open("annotation", _) => cell.is_in_note = true,
            Node::Close("annotation") => cell.is_in_note = false,
            Node::Open("p", _) => cell.is_in_paragraph = true,
            Node::Open("s", it) => {
                cell.append_text(&" ".repeat(it.number_attribute("c").unwrap_or(1).min(100) as usize))
            }
            Node::Open("tab", _) => cell.append_text("\t"),
            Node::Open("line-break", _) => cell.append_text("\n"),
            Node::Text(text) => cell.append_text(text),
            Node::Close("p") => {
                cell.append_text("\n");
                cell.is_in_paragraph = false;
            }
            Node::Close("table-cell" | "covered-table-cell") => self.end_cell(),
            _ => {}
        }
    }

    fn end_cell(&mut self) {
        let Cell { count, value, text, note, is_struck, .. } = std::mem::take(&mut self.cell);
        let text = value.unwrap_or_else(|| text.trim_end_matches('\n').to_owned());
        self.row_builder.row.marks.add_note(&note);
        if !text.is_empty() {
            self.row_builder.row.marks.is_struck |= is_struck;
            for column in (self.column..).take(count.min(COLUMNS_MAX + 1)) {
                if self.row_builder.row.fault.is_none() {
                    self.row_builder.set_cell(column, text.clone());
                }
            }
        }
        self.column = self.column.saturating_add(count).min(COLUMNS_MAX);
    }

    fn end_row(&mut self, visit: &mut dyn FnMut(Row) -> ControlFlow<()>) -> ControlFlow<()> {
        let first = self.lines_before.saturating_add(1);
        let row = self.row_builder.finish(0);
        self.lines_before = self.lines_before.saturating_add(self.row_count);
        if row.cells.is_empty() && row.fault.is_none() {
            return Continue(());
        }
        self.repeated = self.repeated.saturating_add(self.row_count.saturating_sub(1));
        if self.repeated > REPEATED_MAX {
            return Break(());
        }
        (first..=self.lines_before).try_for_each(|line| visit(Row { line, ..row.clone() }))
    }
}

impl Cell {
    /// Appends text. An oversized text stops growing just past the limit, so that its row is refused.
    fn append_text(&mut self, text: &str) {
        let written = if self.is_in_note { &mut self.note } else { &mut self.text };
        if self.is_in_paragraph && written.len() <= LINE_BYTES_MAX {
            written.push_str(text);
        }
    }
}

/// Formats the cell's value the same way as in an XLSX workbook.
fn value_of(cell: &Element<'_>) -> Option<String> {
    match cell.attribute("value-type")?.as_str() {
        "float" | "percentage" | "currency" => Some(number_text(cell.attribute("value")?.parse().ok()?)),
        "boolean" => Some(if cell.attribute("boolean-value")? == "true" { "VERDADEIRO" } else { "FALSO" }.to_owned()),
        "date" => Some(cell.attribute("date-value")?.replace('T', " ").trim_end_matches(" 00:00:00").to_owned()),
        "time" => {
            let seconds =
                cell.attribute("time-value")?.parse::<jiff::SignedDuration>().ok()?.as_secs_f64().round() as u64;
            Some(format!("{:02}:{:02}:{:02}", seconds / 3600, seconds / 60 % 60, seconds % 60))
        }
        "error" => Some(cells::ERROR_TEXT.to_owned()),
        _ => None,
    }
}
