//! *Ajustes*: the limits of alerts, and the calendar of deadlines.

use super::{acts_as_officer, change_as_officer, check_role, privacy_problem, render_page};
use crate::common::problem::{PageResult, Problem};
use crate::session::staff_request::{OrShow as _, StaffRequest};
use askama::Template;
use jiff::civil::Date;
use plantao_client::services::LOCAL;
use plantao_proto::public::v1;
use std::ops::RangeInclusive;

pub(super) const PATH: &str = "/privacidade/ajustes";
const HOLIDAYS_MAX: usize = 50;
/// Yearly holidays are validated in a leap year, which has every possible day.
const LEAP_YEAR: i16 = 2024;

#[derive(Template)]
#[template(path = "privacy/settings.html")]
struct SettingsPage<'a> {
    req: &'a StaffRequest,
    is_officer: bool,
}

pub(super) async fn show(mut req: StaffRequest) -> PageResult {
    check_role(&req)?;
    if req.http.problem.is_none() || !acts_as_officer(&req) {
        let dpo_tasks = req.client.get_desk(v1::GetDeskRequest { read: Some(LOCAL) }).await.map_err(privacy_problem)?;
        let now = dpo_tasks.settings.unwrap_or_default();
        let fields = &mut req.http.fields;
        fields.replace("prontuarios", now.charts_per_hour);
        fields.replace("noite", now.night_from);
        fields.replace("manha", now.night_until);
        fields.replace("tentativas", now.failed_sign_ins);
        fields.replace("recusas", now.refused_reads);
        fields.replace("pequeno", if now.small_business { "1" } else { "" });
        let days: Vec<String> = now.holidays.iter().map(|day| day.rsplit('-').collect::<Vec<_>>().join("/")).collect();
        fields.replace("texto", days.join("\n"));
    }
    render_page(&req, PATH, &SettingsPage { req: &req, is_officer: acts_as_officer(&req) })
}

pub(super) async fn save(req: StaffRequest) -> PageResult {
    change_as_officer(&req, save_settings(&req)).await.or_show(req, show).await
}

async fn save_settings(req: &StaffRequest) -> Result<String, Problem> {
    let fields = &req.http.fields;
    let number = |name, range: RangeInclusive<u32>, what| {
        fields.get(name).parse().ok().filter(|number| range.contains(number)).ok_or_else(|| Problem::invalid(what))
    };
    let limit = |name| number(name, 5..=10_000, "Cada limite vai de 5 a 10.000.");
    let hour = |name| number(name, 0..=23, "As horas vão de 0 a 23.");
    let settings = v1::DeskSettings {
        charts_per_hour: limit("prontuarios")?,
        night_from: hour("noite")?,
        night_until: hour("manha")?,
        failed_sign_ins: limit("tentativas")?,
        refused_reads: limit("recusas")?,
        small_business: fields.has("pequeno"),
        holidays: parse_holidays(fields.get("texto"))?,
    };
    let request = v1::SetDeskSettingsRequest { header: None, settings: Some(settings) };
    req.client.set_desk_settings(request).await.map_err(privacy_problem)?;
    Ok(format!("{PATH}?salvo=1"))
}

fn parse_holidays(text: &str) -> Result<Vec<String>, Problem> {
    let typed = text.split([' ', '\n', ',', ';']).filter(|word| !word.is_empty());
    let unknown = |word| Problem::invalid(&format!("O feriado “{word}” não é uma data como 25/01 ou 09/02/2027."));
    let days: Vec<String> =
        typed.map(|word| parse_holiday(word).ok_or_else(|| unknown(word))).collect::<Result<_, _>>()?;
    if days.len() > HOLIDAYS_MAX {
        let what = format!("Cabem até {HOLIDAYS_MAX} feriados. Apague os dos anos que já passaram.");
        return Err(Problem::invalid(&what));
    }
    Ok(days)
}

/// Converts "25/01" or "09/02/2027" to the node's format.
fn parse_holiday(typed: &str) -> Option<String> {
    let date = |year, month: &str, day: &str| Date::new(year, month.parse().ok()?, day.parse().ok()?).ok();
    match typed.split('/').collect::<Vec<_>>()[..] {
        [day, month] => Some(date(LEAP_YEAR, month, day)?.strftime("%m-%d").to_string()),
        [day, month, year] => Some(date(year.parse().ok().filter(|year| *year >= 2_000)?, month, day)?.to_string()),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn holiday_input_is_parsed_as_day_then_month() {
        let read = |text| super::parse_holidays(text).ok();
        assert_eq!(read("25/1\n29/02, 09/02/2027"), Some(["01-25", "02-29", "2027-02-09"].map(String::from).into()));
        assert_eq!(["31/02", "01/25", "09/02/27", "Carnaval"].map(read), [None, None, None, None]);
    }
}
