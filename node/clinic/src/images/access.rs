//! Access checks, keys, encryption and audit entries for images and documents. This module decrypts only an image's metadata;
//! `crate::images` handles its bytes.

use crate::pipeline::content;
use crate::pipeline::content::{ImageContent, ImageDigests};
use crate::pipeline::encrypt::Binding;
use crate::pipeline::handle::{Error, Requests};
use crate::pipeline::write::{RequestHeader, WriteResult, envelope};
use plantao_node_rules::base::view::Order;
use plantao_node_rules::clinic::audit::{Action, Module, Object};
use plantao_node_rules::clinic::images::FileCategory;
use plantao_node_rules::command::{Command, Envelope, Sealed};
use plantao_node_rules::engine::access::{AccessDecision, check_access};
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::rows::{ImageCursor, ImageRow, KeyOwner, UploadRow};
use plantao_node_rules::{rows, *};
use plantao_node_store::crypto::{DataKey, Kind};
use std::sync::Arc;

/// Version of the frame that comes with the intent.
pub(crate) const CONTENT_VERSION: u32 = 1;
/// Version of the frame that comes with the commit.
pub(crate) const DIGESTS_VERSION: u32 = 2;
/// Version of the frame with the reason of a withdrawal.
pub(crate) const REASON_VERSION: u32 = 3;

pub(crate) fn binding(owner: KeyOwner, image: &ImageId, version: u32) -> Binding<'_> {
    Binding { owner: owner.into(), object: image.as_bytes(), version, kind: Kind::Image }
}

impl Requests {
    /// Returns the key of a patient or a unit. If this node does not know the owner, it looks again at the read index.
    pub(crate) async fn key_of_owner(&self, owner: KeyOwner) -> Result<Arc<DataKey>, Error> {
        if self.keyring().is_sealed() {
            return Err(Error::Sealed);
        }
        let what = if matches!(owner, KeyOwner::Unit(_)) { ObjectKind::Unit } else { ObjectKind::Patient };
        self.existing_key(owner, what).await
    }

    /// Encrypts an image's metadata.
    pub(crate) fn encrypt_image_metadata(
        &self,
        key: &DataKey,
        owner: KeyOwner,
        image: ImageId,
        content: &ImageContent,
    ) -> Sealed {
        self.encrypt(key, binding(owner, &image, CONTENT_VERSION), &content::encode(content))
    }

    /// Encrypts the digests that the node computed from an image's bytes.
    pub(crate) fn encrypt_image_digests(
        &self,
        key: &DataKey,
        owner: KeyOwner,
        image: ImageId,
        found: &ImageDigests,
    ) -> Sealed {
        self.encrypt(key, binding(owner, &image, DIGESTS_VERSION), &content::encode(found))
    }

    /// Decrypts an image's metadata.
    pub(crate) fn decrypt_image_metadata(
        &self,
        key: &DataKey,
        owner: KeyOwner,
        image: ImageId,
        frame: &Sealed,
    ) -> Result<ImageContent, Error> {
        content::decode(&self.decrypt(key, binding(owner, &image, CONTENT_VERSION), frame)?).ok_or(Error::Damaged)
    }

    /// Decrypts the digests that the node computed from an image's bytes. They are empty if the row has none.
    pub(crate) fn decrypt_image_digests(
        &self,
        key: &DataKey,
        image: ImageId,
        row: &ImageRow,
    ) -> Result<ImageDigests, Error> {
        let Some(frame) = &row.extracted else { return Ok(ImageDigests::default()) };
        content::decode(&self.decrypt(key, binding(row.owner(), &image, DIGESTS_VERSION), frame)?).ok_or(Error::Damaged)
    }

    /// Wraps an already encrypted command as the caller's request; see [`Requests::write`].
    ///
    /// # Errors
    /// This node has no keys.
    pub(crate) fn envelope_for(
        &self,
        actor: Actor,
        header: RequestHeader,
        method: &'static str,
        canonical: &[u8],
        command: Command,
    ) -> Result<Envelope, Error> {
        let content_tag = self.with_keys(|| crate::pipeline::write::tag(self.keyring(), &actor, method, canonical))?;
        Ok(envelope(self.node(), header, content_tag, actor, command))
    }

    /// Proposes an envelope that `envelope_for` has built.
    ///
    /// # Errors
    /// As [`Requests::write`].
    pub(crate) async fn write_request(&self, envelope_for: Envelope) -> Result<WriteResult, Error> {
        let _permit = self.acquire_permit()?;
        self.propose(envelope_for).await
    }

    /// Applies a request to this node's rows without writing anything. The log may decide otherwise.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub(crate) fn dry_run(&self, envelope_for: &Envelope) -> Result<Applied, ViewFault> {
        let envelope_for = Envelope { proposed_at: self.consensus().cluster_time(), ..envelope_for.clone() };
        let last = self.state().meta().applied.unwrap_or_default();
        apply(self.view(), LogId { term: last.term, index: last.index + 1 }, &envelope_for)
    }

    /// Waits until this node has applied every entry that was committed when the call began.
    ///
    /// # Errors
    /// No leader answers, or this node lags.
    pub async fn catch_up_committed(&self) -> Result<u64, Error> {
        self.catch_up().await
    }

    /// Checks that the caller may perform `action` on an upload, and audits a refusal.
    ///
    /// # Errors
    /// `Denied`.
    pub(crate) async fn authorize_upload(&self, actor: &Actor, action: Action, row: &UploadRow) -> Result<(), Error> {
        let actor = &self.in_role_for(actor, row.category().module(), action)?;
        match check_access(actor, row.category().module(), action, Some(row.unit)) {
            AccessDecision::Allowed => Ok(()),
            AccessDecision::Denied => {
                self.audit_read(actor, row.category().object(row.image), row.patient, None).await?;
                Err(Error::Denied)
            }
        }
    }

    /// Checks that the caller may read an image, without decrypting it or auditing a read. Returns its row, and the reason if the
    /// image is blocked. A block is audited as a refusal.
    ///
    /// # Errors
    /// See [`Error`].
    pub(crate) async fn readable_image(
        &self,
        actor: &Actor,
        id: ImageId,
    ) -> Result<(ImageRow, Option<Rejection>), Error> {
        let row = rows::image(self.view(), id)?;
        let (unit, patient) = (row.as_ref().map(|row| row.unit), row.as_ref().and_then(|row| row.patient));
        let category = row.as_ref().map_or(FileCategory::Images, ImageRow::category);
        let is_for_reception = self.in_role(actor, clinic::images::is_limited_to_consent_forms)?;
        if !row.as_ref().is_some_and(|row| clinic::images::may_read_consent_form(&is_for_reception, row)) {
            self.authorize_read(actor, category.module(), unit, category.object(id), patient).await?;
        }
        let row = row.ok_or(Error::NotFound(ObjectKind::Image))?;
        let blocked = clinic::images::read_rejection(self.view(), &row, self.consensus().progress().time)?;
        if blocked.is_some() {
            self.audit_read(actor, category.object(id), row.patient, None).await?;
        }
        Ok((row, blocked))
    }

    /// Records the read of an image in the audit trail. Call it before the first byte or any metadata leaves the node.
    ///
    /// # Errors
    /// The audit entry cannot be written.
    pub(crate) async fn audit_image_read(&self, actor: &Actor, id: ImageId, row: &ImageRow) -> Result<(), Error> {
        self.audit_read(actor, row.category().object(id), row.patient, Some(1)).await
    }

    /// Returns a page of a patient's images, including withdrawn ones, without their encrypted fields.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn images(
        &self,
        actor: &Actor,
        patient: PatientId,
        order: Order,
        after: Option<ImageCursor>,
        limit: usize,
    ) -> Result<Vec<(ImageId, ImageRow)>, Error> {
        let unit = rows::patient(self.view(), patient)?.map(|row| row.unit);
        self.authorize_read(actor, Module::Images, unit, Object::Patient(patient), Some(patient)).await?;
        unit.ok_or(Error::NotFound(ObjectKind::Patient))?;
        self.check_not_erased(patient)?;
        let list = |id| rows::images_of_patient(self.view(), id, None, order, after, limit);
        Ok(crate::pipeline::read::page_across_registrations(
            self.view(),
            patient,
            (order, limit),
            list,
            |(id, row)| (row.taken_at, *id),
        )?)
    }
}
