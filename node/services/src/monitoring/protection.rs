//! Gathers the facts of the monthly report and of the page *Proteção*. `plantao_text::protection` judges and words them.

use crate::about::About;
use crate::monitoring::backups::Backup;
use crate::monitoring::cached::Cached;
use crate::monitoring::plugged_disk::PluggedDisk;
use crate::monitoring::{computers, sources};
use plantao_domain::archive::{CopyKind, Verdict};
use plantao_domain::certificates::Lease;
use plantao_domain::computers::{BackupStatus, ComputerRow, State as BackupState, rows as computer_rows};
use plantao_domain::notices::stoppages;
use plantao_domain::{ClusterTime, Interval, NodeId, View, rows};
use plantao_node_base::entropy::{SystemEntropy, random};
use plantao_node_data::archive::State;
use plantao_node_data::drill::DRILLS_READ_MAX;
use plantao_node_data::proof::{self, Prover};
use plantao_node_data::requests::{Error, Requests};
use plantao_text::protection::{Certificates, Computer, Copies, Drill, Facts, People};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

const DAY_MS: i64 = 86_400_000;
/// A proof asks every node, so readers share one for this long.
const PROOF_AGE_MAX: Duration = Duration::from_secs(30);
/// A failed proof expires sooner, because an operator who has fixed the cause checks again at once.
const FAILED_PROOF_AGE_MAX: Duration = Duration::from_secs(2);
/// A reader who comes every few seconds gets a proof that is up to this many times as old.
const OLD_PROOF_FACTOR: u32 = 20;
const PROOF_TIME_MAX: Duration = Duration::from_secs(20);
const PROOF: proof::Options = proof::Options { challenge_chunks: 8, check_age_max: Duration::from_secs(35 * 86_400) };

#[derive(Clone)]
pub struct Protection {
    requests: Requests,
    about: About,
    prover: Prover,
    proved: Cached<Option<Arc<proof::Report>>>,
    disk: PluggedDisk,
}

impl Protection {
    pub fn new(requests: Requests, about: About, prover: Prover) -> Self {
        Self { requests, about, prover, proved: Cached::default(), disk: PluggedDisk::default() }
    }

    /// The backup disk that is plugged into this server.
    pub fn disk(&self) -> &PluggedDisk {
        &self.disk
    }

    /// Today's facts, and the time without writes within `period`.
    pub(crate) fn facts(&self, period: Interval, proof: Option<&proof::Report>) -> Result<Facts, Error> {
        let (view, now) = (&**self.requests.state(), self.requests.consensus().time());
        let archive = self.about.archiver.status();
        let whole =
            stoppages(&rows::outages(view, period.start)?).into_iter().filter(|stoppage| stoppage.node.is_none());
        let within =
            whole.map(|one| one.during.end.min(period.end).millis() - one.during.start.max(period.start).millis());
        let (everybody, restored_at) = (rows::people(view)?, plantao_domain::archive::restored_at(view)?);
        let now_of_day = self.requests.time_of_day()?;
        let people = People {
            failed_sign_ins: rows::failed_sign_ins(view, period)?,
            locked: everybody.iter().filter(|one| one.is_locked(now_of_day)).count(),
            reviews_due: everybody.iter().filter(|one| one.needs_review(now, restored_at)).count(),
            emergencies: self.requests.unreviewed_emergencies()?.len(),
        };
        let backups = Backup::all(view, now)?;
        let offline =
            backups.iter().filter(|one| one.is_offline()).min_by_key(|one| (!one.is_restorable(), one.age_ms()));
        let mut computers = computers::standings(&self.requests, computer_rows::computers(view)?)?;
        computers.retain(|(_, standing)| standing.state != BackupState::Removed);
        Ok(Facts {
            people: (!everybody.is_empty() || people.emergencies > 0).then_some(people),
            copies: proof.map(copies),
            archived_ms: archive
                .periods
                .last()
                .filter(|_| archive.state == State::Running)
                .map(|last| now.millis() - last.from_ms),
            attached_ms_ago: offline.map(Backup::age_ms),
            tried_ms_ago: offline.and_then(Backup::recent_trial_age_ms),
            has_plugged_disk: backups.iter().any(Backup::is_plugged_in),
            has_folder: backups.iter().any(|one| matches!(one.kind(), Some(CopyKind::Folder | CopyKind::Share))),
            is_offline_overdue: offline.is_some_and(Backup::is_overdue),
            drill: last_drill(view, now)?,
            stoppages_ms: within.filter(|length| *length > 0).collect(),
            is_restored: restored_at.is_some_and(|at| at > period.start),
            certificates: self.certificates(view, now)?,
            sources: sources::regular(&self.requests)?,
            left_out: sources::left_out(&self.requests)?,
            computers: computers
                .into_iter()
                .map(|(row, standing)| computer(&self.requests, row, standing, now))
                .collect::<Result<_, _>>()?,
        })
    }

    /// Returns the period of the last 30 days.
    pub(crate) fn recent(&self) -> Interval {
        let end = self.requests.consensus().time();
        Interval { start: ClusterTime::saturating_from_millis(end.millis() - 30 * DAY_MS), end }
    }

    /// Proves the copies again if the last proof is too old. The proof goes on if the caller stops waiting.
    pub(crate) async fn prove(&self, silent: BTreeSet<NodeId>, accepts_old: bool) {
        let last = self.last_proof().flatten();
        let holds = silent.is_empty() && last.as_ref().is_some_and(|last| copies(last).holds);
        let accepts_old = accepts_old && last.is_some();
        let age_max = if holds { PROOF_AGE_MAX } else { FAILED_PROOF_AGE_MAX };
        let prover = self.prover.clone().without(silent);
        let proving = async move {
            let report = timeout(PROOF_TIME_MAX, prover.prove(PROOF, random(&SystemEntropy), false, |_| {})).await;
            Some(report.ok().and_then(Result::ok).map(Arc::new))
        };
        self.proved.refresh(age_max * if accepts_old { OLD_PROOF_FACTOR } else { 1 }, proving).await;
    }

    /// Returns `None` until a proof has ended, and `Some(None)` if the last one has ended without a result.
    pub(crate) fn last_proof(&self) -> Option<Option<Arc<proof::Report>>> {
        self.proved.last().map(|(_, report)| Option::clone(&report))
    }

    /// Counts identities by their longest-lasting certificate. One that ended a month ago is out of use. The list of findings
    /// says how many are ending.
    fn certificates(&self, view: &dyn View, now: ClusterTime) -> Result<Certificates, Error> {
        let own = format!("spiffe://{}/node/{}", self.about.node.cluster_name, self.about.node.node);
        let mut days_left =
            BTreeMap::from([(own, (self.about.certificate.borrow().not_after * 1_000 - now.millis()) / DAY_MS)]);
        let (clock, mut leased) = (rows::lease_clock(view)?, 0);
        for row in rows::certificates(view)?
            .into_iter()
            .filter(|row| row.revoked_at.is_none() && row.days_left(&clock) != Some(0))
        {
            let days = (row.certificate.not_after.millis() - now.millis()) / DAY_MS;
            leased += usize::from(row.certificate.lease != Lease::None);
            days_left.entry(row.certificate.identity).and_modify(|most| *most = days.max(*most)).or_insert(days);
        }
        days_left.retain(|_, days| *days > -30);
        Ok(Certificates { in_use: days_left.len(), leased, ending: 0 })
    }
}

fn copies(report: &proof::Report) -> Copies {
    Copies {
        holds: report.verdict() != proof::Verdict::DoesNotHold,
        is_simulated: report.verdict() == proof::Verdict::HoldsSimulated,
        nodes: report.holders.iter().map(|one| (one.name.clone(), one.answer != proof::Answer::Silent)).collect(),
    }
}

fn computer(
    requests: &Requests,
    row: ComputerRow,
    standing: BackupStatus,
    now: ClusterTime,
) -> Result<Computer, Error> {
    let fault = computers::faults(requests, &row, standing)?.first().map(|fault| fault.sentences());
    Ok(Computer {
        name: row.name,
        protected_ms_ago: standing.last_protected.map(|at| now.millis() - at.millis()),
        fault: fault.map(|[what, _]| plantao_text::Lang::PtBr.say(what)),
    })
}

fn last_drill(view: &dyn View, now: ClusterTime) -> Result<Option<Drill>, Error> {
    let mut ended = rows::drills(view, DRILLS_READ_MAX)?.into_iter().filter_map(|row| Some((row.scenario, row.end?)));
    Ok(ended.find(|(_, (_, result))| result.verdict != Verdict::Stopped).map(|(scenario, (at, result))| {
        let worst = |of: fn(&rows::Measure) -> u64| result.measures.iter().map(of).max().unwrap_or(0).cast_signed();
        Drill {
            ms_ago: now.millis() - at.millis(),
            is_of_backup: scenario.reads_a_backup(),
            has_restored: result.verdict != Verdict::Failed,
            rpo_ms: (worst(|one| one.rpo_ms), result.rpo_goal_ms.cast_signed()),
            rto_ms: (worst(|one| one.rto_ms), result.rto_goal_ms.cast_signed()),
        }
    }))
}
