//! Writes out which items are withdrawn or superseded. Imports into the next cluster then neither restore nor duplicate them, and
//! another timeline of this cluster can list them.

use super::carried::{hexadecimal, kind};
use super::{Walk, uuid};
use anyhow::Result;
use data_encoding::HEXLOWER;
use plantao_client::import::{Carried, label_by_content};
use plantao_domain::imports::{Detail, Subject, current_subject};
use plantao_domain::rows::{self, ImportMark, ImportRow, prefix};
use plantao_domain::{AppointmentId, ConsentId, ImageId, PatientId, RecordId, agenda};
use plantao_node_data::requests::imports::essence_in_chart;
use plantao_node_store::storage::scan::scan;

impl Walk<'_> {
    /// Writes out a withdrawn record. If its source gave it no id, the next cluster recognises it only by a digest of its
    /// content.
    pub(super) fn withdrawn_record(
        &mut self,
        subject: Subject,
        patient: PatientId,
        brought: &[[u8; 32]],
    ) -> Result<()> {
        self.withdrawn(subject)?;
        let Some(mark) = self.withdrawn_by_staff(subject)? else { return Ok(()) };
        self.gone(subject, &mark, brought)?;
        let Some(essence) = self.brought(subject, &mark, brought)?.pop() else { return Ok(()) };
        let (kind, id, source) =
            (kind(subject).to_owned(), uuid(subject.id()), mark.source(self.plain.view())?.unwrap_or_default());
        let brought = hexadecimal(&[essence_in_chart(patient, &essence)]);
        self.carry(&Carried::Gone { kind, id, source, brought, by_content: true, is_superseded: false })
    }

    pub(super) fn withdrawn_file(&mut self, subject: Subject, brought: &[[u8; 32]]) -> Result<()> {
        self.withdrawn(subject)?;
        self.withdrawn_by_staff(subject)?.map_or(Ok(()), |mark| self.gone(subject, &mark, brought))
    }

    fn withdrawn(&mut self, subject: Subject) -> Result<()> {
        self.carry(&Carried::Withdrawn { kind: kind(subject).to_owned(), id: uuid(subject.id()) })
    }

    /// Returns the import mark of a withdrawn item, unless the source itself withdrew the item and so may send it again.
    fn withdrawn_by_staff(&self, subject: Subject) -> Result<Option<ImportMark>> {
        let now = self.imported(subject)?.map(|(now, _)| now);
        Ok(now.filter(|now| now.is_changed_by_staff() && !now.mark.is_superseded).map(|now| now.mark))
    }

    pub(super) fn undone_imports(&mut self) -> Result<()> {
        for row in scan::<ImportRow>(self.plain.view(), prefix::IMPORT) {
            if let (id, ImportRow { undone_at: Some(_), .. }) = row? {
                self.carry(&Carried::Undone { id: uuid(id) })?;
            }
        }
        Ok(())
    }

    /// Writes the facts that exist only as import marks: superseded ids, blocks that staff removed, and an earlier cluster's
    /// withdrawals.
    pub(super) fn marks_without_items(&mut self) -> Result<()> {
        let view = self.plain.view();
        for row in scan::<ImportMark>(view, prefix::IMPORT_MARK) {
            let (id, mark) = row?;
            let is_removed = match &mark.detail {
                Some(Detail::Block(set)) if !set.remove => {
                    agenda::blocks(view, set.resource, set.block.during)?.iter().all(|block| block.id != set.block.id)
                        && set.block.during.end > rows::trail_head(view)?.last_time.unwrap_or_default()
                }
                _ => false,
            };
            if !(is_removed || mark.is_superseded || mark.origin.as_ref().is_some_and(|origin| origin.is_withdrawn)) {
                continue;
            }
            // A patient is found by a label, because the ids differ in each cluster.
            for subject in [
                Subject::Record(RecordId::from_bytes(id)),
                Subject::File(ImageId::from_bytes(id)),
                Subject::Consent(ConsentId::from_bytes(id)),
                Subject::Booking(AppointmentId::from_bytes(id)),
                Subject::Block(AppointmentId::from_bytes(id)),
            ] {
                if rows::import_mark(view, subject)?.as_ref() == Some(&mark) {
                    self.gone(subject, &mark, &[])?;
                }
            }
        }
        Ok(())
    }

    fn gone(&mut self, subject: Subject, mark: &ImportMark, brought: &[[u8; 32]]) -> Result<()> {
        let brought = self.brought(subject, mark, brought)?;
        let by_content = match (subject, brought.last()) {
            (Subject::File(id), Some(digest)) => self.is_by_content(*id.as_bytes(), digest)?,
            (Subject::Record(id), Some(digest)) => self.plain.secret_id(&HEXLOWER.encode(digest))? == *id.as_bytes(),
            _ => false,
        };
        let (kind, id, brought) = (kind(subject).to_owned(), uuid(subject.id()), hexadecimal(&brought));
        let source = mark.source(self.plain.view())?.unwrap_or_default();
        self.carry(&Carried::Gone { kind, id, source, brought, by_content, is_superseded: mark.is_superseded })
    }

    /// Whether an import has derived this id from the file's content.
    pub(super) fn is_by_content(&self, id: [u8; 16], content_digest: &[u8]) -> Result<bool> {
        let first = ImageId::from_bytes(self.plain.secret_id(&label_by_content(content_digest))?);
        Ok(current_subject(self.plain.view(), Subject::File(first))?.id() == id)
    }
}
