//! The findings of a theft incident: whether the stolen server was unlocked again, and who came through the gateway.

use plantao_client::Cluster;
use plantao_client::retry::RetryPolicy;
use plantao_messages::{Lang, say};
use plantao_proto::public::v1::{self, LockEventKind, LockState, LockVerdict};
use std::time::Duration;

/// The timeout is long, because the node waits for unresponsive unlock servers, and after an order for a majority.
const LOCK_CALL_TIMEOUT: Duration = Duration::from_secs(15);

/// One answer with its reasons.
#[derive(Debug)]
pub struct TheftFinding {
    /// Nothing in the finding points to a leak.
    pub is_reassuring: bool,
    /// The answer, in one sentence.
    pub answer: String,
    /// The recorded events.
    pub events: Vec<String>,
    /// The limits of the answer, and advice on what to do.
    pub remarks: Vec<String>,
}

/// Returns a handle with the longer timeouts that the calls of `LockService` need.
#[must_use]
pub fn with_lock_timeouts(cluster: &Cluster) -> Cluster {
    cluster.with_policy(RetryPolicy {
        attempt_timeout: LOCK_CALL_TIMEOUT,
        read_deadline: LOCK_CALL_TIMEOUT,
        ..RetryPolicy::default()
    })
}

/// Asks the unlock servers about the lost servers. Returns `None` if that fails, which must not hide the rest of the incident.
pub async fn fetch_lost_server_locks(cluster: &Cluster, theft: &v1::Theft) -> Option<Vec<v1::ComputerLock>> {
    if theft.node_ids.is_empty() {
        return Some(Vec::new());
    }
    let all = with_lock_timeouts(cluster).list_locks(v1::ListLocksRequest { since_ms: theft.since_ms }).await.ok()?;
    theft.node_ids.iter().map(|id| all.computers.iter().find(|one| one.node_id == *id).cloned()).collect()
}

/// Returns the name of a lock state, and its meaning. An unknown state from a later version is shown as not locked.
#[must_use]
pub fn lock_state_texts(lang: Lang, state: LockState) -> (String, String) {
    match state {
        LockState::Locked => (say!(lang, "lock-locked"), say!(lang, "lock-locked-means")),
        LockState::OldKeysMayRemain => (say!(lang, "lock-theft-old-keys"), say!(lang, "lock-old-keys-means")),
        LockState::NotLocked | LockState::Unspecified => {
            (say!(lang, "lock-not-locked"), say!(lang, "lock-not-locked-means"))
        }
    }
}

/// Returns the names of the unlock servers that do not respond, separated by commas.
#[must_use]
pub fn unresponsive_unlock_servers(server: &v1::ComputerLock) -> String {
    let silent = server.keepers.iter().filter(|unlock_server| !unlock_server.answers);
    Vec::from_iter(silent.map(|unlock_server| unlock_server.name.as_str())).join(", ")
}

/// Returns one finding for each of [`fetch_lost_server_locks`], and one for the gateway. `time` formats a timestamp.
#[must_use]
pub fn theft_findings(
    lang: Lang,
    theft: &v1::Theft,
    lost: Option<&[v1::ComputerLock]>,
    time: &dyn Fn(i64) -> String,
) -> Vec<TheftFinding> {
    let mut all = match lost {
        None => vec![doubtful_finding(say!(lang, "lock-unasked"))],
        Some([]) => vec![doubtful_finding(say!(lang, "lock-no-computer"))],
        Some(lost) => {
            let name = |one: &v1::ComputerLock| {
                if lost.len() > 1 { format!("{} ({})", one.name, one.node_id) } else { one.name.clone() }
            };
            lost.iter().map(|one| stolen_server_finding(lang, theft, one, &name(one), time)).collect()
        }
    };
    all.push(gateway_finding(lang, theft, time));
    all
}

const fn doubtful_finding(answer: String) -> TheftFinding {
    TheftFinding { is_reassuring: false, answer, events: Vec::new(), remarks: Vec::new() }
}

fn stolen_server_finding(
    lang: Lang,
    theft: &v1::Theft,
    server: &v1::ComputerLock,
    name: &str,
    time: &dyn Fn(i64) -> String,
) -> TheftFinding {
    if matches!(server.state(), LockState::NotLocked | LockState::Unspecified) {
        let remarks = vec![say!(lang, "lock-not-locked-means")];
        return TheftFinding { remarks, ..doubtful_finding(say!(lang, "lock-had-no-lock", name)) };
    }
    let (answer, is_locked) = match server.verdict() {
        LockVerdict::Opened => (say!(lang, "lock-opened", name), false),
        _ if server.is_running => (say!(lang, "lock-running", name), false),
        LockVerdict::NotOpened => (say!(lang, "lock-not-opened", name, since = time(theft.since_ms)), true),
        LockVerdict::Unknown | LockVerdict::Unspecified => (say!(lang, "lock-unknown", name), false),
    };
    // The stated time may be that of the discovery, so an unlock shortly before it may have been the thief's too.
    let recent = Vec::from_iter(server.events.iter().rev().filter(|event| event.at_ms >= theft.visits_since_ms));
    let event = |event @ v1::LockEvent { at_ms, address, .. }: &v1::LockEvent| match event.kind() {
        LockEventKind::OpenedByKeeper => Some(say!(lang, "lock-by-keeper", at = time(*at_ms), address)),
        LockEventKind::OpenedByCard => Some(say!(lang, "lock-by-card", at = time(*at_ms), address)),
        LockEventKind::Refused => Some(say!(lang, "lock-refused", at = time(*at_ms), address)),
        LockEventKind::Unspecified => None,
    };
    let silent = unresponsive_unlock_servers(server);
    let is_blocked = server.is_blocked || server.is_removed;
    let remarks = [
        (!is_blocked).then(|| say!(lang, "lock-unblocked")),
        (!silent.is_empty()).then(|| say!(lang, "lock-silent-keepers", names = silent)),
        Some(match server.last_open_ms {
            0 => say!(lang, "lock-never-heard"),
            ms => say!(lang, "lock-last-open", at = time(ms)),
        }),
        (server.state() == LockState::OldKeysMayRemain).then(|| say!(lang, "lock-old-keys-means")),
        Some(say!(lang, "lock-card-unseen")),
        lock_status_sentence(lang, server),
    ];
    let stayed_off = (1..=theft.since_ms).contains(&server.last_open_ms)
        && recent.iter().all(|event| event.kind() == LockEventKind::Refused);
    TheftFinding {
        is_reassuring: is_locked && is_blocked && stayed_off && server.state() == LockState::Locked,
        answer,
        events: recent.into_iter().filter_map(event).collect(),
        remarks: remarks.into_iter().flatten().collect(),
    }
}

fn gateway_finding(lang: Lang, theft: &v1::Theft, time: &dyn Fn(i64) -> String) -> TheftFinding {
    let is_unused = theft.visits.is_empty() && !theft.visits_incomplete;
    let since = time(theft.visits_since_ms);
    let visit = |one: &v1::DoorVisit| {
        let person = if one.actor_id.is_empty() { say!(lang, "lock-nobody") } else { one.person.clone() };
        let v1::DoorVisit { browser_code: code, browser_kind: kind, node_name: node, .. } = one;
        say!(lang, "lock-visit", person, code, kind, node, first = time(one.first_ms), last = time(one.last_ms))
    };
    let remarks = [
        theft.visits_incomplete.then(|| say!(lang, "lock-visits-incomplete")),
        (!is_unused).then(|| say!(lang, "lock-visits-advice")),
        Some(say!(lang, "lock-only-browsers")),
    ];
    TheftFinding {
        is_reassuring: is_unused,
        answer: if is_unused { say!(lang, "lock-no-visits", since) } else { say!(lang, "lock-visits", since) },
        events: theft.visits.iter().map(visit).collect(),
        remarks: remarks.into_iter().flatten().collect(),
    }
}

/// Returns a sentence on whether a removed or blocked server is known to be locked.
pub fn lock_status_sentence(lang: Lang, server: &v1::ComputerLock) -> Option<String> {
    let name = format!("{} ({})", server.name, server.node_id);
    match server {
        v1::ComputerLock { closed_ms: 1.., .. } => Some(say!(lang, "change-closed", name)),
        v1::ComputerLock { is_removed: true, .. } => Some(say!(lang, "change-may-be-open", name)),
        _ => (server.is_blocked && !server.is_running).then(|| say!(lang, "change-open-while-powered", name)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn theft_finding_reassures_only_if_server_was_off_blocked_and_locked() {
        let theft = v1::Theft { since_ms: 100, visits_since_ms: 10, ..Default::default() };
        let reassures = |change: fn(&mut v1::ComputerLock)| {
            let mut server = v1::ComputerLock { is_blocked: true, last_open_ms: 90, ..Default::default() };
            server.set_state(LockState::Locked);
            server.set_verdict(LockVerdict::NotOpened);
            change(&mut server);
            theft_findings(Lang::En, &theft, Some(&[server]), &|ms| ms.to_string())[0].is_reassuring
        };
        assert!(reassures(|_| ()));
        assert!(!reassures(|one| one.is_blocked = false) && !reassures(|one| one.is_running = true));
        assert!(!reassures(|one| one.last_open_ms = 101) && !reassures(|one| one.last_open_ms = 0));
        assert!(!reassures(|one| one.set_verdict(LockVerdict::Unknown)));
        assert!(!reassures(|one| one.set_state(LockState::OldKeysMayRemain)));
        assert!(!reassures(|one| {
            one.events.push(v1::LockEvent {
                at_ms: 80,
                kind: LockEventKind::OpenedByKeeper.into(),
                address: String::new(),
            });
        }));
    }
}
