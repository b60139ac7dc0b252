//! Reads one consent, or a page of a patient's consents.

use super::Consents;
use crate::pipeline::read::page_across_registrations;
use crate::pipeline::{Error, Result};
use plantao_node_rules::base::view::Order;
use plantao_node_rules::clinic::audit::{Module, Object};
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::{rows, *};
use plantao_node_store::crypto::FrameKind;

impl Consents<'_> {
    /// A consent with its document.
    ///
    /// # Errors
    /// See [`Error`].
    pub(crate) async fn read_consent(&self, actor: &Actor, id: ConsentId) -> Result<(rows::ConsentRow, Vec<u8>)> {
        let row = rows::consent(self.view(), id)?;
        let (unit, patient) = (row.as_ref().map(|row| row.unit), row.as_ref().map(|row| row.patient));
        self.authorize_read(actor, Module::Consents, unit, Object::Consent(id), patient).await?;
        let row = row.ok_or(Error::NotFound(ObjectKind::Consent))?;
        self.audit_read(actor, Object::Consent(id), Some(row.patient), Some(row.version)).await?;
        let kept = rows::consent_version(self.view(), id, 1)?.ok_or(Error::NotFound(ObjectKind::Consent))?;
        let document = self.decrypt_for_patient(row.patient, id.as_bytes(), 1, FrameKind::Consent, &kept.content)?;
        Ok((row, document))
    }

    /// A page of a patient's consents, without documents.
    ///
    /// # Errors
    /// See [`Error`].
    pub(crate) async fn list_consents(
        &self,
        actor: &Actor,
        patient: PatientId,
        to_revoke: bool,
        after: Option<ConsentId>,
        limit: usize,
    ) -> Result<Vec<(ConsentId, rows::ConsentRow)>> {
        let unit = rows::patient(self.view(), patient)?.map(|row| row.unit);
        if to_revoke && clinic::consents::may_record_revocation(self.view(), actor)? {
            self.authorize_read(actor, Module::Patients, unit, Object::Patient(patient), Some(patient)).await?;
            self.audit_read(actor, Object::Patient(patient), Some(patient), Some(0)).await?;
        } else {
            self.authorize_read(actor, Module::Consents, unit, Object::Patient(patient), Some(patient)).await?;
        }
        unit.ok_or(Error::NotFound(ObjectKind::Patient))?;
        self.check_not_erased(patient)?;
        let list = |id| rows::consents_of_patient(self.view(), id, after, limit);
        Ok(page_across_registrations(self.view(), patient, Order::Ascending, limit, list, |(id, _)| *id)?)
    }
}
