//! Encrypts and decrypts content. Each frame is bound to its owner, its object and its version.

use super::content;
use super::content::{DemographicsContent, DirectoryContent, SCHEMA};
use crate::pipeline::{Error, ImageContent, ImageDigests, Requests, Result};
use plantao_node_rules::clinic::images::NewImage;
use plantao_node_rules::command::Sealed;
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::rows::{ImageRow, KeyOwner};
use plantao_node_rules::*;
use plantao_node_store::crypto::{DataKey, FrameContext, FrameKind, FrameOwner};
use zeroize::Zeroizing;

/// The reason of an encaixe is bound to this fixed version, so its frame stays valid in every version of the booking.
pub(crate) const ENCAIXE_VERSION: u32 = 0;
/// The reason that an importer gives to an *encaixe*.
pub(crate) const ENCAIXE_REASON: &str = "importado";
/// The version to which an image's metadata is bound. It is written when the upload opens.
pub(crate) const CONTENT_VERSION: u32 = 1;
/// The version to which an image's digests are bound. They are written at the commit.
pub(crate) const DIGESTS_VERSION: u32 = 2;
/// The version to which the reason for an image's withdrawal is bound.
pub(crate) const REASON_VERSION: u32 = 3;

/// Decrypted bytes, which are wiped when they are dropped.
pub(crate) type Plaintext = Zeroizing<Vec<u8>>;

/// The context to which an encrypted frame is bound, apart from the cluster id.
#[derive(Clone, Copy)]
pub(crate) struct FrameBinding<'a> {
    pub(crate) owner: FrameOwner,
    pub(crate) object: &'a [u8; 16],
    pub(crate) version: u32,
    pub(crate) kind: FrameKind,
}

impl<'a> FrameBinding<'a> {
    pub(crate) fn frame_context(self, cluster: ClusterId) -> FrameContext<'a> {
        let Self { owner, object, version, kind } = self;
        FrameContext { cluster, owner, object, object_version: version.into(), kind, schema: SCHEMA }
    }
}

impl Requests {
    pub(crate) fn encrypt(&self, key: &DataKey, binding: FrameBinding<'_>, plaintext: &[u8]) -> Sealed {
        self.keyring().encrypt(key, &binding.frame_context(self.keyring().cluster()), plaintext)
    }

    /// Encrypts a text. An empty text stays an empty frame: it has nothing to hide, and the rules check whether it is empty.
    pub(crate) fn encrypt_text(&self, key: &DataKey, binding: FrameBinding<'_>, text: &str) -> Sealed {
        if text.is_empty() { Sealed::default() } else { self.encrypt(key, binding, text.as_bytes()) }
    }

    pub(crate) fn decrypt(&self, key: &DataKey, binding: FrameBinding<'_>, frame: &Sealed) -> Result<Plaintext> {
        self.keyring().decrypt(key, &binding.frame_context(self.keyring().cluster()), frame).map_err(|_| Error::Damaged)
    }

    /// Decrypts a frame, and decodes the structure in it.
    pub(crate) fn decrypt_content<T>(&self, key: &DataKey, binding: FrameBinding<'_>, frame: &Sealed) -> Result<T>
    where
        T: for<'b> minicbor::Decode<'b, ()>,
    {
        content::decode(&self.decrypt(key, binding, frame)?).ok_or(Error::Damaged)
    }

    /// Whether `reason` is the one that an import gives an encaixe. The result only chooses a label, so a frame that cannot be
    /// decrypted counts as another reason.
    pub(crate) fn is_imported_encaixe(&self, unit: UnitId, id: AppointmentId, reason: Option<&Sealed>) -> bool {
        let Some(frame) = reason else { return false };
        let Ok(Some(key)) = self.data_key_of(KeyOwner::Unit(unit)) else { return false };
        let binding = unit_binding(unit, id.as_bytes(), ENCAIXE_VERSION, FrameKind::Reason);
        self.decrypt(&key, binding, frame).is_ok_and(|text| *text == ENCAIXE_REASON.as_bytes())
    }

    /// Decrypts a unit, a professional or a room. That is not patient data, so it needs a permission but no audit entry.
    pub(crate) fn decrypt_directory(&self, unit: UnitId, id: &[u8; 16], frame: &Sealed) -> Result<DirectoryContent> {
        let key = self.data_key_of(KeyOwner::Unit(unit))?.ok_or(Error::NotFound(ObjectKind::Unit))?;
        self.decrypt_content(&key, unit_binding(unit, id, 1, FrameKind::Directory), frame)
    }

    pub(crate) fn decrypt_demographics(
        &self,
        patient: PatientId,
        version: u32,
        frame: &Sealed,
    ) -> Result<DemographicsContent> {
        let key = self.data_key_of(KeyOwner::Patient(patient))?.ok_or(Error::NotFound(ObjectKind::Patient))?;
        self.decrypt_demographics_with(&key, patient, version, frame)
    }

    pub(crate) fn decrypt_demographics_with(
        &self,
        key: &DataKey,
        patient: PatientId,
        version: u32,
        frame: &Sealed,
    ) -> Result<DemographicsContent> {
        self.decrypt_content(key, patient_binding(patient, patient.as_bytes(), version, FrameKind::Demographics), frame)
    }

    pub(crate) fn decrypt_for_patient(
        &self,
        patient: PatientId,
        object: &[u8; 16],
        version: u32,
        kind: FrameKind,
        frame: &Sealed,
    ) -> Result<Vec<u8>> {
        if frame.as_bytes().is_empty() {
            return Ok(Vec::new());
        }
        let key = self.data_key_of(KeyOwner::Patient(patient))?.ok_or(Error::NotFound(ObjectKind::Patient))?;
        Ok(self.decrypt(&key, patient_binding(patient, object, version, kind), frame)?.to_vec())
    }

    /// Encrypts an image's metadata.
    pub(crate) fn encrypt_image_metadata(&self, key: &DataKey, image: &NewImage, content: &ImageContent) -> Sealed {
        self.encrypt(key, image_binding(image.owner(), &image.image, CONTENT_VERSION), &content::encode(content))
    }

    /// Encrypts the digests that the node computed from an image's bytes.
    pub(crate) fn encrypt_image_digests(
        &self,
        key: &DataKey,
        owner: KeyOwner,
        image: ImageId,
        digests: &ImageDigests,
    ) -> Sealed {
        self.encrypt(key, image_binding(owner, &image, DIGESTS_VERSION), &content::encode(digests))
    }

    /// Decrypts an image's metadata.
    pub(crate) fn decrypt_image_metadata(
        &self,
        key: &DataKey,
        owner: KeyOwner,
        image: ImageId,
        frame: &Sealed,
    ) -> Result<ImageContent> {
        self.decrypt_content(key, image_binding(owner, &image, CONTENT_VERSION), frame)
    }

    /// Decrypts an image's metadata, with the SHA-256 that the node computed from its bytes.
    pub(crate) fn decrypt_file_details(&self, key: &DataKey, id: ImageId, row: &ImageRow) -> Result<ImageContent> {
        let sha256 = self.decrypt_image_digests(key, id, row)?.sha256;
        Ok(ImageContent { sha256, ..self.decrypt_image_metadata(key, row.owner(), id, &row.content)? })
    }

    /// Decrypts the digests that the node computed from an image's bytes. They are empty if the row has none.
    pub(crate) fn decrypt_image_digests(&self, key: &DataKey, id: ImageId, row: &ImageRow) -> Result<ImageDigests> {
        let Some(frame) = &row.extracted else { return Ok(ImageDigests::default()) };
        self.decrypt_content(key, image_binding(row.owner(), &id, DIGESTS_VERSION), frame)
    }
}

pub(crate) fn patient_binding(id: PatientId, object: &[u8; 16], version: u32, kind: FrameKind) -> FrameBinding<'_> {
    FrameBinding { owner: FrameOwner::Patient(id), object, version, kind }
}

pub(crate) fn unit_binding(unit: UnitId, object: &[u8; 16], version: u32, kind: FrameKind) -> FrameBinding<'_> {
    FrameBinding { owner: FrameOwner::Unit(unit), object, version, kind }
}

pub(crate) fn image_binding(owner: KeyOwner, image: &ImageId, version: u32) -> FrameBinding<'_> {
    FrameBinding { owner: owner.into(), object: image.as_bytes(), version, kind: FrameKind::Image }
}
