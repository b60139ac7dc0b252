//! Opens a pending item when a unit's node leaves the cluster while it is silent, because its outbox may be lost with it.
//!
//! ```text
//! last heard ─────────── silent: it may take provisional work ─────────── removed, replaced, or left out by a recovery
//! ```
//! Every node with the root key watches, since the leader may be the off-site node. The rules accept one item for each node. A
//! restore opens these items itself.

use crate::signals::links;
use plantao_net::identity::Identity;
use plantao_node_clinic::outbox::OutboxRequests;
use plantao_node_clinic::pipeline::board::subtract_duration;
use plantao_node_clinic::pipeline::provisional::settings::PROVISIONAL_SPAN_MAX;
use plantao_node_clinic::pipeline::{Error, Requests};
use plantao_node_rules::ops::upgrade::{LEVEL_5, level_reached_at};
use plantao_node_rules::rows::DesiredRole;
use plantao_node_rules::{ClusterTime, Interval, NodeId, View, rows};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::sleep;
use tracing::{debug, info};

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// A greeting is sent each second and fails after two, so a node was last heard this long before its link counts as down.
const LINK_DOWN_DETECTION_TIME: Duration = Duration::from_secs(3);
/// The survivor of a quorum recovery needs this long to report its own outage, which shows when the other nodes were lost.
const OUTAGE_REPORTED_AFTER: Duration = Duration::from_secs(5);

/// The last state of the leader's link to a member, seen while that member still belonged to the cluster.
#[derive(Clone, Copy)]
enum LastMemberContact {
    Responding,
    SilentSince(ClusterTime),
}

/// How a node left the cluster.
#[derive(Clone, Copy)]
enum DepartureKind {
    Removed(ClusterTime),
    LeftOutByRecovery(ClusterTime),
}

pub(super) struct LostOutboxWatcher {
    requests: Requests,
    identity: Identity,
    contacts: BTreeMap<NodeId, LastMemberContact>,
    /// The members that have responded at any time since this node started.
    heard: BTreeSet<NodeId>,
}

impl LostOutboxWatcher {
    pub(super) async fn run(requests: Requests, identity: Identity) {
        let mut watcher = Self { requests, identity, contacts: BTreeMap::new(), heard: BTreeSet::new() };
        loop {
            sleep(POLL_INTERVAL).await;
            if let Err(error) = watcher.run_once().await {
                debug!(%error, "lost outboxes are noted later");
            }
        }
    }

    async fn run_once(&mut self) -> Result<(), Error> {
        let requests = self.requests.clone();
        let Some(leader) = requests.consensus().status().leader else { return Ok(()) };
        let view = &**requests.state();
        let Some(since) = level_reached_at(view, LEVEL_5)? else { return Ok(()) };
        if requests.keyring().is_sealed() {
            return Ok(());
        }
        for (node, row) in rows::every_node(view)? {
            let Some(unit) = rows::effective_served_unit(view, node)? else { continue };
            let Some(departure) = departure_of(view, node)? else {
                self.record_leader_contact(leader, node);
                continue;
            };
            // A node registers its chunk directory at its first start, and a node that never started has no outbox.
            if !self.heard.contains(&node) && rows::chunk_store(view, node)?.is_none() {
                continue;
            }
            let Some(Interval { start, end }) = self.silence_before_departure(node, departure)? else { continue };
            // A node cannot have accepted provisional work before it joined, or at an older format level.
            let period = Interval { start: start.max(row.joined_at).max(since), end };
            if period.start < period.end && !OutboxRequests::new(&requests).is_lost_outbox_reported(node)? {
                OutboxRequests::new(&requests).report_lost_outbox(&self.identity, node, unit, period).await?;
                info!(node = node.get(), "an unresponsive node has left the cluster; its provisional work may be lost");
            }
        }
        Ok(())
    }

    /// Records whether the leader reaches `node`. Only the leader's link counts, because a cut-off node sees all others as
    /// silent.
    fn record_leader_contact(&mut self, leader: u64, node: NodeId) {
        let consensus = self.requests.consensus();
        let links = links::known_links(consensus, &consensus.status());
        let contact = match links.iter().find(|link| (link.from, link.to) == (leader, node.get())) {
            _ if node.get() == leader => LastMemberContact::Responding,
            Some(link) if link.reachable => LastMemberContact::Responding,
            Some(link) => {
                let since = subtract_duration(consensus.cluster_time(), link.state_age);
                // Keep the earliest start, because a restarted leader has seen only the last part of the silence.
                match self.contacts.get(&node) {
                    Some(LastMemberContact::SilentSince(known)) => LastMemberContact::SilentSince(since.min(*known)),
                    _ => LastMemberContact::SilentSince(since),
                }
            }
            None => return,
        };
        if matches!(contact, LastMemberContact::Responding) {
            self.heard.insert(node);
        }
        self.contacts.insert(node, contact);
    }

    /// Returns the time from a node's last contact to its departure. `None` if it responded to the end, or if not yet known.
    fn silence_before_departure(&self, node: NodeId, departure: DepartureKind) -> Result<Option<Interval>, Error> {
        let view = &**self.requests.state();
        let (DepartureKind::Removed(end) | DepartureKind::LeftOutByRecovery(end)) = departure;
        // This row survives restarts, but exists only in a cluster that sends e-mail.
        let incident = rows::incident(view, &format!("silent-{}", node.get()))?;
        let incident = incident.filter(|one| one.since < end && one.ended.is_none_or(|ended| ended >= end));
        let reported = incident.as_ref().map(|one| one.since);
        let since = match (departure, self.contacts.get(&node)) {
            (DepartureKind::LeftOutByRecovery(_), _) => {
                if end > subtract_duration(self.requests.consensus().cluster_time(), OUTAGE_REPORTED_AFTER) {
                    return Ok(None);
                }
                let known = [majority_lost_at(view, end)?, reported].into_iter().flatten().min();
                Some(known.unwrap_or(subtract_duration(end, PROVISIONAL_SPAN_MAX)))
            }
            (_, Some(LastMemberContact::Responding)) => None,
            (_, Some(LastMemberContact::SilentSince(seen))) => Some(reported.map_or(*seen, |since| since.min(*seen))),
            // An incident stays open for a while after its node is back, so only an ended incident is reliable.
            (_, None) => incident.filter(|one| one.ended.is_some()).map(|one| one.since),
        };
        let since = since.filter(|since| *since < end);
        Ok(since.map(|since| Interval { start: subtract_duration(since, LINK_DOWN_DETECTION_TIME), end }))
    }
}

/// Returns how `node` left, or `None` if it still belongs to the cluster.
fn departure_of(view: &dyn View, node: NodeId) -> Result<Option<DepartureKind>, Error> {
    if let Some(row) = rows::desired_role(view, node)?.filter(|row| row.role == DesiredRole::Removed) {
        return Ok(Some(DepartureKind::Removed(row.changed_at)));
    }
    let recoveries = rows::cluster(view)?.and_then(|cluster| cluster.recoveries).unwrap_or_default();
    let first = recoveries.iter().find(|row| node < row.next_node && !row.recovery.kept.contains(&node));
    Ok(first.map(|row| DepartureKind::LeftOutByRecovery(row.at)))
}

/// Returns the start of the outage that the quorum recovery at `recovered_at` ended.
fn majority_lost_at(view: &dyn View, recovered_at: ClusterTime) -> Result<Option<ClusterTime>, Error> {
    let starts = rows::outages(view, recovered_at)?.into_iter().map(|outage| outage.during.start);
    Ok(starts.filter(|start| *start < recovered_at).min())
}
