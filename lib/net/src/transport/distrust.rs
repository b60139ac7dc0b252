//! Why a client and a node do not accept each other's certificates. Waiting does not help with any of these.

use super::{ClientTls, ClockFault, ConnectError, ConnectTarget, CredentialsError, ExpectedServer, connect};
use rustls::{AlertDescription as Alert, CertificateError, Error as TlsError};
use std::time::Duration;
use tokio::io::AsyncReadExt as _;

/// The reason for a certificate failure. Each variant has its own remedy.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CertificateFailure {
    /// Our certificate has expired.
    Expired,
    /// Our certificate was revoked.
    Revoked,
    /// The node's certificate has expired.
    NodeExpired,
    /// The two computers disagree about the date.
    Clock,
    /// The node belongs to another cluster, or has another root.
    OtherCluster,
}

impl CertificateFailure {
    /// Classifies an error from loading this client's own credentials.
    #[must_use]
    pub fn from_credentials_error(error: &CredentialsError) -> Option<Self> {
        match error {
            CredentialsError::Expired { .. } => Some(Self::Expired),
            CredentialsError::NotYetValid { .. } | CredentialsError::RootsExpired { .. } => Some(Self::Clock),
            CredentialsError::NotSignedByRoots(_) => Some(Self::OtherCluster),
            _ => None,
        }
    }

    /// Probes with a bare TLS connection. In TLS 1.3 a node's refusal follows the handshake, and HTTP/2 would hide its reason.
    pub async fn diagnose(tls: &ClientTls, address: &str, patience: Duration) -> Option<Self> {
        let target = ConnectTarget { address: address.to_owned(), expected: ExpectedServer::AnyNode };
        let error = match connect(tls, &target, patience).await {
            Ok(mut stream) => tokio::time::timeout(patience, stream.read_u8()).await.ok()?.err()?,
            Err(ConnectError::Clock(ClockFault::Expired { .. })) => return Some(Self::NodeExpired),
            Err(ConnectError::Clock(_)) => return Some(Self::Clock),
            Err(ConnectError::Handshake(error)) => error,
            Err(_) => return None,
        };
        match error.get_ref()?.downcast_ref()? {
            TlsError::AlertReceived(Alert::CertificateRevoked) => Some(Self::Revoked),
            // Our certificate is valid by our clock, or it would not have loaded.
            TlsError::AlertReceived(Alert::CertificateExpired) => Some(Self::Clock),
            TlsError::AlertReceived(Alert::UnknownCA | Alert::CertificateUnknown)
            | TlsError::InvalidCertificate(
                CertificateError::UnknownIssuer | CertificateError::BadSignature | CertificateError::Other(_),
            ) => Some(Self::OtherCluster),
            _ => None,
        }
    }
}

/// Whether a TLS connection failed because no known CA has issued the server's certificate.
pub fn is_unknown_issuer(error: &std::io::Error) -> bool {
    let tls = error.get_ref().and_then(|inner| inner.downcast_ref());
    matches!(tls, Some(rustls::Error::InvalidCertificate(CertificateError::UnknownIssuer)))
}
