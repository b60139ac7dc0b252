//! The one list of what is left to do (docs/decisions/application.md). It is computed for each reader, so an item ends with its cause.
//!
//! ```text
//! findings: every node's warnings and checks ─► of_nodes ─┐
//! this node's rows, and the proof of 3-2-1   ─► duties   ─┴► list ─► plantao todo, Proteção, reminders, the monthly report
//!                                          accepted risks ───┴─────► status, doctor and e-mails leave them out
//! ```

mod access;
pub(crate) mod changes;
mod duties;
mod findings;
mod list;
mod of_nodes;

pub(crate) use duties::{DOOR_CLOSED, has_drill_since, is_done_since};
pub use findings::Findings;
pub(crate) use findings::{Answer, Heard};
pub(crate) use list::{for_owner, needs_reminder};

use crate::door::Door;
use crate::monitoring::claims::Wire;
use crate::monitoring::deadlines::Deadlines;
use crate::monitoring::outages::Outages;
use crate::monitoring::protection::Protection;
use list::{Item, List};
use plantao_domain::todo::remarks;
use plantao_domain::{Interval, NodeId};
use plantao_node_data::proof;
use plantao_node_data::requests::outbox::State;
use plantao_node_data::requests::{Error, Requests};
use plantao_text::Lang;
use plantao_text::claims::{self, Claim, causes};
use plantao_text::protection::{Facts, Line, UNKNOWN, left_to_do};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

/// An ordinary election is over by then, and is no alarm.
const ELECTION_TIME_MAX: Duration = Duration::from_secs(5);
const LOOK_EVERY: Duration = Duration::from_millis(100);
/// A manager who looks at a failure must not wait long for the node that has failed.
const PARTIAL_PROOF_TIME_MAX: Duration = Duration::from_secs(4);
/// An e-mail holds 16 KiB.
const MAILED_ITEMS_MAX: usize = 20;

#[derive(Clone)]
pub struct Todo {
    pub requests: Requests,
    pub protection: Protection,
    pub outages: Outages,
    pub findings: Findings,
    pub door: Door,
    pub deadlines: Deadlines,
}

/// What the clinic's owner reads, in Portuguese.
pub(crate) struct OwnersReport {
    pub(crate) facts: Facts,
    pub(crate) heard: Vec<Heard>,
    pub(crate) proof: Option<Arc<proof::Report>>,
    pub(crate) items: Vec<Item>,
    pub(crate) claims: Vec<Wire>,
}

impl Todo {
    /// For an operator, who must not wait for a proof that a silent node would fail anyway.
    pub(crate) async fn items(&self, lang: Lang) -> Result<Vec<Item>, Error> {
        let heard = self.hear().await;
        let proof =
            if heard.iter().all(Heard::has_answered) { self.protection.proof(BTreeSet::new()).await } else { None };
        self.list(
            lang,
            &heard,
            &self.claims(&heard)?,
            &self.protection.facts(self.protection.recent(), proof.as_deref())?,
        )
    }

    pub(crate) async fn report(&self, period: Interval) -> Result<OwnersReport, Error> {
        let heard = self.hear().await;
        let silent = heard.iter().filter(|one| matches!(one.answer, Answer::Silent)).map(|one| NodeId(one.node));
        let proving = self.protection.proof(silent.collect());
        let proof = match heard.iter().all(Heard::has_answered) {
            true => proving.await,
            false => tokio::time::timeout(PARTIAL_PROOF_TIME_MAX, proving).await.ok().flatten(),
        };
        let (mut facts, accepted) = (self.protection.facts(period, proof.as_deref())?, accepted_ids(&self.requests));
        facts.hubs.retain(|hub| !accepted.contains(&hub.risk_id()));
        let claims = self.claims(&heard)?;
        Ok(OwnersReport { items: self.list(Lang::PtBr, &heard, &claims, &facts)?, facts, heard, proof, claims })
    }

    fn claims(&self, heard: &[Heard]) -> Result<Vec<Wire>, Error> {
        let mut all = self.findings.claims.all()?;
        for (node, found) in heard.iter().filter_map(|one| Some((one.node, one.found()?))) {
            Wire::refine(&mut all, node, &found.claims);
        }
        Ok(all)
    }

    async fn hear(&self) -> Vec<Heard> {
        let is_electing = || {
            let condition = self.outages.condition();
            !condition.is_confirmed && condition.lasting < ELECTION_TIME_MAX
        };
        let election = async {
            while is_electing() {
                sleep(LOOK_EVERY).await;
            }
        };
        let _ = tokio::time::timeout(ELECTION_TIME_MAX, election).await;
        self.findings.of_all().await
    }

    fn list(&self, lang: Lang, heard: &[Heard], claims: &[Wire], facts: &Facts) -> Result<Vec<Item>, Error> {
        let (view, consensus) = (&**self.requests.state(), self.requests.consensus());
        let (now, mut list) = (consensus.time(), List::new(lang));
        let is_unit = heard.iter().any(|one| one.node == consensus.node() && one.is_unit);
        let takes_work = matches!(self.requests.outbox_report()?.state, State::Ready | State::Accepting);
        let network = of_nodes::Network {
            asker: crate::monitoring::links::name(&consensus.status(), consensus.node()),
            has_majority: self.outages.condition().is_confirmed,
            refuses_provisional_work: is_unit && !takes_work,
            is_paused: self.requests.lead_policy()?.is_paused(now),
            level: self.requests.level()?,
        };
        of_nodes::add(&mut list, &network, heard);
        of_nodes::add_claims(&mut list, claims, heard);
        if heard.iter().all(Heard::has_answered) {
            duties::add_proof(&mut list, facts);
        }
        duties::add(&mut list, view, now, facts)?;
        duties::add_deadlines(&mut list, &self.deadlines, now)?;
        duties::add_door(&mut list, &self.door)?;
        access::add(&mut list, &self.requests)?;
        changes::add(&mut list, &self.requests)?;
        for remark in remarks(view)? {
            if let Some((reason, until)) = remark.acceptance(now) {
                list.accept(&remark.id, reason, until.millis());
            }
        }
        Ok(list.sorted())
    }
}

impl OwnersReport {
    pub(crate) fn monthly_lines(self) -> Vec<Line> {
        let open = self.items.iter().filter(|item| item.accepted_because.is_empty()).count();
        let told = self.items.iter().filter(|item| !list::names_a_person(item)).take(MAILED_ITEMS_MAX).map(|item| {
            let (heading, what) = list::for_owner(item);
            format!("{heading}: {what:.200}. {}", item.accepted_because)
        });
        std::iter::once(left_to_do(open, told.collect()))
            .chain(Claim::ALL.iter().filter_map(|claim| self.line_of(*claim)))
            .chain(self.facts.lines())
            .collect()
    }

    /// The subject that is worst off speaks for all.
    fn line_of(&self, claim: Claim) -> Option<Line> {
        let rank = |one: &&Wire| {
            (["holds", "limit", "unknown", "fails"].iter().position(|state| *state == one.standing()), one.age_ms)
        };
        let worst = self.claims.iter().filter(|one| one.kind == claim.name()).max_by_key(rank)?;
        let why = causes::lines(Lang::PtBr, &worst.cause, &worst.values).0;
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

/// The ids of the accepted risks. Rows that cannot be read give none, and stop the node.
pub(crate) fn accepted_ids(requests: &Requests) -> BTreeSet<String> {
    let (all, now) = (remarks(&**requests.state()).unwrap_or_default(), requests.consensus().time());
    all.into_iter().filter(|remark| remark.acceptance(now).is_some()).map(|remark| remark.id).collect()
}
