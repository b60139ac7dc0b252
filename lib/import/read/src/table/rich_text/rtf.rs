//! The text of a cell that holds RTF, as desktop programs store their notes.

use super::layout::TableGrid;
use super::plain::{BULLETS, PICTURE, PlainText, TextVersion, is_exponent};
use crate::fault::Fault;
use encoding_rs::WINDOWS_1252;
use std::collections::{BTreeSet, VecDeque};

/// The most table columns that Word allows.
const COLUMNS_MAX: usize = 63;
/// RTF groups that hold metadata and no document text.
const METADATA_GROUPS: [&str; 6] = ["fonttbl", "colortbl", "stylesheet", "info", "pict", "*"];
/// A text box, a formula, and the tick box or the choice of a form. Their content is within metadata.
const UNSUPPORTED_GROUPS: [&str; 3] = ["shptxt", "mmath", "ffres"];
/// The control words that the [legacy text](crate::Record::legacy_document) leaves out.
#[rustfmt::skip]
const SYMBOL_WORDS: [(&str, char); 15] = [
    ("lquote", '‘'), ("rquote", '’'), ("ldblquote", '“'), ("rdblquote", '”'), ("bullet", '•'), ("emspace", ' '), ("enspace", ' '),
    ("qmspace", ' '), ("nestcell", '|'), ("nestrow", '\n'), ("page", '\n'), ("sect", '\n'), ("column", '\n'), ("softline", '\n'),
    ("tab", '\t'),
];

/// Follows the font of the text. In a font of symbols, "m" is "µ" and "³" is "≥".
#[derive(Default)]
struct FontTracker {
    symbol_fonts: BTreeSet<i32>,
    /// In these fonts an escaped byte belongs to another code page, such as the Greek one.
    foreign: BTreeSet<i32>,
    default: i32,
    current: i32,
    /// The font of each enclosing group.
    outer: Vec<i32>,
}

impl FontTracker {
    fn apply_control_word(&mut self, word: &str, number: Option<i32>) {
        match (word, number) {
            ("deff", Some(font)) => (self.default, self.current) = (font, font),
            ("f", Some(font)) => self.current = font,
            ("plain", _) => self.current = self.default,
            ("fcharset", Some(2)) | ("ftech", _) => _ = self.symbol_fonts.insert(self.current),
            ("fcharset", Some(3..)) => _ = self.foreign.insert(self.current),
            _ => {}
        }
    }

    /// Spaces and the bullet of a list look the same in every font.
    fn is_drawn_as_symbol(&self, letter: char) -> bool {
        self.symbol_fonts.contains(&self.current) && !letter.is_whitespace() && !BULLETS.contains(&letter)
    }
}

/// Returns the plain text, or `None` if the cell is not RTF. Fails if the plain text would say something else.
pub(crate) fn rtf_to_text(cell: &str) -> Option<Result<PlainText, Fault>> {
    let body = cell.strip_prefix("{\\rtf")?.trim_start_matches(|c: char| c.is_ascii_digit());
    Some(rtf_body_to_text(body, TextVersion::Full).and_then(|(text, differs)| {
        let legacy = differs.then(|| rtf_body_to_text(body, TextVersion::Legacy)).transpose()?;
        let legacy_text = legacy.map_or_else(|| text.clone(), |(legacy_text, _)| legacy_text);
        Ok(PlainText { text, legacy_text })
    }))
}

/// Returns the plain text, and whether it has something that the legacy text leaves out.
fn rtf_body_to_text(mut rest: &str, version: TextVersion) -> Result<(String, bool), Fault> {
    let is_full = version == TextVersion::Full;
    let has_typed_tabs = rest.contains('\t');
    let has_list_texts = rest.contains("\\pntext") || rest.contains("\\listtext");
    let mut reader = RtfReader { is_full, has_list_texts, depth: 1, ..RtfReader::default() };
    while let Some(next) = rest.chars().next() {
        rest = &rest[next.len_utf8()..];
        match next {
            '{' => {
                reader.depth += 1;
                reader.fonts.outer.push(reader.fonts.current);
            }
            '}' => {
                reader.hidden_from.take_if(|from| *from == reader.depth);
                reader.depth = reader.depth.saturating_sub(1);
                reader.fonts.current = reader.fonts.outer.pop().unwrap_or(reader.fonts.default);
            }
            '\r' | '\n' => {}
            // Delphi ends a text with this character.
            '\0' if is_full => reader.differs = true,
            '\\' => {
                let (word, number) = take_control_word(&mut rest);
                reader.apply_control_word(word, number, rest)?;
            }
            letter => reader.push_letter(letter)?,
        }
    }
    let RtfReader { mut plain, differs, depth, .. } = reader;
    // A tab skips a column if it follows another one or begins a line. Any other is only a gap.
    let keeps_tabs = plain.starts_with('\t') || plain.contains("\t\t") || plain.contains("\n\t");
    if !keeps_tabs && !has_typed_tabs {
        plain = plain.replace('\t', " ");
    }
    let keeps_tabs = keeps_tabs && is_full;
    let plain = plain.trim_end().trim_start_matches(|it: char| it.is_whitespace() && !(keeps_tabs && it == '\t'));
    // An export may have cut a long note off.
    if depth == 0 { Ok((plain.to_owned(), differs || keeps_tabs)) } else { Err(Fault::FormattedText) }
}

#[derive(Default)]
struct RtfReader {
    /// The reader produces the full text, not the legacy text.
    is_full: bool,
    /// A writer repeats each number of a list as text, for readers that do not count.
    has_list_texts: bool,
    plain: String,
    /// The text has something that the legacy text leaves out.
    differs: bool,
    depth: usize,
    /// The depth of the group that is being skipped.
    hidden_from: Option<usize>,
    /// After `\u`, one character for older readers follows.
    skips_fallback: bool,
    has_other_code_page: bool,
    has_other_skip: bool,
    fonts: FontTracker,
    table: RtfTable,
}

impl RtfReader {
    /// `rest` is the RTF after the control word.
    fn apply_control_word(&mut self, word: &str, number: Option<i32>, rest: &str) -> Result<(), Fault> {
        self.fonts.apply_control_word(word, number);
        let is_shown = self.hidden_from.is_none_or(|from| word == "shppict" && from == self.depth);
        self.hidden_from = self.hidden_from.or(METADATA_GROUPS.contains(&word).then_some(self.depth));
        self.has_other_code_page |=
            matches!(word, "mac" | "pc" | "pca") || (word == "ansicpg" && !matches!(number, Some(0 | 1252)));
        if word == "uc" {
            self.has_other_skip = number != Some(1);
        }
        // Word writes a sign such as "≥" as a field, whose instruction is metadata and whose result is empty.
        let is_field = |name| word == "fldinst" && rest.trim_start_matches([' ', '{']).starts_with(name);
        if ["SYMBOL", "FORMCHECKBOX", "FORMDROPDOWN"].into_iter().any(is_field)
            || UNSUPPORTED_GROUPS.contains(&word)
            || (!self.has_list_texts && (word == "pnlvlbody" || (word == "ls" && is_shown)))
            || (self.would_mislead(word, number, rest) && self.hidden_from.is_none())
        {
            return Err(Fault::FormattedText);
        }
        if let Some(address) = link_address(word, rest).filter(|_| self.is_full) {
            self.plain.extend(["<", address, "> "]);
            self.differs = true;
        }
        if self.is_full
            && is_shown
            && (append_control_word_symbol(&mut self.plain, word)
                || self.table.apply_control_word(&mut self.plain, word, number))
        {
            (self.differs, self.skips_fallback) = (true, false);
        } else if let Some(letter) = control_word_char(word, number).filter(|_| self.hidden_from.is_none()) {
            // A `\u` is never the fallback of the `\u` before it.
            self.skips_fallback &= word != "u";
            self.push_letter(letter)?;
            self.skips_fallback = word == "u";
        }
        Ok(())
    }

    /// Whether the plain text would say something other than the text with this control word.
    fn would_mislead(&self, word: &str, number: Option<i32>, rest: &str) -> bool {
        match word {
            "strike" | "striked" | "deleted" | "v" | "footnote" => number != Some(0),
            "super" | "up" => number != Some(0) && is_exponent(&self.plain, rest),
            "'" => {
                let is_foreign = self.fonts.foreign.contains(&self.fonts.current) && number > Some(0x7f);
                !self.skips_fallback && (self.has_other_code_page || is_foreign)
            }
            // Half of an emoji is no character.
            "u" => self.has_other_skip || control_word_char(word, number).is_none(),
            _ => false,
        }
    }

    fn push_letter(&mut self, letter: char) -> Result<(), Fault> {
        if self.hidden_from.is_none() && !std::mem::take(&mut self.skips_fallback) {
            if self.fonts.is_drawn_as_symbol(letter) {
                return Err(Fault::FormattedText);
            }
            self.plain.push(letter);
        }
        Ok(())
    }
}

/// Adds what a control word shows beyond the legacy text, and returns whether it shows anything.
fn append_control_word_symbol(plain: &mut String, word: &str) -> bool {
    match word {
        // Word writes a picture twice, the second time for older readers.
        "pict" | "shppict" | "object" => plain.extend((!plain.ends_with(PICTURE)).then_some(PICTURE)),
        _ if let Some((_, sign)) = SYMBOL_WORDS.iter().find(|(known, _)| *known == word) => plain.push(*sign),
        _ => return false,
    }
    true
}

/// Returns the address of a link whose instruction begins here, unless the link's text shows it.
fn link_address<'a>(word: &str, rest: &'a str) -> Option<&'a str> {
    const FIELD_BYTES_MAX: usize = 2_000;
    let field = (word == "fldinst").then(|| &rest[..rest.floor_char_boundary(FIELD_BYTES_MAX)])?;
    let (instruction, result) = field.split_once("\\fldrslt")?;
    let (_, arguments) = instruction.split_once("HYPERLINK")?;
    let address = arguments.trim_start_matches([' ', '"']).split(['"', ' ', '}']).next()?;
    let shown = address.trim_start_matches("mailto:").rsplit("://").next()?.trim_end_matches('/');
    // This switch leads to a place within the note.
    (address != r"\\l" && !result.contains(shown)).then_some(address)
}

/// The table that the reader is in. RTF merges cells by leaving out a border that other rows have.
#[derive(Default)]
struct RtfTable {
    grid: TableGrid,
    /// The right borders of the row's cells that have not begun, and of the row with the most cells so far.
    borders: VecDeque<i32>,
    columns: Vec<i32>,
    /// The left border of the next cell.
    left: Option<i32>,
    /// The length of the text after the last row.
    end: usize,
}

impl RtfTable {
    /// Returns whether a control word belongs to the grid, and so gives no letter.
    fn apply_control_word(&mut self, plain: &mut String, word: &str, number: Option<i32>) -> bool {
        match word {
            "trowd" if !self.grid.is_in_row() => {
                (self.borders, self.left) = (VecDeque::new(), None);
                if !plain[self.end..].trim().is_empty() {
                    self.columns.clear();
                }
                self.grid.begin_cell(plain, 1, 1);
            }
            "cellx" => self.borders.extend(number),
            "intbl" if !self.grid.is_in_row() => self.grid.begin_cell(plain, 1, 1),
            "cell" if self.grid.is_in_row() => {
                if self.left.is_none() && self.borders.len() >= self.columns.len() {
                    self.columns = self.borders.iter().copied().take(COLUMNS_MAX).collect();
                }
                let left = self.left.unwrap_or(i32::MIN);
                let right = self.borders.pop_front().unwrap_or(i32::MIN);
                self.grid.widen_cell(self.columns.iter().filter(|border| left < **border && **border < right).count());
                self.left = Some(right);
                self.grid.begin_cell(plain, 1, 1);
            }
            "row" => {
                self.grid.drop_empty_cell(plain);
                self.grid.end_row(plain);
                self.grid.begin_row();
                plain.push('\n');
                (self.end, self.borders) = (plain.len(), VecDeque::new());
            }
            "par" | "line" => {
                self.grid.end_line(plain);
                return false;
            }
            _ => return false,
        }
        true
    }
}

/// Takes a control word with its number, or a control symbol.
fn take_control_word<'a>(rest: &mut &'a str) -> (&'a str, Option<i32>) {
    let letters = rest.find(|c: char| !c.is_ascii_alphabetic()).unwrap_or(rest.len());
    let (word, after) =
        rest.split_at(if letters == 0 { rest.chars().next().map_or(0, char::len_utf8) } else { letters });
    let (digits, radix) = match word {
        "'" => (after.get(..2).map_or(0, str::len), 16),
        _ if letters == 0 => (0, 10),
        _ => (after.find(|c: char| !c.is_ascii_digit() && c != '-').unwrap_or(after.len()), 10),
    };
    let (number, after) = after.split_at(digits);
    *rest = after.strip_prefix(' ').filter(|_| letters > 0).unwrap_or(after);
    (word, i32::from_str_radix(number, radix).ok())
}

fn control_word_char(word: &str, number: Option<i32>) -> Option<char> {
    match word {
        "par" | "line" | "row" | "\n" => Some('\n'),
        "tab" | "cell" | "~" => Some(' '),
        "\\" | "{" | "}" => word.chars().next(),
        "emdash" | "endash" | "_" => Some('-'),
        "'" => WINDOWS_1252.decode(&[u8::try_from(number?).ok()?]).0.chars().next(),
        "u" => char::from_u32(number?.rem_euclid(1 << 16).unsigned_abs()),
        _ => None,
    }
}
