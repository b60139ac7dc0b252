//! The state of the nodes for a renewal, a rotation or a revocation: each node's certificate, and whether it is safe to change
//! certificates. Each node validates what it is sent.

use crate::certificates::current_ca::CaStatus;
use crate::exit::Exit;
use crate::failure::{Failure, Result, error_chain};
use crate::output::{Report, Table};
use crate::session::Session;
use plantao_client::AdminNode;
use plantao_json::{Object, object};
use plantao_messages::Lang;
use plantao_net::pki::CertificateAuthority;
use plantao_proto::admin::v1::{
    GetCertificateRequest, GetCertificateResponse, GetStatusResponse, InstallRevocationsRequest, InstallRootsRequest,
};
use plantao_text::{Phrase, text};
use std::collections::BTreeSet;
use std::future::Future;

/// One node that answered.
pub(super) struct RespondingNode {
    pub(super) admin: AdminNode,
    pub(super) status: GetStatusResponse,
    pub(super) certificate: GetCertificateResponse,
}

/// All nodes that the context names.
pub(super) struct NodeCertificates {
    /// The cluster's name for the user.
    pub(super) label: String,
    /// Sorted by node id, without duplicates.
    pub(super) responding: Vec<RespondingNode>,
    /// The address or name of each node that did not answer, and the reason.
    pub(super) silent: Vec<(String, String)>,
}

/// The result of installing something on one node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct InstallResult {
    pub(super) node: String,
    pub(super) outcome: Result<String, String>,
}

impl NodeCertificates {
    /// Asks every node of the context.
    ///
    /// # Errors
    /// Fails if no node answers, or if for some node the CA is neither current nor `also_accepted`.
    pub(super) async fn fetch(
        session: &Session,
        ca: &CertificateAuthority,
        also_accepted: &[CaStatus],
    ) -> Result<Self> {
        let (cluster, label) = session.admin_cluster_and_label()?;
        let requests = cluster.admin_nodes().iter().map(|admin| async move {
            let status = admin.get_status().await.map_err(|error| error_chain(&error))?;
            let certificate =
                admin.get_certificate(GetCertificateRequest {}).await.map_err(|error| error_chain(&error))?;
            Ok::<_, String>((status, certificate))
        });
        let requests = futures_util::future::join_all(requests).await;
        let mut responding = Vec::<RespondingNode>::new();
        let mut silent = Vec::new();
        for (admin, answer) in cluster.admin_nodes().iter().zip(requests) {
            match answer {
                Ok((status, certificate)) => {
                    CaStatus::compare(ca, &certificate)?.ensure_current(also_accepted)?;
                    if responding.iter().all(|other| other.status.node_id != status.node_id) {
                        responding.push(RespondingNode { admin: admin.clone(), status, certificate });
                    }
                }
                Err(why) => silent.push((admin.address().to_owned(), why)),
            }
        }
        responding.sort_by_key(|one| one.status.node_id);
        if responding.is_empty() {
            let why = silent.first().map(|(address, why)| format!("{address}: {why}")).unwrap_or_default();
            return Err(Failure::Connect { why });
        }
        let known: BTreeSet<u64> = responding.iter().map(|one| one.status.node_id).collect();
        let members = responding.iter().flat_map(|one| &one.status.members);
        let absent: BTreeSet<&str> =
            members.filter(|member| !known.contains(&member.node_id)).map(|member| member.name.as_str()).collect();
        silent.extend(
            absent.into_iter().map(|name| (name.to_owned(), Phrase("cli-none-of-admin-endpoints-belongs").to_string())),
        );
        Ok(Self { label, responding, silent })
    }

    /// Checks that certificates may be changed: every member answers and knows a leader.
    ///
    /// # Errors
    /// Otherwise fails with [`Failure::ClusterNotHealthy`], which names the obstacle.
    pub(super) fn ensure_all_nodes_healthy(&self) -> Result<()> {
        if let Some((node, why)) = self.silent.first() {
            return Err(Failure::ClusterNotHealthy { why: format!("{node}: {why}") });
        }
        match self.responding.iter().find(|one| one.status.leader_id == 0) {
            Some(one) => Err(Failure::ClusterNotHealthy {
                why: text!("cli-knows-no-leader", node_name = one.status.node_name).to_string(),
            }),
            None => Ok(()),
        }
    }

    /// Sends the CA's bundle of roots to every node.
    pub(super) async fn install_root_certificates(&self, ca: &CertificateAuthority) -> Vec<InstallResult> {
        let roots_pem = ca.roots_pem();
        self.for_each_node(|one| async move {
            let request = InstallRootsRequest { roots_pem: roots_pem.to_owned() };
            one.admin.install_roots(request).await.map(|_| String::new()).map_err(Failure::from)
        })
        .await
    }

    /// Sends these revocation lists to every node.
    pub(super) async fn push_revocation_lists(&self, pem: &str) -> Vec<InstallResult> {
        self.for_each_node(|one| async move {
            let request = InstallRevocationsRequest { lists_pem: pem.to_owned() };
            let installed = one.admin.install_revocations(request).await.map_err(Failure::from)?;
            Ok(format!("{} / {}", installed.number, installed.revoked_count))
        })
        .await
    }

    /// Works on one node at a time, so that a fault affects only one node. Unreachable nodes are reported as failed.
    async fn for_each_node<'a, F: Future<Output = Result<String>>>(
        &'a self,
        call: impl Fn(&'a RespondingNode) -> F,
    ) -> Vec<InstallResult> {
        let mut results = Vec::new();
        for one in &self.responding {
            let outcome = call(one).await.map_err(|failure| failure_detail(&failure));
            results.push(InstallResult { node: one.status.node_name.clone(), outcome });
        }
        let silent = self.silent.iter().cloned().map(|(node, why)| InstallResult { node, outcome: Err(why) });
        results.into_iter().chain(silent).collect()
    }
}

/// Returns a failure's details, without the text for its kind.
pub(super) fn failure_detail(failure: &Failure) -> String {
    match failure {
        Failure::Unavailable { why }
        | Failure::Denied { why }
        | Failure::Invalid { why }
        | Failure::Connect { why } => why.clone(),
        other => error_chain(other),
    }
}

/// Returns the table of each node's result.
pub(super) fn install_results_view(kind: &'static str, head: Object, lang: Lang, done: &[InstallResult]) -> Report {
    let items = done.iter().map(|one| {
        object! {
            node: &str = &one.node,
            done: bool = one.outcome.is_ok(),
            detail: Option<&String> = one.outcome.as_ref().ok().filter(|detail| !detail.is_empty()),
            error: Option<&String> = one.outcome.as_ref().err(),
        }
    });
    let table = Table::of(done)
        .left(Phrase("node"), |one| &one.node)
        .left(Phrase("outcome"), |one| {
            lang.localize(if one.outcome.is_ok() { Phrase("confirmed") } else { Phrase("not-done") })
        })
        .left(Phrase("what"), |one| one.outcome.as_ref().unwrap_or_else(|why| why));
    Report::many(kind, "nodes", items, table).with_head(head)
}

/// Prints each node's result. If any node failed, the whole command fails.
pub(super) fn print_install_results(
    session: &Session,
    kind: &'static str,
    head: Object,
    results: &[InstallResult],
) -> Result<Exit> {
    session.out.print_report(&install_results_view(kind, head, session.out.lang, results))?;
    match results.iter().find_map(|one| Some((one.node.as_str(), one.outcome.as_ref().err()?))) {
        Some((node, why)) => Err(Failure::InstallIncomplete { why: format!("{node}: {why}") }),
        None => Ok(Exit::Done),
    }
}
