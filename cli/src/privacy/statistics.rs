//! `plantao privacy statistics`: counts of one year that identify nobody.

use super::view::{none_if_default, spreadsheet_report};
use crate::clinic::agenda::state_name;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::output::files::PrivateOutputFile;
use crate::output::json::report_as_of_fields;
use crate::output::{Cell, Column, Items, Report, Table};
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

pub(super) async fn run(StatisticsArgs { year, to }: StatisticsArgs, session: &Session) -> Result<Exit, Failure> {
    let cluster = session.cluster_without_provisional()?.with_timeout();
    let lang = session.out.lang;
    let file = to.as_deref().map(PrivateOutputFile::create).transpose()?;
    let counted =
        cluster.client().get_statistics(GetStatisticsRequest { read: Some(cluster.read_options()), year }).await?;
    let Some(file) = file else { return session.print_list(&report(lang, year, &counted)) };
    let name = file.write_and_persist(spreadsheets::statistics_csv(year, &counted.cells).as_bytes())?;
    session.print_list(&spreadsheet_report(
        lang,
        &name,
        counted.cells.len(),
        say!(lang, "privacy-small-cells-left-out"),
    ))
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
    let row = |cell: &StatisticsCell| {
        let month = format!("{year}-{:02}", cell.month);
        let label = statistics_cell_label(lang, cell);
        let [count, patients] = [cell.count, cell.patients].map(|count| count.to_string());
        [month, cell.unit.clone(), cell.age_band.clone(), label, count, patients].map(Cell::from).into()
    };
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
    let mut columns = Vec::from(
        [Phrase("privacy-month"), Phrase("unit"), Phrase("privacy-age-band"), Phrase("what")].map(Column::left),
    );
    columns.extend([Phrase("count"), Phrase("privacy-patients")].map(Column::number));
    let head = object! { year: u32 = year, ..report_as_of_fields(counted.as_of.as_ref()) };
    let footer = vec![say!(lang, "privacy-small-cells-left-out")];
    Report {
        kind: "statistics",
        head,
        items: Items::Many("cells", counted.cells.iter().map(value).collect()),
        table: Table { footer, ..Table::new(columns, counted.cells.iter().map(row).collect()) },
    }
}
