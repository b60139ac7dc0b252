//! The files and directories of one disk, both as programs see them and as a power cut would leave them.
//!
//! ```text
//! directory   live names ◄── create, rename, unlink ──► waiting, in order ──► fsync of the directory ──► kept names
//! file        content.rs; a sync of a file keeps its bytes, never its name
//! power cut   names := kept names, and none, the first few, or any of those that wait
//! ```
//! A change to two directories survives in both or in neither. No change survives without its directory's older changes.

use super::content::FileContent;
use super::{PowerCutReport, UnsyncedSurvivalPolicy};
use fuser::FileType;
use plantao_test_harness::seed::SeededRng;
use rustix::io::Errno;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// The inode number of the root directory.
pub(super) const ROOT_INODE: u64 = 1;

/// A directory entry: the inode number, whether it is a directory, and the name.
pub(super) type DirectoryEntry = (u64, bool, OsString);

/// The files and directories of one disk.
#[derive(Debug)]
pub(super) struct FileTree {
    backing_dir: PathBuf,
    inodes: BTreeMap<u64, Inode>,
    /// The unsynced directory changes, in order.
    unsynced: Vec<DirectoryChange>,
    /// The inode of each open file, by handle. A power cut invalidates all handles.
    open: BTreeMap<u64, u64>,
    /// The next inode or handle number. Numbers are never reused.
    next: u64,
    rng: SeededRng,
}

#[derive(Debug)]
struct Inode {
    mode: u32,
    modified_at: SystemTime,
    body: InodeBody,
}

#[derive(Debug)]
enum InodeBody {
    File(FileContent),
    Directory { live: DirectoryEntries, durable: DirectoryEntries },
}

type DirectoryEntries = BTreeMap<OsString, u64>;

/// A directory's entries as programs see them, or as a power cut would leave them.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Listing {
    Live,
    Durable,
}

/// The attributes of a file or a directory.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Attributes {
    pub(super) inode: u64,
    pub(super) is_directory: bool,
    pub(super) mode: u32,
    pub(super) length: u64,
    pub(super) modified_at: SystemTime,
}

/// A change to directory entries.
#[derive(Clone, Debug)]
enum DirectoryChange {
    Set { directory: u64, name: OsString, inode: u64 },
    Remove { directory: u64, name: OsString },
    Move { from: u64, name: OsString, to: u64, new_name: OsString, inode: u64 },
}

impl DirectoryChange {
    fn directories(&self) -> [u64; 2] {
        match self {
            Self::Set { directory, .. } | Self::Remove { directory, .. } => [*directory; 2],
            Self::Move { from, to, .. } => [*from, *to],
        }
    }

    const fn inode(&self) -> Option<u64> {
        match self {
            Self::Set { inode, .. } | Self::Move { inode, .. } => Some(*inode),
            Self::Remove { .. } => None,
        }
    }
}

impl FileTree {
    /// Creates an empty store that keeps its backing files in `backing_dir`, which must exist and be empty.
    pub(super) fn new(backing_dir: PathBuf, seed: u64) -> Self {
        let body = InodeBody::Directory { live: DirectoryEntries::new(), durable: DirectoryEntries::new() };
        let root = Inode { mode: 0o700, modified_at: SystemTime::now(), body };
        let inodes = BTreeMap::from([(ROOT_INODE, root)]);
        let rng = SeededRng::new(seed, 0x00d1_5c00);
        Self { backing_dir, inodes, unsynced: Vec::new(), open: BTreeMap::new(), next: ROOT_INODE + 1, rng }
    }

    fn next_number(&mut self) -> u64 {
        self.next += 1;
        self.next - 1
    }

    fn inode(&self, inode: u64) -> Result<&Inode, Errno> {
        self.inodes.get(&inode).ok_or(Errno::NOENT)
    }

    fn live_entries(&self, directory: u64) -> Result<&DirectoryEntries, Errno> {
        match &self.inode(directory)?.body {
            InodeBody::Directory { live, .. } => Ok(live),
            InodeBody::File(_) => Err(Errno::NOTDIR),
        }
    }

    fn content_mut(&mut self, inode: u64) -> Result<&mut FileContent, Errno> {
        let entry = self.inodes.get_mut(&inode).ok_or(Errno::NOENT)?;
        match &mut entry.body {
            InodeBody::File(content) => {
                entry.modified_at = SystemTime::now();
                Ok(content)
            }
            InodeBody::Directory { .. } => Err(Errno::ISDIR),
        }
    }

    fn inode_of_handle(&self, handle: u64) -> Result<u64, Errno> {
        // An unknown handle was opened before a power cut.
        self.open.get(&handle).copied().ok_or(Errno::IO)
    }

    /// Looks up `name` in `directory`.
    pub(super) fn look_up(&self, directory: u64, name: &OsStr) -> Result<Attributes, Errno> {
        self.attributes(*self.live_entries(directory)?.get(name).ok_or(Errno::NOENT)?)
    }

    pub(super) fn attributes(&self, inode: u64) -> Result<Attributes, Errno> {
        let entry = self.inode(inode)?;
        let (is_directory, length) = match &entry.body {
            InodeBody::File(content) => (false, content.length()),
            InodeBody::Directory { .. } => (true, 0),
        };
        Ok(Attributes { inode, is_directory, mode: entry.mode, length, modified_at: entry.modified_at })
    }

    pub(super) fn list_directory(&self, directory: u64) -> Result<Vec<DirectoryEntry>, Errno> {
        let names = self.live_entries(directory)?.iter();
        names.map(|(name, inode)| Ok((*inode, self.attributes(*inode)?.is_directory, name.clone()))).collect()
    }

    /// Permission changes are durable at once, because no fault targets them.
    pub(super) fn set_mode(&mut self, inode: u64, mode: u32) -> Result<(), Errno> {
        self.inodes.get_mut(&inode).ok_or(Errno::NOENT)?.mode = mode & 0o7777;
        Ok(())
    }

    /// Makes a directory change visible to programs. The change is not durable until a sync.
    fn stage_change(&mut self, change: DirectoryChange) {
        self.apply_change(&change, Listing::Live);
        self.unsynced.push(change);
    }

    fn apply_change(&mut self, change: &DirectoryChange, listing: Listing) {
        let mut with = |directory: u64, apply: &dyn Fn(&mut DirectoryEntries)| {
            if let Some(Inode { body: InodeBody::Directory { live, durable }, .. }) = self.inodes.get_mut(&directory) {
                apply(if listing == Listing::Durable { durable } else { live });
            }
        };
        match change {
            DirectoryChange::Set { directory, name, inode } => {
                with(*directory, &|names| {
                    names.insert(name.clone(), *inode);
                });
            }
            DirectoryChange::Remove { directory, name } => with(*directory, &|names| {
                names.remove(name);
            }),
            DirectoryChange::Move { from, name, to, new_name, inode } => {
                with(*from, &|names| {
                    names.remove(name);
                });
                with(*to, &|names| {
                    names.insert(new_name.clone(), *inode);
                });
            }
        }
    }

    /// Creates a file or a directory.
    pub(super) fn create(
        &mut self,
        directory: u64,
        name: &OsStr,
        mode: u32,
        kind: FileType,
    ) -> Result<Attributes, Errno> {
        if self.live_entries(directory)?.contains_key(name) {
            return Err(Errno::EXIST);
        }
        let inode = self.next_number();
        let body = if kind == FileType::Directory {
            InodeBody::Directory { live: DirectoryEntries::new(), durable: DirectoryEntries::new() }
        } else {
            InodeBody::File(FileContent::create(self.backing_dir.join(inode.to_string()))?)
        };
        self.inodes.insert(inode, Inode { mode: mode & 0o7777, modified_at: SystemTime::now(), body });
        self.stage_change(DirectoryChange::Set { directory, name: name.to_owned(), inode });
        self.attributes(inode)
    }

    /// Creates a hard link to a file.
    pub(super) fn link(&mut self, inode: u64, directory: u64, name: &OsStr) -> Result<Attributes, Errno> {
        if self.attributes(inode)?.is_directory {
            return Err(Errno::PERM);
        }
        if self.live_entries(directory)?.contains_key(name) {
            return Err(Errno::EXIST);
        }
        self.stage_change(DirectoryChange::Set { directory, name: name.to_owned(), inode });
        self.attributes(inode)
    }

    /// Unlinks a file or removes an empty directory.
    pub(super) fn remove(&mut self, directory: u64, name: &OsStr, kind: FileType) -> Result<(), Errno> {
        let entry = self.look_up(directory, name)?;
        self.check_replaceable(entry, kind == FileType::Directory)?;
        self.stage_change(DirectoryChange::Remove { directory, name: name.to_owned() });
        self.delete_unreferenced();
        Ok(())
    }

    fn check_replaceable(&self, entry: Attributes, by_directory: bool) -> Result<(), Errno> {
        match (entry.is_directory, by_directory) {
            (true, false) => Err(Errno::ISDIR),
            (false, true) => Err(Errno::NOTDIR),
            (true, true) if !self.live_entries(entry.inode)?.is_empty() => Err(Errno::NOTEMPTY),
            _ => Ok(()),
        }
    }

    /// Renames an entry. An existing target is replaced only if `may_replace` is set.
    pub(super) fn rename(
        &mut self,
        from: u64,
        name: &OsStr,
        to: u64,
        new_name: &OsStr,
        may_replace: bool,
    ) -> Result<(), Errno> {
        let moved = self.look_up(from, name)?;
        match self.look_up(to, new_name) {
            Ok(_) if !may_replace => return Err(Errno::EXIST),
            Ok(entry) if entry.inode == moved.inode => return Ok(()),
            Ok(entry) => self.check_replaceable(entry, moved.is_directory)?,
            Err(Errno::NOENT) => {}
            Err(error) => return Err(error),
        }
        let (name, new_name) = (name.to_owned(), new_name.to_owned());
        self.stage_change(DirectoryChange::Move { from, name, to, new_name, inode: moved.inode });
        self.delete_unreferenced();
        Ok(())
    }

    pub(super) fn open(&mut self, inode: u64) -> Result<u64, Errno> {
        if self.attributes(inode)?.is_directory {
            return Err(Errno::ISDIR);
        }
        let handle = self.next_number();
        self.open.insert(handle, inode);
        Ok(handle)
    }

    pub(super) fn close(&mut self, handle: u64) {
        if self.open.remove(&handle).is_some() {
            self.delete_unreferenced();
        }
    }

    pub(super) fn read(&self, handle: u64, offset: u64, count: u64) -> Result<Vec<u8>, Errno> {
        let inode = self.inode_of_handle(handle)?;
        match &self.inode(inode)?.body {
            InodeBody::File(content) => content.read(offset, count),
            InodeBody::Directory { .. } => Err(Errno::ISDIR),
        }
    }

    pub(super) fn write(&mut self, handle: u64, offset: u64, bytes: &[u8]) -> Result<(), Errno> {
        let inode = self.inode_of_handle(handle)?;
        self.content_mut(inode)?.write(offset, bytes)
    }

    pub(super) fn resize(&mut self, inode: u64, length: u64) -> Result<(), Errno> {
        self.content_mut(inode)?.resize(length)
    }

    /// Extends the file to at least `end` bytes.
    pub(super) fn allocate(&mut self, handle: u64, end: u64) -> Result<(), Errno> {
        let inode = self.inode_of_handle(handle)?;
        let content = self.content_mut(inode)?;
        content.resize(end.max(content.length()))
    }

    /// Makes a file's bytes survive a power cut. The file's name may still be lost.
    pub(super) fn sync(&mut self, handle: u64) -> Result<(), Errno> {
        let inode = self.inode_of_handle(handle)?;
        self.content_mut(inode)?.sync()
    }

    /// Models a failed sync: the file's unsynced changes are never written.
    pub(super) fn abandon_unsynced(&mut self, handle: u64) {
        if let Ok(content) = self.inode_of_handle(handle).and_then(|inode| self.content_mut(inode)) {
            content.abandon_unsynced();
        }
    }

    /// Makes a directory's entries survive a power cut, together with the older changes that they depend on.
    pub(super) fn sync_directory(&mut self, directory: u64) {
        let mut touched = BTreeSet::from([directory]);
        let mut chosen = Vec::new();
        for (index, change) in self.unsynced.iter().enumerate().rev() {
            if change.directories().iter().any(|directory| touched.contains(directory)) {
                touched.extend(change.directories());
                chosen.push(index);
            }
        }
        // A move pulls in only the older changes of its other directory. That directory's newer changes stay unsynced.
        chosen.reverse();
        for index in &chosen {
            let change = self.unsynced[*index].clone();
            self.apply_change(&change, Listing::Durable);
        }
        let mut index = 0;
        self.unsynced.retain(|_| {
            index += 1;
            chosen.binary_search(&(index - 1)).is_err()
        });
        self.delete_unreferenced();
    }

    /// Makes all changes so far survive a power cut.
    pub(super) fn sync_all(&mut self) -> Result<(), Errno> {
        for change in std::mem::take(&mut self.unsynced) {
            self.apply_change(&change, Listing::Durable);
        }
        for inode in self.inodes.values_mut() {
            if let InodeBody::File(content) = &mut inode.body {
                content.sync()?;
            }
        }
        self.delete_unreferenced();
        Ok(())
    }

    /// Returns the number of files with unsynced changes, the number of unsynced directory changes, and the unsynced bytes.
    pub(super) fn count_unsynced(&self) -> (usize, usize, u64) {
        let files = || {
            self.inodes.values().filter_map(|inode| match &inode.body {
                InodeBody::File(content) => Some(content),
                InodeBody::Directory { .. } => None,
            })
        };
        let unsynced = files().filter(|content| !content.is_synced()).count();
        (unsynced, self.unsynced.len(), files().map(FileContent::unsynced_bytes).sum())
    }

    /// Discards the unsynced changes, except those that `policy` lets survive, and closes all open files.
    pub(super) fn lose_power(&mut self, policy: UnsyncedSurvivalPolicy) -> Result<PowerCutReport, Errno> {
        let mut report = PowerCutReport::default();
        self.open.clear();
        for change in self.draw_surviving_changes(policy, &mut report) {
            self.apply_change(&change, Listing::Durable);
        }
        let rng = &mut self.rng;
        for inode in self.inodes.values_mut() {
            match &mut inode.body {
                InodeBody::File(content) => content.lose_power(policy, rng, &mut report)?,
                InodeBody::Directory { live, durable } => live.clone_from(durable),
            }
        }
        self.delete_unreferenced();
        Ok(report)
    }

    fn draw_surviving_changes(
        &mut self,
        policy: UnsyncedSurvivalPolicy,
        report: &mut PowerCutReport,
    ) -> Vec<DirectoryChange> {
        let mut unsynced = std::mem::take(&mut self.unsynced);
        let all = unsynced.len() as u64;
        match policy {
            UnsyncedSurvivalPolicy::Nothing => unsynced.clear(),
            UnsyncedSurvivalPolicy::Prefix => {
                let count = self.rng.next_below(all + 1);
                unsynced.truncate(usize::try_from(count).unwrap_or(0));
            }
            UnsyncedSurvivalPolicy::Any | UnsyncedSurvivalPolicy::Holes => {
                let mut closed_directories: BTreeSet<u64> = BTreeSet::new();
                unsynced.retain(|change| {
                    let directories = change.directories();
                    let is_kept = !directories.iter().any(|directory| closed_directories.contains(directory))
                        && self.rng.with_probability(70);
                    if !is_kept {
                        closed_directories.extend(directories);
                    }
                    is_kept
                });
            }
        }
        report.names_kept = unsynced.len() as u64;
        report.names_lost = all - report.names_kept;
        unsynced
    }

    /// Deletes the files that no name, unsynced change or open handle refers to.
    fn delete_unreferenced(&mut self) {
        let mut needed: BTreeSet<u64> = self.open.values().copied().collect();
        needed.extend(self.unsynced.iter().filter_map(DirectoryChange::inode));
        for inode in self.inodes.values() {
            if let InodeBody::Directory { live, durable } = &inode.body {
                needed.extend(live.values().chain(durable.values()));
            }
        }
        self.inodes.retain(|inode, entry| match &entry.body {
            InodeBody::File(content) if !needed.contains(inode) => {
                content.delete_backing_file();
                false
            }
            _ => true,
        });
    }

    /// Flips one bit in a random, fully synced file. Returns `false` if there is no such file with content.
    pub(super) fn flip_bit(&mut self) -> Result<bool, Errno> {
        let synced_files =
            self.inodes.iter().filter(|(_, inode)| matches!(&inode.body, InodeBody::File(it) if it.is_synced()));
        let synced_files: Vec<u64> = synced_files.map(|(inode, _)| *inode).collect();
        for _ in 0..synced_files.len() {
            let Some(inode) = self.rng.one_of(&synced_files) else { return Ok(false) };
            if let Some(Inode { body: InodeBody::File(content), .. }) = self.inodes.get(inode)
                && content.flip_bit(&mut self.rng)?
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Flips one bit in a read buffer. The stored data stays intact.
    pub(super) fn corrupt_buffer(&mut self, bytes: &mut [u8]) {
        let offset = self.rng.next_below(bytes.len() as u64);
        if let Some(byte) = usize::try_from(offset).ok().and_then(|offset| bytes.get_mut(offset)) {
            *byte ^= 1 << self.rng.next_below(8);
        }
    }

    /// Returns a random delay from `least` to `most` milliseconds.
    pub(super) fn draw_delay_ms(&mut self, least: u64, most: u64) -> u64 {
        least + self.rng.next_below(most.saturating_sub(least) + 1)
    }

    /// Exports everything that programs see into `directory` as plain files, and consumes the store.
    pub(super) fn export_to(mut self, directory: &Path) -> Result<(), Errno> {
        self.sync_all()?;
        self.export_directory(ROOT_INODE, directory)
    }

    fn export_directory(&self, from: u64, to: &Path) -> Result<(), Errno> {
        for (inode, is_directory, name) in self.list_directory(from)? {
            let path = to.join(name);
            match &self.inode(inode)?.body {
                InodeBody::File(content) => fs::hard_link(content.backing_path(), &path).map_err(|_| Errno::IO)?,
                InodeBody::Directory { .. } => {
                    debug_assert!(is_directory);
                    fs::create_dir(&path).map_err(|_| Errno::IO)?;
                    self.export_directory(inode, &path)?;
                }
            }
        }
        Ok(())
    }
}
