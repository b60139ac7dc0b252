//! The phase of the charts: records here, and consents in [`super::consents`].

use super::ITEMS_AT_ONCE;
use super::charts::Need;
use super::identify::{Candidate, Identified};
use super::intake::values::{self, DateOrder};
use super::intake::{Fault, Item, Phase, Place, Who};
use super::labels::{derived, sha256, short};
use super::ledger::{Change, Kind, Outcome, Trouble};
use super::network::{CODE_EXISTS, Network, REASON_CORRECTED, check_whole, concurrently, id_from, shown};
use super::roster::Chart;
use super::run::{Halt, Run};
use super::verify::Expected;
use super::{consents, earlier};
use crate::id::{Id, LabelKind};
use crate::time::TIME_MS_MIN;
use bytes::Bytes;
use futures_util::FutureExt;
use plantao_proto::public::v1;
use plantao_proto::public::v1::batch_write::Write;
use serde_json::Value;
use std::collections::HashSet;

const REASON_ERROR: &str = "Marcado como erro no programa de origem (importação)";
/// Shorter words are mostly articles and prepositions, which any two texts share.
const WORD_BYTES_MIN: usize = 4;

enum Entry {
    Record { request: v1::AddRecordRequest, is_entered_in_error: bool, may_be_cut: bool, is_row: bool },
    Consent(consents::Stated),
}

/// The id in the source, the patient and the document.
fn parts(item: &Item) -> Option<(&String, &Who, &Bytes)> {
    match item {
        Item::Record(record) => Some((&record.id, &record.patient, &record.document)),
        Item::Consent(consent) => Some((&consent.id, &consent.patient, &consent.document)),
        _ => None,
    }
}

impl Run<'_> {
    pub(super) async fn records(&mut self) -> Result<(), Halt> {
        let network = self.network;
        let mut batches = self.begin(Phase::Records);
        while let Some(items) = self.next(&mut batches).await? {
            let candidates = self.chart_candidates(items).await?;
            let identified = self.identify(candidates).await?;
            if let Some(expected) = &mut self.expected {
                expected.extend(identified.iter().filter_map(expectation));
                continue;
            }
            let jobs = identified.into_iter().map(|one| write(network, one).boxed()).collect();
            for Written { kind, place, outcome, moved, is_rewritten } in concurrently(jobs, ITEMS_AT_ONCE).await {
                if let Some([from, patient, to]) = moved {
                    self.claims.note_move(from, patient, to);
                }
                if is_rewritten && outcome.is_ok() {
                    self.ledger.set_aside(place, Fault::Rewritten);
                }
                self.ledger.count(kind, place, outcome);
            }
        }
        Ok(())
    }

    async fn chart_candidates(&mut self, items: Vec<(Place, Item)>) -> Result<Vec<Candidate<Entry>>, Halt> {
        self.learn_labels(items.iter().filter_map(|(_, item)| Some(parts(item)?.1)).collect()).await?;
        let (mut candidates, mut nameless) = (Vec::new(), Vec::new());
        for (place, item) in items {
            let Some((label, who, document)) = parts(&item) else { continue };
            let kind = if matches!(item, Item::Consent(_)) { Kind::Consent } else { Kind::Record };
            match self.chart_of(place, who, Need::Chart).await {
                Ok(chart) => {
                    // Without an id, its content identifies it.
                    nameless.extend(label.is_empty().then(|| derived("entry", &[chart.patient.as_bytes(), document])));
                    candidates.extend(self.chart_candidate(place, chart, item));
                }
                Err(trouble) => self.ledger.count(kind, place, Err(trouble)),
            }
        }
        let ids = self.network.secret_ids(&nameless).await?;
        for (candidate, id) in candidates.iter_mut().filter(|one| !one.has_own_id).zip(ids) {
            candidate.id = id;
        }
        Ok(candidates)
    }

    fn chart_candidate(&mut self, place: Place, chart: Chart, item: Item) -> Option<Candidate<Entry>> {
        let (label, _, document) = parts(&item)?;
        let (has_own_id, digest) = (!label.is_empty(), sha256(document));
        let (kind, item_kind, id, record_kind, entry) = match item {
            Item::Record(record) => {
                let id = self.labels.own(LabelKind::Record, &record.id);
                let request = v1::AddRecordRequest {
                    patient_id: chart.patient.to_wire(),
                    unit_id: chart.unit.to_wire(),
                    kind: record.kind.clone(),
                    // Not the epoch, which is a date that a record may really have.
                    authored_ms: record.authored.map_or(TIME_MS_MIN, |moment| self.instant(chart.unit, moment)),
                    document: record.document,
                    ..Default::default()
                };
                let (is_entered_in_error, may_be_cut) = (record.is_entered_in_error, self.ledger.is_open_line(place));
                let entry =
                    Entry::Record { request, is_entered_in_error, may_be_cut, is_row: self.ledger.is_row(place) };
                (Kind::Record, v1::ItemKind::Record, id, record.kind, entry)
            }
            Item::Consent(consent) => {
                let id = self.labels.own(LabelKind::Consent, &consent.id);
                (
                    Kind::Consent,
                    v1::ItemKind::Consent,
                    id,
                    String::new(),
                    Entry::Consent(self.state(id, chart, consent)),
                )
            }
            _ => return None,
        };
        let content = short(&[&digest]);
        let query = v1::ItemQuery {
            kind: item_kind.into(),
            unit_id: chart.unit.to_wire(),
            sha256: digest,
            ..Default::default()
        };
        Some(Candidate {
            place,
            kind,
            id,
            has_own_id,
            patient: chart.patient,
            record_kind,
            content,
            query,
            item: entry,
        })
    }
}

fn expectation(one: &Identified<Entry>) -> Option<Expected> {
    let (kind, document) = match &one.item {
        Entry::Record { request, is_entered_in_error: false, .. } => (Kind::Record, &request.document),
        Entry::Consent(stated) if stated.is_given() => (Kind::Consent, &stated.request.document),
        _ => return None,
    };
    Expected::of(kind, one.place, &one.finding, &one.query.sha256, document.len() as u64)
}

struct Written {
    kind: Kind,
    place: Place,
    outcome: Outcome,
    /// The id in the source, the patient and the id in the network of a consent that was replaced.
    moved: Option<[Id; 3]>,
    /// The correction of a record kept none of its words, so it may be another record with the same number.
    is_rewritten: bool,
}

async fn write(network: &Network, one: Identified<Entry>) -> Written {
    let Identified { place, query, finding, item, .. } = one;
    match item {
        Entry::Record { request, is_entered_in_error, may_be_cut, is_row } => {
            let mut record =
                Record { network, query: &query, finding: &finding, request, may_be_cut, is_row, is_rewritten: false };
            let outcome = if is_entered_in_error { record.withdraw().await } else { record.store().await };
            let outcome = network.unless_overtaken(outcome, &query).await;
            Written { kind: Kind::Record, place, outcome, moved: None, is_rewritten: record.is_rewritten }
        }
        Entry::Consent(mut stated) => {
            let outcome = Box::pin(stated.write(network, &query, &finding)).await;
            let ids = [&query.id, &stated.request.patient_id, &stated.request.consent_id].map(|id| id_from(id).ok());
            let moved = if let [Some(from), Some(patient), Some(to)] = ids { Some([from, patient, to]) } else { None };
            Written { kind: Kind::Consent, place, outcome, moved, is_rewritten: false }
        }
    }
}

struct Record<'a> {
    network: &'a Network,
    query: &'a v1::ItemQuery,
    finding: &'a v1::ItemFinding,
    request: v1::AddRecordRequest,
    may_be_cut: bool,
    /// Its id is a number in a table, and the next table may count from 1 again.
    is_row: bool,
    is_rewritten: bool,
}

impl Record<'_> {
    async fn store(&mut self) -> Outcome {
        let finding = self.finding;
        if !finding.exists {
            return self.add(finding.id.clone()).await;
        }
        // The source took it back once, and has it again.
        let is_revived = finding.is_withdrawn && !finding.is_changed_by_staff;
        if finding.is_same && !is_revived {
            return Ok(Change::Unchanged);
        }
        self.network.check_update(finding, Vec::new())?;
        if self.may_be_cut {
            check_whole(&self.request.document, &self.stored().await?)?;
        }
        // A record keeps its date for ever, so another date makes another record.
        if finding.authored_ms != self.request.authored_ms {
            if self.is_row && !is_revived && undated(&self.request.document) != undated(&self.stored().await?) {
                return Err(Trouble::About(Fault::OtherRecord, shown(&finding.id)));
            }
            self.add(self.network.retract(self.query, finding).await?).await?;
            return Ok(Change::Updated);
        }
        self.is_rewritten = self.is_row && !is_revived && share_no_word(&self.request.document, &self.stored().await?);
        let seen_version = finding.version + u32::from(is_revived);
        if is_revived {
            self.set_withdrawn(false).await?;
        }
        if !finding.is_same {
            let (record_id, reason, document) =
                (finding.id.clone(), REASON_CORRECTED.to_owned(), self.request.document.clone());
            let request = v1::AmendRecordRequest { header: None, record_id, seen_version, reason, document };
            self.network.gather(Write::AmendRecord(request)).await?;
        }
        Ok(Change::Updated)
    }

    async fn stored(&self) -> Result<Bytes, Trouble> {
        let (read, record_id) = (Some(self.network.read), self.finding.id.clone());
        let request = v1::GetRecordRequest { read, record_id, version: 0 };
        Ok(self.network.ask(self.network.cluster.get_record(request)).await?.document)
    }

    async fn add(&self, record_id: Bytes) -> Outcome {
        let request = v1::AddRecordRequest { record_id, ..self.request.clone() };
        let outcome = self.network.gather_new(Write::AddRecord(request.clone())).await;
        if outcome.as_ref().is_err_and(|trouble| trouble.refusal() == Some(CODE_EXISTS))
            && let Some(before) = earlier::record(request)
            && let same @ (Ok(_) | Err(Trouble::Different(_))) = self.network.gather_new(Write::AddRecord(before)).await
        {
            return same;
        }
        outcome
    }

    async fn withdraw(&self) -> Outcome {
        let finding = self.finding;
        if finding.is_withdrawn {
            return Ok(Change::Unchanged);
        }
        if !finding.exists || !self.network.options.is_update {
            return Err(Fault::EnteredInError.into());
        }
        if finding.is_changed_by_staff {
            return Err(Trouble::About(Fault::ChangedByStaff, shown(&finding.id)));
        }
        self.set_withdrawn(true).await?;
        Ok(Change::Updated)
    }

    async fn set_withdrawn(&self, is_withdrawn: bool) -> Result<(), Trouble> {
        let request = v1::WithdrawRecordRequest {
            header: None,
            record_id: self.finding.id.clone(),
            seen_version: self.finding.version,
            reason: if is_withdrawn { REASON_ERROR } else { REASON_CORRECTED }.to_owned(),
            undo: !is_withdrawn,
        };
        self.network.gather(Write::WithdrawRecord(request)).await.map(drop)
    }
}

/// Whether the stored row has a text, and the new one keeps no word of it.
fn share_no_word(new: &[u8], stored: &[u8]) -> bool {
    let [new, stored] = [new, stored].map(|document| {
        let document: Value = serde_json::from_slice(document).unwrap_or_default();
        let text = values::key(document["summary"].as_str().unwrap_or_default());
        text.split(' ').filter(|word| word.len() >= WORD_BYTES_MIN).map(str::to_owned).collect::<HashSet<String>>()
    });
    !stored.is_empty() && new.is_disjoint(&stored)
}

/// A document without the values that are dates.
fn undated(document: &[u8]) -> Value {
    fn blank_dates(value: &mut Value) {
        match value {
            Value::String(text) if values::moment(text, DateOrder::DayFirst).is_some() => text.clear(),
            Value::Array(all) => all.iter_mut().for_each(blank_dates),
            Value::Object(fields) => fields.values_mut().for_each(blank_dates),
            _ => {}
        }
    }
    let mut value = serde_json::from_slice(document).unwrap_or_default();
    blank_dates(&mut value);
    value
}
