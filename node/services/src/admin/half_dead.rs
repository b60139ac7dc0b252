//! The warnings in `status` about degraded servers, which respond but cannot work: their disks, names, clocks, leases and relay.

use crate::monitoring::links;
use crate::monitoring::warnings::Raised;
use plantao_client_core::transport::names;
use plantao_domain::certificates::{Lease, Validity};
use plantao_domain::rows;
use plantao_node_data::requests::Requests;
use plantao_node_raft::consensus::{DiskFault, Status};
use plantao_text::warnings as table;

pub(super) fn warnings(requests: &Requests, status: &Status, raised: &mut Raised) {
    let consensus = requests.consensus();
    for member in &status.members {
        let (name, address) = (&member.member.name, &member.member.peer_address);
        // The warning about a nearly full disk also covers a full disk.
        if let Some(fault) = consensus.disk_fault(member.id).filter(|fault| *fault != DiskFault::Full) {
            let row = if fault == DiskFault::Hangs { table::DISK_HANGS } else { table::DISK_REFUSES };
            raised.add(row.with([name]));
        }
        if consensus.only_relays(member.id) {
            raised.add(table::HUB_STOOD_IN.with([name]));
        }
        if consensus.reachability().silent_for(member.id).is_none() {
            continue;
        }
        if names::has_failed(address) {
            raised.add(table::NAME_FAILS.with([address, name]));
        }
        if status.leads() && has_lapsed(requests, member.id) {
            raised.add(table::LEASE_LAPSED.with([name]));
        }
    }
    if status.leads() && consensus.writes_stall() {
        let sound = |id: &u64| !consensus.stores_nothing(*id) && links::answers(consensus, *id);
        let voters = Vec::from_iter(status.members.iter().filter(|member| member.voter).map(|member| member.id));
        let storing = voters.iter().filter(|id| sound(id)).count();
        raised.add(table::WRITES_STALL.with([&storing, &voters.len()]));
    }
    if let Some(hub) = consensus.reachability().lost_relay().filter(|_| status.leader.is_none()) {
        raised.add(table::HUB_LOST.with([&links::name(status, hub), &hub]));
    }
    if let Some(behind) = consensus.clock_behind() {
        raised.add(table::CLOCK_BEHIND.with([&(behind.as_secs() / 60)]));
    }
}

/// Whether the node's certificate lease has lapsed. Returns `false` on a read error, because unreadable rows stop the node.
fn has_lapsed(requests: &Requests, node: u64) -> bool {
    let view = &**requests.state();
    let (Ok(clock), Ok(all)) = (rows::lease_clock(view), rows::certificates(view)) else { return false };
    let ending = format!("/node/{node}");
    let own =
        all.iter().filter(|row| row.certificate.lease == Lease::Node && row.certificate.identity.ends_with(&ending));
    let validities = Vec::from_iter(own.map(|row| row.validity(&clock)));
    validities.contains(&Validity::Lapsed) && !validities.contains(&Validity::Valid)
}
