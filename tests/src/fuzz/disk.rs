//! Fuzz targets for the files of a data directory. If a format checks a checksum first, half of the inputs get a valid one, so
//! that the rest of the parser is exercised too. A program of another version, or a forger, would write such files.

use super::input::{Input, assert_canonical, assert_stable_round_trip};
use plantao_node::fuzzing;
use plantao_node_base::entropy::Entropy;
use plantao_node_rules::base::digest;
use plantao_node_rules::codec;
use plantao_node_rules::{ClusterId, ClusterTime, JournalId, NodeId};
use plantao_node_store::crypto::keys::StorageKey;
use plantao_node_store::crypto::{JournalCipher, StorageCipher};
use std::sync::Arc;

const CLUSTER: ClusterId = ClusterId::from_bytes([7; 16]);
const NODE: NodeId = NodeId(3);

/// An entropy source that always gives the same bytes, because an input must mean the same in every process.
pub(super) struct FixedEntropy;

impl Entropy for FixedEntropy {
    fn fill(&self, bytes: &mut [u8]) {
        for (n, byte) in (1_u8..).cycle().zip(bytes) {
            *byte = n;
        }
    }
}

fn storage_cipher() -> Arc<StorageCipher> {
    Arc::new(StorageCipher::new(StorageKey::generate(&FixedEntropy), CLUSTER, NODE, &FixedEntropy))
}

/// A line of JSON and its digest.
fn with_digest(json: &[u8]) -> Vec<u8> {
    let digits: String = digest::of_bytes(json).iter().map(|byte| format!("{byte:02x}")).collect();
    [json, b"\n", digits.as_bytes(), b"\n"].concat()
}

/// Returns the input, with a valid digest added if its first byte selects that.
fn maybe_with_digest(data: &[u8]) -> Vec<u8> {
    match data.split_first() {
        Some((b'=', json)) => with_digest(json),
        _ => data.to_vec(),
    }
}

/// Fuzzes the file with the node's identity.
pub(super) mod identity_file {
    use super::*;

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let first = br#"={"format":1,"cluster":"07070707-0707-0707-0707-070707070707","cluster_name":"rede","node":3,"name":"cofre","incarnation":1,"keyed":false}"#;
        let second = br#"={"format":2,"cluster":"07070707-0707-0707-0707-070707070707","cluster_name":"rede","node":3,"name":"cofre","incarnation":1,"keyed":true,"level":2,"program":"0.2.0"}"#;
        vec![first.to_vec(), second.to_vec(), with_digest(&first[1..])]
    }

    pub(crate) fn run(data: &[u8]) {
        let file = maybe_with_digest(data);
        if let Some(made) = fuzzing::round_trip_identity(&file) {
            assert_stable_round_trip(&made, fuzzing::round_trip_identity);
            // A flipped bit must be detected as damage.
            for at in [0, made.len() / 3, made.len() - 2] {
                let mut flipped = made.clone();
                flipped[at] ^= 1;
                assert_eq!(fuzzing::round_trip_identity(&flipped), None);
            }
        }
    }
}

/// Fuzzes the marks of a quorum recovery: `recovery` and `superseded`.
pub(super) mod mark_file {
    use super::*;

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let superseded = br#"={"format":1,"content":{"incarnation":2}}"#;
        let recovery = br#"={"format":1,"content":{"cluster":"x","node":3,"incarnation":2,"base":{"term":1,"node":1,"index":9},"term":4,"payloads":[[1,2],[255]]}}"#;
        vec![superseded.to_vec(), recovery.to_vec(), with_digest(&superseded[1..])]
    }

    pub(crate) fn run(data: &[u8]) {
        if let Some(made) = fuzzing::round_trip_marker(&maybe_with_digest(data)) {
            assert_stable_round_trip(&made, fuzzing::round_trip_marker);
        }
    }
}

/// Fuzzes the files with the node's start count and its peers' log positions.
pub(super) mod double_file {
    use super::*;

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let starts = br#"={"format":1,"sequence":4,"content":{"cluster":"x","node":3,"incarnation":1,"count":2,"ids":[7,9],"old_copy":{"lacks":{"entries":{"had":9,"has":4}},"told_by":1}}}"#;
        let peers = br#"={"format":1,"sequence":4,"content":{"cluster":"x","node":3,"incarnation":1,"peers":[{"node":1,"starts":2,"start_id":7,"held":[2,1,9],"vote":[2,1,false]}]}}"#;
        vec![starts.to_vec(), peers.to_vec(), with_digest(&starts[1..])]
    }

    pub(crate) fn run(data: &[u8]) {
        let file = maybe_with_digest(data);
        for reencode in [fuzzing::round_trip_starts_file, fuzzing::round_trip_peers] {
            let first = |file: &[u8]| reencode(file)[0].clone();
            if let Some(made) = first(&file) {
                assert_stable_round_trip(&made, first);
            }
        }
    }
}

/// Fuzzes the watermark, which records how far the log was synced.
pub(super) mod watermark {
    use super::*;
    use plantao_node_store::storage::wal::watermark::{LogIdentity, SyncedPosition, Watermark};
    use plantao_node_store::storage::wal::{EntryId, StoredVote};

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("watermark");
        let mut watermark = Watermark::create(&path, LogIdentity { cluster: CLUSTER, node: NODE }).unwrap();
        let new = std::fs::read(&path).unwrap();
        let id = |index| EntryId { term: 2, node: 1, index };
        let vote = Some(StoredVote { term: 2, node: 1, committed: true });
        watermark.write(SyncedPosition { last: Some(id(9)), purged: Some(id(4)), vote }).unwrap();
        vec![new, std::fs::read(&path).unwrap()]
    }

    pub(crate) fn run(data: &[u8]) {
        for (slot, made) in fuzzing::round_trip_watermark(data).into_iter().enumerate() {
            let Some(made) = made else { continue };
            let place = &data[slot * 4096..][..4096];
            assert_eq!(&place[..made.len()], made, "other bytes than these were accepted for the same");
            assert!(place[made.len()..].iter().all(|byte| *byte == 0));
        }
    }
}

/// Fuzzes one slot of the checkpoint, which describes the state at its last sync. A first byte of 1 adds a valid digest.
pub(super) mod checkpoint {
    use super::*;

    const BODY_BYTES: usize = 199;

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let applied = true;
        let body = [
            b"PLTCKPT1".as_slice(),
            &9_u64.to_be_bytes(),
            &[7; 16],
            &1_u64.to_be_bytes(),
            &3_u64.to_be_bytes(),
            &[2],
            &4_u64.to_be_bytes(),
            &meta_row::row(applied, b""),
        ]
        .concat();
        assert_eq!(body.len(), BODY_BYTES);
        vec![[[1].as_slice(), &body].concat(), [0; 300].to_vec()]
    }

    pub(crate) fn run(data: &[u8]) {
        let Some((how, body)) = data.split_first() else { return };
        let mut slot = body.to_vec();
        if *how == 1 {
            slot.resize(BODY_BYTES, 0);
            slot.extend_from_slice(&digest::of_bytes(&slot));
            slot.resize(4096, 0);
        }
        if let Some(made) = fuzzing::round_trip_checkpoint(&slot) {
            assert_eq!(made, slot, "other bytes than these were accepted for the same");
        }
    }
}

/// Fuzzes the meta row, followed by the membership. A first byte of 1 adds a valid digest of the membership.
pub(super) mod meta_row {
    use super::*;

    const META_BYTES: usize = 142;

    /// Builds a meta row with the layout in `docs/formats.md`.
    pub(super) fn row(applied: bool, membership: &[u8]) -> Vec<u8> {
        let mut bytes = vec![1, u8::from(applied)];
        for number in [2_u64, 1, 77] {
            bytes.extend_from_slice(&if applied { number } else { 0 }.to_be_bytes());
        }
        bytes.extend_from_slice(&[5; 32]);
        bytes.extend_from_slice(&4_u64.to_be_bytes());
        bytes.extend_from_slice(&[6; 32]);
        bytes.extend_from_slice(&(-9_i64).to_be_bytes());
        bytes.extend_from_slice(&u32::try_from(membership.len()).unwrap().to_be_bytes());
        bytes.extend_from_slice(&digest::of_bytes(membership));
        bytes
    }

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let seed = |how, applied, membership: &[u8]| [&[how], row(applied, membership).as_slice(), membership].concat();
        vec![seed(0, true, b"members"), seed(0, false, b""), seed(1, true, b"{}")]
    }

    pub(crate) fn run(data: &[u8]) {
        let mut input = Input { rest: data };
        let how = input.byte();
        let mut row = input.take(META_BYTES).to_vec();
        let membership = input.rest;
        if how == 1 && row.len() == META_BYTES {
            row[106..110].copy_from_slice(&u32::try_from(membership.len()).unwrap().to_be_bytes());
            row[110..].copy_from_slice(&digest::of_bytes(membership));
        }
        let held = assert_canonical(&row, |bytes| fuzzing::round_trip_meta_row(bytes, membership));
        if held {
            let other = [membership, b"x"].concat();
            assert_eq!(fuzzing::round_trip_meta_row(&row, &other), None, "it holds with another membership");
        }
    }
}

/// Fuzzes the values inside log records. The engine drops a truncated value at the end of the last file, so a damaged value must
/// be reported as damaged, and never look longer than the bytes that are there.
pub(super) mod log_value {
    use super::*;

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let place = [b"P".as_slice(), &[0, 0, 0, 0, 0, 0, 0, 1].repeat(4)].concat();
        let vote = [b"V".as_slice(), &[0, 0, 0, 0, 0, 0, 0, 1].repeat(2), &[1]].concat();
        vec![place, vote, fuzzing::encode_log_run(b"sealed bytes"), fuzzing::encode_log_run(b"")]
    }

    pub(crate) fn run(data: &[u8]) {
        for made in fuzzing::round_trip_log_values(data).into_iter().flatten() {
            assert_eq!(
                data.get(..made.len()),
                Some(made.as_slice()),
                "other bytes than these were accepted for the same"
            );
        }
        let run = fuzzing::encode_log_run(data);
        assert_eq!(fuzzing::round_trip_log_values(&run)[2].as_ref(), Some(&run));
        // Any flipped bit in a run's length header must be detected as damage, whatever follows.
        let at = data.len() % 13;
        let mut flipped = run;
        flipped[at] ^= 1 << (data.first().copied().unwrap_or(0) % 8);
        flipped.resize(flipped.len() + 64, 0);
        assert_eq!(fuzzing::round_trip_log_values(&flipped)[2], None, "byte {at}");
    }
}

/// Damages a log of several files, reading the input as repeated `(file u8, place u16, change u8)`. The log must open with every
/// acknowledged entry, or not at all. Several changes may cancel out in a 32-bit checksum, so for a log that opens, the target
/// checks at least that every readable entry is as it was written.
pub(super) mod log_file {
    use super::*;
    use plantao_node_store::storage::fs::DataDir;
    use plantao_node_store::storage::wal::watermark::LogIdentity;
    use plantao_node_store::storage::wal::{EntryId, LogEntry, StoredVote, Wal, WalOptions};
    use std::path::{Path, PathBuf};
    use std::sync::{Mutex, OnceLock, PoisonError};
    use tokio::runtime::Runtime;

    const ENTRIES: u64 = 24;

    struct ValidLog {
        directory: tempfile::TempDir,
        files: Vec<(PathBuf, Vec<u8>)>,
        runtime: Runtime,
    }

    fn options() -> WalOptions {
        WalOptions { chunk_bytes: 2048, ..WalOptions::default() }
    }

    fn entry(index: u64) -> LogEntry {
        let payload = vec![u8::try_from(index % 251).unwrap(); usize::try_from(10 + index * 3).unwrap()];
        LogEntry { id: EntryId { term: 1 + index / 9, node: 1, index }, payload: payload.into() }
    }

    fn base() -> &'static Mutex<ValidLog> {
        static BASE: OnceLock<Mutex<ValidLog>> = OnceLock::new();
        BASE.get_or_init(|| {
            let memory = Path::new("/dev/shm");
            let directory = if memory.is_dir() { tempfile::tempdir_in(memory) } else { tempfile::tempdir() }.unwrap();
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
            let identity = LogIdentity { cluster: CLUSTER, node: NODE };
            let data_dir = DataDir::new(directory.path());
            let wal = Wal::create(&data_dir, identity, storage_cipher(), options()).unwrap();
            runtime.block_on(async {
                for index in 0..ENTRIES {
                    let (sender, synced) = tokio::sync::oneshot::channel();
                    wal.append(vec![entry(index)], move |result| drop(sender.send(result))).await.unwrap();
                    synced.await.unwrap().unwrap();
                    if index % 8 == 3 {
                        wal.save_vote(StoredVote { term: 1 + index / 9, node: 1, committed: true }).await.unwrap();
                    }
                }
                wal.close().await.unwrap();
            });
            drop(wal);
            let mut paths: Vec<PathBuf> =
                std::fs::read_dir(data_dir.log_dir()).unwrap().map(|entry| entry.unwrap().path()).collect();
            paths.sort();
            paths.push(data_dir.watermark_file());
            let files = paths.into_iter().map(|path| (path.clone(), std::fs::read(path).unwrap()));
            // The lock's file is empty.
            let files = files.filter(|(_, bytes)| !bytes.is_empty()).collect();
            Mutex::new(ValidLog { directory, files, runtime })
        })
    }

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        vec![Vec::new(), vec![0, 0, 40, 1], vec![1, 0, 9, 128], vec![2, 1, 0, 4], vec![9, 0, 41, 1, 9, 16, 41, 1]]
    }

    pub(crate) fn run(data: &[u8]) {
        let base = base().lock().unwrap_or_else(PoisonError::into_inner);
        // First remove the files of the previous input, including those that the opened log created.
        for file in std::fs::read_dir(DataDir::new(base.directory.path()).log_dir()).unwrap() {
            std::fs::remove_file(file.unwrap().path()).unwrap();
        }
        let mut files = base.files.clone();
        let mut input = Input { rest: data };
        while !input.is_exhausted() {
            let number = usize::from(input.byte()) % files.len();
            let (_, bytes) = &mut files[number];
            let at = input.next_u16() % bytes.len();
            bytes[at] ^= input.byte();
        }
        let pairs = || files.iter().zip(&base.files).flat_map(|((_, now), (_, before))| now.iter().zip(before));
        let flipped: u32 = pairs().map(|(now, before)| (now ^ before).count_ones()).sum();
        for (path, bytes) in &files {
            std::fs::write(path, bytes).unwrap();
        }
        let identity = LogIdentity { cluster: CLUSTER, node: NODE };
        let opened = Wal::open(&DataDir::new(base.directory.path()), identity, storage_cipher(), options());
        let Ok(wal) = opened else {
            assert!(flipped > 0, "a log that nobody touched is refused");
            return;
        };
        let state = wal.state();
        let single = flipped <= 1;
        if single {
            assert_eq!(state.last, Some(entry(ENTRIES - 1).id), "an acknowledged entry is gone");
            assert_eq!(state.vote.map(|vote| vote.term), Some(1 + 19 / 9), "the vote is another one");
        }
        for index in 0..ENTRIES {
            match base.runtime.block_on(wal.read(index..index + 1, None)) {
                Ok(read) => {
                    let wanted = entry(index);
                    assert!(!single || read.len() == 1, "entry {index} is gone");
                    for found in read {
                        assert!(
                            found.id.index != index || found.payload == wanted.payload,
                            "entry {index} is another one"
                        );
                        assert!(!single || found.id == wanted.id, "entry {index} is of another term");
                    }
                }
                Err(error) => assert!(flipped > 0, "{error}"),
            }
        }
        base.runtime.block_on(wal.close()).unwrap();
    }
}

/// Fuzzes the payload of a log entry, as offline commands decode it.
pub(super) mod log_payload {
    use plantao_node_raft::consensus::{log_store, offline};

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let membership = br#"{"configs":[[1,2,3]],"nodes":{"1":{"name":"centro","peer_address":"a:1","keyed":true},"2":{"name":"jardins","peer_address":"b:1","keyed":true},"3":{"name":"cofre","peer_address":"c:1","keyed":false}}}"#;
        let stored = [br#"={"log_id":null,"membership":"#.as_slice(), membership, b"}"].concat();
        vec![vec![1, 0], vec![1, 1, 1, 2, 3], [&[1, 2], membership.as_slice()].concat(), stored]
    }

    pub(crate) fn run(data: &[u8]) {
        if let Some(stored) = data.strip_prefix(b"=") {
            if let Ok(Some(found)) = offline::membership_of_state(stored) {
                check_membership(&found);
            }
            return;
        }
        let payload = bytes::Bytes::copy_from_slice(data);
        if let Ok(Some(envelope)) = log_store::proposal_in_payload(&payload) {
            assert_eq!(offline::proposal_payload(envelope).unwrap(), payload);
        }
        if let Ok(Some(found)) = offline::membership_in_payload(&payload) {
            check_membership(&found);
        }
    }

    fn check_membership(found: &offline::OfflineMembership) {
        let voters = found.voters();
        let nothing = found.configurations.iter().any(std::collections::BTreeSet::is_empty);
        assert!(found.configurations.is_empty() || nothing || found.is_quorum(&voters), "all voters are no quorum");
        assert!(!found.is_quorum(&std::collections::BTreeSet::new()), "nobody is a quorum");
        for voter in &voters {
            let others = voters.iter().copied().filter(|other| other != voter).collect();
            let alone = std::collections::BTreeSet::from([*voter]);
            assert!(!(found.is_quorum(&alone) && found.is_quorum(&others)), "two quorums share nobody");
        }
    }
}

/// Writes notes to a journal of reads and then damages them. The notes that are read must be a prefix of those written.
pub(super) mod journal_of_reads {
    use super::*;
    use plantao_node_rules::clinic::audit::{Object, ReadNote};
    use plantao_node_rules::{Actor, ActorId, PatientId, RecordId, Role, UnitId};

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        vec![vec![3, 1, 2, 3], vec![5, 9, 9, 9, 9, 9, 1, 0, 7], [vec![0], vec![0; 40]].concat()]
    }

    fn note(sequence: u64, n: u8) -> ReadNote {
        ReadNote {
            sequence,
            actor: Actor {
                id: ActorId::from_bytes([n; 16]),
                role: Role::Clinician,
                unit: Some(UnitId::from_bytes([1; 16])),
                via_program: None,
            },
            at: ClusterTime::MIN,
            object: if n.is_multiple_of(2) { Object::Record(RecordId::from_bytes([n; 16])) } else { Object::Many },
            patient: n.is_multiple_of(3).then(|| PatientId::from_bytes([n; 16])),
            allowed: n > 9,
            version: (n > 99).then_some(u32::from(n)),
        }
    }

    pub(crate) fn run(data: &[u8]) {
        let mut input = Input { rest: data };
        let seal = || JournalCipher::new(storage_cipher(), JournalId::from_bytes([9; 16]));
        let first = 5;
        let notes: Vec<ReadNote> =
            (first..first + u64::from(input.byte() % 6)).map(|n| note(n, input.byte())).collect();
        let frames: Vec<Vec<u8>> = notes.iter().map(|note| fuzzing::encode_journal_entry(note, &seal())).collect();
        let mut file = frames.concat();
        let whole = file.len();
        assert_eq!(fuzzing::decode_journal_segment(&file, first, seal()), (notes.clone(), whole));
        // Half of the files get input bytes appended, or are truncated.
        let damaged = match input.byte() {
            how if how.is_multiple_of(2) => input.damage(&mut file),
            how => {
                file.truncate(whole - usize::from(how / 2) % (whole + 1));
                file.extend_from_slice(input.rest);
                true
            }
        };
        let (read, bytes) = fuzzing::decode_journal_segment(&file, first, seal());
        assert!(notes.starts_with(&read), "a note is not as it was written");
        assert_eq!(frames.iter().take(read.len()).map(Vec::len).sum::<usize>(), bytes);
        assert!(damaged || read == notes);
        // A segment's content must be rejected under another segment's first sequence number.
        let (misplaced, ..) = fuzzing::decode_journal_segment(&frames.concat(), first + 1, seal());
        assert_eq!(misplaced, []);
        assert!(notes.iter().all(|note| codec::decode_row::<ReadNote>(&codec::encode_row(note)).as_ref() == Ok(note)));
    }
}

/// Fuzzes a chunk directory's own files. The first bytes select `[0] incarnation`, `[1, partition] checks`, or checks with a
/// valid digest for `[2, partition]`.
pub(super) mod chunk_directory {
    use super::*;

    pub(crate) fn seeds() -> Vec<Vec<u8>> {
        let checks = [b"PLTCHEK1".as_slice(), &[7], &1_u32.to_be_bytes(), &[7; 32], &5_u32.to_be_bytes()].concat();
        let digest = digest::of_bytes(&checks);
        vec![
            [[0].as_slice(), b"PLTSTOR1", &[9; 16], &[0; 4]].concat(),
            [[1, 7].as_slice(), &checks, &digest].concat(),
            [[2, 7].as_slice(), &checks].concat(),
        ]
    }

    pub(crate) fn run(data: &[u8]) {
        let mut input = Input { rest: data };
        match input.byte() {
            0 => drop(assert_canonical(input.rest, fuzzing::round_trip_chunk_incarnation)),
            how => {
                let partition = input.byte();
                let mut file = input.rest.to_vec();
                if how == 2 {
                    file.extend_from_slice(&digest::of_bytes(input.rest));
                }
                if assert_canonical(&file, |bytes| fuzzing::round_trip_chunk_checks(partition, bytes)) {
                    let other = partition.wrapping_add(1);
                    assert_eq!(fuzzing::round_trip_chunk_checks(other, &file), None, "it counts for another partition");
                }
            }
        }
    }
}
