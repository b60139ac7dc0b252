//! Finds the columns for which a stored item has a value, and which the table of an update lacks.

use crate::client::ImportClient;
use crate::ledger::{ItemError, ItemResult};
use plantao_fhir::readable::column_key;
use plantao_import_read::{Column, Export, ExportPosition};
use plantao_import_words::columns::extra_columns;
use plantao_import_words::titles::display_label;
use serde_json::Value;

/// Returns the columns of a row's table, if this import must check for lost columns.
pub(crate) fn columns_to_check<'a>(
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
    let mut present = Vec::from_iter(columns.iter().map(|it| column_key(&display_label(&it.title))));
    present.extend(extra_columns(&ours).map(|(title, _)| column_key(title)));
    let lost = extra_columns(&stored).filter(|(title, _)| !present.contains(&column_key(title)));
    lost.map(|(title, _)| title.to_owned()).collect()
}

pub(crate) fn parse_document(document: &[u8]) -> Value {
    serde_json::from_slice(document).unwrap_or_default()
}

pub(crate) fn refuse_if_columns_lost(titles: &[String]) -> ItemResult<()> {
    if titles.is_empty() { Ok(()) } else { Err(ItemError::LostColumns(titles.join(", "))) }
}
