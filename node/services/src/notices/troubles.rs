//! Finds the problems that deserve an e-mail. The leader watches the network, and each node watches itself.

use super::stalled::{DeliveryWatch, Waiting};
use crate::outages::earlier;
use crate::pages::{PageState, Pages};
use crate::warnings::Warning;
use crate::warnings::{Kind, Mail, Scope, is_muted, subject};
use crate::{links, sources, todo, units};
use plantao_domain::{NodeId, rows};
use plantao_node_data::requests::{Error, Requests};
use plantao_node_raft::consensus::Link;
use plantao_text::notices::Trouble;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// An operator starts a node some time after it has joined.
const FIRST_START_WITHIN: Duration = Duration::from_secs(3_600);

/// This node's warnings, the muted ones too.
pub(crate) type Warnings = Arc<dyn Fn() -> Vec<Warning> + Send + Sync>;

pub(super) struct TroubleScan {
    /// By topic, with how long each is known to have lasted.
    pub(super) troubles: BTreeMap<String, (Trouble, Duration)>,
    /// Beginnings of the topics that this node judges now.
    watched: Vec<String>,
    /// Troubles that last, and are accepted or explained by another. They neither begin nor end an incident.
    muted: Vec<String>,
}

impl TroubleScan {
    pub(super) fn covers(&self, topic: &str) -> bool {
        self.watched.iter().any(|start| topic.starts_with(start)) && self.muted.iter().all(|muted| muted != topic)
    }
}

pub(super) fn look(
    requests: &Requests,
    warnings: &Warnings,
    pages: &Pages,
    delivery: &mut DeliveryWatch,
) -> Result<TroubleScan, Error> {
    let (consensus, status) = (requests.consensus(), requests.consensus().status());
    let own = format!("node-{}-", status.node);
    let mut sight = TroubleScan { troubles: BTreeMap::new(), watched: vec![own.clone()], muted: Vec::new() };
    let is_maintained = requests.lead_policy()?.is_maintained(consensus.time());
    let watches_network = status.leads() && !is_maintained;
    let pages = pages.states();
    // After a start, a page that has not called yet is neither down nor back.
    if !is_maintained && pages.iter().all(|(_, state)| *state != PageState::Awaited) {
        let (topics, name) = (format!("page-{}-", status.node), status.member(status.node).map(|own| &own.member.name));
        for (address, state) in pages {
            if let (PageState::Silent(lasting), Some(name)) = (state, name) {
                let topic = format!("{topics}{:08x}", crc32fast::hash(address.as_bytes()));
                sight.troubles.insert(topic, (Trouble::silent_page(name, &address), lasting));
            }
        }
        sight.watched.push(topics);
    }
    let accepted = todo::accepted_ids(requests);
    for warning in warnings() {
        let Warning { code, message, help } = &warning;
        let (topic, node) = match Kind::of(*code) {
            Kind { mail: Mail::NotSent | Mail::Reminded, .. } => continue,
            Kind { scope: Scope::Node, .. } => {
                (format!("{own}{code}"), status.member(status.node).map(|own| own.member.name.as_str()))
            }
            _ if watches_network => (format!("network-{code}-{:08x}", subject(message)), None),
            _ => continue,
        };
        if is_muted(&warning, status.node, &accepted) {
            sight.muted.push(topic);
        } else {
            sight.troubles.entry(topic).or_insert((Trouble::warning(node, *code, message, help), Duration::ZERO));
        }
    }
    if let Some(overdue) = delivery.overdue_for(waiting(requests)?, Instant::now()) {
        sight
            .troubles
            .insert(format!("{own}outbox"), (Trouble::outbox_stalled(&links::name(&status, status.node)), overdue));
    }
    if !watches_network {
        return Ok(sight);
    }
    sight.watched.extend(["network-", "silent-", "link-"].map(str::to_owned));
    if !requests.unreviewed_emergencies()?.is_empty() {
        sight.troubles.insert("network-emergency".to_owned(), (Trouble::emergency(), Duration::ZERO));
    }
    for (unit, _) in units::with_pending_items(&**requests.state())? {
        let topic = format!("network-pending-{:08x}", crc32fast::hash(unit.as_bytes()));
        sight.troubles.insert(topic, (Trouble::pending_items(&unit), Duration::ZERO));
    }
    for name in sources::late(requests)? {
        let topic = format!("network-source-{:08x}", crc32fast::hash(name.as_bytes()));
        sight.troubles.insert(topic, (Trouble::late_source(&name), Duration::ZERO));
    }
    for left in sources::left_out(requests)? {
        let topic = format!("network-left-out-{:08x}", crc32fast::hash(left.source.as_bytes()));
        sight.troubles.insert(topic, (Trouble::incomplete_import(&left), Duration::ZERO));
    }
    let links = links::known(consensus, &status);
    let topology = links::topology(consensus, &status, &links);
    let name = |node| links::name(&status, node);
    for (link, _) in links::cut_pairs(&links) {
        let (one, other) = (link.from.min(link.to), link.from.max(link.to));
        let is_lost = |own: &&Link| {
            own.from == status.node && [one, other] == [own.from.min(own.to), own.from.max(own.to)] && !own.reachable
        };
        let trouble = Trouble::cut_link(
            [&name(one), &name(other)],
            links.iter().find(is_lost).map(|own| name(own.to)).as_deref(),
            &Vec::from_iter(topology.hubs().iter().map(|hub| name(hub.node))),
        );
        // A node that returns reaches its peers one by one, so the age of this link's silence says nothing of the link.
        sight.troubles.insert(format!("link-{one}-{other}"), (trouble, Duration::ZERO));
    }
    let spare = topology.spare().unwrap_or(0);
    let silent = links.iter().filter(|link| links::is_silence(consensus, link));
    for (one, lasting) in silent.filter_map(|link| Some((status.member(link.to)?, link.lasting))) {
        // A replacement has the name of the lost computer, so the end of its wait would read as the return of that one.
        let joined_at = rows::node(&**requests.state(), NodeId(one.id))?.map(|row| row.joined_at);
        let has_never_run = !one.voter && one.matched.is_none_or(|index| index == 0);
        if has_never_run && joined_at > Some(earlier(consensus.time(), FIRST_START_WITHIN)) {
            sight.muted.push(format!("silent-{}", one.id));
            continue;
        }
        let trouble = if one.member.keyed { Trouble::silent_unit } else { Trouble::silent_off_site };
        sight.troubles.insert(format!("silent-{}", one.id), (trouble(&one.member.name, spare), lasting));
    }
    Ok(sight)
}

fn waiting(requests: &Requests) -> Result<Waiting, Error> {
    let report = requests.outbox_report()?;
    let delivered = report.round.confirmed + report.round.held;
    Ok(Waiting { requests: report.requests, files: report.files, file_bytes: report.file_bytes, delivered })
}
