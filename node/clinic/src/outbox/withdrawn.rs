//! Follows a patient to their new registration, if the undo of an import withdrew the old one while a unit was cut off.
//!
//! A likeness is enough for a warning, but not for a write: a corrected export may give the old number to another person.

use super::OutboxRequests;
use crate::pipeline::error::default_if_erased;
use crate::pipeline::index::criterion::PackedSearchFields;
use crate::pipeline::{DemographicsContent, Result};
use plantao_net::normalize::fold_case_and_accents;
use plantao_node_rules::clinic::imports::{ImportSubject, current_import_subject};
use plantao_node_rules::{PatientId, rows};

impl OutboxRequests<'_> {
    /// Returns the registration that takes the pending writes of `patient`. A withdrawn registration is replaced by one with the
    /// same name and CPF, or with the same name, birth date and number in the source. Otherwise the result is `patient`.
    pub(crate) fn current_registration(&self, patient: PatientId) -> Result<PatientId> {
        let Some(former) = self.withdrawn_demographics(patient)? else { return Ok(patient) };
        let has_name = |who: &DemographicsContent| {
            fold_case_and_accents(&who.name)
                .split_whitespace()
                .eq(fold_case_and_accents(&former.name).split_whitespace())
        };
        if let Some(holder) = self.other_patient_with_cpf(patient, &former.cpf)? {
            return Ok(if self.stored_demographics(holder)?.is_some_and(|who| has_name(&who)) {
                holder
            } else {
                patient
            });
        }
        let successor = self.import_successor(patient)?;
        let who = self.stored_demographics(successor)?;
        Ok(if who.is_some_and(|who| has_name(&who) && who.birth_date == former.birth_date) {
            successor
        } else {
            patient
        })
    }

    /// Whether `patient` is withdrawn, and may be the person who has these registrations.
    pub(super) fn may_be_registered_as(&self, patient: PatientId, registrations: &[PatientId]) -> Result<bool> {
        let Some(former) = self.withdrawn_demographics(patient)? else { return Ok(false) };
        let former_fields = PackedSearchFields::from_demographics(&former);
        for id in registrations {
            let Some(who) = self.stored_demographics(*id)? else { continue };
            let fields = PackedSearchFields::from_demographics(&who);
            let has_cpf = !who.cpf.is_empty() && who.cpf == former.cpf;
            if has_cpf || former_fields.fields().is_probable_duplicate(&fields.fields()) {
                return Ok(true);
            }
        }
        Ok(registrations.contains(&self.import_successor(patient)?))
    }

    /// Returns the id that a repeated import gives to the patient. It need not be registered.
    fn import_successor(&self, patient: PatientId) -> Result<PatientId> {
        Ok(PatientId::from_bytes(current_import_subject(self.view(), ImportSubject::Patient(patient))?.id()))
    }

    fn withdrawn_demographics(&self, patient: PatientId) -> Result<Option<DemographicsContent>> {
        if rows::is_withdrawn(self.view(), patient)? { self.stored_demographics(patient) } else { Ok(None) }
    }

    /// Returns `None` for a patient who is unknown or erased.
    fn stored_demographics(&self, patient: PatientId) -> Result<Option<DemographicsContent>> {
        let Some(row) = rows::patient(self.view(), patient)? else { return Ok(None) };
        default_if_erased(self.decrypt_patient(patient, &row, row.version).map(|open| Some(open.content)))
    }
}
