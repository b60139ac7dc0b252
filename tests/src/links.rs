//! The addresses of nodes and of the proxies between them.

use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};

/// An address of its own for the `nth` node that this process starts.
pub fn address(nth: u8, port: u16) -> SocketAddr {
    let process = std::process::id();
    let octet = |shift: u32| u8::try_from((process >> shift) & 0xff).unwrap();
    // Avoid 127.0.0.0/16, which other programs on this machine may use.
    SocketAddrV4::new(Ipv4Addr::new(127, 64 + (octet(8) & 0x3f), octet(0), nth), port).into()
}
