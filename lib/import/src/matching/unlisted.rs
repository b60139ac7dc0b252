//! Finds patients whom the files do not list: the cluster's patients, and those whom only an agenda names.

use super::chart_lookup::{ChartLookup, LookupPurpose, UNKNOWN_PATIENT};
use super::identity::{NameMatch, PersonIdentity, Verdict};
use super::incoming_patient::IncomingPatient;
use super::names::NameLikeness;
use super::{identity, names};
use crate::ImportRun;
use crate::batches::PhaseResult;
use crate::client::{parse_id, patient_query};
use crate::labels::{agenda_label, is_uuid, sha256};
use crate::ledger::{ChartRef, ItemChange, ItemError, ItemResult, Tally, UncertainPatient};
use crate::report::push_limited;
use futures_util::TryStreamExt;
use plantao_client::error::Error;
use plantao_import_read::values::comparison_key;
use plantao_import_read::{Fault, PatientRef, Phase, is_chart_number};
use plantao_net::id::Id;
use plantao_proto::public::v1::{self, ItemFinding, find_patients_request::By};
use serde_json::json;
use std::collections::{HashMap, HashSet};

/// Limit on the cached lookups. The lines of one patient are usually adjacent.
pub(crate) const CACHED_LOOKUPS_MAX: usize = 100_000;
/// The shortest name that a node searches for.
const NAME_CHARS_MIN: usize = 3;

/// The patient that a label leads to in the cluster.
#[derive(Clone, Copy)]
enum PatientBehindLabel {
    /// One patient, who may or may not be registered.
    Patient(Id),
    Erased,
    /// The label has named several people, or an earlier import has held somebody else under it. The id is the first person's.
    Several(Id),
}

/// Cached facts about the patients whom the files do not list.
#[derive(Default)]
pub(crate) struct ClusterPatientCache {
    /// The patient of each label.
    ids: HashMap<String, PatientBehindLabel>,
    /// The unit of each patient in the cluster, loaded when a line first needs it.
    units: Option<HashMap<Id, Id>>,
    cache: HashMap<(PatientRef, LookupPurpose), Result<ChartRef, UncertainPatient>>,
    /// The patients that this import has registered from an agenda, by label. A dry run finds them nowhere else.
    registered: HashMap<String, (ChartRef, PersonIdentity<'static>)>,
    /// The normalised names of those patients, and of patients that searches have found.
    pub(crate) names: HashSet<String>,
}

impl ImportRun<'_> {
    /// Looks up in the cluster the labels that the files do not list.
    pub(crate) async fn resolve_labels(&mut self, references: Vec<&PatientRef>) -> PhaseResult<()> {
        if self.cluster_patients.ids.len() > CACHED_LOOKUPS_MAX {
            self.cluster_patients.ids.clear();
        }
        let is_new = |id: &&String| {
            !id.is_empty() && self.patient_index.by_label(id).is_none() && !self.cluster_patients.ids.contains_key(*id)
        };
        let labels: HashSet<&String> = references.into_iter().map(|who| &who.id).collect();
        let labels: Vec<String> = labels.into_iter().filter(is_new).cloned().collect();
        let named: Vec<String> = labels.iter().map(|label| self.labels.qualify_label(label)).collect();
        let ids = match self.client.keyed_ids_for_labels(&named).await {
            // Without this right, each line reports that its patient is unknown.
            Err(Error::Denied(_)) => return Ok(()),
            ids => ids?,
        };
        let findings = self.client.compare_items(ids.iter().map(|id| patient_query(*id)).collect()).await?;
        let labelled = ids.into_iter().zip(findings).map(|(id, finding)| match finding {
            _ if finding.is_shared || (finding.is_in_doubt && !finding.is_erased) => PatientBehindLabel::Several(id),
            _ if finding.is_erased => PatientBehindLabel::Erased,
            _ => PatientBehindLabel::Patient(id),
        });
        self.cluster_patients.ids.extend(labels.into_iter().zip(labelled));
        Ok(())
    }

    pub(super) async fn find_in_cluster_cached(&mut self, lookup: ChartLookup<'_>) -> ItemResult<ChartRef> {
        let question = (lookup.who.clone(), lookup.purpose);
        if let Some(answer) = self.cluster_patients.cache.get(&question) {
            return answer.clone().map_err(|uncertain| {
                if uncertain.fault == UNKNOWN_PATIENT { UNKNOWN_PATIENT.into() } else { uncertain.into() }
            });
        }
        let chart = Box::pin(self.find_in_cluster(lookup)).await;
        let answer = match &chart {
            Ok(chart) => Ok(*chart),
            Err(ItemError::UncertainPatient(uncertain)) => Err(uncertain.clone()),
            Err(error) if error.is_fault(UNKNOWN_PATIENT) => Err(UncertainPatient::new(UNKNOWN_PATIENT, None)),
            Err(_) => return chart,
        };
        if self.cluster_patients.cache.len() >= CACHED_LOOKUPS_MAX {
            self.cluster_patients.cache.clear();
        }
        self.cluster_patients.cache.insert(question, answer);
        chart
    }

    async fn find_in_cluster(&mut self, lookup: ChartLookup<'_>) -> ItemResult<ChartRef> {
        let ChartLookup { who, purpose, .. } = lookup;
        if !who.id.is_empty() {
            return self.find_in_cluster_by_id(who, purpose).await;
        }
        // A CPF that several patients of the files share identifies nobody, even if the cluster has it for one of them.
        if !who.cpf.is_empty()
            && !self.patient_index.has_cpf(&who.cpf)
            && let Some(holder) = self.search_patients(By::Cpf(who.cpf.clone())).await?.patients.first()
        {
            return self.verify_id_holder(who, holder).await;
        }
        match purpose {
            _ if who.name.is_empty() => Err(UNKNOWN_PATIENT.into()),
            LookupPurpose::Visit(unit) | LookupPurpose::Booking(Some(unit)) => {
                self.find_or_register(lookup, unit).await
            }
            _ => self.find_in_cluster_by_name(who, purpose).await,
        }
    }

    /// Finds or registers a patient whom an agenda names.
    async fn find_or_register(&mut self, lookup: ChartLookup<'_>, unit: Id) -> ItemResult<ChartRef> {
        let ChartLookup { position, who, purpose } = lookup;
        let seen_phones = self.seen_phones.phones_for(who);
        let label = agenda_label(unit, &comparison_key(&who.name), &who.birth_date, &who.cpf);
        let named = self.labels.qualify_label(&label);
        let reference = PersonIdentity::from_reference(who);
        let doubt = |chart| UncertainPatient::about(Fault::OtherPatient, chart).into();
        if let Some((chart, identity)) = self.cluster_patients.registered.get(&named) {
            let is_certain =
                identity::match_by_name(&reference, seen_phones, std::slice::from_ref(identity)) == NameMatch::One(0);
            return if is_certain { Ok(*chart) } else { Err(doubt(*chart)) };
        }
        let id = self.client.secret_id(named.clone()).await?;
        let incoming = IncomingPatient::new(position, named.clone(), unit, self.demographics_from_agenda(who));
        let query = v1::ItemQuery { phone: who.phone.clone(), ..incoming.query_with_erasure_check(id, self.client) };
        let finding = self.client.compare_item(query).await?;
        if finding.is_erased && !finding.is_erased_person {
            return Err(ItemError::Erased);
        }
        if finding.exists {
            let chart = ChartRef { patient: parse_id(&finding.id)?, unit };
            let is_confirmed = !(who.birth_date.is_empty() && who.cpf.is_empty());
            let is_certain = is_confirmed || finding.has_phone.unwrap_or(seen_phones.count() < 2);
            return if is_certain { Ok(chart) } else { Err(doubt(chart)) };
        }
        match self.find_in_cluster_by_name(who, purpose).await {
            Err(error) if error.is_fault(UNKNOWN_PATIENT) => {}
            found => return found,
        }
        if who.phone.is_empty() && seen_phones.count() > 1 {
            return Err(Fault::AmbiguousPatient.into());
        }
        let chart = self.register_referenced_patient(incoming, finding).await?;
        if self.cluster_patients.registered.len() < CACHED_LOOKUPS_MAX {
            self.cluster_patients.names.insert(names::normalize_name(&who.name));
            self.cluster_patients.registered.insert(named, (chart, reference));
        }
        Ok(chart)
    }

    /// Registers a patient who has no line of their own.
    pub(super) async fn register_referenced_patient(
        &mut self,
        incoming: IncomingPatient,
        finding: ItemFinding,
    ) -> ItemResult<ChartRef> {
        if self.history.may_be_truncated(incoming.position) {
            return Err(Fault::OpenLine.into());
        }
        let (incoming, outcome) = incoming.resolve_chart(self.client, finding).await;
        if outcome? == ItemChange::New {
            self.ledger.count_change(Tally::Patient, ItemChange::New);
            self.ledger.report.patients_from_agenda += 1;
            push_limited(&mut self.ledger.report.new_names, incoming.who.name.clone());
        }
        Ok(ChartRef { patient: incoming.chart.ok_or(Fault::OfHeldPatient)?, unit: incoming.unit })
    }

    /// Resolves a label that the files do not list. If the files list patients, the label alone is not trusted. If they list
    /// none, they continue an earlier import, provided that the label has named only one person.
    async fn find_in_cluster_by_id(&mut self, who: &PatientRef, purpose: LookupPurpose) -> ItemResult<ChartRef> {
        let (patient, is_shared) = match *self.cluster_patients.ids.get(&who.id).ok_or(UNKNOWN_PATIENT)? {
            PatientBehindLabel::Patient(id) => (id, false),
            PatientBehindLabel::Several(id) => (id, true),
            PatientBehindLabel::Erased => return Err(ItemError::Erased),
        };
        if self.cluster_patients.units.is_none() {
            self.cluster_patients.units = Some(self.client.call_cluster(Box::pin(self.list_patient_units())).await?);
        }
        let unit = self.cluster_patients.units.as_ref().and_then(|units| units.get(&patient));
        let chart = unit.map(|unit| ChartRef { patient, unit: *unit });
        if is_shared {
            return Err(UncertainPatient::new(Fault::SharedNumber, chart).into());
        }
        let chart = chart.ok_or(UNKNOWN_PATIENT)?;
        if !is_uuid(&who.id) && self.export.entry_count(Phase::Patients) > 0 {
            // Without a name, the number may come from another program.
            let possible = self.client.options.source.is_some().then_some(chart);
            return Err(UncertainPatient::new(Fault::PatientNotListed, possible).into());
        }
        let is_bare = who.name.is_empty() && who.cpf.is_empty() && who.birth_date.is_empty();
        if is_bare && purpose != LookupPurpose::Folder {
            return Ok(chart);
        }
        let holder = self.client.read_patient(patient, 0).await?;
        if is_bare && has_other_chart_number(&holder, &who.id) {
            return Err(UncertainPatient::new(Fault::AmbiguousPatient, Some(chart)).into());
        }
        self.verify_id_holder(who, &holder).await.map(|_| chart)
    }

    /// Checks the patient to whom a number or a CPF leads against the reference's other values.
    async fn verify_id_holder(&self, who: &PatientRef, holder: &v1::Patient) -> ItemResult<ChartRef> {
        let reference = PersonIdentity::from_reference(who);
        let identity = PersonIdentity::from_stored(holder);
        let own = chart_of_stored(holder)?;
        let weight = identity::weigh_reference(&reference, &identity);
        let evidence = reference.compare(&identity);
        if weight == Verdict::For {
            return Ok(own);
        }
        let mut others = self.search_name(&who.name).await?.patients;
        others.retain(|other| match (PersonIdentity::from_stored(other), weight) {
            _ if other.id == holder.id || other.id == holder.merged_into_id => false,
            (other, Verdict::ForUnlessCompeting) => identity::is_competing_match(&reference, &identity, &other),
            (other, _) => reference.compare(&other).has_whole_name(),
        });
        // Without the source's own line for the patient, a lone first name is not enough.
        let is_enough = reference.name().contains(' ')
            || evidence.has_whole_name()
            || [evidence.birth, evidence.cpf].contains(&Some(true));
        if weight == Verdict::ForUnlessCompeting && is_enough && others.is_empty() {
            return Ok(own);
        }
        let mut uncertain = UncertainPatient::about(Fault::OtherPatient, own);
        uncertain.add_possible_charts(others.iter().filter_map(|other| chart_of_stored(other).ok()));
        Err(uncertain.into())
    }

    async fn list_patient_units(&self) -> Result<HashMap<Id, Id>, Error> {
        let request = v1::ListPatientsRequest { read: Some(self.client.read), page: None };
        let mut patients = Box::pin(self.client.cluster.patients(request));
        let mut units = HashMap::new();
        while let Some(patient) = patients.try_next().await? {
            units.insert(parse_id(&patient.id)?, parse_id(&patient.unit_id)?);
        }
        Ok(units)
    }

    async fn find_in_cluster_by_name(&self, who: &PatientRef, purpose: LookupPurpose) -> ItemResult<ChartRef> {
        // The search includes the birth date, so that a common name does not fill the result page.
        let page = match who.birth_date.split('-').collect::<Vec<_>>()[..] {
            [year, month, day] => {
                self.search_patients(By::Text(format!("{} {day}/{month}/{year}", search_text(&who.name)))).await?
            }
            _ => self.search_name(&who.name).await?,
        };
        let reference = PersonIdentity::from_reference(who);
        let is_booking = matches!(purpose, LookupPurpose::Booking(_));
        let is_for_chart = matches!(purpose, LookupPurpose::Chart | LookupPurpose::Folder);
        let personas: Vec<PersonIdentity<'_>> = page.patients.iter().map(PersonIdentity::from_stored).collect();
        let indexes = match identity::match_by_name(&reference, self.seen_phones.phones_for(who), &personas) {
            // More than a page of names contain these words, usually because the name is a lone first name.
            NameMatch::Nobody | NameMatch::Partial(_) if page.more && is_for_chart => Vec::new(),
            // Among all patients of a cluster, a partial name always fits somebody.
            NameMatch::Nobody | NameMatch::Partial(_) => return Err(UNKNOWN_PATIENT.into()),
            NameMatch::One(at) => {
                let evidence = reference.compare(&personas[at]);
                let patient = &page.patients[at];
                let is_enough = is_booking || evidence.is_confirmed() || evidence.phone == Some(true);
                let may_be_held = self.holds.lacks_patients
                    && !is_booking
                    && evidence.cpf != Some(true)
                    && (evidence.name != Some(NameLikeness::Equal)
                        || (!is_enough && self.compare_patient(patient).await?.is_in_doubt));
                if !page.more && !may_be_held && (is_enough || self.is_from_this_source(patient).await?) {
                    return chart_of_stored(patient);
                }
                return Err(UncertainPatient::about(Fault::AmbiguousPatient, chart_of_stored(patient)?).into());
            }
            NameMatch::Doubt(indexes) => indexes,
        };
        let charts = indexes.into_iter().filter_map(|at| chart_of_stored(&page.patients[at]).ok());
        Err(UncertainPatient::among(charts.collect()).into())
    }

    /// Whether an earlier import under this source's name registered the patient.
    pub(super) async fn is_from_this_source(&self, patient: &v1::Patient) -> ItemResult<bool> {
        Ok(self.client.options.source.is_some() && self.compare_patient(patient).await?.is_of_source)
    }

    async fn compare_patient(&self, patient: &v1::Patient) -> ItemResult<ItemFinding> {
        let query = v1::ItemQuery { sha256: sha256(&[]), ..patient_query(parse_id(&patient.id)?) };
        self.client.compare_item(v1::ItemQuery { unit_id: patient.unit_id.clone(), ..query }).await
    }

    pub(super) async fn search_name(&self, name: &str) -> ItemResult<v1::FindPatientsResponse> {
        let words = search_text(name);
        if words.chars().count() < NAME_CHARS_MIN {
            return Ok(v1::FindPatientsResponse::default());
        }
        self.search_patients(By::Name(words)).await
    }

    pub(crate) async fn search_patients(&self, by: By) -> ItemResult<v1::FindPatientsResponse> {
        let request = v1::FindPatientsRequest { read: Some(self.client.read), by: Some(by) };
        self.client.call_cluster(self.client.cluster.find_patients(request)).await
    }

    /// Builds a patient's demographics from the values in an agenda.
    pub(super) fn demographics_from_agenda(&self, who: &PatientRef) -> v1::Demographics {
        v1::Demographics {
            name: who.name.clone(),
            cpf: Some(who.cpf.clone()).filter(|cpf| !self.patient_index.has_cpf(cpf)).unwrap_or_default(),
            phones: Some(who.phone.clone()).into_iter().filter(|phone| !phone.is_empty()).collect(),
            birth_date: who.birth_date.clone(),
            document: json!({ "resourceType": "Patient", "name": [{ "text": who.name }] }).to_string().into(),
            ..Default::default()
        }
    }
}

/// Converts a name for a node's search, which matches word prefixes.
fn search_text(name: &str) -> String {
    names::normalize_name(name).replace('.', "").replace(" junior", "")
}

/// Whether the patient's source numbers its charts apart from its patients, so that a bare number may be either.
fn has_other_chart_number(patient: &v1::Patient, number: &str) -> bool {
    let kept = plantao_fhir::readable::extra_facts(&plantao_client::patients::displayed_demographics(patient).document);
    kept.iter().any(|fact| is_chart_number(&fact.label) && fact.value != number)
}

pub(super) fn chart_of_stored(patient: &v1::Patient) -> ItemResult<ChartRef> {
    Ok(ChartRef { patient: parse_id(&patient.id)?, unit: parse_id(&patient.unit_id)? })
}
