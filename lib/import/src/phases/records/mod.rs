//! The chart phase, which imports records, and consents through [`super::consents`].
//!
//! ```text
//! whose? ─► its id ─┬► certain, and the caller's to write ───────────────────────────► write
//!                   ├► only possible, or the caller may not write charts ─────────────► hold for a clinician
//!                   └► no id, and the chart has others of that time ─► after all rows ─┬► the same text: that record
//!                                                                                      └► another text: hold, in an update
//! ```

mod write;

use super::consents;
use crate::batches::{ItemWithDoubt, PhaseResult};
use crate::client::{ImportClient, parse_id, run_concurrently};
use crate::item_ids::{IdentifiedItem, ItemCandidate};
use crate::labels::{content_label, sha256, short_digest};
use crate::ledger::{ChartRef, ItemChange, ItemError, ItemOutcome, Tally};
use crate::matching::chart_lookup::{ChartLookup, LookupPurpose};
use crate::matching::names;
use crate::own_items::ExportedResource;
use crate::read_back::ExpectedItem;
use crate::{ITEMS_AT_ONCE, ImportRun, holds};
use bytes::Bytes;
use futures_util::FutureExt;
use plantao_client::record_fingerprint::fingerprint;
use plantao_import_read::{ExportPosition, Fault, Item, ItemDoubt, PatientRef, Phase};
use plantao_net::id::{Id, LabelKind};
use plantao_net::time::TIME_MS_MIN;
use plantao_proto::public::v1::{self, HeldReason, ItemFinding};
use write::{RecordWrite, SourceRecord};

/// Limit on the records that wait for the end of the phase. Above it, they are decided earlier.
const WAITING_MAX: usize = 20_000;
/// The resource type of the notes that table rows become.
const NOTE_KIND: &str = "ClinicalImpression";

struct ChartItem {
    chart: ChartRef,
    doubt: Option<ItemDoubt>,
    content: ChartContent,
    /// See [`plantao_import_read::Record::legacy_document`].
    legacy_document: Option<Bytes>,
}

/// An item with its final id.
type ChartEntry = IdentifiedItem<ChartItem>;

enum ChartContent {
    Record(SourceRecord),
    Consent(consents::SourceConsent),
}

impl ChartContent {
    const fn kind(&self) -> Tally {
        if matches!(self, Self::Consent(_)) { Tally::Consent } else { Tally::Record }
    }

    /// Returns the request of a record, unless the source marks the record as entered in error.
    fn valid_record(&self) -> Option<&v1::AddRecordRequest> {
        if let Self::Record(record) = self { (!record.is_entered_in_error).then_some(&record.request) } else { None }
    }
}

/// Returns an item's id in the source, its patient, and the document that identifies it.
fn identity_parts(item: &Item) -> Option<(&String, &PatientRef, &Bytes)> {
    match item {
        Item::Record(record) => Some((&record.id, &record.patient, record.identifying_document())),
        Item::Consent(consent) => Some((&consent.id, &consent.patient, &consent.document)),
        _ => None,
    }
}

impl ImportRun<'_> {
    pub(crate) async fn import_records(&mut self) -> PhaseResult<()> {
        let mut batches = self.begin_phase(Phase::Records);
        let mut waiting = Vec::new();
        while let Some(items) = self.next_items(&mut batches).await? {
            waiting.extend(self.write_chart_item_batch(items).await?);
            if waiting.len() >= WAITING_MAX {
                Box::pin(self.match_records_without_id(std::mem::take(&mut waiting))).await?;
            }
        }
        Box::pin(self.match_records_without_id(waiting)).await
    }

    /// Imports records that a later phase has found, in the same way as this phase does.
    pub(super) async fn import_late_records(&mut self, items: Vec<ItemWithDoubt>) -> PhaseResult<()> {
        let waiting = self.write_chart_item_batch(items).await?;
        self.match_records_without_id(waiting).await
    }

    /// Writes a batch. Returns the records without an id that must wait, because their chart has other records of the same time.
    async fn write_chart_item_batch(&mut self, items: Vec<ItemWithDoubt>) -> PhaseResult<Vec<ChartEntry>> {
        let mut candidates = self.chart_candidates(items).await?;
        Box::pin(self.keep_legacy_documents(&mut candidates)).await?;
        let mut findings = self.compare_candidates(&mut candidates).await?;
        let differing = candidates.iter_mut().zip(&mut findings).filter(|(_, it)| it.version != 0 && !it.is_same);
        let jobs = differing.map(|(entry, finding)| match_own_export(self.client, entry, finding).boxed());
        run_concurrently(jobs.collect(), ITEMS_AT_ONCE).await;
        let (waiting, ready) =
            self.assign_ids(candidates, findings).await?.into_iter().partition(|entry| !entry.finding.alike.is_empty());
        self.write_entries(ready).await?;
        Ok(waiting)
    }

    /// Gives a record its legacy document if the cluster stores that form, so that a repeated import changes nothing.
    /// A dry run lists those records, so that a clinician can compare them with the source.
    async fn keep_legacy_documents(&mut self, candidates: &mut [ItemCandidate<ChartItem>]) -> PhaseResult<()> {
        let (mut asked, mut queries) = (Vec::new(), Vec::new());
        for entry in candidates {
            let Some(document) = entry.item.legacy_document.take() else { continue };
            let ChartContent::Record(record) = &entry.item.content else { continue };
            let request = v1::AddRecordRequest { document, ..record.request.clone() };
            let sha256 = sha256(&request.document);
            let nameless = entry.query.nameless.as_ref().map(|_| record_without_id(&request));
            let query = v1::ItemQuery { id: entry.id.to_wire(), sha256, nameless, ..entry.query.clone() };
            queries.extend([query.clone(), v1::ItemQuery { id: entry.alternative_id_query().id, ..query.clone() }]);
            asked.push((entry, query, request.document));
        }
        let findings = self.client.compare_items(queries).await?;
        for ((entry, query, document), findings) in asked.into_iter().zip(findings.chunks(2)) {
            let stored = findings.iter().find(|it| it.exists && it.is_same);
            let is_known = |it: &ItemFinding| it.is_dismissed || it.alike.iter().any(|other| other.has_essence);
            if let ChartContent::Record(SourceRecord { request, .. }) = &mut entry.item.content
                && (stored.is_some() || findings.iter().any(is_known))
            {
                (request.document, entry.content, entry.query) = (document, short_digest(&[&query.sha256]), query);
            }
            let is_listed = |it: &&ItemFinding| !it.is_withdrawn && !it.is_changed_by_staff;
            if let Some(stored) = stored.filter(is_listed).filter(|_| self.client.options.is_dry_run) {
                let ids = [parse_id(&stored.id)?, entry.chart.patient];
                self.add_stored_in_doubt(entry.position, Phase::Records, ids, Fault::FormattedText.number());
            }
        }
        Ok(())
    }

    /// Matches the waiting records to stored ones. Only after all rows is it known which stored records no row claims.
    async fn match_records_without_id(&mut self, mut waiting: Vec<ChartEntry>) -> PhaseResult<()> {
        let mut matched = Vec::new();
        for (at, entry) in waiting.iter_mut().enumerate() {
            let same = entry.finding.alike.iter().filter(|other| other.has_essence);
            let mut ids = same.filter_map(|it| Id::from_wire(&it.id).ok());
            if let Some(id) = ids.find(|id| self.assigned_ids.assign_id_to_unlabelled_line(*id, entry.position)) {
                entry.query.id = id.to_wire();
                matched.push(at);
            }
        }
        let findings = self.client.compare_items(matched.iter().map(|at| waiting[*at].query.clone()).collect()).await?;
        for (at, finding) in matched.into_iter().zip(findings) {
            // The text is the same, so a difference in a kept cell is no reason to touch staff's work, or to ask for an update.
            let is_same = finding.is_same || finding.is_changed_by_staff || !self.client.options.is_update;
            waiting[at].finding = ItemFinding { is_same, ..finding };
        }
        let mut ready = Vec::new();
        for entry in waiting {
            let is_unclaimed = |id| Id::from_wire(id).is_ok_and(|id| !self.assigned_ids.is_claimed(id));
            let lookalike = entry.finding.alike.iter().find(|other| is_unclaimed(&other.id));
            let is_dated_note =
                entry.query.nameless.as_ref().is_some_and(|it| it.kind == NOTE_KIND && it.authored_ms != TIME_MS_MIN);
            match lookalike.filter(|_| is_dated_note && self.client.options.is_update && entry.item.doubt.is_none()) {
                Some(_) if entry.finding.is_dismissed => self.ledger.count_change(Tally::Record, ItemChange::Unchanged),
                Some(lookalike) => {
                    let error = ItemError::conflict(Fault::SecondNote, &lookalike.id);
                    self.ledger.count_error(Tally::Record, entry.position, error);
                    self.hold_record(&entry, HeldReason::OtherVersion)?;
                }
                None => ready.push(entry),
            }
        }
        self.write_entries(ready).await?;
        self.send_markers_and_held_items().await
    }

    async fn write_entries(&mut self, identified: Vec<ChartEntry>) -> PhaseResult<()> {
        let client = self.client;
        let mut certain = Vec::new();
        for entry in identified {
            if !self.hold_if_uncertain(&entry)? {
                certain.push(entry);
            }
        }
        if let Some(expected) = &mut self.expected {
            expected.extend(certain.iter().filter_map(expected_item));
            return Ok(());
        }
        let jobs = certain.into_iter().map(|entry| write_chart_item(client, entry).boxed()).collect();
        for result in run_concurrently(jobs, ITEMS_AT_ONCE).await {
            let WriteResult { kind, position, chart, outcome, moved, is_rewritten } = result;
            if let Some([from, patient, to]) = moved {
                self.assigned_ids.record_changed_id(from, patient, to);
            }
            if is_rewritten && outcome.is_ok() {
                self.ledger.report_set_aside(position, Fault::Rewritten);
            }
            if kind == Tally::Record
                && let Err(
                    ItemError::Call(_) | ItemError::Different(_) | ItemError::ConflictsWith(Fault::OtherRecord, _),
                ) = outcome
            {
                self.mark_charts_as_incomplete(position.part, &[chart]);
            }
            self.ledger.count_outcome(kind, position, outcome);
        }
        Ok(())
    }

    /// Handles an entry that must not be written, and returns whether this entry is one.
    fn hold_if_uncertain(&mut self, entry: &ChartEntry) -> PhaseResult<bool> {
        let (ChartItem { chart, doubt, content, .. }, finding) = (&entry.item, &entry.finding);
        let kind = content.kind();
        match doubt {
            // A clinician has decided, and the row itself is already counted.
            Some(_) if finding.exists || finding.is_dismissed => {}
            Some(ItemDoubt::Possible { problem, is_answered }) => {
                self.hold_record(entry, HeldReason::Meaning)?;
                match is_answered {
                    true => self.ledger.report_set_aside(entry.position, *problem),
                    false => self.ledger.add_issue(entry.position, ItemError::Problem(*problem)),
                }
            }
            Some(_) => self.holds.clear_held(chart.patient, parse_id(&finding.id)?),
            None if finding.is_dismissed => self.ledger.count_change(kind, ItemChange::Unchanged),
            None if finding.is_denied => {
                if self.hold_record(entry, HeldReason::Clinician)? {
                    self.ledger.report.awaiting_clinician += 1;
                } else {
                    let label = self.labels.clinician_marker_label(kind, chart.patient);
                    self.holds.queue_markers(&label, &[*chart], HeldReason::Clinician);
                }
                self.ledger.count_error(kind, entry.position, Fault::Denied);
            }
            None => {
                if content.valid_record().is_none() {
                    self.holds.note_obsolete_marker(|| self.labels.clinician_marker_label(kind, chart.patient));
                }
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Holds a record for a clinician's approval. Returns `false` if the entry is not a record that can be approved.
    fn hold_record(&mut self, entry: &ChartEntry, reason: HeldReason) -> PhaseResult<bool> {
        let Some(request) = entry.item.content.valid_record() else { return Ok(false) };
        let (kind, document) = (request.kind.clone(), request.document.clone());
        let record = Some(v1::HeldRecord { kind, authored_ms: request.authored_ms, document });
        let marker = holds::held_item(parse_id(&entry.finding.id)?, entry.item.chart, reason);
        self.holds.ready.push(v1::HeldItem { record, is_nameless: entry.query.nameless.is_some(), ..marker });
        Ok(true)
    }

    async fn chart_candidates(&mut self, items: Vec<ItemWithDoubt>) -> PhaseResult<Vec<ItemCandidate<ChartItem>>> {
        let patients = items.iter().filter_map(|(_, item, _)| identity_parts(item)).map(|(_, who, _)| who).collect();
        self.resolve_labels(patients).await?;
        let (mut candidates, mut nameless) = (Vec::new(), Vec::new());
        for (position, item, doubt) in items {
            let Some((label, who, document)) = identity_parts(&item) else { continue };
            let kind = if matches!(item, Item::Consent(_)) { Tally::Consent } else { Tally::Record };
            let resolved = self.resolve_chart(ChartLookup { position, who, purpose: self.lookup_purpose(&item) }).await;
            // The marker must survive a correction, which usually changes the patient's number or adds a birth date.
            let marker = || match label.as_str() {
                "" => self.labels.marker_label(
                    "nameless",
                    &[&fingerprint(document), names::first_name(&names::normalize_name(&who.name)).as_bytes()],
                ),
                label => self.labels.marker_label("entry", &[&[kind as u8], label.as_bytes()]),
            };
            match resolved {
                Ok(chart) => {
                    self.holds.note_obsolete_marker(marker);
                    self.holds.track_readable_record(position.part, chart.patient);
                    // An entry without an id is identified by its content.
                    let by_content = || content_label("entry", &[chart.patient.as_bytes(), document]);
                    nameless.extend(label.is_empty().then(by_content));
                    candidates.extend(self.chart_candidate(position, chart, doubt, item));
                }
                Err(_) if doubt == Some(ItemDoubt::Dismissed) => {}
                Err(error) => {
                    self.holds.mark_possible_charts(marker, &error);
                    Box::pin(self.report_if_stored(position, &item, &error)).await;
                    self.ledger.count_error(kind, position, error);
                }
            }
        }
        let ids = self.client.keyed_ids_for_labels(&nameless).await?;
        for (candidate, id) in candidates.iter_mut().filter(|entry| !entry.has_own_id).zip(ids) {
            candidate.id = id;
        }
        Ok(candidates)
    }

    /// The record of a visit registers its patient, as the booking in the same row would.
    fn lookup_purpose(&self, item: &Item) -> LookupPurpose {
        let Item::Record(plantao_import_read::Record { visit: Some(visit), .. }) = item else {
            return LookupPurpose::Chart;
        };
        let directory = &self.directory;
        let find = |unit| directory.find_unit_by_ref(unit).or(directory.chosen_unit);
        visit.unit.as_ref().map_or(directory.default, find).map_or(LookupPurpose::Chart, LookupPurpose::Visit)
    }

    fn chart_candidate(
        &mut self,
        position: ExportPosition,
        chart: ChartRef,
        doubt: Option<ItemDoubt>,
        item: Item,
    ) -> Option<ItemCandidate<ChartItem>> {
        let (label, _, document) = identity_parts(&item)?;
        let has_own_id = !label.is_empty();
        let (document, legacy_document) = match &item {
            Item::Record(record) => (&record.document, record.legacy_document.clone()),
            _ => (document, None),
        };
        let mut query = v1::ItemQuery { unit_id: chart.unit.to_wire(), sha256: sha256(document), ..Default::default() };
        let (id, record_kind, content) = match item {
            Item::Record(record) => {
                let id = self.labels.item_id(LabelKind::Record, &record.id);
                let unit =
                    record.unit.as_ref().and_then(|unit| self.directory.find_unit_by_ref(unit)).unwrap_or(chart.unit);
                query.unit_id = unit.to_wire();
                let request = v1::AddRecordRequest {
                    patient_id: chart.patient.to_wire(),
                    unit_id: unit.to_wire(),
                    kind: record.kind.clone(),
                    // An undated record does not get the epoch, because a record may really have that date.
                    authored_ms: record.authored.map_or(TIME_MS_MIN, |moment| self.utc_ms_in_unit(chart.unit, moment)),
                    document: record.document,
                    ..Default::default()
                };
                query.set_kind(v1::ItemKind::Record);
                query.patient_id = request.patient_id.clone();
                let is_row = self.ledger.is_table_row(position);
                if !has_own_id && (is_row || doubt.is_some()) {
                    query.nameless = Some(record_without_id(&request));
                }
                let is_entered_in_error = record.is_entered_in_error;
                let may_be_cut = self.ledger.is_unterminated_line(position);
                let stated = SourceRecord { request, is_entered_in_error, may_be_cut, is_row };
                (id, record.kind, ChartContent::Record(stated))
            }
            Item::Consent(consent) => {
                let id = self.labels.item_id(LabelKind::Consent, &consent.id);
                query.set_kind(v1::ItemKind::Consent);
                (id, String::new(), ChartContent::Consent(self.build_source_consent(id, chart, consent)))
            }
            _ => return None,
        };
        let kind = content.kind();
        let item = ChartItem { chart, doubt, content, legacy_document };
        let content = short_digest(&[&query.sha256]);
        Some(ItemCandidate {
            position,
            kind,
            id,
            has_own_id,
            has_number: false,
            chart,
            record_kind,
            content,
            query,
            item,
        })
    }
}

/// Treats an entry that this cluster itself exported as the stored item. If the stored item cannot be read, the entry differs.
async fn match_own_export(client: &ImportClient, entry: &mut ItemCandidate<ChartItem>, finding: &mut ItemFinding) {
    let document = match &mut entry.item.content {
        ChartContent::Record(stated) => &mut stated.request.document,
        ChartContent::Consent(stated) => &mut stated.request.document,
    };
    let Some(line) = ExportedResource::parse(document, &finding.id) else { return };
    let stored = match entry.kind {
        Tally::Consent => line.stored_consent(client, finding).await,
        _ => line.stored_record(client, finding).await,
    };
    let stored = stored.ok().flatten();
    finding.is_same = stored.is_some();
    if let Some(own) = stored.or_else(|| line.unwrap_attachment(&finding.record_kind)) {
        entry.record_kind.clone_from(&finding.record_kind);
        entry.query.sha256 = sha256(&own);
        *document = own;
    }
}

fn record_without_id(request: &v1::AddRecordRequest) -> v1::NamelessRecord {
    v1::NamelessRecord {
        patient_id: request.patient_id.clone(),
        kind: request.kind.clone(),
        authored_ms: request.authored_ms,
        essence_sha256: Bytes::copy_from_slice(&fingerprint(&request.document)),
    }
}

fn expected_item(entry: &ChartEntry) -> Option<ExpectedItem> {
    let kind = entry.item.content.kind();
    let document = match &entry.item.content {
        ChartContent::Consent(stated) if stated.is_stored_as_consent() => &stated.request.document,
        content => &content.valid_record()?.document,
    };
    ExpectedItem::from_finding(kind, entry.position, &entry.finding, &entry.query.sha256, document.len() as u64)
}

struct WriteResult {
    kind: Tally,
    position: ExportPosition,
    chart: ChartRef,
    outcome: ItemOutcome,
    /// For a replaced consent: its id in the source, its patient, and its id in the cluster.
    moved: Option<[Id; 3]>,
    /// The correction of a record kept none of its words, so it may be another record with the same number.
    is_rewritten: bool,
}

async fn write_chart_item(client: &ImportClient, entry: ChartEntry) -> WriteResult {
    let IdentifiedItem { position, query, finding, item, .. } = entry;
    let ChartItem { chart, content, .. } = item;
    match content {
        ChartContent::Record(record) => {
            let mut write = RecordWrite { client, query: &query, finding: &finding, record, is_rewritten: false };
            let outcome = if write.record.is_entered_in_error { write.withdraw().await } else { write.store().await };
            let outcome = client.ignore_concurrent_duplicate(outcome, &query).await;
            WriteResult { kind: Tally::Record, position, chart, outcome, moved: None, is_rewritten: write.is_rewritten }
        }
        ChartContent::Consent(mut stated) => {
            let outcome = Box::pin(stated.write(client, &query, &finding)).await;
            let ids = [&query.id, &stated.request.patient_id, &stated.request.consent_id].map(|id| parse_id(id).ok());
            let moved = if let [Some(from), Some(patient), Some(to)] = ids { Some([from, patient, to]) } else { None };
            WriteResult { kind: Tally::Consent, position, chart, outcome, moved, is_rewritten: false }
        }
    }
}
