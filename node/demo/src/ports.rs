//! Chooses the ports on which the demo listens.

use std::net::{Ipv4Addr, TcpListener};

/// Returns `usual_port` if it is free, and otherwise any free port.
pub(super) fn free_port(usual_port: u16) -> std::io::Result<u16> {
    let bind = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port));
    Ok(bind(usual_port).or_else(|_| bind(0))?.local_addr()?.port())
}
