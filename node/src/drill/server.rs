//! The simulated new server of a drill. It listens on loopback and has its own CA, so it and the real cluster cannot talk to each
//! other. The secret of its slots exists only in the process, so files left by a power cut are unreadable.

use plantao_client::{Cluster, ConnectOptions};
use plantao_net::config::Context;
use plantao_net::identity::{ClientRole, Identity, IdentityScope, Slug};
use plantao_net::pki::{CertificateAuthority, CertificateTerms, IssuedLeaf, LeafSpec};
use plantao_node_app::config::{self, Config};
use plantao_node_store::crypto::SlotSource;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::Path;
use std::time::SystemTime;

/// The paths and the slots are set afterwards. The real node watches the disk space, so the drill's node keeps no reserve.
const SETTINGS: &str = r#"
node = { data_dir = "/data", name = "drill", site = "drill", country = "BR", medium = "drill", peer_address = "127.0.0.1:1" }
listen = { public = "127.0.0.1:0", admin = "127.0.0.1:0", peer = "127.0.0.1:0" }
tls = { certificate = "/tls/node.crt", key = "/tls/node.key", roots = "/tls/ca.crt" }
slots = { storage = { credential = "storage" } }
storage = { reserve = "0 B" }
chunks = { reserve = "0 B" }
raft = { timers = "lan" }
archive = { enabled = false }
drills = { monthly = false }
"#;

pub(super) struct DrillServer {
    pub(super) config: Config,
    cluster: Slug,
    client: IssuedLeaf,
}

impl DrillServer {
    pub(super) fn create(directory: &Path, cluster: &str) -> anyhow::Result<Self> {
        let (cluster, now): (Slug, _) = (cluster.parse()?, SystemTime::now());
        let ca = CertificateAuthority::create(&cluster, &directory.join("authority"), now)?;
        let issue = |identity, file: &str| {
            let request = LeafSpec { identity, names: Vec::new(), terms: CertificateTerms::default() };
            anyhow::Ok(ca.issue(&request, &directory.join("tls"), &file.parse()?, now)?)
        };
        let node = issue(Identity::Node { cluster: cluster.clone(), id: 1 }, "node")?;
        let unit = IdentityScope::Cluster;
        let kind = ClientRole::Integration;
        let client = issue(Identity::Unit { cluster: cluster.clone(), unit, kind, name: "drill".parse()? }, "client")?;
        let file = directory.join("plantaod.toml");
        std::fs::write(&file, SETTINGS)?;
        let mut config =
            config::load_config(&config::ConfigSources { file: &file, environment: &BTreeMap::new(), flags: &[] })?;
        config.node.data_dir = directory.join("data");
        (config.tls.certificate, config.tls.key, config.tls.roots) = (node.certificate, node.key, node.roots);
        (config.slots.storage, config.slots.root) = (SlotSource::Process, Some(SlotSource::Process));
        config.listen.metrics = None;
        Ok(Self { config, cluster, client })
    }

    /// Connects to the restored node as clinic software would.
    pub(super) fn connect(&self, address: SocketAddr) -> anyhow::Result<Cluster> {
        let context = Context {
            cluster: self.cluster.to_string(),
            endpoints: vec![address.to_string()],
            ca: self.client.roots.clone(),
            cert: self.client.certificate.clone(),
            key: self.client.key.clone(),
            ..Context::default()
        };
        Ok(Cluster::open(&context, &ConnectOptions::default())?)
    }
}
