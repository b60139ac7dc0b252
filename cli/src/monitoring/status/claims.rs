//! Shows the health claims that the nodes have evaluated, for `status` and `doctor`.

use super::ClusterStatus;
use crate::output::group_by_key;
use crate::output::json::text_or_null;
use plantao_json::{Object, object};
use plantao_messages::{Lang, claims as say, say};
use plantao_proto::admin::v1::GetStatusResponse;
use plantao_proto::public::v1::Claim;
use plantao_proto::public::v1::claim::Weight;

/// A row with more subjects than this shows only their number, if nothing is wrong with them.
const NAMES_MAX: usize = 5;

/// The claims of `source`, refined by what each node says about itself.
pub(super) fn merge_claims(source: &GetStatusResponse, answers: &[&GetStatusResponse]) -> Vec<Claim> {
    let mut all = source.claims.clone();
    answers.iter().for_each(|one| Claim::merge_own_claims(&mut all, one.node_id, &one.claims));
    all
}

impl ClusterStatus {
    /// Subjects with the same answer share a row, which shows the oldest evidence.
    pub(crate) fn claims_table(&self, lang: Lang) -> Vec<String> {
        let answer = |one: &&Claim| (one.kind.clone(), one.state, one.cause.clone(), one.values.clone(), one.left_ms);
        let groups = group_by_key(&self.claims, answer);
        let heads = Vec::from_iter(say!(lang, "claim-heads").lines().map(str::to_owned));
        let rows = Vec::from_iter(std::iter::once(heads).chain(groups.iter().map(|group| row(group, lang))));
        let [first, second] = [0, 1].map(|at| rows.iter().map(|row| row[at].chars().count()).max().unwrap_or(0));
        let lines = rows.iter().map(|row| format!("{:first$}  {:second$}  {}", row[0], row[1], row[2]));
        [String::new()].into_iter().chain(lines).chain([String::new()]).filter(|_| !groups.is_empty()).collect()
    }

    pub(crate) fn claims_json(&self) -> Vec<Object> {
        let json = |claim: &Claim| {
            object! {
                claim: &str = &claim.kind,
                subject: Option<String> = text_or_null(&claim.subject),
                state: &str = claim.status(),
                age_ms: u64 = claim.age_ms,
                oldest_read_age_ms: Option<u64> = claim.read_age_ms,
                left_ms: Option<u64> = (claim.left_ms != 0).then_some(claim.left_ms),
                alarm: bool = claim.weight() == Weight::Alarm,
                why: Option<String> = text_or_null(&claim.cause_text().english()),
                help: Option<String> = text_or_null(&claim.help_text().english()),
            }
        };
        self.claims.iter().map(json).collect()
    }

    /// Whether a node's staff reach its web app, or nothing can show that, or it has none.
    pub(crate) fn is_web_app_reachable(&self, node_id: u64) -> bool {
        let mut own = self.claims.iter().filter(|claim| claim.node_id == node_id);
        own.all(|claim| claim.kind != say::Claim::Reached.name() || ["holds", "limit"].contains(&claim.status()))
    }

    pub(super) fn has_slow_disk(&self, node_id: u64) -> bool {
        self.claims.iter().any(|claim| claim.node_id == node_id && claim.cause == "SLOW_DISK")
    }

    /// Whether the node has found that it would not start again.
    pub(crate) fn would_not_start(&self, node_id: u64) -> bool {
        self.claims.iter().any(|claim| claim.node_id == node_id && claim.cause == "WOULD_NOT_START")
    }

    /// A node of version 0.4.0 reports the cause of a claim only in that claim.
    pub(crate) fn has_alarm(&self) -> bool {
        self.claims.iter().any(|claim| claim.weight() == Weight::Alarm)
    }
}

fn row(group: &[&Claim], lang: Lang) -> Vec<String> {
    let first = group[0];
    let age_ms = group.iter().map(|claim| claim.age_ms).max().unwrap_or(0);
    let (mark, is_calm) = match first.status() {
        "holds" => ('●', true),
        "limit" => ('–', true),
        "fails" => ('■', false),
        _ => ('?', false),
    };
    let about = match group.len() {
        _ if first.subject.is_empty() => say!(lang, "claim-network"),
        count if is_calm && count > NAMES_MAX => say!(lang, "claim-many", count),
        _ => Vec::from_iter(group.iter().map(|claim| claim.subject.as_str())).join(", "),
    };
    let why = lang.say(first.cause_text());
    let read_age_ms = group.iter().filter_map(|claim| claim.read_age_ms).max();
    let answer = say::claim_answer_sentence(lang, first.status(), age_ms, read_age_ms, first.left_ms, &why);
    vec![format!("{mark} {}", say::title(lang, &first.kind)), about, answer]
}
