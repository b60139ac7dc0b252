//! The parts of the officer's desk that need keys: its sealed texts, the names of actors, and the patients of an incident.

use super::patient_copy::all_pages;
use crate::requests::pipeline::read::readable_registrations;
use crate::requests::undo::authors::short_name;
use crate::requests::{DemographicsContent, Error, Requests};
use futures_util::future::try_join_all;
use minicbor::bytes::ByteVec;
use plantao_client_core::identity::Identity;
use plantao_domain::audit::{Module, Object};
use plantao_domain::command::AppointmentState;
use plantao_domain::oversight::{Grantee, Scope, affected};
use plantao_domain::rows::{self, AgendaCursor, AgendaOf, AgendaShow, PAGE_ROWS_MAX, RecordCursor};
use plantao_domain::view::Order;
use plantao_domain::{Actor, ActorId, ClusterTime, Interval, PatientId, Role, Sealed, UnitId};
use plantao_node_base::work::blocking;

/// No person has a sealed part with this number.
const DESK_TEXT: u32 = 3;
/// With their contacts, they fit into one answer.
const AFFECTED_PAGE: usize = 2_000;

/// A person or a program as people know them.
pub struct Known {
    pub id: ActorId,
    pub login: String,
    pub name: String,
    pub roles: Vec<&'static str>,
    /// Short names; empty for the whole network.
    pub units: Vec<String>,
}

/// What statistics count.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Counted {
    Booking(AppointmentState),
    Record(String),
}

/// One booking or record, without its id.
pub type Event = (UnitId, ClusterTime, Counted);

impl Requests {
    /// Seals a text for its object, with the key of people's names. An empty text stays empty.
    ///
    /// # Errors
    /// This node has no root key.
    pub fn seal_for_desk(&self, object: &[u8; 16], text: &[u8]) -> Result<Sealed, Error> {
        if text.is_empty() {
            return Ok(Sealed::default());
        }
        self.seal_person(ActorId::from_bytes(*object), DESK_TEXT, &ByteVec::from(text.to_vec()))
    }

    /// # Errors
    /// This node has no root key, or the text is another object's.
    pub fn open_for_desk(&self, object: &[u8; 16], sealed: &Sealed) -> Result<Vec<u8>, Error> {
        if sealed.0.is_empty() {
            return Ok(Vec::new());
        }
        Ok(self.open_person::<ByteVec>(ActorId::from_bytes(*object), DESK_TEXT, sealed)?.into())
    }

    /// `role_name` spells a person's roles.
    ///
    /// # Errors
    /// This node has no root key.
    pub fn known(&self, grantee: &Grantee, role_name: fn(Role) -> &'static str) -> Result<Known, Error> {
        Ok(match grantee {
            Grantee::Person { id, duties, .. } => {
                let (profile, mut units) = (self.profile_of(*id)?.unwrap_or_default(), Vec::new());
                for unit in &duties.units {
                    units.extend(rows::unit(self.view(), *unit)?.map(|row| row.slug));
                }
                let roles = duties.roles().into_iter().map(role_name).collect();
                Known { id: *id, login: profile.login, name: profile.name, roles, units }
            }
            Grantee::SecretHolder { id, grant, .. } => {
                let name = self.profile_of(*id)?.unwrap_or_default().login;
                let unit = grant.unit.map(|unit| rows::unit(self.view(), unit)).transpose()?.flatten();
                let units = Vec::from_iter(unit.map(|row| row.slug));
                Known { id: *id, login: name.clone(), name, roles: vec![role_name(grant.role)], units }
            }
            Grantee::Program { identity, .. } => {
                let identity: Identity = identity.parse().map_err(|_| Error::Damaged)?;
                let units = match &identity {
                    Identity::Unit { unit: plantao_client_core::identity::Scope::Unit(slug), .. } => {
                        vec![slug.as_str().to_owned()]
                    }
                    _ => Vec::new(),
                };
                let (id, name) = (ActorId::from_bytes(identity.actor_id()), short_name(&identity));
                let roles = Vec::from_iter(identity.kind().map(|kind| kind.as_str()));
                Known { id, login: name.clone(), name, roles, units }
            }
        })
    }

    /// What describes a person, completed by their duplicates. It is not audited, so it must not leave the node.
    ///
    /// # Errors
    /// See [`Error`].
    pub fn demographics_of(&self, main: PatientId) -> Result<DemographicsContent, Error> {
        let open = self.open_with_duplicates(main, &rows::patient(self.view(), main)?.ok_or(Error::Erased)?)?;
        Ok(open.combined.unwrap_or(open.content))
    }

    /// One page of the patients of a scope, each as an audited read, and whether more may follow.
    ///
    /// # Errors
    /// `Denied` unless the actor reads the trail of the whole network.
    pub async fn affected_page(
        &self,
        actor: &Actor,
        scope: Scope,
        after: Option<PatientId>,
    ) -> Result<(Vec<(PatientId, DemographicsContent)>, bool), Error> {
        self.may_read(actor, Module::Audit, None, Object::Many, None).await?;
        let requests = self.clone();
        let opening = blocking(move || {
            let page =
                affected(requests.view(), &scope)?.into_iter().filter(|id| Some(*id) > after).take(AFFECTED_PAGE);
            page.map(|id| Ok((id, requests.demographics_of(id)?))).collect::<Result<Vec<_>, Error>>()
        });
        let page = opening.await.map_err(|_| Error::Busy)??;
        let notes = page.iter().map(|(id, _)| self.note(actor, Object::Patient(*id), Some(*id), Some(0)));
        try_join_all(notes.collect::<Vec<_>>()).await?;
        let has_more = page.len() == AFFECTED_PAGE;
        Ok((page, has_more))
    }

    /// Calls `visit` once for each person who has bookings or records in the period, with their date of birth. Blocks.
    ///
    /// # Errors
    /// See [`Error`].
    pub fn each_person_in(&self, period: Interval, visit: &mut dyn FnMut(&str, Vec<Event>)) -> Result<(), Error> {
        let (view, mut after) = (self.view(), None);
        loop {
            let page = rows::patients(view, after, PAGE_ROWS_MAX)?;
            let Some((last, _)) = page.last() else { return Ok(()) };
            after = Some(*last);
            for (main, _) in page {
                let (registrations, mut events) = (readable_registrations(view, main)?, Vec::new());
                if registrations.first() != Some(&main) {
                    continue;
                }
                for id in registrations {
                    self.add_events(id, period, &mut events)?;
                }
                if !events.is_empty() {
                    visit(&self.demographics_of(main)?.birth_date, events);
                }
            }
        }
    }

    fn add_events(&self, patient: PatientId, period: Interval, events: &mut Vec<Event>) -> Result<(), Error> {
        let view = self.view();
        let bookings = all_pages(
            |after| rows::agenda(view, AgendaOf::Patient(patient), period, AgendaShow::All, after, PAGE_ROWS_MAX),
            |(id, row)| AgendaCursor { start: row.slot.interval.start, appointment: *id },
        )?;
        events.extend(
            bookings.into_iter().map(|(_, row)| (row.slot.unit, row.slot.interval.start, Counted::Booking(row.state))),
        );
        let records = all_pages(
            |after| rows::records_of_patient(view, patient, Some(period), Order::Ascending, after, PAGE_ROWS_MAX),
            |(id, row)| RecordCursor { authored_at: row.authored_at, record: *id },
        )?;
        let records = records.into_iter().filter(|(_, row)| row.withdrawn_in.is_none());
        events.extend(records.map(|(_, row)| (row.unit, row.authored_at, Counted::Record(row.kind))));
        Ok(())
    }
}
