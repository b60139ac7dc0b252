//! Access checks, keys, encryption and audit entries for images and documents. This module decrypts only an image's metadata;
//! `crate::images` handles its bytes.

use crate::requests::pipeline::content::{self, ImageContent, ImageFound};
use crate::requests::pipeline::seal::Binding;
use crate::requests::pipeline::write::{Header, Written, envelope};
use crate::requests::{Error, Requests};
use plantao_domain::access::{Decision, decide};
use plantao_domain::audit::{Action, Module, Object};
use plantao_domain::command::{Command, Envelope, Sealed};
use plantao_domain::images::FileCategory;
use plantao_domain::outcome::ObjectKind;
use plantao_domain::rows::{self, ImageCursor, ImageRow, KeyOwner, UploadRow};
use plantao_domain::view::Order;
use plantao_domain::*;
use plantao_node_store::crypto::{DataKey, Kind};
use std::sync::Arc;

/// Version of the frame that comes with the intent.
pub(in crate::requests) const CONTENT_VERSION: u32 = 1;
/// Version of the frame that comes with the commit.
pub(in crate::requests) const FOUND_VERSION: u32 = 2;
/// Version of the frame with the reason of a withdrawal.
pub(in crate::requests) const REASON_VERSION: u32 = 3;

pub(in crate::requests) fn binding(owner: KeyOwner, image: &ImageId, version: u32) -> Binding<'_> {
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
    pub(crate) fn seal_image(&self, key: &DataKey, owner: KeyOwner, image: ImageId, content: &ImageContent) -> Sealed {
        self.seal(key, binding(owner, &image, CONTENT_VERSION), &content::encode(content))
    }

    /// Encrypts the digests that the node computed from an image's bytes.
    pub(crate) fn seal_found(&self, key: &DataKey, owner: KeyOwner, image: ImageId, found: &ImageFound) -> Sealed {
        self.seal(key, binding(owner, &image, FOUND_VERSION), &content::encode(found))
    }

    /// Decrypts an image's metadata.
    pub(crate) fn open_image(
        &self,
        key: &DataKey,
        owner: KeyOwner,
        image: ImageId,
        frame: &Sealed,
    ) -> Result<ImageContent, Error> {
        content::decode(&self.open(key, binding(owner, &image, CONTENT_VERSION), frame)?).ok_or(Error::Damaged)
    }

    /// Decrypts the digests that the node computed from an image's bytes. They are empty if the row has none.
    pub(crate) fn open_image_found(&self, key: &DataKey, image: ImageId, row: &ImageRow) -> Result<ImageFound, Error> {
        let Some(frame) = &row.found else { return Ok(ImageFound::default()) };
        content::decode(&self.open(key, binding(row.owner(), &image, FOUND_VERSION), frame)?).ok_or(Error::Damaged)
    }

    /// Wraps an already encrypted command as the caller's request; see [`Requests::write`].
    ///
    /// # Errors
    /// This node has no keys.
    pub(crate) fn request(
        &self,
        actor: Actor,
        header: Header,
        method: &'static str,
        canonical: &[u8],
        command: Command,
    ) -> Result<Envelope, Error> {
        let content_tag =
            self.with_keys(|| crate::requests::pipeline::write::tag(self.keyring(), &actor, method, canonical))?;
        Ok(envelope(self.node(), header, content_tag, actor, command))
    }

    /// Proposes an envelope that `request` has built.
    ///
    /// # Errors
    /// As [`Requests::write`].
    pub(crate) async fn write_request(&self, request: Envelope) -> Result<Written, Error> {
        let _permit = self.admit()?;
        self.propose(request).await
    }

    /// Applies a request to this node's rows without writing anything. The log may decide otherwise.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub(crate) fn dry_run(&self, request: &Envelope) -> Result<Applied, ViewFault> {
        let request = Envelope { proposed_at: self.consensus().time(), ..request.clone() };
        let last = self.state().meta().applied.unwrap_or_default();
        apply(self.view(), LogId { term: last.term, index: last.index + 1 }, &request)
    }

    /// Waits until this node has applied every entry that was committed when the call began.
    ///
    /// # Errors
    /// No leader answers, or this node lags.
    pub async fn up_to_date(&self) -> Result<u64, Error> {
        self.catch_up().await
    }

    /// Checks that the caller may perform `action` on an upload, and audits a refusal.
    ///
    /// # Errors
    /// `Denied`.
    pub(crate) async fn may_with_upload(&self, actor: &Actor, action: Action, row: &UploadRow) -> Result<(), Error> {
        let actor = &self.in_role_for(actor, row.shelf().module(), action)?;
        match decide(actor, row.shelf().module(), action, Some(row.unit)) {
            Decision::Allowed => Ok(()),
            Decision::Denied => {
                self.note(actor, row.shelf().object(row.image), row.patient, None).await?;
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
        let shelf = row.as_ref().map_or(FileCategory::Images, ImageRow::shelf);
        let at_the_desk = self.in_role(actor, images::is_limited_to_terms)?;
        if !row.as_ref().is_some_and(|row| images::opens_term(&at_the_desk, row)) {
            self.may_read(actor, shelf.module(), unit, shelf.object(id), patient).await?;
        }
        let row = row.ok_or(Error::NotFound(ObjectKind::Image))?;
        let blocked = images::read_block(self.view(), &row, self.consensus().progress().time)?;
        if blocked.is_some() {
            self.note(actor, shelf.object(id), row.patient, None).await?;
        }
        Ok((row, blocked))
    }

    /// Records the read of an image in the audit trail. Call it before the first byte or any metadata leaves the node.
    ///
    /// # Errors
    /// The audit entry cannot be written.
    pub(crate) async fn note_image(&self, actor: &Actor, id: ImageId, row: &ImageRow) -> Result<(), Error> {
        self.note(actor, row.shelf().object(id), row.patient, Some(1)).await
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
        self.may_read(actor, Module::Images, unit, Object::Patient(patient), Some(patient)).await?;
        unit.ok_or(Error::NotFound(ObjectKind::Patient))?;
        self.check_not_erased(patient)?;
        let list = |id| rows::images_of_patient(self.view(), id, None, order, after, limit);
        Ok(crate::requests::pipeline::read::of_person(self.view(), patient, (order, limit), list, |(id, row)| {
            (row.taken_at, *id)
        })?)
    }
}
