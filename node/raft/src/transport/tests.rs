//! Tests with real sockets and certificates which callers are admitted and, above all, which are refused.

use super::*;
use plantao_net::identity::{ClientRole, Identity};
use plantao_net::pki::{
    CertificateAuthority, CertificateTerms, KeyUsage, LeafSigner, LeafSpec, RenewWhen, SignedLeaf, UncheckedLeaf,
};
use plantao_net::transport::{
    ChannelOptions, ClientTls, ConnectTarget, Credentials, CredentialsError, CredentialsPaths, ExpectedServer,
    Fingerprint, Revocations, TlsVersions, channel, crypto_provider, unix_seconds,
};
use plantao_node_base::clock::{Clock, ScriptedClock, SharedClock, SystemClock};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::{ClientConfig, RootCertStore};
use std::fs;
use std::io;
use std::net::SocketAddr;
use std::os::unix::fs::PermissionsExt;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant, SystemTime};
use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tonic::service::interceptor::InterceptedService;
use tonic::transport::Channel;
use tonic::{Code, Request, Status};
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_client::HealthClient;

mod revocation;

const DEADLINE: Duration = Duration::from_secs(30);
const HOUR: i64 = 3600;

/// A CA, and a directory for the certificates that it issues.
struct TestPki {
    directory: TempDir,
    ca: CertificateAuthority,
}

impl TestPki {
    fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let ca =
            CertificateAuthority::create(&"clinica".parse().unwrap(), &directory.path().join("pki"), SystemTime::now())
                .unwrap();
        Self { directory, ca }
    }

    /// Issues a valid certificate for `spiffe://clinica/<path>`, and returns its files.
    fn issue(&self, path: &str) -> CredentialsPaths {
        let identity: Identity = format!("spiffe://clinica/{path}").parse().unwrap();
        let names = if identity.is_node() { vec!["localhost".parse().unwrap()] } else { Vec::new() };
        let into = self.directory.path().join(path.replace('/', "-"));
        let name = "leaf".parse().unwrap();
        let wanted = LeafSpec { identity, names, terms: CertificateTerms::default() };
        self.ca.issue(&wanted, &into, &name, SystemTime::now()).unwrap();
        CredentialsPaths::in_directory(&into, "leaf")
    }

    fn client(&self, path: &str) -> ClientTls {
        let credentials = Credentials::load(&self.issue(path), SystemTime::now()).unwrap();
        ClientTls::new(Arc::new(credentials), TlsVersions::Only13)
    }

    fn reloader(&self, path: &str) -> Arc<TlsReloader> {
        TlsReloader::start(self.issue(path), TlsVersions::Only13, Arc::new(SystemClock)).unwrap()
    }

    fn sign(&self, leaf: &UncheckedLeaf) -> SignedLeaf {
        self.ca.sign_unchecked(leaf).unwrap()
    }
}

/// Returns a valid client certificate's fields, for a test to make invalid.
fn leaf() -> UncheckedLeaf {
    let now = unix_seconds(SystemTime::now());
    UncheckedLeaf {
        uris: vec!["spiffe://clinica/unit/centro/integration/agenda".to_owned()],
        names: Vec::new(),
        not_before: now - HOUR,
        not_after: now + HOUR,
        usages: vec![KeyUsage::Client],
        signer: LeafSigner::Root,
    }
}

/// A health service on a plane.
struct TestServer {
    address: SocketAddr,
    meter: AcceptorMeter,
    callers: Arc<Mutex<Vec<(Identity, Fingerprint)>>>,
    _task: JoinSet<()>,
}

impl TestServer {
    fn fingerprint(&self) -> Fingerprint {
        self.callers.lock().unwrap().last().map(|(_, fingerprint)| *fingerprint).unwrap()
    }

    async fn wait_for(&self, what: impl Fn(AcceptorCounts) -> bool) {
        let end = Instant::now() + DEADLINE;
        while !what(self.meter.counts()) {
            assert!(Instant::now() < end, "not within the deadline: {:?}", self.meter);
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }
}

fn options(plane: Plane) -> AcceptorOptions {
    AcceptorOptions::for_plane(plane, "127.0.0.1:0".parse().unwrap())
}

async fn serve(tls: ServerTls, plane: Plane) -> TestServer {
    serve_with(tls, plane, options(plane), Arc::new(SystemClock)).await
}

async fn serve_with(tls: ServerTls, plane: Plane, options: AcceptorOptions, clock: SharedClock) -> TestServer {
    let connection_age = options.lifetime.map(|lifetime| lifetime / 2);
    let acceptor = Acceptor::bind(options, tls.clone()).await.unwrap();
    let (address, meter) = (acceptor.local_addr(), acceptor.meter());
    assert_ne!(address.port(), 0);
    let callers = Arc::new(Mutex::new(Vec::new()));
    let record = Arc::clone(&callers);
    let (_, health) = tonic_health::server::health_reporter();
    let health = InterceptedService::new(health, move |request: Request<()>| {
        let peer = peer_identity(&request)?;
        record.lock().unwrap().push((peer.identity.clone(), peer.fingerprint));
        Ok(request)
    });
    let mut task = JoinSet::new();
    task.spawn(async move {
        server_builder(
            &ServerLimits { connection_age, ..ServerLimits::for_plane(plane) },
            PlaneLayer::new(plane, tls, clock),
        )
        .add_service(health)
        .serve_with_incoming_shutdown(acceptor.incoming(), std::future::pending())
        .await
        .unwrap();
    });
    TestServer { address, meter, callers, _task: task }
}

fn dial(tls: &ClientTls, address: SocketAddr, expected: ExpectedServer) -> Channel {
    let options = ChannelOptions { connect_timeout: DEADLINE, ..ChannelOptions::default() };
    channel(tls, &ConnectTarget { address: address.to_string(), expected }, &options).unwrap()
}

async fn call_health_check(channel: Channel) -> Result<(), Status> {
    let request = HealthCheckRequest { service: String::new() };
    let call = async move { HealthClient::new(channel).check(request).await.map(|_| ()) };
    tokio::time::timeout(DEADLINE, call).await.expect("an answer within the deadline")
}

/// Connects with a plain TLS client that has none of our checks. The server sends SETTINGS first, so a read shows admission.
async fn raw_handshake(
    address: SocketAddr,
    pki: &TestPki,
    certificate: Option<&SignedLeaf>,
    versions: TlsVersions,
) -> io::Result<usize> {
    let mut roots = RootCertStore::empty();
    for root in CertificateDer::pem_slice_iter(pki.ca.roots_pem().as_bytes()) {
        roots.add(root.unwrap()).unwrap();
    }
    let version = match versions {
        TlsVersions::Only13 => &rustls::version::TLS13,
        TlsVersions::From12 => &rustls::version::TLS12,
    };
    let builder = ClientConfig::builder_with_provider(crypto_provider())
        .with_protocol_versions(&[version])
        .unwrap()
        .with_root_certificates(roots);
    let mut configuration = match certificate {
        None => builder.with_no_client_auth(),
        Some(signed) => {
            let chain = vec![CertificateDer::from_pem_slice(signed.certificate_pem.as_bytes()).unwrap()];
            let key = PrivateKeyDer::from_pem_slice(signed.key_pem.as_bytes()).unwrap();
            builder.with_client_auth_cert(chain, key).unwrap()
        }
    };
    configuration.alpn_protocols = vec![b"h2".to_vec()];
    let attempt = async {
        let tcp = TcpStream::connect(address).await?;
        let name = ServerName::try_from("localhost").unwrap();
        let mut stream = tokio_rustls::TlsConnector::from(Arc::new(configuration)).connect(name, tcp).await?;
        match stream.read(&mut [0; 64]).await? {
            0 => Err(io::ErrorKind::UnexpectedEof.into()),
            count => Ok(count),
        }
    };
    tokio::time::timeout(DEADLINE, attempt).await.expect("let in or refused within the deadline")
}

#[tokio::test]
async fn a_good_certificate_reaches_the_service_under_its_identity() {
    let pki = TestPki::new();
    let served = serve(pki.reloader("node/1").server(), Plane::Public).await;
    let client = pki.client("unit/centro/reception/balcao-1");
    call_health_check(dial(&client, served.address, ExpectedServer::AnyNode)).await.unwrap();
    call_health_check(dial(&client, served.address, ExpectedServer::Node(1))).await.unwrap();
    let (identity, fingerprint) = served.callers.lock().unwrap().last().unwrap().clone();
    assert_eq!(identity.to_string(), "spiffe://clinica/unit/centro/reception/balcao-1");
    assert_eq!(fingerprint, client.credentials().leaf().fingerprint);
    assert_eq!(served.meter.counts(), AcceptorCounts { accepted: 2, ..AcceptorCounts::default() });
}

/// A handler that is reached without an acceptor must not find an identity by accident.
#[test]
fn request_that_bypassed_the_acceptor_has_no_identity() {
    assert_eq!(peer_identity(&Request::new(())).unwrap_err().code(), Code::Unauthenticated);
}

#[tokio::test]
async fn bad_certificates_are_refused_in_the_handshake() {
    let pki = TestPki::new();
    let foreign = TestPki::new();
    let served = serve(pki.reloader("node/1").server(), Plane::Public).await;
    let now = unix_seconds(SystemTime::now());
    let uris = |uris: &[&str]| uris.iter().map(|uri| (*uri).to_owned()).collect::<Vec<_>>();
    let cases: Vec<(&str, Option<SignedLeaf>, &str)> = vec![
        ("none", None, "CertificateRequired"),
        ("expired", Some(pki.sign(&UncheckedLeaf { not_after: now - 60, ..leaf() })), "CertificateExpired"),
        ("not yet valid", Some(pki.sign(&UncheckedLeaf { not_before: now + 600, ..leaf() })), "alert"),
        ("of a foreign authority", Some(foreign.sign(&leaf())), "UnknownCA"),
        ("self-signed", Some(pki.sign(&UncheckedLeaf { signer: LeafSigner::Itself, ..leaf() })), "UnknownCA"),
        ("for servers only", Some(pki.sign(&UncheckedLeaf { usages: vec![KeyUsage::Server], ..leaf() })), "alert"),
        ("without a URI", Some(pki.sign(&UncheckedLeaf { uris: Vec::new(), ..leaf() })), "alert"),
        (
            "with a URI that is no identity",
            Some(pki.sign(&UncheckedLeaf { uris: uris(&["spiffe://clinica/node/0"]), ..leaf() })),
            "alert",
        ),
        (
            "with two identities",
            Some(pki.sign(&UncheckedLeaf {
                uris: uris(&["spiffe://clinica/node/1", "spiffe://clinica/node/2"]),
                ..leaf()
            })),
            "alert",
        ),
        (
            "of another cluster",
            Some(pki.sign(&UncheckedLeaf { uris: uris(&["spiffe://outra/unit/centro/integration/agenda"]), ..leaf() })),
            "alert",
        ),
    ];
    let count = cases.len() as u64;
    for (what, certificate, alert) in cases {
        let error = raw_handshake(served.address, &pki, certificate.as_ref(), TlsVersions::Only13).await.unwrap_err();
        let text = format!("{error:?} {error}");
        assert!(text.contains(alert), "{what}: {text}");
    }
    served.wait_for(|counts| counts.refused == count).await;
    assert_eq!(served.meter.counts().accepted, 0);
    // The same client is admitted with a valid certificate, so the certificates caused the refusals.
    let good = pki.sign(&leaf());
    raw_handshake(served.address, &pki, Some(&good), TlsVersions::Only13).await.unwrap();
    // TLS 1.2 is refused unless the server enables it.
    let error = raw_handshake(served.address, &pki, Some(&good), TlsVersions::From12).await.unwrap_err();
    assert!(format!("{error:?}").contains("ProtocolVersion"), "{error:?}");
}

#[tokio::test]
async fn plaintext_on_the_tls_port_is_closed() {
    let pki = TestPki::new();
    let served = serve(pki.reloader("node/1").server(), Plane::Public).await;
    for text in ["PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "GET / HTTP/1.1\r\nhost: localhost\r\n\r\n"] {
        let mut tcp = TcpStream::connect(served.address).await.unwrap();
        tcp.write_all(text.as_bytes()).await.unwrap();
        let mut answer = Vec::new();
        let _ = tokio::time::timeout(DEADLINE, tcp.read_to_end(&mut answer)).await.expect("closed within the deadline");
        // The server sends at most a TLS alert (record type 21), and never HTTP.
        assert!(answer.is_empty() || answer[0] == 21, "{answer:?}");
    }
    served.wait_for(|counts| counts.refused == 2).await;
}

#[tokio::test]
async fn silent_caller_times_out_without_blocking_other_callers() {
    let pki = TestPki::new();
    let options = AcceptorOptions { handshake_timeout: Duration::from_secs(10), ..options(Plane::Public) };
    let tls = pki.reloader("node/1").server();
    let served = serve_with(tls, Plane::Public, options, Arc::new(SystemClock)).await;
    let mut silent = TcpStream::connect(served.address).await.unwrap();
    call_health_check(dial(&pki.client("unit/centro/reception/b"), served.address, ExpectedServer::AnyNode))
        .await
        .unwrap();
    let read = tokio::time::timeout(DEADLINE, silent.read(&mut [0; 1])).await.expect("dropped within the deadline");
    assert!(matches!(read, Ok(0) | Err(_)));
    served.wait_for(|counts| counts.timed_out == 1).await;
}

#[tokio::test]
async fn connection_past_its_maximum_age_is_drained_and_closed() {
    let pki = TestPki::new();
    let options = AcceptorOptions { lifetime: Some(Duration::from_secs(8)), ..options(Plane::Public) };
    let served = serve_with(pki.reloader("node/1").server(), Plane::Public, options, Arc::new(SystemClock)).await;
    let channel = dial(&pki.client("unit/centro/reception/b"), served.address, ExpectedServer::AnyNode);
    let mut endless =
        HealthClient::new(channel.clone()).watch(HealthCheckRequest::default()).await.unwrap().into_inner();
    endless.message().await.unwrap();

    let moving = async {
        while served.meter.counts().accepted == 1 {
            // A call that meets the announcement may fail unprocessed.
            let _ = call_health_check(channel.clone()).await;
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    tokio::select! {
        biased;
        ended = endless.message() => panic!("cut without an announcement: {ended:?}"),
        () = moving => {}
    }
    assert!(tokio::time::timeout(DEADLINE, endless.message()).await.expect("closed within the deadline").is_err());
}

#[tokio::test]
async fn connections_are_limited_per_address_and_per_identity() {
    let pki = TestPki::new();
    let tls = pki.reloader("node/1").server();
    let limited = AcceptorOptions { connections_per_identity_max: 1, ..options(Plane::Public) };
    let served = serve_with(tls.clone(), Plane::Public, limited, Arc::new(SystemClock)).await;
    let reception = pki.client("unit/centro/reception/b");
    let first = dial(&reception, served.address, ExpectedServer::AnyNode);
    call_health_check(first.clone()).await.unwrap();
    call_health_check(dial(&reception, served.address, ExpectedServer::AnyNode)).await.unwrap_err();
    call_health_check(dial(&pki.client("unit/centro/finance/f"), served.address, ExpectedServer::AnyNode))
        .await
        .unwrap();
    call_health_check(first).await.unwrap();
    assert!(served.meter.counts().over_limit >= 1);

    let limited = AcceptorOptions { handshakes_per_address_max: 1, ..options(Plane::Public) };
    let served = serve_with(tls, Plane::Public, limited, Arc::new(SystemClock)).await;
    let _silent = TcpStream::connect(served.address).await.unwrap();
    let mut second = TcpStream::connect(served.address).await.unwrap();
    let read = tokio::time::timeout(DEADLINE, second.read(&mut [0; 1])).await.expect("closed within the deadline");
    assert!(matches!(read, Ok(0) | Err(_)));
    assert_eq!(served.meter.counts().over_limit, 1);
}

#[tokio::test]
async fn each_plane_admits_only_its_own_roles_and_explains_refusals() {
    let pki = TestPki::new();
    let tls = pki.reloader("node/1").server();
    for (plane, path, refusal) in [
        (Plane::Public, "node/2", Some("may-not-use-public")),
        (Plane::Public, "unit/rede/operator/o1", None),
        (Plane::Admin, "unit/centro/reception/b1", Some("may-not-use-admin")),
        (Plane::Admin, "unit/centro/clinician/c1", Some("may-not-use-admin")),
        (Plane::Admin, "node/3", Some("may-not-use-admin")),
        (Plane::Admin, "unit/rede/operator/o2", None),
        (Plane::Admin, "unit/rede/auditor/a", None),
        (Plane::Admin, "unit/rede/dpo/d", None),
        (Plane::Admin, "unit/centro/manager/m", None),
        (Plane::Peer, "unit/rede/operator/o3", Some("may-not-use-peer")),
        (Plane::Peer, "node/4", None),
        (Plane::Peer, "node/new/cofre", Some("only ask to join")),
    ] {
        let served = serve(tls.clone(), plane).await;
        let result = call_health_check(dial(&pki.client(path), served.address, ExpectedServer::Node(1))).await;
        match refusal {
            None => result.unwrap(),
            Some(words) => {
                let status = result.unwrap_err();
                assert_eq!(status.code(), Code::PermissionDenied, "{plane} {path}");
                assert!(status.message().contains(words), "{plane} {path}: {}", status.message());
                assert!(served.callers.lock().unwrap().is_empty(), "a refused request reached the service");
            }
        }
    }
    for kind in ClientRole::ALL {
        let identity: Identity = format!("spiffe://clinica/unit/centro/{kind}/x").parse().unwrap();
        assert!(Plane::Public.admits(&identity) && !Plane::Peer.admits(&identity));
    }
}

#[tokio::test]
async fn dialer_accepts_only_the_expected_node() {
    let pki = TestPki::new();
    let served = serve(pki.reloader("node/2").server(), Plane::Peer).await;
    let caller = pki.client("node/1");
    call_health_check(dial(&caller, served.address, ExpectedServer::Node(2))).await.unwrap();
    let status = call_health_check(dial(&caller, served.address, ExpectedServer::Node(3))).await.unwrap_err();
    assert_eq!(status.code(), Code::Unavailable);
    assert!(format!("{status:?}").contains("UnexpectedNode"), "{status:?}");

    let now = SystemTime::now();
    let server_of = |uri: &str, usages: Vec<KeyUsage>| {
        let signed = pki.sign(&UncheckedLeaf { uris: vec![uri.to_owned()], usages, ..leaf() });
        let roots = pki.ca.roots_pem().as_bytes();
        Credentials::from_pem(signed.certificate_pem.as_bytes(), signed.key_pem.as_bytes(), roots, now).unwrap()
    };
    let both = || vec![KeyUsage::Server, KeyUsage::Client];
    for (uri, why) in [("spiffe://outra/node/2", "OtherCluster"), ("spiffe://clinica/node/new/n", "NotANode")] {
        let tls = ServerTls::new(&server_of(uri, both()), TlsVersions::Only13, Revocations::default(), now).unwrap();
        let served = serve(tls, Plane::Peer).await;
        let status = call_health_check(dial(&caller, served.address, ExpectedServer::AnyNode)).await.unwrap_err();
        assert!(format!("{status:?}").contains(why), "{uri}: {status:?}");
    }
    // The right identity is still refused under a foreign root.
    let foreign = TestPki::new();
    let served = serve(foreign.reloader("node/2").server(), Plane::Peer).await;
    let status = call_health_check(dial(&caller, served.address, ExpectedServer::Node(2))).await.unwrap_err();
    assert!(format!("{status:?}").contains("UnknownIssuer"), "{status:?}");

    let program = server_of("spiffe://clinica/unit/centro/integration/x", both());
    let server = |credentials| ServerTls::new(credentials, TlsVersions::Only13, Revocations::default(), now);
    assert!(matches!(server(&program), Err(ServerTlsError::NotANode)));
    let client_only = server_of("spiffe://clinica/node/2", vec![KeyUsage::Client]);
    assert!(matches!(server(&client_only), Err(ServerTlsError::NotForServers(_))));
}

#[tokio::test]
async fn a_certificate_that_expires_while_connected_is_refused_at_the_next_request() {
    let pki = TestPki::new();
    let clock = Arc::new(ScriptedClock::new(SystemClock.now().millis()));
    let tls = pki.reloader("node/1").server();
    let served = serve_with(tls, Plane::Public, options(Plane::Public), Arc::<ScriptedClock>::clone(&clock)).await;
    let client = pki.client("unit/centro/reception/b");
    let channel = dial(&client, served.address, ExpectedServer::AnyNode);
    let last_second = client.credentials().leaf().not_after;
    clock.set(last_second * 1000 + 999);
    call_health_check(channel.clone()).await.unwrap();
    clock.set((last_second + 1) * 1000);
    let status = call_health_check(channel.clone()).await.unwrap_err();
    assert_eq!(status.code(), Code::Unauthenticated);
    assert!(status.message().contains("expired-while-connected"), "{}", status.message());
    assert_eq!(served.meter.counts().accepted, 1, "it was one connection");
}

#[tokio::test]
async fn withdrawing_a_root_after_rotation_ends_its_open_connections() {
    let mut pki = TestPki::new();
    let paths = pki.issue("node/1");
    let reloader = TlsReloader::start(paths.clone(), TlsVersions::Only13, Arc::new(SystemClock)).unwrap();
    let served = serve(reloader.server(), Plane::Public).await;
    let old_client = pki.client("unit/centro/reception/antiga");
    let old_channel = dial(&old_client, served.address, ExpectedServer::Node(1));
    call_health_check(old_channel.clone()).await.unwrap();

    pki.ca.add_root(SystemTime::now()).unwrap();
    pki.ca.activate_pending_root().unwrap();
    let new_client = pki.client("unit/centro/reception/nova");
    call_health_check(dial(&new_client, served.address, ExpectedServer::Node(1)))
        .await
        .expect_err("its root is not known yet");
    fs::write(&paths.roots, pki.ca.roots_pem()).unwrap();
    assert_eq!(reloader.reload().unwrap(), ReloadOutcome::Swapped);
    call_health_check(dial(&new_client, served.address, ExpectedServer::Node(1))).await.unwrap();
    call_health_check(old_channel.clone()).await.unwrap();
    call_health_check(dial(&old_client, served.address, ExpectedServer::Node(1))).await.unwrap();

    let directory = paths.certificate.parent().unwrap();
    pki.ca.renew(directory, &"leaf".parse().unwrap(), RenewWhen::Now, SystemTime::now()).unwrap();
    pki.ca.retire_old_roots().unwrap();
    fs::write(&paths.roots, pki.ca.roots_pem()).unwrap();
    assert_eq!(reloader.reload().unwrap(), ReloadOutcome::Swapped);
    call_health_check(dial(&new_client, served.address, ExpectedServer::Node(1))).await.unwrap();
    let status = call_health_check(old_channel).await.unwrap_err();
    assert_eq!(status.code(), Code::Unauthenticated);
    assert!(status.message().contains("root-withdrawn"), "{}", status.message());
    call_health_check(dial(&old_client, served.address, ExpectedServer::Node(1)))
        .await
        .expect_err("its root was withdrawn");
}

#[tokio::test]
async fn failed_reload_keeps_the_old_credentials_and_is_reported_until_fixed() {
    let pki = TestPki::new();
    let paths = pki.issue("node/1");
    let reloader = TlsReloader::start(paths.clone(), TlsVersions::Only13, Arc::new(SystemClock)).unwrap();
    let status = reloader.status();
    let served = serve(reloader.server(), Plane::Public).await;
    let client = pki.client("unit/centro/reception/b");
    let node_2_paths = pki.issue("node/2");
    let good = [&paths.certificate, &paths.key, &paths.roots].map(|path| fs::read(path).unwrap());
    let restore = || {
        for (path, bytes) in [&paths.certificate, &paths.key, &paths.roots].into_iter().zip(&good) {
            fs::write(path, bytes).unwrap();
        }
        fs::set_permissions(&paths.key, fs::Permissions::from_mode(0o600)).unwrap();
    };
    type CorruptFiles<'a> = Box<dyn Fn() + 'a>;
    let cases: Vec<(&str, CorruptFiles<'_>)> = vec![
        ("Damaged", Box::new(|| fs::write(&paths.certificate, &good[0][..good[0].len() / 2]).unwrap())),
        ("Empty", Box::new(|| fs::write(&paths.roots, "lixo").unwrap())),
        ("KeyOfAnotherCertificate", Box::new(|| assert_ne!(fs::copy(&node_2_paths.key, &paths.key).unwrap(), 0))),
        ("Read", Box::new(|| fs::remove_file(&paths.roots).unwrap())),
        (
            "KeyReadableByOthers",
            Box::new(|| fs::set_permissions(&paths.key, fs::Permissions::from_mode(0o640)).unwrap()),
        ),
        (
            "IdentityChanged",
            Box::new(|| {
                fs::copy(&node_2_paths.key, &paths.key).unwrap();
                fs::copy(&node_2_paths.certificate, &paths.certificate).unwrap();
            }),
        ),
    ];
    for (index, (error, spoil)) in cases.iter().enumerate() {
        spoil();
        let refused = reloader.reload().unwrap_err();
        assert!(format!("{refused:?}").contains(error), "{error}: {refused:?}");
        assert!(status.borrow().failure.is_some());
        assert_eq!((status.borrow().failures, status.borrow().generation), (index as u64 + 1, 0));
        call_health_check(dial(&client, served.address, ExpectedServer::Node(1))).await.unwrap();
        restore();
        assert_eq!(reloader.reload().unwrap(), ReloadOutcome::Unchanged);
        assert!(status.borrow().failure.is_none());
    }
}

/// Answers the tunnel requests in `calls`, and keeps the control connections that `map` names.
fn serve_tunnels(
    tls: &TlsReloader,
    map: TunnelMap,
    calls: mpsc::Receiver<TunnelConnection>,
    tasks: &mut JoinSet<()>,
) -> Tunnels {
    let tunnels = Tunnels::new(tls.client(), 0);
    tunnels.set_tunnel_map(map);
    let (peer, streams) = ConnectionSender::new();
    let targets = TunnelTargets { public: None, admin: None, peer, web_app: None };
    let layer = PlaneLayer::new(Plane::Peer, tls.server(), Arc::new(SystemClock));
    let serving = Box::pin(tunnels.clone().serve(calls, layer, targets));
    tasks.spawn(async move {
        serving.await;
        drop(streams);
    });
    tunnels
}

async fn next_tunnel_connection(arrivals: &mut mpsc::Receiver<TunnelConnection>) -> TunnelConnection {
    tokio::time::timeout(DEADLINE, arrivals.recv()).await.expect("the node connects within the deadline").unwrap()
}

#[tokio::test]
async fn renewed_certificate_is_reloaded_automatically_and_channels_and_control_connections_present_it() {
    let pki = TestPki::new();
    let relay_tls = pki.reloader("node/2");
    let served = serve(relay_tls.server(), Plane::Peer).await;
    let paths = pki.issue("node/1");
    let reloader = TlsReloader::start(paths.clone(), TlsVersions::Only13, Arc::new(SystemClock)).unwrap();
    let mut status = reloader.status();
    let mut task = JoinSet::new();
    task.spawn(Arc::clone(&reloader).run(Duration::from_millis(20)));
    let peers = PeerChannels::new(reloader.client());
    let address = served.address.to_string();
    let call = |lane| call_health_check(peers.channel(2, &address, lane).unwrap());
    call(Lane::Heartbeat).await.unwrap();
    let before = served.fingerprint();
    let kept = |lane| {
        let (_, state) = peers.channel_with_state::<AtomicBool>(2, &address, lane).unwrap();
        Arc::downgrade(&state)
    };
    let (asked, idle) = (kept(Lane::Heartbeat), kept(Lane::Forward));
    assert!(asked.ptr_eq(&kept(Lane::Heartbeat)) && !asked.ptr_eq(&idle));

    // Node 1 keeps a control connection to node 2. The test passes on each tunnel connection, and holds one callback back.
    let mut acceptor = Acceptor::bind(options(Plane::Peer), relay_tls.server()).await.unwrap();
    let members = [(1, String::new()), (2, acceptor.local_addr().to_string())];
    let map = TunnelMap { members: members.into(), ..TunnelMap::default() };
    let mut arrivals = acceptor.tunnel_connections();
    let _incoming = acceptor.incoming();
    let (to_relay, relay_calls) = mpsc::channel(4);
    let (_to_node, node_calls) = mpsc::channel(1);
    let relay = serve_tunnels(&relay_tls, map.clone(), relay_calls, &mut task);
    serve_tunnels(&reloader, TunnelMap { control_targets: [2].into(), ..map }, node_calls, &mut task);
    to_relay.send(next_tunnel_connection(&mut arrivals).await).await.unwrap();
    let end = Instant::now() + DEADLINE;
    while relay.control_connected_nodes().is_empty() {
        assert!(Instant::now() < end, "no control connection within the deadline");
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    let opening = tokio::spawn(async move { relay.open_stream_without_relay(1, TunnelPort::Peer).await.map(drop) });
    let callback = next_tunnel_connection(&mut arrivals).await;

    let directory = paths.certificate.parent().unwrap();
    pki.ca.renew(directory, &"leaf".parse().unwrap(), RenewWhen::Now, SystemTime::now()).unwrap();
    let swapped = status.wait_for(|status| status.generation == 1);
    let _ = tokio::time::timeout(DEADLINE, swapped).await.expect("reloaded within the deadline").unwrap().clone();
    call(Lane::Heartbeat).await.unwrap();
    let after = served.fingerprint();
    assert_ne!(before, after);
    assert!(asked.upgrade().is_none() && idle.upgrade().is_none(), "an open call would hold the old connection");
    assert_eq!(after, reloader.client().credentials().leaf().fingerprint);

    let control = next_tunnel_connection(&mut arrivals).await;
    assert_eq!(control.caller.fingerprint, after);
    to_relay.send(control).await.unwrap();
    to_relay.send(callback).await.unwrap();
    opening.await.unwrap().expect("the old control connection stays open for its callbacks");
}

#[tokio::test]
async fn each_lane_has_its_own_connection_and_reconnects_at_a_new_address() {
    let pki = TestPki::new();
    let first = serve(pki.reloader("node/2").server(), Plane::Peer).await;
    let peers = PeerChannels::new(pki.client("node/1"));
    let address = first.address.to_string();
    for _ in 0..2 {
        for lane in Lane::ALL {
            call_health_check(peers.channel(2, &address, lane).unwrap()).await.unwrap();
        }
    }
    assert_eq!(first.meter.counts().accepted, Lane::ALL.len() as u64);

    // The node moved, and its old address is another node's now.
    let tls = pki.reloader("node/3").server();
    let moved = serve(tls, Plane::Peer).await;
    let status =
        call_health_check(peers.channel(2, &moved.address.to_string(), Lane::Entries).unwrap()).await.unwrap_err();
    assert!(format!("{status:?}").contains("UnexpectedNode"), "{status:?}");
    call_health_check(peers.channel(2, &address, Lane::Entries).unwrap()).await.unwrap();
    assert!(peers.channel(2, "no-port", Lane::Entries).is_err());
}

#[test]
fn a_node_does_not_start_with_a_key_that_others_can_read() {
    let pki = TestPki::new();
    let paths = pki.issue("node/1");
    fs::set_permissions(&paths.key, fs::Permissions::from_mode(0o604)).unwrap();
    let error = TlsReloader::start(paths, TlsVersions::Only13, Arc::new(SystemClock)).unwrap_err();
    let ReloadError::Credentials(CredentialsError::KeyReadableByOthers { mode, .. }) = error else {
        panic!("{error:?}");
    };
    assert_eq!(mode, 0o604);
}
