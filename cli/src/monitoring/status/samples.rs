//! Fixed responses: three healthy nodes, and the same cluster with one node lost.

use super::*;
use crate::golden::{SAMPLE_TIME_MS, connection_refused_cause, zone};
use crate::output::Report;
use plantao_messages::Lang;
use plantao_proto::admin::v1::{LeadPause, LeadPolicy, Urgency, warning::Scope};

fn member(node_id: u64, name: &str, site: &str, role: NodeRole) -> Member {
    Member {
        node_id,
        name: name.into(),
        site: site.into(),
        country: "BR".into(),
        medium: if name == "cofre" { "hdd" } else { "ssd" }.into(),
        peer_address: format!("10.0.0.{node_id}:7001"),
        role: role.into(),
        keyed: name != "cofre",
        matched_index: 918_204,
        last_contact_ms: (role != NodeRole::Leader).then_some(40),
        behind_ms: Some(0),
        clock_offset_ms: (role != NodeRole::Leader).then_some(i64::try_from(node_id).unwrap() - 4),
        clock_uncertainty_ms: (role != NodeRole::Leader).then_some(1),
        disk_fails: false,
        is_locked: name != "cofre",
        may_hold_old_keys: name == "jardins",
        lacks_evidence: false,
        has_stand_in: false,
    }
}

fn members() -> Vec<Member> {
    vec![
        member(1, "centro", "sp-centro", NodeRole::Leader),
        member(2, "jardins", "sp-jardins", NodeRole::Voter),
        member(3, "cofre", "campinas", NodeRole::Voter),
    ]
}

fn node_response(node_id: u64, role: NodeRole, applied_index: u64) -> GetStatusResponse {
    let members = members();
    let name = members.iter().find(|member| member.node_id == node_id).unwrap().name.clone();
    GetStatusResponse {
        cluster_id: vec![0x7f, 0x3a, 0x9c, 0x21, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16].into(),
        cluster_name: "estetica-sul".into(),
        incarnation: 1,
        node_id,
        unsealed: name != "cofre",
        engine: if name == "cofre" { "sled" } else { "fjall" }.into(),
        node_name: name,
        role: role.into(),
        term: 18,
        leader_id: 1,
        last_log_index: 918_204,
        committed_index: 918_204,
        applied_index,
        members: if role == NodeRole::Leader {
            members
        } else {
            members
                .into_iter()
                .map(|member| Member { matched_index: 0, last_contact_ms: None, behind_ms: None, ..member })
                .collect()
        },
        leader_contact_ms: 40,
        version: "0.1.0".into(),
        now_ms: SAMPLE_TIME_MS,
        certificate_not_after_ms: SAMPLE_TIME_MS + 61 * DAY_MS + 1,
        ..GetStatusResponse::default()
    }
}

/// A fault as a node reports it. `about` is the id of a member, or 0.
fn fault(code: u32, scope: Scope, about: u64, [what, remedy]: [Text; 2]) -> Warning {
    let subject = members().into_iter().find(|one| one.node_id == about).map(|one| one.name).unwrap_or_default();
    Warning {
        code,
        id: format!("{code}-{about}"),
        message: what.english(),
        help: remedy.english(),
        what: Some((&what).into()),
        remedy: Some((&remedy).into()),
        urgency: Urgency::Today.into(),
        scope: scope.into(),
        node_id: about,
        subject,
        ..Warning::default()
    }
}

fn probes(answers: Vec<Result<GetStatusResponse, &str>>) -> Vec<StatusProbe> {
    let asked = answers.into_iter().enumerate().map(|(position, answer)| StatusProbe {
        address: format!("127.0.0.1:720{position}"),
        answer: answer.map_err(str::to_owned),
    });
    asked.collect()
}

fn sample_report(lang: Lang, asked: &[StatusProbe]) -> Report {
    let zone = zone();
    ClusterStatus::merge(asked).unwrap().report(&StatusFormatter {
        lang,
        zone: &zone,
        label: "PRODUÇÃO",
        now_ms: SAMPLE_TIME_MS,
    })
}

fn healthy_probes() -> Vec<StatusProbe> {
    probes(vec![
        Ok(node_response(1, NodeRole::Leader, 918_204)),
        Ok(node_response(2, NodeRole::Voter, 918_204)),
        Ok(node_response(3, NodeRole::Voter, 918_201)),
    ])
}

fn degraded_probes() -> Vec<StatusProbe> {
    let mut leader = node_response(1, NodeRole::Leader, 918_204);
    leader.members[2].last_contact_ms = Some(41_000);
    leader.members[2].matched_index = 917_392;
    leader.members[2].behind_ms = Some(41_000);
    leader.members[1].clock_offset_ms = Some(-3_600_000);
    leader.images = Some(ImageCopies {
        images: 12,
        nodes: vec![
            NodeCopies {
                node_id: 1,
                medium: "ssd".into(),
                expected_chunks: 400,
                received_chunks: 400,
                ..NodeCopies::default()
            },
            NodeCopies {
                node_id: 3,
                medium: "hdd".into(),
                expected_chunks: 400,
                received_chunks: 389,
                backlog_chunks: 11,
                backlog_bytes: 11_000_000,
                backlog_ms: Some(88_000),
                ..NodeCopies::default()
            },
        ],
        ..ImageCopies::default()
    });
    leader.warnings = vec![Warning {
        code: 6001,
        message: "the disk is nearly full".into(),
        help: "free some space\u{1b}[2J".into(),
        ..Default::default()
    }];
    let silent = [text!("finding-member-silent", name = "cofre"), text!("finding-member-silent.fix", name = "cofre")];
    leader.warnings.push(fault(2303, Scope::Leader, 3, silent));
    let mut sealed = node_response(2, NodeRole::Voter, 918_204);
    sealed.unsealed = false;
    sealed.certificate_not_after_ms = SAMPLE_TIME_MS + 9 * DAY_MS + 1;
    sealed.warnings = vec![
        fault(2001, Scope::Unspecified, 2, [text!("finding-sealed"), text!("finding-sealed.fix")]),
        fault(
            2301,
            Scope::Unspecified,
            2,
            [text!("finding-certificate-ends", days = 9), text!("finding-certificate-ends.fix")],
        ),
    ];
    probes(vec![Ok(leader), Ok(sealed), Err(&connection_refused_cause())])
}

/// The units cannot reach each other, but the off-site node reaches both. Its report of the units' links is slightly older.
fn cut_link_probes() -> Vec<StatusProbe> {
    let mut node_probes = healthy_probes();
    for one in &mut node_probes {
        let own = one.answer.as_mut().unwrap();
        let pairs = [(1, 2), (1, 3), (2, 1), (2, 3), (3, 1), (3, 2)];
        let link = |(from, to): (u64, u64)| Link {
            from_node_id: from,
            to_node_id: to,
            reachable: from + to != 3,
            since_ms: SAMPLE_TIME_MS - if from + to == 3 { 42_000 } else { 3_600_000 } - i64::from(own.node_id != from),
            cut: from + to == 3,
            ..Link::default()
        };
        own.links = pairs.into_iter().map(link).collect();
        let what = text!("finding-link-cut", from = "centro", to = "jardins", seconds = 42, hubs = "cofre");
        let remedy = text!("finding-link-cut.fix", caller = "centro", command = "nc -vz 10.0.0.2 7001");
        own.warnings = vec![fault(2305, Scope::Anyone, 0, [what, remedy])];
    }
    let leader = node_probes[0].answer.as_mut().unwrap();
    leader.members[1].last_contact_ms = Some(42_000);
    node_probes
}

fn lost_quorum_probes() -> Vec<StatusProbe> {
    let alone = GetStatusResponse { leader_contact_ms: 41_000, ..node_response(2, NodeRole::Candidate, 918_204) };
    probes(vec![Err(&connection_refused_cause()), Ok(alone), Err(&connection_refused_cause())])
}

pub(crate) fn healthy_report(lang: Lang) -> Report {
    sample_report(lang, &healthy_probes())
}

pub(crate) fn degraded_report(lang: Lang) -> Report {
    sample_report(lang, &degraded_probes())
}

pub(crate) fn link_cut(lang: Lang) -> Report {
    sample_report(lang, &cut_link_probes())
}

pub(crate) fn no_quorum(lang: Lang) -> Report {
    sample_report(lang, &lost_quorum_probes())
}

#[test]
fn check_exit_code_distinguishes_healthy_degraded_and_no_quorum() {
    let exit = |asked: &[StatusProbe]| ClusterStatus::merge(asked).unwrap().exit_code();
    assert_eq!(exit(&healthy_probes()), Exit::Done);
    assert_eq!(exit(&degraded_probes()), Exit::Degraded);
    assert_eq!(exit(&lost_quorum_probes()), Exit::NoLeader);
    assert_eq!(exit(&cut_link_probes()), Exit::Degraded);
    assert!(ClusterStatus::merge(&probes(vec![Err("x")])).is_none());
    assert_eq!(ClusterStatus::merge(&healthy_probes()).unwrap().failure_margin(), Some(1));
    assert_eq!(ClusterStatus::merge(&degraded_probes()).unwrap().failure_margin(), Some(0));
    assert_eq!(ClusterStatus::merge(&lost_quorum_probes()).unwrap().failure_margin(), None);
}

#[test]
fn membership_plan_and_status_agree_on_failure_margin() {
    let spare = |asked: &[StatusProbe], node_id, to: Standing| {
        ClusterStatus::merge(asked)
            .unwrap()
            .with_member_changes(&[MemberChange { node_id, to: to.into() }])
            .failure_margin()
    };
    let after = [Standing::Voter, Standing::Learner, Standing::Removed].map(|to| spare(&healthy_probes(), 3, to));
    assert_eq!(after, [Some(1), Some(0), Some(0)]);
    assert_eq!(
        spare(&cut_link_probes(), 3, Standing::Voter),
        Some(0),
        "all three answer, but two of them depend on the third"
    );
    let mut serviced = healthy_probes();
    serviced[0].answer.as_mut().unwrap().lead = Some(LeadPolicy { maintained_node_id: 2, ..LeadPolicy::default() });
    assert_eq!(spare(&serviced, 3, Standing::Voter), Some(0), "a node under maintenance counts as switched off");
}

#[test]
fn cli_keeps_a_needed_relay_only_for_a_leader_that_cannot() {
    let unguarded = |format_level_max| {
        let mut node_probes = cut_link_probes();
        node_probes[0].answer.as_mut().unwrap().format_level_max = format_level_max;
        let status = ClusterStatus::merge(&node_probes).unwrap();
        [2, 3].map(|node| status.is_unguarded_relay(node))
    };
    assert_eq!([unguarded(7), unguarded(8)], [[false, true], [false, false]]);
}

#[test]
fn node_that_the_leader_hears_is_not_reported_as_silent() {
    let mut node_probes = healthy_probes();
    node_probes[2].answer = Err("timed out".into());
    let warnings = ClusterStatus::merge(&node_probes).unwrap().warnings();
    assert!(
        matches!(&warnings[..], [only] if only.english().contains("does not answer this computer")),
        "{warnings:?}"
    );
}

#[test]
fn silent_nodes_are_not_listed_again_by_their_addresses() {
    let asked = probes(vec![
        Err(&connection_refused_cause()),
        Ok(node_response(2, NodeRole::Candidate, 918_204)),
        Err(&connection_refused_cause()),
    ]);
    let warnings = ClusterStatus::merge(&asked).unwrap().warnings();
    let silent =
        Vec::from_iter(warnings.iter().map(|line| line.english()).filter(|line| line.contains("does not answer")));
    assert!(matches!(&silent[..], [one, other] if one.contains("centro") && other.contains("cofre")), "{silent:?}");
}

// `resume` and `switchover` need a leader, and no node is down, so the usual remedies do not apply.
#[test]
fn paused_leaderless_status_names_the_electable_node() {
    let report_after = |change: &dyn Fn(&mut [GetStatusResponse; 2])| {
        let mut own = [node_response(2, NodeRole::Candidate, 918_204), node_response(3, NodeRole::Candidate, 918_204)];
        for one in &mut own {
            (one.leader_id, one.leader_contact_ms) = (0, 41_000);
            let pause = LeadPause { until_ms: SAMPLE_TIME_MS + 3_600_000, ..LeadPause::default() };
            one.lead = Some(LeadPolicy { pause: Some(pause), ..LeadPolicy::default() });
        }
        change(&mut own);
        let [jardins, cofre] = own;
        let status =
            ClusterStatus::merge(&probes(vec![Err(&connection_refused_cause()), Ok(jardins), Ok(cofre)])).unwrap();
        Lang::En.say(&status.warnings()[0])
    };
    assert!(report_after(&|_| {}).contains("plantao failover --to jardins"), "{}", report_after(&|_| {}));
    let longer = report_after(&|own| own[1].last_log_index += 1);
    assert!(longer.contains("--to cofre"), "{longer}");
    let stuck = report_after(&|own| own[0].members[2].matched_index = 918_204);
    assert!(stuck.contains("--to cofre"), "{stuck}");
    let drained =
        report_after(&|own| own.iter_mut().for_each(|one| one.lead.as_mut().unwrap().drained_node_ids = vec![2]));
    assert!(drained.contains("--to cofre"), "{drained}");
    let over = report_after(&|own| own.iter_mut().for_each(|one| one.lead = None));
    assert!(!over.contains("failover"), "{over}");
}

#[test]
fn status_stops_saying_electing_when_the_nodes_report_a_fault() {
    let is_electing = |silent_ms: u64| {
        let candidate = |id: u64| GetStatusResponse {
            leader_id: 0,
            leader_contact_ms: silent_ms,
            uptime_ms: 60_000,
            ..node_response(id, NodeRole::Candidate, 918_204)
        };
        let asked = probes(vec![Err("timed out"), Ok(candidate(2)), Ok(candidate(3))]);
        ClusterStatus::merge(&asked).unwrap().is_electing()
    };
    assert_eq!([4_000, 6_000].map(is_electing), [true, false]);
}

#[test]
fn merged_status_ignores_a_deposed_leader() {
    let mut node_probes = healthy_probes();
    let mut deposed = node_response(3, NodeRole::Leader, 918_000);
    deposed.term = 17;
    node_probes[2].answer = Ok(deposed);
    let status = ClusterStatus::merge(&node_probes).unwrap();
    assert_eq!(status.leader, Some(Leader { id: 1, name: "centro".into(), term: 18 }));
    assert_eq!(status.nodes[2].role(&status), NodeRole::Voter);
    assert_eq!(status.find_member("jardins").unwrap().node_id, 2);
    assert_eq!(status.find_member("3").unwrap().name, "cofre");
    assert!(status.find_member("moema").is_none());
}

#[test]
fn stale_status_names_its_source_node() {
    let mut status = ClusterStatus::merge(&healthy_probes()).unwrap();
    assert_eq!(status.describe_view_source(), None);
    status.stale = true;
    assert!(status.describe_view_source().is_some());
}

#[test]
fn voter_not_proven_to_store_entries_reduces_failure_margin() {
    let mut node_probes = healthy_probes();
    let claim = |node_id, subject: &str| Claim {
        kind: "saves".into(),
        node_id,
        subject: subject.into(),
        state: 1,
        age_ms: 900,
        ..Default::default()
    };
    let stuck = Claim { state: 2, weight: 1, what: Some((&text!("finding-not-current")).into()), ..claim(3, "cofre") };
    for own in node_probes.iter_mut().flat_map(|one| &mut one.answer) {
        own.claims = vec![claim(1, "centro"), claim(2, "jardins"), stuck.clone()];
        own.members[2].lacks_evidence = true;
    }
    let status = ClusterStatus::merge(&node_probes).unwrap();
    assert_eq!((status.failure_margin(), status.exit_code()), (Some(0), Exit::Degraded));
    assert_eq!(
        status.claims_table(Lang::En)[2..4],
        [
            "● It saves  centro, jardins  yes, checked 1 s ago",
            "■ It saves  cofre            NO, for 1 s: answers, but is not storing current changes",
        ]
    );
}

#[test]
fn without_a_leader_only_a_slow_disk_reduces_the_failure_margin() {
    let spare = |cause: &str| {
        let claim = Claim { kind: "saves".into(), node_id: 3, state: 2, cause: cause.into(), ..Default::default() };
        let answer = |id| {
            let mut own = GetStatusResponse { leader_id: 0, ..node_response(id, NodeRole::Candidate, 918_204) };
            own.members.iter_mut().for_each(|member| member.lacks_evidence = true);
            Ok(GetStatusResponse { claims: vec![claim.clone()], ..own })
        };
        ClusterStatus::merge(&probes(Vec::from([1, 2, 3].map(answer)))).unwrap().failure_margin()
    };
    assert_eq!([spare("NO_MAJORITY"), spare("SLOW_DISK")], [Some(1), Some(0)]);
}
