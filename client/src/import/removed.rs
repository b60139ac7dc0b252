//! Finds items that only one of the cluster's two timelines has withdrawn, erased or undone. The import lists them and changes
//! nothing, because a person may have decided otherwise since.

use super::carried::Carried;
use super::intake::{Fault, Place};
use super::ledger::Trouble;
use super::network::{Network, id_from, shown};
use super::report::RefusedRow;
use super::run::Run;
use crate::error::Error;
use crate::id::Id;
use plantao_proto::public::v1::{self, ItemKind};
use std::collections::HashMap;

/// The items that the other timeline has withdrawn, erased or undone.
#[derive(Default)]
pub(super) struct Removed {
    items: Vec<(Place, v1::ItemQuery)>,
    imports: HashMap<Id, Place>,
}

impl Removed {
    pub(super) fn add(&mut self, place: Place, line: &Carried) {
        let (kind, id) = match line {
            Carried::Undone { id } => return self.imports.extend(id.parse().ok().map(|id| (id, place))),
            Carried::Erased { label } => (ItemKind::Patient, label),
            Carried::Withdrawn { kind, id } if kind == "record" => (ItemKind::Record, id),
            Carried::Withdrawn { id, .. } => (ItemKind::Document, id),
            _ => return,
        };
        if let Ok(id) = id.parse::<Id>() {
            self.items.push((place, v1::ItemQuery { kind: kind.into(), id: id.to_wire(), ..Default::default() }));
        }
    }
}

impl Network {
    /// Reports an exported record or file that is withdrawn here. It may have been withdrawn here later, or restored there.
    pub(super) fn check_not_withdrawn_here(&self, finding: &v1::ItemFinding) -> Result<(), Trouble> {
        if self.is_own_extract && finding.is_withdrawn && finding.version != 0 {
            return Err(Trouble::About(Fault::WithdrawnHere, shown(&finding.id)));
        }
        Ok(())
    }
}

impl Run<'_> {
    pub(super) async fn list_removed(&mut self, Removed { items, mut imports }: Removed) -> Result<(), Error> {
        let (network, mut page) = (self.network, v1::Page::default());
        while !imports.is_empty() {
            let request = v1::ListImportsRequest { read: Some(network.read), page: Some(page.clone()) };
            let here = network.cluster.list_imports(request).await?;
            for import in here.imports {
                if let Some(place) = imports.remove(&id_from(&import.id)?).filter(|_| import.undone_ms == 0) {
                    self.list(place, Fault::UndoneElsewhere, &import.id);
                }
            }
            if here.next_page_token.is_empty() {
                break;
            }
            page.token = here.next_page_token;
        }
        let findings = network.compare(items.iter().map(|(_, query)| query.clone()).collect()).await?;
        for ((place, query), here) in items.into_iter().zip(findings) {
            // A different id means the successor of an item that an import has retracted here too.
            let is_shown = here.exists && here.id == query.id && !here.is_withdrawn && !here.is_erased;
            let fault = match query.kind() {
                _ if here.is_denied => Fault::Denied,
                _ if !is_shown => continue,
                ItemKind::Patient => Fault::ErasedElsewhere,
                _ => Fault::WithdrawnElsewhere,
            };
            self.list(place, fault, &query.id);
        }
        Ok(())
    }

    fn list(&mut self, place: Place, fault: Fault, id: &[u8]) {
        self.ledger.report.refused_rows.push(RefusedRow { place, column: None, code: Some(fault.number()) });
        self.ledger.remark(place, Trouble::About(fault, shown(id)));
    }
}
