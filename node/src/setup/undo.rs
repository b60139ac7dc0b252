//! The paths that an installation has written before its configuration is in place.
//!
//! A command that fails removes them itself. A command that is killed cannot, so the list is also on the disk, and the next
//! installation removes them.
//!
//! ```text
//! plantaod.undo: one line for each path, added before the path is written:   UNIX SECONDS, a space, the path
//! ```

use plantao_net::transport::unix_seconds;
use plantao_node_store::storage::fs::write_durably;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// An installation writes a path within seconds of listing it. A file of any other time is somebody else's work, such as the CA
/// of a real cluster on the same drive.
const WRITING_SECONDS_MAX: u64 = 120;

pub(super) struct InstallUndoPaths {
    file: PathBuf,
    /// Each path with the time at which it was listed. Only paths that held nothing before are listed.
    paths: Vec<(i64, PathBuf)>,
    /// [`Self::remove_listed_paths`] keeps this path and all that were listed before it.
    last_kept: Option<PathBuf>,
}

impl InstallUndoPaths {
    pub(super) fn new(config_file: &Path) -> Self {
        Self { file: config_file.with_extension("undo"), paths: Vec::new(), last_kept: None }
    }

    /// Reads the list that an earlier command has left. It is empty if anybody else has since written to one of its paths.
    pub(super) fn load_from_earlier_install(config_file: &Path) -> Self {
        let Self { file, .. } = Self::new(config_file);
        let line = |line: &str| line.split_once(' ').and_then(|(time, path)| Some((time.parse().ok()?, path.into())));
        let paths: Vec<(i64, PathBuf)> =
            fs::read_to_string(&file).unwrap_or_default().lines().filter_map(line).collect();
        let is_intact = paths.iter().all(|(listed, path)| was_modified_around_time(path, *listed));
        Self { file, paths: if is_intact { paths } else { Vec::new() }, last_kept: None }
    }

    /// Lists paths that the caller is about to write.
    pub(super) fn add_paths(&mut self, paths: impl IntoIterator<Item = PathBuf>) -> anyhow::Result<()> {
        let now = unix_seconds(SystemTime::now());
        for path in paths {
            let path = std::path::absolute(path)?;
            self.paths.retain(|(_, listed)| *listed != path);
            self.paths.push((now, path));
        }
        self.save()
    }

    /// Protects `path` and all earlier paths from this command's [`Self::remove_listed_paths`]. They stay listed for a later command.
    pub(super) fn keep_paths_up_to(&mut self, path: PathBuf) {
        self.last_kept = Some(path);
    }

    fn save(&self) -> anyhow::Result<()> {
        let lines = self.paths.iter().map(|(listed, path)| format!("{listed} {}\n", path.display()));
        Ok(write_durably(&self.file, lines.collect::<String>().as_bytes())?)
    }

    /// Removes the listed paths. Errors are ignored, so that the caller reports the failure that came first.
    pub(super) fn remove_listed_paths(&mut self) {
        let kept = self.paths.iter().position(|(_, path)| Some(path) == self.last_kept.as_ref()).map_or(0, |at| at + 1);
        if self.paths.len() == kept {
            return;
        }
        let remove = |path: &Path| drop(fs::remove_file(path).or_else(|_| fs::remove_dir_all(path)));
        for (_, path) in self.paths.split_off(kept).iter().rev() {
            if path.symlink_metadata().is_ok_and(|found| found.is_file()) || !path.is_dir() {
                remove(path);
            } else {
                // The directory may be a mount point, or a link to one.
                directory_entries(path).for_each(|entry| remove(&entry));
                let _ = fs::remove_dir(path);
            }
        }
        if kept == 0 { self.discard() } else { drop(self.save()) }
    }

    /// Drops the list, and keeps the paths.
    pub(super) fn discard(&mut self) {
        self.paths.clear();
        let _ = fs::remove_file(&self.file);
    }
}

fn was_modified_around_time(path: &Path, listed: i64) -> bool {
    let is_around = |time| unix_seconds(time).abs_diff(listed) <= WRITING_SECONDS_MAX;
    match path.metadata() {
        Ok(found) if found.is_dir() => directory_entries(path).all(|entry| was_modified_around_time(&entry, listed)),
        Ok(found) => found.modified().is_ok_and(is_around),
        Err(_) => true,
    }
}

/// Lists a directory, without the `lost+found` of a fresh file system.
pub(super) fn directory_entries(directory: &Path) -> impl Iterator<Item = PathBuf> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    entries.filter(|entry| entry.file_name() != "lost+found").map(|entry| entry.path())
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn leftover_undo_list_is_applied_unless_a_path_was_modified_since() {
        let directory = tempfile::tempdir().unwrap();
        let [config, code, data] = ["plantaod.toml", "code", "data"].map(|name| directory.path().join(name));
        InstallUndoPaths::new(&config).add_paths([code.clone(), data.clone()]).unwrap();
        fs::create_dir_all(data.join("log")).unwrap();
        fs::write(&code, "").unwrap();
        let entry = fs::File::create(data.join("log/1")).unwrap();
        let (now, hour) = (SystemTime::now(), Duration::from_secs(3_600));
        for (modified, is_kept) in [(now + hour, true), (now - hour, true), (now, false)] {
            entry.set_modified(modified).unwrap();
            InstallUndoPaths::load_from_earlier_install(&config).remove_listed_paths();
            assert_eq!((code.exists(), data.join("log/1").exists()), (is_kept, is_kept));
        }
        assert_eq!(directory_entries(directory.path()).count(), 0);
    }
}
