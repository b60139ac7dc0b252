//! Decides whether each unit's staff could keep working without its server, and checks an open gateway. `status`, `doctor`,
//! *Proteção* and *Posso atender?* all use this module.

use super::Gateway;
use super::probes::ProbeFault;
use crate::signals::finding::{Finding, kinds};
use crate::signals::links;
use crate::signals::self_checks::SelfCheck;
use plantao_node_clinic::pipeline::Error;
use plantao_node_raft::consensus::RaftStatus;
use plantao_node_rules::ops::gateway::devices::{ClinicDevice, devices};
use plantao_node_rules::ops::gateway::{BrowserStatus, GatewayConfig};
use std::time::Duration;

const DAY_MS: i64 = 86_400_000;
/// A certificate that expires within this time gets a warning, unless its lifetime is so short that renewal is not due yet.
const EXPIRY_WARNING_MS: i64 = 14 * DAY_MS;

kinds! {
    DOOR_UNREACHED(address): Fault(Today) => {
        code: code::GATEWAY_UNREACHED, claim: Some(GoesOn), mail: Sent, task: tasks::GATEWAY_FAULT,
    };
    DOOR_FOREIGN(name): Fault(Today) => {
        code: code::GATEWAY_FOREIGN, claim: Some(GoesOn), mail: Sent, task: tasks::GATEWAY_FAULT,
    };
    DOOR_LACKS_CAA(name): Fault(Today) => { code: code::GATEWAY_LACKS_CAA, mail: Sent, task: tasks::GATEWAY_FAULT };
    DOOR_PORT_TAKEN(port, why): Fault(Today) => {
        code: code::GATEWAY_PORT_TAKEN, claim: Some(GoesOn), mail: Sent, task: tasks::GATEWAY_FAULT,
    };
    DOOR_CERTIFICATE_ENDS(days): Fault(Today) => {
        code: code::GATEWAY_CERTIFICATE_ENDS, claim: Some(GoesOn), scope: Leader,
        checksum_of: "thedoor'scertificatehasdaysleft", mail: Sent, task: tasks::RENEW_CERTIFICATES,
    };
    DOOR_CERTIFICATE_EXPIRED(): Fault(Today) => {
        code: code::GATEWAY_CERTIFICATE_ENDS, claim: Some(GoesOn), scope: Leader,
        checksum_of: "thedoor'scertificatehasdaysleft", mail: Sent, task: tasks::RENEW_CERTIFICATES,
    };
    DOOR_KEY_EXPOSED(): Fault(Today) => {
        code: code::GATEWAY_KEY_EXPOSED, scope: Leader,
        checksum_of: "acomputerfrombeforethekeyrotationhasthedoor'skey", mail: Sent, task: tasks::GATEWAY_FAULT,
    };
    BROWSERS_SUSPENDED(count): Fault(Today) => {
        code: code::BROWSERS_SUSPENDED, claim: Some(GoesOn), scope: Leader,
        checksum_of: "browsersofaremovedorblockednodethatcannotusethedoor:", mail: Sent, task: tasks::SUSPENDED_BROWSERS,
    };
    STAFF_GO_ON(): Passed => { check: "D38 ok", scope: Leader };
    STAFF_LACK(key): Effect => { check: "D38 {key}", scope: Leader };
    STAFF_UNPROVED(key): Unknown => { check: "D38 unproved", scope: Leader };
}

/// A missing requirement for failover to the gateway. The variants are in the order in which an operator should fix them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum FailoverProblem {
    OffSiteNode,
    SecondUnit,
    Gateway,
    Majority,
    ServingUnit,
    Certificate,
    /// The unit's server is already out of service, or runs no web app.
    OwnWebApp,
    Probe,
    Browser,
    /// A browser in use could not fail over.
    Device,
    /// No browser has recently shown that it could fail over.
    Evidence,
}

impl FailoverProblem {
    /// Returns the name of the matching case of check D38.
    pub(crate) const fn case_name(self) -> &'static str {
        match self {
            Self::SecondUnit => "one-unit",
            Self::Gateway => "closed",
            Self::OwnWebApp => "no-page",
            Self::OffSiteNode => "no-off-site",
            Self::Majority => "no-majority",
            Self::ServingUnit => "no-stand-in",
            Self::Certificate => "expired",
            Self::Probe => "unreached",
            Self::Browser => "no-browser",
            Self::Device => "unready-browser",
            Self::Evidence => plantao_messages::gateway::UNPROVED,
        }
    }
}

pub(crate) struct FailoverReadiness {
    pub(crate) node: u64,
    pub(crate) name: String,
    pub(crate) problem: Option<FailoverProblem>,
    pub(crate) browsers: usize,
    /// The browsers in use, each with whether it could fail over.
    pub(crate) devices: Vec<(ClinicDevice, bool)>,
    /// The age of the oldest evidence that counts.
    pub(crate) evidence_age: Option<Duration>,
}

impl Gateway {
    pub(crate) fn failover_readiness(&self) -> Result<Vec<FailoverReadiness>, Error> {
        let consensus = self.consensus();
        let open = self.open_state();
        let status = consensus.status();
        let browsers = self.list_browsers_in_use()?;
        let view = self.requests().view();
        let now = self.requests().time_of_day()?;
        let mark = self.config_fingerprint();
        let reports = |node, check| self.self_checks_reported_by(&status, node).is_some_and(|checks| checks.has(check));
        let unfit = status.members.iter().map(|one| one.id).filter(|node| !reports(*node, SelfCheck::CanStore));
        let topology = open.as_ref().map(|_| {
            links::topology(consensus, &status, &links::known_links(consensus, &status)).with_storage_faults(unfit)
        });
        let judge = |device: ClinicDevice| {
            let is_ready = device.is_ready_for_failover(view, mark, now)? && status.member(device.node.get()).is_some();
            Ok::<_, Error>((device, is_ready))
        };
        let every_node = plantao_node_rules::rows::every_node(view)?;
        let all: Vec<_> = devices(view)?.into_iter().filter(|_| open.is_some()).map(judge).collect::<Result<_, _>>()?;
        let serving_units = self.units_reporting_flag(&status, SelfCheck::ServesVisitors);
        let has_off_site_node = self.reaches_off_site_node(&status);
        let validity = open.as_ref().and_then(|open| open.row.validity);
        let is_certified = validity.is_some_and(|(_, end)| consensus.corrected_clock_time() < end);
        let units = Vec::from_iter(status.members.iter().filter(|one| one.member.keyed));
        let of = |node: u64, name: &str| {
            let allowed = browsers.iter().filter(|(_, standing)| *standing == BrowserStatus::Allowed);
            let browsers = allowed.filter(|(one, _)| one.node.get() == node).count();
            // A replacement server takes over the name and the staff of the lost one, so browsers are matched by node name.
            let namesakes =
                Vec::from_iter(every_node.iter().filter(|(_, row)| row.description.name == name).map(|(id, _)| *id));
            let own = || all.iter().filter(|(device, _)| namesakes.contains(&device.node));
            let devices = Vec::from_iter(own().filter(|(device, _)| device.is_in_use(now)).cloned());
            let needed = || devices.iter().filter(|(device, _)| !device.is_excused);
            // A unit that opens once a week has no browser in regular use, so its newest evidence counts instead.
            let newest = || own().filter(|(_, is_ready)| *is_ready).map(|(device, _)| device.used_at).max();
            let proved_at = needed().map(|(device, _)| device.used_at).min().or_else(newest);
            let needs = [
                // This comes first, because programs need an open gateway to respond even if there is only one unit.
                (FailoverProblem::OffSiteNode, open.is_none() || has_off_site_node),
                (FailoverProblem::SecondUnit, units.len() > 1),
                (FailoverProblem::Gateway, open.is_some()),
                (FailoverProblem::Majority, topology.as_ref().is_some_and(|topology| topology.survives_loss_of(node))),
                (FailoverProblem::ServingUnit, serving_units.iter().any(|other| *other != node)),
                (FailoverProblem::Certificate, is_certified),
                (FailoverProblem::OwnWebApp, reports(node, SelfCheck::ServesOwnStaff)),
                (FailoverProblem::Probe, reports(node, SelfCheck::ReachedGateway)),
                (FailoverProblem::Browser, browsers > 0),
                (FailoverProblem::Device, needed().all(|(_, is_ready)| *is_ready)),
                (FailoverProblem::Evidence, proved_at.is_some()),
            ];
            let problem = needs.into_iter().find(|(_, is_met)| !is_met).map(|(problem, _)| problem);
            let evidence_age = proved_at.map(|at| Duration::from_millis(now.millis().abs_diff(at.millis())));
            FailoverReadiness { node, name: name.to_owned(), problem, browsers, devices, evidence_age }
        };
        Ok(units.iter().map(|one| of(one.id, &one.member.name)).collect())
    }

    /// Returns for each unit whether its staff could fail over. A closed gateway is a limit of the claim, and has no such
    /// results.
    pub(crate) fn check_failover(&self) -> Result<Vec<Finding>, Error> {
        let result = |unit: FailoverReadiness| {
            let finding = match unit.problem {
                None => STAFF_GO_ON.finding(),
                Some(problem @ FailoverProblem::Evidence) => STAFF_UNPROVED.with([&problem.case_name()]),
                Some(problem) => STAFF_LACK.with([&problem.case_name()]),
            };
            finding.about(unit.node, &unit.name)
        };
        Ok(self.failover_readiness()?.into_iter().filter(|_| self.open_state().is_some()).map(result).collect())
    }

    /// Checks an open gateway.
    pub(crate) fn check_open_gateway(&self, status: &RaftStatus, findings: &mut Vec<Finding>) {
        let Some(open) = self.open_state() else { return };
        let (row, name) = (&open.row, &open.row.name);
        let (fault, unbound) = {
            let observations = self.observations();
            (observations.probe.fault, observations.bind_errors.clone())
        };
        findings.extend(fault.map(|fault| match fault {
            ProbeFault::Unreachable => DOOR_UNREACHED.with([&format!("{name}:{}", row.ports.browsers)]),
            ProbeFault::ForeignCertificate => DOOR_FOREIGN.with([name]),
            ProbeFault::NoCaaRecord => DOOR_LACKS_CAA.with([name]),
        }));
        findings.extend(unbound.iter().map(|(port, why)| DOOR_PORT_TAKEN.with([port, why])));
        if status.is_leader() {
            self.check_certificate_and_browsers(&open.row, findings);
        }
    }

    /// Returns the generation of the cluster's keys that began after the last exposure.
    pub(super) fn first_epoch_after_exposure(&self) -> u32 {
        let newest = self.requests().keyring().current_key_version();
        // A read error can be ignored here, because unreadable rows stop the node.
        plantao_node_rules::rows::first_unexposed_epoch(&**self.requests().state(), newest).unwrap_or(newest)
    }

    fn check_certificate_and_browsers(&self, row: &GatewayConfig, findings: &mut Vec<Finding>) {
        let now_ms = self.consensus().corrected_clock_time().millis();
        let (left_ms, life_ms) =
            row.validity.map_or((0, 0), |(from, end)| (end.millis() - now_ms, end.millis() - from.millis()));
        if left_ms < 0 {
            findings.push(DOOR_CERTIFICATE_EXPIRED.finding());
        } else if left_ms <= EXPIRY_WARNING_MS.min(life_ms / 6) {
            findings.push(DOOR_CERTIFICATE_ENDS.with([&(left_ms / DAY_MS)]));
        }
        findings.extend((row.generation != self.first_epoch_after_exposure()).then(|| DOOR_KEY_EXPOSED.finding()));
        // A read error can be ignored here, because unreadable rows stop the node.
        let browsers = self.list_browsers_in_use().unwrap_or_default();
        let count = browsers.iter().filter(|(_, standing)| *standing == BrowserStatus::Suspended).count();
        findings.extend((count > 0).then(|| BROWSERS_SUSPENDED.with([&count])));
    }
}
