//! Control connections. A node that accepts no incoming connections keeps one to each node that does, and calls back on request.

use super::Tunnels;
use super::callbacks::ControlRegistration;
use super::targets::TunnelTargets;
use plantao_net::transport::{ClientConnection, ConnectError, ExpectedServer, Socket, Stream, tunnel};
use plantao_proto::peer::v1::control::CallBack;
use plantao_proto::peer::v1::tunnel_request::{Answer, Listen, Purpose};
use plantao_proto::peer::v1::{Control, TunnelRequest};
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::io;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::io::AsyncRead;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{sleep, timeout};
use tracing::debug;

/// The ping interval is far below 30 s, after which the strictest routers drop an idle connection.
const PING_INTERVAL: Duration = Duration::from_secs(2);
/// A connection that is silent for this long is dead.
const SILENCE_MAX: Duration = Duration::from_secs(5);
/// The delay between attempts to connect doubles from the minimum to the maximum.
const PAUSE_MIN: Duration = Duration::from_millis(100);
const PAUSE_MAX: Duration = Duration::from_secs(3);
/// Limit on callbacks in progress for one control connection. Further requests are dropped, and their callers time out.
const CALLS_MAX: usize = 256;

impl Tunnels {
    /// Keeps the control connections that the map names. Never ends, and dropping it closes them.
    pub(super) async fn keep_control_connections(&self, targets: &TunnelTargets) -> Infallible {
        let mut map = self.map.subscribe();
        let mut tasks = JoinSet::new();
        let mut running: BTreeMap<String, AbortHandle> = BTreeMap::new();
        loop {
            let wanted: Vec<String> = {
                let map = map.borrow_and_update();
                map.control_targets.iter().filter_map(|node| map.members.get(node)).chain(&map.hints).cloned().collect()
            };
            running.extract_if(.., |address, _| !wanted.contains(address)).for_each(|(_, task)| task.abort());
            for address in wanted {
                let keep_control_connection = self.clone().keep_control_connection(address.clone(), targets.clone());
                running.entry(address).or_insert_with(|| tasks.spawn(keep_control_connection));
            }
            while tasks.try_join_next().is_some() {}
            // The sender lives as long as `self`.
            let _ = map.changed().await;
        }
    }

    /// Connects again when the connection ends, and when the credentials are replaced, as `PeerChannels` does. The other node
    /// would close a connection with the former certificate when that certificate expires or its root is withdrawn.
    async fn keep_control_connection(self, address: String, targets: TunnelTargets) -> Infallible {
        let mut pause = PAUSE_MIN;
        let mut draining = JoinSet::new();
        loop {
            let generation = self.tls.generation();
            let connecting = async {
                let mut connection = self.connect_to_any_node(&address).await?;
                let purpose = Purpose::Listen(Listen { process_id: self.process_id });
                tunnel::request_tunnel(&mut connection, purpose).await.map_err(ConnectError::Tcp)?;
                Ok::<_, ConnectError>(connection)
            };
            self.tls.network().wait_for_dns(&address).await;
            if let Ok(Ok(connection)) = timeout(self.detour_time_max(), connecting).await {
                pause = PAUSE_MIN;
                let mut serving =
                    Box::pin(self.clone().serve_callback_requests(connection, address.clone(), targets.clone()));
                tokio::select! {
                    result = &mut serving => {
                        let Err(error) = result;
                        debug!(%error, address, "a control connection ended");
                    }
                    () = self.tls.wait_until_replaced(generation) => {
                        while draining.try_join_next().is_some() {}
                        // The old connection serves while the new one opens, and then until its last callbacks have ended.
                        draining.spawn(timeout(self.detour_time_max() * 2, serving));
                        continue;
                    }
                }
            }
            sleep(pause).await;
            pause = (pause * 2).min(PAUSE_MAX);
        }
    }

    /// Accepts any node at `address`, because the node known there may have been replaced while this node was down.
    async fn connect_to_any_node(&self, address: &str) -> Result<ClientConnection, ConnectError> {
        let stream = self.tls.network().connect(address, None).await.map_err(ConnectError::Tcp)?;
        tunnel::start_tunnel_tls(&self.tls, stream, ExpectedServer::AnyNode).await
    }

    async fn serve_callback_requests(
        self,
        connection: ClientConnection,
        address: String,
        targets: TunnelTargets,
    ) -> io::Result<Infallible> {
        let (mut incoming, mut outgoing) = tokio::io::split(connection);
        let pings = async {
            loop {
                let suspended = self.map.borrow().is_suspended;
                tunnel::send(&mut outgoing, &Control { call_back: None, suspended }).await?;
                sleep(PING_INTERVAL).await;
            }
        };
        let requests = async {
            let mut calls = JoinSet::new();
            loop {
                let request = receive_control_message(&mut incoming).await?.call_back;
                while calls.try_join_next().is_some() {}
                if let Some(request) = request.filter(|_| calls.len() < CALLS_MAX) {
                    let call = self.clone().call_back(request, address.clone(), targets.clone());
                    calls.spawn(timeout(self.detour_time_max(), call));
                }
            }
        };
        tokio::select! {
            result = pings => result,
            result = requests => result,
        }
    }

    async fn call_back(self, request: CallBack, address: String, targets: TunnelTargets) -> Result<(), ConnectError> {
        let Some(target) = targets.for_port(request.port()) else { return Ok(()) };
        let mut connection = self.connect_to_any_node(&address).await?;
        let answer = TunnelRequest { purpose: Some(Purpose::Answer(Answer { ticket: request.ticket })) };
        tunnel::send(&mut connection, &answer).await.map_err(ConnectError::Tcp)?;
        target.accept_connection(Stream::Foreign(Box::new(connection))).await;
        Ok(())
    }
}

/// Serves the accepting end of a control connection: sends callback requests to the node for as long as its pings arrive.
pub(super) async fn serve_control_connection(
    connection: Box<dyn Socket>,
    registration: ControlRegistration,
) -> io::Result<Infallible> {
    let ControlRegistration { is_suspended, mut requests } = registration;
    let (mut incoming, mut outgoing) = tokio::io::split(connection);
    let sending = async {
        loop {
            let call_back = match timeout(PING_INTERVAL, requests.recv()).await {
                // Newer connections of the node have displaced this one.
                Ok(None) => return Err(io::ErrorKind::ConnectionAborted.into()),
                Ok(request) => request,
                Err(_) => None,
            };
            tunnel::send(&mut outgoing, &Control { call_back, suspended: false }).await?;
        }
    };
    let pings = async {
        loop {
            is_suspended.store(receive_control_message(&mut incoming).await?.suspended, Ordering::Relaxed);
        }
    };
    tokio::select! {
        result = sending => result,
        result = pings => result,
    }
}

async fn receive_control_message(incoming: &mut (impl AsyncRead + Unpin)) -> io::Result<Control> {
    timeout(SILENCE_MAX, tunnel::receive(incoming)).await?
}
