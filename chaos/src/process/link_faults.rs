//! Link faults between nodes. Each node has nftables rules that filter incoming packets, so a cut has a direction.
//! Clients and operators can always reach every node.

use crate::faults::kinds::Fault;
use std::collections::BTreeSet;
use std::fmt::Write;
use std::net::Ipv4Addr;

/// All link faults that are currently active.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct LinkFaults {
    /// Packets from the first node of each pair to the second are dropped.
    pub(crate) blocked_pairs: BTreeSet<(usize, usize)>,
    pub(crate) loss_percent: u32,
    /// How many packets per thousand are answered with a TCP reset.
    pub(crate) reset_per_mille: u32,
    pub(crate) no_connections: bool,
    /// The minimum and maximum delay. The delay proxies apply it, not nftables.
    pub(crate) delay_ms: [u64; 2],
}

impl LinkFaults {
    /// Cuts a node off from all others.
    pub(crate) fn isolate_node(&mut self, node: usize, count: usize) {
        for other in (0..count).filter(|other| *other != node) {
            self.blocked_pairs.extend([(node, other), (other, node)]);
        }
    }

    /// Adds the link faults that `fault` causes among `count` nodes. Most faults add nothing.
    pub(crate) fn add_fault(&mut self, fault: &Fault, affected: &[usize], count: usize) {
        match *fault {
            Fault::Isolate(_) | Fault::Flap { .. } => affected.iter().for_each(|node| self.isolate_node(*node, count)),
            Fault::OneWay { from, to } => drop(self.blocked_pairs.insert((from, to))),
            Fault::Cut { one, other } => self.blocked_pairs.extend([(one, other), (other, one)]),
            Fault::Loss { percent } => self.loss_percent = self.loss_percent.max(percent),
            Fault::Reset { per_mille } => self.reset_per_mille = self.reset_per_mille.max(per_mille),
            Fault::NoConnections => self.no_connections = true,
            Fault::Delay { least_ms, most_ms } => self.delay_ms = self.delay_ms.max([least_ms, most_ms]),
            _ => {}
        }
    }

    /// Returns the nftables script that replaces the rules of the node at position `at`. `addresses` lists all nodes.
    pub(crate) fn nftables_script(&self, node: usize, addresses: &[Ipv4Addr]) -> String {
        let mut rules = String::from("table inet chaos\ndelete table inet chaos\ntable inet chaos {\n");
        rules.push_str("  chain input {\n    type filter hook input priority 0;\n");
        // Writing into a string does not fail.
        for (from, address) in addresses.iter().enumerate().filter(|(from, _)| *from != node) {
            if self.blocked_pairs.contains(&(from, node)) {
                let _ = writeln!(rules, "    ip saddr {address} drop");
            }
            if self.no_connections {
                let _ = writeln!(rules, "    ip saddr {address} tcp flags & (syn | ack) == syn drop");
            }
            if self.loss_percent > 0 {
                let percent = self.loss_percent;
                let _ = writeln!(rules, "    ip saddr {address} numgen random mod 100 < {percent} drop");
            }
            if self.reset_per_mille > 0 {
                let (part, protocol) = (self.reset_per_mille, "meta l4proto tcp");
                let end = "reject with tcp reset";
                let _ = writeln!(rules, "    ip saddr {address} {protocol} numgen random mod 1000 < {part} {end}");
            }
        }
        rules.push_str("  }\n}\n");
        rules
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ADDRESSES: [Ipv4Addr; 3] =
        [Ipv4Addr::new(198, 18, 0, 1), Ipv4Addr::new(198, 18, 0, 2), Ipv4Addr::new(198, 18, 0, 3)];

    #[test]
    fn one_way_cut_adds_a_rule_only_at_the_receiver() {
        let cuts = LinkFaults { blocked_pairs: [(0, 1)].into(), ..LinkFaults::default() };
        let drops = |node| cuts.nftables_script(node, &ADDRESSES).matches("drop").count();
        assert_eq!([0, 1, 2].map(drops), [0, 1, 0]);
        assert!(cuts.nftables_script(1, &ADDRESSES).contains("ip saddr 198.18.0.1 drop"));
    }

    #[test]
    fn isolation_cuts_both_directions_and_no_fault_means_no_rule() {
        let mut cuts = LinkFaults::default();
        assert_eq!(cuts.nftables_script(0, &ADDRESSES).matches("saddr").count(), 0);
        cuts.isolate_node(2, 3);
        let drops = |node| cuts.nftables_script(node, &ADDRESSES).matches("drop").count();
        assert_eq!([0, 1, 2].map(drops), [1, 1, 2]);
    }

    #[test]
    fn link_faults_add_cuts_and_a_kill_adds_none() {
        use crate::faults::kinds::FaultTarget;
        let merge = |faults: &[Fault]| {
            let mut cuts = LinkFaults::default();
            faults.iter().for_each(|fault| cuts.add_fault(fault, &[1], 3));
            cuts
        };
        assert_eq!(merge(&[Fault::Kill(FaultTarget::Node(1))]), LinkFaults::default());
        assert_eq!(merge(&[Fault::OneWay { from: 2, to: 0 }]).blocked_pairs, [(2, 0)].into());
        assert_eq!(
            merge(&[Fault::Isolate(FaultTarget::Node(1))]).blocked_pairs,
            [(0, 1), (1, 0), (1, 2), (2, 1)].into()
        );
        let (light, heavy) = (Fault::Loss { percent: 2 }, Fault::Loss { percent: 30 });
        assert_eq!(merge(&[heavy, light]).loss_percent, 30);
        let (near, far) = (Fault::Delay { least_ms: 5, most_ms: 20 }, Fault::Delay { least_ms: 50, most_ms: 200 });
        assert_eq!(merge(&[far, near]).delay_ms, [50, 200]);
    }

    #[test]
    fn loss_and_resets_affect_only_traffic_from_other_nodes() {
        let cuts = LinkFaults { loss_percent: 7, reset_per_mille: 3, no_connections: true, ..LinkFaults::default() };
        let rules = cuts.nftables_script(0, &ADDRESSES);
        assert!(!rules.contains("198.18.0.1"), "{rules}");
        assert_eq!((rules.matches("< 7 drop").count(), rules.matches("< 3 reject").count()), (2, 2));
    }
}
