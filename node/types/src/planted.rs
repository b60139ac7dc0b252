//! Planted bugs, enabled one at a time, which prove that the checks of `chaos` find them (docs/testing.md). This module lists the
//! bugs and says which one is on. Each bug is one line at the place where somebody might make that mistake. Add new bugs to
//! `chaos` instead, around a seam of the node or in what clients send: the node's code never turns off anything that protects
//! patients.
//!
//! ```text
//! feature off (every build that ships)   planted(…) is false at compile time: nothing of a mistake is in the program
//! feature on (`chaos-planted` alone)     choose(bug) once, before anything runs; then planted(bug) is true everywhere
//! ```

macro_rules! bugs {
    ($($bug:ident $name:literal $place:literal $what:literal)*) => {
        /// A planted bug: a mistake that somebody might make.
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub enum Bug {
            $(#[doc = $what] $bug,)*
        }

        impl Bug {
            pub const ALL: &[Self] = &[$(Self::$bug),*];

            /// Returns the bug's name on the command line.
            pub const fn name(self) -> &'static str {
                match self { $(Self::$bug => $name),* }
            }

            /// Returns the path of the file that contains the bug.
            pub const fn source_file(self) -> &'static str {
                match self { $(Self::$bug => $place),* }
            }

            /// Describes what the bug breaks.
            pub const fn description(self) -> &'static str {
                match self { $(Self::$bug => $what),* }
            }
        }
    };
}

bugs! {
    // Consensus.
    AckBeforeFlush "ack-before-flush" "node/raft/src/consensus/adapter/log_store.rs" "entries are acknowledged before their flush"
    VoteNotSaved "vote-not-saved" "node/raft/src/consensus/adapter/log_store.rs" "a vote is given and never written"
    VoteForgotten "vote-forgotten" "node/raft/src/consensus/adapter/log_store.rs" "a start does not read the vote back"
    LastEntryDropped "last-entry-dropped" "node/raft/src/consensus/adapter/log_store.rs" "a start drops the last entry of the log"
    TruncateSkipped "truncate-skipped" "node/raft/src/consensus/adapter/log_store.rs" "entries that the leader does not have stay in the log"
    CommitSavedTooFar "commit-saved-too-far" "node/raft/src/consensus/adapter/log_store.rs" "the whole log is noted as committed"
    CommitOnArrival "commit-on-arrival" "node/raft/src/consensus/handle/inbound.rs" "a follower takes what arrives for committed"
    VoteForShorterLog "vote-for-shorter-log" "node/raft/src/consensus/handle/inbound.rs" "a vote is given without a look at the candidate's log"
    ReadOnOwnWord "read-on-own-word" "node/raft/src/consensus/read_index.rs" "a leader gives a read index without asking a majority"
    LostIsNotDone "lost-is-not-done" "node/raft/src/consensus/forward/mod.rs" "a proposal whose answer was lost is told as not done"
    RetryUnderNewId "retry-under-new-id" "node/raft/src/consensus/forward/mod.rs" "a proposal that may have been taken is sent again as another request"
    OwnJumpIgnored "own-jump-ignored" "node/raft/src/consensus/time/clocks.rs" "a jump of the own clock is not noticed until others are heard again"
    // Members.
    ChainNotCompared "chain-not-compared" "node/raft/src/consensus/identity/local_digests.rs" "nodes with equal terms and indexes are taken to have the same data"
    FilesNotAsked "files-not-asked" "node/ops/src/members/safety_checks.rs" "a node is removed although files rely on it"
    SitesNotAsked "sites-not-asked" "node/ops/src/members/safety_checks.rs" "the leader leaves a majority of the votes in one site"
    // State.
    FollowerSkips "follower-skips" "node/raft/src/consensus/adapter/state_machine.rs" "followers leave out the rows of one entry in 64"
    ConfirmedNotWritten "confirmed-not-written" "node/raft/src/consensus/adapter/state_machine.rs" "one entry in 64 is confirmed and its rows are not written"
    GroupSeesOldRows "group-sees-old-rows" "node/raft/src/consensus/adapter/state_machine.rs" "entries of one group do not see each other's rows"
    InstallSkipped "install-skipped" "node/raft/src/consensus/adapter/state_machine.rs" "a snapshot is acknowledged and its rows are not installed"
    SnapshotSkipsOne "snapshot-skips-one" "node/raft/src/consensus/adapter/state_machine.rs" "the first entry after an installed snapshot is not applied"
    RowCacheStale "row-cache-stale" "node/store/src/storage/state/encrypted/mod.rs" "the cache of rows is not told of writes"
    WindowCacheStale "window-cache-stale" "node/store/src/storage/state/encrypted/mod.rs" "the cache of agendas is not told of writes"
    DigestForgotten "digest-forgotten" "node/store/src/storage/state/encrypted/mod.rs" "a new row does not reach the content digest"
    BatchTorn "batch-torn" "node/store/src/storage/state/encrypted/mod.rs" "one batch in 64 is written without its first row"
    CheckpointUnsynced "checkpoint-unsynced" "node/store/src/storage/state/encrypted/mod.rs" "CHECKPOINT is written before the rows are synced"
    // Images.
    ReceiptBeforeSync "receipt-before-sync" "node/store/src/chunks/directory/mod.rs" "a chunk gets its receipt before its bytes are synced"
    NameNotSynced "name-not-synced" "node/store/src/chunks/directory/mod.rs" "a chunk gets its receipt before its name is synced"
    ScrubBlind "scrub-blind" "node/store/src/chunks/directory/mod.rs" "a scrub takes every copy for good"
    RepairForgets "repair-forgets" "node/clinic/src/images/maintenance/wanted.rs" "what should be here and never came is not fetched"
    EpochIgnored "epoch-ignored" "node/clinic/src/images/maintenance/collect.rs" "a chunk is unlinked though a receipt of it may be on its way"
    OneSiteEnough "one-site-enough" "node/rules/src/clinic/images/commit.rs" "an image is committed with receipts of one site"
    NamedUnlinked "named-unlinked" "node/rules/src/clinic/images/gc.rs" "a chunk under a tombstone is unlinked though an image names it again"
    // Rules.
    OverlapRoom "overlap-room" "node/rules/src/clinic/agenda/vacancy.rs" "rooms are not checked for overlaps"
    OverlapProfessional "overlap-professional" "node/rules/src/clinic/agenda/vacancy.rs" "professionals are not checked for overlaps"
    OverlapPatient "overlap-patient" "node/rules/src/clinic/agenda/vacancy.rs" "patients are not checked for overlaps"
    ClosedInterval "closed-interval" "node/rules/src/clinic/agenda/vacancy.rs" "a booking holds the instant at which it ends"
    CancelledHolds "cancelled-holds" "node/rules/src/clinic/agenda/rows/mod.rs" "a cancelled booking holds its slot"
    MoveKeepsOldSlot "move-keeps-old-slot" "node/rules/src/clinic/agenda/rows/mod.rs" "a booking that was moved holds its old slot too"
    StaleBooking "stale-booking" "node/rules/src/clinic/agenda/commands.rs" "a booking is changed by whoever saw an older version"
    StaleRecord "stale-record" "node/rules/src/clinic/records/commands.rs" "a record is amended by whoever saw an older version"
    OutcomeNotKept "outcome-not-kept" "node/rules/src/engine/apply/mod.rs" "answers are not kept for those who ask again"
    OutcomePurgedEarly "outcome-purged-early" "node/rules/src/engine/apply/mod.rs" "answers are deleted while copies may still come"
    RepeatRefused "repeat-refused" "node/rules/src/engine/apply/mod.rs" "a repeated request is refused instead of answered"
    ExpiredApplied "expired-applied" "node/rules/src/engine/apply/mod.rs" "a request is applied after its time"
    AuditRowMissing "audit-row-missing" "node/rules/src/clinic/audit/chain.rs" "one entry in 64 is not in the trail"
    AuditChainBroken "audit-chain-broken" "node/rules/src/clinic/audit/chain.rs" "one entry in 64 does not name the one before"
    // Keys and erasure.
    RewrapSkipsKey "rewrap-skips-key" "node/rules/src/security/rotation/switch.rs" "one data key in four stays under the former epoch, which is deleted"
    EraseTakesAnother "erase-takes-another" "node/rules/src/security/privacy/erase.rs" "an erasure destroys the key of a patient whom it does not name"
    // Reads and answers.
    ReadWithoutIndex "read-without-index" "node/clinic/src/pipeline/read.rs" "a linearizable read shows the rows as they are here"
    ReadWithoutWaiting "read-without-waiting" "node/clinic/src/pipeline/read.rs" "a read does not wait until its index is applied"
    ReadNotNoted "read-not-noted" "node/clinic/src/pipeline/read.rs" "records are shown without a note for the trail"
    AgendaOfTwoTimes "agenda-of-two-times" "node/clinic/src/agenda/read.rs" "a page of an agenda is read at two indexes"
    AsOfAhead "as-of-ahead" "node/clinic/src/pipeline/read.rs" "an answer names a later index than it reflects"
    OlderVersionShown "older-version-shown" "node/clinic/src/records/read.rs" "one read in 16 shows the version before the current one"
    WatchSkips "watch-skips" "node/clinic/src/audit/trail.rs" "one change in 64 is not told to screens"
    RefusalAsDone "refusal-as-done" "node/clinic/src/pipeline/write.rs" "a refused booking is told as done"
    EarlierIndexTold "earlier-index-told" "node/clinic/src/pipeline/write.rs" "an answer names an earlier index than the decision's"
    ProvisionalVersionPlain "provisional-version-plain" "node/clinic/src/outbox/deliver.rs" "a request is delivered with the version number of the forecast"
    ForecastKeyKept "forecast-key-kept" "node/clinic/src/outbox/deliver.rs" "content is sealed with the patient's key of the forecast, though the network has another"
    TrailNotSearched "trail-not-searched" "node/clinic/src/outbox/deliver.rs" "a request is delivered without a search for an earlier decision"
    OutboxNotSynced "outbox-not-synced" "node/store/src/outbox.rs" "a provisional request is answered before its file is synced"
    ContentNotSealed "content-not-sealed" "chaos/src/workload/requests.rs" "words of a document go into the log as they are"
}

/// This string is in every binary that contains planted bugs, and in no other, so a search of the file identifies such a binary.
pub const BINARY_MARKER: &str = "plantao: mistakes on purpose are built in";

impl std::str::FromStr for Bug {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        let names = || Vec::from_iter(Self::ALL.iter().map(|bug| bug.name())).join(", ");
        let bug = Self::ALL.iter().copied().find(|bug| bug.name() == name);
        bug.ok_or_else(|| format!("no bug has that name; there are {}", names()))
    }
}

#[cfg(feature = "planted")]
static ACTIVE_BUG: std::sync::OnceLock<Bug> = std::sync::OnceLock::new();

/// Turns a bug on for the rest of the process. Later calls have no effect.
#[cfg(feature = "planted")]
pub fn enable_bug(bug: Bug) {
    let _ = ACTIVE_BUG.set(bug);
}

/// Whether this bug is on.
#[cfg(feature = "planted")]
pub fn planted(bug: Bug) -> bool {
    // Otherwise the optimiser drops the mark from the binary.
    std::hint::black_box(BINARY_MARKER);
    ACTIVE_BUG.get() == Some(&bug)
}

/// Always `false`, because this build has no planted bugs.
#[cfg(not(feature = "planted"))]
#[inline(always)]
pub const fn planted(_: Bug) -> bool {
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bug_names_are_unique_and_no_bug_is_on() {
        for bug in Bug::ALL {
            assert_eq!(bug.name().parse(), Ok(*bug));
            assert!(!planted(*bug), "{} is on by itself", bug.name());
        }
        assert!("".parse::<Bug>().is_err());
    }
}
