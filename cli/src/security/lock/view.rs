//! Locks and their verdicts as tables and as JSON. These are pure functions of the nodes' responses.

use super::client::{LockAction, LockActionResult, silent_unlock_servers};
use crate::monitoring::status::locks::{lock_state_json_name, state_word};
use crate::output::json::text_or_null;
use crate::output::{Cell, Report, Table, Tone, or_dash};
use crate::session::Session;
use crate::time::{self, Zone};
use itertools::Itertools;
use plantao_json::{Object, object};
use plantao_messages::{Lang, say};
use plantao_privacy::theft::lock_status_sentence;
use plantao_proto::public::v1::{ComputerLock, LockEvent, LockEventKind, LockKeeper, LockState, LockVerdict};
use plantao_text::{Phrase, Text};

pub(super) struct LockFormatter<'a> {
    pub(super) lang: Lang,
    pub(super) zone: &'a Zone,
}

impl<'a> LockFormatter<'a> {
    pub(super) fn new(session: &'a Session) -> Self {
        Self { lang: session.out.lang, zone: &session.zone }
    }

    /// A healthy server, or a stolen server whose keys were replaced, gets a verdict only if the user gave the time of a theft.
    pub(super) fn list_report(
        &self,
        servers: &[ComputerLock],
        faults: &[(u64, Text)],
        since_ms: Option<i64>,
    ) -> Report {
        let lang = self.lang;
        let mut footer = Vec::new();
        for server in servers.iter().filter(|server| is_locked(server)) {
            let (label, _) = lock_status_label(server);
            if since_ms.is_some() {
                footer.extend(self.describe_if_unlocked_since(server));
            } else if label != Phrase("lock-running-word") && !server.keys_replaced {
                footer.extend(self.verdict_lines(server));
            }
            match server {
                ComputerLock { is_removed: true, .. } => {}
                _ if server.keepers.is_empty() => footer.push(say!(lang, "lock-tool-no-keeper", name = server.name)),
                _ if server.has_portable_router && server.has_router => {
                    footer.push(say!(lang, "change-portable-router", name = server.name))
                }
                _ if silent_unlock_servers(server).is_empty() && !server.has_router => {
                    footer.push(say!(lang, "lock-no-router", name = server.name))
                }
                _ => {}
            }
        }
        let unsettled = servers.iter().filter(|one| !(one.keys_replaced || (one.is_removed && one.is_destroyed)));
        footer.extend(unsettled.filter_map(|one| lock_status_sentence(lang, one)));
        if servers.iter().any(|server| !is_locked(server) && !server.is_removed) {
            footer.push(say!(lang, "lock-how-to-lock"));
        }
        let head = object! { since: Option<String> = since_ms.and_then(time::rfc3339) };
        let items = servers.iter().map(lock_json);
        Report::many("lock_status", "locks", items, self.table(servers, faults, footer)).with_head(head)
    }

    pub(super) fn action_report(&self, result: &LockActionResult, faults: &[(u64, Text)], order: LockAction) -> Report {
        let LockActionResult { server, is_logged } = result;
        let mut footer = vec![self.describe_action_outcome(server, order)];
        footer.extend((order == LockAction::Block).then(|| say!(self.lang, "lock-undo-block", name = server.name)));
        footer.extend((!is_logged).then(|| say!(self.lang, "lock-not-logged")));
        match order {
            LockAction::Block if server.is_running => {
                footer.push(say!(self.lang, "lock-still-open", name = server.name))
            }
            LockAction::Block => footer.extend(self.verdict_lines(server)),
            LockAction::Allow => {}
        }
        let order = if order == LockAction::Block { "block" } else { "allow" };
        let head = object! { order: &str = order, logged: bool = (*is_logged) };
        let table = self.table(std::slice::from_ref(server), faults, footer);
        Report::one("lock_order", "lock", lock_json(server), table).with_head(head)
    }

    /// Says whether every unlock server has received the order.
    pub(super) fn describe_action_outcome(&self, server: &ComputerLock, order: LockAction) -> String {
        let lang = self.lang;
        let name = &server.name;
        let is_heard = silent_unlock_servers(server).is_empty();
        let unlock_servers = self.silent_unlock_servers_text(server);
        match order {
            LockAction::Block if is_heard && server.is_blocked => say!(lang, "lock-blocked", name),
            LockAction::Block => say!(lang, "lock-block-missed", name, unlock_servers),
            LockAction::Allow if server.keepers.is_empty() => say!(lang, "lock-tool-no-keeper", name),
            LockAction::Allow if is_heard => say!(lang, "lock-allowed", name),
            LockAction::Allow => say!(lang, "lock-allowance-missed", name, unlock_servers),
        }
    }

    /// The verdict without a time of theft, in which the unlock after an earlier, ordinary power cut counts too.
    pub(super) fn verdict_lines(&self, server: &ComputerLock) -> Vec<String> {
        let mut lines = self.describe_if_unlocked_since(server);
        lines.extend((server.verdict() == LockVerdict::Opened).then(|| say!(self.lang, "lock-name-the-time")));
        lines
    }

    /// Says whether the server was unlocked again, with a caveat if its disk can be unlocked without the cluster.
    fn describe_if_unlocked_since(&self, server: &ComputerLock) -> Vec<String> {
        let lang = self.lang;
        let last_unlock_event = self.zone.format_second(server.last_open_ms, self.lang);
        // A removed server shows its node id, because its successor may have the same name.
        let name = match server.is_removed {
            true => format!("{} ({})", server.name, server.node_id),
            false => server.name.clone(),
        };
        let unlock =
            last_unlock(server).map(|event| match (event.kind(), self.zone.format_second(event.at_ms, lang)) {
                (LockEventKind::OpenedByCard, at) => say!(lang, "lock-tool-by-card", at, address = event.address),
                (_, at) => say!(lang, "lock-tool-by-keeper", at, address = event.address),
            });
        let verdict = match server.verdict() {
            LockVerdict::Opened => {
                let opening = unlock.unwrap_or_else(|| say!(lang, "lock-open-at", at = last_unlock_event));
                say!(lang, "lock-tool-opened", name, opening)
            }
            LockVerdict::NotOpened if server.last_open_ms == 0 => say!(lang, "lock-never-opened", name),
            LockVerdict::NotOpened => {
                let last = unlock.map(|unlock| format!(" {}", say!(lang, "lock-last-opening", unlock)));
                say!(lang, "lock-tool-not-opened", name, since = last_unlock_event) + &last.unwrap_or_default()
            }
            LockVerdict::Unknown | LockVerdict::Unspecified => {
                say!(lang, "lock-tool-unknown", name, unlock_servers = self.silent_unlock_servers_text(server))
            }
        };
        let caveat = (server.state() == LockState::OldKeysMayRemain).then(|| say!(lang, "lock-tool-old-keys", name));
        std::iter::once(verdict).chain(caveat).collect()
    }

    fn silent_unlock_servers_text(&self, server: &ComputerLock) -> String {
        let names = silent_unlock_servers(server);
        if names.is_empty() { say!(self.lang, "lock-some-keeper") } else { names.join(", ") }
    }

    fn table(&self, servers: &[ComputerLock], faults: &[(u64, Text)], mut footer: Vec<String>) -> Table {
        let fault_of = |server: &ComputerLock| faults.iter().find(|(node_id, _)| *node_id == server.node_id);
        footer.extend(servers.iter().filter_map(fault_of).map(|(_, line)| self.lang.say(line)));
        let label = |server: &ComputerLock| match lock_status_label(server) {
            (_, Tone::Good) if fault_of(server).is_some() => (Phrase("lock-faulty-word"), Tone::Bad),
            label => label,
        };
        let cell = |(word, tone): (Phrase, Tone)| Cell::phrase(self.lang, word, tone);
        let unlock_server = |unlock_server: &LockKeeper| match unlock_server.answers {
            true => unlock_server.name.clone(),
            false => format!("{} ({})", unlock_server.name, self.lang.localize(Phrase("state-silent"))),
        };
        let unlock_servers = |server: &ComputerLock| server.keepers.iter().map(unlock_server).join(", ");
        Table::of(servers)
            .number(Phrase("id"), |server| server.node_id.to_string())
            .left(Phrase("node"), |server| &server.name)
            .left(Phrase("lock-lock"), |server| cell(state_word(server.state())))
            .left(Phrase("state"), |server| {
                if is_locked(server) || server.is_removed { cell(label(server)) } else { "–".into() }
            })
            .left(Phrase("lock-keepers"), |server| or_dash(text_or_null(&unlock_servers(server))))
            .left(Phrase("lock-last-open-word"), |server| {
                self.zone.format_minute_if_set(server.last_open_ms, self.lang)
            })
            .with_footer(footer)
    }
}

pub(super) fn lock_json(server: &ComputerLock) -> Object {
    let unlock_server = |unlock_server: &LockKeeper| {
        object! {
            node_id: u64 = unlock_server.node_id,
            name: &str = &unlock_server.name,
            answers: bool = unlock_server.answers,
        }
    };
    let event = |event: &LockEvent| {
        let kind = match event.kind() {
            LockEventKind::OpenedByKeeper => "opened_by_keeper",
            LockEventKind::OpenedByCard => "opened_by_card",
            LockEventKind::Refused => "refused",
            LockEventKind::Unspecified => "unknown",
        };
        object! { at: Option<String> = time::rfc3339(event.at_ms), kind: &str = kind, address: &str = &event.address }
    };
    let verdict = verdict_json_name(server.verdict());
    object! {
        node_id: u64 = server.node_id,
        name: &str = &server.name,
        state: &str = lock_state_json_name(server.state()),
        removed: bool = server.is_removed,
        closed_at: Option<String> = time::rfc3339_if_set(server.closed_ms),
        router_portable: bool = server.has_portable_router,
        keys_replaced: bool = server.keys_replaced,
        running: Option<bool> = is_locked(server).then_some(server.is_running),
        blocked: bool = server.is_blocked,
        moved: bool = server.has_moved,
        router_known: bool = server.has_router,
        keepers: Vec<Object> = server.keepers.iter().map(unlock_server).collect(),
        verdict: Option<&str> = is_locked(server).then_some(verdict),
        last_open: Option<String> = time::rfc3339_if_set(server.last_open_ms),
        events: Vec<Object> = server.events.iter().map(event).collect(),
    }
}

pub(crate) fn verdict_json_name(verdict: LockVerdict) -> &'static str {
    match verdict {
        LockVerdict::NotOpened => "not_opened",
        LockVerdict::Opened => "opened",
        LockVerdict::Unknown | LockVerdict::Unspecified => "unknown",
    }
}

fn is_locked(server: &ComputerLock) -> bool {
    matches!(server.state(), LockState::Locked | LockState::OldKeysMayRemain)
}

fn last_unlock(server: &ComputerLock) -> Option<&LockEvent> {
    server.events.iter().find(|it| matches!(it.kind(), LockEventKind::OpenedByKeeper | LockEventKind::OpenedByCard))
}

fn lock_status_label(server: &ComputerLock) -> (Phrase, Tone) {
    match server {
        ComputerLock { is_removed: true, .. } => (Phrase("removed"), Tone::Plain),
        ComputerLock { is_blocked: true, .. } => (Phrase("lock-blocked-word"), Tone::Bad),
        ComputerLock { has_moved: true, .. } => (Phrase("lock-moved"), Tone::Bad),
        ComputerLock { is_running: true, .. } => (Phrase("lock-running-word"), Tone::Good),
        _ => (Phrase("state-silent"), Tone::Warn),
    }
}
