//! The checks that only the caller can make: its credentials, clock offsets, reachability, and agreement between the nodes. All
//! functions are pure.

use super::Finding;
use plantao_proto::admin::v1::{CheckVerdict, DiagnoseResponse, Door, DoorUnit, GetStatusResponse, Member, NodeRole};
use plantao_text::door::UNPROVED;
use std::collections::BTreeSet;

/// A larger clock offset causes trouble, because requests carry an expiry time.
const CLOCK_MS_MAX: u64 = 2_000;
const DAY_SECONDS: i64 = 86_400;

#[derive(Debug, Default)]
pub(super) struct Gathered {
    pub(super) now_ms: i64,
    pub(super) nodes: Vec<NodeAnswer>,
    /// Each public address, and whether it accepts connections.
    pub(super) public: Vec<(String, Result<(), String>)>,
    pub(super) credentials: Vec<Credential>,
    /// The keys of the caller's contexts that are outside the key store. `None` if this computer is not locked.
    pub(super) unboxed_keys: Option<Vec<String>>,
}

/// The responses of one admin endpoint.
#[derive(Debug)]
pub(super) struct NodeAnswer {
    pub(super) address: String,
    pub(super) answer: Result<DiagnoseResponse, String>,
    pub(super) status: Option<GetStatusResponse>,
    pub(super) clock: Option<Exchange>,
}

/// The times of one request: sent and answered by the caller's clock, and the time that the node reported.
#[derive(Clone, Copy, Debug)]
pub(super) struct Exchange {
    pub(super) sent_ms: i64,
    pub(super) got_ms: i64,
    pub(super) theirs_ms: i64,
}

/// A certificate of the caller.
#[derive(Debug)]
pub(super) struct Credential {
    pub(super) file: String,
    pub(super) not_after: i64,
    pub(super) renewal_due: i64,
    pub(super) key_mode: u32,
}

fn own(id: &str, case: &str, verdict: CheckVerdict, about: &str, values: Vec<String>) -> Finding {
    Finding { id: id.to_owned(), case: case.to_owned(), verdict, about: about.to_owned(), values, seen: None }
}

use CheckVerdict::{Attention, Bad, Ok as Fine, Unknown};

pub(super) fn findings(gathered: &Gathered) -> Vec<Finding> {
    [credentials, clocks, endpoints, networks, versions, voters, staff, unboxed_keys]
        .iter()
        .flat_map(|check| check(gathered))
        .collect()
}

/// Returns the gateway's state as the leader reports it, or else as any node does.
pub(super) fn door(gathered: &Gathered) -> Option<&Door> {
    let answers = gathered.nodes.iter().filter_map(|node| node.status.as_ref());
    answers.max_by_key(|status| status.role() == NodeRole::Leader)?.door.as_ref()
}

/// Checks whether each unit is ready for the gateway. A missing gateway must not change the exit code, so it is only a footnote.
fn staff(gathered: &Gathered) -> Vec<Finding> {
    let units = door(gathered).filter(|door| door.open).into_iter().flat_map(|door| &door.units);
    let of = |unit: &DoorUnit| match unit.lack.as_str() {
        "" => own("D38", "ok", Fine, &unit.node_name, Vec::new()),
        UNPROVED => own("D38", UNPROVED, Unknown, &unit.node_name, Vec::new()),
        lack => own("D38", lack, Attention, &unit.node_name, Vec::new()),
    };
    units.map(of).collect()
}

fn credentials(gathered: &Gathered) -> Vec<Finding> {
    let now = gathered.now_ms / 1_000;
    let of = |credential: &Credential| {
        let days = credential.not_after.saturating_sub(now).div_euclid(DAY_SECONDS);
        let (file, mode) = (credential.file.clone(), credential.key_mode);
        if mode & 0o077 != 0 {
            return own("D31", "exposed", Bad, "", vec![file, format!("{mode:03o}")]);
        }
        let ends = now >= credential.renewal_due;
        let (case, verdict) = if ends { ("ends", Attention) } else { ("ok", Fine) };
        own("D31", case, verdict, "", vec![file, days.to_string()])
    };
    gathered.credentials.iter().map(of).collect()
}

fn unboxed_keys(gathered: &Gathered) -> Vec<Finding> {
    match gathered.unboxed_keys.as_deref() {
        None => Vec::new(),
        Some([]) => vec![own("D39", "ok", Fine, "", Vec::new())],
        Some(keys) => keys.iter().map(|key| own("D39", "readable", Attention, "", vec![key.clone()])).collect(),
    }
}

fn clocks(gathered: &Gathered) -> Vec<Finding> {
    let of = |node: &NodeAnswer| {
        let exchange = node.clock?;
        let halfway = (exchange.got_ms.saturating_sub(exchange.sent_ms) / 2).max(0);
        let offset = exchange.theirs_ms.saturating_sub(exchange.sent_ms.saturating_add(halfway));
        // The part of the offset that latency could explain does not count.
        let certain = offset.unsigned_abs().saturating_sub(halfway.unsigned_abs());
        let (case, verdict) = if certain > CLOCK_MS_MAX { ("off", Attention) } else { ("ok", Fine) };
        Some(own("D32", case, verdict, node.name(), vec![offset.to_string()]))
    };
    gathered.nodes.iter().filter_map(of).collect()
}

fn endpoints(gathered: &Gathered) -> Vec<Finding> {
    let admin = gathered.nodes.iter().filter_map(|node| {
        let why = node.answer.as_ref().err()?;
        Some(own("D33", "admin-silent", Bad, &node.address, vec![why.clone()]))
    });
    let public = gathered.public.iter().filter_map(|(address, answer)| {
        let why = answer.as_ref().err()?;
        Some(own("D33", "public-silent", Bad, address, vec![why.clone()]))
    });
    let mut silent: Vec<_> = admin.chain(public).collect();
    if silent.is_empty() {
        let count = (gathered.nodes.len() + gathered.public.len()).to_string();
        silent.push(own("D33", "ok", Fine, "", vec![count.clone(), count]));
    }
    silent
}

fn networks(gathered: &Gathered) -> Vec<Finding> {
    let answers: Vec<_> = gathered.nodes.iter().filter_map(|node| Some((node, node.status.as_ref()?))).collect();
    let Some((_, first)) = answers.first() else { return Vec::new() };
    let mut seen = BTreeSet::new();
    let mut wrong = Vec::new();
    for (node, status) in &answers {
        if status.cluster_id != first.cluster_id {
            let names = vec![status.cluster_name.clone(), first.cluster_name.clone()];
            wrong.push(own("D34", "other", Bad, &node.address, names));
        } else if !seen.insert(status.node_id) {
            wrong.push(own("D34", "twice", Attention, &status.node_name, Vec::new()));
        }
    }
    if wrong.is_empty() {
        wrong.push(own("D34", "ok", Fine, "", vec![first.cluster_name.clone()]));
    }
    wrong
}

fn versions(gathered: &Gathered) -> Vec<Finding> {
    let told: BTreeSet<&str> =
        gathered.nodes.iter().filter_map(|node| Some(node.answer.as_ref().ok()?.version.as_str())).collect();
    let list = told.iter().copied().collect::<Vec<_>>().join(", ");
    // Every node supports a higher format level than the cluster uses: the upgrade can be finalized, but that is not urgent.
    let levels = || gathered.nodes.iter().filter_map(|node| node.status.as_ref());
    let open = levels().count() > 0 && levels().all(|status| status.format_level_max > status.format_level);
    let (case, verdict) = match told.len() {
        2.. => ("skew", Attention),
        _ if open => ("open", Fine),
        _ => ("ok", Fine),
    };
    if told.is_empty() { Vec::new() } else { vec![own("D35", case, verdict, "", vec![list])] }
}

/// Checks the membership as the leader reports it, or else as the node with the highest applied index does.
fn voters(gathered: &Gathered) -> Vec<Finding> {
    let answers = gathered.nodes.iter().filter_map(|node| node.status.as_ref());
    let source = answers.max_by_key(|status| (status.role() == NodeRole::Leader, status.term, status.applied_index));
    let Some(source) = source else { return vec![own("D36", "unknown", Unknown, "", Vec::new())] };
    let votes = |member: &&Member| !matches!(member.role(), NodeRole::Learner | NodeRole::Unspecified);
    let voters: Vec<_> = source.members.iter().filter(votes).collect();
    let count = voters.len();
    let spare = super::status(gathered).and_then(|status| status.spare_voters()).unwrap_or(0);
    let (case, verdict, value) = match count {
        _ if spare < count.saturating_sub(1) / 2 => ("silent", Attention, spare),
        _ if source.lead.as_ref().is_some_and(|lead| lead.pause.is_some()) => ("paused", Attention, 0),
        ..3 => ("few", Attention, 0),
        count if count.is_multiple_of(2) => ("even", Attention, count - 1),
        count => ("ok", Fine, (count - 1) / 2),
    };
    let arithmetic = own("D36", case, verdict, "", vec![count.to_string(), value.to_string()]);
    let distinct = |of: fn(&Member) -> &String| voters.iter().map(|member| of(member)).collect::<BTreeSet<_>>();
    let (sites, media) = (distinct(|member| &member.site), distinct(|member| &member.medium));
    let one = |found: &BTreeSet<&String>| found.first().map(|one| one.as_str()).unwrap_or_default().to_owned();
    let mut placement = Vec::new();
    if let Some((site, _)) = plantao_client::topology::crowded_site(voters.iter().map(|member| member.site.as_str())) {
        placement.push(own("D37", "one-site", Attention, "", vec![site.to_owned()]));
    }
    if count > 1 && media.len() == 1 {
        placement.push(own("D37", "one-medium", Attention, "", vec![one(&media)]));
    }
    if placement.is_empty() {
        placement.push(own("D37", "ok", Fine, "", vec![sites.len().to_string(), media.len().to_string()]));
    }
    placement.insert(0, arithmetic);
    placement
}

impl NodeAnswer {
    /// The node's name, or its address.
    fn name(&self) -> &str {
        self.answer.as_ref().map_or(&self.address, |answer| &answer.node_name)
    }
}
