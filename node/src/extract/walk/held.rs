//! Writes out the items that imports have held back. They are in no chart, and one of them may be an allergy.

use super::super::convert;
use super::{Extractor, uuid};
use anyhow::Result;
use data_encoding::BASE64;
use plantao_import::{ExtractedHeldRecord, ExtractedStateLine};
use plantao_json::object;
use plantao_node_rules::rows::{HeldItemRow, HeldReason, PAGE_ROWS_MAX, prefix};
use plantao_node_rules::{PatientId, RecordId, rows};
use plantao_node_store::crypto::FrameKind;
use plantao_node_store::storage::fs::create_dir_durably;

const FOLDER: &str = "held";

impl Extractor<'_> {
    pub(super) fn write_held_items(&mut self, patient: PatientId) -> Result<()> {
        let mut after = None;
        loop {
            let page = rows::held_items_of_patient(self.plain.view(), patient, after, PAGE_ROWS_MAX)?;
            for (item, row) in page.iter().filter(|(_, row)| !row.is_dismissed) {
                self.write_held_item(patient, *item, row)?;
            }
            let Some((last, _)) = page.last().filter(|_| page.len() == PAGE_ROWS_MAX) else { return Ok(()) };
            after = Some(*last);
        }
    }

    fn write_held_item(&mut self, patient: PatientId, item: RecordId, row: &HeldItemRow) -> Result<()> {
        let source = rows::import(self.plain.view(), row.import)?.map(|import| import.source).unwrap_or_default();
        let reason = held_reason_name(row.reason).to_owned();
        let mut line =
            object! { patient: String = patient.to_string(), source: &str = &source, reason: &str = &reason };
        let mut carried = None;
        if let Some(record) = &row.record {
            let document =
                self.plain.decrypt_for_patient(patient, item.as_bytes(), 1, FrameKind::Record, &record.content)?;
            let path = format!("{FOLDER}/{}", uuid(*item.as_bytes()));
            create_dir_durably(&self.out.path(FOLDER))?;
            std::fs::write(self.out.path(&path), &document)?;
            line.extend(object! {
                kind: &str = &record.kind,
                path: &str = &path,
                authored_at: String = convert::format_time(record.authored_at),
            });
            let kind = record.kind.clone();
            let authored_ms = record.authored_at.millis();
            carried = Some(ExtractedHeldRecord { kind, authored_ms, base64: BASE64.encode(&document) });
        }
        let unit = self.directory_entry(prefix::UNIT, row.unit.as_bytes())?.fhir_id;
        let id = item.to_string();
        let patient = patient.to_string();
        self.write_import_state(&ExtractedStateLine::Held { id, patient, unit, reason, record: carried })?;
        self.totals.held_items += 1;
        Ok(self.out.append_line("held.ndjson", line)?)
    }
}

const fn held_reason_name(reason: HeldReason) -> &'static str {
    match reason {
        HeldReason::Identity => "identity",
        HeldReason::Number => "number",
        HeldReason::Unread => "unread",
        HeldReason::Meaning => "meaning",
        HeldReason::OtherVersion => "other_version",
        HeldReason::Clinician => "clinician",
    }
}
