//! This node's findings: the causes of its claims, and the results of its checks. It asks no other node and waits for no disk, so
//! it answers without a majority and with a hung disk.
//!
//! ```text
//! survey of the server, cached ─► server ─┐
//! facts of the node            ─► node ───┤
//! facts of the cluster         ─► cluster ┼► each once, without passed checks that another result contradicts
//! rows                         ─► records ┤
//! claims                       ─► causes ─┘
//! ```

pub(crate) mod cluster;
mod encryption;
mod facts;
mod machine;
pub(crate) mod node;
pub(crate) mod records;
pub(crate) mod server;
mod survey;
#[cfg(test)]
mod tests;

pub use encryption::{plain_swap, plain_swap_at_boot};
pub use machine::disk_fault;
pub use survey::{Setup, Survey};

use crate::about::About;
use crate::monitoring::board::accepted_ids;
use crate::monitoring::claims::Judged;
use crate::monitoring::finding::{Finding, Scope, Severity, may_accept};
use crate::monitoring::outages::Outages;
use plantao_node_data::images::keeping::Keeper;
use plantao_node_data::requests::{Error, Requests};
use plantao_proto::admin::v1::{Check, Warning};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// The event and e-mail tasks each poll once a second, and share a report up to this age.
const RECENT: Duration = Duration::from_millis(900);

/// The components that supply the facts.
pub struct Parts {
    pub requests: Requests,
    pub about: About,
    pub keeper: Keeper,
    pub outages: Outages,
    pub survey: Survey,
    /// `notices.explanations`. Without them, the claims alone must notice each fault.
    pub has_explanations: bool,
}

/// Computes this node's findings. Cheap to clone.
#[derive(Clone)]
pub struct Findings {
    pub(crate) parts: Arc<Parts>,
    last: Arc<Mutex<Option<DatedReport>>>,
}

type DatedReport = (Instant, Arc<Report>);

/// This node's claims and findings at one moment.
pub(crate) struct Report {
    pub(crate) claims: Vec<Judged>,
    /// All findings, including passed checks, hidden findings and accepted risks.
    pub(crate) all: Vec<Finding>,
}

impl Findings {
    pub fn new(parts: Parts) -> Self {
        Self { parts: Arc::new(parts), last: Arc::default() }
    }

    /// Judges all claims, and makes all checks.
    pub(crate) fn report(&self) -> Result<Arc<Report>, Error> {
        let (about, claims) = (&self.parts.about, self.parts.about.claims.all()?);
        let mut all = if self.parts.has_explanations { self.checks()? } else { Vec::new() };
        for one in all.iter_mut().filter(|one| one.kind.scope == Scope::Unspecified && one.node == 0) {
            (one.node, one.subject) = (about.node.node.0, about.node.name.clone());
        }
        for cause in claims.iter().filter_map(Judged::finding).filter(|cause| cause.urgency().is_some()) {
            let is_same = |one: &&mut Finding| one.is(cause.kind) && one.subject == cause.subject;
            match all.iter_mut().find(is_same) {
                Some(known) => known.lasting = cause.lasting,
                None => all.push(cause),
            }
        }
        let report = Arc::new(Report { claims, all });
        *self.last.lock().unwrap_or_else(PoisonError::into_inner) = Some((Instant::now(), Arc::clone(&report)));
        Ok(report)
    }

    /// Returns a report of the last second.
    pub(crate) fn recent(&self) -> Result<Arc<Report>, Error> {
        let last = self.last.lock().unwrap_or_else(PoisonError::into_inner).clone();
        last.filter(|(at, _)| at.elapsed() <= RECENT).map_or_else(|| self.report(), |(_, report)| Ok(report))
    }

    /// Returns the faults of a report that no operator has accepted.
    pub(crate) fn open_faults<'a>(&self, report: &'a Report) -> Vec<&'a Finding> {
        let faults = report.all.iter().filter(|one| one.is_fault() && !one.is_hidden);
        faults.filter(|one| !self.is_accepted(one)).collect()
    }

    pub(crate) fn is_accepted(&self, finding: &Finding) -> bool {
        finding.urgency().is_some_and(|urgency| may_accept(finding.kind, urgency))
            && accepted_ids(&self.parts.requests).contains(&finding.id())
    }

    fn checks(&self) -> Result<Vec<Finding>, Error> {
        let (Parts { requests, about, survey, .. }, mut found) = (&*self.parts, Vec::new());
        let status = requests.consensus().status();
        node::check(&facts::Node::collect(&self.parts, &status)?, &mut found);
        cluster::check(&facts::Cluster::collect(&self.parts, &status)?, &mut found);
        if let Some(facts) = survey.facts(about.node.keyed, requests.clock().now().millis() / 1_000) {
            server::check(&facts, &mut found);
        }
        about.door.check(&status, &mut found);
        about.locks.check(&status, &mut found)?;
        records::check(requests, &mut found)?;
        Ok(found)
    }
}

impl Report {
    /// Returns the findings that have a place in `todo`.
    pub(crate) fn listed(&self) -> impl Iterator<Item = Warning> {
        self.all.iter().filter(|one| one.urgency().is_some() && !one.is_hidden).map(Finding::wire)
    }

    /// Returns the results for `doctor` on `node`.
    pub(crate) fn checks(&self, node: u64, more: &[Finding]) -> Vec<Check> {
        let is_ours = |one: &&Finding| one.kind.scope != Scope::Unspecified || one.node == node;
        let mut checks =
            Vec::from_iter(results(self.all.iter().chain(more).filter(is_ours)).filter_map(Finding::check));
        checks.sort_by(|one, other| one.id.cmp(&other.id));
        checks
    }
}

/// Each check first reports a pass. This drops the pass if the check has another result about the same subject.
fn results<'a>(all: impl Iterator<Item = &'a Finding> + Clone) -> impl Iterator<Item = &'a Finding> {
    let check = |one: &'a Finding| one.kind.check.split(' ').next();
    let others = Vec::from_iter(all.clone().filter(|one| one.severity != Severity::Fine));
    let contradicts = move |passed: &'a Finding, other: &'a Finding| {
        let is_about_another_node = passed.node != 0 && other.node != 0 && passed.node != other.node;
        check(passed) == check(other) && !is_about_another_node
    };
    all.filter(move |one| one.severity != Severity::Fine || !others.iter().any(|other| contradicts(one, other)))
}
