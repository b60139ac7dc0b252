//! The task that reconciles Raft's membership with the rows. It runs on every node and acts only on the leader. A new
//! leader continues where the old one stopped, because both read the same rows.

use super::departures::Departures;
use super::judge::{Files, Refusal, RemovalUrgency, Verdict, judge, judge_absence};
use super::lost_outboxes::LostOutboxes;
use super::plan::{DesiredMembership, Plan, SilentVoterPolicy, Step, answering, answers, plan, wanted};
use crate::monitoring::links;
use plantao_client_core::identity::Identity;
use plantao_domain::layout::{self, DesiredRole, MemberChange, Preview, ReleaseMember};
use plantao_domain::{Command, NodeId, Outcome, rows, upgrade};
use plantao_message::Phrase;
use plantao_node_data::images::keeping::{Keeper, Reliance};
use plantao_node_data::requests::{Error, Requests, node_actor, propose_as_node};
use plantao_node_raft::consensus::{ChangeError, Status, TransferError};
use std::collections::{BTreeSet, VecDeque};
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
pub struct Members {
    requests: Requests,
    identity: Identity,
    /// A learner replaces a voter that is silent for this long.
    replace_silent_after: Option<Duration>,
    seen: Arc<Mutex<LeaderObservations>>,
    departures: Departures,
}

/// A change that an operator asks for.
pub struct Order {
    pub changes: Vec<MemberChange>,
    /// The layout version that the operator saw, or 0 to accept any version.
    pub version: u32,
    pub reason: String,
    pub allow_fewer_voters: bool,
    pub haste: RemovalUrgency,
}

/// The expected effect of an [`Order`].
pub struct Forecast {
    /// The layout version before the change.
    pub version: u32,
    pub verdict: Verdict,
    /// The number of future voters that respond now.
    pub answering: usize,
}

/// The observations of this node during its current leadership.
#[derive(Default)]
struct LeaderObservations {
    leads_since: Option<Instant>,
    /// The last log index at each round, oldest first.
    ends: VecDeque<(Instant, u64)>,
}

/// The reason why a step failed. Every failed step is retried.
#[derive(Debug, thiserror::Error)]
enum StepError {
    #[error("the membership does not change")]
    Change(#[from] ChangeError),
    #[error("leadership is not handed over")]
    HandOver(#[from] TransferError),
    #[error("the change cannot be written to the log")]
    Propose(#[from] Error),
    #[error("the cluster rejects the change")]
    Refused(#[source] plantao_domain::Rejection),
}

impl Members {
    /// `identity` is the identity under which this node proposes commands.
    pub fn new(requests: Requests, keeper: Keeper, identity: Identity, replace_silent_after: Option<Duration>) -> Self {
        let departures = Departures::new(requests.clone(), keeper);
        Self { requests, identity, replace_silent_after, seen: Arc::default(), departures }
    }

    /// Returns the silence after which a learner replaces a voter, or `None` if that is turned off.
    pub fn replace_silent_after(&self) -> Option<Duration> {
        self.replace_silent_after
    }

    /// Returns the pending steps as this node sees them. The result is meaningful only on the leader.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn plan(&self) -> Result<(Status, Plan), Error> {
        let status = self.requests.consensus().status();
        let plan = plan(&self.wanted()?, &status, self.silent_voter_policy()?);
        Ok((status, plan))
    }

    /// Counts the files that rely on these nodes. Only the leader knows which other nodes answer.
    ///
    /// # Errors
    /// This node does not lead, or the state cannot be read.
    pub async fn reliance(&self, nodes: BTreeSet<NodeId>) -> Result<Reliance, Error> {
        Ok(self.departures.keeper.reliance(nodes, answering(&self.leading()?)).await?.0)
    }

    /// The command for an operator's order and its effect, or why the order is refused now.
    ///
    /// # Errors
    /// See [`Refusal`].
    pub async fn prepare(&self, order: Order) -> Result<(Command, Forecast), Refusal> {
        let Order { mut changes, version, reason, allow_fewer_voters, haste } = order;
        let view = self.requests.view();
        self.leading()?;
        let Preview { layout, before, .. } =
            layout::preview(view, &changes, version, allow_fewer_voters)?.map_err(Refusal::Rules)?;
        let exit =
            if haste == RemovalUrgency::AfterCopying { layout::departure_role(view)? } else { DesiredRole::Removed };
        let mut removed = BTreeSet::new();
        for change in changes.iter_mut().filter(|change| change.to == DesiredRole::Removed) {
            if before.get(&change.node) != Some(&DesiredRole::Removed) {
                change.to = exit;
                removed.extend((exit == DesiredRole::Removed).then_some(change.node));
            }
        }
        let is_counted = !removed.is_empty() && haste != RemovalUrgency::AcceptingLoss;
        let reliance = if is_counted { self.reliance(removed).await? } else { Reliance::default() };

        let ((status, plan), wanted) = (self.plan()?, self.wanted()?);
        let votes = |change: &MemberChange| before.get(&change.node) == Some(&DesiredRole::Voter);
        let moves_vote = changes.iter().any(|change| votes(change) != (change.to == DesiredRole::Voter));
        if moves_vote && (status.changing || plan.next.is_some()) {
            return Err(Refusal::UnderWay);
        }
        let verdict = judge(&wanted, &status, &changes, Files { reliance, haste })?;
        if verdict.awaited_files > 0 {
            // The node must wait as one that is leaving. The rules refuse that until the upgrade is finalized.
            changes.iter_mut().filter(|it| it.to == DesiredRole::Removed).for_each(|it| it.to = DesiredRole::Leaving);
        }
        let command = Command::ChangeMembers { changes, version, reason, allow_fewer_voters };
        upgrade::admits(view, &command)?.map_err(Refusal::Rules)?;

        let answering = verdict.voters.iter().filter(|id| answers(&status, **id)).count();
        Ok((command, Forecast { version: layout.version, verdict, answering }))
    }

    /// Refuses the maintenance of `node` unless the others can carry on without it. The `unproved` voters do not count, and the
    /// `units` can write for a patient.
    pub(crate) fn check_absence(
        &self,
        node: u64,
        unproved: BTreeSet<u64>,
        units: &BTreeSet<u64>,
    ) -> Result<(), Refusal> {
        let (status, consensus) = (self.leading()?, self.requests.consensus());
        let topology = links::topology(consensus, &status, &links::known(consensus, &status));
        judge_absence(&status, topology.with_unfit(unproved), units, node)
    }

    /// Returns how long a node with the last index `matched` has been behind. Returns `None` if that is longer than the samples
    /// reach, or if this node is not the leader.
    pub fn lag_time(&self, matched: u64) -> Option<Duration> {
        let seen = self.seen();
        let (_, last) = seen.ends.back()?;
        if *last <= matched {
            return Some(Duration::ZERO);
        }
        let lacking = seen.ends.iter().position(|(_, end)| *end > matched)?;
        // If the oldest sample already has the entry, the entry may be much older than that sample.
        (lacking > 0).then(|| seen.ends.get(lacking).map(|(at, _)| at.elapsed())).flatten()
    }

    /// Reconciles the membership for as long as the node runs.
    pub async fn run(self) {
        let lost_outboxes = LostOutboxes::new(self.requests.clone(), self.identity.clone());
        let silence = |node| {
            let status = self.requests.consensus().status();
            let unheard = || if node == status.node { Duration::ZERO } else { self.leading_for() };
            status.member(node).and_then(|member| member.silent_for).unwrap_or_else(unheard)
        };
        tokio::join!(self.reconcile(), self.departures.run(silence), lost_outboxes.run());
    }

    async fn reconcile(&self) {
        let mut told: Option<String> = None;
        loop {
            sleep(PAUSE).await;
            if !self.look() {
                told = None;
                continue;
            }
            match self.step().await {
                Ok(()) => told = None,
                Err(error) => {
                    let text = chain(&error);
                    // Log each error only once, because the step is retried three times a second.
                    if told.as_ref() != Some(&text) {
                        match error {
                            StepError::Refused(_) => warn!(error = text, "the rules refuse a step of the membership"),
                            _ => info!(error = text, "a step of the membership is tried again"),
                        }
                        told = Some(text);
                    }
                }
            }
        }
    }

    /// Samples the last log index, and returns whether this node is the leader.
    fn look(&self) -> bool {
        let status = self.requests.consensus().status();
        let mut seen = self.seen();
        if !status.leads() {
            *seen = LeaderObservations::default();
            return false;
        }
        let now = Instant::now();
        seen.leads_since.get_or_insert(now);
        if seen.ends.len() == LOG_END_SAMPLES_MAX {
            seen.ends.pop_front();
        }
        seen.ends.push_back((now, status.last_index));
        true
    }

    async fn step(&self) -> Result<(), StepError> {
        let (status, plan) = self.plan()?;
        let consensus = self.requests.consensus();
        let deadline = Instant::now() + CHANGE_TIME_MAX;
        if status.changing && consensus.finish_change(deadline).await? {
            info!("a change of the membership that another leader began is finished");
        }
        if !status.changing {
            self.follow_addresses(&status, deadline).await?;
        }
        let Some(step) = plan.next else { return Ok(()) };
        match step {
            Step::Add { node, member } => {
                consensus.add_learner(node, member, deadline).await?;
                info!(node, "node added as learner");
            }
            Step::Promote { node } => {
                consensus.promote(node, deadline).await?;
                info!(node, "learner promoted to voter");
            }
            Step::Demote { node } => {
                consensus.demote(node, deadline).await?;
                info!(node, "voter demoted to learner");
            }
            Step::Swap { comes, goes } => {
                consensus.swap(comes, goes, deadline).await?;
                info!(comes, goes, "the vote of one node went to another");
            }
            Step::Remove { node } => {
                consensus.remove(node, deadline).await?;
                info!(node, "node removed from the membership");
            }
            Step::HandOver { to } => {
                consensus.hand_over_to(&to, deadline).await?;
                info!("this leader is to go; another one leads now");
            }
            Step::Succeed { old, new, keep_old } => {
                self.propose(Command::SucceedMember { old: NodeId(old), new: NodeId(new), keep_old }).await?;
                info!(old, new, keep_old, "a node takes the place of another");
            }
            // The file count is outdated, so wait for the next one.
            Step::Release(release)
                if release != ReleaseMember::of(self.requests.view(), release.node).map_err(Error::from)? => {}
            Step::Release(release) => {
                self.propose(Command::ReleaseMember(release)).await?;
                info!(node = release.node.0, "no file relies on a node that is leaving, so it is removed");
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

    fn leading(&self) -> Result<Status, Error> {
        Some(self.requests.consensus().status())
            .filter(Status::leads)
            .ok_or(Error::Unavailable { why: Phrase("raft-propose-not-leader") })
    }

    fn wanted(&self) -> Result<DesiredMembership, Error> {
        let actor_of = |NodeId(id)| node_actor(&Identity::Node { cluster: self.identity.cluster().clone(), id }).id;
        Ok(wanted(self.requests.view(), actor_of, |node| self.departures.of(node))?)
    }

    fn leading_for(&self) -> Duration {
        self.seen().leads_since.map_or(Duration::ZERO, |since| since.elapsed())
    }

    /// Updates Raft's membership with the new address of a node that moved. The rows keep the address that it joined with.
    async fn follow_addresses(&self, status: &Status, deadline: Instant) -> Result<(), ChangeError> {
        let consensus = self.requests.consensus();
        let known = status.members.iter().map(|member| (member.id, member.member.peer_address.as_str()));
        for (node, address) in consensus.reachability().moved(known, std::time::Instant::now()) {
            info!(node, address, "the membership takes the new address of a node");
            consensus.set_address(node, address, deadline).await?;
        }
        Ok(())
    }

    fn silent_voter_policy(&self) -> Result<SilentVoterPolicy, Error> {
        let policy = rows::lead_policy(&**self.requests.state())?;
        Ok(SilentVoterPolicy::under(
            &policy,
            self.requests.clock().now(),
            self.replace_silent_after,
            self.leading_for(),
        ))
    }

    fn seen(&self) -> MutexGuard<'_, LeaderObservations> {
        self.seen.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Formats an error together with its cause.
fn chain(error: &StepError) -> String {
    match std::error::Error::source(error) {
        Some(source) => format!("{error}: {source}"),
        None => error.to_string(),
    }
}
