//! `plantao privacy statistics`: counts of one year that identify nobody.

use super::view::{none_if_default, spreadsheet_report};
use crate::clinic::agenda::state_name;
use crate::exit::Exit;
use crate::failure::Result;
use crate::output::files::PrivateOutputFile;
use crate::output::{Report, Table};
use crate::session::Session;
use clap::Args;
use plantao_json::object;
use plantao_messages::{Lang, say};
use plantao_privacy::spreadsheets;
use plantao_proto::public::v1::statistics_cell::What;
use plantao_proto::public::v1::{AppointmentState, GetStatisticsRequest, GetStatisticsResponse, StatisticsCell};
use plantao_text::Phrase;
use std::path::PathBuf;

#[derive(Debug, Args)]
pub(super) struct StatisticsArgs {
    #[arg(long, value_name = "YEAR", value_parser = clap::value_parser!(u32).range(1_970..=9_998), help = "help-privacy-statistics-year")]
    year: u32,
    #[arg(long, value_name = "FILE", help = "help-privacy-statistics-to")]
    to: Option<PathBuf>,
}

pub(super) async fn run(StatisticsArgs { year, to }: StatisticsArgs, session: &Session) -> Result<Exit> {
    let cluster = session.cluster_without_provisional()?.with_timeout();
    let lang = session.out.lang;
    let file = to.as_deref().map(PrivateOutputFile::create).transpose()?;
    let counted = cluster.client().get_statistics(GetStatisticsRequest { read: cluster.read(), year }).await?;
    let Some(file) = file else { return session.print_list(&report(lang, year, &counted)) };
    let name = file.write_and_persist(spreadsheets::statistics_csv(year, &counted.cells).as_bytes())?;
    let advice = say!(lang, "privacy-small-cells-left-out");
    session.print_list(&spreadsheet_report(lang, &name, counted.cells.len(), advice, None))
}

fn booking_state(cell: &StatisticsCell) -> Option<AppointmentState> {
    let Some(What::BookingState(wire)) = &cell.what else { return None };
    Some(AppointmentState::try_from(*wire).unwrap_or_default())
}

fn record_kind(cell: &StatisticsCell) -> Option<&str> {
    let Some(What::RecordKind(kind)) = &cell.what else { return None };
    Some(kind)
}

fn statistics_cell_label(lang: Lang, cell: &StatisticsCell) -> String {
    let state = match booking_state(cell) {
        None => return format!("{}: {}", lang.localize(Phrase("record")), record_kind(cell).unwrap_or_default()),
        Some(AppointmentState::Booked) => Phrase("booked"),
        Some(AppointmentState::Arrived) => Phrase("arrived"),
        Some(AppointmentState::Closed) => Phrase("closed"),
        Some(AppointmentState::Cancelled) => Phrase("cancelled"),
        Some(AppointmentState::NoShow) => Phrase("no-show"),
        Some(AppointmentState::Unspecified) => Phrase("unknown"),
    };
    format!("{}: {}", lang.localize(Phrase("appointment")), lang.localize(state))
}

pub(super) fn report(lang: Lang, year: u32, counted: &GetStatisticsResponse) -> Report {
    let value = |cell: &StatisticsCell| {
        object! {
            month: u32 = cell.month,
            unit: &str = &cell.unit,
            age_band: Option<&str> = none_if_default(cell.age_band.as_str()),
            booking_state: Option<&str> = booking_state(cell).map(state_name),
            record_kind: Option<&str> = record_kind(cell),
            count: u32 = cell.count,
            patients: u32 = cell.patients,
        }
    };
    let head = object! { year: u32 = year };
    let footer = vec![say!(lang, "privacy-small-cells-left-out")];
    let table = Table::of(&counted.cells)
        .left(Phrase("privacy-month"), |cell| format!("{year}-{:02}", cell.month))
        .left(Phrase("unit"), |cell| &cell.unit)
        .left(Phrase("privacy-age-band"), |cell| &cell.age_band)
        .left(Phrase("what"), |cell| statistics_cell_label(lang, cell))
        .number(Phrase("count"), |cell| cell.count.to_string())
        .number(Phrase("privacy-patients"), |cell| cell.patients.to_string())
        .with_footer(footer);
    Report::many("statistics", "cells", counted.cells.iter().map(value), table)
        .with_head(head)
        .read_at(counted.as_of.as_ref())
}
