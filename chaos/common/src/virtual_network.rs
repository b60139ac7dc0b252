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

use plantao_node_local::local_cluster::Endpoints;
use std::io::{self, Write};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::process::{Command, Stdio};

/// The reason why the virtual network could not be set up.
#[derive(Debug, thiserror::Error)]
pub enum SetupError {
    /// A required program could not be started.
    #[error("`{program}` cannot be started: install iproute2")]
    NoProgram {
        program: &'static str,
        #[source]
        source: io::Error,
    },
    /// A command ran and failed.
    #[error(
        "`{command}` failed: {stderr}; namespaces and shaped lines need root (or CAP_NET_ADMIN and CAP_SYS_ADMIN) and a kernel \
         with veth, bridge and sch_tbf"
    )]
    Refused {
        /// The command line, with its arguments.
        command: String,
        /// The command's error output.
        stderr: String,
    },
}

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
    /// The name of the bridge's namespace, and also of the host's end of the link to the bridge.
    bridge_namespace: String,
    /// The third octet of all addresses.
    net: u8,
    /// The namespaces created so far, in node order.
    namespaces: Vec<String>,
    management: String,
    /// Whether the last node is behind a slow link.
    is_thin: bool,
    is_created: bool,
}

const BRIDGE: &str = "hub";

/// All nodes use the same ports, because each node has its own address.
const PUBLIC: u16 = 7_400;
const ADMIN: u16 = 7_401;
const PEER: u16 = 7_402;
const METRICS: u16 = 7_403;

impl VirtualNetwork {
    /// Creates namespaces and links for `count` nodes (at most 250). The last node is behind `line`, if given. `nth` (0 or 1)
    /// distinguishes the clusters of one process.
    pub fn create(nth: u8, count: u8, shaping: Option<&LinkShape>) -> Result<Self, SetupError> {
        let pid = std::process::id();
        let net = u8::try_from(pid % 120).unwrap_or(0) * 2 + nth % 2;
        let prefix = format!("plt{pid}{}", char::from(b'a' + nth % 26));
        let mut virtual_network = Self {
            bridge_namespace: prefix.clone(),
            net,
            namespaces: Vec::new(),
            management: format!("{prefix}m"),
            is_thin: shaping.is_some(),
            is_created: false,
        };
        ip(&["netns", "add", &prefix])?;
        virtual_network.is_created = true;
        ip(&["-n", &prefix, "link", "add", BRIDGE, "type", "bridge"])?;
        ip(&["-n", &prefix, "link", "set", BRIDGE, "up"])?;
        ip(&["link", "add", &prefix, "type", "veth", "peer", "name", "out", "netns", &prefix])?;
        ip(&["-n", &prefix, "link", "set", "out", "master", BRIDGE, "up"])?;
        ip(&["address", "add", &format!("198.18.{net}.254/24"), "dev", &prefix])?;
        ip(&["link", "set", &prefix, "up"])?;
        for node in 1..=count {
            let (namespace, outer) = (format!("{prefix}{node}"), format!("node{node}"));
            ip(&["netns", "add", &namespace])?;
            virtual_network.namespaces.push(namespace.clone());
            ip(&["-n", &prefix, "link", "add", &outer, "type", "veth", "peer", "name", "eth0", "netns", &namespace])?;
            ip(&["-n", &prefix, "link", "set", &outer, "master", BRIDGE, "up"])?;
            let address = format!("198.18.{net}.{node}/24");
            ip(&["-n", &namespace, "address", "add", &address, "dev", "eth0"])?;
            ip(&["-n", &namespace, "link", "set", "eth0", "up"])?;
            ip(&["-n", &namespace, "link", "set", "lo", "up"])?;
            if let Some(shaping) = shaping.filter(|_| node == count) {
                let shape =
                    ["root", "tbf", "rate", &shaping.rate, "burst", &shaping.burst, "latency", &shaping.latency];
                tc(&[&["-n", &prefix, "qdisc", "add", "dev", &outer][..], &shape].concat())?;
                tc(&[&["-n", &namespace, "qdisc", "add", "dev", "eth0"][..], &shape].concat())?;
                virtual_network.create_management(&namespace)?;
            }
        }
        Ok(virtual_network)
    }

    /// Adds an unshaped link for admin and metrics requests. The link bypasses the bridge, so that neither end answers there for
    /// the other's address.
    fn create_management(&self, namespace: &str) -> Result<(), SetupError> {
        let outer = &self.management;
        ip(&["link", "add", outer, "type", "veth", "peer", "name", "mgmt", "netns", namespace])?;
        ip(&["address", "add", &format!("198.19.{}.1/30", self.net), "dev", outer])?;
        ip(&["link", "set", outer, "up"])?;
        ip(&["-n", namespace, "address", "add", &format!("198.19.{}.2/30", self.net), "dev", "mgmt"])?;
        ip(&["-n", namespace, "link", "set", "mgmt", "up"])
    }

    /// Returns the listening addresses of the node at position `at`.
    pub fn endpoints(&self, at: usize) -> Endpoints {
        let is_thin = self.is_thin && at + 1 == self.namespaces.len();
        let own = IpAddr::V4(self.address(at));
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
    pub fn address(&self, at: usize) -> Ipv4Addr {
        Ipv4Addr::new(198, 18, self.net, u8::try_from(at + 1).unwrap_or(u8::MAX))
    }

    /// Address of this program on the bridge.
    pub const fn own_address(&self) -> Ipv4Addr {
        Ipv4Addr::new(198, 18, self.net, 254)
    }

    /// Returns the command prefix that runs a program in the namespace of the node at position `at`.
    pub fn command_prefix(&self, at: usize) -> Vec<String> {
        let namespace = self.namespaces.get(at).cloned().unwrap_or_default();
        ["ip".to_owned(), "netns".to_owned(), "exec".to_owned(), namespace].to_vec()
    }
}

impl VirtualNetwork {
    /// Replaces the nftables rules of the node at position `at`.
    pub fn set_filter_rules(&self, at: usize, rules: &str) -> Result<(), SetupError> {
        let namespace = self.namespaces.get(at).map(String::as_str).unwrap_or_default();
        run("ip", &["netns", "exec", namespace, "nft", "-f", "-"], rules)
    }

    /// Runs `ip address VERB` for an additional address of the node at position `at`.
    pub fn change_address(&self, at: usize, verb: &str, address: Ipv4Addr) -> Result<(), SetupError> {
        let namespace = self.namespaces.get(at).map(String::as_str).unwrap_or_default();
        ip(&["-n", namespace, "address", verb, &format!("{address}/32"), "dev", "eth0"])
    }

    /// Flushes the connection tracking table of the node at position `at`. Needs `conntrack`.
    pub fn forget_connections(&self, at: usize) -> Result<(), SetupError> {
        let namespace = self.namespaces.get(at).map(String::as_str).unwrap_or_default();
        run("ip", &["netns", "exec", namespace, "conntrack", "--flush"], "")
    }

    /// Limits the outgoing traffic of the node at position `at` to `kbit` kilobits per second. `None` removes the limit.
    pub fn limit_rate(&self, at: usize, kbit: Option<u32>) -> Result<(), SetupError> {
        let namespace = self.namespaces.get(at).map(String::as_str).unwrap_or_default();
        match kbit {
            Some(kbit) => {
                let rate = format!("{kbit}kbit");
                let shape = ["root", "tbf", "rate", &rate, "burst", "16kb", "latency", "400ms"];
                tc(&[&["-n", namespace, "qdisc", "replace", "dev", "eth0"][..], &shape].concat())
            }
            None => tc(&["-n", namespace, "qdisc", "delete", "dev", "eth0", "root"]),
        }
    }
}

impl Drop for VirtualNetwork {
    fn drop(&mut self) {
        // The kernel removes a namespace's links asynchronously, and the next cluster may need their names before that.
        if self.is_created {
            for link in [&self.bridge_namespace, &self.management] {
                let _ = ip(&["link", "delete", link]);
            }
        }
        // Errors are ignored, because `drop` cannot report them.
        for namespace in &self.namespaces {
            let _ = ip(&["netns", "delete", namespace]);
        }
        if self.is_created {
            let _ = ip(&["netns", "delete", &self.bridge_namespace]);
        }
    }
}

fn ip(arguments: &[&str]) -> Result<(), SetupError> {
    run("ip", arguments, "")
}

fn tc(arguments: &[&str]) -> Result<(), SetupError> {
    run("tc", arguments, "")
}

/// Runs a program to completion with `input`, which must be small, as its standard input.
fn run(program: &'static str, arguments: &[&str], input: &str) -> Result<(), SetupError> {
    let running = || {
        let mut process = Command::new(program);
        process.args(arguments).stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped());
        let mut process = process.spawn()?;
        // A write error is ignored: a program that exits without reading gives the reason on stderr.
        let _ = process.stdin.take().map(|mut stdin| stdin.write_all(input.as_bytes()));
        process.wait_with_output()
    };
    let output = running().map_err(|source| SetupError::NoProgram { program, source })?;
    if output.status.success() {
        return Ok(());
    }
    let stderr = String::from_utf8_lossy(&output.stderr).trim().replace('\n', "; ");
    Err(SetupError::Refused { command: format!("{program} {}", arguments.join(" ")), stderr })
}
