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

use super::identity::{
    self, IdentityMatch, PersonIdentity, compare_sharing_cpf, compare_sharing_id, compare_sharing_uuid,
};
use crate::client::{ImportClient, check_not_truncated, parse_id, patient_query};
use crate::labels::{content_label, is_uuid, sha256};
use crate::ledger::{ItemChange, ItemError, ItemOutcome, ItemResult};
use crate::lost_titles::{columns_to_check, lost_titles, refuse_if_columns_lost};
use crate::own_items::ExportedResource;
use crate::{HeldPatient, PatientDecision};
use plantao_client::clinical::UNKNOWN_DAY;
use plantao_client::error::Error;
use plantao_import_read::values::comparison_key;
use plantao_import_read::{Export, ExportPosition, Fault};
use plantao_net::id::Id;
use plantao_proto::public::v1::batch_write::Write;
use plantao_proto::public::v1::{self, ItemFinding};
use plantao_text::code;
use std::sync::Arc;

/// Whether the patient's row may be truncated.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum RowEnding {
    Whole,
    /// The row is the file's last, and has no line end.
    Open,
    /// Like `Open`, but the source's earlier files had a final line end.
    Lost,
}

/// The state of the source's id for this patient.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum SourceIdState {
    Plain,
    /// The registration under this id may be another person's.
    Contested,
    /// An earlier import left this id in doubt, and the user has decided in this import.
    Decided(Id),
    /// An earlier update has overwritten this registration with somebody who may be another person.
    Overwritten(Id),
}

/// A patient of the source who is being matched to a chart.
pub(crate) struct IncomingPatient {
    pub(crate) position: ExportPosition,
    /// The patient's label in the source, and the label as the cluster knows it.
    pub(crate) label: String,
    pub(crate) qualified_label: String,
    /// Whether the label is the source's own, and not derived from the row.
    pub(crate) has_id: bool,
    /// The value for [`HeldPatient::key`].
    pub(crate) key: String,
    pub(crate) decision: Option<PatientDecision>,
    pub(crate) unit: Id,
    pub(crate) who: v1::Demographics,
    pub(crate) is_cpf_set_aside: bool,
    pub(crate) row_ending: RowEnding,
    /// Set if the patient has a row of their own in the export.
    pub(crate) export: Option<Arc<Export>>,
    pub(crate) id_state: SourceIdState,
    /// A stored patient who is missing from the export, and who may be this patient before a correction.
    pub(super) lookalike: Option<Box<v1::Patient>>,
    /// The registration that receives the patient's data, once that is certain.
    pub(crate) chart: Option<Id>,
    /// The registration under the source's UUID, if the chart is a different registration of the same person.
    pub(crate) first_registration: Option<Id>,
}

impl IncomingPatient {
    pub(crate) fn new(position: ExportPosition, qualified_label: String, unit: Id, who: v1::Demographics) -> Self {
        Self {
            position,
            label: String::new(),
            qualified_label,
            has_id: false,
            key: String::new(),
            decision: None,
            unit,
            who,
            is_cpf_set_aside: false,
            row_ending: RowEnding::Whole,
            export: None,
            id_state: SourceIdState::Plain,
            lookalike: None,
            chart: None,
            first_registration: None,
        }
    }

    pub(crate) fn item_query(&self, id: Id) -> v1::ItemQuery {
        let v1::Demographics { document, cpf, .. } = &self.who;
        v1::ItemQuery { unit_id: self.unit.to_wire(), sha256: sha256(document), cpf: cpf.clone(), ..patient_query(id) }
    }

    fn identity(&self) -> PersonIdentity<'static> {
        PersonIdentity::from_values(&self.who)
    }

    /// Builds the first query for a row, which also asks whether this person was erased under another label.
    pub(crate) fn query_with_erasure_check(&self, id: Id, client: &ImportClient) -> v1::ItemQuery {
        // The patients of an extract were registered after their erasure, or are known as erased by their ids.
        let name = if client.is_extract { String::new() } else { self.who.name.clone() };
        v1::ItemQuery { name, birth_date: self.who.birth_date.clone(), ..self.item_query(id) }
    }

    pub(crate) async fn resolve_chart(mut self, client: &ImportClient, finding: ItemFinding) -> (Self, ItemOutcome) {
        let outcome = self.match_or_register(client, finding.clone()).await;
        if let Some(chart) = self.chart
            && let Err(error) = Box::pin(self.link_label(client, &finding, chart)).await
        {
            self.chart = None;
            return (self, Err(error));
        }
        (self, outcome)
    }

    async fn link_label(&mut self, client: &ImportClient, finding: &ItemFinding, chart: Id) -> ItemResult<()> {
        client.link_label(finding, chart).await?;
        let id = parse_id(&finding.id)?;
        if id != chart && finding.exists && !finding.is_erased && is_uuid(&self.qualified_label) {
            let is_same = match self.decision {
                Some(decision) => decision == PatientDecision::SamePerson,
                None => client.main_registration(id).await? == client.main_registration(chart).await?,
            };
            self.first_registration = is_same.then_some(id);
        }
        Ok(())
    }

    async fn match_or_register(&mut self, client: &ImportClient, mut finding: ItemFinding) -> ItemOutcome {
        if finding.is_denied {
            return Err(Fault::Denied.into());
        }
        if finding.is_erased_person {
            let erased_labels = vec![self.qualified_label.clone()];
            client.record_origins(v1::NoteOriginsRequest { erased_labels, ..Default::default() }).await?;
        }
        let id = parse_id(&finding.id)?;
        if self.row_ending == RowEnding::Lost && !(finding.exists && finding.is_same) {
            return Err(Fault::OpenLine.into());
        }
        if finding.is_in_doubt && !finding.is_erased {
            if self.decision.is_some() {
                self.id_state = SourceIdState::Decided(id);
            } else if client.options.is_update && client.options.source.is_some() {
                // The source may have mixed two people under this id, so the doubt remains even if the first person is back.
                let stored = client.read_patient(id, 0).await?;
                let agreement = compare_sharing_id(&self.identity(), &PersonIdentity::from_stored(&stored));
                return Err(self.hold_for_decision(&stored, agreement)?);
            }
        }
        let has_noted_holder = finding.noted_patient_ids.contains(&finding.cpf_holder_id);
        // With no registration to compare with, only an existing second id shows that the line is another person with this label.
        if !finding.noted_patient_ids.is_empty() && (finding.is_erased || !(finding.exists || has_noted_holder)) {
            let second = Box::pin(self.second_registration(client)).await?;
            if second.exists {
                return Box::pin(self.reuse_second_registration(client, second)).await;
            }
        }
        if finding.is_erased && (finding.exists || !has_noted_holder) {
            return Err(ItemError::Erased);
        }
        if !finding.exists {
            if let Ok(holder) = Id::from_wire(&finding.cpf_holder_id) {
                return Box::pin(self.compare_with_cpf_holder(client, id, holder)).await;
            }
            if let Some(stored) = self.lookalike.take() {
                let second = Box::pin(self.second_registration(client)).await?;
                return Box::pin(self.apply_user_decision(client, second, &stored, IdentityMatch::Perhaps)).await;
            }
            match self.register_patient(client, id).await {
                Err(ItemError::Call(Error::Refused(refusal))) if let Some(holder) = refusal.existing_patient => {
                    return Box::pin(self.compare_with_cpf_holder(client, id, holder)).await;
                }
                // A concurrent import has registered the patient first.
                Err(ItemError::Different(_)) => {}
                Err(error) if error.refusal_code() == Some(code::ALREADY_EXISTS) => {}
                outcome => return outcome,
            }
            finding = client.compare_item(self.item_query(id)).await?;
        }
        // Two units may each have a patient 1 with the same name and no other data.
        let has_details = is_uuid(&self.qualified_label) || !self.who.cpf.is_empty() || !self.who.birth_date.is_empty();
        if finding.is_same && (has_details || finding.unit_id == self.unit.to_wire()) {
            self.chart = Some(id);
            let was_updated_by_import = finding.version > 1 && !finding.is_changed_by_staff;
            if client.options.is_dry_run && was_updated_by_import && self.differs_from_first_version(client, id).await?
            {
                self.id_state = SourceIdState::Overwritten(id);
            }
            return Ok(ItemChange::Unchanged);
        }
        Box::pin(self.compare_with_id_holder(client, id, finding)).await
    }

    /// Whether the first version of registration `id` may be another person, whom an update has overwritten.
    async fn differs_from_first_version(&self, client: &ImportClient, id: Id) -> ItemResult<bool> {
        let original = PersonIdentity::from_stored(&client.read_patient(id, 1).await?);
        let ours = self.identity();
        Ok(compare_sharing_id(&ours, &original) != IdentityMatch::Same && !identity::is_correction(&ours, &original))
    }

    async fn compare_with_id_holder(&mut self, client: &ImportClient, id: Id, finding: ItemFinding) -> ItemOutcome {
        let second = self.second_registration(client).await?;
        if second.exists && self.decision.is_none() {
            return self.reuse_second_registration(client, second).await;
        }
        let stored = client.read_patient(id, 0).await?;
        let theirs = stored.demographics.clone().unwrap_or_default();
        let identity = self.identity();
        let stored_identity = PersonIdentity::from_values(&theirs);
        let under_id = if is_uuid(&self.qualified_label) { compare_sharing_uuid } else { compare_sharing_id };
        let mut agreement = under_id(&identity, &stored_identity);
        // The line may match the first version, if somebody has since corrected the name and the birth date.
        if agreement != IdentityMatch::Same
            && stored.version > 1
            && !identity::values_contradict(&self.who.cpf, &theirs.cpf)
        {
            let first_version = client.read_patient(id, 1).await?.demographics.unwrap_or_default();
            if under_id(&identity, &PersonIdentity::from_values(&first_version)) == IdentityMatch::Same {
                agreement = IdentityMatch::Same;
            }
        }
        let is_in_unit = stored.unit_id == self.unit.to_wire();
        let is_known_source = client.is_written_by_named_source(finding.is_of_source);
        let is_correction = (is_in_unit || is_known_source) && identity::is_correction(&identity, &stored_identity);
        // A derived label holds the name and a telephone number, but labels stored by early imports may lack the number.
        let has_same_phone = !self.has_id
            && self.who.birth_date.is_empty()
            && self.who.cpf.is_empty()
            && !self.who.phones.is_empty()
            && (finding.is_changed_by_staff || identity.compare(&stored_identity).phone != Some(false));
        let is_same = match self.decision {
            _ if second.exists => false,
            _ if agreement == IdentityMatch::Same => true,
            Some(PatientDecision::SamePerson) => {
                client.options.is_update && is_known_source && !finding.is_changed_by_staff
            }
            Some(PatientDecision::OtherPerson) => false,
            None => (is_correction && client.options.is_update) || has_same_phone,
        };
        if is_same {
            self.update_stored(client, &finding, stored).await
        } else {
            // A mistyped birth date does not contest the id. It only waits for an update.
            if self.decision.is_none() && !(is_correction && is_known_source) {
                self.id_state = SourceIdState::Contested;
            }
            self.apply_user_decision(client, second, &stored, agreement).await
        }
    }

    async fn compare_with_cpf_holder(&mut self, client: &ImportClient, id: Id, holder: Id) -> ItemOutcome {
        let mut finding = client.compare_item(self.item_query(holder)).await?;
        if finding.is_erased {
            return Err(ItemError::Erased);
        }
        if finding.is_same {
            self.chart = Some(holder);
            return Ok(ItemChange::Unchanged);
        }
        let second = self.second_registration(client).await?;
        if second.exists && self.decision.is_none() {
            return self.reuse_second_registration(client, second).await;
        }
        let stored = client.read_patient(holder, 0).await?;
        let theirs = PersonIdentity::from_values(&stored.demographics.clone().unwrap_or_default());
        match compare_sharing_cpf(&self.identity(), &theirs) {
            IdentityMatch::Same if !second.exists => {
                // A source may correct only the patients that it registered.
                finding.is_changed_by_staff |= !finding.is_of_source;
                self.update_stored(client, &finding, stored).await
            }
            IdentityMatch::Other if self.decision.is_none() => {
                self.set_cpf_aside();
                self.register_patient(client, id).await
            }
            agreement => self.apply_user_decision(client, second, &stored, agreement).await,
        }
    }

    async fn second_registration(&self, client: &ImportClient) -> ItemResult<ItemFinding> {
        let name = comparison_key(&self.who.name);
        let texts = [&self.qualified_label, &name, &self.who.birth_date, &self.who.cpf].map(String::as_bytes);
        let parts = [&texts[..], &[self.unit.as_bytes()]].concat();
        let id = client.secret_id(content_label("second", &parts)).await?;
        let second = client.compare_item(self.item_query(id)).await?;
        if second.is_erased { Err(ItemError::Erased) } else { Ok(second) }
    }

    /// Continues with a second registration that an earlier decision created.
    async fn reuse_second_registration(&mut self, client: &ImportClient, second: ItemFinding) -> ItemOutcome {
        let id = parse_id(&second.id)?;
        if second.is_same {
            self.chart = Some(id);
            return Ok(ItemChange::Unchanged);
        }
        let stored = client.read_patient(id, 0).await?;
        self.update_stored(client, &second, stored).await
    }

    async fn apply_user_decision(
        &mut self,
        client: &ImportClient,
        second: ItemFinding,
        stored: &v1::Patient,
        agreement: IdentityMatch,
    ) -> ItemOutcome {
        let theirs = stored.demographics.clone().unwrap_or_default();
        let Some(decision) = self.decision else { return Err(self.hold_for_decision(stored, agreement)?) };
        // A merge of two registrations that both have a CPF is refused.
        if !second.cpf_holder_id.is_empty() || (decision == PatientDecision::SamePerson && !theirs.cpf.is_empty()) {
            self.set_cpf_aside();
            self.is_cpf_set_aside &= decision == PatientDecision::OtherPerson;
        }
        let id = parse_id(&second.id)?;
        let change = if second.exists { ItemChange::Unchanged } else { self.register_patient(client, id).await? };
        self.chart = None;
        if decision == PatientDecision::SamePerson {
            let main_id = if stored.merged_into_id.is_empty() { &stored.id } else { &stored.merged_into_id }.clone();
            let request = v1::MergePatientsRequest { header: None, duplicate_id: id.to_wire(), main_id, undo: false };
            client.write(|cluster| cluster.merge_patients(request)).await?;
        }
        self.chart = Some(id);
        Ok(change)
    }

    fn hold_for_decision(&self, stored: &v1::Patient, agreement: IdentityMatch) -> Result<ItemError, Error> {
        let patient = Box::new(HeldPatient {
            key: self.key.clone(),
            patient_id: parse_id(&stored.id)?,
            in_source: identity::person_details(&self.who),
            in_cluster: identity::person_details(&stored.demographics.clone().unwrap_or_default()),
        });
        let agrees = agreement != IdentityMatch::Other;
        Ok(ItemError::PossibleMatch { agrees, fields: self.differing_fields(stored), patient })
    }

    /// Handles a `stored` patient who is this person. An update applies the source's data, but an empty value erases nothing: an
    /// export that lost a column must not delete every telephone number.
    async fn update_stored(
        &mut self,
        client: &ImportClient,
        finding: &ItemFinding,
        stored: v1::Patient,
    ) -> ItemOutcome {
        self.chart = Some(parse_id(&stored.id)?);
        let fields = self.differing_fields(&stored);
        let stored_document = stored.demographics.as_ref().map_or(&[][..], |theirs| &theirs.document);
        // A column that a correction has explained leaves the kept columns. That must not look like a change in the source.
        let is_explained = !client.options.is_update && lacks_extra_columns(&self.who.document, stored_document);
        let is_own =
            || ExportedResource::parse(&self.who.document, &stored.id).is_some_and(|it| it.matches_patient(&stored));
        // A node that hides a column reorders the rest, so the documents are compared as JSON.
        let parsed = |document| serde_json::from_slice::<serde_json::Value>(document).ok();
        let is_as_shown = || {
            fields == ["other data"]
                && parsed(&self.who.document).is_some_and(|ours| Some(ours) == parsed(stored_document))
        };
        if fields.is_empty() || is_explained || is_own() || is_as_shown() {
            return Ok(ItemChange::Unchanged);
        }
        client.check_update_allowed(finding, fields)?;
        if let Some(columns) = self.export.as_ref().and_then(|export| columns_to_check(client, export, self.position)) {
            refuse_if_columns_lost(&lost_titles(columns, [&self.who.document, stored_document]))?;
        }
        if let Some(theirs) = stored.demographics.as_ref().filter(|_| self.row_ending != RowEnding::Whole) {
            check_not_truncated(&self.who.document, &theirs.document)?;
        }
        if !finding.cpf_holder_id.is_empty() {
            self.set_cpf_aside();
        }
        let mut ours = self.who.clone();
        let theirs = stored.demographics.unwrap_or_default();
        let speaks_of_death = String::from_utf8_lossy(&ours.document).contains("\"deceased");
        let death = plantao_client::patients::death_date(&theirs).filter(|_| !speaks_of_death);
        ours.death = death.map(|day| if day.parse::<jiff::civil::Date>().is_ok() { day } else { UNKNOWN_DAY.into() });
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
        let query = self.item_query(parse_id(&stored.id)?);
        let request = v1::AmendPatientRequest {
            header: None,
            patient_id: stored.id,
            // Uses the finding's version, because staff may have changed the patient since the comparison.
            seen_version: finding.version,
            demographics: Some(ours),
        };
        let amended = client.write_batched(Write::AmendPatient(request)).await;
        client.ignore_concurrent_duplicate(amended.map(|_| ItemChange::Updated), &query).await
    }

    fn differing_fields(&self, stored: &v1::Patient) -> Vec<&'static str> {
        identity::differing_fields(&self.who, &stored.demographics.clone().unwrap_or_default())
    }

    pub(crate) fn set_cpf_aside(&mut self) {
        self.is_cpf_set_aside |= !std::mem::take(&mut self.who.cpf).is_empty();
    }

    async fn register_patient(&mut self, client: &ImportClient, id: Id) -> ItemOutcome {
        let patient_id = id.to_wire();
        let unit_id = self.unit.to_wire();
        let demographics = Some(self.who.clone());
        let request = v1::RegisterPatientRequest { header: None, patient_id, unit_id, demographics };
        let change = match client.write_batched(Write::RegisterPatient(request)).await? {
            Some(written) if !written.changed && written.kept_content == v1::KeptContent::Same => ItemChange::Unchanged,
            Some(written) if !written.changed => return Err(ItemError::Different(Vec::new())),
            _ => ItemChange::New,
        };
        self.chart = Some(id);
        Ok(change)
    }
}

/// Whether a document is the stored one without some of its kept columns.
fn lacks_extra_columns(ours: &[u8], stored: &[u8]) -> bool {
    let parts = |document| {
        let mut resource: serde_json::Map<String, serde_json::Value> = serde_json::from_slice(document).ok()?;
        let columns = resource.remove("extension").and_then(|it| it.as_array().cloned()).unwrap_or_default();
        Some((resource, columns))
    };
    parts(ours).zip(parts(stored)).is_some_and(|((ours, kept), (stored, all))| {
        ours == stored && kept.len() < all.len() && kept.iter().all(|column| all.contains(column))
    })
}
