//! Reads a patient's registration, and lists patients.

use super::PatientRegistry;
use crate::pipeline::error::default_if_erased;
use crate::pipeline::read::{DecryptedPatient, version_to_show};
use crate::pipeline::{DemographicsContent, Error, Result};
use plantao_node_rules::clinic::audit::{Module, Object};
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::{rows, *};

impl PatientRegistry<'_> {
    /// Reads one patient; `version` 0 is the current version.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn read_patient(&self, actor: &Actor, id: PatientId, version: u32) -> Result<DecryptedPatient> {
        let row = rows::patient(self.view(), id)?;
        let unit = row.as_ref().map(|row| row.unit);
        self.authorize_read(actor, Module::Patients, unit, Object::Patient(id), Some(id)).await?;
        let row = row.ok_or(Error::NotFound(ObjectKind::Patient))?;
        self.check_not_erased(id)?;
        let version = version_to_show(ObjectKind::Patient, version, row.version)?;
        self.audit_read(actor, Object::Patient(id), Some(id), Some(version)).await?;
        let open = if version == row.version {
            self.decrypt_with_duplicates(id, &row)
        } else {
            self.decrypt_patient(id, &row, version)
        };
        Ok(open?.without_hidden_columns(actor))
    }

    /// The current version of a registration, with what its duplicates add.
    pub(crate) fn decrypt_with_duplicates(&self, id: PatientId, row: &rows::PatientRow) -> Result<DecryptedPatient> {
        let view = self.view();
        let mut open = self.decrypt_patient(id, row, row.version)?;
        if open.merged_into.is_some() {
            return Ok(open);
        }
        for duplicate in rows::merged_registrations(view, id)?.into_iter().skip(1) {
            let row = rows::patient(view, duplicate)?.ok_or(Error::Damaged)?;
            let duplicate_content =
                default_if_erased(self.decrypt_patient(duplicate, &row, row.version).map(|other| other.content))?;
            let own = || DemographicsContent {
                document: Vec::new(),
                death: open.content.day_of_death(),
                ..open.content.clone()
            };
            open.combined.get_or_insert_with(own).fill_missing_from(duplicate_content);
            open.duplicates.push(duplicate);
        }
        Ok(open)
    }

    /// Lists patients without their content.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn list_patients(
        &self,
        actor: &Actor,
        mut after: Option<PatientId>,
        limit: usize,
    ) -> Result<Vec<(PatientId, rows::PatientRow)>> {
        self.authorize_list(actor, Module::Patients, None).await?;
        let view = self.view();
        let mut visible = Vec::new();
        // A short page would end the list, so further patients fill the places of hidden ones.
        while visible.len() < limit.min(rows::PAGE_ROWS_MAX) {
            let page = rows::patients(view, after, limit - visible.len())?;
            let Some((last, _)) = page.last() else { break };
            after = Some(*last);
            for (id, row) in page {
                visible.extend((!rows::is_patient_hidden(view, id)?).then_some((id, row)));
            }
        }
        Ok(visible)
    }
}
