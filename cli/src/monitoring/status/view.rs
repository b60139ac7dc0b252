//! A status as a table and as JSON. The parent module decides the content.

use super::{NodeStatus, Status};
use crate::cluster::gateway;
use crate::exit::Exit;
use crate::output::{Cell, Column, Items, Report, Table, Tone, title_label};
use crate::security::lock::view;
use crate::time;
use crate::time::Zone;
use plantao_messages::{Lang, say, span};
use plantao_proto::admin::v1::{GetStatusResponse, LeadPause, Link, NodeCopies, NodeRole};
use plantao_text::{Phrase, Text, text};
use serde_json::{Map, Value, json};

pub(crate) struct StatusFormatter<'a> {
    pub(crate) lang: Lang,
    pub(crate) zone: &'a Zone,
    /// The context's name for this cluster.
    pub(crate) label: &'a str,
    pub(crate) now_ms: i64,
}

impl Status {
    pub(crate) fn view(&self, view: &StatusFormatter<'_>) -> Report {
        let warnings = self.warnings();
        let word = match self.exit_code() {
            // Nothing is broken, so `--check` passes. Scripts use `--check` to wait for their first node.
            Exit::Done if self.failure_margin() == Some(0) => Phrase("fragile"),
            Exit::Done => Phrase("ok"),
            // An election takes only seconds, so it gets another word than a lost majority.
            Exit::NoLeader if self.is_electing() => Phrase("electing"),
            Exit::NoLeader if self.failure_margin().is_some() => Phrase("no-leader"),
            Exit::NoLeader => Phrase("no-quorum"),
            _ if self.has_stopped() => Phrase("work-stopped"),
            _ => Phrase("attention"),
        };
        let spare = match self.failure_margin() {
            None => "none".to_owned(),
            Some(0) if self.voters < 3 => "few".to_owned(),
            Some(spare) => spare.to_string(),
        };
        let situation = text!("cli-situation", word, voters = self.voters, alive = self.alive, spare);
        let title = format!(
            "{}: {} ({}){} · {}",
            view.lang.word(Phrase("cluster")),
            self.cluster_name,
            self.cluster_id,
            title_label(&self.cluster_name, view.label),
            view.zone.format_second(view.now_ms, view.lang),
        );
        let copies: Vec<_> = self.copies_notes().collect();
        let source = self.describe_view_source();
        let lead = self.leadership_notes(&|at| view.zone.format_minute(at, view.lang));
        let said = source.iter().chain(&copies).chain(&lead).chain(&warnings);
        let staff = self
            .gateway
            .iter()
            .filter(|gateway| !gateway.risk_accepted)
            .flat_map(|gateway| gateway::staff_lines(gateway, view.lang));
        let locks = view::states_line(self.nodes.iter().map(|node| &node.member), view.lang);
        let footer = std::iter::once(view.lang.say(&situation))
            .chain(self.claims_table(view.lang))
            .chain(said.map(|say| view.lang.say(say)))
            .chain(staff)
            .chain(locks)
            .collect();
        let table = Table {
            title: Some(title),
            footer,
            ..Table::new(
                vec![
                    Column::left(Phrase("node")),
                    Column::left(Phrase("role")),
                    Column::left(Phrase("state")),
                    Column::number(Phrase("lag")),
                    Column::number(Phrase("health-rpo")),
                    Column::number(Phrase("images")),
                    Column::number(Phrase("clock")),
                    Column::number(Phrase("certificate-left")),
                    Column::left(Phrase("site")),
                    Column::left(Phrase("country")).wide(),
                    Column::left(Phrase("medium")),
                    Column::number(Phrase("contact")).wide(),
                    Column::number(Phrase("term")).wide(),
                    Column::number(Phrase("applied")).wide(),
                    Column::number(Phrase("committed")).wide(),
                    Column::left(Phrase("engine")).wide(),
                    Column::left(Phrase("version")).wide(),
                    Column::left(Phrase("address")).wide(),
                ],
                self.nodes.iter().map(|node| node.row(self, view)).collect(),
            )
        };
        Report { kind: "status", head: self.json_head(word), items: self.items(view.now_ms), table }
    }

    fn json_head(&self, word: Phrase) -> Map<String, Value> {
        let situation = match word {
            Phrase("ok") => "ok",
            Phrase("electing") => "electing",
            Phrase("no-leader") => "no_leader",
            Phrase("no-quorum") => "no_quorum",
            _ => "attention",
        };
        let value = json!({
            "cluster_id": self.cluster_id,
            "cluster_name": self.cluster_name,
            "situation": situation,
            "leader_id": self.leader.as_ref().map(|leader| leader.id),
            "term": self.leader.as_ref().map(|leader| leader.term),
            "last_log_index": self.last_log_index,
            "view": {
                "node_id": self.source.id,
                "node": self.source.name,
                "leader_contact_ms": self.source.heard_ms,
            },
            "voters": self.voters,
            "voters_alive": self.alive,
            "may_lose": self.failure_margin(),
            "claims": self.claims_json(),
            "hubs": self.relays().into_iter().map(|relay| relay.name).collect::<Vec<_>>(),
            "images": self.images.as_ref().map(|images| json!({
                "images": images.images,
                "image_bytes": images.image_bytes,
                "open_uploads": images.open_uploads,
                "tombstones": images.tombstones,
            })),
            "lead": self.leadership_json(),
            "door": self.gateway.as_ref().map(gateway::gateway_json),
            "links": self.links.values().map(|link| self.link(link)).collect::<Vec<_>>(),
            "warnings": self.warnings().iter().map(|say| Lang::En.say(say)).collect::<Vec<_>>(),
        });
        match value {
            Value::Object(map) => map,
            _ => Map::new(),
        }
    }

    fn leadership_json(&self) -> Value {
        let pause = |pause: &Option<LeadPause>| {
            pause.as_ref().map(|pause| {
                json!({
                    "since": time::rfc3339(pause.since_ms),
                    "until": time::rfc3339(pause.until_ms),
                    "reason": pause.reason,
                })
            })
        };
        let some = |id: u64| (id != 0).then_some(id);
        json!({
            "preferred_node_id": some(self.leadership.preferred_node_id),
            "pause": pause(&self.leadership.pause),
            "maintenance": pause(&self.leadership.maintenance),
            "maintained_node_id": some(self.leadership.maintained_node_id),
            "node_maintenance": pause(&self.leadership.node_maintenance),
            "scheduled_switchover": self.leadership.schedule.as_ref().map(|schedule| json!({
                "at": time::rfc3339(schedule.at_ms),
                "to_node_id": some(schedule.to_node_id),
                "reason": schedule.reason,
                "missed": schedule.missed,
            })),
            "drained_node_ids": self.leadership.drained_node_ids,
        })
    }

    fn link(&self, link: &Link) -> Value {
        let name = |id: u64| self.node(id).map(NodeStatus::name);
        json!({
            "from_id": link.from_node_id,
            "from": name(link.from_node_id),
            "to_id": link.to_node_id,
            "to": name(link.to_node_id),
            "reachable": link.reachable,
            "since": time::rfc3339(link.since_ms),
            "cut": link.cut,
            "reverse": link.reverse,
            "relay": name(link.relay_node_id),
        })
    }

    fn items(&self, now_ms: i64) -> Items {
        let nodes = self.nodes.iter().map(|node| {
            let own = node.own_status.as_ref();
            json!({
                "node_id": node.member.node_id,
                "name": node.member.name,
                "role": role_name(node.role(self)),
                "alive": node.alive,
                "disk_fails": node.member.disk_fails,
                "lag_entries": node.lag,
                "lag_ms": node.member.behind_ms,
                "observed_rpo_ms": node.member.behind_ms,
                "clock_offset_ms": node.member.clock_offset_ms,
                "clock_uncertainty_ms": node.member.clock_uncertainty_ms,
                "site": node.member.site,
                "country": node.member.country,
                "medium": node.member.medium,
                "keyed": node.member.keyed,
                "lock": view::member_state(&node.member),
                "unsealed": own.map(|own| own.unsealed),
                "last_contact_ms": node.member.last_contact_ms,
                "certificate_days": node.certificate_days(now_ms),
                "term": own.map(|own| own.term),
                "last_log_index": own.map(|own| own.last_log_index),
                "committed_index": own.map(|own| own.committed_index),
                "applied_index": own.map(|own| own.applied_index),
                "snapshot_index": own.map(|own| own.snapshot_index),
                "purged_index": own.map(|own| own.purged_index),
                "engine": own.map(|own| own.engine.clone()),
                "version": own.map(|own| own.version.clone()),
                "uptime_ms": own.map(|own| own.uptime_ms),
                "journal_backlog": own.map(|own| own.journal_backlog),
                "image_copies": self.copies.get(&node.member.node_id).map(copies),
                "peer_address": node.member.peer_address,
            })
        });
        Items::Many("nodes", nodes.collect())
    }
}

impl NodeStatus {
    fn state(&self, status: &Status) -> (Phrase, Tone) {
        match &self.own_status {
            None if !self.alive => (Phrase("state-silent"), Tone::Bad),
            _ if self.member.disk_fails => (Phrase("state-disk-fails"), Tone::Bad),
            Some(own) if self.member.keyed && !own.unsealed => (Phrase("state-sealed"), Tone::Warn),
            _ if status.leader.is_none() || status.lacks_leader_contact(self) => (Phrase("state-no-leader"), Tone::Bad),
            _ if status.is_behind(self.member.node_id) => (Phrase("state-behind"), Tone::Warn),
            _ if self.member.lacks_evidence => (Phrase("state-unproved"), Tone::Warn),
            _ if self.role(status) == NodeRole::Leader => (Phrase("state-active"), Tone::Good),
            _ => (Phrase("state-up-to-date"), Tone::Good),
        }
    }

    fn row(&self, status: &Status, view: &StatusFormatter<'_>) -> Vec<Cell> {
        let (state, tone) = self.state(status);
        let mark = match tone {
            Tone::Good | Tone::Plain => '●',
            Tone::Warn | Tone::Provisional => '▲',
            Tone::Bad => '■',
        };
        let role = match self.role(status) {
            NodeRole::Unspecified => Phrase("role-unknown"),
            NodeRole::Leader => Phrase("role-leader"),
            NodeRole::Voter => Phrase("role-voter"),
            NodeRole::Learner => Phrase("role-learner"),
            NodeRole::Candidate => Phrase("role-candidate"),
        };
        let dash = || "–".to_owned();
        let own = self.own_status.as_ref();
        let number = |of: fn(&GetStatusResponse) -> u64| own.map_or_else(dash, |own| of(own).to_string());
        let is_leader = self.role(status) == NodeRole::Leader;
        let behind = self.member.behind_ms.map(span);
        let lag =
            self.lag.filter(|_| !is_leader).map_or_else(dash, |lag| say!(view.lang, "cli-lacking", entries = lag));
        let images = status.copies.get(&self.member.node_id).and_then(|copies| format_image_share(copies, view.lang));
        let clock = self.member.clock_offset_ms.map(|offset| format!("{offset:+} ms"));
        let contact = match self.member.last_contact_ms {
            Some(ms) if !is_leader => format!("{ms} ms"),
            _ => dash(),
        };
        vec![
            Cell { text: format!("{mark} {}", self.name()), tone },
            view.lang.word(role).into(),
            view.lang.word(state).into(),
            lag.into(),
            behind.unwrap_or_else(dash).into(),
            images.unwrap_or_else(dash).into(),
            clock.unwrap_or_else(dash).into(),
            self.certificate_days(view.now_ms).map_or_else(dash, |days| view.lang.say(format_days_left(days))).into(),
            self.member.site.as_str().into(),
            self.member.country.as_str().into(),
            self.member.medium.as_str().into(),
            contact.into(),
            number(|own| own.term).into(),
            number(|own| own.applied_index).into(),
            number(|own| own.committed_index).into(),
            own.map_or_else(dash, |own| own.engine.clone()).into(),
            own.map_or_else(dash, |own| own.version.clone()).into(),
            self.member.peer_address.as_str().into(),
        ]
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

fn copies(copies: &NodeCopies) -> Value {
    let held = copies.held.as_ref();
    json!({
        "medium": copies.medium,
        "expected_chunks": copies.expected_chunks,
        "expected_bytes": copies.expected_bytes,
        "received_chunks": copies.received_chunks,
        "received_bytes": copies.received_bytes,
        "backlog_parts": copies.backlog_parts,
        "backlog_chunks": copies.backlog_chunks,
        "backlog_bytes": copies.backlog_bytes,
        "backlog_ms": copies.backlog_ms,
        "held_chunks": held.map(|held| held.chunks),
        "held_bytes": held.map(|held| held.bytes),
        "oldest_check_age_ms": held.map(|held| held.oldest_check_age_ms),
        "bad_total": held.map(|held| held.bad_total),
    })
}

fn role_name(role: NodeRole) -> &'static str {
    match role {
        NodeRole::Unspecified => "unknown",
        NodeRole::Leader => "leader",
        NodeRole::Voter => "voter",
        NodeRole::Learner => "learner",
        NodeRole::Candidate => "candidate",
    }
}

/// Formats a certificate's remaining lifetime.
fn format_days_left(days: i64) -> Text {
    if days < 730 { text!("cli-days", days = days) } else { text!("cli-years", years = (days + 182) / 365) }
}
