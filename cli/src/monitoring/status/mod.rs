//! `plantao status`: every admin endpoint is asked, and the answers are merged into one view.
//!
//! ```text
//! leader's answer ──► members, what each has, when it last answered
//! each own answer ──► role, applied, root key, certificate, faults (a silent node: only what the leader knows)
//! all answers ──────► links between nodes: what a node says of its own calls before what others say of them
//! ```

mod claims;
pub(crate) mod computers;
mod faults;
pub(crate) mod gateway;
mod lag;
pub(crate) mod locks;
mod pairs;
mod poll;
mod readiness;
#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
pub(crate) mod samples;
mod view;

pub(crate) use faults::describe_with_code;
pub(crate) use pairs::NodePair;
pub(crate) use poll::{StatusProbe, answering_nodes, connect_failure, poll_status};
pub(crate) use readiness::{CAUGHT_UP_ENTRIES, unserved_format_level_warning};
pub(crate) use view::StatusFormatter;

use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::session::{Session, ids};
use crate::time;
use clap::Args;
use plantao_client::Cluster;
use plantao_client::election::ELECTION_TIME_MAX;
use plantao_messages::relay::lost_relay_advice;
use plantao_messages::say;
use plantao_net::config::NodePorts;
use plantao_proto::admin::v1::{
    Door, GetStatusResponse, ImageCopies, LeadPolicy, Link, Member, MemberChange, NodeCopies, NodeRole, Standing,
    Warning,
};
use plantao_proto::public::v1::Claim;
use plantao_text::{Phrase, Text, text};
use poll::RECENT_CONTACT_MS;
use std::collections::BTreeMap;
use std::time::Duration;

/// A node counts as lost if the leader has not heard from it for this long: four maximum election timeouts of the slow timers.
const SILENT_MS: u64 = 5_000;
/// The default refresh interval of `-W`.
const WATCH_SECONDS: u64 = 2;
const DAY_MS: i64 = 86_400_000;

#[derive(Debug, Args)]
pub(crate) struct StatusArgs {
    #[arg(long, help = "help-status-check")]
    check: bool,
    #[arg(short = 'W', long = "watch", help = "help-status-watch")]
    watch: bool,
    #[arg(short = 'w', long, value_name = "SEC", value_parser = time::seconds_parser(1..=86_400), help = "help-status-interval")]
    interval: Option<u64>,
}

pub(crate) async fn run(
    args: StatusArgs,
    session: &Session,
    todo_summary: impl Future<Output = Option<String>>,
) -> Result<Exit> {
    let mut todo_summary = std::pin::pin!(todo_summary);
    let (cluster, label) = session.admin_cluster_and_label()?;
    let known_nodes = crate::session::context::resolve_context(&session.global)?.context.nodes;
    let pause = args.interval.or(args.watch.then_some(WATCH_SECONDS)).map(Duration::from_secs);
    loop {
        let (probes, computers) = poll::poll_with_computers(&cluster, session).await;
        let Some(mut status) = ClusterStatus::merge(&probes) else {
            let failure = no_answer_failure(&probes, session);
            // A repeating status keeps running through an outage. A single status fails.
            if pause.is_none() {
                return Err(failure);
            }
            session.out.print_failure(&failure);
            tokio::time::sleep(pause.unwrap_or_default()).await;
            continue;
        };
        if pause.is_some() && session.out.style.framed && !session.out.format.is_json() {
            session.out.write_raw(b"\x1b[H\x1b[2J")?;
        }
        status.stale = session.global.stale;
        let mut report = status.report(&StatusFormatter::new(session, &label));
        if let Some(relay) = status.find_lost_relay(&known_nodes).filter(|_| status.leader.is_none()) {
            report.table.footer.extend(lost_relay_advice(session.out.lang, relay).lines().map(str::to_owned));
        }
        computers::add_computers_to_report(&mut report, &session.formatter(), &computers);
        // Only a person who sees a healthy status needs the count of to-do items. Other callers must not wait for it.
        let looks_good = status.exit_code() == Exit::Done && pause.is_none() && !session.out.format.is_json();
        let left = if looks_good { todo_summary.as_mut().await } else { None };
        report.table.footer.push(left.unwrap_or_else(|| say!(session.out.lang, "todo-pointer")));
        session.out.print_report(&report)?;
        match pause {
            Some(pause) => tokio::time::sleep(pause).await,
            None if args.check => return Ok(status.exit_code()),
            None => return Ok(Exit::Done),
        }
    }
}

/// Returns the failure for when no node answers. If only a relay can be called, first prints what that implies.
pub(crate) fn no_answer_failure(probes: &[StatusProbe], session: &Session) -> Failure {
    let settings = crate::session::context::resolve_context(&session.global);
    if let Some(relay) = settings.ok().and_then(|it| pairs::sole_relay(&it.context.nodes)) {
        print_lost_relay_advice(session, relay);
        session.warn(text!("relay-all-lost"));
    }
    connect_failure(probes)
}

pub(crate) fn print_lost_relay_advice(session: &Session, relay: u64) {
    lost_relay_advice(session.out.lang, relay).lines().for_each(|line| session.out.print_stderr(line));
}

/// The merged responses of all nodes.
#[derive(Debug)]
pub(crate) struct ClusterStatus {
    cluster_id: String,
    cluster_name: String,
    pub(crate) leader: Option<Leader>,
    /// The time since any node last heard from a leader, or started.
    leaderless_ms: u64,
    last_log_index: u64,
    nodes: Vec<NodeStatus>,
    claims: Vec<Claim>,
    /// The faults that the nodes report, each once and the most urgent first.
    pub(crate) faults: Vec<Warning>,
    /// Keyed by the node ids of both ends.
    links: BTreeMap<(u64, u64), Link>,
    /// The reported state of the images, and of the copies on each node.
    images: Option<ImageCopies>,
    copies: BTreeMap<u64, NodeCopies>,
    /// The policy for automatic changes of leadership.
    leadership: LeadPolicy,
    pub(crate) gateway: Option<Door>,
    /// Unreachable endpoints that match no member, each with its error.
    unmatched_endpoints: Vec<(String, String)>,
    voters: usize,
    alive: usize,
    /// The node whose view of the membership is shown.
    source: ViewSource,
    /// The caller asked to see whose view this status is.
    pub(crate) stale: bool,
}

/// The node whose view a status shows.
#[derive(Clone, PartialEq, Eq, Debug)]
struct ViewSource {
    id: u64,
    name: String,
    /// The time since the node last heard from a leader. `None` if it has not since its start.
    heard_ms: Option<u64>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Leader {
    pub(crate) id: u64,
    pub(crate) name: String,
    pub(crate) term: u64,
}

/// One member's row in the status.
#[derive(Debug)]
struct NodeStatus {
    member: Member,
    own_status: Option<GetStatusResponse>,
    /// Why the node did not answer, if it was asked.
    silence_reason: Option<String>,
    lag: Option<u64>,
    alive: bool,
}

impl ClusterStatus {
    /// Asks all nodes. Returns `None` if no node answers.
    pub(crate) async fn poll(cluster: &Cluster) -> Option<Self> {
        Self::merge(&poll_status(cluster).await)
    }

    /// As [`Self::poll`], but fails if no node answers.
    pub(crate) async fn fetch(cluster: &Cluster) -> Result<Self> {
        let probes = poll_status(cluster).await;
        Self::merge(&probes).ok_or_else(|| connect_failure(&probes))
    }

    /// Merges the responses of all nodes. Returns `None` if no node answered.
    pub(crate) fn merge(probes: &[StatusProbe]) -> Option<Self> {
        let answers: Vec<_> = probes.iter().filter_map(|one| one.answer.as_ref().ok()).collect();
        // A deposed leader may still claim leadership, so the higher term wins.
        let leading = answers.iter().filter(|one| one.role() == NodeRole::Leader).max_by_key(|one| one.term);
        let own_status: BTreeMap<u64, &GetStatusResponse> = answers.iter().map(|one| (one.node_id, *one)).collect();
        // Covers a leader that works but that the CLI cannot reach.
        let following = answers.iter().find(|one| {
            leading.is_none()
                && one.leader_id != 0
                && one.leader_contact_ms <= RECENT_CONTACT_MS
                && !own_status.contains_key(&one.leader_id)
        });
        // Without a leader, the node with the highest applied index knows the newest membership.
        let source = leading.or(following).or_else(|| answers.iter().max_by_key(|one| one.applied_index))?;
        let last_log_index = leading.map_or(0, |leader| leader.last_log_index);
        let all_answer = answers.len() == probes.len();
        let trusts_links = following.is_some() || (leading.is_none() && probes.len() < source.members.len());
        let silence_ms_max = if all_answer { SILENT_MS } else { RECENT_CONTACT_MS };
        let nodes = source.members.iter().map(|member| {
            let id = member.node_id;
            let own_status = own_status.get(&id).copied().cloned();
            let was_heard = member.last_contact_ms.is_some_and(|ms| ms <= silence_ms_max);
            let greeted = source.links.iter().any(|link| {
                (link.from_node_id, link.to_node_id) == (source.node_id, id)
                    && (link.reachable || link.relay_node_id != 0)
            });
            let is_temporary_relay = source.members.iter().any(|seen| seen.node_id == id && seen.has_stand_in);
            let log_index = match &own_status {
                Some(own_status) => Some(own_status.applied_index),
                None => (member.matched_index != 0).then_some(member.matched_index),
            };
            let mut all_views = answers.iter().flat_map(|one| &one.members);
            let mut own_and_source_views = own_status.iter().flat_map(|own| &own.members).chain(&source.members);
            NodeStatus {
                lag: leading.and(log_index).map(|index| last_log_index.saturating_sub(index)),
                alive: own_status.is_some()
                    || (leading.is_some() && was_heard)
                    || (trusts_links && greeted && !is_temporary_relay),
                silence_reason: None,
                member: Member {
                    behind_ms: lag::member_lag_ms(member, log_index.unwrap_or(0), last_log_index),
                    disk_fails: all_views.any(|seen| seen.node_id == id && seen.disk_fails),
                    lacks_evidence: own_and_source_views.any(|seen| seen.node_id == id && seen.lacks_evidence),
                    ..member.clone()
                },
                own_status,
            }
        });
        let mut nodes = Vec::from_iter(nodes);
        let unmatched_endpoints = assign_silence_reasons(&mut nodes, probes);
        let is_voter = |node: &&NodeStatus| is_voter_role(node.member.role());
        Some(Self {
            cluster_id: ids::hex(&source.cluster_id).chars().take(8).collect(),
            cluster_name: source.cluster_name.clone(),
            leader: leading.map(|one| one.node_id).or(following.map(|one| one.leader_id)).map(|id| {
                let node = nodes.iter().find(|node| node.member.node_id == id);
                Leader { id, name: node.map_or_else(|| id.to_string(), NodeStatus::name), term: source.term }
            }),
            leaderless_ms: answers.iter().map(|one| one.leader_contact_ms.min(one.uptime_ms)).min().unwrap_or(u64::MAX),
            last_log_index,
            voters: nodes.iter().filter(is_voter).count(),
            alive: nodes.iter().filter(is_voter).filter(|node| node.alive).count(),
            nodes,
            claims: claims::merge_claims(source, &answers),
            faults: faults::merge_faults(source, &answers),
            links: merge_links(&answers),
            images: source.images.clone(),
            leadership: source.lead.clone().unwrap_or_default(),
            gateway: source.door.clone(),
            copies: merge_copies(&answers),
            unmatched_endpoints,
            source: ViewSource {
                id: source.node_id,
                name: source.node_name.clone(),
                heard_ms: (source.leader_contact_ms != u64::MAX).then_some(source.leader_contact_ms),
            },
            stale: false,
        })
    }

    /// Returns the node whose view of the cluster counts.
    pub(crate) const fn view_source_node_id(&self) -> u64 {
        self.source.id
    }

    fn is_electing(&self) -> bool {
        self.leader.is_none()
            && self.failure_margin().is_some()
            && self.leadership.pause.is_none()
            && Duration::from_millis(self.leaderless_ms) < ELECTION_TIME_MAX
    }

    /// Whether a node answers the CLI, but does not hear the cluster's leader.
    fn lacks_leader_contact(&self, node: &NodeStatus) -> bool {
        let unheard_ms =
            node.own_status.as_ref().map_or(0, |own_status| own_status.leader_contact_ms.min(own_status.uptime_ms));
        self.leader.is_some() && unheard_ms > SILENT_MS
    }

    /// Returns how many more nodes may fail in the worst case. `None` if there is no quorum.
    pub(crate) fn failure_margin(&self) -> Option<usize> {
        self.topology().fault_tolerance()?;
        // Without a leader no node stores entries, so missing evidence is ignored: the number is the margin after an election.
        let is_unproved = |node: &&NodeStatus| {
            (node.member.lacks_evidence && self.leader.is_some()) || self.has_slow_disk(node.member.node_id)
        };
        let unproved = self.nodes.iter().filter(is_unproved).map(|node| node.member.node_id);
        let spare = self.topology().with_storage_faults(unproved).fault_tolerance().unwrap_or(0);
        if self.are_writes_stopped() {
            return Some(0);
        }
        // Only a unit with the root key can write for a patient.
        let units = || self.nodes.iter().filter(|node| node.member.keyed);
        let serves = |node: &&NodeStatus| {
            node.alive
                && !node.member.disk_fails
                && !is_unproved(node)
                && node.own_status.as_ref().is_none_or(|own_status| own_status.unsealed)
        };
        Some(if units().count() > 1 { spare.min(units().filter(serves).count().saturating_sub(1)) } else { spare })
    }

    /// Returns the status that this cluster would have after a membership change. No change may rely on a node under maintenance,
    /// so that node counts as switched off.
    pub(crate) fn with_member_changes(mut self, changes: &[MemberChange]) -> Self {
        let absent = (!changes.is_empty()).then_some(self.leadership.maintained_node_id);
        self.nodes.retain_mut(|node| {
            node.alive &= absent != Some(node.member.node_id);
            let to = changes.iter().rfind(|change| change.node_id == node.member.node_id).map(MemberChange::to);
            match to {
                Some(Standing::Voter) => node.member.set_role(NodeRole::Voter),
                Some(_) => node.member.set_role(NodeRole::Learner),
                None => {}
            }
            to != Some(Standing::Removed)
        });
        self
    }

    /// Returns the units that answer but lack the root key.
    pub(crate) fn sealed_unit_names(&self) -> Vec<String> {
        let is_sealed =
            |node: &&NodeStatus| node.member.keyed && node.own_status.as_ref().is_some_and(|own| !own.unsealed);
        self.nodes.iter().filter(is_sealed).map(NodeStatus::name).collect()
    }

    /// Finds a member by name or id, as given to `--to`. If a node and its replacement have the same name, the voter wins, or
    /// else the newer node.
    pub(crate) fn find_member(&self, text: &str) -> Option<&Member> {
        let number = text.parse::<u64>().ok();
        let found = self.members().filter(|member| member.name == text || Some(member.node_id) == number);
        found.max_by_key(|member| (is_voter_role(member.role()), member.node_id))
    }

    /// As [`Self::find_member`], but fails if there is no such member.
    pub(crate) fn member(&self, text: &str) -> Result<&Member> {
        self.find_member(text).ok_or_else(|| Failure::NotFound { what: Phrase("node"), text: text.to_owned() })
    }

    /// Returns how many entries a node lacks.
    pub(crate) fn lag_entries(&self, node_id: u64) -> Option<u64> {
        self.node(node_id)?.lag
    }

    /// Returns each node's name, and how many entries it lacks.
    pub(crate) fn lags_by_node(&self) -> Vec<(String, Option<u64>)> {
        self.nodes.iter().map(|node| (node.name(), node.lag)).collect()
    }

    /// Says whose view this is, if there is no leader or the caller asked.
    fn describe_view_source(&self) -> Option<Text> {
        let is_shown = self.leader.is_none() || self.stale;
        let ViewSource { name, heard_ms, .. } = &self.source;
        is_shown.then(|| text!("health-view-of", node = name, heard_ms = *heard_ms))
    }

    /// Describes the copies on each node, if there are any images.
    fn describe_image_copies(&self) -> impl Iterator<Item = Text> + '_ {
        let some = self.copies.values().any(|copies| copies.expected_chunks > 0);
        self.copies.values().filter(move |_| some).map(|copies| {
            let is_complete = copies.received_chunks >= copies.expected_chunks;
            text!(
                "cli-copies",
                node = self.node_name(copies.node_id),
                medium = copies.medium,
                received = copies.received_chunks,
                expected = copies.expected_chunks,
                missing = (!is_complete).then_some(copies.backlog_bytes),
                missing_ms = copies.backlog_ms,
                checked_ms = copies.held.map(|held| held.oldest_check_age_ms),
                bad = copies.held.map_or(0, |held| held.bad_total)
            )
        })
    }

    /// Describes the operators' current leadership settings: pause, maintenance, schedule, drained and preferred nodes.
    fn leadership_notes(&self, moment: &dyn Fn(i64) -> String) -> Vec<Text> {
        let name = |id: u64| self.node_name(id);
        let mut notes = Vec::new();
        notes.extend(self.leadership.pause.iter().map(|pause| text!("lead-paused", until = moment(pause.until_ms))));
        notes
            .extend(self.leadership.maintenance.iter().map(|it| text!("lead-maintained", until = moment(it.until_ms))));
        // A missed switchover is not shown if its target is already the leader.
        let leads = |id: u64| self.leader.as_ref().is_some_and(|leader| leader.id == id);
        let open = self.leadership.schedule.iter().filter(|one| !(one.missed && leads(one.to_node_id)));
        notes.extend(open.map(|schedule| {
            let to = if schedule.to_node_id == 0 { "*".to_owned() } else { name(schedule.to_node_id) };
            let at = moment(schedule.at_ms);
            if schedule.missed { text!("lead-schedule-missed", to, at) } else { text!("lead-scheduled-line", to, at) }
        }));
        notes.extend(self.describe_node_maintenance(moment));
        let drained = self.leadership.drained_node_ids.iter().filter(|id| **id != self.leadership.maintained_node_id);
        notes.extend(drained.map(|id| text!("lead-drained-line", node = name(*id))));
        let home = self.leadership.preferred_node_id;
        if home != 0 && self.leader.as_ref().is_some_and(|leader| leader.id != home) {
            notes.push(text!("lead-preferred-line", node = Some(name(home))));
        }
        notes
    }

    /// Describes the maintenance of a member, if there is one.
    pub(crate) fn describe_node_maintenance(&self, moment: &dyn Fn(i64) -> String) -> Option<Text> {
        let node = self.node(self.leadership.maintained_node_id)?.name();
        let window = self.leadership.node_maintenance.as_ref()?;
        Some(text!("lead-node-maintained", node, until = moment(window.until_ms)))
    }

    /// During a pause with a running majority, returns the node that an operator can get elected: the node with the longest log,
    /// for which the others vote. A node that still believes that it is the leader would not campaign.
    fn election_candidate(&self) -> Option<String> {
        self.leadership.pause.as_ref().and(self.failure_margin())?;
        let able = self.nodes.iter().filter(|node| {
            node.alive
                && is_voter_role(node.member.role())
                && !self.leadership.drained_node_ids.contains(&node.member.node_id)
        });
        let own_status = able.filter_map(|node| Some((node, node.own_status.as_ref()?)));
        // Only a leader, or a node that believes it is one, reports its peers' matched indexes.
        let follows = |own_status: &GetStatusResponse| {
            own_status.members.iter().all(|one| one.node_id == own_status.node_id || one.matched_index == 0)
        };
        let best = own_status
            .max_by_key(|(node, own_status)| (follows(own_status), own_status.last_log_index, node.member.keyed));
        best.map(|(node, _)| node.name())
    }

    fn node(&self, id: u64) -> Option<&NodeStatus> {
        self.nodes.iter().find(|node| node.member.node_id == id)
    }

    /// Returns the exit code of `--check`.
    fn exit_code(&self) -> Exit {
        if self.leader.is_none() || self.failure_margin().is_none() {
            Exit::NoLeader
        } else if self.warnings().is_empty() && !self.has_alarm() {
            Exit::Done
        } else {
            Exit::Degraded
        }
    }
}

/// Gives each silent node the error of its address, and returns the other unreachable addresses with their errors.
/// An address belongs to the node whose peer port matches it, or else to the only unmatched node.
fn assign_silence_reasons(nodes: &mut [NodeStatus], probes: &[StatusProbe]) -> Vec<(String, String)> {
    let mut silent: Vec<(String, String)> =
        probes.iter().filter_map(|one| Some((one.address.clone(), one.answer.as_ref().err()?.clone()))).collect();
    let mut unmatched_nodes: Vec<&mut NodeStatus> = nodes.iter_mut().filter(|node| node.own_status.is_none()).collect();
    unmatched_nodes.retain_mut(|node| {
        let admin = NodePorts::from_peer_address(&node.member.peer_address).map(|ports| ports.admin());
        let position = silent.iter().position(|(address, _)| Some(address) == admin.as_ref());
        node.silence_reason = position.map(|at| silent.remove(at)).map(|(address, why)| format!("{address}: {why}"));
        node.silence_reason.is_none()
    });
    if let ([node], [(address, why)]) = (unmatched_nodes.as_mut_slice(), silent.as_slice()) {
        node.silence_reason = Some(format!("{address}: {why}"));
        silent.clear();
    } else if unmatched_nodes.iter().any(|node| !node.alive) {
        // The remaining addresses may belong to these nodes, which have their own lines.
        silent.clear();
    }
    silent
}

/// Merges the links of all responses. A node knows its own calls best. A cut needs both ends, and any response may have them.
fn merge_links(answers: &[&GetStatusResponse]) -> BTreeMap<(u64, u64), Link> {
    let mut links: BTreeMap<(u64, u64), Link> = BTreeMap::new();
    let reported = answers.iter().flat_map(|answer| answer.links.iter().map(|link| (answer.node_id, *link)));
    for (by, link) in reported {
        let known = links.entry((link.from_node_id, link.to_node_id)).or_insert(link);
        let cut = known.cut || link.cut;
        if by == link.from_node_id {
            *known = link;
        }
        // A slightly older response must not mark a link as cut if the calling node says that it works.
        known.cut = cut && !known.reachable;
    }
    links
}

/// Merges the image copies of all responses. A node's report about itself wins.
fn merge_copies(answers: &[&GetStatusResponse]) -> BTreeMap<u64, NodeCopies> {
    let mut copies = BTreeMap::new();
    for answer in answers {
        for reported in answer.images.iter().flat_map(|images| &images.nodes) {
            if reported.node_id == answer.node_id || !copies.contains_key(&reported.node_id) {
                copies.insert(reported.node_id, reported.clone());
            }
        }
    }
    copies
}

/// Whether a role counts for the quorum.
fn is_voter_role(role: NodeRole) -> bool {
    matches!(role, NodeRole::Leader | NodeRole::Voter | NodeRole::Candidate)
}

impl NodeStatus {
    fn name(&self) -> String {
        if self.member.name.is_empty() { self.member.node_id.to_string() } else { self.member.name.clone() }
    }

    fn role(&self, status: &ClusterStatus) -> NodeRole {
        match (&self.own_status, &status.leader) {
            (_, Some(leader)) if leader.id == self.member.node_id => NodeRole::Leader,
            // A deposed leader that does not know it yet is a voter.
            (Some(own_status), Some(_)) if own_status.role() == NodeRole::Leader => NodeRole::Voter,
            (Some(own_status), _) => own_status.role(),
            (None, _) if is_voter_role(self.member.role()) => NodeRole::Voter,
            (None, _) => self.member.role(),
        }
    }

    fn certificate_days(&self, now_ms: i64) -> Option<i64> {
        let not_after_ms = self.own_status.as_ref()?.certificate_not_after_ms;
        (not_after_ms != 0).then(|| not_after_ms.saturating_sub(now_ms).div_euclid(DAY_MS))
    }
}
