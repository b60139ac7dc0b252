//! Checks that a running node would start again: regularly, and before it obeys an order to restart. If the node did not come back,
//! somebody would have to travel to it. The check, or *rehearsal*, runs the installed program with `--check`.

use crate::common::ConfigArguments;
use plantao_net::system::key_store::KeyFolder;
use plantao_net::system::process::program::StartCheckStatus;
use plantao_net::system::process::{boot, program};
use plantao_node_app::config::Config;
use plantao_node_base::work::blocking;
use plantao_node_ops::processes::control::RestartOrder;
use std::collections::BTreeMap;
use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::sleep;
use tracing::warn;

/// A locked server gets its keys from these services.
const LOCK_SERVICES: [&str; 2] = ["plantao-unlock.service", "plantao-keys.service"];

/// Keeps `start_check` current, and returns after the first restart order that the node can safely obey.
pub(super) async fn wait_for_safe_restart_order(
    mut orders: Option<mpsc::Receiver<RestartOrder>>,
    start_check: Arc<StartCheckStatus>,
    arguments: &ConfigArguments,
    running: &Config,
) {
    while let Some(orders) = &mut orders {
        let order = tokio::select! {
            Some(order) = orders.recv() => Some(order),
            () = sleep(start_check.check_interval()) => None,
        };
        // A load error is ignored: it may come from settings that only the new program knows, and those have passed its
        // rehearsal.
        let check_next_ports = |()| {
            let Ok(next) = arguments.load() else { return Ok(()) };
            check_new_ports_free(&listen_addresses(running), &listen_addresses(&next))
        };
        let check_result = program::check_program_would_start(&BTreeMap::new()).await.and_then(check_next_ports);
        // An ordered restart keeps the process, so it does not depend on what systemd does at boot.
        let lock_services = KeyFolder::of_key_file(&running.tls.key).map_or(&[][..], |_| &LOCK_SERVICES);
        let boot_result = check_result.clone().and(boot::check_starts_at_boot("plantaod.service", lock_services).await);
        if let Some(why) = start_check.record_result(&boot_result) {
            warn!(why, "this node would not start again");
        }
        // Do not restart if the operator has disconnected, because nobody would watch the node come back.
        let is_operator_waiting = order.is_some_and(|order| order.send(check_result.clone()).is_ok());
        if is_operator_waiting && check_result.is_ok() {
            return;
        }
    }
    std::future::pending().await
}

/// Keeps `settings` equal to the variables in `web.env`, which the web app itself may not read. Never returns.
pub(super) async fn follow_web_settings(
    arguments: &ConfigArguments,
    settings: watch::Sender<BTreeMap<String, String>>,
) {
    const READ_EVERY: Duration = Duration::from_secs(5);
    loop {
        let file = arguments.config.with_file_name("web.env");
        // A server without a web app has no such file.
        if let Ok(Ok(variables)) = blocking(move || program::read_environment_file(&file)).await {
            settings.send_replace(variables);
        }
        sleep(READ_EVERY).await;
    }
}

fn listen_addresses(config: &Config) -> Vec<SocketAddr> {
    let listen = &config.listen;
    [listen.public, listen.admin, listen.peer].into_iter().chain(listen.metrics).collect()
}

/// Checks that newly configured ports are free. The rehearsal cannot do so, because it cannot tell this node's ports from another
/// program's.
fn check_new_ports_free(current_addresses: &[SocketAddr], next_addresses: &[SocketAddr]) -> Result<(), String> {
    for address in next_addresses {
        let overlaps =
            |own: &SocketAddr| own.ip() == address.ip() || own.ip().is_unspecified() || address.ip().is_unspecified();
        let is_ours = current_addresses.iter().any(|own| own.port() == address.port() && overlaps(own));
        TcpListener::bind((address.ip(), if is_ours { 0 } else { address.port() }))
            .map_err(|error| format!("{address}: {error}"))?;
    }
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    #[test]
    fn port_in_use_blocks_a_restart_unless_this_node_holds_it() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let taken = [listener.local_addr().unwrap()];
        assert_eq!(
            [check_new_ports_free(&taken, &taken).is_ok(), check_new_ports_free(&[], &taken).is_ok()],
            [true, false]
        );
    }
}
