//! The conditional create of a patient: it finds the one who has an identifier, or derives the id that racing requests share.

use super::{NOT_ONE_PERSON, Sent, Target, patient, sent};
use crate::fhir::issue::Issue;
use crate::fhir::program::{Program, Stored};
use data_encoding::HEXLOWER;
use plantao_client::Id;
use plantao_client::images::sha256_of;
use plantao_client::import::intake::Item;
use plantao_client::import::{SharedKey, is_same_person};
use plantao_client::services::LINEARIZABLE;
use plantao_client::words::fold;
use plantao_proto::public::v1;
use plantao_proto::public::v1::select_request::Selection;
use plantao_proto::public::v1::selected::Content;
use serde_json::{Value, json};

/// How many patients may have had one identifier, one after another.
const HOLDERS_MAX: u32 = 8;

/// What the id of a new patient follows from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Label {
    Identifier,
    /// A transaction writes its records before it learns who won a race. They must not reach the chart of another person.
    IdentifierAndPerson,
}

pub(super) async fn target(
    program: &Program,
    sent: &Sent,
    asked: &v1::PatientSelection,
    label: Label,
) -> Result<Target, Issue> {
    let Item::Patient(said) = sent::item(sent.members.json().as_bytes())? else { return Err(Issue::not_found()) };
    let person = patient::demographics(said, Default::default());
    let identifier = own_identifier(sent, &person, asked).ok_or_else(|| {
        Issue::new(
            400,
            "the patient lacks the identifier of the condition",
            "add it, so that a repetition finds the patient",
        )
    })?;
    let who = (label == Label::IdentifierAndPerson).then(|| [fold(&person.name), person.birth_date.clone()]);
    let digest = sha256_of(json!([program.unit().as_deref(), identifier, who]).to_string().as_bytes());
    for holder in 0..HOLDERS_MAX {
        if let Some(found) = search(program, &person, asked).await? {
            return Ok(found);
        }
        let labels = [format!("fhir#{}#{holder}", HEXLOWER.encode(&digest[..16]))];
        let id = program.cluster.patient_ids(&labels, LINEARIZABLE).await?.pop().ok_or_else(Issue::unavailable)?;
        match program.find("Patient", id).await {
            Ok(None) => return Ok(Target { id, stored: None }),
            Ok(Some(_)) => {}
            // A program that sends all its patients again must not bring an erased one back.
            Err(issue) if issue.status == 410 => {
                let fix = "delete your copy; if the person has returned, register them with a PUT and a new UUID";
                return Err(Issue::new(410, "the patient who had this identifier was erased", fix));
            }
            Err(issue) => return Err(issue),
        }
    }
    Err(Issue::new(422, "too many patients have had this identifier", "create this one with a PUT"))
}

/// The system and the value of the identifier that fulfils the condition.
fn own_identifier(sent: &Sent, person: &v1::Demographics, asked: &v1::PatientSelection) -> Option<Value> {
    if !asked.cpf.is_empty() && asked.cpf == person.cpf {
        return Some(json!(["cpf", person.cpf]));
    }
    let (token, identifiers) = (asked.identifier.as_ref()?, sent.members.get("identifier"));
    let has_system =
        |one: &Value| token.system.as_deref().is_none_or(|system| system == one["system"].as_str().unwrap_or_default());
    let found = identifiers.as_array()?.iter().find(|one| one["value"] == token.value && has_system(one))?;
    Some(json!([found["system"], found["value"]]))
}

/// A registration that staff have merged leads to the main one.
async fn search(
    program: &Program,
    person: &v1::Demographics,
    asked: &v1::PatientSelection,
) -> Result<Option<Target>, Issue> {
    let key = if asked.cpf.is_empty() { SharedKey::Number } else { SharedKey::Cpf };
    let (mut main, mut stored, mut agrees) = (None, None, false);
    for found in program.select(Selection::Patients(asked.clone())).await? {
        let Some(Content::Patient(holder)) = found.content else { continue };
        let id =
            Id::from_wire(&holder.merged_into_id).or(Id::from_wire(&holder.id)).map_err(|_| Issue::unavailable())?;
        if *main.get_or_insert(id) != id {
            return Err(Issue::new(
                412,
                "several patients have this identifier",
                "name its system, or ask staff to merge them",
            ));
        }
        agrees |= is_same_person(person, &holder, key);
        if holder.merged_into_id.is_empty() {
            stored = Some(Stored { content: Content::Patient(holder), changed_ms: found.changed_ms });
        }
    }
    let Some(id) = main else { return Ok(None) };
    if !agrees {
        let what = "the patient who has this identifier may be another person: name, birth date and CPF do not confirm each other";
        return Err(
            Issue::new(409, what, "search by the identifier, and let a person compare the two").coded(NOT_ONE_PERSON)
        );
    }
    if stored.is_none() {
        stored = Some(program.read("Patient", id).await?);
    }
    Ok(Some(Target { id, stored }))
}
