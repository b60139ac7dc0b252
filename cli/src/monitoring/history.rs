//! `plantao history`: each change of leader and each outage, as the nodes have recorded them.

use crate::exit::Exit;
use crate::failure::{Failure, Result, error_chain};
use crate::output::{Cell, Column, Report, Table, Tone, or_dash};
use crate::session::Session;
use crate::time::{self, Zone};
use clap::Args;
use plantao_client::Cluster;
use plantao_json::{Object, object};
use plantao_messages::{Lang, say};
use plantao_proto::admin::v1::{
    GetHistoryRequest, GetHistoryResponse, LeadCause, LeadKind, LeadershipChange, QuorumRecovery, Stoppage,
};
use plantao_text::{Phrase, text};
use serde::Serialize;

/// The median of this many recent switchovers predicts the interruption of the next switchover.
const SWITCHOVERS_IN_MEDIAN: usize = 5;

/// Acknowledged entries that a change of leader loses: none, because Raft elects only a node that has them all. Only a quorum
/// recovery can lose entries, and its row shows a bound on the loss.
const ENTRIES_LOST_BY_ELECTION: u64 = 0;
/// A new leader writes its row within this time of the end of an outage.
const ROW_DELAY_MS_MAX: i64 = 2_000;

#[derive(Debug, Args)]
pub(crate) struct HistoryArgs {
    #[arg(long, value_name = "TIME", help = "help-history-since")]
    since: Option<String>,
    #[arg(short = 'n', long, value_name = "COUNT", default_value_t = 100,
        value_parser = clap::value_parser!(u32).range(1..=1_000), help = "help-history-limit")]
    limit: u32,
}

pub(crate) async fn run(args: HistoryArgs, session: &Session) -> Result<Exit> {
    let cluster = session.admin_cluster()?;
    let since_ms = args.since.as_deref().map(|text| session.zone.parse_past(text)).transpose()?.unwrap_or(0);
    let (history, has_leader) =
        fetch_newest_history(&cluster, GetHistoryRequest { limit: args.limit, since_ms }).await?;
    if !has_leader && !session.global.stale {
        return Err(Failure::NoLeader);
    }
    session.print_list(&history_report(&history, args.limit, session.out.lang, &session.zone))
}

/// Returns the history of the node with the highest applied index, and whether any node that answered is the leader.
pub(crate) async fn fetch_newest_history(
    cluster: &Cluster,
    request: GetHistoryRequest,
) -> Result<(GetHistoryResponse, bool)> {
    let nodes = cluster.admin_nodes();
    let results = futures_util::future::join_all(nodes.iter().map(|node| node.get_history(request))).await;
    let mut why = String::new();
    let answers = results.into_iter().filter_map(|answer| answer.map_err(|error| why = error_chain(&error)).ok());
    let answers: Vec<GetHistoryResponse> = answers.collect();
    // A follower keeps naming a dead leader, so only a node's claim about itself counts.
    let has_leader = answers.iter().any(|answer| answer.leader_id == answer.node_id);
    let best = answers.into_iter().max_by_key(|answer| answer.applied_index);
    best.map(|best| (best, has_leader)).ok_or(Failure::Connect { why })
}

/// Returns how many recent switchovers were measured, and the median of their interruptions in milliseconds.
pub(crate) fn median_switchover_gap(history: &GetHistoryResponse) -> Option<(usize, u64)> {
    let planned = history.changes.iter().filter(|change| change.kind() == LeadKind::Planned);
    let mut gaps: Vec<u64> = planned.filter_map(|change| change.gap_ms).take(SWITCHOVERS_IN_MEDIAN).collect();
    gaps.sort_unstable();
    gaps.get(gaps.len() / 2).map(|gap| (gaps.len(), *gap))
}

fn node_label(id: u64, name: &str) -> String {
    match (id, name) {
        (0, _) => "–".to_owned(),
        (id, "") => id.to_string(),
        (_, name) => name.to_owned(),
    }
}

enum HistoryEntry<'a> {
    Change(LeadershipChange),
    Outage(&'a Stoppage),
    Recovery(&'a QuorumRecovery),
}

/// Merges changes of leader, outages and quorum recoveries, the latest first, up to `limit` entries.
fn merge_entries(history: &GetHistoryResponse, limit: u32) -> Vec<HistoryEntry<'_>> {
    let mut changes = history.changes.clone();
    let mut outages = Vec::new();
    for stoppage in &history.stoppages {
        let is_within = |at_ms: i64| (stoppage.start_ms..=stoppage.end_ms + ROW_DELAY_MS_MAX).contains(&at_ms);
        // An outage and the election that ends it are one entry. A single node's outage merges only if it was no longer than the
        // election.
        let is_same = |change: &&mut LeadershipChange| {
            is_within(change.at_ms)
                && (stoppage.node_id == 0
                    || outage_duration_ms(stoppage) <= change.gap_ms.unwrap_or(0) + ROW_DELAY_MS_MAX.unsigned_abs())
        };
        match changes.iter_mut().find(is_same) {
            Some(change) if stoppage.node_id == 0 => {
                change.gap_ms = change.gap_ms.max(Some(outage_duration_ms(stoppage)))
            }
            Some(_) => {}
            None => outages.push((stoppage.end_ms, HistoryEntry::Outage(stoppage))),
        }
    }
    let changes = changes.into_iter().map(|change| (change.at_ms, HistoryEntry::Change(change))).chain(outages);
    let recoveries = history.recoveries.iter().map(|recovery| (recovery.at_ms, HistoryEntry::Recovery(recovery)));
    let mut entries: Vec<_> = changes.chain(recoveries).collect();
    entries.sort_by_key(|(at_ms, _)| std::cmp::Reverse(*at_ms));
    entries.into_iter().map(|(_, entry)| entry).take(usize::try_from(limit).unwrap_or(usize::MAX)).collect()
}

fn history_report(history: &GetHistoryResponse, limit: u32, lang: Lang, zone: &Zone) -> Report {
    let entries = merge_entries(history, limit);
    let rows = entries.iter().map(|entry| match entry {
        HistoryEntry::Change(change) => change_row(change, lang, zone),
        HistoryEntry::Outage(stoppage) => outage_row(stoppage, lang, zone),
        HistoryEntry::Recovery(recovery) => recovery_row(recovery, lang, zone),
    });
    let values = entries.iter().map(|entry| match entry {
        HistoryEntry::Change(change) => to_json(change),
        HistoryEntry::Outage(stoppage) => outage_json(stoppage),
        HistoryEntry::Recovery(recovery) => recovery_json(recovery),
    });
    let head = object! {
        node_id: u64 = history.node_id,
        applied_index: u64 = history.applied_index,
        leader_id: Option<u64> = (history.leader_id != 0).then_some(history.leader_id),
    };
    let columns = vec![
        Column::number(Phrase("term")),
        Column::left(Phrase("at")),
        Column::left(Phrase("kind")),
        Column::left(Phrase("lead-path")),
        Column::left(Phrase("lead-cause")),
        Column::number(Phrase("lead-detection")),
        Column::number(Phrase("lead-write-gap")),
        Column::number(Phrase("lead-loss")),
    ];
    let table = Table::new(columns, rows.collect());
    Report::many("history", "changes", values, table).with_head(head)
}

/// Returns the word for how a node became leader. `None` for a kind that only a newer node knows.
const fn leader_change_kind_word(kind: LeadKind) -> Option<Phrase> {
    Some(match kind {
        LeadKind::Unspecified => return None,
        LeadKind::Planned => Phrase("lead-planned"),
        LeadKind::Automatic => Phrase("lead-automatic"),
        LeadKind::Drill => Phrase("lead-drill"),
        LeadKind::Forced => Phrase("lead-forced"),
    })
}

const fn leader_change_cause_word(cause: LeadCause) -> Option<Phrase> {
    Some(match cause {
        LeadCause::Unspecified => return None,
        LeadCause::Silence => Phrase("lead-silence"),
        LeadCause::Start => Phrase("lead-started"),
        LeadCause::HandedOver => Phrase("lead-handed-over"),
        LeadCause::Switchover => Phrase("lead-switchover"),
        LeadCause::Scheduled => Phrase("lead-scheduled"),
        LeadCause::Failback => Phrase("lead-failback"),
        LeadCause::Preferred => Phrase("lead-preferred"),
        LeadCause::Drain => Phrase("lead-drained"),
        LeadCause::Clock => Phrase("clock"),
        LeadCause::Failover => Phrase("lead-failover"),
    })
}

fn change_row(change: &LeadershipChange, lang: Lang, zone: &Zone) -> Vec<Cell> {
    let seconds = |ms: Option<u64>| or_dash(ms.map(|ms| format_seconds(ms, lang)));
    let word = |word: Option<Phrase>| or_dash(word.map(|word| lang.localize(word)));
    let cause = word(leader_change_cause_word(change.cause()));
    let cause = if change.reason.is_empty() { cause } else { format!("{cause}: {}", change.reason) };
    let tone = if change.kind() == LeadKind::Planned { Tone::Plain } else { Tone::Warn };
    let from = node_label(change.from_node_id, &change.from_name);
    let path = format!("{from} → {}", node_label(change.to_node_id, &change.to_name));
    vec![
        change.term.to_string().into(),
        zone.format_second(change.at_ms, lang).into(),
        Cell::new(word(leader_change_kind_word(change.kind())), tone),
        path.into(),
        cause.into(),
        seconds(change.detected_ms).into(),
        seconds(change.gap_ms).into(),
        ENTRIES_LOST_BY_ELECTION.to_string().into(),
    ]
}

fn outage_duration_ms(stoppage: &Stoppage) -> u64 {
    stoppage.end_ms.abs_diff(stoppage.start_ms)
}

fn outage_row(stoppage: &Stoppage, lang: Lang, zone: &Zone) -> Vec<Cell> {
    let place = match stoppage.node_id {
        0 => say!(lang, "cli-whole-network"),
        _ => say!(lang, "cli-only-node", node = stoppage.node_name),
    };
    vec![
        "–".into(),
        zone.format_second(stoppage.end_ms, lang).into(),
        Cell::new(say!(lang, "cli-outage"), Tone::Warn),
        place.into(),
        say!(lang, "cli-no-majority").into(),
        "–".into(),
        format_seconds(outage_duration_ms(stoppage), lang).into(),
        ENTRIES_LOST_BY_ELECTION.to_string().into(),
    ]
}

/// A change of leader, an outage and a quorum recovery have the same keys, so that a script reads all entries in one loop.
#[derive(Default, Serialize)]
struct EntryJson {
    term: u64,
    at: Option<String>,
    kind: String,
    cause: String,
    reason: String,
    from_node_id: Option<u64>,
    from: Option<String>,
    to_node_id: Option<u64>,
    to: Option<String>,
    detected_ms: Option<u64>,
    write_gap_ms: Option<u64>,
    lost_entries: Option<u64>,
    recovery: Option<Object>,
}

fn outage_json(stoppage: &Stoppage) -> Object {
    let from_node_id = (stoppage.node_id != 0).then_some(stoppage.node_id);
    Object::new(&EntryJson {
        at: time::rfc3339(stoppage.end_ms),
        kind: "outage".to_owned(),
        cause: if from_node_id.is_none() { "no_majority" } else { "cut_off" }.to_owned(),
        from_node_id,
        from: from_node_id.map(|id| node_label(id, &stoppage.node_name)),
        write_gap_ms: Some(outage_duration_ms(stoppage)),
        lost_entries: Some(ENTRIES_LOST_BY_ELECTION),
        ..EntryJson::default()
    })
}

fn surviving_nodes(recovery: &QuorumRecovery) -> Vec<String> {
    let names = recovery.kept_names.iter().map(String::as_str).chain(std::iter::repeat(""));
    recovery.kept_node_ids.iter().zip(names).map(|(id, node_name)| node_label(*id, node_name)).collect()
}

fn recovery_row(recovery: &QuorumRecovery, lang: Lang, zone: &Zone) -> Vec<Cell> {
    let at = recovery.last_write_ms.map(|at_ms| zone.format_second(at_ms, lang));
    let loss = text!("lead-lost-after", index = recovery.last_index, at);
    vec![
        recovery.last_term.to_string().into(),
        zone.format_second(recovery.at_ms, lang).into(),
        Cell::phrase(lang, Phrase("recovery"), Tone::Bad),
        format!("– → {}", surviving_nodes(recovery).join(", ")).into(),
        lang.localize(Phrase("lead-majority-lost")).into(),
        "–".into(),
        "–".into(),
        Cell::new(lang.say(&loss), Tone::Bad),
    ]
}

/// Formats seconds with two decimals, using the language's decimal separator.
fn format_seconds(ms: u64, lang: Lang) -> String {
    let hundredths = ms.saturating_add(5) / 10;
    let mark = if lang == Lang::PtBr { ',' } else { '.' };
    format!("{}{mark}{:02} s", hundredths / 100, hundredths % 100)
}

fn to_json(change: &LeadershipChange) -> Object {
    let from_node_id = (change.from_node_id != 0).then_some(change.from_node_id);
    Object::new(&EntryJson {
        term: change.term,
        at: time::rfc3339(change.at_ms),
        kind: change.kind().as_str_name().trim_start_matches("LEAD_KIND_").to_lowercase(),
        cause: change.cause().as_str_name().trim_start_matches("LEAD_CAUSE_").to_lowercase(),
        reason: change.reason.clone(),
        from_node_id,
        from: from_node_id.map(|id| node_label(id, &change.from_name)),
        to_node_id: Some(change.to_node_id),
        to: Some(node_label(change.to_node_id, &change.to_name)),
        detected_ms: change.detected_ms,
        write_gap_ms: change.gap_ms,
        lost_entries: Some(ENTRIES_LOST_BY_ELECTION),
        recovery: None,
    })
}

/// Uses the JSON keys of a change of leader where they apply. The number of lost entries is unknown; only the last kept index is
/// known.
fn recovery_json(recovery: &QuorumRecovery) -> Object {
    let details = object! {
        incarnation: u32 = recovery.incarnation,
        last_index: u64 = recovery.last_index,
        last_write_at: Option<String> = recovery.last_write_ms.and_then(time::rfc3339),
        kept_node_ids: &[u64] = &recovery.kept_node_ids,
        dropped_voter_ids: &[u64] = &recovery.dropped_voter_ids,
    };
    Object::new(&EntryJson {
        term: recovery.last_term,
        at: time::rfc3339(recovery.at_ms),
        kind: "recovery".to_owned(),
        cause: "majority_lost".to_owned(),
        to_node_id: recovery.kept_node_ids.first().copied(),
        to: surviving_nodes(recovery).into_iter().next(),
        recovery: Some(details),
        ..EntryJson::default()
    })
}

#[cfg(test)]
pub(crate) mod samples {
    //! A fixed history for golden files.
    use super::*;
    use crate::golden::{SAMPLE_TIME_MS, zone};

    pub(crate) fn sample_report(lang: Lang) -> Report {
        history_report(&sample_response(), 100, lang, &zone())
    }

    pub(crate) fn sample_response() -> GetHistoryResponse {
        let change = |term, kind: LeadKind, cause: LeadCause, from: u64, to: u64| LeadershipChange {
            term,
            at_ms: SAMPLE_TIME_MS - i64::try_from(20 - term).unwrap_or(0) * 86_400_000,
            kind: kind.into(),
            cause: cause.into(),
            reason: String::new(),
            from_node_id: from,
            from_name: ["", "centro", "jardins", "cofre"]
                .get(usize::try_from(from).unwrap_or(0))
                .unwrap_or(&"")
                .to_string(),
            to_node_id: to,
            to_name: ["", "centro", "jardins", "cofre"]
                .get(usize::try_from(to).unwrap_or(0))
                .unwrap_or(&"")
                .to_string(),
            detected_ms: (kind == LeadKind::Automatic && from != 0).then_some(1_604),
            gap_ms: (from != 0).then_some(if kind == LeadKind::Planned { 37 } else { 2_896 }),
        };
        GetHistoryResponse {
            stoppages: Vec::new(),
            node_id: 1,
            applied_index: 918_204,
            leader_id: 2,
            recoveries: vec![
                QuorumRecovery {
                    incarnation: 2,
                    at_ms: SAMPLE_TIME_MS - 3 * 86_400_000 + 1,
                    kept_node_ids: vec![3],
                    kept_names: vec!["cofre".into()],
                    last_term: 17,
                    last_index: 911_002,
                    last_write_ms: Some(SAMPLE_TIME_MS - 4 * 86_400_000),
                    dropped_voter_ids: vec![1, 2],
                },
                QuorumRecovery {
                    at_ms: SAMPLE_TIME_MS - 30 * 86_400_000,
                    kept_node_ids: vec![9],
                    ..QuorumRecovery::default()
                },
            ],
            changes: vec![
                LeadershipChange {
                    reason: "troca de nobreak\u{1b}[2J".into(),
                    ..change(19, LeadKind::Planned, LeadCause::Switchover, 1, 2)
                },
                change(18, LeadKind::Automatic, LeadCause::Silence, 3, 1),
                change(17, LeadKind::Planned, LeadCause::Preferred, 1, 3),
                change(2, LeadKind::Automatic, LeadCause::Start, 0, 1),
            ],
        }
    }

    #[test]
    fn limit_counts_leader_changes_and_outages_together() {
        let history = sample_response();
        let at = |entries: Vec<HistoryEntry<'_>>| -> Vec<i64> {
            let at = entries.iter().map(|entry| match entry {
                HistoryEntry::Outage(stoppage) => stoppage.end_ms,
                HistoryEntry::Change(change) => change.at_ms,
                HistoryEntry::Recovery(recovery) => recovery.at_ms,
            });
            at.collect()
        };
        let all = at(merge_entries(&history, 100));
        assert!(all.len() == 6 && all.is_sorted_by(|one, next| one >= next), "{all:?}");
        assert_eq!(at(merge_entries(&history, 3)), all[..3]);
    }

    #[test]
    fn median_interruption_counts_only_switchovers() {
        let mut history = sample_response();
        assert_eq!(median_switchover_gap(&history), Some((2, 37)));
        for change in &mut history.changes {
            change.gap_ms = None;
        }
        assert_eq!(median_switchover_gap(&history), None);
        assert_eq!(format_seconds(2_896, Lang::PtBr), "2,90 s");
        assert_eq!(format_seconds(37, Lang::En), "0.04 s");
    }
}
