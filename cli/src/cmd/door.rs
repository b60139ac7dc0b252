//! `plantao gateway open|close|show`: the way through which staff and programs reach another unit.

use super::status;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::input;
use crate::output::{Items, Report, Table};
use crate::session::Session;
use crate::when;
use clap::{Args, Subcommand};
use plantao_client::{AdminNode, Cluster};
use plantao_proto::admin::v1::{Door, DoorUnit, GetStatusResponse, NodeRole, OpenDoorRequest};
use plantao_text::{Lang, door as say};
use serde_json::{Map, Value, json};
use std::path::PathBuf;

const LETS_ENCRYPT: &str = "https://acme-v02.api.letsencrypt.org/directory";
const PROGRAMS_PORT: u32 = 7404;
const FILE_BYTES_MAX: u64 = 16 << 10;

#[derive(Debug, Subcommand)]
pub(crate) enum DoorCommand {
    /// Open the gateway on the off-site node, or check and change it; accepts the ACME provider's terms of service
    Open(OpenArgs),
    /// Close the gateway's TCP ports and forget all enrolled browsers
    Close {
        /// Do not ask for confirmation
        #[arg(long)]
        yes: bool,
    },
    /// Show whether each unit's staff could keep working without its server
    Show,
}

#[derive(Debug, Args)]
pub(crate) struct OpenArgs {
    /// A DNS name only for the gateway, pointing to the off-site node; settings that you omit stay as they are
    #[arg(value_name = "NAME")]
    name: Option<String>,
    /// Also let API clients use the gateway
    #[arg(long)]
    programs: bool,
    /// Close the gateway to API clients
    #[arg(long, conflicts_with = "programs")]
    no_programs: bool,
    /// Do not require the CAA record. A person who controls the off-site node could then read passwords
    #[arg(long, conflicts_with = "certificate")]
    without_caa: bool,
    /// Require the CAA record again
    #[arg(long, conflicts_with_all = ["certificate", "without_caa"])]
    with_caa: bool,
    /// The port for browsers; default: 443
    #[arg(long, value_name = "PORT")]
    port: Option<u16>,
    /// The port for programs; default: 7404
    #[arg(long, value_name = "PORT", requires = "programs")]
    programs_port: Option<u16>,
    /// The port at which the certificate authority checks the name; public ones use only 80
    #[arg(long, value_name = "PORT", conflicts_with = "certificate")]
    challenge_port: Option<u16>,
    /// The ACME directory of another certificate authority than Let's Encrypt
    #[arg(long, value_name = "URL", conflicts_with = "certificate")]
    acme: Option<String>,
    /// Root certificate of an ACME server that the system does not trust
    #[arg(long, value_name = "FILE", requires = "acme")]
    acme_ca: Option<PathBuf>,
    /// A certificate chain that you renew yourself, instead of ACME
    #[arg(long, value_name = "FILE", requires = "certificate_key")]
    certificate: Option<PathBuf>,
    /// The key of that certificate
    #[arg(long, value_name = "FILE", requires = "certificate")]
    certificate_key: Option<PathBuf>,
}

pub(crate) async fn run(command: DoorCommand, session: &Session) -> Result<Exit, Failure> {
    let ((network, _), lang) = (session.admin()?, session.out.lang);
    let (mut remarks, mut exit) = (Vec::new(), Exit::Done);
    let door = match command {
        DoorCommand::Show => choose(&network).await?.1.door,
        DoorCommand::Close { yes } => {
            let (node, status) = choose(&network).await?;
            let units = status.door.iter().flat_map(|door| &door.units);
            let relying: Vec<&str> =
                units.filter(|unit| unit.lack == "no-page" && unit.browsers > 0).map(|unit| &*unit.node_name).collect();
            if !relying.is_empty() {
                session.out.remark(&say::in_use(lang, relying.join(", ")));
                session.confirm_text(yes, &say::close_anyway(lang))?;
            }
            node.close_door().await.map_err(Failure::of_order)?.door
        }
        DoorCommand::Open(args) => {
            let (node, status) = choose(&network).await?;
            // The settings of a door that never opened are those of a failed attempt.
            let former = status.door.filter(|door| door.open || door.certificate_not_after_ms != 0);
            let request = request(args, former.unwrap_or_default())?;
            session.out.remark(&say::opening(lang, status.node_name));
            let opened = node.open_door(request).await.map_err(Failure::of_lead)?;
            remarks.push(say::opened(lang));
            if !opened.not_revoked.is_empty() {
                remarks.push(say::not_revoked(lang, opened.not_revoked));
                exit = Exit::Partial;
            }
            opened.door
        }
    };
    session.out.report(&view(&door.unwrap_or_default(), session))?;
    remarks.iter().for_each(|remark| session.out.remark(remark));
    Ok(exit)
}

/// Only a node with the root key can open the door's secrets. Among those, the leader knows most.
async fn choose(network: &Cluster) -> Result<(AdminNode, GetStatusResponse), Failure> {
    let asked = status::ask(network).await;
    let why = asked.iter().find_map(|one| one.answer.as_ref().err()).cloned().unwrap_or_default();
    let answers =
        network.admin_nodes().iter().zip(asked).filter_map(|(admin, asked)| Some((admin, asked.answer.ok()?)));
    let chosen = answers.max_by_key(|(_, own)| (own.leader_id != 0, own.unsealed, own.role() == NodeRole::Leader));
    chosen.map(|(admin, status)| (admin.clone(), status)).ok_or(Failure::Connect { why })
}

fn request(args: OpenArgs, former: Door) -> Result<OpenDoorRequest, Failure> {
    let read = |file: Option<PathBuf>| file.map_or(Ok(String::new()), |file| input::text_file(&file, FILE_BYTES_MAX));
    let is_supplied = args.certificate.is_some();
    let certificate_pem = read(args.certificate)?;
    if is_supplied && certificate_pem.is_empty() {
        return Err(Failure::Invalid { why: "the file holds no certificate in PEM".to_owned() });
    }
    let port = |given: Option<u16>, former, usual| given.map_or(if former == 0 { usual } else { former }, u32::from);
    let has_programs = args.programs || (former.programs_port != 0 && !args.no_programs);
    let was_supplied = former.certificate_not_after_ms != 0 && former.caa_record.is_empty();
    let kept = Some(former.acme_directory).filter(|directory| was_supplied || !directory.is_empty());
    Ok(OpenDoorRequest {
        name: args.name.unwrap_or(former.name),
        port: port(args.port, former.port, 443),
        challenge_port: port(args.challenge_port, former.challenge_port, 80),
        programs_port: if has_programs { port(args.programs_port, former.programs_port, PROGRAMS_PORT) } else { 0 },
        acme_directory: args.acme.or(kept).unwrap_or_else(|| LETS_ENCRYPT.to_owned()),
        acme_roots_pem: read(args.acme_ca)?,
        without_caa: args.without_caa || (former.without_caa && !args.with_caa),
        certificate_pem,
        key_pem: read(args.certificate_key)?,
    })
}

fn view(door: &Door, session: &Session) -> Report {
    let (lang, at) = (session.out.lang, |port| format!("{}:{port}", door.name));
    let mut footer = vec![match door.open {
        true => say::open(lang, at(door.port), session.zone.minute(door.certificate_not_after_ms, lang)),
        false => say::closed(lang),
    }];
    footer.extend((door.open && door.programs_port != 0).then(|| say::programs(lang, at(door.programs_port))));
    footer.extend((!door.caa_record.is_empty()).then(|| say::caa_record(lang, &door.caa_record)));
    footer.extend(staff_lines(door, lang));
    let table = Table { footer, ..Table::new(Vec::new(), Vec::new()) };
    Report { kind: "door", head: Map::new(), items: Items::One("door", json(door)), table }
}

/// One line for all the units that are ready, and one for each thing that others lack.
pub(crate) fn staff_lines(door: &Door, lang: Lang) -> Vec<String> {
    let mut groups: Vec<(&str, Vec<&str>)> = Vec::new();
    for DoorUnit { node_name, lack, .. } in &door.units {
        match groups.iter_mut().find(|(known, _)| known == lack) {
            Some((_, names)) => names.push(node_name),
            None => groups.push((lack, vec![node_name])),
        }
    }
    groups.iter().map(|(lack, names)| say::staff(lang, &names.join(", "), lack)).collect()
}

pub(crate) fn json(door: &Door) -> Value {
    let text = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
    let port = |port: u32| Some(port).filter(|port| door.open && *port != 0);
    let unit = |unit: &DoorUnit| json!({"node": unit.node_name, "ready": unit.lack.is_empty(), "lack": text(&unit.lack), "browsers": unit.browsers});
    json!({
        "open": door.open,
        "name": text(&door.name),
        "port": port(door.port),
        "programs_port": port(door.programs_port),
        "certificate_not_after": Some(door.certificate_not_after_ms).filter(|ms| *ms != 0).and_then(when::rfc3339),
        "caa_record": text(&door.caa_record),
        "units": door.units.iter().map(unit).collect::<Vec<_>>(),
    })
}
