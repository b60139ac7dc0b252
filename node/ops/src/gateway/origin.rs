//! The origin of a gateway visitor. Only the off-site node sees it, and sends it to the serving unit ahead of the visitor's
//! bytes.
//!
//! ```text
//! 0x01 | count u8 | node u64 …        big-endian; a visitor's own first byte is always 0x16
//! ```
//!
//! By lying about the origin, the off-site node gains no more than by dropping a unit's traffic, which also makes the
//! gateway admit that unit's browsers.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, Ipv6Addr};
use tokio::io::{AsyncRead, AsyncReadExt as _};

const ORIGIN_TAG: u8 = 0x01;

#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub(crate) struct VisitorOrigin {
    /// The nodes that connect from the same public address as the visitor.
    pub(crate) co_located: Vec<u64>,
}

/// Reduces an address to the one that identifies its internet link. An IPv6 subscriber has a whole /64.
pub(super) fn internet_link_address(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(ip) => Ipv6Addr::from_bits(ip.to_bits() & u128::MAX << 64).into(),
        ip => ip,
    }
}

impl VisitorOrigin {
    pub(super) fn of_visitor(visitor: IpAddr, nodes: &BTreeMap<u64, IpAddr>) -> Self {
        let is_beside = |address: &IpAddr| internet_link_address(*address) == internet_link_address(visitor);
        // If all nodes share the visitor's address, a proxy hides the real addresses, and a match means nothing.
        let is_hidden = nodes.values().all(is_beside);
        let co_located = nodes.iter().filter(|(_, address)| is_beside(address) && !is_hidden).map(|(node, _)| *node);
        Self { co_located: co_located.collect() }
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        let count = u8::try_from(self.co_located.len()).unwrap_or(u8::MAX);
        let nodes = self.co_located.iter().take(count.into()).flat_map(|node| node.to_be_bytes());
        [ORIGIN_TAG, count].into_iter().chain(nodes).collect()
    }

    /// Reads the origin and the visitor's first byte. An off-site node of version 0.4.0 sends no origin when it has no fresh
    /// report from the serving unit.
    pub(super) async fn read(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<(Self, u8)> {
        let mut origin = Self::default();
        let first = stream.read_u8().await?;
        if first != ORIGIN_TAG {
            return Ok((origin, first));
        }
        for _ in 0..stream.read_u8().await? {
            origin.co_located.push(stream.read_u64().await?);
        }
        Ok((origin, stream.read_u8().await?))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    #[tokio::test]
    async fn visitor_origin_lists_nodes_at_the_same_address_and_survives_encoding() {
        let nodes: BTreeMap<_, _> =
            (1..).zip(["2001:db8::1", "2001:db8:0:1::1", "192.0.2.1"].map(|ip| ip.parse().unwrap())).collect();
        let origin = VisitorOrigin::of_visitor("2001:db8::77".parse().unwrap(), &nodes);
        let (bytes, read) = ([origin.encode(), vec![0x16]].concat(), async |mut bytes: &[u8]| {
            VisitorOrigin::read(&mut bytes).await.ok()
        });
        assert_eq!((&origin.co_located, read(&[0x16, 1]).await), (&vec![1], Some((VisitorOrigin::default(), 0x16))));
        assert_eq!(VisitorOrigin::of_visitor(nodes[&3], &[(1, nodes[&3]), (2, nodes[&3])].into()).co_located, [0; 0]);
        for (at, byte) in (0..bytes.len()).flat_map(|at| (0..=u8::MAX).map(move |byte| (at, byte))) {
            let changed = [&bytes[..at], &[byte], &bytes[at + 1..]].concat();
            assert_eq!(read(&changed).await == Some((origin.clone(), 0x16)), changed == bytes);
            assert_eq!(read(&bytes[..at]).await, None);
        }
    }
}
