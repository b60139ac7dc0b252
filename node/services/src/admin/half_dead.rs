//! The warnings in `status` about machines that answer and cannot work: their disks, names, clocks, leases and hub.

use crate::links;
use plantao_client_core::transport::names;
use plantao_domain::certificates::{Lease, Validity};
use plantao_domain::rows;
use plantao_node_data::requests::Requests;
use plantao_node_raft::consensus::{DiskFault, Status};

/// Calls `warn` with code, message and remedy.
pub(super) fn warnings(requests: &Requests, status: &Status, warn: &mut dyn FnMut(u32, String, &str)) {
    let consensus = requests.consensus();
    for member in &status.members {
        let (name, address) = (&member.member.name, &member.member.peer_address);
        // A full disk has the warning of a nearly full one.
        if let Some(fault) = consensus.disk_fault(member.id).filter(|fault| *fault != DiskFault::Full) {
            warn(
                2308,
                format!("the disk of {name} {}: that node stores nothing, and is no spare", fault.verb()),
                "look for disk errors on that computer: journalctl -k; its node goes on by itself when the disk works again",
            );
        }
        if consensus.only_relays(member.id) {
            let help = format!("finish its replacement: plantao member replace {name} --invite --reason lost");
            warn(2314, format!("another computer only relays in place of {name}"), &help);
        }
        if consensus.reachability().silent_for(member.id).is_none() {
            continue;
        }
        if names::has_failed(address) {
            warn(
                2310,
                format!("this node cannot look up {address}, the name of {name}"),
                "check this computer's name servers (resolvectl status), and the DNS record of that name",
            );
        }
        if status.leads() && has_lapsed(requests, member.id) {
            let help = format!("bring it back as a new member: plantao member replace {name} --invite --reason lease");
            warn(2313, format!("{name} was away for so long that its lease has lapsed, and it is refused"), &help);
        }
    }
    if status.leads() && consensus.writes_stall() {
        let sound = |id: &u64| !consensus.stores_nothing(*id) && links::answers(consensus, *id);
        let voters = Vec::from_iter(status.members.iter().filter(|member| member.voter).map(|member| member.id));
        let storing = voters.iter().filter(|id| sound(id)).count();
        warn(
            2309,
            format!("writes are not confirmed; {storing} of {} voters answer and have a sound disk", voters.len()),
            "mend the disks and start the nodes that the other warnings name; units with a sound disk work provisionally",
        );
    }
    if let Some(hub) = consensus.reachability().lost_relay().filter(|_| status.leader.is_none()) {
        let help = format!(
            "check this unit's internet, then bring it back; if it is lost, plantaod relay on a new public machine replaces node {hub}; do not use quorum recover"
        );
        warn(
            2314,
            format!("{} does not answer, and this node reached others only through it", links::name(status, hub)),
            &help,
        );
    }
    if let Some(behind) = consensus.clock_behind() {
        warn(
            2312,
            format!("the clock of this computer is behind by at least {} min", behind.as_secs() / 60),
            "set it (timedatectl), and replace its battery if that happens after each power cut",
        );
    }
}

/// Rows that cannot be read say nothing, because they stop the node.
fn has_lapsed(requests: &Requests, node: u64) -> bool {
    let view = &**requests.state();
    let (Ok(clock), Ok(all)) = (rows::lease_clock(view), rows::certificates(view)) else { return false };
    let ending = format!("/node/{node}");
    let own =
        all.iter().filter(|row| row.certificate.lease == Lease::Node && row.certificate.identity.ends_with(&ending));
    let validities = Vec::from_iter(own.map(|row| row.validity(&clock)));
    validities.contains(&Validity::Lapsed) && !validities.contains(&Validity::Valid)
}
