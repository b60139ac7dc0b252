//! Matches one patient of a source to a chart, or finds the reason why none of their data may be imported.
//!
//! ```text
//! id is free ─┬► CPF is free ──────────────────────────────────► register
//!             └► CPF is somebody's ─┬► the same person ────────► their chart
//!                                   ├► another (a child) ──────► register without the CPF
//!                                   └► perhaps ─┐
//! id is taken ─┬► the same person ─► their chart, corrected by an update
//!              └► perhaps, or another ──────────┴► held back ─► a person decides ─► register under a second id
//! CPF and name are an erased patient's ─► skipped, and the label is noted as erased
//! id is erased ─► skipped, unless the line is of somebody else who has a second id
//! ```
//! The *second id* derives from the first id and the patient's identity, so a decision also holds for later imports. For "the
//! same person", the second registration is merged into the cluster's, which overwrites nothing and can be undone.
//! If a chart is not under the label's own id, the cluster notes that, because an erasure leaves nothing else to find it by.

use super::identity::{self, Agreement, Persona};
use super::intake::values::key;
use super::intake::{Export, Fault, Place};
use super::labels::{derived, is_uuid, sha256};
use super::ledger::{Change, Outcome, Trouble};
use super::lost_columns::check_patient;
use super::network::{Network, check_whole, id_from};
use super::own::Line;
use super::{Decision, HeldPatient};
use crate::error::Error;
use crate::id::Id;
use plantao_message::code;
use plantao_proto::public::v1;
use plantao_proto::public::v1::batch_write::Write;
use std::sync::Arc;

/// Whether the patient's row may be truncated.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Ending {
    Whole,
    /// The row is the file's last, and has no line end.
    Open,
    /// Like `Open`, but the source's earlier files had a final line end.
    Lost,
}

/// The state of the source's id for this patient.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Number {
    Plain,
    /// The registration under this id may be another person's.
    Contested,
    /// An earlier import left this id in doubt, and the user has decided in this import.
    Decided(Id),
    /// An earlier update has overwritten this registration with somebody who may be another person.
    Overwritten(Id),
}

/// A patient of the source who is being matched to a chart.
pub(super) struct Arrival {
    pub(super) place: Place,
    /// The patient's label in the source, and the label as the cluster knows it.
    pub(super) label: String,
    pub(super) named: String,
    /// Whether the label is the source's own, and not derived from the row.
    pub(super) has_id: bool,
    /// The value for [`HeldPatient::key`].
    pub(super) key: String,
    pub(super) decision: Option<Decision>,
    pub(super) unit: Id,
    pub(super) who: v1::Demographics,
    pub(super) is_cpf_set_aside: bool,
    pub(super) ending: Ending,
    /// Set if the patient has a row of their own in the export.
    pub(super) export: Option<Arc<Export>>,
    pub(super) number: Number,
    /// A stored patient who is missing from the export, and who may be this patient before a correction.
    pub(super) lookalike: Option<Box<v1::Patient>>,
    /// The registration that receives the patient's data, once that is certain.
    pub(super) chart: Option<Id>,
    /// The registration under the source's UUID, if the chart is a different registration of the same person.
    pub(super) first: Option<Id>,
}

impl Arrival {
    pub(super) fn new(place: Place, named: String, unit: Id, who: v1::Demographics) -> Self {
        let (label, key) = (String::new(), String::new());
        Self {
            place,
            label,
            named,
            has_id: false,
            key,
            decision: None,
            unit,
            who,
            is_cpf_set_aside: false,
            ending: Ending::Whole,
            export: None,
            number: Number::Plain,
            lookalike: None,
            chart: None,
            first: None,
        }
    }

    pub(super) fn query(&self, id: Id) -> v1::ItemQuery {
        v1::ItemQuery {
            kind: v1::ItemKind::Patient.into(),
            id: id.to_wire(),
            unit_id: self.unit.to_wire(),
            sha256: sha256(&self.who.document),
            cpf: self.who.cpf.clone(),
            ..Default::default()
        }
    }

    /// Builds the first query for a row, which also asks whether this person was erased under another label.
    pub(super) fn first_query(&self, id: Id, network: &Network) -> v1::ItemQuery {
        // The patients of an extract were registered after their erasure, or are known as erased by their ids.
        let name = if network.is_extract { String::new() } else { self.who.name.clone() };
        v1::ItemQuery { name, birth_date: self.who.birth_date.clone(), ..self.query(id) }
    }

    pub(super) async fn settle(mut self, network: &Network, finding: v1::ItemFinding) -> (Self, Outcome) {
        let outcome = self.place_in(network, finding.clone()).await;
        if let Some(chart) = self.chart
            && let Err(trouble) = Box::pin(self.link(network, &finding, chart)).await
        {
            self.chart = None;
            return (self, Err(trouble));
        }
        (self, outcome)
    }

    async fn link(&mut self, network: &Network, finding: &v1::ItemFinding, chart: Id) -> Result<(), Trouble> {
        network.note_label(finding, chart).await?;
        let id = id_from(&finding.id)?;
        if id != chart && finding.exists && !finding.is_erased && is_uuid(&self.named) {
            let is_same = match self.decision {
                Some(decision) => decision == Decision::SamePerson,
                None => network.main_registration(id).await? == network.main_registration(chart).await?,
            };
            self.first = is_same.then_some(id);
        }
        Ok(())
    }

    async fn place_in(&mut self, network: &Network, mut finding: v1::ItemFinding) -> Outcome {
        if finding.is_denied {
            return Err(Fault::Denied.into());
        }
        if finding.is_erased_person {
            let erased_labels = vec![self.named.clone()];
            network.note_origins(v1::NoteOriginsRequest { erased_labels, ..Default::default() }).await?;
        }
        let id = id_from(&finding.id)?;
        if self.ending == Ending::Lost && !(finding.exists && finding.is_same) {
            return Err(Fault::OpenLine.into());
        }
        if finding.is_in_doubt && !finding.is_erased {
            if self.decision.is_some() {
                self.number = Number::Decided(id);
            } else if network.options.is_update && network.options.source.is_some() {
                // The source may have mixed two people under this id, so the doubt remains even if the first person is back.
                let stored = network.patient(id, 0).await?;
                return Err(
                    self.held(&stored, identity::under_one_id(&Persona::of(&self.who), &Persona::of_stored(&stored)))?
                );
            }
        }
        let has_noted_holder = finding.noted_patient_ids.contains(&finding.cpf_holder_id);
        // With no registration to compare with, only an existing second id shows that the line is another person with this label.
        if !finding.noted_patient_ids.is_empty() && (finding.is_erased || !(finding.exists || has_noted_holder)) {
            let second = Box::pin(self.second_registration(network)).await?;
            if second.exists {
                return Box::pin(self.follow(network, second)).await;
            }
        }
        if finding.is_erased && (finding.exists || !has_noted_holder) {
            return Err(Trouble::Erased);
        }
        if !finding.exists {
            if let Ok(holder) = Id::from_wire(&finding.cpf_holder_id) {
                return Box::pin(self.meet_cpf_holder(network, id, holder)).await;
            }
            if let Some(stored) = self.lookalike.take() {
                let second = Box::pin(self.second_registration(network)).await?;
                return Box::pin(self.decide(network, second, &stored, Agreement::Perhaps)).await;
            }
            match self.register(network, id).await {
                Err(Trouble::Call(Error::Refused(refusal))) if let Some(holder) = refusal.existing_patient => {
                    return Box::pin(self.meet_cpf_holder(network, id, holder)).await;
                }
                // A concurrent import has registered the patient first.
                Err(Trouble::Different(_)) => {}
                Err(trouble) if trouble.refusal() == Some(code::ALREADY_EXISTS) => {}
                outcome => return outcome,
            }
            finding = network.compare_one(self.query(id)).await?;
        }
        // Two units may each have a patient 1 with the same name and no other data.
        let is_told = is_uuid(&self.named) || !self.who.cpf.is_empty() || !self.who.birth_date.is_empty();
        if finding.is_same && (is_told || finding.unit_id == self.unit.to_wire()) {
            self.chart = Some(id);
            if network.options.is_dry_run && finding.version > 1 && !finding.is_changed_by_staff {
                let (ours, first) = (Persona::of(&self.who), Persona::of_stored(&network.patient(id, 1).await?));
                if identity::under_one_id(&ours, &first) != Agreement::Same && !identity::is_correction(&ours, &first) {
                    self.number = Number::Overwritten(id);
                }
            }
            return Ok(Change::Unchanged);
        }
        Box::pin(self.meet_id_holder(network, id, finding)).await
    }

    async fn meet_id_holder(&mut self, network: &Network, id: Id, finding: v1::ItemFinding) -> Outcome {
        let second = self.second_registration(network).await?;
        if second.exists && self.decision.is_none() {
            return self.follow(network, second).await;
        }
        let stored = network.patient(id, 0).await?;
        let theirs = stored.demographics.clone().unwrap_or_default();
        let (persona, known) = (Persona::of(&self.who), Persona::of(&theirs));
        let under_id = if is_uuid(&self.named) { identity::under_one_uuid } else { identity::under_one_id };
        let mut agreement = under_id(&persona, &known);
        // The line may match the first version, if somebody has since corrected the name and the birth date.
        if agreement != Agreement::Same && stored.version > 1 && !identity::contradict(&self.who.cpf, &theirs.cpf) {
            let first = network.patient(id, 1).await?.demographics.unwrap_or_default();
            if under_id(&persona, &Persona::of(&first)) == Agreement::Same {
                agreement = Agreement::Same;
            }
        }
        let is_in_unit = stored.unit_id == self.unit.to_wire();
        let is_known_source = network.is_named_source(finding.is_of_source);
        let is_correction = (is_in_unit || is_known_source) && identity::is_correction(&persona, &known);
        // A derived label holds the name and a telephone number, but labels stored by early imports may lack the number.
        let has_same_phone = !self.has_id
            && self.who.birth_date.is_empty()
            && self.who.cpf.is_empty()
            && !self.who.phones.is_empty()
            && (finding.is_changed_by_staff || persona.against(&known).phone != Some(false));
        let is_same = match self.decision {
            _ if second.exists => false,
            _ if agreement == Agreement::Same => true,
            Some(Decision::SamePerson) => network.options.is_update && is_known_source && !finding.is_changed_by_staff,
            Some(Decision::OtherPerson) => false,
            None => (is_correction && network.options.is_update) || has_same_phone,
        };
        if is_same {
            self.correct(network, &finding, stored).await
        } else {
            // A mistyped birth date does not contest the id. It only waits for an update.
            if self.decision.is_none() && !(is_correction && is_known_source) {
                self.number = Number::Contested;
            }
            self.decide(network, second, &stored, agreement).await
        }
    }

    async fn meet_cpf_holder(&mut self, network: &Network, id: Id, holder: Id) -> Outcome {
        let mut finding = network.compare_one(self.query(holder)).await?;
        if finding.is_erased {
            return Err(Trouble::Erased);
        }
        if finding.is_same {
            self.chart = Some(holder);
            return Ok(Change::Unchanged);
        }
        let second = self.second_registration(network).await?;
        if second.exists && self.decision.is_none() {
            return self.follow(network, second).await;
        }
        let stored = network.patient(holder, 0).await?;
        match identity::under_one_cpf(
            &Persona::of(&self.who),
            &Persona::of(&stored.demographics.clone().unwrap_or_default()),
        ) {
            Agreement::Same if !second.exists => {
                // A source may correct only the patients that it registered.
                finding.is_changed_by_staff |= !finding.is_of_source;
                self.correct(network, &finding, stored).await
            }
            Agreement::Other if self.decision.is_none() => {
                self.set_cpf_aside();
                self.register(network, id).await
            }
            agreement => self.decide(network, second, &stored, agreement).await,
        }
    }

    async fn second_registration(&self, network: &Network) -> Result<v1::ItemFinding, Trouble> {
        let (name, who) = (key(&self.who.name), &self.who);
        let parts = [
            self.named.as_bytes(),
            name.as_bytes(),
            who.birth_date.as_bytes(),
            who.cpf.as_bytes(),
            self.unit.as_bytes(),
        ];
        let id = network.secret_id(derived("second", &parts)).await?;
        let second = network.compare_one(self.query(id)).await?;
        if second.is_erased { Err(Trouble::Erased) } else { Ok(second) }
    }

    /// Continues with a second registration that an earlier decision created.
    async fn follow(&mut self, network: &Network, second: v1::ItemFinding) -> Outcome {
        let id = id_from(&second.id)?;
        if second.is_same {
            self.chart = Some(id);
            return Ok(Change::Unchanged);
        }
        let stored = network.patient(id, 0).await?;
        self.correct(network, &second, stored).await
    }

    async fn decide(
        &mut self,
        network: &Network,
        second: v1::ItemFinding,
        stored: &v1::Patient,
        agreement: Agreement,
    ) -> Outcome {
        let theirs = stored.demographics.clone().unwrap_or_default();
        let Some(decision) = self.decision else { return Err(self.held(stored, agreement)?) };
        // A merge of two registrations that both have a CPF is refused.
        if !second.cpf_holder_id.is_empty() || (decision == Decision::SamePerson && !theirs.cpf.is_empty()) {
            self.set_cpf_aside();
            self.is_cpf_set_aside &= decision == Decision::OtherPerson;
        }
        let id = id_from(&second.id)?;
        let change = if second.exists { Change::Unchanged } else { self.register(network, id).await? };
        self.chart = None;
        if decision == Decision::SamePerson {
            let main_id = if stored.merged_into_id.is_empty() { &stored.id } else { &stored.merged_into_id }.clone();
            let request = v1::MergePatientsRequest { header: None, duplicate_id: id.to_wire(), main_id, undo: false };
            network.write(|cluster| cluster.merge_patients(request)).await?;
        }
        self.chart = Some(id);
        Ok(change)
    }

    fn held(&self, stored: &v1::Patient, agreement: Agreement) -> Result<Trouble, Error> {
        let patient = Box::new(HeldPatient {
            key: self.key.clone(),
            patient_id: id_from(&stored.id)?,
            in_source: identity::person(&self.who),
            in_network: identity::person(&stored.demographics.clone().unwrap_or_default()),
        });
        Ok(Trouble::Unproven { agrees: agreement != Agreement::Other, fields: self.differences(stored), patient })
    }

    /// Handles a `stored` patient who is this person. An update applies the source's data, but an empty value erases nothing: an
    /// export that lost a column must not delete every telephone number.
    async fn correct(&mut self, network: &Network, finding: &v1::ItemFinding, stored: v1::Patient) -> Outcome {
        self.chart = Some(id_from(&stored.id)?);
        let fields = self.differences(&stored);
        let stored_document = stored.demographics.as_ref().map_or(&[][..], |theirs| &theirs.document);
        // A column that a correction has explained leaves the kept columns. That must not look like a change in the source.
        let is_explained = !network.options.is_update && keeps_less(&self.who.document, stored_document);
        let is_own = || Line::of(&self.who.document, &stored.id).is_some_and(|line| line.shows_patient(&stored));
        // A node that hides a column reorders the rest, so the documents are compared as JSON.
        let parsed = |document| serde_json::from_slice::<serde_json::Value>(document).ok();
        let is_as_shown = || {
            fields == ["other data"]
                && parsed(&self.who.document).is_some_and(|ours| Some(ours) == parsed(stored_document))
        };
        if fields.is_empty() || is_explained || is_own() || is_as_shown() {
            return Ok(Change::Unchanged);
        }
        network.check_update(finding, fields)?;
        if let Some(export) = &self.export {
            check_patient(network, export, self.place, &self.who.document, stored_document)?;
        }
        if let Some(theirs) = stored.demographics.as_ref().filter(|_| self.ending != Ending::Whole) {
            check_whole(&self.who.document, &theirs.document)?;
        }
        if !finding.cpf_holder_id.is_empty() {
            self.set_cpf_aside();
        }
        let (mut ours, theirs) = (self.who.clone(), stored.demographics.unwrap_or_default());
        let speaks_of_death = String::from_utf8_lossy(&ours.document).contains("\"deceased");
        let death = crate::patients::death(&theirs).filter(|_| !speaks_of_death);
        ours.death = death.map(|day| {
            if day.parse::<jiff::civil::Date>().is_ok() { day } else { crate::clinical::UNKNOWN_DAY.to_owned() }
        });
        for (ours, theirs) in
            [(&mut ours.cpf, theirs.cpf), (&mut ours.birth_date, theirs.birth_date), (&mut ours.email, theirs.email)]
        {
            if ours.is_empty() {
                *ours = theirs;
            }
        }
        if ours.phones.is_empty() {
            ours.phones = theirs.phones;
        }
        let query = self.query(id_from(&stored.id)?);
        let request = v1::AmendPatientRequest {
            header: None,
            patient_id: stored.id,
            // Uses the finding's version, because staff may have changed the patient since the comparison.
            seen_version: finding.version,
            demographics: Some(ours),
        };
        let amended = network.gather(Write::AmendPatient(request)).await;
        network.ignore_concurrent_duplicate(amended.map(|_| Change::Updated), &query).await
    }

    fn differences(&self, stored: &v1::Patient) -> Vec<&'static str> {
        identity::differences(&self.who, &stored.demographics.clone().unwrap_or_default())
    }

    pub(super) fn set_cpf_aside(&mut self) {
        self.is_cpf_set_aside |= !std::mem::take(&mut self.who.cpf).is_empty();
    }

    async fn register(&mut self, network: &Network, id: Id) -> Outcome {
        let (patient_id, unit_id, demographics) = (id.to_wire(), self.unit.to_wire(), Some(self.who.clone()));
        let request = v1::RegisterPatientRequest { header: None, patient_id, unit_id, demographics };
        let change = match network.gather(Write::RegisterPatient(request)).await? {
            Some(written) if !written.changed && written.kept_content == v1::KeptContent::Same => Change::Unchanged,
            Some(written) if !written.changed => return Err(Trouble::Different(Vec::new())),
            _ => Change::New,
        };
        self.chart = Some(id);
        Ok(change)
    }
}

/// Whether a document is the stored one without some of its kept columns.
fn keeps_less(ours: &[u8], stored: &[u8]) -> bool {
    let parts = |document| {
        let mut resource: serde_json::Map<String, serde_json::Value> = serde_json::from_slice(document).ok()?;
        let columns = resource.remove("extension").and_then(|it| it.as_array().cloned()).unwrap_or_default();
        Some((resource, columns))
    };
    parts(ours).zip(parts(stored)).is_some_and(|((ours, kept), (stored, all))| {
        ours == stored && kept.len() < all.len() && kept.iter().all(|column| all.contains(column))
    })
}
