//! Checks the cluster as this node sees it: the majority, the voters, the links, the clocks and the members' identities. The
//! functions are pure.

use super::facts::{ClusterFacts, MemberFacts};
use crate::health::claims::causes::{self, CROWDED_SITE, DISK_LOW, FEW_VOTERS, ONE_HUB, PAUSED};
use crate::signals::finding::{Finding, Severity, Urgency, kinds};
use crate::signals::links;
use plantao_client::election::ELECTION_TIME_MAX;
use plantao_messages::notices::ProblemNotice;
use plantao_node_raft::consensus::{Link, Objection, Suspension};
use plantao_node_raft::transport::RouteKind;
use plantao_node_store::storage::metadata::starts::LostData;
use plantao_text::text;
use std::collections::BTreeSet;
use std::time::Duration;

/// A link that fails in one direction for this long has not merely lost a call.
const ONE_WAY_AFTER: Duration = Duration::from_secs(5);
/// A clock offset is reported above half of the tolerated skew, or above this limit if that is less.
const CLOCK_DRIFT_MAX: Duration = Duration::from_secs(1);
/// A member that does not keep up is reported as behind above this number of entries. The smaller limits of a promotion and of a
/// command that waits for a node say when that step may go on, and report no fault.
const BEHIND_ABOVE_ENTRIES: u64 = 1_000;

kinds! {
    NO_LEADER(): Fault(Today) => {
        code: code::UNAVAILABLE, check: "D12 lost", claim: Some(Saves), is_symptom: true, mail: Separately,
        task: tasks::NO_LINK,
    };
    MAJORITY_LOST(name): Fault(Unconfirmed) => {
        claim: Some(Saves), scope: Leader, id: "no-majority", mail: Separately, task: tasks::NO_MAJORITY,
    };
    LEADERLESS_IN_PAUSE(): Fault(Unconfirmed) => {
        check: "D36 paused", claim: Some(Saves), scope: Leader, id: "paused", mail: Separately, task: tasks::FAILOVER_PAUSED,
    };
    HUB_LOST(name, number): Fault(Unconfirmed) => {
        code: code::RELAY_LOST, claim: Some(Saves), scope: Leader,
        checksum_of: "{name}doesnotanswer,andthisnodereachedothersonlythroughit", mail: Separately,
        task: tasks::NO_RELAY,
    };
    WRITES_STALL(storing, voters): Fault(Stopped) => {
        code: code::WRITES_STALL, claim: Some(Saves), scope: Anyone,
        checksum_of: "writesarenotconfirmed;ofvotersanswerandhaveasounddisk", mail: Separately,
        task: tasks::CANNOT_STORE,
    };
    NO_UNIT(): Fault(Stopped) => { scope: Leader, id: "no-unit", task: tasks::NO_UNIT };
    QUORUM_OK(leader, sound, voters): Passed => { check: "D12 ok", scope: Leader };
    QUORUM_EDGE(leader, sound, voters): Effect => { check: "D12 edge", scope: Leader };
    HUB_OF_SOME(name, others): Limit => { check: "D12 hub-of-some", scope: Leader, task: tasks::ONE_RELAY };

    VOTERS_OK(count, spare): Passed => { check: "D36 ok", scope: Leader };
    VOTERS_UNWELL(count, spare): Effect => { check: "D36 silent", scope: Leader };
    EVEN_VOTERS(count, fewer, name): Task(Soon) => {
        check: "D36 even", scope: Leader, id: "even-voters", settle: Accept, task: tasks::PLAIN_FINDING,
    };
    PLACES_OK(sites, media): Passed => { check: "D37 ok", scope: Leader };
    ONE_MEDIUM(medium): Task(Risk) => { check: "D37 one-medium", scope: Leader, task: tasks::PLAIN_FINDING };

    MEMBER_BEHIND(name, count): Fault(Soon) => {
        code: code::MEMBER_BEHIND, claim: Some(Spare), scope: Leader, checksum_of: "{name}isentriesbehind",
        mail: NotSent, task: tasks::CATCHING_UP,
    };
    NAME_FAILS(address, name): Fault(Today) => { code: code::NAME_FAILS, claim: Some(Spare), task: tasks::NO_LINK };
    LEASE_LAPSED(name): Fault(Today) => {
        code: code::LEASE_LAPSED, claim: Some(Saves), scope: Leader,
        checksum_of: "{name}wasawayforsolongthatitsleasehaslapsed,anditisrefused", mail: Sent,
        can_work: can_work::IN_OTHER_UNITS, task: tasks::RENEW_CERTIFICATES,
    };

    REACHED_OK(count): Passed => { check: "D11 ok" };
    REACHED_NOT(name): Effect => { check: "D11 not" };
    REACHED_UNKNOWN(): Unknown => { check: "D11 unknown" };
    LINKS_OK(): Passed => { check: "D13 ok", scope: Leader };
    LINK_CUT(from, to, seconds, ends, hubs, caller, command): Fault(Today) => {
        code: code::LINK_CUT, check: "D13 cut", claim: Some(Saves), scope: Anyone,
        checksum_of: "{from}and{to}havenotreachedeachotherfors,thoughbothareup", mail: Sent, topic: "link-{ends}",
        notice: Some(cut_link_notice), task: tasks::NO_LINK,
    };
    LINK_HALF_CUT(from, to, seconds, ends, hubs, caller, command): Fault(Today) => {
        code: code::LINK_CUT, check: "D13 cut", claim: Some(Saves), scope: Anyone,
        checksum_of: "{from}hasnotreached{to}fors,thoughbothareup", mail: Sent, topic: "link-{ends}",
        notice: Some(cut_link_notice), task: tasks::NO_LINK,
    };

    CLOCK_OK(count, ms): Passed => { check: "D01 ok", scope: Leader };
    CLOCK_OFF(name, ms, limit): Fault(Today) => { check: "D01 off", scope: Leader, task: tasks::WRONG_CLOCK };
    CLOCK_DRIFTS(name, ms): Fault(Soon) => { check: "D01 drifts", scope: Leader, task: tasks::WRONG_CLOCK };
    CLOCK_UNKNOWN(): Unknown => { check: "D01 unknown", scope: Leader };
    TIME_AHEAD(by, until): Fault(Soon) => {
        code: code::TIME_AHEAD, check: "D01 ahead", scope: Leader,
        checksum_of: "thenetwork'stimeis{by}aheadoftheclocks,until{until};writesgoon", task: tasks::WRONG_CLOCK,
    };

    IDENTITY_OK(): Passed => { check: "D24 ok" };
    OLD_COPY_STARTED(remedy): Fault(Today) => {
        code: code::OLD_COPY_STARTED, check: "D24 old-copy", claim: Some(Saves),
    };
    OLD_COPY_ENDS_EARLY(has, had, remedy): Fault(Today) => {
        code: code::OLD_COPY_STARTED, check: "D24 old-copy", claim: Some(Saves),
    };
    OLD_COPY_LACKS_VOTE(remedy): Fault(Today) => {
        code: code::OLD_COPY_STARTED, check: "D24 old-copy", claim: Some(Saves),
    };
    TWIN_RUNS(address): Fault(Today) => { code: code::TWIN_RUNS, check: "D24 twice", claim: Some(Saves) };
    OUTVOTED(): Fault(Today) => { code: code::OUTVOTED, check: "D24 keep", claim: Some(Saves) };
    OLD_COPY_REFUSED(old, address, remedy): Fault(Today) => {
        code: code::OLD_COPY_STARTED, claim: Some(Spare), scope: Anyone, id: "old-copy-{old}",
    };
    TWIN_REFUSED(name, first, second): Fault(Today) => { code: code::TWIN_RUNS, scope: Anyone, id: "twin-{name}" };
}

pub(super) fn check_cluster(cluster: &ClusterFacts, findings: &mut Vec<Finding>) {
    for check in [
        check_work_stopped,
        check_quorum,
        check_voters,
        check_sites,
        check_members,
        check_reachability,
        check_cut_links,
        check_clocks,
        check_suspension_and_refusals,
    ] {
        check(cluster, findings);
    }
}

/// Finds why the clinic cannot work as usual.
fn check_work_stopped(cluster: &ClusterFacts, findings: &mut Vec<Finding>) {
    findings.extend(cluster.leader.is_none().then(|| NO_LEADER.finding()));
    findings.extend(cluster.full_disks.clone());
    let has_lasted = cluster.lasting >= ELECTION_TIME_MAX;
    let unconfirmed = if cluster.writes_stall && cluster.leader == Some(cluster.own_id) {
        let storing = cluster.voters().filter(|voter| voter.is_healthy).count();
        return findings.push(WRITES_STALL.with([&storing, &cluster.voters().count()]));
    } else if let Some(relay) = cluster.lost_relay.filter(|_| cluster.leader.is_none()) {
        HUB_LOST.with([&cluster.name_of(relay), &relay])
    } else if cluster.is_confirmed || !has_lasted || cluster.writes_stall {
        let lacks_unit = cluster.is_confirmed && has_lasted && !cluster.may_any_unit_decrypt;
        return findings.extend(lacks_unit.then(|| NO_UNIT.finding()));
    } else if cluster.is_paused {
        LEADERLESS_IN_PAUSE.finding()
    } else {
        MAJORITY_LOST.with([&cluster.name_of(cluster.own_id)])
    };
    let urgency = if cluster.refuses_provisional_work { Urgency::Stopped } else { Urgency::Unconfirmed };
    findings.push(Finding { severity: Severity::Fault(urgency), ..unconfirmed });
}

fn check_quorum(cluster: &ClusterFacts, findings: &mut Vec<Finding>) {
    let Some(leader) = cluster.leader.map(|leader| cluster.name_of(leader)) else { return };
    let voters = cluster.voters().count();
    let sound = cluster.voters().filter(|voter| voter.is_healthy).count();
    // During a cut, a relay is part of that fault and not of the layout.
    let relay = cluster.relays.first().filter(|_| cluster.links.iter().all(|link| !link.is_cut));
    findings.push(match relay.map(|relay| (cluster.name_of(relay.node), &relay.cut_off_nodes)) {
        _ if sound < voters && sound <= voters / 2 + 1 => QUORUM_EDGE.with([&leader, &sound, &voters]),
        None => QUORUM_OK.with([&leader, &sound, &voters]),
        Some((name, None)) => ONE_HUB.with([&name]),
        Some((name, Some(others))) => HUB_OF_SOME.with([&name, &joined_member_names(cluster, others.iter().copied())]),
    });
}

fn check_voters(cluster: &ClusterFacts, findings: &mut Vec<Finding>) {
    let count = cluster.voters().count();
    let spare = cluster.spare.unwrap_or(0);
    let is_well = |voter: &MemberFacts| voter.is_healthy && voter.is_heard;
    findings.push(if cluster.voters().all(is_well) { VOTERS_OK } else { VOTERS_UNWELL }.with([&count, &spare]));
    let learner = cluster.members.iter().find(|member| !member.is_voter && member.is_heard);
    if count > 0 && count.is_multiple_of(2) && (count > 2 || learner.is_some()) {
        findings.push(EVEN_VOTERS.with([&count, &(count - 1), &learner.map_or("", |learner| &learner.name)]));
    }
    findings.extend((count < 3).then(|| FEW_VOTERS.finding()));
    let is_leaderless = findings.iter().any(|one| one.is_of_kind(&LEADERLESS_IN_PAUSE));
    findings.extend(cluster.is_paused.then(|| Finding { is_hidden: is_leaderless, ..PAUSED.finding() }));
}

fn check_sites(cluster: &ClusterFacts, findings: &mut Vec<Finding>) {
    let sites = BTreeSet::from_iter(cluster.voters().map(|voter| &voter.site));
    let media = Vec::from_iter(BTreeSet::from_iter(cluster.members.iter().map(|member| &member.medium)));
    findings.push(PLACES_OK.with([&sites.len(), &media.len()]));
    findings.extend(cluster.crowded_site.iter().map(|site| CROWDED_SITE.with([site])));
    if let ([medium], 3..) = (media.as_slice(), cluster.members.len()) {
        findings.push(ONE_MEDIUM.with([medium]));
    }
}

fn check_members(cluster: &ClusterFacts, findings: &mut Vec<Finding>) {
    for member in &cluster.members {
        let name = &member.name;
        let disk = member.disk.map(|fault| causes::disk_finding(fault, name));
        let low = (member.is_disk_low && disk.as_ref().is_none_or(|it| !it.is_of_kind(&DISK_LOW)))
            .then(|| DISK_LOW.with([name]));
        let behind = member.lag.filter(|lag| *lag > BEHIND_ABOVE_ENTRIES).map(|lag| MEMBER_BEHIND.with([name, &lag]));
        let lapsed = member.has_lapsed_lease.then(|| LEASE_LAPSED.with([name]));
        findings.extend([disk, low, behind, lapsed].into_iter().flatten().map(|one| one.about(member.id, name)));
        findings.extend(member.has_failed_lookup.then(|| NAME_FAILS.with([&member.address, name])));
    }
}

fn check_reachability(cluster: &ClusterFacts, findings: &mut Vec<Finding>) {
    let to_us = || cluster.links.iter().filter(|link| link.to == cluster.own_id);
    if to_us().count() == 0 && cluster.members.len() > 1 {
        return findings.push(REACHED_UNKNOWN.finding());
    }
    findings.push(REACHED_OK.with([&to_us().filter(|link| link.reachable).count()]));
    // The other direction works, so neither that node nor the link is down.
    let we_reach =
        |node| cluster.links.iter().any(|link| (link.from, link.to, link.reachable) == (cluster.own_id, node, true));
    let failing = to_us().filter(|link| !link.reachable && link.state_age >= ONE_WAY_AFTER && we_reach(link.from));
    findings.extend(failing.map(|link| REACHED_NOT.with([&cluster.name_of(link.from)])));
}

fn check_cut_links(cluster: &ClusterFacts, findings: &mut Vec<Finding>) {
    findings.push(LINKS_OK.finding());
    let is_heard = |node| cluster.member(node).is_some_and(|member| member.is_heard);
    // The last reports of a frozen node can make its links look cut.
    for (link, is_mutual) in
        links::cut_link_pairs(&cluster.links).filter(|(link, _)| is_heard(link.from) && is_heard(link.to))
    {
        let (from, to) = (link.from, link.to);
        // Calling the address of a node behind NAT would test nothing.
        let is_called =
            |node| cluster.links.iter().any(|it| it.to == node && it.reachable && it.route == RouteKind::Direct);
        let (caller, called) = if is_mutual && !is_called(to) && is_called(from) { (to, from) } else { (from, to) };
        let cut = if is_mutual { LINK_CUT } else { LINK_HALF_CUT }.with([
            &cluster.name_of(from),
            &cluster.name_of(to),
            &link.state_age.as_secs(),
            &format!("{}-{}", from.min(to), from.max(to)),
            &joined_member_names(cluster, cluster.relays.iter().map(|relay| relay.node)),
            &cluster.name_of(caller),
            &listener_test_command(cluster.member(called).map_or("", |member| &member.address)),
        ]);
        // The cut explains why an end that the leader reaches over no route does not save.
        let is_lost = |own: &&Link| {
            Some(own.from) == cluster.leader && !own.reachable && [[from, to], [to, from]].contains(&[own.from, own.to])
        };
        let stranded = cluster.links.iter().find(is_lost).map(|own| own.to);
        findings.push(stranded.map_or(cut.clone(), |node| cut.about(node, &cluster.name_of(node))));
    }
}

fn cut_link_notice(cut: &Finding) -> ProblemNotice {
    let stranded = Some(cut.subject.as_str()).filter(|name| !name.is_empty());
    ProblemNotice::cut_link([&cut.named_value("from"), &cut.named_value("to")], stranded, &cut.named_value("hubs"))
}

/// Returns a command that tests a listener from another computer. Somebody will paste it, so it accepts only a plain address.
pub(super) fn listener_test_command(address: &str) -> String {
    let plain = |host: &str| host.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | ':'));
    match address.rsplit_once(':').map(|(host, port)| (host.trim_matches(['[', ']']), port)) {
        Some((host, port)) if plain(host) && plain(port) => format!("nc -vz {host} {port}"),
        _ => "plantao status -o wide".to_owned(),
    }
}

fn check_clocks(cluster: &ClusterFacts, findings: &mut Vec<Finding>) {
    let limit = cluster.clock_skew_max;
    let mut widest = (cluster.members.len() <= 1).then_some(Duration::ZERO);
    for member in &cluster.members {
        let Some((offset_ms, uncertainty)) = member.clock else { continue };
        // The part of the offset that latency could explain does not count.
        let certain = Duration::from_millis(offset_ms.unsigned_abs()).saturating_sub(uncertainty);
        widest = widest.max(Some(certain));
        let name = &member.name;
        if certain > limit {
            findings.push(CLOCK_OFF.with([name, &offset_ms, &limit.as_millis()]).about(member.id, name));
        } else if certain > (limit / 2).min(CLOCK_DRIFT_MAX) {
            findings.push(CLOCK_DRIFTS.with([name, &offset_ms]).about(member.id, name));
        }
    }
    let count = 1 + cluster.members.iter().filter(|member| member.clock.is_some()).count();
    findings.push(widest.map_or(CLOCK_UNKNOWN.finding(), |widest| CLOCK_OK.with([&count, &widest.as_millis()])));
    findings.extend(cluster.time_ahead.map(|it| TIME_AHEAD.with([&it.amount_text(), &it.format_catch_up_time()])));
}

/// Finds why this node takes no part in the cluster, and which peers it refuses. `consensus` decides both.
fn check_suspension_and_refusals(cluster: &ClusterFacts, findings: &mut Vec<Finding>) {
    // Without a leader, the node `keep` has the entries that the rolled-back node `old` lacks.
    let rejoin = |old: u64, keep: u64| match cluster.leader.is_some() || cluster.peer_hears_leader {
        true => text!("service-add-again-as-new-member", old = cluster.name_of(old)),
        false => text!("service-start-nodes-switched-off", keep = cluster.name_of(keep), cluster = cluster.name),
    };
    findings.push(match &cluster.suspension {
        None => IDENTITY_OK.finding(),
        Some(Suspension::Twice { address }) => TWIN_RUNS.with([address]),
        Some(Suspension::Outvoted) => OUTVOTED.finding(),
        Some(Suspension::RolledBack(rolled_back)) => {
            let remedy = rejoin(cluster.own_id, rolled_back.told_by);
            match rolled_back.lacks {
                LostData::Start => OLD_COPY_STARTED.with([&remedy]),
                LostData::Entries { had, has } => OLD_COPY_ENDS_EARLY.with([&has, &had, &remedy]),
                LostData::Vote => OLD_COPY_LACKS_VOTE.with([&remedy]),
            }
        }
    });
    for refused in &cluster.refused {
        let name = cluster.name_of(refused.node);
        let at = &refused.address;
        findings.push(match &refused.objection {
            Objection::RolledBack(_) => OLD_COPY_REFUSED.with([&name, at, &rejoin(refused.node, cluster.own_id)]),
            Objection::Twice { address } => TWIN_REFUSED.with([&name, &address, &at]),
        });
    }
}

fn joined_member_names(cluster: &ClusterFacts, nodes: impl Iterator<Item = u64>) -> String {
    Vec::from_iter(nodes.map(|node| cluster.name_of(node))).join(", ")
}
