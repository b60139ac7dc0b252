//! The link between a login and its column in the agenda.

use super::list_people;
use crate::common::fields::id_text;
use crate::common::problem::Problem;
use crate::pages::shared::directory::list_professionals;
use crate::session::staff_request::StaffRequest;
use askama::Template;
use axum::body::Bytes;
use plantao_client::services::roles_of;
use plantao_client::{Error, Id};
use plantao_net::identity::ClientRole;
use plantao_net::normalize::fold_case_and_accents;
use plantao_proto::public::v1::{self, Person};

/// The special values of the field `coluna`, which otherwise holds a professional's id.
pub(super) const BY_NAME: &str = "nome";
pub(super) const NONE: &str = "nenhuma";

#[derive(Template)]
#[template(path = "columns.html")]
pub(super) struct AgendaColumnChoices {
    /// Each option's form value, its caption, and whether it is selected.
    choices: Vec<(String, String, bool)>,
}

impl AgendaColumnChoices {
    pub(super) async fn new(req: &StaffRequest, chosen: &str) -> Result<Self, Error> {
        let mut choices = Vec::new();
        for one in list_professionals(req).await? {
            let id = id_text(&one.id);
            let unit = req.units.iter().find(|unit| unit.id == one.unit_id);
            if id == chosen || (one.retired_ms == 0 && unit.is_some()) {
                choices.push((id, format!("{} · {}", one.name, unit.map_or("outra unidade", |unit| &unit.name))));
            }
        }
        choices.sort_by_cached_key(|(_, caption)| fold_case_and_accents(caption));
        let fixed = [(BY_NAME, "A de mesmo nome, ou uma nova"), (NONE, "Nenhuma")];
        let all = fixed.map(|(value, caption)| (value.to_owned(), caption.to_owned())).into_iter().chain(choices);
        Ok(Self { choices: all.map(|(value, caption)| (value.clone(), caption, value == chosen)).collect() })
    }
}

/// Gives an invited professional the column that the form chose. Other roles get none.
pub(super) async fn link_invitee_to_agenda_column(req: &StaffRequest, person: &Person) -> Result<(), Problem> {
    let treats = roles_of(person).iter().any(|role| role == ClientRole::Clinician.as_str());
    if !treats || !req.http.fields.has("coluna") {
        return Ok(());
    }
    if let Some(practitioner_id) = chosen_column(req, person, &person.name).await? {
        let request = v1::AmendPersonRequest { person_id: person.id.clone(), practitioner_id, ..Default::default() };
        req.client.amend_person(request).await?;
    }
    Ok(())
}

/// Returns the professional that the field `coluna` selects. This may create a new professional called `name`.
pub(super) async fn chosen_column(req: &StaffRequest, person: &Person, name: &str) -> Result<Option<Bytes>, Problem> {
    match req.http.fields.get("coluna") {
        NONE => Ok(None),
        BY_NAME => find_or_add_professional(req, person, name).await.map(Some),
        _ => req.http.fields.id("coluna").map(Some),
    }
}

async fn find_or_add_professional(req: &StaffRequest, person: &Person, name: &str) -> Result<Bytes, Problem> {
    let works_in = |unit: &Bytes| person.unit_ids.is_empty() || person.unit_ids.contains(unit);
    let people = list_people(req).await?;
    let is_taken = |id: &Bytes| people.iter().any(|other| other.id != person.id && other.practitioner_id == *id);
    let is_namesake = |one: &v1::Practitioner| fold_case_and_accents(&one.name) == fold_case_and_accents(name);
    let is_own = |one: &v1::Practitioner| {
        one.retired_ms == 0 && works_in(&one.unit_id) && is_namesake(one) && !is_taken(&one.id)
    };
    if let Some(own) = list_professionals(req).await?.into_iter().find(is_own) {
        return Ok(own.id);
    }
    let mut units = std::iter::once(&req.unit).chain(&req.units);
    let home =
        units.find(|unit| unit.retired_ms == 0 && works_in(&unit.id)).ok_or_else(|| Problem::bad_field("coluna"))?;
    let id = Id::random().map_err(Error::Randomness)?.to_wire();
    let entry = v1::Practitioner { id: id.clone(), unit_id: home.id.clone(), name: name.into(), ..Default::default() };
    let request = v1::RegisterPractitionerRequest { header: None, practitioner: Some(entry) };
    req.client_in_unit(home)?.register_practitioner(request).await?;
    Ok(id)
}
