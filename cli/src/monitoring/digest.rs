//! `plantao digest`: asks every node for the digest of its state, and compares the digests at the same log index.
//!
//! Nodes apply at their own pace, so they are asked again until all of them were seen at one common index.

use crate::exit::Exit;
use crate::failure::{Failure, Result, error_chain};
use crate::monitoring::status;
use crate::output::{Cell, Report, Table, Tone};
use crate::session::{Session, ids};
use clap::Args;
use itertools::Itertools;
use plantao_json::object;
use plantao_proto::admin::v1::GetDigestResponse;
use plantao_text::{Phrase, Text, text};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// The pause between two polling rounds.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// How long `plantao digest` waits for the nodes to reach a common log index.
#[derive(Debug, Args)]
pub(crate) struct DigestArgs {
    #[arg(long, value_name = "SEC", default_value_t = 15, value_parser = crate::time::seconds_parser(0..=3_600), help = "help-digest-wait")]
    wait: u64,
}

/// The digests received so far, by log index and then by node.
#[derive(Debug, Default)]
struct DigestComparison {
    digests: BTreeMap<u64, BTreeMap<u64, GetDigestResponse>>,
    /// The last response or error of each endpoint.
    last: BTreeMap<String, Result<GetDigestResponse, String>>,
    /// The names that nodes have reported, by node id.
    names: BTreeMap<u64, String>,
}

#[derive(Debug, PartialEq, Eq)]
enum DigestVerdict {
    /// Two nodes have different digests at this index.
    Differ(u64),
    /// All nodes that respond have the same digest at this index.
    Equal { index: u64, nodes: usize },
    /// No common index yet, or fewer than two nodes.
    Undecided,
}

impl DigestComparison {
    fn add_response(&mut self, address: String, answer: Result<GetDigestResponse, String>) {
        if let Ok(answer) = &answer {
            self.digests.entry(answer.applied_index).or_default().insert(answer.node_id, answer.clone());
        }
        self.last.insert(address, answer);
    }

    fn verdict(&self) -> DigestVerdict {
        let differs = |nodes: &BTreeMap<u64, GetDigestResponse>| {
            !nodes.values().map(|one| (&one.content, &one.chain, one.rows)).all_equal()
        };
        if let Some((index, _)) = self.digests.iter().find(|(_, nodes)| differs(nodes)) {
            return DigestVerdict::Differ(*index);
        }
        let answering = self.last.values().filter(|answer| answer.is_ok()).count();
        self.digests.iter().rev().find(|(_, nodes)| answering >= 2 && nodes.len() >= answering).map_or(
            DigestVerdict::Undecided,
            |(index, nodes)| DigestVerdict::Equal { index: *index, nodes: nodes.len() },
        )
    }

    fn silent_endpoints(&self) -> impl Iterator<Item = Text> {
        self.last.iter().filter_map(|(address, answer)| {
            let why = answer.as_ref().err()?.clone();
            Some(text!("cli-digest-missing", node = address, why))
        })
    }

    fn report(&self, verdict: &DigestVerdict) -> Report {
        let shown_digests: Vec<&GetDigestResponse> = match verdict {
            DigestVerdict::Differ(index) | DigestVerdict::Equal { index, .. } => {
                self.digests.get(index).map(|nodes| nodes.values().collect()).unwrap_or_default()
            }
            DigestVerdict::Undecided => self.last.values().filter_map(|answer| answer.as_ref().ok()).collect(),
        };
        let tone = if matches!(verdict, DigestVerdict::Differ(_)) { Tone::Bad } else { Tone::Plain };
        let values = shown_digests.iter().map(|one| {
            object! {
                node_id: u64 = one.node_id,
                name: Option<&String> = self.names.get(&one.node_id),
                applied_index: u64 = one.applied_index,
                rows: u64 = one.rows,
                content: String = ids::hex(&one.content),
                chain: String = ids::hex(&one.chain),
                engine: &str = &one.engine,
            }
        });
        let (outcome, index) = match verdict {
            DigestVerdict::Differ(index) => ("differ", Some(*index)),
            DigestVerdict::Equal { index, .. } => ("equal", Some(*index)),
            DigestVerdict::Undecided => ("not_compared", None),
        };
        let silent: Vec<_> = self.last.iter().filter(|(_, answer)| answer.is_err()).map(|(at, _)| at).collect();
        let head = object! {
            outcome: &str = outcome,
            index: Option<u64> = index,
            silent_endpoints: &[&String] = &silent,
        };
        let table = Table::of(&shown_digests)
            .left(Phrase("node"), |one| {
                Cell::new(self.names.get(&one.node_id).cloned().unwrap_or_else(|| one.node_id.to_string()), tone)
            })
            .number(Phrase("index"), |one| one.applied_index.to_string())
            .number(Phrase("rows"), |one| one.rows.to_string())
            .left(Phrase("content"), |one| format!("{:.16}", ids::hex(&one.content)))
            .left(Phrase("chain"), |one| format!("{:.16}", ids::hex(&one.chain)))
            .left(Phrase("engine"), |one| &one.engine);
        Report::many("digest", "nodes", values, table).with_head(head)
    }
}

pub(crate) async fn run(args: DigestArgs, session: &Session) -> Result<Exit> {
    let cluster = session.admin_cluster()?;
    let until = Instant::now() + Duration::from_secs(args.wait);
    let mut comparison = DigestComparison::default();
    loop {
        let mut requests = tokio::task::JoinSet::new();
        for node in cluster.admin_nodes() {
            let node = node.clone();
            requests.spawn(async move {
                let answer = node.get_digest().await.map_err(|error| error_chain(&error));
                (node.address().to_owned(), answer)
            });
        }
        for (address, answer) in requests.join_all().await {
            comparison.add_response(address, answer);
        }
        if comparison.verdict() != DigestVerdict::Undecided || Instant::now() >= until {
            break;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    let statuses = status::poll_status(&cluster).await.into_iter().filter_map(|asked| asked.answer.ok());
    comparison.names = statuses.map(|status| (status.node_id, status.node_name)).collect();
    let verdict = comparison.verdict();
    let answering = comparison.last.values().filter(|answer| answer.is_ok()).count();
    if answering == 0 {
        let why = comparison.last.into_values().find_map(Result::err).unwrap_or_default();
        return Err(Failure::Connect { why });
    }
    session.out.print_report(&comparison.report(&verdict))?;
    comparison.silent_endpoints().for_each(|text| session.note(text));
    match verdict {
        DigestVerdict::Differ(index) => Err(Failure::DigestsDiffer { index }),
        DigestVerdict::Equal { index, nodes } => {
            session.note(text!("cli-digests-equal", nodes, index));
            Ok(if answering < comparison.last.len() { Exit::Partial } else { Exit::Done })
        }
        DigestVerdict::Undecided => {
            session.note(text!("cli-digests-not-compared", nodes = answering));
            Ok(Exit::GoalNotMet)
        }
    }
}

#[cfg(test)]
pub(crate) mod samples {
    //! Fixed responses and their comparisons.
    use super::*;

    fn digest(node_id: u64, applied_index: u64, byte: u8) -> GetDigestResponse {
        GetDigestResponse {
            node_id,
            applied_index,
            content: vec![byte; 32].into(),
            chain: vec![0xc0; 32].into(),
            rows: 17_000,
            engine: if node_id == 3 { "sled" } else { "fjall" }.into(),
        }
    }

    fn comparison(answers: &[(u64, u64, u8)]) -> DigestComparison {
        let mut comparison = DigestComparison::default();
        for (node, index, byte) in answers {
            comparison.add_response(format!("127.0.0.1:720{node}"), Ok(digest(*node, *index, *byte)));
        }
        comparison
    }

    pub(crate) fn equal_report() -> Report {
        let mut comparison = comparison(&[(1, 50, 0xab), (2, 50, 0xab), (3, 50, 0xab)]);
        comparison.names = BTreeMap::from([(1, "centro".to_owned()), (3, "cofre".to_owned())]);
        comparison.report(&comparison.verdict())
    }

    pub(crate) fn differing_report() -> Report {
        let comparison = comparison(&[(1, 50, 0xab), (2, 50, 0xac)]);
        comparison.report(&comparison.verdict())
    }

    /// Nodes that are at different indexes say nothing about each other, and one node alone proves nothing.
    #[test]
    fn only_digests_at_the_same_log_index_are_compared() {
        assert_eq!(comparison(&[(1, 50, 1), (2, 51, 2)]).verdict(), DigestVerdict::Undecided);
        assert_eq!(comparison(&[(1, 50, 1)]).verdict(), DigestVerdict::Undecided);
        assert_eq!(
            comparison(&[(1, 50, 1), (2, 51, 2), (1, 51, 2)]).verdict(),
            DigestVerdict::Equal { index: 51, nodes: 2 }
        );
        assert_eq!(comparison(&[(1, 50, 1), (2, 50, 2)]).verdict(), DigestVerdict::Differ(50));
        assert_eq!(comparison(&[(1, 50, 1), (2, 50, 2), (1, 51, 3), (2, 51, 3)]).verdict(), DigestVerdict::Differ(50));
        assert_eq!(comparison(&[(1, 50, 1), (2, 50, 1), (3, 49, 9)]).verdict(), DigestVerdict::Undecided);
    }
}
