//! Writes out which items are withdrawn or superseded. Imports into the next cluster then neither restore nor duplicate them, and
//! another timeline of this cluster can list them.

use super::import_state::{hexadecimal, kind_and_id};
use super::{Extractor, uuid};
use anyhow::Result;
use data_encoding::HEXLOWER;
use plantao_import::{ExtractedStateLine, label_by_content};
use plantao_node_clinic::imports::record_fingerprint_in_chart;
use plantao_node_clinic::scan::scan_rows;
use plantao_node_rules::clinic::agenda;
use plantao_node_rules::clinic::imports::{ImportSubject, UnversionedMarkDetail, current_import_subject};
use plantao_node_rules::rows::{ImportMark, ImportRow, prefix};
use plantao_node_rules::{AppointmentId, ConsentId, ImageId, PatientId, RecordId, rows};

impl Extractor<'_> {
    /// Writes out a withdrawn record. If its source gave it no id, the next cluster recognises it only by a digest of its
    /// content.
    pub(super) fn write_withdrawn_record(
        &mut self,
        subject: ImportSubject,
        patient: PatientId,
        own: &[[u8; 32]],
    ) -> Result<()> {
        let Some(mark) = self.write_withdrawal(subject, own)? else { return Ok(()) };
        let Some(essence) = self.imported_digests(subject, &mark, own)?.pop() else { return Ok(()) };
        let (kind, id) = kind_and_id(subject);
        let source = mark.source(self.plain.view())?.unwrap_or_default();
        let brought = hexadecimal(&[record_fingerprint_in_chart(patient, &essence)]);
        let line = ExtractedStateLine::Gone { kind, id, source, brought, by_content: true, is_superseded: false };
        self.write_import_state(&line)
    }

    /// Writes out a withdrawal. Returns the item's import mark, unless the source itself withdrew the item and so may send it
    /// again. `own` has the digests of what this cluster stored from the source.
    pub(super) fn write_withdrawal(&mut self, subject: ImportSubject, own: &[[u8; 32]]) -> Result<Option<ImportMark>> {
        let (kind, id) = kind_and_id(subject);
        self.write_import_state(&ExtractedStateLine::Withdrawn { kind, id })?;
        let now = self.import_status(subject)?.map(|status| status.now);
        let Some(now) = now.filter(|now| now.is_changed_by_staff() && !now.mark.is_superseded) else { return Ok(None) };
        self.write_removed_item(subject, &now.mark, own)?;
        Ok(Some(now.mark))
    }

    pub(super) fn write_undone_imports(&mut self) -> Result<()> {
        for row in scan_rows::<ImportRow>(self.plain.view(), prefix::IMPORT) {
            if let (id, ImportRow { undone_at: Some(_), .. }) = row? {
                self.write_import_state(&ExtractedStateLine::Undone { id: uuid(id) })?;
            }
        }
        Ok(())
    }

    /// Writes the facts that exist only as import marks: superseded ids, blocks that staff removed, and an earlier cluster's
    /// withdrawals.
    pub(super) fn write_marks_without_items(&mut self) -> Result<()> {
        let view = self.plain.view();
        for row in scan_rows::<ImportMark>(view, prefix::IMPORT_MARK) {
            let (id, mark) = row?;
            let is_removed = match &mark.detail {
                Some(UnversionedMarkDetail::Block(set)) if !set.remove => {
                    let blocks = agenda::overlapping_blocks(view, set.resource, set.block.during)?;
                    blocks.iter().all(|block| block.id != set.block.id)
                        && set.block.during.end > rows::audit_head(view)?.last_time.unwrap_or_default()
                }
                _ => false,
            };
            if !(is_removed || mark.is_superseded || mark.origin.as_ref().is_some_and(|origin| origin.is_withdrawn)) {
                continue;
            }
            // A patient is found by a label, because the ids differ in each cluster.
            for subject in [
                ImportSubject::Record(RecordId::from_bytes(id)),
                ImportSubject::File(ImageId::from_bytes(id)),
                ImportSubject::Consent(ConsentId::from_bytes(id)),
                ImportSubject::Booking(AppointmentId::from_bytes(id)),
                ImportSubject::Block(AppointmentId::from_bytes(id)),
            ] {
                if rows::import_mark(view, subject)?.as_ref() == Some(&mark) {
                    self.write_removed_item(subject, &mark, &[])?;
                }
            }
        }
        Ok(())
    }

    fn write_removed_item(&mut self, subject: ImportSubject, mark: &ImportMark, own: &[[u8; 32]]) -> Result<()> {
        let imported_digests = self.imported_digests(subject, mark, own)?;
        let by_content = match (subject, imported_digests.last()) {
            (ImportSubject::File(id), Some(digest)) => self.is_id_from_content(*id.as_bytes(), digest)?,
            (ImportSubject::Record(id), Some(digest)) => {
                self.plain.id_from_label(&HEXLOWER.encode(digest))? == *id.as_bytes()
            }
            _ => false,
        };
        let (kind, id) = kind_and_id(subject);
        let source = mark.source(self.plain.view())?.unwrap_or_default();
        let brought = hexadecimal(&imported_digests);
        let is_superseded = mark.is_superseded;
        self.write_import_state(&ExtractedStateLine::Gone { kind, id, source, brought, by_content, is_superseded })
    }

    /// Whether an import has derived this id from the file's content.
    pub(super) fn is_id_from_content(&self, id: [u8; 16], content_digest: &[u8]) -> Result<bool> {
        let first = ImageId::from_bytes(self.plain.id_from_label(&label_by_content(content_digest))?);
        Ok(current_import_subject(self.plain.view(), ImportSubject::File(first))?.id() == id)
    }
}
