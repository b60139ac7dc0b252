//! Lists by name the people who read or changed one patient's data.

use crate::requests::clinic::former_names::name_at;
use crate::requests::undo::authors::{certificates, short_name};
use crate::requests::{Error, Gap, Requests};
use plantao_domain::audit::{Action, AuditEntry, Module, Object, agendas_showing};
use plantao_domain::{Actor, ActorId, ClusterTime, PatientId, UnitId, rows};
use std::collections::BTreeMap;

pub const PAGE_MAX: usize = 2_000;

#[derive(Clone, Copy)]
pub struct Question {
    pub patient: PatientId,
    pub since: ClusterTime,
    pub after_sequence: u64,
}

pub struct Access {
    pub entry: AuditEntry,
    pub name: String,
    /// Empty unless the person had another name at that time.
    pub name_then: String,
    pub program: String,
    pub unit: String,
}

impl Requests {
    pub async fn accesses(&self, actor: &Actor, question: Question) -> Result<Vec<Access>, Error> {
        let actor = &self.in_role_for(actor, Module::Audit, Action::Read)?;
        self.may_read(actor, Module::Audit, actor.unit, Object::Many, Some(question.patient)).await?;
        let (requests, actor) = (self.clone(), *actor);
        plantao_node_base::work::blocking(move || requests.named(requests.entries(&actor, question)?))
            .await
            .map_err(|_| Error::Damaged)?
    }

    /// What the list of [`Self::accesses`] may lack.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub fn gaps_of_accesses(&self, actor: &Actor, patient: PatientId) -> Result<Vec<Gap>, Error> {
        let (actor, mut gaps) = (self.in_role_for(actor, Module::Audit, Action::Read)?, self.gaps_of_network(None)?);
        if let Some(unit) = self.limit_of(&actor, &rows::same_person(self.view(), patient)?)? {
            gaps.push(Gap::OwnUnit { unit, name: self.unit_name(unit)? });
        }
        Ok(gaps)
    }

    /// The only unit whose entries the caller gets. An entry carries the reader's unit, and a unit answers for its own patients
    /// wherever they are read.
    fn limit_of(&self, actor: &Actor, registrations: &[PatientId]) -> Result<Option<UnitId>, Error> {
        let mut only_in = actor.unit;
        for id in registrations {
            let home = rows::patient(&**self.state(), *id)?.map(|row| row.unit);
            only_in.take_if(|own| home == Some(*own));
        }
        Ok(only_in)
    }

    pub(in crate::requests) fn entries(&self, actor: &Actor, question: Question) -> Result<Vec<AuditEntry>, Error> {
        let (view, mut page) = (&**self.state(), BTreeMap::new());
        let registrations = rows::same_person(view, question.patient)?;
        let only_in = self.limit_of(actor, &registrations)?;
        let mut keep = |entry: AuditEntry| {
            if entry.sequence > question.after_sequence
                && entry.at >= question.since
                && only_in.is_none_or(|own| entry.unit == Some(own))
            {
                page.insert(entry.sequence, entry);
                if page.len() > PAGE_MAX {
                    page.pop_last();
                }
            }
        };
        for patient in registrations {
            agendas_showing(view, patient, &mut keep)?;
            let mut after = None;
            loop {
                let entries = rows::audit_of_patient(view, patient, after, rows::PAGE_ROWS_MAX)?;
                let Some((last, _)) = entries.last() else { break };
                after = Some(*last);
                entries.into_iter().for_each(|(_, entry)| keep(entry));
            }
        }
        Ok(page.into_values().collect())
    }

    pub(in crate::requests) fn named(&self, entries: Vec<AuditEntry>) -> Result<Vec<Access>, Error> {
        let view = &**self.state();
        let certificates = certificates(view)?;
        let name = |id: ActorId| certificates.get(&id).map(short_name).map_or_else(|| self.name_of(id), Ok);
        entries
            .into_iter()
            .map(|entry| {
                let former_names = self.profile_of(entry.actor.id)?.unwrap_or_default().former_names;
                Ok(Access {
                    name: name(entry.actor.id)?,
                    name_then: name_at(&former_names, entry.at).unwrap_or_default().to_owned(),
                    program: entry.actor.through.map(|through| name(through.program)).transpose()?.unwrap_or_default(),
                    unit: entry
                        .actor
                        .unit
                        .map_or(Ok(None), |unit| rows::unit(view, unit))?
                        .map(|row| row.slug)
                        .unwrap_or_default(),
                    entry,
                })
            })
            .collect()
    }
}
