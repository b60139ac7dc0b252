//! Fixed responses: three healthy members and a learner, and a membership change that is half done.

use super::view::MembershipOverview;
use crate::golden::{SAMPLE_TIME_MS, zone};
use crate::monitoring::status::StatusFormatter;
use crate::output::{Report, Tone};
use plantao_messages::Lang;
use plantao_proto::admin::v1::{GetMembersResponse, MemberStep, NodeStanding, Standing, StepState};
use plantao_text::Phrase;
use std::collections::BTreeMap;

fn node(node_id: u64, name: &str, site: &str, standing: Standing, voter: bool) -> NodeStanding {
    NodeStanding {
        node_id,
        name: name.into(),
        site: site.into(),
        country: "BR".into(),
        medium: if name == "cofre" { "hdd" } else { "ssd" }.into(),
        peer_address: format!("10.0.0.{node_id}:7402"),
        keyed: name != "cofre",
        standing: standing.into(),
        member: true,
        voter,
        lag_entries: Some(0),
        lag_ms: Some(0),
        last_contact_ms: (node_id != 1).then_some(40),
        joined_ms: SAMPLE_TIME_MS - 86_400_000,
        expected_chunks: 1_200,
        received_chunks: 1_200,
        ..NodeStanding::default()
    }
}

fn members() -> GetMembersResponse {
    GetMembersResponse {
        cluster_id: vec![0x7f, 0x3a, 0x9c, 0x21, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16].into(),
        cluster_name: "estetica-sul".into(),
        node_id: 1,
        leader_id: 1,
        term: 18,
        last_log_index: 918_204,
        layout_version: 4,
        nodes: vec![
            node(1, "centro", "sp-centro", Standing::Voter, true),
            node(2, "jardins", "sp-jardins", Standing::Voter, true),
            node(3, "cofre", "campinas", Standing::Voter, true),
            node(4, "moema", "sp-moema", Standing::Learner, false),
        ],
        reliance: None,
        steps: Vec::new(),
        now_ms: SAMPLE_TIME_MS,
        replace_silent_after_ms: 0,
    }
}

fn overview(members: GetMembersResponse) -> MembershipOverview {
    let versions = BTreeMap::from([(1, "0.1.0".to_owned()), (2, "0.1.0".to_owned()), (3, "0.1.0".to_owned())]);
    let spare = usize::from(members.steps.is_empty());
    let word = |id: u64| if id == members.leader_id { Phrase("state-active") } else { Phrase("state-up-to-date") };
    let states = members.nodes.iter().map(|node| (node.node_id, (word(node.node_id), Tone::Good))).collect();
    MembershipOverview { members, versions, states, may_lose: spare, may_lose_after: spare }
}

fn members_during_change() -> GetMembersResponse {
    let mut members = members();
    members.nodes[1].standing = Standing::Removed.into();
    members.nodes[1].last_contact_ms = Some(3_600_000);
    members.nodes[1].decided_ms = SAMPLE_TIME_MS - 60_000;
    members.nodes[1].decided_by = vec![9; 16].into();
    members.nodes[1].reason = "disco queimado\u{1b}[2J".into();
    members.nodes[3].standing = Standing::Voter.into();
    members.nodes[3].lag_entries = Some(8_120);
    members.nodes[3].lag_ms = Some(41_000);
    members.nodes[3].replaces_node_id = 2;
    let step = |node_id, to: Standing, state: StepState, lag_entries| MemberStep {
        node_id,
        to: to.into(),
        state: state.into(),
        lag_entries,
        files: 0,
    };
    members.steps =
        vec![step(4, Standing::Voter, StepState::CatchingUp, 8_120), step(2, Standing::Removed, StepState::Later, 0)];
    members.replace_silent_after_ms = 86_400_000;
    members
}

fn with_formatter<T>(lang: Lang, show: impl FnOnce(&StatusFormatter<'_>) -> T) -> T {
    let zone = zone();
    show(&StatusFormatter { lang, zone: &zone, label: "PRODUÇÃO", now_ms: SAMPLE_TIME_MS })
}

const WITHOUT_REMOVED: bool = false;

pub(crate) fn sample_list_report(lang: Lang) -> Report {
    with_formatter(lang, |view| overview(members()).list_report(view, WITHOUT_REMOVED))
}

pub(crate) fn list_during_change(lang: Lang) -> Report {
    with_formatter(lang, |view| overview(members_during_change()).list_report(view, WITHOUT_REMOVED))
}

pub(crate) fn sample_show_report(lang: Lang) -> Report {
    with_formatter(lang, |view| overview(members_during_change()).member_report(view, 2))
}

pub(crate) fn sample_diff_report(lang: Lang) -> Report {
    let mut members = members();
    (members.nodes[1].standing, members.nodes[1].voter) = (Standing::Leaving.into(), false);
    let (to, state) = (Standing::Removed.into(), StepState::Copying.into());
    members.steps = vec![MemberStep { node_id: 2, to, state, lag_entries: 0, files: 412 }];
    with_formatter(lang, |view| overview(members).diff_report(view))
}

pub(crate) fn empty_diff(lang: Lang) -> Report {
    with_formatter(lang, |view| overview(members()).diff_report(view))
}

#[test]
fn member_is_behind_only_if_status_says_so() {
    let mut members = members();
    members.nodes[1].lag_entries = Some(500);
    let mut overview = overview(members);
    overview.states.insert(3, (Phrase("state-behind"), Tone::Warn));
    overview.states.remove(&4);
    let states = Vec::from_iter(overview.members.nodes.iter().map(|node| overview.state_cell(node, Lang::En).text));
    assert_eq!(states, ["active", "up to date", "behind", "–"]);
}
