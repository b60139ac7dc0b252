//! Converts the messages about consents.

use crate::grpc::convert::consent_id;
use crate::grpc::convert::patient_id;
use crate::grpc::convert::unit_id;
use crate::grpc::convert::{ApiResult, id_to_wire, invalid, parse_start_time, parse_time_after_1970};
use crate::grpc::validate::REASON_CHARS_MAX;
use crate::grpc::validate::check_document;
use crate::grpc::validate::check_single_line_text;
use crate::map_variants;
use crate::pipeline::Draft;
use crate::pipeline::Requests;
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::rows::{ConsentRow, Purpose};
use plantao_node_rules::{ClusterTime, ConsentId};
use plantao_proto::limits::DOCUMENT_BYTES_MAX;
use plantao_proto::public::v1;
use plantao_text::Phrase;

pub(crate) fn consent_draft(request: &v1::GrantConsentRequest) -> ApiResult<Draft> {
    if request.purposes.len() > 8 {
        return invalid("purposes", Phrase("service-more-than-8"));
    }
    let purposes = request.purposes.iter().map(|purpose| {
        Ok(map_variants!(v1::Purpose::try_from(*purpose).unwrap_or_default(), v1::Purpose => Purpose {
            Treatment, ClinicalImages, Sharing, Research, Marketing, Publication, Privacy,
        }, v1::Purpose::Unspecified => return invalid("purposes", Phrase("service-one-version-not-know"))))
    });
    Ok(Draft::Consent {
        id: consent_id("consent_id", &request.consent_id)?,
        patient: patient_id("patient_id", &request.patient_id)?,
        unit: unit_id("unit_id", &request.unit_id)?,
        purposes: purposes.collect::<ApiResult<_>>()?,
        valid_from: parse_start_time("valid_from_ms", request.valid_from_ms)?,
        valid_until: match request.valid_until_ms {
            0 => None,
            millis => Some(parse_time_after_1970("valid_until_ms", millis)?),
        },
        document: check_document("document", &request.document, 0, DOCUMENT_BYTES_MAX)?,
    })
}

pub(crate) fn revoke_consent_draft(request: &v1::RevokeConsentRequest) -> ApiResult<Draft> {
    Ok(Draft::RevokeConsent {
        id: consent_id("consent_id", &request.consent_id)?,
        seen_version: request.seen_version,
        reason: check_single_line_text("reason", &request.reason, 0, REASON_CHARS_MAX)?,
    })
}

pub(crate) fn consent_to_wire(requests: &Requests, id: ConsentId, row: &ConsentRow, document: Vec<u8>) -> v1::Consent {
    let purposes = row.purposes.iter().map(|purpose| {
        i32::from(map_variants!(*purpose, Purpose => v1::Purpose {
            Treatment, ClinicalImages, Sharing, Research, Marketing, Publication, Privacy,
        }))
    });
    v1::Consent {
        id: id_to_wire(id.as_bytes()),
        patient_id: id_to_wire(row.patient.as_bytes()),
        unit_id: id_to_wire(row.unit.as_bytes()),
        purposes: purposes.collect(),
        valid_from_ms: row.valid_from.millis(),
        valid_until_ms: row.valid_until.map_or(0, ClusterTime::millis),
        revoked_ms: row.revoked_at.map_or(0, ClusterTime::millis),
        revoked: row.revoked_at.is_some(),
        version: requests.version_for_client(Object::Consent(id), row.version),
        document: document.into(),
    }
}
