//! The invariants that every run must satisfy, with real processes or in the simulation. The checks use only the responses that
//! clients got and the cluster's final state; none knows how a fault was injected.

pub(crate) mod final_state;
pub(crate) mod histories;
pub(crate) mod images;
pub(crate) mod linearizability;
mod model;
pub(crate) mod outboxes;
pub(crate) mod plaintext;
pub(crate) mod provisional;
pub(crate) mod replay;
pub(crate) mod watch;

pub(crate) use histories::{check_linearizability, check_no_false_expiry};

use crate::workload::history::Call;
use crate::workload::{ImageLedger, WorkloadClinic};
use plantao_client::Cluster;
use provisional::OutboxDiscontinuity;
use serde::Serialize;
use watch::WatchedChanges;

/// The number of violations that are reported in detail. The first violations show what is wrong.
const REPORTED_MAX: usize = 64;

/// A period in which a node's disk acknowledged syncs that a power cut then undid. Data that only this node had is lost, namely
/// journaled reads that had not reached the audit trail (docs/decisions/storage.md promises nothing for such disks).
#[derive(Clone, Copy, Debug)]
pub(crate) struct FakedSyncPeriod {
    /// The node's id.
    pub(crate) node: u64,
    pub(crate) from_ns: u64,
    pub(crate) to_ns: u64,
}

impl FakedSyncPeriod {
    /// Whether the audit entry of a read that ended at `ns` may be lost. `node` is the node that served the read, if known.
    fn may_lose_read(&self, node: Option<u64>, ns: u64) -> bool {
        node.is_none_or(|node| node == self.node) && (self.from_ns..=self.to_ns).contains(&ns)
    }
}

/// A violated invariant.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub(crate) struct Violation {
    /// The name of the check that found the violation.
    pub(crate) check: &'static str,
    /// The description, which contains only ids and numbers and no content.
    pub(crate) what: String,
}

/// The violations of a run, and how much each check examined. A check that examined nothing has proved nothing.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct Findings {
    /// The first violations, and the first violation of each check.
    pub(crate) violations: Vec<Violation>,
    /// The total number of violations.
    pub(crate) count: u64,
    /// The objects for which the linearizability check reached no verdict.
    pub(crate) undecided: Vec<String>,
    /// The number of objects whose history is linearizable.
    pub(crate) linearizable: u64,
    /// The number of calls in the linearizable histories.
    pub(crate) ordered_calls: u64,
    /// The audit trail entries that were replayed through the rules.
    pub(crate) replayed: u64,
    /// The read responses that matched a state of the replay.
    pub(crate) reads_found: u64,
    /// The nodes whose final rows were compared with the replay.
    pub(crate) compared: u64,
    /// The changes that the watching client received.
    pub(crate) watched: u64,
    /// The image reads that returned the correct bytes.
    pub(crate) images_seen: u64,
    /// The images that were intact at the end.
    pub(crate) images_kept: u64,
    /// The bytes of files that were searched for leaked plaintext.
    pub(crate) searched_bytes: u64,
    /// Counts of the run's provisional work.
    pub(crate) provisional: provisional::ProvisionalCounts,
}

impl Findings {
    /// Records a violation.
    pub(crate) fn add_violation(&mut self, check: &'static str, what: impl Into<String>) {
        self.count += 1;
        if self.violations.len() < REPORTED_MAX || !self.has_violation(check) {
            self.violations.push(Violation { check, what: what.into() });
        }
    }

    /// Whether `check` has found a violation.
    pub(crate) fn has_violation(&self, check: &str) -> bool {
        self.violations.iter().any(|violation| violation.check == check)
    }

    /// Records a violation unless `holds` is true.
    pub(crate) fn require(&mut self, holds: bool, check: &'static str, what: impl FnOnce() -> String) {
        if !holds {
            self.add_violation(check, what());
        }
    }
}

/// The cluster at the end of a run, and everything that the workload recorded.
pub(crate) struct FinalCheckInput<'a> {
    /// A client with the auditor's role, which reads the audit trail.
    pub(crate) auditor: Cluster,
    /// The client for all other reads.
    pub(crate) client: Cluster,
    /// The name and public address of every node that has the root key.
    pub(crate) nodes: Vec<(String, String)>,
    pub(crate) clinic: &'a WorkloadClinic,
    pub(crate) calls: &'a [Call],
    pub(crate) seed: u64,
    /// The images that the workload uploaded and read.
    pub(crate) image_ledger: ImageLedger,
    /// The number of nodes that store images.
    pub(crate) holder_count: usize,
    /// A client that watched all changes during the run.
    pub(crate) watcher: WatchedChanges,
    /// The start and end of the period that covers all of the workload's bookings.
    pub(crate) booking_period: (i64, i64),
    /// The periods in which a disk acknowledged syncs without performing them.
    pub(crate) faked_syncs: Vec<FakedSyncPeriod>,
    /// The events that separated a clerk from its outbox.
    pub(crate) breaks: Vec<OutboxDiscontinuity>,
}
