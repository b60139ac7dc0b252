//! `plantao unit|practitioner|room list|add|rename|retire`: the structure that bookings refer to.

mod add;
mod change;

use crate::exit::Exit;
use crate::failure::Result;
use crate::output::{Report, Table};
use crate::session::names::Names;
use crate::session::{Session, ids};
use crate::time::{self, ZONE_DEFAULT, Zone};
use clap::{Args, Subcommand};
use plantao_json::object;
use plantao_messages::{Lang, say};
use plantao_proto::public::v1::{AsOf, EntryKind, FormerName, Practitioner, Room, Unit};
use plantao_text::Phrase;

/// Units.
#[derive(Debug, Subcommand)]
pub(crate) enum UnitCommand {
    #[command(about = "help-directory-list-3")]
    List,
    #[command(about = "help-directory-add-3")]
    Add(add::UnitArgs),
    #[command(about = "help-directory-rename-3")]
    Rename(change::RenameArgs),
    #[command(about = "help-directory-retire-3")]
    Retire(change::RetireArgs),
    #[command(about = "help-directory-zone")]
    Zone(add::ZoneArgs),
}

/// Professionals.
#[derive(Debug, Subcommand)]
pub(crate) enum PractitionerCommand {
    #[command(about = "help-directory-list-2")]
    List(UnitFilter),
    #[command(about = "help-directory-add-2")]
    Add(add::AddToUnitArgs),
    #[command(about = "help-directory-rename-2")]
    Rename(change::RenameArgs),
    #[command(about = "help-directory-retire-2")]
    Retire(change::RetireArgs),
}

/// Rooms.
#[derive(Debug, Subcommand)]
pub(crate) enum RoomCommand {
    #[command(about = "help-directory-list")]
    List(UnitFilter),
    #[command(about = "help-directory-add")]
    Add(add::AddToUnitArgs),
    #[command(about = "help-directory-rename")]
    Rename(change::RenameArgs),
    #[command(about = "help-directory-retire")]
    Retire(change::RetireArgs),
}

#[derive(Debug, Args)]
pub(crate) struct UnitFilter {
    #[arg(long, value_name = "UNIT", help = "help-directory-of-unit")]
    unit: Option<String>,
}

/// Runs `plantao unit`.
pub(crate) async fn run_unit_command(command: UnitCommand, session: &Session) -> Result<Exit> {
    match command {
        UnitCommand::Add(args) => add::add_unit(args, session).await,
        UnitCommand::Rename(args) => change::rename_entry(EntryKind::Unit, args, session).await,
        UnitCommand::Retire(args) => change::retire_entry(EntryKind::Unit, args, session).await,
        UnitCommand::Zone(args) => add::set_unit_zone(args, session).await,
        UnitCommand::List => {
            let cluster = session.cluster()?;
            let (as_of, units) = cluster.units().await?;
            let zone = Zone::from_name(ZONE_DEFAULT)?.with_units(&cluster.unit_zones().await?);
            session.print_list(&unit_view(&zone, as_of.as_ref(), &units, session.out.lang))
        }
    }
}

/// Runs `plantao practitioner`.
pub(crate) async fn run_practitioner_command(command: PractitionerCommand, session: &Session) -> Result<Exit> {
    let unit = match command {
        PractitionerCommand::List(UnitFilter { unit }) => unit,
        PractitionerCommand::Rename(args) => return change::rename_entry(EntryKind::Practitioner, args, session).await,
        PractitionerCommand::Retire(args) => return change::retire_entry(EntryKind::Practitioner, args, session).await,
        PractitionerCommand::Add(args) => return add::add_practitioner(args, session).await,
    };
    let cluster = session.cluster()?;
    let unit = ids::resolve_optional_unit(&cluster, unit.as_deref()).await?;
    let (as_of, practitioners) = cluster.practitioners(unit).await?;
    let names = Names::load_directory(session, &cluster).await;
    let report = entries_report("practitioner_list", "practitioners", &practitioners, &names, session.out.lang);
    session.print_list(&report.read_at(as_of.as_ref()))
}

/// Runs `plantao room`.
pub(crate) async fn run_room_command(command: RoomCommand, session: &Session) -> Result<Exit> {
    let unit = match command {
        RoomCommand::List(UnitFilter { unit }) => unit,
        RoomCommand::Rename(args) => return change::rename_entry(EntryKind::Room, args, session).await,
        RoomCommand::Retire(args) => return change::retire_entry(EntryKind::Room, args, session).await,
        RoomCommand::Add(args) => return add::add_room(args, session).await,
    };
    let cluster = session.cluster()?;
    let unit = ids::resolve_optional_unit(&cluster, unit.as_deref()).await?;
    let (as_of, rooms) = cluster.rooms(unit).await?;
    let names = Names::load_directory(session, &cluster).await;
    session.print_list(&entries_report("room_list", "rooms", &rooms, &names, session.out.lang).read_at(as_of.as_ref()))
}

fn unit_view(zone: &Zone, as_of: Option<&AsOf>, units: &[Unit], lang: Lang) -> Report {
    let values = units.iter().map(|unit| {
        let own = zone.unit_zone(&unit.id);
        object! {
            id: String = ids::format_id(&unit.id),
            slug: &str = &unit.slug,
            name: &str = &unit.name,
            time_zone: &str = own.name(),
            retired_at: Option<String> = time::rfc3339_if_set(unit.retired_ms),
            former_names: Vec<&str> = former_names(&unit.former_names),
        }
    });
    let mut sorted: Vec<&Unit> = units.iter().collect();
    sorted.sort_by_cached_key(|unit| (unit.retired_ms != 0, natural_sort_key(&unit.slug)));
    // Time zones get no column, because scripts read the three existing columns as TSV.
    let zones =
        sorted.iter().map(|unit| (&unit.slug, zone.unit_zone(&unit.id))).filter(|(_, own)| own.name() != zone.name());
    let footer = zones.map(|(slug, own)| format!("{slug}: {}", own.name()));
    let table = Table::of(&sorted)
        .left(Phrase("slug"), |unit| &unit.slug)
        .left(Phrase("name"), |unit| display_name(&unit.name, unit.retired_ms, lang))
        .wide(Phrase("id"), |unit| ids::format_id(&unit.id))
        .with_footer(footer);
    Report::many("unit_list", "units", values, table).read_at(as_of)
}

pub(super) fn former_names(names: &[FormerName]) -> Vec<&str> {
    names.iter().map(|former| former.name.as_str()).collect()
}

/// Marks a retired entry in its name instead of a new column, because scripts read the columns as TSV.
fn display_name(name: &str, retired_ms: i64, lang: Lang) -> String {
    if retired_ms == 0 { name.to_owned() } else { say!(lang, "cli-retired", name) }
}

/// Returns a case-insensitive key for natural order: `sala-2` before `sala-10`.
fn natural_sort_key(text: &str) -> Vec<(String, u64)> {
    let text = plantao_net::normalize::fold_case_and_accents(text);
    let mut parts = Vec::new();
    let mut rest = text.as_str();
    while !rest.is_empty() {
        let letters = rest.find(|c: char| c.is_ascii_digit()).unwrap_or(rest.len());
        let (word, after) = rest.split_at(letters);
        let digits = after.find(|c: char| !c.is_ascii_digit()).unwrap_or(after.len());
        let (number, after) = after.split_at(digits);
        parts.push((word.to_owned(), number.parse().unwrap_or(0)));
        rest = after;
    }
    parts
}

/// The fields that professionals, rooms and units have in common. A unit has no `unit_id`.
#[derive(Default)]
struct DirectoryEntry<'a> {
    id: &'a [u8],
    unit_id: &'a [u8],
    name: &'a str,
    label: &'a str,
    retired_ms: i64,
    former_names: &'a [FormerName],
}

impl<'a> From<&'a Practitioner> for DirectoryEntry<'a> {
    fn from(Practitioner { id, unit_id, name, label, retired_ms, former_names, .. }: &'a Practitioner) -> Self {
        Self { id, unit_id, name, label, retired_ms: *retired_ms, former_names }
    }
}

impl<'a> From<&'a Room> for DirectoryEntry<'a> {
    fn from(Room { id, unit_id, name, label, retired_ms, former_names, .. }: &'a Room) -> Self {
        Self { id, unit_id, name, label, retired_ms: *retired_ms, former_names }
    }
}

fn entries_report<'a, T>(kind: &'static str, key: &'static str, entries: &'a [T], names: &Names, lang: Lang) -> Report
where
    &'a T: Into<DirectoryEntry<'a>>,
{
    let rows: Vec<DirectoryEntry> = entries.iter().map(Into::into).collect();
    let values = rows.iter().map(|entry| {
        object! {
            id: String = ids::format_id(entry.id),
            unit_id: String = ids::format_id(entry.unit_id),
            name: &str = entry.name,
            label: &str = entry.label,
            retired_at: Option<String> = time::rfc3339_if_set(entry.retired_ms),
            former_names: Vec<&str> = former_names(entry.former_names),
        }
    });
    let mut sorted = Vec::from_iter(&rows);
    sorted.sort_by_cached_key(|DirectoryEntry { unit_id, retired_ms, name, label, .. }| {
        (names.name_or_id(unit_id), *retired_ms != 0, natural_sort_key(name), natural_sort_key(label))
    });
    let table = Table::of(&sorted)
        .left(Phrase("label"), |entry| entry.label)
        .left(Phrase("name"), |entry| display_name(entry.name, entry.retired_ms, lang))
        .left(Phrase("id"), |entry| ids::format_id(entry.id))
        .wide(Phrase("unit"), |entry| names.name_or_id(entry.unit_id));
    Report::many(kind, key, values, table)
}

#[cfg(test)]
pub(crate) mod samples {
    //! Fixed answers for golden files.
    use super::*;
    use crate::golden::{id, sample_as_of};

    pub(crate) fn unit_list_report(lang: Lang) -> Report {
        let unit = |byte, slug: &str, name: &str| Unit {
            id: id(byte),
            slug: slug.into(),
            name: name.into(),
            ..Unit::default()
        };
        unit_view(
            &crate::golden::zone(),
            Some(&sample_as_of()),
            &[unit(1, "centro", "Clínica Centro"), unit(2, "jardins", "Jardins\u{1b}[31m\u{202e}")],
            lang,
        )
    }

    pub(crate) fn room_list_report(lang: Lang) -> Report {
        let room = |byte, label: &str| Room {
            id: id(byte),
            unit_id: id(1),
            name: format!("Sala {byte}"),
            label: label.into(),
            ..Room::default()
        };
        let rooms = [
            room(3, "centro-sala-1"),
            room(4, "centro-sala-2"),
            Room { retired_ms: sample_as_of().time_ms, ..room(2, "centro-laser") },
        ];
        entries_report("room_list", "rooms", &rooms, &Names::sample([(1, "Clínica Centro")]), lang)
            .read_at(Some(&sample_as_of()))
    }

    #[test]
    fn names_sort_in_natural_order() {
        let mut names = ["sala-10", "Sala-2", "sala-1a", "", "10", "9", "sala"];
        names.sort_by_cached_key(|name| natural_sort_key(name));
        assert_eq!(names, ["", "9", "10", "sala", "sala-1a", "Sala-2", "sala-10"]);
    }
}
