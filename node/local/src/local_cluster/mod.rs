//! A whole cluster on one machine: `plantaod` processes on loopback, a fresh CA, identities and a context for programs. The demo,
//! the tests and `chaos` start their clusters here.
//!
//! ```text
//! DIR/network.json                  the cluster's description; written last, so a cluster without it was never finished
//!     authority/                    root of trust of this cluster
//!     identities/                   certificates of a program, an operator and an auditor of the whole cluster
//!     cli/config.toml               contexts for `plantao --config`
//!     recovery.txt                  recovery key
//!     nodes/<name>/config.toml  tls/  keys/  data/  node.log
//! ```
//! Everything is in one directory, with keys beside data, which is never how a clinic installs. This module knows nothing of a
//! node's internals; it starts, queries and kills nodes as an operator would.

pub mod checks;
mod crashes;
mod error;
mod layout;
mod links;
pub mod load;
mod membership;
mod node;
mod partitions;
mod process;

pub use error::Error;
pub use layout::{Endpoints, Engine, NodeSpec, Timers};
pub use links::{LinkProxies, ProxyRoute};
pub use node::Node;
pub use process::{ReadyLine, parse_ready_line, resident_bytes, show_sockets_to_parent, wait_for_parent_exit};

use layout::{ClusterDescription, NodeFiles};
use plantao_client::{Cluster, ConnectOptions};
use plantao_net::config::{Context, ContextsFile};
use plantao_net::identity::Slug;
use plantao_proto::admin::v1 as admin;
use process::{NodeProcess, Program};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Timeout for a node to become ready, to stop or to join. It allows for a slow machine, and is no performance promise.
pub const NODE_TIME_MAX: Duration = Duration::from_secs(120);

/// Timeout for the cluster to reach a state, such as all nodes being voters.
pub const CLUSTER_TIME_MAX: Duration = Duration::from_secs(120);

/// The polling interval while waiting for a condition.
const POLL_INTERVAL: Duration = Duration::from_millis(25);

/// The name of the CLI context that [`LocalCluster::create`] writes.
pub const CONTEXT: &str = "demo";

/// The description of a cluster to create.
#[derive(Clone, Debug)]
pub struct ClusterOptions {
    /// The path of the `plantaod` executable, e.g. [`std::env::current_exe`].
    pub program: PathBuf,
    /// Short name of the cluster.
    pub cluster: Slug,
    /// Raft timers of all nodes.
    pub timers: Timers,
    /// The first node is created by `init` and must hold the root key. The others join it in this order.
    pub nodes: Vec<NodeSpec>,
    /// Extra `section.key=value` settings for each `plantaod run`.
    pub settings: Vec<String>,
}

impl ClusterOptions {
    /// Describes two units, `centro` and `jardins`, and the off-site node `cofre`, which has no root key and another storage
    /// engine.
    pub fn clinic(program: PathBuf, cluster: Slug, timers: Timers) -> Self {
        let nodes = vec![NodeSpec::unit("centro"), NodeSpec::unit("jardins"), NodeSpec::off_site("cofre")];
        Self { program, cluster, timers, nodes, settings: Vec::new() }
    }
}

/// Digests of one node's state.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NodeDigest {
    /// The node's name.
    pub node: String,
    /// The storage engine of the node's state.
    pub engine: String,
    pub applied_index: u64,
    /// The digest of all rows.
    pub content: Vec<u8>,
    /// The digest of all log entries.
    pub chain: Vec<u8>,
    /// The number of rows.
    pub rows: u64,
}

/// A cluster of local processes. Dropping it kills those that still run, by process id.
#[derive(Debug)]
pub struct LocalCluster {
    directory: PathBuf,
    program: PathBuf,
    cluster: Slug,
    timers: Timers,
    settings: Vec<String>,
    nodes: Vec<Node>,
    /// The position of the only node that can be called, if the others are behind NAT.
    relay_node: Option<usize>,
    /// Set once connections between nodes pass through proxies.
    links: Option<Arc<LinkProxies>>,
    /// The position of the last node whose process exited unexpectedly.
    last_crash: tokio::sync::watch::Sender<usize>,
}

impl LocalCluster {
    /// Creates a cluster in `directory`, which must be absent or empty, and starts it. On return, every node runs with the role
    /// in its [`NodeSpec`]. Blocks the thread for small files.
    ///
    /// # Errors
    /// Any step fails. Started processes are then killed, and written files stay for inspection.
    pub async fn create(directory: &Path, options: &ClusterOptions) -> Result<Self, Error> {
        let mut cluster = Self::create_empty(directory, options)?;
        cluster.add_and_start_nodes(&options.nodes).await?;
        Ok(cluster)
    }

    /// The second half of [`Self::create`]: adds `nodes` to a cluster that has none yet, and starts them.
    pub async fn add_and_start_nodes(&mut self, nodes: &[NodeSpec]) -> Result<(), Error> {
        for (spec, endpoints) in nodes.iter().zip(layout::pick_endpoints(nodes.len(), &[])?) {
            self.prepare_node(spec.clone(), endpoints)?;
        }
        for position in 0..self.nodes.len() {
            self.admit_node(position).await?;
            self.start(position).await?;
            self.wait_until_settled().await?;
        }
        self.write_node_list()
    }

    /// Opens the cluster that [`Self::create`] made in `directory`, without starting any node.
    ///
    /// # Errors
    /// [`Error::NotACluster`] if the directory holds no finished cluster.
    pub fn open(directory: &Path, program: PathBuf, settings: Vec<String>) -> Result<Self, Error> {
        let directory = fs::canonicalize(directory).map_err(Error::for_file("find", directory))?;
        let description = ClusterDescription::read(&directory)?;
        let nodes = description.nodes.into_iter().map(|node| Node {
            files: NodeFiles::in_cluster(&directory, &node.spec.name),
            spec: node.spec,
            id: node.id,
            endpoints: node.endpoints,
            wrapper: Vec::new(),
            has_proxy: false,
            running: None,
        });
        let nodes = nodes.collect();
        let cluster = description.cluster.parse().map_err(|_| Error::NotACluster { path: directory.clone() })?;
        Ok(Self {
            program,
            cluster,
            timers: description.timers,
            settings,
            nodes,
            directory,
            relay_node: None,
            links: None,
            last_crash: Default::default(),
        })
    }

    /// Whether `directory` holds a finished cluster.
    pub fn exists(directory: &Path) -> bool {
        ClusterDescription::path(directory).is_file()
    }

    pub fn directory(&self) -> &Path {
        &self.directory
    }

    /// Returns the nodes in the order of the options. The other methods identify a node by its position in this list.
    pub fn nodes(&self) -> &[Node] {
        &self.nodes
    }

    /// Returns the file that holds the recovery key.
    pub fn recovery_file(&self) -> PathBuf {
        self.directory.join("recovery.txt")
    }

    /// The contexts file for `plantao --config`.
    pub fn contexts_file(&self) -> PathBuf {
        self.directory.join("cli").join("config.toml")
    }

    /// Sets the settings for `init`, and for each `plantaod run` from the next start on.
    pub fn set_settings(&mut self, settings: Vec<String>) {
        self.settings = settings;
    }

    /// Sets a wrapper command, such as `ip netns exec NAME`, for the node's later commands. The wrapper must `exec` the program,
    /// because signals go to the process that was started.
    pub fn set_wrapper(&mut self, position: usize, words: Vec<String>) -> Result<(), Error> {
        self.node_mut(position)?.wrapper = words;
        Ok(())
    }

    /// Returns a context for an identity from [`Self::issue_certificate`], or for a built-in one: `sistema`, `operador` or `auditor`.
    /// `endpoints` lists only nodes with the root key, because others accept no content; `admin_endpoints` lists all.
    pub fn context(&self, identity: &str) -> Context {
        let identities = self.directory.join("identities");
        Context {
            cluster: self.cluster.to_string(),
            label: CONTEXT.to_owned(),
            endpoints: self.nodes.iter().filter(|node| node.spec.keyed).map(Node::public_address).collect(),
            admin_endpoints: self.nodes.iter().map(Node::admin_address).collect(),
            ca: identities.join("ca.crt"),
            cert: identities.join(format!("{identity}.crt")),
            key: identities.join(format!("{identity}.key")),
            admin_cert: Some(identities.join("operador.crt")),
            admin_key: Some(identities.join("operador.key")),
            ..Context::default()
        }
    }

    /// Makes new nodes join through the node at position `relay_node`, as the only node that can be called.
    pub fn set_relay_node(&mut self, relay_node: usize) {
        self.relay_node = Some(relay_node);
    }

    /// Connects to all nodes with the root key as the program `sistema`, and to the admin ports as the operator.
    pub fn connect(&self, options: &ConnectOptions) -> Result<Cluster, Error> {
        Cluster::open(&self.context("sistema"), options).map_err(Error::Open)
    }

    /// Starts a node, waits until it is ready, and returns how long that took. A running node is left alone.
    pub async fn start(&mut self, position: usize) -> Result<Duration, Error> {
        self.spawn(position)?;
        self.wait_until_ready(position).await
    }

    /// Starts a node's process without waiting. A running node is left alone.
    pub fn spawn(&mut self, position: usize) -> Result<(), Error> {
        let program = self.program_of(position)?;
        let mut settings = self.settings.clone();
        settings.extend(self.move_behind_proxy(position)?);
        let node = self.nodes.get_mut(position).ok_or(Error::NoSuchNode)?;
        // A process that has exited by itself must not count as running.
        if !node.running.as_mut().is_some_and(NodeProcess::is_running) {
            node.running = Some(NodeProcess::spawn(&program, &node.spec.name, &node.files, &settings)?);
        }
        if let Some((links, process)) = self.links.as_ref().zip(node.pid()) {
            links.set_process(node.name(), process);
        }
        Ok(())
    }

    /// Waits until a node that was just spawned is ready, and returns the time since its start.
    ///
    /// # Errors
    /// [`Error::Exited`] or [`Error::TimedOut`]. The node is not running afterwards.
    pub async fn wait_until_ready(&mut self, position: usize) -> Result<Duration, Error> {
        let last_crash = self.last_crash.clone();
        let node = self.node_mut(position)?;
        let Some(running) = &mut node.running else { return Err(Error::NoSuchNode) };
        let ready = running.wait_until_ready(move || last_crash.send_modify(|last| *last = position)).await;
        if ready.is_err() {
            node.running = None;
        }
        ready
    }

    /// Starts all nodes at once, and returns how long each took to be ready, in the nodes' order.
    pub async fn start_all(&mut self) -> Result<Vec<Duration>, Error> {
        for position in 0..self.nodes.len() {
            self.spawn(position)?;
        }
        let mut took = Vec::new();
        for position in 0..self.nodes.len() {
            took.push(self.wait_until_ready(position).await?);
        }
        Ok(took)
    }

    /// Sends SIGTERM to a node, and waits until it exits.
    ///
    /// # Errors
    /// [`Error::Exited`] if its exit code is not 0; [`Error::TimedOut`] if it did not exit and was killed.
    pub async fn stop(&mut self, position: usize) -> Result<(), Error> {
        match self.node_mut(position)?.running.take() {
            Some(running) => running.stop().await,
            None => Ok(()),
        }
    }

    /// Stops all nodes one by one, in reverse order, so that leadership ends up on a unit.
    pub async fn stop_all(&mut self) -> Result<(), Error> {
        for position in (0..self.nodes.len()).rev() {
            self.stop(position).await?;
        }
        Ok(())
    }

    /// Sends SIGKILL to a node, and waits until it exits.
    pub async fn kill(&mut self, position: usize) -> Result<(), Error> {
        match self.node_mut(position)?.running.take() {
            Some(running) => running.kill().await,
            None => Ok(()),
        }
    }

    /// Kills all nodes before waiting for any, as a loss of power does.
    pub async fn kill_all(&mut self) -> Result<(), Error> {
        let mut dying: Vec<NodeProcess> = self.nodes.iter_mut().filter_map(|node| node.running.take()).collect();
        for running in &mut dying {
            running.send_kill()?;
        }
        for running in dying {
            running.kill().await?;
        }
        Ok(())
    }

    /// Returns the position of the node with this Raft id.
    pub fn position_of(&self, id: u64) -> Result<usize, Error> {
        self.nodes.iter().position(|node| node.id == id).ok_or(Error::NoSuchNode)
    }

    /// Waits until a running node reports that it leads and a majority of its voters follow it. Returns that node's position.
    pub async fn wait_for_leader(&self) -> Result<usize, Error> {
        let leader = self
            .poll_statuses_until("a leader that the others follow", |statuses| {
                let leaders = statuses.iter().filter(|status| status.role() == admin::NodeRole::Leader);
                let leader = leaders.max_by_key(|status| status.term)?;
                let voters: Vec<u64> = leader
                    .members
                    .iter()
                    .filter(|member| member.role() != admin::NodeRole::Learner)
                    .map(|member| member.node_id)
                    .collect();
                let follows = |status: &&admin::GetStatusResponse| {
                    status.leader_id == leader.node_id && voters.contains(&status.node_id)
                };
                (statuses.iter().filter(follows).count() * 2 > voters.len()).then_some(leader.node_id)
            })
            .await?;
        self.position_of(leader)
    }

    /// Waits until every running node follows one leader, has its intended role, and has the root key if it should. Then waits
    /// until all have applied what was committed at that moment.
    pub async fn wait_until_settled(&self) -> Result<(), Error> {
        let running = self.nodes.iter().filter(|node| node.running.is_some()).count();
        let mut goal = None;
        self.poll_statuses_until("every node as it should be", |statuses| {
            let leader = statuses.iter().find(|status| status.role() == admin::NodeRole::Leader)?;
            let followed =
                statuses.len() == running && statuses.iter().all(|status| status.leader_id == leader.node_id);
            let as_described = self.nodes.iter().filter(|node| node.id != 0).all(|node| {
                let member = leader.members.iter().find(|member| member.node_id == node.id);
                member.is_some_and(|member| (member.role() == admin::NodeRole::Learner) != node.spec.voter)
            });
            let unsealed = statuses.iter().all(|status| {
                status.unsealed || !self.nodes.iter().any(|node| node.id == status.node_id && node.spec.keyed)
            });
            if !(followed && as_described && unsealed) {
                return None;
            }
            // Fix the goal once, because under load the leader's commit index never stops advancing.
            let goal = *goal.get_or_insert(leader.committed_index);
            statuses.iter().all(|status| status.applied_index >= goal).then_some(())
        })
        .await
    }

    /// Returns by name how many entries each responding node is behind the commit index. All nodes are asked at once, so under
    /// load the error is what commits during one request.
    pub async fn lag_by_node(&self) -> Result<BTreeMap<String, u64>, Error> {
        self.poll_statuses_until("the index of each node", |statuses| {
            let committed = statuses.iter().map(|status| status.committed_index).max()?;
            let named = statuses.iter().filter_map(|status| {
                let node = self.nodes.iter().find(|node| node.id == status.node_id)?;
                Some((node.spec.name.clone(), committed.saturating_sub(status.applied_index)))
            });
            Some(named.collect())
        })
        .await
    }

    /// Waits until all running nodes have applied the same index, and returns their digests at that index.
    pub async fn digests(&self) -> Result<Vec<NodeDigest>, Error> {
        let cluster = self.admin_client(|node| node.running.is_some())?;
        let deadline = Instant::now() + CLUSTER_TIME_MAX;
        loop {
            let asked = cluster.admin_nodes().iter().map(plantao_client::AdminNode::get_digest);
            let digests: Vec<_> =
                futures_util::future::join_all(asked).await.into_iter().filter_map(Result::ok).collect();
            let first = digests.first().map(|digest| digest.applied_index);
            if digests.len() == cluster.admin_nodes().len()
                && digests.iter().all(|digest| Some(digest.applied_index) == first)
            {
                let named = digests.into_iter().map(|digest| {
                    let node = self.nodes.iter().find(|node| node.id == digest.node_id).ok_or(Error::NoSuchNode)?;
                    Ok(NodeDigest {
                        node: node.spec.name.clone(),
                        engine: digest.engine,
                        applied_index: digest.applied_index,
                        content: digest.content.to_vec(),
                        chain: digest.chain.to_vec(),
                        rows: digest.rows,
                    })
                });
                return named.collect();
            }
            sleep_or_time_out(deadline, "digests at one index").await?;
        }
    }

    fn node_mut(&mut self, position: usize) -> Result<&mut Node, Error> {
        self.nodes.get_mut(position).ok_or(Error::NoSuchNode)
    }

    fn program_of(&self, position: usize) -> Result<Program, Error> {
        let node = self.nodes.get(position).ok_or(Error::NoSuchNode)?;
        Ok(Program { path: self.program.clone(), wrapper: node.wrapper.clone() })
    }

    /// Returns a client for only the admin ports of the nodes that `which` selects.
    fn admin_client(&self, which: impl Fn(&Node) -> bool) -> Result<Cluster, Error> {
        let mut context = self.context("operador");
        context.admin_endpoints = self.nodes.iter().filter(|node| which(node)).map(Node::admin_address).collect();
        let mut options = ConnectOptions::default();
        options.retry.attempt_timeout = Duration::from_secs(2);
        Cluster::open(&context, &options).map_err(Error::Open)
    }

    async fn poll_statuses_until<T>(
        &self,
        what: &str,
        mut condition: impl FnMut(&[admin::GetStatusResponse]) -> Option<T>,
    ) -> Result<T, Error> {
        let cluster = self.admin_client(|node| node.running.is_some())?;
        let deadline = Instant::now() + CLUSTER_TIME_MAX;
        loop {
            let asked = cluster.admin_nodes().iter().map(plantao_client::AdminNode::get_status);
            let statuses: Vec<_> =
                futures_util::future::join_all(asked).await.into_iter().filter_map(Result::ok).collect();
            if let Some(found) = condition(&statuses) {
                return Ok(found);
            }
            sleep_or_time_out(deadline, what).await?;
        }
    }

    /// Writes the list of nodes, for [`Self::open`] and for the CLI's contexts. [`Self::create`] already calls this.
    pub fn write_node_list(&self) -> Result<(), Error> {
        self.write_contexts()?;
        self.write_description()
    }

    fn write_contexts(&self) -> Result<(), Error> {
        let mut contexts = ContextsFile { current: Some(CONTEXT.to_owned()), ..ContextsFile::default() };
        contexts.contexts.insert(CONTEXT.to_owned(), self.context("sistema"));
        contexts.contexts.insert(format!("{CONTEXT}-auditoria"), self.context("auditor"));
        contexts.contexts.insert(format!("{CONTEXT}-operador"), self.context("operador"));
        contexts.save(&self.contexts_file()).map_err(Error::Contexts)
    }

    fn write_description(&self) -> Result<(), Error> {
        let nodes = self.nodes.iter().map(|node| layout::DescribedNode {
            spec: node.spec.clone(),
            id: node.id,
            endpoints: node.endpoints,
        });
        ClusterDescription { cluster: self.cluster.to_string(), timers: self.timers, nodes: nodes.collect() }
            .write(&self.directory)
    }
}

/// Sleeps for one polling interval, or fails if `deadline` has passed.
async fn sleep_or_time_out(deadline: Instant, what: &str) -> Result<(), Error> {
    if Instant::now() >= deadline {
        return Err(Error::TimedOut { what: what.to_owned(), waited: CLUSTER_TIME_MAX });
    }
    tokio::time::sleep(POLL_INTERVAL).await;
    Ok(())
}
