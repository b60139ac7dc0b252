//! Judges the claims about one server from that server's reports. The functions are pure.

use super::causes;
use super::state::ClaimState::{self, Fails, Unknown};
use crate::gateway::FailoverProblem::{Device, Evidence, Gateway, OwnWebApp, SecondUnit};
use crate::gateway::FailoverReadiness;
use crate::signals::finding::Finding;
use crate::signals::self_checks::{SelfCheck, SelfCheckFlags};
use crate::upgrade::level::LEVEL_NOT_SERVED;
use plantao_messages::claims::Claim;
use plantao_node_raft::consensus::DiskFault;
use plantao_text::Text;

#[derive(Clone, Default)]
pub(super) struct ServerEvidence {
    pub(super) id: u64,
    pub(super) name: String,
    pub(super) is_unit: bool,
    /// `None` while the node is silent.
    pub(super) self_checks: Option<SelfCheckFlags>,
    /// The node's own report of why its last run or start failed.
    pub(super) failure: Option<Text>,
    /// A temporary relay answers in the node's place.
    pub(super) has_temporary_relay: bool,
    /// The progress of the node's row verification, while that runs.
    pub(super) verified_percent: Option<String>,
    pub(super) disk: Option<DiskFault>,
    /// Another voter may need this node's vote, and this node's disk is too slow to give it in time.
    pub(super) is_slow_voter: bool,
    /// Set if the node had several outages, and has worked only briefly since the last one.
    pub(super) unsteady: Option<Finding>,
}

/// The evidence that applies to all servers.
#[derive(Clone, Default)]
pub(super) struct ClusterEvidence {
    /// Without a majority, this node cannot tell a silent server from a failure of its own internet link.
    pub(super) has_majority: bool,
    /// The outage tracker sees an outage. Self-checks stay good for some seconds more, which only delays the alarm.
    pub(super) is_in_outage: bool,
    /// Set if full disks prevent all writes.
    pub(super) full_disks: Option<Finding>,
    /// How many more nodes may fail.
    pub(super) spare: usize,
    pub(super) node_in_maintenance: Option<u64>,
    pub(super) level: u32,
    pub(super) has_mail: bool,
    /// A message has waited for minutes, and nobody has received it.
    pub(super) has_stuck_mail: bool,
    pub(super) now_ms: i64,
}

impl ServerEvidence {
    /// Whether the node counts towards the cluster's fault tolerance.
    pub(super) fn can_store(&self) -> bool {
        self.reports(SelfCheck::CanStore)
            && !self.reports(SelfCheck::WouldNotStart)
            && !self.is_slow_voter
            && self.unsteady.is_none()
    }

    /// Whether the node can write patient data, which only a unit with the root key can.
    pub(super) fn can_serve_patients(&self) -> bool {
        self.is_unit && self.can_store() && self.reports(SelfCheck::HasRootKey)
    }

    pub(super) fn judge_can_save(&self, cluster: &ClusterEvidence) -> ClaimState {
        let name = &self.name;
        let Some(checks) = self.self_checks else { return self.judge_silent_server(cluster) };
        if let Some(percent) = self.verified_percent.as_ref().filter(|_| self.disk.is_none()) {
            return Unknown(causes::MEMBER_VERIFIES.with([name, percent]));
        }
        let is_current = checks.has(SelfCheck::CanStore) && (checks.has(SelfCheck::Confirmed) || !self.is_unit);
        let faults = [
            checks.has(SelfCheck::Unserved).then(|| LEVEL_NOT_SERVED.with([&cluster.level])),
            self.disk.map(|fault| causes::disk_finding(fault, name)),
            checks.has(SelfCheck::LogDeleted).then(|| causes::LOG_DELETED.finding()),
            cluster.full_disks.clone(),
            self.is_slow_voter.then(|| causes::SLOW_DISK.finding()),
            (!is_current && !cluster.has_majority).then(|| causes::NO_MAJORITY.finding()),
            (!is_current).then(|| causes::NOT_CURRENT.finding()),
            self.is_sealed().then(|| causes::SEALED.finding()),
            checks.has(SelfCheck::RefusesImages).then(|| causes::REFUSES_IMAGES.finding()),
            checks.has(SelfCheck::WouldNotStart).then(|| causes::WOULD_NOT_START.finding()),
            self.unsteady.clone(),
        ];
        match faults.into_iter().flatten().next() {
            Some(fault) => Fails(fault),
            None if cluster.is_in_outage => ClaimState::without_evidence(),
            None => ClaimState::from_evidence(Claim::Saves, checks.age),
        }
    }

    /// Whether the node is a unit that reports that it lacks the root key.
    pub(super) fn is_sealed(&self) -> bool {
        self.is_unit && self.reports(SelfCheck::SelfChecked) && !self.reports(SelfCheck::HasRootKey)
    }

    fn judge_silent_server(&self, cluster: &ClusterEvidence) -> ClaimState {
        let name = &self.name;
        match &self.failure {
            Some(why) => Fails(causes::CANNOT_RUN.with([name, why])),
            None if self.has_temporary_relay => Fails(causes::HUB_STOOD_IN.with([name, &self.is_unit, &cluster.spare])),
            None if cluster.has_majority && cluster.node_in_maintenance == Some(self.id) => {
                Fails(causes::MEMBER_IN_MAINTENANCE.with([name, &self.is_unit, &cluster.spare]))
            }
            None if cluster.has_majority => Fails(causes::MEMBER_SILENT.with([name, &self.is_unit, &cluster.spare])),
            None => Unknown(causes::MEMBER_UNHEARD.with([name])),
        }
    }

    pub(super) fn judge_reachability(&self) -> ClaimState {
        match self.completed_self_checks() {
            Some(checks) if !checks.has(SelfCheck::ExpectsWebApp) => Fails(causes::NO_PAGE.finding()),
            Some(checks) if checks.has(SelfCheck::WebAppFails) => Fails(causes::PAGE_FAULT.finding()),
            Some(checks) if checks.has(SelfCheck::WebAppsReached) => {
                ClaimState::from_evidence(Claim::Reached, checks.age)
            }
            Some(checks) if checks.has(SelfCheck::WebAppUnchecked) => Unknown(causes::PAGE_UNCHECKED.finding()),
            _ => ClaimState::without_evidence(),
        }
    }

    pub(super) fn judge_can_send_mail(&self, cluster: &ClusterEvidence) -> ClaimState {
        match self.completed_self_checks() {
            _ if !cluster.has_mail => Fails(causes::NO_MAIL.finding()),
            _ if cluster.has_stuck_mail => Fails(causes::MAIL_FAILS.finding()),
            Some(checks) if checks.has(SelfCheck::MailFails) => Fails(causes::MAIL_FAILS.finding()),
            Some(checks) if checks.has(SelfCheck::MailRetried) => Unknown(causes::MAIL_RETRIED.finding()),
            Some(checks) if checks.has(SelfCheck::MailAccepted) => {
                ClaimState::from_evidence(Claim::Mail, checks.mail_accepted_age(cluster.now_ms))
            }
            _ => ClaimState::without_evidence(),
        }
    }

    pub(super) fn reports(&self, check: SelfCheck) -> bool {
        self.self_checks.is_some_and(|checks| checks.has(check))
    }

    fn completed_self_checks(&self) -> Option<SelfCheckFlags> {
        self.self_checks.filter(|checks| checks.has(SelfCheck::SelfChecked))
    }
}

pub(super) fn judge_failover(unit: &FailoverReadiness) -> ClaimState {
    match unit.problem {
        None if let Some(age) = unit.evidence_age => ClaimState::from_evidence(Claim::GoesOn, age),
        None => ClaimState::without_evidence(),
        Some(lack @ (Gateway | SecondUnit)) => Fails(causes::NO_DOOR.with([&lack.case_name()])),
        Some(lack @ (OwnWebApp | Evidence)) => Unknown(causes::DOOR_LACKS.with([&lack.case_name()])),
        Some(Device) => {
            let needed = || unit.devices.iter().filter(|(device, _)| !device.is_excused);
            let ready = needed().filter(|(_, is_ready)| *is_ready).count();
            Fails(causes::BROWSERS_UNREADY.with([&ready, &needed().count()]))
        }
        Some(lack) => Fails(causes::DOOR_LACKS.with([&lack.case_name()])),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    const NOW_MS: i64 = 1_797_940_800_000;
    const REQUIRED_CHECKS: [SelfCheck; 4] =
        [SelfCheck::SelfChecked, SelfCheck::CanStore, SelfCheck::Confirmed, SelfCheck::HasRootKey];

    fn claims_that_hold(checks: SelfCheckFlags) -> [bool; 3] {
        let cluster =
            ClusterEvidence { has_majority: true, has_mail: true, now_ms: NOW_MS, ..ClusterEvidence::default() };
        let unit = ServerEvidence { is_unit: true, self_checks: Some(checks), ..ServerEvidence::default() };
        [unit.judge_can_save(&cluster), unit.judge_reachability(), unit.judge_can_send_mail(&cluster)]
            .map(|state| state.cause().is_none())
    }

    #[test]
    fn claim_needs_positive_evidence_to_hold() {
        for lacking in &REQUIRED_CHECKS[1..] {
            let checks = SelfCheckFlags::default().with(REQUIRED_CHECKS.map(|check| (check, check != *lacking)));
            assert_eq!(claims_that_hold(checks.with([(SelfCheck::ExpectsWebApp, true)])), [false; 3], "{lacking:?}");
        }
    }

    #[test]
    fn saving_is_unknown_from_the_start_of_an_outage() {
        let checks = SelfCheckFlags::default().with(REQUIRED_CHECKS.map(|check| (check, true)));
        let unit = ServerEvidence { is_unit: true, self_checks: Some(checks), ..ServerEvidence::default() };
        let cluster = ClusterEvidence { has_majority: true, is_in_outage: true, ..ClusterEvidence::default() };
        assert!(matches!(unit.judge_can_save(&cluster), Unknown(_)));
    }

    #[test]
    fn claim_stops_holding_when_its_evidence_is_too_old() {
        let checks = SelfCheckFlags::default().with(
            REQUIRED_CHECKS
                .into_iter()
                .chain([SelfCheck::ExpectsWebApp, SelfCheck::WebAppsReached])
                .map(|check| (check, true)),
        );
        let after = |seconds, hours: i64| {
            let mut checks = checks.with_mail_accepted(NOW_MS - hours * 3_600_000);
            checks.age = Duration::from_secs(seconds);
            claims_that_hold(checks)
        };
        assert_eq!([after(1, 0), after(11, 23), after(61, 25)], [[true; 3], [false, true, true], [false; 3]]);
    }
}
