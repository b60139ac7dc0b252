//! Copies whole directories, as a backup of a server does.

use std::fs;
use std::io;
use std::path::Path;

/// Copies the contents of `from` into `to`, with permissions and modification times. `to` may exist, and may be a mount point. If
/// `from` is in use, a file that vanishes before it is read is skipped, as in any backup.
pub(crate) fn copy_directory(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        match copy_entry(&entry, &to.join(entry.file_name())) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            result => result?,
        }
    }
    fs::set_permissions(to, fs::metadata(from)?.permissions())
}

fn copy_entry(entry: &fs::DirEntry, to: &Path) -> io::Result<()> {
    let metadata = entry.metadata()?;
    if metadata.is_dir() {
        return copy_directory(&entry.path(), to);
    }
    fs::copy(entry.path(), to)?;
    // The copy of a read-only file cannot be opened for writing, so its modification time is not set.
    if let Ok(file) = fs::OpenOptions::new().write(true).open(to) {
        file.set_modified(metadata.modified()?)?;
    }
    Ok(())
}

/// Removes the contents of a directory but keeps the directory, which may be a mount point.
pub(crate) fn clear_directory(directory: &Path) -> io::Result<()> {
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        if entry.file_type()?.is_dir() { fs::remove_dir_all(entry.path())? } else { fs::remove_file(entry.path())? }
    }
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::time::{Duration, SystemTime};

    #[test]
    fn copy_keeps_files_directories_and_mtimes_and_replaces_old_contents() {
        let home = tempfile::tempdir().unwrap();
        let [from, to] = ["from", "to"].map(|name| home.path().join(name));
        fs::create_dir_all(from.join("rows")).unwrap();
        fs::write(from.join("rows").join("one"), b"one").unwrap();
        let old = SystemTime::UNIX_EPOCH + Duration::from_secs(7);
        fs::File::open(from.join("rows").join("one")).unwrap().set_modified(old).unwrap();
        fs::create_dir_all(to.join("log")).unwrap();
        fs::write(to.join("newer"), b"newer").unwrap();
        clear_directory(&to).unwrap();
        copy_directory(&from, &to).unwrap();
        let names: Vec<_> = fs::read_dir(&to).unwrap().map(|entry| entry.unwrap().file_name()).collect();
        assert_eq!(names, ["rows"]);
        let copied = to.join("rows").join("one");
        assert_eq!(fs::read(&copied).unwrap(), b"one");
        assert_eq!(fs::metadata(&copied).unwrap().modified().unwrap(), old);
    }
}
