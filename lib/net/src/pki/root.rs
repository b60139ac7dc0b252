//! Roots: their certificates in a bundle, and their keys in the CA's directory.

use super::passphrase::{self, Passphrase};
use super::{
    BACKDATED, BUNDLE_BYTES_MAX, DAY, Error, Result, params_valid_between, random_serial, read_file, whole_seconds,
    write_private,
};
use crate::identity::Slug;
use crate::transport::{Fingerprint, unix_seconds};
use data_encoding::HEXLOWER;
use rcgen::{BasicConstraints, DnType, IsCa, Issuer, KeyPair, KeyUsagePurpose, SerialNumber};
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};
use zeroize::Zeroizing;

/// Thirty years: leased certificates end with their root, and records are kept for twenty.
pub(super) const ROOT_LIFETIME: Duration = Duration::from_secs(10_958 * DAY.as_secs());

/// Loads a root with its key, ready to sign. Returns `None` if the key is not in the directory.
pub(super) fn load_signing_root(
    directory: &Path,
    root: &CertificateDer<'_>,
    passphrase: Option<&Passphrase>,
) -> Result<Option<Issuer<'static, KeyPair>>> {
    let key_path = root_key_path(directory, &Fingerprint::of_der(root));
    if !key_path.try_exists().map_err(Error::read(&key_path))? {
        return Ok(None);
    }
    let (_, parsed) = x509_parser::parse_x509_certificate(root).map_err(|_| Error::RootMissing)?;
    let key = Zeroizing::new(read_file(&key_path, BUNDLE_BYTES_MAX)?);
    let key = if passphrase::is_encrypted(&key) { passphrase.ok_or(Error::Locked)?.decrypt(&key)? } else { key };
    let key = std::str::from_utf8(&key).map_err(|_| Error::RootKey)?;
    let key = KeyPair::from_pem(key).map_err(|_| Error::RootKey)?;
    if key.public_key_raw() != parsed.public_key().subject_public_key.data.as_ref() {
        return Err(Error::RootKey);
    }
    Issuer::from_ca_cert_der(root, key).map(Some).map_err(Error::Sign)
}

pub(super) struct NewRoot {
    pub(super) pem: String,
    pub(super) fingerprint: Fingerprint,
}

/// Creates a root and writes its key. The key file is unused until the bundle and the index refer to the root.
pub(super) fn make_root(
    cluster: &Slug,
    directory: &Path,
    passphrase: Option<&Passphrase>,
    now: SystemTime,
) -> Result<NewRoot> {
    let now = unix_seconds(now);
    let serial = random_serial()?;
    let not_before = now.saturating_sub(whole_seconds(BACKDATED));
    let mut params = params_valid_between(not_before, now.saturating_add(whole_seconds(ROOT_LIFETIME)))?;
    params.serial_number = Some(SerialNumber::from_slice(&serial));
    // A path length of 0 forbids intermediate CAs.
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params.distinguished_name.push(DnType::OrganizationName, "Plantao");
    // The name includes a part of the serial number, so that two roots of one cluster have different names.
    let tag = HEXLOWER.encode(&serial[..4]);
    params.distinguished_name.push(DnType::CommonName, format!("{cluster} root {tag}"));
    let key = KeyPair::generate()?;
    let certificate = params.self_signed(&key)?;
    let fingerprint = Fingerprint::of_der(certificate.der());
    let pem = Zeroizing::new(key.serialize_pem());
    let sealed = passphrase.map(|passphrase| passphrase.encrypt(pem.as_bytes())).transpose()?;
    write_private(&root_key_path(directory, &fingerprint), sealed.as_deref().unwrap_or(pem.as_bytes()))?;
    Ok(NewRoot { pem: certificate.pem(), fingerprint })
}

pub(super) fn root_key_path(directory: &Path, root: &Fingerprint) -> PathBuf {
    directory.join(format!("root-{:.16}.key", root.to_string()))
}

/// The fingerprints of a bundle's roots, in its order.
///
/// # Errors
/// [`Error::Bundle`] if the bundle is not valid PEM.
pub fn root_fingerprints(bundle: &[u8]) -> Result<Vec<Fingerprint>> {
    Ok(parse_root_bundle(bundle)?.iter().map(|root| Fingerprint::of_der(root)).collect())
}

pub(super) fn parse_root_bundle(bundle: &[u8]) -> Result<Vec<CertificateDer<'static>>> {
    CertificateDer::pem_slice_iter(bundle).collect::<Result<_, _>>().map_err(|_| Error::Bundle)
}

/// Yields each PEM block of a bundle as text, including its BEGIN and END lines.
pub(super) fn pem_blocks(bundle: &[u8]) -> impl Iterator<Item = Vec<u8>> {
    let mut block = Vec::new();
    bundle.split_inclusive(|byte| *byte == b'\n').filter_map(move |line| {
        if line.starts_with(b"-----BEGIN ") {
            block.clear();
        }
        block.extend_from_slice(line);
        line.starts_with(b"-----END ").then(|| std::mem::take(&mut block))
    })
}
