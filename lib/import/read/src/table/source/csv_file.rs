//! The rows of a CSV file. The crate `csv` splits a record into values. This module decides where a record ends, because that
//! crate silently lets a stray quote swallow the rest of the file, and does not count lines that end in CR.

use super::rows::{COLUMNS_MAX, Row, RowContinuation, RowOrigin, RowSource};
use crate::LINE_BYTES_MAX;
use crate::encoding::{Utf8Reader, garbled};
use crate::fault::Fault;
use crate::table::rich_text::entities;
use plantao_import_words::titles;
use std::collections::VecDeque;
use std::io::{self, BufRead, Read};
use std::ops::ControlFlow;

/// The candidate separators. The first one wins a tie.
const SEPARATORS: [u8; 4] = *b";\t,|";
/// The header is searched for in this many leading lines.
const SNIFFED_LINES: usize = 50;
/// The lines after an unclosed quote are read again. After this many re-read bytes, quotes no longer span lines, so that a file
/// full of unclosed quotes takes linear time.
const REREAD_BYTES_MAX: usize = 16 * LINE_BYTES_MAX;

pub(crate) type DecodedText<'a> = Utf8Reader<Box<dyn Read + 'a>>;

/// The rows of the text that `open` gives. Each pass calls `open` again.
pub(crate) struct CsvRows<'a> {
    pub(crate) open: &'a dyn Fn() -> io::Result<DecodedText<'a>>,
}

impl RowSource for CsvRows<'_> {
    fn origin(&self) -> RowOrigin {
        RowOrigin::Text
    }

    fn garbled_line(&mut self) -> io::Result<Option<u32>> {
        garbled::first_garbled_line((self.open)()?)
    }

    fn visit_rows(&mut self, visit: &mut dyn FnMut(Row) -> ControlFlow<()>) -> io::Result<()> {
        let mut records = RecordReader::new(LineReader { text: (self.open)()?, ahead: VecDeque::new(), count: 0 })?;
        while let Some(row) = records.next_row()? {
            if visit(row).is_break() {
                break;
            }
        }
        Ok(())
    }
}

/// A line without its line terminator.
#[derive(Default)]
struct Line {
    number: u32,
    bytes: Vec<u8>,
    is_terminated: bool,
    /// A fault that keeps the line from being a row, whatever its content.
    fault: Option<Fault>,
    /// The line follows an unclosed quote, so it may be part of that quoted value.
    is_doubtful: bool,
}

struct LineReader<'a> {
    text: DecodedText<'a>,
    /// Lines that were read and put back.
    ahead: VecDeque<Line>,
    count: u32,
}

impl LineReader<'_> {
    fn next_line(&mut self) -> io::Result<Option<Line>> {
        if let Some(line) = self.ahead.pop_front() {
            return Ok(Some(line));
        }
        self.count = self.count.saturating_add(1);
        let mut line = Line { number: self.count, ..Line::default() };
        while !line.is_terminated {
            let buffer = self.text.fill_buf()?;
            if buffer.is_empty() {
                return Ok(Some(line).filter(|line| !line.bytes.is_empty()));
            }
            let length = buffer.iter().position(|byte| matches!(byte, b'\r' | b'\n')).unwrap_or(buffer.len());
            let end = buffer.get(length).copied();
            if line.bytes.len() + length > LINE_BYTES_MAX {
                line.fault = Some(Fault::TooLong);
            }
            line.bytes.extend(&buffer[..length.min(LINE_BYTES_MAX - line.bytes.len())]);
            line.is_terminated = end.is_some();
            self.text.consume(length + usize::from(line.is_terminated));
            if end == Some(b'\r') && self.text.fill_buf()?.first() == Some(&b'\n') {
                self.text.consume(1);
            }
        }
        // Concatenated files have a byte order mark in the middle.
        if line.bytes.starts_with("\u{feff}".as_bytes()) {
            line.bytes.drain(..3);
        }
        Ok(Some(line))
    }

    fn put_back(&mut self, lines: impl DoubleEndedIterator<Item = Line>) {
        lines.rev().for_each(|line| self.ahead.push_front(line));
    }
}

/// The CSV dialect, as detected from the header.
#[derive(Clone, Copy)]
struct Dialect {
    separator: u8,
    /// The number of header columns, up to the last title.
    width: usize,
    /// A blank follows each separator in the header, as in prose.
    is_spaced: bool,
    /// A blank follows some separator in the header.
    is_padded: bool,
}

impl Dialect {
    /// Picks the separator that gives a line the most known titles, and failing that the most values.
    fn detect(lines: &[Line], declared: Option<u8>) -> Self {
        let mut best = Self { separator: declared.unwrap_or(b';'), width: 0, is_spaced: false, is_padded: false };
        let mut most_known = 0;
        for line in lines {
            let text = String::from_utf8_lossy(&line.bytes);
            for separator in SEPARATORS.map(|usual| declared.unwrap_or(usual)) {
                let text = text.trim_end_matches([char::from(separator), ' ']);
                let cells: Vec<&str> = text.split(char::from(separator)).take(COLUMNS_MAX).collect();
                let is_known = |cell: &str| !cell.contains([';', '\t', '|', ',']) && titles::is_known_title(cell);
                let known = cells.iter().filter(|cell| is_known(cell)).count();
                if (known, cells.len()) > (most_known, best.width) {
                    let is_spaced = cells.iter().skip(1).all(|cell| cell.starts_with(' '));
                    let is_padded = cells.iter().any(|cell| cell.starts_with(' '));
                    (most_known, best) = (known, Self { separator, width: cells.len(), is_spaced, is_padded });
                }
            }
        }
        best
    }

    /// Counts the values of a line, ignoring quotes. Punctuation in prose does not count as a separator.
    fn count_values(self, line: &[u8]) -> usize {
        let is_separator =
            |at: usize| line[at] == self.separator && (self.is_spaced || line.get(at + 1) != Some(&b' '));
        1 + (0..line.len()).filter(|at| is_separator(*at)).count()
    }
}

/// The state of the quote scanner within a record.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
enum QuoteState {
    #[default]
    BeforeValue,
    Plain,
    Quoted,
    /// After a quote that closes the value, unless another quote follows.
    Closing,
    /// After a closing quote and blanks.
    Closed,
}

/// Tracks the quotes of one record, and copies the record without the blanks before its values.
#[derive(Default)]
struct QuoteScanner {
    separator: u8,
    state: QuoteState,
    record: Vec<u8>,
    values: usize,
    /// The quoted value has a separator or a line end in it.
    spans: bool,
    /// A spanning value was closed in the middle of a text, so its closing quote was meant to open another value. Or that
    /// quote was a sign of inches, which would be lost.
    is_broken: bool,
    /// The value before the current one has no quotes, and a blank stands after its separator.
    follows_plain: bool,
    follows_blank: bool,
    /// The first value without quotes that a separator, a blank and further text follow.
    cut_at: Option<usize>,
}

impl QuoteScanner {
    fn start(line: &[u8], separator: u8) -> Self {
        let mut scan = Self { separator, record: Vec::with_capacity(line.len() + 1), values: 1, ..Self::default() };
        scan.feed(line);
        scan
    }

    fn feed(&mut self, bytes: &[u8]) {
        for &byte in bytes {
            self.state = match (self.state, byte) {
                (QuoteState::Quoted, b'"') => QuoteState::Closing,
                (QuoteState::Quoted, _) => {
                    self.spans |= byte == self.separator || byte == b'\n';
                    QuoteState::Quoted
                }
                (_, _) if byte == self.separator => {
                    self.follows_plain = self.state == QuoteState::Plain;
                    (self.values, self.spans, self.follows_blank) = (self.values + 1, false, false);
                    QuoteState::BeforeValue
                }
                (QuoteState::BeforeValue, b' ') => {
                    self.follows_blank = true;
                    continue;
                }
                (QuoteState::BeforeValue | QuoteState::Closing, b'"') => QuoteState::Quoted,
                (QuoteState::Closing | QuoteState::Closed, b' ') => QuoteState::Closed,
                (QuoteState::Closing | QuoteState::Closed, _) => {
                    let was_inch = matches!(self.record.trim_ascii_end(), [.., b'0'..=b'9', b'"']);
                    self.is_broken |= self.spans || (was_inch && byte.is_ascii_alphabetic());
                    QuoteState::Plain
                }
                (QuoteState::BeforeValue, _) if self.follows_plain && self.follows_blank => {
                    self.cut_at.get_or_insert(self.values - 2);
                    QuoteState::Plain
                }
                (QuoteState::BeforeValue | QuoteState::Plain, _) => QuoteState::Plain,
            };
            self.record.push(byte);
        }
    }

    fn is_record_complete(&self) -> bool {
        self.state != QuoteState::Quoted && !self.is_broken
    }
}

struct RecordReader<'a> {
    lines: LineReader<'a>,
    dialect: Dialect,
    /// The splitter is fed one whole record at a time.
    splitter: csv::Reader<VecDeque<u8>>,
    values: csv::ByteRecord,
    reread_bytes: usize,
    /// The number of values of the last row, if the last of them has no quotes and so may go on in the next line.
    open_values: Option<usize>,
    /// A blank has followed a separator in the last row.
    was_spaced: bool,
}

impl<'a> RecordReader<'a> {
    fn new(mut lines: LineReader<'a>) -> io::Result<Self> {
        let mut first = Vec::new();
        let mut declared = None;
        while first.len() < SNIFFED_LINES {
            let Some(line) = lines.next_line()? else { break };
            let text = line.bytes.strip_prefix(b"\"").unwrap_or(&line.bytes);
            match text {
                [b's' | b'S', b'e' | b'E', b'p' | b'P', b'=', separator, ..] if first.is_empty() => {
                    declared = Some(*separator).filter(|separator| separator.is_ascii() && *separator != b'"');
                }
                _ if first.is_empty() && (text.is_empty() || text.starts_with(b"#TYPE ")) => {}
                _ => first.push(line),
            }
        }
        let dialect = Dialect::detect(&first, declared);
        lines.put_back(first.into_iter());
        let mut builder = csv::ReaderBuilder::new();
        builder.has_headers(false).flexible(true).delimiter(dialect.separator).terminator(csv::Terminator::Any(b'\n'));
        // The `csv` crate treats the start of its input specially, so a dummy record goes first.
        let mut splitter = builder.from_reader(VecDeque::from(*b"start\n"));
        let mut values = csv::ByteRecord::new();
        splitter.read_byte_record(&mut values)?;
        Ok(Self { lines, dialect, splitter, values, reread_bytes: 0, open_values: None, was_spaced: false })
    }

    fn next_row(&mut self) -> io::Result<Option<Row>> {
        let Some(first) = self.lines.next_line()? else { return Ok(None) };
        if let Some(fault) = first.fault {
            return Ok(Some(self.refused_row(&first, fault)));
        }
        let mut scan = QuoteScanner::start(&first.bytes, self.dialect.separator);
        let mut further = Vec::new();
        let bytes_max = if self.reread_bytes < REREAD_BYTES_MAX { LINE_BYTES_MAX } else { 0 };
        while scan.state == QuoteState::Quoted && !scan.is_broken && scan.record.len() < bytes_max {
            let Some(line) = self.lines.next_line()? else { break };
            scan.feed(b"\n");
            scan.feed(&line.bytes);
            scan.is_broken |= line.fault.is_some();
            further.push(line);
        }
        let is_piece = first.is_doubtful && scan.values < self.dialect.width;
        if scan.is_record_complete() && !is_piece && !self.has_swallowed_rows(&first, &further, &scan) {
            let is_unterminated = !further.last().unwrap_or(&first).is_terminated;
            let continuation = self.detect_continuation(&first, &scan);
            let cut_at = scan.cut_at.filter(|_| !self.dialect.is_padded);
            let row = self.split_record(scan)?;
            return Ok(Some(Row { line: first.number, is_unterminated, continuation, cut_at, ..row }));
        }
        // If a later quote closes this one, the lines between may be rows or one multi-line text, so none of them is read.
        let fault = scan.is_record_complete().then_some(Fault::OpenQuote);
        self.reread_bytes += scan.record.len() - scan.record.len().min(first.bytes.len());
        let doubtful = |line: Line| Line { is_doubtful: true, fault: line.fault.or(fault), ..line };
        self.lines.put_back(further.into_iter().map(doubtful));
        Ok(Some(self.refused_row(&first, Fault::OpenQuote)))
    }

    /// Returns why a record may continue the last row, if it may.
    fn detect_continuation(&mut self, first: &Line, scan: &QuoteScanner) -> Option<RowContinuation> {
        if scan.record.is_empty() {
            return None;
        }
        let width = self.dialect.width;
        let is_unlike_a_row = scan.values < width || !(self.was_spaced || first.bytes.iter().any(u8::is_ascii_digit));
        // Excel fills a short row with separators, also that of a name or of a title such as "Março de 2025".
        let mut filled = first.bytes.split(|byte| *byte == self.dialect.separator);
        let is_sentence = |text: &[u8]| {
            let words = || text.split(u8::is_ascii_whitespace);
            let is_name = text.iter().any(u8::is_ascii_lowercase)
                && words().all(|word| word.len() <= "dos".len() || !word[0].is_ascii_lowercase());
            words().count() > 2 && !is_name && !matches!(text, [.., b' ', b'2', b'0', _, _])
        };
        let is_filled_up = filled.next().is_some_and(is_sentence) && filled.all(<[u8]>::is_empty);
        let is_prose = is_filled_up || (is_unlike_a_row && self.dialect.count_values(&first.bytes) == 1);
        self.was_spaced = scan.cut_at.is_some();
        let joined = self.open_values.map(|open| if is_prose { open } else { open + scan.values - 1 });
        let joined = joined.filter(|joined| is_prose || (scan.values < width && *joined == width));
        self.open_values = (scan.state == QuoteState::Plain).then(|| joined.unwrap_or(scan.values));
        joined.map(|_| if is_prose { RowContinuation::Prose } else { RowContinuation::LackingValues })
    }

    /// Whether a record of several lines is more likely several rows, with two stray quotes.
    fn has_swallowed_rows(&self, first: &Line, further: &[Line], scan: &QuoteScanner) -> bool {
        let width = self.dialect.width;
        let Some(first_count) = further.first().map(|_| self.dialect.count_values(&first.bytes)) else { return false };
        // RTF and HTML have semicolons of their own, and no stray quote stands before either.
        if [&b"\"{\\rtf"[..], b"\"<"].iter().any(|start| first.bytes.windows(start.len()).any(|it| it == *start)) {
            return false;
        }
        let is_row = |line: &Line| {
            let text = String::from_utf8_lossy(&line.bytes);
            let count = self.dialect.count_values(entities::decode_all_entities(&text).as_bytes());
            count == width || (count > width && count == first_count)
        };
        (first_count >= width || scan.values < width) && further.iter().any(is_row)
    }

    fn split_record(&mut self, scan: QuoteScanner) -> io::Result<Row> {
        let mut row = self.split_once(scan)?;
        // Excel opens a file with another separator as one column, and saves each line in quotes.
        if let [line] = &row.cells[..] {
            let inner = QuoteScanner::start(line.as_bytes(), self.dialect.separator);
            let width = self.dialect.width;
            if width > 1 && inner.values >= width && inner.is_record_complete() && !line.contains('\n') {
                row.cells = self.split_once(inner)?.cells;
            }
        }
        Ok(row)
    }

    fn split_once(&mut self, scan: QuoteScanner) -> io::Result<Row> {
        if scan.record.is_empty() {
            return Ok(Row::default());
        }
        let fault = match std::str::from_utf8(&scan.record) {
            Err(error) => Some(Fault::NotUtf8 { at: error.valid_up_to() }),
            Ok(_) => (scan.values > COLUMNS_MAX).then_some(Fault::ExtraValues),
        };
        self.splitter.get_mut().extend(scan.record.iter().chain(b"\n"));
        self.splitter.read_byte_record(&mut self.values)?;
        Ok(Row { cells: decode_values(self.values.iter()), fault, ..Row::default() })
    }

    /// Splits the line with its quotes as plain characters, for the file of refused rows.
    fn refused_row(&self, line: &Line, fault: Fault) -> Row {
        let cells = decode_values(line.bytes.split(|byte| *byte == self.dialect.separator));
        Row { line: line.number, cells, fault: Some(fault), ..Row::default() }
    }
}

fn decode_values<'a>(values: impl Iterator<Item = &'a [u8]>) -> Vec<String> {
    values.take(COLUMNS_MAX).map(|value| String::from_utf8_lossy(value).into_owned()).collect()
}
