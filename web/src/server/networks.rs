//! Decides from its address whether a connection comes from inside the clinic.

use ipnet::{IpNet, Ipv6Net};
use plantao_net::system::routes::{is_default_router, is_own_address};
use std::net::IpAddr;
use std::str::FromStr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// The prefix of one IPv6 network. A computer may take any number of addresses in it.
const LINK_BITS: u8 = 64;

/// One value of `--inside` or `--proxy`.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Network {
    /// Private addresses. Tailscale's range is not among them, because internet providers use it too (RFC 6598).
    Local,
    /// The IPv6 network of the address at which the web app was reached. It follows the provider's changes of the prefix.
    OwnIpv6,
    /// The default router, and this server's own addresses except loopback. No other value includes them, because a port forwarder
    /// or a proxy brings its visitors under one of these addresses.
    Router,
    Range(IpNet),
}

impl FromStr for Network {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        const HELP: &str = "write an address such as 192.168.0.5, a network such as 192.168.0.0/24, or the word local, own-ipv6 or router";
        match text.trim() {
            "local" => Ok(Self::Local),
            "own-ipv6" => Ok(Self::OwnIpv6),
            "router" => Ok(Self::Router),
            range if range.contains('/') => range.parse().map(Self::Range).map_err(|_| HELP),
            address => address.parse().map(|ip: IpAddr| Self::Range(ip.to_canonical().into())).map_err(|_| HELP),
        }
    }
}

impl Network {
    fn contains(self, address: IpAddr, local_address: IpAddr) -> bool {
        match (self, address) {
            (Self::Range(range), _) => range.contains(&address),
            (Self::Local, IpAddr::V4(ip)) => ip.is_private() || ip.is_loopback() || ip.is_link_local(),
            (Self::Local, IpAddr::V6(ip)) => ip.is_unique_local() || ip.is_loopback() || ip.is_unicast_link_local(),
            (Self::OwnIpv6, _) => address.is_ipv6() && rate_limit_prefix(address) == rate_limit_prefix(local_address),
            (Self::Router, _) => false,
        }
    }
}

/// Returns the address or prefix that rate limits count as one client on the internet.
pub(crate) fn rate_limit_prefix(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(ip) => Ipv6Net::new_assert(ip, LINK_BITS).network().into(),
        ipv4 => ipv4,
    }
}

/// Where a connection comes from.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum NetworkSide {
    Inside,
    /// The client has the router's or this server's address, and counts as inside until the cluster's upgrade is finalized.
    Router,
    /// The client is a configured proxy. It forwards visitors from anywhere, so they all count as outside.
    Proxy,
    Outside,
}

/// The other end of a connection.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ConnectionPeer {
    pub(crate) address: IpAddr,
    pub(crate) side: NetworkSide,
}

impl ConnectionPeer {
    /// Returns the address or prefix that rate limits count as one client.
    pub(crate) fn rate_limit_key(self) -> IpAddr {
        if self.side == NetworkSide::Outside { rate_limit_prefix(self.address) } else { self.address }
    }
}

/// The operator's description of the clinic's networks.
#[derive(clap::Args)]
pub(crate) struct Networks {
    /// The clinic's addresses and networks; all others are outside. `local`: private addresses; `own-ipv6`: this server's own
    /// /64; `router`: the default router and this server's own addresses, which no other value includes
    #[arg(long, env = "PLANTAO_WEB_INSIDE", value_name = "NETWORK", value_delimiter = ',', default_value = "local")]
    inside: Vec<Network>,
    /// Addresses of reverse proxies and port forwarders. Their clients count as outside the clinic
    #[arg(long, env = "PLANTAO_WEB_PROXY", value_name = "ADDRESS", value_delimiter = ',')]
    proxy: Vec<Network>,
    /// The monitor sets this from what the node says.
    #[arg(skip)]
    pub(crate) trusts_router: Arc<AtomicBool>,
}

impl Networks {
    pub(crate) fn has_proxy(&self) -> bool {
        !self.proxy.is_empty()
    }

    /// `own` is the address at which the connection reached this server.
    pub(crate) fn classify_peer(&self, address: IpAddr, local_address: IpAddr) -> ConnectionPeer {
        let (address, local_address) = (address.to_canonical(), local_address.to_canonical());
        let may_forward = !address.is_loopback() && (is_default_router(address) || is_own_address(address));
        ConnectionPeer { address, side: self.side_of(address, local_address, may_forward) }
    }

    fn side_of(&self, address: IpAddr, local_address: IpAddr, may_forward: bool) -> NetworkSide {
        let is_in = |networks: &[Network]| networks.iter().any(|network| network.contains(address, local_address));
        let names_router = self.inside.iter().any(|network| matches!(network, Network::Router));
        match (is_in(&self.inside), may_forward) {
            _ if is_in(&self.proxy) => NetworkSide::Proxy,
            (_, true) if names_router => NetworkSide::Inside,
            (true, false) => NetworkSide::Inside,
            (true, true) if self.trusts_router.load(Ordering::Relaxed) => NetworkSide::Router,
            (true, true) => NetworkSide::Proxy,
            (false, _) => NetworkSide::Outside,
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::NetworkSide::{Inside, Outside, Proxy};
    use super::*;

    fn side(inside: &str, proxy: &str, address: &str, local_address: &str) -> NetworkSide {
        let list = |text: &str| text.split_terminator(',').map(|one| one.parse().unwrap()).collect();
        let networks = Networks { inside: list(inside), proxy: list(proxy), trusts_router: Arc::default() };
        let [address, local_address] =
            [address, local_address].map(|text| text.parse::<IpAddr>().unwrap().to_canonical());
        networks.side_of(address, local_address, address == local_address && !address.is_loopback())
    }

    #[test]
    fn tailscale_and_public_ipv6_are_outside_unless_configured() {
        for (address, local_address, by_default, when_named) in [
            ("192.168.1.2", "10.0.0.1", Inside, Inside),
            ("::ffff:10.0.0.7", "::ffff:10.0.0.1", Inside, Inside),
            ("fd00::1", "2001:db8::1", Inside, Inside),
            ("2001:db8::a:b:c:d", "2001:db8::1", Outside, Inside),
            ("2001:db8:0:1::1", "2001:db8::1", Outside, Outside),
            ("100.127.0.9", "100.64.26.1", Outside, Inside),
            ("100.128.0.1", "100.64.26.1", Outside, Outside),
            ("172.32.0.1", "10.0.0.1", Outside, Outside),
            ("203.0.113.7", "203.0.113.7", Outside, Outside),
        ] {
            assert_eq!(side("local", "", address, local_address), by_default, "{address} at {local_address}");
            assert_eq!(
                side("local,own-ipv6,100.64.0.0/10", "", address, local_address),
                when_named,
                "{address} at {local_address}"
            );
        }
    }

    #[test]
    fn servers_own_address_is_outside_unless_configured() {
        let of = |inside, address| side(inside, "", address, address);
        assert_eq!([of("local", "10.7.7.7"), of("10.7.7.0/24", "10.7.7.7")], [Proxy, Proxy]);
        assert_eq!([of("local,router", "10.7.7.7"), of("local", "127.0.0.1")], [Inside, Inside]);
    }

    #[test]
    fn only_configured_networks_are_inside_and_a_proxy_never_is() {
        for (address, expected) in [
            ("192.168.0.20", Inside),
            ("2001:db8:7:1::1", Inside),
            ("192.168.0.5", Proxy),
            ("192.168.1.20", Outside),
            ("127.0.0.1", Outside),
        ] {
            assert_eq!(side("192.168.0.0/24, 2001:db8:7::/48", "192.168.0.5", address, "192.168.0.10"), expected);
        }
        for bad in ["", "centro", "10.0.0.0/33", "10.0.0.0/", "10.0.0.1:443", "::/129"] {
            assert!(bad.parse::<Network>().is_err(), "{bad}");
        }
    }
}
