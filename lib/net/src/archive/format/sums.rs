//! Lists of files in the format of `sha256sum`, which skips lines that begin with `#`.

use data_encoding::HEXLOWER;
use sha2::{Digest as _, Sha256};

/// Begins the comment that gives the length of the next file.
const LENGTH_PREFIX: &str = "# bytes ";

/// A SHA-256.
pub type Digest = [u8; 32];

/// The SHA-256 of `bytes`.
pub fn sha256(bytes: &[u8]) -> Digest {
    Sha256::digest(bytes).into()
}

pub(crate) fn checksum_line(digest: &Digest, path: &str) -> String {
    format!("{}  {path}\n", HEXLOWER.encode(digest))
}

/// As [`checksum_line`], after a comment with the file's length if that is known.
pub(crate) fn checksum_line_with_length(digest: &Digest, path: &str, bytes: Option<u64>) -> String {
    bytes.map(|bytes| format!("{LENGTH_PREFIX}{bytes}\n")).unwrap_or_default() + &checksum_line(digest, path)
}

/// One entry of a checksum list.
pub(crate) struct ChecksumEntry<'a> {
    pub(crate) digest: Digest,
    pub(crate) path: &'a str,
    pub(crate) bytes: Option<u64>,
}

/// The files of a list; `None` if a line is malformed.
pub(crate) fn parse_checksum_list(list: &[u8]) -> Option<Vec<ChecksumEntry<'_>>> {
    let mut files = Vec::new();
    let mut bytes = None;
    for line in std::str::from_utf8(list).ok()?.lines() {
        if line.starts_with('#') {
            bytes = line.strip_prefix(LENGTH_PREFIX).and_then(|digits| digits.parse().ok());
        } else {
            let (digest, path) = line.split_once("  ")?;
            files.push(ChecksumEntry { digest: from_hex(digest)?, path, bytes: bytes.take() });
        }
    }
    Some(files)
}

/// A list is named by its digest, so an unchanged list is not written again.
pub(crate) fn list_path(digest: &Digest) -> String {
    format!("lists/{}.sha256", HEXLOWER.encode(&digest[..8]))
}

pub(crate) fn is_checksum_list_path(path: &str) -> bool {
    path.strip_prefix("lists/").and_then(|name| from_hex::<8>(name.strip_suffix(".sha256")?)).is_some()
}

pub(crate) fn from_hex<const N: usize>(text: &str) -> Option<[u8; N]> {
    HEXLOWER.decode(text.as_bytes()).ok()?.try_into().ok()
}

pub(super) fn header_field<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    text.lines().find_map(|line| line.strip_prefix("# ")?.strip_prefix(name)?.strip_prefix(' '))
}
