//! `demo` without `--once`: keeps a cluster with a clinic's data running, and prints what to try. It restarts a node or web app
//! that the visitor kills, and lets the visitor cut a unit off ([`super::link_switches`]).

use super::clinic::people::{WelcomeInfo, invite_people};
use super::control_room::{ControlRoom, DemoParts, VisitorGuide};
use super::link_switches::LinkCutFiles;
use super::printer::Printer;
use super::{
    DemoOptions, Interrupts, SYNTHETIC, cargo_profile_flag, node_name, prepare_import_files, start_nodes,
    unexpected_exit_error,
};
use futures_util::TryStreamExt;
use plantao_client::election::ELECTION_TIME_MAX;
use plantao_client::services::LOCAL;
use plantao_client::{Cluster, ConnectOptions};
use plantao_import::Importer;
use plantao_messages::{Lang, say};
use plantao_net::system::shell::shell_quote;
use plantao_node_local::local_cluster::{Error, LocalCluster, NodeSpec};
use plantao_proto::public::v1;
use plantao_text::text;
use rustix::process::Signal;
use std::collections::BTreeMap;
use std::future::ready;
use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::pin::pin;
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// A killed node restarts after this long, so the visitor has time to look at the cluster without it.
const RESTART_DELAY: Duration = Duration::from_secs(15);
/// The interval between checks that all nodes are running.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// The names of the CLI contexts that every local cluster has.
const SOFTWARE: &str = "demo";
const AUDITOR: &str = "demo-auditoria";
const OPERATOR: &str = "demo-operador";

/// Starts the cluster, imports the clinic, and prints what to try.
pub(super) async fn start_and_import(
    options: &DemoOptions,
    directory: &Path,
    cluster: &mut LocalCluster,
    missing: &[NodeSpec],
    printer: &Printer,
) -> anyhow::Result<DemoParts> {
    let started_at = Instant::now();
    let lang = printer.lang;
    if printer.has_room {
        Printer::print(&say!(lang, "demo-starting"));
    }
    printer.print_line(text!("demo-title"));
    start_nodes(cluster, missing).await?;
    let new = !missing.is_empty();
    let took = printer.format_seconds(started_at.elapsed());
    printer.print_detail(if new { say!(lang, "demo-created", took) } else { say!(lang, "demo-restarted", took) });
    let client = cluster.connect(&ConnectOptions::default())?;
    if new || options.import.is_some() {
        let files = prepare_import_files(options, directory).await?;
        let on_progress = |progress| printer.print_progress(&say!(lang, "demo-import"), progress);
        let report = Importer::new(&client).run(&files, &on_progress).await?;
        let [patients, records, bookings] =
            [report.patients, report.records, report.appointments].map(|tally| printer.format_number(tally.accepted()));
        let refused = printer.format_number(report.issue_count);
        printer.print_detail(text!("demo-imported-briefly", patients, records, bookings, refused));
    }
    // An imported clinic is the visitor's own data, so the demo adds no invented data to it.
    let is_invented = options.import.is_none() && directory.join(SYNTHETIC).is_dir();
    let day = if is_invented { None } else { first_booking_day(&client).await };
    let welcome = invite_people(cluster, is_invented).await;
    let gateway = super::gateway::open_gateway(cluster).await?;
    let sandbox = welcome.as_ref().ok().and_then(WelcomeInfo::sandbox);
    let web_apps = super::web_apps::start_web_apps(cluster, day.as_deref(), welcome, printer)?;
    let mut guide = VisitorGuide {
        cli: cli_command(cluster, SOFTWARE),
        web_app: web_apps.first().map(|web_app| format!("https://{}", web_app.address)),
        has_manager: is_invented,
        browser_flags: super::web_apps::browser_flags(cluster, &web_apps, &gateway).into(),
        ..VisitorGuide::default()
    };
    if let Some(sandbox) = sandbox.filter(|_| !web_apps.is_empty()) {
        printer.print_line(sandbox.instructions(lang, &gateway));
        guide.fhir = sandbox.example_commands(&gateway);
    }
    let switches = LinkCutFiles::new(cluster)?;
    if let Some(failover) = super::web_apps::failover_instructions(lang, cluster, &web_apps, &gateway) {
        printer.print_line(&failover);
    }
    // The demo does not wait for the drill. The web app's Proteção screen shows its result.
    if new
        && is_invented
        && let Err(error) = super::scenarios::drill::start_drill(cluster).await
    {
        printer.print_line(text!("demo-drill-not-started", why = printer.format_error(error)));
    }
    printer.print_line(instructions(lang, cluster, day.as_deref(), &switches));
    Ok(DemoParts { switches, web_apps, guide: VisitorGuide { printed: printer.take_buffered_output(), ..guide } })
}

/// Keeps the nodes running, and returns only on an error. The caller handles Ctrl-C.
pub(super) async fn keep_nodes_running(
    cluster: &mut LocalCluster,
    mut stage: DemoParts,
    printer: &Printer,
) -> anyhow::Result<ExitCode> {
    let mut returns = BTreeMap::new();
    let mut room = None;
    let lang = printer.lang;
    if printer.has_room {
        let room = room.insert(ControlRoom::open(cluster, lang, std::mem::take(&mut stage.guide)).await?);
        let commands = operator_shell_setup(cluster, "    ");
        Printer::print(&say!(lang, "demo-ready", address = room.address(), commands));
    }
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        if let Some(room) = &room {
            Box::pin(room.run_pending_order(cluster, &mut stage, printer)).await;
        }
        stage.switches.sync_links_with_files(cluster, printer)?;
        stage.web_apps.iter_mut().try_for_each(|web_app| web_app.restart_if_due(RESTART_DELAY))?;
        for (at, reason) in cluster.crashed_with_reasons().await {
            let node = node_name(cluster, at)?;
            if !was_killed_by_visitor(&reason) {
                return Err(unexpected_exit_error(&node, reason, printer));
            }
            // Without a majority there is no leader until enough nodes have restarted.
            let leader = match tokio::time::timeout(ELECTION_TIME_MAX, cluster.wait_for_leader()).await {
                Ok(Ok(leader)) => node_name(cluster, leader)?,
                Ok(Err(_)) | Err(_) => say!(lang, "demo-no-leader"),
            };
            printer.print_line(text!("demo-node-down", node, leader, seconds = RESTART_DELAY.as_secs()));
            returns.insert(at, Instant::now() + RESTART_DELAY);
        }
        let due: Vec<_> = returns.extract_if(.., |_, due| *due <= Instant::now()).collect();
        for (at, _) in due {
            let took = printer.format_seconds(cluster.start(at).await?);
            printer.print_line(text!("demo-node-back", node = node_name(cluster, at)?, took));
        }
    }
}

/// Whether a node ended as it does after `kill` or `kill -9`.
fn was_killed_by_visitor(reason: &Error) -> bool {
    matches!(reason, Error::Exited { status, .. } if status.success() || status.signal() == Some(Signal::KILL.as_raw()))
}

/// Stops the nodes gracefully. A second signal kills them.
pub(super) async fn stop_nodes(
    cluster: &mut LocalCluster,
    interrupts: &mut Interrupts,
    printer: &Printer,
) -> Result<(), Error> {
    Printer::print(&say!(printer.lang, "demo-stopping"));
    // A node that the visitor has suspended could not handle the request to stop.
    cluster.nodes().iter().for_each(|node| drop(super::control_room::send_signal(node, Signal::CONT)));
    let stopped = tokio::select! {
        stopped = cluster.stop_all() => stopped,
        () = interrupts.wait_for_signal() => Ok(()),
    };
    cluster.kill_all().await?;
    stopped
}

/// Returns the day of a unit's first booking as `YYYY-MM-DD`, for the printed examples.
async fn first_booking_day(client: &Cluster) -> Option<String> {
    let units = client.units(v1::ListUnitsRequest { read: Some(LOCAL), page: None });
    let unit = pin!(units.try_filter(|unit| ready(unit.slug == "centro"))).try_next().await.ok()??;
    let now = plantao_net::time::unix_ms(std::time::SystemTime::now());
    let request = v1::ListAppointmentsRequest {
        read: Some(LOCAL),
        of: Some(v1::list_appointments_request::Of::UnitId(unit.id)),
        from_ms: now,
        to_ms: now.saturating_add(3_650 * 86_400_000),
        page: None,
    };
    let start_ms = pin!(client.appointments(request)).try_next().await.ok()??.slot?.start_ms;
    plantao_net::time::format_rfc3339(start_ms)?.get(..10).map(str::to_owned)
}

/// Returns the command that starts `plantao`, which is not on the `PATH` after a fresh build.
fn cli_program() -> String {
    let beside = std::env::current_exe().ok().map(|program| program.with_file_name("plantao"));
    let built = beside.filter(|path| path.is_file()).map(|path| shell_quote(&path));
    built.unwrap_or_else(|| format!("cargo run{} --bin plantao --", cargo_profile_flag()))
}

/// The start of a command that works in any shell, also after [`operator_shell_setup`].
fn cli_command(cluster: &LocalCluster, context: &str) -> String {
    format!("{} --config {} -c {context}", cli_program(), shell_quote(&cluster.contexts_file()))
}

/// Two lines after which a shell runs the manual's commands against this cluster.
fn operator_shell_setup(cluster: &LocalCluster, indent: &str) -> String {
    let contexts = shell_quote(&cluster.contexts_file());
    format!("{indent}export PLANTAO_CONFIG={contexts} PLANTAO_CONTEXT={OPERATOR}\n{indent}{} status", cli_program())
}

fn instructions(lang: Lang, cluster: &LocalCluster, day: Option<&str>, switches: &LinkCutFiles) -> String {
    let day = day.map(|day| format!(" --day {day}")).unwrap_or_default();
    let operator = format!("  # {}", say!(lang, "demo-try-operator"));
    let mut lines = vec![say!(lang, "demo-try-cli"), operator, operator_shell_setup(cluster, "  ")];
    for (context, command, meaning) in [
        (SOFTWARE, format!("agenda list --unit centro{day}").as_str(), say!(lang, "demo-try-agenda")),
        (SOFTWARE, "watch --unit centro", say!(lang, "demo-try-watch")),
        (SOFTWARE, "patient list", say!(lang, "demo-try-patients")),
        (SOFTWARE, "bench book --clients 16 --seconds 10", say!(lang, "demo-try-bench")),
        (SOFTWARE, "digest", say!(lang, "demo-try-digest")),
        (AUDITOR, "audit list", say!(lang, "demo-try-audit")),
        (OPERATOR, "person list", say!(lang, "demo-try-people")),
    ] {
        lines.push(format!("  # {meaning}\n  {} {command}", cli_command(cluster, context)));
    }
    lines.push(say!(lang, "demo-try-kill"));
    for node in cluster.nodes() {
        let pid = node.pid().map(|pid| pid.to_string()).unwrap_or_default();
        let public = node.public_address();
        let admin = node.admin_address();
        let addresses = say!(lang, "demo-addresses", public, admin, metrics = node.metrics_address());
        lines.push(format!("  kill -9 {pid:<8} # {:<8} {addresses}", node.name()));
    }
    lines.push(switches.instructions(lang, &cli_command(cluster, SOFTWARE)));
    lines.push(say!(lang, "demo-files-in", directory = cluster.directory().display()));
    lines.join("\n")
}
