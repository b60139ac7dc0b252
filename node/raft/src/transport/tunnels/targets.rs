//! Maps the port that a tunnel asks for to an acceptor of this node.

use crate::transport::acceptor::ConnectionSender;
use plantao_proto::peer::v1::Port;

/// The ports of this node that tunnels may reach.
#[derive(Clone, Debug)]
pub struct TunnelTargets {
    /// `None` if the public port is closed to other hosts.
    pub public: Option<ConnectionSender>,
    /// `None` if the admin port is closed to other hosts.
    pub admin: Option<ConnectionSender>,
    pub peer: ConnectionSender,
    /// The web app, for the gateway's visitors. `None` on a node that only relays.
    pub web_app: Option<ConnectionSender>,
}

impl TunnelTargets {
    pub(super) fn for_port(&self, port: Port) -> Option<&ConnectionSender> {
        match port {
            Port::Public => self.public.as_ref(),
            Port::Admin => self.admin.as_ref(),
            Port::Peer => Some(&self.peer),
            Port::Page => self.web_app.as_ref(),
            Port::Unspecified => None,
        }
    }
}
