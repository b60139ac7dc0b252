//! The hosts, their files and disks, and which node is at which host. What an operator does to make a network of them is in
//! `operator.rs`.

use super::chunks::ChunkDisk;
use super::engine::EngineDisk;
use super::line::Line;
use super::log::LogDisk;
use super::members::SILENCE_MAX;
use super::sockets::{self, Silent};
use crate::checks::Lie;
use crate::checks::provisional::Break;
use crate::printed::Reinit;
use crate::rot;
use crate::workload::Clinic;
use anyhow::Context;
use plantao_chaos_common::seed::Chance;
use plantao_client::identity::{Identity, Kind, Scope, Slug};
use plantao_client::pki::Terms;
use plantao_client::pki::{Authority, Request};
use plantao_client::transport::{ClientTls, Credentials, CredentialsPaths, Network, TlsVersions};
use plantao_client::{Cluster as Way, ConnectOptions};
use plantao_domain::{View, rows};
use plantao_node_app::app::{App, Platform, Storage, Store};
use plantao_node_app::config::{self, Config, Sources};
use plantao_node_base::clock::{Clock, SystemClock};
use plantao_node_base::entropy::{SystemEntropy, random};
use plantao_node_raft::consensus::status::Status;
use plantao_node_raft::consensus::{Consensus, Suspension};
use plantao_node_store::chunks::FileObserver;
use plantao_node_store::storage::log::ForeignLog;
use plantao_node_store::storage::state::{OpenEngine, StateStore};
use rand::SeedableRng;
use rand::rngs::StdRng;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{self, Write};
use std::net::{IpAddr, Ipv4Addr};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};
use std::time::{Duration, SystemTime};
use tokio::runtime::Handle;
use turmoil::Sim;

const PUBLIC: u16 = 7400;
const ADMIN: u16 = 7401;
pub(super) const PEER: u16 = 7402;

/// More would make every write wait for more disks, and no loss that is likely easier to bear.
const VOTERS_MAX: u64 = 5;

/// What takes days in a clinic takes seconds here, or `pace` times as long.
fn chunks(pace: u32) -> String {
    let [compare, delete, orphan, scrub] = [10, 4, 10, 15].map(|seconds: u32| seconds * pace);
    format!(
        "reserve = \"0 B\"\nsimulated_media = true\ncompare_interval = \"{compare}s\"\ndelete_after = \"{delete}s\"\n\
         orphan_after = \"{orphan}s\"\nscrub_interval = \"{scrub}s\"\nscrub_rate = \"64 MiB\"\n"
    )
}

/// The host that no node has at first, if there is one: a node moves there, or a copy of one runs there.
pub(crate) const SPARE: u64 = 0;

/// As the service manager does.
const WATCHED_EVERY: Duration = Duration::from_secs(5);
/// Simulated time begins in 1970, and certificates are dated back by an hour, which must not be before it.
pub(super) fn issued_at() -> SystemTime {
    SystemTime::UNIX_EPOCH + Duration::from_secs(60 * 60)
}

/// A node's disks and clock: what is there whether it runs or not.
pub(crate) struct Machine {
    pub(crate) log: LogDisk,
    pub(crate) engine: EngineDisk,
    pub(crate) chunks: ChunkDisk,
    /// The number that the network gave the node: its machine's own at first, another one when it has joined anew.
    number: AtomicU64,
    /// How far its clock is ahead, in milliseconds.
    skew_ms: Arc<AtomicI64>,
    /// Counts the starts: every one has other flush times.
    starts: AtomicU64,
    seed: u64,
    stalls: f64,
}

impl Store for Machine {
    fn log(&self) -> Arc<dyn ForeignLog> {
        let start = self.starts.fetch_add(1, Ordering::Relaxed);
        self.log.open(self.seed ^ start << 48, self.stalls)
    }

    fn engines(&self) -> OpenEngine {
        self.engine.engines()
    }

    fn chunks(&self) -> Arc<dyn FileObserver> {
        Arc::new(self.chunks.clone())
    }
}

impl Machine {
    /// How often its log was opened.
    pub(super) fn starts(&self) -> u64 {
        self.starts.load(Ordering::Relaxed)
    }

    /// One whose disks are empty.
    pub(super) fn new(id: u64, options: &Options) -> Self {
        Self {
            log: LogDisk::default(),
            engine: EngineDisk::default(),
            chunks: ChunkDisk::default(),
            number: AtomicU64::new(id),
            skew_ms: Arc::default(),
            starts: AtomicU64::new(0),
            seed: options.seed.wrapping_mul(1_000).wrapping_add(id),
            // One disk of each seed is slow, so that a node is often a few entries behind when something happens.
            stalls: if id == 1 + options.seed / 4 % options.nodes { 0.4 } else { 0.05 },
        }
    }

    pub(crate) fn number(&self) -> u64 {
        self.number.load(Ordering::Relaxed)
    }

    pub(super) fn has_number(&self, number: u64) {
        self.number.store(number, Ordering::Relaxed);
    }

    pub(super) fn platform(&self, machine: &Arc<Self>, network: Network) -> Platform {
        Platform {
            clock: Arc::new(SkewedClock(Arc::clone(&self.skew_ms))),
            entropy: Arc::new(SystemEntropy),
            network,
            storage: Storage::Foreign(machine.clone()),
            thumbnailer: plantao_node_store::chunks::thumbnail::Thumbnailer::none(),
            is_trial: true,
        }
    }

    /// What was not flushed is gone, but for what the disk had come to by itself.
    pub(crate) fn lose_power(&self, random: &mut StdRng) {
        self.log.lose_power(random);
        self.engine.lose_power(random);
        self.chunks.lose_power(random).expect("the files of a node are this process's own");
    }

    pub(crate) fn set_clock(&self, ahead_ms: i64) {
        self.skew_ms.store(ahead_ms, Ordering::Relaxed);
    }
}

/// The host's clock, which the simulation gives, and an error.
struct SkewedClock(Arc<AtomicI64>);

impl Clock for SkewedClock {
    fn now(&self) -> plantao_domain::ClusterTime {
        let millis = SystemClock.now().millis().saturating_add(self.0.load(Ordering::Relaxed));
        plantao_domain::ClusterTime::saturating_from_millis(millis)
    }
}

/// A node that runs, seen from outside the simulation.
#[derive(Clone)]
pub(crate) struct Running {
    consensus: Consensus,
    state: Arc<dyn StateStore>,
    /// Of its host, since this start.
    runtime: Handle,
    /// When that was, in simulated time.
    since: Duration,
}

impl Running {
    /// Where no time passes, which is outside of all hosts: a leader is one until it learns of another, however long it has been cut off.
    pub(crate) fn status(&self) -> Status {
        debug_assert!(Handle::try_current().is_err(), "the time of another host says nothing here");
        self.consensus.status()
    }

    /// By its own clock, from anywhere: only who is heard by a majority leads. Each start of a host begins a clock, so by that of another
    /// host a leader that was restarted has heard nobody for minutes.
    pub(super) fn status_now(&self) -> Status {
        let _own_time = self.runtime.enter();
        self.consensus.status()
    }

    /// Whether it is suspended for having other data than a majority, or raises the alarm that nodes differ.
    pub(super) fn is_accused(&self) -> bool {
        let _own_time = self.runtime.enter();
        self.consensus.recognition().suspension() == Some(Suspension::Outvoted)
            || !self.consensus.chains().undecided().is_empty()
    }

    /// The time of the last entry that it applied, since 1970.
    pub(super) fn last_stamp(&self) -> Duration {
        Duration::from_millis(self.consensus.progress().time.millis().try_into().unwrap_or(0))
    }

    /// Its rows.
    pub(crate) fn view(&self) -> &dyn View {
        &*self.state
    }

    /// The index up to which the node says that its rows are durable.
    pub(super) fn checkpointed(&self) -> u64 {
        self.state.checkpointed().map_or(0, |id| id.index)
    }

    /// Index that the rows are at, their digest and the digest of all answers so far.
    pub(crate) fn digests(&self) -> (u64, ([u8; 32], [u8; 32])) {
        let meta = self.state.meta();
        (meta.applied.map_or(0, |id| id.index), (meta.content, meta.chain))
    }
}

type AllRunning = Rc<RefCell<BTreeMap<u64, Running>>>;

/// Lists a node as running for as long as this start of it lasts, however it ends.
struct Listed {
    running: AllRunning,
    id: u64,
}

impl Listed {
    fn new(running: &AllRunning, id: u64, node: Running) -> Self {
        running.borrow_mut().insert(id, node);
        Self { running: Rc::clone(running), id }
    }
}

impl Drop for Listed {
    fn drop(&mut self) {
        self.running.borrow_mut().remove(&self.id);
    }
}

/// What there is to simulate.
#[derive(Clone, Debug)]
pub(crate) struct Options {
    pub(crate) seed: u64,
    pub(crate) nodes: u64,
    /// The first so many nodes join by themselves. The profile `members` starts the others when it needs them.
    pub(crate) founders: u64,
    pub(crate) lan: bool,
    /// Whether every photographer is careless with uploads.
    pub(crate) all_careless: bool,
    /// Whether there is a host more than there are nodes, for faults that need one.
    pub(crate) has_spare: bool,
    /// What is done in a second takes so many.
    pub(crate) pace: u32,
    /// For the files of all nodes.
    pub(crate) directory: PathBuf,
}

impl Options {
    /// Whether links that are cut answer nobody; else they refuse. The simulator has no more than 16,384 refusals for a host.
    const fn cuts_are_silent(&self) -> bool {
        self.pace > 1 || self.seed / 8 % 2 == 1
    }

    /// Slowest message, in milliseconds.
    pub(crate) const fn latency_ms_max(&self) -> u64 {
        if self.lan { 5 } else { 40 }
    }

    /// The first so many vote, and the others replicate (`docs/decisions/replication.md`).
    pub(super) const fn voters(&self) -> u64 {
        if self.founders < VOTERS_MAX { self.founders } else { VOTERS_MAX }
    }
}

/// Who runs at a host.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Tenant {
    Node(u64),
    /// A copy of a node that runs elsewhere.
    Twin,
}

/// A copy of a node, with the disks and the configuration that it has.
pub(super) struct Twin {
    pub(super) machine: Arc<Machine>,
    pub(super) directory: PathBuf,
}

/// The hosts of one simulation.
#[derive(Clone)]
pub(crate) struct Cluster {
    pub(crate) options: Options,
    pub(crate) machines: Rc<BTreeMap<u64, Arc<Machine>>>,
    pub(crate) running: AllRunning,
    /// Nodes that stopped by themselves, with the reason.
    pub(crate) stopped: Rc<RefCell<Vec<(u64, String)>>>,
    /// Nodes whose disks are other ones than at the last look: what was known of those holds no more.
    pub(crate) renewed: Rc<RefCell<BTreeSet<u64>>>,
    /// Nodes whose directory is an old copy, by their own account, with what they ask an operator to do.
    pub(crate) refused: Rc<RefCell<BTreeMap<u64, Reinit>>>,
    /// What was lost with directories that were put back: notes of reads on their way into the trail.
    pub(crate) lies: Rc<RefCell<Vec<Lie>>>,
    /// When clerks were parted from their outboxes.
    pub(crate) breaks: Rc<RefCell<Vec<Break>>>,
    pub(super) tenants: Rc<RefCell<BTreeMap<u64, Tenant>>>,
    pub(super) twin: Rc<RefCell<Option<Twin>>>,
    /// Of each host.
    pub(super) addresses: Rc<BTreeMap<u64, IpAddr>>,
    silent: Silent,
    pub(super) lines: Rc<BTreeMap<u64, Line>>,
    pub(super) authority: Rc<Authority>,
    pub(super) name: Slug,
    /// Nodes that have joined: they do so one after another, which makes a host's number its node's.
    pub(super) joined: Rc<Cell<u64>>,
    /// The token of the next node that is no founder.
    pub(super) token: Rc<RefCell<Option<String>>>,
    /// The sites of the hosts that have none of their own.
    pub(super) sites: Rc<RefCell<BTreeMap<u64, String>>>,
}

/// A host, and the directory of the node that is there at first.
pub(crate) fn host(id: u64) -> String {
    format!("n{id}")
}

/// A fresh simulation.
pub(crate) fn simulation(options: &Options, tick: Duration) -> Sim<'static> {
    turmoil::Builder::new()
        // Each phase of a run has its own limit.
        .simulation_duration(Duration::MAX)
        .tick_duration(tick)
        .min_message_latency(Duration::from_millis(1))
        .max_message_latency(Duration::from_millis(options.latency_ms_max()))
        .tcp_capacity(1 << 16)
        .enable_random_order()
        .rng_seed(options.seed)
        .build()
}

impl Cluster {
    /// Makes all files and registers the hosts. The network makes itself as soon as time passes.
    pub(crate) fn start(sim: &mut Sim<'static>, options: &Options) -> anyhow::Result<Self> {
        let name: Slug = "simulado".parse()?;
        let authority = Authority::create(&name, &options.directory.join("authority"), issued_at())?;
        let ids = 1..=options.nodes;
        let hosts = ids.clone().chain(options.has_spare.then_some(SPARE));
        let cluster = Self {
            options: options.clone(),
            machines: Rc::new(ids.clone().map(|id| (id, Arc::new(Machine::new(id, options)))).collect()),
            running: Rc::default(),
            stopped: Rc::default(),
            renewed: Rc::default(),
            refused: Rc::default(),
            lies: Rc::default(),
            breaks: Rc::default(),
            tenants: Rc::new(RefCell::new((1..=options.founders).map(|id| (id, Tenant::Node(id))).collect())),
            twin: Rc::default(),
            addresses: Rc::new(hosts.clone().map(|id| (id, sim.lookup(host(id)))).collect()),
            silent: Silent::default(),
            lines: Rc::new(hosts.clone().map(|id| (id, Line::default())).collect()),
            authority: Rc::new(authority),
            name,
            joined: Rc::default(),
            token: Rc::default(),
            sites: Rc::default(),
        };
        for kind in [Kind::Integration, Kind::Operator, Kind::Auditor, Kind::Web] {
            let file: Slug = kind.as_str().parse()?;
            let (unit, name) = (Scope::Network, file.clone());
            cluster.issue(Identity::Unit { cluster: cluster.name.clone(), unit, kind, name }, "identities", &file)?;
        }
        for id in ids {
            cluster.write_keys(id)?;
            cluster.configure(id, id)?;
        }
        for id in hosts {
            let on_host = cluster.clone();
            sim.host(host(id), move || {
                let cluster = on_host.clone();
                async move { Box::pin(cluster.run(id)).await.map_err(|error| format!("{error:#}").into()) }
            });
        }
        Ok(cluster)
    }

    pub(super) fn issue(&self, identity: Identity, into: &str, file: &Slug) -> anyhow::Result<()> {
        let request = Request { identity, names: Vec::new(), terms: Terms::default() };
        self.authority.issue(&request, &self.options.directory.join(into), file, issued_at())?;
        Ok(())
    }

    /// Files of the node of a machine.
    pub(super) fn directory(&self, id: u64) -> PathBuf {
        self.options.directory.join(host(id))
    }

    pub(super) fn site(&self, id: u64) -> String {
        self.sites.borrow().get(&id).cloned().unwrap_or_else(|| format!("s{id}"))
    }

    /// Where the node of a machine runs.
    pub(super) fn place(&self, id: u64) -> u64 {
        let tenants = self.tenants.borrow();
        tenants.iter().find(|(_, tenant)| **tenant == Tenant::Node(id)).map_or(id, |(place, _)| *place)
    }

    /// The machine whose node has this number, unless it is gone.
    pub(crate) fn machine_of(&self, number: u64) -> Option<u64> {
        self.machines.iter().find(|(_, machine)| machine.number() == number).map(|(id, _)| *id)
    }

    pub(super) fn address(&self, id: u64, port: u16) -> String {
        format!("{}:{port}", self.addresses[&id])
    }

    fn network_at(&self, place: u64) -> Network {
        sockets::network_of(self.addresses[&place], self.silent.clone(), self.lines[&place].clone())
    }

    fn write_keys(&self, id: u64) -> anyhow::Result<()> {
        let directory = self.directory(id);
        fs::create_dir_all(&directory)?;
        for key in ["storage.key", "root.key"] {
            write_private(&directory.join(key), &random::<32>(&SystemEntropy))?;
        }
        Ok(())
    }

    /// Writes the configuration of a node that others can call at the host `place`.
    pub(super) fn configure(&self, id: u64, place: u64) -> io::Result<()> {
        let directory = self.directory(id);
        let at = |file: &str| directory.join(file).display().to_string();
        let any = Ipv4Addr::UNSPECIFIED;
        let (clinic, site) = (Clinic::of(self.options.seed), self.site(id));
        let silence_ms = if self.options.founders < self.options.nodes { SILENCE_MAX.as_millis() } else { 0 };
        let text = format!(
            "[node]\ndata_dir = {:?}\nname = \"n{id}\"\nsite = \"{site}\"\ncountry = \"BR\"\nmedium = \"ssd\"\n\
             peer_address = {:?}\n[listen]\npublic = \"{any}:{PUBLIC}\"\nadmin = \"{any}:{ADMIN}\"\npeer = \"{any}:{PEER}\"\n\
             [tls]\ncertificate = {:?}\nkey = {:?}\nroots = {:?}\n[slots]\nstorage = {{ key_file = {:?} }}\n\
             root = {{ key_file = {:?} }}\n[storage]\nreserve = \"0 B\"\n[archive]\nenabled = false\n\
             [members]\nreplace_silent_after = \"{silence_ms}ms\"\n\
             [privacy]\nminute = \"{}ms\"\n[outbox]\nunit = {:?}\nafter = \"1s\"\n[chunks]\n{}[raft]\ntimers = {:?}\nsnapshot_entries = {}\n",
            at("data"),
            self.address(place, PEER),
            at("node.crt"),
            at("node.key"),
            at("ca.crt"),
            at("storage.key"),
            at("root.key"),
            // Seven days last ten seconds.
            self.options.pace,
            clinic.slug(clinic.home_of(usize::try_from(id).unwrap_or(0))),
            chunks(self.options.pace),
            if self.options.lan { "lan" } else { "wan" },
            // Every other pair of seeds makes many snapshots, and sends them to nodes that were away for a moment.
            if (self.options.seed / 2).is_multiple_of(2) { 400 } else { 100 },
        );
        fs::write(directory.join("config.toml"), text)
    }

    fn config(directory: &Path) -> anyhow::Result<Config> {
        let file = directory.join("config.toml");
        let sources = Sources { file: &file, environment: &BTreeMap::new(), flags: &[] };
        Ok(config::load(&sources)?)
    }

    /// Whoever is at a host, from its start to its end.
    async fn run(self, place: u64) -> anyhow::Result<()> {
        let tenant = self.tenants.borrow().get(&place).copied();
        match tenant {
            Some(Tenant::Node(id)) => self.run_node(id, place).await,
            Some(Tenant::Twin) => self.run_twin(place).await,
            None => Ok(()),
        }
    }

    async fn run_node(&self, id: u64, place: u64) -> anyhow::Result<()> {
        let machine = &self.machines[&id];
        let platform = machine.platform(machine, self.network_at(place));
        let config = Self::config(&self.directory(id))?;
        if self.joined.get() < id {
            self.join(id, &config, &platform).await?;
        } else if !config.node.data_dir.exists() {
            self.join_anew(id, &config, &platform).await?;
        }
        let app = loop {
            match App::start(&config, &platform).await {
                Ok(app) => break app,
                // With a clock that is years out no certificate is valid. Whoever watches over it tries again.
                Err(_) if machine.skew_ms.load(Ordering::Relaxed) != 0 => tokio::time::sleep(WATCHED_EVERY).await,
                Err(error) => {
                    self.stopped.borrow_mut().push((id, format!("it does not start: {error:#}")));
                    return Ok(());
                }
            }
        };
        let running = Running {
            consensus: app.consensus().clone(),
            state: Arc::clone(app.state()),
            runtime: Handle::current(),
            since: turmoil::sim_elapsed().unwrap_or_default(),
        };
        let listed = Listed::new(&self.running, id, running);
        let reason = app.fatal().await.to_string();
        drop(listed);
        self.stopped.borrow_mut().push((id, reason));
        Ok(())
    }

    /// A copy of a node: the network may refuse it at any time, and nobody misses it.
    async fn run_twin(&self, place: u64) -> anyhow::Result<()> {
        let twin = self.twin.borrow().as_ref().map(|twin| (Arc::clone(&twin.machine), twin.directory.clone()));
        let (machine, directory) = twin.context("nobody made a copy")?;
        let platform = machine.platform(&machine, self.network_at(place));
        if let Ok(app) = App::start(&Self::config(&directory)?, &platform).await {
            let _ = app.fatal().await;
        }
        Ok(())
    }

    /// Whether it is a member, and votes if it is to.
    pub(super) fn is_settled(&self, id: u64) -> bool {
        let votes = id <= self.options.voters();
        let running = self.running.borrow();
        running.values().any(|node| {
            let status = node.status_now();
            let number = self.machines[&id].number();
            status.leads() && !status.changing && status.member(number).is_some_and(|member| member.voter || !votes)
        })
    }

    /// Whether every node is what it is to be, and nobody else is a member.
    pub(crate) fn is_whole(&self) -> bool {
        let running = self.running.borrow();
        let leaders = running.values().map(Running::status_now).filter(Status::leads);
        let members = leaders.max_by_key(|status| status.term).map_or(0, |status| status.members.len());
        drop(running);
        u64::try_from(members) == Ok(self.options.nodes) && (1..=self.options.nodes).all(|id| self.is_settled(id))
    }

    /// A program's or an operator's way to all nodes, beginning with another one for each `nth`. On a host.
    pub(crate) fn way(&self, kind: Kind, nth: u64) -> anyhow::Result<Way> {
        let directory = self.options.directory.join("identities");
        let paths = CredentialsPaths {
            certificate: directory.join(format!("{}.crt", kind.as_str())),
            key: directory.join(format!("{}.key", kind.as_str())),
            roots: directory.join("ca.crt"),
        };
        let credentials = Credentials::load(&paths, SystemTime::now())?;
        let tls = ClientTls::new(Arc::new(credentials), TlsVersions::Only13).with_network(sockets::network());
        let hosts = || self.machines.keys();
        let at = |port| -> Vec<String> { hosts().map(|id| self.address(*id, port)).collect() };
        let way = Way::with_tls(&tls, &at(PUBLIC), &tls, &at(ADMIN), &options())?;
        Ok(way.spread(usize::try_from(nth).unwrap_or(0)))
    }

    /// The machine whose node leads the highest term, even if it is cut off. Outside of all hosts.
    pub(crate) fn leader(&self) -> Option<u64> {
        self.leader_by(Running::status)
    }

    /// The machine whose node leads, as a majority knows.
    pub(super) fn leader_now(&self) -> Option<u64> {
        self.leader_by(Running::status_now)
    }

    /// When the leader started.
    pub(super) fn leader_since(&self) -> Option<Duration> {
        let running = self.running.borrow();
        self.leader_now().and_then(|id| running.get(&id)).map(|node| node.since)
    }

    fn leader_by(&self, status: impl Fn(&Running) -> Status) -> Option<u64> {
        let running = self.running.borrow();
        let leaders = running.iter().map(|(id, node)| (*id, status(node))).filter(|(_, status)| status.leads());
        leaders.max_by_key(|(_, status)| status.term).map(|(id, _)| id)
    }

    /// Deletion epochs so far: one for each command that condemned chunks.
    pub(crate) fn burials(&self) -> u64 {
        let epoch = |node: &Running| rows::images_head(node.view()).map_or(0, |head| head.epoch);
        self.running.borrow().values().map(epoch).max().unwrap_or(0)
    }

    /// Nothing passes from the first node of each pair to the second.
    pub(crate) fn cut(&self, sim: &Sim<'static>, links: &BTreeSet<(u64, u64)>) {
        let links: Vec<(u64, u64)> = links.iter().map(|(from, to)| (self.place(*from), self.place(*to))).collect();
        for (from, to) in &links {
            sim.partition_oneway(host(*from), host(*to));
        }
        if self.options.cuts_are_silent() {
            self.silent.set(links.iter().map(|(from, to)| (self.addresses[from], self.addresses[to])).collect());
        }
    }

    /// What one node sends another, and the other way, waits until links are set anew.
    pub(crate) fn hold(&self, sim: &Sim<'static>, one: u64, other: u64) {
        sim.hold(host(self.place(one)), host(self.place(other)));
    }

    /// Cuts a node's power.
    pub(crate) fn crash(&self, sim: &mut Sim<'static>, id: u64, random: &mut StdRng) {
        sim.crash(host(self.place(id)));
        self.machines[&id].lose_power(random);
    }

    /// The data directory of a node.
    pub(super) fn data(&self, id: u64) -> PathBuf {
        self.directory(id).join("data")
    }

    /// Where a node keeps its chunks.
    pub(crate) fn chunk_directory(&self, id: u64) -> PathBuf {
        self.data(id).join("chunks")
    }

    /// Flips a bit of a chunk of a node, if it has one that another node has as well.
    pub(crate) fn rot(&self, id: u64, chance: &mut Chance) -> bool {
        let others: Vec<PathBuf> =
            self.machines.keys().filter(|it| **it != id).map(|it| self.chunk_directory(*it)).collect();
        let directory = self.chunk_directory(id);
        let is_flipped = rot::flip(&directory, &others, chance).expect("a chunk file is whole or not there");
        self.machines[&id].chunks.rotted(&rot::rotten(&directory).expect("the directory was just read"));
        is_flipped
    }

    /// Starts it again.
    pub(crate) fn bounce(&self, sim: &mut Sim<'static>, id: u64) {
        sim.bounce(host(self.place(id)));
    }

    /// A stream of chance of its own.
    pub(crate) fn random(&self, stream: u64) -> StdRng {
        StdRng::seed_from_u64(self.options.seed ^ stream << 32)
    }
}

/// Simulated connections never send again what was lost: only keep-alive frees one that hangs.
fn options() -> ConnectOptions {
    let mut options = ConnectOptions::default();
    options.channel.connect_timeout = Duration::from_secs(1);
    options.channel.keep_alive_interval = Duration::from_secs(1);
    options.channel.keep_alive_timeout = Duration::from_secs(1);
    options.retry.attempt_timeout = Duration::from_secs(3);
    options
}

fn write_private(path: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    let mut file = fs::OpenOptions::new().write(true).create_new(true).mode(0o600).open(path)?;
    file.write_all(bytes)?;
    Ok(())
}
