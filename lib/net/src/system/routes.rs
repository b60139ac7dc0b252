//! Reads this computer's default routes and own IP addresses from Linux.

use procfs_core::FromRead as _;
use procfs_core::net::{RouteEntries, RouteEntry};
use std::fs;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, UdpSocket};

/// The port of the discard protocol, on which nothing responds.
pub const DISCARD_PORT: u16 = 9;

/// Returns the default IPv4 routes that lead to a router, lowest metric first. A tunnel's route has no router.
#[must_use]
pub fn default_routes() -> Vec<RouteEntry> {
    let mut routes = RouteEntries::from_file("/proc/net/route").map(|RouteEntries(routes)| routes).unwrap_or_default();
    routes.retain(|route| route.mask.is_unspecified() && !route.gateway.is_unspecified());
    routes
}

/// Yields the routers of the default routes in `/proc/net/ipv6_route`, which the library does not read.
fn ipv6_gateways(routes: &str) -> impl Iterator<Item = Ipv6Addr> {
    routes.lines().filter_map(|route| {
        let [_, "00", _, _, gateway, ..] = route.split_whitespace().collect::<Vec<_>>()[..] else { return None };
        u128::from_str_radix(gateway, 16).ok().map(Ipv6Addr::from_bits)
    })
}

/// Whether a default route leads to this address.
#[must_use]
pub fn is_default_router(address: IpAddr) -> bool {
    match address {
        IpAddr::V4(ip) => default_routes().iter().any(|route| route.gateway == ip),
        IpAddr::V6(ip) => {
            fs::read_to_string("/proc/net/ipv6_route").is_ok_and(|table| ipv6_gateways(&table).any(|it| it == ip))
        }
    }
}

/// Whether this computer has the address. The kernel then chooses it as the source for reaching it, and no packet is sent.
#[must_use]
pub fn is_own_address(address: IpAddr) -> bool {
    let any: IpAddr = if address.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let source = UdpSocket::bind((any, 0))
        .and_then(|socket| socket.connect((address, DISCARD_PORT)).and_then(|()| socket.local_addr()));
    source.is_ok_and(|source| source.ip() == address)
}
