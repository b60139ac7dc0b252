//! The user's decisions about doubtful patient references: "same person" or "another person".
//!
//! A decision covers all values of the reference, so it holds for every line with the same values, in this import and in later
//! ones. The cluster stores it under a label derived from the reference: as a note that leads to a patient, or as the
//! registration of a new patient.

use super::arrival::Arrival;
use super::charts::{Need, UNKNOWN};
use super::directory::only;
use super::identity;
use super::intake::{Fault, Place, Who};
use super::labels::derived;
use super::ledger::{Trouble, Unsure};
use super::network::id_from;
use super::roster::Chart;
use super::run::Run;
use super::strangers::{REMEMBERED_MAX, patient_query};
use super::{Decision, HeldPatient, ISSUES_MAX, ImportOptions, Issue, Person, names};
use crate::id::Id;
use plantao_proto::public::v1;
use std::collections::{BTreeSet, HashMap};

pub(super) struct Decisions {
    /// The decided chart, by the label of a reference. `None` if nobody has decided.
    known: HashMap<String, Option<Chart>>,
    /// The keys of the caller's decisions that have not matched a patient yet.
    pub(super) unused: BTreeSet<String>,
    /// Maps a second registration to the same person's registration under the source's UUID.
    pub(super) firsts: HashMap<Id, Id>,
}

impl Decisions {
    pub(super) fn of(options: &ImportOptions) -> Self {
        Self { known: HashMap::new(), unused: options.decisions.keys().cloned().collect(), firsts: HashMap::new() }
    }

    /// Returns the registration that holds the items which the cluster and the source share for this patient.
    pub(super) fn first_registration(&self, patient: Id) -> Id {
        self.firsts.get(&patient).copied().unwrap_or(patient)
    }
}

impl Run<'_> {
    /// Returns the chart that the user chose for this reference. Without a decision, the doubt remains, and the report asks once.
    pub(super) async fn decided(
        &mut self,
        place: Place,
        who: &Who,
        need: Need,
        unsure: Unsure,
    ) -> Result<Chart, Trouble> {
        if !matches!(unsure.fault, Fault::OtherPatient | Fault::AmbiguousPatient) {
            return Err(unsure.into());
        }
        let phone: String = who.phone.chars().filter(char::is_ascii_digit).collect();
        let parts = [&who.id, &names::normal(&who.name), &who.birth_date, &who.cpf, &phone];
        let label = self.labels.named(&derived("reference", &parts.map(String::as_bytes)));
        let key = self.ledger.name(place);
        let decision = self.network.options.decisions.get(&key).copied();
        let chart = match (self.decisions.known.get(&label).copied(), decision.zip(unsure.likeliest)) {
            (Some(Some(chart)), _) => Some(chart),
            (Some(None), None) => return Err(unsure.into()),
            (_, given) => {
                let query = patient_query(self.network.secret_id(label.clone()).await?);
                let finding =
                    self.network.compare_one(v1::ItemQuery { cpf: self.only_named(who).cpf, ..query }).await?;
                match (self.remembered(&finding).await?, given) {
                    (None, Some((Decision::SamePerson, chart))) => {
                        self.network.note_label(&finding, chart.patient).await?;
                        Some(chart)
                    }
                    (None, Some((Decision::OtherPerson, not))) => {
                        Some(self.other_person((place, who, need), (label.clone(), finding), not).await?)
                    }
                    (remembered, _) => remembered,
                }
            }
        };
        if self.decisions.known.len() < REMEMBERED_MAX {
            self.decisions.known.insert(label, chart);
        }
        let Some(chart) = chart else {
            self.ask_about(key.clone(), who, &unsure).await;
            return Err(unsure.into());
        };
        // A decision that contradicts the remembered one is reported as unused.
        if decision != Some(if Some(chart) == unsure.likeliest { Decision::OtherPerson } else { Decision::SamePerson })
        {
            self.decisions.unused.remove(&key);
        }
        Ok(chart)
    }

    async fn remembered(&self, finding: &v1::ItemFinding) -> Result<Option<Chart>, Trouble> {
        if finding.is_erased {
            return Err(Trouble::Erased);
        }
        let registration = match only(&finding.noted_patient_ids) {
            _ if finding.exists => finding.clone(),
            Some(noted) => self.network.compare_one(patient_query(id_from(noted)?)).await?,
            None => return Ok(None),
        };
        let ids = Id::from_wire(&registration.patient_id).ok().zip(Id::from_wire(&registration.unit_id).ok());
        Ok(ids.map(|(patient, unit)| Chart { patient, unit }))
    }

    /// Applies "another person": the number or the CPF is wrong, so the rest of the reference decides. A new person is
    /// registered.
    async fn other_person(
        &mut self,
        (place, who, need): (Place, &Who, Need),
        (label, finding): (String, v1::ItemFinding),
        not: Chart,
    ) -> Result<Chart, Trouble> {
        let rest = Who { id: String::new(), alias: String::new(), cpf: String::new(), ..who.clone() };
        match self.look_up(place, &rest, Need::Chart).await {
            Ok(chart) if chart != not => return self.network.note_label(&finding, chart.patient).await.map(|()| chart),
            Err(Trouble::Unsure(mut unsure)) => {
                unsure.suspects.retain(|chart| *chart != not);
                match unsure.suspects[..] {
                    [] => {}
                    _ => return Err(Unsure::new(Fault::AmbiguousPatient, unsure.suspects).into()),
                }
            }
            Ok(_) => {}
            Err(Trouble::Problem(problem)) if problem.fault == UNKNOWN => {}
            Err(trouble) => return Err(trouble),
        }
        let unit = if let Need::Visit(unit) | Need::Booking(Some(unit)) = need { unit } else { not.unit };
        let own = self.only_named(if finding.cpf_holder_id.is_empty() { who } else { &rest });
        let finding = v1::ItemFinding { cpf_holder_id: Default::default(), ..finding };
        self.register_named(Arrival::new(place, label, unit, own), finding).await
    }

    async fn ask_about(&mut self, key: String, who: &Who, unsure: &Unsure) {
        let Some(likeliest) = unsure.likeliest.filter(|_| self.ledger.report.held.len() < ISSUES_MAX) else { return };
        let in_network = match self.network.patient(likeliest.patient, 0).await {
            Ok(stored) => identity::person(&crate::patients::shown(&stored)),
            // A dry run has not registered the patient.
            Err(_) => self.roster.persona_of(likeliest).map(|listed| listed.shown()).unwrap_or_default(),
        };
        let in_source = Person { cpf: who.cpf.clone(), ..identity::person(&self.only_named(who)) };
        self.ledger.report.held.push(HeldPatient { key, patient_id: likeliest.patient, in_source, in_network });
    }

    pub(super) fn report_unused_decisions(&mut self) {
        for key in std::mem::take(&mut self.decisions.unused) {
            self.ledger.report.issue(Issue::of_fault(&key, 0, Fault::NobodyToDecide));
        }
    }
}
