//! Gives an operator access on this computer, using only the CA and the address of one node.
//!
//! Only an operator can admit a leased certificate. So an expiring certificate is issued first, and admits the leased one.

use crate::connect::OpenError;
use crate::{Cluster, ConnectOptions};
use plantao_net::config;
use plantao_net::config::{Context, ContextsFile, NodePorts};
use plantao_net::identity::Slug;
use plantao_net::pki::{CertificateAuthority, CertificateTerms, Error, LeafSpec};
use plantao_net::transport::CredentialsPaths;
use plantao_text::Phrase;
use std::path::Path;
use std::time::SystemTime;

/// The parameters for giving an operator access to a cluster.
#[derive(Debug)]
pub struct OperatorAccess<'a> {
    /// The name in the certificate.
    pub name: Slug,
    /// The address of any node of the cluster.
    pub node: NodePorts,
    /// The contexts file. Certificate and key go into a directory beside it.
    pub contexts: &'a Path,
    /// The connection options, which set how long to wait for the cluster.
    pub options: ConnectOptions,
}

/// Why the operator did not get permanent access.
#[derive(Debug, thiserror::Error)]
#[expect(missing_docs, reason = "the sources say it")]
pub enum AccessError {
    #[error(transparent)]
    CertificateAuthority(#[from] Error),
    #[error(transparent)]
    Contexts(#[from] config::Error),
    #[error(transparent)]
    Open(#[from] OpenError),
    /// The cluster did not admit the leased certificate. The saved context works for 30 days, enough for a quorum recovery.
    #[error("{}", Phrase("client-access-not-admitted"))]
    NotAdmitted(#[source] crate::Error),
}

impl OperatorAccess<'_> {
    /// Writes certificate, key and context, and makes that context the current one. Keeps a certificate that still works.
    pub async fn grant_access(&self, ca: &CertificateAuthority) -> Result<Cluster, AccessError> {
        let cluster = ca.cluster();
        let mut contexts = ContextsFile::load_or_empty(self.contexts)?;
        let directory = self.contexts.with_file_name(cluster.as_str());
        plantao_net::pki::check_file_name(&self.name)?;
        let issue = |terms| {
            let request = LeafSpec { terms, ..LeafSpec::for_operator(cluster, &self.name) };
            ca.prepare_replacement_leaf(&request, &directory, &self.name, SystemTime::now())?.write()
        };
        let files = CredentialsPaths::in_directory(Path::new(cluster.as_str()), self.name.as_str());
        let context = Context {
            cluster: cluster.to_string(),
            endpoints: vec![self.node.public()],
            admin_endpoints: vec![self.node.admin()],
            ca: files.roots,
            cert: files.certificate,
            key: files.key,
            ca_directory: std::path::absolute(&ca.directory).ok(),
            follow_members: true,
            ..Context::default()
        };
        let saved = contexts.contexts.insert(cluster.to_string(), context.clone());
        contexts.current = Some(cluster.to_string());
        let open = |contexts: &ContextsFile| -> Result<Cluster, AccessError> {
            let (_, current) = contexts.get(None, self.contexts)?;
            Ok(Cluster::open(&current, &self.options)?)
        };

        let wanted = LeafSpec::for_operator(cluster, &self.name);
        if let Some(issued) = ca.find_reusable_leaf(&wanted, None, &directory, &self.name, SystemTime::now())?
            && let client = open(&contexts)?
            && client.accepts_certificate(&issued.record).await.unwrap_or(false)
        {
            // A saved context that has this address may know further nodes.
            let is_same = |saved: &Context| {
                saved.endpoints.contains(&self.node.public())
                    && (&saved.cert, &saved.ca_directory) == (&context.cert, &context.ca_directory)
            };
            contexts.contexts.extend(saved.filter(is_same).map(|saved| (cluster.to_string(), saved)));
            contexts.save(self.contexts)?;
            return Ok(client);
        }

        issue(CertificateTerms::default())?;
        contexts.save(self.contexts)?;
        let client = open(&contexts)?;
        if let Err(error) = client.admit_certificate((&issue(CertificateTerms::leased())?.record).into()).await {
            issue(CertificateTerms::default())?;
            return Err(AccessError::NotAdmitted(error));
        }
        Ok(client)
    }
}
