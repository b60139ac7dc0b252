use super::*;
use bytes::Bytes;
use plantao_node_store::storage::metadata::starts::RollbackEvidence;
use plantao_node_store::storage::wal::{LogEntry, testing};
use plantao_node_types::{ClusterId, NodeId};
use std::path::Path;

const HEARS_LEADER: bool = true;
const NO_LEADER: bool = false;

fn local_identity(node: u64) -> LocalIdentity {
    LocalIdentity { cluster: ClusterId::from_bytes([5; 16]), incarnation: 1, node }
}

fn id(term: u64, node: u64, index: u64) -> EntryId {
    EntryId { term, node, index }
}

/// Builds a log with entries 0 to 9 from leader 1 in term 1, and entries 10 to 14 from leader 2 in term 2.
async fn log(directory: &Path) -> RaftLog {
    log_of(directory, (0..10).map(|index| id(1, 1, index)).chain((10..15).map(|index| id(2, 2, index)))).await
}

async fn log_of(directory: &Path, ids: impl Iterator<Item = EntryId>) -> RaftLog {
    let wal = testing::create(directory);
    let entries = ids.map(|id| LogEntry { id, payload: Bytes::from_static(b"x") }).collect();
    wal.append(entries, |_| ()).await.unwrap();
    wal.into()
}

/// An entropy source that repeats one byte.
struct FixedEntropy(u8);

impl Entropy for FixedEntropy {
    fn fill(&self, bytes: &mut [u8]) {
        bytes.fill(self.0);
    }
}

/// Starts node `node` on its files in `directory`, with `progress` on its disk.
fn start(directory: &Path, node: u64, start_id: u8, log: &RaftLog, progress: DiskProgress) -> RollbackDetector {
    let identity = NodeIdentity {
        cluster: local_identity(node).cluster,
        cluster_name: "rede".to_owned(),
        node: NodeId(node),
        name: "jardins".to_owned(),
        incarnation: 1,
        keyed: true,
        level_mark: None,
    };
    let data = DataDir::new(directory.join(format!("node-{node}")));
    std::fs::create_dir_all(data.root()).unwrap();
    let address = format!("node-{node}:7402");
    let Ok(rollback_detector) = RollbackDetector::open(&data, &identity, &address, log, None, &FixedEntropy(start_id))
    else {
        panic!()
    };
    let mut inner = Arc::into_inner(rollback_detector.shared).unwrap();
    inner.progress = LocalProgress::new(log.clone(), progress);
    RollbackDetector { shared: Arc::new(inner) }
}

fn connection() -> CallerConnection {
    CallerConnection { from: "10.0.0.2".to_owned(), is_open: Arc::new(|| false) }
}

/// Returns a connection that stays open, like that of a running server.
fn open_connection() -> CallerConnection {
    CallerConnection { is_open: Arc::new(|| true), ..connection() }
}

/// A node's detector, its id, and whether it hears a leader.
type TestNode<'a> = (&'a RollbackDetector, u64, bool);

/// Exchanges one Hello from `caller` to `callee`, in wire messages.
async fn exchange_hello(caller: TestNode<'_>, callee: TestNode<'_>) {
    hello_over(&connection(), caller, callee).await;
}

/// Exchanges one Hello over `connection`. A node acts as the leader if it hears a leader and has voted for itself.
async fn hello_over(connection: &CallerConnection, caller: TestNode<'_>, callee: TestNode<'_>) {
    let ((caller, from, is_led_here), (callee, to, is_led_there)) = (caller, callee);
    let exchange = caller.prepare_hello(to, is_led_here);
    let (standing, objection) = (exchange.position_report.clone(), exchange.objection.clone());
    let in_place = callee.committed_entry_at_caller_index(standing.as_ref()).await;
    let objection = callee.on_hello(from, standing, objection, connection, is_led_there).await;
    let standing = callee.hello_progress_report(is_led_there);
    let vote = standing.as_ref().and_then(|standing| standing.vote);
    let leads = is_led_there && vote.is_some_and(|vote| vote.node_id == to);
    let works_with = if leads { callee.accepted_starts() } else { Vec::new() };
    let mut answer = wire::HelloResponse { standing, objection, in_place, works_with, ..Default::default() };
    caller.on_hello_response(exchange, &mut answer, is_led_here).await;
}

fn is_denial_refused(rollback_detector: &RollbackDetector, baseline: &RequestBaseline, term: u64, index: u64) -> bool {
    let vote = StoredVote { term, node: 1, committed: true };
    rollback_detector.check_acknowledged_not_denied(baseline, vote, Some(id(term, 1, index))).is_err()
}

#[tokio::test]
async fn follower_that_denies_an_entry_it_acknowledged_in_this_term_is_refused() {
    let directory = tempfile::tempdir().unwrap();
    let log = log(directory.path()).await;
    let progress = DiskProgress { last: Some(id(2, 2, 14)), committed_entry: Some(id(2, 2, 12)), vote: None };
    let centro = start(directory.path(), 1, 1, &log, progress);
    let jardins = start(directory.path(), 2, 2, &log, progress);
    let ballot = |term| StoredVote { term, node: 1, committed: true };
    assert_eq!(centro.check_request_report(2, jardins.position_report()), Ok(()));

    let before = centro.peer_state_before_request(2, Some(ballot(3)));
    centro.record_acknowledged_entry(2, ballot(3), Some(id(3, 1, 20)));
    centro.record_acknowledged_entry(2, ballot(3), Some(id(3, 1, 15)));
    assert!(is_denial_refused(&centro, &before, 3, 20), "openraft knows the acknowledgement by now");
    assert_eq!(
        centro.check_request_report(2, jardins.position_report()),
        Ok(()),
        "which came after the question: the follower lost nothing"
    );
    assert!(!is_denial_refused(&centro, &before, 3, 21));
    assert!(!is_denial_refused(&centro, &centro.peer_state_before_request(3, Some(ballot(3))), 3, 20));
    assert!(
        !is_denial_refused(&centro, &centro.peer_state_before_request(2, Some(ballot(4))), 4, 20),
        "another lead asks anew"
    );

    assert!(is_denial_refused(&centro, &centro.peer_state_before_request(2, Some(ballot(3))), 3, 20));
    assert!(centro.check_request_report(2, jardins.position_report()).is_err(), "it had it when it was asked");
}

#[tokio::test]
async fn rolled_back_node_is_suspended_and_stays_so_after_a_restart() {
    let directory = tempfile::tempdir().unwrap();
    let log = log(directory.path()).await;
    let before = DiskProgress { last: Some(id(1, 1, 9)), committed_entry: Some(id(1, 1, 9)), vote: None };
    let now = DiskProgress { last: Some(id(2, 2, 14)), committed_entry: Some(id(2, 2, 12)), vote: None };
    let centro = start(directory.path(), 1, 1, &log, now);
    let jardins = start(directory.path(), 2, 2, &log, now);
    exchange_hello((&jardins, 2, NO_LEADER), (&centro, 1, HEARS_LEADER)).await;
    assert_eq!((jardins.suspension(), centro.refused_servers()), (None, Vec::new()));

    std::fs::remove_file(directory.path().join("node-2/starts")).unwrap();
    let old = tempfile::tempdir().unwrap();
    let log = log_of(old.path(), (0..10).map(|index| id(1, 1, index))).await;
    let copy = start(directory.path(), 2, 3, &log, before);
    let objection = centro.on_hello(2, copy.hello_progress_report(NO_LEADER), None, &connection(), HEARS_LEADER).await;
    assert!(objection.is_some());
    assert!(centro.check_request_report(2, copy.position_report()).is_err());
    let out_of_date = objection.map(|objection| wire::Objection { start_id: 99, ..objection });
    assert_eq!(
        copy.on_hello(1, centro.hello_progress_report(HEARS_LEADER), out_of_date, &connection(), NO_LEADER).await,
        None
    );
    assert_eq!(copy.check_not_suspended(), Ok(()), "told to the start before this one");
    exchange_hello((&copy, 2, NO_LEADER), (&centro, 1, HEARS_LEADER)).await;
    assert_eq!(copy.check_not_suspended(), Err(NodeSuspended));

    // The first response shows what the copy lacks, and the second Hello carries the objection.
    exchange_hello((&centro, 1, HEARS_LEADER), (&copy, 2, NO_LEADER)).await;
    exchange_hello((&centro, 1, HEARS_LEADER), (&copy, 2, NO_LEADER)).await;
    let restarted = start(directory.path(), 2, 4, &log, before);
    let lacks = LostData::Entries { had: 12, has: 9 };
    assert_eq!(restarted.suspension(), Some(Suspension::RolledBack(RollbackEvidence { lacks, told_by: 1 })));
    assert_eq!(
        restarted.on_hello(1, centro.hello_progress_report(HEARS_LEADER), None, &connection(), HEARS_LEADER).await,
        None,
        "it has no say"
    );
}

/// `jardins` and `cofre` continued from a rolled-back state while `centro` was down, and that cannot be undone.
#[tokio::test]
async fn outvoted_node_is_suspended_and_does_not_block_the_majority() {
    let directory = tempfile::tempdir().unwrap();
    let theirs = tempfile::tempdir().unwrap();
    let theirs = log_of(theirs.path(), (0..14).map(|index| id(5, 2, index))).await;
    let log = log(directory.path()).await;
    let our_progress = DiskProgress { last: Some(id(2, 2, 14)), committed_entry: Some(id(2, 2, 12)), vote: None };
    let their_progress = DiskProgress { last: Some(id(5, 2, 13)), committed_entry: Some(id(5, 2, 13)), vote: None };

    let centro = start(directory.path(), 1, 1, &log, our_progress);
    let jardins = start(directory.path(), 2, 2, &log, our_progress);
    assert_eq!(centro.check_request_report(2, jardins.position_report()), Ok(()));
    std::fs::remove_file(directory.path().join("node-2/starts")).unwrap();
    let old = start(directory.path(), 2, 3, &theirs, their_progress);
    // For a moment the other side has no leader.
    exchange_hello((&centro, 1, NO_LEADER), (&old, 2, NO_LEADER)).await;
    exchange_hello((&old, 2, NO_LEADER), (&centro, 1, NO_LEADER)).await;
    assert_eq!((centro.suspension(), old.suspension()), (None, None));
    exchange_hello((&centro, 1, NO_LEADER), (&old, 2, HEARS_LEADER)).await;
    assert_eq!((centro.suspension(), old.suspension()), (Some(Suspension::Outvoted), None));

    // After its restart, the other nodes may mistake `centro` for a rolled-back node.
    let restarted = start(directory.path(), 1, 4, &log, our_progress);
    let start_id = restarted.hello_progress_report(NO_LEADER).unwrap().start_ids[0];
    let objection = convert::wire_identity_refusal(start_id, Objection::RolledBack(LostData::Vote));
    assert_eq!(
        restarted.on_hello(2, old.hello_progress_report(HEARS_LEADER), Some(objection), &connection(), NO_LEADER).await,
        None
    );
    assert_eq!(restarted.suspension(), Some(Suspension::Outvoted), "the disk is still to be kept");
}

/// Starts three nodes with the same log and `centro` as leader, and a clone of `jardins`.
async fn three_nodes_and_a_clone(directory: &Path) -> ([RollbackDetector; 3], RollbackDetector) {
    let log = log(directory).await;
    let vote = Some(StoredVote { term: 3, node: 1, committed: false });
    let progress = DiskProgress { last: Some(id(2, 2, 14)), committed_entry: Some(id(2, 2, 12)), vote };
    let nodes = [1, 2, 3].map(|node| start(directory, node, u8::try_from(node).unwrap(), &log, progress));
    // The clone continues the start count of `jardins`, as a copy of a running server does.
    let clone = start(directory, 2, 9, &log, progress);
    (nodes, clone)
}

/// `cofre` was just started, and hears the clone of `jardins` before `jardins`.
#[tokio::test]
async fn node_that_heard_a_clone_first_accepts_the_original_once_the_leader_does() {
    let directory = tempfile::tempdir().unwrap();
    let ([centro, jardins, cofre], clone) = three_nodes_and_a_clone(directory.path()).await;
    let (node_1, node_2, node_3) = ((&centro, 1, HEARS_LEADER), (&jardins, 2, HEARS_LEADER), (&cofre, 3, HEARS_LEADER));
    let open = open_connection();
    hello_over(&open, node_2, node_1).await;
    hello_over(&open, (&clone, 2, NO_LEADER), node_3).await;
    assert!(cofre.check_request_report(2, jardins.position_report()).is_err(), "the clone is the connected one here");
    hello_over(&open, node_2, node_3).await;
    assert_eq!(jardins.suspension(), None, "the leader works with it, whatever a follower heard first");

    hello_over(&open, node_3, node_1).await;
    assert_eq!(cofre.check_request_report(2, jardins.position_report()), Ok(()));
    assert!(matches!(cofre.check_request_report(2, clone.position_report()), Err(Objection::Twice { .. })));
    hello_over(&open, (&clone, 2, NO_LEADER), node_3).await;
    assert_eq!((jardins.check_not_suspended(), clone.check_not_suspended()), (Ok(()), Err(NodeSuspended)));
}

/// `cofre` reaches `jardins`, but not the leader. The clone reaches only `cofre`, and those two would be a majority.
#[tokio::test]
async fn node_without_a_leader_accepts_the_server_that_hears_a_leader() {
    let directory = tempfile::tempdir().unwrap();
    let ([_, jardins, cofre], clone) = three_nodes_and_a_clone(directory.path()).await;
    let open = open_connection();
    hello_over(&open, (&clone, 2, NO_LEADER), (&cofre, 3, NO_LEADER)).await;
    assert_eq!(cofre.check_request_report(2, clone.position_report()), Ok(()), "nothing speaks against it yet");
    hello_over(&open, (&cofre, 3, NO_LEADER), (&jardins, 2, HEARS_LEADER)).await;
    assert_eq!(cofre.check_request_report(2, jardins.position_report()), Ok(()));
    assert!(matches!(cofre.check_request_report(2, clone.position_report()), Err(Objection::Twice { .. })));
}

/// After a power cut `centro` hears `jardins` first, and `cofre` the clone.
#[tokio::test]
async fn original_and_clone_are_both_suspended_until_the_leader_accepts_one() {
    let directory = tempfile::tempdir().unwrap();
    let ([centro, jardins, cofre], clone) = three_nodes_and_a_clone(directory.path()).await;
    let open = open_connection();
    let (original, twin) = ((&jardins, 2, NO_LEADER), (&clone, 2, NO_LEADER));
    hello_over(&open, original, (&centro, 1, NO_LEADER)).await;
    hello_over(&open, twin, (&cofre, 3, NO_LEADER)).await;
    hello_over(&open, original, (&cofre, 3, NO_LEADER)).await;
    hello_over(&open, twin, (&centro, 1, NO_LEADER)).await;
    assert_eq!((jardins.check_not_suspended(), clone.check_not_suspended()), (Err(NodeSuspended), Err(NodeSuspended)));

    // The other two elect `centro`.
    for server in [original, twin, (&cofre, 3, HEARS_LEADER)] {
        hello_over(&open, server, (&centro, 1, HEARS_LEADER)).await;
    }
    for server in [original, twin] {
        hello_over(&open, server, (&cofre, 3, HEARS_LEADER)).await;
    }
    assert_eq!((jardins.check_not_suspended(), clone.check_not_suspended()), (Ok(()), Err(NodeSuspended)));
}

#[tokio::test]
async fn leader_keeps_a_clone_heard_first_without_marking_the_original_rolled_back() {
    let directory = tempfile::tempdir().unwrap();
    let ([centro, jardins, cofre], clone) = three_nodes_and_a_clone(directory.path()).await;
    let open = open_connection();
    hello_over(&open, (&jardins, 2, NO_LEADER), (&cofre, 3, HEARS_LEADER)).await;
    hello_over(&open, (&clone, 2, NO_LEADER), (&centro, 1, HEARS_LEADER)).await;
    hello_over(&open, (&jardins, 2, NO_LEADER), (&centro, 1, HEARS_LEADER)).await;
    hello_over(&open, (&cofre, 3, HEARS_LEADER), (&centro, 1, HEARS_LEADER)).await;
    hello_over(&open, (&clone, 2, HEARS_LEADER), (&cofre, 3, HEARS_LEADER)).await;
    assert_eq!((jardins.check_not_suspended(), clone.check_not_suspended()), (Err(NodeSuspended), Ok(())));
    assert!(
        cofre.check_request_report(2, jardins.position_report()).is_err()
            && cofre.check_request_report(2, clone.position_report()).is_ok()
    );
    let log = jardins.shared.progress.log.clone();
    let restarted = start(directory.path(), 2, 4, &log, jardins.shared.progress.current_progress());
    assert_eq!(restarted.suspension(), None, "it has all that was acknowledged");
}

/// The clone was heard first, and is gone.
#[tokio::test]
async fn original_is_not_marked_rolled_back_because_a_clone_was_heard_first() {
    let directory = tempfile::tempdir().unwrap();
    let ([centro, jardins, cofre], clone) = three_nodes_and_a_clone(directory.path()).await;
    exchange_hello((&clone, 2, NO_LEADER), (&cofre, 3, NO_LEADER)).await;
    exchange_hello((&jardins, 2, NO_LEADER), (&cofre, 3, NO_LEADER)).await;
    exchange_hello((&cofre, 3, NO_LEADER), (&jardins, 2, NO_LEADER)).await;
    let lacks = RollbackEvidence { lacks: LostData::Start, told_by: 3 };
    assert_eq!(
        jardins.suspension(),
        Some(Suspension::RolledBack(lacks)),
        "it may lack something that nobody here knows of"
    );
    let log = jardins.shared.progress.log.clone();
    let restarted = start(directory.path(), 2, 4, &log, jardins.shared.progress.current_progress());
    assert_eq!(restarted.suspension(), None, "nothing was written down");

    let open = open_connection();
    hello_over(&open, (&jardins, 2, NO_LEADER), (&centro, 1, HEARS_LEADER)).await;
    assert_eq!(jardins.suspension(), None, "the leader knows that it lacks nothing");
}

#[tokio::test]
async fn node_refused_as_a_clone_still_detects_that_the_majority_lost_its_entries() {
    let (directory, theirs) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let theirs = log_of(theirs.path(), (0..14).map(|index| id(5, 2, index))).await;
    let log = log(directory.path()).await;
    let our_progress = DiskProgress { last: Some(id(2, 2, 14)), committed_entry: Some(id(2, 2, 12)), vote: None };
    let their_progress = DiskProgress { last: Some(id(5, 2, 13)), committed_entry: Some(id(5, 2, 13)), vote: None };
    let centro = start(directory.path(), 1, 1, &log, our_progress);
    let jardins = start(directory.path(), 2, 2, &theirs, their_progress);
    let twice = Some(Objection::Twice { address: "b:7402".to_owned() });
    centro
        .shared
        .suspensions
        .record_peer_verdict(PeerVerdict { peer: 3, objection: twice, vote: None, hears_leader: true }, Instant::now())
        .unwrap();
    assert_eq!(centro.check_not_suspended(), Err(NodeSuspended));
    exchange_hello((&centro, 1, NO_LEADER), (&jardins, 2, HEARS_LEADER)).await;
    assert_eq!(centro.suspension(), Some(Suspension::Outvoted));
}

/// `jardins` was rolled back while `centro` was down, but `cofre` had every entry. Nothing is lost, so all three nodes continue.
#[tokio::test]
async fn returning_node_accepts_a_rolled_back_peer_that_has_caught_up() {
    let directory = tempfile::tempdir().unwrap();
    let log = log(directory.path()).await;
    let our_progress = DiskProgress { last: Some(id(2, 2, 14)), committed_entry: Some(id(2, 2, 12)), vote: None };
    let centro = start(directory.path(), 1, 1, &log, our_progress);
    let jardins = start(directory.path(), 2, 2, &log, our_progress);
    assert_eq!(centro.check_request_report(2, jardins.position_report()), Ok(()));
    std::fs::remove_file(directory.path().join("node-2/starts")).unwrap();
    let copy = start(directory.path(), 2, 3, &log, our_progress);
    assert!(centro.check_request_report(2, copy.position_report()).is_err());
    exchange_hello((&centro, 1, NO_LEADER), (&copy, 2, HEARS_LEADER)).await;
    assert_eq!((centro.suspension(), copy.suspension()), (None, None));
    assert_eq!(centro.check_request_report(2, copy.position_report()), Ok(()));
}

/// No background task writes the file in this test, as if `cofre` were killed right after its response.
#[tokio::test]
async fn peer_killed_after_confirming_a_start_still_detects_a_later_rollback() {
    let directory = tempfile::tempdir().unwrap();
    let log = log(directory.path()).await;
    let progress = DiskProgress { last: Some(id(2, 2, 14)), committed_entry: Some(id(2, 2, 12)), vote: None };
    tokio::time::pause();
    let start_id = |of: &RollbackDetector| of.current_start().map(|(_, start_id)| start_id);
    let cofre = start(directory.path(), 3, 3, &log, progress);
    let first = start(directory.path(), 2, 1, &log, progress);
    // Only `cofre` has sent a Hello, so it has no incoming connection whose closing would show that this start ended.
    exchange_hello((&cofre, 3, HEARS_LEADER), (&first, 2, HEARS_LEADER)).await;
    let starts = directory.path().join("node-2/starts");
    let copy = std::fs::read(&starts).unwrap();

    let second = start(directory.path(), 2, 2, &log, progress);
    exchange_hello((&second, 2, NO_LEADER), (&cofre, 3, HEARS_LEADER)).await;
    assert!(!cofre.confirm_start_saved(2, start_id(&second)).await, "it takes the restart for another machine");
    tokio::time::advance(Duration::from_millis(3_100)).await;
    exchange_hello((&second, 2, NO_LEADER), (&cofre, 3, HEARS_LEADER)).await;
    assert!(cofre.confirm_start_saved(2, start_id(&second)).await);

    let cofre = start(directory.path(), 3, 4, &log, progress);
    std::fs::write(&starts, copy).unwrap();
    let old = start(directory.path(), 2, 5, &log, progress);
    assert_eq!(cofre.check_request_report(2, old.position_report()), Err(Objection::RolledBack(LostData::Start)));
}

#[tokio::test]
async fn reopening_the_log_does_not_count_as_a_new_start() {
    let directory = tempfile::tempdir().unwrap();
    let log = log(directory.path()).await;
    let progress = DiskProgress { last: Some(id(2, 2, 14)), committed_entry: Some(id(2, 2, 12)), vote: None };
    let centro = start(directory.path(), 1, 1, &log, progress);
    let jardins = start(directory.path(), 2, 2, &log, progress);
    exchange_hello((&jardins, 2, NO_LEADER), (&centro, 1, HEARS_LEADER)).await;
    let again = RollbackDetector::resume(jardins.start_state(), &log, None);
    let start = |of: &RollbackDetector| of.position_report().map(|told| (told.starts, told.start_ids));
    assert_eq!(start(&again), start(&jardins));
    assert_eq!(centro.check_request_report(2, again.position_report()), Ok(()));
}
