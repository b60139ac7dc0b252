//! Whether each unit's staff could go on without its computer, and the warnings about an open door.
//! `status`, `doctor`, *Proteção* and *Posso atender?* all ask here.

use super::Door;
use super::offers::Offer;
use super::upkeep::Fault;
use crate::links;
use plantao_domain::door::BrowserStanding;
use plantao_node_data::requests::Error;
use plantao_node_raft::consensus::Status;

const DAY_MS: i64 = 86_400_000;
/// A certificate that ends sooner is worth a warning, unless its whole life is so short that renewal is not due yet.
const EXPIRY_WARNING_MS: i64 = 14 * DAY_MS;

/// What is missing, in the order in which an operator should mend it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Lack {
    Gate,
    SecondUnit,
    Door,
    Majority,
    StandIn,
    Certificate,
    /// The computer is out of service already, or has no page.
    OwnPage,
    Visit,
    Browser,
}

impl Lack {
    /// The case of the check D38.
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
        }
    }
}

pub(crate) struct Readiness {
    pub(crate) node: u64,
    pub(crate) name: String,
    pub(crate) lack: Option<Lack>,
    pub(crate) browsers: usize,
}

impl Door {
    pub(crate) fn readiness(&self) -> Result<Vec<Readiness>, Error> {
        let (consensus, open) = (self.requests().consensus(), self.open());
        let (status, browsers) = (consensus.status(), self.browsers()?);
        let topology = open.as_ref().map(|_| links::topology(consensus, &status, &links::known(consensus, &status)));
        let (stand_ins, has_gate) = (self.offering(&status, Offer::Visitors), self.hears_gate(&status));
        let is_certified =
            open.as_ref().and_then(|open| open.row.validity).is_some_and(|(_, end)| consensus.clock_time() < end);
        let units = Vec::from_iter(status.members.iter().filter(|one| one.member.keyed));
        let of = |node: u64, name: &str| {
            let offers = |offer| self.offers_of(&status, node).is_some_and(|offers| offers.has(offer));
            let browsers = browsers
                .iter()
                .filter(|(one, standing)| one.node.0 == node && *standing == BrowserStanding::Good)
                .count();
            let needs = [
                // Programs need an open door to answer, also with one unit.
                (Lack::Gate, open.is_none() || has_gate),
                (Lack::SecondUnit, units.len() > 1),
                (Lack::Door, open.is_some()),
                (Lack::Majority, topology.as_ref().is_some_and(|topology| topology.survives(node))),
                (Lack::StandIn, stand_ins.iter().any(|other| *other != node)),
                (Lack::Certificate, is_certified),
                (Lack::OwnPage, offers(Offer::OwnStaff)),
                (Lack::Visit, offers(Offer::SawDoor)),
                (Lack::Browser, browsers > 0),
            ];
            let lack = needs.into_iter().find(|(_, is_met)| !is_met).map(|(lack, _)| lack);
            Readiness { node, name: name.to_owned(), lack, browsers }
        };
        Ok(units.iter().map(|one| of(one.id, &one.member.name)).collect())
    }

    /// Calls `warn` with code, message and remedy. A closed door has no warnings.
    pub(crate) fn warnings(&self, status: &Status, warn: &mut dyn FnMut(u32, String, &str)) {
        let Some(open) = self.open() else { return };
        let (row, name) = (&open.row, &open.row.name);
        let (fault, unbound) = {
            let memory = self.memory();
            (memory.visit.fault, memory.unbound.clone())
        };
        match fault {
            None => {}
            Some(Fault::Unreachable) => warn(
                2371,
                format!("this unit does not reach the door at {name}:{}", row.ports.pages),
                "check the DNS record of that name, and the firewalls of this unit and of the off-site node",
            ),
            Some(Fault::ForeignCertificate) => warn(
                2372,
                format!("a server with a foreign certificate answers at {name}"),
                "somebody may be able to read passwords: run plantao door close, then check the DNS record and the off-site node",
            ),
            Some(Fault::NoCaaRecord) => warn(
                2373,
                format!("the CAA records of {name} let others get a certificate"),
                "put back the record that plantao door show prints",
            ),
        }
        for (port, why) in unbound {
            let help = "stop the program that uses the port; a port below 1024 needs CAP_NET_BIND_SERVICE";
            warn(2377, format!("this node cannot open the door's port {port}: {why}"), help);
        }
        if status.leads() {
            self.warn_of_network(&open.row, warn);
        }
    }

    /// The generation of the network's keys that began with the last exposure.
    pub(super) fn generation(&self) -> u32 {
        let newest = self.requests().keyring().generation();
        // Rows that cannot be read stop the node.
        plantao_domain::rows::safe_since(&**self.requests().state(), newest).unwrap_or(newest)
    }

    fn warn_of_network(&self, row: &plantao_domain::door::Door, warn: &mut dyn FnMut(u32, String, &str)) {
        let now_ms = self.requests().consensus().clock_time().millis();
        let (left_ms, life_ms) =
            row.validity.map_or((0, 0), |(from, end)| (end.millis() - now_ms, end.millis() - from.millis()));
        if left_ms <= EXPIRY_WARNING_MS.min(life_ms / 6) {
            let days = left_ms.max(0) / DAY_MS;
            warn(
                2374,
                format!("the door's certificate has {days} days left"),
                "repeat plantao door open to renew it or to see why not",
            );
        }
        if row.generation != self.generation() {
            let message = "a computer from before the key rotation has the door's key".to_owned();
            warn(2375, message, "repeat plantao door open, which replaces the key and the account");
        }
        // Rows that cannot be read stop the node.
        let browsers = self.browsers().unwrap_or_default();
        let count = browsers.iter().filter(|(_, standing)| *standing == BrowserStanding::Suspended).count();
        if count > 0 {
            let help = "a manager confirms or ends each of them on the page Proteção";
            warn(2376, format!("browsers of a removed or blocked node that cannot use the door: {count}"), help);
        }
    }
}
