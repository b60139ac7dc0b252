//! Certificate requests (PKCS #10) and the CA's answers to them. The private key never leaves the computer that
//! made it. The request carries the public key and proves that the requester has the private one.

use super::index::IssuedCertificate;
use super::{
    BUNDLE_BYTES_MAX, CertificateAuthority, CertificateTerms, Error, IssuedLeaf, LeafSpec, PreparedLeaf, Result,
    SubjectName, random_serial, rcgen_params,
};
use crate::identity::{Identity, Slug};
use crate::system::files;
use crate::transport::{Credentials, CredentialsPaths, Fingerprint, Leaf, unix_seconds};
use data_encoding::HEXLOWER;
use rcgen::{
    CertificateParams, CertificateSigningRequestParams, DistinguishedName, KeyPair, PublicKeyData as _, SanType,
};
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject as _;
use std::fmt;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::SystemTime;
use x509_parser::extensions::GeneralName;
use zeroize::Zeroizing;

/// These bytes of a serial number have 70 random bits, and the others come from the key.
const RANDOM_SERIAL_BYTES: usize = 9;
/// A real certificate request is smaller than 1 KiB.
const REQUEST_BYTES_MAX: usize = 16 << 10;

/// A new key, and the request for its certificate.
pub struct KeyWithCsr {
    key_pem: Zeroizing<String>,
    request_pem: String,
}

impl fmt::Debug for KeyWithCsr {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("KeyRequest")
    }
}

impl KeyWithCsr {
    /// Makes a key and asks for a certificate for `identity`.
    ///
    /// # Errors
    /// The system gives no randomness.
    pub fn new(identity: Option<&Identity>) -> Result<Self> {
        Self::from_key_pair(&KeyPair::generate()?, identity)
    }

    /// Creates a certificate request for an existing key.
    pub(super) fn for_existing_key(key_pem: &str) -> Result<Self> {
        Self::from_key_pair(&KeyPair::from_pem(key_pem)?, None)
    }

    fn from_key_pair(key: &KeyPair, identity: Option<&Identity>) -> Result<Self> {
        let mut params = CertificateParams::default();
        params.distinguished_name = DistinguishedName::new();
        if let Some(identity) = identity {
            params.subject_alt_names.push(SanType::URI(identity.to_string().try_into()?));
        }
        let request_pem = params.serialize_request(key)?.pem()?;
        Ok(Self { key_pem: Zeroizing::new(key.serialize_pem()), request_pem })
    }

    /// Returns the certificate request as PEM. It contains no secret.
    pub fn request_pem(&self) -> &str {
        &self.request_pem
    }

    /// Returns the private key as PKCS #8 in PEM. Write it only to the key file.
    pub fn key_pem(&self) -> &Zeroizing<String> {
        &self.key_pem
    }
}

/// A certificate that the CA issued for the key in a certificate request.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SignedCertificate {
    /// The certificate's entry in the index.
    pub record: IssuedCertificate,
    /// The leaf, PEM.
    pub certificate_pem: String,
}

/// Whether a certificate is for the key of a certificate request. Does not check who signed the certificate.
#[must_use]
pub fn certificate_matches_csr(certificate_pem: &[u8], request_pem: &str) -> bool {
    let leaf = CertificateDer::from_pem_slice(certificate_pem).ok().and_then(|der| Leaf::from_der(&der).ok());
    let csr = CertificateSigningRequestParams::from_pem(request_pem).ok();
    leaf.zip(csr).is_some_and(|(leaf, csr)| leaf.key == Fingerprint::of_der(csr.public_key.der_bytes()))
}

/// Returns how the serial number of each certificate for the key of a certificate request ends. The cluster knows only serial
/// numbers, and can so tell which node id a request has got, whichever copy of the CA drive signed it.
#[must_use]
pub fn serial_suffix_for_csr(request_pem: &str) -> Option<String> {
    Some(HEXLOWER.encode(&serial_suffix_bytes(&CertificateSigningRequestParams::from_pem(request_pem).ok()?)))
}

fn serial_suffix_bytes(csr: &CertificateSigningRequestParams) -> [u8; 16 - RANDOM_SERIAL_BYTES] {
    let digest = Fingerprint::of_der(csr.public_key.der_bytes());
    std::array::from_fn(|at| digest.as_bytes()[at])
}

/// Returns the host names and addresses in a certificate. Bytes that are no certificate have none.
#[must_use]
pub fn names_in_certificate(certificate_pem: &[u8]) -> Vec<SubjectName> {
    let Ok(der) = CertificateDer::from_pem_slice(certificate_pem) else { return Vec::new() };
    let Ok((_, certificate)) = x509_parser::parse_x509_certificate(&der) else { return Vec::new() };
    let name = |name: &GeneralName<'_>| match *name {
        GeneralName::DNSName(name) => Some(SubjectName::Dns(name.to_owned())),
        GeneralName::IPAddress(bytes) => {
            let v4 = <[u8; 4]>::try_from(bytes).map(IpAddr::from);
            v4.or_else(|_| <[u8; 16]>::try_from(bytes).map(IpAddr::from)).ok().map(SubjectName::Ip)
        }
        _ => None,
    };
    let names = certificate.subject_alternative_name().ok().flatten();
    names.iter().flat_map(|names| &names.value.general_names).filter_map(name).collect()
}

impl CertificateAuthority {
    /// Returns the index entry of a certificate that this CA has issued and not revoked.
    pub fn find_index_entry(&self, certificate_pem: &[u8]) -> Result<Option<IssuedCertificate>> {
        let Ok(der) = CertificateDer::from_pem_slice(certificate_pem) else { return Ok(None) };
        let fingerprint = Fingerprint::of_der(&der).to_string();
        let mut issued = self.issued_certificates()?.into_iter();
        Ok(issued.find(|record| record.fingerprint == fingerprint && record.revoked.is_none()))
    }

    /// Returns the certificate `name` in `directory`, if issuing `wanted` again would gain nothing: it has the same content and
    /// today's roots, and is not due for renewal. It must fit `request_pem`, or else the key beside it.
    pub fn find_reusable_leaf(
        &self,
        wanted: &LeafSpec,
        request_pem: Option<&str>,
        directory: &Path,
        name: &Slug,
        now: SystemTime,
    ) -> Result<Option<IssuedLeaf>> {
        let paths = CredentialsPaths::in_directory(directory, name.as_str());
        let read = |path| files::read_limited(path, BUNDLE_BYTES_MAX).unwrap_or_default();
        let pem = read(&paths.certificate);
        let Some(record) = self.find_index_entry(&pem)? else { return Ok(None) };
        let fits_key = request_pem
            .map_or_else(|| Credentials::load(&paths, now).is_ok(), |csr| certificate_matches_csr(&pem, csr));
        let issued = LeafSpec::from_record(&record)?;
        let lifetime = wanted.terms.lifetime.or(issued.terms.lifetime);
        let is_same = issued
            == LeafSpec { terms: CertificateTerms { lifetime, ..wanted.terms.clone() }, ..wanted.clone() }
            && record.root == Some(self.root.to_string())
            && read(&paths.roots) == self.roots_pem.as_bytes()
            && unix_seconds(now) < record.renewal_due();
        let CredentialsPaths { certificate, key, roots } = paths;
        let key = if request_pem.is_some() { PathBuf::new() } else { key };
        Ok((fits_key && is_same).then_some(IssuedLeaf { record, certificate, key, roots }))
    }

    /// Issues a certificate for the key in a certificate request. Only `wanted` decides the certificate's content.
    pub fn sign_request(&self, request_pem: &str, wanted: &LeafSpec, now: SystemTime) -> Result<SignedCertificate> {
        let mut csr = parse_csr(request_pem, wanted)?;
        let leaf = self.describe_leaf(wanted, now)?;
        let mut number = random_serial()?;
        number[RANDOM_SERIAL_BYTES..].copy_from_slice(&serial_suffix_bytes(&csr));
        csr.params = rcgen_params(&leaf, &wanted.terms.marks, &number)?;
        let certificate = csr.signed_by(self.issuer()?)?;
        let record = self.index_entry(wanted, &leaf, HEXLOWER.encode(&number), Fingerprint::of_der(certificate.der()));
        self.add_to_index(&record, now)?;
        Ok(SignedCertificate { record, certificate_pem: certificate.pem() })
    }

    /// Fails if [`Self::sign_request`] would refuse, and issues nothing.
    pub fn check_request(&self, request_pem: &str, wanted: &LeafSpec, now: SystemTime) -> Result<()> {
        parse_csr(request_pem, wanted).and_then(|_| self.describe_leaf(wanted, now)).map(drop)
    }

    /// As [`Self::prepare_leaf`], for a key that stays with its owner.
    pub fn prepare_leaf_for_csr(
        &self,
        request_pem: &str,
        wanted: &LeafSpec,
        into: &Path,
        name: &Slug,
        now: SystemTime,
    ) -> Result<PreparedLeaf> {
        super::check_file_name(name)?;
        files::create_directory(into).map_err(Error::write(into))?;
        let SignedCertificate { record, certificate_pem } = self.sign_request(request_pem, wanted, now)?;
        let CredentialsPaths { certificate, roots, .. } = CredentialsPaths::in_directory(into, name.as_str());
        let issued = IssuedLeaf { record, certificate, key: PathBuf::new(), roots };
        Ok(PreparedLeaf { issued, roots_pem: self.roots_pem.clone(), key_pem: None, certificate_pem })
    }
}

/// Reads a certificate request, and refuses one that names another identity than `wanted`.
fn parse_csr(request_pem: &str, wanted: &LeafSpec) -> Result<CertificateSigningRequestParams> {
    if request_pem.len() > REQUEST_BYTES_MAX {
        return Err(Error::Request);
    }
    let csr = CertificateSigningRequestParams::from_pem(request_pem).map_err(|_| Error::Request)?;
    let identity = wanted.identity.to_string();
    if csr.params.subject_alt_names.iter().any(|name| matches!(name, SanType::URI(uri) if uri.as_str() != identity)) {
        return Err(Error::Request);
    }
    Ok(csr)
}
