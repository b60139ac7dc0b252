//! The key store of a locked server: its key files, encrypted on the disk and decrypted only in memory
//! (docs/decisions/security.md).
//!
//! ```text
//! /etc/plantao/lock/box, box2     two copies of the encrypted key store
//! /etc/plantao/lock/memory ─────► /run/plantao-keys/open         present while unlocked; decrypts the key store
//! /etc/plantao/keys/root.key ───► /run/plantao-keys/USER/NAME    one for each stored file
//! ```
//! No process holds any state, so the service and the commands may stop at any time. A file lock serialises them. All calls
//! block.

pub(super) mod card;
mod files;
mod memory;
mod routers;
mod sealed;

pub(super) use files::Owner;
pub(super) use sealed::{Contents, Opener, SealedBox, Stage};

use anyhow::{Context as _, ensure};
use minicbor::{Decode, Encode};
use plantao_client::lock::KeyFolder;
use plantao_message::{Phrase, text};
use plantao_node_base::entropy::{SystemEntropy, random};
use plantao_node_store::crypto::RecoveryPhrase;
use plantao_node_store::storage::fs::{create_dir_durably, read_bounded, write_durably};
use std::fs::{self, File};
use std::path::{Path, PathBuf};

const COPIES: [&str; 2] = ["box", "box2"];
const BOX_BYTES_MAX: u64 = 16 << 20;
const CLOSED: Phrase = Phrase("server-server-locked");

/// The location of a server's key store.
#[derive(Clone)]
pub(super) struct KeyBox {
    directory: PathBuf,
    pub(super) folder: KeyFolder,
}

/// The content of the in-memory file `open`, which exists while the key store is unlocked.
#[derive(Encode, Decode)]
struct Opening {
    #[n(0)]
    id: u64,
    #[cbor(n(1), with = "minicbor::bytes")]
    secret: [u8; 32],
}

/// An unlocked key store. This value holds the file lock, so no other process uses the key store meanwhile.
pub(super) struct OpenBox<'a> {
    place: &'a KeyBox,
    pub(super) sealed: SealedBox,
    pub(super) contents: Contents,
    /// A random id of the current unlock. It changes when the server is unlocked after a power cut.
    pub(super) opening: u64,
    _turn: File,
}

/// Refuses unencrypted swap, through which keys in memory would reach the disk. Swap that only the next boot turns on counts too.
pub(super) fn check_swap() -> anyhow::Result<()> {
    check_active_swap()?;
    refuse_swap(&plantao_node_services::monitoring::findings::plain_swap_at_boot())
}

pub(super) fn check_active_swap() -> anyhow::Result<()> {
    refuse_swap(&plantao_node_services::monitoring::findings::plain_swap())
}

fn refuse_swap(plain: &[String]) -> anyhow::Result<()> {
    let swap = plain.join(", ");
    ensure!(swap.is_empty(), text!("server-swap-not-encrypted", swap));
    Ok(())
}

impl KeyBox {
    pub(super) fn directory(config_file: &Path) -> PathBuf {
        config_file.with_file_name("lock")
    }

    /// Finds the server's key store, or returns `None` if the server has no lock.
    pub(super) fn find(config_file: &Path) -> anyhow::Result<Option<Self>> {
        let directory = Self::directory(config_file);
        match directory.join("memory").read_link() {
            Ok(folder) => Ok(Some(Self { directory, folder: KeyFolder(folder) }).filter(Self::exists)),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error).context(Phrase("server-lock-needs-root")),
        }
    }

    /// Creates an empty key store, then reads it back from the disk and unlocks it with its unlock code.
    pub(super) fn create(
        config_file: &Path,
        folder: KeyFolder,
        card: &RecoveryPhrase,
        contents: &Contents,
    ) -> anyhow::Result<Self> {
        let place = Self { directory: Self::directory(config_file), folder };
        create_dir_durably(&place.directory)?;
        place.prepare_memory()?;
        // An earlier key store on this server may have left this file.
        let _ = fs::remove_file(place.opening_file());
        files::link(&place.directory.join("memory"), &place.folder.0)?;
        place.write(&SealedBox::new(card, contents)?)?;
        place.open_with(Opener::Card(card))?.context(sealed::DAMAGED)?;
        Ok(place)
    }

    pub(super) fn exists(&self) -> bool {
        COPIES.iter().any(|copy| self.directory.join(copy).exists())
    }

    pub(super) fn is_open(&self) -> bool {
        self.opening_file().exists()
    }

    /// Reads the encrypted key store from the disk. A thief could read the same.
    pub(super) fn read(&self) -> anyhow::Result<SealedBox> {
        let sound = |copy: &&str| SealedBox::decode(&read_bounded(&self.directory.join(copy), BOX_BYTES_MAX).ok()?);
        COPIES.iter().find_map(sound).context(sealed::DAMAGED)
    }

    /// Unlocks the key store and puts its files into memory, unless they are there. Returns `None` if `opener` is wrong. Writes
    /// nothing to the disk, which may be full.
    pub(super) fn open_with(&self, opener: Opener<'_>) -> anyhow::Result<Option<OpenBox<'_>>> {
        let turn = self.take_turn()?;
        let Some(contents) = self.read()?.open(opener)? else { return Ok(None) };
        if !self.is_open() {
            self.prepare_memory()?;
            contents.files.values().try_for_each(|file| file.put(&self.folder))?;
            let opening = Opening { id: u64::from_be_bytes(random(&SystemEntropy)), secret: contents.own_secret };
            write_durably(&self.opening_file(), &minicbor::to_vec(opening)?)?;
        }
        self.opened_in(turn).map(Some)
    }

    /// Returns the unlocked key store, and fails while it is locked.
    pub(super) fn opened(&self) -> anyhow::Result<OpenBox<'_>> {
        self.opened_in(self.take_turn()?)
    }

    fn opened_in(&self, turn: File) -> anyhow::Result<OpenBox<'_>> {
        let Opening { id, secret } = minicbor::decode(&fs::read(self.opening_file()).ok().context(CLOSED)?)?;
        let sealed = self.read()?;
        let contents = sealed.open(Opener::Memory(&secret))?.context(sealed::DAMAGED)?;
        Ok(OpenBox { place: self, sealed, contents, opening: id, _turn: turn })
    }

    /// Deletes the key store and its files in memory. The unlock service then exits.
    pub(super) fn remove(&self) -> std::io::Result<()> {
        fs::remove_dir_all(&self.directory)?;
        // If the folder is a mount point, it is emptied but cannot be removed.
        let _ = fs::remove_dir_all(&self.folder.0);
        Ok(())
    }

    fn write(&self, sealed: &SealedBox) -> anyhow::Result<()> {
        let bytes = sealed.encode();
        Ok(COPIES.iter().try_for_each(|copy| write_durably(&self.directory.join(copy), &bytes))?)
    }

    fn take_turn(&self) -> std::io::Result<File> {
        let directory = File::open(&self.directory)?;
        directory.lock().map(|()| directory)
    }

    fn opening_file(&self) -> PathBuf {
        self.folder.0.join("open")
    }
}

impl OpenBox<'_> {
    /// Locks the key store by emptying the folder in memory. The encrypted copies stay on the disk.
    pub(super) fn close(mut self) -> anyhow::Result<()> {
        if self.is_edited() {
            self.save()?;
        }
        fs::remove_file(self.place.opening_file())?;
        let users =
            fs::read_dir(&self.place.folder.0)?.flatten().map(|entry| entry.path()).filter(|path| path.is_dir());
        Ok(users.into_iter().try_for_each(fs::remove_dir_all)?)
    }

    /// Writes the key store to the disk, with the current content of the files in memory.
    pub(super) fn save(&mut self) -> anyhow::Result<()> {
        self.contents.files.values_mut().try_for_each(|file| file.refresh(&self.place.folder))?;
        self.sealed.fill(&self.contents)?;
        self.place.write(&self.sealed)
    }
}
