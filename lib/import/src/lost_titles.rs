//! Finds the columns for which a stored item has a value, and which the table of an update lacks.

use crate::client::ImportClient;
use crate::ledger::ItemError;
use plantao_fhir::readable::column_key;
use plantao_import_read::{Column, Export, ExportPosition};
use plantao_import_words::columns::extra_columns;
use plantao_import_words::titles::display_label;
use serde_json::Value;

/// Returns the columns of a row's table, if this import must check for lost columns.
pub(crate) fn columns_to_check_for_loss<'a>(
    client: &ImportClient,
    export: &'a Export,
    position: ExportPosition,
) -> Option<&'a [Column]> {
    let table = export.outlines().get(position.part as usize)?.table.as_ref()?;
    (client.options.is_update && !client.options.trusts_export).then_some(&table.columns)
}

/// Returns the titles that the stored document has, and that both the table and the new document lack.
pub(crate) fn lost_titles(columns: &[Column], documents: [&[u8]; 2]) -> Vec<String> {
    let [ours, stored] = documents.map(parse_document);
    let present = columns
        .iter()
        .map(|it| display_label(&it.title))
        .chain(extra_columns(&ours).map(|(title, _)| title.to_owned()));
    let present = Vec::from_iter(present.map(|title| column_key(&title)));
    extra_columns(&stored)
        .map(|(title, _)| title.to_owned())
        .filter(|title| !present.contains(&column_key(title)))
        .collect()
}

pub(crate) fn parse_document(document: &[u8]) -> Value {
    serde_json::from_slice(document).unwrap_or_default()
}

pub(crate) fn refuse_if_columns_lost(titles: &[String]) -> Result<(), ItemError> {
    if titles.is_empty() { Ok(()) } else { Err(ItemError::LostColumns(titles.join(", "))) }
}

pub(crate) fn check_patient_columns(
    client: &ImportClient,
    export: &Export,
    position: ExportPosition,
    ours: &[u8],
    stored: &[u8],
) -> Result<(), ItemError> {
    columns_to_check_for_loss(client, export, position)
        .map_or(Ok(()), |columns| refuse_if_columns_lost(&lost_titles(columns, [ours, stored])))
}
