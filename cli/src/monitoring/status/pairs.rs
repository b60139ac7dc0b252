//! How each pair of nodes is connected, and which nodes the others depend on for that.

use super::{ClusterStatus, NodeStatus, is_voter_role};
use plantao_client::topology::Topology;
use plantao_json::{Object, object};
use plantao_messages::{Lang, say};
use plantao_net::config::KnownNode;
use plantao_proto::admin::v1::Link;
use std::collections::BTreeSet;

/// A leader that reads this format level refuses to remove a needed relay. Version 0.4.0 left that to the CLI.
const RELAY_CHECK_LEVEL: u32 = 8;

/// A node whose failure would cut others off.
pub(crate) struct CriticalRelay {
    pub(crate) name: String,
    /// The nodes that depend on it. `None` if all do.
    pub(crate) dependent_nodes: Option<Vec<String>>,
}

impl CriticalRelay {
    pub(crate) fn describe(&self, lang: Lang) -> String {
        match &self.dependent_nodes {
            Some(names) => say!(lang, "link-hub-of-some", name = self.name, others = names.join(", ")),
            None => say!(lang, "link-hub", name = self.name),
        }
    }
}

/// Two nodes, by name, and their connection.
pub(crate) struct NodePair {
    pub(crate) ends: [String; 2],
    route: PairRoute,
}

enum PairRoute {
    Direct,
    /// Only this end can call the other.
    OneSided {
        caller: String,
    },
    Relayed {
        relay: String,
    },
    Cut {
        relay: Option<String>,
    },
    /// One end is down.
    EndDown,
}

impl NodePair {
    pub(crate) fn is_connected(&self) -> bool {
        !matches!(self.route, PairRoute::Cut { .. } | PairRoute::EndDown)
    }

    pub(crate) fn is_direct(&self) -> bool {
        matches!(self.route, PairRoute::Direct)
    }

    pub(crate) fn describe(&self, lang: Lang) -> String {
        match &self.route {
            PairRoute::Direct => say!(lang, "link-direct"),
            PairRoute::OneSided { caller } => say!(lang, "link-reverse", caller),
            PairRoute::Relayed { relay } => say!(lang, "link-relayed", relay),
            PairRoute::Cut { relay: Some(relay) } => say!(lang, "link-bridged", relay),
            PairRoute::Cut { relay: None } => say!(lang, "link-cut"),
            PairRoute::EndDown => say!(lang, "link-silent"),
        }
    }

    pub(crate) fn to_json(&self) -> Object {
        let (way, caller, relay) = match &self.route {
            PairRoute::Direct => ("direct", None, None),
            PairRoute::OneSided { caller } => ("one_sided", Some(caller), None),
            PairRoute::Relayed { relay } => ("relayed", None, Some(relay)),
            PairRoute::Cut { relay } => ("cut", None, relay.as_ref()),
            PairRoute::EndDown => ("silent", None, None),
        };
        object! {
            nodes: &[String; 2] = &self.ends,
            way: &str = way,
            caller: Option<&String> = caller,
            relay: Option<&String> = relay,
        }
    }
}

impl ClusterStatus {
    /// Returns each pair of nodes in which at least one node reported on the other.
    pub(crate) fn node_pairs(&self) -> Vec<NodePair> {
        let ends: BTreeSet<(u64, u64)> = self.links.keys().map(|&(from, to)| (from.min(to), from.max(to))).collect();
        let pair = |(one, other): (u64, u64)| {
            let links: Vec<&Link> =
                [(one, other), (other, one)].iter().filter_map(|ends| self.links.get(ends)).collect();
            NodePair { ends: [self.node_name(one), self.node_name(other)], route: self.pair_route(&links) }
        };
        ends.into_iter().map(pair).collect()
    }

    /// The nodes whose failure would cut others off.
    pub(crate) fn critical_relays(&self) -> Vec<CriticalRelay> {
        let names = |nodes: Vec<u64>| nodes.into_iter().map(|node| self.node_name(node)).collect();
        let relays = self.topology().critical_relays().into_iter();
        relays
            .map(|relay| CriticalRelay {
                name: self.node_name(relay.node),
                dependent_nodes: relay.cut_off_nodes.map(names),
            })
            .collect()
    }

    /// Whether others need `node` as their relay, and the leader is too old to refuse its removal.
    pub(crate) fn is_unguarded_relay(&self, node: u64) -> bool {
        let leader = self.leader.as_ref().and_then(|leader| self.node(leader.id)?.own_status.as_ref());
        leader.is_none_or(|own| own.format_level_max < RELAY_CHECK_LEVEL)
            && self.topology().critical_relays().iter().any(|relay| relay.node == node)
    }

    /// Finds an unreachable relay behind which units may be running unseen, from the context or from a unit that used the relay.
    pub(crate) fn find_lost_relay(&self, known: &[KnownNode]) -> Option<u64> {
        let is_silent = |id: u64| self.node(id).is_some_and(|node| !node.alive);
        let (behind_nat, relays): (Vec<&KnownNode>, Vec<&KnownNode>) = known.iter().partition(|node| node.behind_nat);
        let is_unseen =
            relays.iter().all(|relay| is_silent(relay.id)) && behind_nat.iter().any(|unit| is_silent(unit.id));
        let by_context = relays.last().filter(|_| is_unseen).map(|relay| relay.id);
        let reported = self.nodes.iter().filter_map(|node| node.own_status.as_ref()).map(|own| own.lost_hub_node_id);
        // Any node briefly uses a detour after another node restarts, so a reported relay counts only if some unit is behind NAT.
        by_context.or(reported.filter(|relay_id| is_silent(*relay_id) && !behind_nat.is_empty()).max())
    }

    pub(super) fn topology(&self) -> Topology {
        let id = |node: &NodeStatus| node.member.node_id;
        let voters = self.nodes.iter().filter(|node| is_voter_role(node.member.role())).map(id).collect();
        let running = self.nodes.iter().filter(|node| node.alive && !self.is_cut_off(node)).map(id).collect();
        Topology::new(voters, &running, self.links.values())
            .with_sites(self.nodes.iter().map(|node| (id(node), node.member.site.clone())))
            .with_storage_faults(self.nodes.iter().filter(|node| node.member.disk_fails).map(id))
    }

    /// Whether a node is running but reaches no other node, so that the cluster cannot count on it.
    fn is_cut_off(&self, node: &NodeStatus) -> bool {
        let mut own = self.links.values().filter(|link| link.from_node_id == node.member.node_id);
        self.lacks_leader_contact(node) && !own.any(|link| link.reachable || link.relay_node_id != 0)
    }

    pub(super) fn node_name(&self, id: u64) -> String {
        self.node(id).map_or_else(|| id.to_string(), NodeStatus::name)
    }

    /// Classifies a pair's connection from its one or two directed links.
    fn pair_route(&self, links: &[&Link]) -> PairRoute {
        let relay = links.iter().find(|link| link.relay_node_id != 0).map(|link| self.node_name(link.relay_node_id));
        if links.iter().any(|link| link.cut) {
            PairRoute::Cut { relay }
        } else if links.iter().any(|link| !link.reachable) {
            PairRoute::EndDown
        } else if let Some(reverse) = links.iter().find(|link| link.reverse) {
            PairRoute::OneSided { caller: self.node_name(reverse.to_node_id) }
        } else {
            relay.map_or(PairRoute::Direct, |relay| PairRoute::Relayed { relay })
        }
    }
}

/// The only node that can be called, if the context knows units behind NAT.
pub(super) fn sole_relay(known: &[KnownNode]) -> Option<u64> {
    match Vec::from_iter(known.iter().filter(|node| !node.behind_nat)).as_slice() {
        [relay] if known.len() > 2 => Some(relay.id),
        _ => None,
    }
}
