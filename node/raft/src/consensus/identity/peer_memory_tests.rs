use super::*;
use crate::consensus::identity::peer_progress::DiskProgress;
use plantao_node_types::ClusterId;
use std::sync::atomic::{AtomicBool, Ordering};

const LOCAL_IDENTITY: LocalIdentity =
    LocalIdentity { cluster: ClusterId::from_bytes([7; 16]), incarnation: 1, node: 1 };

/// A seeded generator of small random numbers.
struct Random(u64);

impl Random {
    fn next_below(&mut self, end: u64) -> u64 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) % end
    }
}

/// A model of node 2's data directory.
#[derive(Clone, Default)]
struct PeerDisk {
    starts: u64,
    start_ids: Vec<u32>,
    progress: DiskProgress,
}

impl PeerDisk {
    fn start(&mut self, id: u32) {
        self.starts += 1;
        self.start_ids.insert(0, id);
        self.start_ids.truncate(8);
    }

    fn write(&mut self, entries: u64) {
        let vote = self.progress.vote.unwrap_or(StoredVote { term: 1, node: 1, committed: true });
        let index = self.progress.committed_entry.map_or(0, |held| held.index) + entries;
        self.progress = DiskProgress {
            last: Some(EntryId { term: vote.term, node: vote.node, index: index + 2 }),
            committed_entry: Some(EntryId { term: vote.term, node: vote.node, index }),
            vote: Some(vote),
        };
    }

    fn vote(&mut self, node: u64) {
        let term = self.progress.vote.map_or(0, |vote| vote.term) + 1;
        self.progress.vote = Some(StoredVote { term, node, committed: true });
    }

    fn progress(&self) -> PeerProgress {
        let Self { starts, start_ids, progress } = self.clone();
        let peer_address = "b:7402".to_owned();
        PeerProgress {
            starts,
            start_ids,
            progress,
            suspended: false,
            disputed: false,
            hears_leader: false,
            peer_address,
        }
    }
}

/// Delivers a request from node 2 with this progress report.
fn deliver_report(
    memory: &PeerMemory,
    report: &PeerProgress,
    connection: Option<&CallerConnection>,
    now: Instant,
) -> Result<(), Objection> {
    memory.check_and_remember(2, report, None, connection, now)
}

fn after_millis(start: Instant, millis: u64) -> Instant {
    start + Duration::from_millis(millis)
}

fn connection(from: &str) -> (CallerConnection, Arc<AtomicBool>) {
    let open = Arc::new(AtomicBool::new(true));
    let is_open = Arc::clone(&open);
    (CallerConnection { from: from.to_owned(), is_open: Arc::new(move || is_open.load(Ordering::Relaxed)) }, open)
}

fn disk() -> PeerDisk {
    let mut disk = PeerDisk::default();
    disk.start(11);
    disk.write(10);
    disk
}

/// Requests arrive in any order and up to a minute late, as after a freeze. A response is always newer than its request.
#[test]
fn restarts_and_reordered_messages_never_cause_a_refusal() {
    for seed in 0..200 {
        let (memory, mut random, begin) = (PeerMemory::new(LOCAL_IDENTITY), Random(seed), Instant::now());
        let (mut disk, mut now, mut on_the_way) = (disk(), 0, Vec::new());
        for _ in 0..300 {
            now += random.next_below(2_000);
            let asked = memory.peer_history(2);
            match random.next_below(10) {
                0 => {
                    // The process restarts, and its messages in flight are lost.
                    on_the_way.clear();
                    disk.start(random.next_below(u64::from(u32::MAX)) as u32);
                }
                1 => disk.vote(random.next_below(3) + 1),
                _ => disk.write(random.next_below(50)),
            }
            on_the_way.push((now + random.next_below(60_000), disk.progress()));
            on_the_way.sort_by_key(|(arrives, _)| *arrives);
            while on_the_way.first().is_some_and(|(arrives, _)| *arrives <= now) {
                let (_, report) = on_the_way.remove(0);
                assert_eq!(deliver_report(&memory, &report, None, after_millis(begin, now)), Ok(()), "seed {seed}");
            }
            let answer = memory.check_and_remember(2, &disk.progress(), Some(&asked), None, after_millis(begin, now));
            assert_eq!(answer, Ok(()), "seed {seed}");
        }
    }
}

#[test]
fn rolled_back_peer_stays_refused_after_it_restarts() {
    for seed in 0..500 {
        let (memory, mut random, now) = (PeerMemory::new(LOCAL_IDENTITY), Random(seed), Instant::now());
        let mut disk = disk();
        deliver_report(&memory, &disk.progress(), None, now).unwrap();
        let mut copy = disk.clone();
        let change = random.next_below(3);
        match change {
            0 => disk.start(12),
            1 => disk.vote(3),
            _ => disk.write(random.next_below(50) + 3),
        }
        deliver_report(&memory, &disk.progress(), None, now).unwrap();
        for start in 0..random.next_below(6) as u32 + 1 {
            copy.start(100 + start);
            let refused = deliver_report(&memory, &copy.progress(), None, now);
            let expected = match change {
                0 => matches!(refused, Err(Objection::RolledBack(LostData::Start))),
                1 => matches!(refused, Err(Objection::RolledBack(LostData::Vote))),
                _ => matches!(refused, Err(Objection::RolledBack(LostData::Entries { .. }))),
            };
            assert!(expected, "seed {seed}, start {start}: {refused:?}");
        }
        disk.start(13);
        assert_eq!(deliver_report(&memory, &disk.progress(), None, now), Ok(()), "the node itself is still welcome");
    }
}

/// A virtual machine that is restored with its memory continues as the same process.
#[test]
fn process_restored_with_its_memory_is_refused_from_its_first_response() {
    let (memory, now) = (PeerMemory::new(LOCAL_IDENTITY), Instant::now());
    let mut disk = disk();
    let mut before = disk.clone();
    disk.write(5);
    deliver_report(&memory, &disk.progress(), None, now).unwrap();
    assert_eq!(
        deliver_report(&memory, &before.progress(), None, now),
        Ok(()),
        "a call may have been on its way for long"
    );
    let refused = memory.check_and_remember(2, &before.progress(), Some(&memory.peer_history(2)), None, now);
    assert!(matches!(refused, Err(Objection::RolledBack(LostData::Entries { .. }))), "{refused:?}");
    before.write(50);
    assert!(deliver_report(&memory, &before.progress(), None, now).is_err());
    before.start(40);
    assert!(deliver_report(&memory, &before.progress(), None, now).is_err());
}

#[test]
fn majority_backed_peer_replaces_the_connected_one_unless_that_is_backed_too() {
    let (memory, begin) = (PeerMemory::new(LOCAL_IDENTITY), Instant::now());
    let (connection, is_open) = connection("10.0.0.2");
    let mut disk = disk();
    let mut copy = disk.clone();
    disk.start(12);
    deliver_report(&memory, &PeerProgress { hears_leader: true, ..disk.progress() }, Some(&connection), begin).unwrap();
    copy.start(13);
    memory.replace_peer_history(2, &copy.progress(), begin);
    assert!(deliver_report(&memory, &copy.progress(), None, begin).is_err());
    is_open.store(false, Ordering::Relaxed);
    memory.replace_peer_history(2, &copy.progress(), begin);
    assert_eq!(deliver_report(&memory, &copy.progress(), None, begin), Ok(()));
    assert!(deliver_report(&memory, &disk.progress(), None, begin).is_err());
}

/// This node was just started, and heard the clone first.
#[test]
fn peer_instance_accepted_by_the_leader_replaces_the_one_heard_first() {
    let (memory, begin) = (PeerMemory::new(LOCAL_IDENTITY), Instant::now());
    let (connection, _open) = connection("10.0.0.9");
    let original = disk();
    let mut clone = original.clone();
    clone.start(21);
    deliver_report(&memory, &clone.progress(), Some(&connection), after_millis(begin, 1_000)).unwrap();
    let words = [NodeStart { node: 2, starts: 1, start_id: 11 }];
    memory.adopt_leaders_accepted_start(&words, after_millis(begin, 900), after_millis(begin, 1_100));
    assert!(
        deliver_report(&memory, &original.progress(), None, after_millis(begin, 1_100)).is_err(),
        "it may have started again since"
    );
    memory.adopt_leaders_accepted_start(&words, after_millis(begin, 1_200), after_millis(begin, 1_300));
    assert_eq!(deliver_report(&memory, &original.progress(), None, after_millis(begin, 1_300)), Ok(()));
    let refused = deliver_report(&memory, &clone.progress(), Some(&connection), after_millis(begin, 1_400));
    assert!(matches!(refused, Err(Objection::Twice { .. })), "{refused:?}");
    let connected = memory.connected_starts(after_millis(begin, 1_400));
    assert_eq!(connected, words);
    // The original restarts before it has sent this node a Hello.
    let mut next = original.clone();
    next.start(12);
    assert_eq!(deliver_report(&memory, &next.progress(), None, after_millis(begin, 3_301)), Ok(()));
}

#[test]
fn rolled_back_peer_is_refused_even_if_the_leader_accepts_it() {
    let (memory, begin) = (PeerMemory::new(LOCAL_IDENTITY), Instant::now());
    let mut disk = disk();
    let mut copy = disk.clone();
    disk.start(12);
    disk.write(20);
    deliver_report(&memory, &disk.progress(), None, begin).unwrap();
    copy.start(13);
    memory.adopt_leaders_accepted_start(
        &[NodeStart { node: 2, starts: 2, start_id: 13 }],
        after_millis(begin, 100),
        after_millis(begin, 200),
    );
    let answer =
        memory.check_and_remember(2, &copy.progress(), Some(&memory.peer_history(2)), None, after_millis(begin, 300));
    assert!(matches!(answer, Err(Objection::RolledBack(LostData::Entries { .. }))), "{answer:?}");
}

#[test]
fn connected_peer_stays_accepted_and_its_running_clone_is_reported() {
    let (memory, begin) = (PeerMemory::new(LOCAL_IDENTITY), Instant::now());
    let (first, is_open) = connection("10.0.0.2");
    let (second, _) = connection("10.0.0.9");
    let disk = disk();
    // One clone was copied from the running node, and the other from the stopped node.
    for (id, mut clone) in [(21, disk.clone()), (22, PeerDisk { starts: 0, start_ids: Vec::new(), ..disk.clone() })] {
        clone.start(id);
        for second_of in 0..4 {
            let now = after_millis(begin, second_of * 1_000);
            assert_eq!(deliver_report(&memory, &disk.progress(), Some(&first), now), Ok(()));
            let refused = deliver_report(&memory, &clone.progress(), Some(&second), now);
            assert_eq!(refused, Err(Objection::Twice { address: "b:7402 (calls from 10.0.0.2)".to_owned() }));
        }
        let refused = memory.refused_servers(after_millis(begin, 3_000));
        assert_eq!(refused.len(), 1);
        assert_eq!((refused[0].node, refused[0].address.as_str()), (2, "b:7402 (calls from 10.0.0.9)"));
        assert_eq!(memory.recent_objection(2, after_millis(begin, 3_000)).map(|(start, _)| start), Some(id));
        assert_eq!(memory.refused_servers(after_millis(begin, 9_000)), [], "nobody runs any more");
    }
    // A restart: the former process ended, and its connections with it.
    let mut next = disk.clone();
    next.start(23);
    is_open.store(false, Ordering::Relaxed);
    assert_eq!(deliver_report(&memory, &next.progress(), Some(&second), after_millis(begin, 3_010)), Ok(()));
    assert!(
        deliver_report(&memory, &disk.progress(), None, after_millis(begin, 3_020)).is_err(),
        "a late message of the former process"
    );
    assert_eq!(memory.refused_servers(after_millis(begin, 3_030)), [], "which is no second machine");
}

#[test]
fn restart_is_accepted_once_the_open_connection_has_been_silent_for_three_seconds() {
    let (memory, begin) = (PeerMemory::new(LOCAL_IDENTITY), Instant::now());
    let (connection, _open) = connection("10.0.0.2");
    let mut disk = disk();
    deliver_report(&memory, &disk.progress(), Some(&connection), begin).unwrap();
    disk.start(12);
    assert!(deliver_report(&memory, &disk.progress(), None, after_millis(begin, 2_900)).is_err());
    assert_eq!(deliver_report(&memory, &disk.progress(), None, after_millis(begin, 3_001)), Ok(()));
}

#[test]
fn peer_that_denies_an_acknowledged_entry_stays_refused_after_it_restarts() {
    let (memory, now) = (PeerMemory::new(LOCAL_IDENTITY), Instant::now());
    let mut disk = disk();
    deliver_report(&memory, &disk.progress(), None, now).unwrap();
    let lacks = LostData::Entries { had: 9, has: 3 };
    memory.record_lost_entry(2, lacks);
    for id in [12, 13] {
        assert_eq!(deliver_report(&memory, &disk.progress(), None, now), Err(Objection::RolledBack(lacks)));
        disk.start(id);
    }
}

#[tokio::test]
async fn saved_peer_histories_survive_a_restart_but_not_a_new_incarnation() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("peers");
    let (memory, now) = (PeerMemory::new(LOCAL_IDENTITY), Instant::now());
    let file = memory.load(&path).unwrap();
    let copy = disk();
    let mut disk = copy.clone();
    disk.start(12);
    disk.write(20);
    deliver_report(&memory, &disk.progress(), None, now).unwrap();
    let keeping = tokio::spawn(memory.clone().keep_peers_file_current(file));
    while memory.saved_start_id(2) != Some(12) {
        tokio::task::yield_now().await;
    }
    keeping.abort();
    let restarted = PeerMemory::new(LOCAL_IDENTITY);
    restarted.load(&path).unwrap();
    let mut put_back = copy.clone();
    put_back.start(13);
    assert_eq!(
        deliver_report(&restarted, &put_back.progress(), None, now),
        Err(Objection::RolledBack(LostData::Start))
    );
    let recovered = PeerMemory::new(LocalIdentity { incarnation: 2, ..LOCAL_IDENTITY });
    recovered.load(&path).unwrap();
    assert_eq!(deliver_report(&recovered, &put_back.progress(), None, now), Ok(()));
}

#[tokio::test]
async fn failed_save_of_a_peers_start_is_not_confirmed_but_blocks_no_message() {
    let directory = tempfile::tempdir().unwrap();
    let (memory, folder) = (PeerMemory::new(LOCAL_IDENTITY), directory.path().join("data"));
    let file = memory.load(&folder.join("peers")).unwrap();
    deliver_report(&memory, &disk().progress(), None, Instant::now()).unwrap();
    memory.save_peer_start(2, &file).await;
    assert_eq!(memory.saved_start_id(2), None);
    let busy = file.writer.lock().await;
    assert!(
        futures_util::FutureExt::now_or_never(memory.save_peer_start(2, &file)).is_some(),
        "only one message tries"
    );
    drop(busy);
    std::fs::create_dir(&folder).unwrap();
    memory.save(&file).await;
    assert_eq!(memory.saved_start_id(2), Some(11));
}

/// The connection of the previous start still looks open to the leader.
#[test]
fn stale_report_of_the_leader_does_not_undo_a_known_restart() {
    let (memory, begin) = (PeerMemory::new(LOCAL_IDENTITY), Instant::now());
    let mut disk = disk();
    deliver_report(&memory, &disk.progress(), None, begin).unwrap();
    disk.start(12);
    deliver_report(&memory, &disk.progress(), None, after_millis(begin, 100)).unwrap();
    let previous = [NodeStart { node: 2, starts: 1, start_id: 11 }];
    memory.adopt_leaders_accepted_start(&previous, after_millis(begin, 200), after_millis(begin, 300));
    assert_eq!(memory.peer_history(2).start_id, 12);
    memory.adopt_leaders_accepted_start(&previous, after_millis(begin, 3_200), after_millis(begin, 3_300));
    assert_eq!(memory.peer_history(2).start_id, 11, "the leader still hears it, so the later one is a clone");
}

#[test]
fn forged_node_ids_cannot_fill_the_memory() {
    let (memory, begin) = (PeerMemory::new(LOCAL_IDENTITY), Instant::now());
    for node in 2..1_000 {
        memory.check_and_remember(node, &disk().progress(), None, None, after_millis(begin, node)).unwrap();
    }
    assert_eq!(memory.to_record().peers.len(), PEERS_MAX);
}

/// Hello and Raft use separate connections, and a Hello that searches at another address closes its connection at once.
#[test]
fn peer_that_is_still_heard_stays_accepted_after_its_hello_connection_closes() {
    for is_still_heard in [true, false] {
        let (memory, begin, original) = (PeerMemory::new(LOCAL_IDENTITY), Instant::now(), disk());
        let (hello, is_open) = connection("b");
        deliver_report(&memory, &PeerProgress { hears_leader: true, ..original.progress() }, Some(&hello), begin)
            .unwrap();
        is_open.store(false, Ordering::Relaxed);
        if is_still_heard {
            deliver_report(&memory, &original.progress(), None, after_millis(begin, 500)).unwrap();
        }
        let mut later = original.clone();
        later.start(12);
        let (later_connection, _) = connection("c");
        let verdict = deliver_report(&memory, &later.progress(), Some(&later_connection), after_millis(begin, 550));
        assert_eq!(matches!(verdict, Err(Objection::Twice { .. })), is_still_heard, "{verdict:?}");
        assert_eq!(
            deliver_report(&memory, &later.progress(), None, after_millis(begin, 2_100)),
            Ok(()),
            "the original is silent"
        );
    }
}
