//! Oversized resources lose no data: their embedded files, or else the whole resources, become attachments.

use super::json::{Json, Object, write_object};
use super::resource::Resource;
use super::split::compact_json;
use bytes::Bytes;
use plantao_import_items::item::{
    Attachment, AttachmentLocation, AttachmentOwner, ConsentAnswer, Item, Patient, PatientRef,
};
use plantao_import_items::values::{self, NAME_CHARS_MAX};
use std::borrow::Cow;

/// FHIR has attachments at most this deep in a resource.
const DEPTH_MAX: usize = 8;
/// A resource with more embedded files than this stays whole.
const FILES_MAX: usize = 64;

/// A resource's document, cut to the size limit, and the files that were taken out of it.
pub(super) struct FittedDocument {
    pub(super) document: Bytes,
    pub(super) files: Vec<EmbeddedFile>,
    /// The document lacks its largest members, and the only file is the whole resource.
    pub(super) is_abridged: bool,
}

pub(super) struct EmbeddedFile {
    name: String,
    bytes: Bytes,
}

pub(super) fn fit_to_limit(resource: &Resource<'_>, bytes_max: usize) -> FittedDocument {
    let whole = resource.document();
    if whole.len() <= bytes_max {
        return FittedDocument { document: whole, files: Vec::new(), is_abridged: false };
    }
    let mut files = Vec::new();
    let document = compact_json(object_without_files(&resource.fields, 0, &mut files).as_bytes());
    if document.len() <= bytes_max {
        return FittedDocument { document: document.into(), files, is_abridged: false };
    }
    let files = vec![EmbeddedFile { name: format!("{}.json", resource.kind), bytes: whole }];
    FittedDocument { document: abridge_document(&resource.fields, bytes_max), files, is_abridged: true }
}

fn object_without_files(fields: &Object<'_>, depth: usize, files: &mut Vec<EmbeddedFile>) -> String {
    let file = embedded_file(fields).filter(|_| files.len() < FILES_MAX);
    let has_file = file.is_some();
    files.extend(file);
    let members = fields.members().filter(|(name, _)| !(has_file && *name == "data"));
    write_object(members.map(|(name, value)| (name, without_files(value, depth + 1, files))))
}

fn without_files<'a>(value: Json<'a>, depth: usize, files: &mut Vec<EmbeddedFile>) -> Cow<'a, str> {
    let raw = value.raw();
    if depth > DEPTH_MAX || value.is_string() || !raw.contains("\"data\"") {
        return raw.into();
    }
    if raw.starts_with('[') {
        let items: Vec<_> = value.array_items().into_iter().map(|item| without_files(item, depth + 1, files)).collect();
        return format!("[{}]", items.join(",")).into();
    }
    Object::parse(raw).map_or(raw.into(), |fields| object_without_files(&fields, depth, files).into())
}

/// Returns the bytes of an `Attachment`. `SampledData` also has a `data` member, but that holds numbers.
fn embedded_file(fields: &Object<'_>) -> Option<EmbeddedFile> {
    if !fields.get("data").is_string() || fields.get("origin").is_present() {
        return None;
    }
    let mut base64 = fields.text("data").into_owned().into_bytes();
    base64.retain(|byte| !byte.is_ascii_whitespace() && *byte != b'=');
    let bytes = data_encoding::BASE64_NOPAD.decode(&base64).ok().filter(|bytes| !bytes.is_empty())?;
    Some(EmbeddedFile { name: values::single_line(&fields.text("title"), NAME_CHARS_MAX), bytes: bytes.into() })
}

/// Keeps as many members as fit, preferring the smallest, in their original order.
fn abridge_document(fields: &Object<'_>, bytes_max: usize) -> Bytes {
    let mut members: Vec<(usize, &str, &str)> =
        fields.members().enumerate().map(|(at, (name, value))| (at, name, value.raw())).collect();
    members.sort_by_key(|(_, name, value)| (*name != "resourceType", value.len()));
    // Quotes, colon and comma take four bytes, and an escape at most six for each byte of a name.
    let mut bytes = 1;
    members.retain(|(_, name, value)| {
        bytes += 6 * name.len() + value.len() + 4;
        bytes <= bytes_max
    });
    members.sort_unstable();
    compact_json(write_object(members.into_iter().map(|(_, name, value)| (name, value.into()))).as_bytes()).into()
}

/// Turns the files of `item`'s resource into attachments in the patient's chart.
pub(super) fn files_to_attachments(resource: &Resource<'_>, item: &Item, files: Vec<EmbeddedFile>) -> Vec<Attachment> {
    let (id, patient, date) = match item {
        Item::Record(record) if !record.is_entered_in_error => (&record.id, record.patient.clone(), record.authored),
        Item::Consent(consent) => (&consent.id, consent.patient.clone(), consent.valid_from),
        Item::Booking(booking) if let Some(patient) = &booking.patient => {
            (&booking.id, patient.clone(), Some(booking.start))
        }
        Item::Patient(patient) => (&patient.id, patient_ref(patient), None),
        _ => return Vec::new(),
    };
    let is_term = matches!(item, Item::Consent(_));
    let is_given = matches!(item, Item::Consent(consent) if consent.answer == ConsentAnswer::Given);
    let attachment = |(nth, file): (usize, EmbeddedFile)| Attachment {
        id: if id.is_empty() { String::new() } else { values::id_or_hash(&format!("{}-{id}-{nth}", resource.kind)) },
        owner: AttachmentOwner::Patient(patient.clone()),
        location: AttachmentLocation::Inline(file.bytes),
        kind: String::from(if is_term { "term" } else { "" }),
        date,
        bytes: None,
        sha256: None,
        // A photograph needs the patient's consent, which a document does not.
        is_document: !matches!(resource.kind.as_ref(), "Media" | "Patient" | "Observation"),
        visit: String::new(),
        consent: if is_given { id.clone() } else { String::new() },
        name: file.name,
        remarks: String::new(),
    };
    (1..).zip(files).map(attachment).collect()
}

fn patient_ref(patient: &Patient) -> PatientRef {
    let Patient { id, cpf, name, birth_date, .. } = patient.clone();
    PatientRef { id, cpf, name, birth_date, ..PatientRef::default() }
}
