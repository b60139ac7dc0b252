//! Tests revocation: which callers are refused, which connections are closed, and which lists are rejected.

use super::*;
use plantao_net::pki;
use plantao_net::pki::{LIST_LIFETIME, RevocationReason};
use plantao_net::transport::{RevocationError, RevocationList};
use std::path::Path;
use tokio_rustls::client::TlsStream;

impl TestPki {
    fn revoke(&self, identity: &str) -> String {
        self.ca.revoke(identity, RevocationReason::KeyCompromise, SystemTime::now()).unwrap();
        self.revocation_lists()
    }

    fn revocation_lists(&self) -> String {
        self.ca.sign_revocation_lists(LIST_LIFETIME, SystemTime::now()).unwrap().pem
    }

    fn roots(&self) -> Vec<CertificateDer<'static>> {
        CertificateDer::pem_slice_iter(self.ca.roots_pem().as_bytes()).map(Result::unwrap).collect()
    }
}

fn tls_of(paths: &CredentialsPaths) -> ClientTls {
    let credentials = Credentials::load(paths, SystemTime::now()).unwrap();
    ClientTls::new(Arc::new(credentials), TlsVersions::Only13)
}

/// Opens an idle connection, which a test uses only to notice when the server closes it.
async fn open_idle_connection(address: SocketAddr, pki: &TestPki, paths: &CredentialsPaths) -> TlsStream<TcpStream> {
    let mut roots = RootCertStore::empty();
    pki.roots().into_iter().for_each(|root| roots.add(root).unwrap());
    let chain = vec![CertificateDer::from_pem_file(&paths.certificate).unwrap()];
    let mut configuration = ClientConfig::builder_with_provider(crypto_provider())
        .with_protocol_versions(&[&rustls::version::TLS13])
        .unwrap()
        .with_root_certificates(roots)
        .with_client_auth_cert(chain, PrivateKeyDer::from_pem_file(&paths.key).unwrap())
        .unwrap();
    configuration.alpn_protocols = vec![b"h2".to_vec()];
    let tcp = TcpStream::connect(address).await.unwrap();
    let name = ServerName::try_from("localhost").unwrap();
    let mut stream = tokio_rustls::TlsConnector::from(Arc::new(configuration)).connect(name, tcp).await.unwrap();
    // The server sends its first bytes once it has admitted the connection.
    assert_ne!(stream.read(&mut [0; 64]).await.unwrap(), 0);
    stream
}

async fn wait_until_closed(mut stream: TlsStream<TcpStream>) {
    let reading = async { while matches!(stream.read(&mut [0; 256]).await, Ok(count) if count > 0) {} };
    tokio::time::timeout(DEADLINE, reading).await.expect("the connection ends within the deadline");
}

/// A lost key must be useless within a minute, on both new and open connections.
#[tokio::test]
async fn a_revoked_caller_loses_its_connections_and_gets_no_new_one() {
    let pki = TestPki::new();
    let reloader = pki.reloader("node/1");
    let served = serve(reloader.server(), Plane::Public).await;
    let (bad, good) = (pki.issue("unit/centro/reception/perdida"), pki.issue("unit/centro/reception/boa"));
    let listening = open_idle_connection(served.address, &pki, &bad).await;
    let kept = dial(&tls_of(&good), served.address, ExpectedServer::AnyNode);
    call_health_check(kept.clone()).await.unwrap();
    call_health_check(dial(&tls_of(&bad), served.address, ExpectedServer::AnyNode)).await.unwrap();

    let list = reloader.install_revocations(pki.revoke("unit/centro/reception/perdida").as_bytes()).unwrap();
    assert_eq!((list.crl_number(), list.len()), (1, 1));
    wait_until_closed(listening).await;
    let status = call_health_check(dial(&tls_of(&bad), served.address, ExpectedServer::AnyNode)).await.unwrap_err();
    assert!(format!("{status:?}").contains("CertificateRevoked"), "{status:?}");
    // The caller that was not revoked keeps its connection, and can open new ones.
    let before = served.meter.counts().accepted;
    call_health_check(kept).await.unwrap();
    assert_eq!(served.meter.counts().accepted, before);
    call_health_check(dial(&tls_of(&good), served.address, ExpectedServer::AnyNode)).await.unwrap();
    // The revocation does not affect a new certificate for the same identity.
    let again =
        pki.ca.renew(bad.certificate.parent().unwrap(), &"leaf".parse().unwrap(), RenewWhen::Now, SystemTime::now());
    again.unwrap();
    call_health_check(dial(&tls_of(&bad), served.address, ExpectedServer::AnyNode)).await.unwrap();
}

#[tokio::test]
async fn calls_to_a_revoked_node_fail_and_it_reports_its_own_revocation() {
    let pki = TestPki::new();
    let (first, second) = (pki.reloader("node/1"), pki.reloader("node/2"));
    let served = serve(second.server(), Plane::Peer).await;
    let peers = PeerChannels::new(first.client());
    let call = || call_health_check(peers.channel(2, &served.address.to_string(), Lane::Heartbeat).unwrap());
    call().await.unwrap();
    let lists = pki.revoke("node/2");
    first.install_revocations(lists.as_bytes()).unwrap();
    // The new list closes the old channel's connection. A call fails either on that closed connection or when a new one is
    // refused; no call succeeds.
    let end = Instant::now() + DEADLINE;
    loop {
        let status = format!("{:?}", call().await.unwrap_err());
        if status.contains("Revoked") {
            break;
        }
        assert!(Instant::now() < end, "{status}");
    }
    assert!(!first.status().borrow().revoked);
    second.install_revocations(lists.as_bytes()).unwrap();
    assert!(second.status().borrow().revoked, "a node knows that it is the one");
}

#[tokio::test]
async fn revocation_file_is_loaded_automatically_and_at_startup() {
    let pki = TestPki::new();
    let paths = pki.issue("node/1");
    let reloader = TlsReloader::start(paths.clone(), TlsVersions::Only13, Arc::new(SystemClock)).unwrap();
    let served = serve(reloader.server(), Plane::Public).await;
    let bad = pki.issue("unit/centro/reception/perdida");
    let listening = open_idle_connection(served.address, &pki, &bad).await;
    let mut task = JoinSet::new();
    task.spawn(Arc::clone(&reloader).run(Duration::from_millis(20)));
    fs::write(paths.roots.with_file_name(REVOKED_FILE), pki.revoke("unit/centro/reception/perdida")).unwrap();
    wait_until_closed(listening).await;

    let anew = TlsReloader::start(paths, TlsVersions::Only13, Arc::new(SystemClock)).unwrap();
    assert_eq!(anew.revocations().current().len(), 1);
    let served = serve(anew.server(), Plane::Public).await;
    call_health_check(dial(&tls_of(&bad), served.address, ExpectedServer::AnyNode)).await.unwrap_err();
}

/// An attacker who can write the file, or who hides newer ones, must not bring a revoked certificate back.
#[test]
fn invalid_revocation_list_is_reported_and_the_current_one_stays() {
    let mut pki = TestPki::new();
    let foreign = TestPki::new();
    foreign.issue("node/9");
    let paths = pki.issue("node/1");
    pki.issue("node/2");
    let file = paths.roots.with_file_name(REVOKED_FILE);
    let clock = Arc::new(ScriptedClock::new(SystemClock.now().millis()));
    let shared: SharedClock = Arc::<ScriptedClock>::clone(&clock);
    let reloader = TlsReloader::start(paths.clone(), TlsVersions::Only13, shared.clone()).unwrap();
    let (older, current) = (pki.revocation_lists(), pki.revoke("node/2"));
    reloader.install_revocations(current.as_bytes()).unwrap();
    let status = reloader.status();
    let half = current.len() / 2;
    let foreign_lists = foreign.revocation_lists();
    let cases: [(&str, &[u8]); 6] = [
        ("Damaged", &current.as_bytes()[..half]),
        ("Damaged", b"lixo"),
        ("Damaged", b""),
        ("Damaged", pki.ca.roots_pem().as_bytes()),
        ("Foreign", foreign_lists.as_bytes()),
        ("NotNewer", older.as_bytes()),
    ];
    for (why, bytes) in cases {
        let refused = reloader.install_revocations(bytes).unwrap_err();
        assert!(format!("{refused:?}").contains(why), "{why}: {refused:?}");
        assert_eq!(fs::read(&file).unwrap(), current.as_bytes(), "{why}: the file changed");
        fs::write(&file, bytes).unwrap();
        let failure = reloader.reload().unwrap_err();
        assert!(format!("{failure:?}").contains(why), "{why}: {failure:?}");
        assert!(status.borrow().list_failure.is_some() && status.borrow().failure.is_none());
        assert_eq!(reloader.revocations().current().len(), 1, "{why}");
        fs::write(&file, &current).unwrap();
        assert_eq!(reloader.reload().unwrap(), ReloadOutcome::Unchanged);
        assert!(status.borrow().list_failure.is_none());
    }
    fs::remove_file(&file).unwrap();
    assert!(matches!(*reloader.reload().unwrap_err(), ReloadError::RevocationsGone));
    fs::write(&file, &current).unwrap();
    reloader.reload().unwrap();

    // A list past its next update stays in force, is not reported, and does not prevent a start.
    clock.set((reloader.revocations().current().next_update() + 1) * 1000);
    assert_eq!(reloader.reload().unwrap(), ReloadOutcome::Unchanged);
    assert_eq!(reloader.revocations().current().len(), 1);
    let anew = TlsReloader::start(paths.clone(), TlsVersions::Only13, shared.clone()).unwrap();
    assert_eq!(anew.revocations().current().len(), 1);
    clock.set(SystemClock.now().millis());

    // While two roots are trusted, the file must hold the lists of both.
    pki.ca.add_root(SystemTime::now()).unwrap();
    pki.ca.activate_pending_root().unwrap();
    fs::write(&paths.roots, pki.ca.roots_pem()).unwrap();
    let both = pki.revocation_lists();
    reloader.reload().unwrap();
    reloader.install_revocations(both.as_bytes()).unwrap();
    let one = both.split_inclusive("-----END X509 CRL-----\n").next().unwrap();
    let next = pki.revocation_lists();
    let of_one = next.split_inclusive("-----END X509 CRL-----\n").next().unwrap();
    assert_ne!(one, of_one);
    let refused = reloader.install_revocations(of_one.as_bytes()).unwrap_err();
    assert!(format!("{refused:?}").contains("Lacking"), "{refused:?}");
    reloader.install_revocations(next.as_bytes()).unwrap();
}

/// Parsing never panics, and rejects every change to the list's content.
#[test]
fn truncated_or_modified_revocation_list_is_refused() {
    let pki = TestPki::new();
    pki.issue("node/2");
    let (pem, roots) = (pki.revoke("node/2"), pki.roots());
    assert_eq!(RevocationList::from_pem(pem.as_bytes(), &roots).unwrap().len(), 1);
    for length in 0..pem.trim_end().len() {
        RevocationList::from_pem(&pem.as_bytes()[..length], &roots).unwrap_err();
    }
    let mut signatures = 0;
    for at in (0..pem.len()).filter(|at| pem.as_bytes()[*at].is_ascii_alphanumeric()) {
        let mut changed = pem.clone().into_bytes();
        changed[at] = if changed[at] == b'A' { b'B' } else { b'A' };
        match RevocationList::from_pem(&changed, &roots) {
            Err(RevocationError::Signature) => signatures += 1,
            Err(_) => {}
            // The change affected only unused base64 bits at the end of the last line.
            Ok(list) => assert_eq!(list, RevocationList::from_pem(pem.as_bytes(), &roots).unwrap()),
        }
    }
    assert!(signatures > 50, "only {signatures} changes reached the signature");
}

fn files(paths: &CredentialsPaths) -> [Vec<u8>; 3] {
    [&paths.certificate, &paths.key, &paths.roots].map(|path| fs::read(path).unwrap())
}

fn next(path: &Path) -> std::path::PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(".next");
    name.into()
}

#[tokio::test]
async fn node_installs_a_certificate_for_its_own_generated_key() {
    let pki = TestPki::new();
    let paths = pki.issue("node/1");
    let start = || TlsReloader::start(paths.clone(), TlsVersions::Only13, Arc::new(SystemClock)).unwrap();
    let reloader = start();
    let served = serve(reloader.server(), Plane::Public).await;
    let client = pki.client("unit/centro/reception/b");
    let identity = reloader.identity();
    let old = pki.ca.issued_certificates().unwrap()[0].clone();
    let request = reloader.generate_key_and_csr().unwrap();
    assert!(!request.request_pem().contains("PRIVATE"));
    // Issue a second later, so that the new certificate outlasts the current one.
    let later = SystemTime::now() + Duration::from_secs(1);
    let wanted =
        |identity: &Identity| pki::LeafSpec { identity: identity.clone(), ..pki::LeafSpec::from_record(&old).unwrap() };
    let sign = |request: &str, identity: &Identity| pki.ca.sign_request(request, &wanted(identity), later);
    let answered = sign(request.request_pem(), &identity).unwrap();
    assert_eq!((&answered.record.names, &answered.record.identity), (&old.names, &old.identity));
    let before = files(&paths);

    // Each must be refused: another key, another node, a client's identity, no later expiry, another CA, and no certificate.
    let other = reloader.generate_key_and_csr().unwrap();
    let foreign = TestPki::new();
    foreign.issue("node/1");
    let of_foreign = foreign.ca.sign_request(request.request_pem(), &wanted(&identity), later).unwrap();
    let refusals: [(&str, &plantao_net::pki::KeyWithCsr, &str); 4] = [
        ("KeyOfAnotherCertificate", &other, &answered.certificate_pem),
        ("NotSignedByRoots", &request, &of_foreign.certificate_pem),
        ("Empty", &request, "nada"),
        ("KeyOfAnotherCertificate", &request, std::str::from_utf8(&before[0]).unwrap()),
    ];
    for (why, request, pem) in refusals {
        let refused = reloader.install_certificate(request, pem.as_bytes()).unwrap_err();
        assert!(format!("{refused:?}").contains(why), "{why}: {refused:?}");
    }
    let short = pki
        .ca
        .sign_request(request.request_pem(), &wanted(&identity), SystemTime::now() - Duration::from_secs(5))
        .unwrap();
    assert!(matches!(
        reloader.install_certificate(&request, short.certificate_pem.as_bytes()),
        Err(InstallError::NoLaterExpiry)
    ));
    assert!(sign(request.request_pem(), &"spiffe://clinica/node/2".parse().unwrap()).is_err());
    assert!(sign(&request.request_pem().replace('A', "B"), &identity).is_err());
    // Make the write to disk fail.
    fs::create_dir_all(next(&paths.certificate).join("x")).unwrap();
    let refused = reloader.install_certificate(&request, answered.certificate_pem.as_bytes()).unwrap_err();
    assert!(matches!(refused, InstallError::Write { .. }), "{refused:?}");
    fs::remove_dir_all(next(&paths.certificate)).unwrap();
    assert_eq!(files(&paths), before, "a refusal changes no file");
    assert_eq!(reloader.status().borrow().generation, 0);

    let leaf = reloader.install_certificate(&request, answered.certificate_pem.as_bytes()).unwrap();
    assert_eq!(leaf.fingerprint.to_string(), answered.record.fingerprint);
    assert_eq!(reloader.status().borrow().generation, 1);
    assert_eq!(fs::metadata(&paths.key).unwrap().permissions().mode() & 0o777, 0o600);
    call_health_check(dial(&client, served.address, ExpectedServer::Node(1))).await.unwrap();
    let after = files(&paths);

    // A crash between the two renames: the key is the new one, the certificate still the old one.
    fs::write(next(&paths.certificate), &after[0]).unwrap();
    fs::write(&paths.certificate, &before[0]).unwrap();
    assert_eq!(start().client().credentials().leaf().fingerprint, leaf.fingerprint);
    assert_eq!(files(&paths), after);
    // After a crash before the first rename, the old pair stays.
    fs::write(next(&paths.certificate), &before[0]).unwrap();
    fs::write(next(&paths.key), &before[1]).unwrap();
    assert_eq!(start().client().credentials().leaf().fingerprint, leaf.fingerprint);
    assert!(!next(&paths.certificate).exists() && !next(&paths.key).exists());
}

#[tokio::test]
async fn roots_that_would_invalidate_this_node_or_a_connected_peer_are_refused() {
    let mut pki = TestPki::new();
    let (first_paths, second_paths) = (pki.issue("node/1"), pki.issue("node/2"));
    let start = |paths: &CredentialsPaths| {
        TlsReloader::start(paths.clone(), TlsVersions::Only13, Arc::new(SystemClock)).unwrap()
    };
    let (first, second) = (start(&first_paths), start(&second_paths));
    let served = serve(first.server(), Plane::Peer).await;
    let peers = PeerChannels::new(second.client());
    let call = || call_health_check(peers.channel(1, &served.address.to_string(), Lane::Heartbeat).unwrap());
    call().await.unwrap();
    let old = pki.ca.roots_pem().to_owned();
    pki.ca.add_root(SystemTime::now()).unwrap();
    let both = pki.ca.roots_pem().to_owned();
    for reloader in [&first, &second] {
        reloader.install_roots(both.as_bytes()).unwrap();
    }
    assert!(pki.ca.activate_pending_root().unwrap());
    assert!(!pki.ca.activate_pending_root().unwrap(), "once");
    let renew = |paths: &CredentialsPaths| {
        let directory = paths.certificate.parent().unwrap();
        pki.ca.renew(directory, &"leaf".parse().unwrap(), RenewWhen::Now, SystemTime::now()).unwrap();
    };
    let new = pki.ca.roots_pem().replace(&old, "");
    let refused = first.install_roots(new.as_bytes()).unwrap_err();
    assert!(matches!(refused, InstallError::Roots(_)), "its own: {refused:?}");
    renew(&first_paths);
    first.reload().unwrap();
    let refused = first.install_roots(new.as_bytes()).unwrap_err();
    assert!(matches!(refused, InstallError::WouldDisconnectNode { node: 2 }), "{refused:?}");
    assert_eq!(fs::read(&first_paths.roots).unwrap(), pki.ca.roots_pem().as_bytes());

    renew(&second_paths);
    second.reload().unwrap();
    call().await.unwrap();
    // The connection with the old certificate closes only after its last call has ended.
    let end = Instant::now() + DEADLINE;
    while let Err(refused) = first.install_roots(new.as_bytes()) {
        assert!(Instant::now() < end, "{refused:?}");
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    second.install_roots(new.as_bytes()).unwrap();
    call().await.unwrap();
}
