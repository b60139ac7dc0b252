//! Fixed responses: a healthy unit, a stolen unit with its successor, a unit that was unlocked, and a unit without a lock.

use super::ask::{Order, Ordered, merge};
use super::view::View;
use super::{exit, find};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::golden::{MOMENT, zone};
use crate::output::Report;
use plantao_proto::public::v1::{ComputerLock, LockEvent, LockEventKind, LockKeeper, LockState, LockVerdict};
use plantao_text::Lang;

const HOUR_MS: i64 = 3_600_000;

fn keeper(node_id: u64, name: &str, answers: bool) -> LockKeeper {
    LockKeeper { node_id, name: name.into(), answers }
}

fn event(hours_ago: i64, kind: LockEventKind, address: &str) -> LockEvent {
    LockEvent { at_ms: MOMENT - hours_ago * HOUR_MS, kind: kind.into(), address: address.into() }
}

fn silent(node_id: u64, name: &str) -> ComputerLock {
    ComputerLock {
        node_id,
        name: name.into(),
        state: LockState::Locked.into(),
        has_router: true,
        keepers: vec![keeper(3, "cofre", true)],
        verdict: LockVerdict::NotOpened.into(),
        last_open_ms: MOMENT - 12 * HOUR_MS,
        events: vec![event(200, LockEventKind::OpenedByCard, "198.51.100.7")],
        ..ComputerLock::default()
    }
}

fn computers() -> Vec<ComputerLock> {
    let running = |node_id, name| ComputerLock { is_running: true, last_open_ms: MOMENT, ..silent(node_id, name) };
    let mut stolen =
        ComputerLock { is_removed: true, state: LockState::OldKeysMayRemain.into(), ..silent(2, "jardins") };
    stolen.events.insert(0, event(9, LockEventKind::Refused, "203.0.113.9"));
    let events = vec![event(2, LockEventKind::OpenedByKeeper, "203.0.113.9")];
    vec![
        running(1, "centro"),
        stolen,
        ComputerLock { verdict: LockVerdict::Opened.into(), events, ..silent(4, "moema") },
        ComputerLock { has_router: false, ..running(5, "jardins") },
        ComputerLock { node_id: 6, name: "lapa".into(), state: LockState::NotLocked.into(), ..ComputerLock::default() },
    ]
}

/// The lock's state as seen by a node that reaches only one of two unlock servers.
fn heard_by(keeper_id: u64) -> ComputerLock {
    let keepers = vec![keeper(1, "centro", keeper_id == 1), keeper(3, "cofre", keeper_id == 3)];
    ComputerLock { is_blocked: true, keepers, verdict: LockVerdict::Unknown.into(), ..silent(2, "jardins") }
}

pub(crate) fn status(lang: Lang) -> Report {
    View { lang, zone: &zone() }.list(&computers(), None)
}

pub(crate) fn block_missed(lang: Lang) -> Report {
    View { lang, zone: &zone() }.ordered(&Ordered { computer: heard_by(1), is_logged: false }, Order::Block)
}

pub(crate) fn allowed(lang: Lang) -> Report {
    View { lang, zone: &zone() }.ordered(&Ordered { computer: silent(2, "jardins"), is_logged: true }, Order::Allow)
}

#[test]
fn order_resolves_a_name_to_the_current_node_and_refuses_what_it_cannot_change() {
    let mut all = computers();
    assert_eq!(find(&all, "jardins", Order::Allow).unwrap(), 5);
    assert_eq!(find(&all, "2", Order::Block).unwrap(), 2);
    assert!(matches!(find(&all, "2", Order::Allow), Err(Failure::BadValue { .. })));
    assert!(matches!(find(&all, "lapa", Order::Block), Err(Failure::BadValue { .. })));
    assert!(matches!(find(&all, "jard", Order::Block), Err(Failure::NotFound { .. })));
    all[1].is_removed = false;
    assert!(matches!(find(&all, "jardins", Order::Allow), Err(Failure::AmbiguousId { .. })));
}

#[test]
fn verdict_not_unlocked_needs_every_unlock_server_and_unlocked_needs_one() {
    let merged = |other| {
        let mut known = heard_by(1);
        merge(&mut known, other);
        (known.verdict(), exit([&known]), known.events.len())
    };
    assert_eq!(merged(heard_by(1)), (LockVerdict::Unknown, Exit::Partial, 1));
    assert_eq!(merged(heard_by(3)), (LockVerdict::NotOpened, Exit::Done, 1));
    let events = vec![event(2, LockEventKind::OpenedByKeeper, "203.0.113.9")];
    let opened = ComputerLock { verdict: LockVerdict::Opened.into(), events, ..heard_by(3) };
    assert_eq!(merged(opened), (LockVerdict::Opened, Exit::Done, 2));
}
