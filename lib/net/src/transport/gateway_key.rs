//! The gateway's certificate. It comes from a public CA, so it has a DNS name and no Plantão identity.

use super::verify::Verdict;
use super::{Network, crypto_provider};
use plantao_text::Phrase;
use rustls::client::danger::{ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::sign::CertifiedKey;
use rustls::{ClientConfig, DigitallySignedStruct as Signature, SignatureScheme};
use std::io;
use std::sync::Arc;
use tokio_rustls::TlsConnector;

/// A certificate chain and its key, checked against each other and against the gateway's name.
#[derive(Clone, Debug)]
pub struct GatewayCertificate {
    /// The gateway's DNS name.
    pub name: String,
    /// The chain and the key, in the form that a rustls server needs.
    pub certified: Arc<CertifiedKey>,
    /// The start and the end of the certificate's validity period, in Unix seconds.
    pub validity: (i64, i64),
}

/// Why a certificate cannot be used for the gateway.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum GatewayKeyError {
    /// The chain is empty or damaged.
    #[error("{}", Phrase("cli-file-holds-no-certificate"))]
    Certificate,
    /// The key is damaged, encrypted, or that of another certificate.
    #[error("{}", Phrase("client-door-key-key"))]
    Key,
    /// The certificate does not cover the gateway's name.
    #[error("{}", Phrase("service-certificate-for-another-name"))]
    Name,
}

impl GatewayCertificate {
    /// Parses a chain and its key, and checks them against each other and against `name`.
    ///
    /// # Errors
    /// See [`GatewayKeyError`].
    pub fn from_pem(name: &str, chain: &str, key: &str) -> Result<Self, GatewayKeyError> {
        use GatewayKeyError::{Certificate, Key, Name};
        let chain: Vec<_> =
            CertificateDer::pem_slice_iter(chain.as_bytes()).collect::<Result<_, _>>().or(Err(Certificate))?;
        let leaf = chain.first().ok_or(Certificate)?;
        let (_, parsed) = x509_parser::parse_x509_certificate(leaf).or(Err(Certificate))?;
        let validity = (parsed.validity().not_before.timestamp(), parsed.validity().not_after.timestamp());
        let parsed = ParsedCertificate::try_from(leaf).or(Err(Certificate))?;
        let wanted = ServerName::try_from(name);
        rustls::client::verify_server_name(&parsed, &wanted.or(Err(Name))?).or(Err(Name))?;
        let key = PrivateKeyDer::from_pem_slice(key.as_bytes()).or(Err(Key))?;
        let certified = Arc::new(CertifiedKey::from_der(chain, key, &crypto_provider()).or(Err(Key))?);
        Ok(Self { name: name.to_owned(), certified, validity })
    }

    /// Returns the gateway's leaf certificate, in DER.
    pub fn leaf_der(&self) -> &[u8] {
        self.certified.cert.first().map_or(&[], AsRef::as_ref)
    }
}

/// Fetches the certificate, in DER, whose key the server at `name:port` holds. No CA is checked, so the caller must compare it.
///
/// # Errors
/// No server completes a TLS handshake at that address.
pub async fn fetch_certificate(name: &str, port: u16) -> io::Result<Vec<u8>> {
    let config = ClientConfig::builder_with_provider(crypto_provider())
        .with_safe_default_protocol_versions()
        .map_err(io::Error::other)?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(AcceptAnyCertificate))
        .with_no_client_auth();
    let stream = Network::System.connect(&format!("{name}:{port}"), None).await?;
    let name = ServerName::try_from(name.trim_matches(['[', ']']).to_owned()).map_err(io::Error::other)?;
    let connection = TlsConnector::from(Arc::new(config)).connect(name, stream).await?;
    let (_, session) = connection.get_ref();
    let shown = session.peer_certificates().and_then(<[_]>::first);
    Ok(shown.map(|leaf| leaf.to_vec()).unwrap_or_default())
}

/// Whether a certificate in DER is for this host, and has not expired at this second of Unix time.
#[must_use]
pub fn is_valid_for_host(der: &[u8], host: &str, now: i64) -> bool {
    let leaf = CertificateDer::from(der);
    let Ok(name) = ServerName::try_from(host.trim_matches(['[', ']'])) else { return false };
    ParsedCertificate::try_from(&leaf).is_ok_and(|leaf| rustls::client::verify_server_name(&leaf, &name).is_ok())
        && x509_parser::parse_x509_certificate(der).is_ok_and(|(_, leaf)| now <= leaf.validity().not_after.timestamp())
}

/// Accepts any certificate whose key the server holds. Only for [`fetch_certificate`], which sends no data.
#[derive(Debug)]
struct AcceptAnyCertificate;

impl ServerCertVerifier for AcceptAnyCertificate {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(&self, message: &[u8], cert: &CertificateDer<'_>, signature: &Signature) -> Verdict {
        verify_tls12_signature(message, cert, signature, &crypto_provider().signature_verification_algorithms)
    }

    fn verify_tls13_signature(&self, message: &[u8], cert: &CertificateDer<'_>, signature: &Signature) -> Verdict {
        verify_tls13_signature(message, cert, signature, &crypto_provider().signature_verification_algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        crypto_provider().signature_verification_algorithms.supported_schemes()
    }
}
