//! Checks who owns a node's files. A single start as root, "to see what is wrong", leaves files that the service cannot open
//! afterwards, and a log that cannot be opened looks like a lost log.
//!
//! ```text
//! run, as root, and the node belongs to somebody else ─► refused, with the command that runs it as its user
//! run, as its user, and some files are another's      ─► refused, with the `chown` that mends it
//! commands on a stopped node, as root                 ─► done, and new files go to the node's owner
//! ```
//! A node belongs to the owner of its `identity` file. So a container whose root user created the files keeps working.

use plantao_net::system::shell::shell_quote;
use plantao_node_app::config::{Config, LoadError};
use plantao_node_store::crypto::SlotSource;
use plantao_node_store::storage::fs::{DataDir, TEMPORARY_SUFFIX};
use plantao_text::text;
use rustix::fs::{Access, AtFlags, CWD, accessat};
use rustix::process::geteuid;
use std::fs::{self, Metadata};
use std::io;
use std::os::unix::fs::{MetadataExt, chown};
use std::path::{Path, PathBuf};

/// The check stops after this many directory entries. Images have far more files, which are read regularly anyway.
const NAMES_MAX: usize = 20_000;
const USERS: &str = "/etc/passwd";

/// Why the node does not run under this user.
#[derive(Debug, thiserror::Error)]
pub(crate) enum OwnerError {
    /// Root is starting another user's node, and that user could not open the files that root would write.
    #[error("{}", text!("server-owner-root", directory, owner, command, take))]
    Root {
        directory: PathBuf,
        owner: SystemUser,
        /// The command that runs the node as its owner.
        command: String,
        /// The command that makes root the node's owner.
        take: String,
    },
    /// Some of the node's files belong to another user, usually root.
    #[error("{}", text!("server-owner-foreign", first, owner, us, count, command))]
    Foreign {
        /// The first file that belongs to another user.
        first: PathBuf,
        owner: SystemUser,
        /// The user who runs this process.
        us: SystemUser,
        count: usize,
        /// The `chown` command that fixes the ownership.
        command: String,
    },
}

/// A system user of this server.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct SystemUser {
    id: u32,
    group: u32,
    name: Option<String>,
}

impl std::fmt::Display for SystemUser {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match &self.name {
            Some(name) => f.write_str(name),
            None => write!(f, "{}", text!("server-owner-number", id = self.id)),
        }
    }
}

impl SystemUser {
    fn find(id: u32, group: u32, users: &str) -> Self {
        let found = users.lines().find_map(|line| {
            let mut fields = line.split(':');
            let (name, _, number, own) = (fields.next()?, fields.next()?, fields.next()?, fields.next()?);
            // A name that a shell could misinterpret is not used in a suggested command.
            let plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.'));
            (number.parse() == Ok(id) && plain && !name.starts_with('-')).then(|| (name.to_owned(), own.parse().ok()))
        });
        let (name, own) = found.unzip();
        Self { id, group: own.flatten().unwrap_or(group), name }
    }

    fn owner_of(metadata: &Metadata) -> Self {
        Self::find(metadata.uid(), metadata.gid(), &read_passwd())
    }

    /// Formats the user and group as an argument of `chown`.
    fn chown_argument(&self) -> String {
        self.name.as_ref().map_or_else(|| format!("{}:{}", self.id, self.group), |name| format!("{name}:"))
    }
}

fn read_passwd() -> String {
    fs::read_to_string(USERS).unwrap_or_default()
}

/// Returns the uid that would own a new file in `directory`. A container or a network disk may map root to another user.
fn new_file_owner(directory: &Path) -> io::Result<u32> {
    let path = directory.join(format!("owner.{}{}", std::process::id(), TEMPORARY_SUFFIX));
    let made = fs::OpenOptions::new().write(true).create_new(true).open(&path)?;
    let owner = made.metadata().map(|metadata| metadata.uid());
    fs::remove_file(&path)?;
    owner
}

/// Checks that the node may run under the current user. `file` is its configuration file. Blocks.
///
/// # Errors
/// See [`OwnerError`]. A path that cannot be inspected is skipped; the code that opens it reports the error.
pub(crate) fn check_user_may_run_node(config: &Config, file: &Path) -> Result<(), OwnerError> {
    let data_dir = DataDir::new(&config.node.data_dir);
    let chunks = config.chunk_dir();
    if geteuid().is_root() {
        let Ok(identity) = fs::metadata(data_dir.identity_file()) else { return Ok(()) };
        if identity.uid() == 0 || new_file_owner(data_dir.root()).is_ok_and(|owner| owner == identity.uid()) {
            return Ok(());
        }
        let owner = SystemUser::owner_of(&identity);
        let program = shell_quote(&std::env::current_exe().unwrap_or_else(|_| "plantaod".into()));
        let file = shell_quote(&std::path::absolute(file).unwrap_or_else(|_| file.to_owned()));
        let SystemUser { id, group, name } = &owner;
        let groups = if name.is_some() { "--init-groups" } else { "--clear-groups" };
        let command = format!("setpriv --reuid={id} --regid={group} {groups} {program} run --config {file}");
        let take = format!("chown -R root: {}", shell_quote(data_dir.root()));
        return Err(OwnerError::Root { directory: data_dir.root().to_owned(), owner, command, take });
    }
    let mut foreign = ForeignFiles::default();
    foreign.check_node_files(&data_dir);
    if !chunks.starts_with(data_dir.root()) {
        foreign.check_tree_access(&chunks, &chunks);
    }
    if let Some((first, owner)) = foreign.found.first() {
        let directory = if first.starts_with(data_dir.root()) { data_dir.root() } else { &chunks };
        return Err(foreign.error(first.clone(), owner, &format!("chown -R {{}} {}", shell_quote(directory))));
    }
    for path in files_read_at_start(config) {
        if let Some(owner) = metadata_if_denied(&path, Access::READ_OK) {
            return Err(foreign.error(path.clone(), &owner, &format!("chown {{}} {}", shell_quote(&path))));
        }
    }
    Ok(())
}

/// If the configuration is unreadable for lack of permission, adds the command that fixes this to the error.
pub(crate) fn explain_permission_error(error: LoadError, file: &Path) -> anyhow::Error {
    let error = anyhow::Error::new(error);
    let Some(owner) = metadata_if_denied(file, Access::READ_OK) else { return error };
    error.context(ForeignFiles::default().error(file.to_owned(), &owner, &format!("chown {{}} {}", shell_quote(file))))
}

/// Lists the files outside the node's directories that a start reads.
fn files_read_at_start(config: &Config) -> impl Iterator<Item = PathBuf> {
    // Systemd passes credentials to the service's user, so they need no check.
    let secrets = [&config.slots.storage].into_iter().chain(&config.slots.root).filter_map(SlotSource::secret_path);
    let tls = &config.tls;
    let tls = [tls.certificate.clone(), tls.key.clone(), tls.roots.clone(), tls.revoked_file()];
    tls.into_iter().chain(secrets.cloned())
}

/// Returns the metadata of `path` if this process is denied `wanted` access to it. A missing path is not a permission problem.
fn metadata_if_denied(path: &Path, wanted: Access) -> Option<Metadata> {
    let is_denied = accessat(CWD, path, wanted, AtFlags::EACCESS) == Err(rustix::io::Errno::ACCESS);
    // The file itself, or the directory above it that cannot be entered.
    if is_denied { path.ancestors().find_map(|path| fs::metadata(path).ok()) } else { None }
}

#[derive(Default)]
struct ForeignFiles {
    seen: usize,
    found: Vec<(PathBuf, Metadata)>,
}

impl ForeignFiles {
    /// Checks only the node's own files in its directory. A dedicated disk has other entries there, such as `lost+found`.
    fn check_node_files(&mut self, data: &DataDir) {
        self.check_path(data.root(), Access::READ_OK | Access::WRITE_OK | Access::EXEC_OK);
        let files = [
            data.identity_file(),
            data.watermark_file(),
            data.recovery_marker(),
            data.superseded_marker(),
            data.starts_file(),
            data.peers_file(),
            data.root().join("seeds"),
            data.root().join("lock"),
        ];
        for file in files.iter().filter(|file| file.exists()) {
            self.check_path(file, Access::READ_OK | Access::WRITE_OK);
        }
        let chunks = data.chunks_dir();
        let directories =
            [data.log_dir(), data.state_dir(), data.snapshots_dir(), data.journal_dir(), data.slots_dir()];
        for directory in directories.iter().chain([&chunks]) {
            self.check_tree_access(directory, &chunks);
        }
    }

    /// Checks everything below `root`, but below `images` only the directories.
    fn check_tree_access(&mut self, root: &Path, images: &Path) {
        let mut directories = vec![root.to_owned()];
        while let Some(directory) = directories.pop() {
            self.check_path(&directory, Access::READ_OK | Access::WRITE_OK | Access::EXEC_OK);
            let Ok(entries) = fs::read_dir(&directory) else { continue };
            for entry in entries.flatten() {
                self.seen += 1;
                if self.seen > NAMES_MAX {
                    return;
                }
                match entry.file_type() {
                    Ok(kind) if kind.is_dir() && entry.file_name() != "lost+found" => directories.push(entry.path()),
                    Ok(kind) if kind.is_file() && !directory.starts_with(images) => {
                        self.check_path(&entry.path(), Access::READ_OK | Access::WRITE_OK);
                    }
                    _ => {}
                }
            }
        }
    }

    fn check_path(&mut self, path: &Path, wanted: Access) {
        if let Some(metadata) = metadata_if_denied(path, wanted).filter(|metadata| metadata.uid() != geteuid().as_raw())
        {
            self.found.push((path.to_owned(), metadata));
        }
    }

    /// Builds the error. `command` has `{}` as the placeholder for the owner.
    fn error(&self, first: PathBuf, owner: &Metadata, command: &str) -> OwnerError {
        let us = SystemUser::find(geteuid().as_raw(), rustix::process::getegid().as_raw(), &read_passwd());
        let command = format!("sudo {}", command.replacen("{}", &us.chown_argument(), 1));
        OwnerError::Foreign { first, owner: SystemUser::owner_of(owner), us, count: self.found.len().max(1), command }
    }
}

/// A guard that, when dropped, gives the files that root created in a node's directory to the node's owner.
#[derive(Debug)]
pub(crate) struct ChownOnDrop {
    root_and_owner: Option<(PathBuf, u32, u32)>,
}

impl ChownOnDrop {
    /// Creates the guard for a command that opens a stopped node's directory, or fills an empty one.
    pub(crate) fn for_directory(data: &DataDir) -> Self {
        let owner = fs::metadata(data.identity_file()).or_else(|_| fs::metadata(data.root()));
        let owner = owner.ok().filter(|identity| geteuid().is_root() && identity.uid() != 0);
        Self { root_and_owner: owner.map(|identity| (data.root().to_owned(), identity.uid(), identity.gid())) }
    }
}

impl Drop for ChownOnDrop {
    fn drop(&mut self) {
        let Some((root, user, group)) = self.root_and_owner.take() else { return };
        let mut directories = vec![root];
        while let Some(directory) = directories.pop() {
            for entry in fs::read_dir(&directory).into_iter().flatten().flatten() {
                let Ok(metadata) = entry.metadata() else { continue };
                if metadata.uid() == 0 && !metadata.is_symlink() {
                    // A failure is ignored, because the next start reports any file that still belongs to root.
                    let _ = chown(entry.path(), Some(user), Some(group));
                }
                if metadata.is_dir() {
                    directories.push(entry.path());
                }
            }
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    const USERS: &str =
        "root:x:0:0:root:/root:/bin/sh\nplantao:x:998:997::/var/lib/plantao:/bin/false\n$(x):x:5:5::/:\n";

    #[test]
    fn file_owner_is_formatted_for_messages_and_for_chown() {
        let plantao = SystemUser::find(998, 1, USERS);
        assert_eq!(
            (plantao.to_string(), plantao.chown_argument(), plantao.group),
            ("plantao".into(), "plantao:".into(), 997)
        );
        let unknown = SystemUser::find(10_001, 10_002, USERS);
        assert_eq!((unknown.to_string(), unknown.chown_argument()), ("user 10001".into(), "10001:10002".into()));
        assert_eq!(SystemUser::find(5, 5, USERS).name, None, "no name for a shell");
        assert_eq!(shell_quote(Path::new("/var/lib/plantao")), "/var/lib/plantao");
        assert_eq!(shell_quote(Path::new("/a b/it's")), r#""/a b/it's""#);
    }

    #[test]
    fn files_created_by_the_current_user_pass_the_ownership_check() {
        let directory = tempfile::tempdir().unwrap();
        let data_dir = DataDir::new(directory.path());
        data_dir.create().unwrap();
        fs::write(data_dir.identity_file(), "x").unwrap();
        let mut foreign = ForeignFiles::default();
        foreign.check_node_files(&data_dir);
        assert!(foreign.found.is_empty(), "{:?}", foreign.found);
        assert_eq!(new_file_owner(data_dir.root()).unwrap(), geteuid().as_raw());
        assert_eq!(fs::read_dir(data_dir.root()).unwrap().count(), 6, "nothing stays behind");
    }
}
