//! Searches files for patients' keys, as an attacker who has every secret would.
//!
//! It carves encrypted frames out of the raw bytes, so unlike an engine it also sees purged log records and overwritten values.

use plantao_client::Id;
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_ops::backup::archive::{ArchiveSecret, ArchiveSources, LostFilePolicy, create_scratch_store, replay};
use plantao_node_rules::codec;
use plantao_node_rules::rows::{KeyOwner, WrappedKey};
use plantao_node_rules::{ClusterId, ClusterTime, KeyId, PatientId, rows};
use plantao_node_store::crypto::archive_cipher::ArchiveKeys;
use plantao_node_store::crypto::frame::{ALGORITHM, MAGIC, OVERHEAD_BYTES};
use plantao_node_store::crypto::{
    DataKey, EpochKey, FrameKind, KeySlotFile, RecoveryKey, RootKey, SlotSecret, StorageCipher, compact_row_cipher,
    frame_key_id,
};
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::keyspaces::snapshot_part_context;
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_node_store::storage::state::StateStore;
use plantao_node_store::storage::state::row_cipher::RowCipher;
use plantao_node_store::storage::wal::payload_cipher::PayloadCipher;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tokio::task::block_in_place;

/// The key's id, its epoch and the frame's length precede the frame of a wrapped key within this many bytes.
const KEY_HEAD_BYTES: usize = 24;

/// The newest rows of an archive, and the secrets that its recovery key decrypts.
pub(super) struct DecryptedArchive {
    pub(super) cluster: ClusterId,
    pub(super) root: RootKey,
    pub(super) epoch: EpochKey,
    pub(super) state: Arc<dyn StateStore>,
    _scratch: tempfile::TempDir,
}

impl DecryptedArchive {
    pub(super) fn new(place: &Path, recovery_key: &Path) -> Self {
        Self::without_keys(place, recovery_key, &[])
    }

    /// Opens the archive as if an erasure list named these keys.
    pub(super) fn without_keys(place: &Path, recovery_key: &Path, keys: &[KeyId]) -> Self {
        let recovery_key = RecoveryKey::parse(fs::read_to_string(recovery_key).unwrap().trim()).unwrap();
        let (runtime, places) = (tokio::runtime::Handle::current(), [place.display().to_string()]);
        block_in_place(|| {
            let mut sources = ArchiveSources::open(
                runtime,
                &places,
                ArchiveSecret::RecoveryKey(recovery_key),
                LostFilePolicy::Refuse,
            )
            .unwrap();
            sources
                .erasures_mut()
                .verified
                .extend(keys.iter().map(|key| (*key, ClusterTime::saturating_from_millis(1))));
            let (cluster, scratch) = (sources.cluster(), tempfile::tempdir().unwrap());
            let state = create_scratch_store(scratch.path(), cluster).unwrap();
            replay(&sources, None, &*state, &|_| ()).unwrap();
            assert_eq!(sources.check_loss().unwrap(), []);
            let (root, number) =
                (RootKey::from_bytes(&sources.root_key().to_bytes()), rows::cluster(&state).unwrap().unwrap().epoch);
            let epoch =
                root.unwrap_epoch_key(cluster, number, &rows::epoch_key(&state, number).unwrap().unwrap()).unwrap();
            Self { cluster, root, epoch, state, _scratch: scratch }
        })
    }

    pub(super) fn wrapped_key(&self, owner: KeyOwner) -> WrappedKey {
        rows::data_key(&self.state, owner).unwrap().unwrap()
    }

    pub(super) fn key_of(&self, patient: Id) -> DataKey {
        self.epoch.unwrap_key(self.cluster, key_owner(patient), &self.wrapped_key(key_owner(patient))).unwrap()
    }
}

pub(super) fn key_owner(patient: Id) -> KeyOwner {
    KeyOwner::Patient(PatientId::from_bytes(*patient.as_bytes()))
}

/// One occurrence of a patient's key in a file.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct KeyOccurrence {
    /// The path relative to the searched directory.
    pub(super) file: PathBuf,
    pub(super) patient: Id,
    /// The id of the epoch key that wraps the found key.
    pub(super) wrapped_by: KeyId,
}

pub(super) struct KeySearch {
    wanted: Vec<(Id, KeyId)>,
    /// The length of the row of a patient's key, before encryption.
    row_bytes: usize,
    archive_keys: Vec<ArchiveKeys>,
}

impl KeySearch {
    /// Looks for the keys that these patients have in `opened`, under whatever epoch.
    pub(super) fn new(opened: &DecryptedArchive, patients: &[Id]) -> Self {
        Self {
            wanted: patients.iter().map(|patient| (*patient, opened.key_of(*patient).id())).collect(),
            row_bytes: codec::encode_row(&opened.wrapped_key(key_owner(patients[0]))).len() + 1,
            archive_keys: vec![ArchiveKeys::derive_from_root(&opened.root, opened.cluster)],
        }
    }

    /// Lets the search also decrypt the archive files of another root key.
    pub(super) fn add_root(&mut self, opened: &DecryptedArchive) {
        self.archive_keys.push(ArchiveKeys::derive_from_root(&opened.root, opened.cluster));
    }

    /// Searches a data directory. `node` is the directory with the node's key files.
    pub(super) fn search_node(&self, node: &Path, data: &Path) -> BTreeSet<KeyOccurrence> {
        let directory = DataDir::new(data);
        let NodeIdentity { cluster, node: id, .. } = NodeIdentity::load(&directory.identity_file()).unwrap();
        let secret: [u8; 32] = fs::read(node.join("keys/storage.key")).unwrap().try_into().unwrap();
        let slot = KeySlotFile::new(&directory.slots_dir(), "storage").load().unwrap().slot;
        let key = slot.unwrap_storage_key(cluster, id, &SlotSecret::Key(secret.into())).unwrap();
        self.search_directory(data, Some(&StorageCipher::new(key, cluster, id, &SystemEntropy)))
    }

    pub(super) fn search_disk(&self, disk: &Path) -> BTreeSet<KeyOccurrence> {
        self.search_directory(disk, None)
    }

    fn search_directory(&self, directory: &Path, storage: Option<&StorageCipher>) -> BTreeSet<KeyOccurrence> {
        let mut finds = BTreeSet::new();
        for path in files_below(directory) {
            // A running node may remove a file meanwhile.
            let Ok(bytes) = fs::read(&path) else { continue };
            let file = path.strip_prefix(directory).unwrap();
            for plaintext in self.decrypt_frames(file, &bytes, storage).iter().chain([&bytes]) {
                for at in frame_offsets(plaintext, FrameKind::WrappedDataKey) {
                    let head = &plaintext[at.saturating_sub(KEY_HEAD_BYTES)..at];
                    let is_named = |key: &KeyId| head.windows(16).any(|bytes| bytes == key.as_bytes());
                    for (patient, _) in self.wanted.iter().filter(|(_, key)| is_named(key)) {
                        let (wrapped_by, _) = frame_key_id(&plaintext[at..]).unwrap();
                        finds.insert(KeyOccurrence { file: file.to_owned(), patient: *patient, wrapped_by });
                    }
                }
            }
        }
        finds
    }

    /// Decrypts all frames of one file. A complete frame that cannot be decrypted fails the test, because it could hide a key.
    fn decrypt_frames(&self, file: &Path, bytes: &[u8], storage: Option<&StorageCipher>) -> Vec<Vec<u8>> {
        if bytes.starts_with(b"PLTARCH1") {
            let opened = self.archive_keys.iter().find_map(|keys| keys.decrypt_file(bytes));
            assert!(opened.is_some() || file.extension().is_some_and(|end| end == "partial"), "{file:?} does not open");
            return opened.iter().map(|plaintext| plaintext.to_vec()).collect();
        }
        let Some(storage) = storage else { return Vec::new() };
        let length_at = |at: usize| u32::from_be_bytes(bytes[at..at + 4].try_into().unwrap()) as usize;
        let mut plaintexts = Vec::new();
        if bytes.starts_with(b"PLTSNAP1") {
            for (at, part) in frame_offsets(bytes, FrameKind::StateRow).into_iter().zip(0..) {
                let Some(frame) = bytes.get(at..at + length_at(at - 4)) else { break };
                let context = snapshot_part_context(bytes[8..24].try_into().unwrap(), part);
                plaintexts.push(RowCipher::decrypt(storage, &context, frame).expect("a part of a snapshot opens"));
            }
            return plaintexts;
        }
        for at in frame_offsets(bytes, FrameKind::LogPayload) {
            // Before the frame: the index after its last entry (8 bytes), a tag, the count, the length and a check (4 each).
            let Some(frame) = bytes.get(at..at + length_at(at - 8)) else { break };
            let first = u64::from_be_bytes(bytes[at - 21..at - 13].try_into().unwrap()) - length_at(at - 12) as u64;
            plaintexts.push(PayloadCipher::decrypt(storage, first, frame).expect("a record of the log opens"));
        }
        let row_keys: Vec<_> =
            self.wanted.iter().map(|(patient, _)| rows::data_key_row_key(key_owner(*patient))).collect();
        let full = frame_offsets(bytes, FrameKind::StateRow).into_iter().map(|at| (at, OVERHEAD_BYTES));
        let light = (0..bytes.len())
            .filter(|at| bytes[*at] == compact_row_cipher::VERSION)
            .map(|at| (at, compact_row_cipher::OVERHEAD_BYTES));
        for frame in full.chain(light).filter_map(|(at, overhead)| bytes.get(at..at + self.row_bytes + overhead)) {
            plaintexts.extend(row_keys.iter().find_map(|key| RowCipher::decrypt(storage, key, frame).ok()));
        }
        plaintexts
    }
}

/// Returns the offsets at which frames of one kind begin.
fn frame_offsets(bytes: &[u8], kind: FrameKind) -> Vec<usize> {
    const BLOCK_BYTES: usize = 4096;
    let start = [MAGIC.as_slice(), &[ALGORITHM, kind as u8]].concat();
    // Skip blocks of zeros, because an engine's journal starts as 64 MiB of them.
    let blocks = bytes.chunks(BLOCK_BYTES).enumerate().filter(|(_, block)| **block != [0; BLOCK_BYTES]);
    let places = blocks.flat_map(|(nth, block)| nth * BLOCK_BYTES..nth * BLOCK_BYTES + block.len());
    places.filter(|at| bytes[*at] == MAGIC[0] && bytes[*at..].starts_with(&start)).collect()
}

/// Every file below a directory.
pub(super) fn files_below(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path());
    entries.flat_map(|path| if path.is_dir() { files_below(&path) } else { vec![path] }).collect()
}
