//! Verifies that a server is a node of our cluster. webpki checks the chain to our roots, the validity and the purpose.
//! A check of the identity replaces the usual check of the host name.

use super::certificate::{Leaf, LeafError};
use super::revocation::Revocations;
use super::time_floor::TimeFloor;
use crate::identity::Slug;
use plantao_text::{Phrase, text};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::verify_server_cert_signed_by_trust_anchor;
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct as Signature, Error, OtherError, RootCertStore, SignatureScheme};
use std::sync::Arc;

/// The result of checking a signature in a handshake.
pub(super) type Verdict = Result<HandshakeSignatureValid, Error>;

/// The node that a client expects at the other end of a connection.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum ExpectedServer {
    /// Any numbered node of the cluster.
    AnyNode,
    /// This node and no other.
    Node(u64),
    /// The node whose certificate's fingerprint starts with these bytes. An invited server uses this, because it has no root yet.
    Pinned([u8; 16]),
}

/// Why a server was refused although its certificate chain is valid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ServerRefused {
    /// The server's certificate has no valid Plantão identity.
    #[error("{}", Phrase("client-server-refused-leaf"))]
    Leaf(#[source] LeafError),
    /// The server belongs to another cluster under the same root.
    #[error("{}", Phrase("client-server-refused-other-cluster"))]
    OtherCluster,
    /// The server's identity is a person, a program, or a node without an id.
    #[error("{}", Phrase("client-server-refused-not-anode"))]
    NotANode,
    /// Another node answered, for example because its address was given to a new server.
    #[error("{}", text!("client-server-refused-unexpected-node", expected, found))]
    UnexpectedNode {
        /// The id of the node that the client called.
        expected: u64,
        /// The id of the node that answered.
        found: u64,
    },
    /// The server's certificate does not match the pin in the invitation.
    #[error("{}", Phrase("client-server-refused-not-pinned"))]
    NotPinned,
}

/// Verifies a server's chain with webpki, and then its identity.
#[derive(Debug)]
pub(super) struct NodeVerifier {
    pub(super) roots: Arc<RootCertStore>,
    pub(super) revocations: Revocations,
    pub(super) floor: TimeFloor,
    pub(super) algorithms: WebPkiSupportedAlgorithms,
    pub(super) cluster: Slug,
    pub(super) expected: ExpectedServer,
}

impl NodeVerifier {
    fn check_identity(&self, leaf: &CertificateDer<'_>) -> Result<(), ServerRefused> {
        let leaf = Leaf::from_der(leaf).map_err(ServerRefused::Leaf)?;
        if *leaf.identity.cluster() != self.cluster {
            return Err(ServerRefused::OtherCluster);
        }
        let found = leaf.identity.node_id().ok_or(ServerRefused::NotANode)?;
        match self.expected {
            ExpectedServer::Node(expected) if expected != found => {
                Err(ServerRefused::UnexpectedNode { expected, found })
            }
            _ => Ok(()),
        }
    }
}

impl ServerCertVerifier for NodeVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        _server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let refuse = |refused| Error::InvalidCertificate(CertificateError::Other(OtherError(Arc::new(refused))));
        if let ExpectedServer::Pinned(pin) = self.expected {
            let is_pinned = super::Fingerprint::of_der(end_entity).as_bytes().starts_with(&pin);
            return is_pinned.then(ServerCertVerified::assertion).ok_or_else(|| refuse(ServerRefused::NotPinned));
        }
        let parsed = ParsedCertificate::try_from(end_entity)?;
        let now = self.floor.raise_unix_to_floor(now);
        verify_server_cert_signed_by_trust_anchor(&parsed, &self.roots, intermediates, now, self.algorithms.all)?;
        if self.revocations.is_revoked(end_entity) {
            return Err(Error::InvalidCertificate(CertificateError::Revoked));
        }
        self.check_identity(end_entity).map_err(refuse)?;
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(&self, message: &[u8], cert: &CertificateDer<'_>, signature: &Signature) -> Verdict {
        verify_tls12_signature(message, cert, signature, &self.algorithms)
    }

    fn verify_tls13_signature(&self, message: &[u8], cert: &CertificateDer<'_>, signature: &Signature) -> Verdict {
        verify_tls13_signature(message, cert, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}
