//! `plantao doctor`: collects each node's diagnosis, and adds the checks that only the caller can make. The CLI's own findings
//! are a pure function of the gathered data, so that golden files and tests can cover them.
//!
//! ```text
//! every admin endpoint: Diagnose + GetStatus, with the time that took ─┐
//! every public endpoint: does anybody listen?                         ─┼► Diagnostics ─► findings ─► table, JSON, exit
//! own certificates and keys                                           ─┘
//! ```

mod client_checks;
#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
pub(crate) mod samples;

use super::status::gateway::unit_readiness_lines;
use crate::certificates::operator_certificate;
use crate::exit::Exit;
use crate::failure::{Failure, Result, error_chain};
use crate::monitoring::status::{ClusterStatus, NodePair, StatusProbe, describe_with_code};
use crate::output::json::text_or_null;
use crate::output::{Cell, Report, Table, Tone, group_by_key, or_dash};
use crate::session::reachability::{hang_threshold, try_port};
use crate::session::{Session, context};
use crate::time;
use clap::Args;
use client_checks::{CallerCertificate, ClockSample, Diagnostics, NodeDiagnosis};
use futures_util::future::join_all;
use itertools::Itertools;
use plantao_client::{AdminNode, Cluster};
use plantao_json::{Object, object};
use plantao_messages::{Lang, say};
use plantao_net::config::{Context, KnownNode};
use plantao_net::transport::{Credentials, CredentialsPaths};
use plantao_proto::admin::v1::warning::Scope;
use plantao_proto::admin::v1::{Check, CheckVerdict, Urgency, Warning};
use plantao_text::{Phrase, Text, text};
use std::collections::BTreeSet;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::{Duration, SystemTime};

/// The number of pairs among five nodes.
const PAIRS_SHOWN_MAX: usize = 10;
/// The check id for faults that belong to no other check.
const OTHER_FAULTS_CHECK_ID: &str = "D40";

#[derive(Debug, Args)]
pub(crate) struct DoctorArgs {
    #[arg(long, help = "help-doctor-all")]
    all: bool,
}

pub(crate) async fn run(args: DoctorArgs, session: &Session) -> Result<Exit> {
    let cluster = session.admin_cluster()?;
    let context = context::resolve_context(&session.global)?.context;
    if session.out.style.framed && !session.out.format.is_json() {
        session.note(text!("health-asking", nodes = context.admin_endpoints.len()));
    }
    let diagnostics = Diagnostics {
        keys_outside_key_store: operator_certificate::keys_outside_key_store(session, &context),
        ..gather_diagnostics(&cluster, &context).await
    };
    if diagnostics.nodes.iter().all(|node| node.answer.is_err()) {
        let why = diagnostics.nodes.iter().find_map(|node| node.answer.as_ref().err()).cloned();
        return Err(Failure::Connect { why: why.unwrap_or_default() });
    }
    let risks =
        Vec::from_iter(diagnostics.nodes.iter().flat_map(|node| &node.status).flat_map(|own| &own.accepted_risks));
    let is_accepted =
        |it: &Finding| (it.verdict == CheckVerdict::Attention || it.is_limit) && risks.contains(&&it.todo_id);
    let (accepted, findings): (Vec<_>, Vec<_>) =
        all_findings(&diagnostics).into_iter().partition(|it| !args.all && is_accepted(it));
    let mut report = report(&diagnostics, &findings, args.all, session.out.lang);
    report.table.footer.extend((!accepted.is_empty()).then(|| {
        let count = BTreeSet::from_iter(accepted.iter().map(|it| (&it.id, &it.case))).len();
        say!(session.out.lang, "todo-accepted-count", count)
    }));
    session.out.print_report(&report)?;
    let has_alarm = merge_status(&diagnostics).is_some_and(|status| status.has_alarm() || !status.faults.is_empty());
    Ok(if has_alarm { Exit::Degraded } else { exit_code(&findings) })
}

async fn gather_diagnostics(cluster: &Cluster, context: &Context) -> Diagnostics {
    let timeout = hang_threshold(cluster, cluster.policy().read_deadline, Duration::ZERO);
    let connection_attempts = context.endpoints.iter().map(|address| async move {
        let known = context.nodes.iter().find(|node| node.endpoint == *address);
        if known.is_some_and(|node| node.behind_nat) {
            return None;
        }
        let answer = try_port(address, timeout).await;
        // If the admin port is unreachable too, the unit's router forwards only the peer port, which is no fault.
        let is_local = match (&answer, known.and_then(KnownNode::ports)) {
            (Err(_), Some(ports)) => try_port(&ports.admin(), timeout).await.is_err(),
            _ => false,
        };
        (!is_local).then(|| (address.clone(), answer))
    });
    let diagnoses = cluster.admin_nodes().iter().map(diagnose_node);
    let (nodes, public) = tokio::join!(join_all(diagnoses), join_all(connection_attempts));
    let mut credentials = vec![load_credential(context, &context.cert, &context.key)];
    if let (Some(cert), Some(key)) = (&context.admin_cert, &context.admin_key) {
        credentials.push(load_credential(context, cert, key));
    }
    Diagnostics {
        now_ms: time::now_ms(),
        nodes,
        public: public.into_iter().flatten().collect(),
        credentials: credentials.into_iter().flatten().collect(),
        keys_outside_key_store: None,
    }
}

async fn diagnose_node(node: &AdminNode) -> NodeDiagnosis {
    let address = node.address().to_owned();
    let sent_ms = time::now_ms();
    let health = node.get_health().await;
    let received_ms = time::now_ms();
    let (answer, status) = tokio::join!(node.diagnose(), node.get_status());
    let clock = health.ok().map(|health| ClockSample { sent_ms, received_ms, node_time_ms: health.now_ms });
    NodeDiagnosis { address, answer: answer.map_err(|error| error_chain(&error)), status: status.ok(), clock }
}

/// Returns `None` if the certificate is unreadable, but in that case the command has already failed.
fn load_credential(context: &Context, cert: &Path, key: &Path) -> Option<CallerCertificate> {
    let paths = CredentialsPaths { certificate: cert.to_owned(), key: key.to_owned(), roots: context.ca.clone() };
    let credentials = Credentials::load(&paths, SystemTime::now()).ok()?;
    Some(CallerCertificate {
        file: cert.display().to_string(),
        not_after: credentials.leaf().not_after,
        renewal_due: credentials.leaf().renewal_due(),
        key_mode: std::fs::metadata(key).ok()?.mode() & 0o777,
    })
}

/// One finding, from a node or from the CLI.
#[derive(Clone, Debug)]
struct Finding {
    id: String,
    case: String,
    verdict: CheckVerdict,
    /// The node or address that the finding concerns. Empty for the cluster or for this computer.
    subject: String,
    values: Vec<String>,
    observation: Text,
    help: Text,
    /// The finding's id in `plantao todo`, under which an operator accepts a risk. Empty for the CLI's own findings.
    todo_id: String,
    /// The finding is a known limit of a supported layout.
    is_limit: bool,
}

impl Finding {
    fn from_check(node: &str, check: &Check) -> Self {
        let finding = check.finding.as_ref();
        Self {
            id: check.id.clone(),
            case: check.case.clone(),
            verdict: check.verdict(),
            subject: finding.map_or(node, |finding| &finding.subject).to_owned(),
            values: check.values.clone(),
            observation: finding.map_or_else(|| Text::Literal(check.seen.clone()), |finding| finding.problem()),
            help: finding.map_or_else(|| Text::Literal(check.help.clone()), |finding| finding.fix()),
            todo_id: finding.map(|finding| finding.id.clone()).unwrap_or_default(),
            is_limit: finding.is_some_and(|finding| finding.urgency() == Urgency::Limit),
        }
    }

    /// Converts a fault that no other check has reported.
    fn from_fault(fault: &Warning) -> Self {
        Self {
            id: OTHER_FAULTS_CHECK_ID.to_owned(),
            case: fault.case.to_lowercase().replace('_', "-"),
            verdict: fault.verdict(),
            subject: fault.subject.clone(),
            values: fault.values.clone(),
            observation: describe_with_code(fault),
            help: fault.fix(),
            todo_id: fault.id.clone(),
            is_limit: false,
        }
    }

    fn is_ok(&self) -> bool {
        self.verdict == CheckVerdict::Ok
    }
}

fn all_findings(diagnostics: &Diagnostics) -> Vec<Finding> {
    let status = merge_status(diagnostics);
    let source = status.as_ref().map(ClusterStatus::view_source_node_id);
    let mut findings = client_checks::client_findings(diagnostics);
    for answer in diagnostics.nodes.iter().filter_map(|node| node.answer.as_ref().ok()) {
        for check in &answer.checks {
            let new = Finding::from_check(&answer.node_name, check);
            let counts = match check.finding.as_ref().map(|finding| finding.scope()).unwrap_or_default() {
                Scope::Unspecified => true,
                Scope::Anyone => findings.iter().all(|known| known.todo_id != new.todo_id),
                Scope::Leader => source.is_none_or(|source| source == answer.node_id),
            };
            findings.extend(counts.then_some(new));
        }
    }
    let mut others = Vec::from_iter(status.iter().flat_map(|status| &status.faults).map(Finding::from_fault));
    others.retain(|other| findings.iter().all(|known| known.todo_id != other.todo_id));
    findings.extend(others);
    // Sorts by severity, the worst first, then by check, then by node.
    findings.sort_by_cached_key(|finding| (severity(finding.verdict), finding.id.clone(), finding.subject.clone()));
    findings
}

fn severity(verdict: CheckVerdict) -> u8 {
    match verdict {
        CheckVerdict::Bad => 0,
        CheckVerdict::Attention => 1,
        CheckVerdict::Unknown | CheckVerdict::Unspecified => 2,
        CheckVerdict::Ok => 3,
    }
}

fn exit_code(findings: &[Finding]) -> Exit {
    let wrong = findings.iter().any(|finding| severity(finding.verdict) <= 1);
    if wrong { Exit::Degraded } else { Exit::Done }
}

fn verdict_json_name(verdict: CheckVerdict) -> &'static str {
    match verdict {
        CheckVerdict::Ok => "ok",
        CheckVerdict::Attention => "attention",
        CheckVerdict::Bad => "bad",
        CheckVerdict::Unknown | CheckVerdict::Unspecified => "unknown",
    }
}

/// Returns the advice, the worst finding first. Nodes that need the same advice share one line.
fn advice_lines(findings: &[Finding], lang: Lang) -> Vec<Text> {
    let advised = findings.iter().filter(|finding| !finding.is_ok() && !lang.say(&finding.help).is_empty());
    let line = |group: Vec<&Finding>| {
        let node = group.iter().map(|finding| &finding.subject).unique().join(", ");
        text!("health-now", id = group[0].id, node, help = lang.say(&group[0].help))
    };
    group_by_key(advised, |finding| (finding.id.clone(), lang.say(&finding.help))).into_iter().map(line).collect()
}

fn report(diagnostics: &Diagnostics, findings: &[Finding], all: bool, lang: Lang) -> Report {
    let mut report = findings_report(findings, all, lang);
    let status = merge_status(diagnostics);
    add_node_pairs(&mut report, &status.as_ref().map(ClusterStatus::node_pairs).unwrap_or_default(), all, lang);
    let claims = status.as_ref().map(ClusterStatus::claims_json).unwrap_or_default();
    report.head.extend(object! { claims: Vec<Object> = claims });
    if let Some(status) = status {
        report.table.footer.splice(0..0, status.claims_table(lang));
    }
    if let Some(gateway) = client_checks::gateway_state(diagnostics).filter(|gateway| !gateway.open) {
        report.table.footer.extend(unit_readiness_lines(gateway, lang));
    }
    report
}

fn merge_status(diagnostics: &Diagnostics) -> Option<ClusterStatus> {
    let probes = |node: &NodeDiagnosis| StatusProbe {
        address: node.address.clone(),
        answer: node.status.clone().ok_or_else(String::new),
    };
    ClusterStatus::merge(&diagnostics.nodes.iter().map(probes).collect::<Vec<_>>())
}

/// Adds how each pair of nodes is connected. In a large cluster, the direct links are listed only with `all`.
fn add_node_pairs(report: &mut Report, pairs: &[NodePair], all: bool, lang: Lang) {
    report.head.extend(object! { pairs: Vec<Object> = pairs.iter().map(NodePair::to_json).collect() });
    let shown = pairs.iter().filter(|pair| all || pairs.len() <= PAIRS_SHOWN_MAX || !pair.is_direct());
    let lines: Vec<(String, String)> = shown.map(|pair| (pair.ends.join(" ⇄ "), pair.describe(lang))).collect();
    let Some(width) = lines.iter().map(|(ends, _)| ends.chars().count()).max() else { return };
    let lines = lines.iter().map(|(ends, way)| format!("  {ends:<width$}  {way}"));
    report.table.footer.splice(0..0, std::iter::once(say!(lang, "link-heading")).chain(lines));
}

fn findings_report(findings: &[Finding], all: bool, lang: Lang) -> Report {
    let count = |verdict| findings.iter().filter(|finding| finding.verdict == verdict).count();
    let (attention, bad) = (count(CheckVerdict::Attention), count(CheckVerdict::Bad));
    let fine = count(CheckVerdict::Ok);
    let unknown = findings.len() - fine - attention - bad;
    let items = findings.iter().map(|finding| {
        object! {
            id: &str = &finding.id,
            case: &str = &finding.case,
            verdict: &str = verdict_json_name(finding.verdict),
            limit: bool = finding.is_limit,
            about: Option<String> = text_or_null(&finding.subject),
            seen: String = Lang::En.say(&finding.observation),
            help: Option<String> = text_or_null(&Lang::En.say(&finding.help)),
            values: &[String] = &finding.values,
        }
    });
    let shown = findings.iter().filter(|finding| all || !finding.is_ok() || finding.is_limit);
    let rows = Vec::from_iter(shown.map(|finding| {
        let (mark, word, tone) = match finding.verdict {
            _ if finding.is_limit => ('–', Phrase("health-limit"), Tone::Plain),
            CheckVerdict::Ok => ('●', Phrase("health-works"), Tone::Good),
            CheckVerdict::Attention => ('▲', Phrase("health-look"), Tone::Warn),
            CheckVerdict::Bad => ('■', Phrase("health-bad"), Tone::Bad),
            CheckVerdict::Unknown | CheckVerdict::Unspecified => ('?', Phrase("unknown"), Tone::Plain),
        };
        (finding, Cell::new(format!("{mark} {}", finding.id), tone), word)
    }));
    let mut footer = vec![say!(lang, "health-looked", fine, attention, bad, unknown)];
    footer.extend(advice_lines(findings, lang).into_iter().map(|now| lang.say(&now)));
    let head = object! { ok: usize = fine, attention: usize = attention, bad: usize = bad, unknown: usize = unknown };
    let table = Table::of(&rows)
        .left(Phrase("health-check"), |(_, check, _)| check.clone())
        .left(Phrase("health-subject"), |(finding, ..)| say!(lang, "health-subject-of", id = finding.id))
        .left(Phrase("node"), |(finding, ..)| or_dash(text_or_null(&finding.subject)))
        .left(Phrase("health-result"), |(.., word)| lang.localize(*word))
        .left(Phrase("health-seen"), |(finding, ..)| lang.say(&finding.observation))
        .with_footer(footer);
    Report::many("doctor", "checks", items, table).with_head(head)
}
