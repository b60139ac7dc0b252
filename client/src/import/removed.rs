//! What another history of the network has withdrawn or erased, and this one still shows. The import only lists it, because a
//! person here may have decided otherwise since.

use super::carried::Carried;
use super::intake::{Fault, Place};
use super::ledger::Trouble;
use super::network::shown;
use super::run::Run;
use crate::error::Error;
use crate::id::Id;
use plantao_proto::public::v1::{self, ItemKind};
use std::collections::HashSet;

#[derive(Default)]
pub(super) struct Removed {
    /// Several lines can name one item.
    seen: HashSet<Id>,
    queries: Vec<(Place, v1::ItemQuery)>,
}

impl Removed {
    pub(super) fn add(&mut self, place: Place, line: &Carried) {
        let (kind, id) = match line {
            Carried::Erased { label } => (ItemKind::Patient, label),
            Carried::Withdrawn { kind, id } | Carried::Gone { kind, id, .. } => match kind.as_str() {
                "record" => (ItemKind::Record, id),
                "document" => (ItemKind::Document, id),
                _ => return,
            },
            _ => return,
        };
        if let Some(id) = id.parse().ok().filter(|id| self.seen.insert(*id)) {
            self.queries.push((place, v1::ItemQuery { kind: kind.into(), id: id.to_wire(), ..Default::default() }));
        }
    }
}

impl Run<'_> {
    pub(super) async fn list_removed(&mut self, removed: Removed) -> Result<(), Error> {
        let (places, queries): (Vec<Place>, Vec<v1::ItemQuery>) = removed.queries.into_iter().unzip();
        let findings = self.network.compare(queries.clone()).await?;
        for ((place, query), here) in places.into_iter().zip(queries).zip(findings) {
            // Under another id is the successor of an item that an import has taken back here too.
            let is_shown = here.exists && here.id == query.id && !here.is_withdrawn && !here.is_erased;
            let fault = match query.kind() {
                _ if here.is_denied => Fault::Denied,
                _ if !is_shown => continue,
                ItemKind::Patient => Fault::ErasedElsewhere,
                _ => Fault::WithdrawnElsewhere,
            };
            self.ledger.remark(place, Trouble::About(fault, shown(&query.id)));
        }
        Ok(())
    }
}
