//! `plantaod demo`: a whole cluster on this computer, as processes of this program. Without `--once` it stays up until Ctrl-C and
//! prints what to try ([`foreground`]), or on a terminal serves a [`control_room`].
//! With `--once` it runs all scenarios and exits ([`scenarios`]).
//!
//! Results go to standard output, progress to standard error. Only the simulation of a broken disk touches a node's files
//! ([`scenarios::damage`]). Everything else uses the cluster as an operator or a program would ([`plantao_node_local::local_cluster`]).

mod clinic;
mod control_room;
mod figures;
mod foreground;
mod gateway;
mod link_switches;
mod ports;
mod printer;
mod scenarios;
mod web_apps;

use anyhow::Context;
use plantao_client::Cluster;
use plantao_import_read::scratch_directory;
use plantao_messages::{Lang, say};
use plantao_node_base::work::blocking;
use plantao_node_local::local_cluster::{ClusterOptions, Error, LocalCluster, Node, NodeSpec, Timers};
use plantao_synthetic::SyntheticOptions;
use plantao_text::{Phrase, text};
use printer::Printer;
use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;
use tempfile::TempDir;
use tokio::signal::unix::{Signal, SignalKind, signal};

/// The exit code when the demo ran to its end, but a claim did not hold.
const EXIT_NOT_HELD: u8 = 10;
/// The exit code when a signal ended the demo.
const EXIT_INTERRUPTED: u8 = 130;
/// The cluster's short name.
const CLUSTER: &str = "demo";
/// The folder of the invented clinic's files.
const SYNTHETIC: &str = "clinica-sintetica";
/// Removal of the temporary directory is retried this often, because killed processes may still write to it for a moment.
const REMOVALS: u32 = 50;
const REMOVAL_PAUSE: Duration = Duration::from_millis(100);

/// Arguments of `plantaod demo`.
#[derive(Clone, Debug, clap::Args)]
pub struct DemoOptions {
    #[arg(long, help = "help-server-demo-once")]
    pub(crate) once: bool,
    #[arg(long, value_name = "DIR", help = "help-server-demo-import")]
    pub(crate) import: Option<PathBuf>,
    #[arg(long, value_name = "DIR", help = "help-server-demo-dir")]
    pub(crate) dir: Option<PathBuf>,
    #[arg(long, value_name = "FILE", requires = "once", help = "help-server-demo-json")]
    pub(crate) json: Option<PathBuf>,
    #[arg(long, value_enum, default_value_t = Timers::Wan, help = "help-server-demo-timers")]
    pub(crate) timers: Timers,
}

/// Runs the demonstration. Its processes end with it, however it ends.
///
/// # Errors
/// The cluster cannot be created or queried. A claim that did not hold is not an error, and gives exit code 10.
pub async fn run(options: DemoOptions, lang: Lang) -> anyhow::Result<ExitCode> {
    let mut interrupts = Interrupts::new().context("cannot wait for signals")?;
    let place =
        DemoDirectory::new(options.dir.as_deref()).context(Phrase("server-cannot-make-directory-of-cluster"))?;
    let mut printer = Printer::new(lang);
    printer.has_room = !options.once && std::io::stdout().is_terminal();
    let mut cluster = None;
    let result = tokio::select! {
        result = Box::pin(run_demo(&options, place.path(), &mut cluster, &printer)) => Some(result),
        () = interrupts.wait_for_signal() => None,
    };
    // Only Ctrl-C without `--once` stops the nodes gracefully. In every other case there is nothing to preserve, so they are
    // killed.
    let ended = match cluster.as_mut() {
        Some(cluster) if result.is_none() && !options.once => {
            foreground::stop_nodes(cluster, &mut interrupts, &printer).await
        }
        Some(cluster) => cluster.kill_all().await,
        None => Ok(()),
    };
    drop(cluster);
    place.close(lang).await;
    let code = match result {
        Some(result) => result?,
        None if options.once => ExitCode::from(EXIT_INTERRUPTED),
        None => ExitCode::SUCCESS,
    };
    ended?;
    Ok(code)
}

async fn run_demo(
    options: &DemoOptions,
    directory: &Path,
    cluster: &mut Option<LocalCluster>,
    printer: &Printer,
) -> anyhow::Result<ExitCode> {
    let (opened, missing) = open_cluster(options, directory)?;
    let cluster = cluster.insert(opened);
    let fall = cluster.next_crash();
    let fallen = if options.once {
        tokio::select! {
            biased;
            at = fall => at,
            result = scenarios::sequence::run_scenario(options, directory, cluster, &missing, printer) => return result,
        }
    } else {
        tokio::select! {
            biased;
            at = fall => at,
            stage = foreground::start_and_import(options, directory, cluster, &missing, printer) => {
                return foreground::keep_nodes_running(cluster, stage?, printer).await;
            }
        }
    };
    let reason = cluster.crash_reason(fallen).await;
    Err(unexpected_exit_error(&node_name(cluster, fallen)?, reason, printer))
}

/// Builds the error that ends the demo when a node exits unexpectedly.
fn unexpected_exit_error(node: &str, reason: Error, printer: &Printer) -> anyhow::Error {
    printer.print_line(text!("demo-ended-by-itself", node));
    reason.into()
}

/// Returns the settings with which three nodes on one computer pretend to have a disk each.
fn simulated_disk_settings() -> Vec<String> {
    ["chunks.simulated_media=true", "privacy.confirm_handovers=false"].map(str::to_owned).into()
}

/// Opens the cluster in `directory`, or creates an empty one, without starting it. Also returns the nodes that are still to be
/// created.
fn open_cluster(options: &DemoOptions, directory: &Path) -> anyhow::Result<(LocalCluster, Vec<NodeSpec>)> {
    let program = std::env::current_exe().context("cannot find this program's own file")?;
    let name = CLUSTER.parse().map_err(|_| anyhow::anyhow!("the cluster has no valid name"))?;
    let wanted =
        ClusterOptions { settings: simulated_disk_settings(), ..ClusterOptions::clinic(program, name, options.timers) };
    let (mut cluster, missing) = match LocalCluster::exists(directory) {
        true => (LocalCluster::open(directory, wanted.program, simulated_disk_settings())?, Vec::new()),
        false => (LocalCluster::create_empty(directory, &wanted)?, wanted.nodes),
    };
    // A visitor may cut a unit off at any time.
    if !options.once {
        cluster.use_proxies();
    }
    Ok((cluster, missing))
}

/// Starts the existing nodes, or creates the missing ones.
async fn start_nodes(cluster: &mut LocalCluster, missing: &[NodeSpec]) -> Result<(), Error> {
    if !missing.is_empty() {
        return cluster.add_and_start_nodes(missing).await.map(drop);
    }
    cluster.start_all().await?;
    cluster.wait_until_settled().await
}

/// Cargo's flag for the profile that this program was built with, so that a suggested build reuses its dependencies.
const fn cargo_profile_flag() -> &'static str {
    if cfg!(debug_assertions) { "" } else { " --release" }
}

/// Returns the files to import: those named on the command line, or a synthetic clinic.
async fn prepare_import_files(options: &DemoOptions, directory: &Path) -> anyhow::Result<PathBuf> {
    if let Some(import) = &options.import {
        return Ok(import.clone());
    }
    let directory = directory.join(SYNTHETIC);
    let into = directory.clone();
    let written = blocking(move || plantao_synthetic::write_clinic(&into, &SyntheticOptions::default())).await;
    written.context("the synthetic clinic was not written")?.context(Phrase("server-cannot-write-synthetic-clinic"))?;
    Ok(directory)
}

/// The directory that holds the demo's cluster.
enum DemoDirectory {
    Kept(PathBuf),
    Temporary(TempDir),
}

impl DemoDirectory {
    fn new(kept: Option<&Path>) -> std::io::Result<Self> {
        let temporary = || tempfile::Builder::new().prefix("plantao-demo-").tempdir_in(scratch_directory());
        kept.map_or_else(|| temporary().map(Self::Temporary), |directory| Ok(Self::Kept(directory.to_owned())))
    }

    fn path(&self) -> &Path {
        match self {
            Self::Kept(directory) => directory,
            Self::Temporary(directory) => directory.path(),
        }
    }

    async fn close(self, lang: Lang) {
        let Self::Temporary(directory) = self else { return };
        let path = directory.keep();
        for _ in 0..REMOVALS {
            match std::fs::remove_dir_all(&path) {
                Ok(()) => return,
                Err(error) if error.kind() == std::io::ErrorKind::NotFound => return,
                Err(_) => tokio::time::sleep(REMOVAL_PAUSE).await,
            }
        }
        Printer::print(&say!(lang, "demo-not-removed", directory = path.display()));
    }
}

/// Signals that end the demonstration.
struct Interrupts {
    signals: [Signal; 3],
}

impl Interrupts {
    fn new() -> std::io::Result<Self> {
        // SIGHUP is handled too: the nodes are not attached to the terminal, and would outlive it.
        let [a, b, c] = [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()];
        Ok(Self { signals: [signal(a)?, signal(b)?, signal(c)?] })
    }

    async fn wait_for_signal(&mut self) {
        futures_util::future::select_all(self.signals.iter_mut().map(|signal| Box::pin(signal.recv()))).await;
    }
}

/// Returns the name of the node at position `at`, for messages.
fn node_name(cluster: &LocalCluster, at: usize) -> Result<String, Error> {
    cluster.nodes().get(at).map(|node| node.name().to_owned()).ok_or(Error::NoSuchNode)
}

/// Returns a client that connects only to the given unit's node.
fn unit_client(client: &Cluster, node: &Node) -> anyhow::Result<Cluster> {
    client.with_only_endpoint(&node.public_address()).context("a unit is not among the endpoints")
}
