//! Finds items that only one of the cluster's two timelines has withdrawn, erased or undone. The import lists them and changes
//! nothing, because a person may have decided otherwise since.

use crate::ImportRun;
use crate::client::{ImportClient, item_query, parse_id};
use crate::extract::lines::ExtractedStateLine;
use crate::ledger::{ItemError, ItemResult};
use crate::report::RefusedRow;
use plantao_client::error::Error;
use plantao_import_read::{ExportPosition, Fault};
use plantao_net::id::Id;
use plantao_proto::public::v1::{self, ItemFinding, ItemKind};
use std::collections::HashMap;

/// The items that the other timeline has withdrawn, erased or undone.
#[derive(Default)]
pub(super) struct RemovedItems {
    items: Vec<(ExportPosition, v1::ItemQuery)>,
    imports: HashMap<Id, ExportPosition>,
}

impl RemovedItems {
    pub(crate) fn add_line(&mut self, position: ExportPosition, line: &ExtractedStateLine) {
        let (kind, id) = match line {
            ExtractedStateLine::Undone { id } => return self.imports.extend(id.parse().ok().map(|id| (id, position))),
            ExtractedStateLine::Erased { label } => (ItemKind::Patient, label),
            ExtractedStateLine::Withdrawn { kind, id } if kind == "record" => (ItemKind::Record, id),
            ExtractedStateLine::Withdrawn { id, .. } => (ItemKind::Document, id),
            _ => return,
        };
        if let Ok(id) = id.parse::<Id>() {
            self.items.push((position, item_query(kind, id.to_wire())));
        }
    }
}

impl ImportClient {
    /// Reports an exported record or file that is withdrawn here. It may have been withdrawn here later, or restored there.
    pub(crate) fn check_not_withdrawn_here(&self, finding: &ItemFinding) -> ItemResult<()> {
        if self.is_own_extract && finding.is_withdrawn && finding.version != 0 {
            return Err(ItemError::conflict(Fault::WithdrawnHere, &finding.id));
        }
        Ok(())
    }
}

impl ImportRun<'_> {
    pub(super) async fn report_removed(&mut self, removed: RemovedItems) -> Result<(), Error> {
        let RemovedItems { items, mut imports } = removed;
        let client = self.client;
        let mut page = v1::Page::default();
        while !imports.is_empty() {
            let request = v1::ListImportsRequest { read: Some(client.read), page: Some(page.clone()) };
            let response = client.cluster.list_imports(request).await?;
            for import in response.imports {
                if let Some(position) = imports.remove(&parse_id(&import.id)?).filter(|_| import.undone_ms == 0) {
                    self.report_removed_item(position, Fault::UndoneElsewhere, &import.id);
                }
            }
            if response.next_page_token.is_empty() {
                break;
            }
            page.token = response.next_page_token;
        }
        let findings = client.compare_items(items.iter().map(|(_, query)| query.clone()).collect()).await?;
        for ((position, query), here) in items.into_iter().zip(findings) {
            // A different id means the successor of an item that an import has retracted here too.
            let is_shown = here.exists && here.id == query.id && !here.is_withdrawn && !here.is_erased;
            let fault = match query.kind() {
                _ if here.is_denied => Fault::Denied,
                _ if !is_shown => continue,
                ItemKind::Patient => Fault::ErasedElsewhere,
                _ => Fault::WithdrawnElsewhere,
            };
            self.report_removed_item(position, fault, &query.id);
        }
        Ok(())
    }

    fn report_removed_item(&mut self, position: ExportPosition, fault: Fault, id: &[u8]) {
        self.ledger.report.refused_rows.push(RefusedRow { position, column: None, code: Some(fault.number()) });
        self.ledger.add_issue(position, ItemError::conflict(fault, id));
    }
}
