//! A client's view of a cluster. Every node accepts requests, and the client uses one of them until it fails.
//!
//! A [`Cluster`] is cheap to clone; clones share connections and the current endpoint. After a failed call the client moves to
//! the next endpoint and stays there, because going back to a degraded node would break the next call again.

use crate::cluster_clock::ClusterClock;
use crate::error::{Error, Refusal};
use crate::retry::RetryPolicy;
use crate::tunnel_routes::TunnelRoutes;
use plantao_net::config::{Context, ContextFault};
use plantao_net::id::Id;
use plantao_net::identity::Slug;
use plantao_net::transport;
use plantao_net::transport::{
    CertificateFailure, ChannelError, ChannelOptions, ClientTls, ConnectTarget, Credentials, CredentialsError,
    CredentialsPaths, ExpectedServer, TlsVersions,
};
use plantao_proto::public::v1;
use plantao_proto::{imports, provisional};
use plantao_text::{Phrase, text};
use std::fmt;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Instant;
use std::time::SystemTime;
use tonic::metadata::{MetadataMap, MetadataValue};
use tonic::transport::Channel;

/// The maximum number of connections to one endpoint.
pub const CONNECTIONS_MAX: usize = 64;

/// How to talk to a cluster.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ConnectOptions {
    /// The timeouts and the backoff of calls.
    pub retry: RetryPolicy,
    /// The settings of each connection.
    pub channel: ChannelOptions,
    /// The allowed TLS versions.
    pub versions: TlsVersions,
    /// The number of connections to each public endpoint, from 1 to [`CONNECTIONS_MAX`]. Each opens on first use.
    pub connections: usize,
    /// Addresses that hung a moment ago, each with the time until which calls skip it.
    pub skipped_addresses: Vec<(String, Instant)>,
}

impl Default for ConnectOptions {
    fn default() -> Self {
        Self {
            retry: RetryPolicy::default(),
            channel: ChannelOptions::default(),
            versions: TlsVersions::default(),
            connections: 1,
            skipped_addresses: Vec::new(),
        }
    }
}

/// Why a [`Cluster`] could not be opened. Opening makes no connection, so a node that is down shows only at the first
/// call.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// The context is invalid.
    #[error("{}", text!("client-open-context", value = _0))]
    Context(ContextFault),
    /// The certificate, the key or the root certificates did not load.
    #[error("{}", text!("client-open-credentials", plane))]
    Credentials {
        /// The plane whose credentials failed: `public` or `admin`.
        plane: &'static str,
        /// The reason why the credentials did not load.
        #[source]
        source: CredentialsError,
    },
    /// The certificate belongs to another cluster than the context names.
    #[error("{}", text!("client-open-other-cluster", found, expected = format!("{expected:?}")))]
    OtherCluster {
        /// The cluster name in the certificate.
        found: Slug,
        /// The cluster name in the context.
        expected: String,
    },
    /// No channel could be created for an address.
    #[error("{}", text!("client-open-channel", address = format!("{address:?}")))]
    Channel {
        /// The address as the caller gave it.
        address: String,
        /// The reason why no channel was made.
        #[source]
        source: ChannelError,
    },
}

/// One node's address and the connections to it.
#[derive(Clone)]
pub struct Endpoint {
    address: String,
    channels: Vec<Channel>,
    /// This connection carries only health checks, so that none waits behind an image. It opens on first use.
    health_channel: Channel,
    /// `None` for a local Unix socket.
    tls: Option<ClientTls>,
    may_use_tunnels: bool,
}

impl Endpoint {
    fn open(
        address: &str,
        tls: &ClientTls,
        detours: &TunnelRoutes<'_>,
        options: &ConnectOptions,
        connections: usize,
    ) -> Result<Self, OpenError> {
        let shunned_until = options.skipped_addresses.iter().find(|(hung, _)| hung == address).map(|(_, until)| *until);
        let options = &ChannelOptions { skip_until: shunned_until, ..options.channel.clone() };
        let target = ConnectTarget { address: address.to_owned(), expected: ExpectedServer::AnyNode };
        let dial = detours.dial(address, tls, options);
        let open = || {
            let opened = match &dial {
                Some(dial) => transport::channel_with_dialer(Arc::clone(dial), address, options),
                None => transport::channel(tls, &target, options),
            };
            opened.map_err(|source| OpenError::Channel { address: address.to_owned(), source })
        };
        Ok(Self {
            address: address.to_owned(),
            channels: (0..connections.clamp(1, CONNECTIONS_MAX)).map(|_| open()).collect::<Result<_, _>>()?,
            health_channel: open()?,
            tls: Some(tls.clone()),
            may_use_tunnels: dial.is_some(),
        })
    }

    /// Returns the node's address as `host:port`.
    pub fn address(&self) -> &str {
        &self.address
    }

    pub(crate) fn channel(&self, connection_index: usize) -> Channel {
        self.channels[connection_index % self.channels.len()].clone()
    }

    pub(crate) fn health_channel(&self) -> Channel {
        self.health_channel.clone()
    }
}

/// A client for one node's admin plane. Its calls never fail over to another node.
#[derive(Clone)]
pub struct AdminNode {
    endpoint: Endpoint,
    policy: RetryPolicy,
}

impl AdminNode {
    /// Creates a client for the local node's `archive.socket`, which serves only the calls that copy the archive. Needs a Tokio
    /// runtime, and does not connect yet.
    pub fn at_socket(path: &std::path::Path) -> Self {
        let address = path.display().to_string();
        let path = path.to_owned();
        let connect = tower::service_fn(move |_: http::Uri| {
            let path = path.clone();
            async move { tokio::net::UnixStream::connect(path).await.map(hyper_util::rt::TokioIo::new) }
        });
        let channel = tonic::transport::Endpoint::from_static("http://localhost").connect_with_connector_lazy(connect);
        Self {
            endpoint: Endpoint {
                address,
                channels: vec![channel.clone()],
                health_channel: channel,
                tls: None,
                may_use_tunnels: false,
            },
            policy: RetryPolicy::default(),
        }
    }

    /// Returns the node's admin address as `host:port`.
    pub fn address(&self) -> &str {
        self.endpoint.address()
    }

    pub(crate) fn channel(&self) -> Channel {
        self.endpoint.channel(0)
    }

    pub(crate) fn policy(&self) -> &RetryPolicy {
        &self.policy
    }
}

impl fmt::Debug for AdminNode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("AdminNode").field(&self.endpoint.address).finish()
    }
}

struct ClusterState {
    /// Never empty.
    endpoints: Vec<Endpoint>,
    admin: Vec<AdminNode>,
    policy: RetryPolicy,
    clock: ClusterClock,
}

/// The patient whom the check of a file has read last.
pub(crate) type LastPatient = Mutex<Option<(Id, v1::Demographics)>>;

/// A client for a cluster. Its rpc methods are in [`crate::services`].
#[derive(Clone)]
pub struct Cluster {
    shared: Arc<ClusterState>,
    current_endpoint: Arc<AtomicUsize>,
    connection_index: usize,
    /// Request metadata that identifies the person for whom each call is made.
    person: Option<Arc<MetadataMap>>,
    accepts_provisional: bool,
    /// The import to which this client's writes belong.
    import: Option<Id>,
    /// The highest log index at which a write of this client was decided.
    written_index: Arc<AtomicU64>,
    ignores_dicom_patient: bool,
    /// Only a client from [`Self::for_related_files`] has this cache.
    last_patient: Option<Arc<LastPatient>>,
}

impl fmt::Debug for Cluster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Cluster").field("endpoints", &self.addresses()).finish_non_exhaustive()
    }
}

impl Cluster {
    /// Loads the context's credentials and makes channels. Needs a Tokio runtime, blocks for a few small reads, and
    /// connects nothing yet.
    pub fn open(context: &Context, options: &ConnectOptions) -> Result<Self, OpenError> {
        Self::open_with_operator_tunnels(context, None, options)
    }

    /// Like [`Self::open`], for an operator who calls under another identity, that of `context`. Relays serve only operators, so
    /// tunnels use the certificate of the operator's own context, `operator`.
    pub fn open_with_operator_tunnels(
        context: &Context,
        operator: Option<&Context>,
        options: &ConnectOptions,
    ) -> Result<Self, OpenError> {
        context.check().map_err(OpenError::Context)?;
        let public = load_credentials(context, "public", &context.cert, &context.key)?;
        let tls = ClientTls::new(Arc::new(public), options.versions);
        let admin_tls = match (&context.admin_cert, &context.admin_key) {
            (Some(cert), Some(key)) => {
                ClientTls::new(Arc::new(load_credentials(context, "admin", cert, key)?), options.versions)
            }
            _ => tls.clone(),
        };
        let operator = operator.and_then(|own| load_credentials(own, "admin", &own.cert, &own.key).ok());
        let operator =
            operator.map_or_else(|| admin_tls.clone(), |own| ClientTls::new(Arc::new(own), options.versions));
        let detours = TunnelRoutes { nodes: &context.nodes, operator: &operator };
        Self::with_routes(&detours, &tls, &context.endpoints, &admin_tls, &context.admin_endpoints, options)
    }

    /// Creates a client from credentials that the caller holds, and may replace while channels are in use.
    ///
    /// # Errors
    /// [`OpenError::Context`] without an endpoint, [`OpenError::Channel`] for a malformed address.
    pub fn with_tls(
        tls: &ClientTls,
        endpoints: &[String],
        admin_tls: &ClientTls,
        admin_endpoints: &[String],
        options: &ConnectOptions,
    ) -> Result<Self, OpenError> {
        let detours = TunnelRoutes { nodes: &[], operator: admin_tls };
        Self::with_routes(&detours, tls, endpoints, admin_tls, admin_endpoints, options)
    }

    fn with_routes(
        detours: &TunnelRoutes<'_>,
        tls: &ClientTls,
        endpoints: &[String],
        admin_tls: &ClientTls,
        admin_endpoints: &[String],
        options: &ConnectOptions,
    ) -> Result<Self, OpenError> {
        if endpoints.is_empty() {
            return Err(OpenError::Context(ContextFault::NoEndpoint));
        }
        let endpoints = endpoints
            .iter()
            .map(|address| Endpoint::open(address, tls, detours, options, options.connections))
            .collect::<Result<_, _>>()?;
        let admin = admin_endpoints
            .iter()
            .map(|address| {
                let endpoint = Endpoint::open(address, admin_tls, detours, options, 1)?;
                Ok(AdminNode { endpoint, policy: options.retry.clone() })
            })
            .collect::<Result<_, OpenError>>()?;
        let shared = ClusterState {
            endpoints,
            admin,
            policy: options.retry.clone(),
            clock: ClusterClock::with_floor(tls.time_floor().clone()),
        };
        Ok(Self::from_shared(shared))
    }

    fn from_shared(shared: ClusterState) -> Self {
        Self {
            shared: Arc::new(shared),
            current_endpoint: Arc::default(),
            connection_index: 0,
            person: None,
            accepts_provisional: false,
            import: None,
            written_index: Arc::default(),
            ignores_dicom_patient: false,
            last_patient: None,
        }
    }

    /// The public endpoints, `host:port`, in order.
    pub fn addresses(&self) -> Vec<&str> {
        self.shared.endpoints.iter().map(Endpoint::address).collect()
    }

    /// Whether some node may be reached through a tunnel, where the first response takes three times as long.
    pub fn may_use_tunnels(&self) -> bool {
        self.shared.endpoints.iter().any(|endpoint| endpoint.may_use_tunnels)
    }

    /// Diagnoses whether calls to this public or admin address fail because of certificates.
    pub async fn diagnose_certificates_at(&self, address: &str) -> Option<CertificateFailure> {
        let mut all = self.shared.endpoints.iter().chain(self.shared.admin.iter().map(|node| &node.endpoint));
        let tls = all.find(|endpoint| endpoint.address == address)?.tls.as_ref()?;
        CertificateFailure::diagnose(tls, address, self.policy().attempt_timeout).await
    }

    /// The admin plane of each node that the context names, in order.
    pub fn admin_nodes(&self) -> &[AdminNode] {
        &self.shared.admin
    }

    /// Returns a client that uses only this endpoint, without failover; `None` if `address` is not among the endpoints.
    pub fn with_only_endpoint(&self, address: &str) -> Option<Self> {
        let endpoint = self.shared.endpoints.iter().find(|endpoint| endpoint.address == address)?;
        let shared = ClusterState {
            endpoints: vec![endpoint.clone()],
            admin: self.shared.admin.clone(),
            policy: self.shared.policy.clone(),
            clock: self.shared.clock.clone(),
        };
        Some(Self { shared: Arc::new(shared), current_endpoint: Arc::default(), ..self.clone() })
    }

    /// Returns a client for the `nth` of several callers, to spread their load over endpoints and connections. The new client
    /// shares the connections, but fails over independently.
    pub fn for_nth_caller(&self, nth: usize) -> Self {
        let count = self.shared.endpoints.len();
        Self {
            current_endpoint: Arc::new(AtomicUsize::new(nth % count)),
            connection_index: nth / count,
            ..self.clone()
        }
    }

    /// Returns a clone that tracks its own writes for [`Self::read_your_writes_options`], starting with none.
    #[must_use]
    pub fn for_new_task(&self) -> Self {
        Self { written_index: Arc::default(), ..self.clone() }
    }

    pub(crate) fn last_written_index(&self) -> u64 {
        self.written_index.load(Ordering::Relaxed)
    }

    pub(crate) fn record_written_index(&self, outcome: Option<&v1::WriteOutcome>) {
        self.written_index.fetch_max(outcome.map_or(0, |outcome| outcome.index), Ordering::Relaxed);
    }

    /// Returns a clone with another retry policy.
    pub fn with_policy(&self, policy: RetryPolicy) -> Self {
        let shared = ClusterState {
            endpoints: self.shared.endpoints.clone(),
            admin: self.shared.admin.clone(),
            policy,
            clock: self.shared.clock.clone(),
        };
        Self { shared: Arc::new(shared), current_endpoint: Arc::clone(&self.current_endpoint), ..self.clone() }
    }

    /// Returns a client for the admin endpoints with retries and failover. Use it only for idempotent calls.
    pub(crate) fn admin_plane(&self) -> Result<Self, Error> {
        let endpoints: Vec<Endpoint> = self.shared.admin.iter().map(|node| node.endpoint.clone()).collect();
        if endpoints.is_empty() {
            return Err(Error::Protocol(Phrase("client-context-no-admin-endpoint").local()));
        }
        let shared = ClusterState {
            endpoints,
            admin: Vec::new(),
            policy: self.shared.policy.clone(),
            clock: self.shared.clock.clone(),
        };
        Ok(Self::from_shared(shared))
    }

    /// Returns a clone that starts at the current endpoint and fails over independently. A task that must stay with one node uses
    /// this, so that the failures of other calls do not move it.
    pub(crate) fn with_own_failover(&self) -> Self {
        Self { current_endpoint: Arc::new(AtomicUsize::new(self.current_endpoint())), ..self.clone() }
    }

    /// Returns a clone that sends `metadata`, which identifies a person or a program, with each call.
    pub(crate) fn with_caller_metadata(&self, metadata: MetadataMap) -> Self {
        Self { person: Some(Arc::new(metadata)), ..self.clone() }
    }

    /// Returns a clone that sends a program's token with each call; `None` if the token is not a valid header value.
    pub fn with_token(&self, token: &str) -> Option<Self> {
        let mut metadata = MetadataMap::new();
        metadata.insert(plantao_proto::person::PROGRAM_KEY, token.parse().ok()?);
        Some(self.with_caller_metadata(metadata))
    }

    pub(crate) fn has_token(&self) -> bool {
        self.person.as_ref().is_some_and(|metadata| metadata.contains_key(plantao_proto::person::PROGRAM_KEY))
    }

    /// Returns a clone that stores a DICOM file even if its header names another person than the patient.
    #[must_use]
    pub fn ignoring_dicom_patient(&self) -> Self {
        Self { ignores_dicom_patient: true, ..self.clone() }
    }

    pub(crate) fn ignores_dicom_patient(&self) -> bool {
        self.ignores_dicom_patient
    }

    /// Returns a clone that reads a patient once for consecutive files of that patient, so that a CD does not add an audited read
    /// for each image. The clone misses a later correction of the patient, so use it for one command or one form.
    #[must_use]
    pub fn for_related_files(&self) -> Self {
        Self { last_patient: Some(Arc::default()), ..self.clone() }
    }

    pub(crate) fn last_patient(&self) -> Option<&LastPatient> {
        self.last_patient.as_deref()
    }

    /// Returns a clone that opts in to provisional work on each call. The caller must then check
    /// [`Written::is_provisional`](crate::Written::is_provisional) and `Image::provisional`.
    #[must_use]
    pub fn accepting_provisional(&self) -> Self {
        Self { accepts_provisional: true, ..self.clone() }
    }

    /// Whether this client's calls opt in to provisional work.
    pub fn accepts_provisional(&self) -> bool {
        self.accepts_provisional
    }

    /// Returns a clone that marks each write as part of an import. Such writes are never provisional.
    #[must_use]
    pub fn for_import(&self, import: Id) -> Self {
        Self { import: Some(import), accepts_provisional: false, ..self.clone() }
    }

    /// Wraps `message` in a request with this client's metadata.
    pub fn request<M>(&self, message: M) -> tonic::Request<M> {
        let mut metadata = self.person.as_deref().cloned().unwrap_or_default();
        if self.accepts_provisional {
            metadata.insert(provisional::KEY, MetadataValue::from_static(provisional::OPT_IN));
        }
        if let Some(import) = self.import.and_then(|import| import.to_string().parse().ok()) {
            metadata.insert(imports::KEY, import);
        }
        tonic::Request::from_parts(metadata, tonic::Extensions::default(), message)
    }

    /// Returns the client's retry policy.
    pub fn policy(&self) -> &RetryPolicy {
        &self.shared.policy
    }

    /// Returns the header for retrying a request that was refused only because this computer's clock is wrong. Later requests use
    /// the cluster's clock too. Use this only for a new request: a repeated request may have been applied before, and must keep
    /// its deadline.
    pub fn corrected_header(&self, header: &v1::RequestHeader, refusal: &Refusal) -> Option<v1::RequestHeader> {
        self.clock().corrected_header(header, refusal)
    }

    /// Calls [`Self::corrected_header`] if the write ended with a refusal.
    pub(crate) fn header_with_corrected_clock<T>(
        &self,
        header: &v1::RequestHeader,
        result: &Result<T, Error>,
    ) -> Option<v1::RequestHeader> {
        let Err(Error::Refused(refusal)) = result else { return None };
        self.corrected_header(header, refusal)
    }

    pub(crate) fn clock(&self) -> &ClusterClock {
        &self.shared.clock
    }

    pub(crate) fn endpoint_count(&self) -> usize {
        self.shared.endpoints.len()
    }

    /// Returns the index of the endpoint in use.
    pub fn current_endpoint(&self) -> usize {
        self.current_endpoint.load(Ordering::Relaxed) % self.shared.endpoints.len()
    }

    /// Returns the endpoint with the index `at`.
    pub fn endpoint(&self, endpoint_index: usize) -> &Endpoint {
        &self.shared.endpoints[endpoint_index % self.shared.endpoints.len()]
    }

    /// Returns the indexes of all other endpoints, in the order in which they follow `at`.
    pub(crate) fn other_endpoints(&self, endpoint_index: usize) -> impl Iterator<Item = usize> + use<> {
        let count = self.endpoint_count();
        (1..count).map(move |distance| (endpoint_index + distance) % count)
    }

    pub(crate) fn connection_index(&self) -> usize {
        self.connection_index
    }

    /// Fails over from endpoint `at` to the next. If many calls fail at `at` together, only the first changes the endpoint.
    pub(crate) fn fail_over(&self, endpoint_index: usize) {
        self.switch_endpoint(endpoint_index, (endpoint_index + 1) % self.shared.endpoints.len());
    }

    pub(crate) fn switch_endpoint(&self, endpoint_index: usize, next: usize) {
        // If another call has already changed the endpoint, its choice stays.
        let _ = self.current_endpoint.compare_exchange(endpoint_index, next, Ordering::Relaxed, Ordering::Relaxed);
    }
}

fn load_credentials(
    context: &Context,
    plane: &'static str,
    certificate: &std::path::Path,
    key: &std::path::Path,
) -> Result<Credentials, OpenError> {
    let paths =
        CredentialsPaths { certificate: certificate.to_owned(), key: key.to_owned(), roots: context.ca.clone() };
    let credentials =
        Credentials::load(&paths, SystemTime::now()).map_err(|source| OpenError::Credentials { plane, source })?;
    let found = credentials.leaf().identity.cluster();
    if found.as_str() != context.cluster {
        return Err(OpenError::OtherCluster { found: found.clone(), expected: context.cluster.clone() });
    }
    Ok(credentials)
}
