//! Turns a draft into a command, by encrypting all content that names or describes a person.

use super::Drafts;
use crate::drafts::commands::EMERGENCY_VERSION;
use crate::drafts::search_tokens::SearchTokens;
use crate::pipeline::frames::{ENCAIXE_VERSION, patient_binding, unit_binding};
use crate::pipeline::{DemographicsContent, DirectoryContent, Draft, Error, Result, content};
use plantao_node_rules::clinic::agenda::{Book, BookingAmendment, ChangeAppointmentState, MoveAppointment, Overlap};
use plantao_node_rules::clinic::consents::{GrantConsent, RevokeConsent};
use plantao_node_rules::clinic::directory::{RegisterPractitioner, RegisterRoom, RegisterUnit};
use plantao_node_rules::clinic::patients::{AmendPatient, RegisterPatient};
use plantao_node_rules::clinic::people::BreakGlass;
use plantao_node_rules::clinic::records::{AddRecord, AmendRecord, WithdrawRecord};
use plantao_node_rules::command::{Command, Sealed, Tag};
use plantao_node_rules::model::limits::NO_TOKEN;
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::rows::{KeyOwner, WrappedKey};
use plantao_node_rules::*;
use plantao_node_store::crypto::{DataKey, FrameKind, SearchTerm};
use zeroize::Zeroizing;

impl Drafts<'_> {
    /// Turns a draft into an encrypted command. Needs the root key.
    pub(crate) async fn build_command(&self, draft: Draft) -> Result<Command> {
        let description = draft.description();
        match self.encrypt_draft(draft).await {
            // Return a rejection, not an error status, because clients retry on that status.
            Err(Error::Erased) => Err(self.rejected(Rejection::PatientErased)),
            result => result.inspect(|command| debug_assert_eq!(command.description(), description)),
        }
    }

    async fn encrypt_draft(&self, draft: Draft) -> Result<Command> {
        self.require_root_key()?;
        Ok(match draft {
            // A merge uses no key, so hidden patients must be checked here. After the merge, a search would lose the other
            // registration behind the hidden one.
            Draft::Plain(Command::MergePatients(merge))
                if !merge.undo
                    && (rows::is_patient_hidden(self.view(), merge.main)?
                        || rows::is_patient_hidden(self.view(), merge.duplicate)?) =>
            {
                return Err(Error::Erased);
            }
            Draft::Plain(command) => command,
            Draft::Invite(invite, profile) => self.invite_command(invite, profile).await?,
            Draft::AmendPerson(amend, name) => self.amend_person_command(amend, name).await?,
            Draft::Rename(entry, name) => self.rename_command(entry, name).await?,
            Draft::BreakGlass(patient, reason) => {
                let reason = self.encrypt_reason(patient, patient.as_bytes(), EMERGENCY_VERSION, &reason).await?;
                Command::BreakGlass(BreakGlass(patient, reason))
            }
            Draft::Hold(patient, reason) => self.legal_hold_command(patient, &reason).await?,
            Draft::Block(mut blocking, name) => {
                let unit = self.existing_row(ObjectKind::Practitioner, |view| blocking.unit(view)).await?;
                let key = self.existing_key(KeyOwner::Unit(unit)).await?;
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
                let key = self.existing_key(KeyOwner::Unit(unit)).await?;
                let content = self.encrypt_directory(&key, unit, id.as_bytes(), &content);
                Command::RegisterPractitioner(RegisterPractitioner { practitioner: id, unit, content })
            }
            Draft::Room { id, unit, content } => {
                let key = self.existing_key(KeyOwner::Unit(unit)).await?;
                let content = self.encrypt_directory(&key, unit, id.as_bytes(), &content);
                Command::RegisterRoom(RegisterRoom { room: id, unit, content })
            }
            Draft::Patient { id, unit, content } => self.register_patient_command(id, unit, content, None)?,
            Draft::AmendPatient { id, seen_version, content, reason } => {
                self.amend_patient_command(id, seen_version, content, reason).await?
            }
            Draft::Book { id, patient, slot, encaixe_reason, document } => {
                let key = self.existing_key(KeyOwner::Patient(patient)).await?;
                let binding = patient_binding(patient, id.as_bytes(), 1, FrameKind::Appointment);
                let content =
                    if document.is_empty() { Sealed::default() } else { self.encrypt(&key, binding, &document) };
                let overlap = self.encrypt_overlap_reason(slot.unit, id, encaixe_reason).await?;
                let tokens = SearchTokens::new(self).document_tokens(&document)?;
                Command::Book(Book { appointment: id, patient, slot, overlap, content, tokens })
            }
            Draft::Move { id, seen_version, slot, encaixe_reason } => {
                let overlap = self.encrypt_overlap_reason(slot.unit, id, encaixe_reason).await?;
                Command::MoveAppointment(MoveAppointment { appointment: id, seen_version, slot, overlap })
            }
            Draft::ChangeState { id, seen_version, state, reason } => {
                let row = self.existing_row(ObjectKind::Appointment, |view| rows::appointment(view, id)).await?;
                let reason =
                    self.encrypt_reason(row.patient, id.as_bytes(), seen_version.saturating_add(1), &reason).await?;
                Command::ChangeAppointmentState(ChangeAppointmentState { appointment: id, seen_version, state, reason })
            }
            Draft::BookingText { id, seen_version, text, kind } => {
                let amendment = |text| BookingAmendment::Text(text, kind);
                self.amend_booking(id, seen_version, text.as_bytes(), amendment).await?
            }
            Draft::BookingDocument { id, seen_version, document } => {
                let tokens = SearchTokens::new(self).document_tokens(&document)?;
                self.amend_booking(id, seen_version, &document, |it| BookingAmendment::Document(it, tokens)).await?
            }
            Draft::Record { id, patient, unit, kind, authored_at, document } => {
                let key = self.existing_key(KeyOwner::Patient(patient)).await?;
                let content =
                    self.encrypt(&key, patient_binding(patient, id.as_bytes(), 1, FrameKind::Record), &document);
                Command::AddRecord(AddRecord { record: id, patient, unit, kind, authored_at, content })
            }
            Draft::AmendRecord { id, seen_version, reason, document, authored_at } => {
                let row = self.existing_row(ObjectKind::Record, |view| rows::record(view, id)).await?;
                let key = self.existing_key(KeyOwner::Patient(row.patient)).await?;
                let version = seen_version.saturating_add(1);
                let binding = |kind| patient_binding(row.patient, id.as_bytes(), version, kind);
                let reason = self.encrypt_text(&key, binding(FrameKind::Reason), &reason);
                let content = self.encrypt(&key, binding(FrameKind::Record), &document);
                Command::AmendRecord(AmendRecord { record: id, seen_version, reason, content, authored_at })
            }
            Draft::WithdrawRecord { id, seen_version, reason, undo, document_of } => {
                self.withdraw_record_command(id, seen_version, reason, undo, document_of).await?
            }
            Draft::Consent { id, patient, unit, purposes, valid_from, valid_until, document } => {
                let key = self.existing_key(KeyOwner::Patient(patient)).await?;
                let content =
                    self.encrypt(&key, patient_binding(patient, id.as_bytes(), 1, FrameKind::Consent), &document);
                let grant = GrantConsent { consent: id, patient, unit, purposes, valid_from, valid_until, content };
                Command::GrantConsent(grant)
            }
            Draft::WithdrawFile(image, reason) => self.withdraw_file_command(image, &reason).await?,
            Draft::RevokeConsent { id, seen_version, reason } => {
                let row = self.existing_row(ObjectKind::Consent, |view| rows::consent(view, id)).await?;
                let reason =
                    self.encrypt_reason(row.patient, id.as_bytes(), seen_version.saturating_add(1), &reason).await?;
                Command::RevokeConsent(RevokeConsent { consent: id, seen_version, reason })
            }
        })
    }

    async fn encrypt_reason(&self, patient: PatientId, object: &[u8; 16], version: u32, text: &str) -> Result<Sealed> {
        let key = self.existing_key(KeyOwner::Patient(patient)).await?;
        Ok(self.encrypt_text(&key, patient_binding(patient, object, version, FrameKind::Reason), text))
    }

    async fn amend_booking(
        &self,
        id: AppointmentId,
        seen_version: u32,
        text: &[u8],
        amendment: impl FnOnce(Sealed) -> BookingAmendment,
    ) -> Result<Command> {
        let row = self.existing_row(ObjectKind::Appointment, |view| rows::appointment(view, id)).await?;
        let key = self.existing_key(KeyOwner::Patient(row.patient)).await?;
        let binding =
            patient_binding(row.patient, id.as_bytes(), seen_version.saturating_add(1), FrameKind::Appointment);
        let amendment = amendment(if text.is_empty() { Sealed::default() } else { self.encrypt(&key, binding, text) });
        Ok(Command::AmendAppointment(clinic::agenda::AmendAppointment { appointment: id, seen_version, amendment }))
    }

    /// A patient who is registered again keeps their key. A new one gets the proposed key, or a fresh one.
    pub(crate) fn register_patient_command(
        &self,
        id: PatientId,
        unit: UnitId,
        mut content: DemographicsContent,
        proposed_key: Option<WrappedKey>,
    ) -> Result<Command> {
        content.clear_empty_fields();
        let (key, wrapped) = self.key_to_register(KeyOwner::Patient(id), proposed_key)?;
        let tokens = self.patient_search_tokens(&content)?;
        let content = self.encrypt_demographics(&key, id, 1, &content);
        Ok(Command::RegisterPatient(RegisterPatient { patient: id, unit, key: wrapped, tokens, content }))
    }

    async fn amend_patient_command(
        &self,
        id: PatientId,
        seen_version: u32,
        mut content: DemographicsContent,
        reason: String,
    ) -> Result<Command> {
        let key = self.existing_key(KeyOwner::Patient(id)).await?;
        if content.social_name.is_none() || content.death.is_none() {
            let seen = self.seen_version_row(seen_version, |view, version| rows::patient_version(view, id, version));
            if let Some(seen) = seen.await? {
                content.inherit_omitted_fields(self.decrypt_demographics(id, seen_version, &seen.content)?);
            }
        }
        content.clear_empty_fields();
        let tokens = self.patient_search_tokens(&content)?;
        let version = seen_version.saturating_add(1);
        let content = self.encrypt_demographics(&key, id, version, &content);
        let binding = patient_binding(id, id.as_bytes(), version, FrameKind::Reason);
        let reason = (!reason.is_empty()).then(|| self.encrypt_text(&key, binding, &reason));
        Ok(Command::AmendPatient(AmendPatient { patient: id, seen_version, tokens, content, reason }))
    }

    /// Encrypts the document of version `document_of` again, because each frame is bound to its version.
    async fn withdraw_record_command(
        &self,
        id: RecordId,
        seen_version: u32,
        reason: String,
        undo: bool,
        document_of: u32,
    ) -> Result<Command> {
        let row = self.existing_row(ObjectKind::Record, |view| rows::record(view, id)).await?;
        let key = self.existing_key(KeyOwner::Patient(row.patient)).await?;
        let binding = |version, kind| patient_binding(row.patient, id.as_bytes(), version, kind);
        let seen = self.seen_version_row(document_of, |view, version| rows::record_version(view, id, version));
        let Some(seen) = seen.await? else {
            let stale = Rejection::StaleVersion { current: row.version };
            return Err(self.rejected(stale));
        };
        let document = self.decrypt(&key, binding(document_of, FrameKind::Record), &seen.content)?;
        let version = seen_version.saturating_add(1);
        let reason = self.encrypt_text(&key, binding(version, FrameKind::Reason), &reason);
        let content = self.encrypt(&key, binding(version, FrameKind::Record), &document);
        let authored_at = rows::former_date(self.view(), id, document_of)?;
        Ok(Command::WithdrawRecord(WithdrawRecord { record: id, seen_version, reason, content, undo, authored_at }))
    }

    fn patient_search_tokens(&self, content: &DemographicsContent) -> Result<Vec<Tag>> {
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

    pub(crate) async fn encrypt_overlap_reason(
        &self,
        unit: UnitId,
        appointment: AppointmentId,
        reason: Option<String>,
    ) -> Result<Overlap> {
        let Some(reason) = reason else { return Ok(Overlap::Refuse) };
        let key = self.existing_key(KeyOwner::Unit(unit)).await?;
        let binding = unit_binding(unit, appointment.as_bytes(), ENCAIXE_VERSION, FrameKind::Reason);
        Ok(Overlap::Encaixe { reason: self.encrypt_text(&key, binding, &reason) })
    }

    pub(crate) fn encrypt_directory(
        &self,
        key: &DataKey,
        unit: UnitId,
        object: &[u8; 16],
        content: &DirectoryContent,
    ) -> Sealed {
        let binding = unit_binding(unit, object, 1, FrameKind::Directory);
        self.encrypt(key, binding, &Zeroizing::new(content::encode(content)))
    }

    fn encrypt_demographics(&self, key: &DataKey, id: PatientId, version: u32, who: &DemographicsContent) -> Sealed {
        let binding = patient_binding(id, id.as_bytes(), version, FrameKind::Demographics);
        self.encrypt(key, binding, &Zeroizing::new(content::encode(who)))
    }
}
