//! `plantao agenda history`: every version of one booking, and why it changed.

use super::{People, appointment, author, directory, slot_value};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::ids;
use crate::output::json::list_head;
use crate::output::{Cell, Column, Items, Report, Table};
use crate::session::Session;
use crate::when;
use clap::Args;
use plantao_message::{Phrase, text};
use plantao_proto::public::v1::{Appointment, AppointmentVersion, ListAppointmentVersionsResponse};
use plantao_text::say;
use serde_json::Value;
use std::collections::BTreeSet;

/// Which.
#[derive(Debug, Args)]
pub(crate) struct HistoryArgs {
    #[arg(help = "help-agenda-step-appointment")]
    appointment: String,
}

pub(super) async fn run(args: HistoryArgs, session: &Session) -> Result<Exit, Failure> {
    let cluster = session.cluster()?;
    let id = appointment(&args.appointment)?;
    let found = cluster.appointment_versions(id).await?;
    let names = directory(session, &cluster).await;
    let people = People { lang: session.out.lang, zone: &session.unit_zones(&cluster).await?, names: &names };
    session.list(&view(&people, &ids::text(id.as_bytes()), &found))
}

/// Converts a version to a booking, so that their common fields are shown in the same way.
fn booking(one: &AppointmentVersion) -> Appointment {
    Appointment { slot: one.slot.clone(), state: one.state, encaixe: one.encaixe, ..Appointment::default() }
}

fn value(one: &AppointmentVersion) -> Value {
    let mut value = slot_value(&booking(one));
    value["version"] = one.version.into();
    value["at"] = when::rfc3339(one.at_ms).into();
    value["author_id"] = ids::text(&one.author_id).into();
    value["author"] = (!one.author.is_empty()).then_some(one.author.as_str()).into();
    value["service"] = one.service.as_str().into();
    value["confirmed"] = one.confirmed.into();
    value["reason"] = one.reason.as_str().into();
    value["restored_version"] = (one.restored_version > 0).then_some(one.restored_version).into();
    value
}

fn view(people: &People<'_>, id: &str, found: &ListAppointmentVersionsResponse) -> Report {
    let told = |say| people.lang.say(&say);
    let zone_of = |one: &AppointmentVersion| people.zone.of_unit(&one.slot.clone().unwrap_or_default().unit_id);
    let row = |one: &AppointmentVersion| {
        let (slot, zone) = (one.slot.clone().unwrap_or_default(), zone_of(one));
        let restored = (one.restored_version > 0).then(|| told(text!("undo-restored", version = one.restored_version)));
        let reason = [restored.unwrap_or_default(), one.reason.clone()];
        let reason: Vec<String> = reason.into_iter().filter(|text| !text.is_empty()).collect();
        vec![
            Cell::version(one.version),
            zone.minute_named(one.at_ms, people.lang).into(),
            zone.minute_named(slot.start_ms, people.lang).into(),
            people.names.of(&slot.practitioner_id).into(),
            people.names.of(&slot.room_id).into(),
            people.state(&booking(one)),
            people.yes_or_no(one.encaixe),
            reason.join(": ").into(),
            author(&one.author, &one.author_id).into(),
            people.yes_or_no(one.confirmed),
            one.service.as_str().into(),
        ]
    };
    let mut head = list_head(found.as_of.as_ref());
    head.insert("appointment_id".to_owned(), id.into());
    head.insert("patient_id".to_owned(), ids::text(&found.patient_id).into());
    head.insert("older_missing".to_owned(), found.older_missing.into());
    let columns = vec![
        Column::number(Phrase("version")),
        Column::of(Phrase("at")),
        Column::of(Phrase("start")),
        Column::of(Phrase("practitioner")),
        Column::of(Phrase("room")),
        Column::of(Phrase("state")),
        Column::of(Phrase("encaixe")).wide(),
        Column::of(Phrase("reason")),
        Column::of(Phrase("author")),
        Column::of(Phrase("confirmed")).wide(),
        Column::of(Phrase("service")).wide(),
    ];
    let zones: BTreeSet<String> = found.versions.iter().map(|one| zone_of(one).names_at(one.at_ms)).collect();
    let zones =
        (!zones.is_empty()).then(|| say!(people.lang, "cli-time-zones", zones = Vec::from_iter(zones).join(", ")));
    let footer = zones.into_iter().chain(found.older_missing.then(|| told(text!("undo-older-missing")))).collect();
    Report {
        kind: "appointment_history",
        head,
        items: Items::Many("versions", found.versions.iter().map(value).collect()),
        table: Table { footer, ..Table::new(columns, found.versions.iter().map(row).collect()) },
    }
}

#[cfg(test)]
pub(crate) mod samples {
    //! Fixed responses for golden files: a booking that was made, cancelled by mistake, and restored.
    use super::*;
    use crate::golden::{MOMENT, at, id, zone};
    use crate::names::Names;
    use plantao_proto::public::v1::{AppointmentState, Slot};
    use plantao_text::Lang;

    pub(crate) fn some(lang: Lang) -> Report {
        let version = |version: u32, state: AppointmentState, reason: &str, restored_version| AppointmentVersion {
            version,
            at_ms: MOMENT + i64::from(version) * 600_000,
            author_id: id(7),
            author: if version > 2 { "julia".into() } else { String::new() },
            slot: Some(Slot {
                unit_id: id(1),
                practitioner_id: id(5),
                room_id: id(6),
                start_ms: MOMENT + 86_400_000,
                end_ms: MOMENT + 88_200_000,
            }),
            state: state.into(),
            encaixe: false,
            reason: reason.into(),
            restored_version,
            service: "Retorno".into(),
            ..AppointmentVersion::default()
        };
        let found = ListAppointmentVersionsResponse {
            as_of: Some(at()),
            patient_id: id(9),
            versions: vec![
                version(4, AppointmentState::Booked, "cancelado por engano", 2),
                version(3, AppointmentState::Cancelled, "engano\u{1b}[2J", 0),
                version(2, AppointmentState::Booked, "", 0),
            ],
            older_missing: true,
        };
        let (zone, names) = (zone(), Names::fixed([(5, "Ana Souza")]));
        view(&People { lang, zone: &zone, names: &names }, &ids::text(&[2; 16]), &found)
    }
}
