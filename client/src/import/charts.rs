//! Whose chart a line means. The patients of the files come first, then those of the network.
//!
//! | the line has | it means |
//! |---|---|
//! | an id | the patient with that id, unless its name, birth date or CPF say otherwise |
//! | a CPF | its only holder, if the name fits |
//! | a name and a birth date | the only patient with both |
//! | only a name | the only patient of the files with it. One of the network gets a booking, but nothing for the chart |

use super::identity::Persona;
use super::intake::values::key;
use super::intake::{Fault, Place, Who};
use super::labels::{derived, is_uuid};
use super::ledger::{Change, Kind, Trouble};
use super::network::id_from;
use super::patients::Arrival;
use super::roster::Chart;
use super::run::{Halt, Run};
use crate::error::Error;
use crate::id::Id;
use futures_util::TryStreamExt;
use plantao_proto::public::v1::{self, find_patients_request::By};
use serde_json::json;
use std::collections::{HashMap, HashSet};

/// Answers that are remembered. The lines of one patient usually stand together.
const REMEMBERED_MAX: usize = 100_000;
/// A node does not search for less.
const NAME_CHARS_MIN: usize = 3;

/// What a patient is needed for.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Need {
    /// A record, a consent or a file.
    Chart,
    /// A booking, in this unit if that is known. A patient whom nobody knows is registered there by name.
    Booking(Option<Id>),
}

/// Whom the network knows under a label.
#[derive(Clone, Copy)]
enum Labelled {
    /// Registered or not.
    Patient(Id),
    Erased,
    Several,
}

/// What is known of patients whom the files do not list.
#[derive(Default)]
pub(super) struct Strangers {
    /// By label.
    ids: HashMap<String, Labelled>,
    /// The unit of each patient of the network, once a line needed one.
    units: Option<HashMap<Id, Id>>,
    answers: HashMap<(Who, Need), Result<Chart, Fault>>,
}

impl Run<'_> {
    /// Asks the network about the labels that the files do not explain.
    pub(super) async fn learn_labels(&mut self, references: Vec<&Who>) -> Result<(), Halt> {
        if self.strangers.ids.len() > REMEMBERED_MAX {
            self.strangers.ids.clear();
        }
        let is_new = |id: &&String| {
            !id.is_empty() && self.roster.by_label(id).is_none() && !self.strangers.ids.contains_key(*id)
        };
        let labels: HashSet<&String> = references.into_iter().map(|who| &who.id).collect();
        let labels: Vec<String> = labels.into_iter().filter(is_new).cloned().collect();
        let named: Vec<String> = labels.iter().map(|label| self.labels.named(label)).collect();
        let ids = match self.network.secret_ids(&named).await {
            // Each line then says that its patient is not known.
            Err(Error::Denied(_)) => return Ok(()),
            ids => ids?,
        };
        let query =
            |id: &Id| v1::ItemQuery { kind: v1::ItemKind::Patient.into(), id: id.to_wire(), ..Default::default() };
        let findings = self.network.compare(ids.iter().map(query).collect()).await?;
        let labelled = ids.into_iter().zip(findings).map(|(id, finding)| match finding {
            _ if finding.is_shared => Labelled::Several,
            _ if finding.is_erased => Labelled::Erased,
            _ => Labelled::Patient(id),
        });
        self.strangers.ids.extend(labels.into_iter().zip(labelled));
        Ok(())
    }

    /// A label must have passed [`Self::learn_labels`].
    pub(super) async fn chart_of(&mut self, place: Place, who: &Who, need: Need) -> Result<Chart, Trouble> {
        if let Some(member) = self.roster.find(who)? {
            return member.chart();
        }
        let question = (Who { phone: String::new(), ..who.clone() }, need);
        if let Some(answer) = self.strangers.answers.get(&question) {
            return Ok((*answer)?);
        }
        let answer = match Box::pin(self.stranger(place, who, need)).await {
            Ok(chart) => Ok(chart),
            Err(Trouble::Problem(problem)) => Err(problem.fault),
            Err(trouble) => return Err(trouble),
        };
        if self.strangers.answers.len() >= REMEMBERED_MAX {
            self.strangers.answers.clear();
        }
        self.strangers.answers.insert(question, answer);
        Ok(answer?)
    }

    /// Whether the header of a file may be about the patient of `chart`, which `reference` led to.
    pub(super) async fn fits_header(&self, reference: &Who, chart: Chart, who: &Who) -> Result<bool, Trouble> {
        let persona = match self.roster.find(reference)? {
            Some(member) => member.persona,
            None => persona(&self.network.patient(chart.patient, 0).await?),
        };
        Ok(persona.fits_header(who))
    }

    async fn stranger(&mut self, place: Place, who: &Who, need: Need) -> Result<Chart, Trouble> {
        if !who.id.is_empty() {
            return self.stranger_by_id(who).await;
        }
        // A CPF that several patients of the files share identifies nobody, also if the network gave it to one of them.
        if !who.cpf.is_empty() && !self.roster.has_cpf(&who.cpf) {
            let holders = self.search(By::Cpf(who.cpf.clone())).await?.patients;
            if let Some(holder) = holders.first() {
                return if persona(holder).contradicts(who) { Err(Fault::OtherPatient.into()) } else { chart(holder) };
            }
        }
        if who.name.is_empty() {
            return Err(UNKNOWN.into());
        }
        let Need::Booking(Some(unit)) = need else { return self.stranger_by_name(who, need).await };
        let label = derived(
            "agenda",
            &[unit.as_bytes(), key(&who.name).as_bytes(), who.birth_date.as_bytes(), who.cpf.as_bytes()],
        );
        let named = self.labels.named(&label);
        let id = self.network.secret_id(named.clone()).await?;
        let arrival = Arrival::new(place, named, unit, self.only_named(who));
        let finding = self.network.compare_one(arrival.query(id)).await?;
        if finding.is_erased {
            return Err(Trouble::Erased);
        }
        if finding.exists {
            return Ok(Chart { patient: id_from(&finding.id)?, unit });
        }
        match self.stranger_by_name(who, need).await {
            Err(Trouble::Problem(problem)) if problem.fault == UNKNOWN => {}
            found => return found,
        }
        let (arrival, outcome) = arrival.settle(self.network, finding).await;
        if outcome? == Change::New {
            self.ledger.count_change(Kind::Patient, Change::New);
            self.ledger.report.patients_from_agenda += 1;
        }
        Ok(Chart { patient: arrival.chart.ok_or(Fault::OfHeldPatient)?, unit })
    }

    /// A label means somebody only beside the line that says who it is, unless the files have no such lines at all: then they go
    /// on with an earlier import, as long as the label has named only one person.
    async fn stranger_by_id(&mut self, who: &Who) -> Result<Chart, Trouble> {
        let patient = match *self.strangers.ids.get(&who.id).ok_or(UNKNOWN)? {
            Labelled::Patient(id) => id,
            Labelled::Erased => return Err(Trouble::Erased),
            Labelled::Several => return Err(Fault::SharedNumber.into()),
        };
        if self.strangers.units.is_none() {
            self.strangers.units = Some(self.network.ask(Box::pin(self.list_patients())).await?);
        }
        let unit = *self.strangers.units.as_ref().and_then(|units| units.get(&patient)).ok_or(UNKNOWN)?;
        let says_more = !(who.name.is_empty() && who.cpf.is_empty() && who.birth_date.is_empty());
        if !is_uuid(&who.id) && self.export.count(super::Phase::Patients) > 0 {
            return Err(Fault::PatientNotListed.into());
        }
        if says_more && !is_named(&self.network.patient(patient, 0).await?, who) {
            return Err(Fault::OtherPatient.into());
        }
        Ok(Chart { patient, unit })
    }

    async fn list_patients(&self) -> Result<HashMap<Id, Id>, Error> {
        let request = v1::ListPatientsRequest { read: Some(self.network.read), page: None };
        let mut patients = Box::pin(self.network.cluster.patients(request));
        let mut units = HashMap::new();
        while let Some(patient) = patients.try_next().await? {
            units.insert(id_from(&patient.id)?, id_from(&patient.unit_id)?);
        }
        Ok(units)
    }

    async fn stranger_by_name(&self, who: &Who, need: Need) -> Result<Chart, Trouble> {
        if who.name.chars().count() < NAME_CHARS_MIN {
            return Err(UNKNOWN.into());
        }
        // With the birth date, a common name does not fill the answer.
        let found = match who.birth_date.split('-').collect::<Vec<_>>()[..] {
            [year, month, day] => self.search(By::Text(format!("{} {day}/{month}/{year}", who.name))).await?,
            _ => self.search(By::Name(who.name.clone())).await?,
        };
        let name = key(&who.name);
        let has_name = |patient: &&v1::Patient| {
            let theirs = crate::patients::shown(patient);
            key(&theirs.name) == name || theirs.social_name.is_some_and(|social| key(&social) == name)
        };
        let namesakes: Vec<_> =
            found.patients.iter().filter(has_name).filter(|one| !persona(one).contradicts(who)).collect();
        match namesakes[..] {
            // More than a page of names that contain these words: a lone first name, mostly.
            [] if !found.more || need != Need::Chart => Err(UNKNOWN.into()),
            [one]
                if !found.more && (need != Need::Chart || !who.birth_date.is_empty() || self.is_ours(one).await?) =>
            {
                chart(one)
            }
            _ => Err(Fault::AmbiguousPatient.into()),
        }
    }

    /// Whether an earlier import under this source's name registered the patient.
    async fn is_ours(&self, patient: &v1::Patient) -> Result<bool, Trouble> {
        if self.network.options.source.is_none() {
            return Ok(false);
        }
        let (id, unit_id, sha256) = (patient.id.clone(), patient.unit_id.clone(), super::labels::sha256(&[]));
        let query = v1::ItemQuery { kind: v1::ItemKind::Patient.into(), id, unit_id, sha256, ..Default::default() };
        Ok(self.network.compare_one(query).await?.is_of_source)
    }

    async fn search(&self, by: By) -> Result<v1::FindPatientsResponse, Trouble> {
        let request = v1::FindPatientsRequest { read: Some(self.network.read), by: Some(by) };
        self.network.ask(self.network.cluster.find_patients(request)).await
    }

    /// What an agenda says about a patient.
    fn only_named(&self, who: &Who) -> v1::Demographics {
        v1::Demographics {
            name: who.name.clone(),
            cpf: Some(who.cpf.clone()).filter(|cpf| !self.roster.has_cpf(cpf)).unwrap_or_default(),
            phones: Some(who.phone.clone()).into_iter().filter(|phone| !phone.is_empty()).collect(),
            birth_date: who.birth_date.clone(),
            document: json!({ "resourceType": "Patient", "name": [{ "text": who.name }] }).to_string().into(),
            ..Default::default()
        }
    }
}

pub(super) const UNKNOWN: Fault = Fault::UnknownReference { field: "patient" };

fn persona(patient: &v1::Patient) -> Persona {
    Persona::of(&crate::patients::shown(patient))
}

/// Whether a patient whom only a number of some source points at is `who`. Without the source's own line for the patient, a
/// first name is too little: the birth date, the CPF or the whole name must agree too.
fn is_named(patient: &v1::Patient, who: &Who) -> bool {
    let theirs = crate::patients::shown(patient);
    let agrees = |ours: &str, theirs: &str| !ours.is_empty() && ours == theirs;
    !Persona::of(&theirs).contradicts(who)
        && (who.name.is_empty()
            || agrees(&who.cpf, &theirs.cpf)
            || agrees(&who.birth_date, &theirs.birth_date)
            || super::identity::same_name(&who.name, &theirs.name))
}

fn chart(patient: &v1::Patient) -> Result<Chart, Trouble> {
    Ok(Chart { patient: id_from(&patient.id)?, unit: id_from(&patient.unit_id)? })
}
