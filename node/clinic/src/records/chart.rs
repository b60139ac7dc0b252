//! A chart as a professional opens it: one page of records, and the allergies and medicines from all pages.
//!
//! Opening a chart is one call, so the node checks the reader's permission once and syncs all audit entries together.
//!
//! A page has 20 records, and the chart shows up to 300 allergies, alerts and medicines.

use super::Records;
use crate::outbox::gaps::ResponseGap;
use crate::outbox::{OutboxRequests, PendingItemChartGaps};
use crate::pipeline::lists::record_cursor;
use crate::pipeline::read::readable_registrations;
use crate::pipeline::{DecryptedRecord, Result};
use crate::records::allergies::{AllergyDenial, DuplicateAllergy};
use crate::records::held::DecryptedHeldItem;
use futures_util::future::try_join_all;
use plantao_client::clinical::AllergyStatus;
use plantao_node_rules::base::view::Order;
use plantao_node_rules::clinic::audit::{Module, Object};
use plantao_node_rules::rows::{PAGE_ROWS_MAX, RecordCursor, RecordRow};
use plantao_node_rules::{Actor, PatientId, RecordId, rows};
use plantao_proto::fhir::ALLERGY;
use std::cmp::Reverse;
use std::collections::BTreeMap;

const PAGE_RECORDS: usize = 20;
/// Each pinned record adds an audit trail entry whenever the chart is opened.
const PINNED_MAX: usize = 300;
/// Together with a page of the largest documents, a response stays below the message limit of 4 MiB.
const PINNED_BYTES_MAX: usize = 2 << 20;

pub(crate) struct Chart {
    /// One page of records, newest first, including withdrawn ones.
    pub records: Vec<ChartRecord>,
    /// Where the next page begins, if there may be one.
    pub next: Option<RecordCursor>,
    /// The pinned records, ordered by kind and then newest first.
    pub pinned: Vec<ChartRecord>,
    pub has_more_pinned: bool,
    pub undecided: PendingItemChartGaps,
    pub gaps: Vec<ResponseGap>,
    pub denial: Option<AllergyDenial>,
    pub duplicates: Vec<DuplicateAllergy>,
    /// The first items that imports have held for review, out of `held_count`.
    pub held: Vec<DecryptedHeldItem>,
    pub held_count: usize,
}

/// The current version of a record, with the names of those who wrote it.
pub struct ChartRecord {
    pub open: DecryptedRecord,
    pub author_name: String,
    pub first_author_name: String,
}

impl Records<'_> {
    /// # Errors
    /// See [`Error`](crate::pipeline::Error).
    pub(crate) async fn open_chart(
        &self,
        actor: &Actor,
        patient: PatientId,
        after: Option<RecordCursor>,
        pinned_kinds: &[String],
    ) -> Result<Chart> {
        let mut page = self.list_records(actor, patient, Order::Descending, after, PAGE_RECORDS).await?;
        let is_overdue = self.majority().expired_limit_restricts(actor);
        page.retain(|_| !is_overdue);
        let next = page.last().filter(|_| page.len() == PAGE_RECORDS).map(record_cursor);
        let mut pinned_rows = self.records_of_kinds(patient, pinned_kinds).await?;
        pinned_rows.retain(|(_, row)| !is_overdue || row.kind == ALLERGY);
        // A person sees the whole chart. A program of one unit is refused if the chart would silently lack another unit's record.
        let elsewhere =
            page.iter().chain(&pinned_rows).find(|(_, row)| actor.unit.is_some_and(|unit| unit != row.unit));
        if let Some((id, row)) = elsewhere {
            self.authorize_read(actor, Module::Records, Some(row.unit), Object::Record(*id), Some(row.patient)).await?;
        }

        let count = pinned_rows.len();
        let mut bytes = 0;
        let mut pinned = Vec::new();
        for (id, row) in pinned_rows.into_iter().take(PINNED_MAX) {
            let open = self.decrypt_current(id, row)?;
            bytes += open.document.len() + open.reason.len();
            if bytes > PINNED_BYTES_MAX {
                break;
            }
            pinned.push(open);
        }
        let page = page.into_iter().map(|(id, row)| self.decrypt_current(id, row)).collect::<Result<Vec<_>, _>>()?;

        let all_held = self.held_items_of(patient)?;
        let undecided = OutboxRequests::new(self).pending_warnings(patient)?;
        let mut held = all_held.clone();
        held.retain(|(_, row)| !is_overdue || row.record.as_ref().is_some_and(|record| record.kind == ALLERGY));
        held.retain(|(_, row)| actor.via_program.is_some() || actor.unit.is_none_or(|own| own == row.unit));
        let held = self.decrypt_held_items(held, pinned_kinds)?;

        let mut shown: BTreeMap<_, _> =
            page.iter().chain(&pinned).map(|open| ((open.id, open.version), open.row.patient)).collect();
        let with_record = held.iter().filter(|open| open.has_record).map(|open| open.item.key);
        shown.extend(with_record.map(|key| ((key.item, 0), key.patient)));
        let notes = shown
            .into_iter()
            .map(|((id, version), patient)| self.audit_read(actor, Object::Record(id), Some(patient), Some(version)));
        // The search for duplicates runs while the audit entries are being synced.
        let auditing = try_join_all(notes.collect::<Vec<_>>());
        let (_, gaps) = tokio::try_join!(auditing, self.chart_gaps_from(patient, &all_held, &undecided))?;
        let duplicates = self.allergies_of_duplicates(Some(actor), &gaps, &undecided).await?;
        let has_denial = pinned
            .iter()
            .any(|open| open.row.kind == ALLERGY && AllergyStatus::classify(&open.document) == AllergyStatus::Denied);
        let denial = if has_denial { self.allergy_denial(patient, &duplicates)? } else { None };
        let has_more_pinned = pinned.len() < count || (is_overdue && pinned_kinds != [ALLERGY]);
        let (records, pinned) = (self.add_author_names(page)?, self.add_author_names(pinned)?);
        let held_count = all_held.len();
        Ok(Chart { records, next, pinned, has_more_pinned, undecided, gaps, denial, duplicates, held, held_count })
    }

    /// Finds the person's records of the given kinds. It reads the row of every record, but no content.
    async fn records_of_kinds(&self, patient: PatientId, kinds: &[String]) -> Result<Vec<(RecordId, RecordRow)>> {
        let view = self.view();
        let mut records = Vec::new();
        if kinds.is_empty() {
            return Ok(records);
        }
        let rank = |row: &RecordRow| kinds.iter().position(|kind| *kind == row.kind);
        for registration in readable_registrations(view, patient)? {
            let mut after = None;
            loop {
                let page = rows::records_of_patient(view, registration, None, Order::Ascending, after, PAGE_ROWS_MAX)?;
                after = page.last().filter(|_| page.len() == PAGE_ROWS_MAX).map(record_cursor);
                records.extend(page.into_iter().filter(|(_, row)| row.withdrawn_in.is_none() && rank(row).is_some()));
                records.sort_by_key(|(id, row)| (rank(row), Reverse(row.authored_at), *id));
                records.truncate(PINNED_MAX + 1);
                if after.is_none() {
                    break;
                }
                tokio::task::yield_now().await;
            }
        }
        Ok(records)
    }

    pub(super) fn decrypt_current(&self, id: RecordId, row: RecordRow) -> Result<DecryptedRecord> {
        let version = row.version;
        self.decrypt_record(id, row, version)
    }

    pub(crate) fn add_author_names(&self, records: Vec<DecryptedRecord>) -> Result<Vec<ChartRecord>> {
        let mut first_authors = Vec::new();
        for open in &records {
            first_authors.push(if open.version == 1 { open.author } else { self.record_version_row(open.id, 1)?.by });
        }
        let names = self
            .profiles()
            .author_names(records.iter().map(|open| open.author).chain(first_authors.iter().copied()))?;
        let name = |id| names.get(&id).cloned().unwrap_or_default();
        let named = records.into_iter().zip(first_authors).map(|(open, first)| ChartRecord {
            author_name: name(open.author),
            first_author_name: name(first),
            open,
        });
        Ok(named.collect())
    }
}
