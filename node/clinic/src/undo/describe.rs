//! Gives a caller the facts needed for a plan: the authors whom a name means, and the units whose time zones apply.

use super::{Undo, UndoScope};
use crate::pipeline::{Error, Result};
use crate::scan::scan_rows;
use plantao_node_rules::rows::{UnitRow, prefix};
use plantao_node_rules::{Actor, ActorId, ClusterTime, PatientId, UnitId, rows};

/// More units than any cluster has.
const UNITS_MAX: usize = 1_000;

/// The facts that the rows give about a scope.
pub struct ScopeDescription {
    /// Every actor that the author's name may refer to.
    pub authors: Vec<ActorId>,
    /// The scope's unit; or else the unit of its object, the units of its author, the caller's unit, or all units, in that order.
    pub units: Vec<UnitId>,
    /// The registrations of the scope's patient, the main one first; empty without a merge.
    pub merged: Vec<PatientId>,
}

impl Undo<'_> {
    /// Describes `scope`, and looks for the author `changed_by` unless that is empty. `cluster` is the cluster's short name.
    ///
    /// # Errors
    /// As [`Self::check_restore`].
    pub(crate) async fn describe_restore(
        &self,
        actor: &Actor,
        scope: UndoScope,
        cluster: String,
        changed_by: String,
    ) -> Result<ScopeDescription> {
        self.check_restore(actor, &scope, ClusterTime::MIN).await?;

        let own = actor.unit;
        let described =
            self.blocking(move |requests| Undo::new(requests).describe_scope(own, &scope, &cluster, &changed_by));
        described.await.map_err(|_| Error::Damaged)?
    }

    fn describe_scope(
        &self,
        own: Option<UnitId>,
        scope: &UndoScope,
        cluster: &str,
        name: &str,
    ) -> Result<ScopeDescription> {
        let view = &**self.state();
        let authors = if name.is_empty() { Default::default() } else { self.find_authors(cluster, name)? };
        let named = match *scope {
            UndoScope { unit: Some(unit), .. } => Some(unit),
            UndoScope { appointment: Some(id), .. } => rows::appointment(view, id)?.map(|row| row.slot.unit),
            UndoScope { record: Some(id), .. } => rows::record(view, id)?.map(|row| row.unit),
            UndoScope { patient: Some(id), .. } => rows::patient(view, id)?.map(|row| row.unit),
            _ => None,
        };
        let of_authors = authors.values().flatten().copied().collect();
        let choices: [Vec<UnitId>; 3] = [Vec::from_iter(named), of_authors, Vec::from_iter(own)];
        let units = match choices.into_iter().find(|units| !units.is_empty()) {
            Some(units) => units,
            None => scan_rows::<UnitRow>(view, prefix::UNIT)
                .take(UNITS_MAX)
                .map(|row| row.map(|(id, _)| UnitId::from_bytes(id)))
                .collect::<Result<_, _>>()?,
        };
        let merged = scope.patient.map(|id| rows::merged_registrations(view, id)).transpose()?;
        let merged = merged.filter(|group| group.len() > 1).unwrap_or_default();
        Ok(ScopeDescription { authors: authors.into_keys().collect(), units, merged })
    }
}
