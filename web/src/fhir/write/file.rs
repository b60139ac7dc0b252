//! Turns a `DocumentReference` into a document, a photograph or a withdrawal. The file stays in memory until two sites have it.
//!
//! The file arrives as one JSON string, so a spool on the disk would save nothing. Each program sends one large file at a time,
//! and the web app takes two, so no program can block the uploads of the others.

use super::attachment::{decode_attachment, store, take_attachment_data};
use super::{SubmittedResource, UPDATE_REASON, WriteTarget, check_same_patient, patient_id, record, submitted};
use crate::common::time;
use crate::fhir::issue::FhirError;
use crate::fhir::program::CallingProgram;
use crate::fhir::reply::FhirReply;
use plantao_client::Id;
use plantao_client::clinical::referenced_file_id;
use plantao_fhir::served;
use plantao_fhir::served::ResourceMembers;
use plantao_fhir::validation::parse_search_date_range;
use plantao_import_read::{DOCUMENT_BYTES_MAX, Item, Record};
use plantao_proto::fhir::IDENTIFIERS_MAX;
use plantao_proto::public::v1;
use plantao_proto::public::v1::selected::Content;
use serde_json::Value;

pub(super) async fn write_document_reference(
    program: &CallingProgram,
    mut sent: SubmittedResource,
) -> Result<FhirReply, FhirError> {
    let mut content = sent.members.get("content");
    let encoded = content.pointer_mut("/0/attachment").and_then(take_attachment_data);
    sent.members.set("content", &Value::Null);
    let Item::Record(submitted) = submitted::parse_import_item(sent.members.to_json().as_bytes())? else {
        return Err(FhirError::not_found());
    };
    let patient = patient_id(&submitted.patient)?;
    let target = WriteTarget::resolve(program, &sent).await?;
    sent.check_version(target.stored_content())?;
    let is_withdrawn = submitted.is_entered_in_error || sent.members.get("docStatus") == "entered-in-error";
    if let Some(current) = target.stored_content().filter(|_| is_withdrawn) {
        sent.require_version()?;
        return withdraw_file(program, patient, current).await;
    }
    sent.members.set("content", &content);
    if let Some(current) = target.stored_content() {
        tokio::task::block_in_place(|| check_file_unchanged(program, &sent, &submitted, encoded, current))?;
        return Ok(target.reply(program, &sent, current.clone(), &[]));
    }
    if is_withdrawn || sent.members.get("status") != "current" {
        return Err(FhirError::new(
            422,
            "a new file has the status current, and its docStatus is not entered-in-error",
            "to withdraw one, update it with the status entered-in-error",
        ));
    }
    let (Some(encoded), None) = (encoded, content.get(1)) else {
        return Err(FhirError::new(
            422,
            "a DocumentReference holds exactly one file",
            "send it in content[0].attachment.data",
        ));
    };
    let attachment = &content[0]["attachment"];
    let (mut file, bytes) = tokio::task::block_in_place(|| decode_attachment(&sent.members, attachment, encoded))?;
    let creation = || parse_search_date_range(attachment["creation"].as_str()?).map(|(start, _)| start);
    let date = submitted.authored.or_else(creation);
    file.taken_ms = date.map_or_else(time::now_ms, |date| program.search_zone().to_utc_ms(date));
    (file.id, file.patient_id) = (target.id.to_wire(), patient.to_wire());
    check_replaced_reports(program, &sent.members, patient).await?;
    file.document = sent.document(target.id).into();
    if file.document.len() > DOCUMENT_BYTES_MAX {
        return Err(FhirError::new(
            413,
            "without its file, the resource is larger than 48 KiB",
            "shorten its narrative",
        ));
    }
    Box::pin(store(program, target.id, patient, &file, bytes)).await?;
    Ok(target.reply(program, &sent, Content::File(file), &[]))
}

/// Files are immutable, so an update must either repeat the create or match the response to a read.
fn check_file_unchanged(
    program: &CallingProgram,
    sent: &SubmittedResource,
    submitted: &Record,
    data: Option<String>,
    current: &Content,
) -> Result<(), FhirError> {
    let refusal = || {
        FhirError::unchangeable("a file", "create another whose relatesTo replaces it, or set it to entered-in-error")
    };
    let Content::File(stored) = current else { return Err(refusal()) };
    check_same_patient(&stored.patient_id, patient_id(&submitted.patient)?)?;
    let file = data
        .map(|data| decode_attachment(&sent.members, &sent.members.get("content")[0]["attachment"], data))
        .transpose()?;
    let resent = Content::File(v1::Image { document: sent.members.to_json().into(), ..stored.clone() });
    let [kept, wanted] = [current, &resent].map(|item| served::to_resource(sent.kind.name, item));
    let reads_so = kept.names().chain(wanted.names()).all(|name| kept.get(name) == wanted.get(name));
    let is_same = match file {
        // A file has no stored resource if it came without FHIR, or before format level 7.
        Some((file, _)) if stored.document.is_empty() => {
            (&file.sha256, &file.kind, &file.name, &file.remarks)
                == (&stored.sha256, &stored.kind, &stored.name, &stored.remarks)
                && submitted.authored.is_none_or(|date| program.search_zone().to_utc_ms(date) == stored.taken_ms)
                && sent.members.raw_json("relatesTo").is_none()
        }
        file => reads_so && file.is_none_or(|(file, _)| file.sha256 == stored.sha256),
    };
    let agrees = [kept.get("status"), "current".into()].contains(&sent.members.get("status"))
        && sent.members.get("content").get(1).is_none();
    if is_same && agrees { Ok(()) } else { Err(refusal()) }
}

/// Checks that each replaced report is a file of this chart, because staff must see it marked as replaced.
async fn check_replaced_reports(
    program: &CallingProgram,
    sent: &ResourceMembers,
    patient: Id,
) -> Result<(), FhirError> {
    let relations = sent.get("relatesTo");
    let replaced = relations.as_array().into_iter().flatten().filter(|item| item["code"] == "replaces");
    for (nth, relation) in replaced.enumerate() {
        let unknown = || {
            FhirError::new(
                422,
                "relatesTo replaces no file of this patient",
                "refer to at most 16 files as DocumentReference/ID, which a search by identifier gives",
            )
        };
        let id = referenced_file_id(&relation["target"]["reference"])
            .filter(|_| nth < IDENTIFIERS_MAX)
            .ok_or_else(unknown)?;
        let former = match program.find_object("DocumentReference", id).await {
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
pub(super) async fn is_of_patient(program: &CallingProgram, file: &v1::Image, patient: Id) -> Result<bool, FhirError> {
    let registration = program.find_object("Patient", patient).await?;
    let Some(Content::Patient(own)) = registration.map(|stored| stored.content) else { return Ok(false) };
    Ok([own.id, own.merged_into_id].iter().chain(&own.duplicate_ids).any(|id| *id == file.patient_id))
}

async fn withdraw_file(program: &CallingProgram, patient: Id, current: &Content) -> Result<FhirReply, FhirError> {
    match current {
        Content::File(file) => {
            check_same_patient(&file.patient_id, patient)?;
            let request =
                v1::WithdrawFileRequest { header: None, file_id: file.id.clone(), reason: UPDATE_REASON.into() };
            program.client.withdraw_file(request).await?;
        }
        Content::Record(v1::ChartRecord { head: Some(head), .. }) => {
            check_same_patient(&head.patient_id, patient)?;
            program.client.write_unbatched(record::withdrawal_write(head)).await?;
        }
        _ => return Err(FhirError::not_found()),
    }
    let mut withdrawn = served::to_resource("DocumentReference", current);
    withdrawn.set("status", &"entered-in-error".into());
    Ok(FhirReply::from_json(withdrawn.to_json()))
}
