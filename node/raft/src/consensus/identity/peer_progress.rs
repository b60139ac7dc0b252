//! The progress that a node reports in its calls and responses. `peer_memory` checks these reports.

use std::sync::{Mutex, OnceLock};

use crate::consensus::adapter::log_store::{entry_id, to_stored_vote};
use crate::consensus::adapter::state_machine::StateMachineAdapter;
use crate::consensus::adapter::types::Raft;
use crate::locked::Locked as _;
use plantao_node_store::storage::log::RaftLog;
use plantao_node_store::storage::wal::{EntryId, StoredVote, WalState};

/// The progress that a node reports. All of it is on the node's disk, so a power cut takes none of it back.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct PeerProgress {
    /// How many times a node was started on this data directory.
    pub(crate) starts: u64,
    /// A random number for each start, the newest first.
    pub(crate) start_ids: Vec<u32>,
    pub(crate) progress: DiskProgress,
    /// The node is suspended.
    pub(crate) suspended: bool,
    /// The suspension ends as soon as the leader accepts this start.
    pub(crate) disputed: bool,
    /// The node hears a leader, so it is on the side of a majority. Only a Hello sets this field.
    pub(crate) hears_leader: bool,
    /// The node's advertised address. Only a Hello sets this field.
    pub(crate) peer_address: String,
}

impl PeerProgress {
    /// The random id of the current start.
    pub(crate) fn start_id(&self) -> u32 {
        self.start_ids.first().copied().unwrap_or(0)
    }
}

/// Identifies one start of one node. It distinguishes two servers that run under the same node id.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct NodeStart {
    pub(crate) node: u64,
    /// The data directory's start count at this start.
    pub(crate) starts: u64,
    /// The random id of this start.
    pub(crate) start_id: u32,
}

/// The last entry, last committed entry and vote on a node's disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct DiskProgress {
    /// The last entry of the log; never before `committed_entry`.
    pub(crate) last: Option<EntryId>,
    /// The last entry that is known to be committed: it is never truncated.
    pub(crate) committed_entry: Option<EntryId>,
    /// The node's vote. Its `committed` flag is always reported as false, because openraft may set the flag before it is on disk.
    pub(crate) vote: Option<StoredVote>,
}

/// Returns openraft's progress since the start: the last synced entry, the saved vote, and the last entry that is committed here.
type ProgressReader = Box<dyn Fn() -> (Option<EntryId>, Option<StoredVote>, Option<EntryId>) + Send + Sync>;

impl DiskProgress {
    /// Reads the progress at a start. The rows may be ahead of the log, if the process ended right after a snapshot install.
    pub(crate) fn at_start(log: &RaftLog, applied: Option<EntryId>) -> Self {
        let WalState { vote, last, committed, .. } = log.state();
        Self { last: last.max(applied), committed_entry: committed.max(applied), vote }
    }
}

/// Reads this node's current [`DiskProgress`].
pub(crate) struct LocalProgress {
    pub(super) log: RaftLog,
    /// The progress that was on disk at the start.
    at_start: DiskProgress,
    raft: OnceLock<ProgressReader>,
    committed_entry: Mutex<Option<EntryId>>,
    /// The last committed entry that is withheld from openraft, because the storage engine is behind.
    withheld: Mutex<Option<EntryId>>,
}

impl LocalProgress {
    pub(crate) fn new(log: RaftLog, at_start: DiskProgress) -> Self {
        let committed_entry = Mutex::new(at_start.committed_entry);
        Self { log, at_start, raft: OnceLock::new(), committed_entry, withheld: Mutex::default() }
    }

    /// Makes `raft` the source of this node's progress.
    pub(crate) fn observe_raft(&self, raft: &Raft<StateMachineAdapter>) {
        let log = raft.watch_log_progress();
        let vote = raft.watch_vote_progress();
        let committed = raft.watch_commit_progress();
        let read_progress = move || {
            let synced = log.get().and_then(|flushed| flushed.last_log_id).as_ref().map(entry_id);
            (synced, vote.get().as_ref().map(to_stored_vote), committed.get().as_ref().map(entry_id))
        };
        let _ = self.raft.set(Box::new(read_progress));
    }

    pub(crate) fn record_withheld_commit(&self, committed: EntryId) {
        self.log.save_committed(Some(committed));
        let mut withheld = self.withheld.locked();
        *withheld = Some(committed).max(*withheld);
    }

    /// The last entry that is committed here, on disk or not.
    pub(crate) fn last_committed(&self) -> Option<EntryId> {
        let (_, _, committed) = self.raft.get().map_or((None, None, None), |read_progress| read_progress());
        committed.max(*self.withheld.locked()).max(self.at_start.committed_entry)
    }

    pub(crate) fn current_progress(&self) -> DiskProgress {
        let (synced, vote, committed) = self.raft.get().map_or((None, None, None), |read_progress| read_progress());
        let committed = committed.max(*self.withheld.locked());
        let mut committed_entry = self.committed_entry.locked();
        // A leader commits what a majority has on disk, and that majority may not include itself. A node that has an
        // entry on disk also has every committed entry of an earlier leader or index.
        if committed <= synced.or(self.at_start.last) {
            *committed_entry = committed.max(*committed_entry);
        }
        // After a snapshot the log follows a moment later.
        let vote = vote.max(self.at_start.vote).map(|vote| StoredVote { committed: false, ..vote });
        DiskProgress { last: self.log.state().last.max(*committed_entry), committed_entry: *committed_entry, vote }
    }
}
