//! The content of one file: a backing file (the "object") with the bytes that are certain to survive a power cut, and the
//! unsynced changes in order. File names belong to `store.rs`.
//!
//! ```text
//! read       object ─► changes over it, in order
//! sync       changes ─► object
//! power cut  none, the first few, or any of them ─► object, torn at borders of sectors
//! ```

use super::{PowerCutReport, UnsyncedSurvivalPolicy};
use plantao_test_harness::seed::SeededRng;
use rustix::io::Errno;
use std::fs::{self, File, OpenOptions};
use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

/// A disk guarantees to write one sector atomically.
const SECTOR: u64 = 512;
/// Most file systems write one page at a time.
const PAGE: u64 = 4_096;
/// Beyond either limit, the older half of the unsynced changes is written back, as a kernel does with many dirty pages.
const UNSYNCED_BYTES_MAX: u64 = 16 << 20;
const UNSYNCED_CHANGES_MAX: usize = 8_192;

/// One file's bytes.
#[derive(Debug)]
pub(super) struct FileContent {
    backing_path: PathBuf,
    /// The length that programs see, including unsynced changes.
    length: u64,
    /// The length of the backing file.
    synced_length: u64,
    unsynced: Vec<UnsyncedChange>,
    unsynced_bytes: u64,
}

#[derive(Debug)]
struct UnsyncedChange {
    change: ContentChange,
    /// A sync of this change failed. The operating system then treats it as clean and never writes it.
    is_dropped: bool,
}

#[derive(Debug)]
enum ContentChange {
    Write { offset: u64, bytes: Vec<u8> },
    Length(u64),
}

impl ContentChange {
    fn written_bytes(&self) -> u64 {
        match self {
            Self::Write { bytes, .. } => bytes.len() as u64,
            Self::Length(_) => 0,
        }
    }
}

/// Maps a real failure of the underlying disk, which is not an injected fault, to `EIO`.
fn to_errno(_: io::Error) -> Errno {
    Errno::IO
}

impl FileContent {
    /// Creates an empty file, backed by the new file `backing_path`.
    pub(super) fn create(backing_path: PathBuf) -> Result<Self, Errno> {
        File::create_new(&backing_path).map_err(to_errno)?;
        Ok(Self { backing_path, length: 0, synced_length: 0, unsynced: Vec::new(), unsynced_bytes: 0 })
    }

    /// Returns the length that programs see, including unsynced changes.
    pub(super) fn length(&self) -> u64 {
        self.length
    }

    pub(super) fn is_synced(&self) -> bool {
        self.unsynced.is_empty()
    }

    /// Returns the bytes of unsynced writes.
    pub(super) fn unsynced_bytes(&self) -> u64 {
        self.unsynced_bytes
    }

    /// Returns the path of the backing file, which holds the bytes that are certain to survive a power cut.
    pub(super) fn backing_path(&self) -> &Path {
        &self.backing_path
    }

    /// Deletes the backing file, once nothing refers to this file.
    pub(super) fn delete_backing_file(&self) {
        // A failure only leaves a stray file on the underlying disk.
        let _ = fs::remove_file(&self.backing_path);
    }

    /// Reads at most `count` bytes from offset `offset`.
    pub(super) fn read(&self, offset: u64, count: u64) -> Result<Vec<u8>, Errno> {
        let end = offset.saturating_add(count).min(self.length);
        let Some(count) = end.checked_sub(offset).filter(|count| *count > 0) else { return Ok(Vec::new()) };
        let mut bytes = vec![0; usize::try_from(count).map_err(|_| Errno::INVAL)?];
        let synced_end = end.min(self.synced_length);
        if synced_end > offset {
            let part = &mut bytes[..usize::try_from(synced_end - offset).map_err(|_| Errno::INVAL)?];
            File::open(&self.backing_path).and_then(|file| file.read_exact_at(part, offset)).map_err(to_errno)?;
        }
        for UnsyncedChange { change, .. } in &self.unsynced {
            match change {
                ContentChange::Write { offset: from, bytes: new } => {
                    let first = (*from).max(offset);
                    let last = (from + new.len() as u64).min(end);
                    if first < last {
                        let index_of =
                            |position: u64, origin: u64| usize::try_from(position - origin).unwrap_or(usize::MAX);
                        bytes[index_of(first, offset)..index_of(last, offset)]
                            .copy_from_slice(&new[index_of(first, *from)..index_of(last, *from)]);
                    }
                }
                // A range that was truncated and then extended again reads as zeros.
                ContentChange::Length(length) if *length < end => {
                    let first = usize::try_from(length.saturating_sub(offset)).unwrap_or(usize::MAX);
                    bytes.iter_mut().skip(first).for_each(|byte| *byte = 0);
                }
                ContentChange::Length(_) => {}
            }
        }
        Ok(bytes)
    }

    /// Writes `bytes` at offset `offset`, unsynced.
    pub(super) fn write(&mut self, offset: u64, bytes: &[u8]) -> Result<(), Errno> {
        let end = offset.checked_add(bytes.len() as u64).ok_or(Errno::FBIG)?;
        self.length = self.length.max(end);
        self.push_unsynced(ContentChange::Write { offset, bytes: bytes.to_owned() })
    }

    /// Truncates or extends the file, unsynced.
    pub(super) fn resize(&mut self, length: u64) -> Result<(), Errno> {
        if length == self.length {
            return Ok(());
        }
        self.length = length;
        self.push_unsynced(ContentChange::Length(length))
    }

    fn push_unsynced(&mut self, change: ContentChange) -> Result<(), Errno> {
        self.unsynced_bytes += change.written_bytes();
        let is_dropped = false;
        self.unsynced.push(UnsyncedChange { change, is_dropped });
        if self.unsynced_bytes > UNSYNCED_BYTES_MAX || self.unsynced.len() > UNSYNCED_CHANGES_MAX {
            self.write_back(self.unsynced.len() / 2)?;
        }
        Ok(())
    }

    /// Makes the changes so far survive a power cut.
    pub(super) fn sync(&mut self) -> Result<(), Errno> {
        self.write_back(self.unsynced.len())
    }

    fn write_back(&mut self, count: usize) -> Result<(), Errno> {
        let mut backing = BackingFile::open(&self.backing_path, self.synced_length)?;
        let mut drained_bytes = 0;
        for unsynced in self.unsynced.iter_mut().take(count) {
            if !unsynced.is_dropped {
                backing.apply_change(&unsynced.change)?;
            }
        }
        self.synced_length = backing.length;
        // Changes dropped by a failed sync stay readable, as from the page cache. Later changes stay in the list too, because
        // they overlay those.
        let keep_from = self.unsynced.iter().position(|unsynced| unsynced.is_dropped).unwrap_or(count).min(count);
        for unsynced in self.unsynced.drain(..keep_from) {
            drained_bytes += unsynced.change.written_bytes();
        }
        for unsynced in self.unsynced.iter_mut().take(count - keep_from) {
            unsynced.is_dropped = true;
        }
        self.unsynced_bytes -= drained_bytes;
        Ok(())
    }

    /// Models a failed sync: the unsynced changes are never written, and the next sync reports success.
    pub(super) fn abandon_unsynced(&mut self) {
        for unsynced in &mut self.unsynced {
            unsynced.is_dropped = true;
        }
    }

    /// Discards the unsynced changes, except those that `policy` lets survive.
    pub(super) fn lose_power(
        &mut self,
        policy: UnsyncedSurvivalPolicy,
        rng: &mut SeededRng,
        report: &mut PowerCutReport,
    ) -> Result<(), Errno> {
        let unsynced = std::mem::take(&mut self.unsynced);
        self.unsynced_bytes = 0;
        let dropped_count = unsynced.iter().filter(|unsynced| unsynced.is_dropped).count() as u64;
        report.lost += dropped_count;
        let changes: Vec<ContentChange> =
            unsynced.into_iter().filter(|unsynced| !unsynced.is_dropped).map(|unsynced| unsynced.change).collect();
        if !changes.is_empty() {
            let mut backing = BackingFile::open(&self.backing_path, self.synced_length)?;
            match policy {
                UnsyncedSurvivalPolicy::Nothing => report.lost += changes.len() as u64,
                UnsyncedSurvivalPolicy::Prefix => backing.apply_random_prefix(&changes, rng, report)?,
                UnsyncedSurvivalPolicy::Any | UnsyncedSurvivalPolicy::Holes => {
                    backing.apply_random_sectors(&changes, policy == UnsyncedSurvivalPolicy::Holes, rng, report)?
                }
            }
            self.synced_length = backing.length;
        }
        self.length = self.synced_length;
        Ok(())
    }

    /// Flips one bit of the synced bytes. Returns `false` if there are none.
    pub(super) fn flip_bit(&self, rng: &mut SeededRng) -> Result<bool, Errno> {
        if self.synced_length == 0 {
            return Ok(false);
        }
        let offset = rng.next_below(self.synced_length);
        let file = OpenOptions::new().read(true).write(true).open(&self.backing_path).map_err(to_errno)?;
        let mut byte = [0];
        file.read_exact_at(&mut byte, offset).map_err(to_errno)?;
        byte[0] ^= 1 << rng.next_below(8);
        file.write_all_at(&byte, offset).map_err(to_errno)?;
        Ok(true)
    }
}

/// The backing file, opened for writing.
struct BackingFile {
    file: File,
    length: u64,
}

impl BackingFile {
    fn open(path: &Path, length: u64) -> Result<Self, Errno> {
        Ok(Self { file: OpenOptions::new().write(true).open(path).map_err(to_errno)?, length })
    }

    fn apply_change(&mut self, change: &ContentChange) -> Result<(), Errno> {
        match change {
            ContentChange::Write { offset, bytes } => self.write_at(*offset, bytes),
            ContentChange::Length(length) => {
                self.file.set_len(*length).map_err(to_errno)?;
                self.length = *length;
                Ok(())
            }
        }
    }

    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> Result<(), Errno> {
        self.file.write_all_at(bytes, offset).map_err(to_errno)?;
        self.length = self.length.max(offset + bytes.len() as u64);
        Ok(())
    }

    /// Applies a random prefix of `changes`, and a part of the next write that ends at a sector boundary.
    fn apply_random_prefix(
        &mut self,
        changes: &[ContentChange],
        rng: &mut SeededRng,
        report: &mut PowerCutReport,
    ) -> Result<(), Errno> {
        let whole_count = usize::try_from(rng.next_below(changes.len() as u64 + 1)).unwrap_or(0);
        for change in &changes[..whole_count] {
            self.apply_change(change)?;
        }
        report.kept += whole_count as u64;
        report.lost += (changes.len() - whole_count) as u64;
        if let Some(ContentChange::Write { offset, bytes }) = changes.get(whole_count) {
            let end = (offset + rng.next_below(bytes.len() as u64 + 1)) / SECTOR * SECTOR;
            if let Some(part) = end.checked_sub(*offset).filter(|part| *part > 0) {
                self.write_at(*offset, &bytes[..usize::try_from(part).map_err(|_| Errno::INVAL)?])?;
                report.torn += 1;
            }
        }
        Ok(())
    }

    /// Keeps or loses each overwritten sector or page independently. Appended data survives as a prefix, unless `with_holes`.
    fn apply_random_sectors(
        &mut self,
        changes: &[ContentChange],
        with_holes: bool,
        rng: &mut SeededRng,
        report: &mut PowerCutReport,
    ) -> Result<(), Errno> {
        let unit = if rng.with_probability(50) { SECTOR } else { PAGE };
        let old_length = self.length;
        let ends = changes.iter().map(|change| match change {
            ContentChange::Write { offset, bytes } => offset + bytes.len() as u64,
            ContentChange::Length(_) => 0,
        });
        let farthest = ends.max().unwrap_or(0).max(old_length);
        // Appended data survives up to a sector or page boundary, or to its end.
        let surviving_end = old_length + rng.next_below(farthest - old_length + unit);
        let surviving_end =
            if surviving_end >= farthest { farthest } else { (surviving_end / unit * unit).max(old_length) };
        for change in changes {
            let (mut kept, mut lost) = (false, false);
            match change {
                ContentChange::Length(_) if rng.with_probability(50) => {
                    self.apply_change(change)?;
                    kept = true;
                }
                ContentChange::Length(_) => lost = true,
                ContentChange::Write { offset, bytes } => {
                    let mut position = *offset;
                    let end = offset + bytes.len() as u64;
                    while position < end {
                        let border = if position < old_length { old_length } else { u64::MAX };
                        let next = ((position / unit + 1) * unit).min(end).min(border);
                        let index_of = |position: u64| usize::try_from(position - offset).unwrap_or(usize::MAX);
                        let is_kept = if position < old_length || with_holes {
                            rng.with_probability(50)
                        } else {
                            next <= surviving_end
                        };
                        if is_kept {
                            self.write_at(position, &bytes[index_of(position)..index_of(next)])?;
                            kept = true;
                        } else {
                            lost = true;
                        }
                        position = next;
                    }
                }
            }
            match (kept, lost) {
                (true, true) => report.torn += 1,
                (true, false) => report.kept += 1,
                _ => report.lost += 1,
            }
        }
        if self.length < farthest && rng.with_probability(30) {
            let length = self.length + 1 + rng.next_below(farthest - self.length);
            self.apply_change(&ContentChange::Length(length))?;
        }
        Ok(())
    }
}
