//! Turns a `DocumentReference` into a document, a photograph or a withdrawal. The file stays in memory until two sites have it.
//!
//! The file arrives as one JSON string, so a spool on the disk would save nothing. Each program sends one large file at a time,
//! and the web app takes two, so no program can block the uploads of the others.

use super::{REASON, SubmittedResource, WriteTarget, check_same_patient, patient_id, record, submitted};
use crate::common::time;
use crate::fhir::issue::Issue;
use crate::fhir::program::Program;
use crate::fhir::reply::Reply;
use crate::upload;
use axum::body::Bytes;
use data_encoding::BASE64;
use plantao_client::Id;
use plantao_client::clinical::referenced_file_id;
use plantao_client::images::{self, KIND_CONSENT_FORM, NewDocument, NewImage, PutOptions};
use plantao_fhir::served;
use plantao_fhir::served::{DOCUMENT_TYPES, Members};
use plantao_fhir::validation::search_interval;
use plantao_import::matching::dicom_header;
use plantao_import::matching::dicom_header::HeaderMatch;
use plantao_import_read::{DOCUMENT_BYTES_MAX, Item, Record};
use plantao_net::id::{LabelKind, id_for_label};
use plantao_proto::fhir::IDENTIFIERS_MAX;
use plantao_proto::public::v1;
use plantao_proto::public::v1::select_request::Selection;
use plantao_proto::public::v1::selected::Content;
use plantao_text::code;
use serde_json::{Value, json};
use std::sync::Arc;

const FILE_BYTES_MAX: usize = 16 << 20;
/// The document kinds that the web app knows. The first is the default.
const DOCUMENT_KINDS: [&str; 4] = ["other", "report", "term", "contract"];
const PHOTO_KINDS: [&str; 3] = ["exam", "before", "after"];

pub(super) async fn write(program: &Program, mut sent: SubmittedResource) -> Result<Reply, Issue> {
    let mut content = sent.members.get("content");
    let data = content.pointer_mut("/0/attachment").and_then(take_data);
    sent.members.set("content", &Value::Null);
    let Item::Record(submitted) = submitted::item(sent.members.json().as_bytes())? else {
        return Err(Issue::not_found());
    };
    let (patient, target) = (patient_id(&submitted.patient)?, WriteTarget::of(program, &sent).await?);
    sent.check_version(target.current())?;
    let is_withdrawn = submitted.is_entered_in_error || sent.members.get("docStatus") == "entered-in-error";
    if let Some(current) = target.current().filter(|_| is_withdrawn) {
        sent.require_version()?;
        return withdraw(program, patient, current).await;
    }
    sent.members.set("content", &content);
    if let Some(current) = target.current() {
        tokio::task::block_in_place(|| check_repetition(program, &sent, (&submitted, data), current))?;
        return Ok(target.reply(program, &sent, current.clone(), &[]));
    }
    if is_withdrawn || sent.members.get("status") != "current" {
        return Err(Issue::new(
            422,
            "a new file has the status current, and its docStatus is not entered-in-error",
            "to withdraw one, update it with the status entered-in-error",
        ));
    }
    let (Some(data), None) = (data, content.get(1)) else {
        return Err(Issue::new(
            422,
            "a DocumentReference holds exactly one file",
            "send it in content[0].attachment.data",
        ));
    };
    let attachment = &content[0]["attachment"];
    let (mut file, bytes) = tokio::task::block_in_place(|| describe(&sent.members, attachment, data))?;
    let date = submitted.authored.or_else(|| Some(search_interval(attachment["creation"].as_str()?)?.0));
    file.taken_ms = date.map_or_else(time::now_ms, |date| program.own_zone().to_utc_ms(date));
    (file.id, file.patient_id) = (target.id.to_wire(), patient.to_wire());
    check_replaced(program, &sent.members, patient).await?;
    file.document = sent.document(target.id).into();
    if file.document.len() > DOCUMENT_BYTES_MAX {
        return Err(Issue::new(413, "without its file, the resource is larger than 48 KiB", "shorten its narrative"));
    }
    Box::pin(store(program, target.id, patient, &file, bytes)).await?;
    Ok(target.reply(program, &sent, Content::File(file), &[]))
}

fn take_data(attachment: &mut Value) -> Option<String> {
    if let Value::String(data) = attachment.as_object_mut()?.remove("data")? { Some(data) } else { None }
}

/// Files are immutable, so an update must either repeat the create or match the response to a read.
fn check_repetition(
    program: &Program,
    sent: &SubmittedResource,
    (submitted, data): (&Record, Option<String>),
    current: &Content,
) -> Result<(), Issue> {
    let refusal =
        || Issue::unchangeable("a file", "create another whose relatesTo replaces it, or set it to entered-in-error");
    let Content::File(stored) = current else { return Err(refusal()) };
    check_same_patient(&stored.patient_id, patient_id(&submitted.patient)?)?;
    let file =
        data.map(|data| describe(&sent.members, &sent.members.get("content")[0]["attachment"], data)).transpose()?;
    let resent = Content::File(v1::Image { document: sent.members.json().into(), ..stored.clone() });
    let [kept, wanted] = [current, &resent].map(|write_one| served::members(sent.kind.name, write_one));
    let reads_so = kept.names().chain(wanted.names()).all(|name| kept.get(name) == wanted.get(name));
    let is_same = match file {
        // A file has no stored resource if it came without FHIR, or before format level 7.
        Some((file, _)) if stored.document.is_empty() => {
            (&file.sha256, &file.kind, &file.name, &file.remarks)
                == (&stored.sha256, &stored.kind, &stored.name, &stored.remarks)
                && submitted.authored.is_none_or(|date| program.own_zone().to_utc_ms(date) == stored.taken_ms)
                && sent.members.raw("relatesTo").is_none()
        }
        file => reads_so && file.is_none_or(|(file, _)| file.sha256 == stored.sha256),
    };
    let agrees = [kept.get("status"), "current".into()].contains(&sent.members.get("status"))
        && sent.members.get("content").get(1).is_none();
    if is_same && agrees { Ok(()) } else { Err(refusal()) }
}

/// Checks that each replaced report is a file of this chart, because staff must see it marked as replaced.
async fn check_replaced(program: &Program, sent: &Members, patient: Id) -> Result<(), Issue> {
    let relations = sent.get("relatesTo");
    let replaced = relations.as_array().into_iter().flatten().filter(|write_one| write_one["code"] == "replaces");
    for (nth, relation) in replaced.enumerate() {
        let unknown = || {
            Issue::new(
                422,
                "relatesTo replaces no file of this patient",
                "refer to at most 16 files as DocumentReference/ID, which a search by identifier gives",
            )
        };
        let id = referenced_file_id(&relation["target"]["reference"])
            .filter(|_| nth < IDENTIFIERS_MAX)
            .ok_or_else(unknown)?;
        let former = match program.find("DocumentReference", id).await {
            // A withdrawn file needs no mark, because no list shows it.
            Err(issue) if issue.status == 410 => continue,
            found => found?.map(|stored| stored.content),
        };
        let Some(Content::File(former)) = former else { return Err(unknown()) };
        if !is_of_patient(program, &former, patient).await? {
            return Err(unknown());
        }
    }
    Ok(())
}

/// Merged registrations count as one patient.
pub(super) async fn is_of_patient(program: &Program, file: &v1::Image, patient: Id) -> Result<bool, Issue> {
    let found = program.find("Patient", patient).await?;
    let Some(Content::Patient(own)) = found.map(|stored| stored.content) else { return Ok(false) };
    Ok([own.id, own.merged_into_id].iter().chain(&own.duplicate_ids).any(|id| *id == file.patient_id))
}

/// A consent's `sourceAttachment` that becomes a file of its own.
pub(super) struct ConsentForm {
    id: Id,
    file: v1::Image,
    bytes: Bytes,
}

impl ConsentForm {
    /// Replaces the attachment's data with the URL of a new file. A retried PUT of `consent` gets the same URL.
    pub(super) fn take(members: &mut Members, consent: Option<Id>) -> Result<Option<Self>, Issue> {
        let (mut attachment, mut about) = (members.get("sourceAttachment"), Members::default());
        let Some(data) = take_data(&mut attachment) else { return Ok(None) };
        about.set("type", &json!({ "text": KIND_CONSENT_FORM }));
        let (file, bytes) = tokio::task::block_in_place(|| describe(&about, &attachment, data))?;
        let consent =
            consent.map_or_else(|| Id::in_order(time::now()), Ok).map_err(plantao_client::Error::Randomness)?;
        let id = id_for_label(LabelKind::Consent, &format!("{KIND_CONSENT_FORM} {consent} {}", bytes.len()));
        attachment["url"] = format!("Binary/{id}").into();
        members.set("sourceAttachment", &attachment);
        Ok(Some(Self { id, file, bytes }))
    }

    /// Stores the consent form. Call this before writing the consent, so that no consent refers to a missing form.
    pub(super) async fn store(&self, program: &Program, consent: &v1::Consent) -> Result<(), Issue> {
        let patient = Id::from_wire(&consent.patient_id).map_err(|_| Issue::unavailable())?;
        let file = v1::Image { taken_ms: consent.valid_from_ms, ..self.file.clone() };
        store(program, self.id, patient, &file, self.bytes.clone()).await
    }
}

fn describe(sent: &Members, attachment: &Value, data: String) -> Result<(v1::Image, Bytes), Issue> {
    let mut data = data.into_bytes();
    data.retain(|byte| !byte.is_ascii_whitespace());
    let bytes =
        BASE64.decode(&data).map_err(|_| Issue::new(400, "attachment.data is not Base64", "encode it with padding"))?;
    if bytes.len() > FILE_BYTES_MAX {
        return Err(Issue::new(413, "the file is larger than 16 MiB", "send it through the web app or over gRPC"));
    }
    if attachment["size"].as_u64().is_some_and(|size| size != bytes.len() as u64) {
        return Err(Issue::new(422, "attachment.size is not the size of the data", "send the whole file"));
    }
    let (named, description) = (sent.get("type"), sent.get("description"));
    let named = named["text"].as_str().or(named["coding"][0]["display"].as_str()).unwrap_or_default();
    // A scan of paperwork is a document, and needs no consent for images.
    let picture = images::detect(&bytes).filter(|_| !DOCUMENT_KINDS[1..].contains(&named));
    let kinds: &[_] = if picture.is_some() { &PHOTO_KINDS } else { &DOCUMENT_KINDS };
    let (kind, own_kind) = if kinds.contains(&named) { (named, "") } else { (kinds[0], named) };
    let mut file = v1::Image {
        kind: kind.to_owned(),
        media_type: picture.unwrap_or(v1::MediaType::Document).into(),
        bytes: bytes.len() as u64,
        sha256: images::sha256_of(&bytes).to_vec().into(),
        name: attachment["title"].as_str().unwrap_or("documento").trim().to_owned(),
        remarks: description.as_str().unwrap_or(own_kind).trim().to_owned(),
        ..Default::default()
    };
    let claimed = attachment["contentType"].as_str().unwrap_or_default();
    if let Some((ending, media_type)) = DOCUMENT_TYPES.iter().find(|(_, known)| claimed.starts_with(known))
        && picture.is_none()
        && served::content_type(&file) != *media_type
    {
        file.name = format!("{}.{ending}", file.name);
    }
    Ok((file, bytes.into()))
}

async fn store(program: &Program, id: Id, patient: Id, file: &v1::Image, bytes: Bytes) -> Result<(), Issue> {
    if let Some(header) = dicom_header::read_header_patient(&bytes) {
        let request = v1::GetPatientRequest { patient_id: patient.to_wire(), ..Default::default() };
        let found = program.client.get_patient(request).await.map_err(|error| Issue::from(error).of_reference())?;
        let found = found.patient.unwrap_or_default();
        if HeaderMatch::compare(&header, &found.combined.or(found.demographics).unwrap_or_default())
            == HeaderMatch::Other
        {
            return Err(Issue::new(
                422,
                "the DICOM header names another person",
                "check the subject, or correct the header",
            ));
        }
    }
    let unit_id = Id::from_wire(&program.unit_of_chart(patient).await?).map_err(|_| Issue::unavailable())?;
    let v1::Image { kind, name, remarks, taken_ms, .. } = file.clone();
    let (media_type, source, options) =
        (file.media_type(), Arc::new(bytes), PutOptions { document: file.document.clone(), ..upload::options() });
    if media_type == v1::MediaType::Document {
        let document = NewDocument {
            id,
            patient_id: Some(patient),
            unit_id,
            consent_id: None,
            kind,
            date_ms: taken_ms,
            name,
            remarks,
        };
        program.client.put_document(&document, source, &options, |_| {}).await?;
    } else {
        let (upload_id, consent_id) = (images::upload_id(id), consent_for_images(program, patient).await?);
        let (image_id, patient_id, visit_id) = (id, patient, None);
        let image = NewImage {
            upload_id,
            image_id,
            patient_id,
            unit_id,
            visit_id,
            consent_id,
            kind,
            media_type,
            taken_ms,
            name,
            remarks,
        };
        program.client.put_image_with(&image, source, &options, |_| {}).await?;
    }
    Ok(())
}

/// Returns the patient's newest valid consent for images. The node checks the consent again.
async fn consent_for_images(program: &Program, patient: Id) -> Result<Id, Issue> {
    let consents = v1::ChartSelection { patient_id: patient.to_wire(), r#type: "Consent".into(), ..Default::default() };
    let (consents, now) =
        (program.select(Selection::Chart(consents)).await.map_err(Issue::of_reference)?, time::now_ms());
    let valid = consents.into_iter().rev().find_map(|found| {
        let Some(Content::Consent(write_one)) = found.content else { return None };
        let is_valid = !write_one.revoked
            && write_one.valid_from_ms <= now
            && (write_one.valid_until_ms == 0 || now < write_one.valid_until_ms);
        Id::from_wire(&write_one.id)
            .ok()
            .filter(|_| is_valid && write_one.purposes().any(|purpose| purpose == v1::Purpose::ClinicalImages))
    });
    let fix =
        "create a Consent for clinical-images; for the picture of a paper, set type.text to report, term or contract";
    valid.ok_or_else(|| {
        Issue::new(422, "the patient has no valid consent for photographs", fix).with_code(code::NO_IMAGE_CONSENT)
    })
}

async fn withdraw(program: &Program, patient: Id, current: &Content) -> Result<Reply, Issue> {
    match current {
        Content::File(file) => {
            check_same_patient(&file.patient_id, patient)?;
            let request = v1::WithdrawFileRequest { header: None, file_id: file.id.clone(), reason: REASON.into() };
            program.client.withdraw_file(request).await?;
        }
        Content::Record(v1::ChartRecord { head: Some(head), .. }) => {
            check_same_patient(&head.patient_id, patient)?;
            program.client.write_alone(record::withdrawal(head)).await?;
        }
        _ => return Err(Issue::not_found()),
    }
    let mut withdrawn = served::members("DocumentReference", current);
    withdrawn.set("status", &"entered-in-error".into());
    Ok(Reply::of(withdrawn.json()))
}
