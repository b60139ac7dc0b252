//! Members as tables and as JSON. These are pure functions of the nodes' responses.

use super::role_word;
use crate::monitoring::status::StatusFormatter;
use crate::output::{Cell, Report, Table, Tone, or_dash};
use crate::session::ids;
use crate::time;
use plantao_json::{Object, object};
use plantao_messages::{Lang, say};
use plantao_proto::admin::v1::{GetMembersResponse, MemberStep, NodeStanding, Standing, StepState};
use plantao_text::{Phrase, text};
use std::collections::{BTreeMap, BTreeSet};

/// One node's view of the members, and the version that each node reports.
pub(super) struct MembershipOverview {
    pub(super) members: GetMembersResponse,
    pub(super) versions: BTreeMap<u64, String>,
    /// Each member's state as `status` shows it. Empty if no node has answered that request.
    pub(super) states: BTreeMap<u64, (Phrase, Tone)>,
    /// How many nodes may fail as `status` counts them.
    pub(super) may_lose: usize,
    /// How many nodes may fail once the steps are done.
    pub(super) may_lose_after: usize,
}

fn describe_step(step: &MemberStep, lang: Lang) -> String {
    let waits = match step.state() {
        StepState::Next => text!("member-waits-next"),
        StepState::CatchingUp => text!("member-waits-catching-up", lag = step.lag_entries),
        StepState::Silent => text!("member-waits-silent"),
        StepState::Unsafe => text!("member-waits-unsafe"),
        StepState::NoSuccessor => text!("member-waits-no-successor"),
        StepState::Copying => text!("member-waits-copying", files = step.files),
        StepState::OnlyCopy => text!("member-waits-only-copy", files = step.files),
        StepState::Later | StepState::Unspecified => text!("member-waits-later"),
    };
    say!(lang, "member-waits", to = role_word(step.to()), waits)
}

/// Each step in a few words: `moema: → voter (under way)`.
pub(super) fn describe_steps(members: &GetMembersResponse, lang: Lang) -> Vec<String> {
    let name = |id: u64| {
        let node = members.nodes.iter().find(|node| node.node_id == id);
        node.map_or_else(|| id.to_string(), |node| node.name.clone())
    };
    members.steps.iter().map(|step| format!("{}: {}", name(step.node_id), describe_step(step, lang))).collect()
}

fn state_name(state: StepState) -> &'static str {
    match state {
        StepState::Next => "next",
        StepState::CatchingUp => "catching_up",
        StepState::Silent => "silent",
        StepState::Unsafe => "unsafe",
        StepState::Later | StepState::Unspecified => "later",
        StepState::NoSuccessor => "no_successor",
        StepState::Copying => "copying",
        StepState::OnlyCopy => "only_copy",
    }
}

fn standing_name(standing: Standing) -> &'static str {
    match standing {
        Standing::Voter => "voter",
        Standing::Learner | Standing::Unspecified => "learner",
        Standing::Leaving => "leaving",
        Standing::Removed => "removed",
    }
}

impl MembershipOverview {
    /// Lists the members. With `all`, removed nodes are included.
    pub(super) fn list_report(&self, formatter: &StatusFormatter<'_>, all: bool) -> Report {
        let shown = |node: &&NodeStanding| all || node.standing() != Standing::Removed || node.member;
        let nodes: Vec<&NodeStanding> = self.members.nodes.iter().filter(shown).collect();
        let lang = formatter.lang;
        let table = Table::of(&nodes)
            .number(Phrase("id"), |node| node.node_id.to_string())
            .left(Phrase("node"), |node| Cell::marked(&node.name, self.state_cell(node, lang).tone))
            .left(Phrase("role"), |node| self.role_text(node, lang))
            .left(Phrase("state"), |node| self.state_cell(node, lang).text)
            .number(Phrase("lag"), |node| self.lag_text(node, lang))
            .number(Phrase("contact"), |node| format_last_contact(node))
            .left(Phrase("site"), |node| &node.site)
            .left(Phrase("medium"), |node| &node.medium)
            .number(Phrase("copies"), |node| format_copies(node))
            .wide(Phrase("country"), |node| &node.country)
            .wide(Phrase("version"), |node| or_dash(self.versions.get(&node.node_id)))
            .wide(Phrase("address"), |node| &node.peer_address)
            .with_footer(self.footer(lang))
            .with_title(self.title(formatter));
        let items = nodes.iter().map(|node| self.member_json(node));
        Report::many("member_list", "members", items, table).with_head(self.json_head())
    }

    pub(super) fn member_report(&self, formatter: &StatusFormatter<'_>, id: u64) -> Report {
        let lang = formatter.lang;
        let node = self.members.nodes.iter().find(|node| node.node_id == id).cloned().unwrap_or_default();
        let moment = |ms: i64| or_dash((ms != 0).then(|| formatter.zone.format_minute(ms, lang)));
        let mut fields: Vec<(Phrase, Cell)> = vec![
            (Phrase("node"), node.name.as_str().into()),
            (Phrase("id"), node.node_id.to_string().into()),
            (Phrase("role"), self.role_text(&node, lang).into()),
            (Phrase("state"), self.state_cell(&node, lang)),
            (Phrase("lag"), self.lag_text(&node, lang).into()),
            (Phrase("contact"), format_last_contact(&node).into()),
            (Phrase("site"), node.site.as_str().into()),
            (Phrase("country"), node.country.as_str().into()),
            (Phrase("medium"), node.medium.as_str().into()),
            (Phrase("copies"), format_copies(&node).into()),
            (Phrase("version"), or_dash(self.versions.get(&node.node_id)).into()),
            (Phrase("address"), node.peer_address.as_str().into()),
            (Phrase("start"), moment(node.joined_ms).into()),
        ];
        if node.decided_ms != 0 {
            fields.push((Phrase("at"), moment(node.decided_ms).into()));
            fields.push((Phrase("actor"), ids::format_id(&node.decided_by).into()));
            fields.push((Phrase("reason"), node.reason.as_str().into()));
        }
        let table = Table::from_fields(lang, fields).with_footer(self.footer(lang));
        Report::one("member", "member", self.member_json(&node), table).with_head(self.json_head())
    }

    /// The members as they are, and as they will be once the change in progress is done.
    pub(super) fn diff_report(&self, formatter: &StatusFormatter<'_>) -> Report {
        let lang = formatter.lang;
        let is = |node: &NodeStanding| if node.voter { Standing::Voter } else { Standing::Learner };
        let after = |node: &NodeStanding| {
            let step = self.members.steps.iter().find(|step| step.node_id == node.node_id);
            step.map_or(node.standing(), MemberStep::to)
        };
        let nodes: Vec<&NodeStanding> =
            self.members.nodes.iter().filter(|node| node.standing() != Standing::Removed || node.member).collect();
        let count_voters_and_sites = |standing: &dyn Fn(&NodeStanding) -> Standing| {
            let voters: Vec<_> = nodes.iter().filter(|node| standing(node) == Standing::Voter).collect();
            let sites: BTreeSet<&str> = voters.iter().map(|node| node.site.as_str()).collect();
            (voters.len(), sites.len())
        };
        let (voters, sites) = count_voters_and_sites(&is);
        let (voters_after, sites_after) = count_voters_and_sites(&after);
        let change = |now: usize, then: usize| format!("{now} → {then}");
        let mut footer = vec![say!(
            lang,
            "member-becomes",
            voters = change(voters, voters_after),
            may_lose = change(self.may_lose, self.may_lose_after),
            sites = change(sites, sites_after)
        )];
        footer.extend(describe_steps(&self.members, lang));
        let table = Table::of(&nodes)
            .number(Phrase("id"), |node| node.node_id.to_string())
            .left(Phrase("node"), |node| &node.name)
            .left(Phrase("role"), |node| lang.localize(role_word(is(node))))
            .left(Phrase("outcome"), |node| match role_word(after(node)) {
                then if then == role_word(is(node)) => Cell::from("="),
                then @ Phrase("removed") => Cell::new(format!("→ {}", lang.localize(then)), Tone::Bad),
                then => Cell::new(format!("→ {}", lang.localize(then)), Tone::Warn),
            })
            .left(Phrase("state"), |node| self.state_cell(node, lang).text)
            .left(Phrase("site"), |node| &node.site)
            .with_footer(footer)
            .with_title(self.title(formatter));
        let figures = |voters: usize, sites: usize, may_lose: usize| {
            object! { voters: usize = voters, may_lose: usize = may_lose, sites: usize = sites }
        };
        let head = object! {
            now: Object = figures(voters, sites, self.may_lose),
            after: Object = figures(voters_after, sites_after, self.may_lose_after),
            ..self.json_head(),
        };
        let items = nodes.iter().map(|node| {
            object! {
                node_id: u64 = node.node_id,
                name: &str = &node.name,
                site: &str = &node.site,
                standing: &str = standing_name(node.standing()),
            }
        });
        Report::many("member_diff", "members", items, table).with_head(head)
    }

    fn title(&self, formatter: &StatusFormatter<'_>) -> String {
        let id: String = ids::hex(&self.members.cluster_id).chars().take(8).collect();
        formatter.title(&self.members.cluster_name, &id)
    }

    fn voter_count(&self) -> usize {
        self.members.nodes.iter().filter(|node| node.voter).count()
    }

    fn footer(&self, lang: Lang) -> Vec<String> {
        let voters = self.voter_count();
        let version = self.members.layout_version;
        let mut footer = vec![say!(lang, "member-voters", voters, may_lose = self.may_lose, version)];
        let after = self.members.replace_silent_after_ms;
        if after > 0 {
            let after = plantao_messages::format_span(after);
            footer.push(say!(lang, "member-stand-in", after));
        }
        footer
    }

    fn json_head(&self) -> Object {
        let step = |step: &MemberStep| {
            object! {
                node_id: u64 = step.node_id,
                to: &str = standing_name(step.to()),
                state: &str = state_name(step.state()),
                lag_entries: u64 = step.lag_entries,
                files: u64 = step.files,
            }
        };
        object! {
            cluster_name: &str = &self.members.cluster_name,
            cluster_id: String = ids::hex(&self.members.cluster_id),
            leader_id: Option<u64> = (self.members.leader_id != 0).then_some(self.members.leader_id),
            layout_version: u32 = self.members.layout_version,
            voters: usize = self.voter_count(),
            may_lose: usize = self.may_lose,
            steps: Vec<Object> = self.members.steps.iter().map(step).collect(),
            replace_silent_after_ms: u64 = self.members.replace_silent_after_ms,
        }
    }

    fn member_json(&self, node: &NodeStanding) -> Object {
        object! {
            node_id: u64 = node.node_id,
            name: &str = &node.name,
            role: &str = match (node.member, node.voter) {
                (false, _) => "none",
                _ if node.node_id == self.members.leader_id => "leader",
                (true, true) => "voter",
                (true, false) => "learner",
            },
            standing: &str = standing_name(node.standing()),
            site: &str = &node.site,
            country: &str = &node.country,
            medium: &str = &node.medium,
            keyed: bool = node.keyed,
            lag_entries: Option<u64> = node.lag_entries,
            lag_ms: Option<u64> = node.lag_ms,
            last_contact_ms: Option<u64> = node.last_contact_ms,
            expected_chunks: u64 = node.expected_chunks,
            received_chunks: u64 = node.received_chunks,
            version: Option<&String> = self.versions.get(&node.node_id),
            peer_address: &str = &node.peer_address,
            joined: Option<String> = time::rfc3339(node.joined_ms),
            decided: Option<String> = time::rfc3339_if_set(node.decided_ms),
            decided_by: Option<String> = (!node.decided_by.is_empty()).then(|| ids::format_id(&node.decided_by)),
            reason: &str = &node.reason,
            replaces_node_id: Option<u64> = (node.replaces_node_id != 0).then_some(node.replaces_node_id),
        }
    }

    fn role_text(&self, node: &NodeStanding, lang: Lang) -> &'static str {
        match (node.member, node.voter) {
            (true, _) if node.node_id == self.members.leader_id => lang.localize(Phrase("role-leader")),
            (true, true) => lang.localize(Phrase("role-voter")),
            (true, false) => lang.localize(Phrase("role-learner")),
            (false, _) => "–",
        }
    }

    /// Returns the node's pending step, or else its state.
    pub(super) fn state_cell(&self, node: &NodeStanding, lang: Lang) -> Cell {
        if let Some(step) = self.members.steps.iter().find(|step| step.node_id == node.node_id) {
            return Cell::new(describe_step(step, lang), Tone::Warn);
        }
        if !node.member && node.standing() == Standing::Removed {
            return Cell::phrase(lang, Phrase("removed"), Tone::Plain);
        }
        self.states.get(&node.node_id).map_or_else(|| "–".into(), |&(word, tone)| Cell::phrase(lang, word, tone))
    }

    fn lag_text(&self, node: &NodeStanding, lang: Lang) -> String {
        match (node.lag_entries, node.lag_ms) {
            _ if node.node_id == self.members.leader_id => "–".to_owned(),
            (Some(entries @ 1..), Some(ms @ 1_000..)) => {
                format!("{}, {} s", say!(lang, "cli-lacking", entries), ms / 1_000)
            }
            (Some(entries), _) => say!(lang, "cli-lacking", entries),
            (None, _) => "–".to_owned(),
        }
    }
}

fn format_last_contact(node: &NodeStanding) -> String {
    match node.last_contact_ms {
        None => "–".to_owned(),
        Some(ms @ ..10_000) => format!("{ms} ms"),
        Some(ms) => plantao_messages::format_span(ms),
    }
}

fn format_copies(node: &NodeStanding) -> String {
    or_dash((node.expected_chunks != 0).then(|| format!("{}/{}", node.received_chunks, node.expected_chunks)))
}
