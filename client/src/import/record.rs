//! Writes one record as its source has it: adds, corrects or retracts it.

use super::intake::Fault;
use super::intake::values::{self, DateOrder};
use super::ledger::{Change, Outcome, Trouble};
use super::network::{Network, REASON_CORRECTED, check_whole, shown};
use bytes::Bytes;
use plantao_proto::public::v1;
use plantao_proto::public::v1::batch_write::Write;
use serde_json::Value;
use std::collections::HashSet;

const REASON_ERROR: &str = "Marcado como erro no programa de origem (importação)";
/// Shorter words are mostly articles and prepositions, which any two texts share.
const WORD_BYTES_MIN: usize = 4;

pub(super) struct Record<'a> {
    pub(super) network: &'a Network,
    pub(super) query: &'a v1::ItemQuery,
    pub(super) finding: &'a v1::ItemFinding,
    pub(super) request: v1::AddRecordRequest,
    pub(super) may_be_cut: bool,
    /// The record's id is a number in a table, and another table may count from 1 again.
    pub(super) is_row: bool,
    pub(super) is_rewritten: bool,
}

impl Record<'_> {
    pub(super) async fn store(&mut self) -> Outcome {
        let finding = self.finding;
        if !finding.exists {
            return self.add(finding.id.clone()).await;
        }
        // The source retracted the record earlier, and has it again.
        let is_revived = finding.is_withdrawn && !finding.is_changed_by_staff;
        self.network.check_not_withdrawn_here(finding)?;
        if finding.is_same && !is_revived {
            return Ok(Change::Unchanged);
        }
        self.network.check_update(finding, Vec::new())?;
        if self.may_be_cut {
            check_whole(&self.request.document, &self.stored().await?)?;
        }
        // A record's date cannot change, so a different date makes a different record.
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
            let request =
                v1::AmendRecordRequest { header: None, record_id, seen_version, reason, document, authored_ms: None };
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
        self.network.gather_new(Write::AddRecord(request)).await
    }

    pub(super) async fn withdraw(&self) -> Outcome {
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

/// Whether the stored row has a text, and the new row shares no word with it.
fn share_no_word(new: &[u8], stored: &[u8]) -> bool {
    let [new, stored] = [new, stored].map(|document| {
        let document: Value = serde_json::from_slice(document).unwrap_or_default();
        let text = values::key(document["summary"].as_str().unwrap_or_default());
        text.split(' ').filter(|word| word.len() >= WORD_BYTES_MIN).map(str::to_owned).collect::<HashSet<String>>()
    });
    !stored.is_empty() && new.is_disjoint(&stored)
}

/// Returns the document with its date values blanked.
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
