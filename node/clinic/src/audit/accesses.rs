//! Lists by name the people who read or changed one patient's data.

use super::Audit;
use super::dropped::{DroppedStretch, stretches_after};
use crate::outbox::OutboxRequests;
use crate::outbox::gaps::ResponseGap;
use crate::pipeline::content::former_names::former_name_at;
use crate::pipeline::profiles::{certificates_by_actor, short_name};
use crate::pipeline::{Error, Result};
use plantao_net::time::ZONE_DEFAULT;
use plantao_node_rules::clinic::audit::{Action, AuditEntry, Module, Object, visit_patient_audit};
use plantao_node_rules::{Actor, ActorId, ClusterTime, PatientId, UnitId, View, rows};
use plantao_node_store::chunks::bandwidth::zone::CalendarZone;
use std::collections::BTreeMap;
use std::ops::ControlFlow;

pub const PAGE_MAX: usize = 2_000;

#[derive(Clone, Copy)]
pub struct AccessQuery {
    pub patient: PatientId,
    pub since: ClusterTime,
    pub after_sequence: u64,
}

/// An access: one audit entry, or the last time on one day that one person saw the patient's name in an agenda.
pub struct AccessEvent {
    pub entry: AuditEntry,
    pub count: u32,
    pub first_at: ClusterTime,
}

pub struct AccessEventWithNames {
    pub event: AccessEvent,
    pub name: String,
    /// Empty unless the person had another name at that time.
    pub former_name: String,
    pub program: String,
    pub unit: String,
}

impl Audit<'_> {
    pub(crate) async fn list_accesses(&self, actor: &Actor, query: AccessQuery) -> Result<Vec<AccessEventWithNames>> {
        let actor = &self.actor_permitted_to(actor, Module::Audit, Action::Read)?;
        self.authorize_read(actor, Module::Audit, actor.unit, Object::Many, Some(query.patient)).await?;
        let actor = *actor;
        let listing = self.blocking(move |requests| Audit::new(requests).named_accesses(&actor, query));
        let accesses = listing.await.map_err(|_| Error::Damaged)??;
        if accesses.is_empty() {
            self.require_known_patient(query.patient)?;
        }
        Ok(accesses)
    }

    /// Returns the reasons why the list of [`Self::list_accesses`] may be incomplete.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub(crate) fn gaps_in_access_list(&self, actor: &Actor, query: AccessQuery) -> Result<Vec<ResponseGap>> {
        let actor = self.actor_permitted_to(actor, Module::Audit, Action::Read)?;
        let mut gaps = OutboxRequests::new(self).gaps_of_cluster(None)?;
        gaps.extend(stretches_after(self.view(), query.since)?.into_iter().map(DroppedStretch::gap));
        if let Some(unit) = self.unit_filter(&actor, &rows::merged_registrations(self.view(), query.patient)?)? {
            gaps.push(ResponseGap::OwnUnit { unit, name: self.unit_name(unit)? });
        }
        Ok(gaps)
    }

    /// Returns the only unit whose entries the caller gets, or `None` for all units. An entry carries the reader's unit, but a
    /// unit is responsible for its own patients wherever they are read.
    fn unit_filter(&self, actor: &Actor, registrations: &[PatientId]) -> Result<Option<UnitId>> {
        let mut only_in = actor.unit;
        for id in registrations {
            let home = rows::patient(&**self.state(), *id)?.map(|row| row.unit);
            only_in.take_if(|own| home == Some(*own));
        }
        Ok(only_in)
    }

    /// Returns one page of accesses, in the order of the audit trail.
    fn access_events(&self, actor: &Actor, query: AccessQuery) -> Result<Vec<AccessEvent>> {
        let view = &**self.state();
        let registrations = rows::merged_registrations(view, query.patient)?;
        let only_in = self.unit_filter(actor, &registrations)?;
        let Some(first) = rows::position_of_sequence(view, query.after_sequence.saturating_add(1))? else {
            return Ok(Vec::new());
        };
        let (mut page, mut zones) = (BTreeMap::new(), BTreeMap::new());
        visit_patient_audit(view, &registrations, first, &mut |entry| {
            if entry.at < query.since || only_in.is_some_and(|own| entry.unit != Some(own)) {
                return ControlFlow::Continue(());
            }
            let key = match entry.object {
                Object::Agenda { unit, .. } if entry.refusal == 0 => {
                    let zone = zones.entry(unit).or_insert_with(|| zone_of(view, unit));
                    Err((entry.actor.id, unit, zone.as_ref().map(|zone| zone.local_time(entry.at).date())))
                }
                _ => Ok(entry.sequence),
            };
            let (count, first_at) =
                page.get(&key).map_or((0, entry.at), |event: &AccessEvent| (event.count, event.first_at));
            page.insert(key, AccessEvent { count: count.saturating_add(1), first_at: first_at.min(entry.at), entry });
            if page.len() < PAGE_MAX { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        })?;
        let mut page = Vec::from_iter(page.into_values());
        page.sort_by_key(|event| event.entry.sequence);
        Ok(page)
    }

    /// As [`Self::access_events`], with the names of people, programs and units.
    pub(crate) fn named_accesses(&self, actor: &Actor, query: AccessQuery) -> Result<Vec<AccessEventWithNames>> {
        let events = self.access_events(actor, query)?;
        let view = &**self.state();
        let certificates = certificates_by_actor(view)?;
        let name = |id: ActorId| certificates.get(&id).map(short_name).map_or_else(|| self.profiles().name_of(id), Ok);
        let add_names = |event: AccessEvent| {
            let Actor { id, unit, via_program, .. } = event.entry.actor;
            let former_names = self.profiles().profile_of(id)?.unwrap_or_default().former_names;
            Ok(AccessEventWithNames {
                name: name(id)?,
                former_name: former_name_at(&former_names, event.entry.at).unwrap_or_default().to_owned(),
                program: via_program.map(|through| name(through.program)).transpose()?.unwrap_or_default(),
                unit: unit.map_or(Ok(None), |unit| rows::unit(view, unit))?.map(|row| row.slug).unwrap_or_default(),
                event,
            })
        };
        events.into_iter().map(add_names).collect()
    }
}

fn zone_of(view: &dyn View, unit: UnitId) -> Option<CalendarZone> {
    CalendarZone::parse(rows::unit_zone(view, unit).ok()?.as_deref().unwrap_or(ZONE_DEFAULT)).ok()
}
