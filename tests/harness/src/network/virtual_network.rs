//! A virtual IP network for a cluster on one machine: a network namespace per node, all on one bridge, and optionally a slow link
//! to the last node. Needs Linux, root, and `ip` and `tc` from iproute2. This module starts no nodes.
//!
//! ```text
//! this program 198.18.N.254 ── veth ──┐ namespace of its own: bridge
//!       │                             ├─ veth ── namespace of node 1   198.18.N.1
//!       │                             ├─ veth ── namespace of node 2   198.18.N.2
//!       │                             └─ veth ── namespace of node 3   198.18.N.3    tc tbf on both ends
//!       └──────── 198.19.N.1 ── veth ─────────── the same   198.19.N.2    open: what is asked loads no line
//! ```
//! The bridge has its own namespace because a host that runs containers filters what its own bridges forward.
//! The addresses are those reserved for benchmarks (RFC 2544). Names contain this process's id, and dropping `VirtualNetwork` removes
//! every namespace and link, also after a failure.

use super::namespace::{Namespace, SetupError, ip};
use plantao_node_local::local_cluster::Endpoints;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

/// The `tc tbf` parameters of a slow link, applied at both ends.
#[derive(Clone, Debug)]
pub struct LinkShape {
    /// The bandwidth, such as `1mbit`.
    pub rate: String,
    /// The bytes that may pass in one burst, such as `16kb`.
    pub burst: String,
    /// How long a packet may wait in the queue before it is dropped, such as `400ms`.
    pub latency: String,
}

/// The namespaces and virtual links of one cluster.
pub struct VirtualNetwork {
    /// The third octet of all addresses.
    net: u8,
    /// The namespaces created so far, in node order.
    namespaces: Vec<Namespace>,
    /// The host's end of the link to the bridge has the name of this namespace.
    bridge: Namespace,
    /// The name of the host's end of the unshaped link.
    management: String,
    /// Whether the last node is behind a slow link.
    is_thin: bool,
}

const BRIDGE: &str = "hub";

/// All nodes use the same ports, because each node has its own address.
const PUBLIC: u16 = 7_400;
const ADMIN: u16 = 7_401;
const PEER: u16 = 7_402;
const METRICS: u16 = 7_403;

impl VirtualNetwork {
    /// Creates namespaces and links for `count` nodes (at most 250). The last node is behind a link with that `shaping`, if given. `nth` (0 or 1)
    /// distinguishes the clusters of one process.
    pub fn create(nth: u8, count: u8, shaping: Option<&LinkShape>) -> Result<Self, SetupError> {
        let pid = std::process::id();
        let net = u8::try_from(pid % 120).unwrap_or(0) * 2 + nth % 2;
        let prefix = format!("plt{pid}{}", char::from(b'a' + nth % 26));
        let mut virtual_network = Self {
            net,
            namespaces: Vec::new(),
            bridge: Namespace::create(prefix.clone())?,
            management: format!("{prefix}m"),
            is_thin: shaping.is_some(),
        };
        let bridge = &virtual_network.bridge;
        bridge.ip(&["link", "add", BRIDGE, "type", "bridge"])?;
        bridge.ip(&["link", "set", BRIDGE, "up"])?;
        ip(&["link", "add", &prefix, "type", "veth", "peer", "name", "out", "netns", &prefix])?;
        bridge.ip(&["link", "set", "out", "master", BRIDGE, "up"])?;
        ip(&["address", "add", &format!("198.18.{net}.254/24"), "dev", &prefix])?;
        ip(&["link", "set", &prefix, "up"])?;
        for node in 1..=count {
            let namespace = Namespace::create(format!("{prefix}{node}"))?;
            let outer = format!("node{node}");
            bridge.ip(&["link", "add", &outer, "type", "veth", "peer", "name", "eth0", "netns", &namespace.name])?;
            bridge.ip(&["link", "set", &outer, "master", BRIDGE, "up"])?;
            namespace.ip(&["address", "add", &format!("198.18.{net}.{node}/24"), "dev", "eth0"])?;
            namespace.ip(&["link", "set", "eth0", "up"])?;
            if let Some(shaping) = shaping.filter(|_| node == count) {
                let shape =
                    ["root", "tbf", "rate", &shaping.rate, "burst", &shaping.burst, "latency", &shaping.latency];
                bridge.tc(&[&["qdisc", "add", "dev", &outer][..], &shape].concat())?;
                namespace.tc(&[&["qdisc", "add", "dev", "eth0"][..], &shape].concat())?;
                virtual_network.create_management_link(&namespace)?;
            }
            virtual_network.namespaces.push(namespace);
        }
        Ok(virtual_network)
    }

    /// Adds an unshaped link for admin and metrics requests. The link bypasses the bridge, so that neither end answers there for
    /// the other's address.
    fn create_management_link(&self, namespace: &Namespace) -> Result<(), SetupError> {
        let outer = &self.management;
        ip(&["link", "add", outer, "type", "veth", "peer", "name", "mgmt", "netns", &namespace.name])?;
        ip(&["address", "add", &format!("198.19.{}.1/30", self.net), "dev", outer])?;
        ip(&["link", "set", outer, "up"])?;
        namespace.ip(&["address", "add", &format!("198.19.{}.2/30", self.net), "dev", "mgmt"])?;
        namespace.ip(&["link", "set", "mgmt", "up"])
    }

    /// Returns the listening addresses of the node at position `at`.
    pub fn endpoints(&self, position: usize) -> Endpoints {
        let is_thin = self.is_thin && position + 1 == self.namespaces.len();
        let own = IpAddr::V4(self.address(position));
        let asked = if is_thin { IpAddr::V4(Ipv4Addr::new(198, 19, self.net, 2)) } else { own };
        let peer = SocketAddr::new(own, PEER);
        Endpoints {
            public: SocketAddr::new(own, PUBLIC),
            admin: SocketAddr::new(asked, ADMIN),
            peer,
            metrics: SocketAddr::new(asked, METRICS),
            called_at: peer,
        }
    }

    /// Address of the node at position `at` on the bridge.
    pub fn address(&self, position: usize) -> Ipv4Addr {
        Ipv4Addr::new(198, 18, self.net, u8::try_from(position + 1).unwrap_or(u8::MAX))
    }

    /// Address of this program on the bridge.
    pub const fn own_address(&self) -> Ipv4Addr {
        Ipv4Addr::new(198, 18, self.net, 254)
    }

    /// Returns the command prefix that runs a program in the namespace of the node at position `at`.
    pub fn command_prefix(&self, position: usize) -> Vec<String> {
        self.namespaces[position].command_prefix()
    }

    /// Replaces the nftables rules of the node at position `at`.
    pub fn set_filter_rules(&self, position: usize, rules: &str) -> Result<(), SetupError> {
        self.namespaces[position].run(&["nft", "-f", "-"], rules).map(drop)
    }

    /// Runs `ip address VERB` for an additional address of the node at position `at`.
    pub fn change_address(&self, position: usize, verb: &str, address: Ipv4Addr) -> Result<(), SetupError> {
        self.namespaces[position].ip(&["address", verb, &format!("{address}/32"), "dev", "eth0"])
    }

    /// Flushes the connection tracking table of the node at position `at`. Needs `conntrack`.
    pub fn forget_connections(&self, position: usize) -> Result<(), SetupError> {
        self.namespaces[position].run(&["conntrack", "--flush"], "").map(drop)
    }

    /// Limits the outgoing traffic of the node at position `at` to `kbit` kilobits per second. `None` removes the limit.
    pub fn limit_rate(&self, position: usize, kbit: Option<u32>) -> Result<(), SetupError> {
        match kbit {
            Some(kbit) => {
                let rate = format!("{kbit}kbit");
                let shape = ["root", "tbf", "rate", &rate, "burst", "16kb", "latency", "400ms"];
                self.namespaces[position].tc(&[&["qdisc", "replace", "dev", "eth0"][..], &shape].concat())
            }
            None => self.namespaces[position].tc(&["qdisc", "delete", "dev", "eth0", "root"]),
        }
    }
}

impl Drop for VirtualNetwork {
    fn drop(&mut self) {
        // The kernel removes a namespace's links asynchronously, and the next cluster may need their names before that.
        for link in [&self.bridge.name, &self.management] {
            let _ = ip(&["link", "delete", link]);
        }
    }
}
