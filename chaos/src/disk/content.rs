//! The content of one file: a backing file (the "object") with the bytes that are certain to survive a power cut, and the
//! unsynced changes in order. File names belong to `store.rs`.
//!
//! ```text
//! read       object ─► changes over it, in order
//! sync       changes ─► object
//! power cut  none, the first few, or any of them ─► object, torn at borders of sectors
//! ```

use super::{PowerCutReport, SurvivalPolicy};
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
    object: PathBuf,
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
    Write { at: u64, bytes: Vec<u8> },
    Length(u64),
}

impl ContentChange {
    fn size(&self) -> u64 {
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
    /// Creates an empty file, backed by the new file `object`.
    pub(super) fn create(object: PathBuf) -> Result<Self, Errno> {
        File::create_new(&object).map_err(to_errno)?;
        Ok(Self { object, length: 0, synced_length: 0, unsynced: Vec::new(), unsynced_bytes: 0 })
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
    pub(super) fn object(&self) -> &Path {
        &self.object
    }

    /// Deletes the backing file, once nothing refers to this file.
    pub(super) fn remove(&self) {
        // A failure only leaves a stray file on the underlying disk.
        let _ = fs::remove_file(&self.object);
    }

    /// Reads at most `count` bytes from offset `at`.
    pub(super) fn read(&self, at: u64, count: u64) -> Result<Vec<u8>, Errno> {
        let end = at.saturating_add(count).min(self.length);
        let Some(count) = end.checked_sub(at).filter(|count| *count > 0) else { return Ok(Vec::new()) };
        let mut bytes = vec![0; usize::try_from(count).map_err(|_| Errno::INVAL)?];
        let below_end = end.min(self.synced_length);
        if below_end > at {
            let part = &mut bytes[..usize::try_from(below_end - at).map_err(|_| Errno::INVAL)?];
            File::open(&self.object).and_then(|file| file.read_exact_at(part, at)).map_err(to_errno)?;
        }
        for UnsyncedChange { change, .. } in &self.unsynced {
            match change {
                ContentChange::Write { at: from, bytes: new } => {
                    let first = (*from).max(at);
                    let last = (from + new.len() as u64).min(end);
                    if first < last {
                        let of = |place: u64, origin: u64| usize::try_from(place - origin).unwrap_or(usize::MAX);
                        bytes[of(first, at)..of(last, at)].copy_from_slice(&new[of(first, *from)..of(last, *from)]);
                    }
                }
                // A range that was truncated and then extended again reads as zeros.
                ContentChange::Length(length) if *length < end => {
                    let first = usize::try_from(length.saturating_sub(at)).unwrap_or(usize::MAX);
                    bytes.iter_mut().skip(first).for_each(|byte| *byte = 0);
                }
                ContentChange::Length(_) => {}
            }
        }
        Ok(bytes)
    }

    /// Writes `bytes` at offset `at`, unsynced.
    pub(super) fn write(&mut self, at: u64, bytes: &[u8]) -> Result<(), Errno> {
        let end = at.checked_add(bytes.len() as u64).ok_or(Errno::FBIG)?;
        self.length = self.length.max(end);
        self.push_unsynced(ContentChange::Write { at, bytes: bytes.to_owned() })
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
        self.unsynced_bytes += change.size();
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
        let mut object = BackingFile::open(&self.object, self.synced_length)?;
        let mut gone = 0;
        for unsynced in self.unsynced.iter_mut().take(count) {
            if !unsynced.is_dropped {
                object.apply(&unsynced.change)?;
            }
        }
        self.synced_length = object.length;
        // Changes dropped by a failed sync stay readable, as from the page cache. Later changes stay in the list too, because
        // they overlay those.
        let keep_from = self.unsynced.iter().position(|unsynced| unsynced.is_dropped).unwrap_or(count).min(count);
        for unsynced in self.unsynced.drain(..keep_from) {
            gone += unsynced.change.size();
        }
        for unsynced in self.unsynced.iter_mut().take(count - keep_from) {
            unsynced.is_dropped = true;
        }
        self.unsynced_bytes -= gone;
        Ok(())
    }

    /// Models a failed sync: the unsynced changes are never written, and the next sync reports success.
    pub(super) fn drop_unsynced(&mut self) {
        for unsynced in &mut self.unsynced {
            unsynced.is_dropped = true;
        }
    }

    /// Discards the unsynced changes, except those that `policy` lets survive.
    pub(super) fn lose_power(
        &mut self,
        policy: SurvivalPolicy,
        rng: &mut SeededRng,
        cut: &mut PowerCutReport,
    ) -> Result<(), Errno> {
        let unsynced = std::mem::take(&mut self.unsynced);
        self.unsynced_bytes = 0;
        let given_up = unsynced.iter().filter(|unsynced| unsynced.is_dropped).count() as u64;
        cut.lost += given_up;
        let changes: Vec<ContentChange> =
            unsynced.into_iter().filter(|unsynced| !unsynced.is_dropped).map(|unsynced| unsynced.change).collect();
        if !changes.is_empty() {
            let mut object = BackingFile::open(&self.object, self.synced_length)?;
            match policy {
                SurvivalPolicy::Nothing => cut.lost += changes.len() as u64,
                SurvivalPolicy::Prefix => object.apply_random_prefix(&changes, rng, cut)?,
                SurvivalPolicy::Any => object.apply_random_sectors(&changes, false, rng, cut)?,
                SurvivalPolicy::Holes => object.apply_random_sectors(&changes, true, rng, cut)?,
            }
            self.synced_length = object.length;
        }
        self.length = self.synced_length;
        Ok(())
    }

    /// Flips one bit of the synced bytes. Returns `false` if there are none.
    pub(super) fn flip_bit(&self, rng: &mut SeededRng) -> Result<bool, Errno> {
        if self.synced_length == 0 {
            return Ok(false);
        }
        let at = rng.below(self.synced_length);
        let file = OpenOptions::new().read(true).write(true).open(&self.object).map_err(to_errno)?;
        let mut byte = [0];
        file.read_exact_at(&mut byte, at).map_err(to_errno)?;
        byte[0] ^= 1 << rng.below(8);
        file.write_all_at(&byte, at).map_err(to_errno)?;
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

    fn apply(&mut self, change: &ContentChange) -> Result<(), Errno> {
        match change {
            ContentChange::Write { at, bytes } => self.put(*at, bytes),
            ContentChange::Length(length) => {
                self.file.set_len(*length).map_err(to_errno)?;
                self.length = *length;
                Ok(())
            }
        }
    }

    fn put(&mut self, at: u64, bytes: &[u8]) -> Result<(), Errno> {
        self.file.write_all_at(bytes, at).map_err(to_errno)?;
        self.length = self.length.max(at + bytes.len() as u64);
        Ok(())
    }

    /// Applies a random prefix of `changes`, and a part of the next write that ends at a sector boundary.
    fn apply_random_prefix(
        &mut self,
        changes: &[ContentChange],
        rng: &mut SeededRng,
        cut: &mut PowerCutReport,
    ) -> Result<(), Errno> {
        let whole = usize::try_from(rng.below(changes.len() as u64 + 1)).unwrap_or(0);
        for change in &changes[..whole] {
            self.apply(change)?;
        }
        cut.kept += whole as u64;
        cut.lost += (changes.len() - whole) as u64;
        if let Some(ContentChange::Write { at, bytes }) = changes.get(whole) {
            let end = (at + rng.below(bytes.len() as u64 + 1)) / SECTOR * SECTOR;
            if let Some(part) = end.checked_sub(*at).filter(|part| *part > 0) {
                self.put(*at, &bytes[..usize::try_from(part).map_err(|_| Errno::INVAL)?])?;
                cut.torn += 1;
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
        cut: &mut PowerCutReport,
    ) -> Result<(), Errno> {
        let unit = if rng.percent(50) { SECTOR } else { PAGE };
        let was = self.length;
        let ends = changes.iter().map(|change| match change {
            ContentChange::Write { at, bytes } => at + bytes.len() as u64,
            ContentChange::Length(_) => 0,
        });
        let farthest = ends.max().unwrap_or(0).max(was);
        // Appended data survives up to a sector or page boundary, or to its end.
        let reached = was + rng.below(farthest - was + unit);
        let reached = if reached >= farthest { farthest } else { (reached / unit * unit).max(was) };
        for change in changes {
            let (mut kept, mut lost) = (false, false);
            match change {
                ContentChange::Length(_) if rng.percent(50) => {
                    self.apply(change)?;
                    kept = true;
                }
                ContentChange::Length(_) => lost = true,
                ContentChange::Write { at, bytes } => {
                    let mut place = *at;
                    let end = at + bytes.len() as u64;
                    while place < end {
                        let border = if place < was { was } else { u64::MAX };
                        let next = ((place / unit + 1) * unit).min(end).min(border);
                        let of = |place: u64| usize::try_from(place - at).unwrap_or(usize::MAX);
                        let is_kept = if place < was || with_holes { rng.percent(50) } else { next <= reached };
                        if is_kept {
                            self.put(place, &bytes[of(place)..of(next)])?;
                            kept = true;
                        } else {
                            lost = true;
                        }
                        place = next;
                    }
                }
            }
            match (kept, lost) {
                (true, true) => cut.torn += 1,
                (true, false) => cut.kept += 1,
                _ => cut.lost += 1,
            }
        }
        if self.length < farthest && rng.percent(30) {
            let length = self.length + 1 + rng.below(farthest - self.length);
            self.apply(&ContentChange::Length(length))?;
        }
        Ok(())
    }
}
