//! The identity of a caller whose request another node relays. The caller's certificates travel with the request, and
//! the serving node checks chain, validity and revocation as if the caller had connected directly. Only the handshake
//! proves that the caller has the key, so the relaying node vouches for that.

use super::acceptor::{PeerIdentity, PresentedChain};
use plantao_net::transport::{Leaf, LeafError};
use rustls::pki_types::CertificateDer;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Weak};

/// A generation that matches no set of roots, so that the chain is verified before the first request.
const NEVER_CHECKED: u64 = u64::MAX;

impl PeerIdentity {
    /// Returns the certificate chain that the caller presented, in DER, with its own certificate first.
    pub fn presented_chain(&self) -> impl Iterator<Item = &[u8]> {
        self.presented_chain.chain.iter().map(AsRef::as_ref)
    }

    /// Builds the identity of a caller that presented `chain` to the relaying node, whose identity is `self`. Nothing is verified
    /// yet: [`super::PlaneLayer`] does that at each request.
    ///
    /// # Errors
    /// The chain is empty, or its first certificate is not a Plantão certificate.
    pub fn relayed_caller(&self, chain: Vec<Vec<u8>>) -> Result<Self, LeafError> {
        let chain: Vec<_> = chain.into_iter().map(CertificateDer::from).collect();
        let none = CertificateDer::from(Vec::new());
        let leaf = Leaf::from_der(chain.first().unwrap_or(&none))?;
        Ok(Self {
            identity: leaf.identity.clone(),
            actor_id: leaf.identity.actor_id(),
            not_after: leaf.not_after,
            fingerprint: leaf.fingerprint,
            leaf: Arc::new(leaf),
            remote_addr: self.remote_addr,
            presented_chain: Arc::new(PresentedChain { chain, generation: AtomicU64::new(NEVER_CHECKED) }),
            open: Weak::clone(&self.open),
        })
    }
}
