//! Answers requests for tunnels on the peer port, and decides which caller may reach which port.
//!
//! | caller | may reach |
//! |---|---|
//! | a member | the peer port of a member; each port of this node, because it relays for operators and the gateway |
//! | an operator | the public and the admin port of a member |
//!
//! A request names a member by its number and never an address. The port at the far end checks the caller once more.
//!
//! The relay checks each caller's certificate and membership again every 2 s, and carries at most 2,048 tunnels, 384 of
//! them for one caller.

use super::super::acceptor::TunnelConnection;
use super::super::identity::PeerIdentity;
use super::super::plane::PlaneLayer;
use super::super::quota::Quotas;
use super::splice::splice;
use super::targets::TunnelTargets;
use super::{DETOUR_TIME_MIN, Tunnels, control};
use plantao_net::identity::{ClientRole, Identity};
use plantao_net::transport::{Socket, Stream, tunnel};
use plantao_proto::peer::v1::tunnel_request::{Open, Purpose};
use plantao_proto::peer::v1::{Port, TunnelRequest, TunnelResponse};
use plantao_text::{Phrase, Text};
use std::io;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tracing::debug;

/// Limit on relayed and control connections together. Each holds two sockets and about 200 KiB while it is busy.
const TUNNELS_MAX: usize = 2_048;
/// Limit on one caller's tunnels. A leader behind NAT has six lanes to each of fifty nodes.
const TUNNELS_PER_CALLER_MAX: usize = 384;
/// How often an open tunnel is checked against the caller's certificate and the membership.
const RECHECK_INTERVAL: Duration = Duration::from_secs(2);

impl Tunnels {
    /// Serves the `calls` of the peer port, which `layer` guards, and keeps this node's own control connections. Dropping the
    /// future closes all relayed connections.
    pub async fn serve(self, mut calls: mpsc::Receiver<TunnelConnection>, layer: PlaneLayer, targets: TunnelTargets) {
        let accepting = async {
            let callers = Quotas::new(TUNNELS_PER_CALLER_MAX);
            let mut open = JoinSet::new();
            while let Some(TunnelConnection { connection, caller }) = calls.recv().await {
                while open.try_join_next().is_some() {}
                let quota_permit =
                    Quotas::try_acquire(&callers, caller.identity.actor_id()).filter(|_| open.len() < TUNNELS_MAX);
                let Some(quota_permit) = quota_permit else {
                    debug!(identity = %caller.identity, "too many tunnels");
                    continue;
                };
                let session =
                    TunnelSession { tunnels: self.clone(), layer: layer.clone(), targets: targets.clone(), caller };
                open.spawn(async move {
                    if let Err(error) = session.serve(connection).await {
                        debug!(%error, "a tunnel ended");
                    }
                    drop(quota_permit);
                });
            }
        };
        tokio::select! {
            () = accepting => {}
            never = self.keep_control_connections(&targets) => match never {},
        }
    }
}

/// The state for serving one caller's tunnel connection.
struct TunnelSession {
    tunnels: Tunnels,
    layer: PlaneLayer,
    targets: TunnelTargets,
    caller: PeerIdentity,
}

impl TunnelSession {
    async fn serve(&self, mut connection: Box<dyn Socket>) -> io::Result<()> {
        let request: TunnelRequest =
            timeout(self.tunnels.detour_time_max(), tunnel::receive(&mut connection)).await??;
        let purpose = request.purpose.ok_or(io::ErrorKind::InvalidData)?;
        if let Err(refusal) = self.check_permission(&purpose) {
            return refuse_tunnel(&mut connection, refusal).await;
        }
        let callbacks = &self.tunnels.callbacks;
        let node = self.caller.identity.node_id().unwrap_or_default();
        let serving = async {
            match purpose {
                Purpose::Open(open) => self.open(open, connection).await,
                Purpose::Listen(listen) => {
                    grant_tunnel(&mut connection).await?;
                    let registration = callbacks.register_control_connection(node, listen.process_id);
                    let Err(error) = control::serve_control_connection(connection, registration).await;
                    Err(error)
                }
                Purpose::Answer(answer) => {
                    callbacks.deliver_callback(node, answer.ticket, Stream::Foreign(connection));
                    Ok(())
                }
            }
        };
        let permission_lost = async {
            while self.check_permission(&purpose).is_ok() {
                sleep(RECHECK_INTERVAL).await;
            }
        };
        tokio::select! {
            result = serving => result,
            () = permission_lost => Err(io::ErrorKind::PermissionDenied.into()),
        }
    }

    async fn open(&self, open: Open, mut connection: Box<dyn Socket>) -> io::Result<()> {
        if Some(open.node_id) == self.own_node_id() {
            let Some(target) = self.targets.for_port(open.port()) else {
                return refuse_tunnel(&mut connection, Phrase("raft-relay-port-closed")).await;
            };
            grant_tunnel(&mut connection).await?;
            target.accept_connection(Stream::Foreign(connection)).await;
            return Ok(());
        }
        let opening = self.tunnels.open_stream_without_relay(open.node_id, open.port());
        let Ok(Ok(far)) = timeout(self.tunnels.detour_time_max(), opening).await else {
            return refuse_tunnel(&mut connection, Phrase("raft-relay-does-not-reach-node")).await;
        };
        grant_tunnel(&mut connection).await?;
        splice(Stream::Foreign(connection), far, || {}).await
    }

    fn check_permission(&self, purpose: &Purpose) -> Result<(), Phrase> {
        self.layer.check_certificate(&self.caller).map_err(|_| Phrase("raft-relay-certificate-invalid"))?;
        let map = self.tunnels.map.borrow();
        authorize(&self.caller.identity, purpose, self.own_node_id(), |node| map.members.contains_key(&node))
    }

    fn own_node_id(&self) -> Option<u64> {
        self.tunnels.tls.credentials().leaf().identity.node_id()
    }
}

/// Applies the table in the module comment. `own` is this node's id.
fn authorize(
    caller: &Identity,
    purpose: &Purpose,
    own_node: Option<u64>,
    is_member: impl Fn(u64) -> bool,
) -> Result<(), Phrase> {
    // Two units often have the same private address, so a node may call itself.
    let is_peer = caller.node_id().is_some_and(|node| is_member(node) && Some(node) != own_node);
    let is_operator = caller.role() == Some(ClientRole::Operator);
    let is_permitted = match purpose {
        Purpose::Listen(_) | Purpose::Answer(_) => is_peer,
        Purpose::Open(_) if !is_peer && !is_operator => false,
        Purpose::Open(open) if !is_member(open.node_id) => return Err(Phrase("raft-relay-not-member")),
        Purpose::Open(open) => match open.port() {
            Port::Peer => is_peer,
            Port::Page => is_peer && Some(open.node_id) == own_node,
            Port::Public | Port::Admin => is_operator || Some(open.node_id) == own_node,
            Port::Unspecified => false,
        },
    };
    if is_permitted { Ok(()) } else { Err(Phrase("raft-relay-not-permitted")) }
}

async fn grant_tunnel(connection: &mut Box<dyn Socket>) -> io::Result<()> {
    timeout(DETOUR_TIME_MIN, tunnel::send(connection, &TunnelResponse::default())).await?
}

async fn refuse_tunnel(connection: &mut Box<dyn Socket>, reason: Phrase) -> io::Result<()> {
    let reason = Text::from(reason);
    let response = TunnelResponse { refusal: reason.english(), refusal_text: Some((&reason).into()) };
    timeout(DETOUR_TIME_MIN, tunnel::send(connection, &response)).await?
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use plantao_proto::peer::v1::tunnel_request::Listen;

    #[test]
    fn only_members_and_operators_get_a_tunnel_and_only_to_a_member() {
        // Node 3 relays, and the members are 1 to 3.
        let permitted = |caller: &str| -> String {
            let caller: Identity = format!("spiffe://clinica/{caller}").parse().unwrap();
            let mark = |purpose| match authorize(&caller, &purpose, Some(3), |node| (1..=3).contains(&node)) {
                Ok(()) => '+',
                Err(_) => '-',
            };
            let ports = |node_id| {
                let open = |port: Port| mark(Purpose::Open(Open { node_id, port: port.into() }));
                String::from_iter([Port::Public, Port::Admin, Port::Peer, Port::Unspecified].map(open))
            };
            format!("{} {} {} {}", ports(2), ports(3), ports(9), mark(Purpose::Listen(Listen::default())))
        };
        assert_eq!(permitted("node/1"), "--+- +++- ---- +");
        assert_eq!(permitted("unit/rede/operator/ana"), "++-- ++-- ---- -");
        for stranger in ["node/9", "node/3", "node/new/moema", "unit/rede/integration/erp", "unit/rede/manager/bia"] {
            assert_eq!(permitted(stranger), "---- ---- ---- -", "{stranger}");
        }
    }
}
