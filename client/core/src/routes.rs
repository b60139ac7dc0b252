//! Reads this computer's default routes and own IP addresses from Linux.

use std::fs;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, UdpSocket};

/// The port of the discard protocol, on which nothing responds.
pub const DISCARD_PORT: u16 = 9;

/// Yields the routers of the default routes in `/proc/net/route`, lowest metric first. A tunnel's route has no router.
pub fn gateways(routes: &str) -> impl Iterator<Item = Ipv4Addr> {
    routes.lines().filter_map(|route| {
        let [_, "00000000", gateway, _, _, _, _, "00000000", ..] = route.split_whitespace().collect::<Vec<_>>()[..]
        else {
            return None;
        };
        u32::from_str_radix(gateway, 16).ok().filter(|ip| *ip != 0).map(|ip| Ipv4Addr::from(ip.to_ne_bytes()))
    })
}

/// As [`gateways`], for `/proc/net/ipv6_route`.
fn ipv6_gateways(routes: &str) -> impl Iterator<Item = Ipv6Addr> {
    routes.lines().filter_map(|route| {
        let [_, "00", _, _, gateway, ..] = route.split_whitespace().collect::<Vec<_>>()[..] else { return None };
        u128::from_str_radix(gateway, 16).ok().map(Ipv6Addr::from_bits)
    })
}

/// Whether a default route leads to this address.
#[must_use]
pub fn is_default_router(address: IpAddr) -> bool {
    let table = |file| fs::read_to_string(file).unwrap_or_default();
    match address {
        IpAddr::V4(ip) => gateways(&table("/proc/net/route")).any(|gateway| gateway == ip),
        IpAddr::V6(ip) => ipv6_gateways(&table("/proc/net/ipv6_route")).any(|gateway| gateway == ip),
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
