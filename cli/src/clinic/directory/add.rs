//! Commands that change the directory. Ids follow from labels as in `plantao import`, so a later import finds them.

use super::DirectoryEntry;
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::session::calls::ClusterCalls;
use crate::session::idempotence::Differences;
use crate::session::options::WriteOptions;
use crate::session::{Session, WriteTarget, ids};
use crate::time::{self, ZONE_DEFAULT, Zone};
use clap::Args;
use plantao_client::WriteConfirmation;
use plantao_net::id::LabelKind;
use plantao_net::identity::{Slug, WHOLE_CLUSTER};
use plantao_proto::public::v1;
use plantao_text::{Phrase, code, text};

#[derive(Debug, Args)]
pub(crate) struct UnitArgs {
    #[arg(value_name = "UNIT", help = "help-directory-add-zone-unit")]
    slug: Slug,
    #[arg(long, help = "help-person-change-name")]
    name: String,
    #[command(flatten)]
    write: WriteOptions,
}

#[derive(Debug, Args)]
pub(crate) struct AddToUnitArgs {
    #[arg(help = "help-directory-add-in-unit-label")]
    label: String,
    #[arg(long, value_name = "UNIT", help = "help-directory-add-in-unit")]
    unit: String,
    #[arg(long, help = "help-person-change-name")]
    name: String,
    #[command(flatten)]
    write: WriteOptions,
}

#[derive(Debug, Args)]
pub(crate) struct ZoneArgs {
    #[arg(value_name = "UNIT", help = "help-directory-add-zone-unit")]
    unit: String,
    #[arg(value_name = "ZONE", help = "help-directory-add-zone-name")]
    name: String,
    #[command(flatten)]
    write: WriteOptions,
}

pub(super) async fn set_unit_zone(args: ZoneArgs, session: &Session) -> Result<Exit> {
    let new = Zone::from_name(&args.name)?;
    let cluster = session.cluster()?;
    let unit = ids::resolve_unit(&cluster, &args.unit).await?;
    let header = session.write_header(&args.write)?;
    let former = Zone::from_name(ZONE_DEFAULT)?.with_units(&cluster.unit_zones().await?).unit_zone(&unit.to_wire());
    let zone = Some(v1::UnitZone { unit_id: unit.to_wire(), name: new.name().to_owned() });
    let written = cluster.set_unit_zone(&header, v1::SetUnitZoneRequest { header: None, zone }).await;
    let exit = session.print_write_outcome(WriteTarget { action: "unit.zone", object: unit }, &header, written)?;
    let lang = session.out.lang;
    let now_ms = time::now_ms();
    if former.format_minute(now_ms, lang) != new.format_minute(now_ms, lang) {
        session.hint(text!("cli-zone-changed", former = former.name()));
    }
    Ok(exit)
}

pub(super) async fn add_unit(args: UnitArgs, session: &Session) -> Result<Exit> {
    if args.slug.as_str() == WHOLE_CLUSTER {
        return Err(Failure::bad_value("UNIT", Phrase("cli-in-certificates-name-means-all")));
    }
    let id = ids::parse_id(Phrase("unit"), LabelKind::Unit, args.slug.as_str())?;
    let header = session.write_header(&args.write)?;
    let display_name = format!("{} ({})", args.name, args.slug);
    let slug = args.slug.to_string();
    let name = args.name;
    let cluster = session.cluster()?;
    let unit = Some(v1::Unit { id: id.to_wire(), slug, name: name.clone(), ..Default::default() });
    let written = cluster.register_unit(&header, v1::RegisterUnitRequest { header: None, unit }).await;
    if entry_may_exist(&written)
        && let (_, units) = cluster.units().await?
        && let Some(existing) = units.into_iter().find(|existing| existing.id == id.to_wire())
    {
        let existing = DirectoryEntry { name: &existing.name, retired_ms: existing.retired_ms, ..Default::default() };
        let wanted = DirectoryEntry { name: &name, label: args.slug.as_str(), ..Default::default() };
        check_matches_request("unit", existing, wanted, &cluster).await?;
    }
    let is_new = written.as_ref().is_ok_and(|done| done.changed);
    let target = WriteTarget { action: "unit.add", object: id };
    let exit = session.print_directory_addition(Phrase("unit"), &display_name, target, &header, written)?;
    if is_new {
        session.hint(text!("cli-zone-of-new-unit", unit = args.slug));
    }
    Ok(exit)
}

pub(super) async fn add_practitioner(args: AddToUnitArgs, session: &Session) -> Result<Exit> {
    let AddToUnitArgs { label, unit, name, write } = args;
    let cluster = session.cluster()?;
    let id = ids::parse_id(Phrase("practitioner"), LabelKind::Practitioner, &label)?;
    let unit_id = ids::resolve_unit(&cluster, &unit).await?.to_wire();
    let display_name = format!("{name} ({label})");
    let requested = v1::Practitioner { id: id.to_wire(), unit_id, name, label, ..Default::default() };
    let practitioner = Some(requested.clone());
    let header = session.write_header(&write)?;
    let request = v1::RegisterPractitionerRequest { header: None, practitioner };
    let written = cluster.register_practitioner(&header, request).await;
    if entry_may_exist(&written)
        && let (_, practitioners) = cluster.practitioners(None).await?
        && let Some(existing) = practitioners.iter().find(|existing| existing.id == requested.id)
    {
        check_matches_request("practitioner", existing.into(), (&requested).into(), &cluster).await?;
    }
    let target = WriteTarget { action: "practitioner.add", object: id };
    session.print_directory_addition(Phrase("practitioner"), &display_name, target, &header, written)
}

pub(super) async fn add_room(args: AddToUnitArgs, session: &Session) -> Result<Exit> {
    let AddToUnitArgs { label, unit, name, write } = args;
    let cluster = session.cluster()?;
    let id = ids::parse_id(Phrase("room"), LabelKind::Room, &label)?;
    let unit_id = ids::resolve_unit(&cluster, &unit).await?.to_wire();
    let display_name = format!("{name} ({label})");
    let requested = v1::Room { id: id.to_wire(), unit_id, name, label, ..Default::default() };
    let room = Some(requested.clone());
    let header = session.write_header(&write)?;
    let written = cluster.register_room(&header, v1::RegisterRoomRequest { header: None, room }).await;
    if entry_may_exist(&written)
        && let (_, rooms) = cluster.rooms(None).await?
        && let Some(existing) = rooms.iter().find(|existing| existing.id == requested.id)
    {
        check_matches_request("room", existing.into(), (&requested).into(), &cluster).await?;
    }
    let target = WriteTarget { action: "room.add", object: id };
    session.print_directory_addition(Phrase("room"), &display_name, target, &header, written)
}

/// Whether the cluster has kept an earlier entry with this id, by confirming or by refusing the write.
fn entry_may_exist(written: &Result<WriteConfirmation>) -> bool {
    match written {
        Ok(done) => !done.changed,
        Err(failure) => failure.code() == code::ALREADY_EXISTS,
    }
}

/// Fails if an existing entry of the command `noun` is not as asked.
async fn check_matches_request(
    noun: &str,
    existing: DirectoryEntry<'_>,
    requested: DirectoryEntry<'_>,
    cluster: &ClusterCalls,
) -> Result<()> {
    let mut differences = Differences::default();
    differences.add_if_different("--name", existing.name, requested.name);
    if existing.unit_id != requested.unit_id {
        let (_, units) = cluster.units().await?;
        let slug = |id| ids::unit_slug(&units, id);
        differences.add_if_different("--unit", slug(existing.unit_id), slug(requested.unit_id));
    }
    if existing.retired_ms != 0 {
        differences.add(text!("install-is-retired", label = requested.label));
    }
    differences.ensure_none(text!("install-change-entry", noun))
}
