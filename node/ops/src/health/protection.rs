//! Gathers the facts of the monthly report and of the page *Proteção*. `plantao_messages::protection` only words them.

use crate::backup::archive::ArchiveState;
use crate::backup::copies::BackupCopy;
use crate::backup::drill::{DRILLS_READ_MAX, is_drill_overdue, meets_goal};
use crate::backup::plugged_disk::PluggedDisk;
use crate::backup::proof::{self, Prover};
use crate::computers::status;
use crate::health::node_components::NodeComponents;
use crate::signals::cached::Cached;
use crate::signals::import_sources;
use plantao_messages::protection::{
    AccountSecurityFacts, CertificateFacts, ComputerFacts, CopyFacts, DrillFacts, Measurement, ProtectionFacts,
};
use plantao_node_base::entropy::{SystemEntropy, random};
use plantao_node_clinic::people::People;
use plantao_node_clinic::pipeline::{Error, Requests};
use plantao_node_rules::ops::backup::{CopyKind, DrillVerdict};
use plantao_node_rules::ops::certificates::Lease;
use plantao_node_rules::ops::notices::merge_outages;
use plantao_node_rules::security::computers::{
    BackupStatus, ComputerBackupState as BackupState, ComputerRow, rows as computer_rows,
};
use plantao_node_rules::{ClusterTime, Interval, NodeId, View, rows};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

const DAY_MS: i64 = 86_400_000;
/// The acceptable time without writes in a month, which equals the default goal for one whole restore.
const DOWNTIME_GOAL_MS: i64 = 15 * 60_000;
/// A proof asks every node, so readers share one for this long.
const PROOF_AGE_MAX: Duration = Duration::from_secs(30);
/// A failed proof expires sooner, because an operator who has fixed the cause checks again at once.
const FAILED_PROOF_AGE_MAX: Duration = Duration::from_secs(2);
/// A reader that polls every few seconds, such as Prometheus, accepts a proof of this many times the usual age limit.
const OLD_PROOF_FACTOR: u32 = 20;
const PROOF_TIME_MAX: Duration = Duration::from_secs(20);
const PROOF_OPTIONS: proof::ProofOptions =
    proof::ProofOptions { challenge_chunks: 8, check_age_max: Duration::from_secs(35 * 86_400) };

#[derive(Clone)]
pub struct Protection {
    requests: Requests,
    components: NodeComponents,
    prover: Prover,
    cached_proof: Cached<Option<Arc<proof::ProofReport>>>,
    disk: PluggedDisk,
}

impl Protection {
    pub fn new(requests: Requests, components: NodeComponents, prover: Prover) -> Self {
        Self { requests, components, prover, cached_proof: Cached::default(), disk: PluggedDisk::default() }
    }

    /// The backup disk that is plugged into this server.
    pub fn disk(&self) -> &PluggedDisk {
        &self.disk
    }

    /// Today's facts, and the time without writes within `period`.
    pub(crate) fn facts(&self, period: Interval, proof: Option<&proof::ProofReport>) -> Result<ProtectionFacts, Error> {
        let view = &**self.requests.state();
        let now = self.requests.consensus().cluster_time();
        let archive = self.components.archiver.status();
        let whole =
            merge_outages(&rows::outages(view, period.start)?).into_iter().filter(|stoppage| stoppage.node.is_none());
        let within =
            whole.map(|one| one.during.end.min(period.end).millis() - one.during.start.max(period.start).millis());
        let stoppages_ms = Vec::from_iter(within.filter(|length| *length > 0));
        let everybody = rows::people(view)?;
        let restored_at = plantao_node_rules::ops::backup::last_restored_at(view)?;
        let now_of_day = self.requests.time_of_day()?;
        let people = AccountSecurityFacts {
            failed_sign_ins: rows::failed_sign_ins(view, period)?,
            locked: everybody.iter().filter(|one| one.is_locked(now_of_day)).count(),
            reviews_due: everybody.iter().filter(|one| one.needs_review(now, restored_at)).count(),
            emergencies: People::new(&self.requests).unreviewed_emergencies()?.len(),
        };
        let backups = BackupCopy::read_all(view, now)?;
        let offline =
            backups.iter().filter(|one| one.is_offline()).min_by_key(|one| (!one.is_restorable(), one.age_ms()));
        let mut computers = status::backup_statuses(&self.requests, computer_rows::computers(view)?)?;
        computers.retain(|(_, status)| status.state != BackupState::Removed);
        let computers = computers.into_iter().map(|(row, status)| self.computer_facts(row, status, now));
        let last_period = archive.periods.last().filter(|_| archive.state == ArchiveState::Running);
        Ok(ProtectionFacts {
            people: (!everybody.is_empty() || people.emergencies > 0).then_some(people),
            copies: proof.map(summarize_copy_proof),
            archived_ms: last_period.map(|last| now.millis() - last.from_ms),
            backed_up_ms_ago: offline.map(BackupCopy::age_ms),
            trial_restore_ms_ago: offline.and_then(BackupCopy::recent_trial_restore_age_ms),
            has_plugged_disk: backups.iter().any(BackupCopy::is_plugged_in),
            has_folder: backups.iter().any(|one| matches!(one.kind(), Some(CopyKind::Folder | CopyKind::Share))),
            is_offline_overdue: offline.is_some_and(BackupCopy::is_overdue),
            drill: last_drill(view, now)?,
            stoppages: stoppages_ms.len(),
            downtime: downtime(&stoppages_ms),
            is_restored: restored_at.is_some_and(|at| at > period.start),
            certificates: self.certificate_facts(view, now)?,
            sources: import_sources::regular_sources(&self.requests)?,
            left_out: import_sources::incomplete_sources(&self.requests)?,
            computers: computers.collect::<Result<_, _>>()?,
        })
    }

    fn computer_facts(&self, row: ComputerRow, status: BackupStatus, now: ClusterTime) -> Result<ComputerFacts, Error> {
        let fault = status::backup_faults(&self.requests, &row, status)?.first().map(|fault| fault.sentences());
        let fault = fault.map(|[what, _]| plantao_messages::Lang::PtBr.say(what));
        let protected_ms_ago = status.last_protected.map(|at| now.millis() - at.millis());
        Ok(ComputerFacts { name: row.name, protected_ms_ago, fault })
    }

    /// Returns the period of the last 30 days.
    pub(crate) fn last_30_days(&self) -> Interval {
        let end = self.requests.consensus().cluster_time();
        Interval { start: ClusterTime::saturating_from_millis(end.millis() - 30 * DAY_MS), end }
    }

    /// Proves the copies again if the last proof is too old. The proof goes on if the caller stops waiting.
    pub(crate) async fn refresh_copy_proof(&self, silent: BTreeSet<NodeId>, accepts_old: bool) {
        let last = self.last_copy_proof();
        let holds = silent.is_empty() && last.as_ref().is_some_and(|last| summarize_copy_proof(last).holds);
        let accepts_old = accepts_old && last.is_some();
        let age_max = if holds { PROOF_AGE_MAX } else { FAILED_PROOF_AGE_MAX };
        let prover = self.prover.clone().without_nodes(silent);
        let proving = async move {
            let is_linearizable = false;
            let proof = prover.prove_copies(PROOF_OPTIONS, random(&SystemEntropy), is_linearizable, |_| {});
            let report = timeout(PROOF_TIME_MAX, proof).await;
            Some(report.ok().and_then(Result::ok).map(Arc::new))
        };
        self.cached_proof.refresh(age_max * if accepts_old { OLD_PROOF_FACTOR } else { 1 }, proving).await;
    }

    /// Returns `None` until a proof has ended, and if the last one has ended without a result.
    pub(crate) fn last_copy_proof(&self) -> Option<Arc<proof::ProofReport>> {
        self.cached_proof.last().and_then(|(_, report)| Option::clone(&report))
    }

    pub(crate) fn has_copy_proof_ended(&self) -> bool {
        self.cached_proof.last().is_some()
    }

    /// Counts identities by their longest-lasting certificate. One that ended a month ago is out of use. The list of findings
    /// says how many are ending.
    fn certificate_facts(&self, view: &dyn View, now: ClusterTime) -> Result<CertificateFacts, Error> {
        let own = format!("spiffe://{}/node/{}", self.components.node.cluster_name, self.components.node.node);
        let mut days_left =
            BTreeMap::from([(own, (self.components.certificate.borrow().not_after * 1_000 - now.millis()) / DAY_MS)]);
        let clock = rows::lease_clock(view)?;
        let mut leased = 0;
        let unrevoked = rows::certificates(view)?.into_iter().filter(|row| row.revoked_at.is_none());
        for row in unrevoked.filter(|row| row.days_left(&clock) != Some(0)) {
            let days = (row.certificate.not_after.millis() - now.millis()) / DAY_MS;
            leased += usize::from(row.certificate.lease != Lease::None);
            days_left.entry(row.certificate.identity).and_modify(|most| *most = days.max(*most)).or_insert(days);
        }
        days_left.retain(|_, days| *days > -30);
        Ok(CertificateFacts { in_use: days_left.len(), leased, ending: 0 })
    }
}

fn summarize_copy_proof(report: &proof::ProofReport) -> CopyFacts {
    let nodes = report.holders.iter().map(|one| (one.name.clone(), one.answer != proof::HolderResponseKind::Silent));
    CopyFacts {
        holds: report.verdict() != proof::ProofVerdict::DoesNotHold,
        is_simulated: report.verdict() == proof::ProofVerdict::HoldsSimulated,
        nodes: nodes.collect(),
    }
}

fn last_drill(view: &dyn View, now: ClusterTime) -> Result<Option<DrillFacts>, Error> {
    let drills = rows::drills(view, DRILLS_READ_MAX)?;
    let mut ended = drills.iter().filter_map(|row| Some((row, row.end.as_ref()?)));
    Ok(ended.find(|(_, (_, result))| result.verdict != DrillVerdict::Stopped).map(|(row, (at, result))| {
        let worst = |of: fn(&rows::DrillMeasurement) -> u64, goal_ms: u64| {
            let ms = result.measures.iter().map(of).max().unwrap_or(0);
            Measurement { ms: ms.cast_signed(), goal_ms: goal_ms.cast_signed(), misses_goal: !meets_goal(ms, goal_ms) }
        };
        DrillFacts {
            ms_ago: now.millis() - at.millis(),
            is_of_backup: row.scenario.reads_a_backup(),
            has_restored: result.verdict != DrillVerdict::Failed,
            is_overdue: is_drill_overdue(row.started_at, now),
            rpo: worst(|one| one.rpo_ms, result.rpo_goal_ms),
            rto: worst(|one| one.rto_ms, result.rto_goal_ms),
        }
    }))
}

fn downtime(stoppages_ms: &[i64]) -> Measurement {
    let ms: i64 = stoppages_ms.iter().sum();
    Measurement { ms, goal_ms: DOWNTIME_GOAL_MS, misses_goal: ms > DOWNTIME_GOAL_MS }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stoppages_count_together_against_the_goal() {
        assert!(!downtime(&[600_000]).misses_goal);
        assert!(downtime(&[600_000; 2]).misses_goal);
    }
}
