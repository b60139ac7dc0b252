//! The ways in which a server can be degraded, and seeded pairs of such faults.

use clap::ValueEnum;
use plantao_test_harness::seed::SeededRng;
use std::fmt;
use std::ops::Range;
use std::str::FromStr;

/// The leader, the other unit, and the off-site node.
pub(super) const NODES: [&str; 3] = ["centro", "jardins", "cofre"];

#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(super) enum Degradation {
    /// No call to the disk returns.
    HangingDisk,
    /// A sync takes 300 ms.
    SlowDisk,
    /// A sync takes 500 ms, which is too long for a vote.
    CrawlingDisk,
    /// Another program has left 4 MiB.
    FullDisk,
    /// The first of two name servers is dead for all servers, and this one restarts.
    DeadNameServer,
    /// Both name servers are dead.
    NoNameServer,
    /// The server restarts with a clock 400 days behind.
    ResetClock,
    /// Every link between nodes has a round trip of 800 ms.
    LongLines,
    /// The server's link is cut repeatedly, each time for less than `notices.after`.
    FlappingLine,
    /// The server is killed repeatedly, and starts each time.
    Restarts,
    /// The server loses the address at which its staff open the web app.
    NewAddress,
    /// The server is off until it needs a snapshot, and one bit of the others' snapshots flips.
    DamagedSnapshot,
    /// The server's provider blocks the mail port.
    BlockedMail,
}

impl Degradation {
    pub(super) const fn is_disk_fault(self) -> bool {
        matches!(self, Self::HangingDisk | Self::SlowDisk | Self::CrawlingDisk | Self::FullDisk)
    }

    pub(super) const fn is_dns_fault(self) -> bool {
        matches!(self, Self::DeadNameServer | Self::NoNameServer)
    }

    pub(super) const fn stops_storing(self) -> bool {
        matches!(self, Self::HangingDisk | Self::FullDisk)
    }

    pub(super) const fn needs_restart(self) -> bool {
        self.is_dns_fault() || matches!(self, Self::ResetClock | Self::DamagedSnapshot)
    }

    pub(super) const fn is_intermittent(self) -> bool {
        matches!(self, Self::FlappingLine | Self::Restarts)
    }

    /// Returns the positions in [`NODES`] that this degradation can affect.
    const fn affectable_nodes(self) -> Range<usize> {
        match self {
            Self::LongLines => 0..1,
            Self::NewAddress => 0..2,
            Self::CrawlingDisk | Self::DamagedSnapshot => 1..NODES.len(),
            _ => 0..NODES.len(),
        }
    }
}

/// A degradation of one node, written as `hanging-disk:centro` or `long-lines`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct DegradationFault {
    pub(super) degradation: Degradation,
    /// Position in [`NODES`].
    pub(super) node: usize,
}

impl DegradationFault {
    /// Whether one of the two faults would undo the other.
    fn conflicts_with(self, other: Self) -> bool {
        self == other
            || (self.degradation.is_dns_fault() && other.degradation.is_dns_fault())
            || (self.degradation.is_disk_fault()
                && (other.degradation.is_disk_fault() || other.degradation == Degradation::Restarts)
                && self.node == other.node)
            || (self.degradation == Degradation::DamagedSnapshot && other.degradation == self.degradation)
    }
}

impl fmt::Display for DegradationFault {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = self.degradation.to_possible_value().ok_or(fmt::Error)?;
        match self.degradation {
            Degradation::LongLines => out.write_str(name.get_name()),
            _ => write!(out, "{}:{}", name.get_name(), NODES[self.node]),
        }
    }
}

impl FromStr for DegradationFault {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let known = all_faults();
        let names = || Vec::from_iter(known.iter().map(Self::to_string)).join(", ");
        known
            .iter()
            .copied()
            .find(|fault| fault.to_string() == text)
            .ok_or_else(|| format!("choose one of {}", names()))
    }
}

pub(super) fn all_faults() -> Vec<DegradationFault> {
    let on_each = |&degradation: &Degradation| {
        degradation.affectable_nodes().map(move |node| DegradationFault { degradation, node })
    };
    Degradation::value_variants().iter().flat_map(on_each).collect()
}

/// Returns the seed's two faults in injection order. A fault that restarts a server comes before a fault of its disk, because the
/// server could not start afterwards. A damaged snapshot comes first, because only a healthy cluster truncates its log. An
/// intermittent fault comes last, so that it overlaps the other fault.
pub(super) fn draw_fault_pair(seed: u64) -> [DegradationFault; 2] {
    let all = all_faults();
    let mut rng = SeededRng::new(seed, 0);
    loop {
        let (Some(&first), Some(&second)) = (rng.one_of(&all), rng.one_of(&all)) else { continue };
        if !first.conflicts_with(second) && !second.conflicts_with(first) {
            let mut pair = if first.node == second.node && second.degradation.needs_restart() {
                [second, first]
            } else {
                [first, second]
            };
            pair.sort_by_key(|fault| {
                (fault.degradation != Degradation::DamagedSnapshot, fault.degradation.is_intermittent())
            });
            return pair;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seeded_fault_pairs_cover_every_degradation_and_parse_from_their_names() {
        let drawn = Vec::from_iter((1..=33).flat_map(draw_fault_pair));
        for degradation in Degradation::value_variants() {
            assert!(drawn.iter().any(|fault| fault.degradation == *degradation), "{degradation:?}");
        }
        assert!(drawn.iter().all(|fault| fault.to_string().parse() == Ok(*fault)));
        assert!("hanging-disk".parse::<DegradationFault>().is_err_and(|why| why.contains("hanging-disk:cofre")));
    }
}
