//! Reports held items to the cluster, so that each chart to which they may belong shows a warning
//! (docs/decisions/application.md).
//!
//! | what stays out | the cluster gets | until |
//! |---|---|---|
//! | an item whose patient is in doubt | a marker in each such chart | the item goes in |
//! | rows or resources that were not read | a marker for their file, in the charts that they name | a later file of that name has read them |
//! | a record that only a clinician can decide | the record | a clinician decides |
//!
//! A marker's id is derived from a label with the cluster's secret key, so the id cannot confirm a guess at the content.

use super::client::parse_id;
use super::labels::{SourceLabels, content_label};
use super::ledger::{ChartRef, ItemError, Tally};
use crate::ImportRun;
use crate::batches::PhaseResult;
use plantao_client::error::Error;
use plantao_import_read::values::wildcard_numbers_in_name;
use plantao_import_read::{ColumnMeaning, ExportPosition, PartFormat, PartOutline, PatientRef, Phase, ReadStatus};
use plantao_net::id::Id;
use plantao_proto::imports::COMPARED_MAX;
use plantao_proto::public::v1::{self, HeldReason};
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::ops::ControlFlow;
use std::sync::Arc;

/// Limit on the tracked markers of one source, and on the patients of one table that are looked up.
const MARKERS_MAX: usize = 500_000;
/// The size limit of one call. A node must encrypt and apply the items within the timeout of one attempt.
const CALL_BYTES_MAX: usize = 256 << 10;

#[derive(Default)]
pub(super) struct HeldItems {
    /// The cluster's markers for this source, each with its patients.
    stored: HashMap<Id, Vec<Id>>,
    /// An earlier import of this source has held a patient, so the cluster lacks somebody whom a name may mean.
    pub(super) lacks_patients: bool,
    /// The markers, with their patients, that this import has set or found again.
    confirmed: HashSet<(Id, Id)>,
    /// Markers whose reason has ended. They are cleared unless they are also in `confirmed`.
    obsolete: HashSet<Id>,
    /// Markers whose labels have not been turned into ids yet.
    unresolved_markers: Vec<(String, ChartRef, HeldReason)>,
    obsolete_labels: Vec<String>,
    /// Items that are ready to be sent.
    pub(super) ready: Vec<v1::HeldItem>,
    cleared: Vec<v1::HeldItem>,
    /// For each table, the refused lines that may have had content for a chart.
    refused_lines: BTreeMap<u32, BTreeSet<u32>>,
    /// For each FHIR file, the patients of the resources that could not be read.
    affected_patients: BTreeMap<u32, HashSet<PatientRef>>,
    /// For each patient with a marker, the parts that have a readable record of theirs.
    parts_read: HashMap<Id, Vec<u32>>,
}

impl SourceLabels {
    /// Builds a marker's label. `identity_parts` must stay the same when the source is corrected.
    pub(super) fn marker_label(&self, kind: &str, identity_parts: &[&[u8]]) -> String {
        self.qualify_label(&content_label(kind, identity_parts))
    }

    /// Builds the marker's label for a patient's consents or files that only a clinician can import.
    pub(super) fn clinician_marker_label(&self, kind: Tally, patient: Id) -> String {
        self.marker_label("clinician", &[&[kind as u8], patient.as_bytes()])
    }
}

impl HeldItems {
    pub(super) fn queue_markers(&mut self, label: &str, charts: &[ChartRef], reason: HeldReason) {
        self.unresolved_markers.extend(charts.iter().map(|chart| (label.to_owned(), *chart, reason)));
    }

    /// Marks the charts that an item may belong to, if the item is held because its patient is in doubt.
    pub(super) fn mark_possible_charts(&mut self, label: impl FnOnce() -> String, error: &ItemError) {
        if let ItemError::UncertainPatient(uncertain) = error {
            self.queue_markers(&label(), &uncertain.possible_charts, HeldReason::Identity);
        }
    }

    /// Notes that the reason for the marker with this label has ended, if there is such a marker.
    pub(super) fn note_obsolete_marker(&mut self, label: impl FnOnce() -> String) {
        if !self.stored.is_empty() {
            self.obsolete_labels.push(label());
        }
    }

    /// Notes that a record of this patient was read from `part`.
    pub(super) fn track_readable_record(&mut self, part: u32, patient: Id) {
        if let Some(parts) = self.parts_read.get_mut(&patient).filter(|parts| parts.last() != Some(&part)) {
            parts.push(part);
        }
    }

    pub(super) fn clear_held(&mut self, patient: Id, item: Id) {
        self.cleared.push(v1::HeldItem { id: item.to_wire(), patient_id: patient.to_wire(), ..Default::default() });
    }

    /// Notes a refused row that may have had content for a chart.
    pub(super) fn track_refused_row(&mut self, position: ExportPosition) {
        let lines = self.refused_lines.entry(position.part).or_default();
        if lines.len() < MARKERS_MAX {
            lines.insert(position.line);
        }
    }

    /// Notes a refused resource of this file that names these patients.
    pub(super) fn track_refused_resource(&mut self, part: u32, patients: Vec<PatientRef>) {
        let affected_patients = self.affected_patients.entry(part).or_default();
        affected_patients.extend(patients.into_iter().take(MARKERS_MAX.saturating_sub(affected_patients.len())));
    }
}

pub(super) fn held_item(id: Id, chart: ChartRef, reason: HeldReason) -> v1::HeldItem {
    let (patient_id, unit_id) = (chart.patient.to_wire(), chart.unit.to_wire());
    v1::HeldItem { id: id.to_wire(), patient_id, unit_id, reason: reason.into(), ..Default::default() }
}

impl ImportRun<'_> {
    pub(super) async fn load_chart_markers(&mut self) -> PhaseResult<()> {
        let client = self.client;
        let mut page = v1::Page { size: COMPARED_MAX as u32, ..Default::default() };
        while self.holds.stored.len() < MARKERS_MAX {
            let source = Some(client.options.source.clone().unwrap_or_default());
            let request =
                v1::ListHeldRequest { read: Some(client.read), source, with_record: false, page: Some(page.clone()) };
            let answer = match client.cluster.list_held(request).await {
                // An operator imports only units, professionals and rooms.
                Err(Error::Denied(_)) => break,
                answer => answer?,
            };
            for item in answer.items {
                self.holds.lacks_patients |= item.reason() == HeldReason::Number;
                self.holds.parts_read.entry(parse_id(&item.patient_id)?).or_default();
                self.holds.stored.entry(parse_id(&item.id)?).or_default().push(parse_id(&item.patient_id)?);
            }
            page.token = answer.next_page_token;
            if page.token.is_empty() {
                break;
            }
        }
        Ok(())
    }

    /// Sends the markers and held items that have accumulated since the last call.
    pub(super) async fn send_markers_and_held_items(&mut self) -> PhaseResult<()> {
        let (client, holds) = (self.client, &mut self.holds);
        let markers = std::mem::take(&mut holds.unresolved_markers);
        let obsolete_labels = std::mem::take(&mut holds.obsolete_labels);
        let (mut ready, cleared) = (std::mem::take(&mut holds.ready), std::mem::take(&mut holds.cleared));
        if self.client.options.is_dry_run {
            return Ok(());
        }
        let labels: Vec<String> = markers.iter().map(|(label, ..)| label.clone()).chain(obsolete_labels).collect();
        let mut ids = client.keyed_ids_for_labels(&labels).await?.into_iter();
        for ((_, chart, reason), id) in markers.into_iter().zip(ids.by_ref()) {
            let is_stored = holds.stored.get(&id).is_some_and(|patients| patients.contains(&chart.patient));
            if holds.confirmed.insert((id, chart.patient)) && !is_stored {
                ready.push(held_item(id, chart, reason));
            }
        }
        holds.obsolete.extend(ids.filter(|id| holds.stored.contains_key(id)));
        while !ready.is_empty() {
            let sizes =
                ready.iter().take(COMPARED_MAX).map(|it| it.record.as_ref().map_or(0, |record| record.document.len()));
            let sums = sizes.scan(0, |sum, bytes| Some(std::mem::replace(sum, *sum + bytes)));
            let count = sums.take_while(|before| *before < CALL_BYTES_MAX).count();
            client.store_held_items(ready.drain(..count).collect()).await?;
        }
        for items in cleared.chunks(COMPARED_MAX) {
            let request = v1::SettleHeldRequest { verdict: v1::HeldVerdict::Cleared.into(), items: items.to_vec() };
            self.client.cluster.settle_held(request).await?;
        }
        Ok(())
    }

    /// Whether an unreadable row of this phase may have had content for a chart.
    pub(super) fn may_be_clinical(&self, phase: Phase, position: ExportPosition) -> bool {
        let is_clinical = |meaning| matches!(meaning, Some(ColumnMeaning::Text | ColumnMeaning::Allergies));
        self.ledger.table(position.part).is_some_and(|layout| {
            matches!(phase, Phase::Records | Phase::Images)
                || layout.columns.iter().any(|column| is_clinical(column.meaning))
        })
    }

    /// Runs after all phases. Marks the charts that unread rows name, and clears the markers whose reason has ended.
    pub(super) async fn finish_chart_markers(&mut self) -> PhaseResult<()> {
        let export = Arc::clone(&self.export);
        let stores_items = !self.client.options.is_dry_run;
        let mut whole: BTreeMap<String, Vec<u32>> = BTreeMap::new();
        let has_rows = |outline: &PartOutline| outline.table.is_some() || outline.format == PartFormat::Fhir;
        for (part, outline) in (0..).zip(export.outlines()).filter(|(_, outline)| has_rows(outline)) {
            if stores_items {
                let affected_patients = self.patients_in_unread_lines(part, outline).await;
                self.mark_charts_of_patients(part, &affected_patients).await?;
            }
            if matches!(outline.status, ReadStatus::Ignored(_)) {
                let label = self.unread_file_marker_label(part);
                self.holds.note_obsolete_marker(|| label);
            }
            // The file of refused rows is only a part of its table.
            if !export.has_refused_rows() && !self.holds.stored.is_empty() && !self.is_incremental_file(part) {
                whole.entry(self.unread_file_marker_label(part)).or_default().push(part);
            }
        }
        self.send_markers_and_held_items().await?;
        let labels = Vec::from_iter(whole.keys().filter(|_| stores_items).cloned());
        let files: HashMap<Id, Vec<u32>> =
            self.client.keyed_ids_for_labels(&labels).await?.into_iter().zip(whole.into_values()).collect();
        let HeldItems { stored, confirmed, obsolete, parts_read, .. } = std::mem::take(&mut self.holds);
        // A table of patients or an agenda may yield no record for a patient once that patient's row is fixed.
        let has_more_than_records = |part: &u32| {
            let counts = export.outlines().get(*part as usize).filter(|it| it.table.is_some()).map(|it| it.entries);
            counts.is_some_and(|counts| counts.iter().sum::<u32>() > counts[Phase::Records as usize])
        };
        for (id, patients) in stored {
            let is_read = |patient| {
                let has_patient = |part: &u32| parts_read.get(patient).is_some_and(|parts| parts.contains(part));
                files.get(&id).into_iter().flatten().any(|part| has_more_than_records(part) || has_patient(part))
            };
            for patient in patients.iter().filter(|patient| !confirmed.contains(&(id, **patient))) {
                if obsolete.contains(&id) || is_read(patient) {
                    self.holds.clear_held(*patient, id);
                }
            }
        }
        self.send_markers_and_held_items().await
    }

    /// Marks charts that lack content from this file.
    pub(super) fn mark_charts_as_incomplete(&mut self, part: u32, charts: &[ChartRef]) {
        self.holds.queue_markers(&self.unread_file_marker_label(part), charts, HeldReason::Unread);
    }

    fn unread_file_marker_label(&self, part: u32) -> String {
        let name = self.ledger.outline(part).and_then(|outline| outline.name.rsplit('/').next());
        self.labels.marker_label("table", &[wildcard_numbers_in_name(name.unwrap_or_default()).as_bytes()])
    }

    /// Returns the patients that the unread lines of a file name.
    async fn patients_in_unread_lines(&mut self, part: u32, outline: &PartOutline) -> Vec<PatientRef> {
        let lines = self.holds.refused_lines.remove(&part);
        let is_unread = matches!(outline.status, ReadStatus::Unread(..));
        let export = Arc::clone(&self.export);
        let mut affected_patients = self.holds.affected_patients.remove(&part).unwrap_or_default();
        if !is_unread && lines.is_none() {
            return Vec::from_iter(affected_patients);
        }
        let reading = tokio::task::spawn_blocking(move || {
            let is_wanted = |line| is_unread || lines.as_ref().is_some_and(|lines| lines.contains(&line));
            export.visit_named_patients(part, &is_wanted, &mut |who| {
                affected_patients.insert(who);
                if affected_patients.len() < MARKERS_MAX { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            });
            Vec::from_iter(affected_patients)
        });
        reading.await.unwrap_or_default()
    }

    async fn mark_charts_of_patients(&mut self, part: u32, affected_patients: &[PatientRef]) -> PhaseResult<()> {
        for some in affected_patients.chunks(COMPARED_MAX) {
            self.resolve_labels(some.iter().collect()).await?;
            for who in some {
                let possible_charts = self.candidate_charts(ExportPosition { part, line: 0 }, who).await;
                self.mark_charts_as_incomplete(part, &possible_charts);
            }
            self.send_markers_and_held_items().await?;
        }
        Ok(())
    }
}
