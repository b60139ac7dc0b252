//! Fixed responses: a healthy unit, a stolen unit with its successor, a unit that was unlocked, and a unit without a lock.

use super::client::{LockAction, LockActionResult, merge_lock_state};
use super::view::LockFormatter;
use super::{exit_code, find_node_id};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::golden::{SAMPLE_TIME_MS, zone};
use crate::output::Report;
use plantao_messages::Lang;
use plantao_proto::public::v1::{ComputerLock, LockEvent, LockEventKind, LockKeeper, LockState, LockVerdict};

const HOUR_MS: i64 = 3_600_000;

fn unlock_server(node_id: u64, name: &str, answers: bool) -> LockKeeper {
    LockKeeper { node_id, name: name.into(), answers }
}

fn event(hours_ago: i64, kind: LockEventKind, address: &str) -> LockEvent {
    LockEvent { at_ms: SAMPLE_TIME_MS - hours_ago * HOUR_MS, kind: kind.into(), address: address.into() }
}

fn silent_server(node_id: u64, name: &str) -> ComputerLock {
    ComputerLock {
        node_id,
        name: name.into(),
        state: LockState::Locked.into(),
        has_router: true,
        keepers: vec![unlock_server(3, "cofre", true)],
        verdict: LockVerdict::NotOpened.into(),
        last_open_ms: SAMPLE_TIME_MS - 12 * HOUR_MS,
        events: vec![event(200, LockEventKind::OpenedByCard, "198.51.100.7")],
        ..ComputerLock::default()
    }
}

fn servers() -> Vec<ComputerLock> {
    let running =
        |node_id, name| ComputerLock { is_running: true, last_open_ms: SAMPLE_TIME_MS, ..silent_server(node_id, name) };
    let mut stolen =
        ComputerLock { is_removed: true, state: LockState::OldKeysMayRemain.into(), ..silent_server(2, "jardins") };
    stolen.events.insert(0, event(9, LockEventKind::Refused, "203.0.113.9"));
    let events = vec![event(2, LockEventKind::OpenedByKeeper, "203.0.113.9")];
    vec![
        running(1, "centro"),
        stolen,
        ComputerLock { verdict: LockVerdict::Opened.into(), events, ..silent_server(4, "moema") },
        ComputerLock { has_router: false, ..running(5, "jardins") },
        ComputerLock { node_id: 6, name: "lapa".into(), state: LockState::NotLocked.into(), ..ComputerLock::default() },
    ]
}

/// The lock's state as seen by a node that reaches only one of two unlock servers.
fn lock_with_one_answer(unlock_server_id: u64) -> ComputerLock {
    let unlock_servers =
        vec![unlock_server(1, "centro", unlock_server_id == 1), unlock_server(3, "cofre", unlock_server_id == 3)];
    ComputerLock {
        is_blocked: true,
        keepers: unlock_servers,
        verdict: LockVerdict::Unknown.into(),
        ..silent_server(2, "jardins")
    }
}

pub(crate) fn sample_status_report(lang: Lang) -> Report {
    LockFormatter { lang, zone: &zone() }.list_report(&servers(), &[], None)
}

pub(crate) fn incomplete_block_report(lang: Lang) -> Report {
    LockFormatter { lang, zone: &zone() }.action_report(
        &LockActionResult { server: lock_with_one_answer(1), is_logged: false },
        &[],
        LockAction::Block,
    )
}

pub(crate) fn sample_allow_report(lang: Lang) -> Report {
    LockFormatter { lang, zone: &zone() }.action_report(
        &LockActionResult { server: silent_server(2, "jardins"), is_logged: true },
        &[],
        LockAction::Allow,
    )
}

#[test]
fn block_and_allow_resolve_names_to_current_nodes_or_refuse() {
    let mut all = servers();
    assert_eq!(find_node_id(&all, "jardins", LockAction::Allow).unwrap(), 5);
    assert_eq!(find_node_id(&all, "2", LockAction::Block).unwrap(), 2);
    assert!(matches!(find_node_id(&all, "2", LockAction::Allow), Err(Failure::BadValue { .. })));
    assert!(matches!(find_node_id(&all, "lapa", LockAction::Block), Err(Failure::BadValue { .. })));
    assert!(matches!(find_node_id(&all, "jard", LockAction::Block), Err(Failure::NotFound { .. })));
    all[1].is_removed = false;
    assert!(matches!(find_node_id(&all, "jardins", LockAction::Allow), Err(Failure::AmbiguousId { .. })));
}

#[test]
fn server_counts_as_not_unlocked_only_if_all_unlock_servers_agree() {
    let merged = |other| {
        let mut known = lock_with_one_answer(1);
        merge_lock_state(&mut known, other);
        (known.verdict(), exit_code([&known]), known.events.len())
    };
    assert_eq!(merged(lock_with_one_answer(1)), (LockVerdict::Unknown, Exit::Partial, 1));
    assert_eq!(merged(lock_with_one_answer(3)), (LockVerdict::NotOpened, Exit::Done, 1));
    let events = vec![event(2, LockEventKind::OpenedByKeeper, "203.0.113.9")];
    let unlocked = ComputerLock { verdict: LockVerdict::Opened.into(), events, ..lock_with_one_answer(3) };
    assert_eq!(merged(unlocked), (LockVerdict::Opened, Exit::Done, 2));
}
