//! A root certificate for browsers, for a clinic without its own certificate for the web app. It is unrelated to the cluster's
//! CA.
//!
//! The root is constrained to the web app's names. It signs one certificate for each of 30 years and its key is never stored, so
//! a computer that trusts the root trusts this web app and nothing else.

use super::{
    Error, KeyUsage, LeafSigner, SubjectName, UncheckedLeaf, params_valid_between, random_serial, rcgen_params,
    read_file, write_private, write_public,
};
use crate::system::files;
use crate::transport::{CertificateProperties, unix_seconds};
use rcgen::{
    BasicConstraints, CertificateParams, CidrSubnet, DnType, GeneralSubtree, IsCa, Issuer, KeyPair, KeyUsagePurpose,
    NameConstraints, PublicKeyData as _,
};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use std::net::Ipv4Addr;
use std::path::Path;
use std::time::SystemTime;

const ROOT_YEARS: i64 = 30;
const YEAR_SECONDS: i64 = 365 * 86_400;
/// Extra validity before and after a certificate's year, for wrong clocks. Some browsers refuse more than 398 days in all.
const MARGIN_SECONDS: i64 = 16 * 86_400;
const FILE_BYTES_MAX: u64 = 1 << 20;
const STORE_FILE: &str = "browser.json";
const ROOT_FILE: &str = "raiz.crt";

/// The certificates that the web app presents to browsers.
#[derive(Serialize, Deserialize)]
pub struct BrowserCertificates {
    /// The root certificate, to be installed on each computer.
    pub root_pem: String,
    /// The private key that the certificates of all years share.
    pub key_pem: String,
    names: Vec<String>,
    created: i64,
    years: Vec<String>,
}

impl BrowserCertificates {
    /// Reads `browser.json`, or creates it and `raiz.crt`. A name that the stored root lacks causes a new root.
    pub fn open(directory: &Path, names: &[SubjectName], now: SystemTime) -> Result<Self, Error> {
        let (file, root) = (directory.join(STORE_FILE), directory.join(ROOT_FILE));
        if file.exists()
            && let Ok(stored) = serde_json::from_slice::<Self>(&read_file(&file, FILE_BYTES_MAX)?)
            && names.iter().all(|name| stored.names.contains(&name.to_string()))
        {
            return Ok(stored);
        }
        let created = Self::create(names, unix_seconds(now))?;
        files::create_directory(directory).map_err(Error::write(directory))?;
        write_public(&root, created.root_pem.as_bytes())?;
        write_private(&file, &serde_json::to_vec(&created).expect("it holds only texts and a number"))?;
        Ok(created)
    }

    /// Fails if the certificates of a root that browsers trust are lost, so that [`Self::open`] would make another root.
    pub fn check_not_lost(directory: &Path) -> Result<(), Error> {
        let file = directory.join(STORE_FILE);
        let read = || Ok(serde_json::from_slice::<Self>(&files::read_limited(&file, FILE_BYTES_MAX)?).map(drop)?);
        if directory.join(ROOT_FILE).exists() { read().map_err(Error::read(&file)) } else { Ok(()) }
    }

    /// Returns the certificate for the year that contains `now`.
    #[must_use]
    pub fn certificate_pem(&self, now: SystemTime) -> &str {
        let year = usize::try_from((unix_seconds(now) - self.created) / YEAR_SECONDS).unwrap_or(0);
        self.years.get(year).or(self.years.last()).map_or("", String::as_str)
    }

    /// SHA-256 of the public key in base 64, as Chromium's `--ignore-certificate-errors-spki-list` takes it.
    pub fn key_pin(&self) -> Result<String, Error> {
        let key = KeyPair::from_pem(&self.key_pem)?.subject_public_key_info();
        Ok(data_encoding::BASE64.encode(&Sha256::digest(key)))
    }

    fn create(names: &[SubjectName], now: i64) -> Result<Self, Error> {
        // A name type without a constraint would be unrestricted, so the list always has a DNS name and an IP address.
        let local = [SubjectName::Dns("localhost".into()), SubjectName::Ip(Ipv4Addr::LOCALHOST.into())];
        let names: Vec<SubjectName> =
            names.iter().chain(local.iter().filter(|name| !names.contains(name))).cloned().collect();
        let root = root_params(&names, now)?;
        let root_key = KeyPair::generate()?;
        let root_pem = root.self_signed(&root_key)?.pem();
        let issuer = Issuer::new(root, root_key);
        let key = KeyPair::generate()?;
        let years = (0..ROOT_YEARS).map(|year| {
            let leaf = UncheckedLeaf {
                uris: Vec::new(),
                names: names.clone(),
                not_before: now + year * YEAR_SECONDS - MARGIN_SECONDS,
                not_after: now + (year + 1) * YEAR_SECONDS + MARGIN_SECONDS,
                usages: vec![KeyUsage::Server],
                signer: LeafSigner::Root,
            };
            let mut params = rcgen_params(&leaf, &CertificateProperties::default(), &random_serial()?)?;
            params.distinguished_name.push(DnType::OrganizationName, "Plantao");
            Ok(params.signed_by(&key, &issuer)?.pem())
        });
        Ok(Self {
            years: years.collect::<Result<_, Error>>()?,
            root_pem,
            key_pem: key.serialize_pem(),
            names: names.iter().map(ToString::to_string).collect(),
            created: now,
        })
    }
}

fn root_params(names: &[SubjectName], now: i64) -> Result<CertificateParams, Error> {
    let permitted = names.iter().map(|name| match name {
        SubjectName::Dns(name) => GeneralSubtree::DnsName(name.clone()),
        SubjectName::Ip(address) => GeneralSubtree::IpAddress(CidrSubnet::from_addr_prefix(*address, 128)),
    });
    let mut params = params_valid_between(now - MARGIN_SECONDS, now + ROOT_YEARS * YEAR_SECONDS + MARGIN_SECONDS)?;
    params.name_constraints =
        Some(NameConstraints { permitted_subtrees: permitted.collect(), excluded_subtrees: Vec::new() });
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
    params.distinguished_name.push(DnType::CommonName, format!("Plantao {:.40} {now}", names[0].to_string()));
    Ok(params)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::time::Duration;
    use x509_parser::pem::parse_x509_pem;

    #[test]
    fn name_constrained_browser_root_signs_certificates_for_thirty_years() {
        let (directory, now) = (tempfile::tempdir().unwrap(), SystemTime::now());
        let open = |name: &str| BrowserCertificates::open(directory.path(), &[name.parse().unwrap()], now).unwrap();
        let certificates = open("10.0.0.1");
        let (_, root) = parse_x509_pem(certificates.root_pem.as_bytes()).unwrap();
        let root = root.parse_x509().unwrap();
        assert_eq!(root.name_constraints().unwrap().unwrap().value.permitted_subtrees.as_ref().unwrap().len(), 3);
        for later in (0..30 * 365).step_by(13).map(|days| now + Duration::from_secs(days * 86_400)) {
            let (_, pem) = parse_x509_pem(certificates.certificate_pem(later).as_bytes()).unwrap();
            let validity = pem.parse_x509().unwrap().validity().clone();
            assert!((validity.not_before.timestamp()..validity.not_after.timestamp()).contains(&unix_seconds(later)));
        }
        assert_eq!(open("10.0.0.1").root_pem, certificates.root_pem);
        assert_ne!(open("10.0.0.2").root_pem, certificates.root_pem);
    }
}
