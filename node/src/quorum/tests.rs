//! Tests crashes between the steps of a quorum recovery, and which node may be kept.

use super::steps::{RecoveryStep, execute_recovery};
use super::survivor::{Survivor, SurvivorJson};
use super::*;
use plantao_node_app::app::log_identity;
use plantao_node_raft::consensus::offline::{OfflineMember, OfflineMembership};
use plantao_node_raft::consensus::types::Member;
use plantao_node_rules::ClusterId;
use plantao_node_rules::command::Role;
use plantao_node_store::crypto::{StorageCipher, StorageKey};
use plantao_node_store::storage::metadata::recovery_markers::MarkerError;
use plantao_node_store::storage::wal::{EntryId, LogEntry, StoredVote, Wal, WalOptions, WalState};
use std::sync::Arc;
use tempfile::TempDir;

const OWN_NODE: u64 = 3;

fn identity() -> NodeIdentity {
    NodeIdentity {
        cluster: ClusterId::from_bytes([7; 16]),
        cluster_name: "rede-teste".to_string(),
        node: NodeId(OWN_NODE),
        name: "cofre".to_string(),
        incarnation: 1,
        keyed: false,
        level_mark: None,
    }
}

fn entry_id(term: u64, node: u64, index: u64) -> EntryId {
    EntryId { term, node, index }
}

/// A directory with ten entries of leader 1.
struct TestDirectory {
    _dir: TempDir,
    data: DataDir,
    seal: Arc<StorageCipher>,
}

impl TestDirectory {
    async fn new() -> Self {
        let dir = tempfile::tempdir().unwrap();
        let data_dir = DataDir::new(dir.path().join("data"));
        data_dir.create().unwrap();
        let key = StorageKey::generate(&SystemEntropy);
        let seal = Arc::new(StorageCipher::new(key, identity().cluster, identity().node, &SystemEntropy));
        let wal = Wal::create(&data_dir, log_identity(&identity()), seal.clone(), WalOptions::default()).unwrap();
        identity().create(&data_dir.identity_file()).unwrap();
        wal.save_vote(StoredVote { term: 4, node: 1, committed: true }).await.unwrap();
        append(&wal, (0..10).map(|index| (entry_id(4, 1, index), vec![1, 0]))).await;
        wal.close().await.unwrap();
        Self { _dir: dir, data: data_dir, seal }
    }

    fn plan(&self) -> PendingRecovery {
        PendingRecovery {
            cluster: identity().cluster.to_string(),
            node: OWN_NODE,
            incarnation: 2,
            base: Some(entry_id(4, 1, 9).into()),
            term: 5,
            payloads: vec![vec![1, 0], vec![1, 1, 42]],
        }
    }

    async fn execute(&self, stop: Option<RecoveryStep>) -> anyhow::Result<NodeIdentity> {
        let crash = |step: RecoveryStep| if stop == Some(step) { Err(anyhow!("power cut")) } else { Ok(()) };
        execute_recovery(&self.data, &self.plan(), self.seal.clone(), &mut { crash }).await
    }

    fn open_log(&self) -> Wal {
        let identity = NodeIdentity::load(&self.data.identity_file()).unwrap();
        Wal::open(&self.data, log_identity(&identity), self.seal.clone(), WalOptions::default()).unwrap()
    }

    /// Asserts that the directory matches the plan, and that no entry was written twice.
    async fn assert_recovered(&self) {
        recovery_markers::check_no_recovery_marker(&self.data).unwrap();
        assert_eq!(NodeIdentity::load(&self.data.identity_file()).unwrap().incarnation, 2);
        let wal = self.open_log();
        let last = Some(entry_id(5, OWN_NODE, 11));
        let vote = Some(StoredVote { term: 5, node: OWN_NODE, committed: true });
        assert_eq!(wal.state(), WalState { vote, last, purged: None, committed: last });
        let tail = wal.read(9..99, None).await.unwrap();
        let tail: Vec<_> = tail.iter().map(|entry| (entry.id, entry.payload.to_vec())).collect();
        let [first, second] = self.plan().payloads.try_into().unwrap();
        assert_eq!(
            tail,
            [(entry_id(4, 1, 9), vec![1, 0]), (entry_id(5, OWN_NODE, 10), first), (entry_id(5, OWN_NODE, 11), second)]
        );
        wal.close().await.unwrap();
    }
}

async fn append(wal: &Wal, entries: impl Iterator<Item = (EntryId, Vec<u8>)>) {
    let entries = entries.map(|(id, payload)| LogEntry { id, payload: payload.into() }).collect();
    let (tell, receiver) = tokio::sync::oneshot::channel();
    wal.append(entries, move |synced| drop(tell.send(synced))).await.unwrap();
    receiver.await.unwrap().unwrap();
}

/// A node whose identity is old and whose log says that it votes alone would lead beside the old majority.
#[tokio::test]
async fn crashed_recovery_blocks_node_start_and_can_be_repeated() {
    let steps = [
        RecoveryStep::PlanWritten,
        RecoveryStep::Identity,
        RecoveryStep::Vote,
        RecoveryStep::Entries,
        RecoveryStep::Committed,
    ];
    for (at, stop) in steps.into_iter().enumerate() {
        let place = TestDirectory::new().await;
        place.execute(Some(stop)).await.unwrap_err();
        assert!(
            matches!(recovery_markers::check_no_recovery_marker(&place.data), Err(MarkerError::Unfinished)),
            "{stop:?}"
        );
        assert_eq!(recovery_markers::read_pending_recovery(&place.data).unwrap().unwrap(), place.plan());
        let incarnation = NodeIdentity::load(&place.data.identity_file()).unwrap().incarnation;
        assert_eq!(incarnation, if at == 0 { 1 } else { 2 }, "{stop:?}");
        let wal = place.open_log();
        let grown = wal.state().last > Some(entry_id(4, 1, 9));
        assert_eq!(grown, at >= 3, "{stop:?}");
        assert!(!grown || incarnation == 2);
        drop(wal);
        // The retry also crashes, after each step.
        for again in steps {
            place.execute(Some(again)).await.unwrap_err();
        }
        assert_eq!(place.execute(None).await.unwrap().incarnation, 2);
        place.assert_recovered().await;
    }
}

/// A torn write may leave the first of the two entries.
#[tokio::test]
async fn recovery_resumes_after_one_of_its_entries_and_refuses_foreign_entries() {
    let place = TestDirectory::new().await;
    place.execute(Some(RecoveryStep::Vote)).await.unwrap_err();
    let wal = place.open_log();
    append(&wal, std::iter::once((entry_id(5, OWN_NODE, 10), vec![1, 0]))).await;
    drop(wal);
    place.execute(None).await.unwrap();
    place.assert_recovered().await;

    let place = TestDirectory::new().await;
    place.execute(Some(RecoveryStep::Vote)).await.unwrap_err();
    let wal = place.open_log();
    append(&wal, std::iter::once((entry_id(4, 1, 10), vec![1, 0]))).await;
    drop(wal);
    let error = place.execute(None).await.unwrap_err();
    assert!(error.to_string().contains("PLT-3206"), "{error:#}");
    assert!(recovery_markers::check_no_recovery_marker(&place.data).is_err());
}

#[tokio::test]
async fn recovery_plan_of_another_node_is_refused() {
    let place = TestDirectory::new().await;
    let plan = PendingRecovery { node: 1, ..place.plan() };
    execute_recovery(&place.data, &plan, place.seal.clone(), &mut |_| Ok(())).await.unwrap_err();
    assert_eq!(NodeIdentity::load(&place.data.identity_file()).unwrap(), identity());
}

fn member(id: u64, name: &str) -> OfflineMember {
    let member = Member { name: name.to_owned(), peer_address: format!("{name}:7402"), keyed: name != "cofre" };
    OfflineMember { id, member, voter: true }
}

fn survivor(voters: &[u64], untrusted: Option<&str>) -> Survivor {
    let key = StorageKey::generate(&SystemEntropy);
    Survivor {
        identity: identity(),
        seal: Arc::new(StorageCipher::new(key, identity().cluster, identity().node, &SystemEntropy)),
        membership: OfflineMembership {
            members: vec![member(1, "centro"), member(2, "jardins"), member(OWN_NODE, "cofre")],
            configurations: vec![voters.iter().copied().collect()],
        },
        log: WalState { vote: Some(StoredVote { term: 9, node: 1, committed: true }), ..WalState::default() },
        last: Some(entry_id(7, 1, 918)),
        applied: Some(entry_id(7, 1, 900)),
        last_time: Some(ClusterTime::saturating_from_millis(5_000)),
        untrusted: untrusted.map(ToOwned::to_owned),
    }
}

#[test]
fn recovery_is_refused_unless_the_keep_flag_names_this_node_and_no_majority() {
    let codes = |survivor: &Survivor, keep: &str| {
        let keep: Vec<String> = keep.split(',').map(ToOwned::to_owned).collect();
        let refused = check_kept_node(survivor, &keep);
        if let Err(error) = &refused {
            let text = format_for_terminal(error);
            assert!(
                text.contains("PLT-32") && text.contains(plantao_text::code::remedy(error.code()).local()),
                "{text}"
            );
        }
        refused.err().map(|error| error.code())
    };
    let three = survivor(&[1, 2, OWN_NODE], None);
    assert_eq!(codes(&three, "cofre"), None);
    assert_eq!(codes(&three, "3"), None);
    assert_eq!(codes(&three, "cofre,3"), None, "named twice");
    assert_eq!(codes(&three, "cofre,centro"), Some(3204), "two of three lost nothing");
    assert_eq!(codes(&three, "centro"), Some(3205), "another directory");
    assert_eq!(codes(&three, "moema"), Some(3205), "unknown");
    assert_eq!(codes(&survivor(&[OWN_NODE], None), "cofre"), Some(3204), "it is alone already");
    assert_eq!(codes(&survivor(&[1, 2], None), "cofre"), None, "a learner, when no voter is left");
    assert_eq!(codes(&survivor(&[1, 2, OWN_NODE], Some("rotten")), "cofre"), Some(3206));
}

#[test]
fn the_plan_uses_a_term_above_every_vote_and_names_the_dropped_nodes() {
    let survivor = survivor(&[1, 2, OWN_NODE], None);
    let early = ClusterTime::saturating_from_millis(10);
    let asked = |reason| RequestOrigin { operator: None, reason };
    let planned = plan_recovery(&survivor, &asked("fire"), early, &SystemEntropy).unwrap();
    assert_eq!((planned.term, planned.incarnation, planned.base), (10, 2, Some(entry_id(7, 1, 918).into())));
    let alone = offline::membership_in_payload(&planned.payloads[0].clone().into()).unwrap().unwrap();
    assert_eq!(alone.members, [member(OWN_NODE, "cofre")]);
    let proposal = plantao_node_raft::consensus::log_store::proposal_in_payload(&planned.payloads[1].clone().into())
        .unwrap()
        .unwrap();
    let envelope = codec::decode_envelope(&proposal).unwrap();
    assert_eq!(envelope.proposed_at.millis(), 5_000, "cluster time does not go back with this clock");
    assert!(envelope.not_after > envelope.proposed_at);
    let Command::NoteRecovery(recovery) = envelope.command else { panic!("another command") };
    assert_eq!((recovery.last_term, recovery.last_index), (7, 918));
    assert_eq!((recovery.kept, recovery.dropped_voters), (vec![NodeId(OWN_NODE)], vec![NodeId(1), NodeId(2)]));
    assert!(plan_recovery(&survivor, &asked("  "), early, &SystemEntropy).is_err());
    assert!(plan_recovery(&survivor, &asked(&"x".repeat(401)), early, &SystemEntropy).is_err());
    // The actor has the node's role, which every program version knows, and the id of the operator who asked.
    let operator = ActorId::from_bytes([7; 16]);
    for by in [None, Some(operator)] {
        let planned =
            plan_recovery(&survivor, &RequestOrigin { operator: by, reason: "fire" }, early, &SystemEntropy).unwrap();
        let proposal =
            plantao_node_raft::consensus::log_store::proposal_in_payload(&planned.payloads[1].clone().into())
                .unwrap()
                .unwrap();
        let actor = codec::decode_envelope(&proposal).unwrap().actor;
        assert_eq!((actor.role, actor.id == operator), (Role::Node, by.is_some()));
    }
}

#[test]
fn the_survivor_with_the_latest_entry_is_the_one_to_keep() {
    let survivor_json = |node: u64, last: Option<EntryId>, untrusted: Option<&str>| {
        let survivor = Survivor { last, ..survivor(&[1, 2, OWN_NODE], untrusted) };
        let recovery_begun = false;
        SurvivorJson { node, ..survivor.to_json(recovery_begun) }
    };
    // A later term beats a longer log, because the longer log's extra entries were never committed.
    let all = [
        survivor_json(1, Some(entry_id(7, 1, 900)), None),
        survivor_json(2, Some(entry_id(8, 2, 700)), None),
        survivor_json(3, None, None),
    ];
    assert_eq!(SurvivorJson::most_up_to_date(&all.iter().collect::<Vec<_>>()).map(|best| best.node), Some(2));
    let all = [
        survivor_json(1, Some(entry_id(7, 1, 900)), None),
        survivor_json(2, Some(entry_id(8, 2, 700)), Some("rotten")),
    ];
    assert_eq!(SurvivorJson::most_up_to_date(&all.iter().collect::<Vec<_>>()).map(|best| best.node), Some(1));
    let all = [survivor_json(2, Some(entry_id(7, 1, 900)), None), survivor_json(1, Some(entry_id(7, 1, 900)), None)];
    assert_eq!(
        SurvivorJson::most_up_to_date(&all.iter().collect::<Vec<_>>()).map(|best| best.node),
        Some(1),
        "equal: always the same"
    );
    assert_eq!(SurvivorJson::most_up_to_date(&[]), None);
}

#[test]
fn the_report_round_trips_and_states_the_bound_on_lost_writes() {
    let recovery_begun = true;
    let survivor_json = survivor(&[1, 2, OWN_NODE], None).to_json(recovery_begun);
    let json = serde_json::to_string(&survivor_json).unwrap();
    assert_eq!(serde_json::from_str::<SurvivorJson>(&json).unwrap(), survivor_json);
    let mut text = Vec::new();
    print_survivor(&mut text, &survivor_json).unwrap();
    let golden = "\
cluster   rede-teste (07070707-0707-0707-0707-070707070707), incarnation 1
node      3 (cofre), keyless, voter
log       last is entry 918 of term 7, last write at 1970-01-01T00:00:05Z; committed for certain up to 900, applied up to 900
member    1 (centro) at centro:7402, voter
member    2 (jardins) at jardins:7402, voter
member    3 (cofre) at cofre:7402, voter, this node
begun     a recovery was begun here and is not finished: repeat `plantaod quorum recover`
lost      nothing up to entry 918; only writes that other nodes acknowledged after 1970-01-01T00:00:05Z
";
    assert_eq!(String::from_utf8(text).unwrap(), golden);
}
