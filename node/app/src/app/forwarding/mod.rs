//! Forwards client requests unchanged to another node, while this node verifies its rows after a start or has a bad disk. A
//! client that knows only this node therefore keeps working.
//!
//! ```text
//! program ─ mTLS ─► starting node, public plane ─ mTLS, peer plane ─► verified node: member with keys? caller's certificate good?
//!                   path, body and trailers unchanged;                 ─► the same public services, rights, audit and metrics
//!                   plantao-peer-bin:   who passes it on, to whom
//!                   plantao-caller-bin: the certificates that the program showed
//! ```
//! Only a node with the root key may relay requests. A relaying node could act as any program that called it and read what that
//! program may read, which a node without keys must never be able to do. A request is relayed once.

mod bad_disk;
mod inbound;
mod outbound;

pub(super) use bad_disk::{find_target_while_disk_is_bad, forward_while_disk_is_bad};
pub(super) use inbound::ForwardedRequests;
pub(super) use outbound::{RequestForwarder, describe_start_progress, track_forward_target};

use http::HeaderMap;
use http::header::HeaderName;
use plantao_proto::peer::v1::PeerHeader;
use prost::Message as _;
use tonic::metadata::{MetadataMap, MetadataValue};

const PEER_KEY: &str = "plantao-peer-bin";
const CALLER_KEY: &str = "plantao-caller-bin";
/// The path prefix of the requests that are forwarded.
const PUBLIC_PREFIX: &str = "/plantao.public.v1.";
/// The path prefix of the health service, which reports whether a node can serve requests.
pub(super) const HEALTH_PREFIX: &str = "/grpc.health.v1.Health/";
/// Limit on the total size of a caller's certificates, which must fit in a request's headers.
const CHAIN_BYTES_MAX: usize = 8 << 10;

/// Sets the header that names the forwarding and the receiving node, and removes any forwarding headers that a client forged.
fn set_peer_header(headers: &mut HeaderMap, header: &PeerHeader) {
    let mut metadata = MetadataMap::from_headers(std::mem::take(headers));
    metadata.remove_bin(CALLER_KEY);
    metadata.insert_bin(PEER_KEY, MetadataValue::from_bytes(&header.encode_to_vec()));
    *headers = metadata.into_headers();
}

/// Adds the caller's certificates; `false` if they are too long.
fn set_caller_chain<'a>(headers: &mut HeaderMap, chain: impl Iterator<Item = &'a [u8]>) -> bool {
    let mut metadata = MetadataMap::from_headers(std::mem::take(headers));
    let mut bytes = 0;
    for certificate in chain {
        bytes += certificate.len();
        metadata.append_bin(CALLER_KEY, MetadataValue::from_bytes(certificate));
    }
    *headers = metadata.into_headers();
    bytes > 0 && bytes <= CHAIN_BYTES_MAX
}

/// Removes and returns the headers that [`set_peer_header`] and [`set_caller_chain`] added. Accepts arbitrary headers without a panic.
fn take_forwarding_headers(headers: &mut HeaderMap) -> (Option<PeerHeader>, Vec<Vec<u8>>) {
    let metadata = MetadataMap::from_headers(std::mem::take(headers));
    let bytes = |value: &MetadataValue<_>| value.to_bytes().ok().map(|bytes| bytes.to_vec());
    let peer = metadata.get_bin(PEER_KEY).and_then(bytes).and_then(|bytes| PeerHeader::decode(bytes.as_slice()).ok());
    let chain = metadata.get_all_bin(CALLER_KEY).iter().filter_map(bytes).collect();
    *headers = metadata.into_headers();
    for key in [PEER_KEY, CALLER_KEY] {
        headers.remove(HeaderName::from_static(key));
    }
    (peer, chain)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    /// Values that a client puts in the forwarding headers must not reach the node that trusts those headers.
    #[test]
    fn forged_forwarding_headers_do_not_reach_the_receiving_node() {
        let header = PeerHeader { incarnation: 3, from_node_id: 1, to_node_id: 2, ..PeerHeader::default() };
        let forged = PeerHeader { from_node_id: 9, ..header.clone() };
        let mut headers = HeaderMap::new();
        headers.insert("te", "trailers".parse().unwrap());
        set_peer_header(&mut headers, &forged);
        assert!(set_caller_chain(&mut headers, [b"forged".as_slice()].into_iter()));
        set_peer_header(&mut headers, &header);
        assert!(set_caller_chain(&mut headers, [b"leaf".as_slice(), b"issuer"].into_iter()));
        assert_eq!(take_forwarding_headers(&mut headers), (Some(header), vec![b"leaf".to_vec(), b"issuer".to_vec()]));
        assert_eq!(headers.len(), 1, "{headers:?}");
        assert_eq!(take_forwarding_headers(&mut headers), (None, Vec::new()));
    }

    #[test]
    fn oversized_certificate_chain_is_not_forwarded() {
        let mut headers = HeaderMap::new();
        assert!(!set_caller_chain(&mut headers, std::iter::empty()));
        assert!(!set_caller_chain(&mut headers, [vec![0; CHAIN_BYTES_MAX + 1].as_slice()].into_iter()));
    }
}
