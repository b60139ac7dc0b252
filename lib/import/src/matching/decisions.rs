//! The user's decisions about doubtful patient references: "same person" or "another person".
//!
//! A decision covers all values of the reference, so it holds for every line with the same values, in this import and in later
//! ones. The cluster stores it under a label derived from the reference: as a note that leads to a patient, or as the
//! registration of a new patient.

use super::chart_lookup::{LookupPurpose, UNKNOWN};
use super::incoming_patient::IncomingPatient;
use super::unlisted::{REMEMBERED_MAX, patient_query};
use super::{identity, names, only};
use crate::client::id_from;
use crate::labels::content_label;
use crate::ledger::{ChartRef, ItemError, UncertainPatient};
use crate::{HeldPatient, ISSUES_MAX, ImportOptions, ImportRun, Issue, PatientDecision, PersonDetails};
use plantao_import_read::{ExportPosition, Fault, PatientRef};
use plantao_net::id::Id;
use plantao_proto::public::v1;
use std::collections::{BTreeSet, HashMap};

pub(crate) struct Decisions {
    /// The decided chart, by the label of a reference. `None` if nobody has decided.
    known: HashMap<String, Option<ChartRef>>,
    /// The keys of the caller's decisions that have not matched a patient yet.
    pub(crate) unused: BTreeSet<String>,
    /// Maps a second registration to the same person's registration under the source's UUID.
    pub(crate) first_registrations: HashMap<Id, Id>,
}

impl Decisions {
    pub(crate) fn from_options(options: &ImportOptions) -> Self {
        Self {
            known: HashMap::new(),
            unused: options.decisions.keys().cloned().collect(),
            first_registrations: HashMap::new(),
        }
    }

    /// Returns the registration that holds the items which the cluster and the source share for this patient.
    pub(crate) fn first_registration(&self, patient: Id) -> Id {
        self.first_registrations.get(&patient).copied().unwrap_or(patient)
    }
}

impl ImportRun<'_> {
    /// Returns the chart that the user chose for this reference. Without a decision, the doubt remains, and the report asks once.
    pub(super) async fn apply_decision(
        &mut self,
        place: ExportPosition,
        who: &PatientRef,
        need: LookupPurpose,
        unsure: UncertainPatient,
    ) -> Result<ChartRef, ItemError> {
        if !matches!(unsure.fault, Fault::OtherPatient | Fault::AmbiguousPatient) {
            return Err(unsure.into());
        }
        let phone: String = who.phone.chars().filter(char::is_ascii_digit).collect();
        let parts = [&who.id, &names::normalize(&who.name), &who.birth_date, &who.cpf, &phone];
        let label = self.labels.qualify(&content_label("reference", &parts.map(String::as_bytes)));
        let key = self.ledger.name(place);
        let decision = self.client.options.decisions.get(&key).copied();
        let chart = match (self.decisions.known.get(&label).copied(), decision.zip(unsure.likeliest)) {
            (Some(Some(chart)), _) => Some(chart),
            (Some(None), None) => return Err(unsure.into()),
            (_, given) => {
                let query = patient_query(self.client.secret_id(label.clone()).await?);
                let finding = self
                    .client
                    .compare_one(v1::ItemQuery { cpf: self.demographics_from_agenda(who).cpf, ..query })
                    .await?;
                match (self.stored_decision(&finding).await?, given) {
                    (None, Some((PatientDecision::SamePerson, chart))) => {
                        self.client.note_label(&finding, chart.patient).await?;
                        Some(chart)
                    }
                    (None, Some((PatientDecision::OtherPerson, not))) => {
                        Some(self.resolve_as_other_person(place, who, need, label.clone(), finding, not).await?)
                    }
                    (stored_decision, _) => stored_decision,
                }
            }
        };
        if self.decisions.known.len() < REMEMBERED_MAX {
            self.decisions.known.insert(label, chart);
        }
        let Some(chart) = chart else {
            self.report_held_patient(key.clone(), who, &unsure).await;
            return Err(unsure.into());
        };
        // A decision that contradicts the remembered one is reported as unused.
        if decision
            != Some(if Some(chart) == unsure.likeliest {
                PatientDecision::OtherPerson
            } else {
                PatientDecision::SamePerson
            })
        {
            self.decisions.unused.remove(&key);
        }
        Ok(chart)
    }

    async fn stored_decision(&self, finding: &v1::ItemFinding) -> Result<Option<ChartRef>, ItemError> {
        if finding.is_erased {
            return Err(ItemError::Erased);
        }
        let registration = match only(&finding.noted_patient_ids) {
            _ if finding.exists => finding.clone(),
            Some(noted) => self.client.compare_one(patient_query(id_from(noted)?)).await?,
            None => return Ok(None),
        };
        let ids = Id::from_wire(&registration.patient_id).ok().zip(Id::from_wire(&registration.unit_id).ok());
        Ok(ids.map(|(patient, unit)| ChartRef { patient, unit }))
    }

    /// Applies "another person": the number or the CPF is wrong, so the rest of the reference decides. A new person is
    /// registered.
    async fn resolve_as_other_person(
        &mut self,
        place: ExportPosition,
        who: &PatientRef,
        need: LookupPurpose,
        label: String,
        finding: v1::ItemFinding,
        not: ChartRef,
    ) -> Result<ChartRef, ItemError> {
        let rest = PatientRef { id: String::new(), alias: String::new(), cpf: String::new(), ..who.clone() };
        match self.look_up(place, &rest, LookupPurpose::Chart).await {
            Ok(chart) if chart != not => return self.client.note_label(&finding, chart.patient).await.map(|()| chart),
            Err(ItemError::UncertainPatient(mut unsure)) => {
                unsure.suspects.retain(|chart| *chart != not);
                if !unsure.suspects.is_empty() {
                    return Err(UncertainPatient::new(Fault::AmbiguousPatient, unsure.suspects).into());
                }
            }
            Ok(_) => {}
            Err(ItemError::Problem(problem)) if problem.fault == UNKNOWN => {}
            Err(error) => return Err(error),
        }
        let unit =
            if let LookupPurpose::Visit(unit) | LookupPurpose::Booking(Some(unit)) = need { unit } else { not.unit };
        let own = self.demographics_from_agenda(if finding.cpf_holder_id.is_empty() { who } else { &rest });
        let finding = v1::ItemFinding { cpf_holder_id: Default::default(), ..finding };
        self.register_named(IncomingPatient::new(place, label, unit, own), finding).await
    }

    async fn report_held_patient(&mut self, key: String, who: &PatientRef, unsure: &UncertainPatient) {
        let Some(likeliest) = unsure.likeliest.filter(|_| self.ledger.report.held.len() < ISSUES_MAX) else { return };
        let in_cluster = match self.client.patient(likeliest.patient, 0).await {
            Ok(stored) => identity::person(&plantao_client::patients::displayed_demographics(&stored)),
            // A dry run has not registered the patient.
            Err(_) => self.patient_index.persona_of(likeliest).map(|listed| listed.to_details()).unwrap_or_default(),
        };
        let in_source = PersonDetails { cpf: who.cpf.clone(), ..identity::person(&self.demographics_from_agenda(who)) };
        self.ledger.report.held.push(HeldPatient { key, patient_id: likeliest.patient, in_source, in_cluster });
    }

    pub(crate) fn report_unused_decisions(&mut self) {
        for key in std::mem::take(&mut self.decisions.unused) {
            self.ledger.report.issue(Issue::from_fault(&key, 0, Fault::NobodyToDecide));
        }
    }
}
