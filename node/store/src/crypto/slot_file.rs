//! Stores each slot in two files, so that neither a crash during a write nor one bad sector loses the slot.
//!
//! ```text
//! store: second copy ─ synced ─> first copy ─ synced          (an invalid or older copy goes first)
//! load:  both are read; the valid copy with the higher serial wins
//! ```
//!
//! A copy is overwritten in place. A replaced or deleted file would leave its blocks on the disk, and the unchanged key file
//! would still decrypt them. This module neither interprets nor decrypts a slot.

use super::slots::{KeySlot, SLOT_BYTES, SlotError};
use crate::storage::fs::{
    FsError, create_dir_durably, overwrite_in_place, read_bounded, remove_durably, write_durably,
};
use plantao_text::{Phrase, text};
use std::path::{Path, PathBuf};

/// The two files of a slot: `NAME.slot` and `NAME.slot2` in one directory.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct KeySlotFile {
    first: PathBuf,
    second: PathBuf,
}

/// A slot that was read from disk, and the state of its other copy.
#[derive(Clone, PartialEq, Eq)]
pub struct LoadedSlot {
    /// The newest valid copy.
    pub slot: KeySlot,
    /// If the other copy differs, calling [`KeySlotFile::store`] with the same slot repairs it.
    pub other: UnusedSlotCopyState,
}

/// The state of the copy that was not used.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum UnusedSlotCopyState {
    /// Both copies are identical.
    Same,
    /// The copy is older, because a crash came between the two writes. A secret that was meant to be replaced may still decrypt
    /// it.
    Older,
    Missing,
    /// The copy cannot be read or decoded.
    Damaged,
}

/// Why no slot could be read or written.
#[derive(Debug, thiserror::Error)]
pub enum SlotFileError {
    /// Neither copy exists.
    #[error("{}", text!("store-slot-file-missing", path))]
    Missing {
        /// Where the first copy would be.
        path: PathBuf,
    },
    /// No copy is valid. `source` says why a readable copy does not decode.
    #[error("{}", text!("store-slot-file-damaged", path))]
    NoValidCopy {
        /// The path of the first copy.
        path: PathBuf,
        source: SlotError,
    },
    /// Neither copy can be read.
    #[error("{}", text!("store-slot-file-read", path))]
    Read {
        /// The path of the first copy.
        path: PathBuf,
        source: FsError,
    },
    /// A copy could not be written. Either the old slot or the new slot remains valid.
    #[error("{}", text!("store-slot-file-write", path))]
    Write {
        /// The copy that was being written.
        path: PathBuf,
        source: FsError,
    },
}

impl SlotFileError {
    /// Returns advice for the operator.
    pub const fn help(&self) -> Phrase {
        match self {
            Self::Missing { .. } => Phrase("store-slot-file-fix-missing"),
            Self::NoValidCopy { .. } => Phrase("store-slot-file-fix-damaged"),
            Self::Read { .. } => Phrase("store-slot-file-fix-read"),
            Self::Write { .. } => Phrase("store-slot-file-fix-write"),
        }
    }
}

enum CopyState {
    Valid(KeySlot),
    Missing,
    Invalid(SlotError),
    Unreadable(FsError),
}

impl KeySlotFile {
    /// `name` is a plain word such as `root` or `storage`.
    pub fn new(directory: &Path, name: &str) -> Self {
        Self { first: directory.join(format!("{name}.slot")), second: directory.join(format!("{name}.slot2")) }
    }

    /// Returns the path of the first copy.
    pub fn path(&self) -> &Path {
        &self.first
    }

    /// Whether either copy exists, valid or not.
    pub fn exists(&self) -> bool {
        self.first.exists() || self.second.exists()
    }

    /// Writes both copies durably, and creates the directory if needed. Blocking. A crash at any point leaves at least one valid
    /// copy, old or new. After an error the caller cannot tell which.
    pub fn store(&self, slot: &KeySlot) -> Result<(), SlotFileError> {
        let bytes = slot.encode();
        if let Some(directory) = self.first.parent() {
            create_dir_durably(directory).map_err(|source| SlotFileError::Write { path: directory.into(), source })?;
        }
        // A crash may tear the copy being written, so overwrite the current copy only after the other copy is durable.
        let first_is_current = matches!((read_copy(&self.first), self.load()), (CopyState::Valid(first), Ok(newest)) if first == newest.slot);
        for path in if first_is_current { [&self.second, &self.first] } else { [&self.first, &self.second] } {
            overwrite_copy(path, &bytes).map_err(|source| SlotFileError::Write { path: path.clone(), source })?;
        }
        Ok(())
    }

    /// Overwrites both copies, and removes them durably. Blocking.
    pub fn remove(&self) -> Result<(), FsError> {
        [&self.second, &self.first].into_iter().try_for_each(|path| {
            overwrite_with_zeros(path);
            remove_durably(path)
        })
    }

    /// Reads both copies and returns the newest valid one. Blocking; writes nothing.
    pub fn load(&self) -> Result<LoadedSlot, SlotFileError> {
        use CopyState::{Invalid, Missing, Unreadable, Valid};
        let path = || self.first.clone();
        let loaded = |slot, other| Ok(LoadedSlot { slot, other });
        match (read_copy(&self.first), read_copy(&self.second)) {
            (Valid(first), Valid(second)) if first == second => loaded(first, UnusedSlotCopyState::Same),
            (Valid(first), Valid(second)) => {
                let newer = if second.owner().serial > first.owner().serial { second } else { first };
                loaded(newer, UnusedSlotCopyState::Older)
            }
            (Valid(slot), Missing) | (Missing, Valid(slot)) => loaded(slot, UnusedSlotCopyState::Missing),
            (Valid(slot), _) | (_, Valid(slot)) => loaded(slot, UnusedSlotCopyState::Damaged),
            (Missing, Missing) => Err(SlotFileError::Missing { path: path() }),
            (Invalid(source), _) | (_, Invalid(source)) => Err(SlotFileError::NoValidCopy { path: path(), source }),
            (Unreadable(source), _) | (_, Unreadable(source)) => Err(SlotFileError::Read { path: path(), source }),
        }
    }
}

fn overwrite_copy(path: &Path, bytes: &[u8]) -> Result<(), FsError> {
    if path.metadata().is_ok_and(|file| file.len() == bytes.len() as u64) && overwrite_in_place(path, 0, bytes).is_ok()
    {
        return Ok(());
    }
    overwrite_with_zeros(path);
    write_durably(path, bytes)
}

/// Overwrites a file with zeros. Ignores errors, because a bad sector must not prevent replacing a slot.
fn overwrite_with_zeros(path: &Path) {
    if let Ok(file) = path.metadata() {
        let _ = overwrite_in_place(path, 0, &vec![0; file.len().min(SLOT_BYTES_READ_MAX) as usize]);
    }
}

fn read_copy(path: &Path) -> CopyState {
    match read_bounded(path, SLOT_BYTES_READ_MAX) {
        Ok(bytes) => KeySlot::decode(&bytes).map_or_else(CopyState::Invalid, CopyState::Valid),
        Err(error) if error.is_not_found() => CopyState::Missing,
        Err(error) => CopyState::Unreadable(error),
    }
}

/// A later version's slot may be longer. Reading it whole lets the error name the version instead of damage.
const SLOT_BYTES_READ_MAX: u64 = 16 * SLOT_BYTES as u64;

#[cfg(test)]
#[path = "slot_file_tests.rs"]
mod tests;
