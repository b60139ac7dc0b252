//! Decrypts the content of any row, without access checks and without audit entries. It is used by `plantaod extract`, whose
//! caller has the recovery key, and by drills, which show the content to nobody.

use super::content::{self, DemographicsContent, DirectoryContent, ImageContent, ImageFound};
use super::keys;
use super::seal::{Binding, ENCAIXE_VERSION};
use crate::requests::Error;
use crate::requests::clinic::computers::{ComputerSecrets, FILE_VERSION};
use crate::requests::clinic::images::{CONTENT_VERSION, FOUND_VERSION, REASON_VERSION};
use crate::requests::imports::masked;
use crate::requests::outbox::{Entry, step_binding};
use crate::requests::people::{self, PROFILE, Profile};
use bytes::Bytes;
use minicbor::Decode;
use plantao_domain::command::Sealed;
use plantao_domain::computers::ComputerRow;
use plantao_domain::imports::{Origin, Subject};
use plantao_domain::rows::{self, ImageRow, KeyOwner, PendingRow, PersonRow};
use plantao_domain::{ActorId, AppointmentId, ImageId, PatientId, UnitId, View, ViewFault};
use plantao_node_store::crypto::{DataKey, Keyring, Kind, open_chunk};
use std::sync::Arc;
use zeroize::Zeroizing;

/// Rows with their keys. Each method fails if the rows cannot be read or a frame cannot be decrypted.
pub struct Plaintext<'a> {
    pub(in crate::requests) keyring: &'a Keyring,
    view: &'a dyn View,
}

impl<'a> Plaintext<'a> {
    /// `keyring` must have the root key.
    pub fn new(keyring: &'a Keyring, view: &'a dyn View) -> Result<Self, ViewFault> {
        keys::install(keyring, view)?;
        Ok(Self { keyring, view })
    }

    pub fn view(&self) -> &'a dyn View {
        self.view
    }

    /// Decrypts the content of a unit, or of one of its professionals or rooms.
    pub fn directory(&self, unit: UnitId, object: &[u8; 16], frame: &Sealed) -> Result<DirectoryContent, Error> {
        decoded(&self.open(KeyOwner::Unit(unit), object, 1, Kind::Directory, frame)?)
    }

    /// Decrypts one version of a patient's demographics.
    pub fn demographics(&self, patient: PatientId, version: u32, frame: &Sealed) -> Result<DemographicsContent, Error> {
        decoded(&self.of_patient(patient, patient.as_bytes(), version, Kind::Demographics, frame)?)
    }

    /// Decrypts the login and the name of a web app user.
    pub fn profile(&self, row: &PersonRow) -> Result<Profile, Error> {
        self.profile_in(row.id, &row.profile)
    }

    /// Decrypts a profile from its frame. This also works for a person whom a program has named.
    pub fn profile_in(&self, person: ActorId, frame: &Sealed) -> Result<Profile, Error> {
        let key = people::people_key(self.keyring).map_err(|_| Error::Damaged)?;
        let context = people::binding(&person, PROFILE).context(self.keyring.cluster());
        decoded(&self.keyring.open(&key, &context, frame).map_err(|_| Error::Damaged)?)
    }

    /// The keys of the tokens by which erased patients are recognised.
    pub fn erasure_keys(&self) -> Result<Vec<plantao_domain::command::Tag>, Error> {
        crate::requests::privacy::tokens::erasure_keys(self.keyring, self.view())
    }

    /// Decrypts the reason why a booking may overlap others.
    pub fn encaixe_reason(&self, unit: UnitId, id: AppointmentId, frame: &Sealed) -> Result<Zeroizing<Vec<u8>>, Error> {
        self.open(KeyOwner::Unit(unit), id.as_bytes(), ENCAIXE_VERSION, Kind::Reason, frame)
    }

    /// Decrypts an image's metadata, with the SHA-256 of its bytes.
    pub fn image(&self, id: ImageId, row: &ImageRow) -> Result<ImageContent, Error> {
        let open = |version, frame| self.open(row.owner(), id.as_bytes(), version, Kind::Image, frame);
        let mut image: ImageContent = decoded(&open(CONTENT_VERSION, &row.content)?)?;
        if let Some(found) = &row.found {
            image.sha256 = decoded::<ImageFound>(&open(FOUND_VERSION, found)?)?.sha256;
        }
        Ok(image)
    }

    /// Decrypts the reason why a file was withdrawn; empty if it was not withdrawn, or no reason was given.
    pub fn withdrawal_reason(&self, id: ImageId, row: &ImageRow) -> Result<Zeroizing<Vec<u8>>, Error> {
        match row.withdrawal.as_ref().and_then(|withdrawal| withdrawal.reason.as_ref()) {
            Some(frame) => self.open(row.owner(), id.as_bytes(), REASON_VERSION, Kind::Image, frame),
            None => Ok(Zeroizing::default()),
        }
    }

    /// The requests that a pending item holds, in their order.
    pub fn pending_steps(&self, item: &PendingRow) -> Result<Vec<Entry>, Error> {
        let open = |step: rows::StepRow| {
            let context = step_binding(step.owner, &step.request).context(self.keyring.cluster());
            decoded(&self.keyring.open(&*self.key(step.owner)?, &context, &step.content).map_err(|_| Error::Damaged)?)
        };
        rows::pending_steps(self.view, item.id)?.into_iter().map(open).collect()
    }

    /// Decrypts the notes that an importer keeps for the next import of a source.
    pub fn source_notes(&self, source: &str, notes: &rows::SourceNotes) -> Result<Zeroizing<Vec<u8>>, Error> {
        let object = crate::requests::imports::memory::object(source);
        self.open(KeyOwner::Unit(notes.unit), &object, 1, Kind::Directory, &notes.content)
    }

    /// Decrypts the service of a booking. `corrected` is the correction in the wanted version, if any.
    pub fn service(
        &self,
        id: AppointmentId,
        row: &rows::AppointmentRow,
        corrected: Option<&rows::Correction>,
    ) -> Result<String, Error> {
        let open = |version, frame| self.of_patient(row.patient, id.as_bytes(), version, Kind::Appointment, frame);
        Ok(match corrected {
            Some(service) => String::from_utf8_lossy(&open(service.version, &service.text)?).into_owned(),
            None => crate::requests::clinic::booking_service::named_in(&open(1, &row.content)?),
        })
    }

    /// Returns the id that this cluster derives from a label.
    pub fn secret_id(&self, label: &str) -> Result<[u8; 16], Error> {
        self.keyring.patient_id(label).map_err(|_| Error::Damaged)
    }

    /// Returns the unmasked digests that an imported item's origin keeps.
    pub fn brought(&self, subject: Subject, origin: &Origin) -> Result<Vec<[u8; 32]>, Error> {
        masked(self.keyring, subject, origin.brought.iter().map(|tag| tag.0)).map_err(|_| Error::Damaged)
    }

    /// The passwords of a computer.
    pub fn computer_secrets(&self, row: &ComputerRow) -> Result<ComputerSecrets, Error> {
        let (owner, account) = (KeyOwner::Unit(row.unit), &row.account);
        decoded(&self.open(owner, row.id.as_bytes(), account.version, Kind::Computer, &account.secrets)?)
    }

    /// The config, a key or a lock of a computer's repository.
    pub fn small_file(&self, row: &ComputerRow, frame: &Sealed) -> Result<Zeroizing<Vec<u8>>, Error> {
        self.open(KeyOwner::Unit(row.unit), row.id.as_bytes(), FILE_VERSION, Kind::Computer, frame)
    }

    /// Decrypts a chunk of an image or a document.
    pub fn chunk(&self, owner: KeyOwner, frame: Vec<u8>) -> Result<Bytes, Error> {
        let key = self.key(owner)?;
        open_chunk(self.keyring.cluster(), owner, &key, frame).map_err(|_| Error::Damaged)
    }

    /// Decrypts a patient's document or reason. An empty frame gives an empty result.
    pub fn of_patient(
        &self,
        patient: PatientId,
        object: &[u8; 16],
        version: u32,
        kind: Kind,
        frame: &Sealed,
    ) -> Result<Zeroizing<Vec<u8>>, Error> {
        self.open(KeyOwner::Patient(patient), object, version, kind, frame)
    }

    fn open(
        &self,
        owner: KeyOwner,
        object: &[u8; 16],
        version: u32,
        kind: Kind,
        frame: &Sealed,
    ) -> Result<Zeroizing<Vec<u8>>, Error> {
        if frame.0.is_empty() {
            return Ok(Zeroizing::default());
        }
        let context = Binding { owner: owner.into(), object, version, kind }.context(self.keyring.cluster());
        self.keyring.open(&*self.key(owner)?, &context, frame).map_err(|_| Error::Damaged)
    }

    fn key(&self, owner: KeyOwner) -> Result<Arc<DataKey>, Error> {
        let wrapped = keys::usable(self.view, owner)?.ok_or(Error::Damaged)?;
        self.keyring.data_key(owner, &wrapped).map_err(|_| Error::Damaged)
    }
}

fn decoded<T: for<'b> Decode<'b, ()>>(bytes: &[u8]) -> Result<T, Error> {
    content::decode(bytes).ok_or(Error::Damaged)
}
