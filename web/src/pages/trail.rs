//! Who saw or changed one patient's data: a summary by person and day, every single access, and a spreadsheet.

mod summary;

use super::patients;
use crate::call::Answer;
use crate::fields::{Fields, id_text};
use crate::problem::Problem;
use crate::standing::Standing;
use crate::visit::StaffRequest;
use crate::when;
use askama::Template;
use axum::response::IntoResponse as _;
use jiff::civil::{Date, Time};
use plantao_client::desk::sheets;
use plantao_client::identity::Kind;
use plantao_client::readable::access::{COLUMNS, deed, done_ms, row, who};
use plantao_client::services::LINEARIZABLE;
use plantao_proto::public::v1;
use summary::Day;

/// The most single accesses on one page. The spreadsheet has all of them.
const ROWS_MAX: usize = 200;
/// The most days in the summary. Choosing a period shows earlier days.
const DAYS_MAX: usize = 60;

type Row = [String; COLUMNS.len()];

#[derive(Template)]
#[template(path = "trail.html")]
struct Trail<'a> {
    fields: &'a Fields,
    name: String,
    is_detailed: bool,
    /// The single accesses, newest first. Empty unless the page is detailed.
    rows: Vec<Row>,
    /// The summary by day, newest first. Empty if the page is detailed.
    days: Vec<Day>,
    /// Why the list may be incomplete.
    gaps: Vec<String>,
}

pub(super) async fn show(visit: StaffRequest) -> Answer {
    let fields = &visit.call.fields;
    let is_detailed = fields.get("ver") == "tudo";
    let mut page =
        Trail { fields, name: String::new(), is_detailed, rows: Vec::new(), days: Vec::new(), gaps: Vec::new() };
    // An auditor sees no names of patients, and types an id.
    if !fields.has("paciente") && visit.has_role(Kind::Auditor) {
        return visit.page("Acessos", &page);
    }
    let accesses;
    (accesses, page.gaps) = self::accesses(&visit).await?;
    if is_detailed {
        page.rows = accesses.iter().rev().map(|access| row(access, &visit.zone)).collect();
    } else {
        page.days = summary::by_day(&accesses, &visit.zone);
    }
    if visit.offers("/pacientes") {
        page.name = match patients::get(&visit, fields.id("paciente")?).await {
            // The audit trail outlives the patient's data.
            Err(problem) if problem.is_erased() => "um paciente eliminado ou oculto".to_owned(),
            other => other?.name,
        };
    }
    visit.page("Acessos", &page)
}

/// Downloads the accesses as CSV, with a byte order mark and semicolons, as spreadsheets in Brazil expect.
pub(super) async fn export(visit: StaffRequest) -> Answer {
    let (accesses, gaps) = accesses(&visit).await?;
    let warning = |gap: String| {
        std::array::from_fn(
            |at| if at == 0 { format!("Esta lista pode estar incompleta. {gap}") } else { String::new() },
        )
    };
    let lines = [COLUMNS.map(str::to_owned)]
        .into_iter()
        .chain(accesses.iter().map(|access| row(access, &visit.zone)))
        .chain(gaps.into_iter().map(warning))
        .map(|row| sheets::row(&row, b';') + "\r\n");
    let headers = [("content-type", "text/csv; charset=utf-8"), ("content-disposition", "attachment")];
    Ok((headers, ["\u{feff}".to_owned()].into_iter().chain(lines).collect::<String>()).into_response())
}

/// Returns the accesses for the period and person in the URL, oldest first, and the reasons why some may be missing.
async fn accesses(visit: &StaffRequest) -> Result<(Vec<v1::Access>, Vec<String>), Problem> {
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
    let (mut accesses, gaps) = visit.in_whole_network()?.accesses_with_gaps(request).await?;
    let is_asked = |entry: &v1::AuditEntry| {
        (since_ms..until_ms).contains(&done_ms(entry))
            && (!fields.has("quem") || id_text(&entry.actor_id) == fields.get("quem"))
    };
    accesses.retain(|access| access.entry.as_ref().is_some_and(is_asked));
    Ok((accesses, crate::gaps::as_reported(visit, &gaps)))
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
