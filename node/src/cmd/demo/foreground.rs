//! `demo` without `--once`: keeps a cluster with a clinic's data running, and prints what to try. It restarts a node or web app
//! that the visitor kills, and lets the visitor cut a unit off ([`super::internet`]).

use super::internet::Switches;
use super::room::{Guide, Room};
use super::teller::Teller;
use super::{DemoOptions, Interrupts, SYNTHETIC, clinic, name, profile_flag, start, unexpected_exit_error};
use crate::cmd::ownership::quoted;
use futures_util::TryStreamExt;
use plantao_client::import::Importer;
use plantao_client::services::LOCAL;
use plantao_client::{Cluster, ConnectOptions};
use plantao_node_local::local_network::{Error, LocalNetwork, NodeSpec};
use plantao_proto::public::v1;
use plantao_text::{Lang, say};
use rustix::process::Signal;
use std::collections::BTreeMap;
use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::pin::pin;
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// A killed node restarts after this long, so the visitor has time to look at the cluster without it.
const AWAY: Duration = Duration::from_secs(15);
/// If the other nodes elect no leader within this time, the demo prints that there is none.
const ELECTION: Duration = Duration::from_secs(5);
/// The interval between checks that all nodes are running.
const LOOK: Duration = Duration::from_millis(250);

/// The names of the CLI contexts that every local cluster has.
const SOFTWARE: &str = "demo";
const AUDITOR: &str = "demo-auditoria";
const OPERATOR: &str = "demo-operador";

/// The parts of the demo other than the nodes: link switches, web apps and the guide.
pub(super) struct Stage {
    pub(super) switches: Switches,
    pub(super) pages: Vec<super::pages::Page>,
    guide: Guide,
}

/// Starts the cluster, imports the clinic, and prints what to try.
pub(super) async fn prepare(
    options: &DemoOptions,
    directory: &Path,
    network: &mut LocalNetwork,
    missing: &[NodeSpec],
    teller: &Teller,
) -> anyhow::Result<Stage> {
    let begun = Instant::now();
    let lang = teller.lang;
    if teller.has_room {
        Teller::print(&say!(lang, "demo-starting"));
    }
    teller.line(&say!(lang, "demo-title"));
    start(network, missing).await?;
    let new = !missing.is_empty();
    let took = teller.seconds(begun.elapsed());
    teller.detail(&if new { say!(lang, "demo-created", took) } else { say!(lang, "demo-restarted", took) });
    let cluster = network.connect(&ConnectOptions::default())?;
    if new || options.import.is_some() {
        let files = clinic(options, directory).await?;
        let on_progress = |progress| teller.progress(&say!(lang, "demo-import"), progress);
        let report = Importer::new(&cluster).run(&files, &on_progress).await?;
        let [patients, records, bookings] =
            [report.patients, report.records, report.appointments].map(|tally| teller.grouped(tally.accepted()));
        teller.detail(&say!(
            lang,
            "demo-imported-briefly",
            patients,
            records,
            bookings,
            refused = teller.grouped(report.issue_count)
        ));
    }
    // An imported clinic is the visitor's own data, so the demo adds no invented data to it.
    let is_invented = options.import.is_none() && directory.join(SYNTHETIC).is_dir();
    let day = if is_invented { None } else { first_day(&cluster).await };
    let welcome = super::people::invite(network, is_invented).await;
    let door = super::door::open(network).await?;
    let sandbox = welcome.as_ref().ok().and_then(super::people::Welcome::sandbox);
    let pages = super::pages::start(network, day.as_deref(), welcome, teller)?;
    let mut guide = Guide {
        tool: tool(network, SOFTWARE),
        page: pages.first().map(|page| format!("https://{}", page.address)),
        has_manager: is_invented,
        browser_flags: super::pages::browser_flags(network, &pages, &door).into(),
        ..Guide::default()
    };
    if let Some(sandbox) = sandbox.filter(|_| !pages.is_empty()) {
        teller.line(&sandbox.what_to_try(lang, &door));
        guide.fhir = sandbox.commands(&door);
    }
    let switches = Switches::new(network)?;
    if let Some(failover) = super::pages::what_to_try(lang, network, &pages, &door) {
        teller.line(&failover);
    }
    // The demo does not wait for the drill. The web app's Proteção screen shows its result.
    if new
        && is_invented
        && let Err(error) = super::drill::start(network).await
    {
        teller.line(&say!(lang, "demo-drill-not-started", why = teller.reason(error)));
    }
    teller.line(&what_to_try(lang, network, day.as_deref(), &switches));
    Ok(Stage { switches, pages, guide: Guide { printed: teller.take_buffered_output(), ..guide } })
}

/// Keeps the nodes running, and returns only on an error. The caller handles Ctrl-C.
pub(super) async fn stay(network: &mut LocalNetwork, mut stage: Stage, teller: &Teller) -> anyhow::Result<ExitCode> {
    let mut returns = BTreeMap::new();
    let mut room = None;
    let lang = teller.lang;
    if teller.has_room {
        let room = room.insert(Room::open(network, lang, std::mem::take(&mut stage.guide)).await?);
        Teller::print(&say!(lang, "demo-ready", address = room.address(), commands = as_operator(network, "    ")));
    }
    loop {
        tokio::time::sleep(LOOK).await;
        if let Some(room) = &room {
            Box::pin(room.follow(network, &mut stage, teller)).await;
        }
        stage.switches.follow(network, teller)?;
        stage.pages.iter_mut().try_for_each(|page| page.follow(AWAY))?;
        for (at, reason) in network.fallen_with_reasons().await {
            let node = name(network, at)?;
            if !was_killed_by_visitor(&reason) {
                return Err(unexpected_exit_error(&node, reason, teller));
            }
            // Without a majority there is no leader until enough nodes have restarted.
            let leader = match tokio::time::timeout(ELECTION, network.leader()).await {
                Ok(Ok(leader)) => name(network, leader)?,
                Ok(Err(_)) | Err(_) => say!(lang, "demo-no-leader"),
            };
            teller.line(&say!(lang, "demo-node-down", node, leader, seconds = AWAY.as_secs()));
            returns.insert(at, Instant::now() + AWAY);
        }
        let due: Vec<_> = returns.extract_if(.., |_, due| *due <= Instant::now()).collect();
        for (at, _) in due {
            let took = network.start(at).await?;
            teller.line(&say!(lang, "demo-node-back", node = name(network, at)?, took = teller.seconds(took)));
        }
    }
}

/// Whether a node ended as it does after `kill` or `kill -9`.
fn was_killed_by_visitor(reason: &Error) -> bool {
    matches!(reason, Error::Ended { status, .. } if status.success() || status.signal() == Some(Signal::KILL.as_raw()))
}

/// Stops the nodes gracefully. A second signal kills them.
pub(super) async fn stop(
    network: &mut LocalNetwork,
    interrupts: &mut Interrupts,
    teller: &Teller,
) -> Result<(), Error> {
    Teller::print(&say!(teller.lang, "demo-stopping"));
    // A node that the visitor has suspended could not handle the request to stop.
    network.nodes().iter().for_each(|node| drop(super::room::signal(node, Signal::CONT)));
    let stopped = tokio::select! {
        stopped = network.stop_all() => stopped,
        () = interrupts.next() => Ok(()),
    };
    network.kill_all().await?;
    stopped
}

/// Returns the day of a unit's first booking as `YYYY-MM-DD`, for the printed examples.
async fn first_day(cluster: &Cluster) -> Option<String> {
    let mut units = pin!(cluster.units(v1::ListUnitsRequest { read: Some(LOCAL), page: None }));
    let unit = loop {
        let unit = units.try_next().await.ok()??;
        if unit.slug == "centro" {
            break unit;
        }
    };
    let now = plantao_client::time::unix_ms(std::time::SystemTime::now());
    let request = v1::ListAppointmentsRequest {
        read: Some(LOCAL),
        of: Some(v1::list_appointments_request::Of::UnitId(unit.id)),
        from_ms: now,
        to_ms: now.saturating_add(3_650 * 86_400_000),
        page: None,
    };
    let mut appointments = pin!(cluster.appointments(request));
    let start_ms = appointments.try_next().await.ok()??.slot?.start_ms;
    plantao_client::time::format_rfc3339(start_ms)?.get(..10).map(str::to_owned)
}

/// Returns the command that starts `plantao`, which is not on the `PATH` after a fresh build.
fn program() -> String {
    let beside = std::env::current_exe().ok().map(|program| program.with_file_name("plantao"));
    match beside.filter(|tool| tool.is_file()) {
        Some(tool) => quoted(&tool),
        None => format!("cargo run{} --bin plantao --", profile_flag()),
    }
}

/// The start of a command that works in any shell, also after [`as_operator`].
fn tool(network: &LocalNetwork, context: &str) -> String {
    format!("{} --config {} -c {context}", program(), quoted(&network.contexts_file()))
}

/// Two lines after which a shell runs the manual's commands against this cluster.
fn as_operator(network: &LocalNetwork, indent: &str) -> String {
    let contexts = quoted(&network.contexts_file());
    format!("{indent}export PLANTAO_CONFIG={contexts} PLANTAO_CONTEXT={OPERATOR}\n{indent}{} status", program())
}

fn what_to_try(lang: Lang, network: &LocalNetwork, day: Option<&str>, switches: &Switches) -> String {
    let day = day.map(|day| format!(" --day {day}")).unwrap_or_default();
    let mut lines = vec![
        say!(lang, "demo-try-cli"),
        format!("  # {}", say!(lang, "demo-try-operator")),
        as_operator(network, "  "),
    ];
    for (context, command, meaning) in [
        (SOFTWARE, format!("agenda list --unit centro{day}").as_str(), say!(lang, "demo-try-agenda")),
        (SOFTWARE, "watch --unit centro", say!(lang, "demo-try-watch")),
        (SOFTWARE, "patient list", say!(lang, "demo-try-patients")),
        (SOFTWARE, "bench book --clients 16 --seconds 10", say!(lang, "demo-try-bench")),
        (SOFTWARE, "digest", say!(lang, "demo-try-digest")),
        (AUDITOR, "audit list", say!(lang, "demo-try-audit")),
        (OPERATOR, "person list", say!(lang, "demo-try-people")),
    ] {
        lines.push(format!("  # {meaning}\n  {} {command}", tool(network, context)));
    }
    lines.push(say!(lang, "demo-try-kill"));
    for node in network.nodes() {
        let pid = node.pid().map(|pid| pid.to_string()).unwrap_or_default();
        let addresses =
            say!(lang, "demo-addresses", public = node.public(), admin = node.admin(), metrics = node.metrics());
        lines.push(format!("  kill -9 {pid:<8} # {:<8} {addresses}", node.name()));
    }
    lines.push(switches.what_to_try(lang, &tool(network, SOFTWARE)));
    lines.push(say!(lang, "demo-files-in", directory = network.directory().display()));
    lines.join("\n")
}
