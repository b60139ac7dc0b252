//! Names of archive files. The names suffice to plan a restore or to prune without a key, and contain no personal data.
//!
//! ```text
//! log/20261222T175501.250Z-000000001201-000000001344-00000-9f2c01ab.plt
//!     time of `last`       first        last         part  start of its SHA-256
//! ```

use super::sums::{Digest, from_hex};
use data_encoding::HEXLOWER;
use jiff::Timestamp;

/// The kind of content in an archive file.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum FileKind {
    /// One part of a snapshot of all rows at the log index `last`.
    Snapshot,
    /// The entries from `first` to `last`.
    Log,
    /// The keys of the patients who were registered from `first` to `last`.
    Keys,
    /// The list of revoked certificates.
    Revoked,
}

impl FileKind {
    /// All kinds of archive file.
    pub const ALL: [Self; 4] = [Self::Snapshot, Self::Log, Self::Keys, Self::Revoked];

    /// Returns the folder for files of this kind within a series.
    pub const fn folder(self) -> &'static str {
        match self {
            Self::Snapshot => "snapshots",
            Self::Log => "log",
            Self::Keys => "keys",
            Self::Revoked => "revoked",
        }
    }
}

/// The parsed name of an archive file. Names sort by kind, then from old to new.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct FileName {
    /// The kind of content in the file.
    pub kind: FileKind,
    /// The last log index that the file covers.
    pub last: u64,
    /// The first log index that the file covers; 0 if it covers everything up to `last`.
    pub first: u64,
    /// The cluster time at the index `last`.
    pub time_ms: i64,
    /// The part number, from 0, among the files that cover the same indexes.
    pub part: u32,
}

impl FileName {
    /// Returns the file's path in its series. The path includes the digest, because a rolled-back node archives the same indexes
    /// again, with other bytes.
    pub fn path(&self, digest: &Digest) -> String {
        let Self { kind, first, last, time_ms, part } = self;
        let folder = kind.folder();
        let digest = HEXLOWER.encode(&digest[..4]);
        format!("{folder}/{}-{first:012}-{last:012}-{part:05}-{digest}.plt", compact_time(*time_ms))
    }

    /// The inverse of [`Self::path`].
    pub fn parse(path: &str) -> Option<Self> {
        let (folder, file) = path.strip_suffix(".plt")?.split_once('/')?;
        let [time, first, last, part, digest] = file.split('-').collect::<Vec<_>>().try_into().ok()?;
        let name = Self {
            kind: FileKind::ALL.into_iter().find(|kind| kind.folder() == folder)?,
            last: last.parse().ok().filter(|last| *last < u64::MAX)?,
            first: first.parse().ok()?,
            time_ms: time.parse::<Timestamp>().ok()?.as_millisecond(),
            part: part.parse().ok()?,
        };
        let mut whole = [0; 32];
        whole[..4].copy_from_slice(&from_hex::<4>(digest)?);
        (name.path(&whole) == path).then_some(name)
    }
}

/// Formats a time without colons, which the file systems of many removable disks refuse.
pub(super) fn compact_time(time_ms: i64) -> String {
    Timestamp::from_millisecond(time_ms).unwrap_or(Timestamp::MAX).strftime("%Y%m%dT%H%M%S%.3fZ").to_string()
}

/// The path of a chunk in a location: the same as in a node's data directory.
pub fn chunk_path(id: &[u8; 32]) -> String {
    format!("chunks/{:02x}/{}", id[0], HEXLOWER.encode(id))
}

/// The inverse of [`chunk_path`].
pub fn parse_chunk_path(path: &str) -> Option<[u8; 32]> {
    from_hex(path.rsplit('/').next()?).filter(|id| chunk_path(id) == path)
}

/// The name of the id file, at the top of a copy.
pub const COPY_ID_FILE: &str = "copy.id";
