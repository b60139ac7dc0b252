//! Fixed responses for golden files and tests: a healthy cluster, and a cluster with several faults.

use super::client_checks::{CallerCertificate, ClockSample, Diagnostics, NodeDiagnosis};
use super::*;
use crate::golden::SAMPLE_TIME_MS;
use plantao_proto::admin::v1::{DiagnoseResponse, GetStatusResponse, Member, NodeRole, Warning};

fn check(id: &str, case: &str, verdict: CheckVerdict, values: &[&str], seen: &str, help: &str) -> Check {
    Check {
        id: id.into(),
        case: case.into(),
        verdict: verdict.into(),
        seen: seen.into(),
        help: help.into(),
        values: values.iter().map(|value| (*value).to_owned()).collect(),
        finding: None,
    }
}

fn member(node_id: u64, name: &str, medium: &str) -> Member {
    Member {
        node_id,
        name: name.into(),
        site: format!("sp-{name}"),
        medium: medium.into(),
        role: if node_id == 1 { NodeRole::Leader } else { NodeRole::Voter }.into(),
        ..Member::default()
    }
}

fn node(node_id: u64, name: &str, checks: Vec<Check>) -> NodeDiagnosis {
    let members = vec![member(1, "centro", "ssd"), member(2, "jardins", "ssd"), member(3, "cofre", "hdd")];
    let role = members.iter().find(|member| member.node_id == node_id).unwrap().role();
    NodeDiagnosis {
        address: format!("10.0.0.{node_id}:7401"),
        answer: Ok(DiagnoseResponse {
            node_id,
            node_name: name.into(),
            version: "0.1.0".into(),
            now_ms: SAMPLE_TIME_MS,
            checks,
            took_ms: 9,
        }),
        status: Some(GetStatusResponse {
            cluster_id: vec![7; 16].into(),
            cluster_name: "estetica-sul".into(),
            node_id,
            node_name: name.into(),
            role: role.into(),
            term: 18,
            members,
            ..GetStatusResponse::default()
        }),
        clock: Some(ClockSample {
            sent_ms: SAMPLE_TIME_MS,
            received_ms: SAMPLE_TIME_MS + 4,
            node_time_ms: SAMPLE_TIME_MS + 5,
        }),
    }
}

fn passed_check(subject: &str) -> Check {
    let what = text!("finding-space-ok", percent = 41, free = "120 GB");
    with_finding_and_remedy(
        check("D02", "ok", CheckVerdict::Ok, &["41", "120 GB"], "", ""),
        subject,
        &what,
        &Text::default(),
    )
}

fn with_finding_and_remedy(check: Check, subject: &str, what: &Text, remedy: &Text) -> Check {
    let (seen, help) = (what.english(), remedy.english());
    let finding = Warning {
        message: seen.clone(),
        help: help.clone(),
        what: Some(what.into()),
        remedy: Some(remedy.into()),
        subject: subject.into(),
        ..Warning::default()
    };
    Check { finding: Some(finding), seen, help, ..check }
}

fn healthy_diagnostics() -> Diagnostics {
    Diagnostics {
        now_ms: SAMPLE_TIME_MS,
        nodes: vec![
            node(1, "centro", vec![passed_check("centro")]),
            node(2, "jardins", vec![passed_check("jardins")]),
            node(3, "cofre", vec![passed_check("cofre")]),
        ],
        public: vec![("10.0.0.1:7400".into(), Ok(()))],
        credentials: vec![CallerCertificate {
            file: "op.crt".into(),
            not_after: SAMPLE_TIME_MS / 1_000 + 61 * 86_400,
            renewal_due: SAMPLE_TIME_MS / 1_000 + 30 * 86_400,
            key_mode: 0o600,
        }],
        keys_outside_key_store: Some(Vec::new()),
    }
}

fn faulty_diagnostics() -> Diagnostics {
    let mut diagnostics = healthy_diagnostics();
    let (what, remedy) = (text!("finding-disk-memory", system = "tmpfs"), text!("finding-disk-memory.fix"));
    let memory = with_finding_and_remedy(
        check("D05", "memory", CheckVerdict::Bad, &["tmpfs"], "", ""),
        "jardins",
        &what,
        &remedy,
    );
    let newer =
        check("D99", "new", CheckVerdict::Attention, &[], "something of a newer node", "upgrade this tool\u{1b}[2J");
    diagnostics.nodes[1] = node(2, "jardins", vec![passed_check("jardins"), memory, newer]);
    diagnostics.nodes[1].answer.as_mut().unwrap().version = "0.2.0".into();
    diagnostics.nodes[1].clock = Some(ClockSample {
        sent_ms: SAMPLE_TIME_MS,
        received_ms: SAMPLE_TIME_MS + 4,
        node_time_ms: SAMPLE_TIME_MS - 3_600_000,
    });
    diagnostics.nodes[2].answer = Err(crate::golden::connection_refused_cause());
    diagnostics.nodes[2].status = None;
    diagnostics.nodes[2].clock = None;
    diagnostics.credentials[0].not_after = SAMPLE_TIME_MS / 1_000 + 3 * 86_400;
    diagnostics.credentials[0].renewal_due = SAMPLE_TIME_MS / 1_000 - 86_400;
    diagnostics
}

pub(crate) fn healthy_report(lang: Lang) -> Report {
    let show_all = true;
    report(&healthy_diagnostics(), &all_findings(&healthy_diagnostics()), show_all, lang)
}

pub(crate) fn faulty_report(lang: Lang) -> Report {
    let show_all = false;
    report(&faulty_diagnostics(), &all_findings(&faulty_diagnostics()), show_all, lang)
}

fn failed_checks(diagnostics: &Diagnostics) -> Vec<String> {
    let findings = all_findings(diagnostics);
    let wrong = findings.iter().filter(|finding| !finding.is_ok());
    wrong.map(|finding| format!("{} {}", finding.id, finding.case)).collect()
}

#[test]
fn each_client_side_fault_yields_exactly_its_finding() {
    assert_eq!(failed_checks(&healthy_diagnostics()), Vec::<String>::new());
    assert_eq!(exit_code(&all_findings(&healthy_diagnostics())), Exit::Done);
    assert_eq!(exit_code(&all_findings(&faulty_diagnostics())), Exit::Degraded);
    type Change = Box<dyn Fn(&mut Diagnostics)>;
    let faults: Vec<(&[&str], Change)> = vec![
        (&["D31 exposed"], Box::new(|diagnostics| diagnostics.credentials[0].key_mode = 0o644)),
        (
            &["D31 ends"],
            Box::new(|diagnostics| {
                diagnostics.credentials[0].not_after = SAMPLE_TIME_MS / 1_000 + 86_400;
                diagnostics.credentials[0].renewal_due = 0;
            }),
        ),
        (
            &["D32 off"],
            Box::new(|diagnostics| {
                diagnostics.nodes[0].clock.iter_mut().for_each(|clock| clock.node_time_ms += 60_000)
            }),
        ),
        (&["D39 readable"], Box::new(|diagnostics| diagnostics.keys_outside_key_store = Some(vec!["op.key".into()]))),
        (&["D33 public-silent"], Box::new(|diagnostics| diagnostics.public[0].1 = Err("refused".into()))),
        (&["D33 admin-silent"], Box::new(|diagnostics| diagnostics.nodes[2].answer = Err("refused".into()))),
        (
            &["D34 other"],
            Box::new(|diagnostics| diagnostics.nodes[2].status.as_mut().unwrap().cluster_id = vec![8; 16].into()),
        ),
        (&["D34 twice"], Box::new(|diagnostics| diagnostics.nodes[2].status.as_mut().unwrap().node_id = 1)),
        (&["D35 skew"], Box::new(|diagnostics| diagnostics.nodes[2].answer.as_mut().unwrap().version = "0.2.0".into())),
    ];
    for (expected, change) in faults {
        let mut diagnostics = healthy_diagnostics();
        change(&mut diagnostics);
        let mut found = failed_checks(&diagnostics);
        found.sort();
        assert_eq!(found, expected);
    }
}

// A slow link must not look like a wrong clock.
#[test]
fn latency_does_not_count_as_clock_offset() {
    let mut diagnostics = healthy_diagnostics();
    let far =
        ClockSample { sent_ms: SAMPLE_TIME_MS, received_ms: SAMPLE_TIME_MS + 8_000, node_time_ms: SAMPLE_TIME_MS };
    diagnostics.nodes[0].clock = Some(far);
    assert_eq!(failed_checks(&diagnostics), Vec::<String>::new());
}
