//! Which commands an import may carry, and what each of them writes.

use super::Command;
use crate::id::ImportId;
use crate::imports::{Deed, Detail, Subject, Target};

impl Command {
    /// The command as a write of `import`. One that no import marks, such as a new room, stays as it is.
    #[must_use]
    pub fn within(self, import: Option<ImportId>) -> Self {
        match import {
            Some(import) if self.written().is_some() => self.for_import(import, Deed::Write),
            _ => self,
        }
    }

    /// The command inside an import.
    #[must_use]
    pub fn for_import(self, import: ImportId, deed: Deed) -> Self {
        Self::Import { import, deed, command: Box::new(self) }
    }

    /// Empty if the command does not fit the deed.
    pub(super) fn targets(&self, deed: Deed) -> Vec<Target> {
        match deed {
            Deed::Write => Vec::from_iter(self.written()),
            Deed::Retract => Vec::from_iter(self.written().filter(|_| self.takes_out_of_use())),
            Deed::Undo => self.undone(),
        }
    }

    fn written(&self) -> Option<Target> {
        let whole = |subject, detail| Target { subject, detail, is_whole: true };
        Some(match self {
            Self::RegisterPatient { patient, .. } | Self::AmendPatient { patient, .. } => {
                whole(Subject::Patient(*patient), None)
            }
            Self::MergePatients(merge) if !merge.undo => {
                whole(Subject::Merge(merge.duplicate), Some(Detail::Main(merge.main)))
            }
            Self::AddRecord { record, .. } | Self::AmendRecord { record, .. } => whole(Subject::Record(*record), None),
            Self::WithdrawRecord(withdraw) => partly(Subject::Record(withdraw.record)),
            Self::GrantConsent { consent, .. } => whole(Subject::Consent(*consent), None),
            Self::RevokeConsent { consent, .. } => partly(Subject::Consent(*consent)),
            Self::PutAppointment(put) => whole(Subject::Booking(put.appointment), None),
            Self::BlockTime(blocking) => Target {
                subject: Subject::Block(blocking.block.id),
                detail: Some(Detail::Block(blocking.clone())),
                is_whole: !blocking.remove,
            },
            Self::OpenUpload { image, .. } => whole(Subject::File(image.image), None),
            _ => return None,
        })
    }

    fn takes_out_of_use(&self) -> bool {
        match self {
            Self::WithdrawRecord(withdraw) => !withdraw.undo,
            Self::BlockTime(blocking) => blocking.remove,
            other => matches!(other, Self::RevokeConsent { .. }),
        }
    }

    fn undone(&self) -> Vec<Target> {
        match self {
            Self::ReturnAppointments { items, .. } => {
                items.iter().map(|item| partly(Subject::Booking(item.appointment))).collect()
            }
            Self::WithdrawFile(withdraw) => vec![partly(Subject::File(withdraw.image))],
            Self::MergePatients(merge) if merge.undo => vec![partly(Subject::Merge(merge.duplicate))],
            Self::WithdrawPatient(withdraw) => vec![partly(Subject::Patient(withdraw.0))],
            Self::AmendPatient { .. }
            | Self::AmendRecord { .. }
            | Self::WithdrawRecord(_)
            | Self::RevokeConsent { .. }
            | Self::BlockTime(_) => Vec::from_iter(self.written()),
            _ => Vec::new(),
        }
    }
}

fn partly(subject: Subject) -> Target {
    Target { subject, detail: None, is_whole: false }
}
