//! `plantao privacy settings`: the alert thresholds, and the calendar for deadlines.

use super::view::format_day;
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::output::{Cell, Report, Table};
use crate::session::Session;
use crate::time;
use clap::builder::{PossibleValuesParser, TypedValueParser as _};
use clap::{Args, value_parser};
use jiff::civil::Date;
use plantao_json::object;
use plantao_messages::{Lang, say};
use plantao_proto::public::v1::{DeskSettings, SetDeskSettingsRequest};
use plantao_text::Phrase;

/// Without an option, the command only shows the settings.
#[derive(Debug, Default, PartialEq, Eq, Args)]
pub(super) struct SettingsArgs {
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(5..=10_000), help = "help-privacy-settings-charts-per-hour")]
    charts_per_hour: Option<u32>,
    #[arg(long, value_name = "HOUR", value_parser = value_parser!(u32).range(0..=23), help = "help-privacy-settings-night-from")]
    night_from: Option<u32>,
    #[arg(long, value_name = "HOUR", value_parser = value_parser!(u32).range(0..=23), help = "help-privacy-settings-night-until")]
    night_until: Option<u32>,
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(5..=10_000), help = "help-privacy-settings-failed-sign-ins")]
    failed_sign_ins: Option<u32>,
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(5..=10_000), help = "help-privacy-settings-refused-reads")]
    refused_reads: Option<u32>,
    #[arg(long, value_name = "ANSWER", value_parser = PossibleValuesParser::new(["yes", "no"]).map(|it| it == "yes"), help = "help-privacy-settings-small-business")]
    small_business: Option<bool>,
    #[arg(long, value_name = "DATE", value_parser = parse_holiday, help = "help-privacy-settings-add-holiday")]
    add_holiday: Vec<String>,
    #[arg(long, value_name = "DATE", value_parser = parse_holiday, help = "help-privacy-settings-remove-holiday")]
    remove_holiday: Vec<String>,
}

pub(super) async fn run(args: SettingsArgs, session: &Session) -> Result<Exit> {
    let cluster = session.cluster_without_provisional()?;
    let lang = session.out.lang;
    if args == SettingsArgs::default() {
        return session.print_list(&report(lang, &super::fetch_duties(&cluster).await?.settings.unwrap_or_default()));
    }
    let settings =
        args.apply_to(super::fetch_duties(&cluster.with_fresh_reads()).await?.settings.unwrap_or_default())?;
    let request = SetDeskSettingsRequest { header: None, settings: Some(settings.clone()) };
    cluster.set_desk_settings(&session.new_write_header()?, request).await?;
    session.print_list(&report(lang, &settings))
}

impl SettingsArgs {
    fn apply_to(self, current: DeskSettings) -> Result<DeskSettings> {
        let mut holidays = current.holidays;
        if self.remove_holiday.iter().any(|holiday| !holidays.contains(holiday)) {
            return Err(Failure::bad_value("--remove-holiday", Phrase("cli-cluster-no-such-holiday")));
        }
        holidays.retain(|holiday| !self.remove_holiday.contains(holiday));
        holidays.extend(self.add_holiday);
        holidays.sort();
        holidays.dedup();
        Ok(DeskSettings {
            charts_per_hour: self.charts_per_hour.unwrap_or(current.charts_per_hour),
            night_from: self.night_from.unwrap_or(current.night_from),
            night_until: self.night_until.unwrap_or(current.night_until),
            failed_sign_ins: self.failed_sign_ins.unwrap_or(current.failed_sign_ins),
            refused_reads: self.refused_reads.unwrap_or(current.refused_reads),
            small_business: self.small_business.unwrap_or(current.small_business),
            holidays,
        })
    }
}

/// Parses a holiday into its wire format, `MM-DD` or `YYYY-MM-DD`.
fn parse_holiday(text: &str) -> Result<String, &'static str> {
    let date = |text: &str| Date::strptime("%Y-%m-%d", time::parse_birth_date(text)).ok();
    // In a leap year, every day of the calendar exists.
    let yearly = [format!("2024-{text}"), format!("{text}/2024")].iter().find_map(|text| date(text));
    let once = date(text).filter(|date| date.year() >= 2_000).map(|date| date.to_string());
    once.or(yearly.map(|date| date.strftime("%m-%d").to_string())).ok_or(Phrase("cli-holiday-mm-dd").local())
}

pub(super) fn report(lang: Lang, settings: &DeskSettings) -> Report {
    let DeskSettings { charts_per_hour, night_from, night_until, failed_sign_ins, refused_reads, .. } = *settings;
    let night = match night_from == night_until {
        true => lang.localize(Phrase("privacy-off")).to_owned(),
        false => say!(lang, "privacy-night-hours", from = night_from, until = night_until),
    };
    let holiday = |text: &String| match text.split_once('-') {
        Some((month, day)) if lang == Lang::PtBr && month.len() == 2 => format!("{day}/{month}"),
        _ => format_day(lang, text),
    };
    let fields = vec![
        (Phrase("privacy-charts-per-hour"), charts_per_hour.to_string().into()),
        (Phrase("privacy-night-hours-word"), night.into()),
        (Phrase("privacy-failed-sign-ins"), failed_sign_ins.to_string().into()),
        (Phrase("privacy-refused-reads"), refused_reads.to_string().into()),
        (Phrase("privacy-small-business"), Cell::yes_or_no(lang, settings.small_business)),
        (Phrase("privacy-holidays"), settings.holidays.iter().map(holiday).collect::<Vec<_>>().join(", ").into()),
    ];
    let value = object! {
        charts_per_hour: u32 = charts_per_hour,
        night_from: u32 = night_from,
        night_until: u32 = night_until,
        failed_sign_ins: u32 = failed_sign_ins,
        refused_reads: u32 = refused_reads,
        small_business: bool = settings.small_business,
        holidays: &[String] = &settings.holidays,
    };
    Report::one("desk_settings", "settings", value, Table::from_fields(lang, fields))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn holiday_must_be_a_valid_date_in_either_field_order() {
        for (typed, sent) in [("25/01", "01-25"), ("01-25", "01-25"), ("29/02", "02-29"), ("09/02/2027", "2027-02-09")]
        {
            assert_eq!(parse_holiday(typed).as_deref(), Ok(sent));
        }
        for typed in ["", "25-01", "31/04", "09/02/27", "2027-02-30", "carnaval"] {
            assert!(parse_holiday(typed).is_err(), "{typed}");
        }
    }
}
