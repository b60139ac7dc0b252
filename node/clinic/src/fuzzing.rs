//! Entry points through which `plantao_node::fuzzing` reaches the request parsers.

use crate::agenda::convert::{book_draft, move_draft, state_change_draft};
use crate::directory::convert::{practitioner_draft, room_draft, unit_draft};
use crate::grpc::convert::{encode_page_token, parse_page_token};
use crate::grpc::validate::parse_cpf;
use crate::grpc::validate::parse_date;
use crate::grpc::validate::parse_phone;
use crate::patients::consents::convert::{consent_draft, revoke_consent_draft};
use crate::patients::convert::{amend_patient_draft, patient_draft};
use crate::pipeline::Draft;
use crate::records::convert::{amend_record_draft, record_draft};
use bytes::Bytes;
use plantao_proto::public::v1;

/// Parses a request for `plantao_node::fuzzing`. If it is valid, returns the lines that a person typed and the attached
/// documents.
pub fn parse_request_texts(kind: u8, bytes: &[u8]) -> Option<(Vec<String>, Vec<Vec<u8>>)> {
    use prost::Message;
    let draft = match kind {
        0 => unit_draft(&v1::RegisterUnitRequest::decode(bytes).ok()?),
        1 => practitioner_draft(&v1::RegisterPractitionerRequest::decode(bytes).ok()?),
        2 => room_draft(&v1::RegisterRoomRequest::decode(bytes).ok()?),
        3 => patient_draft(&v1::RegisterPatientRequest::decode(bytes).ok()?),
        4 => amend_patient_draft(&v1::AmendPatientRequest::decode(bytes).ok()?),
        5 => book_draft(&v1::BookRequest::decode(bytes).ok()?),
        6 => move_draft(&v1::MoveAppointmentRequest::decode(bytes).ok()?),
        7 => state_change_draft(&v1::ChangeAppointmentStateRequest::decode(bytes).ok()?),
        8 => record_draft(&v1::AddRecordRequest::decode(bytes).ok()?),
        9 => amend_record_draft(&v1::AmendRecordRequest::decode(bytes).ok()?),
        10 => consent_draft(&v1::GrantConsentRequest::decode(bytes).ok()?),
        _ => revoke_consent_draft(&v1::RevokeConsentRequest::decode(bytes).ok()?),
    };
    Some(match draft.ok()? {
        Draft::Plain(_)
        | Draft::Invite(..)
        | Draft::BreakGlass(..)
        | Draft::BookingDocument { .. }
        | Draft::Hold(..)
        | Draft::Block(..) => {
            return None;
        }
        Draft::AmendPerson(_, name) => (Vec::from_iter(name), Vec::new()),
        Draft::Rename(_, name) => (vec![name], Vec::new()),
        Draft::Unit { slug, content, .. } => (vec![slug, content.name, content.label], vec![content.document]),
        Draft::Practitioner { content, .. } | Draft::Room { content, .. } => {
            (vec![content.name, content.label], vec![content.document])
        }
        Draft::Patient { content, .. } | Draft::AmendPatient { content, .. } => {
            let mut texts = vec![content.name, content.cpf, content.email, content.birth_date];
            texts.extend(content.phones);
            texts.extend(content.social_name);
            (texts, vec![content.document])
        }
        Draft::Book { encaixe_reason, document, .. } => (encaixe_reason.into_iter().collect(), vec![document]),
        Draft::Move { encaixe_reason, .. } => (encaixe_reason.into_iter().collect(), Vec::new()),
        Draft::ChangeState { reason, .. } | Draft::RevokeConsent { reason, .. } => (vec![reason], Vec::new()),
        Draft::WithdrawFile(_, reason) => (vec![reason], Vec::new()),
        Draft::BookingText { text, .. } => (vec![text], Vec::new()),
        Draft::Record { kind, document, .. } => (vec![kind], vec![document]),
        Draft::AmendRecord { reason, document, .. } => (vec![reason], vec![document]),
        Draft::WithdrawRecord { reason, .. } => (vec![reason], Vec::new()),
        Draft::Consent { document, .. } => (Vec::new(), vec![document]),
    })
}

/// For `plantao_node::fuzzing`: normalizes `text` as a CPF, as a telephone number and as a date.
pub fn parse_cpf_phone_and_date(text: &str) -> [Option<String>; 3] {
    [parse_cpf("cpf", text).ok(), parse_phone("phone", text).ok(), parse_date("day", text).ok()]
}

/// For `plantao_node::fuzzing`: parses a page token and encodes it again.
pub fn round_trip_page_token(bytes: &[u8]) -> Option<Option<Bytes>> {
    Some(parse_page_token(bytes).ok()?.map(|(time, id)| encode_page_token(time, &id)))
}
