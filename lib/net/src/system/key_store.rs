//! The client of `plantaod unlock`, the service that manages the key store of a locked server (docs/decisions/security.md).
//!
//! ```text
//! /etc/plantao/tls/node.key ─ link ─► /run/plantao-keys/USER/NAME     in memory; missing while the key store is locked
//!                                     /run/plantao-keys/socket        one line of JSON each way
//! ```
//! Readers of a key do not need this module. A writer uses [`resolve_write_path`], and then [`save`] instead of a directory sync.

use plantao_text::text;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::io::{self, Read as _, Write as _};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::time::Duration;
use zeroize::Zeroizing;

/// The name prefix of the in-memory key folder.
pub const KEY_FOLDER_PREFIX: &str = "plantao-keys";
/// The size limit of a request or a response.
pub const MESSAGE_BYTES_MAX: u64 = 64 << 10;
/// The service may have to derive a key from an unlock code, and sync a slow disk.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(30);

/// The in-memory folder into which a key store is decrypted. All methods block.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct KeyFolder {
    pub path: PathBuf,
}

/// A request to the unlock service.
#[derive(Serialize, Deserialize)]
pub enum UnlockRequest {
    /// See [`KeyFolder::lock_reason`].
    Closure,
    /// See [`KeyFolder::try_unlock_code`].
    #[serde(rename = "Card")]
    UnlockCode(String),
    /// See [`save`].
    Save,
    /// Only for the node. The text is the JSON list of its unlock servers, if they have changed.
    #[serde(rename = "Keepers")]
    UnlockServers(Option<String>),
    /// Removes the keys from memory. Only for a node that was removed from the cluster.
    Close,
}

/// The result of trying an unlock code.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum UnlockCodeResult {
    /// The code has unlocked the key store.
    Opened,
    /// The key store was already unlocked, and the code is correct. That counts as the half-yearly check.
    Right,
    /// The text fails its own checksum.
    Mistyped,
    /// The text is another server's unlock code, a replaced code, or the recovery key.
    Foreign,
}

impl KeyFolder {
    /// Returns the folder to which this key file links, if the key is in a key store.
    pub fn of_key_file(key: &Path) -> Option<Self> {
        Self::containing_file(&key.read_link().ok()?)
    }

    fn containing_file(file: &Path) -> Option<Self> {
        let folder = file.parent()?.parent()?;
        let is_in_memory = ["/run", "/dev/shm"].map(Path::new).contains(&folder.parent()?);
        (is_in_memory && folder.file_name()?.to_str()?.starts_with(KEY_FOLDER_PREFIX))
            .then(|| Self { path: folder.to_owned() })
    }

    /// Returns the path of the unlock service's socket.
    pub fn socket(&self) -> PathBuf {
        self.path.join("socket")
    }

    /// Returns why the key store is locked, as a word of `plantao_messages::lock::Closure`; `None` if it is unlocked.
    pub fn lock_reason(&self) -> io::Result<Option<String>> {
        self.call(&UnlockRequest::Closure)
    }

    /// Unlocks the key store with a typed unlock code, or only checks the code if the store is already unlocked.
    pub fn try_unlock_code(&self, typed: &str) -> io::Result<UnlockCodeResult> {
        self.call(&UnlockRequest::UnlockCode(typed.to_owned()))
    }

    /// Sends one request to the unlock service. Fails if the service does not run, or reports a failure.
    pub fn call<T: DeserializeOwned>(&self, request: &UnlockRequest) -> io::Result<T> {
        let mut stream = UnixStream::connect(self.socket())
            .map_err(|error| io::Error::new(error.kind(), text!("server-service-plantao-unlock-not-running")))?;
        stream.set_read_timeout(Some(ANSWER_TIME_MAX))?;
        stream.set_write_timeout(Some(ANSWER_TIME_MAX))?;
        stream.write_all(&Zeroizing::new(serde_json::to_vec(request)?))?;
        stream.write_all(b"\n")?;
        let mut answer = Zeroizing::new(Vec::new());
        stream.take(MESSAGE_BYTES_MAX).read_to_end(&mut answer)?;
        serde_json::from_slice::<Result<T, String>>(&answer)?.map_err(io::Error::other)
    }
}

/// Returns the path to write a new version of this file to. Replacing a key store's symlink would put the new key on the disk.
pub fn resolve_write_path(path: &Path) -> PathBuf {
    let in_key_store = path.read_link().ok().filter(|target| KeyFolder::containing_file(target).is_some());
    in_key_store.unwrap_or_else(|| path.to_owned())
}

/// If `place` is in a key store's folder, saves all changes of that folder to the key store on disk.
pub fn save(place: &Path) -> io::Result<()> {
    KeyFolder::containing_file(place).map_or(Ok(()), |folder| folder.call(&UnlockRequest::Save))
}
