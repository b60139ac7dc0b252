//! Lists of files in the format of `sha256sum`, which skips lines that begin with `#`.

use data_encoding::HEXLOWER;
use sha2::{Digest as _, Sha256};

/// A SHA-256.
pub type Digest = [u8; 32];

/// The SHA-256 of `bytes`.
pub fn sha256(bytes: &[u8]) -> Digest {
    Sha256::digest(bytes).into()
}

pub(super) fn line(digest: &Digest, path: &str) -> String {
    format!("{}  {path}\n", HEXLOWER.encode(digest))
}

/// Digest and path of each line; `None` if one is malformed.
pub(super) fn parse(bytes: &[u8]) -> Option<Vec<(Digest, &str)>> {
    let lines = std::str::from_utf8(bytes).ok()?.lines().filter(|line| !line.starts_with('#'));
    lines.map(|line| line.split_once("  ").and_then(|(digest, path)| Some((from_hex(digest)?, path)))).collect()
}

/// A list is named by its content, so one that did not change is not written again.
pub(super) fn list_path(digest: &Digest) -> String {
    format!("lists/{}.sha256", HEXLOWER.encode(&digest[..8]))
}

pub(super) fn from_hex<const N: usize>(text: &str) -> Option<[u8; N]> {
    HEXLOWER.decode(text.as_bytes()).ok()?.try_into().ok()
}
