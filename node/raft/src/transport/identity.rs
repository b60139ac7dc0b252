//! The identity of a caller, which connects directly or whose request another node relays. A relayed caller's certificates travel
//! with the request, and the serving node checks chain, validity and revocation as if the caller had connected directly. Only the
//! handshake proves that the caller has the key, so the relaying node vouches for that.

use plantao_net::identity::Identity;
use plantao_net::transport::{Fingerprint, Leaf, LeafError};
use rustls::pki_types::CertificateDer;
use std::fmt;
use std::net::SocketAddr;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Weak};

/// A generation that matches no set of roots, so that the chain is verified before the first request.
const NEVER_CHECKED: u64 = u64::MAX;

/// The caller's identity, read from its certificate. It is in the extensions of each request on the connection.
#[derive(Clone)]
pub struct PeerIdentity {
    pub identity: Identity,
    /// The cached [`Identity::actor_id`], which every request needs.
    pub actor_id: [u8; 16],
    /// The last second in which the certificate is valid, in Unix time.
    pub not_after: i64,
    pub fingerprint: Fingerprint,
    /// The caller's parsed certificate.
    pub leaf: Arc<Leaf>,
    /// The caller's address, which is no evidence of its identity.
    pub remote_addr: SocketAddr,
    pub(super) presented_chain: Arc<PresentedChain>,
    pub(super) open: Weak<()>,
}

impl PeerIdentity {
    /// `leaf` is the first certificate of `chain`, which was checked under the roots of `generation`.
    pub(super) fn new(leaf: Leaf, chain: Vec<CertificateDer<'static>>, generation: u64, from: SocketAddr) -> Self {
        Self {
            identity: leaf.identity.clone(),
            actor_id: leaf.identity.actor_id(),
            not_after: leaf.not_after,
            fingerprint: leaf.fingerprint,
            leaf: Arc::new(leaf),
            remote_addr: from,
            presented_chain: Arc::new(PresentedChain { chain, generation: AtomicU64::new(generation) }),
            open: Weak::new(),
        }
    }

    /// Returns a function that reports whether the connection is still open.
    pub fn connection_liveness_check(&self) -> impl Fn() -> bool + Send + Sync + use<> {
        let open = Weak::clone(&self.open);
        move || open.strong_count() > 0
    }

    /// Returns the certificate chain that the caller presented, in DER, with its own certificate first.
    pub fn presented_chain(&self) -> impl Iterator<Item = &[u8]> {
        self.presented_chain.chain.iter().map(AsRef::as_ref)
    }

    /// Builds the identity of a caller that presented `chain` to the relaying node, whose identity is `self`. Nothing is verified
    /// yet: [`super::PlaneLayer`] does that at each request.
    ///
    /// # Errors
    /// The chain is empty, or its first certificate is not a Plantão certificate.
    pub fn relayed_caller_identity(&self, chain: Vec<Vec<u8>>) -> Result<Self, LeafError> {
        let chain: Vec<_> = chain.into_iter().map(CertificateDer::from).collect();
        let none = CertificateDer::from(Vec::new());
        let leaf = Leaf::from_der(chain.first().unwrap_or(&none))?;
        Ok(Self { open: Weak::clone(&self.open), ..Self::new(leaf, chain, NEVER_CHECKED, self.remote_addr) })
    }
}

impl fmt::Debug for PeerIdentity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PeerIdentity")
            .field("identity", &self.identity)
            .field("fingerprint", &self.fingerprint)
            .finish_non_exhaustive()
    }
}

/// The chain that was presented, and the generation of the roots that it was checked under.
pub(super) struct PresentedChain {
    pub(super) chain: Vec<CertificateDer<'static>>,
    pub(super) generation: AtomicU64,
}
