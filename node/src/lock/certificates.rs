//! Replaces the certificates whose keys have been on this server's disk, and revokes the former ones.

use super::ServerToLock;
use crate::bootstrap::unseal::obtain_recovery_key;
use crate::key_store::unlock_code::check_file_off_server;
use crate::setup::{ServiceUser, ask_for_ca_drive, local_address};
use anyhow::{Context as _, Result, ensure};
use futures_util::future::BoxFuture;
use plantao_client::{Cluster, ConnectOptions, Error};
use plantao_net::config::{Context, ContextsFile};
use plantao_net::pki::{CertificateAuthority, CertificateTerms, IssuedCertificate, KeyWithCsr, LeafSpec, Passphrase};
use plantao_net::system::key_store::KeyFolder;
use plantao_net::transport::{CertificateFailure, CredentialsPaths, Leaf};
use plantao_node_raft::transport::replace_credentials;
use plantao_proto::admin::v1::Certificate;
use plantao_text::{Phrase, text};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::{Duration, Instant, SystemTime};
use tokio::time::sleep;

const START_TIME_MAX: Duration = Duration::from_secs(120);
const NO_CLUSTER: Phrase = Phrase("server-locking-needs-server-node");

impl ServerToLock<'_> {
    pub(super) fn open_ca(&self) -> Result<CertificateAuthority> {
        let medium = ask_for_ca_drive(self.arguments.ca.clone(), self.console)?;
        let check =
            |path| if self.is_trial() { Ok(()) } else { check_file_off_server(path, self.config_and_data_paths()) };
        let ca = CertificateAuthority::open(&medium)?;
        if !ca.is_protected() {
            return check(&medium).map(|()| ca);
        }
        let file = self.arguments.recovery_file.as_deref();
        file.map(check).transpose()?;
        let phrase = obtain_recovery_key(file, Phrase("server-ca-encrypted-and-needs-recovery"))?;
        Ok(CertificateAuthority::open_with_passphrase(&medium, Some(Passphrase::new(&phrase.to_text())))?)
    }

    /// Returns the credentials that an installation creates: for the node, its web app, and the operator named after the node.
    pub(super) fn own_credentials(&self) -> Result<Vec<CredentialsPaths>> {
        let tls = &self.config.tls;
        let node =
            CredentialsPaths { certificate: tls.certificate.clone(), key: tls.key.clone(), roots: tls.roots.clone() };
        let identity = Leaf::read(&tls.certificate)?.identity;
        let operator = LeafSpec::for_operator(identity.cluster(), &self.config.node.name.parse()?).identity;
        let is_operator = |context: &Context| Leaf::read(&context.cert).is_ok_and(|leaf| leaf.identity == operator);
        let own = load_cli_contexts()?.into_iter().find(is_operator);
        let own = own.map(|it| CredentialsPaths { certificate: it.cert, key: it.key, roots: it.ca });
        Ok([node].into_iter().chain(self.web_app().credentials()).chain(own).collect())
    }

    /// Returns the keys of this user's CLI contexts that lie on the disk, outside the key store.
    pub(super) fn cli_keys_on_disk(&self) -> Result<BTreeSet<PathBuf>> {
        let keys =
            load_cli_contexts()?.into_iter().flat_map(|context| context.admin_key.into_iter().chain([context.key]));
        Ok(keys.filter(|key| key.exists() && KeyFolder::of_key_file(key).is_none()).collect())
    }
}

fn load_cli_contexts() -> Result<Vec<Context>> {
    let path = std::path::absolute(ContextsFile::default_path()?)?;
    let all = ContextsFile::load_or_empty(&path)?;
    all.contexts.keys().map(|name| Ok(all.get(Some(name), &path).map(|(_, context)| context)?)).collect()
}

impl ServerToLock<'_> {
    /// Fails if [`Self::replace_certificates`] could not begin.
    pub(super) async fn check_cluster_reachable(&self, ca: &CertificateAuthority) -> Result<()> {
        self.own_credentials()?.iter().try_for_each(|paths| renewal_request_for(ca, paths).map(drop))?;
        let (cluster, own) = self.connect(ca)?;
        revoke_own_certificate(&cluster, &own).await.context(NO_CLUSTER)
    }

    pub(super) async fn replace_certificates(&self, ca: &CertificateAuthority, service: &ServiceUser) -> Result<()> {
        let (cluster, own) = self.connect(ca)?;
        let mut new = Vec::new();
        for paths in self.own_credentials()? {
            let key = KeyWithCsr::new(None)?;
            let signed = ca.sign_request(key.request_pem(), &renewal_request_for(ca, &paths)?, SystemTime::now())?;
            with_retries(|| cluster.admit_certificate((&signed.record).into())).await.context(NO_CLUSTER)?;
            new.push((paths, key, signed));
        }
        // Stop the node first, because the revocation would end its open connections.
        let stopped = ServiceUser::stop_node(&self.config_file, &self.config).await?;
        let replaced = new.iter().try_for_each(|(paths, key, signed)| {
            replace_credentials(paths, key.key_pem().as_bytes(), signed.certificate_pem.as_bytes())
        });
        drop(stopped);
        service.start_node(&self.config_file, &self.config, self.console).await?;
        replaced?;

        let known = with_retries(|| cluster.certificates()).await?.into_iter().filter_map(|known| known.certificate);
        let issued = ca.issued_certificates()?;
        let mut former =
            BTreeMap::from_iter(issued.iter().map(Certificate::from).chain(known).map(|one| (one.serial.clone(), one)));
        let current = Vec::from_iter(new.iter().map(|(.., signed)| &signed.record).chain([&own]));
        // The installation's operator may have its key in another user's home, where this command has not found it.
        let operator = LeafSpec::for_operator(ca.cluster(), &self.config.node.name.parse()?).identity.to_string();
        let is_replaced = |identity: &String| current.iter().any(|record| record.identity == *identity);
        former.retain(|serial, one| {
            (one.identity == operator || is_replaced(&one.identity))
                && current.iter().all(|record| record.serial != *serial)
        });
        if former.values().any(|one| !is_replaced(&one.identity)) {
            self.console.print_line(text!("lock-operator-revoked", name = self.config.node.name));
        }
        with_retries(|| cluster.revoke_certificates(former.values().cloned().collect())).await.context(NO_CLUSTER)?;
        revoke_own_certificate(&cluster, &own).await
    }

    /// Connects to the cluster as an operator. Most units have no operator certificate, so the command issues one whose key stays
    /// in this process.
    fn connect(&self, ca: &CertificateAuthority) -> Result<(Cluster, IssuedCertificate)> {
        let node = Leaf::read(&self.config.tls.certificate)?.identity;
        ensure!(node.cluster() == ca.cluster(), Phrase("server-ca-of-another-cluster"));
        let name = format!("lock-{}", node.node_id().unwrap_or_default()).parse()?;
        let memory = tempfile::tempdir_in("/dev/shm")?;
        let request = LeafSpec { terms: CertificateTerms::default(), ..LeafSpec::for_operator(ca.cluster(), &name) };
        let issued = ca.issue(&request, memory.path(), &name, SystemTime::now())?;
        let context = Context {
            cluster: ca.cluster().to_string(),
            endpoints: vec![local_address(self.config.listen.public).to_string()],
            admin_endpoints: vec![local_address(self.config.listen.admin).to_string()],
            ca: issued.roots,
            cert: issued.certificate,
            key: issued.key,
            ..Context::default()
        };
        Ok((Cluster::open(&context, &ConnectOptions::default())?, issued.record))
    }
}

fn renewal_request_for(ca: &CertificateAuthority, paths: &CredentialsPaths) -> Result<LeafSpec> {
    let serial = Leaf::read(&paths.certificate)?.serial;
    let record = ca.issued_certificates()?.into_iter().find(|record| record.serial == serial);
    let record = record.with_context(|| text!("server-ca-not-issued", file = paths.certificate.display()))?;
    Ok(LeafSpec::from_record(&record)?)
}

/// Revokes the command's own certificate. The node may close the connection before it responds, and refuses the next connection.
async fn revoke_own_certificate(cluster: &Cluster, own: &IssuedCertificate) -> Result<()> {
    let Err(error) = cluster.revoke_certificates(vec![own.into()]).await else { return Ok(()) };
    for node in cluster.admin_nodes() {
        if let Some(CertificateFailure::Revoked) = cluster.diagnose_certificates_at(node.address()).await {
            return Ok(());
        }
    }
    Err(error.into())
}

/// Retries `call` for a while, because a node that has just started verifies its rows first.
async fn with_retries<'a, T>(call: impl Fn() -> BoxFuture<'a, Result<T, Error>>) -> Result<T, Error> {
    let started_at = Instant::now();
    loop {
        match call().await {
            Err(Error::Unavailable(_)) if started_at.elapsed() < START_TIME_MAX => sleep(Duration::from_secs(1)).await,
            answer => return answer,
        }
    }
}
