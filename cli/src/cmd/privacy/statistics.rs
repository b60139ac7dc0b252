//! `plantao privacy statistics`: counts of one year that identify nobody.

use super::view::{if_set, sheet};
use crate::cmd::agenda::state_name;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::output::files::NewFile;
use crate::output::json::list_head;
use crate::output::{Cell, Column, Items, Report, Table};
use crate::session::Session;
use clap::Args;
use plantao_client::desk::sheets;
use plantao_proto::public::v1::statistics_cell::What;
use plantao_proto::public::v1::{AppointmentState, GetStatisticsRequest, GetStatisticsResponse, StatisticsCell};
use plantao_text::desk::{self as say, DeskWord};
use plantao_text::{Lang, Word};
use serde_json::json;
use std::path::PathBuf;

/// Which year, and where to.
#[derive(Debug, Args)]
pub(super) struct StatisticsArgs {
    /// The year to count
    #[arg(long, value_name = "YEAR", value_parser = clap::value_parser!(u32).range(1_970..=9_998))]
    year: u32,
    /// Write a spreadsheet (CSV) to this file instead; it must not exist
    #[arg(long, value_name = "FILE")]
    to: Option<PathBuf>,
}

pub(super) async fn run(StatisticsArgs { year, to }: StatisticsArgs, session: &Session) -> Result<Exit, Failure> {
    let (cluster, lang) = (session.decided_cluster()?.patiently(), session.out.lang);
    let file = to.as_deref().map(NewFile::create).transpose()?;
    let counted = cluster.client().get_statistics(GetStatisticsRequest { read: Some(cluster.read()), year }).await?;
    let Some(file) = file else { return session.list(&report(lang, year, &counted)) };
    let name = file.keep_with(sheets::statistics(year, &counted.cells).as_bytes())?;
    session.list(&sheet(lang, &name, counted.cells.len(), say::small_cells_left_out(lang)))
}

fn booking_state(cell: &StatisticsCell) -> Option<AppointmentState> {
    let Some(What::BookingState(wire)) = &cell.what else { return None };
    Some(AppointmentState::try_from(*wire).unwrap_or_default())
}

fn record_kind(cell: &StatisticsCell) -> Option<&str> {
    let Some(What::RecordKind(kind)) = &cell.what else { return None };
    Some(kind)
}

fn describe(lang: Lang, cell: &StatisticsCell) -> String {
    let state = match booking_state(cell) {
        None => return format!("{}: {}", lang.word(Word::Record), record_kind(cell).unwrap_or_default()),
        Some(AppointmentState::Booked) => Word::Booked,
        Some(AppointmentState::Arrived) => Word::Arrived,
        Some(AppointmentState::Closed) => Word::Closed,
        Some(AppointmentState::Cancelled) => Word::Cancelled,
        Some(AppointmentState::NoShow) => Word::NoShow,
        Some(AppointmentState::Unspecified) => DeskWord::Unknown.into(),
    };
    format!("{}: {}", lang.word(Word::Appointment), lang.word(state))
}

pub(super) fn report(lang: Lang, year: u32, counted: &GetStatisticsResponse) -> Report {
    let row = |cell: &StatisticsCell| {
        let (month, what) = (format!("{year}-{:02}", cell.month), describe(lang, cell));
        let [count, patients] = [cell.count, cell.patients].map(|count| count.to_string());
        [month, cell.unit.clone(), cell.age_band.clone(), what, count, patients].map(Cell::from).into()
    };
    let value = |cell: &StatisticsCell| {
        json!({
            "month": cell.month, "unit": cell.unit, "age_band": if_set(cell.age_band.as_str()),
            "booking_state": booking_state(cell).map(state_name), "record_kind": record_kind(cell),
            "count": cell.count, "patients": cell.patients,
        })
    };
    let mut columns =
        Vec::from([DeskWord::Month.into(), Word::Unit, DeskWord::AgeBand.into(), Word::What].map(Column::of));
    columns.extend([Word::Count, DeskWord::Patients.into()].map(Column::number));
    let mut head = list_head(counted.as_of.as_ref());
    head.insert("year".to_owned(), year.into());
    let footer = vec![say::small_cells_left_out(lang)];
    Report {
        kind: "statistics",
        head,
        items: Items::Many("cells", counted.cells.iter().map(value).collect()),
        table: Table { footer, ..Table::new(columns, counted.cells.iter().map(row).collect()) },
    }
}
