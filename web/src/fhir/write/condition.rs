//! The conditional create of a patient: it finds the one who has an identifier, or derives the id that racing requests share.
//! A derived id also recognises an erased patient without erasure tokens, such as one who was erased before format level 7.
//! For that reason a POST without a condition derives its id too, and every POST also looks for the ids that the other forms of
//! the request would have produced.

use super::{SubmittedResource, WriteTarget, patient, submitted};
use crate::fhir::issue::{ERASED_FIX, FhirError};
use crate::fhir::program::{CallingProgram, StoredObject};
use data_encoding::HEXLOWER;
use futures_util::future::try_join_all;
use plantao_client::Id;
use plantao_client::images::sha256_of;
use plantao_client::services::LINEARIZABLE;
use plantao_fhir_read::is_cpf_system;
use plantao_import::{SharedIdentifier, is_same_person};
use plantao_import_read::Item;
use plantao_net::normalize::fold_case_and_accents;
use plantao_proto::fhir::IDENTIFIERS_MAX;
use plantao_proto::public::v1;
use plantao_proto::public::v1::select_request::Selection;
use plantao_proto::public::v1::selected::Content;
use plantao_text::code;
use serde_json::{Value, json};

/// How many patients may have had one identifier, one after another.
const HOLDERS_MAX: u32 = 8;

pub(super) async fn conditional_create_target(
    program: &CallingProgram,
    sent: &SubmittedResource,
    condition: &v1::PatientSelection,
) -> Result<WriteTarget, FhirError> {
    let person = submitted_demographics(sent)?;
    let identifier = matching_identifier(sent, &person, condition).ok_or_else(|| {
        FhirError::new(
            400,
            "the patient lacks the identifier of the condition",
            "add it, so that a repetition finds the patient",
        )
    })?;
    for holder in 0..HOLDERS_MAX {
        if let Some(found) = find_matching_patient(program, &person, condition).await? {
            return Ok(found);
        }
        if let Some(id) =
            derive_unused_id(program, sent, &person, derived_id_label(program, &identifier, None, holder)).await?
        {
            refuse_copy_of_erased(program, sent).await?;
            return Ok(WriteTarget { id, stored: None });
        }
    }
    Err(FhirError::new(422, "too many patients have had this identifier", "create this one with a PUT"))
}

/// Chooses the id for an unconditional POST. A family may share an identifier, so the id also depends on name and birth date.
pub(super) async fn unconditional_create_target(
    program: &CallingProgram,
    sent: &SubmittedResource,
) -> Result<WriteTarget, FhirError> {
    let person = submitted_demographics(sent)?;
    refuse_copy_of_erased(program, sent).await?;
    let Some(first) = all_identifiers(sent, &person).into_iter().next() else { return WriteTarget::with_new_id() };
    let id = derive_unused_id(program, sent, &person, derived_id_label(program, &first, Some(&person), 0)).await?;
    id.map_or_else(WriteTarget::with_new_id, |id| Ok(WriteTarget { id, stored: None }))
}

/// Refuses a resource whose `id` is an erased patient's. A patient without identifiers leaves no erasure token to match.
async fn refuse_copy_of_erased(program: &CallingProgram, sent: &SubmittedResource) -> Result<(), FhirError> {
    let Some(id) = sent.body_id else { return Ok(()) };
    match program.find_object("Patient", id).await {
        Err(issue) if issue.status == 410 => {
            Err(FhirError::new(410, "the patient who had this id was erased", ERASED_FIX))
        }
        Err(issue) if issue.status != 403 => Err(issue),
        _ => Ok(()),
    }
}

fn submitted_demographics(sent: &SubmittedResource) -> Result<v1::Demographics, FhirError> {
    let Item::Patient(submitted) = submitted::parse_import_item(sent.members.to_json().as_bytes())? else {
        return Err(FhirError::not_found());
    };
    Ok(patient::to_demographics(submitted, Default::default()))
}

fn all_identifiers(sent: &SubmittedResource, person: &v1::Demographics) -> Vec<Value> {
    let listed = sent.members.get("identifier");
    let listed = listed.as_array().into_iter().flatten().take(IDENTIFIERS_MAX);
    let own = listed
        .filter(|entry| !entry["system"].as_str().is_some_and(is_cpf_system))
        .map(|entry| json!([entry["system"], entry["value"]]));
    own.chain((!person.cpf.is_empty()).then(|| json!(["cpf", person.cpf]))).collect()
}

fn derived_id_label(
    program: &CallingProgram,
    identifier: &Value,
    person: Option<&v1::Demographics>,
    holder: u32,
) -> String {
    let who = person.map(|person| [fold_case_and_accents(&person.name), person.birth_date.clone()]);
    let digest = sha256_of(json!([program.unit().as_deref(), identifier, who]).to_string().as_bytes());
    format!("fhir#{}#{holder}", HEXLOWER.encode(&digest[..16]))
}

/// Returns the id derived from the label `own`, or `None` if a patient has it. Refuses a person who was erased under any id.
async fn derive_unused_id(
    program: &CallingProgram,
    sent: &SubmittedResource,
    person: &v1::Demographics,
    own: String,
) -> Result<Option<Id>, FhirError> {
    let document =
        json!({ "resourceType": "Patient", "identifier": sent.members.get("identifier") }).to_string().into();
    let by = Some(v1::find_patients_request::By::Erased(v1::Demographics { document, ..person.clone() }));
    program.client.find_patients(v1::FindPatientsRequest { read: Some(LINEARIZABLE), by }).await?;
    let all = all_identifiers(sent, person);
    // Only the first identifier and the CPF count without name and birth date. Any other may have been a relative's.
    let personal = all
        .iter()
        .take(1)
        .chain(all.iter().filter(|entry| entry[0] == "cpf"))
        .map(|entry| derived_id_label(program, entry, None, 0));
    let others = personal.chain(all.iter().map(|entry| derived_id_label(program, entry, Some(person), 0)));
    let labels = Vec::from_iter(others.filter(|other| *other != own).chain([own.clone()]));
    let ids = program.client.patient_ids_for_labels(&labels, LINEARIZABLE).await?;
    match try_join_all(ids.iter().map(|id| program.find_object("Patient", *id))).await {
        Ok(found) => Ok(ids.last().copied().filter(|_| matches!(found.last(), Some(None)))),
        Err(issue) if issue.status == 410 => {
            Err(FhirError::new(410, "the patient who had this identifier was erased", ERASED_FIX))
        }
        Err(issue) => Err(issue),
    }
}

/// The system and the value of the identifier that fulfils the condition.
fn matching_identifier(
    sent: &SubmittedResource,
    person: &v1::Demographics,
    condition: &v1::PatientSelection,
) -> Option<Value> {
    if !condition.cpf.is_empty() && condition.cpf == person.cpf {
        return Some(json!(["cpf", person.cpf]));
    }
    let token = condition.identifier.as_ref()?;
    let identifiers = sent.members.get("identifier");
    let has_system = |entry: &Value| {
        token.system.as_deref().is_none_or(|system| system == entry["system"].as_str().unwrap_or_default())
    };
    let found = identifiers.as_array()?.iter().find(|entry| entry["value"] == token.value && has_system(entry))?;
    Some(json!([found["system"], found["value"]]))
}

/// Finds the patient who matches the condition. A merged registration resolves to the main registration.
async fn find_matching_patient(
    program: &CallingProgram,
    person: &v1::Demographics,
    condition: &v1::PatientSelection,
) -> Result<Option<WriteTarget>, FhirError> {
    let key = if condition.cpf.is_empty() { SharedIdentifier::Number } else { SharedIdentifier::Cpf };
    let (mut main, mut stored, mut agrees) = (None, None, false);
    for found in program.select_first_page(Selection::Patients(condition.clone())).await? {
        let Some(Content::Patient(holder)) = found.content else { continue };
        let id = Id::from_wire(&holder.merged_into_id)
            .or(Id::from_wire(&holder.id))
            .map_err(|_| FhirError::unavailable())?;
        if *main.get_or_insert(id) != id {
            return Err(FhirError::new(
                412,
                "several patients have this identifier",
                "name its system, or ask staff to merge them",
            ));
        }
        agrees |= is_same_person(person, &holder, key);
        if holder.merged_into_id.is_empty() {
            stored = Some(StoredObject { content: Content::Patient(holder), changed_ms: found.changed_ms });
        }
    }
    let Some(id) = main else { return Ok(None) };
    if !agrees {
        let what = "the patient who has this identifier may be another person: name, birth date and CPF do not confirm each other";
        return Err(FhirError::new(409, what, "search by the identifier, and let a person compare the two")
            .with_code(code::NOT_ONE_PERSON));
    }
    if stored.is_none() {
        stored = Some(program.read_object("Patient", id).await?);
    }
    Ok(Some(WriteTarget { id, stored }))
}
