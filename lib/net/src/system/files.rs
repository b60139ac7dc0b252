//! Writes the files of the CA and of archives atomically, and syncs them before the call returns.

use crate::system::key_store;
use plantao_text::{Phrase, Text};
use std::ffi::OsString;
use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, Read, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

/// Who may read a file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum FileReadPermission {
    /// Mode 0600.
    Owner = 0o600,
    /// Mode 0644.
    Everybody = 0o644,
}

impl FileReadPermission {
    pub(crate) const fn mode(self) -> u32 {
        self as u32
    }
}

/// Creates the directory and its parents with mode 0700. An existing directory keeps its mode.
pub(crate) fn create_directory(path: &Path) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(path)
}

/// Writes and syncs a temporary file, renames it to `path`, and syncs the directory. A crash leaves the old file or the new file,
/// and perhaps a temporary file that the next write removes.
pub(crate) fn write_atomically(path: &Path, bytes: &[u8], readers: FileReadPermission) -> io::Result<()> {
    let path = &key_store::resolve_write_path(path);
    // Fail before changing a key in the key store if the key store cannot be saved.
    key_store::save(path)?;
    let temporary = with_suffix(path, ".new");
    let mut file = create_temporary(&temporary, readers)?;
    if let Err(error) = file.write_all(bytes).and_then(|()| file.sync_all()) {
        // The disk may be full, and the partial file is useless.
        let _ = fs::remove_file(&temporary);
        return Err(error);
    }
    drop(file);
    fs::rename(&temporary, path)?;
    File::open(parent_directory(path))?.sync_all()?;
    key_store::save(path)
}

/// Reads a file of at most `bytes_max` bytes. A longer file is an error, and is not truncated.
pub(crate) fn read_limited(path: &Path, bytes_max: u64) -> io::Result<Vec<u8>> {
    read_open_limited(&File::open(path)?, bytes_max)
}

/// As [`read_limited`], for a file that is open.
pub(crate) fn read_open_limited(file: &File, bytes_max: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::with_capacity(usize::try_from(file.metadata()?.len().min(bytes_max)).unwrap_or(0));
    file.take(bytes_max.saturating_add(1)).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > bytes_max {
        return Err(io::Error::new(io::ErrorKind::InvalidData, Text::from(Phrase("system-file-too-large"))));
    }
    Ok(bytes)
}

/// Creates a new file. A killed process may have left a file at `path`, whose permissions cannot be trusted.
pub(crate) fn create_temporary(path: &Path, readers: FileReadPermission) -> io::Result<File> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => OpenOptions::new().write(true).create_new(true).mode(readers.mode()).open(path),
    }
}

pub(crate) fn parent_directory(path: &Path) -> &Path {
    path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

pub(crate) fn with_suffix(path: &Path, suffix: &str) -> PathBuf {
    OsString::from_iter([path.as_os_str(), suffix.as_ref()]).into()
}

/// Returns the content of a PEM file with one block.
pub(crate) fn encode_pem(label: &str, der: &[u8]) -> String {
    pem::encode_config(&pem::Pem::new(label, der), pem::EncodeConfig::new().set_line_ending(pem::LineEnding::LF))
}
