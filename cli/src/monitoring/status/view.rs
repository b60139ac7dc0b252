//! A status as a table and as JSON. The parent module decides the content.

use super::{ClusterStatus, NodeStatus, gateway, locks};
use crate::exit::Exit;
use crate::output::{Cell, Report, Table, Tone, ValueLabels, context_title_suffix, or_dash};
use crate::session::Session;
use crate::time::{self, Zone};
use plantao_json::{Object, object};
use plantao_messages::{Lang, format_span, say};
use plantao_proto::admin::v1::{LeadPause, Link, NodeCopies, NodeRole};
use plantao_text::{Phrase, Text, text};
use std::collections::BTreeMap;

pub(crate) struct StatusFormatter<'a> {
    pub(crate) lang: Lang,
    pub(crate) zone: &'a Zone,
    /// The context's name for this cluster.
    pub(crate) label: &'a str,
    pub(crate) now_ms: i64,
}

impl<'a> StatusFormatter<'a> {
    pub(crate) fn new(session: &'a Session, label: &'a str) -> Self {
        Self { lang: session.out.lang, zone: &session.zone, label, now_ms: time::now_ms() }
    }

    /// Returns the title of a table about the cluster with this name and short id.
    pub(crate) fn title(&self, name: &str, id: &str) -> String {
        let label = context_title_suffix(name, self.label);
        let now = self.zone.format_second(self.now_ms, self.lang);
        format!("{}: {name} ({id}){label} · {now}", self.lang.localize(Phrase("cluster")))
    }
}

impl ClusterStatus {
    /// Returns each member's state, as the table shows it.
    pub(crate) fn node_states(&self) -> BTreeMap<u64, (Phrase, Tone)> {
        self.nodes.iter().map(|node| (node.member.node_id, node.state(self))).collect()
    }

    pub(crate) fn report(&self, view: &StatusFormatter<'_>) -> Report {
        let warnings = self.warnings();
        let word = match self.exit_code() {
            // Nothing is broken, so `--check` passes. Scripts use `--check` to wait for their first node.
            Exit::Done if self.failure_margin() == Some(0) => Phrase("fragile"),
            Exit::Done => Phrase("ok"),
            // An election takes only seconds, so it gets another word than a lost majority.
            Exit::NoLeader if self.is_electing() => Phrase("electing"),
            Exit::NoLeader if self.failure_margin().is_some() => Phrase("no-leader"),
            Exit::NoLeader => Phrase("no-quorum"),
            _ if self.is_work_stopped() => Phrase("work-stopped"),
            _ => Phrase("attention"),
        };
        let spare = match self.failure_margin() {
            None => "none".to_owned(),
            Some(0) if self.voters < 3 => "few".to_owned(),
            Some(spare) => spare.to_string(),
        };
        let situation = text!("cli-situation", word, voters = self.voters, alive = self.alive, spare);
        let copies: Vec<_> = self.describe_image_copies().collect();
        let source = self.describe_view_source();
        let lead = self.leadership_notes(&|at| view.zone.format_minute(at, view.lang));
        let messages = source.iter().chain(&copies).chain(&lead).chain(&warnings);
        let gateway = self.gateway.iter().filter(|gateway| !gateway.risk_accepted);
        let staff = gateway.flat_map(|gateway| gateway::unit_readiness_lines(gateway, view.lang));
        let locks = locks::lock_states_line(self.nodes.iter().map(|node| &node.member), view.lang);
        let footer = std::iter::once(view.lang.say(&situation))
            .chain(self.claims_table(view.lang))
            .chain(messages.map(|say| view.lang.say(say)))
            .chain(staff)
            .chain(locks);
        let table =
            self.node_table(view).with_footer(footer).with_title(view.title(&self.cluster_name, &self.cluster_id));
        Report::many("status", "nodes", self.json_items(view.now_ms), table).with_head(self.json_head(word))
    }

    fn node_table(&self, view: &StatusFormatter<'_>) -> Table {
        let StatusFormatter { lang, now_ms, .. } = *view;
        let follows = |node: &NodeStatus| node.role(self) != NodeRole::Leader;
        let lag =
            |node: &NodeStatus| node.lag.filter(|_| follows(node)).map(|entries| say!(lang, "cli-lacking", entries));
        let images = |node: &NodeStatus| format_image_share(self.copies.get(&node.member.node_id)?, lang);
        let days_left = |node: &NodeStatus| node.certificate_days(now_ms).map(|days| lang.say(format_days_left(days)));
        let contact = |node: &NodeStatus| node.member.last_contact_ms.filter(|_| follows(node));
        Table::of(&self.nodes)
            .left(Phrase("node"), |node| Cell::marked(&node.name(), node.state_cell(self, lang).tone))
            .left(Phrase("role"), |node| lang.localize(role_labels(node.role(self)).phrase))
            .left(Phrase("state"), |node| node.state_cell(self, lang).text)
            .number(Phrase("lag"), |node| or_dash(lag(node)))
            .number(Phrase("health-rpo"), |node| or_dash(node.member.behind_ms.map(format_span)))
            .number(Phrase("images"), |node| or_dash(images(node)))
            .number(Phrase("clock"), |node| or_dash(node.member.clock_offset_ms.map(|ms| format!("{ms:+} ms"))))
            .number(Phrase("certificate-left"), |node| or_dash(days_left(node)))
            .left(Phrase("site"), |node| &node.member.site)
            .wide(Phrase("country"), |node| &node.member.country)
            .left(Phrase("medium"), |node| &node.member.medium)
            .wide_number(Phrase("contact"), |node| or_dash(contact(node).map(|ms| format!("{ms} ms"))))
            .wide_number(Phrase("term"), |node| or_dash(node.own_status.as_ref().map(|own| own.term)))
            .wide_number(Phrase("applied"), |node| or_dash(node.own_status.as_ref().map(|own| own.applied_index)))
            .wide_number(Phrase("committed"), |node| or_dash(node.own_status.as_ref().map(|own| own.committed_index)))
            .wide(Phrase("engine"), |node| or_dash(node.own_status.as_ref().map(|own| &own.engine)))
            .wide(Phrase("version"), |node| or_dash(node.own_status.as_ref().map(|own| &own.version)))
            .wide(Phrase("address"), |node| &node.member.peer_address)
            .into()
    }

    fn json_head(&self, word: Phrase) -> Object {
        let situation = match word {
            Phrase("ok") => "ok",
            Phrase("electing") => "electing",
            Phrase("no-leader") => "no_leader",
            Phrase("no-quorum") => "no_quorum",
            _ => "attention",
        };
        object! {
            cluster_id: &str = &self.cluster_id,
            cluster_name: &str = &self.cluster_name,
            situation: &str = situation,
            leader_id: Option<u64> = self.leader.as_ref().map(|leader| leader.id),
            term: Option<u64> = self.leader.as_ref().map(|leader| leader.term),
            last_log_index: u64 = self.last_log_index,
            view: Object = object! {
                node_id: u64 = self.source.id,
                node: &str = &self.source.name,
                leader_contact_ms: Option<u64> = self.source.heard_ms,
            },
            voters: usize = self.voters,
            voters_alive: usize = self.alive,
            may_lose: Option<usize> = self.failure_margin(),
            claims: Vec<Object> = self.claims_json(),
            hubs: Vec<String> = self.critical_relays().into_iter().map(|relay| relay.name).collect(),
            images: Option<Object> = self.images.as_ref().map(|images| object! {
                images: u64 = images.images,
                image_bytes: u64 = images.image_bytes,
                open_uploads: u64 = images.open_uploads,
                tombstones: u64 = images.tombstones,
            }),
            lead: Object = self.leadership_json(),
            door: Option<Object> = self.gateway.as_ref().map(gateway::gateway_json),
            links: Vec<Object> = self.links.values().map(|link| self.link_json(link)).collect(),
            warnings: Vec<String> = self.warnings().iter().map(|say| Lang::En.say(say)).collect(),
        }
    }

    fn leadership_json(&self) -> Object {
        let pause = |pause: &Option<LeadPause>| {
            pause.as_ref().map(|pause| {
                object! {
                    since: Option<String> = time::rfc3339(pause.since_ms),
                    until: Option<String> = time::rfc3339(pause.until_ms),
                    reason: &str = &pause.reason,
                }
            })
        };
        let some = |id: u64| (id != 0).then_some(id);
        object! {
            preferred_node_id: Option<u64> = some(self.leadership.preferred_node_id),
            pause: Option<Object> = pause(&self.leadership.pause),
            maintenance: Option<Object> = pause(&self.leadership.maintenance),
            maintained_node_id: Option<u64> = some(self.leadership.maintained_node_id),
            node_maintenance: Option<Object> = pause(&self.leadership.node_maintenance),
            scheduled_switchover: Option<Object> = self.leadership.schedule.as_ref().map(|schedule| object! {
                at: Option<String> = time::rfc3339(schedule.at_ms),
                to_node_id: Option<u64> = some(schedule.to_node_id),
                reason: &str = &schedule.reason,
                missed: bool = schedule.missed,
            }),
            drained_node_ids: &[u64] = &self.leadership.drained_node_ids,
        }
    }

    fn link_json(&self, link: &Link) -> Object {
        let name = |id: u64| self.node(id).map(NodeStatus::name);
        object! {
            from_id: u64 = link.from_node_id,
            from: Option<String> = name(link.from_node_id),
            to_id: u64 = link.to_node_id,
            to: Option<String> = name(link.to_node_id),
            reachable: bool = link.reachable,
            since: Option<String> = time::rfc3339(link.since_ms),
            cut: bool = link.cut,
            reverse: bool = link.reverse,
            relay: Option<String> = name(link.relay_node_id),
        }
    }

    fn json_items(&self, now_ms: i64) -> impl Iterator<Item = Object> {
        self.nodes.iter().map(move |node| {
            let own = node.own_status.as_ref();
            object! {
                node_id: u64 = node.member.node_id,
                name: &str = &node.member.name,
                role: &str = role_labels(node.role(self)).json_key,
                alive: bool = node.alive,
                disk_fails: bool = node.member.disk_fails,
                lag_entries: Option<u64> = node.lag,
                lag_ms: Option<u64> = node.member.behind_ms,
                observed_rpo_ms: Option<u64> = node.member.behind_ms,
                clock_offset_ms: Option<i64> = node.member.clock_offset_ms,
                clock_uncertainty_ms: Option<u64> = node.member.clock_uncertainty_ms,
                site: &str = &node.member.site,
                country: &str = &node.member.country,
                medium: &str = &node.member.medium,
                keyed: bool = node.member.keyed,
                lock: Option<&str> = locks::member_lock_state_json_name(&node.member),
                unsealed: Option<bool> = own.map(|own| own.unsealed),
                last_contact_ms: Option<u64> = node.member.last_contact_ms,
                certificate_days: Option<i64> = node.certificate_days(now_ms),
                term: Option<u64> = own.map(|own| own.term),
                last_log_index: Option<u64> = own.map(|own| own.last_log_index),
                committed_index: Option<u64> = own.map(|own| own.committed_index),
                applied_index: Option<u64> = own.map(|own| own.applied_index),
                snapshot_index: Option<u64> = own.map(|own| own.snapshot_index),
                purged_index: Option<u64> = own.map(|own| own.purged_index),
                engine: Option<String> = own.map(|own| own.engine.clone()),
                version: Option<String> = own.map(|own| own.version.clone()),
                uptime_ms: Option<u64> = own.map(|own| own.uptime_ms),
                journal_backlog: Option<u64> = own.map(|own| own.journal_backlog),
                image_copies: Option<Object> = self.copies.get(&node.member.node_id).map(copies_json),
                peer_address: &str = &node.member.peer_address,
            }
        })
    }
}

impl NodeStatus {
    fn state_cell(&self, status: &ClusterStatus, lang: Lang) -> Cell {
        let (word, tone) = self.state(status);
        Cell::phrase(lang, word, tone)
    }

    fn state(&self, status: &ClusterStatus) -> (Phrase, Tone) {
        match &self.own_status {
            None if !self.alive => (Phrase("state-silent"), Tone::Bad),
            _ if self.member.disk_fails => (Phrase("state-disk-fails"), Tone::Bad),
            Some(own) if self.member.keyed && !own.unsealed => (Phrase("state-sealed"), Tone::Warn),
            _ if status.leader.is_none() || status.lacks_leader_contact(self) => (Phrase("state-no-leader"), Tone::Bad),
            _ if status.is_node_behind(self.member.node_id) => (Phrase("state-behind"), Tone::Warn),
            _ if self.member.lacks_evidence => (Phrase("state-unproved"), Tone::Warn),
            _ if self.role(status) == NodeRole::Leader => (Phrase("state-active"), Tone::Good),
            _ => (Phrase("state-up-to-date"), Tone::Good),
        }
    }
}

/// Formats the share of its assigned images that a node has, never rounded up to 100 %. `None` if no images are assigned.
fn format_image_share(copies: &NodeCopies, lang: Lang) -> Option<String> {
    let permille = copies.received_chunks.saturating_mul(1_000).checked_div(copies.expected_chunks)?;
    let comma = if lang == Lang::PtBr { ',' } else { '.' };
    Some(match permille {
        1_000.. => "100 %".to_owned(),
        permille => format!("{}{comma}{} %", permille / 10, permille % 10),
    })
}

fn copies_json(copies: &NodeCopies) -> Object {
    let held = copies.held.as_ref();
    object! {
        medium: &str = &copies.medium,
        expected_chunks: u64 = copies.expected_chunks,
        expected_bytes: u64 = copies.expected_bytes,
        received_chunks: u64 = copies.received_chunks,
        received_bytes: u64 = copies.received_bytes,
        backlog_parts: u64 = copies.backlog_parts,
        backlog_chunks: u64 = copies.backlog_chunks,
        backlog_bytes: u64 = copies.backlog_bytes,
        backlog_ms: Option<u64> = copies.backlog_ms,
        held_chunks: Option<u64> = held.map(|held| held.chunks),
        held_bytes: Option<u64> = held.map(|held| held.bytes),
        oldest_check_age_ms: Option<u64> = held.map(|held| held.oldest_check_age_ms),
        bad_total: Option<u64> = held.map(|held| held.bad_total),
    }
}

fn role_labels(role: NodeRole) -> ValueLabels {
    let (json_key, phrase) = match role {
        NodeRole::Unspecified => ("unknown", Phrase("role-unknown")),
        NodeRole::Leader => ("leader", Phrase("role-leader")),
        NodeRole::Voter => ("voter", Phrase("role-voter")),
        NodeRole::Learner => ("learner", Phrase("role-learner")),
        NodeRole::Candidate => ("candidate", Phrase("role-candidate")),
    };
    ValueLabels { json_key, phrase }
}

/// Formats a certificate's remaining lifetime.
fn format_days_left(days: i64) -> Text {
    if days < 730 { text!("cli-days", days = days) } else { text!("cli-years", years = (days + 182) / 365) }
}
