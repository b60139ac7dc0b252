//! Who saw or changed one patient's data: a summary by person and day, every single access, and a spreadsheet.

mod summary;

use crate::cluster::service_state::ServiceState;
use crate::common::fields::id_text;
use crate::common::problem::{PageResult, Problem, refuse_if};
use crate::common::time;
use crate::pages::shared::patients::read_patient;
use crate::session::staff_request::StaffRequest;
use askama::Template;
use axum::response::IntoResponse as _;
use jiff::civil::{Date, Time};
use plantao_client::services::LINEARIZABLE;
use plantao_fhir::readable::access::{COLUMNS, access_cells, action_time_ms, actor_name, describe_action};
use plantao_net::identity::ClientRole;
use plantao_privacy::spreadsheets;
use plantao_proto::public::v1;
use summary::DaySummary;

/// The most single accesses on one page. The spreadsheet has all of them.
const ROWS_MAX: usize = 200;
/// The most days in the summary. Choosing a period shows earlier days.
const DAYS_MAX: usize = 60;

type TrailRow = [String; COLUMNS.len()];

#[derive(Template)]
#[template(path = "trail.html")]
struct AuditTrailPage<'a> {
    req: &'a StaffRequest,
    name: String,
    is_detailed: bool,
    /// The single accesses, newest first. Empty unless the page is detailed.
    rows: Vec<TrailRow>,
    /// The summary by day, newest first. Empty if the page is detailed.
    days: Vec<DaySummary>,
    /// Why the list may be incomplete.
    gaps: Vec<String>,
}

pub(super) async fn show(req: StaffRequest) -> PageResult {
    let fields = &req.http.fields;
    let is_detailed = fields.get("ver") == "tudo";
    let name = String::new();
    let mut page = AuditTrailPage { req: &req, name, is_detailed, rows: vec![], days: vec![], gaps: vec![] };
    // An auditor sees no names of patients, and types an id.
    if !fields.has("paciente") && req.has_role(ClientRole::Auditor) {
        return req.page("Acessos", &page);
    }
    let accesses;
    (accesses, page.gaps) = self::read_accesses(&req).await?;
    if is_detailed {
        page.rows = accesses.iter().rev().map(|access| access_cells(access, &req.zone)).collect();
    } else {
        page.days = summary::summarize_by_day(&accesses, &req.zone);
    }
    if req.offers_page("/pacientes") {
        page.name = match read_patient(&req, fields.id("paciente")?).await {
            // The audit trail outlives the patient's data.
            Err(problem) if problem.is_erased() => "um paciente eliminado ou oculto".to_owned(),
            other => other?.name,
        };
    }
    req.page("Acessos", &page)
}

/// Downloads the accesses as CSV, with a byte order mark and semicolons, as spreadsheets in Brazil expect.
pub(super) async fn export_csv(req: StaffRequest) -> PageResult {
    let (accesses, gaps) = read_accesses(&req).await?;
    let warning = |gap: String| {
        std::array::from_fn(
            |at| if at == 0 { format!("Esta lista pode estar incompleta. {gap}") } else { String::new() },
        )
    };
    let lines = [COLUMNS.map(str::to_owned)]
        .into_iter()
        .chain(accesses.iter().map(|access| access_cells(access, &req.zone)))
        .chain(gaps.into_iter().map(warning))
        .map(|row| spreadsheets::csv_row(&row, b';') + "\r\n");
    let headers = [("content-type", "text/csv; charset=utf-8"), ("content-disposition", "attachment")];
    Ok((headers, ["\u{feff}".to_owned()].into_iter().chain(lines).collect::<String>()).into_response())
}

/// Returns the accesses for the period and person in the URL, oldest first, and the reasons why some may be missing.
async fn read_accesses(req: &StaffRequest) -> Result<(Vec<v1::Access>, Vec<String>), Problem> {
    let fields = &req.http.fields;
    let midnight = |day: Date| req.zone.to_instant_ms(day, Time::MIN);
    let since_ms = fields.optional("de")?.map(midnight).transpose()?.unwrap_or(0).max(0);
    let until_ms =
        fields.optional("ate")?.map(|last| midnight(time::add_days(last, 1))).transpose()?.unwrap_or(i64::MAX);
    refuse_if(until_ms <= since_ms, "O período termina antes de começar.")?;
    // Evidence must be complete, so it does not come from a node that is cut off.
    if req.http.cluster_view.service_state == ServiceState::Provisional {
        return Err(Problem::needs_majority());
    }
    let patient_id = fields.id("paciente")?;
    let request = v1::ListAccessesRequest { read: Some(LINEARIZABLE), patient_id, since_ms, after_sequence: 0 };
    let (mut accesses, gaps) = req.client_for_all_units()?.patient_accesses_with_gaps(request).await?;
    let is_asked = |entry: &v1::AuditEntry| {
        (since_ms..until_ms).contains(&action_time_ms(entry))
            && (!fields.has("quem") || id_text(&entry.actor_id) == fields.get("quem"))
    };
    accesses.retain(|access| access.entry.as_ref().is_some_and(is_asked));
    Ok((accesses, crate::session::gaps::describe_reported_gaps(req, &gaps)))
}

impl AuditTrailPage<'_> {
    /// The address of another view of the same patient. `changed` replaces the fields of this one.
    fn view_href(&self, path: &str, changed: &[(&str, &str)]) -> String {
        let kept = ["paciente", "de", "ate", "quem"].map(|name| (name, self.req.http.fields.get(name)));
        let kept = kept.into_iter().filter(|(name, _)| !changed.iter().any(|(other, _)| other == name));
        let pairs = kept.chain(changed.iter().copied()).filter(|(_, value)| !value.is_empty());
        format!("{path}?{}", form_urlencoded::Serializer::new(String::new()).extend_pairs(pairs).finish())
    }

    fn summary_href(&self) -> String {
        self.view_href("/acessos", &[("quem", "")])
    }

    fn details_href(&self) -> String {
        self.view_href("/acessos", &[("quem", ""), ("ver", "tudo")])
    }

    fn actor_day_details_href(&self, day: &DaySummary, actor: &str) -> String {
        let date = day.date.to_string();
        self.view_href("/acessos", &[("quem", actor), ("de", &date), ("ate", &date), ("ver", "tudo")])
    }

    fn csv_export_href(&self) -> String {
        self.view_href("/acessos.csv", &[])
    }
}
