//! The files in a key store: how each is put into memory, saved back to the key store, and removed from the disk.
//!
//! Root works here in folders that other users own, so nothing follows a symlink or reuses a file.

use super::UnlockedKeyStore;
use anyhow::{Context as _, ensure};
use minicbor::{Decode, Encode};
use plantao_net::system::key_store::KeyFolder;
use plantao_node_store::storage::fs::{create_dir_durably, rename_durably};
use plantao_text::{Phrase, text};
use rustix::fs::{Mode, OFlags};
use std::fs::{self, File, Permissions};
use std::io::{self, Read as _, Write as _};
use std::os::unix::fs::{
    FileExt as _, MetadataExt as _, OpenOptionsExt as _, PermissionsExt as _, fchown, lchown, symlink,
};
use std::path::{Path, PathBuf};

const FILES_MAX: usize = 64;
const FILE_BYTES_MAX: u64 = 64 << 10;

/// Who may read a file.
#[derive(Clone, Copy, Encode, Decode)]
pub(crate) struct FileOwnership {
    #[n(0)]
    pub(crate) user: u32,
    #[n(1)]
    pub(crate) group: u32,
    #[n(2)]
    pub(crate) mode: u32,
}

#[derive(Encode, Decode)]
pub(crate) struct KeyStoreFile {
    #[n(0)]
    name: String,
    #[n(1)]
    owner: FileOwnership,
    #[cbor(n(2), with = "minicbor::bytes")]
    bytes: Vec<u8>,
    /// The content of `NAME.next`, which is about to replace this file.
    #[cbor(n(3), with = "minicbor::bytes")]
    next: Option<Vec<u8>>,
}

impl FileOwnership {
    pub(crate) fn of(path: &Path) -> io::Result<Self> {
        path.metadata().map(|file| Self { user: file.uid(), group: file.gid(), mode: file.mode() & 0o777 })
    }

    /// Replaces the file atomically and durably.
    pub(crate) fn write_atomically(self, path: &Path, bytes: &[u8]) -> anyhow::Result<()> {
        let temporary = path.with_added_extension("new");
        let _ = fs::remove_file(&temporary);
        let mut file = File::options().write(true).create_new(true).mode(0o600).open(&temporary)?;
        fchown(&file, Some(self.user), Some(self.group))?;
        file.set_permissions(Permissions::from_mode(self.mode))?;
        file.write_all(bytes)?;
        file.sync_all()?;
        Ok(rename_durably(&temporary, path)?)
    }
}

impl KeyStoreFile {
    fn memory_path(&self, folder: &KeyFolder) -> PathBuf {
        folder.path.join(self.owner.user.to_string()).join(&self.name)
    }

    /// Writes the file to the folder in memory. The file itself appears last, because programs wait for it.
    pub(super) fn write_to_memory(&self, folder: &KeyFolder) -> anyhow::Result<()> {
        let of_user = folder.path.join(self.owner.user.to_string());
        fs::create_dir_all(&of_user)?;
        fs::set_permissions(&of_user, Permissions::from_mode(0o711))?;
        lchown(&of_user, Some(self.owner.user), None)?;
        self.write_to(&self.memory_path(folder))
    }

    fn write_to(&self, path: &Path) -> anyhow::Result<()> {
        self.next.iter().try_for_each(|next| self.owner.write_atomically(&path.with_added_extension("next"), next))?;
        self.owner.write_atomically(path, &self.bytes)
    }

    /// Reloads the content from the folder in memory. A file that was deleted or damaged there is put back, because the key store
    /// has its only copy.
    pub(super) fn reload_from_memory(&mut self, folder: &KeyFolder) -> anyhow::Result<()> {
        let place = self.memory_path(folder);
        // In this order, a rename between the two reads loses nothing.
        self.next = read(&place.with_added_extension("next")).ok();
        match read(&place) {
            Ok(bytes) => self.bytes = bytes,
            Err(_) => self.write_to_memory(folder)?,
        }
        Ok(())
    }
}

impl UnlockedKeyStore<'_> {
    /// Stores `bytes` in the key store, and then puts a symlink at `path`. A former file at `path` is overwritten with zeros.
    pub(crate) fn insert_file(&mut self, path: &Path, owner: FileOwnership, bytes: &[u8]) -> anyhow::Result<()> {
        ensure!(self.contents.files.len() < FILES_MAX, Phrase("server-key-store-holds-at-most"));
        let name = blake3::hash(path.as_os_str().as_encoded_bytes()).to_hex()[..16].to_owned();
        let file = KeyStoreFile { name, owner, bytes: bytes.to_vec(), next: None };
        let place = file.memory_path(&self.place.folder);
        file.write_to_memory(&self.place.folder)?;
        self.contents.files.insert(path.to_owned(), file);
        self.save()?;
        path.parent().filter(|parent| !parent.exists()).map(create_dir_durably).transpose()?;
        let former = open(path, OFlags::WRONLY);
        replace_with_symlink(path, &place)?;
        if let Ok(former) = former {
            former.write_all_at(&vec![0; former.metadata()?.len().min(FILE_BYTES_MAX) as usize], 0)?;
            former.sync_all()?;
        }
        Ok(())
    }

    /// Moves a file from the disk into the key store, unless it is already there.
    pub(crate) fn move_file_into_store(&mut self, path: &Path) -> anyhow::Result<()> {
        if KeyFolder::of_key_file(path).is_some() {
            return Ok(());
        }
        let bytes = read(path).with_context(|| text!("server-cannot-moved-into-memory", path))?;
        self.insert_file(path, FileOwnership::of(path)?, &bytes)
    }

    /// Writes every file back to the disk, even if its symlink is gone, because the key store may have its only copy.
    pub(crate) fn write_all_to_disk(&mut self) -> anyhow::Result<()> {
        self.save()?;
        let files_on_disk = self.files_on_disk();
        self.contents.files.iter().filter(|(path, _)| !files_on_disk.contains(path)).try_for_each(|(path, file)| {
            path.parent().map(fs::create_dir_all).transpose()?;
            file.write_to(path)
        })
    }

    /// Whether a file in memory differs from the key store, as after an editor has written through its symlink.
    pub(crate) fn has_edited_file(&self) -> bool {
        let mut files = self.contents.files.values();
        files.any(|file| !read(&file.memory_path(&self.place.folder)).is_ok_and(|bytes| bytes == file.bytes))
    }

    /// Returns the stored files whose symlink another program has replaced with a file on the disk.
    pub(crate) fn files_on_disk(&self) -> Vec<PathBuf> {
        let paths = self.contents.files.keys();
        paths.filter(|path| path.symlink_metadata().is_ok_and(|found| found.is_file())).cloned().collect()
    }
}

/// Atomically and durably replaces whatever is at `path` with a symlink to `target`.
pub(super) fn replace_with_symlink(path: &Path, target: &Path) -> anyhow::Result<()> {
    let temporary = path.with_added_extension("new");
    let _ = fs::remove_file(&temporary);
    symlink(target, &temporary)?;
    Ok(rename_durably(&temporary, path)?)
}

fn open(path: &Path, access: OFlags) -> io::Result<File> {
    Ok(rustix::fs::open(path, access | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC, Mode::empty())?.into())
}

fn read(path: &Path) -> anyhow::Result<Vec<u8>> {
    let found = path.symlink_metadata()?;
    let is_plain = found.is_file() && found.nlink() == 1 && found.len() <= FILE_BYTES_MAX;
    ensure!(is_plain, Phrase("server-must-plain-file"));
    let mut bytes = Vec::new();
    open(path, OFlags::RDONLY)?.take(FILE_BYTES_MAX).read_to_end(&mut bytes)?;
    Ok(bytes)
}
