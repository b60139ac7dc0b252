//! Plans the undo of an import, item by item. It only reads rows; the rules still decide each write.
//!
//! An item's plan is the same whether or not the preceding items have been undone yet. So a dry run needs no state, and predicts
//! what the undo does.
//!
//! The dry run misses one case. While an import runs, another writer can give a slot or a CPF that the import has freed to an
//! object that the import changes next. The undo would then restore that slot or CPF to two objects, so it restores the first and
//! reports the second as taken.
//!
//! A booking that the undo cancels stays in its patient's agenda, where the audit trail finds who has seen the patient's name.

use super::labels::is_erased_or_hidden;
use super::rows::{ImportItem, ImportSubject, UnversionedMarkDetail};
use super::versions::version_and_mark;
use super::withdrawal::all_patient_objects_match;
use crate::base::id::{AppointmentId, ConsentId, ImageId, ImportId, PatientId, RecordId, UnitId, UploadId};
use crate::base::view::View;
use crate::clinic::agenda::rows::Occupancy;
use crate::clinic::agenda::{BlockTime, BookingToRestore, RESTORE_BOOKINGS_MAX, RestoreTarget};
use crate::clinic::patients::MergePatients;
use crate::clinic::{agenda, consents, images, patients, records};
use crate::model::audit_entry::{Action, Module};
use crate::model::row::{PAGE_ROWS_MAX, ViewResult};
use crate::model::rule::RuleError;
use crate::model::values::Tag;
use UndoAction::Leave;

/// The longest chain of patients who each wait for the next one's CPF to be freed. Each link is one level of recursion.
const CPF_CHAIN_MAX: u32 = 16;

/// The planned undo action for one item. Its versions are the ones that the plan saw.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum UndoAction {
    /// The file never arrived, or the patient was erased, so there is nothing to undo.
    Nothing,
    /// Leaves the item in place.
    Leave(UndoSkipReason),
    /// Closes the upload of a file that is not committed yet.
    AbandonUpload(UploadId),
    /// Withdraws a new image or document.
    WithdrawFile(ImageId),
    /// Restores the item's booking, and in the same log entry the bookings that must leave its old slot.
    ReturnBookings { unit: UnitId, items: Vec<BookingToRestore> },
    /// Removes a new block, or restores a changed block.
    Block(BlockTime),
    /// Withdraws a new record.
    WithdrawRecord { id: RecordId, seen: u32 },
    /// Restores a changed record to version `to`.
    RestoreRecord { id: RecordId, patient: PatientId, seen: u32, to: u32 },
    /// Revokes a new consent.
    RevokeConsent { id: ConsentId, seen: u32 },
    /// Separates the registrations that the import merged.
    Separate(MergePatients),
    /// Withdraws a new registration.
    WithdrawPatient(PatientId),
    /// Restores changed demographics to version `to`.
    RestorePatient { id: PatientId, seen: u32, to: u32 },
}

/// The reason why the undo leaves an item in place.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum UndoSkipReason {
    /// Staff or a later import changed the object, or added data to the patient that the undo does not remove.
    Changed,
    /// The consent is revoked, and a revocation is never undone.
    Revoked,
    /// Another object has taken the old slot or the old CPF.
    Taken,
    /// The caller may not change the object.
    Denied,
}

/// The undo of one import, by one caller.
pub struct UndoPlanner<'a> {
    /// The current rows.
    pub view: &'a dyn View,
    pub import: ImportId,
    /// Whether the caller has a right in a unit. `None` stands for the caller's own unit.
    pub has_right: &'a dyn Fn(Module, Action, Option<UnitId>) -> bool,
}

pub(super) type PlanResult = ViewResult<UndoAction>;

impl UndoPlanner<'_> {
    /// Plans the undo of `item`.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub fn plan(&self, item: &ImportItem) -> PlanResult {
        self.plan_item_undo(item, CPF_CHAIN_MAX)
    }

    fn plan_item_undo(&self, item: &ImportItem, depth: u32) -> PlanResult {
        if self.is_erased(item.subject)? {
            return Ok(UndoAction::Nothing);
        }
        let current = version_and_mark(self.view, item.subject)?;
        let is_open =
            current.undoable_item(self.view, self.import, item.subject)?.is_some_and(|open| open.number == item.number);
        let seen = current.version;
        let to = item.before.as_ref().map(|before| before.version);
        match (item.subject, current.mark.detail) {
            (ImportSubject::File(_), _) if current.mark.import != Some(self.import) => Ok(UndoAction::Nothing),
            (ImportSubject::File(id), _) if current.version == 0 => self.plan_open_upload(id),
            // A consent changes only by its revocation.
            (ImportSubject::Consent(_), _) if !is_open || to.is_some() => Ok(Leave(UndoSkipReason::Revoked)),
            _ if !is_open => Ok(Leave(UndoSkipReason::Changed)),
            (ImportSubject::File(id), _) => self.plan_file_withdrawal(id),
            (ImportSubject::Booking(id), _) => self.plan_booking_restore(id),
            (ImportSubject::Block(_), Some(UnversionedMarkDetail::Block(written))) => {
                self.plan_block_undo(item, written)
            }
            (ImportSubject::Record(id), _) => self.plan_record_undo(id, seen, to),
            (ImportSubject::Consent(id), _) => {
                let unit = consents::rows::consent(self.view, id)?.map(|row| row.unit);
                self.if_allowed(Module::Consents, Action::Revoke, unit, UndoAction::RevokeConsent { id, seen })
            }
            (ImportSubject::Merge(duplicate), Some(UnversionedMarkDetail::Main(main))) => {
                self.plan_separation(duplicate, main)
            }
            (ImportSubject::Patient(id), _) => match to {
                Some(to) if self.is_former_cpf_taken(item, id, to, depth)? => Ok(Leave(UndoSkipReason::Taken)),
                Some(to) => {
                    self.if_allowed(Module::Patients, Action::Amend, None, UndoAction::RestorePatient { id, seen, to })
                }
                None => self.plan_new_patient_undo(id),
            },
            (ImportSubject::Block(_) | ImportSubject::Merge(_), _) => Ok(Leave(UndoSkipReason::Changed)),
        }
    }

    /// Whether the item's object or patient is erased. An erasure deletes only the items that it can reach from an object's mark,
    /// so other items can outlive their object.
    fn is_erased(&self, subject: ImportSubject) -> ViewResult<bool> {
        let view = self.view;
        let patient = match subject {
            ImportSubject::Patient(id) | ImportSubject::Merge(id) => Some(id),
            ImportSubject::Booking(id) => agenda::rows::appointment(view, id)?.map(|row| row.patient),
            ImportSubject::Record(id) => records::rows::record(view, id)?.map(|row| row.patient),
            ImportSubject::Consent(id) => consents::rows::consent(view, id)?.map(|row| row.patient),
            ImportSubject::File(id) => match images::rows::image(view, id)?.and_then(|row| row.patient) {
                None => return Ok(false),
                patient => patient,
            },
            ImportSubject::Block(_) => return Ok(false),
        };
        patient.map_or(Ok(true), |patient| is_erased_or_hidden(view, patient))
    }

    fn if_allowed(&self, module: Module, action: Action, unit: Option<UnitId>, plan: UndoAction) -> PlanResult {
        Ok(if (self.has_right)(module, action, unit) { plan } else { Leave(UndoSkipReason::Denied) })
    }

    fn undoable_item(&self, subject: ImportSubject) -> ViewResult<Option<ImportItem>> {
        version_and_mark(self.view, subject)?.undoable_item(self.view, self.import, subject)
    }

    /// Plans to abandon an open upload, which could otherwise be committed after the undo.
    fn plan_open_upload(&self, id: ImageId) -> PlanResult {
        let Some(upload) = images::rows::upload_of_image(self.view, id)? else { return Ok(UndoAction::Nothing) };
        let Some(row) = images::rows::upload(self.view, upload)? else { return Ok(UndoAction::Nothing) };
        self.if_allowed(row.category().module(), Action::Discard, Some(row.unit), UndoAction::AbandonUpload(upload))
    }

    fn plan_file_withdrawal(&self, id: ImageId) -> PlanResult {
        let Some(row) = images::rows::image(self.view, id)? else { return Ok(UndoAction::Nothing) };
        self.if_allowed(row.category().module(), Action::Withdraw, Some(row.unit), UndoAction::WithdrawFile(id))
    }

    /// Collects the bookings that hold this booking's old slot, then those that hold their old slots, and so on. All must be
    /// restorable.
    fn plan_booking_restore(&self, first: AppointmentId) -> PlanResult {
        let mut wanted = vec![first];
        let mut items = Vec::new();
        let mut unit = None;
        while let Some(id) = wanted.get(items.len()).copied() {
            let leave = |why| Ok(Leave(if id == first { why } else { UndoSkipReason::Taken }));
            let row = agenda::rows::appointment(self.view, id)?;
            let Some((item, row)) = self.undoable_item(ImportSubject::Booking(id))?.zip(row) else {
                return leave(UndoSkipReason::Changed);
            };
            let version = item.before.map(|before| before.version);
            let earlier = version.map(|to| agenda::rows::appointment_version(self.view, id, to)).transpose()?.flatten();
            let units = [Some(row.slot.unit), earlier.as_ref().map(|earlier| earlier.slot.unit)];
            if !units.into_iter().flatten().all(|unit| (self.has_right)(Module::Agenda, Action::Restore, Some(unit))) {
                return leave(UndoSkipReason::Denied);
            }
            if let Some(earlier) = earlier.filter(|earlier| Occupancy::for_state(earlier.state) == Occupancy::Held) {
                if agenda::is_slot_retired(self.view, &earlier.slot)?
                    || patients::rows::is_withdrawn(self.view, row.patient)?
                {
                    return leave(UndoSkipReason::Taken);
                }
                for (_, holder) in agenda::booking_restore_conflicts(self.view, id, row.patient, &earlier)? {
                    if !wanted.contains(&holder) {
                        wanted.push(holder);
                    }
                }
            }
            if wanted.len() > RESTORE_BOOKINGS_MAX {
                return leave(UndoSkipReason::Taken);
            }
            unit.get_or_insert(row.slot.unit);
            let to = version.map_or(RestoreTarget::Cancelled, RestoreTarget::Version);
            items.push(BookingToRestore { appointment: id, seen_version: row.version, to });
        }
        Ok(UndoAction::ReturnBookings { unit: unit.unwrap_or_default(), items })
    }

    fn plan_block_undo(&self, item: &ImportItem, written: BlockTime) -> PlanResult {
        let command = match item.before.as_ref().and_then(|before| before.detail.clone()) {
            // Bookings that were made meanwhile stay, as they do when a professional falls ill.
            Some(UnversionedMarkDetail::Block(before)) => BlockTime { keep_bookings: Some(true), ..before },
            _ => BlockTime { remove: true, ..written },
        };
        self.if_allowed(Module::Agenda, Action::Block, command.unit(self.view)?, UndoAction::Block(command))
    }

    fn plan_record_undo(&self, id: RecordId, seen: u32, to: Option<u32>) -> PlanResult {
        let Some(row) = records::rows::record(self.view, id)? else { return Ok(Leave(UndoSkipReason::Changed)) };
        let (action, undo_action) = match to {
            None => (Action::Withdraw, UndoAction::WithdrawRecord { id, seen }),
            Some(_) if patients::rows::is_withdrawn(self.view, row.patient)? => {
                return Ok(Leave(UndoSkipReason::Changed));
            }
            Some(to) => (Action::Amend, UndoAction::RestoreRecord { id, patient: row.patient, seen, to }),
        };
        self.if_allowed(Module::Records, action, Some(row.unit), undo_action)
    }

    fn plan_separation(&self, duplicate: PatientId, main: PatientId) -> PlanResult {
        for id in [duplicate, main] {
            if !(self.has_right)(Module::Patients, Action::Separate, self.unit_of_patient(id)?) {
                return Ok(Leave(UndoSkipReason::Denied));
            }
        }
        let mut staying = patients::rows::merged_registrations(self.view, main)?;
        staying.retain(|id| *id != duplicate);
        match patients::check_separable(self.view, duplicate, &staying) {
            Ok(()) => Ok(UndoAction::Separate(MergePatients { duplicate, main, undo: true })),
            Err(RuleError::Rejected(_)) => Ok(Leave(UndoSkipReason::Taken)),
            Err(RuleError::Fault(fault)) => Err(fault),
        }
    }

    fn plan_new_patient_undo(&self, id: PatientId) -> PlanResult {
        let mut is_alone = true;
        if !self.is_gone_after_undo(ImportSubject::Merge(id))? {
            for other in patients::rows::merged_registrations(self.view, id)? {
                is_alone &= other == id || self.is_gone_after_undo(ImportSubject::Merge(other))?;
            }
        }
        if !is_alone || !all_patient_objects_match(self.view, id, &|subject| self.is_gone_after_undo(subject))? {
            return Ok(Leave(UndoSkipReason::Changed));
        }
        self.if_allowed(Module::Patients, Action::Withdraw, self.unit_of_patient(id)?, UndoAction::WithdrawPatient(id))
    }

    /// Whether the object will be permanently out of use after this undo.
    fn is_gone_after_undo(&self, subject: ImportSubject) -> ViewResult<bool> {
        let current = version_and_mark(self.view, subject)?;
        if let (ImportSubject::File(id), 0) = (subject, current.version) {
            let is_ours = current.mark.import == Some(self.import);
            return Ok(is_ours && !matches!(self.plan_open_upload(id)?, Leave(_)));
        }
        match current.undoable_item(self.view, self.import, subject)? {
            _ if current.is_retired_by_import() => Ok(true),
            Some(item) if item.before.is_none() => Ok(!matches!(self.plan(&item)?, Leave(_))),
            _ => Ok(false),
        }
    }

    /// Whether another person holds the CPF of the patient's version `to`, and still does when the undo reaches `item`.
    fn is_former_cpf_taken(&self, item: &ImportItem, id: PatientId, to: u32, depth: u32) -> ViewResult<bool> {
        let Some(cpf) = patients::rows::cpf_token_at(self.view, id, to)? else { return Ok(false) };
        let registrations = patients::rows::merged_registrations(self.view, id)?;
        for (holder, token) in patients::rows::patients_by_token(self.view, &cpf, None, PAGE_ROWS_MAX)? {
            if token.unique && !registrations.contains(&holder) && !self.undo_frees_cpf(holder, cpf, item, depth)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Whether this undo frees `holder`'s CPF before it reaches the item `waiting`.
    fn undo_frees_cpf(&self, holder: PatientId, cpf: Tag, waiting: &ImportItem, depth: u32) -> ViewResult<bool> {
        let item = self.undoable_item(ImportSubject::Patient(holder))?.filter(|item| item.number > waiting.number);
        let Some((item, depth)) = item.zip(depth.checked_sub(1)) else { return Ok(false) };
        Ok(match self.plan_item_undo(&item, depth)? {
            UndoAction::WithdrawPatient(_) => true,
            UndoAction::RestorePatient { to, .. } => patients::rows::cpf_token_at(self.view, holder, to)? != Some(cpf),
            _ => false,
        })
    }

    fn unit_of_patient(&self, id: PatientId) -> ViewResult<Option<UnitId>> {
        Ok(patients::rows::patient(self.view, id)?.map(|row| row.unit))
    }
}
