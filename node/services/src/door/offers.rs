//! What each unit can do for the door, by its signs. The door keeps a faster rule than the claims, because staff wait for it.

use super::Door;
use crate::monitoring::signs::{Sign, Signs};
use plantao_node_raft::consensus::Status;
use std::time::Duration;

/// An election takes about this long, and writes wait for it by themselves.
const ELECTION: Duration = Duration::from_secs(3);
const SILENCE_MAX: Duration = Duration::from_secs(3);

impl Door {
    pub(crate) fn own_signs(&self) -> Signs {
        let (consensus, condition) = (self.requests().consensus(), self.0.parts.outages.condition());
        let writes = (condition.is_confirmed || condition.lasting < ELECTION)
            && !self.requests().keyring().is_sealed()
            && consensus.disk_fault(consensus.node()).is_none();
        let page = self.page().unwrap_or_default();
        let offers = [
            (Sign::OwnStaff, page.serves_staff),
            (Sign::Visitors, writes && page.visitor_port != 0),
            (Sign::Writes, writes),
            (Sign::Programs, writes && self.0.parts.takes_programs),
            (Sign::SawDoor, self.memory().visit.saw_door),
        ];
        Signs::default().with(offers)
    }

    /// `None` if the node is silent.
    pub(super) fn offers_of(&self, status: &Status, node: u64) -> Option<Signs> {
        Signs::heard(self.requests().consensus(), status, node, SILENCE_MAX)
    }

    /// The units that offer this. Voters come first, because they notice soonest that another unit has stopped.
    pub(super) fn offering(&self, status: &Status, offer: Sign) -> Vec<u64> {
        let offers = |node: u64| self.offers_of(status, node).is_some_and(|offers| offers.has(offer));
        let mut units = Vec::from_iter(status.members.iter().filter(|one| one.member.keyed && offers(one.id)));
        units.sort_by_key(|one| (!one.voter, one.id));
        units.into_iter().map(|one| one.id).collect()
    }

    /// Whether a node that serves the door's ports is heard.
    pub(super) fn hears_gate(&self, status: &Status) -> bool {
        status.members.iter().any(|one| !one.member.keyed && self.offers_of(status, one.id).is_some())
    }
}
