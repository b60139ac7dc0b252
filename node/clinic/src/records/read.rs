//! Reads one record, or a page of a patient's records.

use super::Records;
use crate::calls::Calls;
use crate::pipeline::read::{Consistency, DecryptedRecord, ReadPosition, page_across_registrations, version_to_show};
use crate::pipeline::{Caller, Error, Result, is_allowed};
use plantao_node_rules::base::planted::{Bug, planted};
use plantao_node_rules::base::view::Order;
use plantao_node_rules::clinic::audit::{Action, Module, Object};
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::rows::RecordCursor;
use plantao_node_rules::{rows, *};

impl Records<'_> {
    /// Reads one version of a record from this node's state; `version` 0 is the current one. The audit entry is synced before the
    /// content is decrypted.
    ///
    /// # Errors
    /// See [`Error`].
    pub(crate) async fn read_record(&self, actor: &Actor, id: RecordId, version: u32) -> Result<DecryptedRecord> {
        let (row, version) = self.authorize_record_read(actor, id, version).await?;
        self.audit_read(actor, Object::Record(id), Some(row.patient), Some(version)).await?;
        self.decrypt_record(id, row, version)
    }

    /// Equivalent to `Calls::begin_read` followed by [`Self::read_record`], but faster: it audits the expected version while it
    /// waits for the leader. If the record changed meanwhile, the audit trail has both versions. If no leader answers, the trail
    /// has a read that returned nothing. A real read is never missing from the trail.
    ///
    /// # Errors
    /// See [`Error`].
    pub(crate) async fn read_record_pipelined(
        &self,
        caller: &Caller,
        consistency: Consistency,
        id: RecordId,
        version: u32,
    ) -> Result<(DecryptedRecord, ReadPosition)> {
        let is_asked =
            caller.person.is_none() && consistency == Consistency::Linearizable && self.consensus().leader().is_some();
        let predicted_read = if is_asked { self.predicted_read(caller, id, version)? } else { None };
        let noting = async {
            let Some((actor, patient, version)) = predicted_read else { return Ok(()) };
            self.audit_read(&actor, Object::Record(id), Some(patient), Some(version)).await
        };
        let calls = Calls::new(self);
        let (asked, noted) = tokio::join!(calls.begin_read(caller, consistency), noting);
        let (actor, position) = asked?;
        noted?;
        let (row, version) = self.authorize_record_read(&actor, id, version).await?;
        if predicted_read != Some((actor, row.patient, version)) {
            self.audit_read(&actor, Object::Record(id), Some(row.patient), Some(version)).await?;
        }
        Ok((self.decrypt_record(id, row, version)?, position))
    }

    /// Predicts the read's actor, patient and version from this node's current rows.
    fn predicted_read(&self, caller: &Caller, id: RecordId, version: u32) -> Result<Option<(Actor, PatientId, u32)>> {
        let actor = self.actor_of_identity(&caller.leaf.identity);
        let (Ok(actor), Some(row)) = (actor, rows::record(self.view(), id)?) else { return Ok(None) };
        let may_read = is_allowed(&actor, Module::Records, Action::Read, Some(row.unit));
        let version = version_to_show(ObjectKind::Record, version, row.version).ok().filter(|_| may_read);
        Ok(version.map(|version| (actor, row.patient, version)))
    }

    /// Checks the caller's permission, and returns the record and the version to show.
    async fn authorize_record_read(&self, actor: &Actor, id: RecordId, version: u32) -> Result<(rows::RecordRow, u32)> {
        let row = rows::record(self.view(), id)?;
        let (unit, patient) = (row.as_ref().map(|row| row.unit), row.as_ref().map(|row| row.patient));
        self.authorize_read(actor, Module::Records, unit, Object::Record(id), patient).await?;
        let row = row.ok_or(Error::NotFound(ObjectKind::Record))?;
        let mut version = version_to_show(ObjectKind::Record, version, row.version)?;
        if planted(Bug::OlderVersionShown) && version > 1 && self.applied_index().is_multiple_of(16) {
            version -= 1;
        }
        Ok((row, version))
    }

    /// A page of a patient's records, without content.
    ///
    /// # Errors
    /// See [`Error`].
    pub(crate) async fn list_records(
        &self,
        actor: &Actor,
        patient: PatientId,
        order: Order,
        after: Option<RecordCursor>,
        limit: usize,
    ) -> Result<Vec<(RecordId, rows::RecordRow)>> {
        let unit = rows::patient(self.view(), patient)?.map(|row| row.unit);
        self.authorize_read(actor, Module::Records, unit, Object::Patient(patient), Some(patient)).await?;
        unit.ok_or(Error::NotFound(ObjectKind::Patient))?;
        self.check_not_erased(patient)?;
        if after.is_none() {
            self.audit_listing_by_program(actor, Object::Many, patient).await?;
        }
        let list = |id| rows::records_of_patient(self.view(), id, None, order, after, limit);
        Ok(page_across_registrations(self.view(), patient, order, limit, list, |(id, row)| (row.authored_at, *id))?)
    }

    /// Returns the row of one record version, with its time and author. Its content stays encrypted.
    ///
    /// # Errors
    /// See [`Error`].
    pub(crate) fn record_version_row(&self, id: RecordId, version: u32) -> Result<rows::RecordVersionRow> {
        rows::record_version(self.view(), id, version)?.ok_or(Error::NotFound(ObjectKind::Record))
    }
}
