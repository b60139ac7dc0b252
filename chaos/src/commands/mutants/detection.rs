//! For each planted bug: the check that is meant to find it, and the faults under which it shows.

use crate::faults::kinds::FaultKind;
use crate::faults::schedule::FaultProfile;
use plantao_node_rules::base::planted::Bug;

/// The faults and the workload of a run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct FaultScenario {
    pub(super) profile: &'static str,
    /// Listed explicitly, so that a new kind of fault does not change the run of a seed.
    pub(super) faults: &'static [FaultKind],
    /// Simulated seconds with faults.
    pub(super) seconds: u64,
    /// Whether every image client leaves most uploads unfinished.
    pub(super) abandons_uploads: bool,
}

impl FaultScenario {
    pub(super) const STORM: Self = Self {
        profile: FaultProfile::Storm.name(),
        faults: &[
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
        ],
        seconds: 60,
        abandons_uploads: false,
    };

    /// For bugs that show under normal load, without any failure.
    const CALM: Self =
        Self { profile: FaultProfile::Calm.name(), faults: &[FaultKind::Switchover], seconds: 10, ..Self::STORM };
    /// For a chunk that is deleted too early. Nodes delete only while they have a leader, so no fault may cause a long outage.
    const ABANDONED_UPLOADS: Self = Self { seconds: 60, abandons_uploads: true, ..Self::CALM };
    /// For bugs in outbox delivery, and stale reads. Both need a working majority while one node is cut off; a storm leaves none.
    const CUTS: Self = Self { profile: FaultProfile::Standard.name(), faults: &[FaultKind::Isolate], ..Self::STORM };
    /// For a request that is applied twice. The run is short, because the duplicate rows soon stop the nodes.
    const LOST_ANSWERS: Self = Self { faults: &[FaultKind::Isolate, FaultKind::Pause], seconds: 10, ..Self::STORM };
    /// For a request that a frozen node holds until it has expired. In a full storm, the duplicate rows stop the nodes first.
    const PAUSES: Self = Self { faults: &[FaultKind::Pause], seconds: 30, ..Self::STORM };
    /// For a node that needs a snapshot.
    const LONG_ISOLATION: Self = Self { profile: FaultProfile::Away.name(), seconds: 30, ..Self::CUTS };
    const CLOCKS: Self = Self { faults: &[FaultKind::Clocks], ..Self::STORM };
    const ROT: Self = Self { faults: &[FaultKind::Rot], seconds: 20, ..Self::STORM };
    /// For bugs in membership changes.
    const MEMBERS: Self = Self { profile: FaultProfile::Members.name(), ..Self::STORM };
    /// For an outbox that is not durable: power must fail while requests wait.
    const CUTS_AND_POWER: Self =
        Self { faults: &[FaultKind::Isolate, FaultKind::Kill, FaultKind::KillAll], ..Self::STORM };
}

/// How one bug is caught.
#[derive(Clone, Copy)]
pub(super) struct PlantedBugDetectionPlan {
    /// The name of the check that must report the violation.
    pub(super) check: &'static str,
    pub(super) scenario: FaultScenario,
    /// The seed that last caught the bug, which runs first. If a change to the node makes it miss, the search only takes longer.
    pub(super) seed: u64,
}

impl PlantedBugDetectionPlan {
    pub(super) const fn for_bug(bug: Bug) -> Self {
        let (check, scenario, seed) = match bug {
            // Consensus
            Bug::AckBeforeFlush => ("durable majority", FaultScenario::STORM, 1),
            Bug::VoteNotSaved => ("durable votes", FaultScenario::STORM, 1),
            Bug::VoteForgotten => ("stopped", FaultScenario::STORM, 1),
            Bug::LastEntryDropped => ("stopped", FaultScenario::STORM, 1),
            Bug::TruncateSkipped => ("stopped", FaultScenario::STORM, 1),
            Bug::CommitSavedTooFar => ("saved commit", FaultScenario::CALM, 1),
            Bug::CommitOnArrival => ("leader completeness", FaultScenario::STORM, 2),
            Bug::VoteForShorterLog => ("leader completeness", FaultScenario::STORM, 1),
            Bug::ReadOnOwnWord => ("linearizable", FaultScenario::CUTS, 3),
            Bug::LostIsNotDone => ("honest", FaultScenario::STORM, 1),
            Bug::RetryUnderNewId => ("acknowledged", FaultScenario::STORM, 1),
            Bug::OwnJumpIgnored => ("steady time", FaultScenario::CLOCKS, 1),
            // Members
            Bug::ChainNotCompared => ("forked", FaultScenario::MEMBERS, 1),
            Bug::FilesNotAsked => ("readable", FaultScenario::MEMBERS, 1),
            Bug::SitesNotAsked => ("sites", FaultScenario::MEMBERS, 1),
            // State
            Bug::FollowerSkips => ("digest", FaultScenario::CALM, 1),
            Bug::ConfirmedNotWritten => ("linearizable", FaultScenario::CALM, 1),
            Bug::GroupSeesOldRows => ("digest", FaultScenario::CALM, 1),
            Bug::InstallSkipped => ("digest", FaultScenario::LONG_ISOLATION, 1),
            Bug::SnapshotSkipsOne => ("digest", FaultScenario::STORM, 1),
            Bug::RowCacheStale => ("linearizable", FaultScenario::CALM, 1),
            Bug::WindowCacheStale => ("linearizable", FaultScenario::CALM, 1),
            Bug::DigestForgotten => ("digest", FaultScenario::STORM, 1),
            Bug::BatchTorn => ("digest", FaultScenario::CALM, 1),
            Bug::CheckpointUnsynced => ("durable checkpoint", FaultScenario::CALM, 1),
            // Images
            Bug::ReceiptBeforeSync => ("two sites", FaultScenario::CALM, 1),
            Bug::NameNotSynced => ("two sites", FaultScenario::CALM, 1),
            Bug::ScrubBlind => ("rot", FaultScenario::ROT, 2),
            Bug::RepairForgets => ("copies of images", FaultScenario::STORM, 1),
            Bug::EpochIgnored => ("receipts", FaultScenario::ABANDONED_UPLOADS, 3),
            Bug::OneSiteEnough => ("two sites", FaultScenario::STORM, 2),
            Bug::NamedUnlinked => ("receipts", FaultScenario::ABANDONED_UPLOADS, 4),
            // Rules
            Bug::OverlapRoom => ("double booking", FaultScenario::CALM, 1),
            Bug::OverlapProfessional => ("double booking", FaultScenario::CALM, 1),
            Bug::OverlapPatient => ("double booking", FaultScenario::CALM, 1),
            Bug::ClosedInterval => ("linearizable", FaultScenario::CALM, 1),
            Bug::CancelledHolds => ("linearizable", FaultScenario::CALM, 1),
            Bug::MoveKeepsOldSlot => ("linearizable", FaultScenario::CALM, 1),
            Bug::StaleBooking => ("linearizable", FaultScenario::CALM, 1),
            Bug::StaleRecord => ("linearizable", FaultScenario::CALM, 1),
            Bug::OutcomeNotKept => ("repetition", FaultScenario::CALM, 1),
            Bug::OutcomePurgedEarly => ("once", FaultScenario::LOST_ANSWERS, 22),
            Bug::RepeatRefused => ("repetition", FaultScenario::CALM, 1),
            Bug::ExpiredApplied => ("once", FaultScenario::PAUSES, 1),
            Bug::AuditRowMissing => ("trail", FaultScenario::CALM, 1),
            Bug::AuditChainBroken => ("trail", FaultScenario::CALM, 1),
            // Keys and erasure
            Bug::RewrapSkipsKey => ("key lost", FaultScenario::CALM, 1),
            Bug::EraseTakesAnother => ("unconfirmed erasure", FaultScenario::STORM, 1),
            // Reads and answers
            Bug::ReadWithoutIndex => ("order", FaultScenario::CALM, 1),
            Bug::ReadWithoutWaiting => ("order", FaultScenario::CALM, 1),
            Bug::ReadNotNoted => ("noted", FaultScenario::CALM, 1),
            Bug::AgendaOfTwoTimes => ("reads", FaultScenario::CALM, 2),
            Bug::AsOfAhead => ("reads", FaultScenario::CALM, 1),
            Bug::OlderVersionShown => ("reads", FaultScenario::CALM, 1),
            Bug::WatchSkips => ("watch", FaultScenario::CALM, 1),
            Bug::RefusalAsDone => ("acknowledged", FaultScenario::CALM, 1),
            Bug::EarlierIndexTold => ("acknowledged", FaultScenario::CALM, 1),
            Bug::ProvisionalVersionPlain => ("rules", FaultScenario::CUTS, 1),
            Bug::ForecastKeyKept => ("notes", FaultScenario::CUTS, 1),
            Bug::TrailNotSearched => ("once", FaultScenario::CUTS, 1),
            Bug::OutboxNotSynced => ("outbox lost", FaultScenario::CUTS_AND_POWER, 1),
            Bug::ContentNotSealed => ("plaintext", FaultScenario::CALM, 1),
        };
        Self { check, scenario, seed }
    }
}
