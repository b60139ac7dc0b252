//! The service that a booking is for. The booking's document names the service, until somebody corrects it.

use crate::pipeline::error::default_if_erased;
use crate::pipeline::{Error, Requests};
use plantao_node_rules::AppointmentId;
use plantao_node_rules::rows::{AppointmentRow, Correction};
use plantao_node_store::crypto::Kind;

/// A booking's card in the agenda has no room for a longer name.
pub(crate) const SERVICE_CHARS_MAX: usize = 80;

impl Requests {
    /// Decrypts a booking's current document. The caller has checked the permission and audited the read.
    pub(crate) fn document_of(&self, id: AppointmentId, row: &AppointmentRow) -> Result<Vec<u8>, Error> {
        let (version, frame) = row.document_frame(row.document.as_ref());
        self.decrypt_for_patient(row.patient, id.as_bytes(), version, Kind::Appointment, frame)
    }

    /// Returns a booking's service. `corrected` is the correction in the booking version of interest, if any. The caller has
    /// checked the permission and audited the read.
    pub(crate) fn service_of(
        &self,
        id: AppointmentId,
        row: &AppointmentRow,
        corrected: Option<&Correction>,
    ) -> Result<String, Error> {
        let open = |version, frame| {
            default_if_erased(self.decrypt_for_patient(row.patient, id.as_bytes(), version, Kind::Appointment, frame))
        };
        match corrected {
            Some(service) => String::from_utf8(open(service.version, &service.text)?).map_err(|_| Error::Damaged),
            None => Ok(service_in_document(&open(1, &row.content)?)),
        }
    }
}

pub(crate) fn service_in_document(document: &[u8]) -> String {
    let fhir: serde_json::Value = serde_json::from_slice(document).unwrap_or_default();
    let (service, coding) = (&fhir["serviceType"][0], &fhir["serviceType"][0]["coding"][0]);
    let text =
        [&service["text"], &coding["display"], &fhir["description"]].into_iter().find_map(serde_json::Value::as_str);
    text.unwrap_or_default().chars().take(SERVICE_CHARS_MAX).collect()
}
