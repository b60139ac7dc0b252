//! `plantaod run`: starts a node, and runs it until a signal, a fatal error, its removal, or an operator's order ends it.
//!
//! ```text
//! load the configuration ─► wait for addresses and key files ─► App::start ─► print the ready line ─► wait for a reason to stop
//! ```

use super::{late_resources, restart};
use crate::common::protect_memory;
use crate::common::{ConfigArguments, ownership};
use crate::quorum;
use anyhow::Context;
use plantao_net::system::key_store::{KeyFolder, UnlockRequest};
use plantao_net::system::process::{program, recent_log, watchdog};
use plantao_node_app::app::{App, Platform, check_can_start, report_start_failure};
use plantao_node_app::config::Config;
use plantao_node_ops::health::findings::disk_fault;
use plantao_node_ops::members::quorum::recovery::AcceptedQuorumRecovery;
use plantao_node_ops::telemetry;
use plantao_text::{Phrase, Text, error_chain_text, text};
use std::io::Write;
use std::time::Duration;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tracing::{error, info, warn};

/// The timeout of a graceful stop, which matches systemd's.
const STOP_TIME_MAX: Duration = Duration::from_secs(30);
/// An empty file in the data directory that marks the node as removed from its cluster.
pub(crate) const REMOVED_MARKER: &str = "removed";

/// Runs the node of a configuration.
#[derive(Debug, clap::Args)]
pub struct RunArguments {
    #[command(flatten)]
    config: ConfigArguments,
    #[arg(long, help = "help-server-run-check")]
    check: bool,
}

/// Runs the node. Prints the ready line on standard output once the node listens.
///
/// # Errors
/// The node does not start, or stops by itself.
pub async fn run(arguments: &RunArguments) -> anyhow::Result<()> {
    protect_memory()?;
    plantao_node_local::local_cluster::show_sockets_to_parent().context(Phrase("server-demo-relays-cannot-allowed"))?;
    let config_file = &arguments.config.config;
    let config = arguments.config.load().map_err(|error| ownership::explain_permission_error(error, config_file))?;
    ownership::check_user_may_run_node(&config, config_file)?;
    refuse_removed_node(&config, arguments)?;
    if arguments.check {
        return check_can_start(&config, &Platform::default().clock);
    }
    telemetry::start_logging(&config.log.level, config.log.format)?;
    log_start_warnings(&config);
    watchdog::start();
    let result = tokio::select! {
        result = Box::pin(run_node(config.clone(), &arguments.config)) => result,
        // The demo or test that started this node is gone. Nobody waits for a graceful stop, and a node survives a sudden exit.
        () = plantao_node_local::local_cluster::wait_for_parent_exit() => std::process::exit(1),
    };
    if let Err(error) = &result {
        report_fatal_error(&config, error).await;
    }
    result
}

async fn run_node(config: Config, arguments: &ConfigArguments) -> anyhow::Result<()> {
    let mut signals = StopSignals::listen()?;
    let waited = tokio::select! {
        waited = late_resources::wait_for_resources(&config) => waited,
        _ = signals.recv() => return Ok(()),
    };
    if waited {
        // A file that appeared during the wait may belong to another user.
        ownership::check_user_may_run_node(&config, &arguments.config)?;
    }
    let platform = Platform::default();
    let mut app = tokio::select! {
        app = App::start(&config, &platform) => app?,
        _ = signals.recv() => return Ok(()),
    };
    let data_dir = config.node.data_dir.clone();
    recent_log::load(&data_dir);
    print_ready_line(&app);

    // This is spawned as a task, because the enclosing future has its own thread, which should wake only when the node ends.
    let fatal = tokio::spawn(app.wait_for_fatal_error());
    // This is not spawned, because a task would keep the state open during a quorum recovery.
    let removal = Box::pin(app.wait_for_removal());
    let restart_order =
        restart::wait_for_safe_restart_order(app.take_restart_orders(), app.start_check(), arguments, &config);
    tokio::select! {
        name = signals.recv() => info!(signal = name, "stopping"),
        // This branch never completes. It only has to run for as long as the node does.
        () = restart::follow_web_settings(arguments, app.web_settings()) => {}
        stopped = fatal => {
            let stopped = stopped.context(Phrase("server-node-supervisor-task-panicked"))?;
            error!(reason = %stopped, "this node cannot go on safely and exits; its log says why");
            recent_log::save(&data_dir);
            return Err(stopped.into());
        }
        shutdown = removal => {
            warn!(what_now = "keep its disk until `plantao compliance 321` finds no missing copy", "this node was removed from its cluster, and stops");
            let is_marked = plantao_node_store::storage::fs::write_durably(&data_dir.join(REMOVED_MARKER), &[]).is_ok();
            let stop = async { tokio::time::timeout(STOP_TIME_MAX, app.stop()).await.is_ok() && is_marked };
            shutdown.lock_stop_and_confirm(stop).await;
            return Ok(());
        }
        () = restart_order => {
            info!("restarting");
            // A timeout is harmless, because a node survives any sudden exit.
            let _ = tokio::time::timeout(STOP_TIME_MAX, app.stop()).await;
            recent_log::save(&data_dir);
            // `exec` returns only if it fails.
            return Err(program::exec_installed_program()).context(Phrase("server-process-could-not-restart-itself"));
        }
        order = app.wait_for_recovery_order() => {
            app.stop().await;
            return recover_quorum_and_restart(config, order).await;
        }
    }
    app.stop().await;
    Ok(())
}

/// Makes the stopped node the only voter of a new incarnation, and restarts the process on its directory. If that fails, the
/// process exits with an error, and its supervisor restarts it.
async fn recover_quorum_and_restart(config: Config, order: AcceptedQuorumRecovery) -> anyhow::Result<()> {
    let recovering = tokio::task::spawn_blocking(move || quorum::recover_stopped_node(&config, &order));
    let incarnation = recovering.await.context(Phrase("server-recovery-interrupted"))??;
    info!(incarnation, "the cluster continues with this node alone; the node restarts");
    Err(anyhow::Error::new(program::exec_installed_program()).context(Phrase("server-directory-recovered")))
}

/// Fails if the data directory has the marker of a node that was removed from its cluster.
fn refuse_removed_node(config: &Config, arguments: &RunArguments) -> anyhow::Result<()> {
    let mark = config.node.data_dir.join(REMOVED_MARKER);
    if !mark.exists() {
        return Ok(());
    }
    if !arguments.check
        && let Some(folder) = KeyFolder::of_key_file(&config.tls.key)
    {
        // A removed node locks its key store, and the last run may have ended before it did. If the key store is locked already,
        // the call fails harmlessly.
        let _ = folder.call::<()>(&UnlockRequest::Close);
    }
    anyhow::bail!(text!("server-node-removed-from-cluster", mark))
}

fn log_start_warnings(config: &Config) {
    for doubt in &config.doubts {
        warn!(%doubt, "the configuration has a value that is refused to new nodes");
    }
    if let Some(limit_mebibytes) = plantao_node_base::memory::too_low_memory_limit_mib() {
        warn!(limit_mebibytes, "Linux may kill this node for lack of memory; give it at least 512 MiB");
    }
}

fn print_ready_line(app: &App) {
    let at = app.addresses();
    let mut out = std::io::stdout().lock();
    // A closed pipe is no reason to stop a node.
    let _ = writeln!(out, "ready node={} public={} admin={} peer={}", app.node(), at.public, at.admin, at.peer);
    let _ = out.flush();
}

/// Tells the other nodes why this node cannot run. If a disk is full or read-only, the report names that fault instead of `error`.
async fn report_fatal_error(config: &Config, error: &anyhow::Error) {
    let directories = [config.node.data_dir.clone(), config.chunk_dir()];
    let reason = match directories.iter().find_map(|directory| Some((directory.display(), disk_fault(directory)?))) {
        Some((directory, fault)) => {
            error!(%directory, what_now = fault.remedy(), "{fault}");
            Text::from_display(&fault)
        }
        None => error_chain_text(error.as_ref()),
    };
    Box::pin(report_start_failure(config, &reason)).await;
}

/// The two signals that stop a node gracefully.
struct StopSignals {
    terminate: Signal,
    interrupt: Signal,
}

impl StopSignals {
    fn listen() -> anyhow::Result<Self> {
        let listen = |kind: SignalKind| signal(kind).context(Phrase("server-signals-cannot-awaited"));
        Ok(Self { terminate: listen(SignalKind::terminate())?, interrupt: listen(SignalKind::interrupt())? })
    }

    /// Returns the name of the next signal that arrives. Cancel safe.
    async fn recv(&mut self) -> &'static str {
        tokio::select! {
            _ = self.terminate.recv() => "TERM",
            _ = self.interrupt.recv() => "INT",
        }
    }
}
