//! Reads the items that imports hold back from a patient's chart.

use super::Records;
use crate::pipeline::Result;
use crate::pipeline::lists::collect_pages;
use crate::pipeline::read::readable_registrations;
use plantao_node_rules::rows::{HeldItemKey, HeldItemRow, HeldReason, HeldRecord, PAGE_ROWS_MAX};
use plantao_node_rules::{ClusterTime, PatientId, UnitId, rows};
use plantao_node_store::crypto::FrameKind;

/// Items that a chart shows at once. With the largest documents, they are less than 1 MiB.
pub(crate) const SHOWN_MAX: usize = 20;

/// An item as an importer sends it.
pub(crate) struct HeldItemDraft {
    pub key: HeldItemKey,
    pub unit: UnitId,
    pub reason: HeldReason,
    pub record: Option<PlaintextRecord>,
    /// Whether the id derives from the record's content.
    pub is_nameless: bool,
}

/// A record in plaintext.
pub(crate) struct PlaintextRecord {
    pub kind: String,
    pub authored_at: ClusterTime,
    pub document: Vec<u8>,
}

/// A held item as a reader gets it. Its record is included only when a chart is opened.
pub(crate) struct DecryptedHeldItem {
    pub item: HeldItemDraft,
    pub source: String,
    pub has_record: bool,
}

impl Records<'_> {
    /// Returns all held items of a person's chart.
    pub(crate) fn held_items_of(&self, patient: PatientId) -> Result<Vec<(HeldItemKey, HeldItemRow)>> {
        let view = self.view();
        let mut items = Vec::new();
        for patient in readable_registrations(view, patient)? {
            let page = |after| rows::held_items_of_patient(view, patient, after, PAGE_ROWS_MAX);
            let rows = collect_pages(page, |(item, _)| *item)?;
            let waiting = rows.into_iter().filter(|(_, row)| !row.is_dismissed && row.reason != HeldReason::Number);
            items.extend(waiting.map(|(item, row)| (HeldItemKey { patient, item }, row)));
        }
        Ok(items)
    }

    /// Decrypts the first held items of a chart, those of the pinned kinds first. The caller must audit the reads.
    pub(crate) fn decrypt_held_items(
        &self,
        mut all: Vec<(HeldItemKey, HeldItemRow)>,
        pinned_kinds: &[String],
    ) -> Result<Vec<DecryptedHeldItem>> {
        all.sort_by_key(|(key, row)| {
            let rank = row.record.as_ref().and_then(|record| pinned_kinds.iter().position(|kind| *kind == record.kind));
            let newest_first = row.record.as_ref().map(|it| std::cmp::Reverse(it.authored_at));
            (rank.unwrap_or(usize::MAX), row.reason, newest_first, *key)
        });
        let shown = all.iter().take(SHOWN_MAX);
        shown.map(|(key, row)| self.describe_held_item(*key, row, self.decrypt_held_record(*key, row)?)).collect()
    }

    fn decrypt_held_record(&self, key: HeldItemKey, row: &HeldItemRow) -> Result<Option<PlaintextRecord>> {
        let Some(HeldRecord { kind, authored_at, content }) = &row.record else { return Ok(None) };
        let document = self.decrypt_for_patient(key.patient, key.item.as_bytes(), 1, FrameKind::Record, content)?;
        Ok(Some(PlaintextRecord { kind: kind.clone(), authored_at: *authored_at, document }))
    }

    pub(crate) fn describe_held_item(
        &self,
        key: HeldItemKey,
        row: &HeldItemRow,
        record: Option<PlaintextRecord>,
    ) -> Result<DecryptedHeldItem> {
        let source = rows::import(self.view(), row.import)?.map(|import| import.source).unwrap_or_default();
        let item = HeldItemDraft { key, unit: row.unit, reason: row.reason, record, is_nameless: false };
        Ok(DecryptedHeldItem { item, source, has_record: row.record.is_some() })
    }
}
