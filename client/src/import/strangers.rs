//! Finds patients whom the files do not list: the cluster's patients, and those whom only an agenda names.

use super::arrival::Arrival;
use super::charts::{Need, UNKNOWN};
use super::identity::{self, Choice, Persona, Weight};
use super::intake::values::key;
use super::intake::{Fault, Phase, Place, Who, is_chart_number};
use super::labels::{derived, is_uuid, sha256};
use super::ledger::{Change, Kind, Trouble, Unsure};
use super::names::Likeness;
use super::network::id_from;
use super::roster::Chart;
use super::run::{Halt, Run};
use super::{ISSUES_MAX, names};
use crate::error::Error;
use crate::id::Id;
use futures_util::TryStreamExt;
use plantao_proto::public::v1::{self, find_patients_request::By};
use serde_json::json;
use std::collections::{HashMap, HashSet};

/// Limit on the cached lookups. The lines of one patient are usually adjacent.
pub(super) const REMEMBERED_MAX: usize = 100_000;
/// The shortest name that a node searches for.
const NAME_CHARS_MIN: usize = 3;

/// The patient that a label leads to in the cluster.
#[derive(Clone, Copy)]
enum Labelled {
    /// One patient, who may or may not be registered.
    Patient(Id),
    Erased,
    /// The label has named several people, or an earlier import has held somebody else under it. The id is the first person's.
    Several(Id),
}

/// Cached facts about the patients whom the files do not list.
#[derive(Default)]
pub(super) struct Strangers {
    /// The patient of each label.
    ids: HashMap<String, Labelled>,
    /// The unit of each patient in the cluster, loaded when a line first needs it.
    units: Option<HashMap<Id, Id>>,
    answers: HashMap<(Who, Need), Result<Chart, Unsure>>,
    /// The patients that this import has registered from an agenda, by label. A dry run finds them nowhere else.
    registered: HashMap<String, (Chart, Persona<'static>)>,
    /// The normalised names of those patients, and of patients that searches have found.
    pub(super) names: HashSet<String>,
}

impl Run<'_> {
    /// Looks up in the cluster the labels that the files do not list.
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
            // Without this right, each line reports that its patient is unknown.
            Err(Error::Denied(_)) => return Ok(()),
            ids => ids?,
        };
        let findings = self.network.compare(ids.iter().map(|id| patient_query(*id)).collect()).await?;
        let labelled = ids.into_iter().zip(findings).map(|(id, finding)| match finding {
            _ if finding.is_shared || (finding.is_in_doubt && !finding.is_erased) => Labelled::Several(id),
            _ if finding.is_erased => Labelled::Erased,
            _ => Labelled::Patient(id),
        });
        self.strangers.ids.extend(labels.into_iter().zip(labelled));
        Ok(())
    }

    pub(super) async fn stranger(&mut self, place: Place, who: &Who, need: Need) -> Result<Chart, Trouble> {
        let question = (who.clone(), need);
        if let Some(answer) = self.strangers.answers.get(&question) {
            return answer
                .clone()
                .map_err(|unsure| if unsure.fault == UNKNOWN { UNKNOWN.into() } else { unsure.into() });
        }
        let found = Box::pin(self.ask_for_stranger(place, who, need)).await;
        let answer = match &found {
            Ok(chart) => Ok(*chart),
            Err(Trouble::Unsure(unsure)) => Err(unsure.clone()),
            Err(Trouble::Problem(problem)) if problem.fault == UNKNOWN => Err(Unsure::new(UNKNOWN, None)),
            Err(_) => return found,
        };
        if self.strangers.answers.len() >= REMEMBERED_MAX {
            self.strangers.answers.clear();
        }
        self.strangers.answers.insert(question, answer);
        found
    }

    async fn ask_for_stranger(&mut self, place: Place, who: &Who, need: Need) -> Result<Chart, Trouble> {
        if !who.id.is_empty() {
            return self.stranger_by_id(who, need).await;
        }
        // A CPF that several patients of the files share identifies nobody, even if the cluster has it for one of them.
        if !who.cpf.is_empty()
            && !self.roster.has_cpf(&who.cpf)
            && let Some(holder) = self.search(By::Cpf(who.cpf.clone())).await?.patients.first()
        {
            return self.vouch_for(who, holder).await;
        }
        match need {
            _ if who.name.is_empty() => Err(UNKNOWN.into()),
            Need::Visit(unit) | Need::Booking(Some(unit)) => self.of_agenda(place, who, (need, unit)).await,
            _ => self.stranger_by_name(who, need).await,
        }
    }

    /// Finds or registers a patient whom an agenda names.
    async fn of_agenda(&mut self, place: Place, who: &Who, (need, unit): (Need, Id)) -> Result<Chart, Trouble> {
        let (name, seen) = (key(&who.name), self.seen_phones.of(who));
        let label =
            derived("agenda", &[unit.as_bytes(), name.as_bytes(), who.birth_date.as_bytes(), who.cpf.as_bytes()]);
        let (named, reference) = (self.labels.named(&label), Persona::of_reference(who));
        let doubt = |chart| Unsure { likeliest: Some(chart), ..Unsure::new(Fault::OtherPatient, Some(chart)) }.into();
        if let Some((chart, persona)) = self.strangers.registered.get(&named) {
            let is_certain = identity::choose(&reference, seen, std::slice::from_ref(persona)) == Choice::One(0);
            return if is_certain { Ok(*chart) } else { Err(doubt(*chart)) };
        }
        let id = self.network.secret_id(named.clone()).await?;
        let arrival = Arrival::new(place, named.clone(), unit, self.only_named(who));
        let query = v1::ItemQuery { phone: who.phone.clone(), ..arrival.first_query(id, self.network) };
        let finding = self.network.compare_one(query).await?;
        if finding.is_erased && !finding.is_erased_person {
            return Err(Trouble::Erased);
        }
        if finding.exists {
            let chart = Chart { patient: id_from(&finding.id)?, unit };
            let is_confirmed = !(who.birth_date.is_empty() && who.cpf.is_empty());
            return if is_confirmed || finding.has_phone.unwrap_or(seen.count() < 2) {
                Ok(chart)
            } else {
                Err(doubt(chart))
            };
        }
        match self.stranger_by_name(who, need).await {
            Err(Trouble::Problem(problem)) if problem.fault == UNKNOWN => {}
            found => return found,
        }
        if who.phone.is_empty() && seen.count() > 1 {
            return Err(Fault::AmbiguousPatient.into());
        }
        let chart = self.register_named(arrival, finding).await?;
        if self.strangers.registered.len() < REMEMBERED_MAX {
            self.strangers.names.insert(names::normal(&who.name));
            self.strangers.registered.insert(named, (chart, reference));
        }
        Ok(chart)
    }

    /// Registers a patient who has no line of their own.
    pub(super) async fn register_named(
        &mut self,
        arrival: Arrival,
        finding: v1::ItemFinding,
    ) -> Result<Chart, Trouble> {
        if self.memory.may_be_cut(arrival.place) {
            return Err(Fault::OpenLine.into());
        }
        let (arrival, outcome) = arrival.settle(self.network, finding).await;
        if outcome? == Change::New {
            self.ledger.count_change(Kind::Patient, Change::New);
            let report = &mut self.ledger.report;
            report.patients_from_agenda += 1;
            if report.new_names.len() < ISSUES_MAX {
                report.new_names.push(arrival.who.name.clone());
            }
        }
        Ok(Chart { patient: arrival.chart.ok_or(Fault::OfHeldPatient)?, unit: arrival.unit })
    }

    /// Resolves a label that the files do not list. If the files list patients, the label alone is not trusted. If they list
    /// none, they continue an earlier import, provided that the label has named only one person.
    async fn stranger_by_id(&mut self, who: &Who, need: Need) -> Result<Chart, Trouble> {
        let (patient, is_shared) = match *self.strangers.ids.get(&who.id).ok_or(UNKNOWN)? {
            Labelled::Patient(id) => (id, false),
            Labelled::Several(id) => (id, true),
            Labelled::Erased => return Err(Trouble::Erased),
        };
        if self.strangers.units.is_none() {
            self.strangers.units = Some(self.network.ask(Box::pin(self.list_patients())).await?);
        }
        let chart = self
            .strangers
            .units
            .as_ref()
            .and_then(|units| units.get(&patient))
            .map(|unit| Chart { patient, unit: *unit });
        if is_shared {
            return Err(Unsure::new(Fault::SharedNumber, chart).into());
        }
        let chart = chart.ok_or(UNKNOWN)?;
        if !is_uuid(&who.id) && self.export.count(Phase::Patients) > 0 {
            // Without a name, the number may come from another program.
            return Err(
                Unsure::new(Fault::PatientNotListed, self.network.options.source.is_some().then_some(chart)).into()
            );
        }
        let is_bare = who.name.is_empty() && who.cpf.is_empty() && who.birth_date.is_empty();
        if is_bare && need != Need::Folder {
            return Ok(chart);
        }
        let holder = self.network.patient(patient, 0).await?;
        if is_bare && has_other_chart_number(&holder, &who.id) {
            return Err(Unsure::new(Fault::AmbiguousPatient, Some(chart)).into());
        }
        self.vouch_for(who, &holder).await.map(|_| chart)
    }

    /// Checks the patient to whom a number or a CPF leads against the reference's other values.
    async fn vouch_for(&self, who: &Who, holder: &v1::Patient) -> Result<Chart, Trouble> {
        let (reference, persona, own) =
            (Persona::of_reference(who), Persona::of_stored(holder), chart_of_stored(holder)?);
        let (weight, evidence) = (identity::weigh(&reference, &persona), reference.against(&persona));
        if weight == Weight::For {
            return Ok(own);
        }
        let mut others = self.search_name(&who.name).await?.patients;
        others.retain(|other| match (Persona::of_stored(other), weight) {
            _ if other.id == holder.id || other.id == holder.merged_into_id => false,
            (other, Weight::ForIfAlone) => identity::is_rival(&reference, &persona, &other),
            (other, _) => reference.against(&other).has_whole_name(),
        });
        // Without the source's own line for the patient, a lone first name is not enough.
        let is_enough = reference.name().contains(' ')
            || evidence.has_whole_name()
            || [evidence.birth, evidence.cpf].contains(&Some(true));
        if weight == Weight::ForIfAlone && is_enough && others.is_empty() {
            return Ok(own);
        }
        let mut unsure = Unsure { likeliest: Some(own), ..Unsure::new(Fault::OtherPatient, Some(own)) };
        unsure.suspect(others.iter().filter_map(|other| chart_of_stored(other).ok()));
        Err(unsure.into())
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
        // The search includes the birth date, so that a common name does not fill the result page.
        let found = match who.birth_date.split('-').collect::<Vec<_>>()[..] {
            [year, month, day] => {
                self.search(By::Text(format!("{} {day}/{month}/{year}", searched(&who.name)))).await?
            }
            _ => self.search_name(&who.name).await?,
        };
        let (reference, is_booking) = (Persona::of_reference(who), matches!(need, Need::Booking(_)));
        let personas: Vec<Persona<'_>> = found.patients.iter().map(Persona::of_stored).collect();
        let indexes = match identity::choose(&reference, self.seen_phones.of(who), &personas) {
            // More than a page of names contain these words, usually because the name is a lone first name.
            Choice::Nobody | Choice::Faint(_) if found.more && matches!(need, Need::Chart | Need::Folder) => Vec::new(),
            // Among all patients of a cluster, a partial name always fits somebody.
            Choice::Nobody | Choice::Faint(_) => return Err(UNKNOWN.into()),
            Choice::One(at) => {
                let (evidence, one) = (reference.against(&personas[at]), &found.patients[at]);
                let is_enough = is_booking || evidence.is_confirmed() || evidence.phone == Some(true);
                let may_be_held = self.holds.lacks_patients
                    && !is_booking
                    && evidence.cpf != Some(true)
                    && (evidence.name != Some(Likeness::Equal)
                        || (!is_enough && self.finding_of(one).await?.is_in_doubt));
                if !found.more && !may_be_held && (is_enough || self.is_ours(one).await?) {
                    return chart_of_stored(one);
                }
                let own = chart_of_stored(one)?;
                return Err(Unsure { likeliest: Some(own), ..Unsure::new(Fault::AmbiguousPatient, Some(own)) }.into());
            }
            Choice::Doubt(indexes) => indexes,
        };
        let charts: Vec<Chart> =
            indexes.into_iter().filter_map(|at| chart_of_stored(&found.patients[at]).ok()).collect();
        Err(match charts[..] {
            [one] => Unsure { likeliest: Some(one), ..Unsure::new(Fault::OtherPatient, charts) },
            _ => Unsure::new(Fault::AmbiguousPatient, charts),
        }
        .into())
    }

    /// Whether an earlier import under this source's name registered the patient.
    pub(super) async fn is_ours(&self, patient: &v1::Patient) -> Result<bool, Trouble> {
        Ok(self.network.options.source.is_some() && self.finding_of(patient).await?.is_of_source)
    }

    async fn finding_of(&self, patient: &v1::Patient) -> Result<v1::ItemFinding, Trouble> {
        let query = v1::ItemQuery {
            unit_id: patient.unit_id.clone(),
            sha256: sha256(&[]),
            ..patient_query(id_from(&patient.id)?)
        };
        self.network.compare_one(query).await
    }

    pub(super) async fn search_name(&self, name: &str) -> Result<v1::FindPatientsResponse, Trouble> {
        let words = searched(name);
        if words.chars().count() < NAME_CHARS_MIN {
            return Ok(v1::FindPatientsResponse::default());
        }
        self.search(By::Name(words)).await
    }

    pub(super) async fn search(&self, by: By) -> Result<v1::FindPatientsResponse, Trouble> {
        let request = v1::FindPatientsRequest { read: Some(self.network.read), by: Some(by) };
        self.network.ask(self.network.cluster.find_patients(request)).await
    }

    /// Builds a patient's demographics from the values in an agenda.
    pub(super) fn only_named(&self, who: &Who) -> v1::Demographics {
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

/// Converts a name for a node's search, which matches word prefixes.
fn searched(name: &str) -> String {
    names::normal(name).replace('.', "").replace(" junior", "")
}

pub(super) fn patient_query(id: Id) -> v1::ItemQuery {
    v1::ItemQuery { kind: v1::ItemKind::Patient.into(), id: id.to_wire(), ..Default::default() }
}

/// Whether the patient's source numbers its charts apart from its patients, so that a bare number may be either.
fn has_other_chart_number(patient: &v1::Patient, number: &str) -> bool {
    let kept = crate::readable::other_data(&crate::patients::shown(patient).document);
    kept.iter().any(|fact| is_chart_number(&fact.label) && fact.value != number)
}

pub(super) fn chart_of_stored(patient: &v1::Patient) -> Result<Chart, Trouble> {
    Ok(Chart { patient: id_from(&patient.id)?, unit: id_from(&patient.unit_id)? })
}
