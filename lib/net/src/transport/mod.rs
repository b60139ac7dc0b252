//! Mutual TLS between programs and nodes, and the channels over it. In this crate only this folder names rustls.
//!
//! ```text
//! files ─► Credentials ─► ClientTls (swappable) ─► connector ─► TCP_NODELAY ─► TLS 1.3, ALPN h2 ─► tonic Channel
//!                                                                   └ chain by webpki, then the SPIFFE identity
//! ```
//! A server is known by its identity, not by its address: addresses are IPs that change, so no DNS or IP name has to
//! match. What must match is the chain to our own roots, the validity, the purpose, the cluster and, where the caller
//! knows it, the node's number. Nothing here decides what an identity may do, and no connection that carries data skips a
//! check.

mod certificate;
pub mod channel;
mod clock;
mod coalesce;
mod connection_limit;
mod credentials;
mod distrust;
pub mod dns;
mod gateway_key;
pub mod http;
pub(crate) mod marks;
pub mod race;
mod revocable;
mod revocation;
mod send_buffer;
mod socket;
mod time_floor;
pub mod tunnel;
mod verify;

#[cfg(test)]
#[allow(clippy::unwrap_used)]
pub mod tests;

pub(crate) use certificate::renewal_due;
pub use certificate::{Fingerprint, Leaf, LeafError, ParseFingerprintError};
pub use channel::{
    ChannelError, ChannelOptions, ClientConnection, ClientTls, ConnectError, ConnectTarget, Dialer, channel,
    channel_with_dialer, connect,
};
pub use clock::ClockFault;
pub use coalesce::CoalescingStream;
pub use connection_limit::{ConnectionLimiter, TrackedConnection};
pub use credentials::{Credentials, CredentialsError, CredentialsFile, CredentialsPaths};
pub use distrust::{CertificateFailure, is_unknown_issuer};
pub use gateway_key::{GatewayCertificate, GatewayKeyError, fetch_certificate, is_valid_for_host};
pub use marks::CertificateProperties;
pub use race::race_staggered;
pub use revocable::RevocableStream;
pub use revocation::{CertificateId, REVOCATION_BYTES_MAX, RevocationError, RevocationList, Revocations};
pub use send_buffer::PacedTcpStream;
pub use socket::{BoxedFuture, Listener, ListeningPort, Network, Socket, SocketProvider, Stream};
pub use time_floor::TimeFloor;
pub use verify::{ExpectedServer, ServerRefused};

use rustls::SupportedProtocolVersion;
use rustls::crypto::CryptoProvider;
use std::sync::{Arc, LazyLock};
use std::time::{SystemTime, UNIX_EPOCH};

/// Largest gRPC message, sent or received. Generated clients and services take it in
/// `max_decoding_message_size` and `max_encoding_message_size`.
pub const MESSAGE_BYTES_MAX: usize = 4 << 20;

/// The size limit for the header list of a request or a response.
pub const HEADER_BYTES_MAX: u32 = 16 << 10;

/// The largest accepted HTTP/2 frame. With its 9-byte header it fills the four TLS records that rustls buffers. The default of 16
/// KiB would cost each frame a second record of nine bytes, and a system call.
pub const FRAME_BYTES_MAX: u32 = (64 << 10) - 9;

/// The ALPN protocol that both ends must negotiate.
pub const ALPN_H2: &[u8] = b"h2";

/// The result of polling a write: the number of bytes written.
type PollWrite = std::task::Poll<std::io::Result<usize>>;

/// The allowed TLS versions.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum TlsVersions {
    /// TLS 1.3, the default.
    #[default]
    Only13,
    /// TLS 1.2 and 1.3. This is an opt-in for a middlebox that cannot be replaced.
    From12,
}

impl TlsVersions {
    /// Returns the versions in the form that rustls needs.
    pub fn as_rustls(self) -> &'static [&'static SupportedProtocolVersion] {
        static ONLY_13: [&SupportedProtocolVersion; 1] = [&rustls::version::TLS13];
        static FROM_12: [&SupportedProtocolVersion; 2] = [&rustls::version::TLS13, &rustls::version::TLS12];
        match self {
            Self::Only13 => &ONLY_13,
            Self::From12 => &FROM_12,
        }
    }
}

/// The one crypto provider (ring). Passed explicitly everywhere, so that no process-wide default can differ.
#[expect(deprecated, reason = "rustls prefers providers with post-quantum key exchange; ring has none")]
pub fn crypto_provider() -> Arc<CryptoProvider> {
    static PROVIDER: LazyLock<Arc<CryptoProvider>> =
        LazyLock::new(|| Arc::new(rustls::crypto::ring::default_provider()));
    Arc::clone(&PROVIDER)
}

/// Whole seconds since 1970 UTC, negative before; the unit of every certificate time here.
pub fn unix_seconds(at: SystemTime) -> i64 {
    match at.duration_since(UNIX_EPOCH) {
        Ok(since) => i64::try_from(since.as_secs()).unwrap_or(i64::MAX),
        Err(before) => i64::try_from(before.duration().as_secs()).map_or(i64::MIN, |seconds| -seconds),
    }
}
