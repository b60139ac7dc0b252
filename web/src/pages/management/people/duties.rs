//! The roles and units of a person, in a form and in words.

use crate::common::fields::{FormFields, id_text};
use crate::common::problem::{Problem, refuse_if};
use crate::pages::shared::words;
use crate::session::staff_request::StaffRequest;
use askama::Template;
use plantao_client::Id;
use plantao_client::services::roles_of;
use plantao_net::identity::ClientRole;
use plantao_net::identity::ClientRole::{Auditor, Clinician, Dpo, Finance, Manager, Operator, Reception};
use plantao_proto::public::v1;

const ROLES: [ClientRole; 7] = [Reception, Clinician, Finance, Manager, Dpo, Auditor, Operator];

struct Checkbox {
    value: String,
    caption: String,
    is_ticked: bool,
}

#[derive(Template)]
#[template(path = "duties.html")]
pub(super) struct DutiesForm {
    roles: Vec<Checkbox>,
    units: Vec<Checkbox>,
}

impl DutiesForm {
    pub(super) fn new(req: &StaffRequest, ticked: &v1::Duties) -> Self {
        let roles = ROLES.map(ClientRole::as_str).map(|role| Checkbox {
            value: role.to_owned(),
            caption: words::translate_audit_key(role).to_owned(),
            is_ticked: ticked.roles.iter().any(|own| own == role),
        });
        let offered = req.units.iter().filter(|unit| unit.retired_ms == 0 || ticked.unit_ids.contains(&unit.id));
        let units = offered.map(|unit| Checkbox {
            value: id_text(&unit.id),
            caption: unit.name.clone(),
            is_ticked: ticked.unit_ids.contains(&unit.id),
        });
        Self { roles: roles.into(), units: units.collect() }
    }
}

pub(super) fn duties_from_form(fields: &FormFields) -> Result<v1::Duties, Problem> {
    let roles: Vec<String> = fields.get_all("perfil").map(str::to_owned).collect();
    refuse_if(roles.is_empty(), "Marque pelo menos um perfil.")?;
    let unit_ids: Result<_, _> = fields.get_all("unidades").map(|id| id.parse().map(Id::to_wire)).collect();
    Ok(v1::Duties { roles, unit_ids: unit_ids.map_err(|_| Problem::bad_field("unidades"))? })
}

pub(super) fn duties_of(person: &v1::Person) -> v1::Duties {
    v1::Duties { roles: roles_of(person).to_vec(), unit_ids: person.unit_ids.clone() }
}

/// "gestor e profissional de saúde · Centro, Jardins"
pub(super) fn in_words(req: &StaffRequest, duties: &v1::Duties) -> String {
    let name = |id| match req.units.iter().find(|unit| unit.id == id) {
        Some(unit) if unit.retired_ms == 0 => unit.name.clone(),
        Some(unit) => format!("{} (fora de uso)", unit.name),
        None => "outra unidade".to_owned(),
    };
    let names: Vec<String> = duties.unit_ids.iter().map(name).collect();
    let units = if names.is_empty() { "toda a rede".to_owned() } else { names.join(", ") };
    format!("{} · {units}", words::format_roles(&duties.roles))
}

/// As [`in_words`], for the duties that the person holds.
pub(super) fn describe_held_duties(req: &StaffRequest, person: &v1::Person) -> String {
    in_words(req, &duties_of(person))
}
