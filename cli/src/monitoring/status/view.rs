//! A status as a table and as JSON. The parent module decides the content.

use super::{ClusterStatus, NodeStatus, gateway, locks};
use crate::exit::Exit;
use crate::output::{Cell, Column, Items, Report, Table, Tone, context_title_suffix};
use crate::time;
use crate::time::Zone;
use plantao_json::{Object, object};
use plantao_messages::{Lang, format_span, say};
use plantao_proto::admin::v1::{GetStatusResponse, LeadPause, Link, NodeCopies, NodeRole};
use plantao_text::{Phrase, Text, text};

pub(crate) struct StatusFormatter<'a> {
    pub(crate) lang: Lang,
    pub(crate) zone: &'a Zone,
    /// The context's name for this cluster.
    pub(crate) label: &'a str,
    pub(crate) now_ms: i64,
}

impl ClusterStatus {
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
        let title = format!(
            "{}: {} ({}){} · {}",
            view.lang.localize(Phrase("cluster")),
            self.cluster_name,
            self.cluster_id,
            context_title_suffix(&self.cluster_name, view.label),
            view.zone.format_second(view.now_ms, view.lang),
        );
        let copies: Vec<_> = self.describe_image_copies().collect();
        let source = self.describe_view_source();
        let lead = self.leadership_notes(&|at| view.zone.format_minute(at, view.lang));
        let messages = source.iter().chain(&copies).chain(&lead).chain(&warnings);
        let staff = self
            .gateway
            .iter()
            .filter(|gateway| !gateway.risk_accepted)
            .flat_map(|gateway| gateway::unit_readiness_lines(gateway, view.lang));
        let locks = locks::lock_states_line(self.nodes.iter().map(|node| &node.member), view.lang);
        let footer = std::iter::once(view.lang.say(&situation))
            .chain(self.claims_table(view.lang))
            .chain(messages.map(|say| view.lang.say(say)))
            .chain(staff)
            .chain(locks);
        let columns = vec![
            Column::left(Phrase("node")),
            Column::left(Phrase("role")),
            Column::left(Phrase("state")),
            Column::number(Phrase("lag")),
            Column::number(Phrase("health-rpo")),
            Column::number(Phrase("images")),
            Column::number(Phrase("clock")),
            Column::number(Phrase("certificate-left")),
            Column::left(Phrase("site")),
            Column::left(Phrase("country")).only_if_wide(),
            Column::left(Phrase("medium")),
            Column::number(Phrase("contact")).only_if_wide(),
            Column::number(Phrase("term")).only_if_wide(),
            Column::number(Phrase("applied")).only_if_wide(),
            Column::number(Phrase("committed")).only_if_wide(),
            Column::left(Phrase("engine")).only_if_wide(),
            Column::left(Phrase("version")).only_if_wide(),
            Column::left(Phrase("address")).only_if_wide(),
        ];
        let table = Table::new(columns, self.nodes.iter().map(|node| node.row(self, view)).collect())
            .with_footer(footer)
            .with_title(title);
        Report { kind: "status", head: self.json_head(word), items: self.json_items(view.now_ms), table }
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

    fn json_items(&self, now_ms: i64) -> Items {
        let nodes = self.nodes.iter().map(|node| {
            let own = node.own_status.as_ref();
            object! {
                node_id: u64 = node.member.node_id,
                name: &str = &node.member.name,
                role: &str = role_name(node.role(self)),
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
        });
        Items::Many("nodes", nodes.collect())
    }
}

impl NodeStatus {
    fn state_and_tone(&self, status: &ClusterStatus) -> (Phrase, Tone) {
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

    fn row(&self, status: &ClusterStatus, view: &StatusFormatter<'_>) -> Vec<Cell> {
        let (state, tone) = self.state_and_tone(status);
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
        let behind = self.member.behind_ms.map(format_span);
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
            view.lang.localize(role).into(),
            view.lang.localize(state).into(),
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
