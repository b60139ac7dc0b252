//! Makes nodes members as an operator does: a CA and identities, `init` for the first node, and tokens and `plantaod join` for the others.

use super::layout::{self, Endpoints, NodeFiles, NodeSpec};
use super::node::Node;
use super::{CLUSTER_TIME_MAX, ClusterOptions, Error, LocalCluster, process, sleep_or_time_out};
use plantao_net::identity::{ClientRole, Identity, IdentityScope, Slug};
use plantao_net::pki;
use plantao_net::pki::{CertificateAuthority, CertificateTerms, SubjectName};
use plantao_proto::admin::v1 as admin;
use std::fs::{self, DirBuilder};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::time::{Instant, SystemTime};

impl LocalCluster {
    /// Creates a cluster with a CA and identities but no nodes in `directory`, which must be absent or empty. The rest of
    /// [`Self::create`] can follow step by step, with [`Self::prepare_node`], [`Self::admit_node`] and [`Self::start`].
    pub fn create_empty(directory: &Path, options: &ClusterOptions) -> Result<Self, Error> {
        let directory = prepare_node(directory)?;
        let ca = CertificateAuthority::create(&options.cluster, &directory.join("authority"), SystemTime::now())
            .map_err(Error::Pki)?;
        let cluster = Self {
            program: options.program.clone(),
            cluster: options.cluster.clone(),
            relay_node: None,
            links: None,
            last_crash: Default::default(),
            timers: options.timers,
            settings: options.settings.clone(),
            nodes: Vec::new(),
            directory,
        };
        cluster.issue_identities(&ca)?;
        Ok(cluster)
    }

    /// Creates the directory, keys and configuration of a node that is not a member yet, and returns its position.
    pub fn prepare_node(&mut self, spec: NodeSpec, endpoints: Endpoints) -> Result<usize, Error> {
        let files = NodeFiles::in_cluster(&self.directory, &spec.name);
        files.write(&spec, &endpoints, self.timers)?;
        self.nodes.push(Node { spec, id: 0, endpoints, files, wrapper: Vec::new(), has_proxy: false, running: None });
        Ok(self.nodes.len() - 1)
    }

    /// Like [`Self::prepare_node`], with free ports on 127.0.0.1.
    pub fn prepare_on_loopback(&mut self, spec: NodeSpec) -> Result<usize, Error> {
        let of = |bound: &Endpoints| [bound.public, bound.admin, bound.peer, bound.metrics, bound.called_at];
        let taken: Vec<u16> =
            self.nodes.iter().flat_map(|node| of(&node.endpoints)).map(|bound| bound.port()).collect();
        let endpoints = layout::pick_endpoints(1, &taken)?.pop().ok_or(Error::NoPorts)?;
        self.prepare_node(spec, endpoints)
    }

    /// Makes a prepared node a member, as an operator does: the first with `init`, any other with a token and `plantaod join`. Afterwards
    /// the node has its certificate, but is not started.
    pub async fn admit_node(&mut self, position: usize) -> Result<(), Error> {
        if position == 0 {
            return self.init_first_node().await;
        }
        let NodeSpec { keyed, voter, .. } = self.node_mut(position)?.spec;
        let deadline = Instant::now() + CLUSTER_TIME_MAX;
        let token = loop {
            match self.create_join_token(keyed, voter).await {
                // The cluster is busy or electing a leader. A retry is safe, because a token that nobody received just expires.
                Err(Error::Call(plantao_client::Error::Unavailable(_))) => {
                    sleep_or_time_out(deadline, "a join token").await?;
                }
                answer => break answer?,
            }
        };
        self.join_with_token(position, &token).await.map(drop)
    }

    /// Issues a further certificate into `identities/<file>.{crt,key}`, for [`Self::context`].
    pub fn issue_certificate(&self, file: &str, unit: IdentityScope, kind: ClientRole) -> Result<(), Error> {
        self.issue_identity(&self.ca()?, file, unit, kind)
    }

    async fn init_first_node(&mut self) -> Result<(), Error> {
        let recovery = self.recovery_file();
        self.issue_node_certificate(0, Identity::Node { cluster: self.cluster.clone(), id: 1 }, "node")?;
        let cluster = self.cluster.to_string();
        let recovery = path_as_str(&recovery)?.to_owned();
        let mut arguments = vec!["--cluster", &cluster, "--recovery-file", &recovery];
        // `init` needs the settings too, because they decide the cluster's format level.
        let settings = self.settings.clone();
        arguments.extend(settings.iter().flat_map(|setting| ["--set", setting]));
        let program = self.program_of(0)?;
        let node = self.node_mut(0)?;
        process::run_to_completion(&program, &node.spec.name, &node.files, "init", &arguments).await?;
        node.id = 1;
        Ok(())
    }

    /// Creates a join token for one node, as an operator. The first node must be running.
    pub async fn create_join_token(&self, keyed: bool, voter: bool) -> Result<String, Error> {
        let cluster = self.admin_client(|node| node.id == 1)?;
        let admin = cluster.admin_nodes().first().ok_or(Error::NoSuchNode)?;
        let request = admin::CreateJoinTokenRequest { keyed, voter, lifetime_ms: 0 };
        Ok(admin.create_join_token(request).await.map_err(Error::Call)?.token)
    }

    /// Spends a token for a prepared node and issues its certificate. Returns the output of `plantaod join`.
    ///
    /// # Errors
    /// [`Error::Exited`] if the cluster refuses. The node stays prepared.
    pub async fn join_with_token(&mut self, position: usize, token: &str) -> Result<Vec<String>, Error> {
        let name: Slug = self.node_mut(position)?.spec.name.parse().map_err(|_| Error::NoSuchNode)?;
        // Reuse the certificate from an earlier attempt.
        if !self.nodes[position].files.tls.join("new.crt").exists() {
            self.issue_node_certificate(position, Identity::NewNode { cluster: self.cluster.clone(), name }, "new")?;
        }
        // A node that rejoins in its old position cannot admit itself.
        let may_admit =
            |other: usize| other != position && self.relay_node.is_none_or(|relay_node| relay_node == other);
        let mut others =
            self.nodes.iter().enumerate().filter(|(other, node)| may_admit(*other) && node.running.is_some());
        let peer = others.next().map(|(_, node)| node.endpoints.called_at.to_string()).ok_or(Error::NoSuchNode)?;
        let program = self.program_of(position)?;
        let node = &mut self.nodes[position];
        layout::write_private_file(&node.files.token, token.as_bytes())?;
        let new = |extension| node.files.tls.join(format!("new.{extension}"));
        let (certificate, key) = (new("crt"), new("key"));
        let mut arguments = vec![
            "--no-lock",
            "--peer",
            &peer,
            "--token-file",
            path_as_str(&node.files.token)?,
            "--certificate",
            path_as_str(&certificate)?,
            "--key",
            path_as_str(&key)?,
        ];
        arguments.extend(self.relay_node.map(|_| "--call-later"));
        let output = process::run_to_completion(&program, &node.spec.name, &node.files, "join", &arguments).await;
        // Spent or refused, the token has no further use.
        fs::remove_file(&node.files.token).map_err(Error::for_file("remove", &node.files.token))?;
        let output = output?;
        node.id = output
            .iter()
            .find_map(|line| line.strip_prefix("node ")?.split_ascii_whitespace().next()?.parse().ok())
            .ok_or_else(|| Error::UnexpectedOutput {
                node: node.spec.name.clone(),
                command: "join",
                line: output.last().cloned().unwrap_or_default(),
            })?;
        let id = node.id;
        self.issue_node_certificate(position, Identity::Node { cluster: self.cluster.clone(), id }, "node")?;
        Ok(output)
    }

    /// Records that the caller joined a prepared node by other means, which gave the node this id and its certificate.
    pub fn record_joined(&mut self, position: usize, id: u64) -> Result<(), Error> {
        self.node_mut(position)?.id = id;
        Ok(())
    }

    /// Loads this cluster's CA.
    pub fn ca(&self) -> Result<CertificateAuthority, Error> {
        CertificateAuthority::open(&self.directory.join("authority")).map_err(Error::Pki)
    }

    fn issue_node_certificate(&self, position: usize, identity: Identity, file: &str) -> Result<(), Error> {
        let node = self.nodes.get(position).ok_or(Error::NoSuchNode)?;
        let names = vec![SubjectName::Ip(node.endpoints.peer.ip())];
        let request = pki::LeafSpec { identity, names, terms: CertificateTerms::default() };
        let file: Slug = file.parse().map_err(|_| Error::NoSuchNode)?;
        self.ca()?.issue(&request, &node.files.tls, &file, SystemTime::now()).map_err(Error::Pki)?;
        Ok(())
    }

    fn issue_identities(&self, ca: &CertificateAuthority) -> Result<(), Error> {
        for (file, kind) in
            [("sistema", ClientRole::Integration), ("operador", ClientRole::Operator), ("auditor", ClientRole::Auditor)]
        {
            self.issue_identity(ca, file, IdentityScope::Cluster, kind)?;
        }
        Ok(())
    }

    fn issue_identity(
        &self,
        ca: &CertificateAuthority,
        file: &str,
        unit: IdentityScope,
        kind: ClientRole,
    ) -> Result<(), Error> {
        let name: Slug = file.parse().map_err(|_| Error::NoSuchNode)?;
        let identity = Identity::Unit { cluster: self.cluster.clone(), unit, kind, name: name.clone() };
        let request = pki::LeafSpec { identity, names: Vec::new(), terms: CertificateTerms::default() };
        let into = self.directory.join("identities");
        ca.issue(&request, &into, &name, SystemTime::now()).map_err(Error::Pki)?;
        Ok(())
    }
}

/// Creates the directory or accepts an empty one, and returns its absolute path.
fn prepare_node(directory: &Path) -> Result<PathBuf, Error> {
    DirBuilder::new().recursive(true).mode(0o700).create(directory).map_err(Error::for_file("make", directory))?;
    let directory = fs::canonicalize(directory).map_err(Error::for_file("find", directory))?;
    path_as_str(&directory)?;
    let mut entries = fs::read_dir(&directory).map_err(Error::for_file("list", &directory))?;
    if entries.next().is_some() {
        return Err(Error::NotACluster { path: directory });
    }
    Ok(directory)
}

fn path_as_str(path: &Path) -> Result<&str, Error> {
    path.to_str().ok_or_else(|| Error::PathNotText { path: path.to_owned() })
}
