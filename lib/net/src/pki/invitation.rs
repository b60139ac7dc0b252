//! An invitation is one line of text that lets a server without any certificate reach one node over mutual TLS.
//!
//! ```text
//! jardins@centro.example:7402/<base 32 of: secret[16] | start of the node's fingerprint[16] | checksum[3]>
//! cofre@wait=cofre.example:7402/<the same>       the node cannot be called, so the server waits at its own address
//! ```
//! The secret yields an Ed25519 key. The node accepts that key while the operator's command runs, and only for asking to join.

use super::Error;
use crate::identity::Slug;
use crate::transport::{ClientTls, ConnectTarget, Credentials, ExpectedServer, Fingerprint, TimeFloor, TlsVersions};
use data_encoding::BASE32_NOPAD;
use rcgen::{CertificateParams, KeyPair, PKCS_ED25519, SanType};
use rustls_pki_types::PrivatePkcs8KeyDer;
use std::path::Path;
use std::str::FromStr;
use std::sync::Arc;
use std::time::SystemTime;
use std::{fmt, io};

/// PKCS #8 of an Ed25519 key, up to its 32 bytes (RFC 8410, section 7).
const PKCS8_HEAD: [u8; 16] = [0x30, 0x2e, 2, 1, 0, 0x30, 5, 6, 3, 0x2b, 0x65, 0x70, 4, 0x22, 4, 0x20];

/// The prefix of the address if the new server waits for the node to connect.
const WAIT_PREFIX: &str = "wait=";

/// The invitation that `plantao member add` prints and `plantaod join` reads.
#[derive(Clone, PartialEq, Eq)]
pub struct NodeInvitation {
    /// The name of the new node.
    pub name: Slug,
    /// The peer address of the inviting node, or the new server's own address if `waits_for_inviter` is set.
    pub address: String,
    /// True if the inviting node connects to the new server, instead of the reverse.
    pub waits_for_inviter: bool,
    /// The first bytes of the fingerprint of the inviting node's certificate.
    pub pin: [u8; 16],
    secret: [u8; 16],
}

impl NodeInvitation {
    /// Creates an invitation with a fresh secret. The caller sets `pin` once the node has reported its fingerprint.
    pub fn new(name: Slug, address: String) -> Result<Self, Error> {
        let mut secret = [0; 16];
        getrandom::fill(&mut secret).map_err(|_| Error::Entropy)?;
        Ok(Self { name, address, waits_for_inviter: false, pin: [0; 16], secret })
    }

    /// Returns the fingerprint of the public key by which the node recognises the new server.
    pub fn key_fingerprint(&self) -> Result<Fingerprint, Error> {
        Ok(self.client_tls()?.credentials().leaf().key)
    }

    /// Returns the TLS credentials with which the new server connects.
    pub fn client_tls(&self) -> Result<ClientTls, Error> {
        let seed = blake3::derive_key("plantao 2026-12 invitation", &self.secret);
        let credentials = self_signed(&seed, "invited", self.name.as_str())?;
        Ok(ClientTls::new(Arc::new(credentials), TlsVersions::Only13))
    }

    /// Returns the address and the pinned certificate of the node to which the new server connects.
    #[must_use]
    pub fn connect_target(&self) -> ConnectTarget {
        ConnectTarget { address: self.address.clone(), expected: ExpectedServer::Pinned(self.pin) }
    }

    /// The checksum leaves out the address, so that an operator can substitute an address that works from the new server.
    fn bytes(&self) -> Vec<u8> {
        let bytes = [self.secret, self.pin].concat();
        let sum = blake3::Hasher::new().update(&bytes).update(self.name.as_str().as_bytes()).finalize();
        [&bytes, &sum.as_bytes()[..3]].concat()
    }
}

impl fmt::Display for NodeInvitation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let wait = if self.waits_for_inviter { WAIT_PREFIX } else { "" };
        write!(f, "{}@{wait}{}/{}", self.name, self.address, BASE32_NOPAD.encode(&self.bytes()))
    }
}

impl FromStr for NodeInvitation {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        // Phones and mail programs capitalise a line, wrap it, add invisible marks, and end it with a full stop.
        let text: String = text.chars().filter(char::is_ascii_graphic).collect();
        let parse = || {
            let (name, rest) = text.trim_end_matches('.').split_once('@')?;
            let (address, code) = rest.split_once('/')?;
            let bytes = BASE32_NOPAD.decode(code.to_ascii_uppercase().as_bytes()).ok()?;
            let (secret, rest) = bytes.split_first_chunk()?;
            let read = Self {
                name: name.to_ascii_lowercase().parse().ok()?,
                address: address.strip_prefix(WAIT_PREFIX).unwrap_or(address).to_owned(),
                waits_for_inviter: address.starts_with(WAIT_PREFIX),
                pin: *rest.first_chunk()?,
                secret: *secret,
            };
            (read.bytes() == bytes).then_some(read)
        };
        parse().ok_or(Error::Invitation)
    }
}

/// Creates credentials for a node without an id, with a key derived from `seed`. Only a node that pinned the key accepts them.
fn self_signed(seed: &[u8; 32], cluster: &str, name: &str) -> Result<Credentials, Error> {
    let der = PrivatePkcs8KeyDer::from([PKCS8_HEAD.as_slice(), seed].concat());
    let key = KeyPair::from_pkcs8_der_and_sign_algo(&der, &PKCS_ED25519)?;
    let mut params = CertificateParams::default();
    let uri = format!("spiffe://{cluster}/node/new/{name}");
    params.subject_alt_names.push(SanType::URI(uri.try_into()?));
    let certificate = params.self_signed(&key)?;
    Credentials::self_signed(certificate.der().clone(), der.into()).ok_or(Error::Invitation)
}

/// Returns the TLS credentials with which a locked server calls its unlock servers. It verifies them against `roots`.
pub fn locked_server_tls(seed: &[u8; 32], cluster: &str, roots: &Path, floor: TimeFloor) -> io::Result<ClientTls> {
    let credentials = self_signed(seed, cluster, "locked").map_err(io::Error::other)?;
    let credentials =
        credentials.with_roots(roots, floor.raise_to_floor(SystemTime::now())).map_err(io::Error::other)?;
    Ok(ClientTls::new(Arc::new(credentials), TlsVersions::Only13).with_time_floor(floor))
}

/// Computes the eight digits that the new server and the CLI each show. Equal codes mean that the CA signs this server's key.
#[must_use]
pub fn confirmation_code([node_pem, web_app_pem]: [&str; 2], peer_address: &str, hosts: &[String]) -> String {
    let text = format!("{peer_address}\n{}\n{node_pem}\0{web_app_pem}", hosts.join(" "));
    let digest = blake3::derive_key("plantao 2026-12 confirmation code", text.as_bytes());
    let number = digest.iter().fold(0_u64, |number, byte| (number << 8 | u64::from(*byte)) % 100_000_000);
    format!("{:04}-{:04}", number / 10_000, number % 10_000)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn parsed_invitation_yields_the_same_key_and_any_typo_is_refused() {
        let invitation = NodeInvitation::new("jardins".parse().unwrap(), "[fd00::1]:7402".into()).unwrap();
        let text = invitation.to_string();
        assert_eq!(
            text.to_lowercase().parse::<NodeInvitation>().unwrap().key_fingerprint().unwrap(),
            invitation.key_fingerprint().unwrap()
        );
        let wrapped = format!("\u{200e}J{}\r\n {}.", &text[1..40], &text[40..]);
        assert!(wrapped.parse::<NodeInvitation>().unwrap() == invitation);
        let called = NodeInvitation { waits_for_inviter: true, ..invitation.clone() };
        assert!(called.to_string().parse::<NodeInvitation>().unwrap() == called && called != text.parse().unwrap());
        for at in (0..7).chain(text.len() - 56..text.len()) {
            let mut typo = text.clone();
            typo.replace_range(at..=at, if &text[at..=at] == "2" { "3" } else { "2" });
            assert!(typo.parse::<NodeInvitation>().is_err() && text[..at].parse::<NodeInvitation>().is_err(), "{at}");
        }
    }
}
