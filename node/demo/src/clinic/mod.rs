//! Fills the invented clinic with people, today's agenda, charts and privacy tasks.

mod agenda;
mod charts;
mod fhir;
pub(crate) mod people;
mod privacy;
pub(crate) mod samples;

use plantao_client::images::{NewImage, first_upload_id};
use plantao_client::{Cluster, Id};
use plantao_proto::public::v1;

/// The signed-in people of one unit.
pub(crate) struct UnitSessions {
    pub(crate) slug: &'static str,
    pub(crate) id: Id,
    reception: Cluster,
    /// The professional in the first column of the unit's agenda.
    clinician: Cluster,
}

/// Describes a JPEG image with a new id, and without a kind, a time or any text.
pub(crate) fn new_image(patient_id: Id, unit_id: Id, consent_id: Id) -> anyhow::Result<NewImage> {
    let image_id = Id::random()?;
    Ok(NewImage {
        upload_id: first_upload_id(image_id),
        image_id,
        patient_id,
        unit_id,
        visit_id: None,
        consent_id,
        kind: String::new(),
        media_type: v1::MediaType::Jpeg,
        taken_ms: 0,
        name: String::new(),
        remarks: String::new(),
    })
}

/// Builds the request for a patient's consent to clinical images.
pub(crate) fn consent_request(consent: Id, patient: Id, unit: Id) -> v1::GrantConsentRequest {
    v1::GrantConsentRequest {
        consent_id: consent.to_wire(),
        patient_id: patient.to_wire(),
        unit_id: unit.to_wire(),
        purposes: vec![v1::Purpose::ClinicalImages.into()],
        document: "Termo assinado em papel.".into(),
        ..Default::default()
    }
}

pub(crate) fn patient_request(patient: Id, unit: Id, who: v1::Demographics) -> v1::RegisterPatientRequest {
    let patient_id = patient.to_wire();
    let unit_id = unit.to_wire();
    v1::RegisterPatientRequest { header: None, patient_id, unit_id, demographics: Some(who) }
}
