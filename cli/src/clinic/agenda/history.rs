//! `plantao agenda history`: every version of one booking, and why it changed.

use super::{BookingFormatter, author_name, load_directory_names, parse_appointment_id, slot_json};
use crate::exit::Exit;
use crate::failure::Result;
use crate::output::{Cell, Report, Table};
use crate::session::{Session, ids};
use crate::time;
use clap::Args;
use itertools::Itertools;
use plantao_json::{Object, object};
use plantao_messages::say;
use plantao_proto::public::v1::{Appointment, AppointmentVersion, ListAppointmentVersionsResponse};
use plantao_text::Phrase;
use std::collections::BTreeSet;

#[derive(Debug, Args)]
pub(crate) struct HistoryArgs {
    #[arg(help = "help-agenda-step-appointment")]
    appointment: String,
}

pub(super) async fn run(args: HistoryArgs, session: &Session) -> Result<Exit> {
    let cluster = session.cluster()?;
    let id = parse_appointment_id(&args.appointment)?;
    let response = cluster.appointment_versions(id).await?;
    let names = &load_directory_names(session, &cluster, []).await;
    let formatter = BookingFormatter { lang: session.out.lang, zone: &session.unit_zones(&cluster).await?, names };
    session.print_list(&history_report(&formatter, &ids::format_id(id.as_bytes()), &response))
}

/// Converts a version to a booking, so that their common fields are shown in the same way.
fn version_to_booking(one: &AppointmentVersion) -> Appointment {
    Appointment { slot: one.slot.clone(), state: one.state, encaixe: one.encaixe, ..Appointment::default() }
}

fn to_json(one: &AppointmentVersion) -> Object {
    object! {
        version: u32 = one.version,
        at: Option<String> = time::rfc3339(one.at_ms),
        author_id: String = ids::format_id(&one.author_id),
        author: Option<&str> = (!one.author.is_empty()).then_some(one.author.as_str()),
        service: &str = one.service.as_str(),
        confirmed: bool = one.confirmed,
        reason: &str = one.reason.as_str(),
        restored_version: Option<u32> = (one.restored_version > 0).then_some(one.restored_version),
        ..slot_json(&version_to_booking(one)),
    }
}

fn history_report(formatter: &BookingFormatter<'_>, id: &str, response: &ListAppointmentVersionsResponse) -> Report {
    let BookingFormatter { lang, zone, names } = *formatter;
    let slot = |one: &AppointmentVersion| one.slot.clone().unwrap_or_default();
    let zone_of = |one: &AppointmentVersion| zone.unit_zone(&slot(one).unit_id);
    let head = object! {
        appointment_id: &str = id,
        patient_id: String = ids::format_id(&response.patient_id),
        older_missing: bool = response.older_missing,
    };
    let zones = BTreeSet::from_iter(response.versions.iter().map(|one| zone_of(one).name_with_abbreviation(one.at_ms)));
    let zones = (!zones.is_empty()).then(|| say!(lang, "cli-time-zones", zones = zones.iter().join(", ")));
    let footer = zones.into_iter().chain(response.older_missing.then(|| say!(lang, "undo-older-missing")));
    let table = Table::of(&response.versions)
        .number(Phrase("version"), |one| Cell::version(one.version))
        .left(Phrase("at"), |one| zone_of(one).format_minute_with_zone(one.at_ms, lang))
        .left(Phrase("start"), |one| zone_of(one).format_minute_with_zone(slot(one).start_ms, lang))
        .left(Phrase("practitioner"), |one| names.name_or_id(&slot(one).practitioner_id))
        .left(Phrase("room"), |one| names.name_or_id(&slot(one).room_id))
        .left(Phrase("state"), |one| formatter.state_cell(&version_to_booking(one)))
        .wide(Phrase("encaixe"), |one| Cell::yes_or_no(lang, one.encaixe))
        .left(Phrase("reason"), |one| {
            let restored =
                (one.restored_version > 0).then(|| say!(lang, "undo-restored", version = one.restored_version));
            [restored.unwrap_or_default(), one.reason.clone()].iter().filter(|text| !text.is_empty()).join(": ")
        })
        .left(Phrase("author"), |one| author_name(&one.author, &one.author_id))
        .wide(Phrase("confirmed"), |one| Cell::yes_or_no(lang, one.confirmed))
        .wide(Phrase("service"), |one| &one.service)
        .with_footer(footer);
    Report::many("appointment_history", "versions", response.versions.iter().map(to_json), table)
        .with_head(head)
        .read_at(response.as_of.as_ref())
}

#[cfg(test)]
pub(crate) mod samples {
    //! Fixed responses for golden files: a booking that was made, cancelled by mistake, and restored.
    use super::*;
    use crate::golden::{SAMPLE_TIME_MS, id, sample_as_of, zone};
    use crate::session::names::Names;
    use plantao_messages::Lang;
    use plantao_proto::public::v1::{AppointmentState, Slot};

    pub(crate) fn sample_report(lang: Lang) -> Report {
        let version = |version: u32, state: AppointmentState, reason: &str, restored_version| AppointmentVersion {
            version,
            at_ms: SAMPLE_TIME_MS + i64::from(version) * 600_000,
            author_id: id(7),
            author: if version > 2 { "julia".into() } else { String::new() },
            slot: Some(Slot {
                unit_id: id(1),
                practitioner_id: id(5),
                room_id: id(6),
                start_ms: SAMPLE_TIME_MS + 86_400_000,
                end_ms: SAMPLE_TIME_MS + 88_200_000,
            }),
            state: state.into(),
            encaixe: false,
            reason: reason.into(),
            restored_version,
            service: "Retorno".into(),
            ..AppointmentVersion::default()
        };
        let response = ListAppointmentVersionsResponse {
            as_of: Some(sample_as_of()),
            patient_id: id(9),
            versions: vec![
                version(4, AppointmentState::Booked, "cancelado por engano", 2),
                version(3, AppointmentState::Cancelled, "engano\u{1b}[2J", 0),
                version(2, AppointmentState::Booked, "", 0),
            ],
            older_missing: true,
        };
        let zone = zone();
        let names = Names::sample([(5, "Ana Souza")]);
        history_report(&BookingFormatter { lang, zone: &zone, names: &names }, &ids::format_id(&[2; 16]), &response)
    }
}
