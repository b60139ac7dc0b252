//! Judges the claims that `plantao_text::claims` declares. Any node can do so at once, without a call and without a majority.
//!
//! ```text
//! each node: witness ─► signs ═ Hello ═► this node: signs, links, steadiness ─► computer (pure) ─┐
//!                                                   rows ─► copies, the door's readiness ────────┴► state ─► every report
//! ```

mod computer;
mod copies;
mod gauges;
mod state;
pub(crate) mod steadiness;
mod witness;

pub(crate) use state::{Judged, State, Wire};

use crate::door::Door;
use crate::monitoring::links;
use crate::monitoring::mail_check::{self, MailCheck};
use crate::monitoring::outages::{Outages, earlier};
use crate::monitoring::pages::{Pages, Reach};
use crate::monitoring::signs::{Sign, Signs};
use computer::{Computer, Network};
use plantao_domain::archive::active_mail;
use plantao_domain::notices::Notice;
use plantao_domain::rows;
use plantao_node_data::images::LocalChunks;
use plantao_node_data::requests::outbox::State as Outbox;
use plantao_node_data::requests::{Error, Requests};
use plantao_node_raft::consensus::{Consensus, Link, MemberStatus, Status};
use plantao_text::claims::{Claim, causes};
use state::duration;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use steadiness::Recent;
use tokio::time::Instant;

/// One late Hello is no news.
const SILENCE_MAX: Duration = Duration::from_secs(5);

/// Where the evidence comes from.
pub struct Parts {
    pub requests: Requests,
    pub outages: Outages,
    pub pages: Pages,
    pub mail: MailCheck,
    pub door: Door,
    pub chunks: LocalChunks,
    /// The folder of the Raft log.
    pub log: PathBuf,
    /// Set while the installed program refuses today's settings, keys or certificates.
    pub would_not_start: Arc<AtomicBool>,
    /// `notices.after`.
    pub after: Duration,
    /// `notices.explanations`.
    pub has_explanations: bool,
}

/// For each claim that does not hold, its cause and since when this node has seen that.
type Onsets = BTreeMap<(Claim, u64, String), (String, Instant)>;

/// Cheap to clone.
#[derive(Clone)]
pub struct Claims(Arc<Parts>, Arc<Mutex<Onsets>>);

impl Claims {
    pub fn new(parts: Parts) -> Self {
        Self(Arc::new(parts), Arc::default())
    }

    /// Never returns.
    pub async fn run(self) {
        self.announce_unserved().await;
        tokio::join!(self.witness(), self.watch());
    }

    pub(crate) fn mail(&self) -> &MailCheck {
        &self.0.mail
    }

    pub(crate) fn has_explanations(&self) -> bool {
        self.0.has_explanations
    }

    /// In the order in which reports show them.
    pub(crate) fn all(&self) -> Result<Vec<Wire>, Error> {
        let mut judged = self.of_computers()?;
        judged.push(Judged::new(Claim::Spare, 0, "", self.spare()?));
        let units = self.0.door.readiness()?.into_iter();
        judged
            .extend(units.map(|unit| Judged::new(Claim::GoesOn, unit.node, &unit.name, computer::staff_go_on(&unit))));
        judged.extend(copies::judge(&self.0.requests)?);
        judged.sort_by_key(|one| one.claim);
        Ok(self.dated(judged).into_iter().map(Judged::wire).collect())
    }

    /// Those of [`Self::of_computers`] that are about this node.
    pub(crate) fn own(&self) -> Result<Vec<Wire>, Error> {
        Ok(self
            .of_computers()?
            .into_iter()
            .filter(|one| one.node == self.consensus().node())
            .map(Judged::wire)
            .collect())
    }

    /// Whether each saves, is reached, and can send e-mail.
    pub(crate) fn of_computers(&self) -> Result<Vec<Judged>, Error> {
        let (consensus, status) = (self.consensus(), self.consensus().status());
        let network = Network {
            has_majority: self.0.outages.condition().is_confirmed
                || (status.leader.is_some() && !consensus.writes_stall()),
            has_full_disks: consensus.disks_stop_writes().is_some(),
            has_mail: !active_mail(self.0.requests.view())?.server.is_empty(),
            has_stuck_mail: self.has_stuck_mail()?,
            now_ms: consensus.time().millis(),
        };
        let mut judged = Vec::new();
        for (member, computer) in self.computers(&status, &links::known(consensus, &status))? {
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

    /// Whether this node's last contact with the mail server has failed.
    pub(crate) fn lacks_mail_server(&self, status: &Status, node: u64) -> bool {
        Signs::heard(self.consensus(), status, node, SILENCE_MAX)
            .is_some_and(|signs| signs.has(Sign::MailRetried) || signs.has(Sign::MailFails))
    }

    /// Whether a majority has just confirmed a read of this node.
    pub(crate) fn is_confirmed(&self, node: u64) -> bool {
        Signs::heard(self.consensus(), &self.consensus().status(), node, SILENCE_MAX)
            .is_some_and(|signs| signs.has(Sign::Confirmed))
    }

    /// The first node that could empty the outbox.
    pub(crate) fn first_sender(&self, status: &Status) -> Option<u64> {
        let can_send = |signs: Signs| signs.has(Sign::MailAccepted) && signs.has(Sign::Confirmed);
        status
            .members
            .iter()
            .map(|one| one.id)
            .find(|node| Signs::heard(self.consensus(), status, *node, SILENCE_MAX).is_some_and(can_send))
    }

    /// The members that do not count towards a spare.
    pub(crate) fn unproved(&self, status: &Status) -> Result<BTreeSet<u64>, Error> {
        let computers = self.computers(status, &links::known(self.consensus(), status))?;
        Ok(computers.iter().filter(|(_, computer)| !computer.stores()).map(|(member, _)| member.id).collect())
    }

    /// The units that can write for a patient.
    pub(crate) fn serving_units(&self, status: &Status) -> Result<BTreeSet<u64>, Error> {
        let computers = self.computers(status, &links::known(self.consensus(), status))?;
        Ok(computers.iter().filter(|(_, computer)| computer.serves()).map(|(member, _)| member.id).collect())
    }

    fn computers<'a>(&self, status: &'a Status, links: &[Link]) -> Result<Vec<(&'a MemberStatus, Computer)>, Error> {
        let consensus = self.consensus();
        let recent = Recent::read(self.0.requests.view(), consensus.time(), self.0.after)?;
        let silent =
            BTreeSet::from_iter(links.iter().filter(|link| links::is_silence(consensus, link)).map(|link| link.to));
        let has_elections = status.members.iter().filter(|member| member.voter).count() > 1;
        let of = |member: &MemberStatus| {
            let signs =
                Signs::heard(consensus, status, member.id, SILENCE_MAX).filter(|_| !silent.contains(&member.id));
            Computer {
                is_unit: member.member.keyed,
                is_verifying: consensus.verified_percent(member.id).is_some(),
                has_bad_disk: consensus.disk_fault(member.id).is_some(),
                votes_late: has_elections && member.voter && consensus.votes_late(member.id),
                unsteady: recent.against(member.id),
                signs,
            }
        };
        Ok(status.members.iter().map(|member| (member, of(member))).collect())
    }

    /// A server may accept every check, and refuse every message. A message from a time without a majority is only late.
    fn has_stuck_mail(&self) -> Result<bool, Error> {
        let (condition, due) = (self.0.outages.condition(), earlier(self.consensus().time(), mail_check::PATIENCE));
        let is_stuck = |notice: &Notice| notice.at < due && notice.former_mail.is_none() && notice.served.is_none();
        Ok(condition.is_confirmed
            && condition.lasting > mail_check::PATIENCE
            && rows::outbox(self.0.requests.view())?.iter().any(is_stuck))
    }

    /// Adds what does not fit into this node's signs.
    fn in_detail(&self, mut own: Judged) -> Result<Judged, Error> {
        if own.state.is_due_to(&[&causes::NO_MAJORITY, &causes::NOT_CURRENT]) {
            let outbox = self.0.requests.outbox_report()?;
            own.lasting = self.0.outages.condition().lasting;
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

    fn spare(&self) -> Result<State, Error> {
        let (consensus, status) = (self.consensus(), self.consensus().status());
        let links = links::known(consensus, &status);
        let computers = self.computers(&status, &links)?;
        let voters = || computers.iter().filter(|(member, _)| member.voter);
        let unproved = Vec::from_iter(voters().filter(|(_, voter)| !voter.stores()).map(|(member, _)| member.id));
        let has_spare = links::topology(consensus, &status, &links).with_unfit(unproved.clone()).spare() > Some(0);
        let units = || computers.iter().map(|(_, computer)| computer).filter(|computer| computer.is_unit);
        let serving = units().filter(|unit| unit.serves());
        let lacks_unit = serving.count() < units().count().min(2);
        let is_whole = unproved.is_empty() && links.iter().all(|link| !link.cut);
        let oldest = voters().filter(|(_, voter)| voter.stores()).filter_map(|(_, voter)| Some(voter.signs?.age)).max();
        Ok(match oldest {
            _ if voters().count() < 3 => State::Fails(causes::FEW_VOTERS.with([])),
            _ if self.0.requests.lead_policy()?.is_paused(consensus.time()) => State::Fails(causes::PAUSED.with([])),
            _ if status.leader.is_none() => State::without_news(),
            Some(age) if has_spare && !lacks_unit && consensus.disks_stop_writes().is_none() => {
                State::from_evidence(Claim::Spare, age)
            }
            _ if is_whole && !has_spare => State::Fails(causes::ONE_HUB.with([])),
            _ => State::Fails(causes::NO_SPARE.with([])),
        })
    }

    /// `judged` has all subjects of its kinds of claims.
    fn dated(&self, mut judged: Vec<Judged>) -> Vec<Judged> {
        let mut onsets = self.1.lock().unwrap_or_else(PoisonError::into_inner);
        let before = onsets.clone();
        onsets.retain(|(claim, ..), _| judged.iter().all(|one| one.claim != *claim));
        for one in &mut judged {
            let Some(cause) = one.state.cause().map(|cause| cause.values.concat() + cause.kind.name) else { continue };
            let key = (one.claim, one.node, one.subject.clone());
            let since =
                before.get(&key).filter(|(known, _)| *known == cause).map_or_else(Instant::now, |(_, since)| *since);
            one.lasting = one.lasting.max(since.elapsed());
            onsets.insert(key, (cause, since));
        }
        judged
    }

    fn consensus(&self) -> &Consensus {
        self.0.requests.consensus()
    }
}
