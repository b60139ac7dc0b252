//! A small internet of network namespaces. Each server has a public address, or stands behind a NAT of its own.
//!
//! ```text
//! centro  192.168.0.10 ── router: masquerades with random ports ──┐
//! jardins 192.168.0.10 ── router ─────────────────────────────────┼── bridge, 203.0.113.0/24
//! cofre   203.0.113.3 ────────────────────────────────────────────┘
//! ```

use super::namespace::Namespace;
use crate::programs::prefixed_command;
use std::collections::BTreeMap;
use std::process::{Child, Command};
use std::time::Duration;

/// Most routers hand out the same few addresses, so all units have this one.
pub const PRIVATE: &str = "192.168.0.10";

/// The address prefix of a server that has only IPv6.
pub const IPV6: &str = "2001:db8::";

/// The address prefix of a server in the clinic's VPN, as in the manual.
pub const VPN: &str = "10.0.0.";

pub struct SimulatedInternet {
    prefix: String,
    namespaces: BTreeMap<String, Namespace>,
    addresses: BTreeMap<String, String>,
    long_link: Option<Child>,
}

impl SimulatedInternet {
    /// `None` without root, `ip`, `nft` or `conntrack`.
    pub fn new() -> Option<Self> {
        let has_tools = Command::new("bash").args(["-c", "hash ip nft conntrack"]).output().ok()?.status.success();
        if !has_tools || !rustix::process::geteuid().is_root() {
            return None;
        }
        let prefix = format!("nat{:08x}", getrandom::u32().unwrap());
        let mut internet = Self { prefix, namespaces: BTreeMap::new(), addresses: BTreeMap::new(), long_link: None };
        internet.add_namespace("internet");
        internet.run_shell("internet", "ip link add br0 type bridge; ip link set br0 up");
        Some(internet)
    }

    pub fn namespace(&self, server: &str) -> String {
        format!("{}-{server}", self.prefix)
    }

    /// Returns the command prefix that runs a program on `server`.
    pub fn command_prefix(&self, server: &str) -> Vec<String> {
        self.namespaces[server].command_prefix()
    }

    pub fn address(&self, server: &str) -> &str {
        &self.addresses[server]
    }

    /// Adds a server with the address 203.0.113.`host`.
    pub fn add_public_server(&mut self, server: &str, host: u8) {
        self.connect(server, host, format!("203.0.113.{host}"), "/24 dev wan");
    }

    /// Adds a server whose only address is 2001:db8::`host`.
    pub fn add_ipv6_server(&mut self, server: &str, host: u8) {
        self.connect(server, host, format!("{IPV6}{host}"), "/64 dev wan nodad");
    }

    /// Adds a server with the address 10.0.0.`host`, which web apps count as inside the clinic.
    pub fn add_vpn_server(&mut self, server: &str, host: u8) {
        self.connect(server, host, format!("{VPN}{host}"), "/24 dev wan");
    }

    /// Returns two commands for a scenario: one drops all IPv4 packets between `server` and `others`, and one undoes that.
    pub fn cut_and_restore_commands(&self, server: &str, others: &[&str]) -> [String; 2] {
        let addresses = others.iter().map(|other| self.address(other)).collect::<Vec<_>>().join(", ");
        let table = format!(
            "table inet cut {{
                 chain arriving {{ type filter hook prerouting priority 0; ip saddr {{ {addresses} }} drop; }}
                 chain leaving {{ type filter hook postrouting priority 0; ip daddr {{ {addresses} }} drop; }}
             }}"
        );
        [table.as_str(), "delete table inet cut"]
            .map(|rules| format!("ip netns exec {} nft '{rules}'", self.namespace(server)))
    }

    /// Drops all packets from `sender` to `receiver`.
    pub fn drop_packets(&self, sender: &str, receiver: &str) {
        let chain = format!("type filter hook input priority 0; ip6 saddr {} drop;", self.address(sender));
        self.run_shell(receiver, &format!("nft 'table inet cut {{ chain arriving {{ {chain} }}; }}'"));
    }

    /// Disconnects the server silently: it sends and receives nothing, and closes no connection.
    pub fn unplug(&self, server: &str) {
        let chains = "chain arriving { type filter hook input priority 0; iifname != lo drop; };
                      chain leaving { type filter hook output priority 0; oifname != lo drop; };";
        self.run_shell(server, &format!("nft 'table inet cut {{ {chains} }}'"));
    }

    pub fn restore_packets(&self, receiver: &str) {
        self.run_shell(receiver, "nft delete table inet cut");
    }

    fn connect(&mut self, server: &str, host: u8, address: String, device: &str) {
        self.add_namespace(server);
        let internet = self.namespace("internet");
        self.run_shell(
            server,
            &format!(
                "ip link add wan type veth peer name to{host} netns {internet}; ip -n {internet} link set to{host} master br0 up
                 ip address add {address}{device}; ip link set wan gso_max_segs 1 up"
            ),
        );
        self.addresses.insert(server.to_owned(), address);
    }

    /// Adds a server behind a router at 203.0.113.`host`, which forgets a connection after 30 s of silence, has no NAT loopback,
    /// and silently drops large packets. The server uses Debian's congestion control, whatever the host's is.
    pub fn add_server_behind_nat(&mut self, server: &str, host: u8, address: &str) {
        let (router, inside) = (format!("{server}-router"), self.namespace(server));
        self.add_public_server(&router, host);
        self.add_namespace(server);
        self.run_shell(
            &router,
            &format!(
                "ip link add lan type veth peer name eth0 netns {inside}; ip address add 192.168.0.1/24 dev lan; ip link set lan up
                 ip -n {inside} address add {address}/24 dev eth0; ip -n {inside} link set eth0 gso_max_segs 1 up
                 ip -n {inside} route add default via 192.168.0.1 congctl cubic
                 nft 'table ip router {{
                     chain leaving {{ type nat hook postrouting priority srcnat; oifname wan masquerade fully-random; }}
                     chain forwarded {{ type nat hook prerouting priority dstnat; }}
                     chain narrow {{ type filter hook forward priority 0; meta length > 1400 drop; }}
                     chain own {{ type filter hook input priority 0; meta l4proto tcp drop; }}
                 }}'
                 echo 1 >/proc/sys/net/ipv4/ip_forward
                 echo 30 >/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_established"
            ),
        );
        self.addresses.insert(server.to_owned(), address.to_owned());
    }

    /// Adds a second computer behind the router of `unit`. It stays online when the unit's server is unplugged.
    pub fn add_computer_beside(&mut self, server: &str, unit: &str, address: &str) {
        self.add_namespace(server);
        let inside = self.namespace(server);
        self.run_shell(
            &format!("{unit}-router"),
            &format!(
                "ip link add desk type veth peer name eth0 netns {inside}; ip address add 192.168.0.1/32 dev desk; ip link set desk up
                 ip route add {address}/32 dev desk; echo 1 >/proc/sys/net/ipv4/conf/lan/proxy_arp
                 ip -n {inside} address add {address}/32 dev eth0; ip -n {inside} link set eth0 gso_max_segs 1 up
                 ip -n {inside} route add default via 192.168.0.1 dev eth0 onlink"
            ),
        );
        self.addresses.insert(server.to_owned(), address.to_owned());
    }

    /// Lets these servers behind NAT use the web: their routers drop large packets, which only our own connections avoid.
    pub fn lower_mtu(&self, servers: &[&str]) {
        servers.iter().for_each(|server| drop(self.run_shell(server, "ip link set eth0 mtu 1400")));
    }

    /// Makes all existing servers use this name server.
    pub fn use_name_server(&self, address: &str) {
        self.namespaces.values().for_each(|namespace| namespace.use_name_server(address).unwrap());
    }

    /// The provider gives the router of `server` another address, and all its connections are lost.
    pub fn change_router_address(&self, server: &str, host: u8) {
        let script = format!("ip address flush dev wan; ip address add 203.0.113.{host}/24 dev wan; conntrack --flush");
        self.run_shell(&format!("{server}-router"), &script);
    }

    /// The provider gives the address of one public server to another.
    pub fn move_address(&self, from: &str, to: &str) {
        self.run_shell(from, "ip address flush dev wan");
        self.run_shell(to, &format!("ip address flush dev wan; ip address add {}/24 dev wan", self.address(from)));
        for server in self.addresses.keys() {
            self.run_shell(server, "ip neighbour flush all");
        }
    }

    /// Redirects the address of one public server to another, which also keeps its own.
    pub fn redirect_address(&self, from: &str, to: &str) {
        self.run_shell(from, "ip address flush dev wan");
        // A trial node listens only at its own address.
        let [former, own] = [from, to].map(|server| self.address(server));
        let chain = format!("type nat hook prerouting priority dstnat; ip daddr {former} dnat to {own};");
        self.run_shell(
            to,
            &format!("ip address add {former}/24 dev wan; nft 'table ip former {{ chain in {{ {chain} }}; }}'"),
        );
    }

    /// The router of `server` forwards the port for nodes, and no other.
    pub fn forward_peer_port(&self, server: &str) {
        let rule =
            format!("nft add rule ip router forwarded iifname wan tcp dport 7402 dnat to {}", self.address(server));
        self.run_shell(&format!("{server}-router"), &rule);
    }

    /// Sets the round-trip time of the internet link of the server with the number `host`.
    pub fn set_round_trip(&mut self, host: u8, round_trip: Duration) {
        let one_way = (round_trip / 2).as_secs_f64().to_string();
        let mut python = prefixed_command(&self.command_prefix("internet"), "python3").into_std();
        self.long_link = Some(python.args(["-c", include_str!("long_link.py"), &one_way]).spawn().unwrap());
        self.run_shell(
            "internet",
            &format!(
                "timeout 30 sh -c 'until ip link show far; do sleep 0.1; done'
                 ip link add br1 type bridge; ip link set near up; ip link set far up; ip link set br1 up
                 ip link set near master br0; ip link set far master br1; ip link set to{host} master br1"
            ),
        );
    }

    /// Runs `work` while the router of `server` sends 4 Mbit/s and queues three seconds of data. Returns the median of that
    /// queue in milliseconds, over the time in which there was one.
    pub fn measure_queue_delay_ms(&self, server: &str, work: impl FnOnce() + Send) -> u64 {
        const BYTES_PER_MS: u64 = 500;
        let (router, mut queued) = (format!("{server}-router"), Vec::new());
        self.run_shell(&router, "tc qdisc add dev wan root tbf rate 4mbit burst 4kb latency 3s");
        std::thread::scope(|scope| {
            let working = scope.spawn(work);
            while !working.is_finished() {
                let shown = self.run_shell(&router, "sleep 0.1; tc -json -statistics qdisc show dev wan");
                let shown: serde_json::Value = serde_json::from_slice(&shown).unwrap();
                queued.extend(shown[0]["backlog"].as_u64().filter(|bytes| *bytes > 0));
            }
        });
        self.run_shell(&router, "tc qdisc delete dev wan root");
        queued.sort_unstable();
        queued[queued.len() / 2] / BYTES_PER_MS
    }

    fn add_namespace(&mut self, server: &str) {
        self.namespaces.insert(server.to_owned(), Namespace::create(self.namespace(server)).unwrap());
    }

    fn run_shell(&self, server: &str, script: &str) -> Vec<u8> {
        self.namespaces[server].run(&["bash", "-ec", script], "").unwrap_or_else(|error| panic!("{error}"))
    }
}

impl Drop for SimulatedInternet {
    fn drop(&mut self) {
        if let Some(mut link) = self.long_link.take() {
            let _ = link.kill().and_then(|()| link.wait());
        }
    }
}
