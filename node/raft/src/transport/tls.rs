//! The server side of TLS: our certificate, and the checks on callers. A caller needs a chain to our roots that is
//! valid now, is meant for clients, and names an identity of our cluster. A reload swaps the whole configuration, roots
//! included.

use super::AdmissionLists;
use super::identity::{PeerIdentity, PresentedChain};
use crate::locked::Locked as _;
use plantao_net::identity::Slug;
use plantao_net::transport::tunnel::ALPN_TUNNEL;
use plantao_net::transport::{
    ALPN_H2, Credentials, GatewayCertificate, Leaf, LeafError, Revocations, TlsVersions, crypto_provider,
};
use plantao_text::Phrase;
use rustls::client::danger::HandshakeSignatureValid;
use rustls::client::verify_server_cert_signed_by_trust_anchor;
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::server::{
    ClientHello, NoServerSessionStorage, ParsedCertificate, ResolvesServerCert, WebPkiClientVerifier,
};
use rustls::sign::CertifiedKey;
use rustls::{
    CertificateError, DigitallySignedStruct, DistinguishedName, Error, OtherError, ServerConfig, SignatureScheme,
};
use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError, RwLock, Weak};
use std::time::{Duration, SystemTime};

/// Why credentials that loaded successfully cannot be used for a TLS server.
#[derive(Debug, thiserror::Error)]
pub enum ServerTlsError {
    /// The certificate belongs to a person or a program.
    #[error("{}", Phrase("raft-tls-not-node"))]
    NotANode,
    /// The certificate names a node, but was not issued for server authentication.
    #[error("{}", Phrase("raft-tls-not-for-servers"))]
    NotForServers(#[source] Error),
    /// rustls refused the configuration.
    #[error("{}", Phrase("raft-tls-configuration"))]
    Configuration(#[source] Error),
    /// rustls refused the roots.
    #[error("{}", Phrase("raft-tls-roots"))]
    Roots(#[source] rustls::server::VerifierBuilderError),
}

/// Why a caller with a valid chain is refused in the handshake.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
enum CallerRefusal {
    #[error("the caller's certificate carries no identity")]
    Leaf(#[source] LeafError),
    #[error("the caller belongs to another cluster")]
    OtherCluster,
}

/// The TLS configuration and the verifier, which a reload swaps together.
pub(super) struct PreparedServerTls {
    configuration: Arc<ServerConfig>,
    verifier: Arc<dyn ClientCertVerifier>,
}

/// The server's current TLS configuration, shared by the acceptors and the layers of all planes.
#[derive(Clone)]
pub struct ServerTls {
    shared: Arc<ServerTlsState>,
}

struct ServerTlsState {
    current: RwLock<PreparedServerTls>,
    generation: AtomicU64,
    revocations: Revocations,
    /// The certificate chains of open connections. Entries of closed connections are pruned lazily.
    open: Mutex<Vec<Weak<PresentedChain>>>,
    admissions: AdmissionLists,
}

impl fmt::Debug for ServerTls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ServerTls").field("generation", &self.generation()).finish_non_exhaustive()
    }
}

impl ServerTls {
    /// Creates the configuration from a node's `credentials`, and refuses callers that `revocations` names. `now` is used to
    /// check that the credentials are valid for a server.
    pub fn new(
        credentials: &Credentials,
        versions: TlsVersions,
        revocations: Revocations,
        now: SystemTime,
    ) -> Result<Self, ServerTlsError> {
        let admissions = AdmissionLists::default();
        let current = RwLock::new(prepare_server_tls(credentials, versions, &revocations, &admissions, now)?);
        let generation = AtomicU64::new(0);
        let state = ServerTlsState { current, generation, revocations, admissions, open: Mutex::default() };
        Ok(Self { shared: Arc::new(state) })
    }

    pub fn admissions(&self) -> &AdmissionLists {
        &self.shared.admissions
    }

    pub(super) fn revocations(&self) -> &Revocations {
        &self.shared.revocations
    }

    /// Returns how often the configuration has been swapped.
    pub fn generation(&self) -> u64 {
        self.shared.generation.load(Ordering::Acquire)
    }

    pub(super) fn replace(&self, prepared: PreparedServerTls) {
        *self.shared.current.write().unwrap_or_else(PoisonError::into_inner) = prepared;
        self.shared.generation.fetch_add(1, Ordering::AcqRel);
    }

    /// Returns the configuration for the next handshake, and a generation that is never newer than that configuration.
    pub(super) fn configuration(&self) -> (Arc<ServerConfig>, u64) {
        // Read the generation first. A concurrent swap then only makes the connection look older, so that it is checked again.
        let generation = self.generation();
        (Arc::clone(&self.shared.current.read().unwrap_or_else(PoisonError::into_inner).configuration), generation)
    }

    /// Remembers a connection's certificate chain for as long as the connection is open.
    pub(super) fn track_open_connection(&self, presented: &Arc<PresentedChain>) {
        let mut open = self.shared.open.locked();
        // Prune only when the vector is full and about to double. This bounds it by twice the connections of all planes.
        if open.len() == open.capacity() {
            open.retain(|presented| presented.strong_count() > 0);
        }
        open.push(Arc::downgrade(presented));
    }

    /// Returns a connected node whose certificate is valid under the current configuration, but not under `prepared`.
    pub(super) fn first_node_rejected_by(&self, prepared: &PreparedServerTls, now: SystemTime) -> Option<u64> {
        let open: Vec<Arc<PresentedChain>> = self.shared.open.locked().iter().filter_map(Weak::upgrade).collect();
        let verifier = Arc::clone(&self.shared.current.read().unwrap_or_else(PoisonError::into_inner).verifier);
        open.iter().find_map(|presented| {
            let (leaf, intermediates) = presented.chain.split_first()?;
            let node = Leaf::from_der(leaf).ok()?.identity.node_id()?;
            let is_accepted_by = |verifier: &Arc<dyn ClientCertVerifier>| {
                verifier.verify_client_cert(leaf, intermediates, unix_time(now)).is_ok()
            };
            (is_accepted_by(&verifier) && !is_accepted_by(&prepared.verifier)).then_some(node)
        })
    }

    /// Verifies an open connection's certificate again if the roots were swapped since its last check. A withdrawn root must not
    /// stay trusted on connections that never close.
    pub(super) fn reverify_if_roots_changed(&self, peer: &PeerIdentity, now: SystemTime) -> Result<(), Error> {
        let generation = self.generation();
        if peer.presented_chain.generation.load(Ordering::Acquire) == generation {
            return Ok(());
        }
        let verifier = Arc::clone(&self.shared.current.read().unwrap_or_else(PoisonError::into_inner).verifier);
        let (leaf, intermediates) = peer.presented_chain.chain.split_first().ok_or(Error::NoCertificatesPresented)?;
        verifier.verify_client_cert(leaf, intermediates, unix_time(now))?;
        peer.presented_chain.generation.store(generation, Ordering::Release);
        Ok(())
    }
}

/// Builds a new configuration, so that every step that can fail happens before the swap.
pub(super) fn prepare_server_tls(
    credentials: &Credentials,
    versions: TlsVersions,
    revocations: &Revocations,
    admissions: &AdmissionLists,
    now: SystemTime,
) -> Result<PreparedServerTls, ServerTlsError> {
    if !credentials.leaf().identity.is_node() {
        return Err(ServerTlsError::NotANode);
    }
    let certified = credentials.certified_key();
    check_valid_for_server(credentials, now).map_err(ServerTlsError::NotForServers)?;
    let webpki = WebPkiClientVerifier::builder_with_provider(credentials.roots(), crypto_provider())
        .build()
        .map_err(ServerTlsError::Roots)?;
    let cluster = credentials.leaf().identity.cluster().clone();
    let verifier: Arc<dyn ClientCertVerifier> =
        Arc::new(CallerVerifier { webpki, revocations: revocations.clone(), admissions: admissions.clone(), cluster });
    let mut configuration = ServerConfig::builder_with_provider(crypto_provider())
        .with_protocol_versions(versions.as_rustls())
        .map_err(ServerTlsError::Configuration)?
        .with_client_cert_verifier(Arc::clone(&verifier))
        .with_cert_resolver(Arc::new(SniCertResolver { own: certified, admissions: admissions.clone() }));
    configuration.alpn_protocols = vec![ALPN_H2.to_vec(), ALPN_TUNNEL.to_vec()];
    // A resumed session would skip the verification of the caller's certificate (RFC 8446 section 2.2).
    configuration.send_tls13_tickets = 0;
    configuration.session_storage = Arc::new(NoServerSessionStorage {});
    Ok(PreparedServerTls { configuration: Arc::new(configuration), verifier })
}

/// Selects the certificate by SNI. Stock clients check the name that they called, so the gateway's name gets the gateway's
/// certificate.
#[derive(Debug)]
struct SniCertResolver {
    own: Arc<CertifiedKey>,
    admissions: AdmissionLists,
}

impl ResolvesServerCert for SniCertResolver {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let is_called = |gateway_key: &GatewayCertificate| {
            hello.server_name().is_some_and(|name| name.eq_ignore_ascii_case(&gateway_key.name))
        };
        let gateway_key = self.admissions.gateway_key().filter(is_called);
        Some(gateway_key.map_or_else(|| Arc::clone(&self.own), |gateway_key| gateway_key.certified))
    }
}

fn check_valid_for_server(credentials: &Credentials, now: SystemTime) -> Result<(), Error> {
    let certified = credentials.certified_key();
    let (leaf, intermediates) = certified.cert.split_first().ok_or(Error::NoCertificatesPresented)?;
    let algorithms = crypto_provider().signature_verification_algorithms.all;
    let parsed = ParsedCertificate::try_from(leaf)?;
    verify_server_cert_signed_by_trust_anchor(&parsed, &credentials.roots(), intermediates, unix_time(now), algorithms)
}

fn unix_time(now: SystemTime) -> UnixTime {
    UnixTime::since_unix_epoch(now.duration_since(SystemTime::UNIX_EPOCH).unwrap_or(Duration::ZERO))
}

/// Verifies a caller's chain with webpki, then checks revocation, then checks the cluster's name.
#[derive(Debug)]
struct CallerVerifier {
    webpki: Arc<dyn ClientCertVerifier>,
    revocations: Revocations,
    cluster: Slug,
    admissions: AdmissionLists,
}

impl ClientCertVerifier for CallerVerifier {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.webpki.root_hint_subjects()
    }

    fn verify_client_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        if Leaf::from_der(end_entity)
            .is_ok_and(|leaf| self.admissions.is_invited(&leaf) || self.admissions.is_locked_server(&leaf))
        {
            return Ok(ClientCertVerified::assertion());
        }
        let now = self.admissions.time_floor().raise_unix_to_floor(now);
        let verified = self.webpki.verify_client_cert(end_entity, intermediates, now)?;
        if self.revocations.is_revoked(end_entity) {
            return Err(Error::InvalidCertificate(CertificateError::Revoked));
        }
        let refused = match Leaf::from_der(end_entity) {
            Ok(leaf) if *leaf.identity.cluster() == self.cluster => return Ok(verified),
            Ok(_) => CallerRefusal::OtherCluster,
            Err(error) => CallerRefusal::Leaf(error),
        };
        Err(Error::InvalidCertificate(CertificateError::Other(OtherError(Arc::new(refused)))))
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.webpki.verify_tls12_signature(message, cert, dss)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.webpki.verify_tls13_signature(message, cert, dss)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.webpki.supported_verify_schemes()
    }
}
