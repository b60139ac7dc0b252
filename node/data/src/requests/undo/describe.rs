//! Gives a caller the facts needed for a plan: the authors whom a name means, and the units whose time zones apply.

use super::Scope;
use crate::requests::{Error, Requests};
use plantao_domain::rows::{self, UnitRow, prefix};
use plantao_domain::{Actor, ActorId, ClusterTime, PatientId, UnitId};
use plantao_node_store::storage::scan::scan;

/// More units than any cluster has.
const UNITS_MAX: usize = 1_000;

/// The facts that the rows give about a scope.
pub struct Description {
    /// Everybody whom the name can mean.
    pub authors: Vec<ActorId>,
    /// The scope's unit; or else the unit of its object, the units of its author, the caller's unit, or all units, in that order.
    pub units: Vec<UnitId>,
    /// The registrations of the scope's patient, the main one first; empty without a merge.
    pub merged: Vec<PatientId>,
}

impl Requests {
    /// Describes `scope`, and looks for the author `changed_by` unless that is empty. `network` is the cluster's short name.
    ///
    /// # Errors
    /// As [`Self::check_restore`].
    pub async fn describe_restore(
        &self,
        actor: &Actor,
        scope: Scope,
        network: String,
        changed_by: String,
    ) -> Result<Description, Error> {
        self.check_restore(actor, &scope, ClusterTime::MIN).await?;
        let (requests, own) = (self.clone(), actor.unit);
        let described =
            plantao_node_base::work::blocking(move || requests.describe(own, &scope, &network, &changed_by));
        described.await.map_err(|_| Error::Damaged)?
    }

    fn describe(&self, own: Option<UnitId>, scope: &Scope, network: &str, name: &str) -> Result<Description, Error> {
        let view = &**self.state();
        let authors = if name.is_empty() { Default::default() } else { self.find_authors(network, name)? };
        let named = match *scope {
            Scope { unit: Some(unit), .. } => Some(unit),
            Scope { appointment: Some(id), .. } => rows::appointment(view, id)?.map(|row| row.slot.unit),
            Scope { record: Some(id), .. } => rows::record(view, id)?.map(|row| row.unit),
            Scope { patient: Some(id), .. } => rows::patient(view, id)?.map(|row| row.unit),
            _ => None,
        };
        let of_authors = authors.values().flatten().copied().collect();
        let choices: [Vec<UnitId>; 3] = [Vec::from_iter(named), of_authors, Vec::from_iter(own)];
        let units = match choices.into_iter().find(|units| !units.is_empty()) {
            Some(units) => units,
            None => scan::<UnitRow>(view, prefix::UNIT)
                .take(UNITS_MAX)
                .map(|row| row.map(|(id, _)| UnitId::from_bytes(id)))
                .collect::<Result<_, _>>()?,
        };
        let merged = scope.patient.map(|id| rows::same_person(view, id)).transpose()?;
        let merged = merged.filter(|group| group.len() > 1).unwrap_or_default();
        Ok(Description { authors: authors.into_keys().collect(), units, merged })
    }
}
