//! The patient phase: it indexes the patients of the files, and then matches each one to a chart.

use super::directory::REMEMBERED_MAX;
use crate::batches::{BatchReader, PhaseResult};
use crate::client::run_concurrently;
use crate::labels::short_digest;
use crate::ledger::format_id;
use crate::ledger::{ChartRef, ItemChange, ItemError, ItemOutcome, Tally};
use crate::matching::incoming_patient::{IncomingPatient, RowEnding, SourceIdState};
use crate::matching::lookalikes::UNMATCHED_MAX;
use crate::matching::patient_index::MatchState;
use crate::{ISSUES_MAX, ITEMS_AT_ONCE, ImportRun, holds};
use futures_util::FutureExt;
use plantao_client::error::Error;
use plantao_import_read::{DirectoryRef, ExportPosition, Fault, Item, Patient, Phase};
use plantao_net::id::Id;
use plantao_proto::public::v1::{self, ItemFinding};
use plantao_text::code;

/// From this many patients on, the first pass takes long enough to need its own progress display.
const SURVEY_SHOWN_MIN: u64 = 50_000;

impl ImportRun<'_> {
    /// Fills the index of the files' patients.
    pub(crate) async fn index_patients(&mut self) -> PhaseResult<()> {
        let count = self.export.entry_count(Phase::Patients);
        self.patient_index.reserve(usize::try_from(count).unwrap_or(0));
        let is_long = count >= SURVEY_SHOWN_MIN;
        if is_long {
            self.ledger.begin_phase(Phase::Patients);
        }
        let mut batches = BatchReader::spawn(&self.export, Phase::Patients);
        while let Some(entries) = batches.next().await? {
            if is_long {
                self.ledger.advance_progress(entries.len());
            }
            for entry in entries {
                let Ok(Item::Patient(patient)) = entry.item else { continue };
                let is_replaced = self.merges.read_links(entry.position, &patient);
                if let Some(twin) = self.patient_index.add_patient(entry.position, &patient, is_replaced) {
                    self.ledger.report_duplicate(entry.position, self.ledger.format_position(twin));
                }
                if !self.decisions.unused.is_empty() {
                    let line = self.ledger.format_position(entry.position);
                    for key in [&patient.id, &format!("{line}#{}", patient.id), &line] {
                        self.decisions.unused.remove(key.as_str());
                    }
                }
                if let Some(DirectoryRef::Id(unit)) = patient.unit
                    && self.directory.patient_organizations.len() < REMEMBERED_MAX
                {
                    self.directory.patient_organizations.insert(unit);
                }
            }
        }
        Ok(())
    }

    pub(crate) async fn import_patients(&mut self) -> PhaseResult<()> {
        let client = self.client;
        let mut newcomers = Vec::new();
        let mut batches = self.begin_phase(Phase::Patients);
        while let Some(items) = self.next_items(&mut batches).await? {
            let mut patients = Vec::new();
            for (position, item, _) in items {
                let Item::Patient(patient) = item else { continue };
                match self.prepare_incoming(position, patient) {
                    Ok(incoming) => patients.push(incoming),
                    Err(outcome) => self.ledger.count_outcome(Tally::Patient, position, outcome),
                }
            }
            let labels: Vec<String> = patients.iter().map(|incoming| incoming.qualified_label.clone()).collect();
            let ids = match client.keyed_ids_for_labels(&labels).await {
                Err(Error::Denied(_)) => {
                    patients.iter().for_each(|it| self.ledger.count_error(Tally::Patient, it.position, Fault::Denied));
                    continue;
                }
                ids => ids?,
            };
            let queries = patients.iter().zip(ids).map(|(it, id)| it.query_with_erasure_check(id, client));
            let findings = client.compare_items(queries.collect()).await?;
            let mut known = Vec::new();
            for (incoming, finding) in patients.into_iter().zip(findings) {
                let waits = newcomers.len() < UNMATCHED_MAX && self.is_unmatched(&incoming, &finding);
                if waits { &mut newcomers } else { &mut known }.push((incoming, finding));
            }
            self.resolve_patients(known).await;
        }
        match Box::pin(self.find_lookalikes(&mut newcomers)).await {
            Err(ItemError::Call(error)) => return Err(error.into()),
            // If the cluster is unreachable, each unmatched patient fails individually.
            Ok(()) | Err(_) => self.resolve_patients(newcomers).await,
        }
        self.send_markers_and_held_items().await
    }

    async fn resolve_patients(&mut self, patients: Vec<(IncomingPatient, ItemFinding)>) {
        let client = self.client;
        let jobs = patients.into_iter().map(|(incoming, finding)| incoming.resolve_chart(client, finding).boxed());
        for (incoming, outcome) in run_concurrently(jobs.collect(), ITEMS_AT_ONCE).await {
            self.record_patient_outcome(incoming, outcome).await;
        }
    }

    /// Prepares a patient for matching. `Err` has the outcome of a line that needs no call.
    fn prepare_incoming(&mut self, position: ExportPosition, patient: Patient) -> Result<IncomingPatient, ItemOutcome> {
        let label = self.patient_index.source_label(&patient);
        if let Some(first) = self.patient_index.mark_patient_started(&label) {
            if matches!(first.chart(), Err(ItemError::Erased)) {
                return Err(Err(ItemError::Erased));
            }
            let is_copy = first.document == short_digest(&[&patient.document]);
            let is_harmless = is_copy && (first.position.part != position.part || patient.id.is_empty());
            let duplicate = self.ledger.duplicate_error(first.position);
            return Err(if is_harmless { Ok(ItemChange::Unchanged) } else { Err(duplicate) });
        }
        let unit = self.resolve_unit(position, patient.unit.as_ref()).map_err(|fault| Err(fault.into()))?;
        let key = self.patient_decision_locator(position, &patient);
        let decisions = &self.client.options.decisions;
        let decision = decisions.get(&key).or(decisions.get(&patient.id)).copied();
        let is_shared = self.patient_index.is_cpf_shared(&patient.cpf, &label);
        let Patient { id, name, social_name, cpf, birth_date, phones, email, document, .. } = patient;
        let social_name = Some(social_name).filter(|name| !name.is_empty());
        let who = v1::Demographics { name, cpf, phones, email, birth_date, document, social_name, death: None };
        let mut incoming = IncomingPatient::new(position, self.labels.qualify_label(&label), unit, who);
        (incoming.label, incoming.key, incoming.decision, incoming.has_id) = (label, key, decision, !id.is_empty());
        incoming.export = Some(self.export.clone());
        incoming.row_ending = match self.ledger.is_unterminated_line(position) {
            _ if self.history.may_be_truncated(position) => RowEnding::Lost,
            true => RowEnding::Open,
            false => RowEnding::Whole,
        };
        if is_shared {
            incoming.set_cpf_aside();
        }
        Ok(incoming)
    }

    /// Returns the patient's key, `FILE:LINE`. If a Bundle has several patients on one line, the key includes the id.
    fn patient_decision_locator(&self, position: ExportPosition, patient: &Patient) -> String {
        let line = self.ledger.format_position(position);
        if self.patient_index.has_several_on_line(position) { format!("{line}#{}", patient.id) } else { line }
    }

    async fn record_patient_outcome(&mut self, incoming: IncomingPatient, outcome: ItemOutcome) {
        let IncomingPatient { position, label, unit, chart, who, id_state, .. } = incoming;
        self.decisions.first_registrations.extend(chart.zip(incoming.first_registration));
        if let Some(patient) = chart {
            self.patient_index.set_state(&label, MatchState::Accepted(ChartRef { patient, unit }));
            if incoming.is_cpf_set_aside && !self.merges.is_replaced(&label) {
                self.ledger.report_set_aside(position, Fault::SharedCpf);
            }
        }
        match (&outcome, id_state) {
            (Err(ItemError::Erased), _) => self.patient_index.set_state(&label, MatchState::Erased),
            (Err(ItemError::PossibleMatch { agrees, patient, .. }), _) => {
                let possible = ChartRef { patient: patient.patient_id, unit };
                if *agrees {
                    self.patient_index.set_state(&label, MatchState::AwaitsDecision(possible));
                }
                // Unnamed sources may be different programs, so equal numbers between them mean nothing.
                let is_one_source = self.client.options.source.is_some() || self.client.options.is_update;
                if id_state == SourceIdState::Contested && is_one_source {
                    self.holds.ready.push(holds::held_item(possible.patient, possible, v1::HeldReason::Number));
                }
            }
            (_, SourceIdState::Decided(id)) if chart.is_some() => self.holds.clear_held(id, id),
            (_, SourceIdState::Overwritten(id)) => {
                self.add_stored_in_doubt(position, Phase::Patients, [id, id], code::PATIENT_HELD)
            }
            _ => {}
        }
        if matches!(outcome, Ok(ItemChange::New)) {
            self.merges.mark_newly_registered(&label);
            let is_asked =
                self.client.options.is_dry_run || self.client.options.is_update || self.client.is_own_extract;
            if is_asked && self.expected.is_none() && self.ledger.report.patients.new < ISSUES_MAX as u64 {
                self.look_for_duplicate(position, who, chart).await;
            }
        }
        self.ledger.count_outcome(Tally::Patient, position, outcome);
    }

    /// Searches the cluster for a duplicate, and ignores errors. The search reads every name, so a plain import, which follows a
    /// dry run, skips it. An import of the cluster's own extract searches: staff re-register patients lost in a restore.
    async fn look_for_duplicate(&mut self, position: ExportPosition, who: v1::Demographics, own: Option<Id>) {
        let like = v1::Demographics { document: bytes::Bytes::new(), ..who };
        if let Ok(found) = self.search_patients(v1::find_patients_request::By::Like(like)).await
            && let Some(other) = found.patients.iter().find(|other| Id::from_wire(&other.id).ok() != own)
        {
            self.ledger.report_duplicate(position, format_id(&other.id));
        }
    }
}
