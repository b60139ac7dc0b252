//! The one list of findings (docs/decisions/application.md). It is computed for each reader, so an item ends with its cause.
//!
//! ```text
//! collect: every node's findings, joined      ─┐
//! duties: this node's rows, the proof of 3-2-1 ─┴► convert ─► plantao todo, Proteção, reminders, the monthly report, metrics
//! ```

mod access;
pub(crate) mod changes;
mod collect;
mod convert;
mod duties;
mod metrics;
mod service;
pub mod table;

pub use collect::FindingsCollector;
pub(crate) use collect::{Answer, MemberFindings};
pub(crate) use convert::TodoEntry;
pub(crate) use duties::has_successful_drill_since;
pub use table::all_finding_kinds;

use crate::backup::proof;
use crate::health::claims::{JudgedClaim, WireClaim};
use crate::health::deadlines::Deadlines;
use crate::health::protection::Protection;
use crate::signals::cached::Cached;
use crate::signals::finding::{Finding, Urgency};
use crate::signals::outages::OutageTracker;
use plantao_client::election::ELECTION_TIME_MAX;
use plantao_messages::claims::Claim;
use plantao_messages::protection::{ProtectionFacts, ReportLine, UNKNOWN_ANSWER, todo_line};
use plantao_messages::{Lang, claims};
use plantao_node_clinic::pipeline::{Error, Requests};
use plantao_node_rules::{Interval, NodeId};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{sleep, timeout};

const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// A manager who looks at a failure must not wait long for the node that has failed.
const PARTIAL_PROOF_TIME_MAX: Duration = Duration::from_secs(4);
/// A scrape takes the last proof if a new one needs longer.
const SCRAPED_PROOF_TIME_MAX: Duration = Duration::from_secs(1);
/// An e-mail holds 16 KiB.
const MAILED_ITEMS_MAX: usize = 20;

#[derive(Clone)]
pub struct TodoList {
    pub(crate) requests: Requests,
    pub protection: Protection,
    pub outages: OutageTracker,
    pub collector: FindingsCollector,
    pub(crate) deadlines: Deadlines,
    /// The list as the last scrape has rendered it.
    scraped: Cached<String>,
}

/// Who reads the list, which decides how long it may take.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum TodoReader {
    /// An operator must not wait for a proof that a silent node would fail anyway.
    Operator(Lang),
    /// The owner sees each node's copies too, in Portuguese.
    Owner,
    /// Prometheus asks every few seconds, so older trials and proofs will do.
    Prometheus,
}

/// The list of findings, with its inputs.
pub(crate) struct TodoReport {
    pub(crate) facts: ProtectionFacts,
    pub(crate) members: Vec<MemberFindings>,
    pub(crate) proof: Option<Arc<proof::ProofReport>>,
    pub(crate) items: Vec<TodoEntry>,
    pub(crate) claims: Vec<WireClaim>,
}

impl TodoList {
    pub fn new(protection: Protection, collector: FindingsCollector, deadlines: Deadlines) -> Self {
        let (requests, outages) = (deadlines.requests.clone(), deadlines.outages.clone());
        Self { requests, protection, outages, collector, deadlines, scraped: Cached::default() }
    }

    pub(crate) async fn items(&self, lang: Lang) -> Result<Vec<TodoEntry>, Error> {
        Ok(self.report(TodoReader::Operator(lang), self.protection.last_30_days()).await?.items)
    }

    /// `period` is the time whose stoppages the report counts.
    pub(crate) async fn report(&self, reader: TodoReader, period: Interval) -> Result<TodoReport, Error> {
        self.wait_for_election_end().await;
        let members = self.collector.query_all_members(reader == TodoReader::Prometheus).await;
        let is_complete = members.iter().all(|one| one.has_answered() && !one.has_hung_disk);
        let has_proof_ended = self.wait_for_copy_proof(reader, &members, is_complete).await;
        let proof = self.protection.last_copy_proof().filter(|_| has_proof_ended);
        let lang = match reader {
            TodoReader::Operator(lang) => lang,
            TodoReader::Owner => Lang::PtBr,
            TodoReader::Prometheus => Lang::En,
        };
        let mut facts = self.protection.facts(period, proof.as_deref())?;
        let mut findings = self.collector.merge_findings(&members)?;
        let found_kinds = findings.iter().map(|one| one.case.as_str());
        let unproved = duties::copy_proof_finding(&facts, found_kinds).filter(|_| is_complete && has_proof_ended);
        let duties = self.row_based_tasks(lang, &facts)?;
        findings.extend(unproved.iter().chain(&duties).map(Finding::to_wire));
        let items = convert::todo_entries(lang, &findings, &self.requests)?;
        facts.certificates.ending = items.iter().filter(|item| item.is_about_a_certificate()).count();
        Ok(TodoReport { items, claims: self.merged_claims(&members)?, facts, members, proof })
    }

    /// Waits for a proof of 3-2-1 that is fresh enough for `reader`. Returns false if that reader cannot wait for one.
    async fn wait_for_copy_proof(&self, reader: TodoReader, members: &[MemberFindings], is_complete: bool) -> bool {
        let silent = members.iter().filter(|one| matches!(one.answer, Answer::Silent)).map(|one| NodeId(one.node));
        let proving = self.protection.refresh_copy_proof(silent.collect(), reader == TodoReader::Prometheus);
        match reader {
            TodoReader::Prometheus if is_complete => timeout(SCRAPED_PROOF_TIME_MAX, proving).await.unwrap_or_default(),
            _ if is_complete => proving.await,
            TodoReader::Owner => {
                if timeout(PARTIAL_PROOF_TIME_MAX, proving).await.is_err() {
                    return false;
                }
            }
            _ => return false,
        }
        self.protection.has_copy_proof_ended()
    }

    fn row_based_tasks(&self, lang: Lang, facts: &ProtectionFacts) -> Result<Vec<Finding>, Error> {
        let now = self.requests.consensus().cluster_time();
        let mut findings = duties::routine_tasks(self.requests.view(), now, facts)?;
        findings.extend(duties::deadline_tasks(&self.deadlines, lang, now)?);
        duties::add_gateway_tasks(&mut findings, &self.collector.components().gateway, lang)?;
        access::add_access_tasks(&mut findings, &self.requests)?;
        changes::add_move_tasks(&mut findings, &self.requests)?;
        Ok(findings)
    }

    fn merged_claims(&self, members: &[MemberFindings]) -> Result<Vec<WireClaim>, Error> {
        let mut all = Vec::from_iter(self.collector.findings.recent_report()?.claims.iter().map(JudgedClaim::to_wire));
        for (node, findings) in members.iter().filter_map(|one| Some((one.node, one.response()?))) {
            WireClaim::merge_own_claims(&mut all, node, &findings.claims);
        }
        Ok(all)
    }

    /// Waits for a running election to end, so that an ordinary election raises no alarm.
    async fn wait_for_election_end(&self) {
        let is_electing = || {
            let condition = self.outages.availability();
            !condition.is_confirmed && condition.lasting < ELECTION_TIME_MAX
        };
        let election = async {
            while is_electing() {
                sleep(POLL_INTERVAL).await;
            }
        };
        let _ = timeout(ELECTION_TIME_MAX, election).await;
    }
}

impl TodoReport {
    /// Whether the clinic or one of its units cannot work as usual.
    pub(crate) fn has_work_stopped(&self) -> bool {
        self.items.iter().any(|item| matches!(item.wire.urgency(), Urgency::Stopped | Urgency::Unconfirmed))
    }

    pub(crate) fn monthly_report_lines(self) -> Vec<ReportLine> {
        let open = self.items.iter().filter(|item| item.is_open()).count();
        let told = self.items.iter().filter(|item| !item.names_a_person()).take(MAILED_ITEMS_MAX).map(|item| {
            let (heading, what) = item.heading_and_details();
            format!("{heading}: {what:.200}. {}", item.wire.accepted_because)
        });
        let claims = Claim::ALL.iter().filter_map(|claim| self.claim_report_line(*claim));
        std::iter::once(todo_line(open, told.collect())).chain(claims).chain(self.facts.report_lines()).collect()
    }

    /// Returns the report's line for a claim, which shows the subject in the worst state.
    fn claim_report_line(&self, claim: Claim) -> Option<ReportLine> {
        let rank = |one: &&WireClaim| {
            (["holds", "limit", "unknown", "fails"].iter().position(|state| *state == one.status()), one.age_ms)
        };
        let worst = self.claims.iter().filter(|one| one.kind == claim.name()).max_by_key(rank)?;
        let why = Lang::PtBr.say(worst.cause_text());
        let said = claims::claim_answer_sentence(Lang::PtBr, worst.status(), worst.age_ms, worst.read_age_ms, 0, &why);
        let detail = format!("{}{}{said}.", worst.subject, if worst.subject.is_empty() { "" } else { ": " });
        let (answer, detail, advice) = match worst.status() {
            "holds" => (said, String::new(), None),
            "fails" => ("Não".to_owned(), detail, Some("A página Proteção mostra cada computador.")),
            _ => (UNKNOWN_ANSWER.to_owned(), detail, None),
        };
        Some(ReportLine { id: claim.name(), topic: claim.title(Lang::PtBr), answer, detail, advice, items: Vec::new() })
    }
}
