//! The chart phase, which imports records, and consents through [`super::consents`].
//!
//! ```text
//! whose? ─► its id ─┬► certain, and the caller's to write ───────────────────────────► write
//!                   ├► only possible, or the caller may not write charts ─────────────► hold for a clinician
//!                   └► no id, and the chart has others of that time ─► after all rows ─┬► the same text: that record
//!                                                                                      └► another text: hold, in an update
//! ```

use super::charts::Need;
use super::identify::{Candidate, IdentifiedItem};
use super::intake::{self, Doubt, Fault, Item, Phase, Place, Who};
use super::labels::{derived, sha256, short};
use super::ledger::{Change, Kind, Outcome, Trouble};
use super::network::{Network, concurrently, id_from, shown};
use super::own::Line;
use super::record::Record;
use super::roster::Chart;
use super::run::{Doubted, Halt, Run};
use super::verify::Expected;
use super::{ITEMS_AT_ONCE, consents, holds, names};
use crate::id::{Id, LabelKind};
use crate::time::TIME_MS_MIN;
use bytes::Bytes;
use futures_util::FutureExt;
use plantao_client_core::essence::essence;
use plantao_proto::public::v1::{self, HeldReason};

/// Limit on the records that wait for the end of the phase. Above it, they are decided earlier.
const WAITING_MAX: usize = 20_000;
/// The resource type of the notes that table rows become.
const NOTE: &str = "ClinicalImpression";

struct Entry {
    chart: Chart,
    doubt: Option<Doubt>,
    content: Content,
    /// See [`intake::Record::first_reading`].
    first_reading: Option<Bytes>,
}

enum Content {
    Record { request: v1::AddRecordRequest, is_entered_in_error: bool, may_be_cut: bool, is_row: bool },
    Consent(consents::SourceConsent),
}

/// Returns an item's id in the source, its patient, and the document that identifies it.
fn parts(item: &Item) -> Option<(&String, &Who, &Bytes)> {
    match item {
        Item::Record(record) => Some((&record.id, &record.patient, record.identity())),
        Item::Consent(consent) => Some((&consent.id, &consent.patient, &consent.document)),
        _ => None,
    }
}

impl Run<'_> {
    pub(super) async fn records(&mut self) -> Result<(), Halt> {
        let (mut batches, mut waiting) = (self.begin(Phase::Records), Vec::new());
        while let Some(items) = self.next_with_doubts(&mut batches).await? {
            waiting.extend(self.write_entry_batch(items).await?);
            if waiting.len() >= WAITING_MAX {
                Box::pin(self.settle_alike(std::mem::take(&mut waiting))).await?;
            }
        }
        Box::pin(self.settle_alike(waiting)).await
    }

    /// Imports records that a later phase has found, in the same way as this phase does.
    pub(super) async fn late_records(&mut self, items: Vec<Doubted>) -> Result<(), Halt> {
        let waiting = self.write_entry_batch(items).await?;
        self.settle_alike(waiting).await
    }

    /// Writes a batch. Returns the records without an id that must wait, because their chart has other records of the same time.
    async fn write_entry_batch(&mut self, items: Vec<Doubted>) -> Result<Vec<IdentifiedItem<Entry>>, Halt> {
        let mut candidates = self.chart_candidates(items).await?;
        Box::pin(self.keep_first_readings(&mut candidates)).await?;
        let mut findings = self.findings(&mut candidates).await?;
        let differing = candidates.iter_mut().zip(&mut findings).filter(|(_, it)| it.version != 0 && !it.is_same);
        let jobs = differing.map(|(one, finding)| recognise(self.network, one, finding).boxed()).collect();
        concurrently(jobs, ITEMS_AT_ONCE).await;
        let (waiting, ready) =
            self.identify(candidates, findings).await?.into_iter().partition(|one| !one.finding.alike.is_empty());
        self.write_entries(ready).await?;
        Ok(waiting)
    }

    /// Gives a record its legacy document if the cluster stores that form, so that a repeated import changes nothing.
    /// A dry run lists those records, so that a clinician can compare them with the source.
    async fn keep_first_readings(&mut self, candidates: &mut [Candidate<Entry>]) -> Result<(), Halt> {
        let (mut asked, mut queries) = (Vec::new(), Vec::new());
        for one in candidates {
            let (Some(document), Content::Record { request, .. }) = (one.item.first_reading.take(), &one.item.content)
            else {
                continue;
            };
            let request = v1::AddRecordRequest { document, ..request.clone() };
            let (sha256, nameless) =
                (sha256(&request.document), one.query.nameless.as_ref().map(|_| nameless(&request)));
            let query = v1::ItemQuery { id: one.id.to_wire(), sha256, nameless, ..one.query.clone() };
            queries.extend([query.clone(), v1::ItemQuery { id: one.second_query().id, ..query.clone() }]);
            asked.push((one, query, request.document));
        }
        let findings = self.network.compare(queries).await?;
        for ((one, query, document), findings) in asked.into_iter().zip(findings.chunks(2)) {
            let stored = findings.iter().find(|it| it.exists && it.is_same);
            let is_known = |it: &v1::ItemFinding| it.is_dismissed || it.alike.iter().any(|other| other.has_essence);
            if let Content::Record { request, .. } = &mut one.item.content
                && (stored.is_some() || findings.iter().any(is_known))
            {
                (request.document, one.content, one.query) = (document, short(&[&query.sha256]), query);
            }
            let is_listed = |it: &&v1::ItemFinding| !it.is_withdrawn && !it.is_changed_by_staff;
            if let Some(stored) = stored.filter(is_listed).filter(|_| self.network.options.is_dry_run) {
                let ids = [id_from(&stored.id)?, one.chart.patient];
                self.list_stored(one.place, Phase::Records, ids, Fault::FormattedText.number());
            }
        }
        Ok(())
    }

    /// Matches the waiting records to stored ones. Only after all rows is it known which stored records no row claims.
    async fn settle_alike(&mut self, mut waiting: Vec<IdentifiedItem<Entry>>) -> Result<(), Halt> {
        let mut found = Vec::new();
        for (at, one) in waiting.iter_mut().enumerate() {
            let same =
                one.finding.alike.iter().filter(|other| other.has_essence).filter_map(|it| Id::from_wire(&it.id).ok());
            if let Some(id) = same.into_iter().find(|id| self.claims.claim_alike(*id, one.place)) {
                one.query.id = id.to_wire();
                found.push(at);
            }
        }
        let findings = self.network.compare(found.iter().map(|at| waiting[*at].query.clone()).collect()).await?;
        for (at, finding) in found.into_iter().zip(findings) {
            // The text is the same, so a difference in a kept cell is no reason to touch staff's work, or to ask for an update.
            let is_same = finding.is_same || finding.is_changed_by_staff || !self.network.options.is_update;
            waiting[at].finding = v1::ItemFinding { is_same, ..finding };
        }
        let mut ready = Vec::new();
        for one in waiting {
            let other =
                one.finding.alike.iter().find(|other| Id::from_wire(&other.id).is_ok_and(|id| !self.claims.has(id)));
            let is_dated_note =
                one.query.nameless.as_ref().is_some_and(|it| it.kind == NOTE && it.authored_ms != TIME_MS_MIN);
            match other.filter(|_| is_dated_note && self.network.options.is_update && one.item.doubt.is_none()) {
                Some(_) if one.finding.is_dismissed => self.ledger.count_change(Kind::Record, Change::Unchanged),
                Some(other) => {
                    self.ledger.count(
                        Kind::Record,
                        one.place,
                        Err(Trouble::About(Fault::SecondNote, shown(&other.id))),
                    );
                    self.hold_record(&one, HeldReason::OtherVersion)?;
                }
                None => ready.push(one),
            }
        }
        self.write_entries(ready).await?;
        self.send_holds().await
    }

    async fn write_entries(&mut self, identified: Vec<IdentifiedItem<Entry>>) -> Result<(), Halt> {
        let (network, mut certain) = (self.network, Vec::new());
        for one in identified {
            if !self.holds_entry(&one)? {
                certain.push(one);
            }
        }
        if let Some(expected) = &mut self.expected {
            expected.extend(certain.iter().filter_map(expectation));
            return Ok(());
        }
        let jobs = certain.into_iter().map(|one| write(network, one).boxed()).collect();
        for Written { kind, place, chart, outcome, moved, is_rewritten } in concurrently(jobs, ITEMS_AT_ONCE).await {
            if let Some([from, patient, to]) = moved {
                self.claims.note_move(from, patient, to);
            }
            if is_rewritten && outcome.is_ok() {
                self.ledger.set_aside(place, Fault::Rewritten);
            }
            if kind == Kind::Record
                && matches!(
                    outcome,
                    Err(Trouble::Call(_) | Trouble::Different(_) | Trouble::About(Fault::OtherRecord, _))
                )
            {
                self.mark_unread(place.part, &[chart]);
            }
            self.ledger.count(kind, place, outcome);
        }
        Ok(())
    }

    /// Handles an entry that must not be written, and returns whether this entry is one.
    fn holds_entry(&mut self, one: &IdentifiedItem<Entry>) -> Result<bool, Halt> {
        let (Entry { chart, doubt, content, .. }, finding) = (&one.item, &one.finding);
        let kind = if matches!(content, Content::Consent(_)) { Kind::Consent } else { Kind::Record };
        match doubt {
            // A clinician has decided, and the row itself is already counted.
            Some(_) if finding.exists || finding.is_dismissed => {}
            Some(Doubt::Possible { problem, is_answered }) => {
                self.hold_record(one, HeldReason::Meaning)?;
                match is_answered {
                    true => self.ledger.set_aside(one.place, *problem),
                    false => self.ledger.remark(one.place, Trouble::Problem(*problem)),
                }
            }
            Some(_) => self.holds.clear(chart.patient, id_from(&finding.id)?),
            None if finding.is_dismissed => self.ledger.count_change(kind, Change::Unchanged),
            None if finding.is_denied => {
                if self.hold_record(one, HeldReason::Clinician)? {
                    self.ledger.report.awaiting_clinician += 1;
                } else {
                    self.holds.mark(&self.labels.for_clinician(kind, chart.patient), &[*chart], HeldReason::Clinician);
                }
                self.ledger.count(kind, one.place, Err(Fault::Denied.into()));
            }
            None => {
                if !matches!(content, Content::Record { is_entered_in_error: false, .. }) {
                    self.holds.pass(|| self.labels.for_clinician(kind, chart.patient));
                }
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Holds a record for a clinician's approval. Returns `false` if the entry is not a record that can be approved.
    fn hold_record(&mut self, one: &IdentifiedItem<Entry>, reason: HeldReason) -> Result<bool, Halt> {
        let Content::Record { request, is_entered_in_error: false, .. } = &one.item.content else { return Ok(false) };
        let (kind, document) = (request.kind.clone(), request.document.clone());
        let record = Some(v1::HeldRecord { kind, authored_ms: request.authored_ms, document });
        let marker = holds::item(id_from(&one.finding.id)?, one.item.chart, reason);
        self.holds.hold(v1::HeldItem { record, is_nameless: one.query.nameless.is_some(), ..marker });
        Ok(true)
    }

    async fn chart_candidates(&mut self, items: Vec<Doubted>) -> Result<Vec<Candidate<Entry>>, Halt> {
        self.learn_labels(items.iter().filter_map(|(_, item, _)| Some(parts(item)?.1)).collect()).await?;
        let (mut candidates, mut nameless) = (Vec::new(), Vec::new());
        for (place, item, doubt) in items {
            let Some((label, who, document)) = parts(&item) else { continue };
            let kind = if matches!(item, Item::Consent(_)) { Kind::Consent } else { Kind::Record };
            let found = self.chart_of(place, who, self.need_of(&item)).await;
            // The marker must survive a correction, which usually changes the patient's number or adds a birth date.
            let marker = || match label.as_str() {
                "" => self
                    .labels
                    .marker("nameless", &[&essence(document), names::ends(&names::normal(&who.name)).0.as_bytes()]),
                label => self.labels.marker("entry", &[&[kind as u8], label.as_bytes()]),
            };
            match found {
                Ok(chart) => {
                    self.holds.pass(marker);
                    self.holds.meet(place.part, chart.patient);
                    // An entry without an id is identified by its content.
                    nameless.extend(label.is_empty().then(|| derived("entry", &[chart.patient.as_bytes(), document])));
                    candidates.extend(self.chart_candidate(place, (chart, doubt), item));
                }
                Err(_) if doubt == Some(Doubt::Dismissed) => {}
                Err(trouble) => {
                    self.holds.mark_suspects(marker, &trouble);
                    Box::pin(self.probe(place, &item, &trouble)).await;
                    self.ledger.count(kind, place, Err(trouble));
                }
            }
        }
        let ids = self.network.secret_ids(&nameless).await?;
        for (candidate, id) in candidates.iter_mut().filter(|one| !one.has_own_id).zip(ids) {
            candidate.id = id;
        }
        Ok(candidates)
    }

    /// The record of a visit registers its patient, as the booking in the same row would.
    fn need_of(&self, item: &Item) -> Need {
        let Item::Record(intake::Record { visit: Some(visit), .. }) = item else { return Need::Chart };
        let directory = &self.directory;
        let unit =
            visit.unit.as_ref().map_or(directory.default, |unit| directory.unit_meant(unit).or(directory.chosen));
        unit.map_or(Need::Chart, Need::Visit)
    }

    fn chart_candidate(
        &mut self,
        place: Place,
        (chart, doubt): (Chart, Option<Doubt>),
        item: Item,
    ) -> Option<Candidate<Entry>> {
        let (label, _, document) = parts(&item)?;
        let has_own_id = !label.is_empty();
        let (document, first_reading) = match &item {
            Item::Record(record) => (&record.document, record.first_reading.clone()),
            _ => (document, None),
        };
        let mut query = v1::ItemQuery { unit_id: chart.unit.to_wire(), sha256: sha256(document), ..Default::default() };
        let (kind, id, record_kind, content) = match item {
            Item::Record(record) => {
                let id = self.labels.own(LabelKind::Record, &record.id);
                let unit = record.unit.as_ref().and_then(|unit| self.directory.unit_meant(unit)).unwrap_or(chart.unit);
                query.unit_id = unit.to_wire();
                let request = v1::AddRecordRequest {
                    patient_id: chart.patient.to_wire(),
                    unit_id: unit.to_wire(),
                    kind: record.kind.clone(),
                    // An undated record does not get the epoch, because a record may really have that date.
                    authored_ms: record.authored.map_or(TIME_MS_MIN, |moment| self.instant(chart.unit, moment)),
                    document: record.document,
                    ..Default::default()
                };
                query.set_kind(v1::ItemKind::Record);
                query.patient_id = request.patient_id.clone();
                let is_row = self.ledger.is_row(place);
                if !has_own_id && (is_row || doubt.is_some()) {
                    query.nameless = Some(nameless(&request));
                }
                let (is_entered_in_error, may_be_cut) = (record.is_entered_in_error, self.ledger.is_open_line(place));
                (Kind::Record, id, record.kind, Content::Record { request, is_entered_in_error, may_be_cut, is_row })
            }
            Item::Consent(consent) => {
                let id = self.labels.own(LabelKind::Consent, &consent.id);
                query.set_kind(v1::ItemKind::Consent);
                (Kind::Consent, id, String::new(), Content::Consent(self.state(id, chart, consent)))
            }
            _ => return None,
        };
        let (digest, item) = (short(&[&query.sha256]), Entry { chart, doubt, content, first_reading });
        Some(Candidate {
            place,
            kind,
            id,
            has_own_id,
            has_number: false,
            chart,
            record_kind,
            content: digest,
            query,
            item,
        })
    }
}

/// Treats an entry that this cluster itself exported as the stored item. If the stored item cannot be read, the entry differs.
async fn recognise(network: &Network, one: &mut Candidate<Entry>, finding: &mut v1::ItemFinding) {
    let document = match &mut one.item.content {
        Content::Record { request, .. } => &mut request.document,
        Content::Consent(stated) => &mut stated.request.document,
    };
    let Some(line) = Line::of(document, &finding.id) else { return };
    let stored = match one.kind {
        Kind::Consent => line.consent(network, finding).await,
        _ => line.record(network, finding).await,
    };
    let stored = stored.ok().flatten();
    finding.is_same = stored.is_some();
    if let Some(own) = stored.or_else(|| line.unwrapped(&finding.record_kind)) {
        one.record_kind.clone_from(&finding.record_kind);
        one.query.sha256 = sha256(&own);
        *document = own;
    }
}

fn nameless(request: &v1::AddRecordRequest) -> v1::NamelessRecord {
    v1::NamelessRecord {
        patient_id: request.patient_id.clone(),
        kind: request.kind.clone(),
        authored_ms: request.authored_ms,
        essence_sha256: Bytes::copy_from_slice(&essence(&request.document)),
    }
}

fn expectation(one: &IdentifiedItem<Entry>) -> Option<Expected> {
    let (kind, document) = match &one.item.content {
        Content::Record { request, is_entered_in_error: false, .. } => (Kind::Record, &request.document),
        Content::Consent(stated) if stated.is_stored() => (Kind::Consent, &stated.request.document),
        _ => return None,
    };
    Expected::of(kind, one.place, &one.finding, &one.query.sha256, document.len() as u64)
}

struct Written {
    kind: Kind,
    place: Place,
    chart: Chart,
    outcome: Outcome,
    /// For a replaced consent: its id in the source, its patient, and its id in the cluster.
    moved: Option<[Id; 3]>,
    /// The correction of a record kept none of its words, so it may be another record with the same number.
    is_rewritten: bool,
}

async fn write(network: &Network, one: IdentifiedItem<Entry>) -> Written {
    let IdentifiedItem { place, query, finding, item, .. } = one;
    let Entry { chart, content, .. } = item;
    match content {
        Content::Record { request, is_entered_in_error, may_be_cut, is_row } => {
            let mut record =
                Record { network, query: &query, finding: &finding, request, may_be_cut, is_row, is_rewritten: false };
            let outcome = if is_entered_in_error { record.withdraw().await } else { record.store().await };
            let outcome = network.ignore_concurrent_duplicate(outcome, &query).await;
            Written { kind: Kind::Record, place, chart, outcome, moved: None, is_rewritten: record.is_rewritten }
        }
        Content::Consent(mut stated) => {
            let outcome = Box::pin(stated.write(network, &query, &finding)).await;
            let ids = [&query.id, &stated.request.patient_id, &stated.request.consent_id].map(|id| id_from(id).ok());
            let moved = if let [Some(from), Some(patient), Some(to)] = ids { Some([from, patient, to]) } else { None };
            Written { kind: Kind::Consent, place, chart, outcome, moved, is_rewritten: false }
        }
    }
}
