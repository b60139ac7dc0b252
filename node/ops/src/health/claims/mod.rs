//! Judges the claims that `plantao_messages::claims` declares. Any node can do so at once, without a call and without a majority.
//!
//! ```text
//! each node: own_evidence ═ Hello ═► here: self-checks, links, outages ────────► computer (pure) ─┐
//!                                         rows ─► copies, files, locks, the gateway's readiness ─┴► state ─► every report
//! ```

pub(crate) mod causes;
mod computer;
mod copies;
mod files;
mod gauges;
mod own_evidence;
pub(crate) mod recent_outages;
mod state;

pub(crate) use state::{ClaimState, JudgedClaim, WireClaim};

use crate::gateway::Gateway;
use crate::signals::cached::Cached;
use crate::signals::finding::Finding;
use crate::signals::mail_check::MailCheck;
use crate::signals::outages::OutageTracker;
use crate::signals::self_checks::{SelfCheck, SelfCheckFlags};
use crate::signals::web_apps::{Reachability, WebAppMonitor};
use crate::signals::{links, mail_check};
use computer::{ClusterEvidence, ServerEvidence};
use plantao_client::topology::{Topology, majority_site};
use plantao_messages::claims::Claim;
use plantao_net::system::process::program::StartCheckStatus;
use plantao_node_clinic::images::LocalChunks;
use plantao_node_clinic::outbox::OutboxRequests;
use plantao_node_clinic::pipeline::board::{is_step_done_since, subtract_duration};
use plantao_node_clinic::pipeline::provisional::state::OutboxState as Outbox;
use plantao_node_clinic::pipeline::{Error, Requests};
use plantao_node_raft::consensus::{Consensus, Link, MemberStatus, RaftStatus};
use plantao_node_rules::ops::backup::active_mail_settings;
use plantao_node_rules::ops::lock;
use plantao_node_rules::ops::notices::Notice;
use plantao_node_rules::{NodeId, rows};
use plantao_text::Text;
use recent_outages::RecentOutages;
use state::ClaimState::Fails;
use state::duration_from_ms;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// A node counts as silent after this time, which tolerates one late Hello.
const SILENCE_MAX: Duration = Duration::from_secs(5);
/// The last self-checks of a node that has stopped may still be on their way for this long.
const LAST_REPORT_WITHIN: Duration = Duration::from_secs(2);

/// The components that supply the evidence.
pub struct ClaimEvidenceSources {
    pub requests: Requests,
    pub outages: OutageTracker,
    pub web_apps: WebAppMonitor,
    pub mail_check: MailCheck,
    pub gateway: Gateway,
    pub chunks: LocalChunks,
    /// The folder of the Raft log.
    pub log: PathBuf,
    pub start_check: Arc<StartCheckStatus>,
    /// The setting `notices.after`.
    pub after: Duration,
    /// Whether the settings keep this node's keys in the memory of a locked server.
    pub has_keys_in_memory: Box<dyn Fn() -> Option<bool> + Send + Sync>,
}

/// For each claim that does not hold: its cause, and when this node first saw that cause.
type FailureOnsets = BTreeMap<(Claim, u64, String), (&'static str, Instant)>;

type Servers<'a> = Vec<(&'a MemberStatus, ServerEvidence)>;

pub struct ClaimsShared {
    parts: ClaimEvidenceSources,
    onsets: Mutex<FailureOnsets>,
    files: Cached<files::AtRiskCount>,
    /// Why each of these nodes cannot run, and when it reported that.
    failures: Mutex<BTreeMap<u64, (Instant, Text)>>,
}

/// Judges the cluster's claims. Cheap to clone.
#[derive(Clone)]
pub struct Claims {
    shared: Arc<ClaimsShared>,
}

impl Claims {
    pub fn new(parts: ClaimEvidenceSources) -> Self {
        let shared =
            ClaimsShared { parts, onsets: Mutex::default(), files: Cached::default(), failures: Mutex::default() };
        Self { shared: Arc::new(shared) }
    }

    /// Collects evidence and judges the claims in the background. Never returns.
    pub async fn run(self) {
        self.announce_unsupported_format().await;
        tokio::join!(self.collect_evidence(), self.judge_periodically(), self.count_at_risk_files_forever());
    }

    pub(crate) fn mail_check(&self) -> &MailCheck {
        &self.shared.parts.mail_check
    }

    /// Keeps a node's report of why it cannot run, until that node is heard again.
    pub(crate) fn record_node_failure(&self, node: u64, why: Text) {
        self.shared.failures.lock().unwrap_or_else(PoisonError::into_inner).insert(node, (Instant::now(), why));
    }

    /// Judges all claims, in the order in which reports show them.
    pub(crate) fn judge_all(&self) -> Result<Vec<JudgedClaim>, Error> {
        let status = self.consensus().status();
        let mut judged = self.server_claims()?;
        judged.push(JudgedClaim::new(Claim::Spare, 0, "", self.judge_fault_tolerance(&status)?));
        for unit in self.shared.parts.gateway.failover_readiness()? {
            judged.push(JudgedClaim::new(Claim::GoesOn, unit.node, &unit.name, computer::judge_failover(&unit)));
        }
        judged.push(JudgedClaim::new(Claim::SameData, 0, "", self.judge_data_agreement(&status)));
        judged.push(JudgedClaim::new(Claim::TwoSites, 0, "", self.judge_files_at_two_sites()?));
        for unit in status.members.iter().filter(|member| member.member.keyed) {
            judged.push(JudgedClaim::new(Claim::Locked, unit.id, &unit.member.name, self.judge_lock(&status, unit)?));
        }
        judged.extend(copies::judge_restorability(self.requests())?);
        judged.sort_by_key(|one| one.claim);
        Ok(self.add_failure_durations(judged))
    }

    /// Returns the claims of [`Self::server_claims`] that are about this node.
    pub(crate) fn own_claims(&self) -> Result<Vec<WireClaim>, Error> {
        Ok(self.own_among(&self.server_claims()?))
    }

    /// Returns those of `claims` that are about this node.
    pub(crate) fn own_among(&self, claims: &[JudgedClaim]) -> Vec<WireClaim> {
        claims.iter().filter(|one| one.node == self.consensus().node()).map(JudgedClaim::to_wire).collect()
    }

    /// Judges for each server whether it saves writes, is reachable, and can send e-mail.
    pub(crate) fn server_claims(&self) -> Result<Vec<JudgedClaim>, Error> {
        let consensus = self.consensus();
        let status = self.consensus().status();
        let links = links::known_links(consensus, &status);
        let servers = self.server_evidence(&status, &links)?;
        let is_somebody_silent = servers.iter().any(|(_, computer)| computer.self_checks.is_none());
        let is_confirmed = self.shared.parts.outages.availability().is_confirmed;
        let cluster = ClusterEvidence {
            has_majority: is_confirmed || (status.leader.is_some() && !consensus.are_writes_stalled()),
            // A fault of this node's own disk is an outage too, but says nothing about the other servers.
            is_in_outage: !is_confirmed && consensus.disk_fault(status.node).is_none(),
            full_disks: self.full_disks_finding(&status),
            spare: if is_somebody_silent { self.topology(&status, &links)?.fault_tolerance().unwrap_or(0) } else { 0 },
            node_in_maintenance: self.node_in_maintenance()?,
            level: consensus.levels().reached_level(),
            has_mail: !active_mail_settings(self.requests().view())?.server.is_empty(),
            has_stuck_mail: self.has_stuck_mail()?,
            now_ms: consensus.cluster_time().millis(),
        };
        let mut judged = Vec::new();
        for (member, computer) in servers {
            let states = [
                Some((Claim::Saves, computer.judge_can_save(&cluster))),
                computer.is_unit.then(|| (Claim::Reached, computer.judge_reachability())),
                Some((Claim::Mail, computer.judge_can_send_mail(&cluster))),
            ];
            for (claim, state) in states.into_iter().flatten() {
                let one = JudgedClaim::new(claim, member.id, &member.member.name, state);
                judged.push(if member.id == status.node { self.add_own_details(one)? } else { one });
            }
        }
        Ok(self.add_failure_durations(judged))
    }

    /// Whether the last contact of `node` with the mail server failed.
    pub(crate) fn lacks_mail_server(&self, status: &RaftStatus, node: u64) -> bool {
        self.self_checks_of(status, node)
            .is_some_and(|checks| checks.has(SelfCheck::MailRetried) || checks.has(SelfCheck::MailFails))
    }

    /// Whether a majority has just confirmed a read of `node`.
    pub(crate) fn has_majority_confirmed_read(&self, node: u64) -> bool {
        self.self_checks_of(&self.consensus().status(), node).is_some_and(|checks| checks.has(SelfCheck::Confirmed))
    }

    /// Returns the first node that could send the queued notices.
    pub(crate) fn first_mail_sender(&self, status: &RaftStatus) -> Option<u64> {
        let can_send = |checks: SelfCheckFlags| checks.has(SelfCheck::MailAccepted) && checks.has(SelfCheck::Confirmed);
        status.members.iter().map(|one| one.id).find(|node| self.self_checks_of(status, *node).is_some_and(can_send))
    }

    /// Returns the members that do not count towards the cluster's fault tolerance.
    pub(crate) fn members_without_evidence(&self, status: &RaftStatus) -> Result<BTreeSet<u64>, Error> {
        let servers = self.server_evidence(status, &links::known_links(self.consensus(), status))?;
        Ok(servers.iter().filter(|(_, computer)| !computer.can_store()).map(|(member, _)| member.id).collect())
    }

    /// Returns the units that can write patient data.
    pub(crate) fn serving_units(&self, status: &RaftStatus) -> Result<BTreeSet<u64>, Error> {
        let servers = self.server_evidence(status, &links::known_links(self.consensus(), status))?;
        Ok(servers.iter().filter(|(_, computer)| computer.can_serve_patients()).map(|(member, _)| member.id).collect())
    }

    /// Whether some unit answers, and has not reported that it cannot decrypt patient data.
    pub(crate) fn may_any_unit_decrypt(&self, status: &RaftStatus, links: &[Link]) -> Result<bool, Error> {
        let may_open = |unit: &ServerEvidence| {
            unit.self_checks.is_some() && !unit.is_sealed() && !unit.reports(SelfCheck::Unserved)
        };
        Ok(self.server_evidence(status, links)?.iter().any(|(_, computer)| computer.is_unit && may_open(computer)))
    }

    /// Returns the topology in which only the voters with evidence count.
    pub(crate) fn topology(&self, status: &RaftStatus, links: &[Link]) -> Result<Topology, Error> {
        let sites = self.requests().all_nodes()?.into_iter().map(|(node, row)| (node.get(), row.description.site));
        Ok(links::topology(self.consensus(), status, links)
            .with_sites(sites)
            .with_storage_faults(self.members_without_evidence(status)?))
    }

    /// Returns how many more sites could fail if these were the voters. A node under maintenance counts as switched off.
    pub(crate) fn site_failures_tolerated_with(&self, voters: &BTreeSet<u64>) -> Result<usize, Error> {
        let status = self.consensus().status();
        let topology = self.topology(&status, &links::known_links(self.consensus(), &status))?;
        let absent = BTreeSet::from_iter(self.node_in_maintenance()?);
        Ok(topology.without_nodes(&absent).with_voters(voters.clone()).fault_tolerance().unwrap_or(0))
    }

    fn node_in_maintenance(&self) -> Result<Option<u64>, Error> {
        let policy = self.requests().leadership_policy()?;
        Ok(policy.node_in_maintenance(self.consensus().cluster_time()).map(|node| node.get()))
    }

    /// Returns a finding if full disks prevent all writes.
    pub(crate) fn full_disks_finding(&self, status: &RaftStatus) -> Option<Finding> {
        let voters = status.members.iter().filter(|member| member.voter).count();
        let full = self.consensus().low_disk_voters_if_blocking()?;
        Some(causes::DISKS_STOP_WRITES.with([&full.len(), &voters]))
    }

    /// Returns the site that holds a majority of the voters, if there is one.
    pub(crate) fn site_with_voter_majority(&self, status: &RaftStatus) -> Result<Option<String>, Error> {
        let mut voters = self.requests().all_nodes()?;
        voters.retain(|(node, _)| status.member(node.get()).is_some_and(|member| member.voter));
        Ok(majority_site(voters.iter().map(|(_, row)| row.description.site.as_str())).map(|(site, _)| site.to_owned()))
    }

    /// Returns the self-checks that a node has just reported, or `None` if it is silent.
    pub(crate) fn self_checks_of(&self, status: &RaftStatus, node: u64) -> Option<SelfCheckFlags> {
        let heard = SelfCheckFlags::reported_by(self.consensus(), status, node, SILENCE_MAX);
        heard.or((node == status.node).then(SelfCheckFlags::default))
    }

    fn reported_failure(&self, node: u64, checks: Option<SelfCheckFlags>) -> Option<Text> {
        let mut failures = self.shared.failures.lock().unwrap_or_else(PoisonError::into_inner);
        let (reported_at, why) = failures.get(&node)?.clone();
        if checks.is_some_and(|checks| checks.age + LAST_REPORT_WITHIN < reported_at.elapsed()) {
            failures.remove(&node);
        }
        Some(why)
    }

    fn server_evidence<'a>(&self, status: &'a RaftStatus, links: &[Link]) -> Result<Servers<'a>, Error> {
        let consensus = self.consensus();
        let recent = RecentOutages::read(self.requests().view(), consensus.cluster_time(), self.shared.parts.after)?;
        let is_silent = |node| links.iter().any(|link| link.to == node && links::leads_to_down_node(consensus, link));
        let has_elections = status.members.iter().filter(|member| member.voter).count() > 1;
        let of = |member: &MemberStatus| {
            let self_checks = self.self_checks_of(status, member.id).filter(|_| !is_silent(member.id));
            ServerEvidence {
                id: member.id,
                is_unit: member.member.keyed,
                name: member.member.name.clone(),
                failure: self.reported_failure(member.id, self_checks),
                has_temporary_relay: consensus.is_temporary_relay(member.id),
                verified_percent: consensus.verified_percent(member.id).map(|percent| percent.to_string()),
                disk: consensus.disk_fault(member.id),
                is_slow_voter: has_elections && member.voter && consensus.votes_too_slowly(member.id),
                unsteady: recent.flapping_finding(member.id),
                self_checks,
            }
        };
        Ok(status.members.iter().map(|member| (member, of(member))).collect())
    }

    /// Whether a notice has waited too long. A mail server may accept every check, and refuse every message.
    /// A message from a time without a majority is only late.
    fn has_stuck_mail(&self) -> Result<bool, Error> {
        let condition = self.shared.parts.outages.availability();
        let due = subtract_duration(self.consensus().cluster_time(), mail_check::OUTAGE_TOLERANCE);
        let is_stuck =
            |notice: &Notice| notice.at < due && notice.former_mail.is_none() && notice.done_recipients.is_none();
        Ok(condition.is_confirmed
            && condition.lasting > mail_check::OUTAGE_TOLERANCE
            && rows::unsent_notices(self.requests().view())?.iter().any(is_stuck))
    }

    /// Adds the details about this node that its self-checks cannot carry.
    fn add_own_details(&self, mut own: JudgedClaim) -> Result<JudgedClaim, Error> {
        if own.state.is_due_to(&[&causes::NO_MAJORITY, &causes::NOT_CURRENT]) {
            let outbox = OutboxRequests::new(self.requests()).outbox_report()?;
            own.lasting = self.shared.parts.outages.availability().lasting;
            if outbox.state == Outbox::Accepting {
                own.state = Fails(causes::PROVISIONAL.finding());
                let now_ms = self.consensus().cluster_time().millis();
                own.time_left = duration_from_ms(outbox.until.map_or(0, |until| until.millis() - now_ms));
            }
        } else if own.claim == Claim::Reached {
            for (_, reach) in self.web_app_reachability() {
                own.state = match (reach, own.state) {
                    (Reachability::LostAddress(cause), _) => Fails(cause),
                    (Reachability::Confirmed(age), ClaimState::Holds(_)) => {
                        ClaimState::from_evidence(Claim::Reached, age)
                    }
                    (_, state) => state,
                };
            }
        }
        Ok(own)
    }

    fn judge_fault_tolerance(&self, status: &RaftStatus) -> Result<ClaimState, Error> {
        let consensus = self.consensus();
        let links = links::known_links(self.consensus(), status);
        let servers = self.server_evidence(status, &links)?;
        let topology = self.topology(status, &links)?;
        let voters = || servers.iter().filter(|(member, _)| member.voter).map(|(_, voter)| voter);
        if voters().count() < 3 {
            return Ok(Fails(causes::FEW_VOTERS.finding()));
        } else if self.requests().leadership_policy()?.is_paused(consensus.cluster_time()) {
            return Ok(Fails(causes::PAUSED.finding()));
        } else if status.leader.is_none() {
            return Ok(ClaimState::without_evidence());
        }
        let units = || servers.iter().map(|(_, computer)| computer).filter(|computer| computer.is_unit);
        let lacks_unit = units().filter(|unit| unit.can_serve_patients()).count() < units().count().min(2);
        let has_spare =
            topology.fault_tolerance() > Some(0) && !lacks_unit && consensus.low_disk_voters_if_blocking().is_none();
        let oldest = voters().filter(|voter| voter.can_store()).filter_map(|voter| Some(voter.self_checks?.age)).max();
        if let Some(age) = oldest.filter(|_| has_spare) {
            return Ok(ClaimState::from_evidence(Claim::Spare, age));
        }
        // While nothing is broken, the layout is the cause.
        let is_whole = voters().all(ServerEvidence::can_store) && links.iter().all(|link| !link.is_cut);
        let relay_name = || topology.critical_relays().first().map(|relay| links::member_name(status, relay.node));
        let crowded = self.site_with_voter_majority(status)?.map(|site| causes::CROWDED_SITE.with([&site]));
        let layout = crowded.or_else(|| relay_name().map(|name| causes::ONE_HUB.with([&name])));
        Ok(Fails(layout.filter(|_| is_whole).unwrap_or_else(|| causes::NO_SPARE.finding())))
    }

    /// Each Hello compares the data of two nodes. Two learners exchange no Hello.
    fn judge_data_agreement(&self, status: &RaftStatus) -> ClaimState {
        let chains = self.consensus().digest_comparer();
        let name = |node| links::member_name(status, node);
        let is_suspended = self.consensus().rollback_detector().suspension().is_some();
        if let Some(peer) = chains.peers_with_undecided_difference().into_iter().find(|_| !is_suspended) {
            return Fails(causes::DATA_DIFFER.with([&name(status.node.min(peer)), &name(status.node.max(peer))]));
        }
        let votes = status.member(status.node).is_some_and(|member| member.voter);
        let peers = status.members.iter().filter(|peer| peer.id != status.node && (votes || peer.voter));
        let is_fresh = |age: &Duration| age.as_millis() <= Claim::SameData.fresh_ms().into();
        let ages =
            Vec::from_iter(peers.map(|peer| (peer.id, chains.time_since_digest_match(peer.id).filter(is_fresh))));
        let uncompared = Vec::from_iter(ages.iter().filter(|(_, age)| age.is_none()).map(|(peer, _)| name(*peer)));
        if !uncompared.is_empty() {
            return ClaimState::Unknown(causes::UNCOMPARED.with([&uncompared.join(", ")]));
        }
        ClaimState::from_evidence(Claim::SameData, ages.iter().filter_map(|(_, age)| *age).max().unwrap_or_default())
    }

    /// The rows say whether a unit has a lock. The unit itself checks its key files, and reports any that are on a disk.
    fn judge_lock(&self, status: &RaftStatus, unit: &MemberStatus) -> Result<ClaimState, Error> {
        let view = self.requests().view();
        let node = NodeId(unit.id);
        if lock::rows::server_lock(view, node)?.is_none() {
            let unlocked = causes::UNLOCKED.with([&unit.member.name]).about(unit.id, &unit.member.name);
            let joined_at = rows::node(view, node)?.map(|row| row.joined_at).unwrap_or_default();
            let is_encrypted = is_step_done_since(view, &unlocked.id(), joined_at)?;
            return Ok(Fails(if is_encrypted { causes::DISK_ENCRYPTED.finding() } else { unlocked }));
        }
        let is_in_memory = if unit.id == status.node { (self.shared.parts.has_keys_in_memory)() } else { Some(true) };
        Ok(match (is_in_memory, self.self_checks_of(status, unit.id)) {
            (Some(false), _) => Fails(causes::KEYS_ON_DISK.finding()),
            (Some(true), Some(checks)) => ClaimState::from_evidence(Claim::Locked, checks.age),
            _ => ClaimState::without_evidence(),
        })
    }

    /// Adds how long each claim has failed. `judged` must have all subjects of the kinds of claims in it.
    fn add_failure_durations(&self, mut judged: Vec<JudgedClaim>) -> Vec<JudgedClaim> {
        let mut onsets = self.shared.onsets.lock().unwrap_or_else(PoisonError::into_inner);
        let before = onsets.clone();
        onsets.retain(|(claim, ..), _| judged.iter().all(|one| one.claim != *claim));
        for one in &mut judged {
            let Some(cause) = one.state.cause().map(|cause| cause.kind.name) else { continue };
            let key = (one.claim, one.node, one.subject.clone());
            let since =
                before.get(&key).filter(|(known, _)| *known == cause).map_or_else(Instant::now, |(_, since)| *since);
            one.lasting = one.lasting.max(since.elapsed());
            onsets.insert(key, (cause, since));
        }
        judged
    }

    fn requests(&self) -> &Requests {
        &self.shared.parts.requests
    }

    fn consensus(&self) -> &Consensus {
        self.requests().consensus()
    }
}
