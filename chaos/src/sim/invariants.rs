//! Invariants on the nodes' internal state, checked after every tick. A history shows that data was lost; these checks show when.

use super::cluster::{AppliedDigests, SimCluster};
use super::log::LogDiskState;
use crate::checks::Findings;
use crate::checks::plaintext::PlaintextPattern;
use crate::workload::PLAINTEXT_MARKER;
use plantao_node_raft::consensus::status::{RaftRole, RaftStatus};
use plantao_node_store::storage::wal::{EntryId, LogEntry};
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hasher};
use std::sync::LazyLock;

static PLAINTEXT: LazyLock<PlaintextPattern> = LazyLock::new(|| PlaintextPattern::new(PLAINTEXT_MARKER));

/// A committed entry's id and the hash of its payload.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct CommittedEntry {
    id: EntryId,
    payload_hash: u64,
}

impl CommittedEntry {
    fn from_log_entry(entry: &LogEntry) -> Self {
        let mut hasher = DefaultHasher::new();
        hasher.write(&entry.payload);
        Self { id: entry.id, payload_hash: hasher.finish() }
    }
}

/// The observations from earlier ticks that the checks compare against.
#[derive(Default)]
pub(crate) struct Invariants {
    /// The entry that was committed at each index.
    committed: BTreeMap<u64, CommittedEntry>,
    /// For each node, the highest index that was compared with `committed`. A restart resets it.
    compared: BTreeMap<u64, u64>,
    /// For each disk, the index up to which it durably holds the committed entries. The disk must never lose them.
    durable_up_to: BTreeMap<u64, u64>,
    /// The digests of the rows and of the responses at each index.
    digests: BTreeMap<u64, AppliedDigests>,
    last_statuses: BTreeMap<u64, RaftStatus>,
    /// The index of each node's checkpoint and the number of its engine's syncs, at the last tick.
    checkpoints: BTreeMap<u64, (u64, u64)>,
    /// How often each server had started at the last tick.
    starts: BTreeMap<u64, u64>,
    /// The term and node id of each leader. openraft orders votes by both, so a term may have two leaders, and the one with the
    /// higher node id is the later one.
    leaders: BTreeSet<(u64, u64)>,
    votes: BTreeMap<u64, (u64, u64)>,
    reported: BTreeSet<String>,
}

impl Invariants {
    /// The status of every running node at the last tick.
    pub(crate) const fn node_statuses(&self) -> &BTreeMap<u64, RaftStatus> {
        &self.last_statuses
    }

    /// The number of distinct pairs of term and leader seen so far.
    pub(crate) fn leadership_count(&self) -> usize {
        self.leaders.len()
    }

    /// Highest index that is known to be committed.
    pub(crate) fn committed_index(&self) -> u64 {
        self.committed.last_key_value().map_or(0, |(index, _)| *index)
    }

    pub(crate) fn check_all(&mut self, cluster: &SimCluster, findings: &mut Findings) {
        for id in std::mem::take(&mut *cluster.replaced_disks.borrow_mut()) {
            self.votes.remove(&id);
            self.durable_up_to.remove(&id);
            self.compared.remove(&id);
            self.last_statuses.remove(&id);
        }
        // A relocated node crashes and restarts between two ticks, so only its start counter shows the restart.
        for (id, server) in cluster.servers.iter() {
            if self.starts.insert(*id, server.start_count()) != Some(server.start_count()) {
                self.compared.remove(id);
                self.last_statuses.remove(id);
            }
        }
        let running = cluster.running.borrow();
        self.last_statuses.retain(|id, _| running.contains_key(id));
        self.compared.retain(|id, _| running.contains_key(id));
        let statuses: BTreeMap<u64, RaftStatus> = running.iter().map(|(id, node)| (*id, node.status())).collect();
        // Record all leaders first, because a leader that a newer one has superseded is exempt from leader completeness.
        for status in statuses.values().filter(|status| status.role == RaftRole::Leader) {
            if self.leaders.insert((status.term, status.node)) {
                self.check_durable_votes(cluster, status, findings);
            }
        }
        for (id, status) in statuses {
            self.check_leader_completeness(cluster, &status, findings);
            self.check_progress_is_monotonic(id, &status, findings);
            self.check_durable_majority(cluster, &status, findings);
            self.check_saved_commit_replicated(cluster, id, &status, findings);
            self.check_log_matching(cluster, &status, findings);
            self.check_checkpoint_synced(
                id,
                running[&id].checkpoint_index(),
                cluster.servers[&id].engine.sync_count(),
                findings,
            );
            let digests = running[&id].applied_digests();
            let index = digests.index;
            let agreed = *self.digests.entry(index).or_insert(digests);
            self.report_violation_once(agreed == digests, "digest", findings, || {
                let what = if agreed.rows == digests.rows { "answers" } else { "rows" };
                format!("n{id} has other {what} at {index}")
            });
            self.report_violation_once(!running[&id].reports_divergence(), "accused", findings, || {
                format!("n{id} is accused of other data")
            });
            self.last_statuses.insert(id, status);
        }
        for (&id, server) in cluster.servers.iter() {
            let log = server.log.lock();
            let vote = log.durable.vote.map_or((0, 0), |vote| (vote.term, vote.node));
            let previous = self.votes.insert(id, vote).unwrap_or_default();
            self.report_violation_once(vote >= previous, "vote", findings, || {
                format!("n{id} voted {previous:?} and then {vote:?}")
            });
            self.check_disk_keeps_committed(id, &log, findings);
        }
        for (id, reason) in cluster.stopped.borrow_mut().drain(..) {
            let is_running = false;
            self.report_violation_once(is_running, "stopped", findings, || {
                format!("n{id} stopped by itself: {reason}")
            });
        }
    }

    /// Checks leader completeness: the newest leader's log holds every entry that was committed before.
    fn check_leader_completeness(&mut self, cluster: &SimCluster, status: &RaftStatus, findings: &mut Findings) {
        let (node, term) = (status.node, status.term);
        if status.role != RaftRole::Leader || self.leaders.last().is_some_and(|newest| *newest > (term, node)) {
            return;
        }
        let Some(id) = cluster.server_of_node(node) else { return };
        let log = cluster.servers[&id].log.lock();
        let led_before = self
            .last_statuses
            .get(&id)
            .is_some_and(|last_status| last_status.role == RaftRole::Leader && last_status.term == term);
        // Check all committed entries when the node becomes leader, and afterwards only the newest.
        let count = if led_before { 1 } else { usize::MAX };
        let committed_ids: Vec<EntryId> = self.committed.values().rev().map(|entry| entry.id).take(count).collect();
        let missing = committed_ids.into_iter().find(|id| !log.visible.holds_or_purged(*id));
        drop(log);
        self.report_violation_once(missing.is_none(), "leader completeness", findings, || {
            format!("n{node} leads term {term} without {missing:?}, which is committed")
        });
    }

    /// Checks that a new leader's votes are on the disks of a majority, because a forgotten vote could be cast twice.
    fn check_durable_votes(&mut self, cluster: &SimCluster, status: &RaftStatus, findings: &mut Findings) {
        let (node, term) = (status.node, status.term);
        let voters: Vec<u64> = status.members.iter().filter(|member| member.voter).map(|member| member.id).collect();
        let voted = |id: &&u64| {
            let vote = cluster.server_of_node(**id).and_then(|id| cluster.servers[&id].log.lock().durable.vote);
            vote.is_some_and(|vote| (vote.term, vote.node) >= (term, node))
        };
        let count = voters.iter().filter(voted).count();
        // During a membership change, the votes came from a different set of voters. A sole voter has no rival, and acknowledges
        // nothing before the entries after its vote are on its own disk.
        let is_alone = voters.len() == 1;
        self.report_violation_once(
            status.is_membership_changing || is_alone || 2 * count > voters.len(),
            "durable votes",
            findings,
            || {
                format!(
                    "n{node} leads term {term}, and its votes are on the disks of {count} of {} voters",
                    voters.len()
                )
            },
        );
    }

    fn check_progress_is_monotonic(&mut self, id: u64, status: &RaftStatus, findings: &mut Findings) {
        let Some(last_status) = self.last_statuses.get(&id) else { return };
        // The commit index is left out: a node learns it anew from each leader, including itself.
        let figures = |status: &RaftStatus| [status.term, status.applied_index, status.purged_index];
        let (previous, now) = (figures(last_status), figures(status));
        let holds = previous.iter().zip(&now).all(|(previous, now)| previous <= now);
        self.report_violation_once(holds, "monotone", findings, || {
            format!("n{}: term, applied, purged {previous:?} became {now:?}", status.node)
        });
    }

    /// Checks that the entry at a leader's commit index is durable on a majority of the voters.
    fn check_durable_majority(&mut self, cluster: &SimCluster, status: &RaftStatus, findings: &mut Findings) {
        let Some(id) = cluster.server_of_node(status.node) else { return };
        let index = status.committed_index;
        let known_index = self.last_statuses.get(&id).map_or(0, |last_status| last_status.committed_index);
        // A membership change needs two majorities, so the check waits for a tick after the change.
        if status.role != RaftRole::Leader || status.is_membership_changing || index <= known_index {
            return;
        }
        let log = cluster.servers[&id].log.lock();
        let Some(entry) = log.visible.entries.get(&index).map(|entry| entry.id) else { return };
        drop(log);
        let voters: Vec<u64> = status.members.iter().filter(|member| member.voter).map(|member| member.id).collect();
        let holds = |number: &&u64| {
            cluster.server_of_node(**number).is_some_and(|id| cluster.servers[&id].log.lock().was_durable(entry))
        };
        let holder_count = voters.iter().filter(holds).count();
        self.report_violation_once(2 * holder_count > voters.len(), "durable majority", findings, || {
            format!("n{id} committed {entry}, which is on the disks of {holder_count} of {} voters", voters.len())
        });
    }

    /// At startup a node applies its log up to the saved commit index without asking its peers. The status may be older than that
    /// index, so this check requires only what holds for any set of voters: the entry is on two disks.
    fn check_saved_commit_replicated(
        &mut self,
        cluster: &SimCluster,
        id: u64,
        status: &RaftStatus,
        findings: &mut Findings,
    ) {
        let Some(entry) = cluster.servers[&id].log.lock().visible.committed else { return };
        let voters = status.members.iter().filter(|member| member.voter).count();
        let holder_count = cluster.servers.values().filter(|server| server.log.lock().was_durable(entry)).count();
        self.report_violation_once(
            holder_count >= 2 || voters <= 1 || status.is_membership_changing,
            "saved commit",
            findings,
            || format!("n{id} noted {entry} as committed, which is on {holder_count} disks"),
        );
    }

    /// Checks that all nodes hold the same committed entry at each index, and that the entry contains no plaintext.
    fn check_log_matching(&mut self, cluster: &SimCluster, status: &RaftStatus, findings: &mut Findings) {
        // A follower's commit index may lie beyond the part of its log that matches the leader's, but its applied index cannot.
        let upto = if status.role == RaftRole::Leader { status.committed_index } else { status.applied_index };
        let Some(id) = cluster.server_of_node(status.node) else { return };
        let from = self.compared.get(&id).map_or(0, |compared| compared + 1);
        if from > upto {
            return;
        }
        let mut differing = None;
        for (&index, entry) in cluster.servers[&id].log.lock().visible.entries.range(from..=upto) {
            // The search at the end of the run sees only the entries that were not purged.
            let has_plaintext = !self.committed.contains_key(&index) && PLAINTEXT.occurs_in(&entry.payload);
            findings.require(!has_plaintext, "plaintext", || format!("n{id}: in entry {index} of the log"));
            let entry = CommittedEntry::from_log_entry(entry);
            let agreed = *self.committed.entry(index).or_insert(entry);
            if agreed != entry {
                differing = Some((agreed.id, entry.id));
            }
        }
        self.compared.insert(id, upto);
        self.report_violation_once(differing.is_none(), "log matching", findings, || {
            format!("n{id} holds another entry than the committed one: {differing:?}")
        });
    }

    /// A checkpoint lets Raft purge the log, so the rows must be synced before it advances. The simulation does both in one tick.
    fn check_checkpoint_synced(&mut self, id: u64, index: u64, syncs: u64, findings: &mut Findings) {
        let previous = self.checkpoints.insert(id, (index, syncs)).filter(|_| self.last_statuses.contains_key(&id));
        let is_unsynced =
            previous.is_some_and(|(index_before, syncs_before)| index > index_before && syncs == syncs_before);
        self.report_violation_once(!is_unsynced, "durable checkpoint", findings, || {
            format!("n{id} wrote a checkpoint at {index} without a sync of its rows")
        });
    }

    /// Checks that a disk keeps each durable committed entry until the entry is purged, across all power cuts and restarts.
    fn check_disk_keeps_committed(&mut self, id: u64, log: &LogDiskState, findings: &mut Findings) {
        let mut upto = self.durable_up_to.get(&id).copied();
        let last_durable = upto.and_then(|upto| self.committed.get(&upto));
        let lost = last_durable.filter(|entry| !log.durable.holds_or_purged(entry.id)).map(|entry| entry.id);
        self.report_violation_once(lost.is_none(), "disk", findings, || {
            format!("n{id} has lost {lost:?}, which is committed")
        });
        for (index, entry) in self.committed.range(upto.map_or(0, |upto| upto + 1)..) {
            if !log.durable.holds_or_purged(entry.id) {
                // This disk has a conflicting entry here, so a majority without this disk holds everything up to this index.
                // Before Raft installs a snapshot over such a log, it truncates all entries that this node does not know to be
                // committed.
                if log.durable.entries.contains_key(index) {
                    self.durable_up_to.remove(&id);
                    return;
                }
                break;
            }
            upto = Some(*index);
        }
        if let Some(upto) = upto {
            self.durable_up_to.insert(id, upto);
        }
    }

    /// Reports each distinct violation only once, because a broken invariant stays broken on later ticks.
    fn report_violation_once(
        &mut self,
        holds: bool,
        check: &'static str,
        findings: &mut Findings,
        what: impl FnOnce() -> String,
    ) {
        if !holds {
            let what = what();
            if self.reported.insert(what.clone()) {
                findings.add_violation(check, what);
            }
        }
    }
}
