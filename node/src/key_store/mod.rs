//! The key store of a locked server: its key files, encrypted on the disk and decrypted only in memory
//! (docs/decisions/security.md).
//!
//! ```text
//! /etc/plantao/lock/box, box2     two copies of the encrypted key store
//! /etc/plantao/lock/memory ─────► /run/plantao-keys/open         present while unlocked; decrypts the key store
//! /etc/plantao/keys/root.key ───► /run/plantao-keys/USER/NAME    one for each stored file
//! ```
//! While the key store is unlocked, `open` holds its current version, and the disk only follows. A restored copy of `/etc`
//! therefore does not bring back a former unlock code or former keys.
//!
//! No process holds any state, so the service and the commands may stop at any time. A file lock serialises them. All calls
//! block.

mod files;
mod format;
mod memory;
mod routers;
pub(super) mod unlock_code;

pub(super) use files::FileOwnership;
pub(super) use format::{EncryptedKeyStore, KeyStoreContents, LockingStage, UnlockSecret};

use anyhow::{Context as _, ensure};
use minicbor::bytes::ByteVec;
use minicbor::{Decode, Encode};
use plantao_net::system::key_store::KeyFolder;
use plantao_node_base::entropy::{SystemEntropy, random};
use plantao_node_store::crypto::RecoveryKey;
use plantao_node_store::storage::fs::{create_dir_durably, read_bounded, write_durably};
use plantao_text::{Phrase, text};
use std::fs::{self, File};
use std::path::{Path, PathBuf};

const COPY_FILE_NAMES: [&str; 2] = ["box", "box2"];
const FILE_BYTES_MAX: u64 = 16 << 20;
const LOCKED: Phrase = Phrase("server-server-locked");

/// The location of a server's key store.
#[derive(Clone)]
pub(super) struct KeyStore {
    directory: PathBuf,
    pub(super) folder: KeyFolder,
}

/// The content of the in-memory file `open`, which exists while the key store is unlocked.
#[derive(Encode, Decode)]
struct UnlockMarker {
    #[n(0)]
    id: u64,
    #[cbor(n(1), with = "minicbor::bytes")]
    secret: [u8; 32],
    /// The current encrypted key store. It is missing until the first use after an unlock.
    #[n(2)]
    current: Option<ByteVec>,
}

/// An unlocked key store. This value holds the file lock, so no other process uses the key store meanwhile.
pub(super) struct UnlockedKeyStore<'a> {
    place: &'a KeyStore,
    pub(super) sealed: EncryptedKeyStore,
    pub(super) contents: KeyStoreContents,
    /// A random id of the current unlock. It changes when the server is unlocked after a power cut.
    pub(super) unlock_id: u64,
    _guard: File,
}

/// Refuses unencrypted swap, through which keys in memory would reach the disk. Swap that only the next boot turns on counts too.
pub(super) fn refuse_unencrypted_swap() -> anyhow::Result<()> {
    check_active_swap()?;
    refuse_listed_swap_devices(&plantao_node_ops::health::findings::unencrypted_swap_at_boot())
}

pub(super) fn check_active_swap() -> anyhow::Result<()> {
    refuse_listed_swap_devices(&plantao_node_ops::health::findings::unencrypted_swap())
}

fn refuse_listed_swap_devices(plain: &[String]) -> anyhow::Result<()> {
    let swap = plain.join(", ");
    ensure!(swap.is_empty(), text!("server-swap-not-encrypted", swap));
    Ok(())
}

impl KeyStore {
    pub(super) fn directory(config_file: &Path) -> PathBuf {
        config_file.with_file_name("lock")
    }

    /// Finds the server's key store, or returns `None` if the server has no lock.
    pub(super) fn find(config_file: &Path) -> anyhow::Result<Option<Self>> {
        let directory = Self::directory(config_file);
        match directory.join("memory").read_link() {
            Ok(folder) => Ok(Some(Self { directory, folder: KeyFolder { path: folder } }).filter(Self::exists)),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error).context(Phrase("server-lock-needs-root")),
        }
    }

    /// Creates an empty key store, then reads it back from the disk and unlocks it with its unlock code.
    pub(super) fn create(
        config_file: &Path,
        folder: KeyFolder,
        unlock_code: &RecoveryKey,
        contents: &KeyStoreContents,
    ) -> anyhow::Result<Self> {
        let place = Self { directory: Self::directory(config_file), folder };
        create_dir_durably(&place.directory)?;
        place.create_memory_folder()?;
        // An earlier key store on this server may have left this file.
        let _ = fs::remove_file(place.marker_file());
        files::replace_with_symlink(&place.directory.join("memory"), &place.folder.path)?;
        place.write(&EncryptedKeyStore::new(unlock_code, contents)?)?;
        place.unlock_with(UnlockSecret::UnlockCode(unlock_code))?.context(format::DAMAGED)?;
        Ok(place)
    }

    pub(super) fn exists(&self) -> bool {
        COPY_FILE_NAMES.iter().any(|copy| self.directory.join(copy).exists())
    }

    pub(super) fn is_unlocked(&self) -> bool {
        self.marker_file().exists()
    }

    /// Reads the encrypted key store: from memory while it is unlocked, and otherwise from the disk, as a thief could.
    pub(super) fn read_encrypted(&self) -> anyhow::Result<EncryptedKeyStore> {
        if let Some(current) = self.current_in_memory() {
            return EncryptedKeyStore::decode(&current).context(format::DAMAGED);
        }
        let sound =
            |copy: &&str| EncryptedKeyStore::decode(&read_bounded(&self.directory.join(copy), FILE_BYTES_MAX).ok()?);
        COPY_FILE_NAMES.iter().find_map(sound).context(format::DAMAGED)
    }

    /// Unlocks the key store and puts its files into memory, unless they are there. Returns `None` if `unlock_secret` is wrong. Writes
    /// nothing to the disk, which may be full.
    pub(super) fn unlock_with(&self, unlock_secret: UnlockSecret<'_>) -> anyhow::Result<Option<UnlockedKeyStore<'_>>> {
        let guard = self.lock_directory()?;
        let Some(contents) = self.read_encrypted()?.decrypt_contents(unlock_secret)? else { return Ok(None) };
        if !self.is_unlocked() {
            self.create_memory_folder()?;
            contents.files.values().try_for_each(|file| file.write_to_memory(&self.folder))?;
            let id = u64::from_be_bytes(random(&SystemEntropy));
            self.write_marker(&UnlockMarker { id, secret: contents.own_secret, current: None })?;
        }
        self.open_already_unlocked(guard).map(Some)
    }

    /// Returns the unlocked key store, and fails while it is locked.
    pub(super) fn unlocked(&self) -> anyhow::Result<UnlockedKeyStore<'_>> {
        self.open_already_unlocked(self.lock_directory()?)
    }

    fn open_already_unlocked(&self, guard: File) -> anyhow::Result<UnlockedKeyStore<'_>> {
        let UnlockMarker { id, secret, current } = self.read_marker()?;
        let sealed = self.read_encrypted()?;
        let contents = sealed.decrypt_contents(UnlockSecret::Memory(&secret))?.context(format::DAMAGED)?;
        if current.is_none() {
            self.write_marker(&UnlockMarker { id, secret, current: Some(sealed.encode().into()) })?;
        }
        Ok(UnlockedKeyStore { place: self, sealed, contents, unlock_id: id, _guard: guard })
    }

    /// Whether the key store is unlocked, and a copy on the disk differs from it. Without the file lock, a write in progress counts.
    pub(super) fn has_outdated_copy(&self) -> bool {
        self.current_in_memory().is_some_and(|current| {
            !COPY_FILE_NAMES.iter().all(|copy| {
                read_bounded(&self.directory.join(copy), FILE_BYTES_MAX).is_ok_and(|bytes| bytes == current)
            })
        })
    }

    /// Deletes the key store and its files in memory. The unlock service then exits.
    pub(super) fn remove(&self) -> std::io::Result<()> {
        fs::remove_dir_all(&self.directory)?;
        // If the folder is a mount point, it is emptied but cannot be removed.
        let _ = fs::remove_dir_all(&self.folder.path);
        Ok(())
    }

    fn write(&self, sealed: &EncryptedKeyStore) -> anyhow::Result<()> {
        let bytes = sealed.encode();
        Ok(COPY_FILE_NAMES.iter().try_for_each(|copy| write_durably(&self.directory.join(copy), &bytes))?)
    }

    fn lock_directory(&self) -> std::io::Result<File> {
        let directory = File::open(&self.directory)?;
        directory.lock().map(|()| directory)
    }

    fn current_in_memory(&self) -> Option<Vec<u8>> {
        self.read_marker().ok()?.current.map(Vec::from)
    }

    fn read_marker(&self) -> anyhow::Result<UnlockMarker> {
        Ok(minicbor::decode(&fs::read(self.marker_file()).ok().context(LOCKED)?)?)
    }

    fn write_marker(&self, marker: &UnlockMarker) -> anyhow::Result<()> {
        Ok(write_durably(&self.marker_file(), &minicbor::to_vec(marker)?)?)
    }

    fn marker_file(&self) -> PathBuf {
        self.folder.path.join("open")
    }
}

impl UnlockedKeyStore<'_> {
    /// Locks the key store by emptying the folder in memory. The encrypted copies stay on the disk.
    pub(super) fn lock(mut self) -> anyhow::Result<()> {
        if self.has_edited_file() {
            self.save()?;
        }
        fs::remove_file(self.place.marker_file())?;
        let entries = fs::read_dir(&self.place.folder.path)?.flatten().map(|entry| entry.path());
        Ok(entries.filter(|path| path.is_dir()).try_for_each(fs::remove_dir_all)?)
    }

    /// Writes the key store to the disk, with the current content of the files in memory.
    pub(super) fn save(&mut self) -> anyhow::Result<()> {
        self.contents.files.values_mut().try_for_each(|file| file.reload_from_memory(&self.place.folder))?;
        self.sealed.encrypt_contents(&self.contents)?;
        // The disk comes first, so that a change that could not be written does not become current.
        self.place.write(&self.sealed)?;
        let current = Some(self.sealed.encode().into());
        self.place.write_marker(&UnlockMarker { id: self.unlock_id, secret: self.contents.own_secret, current })
    }

    /// Writes the key store to the disk if a copy there differs from it, as after a restore of `/etc`.
    pub(super) fn replace_outdated_copies(&mut self) -> anyhow::Result<()> {
        if self.place.has_outdated_copy() {
            let folder = self.place.directory.clone();
            self.save().with_context(|| text!("server-key-store-outdated", folder = folder.display()))?;
            tracing::warn!("the key store on the disk was not the current one, and has been replaced");
        }
        Ok(())
    }
}
