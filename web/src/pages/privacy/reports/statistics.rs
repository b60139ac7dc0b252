//! *Estatísticas*: the counts of one year as a spreadsheet, without anybody's identity.

use crate::common::problem::{PageResult, Problem};
use crate::pages::privacy::{check_role, csv_response, privacy_problem, render_page};
use crate::session::staff_request::StaffRequest;
use askama::Template;
use plantao_client::services::LOCAL;
use plantao_privacy::spreadsheets;
use plantao_proto::public::v1;

pub(crate) const PATH: &str = "/privacidade/estatisticas";
const YEAR_MIN: u32 = 1970;

#[derive(Template)]
#[template(path = "privacy/statistics.html")]
struct StatisticsPage {
    year: String,
    year_max: u32,
    /// The year has no cell with enough patients.
    is_empty: bool,
}

pub(crate) async fn show(mut req: StaffRequest) -> PageResult {
    check_role(&req)?;
    let this_year = u32::from(req.zone.today().year().unsigned_abs());
    // Allow the next year too, because it already has bookings.
    let (year_max, mut is_empty) = (this_year + 1, false);
    if req.http.fields.has("ano") {
        match read_statistics(&req, year_max).await {
            Ok((_, cells)) if cells.is_empty() => is_empty = true,
            Ok((year, cells)) => {
                let csv = spreadsheets::statistics_csv(year, &cells);
                return Ok(csv_response(&req, &format!("estatisticas-{year}"), csv));
            }
            Err(problem) => req = req.with_problem(problem),
        }
    }
    req.http.fields.set_if_empty("ano", this_year);
    render_page(&req, PATH, &StatisticsPage { year: req.http.fields.get("ano").to_owned(), year_max, is_empty })
}

async fn read_statistics(req: &StaffRequest, year_max: u32) -> Result<(u32, Vec<v1::StatisticsCell>), Problem> {
    let year = req.http.fields.parsed("ano")?;
    if !(YEAR_MIN..=year_max).contains(&year) {
        return Err(Problem::invalid(&format!("Escolha um ano de {YEAR_MIN} a {year_max}.")));
    }
    let request = v1::GetStatisticsRequest { read: Some(LOCAL), year };
    Ok((year, req.client.with_scan_timeouts().get_statistics(request).await.map_err(privacy_problem)?.cells))
}
