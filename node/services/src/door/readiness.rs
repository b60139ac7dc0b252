//! Decides whether each unit's staff could keep working without its server, and checks an open gateway. `status`, `doctor`,
//! *Proteção* and *Posso atender?* all use this module.

use super::Door;
use super::upkeep::Fault;
use crate::monitoring::finding::{Finding, kinds};
use crate::monitoring::links;
use crate::monitoring::signs::Sign;
use plantao_domain::door::BrowserStatus;
use plantao_domain::door::devices::{Device, devices};
use plantao_node_data::requests::Error;
use plantao_node_raft::consensus::Status;
use std::time::Duration;

const DAY_MS: i64 = 86_400_000;
/// A certificate that expires within this time gets a warning, unless its lifetime is so short that renewal is not due yet.
const EXPIRY_WARNING_MS: i64 = 14 * DAY_MS;

kinds! {
    DOOR_UNREACHED(address): Fault(Today) => {
        code: code::GATEWAY_UNREACHED, claim: Some(GoesOn), mail: Sent, task: tasks::DOOR,
    };
    DOOR_FOREIGN(name): Fault(Today) => {
        code: code::GATEWAY_FOREIGN, claim: Some(GoesOn), mail: Sent, task: tasks::DOOR,
    };
    DOOR_LACKS_CAA(name): Fault(Today) => { code: code::GATEWAY_LACKS_CAA, mail: Sent, task: tasks::DOOR };
    DOOR_PORT_TAKEN(port, why): Fault(Today) => {
        code: code::GATEWAY_PORT_TAKEN, claim: Some(GoesOn), mail: Sent, task: tasks::DOOR,
    };
    DOOR_CERTIFICATE_ENDS(days): Fault(Today) => {
        code: code::GATEWAY_CERTIFICATE_ENDS, claim: Some(GoesOn), scope: Leader,
        checksum_of: "thedoor'scertificatehasdaysleft", mail: Sent, task: tasks::CERTIFICATES,
    };
    DOOR_CERTIFICATE_EXPIRED(): Fault(Today) => {
        code: code::GATEWAY_CERTIFICATE_ENDS, claim: Some(GoesOn), scope: Leader,
        checksum_of: "thedoor'scertificatehasdaysleft", mail: Sent, task: tasks::CERTIFICATES,
    };
    DOOR_KEY_EXPOSED(): Fault(Today) => {
        code: code::GATEWAY_KEY_EXPOSED, scope: Leader,
        checksum_of: "acomputerfrombeforethekeyrotationhasthedoor'skey", mail: Sent, task: tasks::DOOR,
    };
    BROWSERS_SUSPENDED(count): Fault(Today) => {
        code: code::BROWSERS_SUSPENDED, claim: Some(GoesOn), scope: Leader,
        checksum_of: "browsersofaremovedorblockednodethatcannotusethedoor:", mail: Sent, task: tasks::BROWSERS,
    };
    STAFF_GO_ON(): Fine => { check: "D38 ok", scope: Leader };
    STAFF_LACK(key): Effect => { check: "D38 {key}", scope: Leader };
    STAFF_UNPROVED(key): Unknown => { check: "D38 unproved", scope: Leader };
}

/// A missing requirement for failover to the gateway. The variants are in the order in which an operator should fix them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Lack {
    Gate,
    SecondUnit,
    Door,
    Majority,
    StandIn,
    Certificate,
    /// The unit's server is already out of service, or runs no web app.
    OwnPage,
    Visit,
    Browser,
    /// A browser in use could not fail over.
    Device,
    /// No browser has recently shown that it could fail over.
    Evidence,
}

impl Lack {
    /// Returns the name of the matching case of check D38.
    pub(crate) const fn case(self) -> &'static str {
        match self {
            Self::SecondUnit => "one-unit",
            Self::Door => "closed",
            Self::OwnPage => "no-page",
            Self::Gate => "no-off-site",
            Self::Majority => "no-majority",
            Self::StandIn => "no-stand-in",
            Self::Certificate => "expired",
            Self::Visit => "unreached",
            Self::Browser => "no-browser",
            Self::Device => "unready-browser",
            Self::Evidence => plantao_text::door::UNPROVED,
        }
    }
}

pub(crate) struct Readiness {
    pub(crate) node: u64,
    pub(crate) name: String,
    pub(crate) lack: Option<Lack>,
    pub(crate) browsers: usize,
    /// The browsers in use, each with whether it could fail over.
    pub(crate) devices: Vec<(Device, bool)>,
    /// The age of the oldest evidence that counts.
    pub(crate) evidence_age: Option<Duration>,
}

impl Door {
    pub(crate) fn readiness(&self) -> Result<Vec<Readiness>, Error> {
        let (consensus, open) = (self.requests().consensus(), self.open());
        let (status, browsers) = (consensus.status(), self.browsers()?);
        let (view, now, mark) = (self.requests().view(), self.requests().time_of_day()?, self.mark());
        let stores = |node: &u64| self.offers_of(&status, *node).is_some_and(|signs| signs.has(Sign::Stores));
        let unfit = status.members.iter().map(|one| one.id).filter(|node| !stores(node));
        let topology = open
            .as_ref()
            .map(|_| links::topology(consensus, &status, &links::known(consensus, &status)).with_unfit(unfit));
        let judge = |device: Device| {
            let is_ready = device.is_ready(view, mark, now)? && status.member(device.node.0).is_some();
            Ok::<_, Error>((device, is_ready))
        };
        let every_node = plantao_domain::rows::every_node(view)?;
        let all: Vec<_> = devices(view)?.into_iter().filter(|_| open.is_some()).map(judge).collect::<Result<_, _>>()?;
        let (stand_ins, has_gate) = (self.offering(&status, Sign::Visitors), self.hears_gate(&status));
        let is_certified =
            open.as_ref().and_then(|open| open.row.validity).is_some_and(|(_, end)| consensus.clock_time() < end);
        let units = Vec::from_iter(status.members.iter().filter(|one| one.member.keyed));
        let of = |node: u64, name: &str| {
            let offers = |offer| self.offers_of(&status, node).is_some_and(|offers| offers.has(offer));
            let browsers = browsers
                .iter()
                .filter(|(one, standing)| one.node.0 == node && *standing == BrowserStatus::Good)
                .count();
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
                (Lack::Gate, open.is_none() || has_gate),
                (Lack::SecondUnit, units.len() > 1),
                (Lack::Door, open.is_some()),
                (Lack::Majority, topology.as_ref().is_some_and(|topology| topology.survives(node))),
                (Lack::StandIn, stand_ins.iter().any(|other| *other != node)),
                (Lack::Certificate, is_certified),
                (Lack::OwnPage, offers(Sign::OwnStaff)),
                (Lack::Visit, offers(Sign::SawDoor)),
                (Lack::Browser, browsers > 0),
                (Lack::Device, needed().all(|(_, is_ready)| *is_ready)),
                (Lack::Evidence, proved_at.is_some()),
            ];
            let lack = needs.into_iter().find(|(_, is_met)| !is_met).map(|(lack, _)| lack);
            let evidence_age = proved_at.map(|at| Duration::from_millis(now.millis().abs_diff(at.millis())));
            Readiness { node, name: name.to_owned(), lack, browsers, devices, evidence_age }
        };
        Ok(units.iter().map(|one| of(one.id, &one.member.name)).collect())
    }

    /// Returns for each unit whether its staff could fail over. A closed gateway is a limit of the claim, and has no such
    /// results.
    pub(crate) fn check_staff(&self) -> Result<Vec<Finding>, Error> {
        let result = |unit: Readiness| {
            let finding = match unit.lack {
                None => STAFF_GO_ON.with([]),
                Some(lack @ Lack::Evidence) => STAFF_UNPROVED.with([&lack.case()]),
                Some(lack) => STAFF_LACK.with([&lack.case()]),
            };
            finding.about(unit.node, &unit.name)
        };
        Ok(self.readiness()?.into_iter().filter(|_| self.open().is_some()).map(result).collect())
    }

    /// Checks an open gateway.
    pub(crate) fn check(&self, status: &Status, found: &mut Vec<Finding>) {
        let Some(open) = self.open() else { return };
        let (row, name) = (&open.row, &open.row.name);
        let (fault, unbound) = {
            let memory = self.memory();
            (memory.visit.fault, memory.unbound.clone())
        };
        match fault {
            None => {}
            Some(Fault::Unreachable) => found.push(DOOR_UNREACHED.with([&format!("{name}:{}", row.ports.pages)])),
            Some(Fault::ForeignCertificate) => found.push(DOOR_FOREIGN.with([name])),
            Some(Fault::NoCaaRecord) => found.push(DOOR_LACKS_CAA.with([name])),
        }
        for (port, why) in unbound {
            found.push(DOOR_PORT_TAKEN.with([&port, &why]));
        }
        if status.leads() {
            self.check_for_cluster(&open.row, found);
        }
    }

    /// Returns the generation of the cluster's keys that began after the last exposure.
    pub(super) fn generation(&self) -> u32 {
        let newest = self.requests().keyring().generation();
        // A read error can be ignored here, because unreadable rows stop the node.
        plantao_domain::rows::first_unexposed_epoch(&**self.requests().state(), newest).unwrap_or(newest)
    }

    fn check_for_cluster(&self, row: &plantao_domain::door::Door, found: &mut Vec<Finding>) {
        let now_ms = self.requests().consensus().clock_time().millis();
        let (left_ms, life_ms) =
            row.validity.map_or((0, 0), |(from, end)| (end.millis() - now_ms, end.millis() - from.millis()));
        if left_ms < 0 {
            found.push(DOOR_CERTIFICATE_EXPIRED.with([]));
        } else if left_ms <= EXPIRY_WARNING_MS.min(life_ms / 6) {
            let days = left_ms / DAY_MS;
            found.push(DOOR_CERTIFICATE_ENDS.with([&days]));
        }
        if row.generation != self.generation() {
            found.push(DOOR_KEY_EXPOSED.with([]));
        }
        // A read error can be ignored here, because unreadable rows stop the node.
        let browsers = self.browsers().unwrap_or_default();
        let count = browsers.iter().filter(|(_, standing)| *standing == BrowserStatus::Suspended).count();
        if count > 0 {
            found.push(BROWSERS_SUSPENDED.with([&count]));
        }
    }
}
