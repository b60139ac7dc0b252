//! Turns a `Patient` into a registration or a correction.

use super::{PlanInputs, WritePlan};
use crate::fhir::issue::FhirError;
use axum::body::Bytes;
use plantao_fhir::served::ResourceMembers;
use plantao_fhir::{name_parts, served};
use plantao_fhir_read::is_cpf_system;
use plantao_import::is_other_person;
use plantao_import_read::{DirectoryRef, Patient};
use plantao_net::id::{LabelKind, uuid_or_label_id};
use plantao_net::normalize::fold_case_and_accents;
use plantao_proto::fhir::{IDENTIFIER_BYTES_MAX, IDENTIFIERS_MAX};
use plantao_proto::public::v1;
use plantao_proto::public::v1::batch_write::Write;
use plantao_proto::public::v1::selected::Content;
use plantao_text::code;
use serde_json::Value;

pub(super) fn plan_patient_writes(planning: &PlanInputs<'_>, mut submitted: Patient) -> Result<WritePlan, FhirError> {
    let no_unit =
        || FhirError::new(422, "the patient has no unit", "let managingOrganization refer to Organization/ID");
    let sent = &planning.sent.members;
    let patient_id = planning.id.to_wire();
    check_values_searchable(sent, &submitted)?;
    check_changes_visible(
        sent,
        &planning.current.map(|current| served::to_resource("Patient", current)).unwrap_or_default(),
    )?;
    let unit = match submitted.unit.take() {
        Some(DirectoryRef::Id(unit)) => Some(uuid_or_label_id(LabelKind::Unit, &unit).to_wire()),
        Some(DirectoryRef::Named { .. }) => return Err(no_unit()),
        None => None,
    };
    let mut person = to_demographics(submitted, planning.document.clone());
    let Some(Content::Patient(stored)) = planning.current else {
        let unit_id = unit.or(planning.program.unit()).ok_or_else(no_unit)?;
        let demographics = Some(person);
        let after = v1::Patient {
            id: patient_id.clone(),
            unit_id: unit_id.clone(),
            demographics: demographics.clone(),
            ..Default::default()
        };
        let register = v1::RegisterPatientRequest { header: None, patient_id, unit_id, demographics };
        return Ok(WritePlan { writes: vec![Write::RegisterPatient(register)], after: Content::Patient(after) });
    };
    if unit.is_some_and(|unit| unit != stored.unit_id) {
        return Err(FhirError::unchangeable("managingOrganization", "keep it; any unit can book this patient"));
    }
    if is_other_person(&person, stored) {
        let what = "this id is another person's: the name differs, and so does the birth date or the CPF";
        return Err(
            FhirError::new(409, what, "check the id; staff can make such a correction").with_code(code::NOT_ONE_PERSON)
        );
    }
    // A death that staff have recorded stays, until a program gives another day. Many send `deceasedBoolean: false` for everybody.
    let recorded = stored.demographics.as_ref().and_then(|who| who.death.clone());
    person.death = recorded.filter(|day| sent.get("deceasedDateTime").as_str().is_none_or(|sent| sent == day));
    let after = Content::Patient(v1::Patient { demographics: Some(person.clone()), ..stored.clone() });
    // Set absent fields to empty, because the node would otherwise keep their stored values.
    person.social_name.get_or_insert_default();
    person.death.get_or_insert_default();
    let amend =
        v1::AmendPatientRequest { header: None, patient_id, seen_version: stored.version, demographics: Some(person) };
    Ok(planning.plan_unless_stored(Write::AmendPatient(amend), after))
}

pub(super) fn to_demographics(submitted: Patient, document: Bytes) -> v1::Demographics {
    let Patient { name, social_name, cpf, birth_date, phones, email, .. } = submitted;
    let social_name = Some(social_name).filter(|name| !name.is_empty());
    v1::Demographics { name, cpf, phones, email, birth_date, document, social_name, death: None }
}

fn array_member(members: &ResourceMembers, name: &str) -> Vec<Value> {
    if let Value::Array(items) = members.get(name) { items } else { Vec::new() }
}

/// Refuses values that no search could find again.
fn check_values_searchable(sent: &ResourceMembers, submitted: &Patient) -> Result<(), FhirError> {
    let identifiers = array_member(sent, "identifier");
    let value = |entry: &Value| entry["value"].as_str().unwrap_or_default().to_owned();
    if identifiers.len() > IDENTIFIERS_MAX || identifiers.iter().any(|entry| value(entry).len() > IDENTIFIER_BYTES_MAX)
    {
        let what = format!("a patient has at most {IDENTIFIERS_MAX} identifiers of {IDENTIFIER_BYTES_MAX} bytes");
        return Err(FhirError::new(422, what, "put the others into an extension"));
    }
    let mut cpfs = identifiers.iter().filter(|entry| entry["system"].as_str().is_some_and(is_cpf_system));
    if cpfs.any(|cpf| value(cpf).replace(['.', '-', ' '], "") != submitted.cpf) {
        return Err(FhirError::new(
            400,
            "the patient has two CPFs, or one that is not valid",
            "send the 11 digits, or no CPF",
        ));
    }
    if sent.get("birthDate").as_str().unwrap_or_default() != submitted.birth_date {
        return Err(FhirError::new(400, "birthDate is not a whole day of birth", "send YYYY-MM-DD, or leave it out"));
    }
    Ok(())
}

/// Refuses changes that staff would never see.
fn check_changes_visible(sent: &ResourceMembers, stored: &ResourceMembers) -> Result<(), FhirError> {
    let (links, names) = (array_member(stored, "link"), array_member(stored, "name"));
    let is_merge = |link: &Value| link["type"] == "replaces" || link["type"] == "replaced-by";
    if array_member(sent, "link").iter().any(|link| is_merge(link) && !links.contains(link)) {
        return Err(FhirError::new(
            422,
            "a program cannot merge patients",
            "leave the link out, and ask staff to merge them",
        ));
    }
    let has_stale_text = |name: &Value| {
        let Some(text) = name["text"].as_str().map(fold_case_and_accents) else { return false };
        let is_kept =
            names.iter().any(|former| former["text"] == name["text"] && name_parts(former) != name_parts(name));
        is_kept && !name_parts(name).iter().all(|part| text.contains(&fold_case_and_accents(part)))
    };
    if array_member(sent, "name").iter().any(has_stale_text) {
        return Err(FhirError::new(
            422,
            "given or family has changed, but text, which staff see, has not",
            "change or remove name.text",
        ));
    }
    Ok(())
}
