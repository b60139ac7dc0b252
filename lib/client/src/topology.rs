//! Computes which failures a cluster survives, given how its nodes reach each other. `status`, `doctor`, the web app's *Proteção*
//! page and e-mails all use this module, so that they agree.
//!
//! A leader serves the nodes that it is linked to, and those that one relay connects to it.

use plantao_proto::admin::v1::Link;
use std::collections::{BTreeMap, BTreeSet};

/// Returns the site that holds a majority of several voters, with its voter count. Losing that site would stop the cluster.
pub fn majority_site<'a>(sites_of_voters: impl Iterator<Item = &'a str>) -> Option<(&'a str, usize)> {
    let sites = Vec::from_iter(sites_of_voters);
    let mut votes = sites.iter().map(|site| (*site, sites.iter().filter(|other| *other == site).count()));
    votes.find(|(_, votes)| *votes > 1 && 2 * votes > sites.len())
}

/// A node whose failure would cut others off.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CriticalRelay {
    /// The node's id.
    pub node: u64,
    /// The nodes that would be cut off from the remaining majority. `None` means that no majority would remain.
    pub cut_off_nodes: Option<Vec<u64>>,
}

/// Why the others cannot carry on while a node is off.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum NodeShutdownObstacle {
    /// No majority would work.
    Majority,
    /// These nodes would be cut off from the majority.
    Relay(Vec<u64>),
    /// No other unit could write for a patient.
    Unit,
}

/// The running nodes and the links between them that need no relay.
#[derive(Clone, Debug)]
pub struct Topology {
    /// All voters, running or not.
    voters: BTreeSet<u64>,
    /// For each running node, the nodes that it is directly linked to, including itself.
    linked: BTreeMap<u64, BTreeSet<u64>>,
    /// Running voters that cannot store entries. They still relay.
    unfit: BTreeSet<u64>,
    /// The site of each node, as far as it is known.
    sites: BTreeMap<u64, String>,
    /// Some pair of running nodes lacks a link. Otherwise only the number of voters matters.
    has_gaps: bool,
}

impl Topology {
    /// Builds the topology from the links in a status report.
    pub fn new<'a>(voters: BTreeSet<u64>, running: &BTreeSet<u64>, links: impl IntoIterator<Item = &'a Link>) -> Self {
        let mut linked: BTreeMap<u64, BTreeSet<u64>> = running.iter().map(|node| (*node, [*node].into())).collect();
        let (mut own, mut gaps) = (BTreeSet::new(), BTreeSet::new());
        for link in
            links.into_iter().filter(|link| running.contains(&link.from_node_id) && running.contains(&link.to_node_id))
        {
            let pairs = [(link.from_node_id, link.to_node_id), (link.to_node_id, link.from_node_id)];
            if link.cut || link.relay_node_id != 0 {
                gaps.extend(pairs)
            } else {
                own.extend(pairs.into_iter().filter(|_| link.reachable))
            }
        }
        for (one, others) in &mut linked {
            // Learners do not probe each other. A voter probes all nodes, so its unreported links count as new and working.
            let is_presumed =
                |other: u64| (voters.contains(one) || voters.contains(&other)) && !gaps.contains(&(*one, other));
            others.extend(running.iter().filter(|other| own.contains(&(*one, **other)) || is_presumed(**other)));
        }
        Self { voters, linked, unfit: BTreeSet::new(), sites: BTreeMap::new(), has_gaps: !gaps.is_empty() }
    }

    /// Marks these nodes as running but unable to store entries.
    #[must_use]
    pub fn with_storage_faults(mut self, unfit: impl IntoIterator<Item = u64>) -> Self {
        self.unfit.extend(unfit);
        self
    }

    /// Returns the topology after a change that leaves these voters.
    #[must_use]
    pub fn with_voters(self, voters: BTreeSet<u64>) -> Self {
        Self { voters, ..self }
    }

    /// Returns the topology after these nodes have stopped.
    #[must_use]
    pub fn without_nodes(mut self, stopped: &BTreeSet<u64>) -> Self {
        self.linked.retain(|node, _| !stopped.contains(node));
        for others in self.linked.values_mut() {
            others.retain(|other| !stopped.contains(other));
        }
        self
    }

    /// Makes the nodes of one site fail together, as they do in a power cut.
    #[must_use]
    pub fn with_sites(mut self, sites: impl IntoIterator<Item = (u64, String)>) -> Self {
        self.sites.extend(sites.into_iter().filter(|(_, site)| !site.is_empty()));
        self
    }

    /// Returns how many more sites may fail, in the worst case, while a majority still works; `None` if too few voters run.
    #[must_use]
    pub fn fault_tolerance(&self) -> Option<usize> {
        let mut votes_by_site = BTreeMap::new();
        for node in self.linked.keys().filter(|node| self.counts_towards_majority(node)) {
            *votes_by_site.entry(self.sites.get(node).ok_or(node)).or_insert(0) += 1;
        }
        let mut votes = Vec::from_iter(votes_by_site.into_values());
        let mut extra_votes = votes.iter().sum::<usize>().checked_sub(self.voters.len() / 2 + 1)?;
        votes.sort_unstable();
        let mut by_number = 0;
        while let Some(largest) = votes.pop_if(|largest| *largest <= extra_votes) {
            extra_votes -= largest;
            by_number += 1;
        }
        if !self.has_gaps {
            return Some(by_number);
        }
        (1..=by_number).take_while(|count| self.survives_further_failures(*count, &mut Vec::new())).last().or(Some(0))
    }

    /// The nodes whose failure would cut other nodes off.
    #[must_use]
    pub fn critical_relays(&self) -> Vec<CriticalRelay> {
        if !self.has_gaps {
            return Vec::new();
        }
        let served = self.nodes_served_by_best_leader(&[]);
        let relay = |node: u64| {
            let left = self.nodes_served_by_best_leader(&[node]);
            let is_relay = left.len() < served.len() - usize::from(served.contains(&node));
            let stranded = served.difference(&left).copied().filter(|other| *other != node);
            is_relay.then(|| CriticalRelay { node, cut_off_nodes: self.is_majority(&left).then(|| stranded.collect()) })
        };
        self.linked.keys().copied().filter_map(relay).collect()
    }

    /// Whether a majority would still work after this node had failed.
    #[must_use]
    pub fn survives_loss_of(&self, node: u64) -> bool {
        self.survives_further_failures(0, &mut vec![node])
    }

    /// Returns why the others cannot carry on while `node` is off, for a maintenance or a restart. The node stays a member, so
    /// its vote still counts towards the size of a majority. `units` are the nodes that can write for a patient.
    #[must_use]
    pub fn outage_obstacle(&self, node: u64, units: &BTreeSet<u64>) -> Option<NodeShutdownObstacle> {
        if !self.survives_loss_of(node) {
            return Some(NodeShutdownObstacle::Majority);
        }
        let stranded =
            self.critical_relays().into_iter().find(|relay| relay.node == node).and_then(|relay| relay.cut_off_nodes);
        stranded
            .map(NodeShutdownObstacle::Relay)
            .or_else(|| units.iter().all(|unit| *unit == node).then_some(NodeShutdownObstacle::Unit))
    }

    fn counts_towards_majority(&self, node: &u64) -> bool {
        self.voters.contains(node) && !self.unfit.contains(node)
    }

    fn is_majority(&self, nodes: &BTreeSet<u64>) -> bool {
        2 * nodes.iter().filter(|node| self.counts_towards_majority(node)).count() > self.voters.len()
    }

    /// Whether a majority works after `failed` and any `count` further nodes have failed.
    fn survives_further_failures(&self, count: usize, failed: &mut Vec<u64>) -> bool {
        if count == 0 {
            return self.nodes_served_per_voter(failed).any(|served| self.is_majority(&served));
        }
        let after = failed.last().copied();
        // A learner matters only as a relay between two voters.
        let matters =
            |node: u64| self.voters.contains(&node) || self.linked[&node].intersection(&self.voters).count() > 1;
        self.linked.keys().copied().filter(|node| Some(*node) > after && matters(*node)).all(|node| {
            failed.push(node);
            let survives = self.survives_further_failures(count - 1, failed);
            failed.pop();
            survives
        })
    }

    fn nodes_served_by_best_leader(&self, failed: &[u64]) -> BTreeSet<u64> {
        self.nodes_served_per_voter(failed)
            .max_by_key(|served| (self.is_majority(served), served.len()))
            .unwrap_or_default()
    }

    /// For each running voter, the nodes that it would serve as the leader.
    fn nodes_served_per_voter<'a>(&'a self, failed: &'a [u64]) -> impl Iterator<Item = BTreeSet<u64>> + 'a {
        let around = move |node: u64| self.linked[&node].iter().copied().filter(move |other| !failed.contains(other));
        let leaders =
            self.linked.keys().filter(move |node| self.counts_towards_majority(node) && !failed.contains(node));
        leaders.map(move |leader| around(*leader).flat_map(around).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Nodes 1 to `count` run, and the first `voters` vote. Only the nodes in `public` accept connections, and the first relays.
    fn behind_nat(count: u64, voters: u64, public: &[u64]) -> Topology {
        let pairs = (1..=count).flat_map(|from| (1..=count).map(move |to| (from, to)));
        let link = |(from_node_id, to_node_id)| {
            let is_own = public.contains(&from_node_id) || public.contains(&to_node_id);
            let relay_node_id = if is_own { 0 } else { public[0] };
            Link { from_node_id, to_node_id, reachable: true, relay_node_id, ..Link::default() }
        };
        let links: Vec<Link> = pairs.filter(|(from, to)| from != to).map(link).collect();
        Topology::new((1..=voters).collect(), &(1..=count).collect(), &links)
    }

    #[test]
    fn only_public_node_is_a_single_point_of_failure_until_a_second_is_added() {
        let tolerance_and_relays = |topology: Topology| {
            (topology.fault_tolerance(), Vec::from_iter(topology.critical_relays().iter().map(|relay| relay.node)))
        };
        assert_eq!(tolerance_and_relays(behind_nat(3, 3, &[1, 2, 3])), (Some(1), vec![]));
        assert_eq!(tolerance_and_relays(behind_nat(3, 3, &[3])), (Some(0), vec![3]));
        assert_eq!(tolerance_and_relays(behind_nat(3, 3, &[3, 1])), (Some(1), vec![]), "one forwarded port");
        assert_eq!(
            tolerance_and_relays(behind_nat(4, 3, &[3, 4])),
            (Some(1), vec![]),
            "a second public machine, which does not vote"
        );
        assert_eq!(tolerance_and_relays(behind_nat(2, 2, &[2])), (Some(0), vec![]), "nothing is relayed");
        assert_eq!(tolerance_and_relays(behind_nat(20, 5, &[3])), (Some(0), vec![3]));
        assert_eq!(tolerance_and_relays(behind_nat(20, 5, &[3, 20])), (Some(1), vec![]));
        assert_eq!(tolerance_and_relays(behind_nat(20, 5, &[3, 19, 20])), (Some(2), vec![]));
    }

    #[test]
    fn voters_of_one_site_count_as_one_failure() {
        let fault_tolerance = |sites: &[&str]| {
            let all = Vec::from_iter((1..).take(sites.len()));
            let sites = all.iter().zip(sites).map(|(node, site)| (*node, (*site).to_owned()));
            behind_nat(all.len() as u64, all.len() as u64, &all).with_sites(sites).fault_tolerance()
        };
        assert_eq!(
            [fault_tolerance(&["a", "b", "c"]), fault_tolerance(&["a", "a", "c"]), fault_tolerance(&["", "", ""])],
            [1, 0, 1].map(Some)
        );
        assert_eq!(
            [fault_tolerance(&["a", "a", "b", "b", "c"]), fault_tolerance(&["a", "b", "c", "d", "e"])],
            [Some(1), Some(2)]
        );
    }

    #[test]
    fn voter_that_cannot_store_entries_adds_no_fault_tolerance_but_relays() {
        let fault_tolerance = |public: &[u64], unfit: &[u64]| {
            behind_nat(3, 3, public).with_storage_faults(unfit.to_vec()).fault_tolerance()
        };
        assert_eq!(
            [fault_tolerance(&[1, 2, 3], &[1]), fault_tolerance(&[1, 2, 3], &[1, 2]), fault_tolerance(&[3], &[3])],
            [Some(0), None, Some(0)]
        );
    }

    #[test]
    fn critical_relay_lists_the_unit_that_its_failure_would_cut_off() {
        let relayed =
            |to_node_id| Link { from_node_id: 4, to_node_id, reachable: true, relay_node_id: 3, ..Link::default() };
        let topology = Topology::new([1, 2, 3].into(), &[1, 2, 3, 4].into(), &[relayed(1), relayed(2)]);
        assert_eq!(
            (topology.fault_tolerance(), topology.critical_relays()),
            (Some(1), vec![CriticalRelay { node: 3, cut_off_nodes: Some(vec![4]) }])
        );
    }

    #[test]
    fn three_voters_with_a_cut_link_tolerate_no_failure() {
        let cut = Link { from_node_id: 1, to_node_id: 2, cut: true, ..Link::default() };
        let among = |running: &[u64]| Topology::new([1, 2, 3].into(), &running.iter().copied().collect(), [&cut]);
        assert_eq!(
            (among(&[1, 2, 3]).fault_tolerance(), among(&[1, 2, 3]).critical_relays()),
            (Some(0), vec![CriticalRelay { node: 3, cut_off_nodes: None }])
        );
        assert_eq!((among(&[1, 3]).fault_tolerance(), among(&[3]).fault_tolerance()), (Some(0), None));
    }
}
