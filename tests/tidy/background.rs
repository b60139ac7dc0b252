//! Every task that lives as long as its node must have a name and a restart policy, in `node/services/src/tasks.rs`.

use plantao_tidy::sources;
use std::collections::BTreeMap;

/// The places where the node may spawn other tasks. Each such task ends with the work that it was started for.
const ENDING: &[(&str, &str)] = &[
    ("node/services/src/admin/", "an operator's order, which goes on when he hangs up"),
    ("node/services/src/api/", "a caller's stream, or a write that goes on when he hangs up"),
    ("node/src/cmd/run.rs", "waits for the end of the node, which ends with it"),
    ("node/raft/src/consensus/proposal_batch.rs", "catches the panic of each call by itself"),
    ("node/raft/src/consensus/read_index.rs", "catches the panic of each call by itself"),
    ("node/raft/src/consensus/leadership/stalled_transfer.rs", "one handover of the lead, which is watched to its end"),
    ("node/raft/src/transport/peers.rs", "one attempt to connect, which has a time limit and ends with its channel"),
    ("node/services/src/door/gate.rs", "one visitor's connection, which ends with its seat"),
    ("node/services/src/monitoring/cached.rs", "one refresh of a fact, which outlasts a reader who stops waiting"),
    ("node/services/src/monitoring/health/service.rs", "a caller's stream"),
    ("node/services/src/join/invitations.rs", "one call to an invited machine, which ends with its connection"),
    ("node/data/src/images/", "one upload, or one reader"),
    ("node/data/src/requests/outbox/", "one request, which reaches the queue also if its caller hangs up"),
    ("node/base/src/work.rs", "a queue, whose owner hears of its end"),
];

/// Calls of `tokio::spawn` and `work::spawn` in `code`, without those of its tests.
fn spawns(code: &str) -> usize {
    let code = code.split("mod tests {").next().unwrap_or_default();
    code.matches("tokio::spawn(").chain(code.matches("work::spawn(")).count()
}

#[test]
fn nothing_runs_as_long_as_a_node_without_a_name_and_a_policy() {
    assert_eq!(spawns("tokio::spawn(a); work::spawn(b);\nmod tests { tokio::spawn(c); }"), 2);
    let mut unused: BTreeMap<&str, &str> = ENDING.iter().copied().collect();
    let mut found = Vec::new();
    for (path, code) in sources() {
        // `node/local` runs clusters for tests and the demo, and is not part of a node.
        let of_node = path.starts_with("node/") && !path.contains("tests") && !path.starts_with("node/local/");
        if !of_node || spawns(&code) == 0 {
            continue;
        }
        match ENDING.iter().find(|(place, _)| path.starts_with(place)) {
            Some((place, _)) => {
                unused.remove(place);
            }
            None => found.push(path),
        }
    }
    assert!(found.is_empty(), "start these by `tasks::Supervisor`, or say here why they end: {found:?}");
    assert!(unused.is_empty(), "these start no tasks any more: {unused:?}");
}
