//! The files of a local cluster: its nodes, ports, configurations and keys.

use super::Error;
use serde::{Deserialize, Serialize};
use std::fs::{self, DirBuilder, OpenOptions};
use std::io::Write;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use zeroize::Zeroizing;

/// Nodes get ports below Linux's ephemeral range, so that no outgoing connection can take the port of a node that is briefly
/// down.
const PORTS: std::ops::Range<u16> = 20_000..32_000;

/// The size limit of `network.json`.
const DESCRIPTION_BYTES_MAX: u64 = 64 << 10;

/// Raft timers, as in `raft.timers`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum Timers {
    /// 250/800/1200 ms.
    Wan,
    /// 100/400/600 ms.
    Lan,
}

impl Timers {
    /// Returns the value as written in a configuration file.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Wan => "wan",
            Self::Lan => "lan",
        }
    }
}

/// Engine of a node's state, as in `storage.engine`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Engine {
    /// The default engine on units.
    Fjall,
    /// The default engine on the off-site node.
    Sled,
}

impl Engine {
    /// Returns the value as written in a configuration file.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Fjall => "fjall",
            Self::Sled => "sled",
        }
    }
}

/// The description of a node to create.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NodeSpec {
    /// The node's name in the cluster, and the name of its directory.
    pub name: String,
    /// The site at which the node stands.
    pub site: String,
    /// The storage medium that holds the node's copies.
    pub medium: String,
    pub engine: Engine,
    /// Whether the node may decrypt content, and so gets a root key slot.
    pub keyed: bool,
    pub voter: bool,
    /// Whether the node should be the leader when it can.
    pub prefer_leader: bool,
}

impl NodeSpec {
    /// Describes a unit's node, which has the root key, votes, and is preferred as leader.
    pub fn unit(name: &str) -> Self {
        Self {
            name: name.to_owned(),
            site: name.to_owned(),
            medium: "ssd".to_owned(),
            engine: Engine::Fjall,
            keyed: true,
            voter: true,
            prefer_leader: true,
        }
    }

    /// Describes an off-site node, which votes, has no root key, and leads only as a last resort.
    pub fn off_site(name: &str) -> Self {
        Self { medium: "hdd".to_owned(), engine: Engine::Sled, keyed: false, prefer_leader: false, ..Self::unit(name) }
    }
}

/// The addresses on which a node listens.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Endpoints {
    /// The address for programs.
    pub public: SocketAddr,
    /// The address for operators.
    pub admin: SocketAddr,
    /// The address for other nodes.
    pub peer: SocketAddr,
    pub metrics: SocketAddr,
    /// The address that other nodes call: `peer`, or a proxy in front of it.
    pub called_at: SocketAddr,
}

/// Picks four free ports on 127.0.0.1 for each of `count` nodes. It avoids the ports in `taken`, whose nodes may be
/// stopped. The ports stay bound until all are found, and are then released. If another process takes one before the
/// node starts, the node reports that.
pub(super) fn pick_endpoints(count: usize, taken: &[u16]) -> Result<Vec<Endpoints>, Error> {
    let mut seed = [0; 2];
    getrandom::fill(&mut seed).map_err(Error::Randomness)?;
    let span = PORTS.end - PORTS.start;
    let start = u16::from_le_bytes(seed) % span;
    let mut held = Vec::new();
    for step in 0..span {
        if held.len() == count * 4 {
            break;
        }
        let port = PORTS.start + (start + step) % span;
        if taken.contains(&port) {
            continue;
        }
        if let Ok(listener) = TcpListener::bind(("127.0.0.1", port)) {
            held.push((port, listener));
        }
    }
    let ports: Vec<u16> = held.iter().map(|(port, _)| *port).collect();
    if ports.len() < count * 4 {
        return Err(Error::NoPorts);
    }
    let at = |port: u16| SocketAddr::from((Ipv4Addr::LOCALHOST, port));
    let endpoints = |&[public, admin, peer, metrics]: &[u16; 4]| Endpoints {
        public: at(public),
        admin: at(admin),
        peer: at(peer),
        metrics: at(metrics),
        called_at: at(peer),
    };
    Ok(ports.as_chunks().0.iter().map(endpoints).collect())
}

/// The paths of a node's files.
#[derive(Clone, Debug)]
pub(super) struct NodeFiles {
    pub(super) directory: PathBuf,
    pub(super) config: PathBuf,
    pub(super) tls: PathBuf,
    pub(super) keys: PathBuf,
    pub(super) data: PathBuf,
    pub(super) log: PathBuf,
    pub(super) token: PathBuf,
}

impl NodeFiles {
    pub(super) fn in_cluster(cluster_dir: &Path, name: &str) -> Self {
        let directory = cluster_dir.join("nodes").join(name);
        Self {
            config: directory.join("config.toml"),
            tls: directory.join("tls"),
            keys: directory.join("keys"),
            data: directory.join("data"),
            log: directory.join("node.log"),
            token: directory.join("token"),
            directory,
        }
    }

    /// Creates the directories, the keys and the configuration. The node creates its data directory itself.
    pub(super) fn write(&self, spec: &NodeSpec, endpoints: &Endpoints, timers: Timers) -> Result<(), Error> {
        for directory in [&self.tls, &self.keys] {
            let made = DirBuilder::new().recursive(true).mode(0o700).create(directory);
            made.map_err(Error::for_file("make", directory))?;
        }
        let storage = self.keys.join("storage.key");
        write_random_key(&storage)?;
        let root = self.keys.join("root.key");
        if spec.keyed {
            write_random_key(&root)?;
        }
        let config = Config {
            node: NodeSection {
                data_dir: &self.data,
                name: &spec.name,
                site: &spec.site,
                country: "BR",
                medium: &spec.medium,
                peer_address: endpoints.called_at,
            },
            listen: ListenSection {
                public: endpoints.public,
                admin: endpoints.admin,
                peer: endpoints.peer,
                metrics: endpoints.metrics,
            },
            tls: TlsSection {
                certificate: self.tls.join("node.crt"),
                key: self.tls.join("node.key"),
                roots: self.tls.join("ca.crt"),
            },
            slots: SlotsSection {
                storage: KeyFile { key_file: storage },
                root: spec.keyed.then_some(KeyFile { key_file: root }),
            },
            storage: StorageSection { engine: spec.engine },
            raft: RaftSection { timers, prefer_leader: spec.prefer_leader },
        };
        let text = toml::to_string(&config).map_err(|_| Error::PathNotText { path: self.directory.clone() })?;
        write_private_file(&self.config, text.as_bytes())
    }
}

#[derive(Serialize)]
struct Config<'a> {
    node: NodeSection<'a>,
    listen: ListenSection,
    tls: TlsSection,
    slots: SlotsSection,
    storage: StorageSection,
    raft: RaftSection,
}

#[derive(Serialize)]
struct NodeSection<'a> {
    data_dir: &'a Path,
    name: &'a str,
    site: &'a str,
    country: &'a str,
    medium: &'a str,
    peer_address: SocketAddr,
}

#[derive(Serialize)]
struct ListenSection {
    public: SocketAddr,
    admin: SocketAddr,
    peer: SocketAddr,
    metrics: SocketAddr,
}

#[derive(Serialize)]
struct TlsSection {
    certificate: PathBuf,
    key: PathBuf,
    roots: PathBuf,
}

#[derive(Serialize)]
struct SlotsSection {
    storage: KeyFile,
    #[serde(skip_serializing_if = "Option::is_none")]
    root: Option<KeyFile>,
}

#[derive(Serialize)]
struct KeyFile {
    key_file: PathBuf,
}

#[derive(Serialize)]
struct StorageSection {
    engine: Engine,
}

#[derive(Serialize)]
struct RaftSection {
    timers: Timers,
    prefer_leader: bool,
}

fn write_random_key(path: &Path) -> Result<(), Error> {
    let mut key = Zeroizing::new([0_u8; 32]);
    getrandom::fill(&mut *key).map_err(Error::Randomness)?;
    write_private_file(path, &*key)
}

/// Writes a new file that only its owner can read.
pub(super) fn write_private_file(path: &Path, bytes: &[u8]) -> Result<(), Error> {
    let file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(path);
    file.and_then(|mut file| file.write_all(bytes)).map_err(Error::for_file("write", path))
}

/// The content of `network.json`.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ClusterDescription {
    pub(super) cluster: String,
    pub(super) timers: Timers,
    pub(super) nodes: Vec<DescribedNode>,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct DescribedNode {
    pub(super) spec: NodeSpec,
    pub(super) id: u64,
    pub(super) endpoints: Endpoints,
}

impl ClusterDescription {
    pub(super) fn path(cluster_dir: &Path) -> PathBuf {
        cluster_dir.join("network.json")
    }

    pub(super) fn read(cluster_dir: &Path) -> Result<Self, Error> {
        let path = Self::path(cluster_dir);
        let metadata = fs::metadata(&path).map_err(|_| Error::NotACluster { path: cluster_dir.to_owned() })?;
        if metadata.len() > DESCRIPTION_BYTES_MAX {
            return Err(Error::NotACluster { path: cluster_dir.to_owned() });
        }
        let bytes = fs::read(&path).map_err(Error::for_file("read", &path))?;
        let description: Self = serde_json::from_slice(&bytes).map_err(|source| Error::Description { path, source })?;
        // Node names become paths, so a tampered file must not be able to point outside the directory.
        let plain = |node: &DescribedNode| node.spec.name.parse::<plantao_net::identity::Slug>().is_ok();
        if description.nodes.iter().all(plain) {
            Ok(description)
        } else {
            Err(Error::NotACluster { path: cluster_dir.to_owned() })
        }
    }

    pub(super) fn write(&self, cluster_dir: &Path) -> Result<(), Error> {
        let path = Self::path(cluster_dir);
        let bytes =
            serde_json::to_vec_pretty(self).map_err(|source| Error::Description { path: path.clone(), source })?;
        let temporary = cluster_dir.join("network.json.new");
        write_private_file(&temporary, &bytes)?;
        fs::rename(&temporary, &path).map_err(Error::for_file("write", &path))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    fn endpoints() -> Endpoints {
        let at = |port: u16| SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        Endpoints { public: at(1), admin: at(2), peer: at(3), metrics: at(4), called_at: at(5) }
    }

    #[test]
    fn ports_are_distinct_and_below_the_ephemeral_range() {
        let picked = pick_endpoints(3, &[]).unwrap();
        let mut all: Vec<u16> =
            picked.iter().flat_map(|at| [at.public, at.admin, at.peer, at.metrics]).map(|at| at.port()).collect();
        all.sort_unstable();
        all.dedup();
        assert_eq!(all.len(), 12);
        assert!(all.iter().all(|port| PORTS.contains(port)));
        // Ports in `taken` are avoided even though nobody listens on them.
        let taken: Vec<u16> = PORTS.collect();
        assert!(matches!(pick_endpoints(1, &taken), Err(Error::NoPorts)));
    }

    #[test]
    fn keys_are_private_and_an_off_site_node_gets_no_root_slot() {
        let dir = tempfile::tempdir().unwrap();
        for (spec, root) in [(NodeSpec::unit("centro"), true), (NodeSpec::off_site("cofre"), false)] {
            let files = NodeFiles::in_cluster(dir.path(), &spec.name);
            files.write(&spec, &endpoints(), Timers::Lan).unwrap();
            let text = fs::read_to_string(&files.config).unwrap();
            assert!(text.contains("timers = \"lan\"") && text.contains("peer_address = \"127.0.0.1:5\""), "{text}");
            assert_eq!(text.contains("root.key"), root, "{text}");
            assert_eq!(files.keys.join("root.key").exists(), root);
            let key = fs::metadata(files.keys.join("storage.key")).unwrap();
            assert_eq!((key.len(), key.permissions().mode() & 0o777), (32, 0o600));
            assert!(!files.data.exists());
        }
    }

    #[test]
    fn description_is_read_back_and_path_traversal_in_a_name_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        assert!(matches!(ClusterDescription::read(dir.path()), Err(Error::NotACluster { .. })));
        for (name, good) in [("centro", true), ("../x", false)] {
            let node = DescribedNode { spec: NodeSpec::unit(name), id: 1, endpoints: endpoints() };
            let description = ClusterDescription { cluster: "demo".to_owned(), timers: Timers::Wan, nodes: vec![node] };
            description.write(dir.path()).unwrap();
            let read = ClusterDescription::read(dir.path());
            assert_eq!(read.is_ok_and(|read| read.nodes[0].id == 1 && read.nodes[0].endpoints == endpoints()), good);
        }
    }
}
