//! The certificates whose keys are on a node's server, and their revocation when that server leaves.
//!
//! ```text
//! find ─► announce ─► the operator confirms, the node leaves ─► revoke: the caller's own last
//! ```
//! The certificates are recognised by their names, so no record of the installation is needed.
//! The list is made before a new server of the same name gets its certificates.

use crate::certificates::current_ca::{self, CaStatus};
use crate::certificates::operator_certificate;
use crate::failure::{Failure, Result};
use crate::session::members::leader_and_members;
use crate::session::{Session, context};
use futures_util::future::join_all;
use plantao_client::Cluster;
use plantao_messages::say;
use plantao_net::identity::{Identity, Slug};
use plantao_net::pki::{CertificateAuthority, IssuedCertificate, LeafSpec};
use plantao_net::transport::{CertificateFailure, unix_seconds};
use plantao_proto::admin::v1::{Certificate, NodeStanding, Standing};
use plantao_text::text;
use std::collections::BTreeSet;
use std::time::{Duration, Instant, SystemTime};

const CLOSING_TIME_MAX: Duration = Duration::from_secs(20);

/// The certificates on the servers that leave the cluster.
#[derive(Default)]
pub(crate) struct LeavingCertificates {
    nodes: Vec<NodeStanding>,
    /// The certificates that are not yet revoked.
    pub(crate) certificates: Vec<Certificate>,
    /// Nodes whose own certificate the cluster cannot revoke, because it does not know that certificate.
    nodes_with_unknown_certificate: Vec<u64>,
    /// Warnings about what else stops working with these servers.
    warnings: Vec<String>,
    /// The leaving nodes that answered a moment ago.
    running: Vec<u64>,
}

/// Returns the identities that an installation puts on this node's server.
pub(crate) fn server_identities(cluster: &Slug, node: &NodeStanding) -> Vec<String> {
    let own = Identity::Node { cluster: cluster.clone(), id: node.node_id };
    let operator = node.name.parse().ok().map(|name| LeafSpec::for_operator(cluster, &name).identity);
    let web_app = LeafSpec::for_web_app(cluster, node.node_id).identity;
    [own, web_app].iter().chain(&operator).map(ToString::to_string).collect()
}

/// Shortens an identity to the form that `pki revoke` accepts, such as `operator/centro` or `node/2`.
pub(crate) fn short_identity(identity: &str) -> &str {
    identity.rmatch_indices('/').nth(1).map_or(identity, |(at, _)| &identity[at + 1..])
}

impl LeavingCertificates {
    /// The nodes that leave.
    pub(crate) fn node_ids(&self) -> Vec<u64> {
        self.nodes.iter().map(|node| node.node_id).collect()
    }

    /// Asks the cluster, and also reads the CA's list if the CA drive is present. That list includes certificates that were never
    /// used.
    pub(crate) async fn find(
        session: &Session,
        nodes: Vec<NodeStanding>,
        ca: Option<&CertificateAuthority>,
    ) -> Result<Self> {
        let nodes_with_unknown_certificate = nodes.iter().map(|node| node.node_id).collect();
        let mut keys = Self { nodes_with_unknown_certificate, nodes, ..Self::default() };
        if keys.nodes.is_empty() {
            return Ok(keys);
        }
        if let Some(ca) = ca {
            current_ca::check_if_cluster_answers(ca, &[CaStatus::AwaitsStart], session).await?;
        }
        let client = session.admin_cluster()?;
        let (leader, _) = client.find_leader().await.ok_or(Failure::NoLeader)?;
        let status = leader.get_status().await?;
        let outboxes = join_all(client.admin_nodes().iter().map(|node| node.outbox())).await;
        for NodeStanding { node_id, name, .. } in keys.nodes.iter().filter(|node| node.member) {
            let lang = session.out.lang;
            let own = outboxes.iter().flatten().find(|one| one.node_id == *node_id);
            keys.running.extend(own.map(|one| one.node_id));
            let has_work = own.is_some_and(|one| one.requests + one.files + one.held_files > 0);
            keys.warnings.extend(has_work.then(|| say!(lang, "change-holds-work", name)));
            let units = status.door.iter().flat_map(|gateway| &gateway.units);
            let units = units.filter(|unit| unit.node_name == *name && unit.browsers > 0);
            keys.warnings.extend(units.map(|unit| say!(lang, "change-suspends-browsers", name, count = unit.browsers)));
        }
        let Ok(cluster) = status.cluster_name.parse::<Slug>() else {
            return Ok(keys);
        };
        // If a server's node rejoined under a new id, the server still has the web app certificate of the old id.
        let members = leader.get_members().await?.nodes;
        let removed = members.iter().filter(|earlier| earlier.standing() == Standing::Removed && !earlier.member);
        let earlier = removed.filter(|earlier| keys.nodes.iter().any(|node| node.name == earlier.name));
        let wanted: Vec<String> =
            keys.nodes.iter().chain(earlier).flat_map(|node| server_identities(&cluster, node)).collect();
        let listed = client.certificates().await?.into_iter();
        let mut all: Vec<_> =
            listed.filter_map(|entry| Some((entry.certificate?, entry.revoked_ms.is_some()))).collect();
        let now = unix_seconds(SystemTime::now());
        for record in list_issued_certificates(session, ca).iter().filter(|record| record.not_after >= now) {
            if wanted.contains(&record.identity) && all.iter().all(|(known, _)| known.serial != record.serial) {
                all.push((record.into(), false));
            }
        }
        keys.nodes_with_unknown_certificate.retain(|id| {
            let identity = Identity::Node { cluster: cluster.clone(), id: *id }.to_string();
            all.iter().all(|(known, _)| known.identity != identity)
        });
        let open = all.into_iter().filter(|(known, is_revoked)| !is_revoked && wanted.contains(&known.identity));
        keys.certificates = open.map(|(known, _)| known).collect();
        Ok(keys)
    }

    /// Leaves out the operator's certificates that may be on the server of `successor`, which has the same name. Those are all
    /// that the CA has not issued before the successor's own.
    pub(crate) fn exclude_successor_certificates(
        &mut self,
        successor: &NodeStanding,
        ca: &CertificateAuthority,
    ) -> Result<()> {
        let issued = ca.issued_certificates()?;
        let shared = server_identities(ca.cluster(), successor);
        let own = issued.iter().filter(|record| shared.first() == Some(&record.identity));
        let joined_at = own.map(|record| record.not_before).min().unwrap_or(i64::MIN);
        let is_earlier = |serial: &str| issued.iter().any(|it| it.serial == serial && it.not_before < joined_at);
        self.certificates.retain(|one| !shared.contains(&one.identity) || is_earlier(&one.serial));
        Ok(())
    }

    /// Lists the certificates, before the operator confirms.
    pub(crate) fn print_list(&self, session: &Session) {
        self.warnings.iter().for_each(|warning| session.print_hint(warning));
        if !self.certificates.is_empty() {
            session.note(text!("member-will-revoke", names = join_identities(&self.certificates)));
        }
    }

    /// Whether this run authenticates with one of the certificates.
    pub(crate) fn includes_own_certificate(&self, session: &Session) -> bool {
        find_own_certificate(session, &self.certificates).is_some()
    }

    /// Revokes the certificates, and reports what remains valid. Returns the leaving nodes that confirmed that they have closed.
    pub(crate) async fn revoke(&self, session: &Session) -> Result<Vec<u64>> {
        // This run can make no request after its own certificate is revoked.
        let early =
            if self.includes_own_certificate(session) { Some(self.wait_until_closed(session).await?) } else { None };
        if !self.certificates.is_empty() {
            context::sync_context_with_members(&session.global).await;
            revoke(session, self.certificates.clone()).await.inspect_err(|_| self.print_revoke_hint(session))?;
            session.note(text!("member-revoked", names = join_identities(&self.certificates)));
        }
        self.nodes_with_unknown_certificate.iter().for_each(|node| session.warn(text!("member-not-known", node)));
        for node in self.nodes.iter().filter(|node| node.keyed) {
            session.warn(text!("member-root-key-stays", name = node.name));
        }
        let closed = if let Some(closed) = early { closed } else { self.wait_until_closed(session).await? };
        for NodeStanding { node_id, name, .. } in &self.nodes {
            let name = format!("{name} ({node_id})");
            session.warn(match closed.contains(node_id) {
                true => text!("change-closed", name),
                false => text!("change-may-be-open", name),
            });
        }
        Ok(closed)
    }

    /// Waits briefly for the running nodes to confirm that they have closed, and returns the nodes that did.
    async fn wait_until_closed(&self, session: &Session) -> Result<Vec<u64>> {
        let cluster = session.admin_cluster()?;
        let until = Instant::now() + CLOSING_TIME_MAX;
        let mut closed = Vec::new();
        while !self.nodes.is_empty() {
            let members = leader_and_members(&cluster).await.map(|(_, members)| members.nodes).unwrap_or_default();
            closed = self.node_ids();
            closed.retain(|id| members.iter().any(|one| one.node_id == *id && one.closed_ms != 0));
            if self.running.iter().all(|id| closed.contains(id)) || Instant::now() >= until {
                break;
            }
            tokio::time::sleep(Duration::from_millis(300)).await;
        }
        Ok(closed)
    }

    /// Says how to revoke the certificates, for a command that ends before it can revoke them.
    pub(crate) fn print_revoke_hint(&self, session: &Session) {
        for node in self.nodes.iter().filter(|_| !self.certificates.is_empty()) {
            session.warn(text!("member-revoke-later", name = node.name, node = node.node_id));
        }
    }
}

/// Warns, even with `--quiet`, if this run authenticates with one of `certificates`.
pub(crate) fn warn_if_own_certificate(session: &Session, certificates: &[Certificate]) {
    if let Some(own) = find_own_certificate(session, certificates) {
        session.warn(text!("member-own-is-revoked", name = short_identity(&own.identity)));
    }
}

/// Revokes certificates in the cluster. The caller's own certificate comes last, because no request works after its revocation.
pub(crate) async fn revoke(session: &Session, mut certificates: Vec<Certificate>) -> Result<()> {
    let cluster = session.admin_cluster()?;
    let own = find_own_certificate(session, &certificates).cloned();
    certificates.retain(|one| Some(one) != own.as_ref());
    cluster.revoke_certificates(certificates).await.map_err(Failure::from_admin_error)?;
    match cluster.revoke_certificates(own.into_iter().collect()).await {
        // The node may close the connection before it answers.
        Err(error) if !is_own_certificate_revoked(&cluster).await => Err(Failure::from_admin_error(error)),
        _ => Ok(()),
    }
}

async fn is_own_certificate_revoked(cluster: &Cluster) -> bool {
    let checks = cluster.admin_nodes().iter().map(|node| cluster.diagnose_certificates_at(node.address()));
    join_all(checks).await.into_iter().any(|found| matches!(found, Some(CertificateFailure::Revoked)))
}

fn find_own_certificate<'a>(session: &Session, certificates: &'a [Certificate]) -> Option<&'a Certificate> {
    let own = operator_certificate::own_certificate(session)?;
    certificates.iter().find(|one| one.serial == own.serial)
}

/// Lists the CA's certificates, which needs no recovery key.
fn list_issued_certificates(session: &Session, ca: Option<&CertificateAuthority>) -> Vec<IssuedCertificate> {
    let mounted = || {
        let directory = context::resolve_context(&session.global).ok()?.context.ca_directory?;
        CertificateAuthority::open(&directory).ok()?.issued_certificates().ok()
    };
    ca.map_or_else(mounted, |ca| ca.issued_certificates().ok()).unwrap_or_default()
}

fn join_identities(certificates: &[Certificate]) -> String {
    let names: BTreeSet<&str> = certificates.iter().map(|one| short_identity(&one.identity)).collect();
    Vec::from_iter(names).join(", ")
}
