//! `plantaod run`: a node, until a signal or a fault.

use super::{ConfigArguments, late, ownership, quorum};
use crate::app::{App, Platform};
use crate::config::Config;
use crate::health::disk_fault;
use crate::survivor::Order;
use crate::telemetry;
use anyhow::Context;
use std::io::Write;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use tokio::signal::unix::{SignalKind, signal};
use tracing::{error, info, warn};

/// Runs the node of a configuration.
#[derive(Debug, clap::Args)]
pub struct Run {
    #[command(flatten)]
    config: ConfigArguments,
}

/// Runs it. Prints one line on standard output once it listens.
///
/// # Errors
/// The node does not start, or stops by itself.
pub async fn run(arguments: &Run) -> anyhow::Result<()> {
    crate::crypto::process::close_to_others().context("core dumps cannot be turned off")?;
    crate::local_network::open_to_owner().context("the demo's relays cannot be allowed to see this node's sockets")?;
    let file = arguments.config.config.clone();
    let config = arguments.config.load().map_err(|error| ownership::explain(error, &file))?;
    ownership::check(&config, &file)?;
    telemetry::start_logs(&config.log.level, config.log.format)?;
    for doubt in &config.doubts {
        warn!(%doubt, "the configuration has a value that is refused to new nodes");
    }
    let (data, images) = (config.node.data_dir.clone(), config.chunk_dir());
    let ended = tokio::select! {
        ended = Box::pin(node(config, &file)) => ended,
        // Nobody is left to wait for an orderly stop, and a node survives any sudden end.
        () = crate::local_network::owner_ended() => std::process::exit(1),
    };
    if ended.is_err() {
        for directory in [&data, &images] {
            if let Some(fault) = disk_fault(directory) {
                let directory = directory.display();
                error!(%directory, what_now = fault.remedy(), "{fault}");
                break;
            }
        }
    }
    ended
}

async fn node(config: Config, file: &Path) -> anyhow::Result<()> {
    let mut terminate = signal(SignalKind::terminate()).context("signals cannot be awaited")?;
    let mut interrupt = signal(SignalKind::interrupt()).context("signals cannot be awaited")?;
    let waited = tokio::select! {
        waited = late::wait(&config) => waited,
        _ = terminate.recv() => return Ok(()),
        _ = interrupt.recv() => return Ok(()),
    };
    if waited {
        // What came late may be somebody else's.
        ownership::check(&config, file)?;
    }
    let platform = Platform::default();
    let mut app = tokio::select! {
        app = App::start(&config, &platform) => app?,
        _ = terminate.recv() => return Ok(()),
        _ = interrupt.recv() => return Ok(()),
    };
    let at = app.addresses();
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
    // In a task: this future is polled by a thread of its own, which nothing but the end should wake.
    let fatal = tokio::spawn(app.fatal());
    tokio::select! {
        _ = terminate.recv() => info!(signal = "TERM", "stopping"),
        _ = interrupt.recv() => info!(signal = "INT", "stopping"),
        stopped = fatal => {
            let stopped = stopped.context("whoever watches over this node panicked")?;
            error!(reason = %stopped, "this node cannot go on safely and exits; its log says why");
            return Err(stopped.into());
        }
        order = app.ordered() => {
            app.stop().await;
            return go_on_alone(config, order).await;
        }
    }
    app.stop().await;
    Ok(())
}

/// The stopped node's directory becomes that of the only voter of a new incarnation, and the process starts anew on it. Where it
/// cannot, it ends with a failure, and whoever supervises it starts it.
async fn go_on_alone(config: Config, order: Order) -> anyhow::Result<()> {
    let recovering = tokio::task::spawn_blocking(move || quorum::recover_own(&config, &order));
    let incarnation = recovering.await.context("the recovery was cut off; repeat `plantaod quorum recover`")??;
    info!(incarnation, "the network goes on with this node alone; it starts anew");
    let mut arguments = std::env::args_os();
    let named = arguments.next().map(PathBuf::from).filter(|path| path.is_absolute());
    let program = named.map_or_else(std::env::current_exe, Ok).context("this program is not found again")?;
    let error = std::process::Command::new(program).args(arguments).exec();
    Err(anyhow::Error::new(error).context("the directory is recovered, and the process does not start anew: start it"))
}
