//! A CA, credentials, and a listener with mutual TLS that serves a [`FakeNode`].

use crate::fake_node::FakeNode;
use plantao_client::retry::RetryPolicy;
use plantao_client::{Cluster, ConnectOptions};
use plantao_net::identity::Slug;
use plantao_net::pki::{CertificateAuthority, CertificateTerms, LeafSpec};
use plantao_net::transport::{ALPN_H2, ClientTls, Credentials, CredentialsPaths, TlsVersions, crypto_provider};
use plantao_proto::public::v1;
use rustls::ServerConfig;
use rustls::server::WebPkiClientVerifier;
use rustls::sign::SingleCertAndKey;
use std::convert::Infallible;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::{Duration, SystemTime};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;
use tonic::body::Body;
use tonic::codegen::{Service, http};

pub struct TestCluster {
    directory: tempfile::TempDir,
    ca: CertificateAuthority,
}

impl TestCluster {
    pub fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let cluster: Slug = "demo".parse().unwrap();
        let ca = CertificateAuthority::create(&cluster, &directory.path().join("ca"), SystemTime::now()).unwrap();
        Self { directory, ca }
    }

    fn credentials(&self, identity: &str, name: &str) -> Credentials {
        let into = self.directory.path().join(name);
        let request =
            LeafSpec { identity: identity.parse().unwrap(), names: Vec::new(), terms: CertificateTerms::default() };
        self.ca.issue(&request, &into, &name.parse().unwrap(), SystemTime::now()).unwrap();
        Credentials::load(&CredentialsPaths::in_directory(&into, name), SystemTime::now()).unwrap()
    }

    /// Serves `clinic` as node `id`, and returns its address.
    pub async fn serve(&self, id: u64, clinic: &FakeNode) -> String {
        let credentials = self.credentials(&format!("spiffe://demo/node/{id}"), &format!("node-{id}"));
        let verifier =
            WebPkiClientVerifier::builder_with_provider(credentials.roots(), crypto_provider()).build().unwrap();
        let mut configuration = ServerConfig::builder_with_provider(crypto_provider())
            .with_protocol_versions(TlsVersions::Only13.as_rustls())
            .unwrap()
            .with_client_cert_verifier(verifier)
            .with_cert_resolver(Arc::new(SingleCertAndKey::from(credentials.certified_key())));
        configuration.alpn_protocols = vec![ALPN_H2.to_vec()];
        let acceptor = TlsAcceptor::from(Arc::new(configuration));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let (tx, rx) = tokio::sync::mpsc::channel::<std::io::Result<tokio::io::DuplexStream>>(16);
        tokio::spawn(async move {
            while let Ok((tcp, _)) = listener.accept().await {
                let (acceptor, tx) = (acceptor.clone(), tx.clone());
                tokio::spawn(async move {
                    let Ok(mut tls) = acceptor.accept(tcp).await else { return };
                    // The bytes go through a pipe, because tonic's server accepts that stream type without a wrapper.
                    let (mut outer, inner) = tokio::io::duplex(256 << 10);
                    if tx.send(Ok(inner)).await.is_ok() {
                        let _ = tokio::io::copy_bidirectional(&mut tls, &mut outer).await;
                    }
                });
            }
        });
        let router = tonic::transport::Server::builder()
            .add_service(v1::directory_service_server::DirectoryServiceServer::new(clinic.clone()))
            .add_service(v1::patient_service_server::PatientServiceServer::new(clinic.clone()))
            .add_service(v1::record_service_server::RecordServiceServer::new(clinic.clone()))
            .add_service(v1::consent_service_server::ConsentServiceServer::new(clinic.clone()))
            .add_service(v1::agenda_service_server::AgendaServiceServer::new(clinic.clone()))
            .add_service(
                v1::image_service_server::ImageServiceServer::new(clinic.clone()).max_decoding_message_size(4 << 20),
            )
            .add_service(v1::import_service_server::ImportServiceServer::new(clinic.clone()))
            .add_service(GarbledFiles)
            .add_service(v1::change_service_server::ChangeServiceServer::new(clinic.clone()));
        tokio::spawn(router.serve_with_incoming(tokio_stream::wrappers::ReceiverStream::new(rx)));
        address
    }

    /// Returns a client for these endpoints.
    pub fn client(&self, name: &str, endpoints: &[String], retry: RetryPolicy) -> Cluster {
        let credentials = self.credentials(&format!("spiffe://demo/unit/rede/integration/{name}"), name);
        let tls = ClientTls::new(Arc::new(credentials), TlsVersions::Only13);
        let options = ConnectOptions { retry, connections: 4, ..ConnectOptions::default() };
        Cluster::with_tls(&tls, endpoints, &tls, &[], &options).unwrap()
    }
}

/// Answers each call of the file service with one byte that is no protobuf.
#[derive(Clone)]
struct GarbledFiles;

impl tonic::server::NamedService for GarbledFiles {
    const NAME: &str = v1::file_service_server::SERVICE_NAME;
}

impl Service<http::Request<Body>> for GarbledFiles {
    type Response = http::Response<Body>;
    type Error = Infallible;
    type Future = std::future::Ready<Result<Self::Response, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, _: http::Request<Body>) -> Self::Future {
        std::future::ready(Ok(http::Response::new(Body::new("\0\0\0\0\x01\x07".to_owned()))))
    }
}

/// Returns deadlines that even a slow host meets.
pub fn generous_policy() -> RetryPolicy {
    RetryPolicy {
        attempt_timeout: Duration::from_secs(20),
        read_deadline: Duration::from_secs(30),
        ..RetryPolicy::default()
    }
}

/// Returns short deadlines, for calls that must time out.
pub fn short_policy() -> RetryPolicy {
    RetryPolicy {
        write_lifetime: Duration::from_millis(1_500),
        read_deadline: Duration::from_millis(1_500),
        ..generous_policy()
    }
}

/// Each endpoint is asked once and has time to answer: the pause after them is longer than the life of the call, so
/// that no try is cut short by its end.
pub fn one_round_policy() -> RetryPolicy {
    RetryPolicy {
        write_lifetime: Duration::from_secs(30),
        pause_min: Duration::from_secs(600),
        pause_max: Duration::from_secs(600),
        ..generous_policy()
    }
}

/// An address where nobody listens, for as long as this process lives: the port is taken, so that no other test gets
/// it.
pub async fn dead_address() -> String {
    static TAKEN: std::sync::Mutex<Vec<tokio::net::TcpSocket>> = std::sync::Mutex::new(Vec::new());
    let socket = tokio::net::TcpSocket::new_v4().unwrap();
    socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let address = socket.local_addr().unwrap().to_string();
    TAKEN.lock().unwrap().push(socket);
    address
}
