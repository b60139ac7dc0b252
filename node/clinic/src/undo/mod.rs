//! Undo: restores bookings, records and patients to their state at an earlier time (`docs/decisions/storage.md`).
//!
//! ```text
//! Scope ─► trail: what changed since ─► compare: each with how it was ─► cycles: in which order ──► Plan
//!                                                   plan: one object                                 │
//!                                    again, until nothing is left to do ◄── apply: new versions ◄────┘
//! ```
//! Each write names the version that was seen. So nothing is restored twice, and a restore that was interrupted goes on with a
//! new plan.

mod apply;
pub(super) mod authors;
mod bookings;
mod changed_objects;
mod compare;
mod convert;
mod cycles;
mod describe;
mod history;
mod plan;
mod scope;
mod service;

pub use apply::{RestoredObjects, UndoRequest};
pub use describe::ScopeDescription;
pub use history::{BookingHistory, BookingVersion};
pub use plan::{BookingState, DeniedObjects, PlanItem, UndoObstacle, UndoPlan, UndoStep, UndoSubject};
pub use scope::UndoScope;

use crate::patients::PatientRegistry;
use crate::pipeline::error::default_if_erased;
use crate::pipeline::{Error, Result, handle};
use futures_util::{StreamExt, TryStreamExt, stream};
use plantao_node_rules::clinic::audit::{Action, Module, Object};
use plantao_node_rules::engine::access;
use plantao_node_rules::engine::access::RightScope as Reach;
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::{Actor, ClusterTime, PatientId, Rejection, rows};
use std::collections::{BTreeMap, BTreeSet};

/// Names that are read concurrently. Each read waits for its audit entry to be synced, and concurrent entries share one sync.
const NAMES_AHEAD: usize = 256;

/// Names of patients, by version; 0 is the current one.
pub type PatientNames = BTreeMap<(PatientId, u32), String>;

handle! {
    /// Plans and applies the undoing of changes.
    pub(crate) struct Undo;
}

impl Undo<'_> {
    /// Plans the restore of a scope to an earlier time. Writes nothing, and returns no content. Objects that changed after
    /// `until` are left as they are.
    ///
    /// # Errors
    /// The time is in the future, an object that the scope names does not exist, the scope has too many changes, or the caller
    /// may restore nothing at all.
    pub(crate) async fn plan_restore(
        &self,
        actor: &Actor,
        scope: &UndoScope,
        at: ClusterTime,
        until: Option<ClusterTime>,
    ) -> Result<UndoPlan> {
        let mut scope = *scope;
        self.check_restore(actor, &scope, at).await?;
        if scope.appointment.is_none() && scope.record.is_none() && scope.patient.is_none() {
            // A caller who names no unit gets their own.
            scope.unit = scope.unit.or(actor.unit);
        }

        let actor = *actor;
        let compared = self.blocking(move |requests| Undo::new(requests).build_plan(&actor, &scope, at, until)).await;
        compared.map_err(|_| Error::Damaged)?
    }

    /// Refuses a restore that cannot be planned, before any changes are read.
    ///
    /// # Errors
    /// As [`Self::plan_restore`].
    pub(crate) async fn check_restore(&self, actor: &Actor, scope: &UndoScope, at: ClusterTime) -> Result {
        let rights =
            [(Module::Agenda, Action::Restore), (Module::Patients, Action::Amend), (Module::Records, Action::Amend)];
        if rights.iter().all(|(module, action)| access::scope(actor.role, *module, *action) == Reach::Nowhere) {
            return self.deny(actor, Object::Many, None).await;
        }
        self.require_root_key()?;
        let now = self.consensus().cluster_time();
        if at > now {
            return Err(Error::TimeInFuture { now });
        }
        let view = &**self.state();
        // A plan skips the bookings of withdrawn patients, and an empty plan would mean that this booking is already restored.
        if let Some(id) = scope.appointment
            && let Some(row) = rows::appointment(view, id)?
            && rows::is_withdrawn(view, row.patient)?
        {
            return Err(self.rejected(Rejection::PatientWithdrawn));
        }
        match *scope {
            UndoScope { appointment: Some(id), .. } if rows::appointment(view, id)?.is_none() => {
                Err(Error::NotFound(ObjectKind::Appointment))
            }
            UndoScope { record: Some(id), .. } if rows::record(view, id)?.is_none() => {
                Err(Error::NotFound(ObjectKind::Record))
            }
            UndoScope { patient: Some(id), .. } if rows::patient(view, id)?.is_none() => {
                Err(Error::NotFound(ObjectKind::Patient))
            }
            _ => scope.patient.map_or(Ok(()), |patient| self.check_not_erased(patient)),
        }
    }

    /// Returns the names of a plan's patients, and also the earlier name of each patient whose demographics are restored. Each
    /// read is audited.
    ///
    /// # Errors
    /// As `PatientRegistry::read_patient`.
    pub(crate) async fn read_patient_names(&self, actor: &Actor, plan: &UndoPlan) -> Result<PatientNames> {
        let now = plan.items.iter().map(|item| (item.patient, 0));
        let then = plan.items.iter().filter(|item| item.subject == UndoSubject::Patient);
        let then = then.filter_map(|item| Some((item.patient, item.to?)));
        let wanted: BTreeSet<(PatientId, u32)> = now.chain(then).collect();
        let read = |(id, version)| async move {
            let name =
                PatientRegistry::new(self).read_patient(actor, id, version).await.map(|patient| patient.content.name);
            Ok(((id, version), default_if_erased(name)?))
        };
        stream::iter(wanted).map(read).buffer_unordered(NAMES_AHEAD).try_collect().await
    }
}
