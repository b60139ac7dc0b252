//! The faults that real processes and the simulation share. Each of those worlds injects a fault in its own way. This module
//! defines each fault, and the rows of the fault matrix (`chaos/README.md`) that it covers.

use serde::Serialize;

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

/// One fault. Its start and end are in [`PlannedFault`](super::schedule::PlannedFault).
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

    /// Returns the positions of the affected nodes, out of `count`. `target` is the position that [`target`](Self::target) names.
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
