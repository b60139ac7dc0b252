//! Who saw or changed one patient's data: a summary by person and day, every single access, and a spreadsheet.

mod summary;

use super::{patients, words};
use crate::call::Answer;
use crate::fields::{Fields, id_text};
use crate::problem::Problem;
use crate::standing::Standing;
use crate::visit::Visit;
use crate::when;
use askama::Template;
use axum::response::IntoResponse as _;
use jiff::civil::{Date, Time};
use plantao_client::identity::Kind;
use plantao_client::services::LINEARIZABLE;
use plantao_proto::public::v1;
use plantao_text::{Lang, remarks};
use summary::Day;

const COLUMNS: [&str; 7] = ["Quando", "Quem", "Perfil", "Unidade", "O que fez", "Programa", "Resultado"];
/// Single accesses on one page. The spreadsheet has all.
const ROWS_MAX: usize = 200;
/// Days of the summary on one page. A period shows earlier ones.
const DAYS_MAX: usize = 60;

type Row = [String; COLUMNS.len()];

#[derive(Template)]
#[template(path = "trail.html")]
struct Trail<'a> {
    fields: &'a Fields,
    name: String,
    is_detailed: bool,
    /// Newest first; empty unless the page is detailed.
    rows: Vec<Row>,
    /// Newest first; empty if the page is detailed.
    days: Vec<Day>,
}

pub(super) async fn show(visit: Visit) -> Answer {
    let fields = &visit.call.fields;
    let is_detailed = fields.get("ver") == "tudo";
    let mut page = Trail { fields, name: String::new(), is_detailed, rows: Vec::new(), days: Vec::new() };
    // An auditor sees no names of patients, and types an id.
    if !fields.has("paciente") && visit.has_role(Kind::Auditor) {
        return visit.page("Acessos", &page);
    }
    let accesses = accesses(&visit).await?;
    if is_detailed {
        page.rows = accesses.iter().rev().map(|access| row(&visit, access)).collect();
    } else {
        page.days = summary::by_day(&accesses, &visit.zone);
    }
    if visit.offers("/pacientes") {
        page.name = match patients::get(&visit, fields.id("paciente")?).await {
            // The trail outlives the patient's data.
            Err(problem) if problem.is_erased() => "um paciente eliminado ou oculto".to_owned(),
            other => other?.name,
        };
    }
    visit.page("Acessos", &page)
}

/// With a byte order mark and semicolons, as spreadsheets in Brazil expect.
pub(super) async fn export(visit: Visit) -> Answer {
    let accesses = accesses(&visit).await?;
    let lines = [COLUMNS.map(str::to_owned)]
        .into_iter()
        .chain(accesses.iter().map(|access| row(&visit, access)))
        .map(|row| row.map(|text| cell(&text)).join(";") + "\r\n");
    let headers = [("content-type", "text/csv; charset=utf-8"), ("content-disposition", "attachment")];
    Ok((headers, ["\u{feff}".to_owned()].into_iter().chain(lines).collect::<String>()).into_response())
}

/// Those of the period and the person that the address names, oldest first.
async fn accesses(visit: &Visit) -> Result<Vec<v1::Access>, Problem> {
    let fields = &visit.call.fields;
    let day = |name| fields.has(name).then(|| fields.parsed::<Date>(name)).transpose();
    let midnight = |day: Date| visit.zone.instant(day, Time::MIN);
    let since_ms = day("de")?.map(midnight).transpose()?.unwrap_or(0).max(0);
    let until_ms = day("ate")?.map(|last| midnight(when::add_days(last, 1))).transpose()?.unwrap_or(i64::MAX);
    if until_ms <= since_ms {
        return Err(Problem::invalid("O período termina antes de começar."));
    }
    // Evidence must be complete, so it does not come from a node that is cut off.
    if visit.call.sight.standing == Standing::Provisional {
        return Err(Problem::needs_network());
    }
    let request = v1::ListAccessesRequest {
        read: Some(LINEARIZABLE),
        patient_id: fields.id("paciente")?,
        since_ms,
        after_sequence: 0,
    };
    let mut accesses = visit.in_whole_network()?.accesses(request).await?;
    let is_asked = |entry: &v1::AuditEntry| {
        (since_ms..until_ms).contains(&done_ms(entry))
            && (!fields.has("quem") || id_text(&entry.actor_id) == fields.get("quem"))
    };
    accesses.retain(|access| access.entry.as_ref().is_some_and(is_asked));
    Ok(accesses)
}

/// When the person did it. The work of a unit that was cut off enters the trail later.
const fn done_ms(entry: &v1::AuditEntry) -> i64 {
    if entry.made_ms == 0 { entry.at_ms } else { entry.made_ms }
}

fn row(visit: &Visit, access: &v1::Access) -> Row {
    let entry = access.entry.clone().unwrap_or_default();
    let mut outcome = if entry.refusal == 0 { "feito".to_owned() } else { format!("recusado (PLT-{})", entry.refusal) };
    if entry.made_ms != 0 {
        outcome += &format!(" · sem internet, enviado em {}", visit.zone.moment(entry.at_ms));
    }
    [
        visit.zone.moment(done_ms(&entry)),
        who(access, &entry),
        words::told(&entry.role).into(),
        access.unit.clone(),
        deed(&entry),
        access.program.clone(),
        outcome,
    ]
}

fn who(access: &v1::Access, entry: &v1::AuditEntry) -> String {
    let mut name = if access.name.is_empty() { id_text(&entry.actor_id) } else { access.name.clone() };
    if !access.name_then.is_empty() {
        name = remarks::named_then(Lang::PtBr, name, &access.name_then);
    }
    if entry.asserted { remarks::asserted(Lang::PtBr, name) } else { name }
}

/// "consultou: registro"
fn deed(entry: &v1::AuditEntry) -> String {
    if let Some(deed) = privacy_deed(entry) {
        return deed.to_owned();
    }
    let object = if entry.object_kind == "many" { "lista" } else { words::told(&entry.object_kind) };
    format!("{}: {object}", words::told(&entry.action))
}

/// The usual words would mislead here: a request for an erasure would read "criou: paciente".
fn privacy_deed(entry: &v1::AuditEntry) -> Option<&'static str> {
    if entry.module() != v1::Module::Privacy {
        return None;
    }
    Some(match entry.action.as_str() {
        "read" | "review" => "consultou o prazo de guarda ou o bloqueio legal",
        "create" => "pediu a eliminação",
        "confirm" => "aprovou a eliminação",
        "discard" => "pediu o cancelamento da eliminação",
        "erase" => "eliminou os dados",
        "block" => "pôs sob bloqueio legal",
        "revoke" => "concordou em retirar o bloqueio legal",
        "restore" => "enviou uma lista de eliminações ou liberou a importação",
        _ => return None,
    })
}

/// A spreadsheet would run a name that starts like a formula.
fn cell(text: &str) -> String {
    let guard = if text.trim_start().starts_with(['=', '+', '-', '@']) { "'" } else { "" };
    format!("\"{guard}{}\"", text.replace('"', "\"\""))
}

impl Trail<'_> {
    /// The address of another view of the same patient. `changed` replaces the fields of this one.
    fn href(&self, path: &str, changed: &[(&str, &str)]) -> String {
        let kept = ["paciente", "de", "ate", "quem"].map(|name| (name, self.fields.get(name)));
        let kept = kept.into_iter().filter(|(name, _)| !changed.iter().any(|(other, _)| other == name));
        let pairs = kept.chain(changed.iter().copied()).filter(|(_, value)| !value.is_empty());
        format!("{path}?{}", form_urlencoded::Serializer::new(String::new()).extend_pairs(pairs).finish())
    }

    fn summary_href(&self) -> String {
        self.href("/acessos", &[("quem", "")])
    }

    fn details_href(&self) -> String {
        self.href("/acessos", &[("quem", ""), ("ver", "tudo")])
    }

    fn line_href(&self, day: &Day, actor: &str) -> String {
        let date = day.date.to_string();
        self.href("/acessos", &[("quem", actor), ("de", &date), ("ate", &date), ("ver", "tudo")])
    }

    fn sheet_href(&self) -> String {
        self.href("/acessos.csv", &[])
    }
}
