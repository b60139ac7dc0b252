//! Commands that change the directory. Ids follow from labels as in `plantao import`, so a later import finds them.

use crate::exit::Exit;
use crate::failure::Failure;
use crate::ids;
use crate::options::Write;
use crate::session::{Change, Session};
use crate::when::{self, ZONE_DEFAULT, Zone};
use clap::Args;
use plantao_client::id::LabelKind;
use plantao_client::identity::{Slug, WHOLE_NETWORK};
use plantao_message::Phrase;
use plantao_proto::public::v1;
use plantao_text::say;

#[derive(Debug, Args)]
pub(crate) struct UnitArgs {
    #[arg(value_name = "UNIT", help = "help-directory-add-zone-unit")]
    slug: Slug,
    #[arg(long, help = "help-person-change-name")]
    name: String,
    #[command(flatten)]
    write: Write,
}

#[derive(Debug, Args)]
pub(crate) struct InUnitArgs {
    #[arg(help = "help-directory-add-in-unit-label")]
    label: String,
    #[arg(long, value_name = "UNIT", help = "help-directory-add-in-unit")]
    unit: String,
    #[arg(long, help = "help-person-change-name")]
    name: String,
    #[command(flatten)]
    write: Write,
}

#[derive(Debug, Args)]
pub(crate) struct ZoneArgs {
    #[arg(value_name = "UNIT", help = "help-directory-add-zone-unit")]
    unit: String,
    #[arg(value_name = "ZONE", help = "help-directory-add-zone-name")]
    name: String,
    #[command(flatten)]
    write: Write,
}

pub(super) async fn zone(args: ZoneArgs, session: &Session) -> Result<Exit, Failure> {
    let (new, cluster) = (Zone::named(&args.name)?, session.cluster()?);
    let (unit, header) = (ids::unit(&cluster, &args.unit).await?, session.header(&args.write)?);
    let former = Zone::named(ZONE_DEFAULT)?.with_units(&cluster.zones().await?).of_unit(&unit.to_wire());
    let zone = Some(v1::UnitZone { unit_id: unit.to_wire(), name: new.name().to_owned() });
    let written = cluster.set_unit_zone(&header, v1::SetUnitZoneRequest { header: None, zone }).await;
    let exit = session.written(Change { action: "unit.zone", object: unit }, &header, written)?;
    let (lang, now_ms) = (session.out.lang, when::now_ms());
    if former.minute(now_ms, lang) != new.minute(now_ms, lang) {
        session.advise(&say!(lang, "cli-zone-changed", former = former.name()));
    }
    Ok(exit)
}

pub(super) async fn unit(args: UnitArgs, session: &Session) -> Result<Exit, Failure> {
    if args.slug.as_str() == WHOLE_NETWORK {
        return Err(Failure::BadValue { field: "UNIT", why: Phrase("cli-in-certificates-name-means-all").to_string() });
    }
    let (id, header) =
        (ids::direct(Phrase("unit"), LabelKind::Unit, args.slug.as_str())?, session.header(&args.write)?);
    let shown = format!("{} ({})", args.name, args.slug);
    let unit = Some(v1::Unit { id: id.to_wire(), slug: args.slug.to_string(), name: args.name, ..Default::default() });
    let written = session.cluster()?.register_unit(&header, v1::RegisterUnitRequest { header: None, unit }).await;
    let is_new = written.as_ref().is_ok_and(|done| done.changed);
    let exit = session.added((Phrase("unit"), &shown), Change { action: "unit.add", object: id }, &header, written)?;
    if is_new {
        session.advise(&say!(session.out.lang, "cli-zone-of-new-unit", unit = args.slug));
    }
    Ok(exit)
}

pub(super) async fn practitioner(args: InUnitArgs, session: &Session) -> Result<Exit, Failure> {
    let (InUnitArgs { label, unit, name, write }, cluster) = (args, session.cluster()?);
    let (id, unit_id) = (
        ids::direct(Phrase("practitioner"), LabelKind::Practitioner, &label)?,
        ids::unit(&cluster, &unit).await?.to_wire(),
    );
    let shown = format!("{name} ({label})");
    let practitioner = Some(v1::Practitioner { id: id.to_wire(), unit_id, name, label, ..Default::default() });
    let header = session.header(&write)?;
    let written =
        cluster.register_practitioner(&header, v1::RegisterPractitionerRequest { header: None, practitioner }).await;
    session.added((Phrase("practitioner"), &shown), Change { action: "practitioner.add", object: id }, &header, written)
}

pub(super) async fn room(args: InUnitArgs, session: &Session) -> Result<Exit, Failure> {
    let (InUnitArgs { label, unit, name, write }, cluster) = (args, session.cluster()?);
    let (id, unit_id) =
        (ids::direct(Phrase("room"), LabelKind::Room, &label)?, ids::unit(&cluster, &unit).await?.to_wire());
    let shown = format!("{name} ({label})");
    let room = Some(v1::Room { id: id.to_wire(), unit_id, name, label, ..Default::default() });
    let header = session.header(&write)?;
    let written = cluster.register_room(&header, v1::RegisterRoomRequest { header: None, room }).await;
    session.added((Phrase("room"), &shown), Change { action: "room.add", object: id }, &header, written)
}
