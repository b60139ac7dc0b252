//! A `DocumentReference` as a document or a photograph, or as the withdrawal of one. Its bytes stay in memory until two sites
//! have them.

use super::condition::Label;
use super::{REASON, Sent, Target, check_same_patient, patient_id, record, sent};
use crate::fhir::issue::Issue;
use crate::fhir::program::Program;
use crate::fhir::reply::Reply;
use crate::{upload, when};
use axum::body::Bytes;
use data_encoding::BASE64;
use plantao_client::Id;
use plantao_client::fhir::served::{self, DOCUMENT_TYPES};
use plantao_client::images::{self, NewDocument, NewImage};
use plantao_client::import::Zone;
use plantao_client::import::intake::Item;
use plantao_proto::public::v1;
use plantao_proto::public::v1::select_request::Selection;
use plantao_proto::public::v1::selected::Content;
use serde_json::Value;
use std::sync::Arc;

const FILE_BYTES_MAX: usize = 16 << 20;
/// The kinds that the page knows. The first is for a file that names none of them.
const DOCUMENT_KINDS: [&str; 4] = ["other", "report", "term", "contract"];
const PHOTO_KINDS: [&str; 3] = ["exam", "before", "after"];
const NO_CONSENT: u32 = 1302;

pub(super) async fn write(program: &Program, mut sent: Sent) -> Result<Reply, Issue> {
    let content = sent.members.get("content");
    sent.members.set("content", &Value::Null);
    let Item::Record(said) = sent::item(sent.members.json().as_bytes())? else { return Err(Issue::not_found()) };
    let (patient, target) = (patient_id(&said.patient)?, Target::of(program, &sent, Label::Identifier).await?);
    sent.check_version(target.current())?;
    let is_withdrawn = said.is_entered_in_error || sent.members.get("docStatus") == "entered-in-error";
    if let Some(current) = target.current().filter(|_| is_withdrawn) {
        sent.require_version()?;
        return withdraw(program, patient, current).await;
    }
    if is_withdrawn || sent.members.get("status") != "current" {
        return Err(Issue::new(
            422,
            "a file has the status current",
            "to withdraw one, update it with the status entered-in-error",
        ));
    }
    let taken_ms = said.authored.map(|date| Zone::default().instant(date));
    let file = tokio::task::block_in_place(|| describe(&sent, content, target.id, patient));
    let after = match (target.current(), file) {
        (None, file) => {
            let (file, bytes) = file?;
            let file = v1::Image { taken_ms: taken_ms.unwrap_or_else(when::now_ms), ..file };
            Box::pin(store(program, target.id, patient, &file, bytes)).await?;
            file
        }
        (Some(Content::File(stored)), Ok((file, _)))
            if is_same(stored, &file) && taken_ms.is_none_or(|ms| ms == stored.taken_ms) =>
        {
            stored.clone()
        }
        _ => return Err(Issue::unchangeable("a file", "set it to entered-in-error, and create another")),
    };
    Ok(target.reply(program, &sent, Content::File(after), &[]))
}

fn is_same(one: &v1::Image, other: &v1::Image) -> bool {
    [&one.patient_id, &one.sha256] == [&other.patient_id, &other.sha256]
        && [&one.kind, &one.name, &one.remarks] == [&other.kind, &other.name, &other.remarks]
}

fn describe(sent: &Sent, mut content: Value, id: Id, patient: Id) -> Result<(v1::Image, Bytes), Issue> {
    let mut attachment = content[0]["attachment"].take();
    let (Value::String(data), None) = (attachment["data"].take(), content.get(1)) else {
        return Err(Issue::new(
            422,
            "a DocumentReference holds exactly one file",
            "send it in content[0].attachment.data",
        ));
    };
    let mut data = data.into_bytes();
    data.retain(|byte| !byte.is_ascii_whitespace());
    let bytes =
        BASE64.decode(&data).map_err(|_| Issue::new(400, "attachment.data is not Base64", "encode it with padding"))?;
    if bytes.len() > FILE_BYTES_MAX {
        return Err(Issue::new(413, "the file is larger than 16 MiB", "send it through the page or over gRPC"));
    }
    if attachment["size"].as_u64().is_some_and(|size| size != bytes.len() as u64) {
        return Err(Issue::new(422, "attachment.size is not the size of the data", "send the whole file"));
    }
    let (named, description) = (sent.members.get("type"), sent.members.get("description"));
    let named = named["text"].as_str().or(named["coding"][0]["display"].as_str()).unwrap_or_default();
    // The picture of a paper is a document, and needs no consent.
    let picture = images::guess(&bytes).filter(|_| !DOCUMENT_KINDS[1..].contains(&named));
    let kinds: &[_] = if picture.is_some() { &PHOTO_KINDS } else { &DOCUMENT_KINDS };
    let (kind, own_kind) = if kinds.contains(&named) { (named, "") } else { (kinds[0], named) };
    let mut file = v1::Image {
        id: id.to_wire(),
        patient_id: patient.to_wire(),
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
    let unit_id = Id::from_wire(&program.unit_of_chart(patient).await?).map_err(|_| Issue::unavailable())?;
    let v1::Image { kind, name, remarks, taken_ms, .. } = file.clone();
    let (media_type, source, options) = (file.media_type(), Arc::new(bytes), upload::options());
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
        program.cluster.put_document(&document, source, &options, |_| {}).await?;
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
        program.cluster.put_image_with(&image, source, &options, |_| {}).await?;
    }
    Ok(())
}

/// The newest one that is valid. The node checks it again.
async fn consent_for_images(program: &Program, patient: Id) -> Result<Id, Issue> {
    let consents = v1::ChartSelection { patient_id: patient.to_wire(), r#type: "Consent".into(), ..Default::default() };
    let (consents, now) =
        (program.select(Selection::Chart(consents)).await.map_err(Issue::of_reference)?, when::now_ms());
    let valid = consents.into_iter().rev().find_map(|found| {
        let Some(Content::Consent(one)) = found.content else { return None };
        let is_valid =
            !one.revoked && one.valid_from_ms <= now && (one.valid_until_ms == 0 || now < one.valid_until_ms);
        Id::from_wire(&one.id)
            .ok()
            .filter(|_| is_valid && one.purposes().any(|purpose| purpose == v1::Purpose::ClinicalImages))
    });
    let fix =
        "create a Consent for clinical-images; for the picture of a paper, set type.text to report, term or contract";
    valid.ok_or_else(|| Issue::new(422, "the patient has no valid consent for photographs", fix).coded(NO_CONSENT))
}

async fn withdraw(program: &Program, patient: Id, current: &Content) -> Result<Reply, Issue> {
    match current {
        Content::File(file) => {
            check_same_patient(&file.patient_id, patient)?;
            let request = v1::WithdrawFileRequest { header: None, file_id: file.id.clone(), reason: REASON.into() };
            program.cluster.withdraw_file(request).await?;
        }
        Content::Record(v1::ChartRecord { head: Some(head), .. }) => {
            check_same_patient(&head.patient_id, patient)?;
            program.cluster.write_alone(record::withdrawal(head)).await?;
        }
        _ => return Err(Issue::not_found()),
    }
    let mut withdrawn = served::members("DocumentReference", current);
    withdrawn.set("status", &"entered-in-error".into());
    Ok(Reply::of(withdrawn.json()))
}
