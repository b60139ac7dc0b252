//! The faults and their seeded schedule, shared by real processes and the simulation. Each of those worlds injects a fault in its
//! own way. This module defines each fault, its duration, and the rows of the fault matrix (`chaos/README.md`) that it covers.
//!
//! ```text
//! safety    ├─ kill ─┤   ├──── cut ────┤        ├─ loss ─┤
//!                 ├──── pause ────┤                  everything healed ─► liveness: writes must flow, copies must agree
//! ```

use plantao_test_harness::seed::SeededRng;
use serde::Serialize;
use std::time::Duration;

/// How far [`Fault::Clocks`] sets the clocks.
pub(crate) const CLOCK_JUMPS_MS: [i64; 2] = [3_600_000, 86_400_000];

/// The target node of a fault, resolved when the fault begins.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum FaultTarget {
    /// The current leader, or the first node if no leader is known.
    Leader,
    /// The node at this position, whatever its role.
    Node(usize),
}

/// One fault. Its start and end are in [`PlannedFault`].
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Fault {
    /// SIGKILL, and a restart when the fault ends.
    Kill(FaultTarget),
    /// Kills all nodes at once, and restarts them when the fault ends.
    KillAll,
    /// SIGSTOP, then SIGCONT.
    Pause(FaultTarget),
    /// The node is cut off from all other nodes, in both directions. Clients still reach it.
    Isolate(FaultTarget),
    /// Packets from `from` never reach `to`; the opposite direction works.
    OneWay { from: usize, to: usize },
    /// Nothing passes between the two nodes; both still reach the other nodes.
    Cut { one: usize, other: usize },
    /// Isolation that is switched on and off every `every_ms`.
    Flap { whom: FaultTarget, every_ms: u64 },
    /// `percent` of the packets between all nodes are lost, in each direction.
    Loss { percent: u32 },
    /// `per_mille` of every thousand packets between all nodes get a connection reset.
    Reset { per_mille: u32 },
    /// New connections between all nodes are never answered.
    NoConnections,
    /// Traffic between nodes is delayed by `least_ms` to `most_ms`, independently for each connection.
    Delay { least_ms: u64, most_ms: u64 },
    /// A node's outgoing traffic is limited to `kbit` kilobits per second.
    Thin { whom: FaultTarget, kbit: u32 },
    /// The disk of a node is full.
    DiskFull(FaultTarget),
    /// A node's disk has only `left_mib` MiB free, which is less than the node's reserve.
    DiskLow { whom: FaultTarget, left_mib: u32 },
    /// A node's clock is ahead by `offset_ms`, or behind if that is negative.
    Clock { whom: FaultTarget, offset_ms: i64 },
    /// One bit flips in a chunk that a node stores. This fault has no duration.
    Rot(FaultTarget),
    /// An operator transfers the leadership. This fault has no duration.
    Switchover,
    /// Like [`Self::Kill`], and only `keep` of the unsynced changes survives.
    PowerCut { whom: FaultTarget, keep: SurvivingWrites },
    /// Like [`Self::KillAll`], and every disk loses power.
    PowerCutAll { keep: SurvivingWrites },
    /// The `nth` disk call of kind `call` after the fault begins fails with `EIO`.
    DiskError { whom: FaultTarget, call: FailingDiskCall, nth: u64 },
    /// A disk stalls all calls, or only syncs, until the fault ends. Each call stalls for at most `most_ms`.
    DiskStall { whom: FaultTarget, syncs_only: bool, most_ms: u64 },
    /// A disk acknowledges syncs without performing them, and loses power when the fault ends.
    LyingSync(FaultTarget),
    /// The node restarts, and the `nth` read of its start returns a flipped bit.
    BitFlip { whom: FaultTarget, nth: u64 },
    /// A disk rejects all changes.
    ReadOnly(FaultTarget),
    /// A node's directory is copied when the fault begins, and the node is rolled back to that copy when the fault ends.
    #[serde(rename = "old_copy")]
    RolledBack(FaultTarget),
    /// Like `RolledBack`, for two nodes at once.
    #[serde(rename = "old_copies")]
    RolledBackPair { one: usize, other: usize },
    /// A copy of a node's directory runs on another server while the node itself keeps running.
    Clone(FaultTarget),
    /// The clocks of `count` nodes, from position `first` on, are ahead by `offset_ms`, or behind if that is negative.
    Clocks { first: usize, count: usize, offset_ms: i64 },
    /// The other nodes can reach this node only at a new address.
    NewAddress(FaultTarget),
    /// Two nodes have each other's address.
    SwappedAddresses { one: usize, other: usize },
    /// Automatic leader changes are off, and the target of an operator's leadership transfer stalls for `stall_ms` during it.
    StalledTransfer { stall_ms: u64 },
    /// The NATs in front of the units forget every connection. This fault has no duration.
    NatFlush,
}

/// The kind of disk call that fails.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum FailingDiskCall {
    /// A read fails during a restart of the node, because a running node reads little.
    Read,
    Write,
    Sync,
}

impl FailingDiskCall {
    /// Returns the name in the commands of `chaos-disk`.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Read => "read",
            Self::Write => "write",
            Self::Sync => "sync",
        }
    }
}

/// The unsynced changes that survive a power cut.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum SurvivingWrites {
    Nothing,
    /// A prefix of the changes survives, with a torn end.
    First,
    /// Random sectors survive.
    Any,
}

impl SurvivingWrites {
    /// Returns the name in the commands of `chaos-disk`.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Nothing => "nothing",
            Self::First => "first",
            Self::Any => "any",
        }
    }
}

/// The kinds of fault, as `--faults` names them.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, clap::ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum FaultKind {
    Kill,
    KillAll,
    Pause,
    Isolate,
    OneWay,
    Cut,
    Flap,
    Loss,
    Reset,
    NoConnections,
    Thin,
    DiskFull,
    DiskLow,
    Clock,
    Rot,
    Switchover,
    PowerCut,
    PowerCutAll,
    Torn,
    SyncError,
    ReadError,
    DiskStall,
    LyingSync,
    BitFlip,
    ReadOnly,
    Delay,
    #[serde(rename = "old-copy")]
    #[value(name = "old-copy")]
    RolledBack,
    #[serde(rename = "old-copies")]
    #[value(name = "old-copies")]
    RolledBackPair,
    Clone,
    Clocks,
    NewAddress,
    SwappedAddresses,
    StalledTransfer,
    NatFlush,
}

/// The kinds of fault that the simulation supports.
pub(crate) const SIMULATED_KINDS: [FaultKind; 17] = [
    FaultKind::Kill,
    FaultKind::KillAll,
    FaultKind::Pause,
    FaultKind::Isolate,
    FaultKind::OneWay,
    FaultKind::Cut,
    FaultKind::Flap,
    FaultKind::Clock,
    FaultKind::Rot,
    FaultKind::Switchover,
    FaultKind::RolledBack,
    FaultKind::RolledBackPair,
    FaultKind::Clone,
    FaultKind::Clocks,
    FaultKind::NewAddress,
    FaultKind::SwappedAddresses,
    FaultKind::StalledTransfer,
];

impl FaultKind {
    pub(crate) const ALL: [Self; 34] = [
        Self::Kill,
        Self::KillAll,
        Self::Pause,
        Self::Isolate,
        Self::OneWay,
        Self::Cut,
        Self::Flap,
        Self::Loss,
        Self::Reset,
        Self::NoConnections,
        Self::Thin,
        Self::DiskFull,
        Self::DiskLow,
        Self::Clock,
        Self::Rot,
        Self::Switchover,
        Self::PowerCut,
        Self::PowerCutAll,
        Self::Torn,
        Self::SyncError,
        Self::ReadError,
        Self::DiskStall,
        Self::LyingSync,
        Self::BitFlip,
        Self::ReadOnly,
        Self::Delay,
        Self::RolledBack,
        Self::RolledBackPair,
        Self::Clone,
        Self::Clocks,
        Self::NewAddress,
        Self::SwappedAddresses,
        Self::StalledTransfer,
        Self::NatFlush,
    ];

    /// Whether the fault needs a disk that can lose unsynced writes.
    pub(crate) const fn needs_lossy_disk(self) -> bool {
        matches!(
            self,
            Self::PowerCut
                | Self::PowerCutAll
                | Self::Torn
                | Self::SyncError
                | Self::ReadError
                | Self::DiskStall
                | Self::LyingSync
                | Self::BitFlip
                | Self::ReadOnly
        )
    }

    /// Returns the rows of the fault matrix that this kind covers, fully or in part.
    pub(crate) const fn fault_matrix_rows(self) -> &'static [u8] {
        match self {
            Self::Kill => &[1, 2],
            Self::KillAll => &[2],
            Self::Pause => &[23],
            Self::Isolate => &[15],
            Self::OneWay | Self::Cut => &[16],
            Self::Flap => &[17],
            Self::Loss => &[18],
            Self::Reset | Self::NoConnections | Self::NatFlush => &[20],
            Self::Delay => &[19],
            Self::Thin => &[21],
            Self::DiskFull | Self::DiskLow => &[10],
            Self::Clock => &[24],
            Self::Rot => &[8],
            Self::Switchover => &[28],
            Self::PowerCut | Self::PowerCutAll => &[3],
            Self::Torn => &[4],
            // Losing seconds of synced writes also resembles a rollback to an old disk image.
            Self::LyingSync => &[5, 13],
            Self::SyncError | Self::ReadOnly => &[6],
            Self::ReadError => &[7],
            Self::BitFlip => &[8],
            Self::DiskStall => &[11],
            Self::RolledBack | Self::RolledBackPair => &[13],
            Self::Clocks => &[24],
            Self::StalledTransfer => &[28],
            Self::Clone => &[40],
            Self::NewAddress | Self::SwappedAddresses => &[41],
        }
    }

    /// Returns the name used on the command line.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Kill => "kill",
            Self::KillAll => "kill-all",
            Self::Pause => "pause",
            Self::Isolate => "isolate",
            Self::OneWay => "one-way",
            Self::Cut => "cut",
            Self::Flap => "flap",
            Self::Loss => "loss",
            Self::Reset => "reset",
            Self::NoConnections => "no-connections",
            Self::Delay => "delay",
            Self::Thin => "thin",
            Self::DiskFull => "disk-full",
            Self::DiskLow => "disk-low",
            Self::Clock => "clock",
            Self::Rot => "rot",
            Self::Switchover => "switchover",
            Self::PowerCut => "power-cut",
            Self::PowerCutAll => "power-cut-all",
            Self::Torn => "torn",
            Self::SyncError => "sync-error",
            Self::ReadError => "read-error",
            Self::DiskStall => "disk-stall",
            Self::LyingSync => "lying-sync",
            Self::BitFlip => "bit-flip",
            Self::ReadOnly => "read-only",
            Self::RolledBack => "old-copy",
            Self::RolledBackPair => "old-copies",
            Self::Clone => "clone",
            Self::Clocks => "clocks",
            Self::NewAddress => "new-address",
            Self::SwappedAddresses => "swapped-addresses",
            Self::StalledTransfer => "stalled-transfer",
            Self::NatFlush => "nat-flush",
        }
    }

    fn draw_fault(self, rng: &mut SeededRng, nodes: usize) -> Fault {
        let node = |rng: &mut SeededRng| usize::try_from(rng.below(nodes as u64)).unwrap_or(0);
        let whom = |rng: &mut SeededRng| {
            if rng.with_probability(50) { FaultTarget::Leader } else { FaultTarget::Node(node(rng)) }
        };
        let pair = |rng: &mut SeededRng| {
            let one = node(rng);
            let step = 1 + usize::try_from(rng.below(nodes.saturating_sub(1) as u64)).unwrap_or(0);
            (one, (one + step) % nodes.max(1))
        };
        let number = |rng: &mut SeededRng, least: u32, most: u32| {
            least + u32::try_from(rng.below(u64::from(most - least) + 1)).unwrap_or(0)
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
            Self::Flap => Fault::Flap { whom: whom(rng), every_ms: 200 + rng.below(1_300) },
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
                Fault::DiskError { whom: whom(rng), call, nth: 1 + rng.below(40) }
            }
            Self::ReadError => {
                Fault::DiskError { whom: whom(rng), call: FailingDiskCall::Read, nth: 1 + rng.below(60) }
            }
            Self::DiskStall => {
                let whom = whom(rng);
                let syncs_only = rng.with_probability(50);
                Fault::DiskStall { whom, syncs_only, most_ms: 500 + rng.below(4_500) }
            }
            Self::LyingSync => Fault::LyingSync(whom(rng)),
            Self::BitFlip => Fault::BitFlip { whom: whom(rng), nth: 1 + rng.below(60) },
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
            Self::StalledTransfer => Fault::StalledTransfer { stall_ms: 500 + rng.below(1_000) },
        }
    }
}

impl Fault {
    /// Whether the fault makes a disk misbehave until the fault ends.
    pub(crate) const fn is_disk_fault(&self) -> bool {
        matches!(
            self,
            Self::DiskFull(_)
                | Self::DiskError { .. }
                | Self::DiskStall { .. }
                | Self::LyingSync(_)
                | Self::BitFlip { .. }
                | Self::ReadOnly(_)
        )
    }

    /// Whether the fault makes a clock wrong.
    pub(crate) const fn is_clock_fault(&self) -> bool {
        matches!(self, Self::Clock { .. } | Self::Clocks { .. })
    }

    /// Whether no other fault may overlap this one. With such a fault a replica may silently lose acknowledged data, so the
    /// cluster depends on the other replicas (docs/decisions/storage.md promises nothing for disks that fake syncs).
    pub(crate) const fn must_run_alone(&self) -> bool {
        matches!(
            self,
            Self::LyingSync(_)
                | Self::BitFlip { .. }
                | Self::RolledBack(_)
                | Self::RolledBackPair { .. }
                | Self::Clone(_)
                | Self::NewAddress(_)
                | Self::SwappedAddresses { .. }
                | Self::StalledTransfer { .. }
        )
    }

    /// Returns the target, if the fault hits exactly one node.
    pub(crate) const fn target(&self) -> Option<FaultTarget> {
        match *self {
            Self::Kill(whom)
            | Self::Pause(whom)
            | Self::Isolate(whom)
            | Self::DiskFull(whom)
            | Self::DiskLow { whom, .. }
            | Self::Rot(whom)
            | Self::Flap { whom, .. }
            | Self::Thin { whom, .. }
            | Self::Clock { whom, .. }
            | Self::PowerCut { whom, .. }
            | Self::DiskError { whom, .. }
            | Self::DiskStall { whom, .. }
            | Self::LyingSync(whom)
            | Self::BitFlip { whom, .. }
            | Self::ReadOnly(whom)
            | Self::RolledBack(whom)
            | Self::Clone(whom)
            | Self::NewAddress(whom) => Some(whom),
            Self::OneWay { .. }
            | Self::Cut { .. }
            | Self::KillAll
            | Self::PowerCutAll { .. }
            | Self::Loss { .. }
            | Self::Reset { .. }
            | Self::NoConnections
            | Self::Delay { .. }
            | Self::RolledBackPair { .. }
            | Self::Clocks { .. }
            | Self::SwappedAddresses { .. }
            | Self::StalledTransfer { .. }
            | Self::NatFlush
            | Self::Switchover => None,
        }
    }

    /// Returns the positions of the affected nodes, out of `count`. `found` is the position that [`target`](Self::target) names.
    pub(crate) fn affected_nodes(&self, target: Option<usize>, count: usize) -> Vec<usize> {
        match (*self, target) {
            (_, Some(at)) => vec![at],
            (Self::OneWay { from, to }, None) => vec![from, to],
            (
                Self::Cut { one, other } | Self::RolledBackPair { one, other } | Self::SwappedAddresses { one, other },
                None,
            ) => vec![one, other],
            (Self::Clocks { first, count: off, .. }, None) => (first..first + off).map(|at| at % count).collect(),
            (Self::Switchover | Self::StalledTransfer { .. }, None) => Vec::new(),
            (_, None) => (0..count).collect(),
        }
    }

    pub(crate) const fn kind(&self) -> FaultKind {
        match self {
            Self::Kill(_) => FaultKind::Kill,
            Self::KillAll => FaultKind::KillAll,
            Self::Pause(_) => FaultKind::Pause,
            Self::Isolate(_) => FaultKind::Isolate,
            Self::OneWay { .. } => FaultKind::OneWay,
            Self::Cut { .. } => FaultKind::Cut,
            Self::Flap { .. } => FaultKind::Flap,
            Self::Loss { .. } => FaultKind::Loss,
            Self::Reset { .. } => FaultKind::Reset,
            Self::NoConnections => FaultKind::NoConnections,
            Self::Delay { .. } => FaultKind::Delay,
            Self::Thin { .. } => FaultKind::Thin,
            Self::DiskFull(_) => FaultKind::DiskFull,
            Self::DiskLow { .. } => FaultKind::DiskLow,
            Self::Clock { .. } => FaultKind::Clock,
            Self::Rot(_) => FaultKind::Rot,
            Self::Switchover => FaultKind::Switchover,
            Self::NatFlush => FaultKind::NatFlush,
            Self::PowerCut { keep: SurvivingWrites::Any, .. } => FaultKind::Torn,
            Self::PowerCut { .. } => FaultKind::PowerCut,
            Self::PowerCutAll { .. } => FaultKind::PowerCutAll,
            Self::DiskError { call: FailingDiskCall::Read, .. } => FaultKind::ReadError,
            Self::DiskError { .. } => FaultKind::SyncError,
            Self::DiskStall { .. } => FaultKind::DiskStall,
            Self::LyingSync(_) => FaultKind::LyingSync,
            Self::BitFlip { .. } => FaultKind::BitFlip,
            Self::ReadOnly(_) => FaultKind::ReadOnly,
            Self::RolledBack(_) => FaultKind::RolledBack,
            Self::RolledBackPair { .. } => FaultKind::RolledBackPair,
            Self::Clone(_) => FaultKind::Clone,
            Self::Clocks { .. } => FaultKind::Clocks,
            Self::NewAddress(_) => FaultKind::NewAddress,
            Self::SwappedAddresses { .. } => FaultKind::SwappedAddresses,
            Self::StalledTransfer { .. } => FaultKind::StalledTransfer,
        }
    }
}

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

/// Returns the fault schedule of one seed for `affected_nodes` nodes, within `length`. Every kind occurs once before any kind repeats, so
/// that a short run covers as many kinds as it can.
pub(crate) fn draw_schedule(
    seed: u64,
    profile: FaultProfile,
    kinds: &[FaultKind],
    nodes: usize,
    length: Duration,
) -> Vec<PlannedFault> {
    let mut rng = SeededRng::new(seed, 0x00fa_0175);
    let millis = |duration: Duration| u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);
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
        let kind = unused_kinds.swap_remove(usize::try_from(rng.below(unused_kinds.len() as u64)).unwrap_or(0));
        let fault = kind.draw_fault(&mut rng, nodes);
        let to = (at + rng.duration_between(duration_range[0], duration_range[1])).min(length);
        planned.push(PlannedFault { from_ms: millis(at), to_ms: millis(to), fault });
        at += rng.duration_between(gap[0], gap[1]);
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
