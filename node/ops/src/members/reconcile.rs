//! The task that reconciles Raft's membership with the rows. It runs on every node and acts only on the leader. A new
//! leader continues where the old one stopped, because both read the same rows.

use super::departures::Departures;
use super::lost_outboxes::LostOutboxWatcher;
use super::plan::{MembershipPlan, MembershipStep, ReplacementPolicy, plan_membership, read_desired_membership};
use super::safety_checks::{
    DesiredMembership, FilesOnLeavingNodes, MembershipChangeEffect, MembershipRefusal, RemovalUrgency,
    check_membership_change, check_no_needed_relay_leaves, check_node_may_go_offline, is_responding,
    responding_members,
};
use crate::signals::links;
use plantao_net::identity::Identity;
use plantao_node_clinic::images::maintenance::{ChunkMaintenance, FilesAtRisk};
use plantao_node_clinic::pipeline::{Error, Requests, node_actor, propose_as_node};
use plantao_node_raft::consensus::{MembershipChangeError, RaftStatus, TransferError};
use plantao_node_rules::layout::{DesiredRole, MemberChange, MembershipPreview, ReleaseMember};
use plantao_node_rules::ops::members::{ChangeMembers, SucceedMember};
use plantao_node_rules::ops::upgrade;
use plantao_node_rules::{Command, NodeId, Outcome, layout, rows};
use plantao_text::Phrase;
use std::collections::{BTreeSet, VecDeque};
use std::error::Error as _;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tracing::{info, warn};

/// The pause between two reconciliation rounds.
const PAUSE: Duration = Duration::from_millis(300);
/// Timeout of one membership change. The change may still take effect later, and the next round then sees it.
const CHANGE_TIME_MAX: Duration = Duration::from_secs(10);
/// The number of samples of the last log index that are kept to express lag as time. They cover five minutes.
const LOG_END_SAMPLES_MAX: usize = 1_000;

/// Reconciles the membership, and reports the pending steps. Cheap to clone.
#[derive(Clone)]
pub struct MembershipReconciler {
    requests: Requests,
    identity: Identity,
    /// A learner replaces a voter that is silent for this long.
    replace_silent_after: Option<Duration>,
    observations: Arc<Mutex<LeaderObservations>>,
    departures: Departures,
}

/// A change that an operator asks for.
pub struct MembershipOrder {
    pub changes: Vec<MemberChange>,
    /// The layout version that the operator saw, or 0 to accept any version.
    pub version: u32,
    pub reason: String,
    pub allow_fewer_voters: bool,
    pub urgency: RemovalUrgency,
}

/// The expected effect of a [`MembershipOrder`].
pub struct ChangeForecast {
    /// The layout version before the change.
    pub version: u32,
    pub verdict: MembershipChangeEffect,
    /// The number of future voters that respond now.
    pub answering: usize,
}

/// The observations of this node during its current leadership.
#[derive(Default)]
struct LeaderObservations {
    leads_since: Option<Instant>,
    /// The last log index at each round, oldest first.
    log_ends: VecDeque<(Instant, u64)>,
}

/// The reason why a step failed. Every failed step is retried.
#[derive(Debug, thiserror::Error)]
enum StepError {
    #[error("the membership does not change")]
    Change(#[from] MembershipChangeError),
    #[error("leadership is not handed over")]
    HandOver(#[from] TransferError),
    #[error("the change cannot be written to the log")]
    Propose(#[from] Error),
    #[error("the cluster rejects the change")]
    Refused(#[source] plantao_node_rules::Rejection),
}

impl MembershipReconciler {
    /// `identity` is the identity under which this node proposes commands.
    pub fn new(
        requests: Requests,
        chunk_maintenance: ChunkMaintenance,
        identity: Identity,
        replace_silent_after: Option<Duration>,
    ) -> Self {
        let departures = Departures::new(requests.clone(), chunk_maintenance);
        Self { requests, identity, replace_silent_after, observations: Arc::default(), departures }
    }

    /// Returns the silence after which a learner replaces a voter, or `None` if that is turned off.
    pub fn replace_silent_after(&self) -> Option<Duration> {
        self.replace_silent_after
    }

    /// Returns the pending steps as this node sees them. The result is meaningful only on the leader.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn plan(&self) -> Result<(RaftStatus, MembershipPlan), Error> {
        let status = self.requests.consensus().status();
        let plan = plan_membership(&self.desired_membership()?, &status, self.replacement_policy()?);
        Ok((status, plan))
    }

    /// Counts the files that rely on these nodes. Only the leader knows which other nodes answer.
    ///
    /// # Errors
    /// This node does not lead, or the state cannot be read.
    pub async fn count_reliant_files(&self, nodes: BTreeSet<NodeId>) -> Result<FilesAtRisk, Error> {
        let responding = responding_members(&self.leader_status()?);
        let (at_risk, _) = self.departures.chunk_maintenance.files_at_risk(nodes, responding).await?;
        Ok(at_risk)
    }

    /// The command for an operator's order and its effect, or why the order is refused now.
    ///
    /// # Errors
    /// See [`MembershipRefusal`].
    pub async fn prepare_change(&self, order: MembershipOrder) -> Result<(Command, ChangeForecast), MembershipRefusal> {
        let MembershipOrder { mut changes, version, reason, allow_fewer_voters, urgency } = order;
        let view = self.requests.view();
        self.leader_status()?;
        let MembershipPreview { layout, before, .. } =
            layout::preview_changes(view, &changes, version, allow_fewer_voters)?.map_err(MembershipRefusal::Rules)?;
        let leaving: BTreeSet<u64> =
            changes.iter().filter(|it| it.to == DesiredRole::Removed).map(|it| it.node.get()).collect();
        self.check_no_needed_relay_leaves(&leaving)?;
        let exit = match urgency {
            RemovalUrgency::AfterCopying => layout::role_for_departing_member(view)?,
            RemovalUrgency::AtOnce | RemovalUrgency::AcceptingLoss => DesiredRole::Removed,
        };
        let mut removed = BTreeSet::new();
        for change in changes.iter_mut().filter(|change| change.to == DesiredRole::Removed) {
            if before.get(&change.node) != Some(&DesiredRole::Removed) {
                change.to = exit;
                removed.extend((exit == DesiredRole::Removed).then_some(change.node));
            }
        }
        let is_counted = !removed.is_empty() && urgency != RemovalUrgency::AcceptingLoss;
        let reliance = if is_counted { self.count_reliant_files(removed).await? } else { FilesAtRisk::default() };

        let (status, plan) = self.plan()?;
        let wanted = self.desired_membership()?;
        let votes = |change: &MemberChange| before.get(&change.node) == Some(&DesiredRole::Voter);
        let moves_vote = changes.iter().any(|change| votes(change) != (change.to == DesiredRole::Voter));
        if moves_vote && (status.is_membership_changing || plan.next.is_some()) {
            return Err(MembershipRefusal::ChangeInProgress);
        }
        let verdict = check_membership_change(&wanted, &status, &changes, FilesOnLeavingNodes { reliance, urgency })?;
        if verdict.awaited_files > 0 {
            // The node must wait as one that is leaving. The rules refuse that until the upgrade is finalized.
            changes.iter_mut().filter(|it| it.to == DesiredRole::Removed).for_each(|it| it.to = DesiredRole::Leaving);
        }
        let command = Command::ChangeMembers(ChangeMembers { changes, version, reason, allow_fewer_voters });
        upgrade::check_level(view, &command)?.map_err(MembershipRefusal::Rules)?;

        let answering = verdict.voters.iter().filter(|id| is_responding(&status, **id)).count();
        Ok((command, ChangeForecast { version: layout.version, verdict, answering }))
    }

    /// Refuses to remove the `leaving` nodes if others need one of them as their relay.
    fn check_no_needed_relay_leaves(&self, leaving: &BTreeSet<u64>) -> Result<(), MembershipRefusal> {
        let status = self.leader_status()?;
        let consensus = self.requests.consensus();
        let topology = links::topology(consensus, &status, &links::known_links(consensus, &status));
        check_no_needed_relay_leaves(&self.desired_membership()?, &status, &topology, leaving)
    }

    /// Refuses the maintenance of `node` unless the others can carry on without it. The `unproved` voters do not count, and the
    /// `units` can write for a patient.
    pub(crate) fn check_node_may_go_offline(
        &self,
        node: u64,
        unproved: BTreeSet<u64>,
        units: &BTreeSet<u64>,
    ) -> Result<(), MembershipRefusal> {
        let status = self.leader_status()?;
        let consensus = self.requests.consensus();
        let topology = links::topology(consensus, &status, &links::known_links(consensus, &status));
        check_node_may_go_offline(&status, topology.with_storage_faults(unproved), units, node)
    }

    /// Returns how long a node with the last index `matched` has been behind. Returns `None` if that is longer than the samples
    /// reach, or if this node is not the leader.
    pub fn lag_time(&self, matched: u64) -> Option<Duration> {
        let observations = self.observations();
        let (_, last) = observations.log_ends.back()?;
        if *last <= matched {
            return Some(Duration::ZERO);
        }
        let lacking = observations.log_ends.iter().position(|(_, end)| *end > matched)?;
        // If the oldest sample already has the entry, the entry may be much older than that sample.
        (lacking > 0).then(|| observations.log_ends.get(lacking).map(|(at, _)| at.elapsed())).flatten()
    }

    /// Reconciles the membership for as long as the node runs.
    pub async fn run(self) {
        let lost_outboxes = LostOutboxWatcher::run(self.requests.clone(), self.identity.clone());
        let silence = |node| {
            let status = self.requests.consensus().status();
            let unheard = || if node == status.node { Duration::ZERO } else { self.leading_for() };
            status.member(node).and_then(|member| member.silent_for).unwrap_or_else(unheard)
        };
        tokio::join!(self.reconcile(), self.departures.run(silence), lost_outboxes);
    }

    async fn reconcile(&self) {
        let mut last_error: Option<String> = None;
        loop {
            sleep(PAUSE).await;
            if !self.sample_last_index_if_leader() {
                last_error = None;
                continue;
            }
            match self.take_next_step().await {
                Ok(()) => last_error = None,
                Err(error) => {
                    let text = error.source().map_or_else(|| error.to_string(), |source| format!("{error}: {source}"));
                    // Log each error only once, because the step is retried three times a second.
                    if last_error.as_ref() != Some(&text) {
                        match error {
                            StepError::Refused(_) => warn!(error = text, "the rules refuse a step of the membership"),
                            _ => info!(error = text, "a step of the membership is tried again"),
                        }
                        last_error = Some(text);
                    }
                }
            }
        }
    }

    /// Samples the last log index, and returns whether this node is the leader.
    fn sample_last_index_if_leader(&self) -> bool {
        let status = self.requests.consensus().status();
        let mut observations = self.observations();
        if !status.is_leader() {
            *observations = LeaderObservations::default();
            return false;
        }
        let now = Instant::now();
        observations.leads_since.get_or_insert(now);
        if observations.log_ends.len() == LOG_END_SAMPLES_MAX {
            observations.log_ends.pop_front();
        }
        observations.log_ends.push_back((now, status.last_index));
        true
    }

    async fn take_next_step(&self) -> Result<(), StepError> {
        let (status, plan) = self.plan()?;
        let consensus = self.requests.consensus();
        let deadline = Instant::now() + CHANGE_TIME_MAX;
        if status.is_membership_changing && consensus.finish_joint_change(deadline).await? {
            info!("a change of the membership that another leader began is finished");
        }
        if !status.is_membership_changing {
            self.update_moved_addresses(&status, deadline).await?;
        }
        let Some(step) = plan.next else { return Ok(()) };
        match step {
            MembershipStep::Add { node, member } => {
                consensus.add_learner(node, member, deadline).await?;
                info!(node, "node added as learner");
            }
            MembershipStep::Promote { node } => {
                consensus.promote_learner(node, deadline).await?;
                info!(node, "learner promoted to voter");
            }
            MembershipStep::Demote { node } => {
                consensus.demote_voter(node, deadline).await?;
                info!(node, "voter demoted to learner");
            }
            MembershipStep::Swap { promoted, demoted } => {
                consensus.swap_voter(promoted, demoted, deadline).await?;
                info!(comes = promoted, goes = demoted, "the vote of one node went to another");
            }
            MembershipStep::Remove { node } => {
                consensus.remove_member(node, deadline).await?;
                info!(node, "node removed from the membership");
            }
            MembershipStep::HandOver { to } => {
                consensus.transfer_to_best_of(&to, deadline).await?;
                info!("this leader is to go; another one leads now");
            }
            MembershipStep::RecordReplacement { old, new, keep_old } => {
                self.propose(Command::SucceedMember(SucceedMember { old: NodeId(old), new: NodeId(new), keep_old }))
                    .await?;
                info!(old, new, keep_old, "a node takes the place of another");
            }
            MembershipStep::Release(release) => {
                let current = ReleaseMember::at_file_count_start(self.requests.view(), release.node);
                // If the file count is outdated, wait for the next one.
                if release == current.map_err(Error::from)? {
                    self.propose(Command::ReleaseMember(release)).await?;
                    info!(node = release.node.get(), "no file relies on a node that is leaving, so it is removed");
                }
            }
        }
        Ok(())
    }

    async fn propose(&self, command: Command) -> Result<(), StepError> {
        match propose_as_node(&self.requests, &self.identity, command).await?.outcome {
            Outcome::Rejected(rejection) => Err(StepError::Refused(rejection)),
            _ => Ok(()),
        }
    }

    fn leader_status(&self) -> Result<RaftStatus, Error> {
        let status = self.requests.consensus().status();
        status.is_leader().then_some(status).ok_or(Error::Unavailable { why: Phrase("raft-propose-not-leader") })
    }

    fn desired_membership(&self) -> Result<DesiredMembership, Error> {
        let actor_of = |NodeId(id)| node_actor(&Identity::Node { cluster: self.identity.cluster().clone(), id }).id;
        let now = self.requests.clock().now();
        Ok(read_desired_membership(self.requests.view(), now, actor_of, |node| self.departures.departure_of(node))?)
    }

    fn leading_for(&self) -> Duration {
        self.observations().leads_since.map_or(Duration::ZERO, |since| since.elapsed())
    }

    /// Updates Raft's membership with the new address of a node that moved. The rows keep the address that it joined with.
    async fn update_moved_addresses(&self, status: &RaftStatus, deadline: Instant) -> Result<(), StepError> {
        let consensus = self.requests.consensus();
        let known = status.members.iter().map(|member| (member.id, member.member.peer_address.as_str()));
        for (node, address) in consensus.reachability().moved_members(known, std::time::Instant::now()) {
            info!(node, address, "the membership takes the new address of a node");
            consensus.set_member_address(node, address, deadline).await?;
        }
        Ok(())
    }

    fn replacement_policy(&self) -> Result<ReplacementPolicy, Error> {
        let policy = rows::leadership_policy(&**self.requests.state())?;
        let now = self.requests.clock().now();
        Ok(ReplacementPolicy::from_policy(&policy, now, self.replace_silent_after, self.leading_for()))
    }

    fn observations(&self) -> MutexGuard<'_, LeaderObservations> {
        self.observations.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
