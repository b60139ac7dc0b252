//! Access checks and audit entries for images and documents. `uploads` and `read` handle their bytes.

use super::Files;
use crate::pipeline::read::{page_across_registrations, readable_registrations};
use crate::pipeline::write::{RequestHeader, WriteResult, new_envelope};
use crate::pipeline::{Error, Result, is_allowed};
use plantao_node_rules::base::view::Order;
use plantao_node_rules::clinic::audit::{Action, Module, Object};
use plantao_node_rules::clinic::images::FileCategory;
use plantao_node_rules::command::{Command, Envelope};
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::{ImageCursor, ImageRow, UploadRow};
use plantao_node_rules::security::dpo::{CopyRequestRow, privacy_case};
use plantao_node_rules::{rows, *};

impl Files<'_> {
    /// Wraps an already encrypted command as the caller's request; see `Calls::write`.
    ///
    /// # Errors
    /// This node has no keys.
    pub(crate) fn request_envelope(
        &self,
        actor: Actor,
        header: RequestHeader,
        method: &'static str,
        request_bytes: &[u8],
        command: Command,
    ) -> Result<Envelope> {
        let content_tag = self.content_tag(&actor, method, request_bytes)?;
        Ok(new_envelope(self.node(), header, content_tag, actor, command))
    }

    /// Proposes an envelope that `request_envelope` has built.
    ///
    /// # Errors
    /// As `Calls::write`.
    pub(crate) async fn propose_request(&self, envelope: Envelope) -> Result<WriteResult> {
        let _permit = self.acquire_permit()?;
        self.propose(envelope).await
    }

    /// Applies a request to this node's rows without writing anything. The log may decide otherwise.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub(crate) fn dry_run(&self, envelope: &Envelope) -> ViewResult<ApplyOutput> {
        let envelope = Envelope { proposed_at: self.consensus().cluster_time(), ..envelope.clone() };
        let last = self.state().meta().applied.unwrap_or_default();
        apply(self.view(), LogId { term: last.term, index: last.index + 1 }, &envelope)
    }

    /// Checks that the caller may perform `action` on an upload, and audits a refusal.
    ///
    /// # Errors
    /// `Denied`.
    pub(crate) async fn authorize_upload(&self, actor: &Actor, action: Action, row: &UploadRow) -> Result {
        let actor = &self.actor_permitted_to(actor, row.category().module(), action)?;
        if is_allowed(actor, row.category().module(), action, Some(row.unit)) {
            return Ok(());
        }
        self.deny(actor, row.category().audit_object(row.image), row.patient).await
    }

    /// Checks that the caller may read an image, without decrypting it or auditing a read. Returns its row, and the reason if the
    /// image is blocked. A block is audited as a refusal.
    ///
    /// # Errors
    /// See [`Error`].
    pub(crate) async fn authorize_image(&self, actor: &Actor, id: ImageId) -> Result<(ImageRow, Option<Rejection>)> {
        let row = rows::image(self.view(), id)?;
        let unit = row.as_ref().map(|row| row.unit);
        let patient = row.as_ref().and_then(|row| row.patient);
        let category = row.as_ref().map_or(FileCategory::Images, ImageRow::category);
        let is_for_reception = self.actor_in_role(actor, clinic::images::is_limited_to_consent_forms)?;
        if !row.as_ref().is_some_and(|row| clinic::images::may_read_consent_form(&is_for_reception, row)) {
            self.authorize_read(actor, category.module(), unit, category.audit_object(id), patient).await?;
        }
        let row = row.ok_or(Error::NotFound(ObjectKind::Image))?;
        let blocked = clinic::images::file_read_rejection(self.view(), &row, self.consensus().applied_progress().time)?;
        if blocked.is_some() {
            self.audit_read(actor, category.audit_object(id), row.patient, None).await?;
        }
        Ok((row, blocked))
    }

    /// Records the read of an image in the audit trail. Call it before the first byte or any metadata leaves the node.
    ///
    /// # Errors
    /// The audit entry cannot be written.
    pub(crate) async fn audit_image_read(&self, actor: &Actor, id: ImageId, row: &ImageRow) -> Result {
        self.audit_read(actor, row.category().audit_object(id), row.patient, Some(1)).await
    }

    /// Returns a page of a patient's images, including withdrawn ones, without their encrypted fields.
    ///
    /// # Errors
    /// See [`Error`].
    pub(crate) async fn list_images(
        &self,
        actor: &Actor,
        patient: PatientId,
        order: Order,
        after: Option<ImageCursor>,
        limit: usize,
    ) -> Result<Vec<(ImageId, ImageRow)>> {
        let unit = rows::patient(self.view(), patient)?.map(|row| row.unit);
        self.authorize_read(actor, Module::Images, unit, Object::Patient(patient), Some(patient)).await?;
        unit.ok_or(Error::NotFound(ObjectKind::Patient))?;
        self.check_not_erased(patient)?;
        let list = |id| rows::images_of_patient(self.view(), id, None, order, after, limit);
        Ok(page_across_registrations(self.view(), patient, order, limit, list, |(id, row)| (row.taken_at, *id))?)
    }

    /// Returns a file's row for a patient's copy of their data. Withdrawn files are not part of that copy.
    pub(crate) async fn file_for_patient_copy(&self, actor: &Actor, number: u32, id: ImageId) -> Result<ImageRow> {
        let (actor, people) = self.authorize_patient_copy(actor, number).await?;
        let row = rows::image(self.view(), id)?.ok_or(Error::NotFound(ObjectKind::Image))?;
        if row.withdrawal.is_some() || row.patient.is_none_or(|patient| !people.contains(&patient)) {
            return self.deny(&actor, row.category().audit_object(id), row.patient).await;
        }
        Ok(row)
    }

    /// Returns the actor as a clinician, and the registrations to which the request grants access. A refusal is audited.
    pub(crate) async fn authorize_patient_copy(&self, actor: &Actor, number: u32) -> Result<(Actor, Vec<PatientId>)> {
        let actor = self.actor_in_role(actor, |role| role == Role::Clinician)?;
        let row = privacy_case::<CopyRequestRow>(self.view(), number)?;
        let permitting = row.as_ref().filter(|row| row.permits_export(&actor, self.consensus().cluster_time()));
        let Some(patient) = permitting.map(|row| row.request.patient) else {
            return self.deny(&actor, Object::Many, row.map(|row| row.request.patient)).await;
        };
        self.check_not_erased(patient)?;
        Ok((actor, readable_registrations(self.view(), patient)?))
    }
}
