//! `plantao gateway open|close|show`: the failover gateway, through which staff and programs reach another unit.

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::input;
use crate::monitoring::status;
use crate::monitoring::status::gateway::{gateway_json, unit_readiness_lines};
use crate::output::{Report, Table};
use crate::session::Session;
use clap::{Args, Subcommand};
use plantao_client::{AdminNode, Cluster};
use plantao_messages::say;
use plantao_proto::admin::v1::{Door, GetStatusResponse, NodeRole, OpenDoorRequest};
use plantao_text::{Phrase, text};
use std::path::PathBuf;

const LETS_ENCRYPT: &str = "https://acme-v02.api.letsencrypt.org/directory";
const PROGRAMS_PORT: u32 = 7404;
const FILE_BYTES_MAX: u64 = 16 << 10;

#[derive(Debug, Subcommand)]
pub(crate) enum GatewayCommand {
    #[command(about = "help-door-open")]
    Open(OpenArgs),
    #[command(about = "help-door-close")]
    Close {
        #[arg(long, help = "help-door-close-yes")]
        yes: bool,
    },
    #[command(about = "help-door-show")]
    Show,
}

#[derive(Debug, Args)]
pub(crate) struct OpenArgs {
    #[arg(value_name = "NAME", help = "help-door-open-name")]
    name: Option<String>,
    #[arg(long, help = "help-door-open-programs")]
    programs: bool,
    #[arg(long, conflicts_with = "programs", help = "help-door-open-no-programs")]
    no_programs: bool,
    #[arg(long, conflicts_with = "certificate", help = "help-door-open-without-caa")]
    without_caa: bool,
    #[arg(long, conflicts_with_all = ["certificate", "without_caa"], help = "help-door-open-with-caa")]
    with_caa: bool,
    #[arg(long, value_name = "PORT", help = "help-door-open-port")]
    port: Option<u16>,
    #[arg(long, value_name = "PORT", requires = "programs", help = "help-door-open-programs-port")]
    programs_port: Option<u16>,
    #[arg(long, value_name = "PORT", conflicts_with = "certificate", help = "help-door-open-challenge-port")]
    challenge_port: Option<u16>,
    #[arg(long, value_name = "URL", conflicts_with = "certificate", help = "help-door-open-acme")]
    acme: Option<String>,
    #[arg(long, value_name = "FILE", requires = "acme", help = "help-door-open-acme-ca")]
    acme_ca: Option<PathBuf>,
    #[arg(long, value_name = "FILE", requires = "certificate_key", help = "help-door-open-certificate")]
    certificate: Option<PathBuf>,
    #[arg(long, value_name = "FILE", requires = "certificate", help = "help-door-open-certificate-key")]
    certificate_key: Option<PathBuf>,
}

pub(crate) async fn run(command: GatewayCommand, session: &Session) -> Result<Exit> {
    let cluster = session.admin_cluster()?;
    let lang = session.out.lang;
    let mut remarks = Vec::new();
    let mut exit = Exit::Done;
    let mut changed = None;
    let gateway = match command {
        GatewayCommand::Show => choose_node_with_root_key(&cluster).await.map(|(_, status)| status.door)?,
        GatewayCommand::Close { yes } => {
            let (node, status) = choose_node_with_root_key(&cluster).await?;
            let units = status.door.iter().flat_map(|gateway| &gateway.units);
            let relying: Vec<&str> =
                units.filter(|unit| unit.lack == "no-page" && unit.browsers > 0).map(|unit| &*unit.node_name).collect();
            if !relying.is_empty() {
                session.note(text!("gateway-in-use", units = relying.join(", ")));
                session.confirm(yes, &text!("gateway-close-anyway"))?;
            }
            node.close_door().await.map_err(Failure::from_admin_error)?.door
        }
        GatewayCommand::Open(args) => {
            let (node, status) = choose_node_with_root_key(&cluster).await?;
            // If the gateway never opened, its settings come from a failed attempt and are not reused.
            let previous = status.door.filter(|gateway| gateway.open || gateway.certificate_not_after_ms != 0);
            let request = build_open_request(args, previous.clone().unwrap_or_default())?;
            session.note(text!("gateway-opening", node = status.node_name));
            let opened = node.open_door(request).await.map_err(Failure::from_leadership_error)?;
            let settings = |gateway: Option<Door>| gateway.map(|gateway| Door { units: Vec::new(), ..gateway });
            changed = Some(settings(previous) != settings(opened.door.clone()));
            remarks.push(say!(lang, "gateway-opened"));
            if !opened.not_revoked.is_empty() {
                remarks.push(say!(lang, "gateway-not-revoked", why = opened.not_revoked));
                exit = Exit::Partial;
            }
            opened.door
        }
    };
    let report = gateway_report(&gateway.unwrap_or_default(), session);
    match changed {
        Some(changed) => session.report_change(report, changed)?,
        None => session.out.print_report(&report)?,
    }
    remarks.iter().for_each(|remark| session.out.print_translated_note(remark));
    Ok(exit)
}

/// Chooses a node with the root key, which alone can decrypt the gateway's secrets. Prefers the leader, which is most up to date.
async fn choose_node_with_root_key(cluster: &Cluster) -> Result<(AdminNode, GetStatusResponse)> {
    let probes = status::poll_status(cluster).await;
    let answers = status::answering_nodes(cluster, &probes);
    let chosen = answers.max_by_key(|(_, own)| (own.leader_id != 0, own.unsealed, own.role() == NodeRole::Leader));
    chosen.map(|(admin, status)| (admin.clone(), status.clone())).ok_or_else(|| status::connect_failure(&probes))
}

fn build_open_request(args: OpenArgs, previous: Door) -> Result<OpenDoorRequest> {
    let read =
        |file: Option<PathBuf>| file.map_or(Ok(String::new()), |file| input::read_text_file(&file, FILE_BYTES_MAX));
    let is_supplied = args.certificate.is_some();
    let certificate_pem = read(args.certificate)?;
    if is_supplied && certificate_pem.is_empty() {
        return Err(Failure::Invalid { why: Phrase("cli-file-holds-no-certificate").to_string() });
    }
    let port =
        |given: Option<u16>, previous, usual| given.map_or(if previous == 0 { usual } else { previous }, u32::from);
    let has_programs = args.programs || (previous.programs_port != 0 && !args.no_programs);
    let was_supplied = previous.certificate_not_after_ms != 0 && previous.caa_record.is_empty();
    let kept = Some(previous.acme_directory).filter(|directory| was_supplied || !directory.is_empty());
    Ok(OpenDoorRequest {
        name: args.name.unwrap_or(previous.name),
        port: port(args.port, previous.port, 443),
        challenge_port: port(args.challenge_port, previous.challenge_port, 80),
        programs_port: if has_programs { port(args.programs_port, previous.programs_port, PROGRAMS_PORT) } else { 0 },
        acme_directory: args.acme.or(kept).unwrap_or_else(|| LETS_ENCRYPT.to_owned()),
        acme_roots_pem: read(args.acme_ca)?,
        without_caa: args.without_caa || (previous.without_caa && !args.with_caa),
        certificate_pem,
        key_pem: read(args.certificate_key)?,
    })
}

fn gateway_report(gateway: &Door, session: &Session) -> Report {
    let lang = session.out.lang;
    let at = |port| format!("{}:{port}", gateway.name);
    let until = session.zone.format_minute(gateway.certificate_not_after_ms, lang);
    let mut footer = vec![match gateway.open {
        true => say!(lang, "gateway-open", address = at(gateway.port), until),
        false => say!(lang, "gateway-closed"),
    }];
    if gateway.open && gateway.programs_port != 0 {
        footer.push(say!(lang, "gateway-programs", address = at(gateway.programs_port)));
    }
    let record = &gateway.caa_record;
    footer.extend((!record.is_empty()).then(|| say!(lang, "gateway-caa-record", record)));
    footer.extend(unit_readiness_lines(gateway, lang));
    let table = Table::default().with_footer(footer);
    Report::one("door", "door", gateway_json(gateway), table)
}
