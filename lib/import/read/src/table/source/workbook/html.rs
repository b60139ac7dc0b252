//! The rows of an HTML table. Many programs produce HTML for "export to Excel", and close few of their tags.

use super::RowBuilder;
use crate::LINE_BYTES_MAX;
use crate::encoding::{Utf8Reader, garbled};
use crate::fault::Fault;
use crate::table::rich_text::{entities, plain};
use crate::table::source::rows::{COLUMNS_MAX, Row, RowOrigin, RowSource};
use std::io::{self, BufRead, Read, Seek};
use std::ops::ControlFlow::{self, Continue};

pub(super) struct HtmlWorkbook<R> {
    pub(super) file: R,
}

impl<R: Read + Seek> RowSource for HtmlWorkbook<R> {
    fn origin(&self) -> RowOrigin {
        RowOrigin::Sheet { is_hidden: false, counts_from_1904: false }
    }

    fn garbled_line(&mut self) -> io::Result<Option<u32>> {
        self.file.rewind()?;
        // The lines of the markup are not those of the sheet.
        Ok(garbled::first_garbled_line(Utf8Reader::new(&mut self.file))?.map(|_| 0))
    }

    fn visit_rows(&mut self, visit: &mut dyn FnMut(Row) -> ControlFlow<()>) -> io::Result<()> {
        self.file.rewind()?;
        let mut text = Utf8Reader::new(&mut self.file);
        let mut page = HtmlTableParser::default();
        let mut piece = Vec::new();
        // Each piece is a tag without its `<`, and the text up to the next tag.
        while (&mut text).take(2 * LINE_BYTES_MAX as u64).read_until(b'<', &mut piece)? > 0 {
            if page.feed_piece(&String::from_utf8_lossy(piece.strip_suffix(b"<").unwrap_or(&piece)), visit).is_break() {
                return Ok(());
            }
            if let Err(error) = str::from_utf8(&piece) {
                page.row_builder.row.fault = Some(Fault::NotUtf8 { at: error.valid_up_to() });
            }
            piece.clear();
        }
        // A truncated file may end inside a value.
        page.row_builder.row.fault = Some(Fault::Truncated);
        let _ = page.end_row(visit);
        Ok(())
    }
}

#[derive(Default)]
struct HtmlTableParser {
    row_builder: RowBuilder,
    line: u32,
    column: usize,
    /// The text of the open cell, and how many columns it spans.
    cell: Option<(String, usize)>,
    /// For each column, the last line that a cell from above covers.
    covered_to: Vec<u32>,
    /// Inside a script or a style.
    is_code: bool,
}

impl HtmlTableParser {
    fn feed_piece(&mut self, piece: &str, visit: &mut dyn FnMut(Row) -> ControlFlow<()>) -> ControlFlow<()> {
        let is_tag = piece.starts_with(|c: char| c.is_ascii_alphabetic() || "/!?".contains(c));
        let Some((tag, text)) = piece.split_once('>').filter(|_| is_tag) else {
            self.append_text(&format!("<{piece}"));
            return Continue(());
        };
        let tag = tag.to_ascii_lowercase();
        match tag.split_whitespace().next().unwrap_or_default().trim_end_matches('/') {
            "script" | "style" => self.is_code = true,
            "/script" | "/style" => self.is_code = false,
            _ if self.is_code => {}
            "tr" | "/tr" | "/table" => self.end_row(visit)?,
            "td" | "th" => self.begin_cell(&tag),
            "/td" | "/th" => self.end_cell(),
            "br" | "/p" | "/div" | "/li" => self.cell.iter_mut().for_each(|(text, _)| text.push('\n')),
            "s" | "del" | "strike" => self.row_builder.row.marks.is_struck = true,
            "sup" if self.cell.as_ref().is_some_and(|(cell, _)| plain::is_exponent(cell, text)) => {
                self.row_builder.row.fault = Some(Fault::FormattedText);
            }
            _ if self.cell.is_some() && plain::selects_symbol_font(&tag) => {
                self.row_builder.row.fault = Some(Fault::FormattedText)
            }
            _ => {}
        }
        self.row_builder.row.marks.is_struck |= tag.contains("line-through");
        self.append_text(text);
        Continue(())
    }

    fn append_text(&mut self, text: &str) {
        if let Some((cell, _)) = self.cell.as_mut().filter(|(cell, _)| !self.is_code && cell.len() <= LINE_BYTES_MAX) {
            cell.push_str(&text.replace(['\r', '\n', '\t'], " "));
        }
    }

    fn begin_cell(&mut self, tag: &str) {
        self.end_cell();
        while self.covered_to.get(self.column).is_some_and(|last| *last > self.line) {
            self.column += 1;
        }
        let span = |name: &str| {
            let (_, after_name) = tag.split_once(name)?;
            let value = after_name.trim_start_matches(['=', '"', '\'', ' ']);
            value.split(|c: char| !c.is_ascii_digit()).next()?.parse::<u16>().ok()
        };
        let [width, height] = ["colspan", "rowspan"].map(|name| span(name).unwrap_or(1).max(1));
        let end = (self.column + usize::from(width)).min(COLUMNS_MAX);
        self.covered_to.resize(self.covered_to.len().max(end), 0);
        self.covered_to[self.column.min(end)..end].fill(self.line.saturating_add(height.into()));
        self.cell = Some((String::new(), width.into()));
    }

    fn end_cell(&mut self) {
        let Some((text, width)) = self.cell.take() else { return };
        let single_blanks = |line: &str| line.split_ascii_whitespace().collect::<Vec<_>>().join(" ");
        let lines = text.lines().map(|line| entities::decode_basic_entities(&single_blanks(line)));
        self.row_builder.set_cell(self.column, lines.collect::<Vec<_>>().join("\n"));
        self.column = (self.column + width).min(COLUMNS_MAX);
    }

    fn end_row(&mut self, visit: &mut dyn FnMut(Row) -> ControlFlow<()>) -> ControlFlow<()> {
        self.end_cell();
        let row = self.row_builder.finish(self.line.saturating_add(1));
        if std::mem::take(&mut self.column) == 0 {
            return Continue(());
        }
        self.line = row.line;
        visit(row)
    }
}
