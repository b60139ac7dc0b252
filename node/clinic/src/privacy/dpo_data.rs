//! The parts of the data protection officer's work that need keys: encrypted texts, actors' names, and an incident's patients.

use super::Privacy;
use crate::patients::PatientRegistry;
use crate::pipeline::profiles::short_name;
use crate::pipeline::read::readable_registrations;
use crate::pipeline::{DemographicsContent, Error, Result, UnreadAffectedPatients};
use futures_util::future::try_join_all;
use minicbor::bytes::ByteVec;
use plantao_net::identity::{Identity, IdentityScope};
use plantao_node_rules::clinic::audit::{Module, Object};
use plantao_node_rules::command::AppointmentState;
use plantao_node_rules::rows::PAGE_ROWS_MAX;
use plantao_node_rules::security::dpo::{AffectedScope, Grantee, affected_may_have_changed, affected_patients};
use plantao_node_rules::{
    Actor, ActorId, AppointmentId, ClusterTime, Interval, PatientId, RecordId, Role, Sealed, UnitId, rows,
};
use std::collections::BTreeMap;
use std::sync::PoisonError;

/// No person has an encrypted part with this number.
const DPO_TEXT_PART: u32 = 3;
/// This many affected patients, with their contact details, fit into one response.
const AFFECTED_PAGE: usize = 2_000;
/// Bookings and records that statistics hold in memory at once.
const COUNTED_AT_ONCE: usize = 100_000;

/// A batch of people whose bookings and records are still to be counted. Each id comes with its person's index in `people`.
#[derive(Default)]
struct StatisticsBatch {
    people: Vec<PatientId>,
    bookings: Vec<(AppointmentId, usize)>,
    records: Vec<(RecordId, usize)>,
}

/// The human-readable description of a person or a program.
pub struct ActorDescription {
    pub id: ActorId,
    pub login: String,
    pub name: String,
    pub roles: Vec<&'static str>,
    /// The short names of the units; empty for the whole cluster.
    pub units: Vec<String>,
}

/// The kinds of events that statistics count.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum StatisticsEventKind {
    Booking(AppointmentState),
    Record(String),
}

/// One booking or record, without its id.
pub type StatisticsEvent = (UnitId, ClusterTime, StatisticsEventKind);

impl Privacy<'_> {
    /// Encrypts a text with the key of people's names, bound to `object`. An empty text stays empty.
    ///
    /// # Errors
    /// This node has no root key.
    pub fn encrypt_dpo_text(&self, object: &[u8; 16], text: &[u8]) -> Result<Sealed> {
        if text.is_empty() {
            return Ok(Sealed::default());
        }
        let text = ByteVec::from(text.to_vec());
        self.profiles().encrypt_with_people_key(ActorId::from_bytes(*object), DPO_TEXT_PART, &text)
    }

    /// # Errors
    /// This node has no root key, or the text is another object's.
    pub fn decrypt_dpo_text(&self, object: &[u8; 16], sealed: &Sealed) -> Result<Vec<u8>> {
        if sealed.as_bytes().is_empty() {
            return Ok(Vec::new());
        }
        let text: ByteVec =
            self.profiles().decrypt_with_people_key(ActorId::from_bytes(*object), DPO_TEXT_PART, sealed)?;
        Ok(text.into())
    }

    /// Describes a grantee for people. `role_name` supplies the display name of each role.
    ///
    /// # Errors
    /// This node has no root key.
    pub fn describe_actor(&self, grantee: &Grantee, role_name: fn(Role) -> &'static str) -> Result<ActorDescription> {
        Ok(match grantee {
            Grantee::Person { id, duties, .. } => {
                let profile = self.profiles().profile_of(*id)?.unwrap_or_default();
                let mut units = Vec::new();
                for unit in &duties.units {
                    units.extend(rows::unit(self.view(), *unit)?.map(|row| row.slug));
                }
                let roles = duties.roles().into_iter().map(role_name).collect();
                ActorDescription { id: *id, login: profile.login, name: profile.name, roles, units }
            }
            Grantee::SecretHolder { id, grant, .. } => {
                let name = self.profiles().profile_of(*id)?.unwrap_or_default().login;
                let unit = grant.unit.map(|unit| rows::unit(self.view(), unit)).transpose()?.flatten();
                let units = Vec::from_iter(unit.map(|row| row.slug));
                ActorDescription { id: *id, login: name.clone(), name, roles: vec![role_name(grant.role)], units }
            }
            Grantee::Program { identity, .. } => {
                let identity: Identity = identity.parse().map_err(|_| Error::Damaged)?;
                let units = match &identity {
                    Identity::Unit { unit: IdentityScope::Unit(slug), .. } => {
                        vec![slug.as_str().to_owned()]
                    }
                    _ => Vec::new(),
                };
                let id = ActorId::from_bytes(identity.actor_id());
                let name = short_name(&identity);
                let roles = Vec::from_iter(identity.role().map(|kind| kind.as_str()));
                ActorDescription { id, login: name.clone(), name, roles, units }
            }
        })
    }

    /// Returns a person's demographics, completed from duplicates. The read is unaudited, so they must not leave the node.
    ///
    /// # Errors
    /// See [`Error`].
    pub fn demographics_of(&self, main: PatientId) -> Result<DemographicsContent> {
        let open = PatientRegistry::new(self)
            .decrypt_with_duplicates(main, &rows::patient(self.view(), main)?.ok_or(Error::Erased)?)?;
        Ok(open.combined.unwrap_or(open.content))
    }

    /// One page of the patients of a scope, each as an audited read, and whether more may follow.
    ///
    /// # Errors
    /// `Denied` unless the actor may read the audit trail of the whole cluster.
    pub async fn read_affected_patients(
        &self,
        actor: &Actor,
        scope: AffectedScope,
        after: Option<PatientId>,
    ) -> Result<(Vec<(PatientId, DemographicsContent)>, bool)> {
        self.authorize_list(actor, Module::Audit, None).await?;
        let opening = self.blocking(move |requests| {
            let page = Privacy::new(requests).next_affected_patients(scope, after)?.into_iter();
            page.map(|id| Ok((id, Privacy::new(requests).demographics_of(id)?))).collect::<Result<Vec<_>>>()
        });
        let page = opening.await.map_err(|_| Error::Busy)??;
        let notes = page.iter().map(|(id, _)| self.audit_read(actor, Object::Patient(*id), Some(*id), Some(0)));
        try_join_all(notes.collect::<Vec<_>>()).await?;
        let has_more = page.len() == AFFECTED_PAGE;
        Ok((page, has_more))
    }

    /// Returns the next page of affected patients. The list is computed for the first page, and again only if new audit entries
    /// affect it. Blocks.
    fn next_affected_patients(&self, scope: AffectedScope, after: Option<PatientId>) -> Result<Vec<PatientId>> {
        let view = self.view();
        let open = || self.shared.affected.lock().unwrap_or_else(PoisonError::into_inner);
        let audit_head = rows::audit_head(view)?.sequence;
        let kept = open().take_if(|rest| rest.after == after && rest.scope == scope);
        let mut patients = match kept {
            Some(rest) if !affected_may_have_changed(view, &scope, rest.seen)? => rest.patients,
            _ => affected_patients(view, &scope)?.into_iter().filter(|id| Some(*id) > after).collect(),
        };
        let page = Vec::from_iter(std::iter::from_fn(|| patients.pop_first()).take(AFFECTED_PAGE));
        if !patients.is_empty() {
            *open() = Some(UnreadAffectedPatients { scope, after: page.last().copied(), seen: audit_head, patients });
        }
        Ok(page)
    }

    /// Calls `visit` once for each person who has bookings or records in the period, with their date of birth. Blocks.
    ///
    /// # Errors
    /// See [`Error`].
    pub fn for_each_person_in(&self, period: Interval, visit: &mut dyn FnMut(&str, Vec<StatisticsEvent>)) -> Result {
        let view = self.view();
        let mut after = None;
        let mut uncounted = StatisticsBatch::default();
        loop {
            let page = rows::patients(view, after, PAGE_ROWS_MAX)?;
            let (Some((first, _)), Some((last, _))) = (page.first(), page.last()) else {
                return self.visit_batch(uncounted, visit);
            };
            after = Some(*last);
            // `places` maps each registration to its person's index in `uncounted.people`.
            let mut places = BTreeMap::new();
            let mut ranges = vec![*first..=*last];
            for (main, _) in &page {
                let registrations = readable_registrations(view, *main)?;
                if registrations.first() == Some(main) {
                    let elsewhere = registrations.iter().filter(|id| !(first..=last).contains(id));
                    ranges.extend(elsewhere.map(|id| *id..=*id));
                    places.extend(registrations.into_iter().map(|id| (id, uncounted.people.len())));
                    uncounted.people.push(*main);
                }
            }
            for patients in &ranges {
                rows::for_each_patient_booking(view, patients, &mut |patient, entry| {
                    let place = places.get(&patient).filter(|_| entry.start < period.end && entry.end > period.start);
                    uncounted.bookings.extend(place.map(|place| (entry.appointment, *place)));
                })?;
                rows::for_each_patient_record(view, patients, &mut |patient, cursor| {
                    let place =
                        places.get(&patient).filter(|_| (period.start..period.end).contains(&cursor.authored_at));
                    uncounted.records.extend(place.map(|place| (cursor.record, *place)));
                })?;
            }
            if uncounted.people.len() + uncounted.bookings.len() + uncounted.records.len() >= COUNTED_AT_ONCE {
                self.visit_batch(std::mem::take(&mut uncounted), visit)?;
            }
        }
    }

    /// Reads the rows in the order of their ids. In the order of their patients, each row would cost a disk block.
    fn visit_batch(&self, batch: StatisticsBatch, visit: &mut dyn FnMut(&str, Vec<StatisticsEvent>)) -> Result {
        let StatisticsBatch { people, mut bookings, mut records } = batch;
        let view = self.view();
        let mut events = vec![Vec::new(); people.len()];
        bookings.sort_unstable();
        for (id, person) in bookings {
            let row = rows::appointment(view, id)?;
            events[person].extend(
                row.map(|row| (row.slot.unit, row.slot.interval.start, StatisticsEventKind::Booking(row.state))),
            );
        }
        records.sort_unstable();
        for (id, person) in records {
            let row = rows::record(view, id)?.filter(|row| row.withdrawn_in.is_none());
            events[person].extend(row.map(|row| (row.unit, row.authored_at, StatisticsEventKind::Record(row.kind))));
        }
        for (main, events) in people.into_iter().zip(events).filter(|(_, events)| !events.is_empty()) {
            match self.demographics_of(main) {
                Err(Error::Erased) => {}
                person => visit(&person?.birth_date, events),
            }
        }
        Ok(())
    }
}
