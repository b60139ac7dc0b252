//! Withdraws a patient whom an import registered, once nothing else refers to the registration. Nothing is deleted.

use super::rows::ImportSubject;
use super::versions::version_and_mark;
use crate::base::id::PatientId;
use crate::base::view::{Order, View};
use crate::clinic::agenda::rows as agenda;
use crate::clinic::consents::rows as consents;
use crate::clinic::images::rows as images;
use crate::clinic::images::rows::ImageCursor;
use crate::clinic::patients;
use crate::clinic::records::rows as records;
use crate::clinic::records::rows::RecordCursor;
use crate::clinic::scan::paged;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::{reject_if, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{PAGE_ROWS_MAX, ViewResult};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult};
use minicbor::{Decode, Encode};

/// Removes a patient from searches and lists, frees their CPF, and rejects new data for them. Only the undo of an import sends
/// it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct WithdrawPatient(#[n(0)] pub PatientId);

impl Rule for WithdrawPatient {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        let right = Right::new(Module::Patients, Action::Withdraw, Object::Patient(self.0));
        Ok(Right { unit: patients::rows::patient(view, self.0)?.map(|row| row.unit), patient: Some(self.0), ..right })
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        require(context.import.is_some(), Field::Kind)?;
        let view = context.view;
        let row = patients::check_patient_active(context.view, self.0)?;
        let is_alone = patients::rows::merged_registrations(view, self.0)?.len() == 1;
        let is_retired = |subject| Ok(version_and_mark(view, subject)?.is_retired_by_import());
        reject_if(!is_alone || !all_patient_objects_match(view, self.0, &is_retired)?, Rejection::StillInUse)?;
        Ok(Effects::changed(row.version, patients::withdraw_patient(view, context.now, self.0, row)?))
    }
}

/// Whether `is_match` accepts every booking, record, consent, file and open upload of one registration.
pub(super) fn all_patient_objects_match(
    view: &dyn View,
    patient: PatientId,
    is_match: &dyn Fn(ImportSubject) -> ViewResult<bool>,
) -> ViewResult<bool> {
    let order = Order::Ascending;
    let record_page = |after, limit| records::records_of_patient(view, patient, None, order, after, limit);
    let image_page = |after, limit| images::images_of_patient(view, patient, None, order, after, limit);
    let document_page = |after, limit| images::documents_of_patient(view, patient, order, after, limit);
    let file_cursor = |(id, row): &(_, images::ImageRow)| ImageCursor { at: row.taken_at, image: *id };
    let records =
        paged(PAGE_ROWS_MAX, record_page, |(id, row)| RecordCursor { authored_at: row.authored_at, record: *id });
    let files = paged(PAGE_ROWS_MAX, image_page, file_cursor).chain(paged(PAGE_ROWS_MAX, document_page, file_cursor));
    let subjects = images::open_uploads_of_patient(view, patient, PAGE_ROWS_MAX)?
        .into_iter()
        .map(|(_, upload)| Ok(ImportSubject::File(upload.image)))
        .chain(agenda::all_bookings_of_patient(view, patient).map(|row| row.map(|(id, _)| ImportSubject::Booking(id))))
        .chain(records.map(|row| row.map(|(id, _)| ImportSubject::Record(id))))
        .chain(consents::all_consents(view, patient).map(|row| row.map(|(id, _)| ImportSubject::Consent(id))))
        .chain(files.map(|row| row.map(|(id, _)| ImportSubject::File(id))));
    for subject in subjects {
        if !is_match(subject?)? {
            return Ok(false);
        }
    }
    Ok(true)
}
