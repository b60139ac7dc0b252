//! Reads from each unit's self-checks what it can do for the gateway. This reacts faster than the claims do, because staff are waiting.

use super::Gateway;
use crate::signals::self_checks::{SelfCheck, SelfCheckFlags};
use plantao_client::election::WRITABLE_WITHOUT_MAJORITY;
use plantao_node_raft::consensus::RaftStatus;
use std::time::{Duration, Instant};

const SILENCE_MAX: Duration = Duration::from_secs(3);

impl Gateway {
    pub(crate) fn own_gateway_self_checks(&self) -> SelfCheckFlags {
        let consensus = self.consensus();
        let condition = self.shared.parts.outages.availability();
        let writes = (condition.is_confirmed || condition.lasting < WRITABLE_WITHOUT_MAJORITY)
            && !self.requests().keyring().is_sealed()
            && consensus.disk_fault(consensus.node()).is_none();
        let web_app = self.web_app().unwrap_or_default();
        let offers = [
            (SelfCheck::ServesOwnStaff, web_app.serves_staff),
            (SelfCheck::ServesVisitors, writes && web_app.visitor_port != 0),
            (SelfCheck::CanWrite, writes),
            (SelfCheck::ServesPrograms, writes && self.shared.parts.accepts_api_tunnels),
            (SelfCheck::ReachedGateway, self.observations().probe.reached_gateway),
        ];
        SelfCheckFlags::default().with(offers)
    }

    /// Returns the self-checks that `node` last reported, or `None` if the node is silent.
    pub(super) fn self_checks_reported_by(&self, status: &RaftStatus, node: u64) -> Option<SelfCheckFlags> {
        SelfCheckFlags::reported_by(self.consensus(), status, node, SILENCE_MAX)
    }

    /// Whether `node` has just fallen silent, which [`Self::self_checks_reported_by`] believes only seconds later.
    pub(super) fn is_peer_overdue(&self, node: u64) -> bool {
        self.consensus().reachability().is_hello_overdue(node, Instant::now())
    }

    /// Lists the units that report `offer`. Voters come first, because they notice soonest that another unit has stopped.
    pub(super) fn units_reporting_flag(&self, status: &RaftStatus, offer: SelfCheck) -> Vec<u64> {
        let offers = |node: u64| self.self_checks_reported_by(status, node).is_some_and(|offers| offers.has(offer));
        let mut units = Vec::from_iter(status.members.iter().filter(|one| one.member.keyed && offers(one.id)));
        units.sort_by_key(|one| (!one.voter, one.id));
        units.into_iter().map(|one| one.id).collect()
    }

    /// Whether this node hears an off-site node, which is where the gateway's ports are served.
    pub(super) fn reaches_off_site_node(&self, status: &RaftStatus) -> bool {
        status.members.iter().any(|one| !one.member.keyed && self.self_checks_reported_by(status, one.id).is_some())
    }
}
