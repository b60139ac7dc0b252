//! Locks and their verdicts as tables and as JSON. These are pure functions of the nodes' responses.

use super::ask::{Order, Ordered, silent_keepers};
use crate::output::{Cell, Column, Items, Report, Table, Tone};
use crate::session::Session;
use crate::when::{self, Zone};
use plantao_client::desk::theft::closing;
use plantao_message::Phrase;
use plantao_proto::admin::v1::Member;
use plantao_proto::public::v1::{ComputerLock, LockEvent, LockEventKind, LockKeeper, LockState, LockVerdict};
use plantao_text::{Lang, say};
use serde_json::{Map, Value, json};

pub(super) struct View<'a> {
    pub(super) lang: Lang,
    pub(super) zone: &'a Zone,
}

impl<'a> View<'a> {
    pub(super) fn of(session: &'a Session) -> Self {
        Self { lang: session.out.lang, zone: &session.zone }
    }

    /// A healthy server, or a stolen server whose keys were replaced, gets a verdict only if the user gave the time of a theft.
    pub(super) fn list(&self, computers: &[ComputerLock], since_ms: Option<i64>) -> Report {
        let (lang, mut footer) = (self.lang, Vec::new());
        for computer in computers.iter().filter(|computer| is_locked(computer)) {
            if since_ms.is_some() {
                footer.extend(self.verdict_since(computer));
            } else if condition(computer).0 != Phrase("lock-running-word") && !computer.keys_replaced {
                footer.extend(self.verdict(computer));
            }
            match computer {
                ComputerLock { is_removed: true, .. } => {}
                _ if computer.keepers.is_empty() => {
                    footer.push(say!(lang, "lock-tool-no-keeper", name = computer.name))
                }
                _ if computer.has_portable_router && computer.has_router => {
                    footer.push(say!(lang, "change-portable-router", name = computer.name))
                }
                _ if silent_keepers(computer).is_empty() && !computer.has_router => {
                    footer.push(say!(lang, "lock-no-router", name = computer.name))
                }
                _ => {}
            }
        }
        let unsettled = computers.iter().filter(|one| !(one.keys_replaced || (one.is_removed && one.is_destroyed)));
        footer.extend(unsettled.filter_map(|one| closing(lang, one)));
        if computers.iter().any(|computer| !is_locked(computer) && !computer.is_removed) {
            footer.push(say!(lang, "lock-how-to-lock"));
        }
        Report {
            kind: "lock_status",
            head: Map::from_iter([("since".to_owned(), since_ms.and_then(when::rfc3339).into())]),
            items: Items::Many("locks", computers.iter().map(json).collect()),
            table: self.table(computers, footer),
        }
    }

    pub(super) fn ordered(&self, Ordered { computer, is_logged }: &Ordered, order: Order) -> Report {
        let mut footer = vec![self.outcome(computer, order)];
        footer.extend((order == Order::Block).then(|| say!(self.lang, "lock-undo-block", name = computer.name)));
        footer.extend((!is_logged).then(|| say!(self.lang, "lock-not-logged")));
        match order {
            Order::Block if computer.is_running => {
                footer.push(say!(self.lang, "lock-still-open", name = computer.name))
            }
            Order::Block => footer.extend(self.verdict(computer)),
            Order::Allow => {}
        }
        let order = if order == Order::Block { "block" } else { "allow" };
        Report {
            kind: "lock_order",
            head: Map::from_iter([("order".to_owned(), order.into()), ("logged".to_owned(), (*is_logged).into())]),
            items: Items::One("lock", json(computer)),
            table: self.table(std::slice::from_ref(computer), footer),
        }
    }

    /// Says whether every unlock server has received the order.
    pub(super) fn outcome(&self, computer: &ComputerLock, order: Order) -> String {
        let (lang, name, is_heard) = (self.lang, &computer.name, silent_keepers(computer).is_empty());
        match order {
            Order::Block if is_heard && computer.is_blocked => say!(lang, "lock-blocked", name),
            Order::Block => say!(lang, "lock-block-missed", name, keepers = self.silent(computer)),
            Order::Allow if computer.keepers.is_empty() => say!(lang, "lock-tool-no-keeper", name),
            Order::Allow if is_heard => say!(lang, "lock-allowed", name),
            Order::Allow => say!(lang, "lock-allowance-missed", name, keepers = self.silent(computer)),
        }
    }

    /// The verdict without a time of theft, in which the unlock after an earlier, ordinary power cut counts too.
    pub(super) fn verdict(&self, computer: &ComputerLock) -> Vec<String> {
        let mut lines = self.verdict_since(computer);
        lines.extend((computer.verdict() == LockVerdict::Opened).then(|| say!(self.lang, "lock-name-the-time")));
        lines
    }

    /// Says whether the server was unlocked again, with a caveat if its disk can be unlocked without the cluster.
    fn verdict_since(&self, computer: &ComputerLock) -> Vec<String> {
        let (lang, last_open) = (self.lang, self.zone.second(computer.last_open_ms, self.lang));
        // A removed server shows its node id, because its successor may have the same name.
        let name = match computer.is_removed {
            true => format!("{} ({})", computer.name, computer.node_id),
            false => computer.name.clone(),
        };
        let opening = last_opening(computer).map(|event| match (event.kind(), self.zone.second(event.at_ms, lang)) {
            (LockEventKind::OpenedByCard, at) => say!(lang, "lock-tool-by-card", at, address = event.address),
            (_, at) => say!(lang, "lock-tool-by-keeper", at, address = event.address),
        });
        let verdict = match computer.verdict() {
            LockVerdict::Opened => say!(
                lang,
                "lock-tool-opened",
                name,
                opening = opening.unwrap_or_else(|| say!(lang, "lock-open-at", at = last_open))
            ),
            LockVerdict::NotOpened if computer.last_open_ms == 0 => say!(lang, "lock-never-opened", name),
            LockVerdict::NotOpened => {
                let last = opening.map(|opening| format!(" {}", say!(lang, "lock-last-opening", opening)));
                say!(lang, "lock-tool-not-opened", name, since = last_open) + &last.unwrap_or_default()
            }
            LockVerdict::Unknown | LockVerdict::Unspecified => {
                say!(lang, "lock-tool-unknown", name, keepers = self.silent(computer))
            }
        };
        let caveat = (computer.state() == LockState::OldKeysMayRemain).then(|| say!(lang, "lock-tool-old-keys", name));
        std::iter::once(verdict).chain(caveat).collect()
    }

    fn silent(&self, computer: &ComputerLock) -> String {
        let names = silent_keepers(computer);
        if names.is_empty() { say!(self.lang, "lock-some-keeper") } else { names.join(", ") }
    }

    fn table(&self, computers: &[ComputerLock], footer: Vec<String>) -> Table {
        let columns = vec![
            Column::number(Phrase("id")),
            Column::of(Phrase("node")),
            Column::of(Phrase("lock-lock")),
            Column::of(Phrase("state")),
            Column::of(Phrase("lock-keepers")),
            Column::of(Phrase("lock-last-open-word")),
        ];
        Table { footer, ..Table::new(columns, computers.iter().map(|computer| self.row(computer)).collect()) }
    }

    fn row(&self, computer: &ComputerLock) -> Vec<Cell> {
        let cell = |(word, tone): (Phrase, Tone)| Cell { text: self.lang.word(word).to_owned(), tone };
        let keeper = |keeper: &LockKeeper| match keeper.answers {
            true => keeper.name.clone(),
            false => format!("{} ({})", keeper.name, self.lang.word(Phrase("state-silent"))),
        };
        let keepers = Vec::from_iter(computer.keepers.iter().map(keeper)).join(", ");
        vec![
            computer.node_id.to_string().into(),
            computer.name.as_str().into(),
            cell(state_word(computer.state())),
            if is_locked(computer) || computer.is_removed { cell(condition(computer)) } else { "–".into() },
            if keepers.is_empty() { "–".into() } else { keepers.into() },
            self.zone.minute_if_set(computer.last_open_ms, self.lang).into(),
        ]
    }
}

/// The line of `plantao status`: the units, grouped by the state of their locks.
pub(crate) fn states_line<'a>(members: impl Iterator<Item = &'a Member>, lang: Lang) -> Option<String> {
    let units: Vec<&Member> = members.filter(|member| member.keyed).collect();
    let group = |state: LockState| {
        let names: Vec<&str> = units.iter().filter(|unit| state_of(unit) == state).map(|unit| &*unit.name).collect();
        (!names.is_empty()).then(|| format!("{} ({})", names.join(", "), lang.word(state_word(state).0)))
    };
    let states = [LockState::Locked, LockState::OldKeysMayRemain, LockState::NotLocked];
    let groups: Vec<String> = states.into_iter().filter_map(group).collect();
    (!groups.is_empty()).then(|| say!(lang, "lock-states", groups = groups.join("; ")))
}

/// Returns the lock's state for JSON. `None` for an off-site node, which is never locked.
pub(crate) fn member_state(member: &Member) -> Option<&'static str> {
    member.keyed.then(|| state_key(state_of(member)))
}

pub(super) fn state_of(member: &Member) -> LockState {
    match (member.is_locked, member.may_hold_old_keys) {
        (false, _) => LockState::NotLocked,
        (true, false) => LockState::Locked,
        (true, true) => LockState::OldKeysMayRemain,
    }
}

pub(super) fn json(computer: &ComputerLock) -> Value {
    let keeper =
        |keeper: &LockKeeper| json!({"node_id": keeper.node_id, "name": keeper.name, "answers": keeper.answers});
    let event = |event: &LockEvent| {
        let kind = match event.kind() {
            LockEventKind::OpenedByKeeper => "opened_by_keeper",
            LockEventKind::OpenedByCard => "opened_by_card",
            LockEventKind::Refused => "refused",
            LockEventKind::Unspecified => "unknown",
        };
        json!({"at": when::rfc3339(event.at_ms), "kind": kind, "address": event.address})
    };
    let verdict = match computer.verdict() {
        LockVerdict::NotOpened => "not_opened",
        LockVerdict::Opened => "opened",
        LockVerdict::Unknown | LockVerdict::Unspecified => "unknown",
    };
    json!({
        "node_id": computer.node_id,
        "name": computer.name,
        "state": state_key(computer.state()),
        "removed": computer.is_removed,
        "closed_at": when::rfc3339_if_set(computer.closed_ms),
        "router_portable": computer.has_portable_router,
        "keys_replaced": computer.keys_replaced,
        "running": is_locked(computer).then_some(computer.is_running),
        "blocked": computer.is_blocked,
        "moved": computer.has_moved,
        "router_known": computer.has_router,
        "keepers": Vec::from_iter(computer.keepers.iter().map(keeper)),
        "verdict": is_locked(computer).then_some(verdict),
        "last_open": when::rfc3339_if_set(computer.last_open_ms),
        "events": Vec::from_iter(computer.events.iter().map(event)),
    })
}

fn is_locked(computer: &ComputerLock) -> bool {
    matches!(computer.state(), LockState::Locked | LockState::OldKeysMayRemain)
}

fn last_opening(computer: &ComputerLock) -> Option<&LockEvent> {
    computer
        .events
        .iter()
        .find(|event| matches!(event.kind(), LockEventKind::OpenedByKeeper | LockEventKind::OpenedByCard))
}

fn condition(computer: &ComputerLock) -> (Phrase, Tone) {
    match computer {
        ComputerLock { is_removed: true, .. } => (Phrase("removed"), Tone::Plain),
        ComputerLock { is_blocked: true, .. } => (Phrase("lock-blocked-word"), Tone::Bad),
        ComputerLock { has_moved: true, .. } => (Phrase("lock-moved"), Tone::Bad),
        ComputerLock { is_running: true, .. } => (Phrase("lock-running-word"), Tone::Good),
        _ => (Phrase("state-silent"), Tone::Warn),
    }
}

fn state_word(state: LockState) -> (Phrase, Tone) {
    match state {
        LockState::Locked => (Phrase("lock-locked-word"), Tone::Good),
        LockState::OldKeysMayRemain => (Phrase("lock-old-keys-may-remain"), Tone::Warn),
        LockState::NotLocked | LockState::Unspecified => (Phrase("lock-not-locked-word"), Tone::Warn),
    }
}

fn state_key(state: LockState) -> &'static str {
    match state {
        LockState::Locked => "locked",
        LockState::OldKeysMayRemain => "old_keys_may_remain",
        LockState::NotLocked | LockState::Unspecified => "not_locked",
    }
}
