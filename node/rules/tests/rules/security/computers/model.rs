//! Checks one repository against a naive model. The model also knows what no rule can see: which disks have each file, and which
//! packs each index file names and each snapshot needs.
//!
//! The model acts as restic. A backup reads the index, stores a pack, and later an index file and a snapshot. restic's exclusive
//! lock keeps a backup from spanning a repair, so allowing pruning and deleting an index file end a running backup.

use super::*;
use crate::security::rotation::{rewrap_all, switch_to};
use plantao_node_rules::clinic::images::DropPart;
use plantao_node_rules::rows::{ChunkTotals, PAGE_ROWS_MAX};
use proptest::prelude::*;
use std::collections::BTreeMap;

const SITES: [&str; 4] = ["sp", "rj", "cofre", "sp"];

/// One step of the model. A number that selects a file is taken modulo the number of files.
#[derive(Clone, Copy, Debug)]
enum ModelStep {
    BeginBackup {
        node: u8,
        bytes: u32,
    },
    FinishBackup,
    StoreSmall(FileKind),
    Repeat(usize),
    Delete(usize),
    /// Stores an index of the packs that restic sees, and deletes at most this many of the other index files.
    RebuildIndex(usize),
    AllowPruning(u32),
    Undo {
        back_ms: i64,
    },
    Wait(i64),
    Expire,
    Fetch {
        file: usize,
        node: u8,
    },
    FetchAll {
        node: u8,
    },
    /// A receipt from a chunk directory that is gone or never existed.
    StaleReceipt {
        file: usize,
        node: u8,
    },
    NoteCopied,
    LoseStore(u8),
    NoteLost,
    SetQuota(u64),
    Rotate,
    Renew,
    Remove,
}

fn any_step() -> impl Strategy<Value = ModelStep> {
    use prop::sample::select;
    // Most files arrive at node 1, and its disk is lost most often.
    let (node, usual, file) = (|| 1..=4_u8, || select(&[1, 1, 1, 2, 3][..]), any::<usize>);
    prop_oneof![
        16 => (usual(), 1..400_000_u32).prop_map(|(node, bytes)| ModelStep::BeginBackup { node, bytes }),
        20 => Just(ModelStep::FinishBackup),
        4 => select(&[Config, Key, Lock][..]).prop_map(ModelStep::StoreSmall),
        4 => file().prop_map(ModelStep::Repeat),
        10 => file().prop_map(ModelStep::Delete),
        10 => select(&[1, 99, 99][..]).prop_map(ModelStep::RebuildIndex),
        10 => select(&[0, 5_000, PRUNING_MS_MAX, PRUNING_MS_MAX, PRUNING_MS_MAX][..]).prop_map(ModelStep::AllowPruning),
        5 => select(&[5_000, DAY, 99 * DAY][..]).prop_map(|back_ms| ModelStep::Undo { back_ms }),
        4 => select(&[HOUR - 2_000, DAY, 29 * DAY, 30 * DAY - 3_000][..]).prop_map(ModelStep::Wait),
        5 => Just(ModelStep::Expire),
        8 => (file(), node()).prop_map(|(file, node)| ModelStep::Fetch { file, node }),
        8 => node().prop_map(|node| ModelStep::FetchAll { node }),
        2 => (file(), node()).prop_map(|(file, node)| ModelStep::StaleReceipt { file, node }),
        14 => Just(ModelStep::NoteCopied),
        6 => usual().prop_map(ModelStep::LoseStore),
        10 => Just(ModelStep::NoteLost),
        1 => (QUOTA_BYTES_MIN..4 * QUOTA_BYTES_MIN).prop_map(ModelStep::SetQuota),
        1 => Just(ModelStep::Rotate),
        6 => Just(ModelStep::Renew),
        1 => Just(ModelStep::Remove),
    ]
}

/// Generates single steps, and sequences that usually occur together. Without the sequences, few runs get from a loss to a
/// protected snapshot.
fn any_steps() -> impl Strategy<Value = Vec<ModelStep>> {
    let begin = ModelStep::BeginBackup { node: 1, bytes: 100 };
    let usual = prop::sample::select(vec![
        vec![begin, ModelStep::FinishBackup],
        vec![ModelStep::FetchAll { node: 2 }, ModelStep::FetchAll { node: 3 }, ModelStep::NoteCopied],
        vec![
            begin,
            ModelStep::LoseStore(1),
            ModelStep::NoteLost,
            ModelStep::FinishBackup,
            ModelStep::AllowPruning(PRUNING_MS_MAX),
        ],
    ]);
    prop::collection::vec(prop_oneof![4 => any_step().prop_map(|step| vec![step]), 1 => usual], 0..70)
        .prop_map(|all| all.concat())
}

#[derive(Clone, Debug)]
struct File {
    kind: FileKind,
    bytes: u32,
    stored_at: i64,
    deleted_at: Option<i64>,
    /// The nodes whose disks have the file.
    nodes: BTreeSet<u8>,
    /// The packs that the file names or needs.
    packs: BTreeSet<u16>,
}

impl File {
    fn is_in_use(&self, kind: FileKind) -> bool {
        self.kind == kind && self.deleted_at.is_none()
    }

    fn charge(&self) -> u64 {
        if self.kind == Lock { 0 } else { self.bytes.max(64 << 10).into() }
    }

    fn is_on_two_sites(&self) -> bool {
        let sites: BTreeSet<_> = self.nodes.iter().map(|node| SITES[usize::from(node - 1)]).collect();
        self.kind.is_small() || sites.len() >= 2
    }
}

#[derive(Default)]
struct Model {
    world: World,
    /// Keyed by serial, which counts the files that the repository has accepted.
    files: BTreeMap<u16, File>,
    next_serial: u16,
    /// Packs and index files that the leader has declared lost.
    lost: BTreeSet<u16>,
    /// The pack of the backup that is running, and all packs that its snapshot will need.
    running: Option<(u16, BTreeSet<u16>)>,
    directories: BTreeMap<u8, u8>,
    quota_bytes: u64,
    pruning_until: i64,
    removed_at: Option<i64>,
    rotations: u8,
    renewals: u32,
    is_expired: bool,
}

impl Model {
    fn new() -> Self {
        let directories = (1..=4).map(|node| (node, node)).collect();
        Self { world: world_with_computer(), directories, quota_bytes: QUOTA_BYTES, ..Self::default() }
    }

    /// The time of the next command.
    fn next_time(&self) -> i64 {
        self.world.now + 1_000
    }

    fn is_past_restore_window(&self, at: i64) -> bool {
        self.removed_at.is_some_and(|removed_at| at >= removed_at + 30 * DAY)
    }

    fn removal_rejection(&self) -> Option<Rejection> {
        self.removed_at.map(|_| Rejection::ComputerRemoved)
    }

    fn account_rejection(&self) -> Option<Rejection> {
        self.removal_rejection().or(self.is_expired.then_some(Rejection::AccountExpired))
    }

    fn in_use(&self, kind: FileKind) -> impl DoubleEndedIterator<Item = (u16, &File)> {
        self.files.iter().filter(move |(_, file)| file.is_in_use(kind)).map(|(serial, file)| (*serial, file))
    }

    fn pick(&self, choice: usize) -> Option<(u16, File)> {
        self.files.iter().nth(choice % self.files.len().max(1)).map(|(serial, file)| (*serial, file.clone()))
    }

    /// Sends a command, asserts that it gets exactly this rejection or none, and returns whether it succeeded.
    fn send(&mut self, command: Command, refusal: Option<Rejection>) -> bool {
        let found = match self.world.send(command.clone()) {
            Outcome::Rejected(rejection) => Some(rejection),
            _ => None,
        };
        assert_eq!(found, refusal, "{command:?}");
        refusal.is_none()
    }

    fn refuses_keys(&self) -> bool {
        self.in_use(Config).next().is_some() && self.next_time() >= self.pruning_until
    }

    fn store(&mut self, kind: FileKind, node: u8, bytes: u32, packs: BTreeSet<u16>) -> Option<u16> {
        let (serial, stored_at) = (self.next_serial, self.next_time());
        let file = File { kind, bytes, stored_at, deleted_at: None, nodes: [node].into(), packs };
        let used_bytes: u64 = self.files.values().map(File::charge).sum();
        let refusal = self.account_rejection().or(match kind {
            Config if self.in_use(Config).next().is_some() => Some(Rejection::AppendOnly),
            _ if kind != Lock && used_bytes + file.charge() > self.quota_bytes => Some(Rejection::QuotaFull),
            Key if self.refuses_keys() => Some(Rejection::AppendOnly),
            _ => None,
        });
        let command = store_at(kind, serial, bytes, node, self.directories[&node]);
        self.send(Command::StoreBackupFile(Box::new(command)), refusal).then(|| {
            self.files.insert(serial, file);
            self.next_serial += 1;
            serial
        })
    }

    fn store_again(&mut self, serial: u16, file: File) {
        let is_refused = file.kind == Config || file.kind == Key && file.deleted_at.is_some() && self.refuses_keys();
        let refusal = self.account_rejection().or(is_refused.then_some(Rejection::AppendOnly));
        let command = store_at(file.kind, serial, file.bytes, 1, self.directories[&1]);
        if self.send(Command::StoreBackupFile(Box::new(command)), refusal) {
            self.files.insert(serial, File { deleted_at: None, ..file });
        }
    }

    fn delete(&mut self, serial: u16) {
        let (kind, at) = (self.files[&serial].kind, self.next_time());
        let is_allowed = kind == Lock || kind != Config && at < self.pruning_until;
        if !self.send(
            delete_file(kind, serial),
            self.account_rejection().or((!is_allowed).then_some(Rejection::AppendOnly)),
        ) {
            return;
        }
        self.running.take_if(|_| kind == Index);
        if kind == Lock {
            self.files.remove(&serial);
        } else {
            self.files.get_mut(&serial).unwrap().deleted_at.get_or_insert(at);
        }
    }

    fn undo(&mut self, since: i64) {
        let at = self.next_time();
        if self.send(
            restore_deleted(since),
            self.is_past_restore_window(at).then_some(Rejection::Unknown { what: ObjectKind::Computer }),
        ) {
            (self.removed_at, self.pruning_until) = (None, 0);
            for file in self.files.values_mut() {
                file.deleted_at.take_if(|deleted_at| *deleted_at >= since && at < *deleted_at + 30 * DAY);
            }
        }
    }

    /// Expires files as the leader does. The last command finds nothing, or deletes the computer.
    fn expire(&mut self) {
        while self.world.send(expire_files()) == confirmed(0) && self.exists() {}
        let (now, is_gone) = (self.world.now, self.is_past_restore_window(self.world.now));
        self.files.retain(|_, file| !is_gone && file.deleted_at.is_none_or(|deleted_at| now < deleted_at + 30 * DAY));
        assert_eq!(self.exists(), !is_gone);
    }

    fn exists(&self) -> bool {
        repositories::computer(&self.world.rows, NAME).unwrap().is_some()
    }

    fn fetch(&mut self, serial: u16, node: u8) {
        let file = self.files.get_mut(&serial).unwrap();
        if !file.kind.is_small() && !file.nodes.is_empty() {
            file.nodes.insert(node);
            let receipt = receipt_of(serial, file.bytes, node, self.directories[&node]);
            self.send(put_receipts(&[receipt]), None);
        }
    }

    fn note_lost(&mut self) {
        let nowhere = self.files.iter().filter(|(_, file)| !file.kind.is_small() && file.nodes.is_empty());
        let serials: Vec<u16> = nowhere.map(|(serial, _)| *serial).take(LOST_FILES_MAX).collect();
        self.send(note_lost(serials.iter().copied().map(u64::from).collect()), None);
        for serial in serials {
            if self.files.remove(&serial).unwrap().kind != Snapshot {
                self.lost.insert(serial);
            }
        }
    }

    fn apply_step(&mut self, step: ModelStep) {
        match step {
            ModelStep::BeginBackup { node, bytes } => {
                let known: BTreeSet<u16> = self.in_use(Index).flat_map(|(_, index)| index.packs.clone()).collect();
                let pack = self.store(Pack, node, bytes, BTreeSet::new());
                self.running = pack.map(|pack| (pack, &known | &[pack].into()));
            }
            ModelStep::FinishBackup => {
                if let Some((pack, needed)) = self.running.take()
                    && self.store(Index, 1, 100, [pack].into()).is_some()
                {
                    self.store(Snapshot, 1, 100, needed);
                }
            }
            ModelStep::StoreSmall(kind) => drop(self.store(kind, 1, 100, BTreeSet::new())),
            ModelStep::Repeat(choice) => {
                self.pick(choice).into_iter().for_each(|(serial, file)| self.store_again(serial, file))
            }
            ModelStep::Delete(choice) => self.pick(choice).into_iter().for_each(|(serial, _)| self.delete(serial)),
            ModelStep::RebuildIndex(most) => {
                let old: Vec<u16> = self.in_use(Index).map(|(serial, _)| serial).take(most).collect();
                if self.store(Index, 1, 100, self.in_use(Pack).map(|(serial, _)| serial).collect()).is_some() {
                    old.into_iter().for_each(|serial| self.delete(serial));
                }
            }
            ModelStep::AllowPruning(for_ms) => {
                if self.send(allow_pruning(for_ms), self.removal_rejection()) {
                    (self.pruning_until, self.running) = (self.world.now + i64::from(for_ms), None);
                }
            }
            ModelStep::Undo { back_ms } => self.undo(self.world.now - back_ms),
            ModelStep::Wait(ms) => self.world.now += ms,
            ModelStep::Expire => self.expire(),
            ModelStep::Fetch { file, node } => {
                self.pick(file).into_iter().for_each(|(serial, _)| self.fetch(serial, node))
            }
            ModelStep::FetchAll { node } => {
                self.files.clone().into_keys().rev().for_each(|serial| self.fetch(serial, node))
            }
            ModelStep::StaleReceipt { file, node } => {
                if let Some((serial, file)) = self.pick(file).filter(|(_, file)| !file.kind.is_small()) {
                    let former = if self.directories[&node] == node { 255 } else { node };
                    let receipt = receipt_of(serial, file.bytes, node, former);
                    self.send(put_receipts(&[receipt]), Some(Rejection::StoreRefused));
                }
            }
            ModelStep::NoteCopied => {
                self.send(note_copied(), None);
                self.assert_the_newest_safe_snapshot_is_protected();
            }
            ModelStep::LoseStore(node) => {
                let directory = self.directories.values().max().unwrap() + 1;
                self.send(register_store(node, directory), None);
                self.directories.insert(node, directory);
                self.files.values_mut().for_each(|file| file.nodes.retain(|holder| *holder != node));
            }
            ModelStep::NoteLost => self.note_lost(),
            ModelStep::SetQuota(bytes) => {
                if self.send(set_quota(bytes), self.removal_rejection()) {
                    self.quota_bytes = bytes;
                }
            }
            ModelStep::Rotate => {
                (self.rotations, self.is_expired) = (self.rotations + 1, true);
                switch_to(&mut self.world, 1 + self.rotations);
                rewrap_all(&mut self.world);
            }
            ModelStep::Renew => {
                if self.send(renew_account(self.renewals + 2, 1 + u32::from(self.rotations)), self.removal_rejection())
                {
                    (self.renewals, self.is_expired) = (self.renewals + 1, false);
                }
            }
            ModelStep::Remove => {
                self.send(remove_computer(), None);
                self.removed_at.get_or_insert(self.world.now);
            }
        }
    }

    fn has_only_safe_files_up_to(&self, serial: u16) -> bool {
        self.files.range(..=serial).all(|(_, file)| file.is_on_two_sites())
    }

    fn assert_protected_snapshot_is_safe(&self) {
        let standing = backup_status(&self.world);
        let newest = self.in_use(Snapshot).next_back().map(|(_, file)| time(file.stored_at));
        assert_eq!((standing.last_backup, standing.is_expired), (newest, self.is_expired));
        assert_eq!(standing.state == ComputerBackupState::Removed, self.removed_at.is_some());
        assert!(
            standing.state != ComputerBackupState::Protected || newest.is_some() && standing.last_protected == newest
        );
        let Some(at) = standing.last_protected else { return };
        let (serial, snapshot) = self.in_use(Snapshot).find(|(_, file)| time(file.stored_at) == at).unwrap();
        assert!(self.has_only_safe_files_up_to(serial), "a file up to snapshot {serial} is not on two sites");
        assert!(snapshot.packs.is_disjoint(&self.lost), "snapshot {serial} needs a lost pack");
        for (serial, index) in self.in_use(Index) {
            assert!(index.packs.is_disjoint(&self.lost), "index {serial} names a lost pack");
        }
    }

    /// If nothing was lost, the rules must report exactly the newest safe snapshot, not just a conservative one.
    fn assert_the_newest_safe_snapshot_is_protected(&self) {
        let newest = self.in_use(Snapshot).rfind(|(serial, _)| self.has_only_safe_files_up_to(*serial));
        if self.lost.is_empty() {
            assert_eq!(backup_status(&self.world).last_protected, newest.map(|(_, file)| time(file.stored_at)));
        }
    }

    fn assert_listings_and_sums(&self) {
        let (view, row) = (&self.world.rows, computer_row(&self.world));
        for kind in FileKind::ALL {
            let listed = repositories::backup_files(view, row.id, kind, None, PAGE_ROWS_MAX).unwrap().into_iter();
            let listed = listed.map(|(name, row)| (name, row.number, row.bytes, row.deleted_at));
            let files = self.files.iter().filter(|(_, file)| file.kind == kind).map(|(&serial, file)| {
                (file_name(kind, serial), u64::from(serial), u64::from(file.bytes), file.deleted_at.map(time))
            });
            assert_eq!(Vec::from_iter(listed), Vec::from_iter(files));
        }
        let deleted = || self.files.values().filter(|file| file.deleted_at.is_some());
        assert_eq!(row.used_bytes, self.files.values().map(File::charge).sum());
        assert_eq!(
            (row.deleted_files, row.deleted_bytes),
            (deleted().count() as u64, deleted().map(File::charge).sum())
        );
        let is_over = |file: &File| file.deleted_at.is_some_and(|at| self.world.now >= at + 30 * DAY);
        let is_due = self.is_past_restore_window(self.world.now) || self.files.values().any(is_over);
        assert_eq!(is_expiry_due(view, &row, time(self.world.now)).unwrap(), is_due);
    }

    fn assert_store_totals(&self) {
        for node in 1..=4 {
            let (mut expected, mut received) = (ChunkTotals::default(), ChunkTotals::default());
            for file in self.files.values().filter(|file| !file.kind.is_small() && PLACEMENT.contains(&node)) {
                for sum in
                    [Some(&mut expected), file.nodes.contains(&node).then_some(&mut received)].into_iter().flatten()
                {
                    let bytes = sum.bytes + u64::from(file.bytes + FRAME_BYTES);
                    *sum = ChunkTotals { parts: sum.parts + 1, chunks: sum.chunks + 1, bytes };
                }
            }
            let store = rows::chunk_store(&self.world.rows, NodeId(node.into())).unwrap().unwrap();
            assert_eq!((store.expected, store.received), (expected, received), "node {node}");
        }
    }

    fn run(&mut self, steps: impl IntoIterator<Item = ModelStep>) {
        for step in steps {
            if self.exists() {
                self.apply_step(step);
                self.assert_store_totals();
            }
            if self.exists() {
                self.assert_listings_and_sums();
                self.assert_protected_snapshot_is_safe();
            }
        }
    }

    /// Follows the manual's recovery steps, which must end with a protected backup whatever came before.
    fn recover(&mut self) {
        self.run([
            ModelStep::Undo { back_ms: 0 },
            ModelStep::Renew,
            ModelStep::SetQuota(1 << 40),
            ModelStep::NoteLost,
            ModelStep::NoteLost,
        ]);
        self.run([ModelStep::AllowPruning(PRUNING_MS_MAX), ModelStep::RebuildIndex(usize::MAX)]);
        self.run([ModelStep::BeginBackup { node: 1, bytes: 100 }, ModelStep::FinishBackup]);
        self.run([ModelStep::FetchAll { node: 2 }, ModelStep::FetchAll { node: 3 }, ModelStep::NoteCopied]);
        if self.removed_at.is_none() {
            assert_eq!(
                (backup_status(&self.world).state, backup_status(&self.world).waiting_bytes),
                (ComputerBackupState::Protected, 0)
            );
        }
    }

    /// Only the tombstones of the computer's chunks stay, until the nodes have deleted the chunks.
    fn assert_a_removal_leaves_no_row(&mut self) {
        self.run([ModelStep::Remove, ModelStep::Wait(30 * DAY), ModelStep::Expire]);
        for serial in 0..self.next_serial {
            self.world.send(Command::DropPart(DropPart { upload: upload_of(serial), part: 0 }));
        }
        let is_ours = |first: &u8| {
            (prefix::COMPUTER..=prefix::REPOSITORY_SERVER).contains(first)
                || (prefix::UPLOAD..=prefix::EXPECTED).contains(first) && *first != prefix::TOMBSTONE
        };
        let left: Vec<u8> = self.world.rows.rows().keys().map(|key| key[0]).filter(is_ours).collect();
        assert!(left.is_empty(), "rows of these kinds are left: {left:02x?}");
    }
}

proptest! {
    // Set PROPTEST_RNG_SEED and PROPTEST_CASES to try other runs.
    #![proptest_config(ProptestConfig {
        cases: 200,
        rng_seed: proptest::test_runner::RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn a_protected_snapshot_is_on_two_sites_and_relies_on_no_lost_pack(steps in any_steps()) {
        let mut model = Model::new();
        model.run(steps);
        model.recover();
        model.assert_a_removal_leaves_no_row();
    }
}
