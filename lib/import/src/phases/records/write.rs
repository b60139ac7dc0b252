//! Writes one record as its source has it: adds, corrects or retracts it.

use crate::client::{ImportClient, REASON_CORRECTED, check_not_truncated};
use crate::ledger::{ItemChange, ItemError, ItemOutcome, ItemResult};
use crate::lost_titles::parse_document;
use bytes::Bytes;
use plantao_import_read::values::DateOrder;
use plantao_import_read::{Fault, values};
use plantao_proto::public::v1::batch_write::Write;
use plantao_proto::public::v1::{self, ItemFinding};
use serde_json::Value;
use std::collections::HashSet;

const REASON_ERROR: &str = "Marcado como erro no programa de origem (importação)";
/// Shorter words are mostly articles and prepositions, which any two texts share.
const WORD_BYTES_MIN: usize = 4;

/// A record as its source states it.
pub(super) struct SourceRecord {
    pub(super) is_entered_in_error: bool,
    pub(crate) request: v1::AddRecordRequest,
    pub(crate) may_be_cut: bool,
    /// The record's id is a number in a table, and another table may count from 1 again.
    pub(crate) is_row: bool,
}

pub(super) struct RecordWrite<'a> {
    pub(crate) client: &'a ImportClient,
    pub(crate) query: &'a v1::ItemQuery,
    pub(crate) finding: &'a ItemFinding,
    pub(super) record: SourceRecord,
    pub(super) is_rewritten: bool,
}

impl RecordWrite<'_> {
    pub(crate) async fn store(&mut self) -> ItemOutcome {
        let finding = self.finding;
        let SourceRecord { request, may_be_cut, is_row, .. } = &self.record;
        if !finding.exists {
            self.client.check_embedded_images(&request.document, &request.patient_id).await?;
            return self.add_record(finding.id.clone()).await;
        }
        // The source retracted the record earlier, and has it again.
        let is_revived = finding.is_withdrawn && !finding.is_changed_by_staff;
        self.client.check_not_withdrawn_here(finding)?;
        if finding.is_same && !is_revived {
            return Ok(ItemChange::Unchanged);
        }
        self.client.check_update_allowed(finding, Vec::new())?;
        self.client.check_embedded_images(&request.document, &request.patient_id).await?;
        if *may_be_cut {
            check_not_truncated(&request.document, &self.read_stored().await?)?;
        }
        // A record's date cannot change, so a different date makes a different record.
        if finding.authored_ms != request.authored_ms {
            if *is_row && !is_revived && without_dates(&request.document) != without_dates(&self.read_stored().await?) {
                return Err(ItemError::conflict(Fault::OtherRecord, &finding.id));
            }
            self.add_record(self.client.retract_item(self.query, finding).await?).await?;
            return Ok(ItemChange::Updated);
        }
        self.is_rewritten = *is_row && !is_revived && share_no_word(&request.document, &self.read_stored().await?);
        let seen_version = finding.version + u32::from(is_revived);
        if is_revived {
            self.set_withdrawn(false).await?;
        }
        if !finding.is_same {
            let record_id = finding.id.clone();
            let reason = REASON_CORRECTED.to_owned();
            let document = request.document.clone();
            let request =
                v1::AmendRecordRequest { header: None, record_id, seen_version, reason, document, authored_ms: None };
            self.client.write_batched(Write::AmendRecord(request)).await?;
        }
        Ok(ItemChange::Updated)
    }

    async fn read_stored(&self) -> ItemResult<Bytes> {
        self.client.read_record(&self.finding.id, 0).await
    }

    async fn add_record(&self, record_id: Bytes) -> ItemOutcome {
        let request = v1::AddRecordRequest { record_id, ..self.record.request.clone() };
        self.client.create_batched(Write::AddRecord(request)).await
    }

    pub(super) async fn withdraw(&self) -> ItemOutcome {
        let finding = self.finding;
        if finding.is_withdrawn {
            return Ok(ItemChange::Unchanged);
        }
        if !finding.exists || !self.client.options.is_update {
            return Err(Fault::EnteredInError.into());
        }
        if finding.is_changed_by_staff {
            return Err(ItemError::conflict(Fault::ChangedByStaff, &finding.id));
        }
        self.set_withdrawn(true).await?;
        Ok(ItemChange::Updated)
    }

    async fn set_withdrawn(&self, is_withdrawn: bool) -> ItemResult<()> {
        let request = v1::WithdrawRecordRequest {
            header: None,
            record_id: self.finding.id.clone(),
            seen_version: self.finding.version,
            reason: if is_withdrawn { REASON_ERROR } else { REASON_CORRECTED }.to_owned(),
            undo: !is_withdrawn,
        };
        self.client.write_batched(Write::WithdrawRecord(request)).await.map(drop)
    }
}

/// Whether the stored row has a text, and the new row shares no word with it.
fn share_no_word(new: &[u8], read_stored: &[u8]) -> bool {
    let [new, read_stored] = [new, read_stored].map(|document| {
        let text = values::comparison_key(parse_document(document)["summary"].as_str().unwrap_or_default());
        text.split(' ').filter(|word| word.len() >= WORD_BYTES_MIN).map(str::to_owned).collect::<HashSet<String>>()
    });
    !read_stored.is_empty() && new.is_disjoint(&read_stored)
}

/// Returns the document with its date values blanked.
fn without_dates(document: &[u8]) -> Value {
    fn blank_dates(value: &mut Value) {
        match value {
            Value::String(text) if values::parse_moment(text, DateOrder::DayFirst).is_some() => text.clear(),
            Value::Array(all) => all.iter_mut().for_each(blank_dates),
            Value::Object(fields) => fields.values_mut().for_each(blank_dates),
            _ => {}
        }
    }
    let mut value = serde_json::from_slice(document).unwrap_or_default();
    blank_dates(&mut value);
    value
}
