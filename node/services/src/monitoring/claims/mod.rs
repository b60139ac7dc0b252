//! Judges the claims that `plantao_text::claims` declares. Any node can do so at once, without a call and without a majority.
//!
//! ```text
//! each node: witness ─► signs ═ Hello ═► this node: signs, links, steadiness ─► computer (pure) ─┐
//!                                         rows ─► copies, files, locks, the gateway's readiness ─┴► state ─► every report
//! ```

pub(crate) mod causes;
mod computer;
mod copies;
mod files;
mod gauges;
mod state;
pub(crate) mod steadiness;
mod witness;

pub(crate) use state::{Judged, State, Wire};

use crate::door::Door;
use crate::monitoring::board::is_done_since;
use crate::monitoring::cached::Cached;
use crate::monitoring::finding::Finding;
use crate::monitoring::links;
use crate::monitoring::mail_check::{self, MailCheck};
use crate::monitoring::outages::{Outages, earlier};
use crate::monitoring::pages::{Pages, Reach};
use crate::monitoring::signs::{Sign, Signs};
use computer::{Computer, Network};
use plantao_client_core::process::program::StartCheck;
use plantao_client_core::topology::{Topology, crowded_site};
use plantao_domain::archive::active_mail;
use plantao_domain::notices::Notice;
use plantao_domain::{NodeId, lock, rows};
use plantao_message::Text;
use plantao_node_data::images::LocalChunks;
use plantao_node_data::requests::outbox::State as Outbox;
use plantao_node_data::requests::{Error, Requests};
use plantao_node_raft::consensus::{Consensus, Link, MemberStatus, Status};
use plantao_text::claims::Claim;
use state::duration;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use steadiness::Recent;
use tokio::time::Instant;

/// A node counts as silent after this time, which tolerates one late Hello.
const SILENCE_MAX: Duration = Duration::from_secs(5);
/// The last signs of a node that has stopped may still be on their way for this long.
const LAST_SIGNS_WITHIN: Duration = Duration::from_secs(2);

/// The components that supply the evidence.
pub struct Parts {
    pub requests: Requests,
    pub outages: Outages,
    pub pages: Pages,
    pub mail: MailCheck,
    pub door: Door,
    pub chunks: LocalChunks,
    /// The folder of the Raft log.
    pub log: PathBuf,
    pub start_check: Arc<StartCheck>,
    /// The setting `notices.after`.
    pub after: Duration,
    /// Whether the settings keep this node's keys in the memory of a locked server.
    pub has_keys_in_memory: Box<dyn Fn() -> Option<bool> + Send + Sync>,
}

/// For each claim that does not hold: its cause, and when this node first saw that cause.
type Onsets = BTreeMap<(Claim, u64, String), (&'static str, Instant)>;

struct Shared {
    parts: Parts,
    onsets: Mutex<Onsets>,
    files: Cached<files::Count>,
    /// Why each of these nodes cannot run, and when it reported that.
    failures: Mutex<BTreeMap<u64, (Instant, Text)>>,
}

/// Judges the cluster's claims. Cheap to clone.
#[derive(Clone)]
pub struct Claims(Arc<Shared>);

impl Claims {
    pub fn new(parts: Parts) -> Self {
        Self(Arc::new(Shared { parts, onsets: Mutex::default(), files: Cached::default(), failures: Mutex::default() }))
    }

    /// Collects evidence and judges the claims in the background. Never returns.
    pub async fn run(self) {
        self.announce_unserved().await;
        tokio::join!(self.witness(), self.watch(), self.count_files());
    }

    pub(crate) fn mail(&self) -> &MailCheck {
        &self.0.parts.mail
    }

    /// Keeps a node's report of why it cannot run, until that node is heard again.
    pub(crate) fn note_failure(&self, node: u64, why: Text) {
        self.0.failures.lock().unwrap_or_else(PoisonError::into_inner).insert(node, (Instant::now(), why));
    }

    /// Judges all claims, in the order in which reports show them.
    pub(crate) fn all(&self) -> Result<Vec<Judged>, Error> {
        let (status, mut judged) = (self.consensus().status(), self.of_computers()?);
        judged.push(Judged::new(Claim::Spare, 0, "", self.spare(&status)?));
        let units = self.0.parts.door.readiness()?.into_iter();
        judged
            .extend(units.map(|unit| Judged::new(Claim::GoesOn, unit.node, &unit.name, computer::staff_go_on(&unit))));
        judged.push(Judged::new(Claim::SameData, 0, "", self.same_data(&status)));
        judged.push(Judged::new(Claim::TwoSites, 0, "", self.two_sites()?));
        for unit in status.members.iter().filter(|member| member.member.keyed) {
            judged.push(Judged::new(Claim::Locked, unit.id, &unit.member.name, self.locked(&status, unit)?));
        }
        judged.extend(copies::judge(self.requests())?);
        judged.sort_by_key(|one| one.claim);
        Ok(self.dated(judged))
    }

    /// Returns the claims of [`Self::of_computers`] that are about this node.
    pub(crate) fn own(&self) -> Result<Vec<Wire>, Error> {
        Ok(self.of_computers()?.iter().filter(|one| one.node == self.consensus().node()).map(Judged::wire).collect())
    }

    /// Judges for each server whether it saves writes, is reachable, and can send e-mail.
    pub(crate) fn of_computers(&self) -> Result<Vec<Judged>, Error> {
        let (consensus, status) = (self.consensus(), self.consensus().status());
        let links = links::known(consensus, &status);
        let computers = self.computers(&status, &links)?;
        let is_somebody_silent = computers.iter().any(|(_, computer)| computer.signs.is_none());
        let network = Network {
            has_majority: self.0.parts.outages.condition().is_confirmed
                || (status.leader.is_some() && !consensus.writes_stall()),
            full_disks: self.full_disks(&status),
            spare: if is_somebody_silent { self.topology(&status, &links)?.spare().unwrap_or(0) } else { 0 },
            level: consensus.levels().reached(),
            has_mail: !active_mail(self.requests().view())?.server.is_empty(),
            has_stuck_mail: self.has_stuck_mail()?,
            now_ms: consensus.time().millis(),
        };
        let mut judged = Vec::new();
        for (member, computer) in computers {
            let states = [
                Some((Claim::Saves, computer.saves(&network))),
                computer.is_unit.then(|| (Claim::Reached, computer.is_reached())),
                Some((Claim::Mail, computer.sends_mail(&network))),
            ];
            for (claim, state) in states.into_iter().flatten() {
                let one = Judged::new(claim, member.id, &member.member.name, state);
                judged.push(if member.id == status.node { self.in_detail(one)? } else { one });
            }
        }
        Ok(self.dated(judged))
    }

    /// Whether the last contact of `node` with the mail server failed.
    pub(crate) fn lacks_mail_server(&self, status: &Status, node: u64) -> bool {
        self.signs(status, node).is_some_and(|signs| signs.has(Sign::MailRetried) || signs.has(Sign::MailFails))
    }

    /// Whether a majority has just confirmed a read of `node`.
    pub(crate) fn is_confirmed(&self, node: u64) -> bool {
        self.signs(&self.consensus().status(), node).is_some_and(|signs| signs.has(Sign::Confirmed))
    }

    /// Returns the first node that could send the queued notices.
    pub(crate) fn first_sender(&self, status: &Status) -> Option<u64> {
        let can_send = |signs: Signs| signs.has(Sign::MailAccepted) && signs.has(Sign::Confirmed);
        status.members.iter().map(|one| one.id).find(|node| self.signs(status, *node).is_some_and(can_send))
    }

    /// Returns the members that do not count towards the cluster's fault tolerance.
    pub(crate) fn unproved(&self, status: &Status) -> Result<BTreeSet<u64>, Error> {
        let computers = self.computers(status, &links::known(self.consensus(), status))?;
        Ok(computers.iter().filter(|(_, computer)| !computer.stores()).map(|(member, _)| member.id).collect())
    }

    /// Returns the units that can write patient data.
    pub(crate) fn serving_units(&self, status: &Status) -> Result<BTreeSet<u64>, Error> {
        let computers = self.computers(status, &links::known(self.consensus(), status))?;
        Ok(computers.iter().filter(|(_, computer)| computer.serves()).map(|(member, _)| member.id).collect())
    }

    /// Whether some unit answers, and has not reported that it cannot decrypt patient data.
    pub(crate) fn may_a_unit_open(&self, status: &Status, links: &[Link]) -> Result<bool, Error> {
        let may_open = |unit: &Computer| unit.signs.is_some() && !unit.is_sealed() && !unit.has(Sign::Unserved);
        Ok(self.computers(status, links)?.iter().any(|(_, computer)| computer.is_unit && may_open(computer)))
    }

    /// Returns the topology in which only the voters with evidence count.
    pub(crate) fn topology(&self, status: &Status, links: &[Link]) -> Result<Topology, Error> {
        let sites = self.requests().nodes()?.into_iter().map(|(node, row)| (node.0, row.description.site));
        Ok(links::topology(self.consensus(), status, links).with_sites(sites).with_unfit(self.unproved(status)?))
    }

    /// Returns how many more sites could fail if these were the voters.
    pub(crate) fn spare_with(&self, voters: &BTreeSet<u64>) -> Result<usize, Error> {
        let status = self.consensus().status();
        let topology = self.topology(&status, &links::known(self.consensus(), &status))?;
        Ok(topology.with_voters(voters.clone()).spare().unwrap_or(0))
    }

    /// Returns a finding if full disks prevent all writes.
    pub(crate) fn full_disks(&self, status: &Status) -> Option<Finding> {
        let voters = status.members.iter().filter(|member| member.voter).count();
        self.consensus()
            .low_disks_that_block_writes()
            .map(|full| causes::DISKS_STOP_WRITES.with([&full.len(), &voters]))
    }

    /// Returns the site that holds a majority of the voters, if there is one.
    pub(crate) fn crowded_site(&self, status: &Status) -> Result<Option<String>, Error> {
        let mut voters = self.requests().nodes()?;
        voters.retain(|(node, _)| status.member(node.0).is_some_and(|member| member.voter));
        Ok(crowded_site(voters.iter().map(|(_, row)| row.description.site.as_str())).map(|(site, _)| site.to_owned()))
    }

    /// Returns the signs that a node has just reported, or `None` if it is silent.
    pub(crate) fn signs(&self, status: &Status, node: u64) -> Option<Signs> {
        let heard = Signs::heard(self.consensus(), status, node, SILENCE_MAX);
        heard.or((node == status.node).then(Signs::default))
    }

    fn failure(&self, node: u64, signs: Option<Signs>) -> Option<Text> {
        let mut failures = self.0.failures.lock().unwrap_or_else(PoisonError::into_inner);
        let (reported_at, why) = failures.get(&node)?.clone();
        if signs.is_some_and(|signs| signs.age + LAST_SIGNS_WITHIN < reported_at.elapsed()) {
            failures.remove(&node);
        }
        Some(why)
    }

    fn computers<'a>(&self, status: &'a Status, links: &[Link]) -> Result<Vec<(&'a MemberStatus, Computer)>, Error> {
        let consensus = self.consensus();
        let recent = Recent::read(self.requests().view(), consensus.time(), self.0.parts.after)?;
        let silent =
            BTreeSet::from_iter(links.iter().filter(|link| links::is_silence(consensus, link)).map(|link| link.to));
        let has_elections = status.members.iter().filter(|member| member.voter).count() > 1;
        let of = |member: &MemberStatus| {
            let signs = self.signs(status, member.id).filter(|_| !silent.contains(&member.id));
            Computer {
                is_unit: member.member.keyed,
                name: member.member.name.clone(),
                failure: self.failure(member.id, signs),
                has_stand_in: consensus.only_relays(member.id),
                verified_percent: consensus.verified_percent(member.id).map(|percent| percent.to_string()),
                disk: consensus.disk_fault(member.id),
                votes_late: has_elections && member.voter && consensus.votes_late(member.id),
                unsteady: recent.against(member.id),
                signs,
            }
        };
        Ok(status.members.iter().map(|member| (member, of(member))).collect())
    }

    /// A mail server may accept every check, and refuse every message. A message from a time without a majority is only late.
    fn has_stuck_mail(&self) -> Result<bool, Error> {
        let (condition, due) =
            (self.0.parts.outages.condition(), earlier(self.consensus().time(), mail_check::PATIENCE));
        let is_stuck = |notice: &Notice| notice.at < due && notice.former_mail.is_none() && notice.served.is_none();
        Ok(condition.is_confirmed
            && condition.lasting > mail_check::PATIENCE
            && rows::outbox(self.requests().view())?.iter().any(is_stuck))
    }

    /// Adds the details about this node that its signs cannot carry.
    fn in_detail(&self, mut own: Judged) -> Result<Judged, Error> {
        if own.state.is_due_to(&[&causes::NO_MAJORITY, &causes::NOT_CURRENT]) {
            let outbox = self.requests().outbox_report()?;
            own.lasting = self.0.parts.outages.condition().lasting;
            if outbox.state == Outbox::Accepting {
                own.state = State::Fails(causes::PROVISIONAL.with([]));
                own.left = duration(outbox.until.map_or(0, |until| until.millis() - self.consensus().time().millis()));
            }
        } else if own.claim == Claim::Reached {
            for (_, reach) in self.reach() {
                own.state = match (reach, own.state) {
                    (Reach::LostAddress(cause), _) => State::Fails(cause),
                    (Reach::Confirmed(age), State::Holds(_)) => State::from_evidence(Claim::Reached, age),
                    (_, state) => state,
                };
            }
        }
        Ok(own)
    }

    fn spare(&self, status: &Status) -> Result<State, Error> {
        let (consensus, links) = (self.consensus(), links::known(self.consensus(), status));
        let (computers, topology) = (self.computers(status, &links)?, self.topology(status, &links)?);
        let voters = || computers.iter().filter(|(member, _)| member.voter).map(|(_, voter)| voter);
        if voters().count() < 3 {
            return Ok(State::Fails(causes::FEW_VOTERS.with([])));
        } else if self.requests().lead_policy()?.is_paused(consensus.time()) {
            return Ok(State::Fails(causes::PAUSED.with([])));
        } else if status.leader.is_none() {
            return Ok(State::without_news());
        }
        let units = || computers.iter().map(|(_, computer)| computer).filter(|computer| computer.is_unit);
        let lacks_unit = units().filter(|unit| unit.serves()).count() < units().count().min(2);
        let has_spare = topology.spare() > Some(0) && !lacks_unit && consensus.low_disks_that_block_writes().is_none();
        let oldest = voters().filter(|voter| voter.stores()).filter_map(|voter| Some(voter.signs?.age)).max();
        if let Some(age) = oldest.filter(|_| has_spare) {
            return Ok(State::from_evidence(Claim::Spare, age));
        }
        // While nothing is broken, the layout is the cause.
        let is_whole = voters().all(Computer::stores) && links.iter().all(|link| !link.cut);
        let hub = || topology.hubs().first().map(|hub| causes::ONE_HUB.with([&links::name(status, hub.node)]));
        let layout = self.crowded_site(status)?.map(|site| causes::CROWDED_SITE.with([&site])).or_else(hub);
        Ok(State::Fails(layout.filter(|_| is_whole).unwrap_or_else(|| causes::NO_SPARE.with([]))))
    }

    /// Each Hello compares the data of two nodes. Two learners exchange no Hello.
    fn same_data(&self, status: &Status) -> State {
        let (chains, name) = (self.consensus().chains(), |node| links::name(status, node));
        let is_suspended = self.consensus().rollback_detector().suspension().is_some();
        if let Some(peer) = chains.undecided_peers().into_iter().find(|_| !is_suspended) {
            return State::Fails(
                causes::DATA_DIFFER.with([&name(status.node.min(peer)), &name(status.node.max(peer))]),
            );
        }
        let votes = status.member(status.node).is_some_and(|member| member.voter);
        let peers = status.members.iter().filter(|peer| peer.id != status.node && (votes || peer.voter));
        let is_fresh = |age: &Duration| age.as_millis() <= Claim::SameData.fresh_ms().into();
        let ages = Vec::from_iter(peers.map(|peer| (peer.id, chains.matched(peer.id).filter(is_fresh))));
        let uncompared = Vec::from_iter(ages.iter().filter(|(_, age)| age.is_none()).map(|(peer, _)| name(*peer)));
        if !uncompared.is_empty() {
            return State::Unknown(causes::UNCOMPARED.with([&uncompared.join(", ")]));
        }
        State::from_evidence(Claim::SameData, ages.iter().filter_map(|(_, age)| *age).max().unwrap_or_default())
    }

    /// The rows say whether a unit has a lock. The unit itself checks its key files, and reports any that are on a disk.
    fn locked(&self, status: &Status, unit: &MemberStatus) -> Result<State, Error> {
        let (view, node) = (self.requests().view(), NodeId(unit.id));
        if lock::rows::lock(view, node)?.is_none() {
            let unlocked = causes::UNLOCKED.with([&unit.member.name]).about(unit.id, &unit.member.name);
            let joined_at = rows::node(view, node)?.map(|row| row.joined_at).unwrap_or_default();
            let is_encrypted = is_done_since(view, &unlocked.id(), joined_at)?;
            return Ok(State::Fails(if is_encrypted { causes::DISK_ENCRYPTED.with([]) } else { unlocked }));
        }
        let is_in_memory = if unit.id == status.node { (self.0.parts.has_keys_in_memory)() } else { Some(true) };
        Ok(match (is_in_memory, self.signs(status, unit.id)) {
            (Some(false), _) => State::Fails(causes::KEYS_ON_DISK.with([])),
            (Some(true), Some(signs)) => State::from_evidence(Claim::Locked, signs.age),
            _ => State::without_news(),
        })
    }

    /// Adds how long each claim has failed. `judged` must have all subjects of the kinds of claims in it.
    fn dated(&self, mut judged: Vec<Judged>) -> Vec<Judged> {
        let mut onsets = self.0.onsets.lock().unwrap_or_else(PoisonError::into_inner);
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
        &self.0.parts.requests
    }

    fn consensus(&self) -> &Consensus {
        self.requests().consensus()
    }
}
