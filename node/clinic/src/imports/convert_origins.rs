//! Converts the messages that record the origin of imported items.

use super::{ForeignErasures, ImportOriginDraft};
use crate::grpc::convert::{ApiResult, invalid};
use bytes::Bytes;
use plantao_node_rules::clinic::imports::ImportSubject;
use plantao_node_rules::command::Tag;
use plantao_node_rules::{AppointmentId, ConsentId, ImageId, PatientId, RecordId};
use plantao_proto::imports::COMPARED_MAX;
use plantao_proto::public::v1::{self, ItemKind};
use plantao_text::Phrase;

/// A label must fit a source's name, a colon and an id of 64 bytes.
const LABEL_BYTES_MAX: usize = 256;

pub(super) fn parse_foreign_erasures(request: &v1::NoteOriginsRequest) -> ApiResult<ForeignErasures<'_>> {
    let tag = |bytes: &Bytes| {
        bytes[..].try_into().map(Tag).or_else(|_| invalid("erasure_tokens", Phrase("service-must-32-bytes")))
    };
    Ok(ForeignErasures {
        labels: &request.erased_labels,
        keys: request.erasure_keys.iter().map(tag).collect::<ApiResult<_>>()?,
        tokens: request.erasure_tokens.iter().map(tag).collect::<ApiResult<_>>()?,
    })
}

pub(super) fn parse_import_origins(request: &v1::NoteOriginsRequest) -> ApiResult<Vec<ImportOriginDraft>> {
    if request.origins.len() + request.erased_labels.len() > COMPARED_MAX {
        return invalid("origins", Phrase("service-must-at-most-500"));
    }
    let mut labels = request.origins.iter().map(|one| &one.label).chain(&request.erased_labels);
    if labels.any(|label| label.len() > LABEL_BYTES_MAX) {
        return invalid("origins.label", Phrase("service-too-long"));
    }
    request.origins.iter().map(parse_origin).collect()
}

fn parse_origin(origin: &v1::ItemOrigin) -> ApiResult<ImportOriginDraft> {
    let id = (*origin.id).try_into().or_else(|_| invalid("origins.id", Phrase("service-must-16-bytes")))?;
    let subject = match origin.kind() {
        ItemKind::Patient => ImportSubject::Patient(PatientId::from_bytes(id)),
        ItemKind::Record => ImportSubject::Record(RecordId::from_bytes(id)),
        ItemKind::Consent => ImportSubject::Consent(ConsentId::from_bytes(id)),
        ItemKind::Appointment => ImportSubject::Booking(AppointmentId::from_bytes(id)),
        ItemKind::Image | ItemKind::Document => ImportSubject::File(ImageId::from_bytes(id)),
        ItemKind::Block => ImportSubject::Block(AppointmentId::from_bytes(id)),
        ItemKind::Objection | ItemKind::Unspecified => return invalid("origins.kind", Phrase("request-missing")),
    };
    let digest =
        |bytes: &Bytes| bytes[..].try_into().or_else(|_| invalid("origins.brought", Phrase("service-must-32-bytes")));
    Ok(ImportOriginDraft {
        subject,
        source: origin.source.clone(),
        label: Some(origin.label.clone()).filter(|label| !label.is_empty()),
        brought: origin.brought.iter().map(digest).collect::<ApiResult<_>>()?,
        is_changed_by_staff: origin.is_changed_by_staff,
        is_withdrawn: origin.is_withdrawn,
        is_superseded: origin.is_superseded,
    })
}
