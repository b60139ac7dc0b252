//! `plantaod run`: runs a node until a signal or a fatal error.

use super::{late_resources, restart};
use crate::common::{ConfigArguments, ownership};
use crate::quorum;
use anyhow::Context;
use plantao_net::system::key_store::{KeyFolder, UnlockRequest};
use plantao_net::system::process::{program, recent_log, watchdog};
use plantao_node_app::app::{App, Platform, check_start, report_failure};
use plantao_node_app::config::Config;
use plantao_node_ops::health::findings::disk_fault;
use plantao_node_ops::members::quorum::recovery::RecoveryOrder;
use plantao_node_ops::telemetry;
use plantao_text::{Phrase, Text, error_chain_text, text};
use std::io::Write;
use std::time::Duration;
use tokio::signal::unix::{SignalKind, signal};
use tracing::{error, info, warn};

/// The timeout of a graceful stop, which matches systemd's.
const STOP_TIME_MAX: Duration = Duration::from_secs(30);
/// An empty file in the data directory that marks the node as removed from its cluster.
pub(crate) const REMOVED: &str = "removed";

/// Runs the node of a configuration.
#[derive(Debug, clap::Args)]
pub struct Run {
    #[command(flatten)]
    config: ConfigArguments,
    #[arg(long, help = "help-server-run-check")]
    check: bool,
}

/// Runs the node. Prints one line on standard output once it listens.
///
/// # Errors
/// The node does not start, or stops by itself.
pub async fn run(arguments: &Run) -> anyhow::Result<()> {
    plantao_node_store::crypto::process_protection::protect_process_memory()
        .context(Phrase("server-core-dumps-cannot-turned-off"))?;
    plantao_node_local::local_cluster::show_sockets_to_owner().context(Phrase("server-demo-relays-cannot-allowed"))?;
    let file = arguments.config.config.clone();
    let config = arguments.config.load().map_err(|error| ownership::explain(error, &file))?;
    ownership::check(&config, &file)?;
    let mark = config.node.data_dir.join(REMOVED);
    if let Some(folder) = KeyFolder::of(&config.tls.key).filter(|_| mark.exists() && !arguments.check) {
        // A removed node locks its key store, and the last run may have ended before it did. If it is locked already, the call
        // fails harmlessly.
        let _ = folder.call::<()>(&UnlockRequest::Close);
    }
    anyhow::ensure!(!mark.exists(), text!("server-node-removed-from-cluster", mark));
    if arguments.check {
        return check_start(&config, &Platform::default().clock);
    }
    telemetry::start_logs(&config.log.level, config.log.format)?;
    for doubt in &config.doubts {
        warn!(%doubt, "the configuration has a value that is refused to new nodes");
    }
    if let Some(limit_mebibytes) = plantao_node_base::memory::insufficient_limit_mebibytes() {
        warn!(limit_mebibytes, "Linux may kill this node for lack of memory; give it at least 512 MiB");
    }
    watchdog::start();
    let ended = tokio::select! {
        ended = Box::pin(run_node(config.clone(), &arguments.config)) => ended,
        // The owning process is gone, so nobody waits for a graceful stop, and a node survives any sudden exit.
        () = plantao_node_local::local_cluster::wait_for_owner_exit() => std::process::exit(1),
    };
    if let Err(error) = &ended {
        let directories = [config.node.data_dir.clone(), config.chunk_dir()];
        let fault = directories.iter().find_map(|directory| Some((directory.display(), disk_fault(directory)?)));
        if let Some((directory, fault)) = &fault {
            error!(%directory, what_now = fault.remedy(), "{fault}");
        }
        let why = fault.map_or_else(|| error_chain_text(error.as_ref()), |(_, fault)| Text::of(&fault));
        Box::pin(report_failure(&config, &why)).await;
    }
    ended
}

async fn run_node(config: Config, arguments: &ConfigArguments) -> anyhow::Result<()> {
    let mut terminate = signal(SignalKind::terminate()).context(Phrase("server-signals-cannot-awaited"))?;
    let mut interrupt = signal(SignalKind::interrupt()).context(Phrase("server-signals-cannot-awaited"))?;
    let waited = tokio::select! {
        waited = late_resources::wait_for_resources(&config) => waited,
        _ = terminate.recv() => return Ok(()),
        _ = interrupt.recv() => return Ok(()),
    };
    if waited {
        // A file that appeared during the wait may belong to another user.
        ownership::check(&config, &arguments.config)?;
    }
    let platform = Platform::default();
    let mut app = tokio::select! {
        app = App::start(&config, &platform) => app?,
        _ = terminate.recv() => return Ok(()),
        _ = interrupt.recv() => return Ok(()),
    };
    let (at, directory) = (app.addresses(), config.node.data_dir.clone());
    recent_log::load(&directory);
    // A closed pipe is no reason to stop a node.
    let _ = writeln!(
        std::io::stdout().lock(),
        "ready node={} public={} admin={} peer={}",
        app.node(),
        at.public,
        at.admin,
        at.peer
    );
    let _ = std::io::stdout().lock().flush();
    // This is spawned as a task, because the enclosing future has its own thread, which should wake only when the node ends.
    let fatal = tokio::spawn(app.fatal());
    // This is not spawned, because a task would keep the state open during a quorum recovery.
    let removal = Box::pin(app.removal());
    let restarting =
        restart::wait_for_safe_restart_order(app.take_restart_orders(), app.start_check(), arguments, &config);
    tokio::select! {
        _ = terminate.recv() => info!(signal = "TERM", "stopping"),
        _ = interrupt.recv() => info!(signal = "INT", "stopping"),
        () = restart::follow_web_settings(arguments, app.web_settings()) => {}
        stopped = fatal => {
            let stopped = stopped.context(Phrase("server-node-supervisor-task-panicked"))?;
            error!(reason = %stopped, "this node cannot go on safely and exits; its log says why");
            recent_log::save(&directory);
            return Err(stopped.into());
        }
        farewell = removal => {
            warn!(what_now = "keep its disk until `plantao compliance 321` finds no missing copy", "this node was removed from its cluster, and stops");
            let is_marked = plantao_node_store::storage::fs::write_durably(&directory.join(REMOVED), &[]).is_ok();
            farewell.lock_and_confirm(async { tokio::time::timeout(STOP_TIME_MAX, app.stop()).await.is_ok() && is_marked }).await;
            return Ok(());
        }
        () = restarting => {
            info!("restarting");
            // A timeout is harmless, because a node survives any sudden exit.
            let _ = tokio::time::timeout(STOP_TIME_MAX, app.stop()).await;
            recent_log::save(&directory);
            return Err(program::exec_installed()).context(Phrase("server-process-could-not-restart-itself"));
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
async fn recover_quorum_and_restart(config: Config, order: RecoveryOrder) -> anyhow::Result<()> {
    let recovering = tokio::task::spawn_blocking(move || quorum::recover_stopped_node(&config, &order));
    let incarnation = recovering.await.context(Phrase("server-recovery-interrupted"))??;
    info!(incarnation, "the cluster continues with this node alone; the node restarts");
    Err(anyhow::Error::new(program::exec_installed()).context(Phrase("server-directory-recovered")))
}
