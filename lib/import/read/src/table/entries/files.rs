//! Rows that attach files, such as those of `images.csv` and `documents.csv`. The id of an image derives from its patient, kind,
//! instant and size, so what those two tables say must reach the item unchanged.

use super::fields::{CellValue, RowFields};
use super::{consent, times};
use crate::fault::{Fault, SourceProblem};
use crate::item::{Attachment, AttachmentLocation, AttachmentOwner, DirectoryRef, Item, Phase};
use crate::outline::ColumnMeaning;
use crate::outline::ColumnMeaning::{
    Bytes, ConsentId, Date, File, FileKind, FileName, Id, MediaType, Remarks, Sha256, Unit, VisitId,
};
use crate::table::source::cells;
use crate::table::source::rows::Row;
use crate::table::{FindFile, Table};
use crate::values::{self, NAME_CHARS_MAX, comparison_key};
use data_encoding::HEXLOWER_PERMISSIVE;
use std::collections::HashMap;

const REMARKS_CHARS_MAX: usize = 2000;
const KIND_BYTES_MAX: usize = 64;

/// Reads a row that names a file. `attached` maps each part that an earlier row named to that row's line.
pub(crate) fn read_file_row(fields: &mut RowFields, attached: &mut HashMap<u32, u32>) -> Result<(), SourceProblem> {
    let path = fields.take(File).ok_or_else(|| fields.missing(&[File], "file"))?;
    let is_document = fields.table.has_titles(&["path", "patient id", "unit", "kind", "sha256", "date"]);
    let owner = match (fields.take_patient_ref()?, fields.take(Unit)) {
        (Some(who), _) => AttachmentOwner::Patient(who),
        (None, Some(unit)) if is_document => AttachmentOwner::Unit(DirectoryRef::Id(fields.id_of(&unit)?)),
        (None, _) => return Err(fields.missing_patient_problem()),
    };
    let objection =
        if let AttachmentOwner::Patient(who) = &owner { consent::take_photo_consent(fields, who) } else { None };
    let sha256 = fields.take(Sha256).map(|field| parse_sha256(&field)).transpose()?;
    let date = times::take_optional_moment(fields);
    // A row with a digest comes from a program. A bad date refuses it, because fixing the date would change the image's id.
    if let Some(field) = fields.take(Date).filter(|_| sha256.is_some()) {
        return Err(field.problem(Fault::BadTime { field: "date" }));
    }
    // The media type is dropped, because the format is detected from the content.
    fields.take(MediaType);
    let mut attachment = Attachment {
        id: fields.take_id(Id)?,
        owner,
        location: AttachmentLocation::Part(0),
        kind: take_kind(fields),
        date,
        bytes: take_size(fields)?,
        sha256,
        is_document,
        visit: fields.take_id(VisitId)?,
        consent: fields.take_id(ConsentId)?,
        name: values::single_line(&take_verbatim(fields, FileName).join(" "), NAME_CHARS_MAX),
        remarks: take_remarks(fields),
    };
    let part =
        resolve_path(fields.find_file, raw_cell(fields.row, path.column)).map_err(|fault| path.problem(fault))?;
    if let Some(first) = attached.get(&part) {
        return Err(path.problem(Fault::Duplicate { first: u64::from(*first) }));
    }
    attached.insert(part, fields.row.line);
    attachment.location = AttachmentLocation::Part(part);
    fields.emit(Phase::Images, Ok(Item::Attachment(attachment)));
    objection.into_iter().for_each(|item| fields.emit(Phase::Records, Ok(item)));
    Ok(())
}

/// Claims the row's file before the row is validated, so that the file of a refused row is not imported as an unlisted file.
pub(crate) fn mark_row_file_listed(table: &Table, row: &Row, find_file: FindFile) {
    if let Some(path) = table.column_of(File).map(|at| raw_cell(row, at)).filter(|path| !path.is_empty()) {
        let _ = resolve_path(find_file, path);
    }
}

/// Resolves a path to a part. iClinic's paths omit the folder in which it keeps its files.
pub(crate) fn resolve_path(find_file: FindFile, path: &str) -> Result<u32, Fault> {
    let path = path.replace('\\', "/");
    match find_file(&path) {
        Err(Fault::NoFile) => find_file(&format!("attachment/{path}")).map_err(|_| Fault::NoFile),
        found => found,
    }
}

fn raw_cell(row: &Row, column: usize) -> &str {
    row.cells.get(column).map_or("", |cell| cells::unescape_formula(cell.trim()))
}

/// Takes the cells with this meaning exactly as typed, even a "-".
fn take_verbatim<'a>(fields: &mut RowFields<'a>, meaning: ColumnMeaning) -> Vec<&'a str> {
    fields.take_all(meaning);
    let columns =
        fields.table.ranked_columns.iter().filter(|at| fields.table.headings[**at].meaning() == Some(meaning));
    columns.map(|at| raw_cell(fields.row, *at)).filter(|cell| !cell.is_empty()).collect()
}

/// An attachment has no document, so its remarks keep the values of unknown columns.
fn take_remarks(fields: &mut RowFields) -> String {
    let own: Vec<String> = take_verbatim(fields, Remarks).into_iter().map(str::to_owned).collect();
    let all: Vec<String> = own.into_iter().chain(fields.take_rest(|_| true).labelled_lines()).collect();
    values::single_line(&all.join("; "), REMARKS_CHARS_MAX)
}

fn parse_sha256(field: &CellValue) -> Result<[u8; 32], SourceProblem> {
    let bytes = HEXLOWER_PERMISSIVE.decode(field.text.as_bytes()).ok();
    bytes.and_then(|bytes| bytes.try_into().ok()).ok_or(field.problem(Fault::OtherFile))
}

/// A size such as "1,2 MB" cannot be checked, and is only kept.
fn take_size(fields: &mut RowFields) -> Result<Option<u64>, SourceProblem> {
    let Some(field) = fields.take(Bytes) else { return Ok(None) };
    if field.text.contains(char::is_alphabetic) {
        fields.put_back(field);
        return Ok(None);
    }
    let digits = cells::canonical_value(&field.text, fields.date_order()).replace(['.', ',', ' ', '\u{a0}'], "");
    digits.parse().map(Some).map_err(|_| field.problem(Fault::OtherFile))
}

fn take_kind(fields: &mut RowFields) -> String {
    let Some(field) = fields.take(FileKind) else { return String::new() };
    let is_plain = field.text.len() <= KIND_BYTES_MAX && field.text.bytes().all(|byte| byte.is_ascii_alphanumeric());
    if is_plain && fields.table.headings[field.column].key == "kind" {
        return field.text;
    }
    let words = comparison_key(&field.text);
    match words.as_str() {
        "antes" | "pre" => "before".to_owned(),
        "depois" | "pos" => "after".to_owned(),
        "exame" => "exam".to_owned(),
        "foto" => "photo".to_owned(),
        "termo" => "term".to_owned(),
        _ => words.chars().filter(char::is_ascii_alphanumeric).take(KIND_BYTES_MAX).collect(),
    }
}
