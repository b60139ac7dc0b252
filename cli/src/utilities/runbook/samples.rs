//! A fixed cluster of two units and an off-site node, and variants with another leader or with no leader.

use super::*;
use crate::args::Cli;
use crate::golden::{SAMPLE_TIME_MS, extract_commands, shell_words, zone};
use crate::help;
use clap::CommandFactory;

fn unit_member(node_id: u64, name: &str, role: NodeRole) -> Member {
    Member {
        node_id,
        name: name.into(),
        site: format!("local-{name}"),
        country: "BR".into(),
        medium: "ssd".into(),
        peer_address: format!("10.0.0.{node_id}:7402"),
        role: role.into(),
        keyed: true,
        ..Member::default()
    }
}

fn status_response(node_id: u64, role: NodeRole, members: Vec<Member>) -> GetStatusResponse {
    GetStatusResponse {
        cluster_id: vec![0x7f, 0x3a, 0x9c, 0x21, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16].into(),
        cluster_name: "estetica-sul".into(),
        node_id,
        role: role.into(),
        term: 18,
        members,
        ..GetStatusResponse::default()
    }
}

fn three_members() -> Vec<Member> {
    vec![
        Member { keyed: false, medium: "hdd".into(), ..unit_member(3, "cofre", NodeRole::Voter) },
        unit_member(1, "centro", NodeRole::Leader),
        unit_member(2, "jardins", NodeRole::Voter),
    ]
}

fn cluster_with_contacts(answers: &[GetStatusResponse], contacts: &[&str]) -> RunbookCluster {
    RunbookCluster {
        label: "PRODUÇÃO".into(),
        printed_at: zone().format_second(SAMPLE_TIME_MS, Lang::PtBr),
        contacts: contacts.iter().map(|text| validate_contact(text).unwrap()).collect(),
        ..describe_cluster(answers).unwrap()
    }
}

/// The runbook of three healthy nodes, with contacts.
pub(crate) fn sample_runbook() -> String {
    let answers =
        [status_response(1, NodeRole::Leader, three_members()), status_response(2, NodeRole::Voter, three_members())];
    let pages = runbook::runbook_pages(&cluster_with_contacts(
        &answers,
        &["Operação: 11 5555-0100", "DPO: dpo@estetica-sul.example"],
    ));
    pages.iter().map(|page| format!("== {}\n{}", page.file, page.text)).collect()
}

#[test]
fn every_runbook_command_parses() {
    let single = vec![unit_member(1, "centro", NodeRole::Leader)];
    let mut learner = three_members();
    learner.push(unit_member(4, "moema", NodeRole::Learner));
    for answers in [
        [status_response(1, NodeRole::Leader, three_members())],
        [status_response(2, NodeRole::Candidate, three_members())],
        [status_response(3, NodeRole::Leader, three_members())],
        [status_response(1, NodeRole::Leader, single)],
        [status_response(1, NodeRole::Leader, learner)],
    ] {
        let pages = runbook::runbook_pages(&cluster_with_contacts(&answers, &[]));
        for page in &pages {
            for command in extract_commands(&page.text) {
                let parsed = help::help_tree(Cli::command(), Lang::En).try_get_matches_from(shell_words(&command));
                assert!(parsed.is_ok(), "{}: {command}\n{}", page.file, parsed.unwrap_err());
            }
            assert!(page.text.starts_with(&format!("# {}\n", page.title)));
        }
        assert_eq!(pages.len(), answers[0].members.len() + 8);
    }
}

// The person on duty relies on the runbook's line about which node takes over.
#[test]
fn units_take_over_before_the_off_site_node_and_never_a_learner() {
    let mut members = three_members();
    members.push(unit_member(4, "moema", NodeRole::Learner));
    let cluster = cluster_with_contacts(&[status_response(1, NodeRole::Leader, members)], &[]);
    let names: Vec<&str> = cluster.next_leaders(1).iter().map(|place| place.name.as_str()).collect();
    assert_eq!(names, ["jardins", "cofre"]);
    assert_eq!((cluster.voter_count(), cluster.majority()), (3, 2));
}

#[test]
fn deposed_leader_is_ignored_and_no_leader_is_invented() {
    let mut deposed = status_response(3, NodeRole::Leader, three_members());
    deposed.term = 17;
    assert_eq!(
        cluster_with_contacts(&[deposed, status_response(1, NodeRole::Leader, three_members())], &[]).leader,
        Some(1)
    );
    assert_eq!(cluster_with_contacts(&[status_response(2, NodeRole::Candidate, three_members())], &[]).leader, None);
    assert!(describe_cluster(&[]).is_none());
    assert!(describe_cluster(&[status_response(1, NodeRole::Leader, Vec::new())]).is_none());
}

/// Names become parts of file names and of commands.
#[test]
fn node_name_cannot_inject_a_path_or_a_command() {
    let evil = vec![unit_member(9, "../../etc/passwd`rm -rf`$(x)\u{1b}[2J", NodeRole::Leader)];
    let pages = runbook::runbook_pages(&cluster_with_contacts(&[status_response(9, NodeRole::Leader, evil)], &[]));
    for page in &pages {
        assert!(page.file.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '.')), "{}", page.file);
        assert!(!page.file.contains(".."), "{}", page.file);
        assert!(
            !page.text.contains('\u{1b}') && !page.text.contains("`rm") && !page.text.contains("$("),
            "{}",
            page.text
        );
    }
    for bad in ["", "  ", "a\nb", &"x".repeat(121)] {
        assert!(validate_contact(bad).is_err(), "{bad:?}");
    }
}

#[test]
fn removed_nodes_runbook_page_is_deleted_and_other_files_stay() {
    let directory = tempfile::tempdir().unwrap();
    let out = directory.path();
    let pages_for =
        |members| runbook::runbook_pages(&cluster_with_contacts(&[status_response(1, NodeRole::Leader, members)], &[]));
    let force = false;
    output::write_pages("runbook", out, &pages_for(three_members()), force).unwrap();
    fs::write(out.join("queda-de-energia.md"), "# Falta de luz\n\nLigue o gerador.\n").unwrap();
    let pages = pages_for(three_members()[..2].to_vec());
    delete_stale_pages(out, &pages, "outro").unwrap();
    assert!(out.join("queda-jardins.md").exists());
    delete_stale_pages(out, &pages, "estetica-sul").unwrap();
    assert!(!out.join("queda-jardins.md").exists());
    assert_eq!(fs::read_dir(out).unwrap().count(), pages.len() + 1);
}
