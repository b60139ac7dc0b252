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
mod host;
pub(crate) mod node;
pub(crate) mod records;
pub(crate) mod server;
mod survey;
#[cfg(test)]
mod tests;

pub use encryption::{unencrypted_swap, unencrypted_swap_at_boot};
pub use host::disk_fault;
pub use survey::{CheckedSettings, ServerSurvey};

use crate::health::claims::JudgedClaim;
use crate::health::node_components::NodeComponents;
use crate::signals::finding::{Finding, Scope, Severity, may_accept};
use crate::signals::outages::OutageTracker;
use plantao_node_clinic::images::maintenance::ChunkMaintenance;
use plantao_node_clinic::pipeline::board::accepted_risk_ids;
use plantao_node_clinic::pipeline::{Error, Requests};
use plantao_proto::admin::v1::{Check, Warning};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// The event and e-mail tasks each poll once a second, and share a report up to this age.
const REPORT_TTL: Duration = Duration::from_millis(900);

/// The components that supply the facts.
pub struct FindingParts {
    pub requests: Requests,
    pub components: NodeComponents,
    pub chunk_maintenance: ChunkMaintenance,
    pub outages: OutageTracker,
    pub survey: ServerSurvey,
    /// `notices.explanations`. Without them, the claims alone must notice each fault.
    pub has_explanations: bool,
}

/// Computes this node's findings. Cheap to clone.
#[derive(Clone)]
pub struct Findings {
    pub(crate) parts: Arc<FindingParts>,
    last: Arc<Mutex<Option<DatedReport>>>,
}

type DatedReport = (Instant, Arc<FindingsReport>);

/// This node's claims and findings at one moment.
pub(crate) struct FindingsReport {
    pub(crate) claims: Vec<JudgedClaim>,
    /// All findings, including passed checks, hidden findings and accepted risks.
    pub(crate) all: Vec<Finding>,
}

impl Findings {
    pub fn new(parts: FindingParts) -> Self {
        Self { parts: Arc::new(parts), last: Arc::default() }
    }

    /// Judges all claims, and makes all checks.
    pub(crate) fn report(&self) -> Result<Arc<FindingsReport>, Error> {
        let components = &self.parts.components;
        let claims = self.parts.components.claims.judge_all()?;
        let mut all = if self.parts.has_explanations { self.run_checks()? } else { Vec::new() };
        for one in all.iter_mut().filter(|one| one.kind.scope == Scope::Unspecified && one.node == 0) {
            (one.node, one.subject) = (components.node.node.get(), components.node.name.clone());
        }
        for cause in claims.iter().filter_map(JudgedClaim::finding).filter(|cause| cause.urgency().is_some()) {
            let is_same = |one: &&mut Finding| one.is_of_kind(cause.kind) && one.subject == cause.subject;
            match all.iter_mut().find(is_same) {
                Some(known) => known.lasting = cause.lasting,
                None => all.push(cause),
            }
        }
        let report = Arc::new(FindingsReport { claims, all });
        *self.last.lock().unwrap_or_else(PoisonError::into_inner) = Some((Instant::now(), Arc::clone(&report)));
        Ok(report)
    }

    /// Returns a report of the last second.
    pub(crate) fn recent_report(&self) -> Result<Arc<FindingsReport>, Error> {
        let last = self.last.lock().unwrap_or_else(PoisonError::into_inner).clone();
        last.filter(|(at, _)| at.elapsed() <= REPORT_TTL).map_or_else(|| self.report(), |(_, report)| Ok(report))
    }

    /// Returns the faults of a report that no operator has accepted.
    pub(crate) fn unaccepted_faults<'a>(&self, report: &'a FindingsReport) -> Vec<&'a Finding> {
        let faults = report.all.iter().filter(|one| one.is_fault() && !one.is_hidden);
        faults.filter(|one| !self.is_accepted(one)).collect()
    }

    pub(crate) fn is_accepted(&self, finding: &Finding) -> bool {
        finding.urgency().is_some_and(|urgency| may_accept(finding.kind, urgency))
            && accepted_risk_ids(&self.parts.requests).contains(&finding.id())
    }

    fn run_checks(&self) -> Result<Vec<Finding>, Error> {
        let FindingParts { requests, components, survey, .. } = &*self.parts;
        let mut findings = Vec::new();
        let status = requests.consensus().status();
        node::check_node(&facts::NodeFacts::collect(&self.parts, &status)?, &mut findings);
        cluster::check_cluster(&facts::ClusterFacts::collect(&self.parts, &status)?, &mut findings);
        if let Some(facts) = survey.facts(components.node.keyed, requests.clock().now().millis() / 1_000) {
            server::check_server(&facts, &mut findings);
        }
        components.gateway.check_open_gateway(&status, &mut findings);
        components.locks.check_all_locks(&status, &mut findings)?;
        records::check_replicated_state(requests, &mut findings)?;
        Ok(findings)
    }
}

impl FindingsReport {
    /// Returns the findings that have a place in `todo`.
    pub(crate) fn todo_warnings(&self) -> impl Iterator<Item = Warning> {
        self.all.iter().filter(|one| one.urgency().is_some() && !one.is_hidden).map(Finding::to_wire)
    }

    /// Returns the results for `doctor` on `node`.
    pub(crate) fn doctor_checks(&self, node: u64, more: &[Finding]) -> Vec<Check> {
        let is_ours = |one: &&Finding| one.kind.scope != Scope::Unspecified || one.node == node;
        let results = without_contradicted_passes(self.all.iter().chain(more).filter(is_ours));
        let mut checks = Vec::from_iter(results.filter_map(Finding::check));
        checks.sort_by(|one, other| one.id.cmp(&other.id));
        checks
    }
}

/// Each check first reports a pass. This drops the pass if the check has another result about the same subject.
fn without_contradicted_passes<'a>(
    all: impl Iterator<Item = &'a Finding> + Clone,
) -> impl Iterator<Item = &'a Finding> {
    let check = |one: &'a Finding| one.kind.check.split(' ').next();
    let others = Vec::from_iter(all.clone().filter(|one| one.severity != Severity::Passed));
    let contradicts = move |passed: &'a Finding, other: &'a Finding| {
        let is_about_another_node = passed.node != 0 && other.node != 0 && passed.node != other.node;
        check(passed) == check(other) && !is_about_another_node
    };
    all.filter(move |one| one.severity != Severity::Passed || !others.iter().any(|other| contradicts(one, other)))
}
