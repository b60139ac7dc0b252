//! Every task that lives as long as its node must have a name and a restart policy, in `node/ops/src/tasks.rs`.

use plantao_tidy::sources;
use std::collections::BTreeMap;

/// The places, as the start or the end of a path, where the node may spawn other tasks. Each such task ends with the work that it was started for.
const SHORT_LIVED_SPAWNS: &[(&str, &str)] = &[
    ("service.rs", "a caller's stream, or an order that goes on when the caller hangs up"),
    ("admin_service/mod.rs", "an operator's order, which goes on when the operator hangs up"),
    ("node/clinic/src/computers/repositories/store.rs", "one file of restic"),
    ("node/src/run/daemon.rs", "waits for the end of the node, which ends with it"),
    ("node/raft/src/consensus/forward/proposal_batch.rs", "catches the panic of each call by itself"),
    ("node/raft/src/consensus/read_index.rs", "catches the panic of each call by itself"),
    ("node/raft/src/consensus/handle/leader_transfer.rs", "one handover of the lead, which is watched to its end"),
    (
        "node/raft/src/transport/peer_channels.rs",
        "one attempt to connect, which has a time limit and ends with its channel",
    ),
    ("node/ops/src/gateway/ports.rs", "one visitor's connection, which ends with its seat"),
    ("node/ops/src/signals/cached.rs", "one refresh of a fact, which outlasts a reader who stops waiting"),
    ("node/ops/src/members/join/invitations.rs", "one call to an invited machine, which ends with its connection"),
    ("node/clinic/src/images/", "one upload, or one reader"),
    ("node/clinic/src/outbox/", "one request, which reaches the queue also if its caller hangs up"),
    ("node/base/src/work.rs", "a queue, whose owner hears of its end"),
];

/// Calls of `tokio::spawn` and `work::spawn` in `code`, without those of its tests.
fn count_spawns(code: &str) -> usize {
    let code = code.split("mod tests {").next().unwrap_or_default();
    code.matches("tokio::spawn(").chain(code.matches("work::spawn(")).count()
}

#[test]
fn every_long_lived_task_has_a_name_and_restart_policy() {
    assert_eq!(count_spawns("tokio::spawn(a); work::spawn(b);\nmod tests { tokio::spawn(c); }"), 2);
    let mut unused: BTreeMap<&str, &str> = SHORT_LIVED_SPAWNS.iter().copied().collect();
    let mut violations = Vec::new();
    for (path, code) in sources() {
        // `node/local` runs clusters for tests and the demo, and is not part of a node.
        let of_node = path.starts_with("node/") && !path.contains("tests") && !path.starts_with("node/local/");
        if !of_node || count_spawns(&code) == 0 {
            continue;
        }
        match SHORT_LIVED_SPAWNS.iter().find(|(place, _)| path.starts_with(place) || path.ends_with(place)) {
            Some((place, _)) => {
                unused.remove(place);
            }
            None => violations.push(path),
        }
    }
    assert!(violations.is_empty(), "start these by `tasks::Supervisor`, or say here why they end: {violations:?}");
    assert!(unused.is_empty(), "these start no tasks any more: {unused:?}");
}
