//! Decrypts the content of any row, without access checks and without audit entries. It is used by `plantaod extract`, whose
//! caller has the recovery key, and by drills, which show the content to nobody.

use crate::computers::accounts::{ComputerSecrets, FILE_VERSION};
use crate::drafts::search_tokens::{REPLACES, find_replacement};
use crate::imports::mask_digests;
use crate::pipeline::booking_details::{corrected_texts, texts_in_document};
use crate::pipeline::frames::{CONTENT_VERSION, DIGESTS_VERSION, ENCAIXE_VERSION, FrameBinding, REASON_VERSION};
use crate::pipeline::profiles::{PROFILE_PART, Profile};
use crate::pipeline::provisional::entry::{OutboxEntry, step_binding};
use crate::pipeline::{
    DemographicsContent, DirectoryContent, Error, ImageContent, ImageDigests, Result, content, keys, profiles,
};
use bytes::Bytes;
use minicbor::Decode;
use plantao_node_rules::clinic::agenda::BookingTexts;
use plantao_node_rules::clinic::imports::{ImportOrigin, ImportSubject};
use plantao_node_rules::command::Sealed;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::{ImageRow, KeyOwner, PendingRow, PersonRow};
use plantao_node_rules::security::computers::{BackupAccount, ComputerRow};
use plantao_node_rules::{ActorId, AppointmentId, ImageId, PatientId, UnitId, View, rows};
use plantao_node_store::crypto::{DataKey, FrameKind, Keyring, decrypt_chunk};
use std::sync::Arc;
use zeroize::Zeroizing;

/// Rows with their keys. Each method fails if the rows cannot be read or a frame cannot be decrypted.
pub struct RowDecryptor<'a> {
    pub(crate) keyring: &'a Keyring,
    view: &'a dyn View,
}

impl<'a> RowDecryptor<'a> {
    /// `keyring` must have the root key.
    pub fn new(keyring: &'a Keyring, view: &'a dyn View) -> ViewResult<Self> {
        keys::install_keyring(keyring, view)?;
        Ok(Self { keyring, view })
    }

    pub fn view(&self) -> &'a dyn View {
        self.view
    }

    /// Decrypts the content of a unit, or of one of its professionals or rooms.
    pub fn decrypt_directory(&self, unit: UnitId, object: &[u8; 16], frame: &Sealed) -> Result<DirectoryContent> {
        decode_content(&self.decrypt(KeyOwner::Unit(unit), object, 1, FrameKind::Directory, frame)?)
    }

    /// Decrypts one version of a patient's demographics.
    pub fn decrypt_demographics(&self, id: PatientId, version: u32, frame: &Sealed) -> Result<DemographicsContent> {
        decode_content(&self.decrypt_for_patient(id, id.as_bytes(), version, FrameKind::Demographics, frame)?)
    }

    /// Decrypts the login and the name of a web app user.
    pub fn decrypt_profile(&self, row: &PersonRow) -> Result<Profile> {
        self.decrypt_profile_frame(row.id, &row.profile)
    }

    /// Decrypts a profile from its frame. This also works for a person whom a program has named.
    pub fn decrypt_profile_frame(&self, person: ActorId, frame: &Sealed) -> Result<Profile> {
        let key = profiles::people_key(self.keyring).map_err(|_| Error::Damaged)?;
        let context = profiles::person_binding(&person, PROFILE_PART).frame_context(self.keyring.cluster());
        decode_content(&self.keyring.decrypt(&key, &context, frame).map_err(|_| Error::Damaged)?)
    }

    /// The keys of the tokens by which erased patients are recognised.
    pub fn erasure_keys(&self) -> Result<Vec<plantao_node_rules::command::Tag>> {
        crate::patients::erasure_tokens::erasure_keys(self.keyring, self.view())
    }

    /// Decrypts the reason why a booking may overlap others.
    pub fn encaixe_reason(&self, unit: UnitId, id: AppointmentId, frame: &Sealed) -> Result<Zeroizing<Vec<u8>>> {
        self.decrypt(KeyOwner::Unit(unit), id.as_bytes(), ENCAIXE_VERSION, FrameKind::Reason, frame)
    }

    /// Decrypts an image's metadata, with the SHA-256 of its bytes.
    pub fn decrypt_image_metadata(&self, id: ImageId, row: &ImageRow) -> Result<ImageContent> {
        let decrypt = |version, frame| self.decrypt(row.owner(), id.as_bytes(), version, FrameKind::Image, frame);
        let mut image: ImageContent = decode_content(&decrypt(CONTENT_VERSION, &row.content)?)?;
        if let Some(found) = &row.extracted {
            image.sha256 = decode_content::<ImageDigests>(&decrypt(DIGESTS_VERSION, found)?)?.sha256;
        }
        Ok(image)
    }

    /// Decrypts the reason why a file was withdrawn; empty if it was not withdrawn, or no reason was given.
    pub fn withdrawal_reason(&self, id: ImageId, row: &ImageRow) -> Result<Zeroizing<Vec<u8>>> {
        match row.withdrawal.as_ref().and_then(|withdrawal| withdrawal.reason.as_ref()) {
            Some(frame) => self.decrypt(row.owner(), id.as_bytes(), REASON_VERSION, FrameKind::Image, frame),
            None => Ok(Zeroizing::default()),
        }
    }

    /// The requests that a pending item holds, in their order.
    pub fn pending_steps(&self, item: &PendingRow) -> Result<Vec<OutboxEntry>> {
        let decrypt = |step: rows::PendingRequestRow| {
            let context = step_binding(step.owner, &step.request).frame_context(self.keyring.cluster());
            let key = self.data_key_of(step.owner)?;
            decode_content(&self.keyring.decrypt(&key, &context, &step.content).map_err(|_| Error::Damaged)?)
        };
        rows::pending_requests(self.view, item.id)?.into_iter().map(decrypt).collect()
    }

    /// Decrypts the notes that an importer keeps for the next import of a source.
    pub fn source_notes(&self, source: &str, notes: &rows::SourceNotes) -> Result<Zeroizing<Vec<u8>>> {
        let object = crate::imports::source_notes::source_object_id(source);
        self.decrypt(KeyOwner::Unit(notes.unit), &object, 1, FrameKind::Directory, &notes.content)
    }

    /// Decrypts the texts of a booking. `corrections` are those of the wanted version.
    pub fn decrypt_texts(
        &self,
        id: AppointmentId,
        row: &rows::AppointmentRow,
        corrections: &BookingTexts<Option<rows::Correction>>,
    ) -> Result<BookingTexts> {
        let decrypt = |version, frame: &_| {
            self.decrypt_for_patient(row.patient, id.as_bytes(), version, FrameKind::Appointment, frame)
        };
        corrected_texts(
            corrections,
            || Ok(texts_in_document(&decrypt(1, &row.content)?)),
            |correction| Ok(String::from_utf8_lossy(&decrypt(correction.version, &correction.text)?).into_owned()),
        )
    }

    /// Returns the id that this cluster derives from a label.
    pub fn id_from_label(&self, label: &str) -> Result<[u8; 16]> {
        self.keyring.derive_patient_id(label).map_err(|_| Error::Damaged)
    }

    /// Returns the unmasked digests that an imported item's origin keeps.
    pub fn imported_digests(&self, subject: ImportSubject, origin: &ImportOrigin) -> Result<Vec<[u8; 32]>> {
        mask_digests(self.keyring, subject, origin.source_digests.iter().map(|tag| tag.to_bytes()))
            .map_err(|_| Error::Damaged)
    }

    /// The passwords of a computer.
    pub fn computer_secrets(&self, row: &ComputerRow) -> Result<ComputerSecrets> {
        let owner = KeyOwner::Unit(row.unit);
        let BackupAccount { version, secrets, .. } = &row.account;
        decode_content(&self.decrypt(owner, row.id.as_bytes(), *version, FrameKind::Computer, secrets)?)
    }

    /// The config, a key or a lock of a computer's repository.
    pub fn decrypt_small_file(&self, row: &ComputerRow, frame: &Sealed) -> Result<Zeroizing<Vec<u8>>> {
        self.decrypt(KeyOwner::Unit(row.unit), row.id.as_bytes(), FILE_VERSION, FrameKind::Computer, frame)
    }

    /// Decrypts a chunk of an image or a document.
    pub fn decrypt_chunk(&self, owner: KeyOwner, frame: Vec<u8>) -> Result<Bytes> {
        let key = self.data_key_of(owner)?;
        decrypt_chunk(self.keyring.cluster(), owner, &key, frame).map_err(|_| Error::Damaged)
    }

    /// Decrypts a patient's document or reason. An empty frame gives an empty result.
    pub fn decrypt_for_patient(
        &self,
        patient: PatientId,
        object: &[u8; 16],
        version: u32,
        kind: FrameKind,
        frame: &Sealed,
    ) -> Result<Zeroizing<Vec<u8>>> {
        self.decrypt(KeyOwner::Patient(patient), object, version, kind, frame)
    }

    fn decrypt(
        &self,
        owner: KeyOwner,
        object: &[u8; 16],
        version: u32,
        kind: FrameKind,
        frame: &Sealed,
    ) -> Result<Zeroizing<Vec<u8>>> {
        if frame.as_bytes().is_empty() {
            return Ok(Zeroizing::default());
        }
        let context = FrameBinding { owner: owner.into(), object, version, kind }.frame_context(self.keyring.cluster());
        self.keyring.decrypt(&*self.data_key_of(owner)?, &context, frame).map_err(|_| Error::Damaged)
    }

    fn data_key_of(&self, owner: KeyOwner) -> Result<Arc<DataKey>> {
        let wrapped = keys::usable_key(self.view, owner)?.ok_or(Error::Damaged)?;
        self.keyring.data_key(owner, &wrapped).map_err(|_| Error::Damaged)
    }
}

fn decode_content<T: for<'b> Decode<'b, ()>>(bytes: &[u8]) -> Result<T> {
    content::decode(bytes).ok_or(Error::Damaged)
}

impl RowDecryptor<'_> {
    /// As `SearchTokens::replacement_of`.
    pub fn replacement_of(&self, id: ImageId, row: &ImageRow) -> Result<Option<ImageId>> {
        let token = |id: ImageId| self.keyring.account_digest(REPLACES, id.as_bytes()).map_err(|_| Error::Damaged);
        find_replacement(self.view(), &token, id, row, &|id, row| self.decrypt_image_metadata(id, row))
    }
}
