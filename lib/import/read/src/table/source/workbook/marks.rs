//! Reads the marks of an XLSX sheet: notes on cells, struck-through text, and dates that are shown without a year. `calamine`
//! exposes none of them.

use super::xml::{self, Node};
use crate::fault::Fault;
use crate::table::source::rows::RowAnnotations;
use std::collections::{HashMap, HashSet};
use std::io::{Read, Seek};
use zip::ZipArchive;

/// Limit on the rows with marks. Each takes about 100 bytes besides its notes.
const MARKED_ROWS_MAX: usize = 200_000;
/// The format `d-mmm`, which Excel gives to a typed "25/1".
const DAY_AND_MONTH: u32 = 16;

#[derive(Default)]
pub(super) struct SheetAnnotations {
    /// The marks, by line number.
    pub(super) rows: HashMap<u32, RowAnnotations>,
    pub(super) are_too_many: bool,
    /// The part of [`MARKED_ROWS_MAX`] that the earlier sheets have left.
    rows_max: usize,
}

/// The indices of the styles and strings that are struck through, and of the styles that show no year.
#[derive(Default)]
struct Styles {
    struck: HashSet<u32>,
    yearless: HashSet<u32>,
    struck_strings: HashSet<u32>,
}

/// Reads the marks of all sheets, by sheet name.
pub(super) fn read(archive: &mut ZipArchive<impl Read + Seek>) -> Result<HashMap<String, SheetAnnotations>, Fault> {
    let styles = Styles::read(archive)?;
    let members = read_relationships(archive, "xl/workbook.xml")?;
    let mut sheets = Vec::new();
    xml::read_member(archive, "xl/workbook.xml", |node| {
        if let Node::Open("sheet", sheet) = node {
            sheets.extend(sheet.attribute("name").zip(sheet.attribute("id")));
        }
    })?;
    let mut all = HashMap::new();
    let mut rows_max = MARKED_ROWS_MAX;
    for (name, id) in sheets {
        let Some((_, member)) = members.get(&id) else { continue };
        let mut marks = SheetAnnotations { rows_max, ..SheetAnnotations::default() };
        if !(styles.struck.is_empty() && styles.yearless.is_empty() && styles.struck_strings.is_empty()) {
            marks.add_styles(archive, member, &styles)?;
        }
        let relationships = read_relationships(archive, member)?;
        for (_, notes) in relationships.into_values().filter(|(kind, _)| kind.ends_with("/comments")) {
            marks.add_notes(archive, &notes)?;
        }
        rows_max = rows_max.saturating_sub(marks.rows.len());
        all.insert(name, marks);
    }
    Ok(all)
}

/// The members that a member refers to, each with its type, by id.
type Relationships = HashMap<String, (String, String)>;

fn read_relationships(archive: &mut ZipArchive<impl Read + Seek>, member: &str) -> Result<Relationships, Fault> {
    let (folder, file) = member.rsplit_once('/').unwrap_or(("", member));
    let resolved = |target: String| match (target.strip_prefix('/'), target.strip_prefix("../")) {
        (Some(absolute), _) => absolute.to_owned(),
        (_, Some(beside)) => format!("{}/{beside}", folder.rsplit_once('/').unwrap_or_default().0),
        _ => format!("{folder}/{target}"),
    };
    let mut relationships = HashMap::new();
    xml::read_member(archive, &format!("{folder}/_rels/{file}.rels"), |node| {
        if let Node::Open("Relationship", it) = node {
            let target = it.attribute("Type").zip(it.attribute("Target").map(resolved));
            relationships.extend(it.attribute("Id").zip(target));
        }
    })?;
    Ok(relationships)
}

fn is_strike_enabled(strike: &xml::Element<'_>) -> bool {
    !matches!(strike.attribute("val").as_deref(), Some("0" | "false"))
}

impl Styles {
    fn read(archive: &mut ZipArchive<impl Read + Seek>) -> Result<Self, Fault> {
        let mut styles = Self::default();
        let mut struck_fonts = HashSet::new();
        let mut formats = HashSet::from([DAY_AND_MONTH]);
        let mut list = String::new();
        let mut count = 0_u32;
        xml::read_member(archive, "xl/styles.xml", |node| match (node, list.as_str()) {
            (Node::Open(name @ ("fonts" | "cellXfs"), _), _) => (list, count) = (name.to_owned(), 0),
            (Node::Close("fonts" | "cellXfs"), _) => list.clear(),
            (Node::Open("numFmt", it), _) if it.attribute("formatCode").is_some_and(|code| lacks_year(&code)) => {
                formats.extend(it.number_attribute("numFmtId"));
            }
            (Node::Open("strike", it), "fonts") if is_strike_enabled(&it) => struck_fonts.extend([count]),
            (Node::Open("xf", it), "cellXfs") => {
                let is_among = |ids: &HashSet<u32>, name| it.number_attribute(name).is_some_and(|id| ids.contains(&id));
                styles.struck.extend(is_among(&struck_fonts, "fontId").then_some(count));
                styles.yearless.extend(is_among(&formats, "numFmtId").then_some(count));
            }
            (Node::Close("font" | "xf"), _) => count = count.saturating_add(1),
            _ => {}
        })?;
        count = 0;
        xml::read_member(archive, "xl/sharedStrings.xml", |node| match node {
            Node::Open("strike", it) if is_strike_enabled(&it) => styles.struck_strings.extend([count]),
            Node::Close("si") => count = count.saturating_add(1),
            _ => {}
        })?;
        Ok(styles)
    }
}

fn lacks_year(format: &str) -> bool {
    // Brackets name a colour or a language, and quotes hold plain text.
    let code: String = format.split(['[', ']', '"']).step_by(2).collect::<String>().to_ascii_lowercase();
    code.contains('d') && code.contains('m') && !code.contains('y')
}

/// Converts a cell reference such as `C2` to a zero-based column and a line number.
fn parse_cell_reference(reference: &str) -> Option<(usize, u32)> {
    let (letters, digits) = reference.split_at(reference.find(|c: char| !c.is_ascii_uppercase())?);
    let column = letters.bytes().take(3).fold(0, |column, letter| column * 26 + usize::from(letter - b'A') + 1);
    Some((column.checked_sub(1)?, digits.split(':').next()?.parse().ok()?))
}

impl SheetAnnotations {
    /// Returns the marks of a line, or `None` if too many rows have marks.
    fn row_mut(&mut self, line: u32) -> Option<&mut RowAnnotations> {
        let has_room = self.rows.len() < self.rows_max;
        self.are_too_many |= !has_room;
        has_room.then(|| self.rows.entry(line).or_default())
    }

    fn strike_row(&mut self, line: u32) {
        if let Some(marks) = self.row_mut(line) {
            marks.is_struck = true;
        }
    }

    fn add_styles(
        &mut self,
        archive: &mut ZipArchive<impl Read + Seek>,
        member: &str,
        styles: &Styles,
    ) -> Result<(), Fault> {
        let (mut line, mut next_column, mut style, mut is_shared, mut is_value) = (0_u32, 0_usize, 0, false, false);
        xml::read_member(archive, member, |node| match node {
            Node::Open("row", row) => {
                (line, next_column) = (row.number_attribute("r").unwrap_or(line.saturating_add(1)), 0)
            }
            Node::Open("c", cell) => {
                let position = cell.attribute("r").and_then(|it| parse_cell_reference(&it));
                next_column = position.map_or(next_column, |(at, _)| at) + 1;
                style = cell.number_attribute("s").unwrap_or(0);
                is_shared = cell.attribute("t").as_deref() == Some("s");
            }
            Node::Open("strike", it) if is_strike_enabled(&it) => self.strike_row(line),
            Node::Open("v" | "t", _) => is_value = true,
            Node::Text(value) if is_value => {
                let has_struck_run = is_shared && value.parse().is_ok_and(|at| styles.struck_strings.contains(&at));
                if styles.struck.contains(&style) || has_struck_run {
                    self.strike_row(line);
                }
                if styles.yearless.contains(&style)
                    && let Some(marks) = self.row_mut(line)
                {
                    marks.add_yearless_column(next_column.saturating_sub(1));
                }
            }
            Node::Close(_) => is_value = false,
            _ => {}
        })
    }

    fn add_notes(&mut self, archive: &mut ZipArchive<impl Read + Seek>, member: &str) -> Result<(), Fault> {
        let mut position = None;
        let mut note = String::new();
        let mut is_text = false;
        xml::read_member(archive, member, |node| match node {
            Node::Open("comment", it) => position = it.attribute("ref").and_then(|it| parse_cell_reference(&it)),
            Node::Open(name, _) => is_text = name == "t",
            Node::Text(text) if is_text => note.push_str(text),
            Node::Close("comment") => {
                if let Some(marks) = position.and_then(|(_, line)| self.row_mut(line)) {
                    marks.add_note(&note);
                }
                note.clear();
            }
            Node::Close(_) => is_text = false,
            Node::Text(_) => {}
        })
    }
}
