//! *Estatísticas*: the counts of one year as a spreadsheet, without anybody's identity.

use super::{check_role, page, problem, spreadsheet};
use crate::call::Answer;
use crate::problem::Problem;
use crate::visit::StaffRequest;
use askama::Template;
use plantao_client::desk::sheets;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1;

pub(super) const PATH: &str = "/privacidade/estatisticas";
const YEAR_MIN: u32 = 1970;

#[derive(Template)]
#[template(path = "privacy/statistics.html")]
struct Statistics {
    year: String,
    year_max: u32,
    /// The year has no cell with enough patients.
    is_empty: bool,
}

pub(super) async fn show(mut visit: StaffRequest) -> Answer {
    check_role(&visit)?;
    let this_year = u32::from(visit.zone.today().year().unsigned_abs());
    // Allow the next year too, because it already has bookings.
    let (year_max, mut is_empty) = (this_year + 1, false);
    if visit.call.fields.has("ano") {
        match read(&visit, year_max).await {
            Ok((_, cells)) if cells.is_empty() => is_empty = true,
            Ok((year, cells)) => {
                return Ok(spreadsheet(&visit, &format!("estatisticas-{year}"), sheets::statistics(year, &cells)));
            }
            Err(problem) => visit = visit.with(problem),
        }
    }
    visit.call.fields.suggest("ano", this_year);
    page(&visit, PATH, &Statistics { year: visit.call.fields.get("ano").to_owned(), year_max, is_empty })
}

async fn read(visit: &StaffRequest, year_max: u32) -> Result<(u32, Vec<v1::StatisticsCell>), Problem> {
    let year = visit.call.fields.parsed("ano")?;
    if !(YEAR_MIN..=year_max).contains(&year) {
        return Err(Problem::invalid(&format!("Escolha um ano de {YEAR_MIN} a {year_max}.")));
    }
    let request = v1::GetStatisticsRequest { read: Some(LOCAL), year };
    Ok((year, visit.cluster.patiently().get_statistics(request).await.map_err(problem)?.cells))
}
