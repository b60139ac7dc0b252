//! Reads the marks of an XLSX sheet: notes on cells, struck-through text, and dates that are shown without a year. `calamine`
//! exposes none of them.

use super::xml::{self, Node};
use crate::fault::Fault;
use crate::table::source::rows::RowAnnotations;
use std::collections::{HashMap, HashSet};
use std::io::{Read, Seek};
use std::ops::ControlFlow::Continue;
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
}

/// The indices of the styles and strings that are struck through, and of the styles that show no year.
#[derive(Default)]
struct Styles {
    struck: HashSet<u32>,
    yearless: HashSet<u32>,
    struck_strings: HashSet<u32>,
}

/// Reads the marks of all sheets, by sheet name.
pub(super) fn read_annotations(
    archive: &mut ZipArchive<impl Read + Seek>,
) -> Result<HashMap<String, SheetAnnotations>, Fault> {
    let styles = Styles::read(archive)?;
    let members = read_relationships(archive, "xl/workbook.xml")?;
    let mut sheets = Vec::new();
    xml::visit_member(archive, "xl/workbook.xml", &mut |node| {
        if let Node::Open("sheet", sheet) = node {
            sheets.extend(sheet.attribute("name").zip(sheet.attribute("id")));
        }
        Continue(())
    })?;
    let mut all = HashMap::new();
    let mut rows_max = MARKED_ROWS_MAX;
    for (name, id) in sheets {
        let Some((_, member)) = members.get(&id) else { continue };
        let mut marks = SheetAnnotations::default();
        if !(styles.struck.is_empty() && styles.yearless.is_empty() && styles.struck_strings.is_empty()) {
            marks.add_style_annotations(archive, member, &styles, rows_max)?;
        }
        for (_, notes) in
            read_relationships(archive, member)?.into_values().filter(|(kind, _)| kind.ends_with("/comments"))
        {
            marks.add_notes(archive, &notes, rows_max)?;
        }
        rows_max = rows_max.saturating_sub(marks.rows.len());
        all.insert(name, marks);
    }
    Ok(all)
}

/// The members that `member` refers to, each with its type, by id.
fn read_relationships(
    archive: &mut ZipArchive<impl Read + Seek>,
    member: &str,
) -> Result<HashMap<String, (String, String)>, Fault> {
    let (folder, file) = member.rsplit_once('/').unwrap_or(("", member));
    let resolved = |target: String| match (target.strip_prefix('/'), target.strip_prefix("../")) {
        (Some(absolute), _) => absolute.to_owned(),
        (_, Some(beside)) => format!("{}/{beside}", folder.rsplit_once('/').unwrap_or_default().0),
        _ => format!("{folder}/{target}"),
    };
    let mut relationships = HashMap::new();
    xml::visit_member(archive, &format!("{folder}/_rels/{file}.rels"), &mut |node| {
        if let Node::Open("Relationship", it) = node {
            relationships
                .extend(it.attribute("Id").zip(it.attribute("Type").zip(it.attribute("Target").map(resolved))));
        }
        Continue(())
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
        xml::visit_member(archive, "xl/styles.xml", &mut |node| {
            match (node, list.as_str()) {
                (Node::Open(name @ ("fonts" | "cellXfs"), _), _) => (list, count) = (name.to_owned(), 0),
                (Node::Close("fonts" | "cellXfs"), _) => list.clear(),
                (Node::Open("numFmt", it), _) if it.attribute("formatCode").is_some_and(|code| lacks_year(&code)) => {
                    formats.extend(it.number_attribute("numFmtId"));
                }
                (Node::Open("strike", it), "fonts") if is_strike_enabled(&it) => struck_fonts.extend([count]),
                (Node::Open("xf", it), "cellXfs") => {
                    styles
                        .struck
                        .extend(it.number_attribute("fontId").filter(|id| struck_fonts.contains(id)).map(|_| count));
                    styles
                        .yearless
                        .extend(it.number_attribute("numFmtId").filter(|id| formats.contains(id)).map(|_| count));
                }
                (Node::Close("font" | "xf"), _) => count = count.saturating_add(1),
                _ => {}
            }
            Continue(())
        })?;
        count = 0;
        xml::visit_member(archive, "xl/sharedStrings.xml", &mut |node| {
            match node {
                Node::Open("strike", it) if is_strike_enabled(&it) => styles.struck_strings.extend([count]),
                Node::Close("si") => count = count.saturating_add(1),
                _ => {}
            }
            Continue(())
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
    fn update_row_annotations(&mut self, line: u32, rows_max: usize, change: impl FnOnce(&mut RowAnnotations)) {
        if self.rows.len() < rows_max {
            change(self.rows.entry(line).or_default());
        } else {
            self.are_too_many = true;
        }
    }

    fn add_style_annotations(
        &mut self,
        archive: &mut ZipArchive<impl Read + Seek>,
        member: &str,
        styles: &Styles,
        rows_max: usize,
    ) -> Result<(), Fault> {
        let (mut line, mut next_column, mut style, mut is_shared, mut is_value) = (0_u32, 0_usize, 0, false, false);
        xml::visit_member(archive, member, &mut |node| {
            match node {
                Node::Open("row", row) => {
                    (line, next_column) = (row.number_attribute("r").unwrap_or(line.saturating_add(1)), 0)
                }
                Node::Open("c", cell) => {
                    next_column =
                        cell.attribute("r").and_then(|it| parse_cell_reference(&it)).map_or(next_column, |(at, _)| at)
                            + 1;
                    (style, is_shared) =
                        (cell.number_attribute("s").unwrap_or(0), cell.attribute("t").as_deref() == Some("s"));
                }
                Node::Open("strike", it) if is_strike_enabled(&it) => {
                    self.update_row_annotations(line, rows_max, |marks| marks.is_struck = true)
                }
                Node::Open("v" | "t", _) => is_value = true,
                Node::Text(value) if is_value => {
                    let has_struck_run = is_shared && value.parse().is_ok_and(|at| styles.struck_strings.contains(&at));
                    if styles.struck.contains(&style) || has_struck_run {
                        self.update_row_annotations(line, rows_max, |marks| marks.is_struck = true);
                    }
                    if styles.yearless.contains(&style) {
                        self.update_row_annotations(line, rows_max, |marks| {
                            marks.add_yearless_column(next_column.saturating_sub(1))
                        });
                    }
                }
                Node::Close(_) => is_value = false,
                _ => {}
            }
            Continue(())
        })
    }

    fn add_notes(
        &mut self,
        archive: &mut ZipArchive<impl Read + Seek>,
        member: &str,
        rows_max: usize,
    ) -> Result<(), Fault> {
        let mut line = None;
        let mut note = String::new();
        let mut is_text = false;
        xml::visit_member(archive, member, &mut |node| {
            match node {
                Node::Open("comment", it) => {
                    line = it.attribute("ref").and_then(|it| parse_cell_reference(&it)).map(|(_, line)| line)
                }
                Node::Open(name, _) => is_text = name == "t",
                Node::Text(text) if is_text => note.push_str(text),
                Node::Close("comment") => {
                    let note = std::mem::take(&mut note);
                    line.into_iter()
                        .for_each(|line| self.update_row_annotations(line, rows_max, |marks| marks.add_note(&note)));
                }
                Node::Close(_) => is_text = false,
                Node::Text(_) => {}
            }
            Continue(())
        })
    }
}
