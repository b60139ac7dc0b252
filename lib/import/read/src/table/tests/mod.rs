//! Helpers that read a table into entries.
#![allow(clippy::unwrap_used)]

mod columns;
mod doubts;
mod forms;
mod items;
mod syntax;
mod workbooks;

use super::*;
use crate::fault::SourceProblem;
use crate::item::*;
use crate::outline::{ReadStatus, TableLayout};
use std::io::{Cursor, Read, Write};

const CPF: &str = "46258753906";

/// The layout and the entries of a table.
struct TableResult {
    layout: Option<TableLayout>,
    entries: Result<Vec<ExportEntry>, ReadStatus>,
}

/// Pretends that only paths ending in a digit and `.jpg` exist. The digit is the part's index.
fn find_file(path: &str) -> Result<u32, Fault> {
    let digit = path.strip_suffix(".jpg").and_then(|stem| stem.chars().next_back()?.to_digit(10));
    digit.filter(|_| !path.contains('\\')).ok_or(Fault::NoFile)
}

fn read_rows(name: &str, rows: &mut dyn RowSource, corrections: &Corrections) -> TableResult {
    let TableSurvey { layout, table, .. } = survey_table(name, rows, corrections).unwrap();
    let entries = table.map(|table| {
        let mut entries = Vec::new();
        let mut sink = |_, entry| {
            entries.push(entry);
            ControlFlow::Continue(())
        };
        table.read(0, rows, &find_file, &mut sink).unwrap();
        entries
    });
    TableResult { layout, entries }
}

fn with_csv<T>(text: &[u8], work: impl FnOnce(&mut dyn RowSource) -> T) -> T {
    work(&mut CsvRows { open: &|| Ok(crate::encoding::Utf8Reader::new(Box::new(text) as Box<dyn Read>)) })
}

fn read_corrected(name: &str, text: &str, corrections: &Corrections) -> TableResult {
    with_csv(text.as_bytes(), |rows| read_rows(name, rows, corrections))
}

fn read_table(text: &str) -> TableResult {
    read_corrected("dados.csv", text, &Corrections::default())
}

impl TableResult {
    fn items(self) -> Vec<Item> {
        self.entries.unwrap().into_iter().map(|entry| entry.item.unwrap()).collect()
    }

    /// Returns each entry's line and a short description.
    fn summary(self) -> Vec<String> {
        let describe = |entry: ExportEntry| {
            let description = match entry.item {
                Err(problem) => format!("{:?}", problem.fault),
                Ok(Item::Patient(patient)) => patient.name,
                Ok(Item::Record(record)) => record.kind,
                Ok(Item::Consent(consent)) => format!("{:?}", consent.answer),
                Ok(Item::Booking(booking)) => {
                    let who = booking.patient.map_or(format!("block {}", booking.service), |who| who.name);
                    let [start, end] = [booking.start, booking.end].map(crate::document::moment_text);
                    format!("{who}, {start} to {end}, {:?}", booking.status)
                }
                Ok(Item::Attachment(_)) => "Attachment".to_owned(),
                Ok(other) => format!("{other:?}"),
            };
            format!("{} {description}", entry.position.line)
        };
        self.entries.unwrap().into_iter().map(describe).collect()
    }
}

fn text_of(document: &[u8]) -> &str {
    std::str::from_utf8(document).unwrap()
}

fn unread_result(fault: Fault, column: Option<u16>, line: u32) -> Result<Vec<ExportEntry>, ReadStatus> {
    Err(ReadStatus::Unread(SourceProblem { fault, column }, line))
}

/// A workbook whose sheets are given by their attributes and their rows in XML. Style 1 is a date, 2 a time, and 3 is struck.
fn build_xlsx(properties: &str, sheets: &[(&str, String)]) -> Vec<u8> {
    const RELATION: &str = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
    let mut archive = zip::ZipWriter::new(Cursor::new(Vec::new()));
    let mut add = |name: &str, xml: String| {
        archive.start_file(name, zip::write::SimpleFileOptions::default()).unwrap();
        archive.write_all(xml.as_bytes()).unwrap();
    };
    let (mut list, mut relations) = (String::new(), String::new());
    for (at, (attributes, rows)) in sheets.iter().enumerate() {
        list += &format!(r#"<sheet {attributes} sheetId="{at}" r:id="s{at}"/>"#);
        relations += &format!(r#"<Relationship Id="s{at}" Type="{RELATION}/worksheet" Target="worksheets/{at}.xml"/>"#);
        add(&format!("xl/worksheets/{at}.xml"), format!("<worksheet><sheetData>{rows}</sheetData></worksheet>"));
    }
    let root = format!(r#"<Relationship Id="w" Type="{RELATION}/officeDocument" Target="xl/workbook.xml"/>"#);
    add("_rels/.rels", format!("<Relationships>{root}</Relationships>"));
    add("xl/_rels/workbook.xml.rels", format!("<Relationships>{relations}</Relationships>"));
    add(
        "xl/workbook.xml",
        format!(r#"<workbook xmlns:r="{RELATION}"><workbookPr {properties}/><sheets>{list}</sheets></workbook>"#),
    );
    let formats = r#"<xf numFmtId="0"/><xf numFmtId="14"/><xf numFmtId="20"/><xf fontId="1"/>"#;
    add(
        "xl/styles.xml",
        format!("<styleSheet><fonts><font/><font><strike/></font></fonts><cellXfs>{formats}</cellXfs></styleSheet>"),
    );
    archive.finish().unwrap().into_inner()
}

/// A cell that begins with `<` is XML already.
fn sheet_row<S: AsRef<str>>(cells: &[S]) -> String {
    let cell = |text: &S| match text.as_ref() {
        xml if xml.starts_with('<') => xml.to_owned(),
        text => format!(r#"<c t="inlineStr"><is><t>{text}</t></is></c>"#),
    };
    format!("<row>{}</row>", cells.iter().map(cell).collect::<String>())
}

fn number_cell(style: u8, number: impl std::fmt::Display) -> String {
    format!(r#"<c s="{style}"><v>{number}</v></c>"#)
}

fn read_sheet(bytes: &[u8], sheet: usize) -> TableResult {
    let mut workbook = Workbook::open(Cursor::new(bytes), 1 << 20, 1 << 20).unwrap();
    let name = format!("clinica.xlsx#{}", workbook.sheet_names()[sheet]);
    read_rows(&name, &mut *workbook.rows(sheet), &Corrections::default())
}
