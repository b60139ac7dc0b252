//! Writes refused rows as a CSV file that a Brazilian spreadsheet opens, so that the user can correct and re-import them.

use super::Table;
use super::source::cells;
use super::source::rows::RowSource;
use crate::fault::Fault;
use std::collections::BTreeMap;
use std::io::{self, Write};
use std::ops::ControlFlow;

/// The titles of the added columns. They are ignored when the file is imported again.
pub(super) const TITLES: [&str; 2] = ["Linha original", "Motivo da recusa"];

/// This cell follows the last column, so a re-import refuses the row until somebody completes the text.
const CUT_TEXT_MARKER: &str = "texto cortado: complete-o e apague esta célula";

impl Table {
    /// Writes the header, and the rows that begin on the given lines, each with its reasons.
    pub(crate) fn write_refused_rows(
        &self,
        rows: &mut dyn RowSource,
        refused: &[(u32, String)],
        out: &mut dyn Write,
    ) -> io::Result<()> {
        let mut reasons: BTreeMap<u32, Vec<&str>> = BTreeMap::new();
        for (line, reason) in refused {
            reasons.entry(*line).or_default().push(reason);
        }
        out.write_all("\u{feff}".as_bytes())?;
        let mut builder = csv::WriterBuilder::new();
        let mut writer = builder.delimiter(b';').terminator(csv::Terminator::CRLF).flexible(true).from_writer(out);
        let titles: Vec<String> = self.headings.iter().map(|heading| heading.title.clone()).collect();
        writer.write_record(self.cells_with_reason(&titles, TITLES))?;
        let mut written = Ok(());
        self.for_each_row(rows, &mut |row| {
            if let Some(mut reasons) = reasons.remove(&row.line) {
                reasons.dedup();
                let mut cells = self.cells_with_reason(&row.cells, [&row.line.to_string(), &reasons.join(" ")]);
                // As a row of its own, the piece of a note would look whole.
                let is_cut = row.fault == Some(Fault::UnquotedBreak) || self.is_text_cut_by_separator(&row);
                cells.extend(is_cut.then(|| CUT_TEXT_MARKER.to_owned()));
                written = writer.write_record(cells);
            }
            if written.is_err() || reasons.is_empty() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        })?;
        written?;
        writer.flush()
    }

    /// Values beyond the header go after the added columns, so the row is refused again until somebody fixes it.
    fn cells_with_reason(&self, row: &[String], added: [&str; 2]) -> Vec<String> {
        let own = (0..self.headings.len()).filter(|at| !self.headings[*at].is_added_by_importer);
        let own = own.map(|at| row.get(at).map_or("", String::as_str));
        let extra = row.iter().skip(self.headings.len()).map(String::as_str);
        own.chain(added).chain(extra).map(|cell| cells::escape_formula(cells::unescape_formula(cell))).collect()
    }
}
