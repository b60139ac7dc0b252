//! Judges the claims about one server from that server's reports. The functions are pure.

use super::causes;
use super::state::State::{self, Fails, Unknown};
use crate::door::{Lack, Readiness};
use crate::monitoring::finding::Finding;
use crate::monitoring::signs::{Sign, Signs};
use crate::upgrade::LEVEL_NOT_SERVED;
use plantao_message::Text;
use plantao_node_raft::consensus::DiskFault;
use plantao_text::claims::Claim;

#[derive(Clone, Default)]
pub(super) struct Computer {
    pub(super) name: String,
    pub(super) is_unit: bool,
    /// `None` while the node is silent.
    pub(super) signs: Option<Signs>,
    /// The node's own report of why its last run or start failed.
    pub(super) failure: Option<Text>,
    /// A temporary relay answers in the node's place.
    pub(super) has_stand_in: bool,
    /// The progress of the node's row verification, while that runs.
    pub(super) verified_percent: Option<String>,
    pub(super) disk: Option<DiskFault>,
    /// Another voter may need this node's vote, and this node's disk is too slow to give it in time.
    pub(super) votes_late: bool,
    /// Set if the node had several outages, and has worked only briefly since the last one.
    pub(super) unsteady: Option<Finding>,
}

/// The evidence that applies to all servers.
#[derive(Clone, Default)]
pub(super) struct Network {
    /// Without a majority, this node cannot tell a silent server from a failure of its own internet link.
    pub(super) has_majority: bool,
    /// Set if full disks prevent all writes.
    pub(super) full_disks: Option<Finding>,
    /// How many more nodes may fail.
    pub(super) spare: usize,
    pub(super) level: u32,
    pub(super) has_mail: bool,
    /// A message has waited for minutes, and nobody has received it.
    pub(super) has_stuck_mail: bool,
    pub(super) now_ms: i64,
}

impl Computer {
    /// Whether the node counts towards the cluster's fault tolerance.
    pub(super) fn stores(&self) -> bool {
        self.has(Sign::Stores) && !self.has(Sign::WouldNotStart) && !self.votes_late && self.unsteady.is_none()
    }

    /// Whether the node can write patient data, which only a unit with the root key can.
    pub(super) fn serves(&self) -> bool {
        self.is_unit && self.stores() && self.has(Sign::HasRootKey)
    }

    pub(super) fn saves(&self, network: &Network) -> State {
        let name = &self.name;
        let Some(signs) = self.signs else { return self.silence(network) };
        if let Some(percent) = self.verified_percent.as_ref().filter(|_| self.disk.is_none()) {
            return Unknown(causes::MEMBER_VERIFIES.with([name, percent]));
        }
        let is_current = signs.has(Sign::Stores) && (signs.has(Sign::Confirmed) || !self.is_unit);
        let faults = [
            signs.has(Sign::Unserved).then(|| LEVEL_NOT_SERVED.with([&network.level])),
            self.disk.map(|fault| causes::of_disk(fault, name)),
            signs.has(Sign::LogDeleted).then(|| causes::LOG_DELETED.with([])),
            network.full_disks.clone(),
            self.votes_late.then(|| causes::SLOW_DISK.with([])),
            (!is_current && !network.has_majority).then(|| causes::NO_MAJORITY.with([])),
            (!is_current).then(|| causes::NOT_CURRENT.with([])),
            self.is_sealed().then(|| causes::SEALED.with([])),
            signs.has(Sign::RefusesImages).then(|| causes::REFUSES_IMAGES.with([])),
            signs.has(Sign::WouldNotStart).then(|| causes::WOULD_NOT_START.with([])),
            self.unsteady.clone(),
        ];
        faults.into_iter().flatten().next().map_or(State::from_evidence(Claim::Saves, signs.age), Fails)
    }

    /// Whether the node is a unit that reports that it lacks the root key.
    pub(super) fn is_sealed(&self) -> bool {
        self.is_unit && self.has(Sign::Attests) && !self.has(Sign::HasRootKey)
    }

    fn silence(&self, network: &Network) -> State {
        let name = &self.name;
        match &self.failure {
            Some(why) => Fails(causes::CANNOT_RUN.with([name, why])),
            None if self.has_stand_in => Fails(causes::HUB_STOOD_IN.with([name, &self.is_unit, &network.spare])),
            None if network.has_majority => Fails(causes::MEMBER_SILENT.with([name, &self.is_unit, &network.spare])),
            None => Unknown(causes::MEMBER_UNHEARD.with([name])),
        }
    }

    pub(super) fn is_reached(&self) -> State {
        match self.attested() {
            Some(signs) if !signs.has(Sign::ExpectsPage) => Fails(causes::NO_PAGE.with([])),
            Some(signs) if signs.has(Sign::PageFails) => Fails(causes::PAGE_FAULT.with([])),
            Some(signs) if signs.has(Sign::PagesReached) => State::from_evidence(Claim::Reached, signs.age),
            Some(signs) if signs.has(Sign::PageUnchecked) => Unknown(causes::PAGE_UNCHECKED.with([])),
            _ => State::without_news(),
        }
    }

    pub(super) fn sends_mail(&self, network: &Network) -> State {
        match self.attested() {
            _ if !network.has_mail => Fails(causes::NO_MAIL.with([])),
            _ if network.has_stuck_mail => Fails(causes::MAIL_FAILS.with([])),
            Some(signs) if signs.has(Sign::MailFails) => Fails(causes::MAIL_FAILS.with([])),
            Some(signs) if signs.has(Sign::MailRetried) => Unknown(causes::MAIL_RETRIED.with([])),
            Some(signs) if signs.has(Sign::MailAccepted) => {
                State::from_evidence(Claim::Mail, signs.mail_age(network.now_ms))
            }
            _ => State::without_news(),
        }
    }

    pub(super) fn has(&self, sign: Sign) -> bool {
        self.signs.is_some_and(|signs| signs.has(sign))
    }

    fn attested(&self) -> Option<Signs> {
        self.signs.filter(|signs| signs.has(Sign::Attests))
    }
}

pub(super) fn staff_go_on(unit: &Readiness) -> State {
    match unit.lack {
        None => unit.evidence_age.map_or_else(State::without_news, |age| State::from_evidence(Claim::GoesOn, age)),
        Some(lack @ (Lack::Door | Lack::SecondUnit)) => Fails(causes::NO_DOOR.with([&lack.case()])),
        Some(lack @ (Lack::OwnPage | Lack::Evidence)) => Unknown(causes::DOOR_LACKS.with([&lack.case()])),
        Some(Lack::Device) => {
            let needed = || unit.devices.iter().filter(|(device, _)| !device.is_excused);
            Fails(
                causes::BROWSERS_UNREADY.with([&needed().filter(|(_, is_ready)| *is_ready).count(), &needed().count()]),
            )
        }
        Some(lack) => Fails(causes::DOOR_LACKS.with([&lack.case()])),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    const NOW_MS: i64 = 1_797_940_800_000;
    const NEEDED: [Sign; 4] = [Sign::Attests, Sign::Stores, Sign::Confirmed, Sign::HasRootKey];

    fn holding(signs: Signs) -> [bool; 3] {
        let network = Network { has_majority: true, has_mail: true, now_ms: NOW_MS, ..Network::default() };
        let unit = Computer { is_unit: true, signs: Some(signs), ..Computer::default() };
        [unit.saves(&network), unit.is_reached(), unit.sends_mail(&network)].map(|state| state.cause().is_none())
    }

    #[test]
    fn a_node_that_answers_and_reports_no_fault_has_shown_nothing() {
        for lacking in &NEEDED[1..] {
            let signs = Signs::default().with(NEEDED.map(|sign| (sign, sign != *lacking)));
            assert_eq!(holding(signs.with([(Sign::ExpectsPage, true)])), [false; 3], "{lacking:?}");
        }
    }

    #[test]
    fn evidence_grows_old_by_itself() {
        let signs = Signs::default()
            .with(NEEDED.into_iter().chain([Sign::ExpectsPage, Sign::PagesReached]).map(|sign| (sign, true)));
        let after = |seconds, hours: i64| {
            let mut signs = signs.with_mail_accepted(NOW_MS - hours * 3_600_000);
            signs.age = Duration::from_secs(seconds);
            holding(signs)
        };
        assert_eq!([after(1, 0), after(11, 23), after(61, 25)], [[true; 3], [false, true, true], [false; 3]]);
    }
}
