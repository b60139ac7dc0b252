//! The seeded schedule of a run: which faults occur, when, and for how long.
//!
//! ```text
//! safety    ├─ kill ─┤   ├──── cut ────┤        ├─ loss ─┤
//!                 ├──── pause ────┤                  everything healed ─► liveness: writes must flow, copies must agree
//! ```

use super::kinds::{CLOCK_JUMPS_MS, FailingDiskCall, Fault, FaultKind, FaultTarget, SurvivingWrites};
use plantao_net::time::millis;
use plantao_test_harness::seed::SeededRng;
use serde::Serialize;
use std::time::Duration;

/// A fault with its time, counted from the start of the safety phase.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
pub(crate) struct PlannedFault {
    pub(crate) from_ms: u64,
    pub(crate) to_ms: u64,
    pub(crate) fault: Fault,
}

/// The frequency and overlap of faults.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub(crate) enum FaultProfile {
    /// One at a time, with a rest after each.
    Calm,
    /// One after another, some over each other.
    Standard,
    /// Several at once.
    Storm,
    /// The last node is cut off for all the time, and nothing else happens.
    Away,
    /// World sim: servers are replaced, added and removed, and then a majority is rolled back. `--faults` and `--nodes` do not apply.
    Members,
}

impl FaultProfile {
    /// Returns the name used on the command line.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Calm => "calm",
            Self::Standard => "standard",
            Self::Storm => "storm",
            Self::Away => "away",
            Self::Members => "members",
        }
    }

    /// Returns two ranges in milliseconds: the gap between the starts of two faults, and a fault's duration. `None` means that
    /// the profile draws no random faults.
    const fn timing_ranges_ms(self) -> Option<[(u64, u64); 2]> {
        match self {
            Self::Calm => Some([(8_000, 12_000), (1_000, 5_000)]),
            Self::Standard => Some([(2_500, 7_000), (800, 6_000)]),
            Self::Storm => Some([(600, 3_000), (500, 8_000)]),
            Self::Away | Self::Members => None,
        }
    }
}

/// The delay before the first fault, which lets the clients get to work.
const FIRST_FAULT_DELAY: Duration = Duration::from_secs(2);

/// Returns the fault schedule of one seed for `nodes` nodes, within `length`. Every kind occurs once before any kind repeats, so
/// that a short run covers as many kinds as it can.
pub(crate) fn draw_schedule(
    seed: u64,
    profile: FaultProfile,
    kinds: &[FaultKind],
    nodes: usize,
    length: Duration,
) -> Vec<PlannedFault> {
    let mut rng = SeededRng::new(seed, 0x00fa_0175);
    let Some(spans) = profile.timing_ranges_ms() else {
        let fault = Fault::Isolate(FaultTarget::Node(nodes.saturating_sub(1)));
        let is_planned = kinds.contains(&fault.kind()) && length > FIRST_FAULT_DELAY;
        return is_planned
            .then(|| PlannedFault { from_ms: millis(FIRST_FAULT_DELAY), to_ms: millis(length), fault })
            .into_iter()
            .collect();
    };
    let [gap, duration_range] = spans.map(|(least, most)| [least, most].map(Duration::from_millis));
    let mut at = FIRST_FAULT_DELAY;
    let mut unused_kinds = Vec::new();
    let mut planned = Vec::new();
    loop {
        if unused_kinds.is_empty() {
            unused_kinds = kinds.to_vec();
        }
        if unused_kinds.is_empty() || at >= length {
            return planned;
        }
        let kind = unused_kinds.swap_remove(usize::try_from(rng.next_below(unused_kinds.len() as u64)).unwrap_or(0));
        let fault = kind.draw_fault(&mut rng, nodes);
        let to = (at + rng.duration_between(duration_range[0], duration_range[1])).min(length);
        planned.push(PlannedFault { from_ms: millis(at), to_ms: millis(to), fault });
        at += rng.duration_between(gap[0], gap[1]);
    }
}

impl FaultKind {
    fn draw_fault(self, rng: &mut SeededRng, nodes: usize) -> Fault {
        let node = |rng: &mut SeededRng| usize::try_from(rng.next_below(nodes as u64)).unwrap_or(0);
        let whom = |rng: &mut SeededRng| {
            if rng.with_probability(50) { FaultTarget::Leader } else { FaultTarget::Node(node(rng)) }
        };
        let pair = |rng: &mut SeededRng| {
            let one = node(rng);
            let step = 1 + usize::try_from(rng.next_below(nodes.saturating_sub(1) as u64)).unwrap_or(0);
            (one, (one + step) % nodes.max(1))
        };
        let number = |rng: &mut SeededRng, least: u32, most: u32| {
            least + u32::try_from(rng.next_below(u64::from(most - least) + 1)).unwrap_or(0)
        };
        let surviving = |rng: &mut SeededRng| {
            if rng.with_probability(50) { SurvivingWrites::Nothing } else { SurvivingWrites::First }
        };
        match self {
            Self::Kill => Fault::Kill(whom(rng)),
            Self::KillAll => Fault::KillAll,
            Self::Pause => Fault::Pause(whom(rng)),
            Self::Isolate => Fault::Isolate(whom(rng)),
            Self::OneWay => {
                let (from, to) = pair(rng);
                Fault::OneWay { from, to }
            }
            Self::Cut => {
                let (one, other) = pair(rng);
                Fault::Cut { one, other }
            }
            Self::Flap => Fault::Flap { whom: whom(rng), every_ms: 200 + rng.next_below(1_300) },
            Self::Loss => Fault::Loss { percent: number(rng, 1, 30) },
            Self::Reset => Fault::Reset { per_mille: number(rng, 1, 50) },
            Self::NoConnections => Fault::NoConnections,
            Self::Delay => {
                // The delays range from a link to a distant city to a saturated link.
                let most_ms = rng.one_of(&[50, 300, 1_000, 2_000]).copied().unwrap_or(300);
                Fault::Delay { least_ms: most_ms / 4, most_ms }
            }
            Self::Thin => {
                let kbit = rng.one_of(&[64, 256, 1_000, 2_000]).copied().unwrap_or(1_000);
                Fault::Thin { whom: whom(rng), kbit }
            }
            Self::DiskFull => Fault::DiskFull(whom(rng)),
            // A node stops accepting entries at a quarter of its 16 MiB reserve.
            Self::DiskLow => Fault::DiskLow { whom: whom(rng), left_mib: number(rng, 2, 12) },
            Self::Clock => {
                let whom = whom(rng);
                // The offsets range from a second to ten years, as on a clinic's server with a dead clock battery.
                let sizes = [1_000, 30_000, 600_000, 86_400_000, 315_360_000_000_i64];
                let size = rng.one_of(&sizes).copied().unwrap_or(1_000);
                Fault::Clock { whom, offset_ms: if rng.with_probability(50) { size } else { -size } }
            }
            Self::Rot => Fault::Rot(whom(rng)),
            Self::Switchover => Fault::Switchover,
            Self::NatFlush => Fault::NatFlush,
            Self::PowerCut => Fault::PowerCut { whom: whom(rng), keep: surviving(rng) },
            Self::PowerCutAll => Fault::PowerCutAll { keep: surviving(rng) },
            Self::Torn => Fault::PowerCut { whom: whom(rng), keep: SurvivingWrites::Any },
            Self::SyncError => {
                let call = if rng.with_probability(70) { FailingDiskCall::Sync } else { FailingDiskCall::Write };
                Fault::DiskError { whom: whom(rng), call, nth: 1 + rng.next_below(40) }
            }
            Self::ReadError => {
                Fault::DiskError { whom: whom(rng), call: FailingDiskCall::Read, nth: 1 + rng.next_below(60) }
            }
            Self::DiskStall => {
                let whom = whom(rng);
                let syncs_only = rng.with_probability(50);
                Fault::DiskStall { whom, syncs_only, most_ms: 500 + rng.next_below(4_500) }
            }
            Self::LyingSync => Fault::LyingSync(whom(rng)),
            Self::BitFlip => Fault::BitFlip { whom: whom(rng), nth: 1 + rng.next_below(60) },
            Self::ReadOnly => Fault::ReadOnly(whom(rng)),
            Self::RolledBack => Fault::RolledBack(whom(rng)),
            Self::RolledBackPair => {
                let (one, other) = pair(rng);
                Fault::RolledBackPair { one, other }
            }
            Self::Clone => Fault::Clone(whom(rng)),
            Self::Clocks => {
                let first = node(rng);
                let count = rng.one_of(&[1, 2, nodes]).copied().unwrap_or(nodes);
                // An hour models daylight saving time or a wrong time zone; a day models a wrong date.
                let size = rng.one_of(&CLOCK_JUMPS_MS).copied().unwrap_or(CLOCK_JUMPS_MS[0]);
                Fault::Clocks { first, count, offset_ms: if rng.with_probability(50) { size } else { -size } }
            }
            Self::NewAddress => Fault::NewAddress(whom(rng)),
            Self::SwappedAddresses => {
                let (one, other) = pair(rng);
                Fault::SwappedAddresses { one, other }
            }
            Self::StalledTransfer => Fault::StalledTransfer { stall_ms: 500 + rng.next_below(1_000) },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    const LENGTH: Duration = Duration::from_secs(120);

    #[test]
    fn fault_schedule_is_deterministic_and_uses_every_kind_before_repeating_one() {
        for profile in [FaultProfile::Calm, FaultProfile::Standard, FaultProfile::Storm] {
            let planned = draw_schedule(7, profile, &FaultKind::ALL, 3, LENGTH);
            assert_eq!(planned, draw_schedule(7, profile, &FaultKind::ALL, 3, LENGTH));
            assert_ne!(planned, draw_schedule(8, profile, &FaultKind::ALL, 3, LENGTH));
            let first: BTreeSet<FaultKind> =
                planned.iter().take(FaultKind::ALL.len()).map(|it| it.fault.kind()).collect();
            assert_eq!(first.len(), planned.len().min(FaultKind::ALL.len()), "{profile:?}");
        }
        assert_eq!(draw_schedule(7, FaultProfile::Storm, &[], 3, LENGTH), []);
    }

    #[test]
    fn away_fault_profile_isolates_a_node_until_the_schedule_ends() {
        let fault = Fault::Isolate(FaultTarget::Node(2));
        let planned = PlannedFault { from_ms: 2_000, to_ms: 120_000, fault };
        assert_eq!(draw_schedule(7, FaultProfile::Away, &FaultKind::ALL, 3, LENGTH), [planned]);
        assert_eq!(draw_schedule(7, FaultProfile::Away, &[FaultKind::Kill], 3, LENGTH), []);
    }

    #[test]
    fn faults_target_existing_nodes_and_end_within_the_schedule() {
        for seed in 0..200 {
            for planned in draw_schedule(seed, FaultProfile::Storm, &FaultKind::ALL, 3, LENGTH) {
                assert!(planned.from_ms < planned.to_ms && planned.to_ms <= 120_000, "{planned:?}");
                match planned.fault {
                    Fault::OneWay { from, to } => assert!(from != to && from < 3 && to < 3),
                    Fault::Cut { one, other }
                    | Fault::RolledBackPair { one, other }
                    | Fault::SwappedAddresses { one, other } => assert!(one != other && one < 3 && other < 3),
                    Fault::Clocks { first, count, .. } => assert!(first < 3 && (1..=3).contains(&count)),
                    Fault::Loss { percent } => assert!((1..=30).contains(&percent)),
                    _ => {}
                }
            }
        }
    }

    #[test]
    fn every_fault_kind_has_a_fault_matrix_row_and_a_unique_name() {
        let names: BTreeSet<&str> = FaultKind::ALL.iter().map(|kind| kind.name()).collect();
        assert_eq!(names.len(), FaultKind::ALL.len());
        for kind in FaultKind::ALL {
            assert!(
                kind.fault_matrix_rows().iter().all(|row| (1..=41).contains(row))
                    && !kind.fault_matrix_rows().is_empty()
            );
            assert_eq!(kind.draw_fault(&mut SeededRng::new(1, 1), 3).kind(), kind);
        }
    }
}
