//! The gateway's ports on the off-site node, which has no TLS key for them and forwards each visitor's bytes to a serving unit.
//!
//! ```text
//! accept ─► lobby: the first bytes of TLS, then its turn ─► seat: a tunnel to the serving unit, until that unit fails
//! ```
//! Anybody on the internet may connect, so visitors must not starve Raft. The lobby and the seats are both limited, a silent
//! visitor never gets a tunnel, and tunnels open at a fixed rate.

use super::origin::{VisitorOrigin, internet_link_address};
use super::{Gateway, challenge};
use crate::signals::self_checks::SelfCheck;
use plantao_net::transport::{ConnectionLimiter, Listener, Network, Stream, TrackedConnection};
use plantao_node_raft::transport::{TunnelPort, splice};
use plantao_node_rules::ops::gateway::GatewayPorts;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::sync::{Mutex, mpsc, watch};
use tokio::time::{Instant, MissedTickBehavior, interval, sleep, timeout};
use tracing::{info, warn};

/// The connection limit of each port's lobby, and of its seats. A browser needs one connection, and only while its unit is down.
const CONNECTIONS_MAX: usize = 128;
/// The minimum interval between new tunnels. Each tunnel costs a TLS handshake here and at the unit.
const TUNNEL_EVERY: Duration = Duration::from_millis(20);
/// Timeout for a visitor's first bytes, and again for finding a serving unit and opening the tunnel to it.
const WAIT_MAX: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
const BIND_EVERY: Duration = Duration::from_secs(1);
/// The first byte of every ClientHello.
const TLS_HANDSHAKE: u8 = 0x16;

/// The connection and source address of a visitor who has sent [`TLS_HANDSHAKE`].
type VisitorConnection = (Stream, IpAddr);

impl Gateway {
    /// Listens on the ports that the gateway's row names, and follows changes to them.
    pub(super) async fn listen_on_ports(&self) {
        let mut gateway = self.shared.open_state.subscribe();
        loop {
            let ports = gateway.borrow_and_update().as_ref().map(|open| open.row.ports);
            self.observations().bind_errors.clear();
            let serving = async {
                if let Some(GatewayPorts { browsers: web_apps, challenge, programs }) = ports {
                    tokio::join!(
                        self.forward_port(web_apps, TunnelPort::Page, SelfCheck::ServesVisitors),
                        self.forward_port(programs, TunnelPort::Public, SelfCheck::ServesPrograms),
                        self.serve_acme_challenges(challenge)
                    );
                }
                std::future::pending::<()>().await;
            };
            tokio::select! {
                () = serving => {}
                _ = gateway.wait_for(|open| open.as_ref().map(|open| open.row.ports) != ports) => {}
            }
        }
    }

    async fn forward_port(&self, port: u16, to: TunnelPort, offer: SelfCheck) {
        let Some(listener) = self.bind_with_retry(port).await else { return };
        let serving_unit = watch::Sender::new(None);
        let (arrive, mut arrivals) = mpsc::channel(1);
        let seating = async {
            let mut seats = ConnectionLimiter::new(CONNECTIONS_MAX);
            while let Some((visitor, source)) = arrivals.recv().await {
                let (uses, used) = watch::channel(Instant::now());
                let carrying = forward_connection(visitor, source, self.clone(), to, serving_unit.subscribe(), uses);
                // An error on a visitor's connection needs no handling.
                let task = tokio::spawn(async { drop(carrying.await) });
                seats.add(TrackedConnection { source, last_used: used, task }).await;
            }
        };
        tokio::join!(queue_new_connections(&listener, arrive), seating, self.choose_serving_unit(offer, &serving_unit));
    }

    /// Keeps the same serving unit until it is silent, or until it cannot work and another unit can.
    async fn choose_serving_unit(&self, offer: SelfCheck, serving_unit: &watch::Sender<Option<u64>>) {
        loop {
            let status = self.consensus().status();
            let mut fit = self.units_reporting_flag(&status, offer);
            let current = *serving_unit.borrow();
            // The staff of an overdue unit are about to arrive. Programs are connected all day, and a false alarm would cut them.
            if offer == SelfCheck::ServesVisitors && fit.iter().any(|node| !self.is_peer_overdue(*node)) {
                fit.retain(|node| !self.is_peer_overdue(*node));
            }
            let stays = |node: &u64| {
                fit.contains(node) || (fit.is_empty() && self.self_checks_reported_by(&status, *node).is_some())
            };
            let chosen = current.filter(stays).or(fit.first().copied());
            if chosen != current {
                info!(node = chosen, ?offer, "the gateway has another serving unit");
                serving_unit.send_replace(chosen);
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn serve_acme_challenges(&self, port: u16) {
        let Some(listener) = self.bind_with_retry(port).await else { return };
        let mut seats = ConnectionLimiter::new(CONNECTIONS_MAX);
        loop {
            let (visitor, source) = accept_connection(&listener).await;
            let thumbprint = self.open_state().map(|open| open.row.thumbprint.clone()).unwrap_or_default();
            let serving = challenge::serve_acme_challenge(visitor, thumbprint);
            let task = tokio::spawn(async { drop(timeout(WAIT_MAX, serving).await) });
            let (_, last_used) = watch::channel(Instant::now());
            seats.add(TrackedConnection { source, last_used, task }).await;
        }
    }

    /// Binds the port, and retries until that succeeds. Returns `None` for port 0.
    async fn bind_with_retry(&self, port: u16) -> Option<Listener> {
        let address = (port != 0).then(|| SocketAddr::new(self.shared.parts.listen, port))?;
        loop {
            match Network::System.listen(address).await {
                Ok(listener) => {
                    self.observations().bind_errors.remove(&port);
                    return Some(listener);
                }
                Err(error) if self.observations().bind_errors.insert(port, error.to_string()).is_none() => {
                    warn!(port, %error, "the gateway cannot listen on one of its ports");
                }
                Err(_) => {}
            }
            sleep(BIND_EVERY).await;
        }
    }
}

async fn queue_new_connections(listener: &Listener, arrive: mpsc::Sender<VisitorConnection>) {
    // All visitors share one timer. If it restarted whenever the next visitor is evicted, a steady flood would let nobody
    // through.
    let mut pace = interval(TUNNEL_EVERY);
    pace.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut lobby = ConnectionLimiter::new(CONNECTIONS_MAX);
    let turns = Arc::new(Mutex::new(pace));
    loop {
        let (mut visitor, source) = accept_connection(listener).await;
        let arrive = arrive.clone();
        let turns = Arc::clone(&turns);
        let task = tokio::spawn(async move {
            if matches!(timeout(WAIT_MAX, visitor.read_u8()).await, Ok(Ok(TLS_HANDSHAKE))) {
                turns.lock().await.tick().await;
                // This fails only when the gateway closes.
                let _ = arrive.send((visitor, source)).await;
            }
        });
        let (_, last_used) = watch::channel(Instant::now());
        lobby.add(TrackedConnection { source, last_used, task }).await;
    }
}

/// Returns the next connection, and the source address under which the connection limits count it.
async fn accept_connection(listener: &Listener) -> VisitorConnection {
    loop {
        match listener.accept().await {
            Ok((visitor, from)) => return (visitor, internet_link_address(from.ip())),
            // The process is out of file descriptors until a connection ends.
            Err(_) => sleep(POLL_INTERVAL).await,
        }
    }
}

/// Forwards a visitor's bytes. Ends when the serving unit changes or the gateway closes, so that the visitor reconnects at once.
async fn forward_connection(
    visitor: Stream,
    source: IpAddr,
    gateway: Gateway,
    to: TunnelPort,
    mut serving_unit: watch::Receiver<Option<u64>>,
    uses: watch::Sender<Instant>,
) -> io::Result<()> {
    let found = timeout(WAIT_MAX, serving_unit.wait_for(Option::is_some)).await?.ok().and_then(|node| *node);
    let node = found.ok_or(io::ErrorKind::NotConnected)?;
    let copying = async {
        let opening = gateway.shared.parts.tunnels.open_stream_without_relay(node, to);
        let mut unit = timeout(WAIT_MAX, opening).await?.map_err(io::Error::other)?;
        if to == TunnelPort::Page {
            let consensus = gateway.requests().consensus();
            unit.write_all(&VisitorOrigin::of_visitor(source, &consensus.reachability().caller_ips()).encode()).await?;
        }
        unit.write_u8(TLS_HANDSHAKE).await?;
        splice(visitor, unit, || _ = uses.send_replace(Instant::now())).await
    };
    tokio::select! {
        ended = copying => ended,
        _ = serving_unit.changed() => Ok(()),
    }
}
