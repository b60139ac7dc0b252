//! Withdraws a patient whom an import registered, once nothing else refers to the registration. Nothing is deleted.

use super::rows::ImportSubject;
use super::versions::version_and_mark;
use crate::base::id::PatientId;
use crate::base::time::{ClusterTime, Interval};
use crate::base::view::{Order, View};
use crate::clinic::agenda::rows as agenda;
use crate::clinic::agenda::rows::{AgendaCursor, AgendaFilter, AgendaOwner};
use crate::clinic::consents::rows as consents;
use crate::clinic::images::rows as images;
use crate::clinic::images::rows::ImageCursor;
use crate::clinic::patients;
use crate::clinic::records::rows as records;
use crate::clinic::records::rows::RecordCursor;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::require;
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
        if !is_alone
            || !all_patient_objects_match(view, self.0, &|subject| {
                Ok(version_and_mark(view, subject)?.is_retired_by_import())
            })?
        {
            return Err(Rejection::StillInUse.into());
        }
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
    let limit = PAGE_ROWS_MAX;
    let ever = Interval { start: ClusterTime::MIN, end: ClusterTime::MAX };
    let bookings = |after| {
        let page = agenda::agenda_bookings(view, AgendaOwner::Patient(patient), ever, AgendaFilter::All, after, limit)?;
        let cursor =
            |appointment, row: agenda::AppointmentRow| AgendaCursor { start: row.slot.interval.start, appointment };
        Ok(page.into_iter().map(|(id, row)| (ImportSubject::Booking(id), cursor(id, row))).collect())
    };
    let records = |after| {
        let page = records::records_of_patient(view, patient, None, order, after, limit)?;
        let cursor = |record, row: records::RecordRow| RecordCursor { authored_at: row.authored_at, record };
        Ok(page.into_iter().map(|(id, row)| (ImportSubject::Record(id), cursor(id, row))).collect())
    };
    let consents = |after| {
        let page = consents::consents_of_patient(view, patient, after, limit)?;
        Ok(page.into_iter().map(|(id, _)| (ImportSubject::Consent(id), id)).collect())
    };
    let files = |page: Vec<(_, images::ImageRow)>| {
        page.into_iter()
            .map(|(image, row)| (ImportSubject::File(image), ImageCursor { at: row.taken_at, image }))
            .collect()
    };
    for (_, upload) in images::open_uploads_of_patient(view, patient, limit)? {
        if !is_match(ImportSubject::File(upload.image))? {
            return Ok(false);
        }
    }
    Ok(all_pages_match(bookings, is_match)?
        && all_pages_match(records, is_match)?
        && all_pages_match(consents, is_match)?
        && all_pages_match(
            |after| images::images_of_patient(view, patient, None, order, after, limit).map(files),
            is_match,
        )?
        && all_pages_match(
            |after| images::documents_of_patient(view, patient, order, after, limit).map(files),
            is_match,
        )?)
}

/// Checks every entry of a paged list with `is_match`. Each entry comes with the cursor for the following entries.
fn all_pages_match<C: Copy>(
    page: impl Fn(Option<C>) -> ViewResult<Vec<(ImportSubject, C)>>,
    is_match: &dyn Fn(ImportSubject) -> ViewResult<bool>,
) -> ViewResult<bool> {
    let mut after = None;
    loop {
        let entries = page(after)?;
        for (subject, cursor) in &entries {
            if !is_match(*subject)? {
                return Ok(false);
            }
            after = Some(*cursor);
        }
        if entries.len() < PAGE_ROWS_MAX {
            return Ok(true);
        }
    }
}
