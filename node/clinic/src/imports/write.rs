//! Encrypts the writes that only an import makes.

use super::Imports;
use crate::calls::Calls;
use crate::drafts::Drafts;
use crate::drafts::hidden_fields::HiddenFields;
use crate::drafts::search_tokens::SearchTokens;
use crate::pipeline::booking_details::BookingDetails;
use crate::pipeline::frames::patient_binding;
use crate::pipeline::write::rejection_as_outcome;
use crate::pipeline::{Caller, Draft, Error, RequestHeader, Result, WriteResult};
use plantao_node_rules::clinic::agenda::{BlockTime, BookingTexts, PutAppointment, Slot};
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::clinic::imports::{ImportAction, ImportSubject, UnversionedMarkDetail};
use plantao_node_rules::command::{AppointmentState, Sealed};
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::rows::KeyOwner;
use plantao_node_rules::{Actor, AppointmentId, Command, ConsentId, ImportId, PatientId, RecordId, Rejection, rows};
use plantao_node_store::crypto::FrameKind;
use plantao_text::Phrase;

/// A source's data about a booking, apart from its document.
#[derive(Clone)]
pub struct ImportedBooking {
    pub patient: PatientId,
    pub slot: Slot,
    pub state: AppointmentState,
    pub details: BookingDetails,
}

/// A validated request that needs an import. Unlike a [`Draft`], it never waits in an outbox.
#[derive(Clone)]
pub enum ImportDraft {
    /// `seen_version` is 0 for a new booking.
    Put {
        id: AppointmentId,
        seen_version: u32,
        booking: ImportedBooking,
        encaixe_reason: Option<String>,
        /// Empty if a stored booking keeps its document.
        document: Vec<u8>,
    },
    RetractRecord {
        id: RecordId,
        seen_version: u32,
        reason: String,
    },
    RetractConsent {
        id: ConsentId,
        seen_version: u32,
        reason: String,
    },
    RetractBlock(AppointmentId),
}

impl Imports<'_> {
    /// As `Calls::write`.
    ///
    /// # Errors
    /// The call names no import, or as `Calls::write`.
    pub(crate) async fn write_for_import(
        &self,
        caller: &Caller,
        header: RequestHeader,
        method: &'static str,
        request_bytes: &[u8],
        draft: ImportDraft,
    ) -> Result<WriteResult> {
        let actor = Calls::new(self).identify_caller(caller).await?;
        match Box::pin(self.encrypt_for_import(&actor, caller.import, draft)).await {
            Ok(command) => Calls::new(self).write(caller, header, method, request_bytes, Draft::Plain(command)).await,
            Err(error) => rejection_as_outcome(Err(error)),
        }
    }

    pub(crate) async fn encrypt_for_import(
        &self,
        actor: &Actor,
        import: Option<ImportId>,
        mut draft: ImportDraft,
    ) -> Result<Command> {
        let Some(import) = import else {
            return Err(Error::Invalid { field: "plantao-import", why: Phrase("request-missing-only-import-may") });
        };
        if let ImportDraft::Put { id, seen_version, document, .. } = &mut draft {
            let object = Object::Appointment(*id);
            HiddenFields::new(self).preserve_in_import(actor, object, *seen_version, document)?;
        }
        let action = if matches!(draft, ImportDraft::Put { .. }) { ImportAction::Write } else { ImportAction::Retract };
        match self.import_command(draft).await {
            Err(Error::Erased) => Err(self.rejected(Rejection::PatientErased)),
            sealed => Ok(sealed?.wrap_in_import(import, action)),
        }
    }

    async fn import_command(&self, draft: ImportDraft) -> Result<Command> {
        self.require_root_key()?;
        match draft {
            ImportDraft::Put { id, seen_version, booking, encaixe_reason, document } => {
                let ImportedBooking { patient, slot, state, details } = booking;
                let key = self.existing_key(KeyOwner::Patient(patient)).await?;
                let binding = |version| patient_binding(patient, id.as_bytes(), version, FrameKind::Appointment);
                let is_new = seen_version == 0;
                let kept = if is_new {
                    Some(BookingDetails::of_new_booking(&document))
                } else {
                    self.booking_details_at_version(id, seen_version).await?
                };
                let changed = kept.map(|kept| kept.diff(&details));
                let BookingDetails { texts, is_confirmed } = details;
                let is_first = is_new && !document.is_empty();
                let is_later = !is_new && !document.is_empty() && !self.has_same_document(id, &document)?;
                let next = binding(seen_version.saturating_add(1));
                Ok(Command::PutAppointment(PutAppointment {
                    appointment: id,
                    seen_version,
                    patient,
                    slot,
                    state,
                    is_confirmed,
                    texts: BookingTexts::from_fn(|kind| {
                        let is_changed = changed.is_none_or(|changed| changed.texts[kind]);
                        is_changed.then(|| self.encrypt_text(&key, next, &texts[kind]))
                    }),
                    overlap: Drafts::new(self).encrypt_overlap_reason(slot.unit, id, encaixe_reason).await?,
                    tokens: if is_first || is_later {
                        SearchTokens::new(self).document_tokens(&document)?
                    } else {
                        None
                    },
                    content: if is_first { self.encrypt(&key, binding(1), &document) } else { Sealed::default() },
                    document: is_later.then(|| self.encrypt(&key, next, &document)),
                }))
            }
            ImportDraft::RetractRecord { id, seen_version, reason } => {
                let draft = Draft::WithdrawRecord { id, seen_version, reason, undo: false, document_of: seen_version };
                Drafts::new(self).build_command(draft).await
            }
            ImportDraft::RetractConsent { id, seen_version, reason } => {
                Drafts::new(self).build_command(Draft::RevokeConsent { id, seen_version, reason }).await
            }
            ImportDraft::RetractBlock(id) => {
                let written = self.existing_row(ObjectKind::Appointment, |view| {
                    Ok(match rows::import_mark(view, ImportSubject::Block(id))?.and_then(|mark| mark.detail) {
                        Some(UnversionedMarkDetail::Block(written)) => Some(written),
                        _ => None,
                    })
                });
                Ok(Command::BlockTime(BlockTime { remove: true, ..written.await? }))
            }
        }
    }

    fn has_same_document(&self, id: AppointmentId, document: &[u8]) -> Result<bool> {
        rows::appointment(self.view(), id)?.map_or(Ok(false), |row| Ok(self.booking_document(id, &row)? == document))
    }

    /// Returns a booking's details at `version`, or `None` if there is no such version. The rules then reject the write.
    async fn booking_details_at_version(&self, id: AppointmentId, version: u32) -> Result<Option<BookingDetails>> {
        let seen = self.seen_version_row(version, |view, version| rows::appointment_version(view, id, version)).await?;
        let both = seen.zip(rows::appointment(self.view(), id)?);
        both.map(|(seen, row)| self.booking_details(id, &row, &seen)).transpose()
    }
}
