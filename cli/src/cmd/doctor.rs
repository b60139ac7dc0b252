//! `plantao doctor`: collects each node's diagnosis, and adds the checks that only the caller can make. The CLI's own findings
//! are a pure function of the gathered data, so that golden files and tests can cover them.
//!
//! ```text
//! every admin endpoint: Diagnose + GetStatus, with the time that took ─┐
//! every public endpoint: does anybody listen?                         ─┼► Diagnostics ─► findings ─► table, JSON, exit
//! own certificates and keys                                           ─┘
//! ```

mod own;
#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
pub(crate) mod samples;

use crate::access;
use crate::cause::try_port;
use crate::cmd::status::{Asked, Pair, Status, with_code};
use crate::context;
use crate::exit::Exit;
use crate::failure::{Failure, chain};
use crate::output::{Cell, Column, Items, Report, Table, Tone};
use crate::session::Session;
use crate::when;
use clap::Args;
use own::{Credential, Gathered, NodeAnswer};
use plantao_client::config::{Context, KnownNode};
use plantao_client::transport::{Credentials, CredentialsPaths};
use plantao_client::{AdminNode, Cluster};
use plantao_message::{Phrase, Text, text};
use plantao_proto::admin::v1::{Check, CheckVerdict, Urgency, Warning, warning::Scope};
use plantao_text::{Lang, say};
use serde_json::{Map, Value, json};
use std::collections::BTreeSet;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::SystemTime;
use tokio::task::JoinSet;

/// The number of pairs among five nodes.
const PAIRS_SHOWN_MAX: usize = 10;
/// The check id for faults that belong to no other check.
const OTHER_FAULTS: &str = "D40";

/// How much.
#[derive(Debug, Args)]
pub(crate) struct DoctorArgs {
    #[arg(long, help = "help-doctor-all")]
    all: bool,
}

pub(crate) async fn run(args: DoctorArgs, session: &Session) -> Result<Exit, Failure> {
    let (cluster, _) = session.admin()?;
    let context = context::resolve(&session.global)?.context;
    if session.out.style.framed && !session.out.format.is_json() {
        session.out.note(&text!("health-asking", nodes = context.admin_endpoints.len()));
    }
    let gathered =
        Gathered { unboxed_keys: access::unboxed_keys(session, &context), ..gather(&cluster, &context).await };
    if gathered.nodes.iter().all(|node| node.answer.is_err()) {
        let why = gathered.nodes.iter().find_map(|node| node.answer.as_ref().err()).cloned();
        return Err(Failure::Connect { why: why.unwrap_or_default() });
    }
    let risks = Vec::from_iter(gathered.nodes.iter().flat_map(|node| &node.status).flat_map(|own| &own.accepted_risks));
    let is_accepted =
        |it: &Finding| (it.verdict == CheckVerdict::Attention || it.is_limit) && risks.contains(&&it.todo_id);
    let (accepted, findings): (Vec<_>, Vec<_>) =
        findings(&gathered).into_iter().partition(|it| !args.all && is_accepted(it));
    let mut report = report(&gathered, &findings, args.all, session.out.lang);
    report.table.footer.extend((!accepted.is_empty()).then(|| {
        say!(
            session.out.lang,
            "todo-accepted-count",
            count = BTreeSet::from_iter(accepted.iter().map(|it| (&it.id, &it.case))).len()
        )
    }));
    session.out.report(&report)?;
    let has_alarm = status(&gathered).is_some_and(|status| status.has_alarm() || !status.faults.is_empty());
    Ok(if has_alarm { Exit::Degraded } else { exit(&findings) })
}

async fn gather(cluster: &Cluster, context: &Context) -> Gathered {
    let mut asking = JoinSet::new();
    for (position, node) in Session::nodes(cluster).into_iter().enumerate() {
        asking.spawn(async move { (position, ask(&node).await) });
    }
    let patience = crate::cause::hung_after(cluster, cluster.policy().read_deadline, std::time::Duration::ZERO);
    let mut knocking = JoinSet::new();
    for (position, address) in context.endpoints.iter().cloned().enumerate() {
        let known = context.nodes.iter().find(|node| node.endpoint == address);
        if known.is_some_and(|node| node.behind_nat) {
            continue;
        }
        let admin = known.and_then(KnownNode::ports).map(|ports| ports.admin());
        knocking.spawn(async move {
            let answer = try_port(&address, patience).await;
            // If the admin port is unreachable too, the unit's router forwards only the peer port, which is no fault.
            let is_local = match (&answer, admin) {
                (Err(_), Some(admin)) => try_port(&admin, patience).await.is_err(),
                _ => false,
            };
            (!is_local).then_some((position, address, answer))
        });
    }
    let mut nodes = asking.join_all().await;
    nodes.sort_by_key(|(position, _)| *position);
    let mut public: Vec<_> = knocking.join_all().await.into_iter().flatten().collect();
    public.sort_by_key(|(position, ..)| *position);
    let mut credentials = vec![credential(context, &context.cert, &context.key)];
    if let (Some(cert), Some(key)) = (&context.admin_cert, &context.admin_key) {
        credentials.push(credential(context, cert, key));
    }
    Gathered {
        now_ms: when::now_ms(),
        nodes: nodes.into_iter().map(|(_, node)| node).collect(),
        public: public.into_iter().map(|(_, address, answer)| (address, answer)).collect(),
        credentials: credentials.into_iter().flatten().collect(),
        unboxed_keys: None,
    }
}

async fn ask(node: &AdminNode) -> NodeAnswer {
    let address = node.address().to_owned();
    let sent_ms = when::now_ms();
    let health = node.get_health().await;
    let got_ms = when::now_ms();
    let (answer, status) = tokio::join!(node.diagnose(), node.get_status());
    NodeAnswer {
        address,
        answer: answer.map_err(|error| chain(&error)),
        status: status.ok(),
        clock: health.ok().map(|health| own::Exchange { sent_ms, got_ms, theirs_ms: health.now_ms }),
    }
}

/// Returns `None` if the certificate is unreadable, but in that case the command has already failed.
fn credential(context: &Context, cert: &Path, key: &Path) -> Option<Credential> {
    let paths = CredentialsPaths { certificate: cert.to_owned(), key: key.to_owned(), roots: context.ca.clone() };
    let credentials = Credentials::load(&paths, SystemTime::now()).ok()?;
    Some(Credential {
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
    about: String,
    values: Vec<String>,
    seen: Text,
    help: Text,
    /// The finding's id in `plantao todo`, under which an operator accepts a risk. Empty for the CLI's own findings.
    todo_id: String,
    /// The finding is a known limit of a supported layout.
    is_limit: bool,
}

impl Finding {
    fn of_node(node: &str, check: &Check) -> Self {
        let finding = check.finding.as_ref();
        Self {
            id: check.id.clone(),
            case: check.case.clone(),
            verdict: check.verdict(),
            about: finding.map_or(node, |finding| &finding.subject).to_owned(),
            values: check.values.clone(),
            seen: finding.map_or_else(|| Text::Literal(check.seen.clone()), |finding| finding.problem()),
            help: finding.map_or_else(|| Text::Literal(check.help.clone()), |finding| finding.fix()),
            todo_id: finding.map(|finding| finding.id.clone()).unwrap_or_default(),
            is_limit: finding.is_some_and(|finding| finding.urgency() == Urgency::Limit),
        }
    }

    /// Converts a fault that no other check has reported.
    fn of_fault(fault: &Warning) -> Self {
        Self {
            id: OTHER_FAULTS.to_owned(),
            case: fault.case.to_lowercase().replace('_', "-"),
            verdict: fault.verdict(),
            about: fault.subject.clone(),
            values: fault.values.clone(),
            seen: with_code(fault),
            help: fault.fix(),
            todo_id: fault.id.clone(),
            is_limit: false,
        }
    }

    /// Returns the observation and the advice.
    fn told(&self, lang: Lang) -> (String, String) {
        (lang.say(&self.seen), lang.say(&self.help))
    }

    fn fine(&self) -> bool {
        self.verdict == CheckVerdict::Ok
    }
}

fn findings(gathered: &Gathered) -> Vec<Finding> {
    let status = status(gathered);
    let source = status.as_ref().map(Status::source_id);
    let mut all = own::findings(gathered);
    for answer in gathered.nodes.iter().filter_map(|node| node.answer.as_ref().ok()) {
        for check in &answer.checks {
            let new = Finding::of_node(&answer.node_name, check);
            let counts = match check.finding.as_ref().map(|finding| finding.scope()).unwrap_or_default() {
                Scope::Unspecified => true,
                Scope::Anyone => all.iter().all(|known| known.todo_id != new.todo_id),
                Scope::Leader => source.is_none_or(|source| source == answer.node_id),
            };
            all.extend(counts.then_some(new));
        }
    }
    let mut others = Vec::from_iter(status.iter().flat_map(|status| &status.faults).map(Finding::of_fault));
    others.retain(|other| all.iter().all(|known| known.todo_id != other.todo_id));
    all.extend(others);
    // Sorts by severity, the worst first, then by check, then by node.
    all.sort_by(|one, other| {
        let key = |finding: &Finding| (severity(finding.verdict), finding.id.clone(), finding.about.clone());
        key(one).cmp(&key(other))
    });
    all
}

fn severity(verdict: CheckVerdict) -> u8 {
    match verdict {
        CheckVerdict::Bad => 0,
        CheckVerdict::Attention => 1,
        CheckVerdict::Unknown | CheckVerdict::Unspecified => 2,
        CheckVerdict::Ok => 3,
    }
}

fn exit(findings: &[Finding]) -> Exit {
    let wrong = findings.iter().any(|finding| severity(finding.verdict) <= 1);
    if wrong { Exit::Degraded } else { Exit::Done }
}

fn verdict_key(verdict: CheckVerdict) -> &'static str {
    match verdict {
        CheckVerdict::Ok => "ok",
        CheckVerdict::Attention => "attention",
        CheckVerdict::Bad => "bad",
        CheckVerdict::Unknown | CheckVerdict::Unspecified => "unknown",
    }
}

/// Returns the advice, the worst finding first. Nodes that need the same advice share one line.
fn advice(findings: &[Finding], lang: Lang) -> Vec<Text> {
    let mut advice: Vec<(&str, Vec<&str>, String)> = Vec::new();
    for finding in findings.iter().filter(|finding| !finding.fine()) {
        let (_, help) = finding.told(lang);
        match advice.iter_mut().find(|(id, _, same)| *id == finding.id && *same == help) {
            _ if help.is_empty() => {}
            Some((_, about, _)) if about.contains(&finding.about.as_str()) => {}
            Some((_, about, _)) => about.push(&finding.about),
            None => advice.push((&finding.id, vec![&finding.about], help)),
        }
    }
    let told = advice.into_iter().map(|(id, about, help)| text!("health-now", id, node = about.join(", "), help));
    told.collect()
}

fn report(gathered: &Gathered, findings: &[Finding], all: bool, lang: Lang) -> Report {
    let mut report = view(findings, all, lang);
    let status = status(gathered);
    add_pairs(&mut report, &status.as_ref().map(Status::pairs).unwrap_or_default(), all, lang);
    report.head.insert("claims".to_owned(), status.as_ref().map_or(json!([]), Status::claims_json));
    if let Some(status) = status {
        report.table.footer.splice(0..0, status.claims_table(lang));
    }
    if let Some(door) = own::door(gathered).filter(|door| !door.open) {
        report.table.footer.extend(super::door::staff_lines(door, lang));
    }
    report
}

fn status(gathered: &Gathered) -> Option<Status> {
    let asked = |node: &NodeAnswer| Asked {
        address: node.address.clone(),
        answer: node.status.clone().ok_or_else(String::new),
    };
    Status::merge(&gathered.nodes.iter().map(asked).collect::<Vec<_>>())
}

/// Adds how each pair of nodes is connected. In a large cluster, the direct links are listed only with `all`.
fn add_pairs(report: &mut Report, pairs: &[Pair], all: bool, lang: Lang) {
    report.head.insert("pairs".to_owned(), pairs.iter().map(Pair::json).collect());
    let shown = pairs.iter().filter(|pair| all || pairs.len() <= PAIRS_SHOWN_MAX || !pair.is_direct());
    let lines: Vec<(String, String)> = shown.map(|pair| (pair.ends.join(" ⇄ "), pair.told(lang))).collect();
    let Some(width) = lines.iter().map(|(ends, _)| ends.chars().count()).max() else { return };
    let lines = lines.iter().map(|(ends, way)| format!("  {ends:<width$}  {way}"));
    report.table.footer.splice(0..0, std::iter::once(say!(lang, "link-heading")).chain(lines));
}

fn view(findings: &[Finding], all: bool, lang: Lang) -> Report {
    let count = |verdict| findings.iter().filter(|finding| finding.verdict == verdict).count();
    let (attention, bad) = (count(CheckVerdict::Attention), count(CheckVerdict::Bad));
    let fine = count(CheckVerdict::Ok);
    let unknown = findings.len() - fine - attention - bad;
    let items = findings.iter().map(|finding| {
        let (seen, help) = finding.told(Lang::En);
        json!({
            "id": finding.id,
            "case": finding.case,
            "verdict": verdict_key(finding.verdict),
            "limit": finding.is_limit,
            "about": (!finding.about.is_empty()).then_some(&finding.about),
            "seen": seen,
            "help": (!help.is_empty()).then_some(help),
            "values": finding.values,
        })
    });
    let rows = findings.iter().filter(|finding| all || !finding.fine() || finding.is_limit).map(|finding| {
        let (mark, word, tone) = match finding.verdict {
            _ if finding.is_limit => ('–', Phrase("health-limit"), Tone::Plain),
            CheckVerdict::Ok => ('●', Phrase("health-works"), Tone::Good),
            CheckVerdict::Attention => ('▲', Phrase("health-look"), Tone::Warn),
            CheckVerdict::Bad => ('■', Phrase("health-bad"), Tone::Bad),
            CheckVerdict::Unknown | CheckVerdict::Unspecified => ('?', Phrase("unknown"), Tone::Plain),
        };
        vec![
            Cell { text: format!("{mark} {}", finding.id), tone },
            say!(lang, "health-subject-of", id = finding.id).into(),
            if finding.about.is_empty() { "–".into() } else { finding.about.as_str().into() },
            lang.word(word).into(),
            finding.told(lang).0.into(),
        ]
    });
    let mut footer = vec![say!(lang, "health-looked", fine, attention, bad, unknown)];
    footer.extend(advice(findings, lang).into_iter().map(|now| lang.say(&now)));
    let head: [(&str, Value); 4] =
        [("ok", fine.into()), ("attention", attention.into()), ("bad", bad.into()), ("unknown", unknown.into())];
    let columns = [Phrase("health-check"), Phrase("health-subject")].map(Column::of).into_iter();
    let columns = columns.chain([
        Column::of(Phrase("node")),
        Column::of(Phrase("health-result")),
        Column::of(Phrase("health-seen")),
    ]);
    Report {
        kind: "doctor",
        head: Map::from_iter(head.map(|(key, value)| (key.to_owned(), value))),
        items: Items::Many("checks", items.collect()),
        table: Table { footer, ..Table::new(columns.collect(), rows.collect()) },
    }
}
