//! `plantao quorum show`: who votes, who answers, and what would be lost if the others never came back. It asks every admin
//! endpoint and needs no leader. `plantaod quorum show` reports a stopped survivor's exact log. `recover` has its own file.

pub(crate) mod recover;

use crate::exit::Exit;
use crate::failure::Result;
use crate::monitoring::status::{self, StatusProbe};
use crate::output::{Cell, Report, Table, Tone, or_dash};
use crate::session::Session;
use clap::Subcommand;
use plantao_json::object;
use plantao_messages::Lang;
use plantao_proto::admin::v1::{GetStatusResponse, NodeRole};
use plantao_text::{Phrase, Text, text};
use std::collections::BTreeMap;

/// Inspect the quorum, or recover from its loss.
#[derive(Debug, Subcommand)]
pub(crate) enum QuorumCommand {
    #[command(about = "help-quorum-show")]
    Show,
    #[command(about = "help-quorum-recover")]
    Recover(recover::RecoverArgs),
}

#[derive(Debug)]
struct QuorumMember {
    name: String,
    voter: bool,
    /// The member's last log index, if it answers.
    last_log_index: Option<u64>,
    /// How many entries that another node is known to have would be lost if only this member survived.
    lost: Option<u64>,
}

/// The merged responses of all nodes.
#[derive(Debug)]
struct QuorumOverview {
    cluster: String,
    incarnation: u32,
    leader: Option<String>,
    nodes: BTreeMap<u64, QuorumMember>,
    /// The highest index that any node is known to have.
    highest_known_index: u64,
}

impl QuorumOverview {
    /// Merges the responses of all nodes. Returns `None` if no node answered.
    fn merge(probes: &[StatusProbe]) -> Option<Self> {
        let answers: Vec<&GetStatusResponse> = probes.iter().filter_map(|one| one.answer.as_ref().ok()).collect();
        // Only the newest incarnation is the cluster, so members of earlier incarnations are ignored.
        let incarnation = answers.iter().map(|one| one.incarnation).max()?;
        let answers: Vec<_> = answers.into_iter().filter(|one| one.incarnation == incarnation).collect();
        let leading = answers.iter().filter(|one| one.role() == NodeRole::Leader).max_by_key(|one| one.term);
        let source = leading.or_else(|| answers.iter().max_by_key(|one| one.last_log_index))?;
        let own: BTreeMap<u64, u64> = answers.iter().map(|one| (one.node_id, one.last_log_index)).collect();
        let matched = source.members.iter().map(|member| member.matched_index);
        let highest_known_index = own.values().copied().chain(matched).max().unwrap_or_default();
        let nodes = source.members.iter().map(|member| {
            let last_log_index = own.get(&member.node_id).copied();
            let voter = !matches!(member.role(), NodeRole::Learner | NodeRole::Unspecified);
            let lost = last_log_index.map(|last_log_index| highest_known_index.saturating_sub(last_log_index));
            (member.node_id, QuorumMember { name: member.name.clone(), voter, last_log_index, lost })
        });
        Some(Self {
            cluster: source.cluster_name.clone(),
            incarnation,
            leader: leading.map(|leader| leader.node_name.clone()),
            nodes: nodes.collect(),
            highest_known_index,
        })
    }

    fn voter_count(&self) -> usize {
        self.nodes.values().filter(|node| node.voter).count()
    }

    fn answering_voters(&self) -> usize {
        self.nodes.values().filter(|node| node.voter && node.last_log_index.is_some()).count()
    }

    fn has_quorum(&self) -> bool {
        self.answering_voters() * 2 > self.voter_count()
    }

    /// Returns the reachable node with the latest entry, from which a quorum recovery would start.
    fn most_up_to_date_survivor(&self) -> Option<&QuorumMember> {
        let answering = self.nodes.values().filter(|node| node.last_log_index.is_some());
        answering.max_by_key(|node| (node.last_log_index, node.voter))
    }

    fn report(&self, lang: Lang) -> Report {
        let values = self.nodes.iter().map(|(id, node)| {
            object! {
                node_id: u64 = *id,
                name: &str = &node.name,
                voter: bool = node.voter,
                answers: bool = node.last_log_index.is_some(),
                last_index: Option<u64> = node.last_log_index,
                lost_entries_at_least: Option<u64> = node.lost,
            }
        });
        let head = object! {
            cluster: &str = &self.cluster,
            incarnation: u32 = self.incarnation,
            leader: Option<&str> = self.leader.as_deref(),
            has_quorum: bool = self.has_quorum(),
            voters: usize = self.voter_count(),
            voters_answering: usize = self.answering_voters(),
            last_known_index: u64 = self.highest_known_index,
            latest_node: Option<&String> = self.most_up_to_date_survivor().map(|node| &node.name),
        };
        let nodes = Vec::from_iter(&self.nodes);
        let table = Table::of(&nodes)
            .left(Phrase("node"), |(id, node)| {
                Cell::new(
                    format!("{} ({id})", node.name),
                    if node.last_log_index.is_some() { Tone::Plain } else { Tone::Bad },
                )
            })
            .left(Phrase("role"), |(_, node)| {
                lang.localize(if node.voter { Phrase("role-voter") } else { Phrase("role-learner") })
            })
            .left(Phrase("answers"), |(_, node)| Cell::yes_or_no(lang, node.last_log_index.is_some()))
            .number(Phrase("index"), |(_, node)| or_dash(node.last_log_index))
            .number(Phrase("would-lose"), |(_, node)| or_dash(node.lost));
        Report::many("quorum", "nodes", values, table).with_head(head)
    }

    fn summary(&self) -> Text {
        let answering = self.answering_voters();
        let voters = self.voter_count();
        if self.has_quorum() {
            text!("cli-quorum-there", answering, voters)
        } else {
            let latest = self.most_up_to_date_survivor().map(|node| node.name.clone()).unwrap_or_default();
            text!("cli-quorum-lost", answering, voters, latest)
        }
    }
}

/// Exits with 5 if no majority of the voters answers.
pub(crate) async fn run(command: QuorumCommand, session: &Session) -> Result<Exit> {
    if let QuorumCommand::Recover(args) = command {
        return recover::run(args, session).await;
    }
    let cluster = session.admin_cluster()?;
    let probes = status::poll_status(&cluster).await;
    let overview = QuorumOverview::merge(&probes).ok_or_else(|| status::connect_failure(&probes))?;
    session.out.print_report(&overview.report(session.out.lang))?;
    session.note(overview.summary());
    Ok(if overview.has_quorum() { Exit::Done } else { Exit::NoLeader })
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
pub(crate) mod samples {
    //! Fixed responses: a cluster that has lost two of three voters, and a cluster that has lost none.
    use super::*;
    use plantao_proto::admin::v1::Member;
    use plantao_proto::admin::v1::NodeRole::{Candidate, Leader};

    fn answering_probe(node_id: u64, last_log_index: u64, role: NodeRole) -> StatusProbe {
        let members = [(1, "centro"), (2, "jardins"), (3, "cofre"), (4, "leitura")].map(|(id, name)| Member {
            node_id: id,
            name: name.into(),
            role: if id == 4 { NodeRole::Learner } else { NodeRole::Voter }.into(),
            matched_index: if role == Leader { 918_211 } else { 0 },
            ..Member::default()
        });
        let own = GetStatusResponse {
            cluster_name: "estetica-sul".into(),
            incarnation: 1,
            node_id,
            node_name: members[usize::try_from(node_id).unwrap() - 1].name.clone(),
            role: role.into(),
            term: 18,
            last_log_index,
            members: members.into(),
            ..GetStatusResponse::default()
        };
        StatusProbe { address: format!("127.0.0.1:720{node_id}"), answer: Ok(own) }
    }

    fn silent_probe() -> StatusProbe {
        StatusProbe { address: "127.0.0.1:7201".into(), answer: Err("connection refused".into()) }
    }

    pub(crate) fn lost_quorum_report(lang: Lang) -> Report {
        QuorumOverview::merge(&[
            silent_probe(),
            silent_probe(),
            answering_probe(3, 918_204, Candidate),
            answering_probe(4, 918_190, Candidate),
        ])
        .unwrap()
        .report(lang)
    }

    #[test]
    fn quorum_is_a_majority_of_voters_not_of_nodes() {
        let all = QuorumOverview::merge(&[
            answering_probe(1, 918_211, Leader),
            answering_probe(2, 918_211, Candidate),
            answering_probe(3, 918_204, Candidate),
        ])
        .unwrap();
        assert!(all.has_quorum() && all.summary() == text!("cli-quorum-there", answering = 3, voters = 3));
        assert_eq!((all.nodes[&3].lost, all.nodes[&4].lost), (Some(7), None));
        let two =
            QuorumOverview::merge(&[answering_probe(3, 918_204, Candidate), answering_probe(4, 918_190, Candidate)])
                .unwrap();
        assert!(!two.has_quorum(), "a learner does not vote");
        assert_eq!(two.summary(), text!("cli-quorum-lost", answering = 1, voters = 3, latest = "cofre"));
        assert!(QuorumOverview::merge(&[silent_probe()]).is_none());
    }

    /// A member of an earlier incarnation is ignored even if it has the longer log.
    #[test]
    fn quorum_overview_counts_only_the_newest_incarnation() {
        let mut recovered = answering_probe(3, 12, Leader);
        recovered.answer.as_mut().unwrap().incarnation = 2;
        let overview = QuorumOverview::merge(&[answering_probe(1, 918_211, Leader), recovered]).unwrap();
        assert_eq!((overview.incarnation, overview.leader.as_deref()), (2, Some("cofre")));
        assert!(overview.nodes[&1].last_log_index.is_none());
    }
}
