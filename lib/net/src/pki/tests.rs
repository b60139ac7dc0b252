//! Tests the CA with real files.

use super::*;
use crate::identity::Identity;
use crate::transport::{Credentials, CredentialsPaths, LeafError, RevocationError, RevocationList};
use std::fs;
use std::os::unix::fs::PermissionsExt;

fn node_identity(cluster: &str, id: u64) -> Identity {
    format!("spiffe://{cluster}/node/{id}").parse().unwrap()
}

fn slug(text: &str) -> Slug {
    text.parse().unwrap()
}

fn file_mode(path: &Path) -> u32 {
    fs::metadata(path).unwrap().permissions().mode() & 0o777
}

#[test]
fn issued_certificate_loads_and_is_listed_after_reopening_the_ca() {
    let directory = tempfile::tempdir().unwrap();
    let (pki, into) = (directory.path().join("pki"), directory.path().join("centro"));
    let now = SystemTime::now();
    let ca = CertificateAuthority::create(&slug("clinica"), &pki, now).unwrap();
    let names = ["centro.clinica.example", "127.0.0.1", "::1"].map(|name| name.parse().unwrap()).to_vec();
    let request = LeafSpec { identity: node_identity("clinica", 1), names, terms: CertificateTerms::default() };
    let issued = ca.issue(&request, &into, &slug("centro"), now).unwrap();
    drop(ca);

    let credentials = Credentials::load(&CredentialsPaths::in_directory(&into, "centro"), now).unwrap();
    assert_eq!(credentials.leaf().identity, node_identity("clinica", 1));
    assert_eq!(credentials.leaf().not_after, unix_seconds(now) + 90 * 24 * 3600);
    let ca = CertificateAuthority::open(&pki).unwrap();
    assert_eq!(ca.cluster().as_str(), "clinica");
    assert_eq!(ca.issued_certificates().unwrap(), std::slice::from_ref(&issued.record));
    assert_eq!(issued.record.fingerprint, credentials.leaf().fingerprint.to_string());
    assert_eq!(issued.record.names, ["centro.clinica.example", "127.0.0.1", "::1"]);

    // Only the owner may read a key, in any directory.
    assert_eq!(file_mode(&issued.key), 0o600);
    assert_eq!(file_mode(&pki), 0o700);
    let keys: Vec<_> = fs::read_dir(&pki).unwrap().map(|entry| entry.unwrap().path()).collect();
    let keys: Vec<_> = keys.iter().filter(|path| path.extension().is_some_and(|end| end == "key")).collect();
    assert_eq!(keys.len(), 1);
    assert_eq!(file_mode(keys[0]), 0o600);

    // A program's certificate has the default lifetime of thirty days.
    let identity: Identity = "spiffe://clinica/unit/rede/operator/o".parse().unwrap();
    let request = LeafSpec { identity, names: Vec::new(), terms: CertificateTerms::default() };
    ca.issue(&request, &into, &slug("operador"), now).unwrap();
    let credentials = Credentials::load(&CredentialsPaths::in_directory(&into, "operador"), now).unwrap();
    assert_eq!(credentials.leaf().not_after, unix_seconds(now) + 30 * 24 * 3600);
    assert_eq!(ca.issued_certificates().unwrap().len(), 2);
}

#[test]
fn certificate_is_renewed_only_after_two_thirds_of_its_lifetime() {
    let directory = tempfile::tempdir().unwrap();
    let (pki, into) = (directory.path().join("pki"), directory.path().join("centro"));
    let now = SystemTime::now();
    let ca = CertificateAuthority::create(&slug("clinica"), &pki, now).unwrap();
    let request = LeafSpec {
        identity: node_identity("clinica", 7),
        names: vec!["localhost".parse().unwrap()],
        terms: CertificateTerms::default(),
    };
    let first = ca.issue(&request, &into, &slug("centro"), now).unwrap();
    let renew = |when, at| ca.renew(&into, &slug("centro"), when, at).unwrap();
    let Renewal::NotDue { due_at } = renew(RenewWhen::Due, now) else { panic!("renewed at once") };
    let days = (due_at - unix_seconds(now)) / (24 * 3600);
    assert!((59..=60).contains(&days), "{days}");
    let just_before = SystemTime::UNIX_EPOCH + Duration::from_secs(u64::try_from(due_at - 1).unwrap());
    assert_eq!(renew(RenewWhen::Due, just_before), Renewal::NotDue { due_at });
    let due = just_before + Duration::from_secs(1);
    let Renewal::Renewed(second) = renew(RenewWhen::Due, due) else { panic!("not renewed when due") };
    assert_ne!(first.record.serial, second.record.serial);
    assert_eq!((&first.record.identity, &first.record.names), (&second.record.identity, &second.record.names));
    assert_eq!(second.record.not_after, due_at + 90 * 24 * 3600);
    Credentials::load(&CredentialsPaths::in_directory(&into, "centro"), due).unwrap();
    let Renewal::Renewed(_) = renew(RenewWhen::Now, due) else { panic!("not renewed on demand") };
    assert_eq!(ca.issued_certificates().unwrap().len(), 3);

    let foreign = CertificateAuthority::create(&slug("clinica"), &directory.path().join("other"), now).unwrap();
    let error = foreign.renew(&into, &slug("centro"), RenewWhen::Now, due).unwrap_err();
    assert!(matches!(error, Error::NotIssuedHere), "{error:?}");
}

#[test]
fn invalid_certificate_request_is_refused_and_leaves_nothing_behind() {
    let directory = tempfile::tempdir().unwrap();
    let (pki, into) = (directory.path().join("pki"), directory.path().join("x"));
    let now = SystemTime::now();
    let ca = CertificateAuthority::create(&slug("clinica"), &pki, now).unwrap();
    let program: Identity = "spiffe://clinica/unit/centro/integration/agenda".parse().unwrap();
    let localhost: SubjectName = "localhost".parse().unwrap();
    let request = |identity: Identity, names: Vec<SubjectName>, lifetime| LeafSpec {
        identity,
        names,
        terms: CertificateTerms { lifetime, ..CertificateTerms::default() },
    };
    let issue = |request: &LeafSpec, name: &str, at| ca.issue(request, &into, &slug(name), at).unwrap_err();
    let good = request(node_identity("clinica", 1), Vec::new(), None);
    assert!(matches!(issue(&request(node_identity("outra", 1), Vec::new(), None), "n", now), Error::OtherCluster));
    assert!(matches!(issue(&request(program, vec![localhost.clone()], None), "n", now), Error::NamesOfAProgram));
    let many = vec![localhost; NAMES_MAX + 1];
    assert!(matches!(issue(&request(node_identity("clinica", 1), many, None), "n", now), Error::TooManyNames));
    for lifetime in [Duration::ZERO, LIFETIME_MAX + Duration::from_secs(1)] {
        let request = request(node_identity("clinica", 1), Vec::new(), Some(lifetime));
        assert!(matches!(issue(&request, "n", now), Error::Lifetime));
    }
    assert!(matches!(issue(&good, "ca", now), Error::ReservedName));
    assert!(matches!(issue(&good, "root-1", now), Error::ReservedName));
    assert!(matches!(issue(&good, "n", now + root::ROOT_LIFETIME), Error::OutlivesRoot { .. }));
    assert!(ca.issued_certificates().unwrap().is_empty());
    assert!(!into.exists());

    ca.issue(&good, &into, &slug("n"), now).unwrap();
    let key = fs::read(into.join("n.key")).unwrap();
    assert!(matches!(issue(&good, "n", now), Error::AlreadyExists { .. }));
    assert_eq!(fs::read(into.join("n.key")).unwrap(), key);
    let again = CertificateAuthority::create(&slug("clinica"), &pki, now).unwrap_err();
    assert!(matches!(again, Error::AlreadyExists { .. }), "{again:?}");

    for name in ["", "a..b", "-a", "a-", "A", "a_b", "a b", "é", "*.a", &"a".repeat(64), &"a.".repeat(130)] {
        assert!(matches!(name.parse::<SubjectName>(), Err(Error::Name)), "{name:?}");
    }
}

#[test]
fn damaged_ca_directory_is_refused() {
    let directory = tempfile::tempdir().unwrap();
    let pki = directory.path();
    let now = SystemTime::now();
    let mut ca = CertificateAuthority::create(&slug("clinica"), pki, now).unwrap();
    let old_bundle = fs::read(pki.join("ca.crt")).unwrap();
    let old_key = root_key_path(pki, &CertificateIndex::read(pki).unwrap().root);
    ca.add_root(now).unwrap();
    ca.activate_pending_root().unwrap();
    let key = root_key_path(pki, &CertificateIndex::read(pki).unwrap().root);
    assert_ne!(key, old_key);
    let damage = |file: &Path, bytes: &[u8]| {
        let good = fs::read(file).unwrap();
        fs::write(file, bytes).unwrap();
        let error = CertificateAuthority::open(pki).unwrap_err();
        fs::write(file, good).unwrap();
        CertificateAuthority::open(pki).unwrap();
        error
    };
    assert!(matches!(damage(&key, &fs::read(&old_key).unwrap()), Error::RootKey));
    assert!(matches!(damage(&key, b"lixo"), Error::RootKey));
    assert!(matches!(damage(&pki.join("ca.crt"), &old_bundle), Error::RootMissing));
    assert!(matches!(damage(&pki.join("ca.crt"), b"lixo"), Error::RootMissing));
    let index = fs::read(pki.join(index::INDEX_FILE)).unwrap();
    for length in 0..index.len() {
        assert!(matches!(damage(&pki.join(index::INDEX_FILE), &index[..length]), Error::Index), "{length}");
    }
    let newer = String::from_utf8(index).unwrap().replace("\"version\": 1", "\"version\": 2");
    assert!(matches!(damage(&pki.join(index::INDEX_FILE), newer.as_bytes()), Error::Index));
}

/// Two terminals issue at the same time: neither may erase the other's entry.
#[test]
fn concurrent_issuing_loses_no_index_entry() {
    let directory = tempfile::tempdir().unwrap();
    let pki = directory.path().join("pki");
    let now = SystemTime::now();
    CertificateAuthority::create(&slug("clinica"), &pki, now).unwrap();
    std::thread::scope(|scope| {
        for thread in 0..4_u64 {
            let (pki, into) = (&pki, directory.path().join("out"));
            scope.spawn(move || {
                let ca = CertificateAuthority::open(pki).unwrap();
                for number in 0..4 {
                    let id = thread * 4 + number + 1;
                    let request = LeafSpec {
                        identity: node_identity("clinica", id),
                        names: Vec::new(),
                        terms: CertificateTerms::default(),
                    };
                    ca.issue(&request, &into.join(id.to_string()), &slug("n"), now).unwrap();
                }
            });
        }
    });
    assert_eq!(CertificateAuthority::open(&pki).unwrap().issued_certificates().unwrap().len(), 16);
}

/// RFC 5280, 5.2: a reader that does not know a critical extension must not use the list.
#[test]
fn partial_revocation_list_is_refused() {
    let directory = tempfile::tempdir().unwrap();
    let now = SystemTime::now();
    let ca = CertificateAuthority::create(&slug("clinica"), directory.path(), now).unwrap();
    let roots = parse_root_bundle(ca.roots_pem().as_bytes()).unwrap();
    let issuer = load_signing_root(directory.path(), &roots[0], None).unwrap().unwrap();
    let list = |part: Option<rcgen::CrlIssuingDistributionPoint>| {
        let list = rcgen::CertificateRevocationListParams {
            this_update: date_from_unix(unix_seconds(now) - 60).unwrap(),
            next_update: date_from_unix(unix_seconds(now) + 3_600).unwrap(),
            crl_number: SerialNumber::from(2_u64),
            issuing_distribution_point: part,
            revoked_certs: Vec::new(),
            key_identifier_method: rcgen::KeyIdMethod::Sha256,
        };
        let pem = list.signed_by(&issuer).unwrap().pem().unwrap();
        RevocationList::from_pem(pem.as_bytes(), &roots).map(|list| list.crl_number())
    };
    assert_eq!(list(None), Ok(2));
    let distribution_point = rcgen::CrlDistributionPoint { uris: vec!["http://clinica.example/lista".to_owned()] };
    let part = rcgen::CrlIssuingDistributionPoint { distribution_point, scope: Some(rcgen::CrlScope::UserCertsOnly) };
    assert_eq!(list(Some(part)), Err(RevocationError::Partial));
}

#[test]
fn leaf_has_spiffe_key_usages_and_a_ca_certificate_is_refused_as_a_leaf() {
    let directory = tempfile::tempdir().unwrap();
    let now = SystemTime::now();
    let ca = CertificateAuthority::create(&slug("clinica"), &directory.path().join("pki"), now).unwrap();
    for identity in [node_identity("clinica", 1), "spiffe://clinica/unit/centro/integration/agenda".parse().unwrap()] {
        let request = LeafSpec { identity, names: Vec::new(), terms: CertificateTerms::default() };
        let usages = ca.describe_leaf(&request, now).unwrap().usages;
        assert!(usages.contains(&KeyUsage::Server) && usages.contains(&KeyUsage::Client));
    }
    let roots = parse_root_bundle(ca.roots_pem().as_bytes()).unwrap();
    assert_eq!(Leaf::from_der(&roots[0]), Err(LeafError::CertificateAuthority));
}
