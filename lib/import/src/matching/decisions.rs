//! The user's decisions about doubtful patient references: "same person" or "another person".
//!
//! A decision covers all values of the reference, so it holds for every line with the same values, in this import and in later
//! ones. The cluster stores it under a label derived from the reference: as a note that leads to a patient, or as the
//! registration of a new patient.

use super::chart_lookup::{ChartLookup, LookupPurpose, UNKNOWN_PATIENT};
use super::incoming_patient::IncomingPatient;
use super::unlisted::CACHED_LOOKUPS_MAX;
use super::{identity, names, single_item};
use crate::client::parse_id;
use crate::client::patient_query;
use crate::labels::content_label;
use crate::ledger::{ChartRef, ItemError, ItemResult, UncertainPatient};
use crate::{HeldPatient, ISSUES_MAX, ImportOptions, ImportRun, Issue, PatientDecision, PersonDetails};
use plantao_import_read::{Fault, PatientRef};
use plantao_net::id::Id;
use plantao_proto::public::v1::ItemFinding;
use std::collections::{BTreeSet, HashMap};

#[derive(Default)]
pub(crate) struct PatientDecisions {
    /// The decided chart, by the label of a reference. `None` if nobody has decided.
    known: HashMap<String, Option<ChartRef>>,
    /// The keys of the caller's decisions that have not matched a patient yet.
    pub(crate) unused: BTreeSet<String>,
    /// Maps a second registration to the same person's registration under the source's UUID.
    pub(crate) first_registrations: HashMap<Id, Id>,
}

impl PatientDecisions {
    pub(crate) fn from_options(options: &ImportOptions) -> Self {
        Self { unused: options.decisions.keys().cloned().collect(), ..Self::default() }
    }

    /// Returns the registration that holds the items which the cluster and the source share for this patient.
    pub(crate) fn first_registration(&self, patient: Id) -> Id {
        self.first_registrations.get(&patient).copied().unwrap_or(patient)
    }
}

impl ImportRun<'_> {
    /// Returns the chart that the user chose for this reference. Without a decision, the doubt remains, and the report asks once.
    pub(super) async fn decided_chart(
        &mut self,
        lookup: ChartLookup<'_>,
        uncertain: UncertainPatient,
    ) -> ItemResult<ChartRef> {
        let ChartLookup { position, who, .. } = lookup;
        if !matches!(uncertain.fault, Fault::OtherPatient | Fault::AmbiguousPatient) {
            return Err(uncertain.into());
        }
        let phone: String = who.phone.chars().filter(char::is_ascii_digit).collect();
        let parts = [&who.id, &names::normalize_name(&who.name), &who.birth_date, &who.cpf, &phone];
        let label = self.labels.qualify_label(&content_label("reference", &parts.map(String::as_bytes)));
        let key = self.ledger.format_position(position);
        let decision = self.client.options.decisions.get(&key).copied();
        let chart = match (self.decisions.known.get(&label).copied(), decision.zip(uncertain.likeliest)) {
            (Some(Some(chart)), _) => Some(chart),
            (Some(None), None) => return Err(uncertain.into()),
            (_, given) => {
                let mut query = patient_query(self.client.secret_id(label.clone()).await?);
                query.cpf = self.demographics_from_agenda(who).cpf;
                let finding = self.client.compare_item(query).await?;
                match (self.stored_decision(&finding).await?, given) {
                    (None, Some((PatientDecision::SamePerson, chart))) => {
                        self.client.link_label(&finding, chart.patient).await?;
                        Some(chart)
                    }
                    (None, Some((PatientDecision::OtherPerson, excluded))) => {
                        Some(self.resolve_as_other_person(lookup, &label, finding, excluded).await?)
                    }
                    (stored_decision, _) => stored_decision,
                }
            }
        };
        if self.decisions.known.len() < CACHED_LOOKUPS_MAX {
            self.decisions.known.insert(label, chart);
        }
        let Some(chart) = chart else {
            self.report_held_patient(key.clone(), who, &uncertain).await;
            return Err(uncertain.into());
        };
        // A decision that contradicts the remembered one is reported as unused.
        let is_likeliest = Some(chart) == uncertain.likeliest;
        if decision != Some(if is_likeliest { PatientDecision::OtherPerson } else { PatientDecision::SamePerson }) {
            self.decisions.unused.remove(&key);
        }
        Ok(chart)
    }

    async fn stored_decision(&self, finding: &ItemFinding) -> ItemResult<Option<ChartRef>> {
        if finding.is_erased {
            return Err(ItemError::Erased);
        }
        let registration = match single_item(&finding.noted_patient_ids) {
            _ if finding.exists => finding.clone(),
            Some(noted) => self.client.compare_item(patient_query(parse_id(noted)?)).await?,
            None => return Ok(None),
        };
        let ids = Id::from_wire(&registration.patient_id).ok().zip(Id::from_wire(&registration.unit_id).ok());
        Ok(ids.map(|(patient, unit)| ChartRef { patient, unit }))
    }

    /// Applies "another person": the number or the CPF is wrong, so the rest of the reference decides. A new person is
    /// registered.
    async fn resolve_as_other_person(
        &mut self,
        lookup: ChartLookup<'_>,
        label: &str,
        finding: ItemFinding,
        excluded_chart: ChartRef,
    ) -> ItemResult<ChartRef> {
        let ChartLookup { position, who, purpose } = lookup;
        let rest = PatientRef { id: String::new(), alias: String::new(), cpf: String::new(), ..who.clone() };
        match self.look_up_chart(ChartLookup { position, who: &rest, purpose: LookupPurpose::Chart }).await {
            Ok(chart) if chart != excluded_chart => {
                return self.client.link_label(&finding, chart.patient).await.map(|()| chart);
            }
            Err(ItemError::UncertainPatient(mut uncertain)) => {
                uncertain.possible_charts.retain(|chart| *chart != excluded_chart);
                if !uncertain.possible_charts.is_empty() {
                    return Err(UncertainPatient::new(Fault::AmbiguousPatient, uncertain.possible_charts).into());
                }
            }
            Ok(_) => {}
            Err(error) if error.is_fault(UNKNOWN_PATIENT) => {}
            Err(error) => return Err(error),
        }
        let unit = match purpose {
            LookupPurpose::Visit(unit) | LookupPurpose::Booking(Some(unit)) => unit,
            _ => excluded_chart.unit,
        };
        let own = self.demographics_from_agenda(if finding.cpf_holder_id.is_empty() { who } else { &rest });
        let finding = ItemFinding { cpf_holder_id: Default::default(), ..finding };
        self.register_referenced_patient(IncomingPatient::new(position, label.to_owned(), unit, own), finding).await
    }

    async fn report_held_patient(&mut self, key: String, who: &PatientRef, uncertain: &UncertainPatient) {
        let Some(likeliest) = uncertain.likeliest.filter(|_| self.ledger.report.held.len() < ISSUES_MAX) else {
            return;
        };
        let in_cluster = match self.client.read_patient(likeliest.patient, 0).await {
            Ok(stored) => identity::person_details(&plantao_client::patients::displayed_demographics(&stored)),
            // A dry run has not registered the patient.
            Err(_) => self.patient_index.details_of_chart(likeliest).unwrap_or_default(),
        };
        let in_source =
            PersonDetails { cpf: who.cpf.clone(), ..identity::person_details(&self.demographics_from_agenda(who)) };
        self.ledger.report.held.push(HeldPatient { key, patient_id: likeliest.patient, in_source, in_cluster });
    }

    pub(crate) fn report_unused_decisions(&mut self) {
        for key in std::mem::take(&mut self.decisions.unused) {
            self.ledger.report.add_issue(Issue::from_fault(&key, 0, Fault::NobodyToDecide));
        }
    }
}
