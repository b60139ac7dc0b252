//! The common interface of CSV files and sheets: rows of text cells.

use super::cells;
use crate::fault::Fault;
use crate::values::comparison_key;
use std::io;
use std::ops::ControlFlow;

/// Bounds the memory of a row. No export has nearly as many columns.
pub(crate) const COLUMNS_MAX: usize = 1024;

/// Limits a note, so that it always fits into a record.
const NOTE_CHARS_MAX: usize = 8_000;

/// The rows of a CSV file or of a sheet.
pub(crate) trait RowSource {
    fn origin(&self) -> RowOrigin;

    /// Whether the sheet has notes or struck-through text that its rows do not report.
    fn has_unread_marks(&self) -> bool {
        false
    }

    /// Returns the line that shows the accents to be garbled. A workbook states its encoding, and so has none.
    fn garbled_line(&mut self) -> io::Result<Option<u32>> {
        Ok(None)
    }

    /// Visits the rows from the first one on. Empty rows may be skipped.
    fn visit_rows(&mut self, visit: &mut dyn FnMut(Row) -> ControlFlow<()>) -> io::Result<()>;
}

/// Where rows come from.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum RowOrigin {
    Text,
    Sheet { is_hidden: bool, counts_from_1904: bool },
}

/// The text cells of one row, before any column has a meaning.
#[derive(Clone, Default, Debug)]
pub(crate) struct Row {
    /// The line on which the row begins, from 1.
    pub(crate) line: u32,
    pub(crate) cells: Vec<String>,
    /// Why the cells cannot be trusted.
    pub(crate) fault: Option<Fault>,
    /// The file ends here, without a line end.
    pub(crate) is_unterminated: bool,
    /// The line looks like the rest of the value with which the row before it ends, and that value has no quotes.
    pub(crate) continuation: Option<RowContinuation>,
    /// The separator after this column has a blank behind it, as in prose.
    pub(crate) cut_at: Option<usize>,
    pub(crate) marks: RowAnnotations,
}

/// Why a line looks like the rest of the row before it.
#[derive(Clone, Copy, Debug)]
pub(crate) enum RowContinuation {
    Prose,
    /// The line has exactly the values that the row before it lacks.
    LackingValues,
}

/// The notes and formatting of a sheet's row.
#[derive(Clone, Default, Debug)]
pub(crate) struct RowAnnotations {
    pub(crate) notes: Vec<String>,
    pub(crate) is_struck: bool,
    /// The columns whose dates are shown without a year.
    pub(crate) yearless: Vec<usize>,
}

impl RowAnnotations {
    pub(super) fn add_note(&mut self, note: &str) {
        let note = crate::values::single_line(note, NOTE_CHARS_MAX);
        if !note.is_empty() && self.notes.len() < COLUMNS_MAX {
            self.notes.push(note);
        }
    }

    pub(super) fn add_yearless_column(&mut self, column: usize) {
        if self.yearless.len() < COLUMNS_MAX {
            self.yearless.push(column);
        }
    }
}

/// Words that mark a row as a total or a page footer.
const FOOTER_WORDS: &str = "total totais totals subtotal soma sum registros records linhas rows row pagina page \
                            gerado emitido impresso exportado generated printed exported relatorio report";
/// The other words that a total or a footer may have.
const FOOTER_FILLERS: &str = "geral grand de do da of em on at as r dia pacientes paciente patients clientes agendamentos \
                              consultas atendimentos appointments itens items arquivos encontrados affected afetadas";

impl Row {
    /// Returns the cells that have a letter or a digit.
    pub(crate) fn filled_cells(&self) -> impl Iterator<Item = &str> {
        self.cells.iter().map(String::as_str).filter(|cell| cell.contains(char::is_alphanumeric))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.filled_cells().all(|cell| cells::is_null(cell.trim())) && self.fault != Some(Fault::TooLong)
    }

    /// Whether the row is a total, a comment or a report's footer. If it `may_be_prose`, its first word is enough only beside a
    /// date.
    pub(crate) fn is_footer(&self, may_be_prose: bool) -> bool {
        let is_among = |words: &str, word: &str| words.split(' ').any(|known| known == word);
        let Some(first) = self.filled_cells().next() else { return false };
        let is_alone = self.filled_cells().nth(1).is_none();
        let words = comparison_key(first);
        if !words.split(' ').any(|word| is_among(FOOTER_WORDS, word)) {
            return is_alone && first.starts_with("# ");
        }
        // "Page" is also a surname, so a row with other words must begin like a footer.
        let begins_so = words.split(' ').next().is_some_and(|word| word != "page" && is_among(FOOTER_WORDS, word));
        let is_number = |word: &str| word.bytes().all(|byte| byte.is_ascii_digit());
        let is_footer_word =
            |word: &str| is_number(word) || is_among(FOOTER_WORDS, word) || is_among(FOOTER_FILLERS, word);
        (is_alone && begins_so && (!may_be_prose || first.matches('/').count() == 2))
            || self.filled_cells().all(|cell| comparison_key(cell).split(' ').all(is_footer_word))
    }
}
