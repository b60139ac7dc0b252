//! What each unit can do for the door. A unit puts it into its link report, so every node knows it within a second or two.

use super::Door;
use plantao_node_raft::consensus::Status;
use std::time::{Duration, Instant};
use tokio::time::sleep;

const ANNOUNCE_EVERY: Duration = Duration::from_millis(200);
/// An election takes about this long, and writes wait for it by themselves.
const ELECTION: Duration = Duration::from_secs(3);
/// Two nodes of which one votes exchange their reports every second.
const SILENCE_MAX: Duration = Duration::from_secs(3);
/// Two learners hear of each other through the voters, and in a large network only every few seconds.
const HEARSAY_SILENCE_MAX: Duration = Duration::from_secs(10);

/// One bit of a link report (`docs/formats.md`).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Offer {
    /// Its page serves its own staff, if only provisionally or to read.
    OwnStaff = 1,
    /// Its page can save the work of the door's visitors.
    Visitors = 1 << 1,
    /// It has the root key, a sound disk and a majority.
    Writes = 1 << 2,
    /// It has these, and takes programs through a tunnel.
    Programs = 1 << 3,
    /// Its last visit of the door found the right certificate.
    SawDoor = 1 << 4,
}

/// The report of a node that is heard.
#[derive(Clone, Copy, Debug)]
pub(super) struct Offers(u32);

impl Offers {
    pub(super) const fn has(self, offer: Offer) -> bool {
        self.0 & offer as u32 != 0
    }
}

impl Door {
    pub(super) async fn announce(&self) {
        loop {
            self.requests().consensus().reachability().note_offers(self.own_offers(), Instant::now());
            sleep(ANNOUNCE_EVERY).await;
        }
    }

    fn own_offers(&self) -> u32 {
        let (consensus, condition) = (self.requests().consensus(), self.0.parts.outages.condition());
        let writes = (condition.is_confirmed || condition.lasting < ELECTION)
            && !self.requests().keyring().is_sealed()
            && consensus.disk_fault(consensus.node()).is_none();
        let page = self.page().unwrap_or_default();
        let offers = [
            (Offer::OwnStaff, page.serves_staff),
            (Offer::Visitors, writes && page.visitor_port != 0),
            (Offer::Writes, writes),
            (Offer::Programs, writes && self.0.parts.takes_programs),
            (Offer::SawDoor, self.memory().visit.saw_door),
        ];
        offers.into_iter().filter(|(_, holds)| *holds).fold(0, |bits, (offer, _)| bits | offer as u32)
    }

    /// `None` if the node is silent.
    pub(super) fn offers_of(&self, status: &Status, node: u64) -> Option<Offers> {
        let consensus = self.requests().consensus();
        let (bits, age) = consensus.reachability().offers(node, Instant::now())?;
        let votes = |node| status.member(node).is_some_and(|member| member.voter);
        let silence_max = if votes(node) || votes(status.node) { SILENCE_MAX } else { HEARSAY_SILENCE_MAX };
        (age <= silence_max + consensus.round_trips().to(node) * 2).then_some(Offers(bits))
    }

    /// The units that offer this. Voters come first, because they notice soonest that another unit has stopped.
    pub(super) fn offering(&self, status: &Status, offer: Offer) -> Vec<u64> {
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
