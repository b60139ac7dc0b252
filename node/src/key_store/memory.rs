//! The in-memory folder for decrypted keys. It is a `ramfs`, because a `tmpfs` can be swapped out. A trial installation runs
//! without root, and uses `/dev/shm`.

use super::KeyStore;
use anyhow::{Context as _, ensure};
use plantao_net::system::key_store::{KEY_FOLDER_PREFIX, KeyFolder};
use plantao_node_base::entropy::{SystemEntropy, random};
use plantao_text::{Phrase, text};
use rustix::mount::{MountFlags, mount};
use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::Path;

const TRIAL_KEYS_ROOT: &str = "/dev/shm";
/// From `linux/magic.h`.
const RAMFS_MAGIC: u32 = 0x8584_58f6;

impl KeyStore {
    /// Returns the folder that the package's systemd units may write to.
    pub(crate) fn system_key_folder() -> KeyFolder {
        KeyFolder { path: Path::new("/run").join(KEY_FOLDER_PREFIX) }
    }

    pub(crate) fn new_trial_key_folder() -> KeyFolder {
        let name = format!("{KEY_FOLDER_PREFIX}-{:016x}", u64::from_be_bytes(random(&SystemEntropy)));
        KeyFolder { path: Path::new(TRIAL_KEYS_ROOT).join(name) }
    }

    pub(crate) fn is_trial(&self) -> bool {
        self.folder.path.starts_with(TRIAL_KEYS_ROOT)
    }

    /// Creates the in-memory folder, unless it exists.
    pub(crate) fn create_memory_folder(&self) -> anyhow::Result<()> {
        let folder = &self.folder.path;
        let prepare = || {
            fs::create_dir_all(folder)?;
            if !self.is_trial() && rustix::fs::statfs(folder)?.f_type as u32 != RAMFS_MAGIC {
                let flags = MountFlags::NODEV | MountFlags::NOEXEC | MountFlags::NOSUID;
                mount(KEY_FOLDER_PREFIX, folder, "ramfs", flags, None)?;
            }
            let is_ours = folder.symlink_metadata()?.uid() == self.directory.metadata()?.uid();
            ensure!(is_ours, Phrase("server-belongs-to-another-user"));
            Ok(fs::set_permissions(folder, Permissions::from_mode(0o755))?)
        };
        prepare().with_context(|| text!("server-folder-cannot-made-in-memory", folder))
    }
}
