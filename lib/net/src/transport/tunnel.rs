//! The caller's side of a tunnel, and the framing that both sides use. A tunnel carries one connection to a node that cannot
//! be called. The node's side is in `plantao-node-raft`.
//!
//! ```text
//! caller ── TLS, ALPN plantao-tunnel/1 ──► relay ── Open(node, port) ── granted
//! caller ══════════ its own mutual TLS and HTTP/2, through the relay ══════════► node
//! ```

use super::channel::{ClientConnection, ClientTls, ConnectError, ConnectResult};
use super::socket::Stream;
use super::verify::ExpectedServer;
use plantao_proto::peer::v1::tunnel_request::{Open, Purpose};
use plantao_proto::peer::v1::{Port, TunnelRequest, TunnelResponse};
use plantao_proto::refusal::received_text;
use prost::Message;
use std::io;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};

/// The protocol name that selects a tunnel in the handshake of a peer port.
pub const ALPN_TUNNEL: &[u8] = b"plantao-tunnel/1";

/// The longest message is a refusal of one sentence.
const MESSAGE_BYTES_MAX: u16 = 512;

/// Runs the TLS handshake with a peer port, for one tunnel request.
///
/// # Errors
/// The handshake fails.
pub async fn start_tunnel_tls(tls: &ClientTls, stream: Stream, node: ExpectedServer) -> ConnectResult {
    tls.handshake(stream, node, ALPN_TUNNEL).await
}

/// Asks the relay on `connection` for a tunnel to `port` of `node`. The returned stream has no end-to-end TLS yet.
///
/// # Errors
/// The relay refuses, or does not reach the node.
pub async fn open(mut connection: ClientConnection, node: u64, port: Port) -> Result<Stream, ConnectError> {
    let open = Purpose::Open(Open { node_id: node, port: port.into() });
    request_tunnel(&mut connection, open).await.map_err(ConnectError::Tcp)?;
    Ok(Stream::Foreign(Box::new(connection)))
}

/// Sends a request and waits until it is granted.
///
/// # Errors
/// `PermissionDenied` with the reason of a refusal, or the connection fails.
pub async fn request_tunnel(connection: &mut ClientConnection, purpose: Purpose) -> io::Result<()> {
    send(connection, &TunnelRequest { purpose: Some(purpose) }).await?;
    let TunnelResponse { refusal, refusal_text } = receive(connection).await?;
    if refusal.is_empty() {
        return Ok(());
    }
    Err(io::Error::new(io::ErrorKind::PermissionDenied, received_text(refusal_text.as_ref(), refusal)))
}

/// Writes one message, and flushes it.
///
/// # Errors
/// The message is too long, or the connection fails.
pub async fn send(stream: &mut (impl AsyncWrite + Unpin), message: &impl Message) -> io::Result<()> {
    let length = u16::try_from(message.encoded_len()).ok().filter(|length| *length <= MESSAGE_BYTES_MAX);
    let frame = [&length.ok_or_else(too_long)?.to_be_bytes()[..], &message.encode_to_vec()].concat();
    stream.write_all(&frame).await?;
    stream.flush().await
}

/// Reads one message, and no byte beyond it. Not cancel safe.
///
/// # Errors
/// The message is too long or malformed, or the connection fails.
pub async fn receive<M: Message + Default>(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<M> {
    let length = stream.read_u16().await?;
    if length > MESSAGE_BYTES_MAX {
        return Err(too_long());
    }
    let mut bytes = vec![0; length.into()];
    stream.read_exact(&mut bytes).await?;
    M::decode(bytes.as_slice()).map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))
}

fn too_long() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, "the message is too long")
}
