//! Certificate requests (PKCS #10) and the authority's answers to them. The private key never leaves the machine that
//! made it. The request carries the public key and proves that the requester has the private one.

use super::Issued;
use super::index::IssuedRecord;
use super::{Authority, Error, Request, Unwritten, hexadecimal, params_of, serial};
use crate::files::{self};
use crate::identity::Identity;
use crate::identity::Slug;
use crate::transport::CredentialsPaths;
use crate::transport::Fingerprint;
use rcgen::string::Ia5String;
use rcgen::{CertificateParams, CertificateSigningRequestParams, DistinguishedName, KeyPair, SanType};
use std::fmt;
use std::path::{Path, PathBuf};
use std::time::SystemTime;
use zeroize::Zeroizing;

/// A real certificate request is smaller than 1 KiB.
const REQUEST_BYTES_MAX: usize = 16 << 10;

/// A new key, and the request for its certificate.
pub struct KeyRequest {
    key_pem: Zeroizing<String>,
    request_pem: String,
}

impl fmt::Debug for KeyRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("KeyRequest")
    }
}

impl KeyRequest {
    /// Makes a key and asks for a certificate for `identity`.
    ///
    /// # Errors
    /// The system gives no randomness.
    pub fn new(identity: Option<&Identity>) -> Result<Self, Error> {
        Self::with(&KeyPair::generate().map_err(Error::Sign)?, identity)
    }

    /// Creates a certificate request for an existing key.
    pub(super) fn of_key(key_pem: &str) -> Result<Self, Error> {
        Self::with(&KeyPair::from_pem(key_pem).map_err(Error::Sign)?, None)
    }

    fn with(key: &KeyPair, identity: Option<&Identity>) -> Result<Self, Error> {
        let mut params = CertificateParams::default();
        params.distinguished_name = DistinguishedName::new();
        if let Some(identity) = identity {
            let uri = Ia5String::try_from(identity.to_string()).map_err(Error::Sign)?;
            params.subject_alt_names.push(SanType::URI(uri));
        }
        let request = params.serialize_request(key).map_err(Error::Sign)?;
        let request_pem = request.pem().map_err(Error::Sign)?;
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
pub struct Answered {
    /// The certificate's entry in the index.
    pub record: IssuedRecord,
    /// The leaf, PEM.
    pub certificate_pem: String,
}

impl Authority {
    /// Issues a certificate for the key in a certificate request. Only `wanted` decides the certificate's content.
    pub fn answer(&self, request_pem: &str, wanted: &Request, now: SystemTime) -> Result<Answered, Error> {
        if request_pem.len() > REQUEST_BYTES_MAX {
            return Err(Error::Request);
        }
        let mut asked = CertificateSigningRequestParams::from_pem(request_pem).map_err(|_| Error::Request)?;
        let identity = wanted.identity.to_string();
        if asked
            .params
            .subject_alt_names
            .iter()
            .any(|name| matches!(name, SanType::URI(uri) if uri.as_str() != identity))
        {
            return Err(Error::Request);
        }
        let leaf = self.plan(wanted, now)?;
        let number = serial()?;
        asked.params = params_of(&leaf, &wanted.terms.marks, &number)?;
        let certificate = asked.signed_by(self.issuer()?).map_err(Error::Sign)?;
        let record = self.record(wanted, &leaf, hexadecimal(&number), Fingerprint::of(certificate.der()));
        self.note(&record, now)?;
        Ok(Answered { record, certificate_pem: certificate.pem() })
    }

    /// As [`Self::prepare`], for a key that stays with its owner.
    pub fn prepare_for(
        &self,
        request_pem: &str,
        wanted: &Request,
        into: &Path,
        name: &Slug,
        now: SystemTime,
    ) -> Result<Unwritten, Error> {
        super::check_file_name(name)?;
        files::create_directory(into).map_err(Error::write(into))?;
        let Answered { record, certificate_pem } = self.answer(request_pem, wanted, now)?;
        let CredentialsPaths { certificate, roots, .. } = CredentialsPaths::in_directory(into, name.as_str());
        let issued = Issued { record, certificate, key: PathBuf::new(), roots };
        Ok(Unwritten { issued, roots_pem: self.roots_pem.clone(), key_pem: None, certificate_pem })
    }
}
