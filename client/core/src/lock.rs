//! How the programs of a locked computer talk to `plantaod unlock`, the service that keeps its box (docs/decisions/security.md).
//!
//! ```text
//! /etc/plantao/tls/node.key ─ link ─► /run/plantao-keys/USER/NAME     in memory; missing while the box is closed
//!                                     /run/plantao-keys/socket        one line of JSON each way
//! ```
//! Readers of a key need nothing of this. A writer uses [`place_of`], and then [`save`] where it would sync a directory.

use plantao_message::Phrase;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::io::{self, Read as _, Write as _};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::time::Duration;
use zeroize::Zeroizing;

/// How the name of the folder in memory begins.
pub const FOLDER: &str = "plantao-keys";
/// The longest request or answer.
pub const MESSAGE_BYTES_MAX: u64 = 64 << 10;
/// The service may have to stretch a card and sync a slow disk.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(30);

/// The folder into which a box opens. All calls block.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct KeyFolder(pub PathBuf);

/// What the service does.
#[derive(Serialize, Deserialize)]
pub enum Request {
    /// See [`KeyFolder::closure`].
    Closure,
    /// See [`KeyFolder::try_card`].
    Card(String),
    /// See [`save`].
    Save,
    /// Only for the node. The text is the JSON of its keepers, if they have changed.
    Keepers(Option<String>),
    /// Only for a node that was removed: takes the keys out of memory.
    Close,
}

/// The answer to a card.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum CardVerdict {
    /// The box has opened.
    Opened,
    /// The box was open, and this is its card. That counts as the half-yearly check.
    Right,
    /// The text fails its own checksum.
    Mistyped,
    /// Another computer's card, a replaced one, or the paper passphrase.
    Foreign,
}

impl KeyFolder {
    /// The folder to which this key file links, if it is in a box.
    pub fn of(key: &Path) -> Option<Self> {
        Self::holding(&key.read_link().ok()?)
    }

    fn holding(file: &Path) -> Option<Self> {
        let folder = file.parent()?.parent()?;
        let is_in_memory = ["/run", "/dev/shm"].map(Path::new).contains(&folder.parent()?);
        (is_in_memory && folder.file_name()?.to_str()?.starts_with(FOLDER)).then(|| Self(folder.to_owned()))
    }

    /// Where the service listens.
    pub fn socket(&self) -> PathBuf {
        self.0.join("socket")
    }

    /// Why the box is closed, as a word of `plantao_text::lock::Closure`. `None` if it is open.
    pub fn closure(&self) -> io::Result<Option<String>> {
        self.call(&Request::Closure)
    }

    /// Opens the box with a card as somebody has typed it, or checks the card of an open box.
    pub fn try_card(&self, typed: &str) -> io::Result<CardVerdict> {
        self.call(&Request::Card(typed.to_owned()))
    }

    /// Fails if the service does not run, or reports a failure.
    pub fn call<T: DeserializeOwned>(&self, request: &Request) -> io::Result<T> {
        let mut stream = UnixStream::connect(self.socket()).map_err(|error| {
            io::Error::new(error.kind(), Phrase("server-service-plantao-unlock-not-running").local())
        })?;
        stream.set_read_timeout(Some(ANSWER_TIME_MAX))?;
        stream.set_write_timeout(Some(ANSWER_TIME_MAX))?;
        stream.write_all(&Zeroizing::new(serde_json::to_vec(request)?))?;
        stream.write_all(b"\n")?;
        let mut answer = Zeroizing::new(Vec::new());
        stream.take(MESSAGE_BYTES_MAX).read_to_end(&mut answer)?;
        serde_json::from_slice::<Result<T, String>>(&answer)?.map_err(io::Error::other)
    }
}

/// Where a new version of this file belongs. Replacing the link of a boxed key would put the new key on the disk.
pub fn place_of(path: &Path) -> PathBuf {
    path.read_link().ok().filter(|target| KeyFolder::holding(target).is_some()).unwrap_or_else(|| path.to_owned())
}

/// If `place` is in a box's folder, returns once the box on the disk has all changes of that folder.
pub fn save(place: &Path) -> io::Result<()> {
    KeyFolder::holding(place).map_or(Ok(()), |folder| folder.call(&Request::Save))
}
