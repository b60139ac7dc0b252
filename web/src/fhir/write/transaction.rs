//! Several resources as one all-or-nothing batch of writes.

use super::{ALREADY_EXISTS_CODES, SubmittedResource, WritePlan, WriteTarget, commit_writes};
use crate::fhir::issue::FhirError;
use crate::fhir::metadata::ResourceFamily;
use crate::fhir::program::CallingProgram;
use crate::fhir::reply::FhirReply;
use plantao_proto::public::v1::KeptContent;
use plantao_proto::public::v1::selected::Content;
use plantao_text::code;
use serde_json::json;

/// The `fullUrl` by which other entries refer to a resource, and the resource.
type TransactionEntry = (Option<String>, SubmittedResource);

pub(in crate::fhir) async fn write_transaction(
    program: &CallingProgram,
    entries: &[TransactionEntry],
) -> Result<Vec<FhirReply>, FhirError> {
    match try_transaction(program, entries).await {
        Err(issue) if ALREADY_EXISTS_CODES.contains(&issue.code) || issue.code == code::BATCH_BROKEN => {
            try_transaction(program, entries).await
        }
        done => done,
    }
}

async fn try_transaction(program: &CallingProgram, entries: &[TransactionEntry]) -> Result<Vec<FhirReply>, FhirError> {
    let targets = resolve_targets(program, entries).await?;
    let changes = plan_entries(program, entries, &targets).await?;
    let (mut owners, mut writes) = (Vec::new(), Vec::new());
    for (index, change) in &changes {
        writes.extend_from_slice(&change.writes);
        owners.resize(writes.len(), *index);
    }
    let mut written = commit_writes(program, writes).await.map_err(|(place, issue)| match place {
        Some(place) => issue.in_bundle_entry(owners[place]),
        None => issue,
    })?;
    let mut replies = Vec::new();
    for (index, WritePlan { writes, after }) in changes {
        let (_, sent) = &entries[index];
        let target = &targets[index];
        let own = Vec::from_iter(written.drain(..writes.len()));
        let mut reply = target.reply(program, sent, after, &own);
        if target.has_lost_race(&own) {
            if own[0].kept_content == KeptContent::Different {
                let what = "another request took this id at the same moment; the other entries were written";
                return Err(FhirError::new(504, what, "read the resources back").in_bundle_entry(index));
            }
            reply.status = axum::http::StatusCode::OK;
        }
        replies.push((index, reply));
    }
    replies.sort_by_key(|(index, _)| *index);
    Ok(replies.into_iter().map(|(_, reply)| reply).collect())
}

async fn resolve_targets(
    program: &CallingProgram,
    entries: &[TransactionEntry],
) -> Result<Vec<WriteTarget>, FhirError> {
    let mut targets = Vec::<WriteTarget>::new();
    for (index, (full_url, sent)) in entries.iter().enumerate() {
        if sent.consent_form.is_some() {
            return Err(
                FhirError::new(413, "the consent is larger than 48 KiB", "send it by itself").in_bundle_entry(index)
            );
        }
        if sent.kind.family == ResourceFamily::Document {
            return Err(FhirError::new(422, "a transaction takes no files", "send each DocumentReference by itself")
                .in_bundle_entry(index));
        }
        let mut target = WriteTarget::resolve(program, sent).await.map_err(|issue| issue.in_bundle_entry(index))?;
        if sent.id.is_none() && sent.condition.is_none() && targets.iter().any(|earlier| earlier.id == target.id) {
            target = WriteTarget::with_new_id()?;
        }
        let is_repeated = entries.iter().zip(&targets).any(|((other_url, other), earlier)| {
            earlier.id == target.id
                || (full_url.is_some() && other_url == full_url)
                || (sent.condition.is_some() && other.condition == sent.condition)
        });
        if is_repeated {
            return Err(FhirError::new(
                400,
                "an earlier entry has the same id, fullUrl or condition",
                "send each resource once",
            )
            .in_bundle_entry(index));
        }
        targets.push(target);
    }
    Ok(targets)
}

/// Returns the changes in write order, each with its entry's index. Patients come first, then updates, which may free a slot.
async fn plan_entries(
    program: &CallingProgram,
    entries: &[TransactionEntry],
    targets: &[WriteTarget],
) -> Result<Vec<(usize, WritePlan)>, FhirError> {
    let mut order = Vec::from_iter(0..entries.len());
    order.sort_by_key(|index| {
        let (_, sent) = &entries[*index];
        (sent.kind.family != ResourceFamily::Patient, targets[*index].stored.is_none())
    });
    let (mut changes, mut new_patients) = (Vec::new(), Vec::new());
    for index in order {
        let ((_, sent), target) = (&entries[index], &targets[index]);
        let document = resolve_references(&sent.document(target.id), entries, targets);
        let change = target
            .plan_writes(program, sent, document, &new_patients)
            .await
            .map_err(|issue| issue.in_bundle_entry(index))?;
        if let (None, Content::Patient(patient)) = (&target.stored, &change.after) {
            new_patients.push(patient.clone());
        }
        changes.push((index, change));
    }
    Ok(changes)
}

/// Replaces references to a `fullUrl`. Compact JSON cannot have the marker inside a string, where its quotes would be escaped.
fn resolve_references(document: &str, entries: &[TransactionEntry], targets: &[WriteTarget]) -> String {
    const MARKER: &str = r#""reference":"#;
    let replaced = |piece: &str| {
        let mut values = serde_json::Deserializer::from_str(piece).into_iter::<String>();
        let address = Some(values.next()?.ok()?);
        let ((_, sent), target) = entries.iter().zip(targets).find(|((full_url, _), _)| *full_url == address)?;
        Some(format!("{}{}", json!(format!("{}/{}", sent.kind.name, target.id)), &piece[values.byte_offset()..]))
    };
    Vec::from_iter(document.split(MARKER).map(|piece| replaced(piece).unwrap_or_else(|| piece.to_owned()))).join(MARKER)
}
