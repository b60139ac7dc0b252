//! Checks that the cluster can reach a new node, before the node spends its join token. The new node sends a random nonce
//! to any caller of its peer port. A member that reads the same nonce there has reached the right server. No secret is
//! exchanged.
//!
//! ```text
//! new node: listens on listen.peer ─► CallBack(peer_address, nonce) ─► member: connects there, reads ─► the same nonce?
//! ```
//! The request needs a token or an invitation, because the member connects to any address that the request names.
//!
//! A member never calls its own loopback address for a remote caller.

use plantao_net::transport::{ChannelOptions, ClientTls, ConnectTarget, Network, channel};
use plantao_node_base::config::address;
use plantao_node_base::entropy::{Entropy, random};
use plantao_proto::peer::v1::{CallBackRequest, CallBackResponse};
use plantao_proto::refusal::{message_text, received_text};
use plantao_proto::rpc;
use plantao_text::{Phrase, Text, error_text, text};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpStream, lookup_host};
use tokio::time::timeout;

/// Timeout of the member's call to the new node. A firewall that drops packets produces no error at all.
const CALL_TIME_MAX: Duration = Duration::from_secs(4);
/// Timeout of the new node's `CallBack` request.
const ASK_TIME_MAX: Duration = Duration::from_secs(8);
/// The length of the nonce.
pub(super) const NONCE_BYTES: usize = 32;

/// What the member found at the new node's address.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum CallbackResult {
    /// The member reached this node.
    Reached,
    /// The member cannot resolve the host name. The name may appear only once the node runs, as a container's does.
    UnresolvedName { why: Text },
    /// The member reached nobody, or something other than this node.
    NotReached { why: Text },
    /// The check could not be made.
    Unknown { why: Text },
}

/// Listens on `listen`, and asks the member at `target` to call this node at `peer_address`.
pub async fn request_call_back(
    listen: SocketAddr,
    peer_address: &str,
    tls: &ClientTls,
    target: &ConnectTarget,
    token: &str,
    entropy: &dyn Entropy,
) -> CallbackResult {
    let unknown = |why: Text| CallbackResult::Unknown { why };
    let listener = match Network::System.listen(listen).await {
        Ok(listener) => listener,
        Err(error) => return unknown(text!("service-call-back-cannot-listen", listen, error)),
    };
    let peer = &target.address;
    let Ok(channel) = channel(tls, target, &ChannelOptions::default()) else {
        return unknown(Phrase("service-member-address-cannot-used").into());
    };
    let nonce: [u8; NONCE_BYTES] = random(entropy);
    let saying = async {
        loop {
            if let Ok((mut caller, _)) = listener.accept().await {
                // A caller that does not read the nonce can be ignored.
                let writing = async {
                    caller.write_all(&nonce).await?;
                    caller.shutdown().await
                };
                let _ = timeout(CALL_TIME_MAX, writing).await;
            }
        }
    };
    let request =
        CallBackRequest { peer_address: peer_address.to_owned(), word: nonce.to_vec().into(), token: token.to_owned() };
    let asking = rpc::call(channel, tonic::Request::new(request));
    let answer = tokio::select! {
        answer = timeout(ASK_TIME_MAX, asking) => answer,
        () = saying => return unknown(Phrase("service-call-back-no-connection").into()),
    };
    match answer {
        Ok(Ok(CallBackResponse { reached: true, .. })) => CallbackResult::Reached,
        Ok(Ok(CallBackResponse { unknown_name, reason, reason_text, .. })) => {
            let why = received_text(reason_text.as_ref(), reason);
            if unknown_name { CallbackResult::UnresolvedName { why } } else { CallbackResult::NotReached { why } }
        }
        Ok(Err(status)) => unknown(message_text(&status)),
        Err(_) => unknown(text!("service-call-back-no-answer", peer, time_max = format!("{ASK_TIME_MAX:?}"))),
    }
}

fn unreachable_response(reason: impl Into<Text>) -> CallBackResponse {
    let reason: Text = reason.into();
    CallBackResponse { reason: reason.english(), reason_text: Some((&reason).into()), ..CallBackResponse::default() }
}

/// Returns why this member must not call `ip` for a node that called from `caller`, or `None` if it may.
fn unreachable_reason(ip: IpAddr, caller: IpAddr) -> Option<Text> {
    let (ip, caller) = (ip.to_canonical(), caller.to_canonical());
    if ip.is_loopback() && !caller.is_loopback() {
        return Some(Phrase("service-call-back-loopback").into());
    }
    address::unusable_reason(ip).map(Text::from)
}

async fn read_nonce(places: &[SocketAddr]) -> io::Result<Vec<u8>> {
    let mut heard = Vec::new();
    TcpStream::connect(places).await?.take(NONCE_BYTES as u64).read_to_end(&mut heard).await?;
    Ok(heard)
}

/// Calls `address` for a new node that asked from `caller`, and reports whether `nonce` was read there.
pub(super) async fn call_new_node(address: &str, nonce: &[u8], caller: IpAddr) -> CallBackResponse {
    let calling = async {
        let places: Vec<SocketAddr> = lookup_host(address).await.map(Iterator::collect).unwrap_or_default();
        if places.is_empty() {
            return CallBackResponse {
                unknown_name: true,
                ..unreachable_response(Phrase("service-call-back-unresolved"))
            };
        }
        if let Some(why) = places.iter().find_map(|ip| unreachable_reason(ip.ip(), caller)) {
            return unreachable_response(why);
        }
        match read_nonce(&places).await {
            Ok(heard) if heard == nonce => CallBackResponse { reached: true, ..CallBackResponse::default() },
            Ok(_) => unreachable_response(Phrase("service-call-back-something-else")),
            Err(error) => unreachable_response(error_text(&io::Error::from(error.kind()))),
        }
    };
    timeout(CALL_TIME_MAX, calling).await.unwrap_or_else(|_| {
        unreachable_response(text!("service-call-back-nothing-answers", time_max = format!("{CALL_TIME_MAX:?}")))
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;
    use plantao_messages::Lang;
    use std::net::Ipv4Addr;
    use tokio::net::TcpListener;

    const LOOPBACK: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

    async fn serve_nonce(nonce: &'static [u8]) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        tokio::spawn(async move { listener.accept().await.unwrap().0.write_all(nonce).await.unwrap() });
        address
    }

    #[tokio::test]
    async fn call_back_succeeds_only_if_the_address_sends_the_nonce() {
        let nonce = &[7; NONCE_BYTES];
        assert!(call_new_node(&serve_nonce(nonce).await, nonce, LOOPBACK).await.reached);
        let other = call_new_node(&serve_nonce(b"SSH-2.0").await, nonce, LOOPBACK).await;
        assert!(!other.reached && other.reason.contains("something else"), "{other:?}");
        let reason = received_text(other.reason_text.as_ref(), other.reason);
        assert_eq!(Lang::PtBr.say(reason), "quem responde lá é outro programa");
        let closed = TcpListener::bind("127.0.0.1:0").await.unwrap().local_addr().unwrap().to_string();
        let nobody = call_new_node(&closed, nonce, LOOPBACK).await;
        assert!(!nobody.reached && nobody.reason.contains("refused"), "{nobody:?}");
        // No DNS label may be this long, so the lookup fails without asking a name server.
        let nameless = call_new_node(&format!("{}:7402", "x".repeat(64)), nonce, LOOPBACK).await;
        assert!(!nameless.reached && nameless.unknown_name, "{nameless:?}");
        let elsewhere = IpAddr::from([10, 0, 0, 2]);
        let itself = call_new_node(&serve_nonce(nonce).await, nonce, elsewhere).await;
        assert!(!itself.reached && itself.reason.contains("a loopback address"), "{itself:?}");
    }

    #[test]
    fn call_back_refuses_unspecified_link_local_and_remote_loopback_addresses() {
        let at = |text: &str| text.parse::<IpAddr>().unwrap();
        for (ip, caller, is_called) in [
            ("10.0.0.3", "10.0.0.2", true),
            ("127.0.0.1", "127.0.0.1", true),
            ("127.0.0.1", "::ffff:127.0.0.1", true),
            ("::1", "10.0.0.2", false),
            ("::ffff:127.0.0.1", "10.0.0.2", false),
            ("169.254.7.7", "10.0.0.2", false),
            ("0.0.0.0", "127.0.0.1", false),
        ] {
            assert_eq!(unreachable_reason(at(ip), at(caller)).is_none(), is_called, "{ip} for {caller}");
        }
    }
}
