//! Tries all 4,096 combinations of damaged entries in three replicas of a log with four entries. Checks whether each replica
//! opens, whether the cluster can continue, and that the reports name exactly the intact copies.
#![allow(clippy::unwrap_used, clippy::print_stdout)]

use super::super::{IndexRange, TermIndexRange, format_ranges};
use super::*;
use plantao_node_rules::NodeId;
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::wal::testing::{TestPayloadCipher, identity};
use plantao_node_store::storage::wal::watermark::{LogIdentity, Watermark};
use plantao_node_store::storage::wal::{DamageReport, EntryId, LogEntry, OpenWalError, StoredVote, Wal, WalOptions};
use std::fs;
use std::sync::Arc;

const REPLICAS: usize = 3;
const ENTRIES: usize = 4;

/// One replica's files as they were acknowledged, and the position of each entry's record in the log file.
struct Replica {
    node: u64,
    seal: Arc<TestPayloadCipher>,
    directory: tempfile::TempDir,
    file: PathBuf,
    log: Vec<u8>,
    watermark: Vec<u8>,
    records: Vec<std::ops::Range<usize>>,
}

fn entry(index: usize) -> LogEntry {
    let id = EntryId { term: 1 + index as u64 / 2, node: 1, index: index as u64 };
    LogEntry { id, payload: format!("booking number {index}").into_bytes().into() }
}

impl Replica {
    fn new(node: u64) -> Self {
        let directory = tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir()).unwrap();
        // Each node has its own storage key, so no two nodes have identical files.
        let seal = Arc::new(TestPayloadCipher([u8::try_from(node).unwrap(); 32]));
        let data_dir = DataDir::new(directory.path());
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        let wal = Wal::create(&data_dir, Self::identity_of(node), seal.clone(), WalOptions::default()).unwrap();
        let file = || {
            let mut files = fs::read_dir(data_dir.log_dir()).unwrap().map(|item| item.unwrap().path());
            files.find(|path| path.extension().is_some_and(|extension| extension == "wal")).unwrap()
        };
        let mut records = Vec::new();
        runtime.block_on(async {
            wal.save_vote(StoredVote { term: 2, node: 1, committed: true }).await.unwrap();
            for index in 0..ENTRIES {
                let from = fs::metadata(file()).unwrap().len();
                let (sender, synced) = tokio::sync::oneshot::channel();
                wal.append(vec![entry(index)], move |outcome| sender.send(outcome).unwrap()).await.unwrap();
                synced.await.unwrap().unwrap();
                let to = fs::metadata(file()).unwrap().len();
                records.push(usize::try_from(from).unwrap()..usize::try_from(to).unwrap());
            }
            wal.close().await.unwrap();
        });
        drop(wal);
        let (file, watermark) = (file(), fs::read(data_dir.watermark_file()).unwrap());
        assert_eq!(Watermark::open(&data_dir.watermark_file()).unwrap().position().last, Some(entry(ENTRIES - 1).id));
        let log = fs::read(&file).unwrap();
        Self { node, seal, directory, file, log, watermark, records }
    }

    fn identity_of(node: u64) -> LogIdentity {
        LogIdentity { node: NodeId(node), ..identity() }
    }

    fn data_dir(&self) -> DataDir {
        DataDir::new(self.directory.path())
    }

    /// Puts the acknowledged files back and flips one bit, drawn from `draw`, in the record of each entry of `damaged`.
    fn damage_entries(&self, damaged: &[usize], draw: &mut u64) -> Vec<u8> {
        for item in fs::read_dir(self.data_dir().log_dir()).unwrap() {
            fs::remove_file(item.unwrap().path()).unwrap();
        }
        let mut bytes = self.log.clone();
        for index in damaged {
            *draw = draw.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            let record = &self.records[*index];
            let at = record.start + usize::try_from((*draw >> 16) % record.len() as u64).unwrap();
            bytes[at] ^= 1 << (*draw >> 61);
        }
        fs::write(&self.file, &bytes).unwrap();
        fs::write(self.data_dir().watermark_file(), &self.watermark).unwrap();
        bytes
    }

    fn inventory(&self) -> LogInventory {
        let mark = Watermark::open(&self.data_dir().watermark_file()).unwrap().position();
        LogInventory::from_report(&DamageReport::read(&self.data_dir().log_dir(), Some(mark), &*self.seal).unwrap())
    }
}

#[test]
fn reports_name_exactly_the_intact_copies_for_any_log_damage() {
    let replicas: Vec<Replica> = (1..=REPLICAS as u64).map(Replica::new).collect();
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    let mut draw = 1;
    let (mut served, mut stopped) = (0, 0);
    for pattern in 0..1_usize << (REPLICAS * ENTRIES) {
        let damaged = |replica: usize, index: usize| pattern >> (replica * ENTRIES + index) & 1 == 1;
        let mut open = Vec::new();
        for (n, replica) in replicas.iter().enumerate() {
            let lost: Vec<usize> = (0..ENTRIES).filter(|index| damaged(n, *index)).collect();
            let bytes = replica.damage_entries(&lost, &mut draw);
            let identity = Replica::identity_of(replica.node);
            match Wal::open(&replica.data_dir(), identity, replica.seal.clone(), WalOptions::default()) {
                Ok(wal) => {
                    assert!(lost.is_empty(), "pattern {pattern:012b}: replica {n} opens without {lost:?}");
                    let read = runtime.block_on(wal.read(0..u64::MAX, None)).unwrap();
                    assert!(read == (0..ENTRIES).map(entry).collect::<Vec<_>>(), "pattern {pattern:012b}: invented");
                    runtime.block_on(wal.close()).unwrap();
                    open.push(n);
                }
                Err(OpenWalError::Damaged { survey, .. }) => {
                    assert!(!lost.is_empty(), "pattern {pattern:012b}: replica {n} is whole and refused");
                    let named: Vec<usize> = survey
                        .lost_entries()
                        .ranges()
                        .iter()
                        .cloned()
                        .flatten()
                        .map(|index| usize::try_from(index).unwrap())
                        .collect();
                    assert_eq!(named, lost, "pattern {pattern:012b}: the refusal of replica {n}");
                    // A log that refuses to open must not truncate or repair its file.
                    assert!(
                        fs::read(&replica.file).unwrap() == bytes,
                        "pattern {pattern:012b}: replica {n} was changed"
                    );
                }
                Err(other) => panic!("pattern {pattern:012b}, replica {n}: {other}"),
            }
        }
        // Two logs with every acknowledged entry are a majority, and the cluster continues by itself. With fewer, it stops.
        let whole = (0..REPLICAS).filter(|n| (0..ENTRIES).all(|index| !damaged(*n, index))).count();
        assert_eq!(open.len(), whole);
        if open.len() * 2 > REPLICAS {
            served += 1;
        } else {
            stopped += 1;
        }
        let nodes: Vec<_> = replicas.iter().map(|it| (it.node, format!("n{}", it.node), it.inventory())).collect();
        let found = find_intact_copies(&nodes);
        let expected: Vec<usize> = (0..ENTRIES).filter(|index| (0..REPLICAS).any(|n| damaged(n, *index))).collect();
        assert_eq!(found.iter().map(|lost| usize::try_from(lost.index).unwrap()).collect::<Vec<_>>(), expected);
        for lost in found {
            let index = usize::try_from(lost.index).unwrap();
            let on = |wanted: bool| (0..REPLICAS).filter(move |n| damaged(*n, index) == wanted).map(|n| n as u64 + 1);
            assert_eq!(lost.lost_on, on(true).collect::<Vec<_>>(), "pattern {pattern:012b}, entry {index}");
            assert_eq!(lost.whole_on.iter().map(|copy| copy.node).collect::<Vec<_>>(), on(false).collect::<Vec<_>>());
            assert!(lost.whole_on.iter().all(|copy| copy.term == entry(index).id.term));
        }
    }
    println!("4,096 damages: the network goes on in {served}, stays down and names every copy in {stopped}");
    // The cluster serves if no entry is damaged, or if all damage is in one replica.
    assert_eq!((served, stopped), (1 + REPLICAS * ((1 << ENTRIES) - 1), 4096 - 46));
}

#[test]
fn log_inventory_formats_ranges_and_finds_the_term_of_an_index() {
    let run = |from, to, term| TermIndexRange { from, to, term, leader: 1 };
    let entries = LogInventory { known: None, whole: vec![run(3, 5, 1), run(7, 7, 2)], lost: vec![], unread_bytes: 0 };
    let terms: Vec<_> = (2..9).map(|index| entries.term_and_leader_at(index).map(|(term, _)| term)).collect();
    assert_eq!(terms, [None, Some(1), Some(1), Some(1), None, Some(2), None]);
    assert_eq!(format_ranges(&[IndexRange { from: 1, to: 1 }, IndexRange { from: 4, to: 9 }]), "1, 4 to 9");
}
