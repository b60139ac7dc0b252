//! The checks that only the caller can make: its credentials, clock offsets, reachability, and agreement between the nodes. All
//! functions are pure.

use super::Finding;
use CheckVerdict::{Attention, Bad};
use plantao_proto::admin::v1::{CheckVerdict, DiagnoseResponse, Door, GetStatusResponse, NodeRole};
use plantao_text::{Text, text};
use std::collections::BTreeSet;

/// A larger clock offset causes trouble, because requests carry an expiry time.
const CLOCK_OFFSET_MS_MAX: u64 = 2_000;
const DAY_SECONDS: i64 = 86_400;

#[derive(Debug, Default)]
pub(super) struct Diagnostics {
    pub(super) now_ms: i64,
    pub(super) nodes: Vec<NodeDiagnosis>,
    /// Each public address, and whether it accepts connections.
    pub(super) public: Vec<(String, Result<(), String>)>,
    pub(super) credentials: Vec<CallerCertificate>,
    /// The keys of the caller's contexts that are outside the key store. `None` if this computer is not locked.
    pub(super) keys_outside_key_store: Option<Vec<String>>,
}

/// The responses of one admin endpoint.
#[derive(Debug)]
pub(super) struct NodeDiagnosis {
    pub(super) address: String,
    pub(super) answer: Result<DiagnoseResponse, String>,
    pub(super) status: Option<GetStatusResponse>,
    pub(super) clock: Option<ClockSample>,
}

/// The times of one request: sent and answered by the caller's clock, and the time that the node reported.
#[derive(Clone, Copy, Debug)]
pub(super) struct ClockSample {
    pub(super) sent_ms: i64,
    pub(super) received_ms: i64,
    pub(super) node_time_ms: i64,
}

/// A certificate of the caller.
#[derive(Debug)]
pub(super) struct CallerCertificate {
    pub(super) file: String,
    pub(super) not_after: i64,
    pub(super) renewal_due: i64,
    pub(super) key_mode: u32,
}

/// `case` is the check and its result, such as `D31 ok`.
fn finding(case: &str, verdict: CheckVerdict, subject: &str, observation: Text, help: Text) -> Finding {
    let (id, case) = case.split_once(' ').unwrap_or_default();
    let values = match &observation {
        Text::Message { values, .. } => values.iter().map(|(_, value)| value.english()).collect(),
        _ => Vec::new(),
    };
    let [id, case, subject] = [id, case, subject].map(str::to_owned);
    Finding { id, case, verdict, subject, values, observation, help, todo_id: String::new(), is_limit: false }
}

fn fine(case: &str, subject: &str, observation: Text) -> Finding {
    finding(case, CheckVerdict::Ok, subject, observation, Text::default())
}

pub(super) fn client_findings(diagnostics: &Diagnostics) -> Vec<Finding> {
    [certificate_findings, check_clocks, check_endpoints, check_cluster_ids, check_versions, key_store_findings]
        .iter()
        .flat_map(|check| check(diagnostics))
        .collect()
}

/// Returns the gateway's state as the leader reports it, or else as any node does.
pub(super) fn gateway_state(diagnostics: &Diagnostics) -> Option<&Door> {
    let answers = diagnostics.nodes.iter().filter_map(|node| node.status.as_ref());
    answers.max_by_key(|status| status.role() == NodeRole::Leader)?.door.as_ref()
}

fn certificate_findings(diagnostics: &Diagnostics) -> Vec<Finding> {
    let now = diagnostics.now_ms / 1_000;
    let of = |credential: &CallerCertificate| {
        let days = credential.not_after.saturating_sub(now).div_euclid(DAY_SECONDS);
        let file = credential.file.clone();
        let mode = credential.key_mode;
        if mode & 0o077 != 0 {
            let seen = text!("health-d31-exposed", file, mode = format!("{mode:03o}"));
            finding("D31 exposed", Bad, "", seen, text!("health-d31-exposed.fix"))
        } else if now >= credential.renewal_due {
            finding("D31 ends", Attention, "", text!("health-d31-ends", file, days), text!("health-d31-ends.fix"))
        } else {
            fine("D31 ok", "", text!("health-d31-ok", file, days))
        }
    };
    diagnostics.credentials.iter().map(of).collect()
}

fn key_store_findings(diagnostics: &Diagnostics) -> Vec<Finding> {
    let readable = |file: &String| {
        finding("D39 readable", Attention, "", text!("health-d39-readable", file), text!("health-d39-readable.fix"))
    };
    match diagnostics.keys_outside_key_store.as_deref() {
        None => Vec::new(),
        Some([]) => vec![fine("D39 ok", "", text!("health-d39-ok"))],
        Some(keys) => keys.iter().map(readable).collect(),
    }
}

fn check_clocks(diagnostics: &Diagnostics) -> Vec<Finding> {
    let of = |node: &NodeDiagnosis| {
        let exchange = node.clock?;
        let halfway = (exchange.received_ms.saturating_sub(exchange.sent_ms) / 2).max(0);
        let offset = exchange.node_time_ms.saturating_sub(exchange.sent_ms.saturating_add(halfway));
        // The part of the offset that latency could explain does not count.
        let certain = offset.unsigned_abs().saturating_sub(halfway.unsigned_abs());
        Some(if certain > CLOCK_OFFSET_MS_MAX {
            finding(
                "D32 off",
                Attention,
                node.name(),
                text!("health-d32-off", ms = offset),
                text!("health-d32-off.fix"),
            )
        } else {
            fine("D32 ok", node.name(), text!("health-d32-ok", ms = offset))
        })
    };
    diagnostics.nodes.iter().filter_map(of).collect()
}

fn check_endpoints(diagnostics: &Diagnostics) -> Vec<Finding> {
    let admin = diagnostics.nodes.iter().filter_map(|node| {
        let seen = text!("health-d33-admin-silent", why = node.answer.as_ref().err()?);
        Some(finding("D33 admin-silent", Bad, &node.address, seen, text!("health-d33-admin-silent.fix")))
    });
    let public = diagnostics.public.iter().filter_map(|(address, answer)| {
        let seen = text!("health-d33-public-silent", why = answer.as_ref().err()?);
        Some(finding("D33 public-silent", Bad, address, seen, text!("health-d33-public-silent.fix")))
    });
    let mut silent: Vec<_> = admin.chain(public).collect();
    if silent.is_empty() {
        let count = diagnostics.nodes.len() + diagnostics.public.len();
        silent.push(fine("D33 ok", "", text!("health-d33-ok", count, all = count)));
    }
    silent
}

fn check_cluster_ids(diagnostics: &Diagnostics) -> Vec<Finding> {
    let answers: Vec<_> = diagnostics.nodes.iter().filter_map(|node| Some((node, node.status.as_ref()?))).collect();
    let Some((_, first)) = answers.first() else { return Vec::new() };
    let mut node_ids = BTreeSet::new();
    let mut wrong = Vec::new();
    for (node, status) in &answers {
        if status.cluster_id != first.cluster_id {
            let seen = text!("health-d34-other", other = status.cluster_name, name = first.cluster_name);
            wrong.push(finding("D34 other", Bad, &node.address, seen, text!("health-d34-other.fix")));
        } else if !node_ids.insert(status.node_id) {
            let seen = text!("health-d34-twice");
            wrong.push(finding("D34 twice", Attention, &status.node_name, seen, text!("health-d34-twice.fix")));
        }
    }
    if wrong.is_empty() {
        wrong.push(fine("D34 ok", "", text!("health-d34-ok", name = first.cluster_name)));
    }
    wrong
}

fn check_versions(diagnostics: &Diagnostics) -> Vec<Finding> {
    let reported: BTreeSet<&str> =
        diagnostics.nodes.iter().filter_map(|node| Some(node.answer.as_ref().ok()?.version.as_str())).collect();
    let versions = reported.iter().copied().collect::<Vec<_>>().join(", ");
    // Every node supports a higher format level than the cluster uses: the upgrade can be finalized.
    let levels = || diagnostics.nodes.iter().filter_map(|node| node.status.as_ref());
    let open = levels().count() > 0 && levels().all(|status| status.format_level_max > status.format_level);
    vec![match reported.len() {
        0 => return Vec::new(),
        1 if open => {
            finding("D35 open", Attention, "", text!("health-d35-open", versions), text!("health-d35-open.fix"))
        }
        1 => fine("D35 ok", "", text!("health-d35-ok", versions)),
        _ => finding("D35 skew", Attention, "", text!("health-d35-skew", versions), text!("health-d35-skew.fix")),
    }]
}

impl NodeDiagnosis {
    /// The node's name, or its address.
    fn name(&self) -> &str {
        self.answer.as_ref().map_or(&self.address, |answer| &answer.node_name)
    }
}
