//! One test's cluster on loopback: processes of the daemon, a fresh CA, clients of every identity, and faults on demand.
//!
//! ```text
//! test ─► clients ─► 127.a.b.n:7400 public ┐
//!                    127.a.b.n:7401 admin  ├ plantaod (a process)
//! other nodes ─► proxy 127.a.b.n:7412 ─► 127.a.b.n:7402 peer ┘
//! ```
//! Each node has its own address in 127/8, derived from this process's id, so no free port is ever searched for and a restarted
//! node keeps its address. Every connection between nodes passes through a proxy, which can cut the link between two of them.
//! However a test ends, dropping the [`TestCluster`] kills its processes, and only those.

use crate::cli::CliRunner;
use crate::wait::{DEFAULT_TIMEOUT, until};
use plantao_client::connect::ConnectOptions;
use plantao_client::{AdminNode, Cluster};
use plantao_net::config::Context;
use plantao_net::pki::{CertificateAuthority, CertificateTerms, LeafSpec};
use plantao_node_local::local_cluster::{
    ClusterOptions, Endpoints, Error, LinkProxies, LocalCluster, Node, NodeDigest, NodeSpec, ProxyRoute, Timers,
};
use plantao_proto::admin::v1::GetStatusResponse;
use std::fs::{self, OpenOptions};
use std::io::Write;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::sync::atomic::{AtomicU8, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant, SystemTime};

/// The number of the next node's address. Each node of this process has its own.
static NEXT: AtomicU8 = AtomicU8::new(1);

/// The cluster's name, which is the trust domain of its certificates.
pub const CLUSTER: &str = "rede-teste";

/// An address of its own for the `nth` node that this process starts.
pub fn loopback_address(nth: u8, port: u16) -> SocketAddr {
    let process = std::process::id();
    let octet = |shift: u32| u8::try_from((process >> shift) & 0xff).unwrap();
    // Avoid 127.0.0.0/16, which other programs on this machine may use.
    SocketAddrV4::new(Ipv4Addr::new(127, 64 + (octet(8) & 0x3f), octet(0), nth), port).into()
}

/// Writes 32 random bytes to a file that only its owner can read.
pub fn write_random_key(path: &Path) {
    let mut key = [0; 32];
    getrandom::fill(&mut key).unwrap();
    OpenOptions::new().write(true).create_new(true).mode(0o600).open(path).unwrap().write_all(&key).unwrap();
}

/// One test's own cluster of real processes.
pub struct TestCluster {
    local: LocalCluster,
    program: PathBuf,
    ca: CertificateAuthority,
    links: Arc<LinkProxies>,
    /// This field comes last, so that the processes exit before their files are removed.
    directory: tempfile::TempDir,
}

impl Drop for TestCluster {
    fn drop(&mut self) {
        if std::thread::panicking() {
            for node in self.local.nodes() {
                let log = self.log(node.name());
                let tail: Vec<&str> = log.lines().rev().take(15).collect();
                eprintln_lines(node.name(), tail.into_iter().rev());
            }
        }
    }
}

#[allow(clippy::print_stderr, reason = "what a failed test leaves to its reader")]
fn eprintln_lines<'a>(name: &str, lines: impl Iterator<Item = &'a str>) {
    for line in lines {
        eprintln!("{name}: {line}");
    }
}

fn node_settings(settings: &[&str]) -> Vec<String> {
    settings.iter().copied().chain(["tls.reload_interval=500ms"]).map(ToString::to_string).collect()
}

impl TestCluster {
    /// Creates and starts a cluster, beginning with the first of `nodes`. Every node gets `settings`, as `--set` takes them.
    pub async fn start(program: &str, nodes: Vec<NodeSpec>, settings: &[&str]) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let options = ClusterOptions {
            program: program.into(),
            cluster: CLUSTER.parse().unwrap(),
            timers: Timers::Wan,
            nodes: Vec::new(),
            settings: node_settings(settings),
        };
        let local = LocalCluster::create_empty(&directory.path().join("network"), &options).unwrap();
        let ca = local.ca().unwrap();
        let mut cluster = Self { local, program: program.into(), ca, links: Arc::default(), directory };
        for node in nodes {
            cluster.add_node(node).await;
        }
        cluster
    }

    /// Replaces the settings of all nodes, from their next start on.
    pub fn set_settings(&mut self, settings: &[&str]) {
        self.local.set_settings(node_settings(settings));
    }

    /// Adds a node as an operator does, starts it, and waits until it has its intended role.
    pub async fn add_node(&mut self, node: NodeSpec) {
        let name = node.name.clone();
        let position = self.prepare_node(node);
        self.local.admit_node(position).await.unwrap_or_else(|error| panic!("{name} is not admitted: {error}"));
        self.start_node(&name).await;
        self.local.wait_until_settled().await.unwrap_or_else(|error| panic!("{name}: {error}"));
    }

    /// Creates the directory, configuration and keys of a node that is not a member yet. Returns its position.
    pub fn prepare_node(&mut self, node: NodeSpec) -> usize {
        let nth = NEXT.fetch_add(1, Ordering::Relaxed);
        assert!(nth < 250, "no address is left");
        let endpoints = Endpoints {
            public: loopback_address(nth, 7400),
            admin: loopback_address(nth, 7401),
            peer: loopback_address(nth, 7402),
            metrics: loopback_address(nth, 7403),
            called_at: loopback_address(nth, 7412),
        };
        let route =
            ProxyRoute { caller: None, callee: node.name.clone(), listen: endpoints.called_at, target: endpoints.peer };
        self.links.start_proxy(route).unwrap_or_else(|error| panic!("relay on {}: {error}", endpoints.called_at));
        self.local.prepare_node(node, endpoints).unwrap()
    }

    /// Runs `join` with a token for a prepared node, and returns its output.
    ///
    /// # Errors
    /// `join` fails. The error has its output.
    pub async fn join(&mut self, position: usize, token: &str) -> Result<Vec<String>, Error> {
        self.local.join_with_token(position, token).await
    }

    /// Creates a join token for one node, as an operator.
    pub async fn create_join_token(&self, keyed: bool) -> String {
        let voter = true;
        until("a join token", || self.local.create_join_token(keyed, voter)).await
    }

    /// Records that the test itself has joined a prepared node, which got this id.
    pub fn record_joined(&mut self, name: &str, id: u64) {
        let position = self.position(name);
        self.local.record_joined(position, id).unwrap();
    }

    /// Runs a daemon command with a node's configuration, and waits until it exits.
    pub fn run_subcommand(&self, command: &str, node: &Node, arguments: &[&str]) -> Output {
        let mut all = vec![command, "--config", node.config_file().to_str().unwrap()];
        all.extend(arguments);
        self.run_daemon(&all)
    }

    /// Runs the daemon with these arguments until it exits, or kills it after [`DEFAULT_TIMEOUT`].
    pub fn run_daemon(&self, arguments: &[&str]) -> Output {
        let mut child = Command::new(&self.program)
            .args(arguments)
            .env("LC_ALL", "C")
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let deadline = Instant::now() + DEFAULT_TIMEOUT;
        while child.try_wait().unwrap().is_none() {
            if Instant::now() > deadline {
                let _ = child.kill();
                break;
            }
            std::thread::sleep(Duration::from_millis(20));
        }
        child.wait_with_output().unwrap()
    }

    /// Starts a node's process and waits until it says that it is ready.
    pub async fn start_node(&mut self, name: &str) {
        let position = self.position(name);
        assert_eq!(self.local.nodes()[position].pid(), None, "{name} runs already");
        self.local.spawn(position).unwrap();
        // Register the process before it is ready, because it connects to the other nodes earlier than that.
        self.links.set_process(name, self.local.nodes()[position].pid().unwrap());
        self.local.wait_until_ready(position).await.unwrap_or_else(|error| panic!("{name} is not ready: {error}"));
    }

    /// Sets a wrapper command such as `env NAME=VALUE` for the node's next starts. The wrapper must `exec` the daemon.
    pub fn set_wrapper(&mut self, name: &str, words: &[&str]) {
        let position = self.position(name);
        self.local.set_wrapper(position, words.iter().map(ToString::to_string).collect()).unwrap();
    }

    /// Sends SIGTERM, and asserts that the node exits successfully.
    pub async fn stop(&mut self, name: &str) {
        let position = self.position(name);
        assert!(self.local.nodes()[position].pid().is_some(), "{name} does not run");
        self.local.stop(position).await.unwrap_or_else(|error| panic!("{name} does not end well: {error}"));
    }

    /// Kills a node as a power cut does.
    pub async fn kill(&mut self, name: &str) {
        let position = self.position(name);
        assert!(self.local.nodes()[position].pid().is_some(), "{name} does not run");
        self.local.kill(position).await.unwrap();
    }

    /// Kills all nodes at one moment.
    pub async fn kill_all(&mut self) {
        self.local.kill_all().await.unwrap();
    }

    /// Whether the node's process has exited by itself since it was last seen running.
    pub fn has_crashed(&mut self, name: &str) -> bool {
        let position = self.position(name);
        self.local.crashed_nodes().contains(&position)
    }

    fn position(&self, name: &str) -> usize {
        self.local.nodes().iter().position(|node| node.name() == name).expect("a node of this name")
    }

    /// The node of this name.
    pub fn node(&self, name: &str) -> &Node {
        &self.local.nodes()[self.position(name)]
    }

    /// All nodes.
    pub fn nodes(&self) -> &[Node] {
        self.local.nodes()
    }

    /// Returns the node's log output so far.
    pub fn log(&self, name: &str) -> String {
        fs::read_to_string(self.node(name).log_file()).unwrap_or_default()
    }

    /// The links between the nodes.
    pub fn links(&self) -> &LinkProxies {
        &self.links
    }

    /// The cluster's CA.
    pub fn ca(&self) -> &CertificateAuthority {
        &self.ca
    }

    /// The directory that holds all files of the cluster.
    pub fn directory(&self) -> &Path {
        self.directory.path()
    }

    /// The file with the root certificates.
    pub fn roots_file(&self) -> PathBuf {
        self.local.context("operador").ca
    }

    /// The file with the recovery key.
    pub fn recovery_key_file(&self) -> PathBuf {
        self.local.recovery_file()
    }

    /// Issues a certificate for `spiffe://CLUSTER/<path>` as `<name>.crt` and `<name>.key` in `into`.
    pub fn issue_certificate(&self, path: &str, into: &Path, name: &str) -> (PathBuf, PathBuf) {
        self.issue_with_terms(CertificateTerms::default(), path, into, name)
    }

    /// Replaces the [`Self::credentials`] of `who` with new ones that are valid for `days`.
    pub fn reissue_certificate(&self, who: &str, days: u64) {
        let (certificate, key) = self.credentials(who);
        [&certificate, &key].into_iter().for_each(|file| std::fs::remove_file(file).unwrap());
        let terms =
            CertificateTerms { lifetime: Some(Duration::from_secs(days * 86_400)), ..CertificateTerms::default() };
        self.issue_with_terms(terms, &format!("unit/{who}"), certificate.parent().unwrap(), &who.replace('/', "-"));
    }

    fn issue_with_terms(&self, terms: CertificateTerms, path: &str, into: &Path, name: &str) -> (PathBuf, PathBuf) {
        let identity = format!("spiffe://{CLUSTER}/{path}").parse().unwrap();
        let request = LeafSpec { identity, names: Vec::new(), terms };
        let issued = self.ca.issue(&request, into, &name.parse().unwrap(), SystemTime::now()).unwrap();
        (issued.certificate, issued.key)
    }

    /// Certificate and key of a person or program `unit/kind/name`, issued when first asked for.
    pub fn credentials(&self, who: &str) -> (PathBuf, PathBuf) {
        // All certificates share one `ca.crt`, and tests ask from several threads.
        static ISSUING: Mutex<()> = Mutex::new(());
        let _alone = ISSUING.lock();
        let (into, name) = (self.directory.path().join("people"), who.replace('/', "-"));
        let (certificate, key) = (into.join(format!("{name}.crt")), into.join(format!("{name}.key")));
        if !certificate.exists() {
            self.issue_certificate(&format!("unit/{who}"), &into, &name);
        }
        (certificate, key)
    }

    /// A client that is `who` (`unit/kind/name`) and uses the public planes of `nodes`, in this order.
    pub fn client(&self, who: &str, nodes: &[&str]) -> Cluster {
        let (cert, key) = self.credentials(who);
        let context = Context {
            cluster: CLUSTER.to_owned(),
            label: String::new(),
            endpoints: nodes.iter().map(|name| self.node(name).public_address()).collect(),
            admin_endpoints: nodes.iter().map(|name| self.node(name).admin_address()).collect(),
            ca: self.roots_file(),
            cert,
            key,
            admin_cert: None,
            admin_key: None,
            ..Context::default()
        };
        let mut options = ConnectOptions::default();
        options.retry.read_deadline = DEFAULT_TIMEOUT;
        Cluster::open(&context, &options).unwrap()
    }

    /// A CLI that is `who` (`unit/kind/name`), and knows the public planes of `public` and the admin planes of `admin`.
    pub fn cli(&self, who: &str, public: &[&str], admin: &[&str]) -> CliRunner {
        let (certificate, key) = self.credentials(who);
        let list = |names: &[&str], address: fn(&Node) -> String| {
            Vec::from_iter(names.iter().map(|name| address(self.node(name)))).join(",")
        };
        let cli = CliRunner::under_test()
            .with_variable("PLANTAO_CLUSTER", CLUSTER)
            .with_variable("PLANTAO_CA", self.roots_file())
            .with_variable("PLANTAO_CERT", certificate)
            .with_variable("PLANTAO_KEY", key)
            .with_variable("PLANTAO_ENDPOINTS", list(public, Node::public_address));
        if admin.is_empty() {
            cli
        } else {
            cli.with_variable("PLANTAO_ADMIN_ENDPOINTS", list(admin, Node::admin_address))
        }
    }

    /// A node's admin plane, for an operator.
    pub fn admin(&self, name: &str) -> AdminNode {
        self.client("rede/operator/plantao", &[name]).admin_nodes()[0].clone()
    }

    /// Returns a running node's status, and retries while the machine is too busy to respond.
    ///
    /// # Errors
    /// The last attempt failed.
    pub async fn status(&self, name: &str) -> Result<GetStatusResponse, plantao_client::Error> {
        let deadline = Instant::now() + DEFAULT_TIMEOUT;
        loop {
            match self.admin(name).get_status().await {
                Err(plantao_client::Error::Unavailable(_)) if Instant::now() < deadline => {
                    tokio::time::sleep(Duration::from_millis(50)).await;
                }
                answer => return answer,
            }
        }
    }

    /// Waits until a node leads and the others follow it, and returns the leader's name.
    pub async fn wait_for_leader(&self) -> String {
        let position = self.local.wait_for_leader().await.unwrap_or_else(|error| panic!("{error}"));
        self.local.nodes()[position].name().to_owned()
    }

    /// Waits until all running nodes have applied the same entries, asserts that their digests agree, and returns the digest.
    pub async fn assert_digests_agree(&self) -> NodeDigest {
        let digests = self.local.digests().await.unwrap_or_else(|error| panic!("{error}"));
        let first = digests.first().expect("a node runs").clone();
        for digest in &digests {
            assert_eq!(digest.content, first.content, "content at {}", first.applied_index);
            assert_eq!(digest.chain, first.chain, "chain at {}", first.applied_index);
            assert_eq!(digest.rows, first.rows, "rows at {}", first.applied_index);
        }
        first
    }
}

/// Returns a command's output as text.
pub fn output_text(output: &Output) -> String {
    format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr))
}
