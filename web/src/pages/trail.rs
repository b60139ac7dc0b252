//! Who saw or changed one patient's data, on screen and as a spreadsheet.

use super::patients;
use super::words;
use crate::call::Answer;
use crate::fields::{Fields, id_text};
use crate::problem::Problem;
use crate::visit::Visit;
use askama::Template;
use axum::response::IntoResponse as _;
use plantao_client::identity::Kind;
use plantao_proto::public::v1;

const COLUMNS: [&str; 7] = ["Quando", "Quem", "Perfil", "Unidade", "O que fez", "Programa", "Resultado"];
/// The spreadsheet has all.
const SHOWN_MAX: usize = 200;

type Row = [String; COLUMNS.len()];

#[derive(Template)]
#[template(path = "trail.html")]
struct Trail<'a> {
    fields: &'a Fields,
    name: String,
    rows: Vec<Row>,
}

pub(super) async fn show(visit: Visit) -> Answer {
    let mut page = Trail { fields: &visit.call.fields, name: String::new(), rows: Vec::new() };
    // An auditor sees no names of patients, and types an id.
    if visit.role != Kind::Auditor || page.fields.has("paciente") {
        page.rows = rows(&visit).await?;
    }
    if visit.offers("/pacientes") {
        page.name = patients::get(&visit, page.fields.id("paciente")?).await?.who.name;
    }
    visit.page("Acessos", &page)
}

/// With a byte order mark and semicolons, as spreadsheets in Brazil expect.
pub(super) async fn export(visit: Visit) -> Answer {
    let lines = [COLUMNS.map(str::to_owned)]
        .into_iter()
        .chain(rows(&visit).await?)
        .map(|row| row.map(|text| cell(&text)).join(";") + "\r\n");
    let headers = [("content-type", "text/csv; charset=utf-8"), ("content-disposition", "attachment")];
    Ok((headers, ["\u{feff}".to_owned()].into_iter().chain(lines).collect::<String>()).into_response())
}

async fn rows(visit: &Visit) -> Result<Vec<Row>, Problem> {
    // Evidence must be complete, so it does not come from a node that is cut off.
    let request = v1::ListAccessesRequest {
        read: Some(plantao_client::services::LINEARIZABLE),
        patient_id: visit.call.fields.id("paciente")?,
        ..Default::default()
    };
    let row = |v1::Access { entry, name, program, unit, .. }| {
        let entry = entry.unwrap_or_default();
        let name = if name.is_empty() { id_text(&entry.actor_id) } else { name };
        let name = if entry.asserted { plantao_text::remarks::asserted(plantao_text::Lang::PtBr, name) } else { name };
        let object = if entry.object_kind == "many" { "lista" } else { words::told(&entry.object_kind) };
        let outcome = if entry.refusal == 0 { "feito".to_owned() } else { format!("recusado (PLT-{})", entry.refusal) };
        [
            visit.zone.moment(entry.at_ms),
            name,
            words::told(&entry.role).into(),
            unit,
            format!("{}: {object}", words::told(&entry.action)),
            program,
            outcome,
        ]
    };
    Ok(visit.cluster.accesses(request).await?.into_iter().map(row).collect())
}

/// A spreadsheet would run a name that starts like a formula.
fn cell(text: &str) -> String {
    let guard = if text.trim_start().starts_with(['=', '+', '-', '@']) { "'" } else { "" };
    format!("\"{guard}{}\"", text.replace('"', "\"\""))
}
