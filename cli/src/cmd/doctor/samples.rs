//! Fixed responses for golden files and tests: a healthy cluster, and a cluster with several faults.

use super::own::{Credential, Exchange, Gathered, NodeAnswer};
use super::*;
use crate::golden::MOMENT;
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

fn node(node_id: u64, name: &str, checks: Vec<Check>) -> NodeAnswer {
    let members = vec![member(1, "centro", "ssd"), member(2, "jardins", "ssd"), member(3, "cofre", "hdd")];
    let role = members.iter().find(|member| member.node_id == node_id).unwrap().role();
    NodeAnswer {
        address: format!("10.0.0.{node_id}:7401"),
        answer: Ok(DiagnoseResponse {
            node_id,
            node_name: name.into(),
            version: "0.1.0".into(),
            now_ms: MOMENT,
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
        clock: Some(Exchange { sent_ms: MOMENT, got_ms: MOMENT + 4, theirs_ms: MOMENT + 5 }),
    }
}

fn fine(subject: &str) -> Check {
    let what = text!("finding-space-ok", percent = 41, free = "120 GB");
    worded(check("D02", "ok", CheckVerdict::Ok, &["41", "120 GB"], "", ""), subject, &what, &Text::default())
}

fn worded(check: Check, subject: &str, what: &Text, remedy: &Text) -> Check {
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

fn healthy() -> Gathered {
    Gathered {
        now_ms: MOMENT,
        nodes: vec![
            node(1, "centro", vec![fine("centro")]),
            node(2, "jardins", vec![fine("jardins")]),
            node(3, "cofre", vec![fine("cofre")]),
        ],
        public: vec![("10.0.0.1:7400".into(), Ok(()))],
        credentials: vec![Credential {
            file: "op.crt".into(),
            not_after: MOMENT / 1_000 + 61 * 86_400,
            renewal_due: MOMENT / 1_000 + 30 * 86_400,
            key_mode: 0o600,
        }],
        unboxed_keys: Some(Vec::new()),
    }
}

fn ill() -> Gathered {
    let mut gathered = healthy();
    let (what, remedy) = (text!("finding-disk-memory", system = "tmpfs"), text!("finding-disk-memory.fix"));
    let memory = worded(check("D05", "memory", CheckVerdict::Bad, &["tmpfs"], "", ""), "jardins", &what, &remedy);
    let newer =
        check("D99", "new", CheckVerdict::Attention, &[], "something of a newer node", "upgrade this tool\u{1b}[2J");
    gathered.nodes[1] = node(2, "jardins", vec![fine("jardins"), memory, newer]);
    gathered.nodes[1].answer.as_mut().unwrap().version = "0.2.0".into();
    gathered.nodes[1].clock = Some(Exchange { sent_ms: MOMENT, got_ms: MOMENT + 4, theirs_ms: MOMENT - 3_600_000 });
    gathered.nodes[2].answer = Err(crate::golden::refused());
    gathered.nodes[2].status = None;
    gathered.nodes[2].clock = None;
    gathered.credentials[0].not_after = MOMENT / 1_000 + 3 * 86_400;
    gathered.credentials[0].renewal_due = MOMENT / 1_000 - 86_400;
    gathered
}

pub(crate) fn good(lang: Lang) -> Report {
    report(&healthy(), &findings(&healthy()), true, lang)
}

pub(crate) fn attention(lang: Lang) -> Report {
    report(&ill(), &findings(&ill()), false, lang)
}

fn wrong(gathered: &Gathered) -> Vec<String> {
    let findings = findings(gathered);
    let wrong = findings.iter().filter(|finding| !finding.fine());
    wrong.map(|finding| format!("{} {}", finding.id, finding.case)).collect()
}

#[test]
fn each_fault_that_only_the_caller_sees_is_found_and_nothing_else() {
    assert_eq!(wrong(&healthy()), Vec::<String>::new());
    assert_eq!(exit(&findings(&healthy())), Exit::Done);
    assert_eq!(exit(&findings(&ill())), Exit::Degraded);
    type Change = Box<dyn Fn(&mut Gathered)>;
    let faults: Vec<(&[&str], Change)> = vec![
        (&["D31 exposed"], Box::new(|gathered| gathered.credentials[0].key_mode = 0o644)),
        (
            &["D31 ends"],
            Box::new(|gathered| {
                gathered.credentials[0].not_after = MOMENT / 1_000 + 86_400;
                gathered.credentials[0].renewal_due = 0;
            }),
        ),
        (
            &["D32 off"],
            Box::new(|gathered| gathered.nodes[0].clock.iter_mut().for_each(|clock| clock.theirs_ms += 60_000)),
        ),
        (&["D39 readable"], Box::new(|gathered| gathered.unboxed_keys = Some(vec!["op.key".into()]))),
        (&["D33 public-silent"], Box::new(|gathered| gathered.public[0].1 = Err("refused".into()))),
        (&["D33 admin-silent"], Box::new(|gathered| gathered.nodes[2].answer = Err("refused".into()))),
        (
            &["D34 other"],
            Box::new(|gathered| gathered.nodes[2].status.as_mut().unwrap().cluster_id = vec![8; 16].into()),
        ),
        (&["D34 twice"], Box::new(|gathered| gathered.nodes[2].status.as_mut().unwrap().node_id = 1)),
        (&["D35 skew"], Box::new(|gathered| gathered.nodes[2].answer.as_mut().unwrap().version = "0.2.0".into())),
    ];
    for (expected, change) in faults {
        let mut gathered = healthy();
        change(&mut gathered);
        let mut found = wrong(&gathered);
        found.sort();
        assert_eq!(found, expected);
    }
}

// A slow link must not look like a wrong clock.
#[test]
fn latency_does_not_count_as_clock_offset() {
    let mut gathered = healthy();
    let far = Exchange { sent_ms: MOMENT, got_ms: MOMENT + 8_000, theirs_ms: MOMENT };
    gathered.nodes[0].clock = Some(far);
    assert_eq!(wrong(&gathered), Vec::<String>::new());
}
