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
mod table;

pub use collect::Collector;
pub(crate) use collect::{Answer, Heard};
pub(crate) use convert::Item;
pub(crate) use duties::has_drill_since;
pub use table::table;

use crate::monitoring::cached::Cached;
use crate::monitoring::claims::{Judged, Wire};
use crate::monitoring::deadlines::Deadlines;
use crate::monitoring::finding::{Finding, Urgency};
use crate::monitoring::findings::cluster::ELECTION_TIME_MAX;
use crate::monitoring::outages::Outages;
use crate::monitoring::protection::Protection;
use plantao_domain::{Interval, NodeId};
use plantao_node_data::proof;
use plantao_node_data::requests::{Error, Requests};
use plantao_text::Lang;
use plantao_text::claims::{self, Claim};
use plantao_text::protection::{Facts, Line, UNKNOWN, left_to_do};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{sleep, timeout};

const LOOK_EVERY: Duration = Duration::from_millis(100);
/// A manager who looks at a failure must not wait long for the node that has failed.
const PARTIAL_PROOF_TIME_MAX: Duration = Duration::from_secs(4);
/// A scrape takes the last proof if a new one needs longer.
const SCRAPED_PROOF_TIME_MAX: Duration = Duration::from_secs(1);
/// An e-mail holds 16 KiB.
const MAILED_ITEMS_MAX: usize = 20;

#[derive(Clone)]
pub struct Todo {
    pub(crate) requests: Requests,
    pub protection: Protection,
    pub(crate) outages: Outages,
    pub collector: Collector,
    pub(crate) deadlines: Deadlines,
    /// The list as the last scrape has rendered it.
    scraped: Cached<String>,
}

/// Who reads the list, which decides how long it may take.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reader {
    /// An operator must not wait for a proof that a silent node would fail anyway.
    Operator(Lang),
    /// The owner sees each node's copies too, in Portuguese.
    Owner,
    /// Prometheus asks every few seconds, so older trials and proofs will do.
    Prometheus,
}

/// The list of findings, with its inputs.
pub(crate) struct Report {
    pub(crate) facts: Facts,
    pub(crate) heard: Vec<Heard>,
    pub(crate) proof: Option<Arc<proof::Report>>,
    pub(crate) items: Vec<Item>,
    pub(crate) claims: Vec<Wire>,
}

impl Todo {
    pub fn new(protection: Protection, collector: Collector, deadlines: Deadlines) -> Self {
        let (requests, outages) = (deadlines.requests.clone(), deadlines.outages.clone());
        Self { requests, protection, outages, collector, deadlines, scraped: Cached::default() }
    }

    pub(crate) async fn items(&self, lang: Lang) -> Result<Vec<Item>, Error> {
        Ok(self.report(Reader::Operator(lang), self.protection.recent()).await?.items)
    }

    /// `period` is the time whose stoppages the report counts.
    pub(crate) async fn report(&self, reader: Reader, period: Interval) -> Result<Report, Error> {
        self.await_election().await;
        let heard = self.collector.hear_all(reader == Reader::Prometheus).await;
        let is_complete = heard.iter().all(|one| one.has_answered() && !one.has_hung_disk);
        let outcome = self.proof(reader, &heard, is_complete).await;
        let (has_proof_ended, proof) = (outcome.is_some(), outcome.flatten());
        let lang = match reader {
            Reader::Operator(lang) => lang,
            Reader::Owner => Lang::PtBr,
            Reader::Prometheus => Lang::En,
        };
        let mut facts = self.protection.facts(period, proof.as_deref())?;
        let mut findings = self.collector.join(&heard)?;
        let mut duties = Vec::from_iter(
            (is_complete && has_proof_ended)
                .then(|| duties::of_proof(&facts, findings.iter().map(|one| &*one.case)))
                .flatten(),
        );
        self.add_duties(lang, &facts, &mut duties)?;
        findings.extend(duties.iter().map(Finding::wire));
        let items = convert::items(lang, &findings, &self.requests)?;
        facts.certificates.ending = items.iter().filter(|item| item.is_about_a_certificate()).count();
        Ok(Report { items, claims: self.claims(&heard)?, facts, heard, proof })
    }

    /// Returns the outcome of a proof of 3-2-1 that is fresh enough for `reader`, or `None` if that reader cannot wait for one.
    async fn proof(&self, reader: Reader, heard: &[Heard], is_complete: bool) -> Option<Option<Arc<proof::Report>>> {
        let silent = heard.iter().filter(|one| matches!(one.answer, Answer::Silent)).map(|one| NodeId(one.node));
        let proving = self.protection.prove(silent.collect(), reader == Reader::Prometheus);
        match reader {
            Reader::Prometheus if is_complete => timeout(SCRAPED_PROOF_TIME_MAX, proving).await.unwrap_or_default(),
            _ if is_complete => proving.await,
            Reader::Owner => timeout(PARTIAL_PROOF_TIME_MAX, proving).await.ok()?,
            _ => return None,
        }
        self.protection.last_proof()
    }

    fn add_duties(&self, lang: Lang, facts: &Facts, found: &mut Vec<Finding>) -> Result<(), Error> {
        let now = self.requests.consensus().time();
        duties::add(found, self.requests.view(), now, facts)?;
        duties::add_deadlines(found, &self.deadlines, lang, now)?;
        duties::add_door(found, &self.collector.about().door, lang)?;
        access::add(found, &self.requests)?;
        changes::add(found, &self.requests)
    }

    fn claims(&self, heard: &[Heard]) -> Result<Vec<Wire>, Error> {
        let mut all = Vec::from_iter(self.collector.findings.recent()?.claims.iter().map(Judged::wire));
        for (node, found) in heard.iter().filter_map(|one| Some((one.node, one.found()?))) {
            Wire::refine(&mut all, node, &found.claims);
        }
        Ok(all)
    }

    /// Waits for a running election to end, so that an ordinary election raises no alarm.
    async fn await_election(&self) {
        let is_electing = || {
            let condition = self.outages.condition();
            !condition.is_confirmed && condition.lasting < ELECTION_TIME_MAX
        };
        let election = async {
            while is_electing() {
                sleep(LOOK_EVERY).await;
            }
        };
        let _ = timeout(ELECTION_TIME_MAX, election).await;
    }
}

impl Report {
    /// Whether the clinic or one of its units cannot work as usual.
    pub(crate) fn has_stopped(&self) -> bool {
        self.items.iter().any(|item| matches!(item.wire.urgency(), Urgency::Stopped | Urgency::Unconfirmed))
    }

    pub(crate) fn monthly_lines(self) -> Vec<Line> {
        let open = self.items.iter().filter(|item| item.is_open()).count();
        let told = self.items.iter().filter(|item| !item.names_a_person()).take(MAILED_ITEMS_MAX).map(|item| {
            let (heading, what) = item.for_owner();
            format!("{heading}: {what:.200}. {}", item.wire.accepted_because)
        });
        std::iter::once(left_to_do(open, told.collect()))
            .chain(Claim::ALL.iter().filter_map(|claim| self.line_of(*claim)))
            .chain(self.facts.lines())
            .collect()
    }

    /// Returns the report's line for a claim, which shows the subject in the worst state.
    fn line_of(&self, claim: Claim) -> Option<Line> {
        let rank = |one: &&Wire| {
            (["holds", "limit", "unknown", "fails"].iter().position(|state| *state == one.standing()), one.age_ms)
        };
        let worst = self.claims.iter().filter(|one| one.kind == claim.name()).max_by_key(rank)?;
        let why = Lang::PtBr.say(worst.why());
        let said = claims::answer(Lang::PtBr, worst.standing(), (worst.age_ms, worst.read_age_ms), 0, &why);
        let detail = format!("{}{}{said}.", worst.subject, if worst.subject.is_empty() { "" } else { ": " });
        let (answer, detail, advice) = match worst.standing() {
            "holds" => (said, String::new(), None),
            "fails" => ("Não".to_owned(), detail, Some("A página Proteção mostra cada computador.")),
            _ => (UNKNOWN.to_owned(), detail, None),
        };
        Some(Line { topic: claim.title(Lang::PtBr), answer, detail, advice, items: Vec::new() })
    }
}
