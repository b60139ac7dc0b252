//! A booking's details: the fields that somebody can correct without changing the booking's slot or state.
//!
//! The details are the confirmation and one text of each [`TextKind`]. The booking's first document gives each text, until
//! somebody corrects it. The document itself is no detail, because it is large and is decrypted only on request.

use crate::pipeline::error::default_if_erased;
use crate::pipeline::{Draft, Error, Requests, Result};
use plantao_node_rules::clinic::agenda::{AmendAppointment, BookingAmendment, BookingTexts, TextKind};
use plantao_node_rules::rows::{AppointmentRow, AppointmentVersionRow, Correction};
use plantao_node_rules::{AppointmentId, Command};
use plantao_node_store::crypto::FrameKind;

/// A booking's card in the agenda has no room for a longer text.
pub(crate) const TEXT_CHARS_MAX: usize = 80;
/// The name of each text in JSON and in errors.
pub const TEXT_NAMES: BookingTexts<&str> = BookingTexts(["service"]);
/// The title of each text's column in a spreadsheet.
pub const TEXT_TITLES: BookingTexts<&str> = BookingTexts(["serviço"]);

/// Returns the texts that a FHIR `Appointment` gives.
pub(crate) fn texts_in_document(document: &[u8]) -> BookingTexts {
    let fhir: serde_json::Value = serde_json::from_slice(document).unwrap_or_default();
    BookingTexts::from_fn(|kind| {
        let text = match kind {
            TextKind::Service => {
                let service = &fhir["serviceType"][0];
                service["text"].as_str().or(service["coding"][0]["display"].as_str()).or(fhir["description"].as_str())
            }
        };
        text.unwrap_or_default().chars().take(TEXT_CHARS_MAX).collect()
    })
}

/// Returns the texts of one version of a booking. Calls `original` only if some text has no correction.
pub(crate) fn corrected_texts(
    corrections: &BookingTexts<Option<Correction>>,
    original: impl FnOnce() -> Result<BookingTexts>,
    decrypt: impl Fn(&Correction) -> Result<String>,
) -> Result<BookingTexts> {
    let mut texts = if corrections.0.iter().all(Option::is_some) { BookingTexts::default() } else { original()? };
    for (kind, correction) in corrections.present() {
        texts[kind] = decrypt(correction)?;
    }
    Ok(texts)
}

impl Requests {
    /// Decrypts a booking's current document. The caller has checked the permission and audited the read.
    pub(crate) fn booking_document(&self, id: AppointmentId, row: &AppointmentRow) -> Result<Vec<u8>> {
        let (version, frame) = row.document_ciphertext(row.document.as_ref());
        self.decrypt_for_patient(row.patient, id.as_bytes(), version, FrameKind::Appointment, frame)
    }

    /// Decrypts a booking's texts. `corrections` are those of the wanted version. The caller has checked the permission and
    /// audited the read.
    pub(crate) fn booking_texts(
        &self,
        id: AppointmentId,
        row: &AppointmentRow,
        corrections: &BookingTexts<Option<Correction>>,
    ) -> Result<BookingTexts> {
        let open = |version, frame: &_| {
            let text = self.decrypt_for_patient(row.patient, id.as_bytes(), version, FrameKind::Appointment, frame);
            default_if_erased(text)
        };
        corrected_texts(
            corrections,
            || Ok(texts_in_document(&open(1, &row.content)?)),
            |correction| String::from_utf8(open(correction.version, &correction.text)?).map_err(|_| Error::Damaged),
        )
    }

    /// Like [`Self::booking_texts`], but returns all details of `version`.
    pub(crate) fn booking_details(
        &self,
        id: AppointmentId,
        row: &AppointmentRow,
        version: &AppointmentVersionRow,
    ) -> Result<BookingDetails> {
        let texts = self.booking_texts(id, row, &version.corrections)?;
        Ok(BookingDetails { texts, is_confirmed: version.confirmed_at.is_some() })
    }
}

/// The details of one version of a booking, in plaintext.
#[derive(Clone, PartialEq, Eq)]
pub struct BookingDetails {
    pub texts: BookingTexts,
    /// Whether the patient has confirmed the booking.
    pub is_confirmed: bool,
}

/// A set of details.
#[derive(Clone, Copy, Default)]
pub(crate) struct ChangedDetails {
    pub(crate) texts: BookingTexts<bool>,
    pub(crate) confirmation: bool,
}

impl ChangedDetails {
    pub(crate) fn union(self, other: Self) -> Self {
        let texts = BookingTexts::from_fn(|kind| self.texts[kind] || other.texts[kind]);
        Self { texts, confirmation: self.confirmation || other.confirmation }
    }
}

impl BookingDetails {
    /// Returns the details of a booking that is made with this document.
    pub(crate) fn of_new_booking(document: &[u8]) -> Self {
        Self { texts: texts_in_document(document), is_confirmed: false }
    }

    /// Returns the details in which the two differ.
    pub(crate) fn diff(&self, other: &Self) -> ChangedDetails {
        let texts = BookingTexts::from_fn(|kind| self.texts[kind] != other.texts[kind]);
        ChangedDetails { texts, confirmation: self.is_confirmed != other.is_confirmed }
    }

    /// Sets the detail that the draft amends, if any, and adds it to `changed` even if its value stays the same.
    pub(crate) fn apply(&mut self, draft: &Draft, changed: &mut ChangedDetails) {
        match draft {
            Draft::BookingText { kind, text, .. } => (self.texts[*kind], changed.texts[*kind]) = (text.clone(), true),
            Draft::Plain(Command::AmendAppointment(AmendAppointment {
                amendment: BookingAmendment::Confirmed(is_confirmed),
                ..
            })) => (self.is_confirmed, changed.confirmation) = (*is_confirmed, true),
            _ => {}
        }
    }

    /// Returns the drafts that write the `changed` details to a booking.
    pub(crate) fn into_drafts(
        self,
        id: AppointmentId,
        seen_version: u32,
        changed: ChangedDetails,
    ) -> impl Iterator<Item = Draft> {
        let amendment = BookingAmendment::Confirmed(self.is_confirmed);
        let confirm = Command::AmendAppointment(AmendAppointment { appointment: id, seen_version, amendment });
        let texts = TextKind::ALL.into_iter().zip(self.texts.0).filter(move |(kind, _)| changed.texts[*kind]);
        let corrections = texts.map(move |(kind, text)| Draft::BookingText { id, seen_version, text, kind });
        corrections.chain(changed.confirmation.then_some(Draft::Plain(confirm)))
    }
}
