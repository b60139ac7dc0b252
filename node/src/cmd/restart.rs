//! Decides whether a running node follows an order to restart. A node that does not come back costs a journey.

use super::ConfigArguments;
use plantao_client::process::program;
use plantao_node_app::config::Config;
use plantao_node_services::processes::RestartOrder;
use std::net::{SocketAddr, TcpListener};
use tokio::sync::mpsc;

/// Answers each order, and returns after the first that the node can follow.
pub(super) async fn agreed(
    mut orders: Option<mpsc::Receiver<RestartOrder>>,
    arguments: &ConfigArguments,
    running: &Config,
) {
    while let Some(orders) = &mut orders
        && let Some(order) = orders.recv().await
    {
        // Settings that only the new program reads have passed its rehearsal.
        let ports = |()| arguments.load().map_or(Ok(()), |next| check_ports(&addresses(running), &addresses(&next)));
        let answer = program::rehearse().await.and_then(ports);
        // An operator who has hung up would not watch the node come back.
        if order.send(answer.clone()).is_ok() && answer.is_ok() {
            return;
        }
    }
    std::future::pending().await
}

fn addresses(config: &Config) -> Vec<SocketAddr> {
    let listen = &config.listen;
    [listen.public, listen.admin, listen.peer].into_iter().chain(listen.metrics).collect()
}

/// The rehearsal cannot tell this node's own ports from those of another program.
fn check_ports(held: &[SocketAddr], wanted: &[SocketAddr]) -> Result<(), String> {
    for address in wanted {
        let overlaps =
            |own: &SocketAddr| own.ip() == address.ip() || own.ip().is_unspecified() || address.ip().is_unspecified();
        let is_ours = held.iter().any(|own| own.port() == address.port() && overlaps(own));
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
    fn a_port_that_is_taken_stops_a_restart_unless_this_node_has_it() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let taken = [listener.local_addr().unwrap()];
        assert_eq!([check_ports(&taken, &taken).is_ok(), check_ports(&[], &taken).is_ok()], [true, false]);
    }
}
