//! The certificates whose keys are on a node's server, and their revocation when that server leaves.
//!
//! ```text
//! find ─► announce ─► the operator confirms, the node leaves ─► revoke: the caller's own last
//! ```
//! The certificates are recognised by their names, so no record of the installation is needed.
//! The list is made before a new server of the same name gets its certificates.

use crate::failure::Failure;
use crate::session::Session;
use crate::{access, context};
use plantao_client::Cluster;
use plantao_client::identity::{Identity, Slug};
use plantao_client::pki::{Authority, IssuedRecord, Request};
use plantao_client::transport::{Distrust, unix_seconds};
use plantao_proto::admin::v1::{Certificate, NodeStanding, Standing};
use plantao_text::say;
use std::collections::BTreeSet;
use std::time::{Duration, Instant, SystemTime};

const CLOSING_TIME_MAX: Duration = Duration::from_secs(20);

/// The certificates on the servers that leave the cluster.
#[derive(Default)]
pub(crate) struct MachineKeys {
    nodes: Vec<NodeStanding>,
    /// The certificates that are not yet revoked.
    pub(crate) certificates: Vec<Certificate>,
    /// Nodes whose own certificate the cluster cannot revoke, because it does not know that certificate.
    unknown: Vec<u64>,
    /// Warnings about what else stops working with these servers.
    warnings: Vec<String>,
    /// The leaving nodes that answered a moment ago.
    running: Vec<u64>,
}

/// Returns the identities that an installation puts on this node's server.
pub(crate) fn identities(cluster: &Slug, node: &NodeStanding) -> Vec<String> {
    let own = Identity::Node { cluster: cluster.clone(), id: node.node_id };
    let operator = node.name.parse().ok().map(|name| Request::of_operator(cluster, &name).identity);
    [own, Request::of_page(cluster, node.node_id).identity].iter().chain(&operator).map(ToString::to_string).collect()
}

/// Shortens an identity to the form that `pki revoke` accepts, such as `operator/centro` or `node/2`.
pub(crate) fn short(identity: &str) -> &str {
    identity.rmatch_indices('/').nth(1).map_or(identity, |(at, _)| &identity[at + 1..])
}

impl MachineKeys {
    /// The nodes that leave.
    pub(crate) fn node_ids(&self) -> Vec<u64> {
        self.nodes.iter().map(|node| node.node_id).collect()
    }

    /// Asks the cluster, and also reads the CA's list if the CA drive is present. That list includes certificates that were never
    /// used.
    pub(crate) async fn find(
        session: &Session,
        nodes: Vec<NodeStanding>,
        authority: Option<&Authority>,
    ) -> Result<Self, Failure> {
        let mut keys = Self { unknown: nodes.iter().map(|node| node.node_id).collect(), nodes, ..Self::default() };
        if keys.nodes.is_empty() {
            return Ok(keys);
        }
        let (network, _) = session.admin()?;
        let (leader, _) = network.leader().await.ok_or(Failure::NoLeader)?;
        let status = leader.get_status().await?;
        let outboxes = futures_util::future::join_all(network.admin_nodes().iter().map(|node| node.outbox())).await;
        for NodeStanding { node_id, name, .. } in keys.nodes.iter().filter(|node| node.member) {
            let (lang, own) = (session.out.lang, outboxes.iter().flatten().find(|one| one.node_id == *node_id));
            keys.running.extend(own.map(|one| one.node_id));
            keys.warnings.extend(
                own.filter(|one| one.requests + one.files + one.held_files > 0)
                    .map(|_| say!(lang, "change-holds-work", name)),
            );
            let units = status
                .door
                .iter()
                .flat_map(|door| &door.units)
                .filter(|unit| unit.node_name == *name && unit.browsers > 0);
            keys.warnings.extend(units.map(|unit| say!(lang, "change-suspends-browsers", name, count = unit.browsers)));
        }
        let Ok(cluster) = status.cluster_name.parse::<Slug>() else {
            return Ok(keys);
        };
        // If a server's node rejoined under a new id, the server still has the web app certificate of the old id.
        let members = leader.get_members().await?.nodes;
        let earlier = members.iter().filter(|earlier| {
            earlier.standing() == Standing::Removed
                && !earlier.member
                && keys.nodes.iter().any(|node| node.name == earlier.name)
        });
        let wanted: Vec<String> =
            keys.nodes.iter().chain(earlier).flat_map(|node| identities(&cluster, node)).collect();
        let known = network.certificates().await?.into_iter();
        let mut all: Vec<_> =
            known.filter_map(|known| Some((known.certificate?, known.revoked_ms.is_some()))).collect();
        let now = unix_seconds(SystemTime::now());
        for record in issued(session, authority).iter().filter(|record| record.not_after >= now) {
            if wanted.contains(&record.identity) && all.iter().all(|(known, _)| known.serial != record.serial) {
                all.push((record.into(), false));
            }
        }
        keys.unknown.retain(|id| {
            let identity = Identity::Node { cluster: cluster.clone(), id: *id }.to_string();
            all.iter().all(|(known, _)| known.identity != identity)
        });
        let open = all.into_iter().filter(|(known, is_revoked)| !is_revoked && wanted.contains(&known.identity));
        keys.certificates = open.map(|(known, _)| known).collect();
        Ok(keys)
    }

    /// Leaves out the operator's certificates that may be on the server of `successor`, which has the same name. Those are all
    /// that the CA has not issued before the successor's own.
    pub(crate) fn leave_out_those_of(
        &mut self,
        successor: &NodeStanding,
        authority: &Authority,
    ) -> Result<(), Failure> {
        let (issued, shared) = (authority.list()?, identities(authority.cluster(), successor));
        let own = issued.iter().filter(|record| shared.first() == Some(&record.identity));
        let joined_at = own.map(|record| record.not_before).min().unwrap_or(i64::MIN);
        let is_earlier = |serial: &str| issued.iter().any(|it| it.serial == serial && it.not_before < joined_at);
        self.certificates.retain(|one| !shared.contains(&one.identity) || is_earlier(&one.serial));
        Ok(())
    }

    /// Lists the certificates, before the operator confirms.
    pub(crate) fn announce(&self, session: &Session) {
        self.warnings.iter().for_each(|warning| session.advise(warning));
        if !self.certificates.is_empty() {
            session.out.remark(&say!(session.out.lang, "member-will-revoke", names = names(&self.certificates)));
        }
    }

    /// Whether this run authenticates with one of the certificates.
    pub(crate) fn include_own(&self, session: &Session) -> bool {
        own_among(session, &self.certificates).is_some()
    }

    /// Revokes the certificates, and reports what remains valid. Returns the leaving nodes that confirmed that they have closed.
    pub(crate) async fn revoke(&self, session: &Session) -> Result<Vec<u64>, Failure> {
        let lang = session.out.lang;
        // This run can make no request after its own certificate is revoked.
        let early = if self.include_own(session) { Some(self.closed(session).await?) } else { None };
        if !self.certificates.is_empty() {
            context::follow_members(&session.global).await;
            revoke(session, self.certificates.clone()).await.inspect_err(|_| self.advise(session))?;
            session.out.remark(&say!(lang, "member-revoked", names = names(&self.certificates)));
        }
        self.unknown.iter().for_each(|node| session.out.line(&say!(lang, "member-not-known", node)));
        for node in self.nodes.iter().filter(|node| node.keyed) {
            session.out.line(&say!(lang, "member-root-key-stays", name = node.name));
        }
        let closed = if let Some(closed) = early { closed } else { self.closed(session).await? };
        for NodeStanding { node_id, name, .. } in &self.nodes {
            let name = format!("{name} ({node_id})");
            session.out.line(&if closed.contains(node_id) {
                say!(lang, "change-closed", name)
            } else {
                say!(lang, "change-may-be-open", name)
            });
        }
        Ok(closed)
    }

    /// Waits briefly for the running nodes to confirm that they have closed, and returns the nodes that did.
    async fn closed(&self, session: &Session) -> Result<Vec<u64>, Failure> {
        let (network, until, mut closed) = (session.admin()?.0, Instant::now() + CLOSING_TIME_MAX, Vec::new());
        while !self.nodes.is_empty() {
            let members = async { network.leader().await?.0.get_members().await.ok() }.await.unwrap_or_default().nodes;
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
    pub(crate) fn advise(&self, session: &Session) {
        for node in self.nodes.iter().filter(|_| !self.certificates.is_empty()) {
            session.out.line(&say!(session.out.lang, "member-revoke-later", name = node.name, node = node.node_id));
        }
    }
}

/// Warns, even with `--quiet`, if this run authenticates with one of `certificates`.
pub(crate) fn warn_of_own(session: &Session, certificates: &[Certificate]) {
    if let Some(own) = own_among(session, certificates) {
        session.out.line(&say!(session.out.lang, "member-own-is-revoked", name = short(&own.identity)));
    }
}

/// Revokes certificates in the cluster. The caller's own certificate comes last, because no request works after its revocation.
pub(crate) async fn revoke(session: &Session, mut certificates: Vec<Certificate>) -> Result<(), Failure> {
    let (network, own) = (session.admin()?.0, own_among(session, &certificates).cloned());
    certificates.retain(|one| Some(one) != own.as_ref());
    network.revoke(certificates).await.map_err(Failure::of_order)?;
    match network.revoke(own.into_iter().collect()).await {
        // The node may close the connection before it answers.
        Err(error) if !is_revoked(&network).await => Err(Failure::of_order(error)),
        _ => Ok(()),
    }
}

async fn is_revoked(network: &Cluster) -> bool {
    let asked = network.admin_nodes().iter().map(|node| network.distrust_at(node.address()));
    futures_util::future::join_all(asked).await.into_iter().any(|found| matches!(found, Some(Distrust::Revoked)))
}

fn own_among<'a>(session: &Session, certificates: &'a [Certificate]) -> Option<&'a Certificate> {
    let own = access::own(session)?;
    certificates.iter().find(|one| one.serial == own.serial)
}

/// Lists the CA's certificates, which needs no recovery key.
fn issued(session: &Session, authority: Option<&Authority>) -> Vec<IssuedRecord> {
    let mounted = || Authority::open(&context::resolve(&session.global).ok()?.context.authority?).ok()?.list().ok();
    authority.map_or_else(mounted, |authority| authority.list().ok()).unwrap_or_default()
}

fn names(certificates: &[Certificate]) -> String {
    let names: BTreeSet<&str> = certificates.iter().map(|one| short(&one.identity)).collect();
    Vec::from_iter(names).join(", ")
}
