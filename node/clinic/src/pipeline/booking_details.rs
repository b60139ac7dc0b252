//! A booking's details: the fields that somebody can correct without changing the booking's slot or state.
//!
//! The outbox, the undo and the import compare and change the details through this module.
//! The booking's document is no detail, because it is large and is decrypted only on request.

use super::booked_service::service_in_document;
use crate::pipeline::{Draft, Error};
use plantao_node_rules::clinic::agenda::{AmendAppointment, BookingAmendment};
use plantao_node_rules::rows::{AppointmentRow, AppointmentVersionRow, Correction};
use plantao_node_rules::{AppointmentId, Command};

/// The details of one version of a booking. `Text` is plaintext, or a [`StoredText`] for details that were not decrypted.
#[derive(Clone, PartialEq, Eq)]
pub struct BookingDetails<Text = String> {
    pub service: Text,
    /// Whether the patient has confirmed the booking.
    pub is_confirmed: bool,
}

/// An encrypted correction, or `None` while the text of the booking's first document holds.
pub type StoredText<'a> = Option<&'a Correction>;

/// A set of details.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct ChangedDetails {
    pub(crate) service: bool,
    pub(crate) confirmation: bool,
}

impl ChangedDetails {
    pub(crate) const ALL: Self = Self { service: true, confirmation: true };

    pub(crate) fn is_empty(self) -> bool {
        self == Self::default()
    }

    pub(crate) fn union(self, other: Self) -> Self {
        Self { service: self.service || other.service, confirmation: self.confirmation || other.confirmation }
    }
}

impl<Text: PartialEq> BookingDetails<Text> {
    /// Returns the details in which the two differ.
    pub(crate) fn diff(&self, other: &Self) -> ChangedDetails {
        ChangedDetails { service: self.service != other.service, confirmation: self.is_confirmed != other.is_confirmed }
    }
}

impl<'a> BookingDetails<StoredText<'a>> {
    pub(crate) fn of_row(row: &'a AppointmentRow) -> Self {
        Self { service: row.service.as_ref(), is_confirmed: row.confirmed_at.is_some() }
    }

    pub fn of_version(version: &'a AppointmentVersionRow) -> Self {
        Self { service: version.service.as_ref(), is_confirmed: version.confirmed_at.is_some() }
    }

    /// # Errors
    /// `decrypt_service` fails.
    pub fn decrypt(
        self,
        decrypt_service: impl FnOnce(StoredText<'a>) -> Result<String, Error>,
    ) -> Result<BookingDetails, Error> {
        Ok(BookingDetails { service: decrypt_service(self.service)?, is_confirmed: self.is_confirmed })
    }

    /// Whether these are the wanted details. Nothing is decrypted if the confirmations already differ.
    pub(crate) fn matches(
        self,
        wanted: &BookingDetails,
        decrypt_service: impl FnOnce(StoredText<'a>) -> Result<String, Error>,
    ) -> Result<bool, Error> {
        Ok(self.is_confirmed == wanted.is_confirmed && self.decrypt(decrypt_service)? == *wanted)
    }
}

impl BookingDetails {
    /// Returns the details of a booking that is made with this document.
    pub(crate) fn of_new_booking(document: &[u8]) -> Self {
        Self { service: service_in_document(document), is_confirmed: false }
    }

    /// Sets the detail that the draft amends, if any, and adds it to `changed` even if its value stays the same.
    pub(crate) fn apply(&mut self, draft: &Draft, changed: &mut ChangedDetails) {
        match draft {
            Draft::Service { service, .. } => (self.service, changed.service) = (service.clone(), true),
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
        let Self { service, is_confirmed } = self;
        let amendment = BookingAmendment::Confirmed(is_confirmed);
        let confirm = Command::AmendAppointment(AmendAppointment { appointment: id, seen_version, amendment });
        let drafts = [
            changed.service.then_some(Draft::Service { id, seen_version, service }),
            changed.confirmation.then_some(Draft::Plain(confirm)),
        ];
        drafts.into_iter().flatten()
    }
}
