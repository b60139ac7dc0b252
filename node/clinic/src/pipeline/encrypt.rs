//! Turns a draft into a command. This module encrypts and decrypts all content that names or describes a person.

use super::content::{self, DemographicsContent, DirectoryContent, SCHEMA};
use crate::people::EMERGENCY_VERSION;
use crate::pipeline::handle::{Draft, Error, Requests};
use plantao_node_rules::clinic::agenda::{Book, ChangeAppointmentState, MoveAppointment, Overlap};
use plantao_node_rules::clinic::consents::{GrantConsent, RevokeConsent};
use plantao_node_rules::clinic::directory::{RegisterPractitioner, RegisterRoom, RegisterUnit};
use plantao_node_rules::clinic::patients::{AmendPatient, RegisterPatient};
use plantao_node_rules::clinic::people::BreakGlass;
use plantao_node_rules::clinic::records::{AddRecord, AmendRecord};
use plantao_node_rules::command::{Command, Sealed, Tag};
use plantao_node_rules::model::limits::NO_TOKEN;
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::rows::{KeyOwner, WrappedKey};
use plantao_node_rules::*;
use plantao_node_store::crypto::{DataKey, FrameContext, FrameOwner, Kind, SearchTerm};
use std::sync::Arc;
use zeroize::Zeroizing;

/// The context to which an encrypted frame is bound, apart from the cluster id.
#[derive(Clone, Copy)]
pub(crate) struct Binding<'a> {
    pub(crate) owner: FrameOwner,
    pub(crate) object: &'a [u8; 16],
    pub(crate) version: u32,
    pub(crate) kind: Kind,
}

/// The reason of an encaixe is bound to this fixed version, so its frame stays valid in every version of the booking.
pub(super) const ENCAIXE_VERSION: u32 = 0;

impl<'a> Binding<'a> {
    pub(crate) fn context(self, cluster: ClusterId) -> FrameContext<'a> {
        let Self { owner, object, version, kind } = self;
        FrameContext { cluster, owner, object, object_version: version.into(), kind, schema: SCHEMA }
    }
}

impl Requests {
    pub(crate) fn encrypt(&self, key: &DataKey, binding: Binding<'_>, plaintext: &[u8]) -> Sealed {
        self.keyring().encrypt(key, &binding.context(self.keyring().cluster()), plaintext)
    }

    /// Encrypts a text. An empty text stays an empty frame: it has nothing to hide, and the rules check whether it is empty.
    pub(crate) fn encrypt_text(&self, key: &DataKey, binding: Binding<'_>, text: &str) -> Sealed {
        if text.is_empty() { Sealed::default() } else { self.encrypt(key, binding, text.as_bytes()) }
    }

    pub(crate) fn decrypt(
        &self,
        key: &DataKey,
        binding: Binding<'_>,
        frame: &Sealed,
    ) -> Result<Zeroizing<Vec<u8>>, Error> {
        self.keyring().decrypt(key, &binding.context(self.keyring().cluster()), frame).map_err(|_| Error::Damaged)
    }

    /// Whether `reason` is the one that an import gives an encaixe. The result only chooses a label, so a frame that cannot be
    /// decrypted counts as another reason.
    pub(crate) fn is_imported_encaixe(&self, unit: UnitId, id: AppointmentId, reason: Option<&Sealed>) -> bool {
        let Some(frame) = reason else { return false };
        let Ok(Some(key)) = self.key(KeyOwner::Unit(unit)) else { return false };
        let binding = Binding {
            owner: FrameOwner::Unit(unit),
            object: id.as_bytes(),
            version: ENCAIXE_VERSION,
            kind: Kind::Reason,
        };
        self.decrypt(&key, binding, frame).is_ok_and(|text| *text == crate::imports::ENCAIXE_REASON.as_bytes())
    }

    pub(crate) fn decrypt_directory(
        &self,
        unit: UnitId,
        object: &[u8; 16],
        frame: &Sealed,
    ) -> Result<DirectoryContent, Error> {
        let key = self.key(KeyOwner::Unit(unit))?.ok_or(Error::NotFound(ObjectKind::Unit))?;
        let binding = Binding { owner: FrameOwner::Unit(unit), object, version: 1, kind: Kind::Directory };
        content::decode(&self.decrypt(&key, binding, frame)?).ok_or(Error::Damaged)
    }

    pub(crate) fn decrypt_demographics(
        &self,
        patient: PatientId,
        version: u32,
        frame: &Sealed,
    ) -> Result<DemographicsContent, Error> {
        let key = self.key(KeyOwner::Patient(patient))?.ok_or(Error::NotFound(ObjectKind::Patient))?;
        self.decrypt_demographics_with(&key, patient, version, frame)
    }

    pub(crate) fn decrypt_demographics_with(
        &self,
        key: &DataKey,
        patient: PatientId,
        version: u32,
        frame: &Sealed,
    ) -> Result<DemographicsContent, Error> {
        let binding = Binding {
            owner: FrameOwner::Patient(patient),
            object: patient.as_bytes(),
            version,
            kind: Kind::Demographics,
        };
        content::decode(&self.decrypt(key, binding, frame)?).ok_or(Error::Damaged)
    }

    pub(crate) fn decrypt_for_patient(
        &self,
        patient: PatientId,
        object: &[u8; 16],
        version: u32,
        kind: Kind,
        frame: &Sealed,
    ) -> Result<Vec<u8>, Error> {
        if frame.0.is_empty() {
            return Ok(Vec::new());
        }
        let key = self.key(KeyOwner::Patient(patient))?.ok_or(Error::NotFound(ObjectKind::Patient))?;
        let binding = Binding { owner: FrameOwner::Patient(patient), object, version, kind };
        Ok(self.decrypt(&key, binding, frame)?.to_vec())
    }

    /// Returns the key of an existing owner. This node may lag behind the node that registered the owner, so absence is certain
    /// only at the read index.
    pub(crate) async fn existing_key(&self, owner: KeyOwner, what: ObjectKind) -> Result<Arc<DataKey>, Error> {
        if let Some(key) = self.key(owner)? {
            return Ok(key);
        }
        let index = self.catch_up().await?;
        self.key(owner)?.ok_or(Error::Rejected(Rejection::Unknown { what }, index))
    }

    /// Returns a row that must exist. If this node lacks the row, it catches up once before it rejects the request.
    pub(crate) async fn existing_row<T>(
        &self,
        what: ObjectKind,
        find: impl Fn(&dyn View) -> Result<Option<T>, ViewFault>,
    ) -> Result<T, Error> {
        if let Some(found) = find(self.view())? {
            return Ok(found);
        }
        let index = self.catch_up().await?;
        find(self.view())?.ok_or(Error::Rejected(Rejection::Unknown { what }, index))
    }

    /// The row of a version that the caller saw, perhaps on a node that is ahead of this one.
    pub(crate) async fn seen_row<T>(
        &self,
        version: u32,
        find: impl Fn(&dyn View, u32) -> Result<Option<T>, ViewFault>,
    ) -> Result<Option<T>, Error> {
        if let Some(found) = find(self.view(), version)? {
            return Ok(Some(found));
        }
        self.catch_up().await?;
        Ok(find(self.view(), version)?)
    }

    fn search_tokens(&self, content: &DemographicsContent) -> Result<Vec<Tag>, Error> {
        let mut search_tokens = Vec::with_capacity(1 + content.phones.len());
        // The first token is the unique one, from the CPF. Without a CPF, `NO_TOKEN` takes its place.
        search_tokens.push(if content.cpf.is_empty() {
            NO_TOKEN
        } else {
            self.with_keys(|| self.keyring().search_token(SearchTerm::Cpf, &content.cpf))?
        });
        for phone in &content.phones {
            let token = self.with_keys(|| self.keyring().search_token(SearchTerm::Phone, phone))?;
            if !search_tokens.contains(&token) {
                search_tokens.push(token);
            }
        }
        Ok(search_tokens)
    }

    pub(crate) async fn overlap(
        &self,
        unit: UnitId,
        appointment: AppointmentId,
        reason: Option<String>,
    ) -> Result<Overlap, Error> {
        let Some(reason) = reason else { return Ok(Overlap::Refuse) };
        let key = self.existing_key(KeyOwner::Unit(unit), ObjectKind::Unit).await?;
        let binding = Binding {
            owner: FrameOwner::Unit(unit),
            object: appointment.as_bytes(),
            version: ENCAIXE_VERSION,
            kind: Kind::Reason,
        };
        Ok(Overlap::Encaixe { reason: self.encrypt_text(&key, binding, &reason) })
    }

    /// Turns a draft into an encrypted command. Needs the root key.
    pub(crate) async fn command(&self, draft: Draft) -> Result<Command, Error> {
        let description = draft.description();
        match self.encrypt_draft(draft).await {
            // A write needs an outcome, because clients retry a write that gets the error status of a failed read.
            Err(Error::Erased) => Err(Error::Rejected(Rejection::PatientErased, self.consensus().progress().index)),
            sealed => sealed.inspect(|command| debug_assert_eq!(command.description(), description)),
        }
    }

    async fn encrypt_draft(&self, draft: Draft) -> Result<Command, Error> {
        if self.keyring().is_sealed() {
            return Err(Error::Sealed);
        }
        Ok(match draft {
            // A merge uses no key, so hidden patients must be checked here. After the merge, a search would lose the other
            // registration behind the hidden one.
            Draft::Plain(Command::MergePatients(merge))
                if !merge.undo
                    && (rows::is_hidden(self.view(), merge.main)?
                        || rows::is_hidden(self.view(), merge.duplicate)?) =>
            {
                return Err(Error::Erased);
            }
            Draft::Plain(command) => command,
            Draft::Invite(invite, profile) => self.invite_command(invite, profile).await?,
            Draft::AmendPerson(amend, name) => self.amend_command(amend, name).await?,
            Draft::Rename(entry, name) => self.rename_command(entry, name).await?,
            Draft::BreakGlass(patient, reason) => {
                let key = self.existing_key(KeyOwner::Patient(patient), ObjectKind::Patient).await?;
                let binding = patient_binding(patient, patient.as_bytes(), EMERGENCY_VERSION, Kind::Reason);
                Command::BreakGlass(BreakGlass(patient, self.encrypt_text(&key, binding, &reason)))
            }
            Draft::Hold(patient, reason) => self.hold_command(patient, &reason).await?,
            Draft::Block(mut blocking, name) => {
                let unit = self.existing_row(ObjectKind::Practitioner, |view| blocking.unit(view)).await?;
                let key = self.existing_key(KeyOwner::Unit(unit), ObjectKind::Unit).await?;
                let content = DirectoryContent { name, ..DirectoryContent::default() };
                blocking.block.reason = self.encrypt_directory(&key, unit, blocking.block.id.as_bytes(), &content);
                Command::BlockTime(blocking)
            }

            Draft::Unit { id, slug, content } => {
                // A unit that is registered again keeps its key, because the frame must be decryptable with the key in the state.
                let (key, wrapped) = self.key_to_register(KeyOwner::Unit(id), None)?;
                let content = self.encrypt_directory(&key, id, id.as_bytes(), &content);
                Command::RegisterUnit(RegisterUnit { unit: id, slug, key: wrapped, content })
            }
            Draft::Practitioner { id, unit, content } => {
                let key = self.existing_key(KeyOwner::Unit(unit), ObjectKind::Unit).await?;
                let content = self.encrypt_directory(&key, unit, id.as_bytes(), &content);
                Command::RegisterPractitioner(RegisterPractitioner { practitioner: id, unit, content })
            }
            Draft::Room { id, unit, content } => {
                let key = self.existing_key(KeyOwner::Unit(unit), ObjectKind::Unit).await?;
                let content = self.encrypt_directory(&key, unit, id.as_bytes(), &content);
                Command::RegisterRoom(RegisterRoom { room: id, unit, content })
            }
            Draft::Patient { id, unit, content } => self.register_patient_command(id, unit, content, None)?,
            Draft::AmendPatient { id, seen_version, mut content, reason } => {
                let key = self.existing_key(KeyOwner::Patient(id), ObjectKind::Patient).await?;
                if content.social_name.is_none() || content.death.is_none() {
                    let seen = self.seen_row(seen_version, |view, version| rows::patient_version(view, id, version));
                    if let Some(seen) = seen.await? {
                        content.inherit(self.decrypt_demographics(id, seen_version, &seen.content)?);
                    }
                }
                content.drop_empty();
                let search_tokens = self.search_tokens(&content)?;
                let version = seen_version.saturating_add(1);
                let content = self.encrypt_demographics(&key, id, version, &content);
                let binding = patient_binding(id, id.as_bytes(), version, Kind::Reason);
                let reason = (!reason.is_empty()).then(|| self.encrypt_text(&key, binding, &reason));
                Command::AmendPatient(AmendPatient {
                    patient: id,
                    seen_version,
                    tokens: search_tokens,
                    content,
                    reason,
                })
            }
            Draft::Book { id, patient, slot, encaixe_reason, document } => {
                let key = self.existing_key(KeyOwner::Patient(patient), ObjectKind::Patient).await?;
                let binding = patient_binding(patient, id.as_bytes(), 1, Kind::Appointment);
                let content =
                    if document.is_empty() { Sealed::default() } else { self.encrypt(&key, binding, &document) };
                let overlap = self.overlap(slot.unit, id, encaixe_reason).await?;
                Command::Book(Book {
                    appointment: id,
                    patient,
                    slot,
                    overlap,
                    content,
                    tokens: self.tokens_of(&document)?,
                })
            }
            Draft::Move { id, seen_version, slot, encaixe_reason } => {
                let overlap = self.overlap(slot.unit, id, encaixe_reason).await?;
                Command::MoveAppointment(MoveAppointment { appointment: id, seen_version, slot, overlap })
            }
            Draft::State { id, seen_version, state, reason } => {
                let row = self.existing_row(ObjectKind::Appointment, |view| rows::appointment(view, id)).await?;
                let key = self.existing_key(KeyOwner::Patient(row.patient), ObjectKind::Patient).await?;
                let binding = patient_binding(row.patient, id.as_bytes(), seen_version.saturating_add(1), Kind::Reason);
                let reason = self.encrypt_text(&key, binding, &reason);
                Command::ChangeAppointmentState(ChangeAppointmentState { appointment: id, seen_version, state, reason })
            }
            Draft::Service { id, seen_version, service } => {
                self.amend_booking((id, seen_version), service.as_bytes(), clinic::agenda::BookingAmendment::Service)
                    .await?
            }
            Draft::BookingDocument { id, seen_version, document } => {
                let search_tokens = self.tokens_of(&document)?;
                self.amend_booking((id, seen_version), &document, |it| {
                    clinic::agenda::BookingAmendment::Document(it, search_tokens)
                })
                .await?
            }
            Draft::Record { id, patient, unit, kind, authored_at, document } => {
                let key = self.existing_key(KeyOwner::Patient(patient), ObjectKind::Patient).await?;
                let content = self.encrypt(&key, patient_binding(patient, id.as_bytes(), 1, Kind::Record), &document);
                Command::AddRecord(AddRecord { record: id, patient, unit, kind, authored_at, content })
            }
            Draft::AmendRecord { id, seen_version, reason, document, authored_at } => {
                let row = self.existing_row(ObjectKind::Record, |view| rows::record(view, id)).await?;
                let key = self.existing_key(KeyOwner::Patient(row.patient), ObjectKind::Patient).await?;
                let version = seen_version.saturating_add(1);
                let binding = |kind| patient_binding(row.patient, id.as_bytes(), version, kind);
                let reason = self.encrypt_text(&key, binding(Kind::Reason), &reason);
                let content = self.encrypt(&key, binding(Kind::Record), &document);
                Command::AmendRecord(AmendRecord { record: id, seen_version, reason, content, authored_at })
            }
            Draft::WithdrawRecord { id, seen_version, reason, undo, document_of } => {
                let row = self.existing_row(ObjectKind::Record, |view| rows::record(view, id)).await?;
                let key = self.existing_key(KeyOwner::Patient(row.patient), ObjectKind::Patient).await?;
                let binding = |version, kind| patient_binding(row.patient, id.as_bytes(), version, kind);
                let seen = self.seen_row(document_of, |view, version| rows::record_version(view, id, version));
                let Some(seen) = seen.await? else {
                    let stale = Rejection::StaleVersion { current: row.version };
                    return Err(Error::Rejected(stale, self.consensus().progress().index));
                };
                let document = self.decrypt(&key, binding(document_of, Kind::Record), &seen.content)?;
                let version = seen_version.saturating_add(1);
                let reason = self.encrypt_text(&key, binding(version, Kind::Reason), &reason);
                let content = self.encrypt(&key, binding(version, Kind::Record), &document);
                let authored_at = rows::former_date(self.view(), id, document_of)?;
                Command::WithdrawRecord(clinic::records::WithdrawRecord {
                    record: id,
                    seen_version,
                    reason,
                    content,
                    undo,
                    authored_at,
                })
            }
            Draft::Consent { id, patient, unit, purposes, valid_from, valid_until, document } => {
                let key = self.existing_key(KeyOwner::Patient(patient), ObjectKind::Patient).await?;
                let content = self.encrypt(&key, patient_binding(patient, id.as_bytes(), 1, Kind::Consent), &document);
                Command::GrantConsent(GrantConsent {
                    consent: id,
                    patient,
                    unit,
                    purposes,
                    valid_from,
                    valid_until,
                    content,
                })
            }
            Draft::WithdrawFile(image, reason) => self.withdraw_file_command(image, &reason).await?,
            Draft::RevokeConsent { id, seen_version, reason } => {
                let row = self.existing_row(ObjectKind::Consent, |view| rows::consent(view, id)).await?;
                let key = self.existing_key(KeyOwner::Patient(row.patient), ObjectKind::Patient).await?;
                let binding = patient_binding(row.patient, id.as_bytes(), seen_version.saturating_add(1), Kind::Reason);
                Command::RevokeConsent(RevokeConsent {
                    consent: id,
                    seen_version,
                    reason: self.encrypt_text(&key, binding, &reason),
                })
            }
        })
    }

    async fn amend_booking(
        &self,
        (id, seen_version): (AppointmentId, u32),
        text: &[u8],
        amendment: impl FnOnce(Sealed) -> clinic::agenda::BookingAmendment,
    ) -> Result<Command, Error> {
        let row = self.existing_row(ObjectKind::Appointment, |view| rows::appointment(view, id)).await?;
        let key = self.existing_key(KeyOwner::Patient(row.patient), ObjectKind::Patient).await?;
        let binding = patient_binding(row.patient, id.as_bytes(), seen_version.saturating_add(1), Kind::Appointment);
        let amendment = amendment(if text.is_empty() { Sealed::default() } else { self.encrypt(&key, binding, text) });
        Ok(Command::AmendAppointment(clinic::agenda::AmendAppointment { appointment: id, seen_version, amendment }))
    }

    /// A patient who is registered again keeps their key. A new one gets `made`, or a fresh key.
    pub(crate) fn register_patient_command(
        &self,
        id: PatientId,
        unit: UnitId,
        mut content: DemographicsContent,
        made: Option<WrappedKey>,
    ) -> Result<Command, Error> {
        content.drop_empty();
        let (key, wrapped) = self.key_to_register(KeyOwner::Patient(id), made)?;
        let search_tokens = self.search_tokens(&content)?;
        let content = self.encrypt_demographics(&key, id, 1, &content);
        Ok(Command::RegisterPatient(RegisterPatient {
            patient: id,
            unit,
            key: wrapped,
            tokens: search_tokens,
            content,
        }))
    }

    pub(crate) fn encrypt_directory(
        &self,
        key: &DataKey,
        unit: UnitId,
        object: &[u8; 16],
        content: &DirectoryContent,
    ) -> Sealed {
        let binding = Binding { owner: FrameOwner::Unit(unit), object, version: 1, kind: Kind::Directory };
        self.encrypt(key, binding, &Zeroizing::new(content::encode(content)))
    }

    fn encrypt_demographics(
        &self,
        key: &DataKey,
        id: PatientId,
        version: u32,
        content: &DemographicsContent,
    ) -> Sealed {
        let binding = patient_binding(id, id.as_bytes(), version, Kind::Demographics);
        self.encrypt(key, binding, &Zeroizing::new(content::encode(content)))
    }
}

pub(crate) fn patient_binding(patient: PatientId, object: &[u8; 16], version: u32, kind: Kind) -> Binding<'_> {
    Binding { owner: FrameOwner::Patient(patient), object, version, kind }
}
